//! The parsed tables beside a stored file, and a cache of those that were queried recently.
//!
//! Invariant: a table is returned only for the key of the instructions that it was read by. Two
//! datasets may name the same bytes with different schemas, and neither gets the other's rows.

use std::fs::{self, File};
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use dela_protocol::id::FileId;
use dela_tables::{Refusal, Table};

use crate::{Contents, Draft, Files, TABLES, with_end};

/// The size of the cache: one table of 300,000 rows and ten columns.
const CACHE_BYTES_MAX: usize = 24 * 1024 * 1024;

/// How long a table stays in the cache after its last use.
const CACHED_FOR: Duration = Duration::from_secs(60);

/// The largest stored table that is loaded: two million rows of ten columns. In memory it takes up
/// to four times as much.
const TABLE_BYTES_MAX: u64 = 32 * 1024 * 1024;

/// The result of looking for a table.
#[derive(Debug)]
pub enum StoredTable {
    /// The table.
    Found(Arc<Table>),
    /// The file has no table with this index. Gives the reason if it has none at all.
    Absent(Option<Refusal>),
    /// The stored tables were read by other instructions, so the file must be read again.
    Outdated,
}

#[derive(Debug, Default)]
pub(crate) struct TableCache(Mutex<Vec<CachedTable>>);

#[derive(Debug)]
struct CachedTable {
    file: FileId,
    key: String,
    index: usize,
    bytes: usize,
    used_at: Instant,
    table: Arc<Table>,
}

impl TableCache {
    fn entries(&self) -> MutexGuard<'_, Vec<CachedTable>> {
        let mut entries = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        entries.retain(|one| one.used_at.elapsed() < CACHED_FOR);
        entries
    }

    pub(crate) fn forget(&self, file: &FileId) {
        self.entries().retain(|one| one.file != *file);
    }

    fn insert(&self, new: CachedTable) {
        let mut entries = self.entries();
        entries.push(new);
        entries.sort_by_key(|one| one.used_at);
        while entries.iter().map(|one| one.bytes).sum::<usize>() > CACHE_BYTES_MAX {
            entries.remove(0);
        }
    }
}

impl Files {
    /// Returns a table if it is in the cache.
    pub fn cached_table(&self, file: &FileId, key: &str, index: usize) -> Option<Arc<Table>> {
        let mut entries = self.ready.entries();
        let is_it =
            |one: &&mut CachedTable| (one.file, &*one.key, one.index) == (*file, key, index);
        let one = entries.iter_mut().find(is_it)?;
        one.used_at = Instant::now();
        Some(Arc::clone(&one.table))
    }

    /// Returns the size of the stored tables of a file, if it is here.
    pub fn table_bytes(&self, file: &FileId) -> Option<u64> {
        with_end(&self.place(file), TABLES).metadata().ok().map(|metadata| metadata.len())
    }

    /// Loads a table of a stored file.
    pub fn table(&self, file: &FileId, key: &str, index: usize) -> io::Result<StoredTable> {
        self.load(&with_end(&self.place(file), TABLES), file, key, index)
    }

    /// Replaces the stored tables of a file with newly read ones, and returns one of those.
    pub fn replace_tables(
        &self,
        file: &FileId,
        tables: &Draft,
        key: &str,
        index: usize,
    ) -> io::Result<StoredTable> {
        let table = self.load(tables.path(), file, key, index);
        let stored = with_end(&self.place(file), TABLES);
        File::open(tables.path())?.sync_all()?;
        fs::rename(tables.path(), &stored)?;
        // The file may have been taken back while it was read.
        if self.find(file).is_none() {
            self.remove(&[*file].into())?;
            return Err(io::ErrorKind::NotFound.into());
        }
        table
    }

    fn load(&self, path: &Path, file: &FileId, key: &str, index: usize) -> io::Result<StoredTable> {
        let (stored, bytes) = read(path, key, index)?;
        if let StoredTable::Found(table) = &stored {
            self.ready.insert(CachedTable {
                file: *file,
                key: key.to_owned(),
                index,
                // In memory each cell has the number of its value.
                bytes: bytes + 4 * table.rows() * table.columns().len(),
                used_at: Instant::now(),
                table: Arc::clone(table),
            });
        }
        Ok(stored)
    }
}

/// Loads a table from the reader's output, which is not stored yet.
pub fn table_in(tables: &Draft, key: &str, index: usize) -> io::Result<StoredTable> {
    Ok(read(tables.path(), key, index)?.0)
}

/// Returns a table and its stored size.
fn read(path: &Path, key: &str, index: usize) -> io::Result<(StoredTable, usize)> {
    let mut packed = File::open(path)?;
    let contents = Contents::read(&mut packed)?;
    if contents.key != key {
        return Ok((StoredTable::Outdated, 0));
    }
    let Some(length) = contents.lengths.get(index).copied() else {
        return Ok((StoredTable::Absent(contents.refusal), 0));
    };
    if length > TABLE_BYTES_MAX {
        return Err(io::ErrorKind::FileTooLarge.into());
    }
    let before: u64 = contents.lengths.iter().take(index).sum();
    packed.seek(SeekFrom::Current(i64::try_from(before).unwrap_or(i64::MAX)))?;
    let mut bytes = Vec::new();
    packed.take(length).read_to_end(&mut bytes)?;
    let table = Table::decode(&bytes).map_err(io::Error::other)?;
    Ok((StoredTable::Found(Arc::new(table)), bytes.len()))
}
