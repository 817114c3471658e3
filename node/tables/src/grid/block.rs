//! Adds many rows to a grid, one column at a time, so that each column's values stay in the
//! processor's cache.
//!
//! Invariant: the grid is the same as if the rows had been added one by one.

use std::borrow::Cow;

use super::{Draft, EMPTY, Grid, normalise};
use crate::limits::COLUMNS_MAX;
use crate::sentence::is_blank;

/// The most rows of a block. Their cells and slots must fit the cache together.
const ROWS_MAX: usize = 512;

/// The most cells of a block, which take 6 MB.
const CELLS_MAX: usize = 256 * 1024;

/// Fewer rows than this are quicker to add one by one.
const ROWS_MIN: usize = 4;

/// How many times longer a text can become in normalisation form C.
const GROWTH_MAX: usize = 3;

/// Rows that wait to be added to a grid. Each has a value.
#[derive(Debug, Default)]
pub(crate) struct Block<'a> {
    /// The cells, row by row. Short rows are filled up with empty ones.
    cells: Vec<Cow<'a, str>>,
    width: usize,
    rows: usize,
    bytes: usize,
}

impl<'a> Block<'a> {
    /// Takes the cells of a row, unless it is blank, the block is full or their widths differ much.
    pub(crate) fn take(&mut self, row: &mut Vec<Cow<'a, str>>) -> bool {
        if self.rows == 0 {
            self.width = row.len().min(COLUMNS_MAX);
        }
        let fits = self.rows < ROWS_MAX
            && self.cells.len() < CELLS_MAX
            && (self.width / 4..=self.width).contains(&row.len())
            && row.iter().any(|cell| !is_blank(&normalise(cell)));
        if fits {
            self.rows += 1;
            self.bytes += row.iter().map(|cell| cell.len()).sum::<usize>();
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
        (block.rows, block.bytes) = (0, 0);
        !self.is_cut
    }

    /// Returns whether a block would fit even if all its cells had new values.
    fn has_room_for(&self, block: &Block<'_>) -> bool {
        let stored = self.drafts.iter().take(block.width).map(|draft| draft.codes.len());
        let cells = (self.rows + block.rows).saturating_mul(block.width);
        !self.is_cut
            && cells.saturating_sub(stored.sum()) <= self.left.cells
            && block.bytes.saturating_mul(GROWTH_MAX) <= self.left.bytes
    }

    fn add_columns(&mut self, block: &Block<'_>) {
        let mut numbers = Vec::with_capacity(block.rows);
        for column in 0..block.width {
            if self.drafts.len() <= column
                && block.column(column).any(|it| !normalise(it).is_empty())
            {
                self.drafts.resize_with(column + 1, Draft::new);
            }
            let Some(draft) = self.drafts.get_mut(column) else { continue };
            let before = (draft.codes.len(), draft.values.text.len());
            numbers.clear();
            numbers.extend(block.column(column).map(|text| draft.known.hash(text)));
            draft.known.prefetch(&numbers, &draft.values);
            for (text, hash) in block.column(column).zip(&mut numbers) {
                *hash = draft.number_hashed(*hash, text);
            }
            let Some(last) = numbers.iter().rposition(|number| *number != EMPTY) else { continue };
            draft.codes.resize(self.rows, EMPTY);
            draft.codes.extend_from_slice(numbers.get(..=last).unwrap_or_default());
            let cells = draft.codes.len().saturating_sub(before.0);
            self.left.take(cells, draft.values.text.len() - before.1);
        }
        self.close_gap(self.rows_seen.saturating_add(1));
        self.width = self.width.max(block.width);
        self.rows += block.rows;
        self.rows_seen = self.rows_seen.saturating_add(block.rows);
    }
}

#[cfg(test)]
mod tests {
    use super::super::Left;
    use super::*;

    fn describe(grid: &Grid) -> String {
        let drafts: Vec<_> = grid.drafts.iter().map(|one| (&one.values, &one.codes)).collect();
        let numbers: Vec<_> = (0..grid.rows).map(|row| grid.row_number(row)).collect();
        format!(
            "{drafts:?} {numbers:?} {:?}",
            (&grid.below_gaps, grid.width, grid.left, grid.is_cut)
        )
    }

    #[test]
    fn blocks_give_the_same_grid_as_single_rows() {
        let parts = [";", ";", ";", "a", "b", "1", "2", "3", "Å", "A\u{30a}", " ", "\0"];
        let lines = crate::scan::random_texts(&parts, 14, 3_000);
        let (few_cells, few_bytes) =
            (Left { cells: 4_000, bytes: 1 << 20 }, Left { cells: 1 << 20, bytes: 5_000 });
        for (left, is_cut) in [(Left::of(0), false), (few_cells, true), (few_bytes, true)] {
            let (mut single, mut grid, mut block) =
                (Grid::new(left), Grid::new(left), Block::default());
            for line in &lines {
                single.add(line.split(';').enumerate());
                let mut row: Vec<_> = line.split(';').map(Cow::from).collect();
                if !block.take(&mut row) && grid.add_block(&mut block) && !block.take(&mut row) {
                    grid.add(line.split(';').enumerate());
                }
            }
            grid.add_block(&mut block);
            assert_eq!((describe(&grid), grid.is_cut), (describe(&single), is_cut));
        }
    }
}
