//! API types for moderation: entries that an operator hides on their own node.

use serde::{Deserialize, Serialize};

use crate::id::{AgencyId, EntityId};
use crate::time::Timestamp;

/// `GET /api/v1/hidden`: the entries that this node hides, with the reasons.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct HiddenList {
    /// The entries.
    pub hidden: Vec<HiddenEntry>,
}

/// An entry that this node stores and replicates, but does not show.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct HiddenEntry {
    /// Its id.
    pub id: EntityId,
    /// The agency that publishes it.
    pub agency: AgencyId,
    /// Its IRI.
    pub iri: String,
    /// Its title at the time it was hidden. May be empty.
    pub title: String,
    /// The reason for hiding it, which is shown to anyone who requests the entry.
    pub reason: String,
    /// When it was hidden.
    pub at: Timestamp,
}

/// `PUT /api/v1/hidden/{id}`: a request to hide an entry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct NewHidden {
    /// The reason for hiding the entry, which is shown to anyone who requests it.
    pub reason: String,
}
