//! Client methods that read the node's status, health and peers, and the path of its token file.

use dela_protocol::api::{HealthReport, NodeList, NodeProblemList, PeerList, Status, TokenFile};
use ureq::http::Method;

use super::{Answer, Client, ClientError};

impl Client {
    /// `GET /api/v1/status`: returns the node's status.
    pub fn status(&self) -> Result<Answer<Status>, ClientError> {
        self.get(&["status"], &[])
    }

    /// `GET /api/v1/health`: returns the results of the health checks. It needs a token.
    pub fn health(&self, language: &str) -> Result<Answer<HealthReport>, ClientError> {
        self.with_the_token(Method::GET, &["health"], &[("language", language)], None::<&()>)
    }

    /// `GET /api/v1/problems`: lists the problems that need an operator's attention. It needs a
    /// token.
    pub fn problems(&self, language: &str) -> Result<Answer<NodeProblemList>, ClientError> {
        self.with_the_token(Method::GET, &["problems"], &[("language", language)], None::<&()>)
    }

    /// `GET /api/v1/peers`: lists the connected peers.
    pub fn peers(&self) -> Result<Answer<PeerList>, ClientError> {
        self.get(&["peers"], &[])
    }

    /// `GET /api/v1/nodes`: lists the known nodes.
    pub fn nodes(&self) -> Result<Answer<NodeList>, ClientError> {
        self.get(&["nodes"], &[])
    }

    /// `GET /api/v1/token-file`: returns the path of the node's token file.
    pub fn token_file(&self) -> Result<Answer<TokenFile>, ClientError> {
        self.get(&["token-file"], &[])
    }
}
