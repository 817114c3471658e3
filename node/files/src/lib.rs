//! Content-addressed storage for shared files and their parsed tables, in the folder `files`.
//!
//! A file is stored under the hash of its content. Next to it are the parser's output (`.tables`)
//! and the hashes of its pieces (`.pieces`). A cached file also has a note of the datasets that
//! list it (`.of`), and has no tables until it is queried. A replica has a note, but no tables.
//!
//! Invariants: a file is written atomically, even across a crash; it is verified against its hash
//! before it is served; and it is parsed by a separate process before its tables are used.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use dela_os::atomic_file::{unless_missing, with_suffix};
use dela_os::disk::Disk;
use dela_os::stored_file::StoredFile;
use dela_os::{atomic_file, data_folder};
use dela_protocol::id::{FileId, Sha256};
use dela_protocol::pieces::{self, Leaves, PieceQuestion};

mod cached;
mod checksums;
mod compaction;
mod contents;
mod eviction;
mod exports;
mod integrity;
mod piece;
mod receiving;
mod repair;
mod schema;
mod tables;
mod unparsed;

pub use checksums::{CheckedFile, ChecksumWriter, ContentReader, verify_checksums};
pub use contents::Contents;
pub use eviction::CacheLimits;
use integrity::Verdicts;
pub use integrity::{Condition, has_hash};
pub use piece::{Piece, is_damage};
pub use receiving::Receiving;
pub use schema::{Changes, EditionSchema, Instructions};
use tables::TableCache;
pub use tables::{StoredTable, table_in};

/// The suffix of the file with the piece hashes.
const PIECES: &str = ".pieces";

/// The suffix of a file's note.
const NOTE: &str = ".of";

/// The suffixes of all sidecar files.
const SIDECARS: [&str; 3] = [TABLES, PIECES, NOTE];

/// The suffix of an incomplete file.
const DRAFT: &str = ".draft";

/// The suffix of the file with the parsed tables.
const TABLES: &str = dela_os::data_folder::damage::TABLES;

/// A folder of content-addressed files. Clones share its caches.
#[derive(Debug, Clone)]
pub struct Files {
    folder: Arc<PathBuf>,
    drafts: Arc<AtomicU64>,
    table_cache: Arc<TableCache>,
    verdicts: Arc<Verdicts>,
    /// Held while a file is replaced or removed, so that a compaction cannot bring it back.
    replacing: Arc<parking_lot::Mutex<()>>,
    parsing: Parsing,
    limits: CacheLimits,
}

/// When the files of a folder are parsed into tables.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Parsing {
    /// Before they are stored. A file whose tables are missing or damaged is incomplete.
    Always,
    /// At their first query.
    OnDemand,
    Never,
}

/// A temporary file. It is deleted on drop, unless it is [waiting](Self::waiting) for a decision.
#[derive(Debug)]
pub struct Draft {
    path: PathBuf,
    waits: bool,
}

impl Draft {
    /// Wraps a file that is waiting for a decision, and so is not deleted on drop.
    pub const fn waiting(path: PathBuf) -> Self {
        Self { path, waits: true }
    }

    /// Returns a draft whose name is derived from `path`.
    pub fn beside(path: &Path) -> io::Result<Self> {
        Ok(Self { path: std::path::absolute(with_suffix(path, DRAFT))?, waits: false })
    }

    /// Deletes the file, even if it is waiting.
    pub fn forget(mut self) {
        self.waits = false;
    }

    /// Returns its path.
    pub fn path(&self) -> &Path {
        &self.path
    }
}

impl Drop for Draft {
    fn drop(&mut self) {
        if !self.waits {
            // On failure, the file has already been moved, or the next start removes it.
            fs::remove_file(&self.path).ok();
        }
    }
}

/// A completely received file, with its hashes.
#[derive(Debug)]
pub struct Received {
    /// The temporary file that holds the bytes.
    pub draft: Draft,
    leaves: Leaves,
    /// The BLAKE3 hash of its bytes.
    pub file: FileId,
    /// Their SHA-256 hash.
    pub sha256: Sha256,
    /// The size of the file.
    pub bytes: u64,
}

impl Received {
    /// Returns the hashes of its pieces.
    pub const fn leaves(&self) -> &Leaves {
        &self.leaves
    }
}

impl Files {
    /// Opens the agency's own files within a data folder.
    pub fn own(data: &Path) -> io::Result<Self> {
        Self::open(data.join(data_folder::FILES), Parsing::Always)
    }

    /// Opens the cache of other agencies' files within a data folder.
    pub fn copies(data: &Path) -> io::Result<Self> {
        Self::open(data.join(data_folder::COPIES), Parsing::OnDemand)
    }

    /// Opens the replicas within a data folder. They are stored without tables.
    pub fn replicas(data: &Path) -> io::Result<Self> {
        Self::open(data.join(data_folder::REPLICAS), Parsing::Never)
    }

    fn open(folder: PathBuf, parsing: Parsing) -> io::Result<Self> {
        fs::create_dir_all(&folder)?;

        // Delete the leftovers of interrupted writes: drafts, and sidecars without their file.
        for entry in fs::read_dir(&folder)? {
            let entry = entry?;
            let name = entry.file_name().to_string_lossy().into_owned();
            let main_file = SIDECARS.iter().find_map(|suffix| name.strip_suffix(suffix));
            let is_orphan = main_file.is_some_and(|file| !folder.join(file).is_file());
            let is_draft = name.ends_with(DRAFT) || name.ends_with(atomic_file::DRAFT);
            if is_orphan || is_draft {
                fs::remove_file(entry.path())?;
            }
        }

        exports::clear(&folder)?;

        Ok(Self {
            folder: Arc::new(folder),
            drafts: Arc::default(),
            table_cache: Arc::default(),
            verdicts: Arc::default(),
            replacing: Arc::default(),
            parsing,
            limits: CacheLimits::default(),
        })
    }

    /// Returns the folder that holds the files.
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// Fails unless the disk has room for a file and its tables: four times its size, since
    /// [`Disk::takes`] triples its argument.
    pub fn demand_room(&self, bytes: u64) -> io::Result<()> {
        let has_room = Disk::of(&self.folder).takes(bytes.saturating_add(bytes / 3));
        if has_room { Ok(()) } else { Err(io::ErrorKind::StorageFull.into()) }
    }

    /// Returns a draft with a new name in this folder.
    pub fn draft(&self) -> Draft {
        let number = self.drafts.fetch_add(1, Ordering::Relaxed);
        Draft { path: self.folder.join(format!("{number}{DRAFT}")), waits: false }
    }

    /// Hashes and syncs a completely written draft.
    pub fn received(draft: Draft) -> io::Result<Received> {
        let opened = File::open(draft.path())?;
        let mut hashes = receiving::Hashes::default();
        io::copy(&mut io::BufReader::with_capacity(256 * 1024, &opened), &mut hashes)?;
        opened.sync_all()?;
        Ok(hashes.finish(draft))
    }

    /// Stores a file with its tables, replacing a damaged file of the same hash.
    pub fn keep(&self, received: &Received, tables: &Draft) -> io::Result<()> {
        let path = self.path_of(&received.file);
        File::open(tables.path())?.sync_all()?;
        let _guard = self.replacing.lock();
        // Write the sidecars first, so that a stored file always has them.
        fs::rename(tables.path(), with_suffix(&path, TABLES))?;
        atomic_file::replace(&with_suffix(&path, PIECES), &received.leaves.bytes())?;
        // A hard link leaves the upload in place until its edition is signed.
        let linked = self.draft();
        link_or_copy(received.draft.path(), linked.path())?;
        fs::rename(linked.path(), &path)?;
        self.table_cache.forget(&received.file);
        self.verdicts.forget(&received.file);
        atomic_file::sync_folder(&self.folder)
    }

    /// Links or copies a stored file and its tables into another folder. Returns false if the file
    /// is missing.
    pub fn link_into(&self, file: &FileId, folder: &Path) -> io::Result<bool> {
        let Some(path) = self.find(file) else { return Ok(false) };
        for suffix in ["", TABLES] {
            let from = with_suffix(&path, suffix);
            let to = folder.join(format!("{file}{suffix}"));
            let draft = with_suffix(&to, DRAFT);
            // An intact copy from an earlier move must not be replaced by a damaged one.
            let has_copy = if suffix.is_empty() { has_hash(&to, file) } else { to.exists() };
            if from.exists() && !has_copy {
                fs::remove_file(&draft).ok();
                link_or_copy(&from, &draft)?;
                fs::rename(&draft, &to)?;
            }
        }
        Ok(true)
    }

    /// Receives the file at `path` as if it had been uploaded, and leaves the original in place.
    pub fn receive_from(&self, path: &Path) -> io::Result<Received> {
        Self::received(self.plain_copy(path)?)
    }

    /// Returns the result of reading a stored file: its tables in outline, and its findings.
    pub fn contents(&self, file: &FileId) -> io::Result<Contents> {
        contents_beside(&self.path_of(file))
    }

    fn path_of(&self, file: &FileId) -> PathBuf {
        self.folder.join(file.to_string())
    }

    /// Returns the path of a file, or `None` if it is not stored here. An earlier edition may be
    /// compressed there, which [`Self::receive_from`] undoes.
    pub fn find(&self, file: &FileId) -> Option<PathBuf> {
        Some(self.path_of(file)).filter(|path| path.is_file())
    }

    /// Returns the total size of a file and its sidecars.
    pub fn bytes_of(&self, file: &FileId) -> u64 {
        let path = self.path_of(file);
        let beside = SIDECARS.iter().map(|end| with_suffix(&path, end));
        let all = beside.chain([path.clone()]);
        all.map(|path| path.metadata().map_or(0, |is| is.len())).sum()
    }

    /// Writes a file's note, replacing any earlier one.
    pub fn note(&self, file: &FileId, text: &str) -> io::Result<()> {
        atomic_file::replace(&with_suffix(&self.path_of(file), NOTE), text.as_bytes())
    }

    /// Returns the notes of all files.
    pub fn notes(&self) -> io::Result<Vec<(FileId, String)>> {
        let mut notes = Vec::new();
        for entry in fs::read_dir(&*self.folder)? {
            let entry = entry?;
            let name = entry.file_name();
            let file = name.to_string_lossy().strip_suffix(NOTE).and_then(|name| name.parse().ok());
            let Some(file) = file else { continue };
            // It may have been removed meanwhile.
            let note = unless_missing(fs::read(entry.path()))?;
            notes.extend(note.map(|note| (file, String::from_utf8_lossy(&note).into_owned())));
        }
        Ok(notes)
    }

    /// Returns the ids of all stored files.
    pub fn all(&self) -> io::Result<BTreeSet<FileId>> {
        let mut all = BTreeSet::new();
        for entry in fs::read_dir(&*self.folder)? {
            all.extend(entry?.file_name().to_string_lossy().parse::<FileId>().ok());
        }
        Ok(all)
    }

    /// Deletes these files, with their sidecars and exports.
    pub fn remove(&self, files: &BTreeSet<FileId>) -> io::Result<()> {
        for file in files {
            let _guard = self.replacing.lock();
            self.table_cache.forget(file);
            self.verdicts.forget(file);
            let path = self.path_of(file);
            // Delete the file first. Sidecars that a crash leaves are removed at the next start.
            let sidecars = SIDECARS.iter().map(|suffix| with_suffix(&path, suffix));
            for path in core::iter::once(path.clone()).chain(sidecars) {
                unless_missing(fs::remove_file(path))?;
            }
        }
        if self.parsing == Parsing::Never { Ok(()) } else { self.remove_exports(files) }
    }

    /// Returns the data that a peer requests, or `None` if the file is missing or damaged, or has
    /// no such piece.
    pub fn answer(&self, question: &PieceQuestion) -> Option<Vec<u8>> {
        let (PieceQuestion::Leaves(file) | PieceQuestion::Piece(file, _)) = question;
        if self.condition(file) != Condition::Intact {
            return None;
        }
        self.read_verified(question).ok().flatten()
    }
}

/// Reads the parser's result for the file at `path` from its sidecar.
pub fn contents_beside(path: &Path) -> io::Result<Contents> {
    let path = with_suffix(path, TABLES);
    match CheckedFile::open(&path) {
        Ok(tables) => Contents::read(&mut tables.reader()),
        // Releases up to 0.2.0 wrote no checksums.
        Err(_) => Contents::read(&mut File::open(path)?),
    }
}

/// Returns the hash of a file and the hashes of its pieces.
fn hash_pieces(file: &StoredFile) -> io::Result<(FileId, Leaves)> {
    let mut whole = blake3::Hasher::new();
    let mut leaves = Leaves::default();
    for number in 0..pieces::count(file.length()) {
        let piece = file.piece(number)?;
        whole.update(&piece);
        leaves.push(&piece);
    }
    Ok((FileId::from_bytes(*whole.finalize().as_bytes()), leaves))
}

/// Makes a hard link, or a durable copy on a file system without links.
fn link_or_copy(from: &Path, to: &Path) -> io::Result<()> {
    fs::hard_link(from, to).or_else(|error| {
        if error.kind() == io::ErrorKind::AlreadyExists {
            return Err(error);
        }
        fs::copy(from, to)?;
        File::open(to)?.sync_all()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn receive(files: &Files, text: &str) -> Received {
        let draft = files.draft();
        fs::write(draft.path(), text).unwrap();
        Files::received(draft).unwrap()
    }

    fn receive_and_keep(files: &Files, text: &str) -> FileId {
        let received = receive(files, text);
        let tables = files.draft();
        fs::write(tables.path(), "").unwrap();
        files.keep(&received, &tables).unwrap();
        received.file
    }

    #[test]
    fn a_received_file_has_its_sha256() {
        let folder = tempfile::tempdir().unwrap();
        let files = Files::own(folder.path()).unwrap();

        let received = receive(&files, "abc");

        let sha256_of_abc = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";
        assert_eq!(received.sha256.to_string(), sha256_of_abc);
    }

    #[test]
    fn a_received_file_that_is_not_kept_is_deleted() {
        let folder = tempfile::tempdir().unwrap();
        let files = Files::own(folder.path()).unwrap();
        let received = receive(&files, "abc");
        let file = received.file;

        drop(received);

        assert_eq!(files.find(&file), None);
        assert_eq!(fs::read_dir(files.folder()).unwrap().count(), 0);
    }

    #[test]
    fn a_kept_file_survives_a_restart() {
        let folder = tempfile::tempdir().unwrap();
        let files = Files::own(folder.path()).unwrap();
        let file = receive_and_keep(&files, "abc");
        assert_eq!(fs::read(files.find(&file).unwrap()).unwrap(), b"abc");

        let restarted = Files::own(folder.path()).unwrap();

        assert_eq!(restarted.all().unwrap(), BTreeSet::from([file]));
    }

    #[test]
    fn a_removed_file_leaves_nothing_behind() {
        let folder = tempfile::tempdir().unwrap();
        let files = Files::own(folder.path()).unwrap();
        let file = receive_and_keep(&files, "abc");

        files.remove(&BTreeSet::from([file])).unwrap();

        assert_eq!(fs::read_dir(folder.path().join(data_folder::FILES)).unwrap().count(), 0);
    }

    #[test]
    fn a_damaged_note_does_not_hide_the_others() {
        let folder = tempfile::tempdir().unwrap();
        let files = Files::copies(folder.path()).unwrap();
        let intact = FileId::from_bytes([1; 32]);
        let damaged = FileId::from_bytes([2; 32]);
        let not_utf_8 = [0xff];
        files.note(&intact, "text").unwrap();
        fs::write(with_suffix(&files.path_of(&damaged), NOTE), not_utf_8).unwrap();

        let notes = files.notes().unwrap();

        assert!(notes.contains(&(intact, "text".to_owned())));
    }

    #[test]
    fn leftovers_of_interrupted_writes_are_removed_at_startup() {
        let folder = tempfile::tempdir().unwrap();
        let files = Files::own(folder.path()).unwrap();
        let file = FileId::from_bytes([7; 32]);
        for leftover in ["7.draft".to_owned(), format!("{file}.pieces.new"), format!("{file}.of")] {
            fs::write(files.folder().join(leftover), "half").unwrap();
        }

        let restarted = Files::own(folder.path()).unwrap();

        assert_eq!(fs::read_dir(restarted.folder()).unwrap().count(), 0);
    }
}
