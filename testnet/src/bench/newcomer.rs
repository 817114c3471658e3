//! Benchmark of initial sync: the time until a new node has stored and indexed everything from a
//! full node, and the resources that it uses.
//!
//! Both nodes are real processes on this machine. The first node's store is filled with the records
//! of a hundred agencies before it starts, and is fully indexed before the second node starts. Only
//! the second node is timed; the first does nothing but serve it.

use std::time::{Duration, Instant};

use anyhow::Context as _;
use dela_cli::SearchQuery;

use super::floor::{self, BaselineInputs};
use super::memory::resident;
use super::pages::fill_store;
use super::population::{FEDERATION, bytes_in};
use super::processor::{cpu_time_when_idle, of_process};
use super::table::{MEDIAN, P99, Row, Unit, figure, quantile};
use super::{Settings, progress, search};
use crate::cluster::Cluster;
use crate::sample;

/// The name of this benchmark.
pub(super) const NAME: &str = "newcomer";

/// The timeout per thousand records for either node, a hundred times the expected time.
const TIMEOUT_PER_THOUSAND: Duration = Duration::from_secs(20);

/// The factor for `--large`, from 100,000 records to the two million of all Europe.
const LARGE_TIMES: usize = 20;

/// The measurements of one initial sync.
struct SyncResult {
    stored: f64,
    searchable: f64,
    busy: Duration,
    cores: f64,
    resident: f64,
    store: f64,
    index: f64,
    query: f64,
    browsing: f64,
}

/// Runs the benchmark.
pub(super) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let baseline_inputs = BaselineInputs::of(settings.records)?;
    let (mut rows, seconds_per_record) =
        measure_syncs(settings, &baseline_inputs, settings.records, settings.repeats)?;
    if settings.large {
        let large_records = settings.records * LARGE_TIMES;
        let (large_rows, large_seconds_per_record) =
            measure_syncs(settings, &baseline_inputs, large_records, 1)?;
        rows.extend(large_rows);
        let what =
            format!("sync time per record, {large_records} records / {} records", settings.records);
        rows.push(
            Row::new(NAME, what, Unit::Ratio, vec![large_seconds_per_record / seconds_per_record])
                .at_most(1.5),
        );
    }
    Ok(rows)
}

/// Returns the result rows for this many records, and the median time per record until all were
/// searchable.
fn measure_syncs(
    settings: &Settings,
    baseline_inputs: &BaselineInputs,
    records: usize,
    repeats: usize,
) -> anyhow::Result<(Vec<Row>, f64)> {
    let datasets = u64::try_from(records)?;
    let timeout = TIMEOUT_PER_THOUSAND.saturating_mul(u32::try_from(datasets / 1_000 + 1)?);
    let mut cluster = Cluster::prepare(&settings.program, sample::agencies(1), None)?;
    let member = cluster.member(0)?;
    member.federation = Some(FEDERATION.to_owned());
    progress(&format!("{NAME}: storing {datasets} datasets ..."));
    fill_store(member, datasets)?;

    cluster.start_all()?;
    cluster.wait_longer_for(0, timeout, "everything to be searchable", |status| {
        status.search_behind == 0 && status.datasets >= datasets
    })?;
    cpu_time_when_idle(cluster.member(0)?.process_id().context("the node is not running")?);

    let mut syncs = Vec::new();
    let mut timings = Vec::new();
    for repeat in 0..repeats {
        progress(&format!("{NAME}: repeat {} of {repeats} ...", repeat + 1));
        let sync = sync_new_node(settings, &mut cluster, datasets, timeout)?;
        timings.push((sync.busy, baseline_inputs.time_components()?));
        syncs.push(sync);
    }

    let row = |what: &str, unit, value_of: fn(&SyncResult) -> f64| {
        let what = format!("{what}, {records} records");
        Row::new(NAME, what, unit, syncs.iter().map(value_of).collect())
    };
    let mut rows = floor::rows(NAME, records, &timings);
    rows.extend([
        row("time until all are stored", Unit::Seconds, |sync| sync.stored),
        row("time until all are searchable", Unit::Seconds, |sync| sync.searchable),
        row("average busy cores during the sync", Unit::Ratio, |sync| sync.cores),
        row("resident memory after the sync", Unit::Megabytes, |sync| sync.resident),
        row("store size per record", Unit::Bytes, |sync| sync.store),
        row("search index size per record", Unit::Bytes, |sync| sync.index),
        row("search p99 over HTTP", Unit::Milliseconds, |sync| sync.query),
        row("repeated empty search, median", Unit::Milliseconds, |sync| sync.browsing),
    ]);

    let mut times: Vec<f64> = syncs.iter().map(|sync| sync.searchable).collect();
    Ok((rows, quantile(&mut times, MEDIAN) / figure(records)))
}

/// Starts an empty node, measures it once it has synced everything, and removes it.
fn sync_new_node(
    settings: &Settings,
    cluster: &mut Cluster,
    datasets: u64,
    timeout: Duration,
) -> anyhow::Result<SyncResult> {
    let sample = sample::agencies(2).pop().context("there is no sample agency")?;
    let index = cluster.prepare_one(sample)?;
    let newcomer = cluster.member(index)?;
    newcomer.federation = Some(FEDERATION.to_owned());
    let folder = newcomer.data.clone();

    let begun = Instant::now();
    cluster.launch(index)?;
    cluster.wait_longer_for(index, timeout, "everything to be stored", |status| {
        status.records >= datasets && status.behind == 0
    })?;
    let stored = begun.elapsed().as_secs_f64();
    cluster.wait_longer_for(index, timeout, "everything to be searchable", |status| {
        status.search_behind == 0 && status.datasets >= datasets
    })?;
    let searchable = begun.elapsed().as_secs_f64();

    let process = cluster.member(index)?.process_id().context("the node is not running")?;
    let cores = of_process(process).unwrap_or_default().as_secs_f64() / searchable;
    let busy = cpu_time_when_idle(process);

    let client = cluster.member(index)?.client.clone();
    let time_search = |words: String| {
        let begun = Instant::now();
        client.search(&SearchQuery { words, ..SearchQuery::default() })?;
        anyhow::Ok(begun.elapsed().as_secs_f64() * 1_000.0)
    };
    let queries = search::queries(settings, datasets).into_iter();
    let mut query_times =
        queries.map(|query| time_search(query.words)).collect::<Result<Vec<_>, _>>()?;
    let mut empty_query_times =
        (0..9).map(|_| time_search(String::new())).collect::<Result<Vec<_>, _>>()?;

    let sync = SyncResult {
        stored,
        searchable,
        busy,
        cores,
        resident: resident(cluster, index)?.total,
        store: figure(bytes_in(&folder.join("store"))?) / figure(datasets),
        index: figure(bytes_in(&folder.join("search"))?) / figure(datasets),
        query: quantile(&mut query_times, P99),
        browsing: quantile(&mut empty_query_times, MEDIAN),
    };

    cluster.member(index)?.kill()?;
    cluster.members.pop();
    std::fs::remove_dir_all(&folder)?;
    Ok(sync)
}
