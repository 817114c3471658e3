//! An HTTP client for `delad` subcommands that query the node running on this machine.

use core::fmt;
use core::time::Duration;
use std::io::{self, Read};
use std::net::SocketAddr;
use std::path::PathBuf;

use dela_protocol::api::Problem;

/// The timeout for the response headers.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);

/// The place where a node serves HTTP.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum HttpEndpoint {
    /// An IP address and a port.
    Tcp(SocketAddr),
    /// The path of a Unix socket.
    Socket(PathBuf),
}

impl HttpEndpoint {
    /// Parses an IP address with a port, or `unix:` and a path.
    pub fn parse(text: &str) -> Option<Self> {
        match text.strip_prefix("unix:") {
            Some(path) => Some(Self::Socket(path.into())),
            None => text.parse().ok().map(Self::Tcp),
        }
    }

    /// Returns the IP address and port, unless it is a Unix socket.
    pub const fn tcp_address(&self) -> Option<SocketAddr> {
        match self {
            Self::Tcp(address) => Some(*address),
            Self::Socket(_) => None,
        }
    }

    /// Returns the URL that `dela --node` takes.
    pub fn url(&self) -> String {
        match self {
            Self::Tcp(address) => format!("http://{address}"),
            Self::Socket(_) => self.to_string(),
        }
    }
}

impl fmt::Display for HttpEndpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Tcp(address) => address.fmt(f),
            Self::Socket(path) => write!(f, "unix:{}", path.display()),
        }
    }
}

/// Sends a GET request to the local node, and returns a reader of at most `bytes_max` bytes of the
/// response body.
pub fn ask_own(
    endpoint: &HttpEndpoint,
    path: &str,
    token: Option<&str>,
    bytes_max: u64,
) -> io::Result<impl Read + use<>> {
    let config = ureq::Agent::config_builder().timeout_recv_response(Some(RESPONSE_TIMEOUT));
    let config = config.proxy(None).http_status_as_error(false).max_redirects(0);
    let mut request = match endpoint {
        HttpEndpoint::Tcp(address) => {
            ureq::Agent::from(config.build()).get(format!("http://{address}{path}"))
        }
        HttpEndpoint::Socket(socket) => {
            dela_outbound::socket_agent(config, socket).get(format!("http://localhost{path}"))
        }
    };
    if let Some(token) = token {
        request = request.header("authorization", format!("Bearer {token}"));
    }

    let mut response = request.call().map_err(io::Error::other)?;
    if !response.status().is_success() {
        let problem = response.body_mut().read_json::<Problem>();
        let status = response.status();
        let message = problem.map_or_else(|_| status.to_string(), |problem| problem.detail);
        return Err(io::Error::other(message));
    }
    Ok(response.into_body().into_with_config().limit(bytes_max).reader())
}
