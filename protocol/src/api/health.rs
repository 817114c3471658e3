//! API types for a node's health checks and problems.

use serde::{Deserialize, Serialize};

use super::Extended;
use crate::id::EntityId;
use crate::time::Timestamp;

/// `GET /api/v1/health`: the results of the node's health checks.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct HealthReport {
    /// When the checks ran.
    pub examined_at: Timestamp,
    /// The result of each check, in the order of [`HealthPart::ALL`].
    pub parts: Vec<PartHealth>,
}

impl HealthReport {
    /// Returns the worst state of any part.
    pub fn worst(&self) -> HealthState {
        self.parts.iter().map(|part| part.state).max().unwrap_or(HealthState::Good)
    }
}

/// Further fields of a [`HealthReport`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct HealthChecks {
    /// Further checks, by name, such as `files`, `trash` and `replicas`. Later versions may add
    /// more.
    #[serde(default)]
    pub checks: Vec<HealthCheck>,
    /// The node's problems, as in `GET /api/v1/problems`.
    #[serde(default)]
    pub problems: Vec<NodeProblem>,
}

impl From<Vec<HealthCheck>> for HealthChecks {
    fn from(checks: Vec<HealthCheck>) -> Self {
        Self { checks, problems: Vec::new() }
    }
}

/// `GET /api/v1/problems`: everything at a node that needs a person.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct NodeProblemList {
    /// The problems: urgent ones first, and then the oldest. At most 100 of one kind are listed,
    /// and one more entry counts the rest.
    pub problems: Vec<NodeProblem>,
}

impl From<Vec<NodeProblem>> for NodeProblemList {
    fn from(problems: Vec<NodeProblem>) -> Self {
        Self { problems }
    }
}

/// A condition at a node that needs a person.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct NodeProblem {
    /// The id, which stays the same for as long as the problem lasts.
    pub id: String,
    /// The kind, such as `link`, `source`, `overdue`, `backup`, `key`, `membership` or `health`.
    /// Later versions may add more.
    pub kind: String,
    /// `bad` if the problem is urgent, and otherwise `warning`.
    pub state: HealthState,
    /// A description of the problem.
    pub cause: String,
    /// The recommended action.
    pub remedy: String,
    /// When the problem began.
    pub since: Timestamp,
    /// The dataset that the problem concerns, if any.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub dataset: Option<EntityId>,
    /// The underlying error message, in English, if there is one.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub detail: Option<String>,
}

impl NodeProblem {
    /// Returns a problem that is not urgent.
    #[doc(hidden)]
    pub fn new(id: String, kind: &str, cause: String, remedy: String, since: Timestamp) -> Self {
        let kind = kind.to_owned();
        let state = HealthState::Warning;
        Self { id, kind, state, cause, remedy, since, dataset: None, detail: None }
    }
}

impl Extended<HealthReport, HealthChecks> {
    /// Returns the parts and the further checks, in one form.
    pub fn all(&self) -> impl Iterator<Item = HealthCheck> {
        let parts = self.base.parts.iter().cloned();
        let parts = parts.map(|it| HealthCheck::new(it.part.name(), it.state, it.message, it.hint));
        parts.chain(self.more.checks.iter().cloned())
    }
}

/// The result of a named check. Released clients reject new values of [`HealthPart`], so new
/// checks are reported in this form.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct HealthCheck {
    /// The name of the check.
    pub part: String,
    /// Its result.
    pub state: HealthState,
    /// A description of the result.
    pub message: String,
    /// The recommended action, if any.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub hint: Option<String>,
}

impl HealthCheck {
    /// Returns the result of the check named `part`.
    pub fn new(part: &str, state: HealthState, message: String, hint: Option<String>) -> Self {
        Self { part: part.to_owned(), state, message, hint }
    }
}

/// The result of one health check.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PartHealth {
    /// The part of the node that was checked.
    pub part: HealthPart,
    /// The result.
    pub state: HealthState,
    /// A description of the result.
    pub message: String,
    /// The recommended action, if any.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub hint: Option<String>,
}

/// A part of the node that has a health check.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum HealthPart {
    /// Whether the node is working normally.
    Service,
    /// The node's clock, compared with its peers' clocks.
    Clock,
    /// The disk that holds the data folder.
    Disk,
    /// The connected peers.
    Peers,
    /// Whether other nodes can connect to this one.
    Reach,
    /// Whether other nodes have replicated this agency's records.
    Copies,
    /// The harvest sources.
    Sources,
    /// The agency's keys.
    Keys,
    /// The backup of the data that exists only on this node.
    Backup,
    /// The software version, compared with the peers' versions.
    Version,
    /// Motions that await this agency's vote.
    Council,
    /// Questions to this agency that it has not answered.
    Questions,
}

impl HealthPart {
    /// All parts.
    pub const ALL: [Self; 12] = [
        Self::Service,
        Self::Clock,
        Self::Disk,
        Self::Peers,
        Self::Reach,
        Self::Copies,
        Self::Sources,
        Self::Keys,
        Self::Backup,
        Self::Version,
        Self::Council,
        Self::Questions,
    ];

    /// Returns its name, as in JSON.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Service => "service",
            Self::Clock => "clock",
            Self::Disk => "disk",
            Self::Peers => "peers",
            Self::Reach => "reach",
            Self::Copies => "copies",
            Self::Sources => "sources",
            Self::Keys => "keys",
            Self::Backup => "backup",
            Self::Version => "version",
            Self::Council => "council",
            Self::Questions => "questions",
        }
    }
}

/// The result of a health check, from best to worst.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum HealthState {
    /// No action is needed.
    Good,
    /// The node cannot determine the result. The hint explains how to check.
    Unknown,
    /// The problem needs attention soon.
    Warning,
    /// The problem needs attention now.
    Bad,
}
