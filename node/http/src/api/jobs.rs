//! API endpoints for jobs. Reading needs a token too, because sources and queries are internal.

use core::time::Duration;

use axum::body::Body;
use axum::http::{HeaderMap, StatusCode};
use axum::{Extension, Json};
use dela_core::jobs::{JobError, without_parameters};
use dela_core::publish::grouping;
use dela_protocol::api::{Job, JobChange, JobList, JobLog, NewJob, Role};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::multi_file::PartOf;
use crate::app::App;
use crate::error::ApiResult;
use crate::middleware::auth::About;
use crate::request::{JsonBody, NoParameters, Parameters, Segment, blocking, sent};

pub(crate) fn routes() -> OpenApiRouter<App> {
    OpenApiRouter::new()
        .routes(routes!(list_jobs, add_job))
        .routes(routes!(get_job, change_job, remove_job))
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
    list.jobs = list.jobs.into_iter().map(|job| for_caller(&app, &headers, job)).collect();
    Ok(Json(list))
}

/// Hides the parameters of a job's URL from a caller who may not change the job.
fn for_caller(app: &App, headers: &HeaderMap, mut job: Job) -> Job {
    if app.access.authorise(headers, Role::Publish).is_err() {
        job.definition.from = without_parameters(&job.definition.from);
    }
    job
}

/// Names the job's file and source in the audit log.
fn audited(about: &About, job: Job) -> Json<Job> {
    about.file(job.definition.label());
    about.set_target(&job.definition.from);
    Json(job)
}

/// Add a job
///
/// Its first run starts at once, and publishes the file unless that has a finding.
#[utoipa::path(
    post,
    path = "/api/v1/jobs",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(PartOf),
    request_body = NewJob,
    responses((status = 201, body = Job, description = "The job"))
)]
async fn add_job(
    app: App,
    Extension(about): Extension<About>,
    mut parameters: Parameters,
    headers: HeaderMap,
    body: Body,
) -> ApiResult<(StatusCode, Json<Job>)> {
    let PartOf { part_of } = PartOf::read(&mut parameters)?;
    let new: NewJob = sent(parameters, &headers, body).await?;
    let dataset = app.publisher.own_dataset(new.dataset.parse()?).await?;
    if part_of.is_some() {
        // The table comes first, because a stored job runs at once. Signing it again changes nothing,
        // so the request can be repeated. A job that would be refused must not leave a table behind.
        app.jobs()?.check_in_place_of(&new, Some(dataset), None)?;
        grouping::add_job(&app.publisher, dataset, &new, part_of).await?;
    }
    Ok((StatusCode::CREATED, audited(&about, app.jobs()?.add(new, dataset, false).await?)))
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
    Ok(Json(for_caller(&app, &headers, job)))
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
    Extension(about): Extension<About>,
    Segment(id): Segment,
    _: NoParameters,
    JsonBody(change): JsonBody<JobChange>,
) -> ApiResult<Json<Job>> {
    let jobs = app.jobs()?;
    blocking(move || jobs.change(&id, change)).await.map(|job| audited(&about, job))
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
    Extension(about): Extension<About>,
    Segment(id): Segment,
    _: NoParameters,
) -> ApiResult<Json<Job>> {
    let jobs = app.jobs()?;
    blocking(move || jobs.remove(&id)).await.map(|job| audited(&about, job))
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
