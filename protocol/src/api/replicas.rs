//! API types for replicas: the copies of shared files that agencies hold for each other.
//!
//! States, roles and reasons are strings, so that later versions can add values.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::id::{AgencyId, EntityId, FileId};
use crate::time::Timestamp;

/// `GET /api/v1/datasets/{id}/replicas`: the agencies that hold a dataset's files.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct DatasetReplicas {
    /// The number of agencies that should hold each file, besides its publisher.
    pub target: u64,
    /// One entry for each edition. The editions of a file are listed newest first.
    pub files: Vec<FileReplicas>,
}

/// The holders of one edition of a file, as this node last checked them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct FileReplicas {
    /// The dataset that the file belongs to.
    pub dataset: EntityId,
    /// The title of that dataset. May be empty.
    pub title: String,
    /// The file name. Empty if the dataset no longer lists the edition.
    pub name: String,
    /// The BLAKE3 hash of the edition.
    pub edition: FileId,
    /// Whether this is the file's newest edition.
    pub is_newest: bool,
    /// The size of the edition.
    pub bytes: u64,
    /// The number of `holders`. It means nothing while `checked_at` is absent.
    pub replicas: u64,
    /// The agencies that passed their last audit of the edition, and were reachable when last
    /// tried. The publisher is never included.
    pub holders: Vec<ReplicaHolder>,
    /// The agencies that were asked and are not counted.
    pub others: Vec<ReplicaCandidate>,
    /// The time of the oldest check that the count rests on. Absent before the first check.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub checked_at: Option<Timestamp>,
    /// Whether a check is running.
    pub is_checking: bool,
    /// Whether every possible holder was asked. If not, there may be more than `replicas`.
    pub is_exhaustive: bool,
    /// Why the edition is below the target, if it is. The HTTP API reference lists the values,
    /// and later versions may add more.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub shortfall: Option<String>,
    /// The same as a sentence.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub reason: Option<String>,
}

impl FileReplicas {
    /// Describes an edition that has not been checked.
    pub fn new(dataset: EntityId, edition: FileId, bytes: u64) -> Self {
        Self {
            dataset,
            title: String::new(),
            name: String::new(),
            edition,
            is_newest: false,
            bytes,
            replicas: 0,
            holders: Vec::new(),
            others: Vec::new(),
            checked_at: None,
            is_checking: false,
            is_exhaustive: false,
            shortfall: None,
            reason: None,
        }
    }
}

/// An agency that has proved that it holds an edition.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ReplicaHolder {
    /// The agency's id.
    pub agency: AgencyId,
    /// Its name.
    pub name: String,
    /// When it last passed an audit of the edition.
    pub checked_at: Timestamp,
}

impl ReplicaHolder {
    /// Describes a holder.
    pub const fn new(agency: AgencyId, name: String, checked_at: Timestamp) -> Self {
        Self { agency, name, checked_at }
    }
}

/// An agency that was asked about an edition and is not counted as a holder.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ReplicaCandidate {
    /// The agency's id.
    pub agency: AgencyId,
    /// Its name.
    pub name: String,
    /// Why it is not counted. The HTTP API reference lists the values, and later versions may
    /// add more.
    pub state: String,
}

impl ReplicaCandidate {
    /// Describes a candidate.
    pub const fn new(agency: AgencyId, name: String, state: String) -> Self {
        Self { agency, name, state }
    }
}

/// `GET /api/v1/replicas`: the copies that this node holds, and the state of its agency's files.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ReplicaOverview {
    /// The number of agencies that should hold each file, besides its publisher.
    pub target: u64,
    /// The disk space that this node offers for other agencies' files. 0 means none.
    pub room_bytes: u64,
    /// The part of that space that is in use.
    pub used_bytes: u64,
    /// The most that one agency's files may use.
    pub share_bytes: u64,
    /// Whether the space is offered to every agency, or only for `pins`.
    pub is_for_everyone: bool,
    /// Whether a full disk stops this node from storing more copies.
    pub is_disk_full: bool,
    /// The number of copies that this node holds.
    pub files: u64,
    /// The number of copies that it has yet to fetch.
    pub waiting: u64,
    /// The number of copies that it keeps only until other agencies have taken them over.
    pub leaving: u64,
    /// The copies by publisher, largest first.
    pub agencies: Vec<AgencyReplicas>,
    /// The agencies and datasets whose files this node always holds, within its space.
    pub pins: Vec<ReplicaScope>,
    /// The agencies and datasets whose files this node never holds.
    pub exclusions: Vec<ReplicaScope>,
    /// The state of this agency's own files.
    pub own: OwnReplicas,
}

/// The copies that this node holds for one agency.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct AgencyReplicas {
    /// The publisher's id.
    pub agency: AgencyId,
    /// Its name.
    pub name: String,
    /// The number of copies.
    pub files: u64,
    /// Their total size.
    pub bytes: u64,
}

impl AgencyReplicas {
    /// Describes the copies for one agency.
    pub const fn new(agency: AgencyId, name: String, files: u64, bytes: u64) -> Self {
        Self { agency, name, files, bytes }
    }
}

/// The state of an agency's own files at other agencies. Each edition counts as a file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct OwnReplicas {
    /// The number of files that the agency shares.
    pub files: u64,
    /// The number with fewer verified holders than the target, for any reason.
    pub below_target: u64,
    /// The number with no verified holder.
    pub without_replica: u64,
    /// `below_target` by the value of `shortfall`.
    pub shortfalls: BTreeMap<String, u64>,
    /// The number of removed files whose deletion some agency has not confirmed.
    pub unconfirmed_removals: u64,
}

/// An agency or a dataset that a rule applies to.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ReplicaScope {
    /// `agency` or `dataset`.
    pub scope: String,
    /// The id of the agency or dataset.
    pub id: String,
    /// Its name or title, or the IRI of a withdrawn dataset. May be empty.
    pub name: String,
}

/// `PUT /api/v1/replicas/rules/…`: a request to pin or exclude an agency or a dataset.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct NewReplicaRule {
    /// `pin` or `exclude`.
    #[cfg_attr(feature = "openapi", schema(pattern = "^(pin|exclude)$"))]
    pub rule: String,
}

impl NewReplicaRule {
    /// Returns the request for a rule.
    pub fn new(rule: &str) -> Self {
        Self { rule: rule.to_owned() }
    }
}

/// The result of setting or removing a rule.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ReplicaRuleReport {
    /// The agency or dataset.
    pub subject: ReplicaScope,
    /// The rule that applies now: `pin` or `exclude`. Absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub rule: Option<String>,
    /// The rule that applied before. Absent if there was none.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub previous: Option<String>,
    /// The number of copies that the change deleted.
    pub deleted_files: u64,
    /// Their total size.
    pub deleted_bytes: u64,
    /// Reasons why the rule may have less effect than expected.
    pub warnings: Vec<String>,
}

/// `GET /api/v1/replicas/copies`: a page of the copies that this node holds.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ReplicaCopyList {
    /// The number of copies on all pages.
    pub total: u64,
    /// The copies, grouped by publisher and dataset.
    pub copies: Vec<ReplicaCopy>,
    /// The value of `after` for the next page, if there is one.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub next: Option<String>,
}

/// A copy of another agency's file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ReplicaCopy {
    /// The publisher's id.
    pub agency: AgencyId,
    /// The publisher's name.
    pub agency_name: String,
    /// The dataset. Absent while this node lacks the record that lists the file.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub dataset: Option<EntityId>,
    /// The title of that dataset. May be empty.
    pub title: String,
    /// The file name. May be empty.
    pub name: String,
    /// The BLAKE3 hash of the edition.
    pub edition: FileId,
    /// The size of the edition.
    pub bytes: u64,
    /// Why this node holds it: `replica`, `pinned` or `small-copy`. Later versions may add more.
    pub role: String,
    /// Whether it is kept only until other agencies have taken it over.
    pub is_leaving: bool,
}

impl ReplicaCopy {
    /// Describes a copy, without its dataset and names.
    pub fn new(agency: AgencyId, edition: FileId, bytes: u64, role: &str) -> Self {
        Self {
            agency,
            agency_name: String::new(),
            dataset: None,
            title: String::new(),
            name: String::new(),
            edition,
            bytes,
            role: role.to_owned(),
            is_leaving: false,
        }
    }
}

/// `GET /api/v1/replicas/shortfalls`: a page of this agency's files that are below the target.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ShortfallList {
    /// The number of agencies that should hold each file, besides its publisher.
    pub target: u64,
    /// The number of files on all pages.
    pub total: u64,
    /// The files, grouped by dataset.
    pub files: Vec<FileReplicas>,
    /// The value of `after` for the next page, if there is one.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub next: Option<String>,
}

/// `GET /api/v1/replicas/removals`: a page of the files that this agency has stopped sharing.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct RemovalList {
    /// The number of removals on all pages.
    pub total: u64,
    /// The removals, newest first.
    pub removals: Vec<FileRemoval>,
    /// The value of `after` for the next page, if there is one.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub next: Option<String>,
}

/// A removed edition of a file, and the agencies that have confirmed its deletion.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct FileRemoval {
    /// The dataset that the file belonged to.
    pub dataset: EntityId,
    /// The title of that dataset, or its IRI if it has been withdrawn. May be empty.
    pub title: String,
    /// The file name.
    pub name: String,
    /// The BLAKE3 hash of the edition.
    pub edition: FileId,
    /// The size of the edition.
    pub bytes: u64,
    /// When it was removed.
    pub removed_at: Timestamp,
    /// The agencies that have received the removal and state that they have no copy.
    pub confirmed: Vec<RemovalParty>,
    /// The agencies that have received the removal and still have the same bytes, for example
    /// because another agency publishes them too.
    pub kept: Vec<RemovalParty>,
    /// The agencies that have not confirmed yet.
    pub waiting: Vec<RemovalParty>,
    /// The federations that the agency has left since it shared the file.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub former_federations: Vec<super::FormerFederation>,
    /// Whether this node has yet to erase the edition's first rows from its own store.
    #[serde(skip_serializing_if = "core::ops::Not::not", default)]
    pub is_erasure_pending: bool,
}

impl FileRemoval {
    /// Describes a removal, without its names and agencies.
    pub fn new(dataset: EntityId, edition: FileId, bytes: u64, removed_at: Timestamp) -> Self {
        Self {
            dataset,
            title: String::new(),
            name: String::new(),
            edition,
            bytes,
            removed_at,
            confirmed: Vec::new(),
            kept: Vec::new(),
            waiting: Vec::new(),
            former_federations: Vec::new(),
            is_erasure_pending: false,
        }
    }
}

/// An agency that is asked to confirm a removal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct RemovalParty {
    /// The agency's id.
    pub agency: AgencyId,
    /// Its name.
    pub name: String,
    /// When it confirmed, if it has.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub confirmed_at: Option<Timestamp>,
}

impl RemovalParty {
    /// Describes an agency's part in a removal.
    pub const fn new(agency: AgencyId, name: String, confirmed_at: Option<Timestamp>) -> Self {
        Self { agency, name, confirmed_at }
    }
}
