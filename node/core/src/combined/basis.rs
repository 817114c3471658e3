//! The basis of a query of a combined table, with the doubts that concern its rows.

use std::collections::{BTreeMap, BTreeSet};

use dela_tables::basis::{FileTally, Portion, Repeat, Tally};
use dela_tables::specification::columns::{AGENCY, AGENCY_ID, DATASET, EDITION, FILE, PUBLISHER};
use dela_tables::{Warning, WarningCode};

use super::table::{CombinedTable, IncludedFile};
use super::warnings::{self, ABOUT_ROWS};
use crate::basis::messages::{Doubted, counted, naming};
use crate::basis::{Basis, Dating};

impl CombinedTable {
    /// Returns the included tables that have rows, in the order of a tally.
    pub(crate) fn filled(&self) -> Vec<&IncludedFile> {
        self.sources.iter().filter(|file| file.report.rows > 0).collect()
    }

    /// Describes the rows that a query has met.
    pub(crate) fn basis(&self, mut tally: Tally) -> Basis {
        let files = self.filled();
        tally.files.resize(files.len(), FileTally::default());
        forget_chance_repeats(&files, &mut tally);
        let unchecked = self.keep_identical_rows(&files, &mut tally);

        let publishers: Vec<&str> = files.iter().map(|file| file.publisher()).collect();
        let time = self.specification.definition.time_column();
        let is_by_publisher = tally
            .groups
            .iter()
            .any(|group| Some(&*group.column) != time && self.names_publishers(&group.column));
        let dating =
            Dating { is_by_publisher, ..Dating::new(time.as_slice(), &tally, &self.coverage) };
        let is_dated =
            time.is_some() || self.coverage.values().any(|publisher| publisher.stated.is_some());

        let mut basis = Basis::new(&self.table, &tally, &publishers, is_dated.then_some(&dating));
        basis.warnings.extend(about_snapshots(&files, &tally, &dating));
        for publisher in &mut basis.publishers {
            if publisher.publisher.as_deref().is_some_and(|name| unchecked.contains(name)) {
                publisher.repeated = None;
            }
        }

        basis.warnings.extend(warnings::about_absence(self, &tally.scope));
        basis.warnings.extend(self.about_rows(&files, &tally));
        // Rows that are also in another file may mean that a file is there twice.
        if !tally.files.iter().any(|file| file.repeats.contains_key(&Repeat::AtPublisher)) {
            basis.note_few_repeats(&tally);
        }

        let selected = files.iter().zip(&tally.files).filter(|(_, counts)| counts.selected > 0);
        let mut participants: Vec<_> = selected.map(|(file, _)| &file.participant).collect();
        participants.dedup_by_key(|participant| participant.named);
        basis.warnings.extend(warnings::about_formats(&self.differing, &participants));
        basis.warnings.extend(warnings::about_licences(&participants));
        basis.set_notes_apart()
    }

    /// Keeps only the repeats within a file that are identical in all of the file's own columns. One
    /// that the specification lacks, such as a line number, may tell the others apart. Returns the
    /// publishers for which it is not known how many of the selected rows those are.
    fn keep_identical_rows<'f>(
        &self,
        files: &[&'f IncludedFile],
        tally: &mut Tally,
    ) -> BTreeSet<&'f str> {
        let mut unchecked = BTreeSet::new();
        for ((file, counts), whole) in files.iter().zip(&mut tally.files).zip(&self.tally.files) {
            let Some(selected) = counts.repeats.remove(&Repeat::InFile) else { continue };
            let identical = file.report.identical_rows;
            let alike = whole.repeats.get(&Repeat::InFile).map_or(0, |portion| portion.rows);
            let mut confirmed = selected;
            if !file.report.mapping.unmatched.is_empty() && identical < alike {
                // It is not known which rows they are, so neither this sum nor one with it is stated.
                confirmed.sum = f64::NAN;
                // This many are identical even if all the rows that are not selected are.
                confirmed.rows = identical.saturating_sub(alike.saturating_sub(selected.rows));
                if confirmed.rows == 0 && identical > 0 {
                    unchecked.insert(file.publisher());
                }
            }
            if confirmed.rows > 0 {
                counts.repeats.insert(Repeat::InFile, confirmed);
            }
        }
        unchecked
    }

    /// Returns whether grouping by a column compares publishers, as one with the buyer's name does.
    fn names_publishers(&self, key: &str) -> bool {
        let is_one_value = self.table.field(key).is_some_and(|field| field.distinct() < 2);
        let constant = self
            .sources
            .iter()
            .filter(|file| file.profile.constants.iter().any(|name| name == key));
        if is_one_value {
            return false;
        }

        let is_source_column = [PUBLISHER, AGENCY, AGENCY_ID, DATASET, FILE].contains(&key);
        is_source_column || 2 * constant.count() >= self.sources.len()
    }

    /// Returns the warnings about selected rows that repeat others, or that are in doubtful files.
    fn about_rows(&self, files: &[&IncludedFile], tally: &Tally) -> Vec<Warning> {
        let mut by_code: BTreeMap<WarningCode, BTreeMap<usize, Portion>> = BTreeMap::new();
        for (index, counts) in tally.files.iter().enumerate() {
            let copied = counts.is_copied.then_some((Repeat::Elsewhere, Portion::default()));
            for (kind, portion) in counts.repeats.clone().into_iter().chain(copied) {
                let code = match kind {
                    Repeat::Key => WarningCode::Duplicates,
                    Repeat::Elsewhere => WarningCode::SharedRows,
                    _ => WarningCode::RepeatedRows,
                };
                let total = by_code.entry(code).or_default().entry(index).or_default();
                *total = [*total, portion].into_iter().sum();
            }
        }

        let days =
            tally.scope.days(self.specification.definition.time_column().unwrap_or_default());
        let is_selected = |index: &usize| tally.files[*index].selected > 0;
        for doubt in self.doubts.iter().filter(|doubt| is_selected(&doubt.file)) {
            // A doubt that compares files applies only if the query selects rows from both sides.
            let other = doubt.beside.iter().copied().find(is_selected);
            let lacks_other_file = other.is_none() && !doubt.beside.is_empty();
            if lacks_other_file || doubt.days.intersection(&days).is_empty() {
                continue;
            }

            let mut portion = Portion::default();
            portion.rows = tally.files[doubt.file].selected;
            // Only the rows of the doubtful months count, if the file's rows have dates.
            if doubt.days.is_bounded() && files[doubt.file].days().is_some() {
                let months = files[doubt.file]
                    .profile
                    .dated
                    .iter()
                    .filter(|month| doubt.days.contains(month.days.first));
                let doubtful_rows = months.map(|month| month.rows).fold(0, u64::saturating_add);
                portion.rows = portion.rows.min(doubtful_rows);
            }

            let by_file = by_code.entry(doubt.code).or_default();
            let recorded = by_file.entry(doubt.file).or_default();
            if recorded.rows == 0 {
                *recorded = portion;
            }
            // The other file gets an empty portion, so that the warning names its publisher too.
            by_file.entry(other.unwrap_or(doubt.file)).or_default();
        }

        let warnings = ABOUT_ROWS.into_iter().filter_map(|(code, swedish, english)| {
            let portions = by_code.remove(&code)?.into_iter();
            let doubted: Vec<Doubted<'_>> =
                portions.map(|(index, portion)| (files[index].publisher(), portion)).collect();
            let warning = naming(code, doubted.iter().map(|(name, _)| name), (swedish, english))?;
            Some(counted(warning, &doubted, &self.table, tally))
        });
        warnings.collect()
    }
}

/// Returns a warning if a sum or count adds up a publisher's snapshots of different periods.
fn about_snapshots(files: &[&IncludedFile], tally: &Tally, dating: &Dating<'_>) -> Option<Warning> {
    let is_by_file = tally.groups.iter().any(|group| [FILE, EDITION].contains(&&*group.column));
    if !tally.has_totals || is_by_file || dating.by_time.is_some() {
        return None;
    }

    let mut periods = BTreeMap::<&str, BTreeSet<_>>::new();
    for (file, counts) in files.iter().zip(&tally.files) {
        if counts.selected > 0 && file.is_snapshot() {
            let stated_periods = periods.entry(file.publisher()).or_default();
            stated_periods.extend(file.stated_part().map(|part| part.period));
        }
    }
    naming(
        WarningCode::SumOverPeriods,
        periods.iter().filter(|(_, stated_periods)| stated_periods.len() > 1).map(|(name, _)| name),
        (
            "Varje fil från {} visar läget för en period, men summan eller antalet omfattar flera perioder.",
            "Each file from {} is a snapshot of one period, but the sum or count covers several periods.",
        ),
    )
}

/// Removes the repeats among rows that have too few columns to be told apart.
fn forget_chance_repeats(files: &[&IncludedFile], tally: &mut Tally) {
    let is_most = |file: &IncludedFile, rows: u64| rows > 2 && rows > file.report.rows / 2;
    let is_shared = files.iter().any(|file| {
        let rows = file.equal_rows.elsewhere;
        is_most(file, rows) || file.has_transactions() && rows > 0
    });

    for (file, counts) in files.iter().zip(&mut tally.files) {
        if !file.has_transactions() {
            counts.repeats.remove(&Repeat::InFile);
        }
        if !is_shared {
            counts.repeats.remove(&Repeat::Elsewhere);
            counts.is_copied = false;
        }
    }
}
