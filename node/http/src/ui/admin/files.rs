//! File uploads in the web UI, either to an existing dataset or to start a new one.
//!
//! Invariant: nothing about a file is signed until the uploader has previewed what will be public.
//! Until then the file is only staged on this node, and discarding it leaves no trace.

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use dela_catalogue::language::Words;
use dela_catalogue::vocabulary;
use dela_core::files::uploads::{UploadError, UploadId};
use dela_core::publish::{
    NewEdition, PublishError, Publisher, blocking, earlier_with_findings, in_language,
};
use dela_core::sandbox::Contents;
use dela_files::Received;
use dela_protocol::api::{DatasetFiles, DatasetView};
use dela_protocol::edition::{DataFile, Edition};
use dela_protocol::id::FileId;
use maud::{Markup, html};

use super::FormPage;
use super::auth::{SignedIn, Submitted, apart, begin_upload, foreign, refused};
use super::draft::SavedDraft;
use super::layout::{csrf_field, go, refuse};
use crate::api::{datasets, files as sent};
use crate::error::ApiError;
use crate::session::Secret;
use crate::ui::App;
use crate::ui::components::layout::Frame;
use crate::ui::i18n::language::{Language, Localised as _};
use crate::ui::i18n::{admin, files as say};
use crate::ui::public::dataset::files::{kind, rows};
use crate::ui::public::dataset::{files, size};

const PATH: &str = "/share/files";

/// How many columns are named with what they are.
const COLUMNS_SHOWN: usize = 12;

/// How many of the things are listed that a person should see first.
const FINDINGS_SHOWN: usize = 20;

/// A file that waits for somebody's word, and what is in it.
#[derive(Debug, Clone)]
pub(super) struct WaitingFile {
    pub(super) upload: UploadId,
    pub(super) name: String,
    pub(super) media_type: Option<String>,
    pub(super) contents: Contents,
    edition: Edition,
}

impl WaitingFile {
    /// Reads a file that has come, and has it wait.
    async fn read(
        publisher: &Publisher,
        received: Received,
        name: String,
        media_type: Option<String>,
    ) -> Result<Self, PublishError> {
        let read = publisher.read(received, &name, media_type.as_deref()).await?;
        let (received, uploads) = (read.received, publisher.uploads().clone());
        let held = tokio::task::spawn_blocking(move || uploads.hold(&received));
        let upload = held.await.map_err(|_| PublishError::Stopped)??;
        Ok(Self { upload, name, media_type, contents: read.contents, edition: read.edition })
    }

    /// Returns the file as its dataset will list it.
    pub(super) fn listed(&self) -> DataFile {
        DataFile { name: self.name.clone(), editions: vec![self.edition.clone()] }
    }

    /// Shows what everybody will see of it, and what should be seen before.
    pub(super) fn shown(&self, frame: &Frame) -> Markup {
        let bytes = self.edition.bytes.to_string();
        let named = DataFile { name: self.name.clone(), editions: Vec::new() };
        let language = frame.language;
        html! {
            h2 { (self.name) }
            p.tags {
                span.tag { (vocabulary::format(&self.edition.media_type).label) }
                @if let Some(table) = self.edition.tables.first() {
                    span.tag { (rows(frame, table.rows)) }
                }
                @if let Some(size) = size(language, &bytes) { span.quiet { (size) } }
            }
            @if let Some(refusal) = &self.contents.refusal {
                p { (in_language(&refusal.message, language)) " " (frame.text(say::CAN_BE_HAD)) }
            }
            @if let Some(table) = self.edition.tables.first() {
                (files::preview(frame, &named, table))
                p.tags {
                    span.quiet { (frame.text(say::READ_AS)) }
                    @for column in table.columns.iter().take(COLUMNS_SHOWN) {
                        span.tag { (column.name) ": " (frame.text(kind(&column.kind))) }
                    }
                }
            }
            @for warning in self.contents.warnings.iter().take(FINDINGS_SHOWN) {
                p.warning { (in_language(warning, language)) }
            }
            @if !self.contents.findings.is_empty() {
                div.errors role="alert" {
                    h3 { (frame.text(say::LOOK_FIRST)) }
                    ul {
                        @for found in self.contents.findings.iter().take(FINDINGS_SHOWN) {
                            li { (in_language(&found.message, language)) " " (in_language(&found.remedy, language)) }
                        }
                    }
                }
            }
        }
    }

    /// Asks whether what was found in it is meant to be shared.
    pub(super) fn ask(&self, sheet: &FormPage<'_>, is_unsaid: bool) -> Markup {
        html! {
            @if !self.contents.findings.is_empty() {
                @if is_unsaid { p.error #anyway-error { "⚠ " (sheet.text(say::YES_NEEDED)) } }
                div.choice {
                    input #anyway type="checkbox" name="anyway" value="yes"
                        aria-invalid=[is_unsaid.then_some("true")]
                        aria-describedby=[is_unsaid.then_some("anyway-error")];
                    label for="anyway" { (sheet.text(say::SHARE_ANYWAY)) }
                }
            }
        }
    }
}

/// What a file is chosen for.
#[derive(Debug, Clone, Copy)]
pub(super) enum Chosen<'a> {
    /// A dataset that is published.
    Dataset(&'a str),
    /// One that is being filled in; a new one, where it has no name.
    Draft(&'a str),
}

/// Lets somebody choose a file, or drop one on the page.
pub(super) fn chooser(frame: &Frame, secret: &Secret, chosen: Chosen<'_>, fault: bool) -> Markup {
    let (field, id) = match chosen {
        Chosen::Dataset(id) => ("dataset", id),
        Chosen::Draft(id) => ("draft", id),
    };
    html! {
        form.drop method="post" enctype="multipart/form-data" action=(frame.path("/share/files/send"))
            data-drop {
            (csrf_field(secret))
            input type="hidden" name=(field) value=(id);
            div.field {
                label for="file" { (frame.text(say::CHOOSE_OR_DROP)) }
                p.hint #file-hint { (frame.text(say::FILE_HINT)) }
                @if fault { p.error #file-error { "⚠ " (frame.text(say::CHOOSE)) } }
                input #file type="file" name="file" aria-invalid=[fault.then_some("true")]
                    aria-describedby=(if fault { "file-hint file-error" } else { "file-hint" });
            }
            p { button.button type="submit" { (frame.text(say::GO_ON)) } }
            p role="status" hidden {
                progress aria-label=(frame.text(say::IS_SENT)) {} " " (frame.text(say::IS_SENT))
            }
        }
    }
}

/// Lets who is signed in share a file on the page of a dataset.
pub(crate) fn offer(frame: &Frame, secret: &Secret, dataset: &str) -> Markup {
    html! {
        details.offer {
            summary { (frame.text(say::SHARE_FILE)) }
            (chooser(frame, secret, Chosen::Dataset(dataset), false))
        }
    }
}

/// The files of a dataset.
pub(super) async fn page(State(app): State<App>, signed: SignedIn) -> Response {
    let (dataset, done) = (signed.asked("dataset"), signed.asked("done"));
    let waiting = app.with_workspace(&signed.key, |workspace| workspace.file.clone()).flatten();
    let waiting = waiting.filter(|(of, _)| *of == dataset).map(|(_, file)| file);
    let publisher = app.publisher.clone();
    signed
        .show(app, move |index, sheet| {
            let view = index.dataset(&datasets::name(&dataset)?)?;
            Ok(shown(sheet, &view, &done, waiting.as_ref(), &publisher))
        })
        .await
}

fn shown(
    sheet: &FormPage<'_>,
    view: &DatasetView,
    done: &str,
    waiting: Option<&WaitingFile>,
    publisher: &Publisher,
) -> Markup {
    let titles = &view.summary.title;
    let (title, spoken) =
        sheet.language().choose_text(titles).unwrap_or((sheet.frame.words.untitled, None));
    let id = view.summary.id.to_string();
    let address = sheet.path(&format!("/dataset/{id}"));
    let told = match done {
        "shared" => Some(say::IS_SHARED),
        "same" => Some(say::IS_SAME),
        "taken-back" => Some(say::IS_TAKEN_BACK),
        "edition-deleted" => Some(say::EDITION_DELETED),
        "given-up" => Some(say::IS_GIVEN_UP),
        _ => None,
    };
    let main = html! {
        p.by { a href=(address) lang=[spoken] { (title) } }
        h1 { (sheet.text(say::FILES)) }
        @if let Some(told) = told {
            p.done role="status" { "✓ " (sheet.text(told)) " " a href=(address) { (sheet.text(admin::VIEW)) } }
        }
        @for file in &view.files {
            @for edition in earlier_with_findings(publisher.files(), file) {
                div.errors role="alert" {
                    p { strong { (file.name) } ": " (sheet.text(say::EARLIER_HAS_FINDINGS)) }
                    (take_back_form(sheet, &id, file, Some(edition)))
                }
            }
        }
        @if let Some(file) = waiting { (decide(sheet, &id, file, done == "unsaid")) }
        @if view.files.is_empty() { p { (sheet.text(say::NO_FILES)) } } @else {
            ul.own { @for file in &view.files { li {
                div {
                    a href=(files::address(view, file)) { (file.name) }
                    @if let Some(table) = file.newest().and_then(|edition| edition.tables.first()) {
                        div.quiet { (rows(sheet.frame, table.rows)) }
                    }
                }
                details {
                    summary { (sheet.text(say::TAKE_BACK)) span.hidden { " " (file.name) } }
                    p { (sheet.text(say::TAKE_BACK_TEXT)) }
                    (take_back_form(sheet, &id, file, None))
                }
            } } }
        }
        section {
            h2 { (sheet.text(say::SHARE_FILE)) }
            (chooser(sheet.frame, sheet.csrf_token, Chosen::Dataset(&id), done == "none"))
        }
    };
    sheet.around(sheet.text(say::FILES), "/share/datasets", &main)
}

/// The button that deletes a file, or one edition of it.
fn take_back_form(
    sheet: &FormPage<'_>,
    dataset: &str,
    file: &DataFile,
    edition: Option<FileId>,
) -> Markup {
    let label = if edition.is_some() { say::DELETE_EDITION } else { say::TAKE_BACK_FOR_GOOD };
    html! {
        form method="post" action=(sheet.path("/share/files/take-back")) {
            (sheet.csrf_field())
            input type="hidden" name="dataset" value=(dataset);
            input type="hidden" name="name" value=(file.name);
            @if let Some(edition) = edition { input type="hidden" name="edition" value=(edition); }
            button.button.second type="submit" { (sheet.text(label)) span.hidden { " " (file.name) } }
        }
    }
}

/// Lists datasets with their uploaded files under a lead sentence; nothing if there are none.
pub(super) fn by_dataset(sheet: &FormPage<'_>, lead: Words, datasets: &[DatasetFiles]) -> Markup {
    html! {
        @if !datasets.is_empty() {
            p.warning { (sheet.text(lead)) }
            ul { @for dataset in datasets { li {
                a href=(sheet.path(&format!("/dataset/{}", dataset.id))) { (dataset.title) }
                ": " (dataset.files.join(", "))
            } } }
        }
    }
}

/// Returns the page that refuses a file, if access to its dataset is restricted.
async fn refuse_restricted(app: &App, dataset: &str, language: Language) -> Option<Response> {
    let dataset = app.publisher.own_dataset(datasets::name(dataset).ok()?).await.ok()?;
    app.publisher.is_restricted(dataset).await.ok()?.then(|| not_public(language))
}

/// The page that says why a restricted dataset takes no file.
pub(super) fn not_public(language: Language) -> Response {
    refuse(language, StatusCode::UNPROCESSABLE_ENTITY, say::NOT_PUBLIC, say::NOT_PUBLIC_TEXT)
}

/// Shows a file as everybody will see it, and asks whether it is to be shared.
fn decide(sheet: &FormPage<'_>, dataset: &str, file: &WaitingFile, is_unsaid: bool) -> Markup {
    html! {
        section.preview #waiting tabindex="-1" {
            p { strong { (sheet.text(say::NOT_YET)) } " " (sheet.text(say::WILL_BE_SEEN)) }
            (file.shown(sheet.frame))
            form method="post" action=(sheet.path("/share/files/share")) {
                (sheet.csrf_field())
                input type="hidden" name="dataset" value=(dataset);
                (file.ask(sheet, is_unsaid))
                p.buttons {
                    button.button type="submit" { (sheet.text(say::SHARE_IT)) }
                    button.button.second type="submit" name="do" value="give-up" { (sheet.text(say::GIVE_UP)) }
                }
            }
        }
    }
}

/// Takes a file that is sent, reads it, and shows what is in it.
pub(super) async fn send(State(app): State<App>, request: Request) -> Response {
    let (signed, mut form) = match begin_upload(&app, request).await {
        Ok(begun) => begun,
        Err(response) => return response,
    };
    let language = signed.language();
    let (is_draft, id) = match form.next_field().await {
        Ok(Some(field)) if matches!(field.name(), Some("dataset" | "draft")) => {
            (field.name() == Some("draft"), field.text().await.unwrap_or_default())
        }
        _ => return foreign(language),
    };
    let Ok(Some(field)) = form.next_field().await else { return foreign(language) };
    let name = field.file_name().unwrap_or_default().to_owned();
    if name.is_empty() {
        return match (is_draft, id.as_str()) {
            (true, "") => go(language, "/share", [("done", "none")], "file"),
            (true, id) => go(language, "/share/dataset", [("draft", id)], "file"),
            (false, id) => go(language, PATH, [("dataset", id), ("done", "none")], "file"),
        };
    }
    let media_type = field.content_type().map(str::to_owned);
    let received = match sent::write(app.publisher.files(), field, 0).await {
        Ok(received) => received,
        Err(refusal) => return refused(refusal, language),
    };
    if !is_draft && let Some(refusal) = refuse_restricted(&app, &id, language).await {
        return refusal;
    }
    let file = match WaitingFile::read(&app.publisher, received, name, media_type).await {
        Ok(file) => file,
        Err(error) => return refused(error, language),
    };
    if is_draft {
        return begin_with(&app, &signed, &id, file).await;
    }
    let upload = file.upload.clone();
    let waiting = Some((id.clone(), file));
    let before = app
        .with_workspace(&signed.key, |workspace| core::mem::replace(&mut workspace.file, waiting));
    forget_other(&app, before.flatten().map(|(_, file)| file), &upload);
    go(language, PATH, [("dataset", id.as_str())], "waiting")
}

/// Removes a file in whose place another one waits.
fn forget_other(app: &App, before: Option<WaitingFile>, now: &UploadId) {
    if let Some(other) = before.filter(|before| before.upload != *now) {
        app.publisher.uploads().forget(&other.upload);
    }
}

/// Opens the form of a dataset with a file: a new one, with what the file says of itself.
async fn begin_with(app: &App, signed: &SignedIn, id: &str, file: WaitingFile) -> Response {
    let language = signed.language();
    let kept = app.with_workspace(&signed.key, |workspace| workspace.drafts.find(id)).flatten();
    let sketch = if let Some(sketch) = kept {
        forget_other(app, sketch.file, &file.upload);
        SavedDraft { file: Some(file), ..sketch }
    } else {
        let index = app.index.clone();
        match apart(language, move || SavedDraft::begun_with(&index, file, language)).await {
            Ok(sketch) => sketch,
            Err(response) => return response,
        }
    };
    let kept = app.with_workspace(&signed.key, |workspace| workspace.drafts.keep(sketch));
    match kept {
        Some(Ok(id)) => go(language, "/share/dataset", [("draft", id.as_str())], ""),
        Some(Err(error)) => {
            refused(ApiError::internal(&std::io::Error::other(error.to_string())), language)
        }
        None => gone(language),
    }
}

fn gone(language: Language) -> Response {
    refuse(language, StatusCode::NOT_FOUND, say::FILE_GONE, say::FILE_GONE_TEXT)
}

/// Shares the file that waits, or gives it up.
pub(super) async fn share(State(app): State<App>, submitted: Submitted) -> Response {
    let Submitted { signed, fields } = submitted;
    let (language, dataset) = (signed.language(), fields.one("dataset"));
    let waiting = app.with_workspace(&signed.key, |workspace| workspace.file.clone()).flatten();
    let Some((_, file)) = waiting.filter(|(of, _)| of == dataset) else { return gone(language) };
    let forget = || app.with_workspace(&signed.key, |workspace| workspace.file = None);
    let answer = |done| go(language, PATH, [("dataset", dataset), ("done", done)], "");
    if fields.one("do") == "give-up" {
        app.publisher.uploads().forget(&file.upload);
        forget();
        return answer("given-up");
    }
    if let Some(refusal) = refuse_restricted(&app, dataset, language).await {
        return refusal;
    }
    let id = match datasets::name(dataset) {
        Ok(id) => id,
        Err(refusal) => return refused(refusal, language),
    };
    let WaitingFile { upload, name, media_type, .. } = file;
    let anyway = fields.one("anyway") == "yes";
    let new = NewEdition { dataset: id, name, media_type, anyway, language };
    let publisher = app.publisher.clone();
    // The work goes on to its end even if the client goes away.
    let done = tokio::spawn(async move {
        let uploads = publisher.uploads().clone();
        let received = blocking(move || Ok(uploads.whole(&upload)?)).await?;
        publisher.put_or_foresee(received, new, false).await
    });
    match done.await {
        Ok(Ok(report)) => {
            forget();
            answer(if report.is_new || report.more.repaired { "shared" } else { "same" })
        }
        Ok(Err(PublishError::Sensitive { .. })) => {
            go(language, PATH, [("dataset", dataset), ("done", "unsaid")], "anyway")
        }
        Ok(Err(PublishError::Upload(UploadError::NotFound))) => gone(language),
        Ok(Err(error)) => refused(error, language),
        Err(error) => refused(ApiError::internal(&error), language),
    }
}

/// Takes a file back.
pub(super) async fn remove(State(app): State<App>, submitted: Submitted) -> Response {
    let Submitted { signed, fields } = submitted;
    let (language, dataset) = (signed.language(), fields.one("dataset"));
    let id = match datasets::name(dataset) {
        Ok(id) => id,
        Err(refusal) => return refused(refusal, language),
    };
    let edition = Some(fields.one("edition")).filter(|hash| !hash.is_empty());
    let Ok(only) = edition.map(str::parse::<FileId>).transpose() else { return foreign(language) };
    let done = if only.is_some() { "edition-deleted" } else { "taken-back" };
    match app.publisher.take_back_editions(id, fields.one("name").to_owned(), only).await {
        Ok(()) => go(language, PATH, [("dataset", dataset), ("done", done)], ""),
        Err(error) => refused(error, language),
    }
}
