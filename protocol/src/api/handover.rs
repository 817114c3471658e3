//! API types for handing datasets over to a successor.

use serde::{Deserialize, Serialize};

/// One step of a handover.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct NewHandover {
    /// The other agency: its id, or its whole name.
    pub agency: String,
    /// The former publisher's ids of the entries, or their IRIs.
    #[serde(default)]
    pub datasets: Vec<String>,
    /// Include all of the former publisher's datasets, series, data services and specifications.
    #[serde(default)]
    pub all: bool,
    /// Accept a copy that is incomplete or has privacy findings, and replace one that has been edited.
    #[serde(default)]
    pub anyway: bool,
}

/// The result of one step of a handover.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct HandoverReport {
    /// The result for each entry.
    pub datasets: Vec<HandoverEntry>,
}

/// The result for one entry.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct HandoverEntry {
    /// Its id at the former publisher.
    pub former_id: String,
    /// Its id at the successor.
    pub id: String,
    /// Its IRI, which stays the same.
    pub iri: String,
    /// Its title.
    pub title: String,
    /// Whether it is a specification. Its `iri` is then that of the former author's record.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    #[doc(hidden)]
    pub is_specification: bool,
    /// The number of its shared files.
    pub files: u64,
    /// Whether this step changed it, or would in a dry run.
    pub is_changed: bool,
    /// Why the step failed for this entry, with a remedy. The entry is then as it was.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// What is left out, or left for a person to do.
    pub warnings: Vec<String>,
}
