//! API types for usage counts and searches without results.
//!
//! Invariant: these types contain only totals and no personal data. A total over several nodes is a
//! lower bound, because it omits nodes that do not count usage.

use serde::{Deserialize, Serialize};

use crate::counts::Uses;
use crate::dcat::Text;
use crate::id::{AgencyId, EntityId};

/// `GET /api/v1/counts`: usage in the last twelve full months, summed from the counts that agencies
/// have signed. All figures are lower bounds.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CountReport {
    /// The agency whose datasets are counted. Absent for all agencies.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub agency: Option<AgencyId>,
    /// The dataset that is counted. Absent for all datasets.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub dataset: Option<EntityId>,
    /// The total usage, as a lower bound.
    pub uses: Uses,
    /// The number of agencies whose nodes counted usage, as a lower bound.
    pub counted_by: u64,
    /// The usage in each of the twelve months, oldest first.
    pub months: Vec<MonthUses>,
    /// The usage of each dataset, most used first.
    pub datasets: Vec<DatasetUses>,
    /// The counts from each agency. Only returned when a single dataset is requested.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub counted: Vec<CountedUses>,
}

/// The usage in one month.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MonthUses {
    /// The month, such as `2026-12`.
    pub month: String,
    /// The number of agencies that counted usage. If it is 0, the usage in that month is unknown.
    pub counted_by: u64,
    /// The usage counts.
    pub uses: Uses,
}

/// The usage of one dataset over twelve months.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct DatasetUses {
    /// The dataset's id.
    pub dataset: EntityId,
    /// Its title in each language.
    pub title: Vec<Text>,
    /// The agency that publishes the dataset.
    pub agency: AgencyId,
    /// That agency's name.
    pub agency_name: String,
    /// The number of agencies whose nodes counted usage, as a lower bound.
    pub counted_by: u64,
    /// The usage counts.
    pub uses: Uses,
}

/// The usage of a dataset that one agency counted in one month.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CountedUses {
    /// The month.
    pub month: String,
    /// The agency whose node counted the usage.
    pub agency: AgencyId,
    /// That agency's name.
    pub agency_name: String,
    /// The usage counts.
    pub uses: Uses,
}

/// `GET /api/v1/counts/searches`: searches without results in the last twelve full months.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SoughtList {
    /// The searches, most frequent first. Searches that now have results are omitted.
    pub searches: Vec<Sought>,
}

/// A search without results.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Sought {
    /// The search terms.
    pub words: String,
    /// The number of days on which the search was made, summed over nodes.
    pub days: u64,
    /// The number of agencies whose nodes counted the search, as a lower bound.
    pub counted_by: u64,
    /// The latest month in which the search was made.
    pub month: String,
}

/// `GET /api/v1/counts/days`: this node's daily usage counts, including those that its agency has
/// not signed yet.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct DayList {
    /// The days with any activity in the past year, oldest first.
    pub days: Vec<DayUses>,
}

/// One node's usage counts for one day.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct DayUses {
    /// The date in UTC, such as `2026-12-23`.
    pub date: String,
    /// The usage counts.
    #[serde(flatten)]
    pub uses: Uses,
    /// The number of searches without results.
    pub in_vain: u64,
}
