//! Which records are signed again after a recovery, a rescue from another branch, or a restore.
//!
//! Within one branch of a catalogue, the higher position is the later record. A node that has lost
//! its store unawares reuses low positions, so between branches the time of signing decides.
//!
//! Invariant: a time counts only if the current key signed it and it is not in the future. A thief
//! of a retired key can state any time, and a clock may have been ahead.

use std::collections::BTreeMap;

use super::Replica;
use crate::head::Head;
use crate::id::{AgencyId, EntityId};
use crate::record::{Record, RecordKind, Statement};
use crate::store::Store;
use crate::time::Timestamp;

/// The order of our own agency's records about one entity, which may be from different branches.
#[derive(Debug, Clone, Copy)]
pub struct RecordOrder {
    /// The index of the current key.
    key_index: u32,
    now: Timestamp,
}

impl RecordOrder {
    /// Returns the order for an agency whose current key has this index.
    pub const fn new(key_index: u32, now: Timestamp) -> Self {
        Self { key_index, now }
    }

    /// Returns whether `record` is later than `other`.
    pub(super) fn is_later(self, record: &Record, other: &Record) -> bool {
        if self.is_signed_after(record, other.issued_at()) {
            return true;
        }
        record.position() > other.position() && !self.is_signed_after(other, record.issued_at())
    }

    /// Adds a record to `records`, unless the one that they have for its entity is at least as late.
    pub(super) fn keep_later(self, records: &mut BTreeMap<EntityId, Record>, record: Record) {
        if records.get(&record.entity()).is_none_or(|kept| self.is_later(&record, kept)) {
            records.insert(record.entity(), record);
        }
    }

    /// Returns whether a record must be signed again, because nothing supersedes it in the set of
    /// `head`. `held` is that set's record for the same entity.
    ///
    /// A withdrawal has a higher position than the record that it supersedes. A record above the
    /// floor whose entity is not in the set was therefore never withdrawn. Nor was one that was
    /// signed after the set's head.
    pub fn is_missing(self, record: &Record, held: Option<&Record>, head: Option<&Head>) -> bool {
        let commitment = head.map(Head::commitment);
        let is_signed_after_head =
            commitment.is_some_and(|commitment| self.is_signed_after(record, commitment.issued_at));

        if let Some(held) = held {
            // A lower position must follow the whole set in time. It could otherwise be an
            // earlier version that was signed while the clock was ahead.
            let is_at_higher_position = record.position() > held.position();
            return self.is_later(record, held) && (is_at_higher_position || is_signed_after_head);
        }

        // Up to the floor, the set may lack the entity because its withdrawal has been pruned.
        let floor = commitment.map_or(0, |commitment| commitment.floor);
        let was_never_withdrawn = record.position().seq > floor || is_signed_after_head;
        record.kind() != RecordKind::Withdrawal && was_never_withdrawn
    }

    fn is_signed_after(self, record: &Record, time: Timestamp) -> bool {
        let signed_at = record.issued_at();
        record.key_index() == self.key_index && time < signed_at && signed_at <= self.now
    }
}

impl<S: Store> Replica<S> {
    pub(super) fn record_order(&self) -> RecordOrder {
        let key_index = self.own.as_ref().map_or(0, |own| own.signer.key_index);
        RecordOrder::new(key_index, self.now)
    }

    /// Returns the records that nothing in the held set supersedes, as statements to sign again.
    pub(super) fn statements_to_republish(
        &self,
        agency: &AgencyId,
        records: BTreeMap<EntityId, Record>,
    ) -> Result<Vec<Statement>, S::Error> {
        let Some(catalogue) = self.catalogues.get(agency) else { return Ok(Vec::new()) };
        let order = self.record_order();

        let mut statements = Vec::new();
        for (entity, record) in records {
            let held = self.stored_record(agency, &entity)?;
            if let Ok(Some(iri)) = record.iri()
                && order.is_missing(&record, held.as_ref(), catalogue.head.as_ref())
                && !self.is_void_record(&record)
            {
                let body = record.body().to_vec();
                statements.push(Statement { iri, kind: record.kind(), body });
            }
        }
        Ok(statements)
    }
}
