//! Chooses a key, and pairs the rows of two editions by it.

use core::hash::{BuildHasher as _, Hash as _, Hasher as _};
use std::hash::RandomState;

use hashbrown::HashTable;

use super::Counts;
use super::cells::{SharedColumn, Side};
use crate::model::column::Column;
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

        let by_key = |key: Key<'_>| {
            let groups = Groups::new(old.rows(), new.rows(), &key);
            groups.are_unique().then(|| Self {
                key: key.iter().map(|column| column.new.key().to_owned()).collect(),
                ..groups.pair(shared)
            })
        };

        let mut declared = [new, old].into_iter().filter_map(|table| primary_key(table, shared));
        let differences = |matching: &Self| {
            matching.changed.len() + matching.added.len() + matching.removed.len()
        };
        declared
            .find_map(by_key)
            .or_else(|| inferred_keys(shared).filter_map(by_key).min_by_key(differences))
            .unwrap_or_else(|| {
                // Without a unique key, whole rows are matched, so a changed row counts as removed
                // and added.
                let all: Key<'_> = shared.iter().collect();
                Groups::new(old.rows(), new.rows(), &all).pair(&[])
            })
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
    let roles = shared.iter().map(|column| (column, role(column)));
    let labels: Vec<_> = roles.filter(|(_, role)| *role != ColumnRole::Measure).collect();
    let identifier = labels.iter().position(|(_, role)| *role == ColumnRole::Identifier);
    let with_times = |chosen: usize| -> Key<'a> {
        let labels = labels.iter().enumerate();
        let key = labels.filter(|(index, (_, role))| *index == chosen || *role == ColumnRole::Time);
        key.map(|(_, (column, _))| *column).collect()
    };
    let shorter = identifier.filter(|index| *index > 0).into_iter().chain([0]).map(with_times);
    let mut keys: Vec<Key<'a>> = vec![labels.iter().map(|(column, _)| *column).collect()];
    keys.extend(shorter.filter(|key| key.len() < labels.len()));
    keys.into_iter().filter(|key| (1..shared.len()).contains(&key.len()))
}

/// Returns the role of a column in both editions. Coordinates count as measures.
fn role(column: &SharedColumn<'_>) -> ColumnRole {
    let stated = column.new.meaning().role.or(column.old.meaning().role);
    let roles = match stated {
        Some(role) => [role; 2],
        None => [column.old, column.new].map(Column::proposed_role),
    };
    match roles {
        _ if roles.contains(&ColumnRole::Time) => ColumnRole::Time,
        _ if roles.contains(&ColumnRole::Measure) || roles.contains(&ColumnRole::Coordinate) => {
            ColumnRole::Measure
        }
        [_, new] => new,
    }
}

/// The rows of both editions, grouped by their values in some columns.
struct Groups {
    /// The group of each old row.
    old: Vec<usize>,
    new: Vec<usize>,
    count: usize,
}

impl Groups {
    fn new(old_rows: usize, new_rows: usize, key: &[&SharedColumn<'_>]) -> Self {
        let state = RandomState::new();
        // The hash, the first row and the number of each group.
        let mut groups = HashTable::<(u64, (Side, usize), usize)>::with_capacity(old_rows);
        let mut group = |side: Side, row: usize| {
            let mut hasher = state.build_hasher();
            for column in key {
                column.id(side, row).hash(&mut hasher);
            }
            let hash = hasher.finish();
            let next = groups.len();
            let is_same =
                |&(other_hash, (first_side, first_row), _): &(u64, (Side, usize), usize)| {
                    other_hash == hash
                        && key
                            .iter()
                            .all(|column| column.id(first_side, first_row) == column.id(side, row))
                };
            let entry = groups.entry(hash, is_same, |(hash, _, _)| *hash);
            let (_, _, number) = *entry.or_insert((hash, (side, row), next)).get();
            number
        };

        let old = (0..old_rows).map(|row| group(Side::Old, row)).collect();
        let new = (0..new_rows).map(|row| group(Side::New, row)).collect();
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
    fn pair(&self, compared: &[SharedColumn<'_>]) -> Matching {
        // A linked list of the unpaired old rows of each group.
        let mut first = vec![None; self.count];
        let mut next = vec![None; self.old.len()];
        for (row, (group, next)) in self.old.iter().zip(&mut next).enumerate().rev() {
            *next = first.get_mut(*group).and_then(|first| first.replace(row));
        }

        let mut matching = Matching::default();
        for (new, group) in self.new.iter().enumerate() {
            let Some(first) = first.get_mut(*group) else { continue };
            let Some(old) = *first else {
                matching.added.push(new);
                continue;
            };
            *first = next.get(old).copied().flatten();
            if compared.iter().all(|column| column.id(Side::Old, old) == column.id(Side::New, new))
            {
                matching.unchanged += 1;
            } else {
                matching.changed.push((old, new));
            }
        }

        let is_unpaired = |(row, group): &(usize, &usize)| {
            first.get(**group).copied().flatten().is_some_and(|first| *row >= first)
        };
        matching.removed =
            self.old.iter().enumerate().filter(is_unpaired).map(|(row, _)| row).collect();
        matching
    }
}
