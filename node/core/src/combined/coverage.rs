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
        coverage.insert(publisher, with_stated(estimated(&others), &dated, missing));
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
    BTreeMap::from([(String::new(), with_stated(estimated(&others), &dated, missing))])
}

/// Adds the files that have stated periods to the coverage of the others.
fn with_stated(others: Coverage, files: &[&IncludedFile], missing: &[MissingData]) -> Coverage {
    if files.is_empty() {
        return others;
    }
    let stated = files.iter().filter_map(|file| file.stated_part()).map(|part| part.covered);
    let days: DaySet = stated.chain(others.days.ranges()).collect();

    let mut by_table = BTreeMap::<_, Vec<&IncludedFile>>::new();
    for file in files {
        by_table.entry(file.calendar.as_ref().map(Arc::as_ptr)).or_default().push(file);
    }

    let mut partial = Vec::new();
    let mut expected: Vec<DayRange> = days.ranges().collect();
    for calendar in by_table.values().filter_map(|table_files| calendar_of(table_files, missing)) {
        let covered = calendar.covered_days();
        let periods = calendar.periods().into_iter();
        let begun = periods.filter(|period| period.state != PeriodState::Missing);
        let begun: DaySet = begun.map(|period| period.days).collect();
        partial.extend(begun.without(&covered).without(&others.days).ranges());
        expected.extend(begun.ranges());
    }

    let gaps = StatedGaps {
        missing: DaySet::from_iter(expected).holes(),
        partial: DaySet::from_iter(partial),
    };
    let with_rows = days.ranges().chain(others.with_rows.ranges()).collect();
    Coverage { days, with_rows, stated: Some(gaps) }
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
fn estimated(files: &[&IncludedFile]) -> Coverage {
    let mut months: BTreeMap<DayRange, DatedMonth> = BTreeMap::new();
    for month in files.iter().flat_map(|file| &file.profile.dated) {
        let (days, rows) = months.entry(month.days.widened(1)).or_insert((month.days, 0));
        *days = days.hull(month.days);
        *rows = rows.saturating_add(month.rows);
    }
    let months: Vec<DatedMonth> = months.into_values().collect();

    // A month at either end with far fewer rows than usual holds stray dates, and is not covered.
    let typical = typical_rows(&months);
    let is_full = |(_, rows): &DatedMonth| *rows > typical / STRAY_RATIO;
    let first = months.iter().position(is_full);
    let last = months.iter().rposition(is_full);
    let (Some(first), Some(last)) = (first, last) else { return Coverage::default() };
    let full = &months[first..=last];

    let is_quarterly = recurs_every(3, full);
    let extents: DaySet = files.iter().filter_map(|file| file.days()).collect();
    let holes = full.iter().zip(&full[1..]).filter_map(|((earlier, _), (later, _))| {
        let hole = DayRange::new(earlier.widened(1).last + 1, later.widened(1).first - 1);
        // An empty month is no gap if the data is quarterly, or so sparse that it may have had no
        // rows.
        let is_sparse = typical < ROWS_A_MONTH_MIN && *earlier != earlier.widened(1);
        let may_be_chance = is_quarterly || (is_sparse && extents.contains(hole.first));
        (!may_be_chance).then_some(hole)
    });

    let days = DaySet::from_iter(days_covered(full)).without(&holes.collect());
    let with_rows = days.ranges().chain(months.iter().map(|(days, _)| *days)).collect();
    Coverage { days, with_rows, stated: None }
}

/// Returns the number of rows in the month of the median row, which stray months do not affect.
fn typical_rows(months: &[DatedMonth]) -> u64 {
    let mut counts: Vec<u64> = months.iter().map(|(_, rows)| *rows).collect();
    counts.sort_unstable();

    let mut rows_to_middle = counts.iter().copied().fold(0, u64::saturating_add) / 2;
    let median = counts.into_iter().find(|count| {
        rows_to_middle = rows_to_middle.saturating_sub(*count);
        rows_to_middle == 0
    });
    median.unwrap_or_default()
}
