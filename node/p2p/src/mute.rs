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
        let ended = self.0.extract_if(.., |_, muted| muted.until <= now);
        ended.map(|(peer, _)| peer).collect()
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
    fn a_second_mute_extends_the_first_until_it_expires() {
        let mut mutes = MutedPeers::default();
        let peer = PeerId::random();
        let bytes_before = 0;
        let now = Instant::now();

        let is_first_new = mutes.begin(peer, Duration::from_secs(1), bytes_before, now);
        let is_second_new = mutes.begin(peer, Duration::from_secs(3), bytes_before, now);
        assert!(is_first_new);
        assert!(!is_second_new);

        let ended_after_two_seconds = mutes.ended(now + Duration::from_secs(2));
        assert_eq!(ended_after_two_seconds, []);
        assert!(mutes.is_muted(&peer));

        let ended_after_three_seconds = mutes.ended(now + Duration::from_secs(3));
        assert_eq!(ended_after_three_seconds, [peer]);
        assert!(!mutes.is_muted(&peer));
    }

    #[test]
    fn mutes_beyond_the_limit_displace_no_earlier_one() {
        let mut mutes = MutedPeers::default();
        let first_peer = PeerId::random();
        let bytes_before = 0;
        let now = Instant::now();
        mutes.begin(first_peer, Duration::from_secs(3), bytes_before, now);

        for _ in 0..2 * MUTED_MAX {
            mutes.begin(PeerId::random(), Duration::from_secs(9), bytes_before, now);
        }

        assert_eq!(mutes.0.len(), MUTED_MAX);
        assert!(mutes.is_muted(&first_peer));
    }

    #[test]
    fn only_peers_that_keep_sending_count_as_flooding() {
        let mut mutes = MutedPeers::default();
        let quiet = PeerId::random();
        let loud = PeerId::random();
        let bytes_before = 5_000;
        for peer in [quiet, loud] {
            mutes.begin(peer, Duration::from_secs(1), bytes_before, Instant::now());
        }
        let bytes_received =
            |peer: &PeerId| bytes_before + if *peer == loud { FLOOD_BYTES + 1 } else { 1_000 };

        let first_check = mutes.flooding(bytes_received);
        let second_check = mutes.flooding(bytes_received);

        assert_eq!(first_check, [loud]);
        assert_eq!(second_check, [], "the same bytes are reported once");
    }
}
