//! The API endpoint for querying the tables in a dataset's files. Combined tables use the same
//! queries and responses.

mod download;
mod export_file;
mod options;
pub(super) mod page;
mod parameters;
mod response;

use axum::http::request::Parts;
use axum::response::Response;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(crate) use self::options::{RowOptions, SHORT};
use self::page::RowPage;
pub(crate) use self::parameters::{
    FormatParameters, RowParameters, SourceParameters, TableParameters,
};
pub(crate) use self::response::respond;
use crate::app::App;
use crate::error::ApiResult;
use crate::public_url::PublicAddress;
use crate::request::Segment;
use crate::request::openapi::DatasetPath;
use crate::response::openapi::{
    CsvTable, GeoJsonTable, MatchingRows, NotModified, ParquetTable, WorkbookTable,
};

type DatasetRows = MatchingRows<RowPage<'static>>;

/// Returns the routes.
pub(crate) fn routes() -> OpenApiRouter<App> {
    OpenApiRouter::new()
        .routes(routes!(rows))
        .routes(routes!(parquet))
        .routes(routes!(csv))
        .routes(routes!(geojson))
        .routes(routes!(json))
        .routes(routes!(xlsx))
}

/// Query a dataset's table
///
/// Any parameter not listed here is a filter on a column: `Halt=5`, `Halt__gte=5`,
/// `Halt__lte=`, `Plats__contains=`, `Plats__in=a,b` or `Halt__isnull=`. With `_typed=true`,
/// values have the types of their columns. Without it, they appear as in the file. The
/// `X-Total-Count` header has the total number of matching rows, and `Link` has the URL of the next
/// page. That URL stays on the same file and edition, which every result names.
///
/// Without `_file`, a dataset answers from its first multi-file table, or else from its first file.
/// A warning names the similar files or sheets that this leaves out. A multi-file table has the
/// column `source_file`, and writes the numbers and dates of all its files in one notation.
///
/// `Plats__groupby` groups the rows, and `Datum__groupby=month` groups dates by year, quarter, month
/// or day. `Halt__sum`, `Halt__avg`, `Halt__min`, `Halt__max`, `Halt__median`, `Halt__count`,
/// `Halt__distinct` (the number of distinct values) and `__count` each add
/// a result column of that name, which can be sorted and filtered: `Halt__sum__gte=5`. `total`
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
    params(DatasetPath, TableParameters, RowParameters, FormatParameters),
    responses(DatasetRows)
)]
pub(crate) async fn rows(
    app: App,
    Segment(id): Segment,
    base_url: PublicAddress,
    parts: Parts,
) -> ApiResult<Response> {
    let (options, question) = RowOptions::read(&parts.uri)?;
    let table = Box::pin(app.find_table(id.parse()?, &question)).await?;
    Box::pin(respond(app, table, question, options, &base_url, parts)).await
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
    params(DatasetPath, TableParameters, RowParameters),
    responses(ParquetTable)
)]
async fn parquet(
    app: App,
    id: Segment,
    base_url: PublicAddress,
    parts: Parts,
) -> ApiResult<Response> {
    rows(app, id, base_url, parts).await
}

/// Download a dataset's table as CSV
///
/// The same as `rows` with `_format=csv`, for a live connection from Excel, Power BI, pandas and DuckDB.
/// It takes the same filters, and supports `If-None-Match` and gzip.
#[utoipa::path(
    get,
    path = "/api/v1/datasets/{id}/rows.csv",
    operation_id = "rows_csv",
    tag = "datasets",
    params(DatasetPath, TableParameters, RowParameters),
    responses(CsvTable)
)]
async fn csv(app: App, id: Segment, base_url: PublicAddress, parts: Parts) -> ApiResult<Response> {
    rows(app, id, base_url, parts).await
}

/// Download a dataset's table as `GeoJSON`
///
/// The same as `rows` with `_format=geojson`, for a live connection from QGIS and GDAL.
/// It takes the same filters, and supports `If-None-Match` and gzip.
#[utoipa::path(
    get,
    path = "/api/v1/datasets/{id}/rows.geojson",
    operation_id = "rows_geojson",
    tag = "datasets",
    params(DatasetPath, TableParameters, RowParameters),
    responses(GeoJsonTable)
)]
async fn geojson(
    app: App,
    id: Segment,
    base_url: PublicAddress,
    parts: Parts,
) -> ApiResult<Response> {
    rows(app, id, base_url, parts).await
}

/// Query a dataset's table as JSON
///
/// The same as `rows`, at a URL that programs recognise by its extension. It returns one page, so follow
/// `next` to get all rows.
#[utoipa::path(
    get,
    path = "/api/v1/datasets/{id}/rows.json",
    operation_id = "rows_json",
    tag = "datasets",
    params(DatasetPath, TableParameters, RowParameters),
    responses((status = 200, body = RowPage, description = "The matching rows"), NotModified)
)]
async fn json(app: App, id: Segment, base_url: PublicAddress, parts: Parts) -> ApiResult<Response> {
    rows(app, id, base_url, parts).await
}

/// Download a dataset's table as a workbook
///
/// The same as `rows` with `_format=xlsx`. It takes the same filters.
#[utoipa::path(
    get,
    path = "/api/v1/datasets/{id}/rows.xlsx",
    operation_id = "rows_xlsx",
    tag = "datasets",
    params(DatasetPath, TableParameters, RowParameters),
    responses(WorkbookTable)
)]
async fn xlsx(app: App, id: Segment, base_url: PublicAddress, parts: Parts) -> ApiResult<Response> {
    rows(app, id, base_url, parts).await
}
