//! The votes that a node casts without a person.
//!
//! Invariant: none of them is a new opinion. Each completes something that a person has decided.

use std::collections::BTreeMap;

use super::decision::{Motion, Vote};
use super::{AGAINST, Card, FOR, Federation, Member, Outcome, Standing, proposed_charter};
use crate::id::MotionId;
use crate::key::{PublicKey, SecretKey};
use crate::time::Timestamp;

impl Federation {
    /// Signs the routine votes that `key` owes.
    #[doc(hidden)]
    pub fn sign_due_votes(&self, key: &SecretKey, now: Timestamp) -> Vec<Vote> {
        let public = key.public();
        let to_support = self.motions_to_gather_on(&public).map(|motion| (motion, FOR));
        let to_oppose = self.ended_amendments(&public).map(|motion| (motion, AGAINST));

        let mut due: BTreeMap<MotionId, bool> = BTreeMap::new();
        for (motion, is_for) in to_support.chain(to_oppose) {
            if !self.has_voted_either_way(&public, motion) {
                due.insert(motion.id(), is_for);
            }
        }
        if let Some(resignation) = self.overtaken_resignation(&public) {
            due.insert(resignation, FOR);
        }

        due.into_iter().map(|(id, is_for)| Vote::sign(key, &self.id, id, is_for, now)).collect()
    }

    /// Seats that have proposed the same thing at the same time gather on one motion. They cannot do
    /// so for amendments, because both might pass.
    fn motions_to_gather_on<'a>(&'a self, key: &'a PublicKey) -> impl Iterator<Item = &'a Motion> {
        self.open_motions()
            .filter(|it| proposed_charter(it).is_none() && self.signed_at(it, key, FOR).is_some())
            .filter_map(|it| self.equal_motion(key, &it.statement().decision))
    }

    /// Votes against a withdrawn or rejected amendment free its supporters to vote for another.
    fn ended_amendments<'a>(&'a self, key: &'a PublicKey) -> impl Iterator<Item = &'a Motion> {
        self.motions.values().filter(|motion| {
            let (Some(council), Some(next)) = (self.charter(), proposed_charter(motion)) else {
                return false;
            };
            let amends_current_charter = motion.statement().charter == council.id();
            let has_ended =
                matches!(self.outcome(&motion.id()), Some(Outcome::Withdrawn | Outcome::Rejected));
            let has_seat =
                self.seat_of(council, key).is_some() || self.seat_of(next, key).is_some();
            amends_current_charter && has_ended && has_seat && !self.cannot_pass(motion)
        })
    }

    /// Returns the resignation to repeat, if a new card has replaced the one that the agency of
    /// `key` retracted. A readmission would have started a generation.
    fn overtaken_resignation(&self, key: &PublicKey) -> Option<MotionId> {
        let member =
            self.members.values().find(|member| member.card.statement().council_key == *key)?;
        let is_listed = matches!(member.standing, Standing::Member | Standing::Suspended);
        let has_resigned =
            self.cards_of_generation(member).any(|card| self.resigned_at(card).is_some());
        (is_listed && has_resigned).then(|| member.card.resignation())
    }

    /// Returns the cards that have been proposed for a member's present generation. That of the
    /// founders is 0.
    fn cards_of_generation<'a>(&'a self, member: &'a Member) -> impl Iterator<Item = &'a Card> {
        let agency = member.card.id();
        let generation = member.generation;
        let founding_cards =
            self.founders().iter().filter(move |card| generation == 0 && card.id() == agency);
        let motions = self.motions_about(agency).filter(move |motion| {
            motion.statement().decision.standing_generation() == Some(generation)
        });
        founding_cards.chain(motions.filter_map(Motion::admitted))
    }
}
