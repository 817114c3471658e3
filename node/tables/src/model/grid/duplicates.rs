//! Finds the repeated values of a nearly unique column after all its rows have been read.
//!
//! A hash table of millions of values takes a cache miss for each cell, and about as much memory as
//! the values. Such a column is therefore only appended to. Two small bitmaps then rule out most
//! values, and the hash table gets the rest.
//!
//! Invariant: the draft is then the same as if each cell had been looked up when it was added.

use core::ops::Range;
use std::collections::BTreeSet;

use super::index::Index;
use super::{Draft, Grid};
use crate::model::column::{Values, first_where};

/// With this many bits for each value, one unique value in eight is suspected by chance.
const BITS_PER_VALUE: usize = 8;

/// How many values are handled at a time, so that the processor waits for their memory together.
const BATCH: u32 = 1_024;

/// How many values may come before an ascending column, such as its titles and its header.
const LEADING_VALUES_MAX: u32 = 64;

impl Grid {
    /// Gives equal cells equal codes again. Call it after the last row, if [`Self::reserve`] was used.
    pub(crate) fn merge_duplicates(&mut self) {
        for draft in self.drafts.iter_mut().filter(|draft| draft.is_appending) {
            draft.merge_duplicates();
        }
    }
}

impl Draft {
    fn merge_duplicates(&mut self) {
        let duplicates = find_duplicates(&self.values);
        if duplicates.is_empty() {
            return;
        }

        let mut new_codes = Vec::with_capacity(self.values.ends.len());
        let mut is_kept = vec![true; self.values.ends.len()];
        let mut kept_count = 0;
        let mut duplicates = duplicates.into_iter().peekable();
        for (number, is_kept) in (0..).zip(&mut is_kept) {
            if let Some(Duplicate { original, .. }) =
                duplicates.next_if(|next| next.number == number)
            {
                new_codes.push(new_codes.get(original as usize).copied().unwrap_or_default());
                *is_kept = false;
            } else {
                new_codes.push(kept_count);
                kept_count += 1;
            }
        }

        self.codes.translate(&new_codes, kept_count);
        self.values.retain(&is_kept);
    }
}

/// A value that is equal to an earlier one.
#[derive(Debug, Clone, Copy)]
struct Duplicate {
    number: u32,
    original: u32,
}

/// Returns the duplicates in ascending order.
fn find_duplicates(values: &Values) -> Vec<Duplicate> {
    if are_distinct_and_ascending(values) {
        return Vec::new();
    }

    let mut index = Index::default();
    let mut filter = RepeatFilter::new(values.ends.len());
    let mut hashes = Vec::new();
    // The values are hashed twice, because all hashes would take twice the memory of the filter.
    for numbers in batches(values) {
        hashes.clear();
        hashes.extend(numbers.map(|number| index.hash(values.text(number))));
        filter.add_all(&hashes);
    }

    let mut duplicates = Vec::new();
    let mut guesses = Vec::new();
    for numbers in batches(values) {
        hashes.clear();
        hashes.extend(numbers.clone().map(|number| index.hash(values.text(number))));
        let suspects = filter.suspects(numbers, &mut hashes);

        // This loads the texts that the suspects are compared with.
        index.guess(&hashes, values, &mut guesses);
        for (number, hash) in suspects.into_iter().zip(&hashes) {
            match index.find(*hash, values.text(number), values) {
                Ok(original) => duplicates.push(Duplicate { number, original }),
                Err(vacancy) => index.insert(vacancy, number),
            }
        }
    }
    duplicates
}

/// Recognises timestamps and row numbers in order, which need no filter to show that they differ.
fn are_distinct_and_ascending(values: &Values) -> bool {
    // A longer number is a greater one.
    let sort_key = |number: u32| (values.bytes(number).len(), values.bytes(number));
    let count = values.len();
    let leading = LEADING_VALUES_MAX.min(count);
    let rest_ascends = (leading + 1..count).all(|number| sort_key(number - 1) < sort_key(number));
    if !rest_ascends {
        return false;
    }

    let occurs_in_rest = |key| {
        let found =
            leading + first_where(count - leading, |offset| sort_key(leading + offset) >= key);
        found < count && sort_key(found) == key
    };
    let mut seen = BTreeSet::new();
    (0..leading).map(sort_key).all(|key| seen.insert(key) && !occurs_in_rest(key))
}

fn batches(values: &Values) -> impl Iterator<Item = Range<u32>> {
    let count = values.len();
    (0..count)
        .step_by(BATCH as usize)
        .map(move |first| first..count.min(first.saturating_add(BATCH)))
}

/// Tells the hashes that were added only once from those that may have been added again.
struct RepeatFilter(Vec<FilterWord>);

#[derive(Debug, Clone, Copy, Default)]
struct FilterWord {
    seen: u32,
    repeated: u32,
}

impl RepeatFilter {
    fn new(values: usize) -> Self {
        Self(vec![FilterWord::default(); (values * BITS_PER_VALUE).div_ceil(32).max(1)])
    }

    /// Returns the word of a hash, from its high bits, and its bit there, from its low bits.
    #[inline]
    const fn place(&self, hash: u32) -> (usize, u32) {
        let word = (hash as u64).wrapping_mul(self.0.len() as u64) >> 32;
        (word as usize, 1 << (hash % 32))
    }

    fn add_all(&mut self, hashes: &[u32]) {
        for hash in hashes {
            let (word, bit) = self.place(*hash);
            if let Some(word) = self.0.get_mut(word) {
                word.repeated |= word.seen & bit;
                word.seen |= bit;
            }
        }
    }

    /// Keeps the hashes that may be repeated, and returns the numbers of their values.
    fn suspects(&self, numbers: Range<u32>, hashes: &mut Vec<u32>) -> Vec<u32> {
        let may_be_repeated = |hash: &u32| {
            let (word, bit) = self.place(*hash);
            self.0.get(word).is_some_and(|word| word.repeated & bit != 0)
        };
        // All words are loaded before any branch depends on one.
        let flags: Vec<bool> = hashes.iter().map(may_be_repeated).collect();

        let mut is_suspect = flags.iter();
        hashes.retain(|_| is_suspect.next() == Some(&true));
        numbers.zip(flags).filter(|(_, is_suspect)| *is_suspect).map(|(number, _)| number).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the number of each duplicate and of its original, in a column with these cells above
    /// the numbers from 0 to 999.
    fn duplicates_with_cells_above_row_numbers(cells: &[&str]) -> Vec<(u32, u32)> {
        let mut values = Values::default();
        for cell in cells {
            values.add(cell);
        }
        for number in 0..1_000 {
            values.add(&number.to_string());
        }
        find_duplicates(&values).iter().map(|found| (found.number, found.original)).collect()
    }

    #[test]
    fn row_numbers_below_a_header_have_no_duplicates() {
        assert_eq!(duplicates_with_cells_above_row_numbers(&["", "Rad"]), []);
    }

    #[test]
    fn a_cell_above_ascending_values_is_found_among_them() {
        assert_eq!(duplicates_with_cells_above_row_numbers(&["5"]), [(6, 0)]);
        assert_eq!(duplicates_with_cells_above_row_numbers(&["500"]), [(501, 0)]);
        assert_eq!(duplicates_with_cells_above_row_numbers(&["999"]), [(1_000, 0)]);
    }

    #[test]
    fn equal_cells_above_ascending_values_are_found() {
        assert_eq!(duplicates_with_cells_above_row_numbers(&["Rad", "Rad"]), [(1, 0)]);
    }
}
