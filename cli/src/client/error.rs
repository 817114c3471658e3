//! The errors of the HTTP client.

use dela_protocol::api::Problem;

use super::address::AddressError;
use super::token::TokenError;

/// The reason why a request to a node failed.
#[derive(Debug, thiserror::Error)]
pub enum ClientError {
    /// The node's URL is invalid.
    #[error(transparent)]
    Address(#[from] AddressError),
    /// The connection to the node failed.
    #[error("cannot reach a node at {node}: {reason}")]
    Unreachable {
        /// The node's URL.
        node: String,
        /// The cause of the failure.
        reason: String,
    },
    /// The server responded, but it is not a Dela node.
    #[error("the server at {node} is not a Dela node: {found}")]
    NotANode {
        /// The server's URL.
        node: String,
        /// A description of the response.
        found: String,
    },
    /// The node sent a response that this version cannot decode.
    #[error("the node at {node} sent a response that this version of dela cannot parse: {reason}")]
    Unknown {
        /// The node's URL.
        node: String,
        /// The decoding error.
        reason: String,
    },
    /// The node was reached, but did not complete its response.
    #[error("the connection to {node} was interrupted: {reason}")]
    BrokenOff {
        /// The node's URL.
        node: String,
        /// The cause of the failure.
        reason: String,
    },
    /// The node returned an error response.
    #[error("{}", problem.detail)]
    Refused {
        /// The error that the node returned.
        problem: Box<Problem>,
        /// The origin of the token that was sent.
        token_from: Option<String>,
    },
    /// The request needs a token, and none is available.
    #[error(transparent)]
    Token(#[from] TokenError),
}

impl ClientError {
    /// Returns the HTTP status code, if the node returned an error response.
    pub fn status(&self) -> Option<u16> {
        match self {
            Self::Refused { problem, .. } => Some(problem.status),
            _ => None,
        }
    }
}
