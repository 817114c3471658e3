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

/// One question to one address. Blocks while it is answered.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Request<'a> {
    /// The absolute address, `http` or `https`.
    pub address: &'a str,
    /// The media types wanted, as the `Accept` header has them.
    pub accept: &'a str,
    /// The most bytes the body may have, unpacked.
    pub bytes_max: usize,
    /// What is known of the last answer; then the answer may be that nothing
    /// changed.
    pub known: Option<&'a Validators>,
}

/// What an answer can be recognised by later (RFC 9110, section 8.8).
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Validators {
    /// The `ETag`, as it came.
    pub etag: Option<String>,
    /// The `Last-Modified`, as it came.
    pub last_modified: Option<String>,
}

/// What came.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Answer {
    /// What was known is still so (304).
    NotModified,
    /// A document, whole (200).
    Found(Document),
}

/// A document of the web.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Document {
    /// Where it was found, after redirects: what relative links in it are
    /// relative to.
    pub address: String,
    /// The `Content-Type`, with its parameters.
    pub media_type: Option<String>,
    /// What to recognise it by next time.
    pub validators: Validators,
    /// The body, unpacked. It is written down beside the rest, not in it.
    #[serde(skip)]
    pub body: Vec<u8>,
}

/// Why there is no document.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum FetchError {
    /// The address is none that may be asked.
    #[error("refused to fetch {address}: {reason}")]
    Refused {
        /// The address.
        address: String,
        /// Why not.
        reason: String,
    },
    /// The server answered with something else than the document.
    #[error("{address} returned HTTP {status}")]
    Status {
        /// The address.
        address: String,
        /// The status.
        status: u16,
        /// How long to wait before asking again, in seconds, if the server said.
        retry_after: Option<u64>,
    },
    /// The document is longer than asked for.
    #[error("{address} is larger than the limit of {bytes_max} bytes")]
    TooLong {
        /// The address.
        address: String,
        /// How long it may be.
        bytes_max: usize,
    },
    /// No connection, or one that broke or took too long.
    #[error("{address} cannot be reached: {reason}")]
    Unreachable {
        /// The address.
        address: String,
        /// What failed.
        reason: String,
    },
}

impl FetchError {
    /// Returns whether the same question may be answered a little later: the
    /// server was busy or could not be reached, and nobody has to do anything.
    pub fn may_pass(&self) -> bool {
        match self {
            Self::Refused { .. } | Self::TooLong { .. } => false,
            Self::Unreachable { .. } => true,
            Self::Status { status, .. } => matches!(status, 408 | 425 | 429 | 500..=599),
        }
    }

    /// Returns how long the server asks to be left alone, in seconds.
    pub fn retry_after(&self) -> Option<u64> {
        match self {
            Self::Status { retry_after, .. } => *retry_after,
            _ => None,
        }
    }

    /// Returns what to do about it.
    pub fn hint(&self) -> &'static str {
        match self {
            Self::Refused { reason, .. } | Self::Unreachable { reason, .. }
                if reason.contains("`outbound.") =>
            {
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

/// Gets documents of the web.
pub trait Fetch {
    /// Returns the document at an address.
    fn get(&self, request: &Request<'_>) -> Result<Answer, FetchError>;

    /// Returns the document and the values of the response's `Link` headers (RFC 8288), which
    /// may be the only sign that it is one page of several. An implementation over HTTP must
    /// override this.
    fn get_with_links(&self, request: &Request<'_>) -> Result<(Answer, Vec<String>), FetchError> {
        Ok((self.get(request)?, Vec::new()))
    }
}

/// A web without anything in it: a file is read alone, whatever it refers to.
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
