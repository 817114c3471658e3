//! The replica's part in removals: signing them, and dropping records that they cover.
//!
//! Invariant: a catalogue that lacks a dropped record no longer matches its head, so no peer can
//! complete it until its agency has replaced that record.

use super::{Output, Replica};
use crate::catalogue::Catalogue;
use crate::federation::{Admittance, Federation};
use crate::head::Head;
use crate::id::AgencyId;
use crate::record::Record;
use crate::removal::RemovalSet;
use crate::store::{Batch, Store};
use crate::time::Timestamp;

/// Returns how many live records a catalogue lacks, if it has been fetched and verified up to `head`
/// and has all withdrawals.
pub(super) fn missing_records(catalogue: &Catalogue, head: &Head) -> Option<u64> {
    let signed = head.commitment();
    let is_fetched = catalogue.cursor == head.position()
        && catalogue.is_checked()
        && catalogue.withdrawal_count == signed.withdrawal_count;
    if is_fetched { signed.live_count.checked_sub(catalogue.live_count) } else { None }
}

/// Returns whether a catalogue no longer matches its head, although no fetch is under way.
fn lacks_dropped_records(catalogue: &Catalogue) -> bool {
    let Some(head) = &catalogue.head else { return false };
    catalogue.claimed.is_none() && !catalogue.fulfils(head)
}

impl<S: Store> Replica<S> {
    /// Signs our own agency's removals, unless this node's key has been replaced or signing is
    /// paused. A removal takes no position, so this does not wait for the gate.
    #[doc(hidden)]
    pub fn sign_removals(&self, removals: &mut RemovalSet) {
        if self.is_superseded() || self.is_paused() {
            return;
        }
        if let Some(own) = &self.own
            && let Some(catalogue) = self.catalogues.get(&own.signer.agency())
            && catalogue.id() == removals.agency().id()
        {
            removals.sign(&catalogue.agency, &own.signer);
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
        let Some(catalogue) = self.catalogues.get(&agency) else { return Ok(Vec::new()) };

        let mut batch = Batch::of(catalogue.clone(), now);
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

    /// Fetches an agency's dropped records again, because a retraction no longer covers some of them.
    /// They would otherwise be missing until the agency signs its next head.
    #[doc(hidden)]
    pub fn refetch_dropped(
        &mut self,
        agency: AgencyId,
        now: Timestamp,
    ) -> Result<Vec<Output>, S::Error> {
        self.now = now;
        let is_followed = self.own_agency() != Some(agency)
            && self.admittance(&agency) == Admittance::Full
            && !self.is_blocked(&agency);
        if is_followed
            && let Some(catalogue) = self.catalogues.get(&agency)
            && lacks_dropped_records(catalogue)
        {
            // Claiming the held head again starts a fetch towards it.
            let mut batch = Batch::of(catalogue.clone(), now);
            batch.catalogue.claimed.clone_from(&catalogue.head);
            self.commit(batch, None)?;
            for peer in self.peer_ids() {
                self.add_source(agency, peer);
            }
            self.fetches.begin(agency);
            self.advance_fetches();
        }
        Ok(core::mem::take(&mut self.outputs))
    }

    /// Returns how many records a recovery still lacks, if it has fetched all that its peers serve.
    #[doc(hidden)]
    pub fn unrecovered_records(&self) -> Option<u64> {
        if !self.is_recovering() || self.missing_answers().is_some() {
            return None;
        }
        let catalogue = self.own_catalogue()?;
        missing_records(catalogue, catalogue.claimed.as_ref()?)
    }

    /// Ends the recovery without the [`Self::unrecovered_records`]. The caller must know that the
    /// agency's own removals have made its peers drop them.
    #[doc(hidden)]
    pub fn recover_without_dropped(&mut self, now: Timestamp) -> Result<Vec<Output>, S::Error> {
        self.now = now;
        if let Some(own_agency) = self.own_agency()
            && self.unrecovered_records().is_some()
            && let Some(catalogue) = self.catalogues.change(&own_agency)
        {
            // The next head follows this one, and keeps its floor.
            catalogue.head.clone_from(&catalogue.claimed);
            self.finish_recovery(own_agency)?;
        }
        Ok(core::mem::take(&mut self.outputs))
    }

    /// Opens the replica of another federation, for the same agency.
    #[doc(hidden)]
    pub fn open_other(&self, store: S, federation: Federation) -> Result<Self, S::Error> {
        let own = if !self.is_superseded()
            && let Some(own) = &self.own
            && let Some(catalogue) = self.own_catalogue()
        {
            Some((catalogue.agency.clone(), own.signer.clone()))
        } else {
            None
        };
        Self::open(store, federation, own, 0, self.now)
    }
}
