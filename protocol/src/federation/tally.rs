//! Vote tallies: the votes for and against each motion, and whether it has passed.

use std::collections::BTreeMap;

use super::charter::{Charter, Seat};
use super::decision::{Decision, Motion, Vote};
use super::flaw::{Flaw, RuleFlaw};
use super::{AGAINST, FOR, Federation, Standing, founding_subject, proposed_charter};
use crate::id::MotionId;
use crate::key::PublicKey;
use crate::time::Timestamp;

/// The status of a motion.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Progress {
    /// It is waiting for votes.
    Open,
    /// It has the votes it needs, and is in force.
    Passed,
    /// It has closed without an effect.
    Refused,
}

/// A motion and the votes on it.
#[derive(Debug, Clone)]
pub struct MotionState<'a> {
    /// The motion.
    pub motion: &'a Motion,
    /// The charter whose council decides.
    pub council: &'a Charter,
    /// The motion's status.
    pub progress: Progress,
    /// The number of seats that must be in favour.
    pub needed: usize,
    /// For an amendment, the number of seats of the next council that must be in favour.
    pub needed_of_next: Option<usize>,
    /// The seats in favour, with the times of their votes.
    pub seats_for: Vec<(&'a Seat, Timestamp)>,
    /// The seats of the next council in favour.
    pub next_for: Vec<(&'a Seat, Timestamp)>,
    /// The seats against.
    pub seats_against: Vec<(&'a Seat, Timestamp)>,
    /// While the motion is open, the seats that have not voted, in each council whose approval is
    /// missing.
    pub awaited: Vec<&'a Seat>,
}

impl Federation {
    /// Returns whether a motion has all the votes it needs, and has not lapsed.
    pub(super) fn has_passed(&self, motion: &Motion) -> bool {
        self.council_of(motion).is_some_and(|council| {
            self.is_approved_by(motion, council)
                && match proposed_charter(motion) {
                    Some(next) => self.is_approved_by_next(motion, next),
                    None => !self.has_lapsed(motion, council),
                }
        })
    }

    /// Returns the number of seats of `council` that a motion needs. Under the lasting rules, a
    /// decision that could silence a member or undo a revocation needs as many as a revocation.
    fn needed(&self, motion: &Motion, council: &Charter) -> usize {
        let decision = &motion.statement().decision;
        let terms = council.statement();
        let is_grave = match decision {
            // A readmission undoes an expulsion or replaces a member's card.
            Decision::Admit { card, generation } => {
                *generation > 1 || self.founders().iter().any(|founder| founder.id() == card.id())
            }
            // Nodes cannot agree on a member's current use, so any possible reduction counts.
            Decision::Quota { serial, records_max, .. } => {
                *serial > 1 || *records_max < terms.records_max
            }
            Decision::Suspend { .. } | Decision::Revoke { .. } | Decision::Amend(_) => false,
        };

        let raises_grave_thresholds =
            self.has_lasting_rules(council) && !self.breaks(RuleFlaw::WeakThreshold);
        let usual_threshold = decision.threshold(council);
        if is_grave && raises_grave_thresholds {
            usual_threshold.max(terms.thresholds.revoke.into())
        } else {
            usual_threshold
        }
    }

    /// Returns whether too few seats are left to pass a motion.
    pub(super) fn is_voted_down(&self, motion: &Motion) -> bool {
        self.council_of(motion).into_iter().chain(proposed_charter(motion)).any(|council| {
            let against = self.seats_voting(motion, council, AGAINST).len();
            council.statement().seats.len() - against < self.needed(motion, council)
        })
    }

    /// Returns whether a motion would still fail if the dishonest seats among its opponents changed
    /// their votes.
    pub(super) fn cannot_pass(&self, motion: &Motion) -> bool {
        self.council_of(motion).into_iter().chain(proposed_charter(motion)).any(|council| {
            let doubted =
                if self.breaks(RuleFlaw::TrustsOpponents) { 0 } else { council.dishonest_max() };
            let against = self.seats_voting(motion, council, AGAINST).len().saturating_sub(doubted);
            council.statement().seats.len() - against < self.needed(motion, council)
        })
    }

    /// Returns the time that the deciding vote on a passed motion states.
    pub(super) fn passed_at(&self, motion: &Motion) -> Timestamp {
        let deciding = self.council_of(motion).and_then(|council| {
            let mut votes = self.seats_voting(motion, council, FOR);
            votes.sort_by_key(|(_, at)| *at);
            votes.get(self.needed(motion, council) - 1).map(|(_, at)| *at)
        });
        deciding.unwrap_or_default().max(motion.statement().issued_at)
    }

    pub(super) fn council_of(&self, motion: &Motion) -> Option<&Charter> {
        self.chain.iter().find(|charter| charter.id() == motion.statement().charter)
    }

    /// Returns whether enough seats of `council` are in favour of a motion.
    pub(super) fn is_approved_by(&self, motion: &Motion, council: &Charter) -> bool {
        let needed = self.needed(motion, council);
        let needed = needed - usize::from(self.has(Flaw::OneFewer) && needed > 1);
        self.seats_for(motion, council) >= needed
    }

    /// Returns whether the council of `next` has approved the motion that proposes it.
    pub(super) fn is_approved_by_next(&self, motion: &Motion, next: &Charter) -> bool {
        self.has(Flaw::OldCouncilAlone) || self.is_approved_by(motion, next)
    }

    fn seats_for(&self, motion: &Motion, council: &Charter) -> usize {
        if self.has(Flaw::CountAnyone) {
            return self.votes.get(&motion.id()).map_or(0, BTreeMap::len) + 1;
        }
        council.statement().seats.iter().filter(|seat| self.is_for(motion, seat)).count()
    }

    pub(super) fn is_for(&self, motion: &Motion, seat: &Seat) -> bool {
        self.voted_at(motion, seat, FOR).is_some()
            || (self.has(Flaw::CountAgainst) && self.voted_at(motion, seat, AGAINST).is_some())
    }

    fn voted_at(&self, motion: &Motion, seat: &Seat, is_for: bool) -> Option<Timestamp> {
        self.keys_of(seat).find_map(|key| self.signed_at(motion, key, is_for))
    }

    /// Returns when a key voted for or against a motion. The motion is its mover's vote in favour.
    #[doc(hidden)]
    pub fn signed_at(&self, motion: &Motion, key: &PublicKey, is_for: bool) -> Option<Timestamp> {
        if is_for && motion.mover() == key {
            return Some(motion.statement().issued_at);
        }
        self.votes.get(&motion.id())?.get(&(*key.as_bytes(), is_for)).map(Vote::issued_at)
    }

    /// Returns all known motions, ordered by their stated time.
    pub fn motions(&self) -> Vec<MotionState<'_>> {
        let mut motions: Vec<&Motion> = self.motions.values().collect();
        motions.sort_by_key(|motion| (motion.statement().issued_at, motion.id()));
        motions.into_iter().filter_map(|motion| self.state(motion)).collect()
    }

    /// Returns the tally of one motion.
    pub fn motion(&self, id: &MotionId) -> Option<MotionState<'_>> {
        self.motions.get(id).and_then(|motion| self.state(motion))
    }

    /// Returns the votes that founded the federation, each with its seat.
    pub fn founding_votes(&self) -> Vec<(&Seat, &Vote)> {
        let Some(first) = &self.first else { return Vec::new() };
        let votes =
            self.votes.get(&founding_subject(first)).into_iter().flat_map(|votes| votes.values());
        votes.filter_map(|vote| Some((first.seat(vote.voter())?, vote))).collect()
    }

    /// Returns the first charter, even if it still lacks votes.
    pub fn first_charter(&self) -> Option<&Charter> {
        self.first.as_ref()
    }

    fn state<'a>(&'a self, motion: &'a Motion) -> Option<MotionState<'a>> {
        let council = self.council_of(motion)?;
        let next = proposed_charter(motion);
        let decision = &motion.statement().decision;
        let needed = self.needed(motion, council);
        let seats_for = self.seats_voting(motion, council, FOR);
        let seats_against = self.seats_voting(motion, council, AGAINST);
        let (_, progress) = *self.outcomes.get(&motion.id())?;
        let awaited = match progress {
            Progress::Open => self.awaited(motion, core::iter::once(council).chain(next)),
            Progress::Passed | Progress::Refused => Vec::new(),
        };

        Some(MotionState {
            motion,
            council,
            progress,
            needed,
            needed_of_next: next.map(|next| decision.threshold(next)),
            seats_for,
            next_for: next.map_or_else(Vec::new, |next| self.seats_voting(motion, next, FOR)),
            seats_against,
            awaited,
        })
    }

    /// Returns the seats that have not voted on a motion, in the councils that have not yet
    /// approved it. Agencies that have resigned are left out.
    fn awaited<'a>(
        &'a self,
        motion: &'a Motion,
        councils: impl Iterator<Item = &'a Charter>,
    ) -> Vec<&'a Seat> {
        let mut awaited: Vec<&Seat> = Vec::new();
        for council in councils.filter(|council| !self.is_approved_by(motion, council)) {
            let mut voted = self.seats_voting(motion, council, FOR);
            voted.extend(self.seats_voting(motion, council, AGAINST));
            let is_awaited = |seat: &&Seat| {
                let has_voted = voted.iter().any(|(voter, _)| voter.agency == seat.agency);
                let member = self.member(&seat.agency);
                let has_left = member.is_some_and(|member| member.standing == Standing::Resigned);
                !has_voted && !has_left && awaited.iter().all(|other| other.agency != seat.agency)
            };
            let silent: Vec<&Seat> = council.statement().seats.iter().filter(is_awaited).collect();
            awaited.extend(silent);
        }
        awaited
    }

    /// Returns the seats of a council that are in favour of a motion, or else those that have only
    /// voted against it.
    fn seats_voting<'a>(
        &'a self,
        motion: &'a Motion,
        council: &'a Charter,
        in_favour: bool,
    ) -> Vec<(&'a Seat, Timestamp)> {
        let vote_time = |seat: &Seat| {
            let voted_for_at = self.voted_at(motion, seat, FOR);
            if in_favour {
                return voted_for_at;
            }
            // A seat that has voted both ways counts as in favour.
            if voted_for_at.is_some() { None } else { self.voted_at(motion, seat, AGAINST) }
        };
        council.statement().seats.iter().filter_map(|seat| Some((seat, vote_time(seat)?))).collect()
    }
}
