//! Aggregates rows for a chart, with one value for each day, month or category.
//!
//! Options that the caller omits are inferred from the column types, so most tables get a sensible
//! chart by default.
//!
//! Invariants: a missing value is a gap, never a zero. Nothing is counted twice if a table has
//! totals as well as their parts. A summary reports how many rows it covers and which rows it
//! skips.

use crate::column::Column;
use crate::plan::Plan;
use crate::step::{Step, Steps};
use crate::table::Table;

/// The most lines: more cannot be told apart.
pub(crate) const LINES_MAX: usize = 6;

/// The most bars: what fits a screen.
pub(crate) const BARS_MAX: usize = 20;

/// How the rows of one place become one value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum How {
    /// There is one row for each, and its value stands.
    Each,
    /// The rows are counted.
    Count,
    /// Their values are added up.
    Sum,
    /// The mean of their values.
    Mean,
    /// The value in the middle, which a few that are far off do not move.
    Median,
}

/// What somebody wants to see, by the keys of columns. What is left open is chosen by the data;
/// a name that no column has stands for none.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Wish<'a> {
    /// What stands along the chart.
    pub along: Option<&'a str>,
    /// What is measured; none to count rows.
    pub measure: Option<&'a str>,
    /// Whether values are added up or their mean is taken.
    pub how: Option<How>,
    /// Of what each value has a line of its own.
    pub by: Option<&'a str>,
}

/// What a chart shows.
#[derive(Debug, Clone, PartialEq)]
pub struct Summary<'t> {
    /// What stands along the chart.
    pub along: &'t Column,
    /// What its places are; none for categories, which are bars and no line.
    pub step: Option<Step>,
    /// Whether a place has several values of its column, as a month has days.
    pub is_coarser: bool,
    /// What is measured; nothing where rows are counted.
    pub measure: Option<&'t Column>,
    /// How rows became values.
    pub how: How,
    /// Of what each value has a line of its own.
    pub by: Option<&'t Column>,
    /// What the places are called: values of the column, or where a period begins, as
    /// `2024-03`.
    pub labels: Vec<String>,
    /// The lines, or the one row of bars.
    pub series: Vec<Series<'t>>,
    /// How many rows all this rests on.
    pub rows: usize,
    /// How many categories there are, or values that could have a line: more than are shown.
    pub found: usize,
    /// Columns of which only this value counts: the total, or the latest year.
    pub only: Vec<(&'t Column, &'t str)>,
}

/// A line, or the one row of bars.
#[derive(Debug, Clone, PartialEq)]
pub struct Series<'t> {
    /// What it is of; none for all, and for all others.
    pub name: Option<&'t str>,
    /// A value for each place that has one.
    pub values: Vec<Option<f64>>,
}

/// What the rows of each place have together.
struct Cells {
    rows: Vec<u32>,
    sums: Vec<f64>,
    /// Every amount with its place, where the one in the middle is wanted.
    all: Option<Vec<(usize, f64)>>,
}

impl Cells {
    fn new(count: usize, how: How) -> Self {
        let all = (how == How::Median).then(Vec::new);
        Self { rows: vec![0; count], sums: vec![0.0; count], all }
    }

    fn add(&mut self, place: usize, amount: f64) {
        if let (Some(rows), Some(sum)) = (self.rows.get_mut(place), self.sums.get_mut(place)) {
            *rows += 1;
            *sum += amount;
        }
        if let Some(all) = &mut self.all {
            all.push((place, amount));
        }
    }

    fn rows(&self) -> usize {
        self.rows.iter().map(|rows| *rows as usize).sum()
    }

    fn have_one_each(&self) -> bool {
        self.rows.iter().all(|rows| *rows <= 1)
    }

    fn values(&mut self, how: How) -> Vec<Option<f64>> {
        let mut all = self.all.take().unwrap_or_default();
        all.sort_unstable_by(|(at, one), (beside, other)| {
            at.cmp(beside).then(one.total_cmp(other))
        });
        let mut begin = 0;
        let cells = self.rows.iter().zip(&self.sums);
        let values = cells.map(|(rows, sum)| {
            let first = begin;
            begin += *rows as usize;
            let amount = |place: usize| all.get(place).map(|(_, amount)| *amount);
            match how {
                How::Count => Some(f64::from(*rows)),
                _ if *rows == 0 => None,
                How::Each | How::Sum => Some(*sum),
                How::Mean => Some(*sum / f64::from(*rows)),
                How::Median => {
                    let lower = amount(first + (*rows as usize - 1) / 2);
                    lower.zip(amount(first + *rows as usize / 2)).map(|(a, b)| f64::midpoint(a, b))
                }
            }
        });
        values.collect()
    }
}

impl Table {
    /// Puts rows together for a chart; `None` where there is nothing to compare, or the table is
    /// not whole.
    pub fn summary(&self, rows: &[u32], wish: &Wish<'_>) -> Option<Summary<'_>> {
        if !self.is_whole() {
            return None;
        }
        let Plan { along, slots, measure, how, by, only } = Plan::new(self, rows, wish)?;
        let numbers = measure.map(Column::numbers);
        // What a row adds, if it counts.
        let amount = |row: usize| match (measure, &numbers) {
            _ if only.iter().any(|(column, code)| column.code(row) != *code) => None,
            (Some(column), Some(numbers)) => {
                numbers.get(column.code(row) as usize).copied().filter(|one| !one.is_nan())
            }
            _ => Some(1.0),
        };
        let lines = Lines::of(by, rows, how, amount);
        let mut cells = Cells::new(slots.count * lines.names.len(), how);
        for row in rows.iter().map(|row| *row as usize) {
            let place = slots.of.get(along.code(row) as usize).copied().flatten();
            if let (Some(place), Some(line), Some(amount)) = (place, lines.line(row), amount(row)) {
                cells.add(place as usize * lines.names.len() + line, amount);
            }
        }
        let how = if measure.is_some() && cells.have_one_each() { How::Each } else { how };
        let values = cells.values(how);
        let mut summary = Summary {
            along,
            step: slots.steps.map(|steps| steps.step),
            is_coarser: slots.steps.is_some_and(|steps| steps.is_coarser),
            measure,
            how,
            by: by.filter(|_| lines.names.len() > 1),
            labels: Vec::new(),
            series: Vec::new(),
            rows: cells.rows(),
            found: lines.found,
            only: only.iter().map(|(column, code)| (*column, column.values.text(*code))).collect(),
        };
        match slots.steps {
            Some(steps) => summary.draw_lines(&steps, lines.names, &values),
            None => summary.draw_bars(&values),
        }
        let has_values = summary.series.iter().any(|line| line.values.iter().flatten().count() > 1);
        has_values.then_some(summary)
    }
}

impl<'t> Summary<'t> {
    fn draw_lines(&mut self, steps: &Steps, names: Vec<Option<&'t str>>, cells: &[Option<f64>]) {
        self.labels = (0..steps.places).map(|place| steps.label(place)).collect();
        let lines = names.len();
        self.series = names
            .into_iter()
            .enumerate()
            .map(|(line, name)| {
                let own = cells.iter().skip(line).step_by(lines);
                Series { name, values: own.copied().collect() }
            })
            .collect();
    }

    fn draw_bars(&mut self, cells: &[Option<f64>]) {
        let is_counted = self.how == How::Count;
        let bars = (0..).zip(cells).filter_map(|(code, value)| Some((code, (*value)?)));
        let bars = bars.filter(|(_, value)| !is_counted || *value > 0.0);
        let mut bars: Vec<(u32, f64)> = bars.collect();
        self.found = bars.len();
        let column = self.along;
        // Ages and sizes have an order of their own.
        let is_scale = bars.len() <= BARS_MAX
            && bars.iter().all(|(code, _)| begins_with_amount(column.values.text(*code)));
        if !is_scale {
            bars.sort_by(|(_, one), (_, other)| other.total_cmp(one));
            bars.truncate(BARS_MAX);
        }
        self.labels = bars.iter().map(|(code, _)| column.values.text(*code).to_owned()).collect();
        let values = bars.into_iter().map(|(_, value)| Some(value)).collect();
        self.series = vec![Series { name: None, values }];
    }
}

/// Which line each row belongs to.
struct Lines<'t> {
    by: Option<&'t Column>,
    of: Vec<Option<usize>>,
    names: Vec<Option<&'t str>>,
    found: usize,
}

impl<'t> Lines<'t> {
    /// Chooses the values that have most, and puts the others together where that says
    /// something.
    fn of(
        by: Option<&'t Column>,
        rows: &[u32],
        how: How,
        amount: impl Fn(usize) -> Option<f64>,
    ) -> Self {
        let Some(column) = by else {
            return Self { by, of: Vec::new(), names: vec![None], found: 1 };
        };
        let mut sums = vec![(0_u32, 0.0_f64); column.ranked as usize];
        for row in rows.iter().map(|row| *row as usize) {
            if let Some((rows, sum)) = sums.get_mut(column.code(row) as usize)
                && let Some(amount) = amount(row)
            {
                *rows += 1;
                *sum += amount.abs();
            }
        }
        let adds_up = matches!(how, How::Sum | How::Count);
        let size = |rows: u32, sum: f64| if adds_up { sum } else { sum / f64::from(rows) };
        let used = (0..column.ranked).zip(sums).filter(|(_, (rows, _))| *rows > 0);
        let mut order: Vec<(u32, f64)> =
            used.map(|(code, (rows, sum))| (code, size(rows, sum))).collect();
        order.sort_by(|(_, one), (_, other)| other.total_cmp(one));
        let found = order.len();
        let has_others = found > LINES_MAX && adds_up;
        order.truncate(if has_others { LINES_MAX - 1 } else { LINES_MAX });
        let mut of = vec![has_others.then_some(LINES_MAX - 1); column.ranked as usize];
        for (line, (code, _)) in order.iter().enumerate() {
            if let Some(place) = of.get_mut(*code as usize) {
                *place = Some(line);
            }
        }
        let names = order.iter().map(|(code, _)| Some(column.values.text(*code)));
        let names = names.chain(has_others.then_some(None)).collect();
        Self { by, of, names, found }
    }

    fn line(&self, row: usize) -> Option<usize> {
        let Some(column) = self.by else { return Some(0) };
        self.of.get(column.code(row) as usize).copied().flatten()
    }
}

impl Column {
    /// Returns each different value as a number, and what is none as one that is none.
    pub(crate) fn numbers(&self) -> Vec<f64> {
        (0..self.ranked).map(|code| self.number(code).unwrap_or(f64::NAN)).collect()
    }
}

/// Returns whether a text begins with an amount, such as `0–5 år`, and not with a code.
fn begins_with_amount(text: &str) -> bool {
    let text = text.trim_start_matches(['<', '>', '≤', '≥', '-', '–', ' ']);
    let digits = text.bytes().take_while(u8::is_ascii_digit).count();
    (1..4).contains(&digits) && (digits == 1 || !text.starts_with('0'))
}
