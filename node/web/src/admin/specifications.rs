//! The list of the specifications that the agency has published or follows, and their withdrawal.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::Router;
use axum::response::Response;
use axum::routing::{get, post};
use dela_core::publish::PublishError;
use dela_core::query::Index;
use dela_core::query::specifications::{Participant, Specification};
use dela_http::App;
use dela_http::error::ApiError;
use dela_http::request::run_to_completion;
use dela_protocol::id::EntityId;
use dela_tables::specification::iri_key;
use maud::{Html, html};

use super::auth::{SignedIn, Submitted};
use super::datasets::REASON_CHARS_MAX;
use super::joining::{combined_link, template_link};
use super::layout::redirect;
use super::{AdminUi, files};
use crate::components::time::moment;
use crate::i18n::{admin, joining, own_specifications as msg};
use crate::page::PageResult;

pub(super) mod draft;
mod form;
mod population;
mod preview;

pub(super) const PATH: &str = "/share/specifications";

const WITHDRAW_PATH: &str = "/share/specifications/withdraw";

/// How many datasets or publishers are named for one specification. Its own page has them all.
const NAMED_MAX: usize = 20;

/// Returns the routes that read no file.
pub(super) fn routes() -> Router<App> {
    Router::new()
        .route(PATH, get(list))
        .route(WITHDRAW_PATH, get(confirm).post(withdraw))
        .route(preview::PATH, get(preview::show))
        .route(preview::PUBLISH_PATH, post(preview::publish))
}

/// Returns the routes that read schemas and tables.
pub(super) fn slow_routes() -> Router<App> {
    Router::new().route(draft::PATH, get(form::show).post(draft::submit))
}

/// Finds a specification of the agency's own.
async fn find_own(app: &App, name: &str) -> PageResult<Arc<Specification>> {
    let found = app.specification(name).await?;
    if found.agency == app.index.own() {
        return Ok(found);
    }
    Err(PublishError::NotOwn(found.id).into())
}

/// A specification in the list.
struct Listed {
    specification: Arc<Specification>,
    /// How many datasets follow it.
    datasets: usize,
    /// The agency's own datasets among them.
    own: Vec<Participant>,
}

/// Returns the specifications that the agency has published or follows. Reads the disk.
fn own_or_followed(index: &Index) -> Result<Vec<Listed>, ApiError> {
    let own = index.own();
    let mut listed = Vec::new();
    for specification in index.specifications()? {
        let keys: Vec<String> = specification.iris.iter().map(|iri| iri_key(iri)).collect();
        if specification.agency == own
            || index.conforming(&keys)?.iter().any(|(agency, _)| *agency == own)
        {
            let mut participants = index.participants(&specification)?;
            let datasets = participants.len();
            participants.retain(|participant| participant.named.agency == own);
            listed.push(Listed { specification, datasets, own: participants });
        }
    }
    Ok(listed)
}

async fn list(app: App, signed: SignedIn) -> Response {
    let done = signed.param("done");
    let id = signed.param("id").parse::<EntityId>().ok();

    let render = move |index: &Index, ui: &AdminUi<'_>| {
        let listed = own_or_followed(index)?;
        let published = listed.iter().find(|entry| Some(entry.specification.id) == id);
        let notice = match done.as_str() {
            "published" => Some(msg::IS_PUBLISHED),
            "unchanged" => Some(msg::IS_UNCHANGED),
            "withdrawn" => Some(msg::IS_WITHDRAWN),
            _ => None,
        };
        let authored: Vec<_> =
            listed.iter().filter(|entry| entry.specification.agency == index.own()).collect();
        let followed: Vec<_> = listed.iter().filter(|entry| !entry.own.is_empty()).collect();

        let main = html! {
            h1 { (ui.text(msg::NAME)) }
            @if let Some(notice) = notice {
                p.done role="status" {
                    "✓ " (ui.text(notice))
                    @if let Some(entry) = published { " " (combined_link(ui, &entry.specification)) }
                }
            }
            p { (ui.text(msg::LEAD)) " " a href=(ui.path("/specifications")) { (ui.text(msg::SEE_ALL)) } }
            section #followed {
                h2 { (ui.text(msg::FOLLOWED)) }
                @if followed.is_empty() { p { (ui.text(msg::NONE_FOLLOWED)) } }
                @else { ul.own { @for entry in followed { li { (followed_row(ui, entry)) } } } }
            }
            section #authored {
                h2 { (ui.text(msg::AUTHORED)) }
                @if authored.is_empty() { p { (ui.text(msg::NONE_AUTHORED)) } }
                @else { ul.own { @for entry in authored { li { (authored_row(ui, entry)) } } } }
                @if ui.may_open(draft::PATH) {
                    p { a.button href=(ui.path(draft::PATH)) { (ui.text(msg::NEW)) } }
                }
            }
        };
        Ok(ui.in_layout(ui.text(msg::NAME), PATH, &main))
    };
    signed.show(app, render).await
}

fn heading(ui: &AdminUi<'_>, listed: &Listed) -> Html {
    let specification = &listed.specification;
    html! {
        a href=(ui.path(&format!("/specification/{}", specification.id))) { (specification.title) }
        @if let Some(version) = &specification.version { " " span.tag { (version) } }
        div.quiet {
            (specification.agency_name) " · " (moment(specification.issued_at)) " · "
            (ui.text(joining::FOLLOWED_BY)) " " (listed.datasets)
        }
        div { (template_link(ui, specification)) }
    }
}

fn followed_row(ui: &AdminUi<'_>, listed: &Listed) -> Html {
    html! {
        div {
            (heading(ui, listed))
            ul.datasets { @for participant in listed.own.iter().take(NAMED_MAX) { li {
                @let id = participant.named.dataset.to_string();
                @let (title, lang) = ui.frame.title(&participant.title);
                @let path = if ui.may_open(files::PATH) {
                    format!("{}#specifications", ui.path_with(files::PATH, [("dataset", id.as_str())]))
                } else {
                    ui.path(&format!("/dataset/{id}"))
                };
                a href=(path) lang=[lang] { (title) }
            } } }
            @if listed.own.len() > NAMED_MAX {
                div.quiet { (ui.text(msg::FURTHER)) " " (listed.own.len() - NAMED_MAX) }
            }
        }
    }
}

fn authored_row(ui: &AdminUi<'_>, listed: &Listed) -> Html {
    let id = listed.specification.id.to_string();
    let title = &listed.specification.title;
    let action =
        |path, key, label| ui.link_button(&ui.path_with(path, [(key, id.as_str())]), label, &title);
    html! {
        div { (heading(ui, listed)) }
        @if ui.may_open(draft::PATH) {
            div.actions {
                (action(draft::PATH, "of", msg::NEW_VERSION))
                (action(WITHDRAW_PATH, "id", admin::WITHDRAW))
            }
        }
    }
}

/// Names the publishers whose datasets follow a specification.
fn affected_publishers(ui: &AdminUi<'_>, participants: &[Participant]) -> Html {
    let names: BTreeSet<&str> =
        participants.iter().map(|participant| participant.publisher.as_str()).collect();
    let first_names: Vec<&str> = names.iter().copied().take(NAMED_MAX).collect();
    html! {
        @if participants.is_empty() { p { (ui.text(msg::NOBODY_FOLLOWS)) } } @else {
            p.warning role="note" {
                (ui.text(joining::FOLLOWED_BY)) " " (participants.len()) ". "
                (ui.text(msg::THEIR_PUBLISHERS)) " " (first_names.join(", "))
                @if names.len() > NAMED_MAX { " …" } @else { "." }
            }
        }
    }
}

/// Explains the effect of a withdrawal, and asks for confirmation.
async fn confirm(app: App, signed: SignedIn) -> PageResult {
    let specification = find_own(&app, &signed.param("id")).await?;
    let render = move |index: &Index, ui: &AdminUi<'_>| {
        let main = html! {
            h1 { (ui.text(msg::WITHDRAW_TITLE)) }
            p { strong { (specification.title) } }
            (affected_publishers(ui, &index.participants(&specification)?))
            p { (ui.text(msg::WITHDRAW_TEXT)) }
            (ui.form(WITHDRAW_PATH, &[("id", &specification.id)], &html! {
                (ui.field("reason", admin::REASON, Some(msg::REASON_HINT), &html! {
                    input #reason name="reason" autocomplete="off" maxlength=(REASON_CHARS_MAX)
                        aria-describedby="reason-hint";
                }))
                (ui.submit_or_cancel(admin::WITHDRAW, PATH))
            }))
        };
        Ok(ui.in_layout(ui.text(msg::WITHDRAW_TITLE), PATH, &main))
    };
    Ok(signed.show(app, render).await)
}

async fn withdraw(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let language = signed.language();
    let id = find_own(&app, fields.value("id")).await?.id;
    let reason = fields.trimmed("reason", REASON_CHARS_MAX);
    let withdrawal = async move { app.publisher.withdraw_specification(id, &reason).await };
    run_to_completion(withdrawal).await?;
    redirect(language, PATH, [("done", "withdrawn")])
}
