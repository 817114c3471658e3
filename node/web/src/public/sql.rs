//! The SQL page: a query, its result, and its tables with their sources and columns.
//!
//! Invariant: a result is shown below its query, and below the statement that a visitor wrote it.

use dela_catalogue::calendar::Day;
use dela_core::sandbox::SqlFailure;
use dela_core::tables::OpenTable;
use dela_core::tables::sql::TABLES_MAX;
use dela_http::request::table::EDITION;
use dela_http::tables::sql::link;
use dela_http::url;
use dela_protocol::api::{SqlQuery, SqlSource};
use dela_tables::sql::{SqlError, identifier, typed_columns};
use dela_tables::{Request, ValueType};
use maud::{Html, html};

use super::dataset::files::rows;
use super::specification::names;
use super::table::sheet::TableView;
use super::table::{self, Contents, cut, filters, number};
use crate::components::layout::Frame;
use crate::i18n::{general, sql as msg};

pub(crate) const PATH: &str = "/sql";

/// The most columns that are listed for a table.
const COLUMNS_MAX: usize = 100;

/// The contents of the page.
pub(crate) struct Editor {
    pub(crate) query: SqlQuery,
    pub(crate) tables: Vec<(SqlSource, OpenTable)>,
    pub(crate) error: Option<SqlError>,
    pub(crate) result: Option<(TableView, Contents)>,
    /// The result of a search for more tables.
    pub(crate) found: Option<Vec<Candidate>>,
}

/// A table that can be added.
pub(crate) struct Candidate {
    title: String,
    detail: String,
    /// The parameters that add it.
    parameters: String,
}

impl Candidate {
    pub(crate) fn new(
        query: &SqlQuery,
        title: &str,
        detail: String,
        fields: &[(&str, &str)],
    ) -> Self {
        let name = table_name(query, title);
        let fields: Vec<_> =
            fields.iter().map(|(field, value)| (format!("{name}.{field}"), *value)).collect();
        Self {
            title: cut(title),
            detail,
            parameters: url::query(fields.iter().map(|(name, value)| (&**name, *value))),
        }
    }
}

/// Makes an unused name of the first long word in a title.
fn table_name(query: &SqlQuery, title: &str) -> String {
    const RESERVED: [&str; 6] = ["table", "values", "select", "lateral", "unnest", "order"];
    let title = title.to_lowercase();
    let word = title
        .split(|letter: char| !letter.is_alphabetic())
        .find(|part| (5..40).contains(&part.len()) && !RESERVED.contains(part))
        .unwrap_or("data");
    let mut names = [word.to_owned()]
        .into_iter()
        .chain((2..=TABLES_MAX + 1).map(|number| format!("{word}{number}")));
    names.find(|name| !query.tables.contains_key(name)).unwrap_or_default()
}

/// Links to a request on a table as SQL.
pub(crate) fn edit_link(frame: &Frame, sheet: &TableView, request: &Request) -> Html {
    match frame.sql.map(|settings| settings.check_available()) {
        Some(Ok(())) => {}
        Some(Err(SqlFailure::NotBuilt)) => {
            return html! { p.quiet.rests { (frame.text(msg::NOT_BUILT)) } };
        }
        Some(Err(_)) | None => return html! {},
    }
    let Some(mut named) = sheet.table.as_sql_table() else { return html! {} };
    named.edition = Some(sheet.given(EDITION).to_owned()).filter(|hash| !hash.is_empty());

    let title = sheet.table.file_and_edition().map(|(file, _)| file).or(sheet.table.name());
    let mut query = SqlQuery::default();
    let name = table_name(&query, title.unwrap_or_default());
    query.sql = sheet.table.statement(&name, request);
    query.tables.insert(name, named);
    let link = link(PATH, &query, &[("lang", frame.language.tag())]);
    html! { p.rests { a href=(link) rel="nofollow" { (frame.text(msg::EDIT)) } } }
}

pub(crate) fn page(frame: &Frame, editor: &Editor) -> Html {
    let Editor { query, tables, error, result, .. } = editor;
    let main = html! {
        div.wide.sheet.sql {
            h1 { (frame.text(msg::TITLE)) }
            form #query method="get" action=(PATH) {
                input type="hidden" name="lang" value=(frame.language.tag());
                div.field {
                    label for="sql" { (frame.text(msg::QUERY)) }
                    textarea #sql name="sql" rows=(query.sql.lines().count().clamp(4, 12) + 1) spellcheck="false"
                        autocapitalize="off" aria-invalid=[error.as_ref().map(|_| "true")] { (query.sql) }
                }
                // The first parameter is the SQL text, which has its own field.
                @for (name, value) in query.parameters().iter().skip(1) { input type="hidden" name=(name) value=(value); }
                p.buttons {
                    button.button type="submit" { (frame.text(msg::RUN)) }
                    a href="#tables" { (frame.text(msg::TABLES)) }
                }
            }
            @if let Some(error) = error { (table::explain(frame, &error.refusal, &place(frame, &query.sql, error))) }
            @if let Some((sheet, contents)) = result { div #result {
                p.quiet.rests { (frame.text(msg::BY_VISITOR)) }
                (filters::active(frame, sheet))
                @match &contents.listing {
                    Ok(listing) => (table::result(frame, sheet, listing, contents, &contents.picture.form(frame, sheet))),
                    Err(refusal) => (table::refused(frame, sheet, refusal)),
                }
            } }
            section #tables {
                h2 { (frame.text(msg::TABLES)) }
                @if tables.is_empty() { p { (frame.text(msg::NO_TABLES)) } }
                @for (source, table) in tables { (described(frame, source, table, result.is_none())) }
                @if tables.len() < TABLES_MAX { (search(frame, editor.found.as_deref())) }
            }
            @if let Some(downloads) = result.as_ref().and_then(|(sheet, contents)| contents.downloads(sheet)) { (downloads.section(frame)) }
        }
    };
    frame.around(frame.text(msg::TITLE), &html! { meta name="robots" content="noindex"; }, &main)
}

/// Shows the line of an error, with its word marked.
fn place(frame: &Frame, sql: &str, error: &SqlError) -> Html {
    let Some((line, column)) = error.place else { return html! {} };
    let text = sql.lines().nth(line.saturating_sub(1) as usize).unwrap_or_default();
    let start = text
        .char_indices()
        .nth(column.saturating_sub(1) as usize)
        .map_or(text.len(), |(offset, _)| offset);
    let (before, rest) = text.split_at(start);
    let separator = rest.char_indices().skip(1).find(|(_, letter)| " ,()".contains(*letter));
    let end = separator.map_or(rest.len(), |(offset, _)| offset);
    html! {
        p { (frame.text(msg::LINE)) " " (line) ", " (frame.text(msg::COLUMN)) " " (column) ": "
            code { (before) mark { (rest[..end]) } (rest[end..]) } }
    }
}

/// Shows the source and the columns of a table.
fn described(frame: &Frame, source: &SqlSource, table: &OpenTable, is_open: bool) -> Html {
    let provenance = &source.rows;
    let columns = typed_columns(table.fields());
    let file = if source.specification.is_none() { provenance.editions.first() } else { None };
    let path = source
        .specification
        .map(|id| format!("/specification/{id}/coverage"))
        .or(file.map(|edition| format!("/dataset/{}", edition.origin.dataset)));

    html! {
        h3 { code { (source.name) } }
        p {
            a href=[path.map(|target| frame.path(&target))] { (cut(&source.title)) } ": "
            (rows(frame, table.rows() as u64)) " " (frame.text(general::FROM)) " "
            (names(frame, &provenance.editions.iter().map(|edition| &*edition.origin.publisher).collect()))
            @if let Some(edition) = file { " · " (cut(&edition.file)) ", " (Day::of(edition.issued_at).long(frame.language)) }
            " · " @if provenance.licences.is_empty() { (frame.text(msg::NO_LICENCE)) } @else { (cut(&provenance.licences.join(", "))) }
            " " button.small type="submit" form="query" name="_remove" value=(source.name) {
                (frame.text(msg::REMOVE)) span.hidden { " " (source.name) }
            }
        }
        details open[is_open] {
            summary { (frame.text(general::COLUMNS)) " (" (number(frame, columns.len())) ")" }
            ul.sql-columns {
                @for column in columns.iter().take(COLUMNS_MAX) { li {
                    code { (cut(&identifier(&column.name))) } " " small { (type_name(column.value_type)) }
                    @if let Some(unit) = table.fields().get(column.index).and_then(|field| field.column().unit()) { small { ", " (cut(unit)) } }
                } }
                @if columns.len() > COLUMNS_MAX { li { "…" } }
            }
        }
    }
}

const fn type_name(value_type: ValueType) -> &'static str {
    match value_type {
        ValueType::Integer => "BIGINT",
        ValueType::Decimal { .. } => "DECIMAL",
        ValueType::Float => "DOUBLE",
        ValueType::Boolean => "BOOLEAN",
        ValueType::Day => "DATE",
        ValueType::Moment { .. } => "TIMESTAMP",
        _ => "VARCHAR",
    }
}

/// Shows the search for more tables. Its controls belong to the query's form, so that no edit is lost.
fn search(frame: &Frame, found: Option<&[Candidate]>) -> Html {
    html! {
        div.field {
            label for="find" { (frame.text(msg::FIND)) }
            input #find type="search" form="query" name="_find" autofocus[found.is_some()];
        }
        p { button.button.second type="submit" form="query" { (frame.text(msg::SEARCH)) } }
        @if found.is_some_and(<[_]>::is_empty) { p role="status" { (frame.text(msg::NONE_FOUND)) } }
        @for it in found.unwrap_or_default() { p {
            button.small type="submit" form="query" name="_add" value=(it.parameters) {
                (frame.text(msg::ADD)) span.hidden { " " (it.title) }
            }
            " " strong { (it.title) } " " span.quiet { (cut(&it.detail)) }
        } }
    }
}
