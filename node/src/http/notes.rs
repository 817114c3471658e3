//! What people know about data: notes, for reading and writing.

use axum::body::Body;
use axum::extract::State;
use axum::http::HeaderMap;
use axum::{Extension, Json};
use dela_protocol::api::{NewNote, NoteList, NoteReport, NoteView, Problem};
use dela_protocol::note::{NoteKind, RequestState};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::App;
use super::JSON_BYTES_MAX;
use super::access::About;
use super::datasets::{LIMIT, LIMIT_MAX, name};
use super::error::{Problems, Refusal};
use super::parameters::{Parameters, Segment, blocking, body, json, to_the_end, word};
use crate::index::{Index, IndexError, NotesRequest, SearchRequest};
use crate::publish::NoteOutcome;
use crate::search::{Filters, Matching, Term};

/// Returns the routes.
pub(super) fn routes() -> OpenApiRouter<App> {
    OpenApiRouter::new().routes(routes!(notes, write)).routes(routes!(note))
}

/// Notes: uses, requests, questions, lessons and tools
///
/// The last signed first, or what fits the words best. Answers are found with
/// `kind=answer`, and stand with what they answer at `/api/v1/notes/{id}`.
#[utoipa::path(
    get,
    path = "/api/v1/notes",
    tag = "notes",
    params(
        ("q" = Option<String>, Query, description = "Words to search for"),
        ("kind" = Option<Vec<NoteKind>>, Query, description = "A kind of note (can be repeated)"),
        ("about" = Option<Vec<String>>, Query, description = "What it is about: an IRI, the id \
         of a dataset, a note or an agency, or the code of a theme (can be repeated)"),
        ("agency" = Option<Vec<String>>, Query, description = "The agency that signed it, by its \
         id or its first 8 or more digits (can be repeated)"),
        ("state" = Option<RequestState>, Query, description = "Only requests of which this was \
         said last"),
        ("unanswered" = Option<bool>, Query, description = "Only requests and questions that \
         wait for a first word"),
        ("limit" = Option<u64>, Query, minimum = 1, maximum = 100, description = "How many, 20 by \
         default"),
        ("after" = Option<String>, Query, description = "The `next` of the page before"),
    ),
    responses((status = 200, body = NoteList), Problems)
)]
pub(super) async fn notes(
    State(app): State<App>,
    mut parameters: Parameters,
) -> Result<Json<NoteList>, Refusal> {
    let asked = Asked::read(&mut parameters)?;
    parameters.finish()?;
    blocking(move || app.index.notes(&asked.request(&app.index)?)).await.map(Json)
}

/// One note, with what was said to it
#[utoipa::path(
    get,
    path = "/api/v1/notes/{id}",
    tag = "notes",
    params(("id" = String, Path, description = "Its id, the first 8 or more digits of it, or its \
            IRI, percent-encoded")),
    responses(
        (status = 200, body = NoteView),
        (status = 410, body = Problem, content_type = "application/problem+json", description = "It was withdrawn"),
        Problems
    )
)]
pub(super) async fn note(
    State(app): State<App>,
    Segment(id): Segment,
    parameters: Parameters,
) -> Result<Json<NoteView>, Refusal> {
    parameters.finish()?;
    let name = name(&id)?;
    blocking(move || app.index.note(&name)).await.map(Json)
}

/// Say something about data, or answer somebody
///
/// The node's agency signs it. The answer names notes and datasets that may say or have the same
/// already; with `dry_run` nothing else is done. A note is withdrawn as a dataset is.
#[utoipa::path(
    post,
    path = "/api/v1/notes",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(("dry_run" = Option<bool>, Query, description = "Only tell what would be signed")),
    request_body(content = NewNote, description = "The note"),
    responses(
        (status = 200, body = NoteReport),
        (status = 422, body = Problem, content_type = "application/problem+json", description = "It cannot be read"),
        Problems
    )
)]
pub(super) async fn write(
    State(app): State<App>,
    Extension(about): Extension<About>,
    headers: HeaderMap,
    mut parameters: Parameters,
    stream: Body,
) -> Result<Json<NoteOutcome>, Refusal> {
    let dry_run = parameters.flag("dry_run")?;
    parameters.finish()?;
    let new: NewNote = json(&body(&headers, stream, JSON_BYTES_MAX).await?)?;
    let publisher = app.publisher.clone();
    let done = to_the_end(async move { publisher.note_with_warnings(new, dry_run).await }).await;
    done.inspect(|report| about.is(report.id)).map(Json)
}

/// Which notes somebody asks for, before what they are about was looked up.
#[derive(Debug, Clone, Default)]
pub(super) struct Asked {
    notes: NotesRequest,
    /// What they are about, as it was named.
    pub(super) about: Vec<String>,
}

impl Asked {
    /// Reads what is asked for from a query.
    pub(super) fn read(parameters: &mut Parameters) -> Result<Self, Refusal> {
        let kinds = parameters.many("kind");
        for kind in &kinds {
            word("kind", kind, &NoteKind::ALL.map(|kind| (kind.name(), ())))?;
        }
        let search = SearchRequest {
            words: parameters.one("q")?.unwrap_or_default(),
            matching: Matching::Most,
            filters: Filters::default()
                .with(Term::Note, kinds)
                .with(Term::Agency, parameters.many("agency")),
            limit: parameters.limit(LIMIT, LIMIT_MAX)?,
            after: parameters.one("after")?,
            ..SearchRequest::default()
        };
        let states = RequestState::ALL.map(|state| (state.name(), state));
        let state = parameters.word("state", &states)?;
        let is_unanswered = parameters.flag("unanswered")?;
        let notes = NotesRequest { search, state, is_unanswered };
        Ok(Self { notes, about: parameters.many("about") })
    }

    /// Looks up what the notes are to be about.
    pub(super) fn request(self, index: &Index) -> Result<NotesRequest, IndexError> {
        let about = self.about.iter().map(|name| index.subject_named(name));
        Ok(self.notes.about(about.collect::<Result<Vec<_>, _>>()?))
    }
}
