//! The month or the year that a report covers.

use dela_protocol::time::Timestamp;

use crate::query::statistics::months::Month;

const DAY_MILLIS: u64 = 24 * 60 * 60 * 1_000;

/// A month or a year that has begun.
#[derive(Debug, Clone, Copy)]
pub struct Period {
    pub(super) first: Month,
    pub(super) last: Month,
    is_year: bool,
    /// The start of today. Deadlines are compared with it, so that all nodes agree for a day.
    pub(super) today: Timestamp,
}

impl Period {
    /// Returns the month of `now`.
    pub fn current(now: Timestamp) -> Self {
        let today = Timestamp::from_millis(now.as_millis() / DAY_MILLIS * DAY_MILLIS);
        Self { first: Month::of(now), last: Month::of(now), is_year: false, today }
    }

    /// Parses `2026-12` or `2026`.
    pub fn parse(text: &str, now: Timestamp) -> Option<Self> {
        let current = Self::current(now);
        let year = Month::parse(&format!("{}-01", text.trim()));
        let first = year.or_else(|| Month::parse(text)).filter(|month| *month <= current.last)?;
        let last = year.map_or(first, |january| Month(january.0 + 11).min(current.last));
        Some(Self { first, last, is_year: year.is_some(), ..current })
    }

    pub(super) fn name(self) -> String {
        if self.is_year { (self.first.0 / 12).to_string() } else { self.first.to_string() }
    }

    /// Returns the months whose progress is shown.
    pub(super) fn months(self) -> impl Iterator<Item = Month> {
        let first = if self.is_year { self.first } else { self.last.before(11) };
        (first.0..=self.last.0).map(Month)
    }
}
