//! Quotes the fields of a CSV file, and keeps them from running as formulas in a spreadsheet.
//!
//! Invariant: the only change to a cell's value is an apostrophe in front of it, and a negative
//! number never gets one.

use std::borrow::Cow;

use crate::text::number;

/// The characters that start a formula: ASCII, then the full-width and small forms, which some
/// spreadsheets convert to ASCII.
const FORMULA_STARTS: [char; 12] = [
    '=', '+', '-', '@', '\u{ff1d}', '\u{ff0b}', '\u{ff0d}', '\u{ff20}', '\u{fe66}', '\u{fe62}',
    '\u{fe63}', '\u{fe6b}',
];

/// Those of them that start a formula whatever follows.
const EQUALS_SIGNS: [char; 3] = ['=', '\u{ff1d}', '\u{fe66}'];

/// The delimiters at which a spreadsheet may split a line, whichever one the file uses.
const DELIMITERS: [char; 3] = [',', ';', '\t'];

/// Returns `text` as a CSV field, quoted if RFC 4180 requires it.
///
/// Text that can call a function or a program gets an apostrophe in front. A phone number such as
/// `+46 8 465 004 00` is unchanged, since programs read these files too.
pub fn csv_field(text: &str, delimiter: char) -> Cow<'_, str> {
    let prefix = if can_call_function(text) { "'" } else { "" };
    if needs_quotes(text, delimiter) {
        quoted(prefix, text)
    } else if prefix.is_empty() {
        text.into()
    } else {
        format!("{prefix}{text}").into()
    }
}

fn can_call_function(text: &str) -> bool {
    // Most cells begin with a letter or a digit.
    if text.as_bytes().first().is_none_or(u8::is_ascii_alphanumeric) {
        return false;
    }
    let visible = text.trim_start_matches(is_invisible);
    visible.starts_with(EQUALS_SIGNS)
        || (visible.starts_with(FORMULA_STARTS) && visible.contains(['(', '|', '!']))
}

fn needs_quotes(text: &str, delimiter: char) -> bool {
    // Without an early exit, the loop compiles to vector instructions.
    let first = delimiter.encode_utf8(&mut [0; 4]).bytes().next().unwrap_or_default();
    let is_special = |byte: u8| byte == first || byte == b'"' || byte < b' ';
    text.bytes().fold(false, |any, byte| any | is_special(byte))
        && text.contains(['"', '\n', '\r', delimiter])
}

fn quoted(prefix: &str, text: &str) -> Cow<'static, str> {
    format!("\"{prefix}{}\"", text.replace('"', "\"\"")).into()
}

/// Returns `text` as a CSV field that a spreadsheet does not run as a formula, quoted if needed.
///
/// Text that looks like a formula gets an apostrophe in front. Negative numbers, with either
/// decimal mark, are unchanged.
pub fn spreadsheet_field(text: &str, delimiter: char) -> Cow<'_, str> {
    let prefix = if is_formula(text) { "'" } else { "" };
    let hides_formula = || text.split(DELIMITERS).skip(1).any(is_formula);
    if needs_quotes(text, delimiter) || hides_formula() {
        quoted(prefix, text)
    } else if prefix.is_empty() {
        text.into()
    } else {
        format!("{prefix}{text}").into()
    }
}

fn is_formula(text: &str) -> bool {
    if text.trim_start_matches(' ').starts_with(['\t', '\r', '\n']) {
        return true;
    }
    let visible = text.trim_start_matches(is_invisible);
    visible.starts_with(FORMULA_STARTS) && !is_negative_number(visible)
}

/// Returns whether a spreadsheet may skip this character at the start of a cell.
fn is_invisible(character: char) -> bool {
    character.is_whitespace()
        || character.is_control()
        || matches!(character, '\u{200b}'..='\u{200f}' | '\u{2060}' | '\u{feff}')
}

fn is_negative_number(text: &str) -> bool {
    text.starts_with('-')
        && [false, true].into_iter().any(|comma| number::plain(text, comma).is_some())
}
