//! API endpoints for table schemas: reading one, correcting one, and previewing a file.

use axum::Json;
use axum::body::Body;
use axum::http::HeaderMap;
use dela_catalogue::language::Language;
use dela_core::files::uploads::{UploadError, UploadId};
use dela_core::publish::{
    EditionOptions, EditionPlan, EditionSource, PublishError, SchemaCorrection, Submitter,
    UploadReport, in_language,
};
use dela_core::query::DatasetName;
use dela_core::tables::{Tables, Target};
use dela_files::Received;
use dela_protocol::api::{EditionReport, Extended, FileConformance, Finding, Severity};
use dela_protocol::edition::Edition;
use dela_protocol::id::EntityId;
use dela_tables::diff::Difference;
use dela_tables::exchange::{self, Imported};
use dela_tables::limits::SCHEMA_BYTES_MAX;
use dela_tables::schema::TableSchema;
use serde::Serialize;
use serde_json::Value;
use utoipa::ToSchema;

use super::redaction::{FileRedaction, RedactParameter};
use super::specifications::conformance;
use super::{files, uploads};
use crate::api::rows::TableParameters;
use crate::app::App;
use crate::error::{ApiError, ApiResult, refused};
use crate::request::openapi::{DatasetPath, DryRunParameter, LanguageParameter};
use crate::request::table::TableRequest;
use crate::request::{
    Parameters, Segment, blocking, blocking_large, blocking_query, body, run_to_completion,
};
use crate::response::conditional::ConditionalRequest;

/// How many tables of a file have their schema in a report.
const REPORTED_MAX: usize = 8;

/// The submitter of a request that has no guard.
pub(crate) const PROGRAM: Submitter = Submitter::Program { is_guarded: false };

/// How the tables of a file are read.
#[derive(Debug, Default, Serialize, ToSchema)]
pub(crate) struct TableNotices {
    /// The Table Schemas of the first eight tables in the file.
    #[schema(value_type = Vec<Object>)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    schemas: Vec<Value>,
    /// How the main table differs from that of the previous edition, as in
    /// `GET /api/v1/datasets/{id}/changes`.
    #[schema(value_type = Option<Object>)]
    #[serde(skip_serializing_if = "Option::is_none")]
    difference: Option<Difference>,
    /// How the file conforms to each of the dataset's first three specifications.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) conformance: Vec<FileConformance>,
    /// The redaction rules that were applied to the file.
    #[serde(skip_serializing_if = "Option::is_none")]
    redaction: Option<FileRedaction>,
    /// The other files of its multi-file table, whose schemas were corrected with it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    corrected_parts: Vec<String>,
}

/// The report of an upload or of a corrected schema.
pub(crate) type FileReport = Extended<UploadReport, TableNotices>;

/// Describes the tables of a planned edition, and gives the plan back.
pub(crate) async fn describe_tables(plan: EditionPlan) -> ApiResult<(EditionPlan, TableNotices)> {
    blocking_large(move || {
        let file = &plan.file;
        // The list ends at the first table that is missing or cannot be exported.
        let tables = (0..REPORTED_MAX).map_while(|index| file.table_file(index).ok().flatten());
        let schemas = tables.map_while(|table| exchange::export_stored(&table).ok()).collect();
        let difference = file.difference.clone();

        let mut redaction = None;
        if file.redacted().is_some() {
            let mut described = FileRedaction::from_file(file, plan.language());
            if plan.is_preview() {
                described.visible_values = file.visible_values().map_err(PublishError::Disk)?;
            }
            redaction = Some(described);
        }

        let corrected_parts = plan.other_parts();
        let notices = TableNotices {
            schemas,
            difference,
            conformance: Vec::new(),
            redaction,
            corrected_parts,
        };
        Ok::<_, ApiError>((plan, notices))
    })
    .await
}

/// Schemas that a publisher has supplied.
#[derive(Debug, Default)]
pub(crate) struct SuppliedSchemas {
    tables: Option<Vec<TableSchema>>,
    /// A warning for each part that is not honoured.
    ignored: Vec<Finding>,
}

impl SuppliedSchemas {
    fn read(bytes: &[u8], language: Language) -> ApiResult<Self> {
        let Imported { tables, ignored, .. } =
            exchange::import(bytes).map_err(|refusal| refused(&refusal))?;
        let remedy = match language {
            Language::Swedish => "ingen: resten av schemat används",
            Language::English => "none: the rest of the schema is used",
        };
        let ignored = ignored.iter().map(|sentence| Finding {
            severity: Severity::Warning,
            rule: "schema-part-ignored".to_owned(),
            subject: "schema".to_owned(),
            path: None,
            line: None,
            message: in_language(sentence, language),
            why: String::new(),
            remedy: remedy.to_owned(),
        });
        Ok(Self { tables: Some(tables), ignored: ignored.collect() })
    }

    /// Returns the id of the upload that the parameter `schema` names.
    pub(crate) fn upload_parameter(parameters: &mut Parameters) -> ApiResult<Option<UploadId>> {
        parameters
            .parsed("schema", "the last segment of the URL that POST /api/v1/uploads returned")
    }

    /// Reads the schemas in a completed upload. The upload is kept, so that the request can be
    /// repeated.
    pub(crate) async fn from_upload(
        app: &App,
        upload: Option<UploadId>,
        language: Language,
    ) -> ApiResult<Self> {
        let Some(upload) = upload else { return Ok(Self::default()) };
        let received = uploads::completed_file(app, upload).await?;
        if received.bytes > SCHEMA_BYTES_MAX as u64 {
            let detail = format!("the schema is larger than {} MiB", SCHEMA_BYTES_MAX >> 20);
            return Err(ApiError::bad_request(detail, "is it the data file?"));
        }
        blocking(move || {
            let bytes = std::fs::read(received.draft.path()).map_err(UploadError::Disk)?;
            Self::read(&bytes, language)
        })
        .await
    }

    /// Prepares an upload that must fit these schemas, and describes its tables unless its findings
    /// refuse it.
    pub(crate) async fn prepare(
        self,
        app: &App,
        received: Received,
        mut options: EditionOptions,
    ) -> ApiResult<(EditionPlan, TableNotices)> {
        let language = options.language;
        options.must_fit = self.tables.as_ref().map(Vec::len);
        options.file.schemas = self.tables;
        let mut plan =
            Box::pin(app.publisher.prepare(EditionSource::New(received), options)).await?;
        // A file that its findings refuse fails here, before its tables are described.
        plan.verdict()?;
        plan.joining.warnings.splice(..0, self.ignored);
        Box::pin(conformance::describe_with_conformance(app, plan, language)).await
    }
}

/// Get the schema of a dataset's table
///
/// Returns a Frictionless Table Schema that describes the table's CSV download. Properties that
/// begin with `dela:` say how the file is read, whether the publisher has confirmed that, and what
/// may be summed.
#[utoipa::path(
    get,
    path = "/api/v1/datasets/{id}/schema",
    operation_id = "table_schema",
    tag = "datasets",
    params(DatasetPath, TableParameters),
    responses((status = 200, body = Object, description = "The Table Schema"))
)]
pub(crate) async fn get(
    app: App,
    Segment(id): Segment,
    request: ConditionalRequest,
) -> ApiResult<Json<Value>> {
    let table_request = TableRequest::read(&request.query)?;
    table_request.allow_only(&["_edition"])?;

    let dataset = id.parse::<DatasetName>()?;
    let selection = app.select(dataset, &table_request, Tables::select).await?;
    let table = app.open(selection).await?;
    blocking_query(move || table.table_schema().map(Json)).await
}

/// Confirm or correct the schema of a dataset's table
///
/// Signs a schema for the newest edition of a file, without a new upload. Every node then reads
/// the file by it, and it carries over to later editions. A schema that does not fit the file is
/// rejected. The tables that it describes come first in the file, unless `_table` is given.
///
/// The columns and the chart of a multi-file table are corrected in all its files at once, unless
/// `_file` names one of them.
#[utoipa::path(
    put,
    path = "/api/v1/datasets/{id}/schema",
    operation_id = "set_table_schema",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        DatasetPath,
        ("_file" = Option<String>, Query,
            description = "The name or address of a table, or the name of one file"),
        ("_table" = Option<u64>, Query,
            description = "The index of the table that the schema is for, starting at 0"),
        DryRunParameter,
        LanguageParameter,
    ),
    request_body(content = Object, description = "A Table Schema or CSVW document"),
    responses((status = 200, body = EditionReport, description = "The edition"))
)]
pub(crate) async fn set(
    app: App,
    Segment(id): Segment,
    headers: HeaderMap,
    mut parameters: Parameters,
    stream: Body,
) -> ApiResult<Json<FileReport>> {
    let table_request = TableRequest { file: parameters.one("_file")?, ..TableRequest::default() };
    let table_index: Option<usize> =
        parameters.parsed("_table", "the index of a table, such as 0")?;
    let dry_run = parameters.flag("dry_run")?;
    let language = parameters.language()?;
    parameters.finish()?;

    let bytes = body(&headers, stream, SCHEMA_BYTES_MAX).await?;
    let supplied = blocking(move || SuppliedSchemas::read(&bytes, language)).await?;
    let dataset = app.publisher.own_dataset(id.parse::<DatasetName>()?).await?;

    let work = async move {
        let tables = supplied.tables.unwrap_or_default();
        let mut plan =
            Box::pin(plan_correction(&app, dataset, &table_request, table_index, tables, language))
                .await?;
        plan.set_dry_run(dry_run);
        plan.joining.warnings.extend(supplied.ignored);
        let (plan, notices) = describe_tables(plan).await?;
        Ok::<_, ApiError>(Extended { base: app.publisher.commit(plan).await?, more: notices })
    };
    run_to_completion(Box::pin(work)).await.map(Json)
}

/// Plans new schemas for the table or the file that a request names.
async fn plan_correction(
    app: &App,
    dataset: EntityId,
    table_request: &TableRequest,
    table_index: Option<usize>,
    schemas: Vec<TableSchema>,
    language: Language,
) -> ApiResult<EditionPlan> {
    // Without a name, the schema of one file is for the first file, as in earlier releases.
    let may_be_for_multi_file_table =
        table_request.file.is_some() || schemas.iter().any(SchemaCorrection::describes_table);
    if may_be_for_multi_file_table {
        let table_request = TableRequest { table: table_index, ..table_request.clone() };
        let selection =
            app.select(DatasetName::Id(dataset), &table_request, Tables::select).await?;
        if let Target::MultiFile(table) = selection.target {
            let Ok([schema]) = <[TableSchema; 1]>::try_from(schemas) else {
                let hint = "send one schema, or name one of the table's files with _file";
                return Err(ApiError::bad_request("a multi-file table has one schema", hint));
            };
            let correction = SchemaCorrection::of_table(schema);
            let plan = app.publisher.correct_table(dataset, &table.name, &correction, language);
            return Ok(plan.await?);
        }
    }
    plan_file_correction(app, dataset, table_request, table_index, schemas, language).await
}

/// Plans new schemas for one file.
async fn plan_file_correction(
    app: &App,
    dataset: EntityId,
    table_request: &TableRequest,
    table_index: Option<usize>,
    schemas: Vec<TableSchema>,
    language: Language,
) -> ApiResult<EditionPlan> {
    let publisher = &app.publisher;
    let shared = app.edition(DatasetName::Id(dataset), table_request).await?;
    let file = publisher.read_shared(dataset, &shared.name, None).await?;
    let current_schemas = blocking_large(move || Ok::<_, ApiError>(file.schemas_in_use())).await?;

    let mut options = EditionOptions::new(Some(dataset), &shared.name, PROGRAM, language);
    options.must_fit = Some(schemas.len());
    options.file.schemas = Some(merge_schemas(current_schemas, schemas, table_index)?);
    let plan = publisher.prepare(EditionSource::Current, options).await?;

    // A correction that names neither a file nor a later table also applies to the other parts.
    let names_file_or_table =
        table_request.file.is_some() || table_index.is_some_and(|index| index > 0);
    if names_file_or_table {
        return Ok(plan);
    }
    plan.verdict()?;
    Ok(publisher.correct_other_parts(plan).await?)
}

/// Inserts supplied schemas among a file's current ones: at `table_index`, or else first.
fn merge_schemas(
    mut current: Vec<TableSchema>,
    mut supplied: Vec<TableSchema>,
    table_index: Option<usize>,
) -> ApiResult<Vec<TableSchema>> {
    let count = current.len();
    let table_index = table_index.unwrap_or_default();
    if table_index > 0 && table_index >= count {
        let hint = format!("the file has {count} tables, and the first is _table=0");
        return Err(ApiError::bad_request("the file has no such table", hint));
    }

    // A schema that names no source, such as a sheet, is for the table at its position.
    for (schema, table) in supplied.iter_mut().zip(current.iter().skip(table_index)) {
        if schema.source.is_empty() {
            schema.source.clone_from(&table.source);
        }
    }

    // Each supplied schema replaces the current one with the same source.
    current.retain(|table| supplied.iter().all(|schema| schema.source != table.source));
    let position = table_index.min(current.len());
    current.splice(position..position, supplied);
    Ok(current)
}

/// How a file would be read.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct FilePreview {
    /// The file name.
    name: String,
    /// The edition that would be published.
    edition: Edition,
    /// The reason that the file cannot be shown as a table, if it cannot.
    #[serde(skip_serializing_if = "Option::is_none")]
    no_table: Option<String>,
    /// Warnings about the file and its tables.
    warnings: Vec<Finding>,
    #[serde(flatten)]
    tables: TableNotices,
}

impl FilePreview {
    /// Like [`Self::new`], for a file whose privacy findings nobody has confirmed.
    pub(crate) fn for_review(plan: EditionPlan, tables: TableNotices, language: Language) -> Self {
        let warnings = plan.review_warnings();
        Self { warnings, ..Self::new(plan, tables, language) }
    }

    pub(crate) fn new(plan: EditionPlan, tables: TableNotices, language: Language) -> Self {
        let warnings = plan.warnings();
        let name = plan.file.name().to_owned();
        let no_table =
            plan.file.contents.refusal.map(|refusal| in_language(&refusal.message, language));
        Self { name, edition: plan.file.edition, no_table, warnings, tables }
    }
}

/// Preview a file that has no dataset yet
///
/// Reads an uploaded file, and returns its proposed schemas and all warnings. Nothing is shared.
#[utoipa::path(
    post,
    path = "/api/v1/previews",
    operation_id = "preview_file",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        ("name" = String, Query, description = "The name of the file"),
        ("upload" = Option<String>, Query,
            description = "The id of a completed upload at `/api/v1/uploads`, instead of a request \
            body"),
        ("schema" = Option<String>, Query,
            description = "The id of a completed upload with a Table Schema or CSVW document"),
        ("conforms_to" = Option<Vec<String>>, Query,
            description = "A specification to check against, by its IRI or id (repeatable)"),
        ("anyway" = Option<bool>, Query, description = "Preview the file despite privacy findings"),
        RedactParameter,
        LanguageParameter,
    ),
    request_body(content = Vec<u8>, content_type = "application/octet-stream",
        description = "The file"),
    responses((status = 200, body = FilePreview, description = "The preview"))
)]
pub(crate) async fn preview(
    app: App,
    headers: HeaderMap,
    mut parameters: Parameters,
    stream: Body,
) -> ApiResult<Json<FilePreview>> {
    let name = files::required_file_name(&mut parameters)?;
    let upload = uploads::upload_parameter(&mut parameters)?;
    let schema = SuppliedSchemas::upload_parameter(&mut parameters)?;
    let anyway = parameters.flag("anyway")?;
    let language = parameters.language()?;
    let mut options = EditionOptions::new(None, &name, PROGRAM, language);
    options.anyway = anyway;
    options.conforms_to = parameters.many("conforms_to");
    options.redaction = RedactParameter::read(&mut parameters)?;
    parameters.finish()?;

    let work = async {
        let supplied = SuppliedSchemas::from_upload(&app, schema, language).await?;
        let received = files::receive(&app, upload, &headers, stream).await?;
        let (plan, tables) = supplied.prepare(&app, received, options).await?;
        Ok::<_, ApiError>(FilePreview::new(plan, tables, language))
    };
    Box::pin(work).await.map(Json)
}
