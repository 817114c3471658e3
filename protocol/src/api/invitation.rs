//! API types for founding a federation, inviting others to it and joining one.

use serde::{Deserialize, Serialize};

/// `GET /api/v1/federation/invitation`: an invitation with which others can find this node's
/// federation.
///
/// An invitation is not secret and does not grant membership.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct InvitationText {
    /// The invitation: `dela:` followed by the federation, its name and peer addresses.
    pub invitation: String,
    /// The id of a federation with a charter, or the name of an open federation.
    pub federation: String,
    /// The name of the federation.
    pub name: String,
    /// The multiaddresses of the bootstrap peers, most widely reachable first.
    pub peers: Vec<String>,
}

/// `POST /api/v1/federation/join`: a request to move the node to another federation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct Join {
    /// The invitation.
    pub invitation: String,
}

/// `POST /api/v1/federation/found`: a request to found a federation and move the node to it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct NewFederation {
    /// The name of the federation.
    pub name: String,
    /// The purpose of the federation, or the URL of a page that describes it.
    #[serde(default)]
    pub purpose: String,
    /// The agency cards of the other founders, as text. Leave empty to be the only founder.
    #[serde(default)]
    pub cards: Vec<String>,
    /// The number of votes needed to admit a member. Defaults to more than half of the seats.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub admit: Option<u16>,
    /// The number of votes needed to suspend a member or revoke a membership. Defaults to two
    /// thirds of the seats.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revoke: Option<u16>,
    /// The number of votes needed to amend the charter. Defaults to two thirds of the seats.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub amend: Option<u16>,
    /// Whether only members may read.
    #[serde(default)]
    pub members_only: bool,
}

impl NewFederation {
    /// A federation with the usual charter and nobody else in it.
    pub fn named(name: &str) -> Self {
        Self {
            name: name.to_owned(),
            purpose: String::new(),
            cards: Vec::new(),
            admit: None,
            revoke: None,
            amend: None,
            members_only: false,
        }
    }
}

/// Confirmation that the node is moving to another federation. It restarts immediately and comes
/// back in the new federation. The agency's published catalogue moves with it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Moving {
    /// The federation that the node leaves: its id if it has a charter, or its name if it is open.
    pub from: String,
    /// The federation that the node moves to.
    pub to: String,
}
