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
use super::table::{Row, Unit, figure, quantile};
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
    let parts = BaselineInputs::of(settings.records)?;
    let (mut rows, each) = of(settings, &parts, settings.records, settings.repeats)?;
    if settings.large {
        let many = settings.records * LARGE_TIMES;
        let (more, each_of_many) = of(settings, &parts, many, 1)?;
        rows.extend(more);
        let what = format!("sync time per record, {many} records / {} records", settings.records);
        rows.push(Row::new(NAME, what, Unit::Ratio, vec![each_of_many / each]).at_most(1.5));
    }
    Ok(rows)
}

/// Returns the result rows for this many records, and the median time per record until all were
/// searchable.
fn of(
    settings: &Settings,
    parts: &BaselineInputs,
    records: usize,
    repeats: usize,
) -> anyhow::Result<(Vec<Row>, f64)> {
    let datasets = u64::try_from(records)?;
    let patience = TIMEOUT_PER_THOUSAND.saturating_mul(u32::try_from(datasets / 1_000 + 1)?);
    let mut cluster = Cluster::prepare(&settings.program, sample::agencies(1), None)?;
    let member = cluster.member(0)?;
    member.federation = Some(FEDERATION.to_owned());
    progress(&format!("{NAME}: storing {datasets} datasets ..."));
    fill_store(member, datasets)?;

    cluster.start_all()?;
    cluster.wait_longer_for(0, patience, "everything to be searchable", |status| {
        status.search_behind == 0 && status.datasets >= datasets
    })?;
    cpu_time_when_idle(cluster.member(0)?.process_id().context("the node is not running")?);

    let mut arrivals = Vec::new();
    let mut took = Vec::new();
    for repeat in 0..repeats {
        progress(&format!("{NAME}: repeat {} of {repeats} ...", repeat + 1));
        let arrival = sync_new_node(settings, &mut cluster, (datasets, patience))?;
        took.push((arrival.busy, parts.floor()?));
        arrivals.push(arrival);
    }

    let row = |what: &str, unit, of: fn(&SyncResult) -> f64| {
        let what = format!("{what}, {records} records");
        Row::new(NAME, what, unit, arrivals.iter().map(of).collect())
    };
    let mut rows = floor::rows(NAME, records, &took);
    rows.extend([
        row("time until all are stored", Unit::Seconds, |one| one.stored),
        row("time until all are searchable", Unit::Seconds, |one| one.searchable),
        row("average busy cores during the sync", Unit::Ratio, |one| one.cores),
        row("resident memory after the sync", Unit::Megabytes, |one| one.resident),
        row("store size per record", Unit::Bytes, |one| one.store),
        row("search index size per record", Unit::Bytes, |one| one.index),
        row("search p99 over HTTP", Unit::Milliseconds, |one| one.query),
        row("repeated empty search, median", Unit::Milliseconds, |one| one.browsing),
    ]);

    let mut times: Vec<f64> = arrivals.iter().map(|one| one.searchable).collect();
    Ok((rows, quantile(&mut times, 500) / figure(records)))
}

/// Starts an empty node, measures it once it has synced everything, and removes it.
fn sync_new_node(
    settings: &Settings,
    cluster: &mut Cluster,
    (datasets, patience): (u64, Duration),
) -> anyhow::Result<SyncResult> {
    let sample = sample::agencies(2).pop().context("there is no sample agency")?;
    let index = cluster.prepare_one(sample)?;
    let newcomer = cluster.member(index)?;
    newcomer.federation = Some(FEDERATION.to_owned());
    let folder = newcomer.data.clone();

    let begun = Instant::now();
    cluster.launch(index)?;
    cluster.wait_longer_for(index, patience, "everything to be stored", |status| {
        status.records >= datasets && status.behind == 0
    })?;
    let stored = begun.elapsed().as_secs_f64();
    cluster.wait_longer_for(index, patience, "everything to be searchable", |status| {
        status.search_behind == 0 && status.datasets >= datasets
    })?;
    let searchable = begun.elapsed().as_secs_f64();

    let process = cluster.member(index)?.process_id().context("the node is not running")?;
    let cores = of_process(process).unwrap_or_default().as_secs_f64() / searchable;
    let busy = cpu_time_when_idle(process);

    let client = cluster.member(index)?.client.clone();
    let timed = |words: String| {
        let begun = Instant::now();
        client.search(&SearchQuery { words, ..SearchQuery::default() })?;
        anyhow::Ok(begun.elapsed().as_secs_f64() * 1_000.0)
    };
    let queries = search::queries(settings, datasets).into_iter();
    let mut times = queries.map(|query| timed(query.words)).collect::<Result<Vec<_>, _>>()?;
    let mut without_words = (0..9).map(|_| timed(String::new())).collect::<Result<Vec<_>, _>>()?;

    let arrival = SyncResult {
        stored,
        searchable,
        busy,
        cores,
        resident: resident(cluster, index)?.total,
        store: figure(bytes_in(&folder.join("store"))?) / figure(datasets),
        index: figure(bytes_in(&folder.join("search"))?) / figure(datasets),
        query: quantile(&mut times, 990),
        browsing: quantile(&mut without_words, 500),
    };

    cluster.member(index)?.kill()?;
    cluster.members.pop();
    std::fs::remove_dir_all(&folder)?;
    Ok(arrival)
}
