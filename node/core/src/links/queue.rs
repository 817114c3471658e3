//! Chooses the next link to check.
//!
//! Invariant: a host gets one request at a time, and then a pause.

use std::time::Duration;

use dela_protocol::time::Timestamp;

use super::entry::LinkEntry;
use super::listed::{Priority, Usage};
use super::{EVERY, Links, State};
use crate::fetch::backoff;

/// How soon a link that waits for the day's traffic is considered again.
const TRAFFIC_WAIT: Duration = Duration::from_secs(10 * 60);

/// Keeps other checks away from a host until it is dropped.
#[derive(Debug)]
pub(crate) struct HostClaim {
    links: Links,
    host: String,
}

impl Drop for HostClaim {
    fn drop(&mut self) {
        self.links.state().busy.remove(&self.host);
        self.links.inner.changed.notify_one();
    }
}

impl LinkEntry {
    /// Returns whether the link is fetched when it is due.
    pub(super) fn is_fetched(&self, fetches_own: bool) -> bool {
        self.is_checked() && self.wanted.listed.map_or(fetches_own, |listed| !listed.is_waiting)
    }

    /// Returns its place among the links that are due. The agency's own come first, and a copied file
    /// does not wait for thousands of new ones, because its owner may have taken it down.
    fn urgency(&self) -> (Option<Priority>, Timestamp) {
        let is_urgent = self.is_requested || self.has_file();
        let priority =
            if is_urgent { None } else { self.wanted.listed.map(|listed| listed.priority) };
        (priority, self.next_at)
    }
}

impl State {
    /// Returns the most urgent link that is due, or else the time until one is.
    fn next_due(&mut self, now: Timestamp) -> Result<&LinkEntry, Duration> {
        self.resting.retain(|_, until| *until > now);
        let usage = self.listed_usage(now);
        let fetches_own = self.fetches_own();

        let mut best: Option<(Timestamp, &LinkEntry)> = None;
        for entry in self.entries.values().filter(|entry| entry.is_fetched(fetches_own)) {
            let beats_best = |ready_at| {
                best.is_none_or(|(best_at, best)| {
                    (ready_at, entry.urgency()) < (best_at, best.urgency())
                })
            };
            let due_at =
                if backoff::is_due(now, entry.next_at, EVERY) { now } else { entry.next_at };
            // Looking a host up takes most of the time, so it is done only for a link that could win.
            if !beats_best(due_at) || self.busy.contains(entry.host()) {
                continue;
            }

            let ready_at = due_at.max(self.blocked_until(entry, usage, now));
            if beats_best(ready_at) {
                best = Some((ready_at, entry));
            }
        }

        match best {
            Some((ready_at, entry)) if ready_at <= now => Ok(entry),
            Some((ready_at, _)) => Err(ready_at.since(now)),
            None => Err(EVERY),
        }
    }

    /// Returns until when a link waits for its host's pause or for the day's traffic, or else `now`.
    fn blocked_until(&self, entry: &LinkEntry, usage: Usage, now: Timestamp) -> Timestamp {
        let host_rests_until = self.resting.get(entry.host()).copied().unwrap_or(now);
        let waits_for_traffic = entry.is_listed()
            && !entry.has_file()
            && self.budget.allowance(usage, entry).traffic_bytes == 0;
        if waits_for_traffic {
            host_rests_until.max(now.after(TRAFFIC_WAIT))
        } else {
            host_rests_until
        }
    }
}

impl Links {
    /// Returns the next link to check and reserves its host, or else returns the time until one is due.
    pub(crate) fn claim_due(&self, now: Timestamp) -> Result<(LinkEntry, HostClaim), Duration> {
        let mut state = self.state();
        let entry = state.next_due(now)?.clone();
        let host = entry.host().to_owned();
        state.busy.insert(host.clone());
        // Another host may have a link that is due.
        self.inner.changed.notify_one();
        Ok((entry, HostClaim { links: self.clone(), host }))
    }

    /// Returns whether a link is still declared as it was when its check began.
    pub(crate) fn is_current(&self, checked: &LinkEntry) -> bool {
        self.state().entries.get(&checked.id).is_some_and(|entry| {
            entry.is_listed() == checked.is_listed() && checked.continues_as(&entry.wanted)
        })
    }

    /// Pauses requests to a host until at least `until`.
    pub(crate) fn rest(&self, host: &str, until: Timestamp) {
        let mut state = self.state();
        let rest = state.resting.entry(host.to_owned()).or_insert(until);
        *rest = until.max(*rest);
    }
}
