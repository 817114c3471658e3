//! API endpoints for the trash, which holds uploaded files that no record refers to any more.
//!
//! Every endpoint needs a token, because the trash may hold files that are not public.

use axum::Json;
use axum::extract::Request;
use axum::response::Response;
use dela_core::publish::{RecoverRequest, UploadReport};
use dela_core::query::DatasetName;
use dela_protocol::api::{EditionReport, TrashList};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::app::App;
use crate::error::ApiResult;
use crate::request::openapi::LanguageParameter;
use crate::request::{NoParameters, Parameters, Segment, blocking, run_to_completion};

pub(crate) fn routes() -> OpenApiRouter<App> {
    OpenApiRouter::new()
        .routes(routes!(list_trash, empty_trash))
        .routes(routes!(download_trashed_file, delete_trashed_file))
        .routes(routes!(restore_trashed_file))
}

/// List the trash
///
/// A file moves to the trash when it is removed, when its dataset is withdrawn or made non-public, or when
/// the catalogue loses its record. It is not served, and it stays until someone deletes it.
#[utoipa::path(
    get,
    path = "/api/v1/trash",
    operation_id = "list_trash",
    tag = "publishing",
    security(("token" = ["publish"])),
    responses((status = 200, body = TrashList, description = "The files in the trash"))
)]
async fn list_trash(app: App, _: NoParameters) -> ApiResult<Json<TrashList>> {
    blocking(move || app.publisher.trash()).await.map(Json)
}

/// Empty the trash
///
/// Permanently deletes every file in the trash.
#[utoipa::path(
    delete,
    path = "/api/v1/trash",
    operation_id = "empty_trash",
    tag = "publishing",
    security(("token" = ["publish"])),
    responses((status = 200, body = TrashList, description = "The deleted files"))
)]
async fn empty_trash(app: App, _: NoParameters) -> ApiResult<Json<TrashList>> {
    run_to_completion(async move { app.publisher.delete_trashed(None).await }).await.map(Json)
}

/// Download a file from the trash
///
/// Returns its newest edition. The file stays in the trash and is not published.
#[utoipa::path(
    get,
    path = "/api/v1/trash/{id}",
    operation_id = "download_trashed_file",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        ("id" = String, Path,
            description = "The file's id in the trash, its name, or the hash of an edition"),
    ),
    responses(
        (status = 200, body = Vec<u8>, content_type = "application/octet-stream",
            description = "The file"),
    )
)]
async fn download_trashed_file(
    app: App,
    Segment(id): Segment,
    _: NoParameters,
    request: Request,
) -> ApiResult<Response> {
    app.send_trashed(&id, request).await
}

/// Delete a file from the trash
///
/// Permanently deletes all its editions.
#[utoipa::path(
    delete,
    path = "/api/v1/trash/{id}",
    operation_id = "delete_trashed_file",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        ("id" = String, Path,
            description = "The file's id in the trash, its name, or the hash of an edition"),
        ("personal_data" = Option<bool>, Query,
            description = "The file has personal data: also remove the same bytes from the \
            agency's datasets and from every node, and refuse a later upload of them"),
    ),
    responses((status = 200, body = TrashList, description = "The deleted file"))
)]
async fn delete_trashed_file(
    app: App,
    Segment(id): Segment,
    mut parameters: Parameters,
) -> ApiResult<Json<TrashList>> {
    let is_personal_data = parameters.flag("personal_data")?;
    parameters.finish()?;
    if is_personal_data {
        let erase = async move { app.publisher.erase_trashed_personal_data(&id).await };
        let (file, _) = run_to_completion(erase).await?;
        return Ok(Json(vec![file].into()));
    }
    run_to_completion(async move { app.publisher.delete_trashed(Some(&id)).await }).await.map(Json)
}

/// Restore a file from the trash
///
/// Shares the file again with all its editions. If its dataset is no longer published, the dataset
/// is published again from its last description. The file gets the same privacy check as an upload.
///
/// With the id of a dataset, it restores all the files that left when that was last withdrawn or
/// restricted. The report is then that of the last file, and `restored_files` names all.
#[utoipa::path(
    post,
    path = "/api/v1/trash/{id}/restore",
    operation_id = "restore_trashed_file",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        ("id" = String, Path,
            description = "The file's id in the trash, its name, or the hash of an edition"),
        ("dataset" = Option<String>, Query,
            description = "Restore the file to this dataset instead of its original one"),
        ("name" = Option<String>, Query,
            description = "Share the file under this name instead of its original one"),
        ("anyway" = Option<bool>, Query, description = "Share the file despite privacy findings"),
        LanguageParameter,
    ),
    responses(
        (status = 200, body = EditionReport, description = "The restored file's edition"),
        (status = 422,
            description = "The file has privacy findings, its dataset is not public, or its origin \
            is unknown"),
    )
)]
async fn restore_trashed_file(
    app: App,
    Segment(id): Segment,
    mut parameters: Parameters,
) -> ApiResult<Json<UploadReport>> {
    let request = RecoverRequest {
        dataset: parameters.one("dataset")?.map(|name| name.parse::<DatasetName>()).transpose()?,
        name: parameters.one("name")?,
        anyway: parameters.flag("anyway")?,
        language: parameters.language()?,
    };
    parameters.finish()?;
    run_to_completion(async move { app.publisher.recover_trashed(&id, request).await })
        .await
        .map(Json)
}
