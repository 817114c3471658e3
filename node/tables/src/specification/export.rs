//! Writes a definition as a Table Schema.
//!
//! Invariant: importing the result gives the same columns, constraints and aliases.

use serde_json::{Map, Value, json};

use super::{Definition, Format, Term, ValueAliases};
use crate::exchange::{ALIASES, COORDINATES, VALUE_ALIASES, properties, write_column};
use crate::schema::ColumnSchema;
use crate::text::kind::Kind;

impl Definition {
    /// Returns a Table Schema for files that follow the specification.
    pub fn to_table_schema(&self) -> Value {
        let fields: Vec<Value> = self.columns.iter().map(|term| field(term).into()).collect();
        let mut schema = properties([
            ("fields", fields.into()),
            ("primaryKey", json!(self.key)),
            (VALUE_ALIASES, aliases(&self.value_aliases)),
        ]);
        // An empty list states that no columns are coordinates.
        let position = self.position.iter().flat_map(|(north, east)| [north, east]);
        schema.insert(COORDINATES.to_owned(), json!(position.collect::<Vec<_>>()));
        if !self.population.dataset.is_empty() {
            schema.insert(super::POPULATION.to_owned(), json!(self.population));
        }
        schema.into()
    }
}

fn aliases(aliases: &ValueAliases) -> Value {
    serde_json::to_value(aliases).unwrap_or_default()
}

fn field(term: &Term) -> Map<String, Value> {
    let (type_name, format) = standard_type(term);
    // Dela's own kind is stated only where `string` does not imply it.
    let needs_kind = type_name == "string" && term.kind != Kind::Text;
    let column = ColumnSchema {
        name: term.name.clone(),
        kind: needs_kind.then_some(term.kind),
        unit: term.unit.clone(),
        decimal_comma: term.decimal_comma,
        month_first: term.month_first,
        meaning: term.meaning.clone(),
        ..ColumnSchema::default()
    };

    // A stated list replaces the default one, so it must have the empty text too.
    let missing_values: Vec<&str> = if term.missing_values.is_empty() {
        Vec::new()
    } else {
        [""].into_iter().chain(term.missing_values.iter().map(String::as_str)).collect()
    };

    let mut field = write_column(&column);
    field.remove("dela:header");
    field.extend(properties([
        ("name", json!(term.name)),
        ("title", json!(term.title)),
        ("description", json!(term.description)),
        ("type", json!(type_name)),
        ("format", json!(format)),
        ("constraints", constraints(term).into()),
        ("missingValues", json!(missing_values)),
        (ALIASES, json!(term.aliases)),
        (VALUE_ALIASES, aliases(&term.value_aliases)),
    ]));
    field
}

/// Returns a term's type and format in Table Schema.
const fn standard_type(term: &Term) -> (&'static str, Option<&'static str>) {
    match (term.kind, term.format) {
        (Kind::Number, Format::Integer) => ("integer", None),
        (Kind::Number, _) => ("number", None),
        (Kind::Boolean, _) => ("boolean", None),
        (Kind::Date, Format::Day) => ("date", None),
        (Kind::Date, Format::Moment) => ("datetime", None),
        (Kind::Date, Format::Month) => ("yearmonth", None),
        (Kind::Code, Format::Integer) => ("string", Some("digits")),
        (_, Format::Point) => ("geopoint", None),
        (_, Format::Uri) => ("string", Some("uri")),
        (_, Format::Email) => ("string", Some("email")),
        (_, Format::Uuid) => ("string", Some("uuid")),
        _ => ("string", None),
    }
}

fn constraints(term: &Term) -> Map<String, Value> {
    let has_json_type = matches!(term.kind, Kind::Number | Kind::Boolean);
    let to_json = |text: &String| {
        if has_json_type && let Ok(value) = serde_json::from_str::<Value>(text) {
            value
        } else {
            json!(text)
        }
    };
    let bound = |limit: &Option<String>| json!(limit.as_ref().map(to_json));

    let limits = &term.constraints;
    properties([
        ("required", json!(term.is_required.then_some(true))),
        ("enum", term.allowed.iter().map(to_json).collect()),
        ("minimum", bound(&limits.minimum)),
        ("maximum", bound(&limits.maximum)),
        ("exclusiveMinimum", bound(&limits.exclusive_minimum)),
        ("exclusiveMaximum", bound(&limits.exclusive_maximum)),
        ("minLength", json!(limits.min_length)),
        ("maxLength", json!(limits.max_length)),
        ("pattern", json!(limits.pattern)),
    ])
}
