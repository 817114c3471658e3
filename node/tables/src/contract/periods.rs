//! The period that a table covers, and how it moves from one edition to the next.

use serde::{Deserialize, Serialize};

use super::history::{RECENT, TableHistory};
use super::profile::TableProfile;
use super::{Deviation, Rule};
use crate::store::scan::Cells;
use crate::text::date::{self, DAY, year_month_day};
use crate::text::kind::Kind;
use crate::text::period::year;
use crate::text::sentence::sentence;

/// A new year's ledger can begin with invoices that are this many days old.
const LATE_ENTRY_DAYS: i64 = 45;

/// A table that moves on by fewer days than this is a snapshot, which is meant to be replaced.
const PERIOD_DAYS_MIN: i64 = 14;

/// The dates in one column, in days since 1970.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Period {
    column: String,
    /// The first decile, the median and the last decile, which a few stray dates do not move.
    pub(super) early: i64,
    pub(super) middle: i64,
    pub(super) late: i64,
    pub(super) last: i64,
    /// Whether every row has the same day, which is then the date of the export.
    pub(super) is_snapshot: bool,
}

/// Returns the period of a column of dates or years, from the sorted codes of some rows.
pub(super) fn measure(cells: &Cells<'_>, name: &str, codes: &[u32]) -> Option<Period> {
    let column = cells.column;
    if !cells.field()?.facts.is_time {
        return None;
    }

    let span = |code: u32| date::span(&cells.text(code), column.writing.month_first);
    let day = |code: u32| match span(code) {
        Some(span) if column.kind == Kind::Date => Some(span.start.div_euclid(DAY)),
        _ => date::days(year(&cells.text(code))?, 1, 1),
    };
    let decile = |number: usize| day(*codes.get(codes.len() * number / 10)?);
    let last = day(column.ranked.checked_sub(1)?)?;
    Some(Period {
        column: name.to_owned(),
        early: decile(1)?,
        middle: decile(5)?,
        late: decile(9)?,
        last,
        is_snapshot: day(0)? == last && span(0).is_some_and(|span| span.length <= DAY),
    })
}

/// Chooses the column that dates the rows: the first one whose dates vary.
pub(super) fn choose(periods: Vec<Period>) -> Option<Period> {
    periods.into_iter().min_by_key(|period| period.early == period.last)
}

pub(super) fn day_text(day: i64) -> String {
    let (year, month, day) = year_month_day(day);
    format!("{year}-{month:02}-{day:02}")
}

/// Returns the periods of the last edition and of a new one, if the same column has both.
fn old_and_new_period<'a>(
    known: &'a TableHistory,
    table: &'a TableProfile,
) -> Option<(&'a Period, &'a Period)> {
    let periods = known.editions.first()?.period.as_ref().zip(table.period.as_ref());
    periods.filter(|(old, new)| old.column == new.column)
}

/// How often a table begins again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Restart {
    Monthly,
    Yearly,
}

impl Restart {
    /// Returns the Swedish and English words for the new period.
    pub(super) const fn words(self) -> (&'static str, &'static str) {
        match self {
            Self::Monthly => ("en ny månad", "a new month"),
            Self::Yearly => ("ett nytt år", "a new year"),
        }
    }
}

/// Finds that a table has dropped the rows of the last month or year, and begun the next.
pub(super) fn restart(known: &TableHistory, table: &TableProfile) -> Option<Restart> {
    let last = known.editions.first().filter(|last| table.rows * 2 < last.rows)?;
    match (&last.period, &table.period) {
        (Some(old), Some(new)) => {
            restart_by_dates(old, new, || table.sketch.intersects(&last.sketch))
        }
        _ => restart_by_calendar(known, table.day),
    }
}

fn year_of(day: i64) -> i64 {
    year_month_day(day).0
}

/// Returns the month of a day, from 1 to 12.
fn month_in_year(day: i64) -> i64 {
    year_month_day(day).1
}

fn restart_by_dates(old: &Period, new: &Period, shares_rows: impl Fn() -> bool) -> Option<Restart> {
    let month_number = |day: i64| 12 * year_of(day) + month_in_year(day);
    let was_one_month = month_number(old.early) == month_number(old.late);
    if was_one_month && month_number(new.middle) == month_number(old.middle) + 1 {
        return Some(Restart::Monthly);
    }

    let is_new_year = year_of(new.middle) > year_of(old.middle) && month_in_year(new.middle) <= 3;
    // The end of the old ledger has such dates too, but its rows are not new.
    let has_late_entries = month_in_year(new.middle) == 12
        && year_of(new.late) > year_of(new.middle)
        && !shares_rows();
    let follows_old = new.middle >= old.late - LATE_ENTRY_DAYS;
    ((is_new_year || has_late_entries) && follows_old).then_some(Restart::Yearly)
}

/// Without dates, as in an empty table, the evidence is the calendar and the growth before.
fn restart_by_calendar(known: &TableHistory, today: i64) -> Option<Restart> {
    // The newest edition is first.
    let row_counts: Vec<usize> =
        known.editions.iter().take(RECENT).map(|edition| edition.rows).collect();
    let has_grown = row_counts.len() > 2
        && row_counts.is_sorted_by(|later, earlier| later >= earlier)
        && row_counts.first() > row_counts.last();

    let last_restart = known.editions.iter().find(|edition| edition.is_restart);
    let is_due = month_in_year(today) == 1
        && last_restart.is_none_or(|last| year_of(last.day) < year_of(today));
    (has_grown && is_due).then_some(Restart::Yearly)
}

/// Finds that a later period has taken the place of the published one, as April's file does March's.
pub(super) fn check_replacement(known: &TableHistory, table: &TableProfile) -> Option<Deviation> {
    let (old, new) = old_and_new_period(known, table)?;
    let is_replaced = new.early > old.late
        && new.middle - old.middle >= PERIOD_DAYS_MIN
        // A young ledger can grow tenfold and still have its first rows.
        && table.rows < known.rows().saturating_mul(5);
    if !is_replaced || old.is_snapshot {
        return None;
    }
    let name = &new.column;
    let day = day_text(old.last);
    Some(Rule::Period.broken(sentence!(
        "Filen gäller en senare period, och ersätter raderna med ”{name}” till och med {day}.",
        "The file covers a later period, and replaces the rows with “{name}” up to {day}."
    )))
}

/// Finds that the newest date has gone back, in a table where that is not just a deleted row.
pub(super) fn check_newest(known: &TableHistory, table: &TableProfile) -> Option<Deviation> {
    let (old, new) = old_and_new_period(known, table).filter(|(old, new)| new.last < old.last)?;
    let periods = known.editions.iter().take(RECENT).filter_map(|edition| edition.period.as_ref());
    // This has the newest date of each recent edition, the last edition first.
    let newest_dates: Vec<i64> = periods.map(|period| period.last).collect();

    let has_moved_steadily =
        newest_dates.len() > 3 && newest_dates.is_sorted_by(|later, earlier| later > earlier);
    let is_behind_series =
        has_moved_steadily && newest_dates.get(2).is_some_and(|day| new.last < *day);
    let is_far_back = new.last < old.late && new.middle < old.middle;
    // A mistyped date that is corrected leaves the table no older than the edition before.
    let is_correction =
        table.rows >= known.rows() && newest_dates.get(1).is_some_and(|day| new.last > *day);
    if is_correction || !(is_behind_series || is_far_back) {
        return None;
    }

    let name = &new.column;
    let before = day_text(old.last);
    let after = day_text(new.last);
    Some(Rule::Outdated.broken(sentence!(
        "Det senaste datumet i ”{name}” har gått tillbaka från {before} till {after}.",
        "The newest date in “{name}” has gone back from {before} to {after}."
    )))
}
