//! Computes the marks of a planned chart: one value for each bar or point.
//!
//! Invariants: a missing value is a gap, never a zero. A sum with a missing part is a gap too,
//! except for a few blank cells in a ledger. Rows that are left out are counted.

use core::cmp::Reverse;
use std::collections::BTreeMap;

use crate::column::Column;
use crate::limits::{CHART_BARS_MAX, CHART_LINES_MAX, CHART_POINTS_MAX, CHART_STEPS_MAX};
use crate::plan::{Amounts, Counts, Plan, Planner};
use crate::sentence::is_blank;
use crate::step::is_irregular;
use crate::summary::{How, Wish};
use crate::table::Table;

/// A ledger's sum may skip one blank cell in this many rows.
const ROWS_PER_BLANK_MIN: usize = 10;

/// The rows of one mark.
#[derive(Default)]
struct Cell {
    /// The number of rows that have a number.
    rows: usize,
    /// The number of rows that lack one.
    missing: usize,
    /// Whether some row has a text such as `..` or `<5` in place of its number.
    is_withheld: bool,
    /// Whether a part that earlier and later periods have has no row.
    lacks_row: bool,
    sum: f64,
    /// All numbers, if the median is wanted.
    numbers: Vec<f64>,
    first_row: u32,
    value: Option<f64>,
}

impl Cell {
    fn compute(&mut self, how: How, skips_blanks: bool) -> Option<f64> {
        let lacks_few = skips_blanks
            && !self.is_withheld
            && self.missing * ROWS_PER_BLANK_MIN <= self.rows + self.missing;
        match how {
            _ if self.rows == 0 => None,
            How::Sum if self.lacks_row || (self.missing > 0 && !lacks_few) => None,
            How::Each | How::Count | How::Sum => Some(self.sum),
            How::Mean => Some(self.sum / f64::from(u32::try_from(self.rows).ok()?)),
            How::Median => {
                self.numbers.sort_unstable_by(f64::total_cmp);
                let lower = self.numbers.get((self.rows - 1) / 2)?;
                Some(lower.midpoint(*self.numbers.get(self.rows / 2)?))
            }
        }
    }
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
    /// The rows of each place and line.
    cells: BTreeMap<(u32, usize), Cell>,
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
            cells: BTreeMap::new(),
            found: lines.found,
            earlier_steps: 0,
            rows_without_label: 0,
        };
        let placed = marks.collect(&planner.amounts, &lines.of);
        for point in planner.incomplete_points(&marks.plan, &placed) {
            marks.cells.entry(point).and_modify(|cell| cell.lacks_row = true);
        }
        let has_single_rows = marks.cells.values().all(|cell| cell.rows + cell.missing == 1);
        match marks.how {
            How::Each if !has_single_rows => return None,
            How::Count if has_single_rows && planner.chooses_axis() => return None,
            How::Sum | How::Mean | How::Median if has_single_rows => marks.how = How::Each,
            _ => {}
        }
        for cell in marks.cells.values_mut() {
            cell.value = cell.compute(marks.how, planner.skips_blanks());
        }
        if marks.plan.axis.is_some() {
            marks.choose_steps();
        } else {
            marks.choose_bars();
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

    /// Adds each row to its mark, and returns the rows with their places and lines.
    fn collect(
        &mut self,
        amounts: &Amounts<'_>,
        line_of: &[Option<usize>],
    ) -> Vec<(u32, (u32, usize))> {
        let mut placed = Vec::new();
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
            let new = || Cell { first_row: *row, ..Cell::default() };
            let cell = self.cells.entry((place, line)).or_insert_with(new);
            if let Some(amount) = amounts.of(*row) {
                cell.rows += 1;
                cell.sum += amount;
                cell.numbers.extend((self.how == How::Median).then_some(amount));
            } else {
                cell.missing += 1;
                cell.is_withheld |=
                    amounts.measure.is_some_and(|measure| !is_blank(measure.value(*row as usize)));
            }
        }
        placed
    }

    /// Keeps the latest positions that fit, and adds the empty ones of a regular series.
    fn choose_steps(&mut self) {
        self.places = self.cells.keys().map(|(place, _)| *place).collect();
        self.places.dedup();
        let lines = self.names.len().max(1);
        let steps_max = CHART_STEPS_MAX.min(CHART_POINTS_MAX / lines);
        self.earlier_steps = self.places.len().saturating_sub(steps_max);
        self.places.drain(..self.earlier_steps);
        let first = self.places.first().copied().unwrap_or_default();
        self.cells.retain(|(place, _), _| *place >= first);
        if !self.is_irregular() {
            self.fill_steps();
        }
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
            self.cells.iter().map(|((code, _), cell)| (*code, cell)).collect();
        self.found = bars.len();
        if self.plan.is_time {
            // Names of months do not sort, so they keep the order of the file.
            if along.number(0).is_none()
                && crate::role::leading_year(along.values.text(0)).is_none()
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
            bars.sort_by(|(_, one), (_, other)| size(other).total_cmp(&size(one)));
            bars.truncate(CHART_BARS_MAX);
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
        let cells = self.places.iter().map(|place| self.cells.get(&(*place, line)));
        cells.map(|cell| cell.map_or(empty, |cell| cell.value)).collect()
    }

    /// Returns the indices of the labels at which a line has rows, but no value.
    pub(crate) fn gaps(&self, line: usize) -> Vec<usize> {
        let is_gap =
            |place| self.cells.get(&(place, line)).is_some_and(|cell| cell.value.is_none());
        let places = self.places.iter().enumerate();
        places.filter(|(_, place)| is_gap(**place)).map(|(index, _)| index).collect()
    }

    /// Returns the number of rows that the shown values come from.
    pub(crate) fn rows(&self) -> usize {
        let lines = 0..self.names.len();
        let keys = lines.flat_map(|line| self.places.iter().map(move |place| (*place, line)));
        let cells = keys.filter_map(|key| self.cells.get(&key));
        cells.filter(|cell| cell.value.is_some()).map(|cell| cell.rows).sum()
    }

    pub(crate) fn rows_without_number(&self) -> usize {
        self.cells.values().map(|cell| cell.missing).sum()
    }

    /// Returns the number of sums that have no value because some of their parts are missing.
    pub(crate) fn incomplete_sums(&self) -> usize {
        self.cells.values().filter(|cell| cell.rows > 0 && cell.value.is_none()).count()
    }
}

/// The lines of a chart.
struct Lines<'t> {
    /// The line of each value of the column that they are drawn by.
    of: Vec<Option<usize>>,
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
        let mut order: Vec<u32> = counts.codes().collect();
        order.sort_by(|one, other| size(*other).total_cmp(&size(*one)));
        let found = order.len();
        if found > CHART_LINES_MAX && !adds_up {
            // A single high value does not make a line worth showing.
            order.sort_by_key(|code| Reverse(counts.of(*code) * 2 >= counts.most));
        }
        let has_others = found > CHART_LINES_MAX && plan.joins_others;
        order.truncate(CHART_LINES_MAX - usize::from(has_others));
        let mut of = vec![has_others.then_some(CHART_LINES_MAX - 1); column.values.len() as usize];
        for (line, code) in order.iter().enumerate() {
            if let Some(slot) = of.get_mut(*code as usize) {
                *slot = Some(line);
            }
        }
        let names = order.iter().map(|code| Some(column.values.text(*code)));
        Self { of, names: names.chain(has_others.then_some(None)).collect(), found }
    }
}

/// Returns whether a text begins with an amount, such as `0–5 år`, and not with a code. Such
/// categories have their own order.
fn begins_with_amount(text: &str) -> bool {
    let text = text.trim_start_matches(['<', '>', '≤', '≥', '-', '–', ' ']);
    let digits = text.bytes().take_while(u8::is_ascii_digit).count();
    (1..4).contains(&digits) && (digits == 1 || !text.starts_with('0'))
}
