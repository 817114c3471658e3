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
use dela_protocol::id::{AgencyId, Digest, EntityId, NodeId};
use dela_protocol::record::RecordKind;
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

    fn locate(&self, offers: Offers, topology: &Topology) -> Offers {
        let nodes = offers.iter().map(|(_, offer)| offer.node);
        let unknown = nodes.filter(|node| !topology.nodes.contains_key(node));
        let mut seen = self.unlocated.lock();
        let first_seen_at = |node: NodeId| seen.get(&node).copied().unwrap_or_else(Instant::now);
        let unlocated = unknown.map(|node| (node, first_seen_at(node))).collect();
        *seen = unlocated;
        drop(seen);

        let awaited = self.awaited();
        offers.located(|node| topology.host_of(node).or(awaited.get(node).map(NodeId::to_string)))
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
pub(super) async fn follow(shared: Arc<Shared>) {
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
        let changes = self.changes(reader, last)?;

        let none = BTreeSet::new();
        let mut is_current = true;
        for catalogue in &catalogues {
            let agency = catalogue.id();
            if shared.stop.is_cancelled() {
                return Ok(false);
            }
            // One follower covers the agency's own catalogue, and the other covers all the rest.
            if (agency == shared.own) == self.is_own {
                let changed = changes.as_ref().map(|all| all.get(&agency).unwrap_or(&none));
                is_current &= self.update(shared, catalogue, changed, is_own_whole)?;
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

    /// Returns the changed entities of each agency, or `None` if the log does not have them all.
    fn changes(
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
        if changes.len() != count || changes.last().is_some_and(|change| change.number != last) {
            return Ok(None);
        }

        let mut changed: BTreeMap<AgencyId, BTreeSet<EntityId>> = BTreeMap::new();
        for change in changes {
            changed.entry(change.agency).or_default().insert(change.entity);
        }
        Ok(Some(changed))
    }

    /// Updates the listings of one agency. Returns whether its catalogue stayed the same meanwhile.
    fn update(
        &mut self,
        shared: &Shared,
        catalogue: &Arc<Catalogue>,
        changed: Option<&BTreeSet<EntityId>>,
        is_own_whole: bool,
    ) -> Result<bool, IndexError> {
        let index = &shared.index;
        let agency = catalogue.id();
        let before = self.agencies.get(&agency);
        let is_same = before.is_some_and(|before| Arc::ptr_eq(&before.catalogue, catalogue));
        let is_whole = match before {
            Some(before) if is_same => before.is_whole,
            _ => is_whole(catalogue) && !is_stale(shared, catalogue),
        };
        let is_served = is_served(index, &agency);

        let has_gaps = before.is_some_and(|before| before.has_gaps);
        let has_arrived =
            is_filled(catalogue) && before.is_none_or(|before| !is_filled(&before.catalogue));
        let must_scan = before.is_none_or(|before| before.is_served != is_served)
            || (has_gaps && (is_whole || has_arrived));
        let looked_up = match changed {
            Some(changed) if !must_scan => changed_datasets(shared, catalogue, changed)?,
            _ => None,
        };
        let mut has_gaps = has_gaps && looked_up.is_some();
        let datasets = match looked_up {
            Some(datasets) => datasets,
            None => all_datasets(shared, &agency, is_served, before.is_some())?,
        };

        let is_unchanged = is_same && changed.is_some_and(BTreeSet::is_empty);
        let offer = match before {
            Some(before) if is_unchanged => before.offer.clone(),
            _ => signed_offer(index, &agency)?,
        };

        if !datasets.is_empty() {
            // A file may be moving from one dataset to another.
            shared.state().complete.remove(&agency);
        }
        for dataset in &datasets {
            let files = servable_editions(index, DatasetRef { agency, dataset: *dataset });
            has_gaps |= files.is_none();
            let listed = listed(&files.unwrap_or_default());
            shared.state().planner.list(agency, *dataset, &listed, now());
        }

        let is_current = index
            .reader()
            .catalogue(&agency)
            .is_some_and(|current| Arc::ptr_eq(&current, catalogue));
        if is_current && is_whole && is_served && !has_gaps && (is_own_whole || !self.is_own) {
            shared.state().complete.insert(agency);
        } else {
            shared.state().complete.remove(&agency);
            if !self.is_own && (has_arrived || changed.is_none_or(|changed| !changed.is_empty())) {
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

        let position = shared.index.own_position()?.unwrap_or_default();
        let signed = shared.index.reader().removals().of(&shared.own);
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
        let counts = |agency: &AgencyId| {
            matches!(council.admittance(agency), Admittance::Full)
                && (self.is_own || !policy.blocks(agency))
        };
        let followed = || {
            let agencies = self.agencies.iter().filter(|(agency, _)| counts(agency));
            agencies.filter_map(|(agency, entry)| Some((agency, entry.offer.as_ref()?)))
        };
        let is_covered = |agency: &AgencyId| (*agency == shared.own) == self.is_own;

        let mut state = shared.state();
        let combined =
            state.offers.iter().filter(|(agency, _)| !is_covered(agency)).chain(followed());
        let offers: Offers = combined.map(|(agency, offer)| (*agency, offer.clone())).collect();
        let offers = shared.followers.locate(offers, &shared.index.topology());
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
    let mut datasets = BTreeSet::new();
    let cost = u64::try_from(changed.len()).unwrap_or(u64::MAX).saturating_mul(SCAN_SPEEDUP);
    if changed.len() > LOOKUPS_MAX && cost > catalogue.live_count {
        return Ok(None);
    }

    let has_removals = reader.removals().of(&agency).is_some();
    for entity in changed {
        // A removal may have left only the remainder of the list, and that may be gone by now.
        if reader.agency_of(&EntityId::of(&agency, &Editions::iri(entity))).is_some()
            || (has_removals && agency != shared.own)
        {
            datasets.insert(*entity);
        }
        // A withdrawal names the IRI of the editions. A record that is gone names nothing.
        let record = reader.newest_of(&agency, entity)?;
        let Some(Ok(Some(iri))) = record.map(|record| record.iri()) else { return Ok(None) };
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

fn listed(files: &[DataFile]) -> Vec<ListedFile> {
    let editions = files.iter().flat_map(|file| file.editions.iter().enumerate());
    editions
        .map(|(age, it)| ListedFile { file: it.file, bytes: it.bytes, is_newest: age == 0 })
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
    delete_unlisted(shared, Some(agency), |key, dataset| {
        let mut signed = removals.iter().flat_map(|set| set.removals());
        let is_known = index.hidden().hides(dataset)
            || signed.any(|removal| (removal.dataset, removal.file) == (*dataset, key.file))
            || (is_filled(catalogue)
                && !is_stale(shared, catalogue)
                && matches!(index.reader().file_list(agency, dataset), Ok(Some(_))));
        is_known
            && index
                .public_files(agency, dataset)
                .is_ok_and(|files| !hashes(&files).contains(&key.file))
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
