//! API types for domain verification, which checks that an agency controls the domain it claims.

use serde::{Deserialize, Serialize};

use crate::time::Timestamp;

/// `POST /api/v1/federation/domains`: the agency whose domain to verify.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct WhoseDomain {
    /// The id of a member or applicant, or a prefix of it.
    pub agency: String,
}

/// The result of this node's latest verification of a domain.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct DomainCheck {
    /// The domain.
    pub domain: String,
    /// When the domain was checked.
    pub at: Timestamp,
    /// The result of fetching `https://<domain>/.well-known/dela.json`.
    pub web: DomainAnswer,
    /// The result of looking up the DNS TXT record at `_dela.<domain>`.
    pub dns: DomainAnswer,
}

impl DomainCheck {
    /// Returns whether the domain has confirmed that the agency is its own.
    pub fn holds(&self) -> bool {
        [&self.web, &self.dns].iter().any(|it| it.outcome == DomainOutcome::Confirmed)
    }
}

/// The result of one domain verification method.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct DomainAnswer {
    /// The outcome of the check.
    pub outcome: DomainOutcome,
    /// Details of a failed check. Empty if the domain is confirmed.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub detail: String,
}

/// The outcome of a domain check.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum DomainOutcome {
    /// The domain lists the agency.
    Confirmed,
    /// The domain lists only other agencies.
    Other,
    /// The domain publishes no proof.
    Missing,
    /// The lookup failed, or the response was unusable.
    Failed,
}

/// `GET /.well-known/dela.json`: the agencies that a domain vouches for (RFC 8615).
///
/// A node serves this document for its own agency. If the domain points to another server, copy the
/// document to that server.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct DomainProof {
    /// The ids of the agencies.
    pub agencies: Vec<String>,
    /// The equivalent DNS TXT record, to publish at `_dela.<domain>`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub text: String,
}
