//! Client methods that read agencies.

use dela_protocol::api::{AgencyList, AgencySummary};

use super::{ApiResult, Client, build_query};

impl Client {
    /// `GET /api/v1/agencies`: lists the agencies.
    pub fn agencies(&self, after: Option<&str>) -> ApiResult<AgencyList> {
        self.get(&["agencies"], &build_query(&[("limit", Some("100")), ("after", after)]))
    }

    /// `GET /api/v1/agencies/{id}`: returns one agency.
    pub fn agency(&self, id: &str) -> ApiResult<AgencySummary> {
        self.get(&["agencies", id], &[])
    }
}
