//! API types for combined tables: the rows of all datasets that follow one specification.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::id::{AgencyId, EntityId, FileId};
use crate::time::Timestamp;

/// The fields that `GET /api/v1/specifications/{id}/rows` has in addition to a dataset's rows.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct CombinedSources {
    /// Whether publicly shared rows are not included. `missing` has the reasons.
    pub partial: bool,
    /// The hash of the specification and the included editions. Equal versions have equal rows.
    pub version: String,
    /// The included tables, in the order of their rows.
    pub editions: Vec<CombinedEdition>,
    /// The licences of the included datasets.
    pub licences: Vec<String>,
    /// The datasets and files that follow the specification, but are not included.
    pub missing: Vec<MissingRows>,
    /// Set while a newer version is being built: changes since this time may be missing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub as_of: Option<Timestamp>,
    /// Set in the short form, in which `editions` and `missing` have at most 100 entries.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub counts: Option<SourceCounts>,
}

/// The sizes of a combined table's lists, however much of them a response has.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct SourceCounts {
    /// The number of included tables.
    pub editions: u64,
    /// The number of files that they are in.
    pub files: u64,
    /// The number of their publishers.
    pub publishers: u64,
    /// The number of datasets and files that are not included.
    pub missing: u64,
}

/// A dataset that follows a specification.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct DataOrigin {
    /// The name of the dataset's publisher, or else of its agency.
    pub publisher: String,
    /// The name of the agency that shares it.
    pub agency_name: String,
    /// The id of that agency.
    pub agency: AgencyId,
    /// The id of the dataset.
    pub dataset: EntityId,
    /// True if the agency only lists the dataset for its publisher.
    #[serde(skip_serializing_if = "core::ops::Not::not", default)]
    pub listed: bool,
    /// True if the lister, and not the publisher, has attached it to the specification.
    #[serde(skip_serializing_if = "core::ops::Not::not", default)]
    pub attached: bool,
}

/// A table that is included in a combined table.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct CombinedEdition {
    /// Its dataset.
    #[serde(flatten)]
    pub origin: DataOrigin,
    /// The name of the file.
    pub file: String,
    /// The index of the table in the file.
    pub table: u64,
    /// The BLAKE3 hash of the edition.
    pub edition: FileId,
    /// The time at which the edition was published.
    pub issued_at: Timestamp,
    /// The number of rows.
    pub rows: u64,
    /// The licences of the dataset.
    pub licences: Vec<String>,
}

/// A dataset or file whose rows are not included in a combined table.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct MissingRows {
    /// The dataset.
    #[serde(flatten)]
    pub origin: DataOrigin,
    /// The name of the file, unless the whole dataset is missing.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub file: Option<String>,
    /// `no-file`, `linked-only`, `not-public`, `pending`, `unreachable`, `unreadable`, `other-columns`,
    /// `too-large`, `partial-table`, `no-file-list` or `low-disk`. Later versions may add reasons.
    pub reason: String,
    /// The reason, in English.
    pub message: String,
    /// Whether this makes the table partial.
    pub partial: bool,
}

impl CombinedSources {
    /// The most entries of a list in the short form. Two such lists take about 70 kB.
    pub const SHORT_LIST_MAX: usize = 100;

    /// Returns the sizes of the full lists.
    pub fn full_counts(&self) -> SourceCounts {
        self.counts.unwrap_or_else(|| {
            let editions = || self.editions.iter();
            let files: BTreeSet<_> =
                editions().map(|edition| (edition.origin.dataset, &edition.file)).collect();
            let publishers: BTreeSet<_> =
                editions().map(|edition| &edition.origin.publisher).collect();
            SourceCounts {
                editions: self.editions.len() as u64,
                files: files.len() as u64,
                publishers: publishers.len() as u64,
                missing: self.missing.len() as u64,
            }
        })
    }

    /// Returns the short form. Its `missing` begins with the entries that make the table partial.
    #[must_use]
    pub fn shortened(mut self) -> Self {
        self.counts = Some(self.full_counts());
        self.editions.truncate(Self::SHORT_LIST_MAX);
        self.missing.sort_by_key(|missing| !missing.partial);
        self.missing.truncate(Self::SHORT_LIST_MAX);
        self
    }
}

impl DataOrigin {
    /// Names a dataset.
    pub fn new(publisher: &str, agency_name: &str, agency: AgencyId, dataset: EntityId) -> Self {
        let publisher = publisher.to_owned();
        let agency_name = agency_name.to_owned();
        Self { publisher, agency_name, agency, dataset, listed: false, attached: false }
    }
}

impl CombinedEdition {
    /// Describes the first table of an edition, without rows or licences.
    pub fn new(origin: DataOrigin, file: &str, edition: FileId, issued_at: Timestamp) -> Self {
        let file = file.to_owned();
        Self { origin, file, table: 0, edition, issued_at, rows: 0, licences: Vec::new() }
    }
}

impl MissingRows {
    /// Describes a whole dataset whose absence makes the table partial.
    pub fn new(origin: DataOrigin, reason: &str, message: String) -> Self {
        Self { origin, file: None, reason: reason.to_owned(), message, partial: true }
    }
}
