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
}

impl Network {
    /// Marks the configured peers that came from an invitation. A leaf needs them only until it has
    /// found its own hubs.
    #[doc(hidden)]
    pub fn use_for_bootstrap(&mut self, addresses: &[String]) {
        for place in address::read(addresses) {
            self.dialler.mark_bootstrap(&address::without_peer(place));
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
        let is_member = |agency: AgencyId| {
            let council = self.role.council.as_ref();
            council.is_some_and(|council| council.admittance(&agency) == Admittance::Full)
        };
        let is_untried = |peer: &PeerId| {
            self.links.get(peer).is_none_or(|link| {
                link.outbound && !link.role.is_leaf() && link.since.elapsed() < PROOF_WITHIN
            })
        };
        let due = self.book.nodes().filter(|(peer, entry)| {
            entry.is_due(now) && entry.agency().is_none_or(is_member) && is_untried(peer)
        });
        due.filter_map(|(peer, _)| address::node_of(peer)).collect()
    }

    /// Dials the chosen hubs, and gives up the other connections.
    pub(crate) fn keep_hubs(&mut self, now: Instant) {
        let hubs = || self.links.iter().filter(|(_, link)| link.is_to_hub());
        let connected: Vec<NodeId> = hubs().map(|(_, link)| link.node).collect();
        let available = [self.hub_candidates(now), connected.clone()].concat();

        self.dialler.is_bootstrapped =
            connected.iter().any(|hub| available.iter().any(|other| other != hub));
        if self.dialler.is_bootstrapped
            && let Some((_, link)) = hubs().find(|(peer, _)| self.dialler.wants(peer))
        {
            self.leaf.choice.prefer(link.node);
        }

        let rotate_at =
            *self.leaf.rotate_at.get_or_insert_with(|| now + self.rng.jittered(HUB_ROTATION));
        if rotate_at <= now {
            self.leaf.rotate_at = None;
            self.leaf.choice.rotate(&connected);
        }

        // A hub that is not chosen would otherwise be shown as down long after a brief outage.
        let is_available =
            |peer: &PeerId| address::node_of(peer).is_some_and(|node| available.contains(&node));
        let down = self.book.nodes().find(|(peer, entry)| entry.is_down && is_available(peer));
        let down = down.map(|(peer, _)| *peer);

        let chosen = self.leaf.choice.choose(&available);
        for peer in chosen.iter().filter_map(address::peer_of).chain(down) {
            if !self.links.contains_key(&peer) && !self.is_dialling(&peer) {
                self.dial_entry(peer, self.book.places_of(&peer), None);
            }
        }

        self.release_other_connections(&connected);
    }

    /// Keeps the chosen hubs among the connected ones, and makes other connections on-demand ones.
    fn release_other_connections(&mut self, connected_hubs: &[NodeId]) {
        let kept = self.leaf.choice.choose(connected_hubs);
        for peer in self.links.keys().copied().collect::<Vec<_>>() {
            let Some(link) = self.links.get(&peer) else { continue };
            let is_known = link.role.is_member || link.since.elapsed() >= PROOF_WITHIN;
            if kept.contains(&link.node) {
                self.adopt_on_demand(peer);
            } else if kept.len() == HUBS_PER_LEAF
                && is_known
                && link.is_chosen()
                && !self.dialler.wants(&peer)
            {
                let now = self.now();
                if link.is_to_hub() {
                    self.book.ended(&peer, Duration::MAX, &mut self.rng, now);
                } else {
                    self.book.failed(&peer, &mut self.rng, now);
                }
                self.make_on_demand(peer);
            }
        }
    }
}
