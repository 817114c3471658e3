//! The order in which a federation's acts are listed for peers.
//!
//! Invariant: each act comes after the act that it refers to, and acts in force come before those
//! that await votes. A truncated list therefore contains the passed motions first.

use super::act::{ActKey, AnyAct, kind, truncate_to_key, vote_key};
use super::decision::Motion;
use super::{Act, Federation, founding_subject, seat_keys};
use crate::id::{Digest, MotionId, hash};

impl Federation {
    /// Returns all acts, each after the acts that it refers to.
    pub fn acts(&self) -> Vec<Act> {
        self.acts_named(|_| true)
    }

    /// Returns the acts whose keys satisfy `wanted`, each after the acts that it refers to.
    pub fn acts_named(&self, wanted: impl Fn(&ActKey) -> bool) -> Vec<Act> {
        let Some(first) = &self.first else { return Vec::new() };
        let mut acts = Vec::new();
        let is_wanted = |id: &[u8; 32]| wanted(&truncate_to_key(id));
        if is_wanted(first.id().as_bytes()) {
            acts.push(Act::Charter(first.clone()));
        }

        for (id, motion) in self.vote_subjects(founding_subject(first)) {
            if let Some(motion) = motion
                && is_wanted(motion.id().as_bytes())
            {
                acts.push(Act::Motion(motion.clone()));
            }
            for ((voter, is_for), vote) in self.votes.get(&id).into_iter().flatten() {
                if wanted(&vote_key(&id, voter, *is_for)) {
                    acts.push(Act::Vote(vote.clone()));
                }
            }
        }
        acts
    }

    /// Like [`Self::acts_named`], with the acts of all kinds, encoded for peers.
    #[doc(hidden)]
    pub fn encoded_acts(&self, wanted: impl Fn(&ActKey) -> bool) -> Vec<Vec<u8>> {
        let seats = self.recovered.iter().filter(|card| wanted(&seat_keys::act_key(card)));
        let closings = self.closings.values().flatten().filter(|closing| wanted(&closing.key));
        let mut acts = self.acts_named(&wanted);

        // A page must not end between a lapsed decision and the closings that end it.
        let is_decision = |act: &Act| matches!(act, Act::Motion(motion) if !self.amendments.contains(&motion.id()));
        let first_decision = acts.iter().position(is_decision).unwrap_or(acts.len());
        let decisions = acts.split_off(first_decision);

        let seats = seats.cloned().map(AnyAct::RecoveredSeat);
        let charter_acts = acts.into_iter().map(AnyAct::Plain);
        let closings = closings.cloned().map(AnyAct::Closing);
        let decisions = decisions.into_iter().map(AnyAct::Plain);
        let in_order = seats.chain(charter_acts).chain(closings).chain(decisions);
        in_order.map(|act| self.encode(&act)).collect()
    }

    pub(super) fn encode(&self, act: &AnyAct) -> Vec<u8> {
        match act {
            AnyAct::Plain(act) | AnyAct::ByRecoveredKey(act) => {
                let prefix = self.is_by_recovered_key(act).then_some(kind::BY_RECOVERED_KEY);
                prefix.into_iter().chain(act.encode()).collect()
            }
            AnyAct::Closing(closing) => [&[kind::CLOSING], &*closing.bytes].concat(),
            AnyAct::RecoveredSeat(card) => [&[kind::RECOVERED_SEAT], card.bytes()].concat(),
        }
    }

    /// Returns every subject of a vote, with its motion if it has one: the first charter, then
    /// those with an effect, then the pending ones. A flood of pending motions therefore cannot
    /// push passed ones out of a truncated list.
    fn vote_subjects(
        &self,
        founding: MotionId,
    ) -> impl Iterator<Item = (MotionId, Option<&Motion>)> {
        // Amendments come first and in order, because other motions refer to their charters.
        let amendments = self.amendments.iter().filter_map(|id| self.motions.get(id));
        let decisions =
            self.motions.values().filter(|motion| !self.amendments.contains(&motion.id()));
        let (passed, waiting): (Vec<_>, Vec<_>) =
            decisions.partition(|motion| self.has_passed(motion));

        // Votes without a motion are resignations.
        let is_resignation = move |id: &MotionId| *id != founding && !self.motions.contains_key(id);
        let resignations = self.votes.keys().copied().filter(is_resignation);

        core::iter::once((founding, None))
            .chain(amendments.chain(passed).map(with_id))
            .chain(resignations.map(|id| (id, None)))
            .chain(waiting.into_iter().map(with_id))
    }

    /// Returns the keys of all acts, in the order of [`Self::acts`].
    pub fn keys(&self) -> Vec<ActKey> {
        let Some(first) = &self.first else { return Vec::new() };
        let mut keys = vec![truncate_to_key(first.id().as_bytes())];
        for (id, motion) in self.vote_subjects(founding_subject(first)) {
            if motion.is_some() {
                keys.push(truncate_to_key(id.as_bytes()));
            }
            let ballot = self.votes.get(&id).into_iter().flatten();
            keys.extend(ballot.map(|((voter, is_for), _)| vote_key(&id, voter, *is_for)));
        }
        keys
    }

    /// Returns the keys of the acts of all kinds.
    pub(crate) fn all_keys(&self) -> Vec<ActKey> {
        let closings = self.closings.values().flatten().map(|closing| closing.key);
        self.recovered.iter().map(seat_keys::act_key).chain(closings).chain(self.keys()).collect()
    }

    pub(super) fn update_digests(&mut self) {
        (self.digest, self.plain_digest) =
            (self.digest_of(self.all_keys()), self.digest_of(self.keys()));
    }

    fn digest_of(&self, mut keys: Vec<ActKey>) -> Digest {
        keys.sort_unstable();
        let id = self.id.as_bytes().as_slice();
        Digest::from_bytes(hash("dela 1 acts", &[id, keys.as_flattened()]))
    }
}

fn with_id(motion: &Motion) -> (MotionId, Option<&Motion>) {
    (motion.id(), Some(motion))
}
