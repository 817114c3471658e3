//! Background maintenance of the agency's own files: makes their states follow the records, moves
//! unreferenced files to the trash, and withdraws the files of restricted datasets.

use std::collections::BTreeSet;
use std::time::Duration;

use dela_catalogue::language::words;
use dela_protocol::id::EntityId;
use tokio_util::sync::CancellationToken;

use super::own_files::{DatasetVisibility, OwnFiles};
use crate::files::cache::FileCache;
use crate::publish::transaction::withdraw_editions;
use crate::publish::{PublishError, Publisher, blocking};
use crate::tasks::{Backoff, Work};

/// How often the upkeep runs. Publications update their own files at once.
const UPKEEP_EVERY: Duration = Duration::from_secs(60 * 60);

/// How long to wait after the upkeep has first failed, or could not run.
const UPKEEP_RETRY: Duration = Duration::from_secs(60);

static UPKEEP: Work = Work {
    id: "file-upkeep",
    what: words("underhålla myndighetens filer", "maintain the agency's files"),
    backoff: Backoff::new(UPKEEP_RETRY, Duration::from_secs(10 * 60)),
};

impl Publisher {
    /// Returns the bookkeeping of the agency's own files.
    pub const fn own_files(&self) -> &OwnFiles {
        &self.own_files
    }

    /// Maintains the agency's files until `stop` is cancelled. Missing and damaged editions are
    /// repaired from this disk, or fetched from other nodes through `cache`.
    pub async fn tidy_with(self, cache: FileCache, stop: CancellationToken) {
        self.maintain(Some(&cache), &stop).await;
    }

    pub(crate) async fn maintain(&self, cache: Option<&FileCache>, stop: &CancellationToken) {
        tokio::select! {
            () = stop.cancelled() => {}
            () = Box::pin(self.run_upkeep()) => {}
            () = Box::pin(self.settle_removals()) => {}
            () = Box::pin(self.run_recovery(cache)) => {}
        }
    }

    /// Runs the upkeep at startup, whenever the agency's catalogue has been recovered from peers or
    /// a backup, when cleanup has failed, and every hour. Returns when the driver has stopped.
    async fn run_upkeep(&self) {
        let mut live = self.index.live();
        let reporter = UPKEEP.reporter();
        let mut awaits_upkeep = self.awaits_upkeep.subscribe();
        loop {
            let was_whole = live.borrow_and_update().is_whole();
            let pause = match self.upkeep(was_whole).await {
                Err(error) if error.is_not_ready() => UPKEEP_RETRY,
                result => reporter.record(result).unwrap_or(UPKEEP_EVERY),
            };

            let changed = live.wait_for(|live| live.is_whole() != was_whole);
            tokio::select! {
                is_running = async { changed.await.is_ok() } => if !is_running { return },
                _ = awaits_upkeep.changed() => {}
                () = tokio::time::sleep(pause) => {}
            }
        }
    }

    async fn upkeep(&self, is_catalogue_whole: bool) -> Result<(), PublishError> {
        let own_files = self.own_files.clone();
        if !is_catalogue_whole {
            // Nothing can be signed yet, but restricted files must not be served meanwhile.
            let _lock = self.lock().await;
            return blocking(move || own_files.secure_restricted().map(drop)).await;
        }

        let locked = self.lock_for_publishing().await?;
        // A failed update must not keep restricted files public, so its error is returned last.
        let (update_result, restricted) =
            blocking(move || Ok((own_files.update_all(), own_files.secure_restricted()))).await?;

        let withdrawals: Vec<_> = restricted?.iter().map(withdraw_editions).collect();
        locked.retract_withdrawn_lists().await?;
        if !withdrawals.is_empty() {
            tracing::warn!(
                datasets = withdrawals.len(),
                "withdrawing files of restricted datasets"
            );
            locked.send(withdrawals).await?;
        }
        update_result
    }
}

impl OwnFiles {
    /// Moves the files of restricted datasets to the trash. Returns the datasets whose editions
    /// are still signed and must be withdrawn. Safe while the catalogue is incomplete.
    fn secure_restricted(&self) -> Result<Vec<EntityId>, PublishError> {
        let mut restricted = Vec::new();
        for dataset in self.all_signed()?.into_keys() {
            if matches!(self.standing(&dataset)?, DatasetVisibility::Restricted) {
                self.follow(dataset)?;
                restricted.push(dataset);
            }
        }
        self.finish(&restricted)?;
        Ok(restricted)
    }

    /// Updates every state, and disposes of the bytes that none of them names. The agency's catalogue
    /// must be complete.
    fn update_all(&self) -> Result<(), PublishError> {
        let mut datasets = self.states.datasets()?;
        datasets.extend(self.all_signed()?.into_keys());
        for dataset in datasets {
            self.damage.track(self.follow(dataset)?.public_hashes());
        }
        self.finish_all()?;

        let unused: BTreeSet<_> = self.files.all()?.difference(&self.in_use()?).copied().collect();
        for orphan in &unused {
            self.trash.add_stray(&self.files, *orphan)?;
        }
        self.files.remove(&unused)?;
        self.forget_check();

        // A damaged state may be put back, and then needs its holds.
        self.delete_stray_holds(|_, state, _| !state.is_damaged)?;
        self.purge_strays()
    }

    /// Does all cleanup that is left.
    pub(in crate::publish) fn finish_all(&self) -> Result<(), PublishError> {
        self.finish(&self.states.find(|summary| summary.is_unfinished && !summary.is_proposing)?)
    }
}
