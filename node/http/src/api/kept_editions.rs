//! API endpoints for the editions that staff keep from expiring.

use axum::Json;
use dela_core::query::DatasetName;
use dela_protocol::id::{EntityId, FileId};
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::files;
use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::request::openapi::DatasetPath;
use crate::request::{NoParameters, Parameters, Segment, blocking, run_to_completion};

pub(crate) fn routes() -> OpenApiRouter<App> {
    OpenApiRouter::new().routes(routes!(list, keep, stop_keeping))
}

/// The editions of a dataset that do not expire.
#[derive(Debug, Serialize, ToSchema)]
struct KeptEditions {
    /// The editions.
    editions: Vec<KeptEdition>,
}

/// An edition that does not expire.
#[derive(Debug, Serialize, ToSchema)]
struct KeptEdition {
    /// The name of its file.
    name: String,
    /// Its BLAKE3 hash.
    edition: FileId,
}

/// List a dataset's kept editions
#[utoipa::path(
    get,
    path = "/api/v1/datasets/{id}/files/kept",
    operation_id = "list_kept_editions",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(DatasetPath),
    responses((status = 200, body = KeptEditions, description = "The dataset's kept editions"))
)]
async fn list(app: App, Segment(id): Segment, _: NoParameters) -> ApiResult<Json<KeptEditions>> {
    let dataset = app.publisher.own_dataset(id.parse::<DatasetName>()?).await?;
    kept_editions(app, dataset).await
}

/// Keep an edition from expiring
///
/// A file has its twelve latest editions, of which up to six can be kept ones. A citation of a kept
/// edition lasts, unless the edition is removed or a mask hides any of its data.
#[utoipa::path(
    put,
    path = "/api/v1/datasets/{id}/files/kept",
    operation_id = "keep_edition",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        DatasetPath,
        ("name" = String, Query, description = "The name of the file"),
        ("edition" = String, Query, description = "The BLAKE3 hash of the edition"),
    ),
    responses((status = 200, body = KeptEditions, description = "The dataset's kept editions"))
)]
async fn keep(
    app: App,
    Segment(id): Segment,
    parameters: Parameters,
) -> ApiResult<Json<KeptEditions>> {
    set_kept(app, &id, parameters, true).await
}

/// Stop keeping an edition
///
/// It stays public until new editions take its place.
#[utoipa::path(
    delete,
    path = "/api/v1/datasets/{id}/files/kept",
    operation_id = "stop_keeping_edition",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        DatasetPath,
        ("name" = String, Query, description = "The name of the file"),
        ("edition" = String, Query, description = "The BLAKE3 hash of the edition"),
    ),
    responses((status = 200, body = KeptEditions, description = "The dataset's kept editions"))
)]
async fn stop_keeping(
    app: App,
    Segment(id): Segment,
    parameters: Parameters,
) -> ApiResult<Json<KeptEditions>> {
    set_kept(app, &id, parameters, false).await
}

async fn set_kept(
    app: App,
    id: &str,
    mut parameters: Parameters,
    is_kept: bool,
) -> ApiResult<Json<KeptEditions>> {
    let name = files::required_file_name(&mut parameters)?;
    let edition = required_edition(&mut parameters)?;
    parameters.finish()?;

    let dataset = app.publisher.own_dataset(id.parse::<DatasetName>()?).await?;
    let publisher = app.publisher.clone();
    let work = async move { publisher.keep_edition(dataset, name, edition, is_kept).await };
    run_to_completion(Box::pin(work)).await?;
    kept_editions(app, dataset).await
}

/// Takes the required parameter `edition`.
pub(super) fn required_edition(parameters: &mut Parameters) -> ApiResult<FileId> {
    parameters.parsed("edition", "the hash of an edition")?.ok_or_else(|| {
        let hint = "add ?edition=HASH; GET /api/v1/datasets/{id}/files lists the editions";
        ApiError::bad_request("no edition is named", hint)
    })
}

async fn kept_editions(app: App, dataset: EntityId) -> ApiResult<Json<KeptEditions>> {
    let kept = blocking(move || app.publisher.kept_editions(dataset)).await?;
    let editions = kept.into_iter().map(|(name, edition)| KeptEdition { name, edition });
    Ok(Json(KeptEditions { editions: editions.collect() }))
}
