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

use super::copies::{LocalCopy, State};
use super::listings::Listing;
use super::peer::Peer;
use super::watch::{Check, Outcome, Watch};
use super::{Deletion, Flaw, Planner, Timing};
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
    next_review_at: Timestamp,
    verified: usize,
    expected: usize,
    /// Whether the walk came to this node before the target was met.
    is_needed_here: bool,
}

/// For [`Planner::visit`], audits an agency without asking it to take on the file.
const AUDIT_ONLY: bool = false;

impl Walk {
    /// Returns whether a time is still in the future, and if so schedules a review of the file for
    /// then.
    fn waits_until(&mut self, time: Timestamp, now: Timestamp) -> bool {
        if time > now {
            self.next_review_at = self.next_review_at.min(time);
        }
        time > now
    }

    fn has_visited(&self, agency: &AgencyId) -> bool {
        self.visited.iter().any(|(other, _)| other == agency)
    }

    fn standing_of_reachable(
        &mut self,
        peer: &Peer,
        check: Option<Check>,
        is_first_request: bool,
        now: Timestamp,
    ) -> Standing {
        let Some(check) = check else {
            // After a lie, it takes no place until it has passed again.
            return if peer.failed_at.is_some() { Standing::Skipped } else { Standing::Expected };
        };
        match check.outcome {
            Outcome::Passed => Standing::Verified,
            Outcome::Unconfirmed => Standing::Expected,
            Outcome::Refused(HolderState::Absent) if is_first_request => Standing::Expected,
            Outcome::Refused(HolderState::Absent | HolderState::Unobtainable) => Standing::Stalled,
            Outcome::Refused(_) => Standing::Skipped,
            Outcome::Fetching | Outcome::Unlisted => {
                match check.promised_until(peer, self.listing.bytes) {
                    Some(promised_until) => self.expect_until(promised_until, now),
                    None => Standing::Skipped,
                }
            }
        }
    }

    /// An agency that cannot be reached keeps its place for a while, and for longer if it had the file.
    fn standing_of_absent(
        &mut self,
        check: Option<Check>,
        away_since: Timestamp,
        timing: &Timing,
        now: Timestamp,
    ) -> Standing {
        if check.is_some_and(|check| matches!(check.outcome, Outcome::Refused(_))) {
            return Standing::Skipped;
        }

        let had_file = check.is_some_and(|check| check.has_passed());
        // A holder that was replaced at once must not get its place back from that repair.
        let was_replaced_at_once =
            self.watch.endangered_at.is_some_and(|endangered_at| endangered_at >= away_since);
        let grace = if had_file && !was_replaced_at_once {
            timing.replace_after
        } else {
            timing.short_grace()
        };
        self.expect_until(away_since.after(grace), now)
    }

    fn expect_until(&mut self, deadline: Timestamp, now: Timestamp) -> Standing {
        if self.waits_until(deadline, now) { Standing::Expected } else { Standing::Skipped }
    }
}

impl Planner {
    pub(super) fn review(&mut self, key: &FileKey) {
        let now = self.now;
        let Some(mut walk) = self.begin_walk(key) else { return };

        let is_own = key.agency == self.own;
        let is_holder = self.is_holder(key, &walk.listing);
        let is_responsible = is_own || is_holder;
        let is_inspected = walk.waits_until(walk.watch.inspected_until, now);
        let could_take_on =
            !is_holder && self.copies.get(key).is_none_or(LocalCopy::is_stored_small_copy);
        let is_proposed = could_take_on && walk.waits_until(walk.watch.proposed_until, now);
        if !(is_responsible || is_inspected || is_proposed) {
            // The watch is not put back, so it ends.
            return;
        }

        let order = self.offers.order(key);
        self.fill_places(&mut walk, &order, is_responsible, is_proposed);
        if is_own || is_inspected {
            self.count_others(&mut walk, &order, is_inspected);
        }
        if is_holder {
            self.consider_release(&mut walk);
        }
        self.finish_walk(walk, &order);
    }

    /// Takes a file's watch out for a walk. Returns `None` if the file is not watched or not listed.
    fn begin_walk(&mut self, key: &FileKey) -> Option<Walk> {
        let now = self.now;
        let mut watch = self.watches.take(key)?;
        let listing = self.listings.get(key)?;
        if self.is_endangered(key, &watch) {
            watch.endangered_at = Some(now);
        }

        Some(Walk {
            key: *key,
            listing,
            releasing_since: watch.release_at.filter(|release_at| *release_at <= now),
            watch,
            visited: Vec::new(),
            is_waiting: false,
            next_review_at: now.after(self.timing.audit_every.max(Duration::from_millis(1))),
            verified: 0,
            expected: 0,
            is_needed_here: false,
        })
    }

    /// Puts the watch back with the results of the walk, and schedules its next review.
    fn finish_walk(&mut self, walk: Walk, order: &[AgencyId]) {
        let pinning = self.offers.pinning(&walk.key, &walk.listing.datasets);
        let is_exhaustive = order.iter().copied().chain(pinning).all(|agency| {
            let cannot_be_audited = agency == self.own || self.offers.is_leaf(&agency);
            cannot_be_audited || walk.has_visited(&agency)
        });

        let mut watch = walk.watch;
        watch.is_exhaustive = is_exhaustive;
        watch.is_covered = walk.verified >= REPLICAS_TARGET && !walk.is_needed_here;
        watch.checks = walk.visited;
        watch.checks.shrink_to_fit();
        watch.reviewed_at = Some(self.now);
        *self.watches.review(walk.key, walk.next_review_at) = watch;
    }

    /// Returns whether this node stores a file in a way that makes it responsible for it. A small copy
    /// of a file that is still small does not.
    fn is_holder(&self, key: &FileKey, listing: &Listing) -> bool {
        self.copies.get(key).is_some_and(|copy| match copy.state {
            State::Held => copy.role != Role::SmallCopy || !listing.is_small(),
            State::Leaving => true,
            State::Wanted(_) | State::Fetching => false,
        })
    }

    /// Returns whether so few copies are reachable that absent holders are replaced at once.
    fn is_endangered(&mut self, key: &FileKey, watch: &Watch) -> bool {
        let has_offer = self.offers.get(&key.agency).is_some();
        let is_publisher_reachable =
            key.agency == self.own || (has_offer && self.peer(key.agency).away_since.is_none());
        let is_held_here = self.copies.get(key).is_some_and(|copy| copy.state == State::Held);

        // The size matters only for holders that are still fetching, and those do not count.
        let any_size = 0;
        let verified_holders = watch.checks.iter().filter(|(agency, check)| {
            *agency != key.agency && self.holder_state(agency, *check, any_size).is_ok()
        });
        let reachable = verified_holders.count()
            + usize::from(is_publisher_reachable)
            + usize::from(is_held_here);
        reachable < REPLICAS_TARGET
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
        let visits_max = if is_wanted { usize::MAX } else { INSPECTED_MAX };
        let mut has_own_place = false;
        let mut stalled = 0;

        for agency in order.iter().take(visits_max) {
            let places_taken = walk.verified + walk.expected + usize::from(has_own_place);
            if places_taken >= REPLICAS_TARGET || stalled >= STALLED_MAX {
                return;
            }

            if *agency == self.own {
                walk.is_needed_here = true;
                if is_proposed {
                    // The proposer continues through the order. This node joins in once it has the file.
                    return self.become_replica(&walk.key, &walk.listing);
                }
                has_own_place =
                    self.copies.get(&walk.key).is_some_and(|copy| copy.state != State::Leaving);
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

    fn become_replica(&mut self, key: &FileKey, listing: &Listing) {
        if self.copies.get(key).is_some() {
            self.reassign(key, Role::Replica);
        } else {
            self.want(key, listing, Role::Replica).ok();
        }
    }

    /// Audits the agencies beyond the target that are likely to have a copy too.
    fn count_others(&mut self, walk: &mut Walk, order: &[AgencyId], is_inspected: bool) {
        let counted_in_order =
            if is_inspected || walk.listing.is_small() { COUNTED_MAX } else { 0 };
        let first_hubs = order
            .iter()
            .copied()
            .take(counted_in_order)
            .filter(|agency| !self.offers.is_leaf(agency));
        let pinning = self.offers.pinning(&walk.key, &walk.listing.datasets).take(COUNTED_MAX);
        let past_holders = walk.watch.checks.iter().filter_map(|(agency, check)| {
            let has_passed = check.is_some_and(|check| check.has_passed());
            let has_room = self.offers.get(agency).is_some_and(|offer| offer.room_bytes > 0);
            (*agency != walk.key.agency && has_passed && has_room).then_some(*agency)
        });

        let others: Vec<AgencyId> = first_hubs.chain(pinning).chain(past_holders).collect();
        for agency in others {
            if agency != self.own && !walk.has_visited(&agency) {
                self.visit(walk, agency, AUDIT_ONLY);
            }
        }
    }

    /// Returns an agency's state, and queues a challenge for it if one is due.
    fn visit(&mut self, walk: &mut Walk, agency: AgencyId, is_wanted: bool) -> Standing {
        let now = self.now;
        let timing = self.timing;
        let schedule = self.schedules.of(agency);
        let peer = self.peer(agency);
        // A failed audit voids the results from before it.
        let check = walk.watch.check(&agency);
        let check =
            check.filter(|check| peer.failed_at.is_none_or(|failed_at| failed_at < check.at));
        walk.visited.push((agency, check));
        if peer.distrusted_until(now, &timing).is_some_and(|until| walk.waits_until(until, now)) {
            return Standing::Skipped;
        }

        let is_first_request = is_wanted && check.is_none_or(|check| !check.was_wanted);
        let is_up_to_date = check.is_some_and(|check| {
            let predates_release = walk.releasing_since.is_some_and(|since| check.at < since);
            !is_first_request
                && !predates_release
                && walk.waits_until(check.due(&schedule, peer, &timing), now)
        });
        if !is_up_to_date {
            peer.enqueue(walk.key, is_wanted);
            walk.is_waiting |= peer.away_since.is_none();
        }

        let has_lied =
            peer.failed_at.is_some_and(|failed_at| now.since(failed_at) < timing.probation());
        let is_unreliable = has_lied || check.is_some_and(|check| check.keeps_losing(&timing));
        if agency != walk.key.agency && is_unreliable {
            return Standing::Skipped;
        }
        match peer.away_since {
            None => walk.standing_of_reachable(peer, check, is_first_request, now),
            Some(away_since) => walk.standing_of_absent(check, away_since, &timing, now),
        }
    }

    /// Releases this node's copy if it is surplus or leaving, and other copies were just verified.
    fn consider_release(&mut self, walk: &mut Walk) {
        let key = walk.key;
        let Some(copy) = self.copies.get(&key).copied() else { return };
        let is_leaving = copy.state == State::Leaving;
        if is_leaving && self.has(Flaw::ReleasesUnchecked) {
            return self.delete(&key, Deletion::Released);
        }

        let has_enough_holders = walk.verified >= REPLICAS_TARGET;
        let is_surplus = has_enough_holders && !walk.is_needed_here && copy.role != Role::Pinned;
        if !is_leaving && !is_surplus {
            walk.watch.release_at = None;
            if walk.is_needed_here && copy.role == Role::SmallCopy {
                self.reassign(&key, Role::Replica);
            }
            return;
        }

        let release_at = self.release_time(&copy, walk.watch.release_at);
        walk.watch.release_at = Some(release_at);
        // The audits of an attempt must all be later than its start.
        let has_attempt_begun = walk.releasing_since == Some(release_at);
        if !has_attempt_begun {
            walk.next_review_at = walk.next_review_at.min(release_at);
            return;
        }

        let stays_as_small_copy =
            !is_leaving && walk.listing.is_small() && self.reassign(&key, Role::SmallCopy);
        if !stays_as_small_copy {
            self.try_release(walk, is_leaving, release_at);
        }
    }

    /// Returns when to try to release a copy, given the time that is already `planned`.
    fn release_time(&self, copy: &LocalCopy, planned: Option<Timestamp>) -> Timestamp {
        if copy.state == State::Leaving {
            return planned.unwrap_or(self.now);
        }

        // A holder that has just come back may leave again, and the publisher's view prevails.
        let first_attempt = match copy.role {
            Role::Replica => self.now.after(self.timing.replace_after),
            Role::Pinned | Role::SmallCopy => self.now,
        };
        let requested_until = copy
            .requested_at
            .map_or_default(|requested_at| requested_at.after(2 * self.timing.audit_every));
        planned.unwrap_or(first_attempt).max(requested_until)
    }

    /// Deletes the copy if fresh audits show that this is safe, and otherwise plans another attempt.
    fn try_release(&mut self, walk: &mut Walk, is_leaving: bool, release_at: Timestamp) {
        let key = walk.key;
        let now = self.now;
        let has_publisher_copy = self.offers.get(&key.agency).is_some()
            && self.visit(walk, key.agency, AUDIT_ONLY) == Standing::Verified;
        // The successors get time to fetch the file, for which this copy may be the best source.
        let is_handing_over =
            walk.expected > 0 && walk.waits_until(release_at.after(self.timing.replace_after), now);
        if walk.is_waiting || is_handing_over {
            return;
        }

        let must_make_room = is_leaving && self.is_over_room();
        let is_safe = has_publisher_copy || (must_make_room && walk.verified >= REPLICAS_TARGET);
        let are_audits_fresh = now.since(release_at) <= FRESH_FOR;
        if is_safe && are_audits_fresh {
            self.delete(&key, Deletion::Released);
            walk.watch.release_at = None;
            return;
        }

        let retry_at = if is_safe {
            now.after(Duration::from_secs(1))
        } else {
            // All copies try again together, so that each holder gets one audit for them.
            let wait = if is_leaving { self.timing.probe_every } else { self.timing.audit_every };
            self.schedules.of(self.own).tick_after(now, wait)
        };
        walk.watch.release_at = Some(retry_at);
        walk.next_review_at = walk.next_review_at.min(retry_at);
    }
}
