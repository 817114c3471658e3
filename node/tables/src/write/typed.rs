//! The types of columns in the formats that have types: Parquet and workbooks.

use crate::model::aggregate::Function;
use crate::model::value::ValueType;
use crate::store::field::Field;

/// The most decimals of an exact amount. Exchange rates have six and coordinates up to nine. More
/// are the digits of a binary floating-point number, as in 0.30000000000000004.
const EXACT_SCALE_MAX: u8 = 9;

/// The most digits before the decimal mark that a floating-point number holds exactly.
const FLOAT_DIGITS: u8 = 15;

/// Returns the type that a column is exported as. It is the column's own, except that averages, and
/// decimals that were written from floating-point numbers, become floating-point numbers.
pub fn export_type(field: &Field) -> ValueType {
    let is_average = field.aggregate().is_some_and(|it| it.function == Function::Avg);
    match field.value_type() {
        ValueType::Decimal { precision, scale }
            if (is_average || scale > EXACT_SCALE_MAX)
                && precision.saturating_sub(scale) <= FLOAT_DIGITS =>
        {
            ValueType::Float
        }
        other => other,
    }
}

/// Returns the floating-point number that is nearest to an unscaled decimal of a column.
pub fn decimal_to_float(field: &Field, unscaled: i128) -> f64 {
    field.value_type().to_float(unscaled)
}
