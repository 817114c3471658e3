//! Compares the publishers of a combined table: in total, per inhabitant, by share or by change.
//!
//! Invariant: a figure that lacks its population, or the same months of the earlier period, is absent
//! rather than estimated.

use dela_tables::specification::columns::PUBLISHER;
use dela_tables::{
    Aggregate, Comparison, Field, Filter, Function, GroupBy, QueryError, Request, Warning,
    plain_cell,
};

use super::population::Population;
use crate::combined::CombinedTable;
use crate::combined::periods::{Periods, Span, month_text};

/// What a measure is related to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Basis {
    /// Nothing.
    Total,
    /// The publisher's inhabitants.
    PerInhabitant,
    /// The sum of all publishers, in per cent.
    Share,
    /// The same months of the year before, in per cent.
    Change,
}

/// The figure of one publisher.
#[derive(Debug)]
pub struct Figure {
    /// Its name.
    pub publisher: String,
    /// The cell of the measure.
    pub cell: String,
    /// The measure in relation to its basis.
    pub value: Option<f64>,
    /// The number of its matching rows.
    pub rows: u64,
}

/// The result of a comparison.
#[derive(Debug)]
pub struct Figures {
    /// In the order of the publishers' names.
    pub all: Vec<Figure>,
    /// The column of the measure.
    pub field: Option<Field>,
    /// The rows that a filter could not compare.
    pub left_out: usize,
    /// The warnings about all rows that the figures rest on.
    pub warnings: Vec<Warning>,
    /// The months of each publisher.
    pub periods: Periods,
    /// For a change: the earlier period and the later one.
    pub compared: Option<[Span; 2]>,
}

impl Basis {
    /// Returns whether it means anything for a function. A mean has no share, for example.
    pub const fn suits(self, function: Function) -> bool {
        match self {
            Self::Total | Self::Change => true,
            Self::PerInhabitant => {
                matches!(function, Function::Sum | Function::Count | Function::Distinct)
            }
            Self::Share => matches!(function, Function::Sum | Function::Count),
        }
    }
}

impl Figures {
    /// Computes a measure of the rows that a request selects. It reads the disk.
    pub fn new(
        source: &CombinedTable,
        request: &Request,
        measure: &Aggregate,
        basis: Basis,
        population: &Population,
    ) -> Result<Self, QueryError> {
        if basis == Basis::Change
            && let Some(figures) = Self::change(source, request, measure)?
        {
            return Ok(figures);
        }
        let mut figures = Self::totals(source, request.clone(), measure)?;
        let sum: f64 = figures.all.iter().filter_map(|it| it.value).sum();
        for figure in &mut figures.all {
            figure.value = figure.value.and_then(|value| match basis {
                Basis::Total => Some(value),
                Basis::PerInhabitant => {
                    Some(value / population.inhabitants.get(&figure.publisher)?)
                }
                Basis::Share => Some(100.0 * value / sum).filter(|it| it.is_finite()),
                Basis::Change => None,
            });
        }
        Ok(figures)
    }

    fn totals(
        source: &CombinedTable,
        mut request: Request,
        measure: &Aggregate,
    ) -> Result<Self, QueryError> {
        let count = Aggregate::new("", Function::Count);
        request.groups = vec![GroupBy::new(PUBLISHER, None)];
        request.aggregates = vec![measure.clone(), count.clone()];
        (request.query.after, request.query.limit, request.query.sort) = (0, usize::MAX, None);
        let (mut cursor, mut all) = (source.table.run(&request)?, Vec::new());
        while let Some(batch) = cursor.next_batch()? {
            let [Some(names), Some(values), Some(rows)] =
                [PUBLISHER, &measure.key(), &count.key()].map(|key| batch.table().column(key))
            else {
                break;
            };
            all.extend((0..batch.table().rows()).map(|row| Figure {
                publisher: names.value(row).to_owned(),
                cell: values.value(row).to_owned(),
                value:
                    plain_cell(values, values.value(row)).trim_end_matches(['%', ' ']).parse().ok(),
                rows: rows.value(row).parse().unwrap_or_default(),
            }));
        }
        Ok(Self {
            all,
            field: cursor.fields().iter().find(|it| it.aggregate() == Some(measure)).cloned(),
            left_out: cursor.left_out(),
            warnings: [cursor.warnings(), &source.warnings_for(&request)].concat(),
            periods: Periods::of(source, &request),
            compared: None,
        })
    }

    /// Compares the selected months with those a year earlier. Of more than twelve, it takes those of the
    /// last calendar year. Returns `None` if no row has a date.
    fn change(
        source: &CombinedTable,
        request: &Request,
        measure: &Aggregate,
    ) -> Result<Option<Self>, QueryError> {
        let extent = Periods::of(source, request).extent().filter(|it| it.1 >= 24);
        let Some(((time, _), (first, last))) =
            source.specification.definition.event_columns().zip(extent)
        else {
            return Ok(None);
        };
        let first = if last - first < 12 { first } else { last - last % 12 };
        let compared = [(first - 12, last - 12), (first, last)];
        let [earlier, later] = compared.map(|(first, last)| {
            let mut request = request.clone();
            request
                .query
                .filters
                .retain(|it| source.table.field(&it.column).map(Field::key) != Some(time));
            for (comparison, month) in [(Comparison::Greater, first), (Comparison::Less, last)] {
                request.query.filters.push(Filter {
                    column: time.to_owned(),
                    comparison,
                    value: month_text(month),
                });
            }
            Self::totals(source, request, measure)
        });
        let (mut earlier, mut later) = (earlier?, later?);
        for figure in &mut later.all {
            let before = earlier
                .all
                .iter()
                .find(|it| it.publisher == figure.publisher)
                .and_then(|it| it.value);
            let before = before.filter(|it| {
                *it > 0.0 && later.periods.repeats(&earlier.periods, 12, &figure.publisher)
            });
            figure.value =
                figure.value.zip(before).map(|(now, before)| 100.0 * (now - before) / before);
        }
        earlier.warnings.retain(|it| !later.warnings.contains(it));
        later.warnings.append(&mut earlier.warnings);
        Ok(Some(Self { compared: Some(compared), ..later }))
    }
}
