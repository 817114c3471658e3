//! The hubs and leaves of the federation, as this node sees them.

use std::collections::BTreeSet;
use std::sync::Arc;

use dela_p2p::{NodeView, Topology};
use dela_protocol::api::{HubView, NetworkRoles};
use dela_protocol::federation::Admittance;
use dela_protocol::federation::charter::Seat;
use dela_protocol::id::{AgencyId, NodeId};
use dela_protocol::limits::REPLICAS_TARGET;
use tokio::sync::watch;

use super::Index;

/// The leaves for which one more hub is advised. Each hub then has 120 connections, and has room
/// for all leaves if half of the hubs stop.
const LEAVES_PER_HUB: usize = 60;

const fn role_name(is_hub: bool) -> &'static str {
    if is_hub { "hub" } else { "leaf" }
}

impl Index {
    /// Follows the network's view of hubs and leaves.
    #[doc(hidden)]
    pub fn follow_topology(&self, topology: watch::Receiver<Arc<Topology>>) {
        self.caches.topology.get_or_init(|| topology);
    }

    /// Returns the channel on which the driver says that no peer's council acts have been fetched.
    #[doc(hidden)]
    pub fn lacks_acts(&self) -> watch::Sender<bool> {
        self.caches.lacks_acts.clone()
    }

    /// Returns whether a seat's agency is known to have replaced the seat's key.
    pub(crate) fn has_lost_key(&self, seat: &Seat) -> bool {
        let catalogue = self.reader().catalogue(&seat.agency);
        self.live_federation()
            .has_lost_key(seat, catalogue.as_ref().map(|catalogue| &catalogue.agency))
    }

    pub(crate) fn topology(&self) -> Arc<Topology> {
        self.caches.topology.get().map_or_default(|receiver| Arc::clone(&receiver.borrow()))
    }

    /// Returns the nodes that claim to be a member's, including this one, each with its name.
    pub(crate) fn member_nodes(&self) -> Vec<(NodeId, String, NodeView)> {
        let council = self.live_federation();
        let topology = self.topology();
        let mut nodes = Vec::new();
        for (node, view) in &topology.nodes {
            match view.agency {
                Some(agency) if council.admittance(&agency) == Admittance::Full => {
                    let name = match council.member(&agency) {
                        Some(member) => member.card.statement().name.clone(),
                        None => agency.short(),
                    };
                    nodes.push((*node, name, view.clone()));
                }
                // A node that was dialled at a forwarded port may have no record here.
                None if view.is_proven => nodes.push((*node, node.short(), view.clone())),
                _ => {}
            }
        }

        // A node that was rebuilt from its agency's keys has a new id.
        let running_hubs = nodes.iter().filter(|(.., view)| !view.is_down && view.host.is_some());
        let agencies_with_hub: BTreeSet<AgencyId> =
            running_hubs.filter_map(|(.., view)| view.agency).collect();
        nodes.retain(|(.., view)| {
            let is_replaced = view.is_down
                && view.agency.is_some_and(|agency| agencies_with_hub.contains(&agency));
            !is_replaced
        });
        nodes
    }

    /// Returns the names of the connected or recently connected members with an earlier release.
    pub(crate) fn outdated_members(&self) -> Vec<String> {
        let council = self.live_federation();
        let topology = self.topology();
        let name = |(node, view): (&NodeId, &NodeView)| match view.agency {
            Some(agency) => Some(council.member(&agency)?.card.statement().name.clone()),
            None => Some(node.short()),
        };
        topology.nodes.iter().filter(|(_, view)| view.is_old).filter_map(name).collect()
    }

    /// Returns this node's role, and the federation's hubs.
    #[doc(hidden)]
    pub fn roles(&self) -> NetworkRoles {
        let topology = self.topology();
        let mut roles = NetworkRoles::default();
        // A node with a known host accepts connections, which makes it a hub.
        let (hubs, leaves): (Vec<_>, Vec<_>) =
            self.member_nodes().into_iter().partition(|(.., view)| view.host.is_some());
        let leaves: BTreeSet<Option<AgencyId>> =
            leaves.iter().map(|(.., view)| view.agency).collect();
        let running_hubs = hubs.iter().filter(|(.., view)| !view.is_down);
        let hosts: BTreeSet<_> = running_hubs.map(|(.., view)| &view.host).collect();
        roles.hub_hosts = hosts.len();
        roles.leaves = leaves.len();
        if !leaves.is_empty() {
            let wanted = leaves.len().div_ceil(LEAVES_PER_HUB).max(REPLICAS_TARGET);
            roles.hub_hosts_wanted = wanted.min(hubs.len() + leaves.len());
        }

        roles.role = topology.is_hub.map(|is_hub| role_name(is_hub).to_owned());
        roles.hubs = hubs
            .into_iter()
            .map(|(node, name, view)| HubView::new(node, name, view.is_down))
            .collect();
        roles.hubs.sort_by(|one, other| one.name.cmp(&other.name));
        for peer in &self.driver_status().peers {
            if let Some(view) = topology.nodes.get(&peer.node) {
                let role = role_name(view.host.is_some());
                roles.peer_roles.insert(peer.node.to_string(), role.to_owned());
            }
        }
        roles
    }
}
