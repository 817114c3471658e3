//! The public submission form, and the page where the sender checks for an answer. Anyone can
//! request data, ask a question or report a use without an account.
//!
//! Invariant: a submission stays in this node's inbox until someone at the agency has read it, and
//! the form explains this before the user starts writing.

use core::net::{IpAddr, Ipv4Addr};
use std::borrow::Cow;

use axum::Router;
use axum::body::Body;
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use axum::routing::get;
use dela_catalogue::compose::address_meant;
use dela_catalogue::language::Words;
use dela_core::publish::community::inbox::{
    Inbox, InboxError, LINE_CHARS_MAX, Outcome, Received, Submission, TEXT_CHARS_MAX,
};
use dela_core::query::{DatasetName, Index, IndexError};
use dela_http::error::{ApiError, HINT_PATHS, Kind};
use dela_http::limits::{Client, RequestContext};
use dela_http::request::Segment;
use dela_http::{App, url};
use dela_os::clock::now;
use dela_protocol::api::{DatasetKind, DatasetSummary, DatasetView, NoteView, Subject};
use dela_protocol::note::NoteKind;
use maud::{Html, html};

use super::auth::{Fields, param, run_blocking};
use super::field::{Fields as Form, Input};
use super::layout::redirect;
use super::mark_private;
use crate::components::layout::Frame;
use crate::components::text::one_line;
use crate::components::time;
use crate::i18n::language::Language;
use crate::i18n::notes::{HEADING_ANSWERS, ask as msg};
use crate::page::{PageRequest, PageResult, PathId, with_status};
use crate::public::notes::{follow, reply, standing, subject};
use crate::public::organisations::publisher_notice;

/// The kinds of note that the public can submit.
const KINDS: [NoteKind; 3] = [NoteKind::Request, NoteKind::Question, NoteKind::Use];

pub(crate) fn routes() -> Router<App> {
    Router::new().route("/ask", get(form).post(send)).route("/ask/{id}", get(answer))
}

/// Shows the form, pre-filled from the query parameters.
async fn form(app: App, request: PageRequest) -> Response {
    let about = param(&request, "about");
    let submission = Submission {
        kind: kind_named(&param(&request, "kind")),
        title: param(&request, "title").chars().take(LINE_CHARS_MAX).collect(),
        text: param(&request, "text").chars().take(TEXT_CHARS_MAX).collect(),
        creator: String::new(),
        page: String::new(),
        about: Some(about).filter(|about| !about.is_empty()).into_iter().collect(),
        language: request.language.tag().to_owned(),
    };
    show_form(app, request, submission, None).await
}

/// Validates a submission and stores it in the inbox.
async fn send(app: App, request: PageRequest, headers: HeaderMap, stream: Body) -> PageResult {
    let fields = Fields::read(&headers, stream).await?;
    let submission = read_submission(&fields, request.language);
    if let Some(fault) = validate(&submission) {
        return Ok(show_form(app, request, submission, Some(fault)).await);
    }

    let inbox = app.inbox.clone();
    let index = app.index.clone();
    let client = client_ip();
    let to_store = submission.clone();
    let form_proof = fields.value("form").to_owned();
    let received = run_blocking(move || {
        let inbox = inbox.ok_or_else(inbox_closed)?;
        // Subjects that are not in the index are dropped.
        let about = to_store.about.iter().filter_map(|about| index.subject_named(about).ok());
        let to_store = Submission { about: about.collect(), ..to_store };
        Ok(inbox.receive(to_store, &form_proof, client, now()))
    });

    let error = match received.await? {
        Ok(id) => return redirect(request.language, &format!("/ask/{id}"), []),
        Err(InboxError::Disk(error)) => return Err(ApiError::internal(&error).into()),
        Err(InboxError::TooMany) => msg::TOO_MANY,
        Err(InboxError::Full) => msg::FULL,
        Err(InboxError::Form) => msg::FORM,
    };
    Ok(show_form(app, request, submission, Some(error)).await)
}

/// Shows the status of a submission. Anyone who knows its URL can see it.
async fn answer(app: App, id: PathId, request: PageRequest) -> Response {
    let submission = id.and_then(|Segment(id)| {
        let submission = app.inbox.as_ref().and_then(|inbox| inbox.find(&id));
        submission.ok_or_else(|| ApiError::new(Kind::NotFound, "submission not found", HINT_PATHS))
    });
    let response = request.show_parsed(app, submission, |index, frame, received| {
        let note = match received.outcome {
            // It may have been withdrawn since.
            Some(Outcome::Published(id)) => index.note(&DatasetName::Id(id)).ok(),
            _ => None,
        };
        Ok(status_page(frame, &received, note.as_ref()))
    });
    mark_private(response.await)
}

fn inbox_closed() -> ApiError {
    ApiError::new(
        Kind::Unavailable,
        "this site does not accept submissions",
        "contact the agency directly",
    )
}

fn kind_named(name: &str) -> NoteKind {
    KINDS.into_iter().find(|kind| kind.name() == name).unwrap_or(NoteKind::Question)
}

/// Returns the client's IPv4 address, or the /64 network of its IPv6 address. Returns localhost if
/// the request has a valid token or session, or if its address is unknown.
fn client_ip() -> IpAddr {
    match RequestContext::here().map(|context| context.client) {
        Some(Client::Network(address)) => address,
        Some(Client::Agency) | None => Ipv4Addr::LOCALHOST.into(),
    }
}

fn read_submission(fields: &Fields, language: Language) -> Submission {
    let single_line = |name| one_line(fields.value(name));
    let page = address_meant(&single_line("page"));
    Submission {
        kind: kind_named(fields.value("kind")),
        title: single_line("title"),
        text: fields.value("text").trim().replace('\r', ""),
        creator: single_line("creator"),
        page: url::followable(&page).map_or_default(Cow::into_owned),
        about: Vec::from_iter(fields.sent("about").map(str::to_owned)),
        language: language.tag().to_owned(),
    }
}

/// Returns the validation error of a submission, if it has one.
fn validate(submission: &Submission) -> Option<Words> {
    let is_long = |text: &String| text.chars().count() > LINE_CHARS_MAX;
    let lines = [&submission.title, &submission.creator, &submission.page];
    if submission.title.is_empty() {
        Some(msg::MISSING)
    } else if lines.into_iter().any(is_long) || submission.text.chars().count() > TEXT_CHARS_MAX {
        Some(msg::TOO_LONG)
    } else {
        None
    }
}

/// Shows the form with the submitted values. With an `error`, the status is 422.
async fn show_form(
    app: App,
    request: PageRequest,
    submission: Submission,
    error: Option<Words>,
) -> Response {
    let proof = app
        .inbox
        .as_ref()
        .map(|inbox: &Inbox| inbox.form(client_ip(), now()))
        .ok_or_else(inbox_closed);
    let response = request.show_parsed(app, proof, move |index, frame, proof| {
        let subject_name = submission.about.first();
        let subject_iri = subject_name.and_then(|name| index.subject_named(name).ok());
        let about = subject_iri.map(|iri| index.subject_of(&iri)).transpose()?;
        let dataset = foreign_dataset(index, frame, subject_name)?;
        let notice = dataset.map_or_default(|view| publisher_notice(frame, &view));
        Ok(form_page(frame, &submission, (about.as_ref(), &notice), &proof, error))
    });

    let response = mark_private(response.await);
    if error.is_some() { with_status(response, StatusCode::UNPROCESSABLE_ENTITY) } else { response }
}

/// Returns the dataset that a submission is about, unless it is this agency's own.
fn foreign_dataset(
    index: &Index,
    frame: &Frame,
    name: Option<&String>,
) -> Result<Option<DatasetView>, IndexError> {
    let Some(Ok(name)) = name.map(|name| name.parse::<DatasetName>()) else { return Ok(None) };
    let view = match index.own_first(name).and_then(|name| index.dataset(&name)) {
        Ok(view) => view,
        Err(
            error
            @ (IndexError::Storage(_) | IndexError::Search(_) | IndexError::Unreadable { .. }),
        ) => return Err(error),
        // The subject is no dataset, or no longer one.
        Err(_) => return Ok(None),
    };
    let DatasetSummary { agency, id, kind, .. } = view.summary;
    let is_own = agency == index.own() && !frame.is_listed(&agency, &id);
    Ok((!is_own && kind != DatasetKind::Note).then_some(view))
}

fn form_page(
    frame: &Frame,
    submission: &Submission,
    (about, notice): (Option<&Subject>, &Html),
    proof: &str,
    error: Option<Words>,
) -> Html {
    let fields = Form { language: frame.language, faults: &[], kept: &[] };
    let kinds = KINDS.map(|kind| (kind.name(), msg::choice(kind), None));

    let main = html! {
        div.wide.narrow.share {
            h1 { (frame.text(msg::TITLE)) }
            (notice)
            p { (frame.text(msg::LEDE)) }
            @if let Some(error) = error { p.error role="alert" { span aria-hidden="true" { "⚠ " } (frame.text(error)) } }
            form method="post" action=(frame.path("/ask")) {
                input type="hidden" name="form" value=(proof);
                @if let Some(about) = about {
                    input type="hidden" name="about" value=(about.iri);
                    p { (frame.text(msg::ABOUT)) ": " (subject(frame, about)) }
                }
                (fields.radios("kind", msg::KIND, None, submission.kind.name(), &kinds))
                (fields.input(Input::new("title", msg::LINE, &submission.title).hint(msg::LINE_HINT).required()))
                (fields.textarea(Input::new("text", msg::TEXT, &submission.text).hint(msg::TEXT_HINT), 6))
                (fields.input(Input::new("page", msg::PAGE, &submission.page).hint(msg::PAGE_HINT).kind("url")))
                (fields.input(Input::new("creator", msg::CREATOR, &submission.creator).hint(msg::CREATOR_HINT)))
                p { button.button type="submit" { (frame.text(msg::SEND)) } }
            }
        }
    };
    frame.in_layout(frame.text(msg::TITLE), &html! {}, &main)
}

/// Returns the page on which the sender checks for an answer. `note` is the message in its
/// published form, unless that has been taken down.
fn status_page(frame: &Frame, received: &Received, note: Option<&NoteView>) -> Html {
    let event = if received.outcome.is_some() { msg::HANDLED } else { msg::RECEIVED };

    let main = html! {
        div.wide.narrow {
            h1 { (received.letter.title) }
            p.quiet { (frame.text(event)) " " (time::day(received.at)) }
            @if received.private_answer().is_some() && !received.letter.text.is_empty() {
                p.description lang=(received.letter.language) { (received.letter.text) }
            }
            @match &received.outcome {
                None => p { (frame.text(msg::WAITS)) },
                Some(Outcome::PassedOver(_)) => p { (frame.text(msg::PASSED_OVER)) },
                Some(Outcome::Published(_)) if note.is_none() => p { (frame.text(msg::TAKEN_DOWN)) },
                Some(Outcome::Published(id)) => {
                    p { (frame.text(msg::PUBLISHED)) }
                    @if let Some(note) = note {
                        p.tags { (standing(frame, &note.summary)) }
                        @if !note.answers.is_empty() { h2 { (frame.text(HEADING_ANSWERS)) } }
                        @for answer in &note.answers { (reply(frame, answer)) }
                        (follow(frame, &note.summary))
                    }
                    p { a.button href=(frame.path(&format!("/note/{id}"))) { (frame.text(msg::OPEN)) } }
                },
            }
            @if let Some(answer) = received.private_answer().filter(|answer| !answer.is_empty()) {
                h2 { (frame.text(msg::PRIVATE_ANSWER)) }
                p.description { (answer) }
            }
        }
    };

    let head = html! { meta name="robots" content="noindex"; };
    frame.in_layout(frame.text(msg::TITLE), &head, &main)
}
