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

/// How the room for agencies is used.
#[derive(Debug, Default)]
pub(super) struct AgencySlots {
    /// What those that came from each network take, since we were opened.
    taken: BTreeMap<u64, usize>,
    turned_away: TurnedAway,
}

/// Agencies that were not let in for want of room.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct TurnedAway {
    /// How often that happened.
    pub times: u64,
    /// When it last did.
    pub last_at: Option<Timestamp>,
}

impl<S: Store> Replica<S> {
    /// Says from which network a peer comes that is about to connect, by any number;
    /// without one, it can bring as many agencies as there is room for. That is for
    /// peers that the operator has named.
    pub fn locate(&mut self, peer: NodeId, network: Option<u64>) {
        self.peers.entry(peer).or_default().network = network;
    }

    /// Returns how often agencies were not let in for want of room.
    pub fn turned_away(&self) -> TurnedAway {
        self.room.turned_away
    }

    /// Returns whether there is room for an agency that `from` is the first to show, and
    /// that says this of its keys.
    pub(super) fn has_room(&mut self, from: &NodeId, statements: &[Vec<u8>]) -> bool {
        if self.is_short_of_room {
            return false;
        }
        let has_room = self.has_share(from, room_of(statements));
        if !has_room {
            self.turn_away();
        }
        has_room
    }

    /// Notes that there was no room for an agency.
    pub(super) fn turn_away(&mut self) {
        let TurnedAway { times, last_at } = &mut self.room.turned_away;
        (*times, *last_at) = (times.saturating_add(1), Some(self.now));
    }

    /// Returns whether an agency is worth asking for that nobody but `from` has shown: where
    /// there is no room, it would be turned away each time.
    pub(super) fn may_bring(&self, from: &NodeId) -> bool {
        !self.is_short_of_room && self.has_share(from, 1)
    }

    fn has_share(&self, from: &NodeId, room: usize) -> bool {
        let share = self.peers.get(from).and_then(|peer| {
            // Nodes cost nothing either.
            let shares = if peer.has_brought { 1 } else { 2 };
            Some((peer.network?, shares * AGENCIES_PER_NETWORK_MAX))
        });
        let share = share.filter(|_| self.council.is_open());
        let has_share = share.is_none_or(|(network, share)| {
            let taken = self.room.taken.get(&network).copied().unwrap_or_default();
            taken + room <= share
        });
        has_share && self.catalogues.len() < AGENCIES_MAX
    }

    /// Takes the room for an agency that is let in.
    pub(super) fn take_room(&mut self, from: &NodeId, statements: &[Vec<u8>]) {
        let Some(peer) = self.peers.get_mut(from) else { return };
        peer.has_brought = true;
        if let Some(network) = peer.network {
            *self.room.taken.entry(network).or_default() += room_of(statements);
        }
    }
}

/// Returns the room that an agency takes which says this of its keys.
fn room_of(statements: &[Vec<u8>]) -> usize {
    1 + statements.iter().map(Vec::len).sum::<usize>() / AGENCY_UNIT_BYTES
}
