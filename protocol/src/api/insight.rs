//! API types for catalogue statistics: size, openness and history.

use serde::{Deserialize, Serialize};

use super::quality::{HighValueReport, HistoryPoint, Ratings};
use crate::id::AgencyId;

/// `GET /api/v1/insight`: statistics for one agency or for all agencies. Except for `history`, all
/// figures describe the current search index.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct InsightReport {
    /// The agency. Absent for all agencies.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub agency: Option<AgencyId>,
    /// The agency's name.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub agency_name: Option<String>,
    /// The number of agencies counted. It is 1 when a single agency is requested.
    pub agencies: u64,
    /// The number of datasets.
    pub datasets: u64,
    /// The number of distributions in those datasets.
    pub distributions: u64,
    /// The number of data services.
    pub data_services: u64,
    /// The number of dataset series.
    pub dataset_series: u64,
    /// The number of datasets available under a licence that requires at most attribution.
    pub open_licence: u64,
    /// The number of datasets that state no licence.
    pub without_licence: u64,
    /// The number of datasets with a distribution in a machine-readable format.
    pub machine_readable: u64,
    /// The number of datasets that state no format.
    pub without_format: u64,
    /// The number of datasets per licence, most frequent first. A dataset with several licences is
    /// counted under each.
    pub licences: Breakdown,
    /// The number of datasets per format, counted in the same way.
    pub formats: Breakdown,
    /// The number of datasets per theme, counted in the same way. Labels are in the requested
    /// language.
    pub themes: Breakdown,
    /// Statistics on high-value datasets.
    pub high_value: HighValueReport,
    /// The confirmed score under the EU's Metadata Quality Assessment, from 0 to `points_max`.
    pub points: f64,
    /// The maximum score, 405.
    pub points_max: u32,
    /// The number of datasets with each rating.
    pub ratings: Ratings,
    /// The number of datasets by year of last modification, earliest year first. The year comes
    /// from the metadata, or else from the time the record was signed.
    pub changed_in: Vec<YearCount>,
    /// The history, with one row for each day on which something changed, oldest first.
    pub history: Vec<HistoryPoint>,
}

/// The number of datasets for each value of one property.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Breakdown {
    /// The number of distinct values, including those that are not listed.
    pub distinct: u64,
    /// The values, most frequent first, at most 100.
    pub values: Vec<ValueCount>,
}

/// The number of datasets with one value.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ValueCount {
    /// The value as used in search filters, such as `CC-BY-4.0`, `CSV` or `ENVI`.
    pub value: String,
    /// The display label.
    pub label: String,
    /// The number of datasets with this value.
    pub datasets: u64,
}

/// The number of datasets for one year.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct YearCount {
    /// The year, in UTC. Years up to and including 1970, future years and unparsable dates are
    /// omitted.
    pub year: u32,
    /// The number of datasets.
    pub datasets: u64,
}

/// `GET /api/v1/insight/agencies`: statistics for each agency, for comparison.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct AgencyInsightList {
    /// The total number of agencies.
    pub total: u64,
    /// The agencies on this page.
    pub agencies: Vec<AgencyInsight>,
    /// The cursor to pass as `after` for the next page. Absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub next: Option<String>,
}

/// Statistics for one agency.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct AgencyInsight {
    /// The agency's id.
    pub id: AgencyId,
    /// The agency's name.
    pub name: String,
    /// The number of datasets.
    pub datasets: u64,
    /// The number of distributions in those datasets.
    pub distributions: u64,
    /// The number of data services.
    pub data_services: u64,
    /// The number of datasets available under an open licence.
    pub open_licence: u64,
    /// The number of datasets that state no licence.
    pub without_licence: u64,
    /// The number of datasets with a machine-readable format.
    pub machine_readable: u64,
    /// The number of high-value datasets.
    pub high_value: u64,
    /// The confirmed score under the EU's Metadata Quality Assessment.
    pub points: f64,
    /// The number of records created in the last 30 days, as observed by this node.
    pub created: u64,
    /// The number of records changed in the same period.
    pub changed: u64,
    /// The number of records withdrawn in the same period.
    pub withdrawn: u64,
}

/// The sort order of agency statistics. Ties are sorted by name.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum InsightSort {
    /// Most datasets first.
    #[default]
    Datasets,
    /// By name.
    Name,
    /// Highest score first.
    Points,
    /// Most high-value datasets first.
    HighValue,
    /// Most changes of any kind in the last 30 days first.
    Changes,
}
