//! The TCP transport for addresses with host names.
//!
//! Invariant: the resolver's configuration is read for each dial. A machine can get other DNS servers
//! while the node runs, or get its first ones after the node has started.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use futures::future::BoxFuture;
use futures::{FutureExt as _, TryFutureExt as _};
use libp2p::core::transport::{DialOpts, ListenerId, TransportError, TransportEvent};
use libp2p::multiaddr::Protocol;
use libp2p::{Multiaddr, Transport, dns, tcp};

type Tcp = tcp::tokio::Transport;

fn tcp() -> Tcp {
    Tcp::new(tcp::Config::default().nodelay(true))
}

/// TCP, with name resolution.
pub(crate) struct ResolvingTcp {
    plain: Tcp,
    resolver: fn(Tcp) -> io::Result<dns::tokio::Transport<Tcp>>,
}

impl ResolvingTcp {
    pub(crate) fn new() -> Self {
        Self { plain: tcp(), resolver: dns::tokio::Transport::system }
    }
}

impl Transport for ResolvingTcp {
    type Output = <Tcp as Transport>::Output;
    type Error = io::Error;
    type ListenerUpgrade = <Tcp as Transport>::ListenerUpgrade;
    type Dial = BoxFuture<'static, io::Result<Self::Output>>;

    fn listen_on(
        &mut self,
        id: ListenerId,
        address: Multiaddr,
    ) -> Result<(), TransportError<io::Error>> {
        self.plain.listen_on(id, address)
    }

    fn remove_listener(&mut self, id: ListenerId) -> bool {
        self.plain.remove_listener(id)
    }

    fn dial(
        &mut self,
        address: Multiaddr,
        options: DialOpts,
    ) -> Result<Self::Dial, TransportError<io::Error>> {
        if matches!(address.iter().next(), Some(Protocol::Ip4(_) | Protocol::Ip6(_))) {
            return self.plain.dial(address, options);
        }
        let mut named = (self.resolver)(tcp()).map_err(|error| {
            TransportError::Other(io::Error::other(format!(
                "cannot read the DNS resolver's configuration: {error}"
            )))
        })?;
        let dial = named.dial(address, options).map_err(|error| error.map(io::Error::other))?;
        Ok(dial.map_err(io::Error::other).boxed())
    }

    fn poll(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<TransportEvent<Self::ListenerUpgrade, io::Error>> {
        Pin::new(&mut self.plain).poll(context)
    }
}

#[cfg(test)]
mod tests {
    use libp2p::core::Endpoint;
    use libp2p::core::transport::PortUse;

    use super::*;

    #[tokio::test]
    async fn a_name_is_resolved_once_the_machine_has_a_resolver() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let by_name: Multiaddr = format!("/dns4/localhost/tcp/{port}").parse().unwrap();
        let by_ip: Multiaddr = format!("/ip4/127.0.0.1/tcp/{port}").parse().unwrap();
        let options = DialOpts { role: Endpoint::Dialer, port_use: PortUse::New };

        // Without a resolver, only IP addresses can be dialled.
        let mut transport =
            ResolvingTcp { plain: tcp(), resolver: |_| Err(io::ErrorKind::NotFound.into()) };
        assert!(transport.dial(by_name.clone(), options).is_err());
        transport.dial(by_ip, options).unwrap().await.unwrap();

        // A resolver without servers still knows `localhost`.
        transport.resolver = |tcp| {
            let without_servers = dns::ResolverConfig::from_parts(None, Vec::new(), Vec::new());
            Ok(dns::tokio::Transport::custom(tcp, without_servers, dns::ResolverOpts::default()))
        };
        transport.dial(by_name, options).unwrap().await.unwrap();
    }
}
