//! API endpoints for the trash, which holds uploaded files that no record refers to any more.
//!
//! Every endpoint needs a token, because the trash may hold files that are not public.

use axum::Json;
use axum::extract::{Request, State};
use axum::http::header::{CACHE_CONTROL, CONTENT_DISPOSITION};
use axum::http::{HeaderMap, HeaderValue};
use axum::response::{IntoResponse as _, Response};
use dela_core::publish::{RecoverRequest, TrashError, UploadReport};
use dela_protocol::api::{EditionReport, Problem, TrashList};
use tower_http::services::ServeFile;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::check::language_of;
use super::datasets;
use super::files::saved_as;
use crate::app::App;
use crate::error::{ApiError, Kind, Problems};
use crate::request::{Parameters, Segment, blocking, to_the_end};
use crate::response::Accounted;

pub(crate) fn routes() -> OpenApiRouter<App> {
    OpenApiRouter::new()
        .routes(routes!(list_trash, empty_trash))
        .routes(routes!(download_trashed_file, delete_trashed_file))
        .routes(routes!(restore_trashed_file))
}

/// List the trash
///
/// An uploaded file moves to the trash when its dataset is withdrawn or made non-public, or when
/// the catalogue loses its record. It is not served, and it stays until someone deletes it.
#[utoipa::path(
    get,
    path = "/api/v1/trash",
    operation_id = "list_trash",
    tag = "publishing",
    security(("token" = ["publish"])),
    responses((status = 200, body = TrashList, description = "The files in the trash"), Problems)
)]
async fn list_trash(
    State(app): State<App>,
    parameters: Parameters,
) -> Result<Json<TrashList>, ApiError> {
    parameters.finish()?;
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
    responses((status = 200, body = TrashList, description = "The deleted files"), Problems)
)]
async fn empty_trash(
    State(app): State<App>,
    parameters: Parameters,
) -> Result<Json<TrashList>, ApiError> {
    parameters.finish()?;
    to_the_end(async move { app.publisher.delete_trashed(None).await }).await.map(Json)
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
        Problems
    )
)]
async fn download_trashed_file(
    State(app): State<App>,
    Segment(id): Segment,
    parameters: Parameters,
    request: Request,
) -> Result<Response, ApiError> {
    parameters.finish()?;
    download(&app, &id, request).await
}

/// Responds with the newest edition of a file in the trash.
pub(crate) async fn download(app: &App, id: &str, request: Request) -> Result<Response, ApiError> {
    let (file, path) = app.publisher.trashed_file(id).await?;
    send_private(&path, file.name.as_ref().unwrap_or(&file.id), request).await
}

/// Responds with a file that is not public, as an attachment.
pub(crate) async fn send_private(
    path: &std::path::Path,
    name: &str,
    request: Request,
) -> Result<Response, ApiError> {
    let mut served = ServeFile::new_with_mime(path, &mime_guess::mime::APPLICATION_OCTET_STREAM);
    let served = served.try_call(request).await;
    let mut response = served.map_err(|error| ApiError::internal(&error))?.into_response();
    if let Ok(name) = HeaderValue::from_str(&saved_as(name)) {
        response.headers_mut().insert(CONTENT_DISPOSITION, name);
    }
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    // It is streamed from the disk, so it does not count against the client's memory.
    response.extensions_mut().insert(Accounted);
    Ok(response)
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
    ),
    responses((status = 200, body = TrashList, description = "The deleted file"), Problems)
)]
async fn delete_trashed_file(
    State(app): State<App>,
    Segment(id): Segment,
    parameters: Parameters,
) -> Result<Json<TrashList>, ApiError> {
    parameters.finish()?;
    to_the_end(async move { app.publisher.delete_trashed(Some(&id)).await }).await.map(Json)
}

/// Restore a file from the trash
///
/// Shares the file again with all its editions. If its dataset is no longer published, the dataset
/// is published again from its last description. The file gets the same privacy check as an upload.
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
        ("language" = Option<String>, Query,
            description = "The language of findings and warnings: sv or en"),
    ),
    responses(
        (status = 200, body = EditionReport, description = "The restored file's edition"),
        (status = 422, body = Problem, content_type = "application/problem+json",
            description = "The file has privacy findings, its dataset is not public, or its origin \
            is unknown"),
        Problems
    )
)]
async fn restore_trashed_file(
    State(app): State<App>,
    Segment(id): Segment,
    headers: HeaderMap,
    mut parameters: Parameters,
) -> Result<Json<UploadReport>, ApiError> {
    let request = RecoverRequest {
        dataset: parameters.one("dataset")?.map(|name| datasets::name(&name)).transpose()?,
        name: parameters.one("name")?,
        anyway: parameters.flag("anyway")?,
        language: language_of(&mut parameters, &headers)?,
    };
    parameters.finish()?;
    to_the_end(async move { app.publisher.recover_trashed(&id, request).await }).await.map(Json)
}

impl From<TrashError> for ApiError {
    fn from(error: TrashError) -> Self {
        let detail = error.to_string();
        let (kind, hint) = match error {
            TrashError::Publish(error) => return error.into(),
            TrashError::NotFound(_) => {
                (Kind::NotFound, "`dela trash` lists the files in the trash")
            }
            TrashError::Ambiguous { .. } => (Kind::Ambiguous, "name one of them by its id"),
            TrashError::UnknownOrigin => (
                Kind::BadContent,
                "give --dataset and --name (?dataset= and ?name=), or look at the file first with \
                 `dela trash save`",
            ),
            TrashError::NameTaken(_) => {
                (Kind::Exists, "restore it under another name with --name (?name=)")
            }
            TrashError::PersonalData => (
                Kind::BadContent,
                "delete it with `dela trash empty`, or pass --force (?anyway=true) if it has none",
            ),
            TrashError::Damaged(_) => (
                Kind::BadContent,
                "restore that edition from a backup, or move it out of the trash folder to \
                 continue without it",
            ),
        };
        Self::new(kind, detail, hint)
    }
}
