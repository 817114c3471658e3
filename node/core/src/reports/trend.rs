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

    /// Returns the first days of the newest periods from `first` to `last`, oldest first.
    fn begins_between(self, first: Day, last: Day) -> Vec<Day> {
        let mut begins = Vec::new();
        let mut begin = self.begin(last);
        for _ in 0..ROWS_MAX {
            begins.push(begin);
            if begin <= first {
                break;
            }
            begin = self.before(begin);
        }
        begins.reverse();
        begins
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

        let begins = period.begins_between(*first, today);
        // Each row ends where the next begins, and the last is open.
        let ends = begins.iter().skip(1).copied().map(Some).chain([None]);
        let rows =
            begins.iter().zip(ends).filter_map(|(begin, end)| row_of_period(&days, *begin, end));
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
fn row_of_period(days: &[(Day, &HistoryPoint)], begin: Day, end: Option<Day>) -> Option<Row> {
    let is_before_end = |day: Day| end.is_none_or(|end| day < end);
    let (_, state) = days.iter().rev().find(|(day, _)| is_before_end(*day))?;
    let points_in_period = || days.iter().filter(|(day, _)| *day >= begin && is_before_end(*day));
    let sum = |count: fn(&HistoryPoint) -> Option<u64>| {
        let sum = points_in_period().filter_map(|(_, point)| count(point)).sum();
        // A period without a line had no change, provided that changes were being counted.
        let is_known_unchanged = points_in_period().next().is_none() && state.records.is_some();
        let is_known =
            is_known_unchanged || points_in_period().any(|(_, point)| count(point).is_some());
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

    /// Returns a day with a number of datasets, of which some were created on it if that is known.
    fn point(date: &str, Datasets(datasets): Datasets, Created(created): Created) -> HistoryPoint {
        let records = created.map(|_| datasets);
        HistoryPoint { date: date.to_owned(), datasets, created, records, ..Default::default() }
    }

    struct Datasets(u64);
    struct Created(Option<u64>);

    fn day(text: &str) -> Day {
        Day::parse(text).unwrap()
    }

    #[test]
    fn days_without_a_line_repeat_the_previous_day() {
        let history = [
            point("2026-11-01", Datasets(5), Created(None)),
            point("2026-11-03", Datasets(7), Created(Some(2))),
        ];

        let trend = Trend::from_history(&history, day("2026-11-05"));

        let datasets: Vec<_> = trend.rows.iter().map(|row| row.state.datasets).collect();
        let created: Vec<_> = trend.rows.iter().map(|row| row.created).collect();
        assert_eq!(datasets, [5, 5, 7, 7, 7]);
        assert_eq!(created, [None, None, Some(2), Some(0), Some(0)]);
        assert_eq!(trend.labels(Language::Swedish).last().unwrap(), "5 nov");
    }

    #[test]
    fn a_history_of_years_has_at_most_sixty_monthly_rows() {
        let history = [
            point("2019-03-02", Datasets(1), Created(Some(0))),
            point("2026-11-01", Datasets(9), Created(Some(8))),
        ];

        // The first of these days is from a clock that is behind the history.
        for today in ["2019-04-01", "2026-11-26", "9999-12-31"] {
            let trend = Trend::from_history(&history, day(today));
            assert_eq!(trend.period, Period::Month, "{today}");
            assert!(trend.rows.len() <= 60, "{today}");
            assert_eq!(trend.rows.last().unwrap().state.datasets, 9, "{today}");
        }
    }

    #[test]
    fn a_history_of_months_has_weekly_rows() {
        let history = [point("2026-11-01", Datasets(9), Created(Some(8)))];

        let trend = Trend::from_history(&history, day("2027-06-01"));

        assert_eq!(trend.period, Period::Week);
        let created: u64 = trend.rows.iter().filter_map(|row| row.created).sum();
        assert_eq!(created, 8);
    }

    #[test]
    fn an_empty_history_has_no_rows() {
        assert!(Trend::from_history(&[], day("2026-11-26")).rows.is_empty());
    }
}
