//! A dictionary-encoded column: each distinct value is stored once, and each row holds an index.
//!
//! Invariants: the dictionary holds the values of the column's kind in sort order, then the odd
//! values, then the missing ones, so rows are sorted and compared by small integers. Only nearly
//! unique texts may be [unsorted](sorting). Each value is stored exactly as written.

mod row_counts;
mod sorting;
mod values;

use core::ops::Range;
use std::borrow::Cow;
use std::collections::BTreeSet;

use row_counts::RowCounts;
pub(crate) use values::{AT_ONCE, Values, prefetch};

use crate::model::codes::Codes;
use crate::model::crs::Crs;
use crate::model::infer::{Clues, Notation, Tally, Typing};
use crate::schema::Meaning;
use crate::text::kind::{Kind, Writing, is_missing, rank};
use crate::text::number;
use crate::text::sentence::{is_blank, trim};

/// A code that no value has. Its text is empty.
const NONE: u32 = u32::MAX;

/// A column of a table.
#[derive(Debug, Clone, PartialEq)]
pub struct Column {
    pub(crate) heading: Heading,
    pub(crate) key: String,
    pub(crate) kind: Kind,
    pub(crate) writing: Writing,
    pub(crate) values: Values,
    /// The code of each row's value, up to the last row that has one. A few long rows among many
    /// short ones therefore take no memory for the short ones.
    pub(crate) codes: Codes,
    /// The code of the empty value, which all later rows have.
    pub(crate) rest: u32,
    /// How many values have a place in the column's order.
    pub(crate) ranked: u32,
    /// How many odd values follow the ranked ones. The remaining values are missing.
    pub(crate) odd: u32,
    /// Whether the ranked values are in the order of the file, and not of the column.
    pub(crate) is_unsorted: bool,
    pub(crate) notation: Notation,
    /// The evidence from the rest of the table, kept for when a schema changes the type.
    pub(crate) clues: Clues,
    /// The key that the reader gave it, if a schema has renamed it.
    pub(crate) header: Option<String>,
    pub(crate) title: Option<String>,
    /// See [`ColumnSchema::maps_to`](crate::schema::ColumnSchema::maps_to).
    pub(crate) maps_to: Option<String>,
    /// The unit in the file, if a schema has replaced it.
    pub(crate) file_unit: Option<String>,
    /// The markers for missing values that a schema adds to the usual ones.
    pub(crate) missing_values: BTreeSet<String>,
}

/// A column's header and other metadata.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Heading {
    pub(crate) name: String,
    pub(crate) unit: Option<String>,
    pub(crate) description: Option<String>,
    /// The column's meaning, if the file or a schema states it.
    pub(crate) meaning: Meaning,
    /// The type that the file declares, if it does.
    pub(crate) declared: Option<Kind>,
    /// The coordinate system that the file states, unless that is WGS 84.
    pub(crate) crs: Option<Crs>,
    /// A better name than the one by which signed schemas know the column. It is applied as a
    /// rename, unless a schema describes the column.
    pub(crate) corrected_name: Option<String>,
}

impl Column {
    /// Returns its name in the file or the schema, which may be empty.
    pub fn name(&self) -> &str {
        &self.heading.name
    }

    /// Returns the unique, single-line name by which queries refer to the column.
    pub fn key(&self) -> &str {
        &self.key
    }

    /// Returns its display name, if a schema gives one.
    pub fn title(&self) -> Option<&str> {
        self.title.as_deref()
    }

    /// Returns the type of its values.
    pub const fn kind(&self) -> Kind {
        self.kind
    }

    /// Returns the unit of its numbers, if the file states one.
    pub fn unit(&self) -> Option<&str> {
        self.heading.unit.as_deref().filter(|unit| !unit.is_empty())
    }

    /// Returns the coordinate system that the file states, or else the schema.
    pub(crate) fn crs(&self) -> Option<Crs> {
        let named =
            self.meaning().crs.as_deref().map(|name| Crs::parse(name).unwrap_or(Crs::UNKNOWN));
        self.heading.crs.filter(|crs| *crs != Crs::UNKNOWN).or(named).or(self.heading.crs)
    }

    /// Returns its meaning, as far as the file or a schema states it.
    pub const fn meaning(&self) -> &Meaning {
        &self.heading.meaning
    }

    /// Returns its description, if it has one.
    pub fn description(&self) -> Option<&str> {
        self.heading.description.as_deref().filter(|text| !text.is_empty())
    }

    /// Returns its value in a row, exactly as written. Beyond the last row, the value is empty.
    pub fn value(&self, row: usize) -> &str {
        self.values.text(self.code(row))
    }

    /// Returns the code of its value in a row.
    #[inline]
    pub(crate) fn code(&self, row: usize) -> u32 {
        self.codes.get(row).unwrap_or(self.rest)
    }

    /// Returns the sort key of the value with this code: an amount, or seconds since 1970. Odd and
    /// missing values have none.
    pub(crate) fn number(&self, code: u32) -> Option<f64> {
        if code < self.ranked { self.parse(self.values.text(code), self.writing) } else { None }
    }

    /// Returns each ranked value as a number, or as NaN if it is not one.
    pub(crate) fn numbers(&self) -> Vec<f64> {
        (0..self.ranked).map(|code| self.number(code).unwrap_or(f64::NAN)).collect()
    }

    /// Parses a text as a value of the column's kind. A number may have the column's unit.
    pub(crate) fn parse(&self, text: &str, writing: Writing) -> Option<f64> {
        rank(&self.bare(text), self.kind, writing)
    }

    /// Returns a number without the column's unit, and with its sign first.
    #[inline]
    pub(crate) fn bare<'t>(&self, text: &'t str) -> Cow<'t, str> {
        let unit = if self.kind == Kind::Number { self.unit() } else { None };
        let bare = number::without_unit(self.unmarked(text), unit);
        if self.notation.is_accounting {
            number::without_unit(&number::with_leading_minus(bare), unit).to_owned().into()
        } else {
            bare.into()
        }
    }

    /// Returns whether a cell is odd, as `<0,5` is among numbers: it is neither a value of the
    /// column's kind, nor blank, nor a marker for a missing value.
    pub fn is_odd(&self, value: &str) -> bool {
        self.classify(value) == Cell::Odd
    }

    /// Returns how many rows have an [odd](Column::is_odd) cell.
    pub fn odd_cells(&self) -> usize {
        let odd = self.odd_codes();
        if odd.is_empty() { 0 } else { self.codes.iter().filter(|code| odd.contains(code)).count() }
    }

    /// Returns the codes of the odd values.
    pub(crate) const fn odd_codes(&self) -> Range<u32> {
        self.ranked..self.ranked + self.odd
    }

    /// Returns the distinct cells that stand for a missing value, including blank ones.
    pub(crate) fn missing_markers(&self) -> Vec<&str> {
        (self.odd_codes().end..self.values.len()).map(|code| self.values.text(code)).collect()
    }

    #[inline]
    fn is_stated_missing(&self, text: &str) -> bool {
        !self.missing_values.is_empty() && self.missing_values.contains(trim(text))
    }

    fn classify(&self, text: &str) -> Cell {
        if is_blank(text) || self.is_stated_missing(text) {
            return Cell::Missing;
        }
        if !self.kind.has_ranks() {
            return Cell::Ranked(0.0);
        }
        // 0,5 and 50 % cannot be compared.
        let has_same_scale = trim(self.unmarked(text)).ends_with('%') == self.notation.is_percent;
        match self.parse(text, self.writing) {
            Some(rank) if has_same_scale => Cell::Ranked(rank),
            _ if is_missing(text) => Cell::Missing,
            _ => Cell::Odd,
        }
    }

    /// Returns a cell as a plain number, if it is a value in a column of numbers.
    pub(crate) fn plain_number(&self, text: &str) -> Option<String> {
        let is_number = self.kind == Kind::Number
            && !self.is_stated_missing(text)
            && (self.odd == 0 || !self.is_odd(text));
        if !is_number {
            return None;
        }

        let bare = self.bare(text);
        number::plain(&bare, self.writing.decimal_comma)
    }

    /// Returns its distinct values, in the column's order.
    pub fn different(&self) -> impl Iterator<Item = &str> {
        self.values.iter()
    }

    /// Makes a column that is not ready for use until [`Column::set_type`] has given it a type.
    ///
    /// The first of `values` is the empty one. `has_empty_tail` is true if empty rows follow those
    /// that have codes.
    pub(crate) fn unsorted(
        heading: Heading,
        values: Values,
        codes: impl Into<Codes>,
        has_empty_tail: bool,
    ) -> Self {
        Self {
            heading,
            key: String::new(),
            kind: Kind::Text,
            writing: Writing::default(),
            values,
            codes: codes.into(),
            rest: if has_empty_tail { 0 } else { NONE },
            ranked: 0,
            odd: 0,
            is_unsorted: false,
            notation: Notation::default(),
            clues: Clues::default(),
            header: None,
            file_unit: None,
            title: None,
            maps_to: None,
            missing_values: BTreeSet::new(),
        }
    }

    /// Returns the code and text of each value in use, and how many rows have it. The empty tail
    /// counts as one row.
    fn used(&self) -> impl Iterator<Item = (u32, &str, usize)> {
        let mut counts = RowCounts::new(self.values.ends.len());
        self.codes.each(|code| counts.add(code));
        counts.add(self.rest);

        let values = (0..).zip(self.values.iter()).zip(counts.in_code_order());
        values.filter(|(_, rows)| *rows > 0).map(|((code, text), rows)| (code, text, rows))
    }

    /// Counts the cells of each kind, reading numbers without this unit.
    pub(crate) fn tally(&self, unit: Option<&str>) -> Tally {
        self.tally_until(unit, |_| false)
    }

    /// Counts as many cells as inference needs. In a column of prose, that is half of them.
    pub(crate) fn tally_for_inference(&self) -> Tally {
        // The empty tail counts as one row.
        let rows = self.codes.len() + 1;
        self.tally_until(self.unit(), |tally| tally.other_texts() * 2 > rows)
    }

    fn tally_until(&self, unit: Option<&str>, is_enough: impl Fn(&Tally) -> bool) -> Tally {
        let mut tally = Tally::default();
        let is_money = self.is_money();
        for (_, text, rows) in self.used() {
            if is_enough(&tally) {
                break;
            }
            if !self.is_stated_missing(text) {
                let text = self.unmarked(text);
                let with_minus =
                    is_money.then(|| number::with_leading_minus(number::without_unit(text, unit)));
                // The text is owned only if its sign had to be rewritten.
                let with_minus = with_minus.filter(|amount| matches!(amount, Cow::Owned(_)));
                tally.is_accounting |= with_minus.is_some();
                tally.add(with_minus.as_deref().unwrap_or(text), unit, rows);
            }
        }
        tally
    }

    /// Sets a type that leaves the order of the dictionary as it is.
    pub(crate) fn set_notation(&mut self, Typing { kind, notation }: Typing) {
        self.kind = kind;
        self.writing = notation.writing();
        self.notation = notation;
        if notation.is_percent {
            self.heading.unit.get_or_insert_with(|| "%".to_owned());
        }
    }

    /// Returns whether no row has a value.
    pub(crate) fn is_empty(&self) -> bool {
        self.different().all(is_blank)
    }
}

/// How a cell relates to the kind of its column.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Cell {
    /// A value of the kind, with its sort key. All texts have the key 0.
    Ranked(f64),
    Odd,
    Missing,
}

/// Finds the first code below `end` that satisfies a condition, which all later ones satisfy too.
pub(crate) fn first_where(end: u32, holds: impl Fn(u32) -> bool) -> u32 {
    let mut low = 0;
    let mut high = end;
    while low < high {
        let middle = low + (high - low) / 2;
        if holds(middle) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    low
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rows_of_each_value_are_counted_beyond_one_byte() {
        let mut values = Values::default();
        for text in ["", "once", "unused", "often", "most"] {
            values.add(text);
        }
        let codes = [vec![1], vec![3; 256], vec![4; 1_000]].concat();
        let has_empty_tail = false;
        let column = Column::unsorted(Heading::default(), values, codes, has_empty_tail);

        let counted: Vec<_> = column.used().collect();

        assert_eq!(counted, [(1, "once", 1), (3, "often", 256), (4, "most", 1_000)]);
    }
}
