//! Speeds up facet counting by numbering the distinct combinations of a field's values in a
//! segment.
//!
//! The engine is slow to look up an entry's values in optional or multi-valued fields; this took
//! two thirds of the time of the slowest searches. Most entries share their combination with others
//! (CSV and JSON, for instance), so hits are counted by combination number instead.
//!
//! Invariant: an entry's number stands for exactly its values. For an entry without a number, the
//! values are read from the engine.

use std::collections::HashMap;

use foldhash::fast::RandomState;
use tantivy::DocId;
use tantivy::columnar::Column;

/// How many combinations of a segment get a number: each search goes through all of them, and
/// keywords are hardly ever the same twice.
const COMBINATIONS_MAX: u16 = 2_048;

/// The most values in one, which all languages of the EU are within. So what publishers write
/// takes about half a megabyte at most, beside two bytes for each entry.
const VALUES_MAX: usize = 32;

/// Stands for the combinations that have no number.
const OTHER: u16 = COMBINATIONS_MAX;

/// Which values go together, and in which entries.
#[derive(Debug, Default)]
pub(crate) struct Combinations {
    of_entries: Vec<u16>,
    values: Vec<Box<[u64]>>,
}

impl Combinations {
    /// Reads a column, unless each entry has one value: those the engine finds at once.
    pub(crate) fn of(column: &Column<u64>) -> Self {
        if column.get_cardinality().is_full() {
            return Self::default();
        }
        let mut numbers = HashMap::with_hasher(RandomState::default());
        let (mut values, mut its) = (Vec::new(), Vec::new());
        let of_entries = (0..column.num_docs()).map(|entry| {
            its.clear();
            its.extend(column.values_for_doc(entry).take(VALUES_MAX + 1));
            if let Some(number) = numbers.get(&its) {
                return *number;
            }
            match u16::try_from(values.len()) {
                Ok(number) if number < COMBINATIONS_MAX && its.len() <= VALUES_MAX => {
                    numbers.insert(its.clone(), number);
                    values.push(its.as_slice().into());
                    number
                }
                _ => OTHER,
            }
        });
        Self { of_entries: of_entries.collect(), values }
    }

    /// Returns the place of an entry's combination among [`Self::values`], if it has one.
    pub(crate) fn number(&self, entry: DocId) -> Option<usize> {
        self.of_entries.get(entry as usize).copied().filter(|it| *it != OTHER).map(usize::from)
    }

    /// Returns the values of each, by their numbers in the segment.
    pub(crate) fn values(&self) -> &[Box<[u64]>] {
        &self.values
    }
}
