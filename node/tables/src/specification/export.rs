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
    let (standard, format) = match (term.kind, term.format) {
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
    };

    let column = ColumnSchema {
        name: term.name.clone(),
        kind: Some(term.kind).filter(|kind| standard == "string" && *kind != Kind::Text),
        unit: term.unit.clone(),
        decimal_comma: term.decimal_comma,
        month_first: term.month_first,
        meaning: term.meaning.clone(),
        ..ColumnSchema::default()
    };

    let typed = |text: &String| {
        let is_json = matches!(term.kind, Kind::Number | Kind::Boolean);
        if is_json && let Ok(value) = serde_json::from_str::<Value>(text) {
            value
        } else {
            json!(text)
        }
    };
    let limits = &term.constraints;
    let bound = |limit: &Option<String>| json!(limit.as_ref().map(typed));
    let constraints = properties([
        ("required", json!(term.is_required.then_some(true))),
        ("enum", term.allowed.iter().map(typed).collect()),
        ("minimum", bound(&limits.minimum)),
        ("maximum", bound(&limits.maximum)),
        ("exclusiveMinimum", bound(&limits.exclusive_minimum)),
        ("exclusiveMaximum", bound(&limits.exclusive_maximum)),
        ("minLength", json!(limits.min_length)),
        ("maxLength", json!(limits.max_length)),
        ("pattern", json!(limits.pattern)),
    ]);

    let missing: Vec<&str> = if term.missing_values.is_empty() {
        Vec::new()
    } else {
        [""].into_iter().chain(term.missing_values.iter().map(String::as_str)).collect()
    };

    let mut written = write_column(&column);
    written.remove("dela:header");
    written.extend(properties([
        ("name", json!(term.name)),
        ("title", json!(term.title)),
        ("description", json!(term.description)),
        ("type", json!(standard)),
        ("format", json!(format)),
        ("constraints", constraints.into()),
        ("missingValues", json!(missing)),
        (ALIASES, json!(term.aliases)),
        (VALUE_ALIASES, aliases(&term.value_aliases)),
    ]));
    written
}
