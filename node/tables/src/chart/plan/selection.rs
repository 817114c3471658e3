//! Selects the rows of a chart along one axis, by fixing other columns and leaving out stated totals.
//!
//! Invariant: every restriction is recorded, so that the caption can name it.

use crate::model::aggregate::{Aggregate, Function};
use crate::query::{GroupBy, Request, group};
use crate::text::period::leading_year;
use crate::text::warning::{Warning, WarningCode};
use core::cmp::Reverse;

use super::dimension::{Counts, Dimension};
use super::groups::Groups;
use super::{Chooser, Plan, Planner};
use crate::chart::axis::{Axis, Step};
use crate::chart::summary::How;
use crate::limits::{CHART_FIXED_MAX, CHART_LINES_MAX};
use crate::model::role::{Role, are_years};
use crate::schema::{ColumnRole, Summing};
use crate::store::bits::Bits;
use crate::store::field::Field;
use crate::store::scan::Cells;
use crate::text::kind::Kind;

/// The most steps of a line of separate events; more would show nothing but peaks.
const EVENT_STEPS_MAX: usize = 60;

/// The most steps of any other line whose steps may be made longer.
const STEPS_MAX: usize = 400;

/// A plan in the making.
pub(super) struct Selection<'t, 'p> {
    planner: &'p Planner<'t, 'p>,
    along: &'p Dimension<'t>,
    is_line: bool,
    /// The latest axis with a position for each value, and the number of those values.
    exact_axis: Option<(Axis<'t>, usize)>,
    by: Option<&'p Dimension<'t>>,
    rows: Bits,
    only: Vec<(Cells<'t>, u32)>,
    totals: Vec<(Cells<'t>, u32)>,
    /// How many quarters of the axis must remain in a chart of single cells whose axis nobody chose:
    /// two once a category is fixed at one of its parts, and three once the period is fixed.
    quarters_needed: usize,
    /// Whether fixing a column has removed rows.
    is_narrowed: bool,
}

impl<'t, 'p> Selection<'t, 'p> {
    pub(super) fn new(planner: &'p Planner<'t, 'p>, along: &'p Dimension<'t>) -> Option<Self> {
        let counts = Counts::new(along.cells, planner.rows);
        let is_ordered = matches!(along.chart_role, Role::Time | Role::Scale);
        // Many timestamps are placed only once the rows and the steps are known.
        let has_timestamps = along.cells.day_runs().is_some()
            && counts.codes().next().is_some_and(|code| code < along.column.ranked);
        let axis =
            if is_ordered && !has_timestamps { planner.axis(along, &counts, None) } else { None };
        let is_line = axis.is_some() || (is_ordered && has_timestamps);

        let by = planner
            .named(planner.wish.by)
            .filter(|by| is_line && by.cells.index != along.cells.index);
        let mut selection = Self {
            planner,
            along,
            is_line,
            exact_axis: axis.map(|axis| (axis, counts.used)),
            by,
            rows: planner.rows.clone(),
            only: Vec::new(),
            totals: Vec::new(),
            quarters_needed: 0,
            is_narrowed: false,
        };

        selection.apply_publishers_values()?;
        selection.narrow_for_operation()?;

        // A slice that lacks most of the axis comes from a list of events, not from statistics.
        let may_be_events = planner.how == How::Each && planner.chooses_axis();
        let remaining_values = Counts::new(along.cells, &selection.rows).used;
        let covers_axis = remaining_values * 4 >= counts.used * selection.quarters_needed;
        (covers_axis || !may_be_events).then_some(selection)
    }

    /// Fixes the columns that the publisher has fixed.
    fn apply_publishers_values(&mut self) -> Option<()> {
        let planner = self.planner;
        for (cells, code) in &planner.only {
            if self.has_value(*cells, *code) {
                self.fix_at(*cells, *code)?;
            } else {
                // The reader's filter on this column takes the place of the publisher's value.
                self.fix(planner.named(Some(cells.column.key()))?)?;
            }
        }
        Some(())
    }

    fn narrow_for_operation(&mut self) -> Option<()> {
        match self.planner.how {
            How::Count => {
                self.choose_lines();
                self.fix_where_rows_differ(Self::marks, |dimension, _| dimension.names_snapshots)
            }
            How::Each => self.single_out_cells(),
            How::Sum | How::Mean | How::Median => self.guard_arithmetic(),
        }
    }

    pub(super) fn into_plan(mut self) -> Option<Plan<'t>> {
        let along = self.along;
        self.leave_out_drawn_totals();
        self.record_shared_values();

        let counts = Counts::new(along.cells, &self.rows);
        let axis = match self.steps_max(&counts) {
            _ if !self.is_line => None,
            None => Some(self.take_exact_axis(&counts)?),
            steps_max => Some(self.planner.axis(along, &counts, steps_max)?),
        };

        Some(Plan {
            joins_others: self.may_join_small_lines(),
            warnings: self.warnings(axis.as_ref())?,
            is_narrowed: self.is_narrowed,
            constants: self.constants(),
            namesakes: None,
            latest: self.fixed_at_latest_period(),
            along: along.cells,
            axis,
            is_time: along.is_time,
            by: self.by.map(|by| by.cells),
            mixed_periods: self.mixed_periods(),
            rows: self.rows,
            only: self.only,
            totals: self.totals,
        })
    }

    /// Leaves out the stated totals that would be bars or lines beside their parts.
    fn leave_out_drawn_totals(&mut self) {
        let along = self.along;
        if !self.is_line && self.planner.how != How::Count {
            let totals = along.totals(&self.rows);
            // Totals are left out only if at least two other bars remain.
            if Counts::new(along.cells, &self.rows).used >= totals.len() + 2 {
                self.leave_out(along.cells, &totals);
            }
        }

        if self.planner.wish.by.is_none()
            && let Some(by) = self.by
        {
            let totals = by.totals(&self.rows);
            // A total keeps its line unless the other values alone fill the chart.
            if Counts::new(by.cells, &self.rows).used >= totals.len() + CHART_LINES_MAX {
                self.leave_out(by.cells, &totals);
            }
        }
    }

    /// Returns whether the smaller lines may be added into one.
    fn may_join_small_lines(&self) -> bool {
        let has_totals = |by: &Dimension<'t>| {
            let detector = self.planner.detector.as_ref();
            detector.is_some_and(|detector| detector.finds_any(by.cells, &self.rows))
        };
        match (self.planner.how, self.by) {
            (How::Count, _) => true,
            (How::Sum, Some(by)) => {
                by.is_addable && !by.is_contents && !by.is_time && !has_totals(by)
            }
            _ => false,
        }
    }

    /// Returns the time columns that are fixed, unless the publisher has chosen their value.
    fn fixed_at_latest_period(&self) -> Vec<Cells<'t>> {
        let planner = self.planner;
        let follows_latest = |cells: &Cells<'_>| {
            planner.named(Some(cells.column.key())).is_some_and(|dimension| dimension.is_time)
                && planner.only.iter().all(|(chosen, _)| chosen.index != cells.index)
        };
        self.only.iter().map(|(cells, _)| *cells).filter(follows_latest).collect()
    }

    /// Returns the categories that have one value in the whole table, and are not named already.
    fn constants(&self) -> Vec<(Cells<'t>, u32)> {
        let is_constant = |other: &&Dimension<'t>| {
            other.column.ranked == 1
                && other.role == ColumnRole::Category
                && Counts::new(other.cells, &self.rows).of(0) == self.rows.count()
                && self.only.iter().all(|(fixed, _)| fixed.index != other.cells.index)
        };
        self.other_dimensions()
            .into_iter()
            .filter(is_constant)
            .map(|other| (other.cells, 0))
            .take(CHART_FIXED_MAX)
            .collect()
    }

    /// Returns the warnings of the grouped request for its marks, or `None` if that is refused.
    fn warnings(&self, axis: Option<&Axis<'t>>) -> Option<Vec<Warning>> {
        let planner = self.planner;
        let function = match planner.how {
            How::Each | How::Count => return Some(Vec::new()),
            How::Sum => Function::Sum,
            How::Mean => Function::Avg,
            How::Median => Function::Median,
        };
        let joined_steps = axis.map(|axis| axis.steps).filter(|steps| steps.is_coarser);
        let period = joined_steps.and_then(|steps| steps.step.period());

        let mut request = Request::default();
        request.groups.push(GroupBy::new(self.along.column.key(), period));
        request.groups.extend(self.by.map(|by| GroupBy::new(by.column.key(), None)));
        request.aggregates.push(Aggregate::new(planner.measure.cells?.column.key(), function));

        // A row without a mark, such as a total without a date, is added to nothing.
        let mut rows = self.rows.clone();
        self.along.cells.remove_rows(&mut rows, &self.along.cells.blanks());
        if self.is_line && matches!(self.along.column.kind(), Kind::Date | Kind::Number) {
            self.along.cells.keep_where(&mut rows, |code| code < self.along.column.ranked);
        }

        let mut warnings = group::cautions(planner.scan, &request, &rows).ok()?;
        warnings.retain(|warning| !warning.is_note());
        if planner.chooser != Chooser::Reader {
            // A publisher who chooses a sum has allowed it.
            warnings.retain(|warning| !warning.is(WarningCode::SumNotAllowed));
        }
        Some(warnings)
    }

    /// Returns the axis with a position for each value that is in use.
    fn take_exact_axis(&mut self, counts: &Counts) -> Option<Axis<'t>> {
        // Rows are only ever removed, so equally many values are the same values.
        let known = self.exact_axis.take().filter(|(_, used)| *used == counts.used);
        known.map(|(axis, _)| axis).or_else(|| self.planner.axis(self.along, counts, None))
    }

    /// Returns the dimensions that are neither the axis nor the lines.
    fn other_dimensions(&self) -> Vec<&'p Dimension<'t>> {
        let shown = [Some(self.along.cells.index), self.by.map(|by| by.cells.index)];
        self.planner
            .dimensions
            .iter()
            .filter(|dimension| !shown.contains(&Some(dimension.cells.index)))
            .collect()
    }

    fn groups(&self, columns: [Option<Cells<'t>>; 2]) -> Groups<'t> {
        Groups::new(&self.rows, columns, self.planner.measure.groups_max)
    }

    fn has_value(&self, cells: Cells<'_>, code: u32) -> bool {
        let mut is_found = false;
        cells.each_code(&self.rows, |other| is_found |= other == code);
        is_found
    }

    /// Groups the rows by the mark that they belong to.
    fn marks(&self) -> Groups<'t> {
        self.groups([Some(self.along.cells), self.by.map(|by| by.cells)])
    }

    /// Groups the rows by bar or by whole line, because a line may join several periods in a step.
    fn bars_or_lines(&self) -> Groups<'t> {
        let column = if self.is_line { self.by } else { Some(self.along) };
        self.groups([column.map(|dimension| dimension.cells), None])
    }

    fn fix(&mut self, dimension: &Dimension<'t>) -> Option<()> {
        let measure = &self.planner.measure;
        if dimension.main_total(&self.rows, measure).is_none() {
            self.quarters_needed = self.quarters_needed.max(2 + usize::from(dimension.is_time));
        }
        self.fix_at(dimension.cells, dimension.preferred(&self.rows, measure)?)
    }

    fn fix_at(&mut self, cells: Cells<'t>, code: u32) -> Option<()> {
        let before = self.rows.count();
        cells.keep_where(&mut self.rows, |other| other == code);
        self.is_narrowed |= self.rows.count() < before;
        self.only.push((cells, code));
        (self.only.len() <= CHART_FIXED_MAX).then_some(())
    }

    /// Fixes each wanted dimension in which the rows of some group differ.
    fn fix_where_rows_differ(
        &mut self,
        group_rows: fn(&Self) -> Groups<'t>,
        is_wanted: impl Fn(&Dimension<'t>, &Bits) -> bool,
    ) -> Option<()> {
        let mut others = self.other_dimensions();
        // The latest month is sought within the latest year.
        others.sort_by_key(|dimension| dimension.is_time && !has_dates_or_years(dimension.cells));

        // The groups are built when they are first needed, and again after the rows have changed.
        let mut groups = None;
        for dimension in others {
            if is_wanted(dimension, &self.rows)
                && groups.get_or_insert_with(|| group_rows(self)).differ_in(dimension.cells)
            {
                self.fix(dimension)?;
                groups = None;
            }
        }
        Some(())
    }

    /// Fixes the columns that state what is measured, so that one chart has one unit.
    fn fix_contents(&mut self) -> Option<()> {
        let shows_contents = self.along.is_contents || self.by.is_some_and(|by| by.is_contents);
        let one_group = |this: &Self| this.groups([None, None]);
        self.fix_where_rows_differ(
            if shows_contents { Self::bars_or_lines } else { one_group },
            |dimension, _| dimension.is_contents,
        )
    }

    /// Removes the rows with some values, which are in ascending order.
    fn leave_out(&mut self, cells: Cells<'t>, totals: &[u32]) {
        cells.remove_rows(&mut self.rows, totals);
        self.totals.extend(totals.iter().map(|code| (cells, *code)));
    }

    const fn chooses_lines(&self) -> bool {
        self.is_line && self.by.is_none() && self.planner.wish.by.is_none()
    }

    /// Narrows the rows until each mark is one cell; `None` if no columns tell them apart.
    fn single_out_cells(&mut self) -> Option<()> {
        let measure = &self.planner.measure;
        self.fix_where_rows_differ(Self::marks, |dimension, rows| {
            dimension.main_total(rows, measure).is_some()
        })?;
        self.fix_contents()?;
        self.fix_where_rows_differ(Self::marks, |dimension, _| dimension.is_time)?;

        // Each round takes the column that best separates the rows of a mark.
        loop {
            let marks = self.marks();
            let mark_count = marks.count()?;
            if mark_count == marks.rows() {
                self.separate_subjects();
                return Some(());
            }

            let (marks_after_split, best) = self.best_split(&marks, mark_count)?;
            let fits_as_lines = !best.column.meaning().never_added
                || best.column.ranked as usize <= CHART_LINES_MAX;
            let separates_all_rows = marks_after_split == marks.rows();
            if separates_all_rows && self.chooses_lines() && fits_as_lines {
                self.by = Some(best);
            } else {
                self.fix(best)?;
            }
        }
    }

    /// Returns the column that divides the marks into the most groups, after the number of those.
    /// Returns `None` if no column divides them, or if one gives too many groups to count.
    fn best_split(
        &self,
        marks: &Groups<'t>,
        mark_count: usize,
    ) -> Option<(usize, &'p Dimension<'t>)> {
        let mut candidates = self.other_dimensions();
        candidates.retain(|dimension| dimension.role != ColumnRole::Identifier);
        // A column with too many groups ends the search, so the likeliest goes first.
        candidates.sort_by_key(|dimension| Reverse(dimension.cells.len()));

        let mut splits = Vec::new();
        for dimension in candidates {
            let groups = marks.count_with(dimension.cells)?;
            if groups > mark_count {
                splits.push((groups, dimension));
            }
        }
        splits.into_iter().max_by_key(|(groups, dimension)| {
            (*groups, dimension.is_text(), Reverse(dimension.cells.index))
        })
    }

    /// Gives each subject its own line if the dates are irregular. Samples from different beaches
    /// on different days are not one series, although each day has one row.
    fn separate_subjects(&mut self) {
        if !self.chooses_lines() {
            return;
        }
        let counts = Counts::new(self.along.cells, &self.rows);
        self.exact_axis = self.take_exact_axis(&counts).map(|axis| (axis, counts.used));
        if self.exact_axis.as_ref().is_some_and(|(axis, used)| axis.is_irregular(*used)) {
            self.by = self.other_dimensions().into_iter().find(|dimension| {
                let is_key = dimension.cells.index < self.planner.measure_index;
                is_key
                    && dimension.is_text()
                    && !dimension.is_time
                    && Counts::new(dimension.cells, &self.rows).used > 1
            });
        }
    }

    /// Keeps stated totals, overlapping categories and periods out of each other's sums and averages.
    fn guard_arithmetic(&mut self) -> Option<()> {
        self.fix_contents()?;
        self.separate_totals_from_parts()?;
        self.choose_lines();
        self.fix_overlapping_categories()?;
        self.fix_periods_that_must_not_be_added()
    }

    /// Selects the total of a column for a sum, or else leaves its stated totals out.
    fn separate_totals_from_parts(&mut self) -> Option<()> {
        let planner = self.planner;
        for dimension in self.other_dimensions() {
            let totals = dimension.totals(&self.rows);
            let groups = || if dimension.is_time { self.marks() } else { self.bars_or_lines() };
            if totals.is_empty() || !groups().differ_in(dimension.cells) {
                continue;
            }

            match dimension.main_total(&self.rows, &planner.measure) {
                Some(total) if planner.how == How::Sum && totals.contains(&total) => {
                    self.fix_at(dimension.cells, total)?;
                }
                _ => self.leave_out(dimension.cells, &totals),
            }
        }
        Some(())
    }

    fn fix_overlapping_categories(&mut self) -> Option<()> {
        let chooser = self.planner.chooser;
        self.fix_where_rows_differ(Self::bars_or_lines, |dimension, _| {
            let is_addable = match chooser {
                Chooser::Nobody => dimension.is_addable,
                Chooser::Publisher | Chooser::Reader => !dimension.column.meaning().never_added,
            };
            !is_addable && !dimension.is_time
        })
    }

    fn fix_periods_that_must_not_be_added(&mut self) -> Option<()> {
        let planner = self.planner;
        // A publisher who chose a sum of a column that must not be summed saw its latest period.
        let may_select_period = match planner.summing {
            Some(Summing::Never) => planner.chooser == Chooser::Publisher,
            stated => stated.is_some(),
        };

        self.fix_where_rows_differ(Self::marks, |dimension, rows| {
            let must_stay_apart = || {
                may_select_period
                    && keeps_periods_apart(planner, &Counts::new(dimension.cells, rows))
            };
            dimension.is_time && (dimension.column.meaning().never_added || must_stay_apart())
        })
    }

    /// Draws one line for each value of the first category, if it has few and every row has one.
    fn choose_lines(&mut self) {
        if !self.chooses_lines() {
            return;
        }
        let categories = self
            .other_dimensions()
            .into_iter()
            .filter(|dimension| dimension.role == ColumnRole::Category);
        let mut counted =
            categories.map(|dimension| (dimension, Counts::new(dimension.cells, &self.rows)));
        let Some((first, counts)) = counted.find(|(_, counts)| counts.used > 1) else { return };
        if first.is_text() && counts.used <= CHART_LINES_MAX && counts.rows() == self.rows.count() {
            self.by = Some(first);
        }
    }

    /// Returns how many steps the line may have if periods can be joined, or else `None`.
    fn steps_max(&self, counts: &Counts) -> Option<usize> {
        let planner = self.planner;
        let has_payments = self.has_daily_payments();
        let must_not_join_periods = planner.how == How::Each
            || self.along.names_snapshots
            || (planner.how == How::Sum && self.along.column.meaning().never_added)
            || (keeps_periods_apart(planner, counts) && !has_payments);
        let has_events =
            matches!(planner.how, How::Sum | How::Count) && (has_payments || !counts.is_even());
        (!must_not_join_periods).then_some(if has_events { EVENT_STEPS_MAX } else { STEPS_MAX })
    }

    /// Returns whether the rows look like a ledger, even if each day has equally many.
    fn has_daily_payments(&self) -> bool {
        let measure = self.planner.measure.cells.and_then(|cells| cells.field());
        let is_daily = self
            .exact_axis
            .as_ref()
            .is_some_and(|(axis, days)| axis.steps.step == Step::Day && *days > EVENT_STEPS_MAX);
        is_daily && self.planner.summing.is_none() && measure.is_some_and(Field::has_payments)
    }

    /// Returns the first time column in which the rows differ, unless the chart shows the time.
    fn mixed_periods(&self) -> Option<Cells<'t>> {
        let has_time_axis = self.along.is_time && has_dates_or_years(self.along.cells);
        if has_time_axis || self.by.is_some_and(|by| by.is_time) {
            return None;
        }
        let times = self
            .other_dimensions()
            .into_iter()
            .filter(|dimension| dimension.is_time)
            .map(|dimension| dimension.cells);
        let mixed = times.filter(|cells| Counts::new(*cells, &self.rows).used > 1);
        mixed.min_by_key(|cells| !has_dates_or_years(*cells))
    }

    /// Records the period, the contents and the only line if all rows agree on them, because the
    /// numbers cannot be understood without them.
    fn record_shared_values(&mut self) {
        let mut has_period = self.along.is_time;
        for dimension in &self.planner.dimensions {
            let is_fixed = self.only.iter().any(|(fixed, _)| fixed.index == dimension.cells.index);
            let is_only_line = self.by.is_some_and(|by| by.cells.index == dimension.cells.index);
            // Only the first time column is named, and none if the axis shows the time.
            let is_period = dimension.is_time && !has_period;
            has_period |= is_period && is_fixed;
            let explains_numbers = dimension.is_contents || is_only_line || is_period;
            if is_fixed || !explains_numbers {
                continue;
            }

            let counts = Counts::new(dimension.cells, &self.rows);
            if let Some(code) = counts.codes().next()
                && counts.most == self.rows.count()
            {
                self.only.push((dimension.cells, code));
                has_period |= is_period;
                if is_only_line {
                    self.by = None;
                }
            }
        }
    }
}

/// Returns whether a sum must stay within one period. `periods` counts the rows of each.
fn keeps_periods_apart(planner: &Planner<'_, '_>, periods: &Counts) -> bool {
    planner.how == How::Sum
        && match planner.summing {
            Some(Summing::Always) => false,
            Some(Summing::WithinPeriods) => true,
            // Statistics repeat the same rows for each period, and those are rarely meant to add up.
            Some(Summing::Never) | None => periods.most > 1 && periods.is_even(),
        }
}

fn has_dates_or_years(cells: Cells<'_>) -> bool {
    cells.column.kind() == Kind::Date || are_years(&cells) || leading_year(&cells.text(0)).is_some()
}
