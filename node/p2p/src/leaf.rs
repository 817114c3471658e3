//! The connections of a leaf: two hubs, chosen by [`HubChoice`], and the operator's peers.
//!
//! Invariant: a connection is given up only while two hubs with proof of membership are connected.
//! It then becomes an on-demand one, so its transfers finish first.

use std::time::{Duration, Instant};

use dela_protocol::federation::Admittance;
use dela_protocol::hubs::{HUBS_PER_LEAF, HubChoice, OVERDUE_AFTER};
use dela_protocol::id::{AgencyId, NodeId};
use dela_protocol::limits::HUB_ROTATION;
use libp2p::PeerId;

use crate::{Link, Network, address};

/// How long a new peer has to prove its membership.
const PROOF_WITHIN: Duration = Duration::from_secs(10);

/// A leaf's choice of hubs, and its timer.
#[derive(Debug)]
pub(crate) struct Leaf {
    choice: HubChoice,
    rotate_at: Option<Instant>,
}

impl Leaf {
    pub(crate) fn new(secret: &[u8]) -> Self {
        Self { choice: HubChoice::new(secret), rotate_at: None }
    }
}

impl Link {
    pub(crate) fn is_to_hub(&self) -> bool {
        self.outbound && self.role.is_member && !self.role.is_leaf()
    }

    /// Returns whether the peer could be a hub, and still has time to prove its membership.
    fn may_yet_prove_hub(&self) -> bool {
        self.outbound && !self.role.is_leaf() && self.since.elapsed() < PROOF_WITHIN
    }

    /// Returns whether the peer has proved its membership, or has had its time to do so.
    fn is_membership_settled(&self) -> bool {
        self.role.is_member || self.since.elapsed() >= PROOF_WITHIN
    }
}

impl Network {
    /// Marks the configured peers that came from an invitation. A leaf needs them only until it has
    /// found its own hubs.
    #[doc(hidden)]
    pub fn use_for_bootstrap(&mut self, addresses: &[String]) {
        for address in address::parse_all(addresses) {
            self.dialler.mark_bootstrap(&address::without_peer(address));
        }
    }

    /// Records that a peer has delivered a head of this age. If another hub was connected all that
    /// time, it has withheld the head, and the peer becomes this leaf's lasting hub.
    #[doc(hidden)]
    pub fn note_delivery(&mut self, node: NodeId, age: Duration) {
        let withheld =
            |link: &Link| link.is_to_hub() && link.node != node && link.since.elapsed() > age;
        if self.role.is_leaf() && age >= OVERDUE_AFTER && self.links.values().any(withheld) {
            self.leaf.choice.prefer(node);
        }
    }

    /// Returns the members' nodes that may be hubs, and are neither failing nor unproven.
    fn hub_candidates(&self, now: Instant) -> Vec<NodeId> {
        let mut candidates = Vec::new();
        for (peer, entry) in self.book.nodes() {
            let may_be_member = entry.agency().is_none_or(|agency| self.is_admitted(&agency));
            let may_be_hub = self.links.get(peer).is_none_or(Link::may_yet_prove_hub);
            if entry.is_due(now) && may_be_member && may_be_hub {
                candidates.extend(address::node_of(peer));
            }
        }
        candidates
    }

    fn is_admitted(&self, agency: &AgencyId) -> bool {
        let council = self.role.council.as_ref();
        council.is_some_and(|council| council.admittance(agency) == Admittance::Full)
    }

    /// Dials the chosen hubs, and gives up the other connections.
    pub(crate) fn keep_hubs(&mut self, now: Instant) {
        let hub_links = self.links.values().filter(|link| link.is_to_hub());
        let connected_hubs: Vec<NodeId> = hub_links.map(|link| link.node).collect();
        let available_hubs = [self.hub_candidates(now), connected_hubs.clone()].concat();

        // The peers from an invitation are needed until one hub is connected and another is known.
        self.dialler.is_bootstrapped =
            connected_hubs.iter().any(|hub| available_hubs.iter().any(|other| other != hub));
        if self.dialler.is_bootstrapped {
            self.prefer_configured_hub();
        }

        self.rotate_hubs_if_due(&connected_hubs, now);
        self.dial_chosen_hubs(&available_hubs);
        self.release_other_connections(&connected_hubs);
    }

    fn prefer_configured_hub(&mut self) {
        let configured_hub = self
            .links
            .iter()
            .find(|(peer, link)| link.is_to_hub() && self.dialler.is_configured(peer));
        if let Some((_, link)) = configured_hub {
            self.leaf.choice.prefer(link.node);
        }
    }

    fn rotate_hubs_if_due(&mut self, connected_hubs: &[NodeId], now: Instant) {
        let rotate_at =
            *self.leaf.rotate_at.get_or_insert_with(|| now + self.rng.jittered(HUB_ROTATION));
        if rotate_at <= now {
            self.leaf.rotate_at = None;
            self.leaf.choice.rotate(connected_hubs);
        }
    }

    fn dial_chosen_hubs(&mut self, available_hubs: &[NodeId]) {
        // One hub that is down is dialled too, or it would be shown as down long after a brief outage.
        let hub_to_recheck = self.first_hub_down(available_hubs);
        let chosen = self.leaf.choice.choose(available_hubs);
        for peer in chosen.iter().filter_map(address::peer_of).chain(hub_to_recheck) {
            if !self.links.contains_key(&peer) && !self.is_dialling(&peer) {
                self.dial_entry(peer, self.book.addresses_of(&peer), None);
            }
        }
    }

    fn first_hub_down(&self, hubs: &[NodeId]) -> Option<PeerId> {
        let is_hub =
            |peer: &PeerId| address::node_of(peer).is_some_and(|node| hubs.contains(&node));
        let (peer, _) = self.book.nodes().find(|(peer, entry)| entry.is_down && is_hub(peer))?;
        Some(*peer)
    }

    /// Keeps the chosen hubs among the connected ones, and makes other connections on-demand ones.
    fn release_other_connections(&mut self, connected_hubs: &[NodeId]) {
        let chosen_hubs = self.leaf.choice.choose(connected_hubs);
        let has_all_hubs = chosen_hubs.len() == HUBS_PER_LEAF;

        for peer in self.links.keys().copied().collect::<Vec<_>>() {
            let Some(link) = self.links.get(&peer) else { continue };
            if chosen_hubs.contains(&link.node) {
                self.adopt_on_demand(peer);
                continue;
            }

            let is_from_book = link.is_chosen() && !self.dialler.is_configured(&peer);
            if has_all_hubs && is_from_book && link.is_membership_settled() {
                self.release_connection(peer, link.is_to_hub());
            }
        }
    }

    /// Makes a connection an on-demand one. It counts as a lasting one if it leads to a hub, and
    /// otherwise as a failure, so that the peer is not soon chosen again.
    fn release_connection(&mut self, peer: PeerId, is_to_hub: bool) {
        let now = self.now();
        if is_to_hub {
            self.book.ended(&peer, Duration::MAX, &mut self.rng, now);
        } else {
            self.book.failed(&peer, &mut self.rng, now);
        }
        self.make_on_demand(peer);
    }
}
