//! The answers that a node needs before it signs again, once it knows that it has lost data.
//!
//! Its next head replaces every other version of its catalogue, and a single peer may be behind. It
//! therefore waits for two members, or for every other member, or for a person who accepts the risk.
//!
//! The guarantee of recovery: a record survives if a peer that answered held it and stayed in reach.

use std::collections::BTreeSet;

use super::Replica;
use crate::federation::Standing;
use crate::id::{AgencyId, NodeId};
use crate::limits::RECOVERY_ANSWERS_MIN;
use crate::store::Store;

/// The answers that a node with lost data has, while they are too few.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
#[doc(hidden)]
pub struct MissingAnswers {
    /// The peers that have answered.
    pub answered: BTreeSet<NodeId>,
    /// The other members that are not known to have answered. In an open federation no peer proves
    /// its agency, so these are all other known agencies.
    pub silent: BTreeSet<AgencyId>,
}

impl<S: Store> Replica<S> {
    /// Returns who has answered and who has not, if the node has lost data and needs more answers.
    #[doc(hidden)]
    pub fn missing_answers(&self) -> Option<MissingAnswers> {
        let gate = &self.own.as_ref()?.gate;
        let is_satisfied = gate.has_answer() && self.has_enough_answers();
        if gate.is_open() || is_satisfied || !gate.needs_two_answers() {
            return None;
        }
        Some(MissingAnswers { answered: gate.answered.clone(), silent: self.silent_members() })
    }

    /// Lets the node continue on the answers that it has, because a person accepts that what only the
    /// silent members hold is lost. Does nothing before the first answer.
    #[doc(hidden)]
    pub fn accept_missing_answers(&mut self) {
        if let Some(own) = &mut self.own
            && own.gate.has_answer()
        {
            own.gate.is_risk_accepted = true;
        }
    }

    /// Sets further agencies that count as members of an open federation until the gate opens. A node that has
    /// lost its store may know them only from its address book.
    #[doc(hidden)]
    pub fn expect_answers_from(&mut self, agencies: impl IntoIterator<Item = AgencyId>) {
        if let Some(own) = &mut self.own
            && !own.gate.is_open()
        {
            own.gate.expected = agencies.into_iter().collect();
        }
    }

    /// Records the members whose peers have answered. A peer may prove its agency after its answer.
    pub(super) fn note_answering_members(&mut self) {
        let Some(own) = &mut self.own else { return };
        let peers = own.gate.answered.iter().filter_map(|peer| self.peers.get(peer));
        own.gate.answered_members.extend(peers.filter_map(|peer| peer.agency));
    }

    /// Returns whether the gate may open on the answers so far, of which there is at least one.
    pub(super) fn has_enough_answers(&self) -> bool {
        let Some(own) = &self.own else { return false };
        if !own.gate.needs_two_answers() {
            return true;
        }

        let answers = if self.council.is_open() {
            own.gate.answered.len()
        } else {
            self.other_members().intersection(&own.gate.answered_members).count()
        };
        answers >= RECOVERY_ANSWERS_MIN || self.have_all_members_answered()
    }

    pub(super) fn have_all_members_answered(&self) -> bool {
        let Some(own) = &self.own else { return false };
        let other_members = self.other_members();
        if self.council.is_open() {
            return own.gate.answered.len() >= other_members.len();
        }

        // A node that has lost the council's acts does not know all members yet.
        let knows_all_members = other_members.is_empty() || self.has_current_acts();
        knows_all_members && other_members.is_subset(&own.gate.answered_members)
    }

    /// Returns whether the gate is open, and every other member had answered when it opened. No member
    /// then has a later state of the agency's catalogue.
    pub fn has_heard_all_members(&self) -> bool {
        self.own.as_ref().is_some_and(|own| own.gate.is_open() && own.has_heard_all_members)
    }

    fn silent_members(&self) -> BTreeSet<AgencyId> {
        let Some(own) = &self.own else { return BTreeSet::new() };
        self.other_members().difference(&own.gate.answered_members).copied().collect()
    }

    /// Returns the council's other members. An open federation lists none, so there they are the
    /// agencies that have a catalogue or are expected.
    fn other_members(&self) -> BTreeSet<AgencyId> {
        let mut others: BTreeSet<AgencyId> = if self.council.is_open() {
            let expected = self.own.iter().flat_map(|own| &own.gate.expected);
            self.catalogues.agencies().chain(expected).copied().collect()
        } else {
            let members =
                self.council.members().filter(|(_, member)| member.standing == Standing::Member);
            members.map(|(agency, _)| *agency).collect()
        };
        others.retain(|agency| self.own_agency() != Some(*agency) && !self.is_blocked(agency));
        others
    }
}
