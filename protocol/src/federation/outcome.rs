//! The outcome of each motion, and the limits on the motions that have not passed.
//!
//! Invariants: an outcome follows from signed acts alone, and describes the motion's effect. It
//! never changes who is a member. An honest seat votes only on open motions, but votes that were
//! cast before a motion closed still count, so a withdrawal that crosses the deciding vote fails.

use core::cmp::Reverse;
use core::time::Duration;
use std::collections::{BTreeMap, BTreeSet};

use super::act::AnyAct;
use super::decision::{Decision, Motion};
use super::flaw::RuleFlaw;
use super::prevailing::outranks;
use super::{Act, Federation, Progress, proposed};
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
        let mut decided: BTreeMap<Option<AgencyId>, Vec<&Motion>> = BTreeMap::new();
        for motion in self.motions.values().filter(|motion| self.is_in_force(motion)) {
            decided.entry(motion.statement().decision.agency()).or_default().push(motion);
        }

        let judge = |motion: &Motion| {
            let others = decided.get(&motion.statement().decision.agency());
            let others = others.map_or(&[][..], Vec::as_slice);
            if self.is_in_force(motion) || self.amendments.contains(&motion.id()) {
                return self.judge_passed(motion, others);
            }
            let outcome = self.judge_unpassed(motion, others);
            (outcome, if outcome == Outcome::Open { Progress::Open } else { Progress::Refused })
        };
        self.motions.iter().map(|(id, motion)| (*id, judge(motion))).collect()
    }

    fn judge_passed(&self, motion: &Motion, others: &[&Motion]) -> (Outcome, Progress) {
        if self.breaks(RuleFlaw::ShowsVoteCount) {
            return (Outcome::Passed, Progress::Passed);
        }

        let winners = others.iter().filter(|other| outranks(other, motion).is_gt());
        let first = winners.map(|other| other.statement().issued_at).min();
        match first {
            None => (Outcome::Passed, Progress::Passed),
            // It lost to a concurrent motion, and may never have had an effect.
            Some(moved) if moved < self.passed_at(motion) => {
                (Outcome::Superseded, Progress::Refused)
            }
            Some(_) => (Outcome::Superseded, Progress::Passed),
        }
    }

    fn judge_unpassed(&self, motion: &Motion, others: &[&Motion]) -> Outcome {
        let statement = motion.statement();
        let is_stale = self.charter().is_some_and(|charter| charter.id() != statement.charter)
            && !self.breaks(RuleFlaw::NeverExpires);

        // A card that was proposed before its agency was expelled must not readmit it.
        let is_overtaken = |other: &Motion| {
            motion.admitted().is_some()
                && matches!(
                    other.statement().decision,
                    Decision::Suspend { .. } | Decision::Revoke { .. }
                )
                && self.passed_at(other) > statement.issued_at
        };

        // A motion may repeat a decision that has been superseded, as when an agency takes its name back.
        let prevails = |other: &Motion| others.iter().all(|rival| outranks(rival, other).is_le());
        let is_settled = |other: &&Motion| {
            let rank = outranks(other, motion);
            rank.is_gt() || (rank.is_eq() && prevails(other)) || is_overtaken(other)
        };

        let is_opposed_by_mover = self.signed_at(motion, motion.mover(), false).is_some();
        if is_opposed_by_mover && !self.breaks(RuleFlaw::IgnoresWithdrawals) {
            Outcome::Withdrawn
        } else if self.is_voted_down(motion) {
            Outcome::Rejected
        } else if others.iter().any(is_settled) || (is_stale && proposed(motion).is_some()) {
            Outcome::Superseded
        } else if is_stale {
            Outcome::Expired
        } else {
            Outcome::Open
        }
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
            let Some(next) = proposed(motion) else { return false };
            let seat = self.seat_of(council, key).or_else(|| self.seat_of(next, key));
            motion.statement().charter == council.id()
                && Some(motion.id()) != meant
                && seat.is_some_and(|seat| self.is_for(motion, seat))
                && !self.cannot_pass(motion)
        };
        self.motions.values().find(competes).map(Motion::id)
    }

    /// Drops the new open motions beyond their mover's limit, and its oldest failed ones.
    pub(super) fn drop_surplus(&mut self, new: &[AnyAct]) {
        let is_open = |motion: &Motion| {
            self.outcome(&motion.id()) == Some(Outcome::Open)
                || (self.breaks(RuleFlaw::CountsClosed) && !self.has_passed(motion))
        };

        let mut open: BTreeMap<_, usize> = BTreeMap::new();
        for motion in self.motions.values().filter(|motion| is_open(motion)) {
            *open.entry(allowance(motion)).or_default() += 1;
        }

        let mut dropped = BTreeSet::new();
        // The last to arrive are dropped first.
        for act in new.iter().rev() {
            let (AnyAct::Plain(Act::Motion(motion)) | AnyAct::ByRecoveredKey(Act::Motion(motion))) =
                act
            else {
                continue;
            };
            let Some(count) = open.get_mut(&allowance(motion)) else { continue };
            let (_, open_max) = allowance(motion);
            if *count > open_max && is_open(motion) {
                *count -= 1;
                dropped.insert(motion.id());
            }
        }

        // Each mover's newest failed motions are kept, up to a limit in bytes.
        let mut failed: Vec<&Motion> = self.motions.values().collect();
        failed.retain(|motion| !is_open(motion) && !self.has_passed(motion));
        failed.sort_by_key(|motion| Reverse(motion.statement().issued_at));
        let mut bytes_by_mover: BTreeMap<_, usize> = BTreeMap::new();
        for motion in failed {
            let bytes = bytes_by_mover.entry(motion.mover().as_bytes()).or_default();
            *bytes += motion.bytes().len();
            if *bytes > FAILED_MOTION_BYTES_MAX {
                dropped.insert(motion.id());
            }
        }

        for id in &dropped {
            self.motions.remove(id);
            self.votes.remove(id);
            self.outcomes.remove(id);
        }
    }
}
