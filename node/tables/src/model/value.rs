//! The typed values of cells, for sums and for formats that have types.
//!
//! Invariant: a column gets a type only if the type holds each of its values exactly. The exceptions
//! are [`ValueType::Float`], for numbers that differ too much in size, and a spreadsheet's
//! [residues](super::decimal).

use serde::{Deserialize, Serialize};

use crate::model::column::Column;
use crate::model::decimal::{Decimal, ScaleSurvey};
use crate::text::date::{self, DAY};
use crate::text::kind::Kind;
use crate::text::number;
use crate::text::sentence::{is_blank, trim};

/// The type of all values of a column.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ValueType {
    /// Text, codes, geometries, and dates that are neither days nor moments.
    Text,
    /// Whole numbers that fit 64 bits.
    Integer,
    /// Exact decimal numbers.
    Decimal {
        /// The most digits: up to 29 in a file's column, and up to 38 in an aggregate.
        precision: u8,
        /// How many of the digits are decimals.
        scale: u8,
    },
    /// Numbers that no exact type holds.
    Float,
    /// Yes or no.
    Boolean,
    /// Calendar days.
    Day,
    /// Dates with a time of day.
    Moment {
        /// Whether all state a time zone. Otherwise none does.
        is_utc: bool,
    },
}

/// The value of a cell.
#[derive(Debug, Clone, Copy, PartialEq)]
#[non_exhaustive]
pub enum Value<'a> {
    /// A blank cell, or a marker for a missing value.
    Missing,
    /// A cell that is not of its column's type, such as `<0,5` among numbers.
    Odd(&'a str),
    /// A text, as written.
    Text(&'a str),
    /// A whole number.
    Integer(i64),
    /// A number multiplied by ten to the power of its column's scale.
    Decimal(i128),
    /// A number, rounded to 64 bits.
    Float(f64),
    /// Yes or no.
    Boolean(bool),
    /// Days since 1970.
    Day(i32),
    /// Microseconds since 1970.
    Moment(i64),
}

impl ValueType {
    /// Returns the type of numbers with `scale` decimals, none of which is further from zero than
    /// `greatest` without its decimal mark.
    pub(crate) fn exact(greatest: u128, scale: u8) -> Self {
        if scale == 0 && i64::try_from(greatest).is_ok() {
            return Self::Integer;
        }
        let digits = u8::try_from(greatest.max(1).ilog10() + 1).unwrap_or(u8::MAX);
        Self::Decimal { precision: digits.max(scale), scale }
    }

    /// Returns the floating-point number that is nearest to an unscaled decimal of this type.
    pub(crate) fn to_float(self, unscaled: i128) -> f64 {
        let scale = self.scale().unwrap_or_default();
        match (i32::try_from(unscaled), 10_u32.checked_pow(scale.into())) {
            // Both operands are exact, so the quotient is rounded only once.
            (Ok(small), Some(divisor)) => f64::from(small) / f64::from(divisor),
            _ => format!("{unscaled}e-{scale}")
                .parse()
                .expect("digits with an exponent are a number"),
        }
    }

    /// Returns the number of decimals, if the type is an exact number.
    pub(crate) const fn scale(self) -> Option<u8> {
        match self {
            Self::Integer => Some(0),
            Self::Decimal { scale, .. } => Some(scale),
            _ => None,
        }
    }
}

/// A number in the form in which it is summed: multiplied by ten to the power of its column's
/// scale, or else the bits of a float.
pub(crate) type Amount = i128;

/// The amount of a cell that has no number.
pub(crate) const NO_AMOUNT: Amount = Amount::MIN;

/// Returns the float in an amount of a column of [`ValueType::Float`].
pub(crate) fn float(amount: Amount) -> f64 {
    f64::from_bits(i64::try_from(amount).unwrap_or_default().cast_unsigned())
}

impl Column {
    /// Returns the type of its values, and for numbers the amount of each ranked one.
    pub(crate) fn typed_values(&self) -> (ValueType, Vec<Amount>) {
        match self.kind {
            Kind::Number => self.exact_amounts().unwrap_or_else(|| {
                let amount = |text| self.amount(text, ValueType::Float).unwrap_or(NO_AMOUNT);
                (ValueType::Float, self.ranked_values().map(amount).collect())
            }),
            Kind::Date => (self.date_type().unwrap_or(ValueType::Text), Vec::new()),
            Kind::Boolean => (ValueType::Boolean, Vec::new()),
            Kind::Text | Kind::Code | Kind::Geometry => (ValueType::Text, Vec::new()),
        }
    }

    fn ranked_values(&self) -> impl Iterator<Item = &str> {
        (0..self.ranked).map(|code| self.values.text(code))
    }

    fn exact_amounts(&self) -> Option<(ValueType, Vec<Amount>)> {
        let mut survey = ScaleSurvey::default();
        let mut amounts = Vec::with_capacity(self.ranked as usize);
        let mut scales = Vec::with_capacity(self.ranked as usize);
        for number in self.decimals() {
            survey.add(number);
            amounts.push(number?.digits);
            scales.push(number?.scale);
        }

        let (common_scale, greatest) = survey.exact()?;
        for (amount, own_scale) in amounts.iter_mut().zip(scales) {
            *amount = Decimal { digits: *amount, scale: own_scale }.rescaled(common_scale)?;
        }
        Some((ValueType::exact(greatest, common_scale), amounts))
    }

    /// Returns each ranked number as it is written, or `None` for one that has too many digits.
    pub(crate) fn decimals(&self) -> impl Iterator<Item = Option<Decimal>> {
        self.ranked_values().map(|text| self.decimal(text))
    }

    fn decimal(&self, text: &str) -> Option<Decimal> {
        let comma = self.writing.decimal_comma;
        let (digits, scale) = simple_decimal(text, if comma { b',' } else { b'.' })
            .or_else(|| decimal(&number::plain(&self.bare(text), comma)?))?;
        Some(Decimal { digits, scale })
    }

    /// Returns the amount of a ranked cell in a column of numbers of this type.
    pub(crate) fn amount(&self, text: &str, value_type: ValueType) -> Option<Amount> {
        let Some(scale) = value_type.scale() else {
            return Some(self.parse(text, self.writing)?.to_bits().cast_signed().into());
        };
        self.decimal(text)?.rescaled(scale)
    }

    fn date_type(&self) -> Option<ValueType> {
        let mut has_time = false;
        let mut has_zone = false;
        let mut has_local = false;
        for text in self.ranked_values() {
            let span = date::span(text, self.writing.month_first)?;
            let (nanos, is_zoned) = time_details(text);
            // No type holds a period longer than a day, or a time finer than a microsecond.
            if span.length > DAY || nanos % 1_000 != 0 {
                return None;
            }
            has_time |= span.length == 1;
            has_zone |= is_zoned;
            has_local |= !is_zoned;
        }

        // Times with and without a zone cannot share a type.
        let moment = (has_zone != has_local).then_some(ValueType::Moment { is_utc: has_zone });
        if has_time { moment } else { Some(ValueType::Day) }
    }

    /// Returns the value of a cell, given the type of the column.
    pub(crate) fn typed<'a>(&self, text: &'a str, value_type: ValueType) -> Value<'a> {
        if is_blank(text) || self.missing_values.contains(trim(text)) {
            return Value::Missing;
        }
        if self.odd > 0 && self.is_odd(text) {
            return Value::Odd(text);
        }

        let span = || date::span(text, self.writing.month_first);
        let amount = || self.amount(text, value_type);
        let value = match value_type {
            ValueType::Text if self.kind == Kind::Date => span().map(|_| Value::Text(text)),
            ValueType::Text => Some(Value::Text(text)),
            ValueType::Integer => {
                amount().and_then(|whole| whole.try_into().ok()).map(Value::Integer)
            }
            ValueType::Decimal { .. } => amount().map(Value::Decimal),
            ValueType::Float => self.parse(text, self.writing).map(Value::Float),
            ValueType::Boolean => {
                self.parse(text, self.writing).map(|rank| Value::Boolean(rank > 0.0))
            }
            ValueType::Day => {
                span().and_then(|span| span.start.div_euclid(DAY).try_into().ok()).map(Value::Day)
            }
            ValueType::Moment { .. } => span().and_then(|span| {
                let micros = time_details(text).0 / 1_000;
                Some(Value::Moment((span.start - span.offset).checked_mul(1_000_000)? + micros))
            }),
        };
        value.unwrap_or(Value::Missing)
    }
}

/// Parses a short number that has only digits, and perhaps a minus and a mark between them.
fn simple_decimal(text: &str, decimal_mark: u8) -> Option<(i128, u8)> {
    let unsigned = text.strip_prefix('-').unwrap_or(text).as_bytes();
    if unsigned.len() > 18
        || !unsigned.first()?.is_ascii_digit()
        || !unsigned.last()?.is_ascii_digit()
    {
        return None;
    }
    let mut digits = 0_i64;
    let mut scale = 0;
    for (index, byte) in unsigned.iter().enumerate() {
        if byte.is_ascii_digit() {
            digits = digits * 10 + i64::from(byte - b'0');
        } else if *byte == decimal_mark && scale == 0 {
            scale = u8::try_from(unsigned.len() - index - 1).ok()?;
        } else {
            return None;
        }
    }
    let is_negative = unsigned.len() < text.len();
    let signed_digits = if is_negative { -digits } else { digits };
    Some((signed_digits.into(), scale))
}

/// Parses the result of [`number::plain`].
fn decimal(plain: &str) -> Option<(i128, u8)> {
    let (mantissa, exponent) = plain.split_once('e').unwrap_or((plain, "0"));
    let (integer_part, decimals) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let digits = [integer_part, decimals].concat().parse().ok()?;
    let scale = i32::try_from(decimals.len()).ok()?.checked_sub(exponent.parse().ok()?)?;
    let absolute_scale = u8::try_from(scale.unsigned_abs()).ok()?;
    if scale < 0 {
        return Some((Decimal { digits, scale: 0 }.rescaled(absolute_scale)?, 0));
    }
    Some((digits, absolute_scale))
}

/// Returns the nanoseconds of a timestamp, and whether it states a time zone.
pub(crate) fn time_details(text: &str) -> (i64, bool) {
    const NANOS_PER_DECIMAL: [i64; 9] =
        [100_000_000, 10_000_000, 1_000_000, 100_000, 10_000, 1_000, 100, 10, 1];

    let text = trim(text).as_bytes();
    let time = after_first(text, |byte| byte == b':');
    let fraction = after_first(time, |byte| byte == b'.' || byte == b',');

    let mut nanos = 0;
    let digits = fraction.iter().take_while(|byte| byte.is_ascii_digit());
    for (digit, unit) in digits.zip(NANOS_PER_DECIMAL) {
        nanos += i64::from(digit - b'0') * unit;
    }
    let has_zone = time.iter().any(|byte| matches!(byte, b'Z' | b'z' | b'+' | b'-'));
    (nanos, has_zone)
}

/// Returns the bytes after the first that matches, or none.
fn after_first(bytes: &[u8], matches: impl Fn(u8) -> bool) -> &[u8] {
    let found = bytes.iter().position(|byte| matches(*byte));
    found.and_then(|at| bytes.get(at + 1..)).unwrap_or_default()
}
