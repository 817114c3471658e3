//! Lists the values of new and sparse text columns, where a stray comment is easily overlooked.
//!
//! Invariant: if a list omits values or columns, the page states that.

use dela_tables::{Comparison, Field, Filter, Kind, Query, QueryError, Request, TableFile};
use maud::{Html, html};

use super::form::Form;
use super::view::View;
use crate::admin::waiting::WaitingFile;
use crate::components::text::shorten;
use crate::i18n::{general, review as msg};
use crate::public::table::{number, truncate};

/// How many columns, and how many values of each, are listed. More are better read as rows.
const COLUMNS_SHOWN: usize = 12;
const VALUES_SHOWN: usize = 8;

/// The most characters of a listed value.
const VALUE_CHARS_MAX: usize = 60;

/// A text column that is new or mostly empty.
struct Notable<'a> {
    /// Its position in the table.
    index: usize,
    field: &'a Field,
    is_new: bool,
    /// How many rows have a value.
    filled: usize,
}

/// Returns the query for the rows that have a value in a column.
pub(super) fn rows_with_value(field: &Field) -> Query {
    let column = field.key().to_owned();
    let comparison = Comparison::IsNotNull;
    Query { filters: vec![Filter { column, comparison, value: String::new() }], ..Query::default() }
}

/// Finds the notable columns of the file's table with this index, the new ones first.
fn notable_columns<'a>(
    file: &WaitingFile,
    index: usize,
    table: &'a TableFile,
) -> Result<Vec<Notable<'a>>, QueryError> {
    let difference = if index == 0 { file.read.difference.as_ref() } else { None };
    let added = difference.map_or(&[][..], |difference| &difference.columns_added);
    let fields = table.fields().iter().enumerate();
    let mut columns = Vec::new();
    for (index, field) in fields.filter(|(_, field)| field.column().kind() == Kind::Text) {
        let is_new = added.iter().any(|name| name == field.key() || name == field.column().name());
        let filled = table.run(&Request::from(rows_with_value(field)))?.total();
        let is_sparse = filled * 2 < table.rows();
        if filled > 0 && (is_new || is_sparse) {
            columns.push(Notable { index, field, is_new, filled });
        }
    }
    columns.sort_by_key(|column| !column.is_new);
    Ok(columns)
}

/// Lists the values of the notable columns in all tables of a file. Reads the disk.
pub(super) fn list(form: &Form<'_>) -> Html {
    let Ok((lists, further_columns)) = value_lists(form) else {
        return html! { p.warning { (form.text(msg::ROWS_UNREADABLE)) } };
    };
    html! {
        @if !lists.is_empty() { section.notable {
            h2 { (form.text(msg::NOTABLE)) }
            p.hint { (form.text(msg::NOTABLE_LEAD)) }
            @for column in lists { (column) }
            @if further_columns > 0 { p.warning { (form.text(msg::MORE_SUCH_COLUMNS)) " " (number(form.ui.frame, further_columns)) } }
        } }
    }
}

/// Returns the lists of the first columns, and the number of further columns.
fn value_lists(form: &Form<'_>) -> Result<(Vec<Html>, usize), QueryError> {
    let frame = form.ui.frame;
    let file = form.file;

    let mut lists = Vec::new();
    let mut further_columns = 0;
    for (position, sheet) in form.sheets.iter().enumerate() {
        let Some(index) = sheet.table else { continue };
        let Some(table) = file.read.table_file(index)? else { continue };
        for column in notable_columns(file, index, &table)? {
            if lists.len() == COLUMNS_SHOWN {
                further_columns += 1;
                continue;
            }

            let mut values = table.values(column.field.key(), VALUES_SHOWN)?;
            let is_partial = values.len() < column.field.distinct();
            values.retain(|value| !value.trim().is_empty());
            let from = sheet
                .columns
                .iter()
                .position(|source_column| source_column.place == Some(column.index));
            let view = View {
                filled: Some(column.index),
                from: from.unwrap_or_default(),
                ..View::of_sheet(position)
            };
            let name = truncate(column.field.key());

            lists.push(html! {
                p {
                    @if form.sheets.len() > 1 { (sheet.label(position)) ": " }
                    strong { (name) } " "
                    @if column.is_new { span.tag { (frame.text(msg::NEW_COLUMN)) } " " }
                    span.quiet {
                        (frame.text(msg::ROWS_WITH_VALUE)) " " (number(frame, column.filled)) " "
                        (frame.text(general::OF)) " " (number(frame, table.rows()))
                    }
                    " " (form.link(view, &html! { (frame.text(msg::SHOW_ROWS)) span.hidden { " " (name) } }))
                }
                ul {
                    @for value in &values { li { (shorten(value, VALUE_CHARS_MAX)) } }
                    @if is_partial { li.quiet { (frame.text(msg::MORE_VALUES)) } }
                }
            });
        }
    }
    Ok((lists, further_columns))
}
