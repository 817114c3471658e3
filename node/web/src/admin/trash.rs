//! The trash page, where users download, restore or delete files that are no longer published.

use axum::extract::Request;
use axum::response::Response;
use dela_catalogue::language::{Words, words};
use dela_core::publish::{PublishError, RecoverRequest, TrashError};
use dela_http::App;
use dela_http::error::ApiError;
use dela_http::request::run_to_completion;
use dela_protocol::api::TrashedFile;
use dela_protocol::id::EntityId;
use maud::{Html, html};

use super::AdminUi;
use super::auth::{SignedIn, Submitted};
use super::layout::{redirect, redirect_to_fragment};
use crate::components::time::moment;
use crate::i18n::{files as msg, general};
use crate::page::PageResult;
use crate::public::dataset::size;

pub(super) const PATH: &str = "/share/trash";
pub(super) const DELETE_PATH: &str = "/share/trash/delete";

pub(super) const NAME: Words = words("Papperskorg", "Trash");
pub(super) const TEXT: Words = words(
    "Filer som inte längre är publicerade. De ligger kvar tills någon raderar dem.",
    "Files that are no longer published. They are kept until someone deletes them.",
);
const EMPTY: Words = words("Papperskorgen är tom.", "The trash is empty.");
const UNNAMED: Words = words("Fil utan känt namn", "Unnamed file");
const RESTORE: Words = words("Publicera igen", "Publish again");
const RESTORE_ALL: Words =
    words("Publicera igen med alla filer", "Publish again with all its files");
const RESTORE_ONLY: Words = words("Publicera bara den här filen", "Publish only this file");
const LEFT_TOGETHER: Words = words(
    "De här filerna avpublicerades tillsammans med datamängden:",
    "These files were unpublished together with the dataset:",
);
const DELETE: Words = words("Radera", "Delete");
const DELETE_FOR_GOOD: Words = words("Ja, radera för gott", "Yes, delete permanently");
const DELETE_TEXT: Words = words(
    "Alla utgåvor raderas, och det går inte att ångra.",
    "All its editions will be deleted. This cannot be undone.",
);
const RESTORED: Words = words("Filen är publicerad igen.", "The file is published again.");
const ALL_RESTORED: Words = words(
    "Datamängden är publicerad igen, med alla filer.",
    "The dataset is published again, with all its files.",
);
const DELETED: Words = words("Filen är raderad.", "The file has been deleted.");
const HAS_FINDINGS: Words = words(
    "Filen kan innehålla personnummer eller dolt innehåll. Ladda ner den och kontrollera den först.",
    "The file may contain personal identity numbers or hidden content. Download and check it first.",
);
const STILL_RESTRICTED: Words = words(
    "Datamängden är inte offentlig. Ändra åtkomsten först, om filen ska publiceras.",
    "The dataset is not public. To share the file with everyone, change who can access the dataset \
     first.",
);
const NAME_TAKEN: Words = words(
    "Datamängden har redan en annan fil med det namnet. Ladda ner den här och publicera den under ett \
     nytt namn.",
    "The dataset already has a file with that name. Download this one and share it under a new \
     name.",
);

/// Lists the trash.
pub(super) async fn list(app: App, signed: SignedIn) -> Response {
    let done = signed.param("done");
    let id = signed.param("id");
    let publisher = app.publisher.clone();
    let render = move |_: &_, ui: &AdminUi<'_>| {
        let mut groups = publisher.trashed_datasets()?;
        groups.retain(|(_, entries)| entries.len() > 1);
        Ok(page(ui, &publisher.trash()?.files, &groups, &done, &id))
    };
    signed.show(app, render).await
}

/// `groups` has the datasets that left with several files, and the ids of those.
fn page(
    ui: &AdminUi<'_>,
    files: &[TrashedFile],
    groups: &[(EntityId, Vec<String>)],
    done: &str,
    id: &str,
) -> Html {
    // A failure is shown only at the entry that `id` names.
    let failure_at = |entry_id: &str| if entry_id == id { done } else { "" };
    let success = match done {
        "restored" => Some(RESTORED),
        "all-restored" => Some(ALL_RESTORED),
        "deleted" => Some(DELETED),
        _ => None,
    };

    let main = html! {
        h1 { (ui.text(NAME)) }
        @if let Some(text) = success { (ui.success(text)) }
        p { (ui.text(if files.is_empty() { EMPTY } else { TEXT })) }
        @for (dataset, ids) in groups {
            @let grouped: Vec<_> = ids.iter().filter_map(|id| files.iter().find(|file| file.id == *id)).collect();
            @let dataset = dataset.to_string();
            (trashed_dataset(ui, &dataset, &grouped, failure_at(&dataset)))
        }
        @for file in files {
            @let is_grouped = groups.iter().any(|(_, ids)| ids.contains(&file.id));
            (trashed_file(ui, file, is_grouped, failure_at(&file.id)))
        }
    };
    ui.in_layout(ui.text(NAME), PATH, &main)
}

fn reason(file: &TrashedFile) -> Words {
    match file.reason.as_str() {
        "withdrawn" => words(
            "Datamängden avpublicerades. Den publiceras igen om filen återställs.",
            "Its dataset was withdrawn. Restoring the file publishes the dataset again.",
        ),
        "restricted" => words(
            "Datamängden blev begränsad eller icke-offentlig.",
            "Its dataset became restricted or non-public.",
        ),
        "unlinked" => words(
            "Den hämtades från en länk som har tagits bort eller inte längre läses.",
            "It was fetched from a link that has been removed or is no longer checked.",
        ),
        "superseded" => words(
            "En tidigare utgåva av en maskerad fil. Den visar mer än den senaste, och är därför inte \
             längre offentlig.",
            "An earlier edition of a redacted file. It shows more than the newest, so it is no longer \
             public.",
        ),
        "removed" => words(
            "Filen avpublicerades eller ersattes. Återställ den bara om den ska publiceras igen.",
            "The file was withdrawn or replaced. Restore it only if it should be published again.",
        ),
        _ if file.dataset.is_none() => words(
            "Webbplatsen vet inte vilken datamängd den hörde till. Ladda ner den och publicera den på nytt.",
            "The node has no record of which dataset this file belonged to. Download it and share \
             it again.",
        ),
        _ => {
            words("Filen finns inte längre i katalogen.", "The catalogue no longer lists the file.")
        }
    }
}

/// Shows why a restore has failed, if it has.
fn failure_message(ui: &AdminUi<'_>, failure: &str) -> Html {
    let text = match failure {
        "findings" => Some(HAS_FINDINGS),
        "restricted" => Some(STILL_RESTRICTED),
        "taken" => Some(NAME_TAKEN),
        _ => None,
    };
    html! { @if let Some(text) = text { p.error role="alert" { "⚠ " (ui.text(text)) } } }
}

/// Shows a dataset, with the one action that brings back all its files.
fn trashed_dataset(ui: &AdminUi<'_>, dataset: &str, files: &[&TrashedFile], failure: &str) -> Html {
    let title = files.iter().find_map(|file| file.title.as_deref()).unwrap_or(dataset);
    let names: Vec<&str> = files.iter().filter_map(|file| file.name.as_deref()).collect();
    html! {
        section.preview id={ "file-" (dataset) } tabindex="-1" {
            h2 { (title) }
            p { (ui.text(LEFT_TOGETHER)) " " (names.join(", ")) }
            (failure_message(ui, failure))
            (ui.form("/share/trash/restore", &[("id", &dataset)], &html! {
                @if failure == "findings" {
                    (ui.checkbox("anyway", "anyway", msg::PUBLISH_ANYWAY, false))
                }
                p.buttons {
                    button.button type="submit" { (ui.text(RESTORE_ALL)) span.hidden { " " (title) } }
                }
            }))
        }
    }
}

fn trashed_file(ui: &AdminUi<'_>, file: &TrashedFile, is_grouped: bool, failure: &str) -> Html {
    let name = file.name.as_deref().unwrap_or(ui.text(UNNAMED));
    let restore = if is_grouped { RESTORE_ONLY } else { RESTORE };

    html! {
        section.preview id={ "file-" (file.id) } tabindex="-1" {
            h2 { (name) }
            @if let Some(title) = &file.title { p { (title) } }
            p.quiet {
                (moment(file.trashed_at))
                @if let Some(size) = size(ui.language(), &file.bytes.to_string()) { " · " (size) }
                @if !file.columns.is_empty() { " · " (file.columns.join(", ")) }
            }
            p { (ui.text(reason(file))) }
            (failure_message(ui, failure))
            (ui.form("/share/trash/restore", &[("id", &file.id)], &html! {
                @if failure == "findings" {
                    (ui.checkbox("anyway", "anyway", msg::PUBLISH_ANYWAY, false))
                }
                p.buttons {
                    @if file.dataset.is_some() {
                        button.button type="submit" { (ui.text(restore)) span.hidden { " " (name) } } " "
                    }
                    @let href = ui.path_with("/share/trash/file", [("id", file.id.as_str())]);
                    (ui.link_button(&href, general::DOWNLOAD, &name))
                }
            }))
            details {
                summary { (ui.text(DELETE)) span.hidden { " " (name) } }
                (ui.form(DELETE_PATH, &[("id", &file.id)], &html! {
                    p { (ui.text(DELETE_TEXT)) }
                    p { (ui.delete_button(DELETE_FOR_GOOD, &name)) }
                }))
            }
            @if file.dataset.is_some() { (super::removal::personal_data(ui, &file.id, name)) }
        }
    }
}

/// Downloads a file from the trash.
pub(super) async fn download(app: App, signed: SignedIn, request: Request) -> PageResult {
    Ok(app.send_trashed(&signed.param("id"), request).await?)
}

/// Shares a file again, or all that left with a dataset.
pub(super) async fn restore(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let language = signed.language();
    let id = fields.value("id").to_owned();
    let anyway = fields.value("anyway") == "yes";
    let request = RecoverRequest { dataset: None, name: None, anyway, language };

    let entry = id.clone();
    let outcome = run_to_completion(async move {
        match app.publisher.recover_trashed(&entry, request.clone()).await {
            Ok(report) if report.more.restored_files.len() > 1 => Ok("all-restored"),
            Ok(_) => Ok("restored"),
            Err(TrashError::Publish(PublishError::Sensitive { .. }) | TrashError::PersonalData) => {
                Ok("findings")
            }
            Err(TrashError::Publish(PublishError::Dataset { .. }))
                if app.publisher.is_closed_to(&entry, &request).await =>
            {
                Ok("restricted")
            }
            Err(TrashError::NameTaken(_)) => Ok("taken"),
            Err(error) => Err(ApiError::from(error)),
        }
    });

    match outcome.await? {
        done @ ("restored" | "all-restored") => redirect(language, PATH, [("done", done)]),
        done => redirect_to_fragment(
            language,
            PATH,
            [("done", done), ("id", &id)],
            &format!("file-{id}"),
        ),
    }
}

/// Deletes a file for good.
pub(super) async fn delete(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    if super::twin::must_ask(&app, &fields) {
        return Ok(super::twin::ask(app, signed, DELETE_PATH, fields).await);
    }
    let id = fields.value("id").to_owned();
    if fields.value("personal_data") == "yes" {
        let erase = async move { app.publisher.erase_trashed_personal_data(&id).await };
        let (_, report) = run_to_completion(erase).await?;
        return super::removal::redirect_to_next_steps(signed.language(), &report);
    }
    app.publisher.delete_trashed(Some(&id)).await?;
    redirect(signed.language(), PATH, [("done", "deleted")])
}
