//! Agency slots: a per-network limit on new agencies, which protects open federations from Sybil
//! attacks.
//!
//! In an open federation an attacker can create thousands of agencies per second at no cost. The
//! nodes on one network therefore share a limited number of slots, and the rest stay available to
//! everyone else.
//!
//! Invariants:
//! - A stored agency is never evicted to make room for another.
//! - The first agency that a node introduces is accepted even if its network has used its share.
//!   That agency is the node's own, and the node may share an IP address with an attacker.
//! - In a federation with a council, the council decides on membership and networks have no limit.

use std::collections::BTreeMap;

use super::Replica;
use crate::id::NodeId;
use crate::limits::{AGENCIES_MAX, AGENCIES_PER_NETWORK_MAX, AGENCY_UNIT_BYTES};
use crate::store::Store;
use crate::time::Timestamp;

/// The use of agency slots.
#[derive(Debug, Default)]
pub(super) struct AgencySlots {
    /// The slots that each network has used since the replica was opened.
    taken: BTreeMap<u64, usize>,
    turned_away: TurnedAway,
}

/// Statistics on new agencies that were refused because no slot was free.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct TurnedAway {
    /// The number of refusals.
    pub times: u64,
    /// The time of the last refusal.
    pub last_at: Option<Timestamp>,
}

impl<S: Store> Replica<S> {
    /// Sets the network of a peer that is about to connect, as an opaque number. `None` is for
    /// configured peers, which may introduce agencies up to the global limit.
    pub fn locate(&mut self, peer: NodeId, network: Option<u64>) {
        self.peers.entry(peer).or_default().network = network;
    }

    /// Returns how often new agencies were refused because no slot was free.
    pub fn turned_away(&self) -> TurnedAway {
        self.slots.turned_away
    }

    /// Returns whether there are enough free slots for a new agency with these key statements,
    /// introduced by `from`.
    pub(super) fn has_room(&mut self, from: &NodeId, statements: &[Vec<u8>]) -> bool {
        if self.is_short_of_room {
            return false;
        }
        let has_room = self.has_free_slots(from, slots_needed(statements));
        if !has_room {
            self.count_turned_away();
        }
        has_room
    }

    /// Counts a refused agency.
    pub(super) fn count_turned_away(&mut self) {
        let TurnedAway { times, last_at } = &mut self.slots.turned_away;
        *times = times.saturating_add(1);
        *last_at = Some(self.now);
    }

    /// Returns whether to request an agency that only `from` has advertised. Without a free slot,
    /// it would be fetched and refused in every round.
    pub(super) fn may_introduce_agency(&self, from: &NodeId) -> bool {
        !self.is_short_of_room && self.has_free_slots(from, 1)
    }

    fn has_free_slots(&self, from: &NodeId, slots: usize) -> bool {
        if self.catalogues.len() >= AGENCIES_MAX {
            return false;
        }
        if !self.council.is_open() {
            return true;
        }
        let Some(peer) = self.peers.get(from) else { return true };
        let Some(network) = peer.network else { return true };

        // A node's first agency is its own, and gets in even if the network has used its share. Node
        // identities are free too, so that allowance is limited to a second share.
        let shares = if peer.has_introduced_agency { 1 } else { 2 };
        let slots_taken = self.slots.taken.get(&network).copied().unwrap_or_default();
        slots_taken + slots <= shares * AGENCIES_PER_NETWORK_MAX
    }

    /// Charges an accepted agency to the network of `from`.
    pub(super) fn take_slots(&mut self, from: &NodeId, statements: &[Vec<u8>]) {
        let Some(peer) = self.peers.get_mut(from) else { return };
        peer.has_introduced_agency = true;
        if let Some(network) = peer.network {
            *self.slots.taken.entry(network).or_default() += slots_needed(statements);
        }
    }
}

/// Returns the number of slots that an agency with these key statements uses.
fn slots_needed(statements: &[Vec<u8>]) -> usize {
    1 + statements.iter().map(Vec::len).sum::<usize>() / AGENCY_UNIT_BYTES
}
