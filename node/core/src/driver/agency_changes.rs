//! Logs a change for every entry of an agency that is renamed, or whose files are no longer served.
//!
//! Both change the responses about its entries, although their records stay the same.
//!
//! Invariant: an agency's new state is stored after its entries are logged, so a crash loses no event.

use std::collections::BTreeSet;
use std::sync::Arc;

use dela_os::disk::DiskSpace;
use dela_protocol::agency::profile_iri;
use dela_protocol::federation::Federation;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::Position;
use dela_protocol::replica::Policy;
use dela_store::StoreError;

use super::Driver;
use crate::files::availability::ensure_served_under;
use crate::query::listings::Marks;
use crate::query::{IndexError, dataset_kind, profile_in};

/// The most changes that one check reads. After more, it checks all agencies.
const CHANGES_MAX: usize = 10_000;

/// The records and the rules at the last check.
#[derive(Debug)]
pub(super) struct LastCheck {
    change: u64,
    council: Arc<Federation>,
    policy: Arc<Policy>,
}

impl Driver {
    /// Checks the agencies that may have changed since the last call.
    pub(super) fn check_agencies(&mut self) -> Result<(), StoreError> {
        let last_check = self.agencies_checked.replace(LastCheck {
            change: self.reader.last_change()?,
            council: Arc::clone(&self.council),
            policy: Arc::clone(&self.policy),
        });

        let is_first_check = last_check.is_none();
        for agency in self.agencies_to_check(last_check.as_ref())? {
            self.check_agency(agency, is_first_check)?;
        }
        self.check_dropped_listers()
    }

    pub(super) fn check_own_agency(&mut self) -> Result<(), StoreError> {
        let is_first_check = false;
        let own_agency = self.replica.own_agency();
        own_agency.map_or(Ok(()), |agency| self.check_agency(agency, is_first_check))
    }

    /// Returns the agencies whose records have changed since a check, or else all of them.
    fn agencies_to_check(
        &self,
        last_check: Option<&LastCheck>,
    ) -> Result<BTreeSet<AgencyId>, StoreError> {
        // A change of the council or the policy can concern any agency.
        if let Some(last) = last_check
            && Arc::ptr_eq(&last.council, &self.council)
            && Arc::ptr_eq(&last.policy, &self.policy)
        {
            let changes = self.reader.changes_after(last.change, CHANGES_MAX)?;
            if changes.len() < CHANGES_MAX {
                return Ok(changes.iter().map(|change| change.agency).collect());
            }
        }
        Ok(self.reader.catalogues().iter().map(|catalogue| catalogue.id()).collect())
    }

    fn check_agency(&mut self, agency: AgencyId, is_first_check: bool) -> Result<(), StoreError> {
        let name = self.agency_name(&agency)?;
        let is_own = self.replica.own_agency() == Some(agency);
        let has_departed =
            !is_own && ensure_served_under(&self.council, &self.policy, &agency).is_err();
        self.listed.cache.set_departed(agency, has_departed);
        let is_served = if is_own { !self.withholds_files } else { !has_departed };

        let marks = self.listed.cache.of(&self.reader, &agency)?;
        let former_marks =
            self.listed.announced.insert(agency, Arc::clone(&marks)).unwrap_or_default();
        let state = encode_state(&name, is_served, &marks);
        let has_only_new_marks = |stored: &[u8]| {
            stored == encode_state(&name, is_served, &former_marks)
                && former_marks.decisions.aliases == marks.decisions.aliases
        };

        let mut outdated = match self.replica.store().agency_state(&agency)? {
            Some(stored) if stored == state => return Ok(()),
            // The entries that the marks concern are added below.
            Some(stored) if has_only_new_marks(&stored) => Vec::new(),
            Some(_) => self.entries_of(agency, None)?,
            None if is_first_check => Vec::new(),
            None => self.entries_before_profile(agency)?,
        };
        outdated.extend(self.entries_with_changed_marks(agency, &former_marks, &marks)?);
        outdated.sort_unstable();
        outdated.dedup();
        self.log_entry_changes(&outdated)?;

        // The state is stored last, so that a crash loses no change.
        self.store_agency_state(&agency, &state)
    }

    fn agency_name(&self, agency: &AgencyId) -> Result<String, StoreError> {
        match profile_in(&self.reader, agency) {
            Ok(profile) => Ok(profile.name),
            Err(IndexError::Storage(error)) => Err(error),
            // Requests for the agency's entries report an unreadable profile.
            Err(_) => Ok(String::new()),
        }
    }

    fn store_agency_state(&mut self, agency: &AgencyId, state: &[u8]) -> Result<(), StoreError> {
        let store = |driver: &mut Self| driver.replica.store().set_agency_state(agency, state);
        if self.disk.room() == DiskSpace::Ample {
            store(self)
        } else {
            self.with_disk_reserve(store)
        }
    }

    /// Returns the entries of a new agency that arrived before its name.
    fn entries_before_profile(
        &self,
        agency: AgencyId,
    ) -> Result<Vec<(AgencyId, EntityId)>, StoreError> {
        let profile = self.reader.newest(&EntityId::of(&agency, &profile_iri(&agency)))?;
        let named_at = profile.map_or_default(|record| record.position());
        self.entries_of(agency, Some(named_at))
    }

    /// Returns an agency's entries. With `before`, returns only those at earlier positions.
    fn entries_of(
        &self,
        agency: AgencyId,
        before: Option<Position>,
    ) -> Result<Vec<(AgencyId, EntityId)>, StoreError> {
        let mut entries = Vec::new();
        for record in self.reader.records(&agency) {
            let record = record?;
            if before.is_some_and(|end| record.position() >= end) {
                break;
            }
            if dataset_kind(record.kind()).is_some() {
                entries.push((agency, record.entity()));
            }
        }
        Ok(entries)
    }
}

/// Returns the stored form of everything about an agency that the responses about its entries show.
fn encode_state(name: &str, is_served: bool, marks: &Marks) -> Vec<u8> {
    let mut state = name.as_bytes().to_vec();
    state.push(u8::from(is_served));
    if !marks.is_empty() {
        state.extend_from_slice(marks.digest().as_bytes());
    }
    state
}
