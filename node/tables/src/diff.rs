//! Compares two editions of a table: which rows were added, removed and changed.
//!
//! Invariants: the order of rows and columns does not affect the counts, and time and memory are
//! linear in the number of cells. The counts cover all rows; only the listed rows are limited.

mod cells;
mod matching;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use serde::{Deserialize, Serialize};

use crate::limits::{DIFFERENCE_BYTES_MAX, DIFFERENCE_ROWS_MAX};
use crate::model::column::Column;
use crate::model::table::{Table, fold_name};
use crate::text::sentence::excerpt;
use cells::SharedColumn;
use matching::Matching;

/// The difference between two editions of a table.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Difference {
    /// How many rows differ, in the columns that both editions have.
    pub counts: Counts,
    /// The columns by which rows were matched. Empty if they were matched by all their values, in
    /// which case a corrected row counts as one removed and one added.
    pub key: Vec<String>,
    /// The columns that only the new edition has.
    pub columns_added: Vec<String>,
    /// The columns that only the old edition has.
    pub columns_removed: Vec<String>,
    /// The columns that both editions have, in the order of the new one.
    pub columns: Vec<String>,
    /// The first rows that differ: changed, then added, then removed ones.
    pub rows: Vec<RowChange>,
    /// Whether an edition was read only in part, so that the counts may be wrong.
    pub is_partial: bool,
}

/// The numbers of rows that differ between two editions.
///
/// This type is signed, so decoding ignores unknown fields and reads missing ones as zero.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Counts {
    /// Rows that only the new edition has.
    pub added: usize,
    /// Rows that only the old edition has.
    pub removed: usize,
    /// Rows with the same key and other values.
    pub changed: usize,
    /// Rows with the same values in both editions.
    pub unchanged: usize,
}

/// One row that was added, removed or changed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct RowChange {
    /// Its number in the old edition, from 1. `None` for an added row.
    pub old_row: Option<usize>,
    /// Its number in the new edition, from 1. `None` for a removed row.
    pub new_row: Option<usize>,
    /// Its old values, in the order of [`Difference::columns`]. Long values end in `…`.
    pub old: Vec<String>,
    /// Its new values, likewise.
    pub new: Vec<String>,
}

/// Compares two editions of a table, in the columns that both have.
///
/// Rows are matched by the primary key, else by an inferred key that is unique in both editions,
/// else by all their values. Numbers are compared by value, and other cells as text without
/// surrounding spaces.
pub fn compare(old: &Table, new: &Table) -> Difference {
    let shared = shared_columns(old, new);
    let matching = Matching::find(old, new, &shared);
    Difference {
        counts: matching.counts(),
        key: matching.key.clone(),
        columns_added: unshared_columns(new, shared.iter().map(|column| column.new)),
        columns_removed: unshared_columns(old, shared.iter().map(|column| column.old)),
        columns: shared.iter().map(|column| column.new.key().to_owned()).collect(),
        rows: first_changes(&matching, &shared),
        is_partial: !old.is_whole() || !new.is_whole(),
    }
}

/// Pairs the columns of two editions by name, and the rest ignoring case and spacing.
fn shared_columns<'t>(old: &'t Table, new: &'t Table) -> Vec<SharedColumn<'t>> {
    let old_columns = by_key(old);
    let new_columns = by_key(new);

    // An old column without a namesake may match a new one that differs only in case or spacing.
    let mut unmatched_old: BTreeMap<String, VecDeque<&Column>> = BTreeMap::new();
    for column in old.columns().iter().filter(|column| !new_columns.contains_key(column.key())) {
        unmatched_old.entry(fold_name(column.key())).or_default().push_back(column);
    }

    let pair = |column: &'t Column| {
        let earlier = match old_columns.get(column.key()) {
            Some(namesake) => *namesake,
            None => unmatched_old.get_mut(&fold_name(column.key()))?.pop_front()?,
        };
        Some(SharedColumn::new(earlier, column))
    };
    new.columns().iter().filter_map(pair).collect()
}

fn by_key(table: &Table) -> BTreeMap<&str, &Column> {
    table.columns().iter().map(|column| (column.key(), column)).collect()
}

/// Returns the columns of a table that are not among its shared ones.
fn unshared_columns<'t>(table: &Table, shared: impl Iterator<Item = &'t Column>) -> Vec<String> {
    let shared: BTreeSet<&str> = shared.map(Column::key).collect();
    let keys = table.columns().iter().map(Column::key);
    keys.filter(|key| !shared.contains(key)).map(str::to_owned).collect()
}

/// Lists the rows that differ, as far as the limits allow.
fn first_changes(matching: &Matching, shared: &[SharedColumn<'_>]) -> Vec<RowChange> {
    /// The quotation marks and the comma that a cell takes in JSON.
    const CELL_OVERHEAD_BYTES: usize = 3;
    let changed = matching.changed.iter().map(|(old, new)| (Some(*old), Some(*new)));
    let added = matching.added.iter().map(|new| (None, Some(*new)));
    let removed = matching.removed.iter().map(|old| (Some(*old), None));
    let changes = changed.chain(added).chain(removed).map(|(old, new)| RowChange {
        old_row: old.map(|row| row + 1),
        new_row: new.map(|row| row + 1),
        old: row_excerpts(shared.iter().map(|column| column.old), old),
        new: row_excerpts(shared.iter().map(|column| column.new), new),
    });
    let mut bytes = 0;
    let fits = |change: &RowChange| {
        let cells = change.old.iter().chain(&change.new);
        bytes += cells.map(|cell| cell.len() + CELL_OVERHEAD_BYTES).sum::<usize>();
        bytes <= DIFFERENCE_BYTES_MAX
    };
    changes.take(DIFFERENCE_ROWS_MAX).take_while(fits).collect()
}

fn row_excerpts<'a>(columns: impl Iterator<Item = &'a Column>, row: Option<usize>) -> Vec<String> {
    row.map_or_else(Vec::new, |row| columns.map(|column| excerpt(column.value(row))).collect())
}
