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
use crate::{Link, Network, address};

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
    pub fn knows(&self, text: &str) -> bool {
        let Ok(address) = text.parse() else { return false };
        let (_, peer) = address::split(address);
        let Some(node) = peer.as_ref().and_then(address::node_of) else { return false };
        self.nodes.get(&node).is_some_and(|view| view.agency.is_some())
    }

    /// Returns an identifier of a node's host, or `None` if others cannot dial the node.
    pub fn host_of(&self, node: &NodeId) -> Option<String> {
        let unknown = || (!self.is_complete).then(|| node.to_string());
        self.nodes.get(node).map_or_else(unknown, |view| view.host.clone())
    }
}

/// Returns the view of a node with these addresses. Nodes share a host if they share an IP address,
/// or if they have host names and report the same machine.
fn view_at(peer: PeerId, addresses: &[Multiaddr], machine: Option<u64>) -> NodeView {
    let Some(best) = addresses.iter().max_by_key(|address| preference(address)) else {
        return NodeView::default();
    };
    let address = Some(format!("{best}/p2p/{peer}"));
    NodeView { host: host_id(best, machine), address, ..NodeView::default() }
}

/// Ranks an address by its scope, and then prefers WebSocket, which passes more proxies. Its bytes
/// break ties.
fn preference(address: &Multiaddr) -> impl Ord + use<> {
    (address::reach(address), address::is_websocket(address), core::cmp::Reverse(address.to_vec()))
}

fn host_id(address: &Multiaddr, machine: Option<u64>) -> Option<String> {
    let host = address.iter().next()?;
    let is_name = matches!(host, Protocol::Dns(_) | Protocol::Dns4(_) | Protocol::Dns6(_));
    match machine {
        Some(id) if is_name => Some(format!("{id:x}")),
        _ => Some(host.to_string()),
    }
}

fn are_hubs_on_one_loopback_host(nodes: &BTreeMap<NodeId, NodeView>) -> bool {
    let mut first_host = None;
    for view in nodes.values() {
        let (Some(address), Some(host)) = (&view.address, &view.host) else { continue };
        let is_same_host = *first_host.get_or_insert(host) == host;
        if !is_same_host || !address::stays_on_this_machine(address) {
            return false;
        }
    }
    true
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

        let is_leaf = has_reached == Some(false) || link.is_some_and(|link| link.role.is_leaf());
        let view = if is_leaf { NodeView::default() } else { self.hub_view(peer, entry, link) };

        NodeView {
            agency: entry.agency(),
            is_proven: has_reached.unwrap_or(entry.was_reached()),
            is_down: link.is_none() && entry.is_down,
            is_old: link.map_or(entry.is_old, |link| link.role.is_old),
            ..view
        }
    }

    /// Returns the host and the address of a node that may be a hub.
    fn hub_view(&self, peer: &PeerId, entry: &BookEntry, link: Option<&Link>) -> NodeView {
        let mut addresses = entry.current_addresses();
        if let Some(report) = link.and_then(|link| link.role.report.as_ref()) {
            addresses.extend(address::parse_all(&report.addresses));
        }
        addresses.retain(|address| {
            let (_, named_peer) = address::split(address.clone());
            address::is_supported(address, self.transport) && named_peer.is_none()
        });

        let mut view = view_at(*peer, &addresses, entry.machine);
        // Without `discover`, a connected peer may have no known address, and counts as its own host.
        if view.host.is_none() && link.is_some() && !self.discover {
            view.host = Some(peer.to_string());
        }
        view
    }

    /// Returns the views of the nodes that are in the address book or connected.
    fn peer_views(&self) -> BTreeMap<NodeId, NodeView> {
        let blank_entry = BookEntry::default();
        let mut entries: BTreeMap<_, _> =
            self.links.keys().map(|peer| (peer, &blank_entry)).collect();
        entries.extend(self.book.nodes());

        let mut views = BTreeMap::new();
        for (peer, entry) in entries {
            if let Some(node) = address::node_of(peer) {
                views.insert(node, self.view_of(peer, entry));
            }
        }
        views
    }

    fn own_view(&self) -> NodeView {
        let addresses =
            self.book.own_record().map_or_default(|record| address::parse_all(record.addresses()));
        let view = view_at(*self.swarm.local_peer_id(), &addresses, self.role.machine());
        let host =
            if self.role.is_leaf() { None } else { view.host.or(Some(self.own.to_string())) };
        NodeView { agency: self.agency, host, ..view }
    }

    pub(crate) fn publish_topology(&self) {
        let mut nodes = self.peer_views();
        nodes.insert(self.own, self.own_view());

        // A federation on one loopback address is a trial, whose nodes stand for separate hosts.
        if are_hubs_on_one_loopback_host(&nodes) {
            for (node, view) in nodes.iter_mut().filter(|(_, view)| view.host.is_some()) {
                view.host = Some(node.to_string());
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
