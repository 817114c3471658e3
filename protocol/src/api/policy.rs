//! API types for a node's local block list and allow list, which override the federation's rules.

use serde::{Deserialize, Serialize};

use crate::id::AgencyId;

/// `GET` and `PUT /api/v1/federation/policy`: the operator's block list and allow list, which apply
/// only to this node.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct NodePolicy {
    /// The agencies whose records this node does not show, store or forward.
    #[serde(default)]
    pub blocked: Vec<AgencyId>,
    /// In an open federation, the only agencies whose records this node accepts, in addition to its
    /// own. If absent, all agencies are accepted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub allowed: Option<Vec<AgencyId>>,
}
