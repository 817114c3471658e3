//! Handovers: the two signed statements with which a dataset moves to a successor.
//!
//! The successor states that its entry is a copy. The former publisher then withdraws its own, and
//! consents. Both entries have the same IRI.
//!
//! Invariant: each statement concerns only its signer's own entry. Readers ignore a body that cannot be
//! decoded, as earlier releases ignore all of them.

use crate::codec;
use crate::id::{AgencyId, Digest, EntityId};
use crate::limits::RECORD_BYTES_MAX;
use crate::record::{LaterKind, Record, RecordKind, Statement};

/// The body of a record of kind [`Handover::KIND`].
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Handover {
    /// The IRI of the entry.
    pub iri: String,
    /// The former publisher in a successor's statement, and the successor in a consent.
    pub other: AgencyId,
    /// In a successor's statement, the digests of what it read and of what it then published.
    pub copy: Option<(Digest, Digest)>,
    /// In a consent, the digest of the copy that it is for.
    pub accepts: Option<Digest>,
}

impl Handover {
    /// The record kind.
    pub const KIND: RecordKind = LaterKind::Handover.record_kind();

    /// The start of the IRIs of these records.
    pub const IRI_PREFIX: &str = "urn:dela:handover:";

    /// Returns a successor's statement that its entry is a copy.
    pub fn copied(iri: &str, from: AgencyId, read: Digest, published: Digest) -> Self {
        Self { iri: iri.to_owned(), other: from, copy: Some((read, published)), accepts: None }
    }

    /// Returns a former publisher's consent.
    pub fn consent(iri: &str, successor: AgencyId, copy: Digest) -> Self {
        Self { iri: iri.to_owned(), other: successor, copy: None, accepts: Some(copy) }
    }

    /// Returns the IRI of the statement that an entry is a copy.
    pub fn copy_iri(entry: &EntityId) -> String {
        format!("{}copy:{entry}", Self::IRI_PREFIX)
    }

    /// Returns the IRI of the consent about an entry.
    pub fn consent_iri(entry: &EntityId) -> String {
        format!("{}consent:{entry}", Self::IRI_PREFIX)
    }

    /// Returns the id of the other agency's entry.
    pub fn other_entry(&self) -> EntityId {
        EntityId::of(&self.other, &self.iri)
    }

    /// Returns the statement with which `signer` publishes it.
    pub fn statement(&self, signer: &AgencyId) -> Statement {
        let entry = EntityId::of(signer, &self.iri);
        let iri =
            if self.copy.is_some() { Self::copy_iri(&entry) } else { Self::consent_iri(&entry) };
        Statement {
            iri,
            kind: Self::KIND,
            body: codec::encode(&(&self.iri, self.other, self.copy, self.accepts)),
        }
    }

    /// Returns the body of a record, if it is a valid one about its signer's own entry.
    pub fn of(record: &Record) -> Option<Self> {
        if record.kind() != Self::KIND {
            return None;
        }
        let (iri, other, copy, accepts) = codec::decode(record.body(), RECORD_BYTES_MAX).ok()?;
        let signer = record.agency();
        Some(Self { iri, other, copy, accepts })
            .filter(|it| other != signer && record.states(&it.statement(&signer)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_consent_keeps_its_iri_and_bytes() {
        let signer = AgencyId::from_bytes([1; 32]);
        let successor = AgencyId::from_bytes([2; 32]);
        let accepted_copy = Digest::from_bytes([4; 32]);

        let statement = Handover::consent("urn:x", successor, accepted_copy).statement(&signer);

        let entity = EntityId::of(&signer, "urn:x");
        assert_eq!(statement.iri, format!("urn:dela:handover:consent:{entity}"));
        let cbor: [&[u8]; 4] = [b"\x84\x65urn:x\x58\x20", &[2; 32], b"\xf6\x58\x20", &[4; 32]];
        assert_eq!(statement.body, cbor.concat());
    }

    #[test]
    fn a_note_of_a_copy_keeps_its_bytes() {
        let signer = AgencyId::from_bytes([1; 32]);
        let predecessor = AgencyId::from_bytes([2; 32]);
        let read = Digest::from_bytes([3; 32]);
        let published = Digest::from_bytes([4; 32]);

        let statement = Handover::copied("urn:x", predecessor, read, published).statement(&signer);

        let cbor: [&[u8]; 7] = [
            b"\x84\x65urn:x\x58\x20",
            &[2; 32],
            b"\x82\x58\x20",
            &[3; 32],
            b"\x58\x20",
            &[4; 32],
            b"\xf6",
        ];
        assert_eq!(statement.body, cbor.concat());
    }
}
