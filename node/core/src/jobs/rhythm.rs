//! Learns how often a job's source delivers, and notices when it has stopped.
//!
//! Invariant: a delivery is missing only as of a run that has looked for it.

use std::collections::BTreeSet;
use std::time::Duration;

use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use crate::query::deadline::UpdateDeadline;

const DAY_MILLIS: u64 = 24 * 60 * 60 * 1_000;

/// How many days with a delivery are remembered. A past outage or a stray old file is then forgotten
/// after a month of daily ones.
const DAYS_MAX: usize = 31;

/// How many such days show a rhythm. Fewer may be the trials of the person who set the source up.
const RHYTHM_DAYS_MIN: usize = 6;

/// Two intervals of this many days are no trials, and so show a rhythm too.
const LONG_INTERVAL_DAYS: u64 = 20;

/// The shortest interval between exports. With its grace period it is a week, which outlasts Easter.
const EXPORT_INTERVAL_DAYS_MIN: u64 = 4;

/// The shortest interval between changes. With its grace period it outlasts the Christmas holidays,
/// when exports still run but nobody enters data.
const CHANGE_INTERVAL_DAYS_MIN: u64 = 10;

/// The interval of a folder's new files until their rhythm is known. With its grace period it is just
/// over a quarter.
const UNKNOWN_INTERVAL_DAYS: u64 = 62;

const YEAR_DAYS: u64 = 366;

/// The history of a job's source.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Rhythm {
    /// The days on which the source had new data.
    changes: Days,
    /// The days on which a matching file was written to its folder, with new data or without.
    #[serde(rename = "days")]
    exports: Days,
    /// When new data last arrived.
    changed_at: Option<Timestamp>,
    looked_at: Timestamp,
    /// Whether the folder's first files were named by their years.
    seems_yearly: bool,
    /// Whether the folder had no matching file at the last look.
    is_folder_empty: bool,
}

/// The latest days on which something happened, counted from 1970.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
struct Days(BTreeSet<u64>);

/// The facts besides its history that say how often a source should deliver.
#[derive(Debug, Clone, Copy)]
pub(super) struct Expectation {
    /// The interval of its job.
    pub(super) every: Duration,
    /// The interval that its dataset states, or zero.
    pub(super) stated: Duration,
    /// Whether it is a pattern in a folder, which is meant to match later files.
    pub(super) is_pattern: bool,
}

/// A source that has stopped, with the day of its last delivery.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Standstill {
    /// No file is written to its folder.
    NoExport(Timestamp),
    /// It responds, but always with the same data.
    NoChange(Timestamp),
}

const fn day_of(at: Timestamp) -> u64 {
    at.as_millis() / DAY_MILLIS
}

fn days_in(duration: Duration) -> u64 {
    day_of(Timestamp::default().after(duration))
}

/// Returns whether the only number in a file's name is a year.
fn is_named_by_year(name: &str) -> bool {
    let numbers = name.split(|character: char| !character.is_ascii_digit());
    let numbers: Vec<_> = numbers.filter(|number| !number.is_empty()).collect();
    matches!(*numbers, [year] if year.len() == 4 && year.starts_with("20"))
}

impl Days {
    fn add(&mut self, days: impl IntoIterator<Item = u64>, now: Timestamp) {
        self.0.extend(days);
        // A later day comes from a wrong clock.
        self.0.retain(|day| *day <= day_of(now));
        while self.0.len() > DAYS_MAX {
            self.0.pop_first();
        }
    }

    fn gaps(&self) -> Vec<u64> {
        self.0.iter().zip(self.0.iter().skip(1)).map(|(day, next)| next - day).collect()
    }

    fn shows_rhythm(&self) -> bool {
        let long_gaps = self.gaps().into_iter().filter(|gap| *gap >= LONG_INTERVAL_DAYS);
        self.0.len() >= RHYTHM_DAYS_MIN || long_gaps.count() >= 2
    }

    /// Returns the last day, if the next should have come by `now`. The interval is the longest gap so
    /// far, and longer still if the gaps vary.
    fn missing_since(&self, interval_min: u64, now: Timestamp) -> Option<Timestamp> {
        let last = Timestamp::from_millis(self.0.last()? * DAY_MILLIS);
        let mut gaps = self.gaps();
        gaps.sort_unstable();
        let longest = gaps.last().copied().unwrap_or_default();
        let median = gaps.get(gaps.len() / 2).copied().unwrap_or_default();

        // The more the gaps vary, the further the next may exceed the longest so far.
        let interval = interval_min.max(2 * longest - median);
        UpdateDeadline::new(last, interval).is_missed(now).then_some(last)
    }
}

impl Rhythm {
    /// Returns when new data last arrived.
    pub(super) const fn changed_at(&self) -> Option<Timestamp> {
        self.changed_at
    }

    /// Returns whether its folder has never had a matching file.
    pub(super) fn awaits_first_export(&self) -> bool {
        self.is_folder_empty && self.exports.0.is_empty()
    }

    /// Returns whether it has seen too little to show a rhythm of its own.
    pub(super) fn is_young(&self) -> bool {
        !self.changes.shows_rhythm() && !self.exports.shows_rhythm()
    }

    /// Begins with the times of the editions that the job has published, unless it knows of a change.
    pub(super) fn begin_with(&mut self, editions: &[Timestamp], now: Timestamp) {
        if self.changed_at.is_none() {
            self.changed_at = editions.iter().max().copied();
            self.changes.add(editions.iter().copied().map(day_of), now);
        }
    }

    /// Records that the source has responded.
    pub(super) const fn note_look(&mut self, now: Timestamp) {
        self.looked_at = now;
    }

    /// Records the names and modification times of a folder's matching files.
    pub(super) fn note_exports(&mut self, files: &[(&str, Timestamp)], now: Timestamp) {
        if self.exports.0.is_empty() {
            self.seems_yearly = files.iter().all(|(name, _)| is_named_by_year(name));
        }
        self.exports.add(files.iter().map(|(_, modified_at)| day_of(*modified_at)), now);
        self.is_folder_empty = files.is_empty();
        self.looked_at = now;
    }

    /// Records new data. They are a new export too, even if their file has kept an old time.
    pub(super) fn note_change(&mut self, previous_look: Option<Timestamp>, now: Timestamp) {
        self.changed_at = Some(now);
        self.changes.add([day_of(now)], now);

        let last_export = self.exports.0.last();
        if last_export.zip(previous_look).is_some_and(|(last, look)| *last < day_of(look)) {
            self.exports.add([day_of(now)], now);
        }
    }

    /// Adds the history of the job that this one has succeeded.
    pub(super) fn continue_from(&mut self, earlier: &Self) {
        self.looked_at = self.looked_at.max(earlier.looked_at);
        self.seems_yearly &= earlier.seems_yearly;
        self.exports.add(earlier.exports.0.iter().copied(), self.looked_at);
        self.changes.add(earlier.changes.0.iter().copied(), self.looked_at);
    }

    /// Finds that the source should have delivered by its last look.
    pub(super) fn standstill(&self, expected: Expectation) -> Option<Standstill> {
        let stated_days = days_in(expected.stated);
        let overdue_since = |days: &Days, interval_min: u64| {
            // A source that has not changed since it was set up may never change.
            let is_expected = days.shows_rhythm() || (stated_days > 0 && days.0.len() > 1);
            let interval = interval_min.max(stated_days).max(days_in(expected.every));
            if is_expected { days.missing_since(interval, self.looked_at) } else { None }
        };

        let exports_missing_since = if expected.is_pattern && !self.exports.shows_rhythm() {
            let assumed_days = if self.seems_yearly { YEAR_DAYS } else { UNKNOWN_INTERVAL_DAYS };
            let interval = assumed_days.max(stated_days).max(days_in(expected.every));
            self.exports.missing_since(interval, self.looked_at)
        } else {
            overdue_since(&self.exports, EXPORT_INTERVAL_DAYS_MIN)
        };
        let changes_missing_since = overdue_since(&self.changes, CHANGE_INTERVAL_DAYS_MIN);
        exports_missing_since
            .map(Standstill::NoExport)
            .or(changes_missing_since.map(Standstill::NoChange))
    }
}

/// Returns whether a source is the same as an earlier one, but for the following year.
pub(super) fn is_next_year(earlier: &str, later: &str) -> bool {
    fn digit_and_text_runs(text: &str) -> Vec<&[u8]> {
        text.as_bytes().chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit()).collect()
    }
    let year = |digits: &[u8]| {
        let year: u16 = str::from_utf8(digits).ok()?.parse().ok()?;
        (digits.len() == 4 && (1990..2100).contains(&year)).then_some(year)
    };

    let old = digit_and_text_runs(earlier);
    let new = digit_and_text_runs(later);
    let is_same_or_next_year = |(old, new): (&&[u8], &&[u8])| {
        old == new || year(old).is_some_and(|old| Some(old + 1) == year(new))
    };
    earlier != later && old.len() == new.len() && old.iter().zip(&new).all(is_same_or_next_year)
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn day(day: u64) -> Timestamp {
        Timestamp::from_millis(day * DAY_MILLIS)
    }

    const DAILY_JOB: Expectation = Expectation {
        every: Duration::from_millis(DAY_MILLIS),
        stated: Duration::ZERO,
        is_pattern: false,
    };

    const DAILY_JOB_WITH_PATTERN: Expectation = Expectation { is_pattern: true, ..DAILY_JOB };

    /// A dataset that states no update frequency.
    const NOT_STATED: u64 = 0;

    /// Looks every night, and returns how many days after the last delivery it is first missed. A source
    /// without a `name` is no folder.
    fn days_until_missed(
        name: Option<&str>,
        deliveries: impl IntoIterator<Item = u64>,
        stated_days: u64,
    ) -> Option<u64> {
        let deliveries = BTreeSet::from_iter(deliveries);
        let stated = day(stated_days).since(day(0));
        let expected = Expectation { stated, is_pattern: name.is_some(), ..DAILY_JOB };
        let mut rhythm = Rhythm::default();
        let alarm = (0..5_000).find(|today| {
            let written = deliveries.range(..=*today).next_back().unwrap();
            match name {
                Some(name) => rhythm.note_exports(&[(name, day(*written))], day(*today)),
                None => rhythm.note_look(day(*today)),
            }
            if written == today {
                rhythm.note_change(None, day(*today));
            }
            rhythm.standstill(expected).is_some()
        });
        Some(alarm?.checked_sub(*deliveries.last().unwrap()).expect("there is no false alarm"))
    }

    #[test]
    fn an_export_is_missed_by_its_own_rhythm() {
        let working_days = (0..60).filter(|day| day % 7 < 5).collect();

        // It is missed after its usual interval, and a grace period of about half that.
        for (case, export_days, missed_after_days) in [
            ("on working days", working_days, 9),
            ("monthly", vec![0, 31, 62, 93, 124, 155], 47),
            ("monthly after some trials", vec![0, 1, 2, 31, 62, 93], 50),
            ("quarterly", vec![0, 92, 184], 139),
        ] {
            let missed = days_until_missed(Some("a.csv"), export_days, NOT_STATED);
            assert_eq!(missed, Some(missed_after_days), "{case}");
        }
    }

    #[test]
    fn a_yearly_export_is_missed_after_fifteen_months() {
        let yearly = [0, 365, 730];
        let stated_days = 366;

        assert_eq!(days_until_missed(Some("a.csv"), yearly, stated_days), Some(457));
        assert_eq!(days_until_missed(Some("budget-2026.csv"), yearly, NOT_STATED), Some(456));
    }

    #[test]
    fn a_first_export_is_missed_after_just_over_a_quarter() {
        assert_eq!(days_until_missed(Some("a-2026-01.csv"), [0], NOT_STATED), Some(94));
    }

    #[test]
    fn a_source_without_exports_is_missed_by_the_rhythm_of_its_changes() {
        let missed_after = |change_days: Vec<u64>| days_until_missed(None, change_days, NOT_STATED);
        let daily = (0..8).collect();
        let daily_except_at_christmas = (0..40).chain(53..60).collect();
        let monthly = vec![0, 31, 62];

        // The interval is at least ten days, and the grace period is about half of it.
        assert_eq!(missed_after(daily), Some(16));
        assert_eq!(missed_after(daily_except_at_christmas), Some(41));
        assert_eq!(missed_after(monthly), Some(47));
    }

    #[test]
    fn a_source_is_missed_after_one_and_a_half_times_its_stated_interval() {
        let (monthly, quarterly) = (31, 92);
        assert_eq!(days_until_missed(None, [0, 30], monthly), Some(47));
        assert_eq!(days_until_missed(None, 0..8, quarterly), Some(139));
    }

    #[test]
    fn a_source_that_never_changes_is_not_missed() {
        let stated_daily = 1;
        assert_eq!(days_until_missed(None, [0], stated_daily), None);
        assert_eq!(days_until_missed(None, [0, 1, 3], NOT_STATED), None, "those were trials");
    }

    #[test]
    fn a_single_file_that_is_never_rewritten_is_not_missed() {
        let mut rhythm = Rhythm::default();
        rhythm.note_exports(&[("codes.csv", day(0))], day(1_000));
        assert_eq!(rhythm.standstill(DAILY_JOB), None);
    }

    #[test]
    fn an_export_that_is_written_with_the_same_data_has_stopped() {
        let mut rhythm = Rhythm::default();
        let editions: Vec<_> = (0..=7).map(day).collect();
        rhythm.begin_with(&editions, day(8));

        for today in (0..30).map(day) {
            rhythm.note_exports(&[("a.csv", today)], today);
        }
        assert_eq!(rhythm.standstill(DAILY_JOB), Some(Standstill::NoChange(day(7))));
    }

    #[test]
    fn a_wrong_file_time_neither_hides_nor_causes_an_alarm() {
        let mut rhythm = Rhythm::default();
        let today = day(100);

        // A file that is dated in the future does not count as a recent export.
        rhythm.note_exports(&[("a.csv", day(1)), ("b.csv", day(9_000))], today);
        assert_eq!(rhythm.standstill(DAILY_JOB_WITH_PATTERN), Some(Standstill::NoExport(day(1))));

        // New data count as an export, although their file has kept its old time.
        rhythm.note_change(Some(day(99)), today);
        assert_eq!(rhythm.standstill(DAILY_JOB_WITH_PATTERN), None);
    }

    #[test]
    fn the_history_of_release_0_5_0_is_read() {
        let stored = r#"{"days":[1,2],"looked_at":"1971-01-01T00:00:00Z","seems_yearly":false}"#;
        let rhythm: Rhythm = serde_json::from_str(stored).unwrap();
        assert_eq!(rhythm.standstill(DAILY_JOB_WITH_PATTERN), Some(Standstill::NoExport(day(2))));
    }

    #[test]
    fn only_the_next_year_succeeds_a_source() {
        assert!(is_next_year("folder:ut/2025/2025-*.csv", "folder:ut/2026/2026-*.csv"));
        for other in ["ut/2025-1.csv", "ut/2024-1.csv", "ut/2026-2.csv", "in/2026-1.csv"] {
            assert!(!is_next_year("ut/2025-1.csv", other), "{other}");
        }
        assert!(!is_next_year("?kommun=0114", "?kommun=0115"));
    }
}
