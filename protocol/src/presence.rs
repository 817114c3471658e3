//! Presence messages, which detect two problems that a node cannot see alone: clock skew, and two
//! nodes that share one identity.
//!
//! The request and the response have the same format. A single peer's report is not trusted, so
//! [`Clock`] follows the majority.
//!
//! Invariant: [`Lives`] tracks a limited number of nodes.

use core::fmt;
use core::time::Duration;
use std::collections::BTreeMap;

use crate::codec::{self, CodecError};
use crate::id::NodeId;
use crate::limits::{DOUBLE_REMEMBERED, LIVES_MAX, PRESENCE_BYTES_MAX};
use crate::time::Timestamp;

/// The name and version of the protocol, followed on the network by the federation id. A node is
/// not penalised for lacking it.
pub const PROTOCOL: &str = "/dela/presence/1";

/// A node's report to a peer, about itself and about that peer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Presence {
    /// The sender's current time.
    pub at: Timestamp,
    /// The sender's instance number, which is chosen at random at each start.
    pub life: u64,
    /// Whether the sender sees two nodes with the receiver's identity.
    pub is_double: bool,
}

impl Presence {
    /// Returns the bytes to send.
    pub fn encode(&self) -> Vec<u8> {
        codec::encode(&(self.at, self.life, self.is_double))
    }

    /// Decodes a presence message.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let (at, life, is_double) = codec::decode(bytes, PRESENCE_BYTES_MAX)?;
        Ok(Self { at, life, is_double })
    }
}

/// Detects two nodes with one identity. An instance number is not reused after a restart, so if an
/// earlier one reappears, two instances are running at once.
#[derive(Debug, Default)]
pub struct Lives(BTreeMap<NodeId, Life>);

#[derive(Debug)]
struct Life {
    current: u64,
    former: Option<u64>,
    seen_at: Timestamp,
    double_until: Timestamp,
}

impl Lives {
    /// Records a node's instance number, and returns whether two nodes have its identity.
    pub fn see(&mut self, node: NodeId, life: u64, now: Timestamp) -> bool {
        if !self.0.contains_key(&node) && self.0.len() >= LIVES_MAX {
            let oldest = self.0.iter().min_by_key(|(_, life)| life.seen_at);
            if let Some(oldest) = oldest.map(|(node, _)| *node) {
                self.0.remove(&oldest);
            }
        }

        let history = self.0.entry(node).or_insert(Life {
            current: life,
            former: None,
            seen_at: now,
            double_until: Timestamp::default(),
        });
        history.seen_at = now;
        // A restarted node never returns to its former life, so two must be running.
        if history.former == Some(life) {
            history.double_until = now.after(DOUBLE_REMEMBERED);
        }
        if history.current != life {
            history.former = Some(core::mem::replace(&mut history.current, life));
        }
        now < history.double_until
    }

    /// Returns whether two nodes with this identity were seen recently.
    pub fn is_double(&self, node: &NodeId, now: Timestamp) -> bool {
        self.0.get(node).is_some_and(|seen| now < seen.double_until)
    }

    /// Forgets a node's instance numbers, for when one of two nodes with its identity may have
    /// stopped.
    pub fn forget(&mut self, node: &NodeId) {
        self.0.remove(node);
    }
}

/// The offset of our clock from another.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Clock {
    /// Our clock is behind.
    Behind(Duration),
    /// Our clock is ahead.
    Ahead(Duration),
}

impl Clock {
    /// Compares a clock with another that was read at the same moment.
    pub fn beside(own: Timestamp, other: Timestamp) -> Self {
        if own < other { Self::Behind(other.since(own)) } else { Self::Ahead(own.since(other)) }
    }

    /// Returns the absolute offset.
    pub const fn off(self) -> Duration {
        match self {
            Self::Behind(off) | Self::Ahead(off) => off,
        }
    }

    /// Returns the median offset. Of two middle values it takes the smaller offset, so that one of
    /// two peers cannot decide the result.
    pub fn median(compared: impl IntoIterator<Item = Self>) -> Option<Self> {
        let signed_millis = |clock: Self| match clock {
            Self::Behind(offset) => -i128::try_from(offset.as_millis()).unwrap_or(i128::MAX),
            Self::Ahead(offset) => i128::try_from(offset.as_millis()).unwrap_or(i128::MAX),
        };
        let mut compared: Vec<Self> = compared.into_iter().collect();
        compared.sort_by_key(|clock| signed_millis(*clock));

        // Of two middle values the smaller offset wins, so that one of two peers cannot decide.
        let middle_indices = [compared.len().saturating_sub(1) / 2, compared.len() / 2];
        let middle = middle_indices.into_iter().filter_map(|index| compared.get(index));
        middle.min_by_key(|clock| clock.off()).copied()
    }
}

/// Formats the offset as "26 hours ahead of" or "26 hours behind", in the largest unit that gives a
/// number of at least two.
impl fmt::Display for Clock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const UNITS: [(u128, &str); 4] =
            [(24 * 60 * 60, "days"), (60 * 60, "hours"), (60, "minutes"), (1, "seconds")];
        let seconds = self.off().as_millis().saturating_add(500) / 1_000;
        let unit = UNITS.iter().find(|(length, _)| seconds >= 2 * length);
        let (length, name) = unit.copied().unwrap_or((1, "seconds"));
        let side = if matches!(self, Self::Ahead(_)) { "ahead of" } else { "behind" };
        write!(f, "{} {name} {side}", seconds / length)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Timestamp = Timestamp::from_millis(1_790_000_000_000);

    #[test]
    fn a_run_that_reappears_belongs_to_another_node_with_the_same_identity() {
        let mut lives = Lives::default();
        let node = NodeId::from_bytes([1; 32]);
        let mut is_duplicate_after_seeing = |run, now| lives.see(node, run, now);

        for run in [1, 1, 2, 2, 3] {
            assert!(!is_duplicate_after_seeing(run, NOW), "a new run is only a restart");
        }

        assert!(is_duplicate_after_seeing(2, NOW));
        assert!(is_duplicate_after_seeing(3, NOW));

        let later = NOW.after(DOUBLE_REMEMBERED);
        assert!(!is_duplicate_after_seeing(3, later), "run 2 has not been seen since");
    }

    #[test]
    fn the_number_of_tracked_nodes_is_limited() {
        let mut lives = Lives::default();
        let run = 1;

        for number in 0..LIVES_MAX + 5 {
            let mut id = [0; 32];
            id[..8].copy_from_slice(&number.to_be_bytes());
            lives.see(NodeId::from_bytes(id), run, NOW.after(Duration::from_secs(1)));
        }

        assert_eq!(lives.0.len(), LIVES_MAX);
    }

    #[test]
    fn one_dishonest_peer_causes_no_clock_warning() {
        let near = Duration::from_secs(3);
        let far = Duration::from_secs(90_000);

        let of_three_peers =
            Clock::median([Clock::Behind(far), Clock::Ahead(near), Clock::Behind(near)]);
        assert_eq!(of_three_peers, Some(Clock::Behind(near)));

        for lie in [Clock::Ahead(far), Clock::Behind(far)] {
            let of_two_peers = Clock::median([lie, Clock::Ahead(near)]);
            assert_eq!(of_two_peers, Some(Clock::Ahead(near)));
        }
    }

    #[test]
    fn no_peers_give_no_median() {
        assert_eq!(Clock::median([]), None);
    }

    #[test]
    fn a_clocks_offset_is_described_in_words() {
        let ahead = Clock::beside(NOW.after(Duration::from_hours(25)), NOW);
        let behind = Clock::beside(NOW, NOW.after(Duration::from_secs(3)));

        assert_eq!(ahead.to_string(), "25 hours ahead of");
        assert_eq!(behind.to_string(), "3 seconds behind");
    }
}
