//! Finds an edition and its tables: among the agency's own files, in the cache, among the replicas,
//! or at other nodes.
//!
//! Invariant: a table is returned only if it was read by the edition's signed instructions.

use std::io;

use dela_files::{Condition, Files, Instructions, StoredTable};
use dela_os::atomic_file::unless_missing;
use dela_protocol::edition::Edition;
use dela_protocol::id::EntityId;
use dela_tables::{Refusal, TableFile};
use tokio::time::{Instant, timeout_at};

use crate::files::cache::{CacheError, DatasetRef, FileCache, WAIT_MAX};
use crate::files::tables::instructions;
use crate::publish::{PublishError, Publisher};
use crate::query::IndexError;
use crate::tasks::blocking;

/// An edition of a dataset's file.
#[derive(Debug, Clone)]
pub struct SharedEdition {
    /// The dataset.
    pub named: DatasetRef,
    /// The name of the file.
    pub name: String,
    /// The edition.
    pub edition: Edition,
}

impl SharedEdition {
    /// Returns the id of its dataset.
    pub const fn dataset(&self) -> EntityId {
        self.named.dataset
    }
}

/// Why an edition or one of its tables is not available.
#[derive(Debug, thiserror::Error)]
pub enum EditionError {
    /// The file cannot be fetched.
    #[error(transparent)]
    Cache(#[from] CacheError),
    /// The agency's own file cannot be repaired.
    #[error(transparent)]
    Repair(#[from] PublishError),
    /// Its schema cannot be read from the store.
    #[error(transparent)]
    Index(#[from] IndexError),
    /// The agency's own file is lost.
    #[error(
        "the file is missing or damaged on its publisher's node, and no reachable node has a copy"
    )]
    Lost,
    /// The file is still being parsed in the background.
    #[error("this node is still reading the file")]
    Reading,
    /// The stored tables cannot be read or written.
    #[error(transparent)]
    Disk(#[from] io::Error),
    /// The file with this name has no such table. The refusal is the reason if it has none at all.
    #[error("{0} has no such table")]
    NoTable(String, Option<Box<Refusal>>),
}

/// Access to the editions of all agencies. Clones share their state.
#[derive(Debug, Clone)]
pub struct EditionFiles {
    pub(crate) publisher: Publisher,
    cache: Option<FileCache>,
}

impl EditionFiles {
    /// Without a cache, only the agency's own files are available.
    pub const fn new(publisher: Publisher, cache: Option<FileCache>) -> Self {
        Self { publisher, cache }
    }

    /// Returns the folder that has an intact, parsed copy of an edition. May read the whole file.
    pub fn local_folder(&self, shared: &SharedEdition) -> Result<Option<Files>, EditionError> {
        let own_files = self.publisher.files();
        let file = &shared.edition.file;
        if own_files.condition(file) == Condition::Intact {
            return Ok(Some(own_files.clone()));
        }
        if self.is_own(shared) {
            return Ok(None);
        }
        let Some(cache) = &self.cache else { return Ok(None) };
        let is_parsed = cache.files().table_bytes(file).is_some();
        let is_intact =
            is_parsed && cache.has_intact(shared.named, file).map_err(CacheError::Disk)?;
        Ok(is_intact.then(|| cache.files().clone()))
    }

    /// Fetches an edition through the cache, and returns its folder. The agency's own file is
    /// stored among its files again.
    pub async fn obtain(&self, shared: &SharedEdition) -> Result<Files, EditionError> {
        let SharedEdition { named, name, edition } = shared;
        let is_own = self.is_own(shared);
        let repair = || self.publisher.repair(named.dataset, name, edition);
        if is_own && repair().await? {
            return Ok(self.publisher.files().clone());
        }

        let fetched = match &self.cache {
            Some(cache) => cache.fetch(*named, name, edition).await.map(|()| cache.files()),
            None => Err(CacheError::Nowhere(0)),
        };

        // Also after a failure: the background recovery may have moved the file out of the cache.
        if is_own && repair().await? {
            // The background recovery may find nothing left to repair, and so not remove this copy.
            if let Some(cache) = &self.cache {
                super::file_repair::remove_cached(cache, edition.file).await?;
            }
            return Ok(self.publisher.files().clone());
        }

        match fetched {
            Ok(cached) => Ok(cached.clone()),
            Err(CacheError::Nowhere(_)) if is_own => Err(EditionError::Lost),
            Err(error) => Err(error.into()),
        }
    }

    /// Returns a table if its file need not be fetched or read again. May read the whole file.
    pub fn local_table(
        &self,
        shared: &SharedEdition,
        index: usize,
    ) -> Result<Option<TableFile>, EditionError> {
        let Some(files) = self.local_folder(shared)? else { return Ok(None) };
        let file = &shared.edition.file;
        let key = self.instructions(shared)?.key();
        match files.cached_table(file, &key, index) {
            Some(table) => Ok(Some(table)),
            None => table_unless_outdated(shared, files.table(file, &key, index)?),
        }
    }

    /// Returns a table. Its file is fetched, or read again, if that is needed.
    pub async fn table(
        &self,
        shared: &SharedEdition,
        index: usize,
    ) -> Result<TableFile, EditionError> {
        let how = self.blocking(shared, Self::instructions).await?;
        let (_, table) = self.read(shared, how, index).await?;
        let outdated = || io::Error::other("the tables are outdated directly after they were read");
        table_unless_outdated(shared, table)?.ok_or_else(|| outdated().into())
    }

    /// Stores an edition's tables as read by the `instructions`. Returns their folder and one table.
    pub(crate) async fn read(
        &self,
        shared: &SharedEdition,
        instructions: Instructions,
        index: usize,
    ) -> Result<(Files, StoredTable), EditionError> {
        let deadline = Instant::now() + WAIT_MAX;
        let files = match self.blocking(shared, Self::local_folder).await? {
            Some(files) => files,
            None => Box::pin(self.obtain(shared)).await?,
        };

        let stored = files.clone();
        let file = shared.edition.file;
        let key = instructions.key();
        let mut table = blocking(move || stored.table(&file, &key, index)).await?;
        if matches!(table, StoredTable::Outdated) {
            let edition = (shared.name.as_str(), &shared.edition);
            let read = self.publisher.tables().read_again(&files, edition, instructions, index);
            table = timeout_at(deadline, read).await.map_err(|_| EditionError::Reading)??;
        }
        Ok((files, table))
    }

    /// Fetches and parses another agency's edition in the background, so that [`Self::read`] finds
    /// its tables. Returns `false` if parsing exceeds the allowance for background work.
    pub(crate) async fn prefetch(
        &self,
        shared: &SharedEdition,
        instructions: &Instructions,
    ) -> Result<bool, EditionError> {
        if self.is_own(shared) {
            return Ok(true);
        }
        let Some(cache) = &self.cache else { return Ok(true) };

        let SharedEdition { named, name, edition } = shared;
        let file = edition.file;
        let bytes = edition.bytes;
        let files = if let Some(files) = self.blocking(shared, Self::local_folder).await? {
            files
        } else {
            cache.open(*named, edition, u64::MAX).await?;
            cache.files().clone()
        };

        let stored = files.clone();
        let cached_files = cache.files().clone();
        let key = instructions.key();
        let to_parse = self.blocking(shared, move |_, _| {
            let is_outdated = matches!(stored.peek_table(&file, &key, 0)?, StoredTable::Outdated);
            if !is_outdated {
                return Ok(None);
            }
            cached_files.make_room_for_tables(&file, bytes)?;
            let plain_file = unless_missing(stored.plain(&file))?.ok_or(CacheError::Coming)?;
            Ok(Some((plain_file, cached_files, key)))
        });
        let Some((plain_file, cached_files, key)) = to_parse.await? else { return Ok(true) };

        let name_and_type = (name.as_str(), edition.media_type.as_str());
        let tables = files.draft();
        let parsed = self
            .publisher
            .readers()
            .contents_unasked(plain_file.path(), name_and_type, instructions, tables.path())
            .await;
        let exceeds_allowance = parsed.map_err(io::Error::other)?.is_none();
        if exceeds_allowance {
            return Ok(false);
        }

        blocking(move || {
            files.replace_tables(&file, &tables, &key, 0)?;
            cached_files.shrink_to_budget(&file)
        })
        .await?;
        Ok(true)
    }

    /// Runs `work` for an edition on a blocking thread.
    async fn blocking<T: Send + 'static>(
        &self,
        shared: &SharedEdition,
        work: impl FnOnce(&Self, &SharedEdition) -> Result<T, EditionError> + Send + 'static,
    ) -> Result<T, EditionError> {
        let this = self.clone();
        let shared = shared.clone();
        blocking(move || Ok::<_, io::Error>(work(&this, &shared))).await?
    }

    fn instructions(&self, shared: &SharedEdition) -> Result<Instructions, EditionError> {
        Ok(instructions(&self.publisher.index, shared.named, &shared.name, &shared.edition)?)
    }

    fn is_own(&self, shared: &SharedEdition) -> bool {
        shared.named.agency == self.publisher.index.own()
    }
}

/// Returns `None` if the file must be read again.
fn table_unless_outdated(
    shared: &SharedEdition,
    table: StoredTable,
) -> Result<Option<TableFile>, EditionError> {
    match table {
        StoredTable::Found(table) => Ok(Some(table)),
        StoredTable::Absent(refusal) => {
            Err(EditionError::NoTable(shared.name.clone(), refusal.map(Box::new)))
        }
        StoredTable::Outdated => Ok(None),
    }
}
