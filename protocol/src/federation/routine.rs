//! The votes that a node casts without a person.
//!
//! Invariant: none of them is a new opinion. Each completes something that a person has decided.

use std::collections::BTreeMap;

use super::decision::{Motion, Vote};
use super::{Federation, Outcome, Standing, proposed};
use crate::id::MotionId;
use crate::key::{PublicKey, SecretKey};
use crate::time::Timestamp;

impl Federation {
    /// Signs the routine votes that `key` owes.
    #[doc(hidden)]
    pub fn sign_due_votes(&self, key: &SecretKey, now: Timestamp) -> Vec<Vote> {
        let public = key.public();
        let gathered = self.motions_to_gather_on(&public).map(|motion| (motion, true));
        let ended = self.ended_amendments(&public).map(|motion| (motion, false));

        let mut due: BTreeMap<MotionId, bool> = BTreeMap::new();
        for (motion, is_for) in gathered.chain(ended) {
            let has_voted =
                self.has_voted(&public, motion, true) || self.has_voted(&public, motion, false);
            if !has_voted {
                due.insert(motion.id(), is_for);
            }
        }
        if let Some(resignation) = self.overtaken_resignation(&public) {
            due.insert(resignation, true);
        }

        due.into_iter().map(|(id, is_for)| Vote::sign(key, &self.id, id, is_for, now)).collect()
    }

    /// Seats that have proposed the same thing at the same time gather on one motion. They cannot do
    /// so for amendments, because both might pass.
    fn motions_to_gather_on<'a>(&'a self, key: &'a PublicKey) -> impl Iterator<Item = &'a Motion> {
        self.open_motions()
            .filter(|it| proposed(it).is_none() && self.signed_at(it, key, true).is_some())
            .filter_map(|it| self.equal_motion(key, &it.statement().decision))
    }

    /// Votes against a withdrawn or rejected amendment free its supporters to vote for another.
    fn ended_amendments<'a>(&'a self, key: &'a PublicKey) -> impl Iterator<Item = &'a Motion> {
        self.motions.values().filter(|motion| {
            let (Some(council), Some(next)) = (self.charter(), proposed(motion)) else {
                return false;
            };
            motion.statement().charter == council.id()
                && matches!(
                    self.outcome(&motion.id()),
                    Some(Outcome::Withdrawn | Outcome::Rejected)
                )
                && [council, next].iter().any(|charter| self.seat_of(charter, key).is_some())
                && !self.cannot_pass(motion)
        })
    }

    /// Returns the resignation to repeat, if a new card has replaced the one that the agency of
    /// `key` retracted. A readmission would have started a generation.
    fn overtaken_resignation(&self, key: &PublicKey) -> Option<MotionId> {
        let member =
            self.members.values().find(|member| member.card.statement().council_key == *key)?;
        let agency = member.card.id();

        let founding =
            self.founders().iter().filter(|card| member.generation == 0 && card.id() == agency);
        let admitted = self
            .motions_about(agency)
            .filter(|motion| {
                motion.statement().decision.standing_generation() == Some(member.generation)
            })
            .filter_map(Motion::admitted);

        let has_resigned = founding.chain(admitted).any(|card| self.resigned_at(card).is_some());
        let is_listed = matches!(member.standing, Standing::Member | Standing::Suspended);
        (has_resigned && is_listed).then(|| member.card.resignation())
    }
}
