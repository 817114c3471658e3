//! Plans a chart: the measure, the operation, the axis, and the rows that it uses.
//!
//! Invariants:
//! - Arithmetic is planned only if a reader or the publisher chose it, or if a confirmed or
//!   declared schema allows it. Otherwise each mark is one cell.
//! - Codes and identifiers are never measures.
//! - A chart that nobody asked for is drawn only if it needs no guess.
//! - A total is never added to its parts, and no sum crosses a category that must not be added.

mod dimension;
mod groups;
mod namesakes;
mod parts;
mod selection;
mod totals;

use core::cmp::Reverse;

pub(crate) use dimension::Counts;
use dimension::{Dimension, restricts_sums};
use namesakes::Namesakes;
use selection::Selection;

use crate::chart::axis::Axis;
use crate::chart::summary::{How, Wish};
use crate::limits::{
    CHART_AXES_TRIED, CHART_BARS_MAX, CHART_CELLS_EXAMINED, CHART_COLUMNS_EXAMINED,
    CHART_GROUPS_MAX,
};
use crate::model::column::Column;
use crate::model::role::{Contents as _, Role};
use crate::query::group::measure::Measure;
use crate::schema::{ChartChoice, ChartSpec, ColumnRole, Operation, Status, Summing};
use crate::store::bits::Bits;
use crate::store::scan::{Cells, Scan};
use crate::text::kind::Kind;
use crate::text::sentence::is_blank;
use crate::text::warning::WarningCode;

/// With more measures than this, the subject of a table is unclear unless a name shows it.
const MEASURES_MAX: usize = 8;

/// A longer list than all municipalities is ranked only if its subject is clear.
const CATEGORIES_MAX: usize = 400;

/// The warnings that values may stand under the wrong heading or label.
const MISREAD: [WarningCode; 4] = [
    WarningCode::NotOneTable,
    WarningCode::AnotherTable,
    WarningCode::LabelsMissing,
    WarningCode::NumbersSplit,
];

/// Words in the names of measures that are one part of a whole.
const PARTS: &str = "kvinnor män flickor pojkar women men female male females males";

/// Words in the names of numbers that are not quantities.
const LABELS: &str = "anknytning telefon tel phone postnr nummer nr kod code id rang rank \
    ranking placering zon zone";

/// One chart that can be computed.
pub(crate) struct Plan<'t> {
    pub(crate) along: Cells<'t>,
    /// The positions on a line chart; `None` for bars.
    pub(crate) axis: Option<Axis<'t>>,
    /// Whether bars are periods, which keep their order.
    pub(crate) is_time: bool,
    pub(crate) by: Option<Cells<'t>>,
    /// Whether the smaller values of `by` may be added into one line.
    pub(crate) joins_others: bool,
    /// The rows that remain after `only` and `totals` are applied.
    pub(crate) rows: Bits,
    /// Columns that are fixed at one value.
    pub(crate) only: Vec<(Cells<'t>, u32)>,
    /// A time column that the chart does not show, although its rows are of several periods.
    pub(crate) mixed_periods: Option<Cells<'t>>,
    /// Totals that are left out.
    pub(crate) totals: Vec<(Cells<'t>, u32)>,
    /// The columns in `only` that follow the latest period.
    pub(crate) latest: Vec<Cells<'t>>,
    /// Whether it shows an arbitrary part, or rests on a total that only arithmetic shows.
    pub(crate) is_guess: bool,
    /// Other columns in which all its rows have the same value.
    pub(crate) constants: Vec<(Cells<'t>, u32)>,
    /// The names of the bars or lines, if `along` or `by` has their codes instead.
    namesakes: Option<Namesakes<'t>>,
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
    rows: &'a Bits,
    wish: Wish<'a>,
    chooser: Chooser,
    dimensions: Vec<Dimension<'t>>,
    /// The values that the publisher fixed.
    only: Vec<(Cells<'t>, u32)>,
    /// The sums that a confirmed or declared schema allows.
    summing: Summing,
    is_declared: bool,
    /// Whether the table has several measures, and none stands out.
    is_subject_unclear: bool,
    /// The position of the measure. The columns that identify a row usually come before it.
    measure_index: usize,
    pub(crate) measure: Measure<'t>,
    pub(crate) how: How,
    pub(crate) keeps_zeros: bool,
    pub(crate) bars_max: usize,
}

impl<'t: 'a, 'a> Planner<'t, 'a> {
    /// Chooses the measure and the operation; `None` if there is to be no chart.
    pub(crate) fn new(scan: &'t Scan<'t>, rows: &'a Bits, wish: &Wish<'a>) -> Option<Self> {
        if !scan.table.is_whole() {
            return None;
        }
        if *wish != Wish::default() {
            let chooser = if wish.how.is_some() { Chooser::Reader } else { Chooser::Nobody };
            return Self::from_wish(scan, rows, *wish, chooser);
        }
        match &scan.table.chart {
            ChartChoice::Automatic
                if scan.table.warnings.iter().any(|it| it.is_any_of(&MISREAD)) =>
            {
                None
            }
            ChartChoice::Automatic => Self::from_wish(scan, rows, *wish, Chooser::Nobody),
            ChartChoice::Chosen(spec) => Self::from_spec(scan, rows, spec)
                .filter(|it| scan.table.status != Status::Inferred || it.how == How::Each),
            ChartChoice::None => None,
        }
    }

    pub(crate) fn from_spec(
        scan: &'t Scan<'t>,
        rows: &'a Bits,
        spec: &'a ChartSpec,
    ) -> Option<Self> {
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
        let mut planner = Self::from_wish(scan, rows, wish, Chooser::Publisher)?;
        // A chart that no longer fits the table is not replaced by a different one.
        let fits = planner.how == how && (spec.by.is_none() || planner.named(wish.by).is_some());
        if !fits {
            return None;
        }
        for (key, value) in &spec.only {
            let (cells, mut found) = (scan.columns().find(|cells| cells.column.key == *key)?, None);
            cells.each(0..cells.len(), |code, text| {
                found = found.or((text == value).then_some(code));
            });
            planner.only.push((cells, found?));
        }
        Some(planner)
    }

    fn from_wish(
        scan: &'t Scan<'t>,
        rows: &'a Bits,
        wish: Wish<'a>,
        chooser: Chooser,
    ) -> Option<Self> {
        let table = scan.table;
        // A reader's chart examines columns whatever the number of rows, so that no sum overlooks
        // a total.
        let is_requested = chooser != Chooser::Publisher && wish != Wish::default();
        let affordable =
            if is_requested { usize::MAX } else { CHART_CELLS_EXAMINED / rows.count().max(1) };
        let limit = CHART_COLUMNS_EXAMINED.min(affordable);
        let rest = table.columns.get(limit..).unwrap_or_default();
        let is_trusted = table.status != Status::Inferred;
        let (measure, is_subject_unclear) = match wish.measure {
            _ if wish.how == Some(How::Count) => (None, false),
            Some(key) => {
                let named = scan.columns().find(|cells| cells.column.key == key);
                (named.filter(|cells| cells.role() == Role::Measure), false)
            }
            None => match main_measure(scan.columns().take(limit), is_trusted) {
                Some((measure, is_unclear)) => (Some(measure), is_unclear),
                // Counting is arithmetic too, so it needs a request.
                None if wish == Wish::default() => return None,
                None => (None, false),
            },
        };
        let summing = measure
            .filter(|_| is_trusted && !rest.iter().any(restricts_sums))
            .map_or(Summing::Never, |measure| measure.column.meaning().summing);
        let how = match wish.how {
            _ if measure.is_none() => How::Count,
            Some(how) => how,
            None if summing == Summing::Never => How::Each,
            None => How::Sum,
        };
        let is_wished = |column: &Column| [wish.along, wish.by].contains(&Some(column.key()));
        let dimensions = scan.columns().filter(|cells| {
            (cells.index < limit || is_wished(cells.column))
                && measure.is_none_or(|one| one.index != cells.index)
        });
        let trusts_names = summing == Summing::Never && (how != How::Count || !is_trusted);
        let mut dimensions: Vec<_> = dimensions
            .filter_map(|cells| Dimension::new(cells, table.status, trusts_names))
            .collect();
        // The size of a table in memory already bounds the groups.
        let groups_max = if scan.is_stored() { CHART_GROUPS_MAX } else { usize::MAX };
        let (measure, all_rows) = (Measure::new(measure, groups_max), Bits::all(scan.rows));
        for dimension in dimensions.iter_mut().filter(|_| how != How::Count) {
            dimension.find_totals(&all_rows, &measure);
            dimension.is_addable &=
                how != How::Sum || !dimension.parts_exceed_totals(&all_rows, &measure);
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
            measure_index: measure.cells.map_or(0, |cells| cells.index),
            measure,
            how,
            keeps_zeros: matches!(&table.chart, ChartChoice::Chosen(spec) if spec.keeps_zeros),
            bars_max: CHART_BARS_MAX,
        })
    }

    /// Returns the candidate plans, best first.
    pub(crate) fn plans(&self) -> impl Iterator<Item = Plan<'t>> {
        let axes = match self.wish.along {
            Some(_) => self.named(self.wish.along).into_iter().collect(),
            None => self.axes(),
        };
        let axes = axes.into_iter().take(CHART_AXES_TRIED);
        let plans = axes.filter_map(|along| Selection::new(self, along)?.into_plan());
        plans.map(|plan| plan.separate_namesakes(self))
    }

    /// Returns whether neither the reader nor the publisher has chosen anything.
    pub(crate) fn is_unasked(&self) -> bool {
        self.wish == Wish::default()
    }

    /// Returns whether nothing shows that the measure is the quantity that the table is about.
    pub(crate) fn doubts_measure(&self, plan: &Plan<'_>) -> bool {
        self.measure.cells.is_some_and(|it| {
            let is_known = it.column.meaning().role.is_some() || it.column.is_named_quantity();
            let may_be_code = !is_known
                && plan.axis.is_none()
                && it.column.ranked > 3
                && it.common_length() >= Some(4);
            may_be_code || (self.is_subject_unclear && it.column.mentions(PARTS))
        })
    }

    /// Returns the values of a column that charts treat as totals.
    pub(crate) fn totals(&self, key: &str) -> Vec<String> {
        let Some(dimension) = self.named(Some(key)) else { return Vec::new() };
        let mut codes = dimension.totals(self.rows, &self.measure);
        codes.extend(
            dimension.main_total(self.rows, &self.measure).filter(|it| !codes.contains(it)),
        );
        codes.into_iter().map(|code| dimension.cells.text(code).into_owned()).collect()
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

    /// Places the values of a column on a line, unless there are too many. See [`Axis::new`].
    fn axis(
        &self,
        along: &Dimension<'t>,
        used: &Counts,
        steps_max: Option<usize>,
    ) -> Option<Axis<'t>> {
        Axis::new(along.cells, used, steps_max, self.measure.groups_max)
    }

    fn named(&self, key: Option<&str>) -> Option<&Dimension<'t>> {
        self.dimensions.iter().find(|one| Some(one.column.key()) == key)
    }

    /// Returns the columns that could be the axis, best first: time, then a scale, then categories.
    fn axes(&self) -> Vec<&Dimension<'t>> {
        let ranked = self.dimensions.iter().filter_map(|one| {
            let counts = Counts::new(one.cells, self.rows);
            let used = counts.used;
            let is_mostly_blank = counts.rows() * 2 < self.rows.count();
            let is_wished_series = Some(one.column.key()) == self.wish.by;
            let is_too_long = used > CATEGORIES_MAX && self.is_subject_unclear;
            let class = match one.chart_role {
                _ if used < 2 || is_mostly_blank || one.is_contents || is_wished_series => {
                    return None;
                }
                // Ages that end with `100+` make no line, and the twenty largest say little.
                Role::Scale | Role::Category
                    if used > CHART_BARS_MAX
                        && one.column.is_scale()
                        && self.axis(one, &counts, None).is_none() =>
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
            let size = if is_by_length {
                (used, one.cells.text_bytes())
            } else {
                // Weather stations name the day or month that an interval represents.
                (usize::from(one.column.mentions("representativ representativt")), 0)
            };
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
fn main_measure<'t>(
    columns: impl Iterator<Item = Cells<'t>>,
    is_trusted: bool,
) -> Option<(Cells<'t>, bool)> {
    // A column without a name cannot be captioned, and a whole number that starts each row usually
    // identifies it.
    let is_doubtful = |cells: &Cells<'_>| {
        let column = cells.column;
        let may_be_key = || cells.index == 0 && !column.is_named_quantity() && cells.are_whole();
        let may_be_years = || {
            cells.are_whole()
                && cells.range().is_some_and(|(least, greatest)| {
                    least >= 1500.0 && (1900.0..2100.0).contains(&greatest)
                })
        };
        let is_label = || {
            !column.is_named_quantity()
                && (column.mentions(LABELS) || may_be_years() || is_numbering(*cells))
        };
        column.meaning().role.is_none() && (is_blank(column.name()) || may_be_key() || is_label())
    };
    let measures = columns
        .filter(|cells| cells.column.kind() == Kind::Number && !is_doubtful(cells))
        .filter(|cells| cells.column.proposed_role_with(cells) == ColumnRole::Measure)
        .filter(|cells| cells.role() == Role::Measure);
    let claims = measures.map(|cells| {
        let column = cells.column;
        let is_summed = is_trusted && column.meaning().summing != Summing::Never;
        let claim = (is_summed, column.is_named_amount(), column.named_period());
        // Of several totals, the greatest usually includes the others.
        let total = cells.range().filter(|_| column.is_named_total());
        (claim, total.map_or(0.0, |(_, greatest)| greatest), cells)
    });
    let mut claims: Vec<_> = claims.collect();
    // A total that is less than the first amount is not a total of it.
    if let Some((_, size, cells)) = claims.iter_mut().find(|it| it.0.1) {
        *size = cells.range().map_or(0.0, |(_, greatest)| greatest.next_down());
    }
    let (claim, _, best) =
        claims.iter().min_by(|one, other| other.0.cmp(&one.0).then(other.1.total_cmp(&one.1)))?;
    let stands_out = *claim != (false, false, None);
    (stands_out || claims.len() <= MEASURES_MAX).then_some((*best, !stands_out && claims.len() > 1))
}

/// Returns whether a column has every whole number from 0 or 1 up to its greatest, as zones,
/// classes and sort orders do.
fn is_numbering(cells: Cells<'_>) -> bool {
    let count = f64::from(cells.column.ranked);
    let is_dense =
        |(least, greatest): (f64, f64)| (0.0..=1.0).contains(&least) && greatest - least < count;
    cells.column.unit().is_none()
        && count > 2.0
        && cells.range().is_some_and(is_dense)
        && cells.are_whole()
}
