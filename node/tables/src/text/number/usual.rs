//! Parses the usual forms of numbers without allocating: `-12`, `0.5`, `1 234,50`, `12,5 %`.
//!
//! Invariant: the values are those of the general parser, to the last bit.

use super::{Readings, any_value};

/// The most digits that always fit a `u64`.
const DIGITS_MAX: usize = 19;

/// Whole numbers up to this are exact as floats, as are all powers of ten that fit a `u64`. A
/// division of two exact floats is rounded correctly.
const EXACT_MAX: u64 = 1 << 53;

const POWERS_OF_TEN: [f64; DIGITS_MAX] = [
    1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16,
    1e17, 1e18,
];

/// A number with at most one comma or point.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Usual {
    is_negative: bool,
    /// All digits as a whole number, and their count.
    digits: u64,
    count: usize,
    mark: Option<u8>,
    /// The number of digits after the mark.
    decimals: usize,
    /// Whether the mark can also separate thousands, as in `1,250`.
    may_group: bool,
}

impl Usual {
    /// Returns `None` for a number in another form, and for a text that is not a number.
    #[inline]
    pub(super) fn parse(text: &str) -> Option<Self> {
        let mut number = Self { is_negative: text.starts_with('-'), ..Self::default() };
        let unsigned = text.as_bytes().get(usize::from(number.is_negative)..)?;
        let mut rest = unsigned;
        let leading_digits = number.take_digits(&mut rest)?;

        let mut may_group = leading_digits <= 3 && !unsigned.starts_with(b"0");
        if may_group && let Some(space) = group_space(rest) {
            while let Some(group) = rest.strip_prefix(space).filter(|group| *group != b"%") {
                rest = group;
                number.take_digits(&mut rest).filter(|count| *count == 3)?;
                may_group = false;
            }
        }

        if let [mark @ (b',' | b'.'), decimals @ ..] = rest {
            number.mark = Some(*mark);
            rest = decimals;
            number.decimals = number.take_digits(&mut rest)?;
            number.may_group = may_group && number.decimals == 3;
        }

        // The bytes `c2 a0` are a no-break space in UTF-8.
        let is_end = matches!(rest, [] | [b'%'] | [b' ', b'%'] | [0xc2, 0xa0, b'%']);
        (is_end && number.count <= DIGITS_MAX).then_some(number)
    }

    /// Appends the digits that a text begins with, and returns their count unless it is zero.
    #[inline]
    fn take_digits(&mut self, rest: &mut &[u8]) -> Option<usize> {
        let length_before = rest.len();
        while let [digit @ b'0'..=b'9', after @ ..] = *rest {
            self.digits = self.digits.wrapping_mul(10).wrapping_add(u64::from(digit - b'0'));
            *rest = after;
        }
        let count = length_before - rest.len();
        self.count += count;
        (count > 0).then_some(count)
    }

    /// Returns the value of the `text` that this was parsed from.
    #[inline]
    pub(super) fn value(self, text: &str, decimal_comma: bool) -> Option<f64> {
        let decimals = match self.mark {
            Some(mark) if (mark == b',') != decimal_comma => self.may_group.then_some(0)?,
            _ => self.decimals,
        };
        if self.digits > EXACT_MAX {
            return text.parse().ok().or_else(|| any_value(text, decimal_comma));
        }
        #[expect(clippy::cast_precision_loss, reason = "it is at most EXACT_MAX")]
        let magnitude = self.digits.cast_signed() as f64 / POWERS_OF_TEN.get(decimals)?;
        Some(if self.is_negative { -magnitude } else { magnitude })
    }

    #[inline]
    pub(super) fn readings(self, text: &str) -> Readings {
        Readings {
            with_comma: self.value(text, true),
            with_point: self.value(text, false),
            has_comma: self.mark == Some(b','),
            has_point: self.mark == Some(b'.'),
        }
    }
}

/// Returns the space or no-break space that a text begins with.
#[inline]
fn group_space(text: &[u8]) -> Option<&'static [u8]> {
    match text {
        [b' ', ..] => Some(b" "),
        [0xc2, 0xa0, ..] => Some(b"\xc2\xa0"),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::super::{any_readings, is_ruled_out};
    use super::*;

    #[test]
    fn the_fast_paths_agree_with_the_general_parser() {
        let mut parts = vec!["0", "1", "7", "25", "000", "123", "999", "9007199254740993"];
        parts.extend(["48151623", " 500", "\u{a0}500", ",", ".", ",", ".", "-", " ", "%", "e"]);

        let mut compared = 0;
        for text in crate::text::bytes::random_texts(&parts, 6, 150_000) {
            let general = any_readings(&text);
            if is_ruled_out(&text) {
                assert!(general.is_none(), "{text:?}");
            }

            let Some(usual) = Usual::parse(&text) else { continue };
            // The debug text distinguishes 0.0 from -0.0.
            let fast = format!("{:?}", Some(usual.readings(&text)));
            assert_eq!(fast, format!("{general:?}"), "{text:?}");
            compared += usize::from(usual.mark.is_some());
        }

        assert!(compared > 2_000, "{compared} numbers with a mark");
    }
}
