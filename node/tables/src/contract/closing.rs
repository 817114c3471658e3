//! Recognises the last edition of a period, whose rows the next edition no longer has.

use super::history::TableHistory;
use super::periods::{self, Period};
use super::profile::TableProfile;
use super::{Contract, Profile, structure};
use crate::text::days::DayRange;

/// The most days between the first and the last decile of one month's dates, with its late entries.
const MONTH_DAYS_MAX: i64 = 45;

/// The fewest such days of a financial year.
const YEAR_DAYS_MIN: i64 = 250;

/// A shorter list is often replaced whole.
const COLLECTED_ROWS_MIN: usize = 50;

/// The facts about an edition that a later period has replaced.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Closing {
    /// The month, quarter or year that it fills, if that is known.
    pub period: Option<DayRange>,
    /// Whether the next edition starts again with few rows. Otherwise it has the whole next period.
    pub is_restart: bool,
    /// Whether the next edition is known to have some of its rows.
    pub shares_rows: bool,
}

impl Closing {
    /// A restart about which nothing more is known.
    pub const UNDATED: Self = Self { period: None, is_restart: true, shares_rows: false };
}

impl Contract {
    /// Finds that an edition starts again, as a year-to-date export does, or covers a later period than
    /// the last one. Habits and relaxed rules do not matter, because the rows are gone either way.
    #[doc(hidden)]
    pub fn closing(&self, next: &Profile) -> Option<Closing> {
        let known = self.tables.first()?;
        let table = next.tables.first()?;
        let last = known.editions.first()?;

        let shares_rows = table.sketch.intersects(&last.sketch);
        if shares_rows && has_dropped_a_year(known, table) {
            return Some(Closing { shares_rows, ..Closing::UNDATED });
        }

        let is_dated_restart =
            periods::restart(known, table).is_some() || is_emptied_for_next_period(known, table);
        let is_restart = is_dated_restart || has_lost_its_rows(known, table);
        if !is_restart && periods::check_replacement(known, table).is_none() {
            return None;
        }

        let period = last.period.as_ref().and_then(|old| period_of(old, table, is_dated_restart));
        // A window that moves on has no periods to keep.
        if period.is_none() && !is_restart {
            return None;
        }
        Some(Closing { period, is_restart, shares_rows })
    }
}

/// Returns the calendar month, quarter or year that has a day.
fn months_around(day: i64, months: i64) -> DayRange {
    DayRange::new(day, day).widened(months)
}

/// Returns whether a table of several years has lost its first, as one of "this year and last" does.
fn has_dropped_a_year(known: &TableHistory, table: &TableProfile) -> bool {
    let old = known.editions.first().and_then(|last| last.period.as_ref());
    let Some((old, new)) = old.zip(table.period.as_ref()) else { return false };

    let begins_a_year_later = new.early - old.early >= YEAR_DAYS_MIN;
    let overlaps_old = new.early <= old.late;
    let had_several_years = old.late - old.early > 366;
    begins_a_year_later && overlaps_old && had_several_years && table.rows < known.rows()
}

/// Returns whether a table that has been collecting rows has few now, and none of the old ones.
fn has_lost_its_rows(known: &TableHistory, table: &TableProfile) -> bool {
    let Some((last, earlier)) = known.editions.split_first() else { return false };
    let was_collecting = earlier
        .first()
        .is_none_or(|before| before.rows <= last.rows && before.sketch.intersects(&last.sketch));
    was_collecting
        && structure::check_columns(known, table).is_empty()
        && last.rows >= COLLECTED_ROWS_MIN
        && (1..last.rows / 2).contains(&table.rows)
        && !table.sketch.intersects(&last.sketch)
}

/// Returns whether a table has lost all its rows just after the end of their month or year.
fn is_emptied_for_next_period(known: &TableHistory, table: &TableProfile) -> bool {
    let old = known.editions.first().and_then(|last| last.period.as_ref());
    let Some(old) = old.filter(|old| table.rows == 0 && !old.is_snapshot) else { return false };
    let months = if old.late - old.early <= MONTH_DAYS_MAX { 1 } else { 12 };
    let end = months_around(old.middle, months).last;
    (1..=MONTH_DAYS_MAX).contains(&(table.day - end))
}

fn period_of(old: &Period, next: &TableProfile, is_restart: bool) -> Option<DayRange> {
    let is_within_months =
        |months| months_around(old.early, months) == months_around(old.late, months);
    let span_days = old.late - old.early;
    let next_middle = next.period.as_ref().map(|period| period.middle);

    // A column of years is measured by their first days.
    let is_year_column = span_days == 0 && months_around(old.middle, 12).first == old.middle;
    let months = if is_year_column && next_middle.is_none_or(|day| day - old.middle >= 365) {
        12
    } else if span_days <= MONTH_DAYS_MAX {
        1
    } else if is_within_months(3) {
        3
    } else if is_within_months(12) || is_restart {
        12
    } else {
        return financial_year(old, next_middle?);
    };
    Some(months_around(old.middle, months))
}

/// Returns the twelve months that an edition fills, given the median date of the next one.
fn financial_year(old: &Period, next_middle: i64) -> Option<DayRange> {
    // A financial year ends shortly after its last decile, and before the next edition's dates.
    let last_month = DayRange::month_of(old.last)
        .min(DayRange::month_of(next_middle) - 1)
        .min(DayRange::month_of(old.late + MONTH_DAYS_MAX));
    let year = DayRange::of_months(last_month - 11, 12);

    let fills_year = old.late - old.early >= YEAR_DAYS_MIN && year.first <= old.early;
    fills_year.then_some(year)
}
