//! The functions that the engine lacks, and that its SQL cannot express.
//!
//! Each is written for one row. Invariant: a `NULL` argument gives `NULL`.

mod intervals;

use core::hash::{Hash, Hasher};
use std::collections::HashMap;
use std::sync::Arc;

use chrono::{DateTime, NaiveDateTime};
use datafusion::arrow::array::{ArrayRef, AsArray as _, UInt64Array, new_empty_array};
use datafusion::arrow::compute::take;
use datafusion::arrow::datatypes::{DataType, Float64Type, IntervalUnit, TimeUnit};
use datafusion::arrow::row::{RowConverter, SortField};
use datafusion::common::{Result, ScalarValue, internal_err, plan_err};
use datafusion::logical_expr::{
    ColumnarValue, ScalarFunctionArgs, ScalarUDF, ScalarUDFImpl, Signature, Volatility, create_udf,
};
use dela_tables::basis::DayRange;
use dela_tables::sql::{collation_key, period_of};

use super::formats;

const TIMESTAMP: DataType = DataType::Timestamp(TimeUnit::Microsecond, None);
const INTERVAL: DataType = DataType::Interval(IntervalUnit::MonthDayNano);

/// As a parameter, any type. As a result, the type of the elements of the first argument.
const GENERIC: DataType = DataType::Null;

/// Ends the part of a sort key that comes before the text itself.
const KEY_END: char = '\u{1}';

type Body = fn(Row<'_>) -> Result<ScalarValue>;

pub(super) fn all() -> Vec<Arc<ScalarUDF>> {
    use DataType::{Boolean, Float64, Int64, Utf8};
    let define = |name, parameters: &[DataType], result, body: Body| {
        let signature = Signature::user_defined(Volatility::Immutable);
        Arc::new(
            RowFunction { name, parameters: parameters.to_vec(), result, body, signature }.into(),
        )
    };

    vec![
        create_udf("snap", vec![Float64], Float64, Volatility::Immutable, Arc::new(snap)).into(),
        define("format_time", &[TIMESTAMP, Utf8], Utf8, |row| {
            Ok(formats::write_time(row.time(0)?, row.text(1))?.into())
        }),
        define("format_number", &[Utf8, Utf8], Utf8, |row| {
            Ok(formats::write_number(row.text(0), row.text(1))?.into())
        }),
        define("parse_time", &[Utf8, Utf8], TIMESTAMP, |row| {
            let time = formats::read_time(row.text(0), row.text(1))?;
            Ok(timestamp(Some(time.and_utc().timestamp_micros())))
        }),
        define(
            "period_start",
            &[Utf8, Boolean],
            TIMESTAMP,
            |row| Ok(row.period(|days| days.first)),
        ),
        define("period_day", &[Utf8, Boolean], TIMESTAMP, |row| Ok(row.period(DayRange::anchor))),
        define("age", &[TIMESTAMP, TIMESTAMP], INTERVAL, intervals::age),
        define("date_diff", &[Utf8, TIMESTAMP, TIMESTAMP], Int64, intervals::date_diff),
        define("scale_interval", &[GENERIC, Float64], INTERVAL, intervals::scale),
        define("interval_part", &[Utf8, GENERIC], Float64, intervals::part),
        define("interval_text", &[GENERIC], Utf8, intervals::text),
        define("collation_key", &[Utf8, Boolean], Utf8, |row| {
            Ok(collation_key(row.text(0), row.is_true(1)).into())
        }),
        define("sort_key", &[Utf8, Boolean], Utf8, |row| {
            let text = row.text(0);
            let key = collation_key(text, row.is_true(1));
            Ok(format!("{key}{KEY_END}{text}").into())
        }),
        define("sorted_text", &[Utf8], Utf8, |row| {
            Ok(row.text(0).split_once(KEY_END).map(|(_, text)| text).into())
        }),
        define("first_element", &[GENERIC], GENERIC, |row| Ok(or_null(row.list()?.first()))),
        define("sorted_mode", &[GENERIC], GENERIC, most_frequent_value),
        define("sorted_percentile_cont", &[GENERIC, Float64], Float64, continuous_percentile),
        define("sorted_percentile_disc", &[GENERIC, Float64], GENERIC, discrete_percentile),
    ]
}

/// Returns the most frequent value of a sorted list.
fn most_frequent_value(row: Row<'_>) -> Result<ScalarValue> {
    let values = row.list()?;
    // `max_by_key` returns the last of equals, so reversing lets the first value win a tie.
    let longest_run = values.chunk_by(ScalarValue::eq).rev().max_by_key(|run| run.len());
    Ok(or_null(longest_run.and_then(<[_]>::first)))
}

/// Returns the first value of a sorted list that is at or beyond a fraction of it.
fn discrete_percentile(row: Row<'_>) -> Result<ScalarValue> {
    let values = row.list()?;
    let least_rank = row.number(1) * f64::from(u32::try_from(values.len()).unwrap_or(u32::MAX));
    let ranked = (1_u32..).zip(&values).find(|(rank, _)| f64::from(*rank) >= least_rank);
    Ok(or_null(ranked.map(|(_, value)| value)))
}

/// Returns the value at a fraction of a sorted list.
fn continuous_percentile(row: Row<'_>) -> Result<ScalarValue> {
    let fraction = row.number(1);
    if !(0.0..=1.0).contains(&fraction) {
        return plan_err!("a percentile is between 0 and 1");
    }
    let values = row.list()?;
    let last_index = u32::try_from(values.len().saturating_sub(1)).unwrap_or(u32::MAX);
    let position = fraction * f64::from(last_index);

    // The position usually lies between two values, and the result is interpolated between them.
    let number_at = |whole_position: f64| {
        let (_, value) =
            (0_u32..).zip(&values).find(|(index, _)| f64::from(*index) >= whole_position)?;
        f64::try_from(value.cast_to(&DataType::Float64).ok()?).ok()
    };
    let (Some(low), Some(high)) = (number_at(position.floor()), number_at(position.ceil())) else {
        return Ok(ScalarValue::Float64(None));
    };
    Ok((high - low).mul_add(position.fract(), low).into())
}

fn or_null(value: Option<&ScalarValue>) -> ScalarValue {
    value.cloned().unwrap_or(ScalarValue::Null)
}

const fn timestamp(micros: Option<i64>) -> ScalarValue {
    ScalarValue::TimestampMicrosecond(micros, None)
}

/// Moves numbers to the nearest half if only rounding errors separate them from it.
fn snap(arguments: &[ColumnarValue]) -> Result<ColumnarValue> {
    let numbers = arguments[0].to_array(1)?;
    let snapped = numbers.as_primitive::<Float64Type>().unary::<_, Float64Type>(|number| {
        let half = (number * 2.0).round() / 2.0;
        if (number - half).abs() <= (number.abs() * 1e-15).min(1e-3) { half } else { number }
    });
    Ok(ColumnarValue::Array(Arc::new(snapped)))
}

/// The arguments of one call, which have the types of the function's parameters.
#[derive(Clone, Copy)]
struct Row<'a>(&'a [ScalarValue]);

impl<'a> Row<'a> {
    fn text(self, index: usize) -> &'a str {
        self.0[index].try_as_str().flatten().unwrap_or_default()
    }

    fn is_true(self, index: usize) -> bool {
        self.0[index] == true.into()
    }

    fn number(self, index: usize) -> f64 {
        if let ScalarValue::Float64(Some(number)) = self.0[index] { number } else { f64::NAN }
    }

    fn time(self, index: usize) -> Result<NaiveDateTime> {
        let time = i64::try_from(self.0[index].clone()).map(DateTime::from_timestamp_micros)?;
        time.map_or_else(|| plan_err!("a date is out of range"), |time| Ok(time.naive_utc()))
    }

    /// Returns the elements of the first argument that are not `NULL`.
    fn list(self) -> Result<Vec<ScalarValue>> {
        let ScalarValue::List(list) = &self.0[0] else {
            return internal_err!("a list is expected");
        };
        let elements = list.value(0);
        (0..elements.len())
            .filter(|index| elements.is_valid(*index))
            .map(|index| ScalarValue::try_from_array(&elements, index))
            .collect()
    }

    /// Returns one day of the period in the first argument, with its time if it has one.
    fn period(self, day: fn(DayRange) -> i64) -> ScalarValue {
        timestamp(
            period_of(self.text(0), self.is_true(1))
                .map(|(days, seconds)| (day(days) * 86_400 + seconds) * 1_000_000),
        )
    }
}

#[derive(Debug)]
struct RowFunction {
    name: &'static str,
    parameters: Vec<DataType>,
    result: DataType,
    body: Body,
    signature: Signature,
}

impl PartialEq for RowFunction {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

impl Eq for RowFunction {}

impl Hash for RowFunction {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.name.hash(state);
    }
}

impl RowFunction {
    fn call(&self, arrays: &[ArrayRef], row: usize, result: &DataType) -> Result<ScalarValue> {
        let values = arrays
            .iter()
            .map(|array| ScalarValue::try_from_array(array, row))
            .collect::<Result<Vec<_>>>()?;
        let value = if values.iter().any(ScalarValue::is_null) {
            ScalarValue::Null
        } else {
            (self.body)(Row(&values))?
        };
        if value.is_null() { result.try_into() } else { Ok(value) }
    }
}

impl ScalarUDFImpl for RowFunction {
    fn name(&self) -> &str {
        self.name
    }

    fn signature(&self) -> &Signature {
        &self.signature
    }

    fn coerce_types(&self, given: &[DataType]) -> Result<Vec<DataType>> {
        if given.len() != self.parameters.len() {
            return plan_err!("{} takes {} arguments", self.name, self.parameters.len());
        }

        let pairs = self.parameters.iter().zip(given);
        let coerced =
            pairs.map(|(wanted, actual)| if *wanted == GENERIC { actual } else { wanted });
        Ok(coerced.cloned().collect())
    }

    fn return_type(&self, given: &[DataType]) -> Result<DataType> {
        Ok(match given.first() {
            Some(DataType::List(element)) if self.result == GENERIC => element.data_type().clone(),
            _ => self.result.clone(),
        })
    }

    /// A batch has few distinct dates or names, so each is computed once.
    fn invoke_with_args(&self, call: ScalarFunctionArgs) -> Result<ColumnarValue> {
        let arrays = ColumnarValue::values_to_arrays(&call.args)?;
        let fields = arrays.iter().map(|array| SortField::new(array.data_type().clone()));
        let keys = RowConverter::new(fields.collect())?.convert_columns(&arrays)?;

        // A batch has few distinct arguments, so the function is called once for each.
        let mut result_index_by_key = HashMap::new();
        let mut results = Vec::new();
        let mut indices = Vec::new();
        for (row, key) in keys.iter().enumerate() {
            let index = *result_index_by_key.entry(key).or_insert(results.len());
            let is_new = index == results.len();
            if is_new {
                results.push(self.call(&arrays, row, call.return_type())?);
            }
            indices.push(index as u64);
        }

        let results = if results.is_empty() {
            new_empty_array(call.return_type())
        } else {
            ScalarValue::iter_to_array(results)?
        };
        Ok(ColumnarValue::Array(take(&results, &UInt64Array::from(indices), None)?))
    }
}
