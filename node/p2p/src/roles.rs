//! Finds out whether this node is a hub or a leaf. See [`dela_protocol::hubs`].
//!
//! The node is a hub if a peer has dialled it from as far away as it dials itself, so neighbours
//! behind the same firewall prove nothing. It is a leaf if peers have tried and failed. Without
//! evidence it keeps its role, and without a role it connects like a hub.
//!
//! Invariant: a leaf's node record has no addresses, so no release tries to dial it.

use std::path::PathBuf;
use std::sync::Arc;

use dela_protocol::federation::Federation;
use dela_protocol::hubs::RoleMessage;
use dela_protocol::id::NodeId;
use libp2p::PeerId;
use libp2p::request_response::{Event, Message, OutboundFailure};

use crate::address::{self, Reach};
use crate::codec::RolesCodec;
use crate::events::EventOf;
use crate::serving::RequestCounts;
use crate::{Link, Network, NetworkConfig};

/// The empty file beside the address book that makes a leaf start as one. Otherwise each restart
/// would announce it as a hub.
const LEAF_FILE: &str = "leaf";

/// The most messages from one peer in a minute. It sends one when it connects or something changes.
const MESSAGES_MAX: u32 = 30;

/// The files that identify the machine. Containers share the kernel's boot id, but the packaged units
/// hide it.
const MACHINE_IDS: [&str; 2] = ["/proc/sys/kernel/random/boot_id", "/etc/machine-id"];

/// Returns the first of these files that has a content.
fn read_first_id(paths: &[impl AsRef<std::path::Path>]) -> Option<Vec<u8>> {
    paths.iter().filter_map(|path| std::fs::read(path).ok()).find(|id| !id.trim_ascii().is_empty())
}

/// The role of this node.
#[derive(Debug)]
pub(crate) struct OwnRole {
    pub(crate) is_hub: Option<bool>,
    is_declined: bool,
    pub(crate) council: Option<Arc<Federation>>,
    file: Option<PathBuf>,
    /// A hash of one of the [`MACHINE_IDS`].
    machine_id_hash: Option<blake3::Hash>,
    served: RequestCounts,
}

/// The role of a connected peer.
#[derive(Debug, Default)]
pub(crate) struct PeerRole {
    pub(crate) report: Option<RoleMessage>,
    /// Whether it lacks the protocol, as release 0.2.0 does.
    pub(crate) is_old: bool,
    pub(crate) is_member: bool,
}

impl PeerRole {
    /// Takes a new message. Each has its own stream and may be overtaken, so a value that is known
    /// never becomes unknown again.
    fn update(&mut self, mut report: Option<RoleMessage>) {
        // Messages may overtake each other, so a value that is known stays known.
        if let (Some(new), Some(previous)) = (&mut report, &self.report) {
            new.is_hub = new.is_hub.or(previous.is_hub);
            new.has_reached = new.has_reached.or(previous.has_reached);
        }
        self.is_old = report.is_none();
        self.report = report;
    }

    pub(crate) fn is_leaf(&self) -> bool {
        self.report.as_ref().is_some_and(|report| report.is_hub == Some(false))
    }
}

impl OwnRole {
    pub(crate) fn open(config: &NetworkConfig, knows_others: bool) -> Self {
        let leaf_file = config.book.as_ref().map(|book| book.with_file_name(LEAF_FILE));
        let was_leaf =
            knows_others && leaf_file.as_ref().is_some_and(|leaf_file| leaf_file.exists());
        let machine_id = read_first_id(&MACHINE_IDS);
        Self {
            is_hub: was_leaf.then_some(false),
            is_declined: false,
            council: None,
            file: leaf_file,
            machine_id_hash: machine_id
                .map(|id| blake3::keyed_hash(config.federation.as_bytes(), &id)),
            served: RequestCounts::default(),
        }
    }

    pub(crate) fn is_leaf(&self) -> bool {
        self.is_hub == Some(false)
    }

    pub(crate) fn is_unreachable(&self) -> bool {
        self.is_leaf() && !self.is_declined
    }

    pub(crate) fn machine(&self) -> Option<u64> {
        self.machine_id_hash?.as_bytes().first_chunk().copied().map(u64::from_be_bytes)
    }
}

impl Network {
    /// Makes this node a leaf even if others can dial it.
    #[doc(hidden)]
    pub fn decline_hub_role(&mut self) {
        self.role.is_declined = true;
        self.role.is_hub = Some(false);
    }

    /// Sets the council, and the peers that have proved their membership. Only those are hubs.
    #[doc(hidden)]
    pub fn set_members(&mut self, council: &Arc<Federation>, is_member: impl Fn(&NodeId) -> bool) {
        self.role.council = Some(Arc::clone(council));
        for link in self.links.values_mut() {
            link.role.is_member = is_member(&link.node);
        }
    }

    /// Returns the peers that have the role protocol, and so are newer than release 0.2.0.
    #[doc(hidden)]
    pub fn current_peers(&self) -> impl Iterator<Item = NodeId> {
        self.links.values().filter(|link| link.role.report.is_some()).map(|link| link.node)
    }

    fn role_message(&self, peer: &PeerId) -> Option<RoleMessage> {
        let link = self.links.get(peer).filter(|link| !link.role.is_old)?;
        // Loopback and private addresses are sent only to peers within that scope.
        let is_shared = |address: &_| {
            !self.role.is_declined && address::reach(address) >= address::reach(&link.address)
        };
        Some(RoleMessage {
            is_hub: self.role.is_hub,
            addresses: address::widest(self.own_addresses().filter(is_shared)),
            has_reached: if link.outbound { None } else { self.dial_backs.has_reached(peer) },
            machine: self.role.machine(),
        })
    }

    pub(crate) fn send_role(&mut self, peer: PeerId) {
        if let Some(message) = self.role_message(&peer) {
            self.swarm.behaviour_mut().roles.send_request(&peer, message);
        }
    }

    pub(crate) fn send_role_to_all(&mut self) {
        for peer in self.links.keys().copied().collect::<Vec<_>>() {
            self.send_role(peer);
        }
    }

    pub(crate) fn on_roles(&mut self, event: EventOf<RolesCodec>) {
        let (peer, report) = match event {
            Event::Message { peer, message: Message::Request { request, channel, .. }, .. } => {
                if self.role.served.add(peer, self.now().instant) > MESSAGES_MAX {
                    return;
                }
                if let Some(response) = self.role_message(&peer) {
                    // This fails if the peer has already disconnected.
                    self.swarm.behaviour_mut().roles.send_response(channel, response).ok();
                }
                (peer, Some(request))
            }
            Event::Message { peer, message: Message::Response { response, .. }, .. } => {
                // Every change comes in a request, which may have overtaken this response.
                let known_report = self.links.get(&peer).and_then(|link| link.role.report.clone());
                (peer, known_report.or(Some(response)))
            }
            Event::OutboundFailure {
                peer, error: OutboundFailure::UnsupportedProtocols, ..
            } => (peer, None),
            _ => return,
        };

        let Some(link) = self.links.get_mut(&peer) else { return };
        link.role.update(report);
        self.book.note_role(&peer, link.role.report.as_ref());
        self.known_nodes.invalidate();
    }

    /// Returns how far away a peer is. One that uses this machine's own public address is local.
    fn distance(&self, link: &Link) -> Reach {
        let is_local =
            self.swarm.listeners().any(|own| own.iter().next() == link.address.iter().next());
        if is_local { Reach::Machine } else { address::reach(&link.address) }
    }

    /// Updates this node's role from its connections.
    pub(crate) fn observe_role(&mut self) {
        // Without a council, as in a program that uses only this crate, a leaf would find no hubs.
        if self.role.council.is_none() || self.role.is_declined {
            return;
        }

        let Some(is_hub) = self.is_reachable_from_afar() else { return };
        let previous_role = self.role.is_hub.replace(is_hub);
        if previous_role == Some(is_hub) {
            return;
        }

        tracing::info!(role = if is_hub { "hub" } else { "leaf" }, "this node's role has changed");
        if let Some(leaf_file) = &self.role.file {
            // Without the file, the next start observes the role again.
            let saved = if is_hub {
                std::fs::remove_file(leaf_file)
            } else {
                std::fs::write(leaf_file, "")
            };
            saved.ok();
        }

        self.dialler.is_bootstrapped = false;
        self.known_nodes.invalidate();
        self.send_role_to_all();
    }

    /// Returns whether any peer that is as far away as those we dial has reached this node, or `None`
    /// if none has tried.
    fn is_reachable_from_afar(&self) -> Option<bool> {
        let outbound = self.links.values().filter(|link| link.outbound);
        let farthest_dialled =
            outbound.map(|link| self.distance(link)).max().unwrap_or(Reach::Machine);
        let has_reached_us = |link: &Link| {
            if link.outbound { link.role.report.as_ref()?.has_reached } else { Some(true) }
        };

        // Neighbours behind the same firewall prove nothing. One success outweighs all failures.
        let far_links = self.links.values().filter(|link| self.distance(link) >= farthest_dialled);
        far_links.filter_map(has_reached_us).max()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_greeting_that_arrives_late_does_not_undo_the_result_of_a_test() {
        let greeting =
            RoleMessage { is_hub: None, addresses: Vec::new(), has_reached: None, machine: None };
        let test_result =
            RoleMessage { is_hub: Some(true), has_reached: Some(false), ..greeting.clone() };
        let mut role = PeerRole::default();

        role.update(Some(test_result));
        role.update(Some(greeting));

        let report = role.report.unwrap();
        assert_eq!(report.is_hub, Some(true));
        assert_eq!(report.has_reached, Some(false));
    }

    #[test]
    fn the_machine_is_identified_where_the_boot_id_is_hidden() {
        let folder = tempfile::tempdir().unwrap();
        let paths = ["hidden", "empty", "machine-id"].map(|name| folder.path().join(name));
        std::fs::write(&paths[1], "\n").unwrap();
        assert_eq!(read_first_id(&paths), None);
        std::fs::write(&paths[2], "1f").unwrap();
        assert_eq!(read_first_id(&paths).unwrap(), b"1f");
    }
}
