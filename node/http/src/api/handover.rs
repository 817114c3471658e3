//! API endpoints for the two steps of a handover.

use axum::Json;
use axum::body::Body;
use axum::http::HeaderMap;
use dela_protocol::api::{HandoverReport, NewHandover};

use crate::app::App;
use crate::error::{ApiError, ApiResult, HINT_API};
use crate::request::openapi::DryRunParameter;
use crate::request::{Parameters, run_to_completion, sent};

/// Copy another agency's datasets, as its successor
///
/// Each copy has the same IRI, all editions and their schemas, and credits the former publisher.
/// Repeating the request brings the copies up to date. A dry run fetches no files.
#[utoipa::path(
    post,
    path = "/api/v1/handover/take",
    operation_id = "take_over",
    tag = "agencies",
    security(("token" = ["govern"])),
    params(DryRunParameter),
    request_body(content = NewHandover, description = "The other agency, and the entries"),
    responses((status = 200, body = HandoverReport, description = "The result for each entry. Check each `error`"))
)]
pub(crate) async fn take_over(
    app: App,
    headers: HeaderMap,
    mut parameters: Parameters,
    stream: Body,
) -> ApiResult<Json<HandoverReport>> {
    let dry_run = parameters.flag("dry_run")?;
    let request: NewHandover = sent(parameters, &headers, stream).await?;
    let cache = app.file_cache.clone().ok_or_else(|| {
        ApiError::unavailable("this node cannot fetch other agencies' files", HINT_API)
    })?;
    run_to_completion(async move { app.publisher.take_over(request, cache, dry_run).await })
        .await
        .map(Json)
}

/// Withdraw datasets that a successor has copied, and name it
///
/// The URLs of their pages, files, embeds and rows then redirect to the successor's, on every node.
#[utoipa::path(
    post,
    path = "/api/v1/handover/give",
    operation_id = "hand_over",
    tag = "agencies",
    security(("token" = ["govern"])),
    params(DryRunParameter),
    request_body(content = NewHandover, description = "The other agency, and the entries"),
    responses((status = 200, body = HandoverReport, description = "The result for each entry. Check each `error`"))
)]
pub(crate) async fn hand_over(
    app: App,
    headers: HeaderMap,
    mut parameters: Parameters,
    stream: Body,
) -> ApiResult<Json<HandoverReport>> {
    let dry_run = parameters.flag("dry_run")?;
    let request: NewHandover = sent(parameters, &headers, stream).await?;
    run_to_completion(async move { app.publisher.hand_over(request, dry_run).await })
        .await
        .map(Json)
}
