//! Groups the statistics history by day, week or month for charts and tables.
//!
//! The history file has a line only for days with changes, and can be of any length. This module
//! produces one row per period with no gaps, and only the newest 60 rows, to keep the page small.

use dela_catalogue::calendar::Day;
use dela_catalogue::language::Language;
use dela_protocol::api::HistoryPoint;

/// The maximum number of rows. A page-wide chart cannot show more points distinctly.
const ROWS_MAX: i32 = 60;

/// The length of time that one row covers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Period {
    /// One day.
    Day,
    /// One week.
    Week,
    /// One calendar month.
    Month,
}

impl Period {
    /// Returns the shortest period that keeps this many days within the row limit.
    const fn from_days(days: i32) -> Self {
        if days < ROWS_MAX {
            Self::Day
        } else if days < 7 * ROWS_MAX {
            Self::Week
        } else {
            Self::Month
        }
    }

    /// Returns the first day of the period that a day belongs to.
    fn begin(self, day: Day) -> Day {
        match self {
            Self::Day => day,
            Self::Week => day.week_begin(),
            Self::Month => day.month_begin(),
        }
    }

    /// Returns the first day of the previous period.
    fn before(self, begin: Day) -> Day {
        match self {
            Self::Day => begin.before(1),
            Self::Week => begin.before(7),
            Self::Month => begin.before(1).month_begin(),
        }
    }
}

/// The statistics of one period.
#[derive(Debug, Clone)]
pub struct Row {
    /// The first day of the period.
    pub begin: Day,
    /// The statistics at the end of the period.
    pub state: HistoryPoint,
    /// The number of datasets created in the period, if changes were counted.
    pub created: Option<u64>,
    /// The number of datasets changed in the period, if changes were counted.
    pub changed: Option<u64>,
    /// The number of datasets withdrawn in the period, if changes were counted.
    pub withdrawn: Option<u64>,
}

/// A history divided into periods of the same kind.
#[derive(Debug)]
pub struct Trend {
    /// The length of each row.
    pub period: Period,
    /// The rows, oldest first.
    pub rows: Vec<Row>,
}

impl Trend {
    /// Divides a history up to today into rows.
    pub fn from_history(history: &[HistoryPoint], today: Day) -> Self {
        let days: Vec<(Day, &HistoryPoint)> =
            history.iter().filter_map(|point| Some((Day::parse(&point.date)?, point))).collect();
        let (Some((first, _)), Some((last, _))) = (days.first(), days.last()) else {
            return Self { period: Period::Day, rows: Vec::new() };
        };
        let today = today.max(*last);
        let period = Period::from_days(today.number().saturating_sub(first.number()));

        let mut begins = Vec::new();
        let mut begin = period.begin(today);
        for _ in 0..ROWS_MAX {
            begins.push(begin);
            if begin <= *first {
                break;
            }
            begin = period.before(begin);
        }
        begins.reverse();

        let ends = begins.iter().skip(1).copied().map(Some).chain([None]);
        let rows = begins.iter().zip(ends).filter_map(|(begin, end)| row(&days, *begin, end));
        Self { period, rows: rows.collect() }
    }

    /// Returns the rows' labels for a chart's axis.
    pub fn labels(&self, language: Language) -> Vec<String> {
        let label = |row: &Row| match self.period {
            Period::Day | Period::Week => row.begin.short(language),
            Period::Month => row.begin.month(language),
        };
        self.rows.iter().map(label).collect()
    }

    /// Returns one value for each row.
    pub fn values(&self, value: impl Fn(&Row) -> Option<f64>) -> Vec<Option<f64>> {
        self.rows.iter().map(value).collect()
    }
}

/// Returns the row from `begin` up to but excluding `end`, or `None` if the history starts later.
fn row(days: &[(Day, &HistoryPoint)], begin: Day, end: Option<Day>) -> Option<Row> {
    let is_before_end = |day: Day| end.is_none_or(|end| day < end);
    let (_, state) = days.iter().rev().find(|(day, _)| is_before_end(*day))?;
    let within = || days.iter().filter(|(day, _)| *day >= begin && is_before_end(*day));
    let sum = |count: fn(&HistoryPoint) -> Option<u64>| {
        let sum = within().filter_map(|(_, point)| count(point)).sum();
        // A period without a line had no change, provided that changes were being counted.
        let counted = within().next().is_none() && state.records.is_some();
        let is_known = counted || within().any(|(_, point)| count(point).is_some());
        is_known.then_some(sum)
    };
    Some(Row {
        begin,
        state: (*state).clone(),
        created: sum(|point| point.created),
        changed: sum(|point| point.changed),
        withdrawn: sum(|point| point.withdrawn),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn point(date: &str, datasets: u64, created: Option<u64>) -> HistoryPoint {
        let records = created.map(|_| datasets);
        HistoryPoint { date: date.to_owned(), datasets, created, records, ..Default::default() }
    }

    fn day(text: &str) -> Day {
        Day::parse(text).unwrap()
    }

    #[test]
    fn days_without_a_line_repeat_the_previous_day() {
        let history = [point("2026-11-01", 5, None), point("2026-11-03", 7, Some(2))];
        let trend = Trend::from_history(&history, day("2026-11-05"));
        let seen: Vec<_> = trend.rows.iter().map(|row| (row.state.datasets, row.created)).collect();
        assert_eq!(
            seen,
            [(5, None), (5, None), (7, Some(2)), (7, Some(0)), (7, Some(0))],
            "{trend:?}"
        );
        assert_eq!(trend.labels(Language::Swedish).last().unwrap(), "5 nov");
    }

    #[test]
    fn a_long_history_has_longer_rows_and_no_more_of_them() {
        let history = [point("2019-03-02", 1, Some(0)), point("2026-11-01", 9, Some(8))];
        for (today, period) in [
            ("2019-04-01", Period::Month),
            ("2026-11-26", Period::Month),
            ("9999-12-31", Period::Month),
        ] {
            let trend = Trend::from_history(&history, day(today));
            assert_eq!(trend.period, period, "{today}");
            assert!(trend.rows.len() <= 60 && trend.rows.last().unwrap().state.datasets == 9);
        }
        let short = Trend::from_history(&history[1..], day("2027-06-01"));
        assert_eq!(short.period, Period::Week);
        assert_eq!(short.rows.iter().filter_map(|row| row.created).sum::<u64>(), 8);
        assert!(Trend::from_history(&[], day("2026-11-26")).rows.is_empty());
    }
}
