//! Returns selected rows in sorted order, one window at a time, without holding them all.
//!
//! Each row has one number as its key: the codes of its sort columns, then its own number. Keys are
//! unique, so a window is the smallest keys from a given one, and takes one pass over the columns.
//!
//! Invariant: unless the caller asks otherwise, odd and missing cells come last in either
//! direction, and ties keep the file's order.

use crate::limits::SPELLINGS_MAX;
use crate::store::Unanswerable;
use crate::store::bits::Bits;
use crate::store::ranking::Ranking;
use crate::store::scan::{BLOCK, Cells, Scan};
use crate::text::kind::Kind;
use crate::text::sentence::{Refusal, say, sentence};

/// The most rows of one window, whose keys take 8 MB while they are selected.
pub(crate) const WINDOW: usize = 256 * 1024;

/// A column that rows are sorted by. Odd cells follow the values in either direction.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct SortColumn<'a> {
    /// The key of the column.
    pub column: &'a str,
    /// Whether the values descend.
    pub descends: bool,
    /// Whether missing values come before all others, instead of after them.
    pub missing_first: bool,
}

impl<'a> SortColumn<'a> {
    /// Sorts by a column.
    pub const fn new(column: &'a str, descends: bool, missing_first: bool) -> Self {
        Self { column, descends, missing_first }
    }
}

/// The order of a result.
#[derive(Debug, Clone)]
pub(crate) struct Order {
    columns: Vec<Placing>,
    row_bits: u32,
    key_bits: u32,
    /// The bits that are inverted in a row's number.
    row_mask: u128,
}

/// How the codes of one column are ordered.
#[derive(Debug, Clone)]
struct Placing {
    index: usize,
    descends: bool,
    missing_first: bool,
    ranking: Ranking,
    /// For each code, the first one with an equal number. Empty if spellings are kept apart.
    firsts: Vec<u32>,
}

impl Placing {
    /// Replaces each code with its place in the order.
    fn place(&self, cells: Cells<'_>, codes: &mut [u32]) {
        let ranked = cells.column.ranked;
        let first_missing_code = cells.column.odd_codes().end;
        let value_count = cells.len();

        self.ranking.place_all(codes);
        for code in codes {
            let first_spelling = self.firsts.get(*code as usize).copied().unwrap_or(*code);
            let place = if self.descends && first_spelling < ranked {
                ranked - 1 - first_spelling
            } else {
                first_spelling
            };
            *code = match place.checked_sub(first_missing_code) {
                _ if !self.missing_first => place,
                Some(among_missing) => among_missing,
                None => place + (value_count - first_missing_code),
            };
        }
    }
}

/// Returns how many bits the numbers below `count` take.
const fn bits_needed(count: usize) -> u32 {
    count.saturating_sub(1).bit_width()
}

impl Order {
    /// Resolves sort columns for some rows. With `ties_descend`, ties are in the reverse order of
    /// the file.
    pub(crate) fn new(
        scan: &Scan<'_>,
        rows: &Bits,
        sort: &[SortColumn<'_>],
        ties_descend: bool,
    ) -> Result<Self, Unanswerable> {
        let row_bits = bits_needed(scan.rows);
        let row_mask = if ties_descend { (1 << row_bits) - 1 } else { 0 };
        let mut order = Self { columns: Vec::new(), row_bits, key_bits: row_bits, row_mask };

        for (position, SortColumn { column, descends, missing_first }) in
            sort.iter().copied().enumerate()
        {
            let index = scan.table.demand_column(column)?;
            if order.columns.iter().any(|column| column.index == index) {
                continue;
            }

            let cells = scan.named(column)?;
            order.key_bits += bits_needed(cells.len() as usize);
            if order.key_bits >= u128::BITS {
                return Err(Unanswerable(Refusal::with_hint(
                    say("För många kolumner att sortera efter.", "there are too many sort columns"),
                    sentence!(
                        "Sortera efter de {position} första.",
                        "sort by the first {position} only"
                    ),
                )));
            }
            let ranking = cells.ranking(rows);
            order.columns.push(Placing {
                index,
                descends,
                missing_first,
                ranking,
                firsts: Vec::new(),
            });
        }
        Ok(order)
    }

    /// Makes the spellings of one number tie, which takes a pass over each column's values.
    pub(crate) fn by_value(mut self, scan: &Scan<'_>) -> Self {
        for placing in &mut self.columns {
            placing.firsts = scan.column(placing.index).map_or_default(first_spellings);
        }
        self
    }

    pub(super) fn row(&self, key: u128) -> u32 {
        u32::try_from((key ^ self.row_mask) & ((1 << self.row_bits) - 1)).unwrap_or_default()
    }

    /// Calls `visit` with the keys of the selected rows, a block at a time.
    fn each_block(&self, scan: &Scan<'_>, rows: &Bits, mut visit: impl FnMut(&[u128])) {
        let mut keys = Vec::new();
        let mut codes = Vec::new();
        rows.each_block(BLOCK, |block, positions| {
            keys.clear();
            keys.resize(positions.len(), 0);
            for column in &self.columns {
                let Some(cells) = scan.column(column.index) else { continue };
                cells.codes_in(block.clone(), positions, &mut codes);
                column.place(cells, &mut codes);
                let column_bits = bits_needed(cells.len() as usize);
                for (key, place) in keys.iter_mut().zip(&codes) {
                    *key = *key << column_bits | u128::from(*place);
                }
            }

            for (key, position) in keys.iter_mut().zip(positions) {
                *key = *key << self.row_bits
                    | ((block.start + *position as usize) as u128 ^ self.row_mask);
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
        let mut smallest_keys = Vec::new();
        let mut upper_bound = u128::MAX;
        let buffer_capacity = (2 * count).max(1_024);
        self.each_block(scan, rows, |keys| {
            for key in keys {
                if (least..upper_bound).contains(key) {
                    smallest_keys.push(*key);
                    // When the buffer is full, only the smallest keys stay, and larger ones are
                    // ignored from then on.
                    if smallest_keys.len() == buffer_capacity {
                        upper_bound = *smallest_keys.select_nth_unstable(count).1;
                        smallest_keys.truncate(count);
                    }
                }
            }
        });

        smallest_keys.sort_unstable();
        smallest_keys.truncate(count);
        smallest_keys
    }

    /// Returns the key that has `keys_to_skip` smaller ones. Each pass finds 16 of its bits.
    pub(super) fn nth(&self, scan: &Scan<'_>, rows: &Bits, mut keys_to_skip: usize) -> u128 {
        const DIGIT_BITS: u32 = 16;
        let mut prefix = 0;
        for shift in (0..self.key_bits.div_ceil(DIGIT_BITS)).rev().map(|digit| digit * DIGIT_BITS) {
            let mut keys_by_digit = vec![0_usize; 1 << DIGIT_BITS];
            prefix <<= DIGIT_BITS;
            self.each_block(scan, rows, |keys| {
                let digits = keys.iter().filter_map(|key| (key >> shift).checked_sub(prefix));
                for digit in digits.filter_map(|digit| usize::try_from(digit).ok()) {
                    if let Some(keys_with_digit) = keys_by_digit.get_mut(digit) {
                        *keys_with_digit += 1;
                    }
                }
            });

            let mut digit = 0;
            while let Some(still_to_skip) =
                keys_by_digit.get(digit).and_then(|rows| keys_to_skip.checked_sub(*rows))
            {
                keys_to_skip = still_to_skip;
                digit += 1;
            }
            prefix |= digit as u128;
        }
        prefix
    }
}

/// Returns for each number the code of its first spelling. Returns nothing for other kinds, and for
/// more than [`SPELLINGS_MAX`] numbers.
pub(crate) fn first_spellings(cells: Cells<'_>) -> Vec<u32> {
    let column = cells.column;
    let mut first_code_by_code = Vec::new();
    if column.kind == Kind::Number && column.ranked <= SPELLINGS_MAX {
        let mut first_code = 0;
        let mut first_text = String::new();
        let mut rank = None;
        let exact = |text: &str| column.exact(text, column.writing);
        cells.each(0..column.ranked, |code, text| {
            let current_rank = column.parse(text, column.writing);
            if current_rank != rank || exact(text) != exact(&first_text) {
                first_code = code;
                rank = current_rank;
                text.clone_into(&mut first_text);
            }
            first_code_by_code.push(first_code);
        });
    }
    first_code_by_code
}
