//! Background maintenance of the agency's own files: moves unreferenced files to the trash,
//! withdraws the files of restricted datasets, and repairs lost or damaged files from copies on
//! this disk.

use std::sync::Arc;
use std::time::Duration;

use dela_protocol::edition::Edition;
use dela_protocol::id::EntityId;
use tokio_util::sync::CancellationToken;

use super::own_files::{DatasetVisibility, Depth, FileCheck, OwnFiles, hashes};
use super::transaction::withdraw_editions;
use super::{PublishError, Publisher, ReadFile, blocking};
use crate::control::status::DriverStatus;
use crate::files::cache::DatasetRef;
use crate::files::tables::instructions;

/// How often the upkeep runs. Publications update their own files at once; this finds damage.
const UPKEEP_EVERY: Duration = Duration::from_secs(60 * 60);

/// How long to wait after the upkeep has failed.
const UPKEEP_RETRY: Duration = Duration::from_secs(60);

impl Publisher {
    /// Returns the bookkeeping of the agency's own files.
    pub const fn own_files(&self) -> &OwnFiles {
        &self.own_files
    }

    /// Looks after the agency's files until `stop` is cancelled: at the start, whenever its
    /// catalogue has come back from peers or a backup, and every hour.
    pub async fn tidy(self, stop: CancellationToken) {
        let mut live = self.index.live();
        let is_whole =
            |live: &DriverStatus| live.recovery.is_none() && live.lacks_its_own().is_none();
        loop {
            let was_whole = is_whole(&live.borrow_and_update());
            let Some(done) = stop.run_until_cancelled(self.upkeep(was_whole)).await else { return };
            let pause = done.map_or_else(
                |error| {
                    tracing::warn!(%error, "maintenance of the agency's files failed");
                    UPKEEP_RETRY
                },
                |()| UPKEEP_EVERY,
            );
            tokio::select! {
                () = stop.cancelled() => return,
                () = tokio::time::sleep(pause) => {}
                changed = live.wait_for(|live| is_whole(live) != was_whole) => {
                    if changed.is_err() {
                        return;
                    }
                }
            }
        }
    }

    async fn upkeep(&self, is_whole: bool) -> Result<(), PublishError> {
        let own_files = self.own_files.clone();
        if !is_whole {
            // Nothing can be signed yet, but restricted files must not be served meanwhile.
            let _lock = Arc::clone(&self.turn).lock_owned().await;
            return blocking(move || own_files.secure_restricted().map(drop)).await;
        }
        let turn = self.turn().await?;
        let restricted = blocking(move || {
            own_files.update_all()?;
            own_files.secure_restricted()
        });
        let withdrawals: Vec<_> = restricted.await?.iter().map(withdraw_editions).collect();
        if !withdrawals.is_empty() {
            tracing::warn!(
                datasets = withdrawals.len(),
                "withdrawing files of restricted datasets"
            );
            turn.send(withdrawals).await?;
        }
        drop(turn);
        for bad in self.check_all().await?.bad {
            if !self.repair(bad.dataset, &bad.name, &bad.edition).await? {
                tracing::error!(
                    dataset = %bad.dataset, name = bad.name, edition = %bad.edition.file,
                    "a shared file is missing or damaged; upload it again with `dela put`"
                );
            }
        }
        Ok(())
    }

    /// Checks all the agency's files, in steps.
    async fn check_all(&self) -> Result<FileCheck, PublishError> {
        let mut left = usize::MAX;
        loop {
            let own_files = self.own_files.clone();
            let check = blocking(move || own_files.check(Depth::Step)).await?;
            if check.unchecked == 0 || check.unchecked >= left {
                return Ok(check);
            }
            left = check.unchecked;
        }
    }

    /// Repairs one of the agency's editions from the trash or a cached copy. Returns whether
    /// the right bytes were found.
    pub async fn repair(
        &self,
        dataset: EntityId,
        name: &str,
        edition: &Edition,
    ) -> Result<bool, PublishError> {
        let (own_files, files, hash) = (self.own_files.clone(), self.files.clone(), edition.file);
        let found = blocking(move || {
            let places = own_files.spare_copies(&hash).map_err(PublishError::Disk)?;
            let mut copies = places.iter().filter_map(|path| files.receive_from(path).ok());
            Ok(copies.find(|copy| copy.file == hash))
        });
        let Some(received) = found.await? else { return Ok(false) };
        let named = DatasetRef { agency: self.index.own(), dataset };
        let how = instructions(&self.index, named, name, edition)?;
        let read = self.read_stored(received, name, edition.media_type.clone(), &how).await?;
        // The lock, without a turn: this signs nothing, so it may happen during a recovery.
        let lock = Arc::clone(&self.turn).lock_owned().await;
        let (own_files, files) = (self.own_files.clone(), self.files.clone());
        blocking(move || {
            let _lock = lock;
            let ReadFile { received, tables, name, .. } = read;
            let is_public = matches!(own_files.standing(&dataset)?, DatasetVisibility::Public(_));
            if !(is_public && hashes(&own_files.signed(&dataset)?).contains(&hash)) {
                return Ok(false);
            }
            files.keep(&received, &tables).map_err(PublishError::Disk)?;
            tracing::info!(%dataset, name, edition = %hash, "repaired a shared file");
            own_files.drop_recovered(&dataset).map(|()| true)
        })
        .await
    }
}
