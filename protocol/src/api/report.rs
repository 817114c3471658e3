//! The network's report for a month or a year.

use serde::{Deserialize, Serialize};

/// `GET /api/v1/report`: the state of the network at the end of a period, and its progress.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct NetworkReport {
    /// The month or the year, as in `2026-12` or `2026`.
    pub period: String,
    /// The months of the year, or the twelve that end with the month. The figures are those of the
    /// last one.
    pub months: Vec<ReportMonth>,
    /// The month before the period, from which changes are counted.
    pub previous: ReportMonth,
    /// The members that changes cover: the new ones, and those with figures at both ends.
    pub compared: u64,
    /// The names of the members that joined in the period.
    pub new_members: Vec<String>,
    /// The names of the members that resigned or were removed in the period.
    #[serde(default)]
    #[doc(hidden)]
    pub left_members: Vec<String>,
    /// The figures.
    pub sections: Vec<ReportSection>,
    /// What the figures rest on and leave out, as sentences.
    pub notes: Vec<String>,
    /// What happened in the period, and whose figures are old, missing or revised, as sentences.
    #[serde(default)]
    pub summary: Vec<String>,
    /// The evidence for the EU's Open Data Maturity report.
    pub maturity: MaturityEvidence,
}

/// The main figures at the end of a month. A figure is null if it is unknown.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ReportMonth {
    /// The month, as in `2026-12`.
    pub month: String,
    /// `current` (today's records), `signed` (monthly summaries), `local` (this node's history) or
    /// `unknown`.
    pub basis: String,
    /// The members that had joined by then.
    pub members: u64,
    /// The members that the figures cover.
    pub counted: u64,
    /// Those of them that signed no summary, and are counted with their last one.
    #[serde(default)]
    pub carried: u64,
    /// All datasets.
    pub datasets: Option<u64>,
    /// The datasets with an open licence.
    pub open: Option<u64>,
    /// The datasets in a machine-readable format.
    pub machine_readable: Option<u64>,
    /// The datasets with an update deadline.
    pub scheduled: Option<u64>,
    /// Those of them that were not overdue.
    pub fresh: Option<u64>,
    /// The views, downloads and table queries in the month: a lower bound.
    pub uses: Option<u64>,
}

/// Figures about one subject.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ReportSection {
    /// `members`, `datasets`, `high_value`, `specifications`, `use`, `requests`, `improved`,
    /// `participants`, `listed` or `invite`.
    pub name: String,
    /// Its heading.
    pub label: String,
    /// Its figures.
    pub figures: Vec<ReportFigure>,
}

/// A count in the report.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ReportFigure {
    /// A stable name, or the id of a specification or an agency.
    pub name: String,
    /// What it counts.
    pub label: String,
    /// The count, or null if it is unknown.
    pub value: Option<u64>,
    /// The whole that it is a part of.
    pub of: Option<u64>,
    /// The net change in the period, or null if it is unknown.
    pub change: Option<i64>,
    /// The path of a page with what is behind it.
    pub page: Option<String>,
    /// Whether a short presentation can leave it out, because another figure says much the same.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    #[doc(hidden)]
    pub is_secondary: bool,
}

/// The questions of Open Data Maturity that a catalogue has evidence for. It is not a score.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct MaturityEvidence {
    /// The edition of the questionnaire.
    pub edition: String,
    /// How far the evidence reaches.
    pub caveat: String,
    /// The questions with evidence.
    pub questions: Vec<MaturityQuestion>,
    /// The other questions, in groups.
    pub unanswered: Vec<MaturityQuestion>,
}

/// One or more questions of the questionnaire.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct MaturityQuestion {
    /// Their numbers, such as `Q25`.
    pub number: String,
    /// What they are about. This is not the questionnaire's wording.
    pub subject: String,
    /// The report's figures that bear on them.
    pub figures: Vec<ReportFigure>,
    /// The path of a page that is evidence.
    pub page: Option<String>,
}
