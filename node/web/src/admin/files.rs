//! File uploads in the web UI, either to an existing dataset or to start a new one.
//!
//! Invariant: nothing about a file is signed until the uploader has reviewed what will be public.
//! Until then the file is only staged on this node, and discarding it leaves no trace.

use axum::extract::Request;
use axum::extract::multipart::Field;
use axum::http::StatusCode;
use axum::http::header::CONTENT_LENGTH;
use dela_core::files::uploads::UploadError;
use dela_core::publish::{PublishError, follow_other_file};
use dela_core::query::{DatasetName, Index};
use dela_http::App;
use dela_http::error::ApiError;
use dela_http::request::{run_to_completion, upload};
use dela_http::url;
use dela_protocol::api::NewJob;
use dela_protocol::id::EntityId;

use super::auth::{Fields, SignedIn, Submitted, begin_upload, csrf_failure, run_blocking};
use super::draft::SavedDraft;
use super::layout::{redirect, redirect_to_fragment, reject_with};
use super::waiting::{Arrival, Placement, WaitingFile};
use super::{entrance, jobs, removal, review, unpublished, updating};
use crate::admin::Workspaces as _;
use crate::admin::draft::{find_draft, save_draft};
use crate::i18n::language::Language;
use crate::i18n::{files as msg, general};
use crate::page::{PageResult, Rejection};

/// The page of a dataset for staff.
pub(super) const PATH: &str = "/share/files";

/// The target of the button that publishes a file in an existing dataset.
pub(super) const PUBLISH_PATH: &str = "/share/files/share";

/// The most bytes that a browser adds to a file in the upload form: boundaries, fields and a name.
const FORM_OVERHEAD_BYTES: u64 = 2 * 1024;

/// How much of a text field in the upload form is read.
const TEXT_BYTES_MAX: usize = 8 * 1024;

/// The most datasets with a file under review in one session. An older file stays on the to-do list.
const REVIEWS_MAX: usize = 4;

/// The dataset that an upload belongs to.
#[derive(Debug, Clone, Copy)]
pub(super) enum UploadTarget<'a> {
    /// A published dataset.
    Dataset(&'a str),
    /// A draft. An empty id starts a new one.
    Draft(&'a str),
}

impl<'a> UploadTarget<'a> {
    /// Returns the target that a form or a URL names in one of its two fields.
    pub(super) const fn from_fields(dataset: &'a str, draft: &'a str) -> Self {
        if dataset.is_empty() { Self::Draft(draft) } else { Self::Dataset(dataset) }
    }

    /// Returns the name and the value of the field that identifies it.
    pub(super) const fn pair(self) -> (&'static str, &'a str) {
        match self {
            Self::Dataset(id) => ("dataset", id),
            Self::Draft(id) => ("draft", id),
        }
    }
}

/// Returns the id of one of the agency's datasets that may have files, or the page that refuses it.
pub(super) async fn own_dataset(
    app: &App,
    dataset: &str,
    language: Language,
) -> PageResult<EntityId> {
    let id = app.publisher.own_dataset(dataset.parse::<DatasetName>()?).await?;
    if app.publisher.is_restricted(id).await? { Err(not_public(language)) } else { Ok(id) }
}

/// Returns the page that explains why a restricted dataset cannot have files.
pub(super) fn not_public(language: Language) -> Rejection {
    reject_with(language, StatusCode::UNPROCESSABLE_ENTITY, msg::NOT_PUBLIC, msg::NOT_PUBLIC_TEXT)
}

/// Reads the start of a text field. The body of an upload has no small limit of its own.
async fn read_short_text(mut field: Field<'_>) -> String {
    let mut bytes = Vec::new();
    while bytes.len() < TEXT_BYTES_MAX
        && let Ok(Some(chunk)) = field.chunk().await
    {
        bytes.extend_from_slice(&chunk);
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

/// Receives and parses an upload, and redirects to its review. A form with an address instead of a
/// file is treated as a request to fetch it.
pub(super) async fn send(app: App, request: Request) -> PageResult {
    let length = upload::number(request.headers(), CONTENT_LENGTH).unwrap_or_default();
    let (signed, mut form) = begin_upload(&app, request).await?;
    let language = signed.language();

    // The form is read as a stream, so its fields must come in order: the target, the file and the
    // address.
    let (is_draft, id) = match form.next_field().await {
        Ok(Some(field)) if matches!(field.name(), Some("dataset" | "draft")) => {
            (field.name() == Some("draft"), read_short_text(field).await)
        }
        _ => return Err(csrf_failure(language)),
    };
    let target = if is_draft { UploadTarget::Draft(&id) } else { UploadTarget::Dataset(&id) };
    let Ok(Some(field)) = form.next_field().await else { return Err(csrf_failure(language)) };
    let name = field.file_name().unwrap_or_default().to_owned();
    let specification = signed.param("specification");

    // Browsers send the file field with an empty name if no file was chosen.
    if name.is_empty() {
        drop(field);
        let address = match form.next_field().await {
            Ok(Some(field)) if field.name() == Some("address") => read_short_text(field).await,
            _ => String::new(),
        };
        if address.trim().is_empty() {
            return redirect_without_file(language, target, &specification);
        }
        let fields = Fields::from_query(&url::query([target.pair(), ("address", &address)]));
        return Box::pin(jobs::address::identify(app, Submitted { signed, fields })).await;
    }

    let media_type = field.content_type().map(str::to_owned);
    // The request's length includes the rest of the form, so this only estimates the file's size.
    let estimated_bytes = length.saturating_sub(FORM_OVERHEAD_BYTES);
    let received = match upload::write(app.publisher.files(), field, estimated_bytes).await {
        Ok(received) => received,
        Err(error) if error.status() == StatusCode::PAYLOAD_TOO_LARGE => {
            return Err(reject_with(
                language,
                error.status(),
                general::TOO_LARGE,
                msg::TOO_LARGE_TEXT,
            ));
        }
        Err(error) => return Err(error.into()),
    };

    let (dataset, placement) = destination(&app, target, &name, language).await?;
    let without_authors = app.publisher.readers().remove_authors(&received).await;
    let without_authors = without_authors.map_err(PublishError::from)?;
    let arrival =
        Arrival { media_type, has_lost_authors: without_authors.is_some(), ..Arrival::default() };
    let received = without_authors.unwrap_or(received);
    let name_and_arrival = (name.as_str(), arrival);

    let read =
        WaitingFile::from_upload(&app.publisher, received, name_and_arrival, dataset, placement);
    let file = following(&app, Box::pin(read).await?, &specification).await?;
    show_review(&app, &signed, target, file).await
}

/// Returns to the form that was sent with neither a file nor an address.
fn redirect_without_file(
    language: Language,
    target: UploadTarget<'_>,
    specification: &str,
) -> PageResult {
    let (path, subject) = match target {
        _ if !specification.is_empty() => (super::suggestions::START_PATH, ("id", specification)),
        UploadTarget::Draft(_) => (entrance::PATH, target.pair()),
        UploadTarget::Dataset(_) => (PATH, target.pair()),
    };
    redirect_to_fragment(language, path, [subject, ("done", "none")], "file")
}

/// Makes a table follow the specification with this id, unless the id is empty.
pub(super) async fn following(
    app: &App,
    mut file: WaitingFile,
    id: &str,
) -> PageResult<WaitingFile> {
    if !id.is_empty() && !file.schemas.is_empty() {
        file.joins = Some(app.specification(id).await?.iri().to_owned());
    }
    Ok(file)
}

/// The path and the query of a page.
type Step = (&'static str, Vec<(&'static str, String)>);

/// Returns the page that a new file leads to: its mapping, if it is to follow a specification.
pub(super) fn first_step(
    index: &Index,
    target: UploadTarget<'_>,
    file: &WaitingFile,
) -> Result<Step, ApiError> {
    let (field, id) = target.pair();
    let mut query = vec![(field, id.to_owned())];
    let path = match index.specifications_claiming(file.joins.as_slice())?.first() {
        Some(specification) => {
            query.push(("specification", specification.id.to_string()));
            super::joining::page::PATH
        }
        None => review::PATH,
    };
    Ok((path, query))
}

/// Begins the review of a new file, and redirects to it.
pub(super) async fn show_review(
    app: &App,
    signed: &SignedIn,
    target: UploadTarget<'_>,
    file: WaitingFile,
) -> PageResult {
    let (dataset, draft) = match target {
        UploadTarget::Draft(id) => {
            (String::new(), attach_to_draft(app, signed, id, file.clone()).await?)
        }
        UploadTarget::Dataset(id) => {
            begin_review(app, signed, id, &file);
            (id.to_owned(), String::new())
        }
    };

    if let Some(upload) = file.upload().cloned() {
        let uploads = app.publisher.uploads().clone();
        let name = file.name().to_owned();
        let dataset = dataset.clone();
        let remind = move || uploads.remind_of(&upload, &name, &dataset);
        run_blocking(move || remind().map_err(|error| ApiError::internal(&error))).await?;
    }

    let is_unplaced = matches!(target, UploadTarget::Draft(""));
    let step =
        next_step(app, UploadTarget::from_fields(&dataset, &draft), &file, is_unplaced).await?;
    redirect_to(signed.language(), &step)
}

/// Returns the question whether an unplaced file is an update, if it resembles a published one, and
/// otherwise its first step.
pub(super) async fn next_step(
    app: &App,
    target: UploadTarget<'_>,
    file: &WaitingFile,
    is_unplaced: bool,
) -> Result<Step, ApiError> {
    let may_update = is_unplaced && !file.job().is_some_and(NewJob::is_every_file);
    let is_draft = matches!(target, UploadTarget::Draft(_));
    let (_, id) = target.pair();
    let id = id.to_owned();
    let app = app.clone();
    let file = file.clone();

    run_blocking(move || {
        let about = &file.read.contents.about;
        if may_update
            && !app.index.similar_files(&file.listed(), about, app.publisher.files())?.is_empty()
        {
            return Ok((updating::PATH, vec![("draft", id)]));
        }

        let target = if is_draft { UploadTarget::Draft(&id) } else { UploadTarget::Dataset(&id) };
        first_step(&app.index, target, &file)
    })
    .await
}

pub(super) fn redirect_to(language: Language, (path, query): &Step) -> PageResult {
    let query = query.iter().map(|(name, value)| (*name, value.as_str()));
    redirect(language, path, query)
}

/// Returns the published dataset that an upload is for, and whether it adds or replaces a file.
pub(super) async fn destination(
    app: &App,
    target: UploadTarget<'_>,
    name: &str,
    language: Language,
) -> PageResult<(Option<EntityId>, Placement)> {
    let UploadTarget::Dataset(dataset) = target else { return Ok((None, Placement::Adds(None))) };
    let id = own_dataset(app, dataset, language).await?;
    let index = app.index.clone();
    let files = run_blocking(move || Ok(index.public_files(&index.own(), &id)?)).await?;
    Ok((Some(id), Placement::of_upload(name, &files)))
}

/// Makes a file the one under review for a published dataset, in place of any other.
pub(super) fn begin_review(app: &App, signed: &SignedIn, dataset: &str, file: &WaitingFile) {
    let waiting = (dataset.to_owned(), file.clone());
    let replaced = app.with_workspace(&signed.key, |workspace| {
        let replaced = workspace.end_review(dataset);
        workspace.files.insert(0, waiting);
        workspace.files.truncate(REVIEWS_MAX);
        replaced
    });
    forget_replaced_upload(app, replaced.flatten().as_ref(), file);
}

/// Deletes the upload of a file that has been replaced by another.
fn forget_replaced_upload(app: &App, replaced: Option<&WaitingFile>, current: &WaitingFile) {
    if let Some(upload) = replaced.and_then(WaitingFile::upload)
        && current.upload() != Some(upload)
    {
        app.publisher.uploads().forget(upload);
    }
}

/// Attaches a file to a draft, or to a new one that is pre-filled from the file, and returns the
/// draft's id.
async fn attach_to_draft(
    app: &App,
    signed: &SignedIn,
    id: &str,
    mut file: WaitingFile,
) -> PageResult<String> {
    let language = signed.language();
    let saved = if let Some(mut saved) = find_draft(app, signed, id) {
        if let Some(previous) = &saved.file {
            follow_other_file(
                &mut saved.draft,
                &previous.read.contents.about,
                &file.read.contents.about,
            );
        }
        forget_replaced_upload(app, saved.file.as_ref(), &file);
        unpublished::finish(app, saved.file.as_ref().and_then(WaitingFile::upload)).await?;
        file.joins = file.joins.or_else(|| saved.file.as_ref()?.joins.clone());
        SavedDraft { file: Some(file), ..saved }
    } else {
        let index = app.index.clone();
        let site = app.current_site();
        run_blocking(move || SavedDraft::from_file(&index, &site, file, language)).await?
    };
    save_draft(app, signed, saved)?.ok_or_else(|| gone(language))
}

/// The page for a file that is no longer under review.
pub(super) fn gone(language: Language) -> Rejection {
    reject_with(language, StatusCode::NOT_FOUND, msg::FILE_GONE, msg::FILE_GONE_TEXT)
}

/// Publishes the file under review in its dataset, or discards it.
pub(super) async fn share(app: App, submitted: Submitted) -> PageResult {
    let Submitted { signed, fields } = &submitted;
    let language = signed.language();
    let dataset = fields.value("dataset");
    let target = UploadTarget::Dataset(dataset);
    let waiting = review::find(&app, signed, target);
    signed.about.file(waiting.as_ref().map_or("", WaitingFile::name));

    let finish = |done| {
        app.with_workspace(&signed.key, |workspace| workspace.end_review(dataset));
        redirect(language, PATH, [("dataset", dataset), ("done", done)])
    };

    if fields.value("do") == "give-up" {
        let Some(upload) = waiting.as_ref().and_then(WaitingFile::upload) else {
            return finish("");
        };
        app.publisher.uploads().forget(upload);
        unpublished::finish(&app, Some(upload)).await?;
        return finish("given-up");
    }
    if waiting.is_none() {
        return Err(gone(language));
    }

    let id = own_dataset(&app, dataset, language).await?;
    let file = Box::pin(review::save_to_publish(&app, &submitted, target)).await?;
    let plan = Box::pin(review::accept(&app, &submitted, target, &file)).await?;

    let node = app.clone();
    let job = file.planned_job();
    let replaced_name = file.placement.replaced();
    let upload = file.upload().cloned();
    if let Some((job, _)) = &job {
        app.jobs()?.check_in_place_of(job, Some(id), replaced_name.as_deref())?;
    }
    let deletes_text = plan.file.difference.as_ref().is_some_and(removal::deletes_text);
    let table = review::scope::whole_table(&app, id, &file).await?;

    // Publishing continues even if the client disconnects.
    let publish = async move {
        let report = match table {
            Some(parts) => Box::pin(node.publisher.commit_for_series(plan, parts)).await?,
            None => Box::pin(node.publisher.commit(plan)).await?,
        };
        jobs::connect::schedule(&node, job, id, replaced_name).await?;
        unpublished::finish(&node, upload.as_ref()).await.map(|()| report)
    };
    match run_to_completion(publish).await? {
        report if report.is_new && deletes_text => finish("corrected"),
        report if report.is_new || report.more.repaired => finish("shared"),
        _ if file.schemas.is_empty() => finish("same"),
        _ => finish("accepted"),
    }
}

/// Returns whether an error means that the upload of the file under review has expired.
pub(super) const fn is_expired(error: &PublishError) -> bool {
    matches!(error, PublishError::Upload(UploadError::NotFound))
}

/// Returns the page for an error in reading the file under review.
pub(super) fn review_failed(error: PublishError, language: Language) -> Rejection {
    if is_expired(&error) { gone(language) } else { error.into() }
}
