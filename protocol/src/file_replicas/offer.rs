//! An agency's signed offer of room for other agencies' files, and the local rules behind it.
//!
//! Invariant: a record of this kind is valid whatever its body, as it is in release 0.1.0, which
//! stores and forwards it. A body that cannot be decoded is ignored.

use std::collections::BTreeSet;

use crate::codec::{self, CodecError};
use crate::id::{AgencyId, EntityId, NodeId};
use crate::limits::{RECORD_BYTES_MAX, REPLICA_RULES_MAX};
use crate::record::{LaterKind, RecordKind, Statement};

/// The files that a pin or an exclusion applies to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Scope {
    /// All files of an agency.
    Agency(AgencyId),
    /// The files of a dataset.
    Dataset(EntityId),
}

/// The body of a record of kind [`Offer::KIND`].
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Offer {
    /// The node that holds the agency's replicas and answers audits.
    pub node: NodeId,
    /// The disk space for replicas. With none, the offer only names the node.
    pub room_bytes: u64,
    /// Whether the room is for all agencies, or only for the pins.
    pub is_for_everyone: bool,
    /// The files that the node holds regardless of placement.
    pub pins: BTreeSet<Scope>,
}

/// The node, the room, 1 if it is for everyone, and the pinned agencies and datasets in order.
type WireOffer = (NodeId, u64, u8, Vec<AgencyId>, Vec<EntityId>);

impl Offer {
    /// The record kind. It is not a separate variant, because programs match on [`RecordKind`].
    pub const KIND: RecordKind = LaterKind::Offer.record_kind();

    /// Creates an offer without pins.
    pub const fn new(node: NodeId, room_bytes: u64, is_for_everyone: bool) -> Self {
        Self { node, room_bytes, is_for_everyone, pins: BTreeSet::new() }
    }

    /// Returns the IRI of the record, which is the same for every agency.
    pub const fn iri() -> &'static str {
        "urn:dela:replica-offer"
    }

    /// Returns the entity of an agency's offer.
    pub fn entity(agency: &AgencyId) -> EntityId {
        EntityId::of(agency, Self::iri())
    }

    /// Returns whether the node takes part in the placement of an agency's files.
    pub fn accepts(&self, publisher: &AgencyId) -> bool {
        self.room_bytes > 0
            && (self.is_for_everyone || self.pins.contains(&Scope::Agency(*publisher)))
    }

    /// Returns the canonical encoding.
    pub fn encode(&self) -> Vec<u8> {
        let mut agencies = Vec::new();
        let mut datasets = Vec::new();
        for pin in &self.pins {
            match pin {
                Scope::Agency(agency) => agencies.push(*agency),
                Scope::Dataset(dataset) => datasets.push(*dataset),
            }
        }

        let wire: WireOffer =
            (self.node, self.room_bytes, self.is_for_everyone.into(), agencies, datasets);
        codec::encode(&wire)
    }

    /// Decodes a body.
    ///
    /// # Errors
    ///
    /// If the bytes are not the canonical encoding of an offer, or have too many pins.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let (node, room_bytes, everyone, agencies, datasets): WireOffer =
            codec::decode(bytes, RECORD_BYTES_MAX)?;
        if agencies.len() + datasets.len() > REPLICA_RULES_MAX {
            return Err(CodecError::Invalid("an offer with too many pins"));
        }

        let agencies = agencies.into_iter().map(Scope::Agency);
        let pins = agencies.chain(datasets.into_iter().map(Scope::Dataset)).collect();
        let offer = Self { node, room_bytes, is_for_everyone: everyone == 1, pins };
        if offer.encode() == bytes { Ok(offer) } else { Err(CodecError::NotDeterministic) }
    }

    /// Returns the statement that publishes it.
    pub fn statement(&self) -> Statement {
        Statement { iri: Self::iri().to_owned(), kind: Self::KIND, body: self.encode() }
    }
}

/// The operator's rules for which files a node holds. Exclusions are not published.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Rules {
    /// The disk space for replicas, including pins.
    pub room_bytes: u64,
    /// Whether the room is for all agencies, or only for the pins.
    pub is_for_everyone: bool,
    /// The files to hold regardless of placement and shares.
    pub pins: BTreeSet<Scope>,
    /// The files never to hold.
    pub exclusions: BTreeSet<Scope>,
}

/// The rule that applies to one file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Verdict {
    Pinned,
    Excluded,
    /// Placement decides.
    Accepted,
    /// The room is only for pins. Existing copies are handed over.
    NotOffered,
}

impl Rules {
    /// Returns the offer that a node with these rules publishes.
    pub fn offer(&self, node: NodeId) -> Offer {
        let pins = self.pins.iter().copied().take(REPLICA_RULES_MAX).collect();
        Offer { pins, ..Offer::new(node, self.room_bytes, self.is_for_everyone) }
    }

    /// Returns the rule for a file that these datasets share. A dataset's rule beats its agency's,
    /// and an exclusion beats a pin.
    pub(super) fn verdict(&self, publisher: &AgencyId, datasets: &[EntityId]) -> Verdict {
        let has_dataset = |scopes: &BTreeSet<Scope>| {
            datasets.iter().any(|dataset| scopes.contains(&Scope::Dataset(*dataset)))
        };
        let agency = Scope::Agency(*publisher);
        if has_dataset(&self.exclusions) {
            Verdict::Excluded
        } else if has_dataset(&self.pins) {
            Verdict::Pinned
        } else if self.exclusions.contains(&agency) {
            Verdict::Excluded
        } else if self.pins.contains(&agency) {
            Verdict::Pinned
        } else if self.is_for_everyone && self.room_bytes > 0 {
            Verdict::Accepted
        } else {
            Verdict::NotOffered
        }
    }
}

#[cfg(test)]
mod tests {
    use data_encoding::HEXLOWER;

    use super::*;

    const AGENCY: AgencyId = AgencyId::from_bytes([2; AgencyId::BYTES]);
    const DATASET: EntityId = EntityId::from_bytes([3; EntityId::BYTES]);
    const NODE: NodeId = NodeId::from_bytes([1; 32]);

    #[test]
    fn an_offer_keeps_its_encoding() {
        let mut offer = Offer::new(NODE, 10 << 30, true);
        let golden = format!("855820{}1b0000000280000000018080", "01".repeat(32));
        assert_eq!(HEXLOWER.encode(&offer.encode()), golden);
        offer.pins = [Scope::Agency(AGENCY), Scope::Dataset(DATASET)].into();
        assert_eq!(Offer::decode(&offer.encode()), Ok(offer));
    }

    #[test]
    fn repeated_pins_and_too_many_pins_are_refused() {
        let with = |agencies: Vec<AgencyId>| {
            Offer::decode(&codec::encode::<WireOffer>(&(NODE, 1, 1, agencies, Vec::new())))
        };
        assert!(with(vec![AGENCY]).is_ok());
        assert_eq!(with(vec![AGENCY; 2]), Err(CodecError::NotDeterministic));
        assert!(matches!(with(vec![AGENCY; REPLICA_RULES_MAX + 1]), Err(CodecError::Invalid(_))));
    }

    #[test]
    fn a_pinned_dataset_beats_the_exclusion_of_its_agency() {
        let rules = Rules {
            pins: [Scope::Dataset(DATASET)].into(),
            exclusions: [Scope::Agency(AGENCY)].into(),
            ..Rules::default()
        };

        assert_eq!(rules.verdict(&AGENCY, &[DATASET]), Verdict::Pinned);
        assert_eq!(rules.verdict(&AGENCY, &[]), Verdict::Excluded, "a file outside the dataset");
    }

    #[test]
    fn an_excluded_dataset_beats_the_pin_of_its_agency() {
        let rules = Rules {
            pins: [Scope::Agency(AGENCY)].into(),
            exclusions: [Scope::Dataset(DATASET)].into(),
            ..Rules::default()
        };

        assert_eq!(rules.verdict(&AGENCY, &[DATASET]), Verdict::Excluded);
        assert_eq!(rules.verdict(&AGENCY, &[]), Verdict::Pinned, "a file outside the dataset");
    }
}
