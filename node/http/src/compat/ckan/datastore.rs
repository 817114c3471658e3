//! A read-only implementation of CKAN's datastore API, over the tables in shared files.
//!
//! A resource can be queried if it is such a file, or a link that one was read from
//! (`datastore_active`). For a workbook, the first sheet is used. `_id` is the row's number in the
//! file, starting at 1, as it is for a file loaded into CKAN.
//!
//! Invariant: an unsupported query is rejected, and is never run in part.

use dela_core::query::DatasetName;
use dela_core::tables::{Conditions, OpenTable};
use dela_protocol::id::EntityId;
use dela_tables::csv_field;
use serde_json::{Value, json};

use super::actions::{ActionResult, Context, to_json};
use super::arguments::Arguments;
use crate::app::App;
use crate::ckan_query::failure::Failure;
use crate::compat::export::Export;
use crate::error::ApiError;
use crate::public_url::PublicAddress;
use crate::request::table::{COMPLETE, EDITION, STRICT, TableRequest, VERSION};
use crate::request::{blocking, shown};
use crate::tables::response::{ResponseBuffer, too_long};

pub(super) mod dump;
mod field;
mod filters;
mod records;
mod selection;

use field::Field;
use selection::RowSelection;

/// The default and the maximum number of rows in a response, as in CKAN.
const ROWS: usize = 100;
const ROWS_MAX: usize = 32_000;

/// The format of `records`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum RecordsFormat {
    Objects,
    Lists,
    /// One string of lines, with this delimiter.
    Text(char),
}

/// Finds the table of a resource, and fetches its file if the node lacks it.
pub(super) async fn find_resource_table(
    app: &App,
    address: &PublicAddress,
    id: String,
    arguments: &Arguments,
) -> Result<OpenTable, Failure> {
    let index = app.index.clone();
    let base_url = address.clone();
    let find = move || {
        let context = Context { index: &index, address: &base_url, table: None };
        Ok::<_, core::convert::Infallible>(context.file_of_resource(&id))
    };
    let (dataset, file) = blocking(find).await??;

    let edition = filters::pinned_value(arguments, EDITION)?.map(|hash| (EDITION.to_owned(), hash));
    let table_request =
        TableRequest { file: Some(file), table: None, rest: Vec::from_iter(edition) };
    let table = app.find_file_table(DatasetName::Id(dataset), &table_request).await?;
    table.require(&read_conditions(arguments)?).map_err(ApiError::from)?;
    Ok(table)
}

/// Reads Dela's own arguments, which mean the same as in its API.
fn read_conditions(arguments: &Arguments) -> Result<Conditions, Failure> {
    let mut conditions = Conditions::default();
    conditions.is_complete = arguments.flag(COMPLETE, false)?;
    conditions.is_strict = arguments.flag(STRICT, false)?;
    conditions.version = filters::pinned_value(arguments, VERSION)?;
    Ok(conditions)
}

impl Context<'_> {
    /// Returns the dataset and the name of the file that has a resource's table.
    fn file_of_resource(&self, id: &str) -> Result<(EntityId, String), Failure> {
        let (entry, resource) = self.resource(id)?;
        let files = self.files(&entry)?;
        match self.files_by_url(&entry, &files).remove(&resource.url) {
            Some(file) if file.has_table() => Ok((entry.id, file.name.clone())),
            _ => Err(Failure::NotFound(format!("Resource \"{}\" has no table.", shown(id)))),
        }
    }

    /// Runs `datastore_info`.
    pub(super) fn datastore_info(&self, arguments: &Arguments) -> ActionResult {
        let table = self.table.ok_or_else(|| Failure::missing("id"))?;
        let fields = table.fields().iter().map(|field| Field::Column(field.column()).describe());
        let mut result = json!({ "fields": fields.collect::<Vec<_>>() });
        if arguments.flag("include_meta", true)? {
            let id = arguments.text_or_alias("resource_id", "id")?;
            result["meta"] = json!({ "id": id, "count": table.rows(), "table_type": "table" });
        }
        to_json(&result)
    }

    /// Runs `datastore_search`.
    pub(super) fn datastore_search(&self, arguments: &Arguments) -> ActionResult {
        let table = self.table.ok_or_else(|| Failure::missing("resource_id"))?;
        search(table, &table.pins(), arguments)
    }
}

/// Queries a table. `pins` are the parameters that name its file, edition and version.
fn search(table: &OpenTable, pins: &[(String, String)], arguments: &Arguments) -> ActionResult {
    let format = records_format(arguments)?;
    let limit = arguments.natural_number("limit")?.unwrap_or(ROWS).min(ROWS_MAX);
    let offset = arguments.natural_number("offset")?.unwrap_or(0);
    let selection = RowSelection::new(table, arguments)?;

    let layout = match format {
        RecordsFormat::Objects => records::objects(&selection.fields),
        RecordsFormat::Lists => records::lists(&selection.fields),
        RecordsFormat::Text(delimiter) => records::lines(&selection.fields, delimiter, csv_field),
    };
    let mut export = Export::new(selection.page(offset, limit)?, layout);
    let mut body = records_json(&mut export, format)?;

    let mut head = result_head(arguments, pins, &selection, offset, limit)?;
    if arguments.flag("include_next_page", false)?
        && let Some(filter) = next_page(&selection, pins, export.last_row)?
    {
        head["next_page"] = filter;
    }

    // The records are already JSON, so the head is put before them without its closing brace.
    let head = head.to_string();
    let opening = format!("{},\"records\":", head.strip_suffix('}').unwrap_or(&head));
    body.splice(0..0, opening.into_bytes());
    body.push(b'}');
    Ok(body)
}

/// Writes the value of `records`.
fn records_json(export: &mut Export, format: RecordsFormat) -> Result<Vec<u8>, Failure> {
    let too_long = || Failure::Server(409, too_long("limit").problem.detail);
    let mut buffer = ResponseBuffer::default();
    export.write_to(&mut buffer)?.map_err(|_| too_long())?;

    // CSV and TSV are sent as one JSON string.
    if matches!(format, RecordsFormat::Text(_)) {
        let text = String::from_utf8(core::mem::take(&mut buffer.0))
            .map_err(|error| ApiError::internal(&error))?;
        serde_json::to_writer(&mut buffer, &text).map_err(|_| too_long())?;
    }
    Ok(buffer.0)
}

/// Returns the fields of the result, apart from `records` and `next_page`.
fn result_head(
    arguments: &Arguments,
    pins: &[(String, String)],
    selection: &RowSelection<'_>,
    offset: usize,
    limit: usize,
) -> Result<Value, Failure> {
    let format = arguments.text("records_format")?;
    let has_total = arguments.flag("include_total", true)?;
    let mut head = json!({
        "resource_id": arguments.text_or_alias("resource_id", "id")?,
        "fields": selection.fields.iter().copied().map(Field::describe).collect::<Vec<_>>(),
        "limit": limit,
        "offset": offset,
        "include_total": has_total,
        "records_format": format.as_deref().unwrap_or("objects"),
        "_links": page_links(arguments, pins, offset, limit),
    });

    for (name, value) in pins {
        head[name] = json!(value);
    }
    if has_total {
        head["total"] = json!(selection.rows.count());
        head["total_was_estimated"] = json!(false);
    }
    if selection.left_out > 0 {
        head["left_out"] = json!(selection.left_out);
    }

    let answer = &selection.answer;
    for (name, doubts) in [("warnings", answer.warnings()), ("notes", answer.notes())] {
        if !doubts.is_empty() {
            head[name] = json!(doubts);
        }
    }
    Ok(head)
}

/// Returns the links to the first, the next and the previous page, which stay on the same edition.
fn page_links(
    arguments: &Arguments,
    pins: &[(String, String)],
    offset: usize,
    limit: usize,
) -> Value {
    // The resource's id already names the file.
    let missing_pins =
        pins.iter().filter(|(name, _)| name != "_file" && arguments.value(name).is_none());
    let pin_query: String =
        missing_pins.flat_map(|(name, value)| ["&", name, "=", value]).collect();
    let link_at = |offset: usize| {
        let query = arguments.query_with("offset", &offset.to_string());
        json!(format!("/api/3/action/datastore_search?{query}{pin_query}"))
    };

    let mut links = json!({ "start": link_at(0), "next": link_at(offset.saturating_add(limit)) });
    if offset > 0 {
        links["prev"] = link_at(offset.saturating_sub(limit));
    }
    links
}

/// Returns the filter that selects the rows after the last one of a page, if it has any.
fn next_page(
    selection: &RowSelection<'_>,
    pins: &[(String, String)],
    last_row: Option<u32>,
) -> Result<Option<Value>, Failure> {
    let descending = selection.id_descends.ok_or_else(|| {
        let why = "Needs rows in the order of their number (_id), without distinct; use offset";
        Failure::Validation("include_next_page", why.to_owned())
    })?;
    let operator = if descending { "lt" } else { "gt" };
    let Some(row) = last_row else { return Ok(None) };
    let mut condition = json!({ operator: field::id_of(row) });
    for (name, value) in pins.iter().filter(|(name, _)| filters::is_pin(name)) {
        condition[name] = json!(value);
    }
    Ok(Some(json!({ "_id": condition })))
}

fn records_format(arguments: &Arguments) -> Result<RecordsFormat, Failure> {
    match arguments.text("records_format")?.as_deref() {
        None | Some("objects") => Ok(RecordsFormat::Objects),
        Some("lists") => Ok(RecordsFormat::Lists),
        Some("csv") => Ok(RecordsFormat::Text(',')),
        Some("tsv") => Ok(RecordsFormat::Text('\t')),
        Some(other) => {
            let why = format!("{} is not one of objects, lists, csv, tsv", shown(other));
            Err(Failure::Validation("records_format", why))
        }
    }
}

/// Runs arbitrary arguments against a small table. See the `fuzz` module.
#[cfg(feature = "fuzz")]
pub(super) fn fuzz(arguments: &Arguments) {
    let file = b"a;b;c\nx;1,5;2026-01-01\ny;;2026-02-01\nx;2;\n";
    for table in dela_tables::read(file, dela_tables::Hint::default()).iter().flatten() {
        let table = OpenTable::detached(dela_tables::TableFile::of(table));
        if let Ok(result) = search(&table, &[], arguments) {
            assert!(serde_json::from_slice::<Value>(&result).is_ok());
        }
    }
}
