//! Replicas on disk: their bytes, their notes and the unfinished downloads.
//!
//! Several agencies may publish the same bytes, so a file's note has one line for each agency for
//! which it is held: the agency, the role, the dataset and the position of the agency's catalogue.
//!
//! Invariants:
//! - The note is written before the bytes, and the bytes are deleted with the note's last line.
//! - A replica is held only under its true size, so an agency cannot understate its share.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};
use std::{fs, io};

use dela_files::Files;
use dela_os::atomic_file::unless_missing;
use dela_os::data_folder;
use dela_protocol::file_replicas::{FileKey, Role};
use dela_protocol::id::{AgencyId, EntityId, FileId};
use dela_protocol::limits::SHARED_FILE_BYTES_MAX;
use dela_protocol::pieces::Leaves;
use dela_protocol::record::Position;
use parking_lot::Mutex;

/// The most interrupted downloads that are kept: twice as many as run at once.
const PARTIALS_MAX: usize = 8;

/// Their total size, unless the room is smaller: two files of the maximum size.
const PARTIAL_BYTES_MAX: u64 = 2 * SHARED_FILE_BYTES_MAX;

/// How long an interrupted download is kept: longer than a holiday weekend's outage.
const PARTIAL_AGE_MAX: Duration = Duration::from_secs(7 * 24 * 60 * 60);

/// Why a replica is held for one agency.
#[derive(Debug, Clone, Copy)]
pub(super) struct Holding {
    pub(super) role: Role,
    /// The dataset for which it was fetched.
    pub(super) dataset: EntityId,
    /// The position of the publisher's catalogue at that time.
    pub(super) position: Position,
}

pub(super) type Note = BTreeMap<AgencyId, Holding>;

/// The folder of replicas. All methods block.
#[derive(Debug)]
pub(super) struct ReplicaStorage {
    files: Files,
    /// Held while a note or the bytes that it describes change.
    changing: Mutex<()>,
    /// The latest position of each publisher in the notes that were found at startup.
    positions: Mutex<BTreeMap<AgencyId, Position>>,
}

impl ReplicaStorage {
    pub(super) fn new(files: Files) -> Self {
        Self { files, changing: Mutex::default(), positions: Mutex::default() }
    }

    pub(super) const fn files(&self) -> &Files {
        &self.files
    }

    /// Returns every replica with its size and role, and deletes files without a readable note.
    pub(super) fn load(&self) -> io::Result<Vec<(FileKey, u64, Role)>> {
        let mut copies = Vec::new();
        let mut orphans = BTreeSet::new();
        for file in self.files.all()? {
            let note = self.note(&file)?;
            let bytes = self.files.length(&file);
            if note.is_empty() {
                orphans.insert(file);
            }
            for (agency, holding) in &note {
                let mut positions = self.positions.lock();
                let latest = positions.entry(*agency).or_default();
                *latest = holding.position.max(*latest);
                copies.push((FileKey { file, agency: *agency }, bytes, holding.role));
            }
        }
        self.files.remove(&orphans)?;
        Ok(copies)
    }

    /// Returns whether replicas were fetched at a later position of an agency's catalogue. The
    /// store was then refilled from a stale peer, and their absence from it is no removal.
    pub(super) fn is_ahead_of(&self, agency: &AgencyId, position: Position) -> bool {
        self.positions.lock().get(agency).is_some_and(|latest| *latest > position)
    }

    /// Returns the agencies for which a file is held.
    pub(super) fn note(&self, file: &FileId) -> io::Result<Note> {
        let parse = |line: &str| {
            let mut words = line.split(' ');
            let agency: AgencyId = words.next()?.parse().ok()?;
            let role = Role::from_word(words.next()?)?;
            let dataset = words.next()?.parse().ok()?;
            let epoch = words.next()?.parse().ok()?;
            let seq = words.next()?.parse().ok()?;
            Some((agency, Holding { role, dataset, position: Position { epoch, seq } }))
        };
        Ok(self.files.note_of(file)?.lines().filter_map(parse).collect())
    }

    fn write_note(&self, file: &FileId, note: &Note) -> io::Result<()> {
        let lines = note.iter().map(|(agency, Holding { role, dataset, position })| {
            format!("{agency} {} {dataset} {} {}", role.word(), position.epoch, position.seq)
        });
        self.files.note(file, &lines.collect::<Vec<_>>().join("\n"))
    }

    fn add_line(&self, key: &FileKey, holding: Holding) -> io::Result<()> {
        let mut note = self.note(&key.file)?;
        note.insert(key.agency, holding);
        self.write_note(&key.file, &note)
    }

    /// Holds stored bytes for another agency as well. Returns whether they were there.
    pub(super) fn share(&self, key: &FileKey, bytes: u64, holding: Holding) -> io::Result<bool> {
        let _alone = self.changing.lock();
        if self.files.find(&key.file).is_none() || self.files.length(&key.file) != bytes {
            return Ok(false);
        }
        self.add_line(key, holding).map(|()| true)
    }

    /// Links a file from another folder of this node. Returns whether it has the right bytes.
    pub(super) fn link(
        &self,
        key: &FileKey,
        bytes: u64,
        holding: Holding,
        folder: &Files,
    ) -> io::Result<bool> {
        let Some(path) = folder.find(&key.file) else { return Ok(false) };
        if folder.length(&key.file) != bytes {
            return Ok(false);
        }
        // A cached file may be evicted at any moment.
        let received = self.files.receive_from(&path).ok();
        let Some(received) = received.filter(|received| received.file == key.file) else {
            return Ok(false);
        };
        self.keep(key, bytes, holding, received.draft.path(), received.leaves())
    }

    /// Moves a verified file into place. Returns whether it has the size that its agency signed.
    pub(super) fn keep(
        &self,
        key: &FileKey,
        bytes: u64,
        holding: Holding,
        source: &Path,
        leaves: &Leaves,
    ) -> io::Result<bool> {
        if source.metadata()?.len() != bytes {
            return fs::remove_file(source).map(|()| false);
        }
        let _alone = self.changing.lock();
        self.add_line(key, holding)?;
        self.files.keep_unparsed(&key.file, source, leaves).map(|()| true)
    }

    /// Stores the new role of a replica.
    pub(super) fn reassign(&self, key: &FileKey, role: Role) -> io::Result<()> {
        let _alone = self.changing.lock();
        let mut note = self.note(&key.file)?;
        let Some(holding) = note.get_mut(&key.agency) else { return Ok(()) };
        holding.role = role;
        self.write_note(&key.file, &note)
    }

    /// Stops holding a file for an agency. Returns whether its bytes were deleted.
    pub(super) fn release(&self, key: &FileKey) -> io::Result<bool> {
        let _alone = self.changing.lock();
        let mut note = self.note(&key.file)?;
        let was_held = note.remove(&key.agency).is_some();
        if note.is_empty() {
            self.files.remove(&BTreeSet::from([key.file]))?;
        } else if was_held {
            self.write_note(&key.file, &note)?;
        }
        Ok(was_held && note.is_empty())
    }

    /// Deletes a file for all agencies.
    pub(super) fn discard(&self, file: &FileId) -> io::Result<()> {
        let _alone = self.changing.lock();
        self.files.remove(&BTreeSet::from([*file]))
    }

    fn partial_folder(&self) -> PathBuf {
        self.files.folder().join(data_folder::PARTIAL_REPLICAS)
    }

    /// Creates the folder of downloads, which the operator may have deleted to free space.
    pub(super) fn prepare_download(&self) -> io::Result<()> {
        fs::create_dir_all(self.partial_folder())
    }

    /// Returns the path of a download. Each agency has its own, because each states its own size.
    pub(super) fn partial_path(&self, key: &FileKey) -> PathBuf {
        self.partial_folder().join(format!("{}-{}", key.file, key.agency))
    }

    /// Returns the unfinished downloads with their sizes, most recently written first.
    pub(super) fn partials(&self) -> io::Result<Vec<(SystemTime, FileKey, u64)>> {
        let describe = |entry: &fs::DirEntry| {
            let name = entry.file_name();
            let metadata = entry.metadata().ok()?;
            let (file, agency) = name.to_str()?.split_once('-')?;
            let key = FileKey { file: file.parse().ok()?, agency: agency.parse().ok()? };
            Some((metadata.modified().ok()?, key, metadata.len()))
        };

        let mut partials = Vec::new();
        for entry in unless_missing(fs::read_dir(self.partial_folder()))?.into_iter().flatten() {
            partials.extend(describe(&entry?));
        }
        partials.sort_unstable_by(|first, second| second.cmp(first));
        Ok(partials)
    }

    /// Deletes the interrupted downloads that are unwanted, too old or beyond the limits. Returns
    /// whether any remain.
    pub(super) fn tidy_partials(
        &self,
        running: &BTreeSet<FileKey>,
        room_bytes: u64,
        is_wanted: impl Fn(&FileKey) -> bool,
    ) -> io::Result<bool> {
        let mut kept_count = 0;
        let mut room_left = room_bytes.min(PARTIAL_BYTES_MAX);
        for (written_at, key, bytes) in self.partials()? {
            if running.contains(&key) {
                continue;
            }
            let is_recent = written_at.elapsed().unwrap_or_default() < PARTIAL_AGE_MAX;
            let fits = kept_count < PARTIALS_MAX && (1..=room_left).contains(&bytes);
            if is_recent && fits && is_wanted(&key) {
                kept_count += 1;
                room_left -= bytes;
            } else {
                fs::remove_file(self.partial_path(&key))?;
            }
        }
        Ok(kept_count > 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOLDING: Holding = Holding {
        role: Role::Replica,
        dataset: EntityId::from_bytes([3; 16]),
        position: Position { epoch: 1, seq: 5 },
    };

    fn abc_of_agency(agency: u8) -> FileKey {
        let file = FileId::from_bytes(*blake3::hash(b"abc").as_bytes());
        FileKey { file, agency: AgencyId::from_bytes([agency; 32]) }
    }

    fn open_storage(data: &Path) -> ReplicaStorage {
        ReplicaStorage::new(Files::replicas(data).unwrap())
    }

    /// Returns the node's own files, where the file with the hash of "abc" has this content.
    fn own_files_with_abc(data: &Path, content: &str) -> Files {
        let own = Files::own(data).unwrap();
        fs::write(own.folder().join(abc_of_agency(1).file.to_string()), content).unwrap();
        own
    }

    #[test]
    fn a_file_whose_size_is_understated_is_not_held() {
        let folder = tempfile::tempdir().unwrap();
        let storage = open_storage(folder.path());
        let own = own_files_with_abc(folder.path(), "abc");
        let link_with_size = |bytes| storage.link(&abc_of_agency(1), bytes, HOLDING, &own).unwrap();
        let share_with_size = |bytes| storage.share(&abc_of_agency(2), bytes, HOLDING).unwrap();

        assert!(!link_with_size(2));
        assert!(link_with_size(3));

        assert!(!share_with_size(1));
        assert!(share_with_size(3));
    }

    #[test]
    fn shared_bytes_stay_until_the_last_agency_releases_them() {
        let folder = tempfile::tempdir().unwrap();
        let storage = open_storage(folder.path());
        let own = own_files_with_abc(folder.path(), "abc");
        let (first, second, bytes) = (abc_of_agency(1), abc_of_agency(2), 3);
        storage.link(&first, bytes, HOLDING, &own).unwrap();
        storage.share(&second, bytes, HOLDING).unwrap();
        storage.reassign(&second, Role::Pinned).unwrap();

        let restarted = open_storage(folder.path());
        let held = restarted.load().unwrap();
        assert_eq!(held, [(first, bytes, Role::Replica), (second, bytes, Role::Pinned)]);

        let deleted_by_first = restarted.release(&first).unwrap();
        let deleted_by_second = restarted.release(&second).unwrap();
        assert!(!deleted_by_first);
        assert!(deleted_by_second);
        assert_eq!(fs::read_dir(restarted.files.folder()).unwrap().count(), 0);
    }

    #[test]
    fn the_catalogue_position_of_a_replica_survives_a_restart() {
        let folder = tempfile::tempdir().unwrap();
        let own = own_files_with_abc(folder.path(), "abc");
        let (held, not_held) = (abc_of_agency(1), abc_of_agency(3));
        let holding = Holding { position: Position { epoch: 1, seq: 5 }, ..HOLDING };
        open_storage(folder.path()).link(&held, 3, holding, &own).unwrap();

        let restarted = open_storage(folder.path());
        restarted.load().unwrap();

        assert!(restarted.is_ahead_of(&held.agency, Position { epoch: 1, seq: 4 }));
        assert!(!restarted.is_ahead_of(&held.agency, Position { epoch: 1, seq: 5 }));
        assert!(!restarted.is_ahead_of(&not_held.agency, Position::START));
    }

    #[test]
    fn a_damaged_source_is_not_linked() {
        let folder = tempfile::tempdir().unwrap();
        let storage = open_storage(folder.path());
        let damaged = own_files_with_abc(folder.path(), "abx");

        let is_linked = storage.link(&abc_of_agency(1), 3, HOLDING, &damaged).unwrap();

        assert!(!is_linked);
        assert!(storage.load().unwrap().is_empty());
    }

    #[test]
    fn interrupted_downloads_survive_a_restart_within_limits() {
        let folder = tempfile::tempdir().unwrap();
        let storage = open_storage(folder.path());
        storage.prepare_download().unwrap();
        for agency in 1..=12 {
            fs::write(storage.partial_path(&abc_of_agency(agency)), "ab").unwrap();
        }

        let restarted = open_storage(folder.path());
        let partial_count = || restarted.partials().unwrap().len();
        let running = BTreeSet::from([abc_of_agency(1)]);
        let (ample_room, room_for_two) = (u64::MAX, 5);
        let (all_wanted, none_wanted) = (|_: &FileKey| true, |_: &FileKey| false);

        restarted.tidy_partials(&running, ample_room, all_wanted).unwrap();
        assert_eq!(partial_count(), PARTIALS_MAX + running.len());

        restarted.tidy_partials(&running, room_for_two, all_wanted).unwrap();
        assert_eq!(partial_count(), 2 + running.len());

        let any_remain =
            restarted.tidy_partials(&BTreeSet::new(), ample_room, none_wanted).unwrap();
        assert!(!any_remain);
        assert_eq!(partial_count(), 0);
    }
}
