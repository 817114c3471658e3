//! Client methods for campaigns and the network's report.

use std::io::Read;

use dela_protocol::api::{
    CampaignList, CampaignProgress, CampaignSummary, NetworkReport, NewCampaign,
};
use ureq::http::Method;

use super::{ApiResult, Client, ClientError};

impl Client {
    /// `GET /api/v1/report`: returns the network's report.
    pub fn network_report(&self, query: &[(&str, &str)]) -> ApiResult<NetworkReport> {
        self.get(&["report"], query)
    }

    pub(crate) fn network_report_csv(
        &self,
        query: &[(&str, &str)],
    ) -> Result<Box<dyn Read>, ClientError> {
        self.download_file(&self.api_url(&["report.csv"], query), None)
    }

    /// `GET /api/v1/campaigns`: lists the campaigns.
    pub fn campaigns(&self) -> ApiResult<CampaignList> {
        self.get(&["campaigns"], &[])
    }

    /// `GET /api/v1/campaigns/{id}`: returns who has joined a campaign.
    pub fn campaign(&self, id: &str) -> ApiResult<CampaignProgress> {
        self.get(&["campaigns", id], &[])
    }

    /// `POST /api/v1/campaigns`: announces a campaign.
    pub fn announce_campaign(&self, new: &NewCampaign) -> ApiResult<CampaignSummary> {
        self.call_with(Method::POST, &["campaigns"], &[], new)
    }

    /// `DELETE /api/v1/campaigns/{id}`: withdraws a campaign.
    pub fn withdraw_campaign(&self, id: &str) -> ApiResult<CampaignSummary> {
        self.call(Method::DELETE, &["campaigns", id], &[])
    }
}
