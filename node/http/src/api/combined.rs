//! The API endpoints for combined tables: the rows of all datasets that follow a specification.
//!
//! Invariant: a response body has no URL of this node, so that every node with the same editions
//! returns the same bytes.

mod comparison;
mod coverage;

use std::sync::Arc;

use axum::http::header::LINK;
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, HeaderValue};
use axum::response::Response;
use dela_core::combined::CombinedTable;
use dela_tables::specification::columns;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::rows;
use super::rows::page::CombinedRowPage;
use super::rows::{FormatParameters, RowOptions, RowParameters, SourceParameters};
use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::public_url::PublicAddress;
use crate::request::Segment;
use crate::request::openapi::SpecificationPath;
use crate::request::table::TableRequest;
use crate::response::openapi::{
    CsvTable, GeoJsonTable, MatchingRows, NotModified, ParquetTable, WorkbookTable,
};
use crate::tables::combined_path;
use crate::tables::comparison::COMPARED_AS;
use crate::url;

const PARTIAL_HEADER: HeaderName = HeaderName::from_static("x-table-partial");
const VERSION_HEADER: HeaderName = HeaderName::from_static("x-table-version");
const MISSING_HEADER: HeaderName = HeaderName::from_static("x-table-missing");
const LICENCES_HEADER: HeaderName = HeaderName::from_static("x-table-licences");

/// The most bytes of licences in a header. Reverse proxies allow 4 KiB for all headers.
const LICENCES_BYTES_MAX: usize = 512;

type CombinedRows = MatchingRows<CombinedRowPage<'static>>;

/// Returns the routes.
pub(crate) fn routes() -> OpenApiRouter<App> {
    OpenApiRouter::new()
        .routes(routes!(combined_rows))
        .routes(routes!(combined_parquet))
        .routes(routes!(combined_csv))
        .routes(routes!(combined_geojson))
        .routes(routes!(combined_json))
        .routes(routes!(combined_xlsx))
        .routes(routes!(coverage::coverage))
        .routes(routes!(comparison::comparison))
}

/// Rejects the parameters that choose a file.
fn refuse_file_parameters(table_request: &mut TableRequest) -> ApiResult<()> {
    let edition = table_request.take("_edition").filter(|edition| !edition.is_empty());
    if table_request.file.is_some() || table_request.index() > 0 || edition.is_some() {
        let detail = "_file, _table and _edition do not apply to a combined table";
        let hint = format!("filter by {} or {} instead", columns::FILE, columns::EDITION);
        return Err(ApiError::bad_request(detail, hint));
    }
    Ok(())
}

/// Adds the headers that every format has, since CSV and JSON Lines have no place for these facts.
fn add_table_headers(combined: &CombinedTable, base_url: &PublicAddress, headers: &mut HeaderMap) {
    let coverage = base_url.of(&combined_path(combined, "coverage"));
    let is_partial = if combined.is_partial() { "true" } else { "false" };
    headers.insert(PARTIAL_HEADER, HeaderValue::from_static(is_partial));
    for (name, value) in [
        (VERSION_HEADER, combined.version.clone()),
        (MISSING_HEADER, combined.missing.len().to_string()),
        (LICENCES_HEADER, licence_list(&combined.licences())),
        (LINK, format!("<{coverage}>; rel=\"describedby\"")),
    ] {
        if let Ok(value) = HeaderValue::from_str(&value) {
            headers.append(name, value);
        }
    }
}

/// Lists the licences that fit a header, percent-encoded, and ends with `...` if there are more.
fn licence_list(licences: &[String]) -> String {
    const SEPARATOR: &str = ", ";

    let mut listed = Vec::new();
    let mut header_bytes = 0;
    for licence in licences.iter().map(|licence| url::segment(licence)) {
        header_bytes += licence.len() + SEPARATOR.len();
        if header_bytes > LICENCES_BYTES_MAX {
            listed.push("...".to_owned());
            break;
        }
        listed.push(licence);
    }
    listed.join(SEPARATOR)
}

/// Query a combined table
///
/// The table has the rows of all datasets that follow the specification, with their source in the
/// `source_` columns. Filters, aggregates, formats and limits are those of a dataset's `rows`.
///
/// A JSON response also has `partial`, `version`, `editions`, `licences` and `missing`. The lists
/// of a national table take megabytes, so use `_short=true` unless you need them whole. Its `next`
/// is a path on the same node. Every format has the headers `X-Table-Partial`, `X-Table-Version`,
/// `X-Table-Missing` and `X-Table-Licences`, and a `Link` to `coverage`.
///
/// The node waits up to 15 seconds for files that it does not have, and then returns a partial
/// result.
#[utoipa::path(
    get,
    path = "/api/v1/specifications/{id}/rows",
    operation_id = "combined_rows",
    tag = "specifications",
    params(SpecificationPath, RowParameters, FormatParameters, SourceParameters),
    responses(CombinedRows)
)]
pub(crate) async fn combined_rows(
    app: App,
    Segment(id): Segment,
    base_url: PublicAddress,
    parts: Parts,
) -> ApiResult<Response> {
    let (options, mut table_request) = RowOptions::read(&parts.uri)?;
    if table_request.non_empty_pairs().any(|(name, _)| name == COMPARED_AS) {
        let hint = "replace /rows with /comparison in the URL, and name the aggregate in _measure";
        return Err(ApiError::bad_request("_as applies only to a comparison", hint));
    }
    refuse_file_parameters(&mut table_request)?;

    let combined = app.combined_if(&id, &table_request.conditions()?).await?;
    let table = Arc::clone(&combined).into();
    let mut response =
        Box::pin(rows::respond(app, table, table_request, options, &base_url, parts)).await?;
    add_table_headers(&combined, &base_url, response.headers_mut());
    Ok(response)
}

/// Download a combined table as Parquet
///
/// The same as `rows` with `_format=parquet`, at a URL that programs recognise by its extension. It
/// takes the same filters. Without any, it supports `Range`, `If-Range` and `If-None-Match`, so
/// that DuckDB and Polars can query the table in place.
#[utoipa::path(
    get,
    path = "/api/v1/specifications/{id}/rows.parquet",
    operation_id = "combined_rows_parquet",
    tag = "specifications",
    params(SpecificationPath, RowParameters, SourceParameters),
    responses(ParquetTable)
)]
async fn combined_parquet(
    app: App,
    id: Segment,
    base_url: PublicAddress,
    parts: Parts,
) -> ApiResult<Response> {
    combined_rows(app, id, base_url, parts).await
}

/// Download a combined table as CSV
///
/// The same as `rows` with `_format=csv`, for a live connection from Excel, Power BI, pandas and DuckDB.
/// It takes the same filters, and supports `If-None-Match` and gzip.
#[utoipa::path(
    get,
    path = "/api/v1/specifications/{id}/rows.csv",
    operation_id = "combined_rows_csv",
    tag = "specifications",
    params(SpecificationPath, RowParameters, SourceParameters),
    responses(CsvTable)
)]
async fn combined_csv(
    app: App,
    id: Segment,
    base_url: PublicAddress,
    parts: Parts,
) -> ApiResult<Response> {
    combined_rows(app, id, base_url, parts).await
}

/// Download a combined table as `GeoJSON`
///
/// The same as `rows` with `_format=geojson`, for a live connection from QGIS and GDAL.
/// It takes the same filters, and supports `If-None-Match` and gzip.
#[utoipa::path(
    get,
    path = "/api/v1/specifications/{id}/rows.geojson",
    operation_id = "combined_rows_geojson",
    tag = "specifications",
    params(SpecificationPath, RowParameters, SourceParameters),
    responses(GeoJsonTable)
)]
async fn combined_geojson(
    app: App,
    id: Segment,
    base_url: PublicAddress,
    parts: Parts,
) -> ApiResult<Response> {
    combined_rows(app, id, base_url, parts).await
}

/// Query a combined table as JSON
///
/// The same as `rows`, at a URL that programs recognise by its extension. It returns one page, so follow
/// `next` to get all rows.
#[utoipa::path(
    get,
    path = "/api/v1/specifications/{id}/rows.json",
    operation_id = "combined_rows_json",
    tag = "specifications",
    params(SpecificationPath, RowParameters, SourceParameters),
    responses((status = 200, body = CombinedRowPage, description = "The matching rows"), NotModified)
)]
async fn combined_json(
    app: App,
    id: Segment,
    base_url: PublicAddress,
    parts: Parts,
) -> ApiResult<Response> {
    combined_rows(app, id, base_url, parts).await
}

/// Download a combined table as a workbook
///
/// The same as `rows` with `_format=xlsx`. It takes the same filters.
#[utoipa::path(
    get,
    path = "/api/v1/specifications/{id}/rows.xlsx",
    operation_id = "combined_rows_xlsx",
    tag = "specifications",
    params(SpecificationPath, RowParameters, SourceParameters),
    responses(WorkbookTable)
)]
async fn combined_xlsx(
    app: App,
    id: Segment,
    base_url: PublicAddress,
    parts: Parts,
) -> ApiResult<Response> {
    combined_rows(app, id, base_url, parts).await
}
