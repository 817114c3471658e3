//! Writes a table's schema as a Table Schema.
//!
//! Invariant: a field gets a standard type only if every cell of the plain CSV export is valid for
//! it, missing, or marked as odd. Otherwise it is a string with a `dela:kind`.

use std::borrow::Cow;
use std::collections::{BTreeSet, HashSet};

use serde_json::{Map, Value, json};

use super::extension::{self, properties};
use super::{dates, field};
use crate::model::column::{Column, Values};
use crate::model::infer::Doubt;
use crate::model::table::Table;
use crate::schema::{ColumnSchema, TableSchema};
use crate::store::scan::Cells;
use crate::store::{QueryError, TableFile};
use crate::text::kind::Kind;
use crate::text::number;
use crate::text::sentence::trim;

/// Returns a Table Schema that validates the table as [`Csv::Comma`](crate::Csv::Comma) writes it.
///
/// [`import`](super::import) reads it back. A column with two plausible readings has the type
/// `any`, which leaves it unsettled.
pub fn export(table: &Table) -> Value {
    document(&table.schema(), table.columns().iter().map(Cow::Borrowed))
}

/// Returns the same Table Schema as [`export`] for a stored table, without loading it.
pub fn export_stored(file: &TableFile) -> Result<Value, QueryError> {
    let scan = file.scan();
    let written = document(
        file.schema(),
        scan.columns().map(|cells| Cow::Owned(representative_values(cells))),
    );
    scan.finish(Ok(written))
}

fn document<'a>(schema: &TableSchema, columns: impl Iterator<Item = Cow<'a, Column>>) -> Value {
    let mut written = extension::write_table(schema);
    let fields = columns.zip(&schema.columns).map(|(column, one)| field(&column, one.clone()));
    written.insert("fields".to_owned(), fields.collect());
    written.extend(properties([("primaryKey", json!(schema.primary_key))]));
    written.into()
}

/// Returns a column without rows, with enough of its values to describe them all: the first ones,
/// then one of each shape. Values have the same shape if they differ only in their digits.
fn representative_values(cells: Cells<'_>) -> Column {
    const ALL_BELOW: u32 = 64 * 1024;
    const BYTES_MAX: usize = 8 * 1024 * 1024;

    let column = cells.column;
    let mut values = Values::default();
    let mut codes = Vec::new();
    let mut shapes = HashSet::with_hasher(foldhash::fast::RandomState::default());
    let mut shape = Vec::new();

    // The values of a plain text column do not affect its description.
    let depends_on_values = column.kind.has_ranks() || column.notation.doubt.is_some();
    let codes_to_read = if depends_on_values { cells.len() } else { 0 };
    cells.each(0..codes_to_read, |code, text| {
        shape.clear();
        shape.extend(text.bytes().map(|byte| if byte.is_ascii_digit() { b'9' } else { byte }));

        let is_missing_marker = code >= column.odd_codes().end;
        let is_needed = code < ALL_BELOW || is_missing_marker || !shapes.contains(&shape);
        if is_needed && !column.odd_codes().contains(&code) && values.text.len() < BYTES_MAX {
            shapes.insert(shape.clone());
            values.add(text);
            codes.push(code);
        }
    });
    column.with_cells(values, Vec::new(), column.count_classes(&codes))
}

fn field(column: &Column, mut schema: ColumnSchema) -> Map<String, Value> {
    // Missing and odd values are last in the dictionary.
    let values: Vec<&str> = column.different().take(column.ranked as usize).collect();
    let standard = match schema.kind {
        None => Some(properties([("type", json!("any"))])),
        Some(Kind::Text) => Some(properties([("type", json!("string"))])),
        Some(Kind::Number) => describe_numbers(column, &values),
        Some(Kind::Date) => describe_dates(&values, column.writing.month_first),
        Some(Kind::Boolean) => Some(describe_booleans(&values)),
        // Well-known text has no standard type, and `geojson` rejects shapes that a map can draw.
        Some(Kind::Code | Kind::Geometry) => None,
    };

    let mut written = properties([
        ("name", json!(schema.name)),
        ("title", json!(schema.title)),
        ("description", json!(schema.description)),
        ("type", json!("string")),
        ("missingValues", json!(missing_values(column, &schema))),
    ]);

    // Nothing is stated twice, so that an edit leaves no contradiction behind.
    if let Some(standard) = standard {
        schema.kind = None;
        if standard.contains_key("decimalChar") {
            schema.decimal_comma = None;
        }
        let format = standard.get("format").and_then(Value::as_str);
        if format.and_then(dates::month_first).is_some() {
            schema.month_first = None;
        }
        written.extend(standard);
    }

    written.extend(extension::write_column(&schema));
    written.extend(extension::write_ambiguous_mark(ambiguous_mark(column, &values)));
    written
}

/// Lists the texts that stand for a missing value in the export, unless only empty cells do.
fn missing_values(column: &Column, schema: &ColumnSchema) -> Vec<String> {
    let declared = schema.missing_values.iter().map(String::as_str);
    let found = if column.kind().has_ranks() { column.missing_markers() } else { Vec::new() };
    // Some readers skip the spaces after a delimiter.
    let all = declared.chain(found).flat_map(|value| [value, value.trim_start()]);
    let mut seen = BTreeSet::new();
    let values: Vec<String> = [""]
        .into_iter()
        .chain(all)
        .filter(|value| seen.insert(*value))
        .map(str::to_owned)
        .collect();
    if values.len() > 1 { values } else { Vec::new() }
}

/// Returns whether the ambiguous numbers of a column have a comma, if they have only one mark.
fn ambiguous_mark(column: &Column, values: &[&str]) -> Option<bool> {
    if column.notation.doubt != Some(Doubt::AmbiguousNumber) {
        return None;
    }
    let has = |mark| values.iter().any(|value| value.contains(mark) && number::is_number(value));
    let has_comma = has(',');
    (has_comma != has('.')).then_some(has_comma)
}

/// Describes numbers. They are exported with a decimal point, but percentages are kept as written.
fn describe_numbers(column: &Column, values: &[&str]) -> Option<Map<String, Value>> {
    let plain = |value: &str| column.plain_number(value);
    if !column.notation.is_percent {
        let is_whole = |value: &&str| plain(value).is_some_and(|plain| !plain.contains(['.', 'e']));
        let is_integer = !values.is_empty() && values.iter().all(is_whole);
        return Some(properties([("type", json!(if is_integer { "integer" } else { "number" }))]));
    }
    let mark = if column.writing.decimal_comma { "," } else { "." };
    let has_only_decimal_mark = |value: &&str| {
        let digits = trim(value).trim_start_matches('+').trim_end_matches('%').trim_end();
        plain(value).is_some_and(|plain| plain.replace('.', mark) == digits)
    };
    values.iter().all(has_only_decimal_mark).then(|| {
        properties([
            ("type", json!("number")),
            ("bareNumber", json!(false)),
            ("decimalChar", json!(column.writing.decimal_comma.then_some(mark))),
        ])
    })
}

/// Describes dates, if all have the same pattern.
fn describe_dates(values: &[&str], month_first: bool) -> Option<Map<String, Value>> {
    let first = values.first()?;
    if values.iter().copied().all(dates::is_year_month) {
        return Some(properties([("type", json!("yearmonth"))]));
    }
    let pattern = dates::pattern_of(first, month_first)?;
    let has_pattern =
        |value: &&str| dates::pattern_of(value, month_first).as_ref() == Some(&pattern);
    if !values.iter().all(has_pattern) {
        return None;
    }

    let type_name = if pattern.contains("%H") { "datetime" } else { "date" };
    Some(properties([("type", json!(type_name)), ("format", json!(pattern))]))
}

fn describe_booleans(values: &[&str]) -> Map<String, Value> {
    let words = values.iter().flat_map(|value| [*value, value.trim_start()]);
    let (yes, no): (BTreeSet<&str>, BTreeSet<&str>) =
        words.partition(|word| field::boolean(word) == Some(true));
    properties([("type", json!("boolean")), ("trueValues", json!(yes)), ("falseValues", json!(no))])
}
