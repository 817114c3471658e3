//! Opens the listeners, and waits until their addresses are known.

use std::collections::HashSet;
use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use futures::{FutureExt as _, StreamExt as _};
use libp2p::core::transport::ListenerId;
use libp2p::swarm::SwarmEvent;
use libp2p::{Multiaddr, Swarm};
use socket2::{Domain, Socket, Type};
use tokio::time::{Instant, timeout_at};

use crate::behaviour::Behaviour;
use crate::{Network, NetworkError, address, events};

/// The longest wait for addresses. A wildcard listener has none if no interface has an address of
/// its IP version.
const ADDRESS_TIMEOUT: Duration = Duration::from_secs(1);

pub(crate) fn open(
    swarm: &mut Swarm<Behaviour>,
    address: Multiaddr,
) -> Result<ListenerId, NetworkError> {
    let text = address.to_string();
    if let Some(socket) = address::socket(&address) {
        check_unused(socket).map_err(|error| NetworkError::Listen {
            address: text.clone(),
            reason: error.to_string(),
        })?;
    }
    swarm.listen_on(address).map_err(|error| NetworkError::Listen {
        address: text,
        reason: events::transport_reason(&error),
    })
}

/// Fails if another listener has the address. libp2p sets `SO_REUSEPORT`, so two nodes could
/// otherwise listen on one address, and each would get some of the other's peers.
fn check_unused(address: SocketAddr) -> io::Result<()> {
    let socket = Socket::new(Domain::for_address(address), Type::STREAM, None)?;
    if address.is_ipv6() {
        // As in libp2p, so that an IPv4 listener can have the same port.
        socket.set_only_v6(true)?;
    }
    // Ignores closed connections. On Windows, it would ignore listeners too.
    #[cfg(unix)]
    socket.set_reuse_address(true)?;
    socket.bind(&address.into())
}

impl Network {
    /// Waits until [`Network::addresses`] has the addresses of every listener, for at most a
    /// second. Events from that time are kept for [`Network::next`].
    pub async fn wait_for_addresses(&mut self) {
        let deadline = Instant::now() + ADDRESS_TIMEOUT;
        let mut reported = HashSet::new();
        while Instant::now() < deadline {
            let have_all_reported =
                self.listeners.iter().all(|listener| reported.contains(listener));
            let event = if have_all_reported {
                // A wildcard listener reports its interfaces one by one, so take the events that are ready.
                self.swarm.select_next_some().now_or_never()
            } else {
                timeout_at(deadline, self.swarm.select_next_some()).await.ok()
            };
            let Some(event) = event else { return };
            if let SwarmEvent::NewListenAddr { listener_id, .. } = event {
                reported.insert(listener_id);
            }
            self.on_swarm(event);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::net::{Ipv6Addr, TcpListener};

    use super::*;

    #[test]
    fn an_ipv4_listener_occupies_its_port_for_ipv4_only() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let is_in_use = |address| {
            check_unused(address).is_err_and(|error| error.kind() == io::ErrorKind::AddrInUse)
        };
        assert!(is_in_use(address));
        assert!(!is_in_use((Ipv6Addr::UNSPECIFIED, address.port()).into()));
    }
}
