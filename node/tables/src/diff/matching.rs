//! Chooses a key, and pairs the rows of two editions by it.

use core::hash::{BuildHasher as _, Hash as _, Hasher as _};
use std::hash::RandomState;

use hashbrown::HashTable;

use super::Counts;
use super::cells::{SharedColumn, Side};
use crate::model::table::Table;
use crate::schema::ColumnRole;

/// Some of the columns that both editions have.
type Key<'a> = Vec<&'a SharedColumn<'a>>;

/// How the rows of two editions correspond. Rows are numbered from 0.
#[derive(Debug, Default)]
pub(super) struct Matching {
    /// The names of the key's columns; empty if whole rows were matched.
    pub(super) key: Vec<String>,
    /// The old and the new number of each changed row.
    pub(super) changed: Vec<(usize, usize)>,
    pub(super) added: Vec<usize>,
    pub(super) removed: Vec<usize>,
    unchanged: usize,
}

impl Matching {
    /// Matches rows by the best key that is unique in both editions.
    pub(super) fn find(old: &Table, new: &Table, shared: &[SharedColumn<'_>]) -> Self {
        if shared.is_empty() {
            let added = (0..new.rows()).collect();
            let removed = (0..old.rows()).collect();
            return Self { added, removed, ..Self::default() };
        }

        let match_if_unique = |key: Key<'_>| {
            let groups = Groups::new(old.rows(), new.rows(), &key);
            groups.are_unique().then(|| Self {
                key: key.iter().map(|column| column.new.key().to_owned()).collect(),
                ..groups.pair_rows(shared)
            })
        };

        let mut primary_keys =
            [new, old].into_iter().filter_map(|table| primary_key(table, shared));
        if let Some(matching) = primary_keys.find_map(match_if_unique) {
            return matching;
        }
        let by_inferred_keys = inferred_keys(shared).filter_map(match_if_unique);
        if let Some(matching) = by_inferred_keys.min_by_key(Self::differing_rows) {
            return matching;
        }

        // Without a unique key, whole rows are matched, so a changed row counts as removed and
        // added.
        let all_columns: Key<'_> = shared.iter().collect();
        Groups::new(old.rows(), new.rows(), &all_columns).pair_rows(&[])
    }

    const fn differing_rows(&self) -> usize {
        self.changed.len() + self.added.len() + self.removed.len()
    }

    pub(super) fn counts(&self) -> Counts {
        Counts {
            added: self.added.len(),
            removed: self.removed.len(),
            changed: self.changed.len(),
            unchanged: self.unchanged,
        }
    }
}

/// Returns a table's primary key, if it has one and both editions have all its columns.
fn primary_key<'a>(table: &Table, shared: &'a [SharedColumn<'a>]) -> Option<Key<'a>> {
    let find = |name: &String| {
        shared.iter().find(|column| column.new.key() == name || column.old.key() == name)
    };
    table.primary_key.iter().map(find).collect::<Option<Key<'a>>>().filter(|key| !key.is_empty())
}

/// Proposes keys: all columns that are not measures, and the time columns with either the first
/// such column or the first identifier. The shorter keys find corrected texts, which the longest
/// takes for a removed and an added row.
fn inferred_keys<'a>(shared: &'a [SharedColumn<'a>]) -> impl Iterator<Item = Key<'a>> {
    let with_roles = shared.iter().map(|column| (column, shared_role(column)));
    let labels: Vec<_> = with_roles.filter(|(_, role)| *role != ColumnRole::Measure).collect();
    let times_and_label = |chosen: usize| -> Key<'a> {
        let mut key = Vec::new();
        for (index, &(column, role)) in labels.iter().enumerate() {
            if index == chosen || role == ColumnRole::Time {
                key.push(column);
            }
        }
        key
    };

    // The shorter keys find corrected texts, which the longest takes for two different rows.
    let first_identifier = labels.iter().position(|(_, role)| *role == ColumnRole::Identifier);
    let chosen_labels = first_identifier.filter(|index| *index > 0).into_iter().chain([0]);
    let shorter_keys = chosen_labels.map(times_and_label).filter(|key| key.len() < labels.len());

    let all_labels: Key<'a> = labels.iter().map(|(column, _)| *column).collect();
    let keys: Vec<Key<'a>> = [all_labels].into_iter().chain(shorter_keys).collect();
    // A key must leave some column to compare.
    keys.into_iter().filter(|key| (1..shared.len()).contains(&key.len()))
}

/// Returns the role of a column in both editions. Coordinates count as measures.
fn shared_role(column: &SharedColumn<'_>) -> ColumnRole {
    let (old_role, new_role) = match column.new.meaning().role.or(column.old.meaning().role) {
        Some(stated) => (stated, stated),
        None => (column.old.proposed_role(), column.new.proposed_role()),
    };

    let either_is = |role| old_role == role || new_role == role;
    if either_is(ColumnRole::Time) {
        ColumnRole::Time
    } else if either_is(ColumnRole::Measure) || either_is(ColumnRole::Coordinate) {
        ColumnRole::Measure
    } else {
        new_role
    }
}

/// The rows of both editions, grouped by their values in some columns.
struct Groups {
    /// The group of each old row.
    old: Vec<usize>,
    new: Vec<usize>,
    count: usize,
}

/// A group in the hash table, which is recognised by its first row.
struct KnownGroup {
    hash: u64,
    first_row: (Side, usize),
    number: usize,
}

impl Groups {
    fn new(old_rows: usize, new_rows: usize, key: &[&SharedColumn<'_>]) -> Self {
        let state = RandomState::new();
        let mut groups = HashTable::<KnownGroup>::with_capacity(old_rows);
        let mut group_of = |side: Side, row: usize| {
            let mut hasher = state.build_hasher();
            for column in key {
                column.id(side, row).hash(&mut hasher);
            }
            let hash = hasher.finish();

            let has_same_key = |group: &KnownGroup| {
                let (first_side, first_row) = group.first_row;
                group.hash == hash
                    && key
                        .iter()
                        .all(|column| column.id(first_side, first_row) == column.id(side, row))
            };
            let new_group = KnownGroup { hash, first_row: (side, row), number: groups.len() };
            groups.entry(hash, has_same_key, |group| group.hash).or_insert(new_group).get().number
        };

        let old = (0..old_rows).map(|row| group_of(Side::Old, row)).collect();
        let new = (0..new_rows).map(|row| group_of(Side::New, row)).collect();
        Self { old, new, count: groups.len() }
    }

    /// Returns whether no group has two rows of the same edition.
    fn are_unique(&self) -> bool {
        [&self.old, &self.new].iter().all(|groups| {
            let mut seen = vec![false; self.count];
            let mut first =
                |group: &usize| seen.get_mut(*group).map(|seen| !core::mem::replace(seen, true));
            groups.iter().all(|group| first(group) == Some(true))
        })
    }

    /// Pairs the rows of each group in order, and compares each pair in the given columns.
    fn pair_rows(&self, compared: &[SharedColumn<'_>]) -> Matching {
        // The unpaired old rows of each group form a linked list.
        let mut first_unpaired = vec![None; self.count];
        let mut next_in_group = vec![None; self.old.len()];
        for (row, (group, next)) in self.old.iter().zip(&mut next_in_group).enumerate().rev() {
            *next = first_unpaired.get_mut(*group).and_then(|first| first.replace(row));
        }

        let mut matching = Matching::default();
        for (new_row, group) in self.new.iter().enumerate() {
            let Some(list_head) = first_unpaired.get_mut(*group) else { continue };
            let Some(old_row) = *list_head else {
                matching.added.push(new_row);
                continue;
            };
            *list_head = next_in_group.get(old_row).copied().flatten();

            let is_equal = |column: &SharedColumn<'_>| {
                column.id(Side::Old, old_row) == column.id(Side::New, new_row)
            };
            if compared.iter().all(is_equal) {
                matching.unchanged += 1;
            } else {
                matching.changed.push((old_row, new_row));
            }
        }

        // The old rows that are still in a list have been removed.
        for (old_row, group) in self.old.iter().enumerate() {
            if let Some(&Some(first)) = first_unpaired.get(*group)
                && old_row >= first
            {
                matching.removed.push(old_row);
            }
        }
        matching
    }
}
