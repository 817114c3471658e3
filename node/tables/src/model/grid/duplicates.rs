//! Finds the repeated values of a nearly unique column after all its rows have been read.
//!
//! A hash table of millions of values takes a cache miss for each cell, and about as much memory as
//! the values. Such a column is therefore only appended to. Its hashes are then split into
//! partitions, each of which is small enough for the processor's cache.
//!
//! Invariant: the draft is then the same as if each cell had been looked up when it was added.

use core::hash::BuildHasher;
use std::collections::BTreeSet;

use foldhash::quality::RandomState;
use hashbrown::HashMap;

use super::index::are_equal;
use super::{Draft, Grid};
use crate::model::column::{AT_ONCE, Values, first_where};

/// The number of partitions that are filled in one pass over the values.
const PARTITIONS: usize = 256;

/// A partition takes eight bytes for each value, so more values than this take several passes.
const VALUES_PER_PASS: usize = if cfg!(test) { 1_000 } else { 6_000_000 };

/// Each pass hashes all values.
const PASSES_MAX: usize = 4;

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
        let duplicates = find_duplicates(&self.values, &RandomState::default());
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
fn find_duplicates(values: &Values, hasher: &impl BuildHasher) -> Vec<Duplicate> {
    if are_distinct_and_ascending(values) {
        return Vec::new();
    }
    let mut suspects = find_repeated_hashes(values, hasher);
    suspects.sort_unstable_by_key(|suspect| suspect.number);
    confirm(suspects, values)
}

/// Pairs each value whose hash is repeated with the first value that has that hash.
fn find_repeated_hashes(values: &Values, hasher: &impl BuildHasher) -> Vec<Duplicate> {
    let passes = values.ends.len().div_ceil(VALUES_PER_PASS).clamp(1, PASSES_MAX);
    let expected_length = values.ends.len() / passes / PARTITIONS;
    let mut partitions: Vec<Vec<(u32, u32)>> = (0..PARTITIONS)
        .map(|_| Vec::with_capacity(expected_length + expected_length / 16))
        .collect();
    let mut first_by_hash = HashMap::with_hasher(foldhash::fast::RandomState::default());
    let mut suspects = Vec::new();

    for pass in 0..passes {
        for number in 0..values.len() {
            // Separate bits choose the pass and the partition, and tell values apart within it.
            let [pass_bits, partition_bits, _, _, short_hash @ ..] =
                hasher.hash_one(values.bytes(number)).to_le_bytes();
            if usize::from(pass_bits) * passes / 256 == pass
                && let Some(partition) = partitions.get_mut(usize::from(partition_bits))
            {
                partition.push((u32::from_le_bytes(short_hash), number));
            }
        }

        for partition in &mut partitions {
            first_by_hash.clear();
            for (short_hash, number) in partition.drain(..) {
                let original = *first_by_hash.entry(short_hash).or_insert(number);
                if original != number {
                    suspects.push(Duplicate { number, original });
                }
            }
        }
    }
    suspects
}

/// Keeps the ascending suspects whose texts are repeated, and corrects their originals.
fn confirm(mut suspects: Vec<Duplicate>, values: &Values) -> Vec<Duplicate> {
    // A text that shares only its hash with the first one can still equal another such text.
    let mut first_by_text = HashMap::with_hasher(RandomState::default());

    for batch in suspects.chunks_mut(AT_ONCE) {
        let originals: Vec<u32> = batch.iter().map(|suspect| suspect.original).collect();
        let original_texts = values.select(&originals, 0);
        for (suspect, original_text) in batch.iter_mut().zip(original_texts.iter()) {
            let text = values.bytes(suspect.number);
            if !are_equal(text, original_text.as_bytes()) {
                suspect.original = *first_by_text.entry(text).or_insert(suspect.number);
            }
        }
    }
    suspects.retain(|suspect| suspect.original != suspect.number);
    suspects
}

/// Recognises timestamps and row numbers in order, which need no hashes to show that they differ.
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

#[cfg(test)]
mod tests {
    use core::hash::{BuildHasherDefault, Hasher};

    use super::*;

    /// A hasher under which all texts of one length collide.
    #[derive(Default)]
    struct Length(u64);

    impl Hasher for Length {
        fn write(&mut self, bytes: &[u8]) {
            self.0 = bytes.len() as u64;
        }

        fn finish(&self) -> u64 {
            self.0.wrapping_mul(0x9e37_79b9_7f4a_7c15)
        }
    }

    fn duplicate_pairs(values: &Values, hasher: &impl BuildHasher) -> Vec<(u32, u32)> {
        find_duplicates(values, hasher).iter().map(|found| (found.number, found.original)).collect()
    }

    #[test]
    fn duplicates_are_found_in_any_number_of_passes_even_if_hashes_collide() {
        for count in [500, 1_500, 2_500, 10_000] {
            let texts = crate::text::bytes::random_texts(&["a", "b", "å", "1"], 8, count);
            let mut values = Values::default();
            let mut first_by_text = std::collections::HashMap::new();
            let mut expected = Vec::new();
            for text in &texts {
                let number = values.add(text).unwrap();
                let original = *first_by_text.entry(text).or_insert(number);
                expected.extend((original != number).then_some((number, original)));
            }

            assert!(expected.len() > 100);
            assert_eq!(duplicate_pairs(&values, &RandomState::default()), expected);
            assert_eq!(duplicate_pairs(&values, &BuildHasherDefault::<Length>::new()), expected);
        }
    }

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
        duplicate_pairs(&values, &RandomState::default())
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
