//! The numbers under which clients see the changes in the log.
//!
//! Each time that a store is opened, its next changes get a new range of numbers at a random
//! distance. A number from another node, or from changes that a restore, a rollback or a crash has
//! undone, then lies in no range.
//!
//! Invariant: numbers increase with the changes, and a change keeps its number.

use crate::Reader;
use crate::tables::{self, TableError, Tables};

/// The key of the ranges in the table `meta`.
const KEY: &str = "event-ranges";

/// The bits of the random offset of a new store. Numbers then have 15 digits, which JavaScript and
/// spreadsheets hold exactly.
const FIRST_OFFSET_BITS: u32 = 48;

/// The bits of the random distance between two ranges. That leaves room for a million restarts.
const DISTANCE_BITS: u32 = 32;

/// The changes that follow the change `after`, until the next range.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Range {
    after: u64,
    offset: u64,
}

/// The ranges of a store, in order.
#[derive(Debug, Default)]
pub(crate) struct EventNumbers(Vec<Range>);

impl EventNumbers {
    /// Reads the ranges of a store whose newest change is `last_change`, and starts another.
    pub(crate) fn open(tables: &Tables, last_change: u64) -> Result<Self, TableError> {
        let trees = tables.trees()?;
        let stored = trees.meta.get(KEY)?.unwrap_or_default();
        let mut numbers = Self::decode(&stored);

        if let Some((key, value)) = trees.changes.first()? {
            let oldest_change = tables::decode_commit(&key, &value)?.first;
            numbers.forget_before(oldest_change.saturating_sub(1));
        }

        numbers.start_range(last_change, tables::random_u64()?);
        trees.meta.insert(KEY, numbers.encode())?;
        Ok(numbers)
    }

    fn decode(bytes: &[u8]) -> Self {
        let (numbers, _) = bytes.as_chunks::<8>();
        let (pairs, _) = numbers.as_chunks::<2>();
        let pairs = pairs.iter().map(|pair| pair.map(u64::from_be_bytes));
        Self(pairs.map(|[after, offset]| Range { after, offset }).collect())
    }

    fn encode(&self) -> Vec<u8> {
        let numbers = self.0.iter().flat_map(|range| [range.after, range.offset]);
        numbers.flat_map(u64::to_be_bytes).collect()
    }

    fn start_range(&mut self, last_change: u64, random: u64) {
        if self.0.is_empty() && last_change > 0 {
            // Releases up to 0.3.0 sent the numbers of the changes themselves.
            self.0.push(Range { after: 0, offset: 0 });
        }

        // A random gap keeps the new numbers apart from those of any other history.
        let previous_offset = self.0.last().map_or(0, |range| range.offset);
        let gap_bits = if previous_offset == 0 { FIRST_OFFSET_BITS } else { DISTANCE_BITS };
        let gap_min = 1 << gap_bits;
        let random_part = random >> (u64::BITS - gap_bits);
        let offset = previous_offset.saturating_add(gap_min | random_part);

        // A range without changes is replaced.
        self.0.truncate(self.index_of(last_change) + 1);
        self.0.push(Range { after: last_change, offset });
    }

    fn forget_before(&mut self, change: u64) {
        self.0.drain(..self.index_of(change));
    }

    fn index_of(&self, change: u64) -> usize {
        self.0.partition_point(|range| range.after < change).saturating_sub(1)
    }

    fn number(&self, change: u64) -> u64 {
        let range = self.0.get(self.index_of(change));
        change.saturating_add(range.map_or(0, |range| range.offset))
    }

    fn change(&self, number: u64) -> Option<u64> {
        let mut ranges = self.0.iter().rev();
        let range = ranges.find(|range| range.after.saturating_add(range.offset) <= number)?;
        let change = number - range.offset;
        (change == range.after || self.number(change) == number).then_some(change)
    }
}

impl Reader {
    /// Returns the number under which clients see a change.
    #[doc(hidden)]
    pub fn event_number(&self, change: u64) -> u64 {
        self.shared.event_numbers.number(change)
    }

    /// Returns the change that has an event number, unless the number is from another history.
    #[doc(hidden)]
    pub fn change_of_event(&self, number: u64) -> Option<u64> {
        let last_change = self.shared.directory.read().last_change;
        self.shared.event_numbers.change(number).filter(|change| *change <= last_change)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the numbers of a store that was opened once with each of these last changes. Stores
    /// with the same `history` draw the same random numbers.
    fn history_opened_after(history: u64, last_changes: &[u64]) -> EventNumbers {
        let mut numbers = EventNumbers::default();
        for (random, last_change) in (history..).zip(last_changes) {
            numbers = EventNumbers::decode(&numbers.encode());
            numbers.start_range(*last_change, random << 56);
        }
        numbers
    }

    fn opened_after_changes(last_changes: &[u64]) -> EventNumbers {
        history_opened_after(1, last_changes)
    }

    #[test]
    fn a_change_keeps_its_number_across_restarts() {
        let first_run = opened_after_changes(&[0]);
        let after_restarts = opened_after_changes(&[0, 5, 5, 8]);

        for change in 0..=5 {
            assert_eq!(first_run.number(change), after_restarts.number(change));
        }
    }

    #[test]
    fn numbers_increase_and_lead_back_to_their_changes() {
        let numbers = opened_after_changes(&[0, 5, 5, 8]);

        for change in 0..12 {
            assert_eq!(numbers.change(numbers.number(change)), Some(change));
            assert!(numbers.number(change) < numbers.number(change + 1));
        }
    }

    #[test]
    fn a_run_without_changes_leaves_no_range() {
        let EventNumbers(ranges) = opened_after_changes(&[0, 5, 5, 8]);

        assert_eq!(ranges.len(), 3);
    }

    #[test]
    fn the_number_of_an_undone_change_is_unknown() {
        let before = opened_after_changes(&[0]);
        let rolled_back_to_5 = opened_after_changes(&[0, 5]);

        assert_eq!(rolled_back_to_5.change(before.number(5)), Some(5));
        assert_eq!(rolled_back_to_5.change(before.number(6)), None);
    }

    #[test]
    fn a_number_from_another_store_is_unknown() {
        let number = history_opened_after(1, &[0]).number(3);

        assert_eq!(history_opened_after(2, &[0]).change(number), None);
    }

    #[test]
    fn the_numbers_of_an_earlier_release_stay_valid() {
        let upgraded = opened_after_changes(&[7]);

        assert_eq!(upgraded.change(7), Some(7));
        assert_eq!(upgraded.change(8), None);
    }

    #[test]
    fn pruning_the_log_keeps_the_remaining_numbers() {
        let mut numbers = opened_after_changes(&[0, 5, 8]);
        let pruned = numbers.number(5);
        let remaining = numbers.number(8);

        numbers.forget_before(8);

        assert_eq!(numbers.change(pruned), None);
        assert_eq!(numbers.change(remaining), Some(8));
    }
}
