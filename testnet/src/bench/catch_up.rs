//! Benchmark of catch-up: an empty replica syncs from a full one, in one process and without a
//! network. It measures the CPU time to verify, store and index the records, relative to [the
//! baseline](super::floor). [`newcomer`](super::newcomer) measures the same with real processes.
//!
//! Invariant: only the receiving replica is timed, because the serving one would run on another
//! machine.

use std::path::Path;
use std::time::{Duration, Instant};

use dela_node::hidden::Hidden;
use dela_node::index::{SearchSource, ShownReader};
use dela_node::search::Search;
use dela_node::search::indexer::{Follower, Step};
use dela_node::storage::SledStore;
use dela_protocol::federation::Federation;
use dela_protocol::replica::Replica;
use dela_protocol::time::Timestamp;

use super::exchange::Pair;
use super::floor::{self, BaselineInputs};
use super::population::{federation, fill_with};
use super::processor::{cpu_time_when_idle, of_all_threads};
use super::table::Row;
use super::{Settings, progress};

/// The name of this benchmark.
pub(super) const NAME: &str = "catch-up";

/// The time of the sync, which is later than every signature.
const NOW: Timestamp = Timestamp::from_millis(10_000_000);

/// The clock is frozen during the sync, so the records must fit in one burst of a peer's rate
/// limit.
const RECORDS_MAX: usize = 200_000;

/// Runs the benchmark.
pub(super) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let records = settings.records.min(RECORDS_MAX);
    let folder = tempfile::tempdir()?;
    progress(&format!("{NAME}: signing and storing {records} records ..."));
    let mut full_store = open_store(folder.path())?;
    fill_with(&mut full_store, records)?;
    let baseline_inputs = BaselineInputs::of(records)?;
    let mut timings = Vec::new();
    for repeat in 0..settings.repeats {
        progress(&format!("{NAME}: repeat {} of {} ...", repeat + 1, settings.repeats));
        let cpu_time;
        (cpu_time, full_store) = time_catch_up(records, full_store)?;
        timings.push((cpu_time, baseline_inputs.time_components()?));
    }
    Ok(floor::rows(NAME, records, &timings))
}

fn open_store(folder: &Path) -> anyhow::Result<SledStore> {
    Ok(SledStore::open(&folder.join("store"), &folder.join("high-water"), federation())?.store)
}

/// Returns the CPU time to store all records and index them as they arrive, and gives the full
/// store back.
fn time_catch_up(records: usize, full_store: SledStore) -> anyhow::Result<(Duration, SledStore)> {
    let folder = tempfile::tempdir()?;
    let store = open_store(folder.path())?;
    let source = SearchSource::new(ShownReader::new(store.reader(), Hidden::default()));
    let search = Search::open(&folder.path().join("search"))?;
    let mut follower = Follower::new(source, &search)?;
    let near = Replica::open(store, Federation::open(federation()), None, 1, NOW)?;
    let far = Replica::open(full_store, Federation::open(federation()), None, 2, NOW)?;
    let cpu_before = of_all_threads();
    let index_new_records = || {
        while follower.step(Instant::now())? == Step::More {}
        Ok(())
    };
    let (traffic, mut near, far) = Pair::new(near, far, NOW).reconcile_with(index_new_records)?;
    near.flush()?;
    // The indexer is waiting for more changes, but none will come, so skip ahead to its commit.
    if let Step::CommitAt(due) = follower.step(Instant::now())? {
        follower.step(due)?;
    }
    anyhow::ensure!(
        search.len() == u64::try_from(records)?,
        "some records are missing from the search index"
    );
    let cpu_time =
        cpu_time_when_idle(std::process::id()).saturating_sub(cpu_before + traffic.far_busy);
    Ok((cpu_time, far.into_store()))
}
