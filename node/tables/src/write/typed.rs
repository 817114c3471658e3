//! The types of columns in the formats that have types: Parquet, workbooks and SQL.

use crate::model::aggregate::Function;
use crate::model::decimal::EXACT_SCALE_MAX;
use crate::model::value::{Value, ValueType};
use crate::store::field::Field;
use std::collections::BTreeSet;

/// The most digits before the decimal mark that a floating-point number holds exactly.
const FLOAT_DIGITS: u8 = 15;

/// Returns the type that a column is exported as. It is the column's own, except that averages, and
/// decimals that were written from floating-point numbers, become floating-point numbers.
pub fn export_type(field: &Field) -> ValueType {
    let is_average = field.aggregate().is_some_and(|aggregate| aggregate.function == Function::Avg);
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

/// The end of the name of the column with another column's odd cells.
const COMPANION: &str = "__text";

pub(crate) const LOCAL: ValueType = ValueType::Moment { is_utc: false };
pub(crate) const ZONED: ValueType = ValueType::Moment { is_utc: true };

/// A column in Parquet or SQL.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct TypedColumn {
    /// Its unique name.
    pub name: String,
    /// The index of its field.
    pub index: usize,
    /// The type of its values.
    pub value_type: ValueType,
    /// Whether it holds the odd cells of its field.
    pub is_companion: bool,
}

impl TypedColumn {
    /// Returns the value that a cell of its field has in this column.
    pub(crate) fn value<'c>(&self, field: &Field, cell: &'c str) -> Value<'c> {
        let drops_time_zone = self.value_type == LOCAL && field.value_type() == ZONED;
        if drops_time_zone {
            return match field.local_value(cell) {
                Value::Odd(_) => Value::Missing,
                value => value,
            };
        }
        match field.value(cell) {
            // A text column, such as a companion, has the odd cells. A companion has nothing else.
            Value::Odd(text) if self.value_type == ValueType::Text => Value::Text(text),
            Value::Odd(_) => Value::Missing,
            _ if self.is_companion => Value::Missing,
            Value::Decimal(unscaled) if self.value_type == ValueType::Float => {
                Value::Float(decimal_to_float(field, unscaled))
            }
            value => value,
        }
    }
}

fn has_companion(field: &Field) -> bool {
    field.odd_cells() > 0 && field.value_type() != ValueType::Text
}

/// Returns the typed columns of some fields, each with a name of its own.
pub fn typed_columns(fields: &[Field]) -> Vec<TypedColumn> {
    let mut taken = BTreeSet::new();
    let mut make_unique = |mut name: String| {
        while !taken.insert(name.clone()) {
            name.push('_');
        }
        name
    };

    // The table's own columns choose their names first.
    let names: Vec<String> =
        fields.iter().map(|field| make_unique(field.key().to_owned())).collect();
    let mut columns = Vec::new();
    for (index, (field, name)) in fields.iter().zip(names).enumerate() {
        let companion_name =
            has_companion(field).then(|| make_unique(format!("{name}{COMPANION}")));
        columns.push(TypedColumn {
            name,
            index,
            value_type: export_type(field),
            is_companion: false,
        });
        if let Some(name) = companion_name {
            columns.push(TypedColumn {
                name,
                index,
                value_type: ValueType::Text,
                is_companion: true,
            });
        }
    }
    columns
}

/// Returns the columns of a Parquet file. It stores instants without their time zone, so each such
/// column is repeated at the end with the times as they are written.
pub(crate) fn parquet_columns(fields: &[Field]) -> Vec<TypedColumn> {
    let mut columns = typed_columns(fields);
    for zoned in columns.clone().into_iter().filter(|column| column.value_type == ZONED) {
        let mut name = format!("{}__local", zoned.name);
        while columns.iter().any(|column| column.name == name) {
            name.push('_');
        }
        columns.push(TypedColumn { name, value_type: LOCAL, ..zoned });
    }
    columns
}
