//! Table layout: aligned columns, truncated to the terminal's width if there is a terminal.

use anstyle::Style;

use super::text;

/// The minimum width of a truncated column, which keeps one word of a title legible.
const CUT_COLUMNS_MIN: usize = 12;

/// The space between two columns.
const GAP: &str = "  ";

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
    const fn is_truncatable(self) -> bool {
        matches!(self, Self::Cut(_))
    }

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
    pub(crate) fn narrow(&mut self, line_width_max: usize) -> usize {
        // Each column is counted with the gap after it, which the last one does not need.
        let mut room = line_width_max + GAP.len();
        let mut fitting_count = 0;
        for (width, column) in self.natural_widths().into_iter().zip(&self.columns) {
            let width_min =
                if column.is_truncatable() { width.min(CUT_COLUMNS_MIN) } else { width };
            let needed = width_min + GAP.len();
            if needed > room {
                break;
            }
            room -= needed;
            fitting_count += 1;
        }

        let kept_count = fitting_count.max(1);
        let dropped_count = self.columns.len().saturating_sub(kept_count);
        self.columns.truncate(kept_count);
        dropped_count
    }

    /// Renders the heading and the rows, truncated to `columns_max` if it is set.
    pub(crate) fn lines(&self, columns_max: Option<usize>, head: Style) -> Vec<String> {
        let widths = self.column_widths(columns_max);
        let names: Vec<String> = self.columns.iter().map(|c| c.name().to_owned()).collect();
        let title = self.render_line(&names, &widths);
        let mut lines = vec![format!("{head}{title}{head:#}")];
        lines.extend(self.rows.iter().map(|row| self.render_line(row, &widths)));
        lines
    }

    /// Returns the width of each column, narrowing the truncatable ones to fit `line_width_max`.
    fn column_widths(&self, line_width_max: Option<usize>) -> Vec<usize> {
        let mut widths = self.natural_widths();
        let Some(line_width_max) = line_width_max else { return widths };

        let gaps_width = GAP.len() * widths.len().saturating_sub(1);
        while widths.iter().sum::<usize>() + gaps_width > line_width_max {
            let Some(width) = self.widest_truncatable(&mut widths) else { break };
            *width -= 1;
        }
        widths
    }

    /// Returns the width that each column needs for its heading and its widest cell.
    fn natural_widths(&self) -> Vec<usize> {
        let natural_width = |(index, column): (usize, &Column<'_>)| {
            let cells = self.rows.iter().filter_map(|row| row.get(index));
            let widest_cell = cells.map(|cell| text::width(cell)).max().unwrap_or(0);
            widest_cell.max(text::width(column.name()))
        };
        self.columns.iter().enumerate().map(natural_width).collect()
    }

    /// Returns the width to reduce next, or `None` if no column can be narrower.
    fn widest_truncatable<'w>(&self, widths: &'w mut [usize]) -> Option<&'w mut usize> {
        // The first truncatable column identifies the row, so it may be twice as wide as the others.
        let first_truncatable = self.columns.iter().position(|column| column.is_truncatable());
        let weight = |index: usize| if Some(index) == first_truncatable { 1 } else { 2 };

        let mut widest = None;
        let mut weighted_width_max = 0;
        for (index, (column, width)) in self.columns.iter().zip(widths).enumerate() {
            let can_shrink = column.is_truncatable() && *width > CUT_COLUMNS_MIN;
            let weighted_width = weight(index) * *width;
            if can_shrink && weighted_width >= weighted_width_max {
                weighted_width_max = weighted_width;
                widest = Some(width);
            }
        }
        widest
    }

    fn render_line(&self, cells: &[String], widths: &[usize]) -> String {
        let mut line = String::new();
        for ((cell, width), column) in cells.iter().zip(widths).zip(&self.columns) {
            let cell = text::shorten(cell, *width);
            let padding = " ".repeat(width.saturating_sub(text::width(&cell)));
            match column {
                Column::Right(_) => line.extend([&padding, &*cell]),
                Column::Left(_) | Column::Cut(_) => line.extend([&*cell, &padding]),
            }
            line.push_str(GAP);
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
