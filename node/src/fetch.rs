//! The outbound HTTP client, with SSRF protection: implements [`dela_catalogue::fetch`].

#[doc(hidden)]
pub use crate::deprecated::fetch::*;

mod address;
mod networks;
mod own;
mod web;

pub use networks::{Network, Networks, ParseNetworkError, is_public};
pub(crate) use own::ask_own;
pub use web::{Limits, Web};

/// Refuses an address that is none of the web's, or has a secret in it; whether
/// it leads inside is known when it is asked.
pub fn check_address(address: &str) -> Result<(), FetchError> {
    address::Address::read(address).map(drop)
}
