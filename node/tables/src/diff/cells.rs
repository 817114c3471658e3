//! Numbers the values of a column in two editions, so that equal values get equal numbers.

use std::borrow::Cow;
use std::collections::HashMap;

use crate::model::column::Column;
use crate::text::kind::Kind;
use crate::text::number;
use crate::text::sentence::trim;

/// One of the two editions.
#[derive(Debug, Clone, Copy)]
pub(super) enum Side {
    Old,
    New,
}

/// A column that both editions have.
#[derive(Debug)]
pub(super) struct SharedColumn<'a> {
    pub(super) old: &'a Column,
    pub(super) new: &'a Column,
    /// The id of each distinct value of `old`, in the order of its dictionary.
    old_ids: Vec<usize>,
    new_ids: Vec<usize>,
}

/// A value in the form that is compared.
#[derive(Debug, PartialEq, Eq, Hash)]
enum Comparable<'a> {
    Text(&'a str),
    Number(Box<str>),
}

impl<'a> Comparable<'a> {
    /// Without a decimal mark, a cell is compared as text.
    fn new(cell: &'a str, unit: Option<&str>, decimal_comma: Option<bool>) -> Self {
        match decimal_comma.and_then(|comma| normalise(number::without_unit(cell, unit), comma)) {
            Some(number) => Self::Number(number),
            None => Self::Text(trim(cell)),
        }
    }
}

impl<'a> SharedColumn<'a> {
    pub(super) fn new(old: &'a Column, new: &'a Column) -> Self {
        let mut id_by_value = HashMap::new();
        // Cells with different units differ, whatever their numbers.
        let unit = old.unit().filter(|unit| new.unit() == Some(unit));
        let mut value_ids = |column: &'a Column, other_edition: &Column| -> Vec<usize> {
            let decimal_comma = decimal_comma(column, other_edition);
            let id_of = |cell: &'a str| {
                let unused_id = id_by_value.len();
                *id_by_value.entry(Comparable::new(cell, unit, decimal_comma)).or_insert(unused_id)
            };
            column.different().map(id_of).collect()
        };
        Self { old, new, old_ids: value_ids(old, new), new_ids: value_ids(new, old) }
    }

    /// Returns an id that two cells share only if their values are equal.
    pub(super) fn id(&self, side: Side, row: usize) -> Option<usize> {
        let (column, ids) = match side {
            Side::Old => (self.old, &self.old_ids),
            Side::New => (self.new, &self.new_ids),
        };
        ids.get(column.code(row) as usize).copied()
    }
}

/// Returns the decimal mark by which a column's numbers are compared, or `None` if they are
/// compared as text.
///
/// A column can be text in one edition only, so it then borrows the mark of the other. Codes are
/// always text, because the loss of a leading zero is a change.
fn decimal_comma(column: &Column, other: &Column) -> Option<bool> {
    match (column.kind(), other.kind()) {
        (Kind::Number, Kind::Number | Kind::Text) => Some(column.writing.decimal_comma),
        (Kind::Text, Kind::Number) => Some(other.writing.decimal_comma),
        _ => None,
    }
}

/// Returns a number as its significant digits and exponent: `18,50` and `1.85e1` give `185e-1`.
/// Unlike a float, this keeps every digit.
fn normalise(value: &str, decimal_comma: bool) -> Option<Box<str>> {
    let plain = number::plain(value, decimal_comma)?;
    let (sign, unsigned) = plain.strip_prefix('-').map_or(("", plain.as_str()), |rest| ("-", rest));
    let (mantissa, exponent) = unsigned.split_once('e').unwrap_or((unsigned, "0"));
    let (digits, decimals) = match mantissa.split_once('.') {
        Some((whole, decimals)) => (Cow::Owned([whole, decimals].concat()), decimals.len()),
        None => (Cow::Borrowed(mantissa), 0),
    };

    // Trailing zeros and decimals move into the exponent, so equal numbers get equal texts.
    let significant = digits.trim_end_matches('0');
    let trailing_zeros = i64::try_from(digits.len() - significant.len()).ok()?;
    let exponent = exponent.parse::<i64>().ok()? + trailing_zeros - i64::try_from(decimals).ok()?;
    let percent = if trim(value).ends_with('%') { "%" } else { "" };
    Some(match significant.trim_start_matches('0') {
        "" => format!("0{percent}").into(),
        digits => format!("{sign}{digits}e{exponent}{percent}").into(),
    })
}
