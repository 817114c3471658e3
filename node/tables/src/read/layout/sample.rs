//! Classifies the cells of a few rows, so that rows can be compared with each other.
//!
//! Invariant: the work for one row is bounded, however wide the sheet is.

use core::ops::Range;
use std::collections::BTreeSet;

use crate::limits::{LAYOUT_SAMPLE_COLUMNS, LAYOUT_SAMPLE_ROWS};
use crate::model::grid::Grid;
use crate::text::{date, kind, number};

/// The apparent type of a cell, or of most cells in a column.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Look {
    Blank,
    /// A marker for a missing value, such as `..`.
    Missing,
    /// A year, month, quarter or day.
    Period,
    Number,
    Words,
}

impl Look {
    fn of(text: &str) -> Self {
        let is_date = || {
            [false, true]
                .into_iter()
                .any(|is_month_first| date::value(text, is_month_first).is_some())
        };
        let is_number = || {
            [true, false]
                .into_iter()
                .any(|has_decimal_comma| number::value(text, has_decimal_comma).is_some())
        };
        // A lone `#` is not a missing value here, because it is a common heading for row numbers.
        if text.is_empty() {
            Self::Blank
        } else if text != "#" && kind::is_missing(text) {
            Self::Missing
        } else if is_year_or_month(text) || is_date() {
            Self::Period
        } else if is_number() {
            Self::Number
        } else {
            Self::Words
        }
    }

    pub(super) fn is_amount(self) -> bool {
        matches!(self, Self::Period | Self::Number)
    }

    /// Returns whether the cell has an amount, or a marker in place of one.
    pub(super) fn is_amount_or_missing(self) -> bool {
        !matches!(self, Self::Blank | Self::Words)
    }
}

/// Recognises `2024` and `202403`.
fn is_year_or_month(text: &str) -> bool {
    match (text.len(), text.parse::<u32>()) {
        (4, Ok(year)) => (1700..2200).contains(&year),
        (6, Ok(month)) => {
            (1900..2100).contains(&(month / 100)) && (1..=12).contains(&(month % 100))
        }
        _ => false,
    }
}

/// A cell, without the spaces around it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Cell<'a> {
    pub(super) text: &'a str,
    pub(super) look: Look,
}

impl Cell<'_> {
    pub(super) fn is_words_without_digits(self) -> bool {
        self.look == Look::Words && !self.text.contains(|mark: char| mark.is_ascii_digit())
    }
}

/// The sampled cells of one row.
#[derive(Debug, Clone)]
pub(super) struct Row<'a> {
    /// Its position in the grid.
    pub(super) index: usize,
    pub(super) cells: Vec<Cell<'a>>,
    /// How many of the cells are not blank.
    pub(super) count: usize,
    /// Whether a blank row separates it from the row above.
    pub(super) is_below_gap: bool,
}

impl<'a> Row<'a> {
    /// Returns the cells that are not blank, each with its position.
    pub(super) fn filled(&self) -> impl Iterator<Item = (usize, Cell<'a>)> {
        self.cells.iter().copied().enumerate().filter(|(_, cell)| cell.look != Look::Blank)
    }

    pub(super) fn cell(&self, column: usize) -> Cell<'a> {
        self.cells.get(column).copied().unwrap_or(Cell { text: "", look: Look::Blank })
    }

    /// Returns the text of the first cell that is not blank.
    pub(super) fn label(&self) -> &'a str {
        self.filled().next().map_or("", |(_, cell)| cell.text)
    }

    /// Returns the number of cells up to the last that is not blank.
    pub(super) fn extent(&self) -> usize {
        self.filled().last().map_or(0, |(column, _)| column + 1)
    }

    pub(super) fn has(&self, look: Look) -> bool {
        self.cells.iter().any(|cell| cell.look == look)
    }

    /// Returns the positions of the cells that are not blank.
    pub(super) fn filled_columns(&self) -> impl Iterator<Item = usize> {
        self.filled().map(|(column, _)| column)
    }

    pub(super) fn has_duplicates(&self) -> bool {
        let mut seen = BTreeSet::new();
        !self.filled().all(|(_, cell)| seen.insert(cell.text))
    }

    /// Returns whether every cell could be the name of its column.
    pub(super) fn has_only_names(&self, below: &Profile) -> bool {
        self.filled().all(|(column, cell)| match cell.look {
            Look::Period => below.look(column) != Look::Period,
            look => look == Look::Words,
        })
    }

    /// Returns the columns of amounts in which this row has a name instead.
    pub(super) fn named_amount_columns(&self, below: &Profile) -> impl Iterator<Item = usize> {
        let differs = |(column, cell): &(usize, Cell<'_>)| match cell.look {
            Look::Words => below.look(*column).is_amount(),
            Look::Period => below.look(*column) == Look::Number,
            _ => false,
        };
        self.filled().filter(differs).map(|(column, _)| column)
    }
}

/// A grid, and the columns of it that are sampled.
#[derive(Debug)]
pub(super) struct Sheet<'a> {
    pub(super) grid: &'a Grid,
    /// The first row that is not a comment.
    pub(super) start: usize,
    pub(super) columns: Vec<usize>,
    /// Whether a blank row follows every row, so that blank rows mean nothing.
    is_double_spaced: bool,
}

impl<'a> Sheet<'a> {
    pub(super) fn new(grid: &'a Grid, start: usize) -> Self {
        let used = grid.drafts.iter().enumerate().filter(|(_, draft)| draft.codes.len() > start);
        let columns = used.map(|(column, _)| column).take(LAYOUT_SAMPLE_COLUMNS).collect();
        let gaps = grid.below_gaps.iter().filter(|row| **row > start).count();
        Self { grid, start, columns, is_double_spaced: gaps > 1 && start + gaps + 1 == grid.rows }
    }

    pub(super) fn row(&self, index: usize) -> Row<'a> {
        let texts = self.columns.iter().map(|column| self.grid.text(index, *column).trim());
        let cells: Vec<Cell<'a>> = texts.map(|text| Cell { text, look: Look::of(text) }).collect();
        let count = cells.iter().filter(|cell| cell.look != Look::Blank).count();
        Row { index, cells, count, is_below_gap: self.gaps().binary_search(&index).is_ok() }
    }

    pub(super) fn rows(&self, rows: Range<usize>) -> Vec<Row<'a>> {
        (rows.start..rows.end.min(self.grid.rows)).map(|index| self.row(index)).collect()
    }

    /// Returns the first of some rows, as many as make a sample.
    pub(super) fn sample(&self, rows: Range<usize>) -> Vec<Row<'a>> {
        self.rows(rows.start..rows.end.min(rows.start + LAYOUT_SAMPLE_ROWS))
    }

    /// Returns the rows that a blank row separates from the row above.
    pub(super) fn gaps(&self) -> &'a [usize] {
        if self.is_double_spaced { &[] } else { &self.grid.below_gaps }
    }
}

/// Returns the rows after the one at a position.
pub(super) fn rows_after<'r, 'a>(rows: &'r [Row<'a>], position: usize) -> &'r [Row<'a>] {
    rows.get(position + 1..).unwrap_or_default()
}

/// Returns the rows up to the first blank row that follows data. Notes or another table may come
/// after that.
pub(super) fn first_block<'r, 'a>(rows: &'r [Row<'a>]) -> &'r [Row<'a>] {
    let first = rows.iter().position(|row| row.count > 1).unwrap_or(0);
    let length = rows_after(rows, first).iter().take_while(|row| !row.is_below_gap).count();
    rows.get(..=first + length).unwrap_or(rows)
}

/// Returns the middle value, or the higher of the two in the middle.
pub(super) fn median(values: impl Iterator<Item = usize>) -> Option<usize> {
    let mut values: Vec<usize> = values.collect();
    values.sort_unstable();
    values.get(values.len() / 2).copied()
}

/// The typical cell types and row length in the first block of some rows.
#[derive(Debug)]
pub(super) struct Profile {
    looks: Vec<Look>,
    /// The median number of cells that are not blank.
    pub(super) usual_count: usize,
}

impl Profile {
    pub(super) fn new(rows: &[Row<'_>]) -> Self {
        let rows = first_block(rows);
        // Rows of one cell are headings or notes, if there are others.
        let cells_min = if rows.iter().any(|row| row.count > 1) { 2 } else { 1 };
        let data_rows = || rows.iter().filter(move |row| row.count >= cells_min);
        let usual_look = |column: usize| {
            let count = |look| data_rows().filter(|row| row.cell(column).look == look).count();
            let [periods, numbers, words] = [Look::Period, Look::Number, Look::Words].map(count);
            let amounts = periods + numbers;
            if amounts == 0 && words == 0 {
                Look::Blank
            } else if amounts < words {
                Look::Words
            } else if periods > numbers {
                Look::Period
            } else {
                Look::Number
            }
        };
        let width = rows.first().map_or(0, |row| row.cells.len());
        let usual_count = median(rows.iter().map(|row| row.count)).unwrap_or(0);
        Self { looks: (0..width).map(usual_look).collect(), usual_count }
    }

    pub(super) fn look(&self, column: usize) -> Look {
        self.looks.get(column).copied().unwrap_or(Look::Blank)
    }

    /// Returns the columns of numbers or periods.
    pub(super) fn amount_columns(&self) -> impl Iterator<Item = usize> {
        (0..self.looks.len()).filter(|column| self.look(*column).is_amount())
    }

    pub(super) fn number_columns(&self) -> Vec<usize> {
        self.amount_columns().filter(|column| self.look(*column) == Look::Number).collect()
    }

    /// Returns the first column that has values.
    pub(super) fn first_column(&self) -> usize {
        self.looks.iter().position(|look| *look != Look::Blank).unwrap_or(0)
    }
}
