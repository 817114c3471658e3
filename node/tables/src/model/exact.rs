//! Compares numbers by all their digits, which a float rounds after the fifteenth.

use core::cmp::Reverse;

use crate::model::column::Column;
use crate::text::kind::Writing;
use crate::text::number;

/// A number of any length. Its magnitude is the position of its first digit, then its digits
/// without zeros at either end.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Exact {
    Negative(Reverse<(i64, String)>),
    Zero,
    Positive((i64, String)),
}

impl Exact {
    /// Parses the result of [`number::plain`].
    fn parse(plain: &str) -> Option<Self> {
        let (mantissa, exponent) = plain.split_once('e').unwrap_or((plain, "0"));
        let unsigned = mantissa.trim_start_matches('-');
        let (whole, decimals) = unsigned.split_once('.').unwrap_or((unsigned, ""));
        let all_digits = [whole, decimals].concat();
        let digits = all_digits.trim_start_matches('0');

        let digits_before_point =
            i64::try_from(digits.len()).ok()? - i64::try_from(decimals.len()).ok()?;
        let position = digits_before_point + exponent.parse::<i64>().ok()?;
        let magnitude = (position, digits.trim_end_matches('0').to_owned());
        Some(match (digits.is_empty(), mantissa.starts_with('-')) {
            (true, _) => Self::Zero,
            (false, true) => Self::Negative(Reverse(magnitude)),
            (false, false) => Self::Positive(magnitude),
        })
    }

    /// Returns the shortest number that is read as this float.
    pub(crate) fn of_float(number: f64) -> Option<Self> {
        Self::parse(&format!("{number:e}"))
    }
}

impl Column {
    /// Parses a number, which may have the column's unit.
    pub(crate) fn exact(&self, text: &str, writing: Writing) -> Option<Exact> {
        Exact::parse(&number::plain(&self.bare(text), writing.decimal_comma)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_ordered_by_value_however_they_are_written() {
        let ordered =
            ["-10", "-9.5", "-9.25", "-1e-3", "-0.0", "0.001", "0.01", "1", "1.5", "1e+1"];
        assert!(ordered.map(Exact::parse).is_sorted_by(|one, next| one < next));
        assert_eq!(Exact::parse("150.00"), Exact::parse("1.5e+2"));
        assert_eq!(Exact::parse("0.1"), Exact::of_float(0.1));
    }
}
