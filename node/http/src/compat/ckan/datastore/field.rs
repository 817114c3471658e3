//! The fields of a datastore table: its columns, and the row number `_id`.
//!
//! Invariant: a file that has its own column named `_id` has no row number field.

use dela_tables::{Column, Kind, QueryError, Table};
use serde_json::{Value, json};

use crate::ckan_query::failure::Failure;
use crate::error::ApiError;
use crate::request::shown;

/// The name of the row number.
pub(super) const ID: &str = "_id";

/// The most column names that an error lists.
const LISTED_MAX: usize = 30;

/// A field of a table.
#[derive(Debug, Clone, Copy)]
pub(super) enum Field<'t> {
    Id,
    Column(&'t Column),
}

impl<'t> Field<'t> {
    /// Finds a field by name.
    pub(super) fn find(table: &'t Table, name: &str) -> Option<Self> {
        table.column(name).map(Self::Column).or((name == ID).then_some(Self::Id))
    }

    /// Returns the name, which no other field of the table has.
    pub(super) fn name(self) -> &'t str {
        match self {
            Self::Id => ID,
            Self::Column(column) => column.key(),
        }
    }

    /// Returns the entry for `fields`. Dates are returned as the file has them, and so are text.
    pub(super) fn describe(self) -> Value {
        let kind = match self {
            Self::Id => "int",
            Self::Column(column) if column.kind() == Kind::Number => "numeric",
            Self::Column(_) => "text",
        };
        json!({ "id": self.name(), "type": kind })
    }
}

/// Returns the `_id` of the row with this index.
pub(super) fn id_of(row: u32) -> i64 {
    i64::from(row) + 1
}

/// Returns the error for a name in `parameter` that is not a field.
pub(super) fn unknown(parameter: &'static str, table: &Table, name: &str) -> Failure {
    let names = table.columns().iter().take(LISTED_MAX).map(|column| shown(column.key()));
    let names: Vec<String> = names.collect();
    let why = format!("Unknown field: {}; the fields include {}", shown(name), names.join(", "));
    Failure::Validation(parameter, why)
}

/// Returns the error for a query in `parameter` that the table rejects, or that cannot be read.
pub(super) fn rejected(parameter: &'static str, error: impl Into<QueryError>) -> Failure {
    match error.into() {
        QueryError::Refused(refusal) => {
            let hint = refusal.hint.map_or_default(|hint| format!("; {hint}"));
            Failure::Validation(parameter, format!("{}{hint}", refusal.message))
        }
        other => ApiError::from(other).into(),
    }
}
