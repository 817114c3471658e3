//! Client methods that read the node's status, health and peers, and the path of its token file.

use dela_protocol::api::{HealthReport, NodeList, NodeProblemList, PeerList, Status, TokenFile};
use ureq::http::Method;

use super::{ApiResult, Client};

impl Client {
    /// `GET /api/v1/status`: returns the node's status.
    pub fn status(&self) -> ApiResult<Status> {
        self.get(&["status"], &[])
    }

    /// `GET /api/v1/health`: returns the results of the health checks. It needs a token.
    pub fn health(&self, language: &str) -> ApiResult<HealthReport> {
        self.call(Method::GET, &["health"], &[("language", language)])
    }

    /// `GET /api/v1/problems`: lists the problems that need an operator's attention. It needs a
    /// token.
    pub fn problems(&self, language: &str) -> ApiResult<NodeProblemList> {
        self.call(Method::GET, &["problems"], &[("language", language)])
    }

    /// `GET /api/v1/peers`: lists the connected peers.
    pub fn peers(&self) -> ApiResult<PeerList> {
        self.get(&["peers"], &[])
    }

    /// `GET /api/v1/nodes`: lists the known nodes.
    pub fn nodes(&self) -> ApiResult<NodeList> {
        self.get(&["nodes"], &[])
    }

    /// `GET /api/v1/token-file`: returns the path of the node's token file.
    pub fn token_file(&self) -> ApiResult<TokenFile> {
        self.get(&["token-file"], &[])
    }
}
