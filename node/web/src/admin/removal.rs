//! Removing a file or one edition in the web UI, and resuming the link that delivered it.

use axum::response::Response;
use dela_catalogue::language::{Language, Words, words};
use dela_core::ops::backup::kept_since;
use dela_core::publish::Disposal;
use dela_core::publish::{CommitError, Precondition};
use dela_core::publish::{Publisher, RemovalRequest};
use dela_core::query::DatasetName;
use dela_http::App;
use dela_http::request::run_to_completion;
use dela_protocol::api::{DatasetView, RemovalReport};
use dela_protocol::edition::DataFile;
use dela_protocol::id::FileId;
use dela_protocol::time::Timestamp;
use dela_tables::diff::Difference;
use maud::{Html, html};

use super::auth::{SignedIn, Submitted, csrf_failure};
use super::layout::redirect;
use super::{AdminUi, files, replicas};
use super::{trash, twin};
use crate::admin::Workspaces as _;
use crate::components::time::{day, moment};
use crate::i18n::admin;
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
    "Det som ligger här i papperskorgen raderas, också hos alla andra organisationer och där samma \
     innehåll finns i era datamängder. Andra utgåvor av filen ligger kvar. Det går inte att ångra. \
     Ladda ner filen först om ni behöver den för er utredning.",
    "What is here in the trash is deleted, also at all other agencies and where your datasets have \
     the same content. Other editions of the file stay. This cannot be undone. Download the file \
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
const TAKE_DOWN: Words = words("Avpublicera eller radera", "Withdraw or delete");
const WHAT: Words = words("Vad gäller det?", "Which part?");
const TRASH_TEXT: Words = words(
    "En avpublicerad fil flyttas till er papperskorg, och kan publiceras igen därifrån. Andra \
     organisationer raderar sina kopior.",
    "A withdrawn file moves to your trash, from which it can be published again. Other agencies \
     delete their copies.",
);
const IS_IN_TRASH: Words = words(
    "Det är avpublicerat, och ligger i papperskorgen.",
    "It has been withdrawn, and is in the trash.",
);
const UNDO: Words = words("Ångra i papperskorgen", "Undo in the trash");
const ERASE: Words = words("Radera personuppgifter", "Delete personal data");
const BACKUPS: Words =
    words("De här säkerhetskopiorna kan ha uppgifterna", "These backups may have the data");
const UNTIL: Words = words("till omkring", "until about");
const UNTIL_DELETED: Words = words("tills någon raderar den", "until somebody deletes it");
const WHOLE_FILE: Words =
    words("Hela filen, med alla utgåvor", "The whole file, with all its editions");
const TEXT_REMAINS: Words = words(
    "Text som du tog bort finns kvar i den tidigare utgåvan, som alla kan ladda ner. Radera den om \
     texten inte ska vara offentlig.",
    "Text that you removed is still in the earlier edition, which anyone can download. Delete that \
     edition if the text must not be public.",
);
const HAS_PERSONAL_DATA_HINT: Words = words(
    "Samma innehåll raderas också i era andra datamängder och i papperskorgen.",
    "The same content is also deleted from your other datasets and from the trash.",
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
pub(super) fn personal_data(ui: &AdminUi<'_>, entry: &str, name: &str) -> Html {
    html! {
        details {
            summary { (ui.text(PERSONAL_DATA)) span.hidden { " " (name) } }
            p { (ui.text(PERSONAL_DATA_TEXT)) }
            (ui.form(
                trash::DELETE_PATH,
                &[("id", &entry), ("personal_data", &"yes")],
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
pub(super) fn offer_after_correction(ui: &AdminUi<'_>, view: &DatasetView) -> Html {
    let latest = view.files.iter().max_by_key(|file| file.newest().map(|it| it.issued_at));
    html! {
        @if let Some(file) = latest.filter(|file| file.editions.len() > 1) {
            div.warning { p { (ui.text(TEXT_REMAINS)) } (of_file(ui, view, file)) }
        }
    }
}

/// The form that withdraws or deletes a file, or one of its editions.
pub(super) fn of_file(ui: &AdminUi<'_>, view: &DatasetView, file: &DataFile) -> Html {
    html! {
        details {
                summary.bad { (ui.text(TAKE_DOWN)) span.hidden { " " (file.name) } }
                (ui.form(PATH, &[("dataset", &view.summary.id), ("name", &file.name)], &html! {
                @if file.editions.len() > 1 { (edition_choices(ui, view, file)) }
                    p { (ui.text(TRASH_TEXT)) }
                    p { (ui.button(admin::WITHDRAW, &file.name)) }
                    p { strong { (ui.text(PERSONAL_DATA)) } }
                    p { (ui.text(msg::DELETE_TEXT)) " " (ui.text(HAS_PERSONAL_DATA_HINT)) }
                    p { button.button.danger name="personal_data" value="yes" { (ui.text(ERASE)) span.hidden { " " (file.name) } } }
            }))
        }
    }
}

fn edition_choices(ui: &AdminUi<'_>, view: &DatasetView, file: &DataFile) -> Html {
    let address = crate::public::dataset::files::address(view, file);
    html! {
        fieldset.field {
                legend { (ui.text(WHAT)) }
            @for (age, edition) in file.editions.iter().enumerate() {
                div.choice {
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
                }
            }
            div.choice {
                label.choice { input type="radio" name="edition" value="" required; (ui.text(WHOLE_FILE)) }
            }
        }
    }
}

/// The button that deletes one edition.
pub(super) fn of_edition(
    ui: &AdminUi<'_>,
    view: &DatasetView,
    file: &DataFile,
    edition: FileId,
) -> Html {
    ui.form(
        PATH,
        &[
            ("dataset", &view.summary.id),
            ("name", &file.name),
            ("edition", &edition),
            ("erase", &"yes"),
        ],
        &ui.delete_button(msg::DELETE_EDITION, &file.name),
    )
}

/// The notices on a dataset's page of files: a removal that is pending, and the paused links.
pub(super) fn notices(
    ui: &AdminUi<'_>,
    publisher: &Publisher,
    view: &DatasetView,
    done: &str,
) -> Html {
    let links = publisher.paused_links().links;
    html! {
        @if done == "removal-pending" { p.warning role="status" { (ui.text(IS_PENDING)) } }
        @if done == "trashed" {
            p.done role="status" { "✓ " (ui.text(IS_IN_TRASH)) " " a href=(ui.path(trash::PATH)) { (ui.text(UNDO)) } }
        }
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
    let since = signed.param("backups").parse().ok().map(Timestamp::from_millis);
    let data_folder = app.reporter().folder.path().map(ToOwned::to_owned);
    signed
        .show(app, move |_, ui| {
            let backups = match (data_folder, since) {
                (Some(data_folder), Some(since)) => Some(kept_since(&data_folder, since)),
                _ => None,
            };
            let main = html! {
                h1 { (ui.text(IS_REMOVED)) }
                @if is_pending { p.warning role="status" { (ui.text(IS_PENDING)) } }
                ol { @for step in NEXT_STEPS { li { (ui.text(step)) } } }
                @if let Some(backups) = backups {
                    h2 { (ui.text(BACKUPS)) }
                    ul { @for backup in backups { li {
                        code.id { (backup.path) } ", "
                        @match backup.until {
                            Some(until) => { (ui.text(UNTIL)) " " (day(until)) },
                            None => (ui.text(UNTIL_DELETED)),
                        }
                    } } }
                }
                p { a href={ (ui.path(replicas::PATH)) "#removals" } { (ui.text(FOLLOW_REMOVAL)) } }
            };
            Ok(ui.in_layout(ui.text(IS_REMOVED), "/share/datasets", &main))
        })
        .await
}

/// Removes a file, or some of its editions.
pub(super) async fn remove(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    if twin::must_ask(&app, &fields) {
        return Ok(twin::ask(app, signed, PATH, fields).await);
    }

    let language = signed.language();
    let dataset = fields.value("dataset");
    let id = dataset.parse::<DatasetName>()?;
    let hashes = fields.pairs().filter(|(field, hash)| *field == "edition" && !hash.is_empty());
    let editions: Result<Vec<FileId>, _> = hashes.map(|(_, hash)| hash.parse()).collect();
    let mut other_editions = editions.map_err(|_| csrf_failure(language))?;
    let edition = other_editions.pop();
    let name = fields.value("name");
    let is_personal_data = fields.value("personal_data") == "yes";

    // A review of the shared file holds a copy of it.
    app.for_each_workspace(|workspace| {
        workspace.files.retain(|(reviewed, file)| {
            let reviews_removed_file =
                reviewed == dataset && file.name() == name && file.upload().is_none();
            !reviews_removed_file
        });
    });
    let request = RemovalRequest { dataset: id, name: name.to_owned(), edition, is_personal_data };

    let disposal = if fields.value("erase") == "yes" { Disposal::Erase } else { Disposal::Trash };

    let remove = async move {
        let publisher = &app.publisher;
        let unconditional = Precondition::default();
        for other in other_editions {
            let single = RemovalRequest { edition: Some(other), ..request.clone() };
            publisher.remove_if(&unconditional, single, disposal).await?;
        }
        Ok::<_, CommitError>(
            Box::pin(publisher.remove_and_go_back(request, disposal, language)).await?,
        )
    };
    let report = run_to_completion(remove).await?;

    if is_personal_data {
        return redirect_to_next_steps(language, &report);
    }

    let done = match &report {
        report if report.is_pending => "removal-pending",
        report if report.is_in_trash => "trashed",
        _ if edition.is_some() => "edition-deleted",
        _ => "taken-back",
    };
    redirect(language, files::PATH, [("dataset", dataset), ("done", done)])
}

/// Leads to the page of [`next_steps`].
pub(super) fn redirect_to_next_steps(language: Language, report: &RemovalReport) -> PageResult {
    let done = if report.is_pending { "removal-pending" } else { "taken-back" };
    let oldest_backup = report.backups.first().map(|oldest| oldest.made_at.as_millis().to_string());
    let backups = oldest_backup.as_deref().map(|made_at| ("backups", made_at));
    redirect(language, PATH, [("done", done)].into_iter().chain(backups))
}

/// Resumes the link that delivered a removed file.
pub(super) async fn resume(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let language = signed.language();
    let dataset = fields.value("dataset");
    let id = dataset.parse::<DatasetName>()?;
    app.publisher.resume_links(id, Some(fields.value("name").to_owned())).await?;
    redirect(language, files::PATH, [("dataset", dataset), ("done", "link-resumed")])
}
