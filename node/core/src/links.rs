//! Link checking: fetches the URLs in the distributions of this agency's datasets, and shares the
//! files found there.
//!
//! [`Links`] stores the results, and [`LinkChecker`](checker::LinkChecker)
//! makes the requests. [`dela_catalogue::links`] defines the name of a fetched file, so that all
//! nodes agree on it.
//!
//! Invariants:
//! - No link is fetched until the publisher enables link checking. A fetched file is shared while
//!   checking is enabled and its link is in the description, or until the link that took its place
//!   has delivered. It then moves to the trash.
//! - A file uploaded manually under the same name is kept, and a file removed manually is not
//!   shared again automatically.
//! - After a restore, only requested links are fetched until a person turns checking on again.
//! - The links of listed datasets follow their source's setting, whether checking is enabled or not.
//! - A link is reported as broken or working only if it has been checked.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use dela_os::atomic_file::folder_of;
use dela_os::atomic_file::{list_folder, unless_missing};
use dela_os::data_folder::went_back;
use dela_os::state_file::{self, StateFile};
use dela_protocol::api::{LinkList, LinkState};
use dela_protocol::id::EntityId;
use dela_protocol::time::Timestamp;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;

pub mod checker;
pub mod closed;
pub(crate) mod entry;
pub mod listed;
pub(crate) mod paging;
mod queue;
mod servers;
pub(crate) mod succession;
#[cfg(test)]
mod tests;

use entry::{DeclaredLink, LinkEntry};
use listed::ListingBudget;
use servers::CachedServer;
use succession::FormerFile;

/// The maximum number of links: nearly three times as many as in Sweden's national portal. Each
/// has a file of half a kilobyte, and is checked once a day.
pub(crate) const LINKS_MAX: usize = 100_000;

/// The default disk budget for fetched files: two thousand tables of official statistics with their
/// editions, on a disk of twenty gigabytes.
pub const BYTES_MAX: u64 = 4 * 1024 * 1024 * 1024;

/// The interval between checks of a link. A node signs at most one edition a day from each.
const EVERY: Duration = Duration::from_secs(24 * 60 * 60);

const LINK: StateFile<LinkEntry> = StateFile::declared("links/*");
const TURNED_ON_AT: StateFile<Timestamp> = StateFile::declared("links/on");

/// The marker file that exists while link checking is enabled.
const ON: &str = "on";

/// The state of the links in the agency's datasets. Clones share it.
#[derive(Debug, Clone)]
pub struct Links {
    pub(crate) inner: Arc<Inner>,
}

#[derive(Debug)]
pub(crate) struct Inner {
    folder: PathBuf,
    pub(crate) bytes_max: u64,
    state: Mutex<State>,
    /// Wakes the checker when there is work earlier than it planned.
    pub(crate) changed: Notify,
}

/// The name in the data folder that turns link checking on.
const STATE_NAME: &str = "links/on";

#[derive(Debug, Default)]
struct State {
    is_on: bool,
    /// Whether `is_on` comes from a backup, and no person has confirmed it.
    is_restored: bool,
    /// Whether the next listing is the first after a restore. Its new links may have files already.
    is_listing_restored: bool,
    /// Incremented whenever the links must be listed again at once.
    revision: u64,
    entries: BTreeMap<String, LinkEntry>,
    /// The hosts that are paused, each with the end of its pause.
    resting: BTreeMap<String, Timestamp>,
    /// PxWeb servers, by the URL of their configuration.
    servers: BTreeMap<String, CachedServer>,
    /// The hosts to which a request is in progress.
    busy: BTreeSet<String>,
    budget: ListingBudget,
    /// How many links were left out at the last listing, because there are too many.
    surplus: usize,
}

/// The numbers of distributions whose URLs are known to work or to be broken.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct CheckedCounts {
    /// The numbers with a working and with a broken access URL.
    pub(crate) access: (u64, u64),
    /// The same for download URLs.
    pub(crate) download: (u64, u64),
}

impl Links {
    /// Loads the state of the links. `bytes_max` is the disk budget for their files. A link whose
    /// state is damaged is checked again.
    pub fn open(folder: &Path, bytes_max: u64) -> io::Result<Self> {
        std::fs::create_dir_all(folder)?;
        let mut state = State::default();
        for path in list_folder(folder)?.into_iter().filter(|path| path.extension().is_none()) {
            if path.ends_with(ON) {
                state.is_on = true;
                state.is_restored = went_back::waits(folder_of(folder), STATE_NAME);
            } else if let Some(entry) = LINK.load(&path) {
                state.entries.insert(entry.id.clone(), entry);
            }
        }
        if state.is_restored {
            state.is_listing_restored = true;
            state.entries.values_mut().for_each(|entry| entry.is_restored = true);
        }

        let folder = folder.to_owned();
        let state = Mutex::new(state);
        let inner = Inner { folder, bytes_max, state, changed: Notify::new() };
        Ok(Self { inner: Arc::new(inner) })
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.inner.state.lock()
    }

    /// Returns whether link checking is enabled.
    pub fn is_on(&self) -> bool {
        self.state().is_on
    }

    /// Lets link checking go on, if it waits because the node went back in time.
    pub(crate) fn stop_waiting(&self) {
        let mut state = self.state();
        state.is_restored = false;
        state.revision += 1;
        self.inner.changed.notify_one();
    }

    /// Returns the links that are not fetched because their files changed after a restored backup.
    pub(crate) fn stopped_by_restore(&self) -> Vec<DeclaredLink> {
        let state = self.state();
        if !state.is_on || state.is_restored {
            return Vec::new();
        }
        let stopped = state.own().filter(|entry| entry.is_stopped_by_restore());
        stopped.map(|entry| entry.wanted.clone()).collect()
    }

    /// Returns whether link checking is enabled, and the current revision.
    pub(crate) fn revision(&self) -> (bool, u64) {
        let state = self.state();
        (state.is_on, state.revision)
    }

    /// Enables link checking, which makes every link due at once, or disables it, which withdraws
    /// the fetched files.
    pub fn turn(&self, is_on: bool, now: Timestamp) -> io::Result<()> {
        let mut state = self.state();
        let path = self.inner.folder.join(ON);
        if is_on {
            TURNED_ON_AT.write(&path, &now)?;
        } else {
            state_file::remove(&path)?;
        }
        went_back::release(folder_of(&self.inner.folder), STATE_NAME)?;
        state.is_on = is_on;
        state.is_restored = false;
        state.revision += 1;
        state.resting.clear();
        state.servers.clear();
        state.entries.values_mut().for_each(|entry| entry.make_due(now));
        self.inner.changed.notify_one();
        Ok(())
    }

    /// Makes the links that `is_meant` selects by dataset and URL the next to be fetched, and
    /// returns them.
    #[doc(hidden)]
    pub fn fetch_now(&self, is_meant: impl Fn(EntityId, &str) -> bool) -> LinkList {
        // The list starts with only the totals.
        let mut list = self.list_where(|_| false);
        let mut state = self.state();
        let fetches_own = state.fetches_own();

        let State { entries, resting, .. } = &mut *state;
        for entry in entries.values_mut().filter(|entry| entry.is_fetched(fetches_own)) {
            if is_meant(entry.wanted.dataset, &entry.wanted.address) {
                list.links.push(entry.view());
                resting.remove(entry.host());
                entry.request();
            }
        }
        state.revision += 1;
        self.inner.changed.notify_one();
        list
    }

    /// Returns all links, with those that have problems first.
    pub fn list(&self) -> LinkList {
        self.list_where(|_| true)
    }

    /// Like [`Self::list`], without the links of listed datasets.
    #[doc(hidden)]
    pub fn own_list(&self) -> LinkList {
        self.list_where(|entry| !entry.is_listed())
    }

    /// Like [`Self::list`], with only the links of listed datasets.
    #[doc(hidden)]
    pub fn listed_list(&self) -> LinkList {
        self.list_where(LinkEntry::is_listed)
    }

    /// Returns how many links are not checked, because there are too many.
    pub(crate) fn surplus(&self) -> usize {
        self.state().surplus
    }

    fn list_where(&self, is_wanted: impl Fn(&LinkEntry) -> bool) -> LinkList {
        let state = self.state();
        let mut links: Vec<_> =
            state.entries.values().filter(|entry| is_wanted(entry)).map(LinkEntry::view).collect();
        links.sort_by(|a, b| (a.state, &a.title, &a.address).cmp(&(b.state, &b.title, &b.address)));
        let bytes_max = self.inner.bytes_max;
        LinkList { is_on: state.is_on, bytes: state.bytes(), bytes_max, links }
    }

    /// Returns all links as their datasets declare them. One that is yet to continue an earlier
    /// link's file is also listed under that file's name.
    pub(crate) fn declared(&self) -> Vec<DeclaredLink> {
        let mut all = Vec::new();
        for entry in self.state().entries.values() {
            let named =
                |name: &String| DeclaredLink { file_name: name.clone(), ..entry.wanted.clone() };
            all.extend(entry.file_names().map(named));
        }
        all.dedup();
        all
    }

    /// Returns the agency's own links that have a mark which needs a review.
    pub(crate) fn own_held(&self) -> Vec<DeclaredLink> {
        let state = self.state();
        state
            .own()
            .filter(|entry| entry.wanted.held.is_some())
            .map(|entry| entry.wanted.clone())
            .collect()
    }

    /// Makes the checker list the links again at once, because a dataset or a source has changed.
    #[doc(hidden)]
    pub fn refresh(&self) {
        self.state().revision += 1;
        self.inner.changed.notify_one();
    }

    /// Returns when the links of shared files were last found unchanged.
    pub(crate) fn source_checks(&self) -> Vec<((EntityId, String), Timestamp)> {
        let check = |LinkEntry { wanted, unchanged_at, .. }: &LinkEntry| {
            unchanged_at.map(|at| ((wanted.dataset, wanted.file_name.clone()), at))
        };
        self.state().entries.values().filter_map(check).collect()
    }

    /// Returns whether a dataset's URL works, or `None` if that is not known.
    pub(crate) fn answers(&self, dataset: &EntityId, address: &str) -> Option<bool> {
        let state = self.state();
        state.entries.get(&entry::id_of(dataset, address)).and_then(LinkEntry::answers)
    }

    /// Counts the distributions whose URLs are known to work or to be broken.
    pub(crate) fn tested(&self) -> CheckedCounts {
        let mut tested = CheckedCounts::default();
        for entry in self.state().own() {
            let Some(is_working) = entry.answers() else { continue };
            let add = |(working, broken): &mut (u64, u64), distributions| {
                let counter = if is_working { working } else { broken };
                *counter += distributions;
            };
            add(&mut tested.access, entry.wanted.access);
            add(&mut tested.download, entry.wanted.download);
        }
        tested
    }

    /// Returns the remaining disk budget for files. The last file's tables may exceed it, because
    /// their size is known only after parsing.
    pub(crate) fn room(&self) -> u64 {
        self.inner.bytes_max.saturating_sub(self.state().bytes())
    }

    /// Makes `wanted` the current links, and returns those that are gone. A new link is saved once
    /// it has a result, or the file of an earlier link.
    pub(crate) fn follow(
        &self,
        mut wanted: Vec<DeclaredLink>,
        now: Timestamp,
    ) -> io::Result<Vec<LinkEntry>> {
        let surplus = wanted.len().saturating_sub(LINKS_MAX);
        wanted.sort_by_key(|link| link.listed.map(|listed| listed.priority));
        let mut wanted: BTreeMap<String, DeclaredLink> =
            wanted.into_iter().take(LINKS_MAX).map(|link| (link.id(), link)).collect();

        let mut state = self.state();
        state.surplus = surplus;
        let gone = state.update_known_links(&mut wanted);

        let mut new: Vec<LinkEntry> =
            wanted.into_iter().map(|(id, wanted)| LinkEntry::new(id, wanted, now)).collect();
        succession::hand_over(&gone, &mut new);
        // Links that are gone stay in the state until their files have been retired.
        state.entries.extend(gone.iter().map(|entry| (entry.id.clone(), entry.clone())));

        let is_restored = core::mem::take(&mut state.is_listing_restored);
        for mut entry in new {
            entry.is_restored = is_restored;
            if entry.former.is_some() {
                LINK.write(&self.inner.folder.join(&entry.id), &entry)?;
            }
            state.entries.insert(entry.id.clone(), entry);
        }
        Ok(gone)
    }

    /// Returns the files that no link needs any more, with their datasets: those of `gone` links
    /// that were not handed over, and those whose successors have delivered.
    pub(crate) fn obsolete_files(&self, gone: &[LinkEntry]) -> Vec<(EntityId, FormerFile)> {
        let gone_ids: BTreeSet<&str> = gone.iter().map(|entry| entry.id.as_str()).collect();
        let state = self.state();
        let current = || state.entries.values().filter(|entry| !gone_ids.contains(&*entry.id));

        let needed = current().filter_map(|entry| Some((entry.wanted.dataset, entry.file()?.name)));
        let needed: BTreeSet<(EntityId, String)> = needed.collect();

        // A crash may have kept a link from noting that it had shared its file.
        let mut candidates = Vec::new();
        for entry in gone {
            let file = FormerFile { name: entry.wanted.file_name.clone(), continues: true };
            candidates.push((entry.wanted.dataset, file));
        }
        for entry in gone.iter().chain(current()) {
            candidates.extend(entry.former.clone().map(|file| (entry.wanted.dataset, file)));
        }

        candidates.retain(|(dataset, file)| !needed.contains(&(*dataset, file.name.clone())));
        candidates
    }

    /// Returns the datasets and the file names of the links that are checked.
    pub(crate) fn file_names(&self) -> BTreeSet<(EntityId, String)> {
        let name = |entry: &LinkEntry| (entry.wanted.dataset, entry.wanted.file_name.clone());
        self.state().entries.values().filter(|entry| entry.is_checked()).map(name).collect()
    }

    /// Forgets links, and the former files of the links that have delivered.
    pub(crate) fn forget(&self, gone: &[LinkEntry], retired: &[FormerFile]) -> io::Result<()> {
        let mut state = self.state();
        for entry in gone {
            // A file that reappears after a crash is deleted again.
            unless_missing(std::fs::remove_file(self.inner.folder.join(&entry.id)))?;
            state.entries.remove(&entry.id);
        }
        for entry in state.entries.values_mut().filter(|entry| entry.shared_at.is_some()) {
            if entry.former.as_ref().is_some_and(|former| retired.contains(former)) {
                entry.former = None;
                LINK.write(&self.inner.folder.join(&entry.id), entry)?;
            }
        }
        Ok(())
    }

    /// Changes and saves the state of a link, if it still exists.
    pub(crate) fn update(&self, id: &str, update: impl FnOnce(&mut LinkEntry)) -> io::Result<()> {
        let mut state = self.state();
        let Some(entry) = state.entries.get_mut(id) else { return Ok(()) };
        update(entry);
        LINK.write(&self.inner.folder.join(id), entry)
    }

    /// Like [`Self::update`], for the link that delivers the file `name` of a dataset.
    pub(crate) fn update_file(
        &self,
        dataset: &EntityId,
        name: &str,
        update: impl FnOnce(&mut LinkEntry),
    ) -> io::Result<()> {
        let delivers = |entry: &&LinkEntry| {
            entry.wanted.dataset == *dataset
                && entry.file_names().any(|file_name| file_name == name)
        };
        let id = self.state().entries.values().find(delivers).map(|entry| entry.id.clone());
        let Some(id) = id else { return Ok(()) };
        self.update(&id, update)
    }
}

impl State {
    /// Updates the links that are still declared, and takes those out of `declared`. Returns the others.
    fn update_known_links(
        &mut self,
        declared: &mut BTreeMap<String, DeclaredLink>,
    ) -> Vec<LinkEntry> {
        let mut gone = Vec::new();
        for entry in self.entries.values_mut() {
            match declared.get(&entry.id) {
                Some(link) if entry.continues_as(link) => {
                    entry.wanted = link.clone();
                    declared.remove(&entry.id);
                }
                // It starts again, so the old state needs another id.
                Some(_) => {
                    let mut old = entry.clone();
                    old.id.push_str("-renamed");
                    gone.push(old);
                }
                None => gone.push(entry.clone()),
            }
        }
        gone
    }

    /// Returns the links of the agency's own datasets.
    fn own(&self) -> impl Iterator<Item = &LinkEntry> {
        self.entries.values().filter(|entry| !entry.is_listed())
    }

    const fn fetches_own(&self) -> bool {
        self.is_on && !self.is_restored
    }

    fn bytes(&self) -> u64 {
        self.own().map(|entry| entry.bytes).sum()
    }
}

/// Returns whether a link needs the publisher's attention.
pub fn needs_somebody(state: LinkState) -> bool {
    state <= LinkState::ByHand
}
