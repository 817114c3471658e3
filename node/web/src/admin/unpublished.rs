//! The rows of the to-do list for files that were uploaded but not published.

use dela_catalogue::language::{Words, words};
use dela_core::files::uploads::UploadId;
use dela_http::App;
use dela_http::error::ApiError;
use maud::{Html, html};

use super::auth::{SignedIn, Submitted, csrf_failure, run_blocking};
use super::files;
use super::layout::{AdminUi, redirect};
use super::{Workspace, Workspaces as _, review, updating};
use crate::i18n::general;
use crate::page::PageResult;

pub(super) const DISCARD_PATH: &str = "/share/files/discard";

/// The most files that are listed at once, so that the to-do list fits in two screens.
const LISTED: usize = 3;

const UNPUBLISHED: Words = words("Inte publicerad", "Not published");
const CHOOSE_AGAIN: Words = words("Välj filen igen", "Choose it again");
const DISCARD: Words = words("Radera", "Delete");
const MORE: Words = words(
    "Fler opublicerade filer, som visas när de här är klara:",
    "More unpublished files, which are shown when these are done:",
);

/// The uploads that a session can go on with, each with the id of its draft, if it has one.
pub(super) type OpenUploads = Vec<(String, String)>;

pub(super) fn open_uploads(app: &App, signed: &SignedIn) -> OpenUploads {
    let list_uploads = |workspace: &mut Workspace| {
        let updates = workspace.files.iter().map(|(_, file)| ("", file));
        let all = updates.chain(workspace.drafts.files());
        all.filter_map(|(draft, file)| Some((file.upload()?.to_string(), draft.to_owned())))
            .collect()
    };
    app.with_workspace(&signed.key, list_uploads).unwrap_or_default()
}

/// Returns the rows. Reads the disk.
pub(super) fn rows(app: &App, ui: &AdminUi<'_>, open: &OpenUploads) -> Result<Vec<Html>, ApiError> {
    let uploads =
        app.publisher.uploads().unpublished().map_err(|error| ApiError::internal(&error))?;
    if !ui.may_open(DISCARD_PATH) {
        return Ok(Vec::new());
    }

    let mut rows = Vec::new();
    for file in uploads.iter().take(LISTED) {
        // A review that is open in this session can continue. Otherwise, the file must be chosen
        // again.
        let (href, label) = match open.iter().find(|(upload, _)| *upload == file.upload) {
            Some((_, draft)) if !draft.is_empty() => {
                (ui.path_with(updating::PATH, [("draft", draft.as_str())]), general::CONTINUE)
            }
            _ if file.dataset.is_empty() => ("#file".to_owned(), CHOOSE_AGAIN),
            Some(_) => {
                (ui.path_with(review::PATH, [("dataset", &*file.dataset)]), general::CONTINUE)
            }
            None => (ui.path_with(files::PATH, [("dataset", &*file.dataset)]), CHOOSE_AGAIN),
        };
        rows.push(html! { li {
            div { span.tag { (ui.text(UNPUBLISHED)) } " " (file.name) }
            (ui.link_button(&href, label, &file.name))
            (ui.form(DISCARD_PATH, &[("upload", &file.upload)], &html! {
                button.plain type="submit" { (ui.text(DISCARD)) span.hidden { " " (file.name) } }
            }))
        } });
    }
    if uploads.len() > LISTED {
        rows.push(html! { li.quiet { (ui.text(MORE)) " " (uploads.len() - LISTED) } });
    }
    Ok(rows)
}

/// Takes an upload off the list.
pub(super) async fn finish(app: &App, upload: Option<&UploadId>) -> Result<(), ApiError> {
    let Some(upload) = upload.cloned() else { return Ok(()) };
    let uploads = app.publisher.uploads().clone();
    run_blocking(move || uploads.end_reminder(&upload).map_err(|error| ApiError::internal(&error)))
        .await
}

/// Takes an upload off the list, and deletes it if it is this session's. A colleague may still be
/// reviewing another.
pub(super) async fn discard(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let language = signed.language();
    let upload: UploadId = fields.value("upload").parse().map_err(|_| csrf_failure(language))?;
    let open = open_uploads(&app, &signed);
    for (_, draft) in open.iter().filter(|(id, _)| id == fields.value("upload")) {
        app.with_workspace(&signed.key, |workspace| {
            workspace.drafts.forget(draft);
            workspace.files.retain(|(_, file)| file.upload() != Some(&upload));
        });
        app.publisher.uploads().forget(&upload);
    }
    finish(&app, Some(&upload)).await?;
    redirect(language, "/share", [])
}
