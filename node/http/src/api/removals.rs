//! API endpoints that remove a shared file, and resume the link that delivered it.

use axum::Json;
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse as _, Response};
use dela_core::publish::Disposal;
use dela_core::publish::RemovalRequest;
use dela_core::query::DatasetName;
use dela_protocol::api::{PausedLinkList, RemovalReport};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::files::required_file_name;
use crate::app::App;
use crate::error::ApiResult;
use crate::request::openapi::DatasetPath;
use crate::request::preconditions::{self, PreconditionHeaders};
use crate::request::{NoParameters, Parameters, Segment, run_to_completion};

pub(crate) fn routes() -> OpenApiRouter<App> {
    OpenApiRouter::new().routes(routes!(list_paused_links)).routes(routes!(resume_links))
}

/// Remove a file from a dataset
///
/// Moves all its editions, or the one named by `edition`, to the agency's trash. The node stops
/// serving them at once, even if it cannot publish, and signs a removal.
/// Other nodes delete their copies when they receive it, and `GET /api/v1/replicas/removals` shows
/// which have confirmed. A link that delivered the file is paused.
#[utoipa::path(
    delete,
    path = "/api/v1/datasets/{id}/files",
    operation_id = "take_back",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        DatasetPath,
        ("name" = String, Query, description = "The name of the file"),
        ("edition" = Option<String>, Query,
            description = "The BLAKE3 hash of the one edition to remove"),
        ("personal_data" = Option<bool>, Query,
            description = "The file has personal data: also remove the same bytes from the \
            agency's other datasets and the trash, and refuse a later upload of them"),
        ("trash" = Option<bool>, Query,
            description = "True by default. With false, the editions are deleted for good, also from \
            the trash of a withdrawn dataset. Personal data are always deleted"),
        PreconditionHeaders,
        ("Prefer" = Option<String>, Header,
            description = "`return=representation` asks for a report instead of status 204"),
    ),
    responses(
        (status = 204, description = "The file or edition was removed"),
        (status = 200, body = RemovalReport, description = "The report, if it was asked for"),
    )
)]
pub(crate) async fn remove(
    app: App,
    Segment(id): Segment,
    headers: HeaderMap,
    mut parameters: Parameters,
) -> ApiResult<Response> {
    let request = RemovalRequest {
        name: required_file_name(&mut parameters)?,
        edition: parameters.parsed("edition", "the hash of an edition")?,
        is_personal_data: parameters.flag("personal_data")?,
        dataset: id.parse::<DatasetName>()?,
    };
    let uses_trash = parameters.flag_or("trash", true)?;
    let disposal = if uses_trash { Disposal::Trash } else { Disposal::Erase };
    parameters.finish()?;

    let precondition = preconditions::read(&headers);
    let remove = async move { app.publisher.remove_if(&precondition, request, disposal).await };
    let report = run_to_completion(remove).await?;

    // A client requests the report with the `Prefer` header of RFC 7240.
    let mut preferences = headers.get_all("prefer").iter().filter_map(|value| value.to_str().ok());
    let wants_report = preferences.any(|value| value.contains("return=representation"));
    Ok(if wants_report {
        Json(report).into_response()
    } else {
        StatusCode::NO_CONTENT.into_response()
    })
}

/// List the paused links
///
/// A link is paused when a file that it delivered is removed. It is not fetched until it is resumed.
#[utoipa::path(
    get,
    path = "/api/v1/links/paused",
    operation_id = "list_paused_links",
    tag = "publishing",
    security(("token" = ["publish"])),
    responses((status = 200, body = PausedLinkList, description = "The paused links"))
)]
async fn list_paused_links(app: App, _: NoParameters) -> ApiResult<Json<PausedLinkList>> {
    Ok(Json(app.publisher.paused_links()))
}

/// Resume a dataset's paused links
///
/// The node fetches them again at their next check.
#[utoipa::path(
    post,
    path = "/api/v1/datasets/{id}/links/resume",
    operation_id = "resume_links",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        DatasetPath,
        ("name" = Option<String>, Query,
            description = "Resume only the link that delivers the file with this name"),
    ),
    responses((status = 200, body = PausedLinkList, description = "The resumed links"))
)]
async fn resume_links(
    app: App,
    Segment(id): Segment,
    mut parameters: Parameters,
) -> ApiResult<Json<PausedLinkList>> {
    let dataset = id.parse::<DatasetName>()?;
    let name = parameters.one("name")?;
    parameters.finish()?;
    run_to_completion(async move { app.publisher.resume_links(dataset, name).await })
        .await
        .map(Json)
}
