//! Plans a chart: the measure, the operation, the axis, and the rows that it uses.
//!
//! Invariants:
//! - Arithmetic is planned only if a reader or the publisher chose it, or if a confirmed or
//!   declared schema allows it. Otherwise each mark is one cell.
//! - Codes and identifiers are never measures.
//! - Arithmetic leaves out rows only where the schema says so. A suspected total stays, with a warning.

mod dimension;
mod groups;
mod measures;
mod namesakes;
mod parts;
mod selection;

use core::cmp::Reverse;

pub(crate) use dimension::Counts;
use dimension::{Dimension, restricts_sums};
pub(crate) use measures::measures;
use namesakes::Namesakes;
use selection::Selection;

use crate::chart::axis::Axis;
use crate::chart::summary::{How, Wish};
use crate::limits::{
    CHART_AXES_TRIED, CHART_BARS_MAX, CHART_CELLS_EXAMINED, CHART_COLUMNS_EXAMINED,
    CHART_GROUPS_MAX, CHART_POINTS_MAX,
};
use crate::model::column::Column;
use crate::model::role::{Contents as _, Role};
use crate::model::table::Table;
use crate::query::group::measure::Measure;
use crate::query::group::totals::Detector;
use crate::schema::{ChartChoice, ChartSpec, ColumnRole, Operation, Status, Summing};
use crate::store::bits::Bits;
use crate::store::scan::{Cells, Scan};
use crate::text::kind::Kind;
use crate::text::warning::{Warning, WarningCode};

/// This many numbers of one length may be codes, so that their chart needs a person's choice.
const UNASKED_CODES_MIN: u32 = 4;

/// The warnings that values may stand under the wrong heading or label.
const MISREAD: [WarningCode; 4] = [
    WarningCode::NotOneTable,
    WarningCode::AnotherTable,
    WarningCode::LabelsMissing,
    WarningCode::NumbersSplit,
];

/// Returns whether a warning says that figures may have no meaning, and not only that they lack rows.
pub(crate) fn is_doubt(warning: &Warning) -> bool {
    warning.is_any_of(&[
        WarningCode::IncludesTotals,
        WarningCode::MixedCategories,
        WarningCode::SumNotAllowed,
        WarningCode::SumOverPeriods,
    ])
}

/// Returns whether a table may be misread, so that only a person can choose its chart.
pub(crate) fn may_be_misread(table: &Table) -> bool {
    table.warnings.iter().any(|warning| warning.is_any_of(&MISREAD))
}

/// Marks the column that tells the periods of a multi-file table's parts apart, if they must not be added.
fn mark_periods_of_files(
    scan: &Scan<'_>,
    dimensions: &mut [Dimension<'_>],
    summing: Option<Summing>,
) {
    let snapshots = scan.snapshot_column().map(|cells| cells.index);
    let files = scan.files_as_periods().map(|cells| cells.index);
    for dimension in dimensions {
        let index = Some(dimension.cells.index);
        dimension.names_snapshots = index == snapshots;
        dimension.is_time |= index == files && summing == Some(Summing::WithinPeriods);
    }
}

fn code_of(cells: Cells<'_>, value: &str) -> Option<u32> {
    let mut first_match = None;
    cells.each(0..cells.len(), |code, text| {
        if first_match.is_none() && text == value {
            first_match = Some(code);
        }
    });
    first_match
}

/// Returns how many of a table's first columns are examined.
fn examined_columns(rows: &Bits, wish: &Wish<'_>, chooser: Chooser) -> usize {
    // A reader's chart examines columns whatever the number of rows, so that no sum overlooks a
    // total.
    let is_requested = chooser != Chooser::Publisher && *wish != Wish::default();
    let affordable =
        if is_requested { usize::MAX } else { CHART_CELLS_EXAMINED / rows.count().max(1) };
    CHART_COLUMNS_EXAMINED.min(affordable)
}

/// Returns the measure, if there is one, and whether the table could be about no other. Returns
/// `None` if there is to be no chart.
fn choose_measure<'t>(
    scan: &'t Scan<'t>,
    wish: &Wish<'_>,
    examined: usize,
) -> Option<(Option<Cells<'t>>, bool)> {
    if wish.how == Some(How::Count) {
        return Some((None, false));
    }
    if let Some(key) = wish.measure {
        let named = scan.columns().find(|cells| cells.column.key == key);
        return Some((named.filter(|cells| cells.role() == Role::Measure), false));
    }

    // Counting is arithmetic too, so it needs a request.
    let candidates = measures(scan, examined);
    if candidates.is_empty() && *wish == Wish::default() {
        return None;
    }
    let has_one_measure = measures::is_one(&candidates, scan.table.status);
    Some((candidates.first().copied(), has_one_measure))
}

/// The kinds of columns that can be the axis, from the best to the worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum AxisClass {
    Snapshots,
    Dates,
    OtherPeriods,
    Scale,
    Names,
    /// Too many names to show them all.
    ManyNames,
    Codes,
    LastResort,
}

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
    /// The stated totals that are left out.
    pub(crate) totals: Vec<(Cells<'t>, u32)>,
    /// The columns in `only` that follow the latest period.
    pub(crate) latest: Vec<Cells<'t>>,
    /// Whether `only` has removed rows.
    is_narrowed: bool,
    /// The warnings of its request.
    pub(crate) warnings: Vec<Warning>,
    /// Other columns in which all its rows have the same value.
    pub(crate) constants: Vec<(Cells<'t>, u32)>,
    /// The names of the bars or lines, if `along` or `by` has their codes instead.
    namesakes: Option<Namesakes<'t>>,
}

/// The end of a ranking that comes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Direction {
    Ascending,
    Descending,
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
    /// The sums that a confirmed or declared schema allows, if it says anything about them.
    summing: Option<Summing>,
    scan: &'t Scan<'t>,
    detector: Option<Detector<'t>>,
    /// Whether the measure is the only one that the table could be about.
    has_one_measure: bool,
    /// The position of the measure. The columns that identify a row usually come before it.
    measure_index: usize,
    pub(crate) measure: Measure<'t>,
    pub(crate) how: How,
    /// The most bars, if it is not the usual number.
    pub(crate) bars_max: Option<usize>,
    /// The order of the rows by the measure, if a reader has sorted them so.
    pub(crate) ranking: Option<Direction>,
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
            ChartChoice::Automatic if may_be_misread(scan.table) => None,
            ChartChoice::Automatic => Self::from_wish(scan, rows, *wish, Chooser::Nobody),
            ChartChoice::Chosen(spec) => {
                // Arithmetic needs a schema that someone answers for.
                let is_vouched_for = scan.table.status != Status::Inferred;
                Self::from_spec(scan, rows, spec)
                    .filter(|planner| is_vouched_for || planner.how == How::Each)
            }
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
            let cells = scan.columns().find(|cells| cells.column.key == *key)?;
            planner.only.push((cells, code_of(cells, value)?));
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
        let examined = examined_columns(rows, &wish, chooser);
        let (measure, has_one_measure) = choose_measure(scan, &wish, examined)?;

        // A column that is not examined could have totals or periods that a sum must avoid.
        let unexamined = table.columns.get(examined..).unwrap_or_default();
        let summing =
            measure.and_then(|measure| measure.column.meaning().stated_summing(table.status));
        let may_sum = summing.is_some_and(|summing| summing != Summing::Never)
            && !unexamined.iter().any(restricts_sums);
        let how = match wish.how {
            _ if measure.is_none() => How::Count,
            Some(how) => how,
            None if may_sum => How::Sum,
            None => How::Each,
        };

        let is_wished = |column: &Column| [wish.along, wish.by].contains(&Some(column.key()));
        let dimensions = scan.columns().filter(|cells| {
            (cells.index < examined || is_wished(cells.column))
                && measure.is_none_or(|measure| measure.index != cells.index)
        });
        let mut dimensions: Vec<_> = dimensions
            .filter_map(|cells| Dimension::new(cells, table.status, how == How::Each))
            .collect();
        mark_periods_of_files(scan, &mut dimensions, summing);

        // The size of a table in memory already bounds the groups.
        let groups_max = if scan.is_stored() { CHART_GROUPS_MAX } else { usize::MAX };
        let detector = measure.map(|measure| Detector::new(scan, measure));
        let measure = Measure::new(measure, groups_max);
        Some(Self {
            rows,
            wish,
            chooser,
            dimensions,
            only: Vec::new(),
            summing,
            scan,
            detector,
            has_one_measure,
            measure_index: measure.cells.map_or(0, |cells| cells.index),
            measure,
            how,
            bars_max: None,
            ranking: None,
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

    /// Returns `false` if no plan can show all rows without a choice. This takes no pass over the
    /// rows, whereas planning the chart of a long ledger takes dozens.
    pub(crate) fn may_show_all(&self) -> bool {
        let has_mark_for_each_row =
            self.how == How::Each && !self.dimensions.iter().any(Dimension::has_stated_totals);
        self.has_one_measure && !(has_mark_for_each_row && self.rows.count() > CHART_POINTS_MAX)
    }

    /// Returns whether a plan needs no choice of a measure or of rows.
    pub(crate) fn chooses_nothing(&self, plan: &Plan<'t>) -> bool {
        // A total beside its parts reads as one more of them.
        let has_totals = |cells| {
            self.detector.as_ref().is_some_and(|detector| detector.finds_any(cells, &plan.rows))
        };
        self.has_one_measure
            && !plan.is_narrowed
            && !plan.warnings.iter().any(is_doubt)
            && !self.may_draw_codes(plan, UNASKED_CODES_MIN)
            && !plan.by.into_iter().chain([plan.along]).any(has_totals)
    }

    /// Returns whether its bars are at least this many whole numbers of one length, as postcodes and
    /// accounts are.
    pub(crate) fn may_draw_codes(&self, plan: &Plan<'_>, values_min: u32) -> bool {
        let Some(measure) = self.measure.cells else { return false };
        let column = measure.column;
        let is_known_quantity = column.meaning().role.is_some() || column.is_named_quantity();
        let has_bars = plan.axis.is_none();

        !is_known_quantity
            && has_bars
            && column.ranked >= values_min
            && measure.common_length() >= Some(4)
    }

    fn is_declared(&self) -> bool {
        self.scan.table.status == Status::Declared
    }

    /// Returns whether the axis is chosen automatically, so that a poor chart is worse than none.
    pub(crate) const fn chooses_axis(&self) -> bool {
        self.wish.along.is_none()
    }

    /// Returns whether the schema shows that the table repeats its parts for each period.
    fn is_statistics(&self) -> bool {
        self.is_declared() || self.summing == Some(Summing::WithinPeriods)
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
        self.dimensions.iter().find(|dimension| Some(dimension.column.key()) == key)
    }

    /// Returns the columns that could be the axis, best first: time, then a scale, then categories.
    fn axes(&self) -> Vec<&Dimension<'t>> {
        let mut candidates = Vec::new();
        for dimension in &self.dimensions {
            let counts = Counts::new(dimension.cells, self.rows);
            if let Some(class) = self.axis_class(dimension, &counts) {
                let merit = self.merit_within_class(dimension, class, &counts);
                candidates.push((class, Reverse(merit), dimension));
            }
        }

        candidates.sort_by_key(|(class, merit, _)| (*class, *merit));
        candidates.into_iter().map(|(.., dimension)| dimension).collect()
    }

    /// Returns `None` if a column cannot be the axis.
    fn axis_class(&self, dimension: &Dimension<'t>, counts: &Counts) -> Option<AxisClass> {
        let is_mostly_blank = counts.rows() * 2 < self.rows.count();
        let is_wished_series = Some(dimension.column.key()) == self.wish.by;
        if counts.used < 2 || is_mostly_blank || dimension.is_contents || is_wished_series {
            return None;
        }

        let fits_as_bars = counts.used <= CHART_BARS_MAX;
        // Ages that end with `100+` make no line, and the twenty largest say little.
        let is_long_broken_scale = || {
            !fits_as_bars
                && dimension.column.is_scale()
                && self.axis(dimension, counts, None).is_none()
        };
        let makes_line = counts.used > 2;
        let has_names = dimension.is_text() && dimension.role != ColumnRole::Code;

        Some(match dimension.chart_role {
            Role::Scale | Role::Category if is_long_broken_scale() => AxisClass::LastResort,
            Role::Category if dimension.has_unread_numbers() => return None,
            // A sorted table is a ranking.
            Role::Time | Role::Scale if self.ranking.is_some() => AxisClass::LastResort,
            Role::Time if dimension.names_snapshots => AxisClass::Snapshots,
            Role::Time if makes_line && dimension.column.kind() == Kind::Date => AxisClass::Dates,
            Role::Time if makes_line => AxisClass::OtherPeriods,
            Role::Scale if makes_line => AxisClass::Scale,
            Role::Time | Role::Scale => AxisClass::LastResort,
            Role::Category if has_names && (fits_as_bars || self.how == How::Each) => {
                AxisClass::Names
            }
            Role::Category if has_names => AxisClass::ManyNames,
            Role::Category if fits_as_bars && dimension.role != ColumnRole::Identifier => {
                AxisClass::Codes
            }
            _ => return None,
        })
    }

    /// Ranks the columns of one class. The greatest is the best axis.
    fn merit_within_class(
        &self,
        dimension: &Dimension<'t>,
        class: AxisClass,
        counts: &Counts,
    ) -> (usize, usize) {
        if self.how == How::Each && class > AxisClass::Scale {
            // Without arithmetic, the longest axis leaves the fewest columns to fix. Of equally
            // long ones, that with the longest words has the names.
            (counts.used, dimension.cells.text_bytes())
        } else {
            // Weather stations name the day or month that an interval represents.
            (usize::from(dimension.column.mentions("representativ representativt")), 0)
        }
    }
}
