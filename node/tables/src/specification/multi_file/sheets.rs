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
    let names = |table: &'a SignedTable| ColumnNames::new(matcher.wanted_names(&table.schema));
    let are_alike = |one: &ColumnNames, other: &ColumnNames| one.percent_shared(other) > 50;

    // A file with only one table shows best what a part looks like.
    let has_plain_file = files.iter().any(|file| file.len() == 1);
    let models = files.iter().filter(|file| file.len() == 1 || !has_plain_file);
    let mut models: Vec<_> = models.filter_map(|file| file.first()).map(names).collect();
    models.dedup();

    let sheets_of = |file: &'a Vec<SignedTable>| {
        let tables: Vec<_> = file.iter().zip(file.iter().map(names)).collect();
        let fits = |columns: &ColumnNames| models.iter().any(|model| are_alike(model, columns));
        let Some((main, main_columns)) =
            tables.iter().find(|(_, columns)| fits(columns)).or(tables.first())
        else {
            return Vec::new();
        };
        let sheets = tables.iter().map(|(table, columns)| {
            if columns == main_columns || are_alike(columns, main_columns) || fits(columns) {
                Sheet::Part(*table)
            } else if has_like_shape(&table.schema, &main.schema) {
                Sheet::Doubtful
            } else {
                Sheet::Other
            }
        });
        sheets.collect()
    };
    files.iter().map(sheets_of).collect()
}

/// Returns whether a table is about as wide as a part, and has dates and numbers if that does.
fn has_like_shape(table: &TableSchema, part: &TableSchema) -> bool {
    let has =
        |schema: &TableSchema, kind| schema.columns.iter().any(|column| column.kind == Some(kind));
    4 * table.columns.len() >= 3 * part.columns.len()
        && [Kind::Date, Kind::Number].into_iter().all(|kind| has(table, kind) || !has(part, kind))
}
