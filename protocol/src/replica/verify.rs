//! Deferred verification of record signatures, separate from storing the records.
//!
//! A set is authentic once it matches the digest that its agency signed, and checking that costs a
//! thirtieth as much as verifying each record. Records that arrive in pages are therefore stored
//! first. The driver verifies them individually later, on any thread, and they are not shown until
//! then.
//!
//! Invariant: the result of verifying a record does not depend on how it arrived. A record with an
//! invalid signature is quarantined if the agency's head commits to it, so that all replicas have
//! the same set. Otherwise it is discarded.

use std::sync::Arc;

use super::{Event, Output, Replica, Sabotage};
use crate::agency::Agency;
use crate::catalogue::Catalogue;
use crate::id::{AgencyId, FederationId};
use crate::limits::{CHECKED_AT_ONCE_MAX, CHECKS_BYTES, CHECKS_MAX};
use crate::record::Record;
use crate::store::{Batch, Standing, Store};

/// A record to verify, with the keys and federation id needed to do so on any thread.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Check {
    record: Record,
    agency: Arc<Agency>,
    federation: FederationId,
}

impl Check {
    /// Returns whether the agency signed the record and its content is valid for its kind
    /// ([`Record::verify`]). Takes about 50 microseconds.
    pub fn holds(&self) -> bool {
        self.record.verify(&self.agency, &self.federation).is_ok()
    }
}

/// A batch of one agency's records that is being verified, in order of position.
#[derive(Debug)]
pub(super) struct PendingChecks {
    pub(super) agency: AgencyId,
    records: Vec<Record>,
}

/// The records of a page, split by validity.
#[derive(Debug)]
pub(super) struct SiftedRecords {
    /// Records that are valid or not yet verified.
    pub(super) acceptable: Vec<(Record, Standing)>,
    /// Records with an invalid signature.
    pub(super) invalid: Vec<Record>,
}

impl<S: Store> Replica<S> {
    /// Hands unverified records to the driver, in order and in one batch at a time for each agency.
    pub(super) fn schedule_verification(&mut self) -> Result<(), S::Error> {
        while self.pending_checks.len() < CHECKS_MAX
            && let Some(agency) = self.next_agency_to_verify()
        {
            let Some(catalogue) = self.catalogues.get(&agency) else {
                self.unverified_agencies.remove(&agency);
                continue;
            };

            let records = self.store.unverified_after(&agency, catalogue.checked, CHECKS_BYTES)?;
            if records.is_empty() {
                self.finish_verification(agency);
            } else {
                let signer = Arc::new(catalogue.agency.clone());
                self.request_verification(&signer, records);
            }
        }
        Ok(())
    }

    /// Returns an agency that has unverified records, and no batch in progress.
    fn next_agency_to_verify(&self) -> Option<AgencyId> {
        let is_in_progress =
            |agency: &AgencyId| self.pending_checks.values().any(|batch| batch.agency == *agency);
        self.unverified_agencies.iter().find(|agency| !is_in_progress(agency)).copied()
    }

    fn finish_verification(&mut self, agency: AgencyId) {
        // Readers see only the store, so the end of verification must be saved.
        let is_unrecorded =
            self.catalogues.get(&agency).is_some_and(|catalogue| !catalogue.is_checked());
        if is_unrecorded && let Some(catalogue) = self.catalogues.change(&agency) {
            catalogue.checked = catalogue.cursor;
        }
        self.unverified_agencies.remove(&agency);
    }

    fn request_verification(&mut self, signer: &Arc<Agency>, records: Vec<Record>) {
        let check_for = |record: &Record| Check {
            record: record.clone(),
            agency: Arc::clone(signer),
            federation: self.federation,
        };
        let checks = records.iter().map(check_for).collect();

        self.next_request += 1;
        let id = self.next_request;
        self.pending_checks.insert(id, PendingChecks { agency: signer.id(), records });
        self.outputs.push(Output::Verify { id, checks });
    }

    /// Abandons the verification of an agency's records, because the results would no longer apply
    /// to the stored ones. Records that are still unverified are handed out again.
    pub(super) fn cancel_verification(&mut self, agency: AgencyId) {
        self.pending_checks.retain(|_, job| job.agency != agency);
    }

    /// Applies the results of a batch of signature checks.
    pub(super) fn on_verified(&mut self, id: u64, results: &[bool]) -> Result<(), S::Error> {
        let Some(PendingChecks { agency, records }) = self.pending_checks.remove(&id) else {
            return Ok(());
        };
        let Some(catalogue) = self.catalogues.get(&agency) else { return Ok(()) };
        if results.len() != records.len() {
            return Ok(()); // The agency is still queued, so the batch is retried.
        }

        let is_complete = catalogue.head.as_ref().is_some_and(|head| catalogue.fulfils(head));
        let mut batch = Batch::of(catalogue.clone(), self.now);
        let mut valid = 0;
        let mut refused = 0;

        for (record, is_valid) in records.into_iter().zip(results) {
            batch.catalogue.checked = batch.catalogue.checked.max(record.position());
            if *is_valid {
                valid += 1;
                batch.judged.push((record, Standing::Verified));
                continue;
            }

            let stored = self.store.record(&agency, record.position())?;
            if stored.as_ref() != Some(&record) {
                continue; // Superseded meanwhile.
            }
            refused += 1;
            // If the head commits to the invalid record, it must stay for the set to match.
            if is_complete {
                batch.judged.push((record, Standing::Quarantined));
            } else {
                batch.catalogue.remove(&record);
                batch.remove.push(record.position());
            }
        }

        self.commit(batch, None)?;
        self.outputs.push(Output::Event(Event::Verified { agency, records: valid, refused }));
        Ok(())
    }

    /// Returns whether a record is valid, by the same rule as [`Check::holds`].
    pub(super) fn is_authentic(&self, record: &Record) -> bool {
        let catalogue = self.catalogues.get(&record.agency());
        catalogue.is_some_and(|held| record.verify(&held.agency, &self.federation).is_ok())
            || self.has(Sabotage::SkipSignatures)
    }

    /// Splits the records of a page into those that can be stored and those known to be invalid.
    ///
    /// All records of a short page are verified immediately. So is a record that supersedes a
    /// visible one, so that a forgery cannot hide a genuine record.
    pub(super) fn sift_records(
        &self,
        catalogue: &Catalogue,
        records: Vec<Record>,
    ) -> Result<SiftedRecords, S::Error> {
        let agency = catalogue.id();
        let is_short = records.len() <= CHECKED_AT_ONCE_MAX;

        let mut acceptable = Vec::with_capacity(records.len());
        let mut invalid = Vec::new();
        for record in records {
            // A record that replaces a stored one is verified now, so that a forgery cannot hide it.
            let may_defer = !is_short && self.store.position(&agency, &record.entity())?.is_none();
            if may_defer {
                acceptable.push((record, Standing::Unverified));
            } else if self.is_authentic(&record) {
                acceptable.push((record, Standing::Verified));
            } else {
                invalid.push(record);
            }
        }
        Ok(SiftedRecords { acceptable, invalid })
    }
}
