//! Repairs one of the agency's editions, from a copy on this disk or from other nodes.
//!
//! Invariant: a repair signs nothing, and stores only bytes that a public dataset still names.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use dela_files::{Condition, Draft, Received};
use dela_protocol::api::{EditionReport, Extended, UploadNotices};
use dela_protocol::edition::Edition;
use dela_protocol::id::{EntityId, FileId};

use super::own_files::{BadFile, DatasetVisibility, RecoveryFailure, hashes};
use crate::files::cache::{CacheError, DatasetRef, FileCache};
use crate::files::tables::instructions;
use crate::publish::editions::{UploadReport, file_warnings};
use crate::publish::{EditionPlan, PublishGuard};
use crate::publish::{PublishError, Publisher, ReadFile, blocking};

impl From<PublishError> for RecoveryFailure {
    fn from(error: PublishError) -> Self {
        Self::Local(error.to_string())
    }
}

impl Publisher {
    /// Repairs one of the agency's editions from the trash or a cached copy. Returns whether it is
    /// intact afterwards.
    pub async fn repair(
        &self,
        dataset: EntityId,
        name: &str,
        edition: &Edition,
    ) -> Result<bool, PublishError> {
        let hash = edition.file;
        let spare_copy = self.blocking(move |this| {
            if this.files.condition(&hash) == Condition::Intact {
                return Ok(None);
            }
            let paths = this.own_files.spare_copies(&hash)?;
            let mut copies = paths.iter().filter_map(|path| this.files.receive_from(path).ok());
            Ok(copies.find(|copy| copy.file == hash))
        });
        // A concurrent repair may have taken the cached copy.
        let Some(received) = spare_copy.await? else { return self.is_intact(hash).await };

        let dataset_ref = DatasetRef { agency: self.index.own(), dataset };
        let how = instructions(&self.index, dataset_ref, name, edition)?;
        let read = self.read_stored(received, name, edition.media_type.clone(), &how).await?;
        let ReadFile { received, tables, .. } = read;

        let is_stored = self.store_repaired(dataset, received, tables).await?;
        if is_stored {
            tracing::debug!(%dataset, name, edition = %hash, "repaired a shared file");
        }
        Ok(is_stored)
    }

    /// Repairs an edition from this disk, or else from other nodes.
    pub(crate) async fn recover_edition(
        &self,
        bad: &BadFile,
        cache: Option<&FileCache>,
    ) -> Result<(), RecoveryFailure> {
        let BadFile { dataset, name, edition, .. } = bad;
        let is_repaired = self.repair(*dataset, name, edition).await?;
        let Some(cache) = cache else {
            return if is_repaired { Ok(()) } else { Err(RecoveryFailure::NoSource) };
        };
        if is_repaired {
            return Ok(remove_cached(cache, edition.file).await?);
        }
        if self.index.hidden().hides(dataset) {
            return Err(RecoveryFailure::Hidden);
        }

        let dataset_ref = DatasetRef { agency: self.index.own(), dataset: *dataset };
        let cache_handle = cache.clone();
        let hash = edition.file;
        // This removes a damaged copy, such as a hard link to the damaged file.
        blocking(move || cache_handle.has_intact(dataset_ref, &hash).map_err(PublishError::Disk))
            .await?;

        let mut fetched = Err(CacheError::Coming);
        // The download continues after a wait has timed out, within its own time limit.
        while matches!(fetched, Err(CacheError::Coming)) {
            fetched = cache.fetch(dataset_ref, name, edition).await;
        }

        if fetched.is_ok() && self.repair(*dataset, name, edition).await? {
            return Ok(remove_cached(cache, hash).await?);
        }
        // If it was removed meanwhile, the next check no longer lists it.
        if !self.is_signed(*dataset, hash).await? {
            return Ok(());
        }

        match fetched {
            Ok(()) => Err(RecoveryFailure::Local("the download left the cache too early".into())),
            Err(CacheError::Nowhere(_)) => Err(RecoveryFailure::NoSource),
            Err(error) => Err(RecoveryFailure::Local(error.to_string())),
        }
    }

    /// Stores an edition unless it was withdrawn meanwhile. Returns whether it was stored.
    async fn store_repaired(
        &self,
        dataset: EntityId,
        received: Received,
        tables: Draft,
    ) -> Result<bool, PublishError> {
        // This takes the lock directly: a repair signs nothing, so it may run during a recovery.
        let lock = Arc::clone(&self.mutex).lock_owned().await;
        self.blocking(move |this| {
            let _lock = lock;
            this.keep_repaired(dataset, &received, &tables)
        })
        .await
    }

    /// Like [`Self::store_repaired`], for a caller that holds the publishing lock. Writes to the disk.
    fn keep_repaired(
        &self,
        dataset: EntityId,
        received: &Received,
        tables: &Draft,
    ) -> Result<bool, PublishError> {
        let Self { own_files, files, .. } = self;
        let is_public = matches!(own_files.standing(&dataset)?, DatasetVisibility::Public);
        if !(is_public && hashes(&own_files.signed(&dataset)?).contains(&received.file)) {
            return Ok(false);
        }

        files.keep(received, tables)?;
        // A publication that a crash has interrupted may yet be repeated.
        if !own_files.is_proposing(dataset) {
            own_files.follow(dataset)?;
            own_files.drop_recovered(dataset)?;
            own_files.finish(&[dataset])?;
        }

        // A disk that corrupts every write must cause a backoff, not a loop of repairs.
        if files.condition(&received.file) != Condition::Intact {
            let error = io::Error::other("the repaired file cannot be read back");
            return Err(PublishError::Disk(error));
        }
        own_files.damage().record(received.file, None);
        Ok(true)
    }

    async fn is_intact(&self, hash: FileId) -> Result<bool, PublishError> {
        self.blocking(move |this| Ok(this.files.condition(&hash) == Condition::Intact)).await
    }

    async fn is_signed(&self, dataset: EntityId, hash: FileId) -> Result<bool, PublishError> {
        self.blocking(move |this| Ok(hashes(&this.own_files.signed(&dataset)?).contains(&hash)))
            .await
    }
}

pub(super) async fn remove_cached(cache: &FileCache, hash: FileId) -> Result<(), PublishError> {
    let copies = cache.files().clone();
    blocking(move || copies.remove(&BTreeSet::from([hash])).map_err(PublishError::Disk)).await
}

impl PublishGuard {
    /// Returns the earlier edition whose missing or damaged bytes an upload has, if there is one.
    pub(crate) async fn missing_earlier(
        &self,
        dataset: EntityId,
        plan: &EditionPlan,
    ) -> Result<Option<Edition>, PublishError> {
        let is_plain_upload = plan.is_submitted
            && !plan.options.submitter.is_unattended()
            && plan.file.replaces.is_none()
            && plan.file.redacted.is_none();
        if !is_plain_upload {
            return Ok(None);
        }

        let name = plan.file.name.clone();
        let hash = plan.file.edition.file;
        self.blocking(move |this| {
            let file = this.own_files.signed(&dataset)?.into_iter().find(|file| file.name == name);
            let editions = file.map_or_default(|file| file.editions);
            let Some(position) = editions.iter().position(|edition| edition.file == hash) else {
                return Ok(None);
            };
            let is_newest = position == 0;
            if is_newest || this.files.condition(&hash) == Condition::Intact {
                return Ok(None);
            }
            Ok(editions.into_iter().nth(position))
        })
        .await
    }

    /// Repairs that edition with the upload. The newest edition stays the newest.
    pub(crate) async fn repair_earlier(
        &self,
        dataset: EntityId,
        edition: Edition,
        plan: EditionPlan,
    ) -> Result<UploadReport, PublishError> {
        let name = plan.file.name.clone();
        let mut notices = UploadNotices::default();
        notices.warnings.push(file_warnings::only_repaired(&name, plan.options.language));

        if !plan.options.dry_run {
            let publisher = &self.publisher;
            let dataset_ref = DatasetRef { agency: publisher.index.own(), dataset };
            let how = instructions(&publisher.index, dataset_ref, &name, &edition)?;
            let media_type = edition.media_type.clone();
            let read = publisher.read_stored(plan.file.received, &name, media_type, &how).await?;
            let ReadFile { received, tables, .. } = read;
            notices.repaired =
                self.blocking(move |this| this.keep_repaired(dataset, &received, &tables)).await?;
        }
        let base = EditionReport { dataset, name, is_new: false, edition, no_table: None };
        Ok(Extended { base, more: notices })
    }
}
