//! The raw rows of a file, before they are classified as titles, headers, data or notes.
//!
//! Invariants: memory use is proportional to the size of the file. Each distinct value in a column
//! ends up stored once, and cells after a column's last value take no space. Values are stored in Unicode
//! normalisation form C, without NUL padding.

mod block;
mod data_rows;
mod duplicates;
mod index;

use crate::model::codes::Codes;
use core::ops::Range;
use std::borrow::Cow;

use unicode_normalization::{UnicodeNormalization as _, is_nfc};

use crate::limits::{CELLS_MAX, CELLS_PER_BYTE_MAX, COLUMNS_MAX, VALUE_BYTES_MAX};
use crate::model::column::Values;
use crate::text::sentence::is_blank;
pub(crate) use block::Block;
pub(crate) use data_rows::DataRows;
use index::{Index, Vacancy};

/// A column under construction.
#[derive(Debug, Default)]
pub(crate) struct Draft {
    pub(crate) values: Values,
    known: Index,
    /// Whether cells are added without a lookup, until their [`duplicates`] are merged.
    is_appending: bool,
    /// The number of each row's value, up to the last row that has one.
    pub(crate) codes: Codes,
    /// In a format with typed cells: whether a cell of type text begins like a number.
    pub(crate) has_numbers_as_text: bool,
    /// Whether [`normalise`] has changed one of its cells.
    pub(crate) has_normalised_cells: bool,
}

/// The decimal mark that a file's format implies.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Marks {
    /// Text with tabs or bars between its cells, where both marks are usual.
    Unknown,
    /// Text with semicolons between its cells, or with one column, where a decimal comma is usual.
    CommaLikely,
    /// Text with commas between its cells, where a decimal point is usual.
    PointLikely,
    /// Cells are typed, and the reader writes numbers with a decimal point. Nothing is known
    /// about a column that [has numbers as text](Draft::has_numbers_as_text).
    #[default]
    Typed,
}

/// The number of the empty value in every draft.
const EMPTY: u32 = 0;

/// Removes NUL padding, and composes letters such as `A` followed by a combining ring.
#[inline]
pub(crate) fn normalise(text: &str) -> Cow<'_, str> {
    if has_only_plain_letters(text) { Cow::Borrowed(text) } else { normalise_any(text) }
}

/// Returns whether a text has no NUL and no character that could be composed with another.
#[inline]
fn has_only_plain_letters(text: &str) -> bool {
    /// The first byte of U+0300 in UTF-8. Text of lower characters is always composed.
    const FIRST_COMBINING: u8 = 0xcc;
    let is_plain = |byte: u8| (1..FIRST_COMBINING).contains(&byte);
    // Without an early exit, the loop compiles to vector instructions.
    text.bytes().fold(true, |are_plain, byte| are_plain & is_plain(byte))
}

fn normalise_any(text: &str) -> Cow<'_, str> {
    let mut text = text.trim_start_matches('\0');
    if text.trim_end_matches(' ').ends_with('\0') {
        text = text.trim_end_matches(['\0', ' ']);
    }
    if is_nfc(text) { Cow::Borrowed(text) } else { Cow::Owned(text.nfc().collect()) }
}

impl Draft {
    fn new() -> Self {
        let mut draft = Self::default();
        draft.number("");
        draft
    }

    /// Returns the number of a value, and adds it if it is new.
    pub(crate) fn number(&mut self, text: &str) -> u32 {
        if self.is_appending {
            return self.append(text);
        }
        self.number_hashed(self.known.hash(text), text)
    }

    /// Adds a value without looking it up, unless it is empty.
    fn append(&mut self, text: &str) -> u32 {
        let normalised = normalise(text);
        self.has_normalised_cells |= normalised != text;
        self.append_normalised(&normalised)
    }

    #[inline]
    fn append_normalised(&mut self, text: &str) -> u32 {
        if text.is_empty() { EMPTY } else { self.values.add(text).unwrap_or(EMPTY) }
    }

    #[inline]
    fn number_hashed(&mut self, hash: u32, text: &str) -> u32 {
        // A known value is normalised already.
        match self.known.find(hash, text, &self.values) {
            Ok(number) => number,
            Err(vacancy) => match normalise(text) {
                Cow::Borrowed(same) if same.len() == text.len() => self.add(vacancy, text),
                normalised => self.number_normalised(&normalised),
            },
        }
    }

    #[cold]
    fn number_normalised(&mut self, text: &str) -> u32 {
        self.has_normalised_cells = true;
        let found = self.known.find(self.known.hash(text), text, &self.values);
        found.unwrap_or_else(|vacancy| self.add(vacancy, text))
    }

    #[inline]
    fn add(&mut self, vacancy: Vacancy, text: &str) -> u32 {
        let Some(number) = self.values.add(text) else { return EMPTY };
        self.known.insert(vacancy, number);
        number
    }

    pub(crate) fn code(&self, row: usize) -> u32 {
        self.codes.get(row).unwrap_or(EMPTY)
    }

    pub(crate) fn text(&self, row: usize) -> &str {
        self.values.text(self.code(row))
    }

    /// Keeps only some rows. Returns whether empty rows follow those that have codes.
    pub(crate) fn keep_rows(&mut self, rows: &DataRows) -> bool {
        self.codes.keep(rows.runs());
        self.codes.len() < rows.len()
    }
}

/// The remaining budget of cells, and of bytes of distinct values, that all tables of a file share.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct GridBudget {
    cells: usize,
    bytes: usize,
}

impl GridBudget {
    /// Returns the budget for a file whose text is `bytes` long.
    pub(crate) fn of(bytes: usize) -> Self {
        let cells = bytes.saturating_mul(CELLS_PER_BYTE_MAX).saturating_add(1 << 20);
        Self {
            cells: cells.min(CELLS_MAX),
            bytes: bytes.saturating_add(1 << 20).min(VALUE_BYTES_MAX),
        }
    }

    pub(crate) fn add_bytes(&mut self, bytes: usize) {
        self.bytes = (self.bytes + bytes).min(VALUE_BYTES_MAX);
    }

    /// Subtracts cells and bytes. Returns whether the budget covered them.
    fn take(&mut self, cells: usize, bytes: usize) -> bool {
        let left = self.cells.checked_sub(cells).zip(self.bytes.checked_sub(bytes));
        (self.cells, self.bytes) = left.unwrap_or((0, self.bytes));
        left.is_some()
    }
}

/// Rows of cells.
#[derive(Debug, Default)]
pub(crate) struct Grid {
    pub(crate) drafts: Vec<Draft>,
    pub(crate) rows: usize,
    /// How many columns the widest row has, with or without values.
    pub(crate) width: usize,
    /// The rows that follow a blank row, in order.
    pub(crate) below_gaps: Vec<usize>,
    /// The number in the file of each row in `below_gaps`.
    gap_numbers: Vec<usize>,
    is_below_gap: bool,
    /// How many rows were added, including blank ones.
    rows_seen: usize,
    pub(crate) left: GridBudget,
    /// Whether rows were left out because the budget ran out.
    pub(crate) is_cut: bool,
    /// Whether a row had cells beyond the maximum number of columns.
    pub(crate) is_narrowed: bool,
}

impl Grid {
    /// Creates an empty grid with the remaining budget of its file.
    pub(crate) fn new(left: GridBudget) -> Self {
        Self { left, ..Self::default() }
    }

    /// Adds a row of cells, each with its column. Returns whether there is room for more.
    pub(crate) fn add<'a>(&mut self, cells: impl Iterator<Item = (usize, &'a str)>) -> bool {
        if self.is_cut {
            return false;
        }

        self.rows_seen = self.rows_seen.saturating_add(1);
        let mut has_value = false;
        // The columns that got only spaces. They are removed again if the row has no other value.
        let mut blank_columns = Vec::new();
        for (column, text) in cells {
            if column >= COLUMNS_MAX {
                self.is_narrowed = true;
                continue;
            }
            self.width = self.width.max(column + 1);
            let Some(number) = self.store_cell(column, text) else { break };
            if number == EMPTY {
                continue;
            }
            has_value = has_value || !is_blank(self.text(self.rows, column));
            if !has_value {
                blank_columns.push(column);
            }
        }

        if self.is_cut {
            // A row that fits only in part is dropped.
            self.drafts.iter_mut().for_each(|draft| draft.codes.truncate(self.rows));
        } else if has_value {
            self.close_gap(self.rows_seen);
            self.rows += 1;
        } else {
            self.is_below_gap = true;
            for column in blank_columns {
                if let Some(draft) = self.drafts.get_mut(column) {
                    draft.codes.truncate(self.rows);
                }
            }
        }
        !self.is_cut
    }

    /// Records any gap above the next row, which has this number in the file.
    fn close_gap(&mut self, number: usize) {
        if core::mem::take(&mut self.is_below_gap) {
            self.below_gaps.push(self.rows);
            self.gap_numbers.push(number);
        }
    }

    /// Counts blank rows up to the one with this index, from 0, which is added next.
    pub(crate) fn skip_to(&mut self, index: usize) {
        if index > self.rows_seen {
            self.is_below_gap = true;
            self.rows_seen = index;
        }
    }

    /// Returns the number of a row as a spreadsheet shows it: from 1, counting blank rows.
    pub(crate) fn row_number(&self, row: usize) -> usize {
        let gap = self.below_gaps.partition_point(|below| *below <= row).checked_sub(1);
        let known = gap.and_then(|gap| self.below_gaps.get(gap).zip(self.gap_numbers.get(gap)));
        known.map_or(row + 1, |(below, number)| number.saturating_add(row - below))
    }

    /// Returns the first non-blank row that has this number or a higher one.
    pub(crate) fn row_from(&self, number: usize) -> Option<usize> {
        let gaps_above = self.gap_numbers.partition_point(|below| *below <= number);
        let row = if let Some(last_gap) = gaps_above.checked_sub(1)
            && let Some(first_row) = self.below_gaps.get(last_gap)
            && let Some(first_number) = self.gap_numbers.get(last_gap)
        {
            first_row.saturating_add(number - first_number)
        } else {
            number.saturating_sub(1)
        };
        let row = self
            .below_gaps
            .get(gaps_above)
            .map_or(row, |row_below_next_gap| row.min(*row_below_next_gap));
        (row < self.rows).then_some(row)
    }

    /// Records that a cell of type text was added to a column, in a format with typed cells.
    pub(crate) fn mark_text(&mut self, column: usize, text: &str) {
        let digits = text.trim_start().trim_start_matches(['-', '+', '\u{2212}']);
        if digits.starts_with(|first: char| first.is_ascii_digit()) && column < COLUMNS_MAX {
            if self.drafts.len() <= column {
                self.drafts.resize_with(column + 1, Draft::new);
            }
            if let Some(draft) = self.drafts.get_mut(column) {
                draft.has_numbers_as_text = true;
            }
        }
    }

    /// Puts a value into a column of the next row. Returns its number, or `None` if there is no
    /// room.
    #[inline]
    fn store_cell(&mut self, column: usize, text: &str) -> Option<u32> {
        if text.is_empty() {
            return Some(EMPTY);
        }
        if self.drafts.len() <= column && !normalise(text).is_empty() {
            self.drafts.resize_with(column + 1, Draft::new);
        }

        let Some(draft) = self.drafts.get_mut(column) else { return Some(EMPTY) };
        let bytes_before = draft.values.text.len();
        let number = draft.number(text);
        if number == EMPTY {
            return Some(EMPTY);
        }

        // The empty cells since the column's last value are stored now, and count against the
        // limit.
        let added_cells = (self.rows + 1).saturating_sub(draft.codes.len());
        if !self.left.take(added_cells, draft.values.text.len() - bytes_before) {
            self.is_cut = true;
            return None;
        }
        if draft.codes.len() != self.rows {
            draft.codes.resize(self.rows);
        }
        draft.codes.push(number);
        Some(number)
    }

    /// Reserves room for the rows of a file of `file_bytes` bytes, judging by those in its first
    /// `bytes_read` bytes. Columns that grow by doubling take up to twice the memory, and are
    /// copied each time.
    ///
    /// Nearly unique columns have duplicates from now on, until [`Self::merge_duplicates`].
    pub(crate) fn reserve(&mut self, file_bytes: usize, bytes_read: usize) {
        const DISTINCT_MIN: usize = if cfg!(test) { 64 } else { 4_096 };

        let estimated_rows = self.rows.saturating_mul(file_bytes) / bytes_read.max(1);
        let more_rows = (estimated_rows + estimated_rows / 16).saturating_sub(self.rows);
        let more_rows = more_rows.min(self.left.cells / self.drafts.len().max(1));

        // A column whose first thousands of values are nearly all different will go on so.
        let nearly_all = (self.rows - self.rows / 32).max(DISTINCT_MIN);
        for draft in self.drafts.iter_mut().filter(|draft| draft.codes.len() == self.rows) {
            draft.codes.reserve_exact(more_rows);
            let distinct = draft.values.ends.len();
            if distinct >= nearly_all {
                let more_bytes = draft.values.text.len().saturating_mul(more_rows) / distinct;
                draft.values.text.reserve_exact(more_bytes.min(self.left.bytes));
                draft.values.ends.reserve_exact(more_rows);
                draft.known = Index::default();
                draft.is_appending = true;
            }
        }
    }

    /// Gives rows the value that the first of them has in a column. Returns whether there was
    /// room.
    pub(crate) fn repeat(&mut self, rows: Range<usize>, column: usize) -> bool {
        let code = self.drafts.get(column).map_or(EMPTY, |draft| draft.code(rows.start));
        if code == EMPTY {
            return true;
        }
        let Some(draft) = self.drafts.get_mut(column) else {
            return true;
        };
        if !self.left.take(rows.len(), 0) {
            self.is_cut = true;
            return false;
        }
        draft.codes.resize(draft.codes.len().max(rows.end));
        draft.codes.repeat_first(rows);
        true
    }

    /// Adds a row whose values have their numbers already.
    pub(crate) fn add_codes(&mut self, codes: impl ExactSizeIterator<Item = u32>) -> bool {
        if !self.left.take(codes.len(), 0) {
            self.is_cut = true;
            return false;
        }
        for (draft, code) in self.drafts.iter_mut().zip(codes) {
            draft.codes.push(code);
        }
        self.rows += 1;
        true
    }

    /// Makes room for columns that are filled by [`Grid::add_codes`].
    pub(crate) fn with_columns(mut self, count: usize) -> Self {
        self.drafts.resize_with(count.min(COLUMNS_MAX), Draft::new);
        self.width = self.drafts.len();
        self
    }

    /// Finishes the grid, and returns at least `count` columns.
    pub(crate) fn into_drafts(self, count: usize) -> Vec<Draft> {
        let mut drafts = self.with_columns(count).drafts;
        for draft in &mut drafts {
            draft.known = Index::default();
        }
        drafts
    }

    pub(crate) fn text(&self, row: usize, column: usize) -> &str {
        self.drafts.get(column).map_or("", |draft| draft.text(row))
    }

    /// Returns the columns in which a row has values.
    pub(crate) fn filled(&self, row: usize) -> impl Iterator<Item = usize> {
        let columns = self.drafts.iter().enumerate();
        let filled = columns.filter(move |(_, draft)| !is_blank(draft.text(row)));
        filled.map(|(column, _)| column)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_grid_of_a_small_file_is_cut_off_after_about_a_million_cells() {
        let file_bytes = 1_000;
        let mut grid = Grid::new(GridBudget::of(file_bytes));
        let widest_row = || (0..COLUMNS_MAX).map(|column| (column, "a"));

        let mut rows = 0;
        while grid.add(widest_row()) {
            rows += 1;
        }

        assert!(grid.is_cut);
        assert!(rows >= 1);
        assert!(rows * COLUMNS_MAX < 1_100_000, "{rows} rows");
    }

    #[test]
    fn spellings_of_one_value_share_its_number() {
        let mut grid = Grid::new(GridBudget::of(100));
        let only_padding = "\0\0";
        for spelling in ["A\u{30a}by", "Åby", "Åby\0 ", "A\u{30a}by"] {
            grid.add([(0, spelling), (1, only_padding)].into_iter());
        }

        let [column] = grid.drafts.as_slice() else { panic!("padding made a column") };
        assert_eq!(column.codes, vec![1; 4].into());
        assert_eq!(column.values.text, "Åby");
    }

    fn grid_with_rows_numbered_3_4_8_and_10() -> Grid {
        let mut grid = Grid::new(GridBudget::of(100));
        for index in [2, 3, 7, 9] {
            grid.skip_to(index);
            grid.add([(0, "a")].into_iter());
        }
        grid
    }

    #[test]
    fn row_numbers_count_blank_rows() {
        let grid = grid_with_rows_numbered_3_4_8_and_10();

        assert_eq!([0, 1, 2, 3].map(|row| grid.row_number(row)), [3, 4, 8, 10]);
    }

    #[test]
    fn the_number_of_a_blank_row_leads_to_the_next_filled_one() {
        let grid = grid_with_rows_numbered_3_4_8_and_10();

        for (number, index) in [(1, 0), (3, 0), (4, 1), (5, 2), (8, 2), (9, 3), (10, 3)] {
            assert_eq!(grid.row_from(number), Some(index), "{number}");
        }
        assert_eq!(grid.row_from(11), None);
        assert_eq!(grid.row_from(usize::MAX), None);
    }

    #[test]
    fn empty_rows_are_remembered_as_gaps() {
        let mut grid = Grid::new(GridBudget::of(100));
        for cells in [&["a"][..], &["", " "], &["b", "c"]] {
            grid.add(cells.iter().copied().enumerate());
        }

        assert_eq!(grid.rows, 2);
        assert_eq!(grid.width, 2);
        assert_eq!(grid.below_gaps, [1]);
        assert_eq!(grid.text(1, 0), "b");
        assert_eq!(grid.text(0, 1), "", "a space in an empty row is no value");
    }
}
