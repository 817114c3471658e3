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
        let last = self.agencies_checked.replace(LastCheck {
            change: self.reader.last_change()?,
            council: Arc::clone(&self.council),
            policy: Arc::clone(&self.policy),
        });
        let is_first_check = last.is_none();

        // A change of the council or the policy can concern any agency, so all are checked then.
        let with_same_rules = last.filter(|last| {
            Arc::ptr_eq(&last.council, &self.council) && Arc::ptr_eq(&last.policy, &self.policy)
        });
        let changes = match with_same_rules {
            Some(last) => Some(self.reader.changes_after(last.change, CHANGES_MAX)?),
            None => None,
        };
        let agencies: BTreeSet<AgencyId> = match changes {
            Some(changes) if changes.len() < CHANGES_MAX => {
                changes.iter().map(|change| change.agency).collect()
            }
            _ => self.reader.catalogues().iter().map(|catalogue| catalogue.id()).collect(),
        };

        for agency in agencies {
            self.check_agency(agency, is_first_check)?;
        }
        self.check_dropped_listers()
    }

    fn check_agency(&mut self, agency: AgencyId, is_first_check: bool) -> Result<(), StoreError> {
        let name = match profile_in(&self.reader, &agency) {
            Ok(profile) => profile.name,
            Err(IndexError::Storage(error)) => return Err(error),
            // Requests for the agency's entries report an unreadable profile.
            Err(_) => String::new(),
        };
        let is_served = self.replica.own_agency() == Some(agency)
            || ensure_served_under(&self.council, &self.policy, &agency).is_ok();
        self.listed.cache.set_departed(agency, !is_served);

        let marks = self.listed.cache.of(&self.reader, &agency)?;
        let former = self.listed.announced.insert(agency, Arc::clone(&marks)).unwrap_or_default();
        let state_with = |marks: &Marks| {
            let mut state = name.as_bytes().to_vec();
            state.push(u8::from(is_served));
            if !marks.is_empty() {
                state.extend_from_slice(marks.digest().as_bytes());
            }
            state
        };
        let state = state_with(&marks);

        let mut outdated = match self.replica.store().agency_state(&agency)? {
            Some(known) if known == state => return Ok(()),
            // Only the marks have changed. The entries that they concern are added below.
            Some(known)
                if known == state_with(&former)
                    && former.decisions.aliases == marks.decisions.aliases =>
            {
                Vec::new()
            }
            Some(_) => self.entries_of(agency, None)?,
            None if is_first_check => Vec::new(),
            // Of a new agency, only the entries that arrived before its name.
            None => {
                let profile = self.reader.newest(&EntityId::of(&agency, &profile_iri(&agency)))?;
                let named_at = profile.map_or_default(|record| record.position());
                self.entries_of(agency, Some(named_at))?
            }
        };
        outdated.extend(self.entries_with_changed_marks(agency, &former, &marks)?);
        outdated.sort_unstable();
        outdated.dedup();
        self.announce(&outdated)?;

        let store = |driver: &mut Self| driver.replica.store().set_agency_state(&agency, &state);
        if self.disk.room() == DiskSpace::Ample { store(self) } else { self.with_reserve(store) }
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
