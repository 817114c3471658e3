//! Counters for the events that actually occurred in council simulations.

use std::collections::BTreeMap;

use crate::sim::tally::named;

named!(
    /// An event or an attack in a council simulation.
    Deed {
        /// A message was lost.
        Loss => "loss",
        /// A message arrived twice.
        Duplication => "duplication",
        /// The network split in two.
        Partition => "partition",
        /// A node was rebuilt from its own acts.
        Restart => "restart",
        /// A node rejected an act from a dishonest seat.
        Refused => "refused",
        /// An admission was in force at the end.
        Admission => "admission in force",
        /// A suspension was in force at the end.
        Suspension => "suspension in force",
        /// A revocation was in force at the end.
        Revocation => "revocation in force",
        /// A resignation was in force at the end.
        Resignation => "resignation in force",
        /// A quota was in force at the end.
        Quota => "quota in force",
        /// A readmission was in force at the end.
        Readmission => "readmission in force",
        /// An amendment took effect.
        Amendment => "amendment in force",
        /// A charter took effect that removes a dishonest seat.
        ThrownOut => "dishonest seat thrown out",
        /// A charter took effect that gives a seat another key.
        Rotation => "seat's key rotated",
        /// The next charter carried a decision over.
        Carried => "decision carried on",
        /// A motion lapsed because the next charter did not carry it over.
        Ended => "motion ended",
        /// A seat voted for and against at once.
        DoubleVote => "vote for and against",
        /// A key without a seat signed.
        Seatless => "sign without a seat",
        /// A seat moved two charters at once and voted for both.
        RivalCharters => "rival charters",
        /// An act from another federation was replayed.
        Elsewhere => "replay from another federation",
        /// A seat acted under a replaced charter.
        Stale => "act under a replaced charter",
        /// Bytes were changed.
        Mutation => "mutate bytes",
        /// A seat exceeded its limit on pending motions.
        Flood => "flood",
        /// A node dropped the motions beyond that limit.
        FloodRefused => "flood refused",
        /// A seat used the highest possible generation.
        LastGeneration => "name the last generation",
        /// A vote was signed and kept for later.
        Withheld => "withhold",
        /// A withheld vote was sent.
        Late => "send what was withheld",
        /// Different nodes were sent different acts.
        TwoFaced => "tell nodes different things",
        /// A seat signed another agency's resignation.
        ResignOther => "resign for others",
        /// A dishonest seat voted for an honest seat's motion.
        Support => "support",
    }
);

/// The counts of events in one or more runs.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Tally {
    /// The count of each event.
    pub deeds: BTreeMap<Deed, u64>,
}

impl Tally {
    pub(super) fn did(&mut self, deed: Deed) {
        *self.deeds.entry(deed).or_default() += 1;
    }

    /// Adds the counts of another run.
    pub fn add(&mut self, other: &Self) {
        for (deed, count) in &other.deeds {
            *self.deeds.entry(*deed).or_default() += count;
        }
    }
}
