//! Reads a stored column as Arrow arrays.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};

use datafusion::arrow::array::{
    ArrayRef, BooleanBuilder, Date32Builder, Decimal128Array, Decimal128Builder, Float64Builder,
    Int64Array, Int64Builder, StringViewBuilder, TimestampMicrosecondBuilder, UInt32Array,
};
use datafusion::arrow::compute::{cast, take};
use datafusion::arrow::datatypes::{DataType, TimeUnit};
use datafusion::common::Result;
use dela_tables::sql::ColumnReader;
use dela_tables::{QueryError, Value, ValueType};

use crate::error::external;

/// The largest dictionary that is loaded whole, counting 16 bytes for each value.
const DICTIONARY_BYTES_MAX: usize = 256 * 1024 * 1024;

/// Looking up one value on the disk takes as long as loading this many.
const LOOKUP_COST: usize = 64;

/// The digits of a decimal. They leave room for sums and products within the engine's 38.
const PRECISION_MIN: u8 = 18;

/// Passes the values of an array to its argument.
type Fill<'a> = &'a dyn Fn(&mut dyn FnMut(Value<'_>)) -> Result<(), QueryError>;

#[derive(Debug)]
pub(crate) struct StoredColumn {
    /// Its name in the query, which may differ from its own in letter case.
    pub(crate) name: String,
    pub(crate) reader: ColumnReader,
    pub(crate) data_type: DataType,
    dictionary: OnceLock<ArrayRef>,
    rows_read: AtomicUsize,
}

impl StoredColumn {
    pub(crate) fn new(name: String, mut reader: ColumnReader) -> Result<Self> {
        let zone = reader.settle_time_zone().map_err(external)?;
        let data_type = match reader.column.value_type {
            // The engine lets a sum of 64-bit integers wrap around.
            ValueType::Integer if reader.has_huge_integers() => DataType::Decimal128(19, 0),
            ValueType::Integer => DataType::Int64,
            ValueType::Decimal { precision, scale } => {
                DataType::Decimal128(precision.max(PRECISION_MIN), scale.cast_signed())
            }
            ValueType::Float => DataType::Float64,
            ValueType::Boolean => DataType::Boolean,
            ValueType::Day => DataType::Date32,
            ValueType::Moment { .. } => {
                DataType::Timestamp(TimeUnit::Microsecond, zone.map(Into::into))
            }
            _ => DataType::Utf8View,
        };

        Ok(Self {
            name,
            reader,
            data_type,
            dictionary: OnceLock::new(),
            rows_read: AtomicUsize::new(0),
        })
    }

    /// Returns the values of these sorted rows.
    pub(crate) fn read(&self, rows: &[u32]) -> Result<ArrayRef> {
        if let Some(amounts) = self.reader.amounts(rows).map_err(external)? {
            return Ok(self.amount_array(amounts));
        }

        // Values are looked up one by one until that has cost as much as loading the dictionary.
        let (value_count, value_bytes, is_in_row_order) = self.reader.dictionary_size();
        let rows_read = self.rows_read.fetch_add(rows.len(), Ordering::Relaxed) + rows.len();
        let is_rarely_read = rows_read < value_count as usize / LOOKUP_COST;
        let is_too_large = value_bytes + 16 * value_count as usize > DICTIONARY_BYTES_MAX;
        if is_in_row_order || is_rarely_read || is_too_large {
            return self.build_array(&|visit| self.reader.values(rows, visit));
        }

        let dictionary = match self.dictionary.get() {
            Some(dictionary) => Arc::clone(dictionary),
            None => self.values(0..value_count)?,
        };
        let codes = UInt32Array::from(self.reader.codes(rows).map_err(external)?);
        Ok(take(self.dictionary.get_or_init(|| dictionary), &codes, None)?)
    }

    fn amount_array(&self, amounts: Vec<i128>) -> ArrayRef {
        // `amounts` has `i128::MIN` for a row without a number, which becomes `NULL`.
        if self.data_type == DataType::Int64 {
            let integers = amounts.into_iter().map(|amount| i64::try_from(amount).ok());
            return Arc::new(integers.collect::<Int64Array>());
        }
        let has_nulls = amounts.contains(&i128::MIN);
        let nulls = has_nulls.then(|| amounts.iter().map(|amount| *amount != i128::MIN).collect());
        let decimals = Decimal128Array::new(amounts.into(), nulls);
        Arc::new(decimals.with_data_type(self.data_type.clone()))
    }

    /// Returns the distinct values with these codes.
    pub(crate) fn values(&self, codes: core::ops::Range<u32>) -> Result<ArrayRef> {
        self.build_array(&|visit| self.reader.dictionary(codes.clone(), visit))
    }

    fn build_array(&self, fill: Fill<'_>) -> Result<ArrayRef> {
        macro_rules! array {
            ($builder:expr, $variant:ident) => {{
                let mut builder = $builder;
                fill(&mut |value| match value {
                    Value::$variant(typed_value) => builder.append_value(typed_value),
                    _ => builder.append_null(),
                })
                .map_err(external)?;
                Arc::new(builder.finish())
            }};
        }

        let data_type = self.data_type.clone();
        let array: ArrayRef = match self.reader.column.value_type {
            ValueType::Integer => array!(Int64Builder::new(), Integer),
            ValueType::Decimal { .. } => {
                array!(Decimal128Builder::new().with_data_type(data_type), Decimal)
            }
            ValueType::Float => array!(Float64Builder::new(), Float),
            ValueType::Boolean => array!(BooleanBuilder::new(), Boolean),
            ValueType::Day => array!(Date32Builder::new(), Day),
            ValueType::Moment { .. } => {
                array!(TimestampMicrosecondBuilder::new().with_data_type(data_type), Moment)
            }
            _ => array!(StringViewBuilder::new(), Text),
        };
        Ok(cast(&array, &self.data_type)?)
    }
}
