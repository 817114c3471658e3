//! The result of removing a file, and the links that removals have paused.

use serde::{Deserialize, Serialize};

use crate::id::{EntityId, FileId};
use crate::time::Timestamp;

/// `DELETE /api/v1/datasets/{id}/files` with `Prefer: return=representation`: the result.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub struct RemovalReport {
    /// The deleted editions. For personal data, they include the same bytes in the agency's other
    /// datasets and in the trash.
    pub editions: Vec<RemovedEdition>,
    /// Whether the catalogue has yet to be updated, because the node cannot publish now. The node
    /// has stopped serving the file, and publishes the change as soon as it can.
    pub is_pending: bool,
    /// Whether a link delivered the file, and is now paused.
    pub is_link_paused: bool,
    /// The federations that the agency has left since it shared the file.
    pub former_federations: Vec<FormerFederation>,
    /// Whether the editions are in the agency's trash, from which they can be restored.
    #[serde(default)]
    pub is_in_trash: bool,
    /// For personal data, the known backups that may still have them, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub backups: Vec<KeptBackup>,
    /// Whether a peer reports a second node with the agency's keys, which then deletes the file too.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    #[doc(hidden)]
    pub has_twin: bool,
}

/// A backup that existed when the latest one was made.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct KeptBackup {
    /// Its path on the node's machine.
    pub path: String,
    /// When it was made.
    pub made_at: Timestamp,
    /// When a later backup is due to delete or replace it. Not set if that is not known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<Timestamp>,
}

impl KeptBackup {
    /// Describes a backup.
    pub const fn new(path: String, made_at: Timestamp, until: Option<Timestamp>) -> Self {
        Self { path, made_at, until }
    }
}

/// An edition that was deleted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct RemovedEdition {
    /// Its dataset.
    pub dataset: EntityId,
    /// The name of its file.
    pub name: String,
    /// Its BLAKE3 hash.
    pub edition: FileId,
}

impl RemovedEdition {
    /// Describes an edition.
    pub const fn new(dataset: EntityId, name: String, edition: FileId) -> Self {
        Self { dataset, name, edition }
    }
}

/// A federation that the agency has left, and whose nodes may hold a removed file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct FormerFederation {
    /// The name of an open federation, or else its id.
    pub name: String,
    /// Whether one of its nodes has accepted all the agency's removals, and passes them on. Its
    /// nodes do not confirm them one by one.
    pub is_delivered: bool,
}

impl FormerFederation {
    /// Describes a federation.
    pub const fn new(name: String, is_delivered: bool) -> Self {
        Self { name, is_delivered }
    }
}

/// `GET /api/v1/links/paused`: the links that fetch nothing because their file was removed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct PausedLinkList {
    /// The links.
    pub links: Vec<PausedLink>,
}

/// A link that waits for a person to resume it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct PausedLink {
    /// Its dataset.
    pub dataset: EntityId,
    /// The name of the file that it delivers.
    pub name: String,
    /// Its URL.
    pub address: String,
}

impl PausedLink {
    /// Describes a link.
    pub const fn new(dataset: EntityId, name: String, address: String) -> Self {
        Self { dataset, name, address }
    }
}
