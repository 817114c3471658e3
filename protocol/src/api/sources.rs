//! API types for harvest sources: remote catalogues that a node syncs its agency's catalogue with.

use serde::{Deserialize, Serialize};

use super::check::Finding;
use super::imports::ImportReport;
use crate::time::Timestamp;

/// `POST /api/v1/sources`: a source to harvest.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct NewSource {
    /// The source's `http` or `https` URL.
    pub address: String,
    /// The kind of source. By default it is detected from the response.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub kind: Option<SourceKind>,
    /// The harvest interval, in minutes. Defaults to 360.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub every_minutes: Option<u32>,
    /// The grace period, in hours, during which entries that disappear from the source stay
    /// published. Defaults to 72.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub grace_hours: Option<u32>,
    /// Whether to reject the whole harvest if it has DCAT-AP-SE validation errors. Defaults to
    /// false.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub strict: Option<bool>,
}

/// `PATCH /api/v1/sources/{id}`: changes to a source's settings. Omitted fields keep their values.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct SourceChange {
    /// The kind of source.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub kind: Option<SourceKind>,
    /// The harvest interval, in minutes.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub every_minutes: Option<u32>,
    /// The grace period, in hours, during which entries that disappear from the source stay
    /// published.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub grace_hours: Option<u32>,
    /// Whether to reject the whole harvest if it has DCAT-AP-SE validation errors.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub strict: Option<bool>,
    /// Whether scheduled harvests are paused. A paused source can still be run manually.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub paused: Option<bool>,
}

/// `GET /api/v1/sources`: all sources, in the order they were added.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SourceList {
    /// The sources.
    pub sources: Vec<Source>,
}

/// A harvest source and its status.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Source {
    /// The source's id: eight hexadecimal digits derived from its URL.
    pub id: String,
    /// The source's URL.
    pub address: String,
    /// The kind of source.
    pub kind: SourceKind,
    /// The harvest interval, in minutes.
    pub every_minutes: u32,
    /// The grace period, in hours, during which entries that disappear from the source stay
    /// published.
    pub grace_hours: u32,
    /// Whether the whole harvest is rejected if it has DCAT-AP-SE validation errors.
    #[serde(default)]
    pub strict: bool,
    /// Whether scheduled harvests are paused. A paused source can still be run manually.
    pub paused: bool,
    /// When the source was added.
    pub added_at: Timestamp,
    /// The status of the source.
    pub state: SourceState,
    /// The number of published records that this source maintains.
    pub records: u64,
    /// When the current run started, if one is in progress.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub running_since: Option<Timestamp>,
    /// When a harvest was last attempted.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub attempted_at: Option<Timestamp>,
    /// When the source last returned a readable catalogue.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub succeeded_at: Option<Timestamp>,
    /// When the next run is due. Absent while the source is paused.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub next_run_at: Option<Timestamp>,
    /// The error from the last run. Absent if it did not fail.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub error: Option<SourceError>,
    /// The number of consecutive failed runs.
    pub failures: u32,
    /// The records that have disappeared from the source but are still published.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub waiting: Option<Waiting>,
    /// The latest runs, newest first, at most 20.
    pub runs: Vec<SourceRun>,
}

/// The kind of catalogue at a source's URL.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "kebab-case")]
pub enum SourceKind {
    /// Detect the kind from the response.
    #[default]
    Auto,
    /// DCAT as RDF, in a single document or paginated.
    Rdf,
    /// A DCAT-US 1.1 `data.json` file.
    DcatUs,
    /// A CKAN site.
    Ckan,
    /// A DCAT-AP Feed.
    DcatApFeed,
}

/// The status of a source.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum SourceState {
    /// The source has not been harvested yet.
    New,
    /// The catalogue is in sync with the source.
    InStep,
    /// Some entries have disappeared from the source. They will be withdrawn after the grace period
    /// unless they reappear.
    Waiting,
    /// So many entries have disappeared that the source may be faulty. It needs review.
    Suspicious,
    /// The last run failed.
    Failing,
    /// The last harvest was rejected because of validation errors. The previously harvested records
    /// stay published.
    Refused,
    /// The source only runs when started manually.
    Paused,
}

/// The reason that a run failed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SourceError {
    /// A description of the error.
    pub reason: String,
    /// How to fix the error.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub hint: Option<String>,
    /// The line of the document on which the error occurred, if known.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub line: Option<u64>,
    /// The first errors that caused a strict source to be rejected, at most 10.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub findings: Vec<Finding>,
}

/// Records that have disappeared from a source but are still published.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Waiting {
    /// The number of records.
    pub records: u64,
    /// The number of those records that are datasets.
    pub datasets: u64,
    /// When the first of them disappeared.
    pub since: Timestamp,
    /// When the first of them will be withdrawn unless it reappears. Absent if the withdrawal needs
    /// manual confirmation.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub withdrawn_after: Option<Timestamp>,
    /// The reason to suspect a fault in the source, if there is one.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub suspicion: Option<Suspicion>,
    /// The number of new records from the same harvest that are held back with them.
    pub held_back: u64,
}

/// A reason to suspect that a source returned a faulty catalogue.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum Suspicion {
    /// The catalogue is empty.
    Emptied,
    /// More than a fifth of the datasets disappeared at once.
    Shrunk,
    /// More than a fifth of the datasets disappeared and as many new ones appeared. Either it is a
    /// different catalogue, or all identifiers have changed.
    Replaced,
}

/// One run of a source.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SourceRun {
    /// When the run started.
    pub started_at: Timestamp,
    /// The duration, in milliseconds.
    pub took_ms: u64,
    /// The outcome of the run.
    pub outcome: Outcome,
    /// The number of records created.
    pub created: u64,
    /// The number of records changed.
    pub changed: u64,
    /// The number of records withdrawn.
    pub withdrawn: u64,
    /// The number of unchanged records.
    pub unchanged: u64,
    /// The number of records skipped because an older source also provides them.
    pub left: u64,
    /// The error, if the run failed.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub error: Option<SourceError>,
}

/// The outcome of a harvest run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    /// The source reported no changes since the previous harvest.
    NotModified,
    /// The catalogue was fetched and imported.
    TakenIn,
    /// The catalogue could not be fetched or imported. Nothing was changed.
    Failed,
}

/// `POST /api/v1/sources/{id}/run`: the changes that a run made, or would make.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SourceReport {
    /// The run, including its error if it failed.
    pub run: SourceRun,
    /// The import report. Absent if no catalogue was read.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub report: Option<ImportReport>,
    /// The source after the run.
    pub source: Source,
}

/// The number of sources, in total and by problem.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SourcesStatus {
    /// The total number of sources.
    pub total: u64,
    /// The number of sources that could not be read in their last run.
    pub failing: u64,
    /// The number of sources whose last harvest was rejected because of validation errors.
    #[serde(default)]
    pub refused: u64,
    /// The number of sources waiting for an operator to confirm a large withdrawal.
    pub suspicious: u64,
}
