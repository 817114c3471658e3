//! The trace of a council simulation: every signature, fault and change of a node's result.

use super::{Federation, NODES, Simulation};
use crate::federation::Admittance;
use crate::federation::charter::Charter;
use crate::federation::decision::Decision;
use crate::id::AgencyId;
use crate::key::PublicKey;

impl Simulation {
    /// Makes the run keep a [trace](Self::trace).
    #[must_use]
    pub fn traced(mut self) -> Self {
        self.trace = Some(vec![format!("  0 {}", self.describe_charter(&self.first))]);
        self
    }

    /// Returns one line for each event. An honest agency has the number of its node.
    pub fn trace(&self) -> &[String] {
        self.trace.as_deref().unwrap_or_default()
    }

    pub(super) fn note(&mut self, line: impl FnOnce(&Self) -> String) {
        if let Some(mut trace) = self.trace.take() {
            trace.push(format!("{:>3} {}", self.step, line(self)));
            self.trace = Some(trace);
        }
    }

    pub(super) fn signer(&self, key: &PublicKey) -> String {
        match self.people.iter().position(|person| person.owns(key)) {
            Some(index) if index < NODES => format!("seat {index}"),
            Some(index) => format!("dishonest seat {index}"),
            None => "a stranger".to_owned(),
        }
    }

    fn number_of(&self, agency: AgencyId) -> usize {
        self.people.iter().take_while(|person| person.id() != agency).count()
    }

    fn describe_charter(&self, charter: &Charter) -> String {
        let terms = charter.statement();
        let seats: Vec<usize> =
            terms.seats.iter().map(|seat| self.number_of(seat.agency)).collect();
        format!(
            "charter {} ({}), seats {seats:?}, {} to amend",
            terms.number,
            charter.id().short(),
            terms.thresholds.amend
        )
    }

    pub(super) fn describe(&self, decision: &Decision) -> String {
        let (action, agency, generation) = match decision {
            Decision::Admit { card, generation } => ("admit".to_owned(), card.id(), generation),
            Decision::Suspend { agency, generation } => ("suspend".to_owned(), *agency, generation),
            Decision::Revoke { agency, generation, disposition, .. } => {
                (format!("revoke and {disposition}"), *agency, generation)
            }
            Decision::Quota { agency, generation, records_max, .. } => {
                (format!("a quota of {records_max} for"), *agency, generation)
            }
            Decision::Amend(next) => return self.describe_charter(next),
        };
        format!("{action} agency {} in generation {generation}", self.number_of(agency))
    }

    /// Notes how a node's charter, motions and members differ from its earlier state.
    pub(super) fn note_changes(&mut self, index: usize, before: &Federation) {
        let node = self.node(index);
        let charters = node.charters().skip(before.charters().count());
        let mut changes: Vec<String> =
            charters.map(|(charter, _)| self.describe_charter(charter)).collect();
        for id in node.motions().iter().map(|state| state.motion.id()) {
            if let Some(outcome) = node.outcome(&id)
                && Some(outcome) != before.outcome(&id)
            {
                changes.push(format!("{} is {}", id.short(), outcome.name()));
            }
        }

        for (agency, member) in
            node.members().filter(|(id, member)| before.member(id) != Some(member))
        {
            let number = self.number_of(*agency);
            let standing = match node.admittance(agency) {
                Admittance::Pinned(head) => format!("kept at {}", head.position().seq),
                other @ (Admittance::Full
                | Admittance::Frozen
                | Admittance::Hidden
                | Admittance::None) => format!("{other:?}"),
            };
            changes
                .push(format!("agency {number} is {standing} in generation {}", member.generation));
        }

        for change in changes {
            self.note(|_| format!("  at node {index}: {change}"));
        }
    }
}
