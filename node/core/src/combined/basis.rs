//! The basis of a query of a combined table, with the doubts that concern its rows.

use std::collections::{BTreeMap, BTreeSet};

use dela_tables::basis::{FileTally, Portion, Repeat, Tally};
use dela_tables::specification::columns::{AGENCY, AGENCY_ID, DATASET, EDITION, FILE, PUBLISHER};
use dela_tables::{Warning, WarningCode};

use super::doubts::Doubt;
use super::table::{CombinedTable, IncludedFile};
use super::warnings::{self, ABOUT_ROWS};
use crate::basis::messages::{Doubted, warning_naming, with_row_count};
use crate::basis::{Basis, Dating};
use crate::query::specifications::Participant;

impl CombinedTable {
    /// Returns the included tables that have rows, in the order of a tally.
    pub(crate) fn files_with_rows(&self) -> Vec<&IncludedFile> {
        self.sources.iter().filter(|file| file.report.rows > 0).collect()
    }

    /// Describes the rows that a query has met.
    pub(crate) fn basis(&self, mut tally: Tally) -> Basis {
        let files = self.files_with_rows();
        tally.files.resize(files.len(), FileTally::default());
        forget_chance_repeats(&files, &mut tally);
        let unchecked_publishers = self.keep_identical_rows(&files, &mut tally);

        let publishers: Vec<&str> = files.iter().map(|file| file.publisher()).collect();
        let time_column = self.specification.definition.time_column();
        let dating = Dating {
            is_by_publisher: self.groups_by_publisher(&tally, time_column),
            ..Dating::new(time_column.as_slice(), &tally, &self.coverage)
        };
        let is_dated = time_column.is_some() || self.has_stated_periods();
        let mut basis = Basis::new(&self.table, &tally, &publishers, is_dated.then_some(&dating));

        // The number of repeated rows is unknown for these publishers, so it is not stated.
        for publisher in &mut basis.publishers {
            if publisher
                .publisher
                .as_deref()
                .is_some_and(|name| unchecked_publishers.contains(name))
            {
                publisher.repeated = None;
            }
        }

        basis.warnings.extend(snapshot_sum_warning(&files, &tally, &dating));
        basis.warnings.extend(warnings::about_absence(self, &tally.scope));
        basis.warnings.extend(self.row_warnings(&files, &tally));
        // Rows that are also in another file may mean that a file is there twice.
        let has_repeats_across_files =
            tally.files.iter().any(|file| file.repeats.contains_key(&Repeat::AtPublisher));
        if !has_repeats_across_files {
            basis.note_few_repeats(&tally);
        }

        let participants = selected_participants(&files, &tally);
        basis.warnings.extend(warnings::about_formats(&self.differing, &participants));
        basis.warnings.extend(warnings::about_licences(&participants));
        basis.set_notes_apart()
    }

    fn groups_by_publisher(&self, tally: &Tally, time_column: Option<&str>) -> bool {
        let mut columns = tally.groups.iter().map(|group| &*group.column);
        columns
            .any(|column| Some(column) != time_column && self.column_identifies_publisher(column))
    }

    fn has_stated_periods(&self) -> bool {
        self.coverage.values().any(|publisher| publisher.stated.is_some())
    }

    /// Keeps only the repeats within a file that are identical in all of the file's own columns. One
    /// that the specification lacks, such as a line number, may tell the others apart. Returns the
    /// publishers for which it is not known how many of the selected rows those are.
    fn keep_identical_rows<'f>(
        &self,
        files: &[&'f IncludedFile],
        tally: &mut Tally,
    ) -> BTreeSet<&'f str> {
        let mut unchecked_publishers = BTreeSet::new();
        for ((file, counts), unfiltered) in
            files.iter().zip(&mut tally.files).zip(&self.tally.files)
        {
            let Some(mut repeats) = counts.repeats.remove(&Repeat::InFile) else { continue };
            let identical_rows = file.report.identical_rows;
            let repeated_rows =
                unfiltered.repeats.get(&Repeat::InFile).map_or(0, |portion| portion.rows);

            // Rows that are equal in this table may differ in a column that only the file has.
            let has_extra_columns = !file.report.mapping.unmatched.is_empty();
            if has_extra_columns && identical_rows < repeated_rows {
                // It is not known which rows they are, so neither this sum nor one with it is stated.
                repeats.sum = f64::NAN;
                // This many are identical even if all the rows that are not selected are.
                let unselected_rows = repeated_rows.saturating_sub(repeats.rows);
                repeats.rows = identical_rows.saturating_sub(unselected_rows);
                if repeats.rows == 0 && identical_rows > 0 {
                    unchecked_publishers.insert(file.publisher());
                }
            }
            if repeats.rows > 0 {
                counts.repeats.insert(Repeat::InFile, repeats);
            }
        }
        unchecked_publishers
    }

    /// Returns whether grouping by a column compares publishers, as one with the buyer's name does.
    fn column_identifies_publisher(&self, key: &str) -> bool {
        let has_one_value = self.table.field(key).is_some_and(|field| field.distinct() < 2);
        if has_one_value {
            return false;
        }
        if [PUBLISHER, AGENCY, AGENCY_ID, DATASET, FILE].contains(&key) {
            return true;
        }

        // A column such as the buyer's name has one value in each file, for half of the files or more.
        let is_constant_in =
            |file: &&IncludedFile| file.profile.constants.iter().any(|name| name == key);
        let constant_files = self.sources.iter().filter(is_constant_in).count();
        2 * constant_files >= self.sources.len()
    }

    /// Returns the warnings about selected rows that repeat others, or that are in doubtful files.
    fn row_warnings(&self, files: &[&IncludedFile], tally: &Tally) -> Vec<Warning> {
        let mut by_code = repeated_portions(tally);
        self.add_doubted_portions(&mut by_code, files, tally);

        let mut warnings = Vec::new();
        for (code, swedish, english) in ABOUT_ROWS {
            let Some(by_file) = by_code.remove(&code) else { continue };
            let doubted: Vec<Doubted<'_>> = by_file
                .into_iter()
                .map(|(index, portion)| (files[index].publisher(), portion))
                .collect();
            let publishers = doubted.iter().map(|(publisher, _)| publisher);
            if let Some(warning) = warning_naming(code, publishers, (swedish, english)) {
                warnings.push(with_row_count(warning, &doubted, &self.table, tally));
            }
        }
        warnings
    }

    /// Adds the selected rows of each file that a doubt applies to.
    fn add_doubted_portions(
        &self,
        by_code: &mut PortionsByCode,
        files: &[&IncludedFile],
        tally: &Tally,
    ) {
        let time_column = self.specification.definition.time_column().unwrap_or_default();
        let selected_days = tally.scope.days(time_column);
        let is_selected = |index: &usize| tally.files[*index].selected > 0;

        for doubt in self.doubts.iter().filter(|doubt| is_selected(&doubt.file)) {
            // A doubt that compares files applies only if the query selects rows from both sides.
            let other_file = doubt.beside.iter().copied().find(is_selected);
            let lacks_other_file = other_file.is_none() && !doubt.beside.is_empty();
            if lacks_other_file || doubt.days.intersection(&selected_days).is_empty() {
                continue;
            }

            let by_file = by_code.entry(doubt.code).or_default();
            let portion = by_file.entry(doubt.file).or_default();
            if portion.rows == 0 {
                *portion =
                    doubted_portion(doubt, files[doubt.file], tally.files[doubt.file].selected);
            }
            // The other file gets an empty portion, so that the warning names its publisher too.
            if let Some(other_file) = other_file {
                by_file.entry(other_file).or_default();
            }
        }
    }
}

/// The selected rows that each warning concerns, by the index of their file.
type PortionsByCode = BTreeMap<WarningCode, BTreeMap<usize, Portion>>;

/// Returns the selected rows that repeat others.
fn repeated_portions(tally: &Tally) -> PortionsByCode {
    let mut by_code = PortionsByCode::new();
    for (index, counts) in tally.files.iter().enumerate() {
        // The file that another has copied is named too, with no rows of its own.
        let original = counts.is_copied.then_some((Repeat::Elsewhere, Portion::default()));
        for (kind, portion) in counts.repeats.clone().into_iter().chain(original) {
            let code = match kind {
                Repeat::Key => WarningCode::Duplicates,
                Repeat::Elsewhere => WarningCode::SharedRows,
                _ => WarningCode::RepeatedRows,
            };
            let total = by_code.entry(code).or_default().entry(index).or_default();
            *total = [*total, portion].into_iter().sum();
        }
    }
    by_code
}

fn doubted_portion(doubt: &Doubt, file: &IncludedFile, selected_rows: u64) -> Portion {
    let mut portion = Portion::default();
    portion.rows = selected_rows;
    // Only the rows of the doubtful months count, if the file's rows have dates.
    if doubt.days.is_bounded() && file.days().is_some() {
        let months = file.profile.dated.iter();
        let doubtful_months = months.filter(|month| doubt.days.contains(month.days.first));
        let doubtful_rows = doubtful_months.map(|month| month.rows).fold(0, u64::saturating_add);
        portion.rows = selected_rows.min(doubtful_rows);
    }
    portion
}

/// Returns the datasets that have selected rows.
fn selected_participants<'f>(files: &[&'f IncludedFile], tally: &Tally) -> Vec<&'f Participant> {
    let selected = files.iter().zip(&tally.files).filter(|(_, counts)| counts.selected > 0);
    let mut participants: Vec<_> = selected.map(|(file, _)| &file.participant).collect();
    participants.dedup_by_key(|participant| participant.named);
    participants
}

/// Returns a warning if a sum or count adds up a publisher's snapshots of different periods.
fn snapshot_sum_warning(
    files: &[&IncludedFile],
    tally: &Tally,
    dating: &Dating<'_>,
) -> Option<Warning> {
    let is_by_file = tally.groups.iter().any(|group| [FILE, EDITION].contains(&&*group.column));
    let separates_periods = is_by_file || dating.by_time.is_some();
    if !tally.has_totals || separates_periods {
        return None;
    }

    let mut periods_by_publisher = BTreeMap::<&str, BTreeSet<_>>::new();
    for (file, counts) in files.iter().zip(&tally.files) {
        if counts.selected > 0 && file.is_snapshot() {
            let stated_periods = periods_by_publisher.entry(file.publisher()).or_default();
            stated_periods.extend(file.stated_part().map(|part| part.period));
        }
    }
    periods_by_publisher.retain(|_, stated_periods| stated_periods.len() > 1);
    warning_naming(
        WarningCode::SumOverPeriods,
        periods_by_publisher.keys(),
        (
            "Varje fil från {} visar läget för en period, men summan eller antalet omfattar flera perioder.",
            "Each file from {} is a snapshot of one period, but the sum or count covers several periods.",
        ),
    )
}

/// Removes the repeats among rows that have too few columns to be told apart.
fn forget_chance_repeats(files: &[&IncludedFile], tally: &mut Tally) {
    let publishers_share_rows = files.iter().any(|file| copies_other_publisher(file));
    for (file, counts) in files.iter().zip(&mut tally.files) {
        if !file.has_transactions() {
            counts.repeats.remove(&Repeat::InFile);
        }
        if !publishers_share_rows {
            counts.repeats.remove(&Repeat::Elsewhere);
            counts.is_copied = false;
        }
    }
}

/// Returns whether a file has more of another publisher's rows than chance explains.
fn copies_other_publisher(file: &IncludedFile) -> bool {
    let shared_rows = file.equal_rows.elsewhere;
    let is_mostly_shared = shared_rows > 2 && shared_rows > file.report.rows / 2;
    is_mostly_shared || (file.has_transactions() && shared_rows > 0)
}
