//! API endpoints for harvest sources: listing, adding, running and removing them.
//!
//! Every endpoint needs a token, even for reading, because the URLs of an agency's internal systems
//! are private. The public status reports only the number of sources and their health.

use axum::Json;
use axum::body::Body;
use axum::extract::Extension;
use axum::http::{HeaderMap, StatusCode};
use dela_core::harvest::source::Sources;
use dela_core::publish::UploadPolicy;
use dela_os::clock::now;
use dela_protocol::api::{CataloguePreview, ListingSettings, SourcePublishers};
use dela_protocol::api::{
    Extended, ImportFiles, NewSource, Source, SourceChange, SourceFiles, SourceList, SourceReport,
};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::middleware::auth::About;
use crate::request::openapi::{DryRunParameter, WithdrawFilesParameter};
use crate::request::{NoParameters, Parameters, Segment, blocking, json, run_to_completion, sent};

/// The completeness of a source's last harvest.
#[derive(Debug, serde::Serialize, utoipa::ToSchema)]
pub(crate) struct SourceCompleteness {
    /// True if the last successful harvest lacked some records, so that nothing was withdrawn.
    #[serde(skip_serializing_if = "core::ops::Not::not")]
    incomplete: bool,
}

/// A source with all its fields.
type FullSource = Extended<
    Extended<Source, SourceFiles>,
    Extended<SourceCompleteness, Extended<ListingSettings, SourcePublishers>>,
>;

fn with_all_fields(sources: &Sources, source: Source) -> FullSource {
    let base = SourceCompleteness { incomplete: sources.is_incomplete(&source.id) };
    let more = Extended { base, more: sources.listing(&source.id) };
    Extended { base: sources.with_files(source), more }
}

/// Parses a body that has a released request's fields and those of [`ListingSettings`].
fn split_listing_settings<T: DeserializeOwned>(
    mut fields: Map<String, Value>,
) -> ApiResult<(T, ListingSettings)> {
    // Serde cannot refuse unknown fields in flattened structs, so the two parts are parsed separately.
    let listing_names = ["listed", "publishers", "excluded_publishers", "copy_files"];
    let listing_fields: Map<_, _> =
        listing_names.into_iter().filter_map(|name| fields.remove_entry(name)).collect();

    let request = json(Value::Object(fields).to_string().as_bytes())?;
    let listing = json(Value::Object(listing_fields).to_string().as_bytes())?;
    Ok((request, listing))
}

/// A [`SourceList`] with all fields of its sources.
#[derive(Debug, serde::Serialize)]
pub(crate) struct FullSourceList {
    sources: Vec<FullSource>,
}

/// List the sources
///
/// Returns the sources in the order they were added, each with its state and latest runs.
#[utoipa::path(
    get,
    path = "/api/v1/sources",
    operation_id = "sources",
    tag = "publishing",
    security(("token" = ["read"])),
    responses((status = 200, body = SourceList, description = "The sources"))
)]
pub(crate) async fn sources(app: App, _: NoParameters) -> ApiResult<Json<FullSourceList>> {
    let all = app.sources()?;
    let sources = all.list().into_iter().map(|source| with_all_fields(&all, source)).collect();
    Ok(Json(FullSourceList { sources }))
}

/// Add a source
///
/// The source is harvested immediately and then at its interval. Its datasets are published, and a
/// dataset that disappears from it is withdrawn after a grace period.
///
/// Set `listed` for another organisation's catalogue or a portal. Otherwise its datasets count as
/// the agency's own.
#[utoipa::path(
    post,
    path = "/api/v1/sources",
    operation_id = "add_source",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(WithdrawFilesParameter),
    request_body(content = NewSource, description = "The source"),
    responses(
        (status = 201, body = Source, description = "The new source"),
        (status = 409, description = "The source already exists"),
    )
)]
pub(crate) async fn add(
    app: App,
    Extension(audit): Extension<About>,
    headers: HeaderMap,
    mut parameters: Parameters,
    stream: Body,
) -> ApiResult<(StatusCode, Json<FullSource>)> {
    let withdraw_files = parameters.flag("withdraw_files")?;
    let fields = sent(parameters, &headers, stream).await?;
    let (new, listing) = split_listing_settings::<NewSource>(fields)?;
    let sources = app.sources()?;
    let source = blocking(move || {
        let added = sources.add_with(&new, &listing, now())?;
        if withdraw_files { sources.set_withdraw_files(&added.id, true) } else { Ok(added) }
    })
    .await?;
    audit.set_target(&source.id);
    Ok((StatusCode::CREATED, Json(with_all_fields(&app.sources()?, source))))
}

/// Get a source
#[utoipa::path(
    get,
    path = "/api/v1/sources/{id}",
    operation_id = "source",
    tag = "publishing",
    security(("token" = ["read"])),
    params(("id" = String, Path, description = "The source's id, or its percent-encoded URL")),
    responses((status = 200, body = Source, description = "The source"))
)]
pub(crate) async fn source(
    app: App,
    Segment(id): Segment,
    _: NoParameters,
) -> ApiResult<Json<FullSource>> {
    let sources = app.sources()?;
    Ok(Json(with_all_fields(&sources, sources.source(&id)?)))
}

/// Change a source's settings
#[utoipa::path(
    patch,
    path = "/api/v1/sources/{id}",
    operation_id = "change",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        ("id" = String, Path, description = "The source's id, or its percent-encoded URL"),
        WithdrawFilesParameter,
    ),
    request_body(content = SourceChange, description = "The settings to change"),
    responses((status = 200, body = Source, description = "The updated source"))
)]
pub(crate) async fn change(
    app: App,
    Segment(id): Segment,
    headers: HeaderMap,
    mut parameters: Parameters,
    stream: Body,
) -> ApiResult<Json<FullSource>> {
    let withdraw_files: Option<bool> = parameters.parsed("withdraw_files", "true or false")?;
    let fields = sent(parameters, &headers, stream).await?;
    let (change, listing) = split_listing_settings::<SourceChange>(fields)?;
    let sources = app.sources()?;
    blocking(move || {
        let mut source = app.change_source(&id, &change, &listing)??;
        if let Some(withdraw_files) = withdraw_files {
            source = sources.set_withdraw_files(&id, withdraw_files)?;
        }
        Ok::<_, ApiError>(with_all_fields(&sources, source))
    })
    .await
    .map(Json)
}

/// Remove a source
///
/// The agency's own datasets stay published, as if they had been published manually. Listed
/// datasets are withdrawn, because nothing would keep them current. A run in progress is cancelled.
#[utoipa::path(
    delete,
    path = "/api/v1/sources/{id}",
    operation_id = "remove",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        ("id" = String, Path, description = "The source's id, or its percent-encoded URL"),
        ("withdraw" = Option<bool>, Query, description = "Also withdraw the agency's own datasets"),
    ),
    responses((status = 200, body = Source, description = "The removed source"))
)]
pub(crate) async fn remove(
    app: App,
    Segment(id): Segment,
    mut parameters: Parameters,
) -> ApiResult<Json<Extended<Source, ListingSettings>>> {
    let withdraw = parameters.flag("withdraw")?;
    parameters.finish()?;

    let listing = app.sources()?.listing(&id).base;
    let removed = app.remove_source(id, withdraw).await?;
    Ok(Json(Extended { base: removed, more: listing }))
}

/// Preview a catalogue
///
/// Fetches the catalogue, and tells whose datasets it has. Nothing is published.
#[utoipa::path(
    post,
    path = "/api/v1/source-previews",
    operation_id = "preview_source",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(("address" = String, Query, description = "The URL of the catalogue")),
    responses((status = 200, body = CataloguePreview, description = "Its size and its publishers"))
)]
pub(crate) async fn preview(
    app: App,
    mut parameters: Parameters,
) -> ApiResult<Json<CataloguePreview>> {
    let address = parameters.one("address")?.ok_or_else(|| {
        ApiError::bad_request("the catalogue's URL is missing", "give it as address=URL")
    })?;
    parameters.finish()?;
    Ok(Json(app.scheduler()?.preview(&address).await??))
}

/// Harvest a source now
///
/// The response is sent when the run ends, even if it failed, and `run` has the outcome. The run
/// continues if the client disconnects.
#[utoipa::path(
    post,
    path = "/api/v1/sources/{id}/run",
    operation_id = "run",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        ("id" = String, Path, description = "The source's id, or its percent-encoded URL"),
        DryRunParameter,
        WithdrawFilesParameter,
    ),
    responses((status = 200, body = SourceReport, description = "The outcome of the run"))
)]
pub(crate) async fn run(
    app: App,
    Segment(id): Segment,
    mut parameters: Parameters,
) -> ApiResult<Json<Extended<SourceReport, ImportFiles>>> {
    let dry_run = parameters.flag("dry_run")?;
    let uploads = UploadPolicy::from_flag(parameters.flag("withdraw_files")?);
    parameters.finish()?;
    let scheduler = app.scheduler()?.clone();
    run_to_completion(async move { scheduler.run_with(&id, dry_run, uploads).await })
        .await
        .map(Json)
}

/// Cancel a source's run
///
/// Does nothing if no run is in progress.
#[utoipa::path(
    delete,
    path = "/api/v1/sources/{id}/run",
    operation_id = "cancel",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(("id" = String, Path, description = "The source's id, or its percent-encoded URL")),
    responses((status = 200, body = Source, description = "The source"))
)]
pub(crate) async fn cancel(
    app: App,
    Segment(id): Segment,
    _: NoParameters,
) -> ApiResult<Json<Source>> {
    Ok(Json(app.sources()?.cancel(&id)?))
}

/// Confirm the withdrawal of datasets missing from a source
///
/// The source is harvested again immediately. Datasets that were already missing and still are
/// missing are withdrawn. Datasets that have disappeared since then wait as usual.
#[utoipa::path(
    post,
    path = "/api/v1/sources/{id}/accept",
    operation_id = "accept",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        ("id" = String, Path, description = "The source's id, or its percent-encoded URL"),
        WithdrawFilesParameter,
    ),
    responses((status = 200, body = SourceReport, description = "The outcome of the run"))
)]
pub(crate) async fn accept(
    app: App,
    Segment(id): Segment,
    mut parameters: Parameters,
) -> ApiResult<Json<Extended<SourceReport, ImportFiles>>> {
    let uploads = UploadPolicy::from_flag(parameters.flag("withdraw_files")?);
    parameters.finish()?;
    let scheduler = app.scheduler()?.clone();
    run_to_completion(async move { scheduler.accept_with(&id, uploads).await }).await.map(Json)
}
