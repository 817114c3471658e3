//! The rules for which motions an honest seat supports. The node and the simulator share them.
//!
//! A vote counts whenever it arrives, so a seat cannot rely on a motion having closed. It relies on
//! its own signatures instead: any two majorities have a seat in common.
//!
//! Invariants: a seat never supports two motions of which the older would reverse the newer, or two
//! amendments of one charter that can both pass.

use super::card::Card;
use super::charter::CharterStatement;
use super::decision::{Decision, Motion};
use super::flaw::RuleFlaw;
use super::keeping::RENEWAL;
use super::prevailing::compare_effect;
use super::{AGAINST, FOR, Federation, Outcome, Standing, proposed_charter};
use crate::id::{AgencyId, MotionId};
use crate::key::PublicKey;

/// Why a seat must not vote for a motion.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Objection {
    /// The motion is no longer open.
    Closed(Outcome),
    /// The seat supports this other amendment, which can still pass.
    Competing(MotionId),
    /// The seat has voted against the amendment, and other seats may have relied on that.
    Opposed,
    /// If the motion and this other one both passed, the older would reverse the newer.
    OutOfOrder(MotionId),
    /// It would change an agency's details, and also readmit it or reset its quota.
    TwoDecisions,
}

impl Federation {
    /// Returns the motions that wait for votes.
    #[doc(hidden)]
    pub fn open_motions(&self) -> impl Iterator<Item = &Motion> {
        self.motions.values().filter(|motion| self.outcome(&motion.id()) == Some(Outcome::Open))
    }

    /// Returns why the seat of `key` must not vote for a motion, if there is a reason.
    #[doc(hidden)]
    pub fn objection(&self, key: &PublicKey, motion: &Motion) -> Option<Objection> {
        if let Some(outcome) =
            self.outcome(&motion.id()).filter(|outcome| *outcome != Outcome::Open)
        {
            return Some(Objection::Closed(outcome));
        }

        // Only an amendment concerns no agency.
        let Some(agency) = motion.statement().decision.agency() else {
            if let Some(competing) = self.competing_amendment(key, Some(motion.id())) {
                return Some(Objection::Competing(competing));
            }
            return self.has_voted(key, motion, AGAINST).then_some(Objection::Opposed);
        };

        if self.does_more_than_rename(motion) && !self.breaks(RuleFlaw::CardPardons) {
            return Some(Objection::TwoDecisions);
        }
        if self.breaks(RuleFlaw::IgnoresRivals) {
            return None;
        }

        // An older decision must never take away the effect of a newer one that this seat stands by.
        let mut binding = self.motions_about(agency).filter(|other| self.is_bound_by(key, other));
        let conflicting =
            binding.find(|other| self.reverses(other, motion) || self.reverses(motion, other))?;
        Some(Objection::OutOfOrder(conflicting.id()))
    }

    /// Returns the open motion for the same decision that the seat of `key` can vote for. Of
    /// several, all seats choose the same.
    #[doc(hidden)]
    pub fn equal_motion(&self, key: &PublicKey, decision: &Decision) -> Option<&Motion> {
        let equal = self
            .motions
            .values()
            .filter(|it| self.have_same_intent(&it.statement().decision, decision));
        equal.filter(|it| self.objection(key, it).is_none()).max_by_key(|it| it.id())
    }

    /// Returns the motions about an agency. Late votes can pass even those that have closed.
    pub(super) fn motions_about(&self, agency: AgencyId) -> impl Iterator<Item = &Motion> {
        self.motions
            .values()
            .filter(move |motion| motion.statement().decision.agency() == Some(agency))
    }

    /// Returns whether a motion is in force, or has the support of the seat of `key`.
    pub(super) fn is_bound_by(&self, key: &PublicKey, motion: &Motion) -> bool {
        self.has_voted(key, motion, FOR) || self.is_in_force(motion)
    }

    /// Returns whether the agency of `key` has cast this vote, with any key that it has had.
    pub(super) fn has_voted(&self, key: &PublicKey, motion: &Motion, is_for: bool) -> bool {
        let mut councils = self.chain.iter().rev().chain(proposed_charter(motion));
        let own = councils.find_map(|council| self.seat_of(council, key)).map(|seat| seat.agency);
        (self.council_of(motion).into_iter().chain(proposed_charter(motion)))
            .flat_map(|council| &council.statement().seats)
            .filter(|seat| Some(seat.agency) == own)
            .flat_map(|seat| self.keys_of(seat))
            .any(|key| self.signed_at(motion, key, is_for).is_some())
    }

    pub(super) fn has_voted_either_way(&self, key: &PublicKey, motion: &Motion) -> bool {
        self.has_voted(key, motion, FOR) || self.has_voted(key, motion, AGAINST)
    }

    /// Returns whether `old` was proposed before `new`, and would take its effect away.
    fn reverses(&self, old: &Motion, new: &Motion) -> bool {
        use Decision::{Admit, Quota, Revoke, Suspend};
        // A renewal repeats a decision, and is no newer than that.
        if old.statement().issued_at >= new.statement().issued_at
            || new.statement().reason == RENEWAL
        {
            return false;
        }
        match (&old.statement().decision, &new.statement().decision) {
            (old_decision, new_decision) if self.have_same_intent(old_decision, new_decision) => {
                false
            }
            // A revocation goes further than a suspension. A readmission begins a new membership,
            // with its own card and quota.
            (Revoke { .. }, Suspend { .. }) | (Admit { .. }, Quota { .. }) => false,
            (Admit { generation, .. }, Admit { generation: new_generation, .. })
                if generation != new_generation =>
            {
                false
            }
            (
                Suspend { generation, .. } | Revoke { generation, .. },
                Admit { generation: new_generation, .. },
            ) => generation >= new_generation && !self.is_new_card(new),
            _ => compare_effect(old, new).is_gt(),
        }
    }

    /// Returns the cards with which an agency founded the federation or was admitted.
    #[doc(hidden)]
    pub fn admitted_cards(&self, agency: AgencyId) -> impl Iterator<Item = &Card> {
        let admitted = self
            .motions_about(agency)
            .filter(|it| self.is_in_force(it))
            .filter_map(Motion::admitted);
        self.founders().iter().filter(move |it| it.id() == agency).chain(admitted)
    }

    /// Returns whether a motion changes an agency's details and also its standing or quota, as a
    /// new card does that a seat of release 0.3.0 proposes.
    fn does_more_than_rename(&self, motion: &Motion) -> bool {
        let Decision::Admit { card, generation } = &motion.statement().decision else {
            return false;
        };
        let Some(member) = self.member(&card.id()) else { return false };
        let begins_generation = *generation > member.generation;
        let changes_details = !member.card.has_same_entry(card);

        // A new generation lifts sanctions and resets the quota.
        let default_quota = self.charter().map(|charter| charter.statement().records_max);
        let has_something_to_reset = match member.standing {
            Standing::Member => Some(member.records_max) != default_quota,
            Standing::Suspended | Standing::Revoked { .. } => true,
            Standing::Resigned => false,
        };
        begins_generation && changes_details && has_something_to_reset
    }

    /// Returns whether a motion only replaces the card of an agency that is already admitted.
    #[doc(hidden)]
    pub fn is_new_card(&self, motion: &Motion) -> bool {
        let Decision::Admit { card, generation } = &motion.statement().decision else {
            return false;
        };
        let is_earlier_admission = |other: &Motion| {
            let has_other_details =
                other.admitted().is_some_and(|other_card| !other_card.has_same_details(card));
            let is_same_generation =
                other.statement().decision.standing_generation() == Some(*generation);
            let is_earlier = other.statement().issued_at < motion.statement().issued_at;
            has_other_details && is_same_generation && is_earlier && self.is_in_force(other)
        };
        // Generation 0 is that of the founders, whose first cards are in the charter.
        *generation == 0 || self.motions_about(card.id()).any(is_earlier_admission)
    }

    /// Returns whether two seats that propose these decisions want the same thing.
    fn have_same_intent(&self, one: &Decision, other: &Decision) -> bool {
        use Decision::{Admit, Amend, Quota, Revoke};
        if one.agency() != other.agency()
            || one.standing_generation() != other.standing_generation()
        {
            return false;
        }
        match (one, other) {
            (Admit { card, .. }, Admit { card: other_card, .. }) => {
                card.has_same_details(other_card)
            }
            // The head is brought up to date once the records are kept.
            (
                Revoke { agency, disposition, successor, .. },
                Revoke { disposition: other_disposition, successor: other_successor, .. },
            ) if self.pinned(agency).is_none() => {
                disposition == other_disposition && successor == other_successor
            }
            (
                Quota { generation, records_max, .. },
                Quota { generation: other_generation, records_max: other_max, .. },
            ) => generation == other_generation && records_max == other_max,
            (Amend(ours), Amend(theirs)) => {
                self.has_lasting_rules(ours) == self.has_lasting_rules(theirs)
                    && chosen_terms(ours.statement()) == chosen_terms(theirs.statement())
            }
            _ => one == other,
        }
    }
}

/// Returns the parts of a charter that its proposer chooses.
fn chosen_terms(charter: &CharterStatement) -> CharterStatement {
    let mut seats = charter.seats.clone();
    seats.sort_by_key(|seat| seat.agency);
    let no_time = crate::time::Timestamp::default();
    CharterStatement {
        seats,
        carried: Vec::new(),
        review_by: no_time,
        issued_at: no_time,
        ..charter.clone()
    }
}
