//! Client methods that read statistics and metadata quality scores.

use dela_protocol::api::{
    AgencyInsightList, DatasetQuality, FederationReport, InsightReport, QualityReport,
};

use super::{ApiResult, Client, build_query};

impl Client {
    /// `GET /api/v1/quality`: returns the quality score of one agency, or of all.
    pub fn quality(&self, agency: Option<&str>, language: &str) -> ApiResult<QualityReport> {
        self.get(&["quality"], &build_query(&[("language", Some(language)), ("agency", agency)]))
    }

    /// `GET /api/v1/insight`: returns the statistics of one agency, or of all.
    pub fn insight(&self, agency: Option<&str>, language: &str) -> ApiResult<InsightReport> {
        self.get(&["insight"], &build_query(&[("language", Some(language)), ("agency", agency)]))
    }

    /// `GET /api/v1/insight/agencies`: returns the statistics of each agency, for comparison.
    pub fn insight_of_agencies(&self, after: Option<&str>) -> ApiResult<AgencyInsightList> {
        self.get(
            &["insight", "agencies"],
            &build_query(&[("limit", Some("100")), ("after", after)]),
        )
    }

    /// `GET /api/v1/federation`: returns the state of the federation.
    pub fn federation(&self) -> ApiResult<FederationReport> {
        self.get(&["federation"], &[])
    }

    /// `GET /api/v1/datasets/{id}/quality`: returns the quality score of one dataset.
    pub fn dataset_quality(&self, id: &str, language: &str) -> ApiResult<DatasetQuality> {
        self.get(&["datasets", id, "quality"], &[("language", language)])
    }
}
