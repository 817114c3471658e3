//! The page for the agency's details, and dismissing the first steps.
//!
//! Invariant: a refused form is shown again with everything that was typed.

use axum::extract::multipart::{Field as Part, MultipartError};
use axum::extract::{Multipart, Request};
use axum::http::StatusCode;
use axum::response::Response;
use dela_core::federation::council::Council;
use dela_core::federation::own_details::{LogoChange, OwnDetails, SaveError};
use dela_core::site::details::{Details, Fault, Field};
use dela_core::site::{LOGO_BYTES_MAX, national};
use dela_http::app::App;
use dela_http::error::ApiError;
use dela_os::clock::now;
use maud::{Html, html};

use self::form::DetailsForm;
use super::auth::{SignedIn, Submitted, begin_upload, run_blocking};
use super::layout::{redirect, reject_with};
use super::{AdminUi, recovery_key};
use crate::i18n::setup as msg;
use crate::page::{PageResult, page_not_found, with_status};

pub(super) mod form;

pub(super) const PATH: &str = "/share/setup";
pub(super) const DISMISS_PATH: &str = "/share/setup/dismiss";

/// The value of the `done` parameter after saving.
pub(super) const DONE: &str = "details";

/// How much of a text field is kept: enough to show a value that is too long again.
const TEXT_BYTES_MAX: usize = 4_096;

/// The most parts that are read. The form has about a dozen.
const PARTS_MAX: usize = 32;

/// The contents of a submitted form.
#[derive(Default)]
struct Submission {
    typed: Details,
    logo: LogoChange,
    is_from_guide: bool,
}

fn own_details(app: &App) -> Result<OwnDetails, ApiError> {
    app.own_details.clone().ok_or_else(page_not_found)
}

/// Shows the form with the details in effect.
pub(super) async fn page(app: App, signed: SignedIn) -> Response {
    let is_saved = signed.param("done") == DONE;
    let node = app.clone();
    let render = move |_: &_, ui: &AdminUi<'_>| {
        let details = &own_details(&node)?;
        let values = &details.current();
        let form = DetailsForm { ui, details, values, faults: &[], is_in_guide: false };
        let is_outdated = node.council.as_ref().is_some_and(Council::has_outdated_card);
        let notices = html! {
            @if is_saved { (ui.success(msg::SAVED)) }
            @if details.is_publishing_delayed() { p.notice role="note" { (ui.text(msg::DELAYED)) } }
            @if is_outdated { p.notice role="note" { (ui.text(msg::OUTDATED_CARD)) } }
        };
        Ok(details_page(&form, &notices))
    };
    signed.show(app, render).await
}

/// Shows a leaf the URL to register with the national portal, which cannot reach the leaf itself.
fn portal_urls(form: &DetailsForm<'_>) -> Html {
    let delivers = form.values.get(Field::Licence) != Some(national::NO_PORTAL);
    html! {
        @if delivers && let Some(urls) = national::urls_at_hubs(form.details.index()) {
            h2 #portal { (form.ui.text(msg::PORTAL_URL)) }
            p { (form.ui.text(msg::PORTAL_URL_TEXT)) }
            ul { @for url in &urls { li { code.id { (url) } } } }
            @if urls.iter().any(|url| url.starts_with("https://HUB/")) {
                p { (form.ui.text(msg::PORTAL_URL_HUB)) }
            }
        }
    }
}

fn details_page(form: &DetailsForm<'_>, notices: &Html) -> Html {
    let ui = form.ui;
    let main = html! {
        h1 { (ui.text(msg::TITLE)) }
        (notices)
        p { (ui.text(msg::LEAD)) }
        (form.markup())
        h2 #recovery-key { (ui.text(recovery_key::TITLE)) }
        (recovery_key::section(ui, form.details.recovery_key_count()))
        (portal_urls(form))
    };
    ui.in_layout(ui.text(msg::TITLE), PATH, &main)
}

/// Saves the details, or shows the form again with its errors.
pub(super) async fn save(app: App, request: Request) -> PageResult {
    let (signed, parts) = begin_upload(&app, request).await?;
    let language = signed.language();
    let details = own_details(&app)?;

    let mut submission = Submission::default();
    // A file beyond the limit of a request ends the form early, and is reported as too large.
    if submission.read(parts).await.is_err() && !submission.has_oversized_logo() {
        return Err(reject_with(
            language,
            StatusCode::BAD_REQUEST,
            msg::NOT_SAVED,
            msg::INCOMPLETE,
        ));
    }

    let Submission { typed, logo, is_from_guide } = submission;
    let had_logo = matches!(logo, LogoChange::Replace(_));
    let faults = match details.save(typed.clone(), logo, now()).await {
        Ok(()) => {
            let path = if is_from_guide { "/share" } else { PATH };
            return redirect(language, path, [("done", DONE)]);
        }
        Err(SaveError::Invalid(faults)) => faults,
        Err(error) => return Err(ApiError::internal_for_operator(&error).into()),
    };

    let render = move |_: &_, ui: &AdminUi<'_>| {
        let details = &details;
        let values = &typed.over(&details.current());
        let form = DetailsForm { ui, details, values, faults: &faults, is_in_guide: is_from_guide };
        let is_logo_lost = had_logo && !faults.iter().any(|(field, _)| *field == Field::Logo);
        Ok(details_page(&form, &errors(ui, &faults, is_logo_lost)))
    };
    Ok(with_status(signed.show(app, render).await, StatusCode::UNPROCESSABLE_ENTITY))
}

fn errors(ui: &AdminUi<'_>, faults: &[(Field, Fault)], is_logo_lost: bool) -> Html {
    html! {
        div.errors role="alert" {
            h2 { (ui.text(msg::NOT_SAVED)) }
            ul {
                @for (field, fault) in faults {
                    li {
                        a href=(format!("#{}", form::id(*field))) {
                            (ui.text(form::label(*field))) ": " (ui.text(form::message(*field, *fault)))
                        }
                    }
                }
            }
            @if is_logo_lost { p { (ui.text(msg::LOGO_AGAIN)) } }
        }
    }
}

impl Submission {
    async fn read(&mut self, mut parts: Multipart) -> Result<(), MultipartError> {
        for _ in 0..PARTS_MAX {
            let Some(mut part) = parts.next_field().await? else { break };
            let name = part.name().unwrap_or_default().to_owned();
            let mut bytes = Vec::new();
            if name == Field::Logo.key() {
                let is_chosen = part.file_name().is_some_and(|name| !name.is_empty());
                // One byte beyond the limit is enough to tell that the logo is too large.
                let read =
                    read_part(&mut part, &mut bytes, logo_bytes_max().saturating_add(1)).await;
                if is_chosen || !bytes.is_empty() {
                    self.logo = LogoChange::Replace(bytes);
                }
                // The logo is kept before an error is returned, so that the caller can report its
                // size.
                read?;
                continue;
            }
            read_part(&mut part, &mut bytes, TEXT_BYTES_MAX).await?;
            if let Some(field) = Field::TEXTS.into_iter().find(|field| field.key() == name) {
                self.typed.set(field, Some(String::from_utf8_lossy(&bytes).into_owned()));
            } else if name == form::REMOVE_LOGO && matches!(self.logo, LogoChange::Keep) {
                self.logo = LogoChange::Remove;
            } else if name == form::FROM_GUIDE {
                self.is_from_guide = true;
            }
        }
        Ok(())
    }

    fn has_oversized_logo(&self) -> bool {
        matches!(&self.logo, LogoChange::Replace(bytes) if bytes.len() > logo_bytes_max())
    }
}

fn logo_bytes_max() -> usize {
    usize::try_from(LOGO_BYTES_MAX).unwrap_or(usize::MAX)
}

/// Reads a part to its end, and keeps its first `bytes_max` bytes.
pub(super) async fn read_part(
    part: &mut Part<'_>,
    bytes: &mut Vec<u8>,
    bytes_max: usize,
) -> Result<(), MultipartError> {
    while let Some(chunk) = part.chunk().await? {
        let room = bytes_max.saturating_sub(bytes.len());
        bytes.extend(chunk.iter().take(room));
    }
    Ok(())
}

/// Hides the first steps.
pub(super) async fn dismiss(app: App, submitted: Submitted) -> PageResult {
    let language = submitted.signed.language();
    let dismissed = run_blocking(move || {
        let dismissed = own_details(&app)?.dismiss_first_steps();
        dismissed.map_err(|error| ApiError::internal_for_operator(&error))
    });
    dismissed.await?;
    redirect(language, "/share", [])
}
