//! The coverage of a combined table: its participants, deviations and missing files.

use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse as _, Response};
use dela_core::combined::{CombinedTable, IncludedFile, MissingData, origin};
use dela_protocol::api::{CombinedEdition, CombinedSources, DataOrigin, MissingRows};
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::time::Timestamp;
use dela_tables::Warning;
use dela_tables::specification::Report;
use serde::Serialize;
use utoipa::ToSchema;

use super::add_table_headers;
use crate::api::rows::SHORT;
use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::public_url::PublicAddress;
use crate::request::openapi::SpecificationPath;
use crate::request::{Parameters, Segment, blocking_query};

/// The sources of a combined table.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Coverage {
    /// The id of the specification.
    specification: EntityId,
    /// Its title.
    title: String,
    /// Whether publicly shared rows are not included.
    partial: bool,
    /// The hash of the specification and the included editions.
    version: String,
    /// The number of rows.
    rows: u64,
    /// The number of publishers that are included.
    publishers: u64,
    /// The licences of the included datasets.
    licences: Vec<String>,
    /// The included tables, in the order of their rows.
    editions: Vec<CoveredEdition>,
    /// In the short form: every dataset that has rows in the table. `editions` then has only the
    /// first 100 tables.
    #[serde(skip_serializing_if = "Option::is_none")]
    datasets: Option<Vec<CoveredDataset>>,
    /// The datasets and files that follow the specification, but are not included.
    missing: Vec<MissingRows>,
    /// The records that this node lacks. They may add or change rows, so the table is partial.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    missing_records: Vec<MissingRecords>,
    /// The files and tables that repeat included rows, or are of another kind.
    skipped: Vec<SkippedTable>,
    /// The warnings about the table, each with `code` and `message`.
    #[schema(value_type = Vec<Object>)]
    warnings: Vec<Warning>,
    /// For municipal data, the municipalities that are not included.
    #[serde(skip_serializing_if = "Option::is_none")]
    absent_municipalities: Option<Vec<AbsentMunicipality>>,
}

/// An included table, and how it follows the specification.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct CoveredEdition {
    #[serde(flatten)]
    edition: CombinedEdition,
    /// The number of its rows that repeat the key of an earlier row.
    duplicates: u64,
    /// The report that `dela check FILE --schema SCHEMA.json` gives: its `mapping`,
    /// `missing_required`, `deviations`, `coordinates`, `period` and `warnings`.
    #[schema(value_type = Object)]
    report: Report,
}

/// The included tables of one dataset, added up.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct CoveredDataset {
    #[serde(flatten)]
    origin: DataOrigin,
    /// The number of its included tables.
    editions: u64,
    /// The number of their rows.
    rows: u64,
    /// The number of those rows that deviate from the specification.
    deviating_rows: u64,
    /// The time at which the newest of them was published.
    issued_at: Timestamp,
}

impl CoveredDataset {
    fn of(tables: &[IncludedFile]) -> Option<Self> {
        Some(Self {
            origin: origin(&tables.first()?.participant),
            editions: tables.len() as u64,
            rows: tables.iter().map(|table| table.report.rows).sum(),
            deviating_rows: tables.iter().map(|table| table.report.deviating_rows).sum(),
            issued_at: tables.iter().map(|table| table.issued_at).max()?,
        })
    }
}

/// A file or table that is left out without making the table partial.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct SkippedTable {
    #[serde(flatten)]
    origin: DataOrigin,
    /// The name of the file.
    file: String,
    /// The index of the table, if only one of the file's tables is meant.
    #[serde(skip_serializing_if = "Option::is_none")]
    table: Option<u64>,
    /// The file that is included in its place. Without it, the file is of another kind.
    #[serde(skip_serializing_if = "Option::is_none")]
    same_as: Option<String>,
}

/// Records that this node lacks.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct MissingRecords {
    /// The id of their agency, unless they may be any agency's.
    #[serde(skip_serializing_if = "Option::is_none")]
    agency: Option<AgencyId>,
    /// The reason, such as `suspended`, `low-disk` or `catching-up`. Later versions may add reasons.
    reason: &'static str,
}

/// A municipality that has no rows in a combined table.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct AbsentMunicipality {
    /// Its four-digit code.
    code: String,
    /// Its name.
    name: String,
}

impl Coverage {
    /// Describes a combined table. The short form lists fewer editions, and adds an entry for each
    /// dataset.
    fn of(combined: &CombinedTable, is_short: bool) -> Self {
        let editions_max = if is_short { CombinedSources::SHORT_LIST_MAX } else { usize::MAX };
        let sources_by_dataset =
            combined.sources.chunk_by(|a, b| a.participant.named == b.participant.named);
        let editions = combined.sources.iter().take(editions_max).map(|source| CoveredEdition {
            edition: source.view(),
            duplicates: source.duplicates,
            report: Report::clone(&source.report),
        });

        let skipped = combined.skipped.iter().map(|skipped| SkippedTable {
            origin: origin(&skipped.participant),
            file: skipped.file.clone(),
            table: skipped.table.map(|table| table as u64),
            same_as: skipped.same_as.clone(),
        });

        let absent_municipalities = combined.absent_municipalities().map(|municipalities| {
            let views = municipalities.into_iter().map(|municipality| AbsentMunicipality {
                code: municipality.code.to_owned(),
                name: municipality.name.to_owned(),
            });
            views.collect()
        });
        let missing_records = combined
            .gaps
            .iter()
            .map(|gap| MissingRecords { agency: gap.agency, reason: gap.reason.code() });

        Self {
            specification: combined.specification.id,
            title: combined.specification.title.clone(),
            partial: combined.is_partial(),
            version: combined.version.clone(),
            rows: combined.table.rows() as u64,
            publishers: combined.publishers() as u64,
            licences: combined.licences(),
            editions: editions.collect(),
            datasets: is_short.then(|| sources_by_dataset.filter_map(CoveredDataset::of).collect()),
            missing: combined.missing.iter().map(MissingData::view).collect(),
            missing_records: missing_records.collect(),
            skipped: skipped.collect(),
            warnings: combined.warnings.clone(),
            absent_municipalities,
        }
    }
}

/// Get the coverage of a combined table
///
/// Lists the included editions with their deviations, the datasets and files that are missing or
/// skipped, and for municipal data the municipalities that are absent.
#[utoipa::path(
    get,
    path = "/api/v1/specifications/{id}/coverage",
    operation_id = "combined_coverage",
    tag = "specifications",
    params(
        SpecificationPath,
        ("_short" = Option<bool>, Query,
            description = "Add up the included tables of each dataset, and list only the first 100"),
    ),
    responses((status = 200, body = Coverage, description = "The coverage"))
)]
pub(crate) async fn coverage(
    app: App,
    Segment(id): Segment,
    base_url: PublicAddress,
    mut parameters: Parameters,
) -> ApiResult<Response> {
    let is_short = parameters.flag(SHORT)?;
    parameters.finish()?;
    let combined = app.combined(&id).await?;
    blocking_query(move || {
        let body = serde_json::to_vec(&Coverage::of(&combined, is_short));
        let body = body.map_err(|error| ApiError::internal(&error))?;
        let mut response = ([(CONTENT_TYPE, "application/json")], body).into_response();
        add_table_headers(&combined, &base_url, response.headers_mut());
        Ok::<_, ApiError>(response)
    })
    .await
}
