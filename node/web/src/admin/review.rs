//! The review of a file: one page with one form, on which the publisher sees the spreadsheet, leaves
//! out what must not be public, corrects how it is read, and describes it.
//!
//! Invariants:
//! - Nothing here signs anything. Changes stay in the session until the file is published.
//! - Every button saves the whole form, except the one that cancels.

use dela_core::publish::EditionPlan;
use dela_http::App;
use maud::{Html, html};

use super::AdminUi;
use super::auth::{SignedIn, Submitted};
use super::files::{self, UploadTarget, begin_review, own_dataset, review_failed};
use super::layout::{redirect, redirect_to_fragment};
use super::waiting::{Acceptance, Placement, WaitingFile};
use crate::admin::Workspaces as _;
use crate::i18n::language::Language;
use crate::page::{PageResult, Rejection};

mod chart;
mod columns;
mod coordinates;
mod edits;
mod form;
mod grid;
mod layout;
mod notices;
mod outside;
mod page;
mod range;
pub(super) mod redaction;
mod saving;
pub(super) mod scope;
mod sheets;
mod sums;
mod total_row;
mod values;
mod view;

pub(super) use form::button;
pub(super) use page::show;

/// The page, and the target of the buttons that publish nothing.
pub(super) const PATH: &str = "/share/files/review";

/// The outcome of a form that was made for another reading of the file.
const LOOK_AGAIN: &str = "look-again";

/// Returns the hidden fields that identify the file under review and how it is read.
pub(super) fn hidden_fields(
    ui: &AdminUi<'_>,
    target: UploadTarget<'_>,
    file: &WaitingFile,
) -> Html {
    let (field, id) = target.pair();
    html! {
        (ui.csrf_field())
        input type="hidden" name=(field) value=(id);
        input type="hidden" name="shown" value=(file.fingerprint());
    }
}

/// Returns whether a form was made for the way that the file is read now.
pub(super) fn is_current(file: &WaitingFile, shown: &str) -> bool {
    shown.is_empty() || shown == file.fingerprint()
}

/// Finds the file that is under review for a dataset or a draft.
pub(super) fn find(app: &App, signed: &SignedIn, target: UploadTarget<'_>) -> Option<WaitingFile> {
    app.with_workspace(&signed.key, |workspace| workspace.waiting(target).cloned()).flatten()
}

/// Stores a new reading of the file under review, unless another file has taken its place.
pub(super) fn store(app: &App, signed: &SignedIn, target: UploadTarget<'_>, file: WaitingFile) {
    app.with_workspace(&signed.key, |workspace| {
        let is_same = |old: &&mut WaitingFile| {
            match file.upload() {
                Some(upload) => old.upload() == Some(upload),
                // A file that is already shared has no upload, and is known by its name.
                None => old.upload().is_none() && old.name() == file.name(),
            }
        };
        if let Some(old) = workspace.waiting(target).filter(is_same) {
            *old = file;
        }
    });
}

/// Leads back to the review, with the reason that the file was not published.
pub(super) fn send_back(
    language: Language,
    target: UploadTarget<'_>,
    done: &str,
    anchor: &str,
) -> Rejection {
    Rejection::with(redirect_to_fragment(language, PATH, [target.pair(), ("done", done)], anchor))
}

/// Starts the review of a published file, or saves the form and shows the result.
pub(super) async fn change(app: App, submitted: Submitted) -> PageResult {
    let Submitted { signed, fields } = &submitted;
    if fields.value("do") == "begin" {
        return Box::pin(begin(&app, &submitted)).await;
    }
    let target = UploadTarget::from_fields(fields.value("dataset"), fields.value("draft"));
    let saved = Box::pin(saving::save(&app, &submitted, target)).await?;
    saved.next_page(signed.language(), target, fields).await
}

async fn begin(app: &App, submitted: &Submitted) -> PageResult {
    let Submitted { signed, fields } = submitted;
    let language = signed.language();
    let dataset = fields.value("dataset");
    let id = own_dataset(app, dataset, language).await?;
    let file = WaitingFile::from_shared(&app.publisher, id, fields.value("name")).await;
    let file = file.map_err(|error| review_failed(error, language))?;
    begin_review(app, signed, dataset, &file);
    redirect(language, PATH, [("dataset", dataset)])
}

/// Saves the form, and returns the file if the form asks to publish it and every change has a
/// result that the publisher could foresee. Otherwise it leads back to the review.
pub(super) async fn save_to_publish(
    app: &App,
    submitted: &Submitted,
    target: UploadTarget<'_>,
) -> PageResult<WaitingFile> {
    let Submitted { signed, fields } = submitted;
    let saved = Box::pin(saving::save(app, submitted, target)).await?;
    if saved.is_ready(fields) {
        return Ok(saved.file);
    }
    signed.about.changed_nothing();
    Err(Rejection::with(saved.next_page(signed.language(), target, fields).await))
}

/// Reads the file by its confirmed schema, or leads back to the review with the reason why not.
pub(super) async fn accept(
    app: &App,
    Submitted { signed, fields }: &Submitted,
    target: UploadTarget<'_>,
    file: &WaitingFile,
) -> PageResult<EditionPlan> {
    let language = signed.language();
    let back = |done, anchor| send_back(language, target, done, anchor);
    if file.placement == Placement::Undecided {
        return Err(back("unanswered", ""));
    }
    if file.is_misfit() {
        return Err(back("misfit", "misfit"));
    }
    let anyway = fields.value("anyway") == "yes";
    match Box::pin(file.accept(&app.publisher, anyway, language)).await {
        Ok(Acceptance::Ready(plan)) if plan.verdict().is_ok() => Ok(*plan),
        Ok(Acceptance::Ready(_)) => Err(back("unsaid", "anyway")),
        Ok(Acceptance::Changed(changed)) => {
            store(app, signed, target, *changed);
            Err(back(LOOK_AGAIN, ""))
        }
        Err(error) => Err(reading_failed(signed, target, error)),
    }
}

/// Returns the page for an error in reading the file. If the upload has expired, the review keeps
/// what was typed and offers to choose the file again.
fn reading_failed(
    signed: &SignedIn,
    target: UploadTarget<'_>,
    error: dela_core::publish::PublishError,
) -> Rejection {
    if files::is_expired(&error) && matches!(target, UploadTarget::Draft(_)) {
        signed.about.changed_nothing();
        return send_back(signed.language(), target, "expired", "");
    }
    review_failed(error, signed.language())
}

/// Leads to where the work continues after a review has ended, as when the publisher presses the
/// browser's Back button after publishing.
fn redirect_after_end(app: &App, signed: &SignedIn, target: UploadTarget<'_>) -> Rejection {
    match target {
        UploadTarget::Dataset(_) => {
            let pairs = [target.pair(), ("done", "no-review")];
            Rejection::with(redirect(signed.language(), files::PATH, pairs))
        }
        UploadTarget::Draft(id) => super::dataset::gone(app, signed, id),
    }
}
