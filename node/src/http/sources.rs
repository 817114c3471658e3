//! The sources: listing, adding, asking and removing them.
//!
//! All of it needs the token, reading too: where an agency's systems are on the
//! inside is nobody else's business. How many there are and whether they are
//! well, the status tells everybody.

use axum::Json;
use axum::body::Body;
use axum::extract::{Extension, State};
use axum::http::{HeaderMap, StatusCode};
use dela_protocol::api::{
    Extended, ImportFiles, NewSource, Problem, Source, SourceChange, SourceFiles, SourceList,
    SourceReport,
};

use super::App;
use super::access::About;
use super::error::{Kind, Problems, Refusal};
use super::parameters::{Parameters, Segment, blocking, sent, to_the_end};
use crate::clock::now;
use crate::publish::UploadPolicy;
use crate::reader::NOT_STARTED_HINT;
use crate::source::{Keeper, SourceFault, Sources};
use dela_catalogue::reading::Unreadable;

impl App {
    /// Returns who asks the sources.
    pub(super) fn keeper(&self) -> Result<&Keeper, Refusal> {
        self.keeper.as_ref().ok_or_else(|| {
            Refusal::new(
                Kind::Unavailable,
                "this node does not fetch from other addresses",
                "send the file itself: POST /api/v1/imports",
            )
        })
    }

    fn sources(&self) -> Result<Sources, Refusal> {
        Ok(self.keeper()?.sources().clone())
    }
}

/// A source with all its fields.
type FullSource = Extended<Source, SourceFiles>;

/// A [`SourceList`] with all fields of its sources.
#[derive(Debug, serde::Serialize)]
pub(super) struct FullSourceList {
    sources: Vec<FullSource>,
}

/// List the sources
///
/// In the order they were added, each with how it is and its last runs.
#[utoipa::path(
    get,
    path = "/api/v1/sources",
    tag = "publishing",
    security(("token" = ["read"])),
    responses((status = 200, body = SourceList), Problems)
)]
pub(super) async fn sources(
    State(app): State<App>,
    parameters: Parameters,
) -> Result<Json<FullSourceList>, Refusal> {
    parameters.finish()?;
    let all = app.sources()?;
    let sources = all.list().into_iter().map(|source| all.with_files(source)).collect();
    Ok(Json(FullSourceList { sources }))
}

/// Add a source
///
/// It is asked at once, and then at its interval. What it has is published;
/// what it brought and no longer has is withdrawn after a time of grace.
#[utoipa::path(
    post,
    path = "/api/v1/sources",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(("withdraw_files" = Option<bool>, Query, description = "Also withdraw vanished datasets that have uploaded files; their files move to the trash"),),
    request_body(content = NewSource, description = "The source"),
    responses(
        (status = 201, body = Source),
        (status = 409, body = Problem, content_type = "application/problem+json", description = "It is a source already"),
        Problems
    )
)]
pub(super) async fn add(
    State(app): State<App>,
    Extension(about): Extension<About>,
    headers: HeaderMap,
    mut parameters: Parameters,
    stream: Body,
) -> Result<(StatusCode, Json<FullSource>), Refusal> {
    let withdraw_files = parameters.flag("withdraw_files")?;
    let new: NewSource = sent(parameters, &headers, stream).await?;
    let sources = app.sources()?;
    let source = blocking(move || {
        let added = sources.add(&new, now())?;
        if withdraw_files { sources.set_withdraw_files(&added.id, true) } else { Ok(added) }
    })
    .await?;
    about.is(&source.id);
    Ok((StatusCode::CREATED, Json(app.sources()?.with_files(source))))
}

/// One source
#[utoipa::path(
    get,
    path = "/api/v1/sources/{id}",
    tag = "publishing",
    security(("token" = ["read"])),
    params(("id" = String, Path, description = "Its id, or its address, percent-encoded")),
    responses((status = 200, body = Source), Problems)
)]
pub(super) async fn source(
    State(app): State<App>,
    Segment(id): Segment,
    parameters: Parameters,
) -> Result<Json<FullSource>, Refusal> {
    parameters.finish()?;
    let sources = app.sources()?;
    Ok(Json(sources.with_files(sources.source(&id)?)))
}

/// Change how a source is asked
#[utoipa::path(
    patch,
    path = "/api/v1/sources/{id}",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        ("id" = String, Path, description = "Its id, or its address, percent-encoded"),
        ("withdraw_files" = Option<bool>, Query, description = "Also withdraw vanished datasets that have uploaded files; their files move to the trash"),
    ),
    request_body(content = SourceChange, description = "What is to be different"),
    responses((status = 200, body = Source), Problems)
)]
pub(super) async fn change(
    State(app): State<App>,
    Segment(id): Segment,
    headers: HeaderMap,
    mut parameters: Parameters,
    stream: Body,
) -> Result<Json<FullSource>, Refusal> {
    let withdraw_files: Option<bool> = parameters.parsed("withdraw_files", "true or false")?;
    let change: SourceChange = sent(parameters, &headers, stream).await?;
    let sources = app.sources()?;
    blocking(move || {
        let changed = sources.change(&id, &change, now())?;
        let set = |is_set| sources.set_withdraw_files(&id, is_set);
        withdraw_files.map_or(Ok(changed), set).map(|source| sources.with_files(source))
    })
    .await
    .map(Json)
}

/// Remove a source
///
/// What it brought stays published, as if by hand. A run that is going on ends.
#[utoipa::path(
    delete,
    path = "/api/v1/sources/{id}",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(("id" = String, Path, description = "Its id, or its address, percent-encoded")),
    responses((status = 200, body = Source), Problems)
)]
pub(super) async fn remove(
    State(app): State<App>,
    Segment(id): Segment,
    parameters: Parameters,
) -> Result<Json<Source>, Refusal> {
    parameters.finish()?;
    let sources = app.sources()?;
    blocking(move || sources.remove(&id)).await.map(Json)
}

/// Ask a source now
///
/// Answers when the run has ended, also when it failed: `run` says how it went.
/// The run goes on to its end even if the client goes away.
#[utoipa::path(
    post,
    path = "/api/v1/sources/{id}/run",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        ("id" = String, Path, description = "Its id, or its address, percent-encoded"),
        ("dry_run" = Option<bool>, Query, description = "Only report what would change"),
        ("withdraw_files" = Option<bool>, Query, description = "Also withdraw vanished datasets that have uploaded files; their files move to the trash"),
    ),
    responses((status = 200, body = SourceReport), Problems)
)]
pub(super) async fn run(
    State(app): State<App>,
    Segment(id): Segment,
    mut parameters: Parameters,
) -> Result<Json<Extended<SourceReport, ImportFiles>>, Refusal> {
    let dry_run = parameters.flag("dry_run")?;
    let uploads = UploadPolicy::from_flag(parameters.flag("withdraw_files")?);
    parameters.finish()?;
    let keeper = app.keeper()?.clone();
    to_the_end(async move { keeper.run_with(&id, dry_run, uploads).await }).await.map(Json)
}

/// End a run
///
/// Nothing happens where none is going on.
#[utoipa::path(
    delete,
    path = "/api/v1/sources/{id}/run",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(("id" = String, Path, description = "Its id, or its address, percent-encoded")),
    responses((status = 200, body = Source), Problems)
)]
pub(super) async fn cancel(
    State(app): State<App>,
    Segment(id): Segment,
    parameters: Parameters,
) -> Result<Json<Source>, Refusal> {
    parameters.finish()?;
    Ok(Json(app.sources()?.cancel(&id)?))
}

/// Agree that what vanished is gone
///
/// The source is asked again at once, and what vanished before and is still
/// away is withdrawn; what has vanished since waits like any other.
#[utoipa::path(
    post,
    path = "/api/v1/sources/{id}/accept",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        ("id" = String, Path, description = "Its id, or its address, percent-encoded"),
        ("withdraw_files" = Option<bool>, Query, description = "Also withdraw vanished datasets that have uploaded files; their files move to the trash"),
    ),
    responses((status = 200, body = SourceReport), Problems)
)]
pub(super) async fn accept(
    State(app): State<App>,
    Segment(id): Segment,
    mut parameters: Parameters,
) -> Result<Json<Extended<SourceReport, ImportFiles>>, Refusal> {
    let uploads = UploadPolicy::from_flag(parameters.flag("withdraw_files")?);
    parameters.finish()?;
    let keeper = app.keeper()?.clone();
    to_the_end(async move { keeper.accept_with(&id, uploads).await }).await.map(Json)
}

impl From<SourceFault> for Refusal {
    fn from(fault: SourceFault) -> Self {
        let detail = fault.to_string();
        match fault {
            SourceFault::NotFound(_) => {
                Self::new(Kind::NotFound, detail, "GET /api/v1/sources (`dela sources`) lists them")
            }
            SourceFault::Known(id) => Self::new(
                Kind::Exists,
                detail,
                format!("change it with PATCH /api/v1/sources/{id}, or remove it first"),
            ),
            SourceFault::BadAddress(_) => Self::new(
                Kind::BadContent,
                detail,
                "write it like https://data.example.org/catalogue.rdf",
            ),
            SourceFault::OutOfRange { .. } => {
                Self::new(Kind::BadContent, detail, "choose a number in that range")
            }
            SourceFault::TooMany => Self::new(
                Kind::BadContent,
                detail,
                "remove one that is no longer needed: DELETE /api/v1/sources/{id}",
            ),
            SourceFault::Busy { .. } => Self::new(
                Kind::Busy,
                detail,
                "wait until it is done, or end it: DELETE /api/v1/sources/{id}/run",
            ),
            SourceFault::NothingWaits(_) => Self::new(
                Kind::BadContent,
                detail,
                "there is nothing to accept; GET /api/v1/sources/{id} tells how it is",
            ),
            SourceFault::File(ref error) => Self::internal(error),
            SourceFault::Reader(_) => Self::new(Kind::Unavailable, detail, NOT_STARTED_HINT),
            SourceFault::Cancelled => {
                Self::new(Kind::Busy, detail, "ask again, if it was not meant")
            }
            SourceFault::Stopped => {
                Self::new(Kind::Unavailable, detail, "ask again when the node has started")
            }
        }
    }
}

impl From<Unreadable> for Refusal {
    fn from(error: Unreadable) -> Self {
        // The address itself may be at fault, and not who is there.
        let kind = if error.is_refused { Kind::BadContent } else { Kind::BadSource };
        Self::new(kind, error.message, error.hint).at_line(error.line)
    }
}
