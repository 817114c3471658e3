//! Follows the store's change log, and keeps the planner's listings and offers current.
//!
//! The agency's own catalogue has its own follower, so that a request for a new file never waits
//! for other agencies' catalogues to be read.
//!
//! Invariant: an agency counts as complete only if its listings were read from a catalogue that
//! holds exactly the records of its newest known head, and that is not older than its replicas.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use dela_catalogue::language::words;
use dela_os::clock::now;
use dela_p2p::Topology;
use dela_protocol::catalogue::Catalogue;
use dela_protocol::edition::{DataFile, Editions};
use dela_protocol::federation::Admittance;
use dela_protocol::file_replicas::{FileKey, ListedFile, Offer, Offers};
use dela_protocol::id::{AgencyId, Digest, EntityId, FileId, NodeId};
use dela_protocol::record::{Position, RecordKind};
use dela_protocol::removal::RemovalSet;
use dela_protocol::replica::Policy;
use dela_store::{Reader, StoreError};
use parking_lot::Mutex;

use super::Shared;
use crate::control::status::DriverStatus;
use crate::files::availability::{is_served, servable_editions};
use crate::files::cache::DatasetRef;
use crate::publish::storage::own_files::{DatasetVisibility, hashes};
use crate::publish::storage::removal::shared_edition::SharedEdition;
use crate::query::{Index, IndexError};
use crate::tasks::{Backoff, Work};

/// How long changes gather after a refresh. They come by the thousand when a catalogue arrives.
const BURST: Duration = Duration::from_millis(200);

/// The pause before a refresh that failed or was overtaken by a commit is repeated.
const RETRY: Duration = Duration::from_secs(1);

static LISTINGS: Work = Work {
    id: "replica-listings",
    what: words("läsa katalogerna för kopior av filer", "read the catalogues for replication"),
    backoff: Backoff::new(RETRY, Duration::from_secs(60)),
};

/// The most changes that are read from the log. After more, every catalogue is scanned.
const CHANGES_MAX: usize = 100_000;

/// The changes of one agency that are always looked up one by one. With more, its catalogue is
/// scanned instead, unless it is [`SCAN_SPEEDUP`] times larger.
const LOOKUPS_MAX: usize = 256;

/// How many records of a bundle a scan reads for the cost of one lookup.
const SCAN_SPEEDUP: u64 = 16;

/// How long an offer may be ahead of its node's record. After that the node counts as a leaf: the
/// record of a 0.2.0 node with only private addresses never arrives.
const RECORD_WITHIN: Duration = Duration::from_secs(60);

/// The followers of the agency's own catalogue and of all others.
#[derive(Debug)]
pub(super) struct Followers {
    own: Mutex<Follower>,
    others: Mutex<Follower>,
    /// Whether all catalogues have been read once.
    is_loaded: AtomicBool,
    /// When each offering node without a known record was first seen.
    unlocated: Mutex<BTreeMap<NodeId, Instant>>,
}

impl Followers {
    pub(super) fn new() -> Self {
        let own = Mutex::new(Follower { is_own: true, ..Follower::default() });
        Self {
            own,
            others: Mutex::default(),
            is_loaded: AtomicBool::new(false),
            unlocated: Mutex::default(),
        }
    }

    /// Returns the nodes whose records may still be on their way.
    fn awaited(&self) -> BTreeSet<NodeId> {
        let nodes = self.unlocated.lock();
        nodes.iter().filter(|(_, at)| at.elapsed() < RECORD_WITHIN).map(|(node, _)| *node).collect()
    }

    fn with_hosts(&self, offers: Offers, topology: &Topology) -> Offers {
        self.note_unlocated(&offers, topology);
        let awaited = self.awaited();
        // Until its record arrives, a node counts as a host of its own.
        offers.located(|node| topology.host_of(node).or(awaited.get(node).map(NodeId::to_string)))
    }

    /// Remembers since when each offering node has lacked a record.
    fn note_unlocated(&self, offers: &Offers, topology: &Topology) {
        let nodes = offers.iter().map(|(_, offer)| offer.node);
        let unknown = nodes.filter(|node| !topology.nodes.contains_key(node));
        let mut unlocated = self.unlocated.lock();
        let first_seen_at =
            |node: NodeId| unlocated.get(&node).copied().unwrap_or_else(Instant::now);
        let still_unlocated = unknown.map(|node| (node, first_seen_at(node))).collect();
        *unlocated = still_unlocated;
    }

    pub(super) fn is_loaded(&self) -> bool {
        self.is_loaded.load(Ordering::Acquire)
    }
}

#[derive(Debug, Default)]
struct Follower {
    is_own: bool,
    /// The last change that has been applied.
    through: Option<u64>,
    /// The node's state at the last refresh, unless that must be repeated.
    version: Option<Version>,
    agencies: BTreeMap<AgencyId, FollowedAgency>,
    /// The own datasets whose changes the list of removals has yet to record.
    unrecorded: BTreeSet<EntityId>,
    /// The error of the last refresh, if it failed.
    failure: Option<String>,
}

#[derive(Debug)]
struct FollowedAgency {
    catalogue: Arc<Catalogue>,
    is_whole: bool,
    is_served: bool,
    /// Whether the files of some dataset could not be determined.
    has_gaps: bool,
    offer: Option<Offer>,
}

/// The parts of the driver's status that affect listings and offers.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Version {
    last_change: u64,
    root: Digest,
    behind: u64,
    council: Digest,
    policy: Arc<Policy>,
    is_own_whole: bool,
    topology: Arc<Topology>,
    awaited: BTreeSet<NodeId>,
}

impl Version {
    fn of(shared: &Shared, live: &DriverStatus) -> Self {
        Self {
            last_change: live.last_change,
            root: live.root,
            behind: live.behind,
            council: live.council.digest(),
            policy: Arc::clone(&live.policy),
            is_own_whole: live.is_whole(),
            topology: shared.index.topology(),
            awaited: shared.followers.awaited(),
        }
    }
}

/// Refreshes the listings whenever the store, the council, the policy or a role changes.
pub(super) async fn keep_refreshed(shared: Arc<Shared>) {
    let mut live = shared.index.live();
    let reporter = LISTINGS.reporter();
    loop {
        let version = Version::of(&shared, &live.borrow_and_update());
        let Some(refreshed) = shared.blocking(try_refresh).await else { return };
        let is_current = refreshed == Ok(true);
        let pause = reporter.record(refreshed).unwrap_or(RETRY);
        if !is_current {
            tokio::time::sleep(pause).await;
            continue;
        }
        tokio::time::sleep(BURST).await;
        if live.wait_for(|live| Version::of(&shared, live) != version).await.is_err() {
            return;
        }
    }
}

/// Like [`refresh`], with the error of a failure.
fn try_refresh(shared: &Shared) -> Result<bool, String> {
    let is_current = refresh(shared);
    let Followers { own, others, .. } = &shared.followers;
    let failure = [own, others].into_iter().find_map(|follower| follower.lock().failure.clone());
    failure.map_or(Ok(is_current), Err)
}

/// Brings all listings up to date. Returns whether they are. Blocks.
pub(super) fn refresh(shared: &Shared) -> bool {
    let is_own_current = refresh_own(shared);
    let is_current = shared.followers.others.lock().refresh(shared);
    is_own_current && is_current
}

/// Brings the listings of the agency's own files up to date. Returns whether they are. Blocks.
pub(super) fn refresh_own(shared: &Shared) -> bool {
    shared.followers.own.lock().refresh(shared)
}

/// Like [`refresh`], but does not wait for another thread once the listings are loaded.
pub(super) fn refresh_for_peer(shared: &Shared) {
    if shared.followers.is_loaded() {
        refresh_own(shared);
        if let Some(mut others) = shared.followers.others.try_lock() {
            others.refresh(shared);
        }
    } else {
        refresh(shared);
    }
}

/// Returns whether an agency is blocked, expelled or has resigned. One that the council's known
/// acts do not mention is not out: those acts may still be arriving.
pub(super) fn is_out(index: &Index, agency: &AgencyId) -> bool {
    let is_decided = {
        let live = index.driver_status();
        live.policy.blocks(agency) || live.council.member(agency).is_some()
    };
    is_decided && !is_served(index, agency)
}

impl Follower {
    /// Catches up if anything has changed, and returns whether the follower is current.
    fn refresh(&mut self, shared: &Shared) -> bool {
        let version = Version::of(shared, &shared.index.driver_status());
        if self.version.as_ref() == Some(&version)
            && self.through == shared.index.last_change().ok()
        {
            return true;
        }

        self.failure = None;
        let is_current = self.catch_up(shared, version.is_own_whole).unwrap_or_else(|error| {
            self.failure = Some(error.to_string());
            self.through = None;
            false
        });
        self.version = is_current.then_some(version);
        shared.inputs_changed();
        is_current
    }

    /// Applies the changes since the last call. Returns whether no commit came in between.
    fn catch_up(&mut self, shared: &Shared, is_own_whole: bool) -> Result<bool, IndexError> {
        let reader = shared.index.reader();
        let (catalogues, last) = reader.catalogues_through();
        let changes = self.changed_entities(reader, last)?;

        let unchanged = BTreeSet::new();
        let mut is_current = true;
        for catalogue in &catalogues {
            let agency = catalogue.id();
            if shared.stop.is_cancelled() {
                return Ok(false);
            }
            if self.covers(shared, &agency) {
                let changed =
                    changes.as_ref().map(|changes| changes.get(&agency).unwrap_or(&unchanged));
                is_current &= self.update_listings(shared, catalogue, changed, is_own_whole)?;
            }
        }

        if self.is_own {
            self.record_removals(shared)?;
        }
        self.update_offers(shared);
        self.through = Some(last);
        if !self.is_own {
            shared.followers.is_loaded.store(true, Ordering::Release);
        }
        Ok(is_current)
    }

    /// One follower covers the agency's own catalogue, and the other covers all the rest.
    fn covers(&self, shared: &Shared, agency: &AgencyId) -> bool {
        (*agency == shared.own) == self.is_own
    }

    /// Returns the changed entities of each agency, or `None` if the log does not have them all.
    fn changed_entities(
        &self,
        reader: &Reader,
        last: u64,
    ) -> Result<Option<BTreeMap<AgencyId, BTreeSet<EntityId>>>, StoreError> {
        let Some(through) = self.through else { return Ok(None) };
        let count = usize::try_from(last.saturating_sub(through)).unwrap_or(usize::MAX);
        if count > CHANGES_MAX {
            return Ok(None);
        }
        let changes = reader.changes_after(through, count)?;
        let ends_elsewhere = changes.last().is_some_and(|change| change.number != last);
        let has_log_gaps = changes.len() != count || ends_elsewhere;
        if has_log_gaps {
            return Ok(None);
        }

        let mut changed: BTreeMap<AgencyId, BTreeSet<EntityId>> = BTreeMap::new();
        for change in changes {
            changed.entry(change.agency).or_default().insert(change.entity);
        }
        Ok(Some(changed))
    }

    /// Updates the listings of one agency. Returns whether its catalogue stayed the same meanwhile.
    fn update_listings(
        &mut self,
        shared: &Shared,
        catalogue: &Arc<Catalogue>,
        changed: Option<&BTreeSet<EntityId>>,
        is_own_whole: bool,
    ) -> Result<bool, IndexError> {
        let agency = catalogue.id();
        let before = self.agencies.get(&agency);
        let same_as_before = before.filter(|before| Arc::ptr_eq(&before.catalogue, catalogue));
        let is_whole = match same_as_before {
            Some(before) => before.is_whole,
            None => is_whole(catalogue) && !is_stale(shared, catalogue),
        };
        let is_served = is_served(&shared.index, &agency);

        let had_gaps = before.is_some_and(|before| before.has_gaps);
        let was_filled = before.is_some_and(|before| is_filled(&before.catalogue));
        let has_just_arrived = is_filled(catalogue) && !was_filled;
        let has_new_standing = before.is_none_or(|before| before.is_served != is_served);
        let may_close_gaps = had_gaps && (is_whole || has_just_arrived);
        let looked_up = match changed {
            Some(changed) if !has_new_standing && !may_close_gaps => {
                changed_datasets(shared, catalogue, changed)?
            }
            _ => None,
        };
        // Only a scan of all datasets can show that the earlier gaps are closed.
        let keeps_gaps = had_gaps && looked_up.is_some();
        let datasets = match looked_up {
            Some(datasets) => datasets,
            None => all_datasets(shared, &agency, is_served, before.is_some())?,
        };

        let has_no_changes = changed.is_some_and(BTreeSet::is_empty);
        let offer = match same_as_before {
            Some(before) if has_no_changes => before.offer.clone(),
            _ => signed_offer(&shared.index, &agency)?,
        };

        let are_all_files_known = list_datasets(shared, agency, &datasets);
        let has_gaps = keeps_gaps || !are_all_files_known;
        let is_current = is_still_current(shared, catalogue);
        let is_recovering = self.is_own && !is_own_whole;
        let is_complete = is_current && is_whole && is_served && !has_gaps && !is_recovering;
        if is_complete {
            shared.state().complete.insert(agency);
        } else {
            shared.state().complete.remove(&agency);
            let may_have_new_removals = has_just_arrived || !has_no_changes;
            if !self.is_own && may_have_new_removals {
                delete_removed(shared, catalogue);
            }
        }

        if self.is_own {
            self.unrecorded.extend(datasets);
        }
        let catalogue = Arc::clone(catalogue);
        self.agencies
            .insert(agency, FollowedAgency { catalogue, is_whole, is_served, has_gaps, offer });
        Ok(is_current)
    }

    /// Compares the changed own datasets with the list of removals, if the catalogue is complete.
    /// Hiding a dataset on this node removes nothing, so this reads the signed editions.
    fn record_removals(&mut self, shared: &Shared) -> Result<(), IndexError> {
        if self.unrecorded.is_empty() || !shared.state().complete.contains(&shared.own) {
            return Ok(());
        }

        let own_files = shared.publisher.own_files();
        let mut datasets = Vec::new();
        for dataset in &self.unrecorded {
            let mut editions = Vec::new();
            if matches!(own_files.standing(dataset)?, DatasetVisibility::Public) {
                for DataFile { name, editions: signed } in own_files.signed(dataset)? {
                    editions.extend(signed.iter().map(|edition| SharedEdition {
                        file: edition.file,
                        name: name.clone(),
                        bytes: edition.bytes,
                        issued_at: edition.issued_at,
                    }));
                }
            }
            datasets.push((*dataset, editions));
        }

        let signed = shared.index.reader().removals().of(&shared.own);
        let position = position_without_removed(&shared.index, signed.as_deref())?;
        shared.ledger().update(datasets, signed.as_deref(), position, now());
        self.unrecorded.clear();
        Ok(())
    }

    /// Replaces the offers of the agencies that this follower covers.
    fn update_offers(&self, shared: &Shared) {
        let (council, policy) = {
            let live = shared.index.driver_status();
            (Arc::clone(&live.council), Arc::clone(&live.policy))
        };
        let is_in_good_standing = |agency: &AgencyId| {
            matches!(council.admittance(agency), Admittance::Full)
                && (self.is_own || !policy.blocks(agency))
        };
        let covered_offers = self
            .agencies
            .iter()
            .filter(|(agency, _)| is_in_good_standing(agency))
            .filter_map(|(agency, followed)| Some((agency, followed.offer.as_ref()?)));

        let mut state = shared.state();
        let other_offers = state.offers.iter().filter(|(agency, _)| !self.covers(shared, agency));
        let offers: Offers = other_offers
            .chain(covered_offers)
            .map(|(agency, offer)| (*agency, offer.clone()))
            .collect();
        let offers = shared.followers.with_hosts(offers, &shared.index.topology());
        if offers != *state.offers {
            let offers = Arc::new(offers);
            shared.cache.downloader().set_offers(Arc::clone(&offers));
            state.planner.set_offers(Arc::clone(&offers), now());
            state.offers = offers;
        }

        let offers = Arc::clone(&state.offers);
        drop(state);
        let offering =
            offers.iter().map(|(agency, _)| *agency).filter(|agency| *agency != shared.own);
        shared.ledger().set_agencies(offering, |agency| is_out(&shared.index, agency));
    }
}

/// Returns the earliest position of the agency's catalogue that may be free of its removed editions.
fn position_without_removed(
    index: &Index,
    signed: Option<&RemovalSet>,
) -> Result<Position, IndexError> {
    let own_position = || index.own_position().map(Option::unwrap_or_default);
    let position_before = own_position()?;

    // A removal is signed before its records are replaced. Given the present position, a holder that
    // has rewritten its store there would confirm the removal, although it still has the rows.
    if let Some(signed) = signed
        && !index.reader().covered_records(signed)?.is_empty()
    {
        return Ok(position_before.next());
    }
    // The records may have been replaced a moment ago.
    own_position()
}

/// Gives the planner the files of some datasets. Returns whether all could be determined.
fn list_datasets(shared: &Shared, agency: AgencyId, datasets: &BTreeSet<EntityId>) -> bool {
    if !datasets.is_empty() {
        // A file may be moving from one dataset to another.
        shared.state().complete.remove(&agency);
    }

    let mut are_all_files_known = true;
    for dataset in datasets {
        let files = servable_editions(&shared.index, DatasetRef { agency, dataset: *dataset });
        are_all_files_known &= files.is_some();
        let listed = listed_editions(&files.unwrap_or_default());
        shared.state().planner.list(agency, *dataset, &listed, now());
    }
    are_all_files_known
}

/// Returns whether no commit has replaced a catalogue since it was read.
fn is_still_current(shared: &Shared, catalogue: &Arc<Catalogue>) -> bool {
    let current = shared.index.reader().catalogue(&catalogue.id());
    current.is_some_and(|current| Arc::ptr_eq(&current, catalogue))
}

/// Returns whether the store shows exactly the records of the agency's newest known head.
fn is_whole(catalogue: &Catalogue) -> bool {
    catalogue.claimed.is_none()
        && catalogue.is_checked()
        && catalogue.head.as_ref().is_some_and(|head| catalogue.fulfils(head))
}

/// Returns whether the store has shown all records of some head, although a newer one may be known.
fn is_filled(catalogue: &Catalogue) -> bool {
    catalogue.head.is_some() && catalogue.is_checked()
}

/// Returns whether the store has an older state of a catalogue than this node once had.
fn is_stale(shared: &Shared, catalogue: &Catalogue) -> bool {
    let head = catalogue.head.as_ref();
    head.is_some_and(|head| shared.storage.is_ahead_of(&catalogue.id(), head.position()))
}

/// Returns the offer that an agency has signed, whatever its standing.
pub(super) fn signed_offer(index: &Index, agency: &AgencyId) -> Result<Option<Offer>, StoreError> {
    Ok(index.reader().newest_of(agency, &Offer::entity(agency))?.and_then(|record| record.offer()))
}

/// Returns the datasets whose files these changes may affect, or `None` if a scan is needed.
fn changed_datasets(
    shared: &Shared,
    catalogue: &Catalogue,
    changed: &BTreeSet<EntityId>,
) -> Result<Option<BTreeSet<EntityId>>, StoreError> {
    let reader = shared.index.reader();
    let agency = catalogue.id();
    let lookup_cost = u64::try_from(changed.len()).unwrap_or(u64::MAX).saturating_mul(SCAN_SPEEDUP);
    let is_scan_faster = changed.len() > LOOKUPS_MAX && lookup_cost > catalogue.live_count;
    if is_scan_faster {
        return Ok(None);
    }

    // A removal may have left only the remainder of a list of editions, and that may be gone by now.
    let may_have_lost_lists = reader.removals().of(&agency).is_some() && agency != shared.own;
    let mut datasets = BTreeSet::new();
    for entity in changed {
        let has_editions =
            reader.agency_of(&EntityId::of(&agency, &Editions::iri(entity))).is_some();
        if has_editions || may_have_lost_lists {
            datasets.insert(*entity);
        }
        // A withdrawal names the IRI of the editions. A record that is gone names nothing.
        let Some(record) = reader.newest_of(&agency, entity)? else { return Ok(None) };
        let Ok(Some(iri)) = record.iri() else { return Ok(None) };
        datasets.extend(Editions::dataset_of(&iri));
    }
    Ok(Some(datasets))
}

/// Returns the datasets of an agency that have editions, or that the planner lists.
fn all_datasets(
    shared: &Shared,
    agency: &AgencyId,
    is_served: bool,
    may_be_listed: bool,
) -> Result<BTreeSet<EntityId>, StoreError> {
    let mut datasets = BTreeSet::new();
    if may_be_listed {
        let state = shared.state();
        let listed = state.planner.datasets().filter(|(listed, _)| listed == agency);
        datasets.extend(listed.map(|(_, dataset)| dataset));
    }
    if *agency == shared.own {
        datasets.extend(shared.ledger().datasets());
    }
    if is_served {
        for record in shared.index.reader().records_of_kind(agency, RecordKind::Editions) {
            if let Ok(editions) = Editions::decode(record?.body()) {
                datasets.insert(editions.dataset);
            }
        }
        let remainders = shared.index.reader().remainders()?.into_iter();
        datasets
            .extend(remainders.filter(|(owner, _)| owner == agency).map(|(_, dataset)| dataset));
    }
    Ok(datasets)
}

fn listed_editions(files: &[DataFile]) -> Vec<ListedFile> {
    let editions = files.iter().flat_map(|file| file.editions.iter().enumerate());
    editions
        .map(|(age, edition)| ListedFile {
            file: edition.file,
            bytes: edition.bytes,
            is_newest: age == 0,
        })
        .collect()
}

/// Deletes the replicas of an incomplete catalogue whose removal has arrived. The planner keeps
/// them, because it cannot tell a removal from a record that has not arrived.
///
/// While the catalogue is first being filled, a dataset that drops a file proves nothing: another
/// dataset may share it.
fn delete_removed(shared: &Shared, catalogue: &Catalogue) {
    let index = &shared.index;
    let agency = &catalogue.id();
    let removals = index.reader().removals().of(agency);
    let has_signed_removal = |dataset: &EntityId, file: FileId| {
        let mut signed = removals.iter().flat_map(|set| set.removals());
        signed.any(|removal| removal.dataset == *dataset && removal.file == file)
    };
    let has_reliable_file_list = |dataset: &EntityId| {
        is_filled(catalogue)
            && !is_stale(shared, catalogue)
            && matches!(index.reader().file_list(agency, dataset), Ok(Some(_)))
    };
    let no_longer_shares = |dataset: &EntityId, file: FileId| {
        index.public_files(agency, dataset).is_ok_and(|files| !hashes(&files).contains(&file))
    };

    delete_unlisted(shared, Some(agency), |key, dataset| {
        // Otherwise the file may be absent only because its record has not arrived.
        let is_absence_proof = index.hidden().hides(dataset)
            || has_signed_removal(dataset, key.file)
            || has_reliable_file_list(dataset);
        is_absence_proof && no_longer_shares(dataset, key.file)
    });
}

/// Deletes some of the replicas without a listing, of one agency or of all. `must_go` receives the
/// dataset for which each was fetched.
pub(super) fn delete_unlisted(
    shared: &Shared,
    agency: Option<&AgencyId>,
    must_go: impl Fn(&FileKey, &EntityId) -> bool,
) {
    let unlisted: Vec<FileKey> = {
        let state = shared.state();
        let keys =
            state.planner.copies().filter(|copy| copy.dataset.is_none()).map(|copy| copy.key);
        keys.filter(|key| agency.is_none_or(|agency| key.agency == *agency)).collect()
    };

    for key in unlisted {
        let note = shared.storage.note(&key.file).unwrap_or_default();
        let is_due = note.get(&key.agency).is_some_and(|holding| must_go(&key, &holding.dataset));
        if is_due && shared.release(&key) {
            shared.state().planner.lost(&key.file, now());
        }
    }
}
