//! Keeps earlier editions small, among the agency's own files, the replicas and the cache.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use dela_catalogue::language::words;
use dela_protocol::id::FileId;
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
type Done = [BTreeSet<FileId>; 3];

/// Runs until the node stops.
pub(super) async fn run(shared: Arc<Shared>) {
    let reporter = COMPACTION.reporter();
    let mut inputs = shared.inputs.subscribe();
    let mut steps = shared.steps.subscribe();
    let mut done = Done::default();
    let mut review_at = Instant::now() + REVIEWED_EVERY;

    loop {
        sleep(BURST).await;
        inputs.mark_unchanged();
        if review_at <= Instant::now() {
            done = Done::default();
            review_at = Instant::now() + REVIEWED_EVERY;
        }

        let stored_files = || shared.state().counters.stored_files;
        let stored_before = stored_files();
        let pass = shared.blocking(move |shared| (compact_all(shared, &mut done), done));
        let Some((result, now_done)) = pass.await else { return };
        done = now_done;
        shared.steps.send_replace(());
        if let Some(pause) = reporter.record(result) {
            sleep(pause).await;
            continue;
        }

        let new_replica =
            async { while stored_files() == stored_before && steps.changed().await.is_ok() {} };
        tokio::select! {
            _ = timeout_at(review_at, inputs.changed()) => {}
            () = new_replica => {}
        }
    }
}

/// Compacts every earlier edition that is not done. One that fails does not stop the others.
fn compact_all(shared: &Shared, done: &mut Done) -> io::Result<()> {
    let replicas = shared.storage.files();
    let cache = shared.cache.files();
    let is_stopping = || shared.stop.is_cancelled();

    let mut result = Ok(());
    for (files, done) in [shared.publisher.files(), replicas, cache].into_iter().zip(done) {
        let is_earlier = |file: &FileId| shared.state().planner.is_earlier_edition(file);
        let before = core::mem::take(done);
        for file in files.all()?.into_iter().take_while(|_| !is_stopping()).filter(is_earlier) {
            let compacted = if before.contains(&file) {
                Ok(())
            } else if files.folder() == cache.folder() && is_spare(shared, &file) {
                cache.remove(&[file].into())
            } else {
                files.compact(&file, &is_stopping)
            };
            if compacted.is_ok() {
                done.insert(file);
            }
            result = result.and(compacted);
        }
    }
    result
}

/// Returns whether a cached file is a plain copy of a replica that has been compressed.
fn is_spare(shared: &Shared, file: &FileId) -> bool {
    let Ok(cached) = shared.cache.files().open_stored(file) else { return false };
    !cached.is_compressed()
        && shared.storage.files().open_stored(file).is_ok_and(|replica| replica.is_compressed())
        && shared.cache.intact_replica(file, cached.length()).is_some()
}
