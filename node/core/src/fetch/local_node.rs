//! An HTTP client for `delad` subcommands that query the node running on this machine.

use core::time::Duration;
use std::io::{self, Read};
use std::net::SocketAddr;

use dela_protocol::api::Problem;

/// The timeout for the response headers.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);

/// Sends a GET request to the local node, and returns a reader of at most `bytes_max` bytes of the
/// response body.
pub fn ask_own(
    http: SocketAddr,
    path: &str,
    token: Option<&str>,
    bytes_max: u64,
) -> io::Result<impl Read + use<>> {
    let config = ureq::Agent::config_builder().timeout_recv_response(Some(RESPONSE_TIMEOUT));
    let agent: ureq::Agent =
        config.proxy(None).http_status_as_error(false).max_redirects(0).build().into();
    let mut request = agent.get(format!("http://{http}{path}"));
    if let Some(token) = token {
        request = request.header("authorization", format!("Bearer {token}"));
    }
    let mut response = request.call().map_err(io::Error::other)?;
    if !response.status().is_success() {
        let problem = response.body_mut().read_json::<Problem>();
        let status = response.status();
        return Err(io::Error::other(problem.map_or_else(|_| status.to_string(), |it| it.detail)));
    }
    Ok(response.into_body().into_with_config().limit(bytes_max).reader())
}
