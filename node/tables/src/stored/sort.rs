//! Returns selected rows in sorted order, one window at a time, without holding them all.
//!
//! Each row has one number as its key: the codes of its sort columns, then its own number. Keys are
//! unique, so a window is the smallest keys from a given one, and takes one pass over the columns.
//!
//! Invariant: odd and missing cells come last in either direction, and ties keep the file's order.

use super::scan::{BLOCK, Cells, Scan};
use crate::bits::Bits;
use crate::kind::Kind;
use crate::query::Unanswerable;
use crate::sentence::{Refusal, say};

/// The most rows of one window, whose keys take 8 MB while they are selected.
pub(super) const WINDOW: usize = 256 * 1024;

/// The order of a result.
#[derive(Debug)]
pub(super) struct Order {
    columns: Vec<SortColumn>,
    row_bits: u32,
    key_bits: u32,
}

#[derive(Debug)]
struct SortColumn {
    index: usize,
    is_descending: bool,
    /// For each code, the first one with an equal number. Empty if spellings are kept apart.
    firsts: Vec<u32>,
}

/// Returns how many bits the numbers below `count` take.
const fn bits(count: usize) -> u32 {
    usize::BITS - count.saturating_sub(1).leading_zeros()
}

impl Order {
    /// Resolves sort columns, each with whether it descends.
    pub(super) fn new(scan: &Scan<'_>, names: &[&(String, bool)]) -> Result<Self, Unanswerable> {
        let row_bits = bits(scan.rows);
        let mut order = Self { columns: Vec::new(), row_bits, key_bits: row_bits };
        for (position, (name, is_descending)) in names.iter().enumerate() {
            let (index, cells) = (scan.table.demand_column(name)?, scan.named(name)?);
            if order.columns.iter().any(|column| column.index == index) {
                continue;
            }
            order.key_bits += bits(cells.len() as usize);
            if order.key_bits >= u128::BITS {
                return Err(Unanswerable(Refusal::with_hint(
                    say("För många kolumner att sortera efter.", "there are too many sort columns"),
                    say(
                        format!("Sortera efter de {position} första."),
                        format!("sort by the first {position} only"),
                    ),
                )));
            }
            // The next column must order the rows that spell one number in different ways.
            let has_ties = position + 1 < names.len() && cells.column.kind == Kind::Number;
            let firsts = if has_ties { first_spellings(cells) } else { Vec::new() };
            order.columns.push(SortColumn { index, is_descending: *is_descending, firsts });
        }
        Ok(order)
    }

    pub(super) fn row(&self, key: u128) -> u32 {
        u32::try_from(key & ((1 << self.row_bits) - 1)).unwrap_or_default()
    }

    /// Calls `visit` with the keys of the selected rows, a block at a time.
    fn each_block(&self, scan: &Scan<'_>, rows: &Bits, mut visit: impl FnMut(&[u128])) {
        let (mut keys, mut codes) = (Vec::new(), Vec::new());
        rows.each_block(BLOCK, |block, positions| {
            keys.clear();
            keys.resize(positions.len(), 0);
            for column in &self.columns {
                let Some(cells) = scan.column(column.index) else { continue };
                cells.codes_in(block.clone(), positions, &mut codes);
                let (ranked, bits) = (cells.column.ranked, bits(cells.len() as usize));
                for (key, code) in keys.iter_mut().zip(&codes) {
                    let code = column.firsts.get(*code as usize).unwrap_or(code);
                    let is_turned = column.is_descending && *code < ranked;
                    let place = if is_turned { ranked - 1 - code } else { *code };
                    *key = *key << bits | u128::from(place);
                }
            }
            for (key, position) in keys.iter_mut().zip(positions) {
                *key = *key << self.row_bits | (block.start + *position as usize) as u128;
            }
            visit(&keys);
        });
    }

    /// Returns the `count` smallest keys from `least` on, in order.
    pub(super) fn window(
        &self,
        scan: &Scan<'_>,
        rows: &Bits,
        least: u128,
        count: usize,
    ) -> Vec<u128> {
        let (mut kept, mut bound) = (Vec::new(), u128::MAX);
        let room = (2 * count).max(1_024);
        self.each_block(scan, rows, |keys| {
            for key in keys {
                if (least..bound).contains(key) {
                    kept.push(*key);
                    if kept.len() == room {
                        bound = *kept.select_nth_unstable(count).1;
                        kept.truncate(count);
                    }
                }
            }
        });
        kept.sort_unstable();
        kept.truncate(count);
        kept
    }

    /// Returns the key that has `count` smaller ones. Each pass finds 16 of its bits.
    pub(super) fn nth(&self, scan: &Scan<'_>, rows: &Bits, mut count: usize) -> u128 {
        const DIGIT_BITS: u32 = 16;
        let mut prefix = 0;
        for shift in (0..self.key_bits.div_ceil(DIGIT_BITS)).rev().map(|digit| digit * DIGIT_BITS) {
            let mut counts = vec![0_usize; 1 << DIGIT_BITS];
            prefix <<= DIGIT_BITS;
            self.each_block(scan, rows, |keys| {
                let digits = keys.iter().filter_map(|key| (key >> shift).checked_sub(prefix));
                for digit in digits.filter_map(|digit| usize::try_from(digit).ok()) {
                    counts.get_mut(digit).into_iter().for_each(|rows| *rows += 1);
                }
            });
            let mut digit = 0;
            while let Some(left) = counts.get(digit).and_then(|rows| count.checked_sub(*rows)) {
                (count, digit) = (left, digit + 1);
            }
            prefix |= digit as u128;
        }
        prefix
    }
}

/// Returns for each number the code of its first spelling. A column with over a million
/// distinct numbers keeps its spellings apart, which bounds the memory.
fn first_spellings(cells: Cells<'_>) -> Vec<u32> {
    let (mut firsts, mut run) = (Vec::new(), (None, 0));
    if cells.column.ranked as usize <= 4 * WINDOW {
        cells.each(0..cells.column.ranked, |code, text| {
            let number = cells.column.exact(text, cells.column.writing);
            if number != run.0 {
                run = (number, code);
            }
            firsts.push(run.1);
        });
    }
    firsts
}
