//! The state of another agency's node, shared by all watched files: whether it is up, whether
//! it has lied, and which challenges wait to be sent to it.

use core::time::Duration;
use std::collections::BTreeMap;

use super::Timing;
use crate::file_replicas::FileKey;
use crate::file_replicas::wire::Challenge;
use crate::time::Timestamp;

/// The pause between two audits of one node. It lets challenges accumulate, and bounds the node's
/// load.
const AUDIT_GAP: Duration = Duration::from_millis(250);

/// The first wait before an unreachable node is tried again. Later waits grow with its absence.
const RETRY_MIN: Duration = Duration::from_secs(2);

#[derive(Debug)]
pub(super) struct Peer {
    /// The files to audit next, and whether the node is asked to hold each.
    pub(super) queue: BTreeMap<FileKey, bool>,
    pub(super) in_flight: Option<Vec<Challenge>>,
    pub(super) asked_at: Timestamp,
    /// The time at which the node is contacted even if no audit is due.
    probe_at: Timestamp,
    /// The time after which the node is forgotten, unless a watched file depends on it again.
    pub(super) needed_until: Timestamp,
    pub(super) away_since: Option<Timestamp>,
    /// The time of its last wrong proof or piece.
    pub(super) failed_at: Option<Timestamp>,
    /// The last time that it proved a file that it had promised to fetch.
    pub(super) delivered_at: Timestamp,
    /// Results from before this time are in doubt, and are checked again at `recheck_at`.
    doubted_at: Timestamp,
    recheck_at: Timestamp,
    /// The time of the last probe caused by a closed connection, unless the node was really
    /// offline.
    suspected_at: Option<Timestamp>,
}

impl Peer {
    pub(super) fn new(now: Timestamp, timing: &Timing) -> Self {
        Self {
            queue: BTreeMap::new(),
            in_flight: None,
            asked_at: Timestamp::default(),
            probe_at: now.after(timing.probe_every),
            needed_until: now.after(10 * timing.short_grace()),
            away_since: None,
            failed_at: None,
            delivered_at: Timestamp::default(),
            doubted_at: Timestamp::default(),
            recheck_at: Timestamp::default(),
            suspected_at: None,
        }
    }

    /// Returns the end of the period in which the node is neither audited nor counted, if it has
    /// lied.
    pub(super) fn distrusted_until(&self, now: Timestamp, timing: &Timing) -> Option<Timestamp> {
        self.failed_at.map(|at| at.after(timing.audit_every)).filter(|until| *until > now)
    }

    pub(super) fn must_be_remembered(&self, now: Timestamp, timing: &Timing) -> bool {
        self.in_flight.is_some() || self.distrusted_until(now, timing).is_some()
    }

    /// Returns when the next request may be sent, or `None` while one is in flight.
    pub(super) fn next_question(&self) -> Option<Timestamp> {
        let is_idle = self.queue.is_empty() || self.away_since.is_some();
        let wanted = if is_idle { self.probe_at } else { Timestamp::default() };
        self.in_flight.is_none().then(|| wanted.max(self.asked_at.after(AUDIT_GAP)))
    }

    /// Queues a challenge, unless the same one is in flight.
    pub(super) fn enqueue(&mut self, key: FileKey, is_wanted: bool) {
        if !self.in_flight.iter().flatten().any(|challenge| challenge.key == key) {
            self.queue.insert(key, is_wanted);
        }
    }

    /// Returns when a result from that time must be checked again, if it is in doubt.
    pub(super) fn recheck_of(&self, checked_at: Timestamp) -> Option<Timestamp> {
        (checked_at < self.doubted_at).then_some(self.recheck_at)
    }

    /// Schedules a recheck of all earlier results, at most once in each probe interval. Returns
    /// whether the time of the recheck has changed.
    pub(super) fn doubt(&mut self, now: Timestamp, timing: &Timing) -> bool {
        self.doubted_at = now;
        if self.recheck_at > now {
            return false;
        }
        self.recheck_at = self.recheck_at.after(timing.probe_every).max(now);
        true
    }

    pub(super) fn offer_changed(&mut self, now: Timestamp) {
        self.doubted_at = now;
        self.recheck_at = now;
        self.probe_at = now;
    }

    /// Records a response. Returns whether the node had been offline.
    pub(super) fn reached(&mut self, now: Timestamp, timing: &Timing) -> bool {
        self.probe_at = now.after(timing.probe_every);
        let was_away = self.away_since.take().is_some();
        if was_away {
            // It may have come back with an empty disk.
            self.doubt(now, timing);
        }
        was_away
    }

    /// Records a request without a response. Returns whether the node was thought to be up.
    pub(super) fn missed(&mut self, now: Timestamp, timing: &Timing) -> bool {
        let was_up = self.away_since.is_none();
        let away = now.since(*self.away_since.get_or_insert(now));
        self.probe_at = now.after(away.max(RETRY_MIN).min(timing.probe_every));
        self.suspected_at = None;
        was_up
    }

    /// Tries an unreachable node again at once.
    pub(super) fn connected(&mut self, now: Timestamp) {
        if self.away_since.is_some() {
            self.probe_at = self.probe_at.min(now.max(self.asked_at.after(RETRY_MIN)));
        }
    }

    /// Probes a node whose connection has closed. The connection of that probe closes too, so a
    /// false alarm stops this for a while.
    pub(super) fn disconnected(&mut self, now: Timestamp, timing: &Timing) {
        let is_repeated = self.suspected_at.is_some_and(|at| now.since(at) < timing.audit_every);
        if !is_repeated && self.away_since.is_none() {
            self.suspected_at = Some(now);
            self.probe_at = now;
        }
    }
}
