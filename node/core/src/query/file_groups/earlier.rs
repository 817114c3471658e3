//! Finds an earlier state of a table among the editions that its files still have.
//!
//! Invariant: a state has only editions that are public now. One that was removed, masked or has expired
//! is in no list, so no hash leads to it.

use std::collections::{BTreeSet, HashMap};

use dela_protocol::edition::{DataFile, Edition};
use dela_protocol::id::FileId;
use dela_protocol::removal::{Removal, name_hash};
use dela_protocol::time::Timestamp;

use super::{FileGroups, MultiFileTable, edition_of_parts};
use crate::query::citation::{Citation, EditionSum};

/// The most times that are tried for a hash without a time, the latest first. That covers 600 months
/// and 400 corrections, and takes a few hundredths of a second.
const TIMES_TRIED_MAX: usize = 1_000;

/// A file with one of its editions.
type Part<'a> = (&'a DataFile, &'a Edition);

/// The state of a multi-file table that a citation names.
#[derive(Debug)]
pub(crate) struct CitedState {
    pub(crate) table: MultiFileTable,
    /// Whether the signed records show that the table had exactly these parts then.
    pub(crate) is_confirmed: bool,
}

/// Returns the edition that was a file's newest at a time, if the file still has it.
fn part_at(file: &DataFile, at: Timestamp) -> Option<Part<'_>> {
    Some((file, file.editions.iter().find(|edition| edition.issued_at <= at)?))
}

fn sum_of(parts: &[Part<'_>]) -> EditionSum {
    EditionSum::of_parts(parts.iter().map(|(_, edition)| edition.file))
}

/// Returns the first parts, if they have this sum.
fn prefix_with_sum<'a>(parts: &[Part<'a>], wanted: EditionSum) -> Option<Vec<Part<'a>>> {
    let mut sum = EditionSum::default();
    let last = parts.iter().position(|(_, edition)| {
        sum = sum.with(edition.file);
        sum == wanted
    });
    Some(parts[..=last?].to_vec())
}

impl MultiFileTable {
    /// Returns the edition of one of its files that it has.
    pub(crate) fn edition_of<'a>(&self, file: &'a DataFile) -> Option<&'a Edition> {
        let position = self.files.iter().position(|name| *name == file.name)?;
        let Some(earlier) = &self.earlier else { return file.newest() };
        file.editions.iter().find(|edition| (edition.file, edition.issued_at) == earlier[position])
    }

    /// Returns whether it is a state that the table no longer has.
    pub const fn is_earlier(&self) -> bool {
        self.earlier.is_some()
    }
}

impl<'a> FileGroups<'a> {
    /// Returns the state of the table `name` that has the editions of a citation.
    pub(crate) fn cited_state(&self, name: &str, citation: &Citation) -> Option<CitedState> {
        let present = self.table(name);
        let parts = self.parts_at(present.as_ref(), citation.at);
        let is_confirmed = sum_of(&parts) == citation.editions;
        let parts =
            if is_confirmed { parts } else { self.find_cited_parts(name, parts, citation)? };
        Some(CitedState { table: self.state_beside(present, name, &parts)?, is_confirmed })
    }

    /// Returns the state of a table that had this hash, as in the links of release 0.5.0.
    pub(crate) fn state_with_edition(
        &self,
        table: &MultiFileTable,
        edition: FileId,
    ) -> Option<MultiFileTable> {
        let files = self.files.iter().filter(|file| table.has(&file.name));
        let files: Vec<_> = files.map(|file| (name_hash(&file.name), file)).collect();
        let table_edition_at = |at: Timestamp| {
            edition_of_parts(files.iter().filter_map(|(name, file)| {
                let (_, edition) = part_at(file, at)?;
                Some((*name, edition))
            }))
        };

        // The table has changed only when one of its files got an edition.
        let editions = files.iter().flat_map(|(_, file)| &file.editions);
        let times: BTreeSet<_> = editions.map(|edition| edition.issued_at).collect();
        let mut latest_times = times.into_iter().rev().take(TIMES_TRIED_MAX);
        let at = latest_times.find(|at| table_edition_at(*at) == edition)?;
        self.state_with(&table.name, &self.parts_at(Some(table), at))
    }

    /// Returns an earlier state again, unless one of its editions is gone.
    pub(crate) fn same_state(&self, state: &MultiFileTable) -> Option<MultiFileTable> {
        let parts = self.files.iter().filter_map(|file| Some((file, state.edition_of(file)?)));
        let parts: Vec<_> = parts.collect();
        if parts.len() < state.files.len() {
            return None;
        }
        self.state_with(&state.name, &parts)
    }

    /// Returns whether a citation would find its editions if some removals were undone.
    pub(crate) fn is_cited_state_removed(
        &self,
        name: &str,
        citation: &Citation,
        removals: &[&Removal],
    ) -> bool {
        if removals.iter().any(|removal| EditionSum::of_file(removal.file) == citation.editions) {
            return true;
        }

        let parts = self.parts_at(self.table(name).as_ref(), citation.at).into_iter();
        let mut newest_by_file: HashMap<_, _> = parts
            .map(|(file, edition)| (name_hash(&file.name), (edition.issued_at, edition.file)))
            .collect();

        // A removed edition takes its file's place if it was that file's newest at the cited time.
        let stated = self.grouping.tables.iter().find(|table| table.name == name);
        for removal in removals {
            let was_public = (removal.through..=removal.removed_at).contains(&citation.at);
            if was_public && stated.is_none_or(|table| table.parts.contains(&removal.name)) {
                let removed = (removal.through, removal.file);
                let newest = newest_by_file.entry(removal.name).or_insert(removed);
                *newest = removed.max(*newest);
            }
        }
        EditionSum::of_parts(newest_by_file.into_values().map(|(_, edition)| edition))
            == citation.editions
    }

    fn parts_at(&self, table: Option<&MultiFileTable>, at: Timestamp) -> Vec<Part<'a>> {
        let files =
            self.files.iter().filter(|file| table.is_some_and(|table| table.has(&file.name)));
        files.filter_map(|file| part_at(file, at)).collect()
    }

    /// Finds the parts of a citation that the times alone do not give. The time at which a file joined or
    /// left a table is not signed, a file from the trash keeps its times, and a clock may have been wrong.
    fn find_cited_parts(
        &self,
        name: &str,
        mut parts: Vec<Part<'a>>,
        citation: &Citation,
    ) -> Option<Vec<Part<'a>>> {
        let cited_sum = citation.editions;
        if let Some(found) = prefix_with_sum(&parts, cited_sum) {
            return Some(found);
        }

        // The grouping lists the parts in the order in which they joined.
        if let Some(stated) = self.grouping.tables.iter().find(|table| table.name == name) {
            parts.sort_by_cached_key(|(file, _)| {
                let hash = name_hash(&file.name);
                stated.parts.iter().position(|part| *part == hash)
            });
        }
        let with_tables = self.files.iter().filter(|file| file.has_table());
        let parts_of_any_table: Vec<_> =
            with_tables.filter_map(|file| part_at(file, citation.at)).collect();

        prefix_with_sum(&parts, cited_sum)
            .or_else(|| self.with_one_change(name, &parts, citation))
            .or_else(|| prefix_with_sum(&parts_of_any_table, cited_sum))
    }

    /// Finds the parts of a citation if they differ from these in only one file.
    fn with_one_change(
        &self,
        name: &str,
        parts: &[Part<'a>],
        citation: &Citation,
    ) -> Option<Vec<Part<'a>>> {
        let table = self.table(name)?;
        let sum = sum_of(parts);
        self.files.iter().find_map(|file| {
            let is_other = |(other, _): &&Part<'_>| other.name != file.name;
            let sum_of_others = match parts.iter().find(|part| !is_other(part)) {
                Some((_, edition)) => sum.without(edition.file),
                None => sum,
            };

            // The citation has either another edition of this file, or none.
            let is_part = table.has(&file.name);
            let edition = file.editions.iter().find(|edition| {
                (is_part || edition.issued_at <= citation.at)
                    && sum_of_others.with(edition.file) == citation.editions
            });
            if edition.is_none() && sum_of_others != citation.editions {
                return None;
            }

            let unchanged = parts.iter().filter(is_other).copied();
            let changed = edition.map(|edition| (file, edition));
            Some(unchanged.chain(changed).collect())
        })
    }

    /// Returns the table `name` with these parts. That is its present state, if it has the same.
    fn state_with(&self, name: &str, parts: &[Part<'a>]) -> Option<MultiFileTable> {
        self.state_beside(self.table(name), name, parts)
    }

    /// Like [`Self::state_with`], for a caller that has the table's present state.
    fn state_beside(
        &self,
        present: Option<MultiFileTable>,
        name: &str,
        parts: &[Part<'a>],
    ) -> Option<MultiFileTable> {
        let editions: HashMap<_, _> =
            parts.iter().map(|(file, edition)| (&file.name, *edition)).collect();
        let files = self.files.iter().filter_map(|file| {
            let edition = *editions.get(&file.name)?;
            Some(DataFile { name: file.name.clone(), editions: vec![edition.clone()] })
        });
        let files: Vec<_> = files.collect();

        let renamed = present.as_ref().map_or_default(|table| table.renamed.clone());
        let mut state = self.table_with(name.to_owned(), &Vec::from_iter(&files), renamed)?;
        if let Some(present) = present {
            if present.edition == state.edition {
                return Some(present);
            }
            state.address = present.address;
        }
        let editions = files.iter().flat_map(|file| &file.editions);
        state.earlier = Some(editions.map(|edition| (edition.file, edition.issued_at)).collect());

        // The calendar states the days of the newest editions, which a replaced one may have lacked.
        let is_newest = |(file, edition): &Part<'_>| file.editions[0].file == edition.file;
        let calendar = self.calendar_of(&state);
        state.calendar =
            calendar.filter(|calendar| calendar.has_snapshots || parts.iter().all(is_newest));
        Some(state)
    }
}
