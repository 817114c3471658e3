//! Learns how often a folder's export arrives, and notices when it has stopped.
//!
//! Invariant: an export is missing only as of a run that has looked for it.

use std::collections::BTreeSet;
use std::time::Duration;

use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use crate::query::deadline::UpdateDeadline;

const DAY_MILLIS: u64 = 24 * 60 * 60 * 1_000;

/// How many days with an export are remembered. A past outage or a stray old file is then forgotten
/// after a month of daily exports.
const DAYS_MAX: usize = 31;

/// How many such days show a rhythm. Fewer may be the trials of the person who set the export up.
const RHYTHM_DAYS_MIN: usize = 6;

/// The shortest interval, in days. With its grace period it is a week, which outlasts Easter.
const INTERVAL_DAYS_MIN: u64 = 4;

/// The interval until the rhythm is known. With its grace period it is just over a quarter.
const UNKNOWN_INTERVAL_DAYS: u64 = 62;

const YEAR_DAYS: u64 = 366;

/// The history of a folder's export.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Arrivals {
    /// The days since 1970 on which a matching file was written.
    days: BTreeSet<u64>,
    looked_at: Timestamp,
    /// Whether the first files were named by their years.
    seems_yearly: bool,
}

fn day_of(at: Timestamp) -> u64 {
    at.as_millis() / DAY_MILLIS
}

/// Returns whether the only number in a file's name is a year.
fn is_named_by_year(name: &str) -> bool {
    let numbers = name.split(|character: char| !character.is_ascii_digit());
    let numbers: Vec<_> = numbers.filter(|number| !number.is_empty()).collect();
    matches!(*numbers, [year] if year.len() == 4 && year.starts_with("20"))
}

impl Arrivals {
    /// Records the names and modification times of the matching files.
    pub(super) fn observe(&mut self, files: &[(&str, Timestamp)], now: Timestamp) {
        let is_first = self.days.is_empty();
        self.looked_at = now;
        self.days.extend(files.iter().map(|(_, modified_at)| day_of(*modified_at)));
        // A later day comes from a wrong clock.
        self.days.retain(|day| *day <= day_of(now));
        while self.days.len() > DAYS_MAX {
            self.days.pop_first();
        }
        if is_first {
            self.seems_yearly = files.iter().all(|(name, _)| is_named_by_year(name));
        }
    }

    /// Records that a run found new content, which counts even if its file kept an old time.
    pub(super) fn note_change(&mut self, previous_look: Timestamp) {
        if self.days.last().is_none_or(|last| *last < day_of(previous_look)) {
            self.days.insert(day_of(self.looked_at));
        }
    }

    /// Returns the day of the last export, if the next should have come. It is not expected more often
    /// than `interval_min`.
    pub(super) fn missing_since(&self, interval_min: Duration) -> Option<Timestamp> {
        let last = Timestamp::from_millis(self.days.last()? * DAY_MILLIS);
        let assumed = match self.days.len() {
            RHYTHM_DAYS_MIN.. => INTERVAL_DAYS_MIN,
            _ if self.seems_yearly => YEAR_DAYS,
            _ => UNKNOWN_INTERVAL_DAYS,
        };
        let gaps = self.days.iter().zip(self.days.iter().skip(1)).map(|(day, next)| next - day);
        let stated = day_of(Timestamp::default().after(interval_min));
        let interval = gaps.fold(assumed.max(stated), u64::max);
        UpdateDeadline::new(last, interval).is_missed(self.looked_at).then_some(last)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(day: u64) -> Timestamp {
        Timestamp::from_millis(day * DAY_MILLIS)
    }

    /// Checks every night, and returns how many days after the last export it is first missed.
    fn patience(name: &str, exports: impl IntoIterator<Item = u64>, stated_days: u64) -> u64 {
        let exports = BTreeSet::from_iter(exports);
        let mut arrivals = Arrivals::default();
        let alarm = (0..5_000).find(|today| {
            let written = exports.range(..=*today).next_back().unwrap();
            arrivals.observe(&[(name, at(*written))], at(*today));
            arrivals.missing_since(at(stated_days).since(at(0))).is_some()
        });
        alarm.unwrap().checked_sub(*exports.last().unwrap()).expect("there is no false alarm")
    }

    #[test]
    fn an_export_is_missed_by_its_own_rhythm() {
        assert_eq!(patience("a.csv", (0..60).filter(|day| day % 7 < 5), 1), 8);
        assert_eq!(patience("a.csv", (0..12).map(|month| month * 31), 1), 47);
        assert_eq!(patience("a.csv", [0, 1, 2, 31, 62, 93], 1), 47);
        assert_eq!(patience("a.csv", [0, 92, 184], 1), 139);
        assert_eq!(patience("a.csv", [0, 365, 730], 366), 457);
        assert_eq!(patience("budget-2026.csv", [0, 365, 730], 1), 457);
        assert_eq!(patience("a-2026-01.csv", [0], 1), 94);
    }

    #[test]
    fn a_wrong_file_time_neither_hides_nor_causes_an_alarm() {
        let mut arrivals = Arrivals::default();
        arrivals.observe(&[("a.csv", at(1)), ("b.csv", at(9_000))], at(100));
        assert_eq!(arrivals.missing_since(Duration::ZERO), Some(at(1)));
        arrivals.note_change(at(99));
        assert_eq!(arrivals.missing_since(Duration::ZERO), None);
    }
}
