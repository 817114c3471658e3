//! Adds many rows to a grid, one column at a time, so that each column's values stay in the
//! processor's cache.
//!
//! Invariant: the grid is the same as if the rows had been added one by one.

use std::borrow::Cow;

use super::index::are_equal;
use super::{Draft, EMPTY, Grid, has_only_plain_letters, normalise};
use crate::limits::COLUMNS_MAX;
use crate::text::sentence::is_blank;

/// The most rows of a block. Their cells and slots must fit the cache together.
const ROWS_MAX: usize = 512;

/// The most cells of a block, which take 6 MB.
const CELLS_MAX: usize = 256 * 1024;

/// Fewer rows than this are quicker to add one by one.
const ROWS_MIN: usize = 4;

/// How many times longer a text can become in normalisation form C.
const GROWTH_MAX: usize = 3;

/// Rows that wait to be added to a grid. Each has a value.
#[derive(Debug)]
pub(crate) struct Block<'a> {
    /// The cells, row by row. Short rows are filled up with empty ones.
    cells: Vec<Cow<'a, str>>,
    width: usize,
    rows: usize,
    /// Whether no cell can need normalising.
    is_plain: bool,
}

impl<'a> Block<'a> {
    /// Creates a block for the rows of a text.
    pub(crate) fn for_text(text: &str) -> Self {
        Self { cells: Vec::new(), width: 0, rows: 0, is_plain: has_only_plain_letters(text) }
    }

    /// Takes the cells of a row, unless it is blank, the block is full or their widths differ much.
    #[inline]
    pub(crate) fn take(&mut self, row: &mut Vec<Cow<'a, str>>) -> bool {
        if self.rows == 0 {
            self.width = row.len().min(COLUMNS_MAX);
        }

        let has_value = |cell: &Cow<'_, str>| {
            if self.is_plain { !is_blank(cell) } else { !is_blank(&normalise(cell)) }
        };
        let fits = self.rows < ROWS_MAX
            && self.cells.len() < CELLS_MAX
            && (self.width / 4..=self.width).contains(&row.len())
            && row.iter().any(has_value);
        if fits {
            self.rows += 1;
            self.cells.append(row);
            self.cells.resize(self.rows * self.width, Cow::Borrowed(""));
        }
        fits
    }

    fn each_row(&self) -> impl Iterator<Item = &[Cow<'a, str>]> {
        self.cells.chunks_exact(self.width.max(1))
    }

    fn column(&self, column: usize) -> impl Iterator<Item = &str> {
        self.each_row().map(move |row| row.get(column).map_or("", |cell| &**cell))
    }

    fn bytes(&self) -> usize {
        self.cells.iter().fold(0, |bytes, cell| bytes.wrapping_add(cell.len()))
    }
}

impl Draft {
    /// Replaces `numbers` with the number of each text, as [`Draft::number`] returns it. `is_plain`
    /// tells that no text needs normalising.
    fn number_all(&mut self, texts: &[&str], is_plain: bool, numbers: &mut Vec<u32>) {
        numbers.clear();
        if self.is_appending && is_plain {
            numbers.extend(texts.iter().map(|text| self.append_normalised(text)));
        } else if self.is_appending {
            numbers.extend(texts.iter().map(|text| self.append(text)));
        } else if let Some(text) = only_text(texts) {
            numbers.resize(texts.len(), self.number(text));
        } else if self.known.is_small() {
            numbers
                .extend(texts.iter().map(|text| self.number_hashed(self.known.hash(text), text)));
        } else {
            self.number_with_prefetching(texts, numbers);
        }
    }

    fn number_with_prefetching(&mut self, texts: &[&str], numbers: &mut Vec<u32>) {
        let hashes: Vec<u32> = texts.iter().map(|text| self.known.hash(text)).collect();
        self.known.guess(&hashes, &self.values, numbers);

        for ((text, hash), number) in texts.iter().zip(hashes).zip(numbers) {
            let is_right_guess = *number < self.values.len()
                && are_equal(self.values.bytes(*number), text.as_bytes());
            if !is_right_guess {
                *number = self.number_hashed(hash, text);
            }
        }
    }
}

/// Returns the text that all cells have. Columns that are constant or sorted often have one.
fn only_text<'t>(texts: &[&'t str]) -> Option<&'t str> {
    let first = *texts.first()?;
    texts.iter().all(|text| are_equal(text.as_bytes(), first.as_bytes())).then_some(first)
}

impl Grid {
    /// Moves the rows of a block into the grid. Returns whether there is room for more.
    pub(crate) fn add_block(&mut self, block: &mut Block<'_>) -> bool {
        if block.rows >= ROWS_MIN && self.has_room_for(block) {
            self.add_columns(block);
        } else {
            for row in block.each_row() {
                self.add(row.iter().map(|cell| &**cell).enumerate());
            }
        }
        block.cells.clear();
        block.rows = 0;
        !self.is_cut
    }

    /// Returns whether a block would fit even if all its cells had new values.
    fn has_room_for(&self, block: &Block<'_>) -> bool {
        let stored_cells = self.drafts.iter().take(block.width).map(|draft| draft.codes.len());
        let cells_after_block = (self.rows + block.rows).saturating_mul(block.width);
        !self.is_cut
            && cells_after_block.saturating_sub(stored_cells.sum()) <= self.left.cells
            && block.bytes().saturating_mul(GROWTH_MAX) <= self.left.bytes
    }

    fn add_columns(&mut self, block: &Block<'_>) {
        let mut texts = Vec::with_capacity(block.rows);
        let mut numbers = Vec::with_capacity(block.rows);
        for column in 0..block.width {
            texts.clear();
            texts.extend(block.column(column));
            if self.drafts.len() <= column && texts.iter().any(|text| !normalise(text).is_empty()) {
                self.drafts.resize_with(column + 1, Draft::new);
            }
            let Some(draft) = self.drafts.get_mut(column) else { continue };

            let cells_before = draft.codes.len();
            let bytes_before = draft.values.text.len();
            draft.number_all(&texts, block.is_plain, &mut numbers);

            // Trailing empty cells are not stored, so the column is first padded up to this block.
            let Some(last_filled) = numbers.iter().rposition(|number| *number != EMPTY) else {
                continue;
            };
            draft.codes.resize(self.rows);
            draft.codes.extend_from_slice(numbers.get(..=last_filled).unwrap_or_default());

            let added_cells = draft.codes.len().saturating_sub(cells_before);
            self.left.take(added_cells, draft.values.text.len() - bytes_before);
        }

        self.close_gap(self.rows_seen.saturating_add(1));
        self.width = self.width.max(block.width);
        self.rows += block.rows;
        self.rows_seen = self.rows_seen.saturating_add(block.rows);
    }
}

#[cfg(test)]
mod tests {
    use super::super::GridBudget;
    use super::*;

    fn describe(grid: &Grid) -> String {
        let drafts: Vec<_> = grid.drafts.iter().map(|one| (&one.values, &one.codes)).collect();
        let numbers: Vec<_> = (0..grid.rows).map(|row| grid.row_number(row)).collect();
        format!(
            "{drafts:?} {numbers:?} {:?}",
            (&grid.below_gaps, grid.width, grid.left, grid.is_cut)
        )
    }

    /// Returns blocks of texts that rise, fall, repeat earlier ones, and end with "new 0", "new 1" and so on.
    fn texts_in_and_out_of_order() -> Vec<String> {
        let up = 0..ROWS_MAX * 3;
        let down = (ROWS_MAX..ROWS_MAX * 5).rev();
        let numbers = up.clone().chain(down).chain(up.clone().map(|it| it * 2)).chain(up);
        let mut texts: Vec<String> = numbers.map(|number| number.to_string()).collect();
        texts.extend((0..ROWS_MAX).map(|number| format!("Å{number}")));
        texts.extend((0..ROWS_MAX).map(|number| format!("A\u{30a}{number}")));
        texts.extend(["Å7", "same"].map(|text| vec![text.to_owned(); ROWS_MAX]).concat());
        texts.extend((0..ROWS_MAX).map(|number| format!("new {number}")));
        texts
    }

    #[test]
    fn numbering_by_blocks_gives_the_same_numbers_as_one_text_at_a_time() {
        let mut one_by_one = Draft::new();
        let mut by_blocks = Draft::new();
        let mut numbers = Vec::new();

        for block in texts_in_and_out_of_order().chunks(ROWS_MAX) {
            let texts: Vec<&str> = block.iter().map(String::as_str).collect();
            by_blocks.number_all(&texts, false, &mut numbers);

            let expected: Vec<_> = block.iter().map(|text| one_by_one.number(text)).collect();
            assert_eq!(numbers, expected);
        }
        assert!(!by_blocks.known.is_small(), "the last blocks must have been prefetched");
    }

    #[test]
    fn a_column_that_is_only_appended_to_ends_up_the_same() {
        let lines = texts_in_and_out_of_order();
        let (first_lines, other_lines) = lines.split_at(100);
        let mut grid = grid_by_single_rows(first_lines, GridBudget::of(0));

        grid.reserve(lines.len(), first_lines.len());
        assert!(grid.drafts[0].is_appending);
        add_by_blocks(&mut grid, other_lines);
        grid.merge_duplicates();

        let looked_up = grid_by_single_rows(&lines, GridBudget::of(0));
        assert_eq!(grid.drafts[0].values, looked_up.drafts[0].values);
        assert_eq!(grid.drafts[0].codes, looked_up.drafts[0].codes);
    }

    fn grid_by_single_rows(lines: &[String], budget: GridBudget) -> Grid {
        let mut grid = Grid::new(budget);
        for line in lines {
            grid.add(line.split(';').enumerate());
        }
        grid
    }

    fn add_by_blocks(grid: &mut Grid, lines: &[String]) {
        let mut block = Block::for_text(&lines.concat());
        for line in lines {
            let mut row: Vec<_> = line.split(';').map(Cow::from).collect();
            if !block.take(&mut row) && grid.add_block(&mut block) && !block.take(&mut row) {
                grid.add(line.split(';').enumerate());
            }
        }
        grid.add_block(&mut block);
    }

    #[test]
    fn blocks_give_the_same_grid_as_single_rows() {
        let parts = [";", ";", ";", "a", "b", "1", "2", "3", "Å", "A\u{30a}", " ", "\0"];
        let lines = crate::text::bytes::random_texts(&parts, 14, 3_000);
        let ample = GridBudget::of(0);
        let few_cells = GridBudget { cells: 4_000, bytes: 1 << 20 };
        let few_bytes = GridBudget { cells: 1 << 20, bytes: 5_000 };

        for (budget, is_cut) in [(ample, false), (few_cells, true), (few_bytes, true)] {
            let mut grid = Grid::new(budget);
            add_by_blocks(&mut grid, &lines);

            assert_eq!(describe(&grid), describe(&grid_by_single_rows(&lines, budget)));
            assert_eq!(grid.is_cut, is_cut);
        }
    }
}
