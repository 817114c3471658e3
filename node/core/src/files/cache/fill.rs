//! Fills the cache: stores a file from the local replica or the network, and parses its tables.

use std::collections::BTreeSet;
use std::fs::File;
use std::io;
use std::path::Path;
use std::sync::Arc;

use dela_os::atomic_file::unless_missing;
use dela_protocol::edition::Edition;
use dela_protocol::file_replicas::FileKey;
use dela_protocol::id::FileId;
use dela_protocol::limits::SHARED_FILE_BYTES_MAX;
use dela_protocol::pieces::{Leaves, PieceQuestion};
use tokio::sync::watch;

use super::jobs::{Job, JobState};
use super::withdrawal::{WithdrawalWatch, is_shared};
use super::{CacheError, DatasetRef, FileCache};
use crate::files::blocking;
use crate::files::download::DownloadError;
use crate::files::tables::instructions;

impl FileCache {
    /// Returns the job that stores an edition's bytes, and starts it if there is none.
    pub(super) fn store(&self, named: DatasetRef, edition: &Edition) -> Job {
        let cache = self.clone();
        let file = edition.file;
        let bytes = edition.bytes;
        self.downloads.join_or_start(&self.tasks, named, edition, |state| async move {
            if bytes > SHARED_FILE_BYTES_MAX {
                return Err(CacheError::Disk(io::ErrorKind::FileTooLarge.into()));
            }
            let local = cache.clone();
            let is_stored =
                blocking(move || Ok(local.store_from_disk(named, &file, bytes))).await??;
            if is_stored {
                return Ok(());
            }
            cache.download(named, file, bytes, &state).await
        })
    }

    /// Returns whether the file is cached already, or could be linked from the replicas.
    fn store_from_disk(
        &self,
        named: DatasetRef,
        file: &FileId,
        bytes: u64,
    ) -> Result<bool, CacheError> {
        if self.has_intact(named, file)? {
            return Ok(true);
        }

        let Some(path) = self.intact_replica(file, bytes) else { return Ok(false) };
        let leaves = self
            .replicas
            .as_ref()
            .and_then(|replicas| replicas.answer(&PieceQuestion::Leaves(*file)));
        let Some(leaves) = leaves.and_then(|leaves| Leaves::read(&leaves, file, bytes)) else {
            return Ok(false);
        };

        match self.keep(named, &path, file, &leaves) {
            // The replica was released meanwhile.
            Err(CacheError::Disk(error)) if error.kind() == io::ErrorKind::NotFound => Ok(false),
            Err(error) => Err(error),
            Ok(()) => Ok(true),
        }
    }

    /// Downloads a file into the cache, and reports progress in `state`. Stops if the file is
    /// withdrawn.
    async fn download(
        &self,
        named: DatasetRef,
        file: FileId,
        bytes: u64,
        state: &watch::Sender<JobState>,
    ) -> Result<(), CacheError> {
        let _turn_of_agency = self.limits.downloads_of_agency.acquire(named.agency).await;
        let _turn = self.limits.downloads.acquire().await.map_err(|_| CacheError::Stopped)?;

        let files = self.files.clone();
        let (draft, part) = blocking(move || {
            files.make_room(bytes)?;
            let draft = files.draft();
            let part =
                File::options().read(true).write(true).create_new(true).open(draft.path())?;
            Ok((draft, Arc::new(part)))
        })
        .await?;

        state.send_modify(|state| state.part = Some(Arc::clone(&part)));
        let on_progress = |verified: u64| {
            state.send_if_modified(|job| {
                let has_advanced = verified > job.verified_bytes;
                job.verified_bytes = verified;
                has_advanced
            });
        };

        let key = FileKey { file, agency: named.agency };
        let fetched = tokio::select! {
            fetched = self.downloader.fetch_for_visitor(key, bytes, part, on_progress) => fetched,
            error = WithdrawalWatch::new(&self.index, named, file).withdrawn() => return Err(error),
        };
        let leaves = fetched.map_err(|error| match error {
            DownloadError::NoSource => CacheError::Nowhere(self.downloader.sources(&key).len()),
            DownloadError::Disk(error) => CacheError::Disk(error),
            DownloadError::Stopped => CacheError::Stopped,
        })?;

        let cache = self.clone();
        blocking(move || Ok(cache.keep(named, draft.path(), &file, &leaves))).await?
    }

    /// Links the verified file at `path` into the cache.
    fn keep(
        &self,
        named: DatasetRef,
        path: &Path,
        file: &FileId,
        leaves: &Leaves,
    ) -> Result<(), CacheError> {
        self.add_to_note(named, file)?;
        self.files.cache_from(path, file, leaves)?;
        // A withdrawal that arrived during the download found no copy to remove.
        let is_withdrawn = |named| is_shared(&self.index, named, file) == Some(false);
        if is_withdrawn(named) {
            if self.datasets_of(file).into_iter().all(is_withdrawn) {
                self.files.remove(&BTreeSet::from([*file]))?;
            }
            return Err(CacheError::TakenBack);
        }
        Ok(self.files.shrink_to_budget(file)?)
    }

    /// Parses a cached file, unless it has tables.
    pub(super) async fn parse(
        &self,
        named: DatasetRef,
        name: &str,
        edition: &Edition,
    ) -> Result<(), CacheError> {
        let _turn = self.limits.parses_of_agency.acquire(named.agency).await;
        let file = edition.file;
        let bytes = edition.bytes;
        if self.files.table_bytes(&file).is_some() {
            return Ok(());
        }

        let files = self.files.clone();
        let index = self.index.clone();
        let file_name = name.to_owned();
        let signed_edition = edition.clone();
        let (how, plain) = blocking(move || {
            files.mark_used(&file);
            files.make_room_for_tables(&file, bytes)?;
            let how = instructions(&index, named, &file_name, &signed_edition);
            Ok((how.map_err(io::Error::other)?, unless_missing(files.plain(&file))?))
        })
        .await?;
        let Some(plain) = plain else { return Err(self.why_gone(named, &file)) };

        let name_and_type = (name, edition.media_type.as_str());
        let tables = self.files.draft();
        let read = self.readers.contents_by(plain.path(), name_and_type, &how, tables.path()).await;
        read.map_err(|error| io::Error::other(error.to_string()))?;

        let files = self.files.clone();
        let stored = blocking(move || {
            drop(plain);
            files.replace_tables(&file, &tables, &how.key(), 0)?;
            files.shrink_to_budget(&file)
        });
        stored.await.map_err(|error| match error.kind() {
            io::ErrorKind::NotFound => self.why_gone(named, &file),
            _ => CacheError::Disk(error),
        })
    }

    /// Returns the error for a file that was withdrawn or evicted before its tables were stored.
    fn why_gone(&self, named: DatasetRef, file: &FileId) -> CacheError {
        match is_shared(&self.index, named, file) {
            Some(false) => CacheError::TakenBack,
            Some(true) | None => CacheError::Coming,
        }
    }
}
