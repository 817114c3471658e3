//! Month names such as `2026-12`, by which usage counts are grouped.

use core::fmt;

use dela_catalogue::calendar::Day;
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

/// Returns the months before that of `day`, newest first.
pub(crate) fn months_before(day: Day) -> impl Iterator<Item = String> {
    let mut begin = day.month_begin();
    core::iter::from_fn(move || {
        begin = begin.before(1).month_begin();
        Some(month_of(begin))
    })
}

/// Returns the month of a day, as in `2026-12`.
pub(crate) fn month_of(day: Day) -> String {
    let mut month = day.to_string();
    month.truncate("2026-12".len());
    month
}

/// A month, as the number of months since the year 0.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Month(pub(crate) u32);

impl Month {
    /// Parses `2026-12`. Only this century is accepted, which limits the summaries in memory.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let (year, month) = text.trim().split_once(['-', '/'])?;
        let year: u32 = year.parse().ok()?;
        let month: u32 = month.parse().ok()?;
        ((2000..2100).contains(&year) && (1..=12).contains(&month))
            .then(|| Self(year * 12 + month - 1))
    }

    /// Returns the month of a time in UTC, or the nearest one in this century.
    pub(crate) fn of(time: Timestamp) -> Self {
        let day = Day::of(time);
        Self::parse(&month_of(day)).unwrap_or(Self(if day.year() < 2000 {
            2000 * 12
        } else {
            2100 * 12 - 1
        }))
    }

    pub(crate) const fn before(self, months: u32) -> Self {
        Self(self.0.saturating_sub(months))
    }

    /// Returns the first moment of the next month.
    pub(crate) fn end(self) -> Timestamp {
        Timestamp::parse_rfc3339(&format!("{}-01T00:00:00Z", Self(self.0 + 1))).unwrap_or_default()
    }

    pub(crate) fn last_day(self) -> Day {
        Day::of(self.end()).before(1)
    }
}

impl fmt::Display for Month {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{:02}", self.0 / 12, self.0 % 12 + 1)
    }
}
