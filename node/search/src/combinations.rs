//! Speeds up facet counting by numbering the distinct combinations of a field's values in a
//! segment.
//!
//! The engine is slow to look up an entry's values in optional or multi-valued fields; this took
//! two thirds of the time of the slowest searches. Most entries share their combination with others
//! (CSV and JSON, for instance), so hits are counted by combination number instead.
//!
//! Invariant: a combination number identifies exactly an entry's values. For an entry without a
//! number, the values are read from the engine.

use std::collections::HashMap;

use foldhash::fast::RandomState;
use tantivy::DocId;
use tantivy::columnar::Column;

/// How many combinations in a segment get a number. Each search iterates over all of them, and some
/// fields, such as keywords, rarely repeat a combination.
const COMBINATIONS_MAX: u16 = 2_048;

/// The maximum number of values in a combination, enough for all EU languages. This limits the
/// memory to about half a megabyte, plus two bytes per entry.
const VALUES_MAX: usize = 32;

/// The number for entries whose combination is not numbered.
const OTHER: u16 = COMBINATIONS_MAX;

/// The distinct value combinations of a column, and the combination of each entry.
#[derive(Debug, Default)]
pub(crate) struct Combinations {
    number_by_entry: Vec<u16>,
    values: Vec<Box<[u64]>>,
}

impl Combinations {
    /// Numbers the combinations of a column. The result is empty if every entry has exactly one
    /// value, because the engine reads such columns quickly.
    pub(crate) fn of(column: &Column<u64>) -> Self {
        if column.get_cardinality().is_full() {
            return Self::default();
        }

        let mut numbers = HashMap::with_hasher(RandomState::default());
        let mut values = Vec::new();
        let mut number_of = |combination: &Vec<u64>| {
            if let Some(known_number) = numbers.get(combination) {
                return *known_number;
            }
            let Ok(new_number) = u16::try_from(values.len()) else { return OTHER };
            if new_number >= COMBINATIONS_MAX || combination.len() > VALUES_MAX {
                return OTHER;
            }
            numbers.insert(combination.clone(), new_number);
            values.push(combination.as_slice().into());
            new_number
        };

        let mut combination = Vec::new();
        let number_by_entry = (0..column.num_docs()).map(|entry| {
            combination.clear();
            // One value beyond the limit is enough to show that an entry has too many.
            combination.extend(column.values_for_doc(entry).take(VALUES_MAX + 1));
            number_of(&combination)
        });
        Self { number_by_entry: number_by_entry.collect(), values }
    }

    /// Returns the index of an entry's combination in [`Self::values`], if it has one.
    pub(crate) fn number(&self, entry: DocId) -> Option<usize> {
        self.number_by_entry.get(entry as usize).copied().filter(|it| *it != OTHER).map(usize::from)
    }

    /// Returns the term ordinals of each combination.
    pub(crate) fn values(&self) -> &[Box<[u64]>] {
        &self.values
    }
}
