//! API endpoints for reading and publishing notes about data.

use axum::body::Body;
use axum::http::HeaderMap;
use axum::{Extension, Json};
use dela_core::publish::NoteOutcome;
use dela_protocol::api::{NewNote, NoteList, NoteReport, NoteView};
use dela_protocol::note::{NoteKind, RequestState};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::app::App;
use crate::error::ApiResult;
use crate::middleware::auth::About;
use crate::request::lists::NotesQuery;
use crate::request::openapi::DryRunParameter;
use crate::request::{NoParameters, Parameters, Segment, blocking, run_to_completion, sent};

/// Returns the routes.
pub(crate) fn routes() -> OpenApiRouter<App> {
    OpenApiRouter::new().routes(routes!(notes, write)).routes(routes!(note))
}

/// List or search notes
///
/// Notes are uses, requests, questions, lessons and tools. They are ordered newest first, or by
/// relevance if `q` is given. Answers are listed with `kind=answer`, and are also included with the
/// note that they answer at `/api/v1/notes/{id}`.
#[utoipa::path(
    get,
    path = "/api/v1/notes",
    operation_id = "notes",
    tag = "notes",
    params(
        ("q" = Option<String>, Query, description = "The search terms"),
        ("kind" = Option<Vec<NoteKind>>, Query,
            description = "Filter by kind of note (repeatable)"),
        ("about" = Option<Vec<String>>, Query,
            description = "Filter by subject: an IRI, a theme code, or the id of a dataset, note \
            or agency (repeatable)"),
        ("agency" = Option<Vec<String>>, Query,
            description = "Filter by the signing agency's id, or its first 8 or more digits \
            (repeatable)"),
        ("state" = Option<RequestState>, Query,
            description = "Only requests that are currently in this state"),
        ("unanswered" = Option<bool>, Query,
            description = "Only requests and questions that have no answer yet"),
        ("limit" = Option<u64>, Query, minimum = 1, maximum = 100,
            description = "The maximum number of notes to return (default: 20)"),
        ("after" = Option<String>, Query, description = "The `next` value of the previous page"),
    ),
    responses((status = 200, body = NoteList, description = "A page of notes"))
)]
pub(crate) async fn notes(app: App, mut parameters: Parameters) -> ApiResult<Json<NoteList>> {
    let query = NotesQuery::read(&mut parameters)?;
    parameters.finish()?;
    blocking(move || app.index.notes(&query.request(&app.index)?)).await.map(Json)
}

/// Get a note and its answers
#[utoipa::path(
    get,
    path = "/api/v1/notes/{id}",
    operation_id = "note",
    tag = "notes",
    params(
        ("id" = String, Path,
            description = "The note's id, the first 8 or more digits of its id, or its IRI, \
            percent-encoded"),
    ),
    responses(
        (status = 200, body = NoteView, description = "The note"),
        (status = 410, description = "The note was withdrawn"),
    )
)]
pub(crate) async fn note(
    app: App,
    Segment(id): Segment,
    _: NoParameters,
) -> ApiResult<Json<NoteView>> {
    let name = id.parse()?;
    blocking(move || app.index.note(&name)).await.map(Json)
}

/// Publish a note or an answer
///
/// This agency signs the note. The response lists existing notes and datasets that may already
/// cover the same subject. With `dry_run`, nothing is published. To withdraw a note, use the same
/// endpoint as for a dataset.
#[utoipa::path(
    post,
    path = "/api/v1/notes",
    operation_id = "write",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(DryRunParameter),
    request_body(content = NewNote, description = "The note"),
    responses(
        (status = 200, body = NoteReport,
            description = "The note's id, with similar notes and datasets"),
        (status = 422, description = "The note is invalid"),
    )
)]
pub(crate) async fn write(
    app: App,
    Extension(audit): Extension<About>,
    headers: HeaderMap,
    mut parameters: Parameters,
    stream: Body,
) -> ApiResult<Json<NoteOutcome>> {
    let dry_run = parameters.flag("dry_run")?;
    let new: NewNote = sent(parameters, &headers, stream).await?;
    let publisher = app.publisher.clone();
    let report =
        run_to_completion(async move { publisher.note_with_warnings(new, dry_run).await }).await?;
    audit.set_target(report.id);
    Ok(Json(report))
}
