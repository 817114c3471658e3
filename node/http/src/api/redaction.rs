//! API endpoints for the redaction rules of a file or a series, and the parameter that changes them with an upload.

use std::collections::BTreeMap;

use axum::Json;
use axum::body::Body;
use axum::extract::Extension;
use axum::http::HeaderMap;
use dela_catalogue::language::Language;
use dela_core::publish::series::{self, Scope, Series, SeriesFinder};
use dela_core::publish::{
    ChangedFile, EditionOptions, FileOutcome, PublishError, ReadFile, RedactionChange, SeriesRules,
    StoredRules, Submitter, UploadReport, in_language,
};
use dela_core::query::DatasetName;
use dela_protocol::api::{EditionReport, NewJob};
use dela_protocol::id::{EntityId, FileId};
use dela_tables::redaction::{Action, Rule, VisibleValues};
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::app::App;
use crate::error::{ApiError, ApiResult, Kind};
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
    /// `drop-columns`, `drop-sheet`, `drop-rows`, `drop-outside` or `mask`.
    #[schema(value_type = String)]
    action: Action,
    /// The columns to leave out or to mask. Here and in a filter, `a|b` is a column with either name.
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

/// A rule that only some files of a series have.
#[derive(Debug, Serialize, ToSchema)]
struct PartialRule {
    /// Its position in `rules`, from 0.
    index: usize,
    /// The files that it does not apply to.
    not_in: Vec<String>,
}

impl RedactionRule {
    fn new(rule: &Rule, language: Language) -> Self {
        Self {
            action: rule.action,
            columns: rule.columns.clone(),
            filter: rule.filter.clone(),
            sheet: rule.sheet.clone(),
            text: Some(in_language(&rule.describe(), language)),
            rows: None,
        }
    }

    fn into_rule(self) -> Rule {
        let mut rule = Rule::new(self.action, self.columns);
        rule.sheet = self.sheet;
        for (name, value) in &self.filter {
            rule = rule.with_condition(name, value);
        }
        rule
    }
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
    /// The new name of each renamed column, by its old one. The existing rules then accept both.
    #[serde(default)]
    renamed_columns: BTreeMap<String, String>,
}

impl From<NewRedactionRules> for RedactionChange {
    fn from(new: NewRedactionRules) -> Self {
        let rules = new.rules.into_iter().map(RedactionRule::into_rule).collect();
        if new.replace {
            Self::Replace(rules)
        } else if new.renamed_columns.is_empty() {
            Self::Add(rules)
        } else {
            Self::Rename { columns: new.renamed_columns.into_iter().collect(), added: rules }
        }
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

/// The redaction rules of a file or a series.
#[derive(Debug, Default, Serialize, ToSchema)]
pub(crate) struct FileRedaction {
    /// The rules.
    rules: Vec<RedactionRule>,
    /// For a series: the rules that some of its files lack.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    partial_rules: Vec<PartialRule>,
    /// Whether the file has had rules that the node no longer knows. No edition is then published until
    /// the rules are replaced.
    is_lost: bool,
    /// The file whose rules a new file has taken over.
    #[serde(skip_serializing_if = "Option::is_none")]
    inherited_from: Option<String>,
    /// The columns of the original, if the rules do not fit it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    original_columns: Vec<String>,
    /// In a review: for each masked `column`, the distinct `values` that it still shows.
    #[schema(value_type = Vec<Object>, required = false)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) visible_values: Vec<VisibleValues>,
}

impl FileRedaction {
    fn new(stored: &StoredRules, language: Language) -> Self {
        let rules = stored.redaction.rules.iter().map(|rule| RedactionRule::new(rule, language));
        Self { rules: rules.collect(), is_lost: stored.is_lost, ..Self::default() }
    }

    /// Describes the rules of a series, with the rows that they have just selected in its files.
    fn of_series(series: SeriesRules, changed: &[ChangedFile], language: Language) -> Self {
        let rows_by_rule = || changed.iter().flat_map(|file| &file.rows);

        // A dry run has not stored its rules, so they are added here.
        let mut rules = series.rules;
        for (rule, _) in rows_by_rule() {
            let is_stored = rules.iter().any(|(stored, _)| stored == rule);
            if !is_stored {
                rules.push((rule.clone(), Vec::new()));
            }
        }

        let mut described = Self { is_lost: series.is_lost, ..Self::default() };
        for (index, (rule, not_in)) in rules.into_iter().enumerate() {
            let rows = rows_by_rule()
                .filter(|(counted_rule, _)| *counted_rule == rule)
                .map(|(_, rows)| *rows)
                .reduce(usize::saturating_add);
            described.rules.push(RedactionRule { rows, ..RedactionRule::new(&rule, language) });
            if !not_in.is_empty() {
                described.partial_rules.push(PartialRule { index, not_in });
            }
        }
        described
    }

    /// Describes the rules under which a file was read, and their effect on it.
    pub(crate) fn from_file(file: &ReadFile, language: Language) -> Self {
        let mut described = Self::new(file.redaction_rules(), language);
        if let Some(redacted) = file.redacted() {
            for (rule, rows) in described.rules.iter_mut().zip(&redacted.report.rows) {
                rule.rows = *rows;
            }
            described.inherited_from.clone_from(&redacted.inherited_from);
            if redacted.report.misfit.is_some() {
                let tables = redacted.report.tables.iter();
                described.original_columns =
                    tables.flat_map(|table| table.columns.clone()).collect();
            }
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
    /// The effect on each shared file that the request was for.
    files: Vec<RedactedFile>,
    /// The files that the request has not changed: for one file the rest of its series, and for a
    /// series the dataset's other tables.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    other_files: Vec<String>,
}

/// The effect of changed rules on one file.
#[derive(Debug, Serialize, ToSchema)]
struct RedactedFile {
    /// Its name.
    name: String,
    /// `redacted` if it has got a new edition, `unchanged`, `awaits-original` if a rule needs a column
    /// that only the original has, or `skipped` if a rule does not fit it.
    outcome: &'static str,
    /// The number of rows that the new rules hide, if they select rows.
    #[serde(skip_serializing_if = "Option::is_none")]
    rows: Option<usize>,
    /// The reason that it was skipped, or facts about its redaction.
    messages: Vec<String>,
    /// Its earlier editions that are no longer public, and that the trash keeps.
    private_editions: Vec<FileId>,
}

impl RedactedFile {
    fn new(app: &App, dataset: EntityId, file: &ChangedFile, language: Language) -> Self {
        let (outcome, messages) = match &file.outcome {
            FileOutcome::Redacted(report) => {
                let about_rules =
                    report.more.warnings.iter().filter(|warning| warning.rule == "redaction");
                let messages = about_rules.map(|warning| warning.message.clone()).collect();
                (if report.is_new { "redacted" } else { "unchanged" }, messages)
            }
            FileOutcome::AwaitsOriginal => ("awaits-original", Vec::new()),
            FileOutcome::Skipped(reason) => ("skipped", vec![in_language(reason, language)]),
        };
        Self {
            name: file.name.clone(),
            outcome,
            rows: file.hidden_rows(),
            messages,
            private_editions: app.publisher.own_files().superseded_editions(dataset, &file.name),
        }
    }
}

/// Resolves the parameter `name` to a file or a series.
pub(crate) async fn resolve_scope(
    app: &App,
    dataset: EntityId,
    name: Option<String>,
) -> ApiResult<Scope> {
    Ok(series::scope(&app.publisher, dataset, name, app.folder_files(dataset)).await?)
}

/// Get the redaction rules of a file or a series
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
        ("name" = Option<String>, Query, description = "A file, a multi-file table, or `*` for the files of a folder's job; by default the dataset's only series"),
        LanguageParameter,
    ),
    responses(
        (status = 200, body = FileRedaction, description = "The rules"),
        (status = 422, description = "Nothing is named, and the dataset has no single file or series"),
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
    let scope = resolve_scope(&app, dataset, name).await?;
    blocking(move || {
        let redactor = app.publisher.redactor();
        Ok::<_, PublishError>(Json(match scope {
            Scope::File(name) => {
                FileRedaction::new(&redactor.redaction_rules(dataset, &name)?, language)
            }
            Scope::Series(series) => {
                FileRedaction::of_series(redactor.series_rules(dataset, &series)?, &[], language)
            }
        }))
    })
    .await
}

/// Change the redaction rules of a file or a series
///
/// The rules apply to every later edition and file, from any submitter. An added rule is also applied
/// to the public editions, which gives new ones. Earlier editions that show more move to the trash, and
/// `file.editions_with_findings` lists them for removal. A removed rule has effect from the next upload.
#[utoipa::path(
    patch,
    path = "/api/v1/datasets/{id}/redaction",
    operation_id = "change_redaction",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        DatasetPath,
        ("name" = Option<String>, Query, description = "A file, a multi-file table, or `*` for the files of a folder's job; by default the dataset's only series"),
        ("future" = Option<bool>, Query,
            description = "Allow the name of a file that is not shared yet, such as a new job's"),
        ("anyway" = Option<bool>, Query, description = "Add a rule although it matches no row, or fits only some files"),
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
    Extension(audit): Extension<About>,
    Segment(id): Segment,
    mut parameters: Parameters,
    headers: HeaderMap,
    body: Body,
) -> ApiResult<Json<ChangedRedaction>> {
    let name = parameters.one("name")?;
    let may_be_future = parameters.flag("future")?;
    let language = parameters.language()?;
    let mut options = EditionOptions::new(None, "", Submitter::Reviewer, language);
    options.anyway = parameters.flag("anyway")?;
    options.dry_run = parameters.flag("dry_run")?;
    options.redaction = Some(sent::<NewRedactionRules>(parameters, &headers, body).await?.into());
    let dataset = app.publisher.own_dataset(id.parse::<DatasetName>()?).await?;
    options.dataset = Some(dataset);

    let changed = match resolve_scope(&app, dataset, name).await? {
        Scope::File(name) => {
            audit.file(&name);
            options.name = name;
            run_to_completion(Box::pin(change_file(app, dataset, options, may_be_future))).await
        }
        Scope::Series(series) => {
            audit.file(NewJob::EVERY_FILE);
            let has_job = app.jobs().is_ok_and(|jobs| jobs.has_file(dataset, NewJob::EVERY_FILE));
            if series.is_folder && !has_job && !may_be_future {
                return Err(ApiError::new(
                    Kind::BadContent,
                    "`*` means the files of a job that publishes a whole folder, and there is none",
                    "leave out the name to change all files of a series, or add --future (?future=true)",
                ));
            }
            run_to_completion(Box::pin(change_series(app, dataset, series, options))).await
        }
    };
    changed.map(Json)
}

async fn change_file(
    app: App,
    dataset: EntityId,
    options: EditionOptions,
    may_be_future: bool,
) -> ApiResult<ChangedRedaction> {
    let language = options.language;
    let publisher = &app.publisher;
    let Some(plan) = publisher.prepare_redaction(options.clone()).await? else {
        // The file is not shared yet, so only its rules are stored.
        let has_job = app.jobs().is_ok_and(|jobs| jobs.has_file(dataset, &options.name));
        let rules =
            publisher.redact_future_file(dataset, options, may_be_future || has_job).await?;
        let redaction = FileRedaction::new(&rules, language);
        return Ok(ChangedRedaction {
            redaction,
            file: None,
            files: Vec::new(),
            other_files: Vec::new(),
        });
    };

    let redaction = FileRedaction::from_file(&plan.file, language);
    let mut changed = ChangedFile::planned(&plan);
    let mut report = publisher.commit(plan).await?;
    changed.outcome = FileOutcome::Redacted(Box::new(report.clone()));
    blocking(move || {
        let described = RedactedFile::new(&app, dataset, &changed, language);
        let mut other_files = app.series_with(dataset, &changed.name)?.files;
        other_files.retain(|name| *name != changed.name);

        // Released clients delete these editions for `--remove-earlier`.
        report.more.editions_with_findings.extend(&described.private_editions);
        let files = vec![described];
        Ok::<_, PublishError>(ChangedRedaction {
            redaction,
            file: Some(report),
            files,
            other_files,
        })
    })
    .await
}

async fn change_series(
    app: App,
    dataset: EntityId,
    series: Series,
    options: EditionOptions,
) -> ApiResult<ChangedRedaction> {
    let language = options.language;
    let changed = app.publisher.redact_series(dataset, &series, options).await?;
    blocking(move || {
        let rules = app.publisher.redactor().series_rules(dataset, &series)?;
        let files = changed.iter().map(|file| RedactedFile::new(&app, dataset, file, language));
        let mut other_files = app.index.public_files(&app.index.own(), &dataset)?;
        other_files.retain(|file| file.has_table() && !series.files.contains(&file.name));
        Ok::<_, PublishError>(ChangedRedaction {
            redaction: FileRedaction::of_series(rules, &changed, language),
            file: None,
            files: files.collect(),
            other_files: other_files.into_iter().map(|file| file.name).collect(),
        })
    })
    .await
}

#[doc(hidden)]
impl App {
    /// Returns the files that a dataset has from jobs that publish every file of a folder.
    pub fn folder_files(&self, dataset: EntityId) -> Vec<String> {
        self.jobs().map_or_default(|jobs| jobs.folder_files(dataset))
    }

    /// Returns the series of one of the agency's files. It is empty for a file without a table. Reads
    /// the disk.
    pub fn series_with(&self, dataset: EntityId, name: &str) -> Result<Series, PublishError> {
        let files = self.index.public_files(&self.index.own(), &dataset)?;
        let folder_files = self.folder_files(dataset);
        let all = SeriesFinder::new(&self.index, dataset, &files, &folder_files)?.all();
        let has_file = |series: &Series| series.files.iter().any(|file| file == name);
        Ok(all.into_iter().find(has_file).unwrap_or_default())
    }
}
