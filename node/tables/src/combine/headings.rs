//! Lists the columns of a combined table, and the origin of each one's cells.
//!
//! Invariant: every heading comes from the definition, and none from a part.

use super::Source;
use crate::model::column::{Column, Heading, Values};
use crate::model::table::Table;
use crate::schema::{ColumnRole, Meaning};
use crate::specification::{Definition, columns};
use crate::store::{QueryError, TableFile};
use crate::text::kind::Kind;

/// The origin of a column's cells.
#[derive(Clone, Copy)]
pub(super) enum Origin {
    /// The column of the specification that has this index in every part.
    Term(usize),
    /// A column that conforming has added to every part, at this index.
    Added(usize),
    /// One text for each part.
    Source(fn(&Source) -> &str),
    Duplicate,
}

/// Returns a part without rows, whose columns every part must have.
pub(super) fn blank_part(definition: &Definition) -> Result<Table, QueryError> {
    Ok(definition.conform(&TableFile::of(&Table::empty()))?.part)
}

/// Returns the combined table without its columns and rows.
pub(super) fn outline(title: &str, blank: &Table) -> Table {
    Table { title: Some(title.to_owned()), ..blank.with_columns(Vec::new(), 0) }
}

/// Returns whether a part has the names and types of the blank one.
pub(super) fn has_columns_of(part: &TableFile, blank: &Table) -> bool {
    let form = |column: &Column| (column.key.clone(), column.kind, column.writing);
    part.outline().columns.iter().map(form).eq(blank.columns.iter().map(form))
}

/// Returns the columns of the combined table, without cells.
pub(super) fn plan(definition: &Definition, blank: &Table) -> Vec<(Column, Origin)> {
    use ColumnRole::{Category, Code};

    let source = |name, description, role, text_of: fn(&Source) -> &str| {
        (heading(name, description, Kind::Text, role), Origin::Source(text_of))
    };
    let mut plan = vec![source(columns::PUBLISHER, "The dataset's publisher.", Category, |file| {
        &file.publisher
    })];

    // A part has the specification's columns first, and then those that conforming adds.
    let mut part_columns = blank.columns.iter().cloned().zip(0..);
    for (column, index) in part_columns.by_ref().take(definition.columns.len()) {
        plan.push((keep_units_apart(column), Origin::Term(index)));
    }

    plan.extend([
        source(columns::AGENCY, "The agency that shares the dataset.", Category, |file| {
            &file.agency
        }),
        source(columns::AGENCY_ID, "The id of the agency.", Code, |file| &file.agency_id),
        source(columns::DATASET, "The id of the dataset.", Code, |file| &file.dataset),
        source(columns::FILE, "The name of the file.", Code, |file| &file.file),
        source(columns::EDITION, "The hash of the file's edition.", Code, |file| &file.edition),
    ]);

    for (column, index) in part_columns {
        let is_deviations = column.key == columns::DEVIATIONS;
        plan.push((column, Origin::Added(index)));
        if is_deviations && !definition.key.is_empty() {
            let description = "Whether an earlier row of the publisher has the same key.";
            let duplicate = heading(columns::DUPLICATE, description, Kind::Boolean, Category);
            plan.push((duplicate, Origin::Duplicate));
        }
    }
    plan
}

/// Keeps the values of a column such as `currency` or `unit` apart in sums, unless the
/// specification states what the column means. Publishers differ in them more than rows do.
fn keep_units_apart(mut column: Column) -> Column {
    let is_unstated = *column.meaning() == Meaning::default();
    if is_unstated && (column.is_named_currency() || column.is_named_contents()) {
        column.heading.meaning.never_added = true;
    }
    column
}

pub(super) fn heading(name: &str, description: &str, kind: Kind, role: ColumnRole) -> Column {
    let heading = Heading {
        name: name.to_owned(),
        description: Some(description.to_owned()),
        meaning: Meaning { role: Some(role), ..Meaning::default() },
        ..Heading::default()
    };
    let column = Column::unsorted(heading, Values::default(), Vec::new(), false);
    Column { key: name.to_owned(), kind, ..column }
}
