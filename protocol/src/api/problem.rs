//! The body of an API error response (problem details, RFC 9457).

use serde::{Deserialize, Serialize};

use super::check::Finding;

/// An error, as `application/problem+json` (RFC 9457) with a hint.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Problem {
    /// The stable, machine-readable problem type, such as `/problems/not-found`.
    #[serde(rename = "type")]
    pub problem_type: String,
    /// A human-readable summary of the problem type.
    pub title: String,
    /// The HTTP status code.
    pub status: u16,
    /// A description of this occurrence of the problem.
    pub detail: String,
    /// How to fix the problem.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub hint: Option<String>,
    /// The line of the submitted file on which the problem occurred. The first line is 1.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub line: Option<u64>,
    /// The first errors that caused a strict import or publication to be rejected, at most 10.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub findings: Vec<Finding>,
}
