//! The replica's part in removals: signing them, and dropping records that they cover.
//!
//! Invariant: a catalogue that lacks a dropped record no longer matches its head, so it is not
//! served to peers until its agency has replaced that record.

use super::{Output, Replica};
use crate::federation::Federation;
use crate::id::AgencyId;
use crate::record::Record;
use crate::removal::RemovalSet;
use crate::store::{Batch, Store};
use crate::time::Timestamp;

impl<S: Store> Replica<S> {
    /// Signs our own agency's removals, unless this node's key has been replaced. A removal takes
    /// no position, so this does not wait for the gate.
    #[doc(hidden)]
    pub fn sign_removals(&self, set: &mut RemovalSet) {
        if let Some(own) = self.own.as_ref().filter(|_| !self.is_superseded())
            && let Some(held) = self.catalogues.get(&own.signer.agency())
            && held.id() == set.agency().id()
        {
            set.sign(&held.agency, &own.signer);
        }
    }

    /// Drops stored records of an agency, without a replacement.
    #[doc(hidden)]
    pub fn drop_records(
        &mut self,
        agency: AgencyId,
        records: &[Record],
        now: Timestamp,
    ) -> Result<Vec<Output>, S::Error> {
        self.now = now;
        let Some(held) = self.catalogues.get(&agency) else { return Ok(Vec::new()) };
        let mut batch = Batch::of(held.clone(), now);
        for record in records {
            if self.store.record(&agency, record.position())?.as_ref() == Some(record) {
                batch.catalogue.remove(record);
                batch.remove.push(record.position());
            }
        }
        if !batch.remove.is_empty() {
            // A repair that is under way would blame its peer for the missing records.
            self.back_off(agency);
            self.commit(batch, None)?;
        }
        Ok(core::mem::take(&mut self.outputs))
    }

    /// Opens the replica of another federation, for the same agency.
    #[doc(hidden)]
    pub fn open_other(&self, store: S, federation: Federation) -> Result<Self, S::Error> {
        let own = self.own.as_ref().filter(|_| !self.is_superseded()).and_then(|own| {
            Some((self.catalogues.get(&own.signer.agency())?.agency.clone(), own.signer.clone()))
        });
        Self::open(store, federation, own, 0, self.now)
    }
}
