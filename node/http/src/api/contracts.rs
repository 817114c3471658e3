//! API endpoints for a file's contract.

use axum::Json;
use axum::body::Body;
use axum::http::HeaderMap;
use dela_catalogue::language::Language;
use dela_core::publish::series::Scope;
use dela_core::publish::{ContractTerm, in_language};
use dela_core::query::DatasetName;
use dela_protocol::api::NewJob;
use dela_protocol::id::EntityId;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::app::App;
use crate::error::ApiResult;
use crate::request::openapi::{DatasetPath, LanguageParameter};
use crate::request::{Parameters, Segment, blocking, sent};

pub(crate) fn routes() -> OpenApiRouter<App> {
    OpenApiRouter::new().routes(routes!(get_contract, change_contract))
}

/// The rules that a file's next edition must meet to be published without a review.
#[derive(Debug, Serialize, ToSchema)]
struct FileContract {
    /// The rules. A file without a table has none.
    rules: Vec<ContractRule>,
}

/// One rule of a contract.
#[derive(Debug, Serialize, ToSchema)]
struct ContractRule {
    /// Its name, such as `rows` or `new-columns`. Later releases may add rules.
    rule: &'static str,
    /// Its requirement for the main table, in plain words.
    text: String,
    /// Whether it is turned off for this file.
    is_relaxed: bool,
    /// Whether `allow_shrink` in the dataset's guard turns it off.
    is_relaxed_by_guard: bool,
}

impl FileContract {
    fn new(terms: &[ContractTerm], language: Language) -> Self {
        let rule = |term: &ContractTerm| ContractRule {
            rule: term.rule.name(),
            text: in_language(&term.text, language),
            is_relaxed: term.is_relaxed,
            is_relaxed_by_guard: term.is_relaxed_by_guard,
        };
        Self { rules: terms.iter().map(rule).collect() }
    }
}

/// A change to a contract. Rules that are not named stay as they are.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ContractChange {
    /// The rules to turn off.
    #[serde(default)]
    relax: Vec<String>,
    /// The rules to turn on again.
    #[serde(default)]
    enforce: Vec<String>,
}

/// Get a file's contract
///
/// The contract has the structure that was approved, and bounds that are learnt from the accepted
/// editions. It is local to this node, and is not signed or replicated.
#[utoipa::path(
    get,
    path = "/api/v1/datasets/{id}/contract",
    operation_id = "get_contract",
    tag = "publishing",
    security(("token" = ["read"])),
    params(
        DatasetPath,
        ("name" = Option<String>, Query, description = "A file or a multi-file table; by default all files, if they are one series"),
        LanguageParameter,
    ),
    responses(
        (status = 200, body = FileContract, description = "The contract"),
        (status = 422, description = "Nothing is named, and the dataset has no single file or series"),
    )
)]
async fn get_contract(
    app: App,
    Segment(id): Segment,
    mut parameters: Parameters,
) -> ApiResult<Json<FileContract>> {
    let name = parameters.one("name")?;
    let language = parameters.language()?;
    parameters.finish()?;
    let dataset = app.publisher.own_dataset(id.parse::<DatasetName>()?).await?;
    let scope = super::redaction::resolve_scope(&app, dataset, name).await?;
    contract_response(app, dataset, &scope, language).await
}

/// Returns the contract of a file, or of the last file in a series, which the next one starts from.
async fn contract_response(
    app: App,
    dataset: EntityId,
    scope: &Scope,
    language: Language,
) -> ApiResult<Json<FileContract>> {
    // In a series, the next file starts from the contract of the last one.
    let name = scope.files().last().map_or(NewJob::EVERY_FILE, String::as_str).to_owned();
    let terms = blocking(move || app.publisher.review().contract_terms(dataset, &name)).await?;
    Ok(Json(FileContract::new(&terms, language)))
}

/// Relax or enforce rules of a file's contract
///
/// The change applies to later editions. An edition that is held stays held.
#[utoipa::path(
    patch,
    path = "/api/v1/datasets/{id}/contract",
    operation_id = "change_contract",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        DatasetPath,
        ("name" = Option<String>, Query, description = "A file or a multi-file table; by default all files, if they are one series"),
        LanguageParameter,
    ),
    request_body(content = ContractChange, description = "The rules to change"),
    responses(
        (status = 200, body = FileContract, description = "The contract"),
        (status = 422, description = "The file is ambiguous, or a rule is unknown or in both lists"),
    )
)]
async fn change_contract(
    app: App,
    Segment(id): Segment,
    mut parameters: Parameters,
    headers: HeaderMap,
    body: Body,
) -> ApiResult<Json<FileContract>> {
    let name = parameters.one("name")?;
    let language = parameters.language()?;
    let change: ContractChange = sent(parameters, &headers, body).await?;
    let dataset = app.publisher.own_dataset(id.parse::<DatasetName>()?).await?;
    let scope = super::redaction::resolve_scope(&app, dataset, name).await?;
    let files = scope.files().to_vec();
    app.publisher.change_contract(dataset, files, &change.relax, &change.enforce).await?;
    contract_response(app, dataset, &scope, language).await
}
