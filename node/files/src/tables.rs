//! The parsed tables beside a stored file, and a cache of the handles of those queried recently.
//!
//! Invariants:
//! - A table is returned only for the key of the instructions that it was read with. Two datasets
//!   may name the same bytes with different schemas, and neither gets the other's rows.
//! - Every read of a table is verified against its checksums.

use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use dela_protocol::id::FileId;
use dela_tables::{Damaged, Refusal, TableFile};
use parking_lot::{Mutex, MutexGuard};

use crate::{CheckedFile, Contents, Draft, Files, TABLES, with_suffix};

/// The memory of the cached handles: that of one table with the most columns.
const CACHE_BYTES_MAX: usize = 24 * 1024 * 1024;

/// The most cached handles, each of which keeps a file open.
const CACHED_MAX: usize = 32;

/// How long a handle is used before its file is opened again.
const CACHED_FOR: Duration = Duration::from_secs(60);

/// The result of looking for a table.
#[derive(Debug)]
pub enum StoredTable {
    /// The table.
    Found(TableFile),
    /// The file has no table with this index. Gives the reason if it has none at all.
    Absent(Option<Refusal>),
    /// The file must be read again: its stored tables are damaged, have no checksums or were read
    /// by other instructions, or the last attempt was interrupted.
    Outdated,
}

#[derive(Debug, Default)]
pub(crate) struct TableCache(Mutex<Vec<CachedTable>>);

#[derive(Debug)]
struct CachedTable {
    file: FileId,
    key: String,
    index: usize,
    opened_at: Instant,
    table: TableFile,
    storage: Arc<CheckedFile>,
}

impl TableCache {
    fn entries(&self) -> MutexGuard<'_, Vec<CachedTable>> {
        let mut entries = self.0.lock();
        entries
            .retain(|entry| entry.opened_at.elapsed() < CACHED_FOR && !entry.storage.is_damaged());
        entries
    }

    pub(crate) fn forget(&self, file: &FileId) {
        self.entries().retain(|entry| entry.file != *file);
    }

    fn insert(&self, new: CachedTable) {
        let mut entries = self.entries();
        entries.retain(|entry| {
            (entry.file, &entry.key, entry.index) != (new.file, &new.key, new.index)
        });
        entries.push(new);
        let total_bytes = |cached: &[CachedTable]| {
            cached.iter().map(|entry| entry.table.handle_bytes()).sum::<usize>()
        };
        while entries.len() > CACHED_MAX || total_bytes(&entries) > CACHE_BYTES_MAX {
            entries.remove(0);
        }
    }
}

impl Files {
    /// Returns a table if it is in the cache.
    pub fn cached_table(&self, file: &FileId, key: &str, index: usize) -> Option<TableFile> {
        let entries = self.table_cache.entries();
        let matches =
            |entry: &&CachedTable| (entry.file, &*entry.key, entry.index) == (*file, key, index);
        let entry = entries.iter().find(matches)?;
        Some(entry.table.clone())
    }

    /// Returns the size of the stored tables of a file, if it is here.
    pub fn table_bytes(&self, file: &FileId) -> Option<u64> {
        with_suffix(&self.path_of(file), TABLES).metadata().ok().map(|metadata| metadata.len())
    }

    /// Verifies and opens all stored tables of a file, as the table reader wrote them.
    pub fn open_tables(&self, file: &FileId) -> io::Result<File> {
        let tables = CheckedFile::open(&with_suffix(&self.path_of(file), TABLES))?;
        tables.verify()?;
        Ok(tables.into_file())
    }

    /// Opens a table of a stored file.
    pub fn table(&self, file: &FileId, key: &str, index: usize) -> io::Result<StoredTable> {
        self.open_table(&with_suffix(&self.path_of(file), TABLES), file, key, index)
    }

    /// Like [`Self::table`], but bypasses the cache, which is reserved for visitors' queries.
    pub fn peek_table(&self, file: &FileId, key: &str, index: usize) -> io::Result<StoredTable> {
        open(&with_suffix(&self.path_of(file), TABLES), key, index)
    }

    /// Replaces the stored tables of a file with newly read ones, and returns one of those.
    pub fn replace_tables(
        &self,
        file: &FileId,
        tables: &Draft,
        key: &str,
        index: usize,
    ) -> io::Result<StoredTable> {
        self.table_cache.forget(file);
        let table = self.open_table(tables.path(), file, key, index);

        let stored = with_suffix(&self.path_of(file), TABLES);
        File::open(tables.path())?.sync_all()?;
        let guard = self.replacing.lock();
        fs::rename(tables.path(), &stored)?;
        drop(guard);

        // The file may have been removed while it was parsed.
        if self.find(file).is_none() {
            self.remove(&[*file].into())?;
            return Err(io::ErrorKind::NotFound.into());
        }
        table
    }

    /// Opens and caches a table. `path` has the file's tables, or the draft that replaces them.
    fn open_table(
        &self,
        path: &Path,
        file: &FileId,
        key: &str,
        index: usize,
    ) -> io::Result<StoredTable> {
        let stored_path = with_suffix(&self.path_of(file), TABLES);
        let opened = File::open(path).and_then(|opened| CheckedFile::new(opened, &stored_path));
        let storage = match opened {
            Ok(storage) => Arc::new(storage),
            Err(error) => return outdated_if_repairable(error),
        };

        let stored = locate_table(&storage, key, index).or_else(outdated_if_repairable)?;
        if let StoredTable::Found(table) = &stored {
            self.table_cache.insert(CachedTable {
                file: *file,
                key: key.to_owned(),
                index,
                opened_at: Instant::now(),
                table: table.clone(),
                storage,
            });
        }
        Ok(stored)
    }
}

/// Opens a table in the reader's output, which is not stored yet.
pub fn table_in(tables: &Draft, key: &str, index: usize) -> io::Result<StoredTable> {
    open(tables.path(), key, index)
}

fn open(path: &Path, key: &str, index: usize) -> io::Result<StoredTable> {
    CheckedFile::open(path)
        .and_then(|file| locate_table(&Arc::new(file), key, index))
        .or_else(outdated_if_repairable)
}

fn locate_table(file: &Arc<CheckedFile>, key: &str, index: usize) -> io::Result<StoredTable> {
    let mut reader = file.reader();
    let contents = Contents::read(&mut reader)?;
    let has_other_instructions = contents.key != key;
    if has_other_instructions || (contents.is_interrupted && is_due_for_retry(file.file())?) {
        return Ok(StoredTable::Outdated);
    }
    let Some(length) = contents.lengths.get(index) else {
        return Ok(StoredTable::Absent(contents.refusal));
    };

    // The tables follow the list of contents, one after another.
    let earlier_lengths = contents.lengths.iter().copied().take(index);
    let start = earlier_lengths.fold(reader.position(), u64::saturating_add);
    let range = start..start.saturating_add(*length);
    if range.end > file.content_bytes() {
        return Err(Damaged::Content.into());
    }
    TableFile::open(Arc::<CheckedFile>::clone(file), range).map(StoredTable::Found)
}

/// The tables are derived from their file, so reading that again repairs any damage.
fn outdated_if_repairable(error: io::Error) -> io::Result<StoredTable> {
    let is_repairable = crate::is_damage(&error) || error.kind() == io::ErrorKind::UnexpectedEof;
    if is_repairable { Ok(StoredTable::Outdated) } else { Err(error) }
}

/// Returns whether an interrupted result is old enough. The clock may have been set back.
fn is_due_for_retry(tables: &File) -> io::Result<bool> {
    let age = tables.metadata()?.modified()?.elapsed().unwrap_or_else(|ahead| ahead.duration());
    Ok(age >= Contents::RETRY_AFTER)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::FileExt as _;
    use std::time::SystemTime;

    use dela_tables::{Hint, QueryError};

    use super::*;

    /// Returns the cells of a grouped sum, which reads both columns.
    fn sums(table: &TableFile) -> Result<Vec<String>, QueryError> {
        let request = table.request([("club__groupby", ""), ("amount__sum", "")]).unwrap();
        let batch = table.run(&request)?.next_batch()?.unwrap();
        Ok((0..3).flat_map(|row| batch.table().row(row)).map(str::to_owned).collect())
    }

    const SUMS_BY_CLUB: [&str; 6] = ["Ash", "29102325", "Elm", "29498275", "Oak", "29894225"];

    /// Returns a file of tables with the 150 rows that add up to [`SUMS_BY_CLUB`].
    fn stored_table_of_clubs() -> Vec<u8> {
        let rows = (0..150).map(|n| format!("{};{}\n", ["Ash", "Elm", "Oak"][n % 3], n * 7_919));
        let csv = format!("club;amount\n{}", rows.collect::<Vec<_>>().concat());
        let encoded = dela_tables::read(csv.as_bytes(), Hint::default()).unwrap()[0].encode();
        let contents = Contents { lengths: vec![encoded.len() as u64], ..Contents::default() };
        let mut stored = Vec::new();
        contents.write(&[encoded], &mut stored).unwrap();
        stored
    }

    fn open_unless_outdated(path: &Path) -> Option<TableFile> {
        match open(path, "", 0).unwrap() {
            StoredTable::Found(table) => Some(table),
            StoredTable::Outdated => None,
            StoredTable::Absent(_) => panic!("the table is taken for absent"),
        }
    }

    fn overwrite_byte(path: &Path, position: u64, byte: u8) {
        File::options().write(true).open(path).unwrap().write_all_at(&[byte], position).unwrap();
    }

    #[test]
    fn a_flip_at_any_byte_gives_the_right_sums_or_an_error() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("a.tables");
        let intact = stored_table_of_clubs();

        for (position, byte) in (0_u64..).zip(&intact) {
            fs::write(&path, &intact).unwrap();
            let opened_before = open_unless_outdated(&path).unwrap();
            overwrite_byte(&path, position, byte ^ (1 << (position % 8)));
            let opened_after = open_unless_outdated(&path);

            for table in opened_after.iter().chain([&opened_before]) {
                if let Ok(sums) = sums(table) {
                    assert_eq!(sums, SUMS_BY_CLUB, "byte {position}");
                }
            }
            let is_rebuilt = open_unless_outdated(&path).is_none();
            assert!(is_rebuilt, "damage at byte {position} causes no rebuild");
        }
    }

    fn is_outdated_after(contents: &Contents, age: Duration) -> bool {
        let mut file = tempfile::NamedTempFile::new().unwrap();
        contents.write(&[], &mut file).unwrap();
        file.as_file().set_modified(SystemTime::now() - age).unwrap();
        matches!(open(file.path(), "", 0).unwrap(), StoredTable::Outdated)
    }

    #[test]
    fn only_an_interrupted_result_expires() {
        let interrupted = Contents { is_interrupted: true, ..Contents::default() };
        let finished = Contents { is_interrupted: false, ..Contents::default() };

        assert!(is_outdated_after(&interrupted, Contents::RETRY_AFTER * 2));
        assert!(!is_outdated_after(&interrupted, Duration::ZERO));
        assert!(!is_outdated_after(&finished, Contents::RETRY_AFTER * 2));
    }
}
