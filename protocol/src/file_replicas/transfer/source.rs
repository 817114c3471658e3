//! The state of one source of a transfer: its pending requests, its speed and its failures.

use core::time::Duration;
use std::collections::BTreeMap;

use super::IN_FLIGHT_MAX;
use crate::id::NodeId;
use crate::time::Timestamp;

/// A response that takes this long is slow, and its source gets fewer requests at once.
pub(super) const SLOW_FROM: Duration = Duration::from_secs(2);

/// A request fails after this time, which outlasts the minute of a peer's rate limit.
pub(super) const TIMEOUT: Duration = Duration::from_secs(90);

/// The shortest time after which a piece is overdue. Less would duplicate requests on mere jitter.
const PATIENCE_MIN: Duration = Duration::from_millis(250);

/// The time after which a holder of unknown speed takes over a piece.
const PATIENCE_AT_FIRST: Duration = Duration::from_secs(1);

/// The pause after a holder has failed a request.
const REST: Duration = Duration::from_secs(1);

/// The number of consecutive failures after which a holder is dropped. A busy connection drops
/// single requests.
const FAILURES_MAX: u32 = 3;

/// The state of a source.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum State {
    Untried,
    /// The piece hashes have been requested.
    Probed,
    /// It has sent the right piece hashes.
    Holder,
    /// It lacks the file, or does not respond.
    Spent,
    /// It has sent wrong bytes.
    Liar,
}

/// A node that may have the file.
#[derive(Debug)]
pub(super) struct Source {
    pub(super) node: NodeId,
    pub(super) state: State,
    /// When each unanswered request was sent, by piece. `None` is the probe.
    pub(super) pending: BTreeMap<Option<u32>, Timestamp>,
    /// Whether another holder has overtaken it. It then gets only overdue pieces.
    pub(super) is_reserve: bool,
    pub(super) rests_until: Timestamp,
    /// How many requests it may have pending.
    depth: usize,
    /// How long its last piece took.
    latency: Option<Duration>,
    failures: u32,
}

impl Source {
    pub(super) fn new(node: NodeId) -> Self {
        Self {
            node,
            state: State::Untried,
            pending: BTreeMap::new(),
            is_reserve: false,
            rests_until: Timestamp::default(),
            depth: 2,
            latency: None,
            failures: 0,
        }
    }

    pub(super) fn has_room(&self, now: Timestamp) -> bool {
        self.pending.len() < self.depth && now >= self.rests_until
    }

    /// Returns how long a request to another holder must have been pending for this one to take
    /// it over.
    pub(super) fn patience(&self) -> Duration {
        self.latency.map_or(PATIENCE_AT_FIRST, |it| it.saturating_mul(3).max(PATIENCE_MIN))
    }

    pub(super) fn is_slow(&self, now: Timestamp) -> bool {
        self.latency.is_some_and(|latency| latency >= SLOW_FROM)
            || self.pending.values().any(|sent| now.since(*sent) >= SLOW_FROM)
    }

    /// Returns whether it is failing, or has long kept its first piece waiting.
    pub(super) fn is_doubtful(&self, now: Timestamp) -> bool {
        self.failures > 0 || (self.latency.is_none() && self.is_slow(now))
    }

    /// Records a verified piece.
    pub(super) fn succeed(&mut self, latency: Duration) {
        let depth = if latency < SLOW_FROM { self.depth + 1 } else { self.depth - 1 };
        self.depth = depth.clamp(1, IN_FLIGHT_MAX);
        self.latency = Some(latency);
        self.failures = 0;
        self.rests_until = Timestamp::default();
    }

    /// Records a request that brought nothing. Requests that fail together count once.
    pub(super) fn fail(&mut self, now: Timestamp) {
        // Requests that fail together count once.
        if self.state == State::Holder && now < self.rests_until {
            return;
        }
        self.depth = 1;
        self.rests_until = now.after(REST);
        self.failures += 1;
        if self.state != State::Holder || self.failures >= FAILURES_MAX {
            self.retire(State::Spent);
        }
    }

    /// Fails the requests that have timed out.
    pub(super) fn expire(&mut self, now: Timestamp) {
        let before = self.pending.len();
        self.pending.retain(|_, sent| now.since(*sent) < TIMEOUT);
        if self.pending.len() < before {
            self.fail(now);
        }
    }

    /// Stops using it, and frees its pieces for others.
    pub(super) fn retire(&mut self, state: State) {
        self.state = state;
        self.pending.clear();
    }
}
