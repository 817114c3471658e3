//! Keeps earlier editions small, among the agency's own files, the replicas and the cache.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use dela_catalogue::language::words;
use dela_protocol::id::FileId;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout_at};

use super::Shared;
use crate::tasks::{Backoff, Work};

/// How long changes gather before a pass.
const BURST: Duration = Duration::from_secs(5);
/// How often all editions are looked at again. A table that a visitor has had rebuilt stays until then.
const REVIEWED_EVERY: Duration = Duration::from_secs(60 * 60);

static COMPACTION: Work = Work {
    id: "edition-compaction",
    what: words("komprimera tidigare utgåvor", "compress earlier editions"),
    backoff: Backoff::new(BURST, Duration::from_secs(10 * 60)),
};

/// The editions that need no work, in each of the three folders.
type CompactedEditions = [BTreeSet<FileId>; 3];

/// Runs until the node stops.
pub(super) async fn keep_compacting(shared: Arc<Shared>) {
    let reporter = COMPACTION.reporter();
    let mut inputs = shared.inputs.subscribe();
    let mut steps = shared.steps.subscribe();
    let mut compacted = CompactedEditions::default();
    let mut review_at = Instant::now() + REVIEWED_EVERY;

    loop {
        sleep(BURST).await;
        inputs.mark_unchanged();
        if review_at <= Instant::now() {
            compacted = CompactedEditions::default();
            review_at = Instant::now() + REVIEWED_EVERY;
        }

        let stored_before = shared.state().counters.stored_files;
        // The sets move to the blocking thread and back.
        let pass = shared.blocking(move |shared| (compact_all(shared, &mut compacted), compacted));
        let Some((result, compacted_now)) = pass.await else { return };
        compacted = compacted_now;
        shared.steps.send_replace(());
        if let Some(pause) = reporter.record(result) {
            sleep(pause).await;
            continue;
        }

        tokio::select! {
            _ = timeout_at(review_at, inputs.changed()) => {}
            () = wait_for_new_replica(&shared, &mut steps, stored_before) => {}
        }
    }
}

async fn wait_for_new_replica(
    shared: &Shared,
    steps: &mut watch::Receiver<()>,
    stored_before: u64,
) {
    let stored_files = || shared.state().counters.stored_files;
    while stored_files() == stored_before && steps.changed().await.is_ok() {}
}

/// Compacts every earlier edition that is not done. One that fails does not stop the others.
fn compact_all(shared: &Shared, compacted: &mut CompactedEditions) -> io::Result<()> {
    let replicas = shared.storage.files();
    let cache = shared.cache.files();
    let folders = [shared.publisher.files(), replicas, cache];
    let is_stopping = || shared.stop.is_cancelled();
    let is_earlier_edition = |file: &FileId| shared.state().planner.is_earlier_edition(file);

    let mut first_failure = Ok(());
    for (files, compacted) in folders.into_iter().zip(compacted) {
        // The set is rebuilt, so that it forgets the files that are gone.
        let compacted_before = core::mem::take(compacted);
        let all_files = files.all()?.into_iter().take_while(|_| !is_stopping());
        for file in all_files.filter(is_earlier_edition) {
            let result = if compacted_before.contains(&file) {
                Ok(())
            } else if files.folder() == cache.folder() && duplicates_replica(shared, &file) {
                cache.remove(&[file].into())
            } else {
                files.compact(&file, &is_stopping)
            };
            if result.is_ok() {
                compacted.insert(file);
            }
            first_failure = first_failure.and(result);
        }
    }
    first_failure
}

/// Returns whether a cached file is a plain copy of a replica that has been compressed.
fn duplicates_replica(shared: &Shared, file: &FileId) -> bool {
    let Ok(cached) = shared.cache.files().open_stored(file) else { return false };
    !cached.is_compressed()
        && shared.storage.files().open_stored(file).is_ok_and(|replica| replica.is_compressed())
        && shared.cache.intact_replica(file, cached.length()).is_some()
}
