//! The outbound HTTP client, with SSRF protection: implements [`dela_catalogue::fetch`].

use dela_catalogue::fetch::FetchError;

pub(crate) mod backoff;
mod explanation;
mod identity_provider;
mod local_node;
mod networks;
mod outbound;
mod rate_limit;
mod robots;
pub(crate) mod spool;
mod url_check;
mod web;

pub(crate) use identity_provider::{ProviderClient, ProviderRequestError};
pub use local_node::{HttpEndpoint, ask_own};
pub use networks::{Network, Networks, ParseNetworkError, is_public};
pub(crate) use outbound::read_secret;
pub use outbound::{CredentialSettings, Outbound, OutboundSettings, ProxyUrl};
pub(crate) use robots::{Robots, RobotsCache};
pub use web::{Limits, Web};
pub(crate) use web::{PageLinks, PageQuery};

/// Rejects a URL that is not HTTP or HTTPS, or that contains credentials. Private addresses are
/// detected only when a request is made.
pub fn check_address(address: &str) -> Result<(), FetchError> {
    url_check::CheckedUrl::read(address).map(drop)
}
