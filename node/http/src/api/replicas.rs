//! API endpoints for replicas: the holders of a dataset's files, the copies that this node holds,
//! removals, and the operator's pins and exclusions.
//!
//! Invariant: the responses have no validator and must not be cached, because holders come and go
//! without any change to the catalogue.

use core::time::Duration;

use axum::{Extension, Json};
use dela_catalogue::language::Language;
use dela_core::query::DatasetName;
use dela_core::reports::replicas::rules::{RULES, RuleChange, SubjectName};
use dela_core::reports::replicas::{Coverage, PageRequest, RemovalFilter};
use dela_os::clock::now;
use dela_protocol::api::{
    DatasetReplicas, NewReplicaRule, RemovalList, ReplicaCopyList, ReplicaOverview,
    ReplicaRuleReport, ShortfallList,
};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::app::App;
use crate::error::{ApiError, ApiResult, Kind};
use crate::middleware::auth::About;
use crate::request::openapi::{DatasetPath, LanguageParameter};
use crate::request::{JsonBody, Parameters, Segment, blocking, shown};

/// How long a request waits for the first check of a file. A reachable holder responds well within
/// this, even if it has to be dialled first.
const FIRST_CHECK_WAIT: Duration = Duration::from_secs(3);

/// The default and the maximum number of items on a page.
const LIMIT_DEFAULT: usize = 50;
const LIMIT_MAX: usize = 100;

pub(crate) fn routes() -> OpenApiRouter<App> {
    OpenApiRouter::new()
        .routes(routes!(dataset_replicas))
        .routes(routes!(replica_overview))
        .routes(routes!(list_copies))
        .routes(routes!(list_shortfalls))
        .routes(routes!(list_removals))
        .routes(routes!(set_agency_rule, remove_agency_rule))
        .routes(routes!(set_dataset_rule, remove_dataset_rule))
}

/// List the agencies that hold a dataset's files
///
/// Returns each edition with the other agencies that have proved to this node that they hold it,
/// and the reason if there are fewer than the target. The first request for a dataset starts the
/// checks and waits up to three seconds for them; while `is_checking` is true, the count may grow.
#[utoipa::path(
    get,
    path = "/api/v1/datasets/{id}/replicas",
    operation_id = "dataset_replicas",
    tag = "datasets",
    params(DatasetPath, LanguageParameter),
    responses((status = 200, body = DatasetReplicas, description = "The holders"))
)]
async fn dataset_replicas(
    app: App,
    Segment(id): Segment,
    mut parameters: Parameters,
) -> ApiResult<Json<DatasetReplicas>> {
    let language = parameters.language()?;
    parameters.finish()?;
    let name = id.parse::<DatasetName>()?;
    app.check_holders(name.clone(), Coverage::All, FIRST_CHECK_WAIT).await?;
    let report = blocking(move || {
        let view = app.index.dataset(&name)?;
        Ok::<_, ApiError>(app.replica_reporter(language)?.dataset(&view, Coverage::All)?)
    });
    report.await.map(Json)
}

/// Summarise this node's replicas
///
/// Returns the space that this node offers, the copies that it holds for each agency, its pins and
/// exclusions, and the number of its own agency's files that are below the target.
#[utoipa::path(
    get,
    path = "/api/v1/replicas",
    operation_id = "replica_overview",
    tag = "node",
    security(("token" = ["read"])),
    params(LanguageParameter),
    responses((status = 200, body = ReplicaOverview, description = "The summary"))
)]
async fn replica_overview(
    app: App,
    mut parameters: Parameters,
) -> ApiResult<Json<ReplicaOverview>> {
    let language = parameters.language()?;
    parameters.finish()?;
    let report = move || Ok::<_, ApiError>(app.replica_reporter(language)?.overview(now())?);
    blocking(report).await.map(Json)
}

/// The parameters that all lists accept.
#[derive(utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[expect(dead_code, reason = "the fields exist only for the OpenAPI document")]
struct ListParameters {
    /// The number of items on a page (default: 50)
    #[param(required = false, minimum = 1, maximum = 100)]
    limit: u64,
    /// The `next` value from the previous page
    #[param(required = false)]
    after: String,
    /// The language of names and reasons: sv or en
    #[param(required = false)]
    language: String,
}

/// Parses the [`ListParameters`], and rejects any remaining parameter.
fn list_request(mut parameters: Parameters) -> ApiResult<(PageRequest, Language)> {
    let request = PageRequest {
        limit: parameters.limit(LIMIT_DEFAULT, LIMIT_MAX)?,
        after: parameters.parsed("after", "the `next` value from the previous page")?,
    };
    let language = parameters.language()?;
    parameters.finish()?;
    Ok((request, language))
}

/// List the copies that this node holds for other agencies
#[utoipa::path(
    get,
    path = "/api/v1/replicas/copies",
    operation_id = "list_replica_copies",
    tag = "node",
    security(("token" = ["read"])),
    params(
        ("agency" = Option<String>, Query,
            description = "Only this publisher's files: its id, id prefix, name or organisation \
            number"),
        ListParameters,
    ),
    responses((status = 200, body = ReplicaCopyList, description = "A page of copies"))
)]
async fn list_copies(app: App, mut parameters: Parameters) -> ApiResult<Json<ReplicaCopyList>> {
    let agency = parameters.one("agency")?;
    let (request, language) = list_request(parameters)?;
    let report = blocking(move || {
        let agency = agency.map(|name| app.index.agency_named(&name)).transpose()?;
        Ok::<_, ApiError>(app.replica_reporter(language)?.copies(agency, &request)?)
    });
    report.await.map(Json)
}

/// List this agency's files that are below the target
///
/// Each edition is listed with its holders, the other agencies that were asked, and the reason.
#[utoipa::path(
    get,
    path = "/api/v1/replicas/shortfalls",
    operation_id = "list_replica_shortfalls",
    tag = "publishing",
    security(("token" = ["read"])),
    params(ListParameters),
    responses((status = 200, body = ShortfallList, description = "A page of files"))
)]
async fn list_shortfalls(app: App, parameters: Parameters) -> ApiResult<Json<ShortfallList>> {
    let (request, language) = list_request(parameters)?;
    let report = move || Ok::<_, ApiError>(app.replica_reporter(language)?.shortfalls(&request)?);
    blocking(report).await.map(Json)
}

/// List this agency's removed files and their confirmations
///
/// A confirmation is the other agency's own statement. Nodes of release 0.1.0, and people who have
/// downloaded the file, cannot confirm and are not listed.
#[utoipa::path(
    get,
    path = "/api/v1/replicas/removals",
    operation_id = "list_replica_removals",
    tag = "publishing",
    security(("token" = ["read"])),
    params(
        ("dataset" = Option<String>, Query,
            description = "Only this dataset's files: its id, id prefix or IRI"),
        ("unconfirmed" = Option<bool>, Query,
            description = "Only removals that some agency has not confirmed"),
        ListParameters,
    ),
    responses((status = 200, body = RemovalList, description = "A page of removals"))
)]
async fn list_removals(app: App, mut parameters: Parameters) -> ApiResult<Json<RemovalList>> {
    let dataset = parameters.one("dataset")?.map(|name| name.parse::<DatasetName>()).transpose()?;
    let is_unconfirmed = parameters.flag("unconfirmed")?;
    let (request, language) = list_request(parameters)?;
    let report = blocking(move || {
        let mut reporter = app.replica_reporter(language)?;
        let prefers_rule = false;
        let dataset = match dataset {
            Some(name) => Some(reporter.find_dataset(&app.index.own_first(name)?, prefers_rule)?),
            None => None,
        };
        let filter = RemovalFilter { dataset, is_unconfirmed };
        Ok::<_, ApiError>(reporter.removals(filter, &request)?)
    });
    report.await.map(Json)
}

/// Parses the rule in a request, and records it in the audit log.
fn rule_to_set(new: &NewReplicaRule, audit: &About) -> ApiResult<RuleChange> {
    let Some((word, rule)) = RULES.into_iter().find(|(word, _)| *word == new.rule) else {
        let detail = format!("\"{}\" is not a rule", shown(&new.rule));
        return Err(ApiError::new(Kind::BadContent, detail, "expected \"pin\" or \"exclude\""));
    };
    audit.set_target(word);
    Ok(RuleChange::Set(rule))
}

fn rule_to_remove(mut parameters: Parameters) -> ApiResult<RuleChange> {
    let only = parameters.word("rule", &RULES)?;
    parameters.finish()?;
    Ok(RuleChange::Remove(only))
}

/// Pin or exclude an agency
///
/// With `pin`, this node holds all the agency's files, within its space. With `exclude`, it deletes
/// its copies before it responds, and holds none in future. A dataset's rule takes precedence.
#[utoipa::path(
    put,
    path = "/api/v1/replicas/rules/agencies/{id}",
    operation_id = "set_agency_replica_rule",
    tag = "node",
    security(("token" = ["govern"])),
    params(
        ("id" = String, Path,
            description = "The agency's id, id prefix, name or organisation number"),
    ),
    request_body(content = NewReplicaRule, description = "The rule"),
    responses((status = 200, body = ReplicaRuleReport, description = "The result"))
)]
async fn set_agency_rule(
    app: App,
    Segment(id): Segment,
    Extension(audit): Extension<About>,
    JsonBody(new): JsonBody<NewReplicaRule>,
) -> ApiResult<Json<ReplicaRuleReport>> {
    let change = rule_to_set(&new, &audit)?;
    app.change_replica_rule(SubjectName::Agency(id), change, Language::English).await.map(Json)
}

/// Remove an agency's pin or exclusion
#[utoipa::path(
    delete,
    path = "/api/v1/replicas/rules/agencies/{id}",
    operation_id = "remove_agency_replica_rule",
    tag = "node",
    security(("token" = ["govern"])),
    params(
        ("id" = String, Path,
            description = "The agency's id, id prefix, name or organisation number"),
        ("rule" = Option<String>, Query, description = "Remove the rule only if it is this one"),
    ),
    responses((status = 200, body = ReplicaRuleReport, description = "The result"))
)]
async fn remove_agency_rule(
    app: App,
    Segment(id): Segment,
    parameters: Parameters,
) -> ApiResult<Json<ReplicaRuleReport>> {
    let change = rule_to_remove(parameters)?;
    app.change_replica_rule(SubjectName::Agency(id), change, Language::English).await.map(Json)
}

/// Pin or exclude a dataset
///
/// With `pin`, this node holds all the dataset's files, within its space. With `exclude`, it
/// deletes its copies before it responds, and holds none in future. An excluded dataset is still
/// shown, and its files are cached when a visitor requests them, unless it is also hidden.
#[utoipa::path(
    put,
    path = "/api/v1/replicas/rules/datasets/{id}",
    operation_id = "set_dataset_replica_rule",
    tag = "node",
    security(("token" = ["govern"])),
    params(DatasetPath),
    request_body(content = NewReplicaRule, description = "The rule"),
    responses((status = 200, body = ReplicaRuleReport, description = "The result"))
)]
async fn set_dataset_rule(
    app: App,
    Segment(id): Segment,
    Extension(audit): Extension<About>,
    JsonBody(new): JsonBody<NewReplicaRule>,
) -> ApiResult<Json<ReplicaRuleReport>> {
    let change = rule_to_set(&new, &audit)?;
    let subject = SubjectName::Dataset(id.parse::<DatasetName>()?);
    app.change_replica_rule(subject, change, Language::English).await.map(Json)
}

/// Remove a dataset's pin or exclusion
///
/// The dataset may be hidden or withdrawn.
#[utoipa::path(
    delete,
    path = "/api/v1/replicas/rules/datasets/{id}",
    operation_id = "remove_dataset_replica_rule",
    tag = "node",
    security(("token" = ["govern"])),
    params(
        DatasetPath,
        ("rule" = Option<String>, Query, description = "Remove the rule only if it is this one"),
    ),
    responses((status = 200, body = ReplicaRuleReport, description = "The result"))
)]
async fn remove_dataset_rule(
    app: App,
    Segment(id): Segment,
    parameters: Parameters,
) -> ApiResult<Json<ReplicaRuleReport>> {
    let change = rule_to_remove(parameters)?;
    let subject = SubjectName::Dataset(id.parse::<DatasetName>()?);
    app.change_replica_rule(subject, change, Language::English).await.map(Json)
}
