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
use super::prevailing::outranks;
use super::{Federation, Outcome, Standing, proposed};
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
            let opposed = self.has_voted(key, motion, false).then_some(Objection::Opposed);
            let competing = self.competing_amendment(key, Some(motion.id()));
            return competing.map(Objection::Competing).or(opposed);
        };

        if self.does_more_than_rename(motion) && !self.breaks(RuleFlaw::CardPardons) {
            return Some(Objection::TwoDecisions);
        }
        if self.breaks(RuleFlaw::IgnoresRivals) {
            return None;
        }

        let mut binding = self.motions_about(agency).filter(|other| self.is_bound_by(key, other));
        binding
            .find(|other| self.reverses(other, motion) || self.reverses(motion, other))
            .map(|other| Objection::OutOfOrder(other.id()))
    }

    /// Returns the open motion for the same decision that the seat of `key` can vote for. Of
    /// several, all seats choose the same.
    #[doc(hidden)]
    pub fn equal_motion(&self, key: &PublicKey, decision: &Decision) -> Option<&Motion> {
        let equal =
            self.motions.values().filter(|it| self.is_same(&it.statement().decision, decision));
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
        self.has_voted(key, motion, true) || self.is_in_force(motion)
    }

    /// Returns whether the agency of `key` has cast this vote, with any key that it has had.
    pub(super) fn has_voted(&self, key: &PublicKey, motion: &Motion, is_for: bool) -> bool {
        let mut councils = self.chain.iter().rev().chain(proposed(motion));
        let own = councils.find_map(|council| self.seat_of(council, key)).map(|seat| seat.agency);
        (self.council_of(motion).into_iter().chain(proposed(motion)))
            .flat_map(|council| &council.statement().seats)
            .filter(|seat| Some(seat.agency) == own)
            .flat_map(|seat| self.keys_of(seat))
            .any(|key| self.signed_at(motion, key, is_for).is_some())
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
            (one, other) if self.is_same(one, other) => false,
            // A revocation goes further than a suspension. A readmission begins a new membership,
            // with its own card and quota.
            (Revoke { .. }, Suspend { .. }) | (Admit { .. }, Quota { .. }) => false,
            (Admit { generation, .. }, Admit { generation: of, .. }) if generation != of => false,
            (
                Suspend { generation, .. } | Revoke { generation, .. },
                Admit { generation: of, .. },
            ) => generation >= of && !self.is_new_card(new),
            _ => outranks(old, new).is_gt(),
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
        let default_quota = self.charter().map(|charter| charter.statement().records_max);
        self.member(&card.id()).is_some_and(|member| {
            let has_effect = match member.standing {
                Standing::Member => Some(member.records_max) != default_quota,
                Standing::Suspended | Standing::Revoked { .. } => true,
                Standing::Resigned => false,
            };
            has_effect && *generation > member.generation && !member.card.has_same_entry(card)
        })
    }

    /// Returns whether a motion only replaces the card of an agency that is already admitted.
    #[doc(hidden)]
    pub fn is_new_card(&self, motion: &Motion) -> bool {
        let Decision::Admit { card, generation } = &motion.statement().decision else {
            return false;
        };
        let is_earlier = |other: &Motion| {
            other.admitted().is_some_and(|other_card| !other_card.has_same_details(card))
                && other.statement().decision.standing_generation() == Some(*generation)
                && other.statement().issued_at < motion.statement().issued_at
                && self.is_in_force(other)
        };
        *generation == 0 || self.motions_about(card.id()).any(is_earlier)
    }

    /// Returns whether two seats that propose these decisions want the same thing.
    fn is_same(&self, one: &Decision, other: &Decision) -> bool {
        use Decision::{Admit, Amend, Quota, Revoke};
        if one.agency() != other.agency()
            || one.standing_generation() != other.standing_generation()
        {
            return false;
        }
        match (one, other) {
            (Admit { card, .. }, Admit { card: theirs, .. }) => card.has_same_details(theirs),
            // The head is brought up to date once the records are kept.
            (
                Revoke { agency, disposition, successor, .. },
                Revoke { disposition: theirs, successor: heir, .. },
            ) if self.pinned(agency).is_none() => disposition == theirs && successor == heir,
            (
                Quota { generation, records_max, .. },
                Quota { generation: of, records_max: theirs, .. },
            ) => generation == of && records_max == theirs,
            (Amend(ours), Amend(theirs)) => {
                self.has_lasting_rules(ours) == self.has_lasting_rules(theirs)
                    && terms(ours.statement()) == terms(theirs.statement())
            }
            _ => one == other,
        }
    }
}

/// Returns the parts of a charter that its proposer chooses.
fn terms(charter: &CharterStatement) -> CharterStatement {
    let mut seats = charter.seats.clone();
    seats.sort_by_key(|seat| seat.agency);
    let never = crate::time::Timestamp::default();
    CharterStatement {
        seats,
        carried: Vec::new(),
        review_by: never,
        issued_at: never,
        ..charter.clone()
    }
}
