//! The HTTP client interface that catalogue importers use.
//!
//! The importers ([`import`](crate::import)) request one URL at a time through [`Fetch`], and their
//! tests implement it in memory. Every implementation must provide these guarantees, so that
//! importers need not check them:
//!
//! - A response is complete or an error. A truncated body, or one longer than
//!   [`Request::bytes_max`], is never returned in part.
//! - URLs that are not HTTP or HTTPS, or that the configuration forbids, are refused, including
//!   redirect targets (SSRF protection).
//! - Every call has a timeout.

use serde::{Deserialize, Serialize};

use crate::cause::phrase::{LARGER_THAN_LIMIT, REFUSED, RETURNED_STATUS, UNREACHABLE};
use crate::cause::{FetchCause, from_message};

/// An HTTP GET request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Request<'a> {
    /// The absolute `http` or `https` URL.
    pub address: &'a str,
    /// The value of the `Accept` header.
    pub accept: &'a str,
    /// The maximum size of the body after decompression.
    pub bytes_max: usize,
    /// The validators of the previous response, which make the request conditional.
    pub known: Option<&'a Validators>,
}

/// The cache validators of a response (RFC 9110, section 8.8).
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Validators {
    /// The `ETag` header, unchanged.
    pub etag: Option<String>,
    /// The `Last-Modified` header, unchanged.
    pub last_modified: Option<String>,
}

/// A successful response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Answer {
    /// The document has not changed (304).
    NotModified,
    /// The complete document (200).
    Found(Document),
}

/// A fetched document.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Document {
    /// The final URL after redirects, which is the base for relative links.
    pub address: String,
    /// The `Content-Type`, with its parameters.
    pub media_type: Option<String>,
    /// The validators for the next conditional request.
    pub validators: Validators,
    /// The decompressed body. It is not serialised with the other fields, but transferred
    /// separately.
    #[serde(skip)]
    pub body: Vec<u8>,
}

/// Why a request failed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum FetchError {
    /// The URL is not allowed.
    #[error("{REFUSED} {address}: {reason}")]
    Refused {
        /// The URL.
        address: String,
        /// Why it is not allowed.
        reason: String,
    },
    /// The server returned an unexpected status.
    #[error("{address} {RETURNED_STATUS} {status}")]
    Status {
        /// The URL.
        address: String,
        /// The HTTP status code.
        status: u16,
        /// The server's `Retry-After` delay in seconds, if it sent one.
        retry_after: Option<u64>,
    },
    /// The body exceeds [`Request::bytes_max`].
    #[error("{address} is {LARGER_THAN_LIMIT} of {bytes_max} bytes")]
    TooLong {
        /// The URL.
        address: String,
        /// The size limit.
        bytes_max: usize,
    },
    /// The connection failed, broke or timed out.
    #[error("{address} {UNREACHABLE}: {reason}")]
    Unreachable {
        /// The URL.
        address: String,
        /// The cause.
        reason: String,
    },
}

impl FetchError {
    /// Returns whether the error is transient, so that a retry may succeed without intervention.
    pub fn may_pass(&self) -> bool {
        match self {
            Self::Refused { .. } | Self::TooLong { .. } => false,
            Self::Unreachable { .. } => true,
            Self::Status { status, .. } => matches!(status, 408 | 425 | 429 | 500..=599),
        }
    }

    /// Returns the server's `Retry-After` delay in seconds.
    pub fn retry_after(&self) -> Option<u64> {
        match self {
            Self::Status { retry_after, .. } => *retry_after,
            _ => None,
        }
    }

    /// Returns advice for the operator.
    pub fn hint(&self) -> &'static str {
        let cause = from_message::fetch_cause(self);
        match self {
            _ if matches!(cause, Some(FetchCause::ProxyDown | FetchCause::OutboundSetting)) => {
                "the `outbound` settings are in the node's delad.toml; check them with `delad \
                 config --check`, then reload the node"
            }
            Self::Refused { .. } => {
                "use the catalogue's direct URL; a private address must be listed in \
                 `source_networks` in delad.toml"
            }
            Self::Status { status: 401, .. } => {
                "the server requires a valid login; add a credential for this URL under \
                 `[[outbound.credentials]]` in delad.toml, or make the catalogue public"
            }
            Self::Status { status: 403, .. } => {
                "the server, or a proxy on the way, denies access; allow the node there, or add a \
                 credential for this URL under `[[outbound.credentials]]` in delad.toml"
            }
            Self::Status { status: 407, .. } => {
                "a proxy requires a login; set `outbound.proxy` and \
                 `outbound.proxy_credentials_file` in delad.toml"
            }
            Self::Status { status: 404 | 410, .. } => {
                "find the catalogue's current URL in a browser and use that"
            }
            Self::Status { status: 429 | 503, .. } => {
                "the server is busy or limits requests; a source is retried automatically, but a \
                 single import or check must be repeated later"
            }
            Self::Status { .. } => {
                "the server failed and the node will retry; contact the server's operator if this \
                 continues"
            }
            Self::TooLong { .. } => {
                "serve the catalogue in pages (Hydra), or as Turtle, which is a third the size of \
                 RDF/XML"
            }
            Self::Unreachable { .. } => {
                "the node will retry; if this continues, check that the URL is reachable from the \
                 node's machine"
            }
        }
    }
}

/// A blocking HTTP client.
pub trait Fetch {
    /// Fetches a document.
    fn get(&self, request: &Request<'_>) -> Result<Answer, FetchError>;

    /// Returns the document and the values of the response's `Link` headers (RFC 8288), which
    /// may be the only sign that it is one page of several. An implementation over HTTP must
    /// override this.
    fn get_with_links(&self, request: &Request<'_>) -> Result<(Answer, Vec<String>), FetchError> {
        Ok((self.get(request)?, Vec::new()))
    }
}

/// A client that refuses every request, for reading a file without following its links.
#[derive(Debug, Clone, Copy)]
pub struct NoWeb;

impl Fetch for NoWeb {
    fn get(&self, request: &Request<'_>) -> Result<Answer, FetchError> {
        Err(FetchError::Refused {
            address: request.address.to_owned(),
            reason: "network access is disabled when reading a file".to_owned(),
        })
    }
}
