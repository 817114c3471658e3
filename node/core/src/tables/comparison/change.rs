//! Compares each publisher's selected days with the same days a year earlier.

use std::collections::BTreeMap;

use dela_tables::basis::{DayRange, DaySet};
use dela_tables::{Field, QueryError, Request, WarningCode};

use super::{ComparedAs, Figure, Figures};
use crate::basis::{Periods, intervals, other_periods};
use crate::combined::CombinedTable;

/// The warnings about the days of a query, which a change chooses by itself.
const ABOUT_DAYS: [WarningCode; 2] = [WarningCode::UnequalPeriods, WarningCode::MissingMonths];

/// The days of each publisher that a change compares.
struct ComparedDays {
    /// Lacks a publisher whose files do not cover the same months a year earlier.
    earlier_days: BTreeMap<String, DaySet>,
    later_days: BTreeMap<String, DaySet>,
}

impl ComparedDays {
    fn new(source: &CombinedTable, window: &DaySet) -> Self {
        let mut earlier_days = BTreeMap::new();
        let mut later_days = BTreeMap::new();
        for (publisher, coverage) in &source.coverage {
            let days = coverage.days.intersection(window);
            let in_both_years = days.intersection(&coverage.days.shifted(1));
            // A publisher is compared only if the year before covers all the same months.
            if in_both_years.widened(1) == days.widened(1) {
                earlier_days.insert(publisher.clone(), in_both_years.shifted(-1));
                later_days.insert(publisher.clone(), in_both_years);
            } else {
                later_days.insert(publisher.clone(), days);
            }
        }
        Self { earlier_days, later_days }
    }
}

/// Returns the selected days, or their last calendar year if they are more than a year.
fn compared_window(selected: DayRange) -> DaySet {
    let last_year = DayRange::new(selected.last, selected.last).widened(12);
    DaySet::from(if selected.length() <= 366 { selected } else { last_year })
}

impl Figures {
    /// Turns totals into changes. Of more than a year, it takes the last calendar year.
    pub(super) fn into_change(
        mut self,
        source: &CombinedTable,
        request: &Request,
    ) -> Result<Self, QueryError> {
        let time_column = source.specification.definition.time_column();
        let extent = self.basis.periods.all().extent();
        let (Some(time_column), Some(extent)) = (time_column, extent) else {
            for figure in &mut self.all {
                figure.value = None;
            }
            return Ok(self);
        };

        let window = compared_window(extent).intersection(&self.basis.periods.all());
        let ComparedDays { earlier_days, later_days } = ComparedDays::new(source, &window);
        let earlier = Self::totals_within(source, request, time_column, &earlier_days)?;
        let mut later = Self::totals_within(source, request, time_column, &later_days)?;
        later.add_zeros(&earlier, request);
        later.set_changes_since(&earlier);

        let publishers = self.all.iter().map(|figure| &figure.publisher);
        let without_later_days =
            publishers.filter(|name| later_days.get(*name).is_some_and(DaySet::is_empty));
        let ended_warning = other_periods(without_later_days);
        later.set_days(later_days);

        // A change chooses its own days, so the query's warnings about days are replaced.
        later.add_warnings(earlier.basis.warnings);
        later.basis.warnings.retain(|warning| !warning.is_any_of(&ABOUT_DAYS));
        later.add_warnings(later.basis.periods.inequality());
        later.add_warnings(self.basis.absent.into_iter().chain(ended_warning));

        let days = later.basis.periods.all();
        later.compared = Some([days.shifted(-1), days]);
        Ok(later)
    }

    /// Like [`Self::totals`], with each publisher's own days in place of the request's filters on time.
    fn totals_within(
        source: &CombinedTable,
        request: &Request,
        time_column: &str,
        days_by_publisher: &BTreeMap<String, DaySet>,
    ) -> Result<Self, QueryError> {
        let files = source.files_with_rows().into_iter();
        let days_by_file: Vec<_> = files
            .map(|file| days_by_publisher.get(file.publisher()).cloned().unwrap_or_default())
            .collect();
        let rows = source.table.rows_in_days(time_column, &days_by_file)?;

        let mut request = request.clone();
        let is_time =
            |column: &str| source.table.field(column).map(Field::key) == Some(time_column);
        request.query.filters.retain(|filter| !is_time(&filter.column));
        request.within = Some((vec![time_column.to_owned()], rows));
        Self::totals(source, &request)
    }

    /// Sets each value to the change in per cent, if the publisher's earlier total is positive.
    fn set_changes_since(&mut self, earlier: &Self) {
        for figure in &mut self.all {
            let earlier_figure =
                earlier.all.iter().find(|other| other.publisher == figure.publisher);
            figure.value = match (earlier_figure.and_then(|other| other.total), figure.total) {
                (Some(before), Some(now)) if before > 0.0 => Some(100.0 * (now - before) / before),
                _ => None,
            };
        }
    }

    /// States in the basis which days each publisher's figure covers.
    fn set_days(&mut self, mut days_by_publisher: BTreeMap<String, DaySet>) {
        for publisher_basis in &mut self.basis.publishers {
            let days =
                publisher_basis.publisher.as_ref().and_then(|name| days_by_publisher.get(name));
            publisher_basis.days = days.map_or_default(intervals);
        }

        let has_figure = |name: &String| self.all.iter().any(|figure| figure.publisher == *name);
        days_by_publisher.retain(|name, days| !days.is_empty() && has_figure(name));
        self.basis.periods = Periods(days_by_publisher);
    }

    /// Adds the publishers whose files cover both years, but that have only earlier rows.
    fn add_zeros(&mut self, earlier: &Self, request: &Request) {
        let is_sum_or_count = request
            .aggregates
            .first()
            .is_some_and(|measure| ComparedAs::PerInhabitant.suits(measure.function));
        if !is_sum_or_count {
            return;
        }

        for Figure { publisher, .. } in &earlier.all {
            if self.all.iter().all(|figure| figure.publisher != *publisher) {
                self.all.push(Figure {
                    publisher: publisher.clone(),
                    cell: "0".to_owned(),
                    total: Some(0.0),
                    value: None,
                    rows: 0,
                });
            }
        }
    }
}
