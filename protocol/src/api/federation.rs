//! API types for one node's view of the federation.

use serde::{Deserialize, Serialize};

use super::status::FederationStatus;
use crate::id::Digest;
use crate::time::Timestamp;

/// `GET /api/v1/federation`: the state of the federation, as seen by this node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct FederationReport {
    /// The federation.
    pub federation: FederationStatus,
    /// The digest of all heads. Nodes with the same root have the same index, except for the
    /// records of agencies that one of them blocks.
    pub root: Digest,
    /// The number of agencies.
    pub agencies: u64,
    /// The number of datasets that they publish.
    pub datasets: u64,
    /// The number of live records, of any kind.
    pub records: u64,
    /// The number of agencies in each state.
    pub states: AgencyStates,
    /// The number of agencies that have ever signed conflicting heads, including forks that have
    /// ended.
    pub forks: u64,
    /// The number of connected peers.
    pub peers: u64,
    /// The number of connected peers that reported the same index at the last comparison.
    pub peers_same_root: u64,
    /// The number of known nodes, connected or not.
    pub nodes: u64,
    /// When the latest change arrived, if there has been one.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub changed_at: Option<Timestamp>,
}

/// The number of agencies in each replication state.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct AgencyStates {
    /// Agencies whose catalogue matches their signed digest and was confirmed on time.
    pub complete: u64,
    /// Agencies that have announced records that this node has not fetched yet.
    pub catching_up: u64,
    /// Agencies whose catalogue is complete, but whose confirmation is overdue.
    pub stale: u64,
    /// Agencies whose announced records no peer delivers.
    pub withheld: u64,
    /// Agencies that have signed conflicting heads.
    pub conflicting: u64,
}
