//! API types for the results of importing a catalogue or publishing a dataset.

use serde::{Deserialize, Serialize};

use crate::api::DatasetKind;
use crate::id::EntityId;
use crate::record::Position;

use super::check::Finding;

/// `POST /api/v1/imports`: the changes that an import made, or would make, so that the agency's
/// catalogue matches a file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ImportReport {
    /// Whether this was a dry run, which changes nothing.
    pub dry_run: bool,
    /// The format that the file was parsed as, such as `turtle`, `rdf-xml` or `json-ld`.
    pub format: String,
    /// The number of triples in the file.
    pub triples: u64,
    /// The number of datasets in the file.
    pub datasets: u64,
    /// The number of data services in the file.
    pub data_services: u64,
    /// The number of dataset series in the file.
    pub dataset_series: u64,
    /// The number of catalogues in the file.
    pub catalogues: u64,
    /// The number of distributions in the file. They are stored as part of their datasets.
    pub distributions: u64,
    /// The number of distributions that link to files or tables that the node could download and
    /// share, but does not. `PUT /api/v1/links` enables this.
    #[serde(default)]
    pub unread_links: u64,
    /// The number of new records.
    pub created: u64,
    /// The number of changed records.
    pub changed: u64,
    /// The number of records withdrawn because the file no longer contains them.
    pub withdrawn: u64,
    /// The number of unchanged records.
    pub unchanged: u64,
    /// The changes, at most 1,000 of them.
    pub changes: Vec<Change>,
    /// The parts of the file that could not be imported, with the reasons.
    pub not_carried: NotCarried,
    /// The problems to fix in the file, at most 1,000.
    pub warnings: Vec<Finding>,
    /// The position of the agency's catalogue after the import.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub position: Option<Position>,
}

/// One record that an import creates, changes or withdraws.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Change {
    /// The kind of change.
    pub change: ChangeKind,
    /// The kind of entry.
    pub kind: DatasetKind,
    /// Its id in the federation.
    pub id: EntityId,
    /// Its IRI.
    pub iri: String,
    /// Its title.
    pub title: String,
}

/// The kind of change to a record.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum ChangeKind {
    /// The record is new.
    Created,
    /// The record's description changed.
    Changed,
    /// The record is no longer published.
    Withdrawn,
}

/// The parts of a file that could not be stored in records.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NotCarried {
    /// The number of omitted triples.
    pub triples: u64,
    /// The subjects of those triples, each with the reason, at most 100.
    pub subjects: Vec<String>,
}

/// The result of publishing or withdrawing one dataset.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PublishReport {
    /// Its id in the federation.
    pub id: EntityId,
    /// Its IRI.
    pub iri: String,
    /// Its title.
    pub title: String,
    /// The change that was made, if any. There is none if the dataset was already up to date.
    pub change: Option<ChangeKind>,
    /// The problems to fix.
    pub warnings: Vec<Finding>,
    /// The position of the agency's catalogue after the change.
    pub position: Position,
}
