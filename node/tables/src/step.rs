//! The x-axis of a line chart, in steps of hours, days, months, years or whole numbers.
//!
//! Invariants: positions are evenly spaced, so slopes are not distorted. A step without data keeps
//! its position and is shown as a gap.

use crate::date;

/// How many of a hundred places must have something: tests of bathing water are of four
/// months a year, and are compared by year.
const FILLED_PERCENT: usize = 70;

/// What a place of a line is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    /// An hour.
    Hour,
    /// A day, or so many days.
    Day,
    /// A month, or a quarter.
    Month,
    /// A year.
    Year,
    /// A whole number, such as an age, or a year that stands alone.
    Number,
}

impl Step {
    /// Returns the number of the step that a moment is in: seconds since 1970.
    fn of(self, moment: i64) -> i64 {
        let days = moment.div_euclid(86_400);
        match self {
            Self::Number => moment,
            Self::Hour => moment.div_euclid(3_600),
            Self::Day => days,
            Self::Month => {
                let (year, month, _) = date::year_month_day(days);
                12 * year + month - 1
            }
            Self::Year => date::year_month_day(days).0,
        }
    }

    /// Returns the moment in which a step begins.
    fn begin(self, number: i64) -> i64 {
        let first = |year, month| date::days(year, month, 1).unwrap_or_default() * 86_400;
        match self {
            Self::Number => number,
            Self::Hour => number * 3_600,
            Self::Day => number * 86_400,
            Self::Month => first(number.div_euclid(12), number.rem_euclid(12) + 1),
            Self::Year => first(number, 1),
        }
    }
}

/// Evenly spaced places from the first moment to the last.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Steps {
    pub(crate) step: Step,
    first: i64,
    /// How many steps one place is from the next.
    stride: i64,
    pub(crate) places: usize,
    /// Whether a place may have several of the moments.
    pub(crate) is_coarser: bool,
}

impl Steps {
    /// Finds the places of moments in their order: the finest that are not too many and not
    /// mostly empty.
    pub(crate) fn through(moments: &[i64], places_max: usize) -> Option<Self> {
        let steps = [Step::Hour, Step::Day, Step::Month, Step::Year];
        let begins =
            |step: Step| moments.iter().all(|moment| step.begin(step.of(*moment)) == *moment);
        let own = steps.iter().rposition(|step| begins(*step));
        let from = own.unwrap_or_default();
        let mut found = None;
        for (index, step) in steps.into_iter().enumerate().skip(from) {
            let Some((mut steps, filled)) = Self::by(step, moments, places_max) else { continue };
            steps.is_coarser = own != Some(index);
            found = Some(steps);
            if filled * 100 >= steps.places * FILLED_PERCENT {
                break;
            }
        }
        found
    }

    /// Finds the places of whole numbers in their order.
    pub(crate) fn of_numbers(numbers: &[i64], places_max: usize) -> Option<Self> {
        Self::by(Step::Number, numbers, places_max).map(|(steps, _)| steps)
    }

    /// Finds places by a step, and how many of them have something.
    fn by(step: Step, moments: &[i64], places_max: usize) -> Option<(Self, usize)> {
        let first = step.of(*moments.first()?);
        let (mut stride, mut last, mut filled) = (0, first, 1);
        for moment in moments {
            let number = step.of(*moment);
            if number != last {
                stride = common(stride, number.checked_sub(last)?);
                filled += 1;
                last = number;
            }
        }
        let stride = stride.max(1);
        let places = (last.checked_sub(first)? / stride).checked_add(1)?;
        let places = usize::try_from(places).ok().filter(|places| *places <= places_max)?;
        Some((Self { step, first, stride, places, is_coarser: false }, filled))
    }

    /// Returns the place of a moment, which is one of those it was made for.
    pub(crate) fn place(&self, moment: i64) -> usize {
        usize::try_from((self.step.of(moment) - self.first) / self.stride).unwrap_or_default()
    }

    /// Names a place by the moment in which it begins: `2024`, `2024-03`, `2024-K1`,
    /// `2024-03-05`, `2024-03-05 14:00`.
    pub(crate) fn label(&self, place: usize) -> String {
        let place = i64::try_from(place).unwrap_or_default();
        let number = self.first + place * self.stride;
        let moment = self.step.begin(number);
        let days = moment.div_euclid(86_400);
        let (year, month, day) = date::year_month_day(days);
        match self.step {
            Step::Number | Step::Year => number.to_string(),
            Step::Month if self.stride == 3 && month % 3 == 1 => {
                format!("{year:04}-K{}", month / 3 + 1)
            }
            Step::Month => format!("{year:04}-{month:02}"),
            Step::Day => format!("{year:04}-{month:02}-{day:02}"),
            Step::Hour => {
                let hour = moment.rem_euclid(86_400) / 3_600;
                format!("{year:04}-{month:02}-{day:02} {hour:02}:00")
            }
        }
    }
}

/// Returns the greatest number by which both can be divided.
const fn common(mut one: i64, mut other: i64) -> i64 {
    while other != 0 {
        (one, other) = (other, one % other);
    }
    one.abs()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn labels(moments: &[&str]) -> Vec<String> {
        let mut moments: Vec<i64> =
            moments.iter().map(|text| date::value(text, false).unwrap()).collect();
        moments.sort_unstable();
        let steps = Steps::through(&moments, 400).unwrap();
        let places = moments.iter().map(|moment| steps.place(*moment));
        assert!(places.is_sorted() && steps.place(*moments.last().unwrap()) == steps.places - 1);
        (0..steps.places).map(|place| steps.label(place)).collect()
    }

    #[test]
    fn places_are_as_far_apart_as_what_there_is() {
        assert_eq!(
            labels(&["2024M01", "2024M02", "2024M04"]),
            ["2024-01", "2024-02", "2024-03", "2024-04"]
        );
        assert_eq!(labels(&["2023K4", "2024K1", "2024K2"]), ["2023-K4", "2024-K1", "2024-K2"]);
        assert_eq!(labels(&["2020-W11", "2020-W12"]), ["2020-03-09", "2020-03-16"]);
        assert_eq!(
            labels(&["2014-01-01", "2018-01-01", "2026-01-01"]),
            ["2014", "2018", "2022", "2026"]
        );
        let hours = labels(&["2024-03-05 13:00", "2024-03-05 14:00"]);
        assert_eq!(hours, ["2024-03-05 13:00", "2024-03-05 14:00"]);
        assert_eq!(labels(&["1969-12-31"]), ["1969-12-31"]);
    }

    #[test]
    fn many_moments_are_put_together() {
        let hours: Vec<String> = (0..24 * 28)
            .map(|hour| format!("2024-02-{:02} {:02}:00", hour / 24 + 1, hour % 24))
            .collect();
        assert_eq!(labels(&hours.iter().map(String::as_str).collect::<Vec<_>>()).len(), 28);
        // What is there in summer only is by year.
        let summers: Vec<String> = (2015..2025)
            .flat_map(|year| {
                [6, 7, 8].map(|month| format!("{year}-{month:02}-{:02}", year % 9 + 1))
            })
            .collect();
        assert_eq!(labels(&summers.iter().map(String::as_str).collect::<Vec<_>>()).len(), 10);
        let moments = [0, 400 * 86_400, date::value("9999-12-31", false).unwrap()];
        assert_eq!(
            Steps::through(&moments, 400).map(|steps| steps.places),
            None,
            "nothing between"
        );
    }
}
