//! API endpoints for a file's redaction rules, and the parameter that changes them with an upload.

use std::collections::BTreeMap;

use axum::Json;
use axum::body::Body;
use axum::extract::Extension;
use axum::http::HeaderMap;
use dela_catalogue::language::Language;
use dela_core::publish::{
    EditionOptions, ReadFile, RedactionChange, StoredRules, Submitter, UploadReport, in_language,
};
use dela_core::query::DatasetName;
use dela_protocol::api::EditionReport;
use dela_tables::redaction::{Action, Rule};
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::middleware::auth::About;
use crate::request::openapi::{DatasetPath, DryRunParameter, LanguageParameter};
use crate::request::{Parameters, Segment, blocking, run_to_completion, sent};

pub(crate) fn routes() -> OpenApiRouter<App> {
    OpenApiRouter::new().routes(routes!(get_redaction, change_redaction))
}

/// A redaction rule.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct RedactionRule {
    /// `drop-columns`, `drop-sheet`, `drop-rows` or `mask`.
    #[schema(value_type = String)]
    action: Action,
    /// The columns to leave out or to mask.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    columns: Vec<String>,
    /// The conditions that a row must all meet, as in the rows API: `{"konto__startswith": "45"}`.
    /// A mask without a filter applies to the rows that have an identity number.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    filter: BTreeMap<String, String>,
    /// The sheet to leave out, or the only one that the rule applies to.
    #[serde(skip_serializing_if = "Option::is_none")]
    sheet: Option<String>,
    /// The rule in plain words. It is ignored in a request.
    text: Option<String>,
    /// The number of rows that it has just selected. It is ignored in a request.
    #[serde(skip_serializing_if = "Option::is_none")]
    rows: Option<usize>,
}

/// A change to a file's redaction rules.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewRedactionRules {
    /// The rules to add.
    rules: Vec<RedactionRule>,
    /// Whether they replace all the file's rules. With no rules, that ends the redaction.
    #[serde(default)]
    replace: bool,
}

impl From<NewRedactionRules> for RedactionChange {
    fn from(new: NewRedactionRules) -> Self {
        let rule = |stated: RedactionRule| {
            let mut rule = Rule::new(stated.action, stated.columns);
            rule.sheet = stated.sheet;
            stated.filter.iter().fold(rule, |rule, (name, value)| rule.with_condition(name, value))
        };
        let rules = new.rules.into_iter().map(rule).collect();
        if new.replace { Self::Replace(rules) } else { Self::Add(rules) }
    }
}

#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct RedactParameter {
    /// A change to the file's redaction rules, as the JSON of `NewRedactionRules`
    redact: Option<String>,
}

impl RedactParameter {
    pub(crate) fn read(parameters: &mut Parameters) -> ApiResult<Option<RedactionChange>> {
        let parameter = Self { redact: parameters.one("redact")? };
        let Some(json) = parameter.redact else { return Ok(None) };
        let new: NewRedactionRules = serde_json::from_str(&json).map_err(|error| {
            let hint =
                r#"send JSON such as {"rules":[{"action":"mask","columns":["namn","orgnr"]}]}"#;
            ApiError::bad_request(
                format!("invalid value in redact: {:.200}", error.to_string()),
                hint,
            )
        })?;
        Ok(Some(new.into()))
    }
}

/// The redaction rules of a file.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct FileRedaction {
    /// The rules.
    rules: Vec<RedactionRule>,
    /// Whether the file has had rules that the node no longer knows. No edition is then published until
    /// the rules are replaced.
    is_lost: bool,
    /// The file whose rules a new file has taken over.
    #[serde(skip_serializing_if = "Option::is_none")]
    inherited_from: Option<String>,
    /// The columns of the original, if the rules do not fit it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    original_columns: Vec<String>,
}

impl FileRedaction {
    fn new(stored: &StoredRules, language: Language) -> Self {
        let rule = |rule: &Rule| RedactionRule {
            action: rule.action,
            columns: rule.columns.clone(),
            filter: rule.filter.clone(),
            sheet: rule.sheet.clone(),
            text: Some(in_language(&rule.describe(), language)),
            rows: None,
        };
        let rules = stored.redaction.rules.iter().map(rule).collect();
        Self { rules, is_lost: stored.is_lost, inherited_from: None, original_columns: Vec::new() }
    }

    /// Describes the rules under which a file was read, and their effect on it.
    pub(crate) fn from_file(file: &ReadFile, language: Language) -> Self {
        let mut described = Self::new(file.redaction_rules(), language);
        if let Some(redacted) = file.redacted() {
            for (rule, rows) in described.rules.iter_mut().zip(&redacted.report.rows) {
                rule.rows = *rows;
            }
            described.inherited_from.clone_from(&redacted.inherited_from);
            let tables = redacted.report.tables.iter().filter(|_| redacted.report.misfit.is_some());
            described.original_columns = tables.flat_map(|table| table.columns.clone()).collect();
        }
        described
    }
}

/// The result of changing a file's redaction rules.
#[derive(Debug, Serialize, ToSchema)]
struct ChangedRedaction {
    #[serde(flatten)]
    redaction: FileRedaction,
    /// The public edition under the new rules. It is absent if the file is not shared yet.
    #[schema(value_type = Option<EditionReport>)]
    #[serde(skip_serializing_if = "Option::is_none")]
    file: Option<UploadReport>,
}

/// Get a file's redaction rules
///
/// The rules are local to this node. Readers see only that the file is redacted.
#[utoipa::path(
    get,
    path = "/api/v1/datasets/{id}/redaction",
    operation_id = "get_redaction",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        DatasetPath,
        ("name" = Option<String>, Query, description = "The file, unless it is the dataset's only one"),
        LanguageParameter,
    ),
    responses(
        (status = 200, body = FileRedaction, description = "The rules"),
        (status = 422, description = "No file is named, and the dataset does not have exactly one"),
    )
)]
async fn get_redaction(
    app: App,
    Segment(id): Segment,
    mut parameters: Parameters,
) -> ApiResult<Json<FileRedaction>> {
    let name = parameters.one("name")?;
    let language = parameters.language()?;
    parameters.finish()?;
    let dataset = app.publisher.own_dataset(id.parse::<DatasetName>()?).await?;
    let name = app.publisher.name_or_only_file(dataset, name).await?;
    let rules = blocking(move || app.publisher.redactor().redaction_rules(dataset, &name)).await?;
    Ok(Json(FileRedaction::new(&rules, language)))
}

/// Change a file's redaction rules
///
/// The rules apply to every later edition, whoever submits it. An added rule is also applied to the
/// public edition, which gives a new one. `file.editions_with_findings` then lists the earlier editions,
/// which stay public until they are removed. A removed rule has effect from the next upload.
#[utoipa::path(
    patch,
    path = "/api/v1/datasets/{id}/redaction",
    operation_id = "change_redaction",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        DatasetPath,
        ("name" = Option<String>, Query, description = "The file, unless it is the dataset's only one"),
        ("future" = Option<bool>, Query,
            description = "Allow the name of a file that is not shared yet, such as a new job's"),
        ("anyway" = Option<bool>, Query, description = "Add a rule although it matches no row"),
        DryRunParameter,
        LanguageParameter,
    ),
    request_body(content = NewRedactionRules, description = "The rules"),
    responses(
        (status = 200, body = ChangedRedaction, description = "All the file's rules"),
        (status = 422, description = "A rule is invalid, or does not fit the public edition"),
    )
)]
async fn change_redaction(
    app: App,
    Extension(about): Extension<About>,
    Segment(id): Segment,
    mut parameters: Parameters,
    headers: HeaderMap,
    body: Body,
) -> ApiResult<Json<ChangedRedaction>> {
    let name = parameters.one("name")?;
    let may_be_future = parameters.flag("future")?;
    let language = parameters.language()?;
    let mut options = EditionOptions::new(None, "", Submitter::Person, language);
    options.anyway = parameters.flag("anyway")?;
    options.dry_run = parameters.flag("dry_run")?;
    options.redaction = Some(sent::<NewRedactionRules>(parameters, &headers, body).await?.into());
    let dataset = app.publisher.own_dataset(id.parse::<DatasetName>()?).await?;
    options.dataset = Some(dataset);
    options.name = app.publisher.name_or_only_file(dataset, name).await?;
    about.file(&options.name);
    let may_be_future =
        may_be_future || app.jobs().is_ok_and(|jobs| jobs.has_file(dataset, &options.name));
    let work = async move {
        let publisher = &app.publisher;
        let Some(plan) = publisher.prepare_redaction(options.clone()).await? else {
            let rules = publisher.redact_future_file(dataset, options, may_be_future).await?;
            return Ok(ChangedRedaction {
                redaction: FileRedaction::new(&rules, language),
                file: None,
            });
        };
        let redaction = FileRedaction::from_file(&plan.file, language);
        Ok::<_, ApiError>(ChangedRedaction { redaction, file: Some(publisher.commit(plan).await?) })
    };
    run_to_completion(Box::pin(work)).await.map(Json)
}
