//! Derives the days that each publisher covers from the dates of its rows.

use std::collections::BTreeMap;

use dela_tables::basis::{DayRange, DaySet, covered, longest_step};

use super::table::IncludedFile;
use crate::basis::Coverage;

/// With fewer rows in a typical month, a month may be empty by chance.
const ROWS_A_MONTH_MIN: u64 = 8;

/// A month at either end has only stray rows if a typical month has this many times more.
const STRAY_RATIO: u64 = 40;
/// A ledger may pause for this many days in any case.
const HOLIDAYS_MAX: i64 = 6;

/// The first and last day with rows in one month or longer period, and the number of rows.
type Month = (DayRange, u64);

pub(super) fn of_publishers(files: &[IncludedFile]) -> BTreeMap<String, Coverage> {
    let publishers = files.chunk_by(|one, next| one.publisher() == next.publisher());
    publishers.map(|own| (own[0].publisher().to_owned(), of_publisher(own))).collect()
}

fn of_publisher(files: &[IncludedFile]) -> Coverage {
    let mut months: BTreeMap<DayRange, Month> = BTreeMap::new();
    for month in files.iter().flat_map(|file| &file.profile.dated) {
        let (days, rows) = months.entry(month.days.widened(1)).or_insert((month.days, 0));
        *days = days.hull(month.days);
        *rows = rows.saturating_add(month.rows);
    }
    let months: Vec<Month> = months.into_values().collect();
    let typical = typical_rows(&months);
    let is_full = |(_, rows): &Month| *rows > typical / STRAY_RATIO;
    let Some((first, last)) = months.iter().position(is_full).zip(months.iter().rposition(is_full))
    else {
        return Coverage::default();
    };
    let full: Vec<DayRange> = months[first..=last].iter().map(|(days, _)| *days).collect();
    let is_quarterly = full.len() > 1
        && full
            .iter()
            .all(|days| days.length() <= 7 && month_in_quarter(*days) == month_in_quarter(full[0]));
    let extents: DaySet = files.iter().filter_map(IncludedFile::days).collect();
    let continues = |earlier: &DayRange, later: &DayRange| {
        let next = earlier.widened(1).last + 1;
        let is_sparse = typical < ROWS_A_MONTH_MIN && *earlier != earlier.widened(1);
        next >= later.widened(1).first || is_quarterly || is_sparse && extents.contains(next)
    };
    let within_months = files.iter().map(|file| file.profile.longest_step);
    let step = full.chunk_by(continues).map(longest_step).chain(within_months).fold(0, i64::max);
    let runs =
        full.chunk_by(continues).filter_map(|run| run.iter().copied().reduce(DayRange::hull));
    let days: DaySet = runs.map(|run| covered(run, step)).collect();
    let days = days.without(&gaps_between(files, &extents));
    let with_rows = days.ranges().chain(months.iter().map(|(days, _)| *days)).collect();
    Coverage { days, with_rows }
}

/// Returns the pauses between files that are clearly longer than the publisher's usual ones.
/// `extents` has the days from each file's first row to its last.
fn gaps_between(files: &[IncludedFile], extents: &DaySet) -> DaySet {
    let within_file = |file: &IncludedFile| {
        let months: Vec<DayRange> = file.profile.dated.iter().map(|month| month.days).collect();
        longest_step(&months).max(file.profile.longest_step)
    };
    let step = files.iter().map(within_file).fold(0, i64::max);
    let pauses = extents.holes();
    let mut lengths: Vec<i64> = pauses.ranges().map(DayRange::length).collect();
    lengths.sort_unstable();
    lengths.pop();
    let usual = lengths.get(lengths.len() / 2).map_or(step, |median| step.max(*median));
    let longest = (usual + usual / 2).max(HOLIDAYS_MAX);
    // Files with a single date say nothing about the days that they cover.
    pauses.ranges().filter(|pause| step > 0 && pause.length() > longest).collect()
}

fn month_in_quarter(days: DayRange) -> i64 {
    (days.widened(1).first - days.widened(3).first) / 28
}

/// Returns the number of rows in the month of the median row, which stray months do not affect.
fn typical_rows(months: &[Month]) -> u64 {
    let mut counts: Vec<u64> = months.iter().map(|(_, rows)| *rows).collect();
    counts.sort_unstable();
    let mut left = counts.iter().copied().fold(0, u64::saturating_add) / 2;
    let median = counts.into_iter().find(|count| {
        left = left.saturating_sub(*count);
        left == 0
    });
    median.unwrap_or_default()
}
