//! Client methods that read statistics and metadata quality scores.

use dela_protocol::api::{
    AgencyInsightList, DatasetQuality, FederationReport, InsightReport, QualityReport,
};

use super::{Answer, Client, ClientError};

impl Client {
    /// `GET /api/v1/quality`: returns the quality score of one agency, or of all.
    pub fn quality(
        &self,
        agency: Option<&str>,
        language: &str,
    ) -> Result<Answer<QualityReport>, ClientError> {
        let agency = agency.map(|id| ("agency", id));
        let parameters: Vec<_> = [("language", language)].into_iter().chain(agency).collect();
        self.get(&["quality"], &parameters)
    }

    /// `GET /api/v1/insight`: returns the statistics of one agency, or of all.
    pub fn insight(
        &self,
        agency: Option<&str>,
        language: &str,
    ) -> Result<Answer<InsightReport>, ClientError> {
        let agency = agency.map(|id| ("agency", id));
        let parameters: Vec<_> = [("language", language)].into_iter().chain(agency).collect();
        self.get(&["insight"], &parameters)
    }

    /// `GET /api/v1/insight/agencies`: returns the statistics of each agency, for comparison.
    pub fn insight_of_agencies(
        &self,
        after: Option<&str>,
    ) -> Result<Answer<AgencyInsightList>, ClientError> {
        let after = after.map(|after| ("after", after));
        let parameters: Vec<_> = [("limit", "100")].into_iter().chain(after).collect();
        self.get(&["insight", "agencies"], &parameters)
    }

    /// `GET /api/v1/federation`: returns the state of the federation.
    pub fn federation(&self) -> Result<Answer<FederationReport>, ClientError> {
        self.get(&["federation"], &[])
    }

    /// `GET /api/v1/datasets/{id}/quality`: returns the quality score of one dataset.
    pub fn dataset_quality(
        &self,
        id: &str,
        language: &str,
    ) -> Result<Answer<DatasetQuality>, ClientError> {
        self.get(&["datasets", id, "quality"], &[("language", language)])
    }
}
