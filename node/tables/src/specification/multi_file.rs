//! The columns of a multi-file table, which are derived from the schemas of its files.
//!
//! [`Layout::of`] matches the files' columns by name and gives each a type. An [`Alignment`] then
//! rewrites one table's numbers and dates in one notation, and
//! [`combine_files`](crate::combine::PartList::combine_files) merges the results.
//!
//! Invariants:
//! - The same schemas in the same order give the same layout on every node.
//! - A column keeps the name that it has in the first file, so a new file breaks no query.
//! - An alignment has only its own table's columns, so a new column changes no other alignment.

mod align;
mod names;
mod sheets;

use std::collections::BTreeSet;

pub use self::align::Alignment;
use self::names::Matcher;
pub use self::names::{ColumnNames, column_key, is_same_column, name_in_table};
pub use self::sheets::Sheet;
use super::{Definition, Term};
use crate::model::column::Column;
use crate::model::table::Table;
use crate::schema::{ColumnSchema, Meaning, Status, TableSchema};
use crate::text::kind::Kind;

/// One table of a file, as its publisher has signed it.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct SignedTable {
    schema: TableSchema,
    rows: u64,
}

impl SignedTable {
    /// Describes a table. Its rows weigh its types against those of other files.
    pub const fn new(schema: TableSchema, rows: u64) -> Self {
        Self { schema, rows }
    }
}

/// The columns of a multi-file table, and how each file supplies them.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Layout {
    /// All columns, in the order in which they first occur.
    pub definition: Definition,
    /// For each file, what becomes of each of its tables.
    pub files: Vec<Vec<Sheet<Alignment>>>,
    /// The last confirmed schema, or else the last one. It gives the status and the chart.
    leading: TableSchema,
}

/// A column in one of the tables.
#[derive(Clone, Copy)]
struct Occurrence<'a> {
    table: &'a SignedTable,
    column: &'a ColumnSchema,
}

impl Layout {
    /// Derives the layout of some files, the oldest first. `renamed` has the name of a column in
    /// some files, and its name in the table.
    pub fn of(files: &[Vec<SignedTable>], renamed: &[(String, String)]) -> Self {
        let sheets = sheets::choose(files, renamed);
        let parts = || sheets.iter().flatten().filter_map(Sheet::part).copied();

        let mut matcher = Matcher::new(parts(), renamed);
        let columns_by_part: Vec<_> = parts().map(|table| matcher.add(table)).collect();
        let terms: Vec<Term> =
            matcher.columns().map(|(name, occurrences)| merged_term(name, occurrences)).collect();

        // The sheets are visited in the same order as `parts`.
        let mut columns_by_part = columns_by_part.into_iter();
        let mut align_next =
            |_| Alignment::new(&terms, &columns_by_part.next().unwrap_or_default());
        let files = sheets
            .iter()
            .map(|file| file.iter().map(|sheet| sheet.map(&mut align_next)).collect())
            .collect();

        let leading_table = parts().max_by_key(|table| authority(table));
        let chart_title = leading_table.and_then(|table| chart_title(table, parts()));
        let leading_schema = leading_table.map_or_default(|table| matcher.with_table_names(table));
        Self {
            definition: Definition { columns: terms, ..Definition::default() },
            files,
            leading: TableSchema { chart_title, ..leading_schema },
        }
    }

    /// Returns everything but the cells that the merged table depends on.
    pub fn encode(&self) -> Vec<u8> {
        serde_json::to_vec(&(&self.definition, &self.files, &self.leading))
            .expect("texts and numbers can be written as JSON")
    }

    /// Returns the table without rows.
    pub(crate) fn blank(&self) -> Table {
        let columns: Vec<Column> =
            self.definition.columns.iter().map(super::conform::blank).collect();
        Table {
            columns,
            status: self.leading.status,
            chart: self.leading.chart.clone(),
            chart_title: self.leading.chart_title.clone(),
            ..Table::empty()
        }
    }
}

/// Returns the title of the table's chart. A title that names a period describes only its own file,
/// unless several files have it. A new file does not inherit such a title, so the earlier files give it.
fn chart_title<'a>(
    leading: &SignedTable,
    parts: impl Iterator<Item = &'a SignedTable>,
) -> Option<String> {
    if leading.schema.chart_title.is_some() && !leading.schema.has_dated_title() {
        return leading.schema.chart_title.clone();
    }

    // A title that names a period describes only its own file, unless several files share it.
    let dated_titles: Vec<_> = parts
        .map(|part| &part.schema)
        .filter(|schema| schema.has_dated_title() && schema.chart == leading.schema.chart)
        .map(|schema| &schema.chart_title)
        .collect();
    let (&first, others) = dated_titles.split_first()?;
    let is_shared = !others.is_empty() && others.iter().all(|title| *title == first);
    if is_shared { first.clone() } else { None }
}

/// Ranks schemas by who answers for them. Among equals, `max_by_key` takes the last.
const fn authority(table: &SignedTable) -> u8 {
    match table.schema.status {
        Status::Confirmed => 2,
        Status::Declared => 1,
        Status::Inferred => 0,
    }
}

/// Describes a column of the table from its occurrences in the files.
fn merged_term(name: &str, occurrences: &[Occurrence<'_>]) -> Term {
    // Where the files differ, the one with the most authority wins, and then the latest.
    let mut by_authority = occurrences.to_vec();
    by_authority.sort_by_key(|occurrence| authority(occurrence.table));
    let columns = || by_authority.iter().rev().map(|occurrence| occurrence.column);

    let kind = common_kind(occurrences);
    let column_of_kind = columns().find(|column| column.kind == Some(kind));
    let meaning = column_of_kind.map_or_default(|column| column.meaning.clone());
    let totals: BTreeSet<_> =
        columns().flat_map(|column| &column.meaning.totals).cloned().collect();
    Term {
        name: name.to_owned(),
        title: columns().find_map(|column| column.title.clone()),
        description: columns().find_map(|column| column.description.clone()),
        kind,
        unit: columns().find_map(|column| column.unit.clone().filter(|unit| !unit.is_empty())),
        meaning: Meaning {
            totals: Vec::from_iter(totals),
            crs: columns().find_map(|column| column.meaning.crs.clone()),
            // Each file's convention has been applied to its cells.
            convention: None,
            ..meaning
        },
        decimal_comma: unanimous(columns().filter_map(|column| column.decimal_comma)),
        month_first: unanimous(columns().filter_map(|column| column.month_first)),
        ..Term::default()
    }
}

/// Returns the type that most rows have. If any file's type is confirmed, only those count.
fn common_kind(occurrences: &[Occurrence<'_>]) -> Kind {
    let is_confirmed =
        |occurrence: &Occurrence<'_>| occurrence.table.schema.status == Status::Confirmed;
    let mut typed: Vec<_> =
        occurrences.iter().copied().filter(|occurrence| occurrence.column.kind.is_some()).collect();
    if typed.iter().any(is_confirmed) {
        typed.retain(is_confirmed);
    }
    let rows_with = |kind: Kind| {
        let of_kind = typed.iter().filter(|occurrence| occurrence.column.kind == Some(kind));
        of_kind.map(|occurrence| occurrence.table.rows.max(1)).fold(0, u64::saturating_add)
    };

    let kinds = typed.iter().filter_map(|occurrence| occurrence.column.kind);
    match kinds.max_by_key(|kind| (rows_with(*kind), kind.has_ranks())) {
        // Codes look like numbers in a month in which none begins with a zero.
        Some(Kind::Number) if rows_with(Kind::Code) > 0 => Kind::Code,
        kind => kind.unwrap_or(Kind::Text),
    }
}

fn unanimous(mut votes: impl Iterator<Item = bool>) -> Option<bool> {
    let first = votes.next()?;
    votes.all(|vote| vote == first).then_some(first)
}
