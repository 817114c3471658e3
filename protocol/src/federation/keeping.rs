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
use super::{Act, Admittance, FOR, Federation, Outcome, ProposalError};
use crate::head::Head;
use crate::id::AgencyId;
use crate::key::SecretKey;
use crate::time::Timestamp;

/// The public reason of a renewal. It has both languages, because it is signed once.
pub(crate) const RENEWAL: &str = "Behåll även det som publicerades under omröstningen / \
                      Also keep what was published during the vote";

/// Returns a revocation with another head.
fn decision_with_head(motion: &Motion, head: &Head) -> Decision {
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
            let renews = head.rank() > pin.rank() && decision_with_head(kept, head) == *decision;
            renews.then_some((motion, head, self.outcome(&motion.id())?))
        })
    }

    /// Returns whether the node of `own` retains a complete catalogue beyond its pinned head.
    pub(crate) fn retains(&self, own_agency: Option<AgencyId>, held: &Head) -> bool {
        let Some((revocation, pin)) = self.pinned(&held.agency()) else { return false };
        let is_beyond_pin = held.rank() > pin.rank() && !has_same_records(held, pin);
        if !is_beyond_pin || self.breaks(RuleFlaw::PinsProposedHead) {
            return false;
        }

        let has_open_renewal = self
            .renewals(held.agency())
            .any(|(_, head, outcome)| outcome == Outcome::Open && head.rank() >= held.rank());
        if has_open_renewal {
            return true;
        }

        // A seat retains the records in order to propose them. Any node retains what was published
        // before the agency lost its standing, which the seats may have missed.
        let mut seats = self.charter().into_iter().flat_map(|charter| &charter.statement().seats);
        let own_seat = seats.find(|seat| Some(seat.agency) == own_agency);
        let ended_at = self.standing_ended_at(held.agency(), revocation);
        let predates_ending =
            ended_at.is_some_and(|ended_at| held.commitment().issued_at < ended_at);
        (own_seat.is_some() || predates_ending) && !self.is_declined(own_seat, held)
    }

    /// Returns when the first suspension or revocation of the same generation as `revocation` passed.
    fn standing_ended_at(&self, agency: AgencyId, revocation: &Motion) -> Option<Timestamp> {
        let generation = revocation.statement().decision.standing_generation();
        let endings = self.motions_about(agency).filter(|motion| {
            let is_same_generation =
                motion.statement().decision.standing_generation() == generation;
            motion.admitted().is_none() && is_same_generation && self.is_in_force(motion)
        });
        endings.map(|motion| self.passed_at(motion)).min()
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
            let Some((revocation, _)) = self.pinned(agency) else { continue };
            let Some(head) = held(agency) else { continue };
            if !self.retains(Some(seat.agency), &head) {
                continue;
            }

            let open_renewals = self.open_renewals_of(*agency, &head);
            for motion in &open_renewals {
                if !self.has_voted_either_way(&public, motion) {
                    acts.push(Act::Vote(Vote::sign(key, &self.id, motion.id(), FOR, now)));
                }
            }
            if open_renewals.is_empty() && !self.is_declined(Some(seat), &head) {
                let decision = decision_with_head(revocation, &head);
                acts.push(Act::Motion(self.propose(key, decision, RENEWAL.to_owned(), now)?));
            }
        }
        Ok(acts)
    }

    /// Returns the open, automatic renewals that would keep the records of `held`. A person's motion
    /// may stay open for reasons of its own.
    fn open_renewals_of(&self, agency: AgencyId, held: &Head) -> Vec<&Motion> {
        let matching = self.renewals(agency).filter(|(motion, head, outcome)| {
            let is_automatic = motion.statement().reason == RENEWAL;
            *outcome == Outcome::Open && is_automatic && has_same_records(head, held)
        });
        matching.map(|(motion, ..)| motion).collect()
    }
}
