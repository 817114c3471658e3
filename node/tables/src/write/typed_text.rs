//! Writes cells by the types of their columns, in the formats that are text: JSON, GeoJSON and CSV.
//!
//! Invariant: a cell has the value that it has in SQL and Parquet, except that a residue is not rounded.
//! The text of an odd cell is kept.

use std::borrow::Cow;
use std::io::{self, Write};

use serde_json::json;

use super::typed::{ZONED, typed_columns};
use crate::model::value::Value;
use crate::query::Batch;
use crate::store::field::Field;
use crate::text::date::{self, DAY};

/// Returns a cell as a plain number, `true` or `false`, an ISO 8601 date or time, or its own text. A
/// missing value is empty.
pub(super) fn typed_text<'a>(field: &Field, cell: &'a str) -> Cow<'a, str> {
    match field.value(cell) {
        Value::Missing => "".into(),
        Value::Text(text) | Value::Odd(text) => text.into(),
        Value::Boolean(is_true) => is_true.to_string().into(),
        Value::Integer(number) => number.to_string().into(),
        Value::Decimal(_) | Value::Float(_) => {
            field.column().plain_number(cell).unwrap_or_default().into()
        }
        Value::Day(days) => iso_date(days.into()).into(),
        Value::Moment(micros) => iso_time(micros, field.value_type() == ZONED).into(),
    }
}

fn iso_date(days: i64) -> String {
    let (year, month, day) = date::year_month_day(days);
    format!("{year:04}-{month:02}-{day:02}")
}

fn iso_time(micros: i64, is_utc: bool) -> String {
    let seconds = micros.div_euclid(1_000_000);
    let date = iso_date(seconds.div_euclid(DAY));
    let time = seconds.rem_euclid(DAY);
    let fraction = match micros.rem_euclid(1_000_000) {
        0 => String::new(),
        fraction => format!(".{fraction:06}"),
    };
    let zone = if is_utc { "Z" } else { "" };
    format!("{date}T{:02}:{:02}:{:02}{fraction}{zone}", time / 3600, time / 60 % 60, time % 60)
}

/// Writes a cell as the value of a JSON member. An odd cell is null, and is followed by a member with
/// its text, whose key is the JSON string `odd_key`.
pub(super) fn write_member_value(
    field: &Field,
    cell: &str,
    odd_key: &str,
    out: &mut impl Write,
) -> io::Result<()> {
    let text = typed_text(field, cell);
    match field.value(cell) {
        Value::Odd(_) => write!(out, "null,{odd_key}:{}", json!(text)),
        _ if text.is_empty() => out.write_all(b"null"),
        Value::Text(_) | Value::Day(_) | Value::Moment(_) => Ok(serde_json::to_writer(out, &text)?),
        _ => out.write_all(text.as_bytes()),
    }
}

/// Returns the key for the odd cells of each field, as a JSON string. It is their column in Parquet.
pub(super) fn odd_keys(fields: &[Field]) -> Vec<String> {
    let columns = typed_columns(fields);
    let key = |(index, field): (usize, &Field)| {
        let companion = columns.iter().find(|column| column.index == index && column.is_companion);
        let name = companion
            .map_or_else(|| format!("{}__text", field.key()), |column| column.name.clone());
        json!(name).to_string()
    };
    fields.iter().enumerate().map(key).collect()
}

/// Writes a batch with these fields as a JSON list of objects, whose values have their columns' types.
#[doc(hidden)]
pub fn write_typed_json(batch: &Batch, fields: &[Field], out: &mut impl Write) -> io::Result<()> {
    let keys: Vec<_> =
        fields.iter().map(|field| json!(field.key()).to_string()).zip(odd_keys(fields)).collect();

    out.write_all(b"[")?;
    for row in 0..batch.table().rows() {
        out.write_all(if row > 0 { b",\n{" } else { b"{" })?;
        let cells = fields.iter().zip(&keys).zip(batch.table().row(row));
        for (index, ((field, (key, odd_key)), cell)) in cells.enumerate() {
            write!(out, "{}{key}:", if index > 0 { "," } else { "" })?;
            write_member_value(field, cell, odd_key, out)?;
        }
        out.write_all(b"}")?;
    }
    out.write_all(b"]\n")
}
