//! API types for a node's status and alerts.

use serde::{Deserialize, Serialize};

use super::sources::SourcesStatus;
use crate::id::{AgencyId, Digest, FederationId, NodeId};
use crate::record::Position;
use crate::time::Timestamp;

/// `GET /api/v1/status`: the status of the node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Status {
    /// The version of the software.
    pub version: String,
    /// The state of the node.
    pub state: NodeState,
    /// An explanation of the state, if there is one.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub reason: Option<String>,
    /// The progress of recovering the agency's own catalogue. Present while the node may not
    /// publish.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub recovery: Option<RecoveryStatus>,
    /// The active alerts. Empty if the node has no problems.
    #[serde(default)]
    pub troubles: Vec<Trouble>,
    /// The federation that the node belongs to.
    pub federation: FederationStatus,
    /// The node's id.
    pub node: NodeId,
    /// The multiaddresses at which peers can reach the node, including its peer id. Pass one to
    /// another node with `--peer`.
    pub addresses: Vec<String>,
    /// The agency that the node publishes for.
    pub agency: AgencyId,
    /// The name from the agency's profile.
    pub agency_name: String,
    /// The digest of all heads. Nodes with equal roots have equal indexes.
    pub root: Digest,
    /// The number of agencies in the index.
    pub agencies: u64,
    /// The number of live datasets in the index, across all agencies.
    pub datasets: u64,
    /// The number of live records in the index, of any kind.
    pub records: u64,
    /// The number of connected peers.
    pub peers: u64,
    /// The number of agencies that have announced records that are not in the index yet.
    pub behind: u64,
    /// The number of changes waiting to be applied to the search index.
    pub search_behind: u64,
    /// The position of the agency's own catalogue, if it has published anything.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub position: Option<Position>,
    /// A summary of the agency's harvest sources.
    #[serde(default)]
    pub sources: SourcesStatus,
    /// When the node started.
    pub started_at: Timestamp,
    /// When the data folder was last backed up, if ever.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub backed_up_at: Option<Timestamp>,
}

/// The state of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum NodeState {
    /// The node has all announced records and is serving requests.
    Ready,
    /// The node is serving requests while it fetches records that other agencies have announced.
    CatchingUp,
    /// The node has restarted and is serving requests. It will not publish until a peer confirms
    /// that its own catalogue is complete.
    Confirming,
    /// The node is waiting for its own catalogue to be restored from peers, or to be republished
    /// after a move from another federation. Until then it does not publish, and it rejects
    /// requests whose responses would be incomplete without that catalogue.
    Recovering,
    /// The node is serving requests but cannot participate fully. See `troubles` for the reasons.
    Impaired,
}

/// An alert: a problem that impairs the node until an operator fixes it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Trouble {
    /// The kind of alert.
    pub kind: TroubleKind,
    /// A description of the problem.
    pub message: String,
    /// How to fix the problem.
    pub hint: String,
    /// When the node detected the problem.
    pub since: Timestamp,
}

/// The kind of an alert.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum TroubleKind {
    /// The node's clock disagrees with the clocks of most peers.
    Clock,
    /// The disk is too full to store other agencies' records.
    Disk,
    /// Another node is running with this node's identity.
    Identity,
    /// The node has reached its limit on the number of agencies.
    Agencies,
}

impl TroubleKind {
    /// All kinds.
    pub const ALL: [Self; 4] = [Self::Clock, Self::Disk, Self::Identity, Self::Agencies];

    /// Returns its name, as in JSON.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Clock => "clock",
            Self::Disk => "disk",
            Self::Identity => "identity",
            Self::Agencies => "agencies",
        }
    }
}

/// The progress of recovering the agency's own catalogue from peers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct RecoveryStatus {
    /// The number of peers that have reported their state of the catalogue.
    pub answers: u64,
    /// The position up to which this node has the complete catalogue.
    pub held: Position,
    /// The newest position that is known to have been signed.
    pub newest: Position,
    /// The number of the catalogue's records on this node.
    pub records: u64,
    /// The number of records in the catalogue, according to the newest known head.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub records_wanted: Option<u64>,
}

/// The federation a node belongs to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct FederationStatus {
    /// The federation id, which every signature covers.
    pub id: FederationId,
    /// The name of the federation.
    pub name: String,
}
