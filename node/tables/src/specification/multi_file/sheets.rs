//! Chooses the sheets of each file that belong in a multi-file table.
//!
//! Invariant: every file that has a table contributes one, since its publisher calls it a part.

use serde::{Deserialize, Serialize};

use super::SignedTable;
use super::names::{ColumnNames, Matcher};
use crate::schema::TableSchema;
use crate::text::kind::Kind;

/// The role of one table of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Sheet<T> {
    /// Its rows are included.
    Part(T),
    /// It is left out because its columns have other names, but it has the shape of a part.
    Doubtful,
    /// It is another kind of table, such as notes or a code list.
    Other,
}

impl<T> Sheet<T> {
    /// Returns its content, if it is included.
    pub const fn part(&self) -> Option<&T> {
        if let Self::Part(part) = self { Some(part) } else { None }
    }

    pub(super) fn map<U>(self, convert: impl FnOnce(T) -> U) -> Sheet<U> {
        match self {
            Self::Part(part) => Sheet::Part(convert(part)),
            Self::Doubtful => Sheet::Doubtful,
            Self::Other => Sheet::Other,
        }
    }
}

pub(super) fn choose<'a>(
    files: &'a [Vec<SignedTable>],
    renamed: &'a [(String, String)],
) -> Vec<Vec<Sheet<&'a SignedTable>>> {
    let matcher = Matcher::new(files.iter().flatten(), renamed);
    let column_names =
        |table: &'a SignedTable| ColumnNames::new(matcher.wanted_names(&table.schema));

    // A file with only one table shows best what a part looks like.
    let has_plain_file = files.iter().any(|file| file.len() == 1);
    let model_files = files.iter().filter(|file| file.len() == 1 || !has_plain_file);
    let mut models: Vec<_> =
        model_files.filter_map(|file| file.first()).map(column_names).collect();
    models.dedup();

    let sheets_of = |file: &'a Vec<SignedTable>| {
        let tables: Vec<_> = file.iter().map(|table| (table, column_names(table))).collect();
        classify_sheets(&tables, &models)
    };
    files.iter().map(sheets_of).collect()
}

/// Gives each table of one file its role. `models` are the columns of typical parts.
fn classify_sheets<'a>(
    tables: &[(&'a SignedTable, ColumnNames)],
    models: &[ColumnNames],
) -> Vec<Sheet<&'a SignedTable>> {
    let fits_model = |columns: &ColumnNames| models.iter().any(|model| are_alike(model, columns));
    let first_fitting = tables.iter().find(|(_, columns)| fits_model(columns));
    let Some((main_table, main_columns)) = first_fitting.or(tables.first()) else {
        return Vec::new();
    };

    let sheets = tables.iter().map(|(table, columns)| {
        let is_like_main = columns == main_columns || are_alike(columns, main_columns);
        if is_like_main || fits_model(columns) {
            Sheet::Part(*table)
        } else if has_like_shape(&table.schema, &main_table.schema) {
            Sheet::Doubtful
        } else {
            Sheet::Other
        }
    });
    sheets.collect()
}

fn are_alike(one: &ColumnNames, other: &ColumnNames) -> bool {
    one.percent_shared(other) > 50
}

/// Returns whether a table is about as wide as a part, and has dates and numbers if that does.
fn has_like_shape(table: &TableSchema, part: &TableSchema) -> bool {
    let has =
        |schema: &TableSchema, kind| schema.columns.iter().any(|column| column.kind == Some(kind));
    4 * table.columns.len() >= 3 * part.columns.len()
        && [Kind::Date, Kind::Number].into_iter().all(|kind| has(table, kind) || !has(part, kind))
}
