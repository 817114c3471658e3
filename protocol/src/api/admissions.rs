//! API types for admitting many applicants at once, and for a seat's list of expected members.

use serde::{Deserialize, Serialize};

use super::council::MotionView;
use crate::id::AgencyId;

/// `POST /api/v1/federation/admissions`: the applicants that this node's seat supports.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
#[serde(default, deny_unknown_fields)]
pub struct NewAdmissions {
    /// The applicants' ids, or prefixes of them.
    pub agencies: Vec<String>,
    /// Include every applicant that has not been refused, and that this seat has not voted against.
    pub all: bool,
    /// The reason for the new motions.
    pub reason: String,
}

/// The result of supporting applicants.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Admissions {
    /// The current state of the motion about each applicant.
    pub motions: Vec<MotionView>,
    /// The named agencies that were members already.
    pub members: Vec<AgencyId>,
    /// The applicants that `all` left out, because another agency has their name or number.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub held_back: Vec<AgencyId>,
    /// A sentence about each such applicant, also if it was named.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// `/api/v1/federation/expected`: the agencies that this node's seat votes for automatically.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct ExpectedMembers {
    /// The entries.
    pub members: Vec<ExpectedMember>,
}

/// An agency that a seat expects to apply.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ExpectedMember {
    /// The domain that it must claim, and prove over HTTPS.
    pub domain: String,
    /// The name on its card. Case and punctuation are ignored.
    pub name: String,
    /// The organisation number on its card, with or without the hyphen.
    pub organisation_number: String,
    /// The applicant that this entry has been used for. Ignored in requests.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub used_for: Option<AgencyId>,
}
