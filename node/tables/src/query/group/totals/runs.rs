//! Finds the labelled rows that are the sum of the rows directly above or below them.

use core::ops::Range;
use std::collections::{BTreeMap, BTreeSet};

use super::{Detector, TOLERANCE};
use crate::limits::TOTALS_SEARCHED_MAX;
use crate::store::bits::Bits;
use crate::store::scan::Cells;

/// The most blocks that a subtotal is compared with.
const BLOCKS_MAX: usize = 64;

/// A subtotal's row, and the rows that it is the sum of.
pub(super) struct Run {
    row: u32,
    parts: Range<u32>,
}

impl Run {
    /// Returns whether some rows have both the subtotal and one of its parts.
    pub(super) fn is_counted_twice(&self, rows: &Bits) -> bool {
        rows.contains(self.row) && rows.count_in(&self.parts) > 0
    }
}

/// A labelled row, the ordinary rows between two such, or a subtotal with its parts.
#[derive(Clone)]
struct Block {
    rows: Range<u32>,
    sum: f64,
    /// The value of a labelled row that is not known to be a subtotal.
    code: Option<u32>,
}

impl Detector<'_> {
    /// Returns the runs of each value, if most of its rows among the `candidates` have one.
    pub(super) fn runs(&self, cells: Cells<'_>, candidates: &Bits) -> BTreeMap<u32, Vec<Run>> {
        let mut runs = BTreeMap::<u32, Vec<Run>>::new();
        if candidates.count() > TOTALS_SEARCHED_MAX as usize {
            return runs;
        }

        let blocks = self.split_at_candidates(cells, candidates);
        let below_parts = find_subtotals(blocks.iter());
        let above_parts = find_subtotals(blocks.iter().rev());
        for (code, run) in below_parts.into_iter().chain(above_parts) {
            runs.entry(code).or_default().push(run);
        }

        // A value is a subtotal only if most of its rows are.
        let mut rows_by_code = BTreeMap::<u32, usize>::new();
        for code in blocks.iter().filter_map(|block| block.code) {
            *rows_by_code.entry(code).or_default() += 1;
        }
        runs.retain(|code, code_runs| {
            let subtotal_rows: BTreeSet<u32> = code_runs.iter().map(|run| run.row).collect();
            rows_by_code.get(code).is_some_and(|rows| subtotal_rows.len() * 2 > *rows)
        });
        runs
    }

    /// Divides the table at the candidates. Blocks whose sum is zero are left out.
    fn split_at_candidates(&self, cells: Cells<'_>, candidates: &Bits) -> Vec<Block> {
        let labelled_rows: Vec<u32> = candidates.iter_from(0).collect();
        let mut ranges = Vec::new();
        let mut codes = Vec::new();
        let mut start = 0;
        // Each labelled row is a block with a code, and the rows before it are one without.
        for (row, code) in labelled_rows.iter().copied().zip(cells.codes_at(&labelled_rows)) {
            ranges.extend([start..row, row..row + 1]);
            codes.extend([None, Some(code)]);
            start = row + 1;
        }
        ranges.push(start..u32::try_from(self.scan.rows).unwrap_or(u32::MAX));
        codes.push(None);

        let sums = self.measure.sums_in(&Bits::all(self.scan.rows), &ranges);
        let blocks = ranges.into_iter().zip(sums).zip(codes);
        let blocks = blocks.map(|((rows, sum), code)| Block { rows, sum, code });
        blocks.filter(|block| block.sum != 0.0).collect()
    }
}

/// Finds the labelled rows that are the sum of the blocks before them, each with its value.
fn find_subtotals<'b>(blocks: impl Iterator<Item = &'b Block>) -> Vec<(u32, Run)> {
    let mut subtotals = Vec::new();
    let mut unsummed: Vec<Block> = Vec::new();
    for block in blocks {
        if let Some(code) = block.code
            && let Some(part_count) = count_parts(block.sum, &unsummed)
        {
            let part_blocks = unsummed.drain(unsummed.len() - part_count..);
            let parts = part_blocks.map(|part| part.rows).reduce(hull).unwrap_or_default();

            // A subtotal and its parts become one block, which may be a part of a later total.
            let rows = hull(parts.clone(), block.rows.clone());
            unsummed.push(Block { rows, sum: block.sum, code: None });
            subtotals.push((code, Run { row: block.rows.start, parts }));
        } else {
            unsummed.push(block.clone());
        }
    }
    subtotals
}

/// Returns how many of the last blocks add up to a sum.
fn count_parts(sum: f64, earlier: &[Block]) -> Option<usize> {
    let mut running_sum = 0.0;
    let mut ordinary_rows = 0;
    for (block, count) in earlier.iter().rev().zip(1..=BLOCKS_MAX) {
        running_sum += block.sum;
        if block.code.is_none() {
            ordinary_rows += block.rows.len();
        }

        // Two payments in a row are often alike, above all to one supplier.
        let tolerance = if ordinary_rows > 1 { TOLERANCE } else { f64::EPSILON };
        if ordinary_rows > 0 && (sum - running_sum).abs() <= sum.abs() * tolerance {
            return Some(count);
        }
    }
    None
}

fn hull(one: Range<u32>, other: Range<u32>) -> Range<u32> {
    one.start.min(other.start)..one.end.max(other.end)
}
