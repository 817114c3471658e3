//! API endpoints that list a dataset's files and compare their editions.

use axum::Json;
use dela_catalogue::language::Language;
use dela_core::files::cache::DatasetRef;
use dela_core::publish::storage::edition_files::SharedEdition;
use dela_core::publish::{in_language, table_warning};
use dela_core::query::DatasetName;
use dela_files::{Changes, EditionSchema};
use dela_protocol::api::{DataUrls, DatasetView, Extended, Finding};
use dela_protocol::edition::DataFile;
use dela_protocol::id::FileId;
use dela_protocol::time::Timestamp;
use dela_tables::diff::{Counts, Difference};
use dela_tables::schema::Status;
use serde::Serialize;
use utoipa::ToSchema;

use super::rows::page::ResultWarning;
use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::public_url::PublicAddress;
use crate::request::openapi::{DatasetPath, LanguageParameter};
use crate::request::table::TableRequest;
use crate::request::{Parameters, Segment, blocking};
use crate::response::conditional::ConditionalRequest;
use crate::tables::urls::Urls;
use crate::tables::{Compared, citation};

/// How many warnings are listed for one file. The response for a table has all of its own.
const WARNINGS_MAX: usize = 30;

/// The files of a dataset.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct FileList {
    /// The files, in the order in which they were first shared.
    #[schema(value_type = Vec<ListedFile>)]
    files: Vec<Extended<ListedFile, DataUrls>>,
}

/// A file, with the status of the tables in its newest edition.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct ListedFile {
    /// The file name.
    name: String,
    /// The source of the schema of its main table: `confirmed` by the publisher, `declared` by the
    /// file, or `inferred`.
    #[schema(value_type = Option<String>)]
    #[serde(skip_serializing_if = "Option::is_none")]
    schema_status: Option<Status>,
    /// Reasons to doubt its tables.
    warnings: Vec<Finding>,
    /// Why it has no table, if it has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    no_table: Option<String>,
    /// Its editions, newest first.
    editions: Vec<ListedEdition>,
    /// The multi-file table that it is a part of.
    #[serde(skip_serializing_if = "Option::is_none")]
    part_of: Option<String>,
}

/// An edition of a file.
#[derive(Debug, Serialize, ToSchema)]
struct ListedEdition {
    /// The BLAKE3 hash of the content.
    file: FileId,
    /// When it was published.
    issued_at: Timestamp,
    /// How to cite it.
    citation: String,
    /// How its main table differs from that of the edition before it.
    #[serde(skip_serializing_if = "Option::is_none")]
    changes: Option<RowCounts>,
}

/// How many rows of a table differ from an earlier edition.
#[derive(Debug, Clone, Serialize, ToSchema)]
pub(crate) struct RowCounts {
    /// The hash of the earlier edition.
    since: FileId,
    /// The number of new rows.
    added: usize,
    /// The number of rows that are gone.
    removed: usize,
    /// The number of rows with other values.
    changed: usize,
    /// The number of other rows.
    unchanged: usize,
}

impl From<Changes> for RowCounts {
    fn from(changes: Changes) -> Self {
        let Counts { added, removed, changed, unchanged, .. } = changes.counts;
        Self { since: changes.since, added, removed, changed, unchanged }
    }
}

/// List a dataset's files
///
/// Returns each file with the warnings about its tables, and each edition with a citation and the
/// numbers of rows that it changed.
#[utoipa::path(
    get,
    path = "/api/v1/datasets/{id}/files",
    operation_id = "list_files",
    tag = "datasets",
    params(DatasetPath, LanguageParameter),
    responses((status = 200, body = FileList, description = "The files"))
)]
pub(crate) async fn list(
    app: App,
    Segment(id): Segment,
    base_url: PublicAddress,
    mut parameters: Parameters,
) -> ApiResult<Json<FileList>> {
    let language = parameters.language()?;
    parameters.finish()?;

    let finder = app.clone();
    let dataset = id.parse::<DatasetName>()?;
    let (view, mut list) = blocking(move || {
        let view = finder.index.dataset(&dataset)?;
        let list = describe_files(&finder, &base_url, &view, language)?;
        Ok::<_, ApiError>((view, list))
    })
    .await?;

    add_unsigned_warnings(&app, view, &mut list, language).await;
    Ok(Json(list))
}

fn describe_files(
    app: &App,
    base_url: &PublicAddress,
    view: &DatasetView,
    language: Language,
) -> ApiResult<FileList> {
    let groups = app.index.file_groups(view)?;
    let urls = Urls { base_url, dataset: view.summary.id };

    let mut files = Vec::new();
    for file in &view.files {
        let part_of = groups.grouping().table_of(&file.name).map(|table| table.name.clone());
        let listed = describe_file(app, base_url, view, file, part_of, language)?;
        files.push(Extended { base: listed, more: urls.of_file(&groups, file) });
    }
    Ok(FileList { files })
}

/// Adds the warnings about the first table that has no signed schema.
async fn add_unsigned_warnings(
    app: &App,
    view: DatasetView,
    list: &mut FileList,
    language: Language,
) {
    // Release 0.1.0 signed no warnings. Finding them means reading the table, so only one file is
    // read.
    let listed_files = list.files.iter_mut().map(|file| &mut file.base);
    let first_unsigned = listed_files
        .zip(view.files)
        .find(|(listed, file)| listed.schema_status.is_none() && file.has_table());
    let Some((listed, file)) = first_unsigned else { return };
    let Some(newest) = file.editions.into_iter().next() else { return };

    let dataset = DatasetRef { agency: view.summary.agency, dataset: view.summary.id };
    let edition = SharedEdition { named: dataset, name: file.name, edition: newest };
    let Some(table) = app.small_table(edition).await else { return };

    let warnings = table.warnings().iter();
    listed.warnings =
        warnings.map(|warning| table_warning(&listed.name, "", warning, language)).collect();
    listed.schema_status = Some(table.status());
}

fn describe_file(
    app: &App,
    base_url: &PublicAddress,
    view: &DatasetView,
    file: &DataFile,
    part_of: Option<String>,
    language: Language,
) -> ApiResult<ListedFile> {
    let dataset = DatasetRef { agency: view.summary.agency, dataset: view.summary.id };
    let signed_schemas = dela_core::files::tables::file_schemas(&app.index, dataset, &file.name)?;
    let schema_of = |hash: &FileId| EditionSchema::decode(signed_schemas.as_ref()?.of(hash)?);

    let editions = file.editions.iter().map(|edition| ListedEdition {
        file: edition.file,
        issued_at: edition.issued_at,
        citation: citation(&base_url.of(""), view, file, edition, language),
        changes: schema_of(&edition.file).and_then(|schema| schema.changes).map(RowCounts::from),
    });

    let newest_schema =
        file.newest().and_then(|newest| schema_of(&newest.file)).unwrap_or_default();
    let warnings = newest_schema.tables.iter().flat_map(|table| {
        // A warning names its table only if the file has several.
        let source = if newest_schema.tables.len() > 1 { table.source.as_str() } else { "" };
        table
            .warnings
            .iter()
            .map(move |warning| table_warning(&file.name, source, warning, language))
    });

    Ok(ListedFile {
        name: file.name.clone(),
        schema_status: newest_schema.tables.first().map(|table| table.status),
        warnings: warnings.take(WARNINGS_MAX).collect(),
        no_table: newest_schema
            .no_table
            .as_ref()
            .map(|refusal| in_language(&refusal.message, language)),
        editions: editions.collect(),
        part_of,
    })
}

/// The difference between two editions of a table.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct TableChanges {
    /// The file name.
    name: String,
    /// The hash of the later edition.
    edition: FileId,
    /// The hash of the earlier edition.
    since: FileId,
    /// `counts` has the numbers of rows added, removed, changed and unchanged, and `rows` the old
    /// and new values of the first 200 that differ, in the order of `columns`. Rows are matched by
    /// the columns in `key`, or whole if it is empty.
    #[schema(value_type = Object)]
    difference: Difference,
    /// The warnings that similar files or sheets were not compared.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    warnings: Vec<ResultWarning>,
}

/// Compare two editions of a table
///
/// By default the newest edition is compared with the one before it.
#[utoipa::path(
    get,
    path = "/api/v1/datasets/{id}/changes",
    operation_id = "table_changes",
    tag = "datasets",
    params(
        DatasetPath,
        ("_file" = Option<String>, Query,
            description = "The name of the file, if there are several"),
        ("_table" = Option<u64>, Query,
            description = "The index of the table in the file, starting at 0"),
        ("_edition" = Option<String>, Query, description = "The BLAKE3 hash of the later edition"),
        ("_since" = Option<String>, Query, description = "The BLAKE3 hash of the earlier edition"),
    ),
    responses((status = 200, body = TableChanges, description = "The difference"))
)]
pub(crate) async fn changes(
    app: App,
    Segment(id): Segment,
    request: ConditionalRequest,
) -> ApiResult<Json<TableChanges>> {
    let table_request = TableRequest::read(&request.query)?;
    table_request.allow_only(&["_edition", "_since"])?;
    let Compared { name, old, new, difference, notices } =
        Box::pin(app.compare_editions(id.parse::<DatasetName>()?, &table_request)).await?;
    let warnings = notices.into_iter().map(ResultWarning::from).collect();
    Ok(Json(TableChanges { name, edition: new.file, since: old.file, difference, warnings }))
}
