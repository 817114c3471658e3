//! API types for the address book of known nodes.

use serde::{Deserialize, Serialize};

use crate::id::{AgencyId, NodeId};
use crate::time::Timestamp;

/// `GET /api/v1/nodes`: the address book, which lists all nodes known to this node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NodeList {
    /// The nodes, sorted by id.
    pub nodes: Vec<KnownNode>,
}

/// A node in the address book.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct KnownNode {
    /// The node's id.
    pub node: NodeId,
    /// The node's libp2p peer id, as used in multiaddresses.
    pub peer_id: String,
    /// The addresses to dial: first those at which the node was reached, then those that it
    /// advertises. Empty if it only makes outbound connections.
    pub addresses: Vec<String>,
    /// The agency that the node claims to publish for.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub agency: Option<AgencyId>,
    /// Whether it is one of the configured peers.
    pub configured: bool,
    /// Whether it is connected.
    pub connected: bool,
    /// When this node last dialled it successfully.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub reached_at: Option<Timestamp>,
    /// When dialling it last failed.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub failed_at: Option<Timestamp>,
    /// The number of failed dials since the last stable connection.
    pub failures: u32,
    /// The earliest time of the next dial. Absent if the node is connected or cannot be dialled.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub next_try_at: Option<Timestamp>,
    /// When the node signed its node record.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub issued_at: Option<Timestamp>,
    /// When its node record expires.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub expires_at: Option<Timestamp>,
}
