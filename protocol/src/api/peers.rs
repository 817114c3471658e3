//! API types for connected and banned peers.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::id::NodeId;
use crate::time::Timestamp;

/// `GET /api/v1/peers`: the nodes this node is connected to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PeerList {
    /// The connected peers, sorted by id.
    pub peers: Vec<Peer>,
    /// The nodes that have been banned since this node started, newest first.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub cut_off: Vec<CutOff>,
}

/// A connected peer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Peer {
    /// The peer's node id.
    pub node: NodeId,
    /// The peer's libp2p peer id, as used in multiaddresses.
    pub peer_id: String,
    /// The address of the connection.
    pub address: String,
    /// Whether this node opened the connection.
    pub outbound: bool,
    /// The software and version that the peer reports.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub software: Option<String>,
    /// When the connection was made.
    pub connected_at: Timestamp,
    /// When the peer last gave a valid report of its contents during reconciliation.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub reconciled_at: Option<Timestamp>,
    /// Whether the peer had the same index as this node at that time.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub same_root: Option<bool>,
    /// When the peer was last seen to know the latest publication of this node's agency.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub knew_own_at: Option<Timestamp>,
    /// The total number of bytes received over this connection.
    pub bytes_received: u64,
    /// The total number of bytes sent over this connection.
    pub bytes_sent: u64,
    /// The number of records received from the peer.
    pub records_received: u64,
    /// The number of records sent to the peer.
    pub records_sent: u64,
    /// The number of announcements that this peer was the first to deliver.
    pub announcements: u64,
    /// The number of requests received from the peer.
    pub requests: u64,
    /// The peer's traffic that exceeded a rate limit, if any did.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub throttled: Option<Throttled>,
    /// The number of current strikes for protocol violations. One strike expires every hour, and
    /// the third strike bans the peer.
    pub strikes: u32,
    /// The latest strikes, including expired ones, newest last.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub last_strikes: Vec<Strike>,
}

/// The rate limiting applied to a peer. Exceeding a rate limit is not a protocol violation: the
/// excess is ignored, and arrives later or from another peer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Throttled {
    /// The number of announcements, requests and responses that were ignored.
    pub count: u64,
    /// When throttling started, if the peer is currently throttled.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub since: Option<Timestamp>,
}

/// A protocol violation: a message that no honest node would send.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Strike {
    /// When the violation occurred.
    pub at: Timestamp,
    /// A description of the violation.
    pub reason: String,
}

/// A banned node, which can no longer connect.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CutOff {
    /// The node's id.
    pub node: NodeId,
    /// When the node was banned.
    pub at: Timestamp,
    /// The node's violations, newest last.
    pub strikes: Vec<Strike>,
}

/// The fields of [`PeerList`] about hubs and leaves, as far as this node knows them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
#[serde(default)]
pub struct NetworkRoles {
    /// `hub` if other nodes can dial this one, or else `leaf`. Absent until a peer has tried.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub role: Option<String>,
    /// The role of each connected peer, by node id.
    pub peer_roles: BTreeMap<String, String>,
    /// The members' hubs, including this node if it is not a leaf.
    pub hubs: Vec<HubView>,
    /// The number of hosts with a hub that is not known to be down.
    pub hub_hosts: usize,
    /// The number of such hosts that the leaves need.
    pub hub_hosts_wanted: usize,
    /// The number of members with a leaf.
    pub leaves: usize,
}

impl NetworkRoles {
    /// Returns whether the federation has too few hubs.
    pub const fn lacks_hubs(&self) -> bool {
        self.hub_hosts < self.hub_hosts_wanted
    }
}

/// A node that others can dial.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct HubView {
    /// The node.
    pub node: NodeId,
    /// The name of the member that it claims to belong to.
    pub name: String,
    /// Whether this node's last attempt to dial it failed.
    pub is_down: bool,
}

impl HubView {
    /// Creates the view of a hub.
    pub const fn new(node: NodeId, name: String, is_down: bool) -> Self {
        Self { node, name, is_down }
    }
}
