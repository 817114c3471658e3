//! Dials the configured peers, and retries with backoff when a connection fails or closes.
//!
//! Invariant: retries never stop, unless the peer turns out to be this node, or came from an
//! invitation and this node is a leaf with hubs of its own.

use std::time::{Duration, Instant};

use libp2p::swarm::ConnectionId;
use libp2p::swarm::dial_opts::DialOpts;
use libp2p::{Multiaddr, PeerId};

use crate::rng::Rng;

/// The initial backoff: long enough for a process to restart, and short enough not to keep an
/// operator waiting.
const RETRY_AFTER_MIN: Duration = Duration::from_secs(1);

/// The maximum backoff while more connections are wanted.
const RETRY_AFTER_MAX: Duration = Duration::from_secs(60);

/// The maximum backoff while there are enough other connections: short enough to heal a partition,
/// and long enough that a whole federation can configure the same peer.
const RETRY_AFTER_MAX_WITH_PEERS: Duration = Duration::from_secs(10 * 60);

/// A connection that closes sooner than this counts as a failure, since the peer rejected it.
pub(crate) const LASTING: Duration = Duration::from_secs(60);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    Waiting(Instant),
    Dialling(ConnectionId),
    Connected(PeerId, Instant),
}

/// A peer to stay connected to.
#[derive(Debug)]
struct Target {
    address: Multiaddr,
    /// The peer id in the address, if it has one.
    expected_peer: Option<PeerId>,
    /// The peer that last responded at the address.
    last_peer: Option<PeerId>,
    state: State,
    failures: u32,
    /// Whether it came from an invitation.
    is_bootstrap: bool,
}

/// All peers to stay connected to.
#[derive(Debug, Default)]
pub(crate) struct Dialler {
    targets: Vec<Target>,
    /// Whether the peers from an invitation are not needed at the moment.
    pub(crate) is_bootstrapped: bool,
}

impl Dialler {
    /// Adds a peer, to be dialled at once.
    pub(crate) fn add(&mut self, address: Multiaddr, expected_peer: Option<PeerId>, now: Instant) {
        if !self.targets.iter().any(|target| target.address == address) {
            let state = State::Waiting(now);
            self.targets.push(Target {
                address,
                expected_peer,
                last_peer: expected_peer,
                state,
                failures: 0,
                is_bootstrap: false,
            });
        }
    }

    pub(crate) fn mark_bootstrap(&mut self, address: &Multiaddr) {
        for target in &mut self.targets {
            target.is_bootstrap |= target.address == *address;
        }
    }

    /// Returns the next dial that is due. A target that has already connected to this node is not
    /// dialled.
    pub(crate) fn due(
        &mut self,
        is_connected: impl Fn(&PeerId) -> bool,
        now: Instant,
    ) -> Option<(DialOpts, Multiaddr)> {
        for target in &mut self.targets {
            let is_due = matches!(target.state, State::Waiting(retry_at) if retry_at <= now);
            let is_needless = target.is_bootstrap && self.is_bootstrapped;
            if !is_due || is_needless {
                continue;
            }
            if let Some(peer) = target.last_peer.filter(&is_connected) {
                target.state = State::Connected(peer, now);
                continue;
            }

            let opts = target.dial_options();
            target.state = State::Dialling(opts.connection_id());
            return Some((opts, target.address.clone()));
        }
        None
    }

    /// Records a new connection, and returns whether it is to a configured peer.
    pub(crate) fn connected(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        now: Instant,
    ) -> bool {
        for target in &mut self.targets {
            if target.state == State::Dialling(connection) {
                target.last_peer = Some(peer);
                target.state = State::Connected(peer, now);
            }
        }
        self.is_configured(&peer)
    }

    /// Records that a peer's last connection has closed. `has_enough_peers` is whether the node has enough
    /// other connections.
    pub(crate) fn disconnected(
        &mut self,
        peer: &PeerId,
        has_enough_peers: bool,
        rng: &mut Rng,
        now: Instant,
    ) {
        for target in &mut self.targets {
            if let State::Connected(connected_peer, since) = target.state
                && connected_peer == *peer
            {
                if now.duration_since(since) >= LASTING {
                    target.failures = 0;
                }
                target.back_off(has_enough_peers, rng, now);
            }
        }
    }

    /// Records a failed dial. Returns the address if it belongs to a configured peer.
    pub(crate) fn failed(
        &mut self,
        connection: ConnectionId,
        has_enough_peers: bool,
        rng: &mut Rng,
        now: Instant,
    ) -> Option<Multiaddr> {
        let dialled = State::Dialling(connection);
        let target = self.targets.iter_mut().find(|target| target.state == dialled)?;
        target.back_off(has_enough_peers, rng, now);
        Some(target.address.clone())
    }

    /// Stops dialling an address that has turned out to be this node's own.
    pub(crate) fn give_up(&mut self, address: &Multiaddr) {
        self.targets.retain(|target| target.address != *address);
    }

    /// Ends the backoff of all peers, for when this node's own connectivity caused the failures.
    pub(crate) fn reset_backoff(&mut self, now: Instant) {
        for target in &mut self.targets {
            if let State::Waiting(at) = target.state {
                target.failures = 0;
                target.state = State::Waiting(at.min(now));
            }
        }
    }

    /// Returns the number of peers to stay connected to.
    pub(crate) fn count(&self) -> usize {
        self.targets.len()
    }

    /// Returns the configured addresses of a peer.
    pub(crate) fn addresses_of(&self, peer: &PeerId) -> Vec<Multiaddr> {
        let targets = self.targets.iter().filter(|target| target.last_peer.as_ref() == Some(peer));
        targets.map(|target| target.address.clone()).collect()
    }

    /// Returns whether a dial to this configured peer is in progress.
    pub(crate) fn is_dialling(&self, peer: &PeerId) -> bool {
        self.targets.iter().any(|target| {
            target.last_peer.as_ref() == Some(peer) && matches!(target.state, State::Dialling(_))
        })
    }

    /// Returns whether this peer is configured.
    pub(crate) fn is_configured(&self, peer: &PeerId) -> bool {
        let mut needed =
            self.targets.iter().filter(|target| !(target.is_bootstrap && self.is_bootstrapped));
        needed.any(|target| target.last_peer.as_ref() == Some(peer))
    }
}

impl Target {
    fn back_off(&mut self, has_enough_peers: bool, rng: &mut Rng, now: Instant) {
        let backoff_max =
            if has_enough_peers { RETRY_AFTER_MAX_WITH_PEERS } else { RETRY_AFTER_MAX };
        let backoff = exponential_backoff(RETRY_AFTER_MIN, self.failures).min(backoff_max);
        self.failures = self.failures.saturating_add(1);
        self.state = State::Waiting(now + rng.jittered(backoff));
    }

    fn dial_options(&self) -> DialOpts {
        let address = self.address.clone();
        // Reusing the listening port fails for a minute after each closed connection.
        match self.expected_peer {
            Some(peer) => {
                DialOpts::peer_id(peer).addresses(vec![address]).allocate_new_port().build()
            }
            None => DialOpts::unknown_peer_id().address(address).allocate_new_port().build(),
        }
    }
}

/// Returns `initial`, doubled for each failure.
pub(crate) fn exponential_backoff(initial: Duration, failures: u32) -> Duration {
    const DOUBLINGS_MAX: u32 = 16;
    initial.saturating_mul(1 << failures.min(DOUBLINGS_MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address() -> Multiaddr {
        "/ip4/192.0.2.1/tcp/4001".parse().unwrap()
    }

    const WITH_ENOUGH_PEERS: bool = true;
    const WITH_FEW_PEERS: bool = false;

    /// The step in which the simulated time advances.
    const TICK: Duration = Duration::from_millis(100);

    fn nobody_is_connected(_: &PeerId) -> bool {
        false
    }

    fn dialler_with_one_target(now: Instant) -> Dialler {
        let mut dialler = Dialler::default();
        dialler.add(address(), None, now);
        dialler
    }

    /// Fails twenty dials in a row, and returns the wait before each.
    fn waits_before_twenty_failed_dials(has_enough_peers: bool) -> Vec<Duration> {
        let mut rng = Rng::seeded(7);
        let mut now = Instant::now();
        let mut dialler = dialler_with_one_target(now);
        let mut waits = Vec::new();
        let mut last = now;
        while waits.len() < 20 {
            if let Some((dial, _)) = dialler.due(nobody_is_connected, now) {
                waits.push(now - last);
                last = now;
                dialler.failed(dial.connection_id(), has_enough_peers, &mut rng, now);
            }
            now += TICK;
        }
        waits
    }

    #[test]
    fn a_peer_that_is_down_is_dialled_at_once_and_then_with_backoff() {
        let waits = waits_before_twenty_failed_dials(WITH_FEW_PEERS);

        assert_eq!(waits[0], Duration::ZERO);
        assert!(waits[1] <= Duration::from_millis(1_600));
        // Jitter makes each wait between half and one and a half times the backoff.
        assert!(waits.iter().all(|wait| *wait <= RETRY_AFTER_MAX * 3 / 2 + TICK), "{waits:?}");
        assert!(waits[15..].iter().all(|wait| *wait >= RETRY_AFTER_MAX / 2), "{waits:?}");
    }

    #[test]
    fn the_backoff_is_longer_with_enough_connections() {
        let waits = waits_before_twenty_failed_dials(WITH_ENOUGH_PEERS);
        assert!(waits[15] >= RETRY_AFTER_MAX_WITH_PEERS / 2);
    }

    #[test]
    fn short_connections_count_as_failures_until_one_lasts() {
        let mut rng = Rng::seeded(7);
        let mut now = Instant::now();
        let mut dialler = dialler_with_one_target(now);
        let peer = PeerId::random();

        for short_connections in 1..=6 {
            let (dial, _) = dialler.due(nobody_is_connected, now).expect("a dial is due");
            dialler.connected(dial.connection_id(), peer, now);
            assert!(dialler.due(nobody_is_connected, now).is_none());

            now += Duration::from_secs(1);
            dialler.disconnected(&peer, WITH_FEW_PEERS, &mut rng, now);
            assert_eq!(dialler.targets[0].failures, short_connections);
            now += RETRY_AFTER_MAX;
        }
        assert!(dialler.is_configured(&peer));

        // The peer connects by itself, and this time the connection lasts.
        let peer_is_connected = |_: &PeerId| true;
        assert!(dialler.due(peer_is_connected, now).is_none());
        dialler.disconnected(&peer, WITH_FEW_PEERS, &mut rng, now + LASTING);
        assert_eq!(dialler.targets[0].failures, 1, "the count starts again");
    }

    #[test]
    fn a_peer_is_dialled_at_once_after_a_backoff_reset() {
        let mut rng = Rng::seeded(7);
        let mut now = Instant::now();
        let mut dialler = dialler_with_one_target(now);
        for _ in 0..10 {
            now += 2 * RETRY_AFTER_MAX;
            let (dial, _) = dialler.due(nobody_is_connected, now).expect("a dial is due");
            dialler.failed(dial.connection_id(), WITH_FEW_PEERS, &mut rng, now);
        }
        assert!(dialler.due(nobody_is_connected, now).is_none());

        dialler.reset_backoff(now);

        assert!(dialler.due(nobody_is_connected, now).is_some());
    }

    #[test]
    fn our_own_address_is_given_up() {
        let now = Instant::now();
        let mut dialler = dialler_with_one_target(now);

        dialler.give_up(&address());

        assert!(dialler.due(nobody_is_connected, now).is_none());
    }
}
