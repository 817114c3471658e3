//! The list of the specifications that the agency has published or follows, and their withdrawal.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::Router;
use axum::extract::State;
use axum::response::Response;
use axum::routing::{get, post};
use dela_core::publish::PublishError;
use dela_core::query::Index;
use dela_core::query::specifications::{Participant, Specification};
use dela_http::App;
use dela_http::error::ApiError;
use dela_http::request::to_the_end;
use dela_protocol::id::EntityId;
use dela_tables::specification::iri_key;
use maud::{Markup, html};

use super::auth::{SignedIn, Submitted};
use super::datasets::REASON_CHARS_MAX;
use super::joining::{combined_link, template_link};
use super::layout::go;
use super::{FormPage, files};
use crate::i18n::{admin, joining, own_specifications as say};
use crate::page::PageResult;
use crate::public::sources::moment;

pub(super) mod draft;
mod form;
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
fn listed(index: &Index) -> Result<Vec<Listed>, ApiError> {
    let (own, mut listed) = (index.own(), Vec::new());
    for specification in index.specifications()? {
        let keys: Vec<String> = specification.iris.iter().map(|iri| iri_key(iri)).collect();
        if specification.agency == own
            || index.conforming(&keys)?.iter().any(|(agency, _)| *agency == own)
        {
            let mut participants = index.participants(&specification)?;
            let datasets = participants.len();
            participants.retain(|one| one.named.agency == own);
            listed.push(Listed { specification, datasets, own: participants });
        }
    }
    Ok(listed)
}

async fn list(State(app): State<App>, signed: SignedIn) -> Response {
    let (done, id) = (signed.asked("done"), signed.asked("id").parse::<EntityId>().ok());
    let make = move |index: &Index, sheet: &FormPage<'_>| {
        let listed = listed(index)?;
        let published = listed.iter().find(|one| Some(one.specification.id) == id);
        let told = match done.as_str() {
            "published" => Some(say::IS_PUBLISHED),
            "unchanged" => Some(say::IS_UNCHANGED),
            "withdrawn" => Some(say::IS_WITHDRAWN),
            _ => None,
        };
        let authored: Vec<_> =
            listed.iter().filter(|one| one.specification.agency == index.own()).collect();
        let followed: Vec<_> = listed.iter().filter(|one| !one.own.is_empty()).collect();
        let main = html! {
            h1 { (sheet.text(say::NAME)) }
            @if let Some(told) = told {
                p.done role="status" {
                    "✓ " (sheet.text(told))
                    @if let Some(one) = published { " " (combined_link(sheet, &one.specification)) }
                }
            }
            p { (sheet.text(say::LEAD)) " " a href=(sheet.path("/specifications")) { (sheet.text(say::SEE_ALL)) } }
            section #followed {
                h2 { (sheet.text(say::FOLLOWED)) }
                @if followed.is_empty() { p { (sheet.text(say::NONE_FOLLOWED)) } }
                @else { ul.own { @for one in followed { li { (followed_row(sheet, one)) } } } }
            }
            section #authored {
                h2 { (sheet.text(say::AUTHORED)) }
                @if authored.is_empty() { p { (sheet.text(say::NONE_AUTHORED)) } }
                @else { ul.own { @for one in authored { li { (authored_row(sheet, one)) } } } }
                @if sheet.opens(draft::PATH) {
                    p { a.button href=(sheet.path(draft::PATH)) { (sheet.text(say::NEW)) } }
                }
            }
        };
        Ok(sheet.around(sheet.text(say::NAME), PATH, &main))
    };
    signed.show(app, make).await
}

fn heading(sheet: &FormPage<'_>, listed: &Listed) -> Markup {
    let one = &listed.specification;
    html! {
        a href=(sheet.path(&format!("/specification/{}", one.id))) { (one.title) }
        @if let Some(version) = &one.version { " " span.tag { (version) } }
        div.quiet {
            (one.agency_name) " · " (moment(one.issued_at)) " · "
            (sheet.text(joining::FOLLOWED_BY)) " " (listed.datasets)
        }
        div { (template_link(sheet, one)) }
    }
}

fn followed_row(sheet: &FormPage<'_>, listed: &Listed) -> Markup {
    html! {
        div {
            (heading(sheet, listed))
            ul.datasets { @for one in listed.own.iter().take(NAMED_MAX) { li {
                @let id = one.named.dataset.to_string();
                @let (title, spoken) =
                    sheet.frame.title(&one.title);
                @let path = if sheet.opens(files::PATH) {
                    format!("{}#specifications", sheet.path_with(files::PATH, [("dataset", id.as_str())]))
                } else {
                    sheet.path(&format!("/dataset/{id}"))
                };
                a href=(path) lang=[spoken] { (title) }
            } } }
            @if listed.own.len() > NAMED_MAX {
                div.quiet { (sheet.text(say::FURTHER)) " " (listed.own.len() - NAMED_MAX) }
            }
        }
    }
}

fn authored_row(sheet: &FormPage<'_>, listed: &Listed) -> Markup {
    let (id, title) = (listed.specification.id.to_string(), &listed.specification.title);
    let action = |path, key, label| {
        sheet.link_button(&sheet.path_with(path, [(key, id.as_str())]), label, &title)
    };
    html! {
        div { (heading(sheet, listed)) }
        @if sheet.opens(draft::PATH) {
            div.actions {
                (action(draft::PATH, "of", say::NEW_VERSION))
                (action(WITHDRAW_PATH, "id", admin::WITHDRAW))
            }
        }
    }
}

/// Names the publishers whose datasets follow a specification.
fn affected(sheet: &FormPage<'_>, participants: &[Participant]) -> Markup {
    let names: BTreeSet<&str> = participants.iter().map(|one| one.publisher.as_str()).collect();
    let named: Vec<&str> = names.iter().copied().take(NAMED_MAX).collect();
    html! {
        @if participants.is_empty() { p { (sheet.text(say::NOBODY_FOLLOWS)) } } @else {
            p.warning role="note" {
                (sheet.text(joining::FOLLOWED_BY)) " " (participants.len()) ". "
                (sheet.text(say::THEIR_PUBLISHERS)) " " (named.join(", "))
                @if names.len() > NAMED_MAX { " …" } @else { "." }
            }
        }
    }
}

/// Explains the effect of a withdrawal, and asks for confirmation.
async fn confirm(State(app): State<App>, signed: SignedIn) -> PageResult {
    let specification = find_own(&app, &signed.asked("id")).await?;
    let make = move |index: &Index, sheet: &FormPage<'_>| {
        let main = html! {
            h1 { (sheet.text(say::WITHDRAW_TITLE)) }
            p { strong { (specification.title) } }
            (affected(sheet, &index.participants(&specification)?))
            p { (sheet.text(say::WITHDRAW_TEXT)) }
            (sheet.form(WITHDRAW_PATH, &[("id", &specification.id)], &html! {
                (sheet.field("reason", admin::REASON, Some(say::REASON_HINT), &html! {
                    input #reason name="reason" autocomplete="off" maxlength=(REASON_CHARS_MAX)
                        aria-describedby="reason-hint";
                }))
                (sheet.submit_or_cancel(admin::WITHDRAW, PATH))
            }))
        };
        Ok(sheet.around(sheet.text(say::WITHDRAW_TITLE), PATH, &main))
    };
    Ok(signed.show(app, make).await)
}

async fn withdraw(State(app): State<App>, submitted: Submitted) -> PageResult {
    let Submitted { signed, fields } = submitted;
    let language = signed.language();
    let id = find_own(&app, fields.one("id")).await?.id;
    let reason = fields.trimmed("reason", REASON_CHARS_MAX);
    let withdrawal = async move { app.publisher.withdraw_specification(id, &reason).await };
    to_the_end(withdrawal).await?;
    go(language, PATH, [("done", "withdrawn")], "")
}
