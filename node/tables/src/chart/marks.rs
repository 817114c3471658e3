//! Runs the grouped request of a planned chart, and turns each group into a bar or a point.
//!
//! Invariants: a mark has the figure of its group. A missing value is a gap, never a zero. A sum with a
//! missing part is marked. Rows that are left out are counted.

use crate::text::period::leading_year;
use core::cmp::Ordering;

use crate::chart::axis::is_irregular;
use crate::chart::plan::{Counts, Direction, Plan, Planner};
use crate::chart::summary::{How, Wish};
use crate::limits::{
    CHART_ALL_BARS_MAX, CHART_BARS_MAX, CHART_LINES_MAX, CHART_POINTS_MAX, CHART_STEPS_MAX,
};
use crate::query::group::measure::{Group, Measure};
use crate::query::group::numbering::{Classes, Key};
use crate::store::bits::Bits;
use crate::store::scan::{Cells, Scan};

/// The line of a value that is not drawn.
const HIDDEN: u32 = u32::MAX;

/// One bar or point.
struct Mark {
    /// Its position on the axis, or for a bar the code of its value, and its line.
    point: [u32; 2],
    /// The number of rows that have a number.
    rows: u32,
    /// The number of rows that lack one.
    missing: u32,
    value: Option<f64>,
    /// Whether it is a sum that lacks some of its parts.
    is_incomplete: bool,
}

impl Mark {
    /// `lacks_part` tells whether the table has no row for a part of the group.
    fn new(group: &Group, how: How, lacks_part: bool) -> Self {
        let missing = group.rows - group.numbers;
        let value = match how {
            _ if group.numbers == 0 => None,
            How::Each | How::Count | How::Sum => Some(group.sum),
            How::Mean => Some(group.sum / f64::from(group.numbers)),
            How::Median => group.median,
        };
        let is_incomplete = how == How::Sum && value.is_some() && (lacks_part || missing > 0);
        Self { point: group.classes, rows: group.numbers, missing, value, is_incomplete }
    }
}

/// A computed chart.
pub(crate) struct Marks<'t> {
    pub(crate) plan: Plan<'t>,
    pub(crate) measure: Option<Cells<'t>>,
    pub(crate) how: How,
    /// The position on the axis, or for bars the value of the column, of each label.
    pub(crate) places: Vec<u32>,
    /// The code that names each line; `None` for the only line, or for the line of all others.
    pub(crate) names: Vec<Option<u32>>,
    /// The marks, in the order of their points.
    all: Vec<Mark>,
    /// The number of bars or lines that could be shown.
    pub(crate) found: usize,
    /// The number of early positions that are left out of a long line.
    pub(crate) earlier_steps: usize,
    pub(crate) rows_without_label: usize,
    /// Whether the bars begin with the smallest.
    pub(crate) is_ascending: bool,
}

impl<'t> Marks<'t> {
    /// Computes the best chart of some rows.
    pub(crate) fn new(scan: &'t Scan<'t>, rows: &Bits, wish: &Wish<'_>) -> Option<Self> {
        Self::best(&Planner::new(scan, rows, wish)?)
    }

    /// Computes the best of a planner's charts. One that nobody asked for must show all rows.
    pub(crate) fn best(planner: &Planner<'t, '_>) -> Option<Self> {
        if planner.is_unasked() && !planner.may_show_all() {
            return None;
        }
        let best = planner.plans().find_map(|plan| Self::from_plan(planner, plan))?;
        let is_whole = || planner.chooses_nothing(&best.plan) && best.shows_all();
        (!planner.is_unasked() || is_whole()).then_some(best)
    }

    /// Returns whether every row of its plan has a mark, and no two marks have the same name.
    fn shows_all(&self) -> bool {
        let shown = match self.plan.axis {
            // A line without a name has all the other values.
            Some(_) if self.names.contains(&None) => self.found,
            Some(_) => self.names.len(),
            None => self.places.len(),
        };
        shown == self.found
            && self.earlier_steps == 0
            && self.rows_without_label == 0
            && !self.plan.has_namesakes()
    }

    pub(crate) fn from_plan(planner: &Planner<'t, '_>, plan: Plan<'t>) -> Option<Self> {
        let lines = Lines::new(&plan, &planner.measure, planner.how)?;
        let mut rows = plan.rows.clone();
        for cells in plan.by.into_iter().chain([plan.along]) {
            cells.remove_rows(&mut rows, &cells.blanks());
        }
        let position = plan
            .axis
            .as_ref()
            .map_or_else(|| Key::new(plan.along), |axis| axis.place_rows(&mut rows));
        let rows_without_label = plan.rows.count() - rows.count();
        let keys = [position, lines.place_rows(&plan, &mut rows)];

        let groups = planner.measure.group(&rows, &keys, planner.how == How::Median)?;
        let has_single_rows = groups.len() == rows.count();
        let joins_dates = plan.axis.as_ref().is_some_and(|axis| axis.steps.is_coarser);
        let how = match planner.how {
            How::Each if !has_single_rows => return None,
            How::Count if has_single_rows && planner.chooses_axis() => return None,
            How::Sum | How::Mean | How::Median if has_single_rows && !joins_dates => How::Each,
            how => how,
        };

        let incomplete = planner.incomplete_points(&plan, &rows, keys, &groups)?;
        let mark = |group: Group| Mark::new(&group, how, incomplete.contains(&group.classes));
        let mut marks = Self {
            plan,
            measure: planner.measure.cells,
            how,
            places: Vec::new(),
            names: lines.names,
            all: groups.into_iter().map(mark).collect(),
            found: lines.found,
            earlier_steps: 0,
            rows_without_label,
            is_ascending: false,
        };

        if marks.plan.axis.is_none() {
            let bars_max = planner.bars_max.unwrap_or(bars_shown(marks.all.len()));
            marks.choose_bars(bars_max, planner.ranking);
        }
        marks.all.sort_unstable_by_key(|mark| mark.point);
        if marks.plan.axis.is_some() {
            marks.choose_steps();
        }

        let count_points = |line: usize| marks.values(line).into_iter().flatten().count();
        let point_counts: Vec<usize> = (0..marks.names.len()).map(count_points).collect();
        let has_several_points = point_counts.iter().any(|count| *count > 1);
        // Lines of one or two points among many dates are a list of events, not series.
        let is_scattered = planner.how == How::Each
            && planner.chooses_axis()
            && marks.plan.by.is_some()
            && marks.all.len() < point_counts.len() * marks.places.len().min(3);
        (has_several_points && !is_scattered).then_some(marks)
    }

    /// Keeps the latest positions that fit.
    fn choose_steps(&mut self) {
        self.places = self.all.iter().map(|mark| mark.point[0]).collect();
        self.places.dedup();
        let lines = self.names.len().max(1);
        let steps_max = CHART_STEPS_MAX.min(CHART_POINTS_MAX / lines);
        self.earlier_steps = self.places.len().saturating_sub(steps_max);
        self.places.drain(..self.earlier_steps);
        self.all.retain(|mark| mark.point.first() >= self.places.first());
        if !self.is_irregular() {
            self.fill_steps();
        }
    }

    fn mark(&self, place: u32, line: usize) -> Option<&Mark> {
        let point = [place, u32::try_from(line).ok()?];
        self.all.get(self.all.binary_search_by_key(&point, |mark| mark.point).ok()?)
    }

    /// Returns the number of positions from the first label to the last.
    pub(crate) fn span(&self) -> usize {
        let (Some(first), Some(last)) = (self.places.first(), self.places.last()) else { return 0 };
        last.saturating_sub(*first) as usize + 1
    }

    /// Returns whether the lines have rows at only some of the positions. A count has a value at
    /// all of them.
    pub(crate) fn is_irregular(&self) -> bool {
        let is_counted = self.how == How::Count && self.span() <= CHART_STEPS_MAX;
        self.plan.axis.is_some()
            && !is_counted
            && is_irregular(self.all.len(), self.span().saturating_mul(self.names.len()))
    }

    /// Gives every position between the first and the last a label.
    pub(crate) fn fill_steps(&mut self) {
        if let Some((first, last)) = self.places.first().zip(self.places.last()) {
            self.places = (*first..=*last).collect();
        }
    }

    /// Orders the bars, which are in the order of the file. Keeps the largest, or of periods the
    /// latest, unless a reader has sorted the rows by the measure.
    fn choose_bars(&mut self, bars_max: usize, ranking: Option<Direction>) {
        let along = self.plan.along;
        let mut bars: Vec<&Mark> = self.all.iter().collect();
        self.found = bars.len();

        let label_order = along.ranking(&self.plan.rows);
        let label_place = |bar: &Mark| (label_order.place(bar.point[0]), bar.point[1]);
        let by_label = |one: &Mark, other: &Mark| label_place(one).cmp(&label_place(other));

        if let Some(direction) = ranking {
            self.is_ascending = direction == Direction::Ascending;
            let sign = if self.is_ascending { 1.0 } else { -1.0 };
            let signed_value = |bar: &Mark| bar.value.map_or(f64::INFINITY, |value| sign * value);
            keep_first(&mut bars, bars_max, |one, other| {
                signed_value(one).total_cmp(&signed_value(other)).then_with(|| by_label(one, other))
            });
        } else if self.plan.is_time {
            if has_sorted_periods(along) {
                bars.sort_unstable_by_key(|bar| label_place(bar));
            }
            self.earlier_steps = bars.len().saturating_sub(bars_max);
            bars.drain(..self.earlier_steps);
            self.found = bars.len();
        } else if bars.len() <= bars_max
            && bars.iter().all(|bar| begins_with_amount(&along.text(bar.point[0])))
        {
            bars.sort_unstable_by_key(|bar| label_place(bar));
        } else {
            if bars.len() > bars_max {
                bars.retain(|bar| bar.value.is_some());
                // A large deficit matters as much as a large surplus.
                let magnitude = |bar: &Mark| bar.value.map_or(0.0, f64::abs);
                keep_first(&mut bars, bars_max, |one, other| {
                    magnitude(other).total_cmp(&magnitude(one)).then_with(|| by_label(one, other))
                });
            }
            let bar_value = |bar: &Mark| bar.value.unwrap_or(f64::NEG_INFINITY);
            keep_first(&mut bars, bars_max, |one, other| {
                bar_value(other).total_cmp(&bar_value(one)).then_with(|| by_label(one, other))
            });
        }
        self.places = bars.into_iter().map(|bar| bar.point[0]).collect();
    }

    pub(crate) fn labels(&self) -> Vec<String> {
        let label = |place: &u32| match &self.plan.axis {
            Some(axis) => axis.label(*place),
            None => self.plan.label(self.plan.along, *place),
        };
        self.places.iter().map(label).collect()
    }

    /// Returns the value of a line at each label.
    pub(crate) fn values(&self, line: usize) -> Vec<Option<f64>> {
        let empty = (self.how == How::Count).then_some(0.0);
        let marks = self.places.iter().map(|place| self.mark(*place, line));
        marks.map(|mark| mark.map_or(empty, |mark| mark.value)).collect()
    }

    /// Returns the indices of the labels at which a line has rows, but no value.
    pub(crate) fn gaps(&self, line: usize) -> Vec<usize> {
        let is_gap = |place| self.mark(place, line).is_some_and(|mark| mark.value.is_none());
        let places = self.places.iter().enumerate();
        places.filter(|(_, place)| is_gap(**place)).map(|(index, _)| index).collect()
    }

    /// Returns the number of rows that the shown values come from.
    pub(crate) fn rows(&self) -> usize {
        let lines = 0..self.names.len();
        let keys = lines.flat_map(|line| self.places.iter().map(move |place| (*place, line)));
        let marks = keys.filter_map(|(place, line)| self.mark(place, line));
        marks.filter(|mark| mark.value.is_some()).map(|mark| mark.rows as usize).sum()
    }

    pub(crate) fn rows_without_number(&self) -> usize {
        self.all.iter().map(|mark| mark.missing as usize).sum()
    }

    /// Returns the indices of the labels at which a line's sum lacks some of its parts.
    pub(crate) fn incomplete(&self, line: usize) -> Vec<usize> {
        let is_incomplete = |place| self.mark(place, line).is_some_and(|mark| mark.is_incomplete);
        let places = self.places.iter().enumerate();
        places.filter(|(_, place)| is_incomplete(**place)).map(|(index, _)| index).collect()
    }
}

/// Returns how many of a number of bars a chart shows.
pub const fn bars_shown(found: usize) -> usize {
    if found <= CHART_ALL_BARS_MAX { found } else { CHART_BARS_MAX }
}

/// The lines of a chart.
struct Lines {
    /// The line of each value of the column that they are drawn by, or [`HIDDEN`].
    of: Vec<u32>,
    names: Vec<Option<u32>>,
    found: usize,
}

impl Lines {
    /// Chooses the largest series, and joins the others into one line if they may be added.
    fn new(plan: &Plan<'_>, measure: &Measure<'_>, how: How) -> Option<Self> {
        let Some(by) = plan.by else {
            return Some(Self { of: Vec::new(), names: vec![None], found: 1 });
        };

        let counts = Counts::new(by, &plan.rows);
        let sums = measure.sums(by, &plan.rows)?;
        let adds_up = matches!(how, How::Sum | How::Count);
        let weight = |code: u32| {
            let rows = u32::try_from(counts.of(code)).unwrap_or(u32::MAX);
            let sum = sums.get(code as usize).map_or(0.0, |sum| sum.abs());
            if adds_up { sum } else { sum / f64::from(rows) }
        };

        let line_count = counts.used;
        // A single high value does not make a line worth showing.
        let is_short = |code: u32| {
            line_count > CHART_LINES_MAX && !adds_up && counts.of(code) * 2 < counts.most
        };
        // A line of very many others would flatten the named ones.
        let has_others =
            (CHART_LINES_MAX + 1..=3 * CHART_LINES_MAX).contains(&line_count) && plan.joins_others;

        let mut candidates: Vec<_> =
            counts.codes().map(|code| (is_short(code), weight(code), code)).collect();
        let named_max = CHART_LINES_MAX - usize::from(has_others);
        let name_order = by.ranking(&plan.rows);
        keep_first(
            &mut candidates,
            named_max,
            |(a_short, a_size, a_code), (b_short, b_size, b_code)| {
                let by_name = || name_order.place(*a_code).cmp(&name_order.place(*b_code));
                a_short.cmp(b_short).then(b_size.total_cmp(a_size)).then_with(by_name)
            },
        );
        let named_codes: Vec<u32> = candidates.into_iter().map(|(.., code)| code).collect();

        let others_line = if has_others { u32::try_from(named_codes.len()).ok() } else { None };
        let mut line_of_code = vec![others_line.unwrap_or(HIDDEN); by.len() as usize];
        for (code, line) in named_codes.iter().zip(0..) {
            *line_of_code.get_mut(*code as usize)? = line;
        }
        let names = named_codes.into_iter().map(Some).chain(has_others.then_some(None));
        Some(Self { of: line_of_code, names: names.collect(), found: line_count })
    }

    /// Returns the key that groups rows by their lines, and removes the rows of hidden lines.
    fn place_rows<'a>(&'a self, plan: &Plan<'a>, rows: &mut Bits) -> Key<'a> {
        if let Some(by) = plan.by {
            by.keep_where(rows, |code| self.of.get(code as usize) != Some(&HIDDEN));
        }
        let classes = Classes::Listed(&self.of);
        Key { cells: plan.by.unwrap_or(plan.along), classes, width: self.names.len() }
    }
}

/// Returns whether the values of a time column are in the order of time. Names of months are not,
/// and are shown in the order of the file.
pub(super) fn has_sorted_periods(cells: Cells<'_>) -> bool {
    (cells.column.ranked > 0 && cells.number(0).is_some()) || leading_year(&cells.text(0)).is_some()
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
