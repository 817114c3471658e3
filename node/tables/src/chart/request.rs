//! The request whose answer a chart draws, and the periods in which that answer has no row.

use super::{Chart, ChartSeries, Step};
use crate::limits::{CHART_POINTS_MAX, CHART_STEPS_MAX};
use crate::model::aggregate::{Aggregate, Function};
use crate::model::role::Role;
use crate::query::{BETWEEN, Comparison, Filter, GroupBy, Period, Query, Request};
use crate::schema::Operation;
use crate::store::TableFile;
use crate::store::field::Field;
use crate::text::days::DayRange;
use crate::text::kind::Kind;
use crate::text::sentence::excerpt;

#[doc(hidden)]
impl Chart {
    /// Returns the request that has its figures, among the rows that `query` selects. If each mark is
    /// a cell, or the chart has reshaped the table, that is a list of the columns which it reads.
    pub fn request(&self, table: &TableFile, query: &Query) -> Request {
        let mut request = Request::default();
        request.query.search.clone_from(&query.search);
        request.query.filters = [query.filters.clone(), self.filters(table)].concat();

        let drawn = || [&self.along].into_iter().chain(&self.by).chain(&self.measure);
        let is_reshaped = drawn().any(|key| table.field(key).is_none());
        match self.function() {
            Some(function) if !is_reshaped => {
                request.groups.push(GroupBy::new(&self.along, self.joined_period()));
                request.groups.extend(self.by.iter().map(|by| GroupBy::new(by, None)));
                let measure = self.measure.as_deref().unwrap_or_default();
                request.aggregates.push(Aggregate::new(measure, function));
            }
            _ => {
                let is_read = |field: &&Field| {
                    let is_figure = field.column().kind() == Kind::Number;
                    drawn().any(|key| key == field.key())
                        || (is_reshaped && (is_figure || field.role() == Role::Time))
                };
                let read = table.fields().iter().filter(is_read);
                request.query.columns = read.map(|field| field.key().to_owned()).collect();
            }
        }
        request
    }

    const fn function(&self) -> Option<Function> {
        match self.operation {
            Operation::Each => None,
            Operation::Count => Some(Function::Count),
            Operation::Sum => Some(Function::Sum),
            Operation::Mean => Some(Function::Avg),
            Operation::Median => Some(Function::Median),
        }
    }

    fn joined_period(&self) -> Option<Period> {
        self.joined_dates.as_ref().and(self.step).and_then(Step::period)
    }

    /// Returns the filters that fix its columns, and that leave out its stated totals.
    fn filters(&self, table: &TableFile) -> Vec<Filter> {
        let mut filters = Vec::new();
        for field in table.fields() {
            let column = field.key().to_owned();
            let totals = &field.column().meaning().totals;
            let is_left_out = |total: &String| {
                self.total_names.iter().any(|name| name.trim() == excerpt(total).trim())
            };

            let fixed = self.only.iter().find(|(key, _)| *key == column);
            let (comparison, value) = match (fixed, totals.as_slice()) {
                (Some((_, value)), _) => (Comparison::Exact, value.clone()),
                (None, _) if !totals.iter().any(is_left_out) => continue,
                (None, [total]) => (Comparison::Differs, total.clone()),
                (None, _) => (Comparison::NotIn, totals.join(&BETWEEN.to_string())),
            };
            filters.push(Filter { column, comparison, value });
        }
        filters
    }

    /// Gives a line of sums or counts a position for every period from its first to its last.
    ///
    /// A period without rows is zero if `is_whole` holds for the line's name and the period's days.
    /// Otherwise it has no value. Nothing changes if the periods are too many.
    pub fn show_every_period(
        &mut self,
        period: Period,
        is_whole: impl Fn(Option<&str>, DayRange) -> bool,
    ) {
        let Some(periods) = self.periods(period) else { return };
        let labels: Vec<String> = periods.iter().map(|days| label(period, *days)).collect();
        let old_indices: Vec<Option<usize>> =
            labels.iter().map(|label| self.labels.binary_search(label).ok()).collect();
        // The chart stays as it is if one of its labels is not among the periods.
        if old_indices.iter().flatten().count() < self.labels.len() {
            return;
        }

        let is_count = self.operation == Operation::Count;
        for line in &mut self.series {
            let is_zero_without_rows = |days| is_whole(line.name.as_deref(), days);
            let slots = old_indices.iter().copied().zip(periods.iter().copied());
            *line = spread_over_periods(line, slots, is_count, is_zero_without_rows);
        }

        self.labels = labels;
        self.positions.clear();
        if self.operation == Operation::Each {
            self.rows = self.series.iter().flat_map(|line| &line.values).flatten().count();
        }
    }

    /// Returns all periods from its first label to its last, unless they are too many to draw.
    fn periods(&self, period: Period) -> Option<Vec<DayRange>> {
        self.step?;
        let first = DayRange::parse_day_first(self.labels.first()?)?;
        let last = DayRange::parse_day_first(self.labels.last()?)?;
        let containing = |day: i64| {
            let day = DayRange::new(day, day);
            period.months().map_or(day, |months| day.widened(months))
        };

        let periods_max = CHART_STEPS_MAX.min(CHART_POINTS_MAX / self.series.len().max(1));
        let consecutive = core::iter::successors(Some(containing(first.first)), |days| {
            (days.last < last.last).then(|| containing(days.last + 1))
        });
        let periods: Vec<DayRange> = consecutive.take(periods_max + 1).collect();
        (periods.len() <= periods_max).then_some(periods)
    }
}

impl Step {
    /// Returns the period of a grouped query that has such steps, or the shortest one for hours.
    pub(super) const fn period(self) -> Option<Period> {
        match self {
            Self::Hour | Self::Day => Some(Period::Day),
            Self::Month => Some(Period::Month),
            Self::Year => Some(Period::Year),
            Self::Number => None,
        }
    }
}

/// Returns a line with a value for each period. A period comes after its index in the old line.
fn spread_over_periods(
    line: &ChartSeries,
    periods: impl Iterator<Item = (Option<usize>, DayRange)>,
    is_count: bool,
    is_zero_without_rows: impl Fn(DayRange) -> bool,
) -> ChartSeries {
    let mut spread = ChartSeries { name: line.name.clone(), ..ChartSeries::default() };
    for (index, (old_index, days)) in periods.enumerate() {
        let value = old_index.and_then(|old_index| *line.values.get(old_index)?);
        let was_among =
            |indices: &[usize]| old_index.is_some_and(|old_index| indices.contains(&old_index));
        let has_rows = value.is_some_and(|value| !is_count || value > 0.0);

        if was_among(&line.gaps) {
            spread.gaps.push(index);
            spread.values.push(None);
        } else if has_rows {
            if was_among(&line.incomplete) {
                spread.incomplete.push(index);
            }
            spread.values.push(value);
        } else {
            spread.values.push(is_zero_without_rows(days).then_some(0.0));
        }
    }
    spread
}

/// Names a period as a grouped query does.
fn label(period: Period, days: DayRange) -> String {
    let [day, _] = days.iso_days();
    let prefix = |end: usize| day.get(..end).unwrap_or_default().to_owned();
    match period {
        Period::Year => prefix(4),
        Period::Quarter => {
            let month: u8 = day.get(5..7).and_then(|month| month.parse().ok()).unwrap_or(1);
            format!("{}-Q{}", prefix(4), month.div_ceil(3))
        }
        Period::Month => prefix(7),
        Period::Day => day,
    }
}
