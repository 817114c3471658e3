//! The driver's part in removals: it signs and stores them, and erases the cells of removed
//! editions from the store, the search index and the stores that were set aside or left behind.
//!
//! Signed records have the first rows of a table, and the storage engine keeps replaced records in
//! its files. Only a rewrite of the store erases them.
//!
//! Invariants:
//! - An erasure counts as done only when all of that has succeeded. Otherwise it is repeated, also
//!   after a restart.
//! - Work that keeps failing is reported to the health check `removals`.
//! - Only personal data cause more than one rewrite a day.
//! - The node confirms a removal to others only after it has rewritten its store.

use std::error::Error;
use std::fs;
use std::time::Duration;

use dela_os::atomic_file::unless_missing;
use dela_os::data_folder;
use dela_protocol::federation::Federation;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::Statement;
use dela_protocol::removal::RemovalSet;
use dela_protocol::store::Store as _;
use dela_store::{CoveredRecords, Erasure, SledStore, StoreError, Urgency, delete_set_aside};
use tokio::time::Instant;

use super::Driver;
use crate::membership::moving::former::LeftFederation;
use crate::publish::storage::removal::superseding;
use crate::tasks::Backoff;
use dela_protocol::removal::retraction::complement;
use dela_protocol::replica::Replica;
use dela_protocol::time::Timestamp;

/// How often the driver checks for pending removals.
const CHECK_EVERY: Duration = Duration::from_millis(500);

/// How long an erasure waits after a removal. The record that replaces the covered one normally
/// arrives within this time.
const GRACE: Duration = Duration::from_secs(2);

/// How long an erasure lasts at least. Searchable values and combined tables follow the change log
/// on their own, within a quarter of this.
const DERIVED_FILES_WAIT: Duration = Duration::from_secs(1);

/// The pause between erasures is a second for so many bytes of records. A rewrite blocks the
/// driver, and takes longer in a larger store.
const BYTES_PER_PAUSE_SECOND: u64 = 1024 * 1024;

/// The shortest time between two rewrites for removals without personal data.
const ROUTINE_EVERY: Duration = Duration::from_secs(24 * 60 * 60);

/// The wait after an erasure has failed, as on a full disk. It doubles up to [`RETRY_MAX`].
const RETRY_MIN: Duration = Duration::from_secs(30);

/// The longest such wait. Each attempt may block the driver for a copy of the whole store.
const RETRY_MAX: Duration = Duration::from_secs(10 * 60);

/// The number of consecutive failures at which they are reported.
const REPORTED_FROM: u32 = 2;

/// How long the search index may take to erase its entries. It needs a minute to be rebuilt.
const SEARCH_WITHIN: Duration = Duration::from_secs(15 * 60);

/// The wait after removals could not be stored.
const SAVE_RETRY: Duration = Duration::from_secs(5);

/// The consecutive failures of one kind of work.
#[derive(Debug, Default)]
struct Failures {
    count: u32,
    last: String,
}

impl Failures {
    fn add(&mut self, error: &dyn Error) {
        self.count = self.count.saturating_add(1);
        self.last = error.to_string();
    }

    fn lasting_error(&self) -> Option<String> {
        (self.count >= REPORTED_FROM).then(|| self.last.clone())
    }

    fn backoff(&self) -> Duration {
        Backoff::new(RETRY_MIN, RETRY_MAX).pause(self.count)
    }
}

/// The timing of erasures.
#[derive(Debug)]
pub(super) struct Eraser {
    pub(super) check_at: Instant,
    /// The earliest time for the erasure that is waiting.
    due: Option<Instant>,
    last: Option<Instant>,
    /// An erasure that waits for the search index.
    running: Option<Erasure>,
    /// The revision of the removals whose datasets are already in the change log.
    announced: u64,
    /// The last change after which outdated remainders were dropped.
    tidied_through: u64,
    failed_saves: Failures,
    failed_erasures: Failures,
}

impl Eraser {
    pub(super) fn new() -> Self {
        Self {
            check_at: Instant::now(),
            due: None,
            last: None,
            running: None,
            announced: 0,
            tidied_through: 0,
            failed_saves: Failures::default(),
            failed_erasures: Failures::default(),
        }
    }

    /// Returns why the work keeps failing, if it does.
    fn failure(&self) -> Option<String> {
        let is_stuck =
            self.running.is_some() && self.last.is_some_and(|last| last.elapsed() > SEARCH_WITHIN);
        let search = is_stuck.then(|| "the search index cannot erase its entries".to_owned());
        self.failed_saves
            .lasting_error()
            .or_else(|| self.failed_erasures.lasting_error())
            .or(search)
    }
}

impl Driver {
    /// Runs a small write that must succeed on a full disk, in the room of the reserve.
    pub(super) fn with_disk_reserve(
        &mut self,
        write: impl FnOnce(&mut Self) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        self.disk.make_room();
        write(self)?;
        self.replica.flush()?;
        self.disk.keep_reserve();
        Ok(())
    }

    /// Adds entries to the change log, so that caches and derived data are updated.
    pub(super) fn log_entry_changes(
        &mut self,
        entries: &[(AgencyId, EntityId)],
    ) -> Result<(), StoreError> {
        if entries.is_empty() {
            return Ok(());
        }
        let now = self.now();
        self.with_disk_reserve(|driver| {
            let store = driver.replica.store();
            entries.iter().try_for_each(|(agency, entity)| store.note(agency, *entity, now))
        })?;
        self.is_status_stale = true;
        self.search.notify();
        Ok(())
    }

    /// Signs the agency's new removals, and stores all that have changed.
    pub(super) fn save_removals(&mut self) -> Result<(), StoreError> {
        let reader = self.reader.clone();
        let removals = reader.removals();
        let own_catalogue = self.replica.own_agency().and_then(|agency| reader.catalogue(&agency));
        if let Some(catalogue) = own_catalogue
            && removals.of(&catalogue.id()).is_some_and(|set| set.needs_signing(&catalogue.agency))
        {
            removals.change(&catalogue.agency, |set| self.replica.sign_removals(set));
        }

        if !removals.is_unsaved() {
            self.eraser.failed_saves = Failures::default();
            return Ok(());
        }
        self.with_disk_reserve(|driver| {
            if let Err(error) = removals.save() {
                tracing::error!(%error, "cannot store the removals; will retry");
                driver.eraser.failed_saves.add(&error);
                driver.eraser.check_at = Instant::now() + SAVE_RETRY;
            }
            Ok(())
        })
    }

    /// Does the work that removals have caused since the last call.
    pub(super) fn check_removals(&mut self) -> Result<(), StoreError> {
        self.eraser.check_at = Instant::now() + CHECK_EVERY;
        self.void_replaced_keys();
        self.drop_outdated_remainders()?;
        self.follow_new_removals()?;
        self.save_removals()?;

        // An erasure ends when the derived files and the search index have followed the store.
        let are_derived_files_erased =
            self.eraser.last.is_some_and(|last| last.elapsed() >= DERIVED_FILES_WAIT);
        if are_derived_files_erased
            && self.search.is_erased()
            && let Some(erasure) = self.eraser.running.take()
        {
            self.reader.removals().end_erasure(erasure);
        } else if let Some(urgency) = self.due_erasure()? {
            self.erase(urgency)?;
        }
        self.reader.removals().set_failure(self.eraser.failure());
        Ok(())
    }

    fn drop_outdated_remainders(&mut self) -> Result<(), StoreError> {
        let last_change = self.reader.last_change()?;
        if self.eraser.tidied_through == last_change {
            return Ok(());
        }
        self.eraser.tidied_through = last_change;

        let outdated = self.reader.outdated_remainders()?;
        if outdated.is_empty() {
            return Ok(());
        }
        self.with_disk_reserve(|driver| {
            let store = driver.replica.store();
            outdated.iter().try_for_each(|(agency, dataset)| store.drop_remainder(agency, dataset))
        })?;
        self.log_entry_changes(&outdated)
    }

    /// Announces the datasets that new removals concern, and schedules the erasure of their records.
    fn follow_new_removals(&mut self) -> Result<(), StoreError> {
        let revision = self.reader.removals().revision();
        let previous_revision = core::mem::replace(&mut self.eraser.announced, revision);
        let mut datasets = self.reader.removals().take_narrowed();
        // A new list can arrive, and be erased, before the statement that exempts it.
        for (agency, id) in &mut datasets {
            if self.reader.newest_of(agency, &complement(*id))?.is_some() {
                *id = complement(*id);
            } else {
                self.refetch_dropped_records(*agency)?;
            }
        }

        for agency in self.reader.removals().changed_since(previous_revision) {
            for covered in self.covered_records_of(&agency)? {
                datasets.push((agency, covered.remaining.dataset));
                self.reader.removals().mark(agency, covered.exposure);
            }
            if let Some(set) = self.reader.removals().of(&agency) {
                let entries = self.reader.retracted_entries(&set)?;
                datasets.extend(entries.iter().map(|record| (agency, record.entity())));
            }
        }
        self.log_entry_changes(&datasets)
    }

    fn refetch_dropped_records(&mut self, agency: AgencyId) -> Result<(), StoreError> {
        let now = self.now();
        self.with_disk_reserve(|driver| {
            let outputs = driver.replica.refetch_dropped(agency, now)?;
            driver.perform_outputs(outputs);
            Ok(())
        })
    }

    /// Drops other agencies' removals whose key is replaced: it may have been stolen. The agency
    /// signs its own again.
    fn void_replaced_keys(&self) {
        let removals = self.reader.removals();
        let own_agency = self.replica.own_agency();
        for agency in removals.agencies().iter().filter(|agency| Some(**agency) != own_agency) {
            let Some(removal_set) = removals.of(agency) else { continue };
            let Some(catalogue) = self.reader.catalogue(agency) else { continue };

            // The key that signed these removals may have been stolen.
            let has_newer_key = catalogue.agency.preferred(removal_set.agency()).is_gt();
            if has_newer_key {
                let is_own = false;
                removals.change(&catalogue.agency, |set| set.rekey(&catalogue.agency, is_own));
            }
        }
    }

    fn covered_records_of(&self, agency: &AgencyId) -> Result<Vec<CoveredRecords>, StoreError> {
        let set = self.reader.removals().of(agency);
        set.map_or(Ok(Vec::new()), |set| self.reader.covered_records(&set))
    }

    /// Returns the urgency of the erasure that is needed, unless it has to wait for the next day.
    fn wanted_erasure(&self) -> Result<Option<Urgency>, StoreError> {
        let removals = self.reader.removals();
        let urgency_by_agency = removals.marked();
        if urgency_by_agency.values().any(|urgency| *urgency == Urgency::Prompt) {
            return Ok(Some(Urgency::Prompt));
        }
        let mut is_wanted = removals.is_erasure_requested();
        if urgency_by_agency.is_empty() && !is_wanted {
            return Ok(None);
        }

        if self.had_routine_rewrite_today()? {
            return Ok(None);
        }

        for agency in urgency_by_agency.keys() {
            // A rewrite would keep the node's own records until the publisher has replaced them.
            let is_own = self.replica.own_agency() == Some(*agency);
            is_wanted |= !is_own || self.covered_records_of(agency)?.is_empty();
        }
        Ok(is_wanted.then_some(Urgency::Routine))
    }

    fn had_routine_rewrite_today(&self) -> Result<bool, StoreError> {
        let now = dela_os::clock::now();
        let last_rewrite = self.replica.store().last_routine_rewrite()?;
        // A time in the future came from a wrong clock.
        Ok(last_rewrite.is_some_and(|time| time <= now && now.since(time) < ROUTINE_EVERY))
    }

    /// Returns the urgency of the erasure that must start now, if there is one.
    fn due_erasure(&mut self) -> Result<Option<Urgency>, StoreError> {
        // Until its catalogue is back, a store that was set aside may be the agency's only copy.
        if self.eraser.running.is_some() || self.replica.is_recovering() {
            return Ok(None);
        }
        let Some(urgency) = self.wanted_erasure()? else {
            self.eraser.due = None;
            return Ok(None);
        };

        let now = Instant::now();
        // A rewrite blocks the driver for longer in a larger store, so the pause between two grows with it.
        let store_bytes: u64 = self.replica.catalogues().map(|catalogue| catalogue.bytes).sum();
        let pause = Duration::from_secs(store_bytes / BYTES_PER_PAUSE_SECOND);
        let due_at = *self.eraser.due.get_or_insert(now + GRACE);
        let has_paused = self.eraser.last.is_none_or(|last| last + pause <= now);
        let is_due = due_at <= now && has_paused;
        Ok(is_due.then_some(urgency))
    }

    fn erase(&mut self, urgency: Urgency) -> Result<(), StoreError> {
        let own_agency = self.replica.own_agency();
        for agency in self.reader.removals().marked().into_keys() {
            // The publisher replaces the node's own records.
            if Some(agency) != own_agency {
                self.drop_covered_records(agency)?;
            }
        }

        let erasure = self.reader.removals().begin_erasure(&self.reader);
        let rewritten = self.replica.store().rewrite()?.map_err(Box::<dyn Error>::from);
        let erased = rewritten.and_then(|()| self.erase_other_stores(&erasure));
        self.eraser.last = Some(Instant::now());
        self.eraser.due = None;
        if let Err(error) = erased {
            tracing::warn!(%error, "cannot erase the rows of removed files yet; will retry");
            self.eraser.failed_erasures.add(&*error);
            self.eraser.due = Some(Instant::now() + self.eraser.failed_erasures.backoff());
            return Ok(());
        }

        self.eraser.failed_erasures = Failures::default();
        tracing::info!("rewrote the store to erase the rows of removed files");
        if urgency == Urgency::Routine {
            self.replica.store().note_routine_rewrite(dela_os::clock::now())?;
        }
        if let Some(agency) = own_agency {
            self.mark_for_routine_erasure(agency)?;
        }

        self.search.request_erasure();
        self.eraser.running = Some(erasure);
        Ok(())
    }

    /// Drops another agency's records that its removals cover, and keeps what remains of their lists.
    fn drop_covered_records(&mut self, agency: AgencyId) -> Result<(), StoreError> {
        for CoveredRecords { remaining, signed_at, records, .. } in
            self.covered_records_of(&agency)?
        {
            let now = self.now();
            self.with_disk_reserve(|driver| {
                driver.replica.store().keep_remainder(&agency, &remaining, signed_at)?;
                let outputs = driver.replica.drop_records(agency, &records, now)?;
                driver.perform_outputs(outputs);
                Ok(())
            })?;
            self.log_entry_changes(&[(agency, remaining.dataset)])?;
        }
        Ok(())
    }

    /// The agency's own covered records stay in the store until they are replaced, which makes them
    /// urgent again.
    fn mark_for_routine_erasure(&self, own_agency: AgencyId) -> Result<(), StoreError> {
        for CoveredRecords { mut exposure, .. } in self.covered_records_of(&own_agency)? {
            exposure.is_personal_data = false;
            self.reader.removals().mark(own_agency, exposure);
        }
        Ok(())
    }

    fn erase_other_stores(&self, erasure: &Erasure) -> Result<(), Box<dyn Error>> {
        let removals = self.reader.removals();
        let removal_sets: Vec<_> =
            erasure.agencies().filter_map(|agency| removals.of(agency)).collect();
        if removal_sets.is_empty() {
            return Ok(());
        }
        let removal_sets: Vec<&RemovalSet> = removal_sets.iter().map(|set| &**set).collect();
        data_folder::delete_leftovers(removals.data_folder())?;

        // A damaged job may be the only record of its source, so only personal data justify this.
        let own_urgency = self.replica.own_agency().and_then(|own| removals.marked().remove(&own));
        if own_urgency == Some(Urgency::Prompt) {
            data_folder::empty_damaged_files(removals.data_folder())?;
        }

        let left_federations = LeftFederation::all(removals.data_folder());
        left_federations
            .iter()
            .try_for_each(|federation| self.erase_in_left_federation(federation, &removal_sets))
    }

    /// Erases removed editions from the store of a federation that the node has left. The agency's
    /// own records are replaced there, so that its catalogue is complete if it returns.
    fn erase_in_left_federation(
        &self,
        left: &LeftFederation,
        sets: &[&RemovalSet],
    ) -> Result<(), Box<dyn Error>> {
        let folder = left.folder.join(data_folder::STORE);
        let high_water = left.folder.join(data_folder::HIGH_WATER);
        // A backup has no store of a former federation.
        if !folder.is_dir() {
            return Ok(());
        }

        let store = SledStore::open(&folder, &high_water, left.id)?.store;
        delete_set_aside(&folder)?;
        let reader = store.reader();
        let now = self.clock.time;
        let has_affected_catalogue =
            sets.iter().any(|set| reader.catalogue(&set.agency().id()).is_some());
        if !has_affected_catalogue {
            return Ok(());
        }

        let has_charter = !store.acts()?.is_empty();
        let federation =
            if has_charter { Federation::chartered(left.id) } else { Federation::open(left.id) };
        let mut replica = self.replica.open_other(store, federation)?;
        for set in sets {
            for covered in reader.covered_records(set)? {
                replace_or_drop(&mut replica, set.agency().id(), &covered, now)?;
            }
        }

        replica.flush()?;
        replica.store().rewrite()??;
        // The index is built again if the node returns.
        unless_missing(fs::remove_dir_all(left.folder.join(data_folder::SEARCH)))?;
        Ok(())
    }
}

/// Replaces covered records if they are the replica's own and it may publish, and otherwise drops them.
fn replace_or_drop(
    replica: &mut Replica<SledStore>,
    agency: AgencyId,
    covered: &CoveredRecords,
    now: Timestamp,
) -> Result<(), StoreError> {
    let replacements: Vec<Statement> = superseding(covered);
    let is_replaced =
        replica.own_agency() == Some(agency) && replica.publish(replacements, now).is_ok();
    if !is_replaced {
        replica.store().keep_remainder(&agency, &covered.remaining, covered.signed_at)?;
        replica.drop_records(agency, &covered.records, now)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_is_reported_only_when_it_repeats() {
        let mut eraser = Eraser::new();
        let error = std::io::Error::other("the disk is full");

        eraser.failed_erasures.add(&error);
        assert_eq!(eraser.failure(), None);

        eraser.failed_erasures.add(&error);
        assert_eq!(eraser.failure(), Some(error.to_string()));
    }

    #[test]
    fn the_backoff_after_a_failure_doubles_up_to_a_limit() {
        let mut eraser = Eraser::new();
        let error = std::io::Error::other("the disk is full");

        let mut backoffs = Vec::new();
        for _ in 0..102 {
            eraser.failed_erasures.add(&error);
            backoffs.push(eraser.failed_erasures.backoff());
        }

        assert_eq!(backoffs[..2], [RETRY_MIN, RETRY_MIN * 2]);
        assert_eq!(backoffs.iter().max(), Some(&RETRY_MAX));
    }
}
