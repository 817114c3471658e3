//! Formats the values of Parquet's types as text.
//!
//! Invariant: no value is rounded. Decimals keep their scale, and floating-point numbers get the
//! shortest text that identifies them.

use std::borrow::Cow;

use parquet::basic::{ConvertedType, LogicalType, TimeUnit, Type as Physical};
use parquet::schema::types::ColumnDescriptor;

use super::encoding::Input;
use crate::limits::PARQUET_DECIMAL_BYTES_MAX;
use crate::read::geometry::wkb;
use crate::read::scalar::{binary, float, hex};
use crate::text::date;
use crate::text::kind::Kind;

const DAY_SECONDS: i128 = 86_400;

/// How the bytes of a value become text.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Format {
    Boolean,
    Integer {
        is_signed: bool,
    },
    Float,
    Decimal {
        scale: u8,
        is_big_endian: bool,
    },
    Date,
    /// `digits` is the number of decimals in a second.
    Time {
        digits: u32,
    },
    Timestamp {
        digits: u32,
        is_utc: bool,
    },
    /// A timestamp as Impala, Hive and Spark write it.
    Int96,
    Interval,
    Uuid,
    Geometry,
    Text,
    Binary,
}

impl Format {
    pub(super) fn of(column: &ColumnDescriptor, is_wkb: bool) -> Self {
        use ConvertedType as Old;
        let digits = |unit: &TimeUnit| match unit {
            TimeUnit::MILLIS => 3,
            TimeUnit::MICROS => 6,
            TimeUnit::NANOS => 9,
        };
        let physical = column.physical_type();
        let is_integer = matches!(physical, Physical::INT32 | Physical::INT64);

        match (column.logical_type_ref(), column.converted_type()) {
            (Some(LogicalType::Timestamp(time)), _) => {
                Self::Timestamp { digits: digits(&time.unit), is_utc: time.is_adjusted_to_u_t_c }
            }
            (Some(LogicalType::Time(time)), _) => Self::Time { digits: digits(&time.unit) },
            (Some(LogicalType::Uuid), _) => Self::Uuid,
            (Some(LogicalType::Float16), _) => Self::Float,
            (Some(LogicalType::Geometry(_) | LogicalType::Geography(_)), _) => Self::Geometry,
            (_, Old::DECIMAL) => u8::try_from(column.type_scale())
                .map_or(Self::Binary, |scale| Self::Decimal { scale, is_big_endian: !is_integer }),
            (_, Old::DATE) => Self::Date,
            (_, Old::TIME_MILLIS) => Self::Time { digits: 3 },
            (_, Old::TIME_MICROS) => Self::Time { digits: 6 },
            (_, Old::TIMESTAMP_MILLIS) => Self::Timestamp { digits: 3, is_utc: true },
            (_, Old::TIMESTAMP_MICROS) => Self::Timestamp { digits: 6, is_utc: true },
            (_, Old::UINT_8 | Old::UINT_16 | Old::UINT_32 | Old::UINT_64) => {
                Self::Integer { is_signed: false }
            }
            (_, Old::INTERVAL) => Self::Interval,
            (_, Old::UTF8 | Old::ENUM | Old::JSON) => Self::Text,
            _ => match physical {
                Physical::BOOLEAN => Self::Boolean,
                Physical::INT32 | Physical::INT64 => Self::Integer { is_signed: true },
                Physical::INT96 => Self::Int96,
                Physical::FLOAT | Physical::DOUBLE => Self::Float,
                Physical::BYTE_ARRAY if is_wkb => Self::Geometry,
                Physical::BYTE_ARRAY | Physical::FIXED_LEN_BYTE_ARRAY => Self::Binary,
            },
        }
    }

    pub(super) const fn kind(self) -> Kind {
        match self {
            Self::Boolean => Kind::Boolean,
            Self::Integer { .. } | Self::Float | Self::Decimal { .. } => Kind::Number,
            Self::Date | Self::Timestamp { .. } | Self::Int96 => Kind::Date,
            Self::Geometry => Kind::Geometry,
            Self::Time { .. } | Self::Interval | Self::Uuid | Self::Text | Self::Binary => {
                Kind::Text
            }
        }
    }

    /// Formats a value as a cell. Returns `None` if it has the wrong length.
    pub(super) fn text(self, bytes: &[u8]) -> Option<Cow<'_, str>> {
        let mut input = Input(bytes);
        Some(Cow::Owned(match self {
            Self::Boolean => return Some(if bytes == [1] { "true" } else { "false" }.into()),
            Self::Integer { is_signed } => integer(bytes, is_signed)?.to_string(),
            Self::Float => match bytes.len() {
                2 => float(half_precision(u16::from_le_bytes(input.array()?))),
                4 => float(f32::from_le_bytes(input.array()?)),
                _ => float(f64::from_le_bytes(input.array()?)),
            },
            Self::Decimal { scale, is_big_endian: true } => format_decimal(bytes.to_vec(), scale)?,
            Self::Decimal { scale, .. } => {
                format_decimal(bytes.iter().rev().copied().collect(), scale)?
            }
            Self::Date => format_day(signed(bytes)?)?,
            Self::Time { digits } => format_time(signed(bytes)?, digits),
            Self::Timestamp { digits, is_utc } => {
                format_timestamp(signed(bytes)?, digits)? + if is_utc { "Z" } else { "" }
            }
            Self::Int96 => format_int96(input)?,
            Self::Interval => format_interval(input)?,
            Self::Uuid => {
                let parts = [4, 2, 2, 2, 6].into_iter().map(|length| input.take(length).map(hex));
                parts.collect::<Option<Vec<_>>>()?.join("-")
            }
            Self::Geometry => wkb::geojson(bytes).unwrap_or_else(|| format!("0x{}", hex(bytes))),
            Self::Text => {
                return Some(core::str::from_utf8(bytes).map_or_else(|_| binary(bytes), Cow::from));
            }
            // Older programs do not mark their strings as such.
            Self::Binary => return Some(binary(bytes)),
        }))
    }

    /// Formats a value as an item of a JSON array.
    pub(super) fn json(self, bytes: &[u8]) -> Option<Cow<'_, str>> {
        let text = self.text(bytes)?;
        let is_bare = match self.kind() {
            Kind::Boolean => true,
            Kind::Number => text.ends_with(|last: char| last.is_ascii_digit()),
            _ => false,
        };
        if is_bare { Some(text) } else { serde_json::to_string(&text).ok().map(Cow::Owned) }
    }
}

fn integer(bytes: &[u8], is_signed: bool) -> Option<i128> {
    Some(match (bytes.len(), is_signed) {
        (4, true) => i32::from_le_bytes(bytes.try_into().ok()?).into(),
        (4, false) => u32::from_le_bytes(bytes.try_into().ok()?).into(),
        (_, true) => i64::from_le_bytes(bytes.try_into().ok()?).into(),
        (_, false) => u64::from_le_bytes(bytes.try_into().ok()?).into(),
    })
}

fn signed(bytes: &[u8]) -> Option<i128> {
    integer(bytes, true)
}

/// Converts a 16-bit floating-point number.
fn half_precision(bits: u16) -> f32 {
    // IEEE 754: a sign bit, five bits of exponent with the bias 15, and ten bits of fraction.
    let exponent = i32::from(bits >> 10 & 0x1f);
    let fraction = bits & 0x3ff;
    let magnitude = match exponent {
        0 => f32::from(fraction) / 2_f32.powi(24),
        31 if fraction == 0 => f32::INFINITY,
        31 => f32::NAN,
        _ => f32::from(fraction | 0x400) * 2_f32.powi(exponent - 25),
    };
    if bits >> 15 == 1 { -magnitude } else { magnitude }
}

/// Formats a big-endian integer in two's complement with `scale` decimals.
fn format_decimal(mut bytes: Vec<u8>, scale: u8) -> Option<String> {
    if bytes.len() > PARQUET_DECIMAL_BYTES_MAX {
        return None;
    }

    let is_negative = bytes.first().is_some_and(|first| *first >= 0x80);
    if is_negative {
        negate(&mut bytes);
    }

    // Each long division by ten yields one digit, the least significant first.
    let mut reversed = String::new();
    let mut digits = 0;
    while digits <= usize::from(scale) || bytes.iter().any(|byte| *byte != 0) {
        if digits > 0 && digits == usize::from(scale) {
            reversed.push('.');
        }
        reversed.push(char::from_digit(divide_by_ten(&mut bytes)?, 10)?);
        digits += 1;
    }
    Some(is_negative.then_some('-').into_iter().chain(reversed.chars().rev()).collect())
}

/// Negates a big-endian integer in two's complement: inverts the bits and adds one.
fn negate(bytes: &mut [u8]) {
    let mut carry = true;
    for byte in bytes.iter_mut().rev() {
        (*byte, carry) = (!*byte).overflowing_add(u8::from(carry));
    }
}

/// Divides a big-endian integer in place, and returns the remainder.
fn divide_by_ten(bytes: &mut [u8]) -> Option<u32> {
    let mut remainder = 0_u32;
    for byte in bytes.iter_mut().skip_while(|byte| **byte == 0) {
        let dividend = remainder << 8 | u32::from(*byte);
        *byte = u8::try_from(dividend / 10).ok()?;
        remainder = dividend % 10;
    }
    Some(remainder)
}

fn format_day(days: i128) -> Option<String> {
    let (year, month, day) = date::year_month_day(days.try_into().ok()?);
    Some(format!("{year:04}-{month:02}-{day:02}"))
}

fn format_time(ticks: i128, digits: u32) -> String {
    let second = 10_i128.pow(digits);
    let seconds = ticks.div_euclid(second);
    let fraction = ticks.rem_euclid(second);
    let fraction = format!(".{fraction:0width$}", width = digits as usize);
    let fraction = fraction.trim_end_matches('0').trim_end_matches('.');
    format!("{:02}:{:02}:{:02}{fraction}", seconds / 3_600, seconds / 60 % 60, seconds % 60)
}

fn format_timestamp(ticks: i128, digits: u32) -> Option<String> {
    let length = DAY_SECONDS * 10_i128.pow(digits);
    Some(format!(
        "{}T{}",
        format_day(ticks.div_euclid(length))?,
        format_time(ticks.rem_euclid(length), digits)
    ))
}

/// Formats the nanoseconds of a day, which are followed by its Julian day number.
fn format_int96(mut input: Input<'_>) -> Option<String> {
    const JULIAN_1970: i128 = 2_440_588;
    let nanoseconds = signed(input.take(8)?)?;
    let julian_day = signed(input.0)?;
    format_timestamp((julian_day - JULIAN_1970) * DAY_SECONDS * 1_000_000_000 + nanoseconds, 9)
}

fn format_interval(mut input: Input<'_>) -> Option<String> {
    let mut part = || input.array().map(u32::from_le_bytes);
    let months = part()?;
    let days = part()?;
    let milliseconds = part()?;
    Some(format!("P{months}M{days}DT{}.{:03}S", milliseconds / 1_000, milliseconds % 1_000))
}
