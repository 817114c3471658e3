//! Makes an earlier edition small: drops its stored tables, and compresses its bytes.
//!
//! Invariant: the compressed form replaces the original in one rename, after it has been synced, read
//! back and verified. A crash or a full disk before that leaves only a draft.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use dela_os::atomic_file::{self, unless_missing};
use dela_os::disk::Disk;
use dela_os::stored_file::{StoredFile, hash_in_name};
use dela_protocol::id::FileId;

use crate::{Draft, Files, TABLES, is_damage, link_or_copy, with_suffix};

/// A smaller file takes only a few blocks of the disk.
const BYTES_MIN: u64 = 16 * 1024;
/// The key of tables of which only the header is left. No instructions have it, so the next query
/// parses the file again.
const DROPPED: &str = "dropped";

#[doc(hidden)]
impl Files {
    /// Opens a stored file.
    pub fn open_stored(&self, file: &FileId) -> io::Result<StoredFile> {
        StoredFile::open(&self.path_of(file), file)
    }

    /// Returns a temporary file with the plain bytes of the stored file at `path`. It is a hard
    /// link, unless that file is compressed.
    pub fn plain_copy(&self, path: &Path) -> io::Result<Draft> {
        let link = self.draft();
        link_or_copy(path, link.path())?;
        let Some(hash) = hash_in_name(path) else { return Ok(link) };
        let stored = StoredFile::open(link.path(), &hash)?;
        if !stored.is_compressed() {
            return Ok(link);
        }

        self.demand_room(stored.length() / 2)?;
        let plain = self.draft();
        stored.copy_to(&mut File::create(plain.path())?)?;
        Ok(plain)
    }

    /// Like [`Self::plain_copy`], for a file in this folder.
    pub fn plain(&self, file: &FileId) -> io::Result<Draft> {
        self.plain_copy(&self.path_of(file))
    }

    /// Drops a file's tables and compresses it, as far as that saves space and the disk has room.
    /// A damaged file is reported and left as it is.
    pub fn compact(&self, file: &FileId, is_stopping: &dyn Fn() -> bool) -> io::Result<()> {
        match self.drop_tables_and_compress(file, is_stopping) {
            Err(error) if is_damage(&error) => {
                // Checking the original again reports it if it is damaged. If it is intact, the
                // fault is in what the disk has written.
                self.verdicts.forget(file);
                let is_original_intact = self.condition(file) == crate::Condition::Intact;
                if is_original_intact { Err(error) } else { Ok(()) }
            }
            other => other,
        }
    }

    fn drop_tables_and_compress(
        &self,
        file: &FileId,
        is_stopping: &dyn Fn() -> bool,
    ) -> io::Result<()> {
        let stored = self.open_stored(file)?;
        if stored.length() < BYTES_MIN {
            return Ok(());
        }
        self.drop_tables(file)?;

        if stored.is_compressed() {
            return Ok(());
        }
        // `Disk::takes` triples its argument, so this requires room for one more copy.
        let has_room = Disk::of(&self.folder).takes(stored.length() / 3);
        if has_room { self.compress(file, &stored, is_stopping) } else { Ok(()) }
    }

    /// Returns whether [`Self::compact`] has dropped a file's tables.
    pub fn has_dropped_tables(&self, file: &FileId) -> bool {
        self.contents(file).is_ok_and(|contents| contents.key == DROPPED)
    }

    /// Keeps only the header, which has the privacy findings and the schema.
    fn drop_tables(&self, file: &FileId) -> io::Result<()> {
        let _guard = self.replacing.lock();
        let Some(mut contents) = unless_missing(self.contents(file))? else { return Ok(()) };
        let has_tables = contents.key != DROPPED && !contents.lengths.is_empty();
        if !has_tables {
            return Ok(());
        }

        // No instructions have this key, so the next query parses the file again.
        DROPPED.clone_into(&mut contents.key);
        let mut header = Vec::new();
        contents.write(&[], &mut header)?;
        atomic_file::replace(&with_suffix(&self.path_of(file), TABLES), &header)?;
        self.table_cache.forget(file);
        Ok(())
    }

    fn compress(
        &self,
        file: &FileId,
        stored: &StoredFile,
        is_stopping: &dyn Fn() -> bool,
    ) -> io::Result<()> {
        let path = self.path_of(file);
        let original = stored.file().metadata()?;
        // The file may be deleted or replaced during the compression, which must not undo that.
        let is_in_place = || path.metadata().is_ok_and(|current| current.ino() == original.ino());
        let draft = self.draft();
        let output = File::create(draft.path())?;
        let should_continue = || !is_stopping() && is_in_place();
        let is_compressed = stored.compress_to(&output, &should_continue)?;
        if !is_compressed {
            return Ok(());
        }
        output.set_modified(original.modified()?)?;
        output.sync_all()?;
        StoredFile::open(draft.path(), file)?.verify()?;

        let _guard = self.replacing.lock();
        if is_in_place() {
            fs::rename(draft.path(), &path)?;
        }
        atomic_file::sync_folder(&self.folder)
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::os::unix::fs::FileExt as _;

    use super::*;
    use crate::{Condition, Contents, StoredTable};

    fn compressible_csv() -> Vec<u8> {
        (0..100_000)
            .flat_map(|row| format!("{row};Provby kommun;{}\n", row % 977).into_bytes())
            .collect()
    }

    fn store_with_file(content: &[u8]) -> (tempfile::TempDir, Files, FileId) {
        let folder = tempfile::tempdir().unwrap();
        let files = Files::own(folder.path()).unwrap();
        let [draft, tables] = [files.draft(), files.draft()];
        fs::write(draft.path(), content).unwrap();
        let contents = Contents { lengths: vec![content.len() as u64], ..Contents::default() };
        contents.write(&[content.to_vec()], &mut File::create(tables.path()).unwrap()).unwrap();
        let received = Files::received(draft).unwrap();
        files.keep(&received, &tables).unwrap();
        (folder, files, received.file)
    }

    const PIECE_BYTES: usize = 1 << 20;

    fn never_stop() -> bool {
        false
    }

    fn bytes_on_disk(files: &Files, file: &FileId) -> Vec<u8> {
        fs::read(files.path_of(file)).unwrap()
    }

    fn names_in_folder(files: &Files) -> usize {
        fs::read_dir(files.folder()).unwrap().count()
    }

    fn assert_reads_as(files: &Files, file: &FileId, content: &[u8]) {
        assert_eq!(files.length(file), content.len() as u64);
        assert_eq!(files.condition(file), Condition::Intact);
        assert!(files.scrub(file).unwrap());
        for (number, piece) in (0..).zip(content.chunks(PIECE_BYTES)) {
            assert!(files.piece(file, number).unwrap().unwrap().bytes == piece);
        }
        assert_eq!(files.receive_from(&files.path_of(file)).unwrap().file, *file);
    }

    fn assert_can_be_shared_as_it_is(content: &[u8]) {
        let (_folder, files, file) = store_with_file(content);
        assert!(fs::read(files.plain(&file).unwrap().path()).unwrap() == content);
    }

    #[test]
    fn a_compacted_file_takes_less_space_but_reads_the_same() {
        let content = compressible_csv();
        let (_folder, files, file) = store_with_file(&content);

        files.compact(&file, &never_stop).unwrap();

        assert!(files.bytes_of(&file) < content.len() as u64 / 4);
        assert!(
            matches!(files.table(&file, "", 0).unwrap(), StoredTable::Outdated),
            "tables remain"
        );
        assert_reads_as(&files, &file, &content);

        let compressed_form = bytes_on_disk(&files, &file);
        assert_can_be_shared_as_it_is(&compressed_form);
    }

    #[test]
    fn an_interrupted_compression_leaves_nothing_behind() {
        let content = compressible_csv();
        let (_folder, files, file) = store_with_file(&content);

        let has_begun = Cell::new(false);
        let stop_once_begun = || has_begun.replace(true);
        files.compact(&file, &stop_once_begun).unwrap();
        assert!(bytes_on_disk(&files, &file) == content);
        assert_eq!(names_in_folder(&files), 3, "the file, its piece hashes and its tables");

        let remove_meanwhile = || {
            files.remove(&[file].into()).unwrap();
            false
        };
        files.compact(&file, &remove_meanwhile).unwrap();
        assert_eq!(names_in_folder(&files), 0);
    }

    #[test]
    fn a_damaged_original_is_not_replaced() {
        let (_folder, files, file) = store_with_file(&compressible_csv());
        let original = File::options().write(true).open(files.path_of(&file)).unwrap();
        original.write_all_at(b"x", 9).unwrap();

        files.compact(&file, &never_stop).unwrap();

        assert!(!files.open_stored(&file).unwrap().is_compressed());
        assert_eq!(files.condition(&file), Condition::Damaged);
    }

    #[test]
    fn damage_to_a_compressed_file_is_found() {
        let (_folder, files, file) = store_with_file(&compressible_csv());
        files.compact(&file, &never_stop).unwrap();
        let intact = bytes_on_disk(&files, &file);
        let near_the_start = 8..84;
        let middle_and_end = [intact.len() / 2, intact.len() - 1];

        for position in near_the_start.chain(middle_and_end) {
            let mut flipped = intact.clone();
            flipped[position] ^= 0x80;
            let truncated = &intact[..position];

            for damaged in [&flipped, truncated] {
                fs::write(files.path_of(&file), damaged).unwrap();
                let is_intact = files.scrub(&file).unwrap();
                assert!(!is_intact, "byte {position}");
            }
        }
    }
}
