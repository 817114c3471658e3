//! Connection management: maintains enough connections, including enough outbound ones, rotates
//! them slowly, and reconnects quickly after a suspend or an address change.
//!
//! Invariants:
//! - Inbound peers are never the node's only view of the network, which protects against eclipse
//!   attacks. It chooses some connections itself, from different networks if possible.
//! - A working connection is closed only once it has a replacement, or to leave room for new peers.
//!   Connections to seed peers are never closed.
//! - The counts here leave out the connections of [`crate::on_demand`].
//! - A leaf follows [`crate::leaf`], and dials at random only while it lacks hubs.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use dela_os::{atomic_file, clock};
use dela_protocol::hubs::HUBS_PER_LEAF;
use dela_protocol::id::FederationId;
use libp2p::swarm::dial_opts::DialOpts;
use libp2p::{Multiaddr, PeerId};
use tokio::task::JoinHandle;

use crate::address_book::{AddressBook, Now};
use crate::{Link, Network};

/// The node dials until it has this many connections: gossip needs a mesh of six, and as many again
/// may fail unnoticed.
const CONNECTIONS_WANTED: usize = 12;

/// At this many connections, the node dials only if it lacks outbound ones.
const CONNECTIONS_ENOUGH: usize = 20;

/// The number of connections that this node chooses itself, a third of [`CONNECTIONS_ENOUGH`], so
/// that inbound peers are never its only view of the network.
const OUTBOUND_WANTED: usize = CONNECTIONS_ENOUGH.div_ceil(3);

/// The maximum number of dials from the address book, both at once and per tick. Fake nodes that
/// refuse at once then cost no more than those that time out.
const BOOK_DIALS_MAX: usize = 8;

/// The minimum age at which an inbound connection is closed to make room.
const KEPT_FOR_MIN: Duration = Duration::from_secs(30);

/// A gap this long between ticks means that the machine slept or the process was stopped, so
/// earlier failures no longer apply.
const SUSPEND_GAP: Duration = Duration::from_secs(30);

/// After a gap this long, peers have closed their connections: they ping every 30 seconds, and give
/// up after two missed pings.
const DISCONNECT_GAP: Duration = Duration::from_secs(2 * 60);

/// A dial to a node from the address book.
#[derive(Debug, Clone, Copy)]
pub(crate) struct BookDial {
    pub(crate) peer: PeerId,
    /// The peer to disconnect once this dial succeeds.
    pub(crate) replaces: Option<PeerId>,
}

/// Detects jumps in time between two ticks.
#[derive(Debug, Default)]
pub(crate) struct ClockJumpDetector(Option<Now>);

impl ClockJumpDetector {
    /// Records a tick and returns the time since the previous one. It takes the larger of the two
    /// clocks' readings, because the monotonic clock stops while the machine sleeps.
    pub(crate) fn tick(&mut self, now: Now) -> Duration {
        let Some(last) = self.0.replace(now) else { return Duration::ZERO };
        now.instant.duration_since(last.instant).max(now.wall.since(last.wall))
    }
}

/// Saves the address book to its file in the background.
#[derive(Debug)]
pub(crate) struct BookFile {
    path: Option<PathBuf>,
    revision: u64,
    saved_at: Instant,
    writing: Option<JoinHandle<()>>,
}

impl BookFile {
    /// Loads the file at `path` into `book`. An unreadable file is only logged, since peers will
    /// supply the records again.
    pub(crate) fn open(
        path: Option<PathBuf>,
        book: &mut AddressBook,
        federation: &FederationId,
    ) -> Self {
        if let Some(path) = &path
            && let Err(error) = book.load(path, federation)
        {
            let path = path.display();
            tracing::warn!(
                %path, %error,
                "cannot read the address book; starting with an empty one"
            );
        }
        Self { path, revision: book.revision(), saved_at: Instant::now(), writing: None }
    }

    /// Starts saving the book if it has changed and the last save was at least `interval` ago.
    fn save(&mut self, book: &AddressBook, interval: Duration, now: Instant) {
        let is_writing = self.writing.as_ref().is_some_and(|writing| !writing.is_finished());
        let is_unchanged = book.revision() == self.revision;
        let is_too_soon = now.duration_since(self.saved_at) < interval;
        if is_writing || is_unchanged || is_too_soon {
            return;
        }
        let Some(path) = self.path.clone() else { return };

        self.revision = book.revision();
        self.saved_at = now;
        let text = book.text();
        self.writing = Some(tokio::task::spawn_blocking(move || {
            if let Err(error) = atomic_file::replace(&path, text.as_bytes()) {
                tracing::warn!(path = %path.display(), %error, "cannot save the address book");
            }
        }));
    }

    /// Saves the book a last time, and waits for the write.
    pub(crate) async fn close(mut self, book: &AddressBook) {
        self.wait_for_write().await;
        self.save(book, Duration::ZERO, Instant::now());
        self.wait_for_write().await;
    }

    async fn wait_for_write(&mut self) {
        if let Some(writing) = self.writing.take() {
            // The panic hook has already reported any panic.
            writing.await.ok();
        }
    }
}

impl Network {
    #[expect(clippy::unused_self, reason = "callers get the time from the network")]
    pub(crate) fn now(&self) -> Now {
        Now { wall: clock::now(), instant: Instant::now() }
    }

    /// Returns whether the node has all the connections that it wants.
    pub(crate) fn has_enough_peers(&self) -> bool {
        if self.role.is_leaf() {
            return self.links.values().filter(|link| link.is_to_hub()).count() >= HUBS_PER_LEAF;
        }
        self.ordinary_count() >= CONNECTIONS_WANTED && self.chosen_count() >= OUTBOUND_WANTED
    }

    /// Returns the number of connected peers, except those that were dialled on demand.
    pub(crate) fn ordinary_count(&self) -> usize {
        self.links.values().filter(|link| link.on_demand.is_none()).count()
    }

    /// Returns the number of connected peers that this node or its operator chose.
    pub(crate) fn chosen_count(&self) -> usize {
        self.links.values().filter(|link| link.is_chosen()).count()
    }

    pub(crate) fn on_tick(&mut self) {
        let now = self.now();
        self.on_mute_tick();
        self.dials_in_tick = 0;
        let gap = self.clock_jumps.tick(now);
        if gap >= SUSPEND_GAP {
            self.reconnect_after_suspend(gap, now.instant);
        }

        self.dial_back_due();
        self.observe_role();

        self.announce_new_addresses(now.instant);

        if self.role.is_leaf() && self.discover {
            self.keep_hubs(now.instant);
        } else {
            self.rotate_peer_if_due(now.instant);
        }

        self.dial_due();
        self.dial_from_book();
        self.free_inbound_slot(now.instant);
        if self.role.is_leaf() || self.ordinary_count() >= CONNECTIONS_WANTED {
            self.close_idle_on_demand(now.instant);
        }

        self.compare_node_records_if_due();
        self.send_due_presences();
        self.book_file.save(&self.book, self.pace.save, now.instant);
        self.publish_known_nodes();
    }

    /// Renews this node's record if that is due, and notifies the peers if its addresses have changed.
    fn announce_new_addresses(&mut self, now: Instant) {
        let had_addresses = self.book.own_record().is_some_and(|own| !own.addresses().is_empty());
        let have_addresses_changed = self.renew_own_record();
        if !have_addresses_changed {
            return;
        }

        if had_addresses {
            tracing::info!("this node's addresses changed; notifying peers");
            self.reset_backoff(now);
        }
        self.compare_node_records_with_all();
        self.send_role_to_all();
    }

    /// Reconnects after a suspend.
    fn reconnect_after_suspend(&mut self, gap: Duration, now: Instant) {
        tracing::info!(seconds = gap.as_secs(), "resumed after a pause; reconnecting to peers");
        self.reset_backoff(now);
        if gap >= DISCONNECT_GAP {
            let peers: Vec<PeerId> = self.links.keys().copied().collect();
            for peer in peers {
                self.swarm.disconnect_peer_id(peer).ok();
            }
        }
    }

    fn reset_backoff(&mut self, now: Instant) {
        self.book.reset_backoff();
        self.dialler.reset_backoff(now);
    }

    /// Dials the configured peers that are due.
    pub(crate) fn dial_due(&mut self) {
        let now = Instant::now();
        while let Some((opts, _)) = self.dialler.due(|peer| self.links.contains_key(peer), now) {
            let connection = opts.connection_id();
            if let Err(error) = self.swarm.dial(opts) {
                self.on_dial_failed(connection, &error);
            }
        }
    }

    /// Dials nodes from the address book while more connections are wanted.
    pub(crate) fn dial_from_book(&mut self) {
        if !self.discover {
            return;
        }
        while self.wants_book_dial() {
            let has_candidate = self.dial_random_node(None);
            if !has_candidate {
                return;
            }
        }
    }

    /// Returns whether connections would be lacking even if all pending dials succeeded, and the
    /// limits allow another dial.
    fn wants_book_dial(&self) -> bool {
        let pending_dials = self.book_dials.len();
        let is_at_dial_limit =
            pending_dials >= BOOK_DIALS_MAX || self.dials_in_tick >= BOOK_DIALS_MAX;
        if self.has_enough_peers() || is_at_dial_limit {
            return false;
        }

        let lacks_outbound = self.chosen_count() + pending_dials < OUTBOUND_WANTED;
        let lacks_peers =
            !self.role.is_leaf() && self.ordinary_count() + pending_dials < CONNECTIONS_ENOUGH;
        lacks_outbound || lacks_peers
    }

    /// Dials a node from the address book, preferably outside the networks of the chosen peers.
    /// Returns whether there was a candidate.
    fn dial_random_node(&mut self, replaces: Option<PeerId>) -> bool {
        let now = self.now();
        let being_dialled: Vec<PeerId> = self.book_dials.values().map(|dial| dial.peer).collect();
        let chosen_peers =
            self.links.iter().filter(|(_, link)| link.is_chosen()).map(|(peer, _)| peer);
        let used_groups = self.book.groups(chosen_peers.chain(&being_dialled));
        // Peers that were dialled on demand stay candidates, or they would bias the choice.
        let is_taken = |peer: &PeerId| match self.links.get(peer) {
            Some(link) => link.on_demand.is_none(),
            None => being_dialled.contains(peer) || self.on_demand.has(peer),
        };

        let choice = self.book.choose(is_taken, &used_groups, &mut self.rng, now.instant);
        let Some((peer, addresses)) = choice else { return false };
        if self.adopt_on_demand(peer) {
            if let Some(replaced) = replaces {
                self.swarm.disconnect_peer_id(replaced).ok();
            }
            return true;
        }
        self.dial_entry(peer, addresses, replaces);
        true
    }

    pub(crate) fn dial_entry(
        &mut self,
        peer: PeerId,
        addresses: Vec<Multiaddr>,
        replaces: Option<PeerId>,
    ) {
        let now = self.now();
        // Reusing the listening port fails for a minute after each closed connection.
        let opts: DialOpts =
            DialOpts::peer_id(peer).addresses(addresses).allocate_new_port().build();
        let connection = opts.connection_id();
        self.dials_in_tick += 1;
        match self.swarm.dial(opts) {
            Ok(()) => {
                self.book_dials.insert(connection, BookDial { peer, replaces });
            }
            Err(_) => self.book.failed(&peer, &mut self.rng, now),
        }
    }

    /// Periodically replaces one chosen peer with another node.
    fn rotate_peer_if_due(&mut self, now: Instant) {
        let interval = self.pace.rotate;
        let rotate_at = *self.rotate_at.get_or_insert_with(|| now + self.rng.jittered(interval));
        let may_rotate = self.discover && self.has_enough_peers();
        if now < rotate_at || !may_rotate {
            return;
        }
        self.rotate_at = None;

        let chosen = self.replaceable_links(interval / 2, now).filter(|(_, link)| link.is_chosen());
        let candidates: Vec<PeerId> = chosen.map(|(peer, _)| *peer).collect();
        let Some(replaced) = candidates.get(self.rng.below(candidates.len())).copied() else {
            return;
        };

        if self.ordinary_count() > CONNECTIONS_ENOUGH && self.chosen_count() > OUTBOUND_WANTED {
            // There is a surplus of connections, so no replacement is needed.
            self.swarm.disconnect_peer_id(replaced).ok();
        } else {
            self.dial_random_node(Some(replaced));
        }
    }

    /// Keeps room for new peers. While more than three quarters of the inbound slots are taken,
    /// closes the oldest inbound connection on each tick.
    fn free_inbound_slot(&mut self, now: Instant) {
        let inbound_count =
            self.swarm.network_info().connection_counters().num_established_incoming();
        let is_crowded = inbound_count > self.limits.inbound / 4 * 3;
        if !is_crowded {
            return;
        }

        let inbound = self.replaceable_links(KEPT_FOR_MIN, now).filter(|(_, link)| !link.outbound);
        let oldest = inbound.min_by_key(|(_, link)| link.since).map(|(peer, _)| *peer);
        if let Some(peer) = oldest {
            self.swarm.disconnect_peer_id(peer).ok();
        }
    }

    /// Returns the links that have lasted for `age_min`, except those to configured peers.
    fn replaceable_links(
        &self,
        age_min: Duration,
        now: Instant,
    ) -> impl Iterator<Item = (&PeerId, &Link)> {
        self.links.iter().filter(move |(peer, link)| {
            !self.dialler.is_configured(peer) && now.duration_since(link.since) >= age_min
        })
    }
}

#[cfg(test)]
mod tests {
    use dela_protocol::time::Timestamp;

    use super::*;
    use crate::{NetworkConfig, NetworkEvent, TransportKind};

    fn gap_between_ticks(first: Now, second: Now) -> Duration {
        let mut detector = ClockJumpDetector::default();
        assert_eq!(detector.tick(first), Duration::ZERO, "the first tick is never late");
        detector.tick(second)
    }

    #[test]
    fn a_pause_is_detected_on_either_clock_but_a_clock_set_back_is_not_one() {
        let start =
            Now { wall: Timestamp::from_millis(1_790_000_000_000), instant: Instant::now() };
        let after = |secs| {
            let elapsed = Duration::from_secs(secs);
            Now { wall: start.wall.after(elapsed), instant: start.instant + elapsed }
        };
        let normal_tick = after(1);
        let process_stopped = after(60);
        let machine_asleep = Now { wall: after(3_600).wall, ..normal_tick };
        let clock_set_back = Now { wall: Timestamp::from_millis(1), ..normal_tick };

        assert!(gap_between_ticks(start, normal_tick) < SUSPEND_GAP);
        assert!(gap_between_ticks(start, process_stopped) >= SUSPEND_GAP);
        assert!(gap_between_ticks(start, machine_asleep) >= DISCONNECT_GAP);
        assert!(gap_between_ticks(start, clock_set_back) < SUSPEND_GAP);
    }

    /// Starts a node that listens in memory.
    fn start_node(number: u8) -> Network {
        let config = NetworkConfig {
            transport: TransportKind::Memory,
            listen: vec!["/memory/0".to_owned()],
            ..NetworkConfig::new([number; 32], FederationId::open("test"))
        };
        Network::start(config).unwrap()
    }

    async fn wait_for_address(network: &mut Network) -> String {
        loop {
            if let NetworkEvent::Listening { address } = network.next().await {
                return address;
            }
        }
    }

    /// Runs both networks until the first reports a connection or a disconnection.
    async fn next_connection_event(network: &mut Network, peer: &mut Network) -> NetworkEvent {
        loop {
            let event = tokio::select! {
                event = network.next() => event,
                _ = peer.next() => continue,
            };
            if matches!(event, NetworkEvent::Connected { .. } | NetworkEvent::Disconnected { .. }) {
                return event;
            }
        }
    }

    #[tokio::test]
    async fn connections_are_reopened_at_once_after_a_long_sleep() {
        let mut peer = start_node(1);
        let address = wait_for_address(&mut peer).await;
        let mut sleeper = start_node(2);
        sleeper.dial(&address).unwrap();
        let before_sleep = next_connection_event(&mut sleeper, &mut peer).await;
        assert!(matches!(before_sleep, NetworkEvent::Connected { .. }));

        sleeper.reconnect_after_suspend(DISCONNECT_GAP, Instant::now());

        let first = next_connection_event(&mut sleeper, &mut peer).await;
        let second = next_connection_event(&mut sleeper, &mut peer).await;
        assert!(matches!(first, NetworkEvent::Disconnected { .. }), "{first:?}");
        assert!(matches!(second, NetworkEvent::Connected { .. }), "{second:?}");
    }
}
