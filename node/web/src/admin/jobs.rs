//! The admin pages for jobs: the list, and one job with its log and settings.

use core::time::Duration;

use axum::Router;
use axum::http::StatusCode;
use axum::routing::{get, post};
use dela_core::jobs::{JobError, Reason};
use dela_http::App;
use dela_protocol::api::{
    Job, JobChange, JobFile, JobLog, JobOutcome, JobProgress, JobRun, JobState, NewJob,
};
use dela_protocol::id::EntityId;
use maud::{Html, html};

use super::auth::{self, SignedIn, Submitted, run_blocking};
use super::field::{Fields, Input};
use super::findings::technical;
use super::health::problems::plain;
use super::layout::redirect;
use super::{AdminUi, held};
use crate::components::layout::Frame;
use crate::components::time::{day, moment};
use crate::i18n::language::Localised as _;
use crate::i18n::{general, jobs as msg};
use crate::page::{PageResult, with_status};
use crate::public::dataset::files::rows;
use crate::public::dataset::size;

pub(super) mod address;
pub(super) mod connect;

pub(super) const PATH: &str = "/share/jobs";
const RUN_PATH: &str = "/share/jobs/run";
const CHANGE_PATH: &str = "/share/jobs/change";
const REMOVE_PATH: &str = "/share/jobs/remove";

/// The jobs on one page, which keeps it below 100 kB.
const LISTED: usize = 40;

/// The interval of a job that states none.
const DAILY_MINUTES: u32 = 1_440;

/// How long a request waits for a run before the page shows its progress.
const WAIT: Duration = Duration::from_secs(3);

pub(super) fn routes() -> Router<App> {
    Router::new()
        .route(PATH, get(page))
        .route(connect::PATH, get(connect::page).post(connect::begin))
        .route(connect::WAIT_PATH, get(connect::wait))
        .route(RUN_PATH, post(run))
        .route(CHANGE_PATH, post(change))
        .route(REMOVE_PATH, post(remove))
}

async fn page(app: App, signed: SignedIn) -> PageResult {
    let jobs = app.jobs()?;
    let id = signed.param("id");
    let first: usize = signed.param("from").parse().unwrap_or_default();
    let render = move |_: &_, ui: &AdminUi<'_>| {
        Ok(if id.is_empty() {
            jobs_page(ui, &jobs.list().jobs, first)
        } else {
            job_page(ui, &jobs.get(&id)?, &jobs.log(&id)?, None)
        })
    };
    Ok(signed.show(app, render).await)
}

fn jobs_page(ui: &AdminUi<'_>, jobs: &[Job], first: usize) -> Html {
    let next = first.saturating_add(LISTED);
    let main = html! {
        h1 { (ui.text(super::places::FETCHING)) }
        @if ui.may_open(connect::PATH) {
            p.buttons { a.button href=(ui.path(super::entrance::PATH)) { (ui.text(general::NEW_DATASET)) } }
        }
        h2 { (ui.text(msg::NAME)) }
        p { (ui.text(msg::TEXT)) }
        @if jobs.is_empty() { p { (ui.text(msg::NONE)) } } @else {
            ul.own { @for job in jobs.iter().skip(first).take(LISTED) { (job_row(ui, job)) } }
        }
        @if jobs.len() > next {
            p { a href=(ui.path_with(PATH, [("from", &*next.to_string())])) { (ui.text(msg::MORE)) } }
        }
    };
    ui.in_layout(ui.text(msg::NAME), PATH, &main)
}

fn job_row(ui: &AdminUi<'_>, job: &Job) -> Html {
    html! { li {
        div { (summary(ui, job)) }
        (ui.link_button(&ui.path_with(PATH, [("id", &*job.id)]), msg::OPEN, &job.label()))
    } }
}

/// Lists the jobs of one dataset, if it has any.
pub(super) fn of_dataset(ui: &AdminUi<'_>, all: &[Job], dataset: EntityId) -> Html {
    let dataset = dataset.to_string();
    let own: Vec<_> = all.iter().filter(|job| job.definition.dataset == dataset).collect();
    html! {
        @if !own.is_empty() {
            h2 { (ui.text(msg::NAME)) }
            ul.own { @for job in own { (job_row(ui, job)) } }
        }
    }
}

fn summary(ui: &AdminUi<'_>, job: &Job) -> Html {
    let dataset = &job.definition.dataset;
    let file = job.label();
    html! {
        a href=(ui.path(&format!("/dataset/{dataset}"))) { (job.title) } ": " (file)
        div {
            strong.bad[job.is(JobState::Idle(JobOutcome::Failed))] { (ui.text(msg::state(job.known_state()))) }
            span.quiet {
                " · " (interval(ui.frame, &job.definition))
                @if let Some(at) = job.changed_at { " · " (ui.text(msg::NEW_DATA)) " " (day(at)) }
                @if let Some(at) = job.next_at { " · " (ui.text(msg::NEXT)) " " (moment(at)) }
            }
        }
        @if let Some(so_far) = &job.progress { (progress(ui, so_far)) }
        @else if job.is(JobState::Removed) { (failure(ui, Reason::Removed, None)) }
        @else if job.is(JobState::Idle(JobOutcome::Held)) && ui.may_open(held::PATH) {
            p { a href=(ui.path(held::PATH)) { (ui.text(held::NAME)) } }
        } @else if let Some(JobRun { reason: Some(code), message, .. }) = &job.last_run {
            (failure(ui, Reason::from_code(code).unwrap_or(Reason::Node), message.as_deref()))
        }
    }
}

fn file_state(ui: &AdminUi<'_>, file: &JobFile) -> Html {
    let state = file.known_state();
    html! {
        (file.name) ": " (ui.text(msg::state(state)))
        @if state == Some(JobState::Removed) { (failure(ui, Reason::LeftOut, None)) }
        @else if let Some(run) = &file.last_run {
            @if let Some(reason) = Reason::of_run(run) { (failure(ui, reason, run.message.as_deref())) }
        }
    }
}

fn progress(ui: &AdminUi<'_>, so_far: &JobProgress) -> Html {
    html! {
        p role="status" {
            progress aria-label=(ui.text(msg::FETCHING)) max=[so_far.rows_total]
                value=[so_far.rows_total.map(|_| so_far.rows)] {} " "
            @if so_far.rows > 0 { (rows(ui.frame, so_far.rows)) " " }
            (size(ui.language(), &so_far.bytes.to_string()).unwrap_or_default())
        }
    }
}

fn failure(ui: &AdminUi<'_>, reason: Reason, message: Option<&str>) -> Html {
    html! {
        p { (plain(ui.text(reason.remedy()))) }
        @if let Some(message) = message { (technical::english(ui.language(), [message])) }
    }
}

fn error_notice(ui: &AdminUi<'_>, error: Option<&JobError>) -> Html {
    html! {
        @if let Some(error) = error {
            div.errors role="alert" {
                h2 { (ui.text(msg::FAILED)) }
                (failure(ui, error.reason, Some(&error.message)))
            }
        }
    }
}

fn interval(frame: &Frame, job: &NewJob) -> String {
    let minutes = job.every_minutes.unwrap_or(DAILY_MINUTES);
    let named = msg::INTERVALS.iter().find(|(value, _)| value.parse() == Ok(minutes));
    let other =
        || format!("{} {}", frame.language.number(minutes.into()), frame.text(msg::MINUTES));
    named.map_or_else(other, |(_, name)| frame.text(*name).to_owned())
}

/// States that publishing the file under review also adds its job.
pub(super) fn notice(frame: &Frame, job: &NewJob) -> Html {
    let text = if job.is_every_file() { msg::SCHEDULED_EVERY_FILE } else { msg::SCHEDULED };
    html! { p.notice role="note" { (frame.text(text)) " " (interval(frame, job).to_lowercase()) "." } }
}

fn form_controls(ui: &AdminUi<'_>) -> Fields<'static> {
    Fields { language: ui.language(), faults: &[], kept: &[] }
}

fn schedule_fields(ui: &AdminUi<'_>, job: &NewJob) -> Html {
    let every = job.every_minutes.unwrap_or(DAILY_MINUTES).to_string();
    let current = interval(ui.frame, job);
    let mut options = msg::INTERVALS.map(|(value, name)| (value, ui.text(name))).to_vec();
    // An interval that is not a standard choice is added, so that saving the form keeps it.
    if options.iter().all(|(value, _)| *value != every) {
        options.push((&every, &current));
    }
    html! {
        (form_controls(ui).select(Input::new("every", msg::EVERY, &every), &options))
        (form_controls(ui).input(Input::new("at", msg::AT, job.at.as_deref().unwrap_or_default()).hint(msg::AT_HINT)))
    }
}

fn query_field(ui: &AdminUi<'_>, job: &NewJob) -> Html {
    let line = Input::new("query", msg::QUERY, job.query.as_deref().unwrap_or_default());
    form_controls(ui).textarea(line.hint(msg::QUERY_HINT).required(), 5)
}

/// Reads a job's settings from a form. An empty field is left unset.
fn job_from_form(fields: &auth::Fields) -> NewJob {
    let text = |name| {
        Some(fields.value(name).trim().replace("\r\n", "\n")).filter(|value| !value.is_empty())
    };
    let mut job = NewJob::default();
    job.from = text("from").unwrap_or_default();
    job.file = text("file").unwrap_or_default();
    job.query = text("query");
    job.at = text("at");
    job.every_minutes = fields.value("every").parse().ok();
    job
}

/// Shows a job's page. `refused` has the settings that were just rejected, and the error.
fn job_page(
    ui: &AdminUi<'_>,
    job: &Job,
    log: &JobLog,
    refused: Option<&(NewJob, JobError)>,
) -> Html {
    let id = &job.id;
    let file = job.label();
    let settings = refused.map_or(&job.definition, |(typed, _)| typed);
    let is_removed = job.last_run.as_ref().and_then(Reason::of_run) == Some(Reason::Removed);
    let has_removed_file =
        job.files.iter().any(|file| file.known_state() == Some(JobState::Removed));
    let can_pause = job.next_at.is_some() && !is_removed;

    let main = html! {
        h1 { (file) }
        (error_notice(ui, refused.map(|(_, error)| error)))
        (summary(ui, job))
        @if job.is(JobState::Running) { p { a href=(ui.path_with(PATH, [("id", &**id)])) { (ui.text(msg::UPDATE)) } } }
        @if ui.may_open(CHANGE_PATH) {
            div.buttons {
                (ui.form(RUN_PATH, &[("id", id)], &ui.button(msg::RUN, &file)))
                (ui.form(CHANGE_PATH, &[("id", id), ("paused", &can_pause)],
                    &ui.button(if can_pause { msg::PAUSE } else { msg::RESUME }, &file)))
                @if can_pause && has_removed_file {
                    (ui.form(CHANGE_PATH, &[("id", id), ("paused", &false)], &ui.button(msg::RESUME, &file)))
                }
            }
            h2 { (ui.text(msg::SETTINGS)) }
            (ui.form(CHANGE_PATH, &[("id", id)], &html! {
                (form_controls(ui).input(Input::new("from", msg::SOURCE, &settings.from).required()))
                @if job.definition.query.is_some() || settings.from.starts_with("database:") { (query_field(ui, settings)) }
                (schedule_fields(ui, settings))
                (ui.submit_or_cancel(general::SAVE, PATH))
            }))
            details {
                summary { (ui.text(msg::REMOVE)) }
                p { (ui.text(msg::REMOVE_TEXT)) }
                (ui.form(REMOVE_PATH, &[("id", id)], &ui.button(msg::REMOVE, &file)))
            }
        }
        @if !job.files.is_empty() {
            h2 { (ui.text(msg::FILES)) }
            ul #files { @for file in &job.files { li { (file_state(ui, file)) } } }
        }
        @if !log.runs.is_empty() { (run_log(ui, log)) }
    };
    ui.in_layout(file, PATH, &main)
}

fn run_log(ui: &AdminUi<'_>, log: &JobLog) -> Html {
    html! {
        h2 { (ui.text(msg::LOG)) }
        ul {
            @for run in &log.runs {
                @let state = run.known_outcome().map(JobState::Idle);
                li {
                    (moment(run.started_at)) ": " (ui.text(msg::state(state)))
                    @if let Some(count) = run.rows { ", " (rows(ui.frame, count)) }
                    @if let Some(message) = &run.message {
                        (technical::english(ui.language(), [message.as_str()]))
                    }
                }
            }
        }
    }
}

async fn run(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let job = app.jobs()?.run_now(fields.value("id"), WAIT).await?;
    redirect(signed.language(), PATH, [("id", &*job.id)])
}

async fn change(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let jobs = app.jobs()?;
    let id = fields.value("id").to_owned();
    let typed = job_from_form(&fields);

    let mut change = JobChange::default();
    // The pause and resume buttons send only `paused`, and must not clear the other settings.
    change.is_paused = fields.value("paused").parse().ok();
    if change.is_paused.is_none() {
        let NewJob { from, query, every_minutes, at, .. } = typed.clone();
        change.from = Some(from);
        change.every_minutes = every_minutes;
        change.query = Some(query.unwrap_or_default());
        change.at = Some(at.unwrap_or_default());
    }

    let changed =
        run_blocking(move || Ok((jobs.change(&id, change), jobs.get(&id)?, jobs.log(&id)?)));
    match changed.await? {
        (Ok(job), ..) => redirect(signed.language(), PATH, [("id", &*job.id)]),
        (Err(error), job, log) => {
            let page =
                signed.show(app, move |_, ui| Ok(job_page(ui, &job, &log, Some(&(typed, error)))));
            Ok(with_status(page.await, StatusCode::UNPROCESSABLE_ENTITY))
        }
    }
}

async fn remove(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    run_blocking(move || Ok(app.jobs()?.remove(fields.value("id"))?)).await?;
    redirect(signed.language(), PATH, [])
}
