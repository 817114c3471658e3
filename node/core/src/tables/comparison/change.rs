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

impl Figures {
    /// Turns totals into changes. Of more than a year, it takes the last calendar year.
    pub(super) fn into_change(
        mut self,
        source: &CombinedTable,
        request: &Request,
    ) -> Result<Self, QueryError> {
        let time = source.specification.definition.time_column();
        let extent = self.basis.periods.all().extent();
        let (Some(time), Some(extent)) = (time, extent) else {
            for figure in &mut self.all {
                figure.value = None;
            }
            return Ok(self);
        };

        let last_year = DayRange::new(extent.last, extent.last).widened(12);
        let window = DaySet::from(if extent.length() <= 366 { extent } else { last_year });
        let window = window.intersection(&self.basis.periods.all());
        let ComparedDays { earlier_days, mut later_days } = ComparedDays::new(source, &window);

        let totals_within = |days: &BTreeMap<String, DaySet>| {
            let days_by_file: Vec<_> = source
                .files_with_rows()
                .iter()
                .map(|file| days.get(file.publisher()).cloned().unwrap_or_default())
                .collect();
            let mut request = request.clone();
            request
                .query
                .filters
                .retain(|filter| source.table.field(&filter.column).map(Field::key) != Some(time));
            request.within =
                Some((vec![time.to_owned()], source.table.rows_in_days(time, &days_by_file)?));
            Self::totals(source, &request)
        };
        let earlier = totals_within(&earlier_days)?;
        let mut later = totals_within(&later_days)?;
        later.add_zeros(&earlier, request);
        for figure in &mut later.all {
            let earlier_figure =
                earlier.all.iter().find(|other| other.publisher == figure.publisher);
            figure.value = match (earlier_figure.and_then(|other| other.total), figure.total) {
                (Some(before), Some(now)) if before > 0.0 => Some(100.0 * (now - before) / before),
                _ => None,
            };
        }
        for publisher_basis in &mut later.basis.publishers {
            let days = publisher_basis.publisher.as_ref().and_then(|name| later_days.get(name));
            publisher_basis.days = days.map_or_default(intervals);
        }

        let selected = self.all.iter().map(|figure| &figure.publisher);
        let ended = other_periods(
            selected.filter(|name| later_days.get(*name).is_some_and(DaySet::is_empty)),
        );
        later_days.retain(|name, days| {
            !days.is_empty() && later.all.iter().any(|figure| figure.publisher == *name)
        });
        later.basis.periods = Periods(later_days);

        later.warn(earlier.basis.warnings);
        later.basis.warnings.retain(|warning| !warning.is_any_of(&ABOUT_DAYS));
        later.warn(later.basis.periods.inequality());
        later.warn(self.basis.absent.into_iter().chain(ended));

        let days = later.basis.periods.all();
        later.compared = Some([days.shifted(-1), days]);
        Ok(later)
    }

    /// Adds the publishers whose files cover both years, but that have only earlier rows.
    fn add_zeros(&mut self, earlier: &Self, request: &Request) {
        let is_total = request
            .aggregates
            .first()
            .is_some_and(|measure| ComparedAs::PerInhabitant.suits(measure.function));
        if !is_total {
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
