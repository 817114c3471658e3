//! The HTTP client for the OIDC provider, through the operator's proxy and with the
//! operator's certificate authorities.
//!
//! Invariants:
//! - Only the issuer's own host, which the operator has named, may have a private address.
//! - Redirects are not followed, and every response has a size limit and a timeout.

use core::net::IpAddr;
use core::time::Duration;
use std::io::Read as _;
use std::path::Path;
use std::sync::OnceLock;

use ureq::Agent;
use ureq::http::{Request, Response};

use super::url_check::CheckedUrl;
use super::web::failure;
use super::{Outbound, OutboundSettings, is_public};

/// The largest response. An ID token with a thousand groups has 60 kB.
const RESPONSE_BYTES_MAX: usize = 1024 * 1024;

/// The reason why a request to the provider has no response.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct ProviderRequestError(pub(crate) String);

/// A client for one provider.
#[derive(Debug)]
pub(crate) struct ProviderClient {
    /// Built for the first request, on a thread that may block.
    agent: OnceLock<Agent>,
    outbound: Outbound,
    issuer_host: String,
}

impl ProviderClient {
    /// Reads the files that the settings name. An error is a message that names the setting.
    pub(crate) fn new(
        issuer_host: &str,
        settings: &OutboundSettings,
        data: &Path,
    ) -> Result<Self, String> {
        let mut settings = settings.clone();
        settings.credentials.clear();
        if settings.proxy.is_none() {
            // These credentials then belong to the proxy for peers.
            settings.proxy_credentials_file = None;
        }
        let outbound = Outbound::read(&settings, None, data)?;
        Ok(Self { agent: OnceLock::new(), outbound, issuer_host: issuer_host.to_owned() })
    }

    /// Sends a request, and returns the response whatever its status.
    pub(crate) fn send(
        &self,
        request: Request<Vec<u8>>,
        timeout: Duration,
    ) -> Result<Response<Vec<u8>>, ProviderRequestError> {
        let url = CheckedUrl::read(&request.uri().to_string())
            .map_err(|error| ProviderRequestError(error.to_string()))?;
        let failed = |error: ureq::Error| {
            ProviderRequestError(failure(&url, RESPONSE_BYTES_MAX, error).to_string())
        };

        let agent = self.agent();
        let request = agent.configure_request(request).timeout_global(Some(timeout)).build();
        let response = if request.body().is_empty() {
            agent.run(request.map(drop))
        } else {
            agent.run(request)
        };

        let (parts, body) = response.map_err(failed)?.into_parts();
        // The limit applies after decompression.
        let limit = u64::try_from(RESPONSE_BYTES_MAX).unwrap_or_default();
        let mut bytes = Vec::new();
        body.into_reader()
            .take(limit + 1)
            .read_to_end(&mut bytes)
            .map_err(|error| failed(error.into()))?;
        if bytes.len() > RESPONSE_BYTES_MAX {
            return Err(failed(ureq::Error::BodyExceedsLimit(limit)));
        }
        Ok(Response::from_parts(parts, bytes))
    }

    fn agent(&self) -> &Agent {
        self.agent.get_or_init(|| {
            let config = Agent::config_builder()
                .user_agent(concat!("Dela/", env!("CARGO_PKG_VERSION")))
                .http_status_as_error(false)
                .max_redirects(0)
                .max_redirects_will_error(false)
                // A code can be sent only once, so it must not go to a connection that has died.
                .max_idle_connections(0);
            let issuer_host = self.issuer_host.clone();
            let guard =
                move |host: &str, address: IpAddr| check_address(&issuer_host, host, address);
            self.outbound.web.guarded_agent(config, Box::new(guard))
        })
    }
}

fn check_address(issuer_host: &str, host: &str, address: IpAddr) -> Result<(), String> {
    let is_issuer = host.trim_end_matches('.') == issuer_host.trim_end_matches('.');
    if is_issuer || is_public(address) {
        return Ok(());
    }
    Err(format!(
        "the host resolves to {address}, which is not a public address, and it is not the host in \
         `oidc.issuer`"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_issuers_host_may_be_private() {
        let loopback = IpAddr::from([127, 0, 0, 1]);
        assert_eq!(check_address("id.example", "id.example", loopback), Ok(()));
        assert!(check_address("id.example", "other.example", loopback).is_err());
    }
}
