//! Finds the table that a tool call names, and describes its columns, rows and warnings.

use axum::http::StatusCode;
use dela_core::publish::storage::edition_files::SharedEdition;
use dela_core::query::{DatasetName, IndexError};
use dela_core::tables::{Conditions, OpenTable, Selection, Wanted};
use dela_protocol::api::DatasetView;
use dela_protocol::id::{EntityId, FileId};
use dela_tables::schema::{ColumnSchema, Status, Summing};
use dela_tables::{Batch, Field, Kind, Query, Request, Role, Warning, plain_cell};
use serde::Deserialize;
use serde_json::{Value, json};

use super::arguments::{index_schema, string_schema};
use super::link::Link;
use super::reply::{LIST_BYTES_MAX, Reply, ToolError, excerpt, take_within_bytes};
use crate::app::App;
use crate::error::{ApiError, ApiResult, refused};
use crate::request::blocking;

/// The maximum number of columns in a result, so that one row of long cells stays near the limit
/// for a list.
pub(super) const COLUMNS_MAX: usize = 60;

/// A column with at most this many distinct values has them listed: counties, months or
/// departments.
const VALUES_MAX: usize = 40;

/// The maximum size of the values, totals or units of one column.
const VALUES_BYTES_MAX: usize = 1_500;

/// The maximum size of the warnings, the remarks or the first rows of a table.
const SECTION_BYTES_MAX: usize = 4 * 1024;

/// The number of rows that are shown as examples.
const FIRST_ROWS: usize = 3;

/// The number of time columns whose range is computed. Each takes a pass over the table.
const RANGES_MAX: usize = 4;

/// The arguments that name a table.
#[derive(Debug, Deserialize)]
pub(super) struct Location {
    dataset: String,
    #[serde(default)]
    file: String,
    table: Option<usize>,
    #[serde(default)]
    edition: String,
}

impl Location {
    /// Takes the file, the table and the edition from a link in `dataset`, unless they are given.
    /// Returns the link's filters.
    pub(super) fn follow_link(&mut self) -> Result<Vec<(String, String)>, ToolError> {
        let link = Link::read(&self.dataset)?;
        let names_other_file =
            link.file.as_ref().is_some_and(|file| !self.file.is_empty() && *file != self.file);
        if !names_other_file {
            self.file = link.file.unwrap_or_else(|| self.file.clone());
            self.table = self.table.or(link.table);
            if self.edition.is_empty() {
                self.edition = link.edition.unwrap_or_default();
            }
        }
        Ok(link.filters)
    }

    /// Returns the JSON Schemas of these arguments.
    pub(super) fn properties() -> Value {
        json!({
            "dataset": string_schema(
                "The dataset's id from search_datasets, its IRI or its page's URL.",
            ),
            "file": string_schema(
                "A table's address, or the name of a file or multi-file table. The default is the first multi-file table, \
                 or else the first file. * reads the first file and all like it together.",
            ),
            "table": index_schema("The index of a table or sheet in the file. The default is 0."),
            "edition": string_schema(
                "The hash of one edition of the file. The default is the newest.",
            ),
        })
    }

    /// Returns whether the caller chose a table, and did not only name the dataset.
    pub(super) fn names_a_table(&self) -> bool {
        !self.file.is_empty() || self.index() > 0 || !self.edition.is_empty()
    }

    /// Returns the index of the table in its file.
    pub(super) fn index(&self) -> usize {
        self.table.unwrap_or_default()
    }

    /// Adds the index of the table to the URL parameters that select its file.
    pub(super) fn with_index(&self, mut selector: Vec<(String, String)>) -> Vec<(String, String)> {
        let index = self.index();
        selector.extend((index > 0).then(|| ("_table".to_owned(), index.to_string())));
        selector
    }

    /// Looks up the dataset.
    pub(super) async fn view(&self, app: &App) -> Result<DatasetView, ToolError> {
        let name = self.dataset.trim().parse::<DatasetName>().map_err(|_| {
            ToolError::invalid("dataset is not an id or an IRI", "use an id from search_datasets")
        })?;
        let index = app.index.clone();
        let page_id = id_in_page_url(&self.dataset);
        // The URL of a dataset's page parses as an IRI, and is tried as such first.
        let find = move || match (index.dataset(&name), page_id) {
            (Err(IndexError::NotFound(_)), Some(id)) => index.dataset(&DatasetName::Id(id)),
            (found, _) => found,
        };
        Ok(blocking(find).await?)
    }

    /// Finds the file or the multi-file table.
    pub(super) async fn find(&self, app: &App, view: &DatasetView) -> Result<Selection, ToolError> {
        // `edition` is empty, a citation, or the hash of an edition.
        let citation = self.edition.parse().ok();
        let mut edition = None;
        if !self.edition.is_empty() && citation.is_none() {
            let hash = self.edition.parse::<FileId>().map_err(|_| {
                let hint = "use a hash that get_dataset lists, or omit edition to get the newest";
                ToolError::invalid("edition is not the hash of an edition", hint)
            })?;
            edition = Some(hash);
        }

        let name = (!self.file.is_empty()).then(|| self.file.clone());
        let wanted = Wanted { name, edition, citation, index: self.table };
        let tables = app.tables.clone();
        let view = view.clone();
        let find = move || tables.select(&view, &wanted);
        Ok(blocking(find).await?)
    }
}

/// Returns the id in the URL of a dataset's page on any node, which a user may have pasted.
fn id_in_page_url(url: &str) -> Option<EntityId> {
    let (_, rest) = url.trim().split_once("/dataset/")?;
    rest.split(['/', '?', '#']).next()?.parse().ok()
}

/// The schema of a table, or one page of its columns.
#[derive(Debug)]
pub(super) struct Description {
    pub(super) facts: Value,
    status: Status,
    is_outline: bool,
    next_column: Option<usize>,
}

impl Description {
    /// Adds the notes about the table to a result.
    pub(super) fn annotate(self, reply: Reply) -> Reply {
        reply
            .note_if(
                self.status == Status::Inferred,
                "The publisher has not confirmed this schema. Types were inferred, and nobody has \
                 stated what may be summed. Before you sum, check for rows that are totals of \
                 other rows, and for numbers that are shares, codes or stocks.",
            )
            .note_if(
                self.is_outline,
                "The file is not available on this node yet, so the table has only its outline. \
                 Repeat the call in a minute.",
            )
            .with_next(self.next_page())
    }

    /// Returns the arguments for the next page of columns, if there is one.
    pub(super) fn next_page(&self) -> Option<Value> {
        self.next_column.map(|offset| json!({ "column_offset": offset }))
    }
}

/// Returns whether a table may become available later.
pub(super) fn is_temporary(error: &ApiError) -> bool {
    matches!(error.status(), StatusCode::SERVICE_UNAVAILABLE | StatusCode::REQUEST_TIMEOUT)
}

/// Describes a stored table, from the column at `offset`. It reads the disk.
pub(super) fn describe(table: &OpenTable, index: usize, offset: usize) -> ApiResult<Description> {
    let outline = table.outline();
    let fields = table.fields();

    let columns = take_within_bytes(describe_columns(table, offset)?, LIST_BYTES_MAX / 2);

    let listed_fields = fields.iter().skip(offset).take(columns.len());
    let listed_names: Vec<String> = listed_fields.map(|field| field.key().to_owned()).collect();
    let first_rows = if listed_names.is_empty() {
        Vec::new()
    } else {
        let query = Query { columns: listed_names, limit: FIRST_ROWS, ..Query::default() };
        first_rows_of(table, &Request::from(query))?
    };

    let end = offset.saturating_add(columns.len());
    let remarks: Vec<&str> = outline.remarks().map(|remark| remark.english.as_str()).collect();
    // This query is run only for its warnings and notes.
    let all_rows = table.answer(&Request::default(), &Conditions::default())?;
    let facts = json!({
        "table": index,
        "title": outline.title(),
        "rows": table.rows(),
        "column_count": fields.len(),
        "columns": columns,
        "first_rows": take_within_bytes(first_rows, SECTION_BYTES_MAX),
        "primary_key": excerpt(outline.primary_key().iter().map(String::as_str), VALUES_BYTES_MAX),
        "schema_status": outline.status(),
        "warnings": warnings(&[all_rows.warnings(), all_rows.notes()].concat()),
        "remarks": excerpt(remarks, SECTION_BYTES_MAX),
    });
    let next_column = (end < fields.len()).then_some(end);
    Ok(Description { facts, status: outline.status(), is_outline: false, next_column })
}

/// Describes a page of columns, each with its values if they are few, or with its range of times.
fn describe_columns(table: &OpenTable, offset: usize) -> ApiResult<Vec<Value>> {
    let mut columns = Vec::new();
    let mut range_count = 0;
    let page = table.fields().iter().zip(&table.schema().columns).skip(offset).take(COLUMNS_MAX);
    for (field, schema) in page {
        let kind = field.column().kind();
        let is_category = field.distinct() <= VALUES_MAX && field.role() != Role::Measure;
        let is_ordered_time =
            kind == Kind::Date || (field.role() == Role::Time && kind != Kind::Text);

        let mut described = describe_column(field, schema, table.outline().status());
        if is_category {
            let values = table.values(field.key(), VALUES_MAX)?;
            let values = values.iter().map(|value| cell_json(field, value));
            described["values"] = excerpt(values, VALUES_BYTES_MAX);
        } else if is_ordered_time && range_count < RANGES_MAX {
            described["range"] = time_range(table, field)?;
            range_count += 1;
        }
        columns.push(described);
    }
    Ok(columns)
}

/// Describes a table from its signed outline, without reading the file.
pub(super) fn outline(
    app: &App,
    shared: &SharedEdition,
    index: usize,
    offset: usize,
) -> ApiResult<Option<Description>> {
    let Some(table) = shared.edition.tables.get(index) else { return Ok(None) };
    let signed = app.tables.schema(shared)?;
    let schema = signed.and_then(|signed| signed.tables.into_iter().nth(index)).unwrap_or_default();

    let columns = table.columns.iter().skip(offset).take(COLUMNS_MAX).map(|column| {
        json!({
            "name": column.name,
            "type": column.kind,
            "unit": column.unit,
            "description": column.description,
        })
    });
    let columns = take_within_bytes(columns, LIST_BYTES_MAX / 2);

    let end = offset.saturating_add(columns.len());
    let facts = json!({
        "table": index,
        "title": table.title,
        "rows": table.rows,
        "columns": columns,
        "schema_status": schema.status,
        "warnings": warnings(&schema.warnings),
    });
    let next_column = (end < table.columns.len()).then_some(end);
    Ok(Some(Description { facts, status: schema.status, is_outline: true, next_column }))
}

/// Returns the facts that are needed to read a column's cells.
pub(super) fn heading(field: &Field) -> Value {
    let column = field.column();
    json!({ "name": field.key(), "type": column.kind(), "unit": column.unit() })
}

fn describe_column(field: &Field, schema: &ColumnSchema, status: Status) -> Value {
    let column = field.column();
    let meaning = &schema.meaning;
    let may_be_summed = match meaning.stated_summing(status) {
        Some(Summing::Always) => "yes",
        Some(Summing::WithinPeriods) => "only within one period",
        Some(_) => "no",
        None => "not stated",
    };
    let units = meaning.units.iter().map(|(value, unit)| json!({ "value": value, "unit": unit }));

    let mut described = heading(field);
    for (name, value) in [
        ("title", json!(column.title())),
        ("description", json!(column.description())),
        ("role", json!(meaning.role)),
        ("distinct_values", json!(field.distinct())),
        ("cells_of_another_type", json!((field.odd_cells() > 0).then_some(field.odd_cells()))),
        ("may_be_summed", json!((column.kind() == Kind::Number).then_some(may_be_summed))),
        ("total_values", excerpt(meaning.totals.iter().map(String::as_str), VALUES_BYTES_MAX)),
        ("never_add_across_values", json!(meaning.never_added.then_some(true))),
        ("unit_by_value", excerpt(units, VALUES_BYTES_MAX)),
        ("month_before_day", json!(schema.month_first)),
    ] {
        described[name] = value;
    }
    described
}

/// Returns the first and last value of a time column.
fn time_range(table: &OpenTable, field: &Field) -> ApiResult<Value> {
    let names = ["min", "max"].map(|function| format!("{}__{function}", field.key()));
    let request = table.request(names.iter().map(|name| (name.as_str(), "")));
    let request = request.map_err(|error| refused(&error.0))?;
    let range = first_rows_of(table, &request)?.into_iter().next();
    // Another column may have such a name, and then the request is no aggregate.
    let is_aggregate = request.aggregates.len() == names.len();
    Ok(if is_aggregate { range.unwrap_or_default() } else { Value::Null })
}

fn first_rows_of(table: &OpenTable, request: &Request) -> ApiResult<Vec<Value>> {
    let mut cursor = table.answer(request, &Conditions::default())?.cursor;
    let batch = cursor.next_batch()?;
    Ok(batch.map_or_default(|batch| cells(&batch, cursor.fields()).take(FIRST_ROWS).collect()))
}

/// Returns each row of a batch as a list of its first cells.
pub(super) fn cells<'a>(batch: &'a Batch, fields: &'a [Field]) -> impl Iterator<Item = Value> + 'a {
    let table = batch.table();
    (0..table.rows()).map(move |row| {
        let cells = table.row(row).zip(fields).take(COLUMNS_MAX);
        cells.map(|(text, field)| cell_json(field, text)).collect::<Value>()
    })
}

/// Returns a cell as text. A JSON number would be rounded by clients that parse it as a float.
fn cell_json(field: &Field, text: &str) -> Value {
    if text.is_empty() { Value::Null } else { plain_cell(field.column(), text).into() }
}

/// Lists warnings in English.
pub(super) fn warnings(warnings: &[Warning]) -> Value {
    let listed = warnings.iter().map(|warning| {
        let Warning { code, column, message, .. } = warning;
        json!({ "code": code, "column": column, "message": message.english })
    });
    excerpt(listed, SECTION_BYTES_MAX)
}
