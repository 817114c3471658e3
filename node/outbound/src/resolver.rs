//! Resolves host names and shows their addresses to the guard, before any connection is made.
//!
//! Invariant: without a proxy, only addresses that the guard accepted are connected to. A proxy
//! chooses among a host's addresses itself, so the guard must then accept all of them.

use core::fmt;
use core::net::IpAddr;
use core::time::Duration;
use std::sync::Arc;

use ureq::config::Config;
use ureq::http::Uri;
use ureq::unversioned::resolver::{ResolvedSocketAddrs, Resolver};
use ureq::unversioned::transport::NextTimeout;

use crate::no_proxy::canonical_host;
use crate::{ConnectError, Policy};

/// The timeout of a lookup whose failure is left to the proxy. Networks without external DNS often
/// drop the query, and every request would wait for the full timeout.
const DELEGATED_LOOKUP_TIMEOUT: Duration = Duration::from_secs(2);

/// Decides whether a host, in lower case, may be reached at an address. An error holds the reason
/// for refusing.
pub type Guard = Box<dyn Fn(&str, IpAddr) -> Result<(), String> + Send + Sync>;

/// A resolver that applies the guard. It returns no addresses for a name that is left to the proxy.
pub(crate) struct GuardedResolver {
    pub(crate) dns: Arc<dyn Resolver>,
    pub(crate) guard: Option<Guard>,
    pub(crate) policy: Policy,
}

impl fmt::Debug for GuardedResolver {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("GuardedResolver").field("policy", &self.policy).finish_non_exhaustive()
    }
}

impl Resolver for GuardedResolver {
    fn resolve(
        &self,
        uri: &Uri,
        config: &Config,
        mut timeout: NextTimeout,
    ) -> Result<ResolvedSocketAddrs, ureq::Error> {
        let host = canonical_host(uri.host().unwrap_or_default());
        let proxy = self.policy.proxy.as_ref().filter(|proxy| proxy.is_used_for(uri, &[]));
        let Some(guard) = &self.guard else {
            // An empty result leaves the lookup to the proxy.
            return match proxy {
                Some(_) => Ok(self.empty()),
                None => self.dns.resolve(uri, config, timeout),
            };
        };

        let is_delegated = proxy.is_some() && self.policy.delegates_address_check;
        if is_delegated {
            timeout.after = (*timeout.after).min(DELEGATED_LOOKUP_TIMEOUT).into();
        }
        let is_ip_literal = host.starts_with('[') || host.parse::<IpAddr>().is_ok();
        let resolved = match self.dns.resolve(uri, config, timeout) {
            Ok(resolved) => resolved,
            Err(_) if is_delegated && !is_ip_literal => return Ok(self.empty()),
            Err(_) if proxy.is_some() => return Err(ConnectError::Unresolved.into()),
            Err(error) => return Err(error),
        };

        let mut accepted = self.empty();
        let mut refusal = None;
        for address in &resolved {
            match guard(&host, address.ip()) {
                Ok(()) => accepted.push(*address),
                Err(reason) => refusal = Some(reason),
            }
        }

        // A proxy chooses among the addresses itself, so the guard must then accept all of them.
        let is_proxied = proxy.is_some_and(|proxy| proxy.is_used_for(uri, &accepted));
        match refusal {
            Some(reason) if accepted.is_empty() || is_proxied => {
                Err(ConnectError::Forbidden(reason).into())
            }
            _ => Ok(accepted),
        }
    }
}
