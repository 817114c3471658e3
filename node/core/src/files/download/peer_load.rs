//! Counts the responses that each peer has sent recently. A peer drops the requests beyond its rate
//! limit, so this is the only way to stay below it, and to distinguish a busy peer from one that is
//! gone.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use dela_protocol::id::NodeId;
use parking_lot::Mutex;
use tokio::time::Instant;

/// The number of responses from which a peer may be at its limit. The lowest limit is that of
/// release 0.1.0: 1,024 a minute.
const BUSY_FROM: usize = 1_000;

/// The period of a peer's rate limit.
const PERIOD: Duration = Duration::from_secs(60);

/// How long a response is remembered: a little more than the limit lasts.
const REMEMBERED_FOR: Duration = Duration::from_secs(70);

/// The responses remembered for one peer: its whole rate limit.
const REMEMBERED_MAX: usize = 2_048;

/// The times of each peer's responses, the newest first.
#[derive(Debug, Default)]
pub(super) struct PeerLoad(Mutex<BTreeMap<NodeId, VecDeque<Instant>>>);

impl PeerLoad {
    /// Counts a response.
    pub(super) fn count(&self, node: NodeId, now: Instant) {
        let mut peers = self.0.lock();
        peers.retain(|_, times| times.front().is_some_and(|last| now < *last + REMEMBERED_FOR));
        let times = peers.entry(node).or_default();
        times.push_front(now);
        times.truncate(REMEMBERED_MAX);
    }

    /// Returns whether a peer has served so much that its rate limit may apply.
    pub(super) fn may_be_limited(&self, node: &NodeId, now: Instant) -> bool {
        self.nth_newest(node, BUSY_FROM).is_some_and(|at| now < at + REMEMBERED_FOR)
    }

    /// Returns when a peer's responses within a minute will be fewer than `limit`, unless they are.
    pub(super) fn busy_until(&self, node: &NodeId, limit: usize, now: Instant) -> Option<Instant> {
        self.nth_newest(node, limit).map(|at| at + PERIOD).filter(|until| now < *until)
    }

    fn nth_newest(&self, node: &NodeId, nth: usize) -> Option<Instant> {
        self.0.lock().get(node)?.get(nth.checked_sub(1)?).copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_peer_that_has_served_many_responses_may_be_rate_limited() {
        let load = PeerLoad::default();
        let busy_peer = NodeId::from_bytes([1; 32]);
        let other_peer = NodeId::from_bytes([2; 32]);
        let now = Instant::now();

        for _ in 0..BUSY_FROM {
            assert!(!load.may_be_limited(&busy_peer, now));
            load.count(busy_peer, now);
        }

        assert!(load.may_be_limited(&busy_peer, now + Duration::from_secs(60)));
        assert!(!load.may_be_limited(&other_peer, now));
    }

    #[test]
    fn old_responses_are_forgotten() {
        let load = PeerLoad::default();
        let peer = NodeId::from_bytes([1; 32]);
        let now = Instant::now();
        for _ in 0..BUSY_FROM {
            load.count(peer, now);
        }

        let later = now + REMEMBERED_FOR;
        assert!(!load.may_be_limited(&peer, later));

        load.count(peer, later);
        assert!(!load.may_be_limited(&peer, later), "the count starts again");
    }

    #[test]
    fn a_peer_at_its_limit_is_busy_until_its_oldest_response_leaves_the_period() {
        let load = PeerLoad::default();
        let peer = NodeId::from_bytes([1; 32]);
        let limit = 2;
        let first_at = Instant::now();
        let second_at = first_at + Duration::from_secs(10);

        load.count(peer, first_at);
        assert_eq!(load.busy_until(&peer, limit, second_at), None);

        load.count(peer, second_at);
        assert_eq!(load.busy_until(&peer, limit, second_at), Some(first_at + PERIOD));
        assert_eq!(load.busy_until(&peer, limit, first_at + PERIOD), None);
    }
}
