//! On-demand connections, which reach nodes for a file or an audit.
//!
//! Other agencies' offers determine which nodes are dialled this way, so these connections must not
//! weaken the protection against eclipse attacks in [`crate::connection_manager`].
//!
//! Invariants:
//! - An on-demand connection does not count towards the connections that the node wants, and does
//!   not change the address book. It becomes an ordinary one only if the random peer selection
//!   picks it.
//! - They leave room for the ordinary connections within the node's limits.
//! - Without `discover`, only configured peers are dialled.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use libp2p::PeerId;
use libp2p::swarm::ConnectionId;
use libp2p::swarm::dial_opts::DialOpts;

use crate::Network;

/// How long requests to a node fail at once after a dial has failed. It is short and does not grow,
/// so that a restarted node is soon reachable; the callers have their own backoff.
pub(crate) const RETRY_AFTER: Duration = Duration::from_secs(2);

/// How long an unused connection is kept. A node that was asked to hold a file may need it to
/// download from a publisher that accepts no connections.
pub(crate) const IDLE_TIMEOUT: Duration = Duration::from_secs(2 * 60);

/// The same for a leaf, whose files a holder can also get through the leaf's hubs.
const LEAF_IDLE_TIMEOUT: Duration = Duration::from_secs(20);

/// When all connections are taken, the least recently used one is closed once it has been unused,
/// or a request has waited, for this long. It is longer than the gaps in a transfer.
pub(crate) const EVICT_AFTER: Duration = Duration::from_secs(3);

#[derive(Debug, Clone, Copy)]
struct Dial {
    connection: ConnectionId,
    is_established: bool,
}

/// The on-demand connections, established or not, and the dials that have just failed.
#[derive(Debug, Default)]
pub(crate) struct OnDemand {
    dials: BTreeMap<PeerId, Dial>,
    failed_at: BTreeMap<PeerId, Instant>,
}

impl OnDemand {
    /// Returns whether there is an on-demand connection to the peer, established or not.
    pub(crate) fn has(&self, peer: &PeerId) -> bool {
        self.dials.contains_key(peer)
    }

    /// Handles any new connection, and returns whether it is an on-demand one. A connection to a
    /// configured peer is always an ordinary one.
    pub(crate) fn connected(
        &mut self,
        peer: &PeerId,
        connection: ConnectionId,
        is_configured: bool,
    ) -> bool {
        self.failed_at.remove(peer);
        // A connection to a configured peer is always an ordinary one, so its on-demand dial ends here.
        if is_configured {
            self.closed(peer, connection);
        }
        let dial = self.dials.get_mut(peer).filter(|dial| dial.connection == connection);
        let Some(dial) = dial else { return false };
        dial.is_established = true;
        true
    }

    /// Handles the end of any connection.
    pub(crate) fn closed(&mut self, peer: &PeerId, connection: ConnectionId) {
        if self.dials.get(peer).is_some_and(|dial| dial.connection == connection) {
            self.dials.remove(peer);
        }
    }

    /// Handles any failed dial, and returns its peer if it was an on-demand one.
    pub(crate) fn failed(&mut self, connection: ConnectionId, now: Instant) -> Option<PeerId> {
        let (&peer, _) = self.dials.iter().find(|(_, dial)| dial.connection == connection)?;
        self.dials.remove(&peer);
        self.failed_at.retain(|_, at| now.duration_since(*at) < RETRY_AFTER);
        self.failed_at.insert(peer, now);
        Some(peer)
    }
}

impl Network {
    /// Returns whether a dial to a peer that is not connected is in progress.
    pub(crate) fn is_dialling(&self, peer: &PeerId) -> bool {
        self.on_demand.has(peer)
            || self.dialler.is_dialling(peer)
            || self.book_dials.values().any(|dial| dial.peer == *peer)
    }

    /// Makes an ordinary connection an on-demand one, which closes when it is unused.
    pub(crate) fn make_on_demand(&mut self, peer: PeerId) {
        if let Some(link) = self.links.get_mut(&peer) {
            link.on_demand = Some(link.connection);
            self.on_demand
                .dials
                .insert(peer, Dial { connection: link.connection, is_established: true });
        }
    }

    /// Dials a peer for a request that has `waited` for it, unless a dial is in progress or there
    /// is no room yet. Returns false if the peer cannot be reached.
    pub(crate) fn dial_on_demand(&mut self, peer: PeerId, waited: Duration, now: Instant) -> bool {
        if self.is_dialling(&peer) {
            return true;
        }
        let failed_at = self.on_demand.failed_at.get(&peer);
        let has_just_failed =
            failed_at.is_some_and(|failed_at| now.duration_since(*failed_at) < RETRY_AFTER);
        if has_just_failed {
            return false;
        }

        let mut addresses = self.dialler.addresses_of(&peer);
        if self.discover {
            addresses.extend(self.book.addresses_of(&peer));
        }
        if addresses.is_empty() {
            return false;
        }
        if !self.make_room_on_demand(waited, now) {
            // The request waits for room, and this is tried again.
            return true;
        }

        // Reusing the listening port fails for a minute after each closed connection.
        let opts: DialOpts =
            DialOpts::peer_id(peer).addresses(addresses).allocate_new_port().build();
        let connection = opts.connection_id();
        self.on_demand.dials.insert(peer, Dial { connection, is_established: false });
        if let Err(error) = self.swarm.dial(opts) {
            self.on_dial_failed(connection, &error);
            return false;
        }
        true
    }

    /// Returns whether another dial may start, and closes a connection for it if necessary.
    ///
    /// On-demand connections may take three fifths of the outbound connections and half of the
    /// pending ones. By default that leaves 40 and 25, about twice the node's own use.
    fn make_room_on_demand(&mut self, waited: Duration, now: Instant) -> bool {
        let at_least_one = |limit: u32| usize::try_from(limit).unwrap_or(usize::MAX).max(1);
        let pending_max = at_least_one(self.limits.pending / 2);
        let connections_max = at_least_one(self.limits.outbound / 5 * 3);

        let dials = &self.on_demand.dials;
        let pending = dials.values().filter(|dial| !dial.is_established).count();
        if pending >= pending_max {
            return false;
        }
        if dials.len() < connections_max {
            return true;
        }

        let longest_unused = self.unused_on_demand(now).max();
        let Some((idle_for, peer)) = longest_unused else { return false };
        let may_evict = idle_for.max(waited) >= EVICT_AFTER;
        if may_evict {
            self.close_on_demand(&peer);
        }
        may_evict
    }

    /// Returns the on-demand connections that owe us no response, with the time since their last
    /// use in either direction.
    fn unused_on_demand(&self, now: Instant) -> impl Iterator<Item = (Duration, PeerId)> {
        self.on_demand.dials.iter().filter_map(move |(peer, dial)| {
            let link = self.links.get(peer)?;
            let used_at = if link.slots.is_sending() { now } else { link.used_at };
            let is_needed = self.outbox.awaits(peer) || self.dialler.is_configured(peer);
            (dial.is_established && !is_needed).then_some((now.duration_since(used_at), *peer))
        })
    }

    fn close_on_demand(&mut self, peer: &PeerId) {
        // The peer may have made a connection of its own, which stays open.
        if let Some(dial) = self.on_demand.dials.remove(peer) {
            self.swarm.close_connection(dial.connection);
        }
    }

    /// Closes the on-demand connections that neither side has used for [`IDLE_TIMEOUT`].
    pub(crate) fn close_idle_on_demand(&mut self, now: Instant) {
        let timeout = if self.role.is_leaf() { LEAF_IDLE_TIMEOUT } else { IDLE_TIMEOUT };
        let idle: Vec<(Duration, PeerId)> =
            self.unused_on_demand(now).filter(|(idle_for, _)| *idle_for >= timeout).collect();
        for (_, peer) in idle {
            self.close_on_demand(&peer);
        }
    }

    /// Records that a request for a piece or a question has passed between us and a peer.
    pub(crate) fn mark_used(&mut self, peer: &PeerId) {
        if let Some(link) = self.links.get_mut(peer) {
            link.used_at = Instant::now();
        }
    }

    /// Makes the on-demand connection to a randomly chosen peer an ordinary one. Returns whether
    /// there was one.
    pub(crate) fn adopt_on_demand(&mut self, peer: PeerId) -> bool {
        let now = self.now().wall;
        let link = self.links.get_mut(&peer).filter(|link| link.on_demand.is_some());
        let Some(link) = link else { return false };
        link.on_demand = None;
        self.on_demand.dials.remove(&peer);
        self.book.reached(peer, &link.address, now);
        true
    }
}
