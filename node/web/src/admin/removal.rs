//! Removing a file or one edition in the web UI, and resuming the link that delivered it.

use axum::response::Response;
use dela_catalogue::language::{Words, words};
use dela_core::publish::{Publisher, RemovalRequest};
use dela_core::query::DatasetName;
use dela_http::App;
use dela_http::request::run_to_completion;
use dela_protocol::api::DatasetView;
use dela_protocol::edition::DataFile;
use dela_protocol::id::FileId;
use dela_tables::diff::Difference;
use maud::{Markup, html};

use super::auth::{SignedIn, Submitted, csrf_failure};
use super::layout::redirect;
use super::{AdminUi, files, replicas};
use crate::admin::Workspaces as _;
use crate::components::time::moment;
use crate::i18n::files as msg;
use crate::i18n::general;
use crate::i18n::replicas::FOLLOW_REMOVAL;
use crate::page::PageResult;
use crate::public::dataset::size;

pub(super) const PATH: &str = "/share/files/take-back";
pub(super) const RESUME_PATH: &str = "/share/files/resume-link";

const PERSONAL_DATA: Words =
    words("Vi har publicerat personuppgifter", "We published personal data");
const PERSONAL_DATA_TEXT: Words = words(
    "Filen och alla dess utgåvor raderas här och hos alla andra organisationer, också där samma \
     innehåll finns i era andra datamängder eller i papperskorgen. Det går inte att ångra. Ladda ner \
     filen först om ni behöver den för er utredning.",
    "The file and all its editions are deleted here and at all other agencies, also where your \
     other datasets or the trash have the same content. This cannot be undone. Download the file \
     first if you need it for your investigation.",
);
const REMOVE_EVERYWHERE: Words = words("Ja, radera överallt", "Yes, delete it everywhere");
const IS_REMOVED: Words = words("Filen är raderad", "The file has been deleted");
const NEXT_STEPS: [Words; 4] = [
    words(
        "Berätta genast för ert dataskyddsombud. Det som någon redan har laddat ner går inte att ta \
         tillbaka.",
        "Tell your data protection officer now. Copies that were already downloaded cannot be \
         recalled.",
    ),
    words(
        "Be den som sköter driften att ta en ny säkerhetskopia och radera de äldre. De innehåller \
         filen.",
        "Ask your operator to make a new backup and delete the older ones. They contain the file.",
    ),
    words(
        "Kontrollera att datamängdens titel och beskrivning inte innehåller personuppgifter.",
        "Check that the dataset's title and description contain no personal data.",
    ),
    words(
        "Om filen hämtades från en länk är hämtningen pausad. Rätta filen där innan ni återupptar den.",
        "If the file came from a link, the link is paused. Correct the file there before you resume it.",
    ),
];
const IS_PENDING: Words = words(
    "Filen visas inte längre här, men katalogen går inte att uppdatera just nu. Det sker automatiskt \
     när det går. Till dess kan andra organisationer fortfarande visa filen.",
    "The file is no longer shown here, but the catalogue cannot be updated right now. That happens \
     automatically when it can. Until then, other agencies may still show the file.",
);
const DELETE: Words = words("Radera", "Delete");
const WHAT: Words = words("Vad ska raderas?", "What should be deleted?");
const WHOLE_FILE: Words =
    words("Hela filen, med alla utgåvor", "The whole file, with all its editions");
const TEXT_REMAINS: Words = words(
    "Text som du tog bort finns kvar i den tidigare utgåvan, som alla kan ladda ner. Radera den om \
     texten inte ska vara offentlig.",
    "Text that you removed is still in the earlier edition, which anyone can download. Delete that \
     edition if the text must not be public.",
);
const HAS_PERSONAL_DATA: Words =
    words("Det innehåller personuppgifter", "It contains personal data");
const HAS_PERSONAL_DATA_HINT: Words = words(
    "Då raderas samma innehåll också i era andra datamängder och i papperskorgen.",
    "The same content is then also deleted from your other datasets and from the trash.",
);
const IS_PAUSED: Words = words(
    "Filen raderades, så den hämtas inte längre från länken. Återuppta hämtningen när filen där är \
     rättad.",
    "The file was removed, so it is no longer fetched from its link. Resume the link when the file \
     there is corrected.",
);
const RESUME: Words = words("Återuppta hämtningen", "Resume the link");
const IS_RESUMED: Words = words(
    "Länken hämtas igen vid nästa kontroll.",
    "The link will be fetched again at its next check.",
);

/// The action that deletes a file with personal data which is in the trash.
pub(super) fn personal_data(ui: &AdminUi<'_>, dataset: &str, name: &str) -> Markup {
    html! {
        details {
            summary { (ui.text(PERSONAL_DATA)) span.hidden { " " (name) } }
            p { (ui.text(PERSONAL_DATA_TEXT)) }
            (ui.form(
                PATH,
                &[("dataset", &dataset), ("name", &name), ("personal_data", &"yes")],
                &ui.delete_button(REMOVE_EVERYWHERE, &name),
            ))
        }
    }
}

/// Returns whether an edition drops a column, or the text of a cell in a row that it keeps.
pub(super) fn deletes_text(difference: &Difference) -> bool {
    let mut cells = difference.rows.iter().flat_map(|row| row.old.iter().zip(&row.new));
    !difference.columns_removed.is_empty()
        || cells.any(|(old, new)| old.contains(char::is_alphabetic) && new.len() < old.len())
}

/// Points out that the earlier editions of the file that was just corrected are still public.
pub(super) fn offer_after_correction(ui: &AdminUi<'_>, view: &DatasetView) -> Markup {
    let latest = view.files.iter().max_by_key(|file| file.newest().map(|it| it.issued_at));
    html! {
        @if let Some(file) = latest.filter(|file| file.editions.len() > 1) {
            div.warning { p { (ui.text(TEXT_REMAINS)) } (of_file(ui, view, file)) }
        }
    }
}

/// The form that deletes a file, or one of its editions.
pub(super) fn of_file(ui: &AdminUi<'_>, view: &DatasetView, file: &DataFile) -> Markup {
    let address = crate::public::dataset::files::address(view, file);
    html! {
        details {
            summary.bad { (ui.text(DELETE)) span.hidden { " " (file.name) } }
            p { (ui.text(msg::DELETE_TEXT)) }
            (ui.form(PATH, &[("dataset", &view.summary.id), ("name", &file.name)], &html! {
                @if file.editions.len() > 1 { fieldset.field {
                    legend { (ui.text(WHAT)) }
                    @for (age, edition) in file.editions.iter().enumerate() { div.choice {
                        label.choice {
                            input type="radio" name="edition" value=(edition.file) required;
                            span {
                                (ui.text(if age == 0 { msg::NEWEST } else { msg::EARLIER })) ", " (moment(edition.issued_at))
                                @if let Some(size) = size(ui.language(), &edition.bytes.to_string()) { ", " (size) }
                            }
                        }
                        a href={ (address) "?edition=" (edition.file) } {
                            (ui.text(general::DOWNLOAD)) span.hidden { " " (edition.file.short()) }
                        }
                    } }
                    div.choice { label.choice { input type="radio" name="edition" value="" required; (ui.text(WHOLE_FILE)) } }
                } }
                label.choice { input type="checkbox" name="personal_data" value="yes"; (ui.text(HAS_PERSONAL_DATA)) }
                p.hint { (ui.text(HAS_PERSONAL_DATA_HINT)) }
                p { (ui.delete_button(DELETE, &file.name)) }
            }))
        }
    }
}

/// The button that deletes one edition.
pub(super) fn of_edition(
    ui: &AdminUi<'_>,
    view: &DatasetView,
    file: &DataFile,
    edition: FileId,
) -> Markup {
    ui.form(
        PATH,
        &[("dataset", &view.summary.id), ("name", &file.name), ("edition", &edition)],
        &ui.delete_button(msg::DELETE_EDITION, &file.name),
    )
}

/// The notices on a dataset's page of files: a removal that is pending, and the paused links.
pub(super) fn notices(
    ui: &AdminUi<'_>,
    publisher: &Publisher,
    view: &DatasetView,
    done: &str,
) -> Markup {
    let links = publisher.paused_links().links;
    html! {
        @if done == "removal-pending" { p.warning role="status" { (ui.text(IS_PENDING)) } }
        @if done == "link-resumed" { (ui.success(IS_RESUMED)) }
        @for link in links.iter().filter(|link| link.dataset == view.summary.id) {
            (ui.form(RESUME_PATH, &[("dataset", &link.dataset), ("name", &link.name)], &html! {
                p.warning { strong { (link.name) } ": " (ui.text(IS_PAUSED)) }
                p { (ui.button(RESUME, &link.name)) }
            }))
        }
    }
}

/// The page after a removal of personal data, with the steps that are left to people.
pub(super) async fn next_steps(app: App, signed: SignedIn) -> Response {
    let is_pending = signed.param("done") == "removal-pending";
    signed
        .show(app, move |_, ui| {
            let main = html! {
                h1 { (ui.text(IS_REMOVED)) }
                @if is_pending { p.warning role="status" { (ui.text(IS_PENDING)) } }
                ol { @for step in NEXT_STEPS { li { (ui.text(step)) } } }
                p { a href={ (ui.path(replicas::PATH)) "#removals" } { (ui.text(FOLLOW_REMOVAL)) } }
            };
            Ok(ui.around(ui.text(IS_REMOVED), "/share/datasets", &main))
        })
        .await
}

/// Removes a file, or some of its editions.
pub(super) async fn remove(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let (language, dataset) = (signed.language(), fields.one("dataset"));
    let id = dataset.parse::<DatasetName>()?;
    let hashes = fields.pairs().filter(|(field, hash)| *field == "edition" && !hash.is_empty());
    let editions: Result<Vec<FileId>, _> = hashes.map(|(_, hash)| hash.parse()).collect();
    let mut others = editions.map_err(|_| csrf_failure(language))?;
    let edition = others.pop();
    let (name, is_personal_data) = (fields.one("name"), fields.one("personal_data") == "yes");
    // A review of the shared file holds a copy of it.
    app.for_each_workspace(|workspace| {
        workspace
            .files
            .retain(|(of, file)| of != dataset || file.name() != name || file.upload().is_some());
    });
    let request = RemovalRequest { dataset: id, name: name.to_owned(), edition, is_personal_data };

    let remove = async move {
        for other in others {
            app.publisher
                .remove(RemovalRequest { edition: Some(other), ..request.clone() })
                .await?;
        }
        Box::pin(app.publisher.remove_and_go_back(request, language)).await
    };
    let done = match run_to_completion(remove).await? {
        report if report.is_pending => "removal-pending",
        _ if edition.is_some() => "edition-deleted",
        _ => "taken-back",
    };
    let page = if is_personal_data { PATH } else { files::PATH };
    redirect(language, page, [("dataset", dataset), ("done", done)], "")
}

/// Resumes the link that delivered a removed file.
pub(super) async fn resume(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let (language, dataset) = (signed.language(), fields.one("dataset"));
    let id = dataset.parse::<DatasetName>()?;
    app.publisher.resume_links(id, Some(fields.one("name").to_owned())).await?;
    redirect(language, files::PATH, [("dataset", dataset), ("done", "link-resumed")], "")
}
