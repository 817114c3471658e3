//! This node's view of which nodes are hubs, and on which hosts they run.
//!
//! Invariant: this node's own observation of a peer overrides the addresses that the peer claims.

use std::collections::BTreeMap;
use std::sync::Arc;

use dela_protocol::id::{AgencyId, NodeId};
use libp2p::multiaddr::Protocol;
use libp2p::{Multiaddr, PeerId};
use tokio::sync::watch;

use crate::address_book::BookEntry;
use crate::{Network, address};

/// The roles of all known nodes.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Topology {
    /// Whether this node is a hub, if it knows.
    pub is_hub: Option<bool>,
    /// The nodes, including this one.
    pub nodes: BTreeMap<NodeId, NodeView>,
    /// This node's external addresses, if peers have failed to reach it at all of them.
    pub unreachable: Vec<String>,
    /// Whether this node learns of all others that it could dial.
    is_complete: bool,
}

/// One node's place in the network.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NodeView {
    /// The agency that it claims.
    pub agency: Option<AgencyId>,
    /// An identifier of its host, or `None` for a leaf.
    pub host: Option<String>,
    /// Its best address with its peer id, unless it is a leaf.
    pub address: Option<String>,
    /// Whether this node has ever dialled it successfully.
    pub is_proven: bool,
    /// Whether the last attempt to dial it failed.
    pub is_down: bool,
    /// Whether it lacked the role protocol when it last connected, as release 0.2.0 does.
    pub is_old: bool,
}

impl Topology {
    /// Returns whether an address ends with the id of a node that has signed its current addresses.
    pub fn knows(&self, address: &str) -> bool {
        let peer = address.parse().ok().and_then(|place| address::split(place).1);
        let view = peer.and_then(|peer| self.nodes.get(&address::node_of(&peer)?));
        view.is_some_and(|view| view.agency.is_some())
    }

    /// Returns an identifier of a node's host, or `None` if others cannot dial the node.
    pub fn host_of(&self, node: &NodeId) -> Option<String> {
        let unknown = || (!self.is_complete).then(|| node.to_string());
        self.nodes.get(node).map_or_else(unknown, |view| view.host.clone())
    }
}

/// Returns the view of a node with these addresses. Nodes share a host if they share an IP address,
/// or if they have host names and report the same machine.
fn located(peer: PeerId, places: &[Multiaddr], machine: Option<u64>) -> NodeView {
    // A WebSocket address passes more proxies.
    let best = places.iter().max_by_key(|place| {
        (address::reach(place), address::is_web(place), core::cmp::Reverse(place.to_vec()))
    });
    let host = best.and_then(|place| place.iter().next()).map(|host| match (host, machine) {
        (Protocol::Dns(_) | Protocol::Dns4(_) | Protocol::Dns6(_), Some(id)) => format!("{id:x}"),
        (host, _) => host.to_string(),
    });
    let address = best.map(|place| format!("{place}/p2p/{peer}"));
    NodeView { host, address, ..NodeView::default() }
}

/// Returns the URL of the web server that a secure WebSocket address leads to.
pub fn web_origin(address: &str) -> Option<String> {
    let address: Multiaddr = address.parse().ok()?;
    let mut parts = address.iter();
    let (Protocol::Dns(host) | Protocol::Dns4(host) | Protocol::Dns6(host)) = parts.next()? else {
        return None;
    };
    let Protocol::Tcp(port) = parts.next()? else { return None };
    let is_name = host.chars().all(|c| c.is_ascii_alphanumeric() || "-.".contains(c));
    let port = if port == 443 { String::new() } else { format!(":{port}") };
    let is_secure = matches!(parts.next()?, Protocol::Wss(_) | Protocol::Tls);
    (is_name && is_secure).then(|| format!("https://{host}{port}"))
}

impl Network {
    /// Returns a watch channel with the roles of all known nodes.
    #[doc(hidden)]
    pub fn topology(&self) -> watch::Receiver<Arc<Topology>> {
        self.topology.subscribe()
    }

    fn view_of(&self, peer: &PeerId, entry: &BookEntry) -> NodeView {
        let link = self.links.get(peer);
        let is_dialled = link.is_some_and(|link| link.outbound);
        let has_reached = if is_dialled { Some(true) } else { self.dial_backs.has_reached(peer) };

        let mut view = NodeView::default();
        if has_reached != Some(false) && !link.is_some_and(|link| link.role.is_leaf()) {
            let mut places = entry.current_addresses();
            let report = link.and_then(|link| link.role.report.as_ref());
            places.extend(report.iter().flat_map(|report| address::read(&report.addresses)));
            places.retain(|place| {
                let (_, named_peer) = address::split(place.clone());
                address::has_form(place, self.transport) && named_peer.is_none()
            });
            view = located(*peer, &places, entry.machine);
            if view.host.is_none() && link.is_some() && !self.discover {
                view.host = Some(peer.to_string());
            }
        }

        NodeView {
            agency: entry.agency(),
            is_proven: has_reached.unwrap_or(entry.was_reached()),
            is_down: link.is_none() && entry.is_down,
            is_old: link.map_or(entry.is_old, |link| link.role.is_old),
            ..view
        }
    }

    pub(crate) fn publish_topology(&self) {
        let unknown = BookEntry::default();
        let mut entries: BTreeMap<_, _> = self.links.keys().map(|peer| (peer, &unknown)).collect();
        entries.extend(self.book.nodes());
        let view = |(peer, entry)| Some((address::node_of(peer)?, self.view_of(peer, entry)));
        let mut nodes: BTreeMap<NodeId, NodeView> = entries.into_iter().filter_map(view).collect();

        let places = self.book.own_record().map(|own| address::read(own.addresses()));
        let mut own =
            located(*self.swarm.local_peer_id(), &places.unwrap_or_default(), self.role.machine());
        own.host = if self.role.is_leaf() { None } else { own.host.or(Some(self.own.to_string())) };
        nodes.insert(self.own, NodeView { agency: self.agency, ..own });

        // A federation on one loopback address is a trial, whose nodes stand for separate hosts.
        let hubs =
            || nodes.values().filter_map(|view| view.address.as_deref().zip(view.host.as_ref()));
        let first = hubs().next().map(|(_, host)| host);
        let is_trial = hubs()
            .all(|(place, host)| address::stays_on_this_machine(place) && Some(host) == first);
        if is_trial {
            for (node, view) in &mut nodes {
                view.host = view.host.as_ref().map(|_| node.to_string());
            }
        }

        let unreachable = if self.role.is_unreachable() {
            self.swarm.external_addresses().map(ToString::to_string).collect()
        } else {
            Vec::new()
        };
        let topology =
            Topology { is_hub: self.role.is_hub, nodes, unreachable, is_complete: self.discover };
        if **self.topology.borrow() != topology {
            self.topology.send_replace(Arc::new(topology));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_secure_websocket_address_with_a_name_has_a_web_origin() {
        for (address, origin) in [
            ("/dns4/hub.example/tcp/443/wss", Some("https://hub.example")),
            ("/dns/hub.example/tcp/8443/tls/ws", Some("https://hub.example:8443")),
            ("/dns4/hub.example/tcp/4801", None),
            ("/dns4/hub.example@other.example/tcp/443/wss", None),
        ] {
            assert_eq!(web_origin(address).as_deref(), origin, "{address}");
        }
    }
}
