//! API types for validation reports.

use serde::{Deserialize, Serialize};

/// `POST /api/v1/check`: the problems to fix before publishing a file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CheckReport {
    /// The format that the file was parsed as.
    pub format: String,
    /// The number of triples in the file.
    pub triples: u64,
    /// The number of datasets in the file.
    pub datasets: u64,
    /// The number of errors.
    pub errors: u64,
    /// The number of warnings.
    pub warnings: u64,
    /// The findings, at most 1,000 of them.
    pub findings: Vec<Finding>,
}

/// A validation error or warning.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Finding {
    /// The severity of the finding.
    pub severity: Severity,
    /// The stable, machine-readable name of the rule, such as `dataset-title`.
    pub rule: String,
    /// The subject of the finding: an IRI, or a location in the file.
    pub subject: String,
    /// The property path from the entry to the problem, if known, such as
    /// `dcat:distribution[2]/dcterms:license`.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub path: Option<String>,
    /// The line of the file on which the problem starts, if known. The first line is 1.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub line: Option<u64>,
    /// A description of the problem.
    pub message: String,
    /// Why the problem matters. Empty if the message already explains it.
    #[serde(skip_serializing_if = "String::is_empty", default)]
    pub why: String,
    /// How to fix the problem.
    pub remedy: String,
}

/// The severity of a finding.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    /// A mandatory property of DCAT-AP-SE is missing or unusable.
    Error,
    /// A recommended property is missing, or a value is unusable for others.
    Warning,
}
