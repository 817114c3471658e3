//! Client methods for campaigns, notices and the network's report.

use std::io::Read;

use dela_protocol::api::{
    CampaignList, CampaignProgress, CampaignSummary, NetworkReport, NewCampaign, NewNotice,
    NoticeList, NoticeSummary,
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

    pub(crate) fn members_csv(&self, language: &str) -> Result<Box<dyn Read>, ClientError> {
        self.download_file(&self.api_url(&["members.csv"], &[("language", language)]), None)
    }

    pub(crate) fn missing_csv(
        &self,
        id: &str,
        language: &str,
    ) -> Result<Box<dyn Read>, ClientError> {
        let url = self.api_url(&["campaigns", id, "missing.csv"], &[("language", language)]);
        self.download_file(&url, None)
    }

    pub(crate) fn notices(&self) -> ApiResult<NoticeList> {
        self.get(&["notices"], &[])
    }

    pub(crate) fn post_notice(&self, new: &NewNotice) -> ApiResult<NoticeSummary> {
        self.call_with(Method::POST, &["notices"], &[], new)
    }

    pub(crate) fn withdraw_notice(&self, id: &str) -> ApiResult<NoticeSummary> {
        self.call(Method::DELETE, &["notices", id], &[])
    }
}
