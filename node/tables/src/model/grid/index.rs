//! A hash table that finds the number of a value in a column.
//!
//! A large column's table does not fit the processor's cache, so most of the time of a lookup is
//! spent waiting for memory. Unlike a library's table, this one can load the slots of many values
//! at once, which halves the time to read a file with such columns.
//!
//! Invariant: at least a quarter of the slots are vacant, so every search ends.

use core::hash::{BuildHasher as _, Hasher as _};
use core::hint::black_box;

use foldhash::fast::RandomState;

use crate::model::column::Values;

/// A table of up to this many slots is quick to reach, and is kept sparse to shorten its searches.
const SMALL_SLOTS_MAX: usize = 4_096;

/// A hash table with linear probing, whose keys are in a [`Values`].
#[derive(Debug, Default)]
pub(super) struct Index {
    slots: Vec<Slot>,
    /// How many more values fit before it grows.
    room: usize,
    /// Has a random seed, so that nobody can write a file of values that collide.
    hasher: RandomState,
}

#[derive(Debug, Clone, Copy)]
struct Slot {
    hash: u32,
    number: u32,
}

const VACANT: Slot = Slot { hash: u32::MAX, number: u32::MAX };

/// The place for a value that was not found. It is valid until the table changes.
#[derive(Debug, Clone, Copy)]
pub(super) struct Vacancy {
    hash: u32,
    at: usize,
}

impl Index {
    #[inline]
    pub(super) fn hash(&self, text: &str) -> u32 {
        let mut hasher = self.hasher.build_hasher();
        hasher.write(text.as_bytes());
        // Similar texts must differ in the highest bits, which choose the slot.
        let mixed = hasher.finish().wrapping_mul(0x9e37_79b9_7f4a_7c15);
        u32::try_from(mixed >> 32).unwrap_or_default()
    }

    /// Returns the first slot to try. The slots are in the order of their hashes, so a table that
    /// grows is copied from start to end.
    #[inline]
    fn home(&self, hash: u32) -> usize {
        let at = u64::from(hash).wrapping_mul(self.slots.len() as u64) >> 32;
        usize::try_from(at).unwrap_or_default()
    }

    /// Returns the number in the first slot with this hash that `is_match` accepts.
    #[inline]
    fn search(&self, hash: u32, is_match: impl Fn(u32) -> bool) -> Result<u32, Vacancy> {
        let mut at = self.home(hash);
        while let Some(slot) = self.slots.get(at).filter(|slot| slot.number != VACANT.number) {
            if slot.hash == hash && is_match(slot.number) {
                return Ok(slot.number);
            }
            at = if at + 1 == self.slots.len() { 0 } else { at + 1 };
        }
        Err(Vacancy { hash, at })
    }

    #[inline]
    pub(super) fn find(&self, hash: u32, text: &str, values: &Values) -> Result<u32, Vacancy> {
        self.search(hash, |number| are_equal(values.bytes(number), text.as_bytes()))
    }

    #[inline]
    pub(super) fn insert(&mut self, Vacancy { hash, at }: Vacancy, number: u32) {
        if self.room > 0
            && let Some(slot) = self.slots.get_mut(at)
        {
            *slot = Slot { hash, number };
            self.room -= 1;
        } else {
            self.insert_new(hash, number);
        }
    }

    /// Inserts a value that is known to be missing.
    fn insert_new(&mut self, hash: u32, number: u32) {
        if self.room == 0 {
            self.resize((2 * self.slots.len()).max(8));
        }
        self.place(Slot { hash, number });
    }

    /// Returns whether the table and its texts stay in the processor's cache.
    pub(super) const fn is_small(&self) -> bool {
        self.slots.len() <= SMALL_SLOTS_MAX
    }

    #[cold]
    fn resize(&mut self, length: usize) {
        let old = core::mem::replace(&mut self.slots, vec![VACANT; length]);
        self.room = length / 4 * if length <= SMALL_SLOTS_MAX { 1 } else { 3 };
        for slot in old.into_iter().filter(|slot| slot.number != VACANT.number) {
            self.place(slot);
        }
    }

    #[inline]
    fn place(&mut self, slot: Slot) {
        if let Err(Vacancy { at, .. }) = self.search(slot.hash, |_| false)
            && let Some(vacant) = self.slots.get_mut(at)
        {
            *vacant = slot;
            self.room -= 1;
        }
    }

    /// Loads the slots for these hashes into the cache. No load waits for another.
    fn prefetch(&self, hashes: &[u32]) {
        if !self.is_small() {
            let slot = |hash: u32, step: usize| {
                self.slots.get(self.home(hash) + step).map_or(0, |slot| slot.hash)
            };
            // A search often goes on for a few slots, which may be in the next line of the cache.
            black_box(hashes.iter().fold(0, |sum, hash| sum ^ slot(*hash, 0) ^ slot(*hash, 4)));
        }
    }

    /// Replaces `numbers` with the number of the first value that has each hash, or with a number
    /// that no value has. Loads the texts of those values into the cache.
    pub(super) fn guess(&self, hashes: &[u32], values: &Values, numbers: &mut Vec<u32>) {
        self.prefetch(hashes);
        numbers.clear();
        numbers.extend(
            hashes.iter().map(|hash| self.search(*hash, |_| true).unwrap_or(VACANT.number)),
        );
        if !self.is_small() {
            let ends = || {
                numbers.iter().map(|number| values.ends.get(*number as usize).map_or(0, |end| *end))
            };
            black_box(ends().fold(0, |sum, end| sum ^ end));
            let last_byte = |end: u32| values.text.as_bytes().get(end.saturating_sub(1) as usize);
            black_box(ends().filter_map(last_byte).fold(0, |sum, byte| sum ^ byte));
        }
    }
}

/// Compares two texts. Most are so short that a call to `memcmp` takes longer than this.
#[inline]
pub(super) fn are_equal(one: &[u8], other: &[u8]) -> bool {
    fn have_same_ends<const N: usize>(one: &[u8], other: &[u8]) -> bool {
        one.first_chunk::<N>() == other.first_chunk() && one.last_chunk::<N>() == other.last_chunk()
    }
    one.len() == other.len()
        && match one.len() {
            1 => have_same_ends::<1>(one, other),
            2..4 => have_same_ends::<2>(one, other),
            4..8 => have_same_ends::<4>(one, other),
            8..16 => have_same_ends::<8>(one, other),
            16..=32 => have_same_ends::<16>(one, other),
            _ => one == other,
        }
}

#[cfg(test)]
mod tests {
    use std::collections::HashMap;

    use super::*;

    #[test]
    fn texts_that_differ_in_any_byte_are_not_equal() {
        for length in 0..40 {
            let text = vec![b'a'; length];
            assert!(are_equal(&text, &text));
            assert!(!are_equal(&text, &vec![b'a'; length + 1]));

            for at in 0..length {
                let mut other = text.clone();
                other[at] = b'b';
                assert!(!are_equal(&text, &other), "byte {at} of {length}");
            }
        }
    }

    fn random_short_texts() -> Vec<String> {
        crate::text::bytes::random_texts(&["a", "b", "å", "1", "2", "a longer part"], 6, 20_000)
    }

    /// Checks that an index gives each text the number that a hash map gives it.
    fn assert_numbered_as_by_a_hash_map(texts: &[String], change_hash: fn(u32) -> u32) {
        let mut index = Index::default();
        let mut values = Values::default();
        let mut expected = HashMap::new();
        for text in texts {
            let hash = change_hash(index.hash(text));
            let next = values.len();
            let number = index.find(hash, text, &values).unwrap_or_else(|vacancy| {
                index.insert(vacancy, values.add(text).unwrap());
                next
            });
            assert_eq!(number, *expected.entry(text).or_insert(next), "{text}");
        }
        assert_eq!(values.ends.len(), expected.len());
    }

    #[test]
    fn values_are_numbered_as_by_a_hash_map() {
        assert_numbered_as_by_a_hash_map(&random_short_texts(), |hash| hash);
    }

    #[test]
    fn values_with_colliding_hashes_are_numbered_as_by_a_hash_map() {
        // Few hashes, at the end of the table, make searches long and wrap them around.
        assert_numbered_as_by_a_hash_map(&random_short_texts()[..500], |hash| {
            hash | (u32::MAX - 3)
        });
    }
}
