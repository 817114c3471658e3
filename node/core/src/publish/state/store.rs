//! The folder with one state file for each dataset.
//!
//! Invariants:
//! - A cached state is used only while its file is unchanged, so an operator can put a copy back.
//! - A state that could not be written stays in memory until it has been.
//! - A file that cannot be read is never overwritten.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use dela_dataset::State;
use dela_os::atomic_file::{folder_of, list_folder};
use dela_os::data_folder::{self, damage};
use dela_os::disk;
use dela_os::state_file::{self, StateFile, StateFileError, Stored};
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::removal::Removal;
use parking_lot::Mutex;

use super::records::RecordStamp;
use super::transact::Publication;

const JOURNAL: StateFile<Journal> = StateFile::declared("datasets/*");

/// How many states are cached. A lister has thousands, and works on a few at a time.
const CACHED_MAX: usize = 128;

pub(super) type Journal = dela_dataset::Journal<Publication>;

/// The state of a dataset at one moment.
#[derive(Debug, Clone)]
pub(crate) struct DatasetState(pub(super) Arc<Journal>);

impl Deref for DatasetState {
    type Target = State;

    fn deref(&self) -> &State {
        self.0.state()
    }
}

/// The facts by which datasets are found without reading every state.
#[derive(Debug, Clone, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(crate) struct Summary {
    /// The editions that it needs among the shared files.
    pub(crate) shared: Vec<FileId>,
    /// The ids of its entries in the trash.
    pub(crate) trash: Vec<String>,
    /// How many of its editions are held, and how many bytes of them are stored.
    pub(crate) held: (usize, u64),
    pub(crate) needs_review: bool,
    pub(crate) has_rules: bool,
    /// Whether it has a proposal.
    pub(crate) is_proposing: bool,
    /// Whether it has cleanup to do, or is yet to be written.
    pub(crate) is_unfinished: bool,
}

/// The states of the agency's datasets. Clones share them.
#[derive(Debug, Clone)]
pub(crate) struct StateStore {
    folder: PathBuf,
    memory: Arc<Mutex<Memory>>,
}

#[derive(Debug, Default)]
struct Memory {
    cache: BTreeMap<EntityId, Cached>,
    summaries: BTreeMap<EntityId, Summary>,
    /// Whether `summaries` covers the whole folder.
    is_scanned: bool,
}

#[derive(Debug, Clone)]
struct Cached {
    journal: Arc<Journal>,
    version: FileVersion,
    is_saved: bool,
    is_unreadable: bool,
    /// The records that it is known to follow.
    followed: Option<RecordStamp>,
}

/// Changes whenever a state file is replaced, or its damaged version is set aside or deleted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct FileVersion {
    file: Option<FileStamp>,
    is_set_aside: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct FileStamp {
    inode: u64,
    bytes: u64,
    /// The time of the last change, in seconds and nanoseconds.
    changed_at: (i64, i64),
}

impl FileVersion {
    fn of(path: &Path) -> Self {
        let describe = |metadata: fs::Metadata| FileStamp {
            inode: metadata.ino(),
            bytes: metadata.len(),
            changed_at: (metadata.ctime(), metadata.ctime_nsec()),
        };
        Self {
            file: fs::metadata(path).ok().map(describe),
            is_set_aside: damage::is_set_aside(path),
        }
    }
}

/// Reads a dataset's state from a data folder, as a process other than the node must.
pub(crate) fn peek(data: &Path, dataset: &str) -> Result<DatasetState, StateFileError> {
    let journal = JOURNAL.peek(&data.join(data_folder::DATASETS).join(dataset))?;
    Ok(DatasetState(Arc::new(journal)))
}

/// Adds the rules and restrictions in the states of the data folder `from` to those in `to`. No node may
/// run on either. Returns whether all could be read, and the removals that the new rules require.
pub(crate) fn carry_over(from: &Path, to: &Path) -> io::Result<(bool, Vec<Removal>)> {
    let mut removals = Vec::new();
    let mut is_whole = true;
    for path in list_folder(&from.join(data_folder::DATASETS))? {
        let name = path.file_name().unwrap_or_default();
        let Ok(dataset) = name.to_string_lossy().parse::<EntityId>() else {
            is_whole &= !name.to_string_lossy().ends_with(damage::DAMAGED);
            continue;
        };
        let Ok(later) = JOURNAL.peek(&path) else {
            is_whole = false;
            continue;
        };

        let target = to.join(data_folder::DATASETS).join(name);
        let mut journal =
            JOURNAL.read(&target)?.present().unwrap_or_else(|| Journal::new(State::default()));
        let before = journal.state().clone();
        journal.import(|state| {
            removals.extend(state.carry_over(later.state(), dataset, dela_os::clock::now()));
            Ok::<_, io::Error>(())
        })?;
        if *journal.state() != before {
            JOURNAL.write(&target, &journal)?;
        }
    }
    Ok((is_whole, removals))
}

impl StateStore {
    pub(crate) fn new(data: &Path) -> Self {
        Self { folder: data.join(data_folder::DATASETS), memory: Arc::default() }
    }

    fn path(&self, dataset: EntityId) -> PathBuf {
        self.folder.join(dataset.to_string())
    }

    /// Returns whether a dataset has a state file, or a damaged one.
    pub(super) fn exists(&self, dataset: EntityId) -> bool {
        let version = FileVersion::of(&self.path(dataset));
        version.file.is_some() || version.is_set_aside
    }

    /// Returns the stored state of a dataset. One that cannot be read counts as damaged.
    pub(crate) fn read(&self, dataset: EntityId) -> DatasetState {
        DatasetState(self.load(&mut self.memory.lock(), dataset).journal)
    }

    /// Like [`Self::read`], and also returns whether the state is known to follow these records.
    pub(super) fn read_since(
        &self,
        dataset: EntityId,
        records: RecordStamp,
    ) -> (DatasetState, bool) {
        let cached = self.load(&mut self.memory.lock(), dataset);
        (DatasetState(cached.journal), cached.followed == Some(records))
    }

    /// Changes a journal in memory. [`Self::save`] writes it. After an error it is unchanged.
    pub(super) fn change<T, E>(
        &self,
        dataset: EntityId,
        followed: Option<RecordStamp>,
        change: impl FnOnce(&mut Journal) -> Result<T, E>,
    ) -> Result<T, E> {
        let mut memory = self.memory.lock();
        let mut cached = self.load(&mut memory, dataset);
        let mut journal = Journal::clone(&cached.journal);
        let result = change(&mut journal)?;

        cached.followed = followed.or(cached.followed);
        if journal != *cached.journal {
            cached.journal = Arc::new(journal);
            cached.is_saved = false;
        }
        memory.insert(dataset, cached);
        Ok(result)
    }

    /// Notes that a state may no longer follow the records.
    pub(super) fn forget_records(&self, dataset: EntityId) {
        if let Some(cached) = self.memory.lock().cache.get_mut(&dataset) {
            cached.followed = None;
        }
    }

    /// Changes and writes a journal. After any error it is unchanged.
    pub(super) fn write<E: From<io::Error>>(
        &self,
        dataset: EntityId,
        change: impl FnOnce(&mut Journal) -> Result<(), E>,
    ) -> Result<(), E> {
        let mut memory = self.memory.lock();
        let mut cached = self.load(&mut memory, dataset);
        let mut journal = Journal::clone(&cached.journal);
        change(&mut journal)?;

        if journal != *cached.journal {
            cached.journal = Arc::new(journal);
            self.write_file(dataset, &mut cached)?;
            memory.insert(dataset, cached);
        }
        Ok(())
    }

    /// Writes a journal that has changed in memory.
    pub(super) fn save(&self, dataset: EntityId) -> io::Result<()> {
        let mut memory = self.memory.lock();
        let unsaved =
            memory.cache.get(&dataset).filter(|cached| !cached.is_saved && !cached.is_unreadable);
        let Some(mut cached) = unsaved.cloned() else { return Ok(()) };
        self.write_file(dataset, &mut cached)?;
        memory.insert(dataset, cached);
        Ok(())
    }

    fn write_file(&self, dataset: EntityId, cached: &mut Cached) -> io::Result<()> {
        let path = self.path(dataset);
        if cached.is_unreadable {
            return Err(io::Error::other(format!("{} cannot be read", path.display())));
        }

        let is_empty = *cached.journal == Journal::new(State::default());
        if is_empty {
            if cached.version.file.is_some() {
                state_file::remove(&path)?;
            }
        } else {
            // Taking data down must also work on a full disk.
            let write = || JOURNAL.write(&path, &cached.journal);
            disk::with_spare_reserve(folder_of(&self.folder), write)?;
        }
        cached.version = FileVersion::of(&path);
        cached.is_saved = true;
        Ok(())
    }

    fn load(&self, memory: &mut Memory, dataset: EntityId) -> Cached {
        let path = self.path(dataset);
        let version = FileVersion::of(&path);
        let cached_before = memory.cache.get(&dataset).cloned();
        if let Some(cached_before) = &cached_before
            && cached_before.version == version
            && !cached_before.is_unreadable
        {
            return cached_before.clone();
        }

        let stored = JOURNAL.read(&path);
        let is_unreadable = stored.is_err();
        // The cautious state must outlast the damaged file.
        let is_saved = !matches!(stored, Ok(Stored::Lost));
        let mut journal = match (stored, cached_before) {
            (Ok(Stored::Present(journal)), _) => journal,
            (Ok(Stored::Missing), _) => Journal::new(State::default()),
            (Err(_), Some(cached_before)) if cached_before.is_unreadable => return cached_before,
            // The check for damage reports both.
            (Ok(Stored::Lost) | Err(_), _) => Journal::new(State::after_damage()),
        };

        // Reading may have set the file aside. A file that changed in another way is read again.
        let version_after = FileVersion::of(&path);
        let version = if version_after.file.is_none() { version_after } else { version };
        journal.set_damaged(is_unreadable || version_after.is_set_aside);
        let journal = Arc::new(journal);
        let cached = Cached { journal, version, is_saved, is_unreadable, followed: None };
        memory.insert(dataset, cached.clone());
        cached
    }

    /// Returns the datasets that have a state file, by reading the folder.
    pub(crate) fn datasets(&self) -> io::Result<BTreeSet<EntityId>> {
        let paths = list_folder(&self.folder)?;
        let names = paths.iter().filter_map(|path| path.file_name()?.to_str());
        let ids = names.filter_map(|name| name.trim_end_matches(damage::DAMAGED).parse().ok());
        Ok(ids.chain(self.memory.lock().summaries.keys().copied()).collect())
    }

    /// Collects something from the summary of each dataset that has a state.
    pub(crate) fn collect<T, I: IntoIterator<Item = T>>(
        &self,
        select: impl Fn(EntityId, &Summary) -> I,
    ) -> io::Result<Vec<T>> {
        if !self.memory.lock().is_scanned {
            for dataset in self.datasets()? {
                self.read(dataset);
            }
            self.memory.lock().is_scanned = true;
        }

        let memory = self.memory.lock();
        Ok(memory
            .summaries
            .iter()
            .flat_map(|(dataset, summary)| select(*dataset, summary))
            .collect())
    }

    /// Returns the datasets whose summaries meet a condition.
    pub(crate) fn find(&self, is_wanted: impl Fn(&Summary) -> bool) -> io::Result<Vec<EntityId>> {
        self.collect(|dataset, summary| is_wanted(summary).then_some(dataset))
    }

    /// Returns whether it is known, without reading the disk, that no dataset has a proposal.
    pub(super) fn is_idle(&self) -> bool {
        let Some(memory) = self.memory.try_lock() else { return false };
        memory.is_scanned && memory.cache.values().all(|cached| cached.journal.proposal().is_none())
    }
}

impl Memory {
    fn insert(&mut self, dataset: EntityId, cached: Cached) {
        let is_absent =
            cached.is_saved && cached.version.file.is_none() && !cached.version.is_set_aside;
        if is_absent {
            self.cache.remove(&dataset);
            self.summaries.remove(&dataset);
            return;
        }

        if self.cache.len() >= CACHED_MAX && !self.cache.contains_key(&dataset) {
            // A full cache keeps only the states that are unsaved or have a proposal.
            self.cache.retain(|_, other| !other.is_saved || other.journal.proposal().is_some());
        }
        self.summaries.insert(dataset, Summary::of(&cached));
        self.cache.insert(dataset, cached);
    }
}

impl Summary {
    fn of(cached: &Cached) -> Self {
        let journal = &cached.journal;
        let state = journal.state();
        let proposed_state = journal.proposal().map(|proposal| &proposal.state);

        let mut shared = journal.awaiting_trash();
        shared.extend(state.public_hashes());
        shared.extend(proposed_state.into_iter().flat_map(State::public_hashes));
        let stored_holds = state.holds().filter(|(_, hold)| hold.is_stored);
        Self {
            shared: shared.into_iter().collect(),
            trash: state.trash.iter().map(|entry| entry.id.clone()).collect(),
            held: (state.holds().count(), stored_holds.map(|(_, hold)| hold.bytes).sum()),
            needs_review: state
                .files
                .iter()
                .any(|file| file.hold.is_some() || file.baseline().is_some()),
            has_rules: !state.rules.files.is_empty(),
            is_proposing: journal.proposal().is_some(),
            is_unfinished: journal.is_unfinished() || !cached.is_saved,
        }
    }
}
