//! Computes the marks of a planned chart: one value for each bar or point.
//!
//! Invariants: a missing value is a gap, never a zero. A sum with a missing part is a gap too,
//! except for a few blank cells in a ledger. Rows that are left out are counted.

use core::cmp::Ordering;

use crate::chart::axis::is_irregular;
use crate::chart::plan::{Amounts, Counts, Plan, Planner, Point};
use crate::chart::summary::{How, Wish};
use crate::limits::{CHART_BARS_MAX, CHART_LINES_MAX, CHART_POINTS_MAX, CHART_STEPS_MAX};
use crate::model::column::Column;
use crate::model::table::Table;
use crate::text::sentence::is_blank;

/// A ledger's sum may skip one blank cell in this many rows.
const ROWS_PER_BLANK_MIN: usize = 10;

/// The rows of one mark.
struct Cell {
    point: Point,
    /// The number of rows that have a number.
    rows: u32,
    /// The number of rows that lack one.
    missing: u32,
    first_row: u32,
    value: Option<f64>,
}

impl Cell {
    /// Computes a mark from its rows, of which there is at least one.
    fn new(rows: &[(u32, Point)], how: How, planner: &Planner<'_, '_>) -> Self {
        let amounts = &planner.amounts;
        let (first_row, point) = rows.first().copied().unwrap_or_default();
        let mut cell = Self { point, rows: 0, missing: 0, first_row, value: None };
        // A withheld number has a text such as `..` or `<5` in its place.
        let (mut sum, mut is_withheld) = (0.0, false);
        for (row, _) in rows {
            if let Some(amount) = amounts.of(*row) {
                cell.rows += 1;
                sum += amount;
            } else {
                cell.missing += 1;
                is_withheld |=
                    amounts.measure.is_some_and(|measure| !is_blank(measure.value(*row as usize)));
            }
        }
        let lacks_few = planner.skips_blanks()
            && !is_withheld
            && cell.missing as usize * ROWS_PER_BLANK_MIN <= rows.len();
        cell.value = match how {
            _ if cell.rows == 0 => None,
            How::Sum if cell.missing > 0 && !lacks_few => None,
            How::Each | How::Count | How::Sum => Some(sum),
            How::Mean => Some(sum / f64::from(cell.rows)),
            How::Median => median(rows.iter().filter_map(|(row, _)| amounts.of(*row)).collect()),
        };
        cell
    }
}

fn median(mut numbers: Vec<f64>) -> Option<f64> {
    numbers.sort_unstable_by(f64::total_cmp);
    let lower = numbers.get(numbers.len().checked_sub(1)? / 2)?;
    Some(lower.midpoint(*numbers.get(numbers.len() / 2)?))
}

/// A computed chart.
pub(crate) struct Marks<'t> {
    pub(crate) plan: Plan<'t>,
    pub(crate) measure: Option<&'t Column>,
    pub(crate) how: How,
    /// The position on the axis, or for bars the value of the column, of each label.
    pub(crate) places: Vec<u32>,
    /// The name of each line; `None` for the only line, or for the line of all others.
    pub(crate) names: Vec<Option<&'t str>>,
    /// The marks, in the order of their points.
    cells: Vec<Cell>,
    /// The number of bars or lines that could be shown.
    pub(crate) found: usize,
    /// The number of early positions that are left out of a long line.
    pub(crate) earlier_steps: usize,
    pub(crate) rows_without_label: usize,
}

impl<'t> Marks<'t> {
    /// Computes the best chart of some rows.
    pub(crate) fn new(table: &'t Table, rows: &[u32], wish: &Wish<'_>) -> Option<Self> {
        let planner = Planner::new(table, rows, wish)?;
        planner.plans().find_map(|plan| Self::from_plan(&planner, plan))
    }

    fn from_plan(planner: &Planner<'t, '_>, plan: Plan<'t>) -> Option<Self> {
        let lines = Lines::new(&plan, &planner.amounts, planner.how);
        let mut marks = Self {
            plan,
            measure: planner.amounts.measure,
            how: planner.how,
            places: Vec::new(),
            names: lines.names,
            cells: Vec::new(),
            found: lines.found,
            earlier_steps: 0,
            rows_without_label: 0,
        };
        let mut placed = marks.place_rows(&lines.of);
        let mut incomplete = planner.incomplete_points(&marks.plan, &placed);
        incomplete.sort_unstable();
        // The sort is stable, so the numbers of a mark are added in the order of their rows.
        placed.sort_by_key(|(_, point)| *point);
        let each_mark = || placed.chunk_by(|(_, one), (_, next)| one == next);
        let has_single_rows = each_mark().count() == placed.len();
        match marks.how {
            How::Each if !has_single_rows => return None,
            How::Count if has_single_rows && planner.chooses_axis() => return None,
            How::Sum | How::Mean | How::Median if has_single_rows => marks.how = How::Each,
            _ => {}
        }
        let first_place = if marks.plan.axis.is_some() { marks.choose_steps(&placed) } else { 0 };
        for rows in
            each_mark().filter(|rows| rows.first().is_some_and(|(_, at)| at.0 >= first_place))
        {
            let mut cell = Cell::new(rows, marks.how, planner);
            // A part that earlier and later periods have has no row here.
            let lacks_row = marks.how == How::Sum && incomplete.binary_search(&cell.point).is_ok();
            cell.value = cell.value.filter(|_| !lacks_row);
            marks.cells.push(cell);
        }
        if marks.plan.axis.is_none() {
            marks.choose_bars();
        } else if !marks.is_irregular() {
            marks.fill_steps();
        }
        let points = |line: usize| marks.values(line).into_iter().flatten().count();
        let points: Vec<usize> = (0..marks.names.len()).map(points).collect();
        // Lines of one or two points among many dates are a list of events, not series.
        let is_scattered = planner.how == How::Each
            && planner.chooses_axis()
            && marks.plan.by.is_some()
            && marks.cells.len() < points.len() * marks.places.len().min(3);
        (points.iter().any(|points| *points > 1) && !is_scattered).then_some(marks)
    }

    /// Returns the rows that belong to a mark, each with its point.
    fn place_rows(&mut self, line_of: &[Option<u8>]) -> Vec<(u32, Point)> {
        let mut placed = Vec::with_capacity(self.plan.rows.len());
        let Plan { along, axis, by, rows, .. } = &self.plan;
        for row in rows {
            let code = along.code(*row as usize);
            let place = match axis {
                Some(axis) => axis.place(code),
                None => along.has_label(code).then_some(code),
            };
            let series = by.map_or(Some(0), |by| {
                Some(by.code(*row as usize)).filter(|code| by.has_label(*code))
            });
            let Some((place, series)) = place.zip(series) else {
                self.rows_without_label += 1;
                continue;
            };
            let Some(line) = line_of.get(series as usize).copied().flatten() else { continue };
            placed.push((*row, (place, line)));
        }
        placed
    }

    /// Keeps the latest positions that fit, of rows that are in order. Returns the first of them.
    fn choose_steps(&mut self, placed: &[(u32, Point)]) -> u32 {
        self.places = placed.iter().map(|(_, (place, _))| *place).collect();
        self.places.dedup();
        let lines = self.names.len().max(1);
        let steps_max = CHART_STEPS_MAX.min(CHART_POINTS_MAX / lines);
        self.earlier_steps = self.places.len().saturating_sub(steps_max);
        self.places.drain(..self.earlier_steps);
        self.places.first().copied().unwrap_or_default()
    }

    fn cell(&self, place: u32, line: usize) -> Option<&Cell> {
        let point = (place, u8::try_from(line).ok()?);
        self.cells.get(self.cells.binary_search_by_key(&point, |cell| cell.point).ok()?)
    }

    /// Returns the number of positions from the first label to the last.
    pub(crate) fn span(&self) -> usize {
        let ends = self.places.first().zip(self.places.last());
        ends.map_or(0, |(first, last)| last.saturating_sub(*first) as usize + 1)
    }

    /// Returns whether the lines have rows at only some of the positions. A count has a value at
    /// all of them.
    pub(crate) fn is_irregular(&self) -> bool {
        let is_counted = self.how == How::Count && self.span() <= CHART_STEPS_MAX;
        self.plan.axis.is_some()
            && !is_counted
            && is_irregular(self.cells.len(), self.span().saturating_mul(self.names.len()))
    }

    /// Gives every position between the first and the last a label.
    pub(crate) fn fill_steps(&mut self) {
        if let Some((first, last)) = self.places.first().zip(self.places.last()) {
            self.places = (*first..=*last).collect();
        }
    }

    /// Orders the bars, and keeps the largest, or of periods the latest.
    fn choose_bars(&mut self) {
        let along = self.plan.along;
        let mut bars: Vec<(u32, &Cell)> =
            self.cells.iter().map(|cell| (cell.point.0, cell)).collect();
        self.found = bars.len();
        if self.plan.is_time {
            // Names of months do not sort, so they keep the order of the file.
            if along.number(0).is_none()
                && crate::model::role::leading_year(along.values.text(0)).is_none()
            {
                bars.sort_by_key(|(_, cell)| cell.first_row);
            }
            self.earlier_steps = bars.len().saturating_sub(CHART_BARS_MAX);
            bars.drain(..self.earlier_steps);
            self.found = bars.len();
        } else if bars.len() > CHART_BARS_MAX
            || !bars.iter().all(|(code, _)| begins_with_amount(along.values.text(*code)))
        {
            let size = |cell: &Cell| cell.value.unwrap_or(f64::NEG_INFINITY);
            keep_first(&mut bars, CHART_BARS_MAX, |(_, one), (_, other)| {
                size(other).total_cmp(&size(one)).then(one.point.cmp(&other.point))
            });
        }
        self.places = bars.into_iter().map(|(code, _)| code).collect();
    }

    pub(crate) fn labels(&self) -> Vec<String> {
        let label = |place: &u32| match &self.plan.axis {
            Some(axis) => axis.label(*place),
            None => self.plan.along.values.text(*place).to_owned(),
        };
        self.places.iter().map(label).collect()
    }

    /// Returns the value of a line at each label.
    pub(crate) fn values(&self, line: usize) -> Vec<Option<f64>> {
        let empty = (self.how == How::Count).then_some(0.0);
        let cells = self.places.iter().map(|place| self.cell(*place, line));
        cells.map(|cell| cell.map_or(empty, |cell| cell.value)).collect()
    }

    /// Returns the indices of the labels at which a line has rows, but no value.
    pub(crate) fn gaps(&self, line: usize) -> Vec<usize> {
        let is_gap = |place| self.cell(place, line).is_some_and(|cell| cell.value.is_none());
        let places = self.places.iter().enumerate();
        places.filter(|(_, place)| is_gap(**place)).map(|(index, _)| index).collect()
    }

    /// Returns the number of rows that the shown values come from.
    pub(crate) fn rows(&self) -> usize {
        let lines = 0..self.names.len();
        let keys = lines.flat_map(|line| self.places.iter().map(move |place| (*place, line)));
        let cells = keys.filter_map(|(place, line)| self.cell(place, line));
        cells.filter(|cell| cell.value.is_some()).map(|cell| cell.rows as usize).sum()
    }

    pub(crate) fn rows_without_number(&self) -> usize {
        self.cells.iter().map(|cell| cell.missing as usize).sum()
    }

    /// Returns the number of sums that have no value because some of their parts are missing.
    pub(crate) fn incomplete_sums(&self) -> usize {
        self.cells.iter().filter(|cell| cell.rows > 0 && cell.value.is_none()).count()
    }
}

/// The lines of a chart.
struct Lines<'t> {
    /// The line of each value of the column that they are drawn by.
    of: Vec<Option<u8>>,
    names: Vec<Option<&'t str>>,
    found: usize,
}

impl<'t> Lines<'t> {
    /// Chooses the largest series, and joins the others into one line if they may be added.
    fn new(plan: &Plan<'t>, amounts: &Amounts<'_>, how: How) -> Self {
        let Some(column) = plan.by else {
            return Self { of: vec![Some(0)], names: vec![None], found: 1 };
        };
        let (counts, sums) = (Counts::new(column, &plan.rows), amounts.sums(column, &plan.rows));
        let adds_up = matches!(how, How::Sum | How::Count);
        let size = |code: u32| {
            let rows = u32::try_from(counts.of(code)).unwrap_or(u32::MAX);
            let sum = sums.get(code as usize).map_or(0.0, |sum| sum.abs());
            if adds_up { sum } else { sum / f64::from(rows) }
        };
        let found = counts.used;
        // A single high value does not make a line worth showing.
        let is_short =
            |code: u32| found > CHART_LINES_MAX && !adds_up && counts.of(code) * 2 < counts.most;
        let has_others = found > CHART_LINES_MAX && plan.joins_others;
        let mut order: Vec<_> =
            counts.codes().map(|code| (is_short(code), size(code), code)).collect();
        keep_first(&mut order, CHART_LINES_MAX - usize::from(has_others), |one, other| {
            one.0.cmp(&other.0).then(other.1.total_cmp(&one.1)).then(one.2.cmp(&other.2))
        });
        let order: Vec<u32> = order.into_iter().map(|(.., code)| code).collect();
        let others = u8::try_from(order.len()).ok().filter(|_| has_others);
        let mut of = vec![others; column.values.len() as usize];
        for (code, line) in order.iter().zip(0..) {
            if let Some(slot) = of.get_mut(*code as usize) {
                *slot = Some(line);
            }
        }
        let names = order.iter().map(|code| Some(column.values.text(*code)));
        Self { of, names: names.chain(has_others.then_some(None)).collect(), found }
    }
}

/// Keeps the first `count` items of a total order, sorted.
fn keep_first<T>(items: &mut Vec<T>, count: usize, order: impl Fn(&T, &T) -> Ordering) {
    if items.len() > count {
        items.select_nth_unstable_by(count, &order);
        items.truncate(count);
    }
    items.sort_unstable_by(order);
}

/// Returns whether a text begins with an amount, such as `0–5 år`, and not with a code. Such
/// categories have their own order.
fn begins_with_amount(text: &str) -> bool {
    let text = text.trim_start_matches(['<', '>', '≤', '≥', '-', '–', ' ']);
    let digits = text.bytes().take_while(u8::is_ascii_digit).count();
    (1..4).contains(&digits) && (digits == 1 || !text.starts_with('0'))
}
