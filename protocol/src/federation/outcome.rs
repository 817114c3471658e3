//! The outcome of each motion, and the limits on the motions that have not passed.
//!
//! Invariants: an outcome follows from signed acts alone, and describes the motion's effect. It
//! never changes who is a member. An honest seat votes only on open motions, but votes that were
//! cast before a motion closed still count, so a withdrawal that crosses the deciding vote fails.

use core::cmp::Reverse;
use core::time::Duration;
use std::collections::BTreeMap;

use super::act::AnyAct;
use super::decision::{Decision, Motion};
use super::flaw::RuleFlaw;
use super::prevailing::compare_effect;
use super::{AGAINST, Federation, Progress, proposed_charter};
use crate::id::{AgencyId, MotionId};
use crate::key::PublicKey;
use crate::limits::{ADMISSIONS_PER_SEAT_MAX, FAILED_MOTION_BYTES_MAX, MOTIONS_PER_SEAT_MAX};
use crate::time::Timestamp;

/// The effect of a motion.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Outcome {
    /// It is waiting for votes.
    Open,
    /// It has taken effect.
    Passed,
    /// Too many seats have voted against it.
    Rejected,
    /// Another decision about the same agency, or another amendment, prevails.
    Superseded,
    /// Its mover has voted against it.
    Withdrawn,
    /// Its council was replaced before it passed.
    Expired,
}

impl Outcome {
    /// Returns its name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Open => "open",
            Self::Passed => "passed",
            Self::Rejected => "rejected",
            Self::Superseded => "superseded",
            Self::Withdrawn => "withdrawn",
            Self::Expired => "expired",
        }
    }
}

/// The outcome of each motion, with the nearest of the three released states.
pub(super) type Outcomes = BTreeMap<MotionId, (Outcome, Progress)>;

/// Returns the motions that share a limit with this one, and that limit.
fn allowance(motion: &Motion) -> ([u8; 32], usize) {
    let is_admission = motion.admitted().is_some();
    (
        *motion.mover().as_bytes(),
        if is_admission { ADMISSIONS_PER_SEAT_MAX } else { MOTIONS_PER_SEAT_MAX },
    )
}

impl Federation {
    /// Returns the outcome of a known motion.
    #[doc(hidden)]
    pub fn outcome(&self, motion: &MotionId) -> Option<Outcome> {
        self.outcomes.get(motion).map(|(outcome, _)| *outcome)
    }

    pub(super) fn compute_outcomes(&self) -> Outcomes {
        // The motions in force are grouped by agency. Amendments concern none.
        let mut in_force_by_agency: BTreeMap<Option<AgencyId>, Vec<&Motion>> = BTreeMap::new();
        for motion in self.motions.values().filter(|motion| self.is_in_force(motion)) {
            in_force_by_agency
                .entry(motion.statement().decision.agency())
                .or_default()
                .push(motion);
        }

        let mut outcomes = Outcomes::new();
        for (id, motion) in &self.motions {
            let about_same_agency = in_force_by_agency.get(&motion.statement().decision.agency());
            outcomes
                .insert(*id, self.judge(motion, about_same_agency.map_or_default(Vec::as_slice)));
        }
        outcomes
    }

    /// Returns a motion's outcome, given the motions in force about the same agency.
    fn judge(&self, motion: &Motion, in_force: &[&Motion]) -> (Outcome, Progress) {
        if self.is_in_force(motion) || self.amendments.contains(&motion.id()) {
            return self.judge_passed(motion, in_force);
        }
        let outcome = self.judge_unpassed(motion, in_force);
        (outcome, if outcome == Outcome::Open { Progress::Open } else { Progress::Refused })
    }

    fn judge_passed(&self, motion: &Motion, in_force: &[&Motion]) -> (Outcome, Progress) {
        if self.breaks(RuleFlaw::ShowsVoteCount) {
            return (Outcome::Passed, Progress::Passed);
        }

        let overriding = in_force.iter().filter(|other| compare_effect(other, motion).is_gt());
        let first_overriding_at = overriding.map(|other| other.statement().issued_at).min();
        match first_overriding_at {
            None => (Outcome::Passed, Progress::Passed),
            // It lost to a concurrent motion, and may never have had an effect.
            Some(proposed_at) if proposed_at < self.passed_at(motion) => {
                (Outcome::Superseded, Progress::Refused)
            }
            Some(_) => (Outcome::Superseded, Progress::Passed),
        }
    }

    fn judge_unpassed(&self, motion: &Motion, in_force: &[&Motion]) -> Outcome {
        let is_opposed_by_mover = self.signed_at(motion, motion.mover(), AGAINST).is_some();
        let is_council_replaced =
            self.charter().is_some_and(|charter| charter.id() != motion.statement().charter)
                && !self.breaks(RuleFlaw::NeverExpires);
        let is_outdated_amendment = is_council_replaced && proposed_charter(motion).is_some();

        if is_opposed_by_mover && !self.breaks(RuleFlaw::IgnoresWithdrawals) {
            Outcome::Withdrawn
        } else if self.is_voted_down(motion) {
            Outcome::Rejected
        } else if is_outdated_amendment
            || in_force.iter().any(|other| self.settles(other, motion, in_force))
        {
            Outcome::Superseded
        } else if is_council_replaced {
            Outcome::Expired
        } else {
            Outcome::Open
        }
    }

    /// Returns whether the decision `passed`, which is among those in force, makes a motion pointless.
    fn settles(&self, passed: &Motion, motion: &Motion, in_force: &[&Motion]) -> bool {
        let order = compare_effect(passed, motion);
        // A motion may repeat a decision that has been superseded, as when an agency takes its name back.
        let still_prevails = || in_force.iter().all(|rival| compare_effect(rival, passed).is_le());
        if order.is_gt() || (order.is_eq() && still_prevails()) {
            return true;
        }

        // A card that was proposed before its agency was expelled must not readmit it.
        let is_expulsion = matches!(
            passed.statement().decision,
            Decision::Suspend { .. } | Decision::Revoke { .. }
        );
        is_expulsion
            && motion.admitted().is_some()
            && self.passed_at(passed) > motion.statement().issued_at
    }

    /// Returns the time to state in a new motion about an agency: `now`, or just after the last
    /// decision about it, whose voters' clocks may be ahead.
    #[doc(hidden)]
    pub fn motion_time(&self, agency: Option<AgencyId>, now: Timestamp) -> Timestamp {
        let about = self.motions.values().filter(|it| it.statement().decision.agency() == agency);
        let times = about.filter(|it| self.is_in_force(it)).map(|it| self.passed_at(it));
        times.map(|at| at.after(Duration::from_millis(1))).fold(now, Timestamp::max)
    }

    /// Returns an amendment other than `meant` that a key's seat supports, and that can still get
    /// its votes. A withdrawn or rejected one can, until enough seats have voted against it.
    #[doc(hidden)]
    pub fn competing_amendment(
        &self,
        key: &PublicKey,
        meant: Option<MotionId>,
    ) -> Option<MotionId> {
        if self.breaks(RuleFlaw::IgnoresCompetitors) {
            return None;
        }

        let council = self.charter()?;
        let competes = |motion: &&Motion| {
            let Some(next) = proposed_charter(motion) else { return false };
            if motion.statement().charter != council.id() || Some(motion.id()) == meant {
                return false;
            }
            let own_seat = self.seat_of(council, key).or_else(|| self.seat_of(next, key));
            let is_supported = own_seat.is_some_and(|seat| self.is_for(motion, seat));
            is_supported && !self.cannot_pass(motion)
        };
        self.motions.values().find(competes).map(Motion::id)
    }

    /// Drops the new open motions beyond their mover's limit, and its oldest failed ones.
    pub(super) fn drop_surplus_motions(&mut self, new_acts: &[AnyAct]) {
        let surplus = [self.surplus_open_motions(new_acts), self.surplus_failed_motions()].concat();
        for id in &surplus {
            self.motions.remove(id);
            self.votes.remove(id);
            self.outcomes.remove(id);
        }
    }

    fn counts_as_open(&self, motion: &Motion) -> bool {
        self.outcome(&motion.id()) == Some(Outcome::Open)
            || (self.breaks(RuleFlaw::CountsClosed) && !self.has_passed(motion))
    }

    /// Returns the new open motions beyond their mover's limit.
    fn surplus_open_motions(&self, new_acts: &[AnyAct]) -> Vec<MotionId> {
        let mut open_counts: BTreeMap<_, usize> = BTreeMap::new();
        for motion in self.motions.values().filter(|motion| self.counts_as_open(motion)) {
            *open_counts.entry(allowance(motion)).or_default() += 1;
        }

        let mut surplus = Vec::new();
        // The last to arrive are dropped first.
        for motion in new_acts.iter().rev().filter_map(AnyAct::as_motion) {
            let Some(open_count) = open_counts.get_mut(&allowance(motion)) else { continue };
            let (_mover, open_max) = allowance(motion);
            if *open_count > open_max && self.counts_as_open(motion) {
                *open_count -= 1;
                surplus.push(motion.id());
            }
        }
        surplus
    }

    /// Returns each mover's oldest failed motions, beyond a limit in bytes.
    fn surplus_failed_motions(&self) -> Vec<MotionId> {
        let mut failed: Vec<&Motion> = self.motions.values().collect();
        failed.retain(|motion| !self.counts_as_open(motion) && !self.has_passed(motion));
        failed.sort_by_key(|motion| Reverse(motion.statement().issued_at));

        let mut surplus = Vec::new();
        let mut bytes_by_mover: BTreeMap<_, usize> = BTreeMap::new();
        for motion in failed {
            let mover_bytes = bytes_by_mover.entry(motion.mover().as_bytes()).or_default();
            *mover_bytes += motion.bytes().len();
            if *mover_bytes > FAILED_MOTION_BYTES_MAX {
                surplus.push(motion.id());
            }
        }
        surplus
    }
}
