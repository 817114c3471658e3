//! The form for a new job, whose first run ends in the review that uploads get.
//!
//! Invariant: the job is added only when its first file is published.

use axum::http::{HeaderValue, StatusCode};
use dela_core::jobs::{Fetched, JobError, RunHandle, suggested_name};
use dela_core::publish::grouping;
use dela_http::App;
use dela_http::error::ApiError;
use dela_protocol::api::NewJob;
use dela_protocol::id::EntityId;
use maud::{Html, html};
use tokio::sync::watch;

use super::{
    WAIT, error_notice, form_controls, job_from_form, progress, query_field, schedule_fields,
};
use crate::admin::auth::{Fields, SignedIn, Submitted};
use crate::admin::field::Input;
use crate::admin::files::{UploadTarget, destination, following, gone, show_review};
use crate::admin::layout::redirect;
use crate::admin::waiting::{Arrival, Placement, WaitingFile};
use crate::admin::{AdminUi, Workspaces as _};
use crate::i18n::jobs as msg;
use crate::page::{PageResult, with_status};

pub(in crate::admin) const PATH: &str = "/share/jobs/new";
pub(super) const WAIT_PATH: &str = "/share/jobs/fetching";

/// A run for review. It is cancelled when its last clone is dropped.
#[derive(Debug, Clone)]
pub(in crate::admin) struct FirstRun {
    form: Fields,
    handle: RunHandle,
    result: watch::Receiver<Option<Result<WaitingFile, JobError>>>,
}

fn target(form: &Fields) -> UploadTarget<'_> {
    UploadTarget::from_fields(form.value("dataset"), form.value("draft"))
}

pub(super) async fn page(app: App, signed: SignedIn) -> PageResult {
    let form = Fields::from_query(&signed.request.query);
    show_form(app, signed, form, None).await
}

async fn show_form(
    app: App,
    signed: SignedIn,
    fields: Fields,
    error: Option<JobError>,
) -> PageResult {
    let sources = app.jobs().map_or_default(|jobs| jobs.sources());
    let status = if error.is_some() { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK };
    let page = signed.show(app, move |_, ui| Ok(form(ui, &sources, &fields, error.as_ref())));
    Ok(with_status(page.await, status))
}

fn form(ui: &AdminUi<'_>, sources: &[String], fields: &Fields, error: Option<&JobError>) -> Html {
    let job = job_from_form(fields);
    let (field, id) = target(fields).pair();
    let chosen_source =
        fields.sent("source").or(sources.first().map(String::as_str)).unwrap_or_default();
    let specification = fields.value("specification");

    let source_label = |source: &str| match source.split_once(':') {
        Some(("database", source_label)) => format!("{}: {source_label}", ui.text(msg::DATABASE)),
        Some(("folder", source_label)) => format!("{}: {source_label}", ui.text(msg::FOLDER)),
        Some((_, source_label)) => format!("{}: {source_label}", ui.text(msg::COMMAND)),
        None => ui.text(msg::URL).to_owned(),
    };
    let from_field = |label, hint| {
        form_controls(ui).input(Input::new("from", label, &job.from).hint(hint).required())
    };

    // A URL that is not meant for a certain dataset may lead to a whole catalogue.
    let is_unplaced = chosen_source.is_empty() && id.is_empty() && specification.is_empty();
    let action = if is_unplaced { super::address::PATH } else { PATH };

    let main = html! {
        h1 { (ui.text(msg::CONNECT)) }
        p { (ui.text(msg::LEAD)) }
        (error_notice(ui, error))
        @if sources.is_empty() { p.quiet { (ui.text(msg::NO_SOURCES)) } } @else {
            nav.buttons aria-label=(ui.text(msg::SOURCE)) {
                @for source in sources.iter().map(String::as_str).chain([""]) {
                    a.button.second[source != chosen_source] aria-current=[(source == chosen_source).then_some("true")]
                        href=(ui.path_with(PATH, [(field, id), ("source", source), ("specification", specification)])) { (source_label(source)) }
                }
            }
        }
        (ui.form(action, &[(field, &id), ("source", &chosen_source), ("specification", &specification)], &html! {
            @if chosen_source.is_empty() { (from_field(msg::URL, msg::URL_HINT)) }
            @if chosen_source.starts_with("folder:") { (from_field(msg::PATTERN, msg::PATTERN_HINT)) (which_files(ui, fields)) }
            @if chosen_source.starts_with("database:") { (query_field(ui, &job)) }
            (form_controls(ui).input(Input::new("file", msg::FILE, &job.file)))
            (schedule_fields(ui, &job))
            (ui.submit_or_cancel(msg::FETCH, "/share"))
        }))
    };
    ui.in_layout(ui.text(msg::CONNECT), super::PATH, &main)
}

fn which_files(ui: &AdminUi<'_>, fields: &Fields) -> Html {
    let options = [
        ("newest", msg::NEWEST_FILE, Some(msg::NEWEST_FILE_HINT)),
        ("table", msg::ONE_TABLE, Some(msg::ONE_TABLE_HINT)),
        ("all", msg::EVERY_FILE, Some(msg::EVERY_FILE_HINT)),
    ];
    form_controls(ui).radios(
        "files",
        msg::WHICH_FILES,
        None,
        fields.sent("files").unwrap_or("newest"),
        &options,
    )
}

/// Starts the first run.
pub(super) async fn begin(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let jobs = app.jobs()?;
    let publisher = app.publisher.clone();
    let mut job = job_from_form(&fields);
    job.from = match fields.value("source") {
        "" => job.from,
        folder if folder.starts_with("folder:") => format!("{folder}/{}", job.from),
        named => named.to_owned(),
    };

    let is_job_one_table = fields.value("files") == "table";
    if is_job_one_table || fields.value("files") == "all" {
        NewJob::EVERY_FILE.clone_into(&mut job.file);
    } else if job.file.is_empty() {
        job.file = suggested_name(&job);
    }

    signed.about.file(job.label());
    let (dataset, placement) =
        destination(&app, target(&fields), &job.file, signed.language()).await?;
    if let Err(error) = jobs.check_in_place_of(&job, dataset, placement.replaced().as_deref()) {
        return show_form(app, signed, fields, Some(error)).await;
    }

    // The run continues in the background. The waiting page finds its result in the session.
    let (sender, result) = watch::channel(None);
    let handle = jobs.handle();
    let run = FirstRun { form: fields, handle: handle.clone(), result };
    let stop = handle.stop.clone();
    app.with_workspace(&signed.key, |workspace| workspace.first_run = Some(run));

    let index = app.index.clone();
    let fetch_for_review = async move {
        let Fetched { received, declared, is_paged, name, .. } =
            jobs.preview(job.clone(), handle).await?;
        let name = match name {
            Some(name) if job.is_every_file() => name,
            _ => job.file.clone(),
        };
        let placement = if job.is_every_file() {
            Placement::by_name(index, dataset, &name).await?
        } else {
            placement
        };
        let arrival = Arrival {
            declared,
            is_paged,
            job: Some(job.clone()),
            is_job_one_table,
            ..Arrival::default()
        };
        Ok(WaitingFile::from_upload(&publisher, received, (&name, arrival), dataset, placement)
            .await?)
    };

    // The run also ends when the session drops it, because nobody can then read its result.
    tokio::spawn(async move {
        tokio::select! {
            result = stop.run_until_cancelled(Box::pin(fetch_for_review)) => drop(sender.send(result)),
            () = sender.closed() => {}
        }
    });
    redirect(signed.language(), WAIT_PATH, [])
}

/// Shows the progress of the first run, and then leads to its review or back to the form.
pub(super) async fn wait(app: App, signed: SignedIn) -> PageResult {
    let first_run = app.with_workspace(&signed.key, |workspace| workspace.first_run.clone());
    let mut run = first_run.flatten().ok_or_else(|| gone(signed.language()))?;

    tokio::time::timeout(WAIT, run.result.changed()).await.ok();
    let result = run.result.borrow().clone();
    match result {
        Some(Ok(file)) => {
            app.with_workspace(&signed.key, |workspace| workspace.first_run = None);
            let file = following(&app, file, run.form.value("specification")).await?;
            show_review(&app, &signed, target(&run.form), file).await
        }
        Some(Err(error)) => show_form(app, signed, run.form, Some(error)).await,
        None => {
            let render = move |_: &_, ui: &AdminUi<'_>| {
                let main = html! { h1 #fetching { (ui.text(msg::FETCHING)) } (progress(ui, &run.handle.progress())) };
                Ok(ui.in_layout(ui.text(msg::FETCHING), super::PATH, &main))
            };
            let mut page = signed.show(app, render).await;
            page.headers_mut().insert("refresh", HeaderValue::from_static("1"));
            Ok(page)
        }
    }
}

/// Adds the job of a file that has just been published, in place of that of the file
/// `replaced_file`.
pub(in crate::admin) async fn schedule(
    app: &App,
    job: Option<(NewJob, bool)>,
    dataset: EntityId,
    replaced_file: Option<String>,
) -> Result<(), ApiError> {
    if let Some((job, is_one_table)) = job {
        if is_one_table {
            grouping::add_job(
                &app.publisher,
                dataset,
                &job,
                dela_protocol::api::TableChange::default(),
            )
            .await?;
        }
        app.jobs()?.add_in_place_of(job, dataset, true, replaced_file).await?;
    }
    Ok(())
}
