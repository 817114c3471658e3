//! Turns the fields of nested objects into columns, such as `plats.adress`.
//!
//! Invariant: no value is lost. An array, a geometry and an object that is keyed by ids stay in one cell.

use std::borrow::Cow;
use std::collections::{HashMap, HashSet};

use serde_json::value::RawValue;

use crate::limits::COLUMNS_MAX;
use crate::read::json::nested::{Field, NestedFields};
use crate::read::json::raw::Members;

#[derive(Default)]
pub(super) struct Flattener {
    fields: NestedFields,
    /// Whether the objects at each path become columns. The first page that has them decides.
    is_split: HashMap<String, bool>,
}

impl Flattener {
    /// Examines a row. A whole page is examined before its first row is flattened.
    pub(super) fn learn(&mut self, row: &Members<'_>) {
        self.fields.add_row(row);
    }

    /// Returns whether any object has become columns.
    pub(super) fn has_split(&self) -> bool {
        self.is_split.values().any(|is_split| *is_split)
    }

    pub(super) fn flatten<'a>(&mut self, row: Members<'a>) -> Members<'a> {
        let mut cells = Vec::new();
        for (name, value) in &row.entries {
            let field = self.fields.column(name);
            add_cells(name.clone(), value, field, &mut self.is_split, &mut cells);
        }

        // A column may already have the name that a nested field would get.
        let names: HashSet<&str> = cells.iter().map(|(name, _)| &**name).collect();
        if names.len() < cells.len() { row } else { Members { entries: cells } }
    }
}

fn add_cells<'a>(
    path: Cow<'a, str>,
    value: &'a RawValue,
    field: Option<&Field>,
    is_split: &mut HashMap<String, bool>,
    cells: &mut Vec<(Cow<'a, str>, &'a RawValue)>,
) {
    let object = Members::of(value);
    let is_new = !is_split.contains_key(&*path) && is_split.len() < COLUMNS_MAX;
    // Whether a path is split is decided once, so that all later rows get the same columns.
    if let Some(field) = field
        && is_new
        && field.has_fields()
    {
        is_split.insert(path.to_string(), field.is_record());
    }

    let splits = is_split.get(&*path) == Some(&true);
    if !splits {
        cells.push((path, value));
    } else if let Some(object) = object {
        for (key, inner) in object.entries.iter().filter(|(key, _)| !key.contains("@odata.")) {
            let child = field.and_then(|field| field.child(key));
            add_cells(format!("{path}.{key}").into(), inner, child, is_split, cells);
        }
    } else if value.get() != "null" {
        // A value that is no object keeps a column of its own.
        cells.push((path, value));
    }
}
