//! Derives the days that each publisher covers: from the stated periods of its files, and otherwise from
//! the dates of their rows.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dela_tables::basis::{
    DatedMonth, DayRange, DaySet, ROWS_A_MONTH_MIN, days_covered, recurs_every,
};

use super::table::{IncludedFile, MissingData};
use crate::basis::{Coverage, StatedGaps};
use crate::query::calendar::{Calendar, PeriodState};

/// A month at either end has only stray rows if a typical month has this many times more.
const STRAY_RATIO: u64 = 40;

/// Returns the coverage of each publisher in a specification's table. The periods of snapshots say
/// nothing about its dates.
pub(super) fn of_publishers(
    files: &[IncludedFile],
    missing: &[MissingData],
) -> BTreeMap<String, Coverage> {
    let mut coverage = BTreeMap::new();
    for publisher_files in files.chunk_by(|file, next| file.publisher() == next.publisher()) {
        let (dated, others): (Vec<_>, Vec<_>) = publisher_files
            .iter()
            .partition(|file| file.stated_part().is_some() && !file.is_snapshot());
        let publisher = publisher_files[0].publisher().to_owned();
        coverage
            .insert(publisher, with_stated_periods(estimate_from_dates(&others), &dated, missing));
    }
    coverage
}

/// Returns the coverage of some files of a multi-file table. Its one publisher has no name.
pub(super) fn of_parts<'f>(
    files: impl IntoIterator<Item = &'f IncludedFile>,
    missing: &[MissingData],
) -> BTreeMap<String, Coverage> {
    let (dated, others): (Vec<_>, Vec<_>) =
        files.into_iter().partition(|file| file.stated_part().is_some());
    BTreeMap::from([(
        String::new(),
        with_stated_periods(estimate_from_dates(&others), &dated, missing),
    )])
}

/// Adds the files that have stated periods to the coverage of the others.
fn with_stated_periods(
    estimated: Coverage,
    files: &[&IncludedFile],
    missing: &[MissingData],
) -> Coverage {
    if files.is_empty() {
        return estimated;
    }
    let stated_days = files.iter().filter_map(|file| file.stated_part()).map(|part| part.covered);
    let days: DaySet = stated_days.chain(estimated.days.ranges()).collect();

    let mut partial_days = Vec::new();
    let mut expected_days: Vec<DayRange> = days.ranges().collect();
    for calendar in calendars_of(files, missing) {
        let begun_days = days_of_begun_periods(&calendar);
        let uncovered_days = begun_days.without(&calendar.covered_days()).without(&estimated.days);
        partial_days.extend(uncovered_days.ranges());
        expected_days.extend(begun_days.ranges());
    }

    let gaps = StatedGaps {
        missing: DaySet::from_iter(expected_days).holes(),
        partial: DaySet::from_iter(partial_days),
    };
    let with_rows = days.ranges().chain(estimated.with_rows.ranges()).collect();
    Coverage { days, with_rows, stated: Some(gaps) }
}

/// Returns all days of the periods that have a file, even if that covers only some of them.
fn days_of_begun_periods(calendar: &Calendar) -> DaySet {
    let begun =
        calendar.periods().into_iter().filter(|period| period.state != PeriodState::Missing);
    begun.map(|period| period.days).collect()
}

/// Returns the calendar of each table that some of the files are parts of.
fn calendars_of(files: &[&IncludedFile], missing: &[MissingData]) -> Vec<Calendar> {
    // The parts of one table share one allocation of its calendar.
    let mut files_by_table = BTreeMap::<_, Vec<&IncludedFile>>::new();
    for file in files {
        files_by_table.entry(file.calendar.as_ref().map(Arc::as_ptr)).or_default().push(file);
    }
    files_by_table.values().filter_map(|table_files| calendar_of(table_files, missing)).collect()
}

/// Returns the calendar of some files of one table. It also keeps those that could not be fetched or
/// read, because another warning names them.
fn calendar_of(files: &[&IncludedFile], missing: &[MissingData]) -> Option<Calendar> {
    let first = files.first()?;
    let missing_in_dataset =
        missing.iter().filter(|absent| absent.participant.named == first.participant.named);
    let missing_names = missing_in_dataset.filter_map(|absent| absent.file.as_ref());
    let names: BTreeSet<&String> =
        files.iter().map(|file| &file.file).chain(missing_names).collect();

    let mut calendar = Calendar::clone(first.calendar.as_ref()?);
    calendar.parts.retain(|part| names.contains(&part.file));
    Some(calendar)
}

/// Estimates the days from the dates. Only whole months are gaps.
fn estimate_from_dates(files: &[&IncludedFile]) -> Coverage {
    let months = merged_months(files);

    // A month at either end with far fewer rows than usual holds stray dates, and is not covered.
    let typical_rows = typical_rows(&months);
    let is_full = |(_, rows): &DatedMonth| *rows > typical_rows / STRAY_RATIO;
    let first = months.iter().position(is_full);
    let last = months.iter().rposition(is_full);
    let (Some(first), Some(last)) = (first, last) else { return Coverage::default() };
    let covered_months = &months[first..=last];

    let gaps = gaps_between(covered_months, typical_rows, files);
    let days = DaySet::from_iter(days_covered(covered_months)).without(&gaps);
    let with_rows = days.ranges().chain(months.iter().map(|(days, _)| *days)).collect();
    Coverage { days, with_rows, stated: None }
}

/// Returns the days and the number of rows in each month, of all files together.
fn merged_months(files: &[&IncludedFile]) -> Vec<DatedMonth> {
    let mut months: BTreeMap<DayRange, DatedMonth> = BTreeMap::new();
    for month in files.iter().flat_map(|file| &file.profile.dated) {
        let calendar_month = month.days.widened(1);
        let (days, rows) = months.entry(calendar_month).or_insert((month.days, 0));
        *days = days.hull(month.days);
        *rows = rows.saturating_add(month.rows);
    }
    months.into_values().collect()
}

/// Returns the empty months between `months` that probably lack rows.
fn gaps_between(months: &[DatedMonth], typical_rows: u64, files: &[&IncludedFile]) -> DaySet {
    let is_quarterly = recurs_every(3, months);
    let file_extents: DaySet = files.iter().filter_map(|file| file.days()).collect();

    let mut gaps = Vec::new();
    for [(earlier_days, _), (later_days, _)] in months.array_windows() {
        let earlier_month = earlier_days.widened(1);
        let later_month = later_days.widened(1);
        let between = DayRange::new(earlier_month.last + 1, later_month.first - 1);

        // An empty month is no gap if the data is quarterly, or so sparse that it may have had no rows.
        let is_sparse = typical_rows < ROWS_A_MONTH_MIN && *earlier_days != earlier_month;
        let may_be_chance = is_quarterly || (is_sparse && file_extents.contains(between.first));
        if !may_be_chance {
            gaps.push(between);
        }
    }
    DaySet::from_iter(gaps)
}

/// Returns the number of rows in the month of the median row, which stray months do not affect.
fn typical_rows(months: &[DatedMonth]) -> u64 {
    let mut rows_by_month: Vec<u64> = months.iter().map(|(_, rows)| *rows).collect();
    rows_by_month.sort_unstable();

    let all_rows = rows_by_month.iter().copied().fold(0, u64::saturating_add);
    let mut rows_to_median = all_rows / 2;
    for rows in rows_by_month {
        if rows >= rows_to_median {
            return rows;
        }
        rows_to_median -= rows;
    }
    0
}
