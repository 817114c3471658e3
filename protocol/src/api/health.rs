//! What an operator should know of a node, and do.

use serde::{Deserialize, Serialize};

use super::Extended;
use crate::time::Timestamp;

/// `GET /api/v1/health`: how the node is in each part that somebody has to look after.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct HealthReport {
    /// When it was looked at.
    pub examined_at: Timestamp,
    /// The parts, in the order of [`HealthPart::ALL`].
    pub parts: Vec<PartHealth>,
}

impl HealthReport {
    /// Returns the worst there is.
    pub fn worst(&self) -> HealthState {
        self.parts.iter().map(|part| part.state).max().unwrap_or(HealthState::Good)
    }
}

/// Further fields of a [`HealthReport`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct HealthChecks {
    /// Further checks, by name: `files` and `trash`. Later versions may add more.
    #[serde(default)]
    pub checks: Vec<HealthCheck>,
}

impl From<Vec<HealthCheck>> for HealthChecks {
    fn from(checks: Vec<HealthCheck>) -> Self {
        Self { checks }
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
    /// What was found.
    pub message: String,
    /// What to do, if anything.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub hint: Option<String>,
}

impl HealthCheck {
    /// Returns the result of the check named `part`.
    pub fn new(part: &str, state: HealthState, message: String, hint: Option<String>) -> Self {
        Self { part: part.to_owned(), state, message, hint }
    }
}

/// How one part is.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PartHealth {
    /// Which part.
    pub part: HealthPart,
    /// How it is.
    pub state: HealthState,
    /// What was found.
    pub message: String,
    /// What to do, where there is something.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub hint: Option<String>,
}

/// A part of a node that somebody has to look after.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum HealthPart {
    /// Whether it does what it is there for.
    Service,
    /// Its clock, against those of its peers.
    Clock,
    /// The disk of its data folder.
    Disk,
    /// The nodes it is connected to.
    Peers,
    /// Whether others can connect to it.
    Reach,
    /// Whether others hold what its agency has published.
    Copies,
    /// The sources it keeps in step with.
    Sources,
    /// The agency's keys.
    Keys,
    /// The backup of what nobody else has.
    Backup,
    /// The version of the software, beside those of its peers.
    Version,
    /// What waits for the agency's vote.
    Council,
    /// What the agency is asked, and has not answered.
    Questions,
}

impl HealthPart {
    /// All there are.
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

/// How a part is, from good to bad.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum HealthState {
    /// Nothing is to be done.
    Good,
    /// The node cannot know; the hint says how to find out.
    Unknown,
    /// Somebody should look at it, some day soon.
    Warning,
    /// Somebody should look at it now.
    Bad,
}
