//! Adds many rows to a grid, one column at a time, so that each column's values stay in the
//! processor's cache.
//!
//! Invariant: the grid is the same as if the rows had been added one by one.

use core::cmp::Ordering;
use std::borrow::Cow;

use super::index::are_equal;
use super::{Draft, EMPTY, Grid, normalise};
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
        (0..self.rows)
            .map(move |row| self.cells.get(row * self.width + column).map_or("", |cell| &**cell))
    }
}

/// The last values of a column, which are strictly in order, as row numbers and timestamps often
/// are. A value that continues the order is none of them, so they need no slots in the index.
#[derive(Debug, Clone, Copy)]
pub(super) struct Run {
    /// The number of the first.
    start: u32,
    /// How each compares with the next.
    order: Ordering,
}

/// Compares by length first, which is the order of whole numbers.
fn compare(one: &str, next: &str) -> Ordering {
    one.len().cmp(&next.len()).then_with(|| one.cmp(next))
}

impl Draft {
    /// Puts the number of each text into `numbers`, as [`Draft::number`] returns it.
    fn number_all<'t, I>(&mut self, texts: impl Fn() -> I, numbers: &mut Vec<u32>)
    where
        I: Iterator<Item = &'t str>,
    {
        // Columns that are constant or sorted often have one value in a whole block.
        if let Some(first) = texts().next()
            && texts().all(|text| are_equal(text.as_bytes(), first.as_bytes()))
        {
            let number = self.number(first);
            numbers.clear();
            return numbers.extend(texts().map(|_| number));
        }

        match self.run_with(texts()) {
            None => self.end_run(),
            run => self.run = run,
        }

        let hashes: Vec<u32> = texts().map(|text| self.known.hash(text)).collect();
        self.known.guess(&hashes, &self.values, numbers);
        for ((text, hash), number) in texts().zip(hashes).zip(numbers) {
            if *number < self.values.len() && are_equal(self.values.bytes(*number), text.as_bytes())
            {
                continue;
            }
            *number = if self.run.is_some() {
                let known = self.known.find(hash, text, &self.values);
                known.ok().or_else(|| self.values.add(text)).unwrap_or(EMPTY)
            } else {
                self.number_hashed(hash, text)
            };
        }
    }

    /// Returns the run that all these texts continue or begin, if they are normalised.
    fn run_with<'t>(&self, mut texts: impl Iterator<Item = &'t str>) -> Option<Run> {
        let is_normalised =
            |text: &str| matches!(normalise(text), Cow::Borrowed(it) if it.len() == text.len());
        let run = self.run.filter(|run| run.start < self.values.len());
        let mut last = match run {
            Some(_) => self.values.text(self.values.len() - 1),
            None => texts.next().filter(|first| is_normalised(first))?,
        };
        let mut order = run.map(|run| run.order);
        for text in texts {
            let step = compare(last, text);
            if step.is_eq() || *order.get_or_insert(step) != step || !is_normalised(text) {
                return None;
            }
            last = text;
        }
        run.or(Some(Run { start: self.values.len(), order: order? }))
    }

    /// Adds the values of the run to the index.
    #[inline]
    pub(super) fn end_run(&mut self) {
        if let Some(run) = self.run.take() {
            self.index_from(run.start);
        }
    }

    fn index_from(&mut self, start: u32) {
        for first in (start..self.values.len()).step_by(ROWS_MAX) {
            let numbers = (first..self.values.len()).take(ROWS_MAX);
            let hashes: Vec<u32> =
                numbers.map(|number| self.known.hash(self.values.text(number))).collect();
            self.known.prefetch(&hashes);
            for (hash, number) in hashes.into_iter().zip(first..) {
                self.known.insert_new(hash, number);
            }
        }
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
        block.rows = 0;
        block.bytes = 0;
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
                && block.column(column).any(|text| !normalise(text).is_empty())
            {
                self.drafts.resize_with(column + 1, Draft::new);
            }
            let Some(draft) = self.drafts.get_mut(column) else { continue };

            let before = (draft.codes.len(), draft.values.text.len());
            draft.number_all(|| block.column(column), &mut numbers);
            let Some(last) = numbers.iter().rposition(|number| *number != EMPTY) else { continue };
            // Trailing empty cells are not stored, so the column is first padded up to this block.
            draft.codes.resize(self.rows);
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
        let mut blocks_in_sorted_runs = 0;

        for block in texts_in_and_out_of_order().chunks(ROWS_MAX) {
            by_blocks.number_all(|| block.iter().map(String::as_str), &mut numbers);

            let expected: Vec<_> = block.iter().map(|text| one_by_one.number(text)).collect();
            assert_eq!(numbers, expected);
            blocks_in_sorted_runs += usize::from(by_blocks.run.is_some());
        }

        // The fast path for sorted values was used, and a value in its unfinished run is still found.
        assert!(blocks_in_sorted_runs > 8, "{blocks_in_sorted_runs} blocks in runs");
        assert!(by_blocks.run.is_some());
        assert_eq!(by_blocks.number("new 7"), one_by_one.number("new 7"));
    }

    fn grid_by_single_rows(lines: &[String], budget: GridBudget) -> Grid {
        let mut grid = Grid::new(budget);
        for line in lines {
            grid.add(line.split(';').enumerate());
        }
        grid
    }

    fn grid_by_blocks(lines: &[String], budget: GridBudget) -> Grid {
        let mut grid = Grid::new(budget);
        let mut block = Block::default();
        for line in lines {
            let mut row: Vec<_> = line.split(';').map(Cow::from).collect();
            if !block.take(&mut row) && grid.add_block(&mut block) && !block.take(&mut row) {
                grid.add(line.split(';').enumerate());
            }
        }
        grid.add_block(&mut block);
        grid
    }

    #[test]
    fn blocks_give_the_same_grid_as_single_rows() {
        let parts = [";", ";", ";", "a", "b", "1", "2", "3", "Å", "A\u{30a}", " ", "\0"];
        let lines = crate::text::bytes::random_texts(&parts, 14, 3_000);
        let ample = GridBudget::of(0);
        let few_cells = GridBudget { cells: 4_000, bytes: 1 << 20 };
        let few_bytes = GridBudget { cells: 1 << 20, bytes: 5_000 };

        for (budget, is_cut) in [(ample, false), (few_cells, true), (few_bytes, true)] {
            let grid = grid_by_blocks(&lines, budget);

            assert_eq!(describe(&grid), describe(&grid_by_single_rows(&lines, budget)));
            assert_eq!(grid.is_cut, is_cut);
        }
    }
}
