//! API endpoints for the editions that wait for review, for a dataset's guard, and for going back to
//! an earlier edition.
//!
//! Every endpoint needs a token, because a held edition is not public.

use std::collections::BTreeSet;

use axum::Json;
use axum::extract::{Extension, Request};
use axum::response::Response;
use dela_catalogue::language::Language;
use dela_core::publish::grouping::read_period;
use dela_core::publish::{
    Answers, ClosedPeriods, Concern, EditionOptions, GuardSettings, HeldEdition, PendingEdition,
    Publisher, Question, Submitter, UploadReport,
};
use dela_core::query::DatasetName;
use dela_protocol::api::{EditionReport, Finding};
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::redaction::RedactParameter;
use super::schemas::FilePreview;
use super::{files, schemas};
use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::middleware::auth::About;
use crate::request::openapi::{DatasetPath, LanguageParameter};
use crate::request::{
    JsonBody, NoParameters, Parameters, Segment, blocking, run_to_completion, word,
};

pub(crate) fn routes() -> OpenApiRouter<App> {
    OpenApiRouter::new()
        .routes(routes!(list_held))
        .routes(routes!(compare_held, discard_held))
        .routes(routes!(download_held))
        .routes(routes!(accept_held))
        .routes(routes!(make_current))
        .routes(routes!(get_guard, set_guard))
}

/// The editions that wait for review.
#[derive(Debug, Serialize, ToSchema)]
struct WaitingEditions {
    /// The held editions, oldest first, and then the published ones.
    editions: Vec<WaitingEdition>,
}

/// An edition that waits for review.
#[derive(Debug, Serialize, ToSchema)]
struct WaitingEdition {
    /// Its id. A later edition of the same file has another.
    id: String,
    /// The dataset.
    dataset: EntityId,
    /// The dataset's title.
    title: String,
    /// The name of the file.
    name: String,
    /// The BLAKE3 hash of its content.
    edition: FileId,
    /// Whether it is public, because a program without a guard uploaded it. Otherwise it is held.
    is_published: bool,
    /// Whether it was fetched from a link.
    is_linked: bool,
    /// Since when the file has waited for review.
    since: Timestamp,
    /// The reasons: `file-content`, `failed-export`, `partial-table`, `redaction` or `sharp-change`.
    findings: Vec<Finding>,
    /// The rules of the file's contract that it breaks.
    broken_rules: BTreeSet<&'static str>,
    /// If it is the last edition of a closed period, the file that has started again.
    #[serde(skip_serializing_if = "Option::is_none")]
    closed_file: Option<String>,
    /// The questions that the parameters of `accept` can answer.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    questions: Vec<HeldQuestion>,
}

/// A question about a held edition.
#[derive(Debug, Serialize, ToSchema)]
struct HeldQuestion {
    /// The parameter that answers it: `replaces`, `whole`, `period`, `redact` or `last_row_is_total`.
    parameter: &'static str,
    /// The file that it may replace, the period that may be whole, or a column's new heading.
    #[serde(skip_serializing_if = "Option::is_none")]
    about: Option<String>,
    /// The missing columns, of which the one with that heading may be one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    columns: Vec<String>,
}

impl HeldQuestion {
    fn new(question: Question) -> Option<Self> {
        let (parameter, about, columns) = match question {
            Question::Replaces(file) => ("replaces", Some(file), Vec::new()),
            Question::IsWhole(period) => ("whole", Some(period), Vec::new()),
            Question::Period => ("period", None, Vec::new()),
            Question::SameColumn { heading, known } => ("redact", Some(heading), known),
            Question::Total => ("last_row_is_total", None, Vec::new()),
            Question::ClosedPeriod => return None,
        };
        Some(Self { parameter, about, columns })
    }
}

impl WaitingEdition {
    /// Describes a pending edition. This reads the disk.
    fn new(publisher: &Publisher, pending: &PendingEdition, language: Language) -> Self {
        let (dataset, name) = pending.file();
        let finding = |concern: &Concern| concern.finding(name, language);
        let held = match pending {
            PendingEdition::Held(held) => Some(held),
            PendingEdition::Published(_) => None,
        };
        let questions = held.map_or_default(HeldEdition::questions);
        Self {
            closed_file: held.and_then(|held| held.closed_file.clone()),
            questions: questions.into_iter().filter_map(HeldQuestion::new).collect(),
            id: pending.id(),
            dataset,
            title: publisher.dataset_title(dataset),
            name: name.to_owned(),
            edition: pending.edition(),
            is_published: matches!(pending, PendingEdition::Published(_)),
            is_linked: matches!(pending, PendingEdition::Held(held) if held.is_linked),
            since: pending.since(),
            findings: pending.concerns().iter().map(finding).collect(),
            broken_rules: pending
                .concerns()
                .iter()
                .filter_map(|concern| Some(concern.rule?.name()))
                .collect(),
        }
    }
}

/// Names the file of a decision in the audit log, and returns the response.
async fn audit_and_respond(
    app: App,
    audit: &About,
    pending: PendingEdition,
    language: Language,
) -> ApiResult<Json<WaitingEdition>> {
    let (_, file_name) = pending.file();
    audit.file(file_name);
    let describe = move || WaitingEdition::new(&app.publisher, &pending, language);
    blocking(move || Ok::<_, ApiError>(describe())).await.map(Json)
}

/// List the editions that wait for review
///
/// A file from a link is held for any finding, and a guarded upload for a sharp change. A held
/// edition is private and unsigned, and the previous edition stays public. The list also has the
/// editions that a program without a guard has published with a sharp change.
#[utoipa::path(
    get,
    path = "/api/v1/held",
    operation_id = "list_held",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(LanguageParameter),
    responses((status = 200, body = WaitingEditions, description = "The editions"))
)]
async fn list_held(app: App, mut parameters: Parameters) -> ApiResult<Json<WaitingEditions>> {
    let language = parameters.language()?;
    parameters.finish()?;
    blocking(move || {
        let pending = app.publisher.review().pending_editions()?;
        let editions =
            pending.iter().map(|edition| WaitingEdition::new(&app.publisher, edition, language));
        Ok::<_, ApiError>(Json(WaitingEditions { editions: editions.collect() }))
    })
    .await
}

/// Compare a held edition with the public one
///
/// Returns its first rows, its warnings, and in `difference` the rows and columns that differ.
#[utoipa::path(
    get,
    path = "/api/v1/held/{id}",
    operation_id = "compare_held",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        ("id" = String, Path, description = "The id of the held edition"),
        RedactParameter,
        LanguageParameter,
    ),
    responses((status = 200, body = FilePreview, description = "The comparison"))
)]
async fn compare_held(
    app: App,
    Segment(id): Segment,
    mut parameters: Parameters,
) -> ApiResult<Json<FilePreview>> {
    let language = parameters.language()?;
    let redaction = RedactParameter::read(&mut parameters)?;
    parameters.finish()?;

    let anyway = false;
    let plan = Box::pin(app.publisher.prepare_held_with(&id, anyway, redaction, language)).await?;
    let (plan, tables) = schemas::describe_tables(plan).await?;
    Ok(Json(FilePreview::for_review(plan, tables, language)))
}

/// Download a held edition
///
/// A file with redaction rules is sent in its redacted form.
#[utoipa::path(
    get,
    path = "/api/v1/held/{id}/file",
    operation_id = "download_held",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(("id" = String, Path, description = "The id of the held edition")),
    responses(
        (status = 200, body = Vec<u8>, content_type = "application/octet-stream",
            description = "The file"),
        (status = 422, description = "Its redaction rules do not fit it"),
    )
)]
async fn download_held(
    app: App,
    Segment(id): Segment,
    _: NoParameters,
    request: Request,
) -> ApiResult<Response> {
    app.send_held(&id, request).await
}

/// Accept an edition that waits for review
///
/// Publishes a held edition. One that is already published stays so, and leaves the list. If corrected
/// rules reveal findings that the hold did not have, the edition is held again for those.
///
/// A column in `renamed_columns` of `redact` keeps its known name in the table, also in a file without rules.
#[utoipa::path(
    post,
    path = "/api/v1/held/{id}/accept",
    operation_id = "accept_held",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        ("id" = String, Path, description = "The id of the edition"),
        ("anyway" = Option<bool>, Query,
            description = "Publish it despite privacy findings or a failed export"),
        ("replaces" = Option<String>, Query,
            description = "Publish it as a new edition of the file with this name"),
        ("period" = Option<String>, Query, description = "Its period, such as `2025-03`"),
        ("whole" = Option<bool>, Query,
            description = "It has all rows of its period, or adds to the part that has the others"),
        ("last_row_is_total" = Option<bool>, Query,
            description = "Leave out the row of totals, in all files of its table"),
        RedactParameter,
        LanguageParameter,
    ),
    responses(
        (status = 200, body = WaitingEdition, description = "The accepted edition"),
        (status = 409, description = "It is held again, for new `findings`"),
        (status = 422, description = "It has `findings` that need `anyway`"),
    )
)]
async fn accept_held(
    app: App,
    Extension(audit): Extension<About>,
    Segment(id): Segment,
    mut parameters: Parameters,
) -> ApiResult<Json<WaitingEdition>> {
    let language = parameters.language()?;
    let mut answers = Answers::default();
    answers.anyway = parameters.flag("anyway")?;
    answers.redaction = RedactParameter::read(&mut parameters)?;
    answers.replaces = parameters.one("replaces")?;
    answers.period.period = parameters.one("period")?.as_deref().map(read_period).transpose()?;
    answers.period.is_whole = parameters.flag("whole")?;
    answers.ends_with_total = parameters.flag("last_row_is_total")?;
    parameters.finish()?;

    let publisher = app.publisher.clone();
    let accept = async move { publisher.accept_answered(&id, answers, language).await };
    let accepted = run_to_completion(Box::pin(accept)).await?;
    audit_and_respond(app, &audit, accepted, language).await
}

/// Discard an edition that waits for review
///
/// Deletes a held edition. If the edition is already published, the one before its sharp change
/// becomes current again.
#[utoipa::path(
    delete,
    path = "/api/v1/held/{id}",
    operation_id = "discard_held",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(("id" = String, Path, description = "The id of the edition")),
    responses((status = 200, body = WaitingEdition, description = "The discarded edition"))
)]
async fn discard_held(
    app: App,
    Extension(audit): Extension<About>,
    Segment(id): Segment,
    _: NoParameters,
) -> ApiResult<Json<WaitingEdition>> {
    let publisher = app.publisher.clone();
    let discard = async move { publisher.discard_edition(&id).await };
    let discarded = run_to_completion(Box::pin(discard)).await?;
    audit_and_respond(app, &audit, discarded, Language::English).await
}

/// Make an earlier edition current
///
/// Publishes it again as the file's newest edition. The editions after it stay available. An edition of a
/// redacted file that has moved to the trash needs `anyway`, and gets today's rules.
#[utoipa::path(
    post,
    path = "/api/v1/datasets/{id}/files/current",
    operation_id = "make_edition_current",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        DatasetPath,
        ("name" = String, Query, description = "The name of the file"),
        ("edition" = String, Query, description = "The BLAKE3 hash of the edition"),
        ("anyway" = Option<bool>, Query, description = "Publish it despite privacy findings"),
        LanguageParameter,
    ),
    responses((status = 200, body = EditionReport, description = "The edition"))
)]
async fn make_current(
    app: App,
    Segment(id): Segment,
    mut parameters: Parameters,
) -> ApiResult<Json<UploadReport>> {
    let name = files::required_file_name(&mut parameters)?;
    let language = parameters.language()?;
    let edition = super::kept_editions::required_edition(&mut parameters)?;
    let anyway = parameters.flag("anyway")?;
    parameters.finish()?;

    let dataset = app.publisher.own_dataset(id.parse::<DatasetName>()?).await?;
    let mut options = EditionOptions::new(Some(dataset), &name, Submitter::Reviewer, language);
    options.anyway = anyway;
    let work = async move { app.publisher.revert(options, edition).await };
    run_to_completion(Box::pin(work)).await.map(Json)
}

/// A change to the guard of a dataset. An omitted field keeps its value.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct GuardChange {
    /// Whether every program's upload is held for a sharp change, as if it had `guard`.
    hold_uploads: Option<bool>,
    /// Whether a table may lose any number of rows without a finding.
    allow_shrink: Option<bool>,
    /// What happens to the last edition of a period when a file starts again: `ask`, `publish` or `discard`.
    closed_periods: Option<String>,
}

/// How the node treats a sharp change in a dataset's files.
#[derive(Debug, Serialize, ToSchema)]
struct DatasetGuard {
    /// Whether every program's upload is held for a sharp change, as if it had `guard`.
    hold_uploads: bool,
    /// Whether a table may lose any number of rows without a finding.
    allow_shrink: bool,
    /// What happens to the last edition of a period when a file starts again: `ask`, `publish` or `discard`.
    closed_periods: &'static str,
}

impl From<GuardSettings> for DatasetGuard {
    fn from(settings: GuardSettings) -> Self {
        Self {
            hold_uploads: settings.holds_uploads,
            allow_shrink: settings.may_shrink,
            closed_periods: settings.closed_periods.name(),
        }
    }
}

/// Get a dataset's guard
#[utoipa::path(
    get,
    path = "/api/v1/datasets/{id}/guard",
    operation_id = "get_guard",
    tag = "publishing",
    security(("token" = ["read"])),
    params(DatasetPath),
    responses((status = 200, body = DatasetGuard, description = "The guard"))
)]
async fn get_guard(
    app: App,
    Segment(id): Segment,
    _: NoParameters,
) -> ApiResult<Json<DatasetGuard>> {
    let dataset = app.publisher.own_dataset(id.parse::<DatasetName>()?).await?;
    Ok(Json(blocking(move || app.publisher.guard_settings(&dataset)).await?.into()))
}

/// Change a dataset's guard
///
/// The guard is a setting of this node. It is not signed or replicated.
#[utoipa::path(
    patch,
    path = "/api/v1/datasets/{id}/guard",
    operation_id = "set_guard",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(DatasetPath),
    request_body(content = GuardChange, description = "The settings to change"),
    responses((status = 200, body = DatasetGuard, description = "The guard"))
)]
async fn set_guard(
    app: App,
    Segment(id): Segment,
    JsonBody(change): JsonBody<GuardChange>,
) -> ApiResult<Json<DatasetGuard>> {
    let dataset = app.publisher.own_dataset(id.parse::<DatasetName>()?).await?;
    if let Some(answer) = &change.closed_periods {
        let answer = word("closed_periods", answer, &ClosedPeriods::NAMED)?;
        app.publisher.answer_closed_periods(dataset, answer).await?;
    }
    let settings = app.publisher.set_guard(dataset, change.hold_uploads, change.allow_shrink);
    Ok(Json(settings.await?.into()))
}
