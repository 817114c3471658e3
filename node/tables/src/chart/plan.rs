//! Plans a chart: the measure, the operation, the axis, and the rows that it uses.
//!
//! Invariants:
//! - Arithmetic is planned only if a reader or the publisher chose it, or if a confirmed or
//!   declared schema allows it. Otherwise each mark is one cell.
//! - Codes and identifiers are never measures.
//! - A total is never added to its parts, and no sum crosses a category that must not be added.

mod dimension;
mod groups;
mod parts;
mod selection;

use core::cmp::Reverse;

pub(crate) use dimension::{Amounts, Counts};
use dimension::{Dimension, restricts_sums};
pub(crate) use parts::Point;
use selection::Selection;

use crate::chart::axis::Axis;
use crate::chart::summary::{How, Wish};
use crate::limits::{
    CHART_AXES_TRIED, CHART_BARS_MAX, CHART_CELLS_EXAMINED, CHART_COLUMNS_EXAMINED,
};
use crate::model::column::Column;
use crate::model::role::Role;
use crate::model::table::Table;
use crate::schema::{ChartChoice, ChartSpec, ColumnRole, Operation, Status, Summing};
use crate::text::kind::Kind;
use crate::text::sentence::is_blank;

/// With more measures than this, the subject of a table is unclear unless a name shows it.
const MEASURES_MAX: usize = 8;

/// A longer list than all municipalities is ranked only if its subject is clear.
const CATEGORIES_MAX: usize = 400;

/// One chart that can be computed.
pub(crate) struct Plan<'t> {
    pub(crate) along: &'t Column,
    /// The positions on a line chart; `None` for bars.
    pub(crate) axis: Option<Axis<'t>>,
    /// Whether bars are periods, which keep their order.
    pub(crate) is_time: bool,
    pub(crate) by: Option<&'t Column>,
    /// Whether the smaller values of `by` may be added into one line.
    pub(crate) joins_others: bool,
    /// The rows that remain after `only` and `totals` are applied.
    pub(crate) rows: Vec<u32>,
    /// Columns that are fixed at one value.
    pub(crate) only: Vec<(&'t Column, u32)>,
    /// A time column that the chart does not show, although its rows are of several periods.
    pub(crate) mixed_periods: Option<&'t Column>,
    /// Totals that are left out.
    pub(crate) totals: Vec<&'t str>,
}

/// Who chose the operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Chooser {
    Nobody,
    Publisher,
    Reader,
}

/// The choices that all candidate plans for one request share.
pub(crate) struct Planner<'t, 'a> {
    rows: &'a [u32],
    wish: Wish<'a>,
    chooser: Chooser,
    dimensions: Vec<Dimension<'t>>,
    /// The values that the publisher fixed.
    only: Vec<(&'t Column, u32)>,
    /// The sums that a confirmed or declared schema allows.
    summing: Summing,
    is_declared: bool,
    /// Whether the table has several measures, and none stands out.
    is_subject_unclear: bool,
    /// The position of the measure. The columns that identify a row usually come before it.
    measure_index: usize,
    pub(crate) amounts: Amounts<'t>,
    pub(crate) how: How,
}

impl<'t: 'a, 'a> Planner<'t, 'a> {
    /// Chooses the measure and the operation; `None` if there is to be no chart.
    pub(crate) fn new(table: &'t Table, rows: &'a [u32], wish: &Wish<'a>) -> Option<Self> {
        if !table.is_whole() {
            return None;
        }
        if *wish != Wish::default() {
            let chooser = if wish.how.is_some() { Chooser::Reader } else { Chooser::Nobody };
            return Self::from_wish(table, rows, *wish, chooser);
        }
        match &table.chart {
            ChartChoice::Automatic => Self::from_wish(table, rows, *wish, Chooser::Nobody),
            ChartChoice::Chosen(spec) => Self::from_spec(table, rows, spec),
            ChartChoice::None => None,
        }
    }

    fn from_spec(table: &'t Table, rows: &'a [u32], spec: &'t ChartSpec) -> Option<Self> {
        let how = match spec.operation {
            _ if spec.measure.is_none() => How::Count,
            Operation::Each => How::Each,
            Operation::Count => How::Count,
            Operation::Sum => How::Sum,
            Operation::Mean => How::Mean,
            Operation::Median => How::Median,
        };
        let wish = Wish {
            along: Some(&spec.along),
            measure: spec.measure.as_deref(),
            how: Some(how),
            // No column has an empty key, so this asks for a single line.
            by: Some(spec.by.as_deref().unwrap_or_default()),
        };
        let mut planner = Self::from_wish(table, rows, wish, Chooser::Publisher)?;
        // A chart that no longer fits the table is not replaced by a different one.
        let fits = planner.how == how && (spec.by.is_none() || planner.named(wish.by).is_some());
        if !fits || (table.status == Status::Inferred && how != How::Each) {
            return None;
        }
        for (key, value) in &spec.only {
            let column = table.columns.iter().find(|column| column.key == *key)?;
            let code = (0..column.values.len()).find(|code| column.values.text(*code) == value)?;
            planner.only.push((column, code));
        }
        Some(planner)
    }

    fn from_wish(
        table: &'t Table,
        rows: &'a [u32],
        wish: Wish<'a>,
        chooser: Chooser,
    ) -> Option<Self> {
        let limit = CHART_COLUMNS_EXAMINED.min(CHART_CELLS_EXAMINED / rows.len().max(1));
        let (first, rest) = table.columns.split_at(limit.min(table.columns.len()));
        let is_trusted = table.status != Status::Inferred;
        let (measure, is_subject_unclear) = match wish.measure {
            _ if wish.how == Some(How::Count) => (None, false),
            Some(key) => {
                let named = table.columns.iter().find(|column| column.key == key);
                (named.filter(|column| column.role() == Role::Measure), false)
            }
            None => match main_measure(first, is_trusted) {
                Some((measure, is_unclear)) => (Some(measure), is_unclear),
                // Counting is arithmetic too, so it needs a request.
                None if wish == Wish::default() => return None,
                None => (None, false),
            },
        };
        let summing = measure
            .filter(|_| is_trusted && !rest.iter().any(restricts_sums))
            .map_or(Summing::Never, |measure| measure.meaning().summing);
        let how = match wish.how {
            _ if measure.is_none() => How::Count,
            Some(how) => how,
            None if summing == Summing::Never => How::Each,
            None => How::Sum,
        };
        let is_wished = |column: &Column| [wish.along, wish.by].contains(&Some(column.key()));
        let dimensions = table.columns.iter().enumerate().filter(|(index, column)| {
            (*index < limit || is_wished(column)) && measure.is_none_or(|one| one.key != column.key)
        });
        let trusts_names = summing == Summing::Never && (how != How::Count || !is_trusted);
        let dimensions = dimensions.filter_map(|(index, column)| {
            Dimension::new(index, column, table.status, trusts_names)
        });
        let (mut dimensions, amounts) = (dimensions.collect::<Vec<_>>(), Amounts::new(measure));
        for dimension in dimensions.iter_mut().filter(|_| how != How::Count) {
            dimension.find_evident_totals(table.rows, &amounts);
            dimension.is_addable &=
                how != How::Sum || !dimension.parts_exceed_totals(table.rows, &amounts);
        }
        Some(Self {
            rows,
            wish,
            chooser,
            dimensions,
            only: Vec::new(),
            summing,
            is_declared: table.status == Status::Declared,
            is_subject_unclear,
            measure_index: measure.and_then(|one| table.column_index(&one.key)).unwrap_or_default(),
            amounts,
            how,
        })
    }

    /// Returns the candidate plans, best first.
    pub(crate) fn plans(&self) -> impl Iterator<Item = Plan<'t>> {
        let axes = match self.wish.along {
            Some(_) => self.named(self.wish.along).into_iter().collect(),
            None => self.axes(),
        };
        let axes = axes.into_iter().take(CHART_AXES_TRIED);
        axes.filter_map(|along| Selection::new(self, along)?.into_plan())
    }

    /// Returns whether the axis is chosen automatically, so that a poor chart is worse than none.
    pub(crate) const fn chooses_axis(&self) -> bool {
        self.wish.along.is_none()
    }

    /// Returns whether a sum may skip a few blank cells, as in a ledger. In statistics, a missing
    /// part makes the sum unknown.
    pub(crate) fn skips_blanks(&self) -> bool {
        !self.is_declared && self.summing != Summing::WithinPeriods
    }

    fn named(&self, key: Option<&str>) -> Option<&Dimension<'t>> {
        self.dimensions.iter().find(|one| Some(one.column.key()) == key)
    }

    /// Returns the columns that could be the axis, best first: time, then a scale, then categories.
    fn axes(&self) -> Vec<&Dimension<'t>> {
        let ranked = self.dimensions.iter().filter_map(|one| {
            let counts = Counts::new(one.column, self.rows);
            let used = counts.used;
            let is_mostly_blank = counts.rows() * 2 < self.rows.len();
            let is_wished_series = Some(one.column.key()) == self.wish.by;
            let is_too_long = used > CATEGORIES_MAX && self.is_subject_unclear;
            let class = match one.column.role() {
                _ if used < 2 || is_mostly_blank || one.is_contents || is_wished_series => {
                    return None;
                }
                // Ages that end with `100+` make no line, and the twenty largest say little.
                Role::Scale | Role::Category
                    if used > CHART_BARS_MAX
                        && one.column.is_scale()
                        && Axis::new(one.column, &counts, None).is_none() =>
                {
                    6
                }
                Role::Category if one.has_unread_numbers() => return None,
                Role::Time if used > 2 => u8::from(one.column.kind() != Kind::Date),
                Role::Scale if used > 2 => 2,
                Role::Time | Role::Scale => 6,
                Role::Category if one.is_text() && one.role != ColumnRole::Code && !is_too_long => {
                    3 + u8::from(self.how != How::Each && used > CHART_BARS_MAX)
                }
                Role::Category if used <= CHART_BARS_MAX && one.role != ColumnRole::Identifier => 5,
                _ => return None,
            };
            // Without arithmetic, the longest axis leaves the fewest columns to fix. Of equally
            // long ones, that with the longest words has the names.
            let is_by_length = self.how == How::Each && class > 2;
            let size = if is_by_length { (used, one.column.values.text.len()) } else { (0, 0) };
            Some(((class, Reverse(size)), one))
        });
        let mut ranked: Vec<_> = ranked.collect();
        ranked.sort_by_key(|(rank, _)| *rank);
        ranked.into_iter().map(|(_, one)| one).collect()
    }
}

/// Chooses the measure that a table is about, and returns whether that is only a guess among
/// several. It prefers one that may be summed, then an amount, the latest period, and the greatest
/// total.
fn main_measure(columns: &[Column], is_trusted: bool) -> Option<(&Column, bool)> {
    // A column without a name cannot be captioned, and a whole number that starts each row usually
    // identifies it.
    let is_doubtful = |index: usize, column: &Column| {
        let may_be_key = || index == 0 && !column.is_named_quantity() && column.is_whole();
        column.meaning().role.is_none() && (is_blank(column.name()) || may_be_key())
    };
    let measures = (0..)
        .zip(columns)
        .filter(|(_, column)| column.kind() == Kind::Number)
        .filter_map(|(index, column)| (!is_doubtful(index, column)).then_some(column))
        .filter(|column| column.proposed_role() == ColumnRole::Measure)
        .filter(|column| column.role() == Role::Measure);
    let claims = measures.map(|column| {
        let is_summed = is_trusted && column.meaning().summing != Summing::Never;
        let claim = (is_summed, column.is_named_amount(), column.named_period());
        (claim, column.greatest_if_total(), column)
    });
    let claims: Vec<_> = claims.collect();
    let (claim, _, best) =
        claims.iter().min_by(|one, other| other.0.cmp(&one.0).then(other.1.total_cmp(&one.1)))?;
    let stands_out = *claim != (false, false, None);
    (stands_out || claims.len() <= MEASURES_MAX).then_some((*best, !stands_out && claims.len() > 1))
}
