//! The columns that group rows in a chart, and how a set of rows is spread over their values.

use core::cmp::Reverse;

use crate::model::column::Column;
use crate::model::role::leading_year;
use crate::schema::{ColumnRole, Status};
use crate::text::kind::Kind;
use crate::text::sentence::is_blank;

/// A column whose values group rows.
pub(super) struct Dimension<'t> {
    pub(super) index: usize,
    pub(super) column: &'t Column,
    pub(super) role: ColumnRole,
    pub(super) is_time: bool,
    /// Whether its values state what is measured, so that they cannot be compared.
    pub(super) is_contents: bool,
    /// Whether rows with different values may be added, totals aside.
    pub(super) is_addable: bool,
    stated_totals: Vec<u32>,
    likely_totals: Vec<u32>,
    /// The likely totals that the numbers of the whole table support.
    evident_totals: Vec<u32>,
}

impl<'t> Dimension<'t> {
    /// Describes a column, if it groups rows. `trusts_names` lets a name such as `Indikator` mark
    /// it as contents.
    pub(super) fn new(
        index: usize,
        column: &'t Column,
        status: Status,
        trusts_names: bool,
    ) -> Option<Self> {
        let (role, meaning) = (column.proposed_role(), column.meaning());
        let groups =
            !matches!(role, ColumnRole::Measure | ColumnRole::Coordinate | ColumnRole::Other);
        if !groups && !restricts_sums(column) {
            return None;
        }
        let stated: std::collections::BTreeSet<&str> =
            meaning.totals.iter().map(|total| total.trim()).collect();
        let codes = 0..if stated.is_empty() { 0 } else { column.values.len() };
        let is_stated = |code: &u32| stated.contains(column.values.text(*code).trim());
        // A statistics file that names a total does not promise that the other values are disjoint.
        let may_overlap = status == Status::Declared && !stated.is_empty();
        Some(Self {
            index,
            column,
            role,
            is_time: role == ColumnRole::Time
                || (role == ColumnRole::Category && column.kind() == Kind::Date),
            is_contents: !meaning.units.is_empty() || (trusts_names && column.is_named_contents()),
            is_addable: !meaning.never_added && !may_overlap,
            stated_totals: codes.filter(is_stated).collect(),
            likely_totals: column.likely_total_codes(),
            evident_totals: Vec::new(),
        })
    }

    pub(super) fn is_text(&self) -> bool {
        self.column.kind() == Kind::Text
    }

    /// Returns whether it is text only because its numbers could not be read, and so has no names.
    pub(super) fn has_unread_numbers(&self) -> bool {
        let is_number = |text: &&str| {
            let digits = text.trim().trim_start_matches('-');
            digits.chars().all(|character| character.is_ascii_digit() || ", .".contains(character))
        };
        let values = (0..self.column.ranked).map(|code| self.column.values.text(code));
        self.is_text()
            && self.column.meaning().role.is_none()
            && !self.column.is_scale()
            && values.filter(is_number).count() * 2 > self.column.ranked as usize
    }

    /// Returns whether the other values add up to more than the stated totals in a whole table, as
    /// counties and their municipalities do beside the country.
    pub(super) fn parts_exceed_totals(&self, table_rows: usize, amounts: &Amounts<'_>) -> bool {
        if self.stated_totals.is_empty() {
            return false;
        }
        let rows: Vec<u32> = (0..).take(table_rows).collect();
        let sums = amounts.sums(self.column, &rows);
        let totals: f64 =
            self.stated_totals.iter().filter_map(|code| sums.get(*code as usize)).sum();
        (sums.iter().sum::<f64>() - totals).abs() > totals.abs() * 1.02
    }

    /// Finds the likely totals that cover their parts in the whole table, so that no filter makes a
    /// total look like a part. The table need not list all parts of a total.
    pub(super) fn find_evident_totals(&mut self, table_rows: usize, amounts: &Amounts<'_>) {
        if self.likely_totals.is_empty() {
            return;
        }
        let rows: Vec<u32> = (0..).take(table_rows).collect();
        let (counts, sums) = (Counts::new(self.column, &rows), amounts.sums(self.column, &rows));
        let sum = |code: u32| sums.get(code as usize).copied().unwrap_or_default();
        let all: f64 = sums.iter().sum();
        let is_part = |code: &u32| {
            self.likely_totals.binary_search(code).is_err()
                && self.stated_totals.binary_search(code).is_err()
        };
        let parts = counts.codes().filter(is_part).map(sum).reduce(|one, other| one + other);
        let is_evident = |code: &u32| {
            let own = sum(*code);
            own.abs() >= parts.unwrap_or(all - own).abs() || adds_up(own, all - own)
        };
        self.evident_totals = self.likely_totals.iter().copied().filter(is_evident).collect();
    }

    /// Returns the totals among some rows: those that are stated or evident, and those that look
    /// like a total and equal the sum of the other values in these rows.
    pub(super) fn totals(&self, rows: &[u32], amounts: &Amounts<'_>) -> Vec<u32> {
        if self.stated_totals.is_empty() && self.likely_totals.is_empty() {
            return Vec::new();
        }
        let counts = Counts::new(self.column, rows);
        let sums = amounts.sums(self.column, rows);
        let all: f64 = sums.iter().sum();
        let is_sum = |code: &u32| {
            let own = sums.get(*code as usize).copied().unwrap_or_default();
            counts.used > 2 && adds_up(own, all - own)
        };
        let likely = self.likely_totals.iter().copied().filter(is_sum);
        let likely = likely.chain(self.evident_totals.iter().copied());
        let totals = self.stated_totals.iter().copied().chain(likely);
        let mut totals: Vec<u32> = totals.filter(|code| counts.of(*code) > 0).collect();
        totals.sort_unstable();
        totals.dedup();
        totals
    }

    /// Returns the greatest stated or likely total that has about as many rows as any part.
    pub(super) fn main_total(&self, rows: &[u32], amounts: &Amounts<'_>) -> Option<u32> {
        if self.stated_totals.is_empty() && self.likely_totals.is_empty() {
            return None;
        }
        let (counts, sums) = (Counts::new(self.column, rows), amounts.sums(self.column, rows));
        let size = |code: &u32| sums.get(*code as usize).map_or(0.0, |sum| sum.abs());
        [&self.stated_totals, &self.likely_totals].into_iter().find_map(|totals| {
            let common = totals.iter().copied().filter(|code| counts.of(*code) * 2 > counts.most);
            common.max_by(|one, other| size(one).total_cmp(&size(other)))
        })
    }

    /// Chooses the value to fix it at: a total, the latest period, or else the first of the values
    /// that have the most numbers.
    pub(super) fn preferred(&self, rows: &[u32], amounts: &Amounts<'_>) -> Option<u32> {
        let column = self.column;
        if let Some(total) = self.main_total(rows, amounts) {
            return Some(total);
        }
        let rows: Vec<u32> = rows.iter().copied().filter(|row| amounts.has_number(*row)).collect();
        let counts = Counts::new(column, &rows);
        let codes = rows.iter().map(|row| column.code(*row as usize));
        let mut codes = codes.filter(|code| counts.of(*code) > 0);
        if !self.is_time {
            return codes.min_by_key(|code| Reverse(counts.of(*code)));
        }
        let is_sorted = matches!(column.kind(), Kind::Date | Kind::Number)
            || (0..column.ranked).all(|code| leading_year(column.values.text(code)).is_some());
        if is_sorted { codes.filter(|code| *code < column.ranked).max() } else { codes.next_back() }
    }
}

/// Returns whether the other values add up to a total. Counties beside their municipalities add up
/// to it twice, and withheld parts make the others fall short.
fn adds_up(total: f64, others: f64) -> bool {
    let ratio = others / total;
    let levels = ratio.round();
    (0.7..=1.0).contains(&ratio)
        || ((1.0..=3.0).contains(&levels) && (ratio - levels).abs() <= 0.02)
}

/// Returns whether the stated meaning of a column limits how its rows may be added.
pub(super) fn restricts_sums(column: &Column) -> bool {
    let meaning = column.meaning();
    meaning.never_added
        || !meaning.totals.is_empty()
        || !meaning.units.is_empty()
        || meaning.role.map_or(column.kind() == Kind::Date, |role| role == ColumnRole::Time)
}

/// The number in each row of a measure. Without a measure, each row counts as one.
pub(crate) struct Amounts<'t> {
    pub(crate) measure: Option<&'t Column>,
    numbers: Vec<f64>,
    /// Whether all ranked values are numbers.
    is_complete: bool,
}

impl<'t> Amounts<'t> {
    pub(super) fn new(measure: Option<&'t Column>) -> Self {
        let numbers = measure.map(Column::numbers).unwrap_or_default();
        Self { measure, is_complete: !numbers.iter().any(|number| number.is_nan()), numbers }
    }

    /// Returns the number in a row, or `None` for a missing or odd cell.
    pub(crate) fn of(&self, row: u32) -> Option<f64> {
        let Some(measure) = self.measure else { return Some(1.0) };
        self.numbers.get(measure.code(row as usize) as usize).copied().filter(|one| !one.is_nan())
    }

    fn has_number(&self, row: u32) -> bool {
        match self.measure.filter(|_| self.is_complete) {
            Some(measure) => measure.code(row as usize) < measure.ranked,
            None => self.of(row).is_some(),
        }
    }

    /// Returns the sum for each value of a column. These sums guide choices and are never shown.
    pub(crate) fn sums(&self, column: &Column, rows: &[u32]) -> Vec<f64> {
        let mut sums = vec![0.0; column.values.len() as usize];
        for row in rows {
            if let Some(sum) = sums.get_mut(column.code(*row as usize) as usize) {
                *sum += self.of(*row).unwrap_or_default();
            }
        }
        sums
    }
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
    pub(crate) fn new(column: &Column, rows: &[u32]) -> Self {
        let mut rows_with = vec![0_u32; column.values.len() as usize];
        for row in rows {
            if let Some(count) = rows_with.get_mut(column.code(*row as usize) as usize) {
                *count = count.saturating_add(1);
            }
        }
        for code in (column.ranked..column.values.len()).filter(|code| !column.has_label(*code)) {
            rows_with.get_mut(code as usize).into_iter().for_each(|count| *count = 0);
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

impl Column {
    /// Returns each ranked value as a number, or as NaN if it is not one.
    pub(crate) fn numbers(&self) -> Vec<f64> {
        (0..self.ranked).map(|code| self.number(code).unwrap_or(f64::NAN)).collect()
    }

    /// Returns whether a value can name a mark, which any value but a blank can.
    #[inline]
    pub(crate) fn has_label(&self, code: u32) -> bool {
        code < self.ranked || !is_blank(self.values.text(code))
    }
}
