//! Formats the numbers and binary values of typed formats as cells.
//!
//! Invariant: no value is rounded.

use core::fmt::{Display, LowerExp};
use std::borrow::Cow;

use crate::model::grid::Draft;

/// Longer integers cannot be compared exactly as numbers.
pub(super) const EXACT_DIGITS: usize = 15;

/// Returns whether a column of integers has some that are too long to be amounts.
pub(super) fn has_long_integers(draft: &Draft) -> bool {
    let is_long = |number| draft.values.text(number).trim_matches('-').len() > EXACT_DIGITS;
    (0..draft.values.len()).any(is_long)
}

/// Returns the shortest text that identifies a number.
pub(crate) fn float<F: Copy + Display + LowerExp + Into<f64>>(number: F) -> String {
    let value: f64 = number.into();
    if value.is_infinite() {
        if value < 0.0 { "-Infinity" } else { "Infinity" }.to_owned()
    } else if value.abs() >= 1e15 {
        // Without the sign, `1e20` would be read as a code.
        format!("{number:e}").replace('e', "e+")
    } else if value != 0.0 && value.abs() < 1e-7 {
        format!("{number:e}")
    } else {
        number.to_string()
    }
}

/// Returns a binary value as text if it is UTF-8 without control characters.
pub(crate) fn as_text(bytes: &[u8]) -> Option<&str> {
    let is_control = |mark: char| mark.is_control() && !mark.is_ascii_whitespace();
    core::str::from_utf8(bytes).ok().filter(|text| !text.contains(is_control))
}

/// Formats a binary value as text if it is text, and otherwise in hexadecimal.
pub(super) fn binary(bytes: &[u8]) -> Cow<'_, str> {
    as_text(bytes).map_or_else(|| format!("0x{}", hex(bytes)).into(), Cow::Borrowed)
}

pub(super) fn hex(bytes: &[u8]) -> String {
    let digits = bytes.iter().flat_map(|byte| [byte >> 4, byte & 0x0f]);
    digits.filter_map(|digit| char::from_digit(digit.into(), 16)).collect()
}
