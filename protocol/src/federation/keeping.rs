//! Keeps the records that an agency publishes while the council votes on keeping them.
//!
//! The motion names the head that its mover held. By the time it passes, the records that later
//! ones replaced may exist nowhere. A seat that holds a later head therefore retains it, and
//! proposes a renewal: the same decision with that head. Any other node retains a head from before the
//! decision, and reports it.
//!
//! Invariants: a renewal needs the votes of a revocation, and a node casts its seat's vote only if
//! it received the same records before it knew the decision. A seat gives up its records only for
//! a later head, or because people have rejected the renewal.

use super::charter::Seat;
use super::decision::{Decision, Motion, Vote};
use super::flaw::RuleFlaw;
use super::{Act, Admittance, Federation, Outcome, ProposalError};
use crate::head::Head;
use crate::id::AgencyId;
use crate::key::SecretKey;
use crate::time::Timestamp;

/// The public reason of a renewal. It has both languages, because it is signed once.
pub(crate) const RENEWAL: &str = "Behåll även det som publicerades under omröstningen / \
                      Also keep what was published during the vote";

/// Returns a revocation with another head.
fn with_head(motion: &Motion, head: &Head) -> Decision {
    let mut decision = motion.statement().decision.clone();
    if let Decision::Revoke { last_head, .. } = &mut decision {
        *last_head = Some(head.clone());
    }
    decision
}

fn has_same_records(one: &Head, other: &Head) -> bool {
    one.commitment().digest == other.commitment().digest
}

impl Federation {
    /// Returns the decision that keeps an agency's records, with its head.
    pub(super) fn pinned(&self, agency: &AgencyId) -> Option<(&Motion, &Head)> {
        let Admittance::Pinned(head) = self.admittance(agency) else { return None };
        Some((self.motions.get(&self.member(agency)?.by?)?, head))
    }

    /// Returns the renewals of the decision about an agency, each with its head and outcome.
    fn renewals(&self, agency: AgencyId) -> impl Iterator<Item = (&Motion, &Head, Outcome)> {
        self.motions_about(agency).filter_map(move |motion| {
            let (kept, pin) = self.pinned(&agency)?;
            let decision = &motion.statement().decision;
            let Decision::Revoke { last_head: Some(head), .. } = decision else { return None };
            let renews = head.rank() > pin.rank() && with_head(kept, head) == *decision;
            renews.then_some((motion, head, self.outcome(&motion.id())?))
        })
    }

    /// Returns whether the node of `own` retains a complete catalogue beyond its pinned head.
    pub(crate) fn retains(&self, own: Option<AgencyId>, held: &Head) -> bool {
        let Some((kept, pin)) = self.pinned(&held.agency()) else { return false };
        let has_changed = held.rank() > pin.rank() && !has_same_records(held, pin);
        if !has_changed || self.breaks(RuleFlaw::PinsProposedHead) {
            return false;
        }
        let mut seats = self.charter().into_iter().flat_map(|charter| &charter.statement().seats);
        let seat = seats.find(|seat| Some(seat.agency) == own);

        let is_proposed = self
            .renewals(held.agency())
            .any(|(_, head, outcome)| outcome == Outcome::Open && head.rank() >= held.rank());

        // The seats may have missed what was published before the agency lost its standing.
        let generation = kept.statement().decision.standing_generation();
        let endings = self.motions_about(held.agency()).filter(|motion| {
            motion.admitted().is_none()
                && motion.statement().decision.standing_generation() == generation
                && self.is_in_force(motion)
        });
        let ended_at = endings.map(|motion| self.passed_at(motion)).min();
        let is_earlier = Some(held.commitment().issued_at) < ended_at;
        is_proposed || ((seat.is_some() || is_earlier) && !self.is_declined(seat, held))
    }

    /// Returns whether a catalogue has records that the council neither keeps nor is voting on.
    #[doc(hidden)]
    pub fn is_left_out(&self, held: &Head) -> bool {
        let mut renewals = self.renewals(held.agency());
        self.retains(None, held)
            && !renewals
                .any(|(_, head, outcome)| outcome == Outcome::Open && head.rank() >= held.rank())
    }

    /// Returns whether the council has rejected a renewal with these records, or the seat has
    /// withdrawn its own.
    fn is_declined(&self, seat: Option<&Seat>, held: &Head) -> bool {
        self.renewals(held.agency()).any(|(motion, head, outcome)| {
            let is_own = seat.is_some_and(|it| self.keys_of(it).any(|key| key == motion.mover()));
            has_same_records(head, held)
                && motion.statement().reason == RENEWAL
                && (self.is_voted_down(motion) || (outcome == Outcome::Withdrawn && is_own))
        })
    }

    /// Signs the renewals, and the votes on them, that the seat of `key` owes. `held` returns the
    /// head of a catalogue that its node has in full.
    #[doc(hidden)]
    pub fn sign_due_renewals(
        &self,
        key: &SecretKey,
        held: impl Fn(&AgencyId) -> Option<Head>,
        now: Timestamp,
    ) -> Result<Vec<Act>, ProposalError> {
        let public = key.public();
        let mut acts = Vec::new();
        let Some(seat) = self.charter().and_then(|charter| self.seat_of(charter, &public)) else {
            return Ok(acts);
        };

        for agency in self.members.keys().filter(|agency| **agency != seat.agency) {
            let Some((kept, _)) = self.pinned(agency) else { continue };
            let Some(held) = held(agency).filter(|head| self.retains(Some(seat.agency), head))
            else {
                continue;
            };

            let mut is_proposed = false;
            for (motion, head, outcome) in self.renewals(*agency) {
                // A person's motion may stay open for reasons of its own.
                if outcome != Outcome::Open
                    || motion.statement().reason != RENEWAL
                    || !has_same_records(head, &held)
                {
                    continue;
                }
                is_proposed = true;
                let has_voted =
                    self.has_voted(&public, motion, true) || self.has_voted(&public, motion, false);
                if !has_voted {
                    acts.push(Act::Vote(Vote::sign(key, &self.id, motion.id(), true, now)));
                }
            }

            if !is_proposed && !self.is_declined(Some(seat), &held) {
                let renewal = self.propose(key, with_head(kept, &held), RENEWAL.to_owned(), now)?;
                acts.push(Act::Motion(renewal));
            }
        }
        Ok(acts)
    }
}
