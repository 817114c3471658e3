//! The folder of one specification, with its parts, its merged table and that table's export.
//!
//! Invariant: every file has checksums, which every read verifies. Nothing is therefore synced to
//! the disk, and a damaged file is deleted and rebuilt.

use std::collections::HashMap;
use std::fs::{self, Metadata};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::SystemTime;

use blake3::Hash;
use dela_files::{CheckedFile, Draft};
use dela_os::atomic_file::{list_folder, unless_missing};
use dela_tables::Storage;
use tokio_util::sync::CancellationToken;

/// The extension of the conformed tables of one file.
pub(super) const PART: &str = "part";

/// The extension of a merged table.
pub(super) const MERGED: &str = "table";

/// The extension of a merged table's export.
const EXPORT: &str = "export";

/// The most exports of one table, so that a few clients can read ranges of different results.
const EXPORTS_MAX: usize = 4;

/// The folder of one specification.
#[derive(Debug)]
pub(super) struct Folder {
    path: PathBuf,
    bytes: AtomicU64,
    drafts: AtomicU64,
}

/// Returns the key and the extension in the name `KEY.EXTENSION`, or `KEY.HASH.export`.
fn parse_file_name(path: &Path) -> Option<(Hash, &str)> {
    let (key, rest) = path.file_name()?.to_str()?.split_once('.')?;
    let kind = match rest.split_once('.') {
        Some((_, EXPORT)) => EXPORT,
        None if [PART, MERGED].contains(&rest) => rest,
        _ => return None,
    };
    Some((Hash::from_hex(key).ok()?, kind))
}

impl Folder {
    pub(super) const fn new(path: PathBuf) -> Self {
        Self { path, bytes: AtomicU64::new(0), drafts: AtomicU64::new(0) }
    }

    /// Returns its size as of the last [`Self::retain`], with the files that were added since.
    pub(super) fn bytes(&self) -> u64 {
        self.bytes.load(Ordering::Relaxed)
    }

    /// Returns a place for a new file.
    pub(super) fn draft(&self) -> io::Result<Draft> {
        fs::create_dir_all(&self.path)?;
        let number = self.drafts.fetch_add(1, Ordering::Relaxed);
        Draft::beside(&self.path.join(number.to_string()))
    }

    /// Stores a complete file under its key.
    pub(super) fn seal(&self, draft: &Draft, key: &Hash, kind: &str) -> io::Result<SealedFile> {
        let stamp = Stamp::of(&draft.path().metadata()?);
        let path = self.path.join(format!("{key}.{kind}"));
        fs::rename(draft.path(), &path)?;
        self.bytes.fetch_add(stamp.bytes, Ordering::Relaxed);
        Ok(SealedFile { path, key: *key, stamp })
    }

    /// Links a part of another folder into this one. Returns `None` if that has no such part, or the file
    /// system has no hard links. The part is then made again.
    pub(super) fn link_part(&self, other: &Self, key: &Hash) -> Option<PathBuf> {
        let name = format!("{key}.{PART}");
        let source = other.path.join(&name);
        let path = self.path.join(name);
        let bytes = source.metadata().ok()?.len();
        fs::create_dir_all(&self.path).and_then(|()| fs::hard_link(source, &path)).ok()?;
        self.bytes.fetch_add(bytes, Ordering::Relaxed);
        Some(path)
    }

    /// Deletes the parts and merged tables that `is_kept` rejects, and the exports of the tables
    /// that are gone. Returns the paths of the others by their keys.
    pub(super) fn retain(
        &self,
        is_kept: impl Fn(&Hash, &str, &Path) -> bool,
    ) -> io::Result<HashMap<Hash, PathBuf>> {
        let mut kept = HashMap::new();
        let mut bytes = 0;
        let mut paths = list_folder(&self.path)?;
        // Exports come last, because they are kept only if their table is.
        paths.sort_by_key(|path| path.extension().is_some_and(|extension| extension == EXPORT));
        for path in &paths {
            let Some((key, kind)) = parse_file_name(path) else { continue };
            if kind == EXPORT && kept.contains_key(&key) {
                bytes += path.metadata().map_or(0, |metadata| metadata.len());
            } else if kind != EXPORT && is_kept(&key, kind, path) {
                bytes += path.metadata().map_or(0, |metadata| metadata.len());
                kept.insert(key, path.clone());
            } else {
                unless_missing(fs::remove_file(path))?;
            }
        }
        self.bytes.store(bytes, Ordering::Relaxed);
        Ok(kept)
    }

    /// Deletes the drafts and exports of an earlier process, and the files of earlier releases.
    pub(super) fn remove_leftovers(&self) -> io::Result<()> {
        for path in list_folder(&self.path)? {
            if parse_file_name(&path).is_none_or(|(_, kind)| kind == EXPORT) {
                unless_missing(fs::remove_file(&path))?;
            }
        }
        Ok(())
    }

    /// Deletes the folder.
    pub(super) fn remove(&self) -> io::Result<()> {
        self.bytes.store(0, Ordering::Relaxed);
        unless_missing(fs::remove_dir_all(&self.path)).map(drop)
    }
}

/// The facts by which a change of a file is noticed without reading it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Stamp {
    bytes: u64,
    modified: Option<SystemTime>,
}

impl Stamp {
    fn of(metadata: &Metadata) -> Self {
        Self { bytes: metadata.len(), modified: metadata.modified().ok() }
    }
}

fn examine(path: &Path) -> io::Result<Stamp> {
    let stamp = Stamp::of(&path.metadata()?);
    CheckedFile::open(path)?.verify()?;
    Ok(stamp)
}

/// A complete part or merged table.
#[derive(Debug, Clone)]
pub(super) struct SealedFile {
    path: PathBuf,
    pub(super) key: Hash,
    stamp: Stamp,
}

impl SealedFile {
    /// Verifies a stored file, and deletes it if it is damaged. Reads the whole file.
    pub(super) fn verify(path: &Path) -> Option<Self> {
        let (key, _) = parse_file_name(path)?;
        match examine(path) {
            Ok(stamp) => return Some(Self { path: path.to_owned(), key, stamp }),
            Err(error) if error.kind() == io::ErrorKind::NotFound => return None,
            Err(_) => {}
        }
        tracing::warn!(path = %path.display(), "a combined table's file is damaged; rebuilding it");
        fs::remove_file(path).ok();
        None
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    pub(super) const fn bytes(&self) -> u64 {
        self.stamp.bytes
    }

    /// Returns whether it is still there, with the size and time that it had when it was verified.
    pub(super) fn is_unchanged(&self) -> bool {
        self.path.metadata().is_ok_and(|metadata| Stamp::of(&metadata) == self.stamp)
    }

    /// Returns whether its content is still right, and deletes it otherwise. Reads the whole file.
    pub(super) fn is_intact(&self) -> bool {
        Self::verify(&self.path).is_some()
    }

    /// Deletes it. If that fails, the next cleanup of its folder does.
    pub(super) fn remove(&self) {
        fs::remove_file(&self.path).ok();
    }

    /// Returns its content as storage that opens the file for each read, so that thousands of
    /// parts need no file descriptors. Reads fail once `stop` is cancelled.
    pub(super) fn closed(&self, stop: &CancellationToken) -> ClosedFile {
        ClosedFile { path: self.path.clone(), stop: stop.clone() }
    }

    pub(super) fn export_path(&self, key: &Hash) -> PathBuf {
        self.path.with_file_name(format!("{}.{key}.{EXPORT}", self.key))
    }

    /// Deletes the oldest exports in its folder, until there is room for one more.
    fn evict_old_exports(&self) -> io::Result<()> {
        let mut exports = list_folder(self.path.parent().unwrap_or(&self.path))?;
        exports.retain(|path| parse_file_name(path).is_some_and(|(_, kind)| kind == EXPORT));
        exports.sort_by_cached_key(|path| {
            path.metadata().and_then(|metadata| metadata.modified()).ok()
        });
        for old_export in exports.iter().rev().skip(EXPORTS_MAX - 1) {
            unless_missing(fs::remove_file(old_export))?;
        }
        Ok(())
    }

    pub(super) fn keep_export(&self, key: &Hash, draft: &Draft) -> io::Result<PathBuf> {
        self.evict_old_exports()?;

        let path = self.export_path(key);
        fs::rename(draft.path(), &path)?;
        // Rows may have been withdrawn while the export was written.
        if !self.path.exists() {
            unless_missing(fs::remove_file(&path))?;
            return Err(io::ErrorKind::NotFound.into());
        }
        Ok(path)
    }
}

/// A file that is open only during a read.
#[derive(Debug)]
pub(super) struct ClosedFile {
    path: PathBuf,
    stop: CancellationToken,
}

impl Storage for ClosedFile {
    fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        if self.stop.is_cancelled() {
            return Err(io::Error::other("the node is stopping"));
        }
        CheckedFile::open(&self.path)?.read_at(offset, buffer)
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use dela_files::ChecksumWriter;

    use super::*;

    fn seal_file(folder: &Folder, key: &[u8], kind: &str) -> SealedFile {
        let draft = folder.draft().unwrap();
        let mut out = ChecksumWriter::new(fs::File::create(draft.path()).unwrap());
        out.write_all(b"rows").unwrap();
        out.finish().unwrap();
        folder.seal(&draft, &blake3::hash(key), kind).unwrap()
    }

    fn export_table(folder: &Folder, table: &SealedFile) -> io::Result<PathBuf> {
        let draft = folder.draft().unwrap();
        fs::write(draft.path(), "PAR1").unwrap();
        table.keep_export(&blake3::hash(b"c"), &draft)
    }

    #[test]
    fn a_damaged_file_is_deleted_when_it_is_verified() {
        let data = tempfile::tempdir().unwrap();
        let part = seal_file(&Folder::new(data.path().join("one")), b"a", PART);
        assert!(part.is_unchanged());
        assert!(SealedFile::verify(part.path()).is_some());

        fs::write(part.path(), "row").unwrap();
        assert!(!part.is_unchanged());

        let verified = SealedFile::verify(part.path());
        assert!(verified.is_none());
        assert!(!part.path().exists());
    }

    #[test]
    fn an_export_takes_space_but_is_not_listed() {
        let data = tempfile::tempdir().unwrap();
        let folder = Folder::new(data.path().join("one"));
        seal_file(&folder, b"a", PART);
        let table = seal_file(&folder, b"b", MERGED);
        export_table(&folder, &table).unwrap();
        let (sealed_file_bytes, export_bytes) = (24, 4);

        let listed = folder.retain(|_, _, _| true).unwrap();

        assert_eq!(listed.len(), 2);
        assert_eq!(folder.bytes(), 2 * sealed_file_bytes + export_bytes);
    }

    #[test]
    fn an_export_is_deleted_with_its_table() {
        let data = tempfile::tempdir().unwrap();
        let folder = Folder::new(data.path().join("one"));
        let part = seal_file(&folder, b"a", PART);
        let table = seal_file(&folder, b"b", MERGED);
        let export = export_table(&folder, &table).unwrap();

        folder.retain(|_, kind, _| kind == PART).unwrap();
        assert!(part.path().exists());
        assert!(!table.path().exists());
        assert!(!export.exists());

        let late_export = export_table(&folder, &table);
        assert_eq!(late_export.unwrap_err().kind(), io::ErrorKind::NotFound);
        assert!(!export.exists());
    }
}
