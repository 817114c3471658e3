//! Asks whether a file that was dropped without a dataset updates one that the agency has.

use dela_catalogue::language::{Words, words};
use dela_core::jobs::Jobs;
use dela_core::publish::grouping::Membership;
use dela_core::query::Index;
use dela_core::query::similar_files::SimilarFile;
use dela_http::App;
use dela_http::error::ApiError;
use dela_protocol::edition::DataFile;
use dela_protocol::id::EntityId;
use dela_tables::About;
use maud::{Html, html};

use super::auth::{SignedIn, Submitted};
use super::draft::find_draft;
use super::files::{self, UploadTarget, gone, own_dataset, review_failed};
use super::waiting::{Placement, WaitingFile};
use super::{AdminUi, Workspaces as _};
use crate::page::PageResult;
use crate::public::dataset::files::rows;

pub(super) const PATH: &str = "/share/files/update";

const TITLE: Words = words("Är det här en uppdatering?", "Is this an update?");
const LEAD: Words = words(
    "Filen liknar något som ni redan har publicerat. Du får granska den innan något ändras.",
    "The file resembles something that you have already published. You will review it before \
     anything changes.",
);
const NEW_FILE: Words = words("Den nya filen:", "The new file:");
const PUBLISHED: Words = words("Publicerad nu:", "Published now:");
const OTHER_COLUMNS: Words =
    words("Kolumnerna är inte exakt desamma.", "The columns are not exactly the same.");
const REPLACE: Words = words("Ja, ersätt den publicerade filen", "Yes, replace the published file");
const REPLACE_HINT: Words = words(
    "Den nya filen är en rättelse, eller har också alla tidigare rader.",
    "The new file is a correction, or has all the earlier rows too.",
);
const ADD: Words =
    words("Ja, lägg till den nya filen i tabellen", "Yes, add the new file to the table");
const ADD_HINT: Words = words(
    "Den nya filen har bara nya rader, till exempel en ny månad.",
    "The new file has only new rows, such as those of a new month.",
);
const KEEP: Words = words("Ja, men håll filerna isär", "Yes, but keep the files apart");
const KEEP_HINT: Words = words(
    "Båda filerna ska finnas kvar men inte räknas ihop, som två årgångar av ett register.",
    "Both files should stay, but not be added up, as with two snapshots of a register.",
);
const SAME_NAME: Words = words(
    "Om båda filerna ska finnas kvar, ge den nya ett annat namn och välj den igen.",
    "To keep both files, give the new one another name and choose it again.",
);
const REPLACES_JOB: Words = words(
    "Den publicerade filen hämtas automatiskt. Om du ersätter den hämtas den från den nya \
     källan i fortsättningen, med det nya schemat.",
    "The published file is fetched automatically. If you replace it, it will be fetched from \
     the new source from now on, with the new schedule.",
);
const HAS_JOB: Words = words(
    "Den publicerade filen hämtas automatiskt, så rätta också källan. Nästa fil därifrån \
     väntar på din granskning. Om du byter filformat stannar hämtningen.",
    "The published file is fetched automatically, so correct its source too. The next file \
     from there will wait for your review. If you change the file format, the fetching stops.",
);
const IS_REDACTED: Words = words(
    "I den publicerade filen är vissa uppgifter dolda. I en ny datamängd döljs de inte \
     automatiskt.",
    "The published file hides some of its data. A new dataset does not hide them \
     automatically.",
);
const IS_NEW: Words = words("Nej, det är en ny datamängd", "No, it is a new dataset");

/// Returns the notice for replacing the published file `name` with `file`, if `name` has a job.
pub(super) fn job_notice(
    jobs: Option<&Jobs>,
    file: &WaitingFile,
    dataset: EntityId,
    name: &str,
) -> Option<Words> {
    let notice = if file.job().is_some() { REPLACES_JOB } else { HAS_JOB };
    jobs?.has_file(dataset, name).then_some(notice)
}

fn draft_file(app: &App, signed: &SignedIn, draft: &str) -> PageResult<WaitingFile> {
    find_draft(app, signed, draft)
        .and_then(|saved| saved.file)
        .ok_or_else(|| gone(signed.language()))
}

pub(super) async fn page(app: App, signed: SignedIn) -> PageResult {
    let draft = signed.param("draft");
    let file = draft_file(&app, &signed, &draft)?;
    // The to-do list leads here with any file, so that nobody passes the question unasked.
    let is_unplaced = true;
    let step = files::next_step(&app, UploadTarget::Draft(&draft), &file, is_unplaced).await?;
    let (next_path, _) = &step;
    if *next_path != PATH {
        return files::redirect_to(signed.language(), &step);
    }

    let publisher = app.publisher.clone();
    let file_store = app.publisher.files().clone();
    let jobs = app.jobs().ok();
    let render = move |index: &Index, ui: &AdminUi<'_>| {
        let upload = file.listed();
        let (path, pairs) = files::first_step(index, UploadTarget::Draft(&draft), &file)?;
        let new_dataset_url =
            ui.path_with(path, pairs.iter().map(|(name, value)| (*name, &**value)));

        let main = html! {
            h1 { (ui.text(TITLE)) }
            p { (ui.text(LEAD)) }
            p { (ui.text(NEW_FILE)) " " (file_summary(ui, &upload, Some(&file.read.contents.about))) }
            @for similar in index.similar_files(&upload, &file.read.contents.about, &file_store)? {
                // Without it, only the period is missing.
                @let contents = similar.file.newest().and_then(|newest| file_store.contents(&newest.file).ok());
                @let about = contents.as_ref().map(|read| &read.about);
                @let rules = publisher.redactor().redaction_rules(similar.dataset, &similar.file.name)?;
                @let notice = job_notice(jobs.as_ref(), &file, similar.dataset, &similar.file.name);
                (update_choices(ui, &draft, &file, &similar, about, notice))
                @if rules.are_in_force() { p.warning { (ui.text(IS_REDACTED)) } }
            }
            p.buttons { a.button.second #as-new href=(new_dataset_url) { (ui.text(IS_NEW)) } }
        };
        Ok::<_, ApiError>(ui.in_layout(ui.text(TITLE), "/share/datasets", &main))
    };
    Ok(signed.show(app, render).await)
}

/// Shows a file's name, rows and period, by which the publisher tells a correction from a new month.
fn file_summary(ui: &AdminUi<'_>, file: &DataFile, about: Option<&About>) -> Html {
    let table = file.newest().and_then(|edition| edition.tables.first());
    html! {
        strong { (file.name) }
        @if let Some(table) = table { ", " (rows(ui.frame, table.rows)) }
        @if let Some((first, last)) = about.and_then(|about| about.period.as_ref()) {
            ", " (first) @if first != last { " – " (last) }
        }
    }
}

fn update_choices(
    ui: &AdminUi<'_>,
    draft: &str,
    file: &WaitingFile,
    similar: &SimilarFile,
    about: Option<&About>,
    notice: Option<Words>,
) -> Html {
    let (title, lang) = ui.frame.title(&similar.title);
    let answer_button = |name: &str, value: &str, label, hint| {
        html! {
            li {
                div { (ui.text(hint)) }
                button.button type="submit" name=(name) value=(value) {
                    (ui.text(label)) span.hidden { ": " (title) }
                }
            }
        }
    };

    let upload = file.listed();
    // A job's file has the name that the job states.
    let is_namesake = similar.file.name == upload.name && file.job().is_some();

    html! {
        section.preview {
            h2 lang=[lang] { (title) }
            p { (ui.text(PUBLISHED)) " " (file_summary(ui, &similar.file, about)) }
            @if upload.has_table() && !similar.has_same_columns { p { (ui.text(OTHER_COLUMNS)) } }
            @if let Some(notice) = notice { p { strong { (ui.text(notice)) } } }
            (ui.form(PATH, &[("draft", &draft), ("dataset", &similar.dataset)], &html! {
                ul.own {
                    (answer_button("replaces", &similar.file.name, REPLACE, REPLACE_HINT))
                    @if !is_namesake {
                        @if upload.has_table() { (answer_button("joins", &similar.file.name, ADD, ADD_HINT)) }
                        (answer_button("separate", "yes", KEEP, KEEP_HINT))
                    }
                }
            }))
            @if is_namesake { p.quiet { (ui.text(SAME_NAME)) } }
        }
    }
}

/// Moves the file from its draft to the chosen dataset, and leads to its review.
pub(super) async fn choose(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let language = signed.language();
    let dataset = fields.value("dataset");
    let file = draft_file(&app, &signed, fields.value("draft"))?;
    let id = own_dataset(&app, dataset, language).await?;
    let placement = match (fields.value("replaces"), fields.value("joins")) {
        ("", "") => Placement::Adds(fields.sent("separate").map(|_| Membership::Separate)),
        ("", other) => Placement::Adds(Some(Membership::PartOf(other.to_owned()))),
        (name, _) => Placement::Replaces(name.to_owned()),
    };
    let file = Box::pin(file.placed(&app, id, placement))
        .await
        .map_err(|error| review_failed(error, language))?;
    app.with_workspace(&signed.key, |workspace| workspace.drafts.forget(fields.value("draft")));
    files::show_review(&app, &signed, UploadTarget::Dataset(dataset), file).await
}
