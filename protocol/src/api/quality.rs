//! API types for metadata quality scores, calculated with the method of the EU's data portal.

use serde::{Deserialize, Serialize};

use crate::id::{AgencyId, EntityId};
use crate::time::Timestamp;

/// The metadata quality score of one agency or of the whole federation, under the Metadata Quality
/// Assessment (MQA) of data.europa.eu. Scores range from 0 to `points_max`. Each indicator
/// contributes in proportion to the share of items that meet it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct QualityReport {
    /// The agency. Absent for all agencies.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub agency: Option<AgencyId>,
    /// The agency's name.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub agency_name: Option<String>,
    /// The number of datasets.
    pub datasets: u64,
    /// The number of distributions in those datasets.
    pub distributions: u64,
    /// The confirmed score.
    pub points: f64,
    /// Additional points that depend on URLs whose availability has not been checked.
    pub points_unchecked: f64,
    /// The maximum score, 405.
    pub points_max: u32,
    /// The rating of the confirmed score: `bad`, `sufficient`, `good` or `excellent`.
    pub rating: String,
    /// The number of datasets with each rating.
    pub ratings: Ratings,
    /// The score for each dimension.
    pub dimensions: Vec<DimensionScore>,
    /// The result for each indicator.
    pub indicators: Vec<IndicatorShare>,
    /// The datasets that are high-value by law, and how far they meet its requirements.
    pub high_value: HighValueReport,
    /// The history, with one row for each day on which something changed, oldest first.
    pub trend: Vec<HistoryPoint>,
}

/// The number of datasets with each rating.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Ratings {
    /// 351 points or more.
    pub excellent: u64,
    /// 221 to 350 points.
    pub good: u64,
    /// 121 to 220 points.
    pub sufficient: u64,
    /// 120 points or fewer.
    pub bad: u64,
}

/// The score for one dimension.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct DimensionScore {
    /// `findability`, `accessibility`, `interoperability`, `reusability` or
    /// `contextuality`.
    pub name: String,
    /// The confirmed score.
    pub points: f64,
    /// Additional points that depend on checks that have not been made.
    pub points_unchecked: f64,
    /// The maximum score for the dimension.
    pub points_max: u32,
}

/// The number of items that meet an indicator, and the resulting points.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct IndicatorShare {
    /// The indicator's name, such as `keyword_usage`.
    pub name: String,
    /// The dimension that the indicator belongs to.
    pub dimension: String,
    /// The display label, in the requested language.
    pub label: String,
    /// The kind of item that is counted: `dataset` or `distribution`.
    pub of: String,
    /// The number of items that meet the indicator or, if it is not checked, that could meet it.
    pub met: u64,
    /// The total number of items.
    pub total: u64,
    /// Whether the node has checked the indicator. If not, its points are unconfirmed.
    pub checked: bool,
    /// The number of unchecked items, if only some were checked. They may earn additional points.
    #[serde(skip_serializing_if = "is_zero", default)]
    pub untested: u64,
    /// The current points for the indicator.
    pub points: f64,
    /// The points awarded when all items meet the indicator.
    pub points_max: u32,
    /// How to meet the indicator, in the requested language.
    pub remedy: String,
}

impl IndicatorShare {
    /// Returns the maximum points that the untested datasets could add.
    pub fn points_untested(&self) -> f64 {
        #[expect(clippy::cast_precision_loss, reason = "counts of datasets are far below 2^52")]
        let share = self.untested as f64 / self.total.max(1) as f64;
        f64::from(self.points_max) * share
    }

    /// Returns the points that fixing all failing datasets would add.
    pub fn gain(&self) -> f64 {
        f64::from(self.points_max) - self.points - self.points_untested()
    }

    /// Returns the number of datasets that fail the indicator.
    pub fn missed(&self) -> u64 {
        self.total.saturating_sub(self.met + self.untested)
    }
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "as serde asks for it")]
fn is_zero(count: &u64) -> bool {
    *count == 0
}

/// Statistics on high-value datasets under Commission Implementing Regulation (EU) 2023/138.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct HighValueReport {
    /// The number of datasets marked as falling under the regulation.
    pub datasets: u64,
    /// The number of those datasets that have one of the regulation's categories.
    pub with_category: u64,
    /// The number that have a distribution that is also marked as falling under the regulation.
    pub with_distribution: u64,
    /// The number that are available under a licence as open as the regulation requires.
    pub with_open_licence: u64,
    /// The number that are available as a bulk download.
    pub with_download: u64,
    /// The number of datasets in each category.
    pub categories: Vec<HighValueCategory>,
}

/// A category of high-value datasets.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct HighValueCategory {
    /// Its IRI.
    pub iri: String,
    /// The display label, in the requested language.
    pub label: String,
    /// The number of datasets in the category.
    pub datasets: u64,
}

/// The totals at the end of a day, and the changes during that day. Figures are absent if the
/// node's version at the time did not record them.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct HistoryPoint {
    /// The date in UTC, such as `2026-05-31`.
    pub date: String,
    /// The number of datasets.
    pub datasets: u64,
    /// The number of distributions in those datasets.
    pub distributions: u64,
    /// The confirmed quality score.
    pub points: f64,
    /// The number of high-value datasets.
    pub high_value: u64,
    /// The number of datasets available under an open licence.
    pub open_licence: u64,
    /// The number of datasets that stated no licence.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub without_licence: Option<u64>,
    /// The number of datasets with a machine-readable format.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub machine_readable: Option<u64>,
    /// The number of agencies. Only present in the history of the whole federation.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub agencies: Option<u64>,
    /// The number of live records, of any kind. Absent if the catalogue was incomplete on this
    /// node.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub records: Option<u64>,
    /// The number of records created that day. Records that an agency had before this node first
    /// saw it are not counted.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub created: Option<u64>,
    /// The number of records changed that day.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub changed: Option<u64>,
    /// The number of records withdrawn that day.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub withdrawn: Option<u64>,
}

/// The metadata quality score of one dataset.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct DatasetQuality {
    /// The dataset's id.
    pub id: EntityId,
    /// When its record was signed.
    pub issued_at: Timestamp,
    /// The confirmed score.
    pub points: u32,
    /// Additional points that depend on checks that have not been made.
    pub points_unchecked: u32,
    /// The maximum score, 405.
    pub points_max: u32,
    /// The rating of the confirmed score.
    pub rating: String,
    /// The result for each indicator, in the order of the MQA method.
    pub indicators: Vec<DatasetIndicator>,
}

/// Whether a dataset meets an indicator.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct DatasetIndicator {
    /// The indicator's name, such as `keyword_usage`.
    pub name: String,
    /// The dimension that the indicator belongs to.
    pub dimension: String,
    /// The display label, in the requested language.
    pub label: String,
    /// Whether the indicator is met.
    pub outcome: IndicatorOutcome,
    /// The points that the indicator is worth.
    pub points: u32,
    /// How to meet the indicator if it is missed, in the requested language.
    pub remedy: String,
}

/// Whether an indicator is met.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum IndicatorOutcome {
    /// The indicator is met.
    Met,
    /// The indicator is not met.
    Missed,
    /// The indicator has not been checked.
    Unchecked,
}
