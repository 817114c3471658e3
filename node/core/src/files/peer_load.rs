//! Counts the pieces that each peer has served recently. A peer drops the requests beyond its rate
//! limit, so this is the only way to tell a busy peer from one that is gone.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use dela_protocol::id::NodeId;
use tokio::time::Instant;

/// The number of responses from which a peer may be at its limit. The lowest limit is that of
/// release 0.1.0: 1,024 a minute.
const BUSY_FROM: u32 = 1_000;

/// How long a peer is remembered after its last response: a little more than its limit lasts.
const REMEMBERED_FOR: Duration = Duration::from_secs(70);

/// The number of responses from each peer, and the time of the last one.
#[derive(Debug, Default)]
pub(super) struct PeerLoad(Mutex<BTreeMap<NodeId, (u32, Instant)>>);

impl PeerLoad {
    /// Counts a response.
    pub(super) fn count(&self, node: NodeId, now: Instant) {
        let mut peers = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        peers.retain(|_, (_, last)| now.duration_since(*last) < REMEMBERED_FOR);
        let count = peers.get(&node).map_or(0, |(count, _)| *count);
        peers.insert(node, (count.saturating_add(1), now));
    }

    /// Returns whether a peer has served so much that its rate limit may apply.
    pub(super) fn may_be_limited(&self, node: &NodeId, now: Instant) -> bool {
        let peers = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        peers.get(node).is_some_and(|(count, last)| {
            *count >= BUSY_FROM && now.duration_since(*last) < REMEMBERED_FOR
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_peer_that_has_just_served_much_is_waited_for() {
        let (load, node, now) = (PeerLoad::default(), NodeId::from_bytes([1; 32]), Instant::now());
        for _ in 0..BUSY_FROM {
            assert!(!load.may_be_limited(&node, now));
            load.count(node, now);
        }
        assert!(load.may_be_limited(&node, now + Duration::from_secs(60)));
        assert!(!load.may_be_limited(&NodeId::from_bytes([2; 32]), now));
        let later = now + REMEMBERED_FOR;
        assert!(!load.may_be_limited(&node, later));
        load.count(node, later);
        assert!(!load.may_be_limited(&node, later), "the count starts again");
    }
}
