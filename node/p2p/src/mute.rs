//! Temporarily mutes the gossip of peers that exceed the rate limit for announcements.
//!
//! A muted peer has not provably misbehaved, so it stays connected and requests still work in both
//! directions. libp2p drops its gossip before allocating memory for it.
//!
//! Invariant: the table has a size limit, and every entry expires.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use libp2p::PeerId;

/// The maximum number of muted peers, which exceeds the number of connections.
const MUTED_MAX: usize = 1_000;

/// How many bytes a muted peer may still send before it is disconnected. This leaves room for the
/// responses that it may owe, at four pages a second. Honest nodes are never muted.
const FLOOD_BYTES: u64 = 128 * 1024 * 1024;

/// The application score of a muted peer. Gossipsub weights it by ten, so the rest of the score
/// cannot make up for it.
pub(crate) const SCORE: f64 = -1_000.0;

#[derive(Debug, Clone, Copy)]
struct MutedPeer {
    until: Instant,
    bytes_before: u64,
}

/// The muted peers.
#[derive(Debug, Default)]
pub(crate) struct MutedPeers(BTreeMap<PeerId, MutedPeer>);

impl MutedPeers {
    /// Mutes a peer that has sent `bytes_before` bytes so far, or extends its mute. Returns whether
    /// it is newly muted.
    pub(crate) fn begin(
        &mut self,
        peer: PeerId,
        time: Duration,
        bytes_before: u64,
        now: Instant,
    ) -> bool {
        let until = now + time;
        if let Some(muted) = self.0.get_mut(&peer) {
            muted.until = muted.until.max(until);
            return false;
        }
        if self.0.len() >= MUTED_MAX {
            return false;
        }
        self.0.insert(peer, MutedPeer { until, bytes_before });
        true
    }

    pub(crate) fn is_muted(&self, peer: &PeerId) -> bool {
        self.0.contains_key(peer)
    }

    /// Removes and returns the peers whose mute has expired.
    pub(crate) fn ended(&mut self, now: Instant) -> Vec<PeerId> {
        let (ended, muted): (Vec<_>, Vec<_>) =
            self.0.iter().map(|(peer, it)| (*peer, *it)).partition(|(_, it)| it.until <= now);
        self.0 = muted.into_iter().collect();
        ended.into_iter().map(|(peer, _)| peer).collect()
    }

    /// Returns the muted peers that have exceeded [`FLOOD_BYTES`]. `received` returns a peer's byte
    /// counter.
    pub(crate) fn flooding(&mut self, received: impl Fn(&PeerId) -> u64) -> Vec<PeerId> {
        let mut flooding = Vec::new();
        for (peer, muted) in &mut self.0 {
            let bytes = received(peer);
            // The counter restarts when the peer reconnects.
            muted.bytes_before = muted.bytes_before.min(bytes);
            if bytes - muted.bytes_before > FLOOD_BYTES {
                muted.bytes_before = bytes;
                flooding.push(*peer);
            }
        }
        flooding
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mutes_are_limited_and_expire() {
        let mut mutes = MutedPeers::default();
        let now = Instant::now();
        let second = Duration::from_secs(1);
        let peer = PeerId::random();
        assert!(mutes.begin(peer, second, 0, now));
        assert!(!mutes.begin(peer, second * 3, 0, now), "it is already");
        for _ in 0..2 * MUTED_MAX {
            mutes.begin(PeerId::random(), second * 9, 0, now);
        }
        assert_eq!(mutes.0.len(), MUTED_MAX);
        assert!(mutes.ended(now + second * 2).is_empty());
        assert!(mutes.is_muted(&peer));
        assert_eq!(mutes.ended(now + second * 3), [peer]);
        assert!(!mutes.is_muted(&peer));
    }

    #[test]
    fn only_peers_that_keep_sending_count_as_flooding() {
        let mut mutes = MutedPeers::default();
        let quiet = PeerId::random();
        let loud = PeerId::random();
        let now = Instant::now();
        mutes.begin(quiet, Duration::from_secs(1), 5_000, now);
        mutes.begin(loud, Duration::from_secs(1), 5_000, now);
        let received = |peer: &PeerId| if *peer == loud { 5_001 + FLOOD_BYTES } else { 6_000 };
        assert_eq!(mutes.flooding(received), [loud]);
        assert_eq!(mutes.flooding(received), [], "closed once for the same bytes");
    }
}
