//! Declares the types of an API's columns, from its description and from its JSON numbers and strings.
//!
//! Invariant: a type is declared only where inference would contradict the server. Codes and dates
//! in columns of strings therefore stay codes and dates.

use std::collections::HashMap;

use serde_json::value::RawValue;

use super::fields::{FieldType, Fields};
use super::{Api, Collected, FileFormat};
use crate::limits::COLUMNS_MAX;
use crate::model::column::Heading;
use crate::model::infer::{Doubt, Evidence, Origin, Stated, Tally};
use crate::read::json::raw;
use crate::schema::ColumnSchema;
use crate::text::kind::Kind;
use crate::text::sentence::is_blank;

pub(super) struct Notations {
    pub(super) fields: Fields,
    /// The type of strings that no description covers. Only OData's are known to be text, because
    /// other APIs also serve untyped files.
    default_type: FieldType,
    /// The columns in the order of their first cells, with one more than a table can have at most.
    names: Vec<String>,
    columns: HashMap<String, ColumnNotation>,
}

#[derive(Default)]
struct ColumnNotation {
    has_numbers: bool,
    /// Whether it has decimal numbers that are sent as strings.
    has_quoted_decimals: bool,
    /// The cells that are stated to be text.
    texts: Tally,
}

impl Notations {
    pub(super) fn new(api: Api) -> Self {
        Self {
            fields: Fields::new(),
            default_type: if api == Api::OData { FieldType::Text } else { FieldType::Other },
            names: Vec::new(),
            columns: HashMap::new(),
        }
    }

    pub(super) fn field_type(&self, name: &str) -> FieldType {
        self.fields.get(name).copied().unwrap_or(self.default_type)
    }

    pub(super) fn add_column(&mut self, name: &str) {
        if !self.columns.contains_key(name) && self.names.len() <= COLUMNS_MAX {
            self.names.push(name.to_owned());
            self.columns.insert(name.to_owned(), ColumnNotation::default());
        }
    }

    pub(super) fn add(&mut self, name: &str, value: &RawValue) {
        self.add_column(name);
        let stated = self.field_type(name);
        let Some(column) = self.columns.get_mut(name) else { return };
        let is_number = || value.get().trim_matches('"').parse().is_ok_and(f64::is_finite);
        if !raw::is_string(value) {
            column.has_numbers = column.has_numbers || is_number();
        } else if stated == FieldType::Text {
            column.texts.add(&raw::text(value), None, 1);
        } else if stated == FieldType::Number && !column.has_quoted_decimals {
            column.has_quoted_decimals = value.get().contains('.') && is_number();
        }
    }

    /// Adds the known types to a table.
    pub(super) fn declare(&self, mut table: Collected) -> Collected {
        let is_csv = table.format == Some(FileFormat::Csv);
        let names = if is_csv { &table.columns } else { &self.names };
        let declared: Vec<_> = names.iter().map(|name| self.describe(name)).collect();
        // JSON shows its own numbers.
        let is_needed = is_csv
            || declared.iter().any(|column| column.kind.is_some())
            || self.columns.values().any(|column| column.has_quoted_decimals);
        let can_be_schema = names.len() <= COLUMNS_MAX && !names.iter().any(|name| is_blank(name));
        if is_needed && can_be_schema {
            table.declared = declared;
        }
        table
    }

    fn describe(&self, name: &str) -> ColumnSchema {
        let mut schema = ColumnSchema { name: name.to_owned(), ..ColumnSchema::default() };
        let Some(column) = self.columns.get(name) else { return schema };
        if column.has_numbers || column.has_quoted_decimals {
            schema.decimal_comma = Some(false);
        } else if looks_like_numbers(name, &column.texts) {
            schema.kind = Some(Kind::Text);
        }
        schema
    }
}

fn looks_like_numbers(name: &str, cells: &Tally) -> bool {
    let heading = Heading { name: name.to_owned(), ..Heading::default() };
    let typing =
        cells.infer(&heading, Evidence::default().clues(Origin::PointText), Stated::default());
    typing.kind == Kind::Number || typing.notation.doubt == Some(Doubt::AmbiguousNumber)
}
