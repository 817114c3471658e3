//! The outbound HTTP policy of a node and its client: the proxy, the trusted certificate
//! authorities, the credentials for sources, and the conversion of IRIs to URIs.
//!
//! A [`Policy`] builds the ureq agent for every request to another machine.
//!
//! Invariants:
//! - The caller's [`Guard`] sees the addresses of a host before any connection is made to it, also
//!   through a proxy.
//! - No password or token appears in an error or in `Debug` output.

use std::sync::Arc;

use ureq::Agent;
use ureq::config::ConfigBuilder;
use ureq::tls::{RootCerts, TlsConfig};
use ureq::typestate::AgentScope;
use ureq::unversioned::resolver::{DefaultResolver, Resolver};

mod connector;
mod credential;
mod error;
mod iri;
mod no_proxy;
mod proxy;
mod resolver;
mod roots;
#[cfg(unix)]
mod unix_socket;

pub use credential::{Credential, CredentialError};
pub use error::{ABOUT_PROXY, ABOUT_TLS, ConnectError};
pub use iri::{resolve_reference, to_uri};
pub use no_proxy::{NoProxy, NoProxyError};
pub use proxy::{Proxy, ProxyError, without_password};
pub use resolver::Guard;
pub use roots::{CaFileError, Roots};
#[cfg(unix)]
pub use unix_socket::socket_agent;

/// The policy for outbound connections. The default connects directly, and trusts the system's and
/// Mozilla's certificate authorities.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Policy {
    /// The proxy, with its credentials and exceptions.
    pub proxy: Option<Proxy>,
    /// The trusted certificate authorities.
    pub roots: Roots,
    /// Whether a name that cannot be resolved here is passed to the proxy, although the guard has
    /// not seen its addresses.
    pub delegates_address_check: bool,
}

impl Policy {
    /// Builds an agent that connects only to addresses that `guard` accepts.
    pub fn guarded_agent(&self, config: ConfigBuilder<AgentScope>, guard: Guard) -> Agent {
        self.build(self.with_roots(config), Some(guard), DefaultResolver::default())
    }

    /// Builds an agent for one server that the user has chosen, at any address. Certificates are
    /// loaded only if the server or the proxy uses TLS, because that takes tens of milliseconds.
    pub fn agent(&self, config: ConfigBuilder<AgentScope>, is_https: bool) -> Agent {
        let needs_roots = is_https || self.proxy.as_ref().is_some_and(Proxy::is_https);
        let config = if needs_roots { self.with_roots(config) } else { config };
        self.build(config, None, DefaultResolver::default())
    }

    fn with_roots(&self, config: ConfigBuilder<AgentScope>) -> ConfigBuilder<AgentScope> {
        let roots = RootCerts::Specific(Arc::clone(self.roots.certificates()));
        config.tls_config(TlsConfig::builder().root_certs(roots).build())
    }

    fn build(
        &self,
        config: ConfigBuilder<AgentScope>,
        guard: Option<Guard>,
        dns: impl Resolver,
    ) -> Agent {
        let dns: Arc<dyn Resolver> = Arc::new(dns);
        let connector = connector::ProxyConnector::new(self.proxy.clone(), Arc::clone(&dns));
        let resolver = resolver::GuardedResolver { dns, guard, policy: self.clone() };
        // The proxy support of ureq bypasses the resolver, and sends CONNECT for plain HTTP too.
        Agent::with_parts(config.proxy(None).build(), connector, resolver)
    }
}

#[cfg(test)]
mod tests;
