//! The columns that group rows in a chart, and how a set of rows is spread over their values.

use crate::model::column::Column;
use crate::model::role::{Dictionary as _, Role};
use crate::query::group::measure::Measure;
use crate::schema::{ColumnRole, Status};
use crate::store::bits::Bits;
use crate::store::scan::Cells;
use crate::text::kind::Kind;
use crate::text::period::leading_year;

/// A column whose values group rows.
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub(super) struct Dimension<'t> {
    pub(super) cells: Cells<'t>,
    pub(super) column: &'t Column,
    pub(super) role: ColumnRole,
    pub(super) chart_role: Role,
    pub(super) is_time: bool,
    /// Whether it has the periods of snapshots, whose rows are not even counted together.
    pub(super) names_snapshots: bool,
    /// Whether its values state what is measured, so that they cannot be compared.
    pub(super) is_contents: bool,
    /// Whether rows with different values may be added, totals aside.
    pub(super) is_addable: bool,
    stated_totals: Vec<u32>,
    likely_totals: Vec<u32>,
}

impl<'t> Dimension<'t> {
    /// Describes a column, if it groups rows. `trusts_names` lets a name such as `Indikator` mark
    /// it as contents.
    pub(super) fn new(cells: Cells<'t>, status: Status, trusts_names: bool) -> Option<Self> {
        let column = cells.column;
        let role = column.proposed_role_with(&cells);
        let meaning = column.meaning();
        let groups_rows =
            !matches!(role, ColumnRole::Measure | ColumnRole::Coordinate | ColumnRole::Other);
        if !groups_rows && !restricts_sums(column) {
            return None;
        }

        Some(Self {
            cells,
            column,
            role,
            chart_role: cells.role(),
            is_time: role == ColumnRole::Time
                || (role == ColumnRole::Category && column.kind() == Kind::Date),
            names_snapshots: false,
            is_contents: !meaning.units.is_empty() || (trusts_names && column.is_named_contents()),
            is_addable: !column.may_overlap(status),
            stated_totals: cells.stated_totals(),
            likely_totals: cells.likely_totals(),
        })
    }

    pub(super) fn is_text(&self) -> bool {
        self.column.kind() == Kind::Text
    }

    /// Returns whether it has no names, but case numbers or numbers that could not be read.
    pub(super) fn has_unread_numbers(&self) -> bool {
        let has_many_values = self.column.ranked > 20;
        let is_number =
            |text: &str| looks_like_number(text) || (has_many_values && is_case_number(text));

        self.is_text()
            && self.column.meaning().role.is_none()
            && !self.column.is_scale()
            && self.cells.count(usize::MAX, is_number) * 2 > self.column.ranked as usize
    }

    pub(super) const fn has_stated_totals(&self) -> bool {
        !self.stated_totals.is_empty()
    }

    /// Returns the stated totals among some rows, in ascending order.
    pub(super) fn totals(&self, rows: &Bits) -> Vec<u32> {
        if self.stated_totals.is_empty() {
            return Vec::new();
        }
        let counts = Counts::new(self.cells, rows);
        self.stated_totals.iter().copied().filter(|code| counts.of(*code) > 0).collect()
    }

    /// Returns the greatest stated or likely total that has about as many rows as any part. It is the
    /// natural choice where a chart can show only one value.
    pub(super) fn main_total(&self, rows: &Bits, measure: &Measure<'_>) -> Option<u32> {
        if self.stated_totals.is_empty() && self.likely_totals.is_empty() {
            return None;
        }
        let counts = Counts::new(self.cells, rows);
        let sums = measure.sums(self.cells, rows).unwrap_or_default();
        let magnitude = |code: &u32| sums.get(*code as usize).map_or(0.0, |sum| sum.abs());
        let has_enough_rows = |code: &u32| counts.of(*code) * 2 > counts.most;
        let greatest_of = |totals: &[u32]| {
            let candidates = totals.iter().copied().filter(has_enough_rows);
            candidates.max_by(|one, other| magnitude(one).total_cmp(&magnitude(other)))
        };
        greatest_of(&self.stated_totals).or_else(|| greatest_of(&self.likely_totals))
    }

    /// Chooses the value to fix it at: a total, the latest period, or else the first of the values
    /// that have the most numbers.
    pub(super) fn preferred(&self, rows: &Bits, measure: &Measure<'_>) -> Option<u32> {
        let cells = self.cells;
        if let Some(total) = self.main_total(rows, measure) {
            return Some(total);
        }

        let mut rows = rows.clone();
        if let Some(numbers) = measure.cells {
            // Only the codes below `ranked` stand for numbers.
            numbers.keep_where(&mut rows, |code| code < numbers.column.ranked);
        }
        let counts = Counts::new(cells, &rows);

        if self.is_time && self.sorts_by_time() {
            return counts.codes().filter(|code| *code < self.column.ranked).max();
        }

        // Other periods are taken to be in the order of the rows, so the last one is the latest.
        let mut chosen = None;
        cells.each_code(&rows, |code| {
            let is_first_of_most = chosen.is_none() && counts.of(code) == counts.most;
            if counts.of(code) > 0 && (self.is_time || is_first_of_most) {
                chosen = Some(code);
            }
        });
        chosen
    }

    /// Dates, numbers and labels that begin with a year sort by time, so the highest code is the
    /// latest.
    fn sorts_by_time(&self) -> bool {
        matches!(self.column.kind(), Kind::Date | Kind::Number)
            || self.cells.count(1, |text| leading_year(text).is_none()) == 0
    }
}

fn looks_like_number(text: &str) -> bool {
    let unsigned = text.trim().trim_start_matches('-');
    unsigned.chars().all(|character| character.is_ascii_digit() || ", .".contains(character))
}

/// Returns whether a text has many digits and few letters, as `KS 2023/1234` has.
fn is_case_number(text: &str) -> bool {
    text.matches(char::is_numeric).count() > text.matches(char::is_alphabetic).count().max(5)
}

/// Returns whether the stated meaning of a column limits how its rows may be added.
pub(super) fn restricts_sums(column: &Column) -> bool {
    let meaning = column.meaning();
    meaning.never_added
        || !meaning.totals.is_empty()
        || !meaning.units.is_empty()
        || meaning.role.map_or(column.kind() == Kind::Date, |role| role == ColumnRole::Time)
}

/// The number of rows with each non-blank value of a column.
pub(crate) struct Counts {
    rows_with: Vec<u32>,
    /// The number of values that some row has.
    pub(crate) used: usize,
    /// The number of rows with the most common value.
    pub(crate) most: usize,
}

impl Counts {
    pub(crate) fn new(cells: Cells<'_>, rows: &Bits) -> Self {
        let mut rows_with = vec![0_u32; cells.len() as usize];
        cells.each_code(rows, |code| {
            if let Some(count) = rows_with.get_mut(code as usize) {
                *count += 1;
            }
        });

        // A blank cell does not count as a value.
        for code in cells.blanks() {
            if let Some(count) = rows_with.get_mut(code as usize) {
                *count = 0;
            }
        }

        let used = rows_with.iter().filter(|rows| **rows > 0).count();
        let most = rows_with.iter().copied().fold(0, u32::max) as usize;
        Self { rows_with, used, most }
    }

    pub(crate) fn of(&self, code: u32) -> usize {
        self.rows_with.get(code as usize).map_or(0, |rows| *rows as usize)
    }

    /// Returns the number of rows that are not blank.
    pub(super) fn rows(&self) -> usize {
        self.rows_with.iter().map(|rows| *rows as usize).sum()
    }

    /// Returns the values that some row has, in the order of the column.
    pub(crate) fn codes(&self) -> impl Iterator<Item = u32> {
        (0..).zip(&self.rows_with).filter(|(_, rows)| **rows > 0).map(|(code, _)| code)
    }

    /// Returns whether each value has about as many rows, as in a table of statistics.
    pub(super) fn is_even(&self) -> bool {
        let least = self.rows_with.iter().copied().filter(|rows| *rows > 0).min();
        least.is_some_and(|least| self.most * 2 <= least as usize * 3)
    }
}
