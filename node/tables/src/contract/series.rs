//! The rules for the files of a series, such as the months of a ledger.
//!
//! Invariant: a file is compared with the contracts that the other files have now, so a file that was
//! removed no longer vouches for its headings.

use std::collections::{BTreeMap, BTreeSet};

use super::history::{ColumnHistory, TableHistory};
use super::profile::{RowSketch, TableProfile};
use super::rows::FEW_ROWS;
use super::{Contract, Deviation, Profile, Rule, structure};
use crate::model::table::fold_name;
use crate::specification::multi_file::{column_key, name_in_table};
use crate::text::sentence::sentence;

/// A file may have this share of the rows of a small accepted one, in per cent. In ten real ledgers,
/// that holds fewer than one healthy month in a hundred.
const SIZE_PERCENT_MIN: usize = 60;

/// A file with less than this share of the median is held, if it is also well below the smallest.
const USUAL_PERCENT_MIN: usize = 62;
const SMALLEST_PERCENT_MIN: usize = 85;

/// Like [`SIZE_PERCENT_MIN`], in a series with fewer than [`SETTLED_FILES`], whose first file often has several months.
const YOUNG_SIZE_PERCENT_MIN: usize = 28;
const SETTLED_FILES: usize = 3;

/// A smaller difference in rows may be chance.
const STEADY_ROWS_MIN: usize = 20;

/// How many of a table's first columns are looked for in the other files, which bounds the work.
const RETURNING_COLUMNS_MAX: usize = 100;

impl Contract {
    /// Gives its columns the headings that they have in an edition. `renamed` is the table's list of
    /// alternative headings, and headings that the table joins by itself need not be in it.
    pub fn follow_headings(&mut self, edition: &Profile, renamed: &[(String, String)]) {
        let pairs = structure::pair_tables(&self.tables, &edition.tables);
        for (table, pair) in edition.tables.iter().zip(pairs) {
            if let Some(known) = pair.and_then(|index| self.tables.get_mut(index)) {
                known.follow_headings(table, renamed);
            }
        }
    }

    /// Takes over the headings and the wording of the next file, if one of the `others` has them.
    pub fn follow_series(&mut self, edition: &Profile, others: &[&Self]) {
        let accepted_tables = || others.iter().flat_map(|other| &other.tables);
        let history_indices = structure::pair_tables(&self.tables, &edition.tables);
        for (table, history_index) in edition.tables.iter().zip(history_indices) {
            let Some(known) = history_index.and_then(|index| self.tables.get_mut(index)) else {
                continue;
            };
            if accepted_tables().any(|other| other.wording == table.wording) {
                known.wording = table.wording;
            }

            let has_headings =
                |history: &TableHistory| structure::check_columns(history, table).is_empty();
            if !has_headings(known) {
                match accepted_tables().find(|other| has_headings(other)) {
                    Some(earlier) => known.return_to(earlier),
                    None => known.take_back_columns(table, &accepted_tables().collect::<Vec<_>>()),
                }
            }

            // Each month has new names, and a few of those are garbled at their source.
            for column in known.columns.iter_mut().filter(|column| column.values.is_full()) {
                column.was_garbled = true;
            }
        }
    }

    /// Like [`Self::check`], for the next file of a series. It has its own period, and its size is
    /// compared with that of all `others`.
    pub fn check_next_file(&self, edition: &Profile, others: &[&Self]) -> Vec<Deviation> {
        let mut deviations = self.check(edition);
        deviations.retain(|deviation| {
            !matches!(deviation.rule, Rule::Period | Rule::Outdated | Rule::Rows)
        });

        if !self.relaxed.contains(&Rule::Rows) {
            let sizes = others.iter().filter_map(|other| Some(other.tables.first()?.rows()));
            let rows = edition.tables.first().map_or(0, |main| main.rows);
            deviations.extend(check_size(rows, sizes.collect()));
            deviations.sort_by_key(|deviation| deviation.rule);
        }
        deviations
    }

    /// Finds that a file of a series has got the rows of the file `name`, whose contract is `other`, so
    /// that sums would count them twice.
    pub fn check_overlap(&self, other: &Self, name: &str, edition: &Profile) -> Option<Deviation> {
        let is_shared = other.last_rows()?.shares_most(&edition.tables.first()?.sketch);
        (is_shared && !self.relaxed.contains(&Rule::Repeats)).then(|| {
            Rule::Repeats.broken(sentence!(
                "Många av raderna finns redan i en annan fil i samma serie, {name}.",
                "Many of the rows are already in another file of the same series, {name}."
            ))
        })
    }

    /// Like [`Self::check_overlap`], for periods that add up, where even a few shared rows count twice.
    #[doc(hidden)]
    pub fn check_shared_rows(
        &self,
        other: &Self,
        name: &str,
        edition: &Profile,
    ) -> Option<Deviation> {
        let is_shared = other.last_rows()?.shares_several(&edition.tables.first()?.sketch);
        (is_shared && !self.relaxed.contains(&Rule::Repeats)).then(|| {
            Rule::Repeats.broken(sentence!(
                "Några av raderna finns redan i {name}, och skulle räknas två gånger.",
                "Some of the rows are already in {name}, and would be counted twice."
            ))
        })
    }

    /// Returns whether the published editions of two files already share most of their rows.
    pub fn overlaps(&self, other: &Self) -> bool {
        self.last_rows().zip(other.last_rows()).is_some_and(|(own, other)| own.shares_most(other))
    }

    /// Returns the position of each file that [overlaps](Self::overlaps) an earlier one, with that
    /// one's position. It takes linear time, since a table may have hundreds of files.
    pub fn overlapping(files: &[Self]) -> Vec<(usize, usize)> {
        let mut last_file_with = BTreeMap::new();
        let mut pairs = Vec::new();
        for (position, file) in files.iter().enumerate() {
            let hashes = file.last_rows().map_or(&[][..], RowSketch::hashes);
            let candidates: BTreeSet<usize> =
                hashes.iter().filter_map(|hash| last_file_with.insert(*hash, position)).collect();

            let is_overlapped =
                |earlier: &usize| files.get(*earlier).is_some_and(|other| file.overlaps(other));
            if let Some(earlier) = candidates.into_iter().find(is_overlapped) {
                pairs.push((position, earlier));
            }
        }
        pairs
    }

    fn last_rows(&self) -> Option<&RowSketch> {
        Some(&self.tables.first()?.editions.first()?.sketch)
    }

    /// Forgets the rows of all editions but the last, which is the first of its own file. The traits
    /// that were accepted in the earlier files stay accepted.
    pub fn begin_next_file(&mut self) {
        self.habits.replaces_periods = false;
        for table in &mut self.tables {
            for earlier in table.editions.split_off(table.editions.len().min(1)) {
                table.earlier_files.add(&earlier);
            }
        }
    }
}

impl TableHistory {
    /// Renames each missing column to the new heading that has the same name in the table.
    fn follow_headings(&mut self, table: &TableProfile, renamed: &[(String, String)]) {
        let table_key = |heading: &str| column_key(name_in_table(heading, renamed));
        let known_names: BTreeSet<_> =
            self.columns.iter().map(|old| fold_name(&old.name)).collect();
        let present_names: BTreeSet<_> =
            table.columns.iter().map(|new| fold_name(&new.name)).collect();
        let new_columns =
            table.columns.iter().filter(|new| !known_names.contains(&fold_name(&new.name)));
        let mut new_headings: BTreeMap<_, _> =
            new_columns.map(|new| (table_key(&new.name), &new.name)).collect();

        for old in
            self.columns.iter_mut().filter(|old| !present_names.contains(&fold_name(&old.name)))
        {
            if let Some(heading) = new_headings.remove(&table_key(&old.name)) {
                old.name.clone_from(heading);
            }
        }
    }

    /// Takes the columns of an earlier file. Those that it has itself, with the same type, keep their
    /// newer history.
    fn return_to(&mut self, earlier: &Self) {
        let own = core::mem::take(&mut self.columns).into_iter();
        let mut own: BTreeMap<_, _> = own.map(|column| (fold_name(&column.name), column)).collect();
        for column in &earlier.columns {
            let newer = own.remove(&fold_name(&column.name)).filter(|it| it.kind == column.kind);
            self.columns.push(newer.unwrap_or_else(|| column.clone()));
        }
    }

    /// Takes back each of a table's new columns that an earlier file has. It takes the place of a
    /// missing column that the earlier file lacks too, as when a misspelt heading is corrected again.
    fn take_back_columns(&mut self, table: &TableProfile, accepted: &[&Self]) {
        for new in table.columns.iter().take(RETURNING_COLUMNS_MAX) {
            if self.columns.iter().any(|old| fold_name(&old.name) == fold_name(&new.name)) {
                continue;
            }
            let in_earlier_file =
                accepted.iter().find_map(|file| Some((file, file.column(&new.name)?)));
            let Some((earlier_file, returning)) = in_earlier_file else { continue };

            // It replaces a missing column that the earlier file lacks too, such as a misspelt one.
            let replaced_name = structure::absent_columns(self, table)
                .find(|old| old.kind == returning.kind && earlier_file.column(&old.name).is_none())
                .map(|old| old.name.clone());
            self.columns.retain(|old| Some(&old.name) != replaced_name.as_ref());
            self.columns.push(returning.clone());
        }
    }

    fn column(&self, name: &str) -> Option<&ColumnHistory> {
        self.columns.iter().find(|column| column.name == name)
    }
}

/// Finds that a file is much smaller than nine in ten of the accepted ones, and about as small as none.
/// A single short file that was accepted therefore lets only files of its own size pass.
fn check_size(rows: usize, mut sizes: Vec<usize>) -> Option<Deviation> {
    sizes.sort_unstable();
    let smallest = *sizes.first()?;
    let first_decile = *sizes.get(sizes.len() / 10)?;
    let usual = *sizes.get(sizes.len() / 2)?;
    let percent_min =
        if sizes.len() < SETTLED_FILES { YOUNG_SIZE_PERCENT_MIN } else { SIZE_PERCENT_MIN };
    let is_far_below =
        |size: usize| rows * 100 < size * percent_min && (rows == 0 || rows + FEW_ROWS < size);
    let resembles_accepted_file =
        sizes.iter().any(|size| !is_far_below(*size) && rows * 2 <= size * 3);

    // Half a month that is not sorted by date has rows on all its days.
    let is_new_low = sizes.len() >= SETTLED_FILES
        && rows * 100 < usual * USUAL_PERCENT_MIN
        && rows * 100 < smallest * SMALLEST_PERCENT_MIN
        && rows + STEADY_ROWS_MIN < smallest;

    let is_unusually_small = is_far_below(first_decile) && !resembles_accepted_file;
    (is_unusually_small || is_new_low).then(|| {
        Rule::Rows.broken(sentence!(
            "Antalet rader har minskat till {rows}, från omkring {usual} i seriens andra filer.",
            "The number of rows has dropped to {rows}, from about {usual} in the other files of its series."
        ))
    })
}
