//! The API endpoint for querying the tables in a dataset's files. Combined tables use the same
//! queries and responses.

mod download;
mod parameters;
mod parquet_file;

use std::borrow::Cow;
use std::io::Write as _;
use std::sync::Arc;

use axum::http::HeaderValue;
use axum::http::header::{CONTENT_TYPE, LINK};
use axum::http::request::Parts;
use axum::response::{IntoResponse as _, Response};
use dela_catalogue::language::Language;
use dela_core::tables::{OpenTable, Origin, Rows};
use dela_tables::{
    Batch, Csv, Cursor, ExportFormat, Field, Request, TableFile, Value, Warning, write_json,
    write_json_value,
};
use serde_json::json;

use self::download::Download;
pub(crate) use self::download::Format;
pub(crate) use self::parameters::{ConditionParameters, RowParameters, TableParameters};
use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::public_url::PublicAddress;
use crate::request::openapi::DatasetPath;
use crate::request::table::{EDITION, ESCAPE_FORMULAS, TableRequest};
use crate::request::{Segment, accepted_language, blocking, blocking_query, word};
use crate::response::openapi::{MatchingRows, ParquetTable};
use crate::tables::combined_path;
use crate::tables::response::{
    ANSWER_BYTES_MAX, Answer, TOTAL, WARNINGS, rows_max, too_long, warning_codes,
};
use crate::url;

/// The parameter that requests an error unless the table has this version.
pub(crate) const VERSION: &str = "_version";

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
pub(crate) fn take_format(question: &mut TableRequest) -> ApiResult<Option<Format>> {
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
pub(crate) fn take_parquet(question: &mut TableRequest) -> ApiResult<Format> {
    question.take("_format").map_or(Ok(PARQUET), |it| word("_format", &it, &[("parquet", PARQUET)]))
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
/// or day. `Halt__sum`, `Halt__avg`, `Halt__min`, `Halt__max`, `Halt__median`, `Halt__count`,
/// `Halt__distinct` (the number of distinct values) and `__count` each add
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
    params(DatasetPath, TableParameters, RowParameters),
    responses(MatchingRows)
)]
pub(crate) async fn rows(
    app: App,
    Segment(id): Segment,
    here: PublicAddress,
    parts: Parts,
) -> ApiResult<Response> {
    let mut question = TableRequest::read(parts.uri.query().unwrap_or_default())?;
    let format = take_format(&mut question)?;
    let (_, table) = Box::pin(app.find_table(id.parse()?, &question)).await?;
    Box::pin(respond(app, table, question, format, &here, parts)).await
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
    params(DatasetPath, TableParameters),
    responses(ParquetTable)
)]
pub(crate) async fn parquet(
    app: App,
    Segment(id): Segment,
    here: PublicAddress,
    parts: Parts,
) -> ApiResult<Response> {
    let mut question = TableRequest::read(parts.uri.query().unwrap_or_default())?;
    let format = take_parquet(&mut question)?;
    let (_, table) = Box::pin(app.find_table(id.parse()?, &question)).await?;
    Box::pin(respond(app, table, question, Some(format), &here, parts)).await
}

/// The parameter that requests an error instead of a result with a warning.
pub(crate) const STRICT: &str = "_strict";

/// Responds with a download in `format`, or else with a page of JSON.
pub(crate) async fn respond(
    app: App,
    table: OpenTable,
    mut question: TableRequest,
    format: Option<Format>,
    here: &PublicAddress,
    parts: Parts,
) -> ApiResult<Response> {
    let is_strict = question.flag(STRICT)?;
    question.take(STRICT);
    let mut request = question.request(&table)?;
    if is_strict {
        let (table, request) = (table.clone(), request.clone());
        blocking_query(move || table.doubt(&request)?.map_or(Ok(()), |it| Err(ApiError::from(it))))
            .await?;
    }
    let (path, query) = paging(table.origin(), &parts.uri);
    let path_after = move |after: usize| format!("{path}?{}", with_after(&query, after));
    let url_after = {
        let (here, path_after) = (here.clone(), path_after.clone());
        move |after: usize| here.of(&path_after(after))
    };
    let is_sql = matches!(table.origin(), Origin::Sql(_));
    if (is_sql || format.is_some())
        && !question.non_empty_pairs().any(|(name, _)| matches!(name, "_limit" | "_size"))
    {
        request.query.limit = usize::MAX;
    }
    let Some(format) = format else {
        let page = move || {
            if !is_sql {
                request.query.limit = request.query.limit.min(rows_max(width(&table, &request)));
            }
            let rows = table.query(&request)?;
            let (summary, after) =
                (Summary::of(&rows.cursor, &rows.source_warnings), rows.cursor.next_after());
            // A combined table's body is the same on every node, so it has no absolute URL.
            let (next, fields) = match table.origin() {
                Origin::Edition(..) => (after.map(&url_after), None),
                Origin::Combined(it) => (after.map(path_after), Some(Cow::from(it.sources_json()))),
                Origin::Sql(it) => (
                    after.map(path_after),
                    Some(
                        json!({ "partial": table.is_partial(), "sources": it.sources })
                            .to_string()
                            .into(),
                    ),
                ),
            };
            let body = json_page(&table, &request, rows, next.as_deref(), fields.as_deref())?;
            let response = ([(CONTENT_TYPE, "application/json")], body).into_response();
            Ok::<_, ApiError>(summary.add_to(response, url_after))
        };
        return blocking_query(page).await;
    };
    let is_whole = question.non_empty_pairs().all(|(name, _)| name == EDITION);
    let language = accepted_language(&parts.headers).unwrap_or(Language::English);
    let download = blocking(move || {
        let parameters = question.non_empty_pairs().filter(|(name, _)| *name != EDITION);
        let source = app.tables.provenance(&table, &request, parameters)?;
        Ok::<_, ApiError>(Download { app, table, request, format, source, language })
    });
    let download = Arc::new(download.await?);
    let (response, summary) = if is_whole && format == PARQUET {
        parquet_file::respond(download, parts).await?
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

/// Returns the path and the query string to which the offset of another page is added. A combined
/// table's have its version, so that a change cannot make pages lose or repeat rows.
fn paging(origin: &Origin, uri: &axum::http::Uri) -> (String, String) {
    let (path, query) = (uri.path(), uri.query().unwrap_or_default());
    let Origin::Combined(table) = origin else { return (path.to_owned(), query.to_owned()) };
    let pairs: Vec<_> = form_urlencoded::parse(query.as_bytes()).collect();
    let pairs = pairs.iter().map(|(name, value)| (&**name, &**value));
    let pairs = pairs.filter(|(name, _)| *name != VERSION);
    let query = url::query(pairs.chain([(VERSION, table.version.as_str())]));
    (combined_path(table, path.rsplit('/').next().unwrap_or("rows")), query)
}

/// Returns the query string of the next page.
pub(crate) fn with_after(query: &str, after: usize) -> String {
    let kept = form_urlencoded::parse(query.as_bytes()).filter(|(name, _)| name != "_after");
    let mut next = form_urlencoded::Serializer::new(String::new());
    next.extend_pairs(kept).append_pair("_after", &after.to_string()).finish()
}

/// Returns the result of `request` on `table` as the body of a JSON response. `next` is the URL of
/// the next page, and `fields` is a JSON object with further fields. It reads the disk.
fn json_page(
    table: &OpenTable,
    request: &Request,
    rows: Rows,
    next: Option<&str>,
    fields: Option<&str>,
) -> ApiResult<Vec<u8>> {
    let (warnings, cursor) = (rows.warnings(), rows.cursor);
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
    let warnings = warnings.iter().map(|warning| {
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
    let as_lists = matches!(table.origin(), Origin::Sql(_)).then(|| cursor.fields().to_vec());
    let batch = cursor.into_batch(ANSWER_BYTES_MAX)?.ok_or_else(|| too_long("_limit"))?;
    let (head, mut body) = (head.to_string(), Answer::default());
    let open = head.strip_suffix('}').unwrap_or(&head);
    let fields = fields.and_then(|fields| fields.strip_prefix('{')?.strip_suffix('}'));
    let (fields, comma) = fields.map_or(("", ""), |fields| (fields, ","));
    write!(body, "{open},{fields}{comma}\"rows\":")
        .and_then(|()| match as_lists {
            Some(fields) => write_lists(&batch, &fields, &mut body),
            None => write_json(&batch.page(), &mut body),
        })
        .and_then(|()| body.write_all(b"}"))
        .map_err(|_| too_long("_limit"))?;
    Ok(body.0)
}

/// Writes rows as a JSON list of lists.
fn write_lists(batch: &Batch, fields: &[Field], out: &mut Answer) -> std::io::Result<()> {
    out.write_all(b"[")?;
    for row in 0..batch.table().rows() {
        out.write_all(if row > 0 { b",\n[" } else { b"[" })?;
        for (index, (field, cell)) in fields.iter().zip(batch.table().row(row)).enumerate() {
            out.write_all(if index > 0 { b"," } else { b"" })?;
            match field.value(cell) {
                Value::Boolean(value) => write!(out, "{value}")?,
                _ => write_json_value(field.column(), cell, out)?,
            }
        }
        out.write_all(b"]")?;
    }
    out.write_all(b"]")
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
    fn the_next_page_keeps_the_other_parameters() {
        assert_eq!(with_after("_after=3&Plats=%C3%85viken", 6), "Plats=%C3%85viken&_after=6");
    }
}
