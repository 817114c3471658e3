//! The API endpoint for SQL.

use axum::body::Body;
use axum::http::request::Parts;
use axum::response::Response;
use dela_protocol::api::SqlQuery;
use utoipa::IntoParams;

use super::rows::page::SqlResult;
use super::rows::{self, RowOptions};
use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::public_url::PublicAddress;
use crate::request::table::{EDITION, TableRequest};
use crate::request::{Parameters, sent};
use crate::response::openapi::MatchingRows;
use crate::tables::sql::take_query;

type SqlRows = MatchingRows<SqlResult<'static>>;

#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
#[expect(dead_code, reason = "it only describes the parameters")]
struct ResultParameters {
    /// json (the default), jsonl, csv, csv-semicolon, parquet, xlsx or geojson
    #[param(rename = "_format")]
    format: Option<String>,
    /// Fail if a table lacks rows of its sources
    #[param(rename = "_complete")]
    complete: Option<bool>,
    /// In JSON, list at most 100 `editions` and 100 `missing` of each table, and give their full
    /// numbers in `counts`
    #[param(rename = "_short")]
    short: Option<bool>,
    /// Fail if the result has a warning, other than about licences
    #[param(rename = "_strict")]
    strict: Option<bool>,
    /// The number of rows to return (default: all). `next` then has the URL of the next page
    #[param(rename = "_limit")]
    limit: Option<u64>,
    /// The number of rows to skip
    #[param(rename = "_after")]
    after: Option<u64>,
}

/// Run an SQL query
///
/// Runs one `SELECT` statement on up to eight tables of any publishers. It needs no token.
///
/// A JSON response has the whole result: `columns`, `rows` as lists, `partial`, `warnings`, and
/// `sources` with the editions and licences of each table. A query that exceeds a limit is refused,
/// never cut. An error has the line and the column of the fault, if they are known.
#[utoipa::path(
    post,
    path = "/api/v1/sql",
    operation_id = "sql",
    tag = "datasets",
    params(ResultParameters),
    request_body = SqlQuery,
    responses(SqlRows)
)]
pub(crate) async fn post(
    app: App,
    base_url: PublicAddress,
    parts: Parts,
    body: Body,
) -> ApiResult<Response> {
    let query = sent(Parameters::default(), &parts.headers, body).await?;
    let (options, parameters) = RowOptions::read(&parts.uri)?;
    Box::pin(respond(app, query, parameters, options, base_url, parts)).await
}

/// Run an SQL query from a link
///
/// The same as the POST. Each field of a table is a parameter `NAME.FIELD`, as in
/// `ledger.specification=ID&population.dataset=ID&population.file=NAME`.
#[utoipa::path(
    get,
    path = "/api/v1/sql",
    operation_id = "sql_link",
    tag = "datasets",
    params(
        ("sql" = String, Query, description = "One SELECT statement"),
        ("tables" = Option<BTreeMap<String, String>>, Query, style = Form, explode,
            description = "The fields of the tables, each as a parameter such as `t.dataset=ID`"),
        ResultParameters,
    ),
    responses(SqlRows)
)]
pub(crate) async fn get(app: App, base_url: PublicAddress, parts: Parts) -> ApiResult<Response> {
    let (options, mut parameters) = RowOptions::read(&parts.uri)?;
    Box::pin(respond(app, take_query(&mut parameters), parameters, options, base_url, parts)).await
}

async fn respond(
    app: App,
    query: SqlQuery,
    mut parameters: TableRequest,
    options: RowOptions,
    base_url: PublicAddress,
    parts: Parts,
) -> ApiResult<Response> {
    let selects_table =
        parameters.file.is_some() || parameters.index() > 0 || parameters.take(EDITION).is_some();
    if selects_table {
        let hint = "state them for each table, as NAME.file, NAME.table and NAME.edition";
        return Err(ApiError::bad_request("_file, _table and _edition do not apply to SQL", hint));
    }
    let result = app.sql_result(query, parameters.conditions()?.needs_all_rows()).await?;
    Box::pin(rows::respond(app, result, parameters, options, &base_url, parts)).await
}
