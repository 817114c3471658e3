//! Decides how a file writes its numbers and dates, and rewrites them in the canonical form.
//!
//! Invariant: a cell with two readings is read only if its file or the specification decides.

use core::fmt::Write as _;

use super::cell::Fault;
use super::spellings::clean;
use super::{Format, Term, units};
use crate::limits::EXACT_DIGITS_MAX;
use crate::model::infer::{Stated, Tally};
use crate::model::value::time_details;
use crate::store::scan::Cells;
use crate::text::date::{self, DAY};
use crate::text::kind::Kind;
use crate::text::number;

/// Returns whether a column has a decimal comma, if its cells or its file show that.
pub(super) fn decimal_comma(cells: Cells<'_>, term: &Term) -> Option<bool> {
    let column = cells.column;
    if column.kind == Kind::Number && column.notation.decimal_comma.is_some() {
        return column.notation.decimal_comma;
    }
    let mut tally = Tally::default();
    let unread_codes =
        if column.kind == Kind::Number { column.odd_codes() } else { 0..cells.len() };
    cells.each(unread_codes, |_, text| {
        let (digits, _) = units::split_cell(clean(text), term.unit.as_deref());
        if number::is_number(digits) {
            tally.add(digits, None, 1);
        }
    });
    tally.fit(Kind::Number, column.clues, Stated::default())?.notation.decimal_comma
}

/// The order of day and month, as far as a column's dates show it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Order {
    /// Whether the month is first.
    Known(bool),
    /// No date shows it.
    Open,
    /// Dates show both orders.
    Mixed,
}

impl Order {
    pub(super) fn of(cells: Cells<'_>) -> Self {
        if let Some(month_first) = cells.column.notation.month_first {
            return Self::Known(month_first);
        }
        let mut order = Self::Open;
        let mut has_points = false;
        cells.each(0..cells.len(), |_, text| {
            let text = clean(text);
            let Some(separator) = date::day_month_separator(text) else { return };
            let fits_day_first = date::span(text, false).is_some();
            let fits_month_first = date::span(text, true).is_some();
            match (fits_day_first, fits_month_first) {
                (true, true) => has_points |= separator == b'.',
                (false, false) => {}
                _ => order = order.and(Self::Known(fits_month_first)),
            }
        });
        // By custom, a date with points has the day first.
        if order == Self::Open && has_points { Self::Known(false) } else { order }
    }

    /// Joins the evidence of two columns.
    pub(super) fn and(self, other: Self) -> Self {
        match (self, other) {
            (Self::Open, order) | (order, Self::Open) => order,
            _ if self == other => self,
            _ => Self::Mixed,
        }
    }

    /// Returns the order for a column: its own, else its file's, else the specification's.
    pub(super) fn settle(self, file: Self, term: &Term) -> Option<bool> {
        match if self == Self::Open { file } else { self } {
            Self::Known(month_first) => Some(month_first),
            Self::Open => term.month_first,
            Self::Mixed => None,
        }
    }
}

/// Returns a number with a decimal point, and without an exponent or needless zeros.
///
/// `mark` is the file's decimal mark, and `prescribed` the specification's; `true` is the comma.
pub(super) fn number(
    text: &str,
    mark: Option<bool>,
    prescribed: Option<bool>,
) -> Result<String, Fault> {
    let plain = number_with_zeros(text, mark, prescribed)?;
    Ok(number::shortest(&plain).to_owned())
}

/// Like [`number`], but keeps the zeros at the end of the decimals, as in `900.50`.
pub(super) fn number_with_zeros(
    text: &str,
    file_has_comma: Option<bool>,
    prescribes_comma: Option<bool>,
) -> Result<String, Fault> {
    let readings = number::readings(text).ok_or(Fault::NotANumber)?;
    let has_mark = readings.has_comma || readings.has_point;
    let is_ambiguous = has_mark && readings.with_comma.is_some() && readings.with_point.is_some();

    let decimal_comma = match file_has_comma {
        Some(decimal_comma) => decimal_comma,
        // The specification decides only if the text has the mark that it prescribes.
        None if is_ambiguous && prescribes_comma == Some(readings.has_comma) => readings.has_comma,
        None if is_ambiguous => return Err(Fault::AmbiguousNumber),
        None => readings.with_comma.is_some(),
    };
    let plain = number::plain(text, decimal_comma).ok_or(Fault::NotANumber)?;
    if !plain.contains('e') {
        return Ok(plain);
    }
    let written_out = without_exponent(&plain).ok_or(Fault::OutOfRange)?;
    Ok(number::shortest(&written_out).to_owned())
}

/// Writes out `1.5e3`, unless that takes more digits than can be summed exactly.
fn without_exponent(plain: &str) -> Option<String> {
    let (mantissa, exponent) = plain.split_once('e')?;
    let exponent: isize = exponent.parse().ok()?;
    if exponent.unsigned_abs() > EXACT_DIGITS_MAX.into() {
        return None;
    }
    let (sign, mantissa) = mantissa.strip_prefix('-').map_or(("", mantissa), |rest| ("-", rest));
    let (whole, decimals) = mantissa.split_once('.').unwrap_or((mantissa, ""));

    // The digits are padded on both sides, so that the decimal point can move either way.
    let padding = "0".repeat(exponent.unsigned_abs());
    let digits = format!("{padding}{whole}{decimals}{padding}0");
    let new_point = (padding.len() + whole.len()).checked_add_signed(exponent)?;
    let (whole, decimals) = digits.split_at_checked(new_point)?;
    number::plain(&format!("{sign}{whole}.{decimals}"), false)
}

/// Reads a coordinate. In degrees, a single mark is always the decimal mark.
pub(super) fn coordinate(text: &str, mark: Option<bool>) -> Result<String, Fault> {
    const DEGREES_MAX: f64 = 180.0;
    let text = text.trim_end_matches('°');
    let is_comma = text.contains(',');
    let is_degrees = number::value(text, is_comma).is_some_and(|value| value.abs() <= DEGREES_MAX);
    number(text, if is_degrees { Some(is_comma) } else { mark }, None)
}

/// Returns a date in ISO 8601, and whether a time of day other than midnight was left out.
pub(super) fn date(
    text: &str,
    month_first: Option<bool>,
    format: Format,
) -> Result<(String, bool), Fault> {
    let span = parse_span(text, month_first)?;
    let (year, month, day) = date::year_month_day(span.start.div_euclid(DAY));
    let seconds = span.start.rem_euclid(DAY);
    let length_days = span.length / DAY;

    let mut iso = format!("{year:04}-{month:02}");
    let written = match (format, length_days) {
        (Format::Month | Format::Any, 28..=31) => Ok(()),
        // A spreadsheet stores a month as its first day.
        (Format::Month, 0 | 1) if day == 1 && seconds == 0 => Ok(()),
        (Format::Month, _) => return Err(Fault::NotADate),
        (Format::Day, 0) | (_, 1) => write!(iso, "-{day:02}"),
        (_, 0) => write!(iso, "-{day:02}T{}", time(text, seconds, span.offset)),
        // Weeks and quarters stay as they are written.
        (Format::Any, _) => return Ok((text.to_owned(), false)),
        _ => return Err(Fault::NotADate),
    };
    written.map_err(|_| Fault::NotADate)?;

    let has_dropped_time = format == Format::Day && seconds != 0;
    Ok((iso, has_dropped_time))
}

/// Reads a date. If the order of day and month is unknown, the date must have only one reading.
fn parse_span(text: &str, month_first: Option<bool>) -> Result<date::Span, Fault> {
    if month_first.is_some() || date::day_month_separator(text).is_none() {
        return date::span(text, month_first.unwrap_or_default()).ok_or(Fault::NotADate);
    }

    match (date::span(text, false), date::span(text, true)) {
        (Some(day_first), Some(month_first)) if day_first != month_first => {
            Err(Fault::AmbiguousDate)
        }
        (day_first, month_first) => day_first.or(month_first).ok_or(Fault::NotADate),
    }
}

/// Writes a time of day, with the fraction and the time zone that the text has.
fn time(text: &str, seconds: i64, offset: i64) -> String {
    let (nanos, has_zone) = time_details(text);
    let fraction = format!(".{nanos:09}");
    let fraction = fraction.trim_end_matches('0').trim_end_matches('.');
    let zone = match (has_zone, offset / 60) {
        (false, _) => String::new(),
        (true, 0) => "Z".to_owned(),
        (true, minutes) => {
            let sign = if minutes < 0 { '-' } else { '+' };
            format!("{sign}{:02}:{:02}", minutes.abs() / 60, minutes.abs() % 60)
        }
    };
    format!("{:02}:{:02}:{:02}{fraction}{zone}", seconds / 3_600, seconds / 60 % 60, seconds % 60)
}
