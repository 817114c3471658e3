//! Notes which columns of an API have JSON numbers and which have strings, since CSV cannot show it.

use std::collections::HashSet;

use serde_json::value::RawValue;

use super::{Api, Collected, FileFormat};
use crate::schema::ColumnSchema;
use crate::text::kind::Kind;
use crate::text::sentence::is_blank;

#[derive(Default)]
pub(super) struct Notations {
    numbers: HashSet<String>,
    /// The columns with strings such as `1.10`, which would be read as numbers.
    numeric_strings: HashSet<String>,
}

impl Notations {
    pub(super) fn add(&mut self, column: &str, value: &RawValue) {
        let bare = value.get().trim_matches('"');
        let is_string = bare.len() < value.get().len();
        let columns = if is_string { &mut self.numeric_strings } else { &mut self.numbers };
        if !columns.contains(column) && bare.parse().is_ok_and(f64::is_finite) {
            columns.insert(column.to_owned());
        }
    }

    /// Adds the known types to a table. Only OData's strings are known to be text, because other APIs
    /// also serve untyped files.
    pub(super) fn declare(&self, api: Api, mut table: Collected) -> Collected {
        let describe = |name: &String| {
            let has_numbers = self.numbers.contains(name);
            let is_text = api == Api::OData && !has_numbers && self.numeric_strings.contains(name);
            ColumnSchema {
                name: name.clone(),
                kind: is_text.then_some(Kind::Text),
                decimal_comma: has_numbers.then_some(false),
                ..ColumnSchema::default()
            }
        };
        if table.format == Some(FileFormat::Csv) && !table.columns.iter().any(|name| is_blank(name))
        {
            table.declared = table.columns.iter().map(describe).collect();
        }
        table
    }
}
