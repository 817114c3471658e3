//! The API endpoint for querying the tables in a dataset's files. Combined tables use the same
//! queries and responses.

mod download;
mod origin;
mod parameters;
mod parquet_file;
mod source;

use std::collections::BTreeSet;
use std::io::{self, Write};
use std::sync::Arc;

use axum::extract::State;
use axum::http::header::{CONTENT_TYPE, LINK};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, HeaderValue};
use axum::response::{IntoResponse as _, Response};
use dela_core::query::DatasetName;
use dela_core::usage::UsageKind;
use dela_protocol::id::FileId;
use dela_tables::{
    Csv, Cursor, ExportFormat, Query, Request, TableFile, Warning, is_grouping_parameter,
    write_json,
};
use serde_json::json;

use self::download::Download;
pub(crate) use self::download::{Format, wait_for_permit};
pub(crate) use self::origin::Origin;
use self::parameters::TableParameters;
pub(crate) use self::parameters::{ConditionParameters, RowParameters};
use self::source::Source;
use super::check::language_of;
use super::files::Shared;
use super::{datasets, files};
use crate::app::App;
use crate::error::{ApiError, Kind, Problems};
use crate::middleware::usage::{UsageRecorder, Use};
use crate::public_url::PublicAddress;
use crate::request::{Parameters, Segment, blocking, blocking_query, shown, word};

/// The maximum number of rows in a JSON response. The other formats have whole results.
const ROWS_MAX: usize = 1_000;

/// The maximum number of cells in a JSON response, where every row repeats the column names.
const CELLS_MAX: usize = 200_000;

/// The header with the total number of matching rows, for which CSV and JSON Lines have no field.
pub(crate) const TOTAL: HeaderName = HeaderName::from_static("x-total-count");

/// The codes of the warnings about a table, for formats that have no place for them.
const WARNINGS: HeaderName = HeaderName::from_static("x-table-warnings");

/// The maximum size of a response that is built in memory, the same as for a whole catalogue. A
/// small file can store a value once and use it in many rows.
const ANSWER_BYTES_MAX: usize = 64 * 1024 * 1024;

/// A response buffer that returns an error when it would exceed the size limit.
#[derive(Debug, Default)]
pub(crate) struct Answer(pub(crate) Vec<u8>);

impl Write for Answer {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.0.len() + bytes.len() > ANSWER_BYTES_MAX {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        self.0.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// The parameter that requests CSV that is safe to open in a spreadsheet.
pub(crate) const ESCAPE_FORMULAS: &str = "_escape_formulas";

const PARQUET: Format = Format::Rows(ExportFormat::Parquet);

/// The values of `_format`. JSON is a page, and the others are downloads.
const FORMATS: [(&str, Option<Format>); 7] = [
    ("json", None),
    ("jsonl", Some(Format::Rows(ExportFormat::JsonLines))),
    ("csv", Some(Format::Rows(ExportFormat::Csv(Csv::Comma)))),
    ("csv-semicolon", Some(Format::Rows(ExportFormat::SpreadsheetCsv(Csv::Semicolon)))),
    ("parquet", Some(PARQUET)),
    ("xlsx", Some(Format::Xlsx)),
    ("geojson", Some(Format::Rows(ExportFormat::GeoJson))),
];

/// Removes the format parameters from a query, and returns the download that they select.
pub(crate) fn take_format(question: &mut Question) -> Result<Option<Format>, ApiError> {
    let format = match question.take("_format") {
        Some(name) => word("_format", &name, &FORMATS)?,
        None => None,
    };
    let escapes_formulas = match question.take(ESCAPE_FORMULAS) {
        Some(value) => word(ESCAPE_FORMULAS, &value, &[("true", true), ("false", false)])?,
        None => false,
    };
    Ok(match format {
        Some(Format::Rows(ExportFormat::Csv(csv))) if escapes_formulas => {
            Some(Format::Rows(ExportFormat::SpreadsheetCsv(csv)))
        }
        other => other,
    })
}

/// Removes `_format` from a query at a URL that ends in `.parquet`, and returns that format.
pub(crate) fn take_parquet(question: &mut Question) -> Result<Format, ApiError> {
    question.take("_format").map_or(Ok(PARQUET), |it| word("_format", &it, &[("parquet", PARQUET)]))
}

/// A query on one of a dataset's tables, parsed from URL parameters.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Question {
    /// The name of the file. The default is the first file that has a table.
    pub(crate) file: Option<String>,
    /// The index of the table in the file.
    pub(crate) table: usize,
    /// The remaining parameters, such as filters and the sort order.
    pub(crate) rest: Vec<(String, String)>,
}

/// The parameter with the hash of an older edition. It stays in `rest`, so that URLs built from
/// the query keep it.
const EDITION: &str = "_edition";

impl Question {
    /// Parses a query string. Names that begin with `_` are reserved, and all others are column
    /// filters.
    pub(crate) fn read(query: &str) -> Result<Self, ApiError> {
        let mut question = Self::default();
        for (name, value) in form_urlencoded::parse(query.as_bytes()) {
            match &*name {
                "_file" => question.file = Some(value.into_owned()).filter(|name| !name.is_empty()),
                // HTML forms also submit their empty fields.
                "_table" | "_format" | ESCAPE_FORMULAS if value.is_empty() => {}
                "_table" => {
                    question.table = value.parse().map_err(|_| {
                        let hint = "use _table=0 for the file's first table, or omit the parameter";
                        ApiError::new(Kind::BadRequest, "_table is not a number", hint)
                    })?;
                }
                _ => question.rest.push((name.into_owned(), value.into_owned())),
            }
        }
        Ok(question)
    }

    /// Removes a parameter and returns its value.
    pub(crate) fn take(&mut self, name: &str) -> Option<String> {
        let at = self.rest.iter().position(|(one, _)| one == name)?;
        Some(self.rest.remove(at).1)
    }

    /// Parses the remaining parameters as a table query.
    pub(crate) fn query(&self) -> Result<Query, ApiError> {
        let asked = self.asked().filter(|(name, _)| *name != EDITION);
        Query::parse(asked).map_err(|error| refused(&error.0))
    }

    /// Parses the remaining parameters as a query on `table`, which may group its rows.
    pub(crate) fn request(&self, table: &TableFile) -> Result<Request, ApiError> {
        let asked = self.asked().filter(|(name, _)| *name != EDITION);
        table.request(asked).map_err(|error| refused(&error.0))
    }

    /// Returns the hash of the requested edition, if one is given.
    pub(crate) fn edition(&self) -> Result<Option<FileId>, ApiError> {
        self.hash(EDITION)
    }

    /// Returns the hash of an edition in a parameter.
    pub(crate) fn hash(&self, parameter: &str) -> Result<Option<FileId>, ApiError> {
        let named = self.asked().find(|(name, _)| *name == parameter);
        named.map(|(_, hash)| hash.parse()).transpose().map_err(|_| {
            let hint = "use a hash from the file's `editions`, or omit the parameter to get the \
                newest";
            let detail = format!("{parameter} is not the hash of an edition");
            ApiError::new(Kind::BadRequest, detail, hint)
        })
    }

    /// Finds the requested edition.
    pub(crate) async fn find(&self, app: &App, dataset: DatasetName) -> Result<Shared, ApiError> {
        let (finder, file, edition) = (app.clone(), self.file.clone(), self.edition()?);
        blocking(move || files::edition(&finder, &dataset, file.as_deref(), edition.as_ref())).await
    }

    /// Rejects any parameter other than `known`, `_file` and `_table`.
    pub(crate) fn allow_only(&self, known: &[&str]) -> Result<(), ApiError> {
        let Some((name, _)) = self.rest.iter().find(|(name, _)| !known.contains(&&**name)) else {
            return Ok(());
        };
        let hint = format!("the parameters are _file, _table, {}", known.join(", "));
        Err(ApiError::new(Kind::BadRequest, format!("unknown parameter {}", shown(name)), hint))
    }

    /// Returns the parameters without the empty fields that HTML forms submit.
    pub(crate) fn asked(&self) -> impl Iterator<Item = (&str, &str)> {
        let needs_no_value = |name: &str| {
            name.ends_with("null") || name.ends_with("blank") || is_grouping_parameter(name)
        };
        let pairs = self.rest.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        pairs.filter(move |(name, value)| !value.is_empty() || needs_no_value(name))
    }
}

/// Converts a rejected query to a 400 error.
pub(crate) fn refused(refusal: &dela_tables::Refusal) -> ApiError {
    let hint = refusal.hint.as_ref().map(ToString::to_string).unwrap_or_default();
    ApiError::new(Kind::BadRequest, refusal.message.to_string(), hint)
}

/// Finds a table, fetching its file if needed, and counts the use.
pub(crate) async fn find(
    app: &App,
    dataset: DatasetName,
    question: &Question,
) -> Result<(Shared, TableFile), ApiError> {
    let shared = question.find(app, dataset).await?;
    let table = Box::pin(app.table(&shared, question.table)).await?;
    UsageRecorder::here().put(Use::Of(shared.dataset(), UsageKind::Table));
    Ok((shared, table))
}

/// Query a dataset's table
///
/// Any parameter not listed here is a filter on a column: `Halt=5`, `Halt__greater=5`,
/// `Halt__less=`, `Plats__contains=`, `Plats__in=a,b` or `Halt__isnull=`. Values are returned
/// exactly as they appear in the file, and a column's type affects only comparison and sorting. The
/// `X-Total-Count` header has the total number of matching rows, and `Link` has the URL of the next
/// page.
///
/// `Plats__groupby` groups the rows, and `Datum__groupby=month` groups dates by year, quarter, month
/// or day. `Halt__sum`, `Halt__avg`, `Halt__min`, `Halt__max`, `Halt__count` and `__count` each add
/// a result column of that name, which can be sorted and filtered: `Halt__sum__greater=5`. `total`
/// is then the number of groups, and `matching_rows` the number of rows in them.
///
/// A JSON response has the `warnings` about the table and the aggregates, and `X-Table-Warnings` has
/// their codes in every format. `left_out` counts the rows that a comparison skipped because their
/// cell is not of the column's type, such as `<0,5` among numbers.
///
/// Every format except JSON returns the whole result. A download that fails midway is aborted, so
/// that the client reports an error. A result that does not fit a sheet is rejected as xlsx.
#[utoipa::path(
    get,
    path = "/api/v1/datasets/{id}/rows",
    operation_id = "rows",
    tag = "datasets",
    params(
        ("id" = String, Path,
            description = "The dataset's id, the first 8 or more digits of its id, or its IRI"),
        TableParameters,
        RowParameters,
    ),
    responses(
        (status = 200, content((Object = "application/json"), (String = "text/csv"),
            (Object = "application/geo+json"),
            (String = "application/x-ndjson"), (Vec<u8> = "application/vnd.apache.parquet"),
            (Vec<u8> = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet")),
            description = "The matching rows"),
        (status = 206, content((Vec<u8> = "application/vnd.apache.parquet")),
            description = "The requested range of the whole table as Parquet"),
        (status = 304, description = "The whole table as Parquet matches `If-None-Match`"),
        Problems
    )
)]
pub(crate) async fn rows(
    State(app): State<App>,
    Segment(id): Segment,
    here: PublicAddress,
    parts: Parts,
) -> Result<Response, ApiError> {
    let mut question = Question::read(parts.uri.query().unwrap_or_default())?;
    let format = take_format(&mut question)?;
    let found = find_origin(&app, &id, &question).await?;
    Box::pin(respond(app, found, question, format, &here, parts)).await
}

/// Download a dataset's table as Parquet
///
/// The same as `rows` with `_format=parquet`, at a URL that programs recognise by its extension. It
/// takes the same filters. Without any, it supports `Range`, `If-Range` and `If-None-Match`, so that
/// DuckDB and Polars can query the table in place.
#[utoipa::path(
    get,
    path = "/api/v1/datasets/{id}/rows.parquet",
    operation_id = "rows_parquet",
    tag = "datasets",
    params(
        ("id" = String, Path,
            description = "The dataset's id, the first 8 or more digits of its id, or its IRI"),
        TableParameters,
    ),
    responses(
        (status = 200, content((Vec<u8> = "application/vnd.apache.parquet")),
            description = "The table"),
        (status = 206, content((Vec<u8> = "application/vnd.apache.parquet")),
            description = "The requested range"),
        (status = 304, description = "The table matches `If-None-Match`"),
        Problems
    )
)]
pub(crate) async fn parquet(
    State(app): State<App>,
    Segment(id): Segment,
    here: PublicAddress,
    parts: Parts,
) -> Result<Response, ApiError> {
    let mut question = Question::read(parts.uri.query().unwrap_or_default())?;
    let format = take_parquet(&mut question)?;
    let found = find_origin(&app, &id, &question).await?;
    Box::pin(respond(app, found, question, Some(format), &here, parts)).await
}

async fn find_origin(
    app: &App,
    id: &str,
    question: &Question,
) -> Result<(Origin, TableFile), ApiError> {
    let (shared, table) = Box::pin(find(app, datasets::name(id)?, question)).await?;
    Ok((Origin::Edition(Box::new(shared)), table))
}

/// Responds with a download in `format`, or else with a page of JSON.
pub(crate) async fn respond(
    app: App,
    (origin, table): (Origin, TableFile),
    question: Question,
    format: Option<Format>,
    here: &PublicAddress,
    parts: Parts,
) -> Result<Response, ApiError> {
    let mut request = question.request(&table)?;
    let (path, query) = origin.paging(parts.uri.path(), parts.uri.query().unwrap_or_default());
    let path_after = move |after: usize| format!("{path}?{}", with_after(&query, after));
    let url_after = {
        let (here, path_after) = (here.clone(), path_after.clone());
        move |after: usize| here.of(&path_after(after))
    };
    let Some(format) = format else {
        let page = move || {
            request.query.limit = request.query.limit.min(rows_max(width(&table, &request)));
            let (cursor, warnings) = (table.run(&request)?, origin.warnings(&request));
            let summary = Summary::of(&cursor, &warnings);
            // A combined table's body is the same on every node, so it has no absolute URL.
            let (next, fields) = match &origin {
                Origin::Edition(_) => (cursor.next_after().map(&url_after), None),
                Origin::Combined(it) => {
                    (cursor.next_after().map(path_after), Some(it.sources_json()))
                }
            };
            let body = json_page(&table, &request, cursor, next.as_deref(), (&warnings, fields))?;
            let response = ([(CONTENT_TYPE, "application/json")], body).into_response();
            Ok::<_, ApiError>(summary.add_to(response, url_after))
        };
        return blocking_query(page).await;
    };
    if !question.asked().any(|(name, _)| matches!(name, "_limit" | "_size")) {
        request.query.limit = usize::MAX;
    }
    let (is_whole, index) = (question.asked().all(|(name, _)| name == EDITION), question.table);
    let language = language_of(&mut Parameters::default(), &parts.headers)?;
    let download = blocking(move || {
        let source = Source::find(&app, &origin, &question, origin.warnings(&request))?;
        Ok::<_, ApiError>(Download { app, origin, table, request, format, source, language })
    });
    let download = Arc::new(download.await?);
    let (response, summary) = if is_whole && format == PARQUET {
        parquet_file::respond(download, index, parts).await?
    } else {
        download.respond(&parts).await?
    };
    Ok(summary.add_to(response, url_after))
}

/// Returns the number of columns in the result of a request.
fn width(table: &TableFile, request: &Request) -> usize {
    match request.query.columns.len() {
        0 if request.is_grouped() => request.groups.len() + request.aggregates.len(),
        0 => table.fields().len(),
        selected => selected,
    }
}

/// Returns the maximum number of rows in a response with this many columns.
pub(crate) fn rows_max(columns: usize) -> usize {
    ROWS_MAX.min(CELLS_MAX / columns.max(1)).max(1)
}

/// Returns the error for a response that is too large. `limit` names the paging parameter.
pub(crate) fn too_long(limit: &str) -> ApiError {
    ApiError::new(
        Kind::BadRequest,
        format!("the response is larger than {} MiB", ANSWER_BYTES_MAX >> 20),
        format!("request fewer rows ({limit}) or columns, or download the file instead"),
    )
}

/// Returns the query string of the next page.
pub(crate) fn with_after(query: &str, after: usize) -> String {
    let kept = form_urlencoded::parse(query.as_bytes()).filter(|(name, _)| name != "_after");
    let mut next = form_urlencoded::Serializer::new(String::new());
    next.extend_pairs(kept).append_pair("_after", &after.to_string()).finish()
}

/// Returns the remaining rows of `cursor` as the body of a JSON response. `cursor` is the result
/// of `request` on `table`, and `next` is the URL of the next page. The origin may add warnings,
/// and the fields of a JSON object. It reads the disk.
fn json_page(
    table: &TableFile,
    request: &Request,
    cursor: Cursor,
    next: Option<&str>,
    (warnings, fields): (&[Warning], Option<&str>),
) -> Result<Vec<u8>, ApiError> {
    let columns = cursor.fields().iter().map(|field| {
        let mut described = json!({ "name": field.key(), "kind": field.column().kind() });
        if let Some(unit) = field.column().unit() {
            described["unit"] = unit.into();
        }
        if field.odd_cells() > 0 {
            described["odd_cells"] = field.odd_cells().into();
        }
        described
    });
    let warnings = warnings.iter().chain(cursor.warnings()).map(|warning| {
        json!({ "code": warning.code, "column": warning.column, "message": warning.message })
    });
    let mut head = json!({
        "total": cursor.total(),
        "next": next,
        "columns": columns.collect::<Vec<_>>(),
        "schema_status": table.outline().status(),
        "warnings": warnings.collect::<Vec<_>>(),
        "left_out": cursor.left_out(),
    });
    if request.is_grouped() {
        head["matching_rows"] = cursor.matching_rows().into();
    }
    let batch = cursor.into_batch(ANSWER_BYTES_MAX)?.ok_or_else(|| too_long("_limit"))?;
    let (head, mut body) = (head.to_string(), Answer::default());
    let open = head.strip_suffix('}').unwrap_or(&head);
    let fields = fields.and_then(|fields| fields.strip_prefix('{')?.strip_suffix('}'));
    let (fields, comma) = fields.map_or(("", ""), |fields| (fields, ","));
    write!(body, "{open},{fields}{comma}\"rows\":")
        .and_then(|()| write_json(&batch.page(), &mut body))
        .and_then(|()| body.write_all(b"}"))
        .map_err(|_| too_long("_limit"))?;
    Ok(body.0)
}

/// Returns the header with the codes of a table's warnings, for APIs that have no place for them.
pub(crate) fn warning_header(table: &TableFile) -> HeaderMap {
    warning_codes(table.outline().warnings()).map(|codes| (WARNINGS, codes)).into_iter().collect()
}

fn warning_codes(warnings: &[Warning]) -> Option<HeaderValue> {
    // Any agency can sign a warning, so its code is checked.
    let is_code = |code: &&str| {
        (1..=40).contains(&code.len())
            && code.bytes().all(|it| it.is_ascii_lowercase() || it == b'-')
    };
    let codes = warnings.iter().map(|warning| warning.code.as_str()).filter(is_code);
    let codes = Vec::from_iter(codes.collect::<BTreeSet<_>>()).join(", ");
    HeaderValue::from_str(&codes).ok().filter(|codes| !codes.is_empty())
}

/// The facts about a result that every format has in its headers.
#[derive(Debug)]
struct Summary {
    total: usize,
    next_after: Option<usize>,
    warning_codes: Option<HeaderValue>,
}

impl Summary {
    fn new(total: usize, next_after: Option<usize>, warnings: &[Warning]) -> Self {
        Self { total, next_after, warning_codes: warning_codes(warnings) }
    }

    /// Summarises a result, with the further warnings of its origin.
    fn of(cursor: &Cursor, warnings: &[Warning]) -> Self {
        Self::new(cursor.total(), cursor.next_after(), &[warnings, cursor.warnings()].concat())
    }

    /// Adds the headers. `url_after` returns the URL of the rows after an offset.
    fn add_to(self, mut response: Response, url_after: impl Fn(usize) -> String) -> Response {
        let link = self.next_after.map(|after| format!("<{}>; rel=\"next\"", url_after(after)));
        let link = link.and_then(|link| HeaderValue::from_str(&link).ok());
        let headers = response.headers_mut();
        headers.insert(TOTAL, self.total.into());
        headers.extend(self.warning_codes.map(|codes| (WARNINGS, codes)));
        headers.extend(link.map(|link| (LINK, link)));
        response
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_with_a_leading_underscore_are_reserved_and_all_others_are_filters() {
        let question = Question::read("_file=a.csv&_table=1&file=x&Halt__greater=5&tom=").unwrap();
        assert_eq!((question.file.as_deref(), question.table), (Some("a.csv"), 1));
        let query = question.query().unwrap();
        assert_eq!(query.filters.len(), 2, "an empty field is not a filter");
        assert_eq!(Question::read("Halt__isnull=").unwrap().query().unwrap().filters.len(), 1);
        assert_eq!(Question::read("a__groupby&b__sum=&c=").unwrap().asked().count(), 2);
        assert_eq!(Question::read("_table=&_format=&_file=").unwrap(), Question::default());
        assert!(Question::read("_table=x").is_err());
    }

    #[test]
    fn the_next_page_keeps_the_other_parameters() {
        assert_eq!(with_after("_after=3&Plats=%C3%85viken", 6), "Plats=%C3%85viken&_after=6");
    }
}
