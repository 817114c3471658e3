//! Table layout: aligned columns, truncated to the terminal's width if there is a terminal.

use anstyle::Style;

use super::text;

/// The minimum width of a truncated column, which keeps one word of a title legible.
const CUT_COLUMNS_MIN: usize = 12;

/// How a column is laid out.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Column<'n> {
    /// Left-aligned text that is never truncated.
    Left(&'n str),
    /// Right-aligned numbers that are never truncated.
    Right(&'n str),
    /// Text that is truncated if the line is too long. The first such column is truncated least.
    Cut(&'n str),
}

impl<'n> Column<'n> {
    const fn name(self) -> &'n str {
        match self {
            Self::Left(name) | Self::Right(name) | Self::Cut(name) => name,
        }
    }
}

/// A table of text with a heading for each column.
#[derive(Debug)]
pub(crate) struct Table<'n> {
    columns: Vec<Column<'n>>,
    rows: Vec<Vec<String>>,
}

impl<'n> Table<'n> {
    pub(crate) fn new(columns: impl Into<Vec<Column<'n>>>) -> Self {
        Self { columns: columns.into(), rows: Vec::new() }
    }

    /// Adds a row with one cell per column, and sanitises the cells.
    pub(crate) fn row(&mut self, cells: impl IntoIterator<Item = String>) {
        let cells = cells.into_iter().map(|cell| text::clean(&cell).into_owned());
        self.rows.push(cells.collect());
        let cells = self.rows.last().map_or(0, Vec::len);
        debug_assert_eq!(cells, self.columns.len(), "a row has a cell for each column");
    }

    /// Drops the trailing columns that do not fit even when truncated, and returns their number.
    pub(crate) fn narrow(&mut self, columns_max: usize) -> usize {
        let mut room = columns_max + 2;
        let fit = self.widths(None).into_iter().zip(&self.columns).take_while(|(width, column)| {
            let is_cut = matches!(column, Column::Cut(_));
            let least = 2 + if is_cut { (*width).min(CUT_COLUMNS_MIN) } else { *width };
            let fits = least <= room;
            room = room.saturating_sub(least);
            fits
        });

        let column_count = self.columns.len();
        let fitting_count = fit.count().max(1);
        self.columns.truncate(fitting_count);
        column_count.saturating_sub(fitting_count)
    }

    /// Renders the heading and the rows, truncated to `columns_max` if it is set.
    pub(crate) fn lines(&self, columns_max: Option<usize>, head: Style) -> Vec<String> {
        let widths = self.widths(columns_max);
        let names: Vec<String> = self.columns.iter().map(|c| c.name().to_owned()).collect();
        let title = self.line(&names, &widths);
        let mut lines = vec![format!("{head}{title}{head:#}")];
        lines.extend(self.rows.iter().map(|row| self.line(row, &widths)));
        lines
    }

    /// Returns the width of each column, narrowing the truncatable ones to fit `columns_max`.
    fn widths(&self, columns_max: Option<usize>) -> Vec<usize> {
        let mut widths: Vec<usize> = (0..self.columns.len())
            .map(|index| {
                let cells = self.rows.iter().filter_map(|row| row.get(index));
                let widest = cells.map(|cell| text::width(cell)).max().unwrap_or(0);
                widest.max(self.columns.get(index).map_or(0, |column| text::width(column.name())))
            })
            .collect();

        let gaps = 2 * widths.len().saturating_sub(1);
        let is_cut = |column: &Column<'_>| matches!(column, Column::Cut(_));
        let first = self.columns.iter().position(is_cut);
        while columns_max.is_some_and(|max| widths.iter().sum::<usize>() + gaps > max) {
            let widest = widths
                .iter_mut()
                .zip(&self.columns)
                .enumerate()
                .filter(|(_, (width, column))| is_cut(column) && **width > CUT_COLUMNS_MIN)
                // The first truncatable column identifies the row, so it gets twice the width.
                .max_by_key(
                    |(index, (width, _))| {
                        if Some(*index) == first { **width } else { 2 * **width }
                    },
                );
            match widest {
                Some((_, (width, _))) => *width -= 1,
                None => break,
            }
        }
        widths
    }

    fn line(&self, cells: &[String], widths: &[usize]) -> String {
        let mut line = String::new();
        for ((cell, width), column) in cells.iter().zip(widths).zip(&self.columns) {
            let cell = text::shorten(cell, *width);
            let space = " ".repeat(width.saturating_sub(text::width(&cell)));
            match column {
                Column::Right(_) => line.extend([&space, &*cell]),
                Column::Left(_) | Column::Cut(_) => line.extend([&*cell, &space]),
            }
            line.push_str("  ");
        }
        line.truncate(line.trim_end().len());
        line
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_are_aligned() {
        let mut table = Table::new([Column::Left("ID"), Column::Cut("TITLE"), Column::Right("N")]);
        table.row(["1".to_owned(), "Badvatten vid havsbad\n".to_owned(), "1,159".to_owned()]);
        table.row(["22".to_owned(), "Öar".to_owned(), "7".to_owned()]);
        let unlimited_width = None;

        let lines = table.lines(unlimited_width, Style::new());

        let expected = [
            "ID  TITLE                      N",
            "1   Badvatten vid havsbad  1,159",
            "22  Öar                        7",
        ];
        assert_eq!(lines, expected);
    }

    #[test]
    fn only_text_columns_are_cut_to_fit() {
        let mut table = Table::new([Column::Left("ID"), Column::Cut("TITLE"), Column::Right("N")]);
        table.row(["1".to_owned(), "Badvatten vid havsbad\n".to_owned(), "1,159".to_owned()]);

        assert_eq!(table.lines(Some(24), Style::new())[1], "1   Badvatten vi…  1,159");
    }

    #[test]
    fn columns_without_room_are_left_out() {
        let mut table = Table::new([Column::Cut("ORT"), Column::Right("ANTAL"), Column::Cut("X")]);
        table.row(["o".repeat(40), "1".to_owned(), "x".repeat(40)]);
        let width_for_all_three = 33;

        let left_out = table.narrow(width_for_all_three);
        assert_eq!(left_out, 0);

        let too_narrow = width_for_all_three - 1;
        let left_out_when_narrow = table.narrow(too_narrow);
        assert_eq!(left_out_when_narrow, 1);
        let header = &table.lines(Some(too_narrow), Style::new())[0];
        assert_eq!(header.trim_end().len(), too_narrow);

        let left_out_without_room = table.narrow(0);
        assert_eq!(left_out_without_room, 1, "one of the remaining two is shown anyway");
    }

    #[test]
    fn the_first_text_column_is_truncated_least() {
        let mut table = Table::new([Column::Cut("TITLE"), Column::Cut("AGENCY")]);
        table.row(["t".repeat(60), "a".repeat(60)]);
        let line = &table.lines(Some(62), Style::new())[1];
        assert_eq!(line.matches('t').count() / line.matches('a').count(), 2, "{line}");
        assert_eq!(text::width(line), 62);
    }
}
