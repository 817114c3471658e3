//! Chooses the number of decimals with which a column is summed.
//!
//! Spreadsheets calculate in binary, and leave residues: `0.30000000000000004` for 0.3, and
//! `-3.46945E-18` for zero. The other cells then decide the scale, and residues are rounded to it.
//!
//! Invariant: no cell is rounded by more than a trillionth of the column's largest number.

use crate::limits::EXACT_DIGITS_MAX;
use crate::model::value::ValueType;

/// The most decimals of an exact amount. Exchange rates have six and coordinates up to nine. More
/// are the digits of a binary floating-point number.
pub(crate) const EXACT_SCALE_MAX: u8 = 9;

/// A floating-point number that is written in full has 15 to 17 digits.
const FLOAT_DIGITS: core::ops::Range<u128> = 10_u128.pow(14)..10_u128.pow(17);

/// A subtraction of millions leaves an error below this decimal, however small its result is.
const ERROR_DECIMAL: u8 = 8;

/// Any number may also be wrong by one part in this many.
const ERROR_PARTS: u128 = 10_u128.pow(13);

/// An error is at most this share of the column's largest number.
const ERROR_SHARE_MAX: f64 = 1e-12;

/// The fewest decimal places between the ordinary cells' last digit and a residue of zero.
const GAP_MIN: u8 = 4;

/// A number as it is written.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Decimal {
    pub(crate) digits: i128,
    /// How many of the digits are decimals.
    pub(crate) scale: u8,
}

impl Decimal {
    /// Returns its digits with another number of decimals, rounded half away from zero.
    pub(crate) fn rescaled(self, scale: u8) -> Option<i128> {
        if scale == self.scale {
            return Some(self.digits);
        }
        let factor = 10_i128.checked_pow(scale.abs_diff(self.scale).into());
        if scale > self.scale {
            return self.digits.checked_mul(factor?);
        }

        let Some(divisor) = factor else { return Some(0) };
        Some(self.digits.checked_add(self.digits.signum() * (divisor / 2))? / divisor)
    }

    fn size(self) -> f64 {
        size(self.digits.unsigned_abs(), self.scale)
    }

    fn may_have_residue(self) -> bool {
        self.scale > EXACT_SCALE_MAX || FLOAT_DIGITS.contains(&self.digits.unsigned_abs())
    }

    /// Returns its scale without an error that follows a run of zeros or nines, and that error.
    fn without_error(self) -> (u8, f64) {
        let digits = self.digits.unsigned_abs();
        let absolute_error_max =
            10_u128.saturating_pow(self.scale.saturating_sub(ERROR_DECIMAL).into());
        let error_max = absolute_error_max.max(digits / ERROR_PARTS);

        // More and more of the last digits are rounded off, for as long as that changes little.
        let mut scale = self.scale;
        let mut removed_error = 0;
        for dropped_digits in 1..=self.scale {
            let Some(unit) = 10_u128.checked_pow(dropped_digits.into()) else { break };
            let remainder = digits % unit;
            let error = remainder.min(unit - remainder);
            if error > error_max {
                break;
            }

            let follows_run_of_three = unit / 1_000 >= error.max(1);
            if follows_run_of_three {
                scale = self.scale - dropped_digits;
                removed_error = error;
            }
        }
        (scale, size(removed_error, self.scale))
    }
}

#[expect(clippy::cast_precision_loss, reason = "sizes are only compared with thresholds")]
fn size(digits: u128, scale: u8) -> f64 {
    digits as f64 / 10_f64.powi(scale.into())
}

/// The evidence for a column's scale, from its distinct numbers in ascending order.
#[derive(Debug, Clone, Default)]
pub(crate) struct ScaleSurvey {
    /// Whether a number has too many digits to be parsed exactly.
    has_overflow: bool,
    least: Option<Decimal>,
    greatest: Decimal,
    /// The most decimals of any number, as it is written.
    written_scale: u8,
    /// The same without residues.
    ordinary_scale: u8,
    /// The largest error that `ordinary_scale` leaves out.
    error_max: f64,
    /// The largest of the numbers that may be residues of zero.
    tiny_max: f64,
    tiny_count: usize,
    /// How many numbers are neither tiny nor zero.
    ordinary_count: usize,
}

impl ScaleSurvey {
    /// Adds the next number, or `None` for one that cannot be parsed exactly.
    pub(crate) fn add(&mut self, number: Option<Decimal>) {
        let Some(number) = number else {
            self.has_overflow = true;
            return;
        };
        self.least.get_or_insert(number);
        self.greatest = number;
        self.written_scale = self.written_scale.max(number.scale);

        if !number.may_have_residue() {
            self.ordinary_scale = self.ordinary_scale.max(number.scale);
            self.ordinary_count += usize::from(number.digits != 0);
        } else if number.size() < size(1, ERROR_DECIMAL) {
            // The whole number may be a residue of zero.
            self.error_max = self.error_max.max(number.size());
            self.tiny_max = self.tiny_max.max(number.size());
            self.tiny_count += usize::from(number.digits != 0);
        } else {
            let (scale, error) = number.without_error();
            self.error_max = self.error_max.max(error);
            self.ordinary_scale = self.ordinary_scale.max(scale);
            self.ordinary_count += 1;
        }
    }

    /// Returns whether the longest numbers are residues, and not small or precise measurements.
    fn has_residues(&self) -> bool {
        let largest = self.greatest.size().max(self.least.unwrap_or_default().size());
        let tiny_limit = size(1, self.ordinary_scale.min(EXACT_SCALE_MAX) + GAP_MIN);
        self.error_max > 0.0
            && self.error_max <= largest * ERROR_SHARE_MAX
            && self.tiny_max < tiny_limit
            && self.tiny_count <= self.ordinary_count
    }

    /// Returns the scale and the size of the greatest amount, unless no exact type holds the numbers.
    pub(crate) fn exact(&self) -> Option<(u8, u128)> {
        let scale = if self.has_residues() { self.ordinary_scale } else { self.written_scale };
        let least = self.least.unwrap_or_default().rescaled(scale)?;
        let greatest = self.greatest.rescaled(scale)?.unsigned_abs().max(least.unsigned_abs());

        let fits = scale <= EXACT_DIGITS_MAX && greatest < 10_u128.pow(EXACT_DIGITS_MAX.into());
        (fits && !self.has_overflow).then_some((scale, greatest))
    }

    pub(crate) fn value_type(&self) -> ValueType {
        self.exact().map_or(ValueType::Float, |(scale, greatest)| ValueType::exact(greatest, scale))
    }
}
