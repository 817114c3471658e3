//! A read-only implementation of EntryScape's RowStore API.
//!
//! Most tables that Swedish agencies offer as an API are served by RowStore, and existing clients
//! only need to change the host name. [`resolve`] maps an id to the file with the same data.
//!
//! Invariants:
//! - Responses have RowStore's structure and names: column names are lower case, and values are
//!   strings exactly as they appear in the file.
//! - Input that RowStore silently ignores, such as an unknown column, is rejected with a reason.

use std::collections::{BTreeSet, HashMap};
use std::io::{self, Write as _};
use std::time::Instant;

use axum::http::Version;
use axum::http::header::{ACCEPT, CONTENT_TYPE};
use axum::response::{IntoResponse as _, Redirect, Response};
use dela_core::publish::storage::edition_files::SharedEdition;
use dela_core::query::rowstore::{ResolveError, resolve};
use dela_core::query::{DatasetName, IndexError};
use dela_core::tables::{Conditions, OpenTable};
use dela_tables::{Comparison, Filter, Query, Request, Table};
use serde_json::{Value, json};

use super::ckan::{is_callback, jsonp_response};
use super::export::{Export, Layout};
use crate::app::App;
use crate::error::{ApiError, ApiResult, Kind};
use crate::public_url::PublicAddress;
use crate::request::table::{COMPLETE, EDITION, STRICT, TableRequest, VERSION};
use crate::request::{Segment, Segments, blocking, blocking_query, shown};
use crate::response::conditional::ConditionalRequest;
use crate::tables::response::{ResponseBuffer, answer_headers, pinned_query, rows_max, too_long};
use crate::url;

mod export;

/// The default number of rows, as in RowStore.
const ROWS: usize = 100;

/// The characters that make RowStore treat a value as a regular expression, as a leading `~` also
/// does.
const EXPRESSION_SIGNS: [char; 10] = ['^', '$', '(', '|', '[', '*', '+', '{', '?', '/'];

/// The parameters of a RowStore request.
#[derive(Debug, Default, PartialEq, Eq)]
struct RowStoreQuery {
    limit: Option<usize>,
    offset: usize,
    callback: Option<String>,
    file: Option<String>,
    /// Dela's parameters for the edition and the conditions.
    pins: Vec<(String, String)>,
    /// A column in lower case, and whether it descends.
    sort: Option<(String, bool)>,
    /// The filters: lower-case column names with their values.
    columns: Vec<(String, String)>,
}

impl RowStoreQuery {
    fn read(query: &str) -> ApiResult<Self> {
        let mut parameters = Self::default();
        for (name, value) in form_urlencoded::parse(query.as_bytes()) {
            let name = name.trim();
            let value = value.trim();
            match name {
                "" => {}
                // HTML forms also submit their empty fields.
                "_limit" | "_offset" | "_callback" | "_file" | "_sort" if value.is_empty() => {}
                "_limit" => {
                    parameters.limit = parse_number(name, value)?.filter(|limit| *limit > 0);
                }
                "_offset" => parameters.offset = parse_number(name, value)?.unwrap_or_default(),
                "_callback" if is_callback(value) => parameters.callback = Some(value.to_owned()),
                "_callback" => {
                    let hint = "give the name of a function, such as callback";
                    let detail = "_callback is not a valid function name";
                    return Err(ApiError::bad_request(detail, hint));
                }
                "_file" => parameters.file = Some(value.to_owned()),
                EDITION | VERSION | COMPLETE | STRICT => {
                    parameters.pins.push((name.to_owned(), value.to_owned()));
                }
                "_sort" => parameters.sort = Some(parse_sort(value)),
                _ => parameters.columns.push((name.to_lowercase(), value.to_owned())),
            }
        }
        Ok(parameters)
    }

    /// Fails if it selects or orders rows.
    fn refuse_for_export(&self) -> ApiResult<()> {
        let only_file_and_pins =
            Self { file: self.file.clone(), pins: self.pins.clone(), ..Self::default() };
        if *self == only_file_and_pins {
            return Ok(());
        }
        let detail = "an export has all rows, and takes no parameter other than _file";
        let hint = "to filter, sort or page, replace /export with /json";
        Err(ApiError::bad_request(detail, hint))
    }

    /// Converts the parameters to a table query.
    fn to_table_query(&self, column_names: &[String], table: &Table) -> ApiResult<Query> {
        let key_of = |name: &str| {
            let position = column_names.iter().position(|known| known == name);
            let column = position.and_then(|index| table.columns().get(index));
            column.map(|column| column.key().to_owned()).ok_or_else(|| {
                let column_names: String =
                    column_names.join(", ").chars().take(COLUMNS_CHARS_MAX).collect();
                let hint = format!("the columns are: {column_names}");
                ApiError::bad_request(format!("there is no column {}", shown(name)), hint)
            })
        };

        let sort = match &self.sort {
            Some((name, descending)) => Some((key_of(name)?, *descending)),
            None => None,
        };
        let filters = self.columns.iter().map(|(name, value)| {
            // A value is a regular expression if it begins with `~` or has the special characters
            // of one.
            let (comparison, value) = match value.strip_prefix('~') {
                Some(value) => (Comparison::Matches, value),
                None if value.contains(EXPRESSION_SIGNS) => (Comparison::Matches, value.as_str()),
                None => (Comparison::Exact, value.as_str()),
            };
            Ok(Filter { column: key_of(name)?, comparison, value: value.to_owned() })
        });

        let limit = self.limit.unwrap_or(ROWS).min(rows_max(table.columns().len()));
        let filters = filters.collect::<Result<_, ApiError>>()?;
        Ok(Query { filters, sort, limit, after: self.offset, ..Query::default() })
    }
}

/// Parses `COLUMN[,asc|,desc]` into the column in lower case, and whether it descends.
fn parse_sort(value: &str) -> (String, bool) {
    let value = value.to_lowercase();
    let (column, descending) = match value.rsplit_once(',') {
        Some((column, order)) if order.trim() == "desc" => (column, true),
        Some((column, order)) if order.trim() == "asc" => (column, false),
        _ => (value.as_str(), false),
    };
    (column.trim().to_owned(), descending)
}

/// The maximum length of the list of column names in an error.
const COLUMNS_CHARS_MAX: usize = 400;

/// Parses a number. As in RowStore, a negative number counts as absent.
fn parse_number(name: &str, value: &str) -> ApiResult<Option<usize>> {
    let number: i64 = value.parse().map_err(|_| {
        let detail = format!("{name}={} is not a number", shown(value));
        ApiError::bad_request(detail, format!("use a whole number, such as {name}=100"))
    })?;
    Ok(usize::try_from(number).ok())
}

/// Returns RowStore's names for the columns, which are in lower case.
fn column_names(table: &Table) -> Vec<String> {
    let mut taken = BTreeSet::new();
    // Names that differ only in case get a numeric suffix. The last suffix of each name is
    // remembered, because a file can have thousands of such names.
    let mut last_suffixes: HashMap<String, usize> = HashMap::new();
    let column_names = table.columns().iter().map(|column| {
        let lower_case = column.key().to_lowercase();
        let mut name = lower_case.clone();
        while !taken.insert(name.clone()) {
            let suffix = last_suffixes.entry(lower_case.clone()).or_insert(1);
            *suffix += 1;
            name = format!("{lower_case}_{suffix}");
        }
        name
    });
    column_names.collect()
}

/// Query a table through the RowStore API
///
/// Clients written for EntryScape's RowStore only need to change the host name. Any parameter not
/// listed here filters on the column with that lower-case name. A value that starts with `~` or
/// contains regular expression metacharacters is treated as a regular expression.
#[utoipa::path(
    get,
    path = "/rowstore/dataset/{id}",
    operation_id = "rowstore",
    tag = "datasets",
    params(
        ("id" = String, Path,
            description = "The id in a distribution's RowStore URL, or a Dela dataset id"),
        ("_limit" = Option<i64>, Query,
            description = "The number of rows to return (default: 100, at most 1,000)"),
        ("_offset" = Option<i64>, Query, description = "The number of rows to skip"),
        ("_sort" = Option<String>, Query,
            description = "The column to sort by, optionally followed by `,asc` or `,desc` (a Dela \
            extension)"),
        ("_callback" = Option<String>, Query,
            description = "The name of a JSONP callback function"),
        ("_file" = Option<String>, Query,
            description = "The name of the file, if the dataset has several (a Dela extension)"),
    ),
    responses(
        (status = 200, body = Object,
            description = "The rows in `results`, and the total number of matches in \
            `resultCount`"),
        (status = 303, description = "For browsers, a redirect to the table's page"),
    )
)]
pub(crate) async fn rows(
    app: App,
    Segment(id): Segment,
    base_url: PublicAddress,
    version: Version,
    request: ConditionalRequest,
) -> ApiResult<Response> {
    let accept = request.headers.get(ACCEPT).and_then(|accept| accept.to_str().ok());
    let is_browser = accept.is_some_and(|accept| accept.contains("text/html"));
    respond_in_form(app, id, if is_browser { "html" } else { "json" }, base_url, request, version)
        .await
}

/// Get a table's rows or metadata through the RowStore API
///
/// `json` returns the rows, `info` the columns, and `swagger` a Swagger 2.0 description of the
/// table's API. `html` redirects to the table's page. `export` returns all rows as a JSON array, or
/// as CSV with `Accept: text/csv`. `aliases` returns an array of the table's other names.
#[utoipa::path(
    get,
    path = "/rowstore/dataset/{id}/{form}",
    operation_id = "rowstore_form",
    tag = "datasets",
    params(
        ("id" = String, Path,
            description = "The id in a distribution's RowStore URL, or a Dela dataset id"),
        ("form" = String, Path,
            description = "The representation: json, info, swagger, html, export or aliases"),
        ("_limit" = Option<i64>, Query,
            description = "The number of rows to return (default: 100, at most 1,000)"),
        ("_offset" = Option<i64>, Query, description = "The number of rows to skip"),
    ),
    responses(
        (status = 200, body = Object,
            description = "The rows, the columns, the aliases or the Swagger document"),
        (status = 303, description = "A redirect to the table's page"),
    )
)]
pub(crate) async fn form(
    app: App,
    Segments(segments): Segments,
    base_url: PublicAddress,
    version: Version,
    request: ConditionalRequest,
) -> ApiResult<Response> {
    let [id, form] = <[String; 2]>::try_from(segments).unwrap_or_default();
    respond_in_form(app, id, &form, base_url, request, version).await
}

async fn respond_in_form(
    app: App,
    id: String,
    form: &str,
    base_url: PublicAddress,
    request: ConditionalRequest,
    version: Version,
) -> ApiResult<Response> {
    let mut parameters = RowStoreQuery::read(&request.query)?;
    let index = app.index.clone();
    let requested_id = id.clone();
    let requested_file = parameters.file.clone();
    let (dataset, file) = blocking(move || {
        resolve(&index, &requested_id, requested_file)
            .map_err(|error| resolve_error(error, &requested_id))
    })
    .await?;

    let mut table_request = TableRequest { file, table: None, rest: parameters.pins.clone() };
    let table = app.find_file_table(DatasetName::Id(dataset), &table_request).await?;
    let Some(shared) = table.edition().cloned() else { unreachable!("a file was selected") };
    let conditions = table_request.take_conditions(Some(&table))?;
    table.require(&conditions)?;
    // A pin that was not taken as a condition has the name of a column, and filters on it.
    parameters.columns.extend(table_request.rest.into_iter().filter(|(name, _)| name != EDITION));

    let path = format!("/rowstore/dataset/{}", url::segment(&id));
    let callback = parameters.callback.clone();
    let body = match form {
        "export" => {
            parameters.refuse_for_export()?;
            let export = export::export(&app, &id, table, conditions, &request.headers, version);
            return Box::pin(export).await;
        }
        "aliases" => json!(aliases(&id)),
        "json" => {
            let render = move || {
                respond_with_rows(
                    &parameters,
                    &table,
                    &conditions,
                    &base_url.of(&path),
                    &request.query,
                )
            };
            return blocking_query(render).await;
        }
        "html" => {
            let page = format!("/dataset/{dataset}/table");
            let page = url::with_query(&page, [("_file", shared.name.as_str())]);
            return Ok(Redirect::to(&page).into_response());
        }
        "info" => {
            let render =
                move || Ok::<_, ApiError>(table_info(&id, &shared, &table, &base_url.of(&path)));
            blocking(render).await?
        }
        "swagger" => {
            let render =
                move || Ok::<_, ApiError>(swagger(&id, table.outline(), &base_url.of("/rowstore")));
            blocking(render).await?
        }
        _ => {
            let detail = format!("unknown table representation {}", shown(form));
            let hint = "use json, info, swagger, html, export or aliases";
            return Err(ApiError::new(Kind::NotFound, detail, hint));
        }
    };
    Ok(match callback {
        Some(name) => jsonp_response(&name, body.to_string().into_bytes()),
        None => ([(CONTENT_TYPE, "application/json")], body.to_string()).into_response(),
    })
}

/// Returns the known aliases of a table: the id in the request, if it is a word and not a UUID.
fn aliases(id: &str) -> Vec<&str> {
    if id.parse::<DatasetName>().is_ok() { Vec::new() } else { vec![id] }
}

/// Responds with a page of rows.
fn respond_with_rows(
    parameters: &RowStoreQuery,
    table: &OpenTable,
    conditions: &Conditions,
    path: &str,
    query: &str,
) -> ApiResult<Response> {
    let column_names = column_names(table.outline());
    let request = Request::from(parameters.to_table_query(&column_names, table.outline())?);
    let began = Instant::now();
    let answer = table.answer(&request, conditions)?;
    let headers = answer_headers(table, &answer);
    let cursor = answer.cursor;

    let limit = request.query.limit;
    let offset = request.query.after;
    let mut head = json!({
        "limit": limit,
        "offset": offset,
        "resultCount": cursor.total(),
        "queryTime": u64::try_from(began.elapsed().as_millis()).unwrap_or(u64::MAX),
    });

    let query = pinned_query(table, query, &["_offset", "_limit"]);
    let link_at =
        |offset: usize| json!(format!("{path}/json?_offset={offset}&_limit={limit}&{query}"));
    if let Some(previous) = offset.checked_sub(limit) {
        head["prev"] = link_at(previous);
    }
    if let Some(next) = cursor.next_after() {
        head["next"] = link_at(next);
    }

    let mut body = ResponseBuffer::default();
    let head = head.to_string();
    let body_too_long = |_: io::Error| too_long("_limit");
    // The head's closing brace is removed, so that the rows can follow in the same object.
    write!(body, "{},\"results\":", head.strip_suffix('}').unwrap_or(&head))
        .map_err(body_too_long)?;
    Export::new(cursor, json_objects(&column_names)).write_to(&mut body)?.map_err(body_too_long)?;
    body.write_all(b"}").map_err(body_too_long)?;

    let response = match &parameters.callback {
        Some(name) => jsonp_response(name, body.0),
        None => ([(CONTENT_TYPE, "application/json")], body.0).into_response(),
    };
    Ok((headers, response).into_response())
}

/// Returns the layout of a JSON array of objects, with a string for each of `column_names`.
fn json_objects(column_names: &[String]) -> Layout {
    let keys: Vec<String> = column_names.iter().map(|name| json!(name).to_string()).collect();
    let name_bytes = keys.iter().map(String::len).sum();
    let objects = Layout::lines(move |batch, row, out| {
        out.write_all(b"{")?;
        for (index, (value, key)) in batch.table().row(row).zip(&keys).enumerate() {
            write!(out, "{}{key}:", if index > 0 { "," } else { "" })?;
            serde_json::to_writer(&mut *out, value)?;
        }
        out.write_all(b"}")
    });
    objects.in_json_array(name_bytes)
}

/// Returns a table's metadata.
fn table_info(id: &str, shared: &SharedEdition, table: &OpenTable, address: &str) -> Value {
    /// RowStore's status code for a table that can be queried.
    const AVAILABLE: u8 = 3;
    json!({
        "@context": "https://entrystore.org/rowstore/",
        "@id": address,
        "identifier": id,
        "status": AVAILABLE,
        "created": shared.edition.issued_at.to_string(),
        "columnnames": column_names(table.outline()),
        "rowcount": table.rows(),
        "aliases": aliases(id),
    })
}

/// Returns a Swagger 2.0 description of a table's API, which portals display.
fn swagger(id: &str, table: &Table, base: &str) -> Value {
    let (scheme, host_and_path) = base.split_once("://").unwrap_or(("http", base));
    let (host, path) = host_and_path.split_once('/').unwrap_or((host_and_path, ""));
    let parameter = |name: &str, kind: &str, description: &str| {
        json!({
            "name": name, "in": "query", "required": false, "type": kind,
            "description": description,
        })
    };

    let columns = column_names(table).into_iter().map(|name| {
        parameter(&name, "string", "Only rows with this value, which may be a regular expression")
    });
    let options = [
        parameter(
            "_limit",
            "integer",
            "The number of rows to return (default: 100, at most 1,000)",
        ),
        parameter("_offset", "integer", "The number of rows to skip"),
        parameter("_callback", "string", "The name of a JSONP callback function"),
    ];

    let get = json!({
        "summary": "Query the rows of the table",
        "operationId": "datasetQuery",
        "produces": ["application/json"],
        "parameters": columns.chain(options).collect::<Vec<_>>(),
        "responses": {
            "200": { "description": "The rows" },
            "400": { "description": "The query is invalid" },
            "404": { "description": "There is no such table" },
        },
    });
    json!({
        "swagger": "2.0",
        "info": {
            "title": table.title().unwrap_or("A table served through the RowStore API"),
            "version": dela_os::VERSION,
        },
        "schemes": [scheme],
        "host": host,
        "basePath": format!("/{path}"),
        "paths": { format!("/dataset/{id}"): { "get": get } },
    })
}

/// Returns the problem for a RowStore id that does not resolve to exactly one file.
fn resolve_error(error: ResolveError, id: &str) -> ApiError {
    let detail = error.to_string();
    match error {
        ResolveError::NotFound => ApiError::new(
            Kind::NotFound,
            format!("no dataset with a shared table has the URL …/rowstore/dataset/{}", shown(id)),
            "the dataset's agency can share the file with `dela put`; a Dela dataset id also works \
             here",
        ),
        ResolveError::SeveralDatasets(ids) => IndexError::Ambiguous { name: shown(id), ids }.into(),
        ResolveError::SeveralTables(file_names) => ApiError::new(
            Kind::Ambiguous,
            detail,
            format!("add _file= with one of {}", file_names.join(", ")),
        ),
        ResolveError::Index(error) => error.into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parameters_are_parsed_as_in_rowstore() {
        let query = RowStoreQuery::read("_limit=500&_offset=-1&%C3%85r=+2024&tom").unwrap();

        assert_eq!(query.limit, Some(500));
        assert_eq!(query.offset, 0);
        let filters = [("år".to_owned(), "2024".to_owned()), ("tom".to_owned(), String::new())];
        assert_eq!(query.columns, filters);
    }

    #[test]
    fn a_limit_must_be_a_number_and_zero_means_the_default() {
        assert_eq!(RowStoreQuery::read("_limit=0").unwrap(), RowStoreQuery::default());
        assert!(RowStoreQuery::read("_limit=many").is_err());
    }
}
