//! Opens the listeners, and waits until their addresses are known.

use std::collections::HashSet;
use std::time::Duration;

use futures::{FutureExt as _, StreamExt as _};
use libp2p::core::transport::ListenerId;
use libp2p::swarm::SwarmEvent;
use libp2p::{Multiaddr, Swarm};
use tokio::time::{Instant, timeout_at};

use crate::behaviour::Behaviour;
use crate::{Network, NetworkError, address, events};

/// The longest wait for addresses. A wildcard listener has none if no interface has an address of
/// its IP version.
const ADDRESS_TIMEOUT: Duration = Duration::from_secs(1);

pub(crate) fn open(
    swarm: &mut Swarm<Behaviour>,
    place: Multiaddr,
) -> Result<ListenerId, NetworkError> {
    let address = place.to_string();
    // libp2p shares its port with whoever shares theirs: two nodes could listen
    // at one address, and each would get some of the other's peers.
    if let Some(socket) = address::socket(&place) {
        std::net::TcpListener::bind(socket).map_err(|error| NetworkError::Listen {
            address: address.clone(),
            reason: error.to_string(),
        })?;
    }
    swarm
        .listen_on(place)
        .map_err(|error| NetworkError::Listen { address, reason: events::transport_reason(&error) })
}

impl Network {
    /// Waits until [`Network::addresses`] has the addresses of every listener, for at most a
    /// second. Events from that time are kept for [`Network::next`].
    pub async fn wait_for_addresses(&mut self) {
        let deadline = Instant::now() + ADDRESS_TIMEOUT;
        let mut reported = HashSet::new();
        while Instant::now() < deadline {
            let event = if self.listeners.iter().all(|listener| reported.contains(listener)) {
                // A wildcard listener reports its interfaces one by one, from one system reply.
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
