//! The inbox: messages from the public, published questions to the agency, and its own notes.
//!
//! Invariant: no button on this page publishes anything. An answer reaches only the sender.

use axum::http::StatusCode;
use axum::response::Response;
use dela_core::publish::community::inbox::{Outcome, Received, TEXT_CHARS_MAX};
use dela_core::query::{Index, NotesRequest};
use dela_core::reports::health::SEES_SUBMISSIONS;
use dela_http::App;
use dela_http::error::ApiError;
use dela_os::clock::now;
use dela_protocol::note::NoteKind;
use dela_search::note_words;
use maud::{Html, html};

use super::{PATH, publishing};
use crate::admin::AdminUi;
use crate::admin::auth::{SignedIn, Submitted, run_blocking};
use crate::admin::layout::{redirect, reject_with};
use crate::components::external_link;
use crate::components::time;
use crate::i18n::notes::moderation as msg;
use crate::page::{PageResult, with_status};
use crate::public::notes::{section, subject};

/// How many entries each list has, so that the page stays below 100 kB.
const WAITING_SHOWN: usize = 12;
const ANSWERED_SHOWN: usize = 10;
const NOTES_SHOWN: usize = 10;

/// Shows the inbox, or with `id` one message.
pub(in crate::admin) async fn list(app: App, signed: SignedIn) -> Response {
    let inbox = if signed.holder.role >= SEES_SUBMISSIONS { app.inbox.clone() } else { None };
    let chosen = inbox.as_ref().and_then(|inbox| inbox.find(&signed.param("id")));
    let from: usize = signed.param("from").parse().unwrap_or_default();
    let notice = match &*signed.param("done") {
        "" => None,
        "answered" => Some(msg::IS_ANSWERED),
        "withdrawn" => Some(msg::IS_TAKEN_DOWN),
        _ => Some(msg::DONE),
    };

    let render = move |index: &Index, ui: &AdminUi<'_>| {
        if let Some(received) = chosen {
            return message_page(index, ui, &received, received.private_answer(), &html! {});
        }

        let own = index.own().to_string();
        let asked = index.asked_of_own(NOTES_SHOWN)?;
        let written = NotesRequest::newest(&NoteKind::ALL, NOTES_SHOWN).signed_by(&index.own());
        let main = html! {
            h1 { (ui.text(msg::NAME)) }
            @if let Some(notice) = notice { (ui.success(notice)) }
            @if let Some(inbox) = &inbox { (waiting_messages(index, ui, &inbox.waiting())?) }
            (section(ui.frame, msg::ASKED, &[("about", &own), ("unanswered", "true")], &asked))
            @if let Some(inbox) = &inbox { (answered_messages(ui, &inbox.answered(), from)) }
            (section(ui.frame, msg::OWN, &[("agency", &own)], &index.notes(&written)?))
            p.buttons { a.button.second href=(ui.path("/share/note")) { (ui.text(msg::WRITE)) } }
        };
        Ok(ui.in_layout(ui.text(msg::NAME), PATH, &main))
    };
    signed.show(app, render).await
}

fn waiting_messages(
    index: &Index,
    ui: &AdminUi<'_>,
    messages: &[Received],
) -> Result<Html, ApiError> {
    Ok(html! {
        section {
            h2 { (ui.text(msg::LETTERS)) }
            p { (ui.text(if messages.is_empty() { msg::NO_SUBMISSIONS } else { msg::SUBMISSIONS_TEXT })) }
            @for received in messages.iter().take(WAITING_SHOWN) {
                article.hit { h3 { (received.letter.title) } (message_with_answer_form(index, ui, received, None)?) }
            }
            @if messages.len() > WAITING_SHOWN {
                p { "+ " (messages.len() - WAITING_SHOWN) " " (ui.text(msg::WAITING)) }
            }
        }
    })
}

fn answered_messages(ui: &AdminUi<'_>, messages: &[Received], from: usize) -> Html {
    let next = from.saturating_add(ANSWERED_SHOWN);
    html! {
        @if !messages.is_empty() { section #answered {
            h2 { (ui.text(msg::ANSWERED)) }
            ul.own { @for Received { id, at, letter, .. } in messages.iter().skip(from).take(ANSWERED_SHOWN) { li {
                div { (letter.title) div.quiet { (time::day(*at)) } }
                (ui.link_button(&ui.path_with(PATH, [("id", &**id)]), msg::CHANGE_ANSWER, &letter.title))
            } } }
            @if next < messages.len() {
                @let href = ui.path_with(PATH, [("from", &*next.to_string())]);
                p { a href={ (href) "#answered" } { (ui.text(msg::EARLIER)) } }
            }
        } }
    }
}

/// Returns a page with one message.
fn message_page(
    index: &Index,
    ui: &AdminUi<'_>,
    received: &Received,
    answer: Option<&str>,
    fault: &Html,
) -> Result<Html, ApiError> {
    let main = html! {
        h1 { (received.letter.title) }
        (fault)
        section { (message_with_answer_form(index, ui, received, answer)?) }
    };
    Ok(ui.in_layout(ui.text(msg::NAME), PATH, &main))
}

/// Shows a message with the form for its answer.
fn message_with_answer_form(
    index: &Index,
    ui: &AdminUi<'_>,
    received: &Received,
    answer: Option<&str>,
) -> Result<Html, ApiError> {
    let Received { id, at, letter, .. } = received;
    let about = letter.about.first().map(|iri| index.subject_of(iri)).transpose()?;
    let field = format!("answer-{id}");

    Ok(html! {
        p.by {
            (ui.text(note_words(letter.kind))) " · " (time::day(*at))
            @if !letter.creator.is_empty() { " · " (letter.creator) }
            @if let Some(about) = &about { " · " (subject(ui.frame, about)) }
        }
        @if !letter.text.is_empty() { p.description lang=(letter.language) { (letter.text) } }
        @if !letter.page.is_empty() { p { (external_link::address(&letter.page)) } }
        (ui.form(PATH, &[("id", id), ("shown", at)], &html! {
            (ui.field(&field, msg::OWN_ANSWER, Some(msg::OWN_ANSWER_HINT), &html! {
                textarea id=(field) name="answer" rows="4" aria-describedby={ (field) "-hint" } {
                    (answer.unwrap_or_default())
                }
            }))
            p.actions {
                button.button type="submit" name="deed" value="answer" { (ui.text(msg::SEND_ANSWER)) }
                @if !received.is_public(index)? {
                    button.button.second type="submit" name="deed" value="review" { (ui.text(msg::REVIEW)) }
                }
            }
            details {
                summary { (ui.text(msg::DELETE)) }
                p { (ui.text(msg::DELETE_TEXT)) }
                button.button.second type="submit" name="deed" value="delete" { (ui.text(msg::DELETE)) }
            }
        }))
    })
}

/// Answers or deletes a message, or goes on to publish it.
pub(in crate::admin) async fn settle(app: App, submitted: Submitted) -> PageResult {
    let Submitted { signed, fields } = submitted;
    let language = signed.language();
    let already_handled =
        || reject_with(language, StatusCode::NOT_FOUND, msg::IS_HANDLED, msg::IS_HANDLED_TEXT);
    let inbox = app.inbox.clone().ok_or_else(already_handled)?;
    let received = inbox.find(fields.value("id")).ok_or_else(already_handled)?;

    let answer = match fields.value("deed") {
        "review" | "own" | "open" => {
            return Box::pin(publishing::submit(app, signed, &fields, inbox, received)).await;
        }
        "delete" => None,
        // Released forms decline a message with a reason, which may be empty.
        "pass" => Some(fields.trimmed("reason", TEXT_CHARS_MAX)),
        _ => Some(fields.value("answer").trim().replace('\r', "")),
    };

    let is_stale = fields.sent("shown").is_some_and(|at| at != received.at.to_string());
    let overwrites_other_answer = is_stale && answer.as_deref() != received.private_answer();
    let fault = match &answer {
        _ if overwrites_other_answer => Some(msg::ANSWERED_MEANWHILE),
        Some(text) if text.is_empty() && fields.value("deed") != "pass" => Some(msg::TEXT_MISSING),
        Some(text) if text.chars().count() > TEXT_CHARS_MAX => Some(msg::ANSWER_TOO_LONG),
        _ => None,
    };

    if let Some(fault) = fault {
        let page = signed.show(app, move |index, ui| {
            let fault = html! { div.errors role="alert" {
                p { (ui.text(fault)) }
                @if is_stale { p.description { (received.private_answer().unwrap_or_default()) } }
            } };
            message_page(index, ui, &received, answer.as_deref(), &fault)
        });
        return Ok(with_status(page.await, StatusCode::UNPROCESSABLE_ENTITY));
    }

    let done = if answer.is_some() { "answered" } else { "yes" };
    let save = move || {
        let saved = match answer {
            Some(answer) => inbox.settle(&received.id, Outcome::PassedOver(answer), now()),
            None => inbox.try_delete(&received.id),
        };
        saved.map_err(|error| ApiError::internal(&error))
    };
    run_blocking(save).await?;
    redirect(language, PATH, [("done", done)])
}
