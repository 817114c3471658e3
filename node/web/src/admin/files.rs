//! File uploads in the web UI, either to an existing dataset or to start a new one.
//!
//! Invariant: nothing about a file is signed until the uploader has previewed what will be public.
//! Until then the file is only staged on this node, and discarding it leaves no trace.

use axum::extract::Request;
use axum::http::StatusCode;
use axum::http::header::CONTENT_LENGTH;
use dela_catalogue::calendar::Day;
use dela_catalogue::language::Words;
use dela_core::files::uploads::UploadError;
use dela_core::publish::follow_other_file;
use dela_core::publish::{PublishError, Publisher, earlier_with_findings};
use dela_core::query::{DatasetName, Index};
use dela_http::App;
use dela_http::error::ApiError;
use dela_http::request::{run_to_completion, upload};
use dela_http::session::Secret;
use dela_os::clock::now;
use dela_protocol::api::{DatasetFiles, DatasetView, NewJob};
use dela_protocol::edition::DataFile;
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::limits::SHARED_FILE_BYTES_MAX;
use maud::{Markup, html};

use super::auth::{SignedIn, Submitted, begin_upload, csrf_failure, run_blocking};
use super::draft::SavedDraft;
use super::joining::membership::Membership;
use super::joining::{Following, combined_link};
use super::layout::{csrf_field, redirect, reject_with};
use super::waiting::{Acceptance, Arrival, Placement, WaitingFile};
use super::{AdminUi, held, jobs, placement, removal, review, updating};
use super::{series_rules, unpublished};
use crate::admin::Workspaces as _;
use crate::admin::draft::{find_draft, save_draft};
use crate::components::layout::Frame;
use crate::i18n::language::Language;
use crate::i18n::{admin, files as msg, general, joining, listings, replicas, review as correct};
use crate::page::{PageResult, Rejection};
use crate::public::dataset::files::{self, rows};
use crate::public::statistics::usage_link;

pub(super) const PATH: &str = "/share/files";

/// The most bytes that a browser adds to a file in the upload form: boundaries, fields and a name.
const FORM_OVERHEAD_BYTES: u64 = 2 * 1024;

/// The most datasets with a file under review in one session. An older file stays on the to-do list.
const REVIEWS_MAX: usize = 4;

/// The dataset that an upload belongs to.
#[derive(Debug, Clone, Copy)]
pub(super) enum Chosen<'a> {
    /// A published dataset.
    Dataset(&'a str),
    /// A draft. An empty id starts a new one.
    Draft(&'a str),
}

impl<'a> Chosen<'a> {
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

/// Shows the upload form, which also accepts a file that is dropped on the page.
pub(super) fn chooser(frame: &Frame, secret: &Secret, chosen: Chosen<'_>, fault: bool) -> Markup {
    chooser_for(frame, secret, chosen, None, fault)
}

/// Like [`chooser`], for a file that is to follow the specification with this id.
pub(super) fn chooser_for(
    frame: &Frame,
    secret: &Secret,
    chosen: Chosen<'_>,
    specification: Option<&str>,
    fault: bool,
) -> Markup {
    let (field, id) = chosen.pair();
    let action = frame.url("/share/files/send", specification.map(|id| ("specification", id)));
    html! {
        form.drop method="post" enctype="multipart/form-data" action=(action)
            data-drop data-bytes-max=(SHARED_FILE_BYTES_MAX) data-too-large=(frame.text(msg::TOO_LARGE_TEXT)) {
            (csrf_field(secret))
            input type="hidden" name=(field) value=(id);
            div.field {
                label for="file" { (frame.text(msg::CHOOSE_OR_DROP)) }
                p.hint #file-hint { (frame.text(msg::FILE_HINT)) }
                @if fault { p.error #file-error { "⚠ " (frame.text(msg::CHOOSE)) } }
                input #file type="file" name="file" aria-invalid=[fault.then_some("true")]
                    aria-describedby=(if fault { "file-hint file-error" } else { "file-hint" });
            }
            p.buttons {
                button.button type="submit" { (frame.text(general::CONTINUE)) }
                (jobs::connect::link(frame, chosen, specification))
            }
            p role="status" hidden {
                progress aria-label=(frame.text(msg::IS_SENT)) {} " " (frame.text(msg::IS_SENT))
            }
        }
    }
}

/// Lets a signed-in publisher update or edit a dataset from its public page.
pub(crate) fn offer(frame: &Frame, secret: &Secret, view: &DatasetView) -> Markup {
    let dataset = view.summary.id.to_string();
    if frame.is_listed(&view.summary.agency, &view.summary.id) {
        let href = frame.url(PATH, [("dataset", &*dataset)]);
        return html! { p.actions { a.button.second href=(href) { (frame.text(listings::ATTACH_OR_MAP)) } } };
    }
    html! {
        p.actions {
            a.button.second href=(frame.url(PATH, [("dataset", &*dataset)])) { (frame.text(msg::UPDATE_DATA)) }
            a.button.second href=(frame.url("/share/dataset", [("of", &*dataset)])) { (frame.text(msg::EDIT_DESCRIPTION)) }
        }
        details.offer {
            summary { (frame.text(msg::SHARE_FILE)) }
            (chooser(frame, secret, Chosen::Dataset(&dataset), false))
        }
    }
}

/// The file that a dataset's page asks about.
#[derive(Clone, Copy)]
struct UnderReview<'a> {
    file: &'a WaitingFile,
    following: &'a Following,
    /// A notice that is shown if the replaced file has a job.
    job_notice: Option<Words>,
}

/// Shows a dataset's page for staff, with its files, jobs, contracts and use.
pub(super) async fn page(app: App, signed: SignedIn) -> PageResult {
    let (dataset, done) = (signed.param("dataset"), signed.param("done"));
    let waiting = review::find(&app, &signed, Chosen::Dataset(&dataset));
    let following =
        Following::load(&app, &signed, Chosen::Dataset(&dataset), waiting.as_ref()).await?;
    let publisher = app.publisher.clone();
    let node = app.clone();
    let node_jobs = app.jobs().ok();
    let all_jobs = node_jobs.as_ref().map(|jobs| jobs.list().jobs).unwrap_or_default();
    let make = move |index: &Index, ui: &AdminUi<'_>| {
        let view = index.dataset(&dataset.parse::<DatasetName>()?)?;
        if ui.frame.is_listed(&view.summary.agency, &view.summary.id) {
            return super::organisations::dataset_page(index, ui, &view, &done);
        }
        let is_from_source = publisher.shares().keeper(&view.summary.id).is_some();
        let membership = Membership::load(index, &view, is_from_source)?;
        let waiting = waiting.as_ref().map(|file| {
            let replaced = file.upload().and(file.placement.replaced());
            let job_notice = replaced.and_then(|name| {
                updating::job_notice(node_jobs.as_ref(), file, view.summary.id, &name)
            });
            UnderReview { file, following: &following, job_notice }
        });
        let editions = held::of_dataset(ui, &publisher, &view)?;
        let (rule_alerts, rule_links) = series_rules::of_dataset(&node, ui, &view)?;
        let id = view.summary.id;
        let used = index.used(&view.summary.agency, Some(&id), Day::of(now()))?;
        let main = html! {
            (heading(ui, &view))
            @if waiting.is_none() { (super::multi_file::summary(&node, ui, &view)?) }
            (shown(ui, (&view, &membership, &editions), &done, waiting, &rule_alerts, &publisher))
            @if waiting.is_none() {
                (jobs::of_dataset(ui, &all_jobs, id))
                (editions.guard)
                (rule_links)
                (membership.section(ui))
                h2 { (ui.text(crate::i18n::uses::TITLE)) }
                @if used.uses.total() == 0 { p { (ui.text(msg::NOT_USED)) } }
                @else { p { (usage_link(ui.frame, used, ("dataset", &id.to_string()))) } }
            }
        };
        Ok(ui.around(ui.frame.title(&view.summary.title).0, "/share/datasets", &main))
    };
    Ok(signed.show(app, make).await)
}

fn heading(ui: &AdminUi<'_>, view: &DatasetView) -> Markup {
    let (title, lang) = ui.frame.title(&view.summary.title);
    let id = view.summary.id.to_string();
    html! {
        h1 lang=[lang] { (title) }
        p.actions {
            a.button.second href=(ui.path_with("/share/dataset", [("of", &*id)])) { (ui.text(msg::EDIT_DESCRIPTION)) }
            a.button.second href=(ui.path(&format!("/dataset/{id}"))) { (ui.text(msg::AS_VISITOR)) }
            a.button.second href=(ui.path_with("/share/withdraw", [("id", &*id)])) { (ui.text(admin::WITHDRAW)) }
        }
    }
}

fn shown(
    ui: &AdminUi<'_>,
    (view, membership, editions): (&DatasetView, &Membership, &held::Sections),
    done: &str,
    waiting: Option<UnderReview<'_>>,
    rule_alerts: &Markup,
    publisher: &Publisher,
) -> Markup {
    let id = view.summary.id.to_string();
    let address = ui.path(&format!("/dataset/{id}"));
    let notice = match done {
        "shared" | "corrected" => Some(msg::IS_SHARED),
        "same" => Some(msg::IS_SAME),
        "accepted" => Some(correct::IS_ACCEPTED),
        "taken-back" => Some(msg::IS_TAKEN_BACK),
        "edition-deleted" => Some(msg::EDITION_DELETED),
        "given-up" => Some(msg::IS_GIVEN_UP),
        "current" => Some(held::IS_CURRENT),
        "tables" => Some(super::multi_file::SAVED),
        "guard" => Some(held::GUARD_SAVED),
        "joined" => Some(joining::IS_JOINED),
        "left" => Some(joining::HAS_LEFT),
        _ => None,
    };
    html! {
    @if let Some(notice) = notice {
        p.done role="status" { "✓ " (ui.text(notice)) " " a href=(address) { (ui.text(admin::VIEW)) } }
    }
    @if matches!(done, "shared" | "corrected" | "accepted" | "joined") {
        @for one in &membership.followed { p { (combined_link(ui, one)) } }
    }
    @if matches!(done, "taken-back" | "edition-deleted") {
        p { a href={ (ui.path(super::replicas::PATH)) "#removals" } { (ui.text(replicas::FOLLOW_REMOVAL)) } }
    }
    (removal::notices(ui, publisher, view, done))
    @if done == "corrected" { (removal::offer_after_correction(ui, view)) }
    @for file in &view.files {
        @for edition in earlier_with_findings(publisher.files(), file) {
            div.errors role="alert" {
                p { strong { (file.name) } ": " (ui.text(msg::EARLIER_HAS_FINDINGS)) }
                (take_back_form(ui, &id, file, Some(edition)))
            }
        }
    }
    @if let Some(file) = waiting { (decide(ui, (&id, &view.files), file, done)) }
    @else { (rule_alerts) (editions.pending) }
    section {
        h2 { (ui.text(msg::UPDATE_DATA)) }
        (chooser(ui.frame, ui.csrf_token, Chosen::Dataset(&id), done == "none"))
    }
    (list(ui, view))
    }
}

/// Lists a dataset's files, with the buttons that review and remove them.
pub(super) fn list(ui: &AdminUi<'_>, view: &DatasetView) -> Markup {
    let id = view.summary.id.to_string();
    html! {
        h2 { (ui.text(general::FILES)) }
        @if view.files.is_empty() { p { (ui.text(msg::NO_FILES)) } } @else {
            ul.own { @for file in &view.files { li {
                div {
                    a href=(files::address(view, file)) { (file.name) }
                    @if let Some(table) = file.newest().and_then(|edition| edition.tables.first()) {
                        div.quiet { (rows(ui.frame, table.rows)) }
                    }
                }
                (review_form(ui, &id, file))
                (super::editions::earlier(ui, view, file))
                details {
                    summary { (ui.text(msg::TAKE_BACK)) span.hidden { " " (file.name) } }
                    p { (ui.text(msg::TAKE_BACK_TEXT)) }
                    (take_back_form(ui, &id, file, None))
                }
                (removal::editions(ui, view, file))
                (removal::personal_data(ui, &id, &file.name))
            } } }
        }
    }
}

/// The button that starts the review of a shared file, if it has a table.
fn review_form(ui: &AdminUi<'_>, dataset: &str, file: &DataFile) -> Markup {
    html! {
        @if file.newest().is_some_and(|edition| !edition.tables.is_empty()) {
            (ui.form(review::PATH, &[("dataset", &dataset), ("name", &file.name)], &html! {
                button.button.second type="submit" name="do" value="begin" {
                    (ui.text(correct::REVIEW)) span.hidden { " " (file.name) }
                }
            }))
        }
    }
}

/// The button that deletes a file, or one edition of it.
fn take_back_form(
    ui: &AdminUi<'_>,
    dataset: &str,
    file: &DataFile,
    edition: Option<FileId>,
) -> Markup {
    let label = if edition.is_some() { msg::DELETE_EDITION } else { msg::TAKE_BACK_FOR_GOOD };
    let content = html! {
        @if let Some(edition) = edition { input type="hidden" name="edition" value=(edition); }
        (ui.button(label, &file.name))
    };
    ui.form("/share/files/take-back", &[("dataset", &dataset), ("name", &file.name)], &content)
}

/// Lists datasets with their uploaded files under a lead sentence; nothing if there are none.
pub(super) fn by_dataset(ui: &AdminUi<'_>, lead: Words, datasets: &[DatasetFiles]) -> Markup {
    html! {
        @if !datasets.is_empty() {
            p.warning { (ui.text(lead)) }
            ul { @for dataset in datasets { li {
                a href=(ui.path(&format!("/dataset/{}", dataset.id))) { (dataset.title) }
                ": " (dataset.files.join(", "))
            } } }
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

/// Shows a file as the public will see it, with the buttons that accept, correct or discard it.
/// `dataset` has the dataset's id and its shared files. Reads the disk.
fn decide(
    ui: &AdminUi<'_>,
    dataset: (&str, &[DataFile]),
    UnderReview { file, following, job_notice }: UnderReview<'_>,
    done: &str,
) -> Markup {
    let (target, is_decided) = (Chosen::Dataset(dataset.0), file.placement != Placement::Undecided);
    let (state, accept, discard) = match file.upload() {
        None => (correct::IS_SHARED, correct::ACCEPT, admin::CANCEL),
        Some(_) if file.schemas.is_empty() => (msg::NOT_YET, msg::SHARE_IT, msg::GIVE_UP),
        Some(_) => (msg::NOT_YET, correct::ACCEPT_AND_SHARE, msg::GIVE_UP),
    };
    let can_accept = is_decided && !file.is_misfit();
    html! {
        section.preview #waiting tabindex="-1" {
            p { strong { (ui.text(state)) } }
            @if done == "look-again" { p.errors role="alert" { (ui.text(correct::LOOK_AGAIN)) } }
            (placement::question(ui, dataset, file, done == "unanswered"))
            @if let Some(notice) = job_notice { p { strong { (ui.text(notice)) } } }
            p { (ui.text(msg::WILL_BE_SEEN)) }
            (review::result(ui, target, file, file.table().as_ref()))
            (review::misfit(ui, target, file))
            (review::candidates(ui, target, file))
            (following.panel(ui, target, None))
            form method="post" action=(ui.path("/share/files/share")) {
                (review::hidden_fields(ui, target, file))
                @if can_accept { (review::consent(ui, file, done == "unsaid")) }
                p.buttons {
                    @if can_accept { button.button type="submit" { (ui.text(accept)) } }
                    @if is_decided { (review::correct_link(ui, target, file)) }
                    button.button.second type="submit" name="do" value="give-up" { (ui.text(discard)) }
                }
            }
        }
    }
}

/// Receives and parses an upload, and redirects to its review.
pub(super) async fn send(app: App, request: Request) -> PageResult {
    let length = upload::number(request.headers(), CONTENT_LENGTH).unwrap_or_default();
    let (signed, mut form) = begin_upload(&app, request).await?;
    let language = signed.language();
    let (is_draft, id) = match form.next_field().await {
        Ok(Some(field)) if matches!(field.name(), Some("dataset" | "draft")) => {
            (field.name() == Some("draft"), field.text().await.unwrap_or_default())
        }
        _ => return Err(csrf_failure(language)),
    };
    let Ok(Some(field)) = form.next_field().await else { return Err(csrf_failure(language)) };
    let name = field.file_name().unwrap_or_default().to_owned();
    let specification = signed.param("specification");
    if name.is_empty() {
        return match (is_draft, id.as_str()) {
            _ if !specification.is_empty() => redirect(
                language,
                super::suggestions::START_PATH,
                [("id", &*specification), ("done", "none")],
                "file",
            ),
            (true, "") => redirect(language, "/share", [("done", "none")], "file"),
            (true, id) => {
                redirect(language, "/share/dataset", [("draft", id), ("open", "file")], "file")
            }
            (false, id) => redirect(language, PATH, [("dataset", id), ("done", "none")], "file"),
        };
    }
    let media_type = field.content_type().map(str::to_owned);
    let declared = length.saturating_sub(FORM_OVERHEAD_BYTES);
    let received = match upload::write(app.publisher.files(), field, declared).await {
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
    let target = if is_draft { Chosen::Draft(&id) } else { Chosen::Dataset(&id) };
    let (dataset, placement) = destination(&app, target, &name, language).await?;
    let kind = (name.as_str(), Arrival { media_type, ..Arrival::default() });
    let read = WaitingFile::from_upload(&app.publisher, received, kind, dataset, placement);
    let file = following(&app, Box::pin(read).await?, &specification).await?;
    show_review(&app, &signed, target, file).await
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
    target: Chosen<'_>,
    file: &WaitingFile,
) -> Result<Step, ApiError> {
    let (field, id) = target.pair();
    let mut query = vec![(field, id.to_owned())];
    let path = match (index.specifications_claiming(file.joins.as_slice())?.first(), target) {
        (Some(specification), _) => {
            query.push(("specification", specification.id.to_string()));
            super::joining::page::PATH
        }
        (None, Chosen::Dataset(_)) => PATH,
        (None, Chosen::Draft(_)) => "/share/dataset",
    };
    Ok((path, query))
}

/// Begins the review of a new file, and redirects to it.
pub(super) async fn show_review(
    app: &App,
    signed: &SignedIn,
    target: Chosen<'_>,
    file: WaitingFile,
) -> PageResult {
    let (dataset, draft) = match target {
        Chosen::Draft(id) => (String::new(), begin_with(app, signed, id, file.clone()).await?),
        Chosen::Dataset(id) => {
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
    let is_unplaced = matches!(target, Chosen::Draft(""));
    let step = next_step(app, Chosen::from_fields(&dataset, &draft), &file, is_unplaced).await?;
    redirect_to(signed.language(), &step)
}

/// Returns the question whether an unplaced file is an update, if it resembles a published one, and
/// otherwise its first step.
pub(super) async fn next_step(
    app: &App,
    target: Chosen<'_>,
    file: &WaitingFile,
    is_unplaced: bool,
) -> Result<Step, ApiError> {
    let may_update = is_unplaced && !file.job().is_some_and(NewJob::is_every_file);
    let is_draft = matches!(target, Chosen::Draft(_));
    let id = target.pair().1.to_owned();
    let app = app.clone();
    let file = file.clone();
    run_blocking(move || {
        let about = &file.read.contents.about;
        if may_update
            && !app.index.similar_files(&file.listed(), about, app.publisher.files())?.is_empty()
        {
            return Ok((updating::PATH, vec![("draft", id)]));
        }
        first_step(
            &app.index,
            if is_draft { Chosen::Draft(&id) } else { Chosen::Dataset(&id) },
            &file,
        )
    })
    .await
}

pub(super) fn redirect_to(language: Language, (path, query): &Step) -> PageResult {
    let query = query.iter().map(|(name, value)| (*name, value.as_str()));
    redirect(language, path, query, if *path == PATH { "waiting" } else { "" })
}

/// Returns the published dataset that an upload is for, and whether it adds or replaces a file.
pub(super) async fn destination(
    app: &App,
    target: Chosen<'_>,
    name: &str,
    language: Language,
) -> PageResult<(Option<EntityId>, Placement)> {
    let Chosen::Dataset(dataset) = target else { return Ok((None, Placement::Adds(None))) };
    let (id, index) = (own_dataset(app, dataset, language).await?, app.index.clone());
    let files = run_blocking(move || Ok(index.public_files(&index.own(), &id)?)).await?;
    Ok((Some(id), Placement::of_upload(name, &files)))
}

/// Makes a file the one under review for a published dataset, in place of any other.
pub(super) fn begin_review(app: &App, signed: &SignedIn, dataset: &str, file: &WaitingFile) {
    let waiting = (dataset.to_owned(), file.clone());
    let before = app.with_workspace(&signed.key, |workspace| {
        let before = workspace.end_review(dataset);
        workspace.files.insert(0, waiting);
        workspace.files.truncate(REVIEWS_MAX);
        before
    });
    forget_other(app, before.flatten().as_ref(), file);
}

/// Deletes the upload of a file that has been replaced by another.
fn forget_other(app: &App, before: Option<&WaitingFile>, now: &WaitingFile) {
    if let Some(other) = before.and_then(WaitingFile::upload).filter(|it| Some(*it) != now.upload())
    {
        app.publisher.uploads().forget(other);
    }
}

/// Attaches a file to a draft, or to a new one that is pre-filled from the file, and returns the
/// draft's id.
async fn begin_with(
    app: &App,
    signed: &SignedIn,
    id: &str,
    mut file: WaitingFile,
) -> PageResult<String> {
    let language = signed.language();
    let saved = if let Some(mut saved) = find_draft(app, signed, id) {
        if let Some(first) = &saved.file {
            follow_other_file(
                &mut saved.draft,
                &first.read.contents.about,
                &file.read.contents.about,
            );
        }
        forget_other(app, saved.file.as_ref(), &file);
        unpublished::finish(app, saved.file.as_ref().and_then(WaitingFile::upload)).await?;
        file.joins = file.joins.or_else(|| saved.file.as_ref()?.joins.clone());
        SavedDraft { file: Some(file), ..saved }
    } else {
        let (index, site) = (app.index.clone(), app.current_site());
        run_blocking(move || SavedDraft::from_file(&index, &site, file, language)).await?
    };
    save_draft(app, signed, saved)?.ok_or_else(|| gone(language))
}

/// The page for a file that is no longer under review.
pub(super) fn gone(language: Language) -> Rejection {
    reject_with(language, StatusCode::NOT_FOUND, msg::FILE_GONE, msg::FILE_GONE_TEXT)
}

/// Accepts the file under review, or discards it.
pub(super) async fn share(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let (language, dataset) = (signed.language(), fields.one("dataset"));
    let target = Chosen::Dataset(dataset);
    let Some(file) = review::find(&app, &signed, target) else { return Err(gone(language)) };
    signed.about.file(file.name());
    let back =
        |done, place| redirect(language, PATH, [("dataset", dataset), ("done", done)], place);
    let finish = |done| {
        app.with_workspace(&signed.key, |workspace| workspace.end_review(dataset));
        back(done, "")
    };
    if fields.one("do") == "give-up" {
        let Some(upload) = file.upload() else { return finish("") };
        app.publisher.uploads().forget(upload);
        unpublished::finish(&app, Some(upload)).await?;
        return finish("given-up");
    }
    let id = own_dataset(&app, dataset, language).await?;
    if file.placement == Placement::Undecided {
        return back("unanswered", "waiting");
    } else if file.is_misfit() {
        return back("misfit", "misfit");
    } else if !review::is_current(&file, fields.one("shown")) {
        return back("look-again", "waiting");
    }
    let anyway = fields.one("anyway") == "yes";
    let accepted = Box::pin(file.accept(&app.publisher, anyway, language)).await;
    let plan = match accepted.map_err(|error| review_failed(error, language))? {
        Acceptance::Ready(plan) => plan,
        Acceptance::Changed(changed) => {
            review::store(&app, &signed, target, *changed);
            return back("look-again", "waiting");
        }
    };
    if plan.verdict().is_err() {
        return back("unsaid", "anyway");
    }
    let node = app.clone();
    let job = file.planned_job();
    let former = file.placement.replaced();
    let upload = file.upload().cloned();
    if let Some((job, _)) = &job {
        app.jobs()?.check_in_place_of(job, Some(id), former.as_deref())?;
    }
    let deletes_text = plan.file.difference.as_ref().is_some_and(removal::deletes_text);
    // Publishing continues even if the client disconnects.
    let publish = async move {
        let report = node.publisher.commit(*plan).await?;
        jobs::connect::schedule(&node, job, id, former).await?;
        unpublished::finish(&node, upload.as_ref()).await.map(|()| report)
    };
    match run_to_completion(publish).await? {
        report if report.is_new && deletes_text => finish("corrected"),
        report if report.is_new || report.more.repaired => finish("shared"),
        _ if file.schemas.is_empty() => finish("same"),
        _ => finish("accepted"),
    }
}

/// Returns the page for an error in reading the file under review, whose upload may have expired.
pub(super) fn review_failed(error: PublishError, language: Language) -> Rejection {
    match error {
        PublishError::Upload(UploadError::NotFound) => gone(language),
        error => error.into(),
    }
}
