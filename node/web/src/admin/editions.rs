//! The earlier editions of a file on its dataset's page of files, going back to one, and keeping one.

use std::collections::BTreeSet;

use dela_catalogue::language::{Words, words};
use dela_core::publish::KEPT_EDITIONS_MAX;
use dela_core::query::{DatasetName, Index};
use dela_http::request::run_to_completion;
use dela_http::{App, url};
use dela_protocol::api::DatasetView;
use dela_protocol::edition::{DataFile, Edition};
use dela_protocol::id::{EntityId, FileId};
use maud::{Html, html};

use super::AdminUi;
use super::auth::{SignedIn, Submitted, csrf_failure};
use super::files::{PATH, own_dataset};
use super::layout::redirect;
use crate::components::time::moment;
use crate::page::{PageResult, page_not_found};
use crate::public::dataset::files::address;
use crate::public::dataset::size;

pub(super) const CURRENT_PATH: &str = "/share/files/current";
pub(super) const KEPT_PATH: &str = "/share/files/kept";

const KEEP_TITLE: Words = words("Bevara en utgåva", "Keep an edition");
const KEEP_TEXT: Words = words(
    "En fil har högst tolv utgåvor, och den äldsta raderas när en ny kommer. Ni kan bevara upp till sex \
     av dem, till exempel den från årsskiftet, så att hänvisningar till dem fortsätter att gälla. En \
     bevarad utgåva försvinner ändå om ni tar bort den, eller om den visar något som ni maskerar.",
    "A file has at most twelve editions, and the oldest is deleted when a new one arrives. You can keep \
     up to six of them, such as the one from the end of the year, so that their citations last. A kept \
     edition still goes if you remove it, or if it shows something that you mask.",
);
const KEEP_LIMIT: Words = words(
    "Sex utgåvor är redan bevarade. Sluta bevara en av dem för att välja en annan.",
    "Six editions are kept already. Stop keeping one of them to choose another.",
);
const KEEP: Words = words("Bevara", "Keep");
const STOP_KEEPING: Words = words("Sluta bevara", "Stop keeping");
const IS_KEPT: Words = words("Bevaras", "Kept");
const SAVED: Words = words("Ändringen är sparad.", "The change has been saved.");
const BACK: Words = words("Tillbaka till datamängden", "Back to the dataset");
const EARLIER: Words = words("Tidigare utgåvor", "Earlier editions");
const MAKE_CURRENT: Words = words("Gå tillbaka till den här", "Go back to this one");

/// Lists the earlier editions of a file, each once.
pub(super) fn earlier(ui: &AdminUi<'_>, view: &DatasetView, file: &DataFile) -> Html {
    let dataset = view.summary.id;
    let mut seen = BTreeSet::new();
    let distinct = file.editions.iter().filter(|edition| seen.insert(edition.file));
    // The first edition is the current one.
    let earlier: Vec<_> = distinct.skip(1).collect();
    let address = address(view, file);

    html! {
        @if !earlier.is_empty() { details {
            summary { (ui.text(EARLIER)) span.hidden { " " (file.name) } }
            ul.own { @for edition in earlier { li {
                @let hash = edition.file.to_string();
                div {
                    a href=(url::with_query(&address, [("edition", hash.as_str())])) { (moment(edition.issued_at)) }
                    @if let Some(size) = size(ui.language(), &edition.bytes.to_string()) { div.quiet { (size) } }
                }
                (ui.form(
                    CURRENT_PATH,
                    &[("dataset", &dataset), ("name", &file.name), ("edition", &hash)],
                    &ui.button(MAKE_CURRENT, &moment(edition.issued_at)),
                ))
            } } }
            p { a href=(ui.path_with(KEPT_PATH, [("dataset", &*dataset.to_string()), ("name", &*file.name)])) {
                (ui.text(KEEP_TITLE)) span.hidden { " " (file.name) }
            } }
        } }
    }
}

/// The page on which staff choose the editions of a file that do not expire.
pub(super) async fn kept_page(app: App, signed: SignedIn) -> PageResult {
    let dataset = signed.param("dataset");
    let name = signed.param("name");
    let done = signed.param("done");
    let id = own_dataset(&app, &dataset, signed.language()).await?;
    let publisher = app.publisher.clone();
    let render = move |index: &Index, ui: &AdminUi<'_>| {
        let view = index.dataset(&DatasetName::Id(id))?;
        let file = view.files.iter().find(|file| file.name == name).ok_or_else(page_not_found)?;
        let mut kept = publisher.kept_editions(id)?;
        kept.retain(|(file_name, _)| *file_name == name);
        let has_room = kept.len() < KEPT_EDITIONS_MAX;

        let mut seen = BTreeSet::new();
        let main = html! {
            p.by { a href=(ui.path_with(PATH, [("dataset", &*dataset)])) { (ui.text(BACK)) } }
            h1 { (ui.text(KEEP_TITLE)) ": " (name) }
            @if !done.is_empty() { (ui.success(SAVED)) }
            p { (ui.text(KEEP_TEXT)) }
            @if !has_room { p.notice { (ui.text(KEEP_LIMIT)) } }
            ul.own { @for edition in file.editions.iter().filter(|edition| seen.insert(edition.file)) { li {
                @let is_kept = kept.iter().any(|(_, hash)| *hash == edition.file);
                div {
                    a href={ (address(&view, file)) "?edition=" (edition.file) } { (moment(edition.issued_at)) }
                    @if is_kept { " " span.tag { (ui.text(IS_KEPT)) } }
                }
                @if is_kept || has_room { (toggle_kept_form(ui, id, &name, edition, is_kept)) }
            } } }
        };
        Ok(ui.in_layout(ui.text(KEEP_TITLE), "/share/datasets", &main))
    };
    Ok(signed.show(app, render).await)
}

fn toggle_kept_form(
    ui: &AdminUi<'_>,
    dataset: EntityId,
    name: &str,
    edition: &Edition,
    is_kept: bool,
) -> Html {
    let (label, will_be_kept) = if is_kept { (STOP_KEEPING, "no") } else { (KEEP, "yes") };
    ui.form(
        KEPT_PATH,
        &[
            ("dataset", &dataset),
            ("name", &name),
            ("edition", &edition.file),
            ("is_kept", &will_be_kept),
        ],
        &ui.button(label, &moment(edition.issued_at)),
    )
}

/// Keeps an edition from expiring, or stops keeping it.
pub(super) async fn keep(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let language = signed.language();
    let dataset = fields.value("dataset");
    let name = fields.value("name");
    let edition = fields.value("edition").parse::<FileId>().map_err(|_| csrf_failure(language))?;
    let id = own_dataset(&app, dataset, language).await?;

    let file = name.to_owned();
    let is_kept = fields.value("is_kept") == "yes";
    let work = async move { app.publisher.keep_edition(id, file, edition, is_kept).await };
    run_to_completion(Box::pin(work)).await?;
    redirect(language, KEPT_PATH, [("dataset", dataset), ("name", name), ("done", "yes")])
}

/// Makes an earlier edition current.
pub(super) async fn make_current(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let language = signed.language();
    let dataset = fields.value("dataset");
    let edition = fields.value("edition").parse::<FileId>().map_err(|_| csrf_failure(language))?;
    let id = own_dataset(&app, dataset, language).await?;
    let name = fields.value("name").to_owned();
    let work = async move { app.publisher.go_back(id, &name, edition, language).await };
    run_to_completion(Box::pin(work)).await?;
    redirect(language, PATH, [("dataset", dataset), ("done", "current")])
}
