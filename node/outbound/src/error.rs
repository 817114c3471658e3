//! The failures of a connection that concern the policy: the guard, the proxy and TLS.

use ureq::http::{HeaderMap, StatusCode};

/// The start of every message about the proxy, by which `dela` recognises the cause in its released
/// error type.
pub const ABOUT_PROXY: &str = "the proxy";

/// Like [`ABOUT_PROXY`], for TLS.
pub const ABOUT_TLS: &str = "the TLS";

/// The reason why a connection failed under the policy.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ConnectError {
    /// The guard refused an address of the host, for this reason.
    #[error("{0}")]
    Forbidden(String),
    /// The host would be reached through the proxy, but the guard cannot see its addresses.
    #[error("the host name could not be resolved, so it may have a private address")]
    Unresolved,
    /// The connection to the proxy itself failed.
    #[error("{ABOUT_PROXY} cannot be reached: {0}")]
    ProxyUnreachable(String),
    /// The proxy requires credentials, or has rejected them.
    #[error("{ABOUT_PROXY} requires a valid user name and password (HTTP 407)")]
    ProxyAuthentication,
    /// The proxy's rules forbid the request.
    #[error("{ABOUT_PROXY} denies access to this host or port (HTTP {0})")]
    ProxyDenied(u16),
    /// The proxy tried to connect to the host and failed.
    #[error("{ABOUT_PROXY} cannot connect to the host (HTTP {0})")]
    ProxyGateway(u16),
    /// No trusted certificate authority has issued the server's certificate.
    #[error("{ABOUT_TLS} certificate is not from a trusted certificate authority")]
    UnknownIssuer,
    /// The TLS handshake failed for another reason, such as an expired certificate.
    #[error("{ABOUT_TLS} handshake failed: {0}")]
    Tls(String),
}

impl ConnectError {
    /// Returns the policy's failure that caused an error of an agent, if one did.
    pub fn of(error: &ureq::Error) -> Option<&Self> {
        match error {
            ureq::Error::Other(other) => other.downcast_ref(),
            _ => None,
        }
    }

    /// Returns the failure that a response reports, if it comes from the proxy instead of the
    /// server. Only a 407 and Squid's error pages can be distinguished from the server's own
    /// errors.
    pub fn of_response(status: StatusCode, headers: &HeaderMap) -> Option<Self> {
        let is_error = status.is_client_error() || status.is_server_error();
        let is_from_proxy = status == StatusCode::PROXY_AUTHENTICATION_REQUIRED
            || (is_error && headers.contains_key("x-squid-error"));
        is_from_proxy.then(|| Self::of_status(status.as_u16()))
    }

    pub(crate) fn of_status(status: u16) -> Self {
        match status {
            407 => Self::ProxyAuthentication,
            500.. => Self::ProxyGateway(status),
            _ => Self::ProxyDenied(status),
        }
    }
}

impl From<ConnectError> for ureq::Error {
    fn from(error: ConnectError) -> Self {
        Self::Other(Box::new(error))
    }
}
