//! API types for the stream of change events.

use serde::{Deserialize, Serialize};

use super::DatasetKind;
use crate::id::{AgencyId, EntityId};
use crate::time::Timestamp;

/// A server-sent event from `GET /api/v1/events`. The event's `id` is the cursor for resuming the
/// stream.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Event {
    /// The event's sequence number. It increases on this node, and differs between nodes.
    pub number: u64,
    /// When this node applied the change.
    pub at: Timestamp,
    /// The kind of change.
    pub event: EventKind,
    /// Whether the entry is new on this node, meaning that the retained change log has no earlier
    /// event for it.
    #[serde(default)]
    pub created: bool,
    /// The agency whose catalogue changed.
    pub agency: AgencyId,
    /// That agency's name.
    pub agency_name: String,
    /// The dataset.
    pub id: EntityId,
    /// Its IRI, if known.
    pub iri: String,
    /// Its title, if known.
    pub title: String,
}

/// `GET /api/v1/events/latest`: the most recent events.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct EventList {
    /// The events, newest first. Only the latest event for each dataset is included.
    pub events: Vec<Event>,
    /// The sequence number of the latest change. Follow the event stream from this number.
    pub through: u64,
}

/// The kind of change to a dataset.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum EventKind {
    /// It was published or changed.
    Published,
    /// It was withdrawn.
    Withdrawn,
}

/// Further fields of an [`Event`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct EventDetails {
    /// The kind of record. Absent for a withdrawal, which does not state the kind of the
    /// record that it replaces.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub kind: Option<DatasetKind>,
}
