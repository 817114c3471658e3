//! When a dataset's next update is due, by its stated frequency.

use core::time::Duration;

use dela_catalogue::shared_files::with_files;
use dela_catalogue::vocabulary;
use dela_protocol::dcat::Resource;
use dela_protocol::edition::DataFile;
use dela_protocol::time::Timestamp;

/// An update may be late by half its interval, within these bounds: a long weekend, and a quarter.
const GRACE_DAYS_MIN: u64 = 3;
const GRACE_DAYS_MAX: u64 = 90;

/// The time by which a dataset should be updated.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct UpdateDeadline {
    /// When the next update is expected.
    pub expected_at: Timestamp,
    /// When the grace period ends.
    pub(crate) overdue_at: Timestamp,
    interval_days: u64,
}

impl UpdateDeadline {
    /// Returns the deadline of a dataset with these files, if it has one.
    pub fn of(resource: &Resource, files: &[DataFile]) -> Option<Self> {
        let intervals = vocabulary::frequencies_of(resource).into_iter().map(interval_days);
        let interval = intervals.collect::<Option<Vec<_>>>()?.into_iter().max()?;
        // The data behind a service change without any change to its description.
        if files.is_empty() && vocabulary::has_api(resource) {
            return None;
        }
        Some(Self::new(last_change(resource, files)?, interval))
    }

    /// Returns the deadline of data that were up to date at a time.
    pub(crate) fn new(current_at: Timestamp, interval_days: u64) -> Self {
        let expected_at = current_at.after(days(interval_days));
        let grace = (interval_days / 2).clamp(GRACE_DAYS_MIN, GRACE_DAYS_MAX);
        Self { expected_at, overdue_at: expected_at.after(days(grace)), interval_days }
    }

    /// Returns the deadline if the data's source was found unchanged at a time.
    pub(crate) fn renewed(self, unchanged_at: Timestamp) -> Self {
        let renewed = Self::new(unchanged_at, self.interval_days);
        if renewed.expected_at > self.expected_at { renewed } else { self }
    }

    /// Returns whether the deadline and its grace period have passed.
    pub fn is_missed(self, now: Timestamp) -> bool {
        now > self.overdue_at
    }
}

/// Returns the longest interval that a dataset states, or zero. Returns `None` if it states that no
/// regular update is to be expected.
pub(crate) fn stated_interval(resource: &Resource) -> Option<Duration> {
    const UNSCHEDULED: [&str; 4] = ["IRREG", "NEVER", "AS_NEEDED", "NOT_PLANNED"];
    let stated = vocabulary::frequencies_of(resource);
    let is_scheduled = !UNSCHEDULED.iter().any(|frequency| stated.contains(frequency));
    is_scheduled
        .then(|| days(stated.into_iter().filter_map(interval_days).max().unwrap_or_default()))
}

const fn days(count: u64) -> Duration {
    Duration::from_secs(count * 24 * 60 * 60)
}

/// Returns the longest interval that a frequency allows. Links are checked daily, so no interval
/// is shorter than a day.
fn interval_days(frequency: &str) -> Option<u64> {
    Some(match frequency {
        "1MIN" | "5MIN" | "10MIN" | "15MIN" | "30MIN" | "HOURLY" | "BIHOURLY" | "TRIHOURLY"
        | "12HRS" | "CONT_DAY" | "DAILY_2" | "DAILY" => 1,
        "WEEKLY_5" | "WEEKLY_3" => 3,
        "WEEKLY_2" => 4,
        "WEEKLY" => 7,
        "MONTHLY_3" => 11,
        "BIWEEKLY" => 14,
        "MONTHLY_2" => 16,
        "MONTHLY" => 31,
        "BIMONTHLY" => 62,
        "QUARTERLY" => 92,
        "ANNUAL_3" => 123,
        "ANNUAL_2" => 184,
        "ANNUAL" => 366,
        "BIENNIAL" => 2 * 366,
        "TRIENNIAL" => 3 * 366,
        "QUADRENNIAL" => 4 * 366,
        "QUINQUENNIAL" => 5 * 366,
        "DECENNIAL" => 10 * 366,
        _ => return None,
    })
}

/// Returns the latest change of the dataset, its distributions and its files. If none is stated, a
/// linked file is known to be unchanged since it was first fetched.
fn last_change(resource: &Resource, files: &[DataFile]) -> Option<Timestamp> {
    const YEAR_CHARS: usize = "2025".len();
    const MONTH_CHARS: usize = "2025-03".len();

    let resource = with_files(resource, files);
    let distribution_dates =
        resource.distribution.iter().map(|distribution| &distribution.modified);
    let dates = distribution_dates.chain([&resource.modified]);
    let stated_times = dates.flatten().filter_map(|date| {
        // A year or a month alone may mean its last day.
        let extra_days = match date.trim().len() {
            YEAR_CHARS => 365,
            MONTH_CHARS => 30,
            _ => 0,
        };
        Some(vocabulary::moment(date)?.after(days(extra_days)))
    });
    stated_times
        .max()
        .or_else(|| files.iter().filter_map(|file| Some(file.newest()?.issued_at)).max())
}
