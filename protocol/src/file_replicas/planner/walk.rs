//! Reviews one watched file: walks its placement order until enough agencies hold it, and decides
//! whether this node must fetch it or may release it.
//!
//! A place in the target is taken by a verified holder. For a limited time, it is also taken by an
//! agency that has not answered yet, that is fetching the file, or that is offline. An agency that
//! has lied, or that keeps losing the file, takes no place for a month.
//!
//! Invariant: a copy is released only if the publisher has just passed an audit of the file. The
//! exception is a node that holds more than its room, for which enough other holders suffice.

use core::time::Duration;

use super::copies::State;
use super::listings::Listing;
use super::watch::{Check, Outcome, Watch};
use super::{Deletion, Flaw, Planner};
use crate::file_replicas::{FileKey, HolderState, Role};
use crate::id::AgencyId;
use crate::limits::REPLICAS_TARGET;
use crate::time::Timestamp;

/// The number of agencies at the start of the order, and of pinning agencies, that are audited for
/// the count even though the target is met. More would cost audits and add little information.
const COUNTED_MAX: usize = 8;

/// The maximum number of candidates audited on behalf of a visitor, who must not cause a dial to
/// every node.
const INSPECTED_MAX: usize = 16;

/// The number of candidates without a source or without a reason to hold the file after which a
/// walk ends. That many are practically never all dishonest, even if a third of the agencies are.
const STALLED_MAX: usize = 16;

/// The longest time between the audits of an attempt and the release.
const FRESH_FOR: Duration = Duration::from_secs(2 * 60);

/// An agency's state for one file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Standing {
    /// It passed its last audit.
    Verified,
    /// Its answer or its copy is awaited.
    Expected,
    /// It could hold the file, but does not fetch it.
    Stalled,
    Skipped,
}

/// The state of one review.
struct Walk {
    key: FileKey,
    listing: Listing,
    watch: Watch,
    visited: Vec<(AgencyId, Option<Check>)>,
    /// The start of the current attempt to release this node's copy.
    releasing_since: Option<Timestamp>,
    /// Whether a reachable agency's answer is awaited.
    is_waiting: bool,
    wake: Timestamp,
    verified: usize,
    expected: usize,
    /// Whether the walk came to this node before the target was met.
    is_needed_here: bool,
}

impl Walk {
    /// Returns whether a time is still in the future, and if so schedules a review of the file for
    /// then.
    fn is_before(&mut self, time: Timestamp, now: Timestamp) -> bool {
        if time > now {
            self.wake = self.wake.min(time);
        }
        time > now
    }

    fn has_visited(&self, agency: &AgencyId) -> bool {
        self.visited.iter().any(|(other, _)| other == agency)
    }
}

impl Planner {
    pub(super) fn review(&mut self, key: &FileKey) {
        let now = self.now;
        let watch = self.watches.take(key);
        let (Some(mut watch), Some(listing)) = (watch, self.listings.get(key)) else { return };
        if self.is_endangered(key, &watch) {
            watch.endangered_at = Some(now);
        }

        // A small copy of a file that is still small does not make this node responsible for it.
        let is_stored = self.copies.get(key).is_some_and(|copy| match copy.state {
            State::Held => copy.role != Role::SmallCopy || !listing.is_small(),
            State::Leaving => true,
            State::Wanted(_) | State::Fetching => false,
        });
        let is_responsible = key.agency == self.own || is_stored;

        let mut walk = Walk {
            key: *key,
            listing,
            releasing_since: watch.release_at.filter(|at| *at <= now),
            watch,
            visited: Vec::new(),
            is_waiting: false,
            wake: now.after(self.timing.audit_every.max(Duration::from_millis(1))),
            verified: 0,
            expected: 0,
            is_needed_here: false,
        };

        let is_inspected = walk.is_before(walk.watch.inspected_until, now);
        let has_at_most_small_copy = self
            .copies
            .get(key)
            .is_none_or(|copy| copy.role == Role::SmallCopy && copy.is_stored());
        let is_proposed =
            !is_stored && has_at_most_small_copy && walk.is_before(walk.watch.proposed_until, now);
        if !(is_responsible || is_inspected || is_proposed) {
            return;
        }

        let order = self.offers.order(key);
        self.fill_places(&mut walk, &order, is_responsible, is_proposed);
        if key.agency == self.own || is_inspected {
            self.count_others(&mut walk, &order, is_inspected);
        }
        if is_stored {
            self.consider_release(&mut walk);
        }

        let Walk { mut watch, mut visited, wake, verified, is_needed_here, .. } = walk;
        let was_visited = |agency: &AgencyId| visited.iter().any(|(other, _)| other == agency);
        let mut candidates =
            order.iter().copied().chain(self.offers.pinning(key, &walk.listing.datasets));
        watch.is_exhaustive = candidates.all(|agency| {
            agency == self.own || self.offers.is_leaf(&agency) || was_visited(&agency)
        });
        watch.is_covered = verified >= REPLICAS_TARGET && !is_needed_here;
        visited.shrink_to_fit();
        watch.checks = visited;
        watch.reviewed_at = Some(now);
        // This puts the watch back, and schedules its next review.
        *self.watches.review(*key, wake) = watch;
    }

    /// Returns whether so few copies are reachable that absent holders are replaced at once.
    fn is_endangered(&mut self, key: &FileKey, watch: &Watch) -> bool {
        let has_publisher = key.agency == self.own
            || (self.offers.get(&key.agency).is_some()
                && self.peer(key.agency).away_since.is_none());
        let others = watch.checks.iter().filter(|(agency, check)| {
            *agency != key.agency && self.holder_state(agency, *check, 0).is_ok()
        });
        let is_here = self.copies.get(key).is_some_and(|copy| copy.state == State::Held);
        others.count() + usize::from(has_publisher) + usize::from(is_here) < REPLICAS_TARGET
    }

    /// Walks the order until the places of the target are taken.
    fn fill_places(
        &mut self,
        walk: &mut Walk,
        order: &[AgencyId],
        is_responsible: bool,
        is_proposed: bool,
    ) {
        let is_wanted = is_responsible || is_proposed;
        let mut own_place = 0;
        let mut stalled = 0;
        for agency in order.iter().take(if is_wanted { usize::MAX } else { INSPECTED_MAX }) {
            if walk.verified + walk.expected + own_place >= REPLICAS_TARGET
                || stalled >= STALLED_MAX
            {
                return;
            }

            if *agency == self.own {
                walk.is_needed_here = true;
                if is_proposed {
                    // The proposer continues through the order. This node joins in once it has the
                    // file.
                    if self.copies.get(&walk.key).is_some() {
                        self.reassign(&walk.key, Role::Replica);
                    } else {
                        self.want(&walk.key, &walk.listing, Role::Replica).ok();
                    }
                    return;
                }
                let copy = self.copies.get(&walk.key);
                own_place = usize::from(copy.is_some_and(|copy| copy.state != State::Leaving));
                continue;
            }

            match self.visit(walk, *agency, is_wanted) {
                Standing::Verified => walk.verified += 1,
                Standing::Expected => walk.expected += 1,
                Standing::Stalled => stalled += 1,
                Standing::Skipped => {}
            }
        }
    }

    /// Audits the agencies beyond the target that are likely to have a copy too.
    fn count_others(&mut self, walk: &mut Walk, order: &[AgencyId], is_inspected: bool) {
        let counted = if is_inspected || walk.listing.is_small() { COUNTED_MAX } else { 0 };
        let has_passed =
            |check: &Check| matches!(check.outcome, Outcome::Passed | Outcome::Unconfirmed);
        let past_holders = walk.watch.checks.iter().filter(|(agency, check)| {
            *agency != walk.key.agency
                && check.as_ref().is_some_and(has_passed)
                && self.offers.get(agency).is_some_and(|offer| offer.room_bytes > 0)
        });

        let others: Vec<AgencyId> = (order.iter().copied().take(counted))
            .filter(|agency| !self.offers.is_leaf(agency))
            .chain(self.offers.pinning(&walk.key, &walk.listing.datasets).take(COUNTED_MAX))
            .chain(past_holders.map(|(agency, _)| *agency))
            .collect();

        for agency in others {
            if agency != self.own && !walk.has_visited(&agency) {
                self.visit(walk, agency, false);
            }
        }
    }

    /// Returns an agency's state, and queues a challenge for it if one is due.
    fn visit(&mut self, walk: &mut Walk, agency: AgencyId, is_wanted: bool) -> Standing {
        let now = self.now;
        let timing = self.timing;
        let schedule = self.schedules.of(agency);
        let peer = self.peer(agency);
        let check = walk.watch.check(&agency);
        let check = check.filter(|check| peer.failed_at.is_none_or(|failed| failed < check.at));
        walk.visited.push((agency, check));

        if peer.distrusted_until(now, &timing).is_some_and(|until| walk.is_before(until, now)) {
            return Standing::Skipped;
        }

        let is_first_request = is_wanted && check.is_none_or(|check| !check.was_wanted);
        let is_stale = |check: &Check| walk.releasing_since.is_some_and(|since| check.at < since);
        let current = check.filter(|check| !is_first_request && !is_stale(check));
        let is_up_to_date =
            current.is_some_and(|check| walk.is_before(check.due(&schedule, peer, &timing), now));
        if !is_up_to_date {
            peer.enqueue(walk.key, is_wanted);
            walk.is_waiting |= peer.away_since.is_none();
        }

        let has_lied = peer.failed_at.is_some_and(|at| now.since(at) < timing.probation());
        let is_unreliable = has_lied || check.is_some_and(|check| check.keeps_losing(&timing));
        if agency != walk.key.agency && is_unreliable {
            return Standing::Skipped;
        }

        let outcome = check.map(|check| check.outcome);
        let expected_until = match (outcome, peer.away_since) {
            (Some(Outcome::Passed), None) => return Standing::Verified,
            // After a lie, it takes no place until it has passed again.
            (None, None) if peer.failed_at.is_some() => None,
            (None | Some(Outcome::Unconfirmed), None) => return Standing::Expected,
            (Some(Outcome::Refused(HolderState::Absent)), None) if is_first_request => {
                return Standing::Expected;
            }
            (Some(Outcome::Refused(HolderState::Absent | HolderState::Unobtainable)), None) => {
                return Standing::Stalled;
            }
            (Some(Outcome::Refused(_)), _) => None,
            // A holder that was replaced at once must not get its place back from that repair.
            (Some(Outcome::Passed | Outcome::Unconfirmed), Some(since))
                if walk.watch.endangered_at.is_none_or(|at| at < since) =>
            {
                Some(since.after(timing.replace_after))
            }
            (_, Some(since)) => Some(since.after(timing.short_grace())),
            (Some(Outcome::Fetching | Outcome::Unlisted), None) => {
                check.and_then(|check| check.promised_until(peer, walk.listing.bytes))
            }
        };

        let is_expected = expected_until.is_some_and(|until| walk.is_before(until, now));
        if is_expected { Standing::Expected } else { Standing::Skipped }
    }

    /// Releases this node's copy if it is surplus or leaving, and other copies were just verified.
    fn consider_release(&mut self, walk: &mut Walk) {
        let key = walk.key;
        let now = self.now;
        let timing = self.timing;
        let Some(copy) = self.copies.get(&key).copied() else { return };
        let is_leaving = copy.state == State::Leaving;
        if is_leaving && self.has(Flaw::ReleasesUnchecked) {
            return self.delete(&key, Deletion::Released);
        }

        let has_target = walk.verified >= REPLICAS_TARGET;
        let is_surplus = copy.role != Role::Pinned && !walk.is_needed_here && has_target;
        if !is_leaving && !is_surplus {
            walk.watch.release_at = None;
            if walk.is_needed_here && copy.role == Role::SmallCopy {
                self.reassign(&key, Role::Replica);
            }
            return;
        }

        // A holder that has just come back may leave again, and the publisher's view prevails.
        let first_attempt = match copy.role {
            Role::Replica if !is_leaving => now.after(timing.replace_after),
            Role::Pinned | Role::Replica | Role::SmallCopy => now,
        };
        let requested_until = copy.requested_at.map(|at| at.after(2 * timing.audit_every));
        let earliest =
            if is_leaving { Timestamp::default() } else { requested_until.unwrap_or_default() };
        let release_at = walk.watch.release_at.unwrap_or(first_attempt).max(earliest);
        walk.watch.release_at = Some(release_at);
        if walk.releasing_since != Some(release_at) {
            // The audits of an attempt must all be later than its start.
            walk.wake = walk.wake.min(release_at);
            return;
        }

        if is_surplus
            && !is_leaving
            && walk.listing.is_small()
            && self.reassign(&key, Role::SmallCopy)
        {
            return;
        }

        let has_publisher = self.offers.get(&key.agency).is_some()
            && self.visit(walk, key.agency, false) == Standing::Verified;
        // The successors get time to fetch the file, for which this copy may be the best source.
        let is_handing_over =
            walk.expected > 0 && walk.is_before(release_at.after(timing.replace_after), now);
        if walk.is_waiting || is_handing_over {
            return;
        }

        let is_fresh = now.since(release_at) <= FRESH_FOR;
        let is_safe = has_publisher || (has_target && is_leaving && self.is_over_room());
        if is_safe && is_fresh {
            self.delete(&key, Deletion::Released);
            walk.watch.release_at = None;
        } else {
            let retry = if is_safe {
                now.after(Duration::from_secs(1))
            } else {
                // All copies try again together, so that each holder gets one audit for them.
                let wait = if is_leaving { timing.probe_every } else { timing.audit_every };
                self.schedules.of(self.own).tick_after(now, wait)
            };
            walk.watch.release_at = Some(retry);
            walk.wake = walk.wake.min(retry);
        }
    }
}
