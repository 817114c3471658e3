//! A read-only implementation of CKAN's datastore API, over the tables in shared files.
//!
//! A resource can be queried if it is such a file, or a link that one was read from
//! (`datastore_active`). For a workbook, the first sheet is used. `_id` is the row's number in the
//! file, starting at 1, as it is for a file loaded into CKAN.
//!
//! Invariant: an unsupported query, such as one with a second sort column, is rejected.

use std::io::{self, Write as _};
use std::sync::Arc;

use dela_core::query::DatasetName;
use dela_tables::{
    BETWEEN, Comparison, Csv, Filter, Kind, Page, Query, Table, write_csv_rows, write_json_value,
};
use serde_json::{Value, json};

use super::actions::{Answer, Context, written};
use super::arguments::Arguments;
use super::failure::Failure;
use crate::api::rows;
use crate::api::rows::Question;
use crate::app::App;
use crate::public_url::PublicAddress;
use crate::request::{blocking, shown};

/// How many rows are answered unless asked otherwise, and the most, as by CKAN.
const ROWS: usize = 100;
const ROWS_MAX: usize = 32_000;

/// The number of a row.
const ID: &str = "_id";

/// The arguments there are. `language` means nothing where no word is inflected, and totals
/// are never estimated.
const ARGUMENTS: [&str; 16] = [
    "resource_id",
    "id",
    "filters",
    "q",
    "plain",
    "distinct",
    "language",
    "limit",
    "offset",
    "fields",
    "sort",
    "include_total",
    "total_estimation_threshold",
    "records_format",
    "callback",
    "_",
];

/// In which form records are answered.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Records {
    Objects,
    Lists,
    Text(Csv),
}

/// Finds the table that is asked, and has its file fetched where it is not here.
pub(super) async fn table(
    app: &App,
    address: &PublicAddress,
    arguments: &Arguments,
) -> Result<Option<Arc<Table>>, Failure> {
    let id = match arguments.text("resource_id")? {
        Some(id) => id,
        None => arguments.text("id")?.ok_or_else(|| Failure::missing("resource_id"))?,
    };
    let (index, here) = (app.index.clone(), address.clone());
    let find = move || {
        let desk = Context { index: &index, address: &here, table: None };
        let found = desk.resource(&id).and_then(|(entry, resource)| {
            let files = desk.files(&entry)?;
            let file = desk.files_by_url(&entry, &files).remove(&resource.url);
            let file = file.filter(|file| file.has_table());
            let nothing =
                || Failure::NotFound(format!("Resource \"{}\" has no table.", shown(&id)));
            Ok((entry.id, file.ok_or_else(nothing)?.name.clone()))
        });
        Ok::<_, core::convert::Infallible>(found)
    };
    let (dataset, file) = blocking(find).await??;
    let question = Question { file: Some(file), ..Question::default() };
    let (_, table) = rows::find(app, DatasetName::Id(dataset), &question).await?;
    Ok(Some(table))
}

fn field(name: &str, kind: &str) -> Value {
    json!({ "id": name, "type": kind })
}

/// Returns what CKAN calls what a column holds. Days are as the file writes them, and so
/// texts.
const fn type_of(kind: Kind) -> &'static str {
    match kind {
        Kind::Number => "numeric",
        _ => "text",
    }
}

impl Context<'_> {
    /// Answers `datastore_info`.
    pub(super) fn datastore_info(&self, arguments: &Arguments) -> Answer {
        let table = self.table.ok_or_else(|| Failure::missing("id"))?;
        let columns = table.columns().iter();
        let id = arguments.text("id")?.or(arguments.text("resource_id")?);
        written(&json!({
            "meta": { "id": id, "count": table.rows(), "table_type": "table" },
            "fields": columns.map(|one| field(one.key(), type_of(one.kind()))).collect::<Vec<_>>(),
        }))
    }

    /// Answers `datastore_search`.
    pub(super) fn datastore_search(&self, arguments: &Arguments) -> Answer {
        let table = self.table.ok_or_else(|| Failure::missing("resource_id"))?;
        if let Some(other) = arguments.names().find(|name| !ARGUMENTS.contains(name)) {
            let why = format!("{} is not an argument of datastore_search", shown(other));
            return Err(Failure::Validation("__junk", why));
        }
        let records = records(arguments)?;
        let mut fields = arguments.columns("fields")?;
        let has_ids = table.column(ID).is_none()
            && (fields.is_empty() || fields.iter().any(|name| name == ID));
        let is_all = fields.is_empty();
        fields.retain(|name| name != ID || table.column(ID).is_some());
        if fields.is_empty() && !is_all {
            return Err(Failure::Validation(
                "fields",
                "Name at least one column besides _id".to_owned(),
            ));
        }
        let query = Query {
            filters: filters(arguments)?,
            search: match arguments.object("q") {
                Some(_) => String::new(),
                None => arguments.text("q")?.unwrap_or_default(),
            },
            sort: sort(arguments)?,
            columns: fields,
            limit: arguments.natural("limit")?.unwrap_or(ROWS).min(ROWS_MAX),
            after: arguments.natural("offset")?.unwrap_or(0),
        };
        let page = table.query(&query).map_err(|error| {
            let hint = error.0.hint.map(|hint| format!("; {hint}")).unwrap_or_default();
            Failure::Validation("query", format!("{}{hint}", error.0.message))
        })?;
        let mut answer = rows::Answer::default();
        write(&page, records, has_ids, &mut answer)
            .map_err(|_| Failure::Unready(409, rows::too_long("limit").problem.detail))?;
        let head = around(arguments, &query, &page, has_ids)?;
        let mut answer = answer.0;
        answer.splice(0..0, head.into_bytes());
        answer.push(b'}');
        Ok(answer)
    }
}

/// Returns all of the answer that comes before its records.
fn around(
    arguments: &Arguments,
    query: &Query,
    page: &Page<'_>,
    has_ids: bool,
) -> Result<String, Failure> {
    let at = |offset: usize| {
        let query = arguments.query_with("offset", &offset.to_string());
        json!(format!("/api/3/action/datastore_search?{query}"))
    };
    let mut links = json!({ "start": at(0), "next": at(query.after.saturating_add(query.limit)) });
    if query.after > 0 {
        links["prev"] = at(query.after.saturating_sub(query.limit));
    }
    let ids = has_ids.then(|| field(ID, "int"));
    let columns = page.columns().map(|column| field(column.key(), type_of(column.kind())));
    let format = arguments.text("records_format")?;
    let has_total = arguments.flag("include_total", true)?;
    let mut head = json!({
        "resource_id": arguments.text("resource_id")?.or(arguments.text("id")?),
        "fields": ids.into_iter().chain(columns).collect::<Vec<_>>(),
        "limit": query.limit,
        "offset": query.after,
        "include_total": has_total,
        "records_format": format.as_deref().unwrap_or("objects"),
        "_links": links,
    });
    if has_total {
        head["total"] = json!(page.total);
        head["total_was_estimated"] = json!(false);
    }
    let head = head.to_string();
    Ok(format!("{},\"records\":", head.strip_suffix('}').unwrap_or(&head)))
}

/// Reads in which form records are wanted, and refuses what is not offered.
fn records(arguments: &Arguments) -> Result<Records, Failure> {
    if arguments.flag("distinct", false)? {
        return Err(Failure::Validation(
            "distinct",
            "Removing duplicate rows is not supported".to_owned(),
        ));
    }
    if !arguments.flag("plain", true)? {
        return Err(Failure::Validation("plain", "Only plain-text search is supported".to_owned()));
    }
    match arguments.text("records_format")?.as_deref() {
        None | Some("objects") => Ok(Records::Objects),
        Some("lists") => Ok(Records::Lists),
        Some("csv") => Ok(Records::Text(Csv::Comma)),
        Some("tsv") => Ok(Records::Text(Csv::Tab)),
        Some(other) => {
            let why = format!("{} is not one of objects, lists, csv, tsv", shown(other));
            Err(Failure::Validation("records_format", why))
        }
    }
}

/// Reads `filters`, and `q` where it names columns.
fn filters(arguments: &Arguments) -> Result<Vec<Filter>, Failure> {
    let given = arguments.object("filters");
    if given.is_none() && arguments.text("filters").is_ok_and(|text| text.is_some()) {
        return Err(Failure::Validation("filters", "Cannot parse JSON".to_owned()));
    }
    let text = |value: &Value| match value {
        Value::String(text) => text.clone(),
        Value::Null => String::new(),
        other => other.to_string(),
    };
    let mut filters = Vec::new();
    for (column, value) in given.into_iter().flatten() {
        if column == ID {
            return Err(Failure::Validation(
                "filters",
                "Filtering on _id is not supported; use offset".to_owned(),
            ));
        }
        let (comparison, value) = match &value {
            Value::Array(values) if values.is_empty() => {
                return Err(Failure::Validation(
                    "filters",
                    "A filter list must not be empty".to_owned(),
                ));
            }
            Value::Array(values) if values.len() > 1 => {
                let values: Vec<String> = values.iter().map(text).collect();
                (Comparison::In, values.join(&BETWEEN.to_string()))
            }
            Value::Array(values) => (Comparison::Exact, values.iter().map(text).collect()),
            one => (Comparison::Exact, text(one)),
        };
        filters.push(Filter { column, comparison, value });
    }
    for (column, value) in arguments.object("q").into_iter().flatten() {
        for word in text(&value).split_whitespace() {
            let (column, value) = (column.clone(), word.to_owned());
            filters.push(Filter { column, comparison: Comparison::Contains, value });
        }
    }
    Ok(filters)
}

/// Reads an order: a column and whether it is turned round. Rows that are equal in it stand
/// by `_id`, as all do where no column is named.
fn sort(arguments: &Arguments) -> Result<Option<(String, bool)>, Failure> {
    let clauses = arguments.columns("sort")?;
    let clauses = clauses.iter().map(|clause| {
        let (name, direction) = clause.rsplit_once(' ').unwrap_or((clause, ""));
        let (name, is_descending) = match direction.to_ascii_lowercase().as_str() {
            "asc" => (name, false),
            "desc" => (name, true),
            _ => (clause.as_str(), false),
        };
        (name.trim().trim_matches('"').to_owned(), is_descending)
    });
    let by_id = (ID.to_owned(), false);
    let mut clauses: Vec<_> = clauses.collect();
    if let Some(place) = clauses.iter().position(|clause| *clause == by_id) {
        // No two rows have the same number.
        clauses.truncate(place);
    }
    if clauses.len() > 1 || clauses.iter().any(|(name, _)| name == ID) {
        let why = "Rows can only be sorted by one column, followed by _id".to_owned();
        return Err(Failure::Validation("sort", why));
    }
    Ok(clauses.pop())
}

/// Writes records.
fn write(
    page: &Page<'_>,
    records: Records,
    has_ids: bool,
    out: &mut rows::Answer,
) -> io::Result<()> {
    let (open, close, is_named) = match records {
        Records::Objects => ("{", "}", true),
        Records::Lists => ("[", "]", false),
        Records::Text(form) => {
            let mut text = rows::Answer::default();
            write_csv_rows(page, form, has_ids, &mut text)?;
            let text = String::from_utf8(text.0).map_err(io::Error::other)?;
            return Ok(serde_json::to_writer(out, &text)?);
        }
    };
    let name = |name: &str| if is_named { json!(name).to_string() + ":" } else { String::new() };
    let names: Vec<String> = page.columns().map(|column| name(column.key())).collect();
    let columns: Vec<_> = page.columns().collect();
    out.write_all(b"[")?;
    for (number, (row, place)) in page.rows().zip(page.places()).enumerate() {
        write!(out, "{}{open}", if number > 0 { ",\n" } else { "" })?;
        if has_ids {
            write!(out, "{}{}", name(ID), u64::from(*place) + 1)?;
        }
        for (index, ((value, column), name)) in row.zip(&columns).zip(&names).enumerate() {
            write!(out, "{}{name}", if index > 0 || has_ids { "," } else { "" })?;
            write_json_value(column, value, out)?;
        }
        out.write_all(close.as_bytes())?;
    }
    out.write_all(b"]")
}
