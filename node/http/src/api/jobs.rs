//! API endpoints for jobs. Reading needs a token too, because sources and queries are internal.

use core::time::Duration;

use axum::body::Body;
use axum::http::{HeaderMap, StatusCode};
use axum::{Extension, Json};
use dela_catalogue::language::Language;
use dela_core::jobs::{JobError, without_parameters};
use dela_core::publish::{
    EditionOptions, RedactionChange, Submitter, Verdict, grouping, in_language,
};
use dela_protocol::api::{Job, JobChange, JobList, JobLog, NewJob, Role};
use dela_protocol::id::EntityId;
use serde::Serialize;
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::multi_file::{JobPeriods, PartOf};
use super::redaction::{self, RedactParameter};
use super::schemas::{self, FilePreview};
use crate::app::App;
use crate::error::ApiResult;
use crate::middleware::auth::About;
use crate::request::openapi::LanguageParameter;
use crate::request::{JsonBody, NoParameters, Parameters, Segment, blocking, sent};

pub(crate) fn routes() -> OpenApiRouter<App> {
    OpenApiRouter::new()
        .routes(routes!(list_jobs, add_job))
        .routes(routes!(get_job, change_job, remove_job))
        .routes(routes!(preview_job))
        .routes(routes!(run_job))
        .routes(routes!(job_log))
}

/// List the jobs
#[utoipa::path(
    get,
    path = "/api/v1/jobs",
    tag = "publishing",
    security(("token" = ["read"])),
    responses((status = 200, body = JobList, description = "The jobs"))
)]
async fn list_jobs(app: App, headers: HeaderMap, _: NoParameters) -> ApiResult<Json<JobList>> {
    let jobs = app.jobs()?;
    let mut list = blocking(move || Ok::<_, JobError>(jobs.list())).await?;
    list.jobs = list.jobs.into_iter().map(|job| redacted_for_caller(&app, &headers, job)).collect();
    Ok(Json(list))
}

/// Hides the parameters of a job's URL from a caller who may not change the job.
fn redacted_for_caller(app: &App, headers: &HeaderMap, mut job: Job) -> Job {
    if app.access.authorise(headers, Role::Publish).is_err() {
        job.definition.from = without_parameters(&job.definition.from);
    }
    job
}

/// Names the job's file and source in the audit log.
fn audit_and_respond(audit: &About, job: Job) -> Json<Job> {
    audit.file(job.definition.label());
    audit.set_target(&job.definition.from);
    Json(job)
}

#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
struct RulesOf {
    /// The id of a job whose redaction rules and multi-file table this one gets, such as last year's
    rules_of: Option<String>,
}

/// The settings that a job takes over from another.
struct CopiedSettings {
    rules: RedactionChange,
    table: Option<String>,
}

impl RulesOf {
    async fn read(app: &App, parameters: &mut Parameters) -> ApiResult<Option<CopiedSettings>> {
        let parameter = Self { rules_of: parameters.one("rules_of")? };
        let Some(id) = parameter.rules_of else { return Ok(None) };
        let jobs = app.jobs()?;
        let original = blocking(move || jobs.get(&id)).await?.definition;

        let dataset = app.publisher.own_dataset(original.dataset.parse()?).await?;
        let table = grouping::table_of_job(&app.publisher, dataset, &original).await?;
        let scope = redaction::resolve_scope(app, dataset, Some(original.file)).await?;
        Ok(Some(CopiedSettings { rules: app.publisher.rules_like(dataset, scope).await?, table }))
    }
}

/// The result of a job's dry run.
#[derive(Debug, Serialize, ToSchema)]
struct JobPreview {
    /// Whether a run would publish the file. Otherwise it would be held, for the `warnings`.
    would_publish: bool,
    /// How the end of the rows was recognised, if they come from a URL.
    #[serde(skip_serializing_if = "Option::is_none")]
    ending: Option<String>,
    #[serde(flatten)]
    file: FilePreview,
}

/// Preview a job's file
///
/// Fetches the file as a run would, and returns its first rows and its findings. Nothing is stored or
/// published. For a job with every file of a folder, this is the newest file.
#[utoipa::path(
    post,
    path = "/api/v1/job-previews",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(RedactParameter, RulesOf, LanguageParameter),
    request_body = NewJob,
    responses((status = 200, body = JobPreview, description = "The preview"))
)]
async fn preview_job(
    app: App,
    Extension(audit): Extension<About>,
    mut parameters: Parameters,
    headers: HeaderMap,
    body: Body,
) -> ApiResult<Json<JobPreview>> {
    let language = parameters.language()?;
    let stated_rules = RedactParameter::read(&mut parameters)?;
    let copied = RulesOf::read(&app, &mut parameters).await?;
    let mut job: NewJob = sent(parameters, &headers, body).await?;
    audit.file(job.label());
    audit.set_target(&job.from);

    let dataset = app.publisher.own_dataset(job.dataset.parse()?).await?;
    let mut options = EditionOptions::new(Some(dataset), &job.file, Submitter::Job, language);
    options.redaction = stated_rules.or(copied.map(|copied| copied.rules));
    job.dataset = dataset.to_string();
    let (plan, ending) = Box::pin(app.jobs()?.dry_run(job, options)).await?;
    let ending = ending.map(|ending| in_language(&ending.description(), language));
    let would_publish = matches!(plan.verdict(), Ok(Verdict::Publish));
    let (plan, tables) = schemas::describe_tables(plan).await?;
    Ok(Json(JobPreview {
        would_publish,
        ending,
        file: FilePreview::for_review(plan, tables, language),
    }))
}

/// Add a job
///
/// Its first run starts at once, and publishes the file unless that has a finding.
#[utoipa::path(
    post,
    path = "/api/v1/jobs",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(PartOf, JobPeriods, RulesOf),
    request_body = NewJob,
    responses((status = 201, body = Job, description = "The job"))
)]
async fn add_job(
    app: App,
    Extension(audit): Extension<About>,
    mut parameters: Parameters,
    headers: HeaderMap,
    body: Body,
) -> ApiResult<(StatusCode, Json<Job>)> {
    let PartOf { mut part_of } = PartOf::read(&mut parameters)?;
    let JobPeriods { periods, snapshots } = JobPeriods::read(&mut parameters)?;
    let copied = RulesOf::read(&app, &mut parameters).await?;
    let new: NewJob = sent(parameters, &headers, body).await?;
    let dataset = app.publisher.own_dataset(new.dataset.parse()?).await?;

    // The rules and the table come first, because a stored job runs at once.
    if let Some(CopiedSettings { rules, table }) = copied {
        part_of = part_of.or(table);
        store_rules_for_job(&app, dataset, &new, rules).await?;
    }
    if part_of.is_some() || periods.is_some() || snapshots.is_some() {
        let mut change = dela_protocol::api::TableChange::default();
        change.table = part_of;
        change.periods = periods;
        change.snapshots = snapshots;
        // A job that would be refused must not leave a table behind. Signing the table again
        // changes nothing, so the request can be repeated.
        app.jobs()?.check_in_place_of(&new, Some(dataset), None)?;
        grouping::add_job(&app.publisher, dataset, &new, change).await?;
    }

    let is_published = false;
    let job = app.jobs()?.add(new, dataset, is_published).await?;
    Ok((StatusCode::CREATED, audit_and_respond(&audit, job)))
}

/// Stores the redaction rules for the file of a new job, unless the job would be refused.
async fn store_rules_for_job(
    app: &App,
    dataset: EntityId,
    job: &NewJob,
    rules: RedactionChange,
) -> ApiResult<()> {
    app.jobs()?.check(job, Some(dataset))?;

    let mut options =
        EditionOptions::new(Some(dataset), &job.file, Submitter::Job, Language::English);
    options.redaction = Some(rules);
    let allows_unknown_name = true;
    app.publisher.redact_future_file(dataset, options, allows_unknown_name).await?;
    Ok(())
}

/// Get a job
#[utoipa::path(
    get,
    path = "/api/v1/jobs/{id}",
    tag = "publishing",
    security(("token" = ["read"])),
    params(("id" = String, Path, description = "The job's id")),
    responses((status = 200, body = Job, description = "The job"))
)]
async fn get_job(
    app: App,
    headers: HeaderMap,
    Segment(id): Segment,
    _: NoParameters,
) -> ApiResult<Json<Job>> {
    let jobs = app.jobs()?;
    let job = blocking(move || jobs.get(&id)).await?;
    Ok(Json(redacted_for_caller(&app, &headers, job)))
}

/// Change, pause or resume a job
#[utoipa::path(
    patch,
    path = "/api/v1/jobs/{id}",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(("id" = String, Path, description = "The job's id")),
    request_body = JobChange,
    responses((status = 200, body = Job, description = "The job"))
)]
async fn change_job(
    app: App,
    Extension(audit): Extension<About>,
    Segment(id): Segment,
    _: NoParameters,
    JsonBody(change): JsonBody<JobChange>,
) -> ApiResult<Json<Job>> {
    let jobs = app.jobs()?;
    blocking(move || jobs.change(&id, change)).await.map(|job| audit_and_respond(&audit, job))
}

/// Remove a job
///
/// Its file stays published.
#[utoipa::path(
    delete,
    path = "/api/v1/jobs/{id}",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(("id" = String, Path, description = "The job's id")),
    responses((status = 200, body = Job, description = "The job"))
)]
async fn remove_job(
    app: App,
    Extension(audit): Extension<About>,
    Segment(id): Segment,
    _: NoParameters,
) -> ApiResult<Json<Job>> {
    let jobs = app.jobs()?;
    blocking(move || jobs.remove(&id)).await.map(|job| audit_and_respond(&audit, job))
}

/// Run a job now
///
/// The response comes when the run ends, or after two seconds. While `state` is `running`, get the
/// job again to follow its `progress`. Then `last_run` has the outcome.
#[utoipa::path(
    post,
    path = "/api/v1/jobs/{id}/run",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(("id" = String, Path, description = "The job's id")),
    responses((status = 200, body = Job, description = "The job"))
)]
async fn run_job(app: App, Segment(id): Segment, _: NoParameters) -> ApiResult<Json<Job>> {
    Ok(Json(app.jobs()?.run_now(&id, Duration::from_secs(2)).await?))
}

/// List a job's latest runs
#[utoipa::path(
    get,
    path = "/api/v1/jobs/{id}/log",
    tag = "publishing",
    security(("token" = ["read"])),
    params(("id" = String, Path, description = "The job's id")),
    responses((status = 200, body = JobLog, description = "The runs"))
)]
async fn job_log(app: App, Segment(id): Segment, _: NoParameters) -> ApiResult<Json<JobLog>> {
    Ok(Json(app.jobs()?.log(&id)?))
}
