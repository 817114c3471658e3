//! The middleware that renders the errors of pages as HTML, whichever layer produced them.
//!
//! Invariants:
//! - Only the body and its media type change. The status and the other headers stay.
//! - Responses of the API stay as they are, whatever the client accepts.
//! - A request with an unknown host name learns nothing about the agency.
//! - Only staff who may see the trash see a withdrawn dataset's title, because a withdrawal is how
//!   an agency removes text that should not have been public.

mod content;

use axum::http::Uri;
use core::net::Ipv4Addr;
use std::sync::Arc;

use axum::body::Body;
use axum::extract::{FromRequestParts as _, Request, State};
use axum::http::header::{ACCEPT, CONTENT_LENGTH};
use axum::http::request::Parts;
use axum::middleware::Next;
use axum::response::Response;
use dela_core::query::IndexError;
use dela_http::app::App;
use dela_http::error::{ApiError, Cause, Kind};
use dela_http::limits::{Client, RequestContext};
use dela_http::paths::is_admin_path;
use dela_http::request::blocking;
use dela_protocol::id::EntityId;
use dela_protocol::record::RecordKind;
use dela_protocol::time::Timestamp;
use maud::{Html, html};

use self::content::{Failure, WithdrawnEntry};
use super::components::layout::{self, Frame, Masthead};
use super::i18n::language::Language;
use crate::admin;
use crate::page::{PageRequest, mark_as_html, visible};

/// The first path segments of the public pages.
const PAGES: [&str; 22] = [
    "",
    "about",
    "accessibility",
    "agencies",
    "agency",
    "ask",
    "campaign",
    "campaigns",
    "dataset",
    "federation",
    "insight",
    "logo",
    "note",
    "notes",
    "privacy",
    "quality",
    "report",
    "search",
    "sources",
    "specification",
    "specifications",
    "sql",
];

/// Marks an error that a page's handler returned, which is rendered whatever the client accepts.
/// Without a language, it is rendered in that of the request.
#[derive(Debug, Clone, Copy)]
pub(super) struct AsPage(pub(super) Option<Language>);

/// Replaces the JSON body of an error with a page, if the request was for one.
pub(crate) async fn render(State(app): State<App>, http_request: Request, next: Next) -> Response {
    let (parts, body) = http_request.into_parts();
    let mut request_parts = parts.clone();
    let mut response = next.run(Request::from_parts(parts, body)).await;

    let page_marker = response.extensions().get::<AsPage>().copied();
    if page_marker.is_none() && !is_for_page(&request_parts) {
        return response;
    }
    let Some(error) = response.extensions_mut().remove::<ApiError>() else { return response };

    let Ok(mut request) = PageRequest::from_request_parts(&mut request_parts, &app).await;
    if let Some(AsPage(Some(language))) = page_marker {
        request.language = language;
    }
    let request_id = request_parts.headers.get("x-request-id").and_then(|id| id.to_str().ok());
    let is_staff = admin::csrf_token_of(&app, &request.headers).is_some();
    let failure = Failure {
        error,
        language: request.language,
        uri: request_parts.uri.clone(),
        can_repeat: request_parts.method.is_safe(),
        request_id: request_id.map(str::to_owned),
    };

    let page = Box::pin(render_error_page(app, &request, failure, is_staff)).await;
    *response.body_mut() = Body::from(visible(page.into_string()));
    response.headers_mut().remove(CONTENT_LENGTH);
    mark_as_html(&mut response);
    if is_staff { admin::mark_private(response) } else { response }
}

/// Explains an error above the form that caused it.
pub(crate) fn above_form(language: Language, error: &ApiError) -> Html {
    let error = error.clone();
    let uri = Uri::default();
    Failure { error, language, uri, can_repeat: false, request_id: None }.summary()
}

/// Returns whether a request is for an admin page, or is a browser's visit to a public page or to
/// one of its downloads.
fn is_for_page(http_request: &Parts) -> bool {
    let path = http_request.uri.path();
    let accept = http_request.headers.get(ACCEPT);
    let prefers_html = accept.is_some_and(|accept| accept.as_bytes().starts_with(b"text/html"));
    let is_public = path.split('/').nth(1).is_some_and(|first| PAGES.contains(&first));
    is_admin_path(path) || (is_public && prefers_html)
}

async fn render_error_page(
    app: App,
    request: &PageRequest,
    failure: Failure,
    is_staff: bool,
) -> Html {
    let kind = failure.error.kind;
    let masthead = match kind {
        Kind::WrongHost => Masthead::from(request.language),
        _ if failure.can_repeat => Masthead::from(request),
        _ => Masthead::from(request).without_language_link(),
    };

    // The index is left alone if it may be the thing that failed or is overloaded.
    let may_use_index = failure.error.status().is_client_error()
        && !matches!(kind, Kind::WrongHost | Kind::Timeout);
    if may_use_index {
        // This layer is outside the rate limits, so all error pages count as one client.
        let client = Client::at(Ipv4Addr::UNSPECIFIED.into());
        let context = RequestContext { client, limits: Arc::clone(&app.limits) };
        let masthead = masthead.clone();
        let failure = failure.clone();
        let rendering =
            context.serve(blocking(move || render_with_index(&app, masthead, &failure, is_staff)));
        if let Ok(page) = rendering.await {
            return page;
        }
    }
    let (title, main) = failure.content(None);
    layout::bare(masthead, title, &main)
}

/// Renders the page with the facts that only the index has. Reads the disk.
fn render_with_index(
    app: &App,
    masthead: Masthead,
    failure: &Failure,
    is_staff: bool,
) -> Result<Html, IndexError> {
    let frame = Frame::new(&app.index, masthead)?;
    let withdrawn = match failure.error.cause.as_deref() {
        Some(Cause::Withdrawn { iri, at, .. }) => find_withdrawn(app, iri, *at, is_staff)?,
        _ => None,
    };
    let (title, main) = failure.content(withdrawn.as_ref());
    Ok(frame.in_layout(title, &html! {}, &main))
}

/// Finds the agency that withdrew `iri` at a certain time. A withdrawal replaces the description,
/// so the title is known only while one of the agency's own files is in the trash.
fn find_withdrawn(
    app: &App,
    iri: &str,
    at: Timestamp,
    is_staff: bool,
) -> Result<Option<WithdrawnEntry>, IndexError> {
    let reader = app.index.reader();
    for agency in reader.catalogues().iter().map(|catalogue| catalogue.id()) {
        let id = EntityId::of(&agency, iri);
        let Some(record) = reader.newest(&id)? else { continue };
        if record.kind() != RecordKind::Withdrawal || record.issued_at() != at {
            continue;
        }

        let may_read_trash = is_staff && agency == app.index.own();
        let title = if may_read_trash { title_in_trash(app, id) } else { None };
        let agency_name = app.index.profile(&agency)?.name;
        return Ok(Some(WithdrawnEntry { agency, agency_name, title }));
    }
    Ok(None)
}

fn title_in_trash(app: &App, dataset: EntityId) -> Option<String> {
    let files = app.publisher.trash().ok()?.files.into_iter();
    let title = files.filter(|file| file.dataset == Some(dataset)).find_map(|file| file.title);
    title.filter(|title| !title.trim().is_empty())
}
