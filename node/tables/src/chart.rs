//! Charts of tables. A [`Chart`] can be drawn and captioned without its table.
//!
//! [`plan`] chooses the measure, the operation and the rows, and [`axis`] places dates on a line.
//! [`marks`] runs the plan as a grouped request of the query engine, which does all the arithmetic
//! and finds the warnings. [`request`] states the same request for the table's service.
//!
//! A chart is drawn unasked only if it has the table's one measure and all its rows. [`offers`] has the
//! others that a person can pick from.
//!
//! Invariants: the JSON form is signed and exchanged between versions, so fields are only added and
//! unknown fields are ignored. Every chart that [`Table::chart`] returns is sound.

mod axis;
mod choices;
mod marks;
mod offers;
mod plan;
mod request;
mod reshape;
mod summary;

use std::collections::BTreeMap;

pub use axis::Step;
pub use marks::bars_shown;
pub use reshape::UNNAMED_MEASURE;
pub(crate) use reshape::may_be_derived;
use serde::{Deserialize, Serialize};
pub use summary::{How, Series, Summary, Wish};

use crate::chart::marks::{Marks, has_sorted_periods};
use crate::chart::plan::{Counts, Direction, Planner};
use crate::limits::{
    CHART_ALL_BARS_MAX, CHART_FIXED_MAX, CHART_LINES_MAX, CHART_STEP_BYTES_MAX, CHART_STEPS_MAX,
    CHART_TEXT_BYTES_MAX,
};
use crate::model::reserved_columns;
use crate::model::role::are_years;
use crate::model::table::Table;
use crate::query::RowSet;
use crate::query::tally::masked;
use crate::read::layout::{ABOVE, BELOW, lines_around};
use crate::schema::{ChartChoice, ChartSpec, Operation};
use crate::store::bits::Bits;
use crate::store::scan::{Cells, Scan};
use crate::store::{QueryError, TableFile};
use crate::text::kind::MASK;
use crate::text::sentence::{excerpt, say, sentence};
use crate::text::warning::{Warning, WarningCode};

/// The largest value of a chart: far above any sum of a table, and safe to scale and subtract.
const VALUE_MAX: f64 = 1e30;

/// The longest warning of a chart, which quotes a few values.
const WARNING_BYTES_MAX: usize = 8 * CHART_TEXT_BYTES_MAX;

/// The most lines around a table that its chart quotes.
const FILE_LINES_MAX: usize = 8;

/// A line or bar chart, with everything that its caption must state.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Chart {
    /// The key of the column along the axis.
    pub along: String,
    /// The unit of the axis; `None` for bars.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub step: Option<Step>,
    /// The first and the last date in the file, if each step joins several dates. The first and
    /// the last step may then be incomplete.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub joined_dates: Option<(String, String)>,
    /// The key of a time column that the chart does not show, with the first and the last period
    /// of the rows shown, if the rows are of several periods.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mixed_periods: Option<(String, String, String)>,
    /// The key of the measure; `None` if rows are counted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub measure: Option<String>,
    /// The unit of all values.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unit: Option<String>,
    /// The unit of each bar or line by its name, if their units differ.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub units: BTreeMap<String, String>,
    /// How the rows of one mark became its value.
    pub operation: Operation,
    /// The key of the column that has one line for each value.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub by: Option<String>,
    /// The keys and values of the columns that are fixed at one value.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub only: Vec<(String, String)>,
    /// The name of each bar or position: a value of the column, or a period such as `2024-03`.
    pub labels: Vec<String>,
    /// The distance of each label from the first, if the dates are irregular. A line then passes
    /// over labels without a value, except at its gaps. Empty if the labels are evenly spaced.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub positions: Vec<u32>,
    /// The lines, or the one series of bars.
    pub series: Vec<ChartSeries>,
    /// The number of rows that the values come from.
    pub rows: usize,
    /// The number of bars or lines that could be shown, which may be more than are.
    pub found: usize,
    /// The number of earlier periods that are left out.
    pub earlier_steps: usize,
    /// The number of rows that are left out because their measure is missing or odd.
    pub rows_without_number: usize,
    /// The number of rows that are left out because they belong to no bar, period or line.
    pub rows_without_label: usize,
    /// In a chart that a release up to 0.5.0 signed: the number of sums that are gaps because some
    /// of their parts are missing.
    pub incomplete_sums: usize,
    /// The number of totals that are left out, because the schema states that they are totals.
    pub totals_left_out: usize,
    /// The names of the first of those totals.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub total_names: Vec<String>,
    /// The keys in `only` that follow the latest period, instead of having been chosen.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub latest: Vec<String>,
    /// In a chart that release 0.3.0 or 0.4.0 signed: the number of last periods that are left out
    /// because they are zero.
    #[serde(skip_serializing_if = "crate::store::format::is_default")]
    pub final_zeros: usize,
    /// The title that the publisher has written.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// Lines around the table in its file, which usually have its subject and unit.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub file_lines: Vec<String>,
    /// The keys and values of the categories that have one value in the whole table.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub constants: Vec<(String, String)>,
    /// The first columns of numbers that stand among the periods, but are not drawn.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub columns_left_out: Vec<String>,
    /// Whether no person has chosen it.
    #[serde(skip_serializing_if = "crate::store::format::is_default")]
    pub is_automatic: bool,
    /// Whether its bars are the smallest values, in ascending order.
    #[serde(skip_serializing_if = "crate::store::format::is_default")]
    pub is_ascending: bool,
    /// The warnings of its request, for a page that draws it without its table.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<Warning>,
}

/// A line, or the one series of bars.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct ChartSeries {
    /// Its name; `None` for the only series, and for the line of all others.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The value at each label.
    pub values: Vec<Option<f64>>,
    /// The indices of the labels that have rows but no value, in ascending order.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub gaps: Vec<usize>,
    /// The indices of the sums that lack some of their parts, in ascending order. They are not signed,
    /// so a signed chart has only the warning `cells-left-out`.
    #[doc(hidden)]
    #[serde(skip)]
    pub incomplete: Vec<usize>,
}

impl ChartSeries {
    fn is_sound(&self, labels: usize) -> bool {
        self.values.len() == labels
            && self.gaps.is_sorted_by(|one, next| one < next)
            && self.gaps.iter().all(|gap| self.values.get(*gap) == Some(&None))
    }
}

impl Table {
    /// Computes a chart of some rows. Returns `None` if there is nothing to compare, if the table
    /// is not whole, or if the chart would need arithmetic that nobody has chosen or allowed.
    pub fn chart(&self, rows: &[u32], wish: &Wish<'_>) -> Option<Chart> {
        Chart::new(&Scan::in_memory(self), &Bits::of(self.rows, rows), wish)
    }

    /// Computes the default chart of all rows.
    pub fn default_chart(&self) -> Option<Chart> {
        Chart::new(&Scan::in_memory(self), &Bits::all(self.rows), &Wish::default())
    }
}

impl TableFile {
    /// Computes the same chart as [`Table::chart`], without loading the table.
    #[doc(hidden)]
    pub fn chart(&self, rows: &RowSet, wish: &Wish<'_>) -> Result<Option<Chart>, QueryError> {
        let scan = self.scan();
        let chart = Chart::new(&scan, &rows.0, wish);
        scan.finish(Ok(chart))
    }

    /// Like [`Self::chart`], for rows that are sorted by the measure. Bars follow that order.
    #[doc(hidden)]
    pub fn sorted_chart(
        &self,
        rows: &RowSet,
        wish: &Wish<'_>,
        descends: bool,
    ) -> Result<Option<Chart>, QueryError> {
        let scan = self.scan();
        let named: Vec<&str> = [wish.along, wish.measure, wish.by].into_iter().flatten().collect();
        let chart = with_chart_shape(&scan, &rows.0, &named, |scan, rows, left_out| {
            let mut planner = Planner::new(scan, rows, wish)?;
            planner.ranking =
                Some(if descends { Direction::Descending } else { Direction::Ascending });
            Some(Chart::from_marks(&Marks::best(&planner)?, scan.table, left_out))
        });
        scan.finish(Ok(chart.filter(Chart::is_sound)))
    }
}

impl ChartSpec {
    fn columns(&self) -> Vec<&str> {
        [&self.along]
            .into_iter()
            .chain(&self.measure)
            .chain(&self.by)
            .chain(self.only.keys())
            .map(String::as_str)
            .collect()
    }
}

/// Calls `draw` with the table in its shape for charts, unless that lacks a `named` column.
/// `draw` also gets the columns that the shape leaves out.
fn with_chart_shape<T>(
    scan: &Scan<'_>,
    rows: &Bits,
    named: &[&str],
    draw: impl for<'s> FnOnce(&'s Scan<'s>, &Bits, &[String]) -> T,
) -> T {
    let has_column =
        |table: &Table, key: &str| table.columns.iter().any(|column| column.key == key);
    let keeps_named_columns = |reshaped: &Table| {
        named.iter().all(|key| has_column(reshaped, key) || !has_column(scan.table, key))
    };

    match reshape::Reshaped::new(scan, scan.rows) {
        Some(shape) if keeps_named_columns(&shape.table) => {
            draw(&Scan::in_memory(&shape.table), &shape.rows(rows), &shape.left_out)
        }
        _ => draw(scan, rows, &[]),
    }
}

impl Chart {
    fn new(scan: &Scan<'_>, rows: &Bits, wish: &Wish<'_>) -> Option<Self> {
        let named = match &scan.table.chart {
            ChartChoice::Chosen(spec) if *wish == Wish::default() => spec.columns(),
            ChartChoice::None if *wish == Wish::default() => return None,
            _ => [wish.along, wish.measure, wish.by].into_iter().flatten().collect(),
        };
        with_chart_shape(scan, rows, &named, |scan, rows, left_out| {
            let mut chart = Self::from_marks(&Marks::new(scan, rows, wish)?, scan.table, left_out);
            let is_default = *wish == Wish::default();
            chart.title = if is_default { scan.table.chart_title.clone() } else { None };
            chart.is_automatic = is_default && scan.table.chart == ChartChoice::Automatic;
            Some(chart).filter(Self::is_sound)
        })
    }

    fn from_marks(marks: &Marks<'_>, table: &Table, left_out: &[String]) -> Self {
        let plan = &marks.plan;
        let steps = plan.axis.as_ref().map(|axis| axis.steps);
        let joins_dates = steps.is_some_and(|steps| steps.is_coarser);
        let (unit, units) = units(marks);
        let constant =
            |&(cells, code): &(Cells<'_>, u32)| (excerpt(&cells.column.key), quote((cells, code)));
        let fixed =
            |(cells, code): &(Cells<'_>, u32)| (cells.column.key.clone(), cells.text(*code).into());

        Self {
            title: None,
            file_lines: file_lines(table),
            constants: plan.constants.iter().map(constant).collect(),
            columns_left_out: left_out
                .iter()
                .take(CHART_FIXED_MAX)
                .map(|key| excerpt(key))
                .collect(),
            along: plan.key(plan.along),
            step: steps.map(|steps| match steps.step {
                Step::Number if plan.is_time && are_years(&plan.along) => Step::Year,
                step => step,
            }),
            joined_dates: if joins_dates { date_range(marks) } else { None },
            mixed_periods: period_range(marks),
            measure: marks.measure.map(|measure| measure.column.key.clone()),
            unit,
            units,
            operation: marks.how.operation(),
            by: plan.by.map(|by| plan.key(by)),
            only: plan.only.iter().map(fixed).collect(),
            labels: marks.labels().iter().map(|label| excerpt(label)).collect(),
            positions: irregular_positions(marks),
            series: all_series(marks),
            rows: marks.rows(),
            found: marks.found,
            earlier_steps: marks.earlier_steps,
            rows_without_number: marks.rows_without_number(),
            rows_without_label: marks.rows_without_label,
            incomplete_sums: 0,
            totals_left_out: plan.totals.len(),
            latest: plan.latest.iter().map(|cells| cells.column.key.clone()).collect(),
            final_zeros: 0,
            is_automatic: false,
            is_ascending: marks.is_ascending,
            warnings: warnings(marks),
            total_names: plan.totals.iter().copied().take(CHART_FIXED_MAX).map(quote).collect(),
        }
    }

    /// Returns the choice that gives this chart, for a schema.
    pub fn spec(&self) -> ChartSpec {
        ChartSpec {
            along: self.along.clone(),
            measure: self.measure.clone(),
            operation: self.operation,
            by: self.by.clone(),
            only: self.only.iter().filter(|(key, _)| !self.latest.contains(key)).cloned().collect(),
            keeps_zeros: false,
        }
    }

    /// Returns whether some of its sums may lack parts without being marked, as in a signed chart.
    #[doc(hidden)]
    pub fn may_lack_marks(&self) -> bool {
        self.incomplete_sums > 0
            || self.warnings.iter().any(|warning| warning.is(WarningCode::CellsLeftOut))
    }

    /// Returns whether it leaves out no row that has a number, by its own account.
    #[doc(hidden)]
    pub fn shows_all_rows(&self) -> bool {
        let shown = if self.step.is_some() { self.series.len() } else { self.labels.len() };
        let has_others = self.series.iter().any(|line| line.name.is_none()) && self.step.is_some();
        let left_out =
            [self.totals_left_out, self.final_zeros, self.earlier_steps, self.rows_without_label];
        self.only.is_empty() && left_out == [0; 4] && (shown >= self.found || has_others)
    }

    /// Returns whether it is safe to draw: its sizes are within the limits, its parts agree, and
    /// its numbers are finite. Check this for every chart that comes from another node.
    pub fn is_sound(&self) -> bool {
        let values = || self.series.iter().flat_map(|series| series.values.iter().flatten());
        // An operation from a later version is read as `Each`, and must not be captioned as one.
        let has_sound_operation = self.measure.is_none() == (self.operation == Operation::Count)
            && (self.operation != Operation::Each || self.rows == values().count());

        self.has_sound_counts()
            && self.has_sound_texts()
            && self.has_sound_positions()
            && self.series.iter().all(|series| series.is_sound(self.labels.len()))
            && has_sound_operation
            && values().count() > 1
            && values().all(|value| value.abs() <= VALUE_MAX)
    }

    fn has_sound_counts(&self) -> bool {
        let (labels_max, series_max) = match self.step {
            // A regular line also has labels for its few empty steps.
            Some(_) => (CHART_STEPS_MAX * 5 / 4, CHART_LINES_MAX),
            None => (CHART_ALL_BARS_MAX, 1),
        };
        let caption_lists = [
            self.only.len(),
            self.total_names.len(),
            self.constants.len(),
            self.columns_left_out.len(),
            self.warnings.len(),
        ];

        (2..=labels_max).contains(&self.labels.len())
            && (1..=series_max).contains(&self.series.len())
            && caption_lists.iter().all(|length| *length <= CHART_FIXED_MAX)
            && self.file_lines.len() <= FILE_LINES_MAX
            && self.units.len() <= CHART_ALL_BARS_MAX
    }

    fn has_sound_texts(&self) -> bool {
        let label_bytes_max =
            if self.step.is_some() { CHART_STEP_BYTES_MAX } else { CHART_TEXT_BYTES_MAX };
        let mut messages = self
            .warnings
            .iter()
            .flat_map(|warning| [&warning.message.swedish, &warning.message.english]);

        messages.all(|message| message.len() <= WARNING_BYTES_MAX)
            && self.labels.iter().all(|label| label.len() <= label_bytes_max)
            && self.texts().all(|text| text.len() <= CHART_TEXT_BYTES_MAX)
    }

    fn has_sound_positions(&self) -> bool {
        self.positions.is_empty()
            || (self.step.is_some()
                && self.positions.len() == self.labels.len()
                && self.positions.is_sorted_by(|one, next| one < next))
    }

    /// Returns all its texts but the labels.
    fn texts(&self) -> impl Iterator<Item = &String> {
        let pairs = self.only.iter().chain(&self.joined_dates).chain(&self.constants);
        let pair_texts = pairs
            .map(|(first, second)| (first, second))
            .chain(&self.units)
            .flat_map(<[&String; 2]>::from);
        let series_names = self.series.iter().filter_map(|series| series.name.as_ref());
        let captions = [&self.measure, &self.unit, &self.by, &self.title].into_iter().flatten();
        let periods = self.mixed_periods.iter().flat_map(|(key, first, last)| [key, first, last]);

        captions
            .chain(periods)
            .chain(&self.file_lines)
            .chain(&self.columns_left_out)
            .chain([&self.along])
            .chain(pair_texts)
            .chain(series_names)
            .chain(&self.total_names)
    }
}

impl How {
    const fn operation(self) -> Operation {
        match self {
            Self::Each => Operation::Each,
            Self::Count => Operation::Count,
            Self::Sum => Operation::Sum,
            Self::Mean => Operation::Mean,
            Self::Median => Operation::Median,
        }
    }
}

fn all_series(marks: &Marks<'_>) -> Vec<ChartSeries> {
    let plan = &marks.plan;
    let series = marks.names.iter().enumerate().map(|(line, code)| ChartSeries {
        name: plan.by.zip(*code).map(|(by, code)| excerpt(&plan.label(by, code))),
        values: marks.values(line),
        gaps: marks.gaps(line),
        incomplete: marks.incomplete(line),
    });
    series.collect()
}

/// Returns [`Chart::positions`].
fn irregular_positions(marks: &Marks<'_>) -> Vec<u32> {
    if marks.plan.axis.is_none() || !marks.is_irregular() {
        return Vec::new();
    }
    let first = marks.places.first().copied().unwrap_or_default();
    marks.places.iter().map(|place| place - first).collect()
}

/// Returns the warnings that a chart needs where it is drawn without its table.
fn warnings(marks: &Marks<'_>) -> Vec<Warning> {
    if marks.how == How::Each {
        return Vec::new();
    }
    let mut warnings: Vec<_> = mask_warnings(marks).chain(marks.plan.warnings.clone()).collect();

    let has_incomplete = (0..marks.names.len()).any(|line| !marks.incomplete(line).is_empty());
    if has_incomplete && !warnings.iter().any(|warning| warning.is(WarningCode::CellsLeftOut)) {
        let message = say(
            "Vissa summor saknar en del som andra perioder har.",
            "Some sums lack a part that other periods have.",
        );
        warnings.push(Warning::from_code(WarningCode::CellsLeftOut, message));
    }
    warnings.truncate(CHART_FIXED_MAX);
    warnings
}

/// Returns a warning for each column of labels in which some of the rows are masked.
fn mask_warnings<'m>(marks: &'m Marks<'_>) -> impl Iterator<Item = Warning> + 'm {
    let plan = &marks.plan;
    let named = [plan.along].into_iter().chain(plan.by);
    named.filter_map(|cells| {
        let count = masked(cells, &plan.rows).count();
        let name = excerpt(cells.column.key());
        let message = sentence!(
            "På {count} av raderna är ”{name}” maskerat ({MASK}), så det går inte att avgöra vart de hör.",
            "In {count} of the rows, “{name}” is masked ({MASK}), so it is not known where they belong."
        );
        let warning = Warning::from_code(WarningCode::RowsUnjudged, message);
        (count > 0).then(|| warning.about(cells.column.key()))
    })
}

/// Returns the lines above a table, and the short ones below it. They have its title and unit.
fn file_lines(table: &Table) -> Vec<String> {
    let is_combined =
        table.columns().iter().any(|column| column.key() == reserved_columns::EDITION);
    let title = if table.source.is_empty() && !is_combined { table.title() } else { None };
    let below = lines_around(table, BELOW).into_iter().filter(|line| line.len() <= 60);
    let lines = title.into_iter().chain(lines_around(table, ABOVE)).chain(below);
    lines.filter(|line| !line.ends_with(" more lines.")).take(FILE_LINES_MAX).map(excerpt).collect()
}

/// Returns the unit of all values, or else the unit of each bar or line.
fn units(marks: &Marks<'_>) -> (Option<String>, BTreeMap<String, String>) {
    let Some(measure) = marks.measure.map(|cells| cells.column) else {
        return (None, BTreeMap::new());
    };

    let plan = &marks.plan;
    let bar_codes: &[u32] = if plan.axis.is_none() { &marks.places } else { &[] };
    let bars = bar_codes.iter().map(|code| (plan.along, *code));
    let lines = marks.names.iter().filter_map(|name| plan.by.zip(*name));
    let fixed = plan.only.iter().copied();

    // Only a column that states what is measured gives its values units of their own.
    let name_and_unit = |(cells, code): (Cells<'_>, u32)| {
        let stated_units = &cells.column.meaning().units;
        let value = &*cells.text(code);
        let unit =
            stated_units.get(value).map(String::as_str).or(measure.unit()).unwrap_or_default();
        (!stated_units.is_empty()).then(|| (excerpt(value), excerpt(unit)))
    };
    let mut unit_by_name: BTreeMap<_, _> = bars.chain(lines).filter_map(name_and_unit).collect();
    if unit_by_name.is_empty() {
        unit_by_name.extend(fixed.filter_map(name_and_unit).take(1));
    }

    let first_unit = unit_by_name.values().next().cloned().or_else(|| measure.unit().map(excerpt));
    let have_same_unit = unit_by_name.values().all(|unit| Some(unit) == first_unit.as_ref());
    if have_same_unit {
        return (first_unit.filter(|unit| !unit.is_empty()), BTreeMap::new());
    }
    unit_by_name.retain(|_, unit| !unit.is_empty());
    (None, unit_by_name)
}

/// Returns the first and the last date of the rows of a chart, as the file writes them.
fn date_range(marks: &Marks<'_>) -> Option<(String, String)> {
    let along = marks.plan.along;
    let counts = Counts::new(along, &marks.plan.rows);
    let dates = || counts.codes().filter(|code| *code < along.column.ranked);
    let text = |code: u32| quote((along, code));
    Some((text(dates().min()?), text(dates().max()?)))
}

/// Returns the time column that a chart does not show, with its first and last period.
fn period_range(marks: &Marks<'_>) -> Option<(String, String, String)> {
    let plan = &marks.plan;
    let time = plan.mixed_periods?;
    let mut shown_rows = plan.rows.clone();
    if plan.axis.is_none() {
        plan.along.keep_where(&mut shown_rows, |code| marks.places.contains(&code));
    }

    let mut seen_codes = Bits::none(time.column.ranked as usize);
    let mut first_to_appear = None;
    let mut last_to_appear = None;
    time.each_code(&shown_rows, |code| {
        if code < time.column.ranked && !seen_codes.contains(code) {
            seen_codes.insert(code);
            first_to_appear.get_or_insert(code);
            last_to_appear = Some(code);
        }
    });

    // Periods that do not sort by time are taken to be in the order of the rows.
    let (first, last) = if has_sorted_periods(time) {
        (seen_codes.nth(0)?, seen_codes.iter_from(0).last()?)
    } else {
        (first_to_appear?, last_to_appear?)
    };
    Some((time.column.key.clone(), quote((time, first)), quote((time, last))))
}

/// Returns the beginning of the value with a code.
fn quote((cells, code): (Cells<'_>, u32)) -> String {
    excerpt(&cells.text(code))
}
