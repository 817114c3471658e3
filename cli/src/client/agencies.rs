//! Client methods that read agencies.

use dela_protocol::api::{AgencyList, AgencySummary};

use super::{Answer, Client, ClientError};

impl Client {
    /// `GET /api/v1/agencies`: lists the agencies.
    pub fn agencies(&self, after: Option<&str>) -> Result<Answer<AgencyList>, ClientError> {
        let after = after.map(|after| ("after", after));
        let parameters: Vec<_> = [("limit", "100")].into_iter().chain(after).collect();
        self.get(&["agencies"], &parameters)
    }

    /// `GET /api/v1/agencies/{id}`: returns one agency.
    pub fn agency(&self, id: &str) -> Result<Answer<AgencySummary>, ClientError> {
        self.get(&["agencies", id], &[])
    }
}
