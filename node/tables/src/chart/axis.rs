//! The x-axis of a line chart, in steps of hours, days, months, years or whole numbers.
//!
//! Invariants: positions are proportional to time, so slopes are not distorted. Different moments
//! share a position only if the caller allows longer steps. A date is in the same day, month and
//! year as for a filter.

use crate::text::period::leading_year;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::chart::plan::Counts;
use crate::limits::CHART_STEP_BYTES_MAX;
use crate::model::column::Column;
use crate::model::role::{Contents as _, are_years};
use crate::query::group::numbering::{Classes, Key};
use crate::store::bits::Bits;
use crate::store::scan::Cells;
use crate::text::date::{self, DAY, Span};
use crate::text::kind::Kind;

/// Steps are made longer, where allowed, until this many in a hundred have rows. Bathing water is
/// tested four months a year, and is compared by year.
const FILLED_PERCENT: usize = 70;

/// A series with rows for fewer steps than this in a hundred is irregular, such as a survey every
/// second or third year. Its empty steps are not missing values.
const REGULAR_PERCENT: usize = 80;

/// The time from the start of a week to its Thursday, which decides its month and year.
const TO_THURSDAY: i64 = 3 * DAY;

/// The position of a value that is not on the axis.
const NOWHERE: u32 = u32::MAX;

/// The unit of the axis of a line chart.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Step {
    /// A time of day.
    Hour,
    /// A day, or a fixed number of days.
    Day,
    /// A month or a quarter.
    Month,
    /// A year.
    Year,
    /// A whole number, such as an age, or a year that is written as a number.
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

/// The positions of a column's values on a line.
pub(crate) struct Axis<'t> {
    pub(crate) steps: Steps,
    cells: Cells<'t>,
    /// The position of each value, or [`NOWHERE`].
    places: Vec<u32>,
    /// The codes of the labels that are shown as the file writes them: weeks and longer periods.
    written: BTreeMap<u32, u32>,
    /// The seconds to add to the labels from a position on, to get the time as it is written.
    shifts: BTreeMap<u32, i64>,
}

impl<'t> Axis<'t> {
    /// Places the values that are in use; `None` if they have no order in time or number. With
    /// `steps_max`, dates are joined into longer steps until there are at most that many. No more than
    /// `values_max` values are parsed.
    pub(crate) fn new(
        cells: Cells<'t>,
        used: &Counts,
        steps_max: Option<usize>,
        values_max: usize,
    ) -> Option<Self> {
        if let Some(axis) = steps_max.and_then(|steps_max| Self::of_days(cells, used, steps_max)) {
            return Some(axis);
        }
        if used.used > values_max {
            return None;
        }
        let kind = cells.column.kind();
        if kind == Kind::Number && !is_whole_number_scale(cells, used) {
            return None;
        }

        let values = DatedValues::read(cells, used)?;
        let mut steps = values.choose_steps(kind, used.used, steps_max)?;
        steps.is_quarterly = values.are_quarters && !steps.is_coarser;

        // `2025-01` may be a week, so only the file's own text can name it.
        let has_periods = matches!(steps.step, Step::Month | Step::Year)
            || (steps.step == Step::Day && values.are_weeks);
        let is_text = !matches!(kind, Kind::Date | Kind::Number);
        let keeps_text = is_text || (has_periods && values.are_short && !steps.is_coarser);
        Self::from_values(cells, steps, &values, keeps_text)
    }

    /// Gives each value its position. With `keeps_text`, the labels are the file's own texts.
    fn from_values(
        cells: Cells<'t>,
        steps: Steps,
        values: &DatedValues,
        keeps_text: bool,
    ) -> Option<Self> {
        // A week is placed at its Thursday, but named by its Monday.
        let mut shifts = BTreeMap::new();
        if steps.step == Step::Day && values.spans().all(is_week) {
            shifts.insert(0, -TO_THURSDAY);
        }

        let zone = values.common_zone(steps.step);
        let mut places = vec![NOWHERE; cells.len() as usize];
        let mut written = BTreeMap::new();
        let mut last_shift = 0;
        for (code, span) in &values.by_code {
            let shift = shift_from(zone, span);
            let place = u32::try_from(steps.place(written_moment(span) - shift)).ok()?;
            if shift != last_shift {
                last_shift = shift;
                shifts.insert(place, shift);
            }
            *places.get_mut(*code as usize)? = place;
            if keeps_text {
                written.insert(place, *code);
            }
        }
        Some(Self { steps, cells, places, written, shifts })
    }

    /// Places timestamps by the index of their days, if they are far too many for steps of hours.
    fn of_days(cells: Cells<'t>, used: &Counts, steps_max: usize) -> Option<Self> {
        let is_used = |code| used.of(code) > 0;
        let runs: Vec<_> =
            cells.day_runs()?.filter(|(codes, _)| codes.clone().any(is_used)).collect();
        let mut days: Vec<i64> = runs.iter().map(|(_, day)| day * DAY).collect();
        days.sort_unstable();
        days.dedup();

        let hours_may_fit = days.len() * 12 < steps_max;
        let has_few_timestamps = used.used < 4 * steps_max.max(days.len());
        if hours_may_fit || has_few_timestamps {
            return None;
        }

        let steps = Steps::fitting(&days, steps_max, None, DAY_INDEX)?;
        let mut places = vec![NOWHERE; cells.len() as usize];
        for (codes, day) in runs {
            let place = u32::try_from(steps.place(day * DAY)).ok()?;
            places.get_mut(codes.start as usize..codes.end as usize)?.fill(place);
        }
        Some(Self { steps, cells, places, written: BTreeMap::new(), shifts: BTreeMap::new() })
    }

    /// Returns the key that groups rows by their positions, and removes the rows that have none.
    pub(crate) fn place_rows(&self, rows: &mut Bits) -> Key<'_> {
        self.cells.keep_where(rows, |code| self.places.get(code as usize) != Some(&NOWHERE));
        let last = self.places.iter().filter(|place| **place != NOWHERE).max();
        let width = last.map_or(0, |last| *last as usize + 1);
        Key { cells: self.cells, classes: Classes::Listed(&self.places), width }
    }

    pub(crate) fn label(&self, place: u32) -> String {
        let written = self.written.get(&place);
        let shift = self.shifts.range(..=place).next_back().map_or(0, |(_, shift)| *shift);
        written.map_or_else(
            || self.steps.label(place as usize, shift),
            |code| self.cells.text(*code).into_owned(),
        )
    }

    /// Returns whether a series with rows at so many of the positions is irregular.
    pub(crate) const fn is_irregular(&self, filled: usize) -> bool {
        is_irregular(filled, self.steps.places)
    }
}

/// The used values that can be on an axis, and how all of them are written.
struct DatedValues {
    by_code: Vec<(u32, Span)>,
    are_weeks: bool,
    are_quarters: bool,
    /// Whether they are short enough to be labels.
    are_short: bool,
}

impl DatedValues {
    fn read(cells: Cells<'_>, used: &Counts) -> Option<Self> {
        let by_code = Vec::with_capacity(used.used);
        let mut values = Self { by_code, are_weeks: true, are_quarters: true, are_short: true };
        let used_codes = used.codes().next()?..used.codes().last()? + 1;
        cells.each(used_codes, |code, text| {
            if used.of(code) > 0
                && let Some(span) = span(cells.column, code, text)
            {
                values.by_code.push((code, span));
                values.are_short &= text.len() <= CHART_STEP_BYTES_MAX;
                values.are_weeks &= text.len() <= 8 && text.contains(['W', 'w', 'V', 'v']);
                values.are_quarters &= text.len() <= 8 && text.contains(['K', 'k', 'Q', 'q']);
            }
        });
        Some(values)
    }

    fn spans(&self) -> impl Iterator<Item = &Span> {
        self.by_code.iter().map(|(_, span)| span)
    }

    /// Chooses the steps for a column of this kind, which has `used` values in use.
    fn choose_steps(&self, kind: Kind, used: usize, steps_max: Option<usize>) -> Option<Steps> {
        // Texts make an axis only if all of them begin with a year, in ascending order.
        let mut moments: Vec<i64> = self.spans().map(written_moment).collect();
        let is_text = !matches!(kind, Kind::Date | Kind::Number);
        if is_text && (moments.len() < used || !moments.is_sorted_by(|one, next| one < next)) {
            return None;
        }

        moments.sort_unstable();
        let steps = match (kind, steps_max) {
            (Kind::Date, Some(steps_max)) => Steps::fitting(
                &moments,
                steps_max,
                Steps::natural_step_index(&moments),
                HOUR_INDEX,
            )?,
            (Kind::Date, None) => Steps::exact(&moments)?,
            _ => Steps::with_step(Step::Number, 1, &moments).map(|(steps, _)| steps)?,
        };
        drop(moments);

        let zone = self.common_zone(steps.step);
        if self.spans().all(|span| shift_from(zone, span) == 0) {
            return Some(steps);
        }
        let moments_in_zone =
            self.spans().map(|span| written_moment(span) - shift_from(zone, span));
        steps.with_hours(moments_in_zone.collect())
    }

    /// Returns the offset from UTC in which hours are placed. They are placed by elapsed time, so
    /// the hour that ends summer time has two positions. Longer steps are placed as written.
    fn common_zone(&self, step: Step) -> Option<i64> {
        if step == Step::Hour { self.spans().next().map(|span| span.offset) } else { None }
    }
}

/// Returns the seconds by which a time as it is written is ahead of a zone.
fn shift_from(zone: Option<i64>, span: &Span) -> i64 {
    zone.map_or(0, |zone| span.offset - zone)
}

const fn is_week(span: &Span) -> bool {
    span.length == 7 * DAY
}

/// Returns the moment that stands for a value, in its own time zone.
const fn written_moment(span: &Span) -> i64 {
    span.start + if is_week(span) { TO_THURSDAY } else { 0 }
}

/// Returns whether the used values lie on a scale of whole numbers. Ages such as `100+` and months
/// such as 202401 do not.
fn is_whole_number_scale(cells: Cells<'_>, used: &Counts) -> bool {
    cells.range().is_some_and(|(_, greatest)| greatest <= 2200.0)
        && cells.are_whole()
        && (are_years(&cells) || used.codes().all(|code| code < cells.column.ranked))
}

/// Returns the time or the number that a value stands for, if it can be on an axis.
fn span(column: &Column, code: u32, text: &str) -> Option<Span> {
    #[expect(clippy::cast_possible_truncation, reason = "years and ages")]
    let start = match column.kind() {
        Kind::Date | Kind::Number if code >= column.ranked => None,
        Kind::Date => return date::span(text, column.writing.month_first),
        Kind::Number => column.parse(text, column.writing).map(|number| number as i64),
        _ if text.len() <= CHART_STEP_BYTES_MAX => leading_year(text),
        _ => None,
    };
    start.map(|start| Span { start, length: 1, offset: 0 })
}

/// Returns whether a series with rows at `filled` of so many positions is irregular.
pub(crate) const fn is_irregular(filled: usize, places: usize) -> bool {
    filled.saturating_mul(100) < places.saturating_mul(REGULAR_PERCENT)
}

/// Evenly spaced positions from the first moment to the last.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Steps {
    pub(crate) step: Step,
    /// The number of parts of a step: 60 for the minutes of an hour, or else 1.
    parts: i64,
    first: i64,
    /// The number of parts from one position to the next.
    stride: i64,
    places: usize,
    /// Whether a position may have several of the moments.
    pub(crate) is_coarser: bool,
    is_quarterly: bool,
}

/// The steps of dates, shortest first.
const DATE_STEPS: [Step; 4] = [Step::Hour, Step::Day, Step::Month, Step::Year];

/// Indices in [`DATE_STEPS`].
const HOUR_INDEX: usize = 0;
const DAY_INDEX: usize = 1;

impl Steps {
    /// Returns the index of the longest step at whose beginnings all moments lie.
    fn natural_step_index(moments: &[i64]) -> Option<usize> {
        let begins =
            |step: Step| moments.iter().all(|moment| step.begin(step.of(*moment)) == *moment);
        DATE_STEPS.iter().rposition(|step| begins(*step))
    }

    /// Gives each of the ascending moments its own position, to the minute.
    fn exact(moments: &[i64]) -> Option<Self> {
        let own = Self::natural_step_index(moments).and_then(|index| DATE_STEPS.get(index));
        let (step, parts) = own.map_or((Step::Hour, 60), |step| (*step, 1));
        Self::with_step(step, parts, moments).map(|(steps, _)| steps)
    }

    /// Finds the shortest steps for ascending moments that are neither too many nor mostly empty.
    /// The search begins at the index of their natural step in [`DATE_STEPS`], or else at
    /// `shortest_index`.
    fn fitting(
        moments: &[i64],
        places_max: usize,
        natural_index: Option<usize>,
        shortest_index: usize,
    ) -> Option<Self> {
        let first_index = natural_index.unwrap_or(shortest_index);
        let mut best = None;
        for (index, step) in DATE_STEPS.into_iter().enumerate().skip(first_index) {
            let (steps, filled_places) = Self::with_step(step, 1, moments)?;
            let has_longer_step = step != Step::Year;
            if steps.places > places_max && has_longer_step {
                continue;
            }
            // A single position makes no line, so the previous step is kept.
            if steps.places < 2 && best.is_some() {
                break;
            }

            best = Some(Self { is_coarser: natural_index != Some(index), ..steps });
            if filled_places * 100 >= steps.places * FILLED_PERCENT {
                break;
            }
        }
        best
    }

    /// Recomputes steps of hours for other moments.
    fn with_hours(self, mut moments: Vec<i64>) -> Option<Self> {
        moments.sort_unstable();
        let has_minutes = !self.is_coarser && moments.iter().any(|moment| moment % 3_600 != 0);
        let (steps, _) = Self::with_step(Step::Hour, if has_minutes { 60 } else { 1 }, &moments)?;
        Some(Self { is_coarser: self.is_coarser, ..steps })
    }

    /// Finds the positions for a step, and how many of them have a moment.
    fn with_step(step: Step, parts: i64, moments: &[i64]) -> Option<(Self, usize)> {
        let first = step.of(moments.first()?.checked_mul(parts)?);

        // The stride is the longest that reaches every moment, such as five years for a census.
        let mut stride = 0;
        let mut last = first;
        let mut filled_places = 1;
        for moment in moments {
            let number = step.of(moment.checked_mul(parts)?);
            if number != last {
                stride = greatest_common_divisor(stride, number.checked_sub(last)?);
                filled_places += 1;
                last = number;
            }
        }
        let stride = stride.max(1);
        let places = usize::try_from((last.checked_sub(first)? / stride).checked_add(1)?).ok()?;
        let is_coarser = false;
        let is_quarterly = false;
        Some((Self { step, parts, first, stride, places, is_coarser, is_quarterly }, filled_places))
    }

    /// Returns the position of one of the moments that the steps were made for.
    fn place(&self, moment: i64) -> usize {
        let number = self.step.of(moment * self.parts);
        usize::try_from((number - self.first) / self.stride).unwrap_or_default()
    }

    /// Names a position by the moment in which it begins: `2024`, `2024-03`, `2024-K1`,
    /// `2024-03-05`, `2024-03-05 14:00`. `shift` is added to that moment, in seconds.
    fn label(&self, place: usize, shift: i64) -> String {
        let place = i64::try_from(place).unwrap_or_default();
        let number = self.first + place * self.stride;
        let moment = self.step.begin(number) / self.parts + shift;
        let (year, month, day) = date::year_month_day(moment.div_euclid(86_400));
        match self.step {
            Step::Month | Step::Year if self.is_quarterly => {
                format!("{year:04}-K{}", month / 3 + 1)
            }
            Step::Number | Step::Year => number.to_string(),
            Step::Month => format!("{year:04}-{month:02}"),
            Step::Day => format!("{year:04}-{month:02}-{day:02}"),
            Step::Hour => {
                let minutes = moment.rem_euclid(86_400) / 60;
                format!("{year:04}-{month:02}-{day:02} {:02}:{:02}", minutes / 60, minutes % 60)
            }
        }
    }
}

/// Returns the greatest common divisor.
const fn greatest_common_divisor(mut one: i64, mut other: i64) -> i64 {
    while other != 0 {
        (one, other) = (other, one % other);
    }
    one.abs()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn axis_labels(moments: &[impl AsRef<str>]) -> Vec<String> {
        let mut moments: Vec<i64> =
            moments.iter().map(|text| date::value(text.as_ref(), false).unwrap()).collect();
        moments.sort_unstable();
        let steps = Steps::fitting(&moments, 400, Steps::natural_step_index(&moments), 0).unwrap();
        let places = moments.iter().map(|moment| steps.place(*moment));
        assert!(places.is_sorted());
        assert_eq!(steps.place(*moments.last().unwrap()), steps.places - 1);
        (0..steps.places).map(|place| steps.label(place, 0)).collect()
    }

    #[test]
    fn a_gap_between_dates_gets_a_position_on_the_axis() {
        let months = axis_labels(&["2024M01", "2024M02", "2024M04"]);
        let every_fourth_year = axis_labels(&["2014-01-01", "2018-01-01", "2026-01-01"]);

        assert_eq!(months, ["2024-01", "2024-02", "2024-03", "2024-04"]);
        assert_eq!(every_fourth_year, ["2014", "2018", "2022", "2026"]);
    }

    #[test]
    fn evenly_spaced_dates_get_one_position_each() {
        let quarterly = ["2023-10", "2024-01", "2024-04"];
        let hourly = ["2024-03-05 13:00", "2024-03-05 14:00"];

        assert_eq!(axis_labels(&quarterly), quarterly);
        assert_eq!(axis_labels(&hourly), hourly);
        assert_eq!(axis_labels(&["1969-12-31"]), ["1969-12-31"]);
    }

    #[test]
    fn weeks_are_labelled_by_their_mondays() {
        assert_eq!(axis_labels(&["2020-W11", "2020-W12"]), ["2020-03-09", "2020-03-16"]);
    }

    #[test]
    fn the_hours_of_28_days_are_joined_into_days() {
        let hours: Vec<String> = (0..24 * 28)
            .map(|hour| format!("2024-02-{:02} {:02}:00", hour / 24 + 1, hour % 24))
            .collect();

        assert_eq!(axis_labels(&hours).len(), 28);
    }

    #[test]
    fn the_dates_of_ten_summers_are_joined_into_years() {
        let summer_dates =
            |year: u32| [6, 7, 8].map(|month| format!("{year}-{month:02}-{:02}", year % 9 + 1));
        let dates: Vec<String> = (2015..2025).flat_map(summer_dates).collect();

        assert_eq!(axis_labels(&dates).len(), 10);
    }

    #[test]
    fn exact_steps_keep_minutes_apart() {
        // These are 10, 20 and 70 minutes after midnight, in seconds.
        let steps = Steps::exact(&[600, 1_200, 4_200]).unwrap();

        assert_eq!(steps.places, 7);
        assert_eq!(steps.place(4_200), 6);
        assert!(!steps.is_coarser);
        assert_eq!(steps.label(6, 0), "1970-01-01 01:10");
    }
}
