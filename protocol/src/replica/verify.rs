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
    pub(super) good: Vec<(Record, Standing)>,
    /// Records with an invalid signature.
    pub(super) bad: Vec<Record>,
}

impl<S: Store> Replica<S> {
    /// Hands unverified records to the driver, in order and in one batch at a time for each agency.
    pub(super) fn schedule_verification(&mut self) -> Result<(), S::Error> {
        while self.checking.len() < CHECKS_MAX {
            let is_in_progress =
                |agency: &AgencyId| self.checking.values().any(|job| job.agency == *agency);
            let Some(agency) = self.to_check.iter().find(|agency| !is_in_progress(agency)).copied()
            else {
                return Ok(());
            };
            let Some(catalogue) = self.catalogues.get(&agency) else {
                self.to_check.remove(&agency);
                continue;
            };

            let records = self.store.unverified_after(&agency, catalogue.checked, CHECKS_BYTES)?;
            if records.is_empty() {
                // Readers see only the store, so the end of verification must be saved.
                if !catalogue.is_checked()
                    && let Some(catalogue) = self.catalogues.change(&agency)
                {
                    catalogue.checked = catalogue.cursor;
                }
                self.to_check.remove(&agency);
                continue;
            }

            let signed_by = Arc::new(catalogue.agency.clone());
            let check = |record: &Record| Check {
                record: record.clone(),
                agency: Arc::clone(&signed_by),
                federation: self.federation,
            };
            let checks = records.iter().map(check).collect();

            self.next_request += 1;
            let id = self.next_request;
            self.checking.insert(id, PendingChecks { agency, records });
            self.outputs.push(Output::Verify { id, checks });
        }
        Ok(())
    }

    /// Abandons the verification of an agency's records, because the results would no longer apply
    /// to the stored ones. Records that are still unverified are handed out again.
    pub(super) fn cancel_verification(&mut self, agency: AgencyId) {
        self.checking.retain(|_, job| job.agency != agency);
    }

    /// Applies the results of a batch of signature checks.
    pub(super) fn on_verified(&mut self, id: u64, holds: &[bool]) -> Result<(), S::Error> {
        let Some(PendingChecks { agency, records }) = self.checking.remove(&id) else {
            return Ok(());
        };
        let Some(held) = self.catalogues.get(&agency) else { return Ok(()) };
        if holds.len() != records.len() {
            return Ok(()); // The agency is still queued, so the batch is retried.
        }

        let mut catalogue = held.clone();
        let is_complete = catalogue.head.as_ref().is_some_and(|head| catalogue.fulfils(head));
        let mut batch = Batch::of(catalogue.clone(), self.now);
        let mut refused = 0;

        for (record, holds) in records.into_iter().zip(holds) {
            catalogue.checked = catalogue.checked.max(record.position());
            if *holds {
                batch.judged.push((record, Standing::Verified));
                continue;
            }

            let held = self.store.record(&agency, record.position())?;
            if held.is_none_or(|held| held != record) {
                continue; // Superseded meanwhile.
            }
            refused += 1;
            // If the head commits to the invalid record, it must stay for the set to match.
            if is_complete {
                batch.judged.push((record, Standing::Quarantined));
            } else {
                catalogue.remove(&record);
                batch.remove.push(record.position());
            }
        }

        let quarantined = if is_complete { refused } else { 0 };
        let records = batch.judged.len().saturating_sub(quarantined);
        batch.catalogue = catalogue;
        self.commit(batch, None)?;
        self.outputs.push(Output::Event(Event::Verified { agency, records, refused }));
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
    pub(super) fn sift(
        &self,
        catalogue: &Catalogue,
        records: Vec<Record>,
    ) -> Result<SiftedRecords, S::Error> {
        let agency = catalogue.id();
        let is_short = records.len() <= CHECKED_AT_ONCE_MAX;

        let mut good = Vec::with_capacity(records.len());
        let mut bad = Vec::new();
        for record in records {
            if !is_short && self.store.position(&agency, &record.entity())?.is_none() {
                good.push((record, Standing::Unverified));
            } else if self.is_authentic(&record) {
                good.push((record, Standing::Verified));
            } else {
                bad.push(record);
            }
        }
        Ok(SiftedRecords { good, bad })
    }
}
