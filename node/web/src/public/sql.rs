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
use super::table::{self, Contents, filters, number, truncate};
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
            title: truncate(title),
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
    let mut candidates = [word.to_owned()]
        .into_iter()
        .chain((2..=TABLES_MAX + 1).map(|number| format!("{word}{number}")));
    candidates.find(|name| !query.tables.contains_key(name)).unwrap_or_default()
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
    let Some(mut sql_table) = sheet.table.as_sql_table() else { return html! {} };
    sql_table.edition = Some(sheet.parameter(EDITION).to_owned()).filter(|hash| !hash.is_empty());

    let title = sheet.table.file_and_edition().map(|(file, _)| file).or(sheet.table.name());
    let mut query = SqlQuery::default();
    let name = table_name(&query, title.unwrap_or_default());
    query.sql = sheet.table.statement(&name, request);
    query.tables.insert(name, sql_table);
    let link = link(PATH, &query, &[("lang", frame.language.tag())]);
    html! { p.rests { a href=(link) rel="nofollow" { (frame.text(msg::EDIT)) } } }
}

pub(crate) fn page(frame: &Frame, editor: &Editor) -> Html {
    let Editor { query, tables, error, result, .. } = editor;
    let main = html! {
        div.wide.sheet.sql {
            h1 { (frame.text(msg::TITLE)) }
            (query_form(frame, query, error.is_some()))
            @if let Some(error) = error { (table::explain(frame, &error.refusal, &error_position(frame, &query.sql, error))) }
            @if let Some((sheet, contents)) = result { (query_result(frame, sheet, contents)) }
            section #tables {
                h2 { (frame.text(msg::TABLES)) }
                @if tables.is_empty() { p { (frame.text(msg::NO_TABLES)) } }
                @for (source, table) in tables { (table_description(frame, source, table, result.is_none())) }
                @if tables.len() < TABLES_MAX { (table_search(frame, editor.found.as_deref())) }
            }
            @if let Some((sheet, contents)) = result && let Some(downloads) = contents.downloads(sheet) {
                (downloads.section(frame))
            }
        }
    };
    frame.in_layout(frame.text(msg::TITLE), &html! { meta name="robots" content="noindex"; }, &main)
}

fn query_form(frame: &Frame, query: &SqlQuery, has_error: bool) -> Html {
    let text_rows = query.sql.lines().count().clamp(4, 12) + 1;
    html! {
        form #query method="get" action=(PATH) {
            input type="hidden" name="lang" value=(frame.language.tag());
            div.field {
                label for="sql" { (frame.text(msg::QUERY)) }
                textarea #sql name="sql" rows=(text_rows) spellcheck="false"
                    autocapitalize="off" aria-invalid=[has_error.then_some("true")] { (query.sql) }
            }
            // The first parameter is the SQL text, which has its own field.
            @for (name, value) in query.parameters().iter().skip(1) {
                input type="hidden" name=(name) value=(value);
            }
            p.buttons {
                button.button type="submit" { (frame.text(msg::RUN)) }
                a href="#tables" { (frame.text(msg::TABLES)) }
            }
        }
    }
}

fn query_result(frame: &Frame, sheet: &TableView, contents: &Contents) -> Html {
    html! {
        div #result {
            p.quiet.rests { (frame.text(msg::BY_VISITOR)) }
            (filters::active(frame, sheet))
            @match &contents.listing {
                Ok(listing) => {
                    @let chart_form = contents.picture.form(frame, sheet);
                    (table::result(frame, sheet, listing, contents, &chart_form))
                },
                Err(refusal) => (table::refused(frame, sheet, refusal)),
            }
        }
    }
}

/// Shows the line of an error, with its word marked.
fn error_position(frame: &Frame, sql: &str, error: &SqlError) -> Html {
    let Some((line, column)) = error.place else { return html! {} };
    // Lines and columns are counted from 1.
    let line_text = sql.lines().nth(line.saturating_sub(1) as usize).unwrap_or_default();
    let word_start = line_text
        .char_indices()
        .nth(column.saturating_sub(1) as usize)
        .map_or(line_text.len(), |(offset, _)| offset);
    let (before, from_word) = line_text.split_at(word_start);
    let separator = from_word.char_indices().skip(1).find(|(_, letter)| " ,()".contains(*letter));
    let word_length = separator.map_or(from_word.len(), |(offset, _)| offset);
    html! {
        p { (frame.text(msg::LINE)) " " (line) ", " (frame.text(msg::COLUMN)) " " (column) ": "
            code { (before) mark { (from_word[..word_length]) } (from_word[word_length..]) } }
    }
}

/// Shows the source and the columns of a table.
fn table_description(frame: &Frame, source: &SqlSource, table: &OpenTable, is_open: bool) -> Html {
    let provenance = &source.rows;
    let columns = typed_columns(table.fields());
    let file = if source.specification.is_none() { provenance.editions.first() } else { None };
    let path = match source.specification {
        Some(id) => Some(format!("/specification/{id}/coverage")),
        None => file.map(|edition| format!("/dataset/{}", edition.origin.dataset)),
    };
    let publishers = provenance.editions.iter().map(|edition| &*edition.origin.publisher).collect();

    html! {
        h3 { code { (source.name) } }
        p {
            a href=[path.map(|target| frame.path(&target))] { (truncate(&source.title)) } ": "
            (rows(frame, table.rows() as u64)) " " (frame.text(general::FROM)) " "
            (names(frame, &publishers))
            @if let Some(edition) = file { " · " (truncate(&edition.file)) ", " (Day::of(edition.issued_at).long(frame.language)) }
            " · " @if provenance.licences.is_empty() { (frame.text(msg::NO_LICENCE)) } @else { (truncate(&provenance.licences.join(", "))) }
            " " button.small type="submit" form="query" name="_remove" value=(source.name) {
                (frame.text(msg::REMOVE)) span.hidden { " " (source.name) }
            }
        }
        details open[is_open] {
            summary { (frame.text(general::COLUMNS)) " (" (number(frame, columns.len())) ")" }
            ul.sql-columns {
                @for column in columns.iter().take(COLUMNS_MAX) { li {
                    code { (truncate(&identifier(&column.name))) } " " small { (type_name(column.value_type)) }
                    @let unit = table.fields().get(column.index).and_then(|field| field.column().unit());
                    @if let Some(unit) = unit { small { ", " (truncate(unit)) } }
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
fn table_search(frame: &Frame, found: Option<&[Candidate]>) -> Html {
    html! {
        div.field {
            label for="find" { (frame.text(msg::FIND)) }
            input #find type="search" form="query" name="_find" autofocus[found.is_some()];
        }
        p { button.button.second type="submit" form="query" { (frame.text(msg::SEARCH)) } }
        @if found.is_some_and(<[_]>::is_empty) { p role="status" { (frame.text(msg::NONE_FOUND)) } }
        @for candidate in found.unwrap_or_default() { p {
            button.small type="submit" form="query" name="_add" value=(candidate.parameters) {
                (frame.text(msg::ADD)) span.hidden { " " (candidate.title) }
            }
            " " strong { (candidate.title) } " " span.quiet { (truncate(&candidate.detail)) }
        } }
    }
}
