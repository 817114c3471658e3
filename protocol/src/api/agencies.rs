//! API types for agencies: profiles, keys and replication state.

use serde::{Deserialize, Serialize};

use crate::dcat::{Contact, Text};
use crate::id::{AgencyId, Digest, HeadId};
use crate::record::Position;
use crate::time::Timestamp;

/// `GET /api/v1/agencies`: the agencies in the index, sorted by name by default.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct AgencyList {
    /// The agencies on this page.
    pub agencies: Vec<AgencySummary>,
    /// The cursor to pass as `after` for the next page. Absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub next: Option<String>,
}

/// `GET /api/v1/agencies/{id}`: one agency and its catalogue.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct AgencySummary {
    /// The agency's id.
    pub id: AgencyId,
    /// The name from the agency's profile, or its shortened id until the profile is known.
    pub name: String,
    /// The homepage from the agency's profile, if any.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub homepage: Option<String>,
    /// Whether this node publishes for the agency.
    pub own: bool,
    /// The replication state of the agency's catalogue on this node.
    pub state: AgencyState,
    /// The number of datasets that the agency publishes.
    pub datasets: u64,
    /// The number of its live records, of any kind.
    pub records: u64,
    /// The total size of its records, in bytes.
    pub bytes: u64,
    /// The position of its catalogue on this node.
    pub position: Position,
    /// The position of the newest known head, if that is ahead of `position`.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub announced: Option<Position>,
    /// The reason that announced records are not being fetched, if the agency is over a quota.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub throttled: Option<AgencyThrottled>,
    /// The id of its head.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub head: Option<HeadId>,
    /// The digest of its live set.
    pub digest: Digest,
    /// When the agency last confirmed its catalogue.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub confirmed_at: Option<Timestamp>,
    /// The time by which the agency promised to confirm its catalogue again.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub confirm_by: Option<Timestamp>,
    /// The latest proof that the agency signed conflicting heads, if it ever did.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub fork: Option<ForkSummary>,
    /// The rest of the agency's profile. Only returned when a single agency is requested.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub profile: Option<AgencyProfile>,
    /// The agency's keys and key statements. Only returned when a single agency is requested.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub keys: Option<AgencyKeys>,
}

/// The keys of an agency.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct AgencyKeys {
    /// The index of the current signing key, starting at 0.
    pub key_index: u32,
    /// The current signing key, in hexadecimal.
    pub key: String,
    /// The number of recovery keys needed to give the agency new keys, or 0 if it has none.
    pub recovery_threshold: u8,
    /// The keys that can recover the agency, in hexadecimal.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub recovery_keys: Vec<String>,
    /// The exact bytes of the agency's key statements, in hexadecimal. The first is the inception,
    /// whose hash is the agency's id. They can be verified without any other data.
    pub statements: Vec<String>,
}

/// An agency's description of itself. Values come from its profile, or from the description of its
/// catalogue if the profile lacks them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct AgencyProfile {
    /// The agency's name in each language.
    pub names: Vec<Text>,
    /// The type of organisation, as stated by the agency.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub agent_type: Option<String>,
    /// The Swedish organisation number, if the agency's publisher IRI contains one. It has ten
    /// digits, of which the last is a check digit.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub organisation_number: Option<String>,
    /// The description of the agency's catalogue.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub description: Vec<Text>,
    /// The agency's contact points.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub contact_point: Vec<Contact>,
    /// The URL of the catalogue on the agency's own website.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub landing_page: Option<String>,
}

/// The sort order of agencies. Ties are sorted by name.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum AgencySort {
    /// By name.
    #[default]
    Name,
    /// Most datasets first.
    Datasets,
    /// Most recently confirmed first.
    Confirmed,
    /// Agencies that need attention first: conflicting, then withheld, stale and catching up.
    State,
}

/// A fork: two conflicting heads signed by one agency. Its keys were used in two places, or were
/// restored together with old data.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ForkSummary {
    /// The position of the head that all nodes choose.
    pub position: Position,
    /// The exact signed bytes of the two heads, each a tagged `COSE_Sign1` in hexadecimal. The
    /// chosen head comes last.
    pub heads: Vec<String>,
    /// Whether the agency has since started a new epoch, which ends the fork.
    pub ended: bool,
}

/// The quota that an agency exceeds. Its earlier records remain available, and new ones are
/// delayed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct AgencyThrottled {
    /// The quota that was exceeded.
    pub reason: String,
    /// When throttling started.
    pub since: Timestamp,
    /// When fetching resumes. Absent if the agency must first reduce its catalogue.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub until: Option<Timestamp>,
}

/// The replication state of an agency's catalogue on this node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum AgencyState {
    /// The catalogue is complete: it matches the agency's signed digest.
    Complete,
    /// The agency has announced records that this node has not fetched yet.
    CatchingUp,
    /// The catalogue is complete, but the agency did not confirm it by the promised time.
    Stale,
    /// The agency has announced more records, but no peer has delivered them after several minutes
    /// of requests.
    Withheld,
    /// The agency has signed conflicting heads and has not yet started a new epoch. All nodes show
    /// the same version of its catalogue.
    Conflicting,
}
