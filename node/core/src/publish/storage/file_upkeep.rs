//! Background maintenance of the agency's own files: rebuilds manifests, moves unreferenced files
//! to the trash, and withdraws the files of restricted datasets.

use std::time::Duration;

use dela_catalogue::language::words;
use tokio_util::sync::CancellationToken;

use super::own_files::OwnFiles;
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
    /// a backup, when files wait for room, and every hour. Returns when the driver has stopped.
    async fn run_upkeep(&self) {
        let mut live = self.index.live();
        let reporter = UPKEEP.reporter();
        let mut awaits_room = self.awaits_room.subscribe();
        loop {
            let was_whole = live.borrow_and_update().is_whole();
            let pause = match self.upkeep(was_whole).await {
                Err(error) if error.is_not_ready() => UPKEEP_RETRY,
                done => reporter.record(done).unwrap_or(UPKEEP_EVERY),
            };
            let changed = live.wait_for(|live| live.is_whole() != was_whole);
            tokio::select! {
                is_running = async { changed.await.is_ok() } => if !is_running { return },
                _ = awaits_room.changed() => {}
                () = tokio::time::sleep(pause) => {}
            }
        }
    }

    async fn upkeep(&self, is_whole: bool) -> Result<(), PublishError> {
        let own_files = self.own_files.clone();
        if !is_whole {
            // Nothing can be signed yet, but restricted files must not be served meanwhile.
            let _lock = self.lock().await;
            return blocking(move || own_files.secure_restricted().map(drop)).await;
        }
        let locked = self.lock_for_publishing().await?;
        let restricted = blocking(move || {
            own_files.update_all()?;
            own_files.secure_restricted()
        });
        let withdrawals: Vec<_> = restricted.await?.iter().map(withdraw_editions).collect();
        self.blocking(|this| this.storage.purge_trash()).await?;
        self.blocking(|this| this.review.drop_superseded_holds()).await?;
        locked.retract_withdrawn_lists().await?;
        if !withdrawals.is_empty() {
            tracing::warn!(
                datasets = withdrawals.len(),
                "withdrawing files of restricted datasets"
            );
            locked.send(withdrawals).await?;
        }
        Ok(())
    }
}
