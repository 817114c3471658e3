//! The basis of a query of a multi-file table whose periods are stated.
//!
//! Invariant: its days and its warnings about periods follow from the calendar. The dates in the rows
//! only decide which columns select periods, so a stray date neither hides a gap nor causes a warning.

use std::borrow::Cow;
use std::collections::BTreeMap;

use dela_tables::basis::{DayRange, DaySet, Tally};
use dela_tables::{Field, Kind, Period, QueryError, Warning};

use super::coverage;
use super::table::{CombinedTable, IncludedFile};
use crate::basis::{Basis, Coverage, Dating, StatedGaps};

/// A date follows the calendar also if it is up to this many days before its file's period, as the
/// date of an invoice is before its payment.
const LAG_DAYS_MAX: i64 = 92;

/// The most columns that are compared with the calendar. Each takes one pass over the rows.
const COMPARED_MAX: usize = 16;

impl CombinedTable {
    /// Returns the gaps in a multi-file table's calendar, if it has one.
    fn stated_gaps(&self) -> Option<&StatedGaps> {
        self.coverage.get("")?.stated.as_ref()
    }

    /// Returns the warnings about the calendar's gaps, for a list of all rows.
    pub(super) fn about_all_periods(&self) -> Vec<Warning> {
        let dating = Dating::new(&[], &self.tally, &self.coverage);
        dating.warnings(&self.tally, &dating.periods([""].into_iter()))
    }

    /// Returns the basis of a query and the days that it selects, if the table's periods are stated. It
    /// reads the disk.
    pub(super) fn stated_basis(
        &self,
        tally: &Tally,
    ) -> Result<Option<(Basis, DaySet)>, QueryError> {
        let Some(gaps) = self.stated_gaps() else { return Ok(None) };
        let uses_time = self
            .table
            .fields()
            .iter()
            .any(|field| field.is_time() && tally.columns.contains(field.key()));
        let period_columns = if uses_time { self.period_columns()? } else { &[] };
        let period_columns: Vec<&str> = period_columns.iter().map(String::as_str).collect();

        let coverage = self.admitted_coverage(gaps, tally);
        let mut dating = Dating::new(&period_columns, tally, &coverage);
        if let Some(group) = &mut dating.by_time
            && self.table.field(&group.column).is_some_and(has_years)
        {
            group.period = Some(Period::Year);
        }
        Ok(Some((Basis::of_calendar(&self.table, tally, &dating), dating.selected)))
    }

    /// Returns the coverage of the files that the query's conditions on whole files admit. `gaps` are
    /// those of all files.
    fn admitted_coverage(
        &self,
        gaps: &StatedGaps,
        tally: &Tally,
    ) -> Cow<'_, BTreeMap<String, Coverage>> {
        if !tally.files.iter().any(|file| file.is_ruled_out) {
            return Cow::Borrowed(&self.coverage);
        }
        let files = self.files_with_rows().into_iter().zip(&tally.files);
        let admitted = files.filter(|(_, counts)| !counts.is_ruled_out).map(|(file, _)| file);
        let mut coverage = coverage::of_parts(admitted, &[]);

        // A period is not missing because the query has left out its file.
        for admitted_gaps in coverage.values_mut().filter_map(|coverage| coverage.stated.as_mut()) {
            let is_gap = |hole: &DayRange| DaySet::from(*hole).without(&gaps.missing).is_empty();
            admitted_gaps.missing = admitted_gaps.missing.ranges().filter(is_gap).collect();
            admitted_gaps.partial = admitted_gaps.partial.intersection(&gaps.partial);
        }
        Cow::Owned(coverage)
    }

    /// Returns the columns whose values are mostly in their file's period. A date of birth is not one
    /// of them. The first call reads the table.
    fn period_columns(&self) -> Result<&[String], QueryError> {
        if let Some(known) = self.period_columns.get() {
            return Ok(known);
        }

        let fields = self.table.fields();
        let mut columns = Vec::new();
        if let Some(labels) = fields.iter().find(|field| field.names_snapshots()) {
            // A filter on a text admits files instead of days.
            if labels.column().kind() != Kind::Text {
                columns.push(labels.key().to_owned());
            }
        } else {
            for field in fields.iter().filter(|field| field.is_time()).take(COMPARED_MAX) {
                if self.follows_calendar(field)? {
                    columns.push(field.key().to_owned());
                }
            }
        }
        Ok(self.period_columns.get_or_init(|| columns))
    }

    /// Returns whether most values of a column fall within the stated periods of their files, or
    /// shortly before them.
    fn follows_calendar(&self, field: &Field) -> Result<bool, QueryError> {
        let files = self.files_with_rows();
        let days_by_file: Vec<DaySet> =
            files.iter().map(|file| expected_days(file, field)).collect();
        let rows_in_period = self.table.rows_in_days(field.key(), &days_by_file)?.count();
        Ok(2 * rows_in_period > self.table.rows_with_value(field.key())?)
    }
}

/// Returns the days that a file's values in a time column are on, if those follow its stated period.
fn expected_days(file: &IncludedFile, field: &Field) -> DaySet {
    let Some(part) = file.stated_part() else { return DayRange::ALL.into() };
    // A column that has no dates has whole years.
    let months = if field.column().kind() == Kind::Date { 1 } else { 12 };
    DayRange::new(part.period.first - LAG_DAYS_MAX, part.period.last).widened(months).into()
}

/// Returns whether a column of the files has the years of their rows.
fn has_years(field: &Field) -> bool {
    field.column().kind() == Kind::Number && !field.names_snapshots()
}
