//! Parses numbers in local formats: `1 234,5`, `-0.7`, `12 %`, `1.234.567`.
//!
//! Invariant: a text is a number only if it is unambiguous for the given decimal mark. Digits are
//! never added, dropped or rounded.

mod usual;

use crate::text::sentence::trim;
use std::borrow::Cow;
use usual::Usual;

/// Thousands separators other than the point and the comma.
const GROUP_MARKS: [char; 8] =
    [' ', '\u{a0}', '\u{202f}', '\u{2009}', '\'', '’', '\u{2008}', '\u{2007}'];

/// The minus signs, including the en dash that word processors substitute.
const MINUS: [char; 3] = ['-', '\u{2212}', '–'];

/// Normalises a number to JSON syntax: the digits as written, a decimal point and no thousands
/// separators. Returns `None` if the text is not a number.
pub(crate) fn plain(text: &str, decimal_comma: bool) -> Option<String> {
    let text = trim(text);
    let text = text.strip_suffix('%').map_or(text, str::trim_end);
    let (decimal_mark, other_mark) = if decimal_comma { (',', '.') } else { ('.', ',') };

    // Some ledgers put the sign last. After a whole number, as in `1990-`, it may mean "since".
    let before_trailing_minus = text.strip_suffix('-').filter(|rest| rest.contains(decimal_mark));
    let (sign, text) = match text.strip_prefix(MINUS).or(before_trailing_minus) {
        Some(rest) => ("-", rest.trim_start_matches([' ', '\u{a0}'])),
        None => ("", text.strip_prefix('+').unwrap_or(text)),
    };
    if !text.starts_with(|first: char| first.is_ascii_digit() || first == '.' || first == ',') {
        return None;
    }

    let (text, exponent) = match text.split_once(['e', 'E']) {
        Some((text, exponent)) => (text, Some(exponent)),
        None => (text, None),
    };
    let (integer_part, decimals) = match text.split_once(decimal_mark) {
        Some((_, "")) => return None,
        Some((integer_part, decimals)) => (integer_part, decimals),
        None => (text, ""),
    };
    let all_digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
    if !all_digits(decimals) {
        return None;
    }

    let mut number = String::with_capacity(text.len() + 4);
    number.push_str(sign);
    if integer_part.is_empty() {
        number.push('0');
    } else if all_digits(integer_part) {
        // JSON does not allow leading zeros.
        let significant = integer_part.trim_start_matches('0');
        number.push_str(if significant.is_empty() { "0" } else { significant });
    } else {
        push_groups(integer_part, other_mark, &mut number)?;
    }
    if !decimals.is_empty() {
        number.push('.');
        number.push_str(decimals);
    }

    if let Some(exponent) = exponent {
        let digits = exponent.strip_prefix(['+', '-']).unwrap_or(exponent);
        // Programs write 1e+05 or 1.0E5. 1E5 is a room or a class.
        if digits == exponent && decimals.is_empty() {
            return None;
        }
        if digits.is_empty() || digits.len() > 3 || !all_digits(digits) {
            return None;
        }
        number.push('e');
        number.push_str(exponent);
    }
    Some(number)
}

/// Adds digits that are grouped by thousands, all by the same mark.
fn push_groups(text: &str, other_mark: char, number: &mut String) -> Option<()> {
    let mark = text.chars().find(|character| !character.is_ascii_digit())?;
    if mark != other_mark && !GROUP_MARKS.contains(&mark) {
        return None;
    }
    for (index, group) in text.split(mark).enumerate() {
        let has_group_length = if index == 0 {
            (1..=3).contains(&group.len()) && !group.starts_with('0')
        } else {
            group.len() == 3
        };
        if !has_group_length || !group.bytes().all(|byte| byte.is_ascii_digit()) {
            return None;
        }
        number.push_str(group);
    }
    Some(())
}

/// Returns the value of a number.
pub(crate) fn value(text: &str, decimal_comma: bool) -> Option<f64> {
    match Usual::parse(text) {
        Some(usual) => usual.value(text, decimal_comma),
        None if is_ruled_out(text) => None,
        None => any_value(text, decimal_comma),
    }
}

/// Returns whether the first bytes of a text rule out a number, as they do for most words and
/// dates.
fn is_ruled_out(text: &str) -> bool {
    let is_foreign = |byte: u8| matches!(byte | 0x20, b'a'..=b'd' | b'f'..=b'z');
    matches!(text.as_bytes(), [_, _, _, b'0'..=b'9', b'-', b'0'..=b'9', ..])
        || text.bytes().take(12).any(|byte| is_foreign(byte) || byte == b'/' || byte == b':')
}

/// Returns the value of a number in any form.
fn any_value(text: &str, decimal_comma: bool) -> Option<f64> {
    plain(text, decimal_comma)?.parse::<f64>().ok().filter(|number| number.is_finite())
}

/// The values of a text with each decimal mark, and the marks that it has.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Readings {
    pub(crate) with_comma: Option<f64>,
    pub(crate) with_point: Option<f64>,
    pub(crate) has_comma: bool,
    pub(crate) has_point: bool,
}

/// Reads a text with both decimal marks. Returns `None` if it is a number with neither.
pub(crate) fn readings(text: &str) -> Option<Readings> {
    match Usual::parse(text) {
        Some(usual) => Some(usual.readings(text)),
        None if is_ruled_out(text) => None,
        None => any_readings(text),
    }
}

fn any_readings(text: &str) -> Option<Readings> {
    let with_comma = any_value(text, true);
    let with_point = any_value(text, false);
    with_comma.or(with_point)?;
    let has_comma = text.contains(',');
    let has_point = text.contains('.');
    Some(Readings { with_comma, with_point, has_comma, has_point })
}

/// Currencies that spreadsheets write into the cells of a CSV file.
const CURRENCIES: [&str; 13] =
    ["tkr", "mkr", "mnkr", "kr", "kr.", "SEK", "EUR", "USD", "NOK", "DKK", "€", "$", "£"];

/// Returns whether a text is a number with either decimal mark.
pub(crate) fn is_number(text: &str) -> bool {
    readings(text).is_some()
}

/// Removes a column's unit from a cell: `12 kr` becomes `12`.
#[inline]
pub(crate) fn without_unit<'a>(text: &'a str, unit: Option<&str>) -> &'a str {
    let Some(unit) = unit else { return text };
    let text = trim(text);
    let bare = if CURRENCIES.contains(&unit) {
        text.strip_suffix(unit).or_else(|| text.strip_prefix(unit))
    } else if unit.starts_with(|first: char| first.is_alphabetic() || first == '°') {
        text.strip_suffix(unit)
    } else {
        // A unit such as `1000` or `-` could be a part of the number.
        None
    };
    bare.unwrap_or(text)
}

/// Rewrites the negative amounts of accounting, `(1 200)` and `1 200-`, with a leading minus.
#[inline]
pub(crate) fn with_leading_minus(text: &str) -> Cow<'_, str> {
    let inner = match text.trim_end().as_bytes().last() {
        Some(b')') => trim(text).strip_prefix('(').and_then(|rest| rest.strip_suffix(')')),
        // `100:-` and `100,-` are whole kronor.
        Some(b'-') => {
            trim(text).strip_suffix('-').filter(|rest| rest.trim_end().ends_with(char::is_numeric))
        }
        _ => None,
    };
    match inner.map(trim) {
        Some(amount) if amount.starts_with(char::is_numeric) => format!("-{amount}").into(),
        _ => text.into(),
    }
}

/// Returns the currency of an amount such as `1 200 kr` or `$5`.
pub(crate) fn currency(text: &str) -> Option<&'static str> {
    let text = trim(text);
    if !text.starts_with(|first: char| !first.is_alphabetic() || "kSEUND".contains(first)) {
        return None;
    }
    // An amount has a currency at one end, and every currency has one of these bytes at each.
    let may_be_unit = |byte: &u8| !byte.is_ascii() || b"tmkr.SKERUDN$".contains(byte);
    let bytes = text.as_bytes();
    let may_have_currency =
        bytes.first().is_some_and(may_be_unit) || bytes.last().is_some_and(may_be_unit);
    if !may_have_currency {
        return None;
    }
    CURRENCIES.into_iter().find(|unit| {
        text.strip_suffix(unit).or_else(|| text.strip_prefix(unit)).is_some_and(is_number)
    })
}

/// Returns whether a text is a limit instead of a measurement, such as `<0,5`.
pub(crate) fn is_bound(text: &str) -> bool {
    let limit = trim(text).strip_prefix(['<', '>', '≤', '≥']);
    limit.is_some_and(|limit| is_number(limit.trim_start_matches('=')))
}

/// Returns whether a number is an identifier: it has a leading zero, as in `0164` and `01.110`,
/// looks like a phone number, or has too many digits to compare exactly as a float.
pub(crate) fn is_code(text: &str) -> bool {
    let text = trim(text);
    let has_sign = text.starts_with('+') && text.len() > 8;
    let digits = text.strip_prefix('+').unwrap_or(text);
    let has_zero = matches!(digits.as_bytes(), [b'0', next, ..] if next.is_ascii_digit());
    has_zero
        || ((has_sign || digits.len() > 15) && digits.bytes().all(|byte| byte.is_ascii_digit()))
}

/// Returns a plain number without trailing zeros in its decimals, and zero without a sign.
pub(crate) fn shortest(plain: &str) -> &str {
    let trimmed =
        if plain.contains('.') { plain.trim_end_matches('0').trim_end_matches('.') } else { plain };
    if trimmed == "-0" { "0" } else { trimmed }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DECIMAL_COMMA: bool = true;
    const DECIMAL_POINT: bool = false;

    #[test]
    fn numbers_are_read_as_people_write_them() {
        for (text, expected) in [
            ("1 234,5", "1234.5"),
            ("1\u{a0}234\u{a0}567", "1234567"),
            ("\u{2212}0,70", "-0.70"),
            (" 49,00", "49.00"),
            ("12 %", "12"),
            (",5", "0.5"),
            ("1.234.567", "1234567"),
            ("4,358e+02", "4.358e+02"),
            ("+3", "3"),
            ("–3", "-3"),
            ("- 1", "-1"),
            ("1.234,50-", "-1234.50"),
            ("1,0E5", "1.0e5"),
        ] {
            assert_eq!(plain(text, DECIMAL_COMMA).as_deref(), Some(expected), "{text}");
        }
        assert_eq!(plain("2,666", DECIMAL_POINT).as_deref(), Some("2666"));
        assert_eq!(plain("0.0001", DECIMAL_POINT).as_deref(), Some("0.0001"));
    }

    #[test]
    fn ambiguous_and_malformed_numbers_are_rejected() {
        for text in [
            "",
            "-",
            ".",
            "1,",
            "123 45",
            "1 2345",
            "5e",
            "1e9999",
            "12 34",
            "1-2",
            "nan",
            "inf",
            "0x10",
            "0,123,456",
            "1 234 567.8",
            "1 234.567",
            "1,5,5",
            "٣",
            "1.5",
            "12 kr",
            "1990-",
            "1E5",
        ] {
            assert_eq!(plain(text, DECIMAL_COMMA), None, "{text}");
        }
        assert_eq!(plain("0,123", DECIMAL_POINT), None, "a comma after a zero is no thousand");
    }

    #[test]
    fn every_currency_is_recognised_after_an_amount() {
        for unit in CURRENCIES {
            assert_eq!(currency(&format!("1 200 {unit}")), Some(unit));
        }
    }

    #[test]
    fn a_currency_is_recognised_before_an_amount() {
        assert_eq!(currency("$5"), Some("$"));
        assert_eq!(currency("€5"), Some("€"));
        assert_eq!(currency("SEK 5"), Some("SEK"));
        assert_eq!(currency("5"), None);
    }

    #[test]
    fn codes_are_distinguished_from_amounts() {
        for code in ["0164", "00", "01.110", "1234567890123456", "+46701740605"] {
            assert!(is_code(code), "{code}");
        }
        for amount in ["0", "164", "0,5", "+5", ""] {
            assert!(!is_code(amount), "{amount}");
        }
    }
}
