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
use crate::i18n::files as msg;
use crate::i18n::replicas::FOLLOW_REMOVAL;
use crate::page::PageResult;
use crate::public::dataset::size;
use crate::public::sources::moment;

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
const ONE_EDITION: Words = words("Radera en utgåva", "Delete one edition");
const ONE_EDITION_TEXT: Words = words(
    "Utgåvan raderas här och hos andra organisationer. De övriga utgåvorna finns kvar. Det går inte \
     att ångra.",
    "The edition is deleted here and at other agencies. The other editions stay. This cannot be \
     undone.",
);
const TEXT_REMAINS: Words = words(
    "Text som du tog bort finns kvar i den tidigare utgåvan, som alla kan ladda ner. Radera den om \
     texten inte ska vara offentlig.",
    "Text that you removed is still in the earlier edition, which anyone can download. Delete that \
     edition if the text must not be public.",
);
const HAS_PERSONAL_DATA: Words =
    words("Utgåvan innehåller personuppgifter", "This edition contains personal data");
const IS_PAUSED: Words = words(
    "Filen togs bort, så den hämtas inte längre från länken. Återuppta hämtningen när filen där är \
     rättad.",
    "The file was removed, so it is no longer fetched from its link. Resume the link when the file \
     there is corrected.",
);
const RESUME: Words = words("Återuppta hämtningen", "Resume the link");
const IS_RESUMED: Words = words(
    "Länken hämtas igen vid nästa kontroll.",
    "The link will be fetched again at its next check.",
);

/// The action that removes a file with personal data.
pub(super) fn personal_data(ui: &AdminUi<'_>, dataset: &str, name: &str) -> Markup {
    html! {
        details {
            summary { (ui.text(PERSONAL_DATA)) span.hidden { " " (name) } }
            p { (ui.text(PERSONAL_DATA_TEXT)) }
            (ui.form(
                PATH,
                &[("dataset", &dataset), ("name", &name), ("personal_data", &"yes")],
                &ui.button(REMOVE_EVERYWHERE, &name),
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
            div.warning { p { (ui.text(TEXT_REMAINS)) } (editions(ui, view, file)) }
        }
    }
}

/// A control for each edition of a file that has several.
pub(super) fn editions(ui: &AdminUi<'_>, view: &DatasetView, file: &DataFile) -> Markup {
    let dataset = view.summary.id.to_string();
    let address = crate::public::dataset::files::address(view, file);
    html! {
        @if file.editions.len() > 1 {
            details {
                summary { (ui.text(ONE_EDITION)) span.hidden { " " (file.name) } }
                p { (ui.text(ONE_EDITION_TEXT)) }
                ul.own { @for (age, edition) in file.editions.iter().enumerate() { li {
                    (ui.form(PATH, &[("dataset", &dataset), ("name", &file.name)], &html! {
                        input type="hidden" name="edition" value=(edition.file);
                        p {
                            a href={ (address) "?edition=" (edition.file) } {
                                (ui.text(if age == 0 { msg::NEWEST } else { msg::EARLIER })) " " (edition.file.short())
                            }
                            " · " (moment(edition.issued_at))
                            @if let Some(size) = size(ui.language(), &edition.bytes.to_string()) { " · " (size) }
                        }
                        label.choice {
                            input type="checkbox" name="personal_data" value="yes";
                            " " (ui.text(HAS_PERSONAL_DATA))
                        }
                        p { button.button.second type="submit" {
                            (ui.text(msg::DELETE_EDITION)) span.hidden { " " (file.name) " " (edition.file.short()) }
                        } }
                    }))
                } } }
            }
        }
    }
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
