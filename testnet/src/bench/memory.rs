//! Benchmark of resident memory and idle CPU usage, for a node with as many datasets as Sweden
//! publishes.
//!
//! It runs three real nodes: two import half of the datasets each, and the third only replicates.
//! They are measured some seconds after everything is searchable, and the third again after a
//! restart.

use std::fmt::Write as _;
use std::fs;
use std::thread::sleep;
use std::time::Duration;

use anyhow::{Context as _, bail};
use dela_catalogue::export;
use dela_catalogue::rdf::Format;
use dela_cli::Client;

use super::population::bytes_in;
use super::table::{Row, Unit, figure};
use super::{Settings, progress, written};
use crate::cluster::Cluster;
use crate::{sample, up};

/// The name of this benchmark.
pub(super) const NAME: &str = "memory";

/// How long a node idles before each measurement, and the duration of the CPU measurement.
const REST: Duration = Duration::from_secs(10);

/// The number of clock ticks per second in Linux's process times.
const TICKS_PER_SECOND: f64 = 100.0;

/// The resident memory of a process, in megabytes.
#[derive(Debug, Clone, Copy)]
pub(super) struct Resident {
    pub(super) total: f64,
    anonymous: f64,
}

/// Runs the benchmark.
pub(super) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    if !cfg!(target_os = "linux") {
        progress(&format!("{NAME}: skipped, because it needs Linux's /proc"));
        return Ok(Vec::new());
    }
    let datasets = u64::try_from((settings.records / 4).max(2))?;
    let rest = if settings.quick { Duration::from_millis(100) } else { REST };
    let mut cluster = Cluster::start(&settings.program, sample::agencies(3), None)?;
    sleep(rest);
    let empty = resident(&cluster, 2)?;
    progress(&format!("{NAME}: importing {datasets} datasets ..."));
    for (index, member) in cluster.members.iter().take(2).enumerate() {
        let first = u64::try_from(index)? * (datasets / 2);
        import(&member.client, first..first + datasets / 2)?;
    }
    let expected = datasets / 2 * 2;
    cluster.wait_for_agreement(expected)?;
    sleep(rest);
    let importer = resident(&cluster, 0)?;
    let replica = resident(&cluster, 2)?;
    let before = ticks(&cluster, 2)?;
    sleep(rest);
    let busy = (ticks(&cluster, 2)? - before) / TICKS_PER_SECOND / rest.as_secs_f64() * 100.0;
    let folder = cluster.members.get(2).context("the cluster has too few nodes")?.data.clone();
    let search = bytes_in(&folder.join("search"))?;
    cluster.restart(2)?;
    cluster.wait_for(2, "all datasets to be searchable again", |status| {
        status.datasets >= expected && status.search_behind == 0
    })?;
    sleep(rest);
    let restarted = resident(&cluster, 2)?;

    let row = |what: &str, resident: Resident| {
        Row::new(
            NAME,
            format!("{what}, {expected} datasets"),
            Unit::Megabytes,
            vec![resident.total],
        )
        .note(format!("{:.1} MB is anonymous memory; the rest is mapped files", resident.anonymous))
    };
    let per_record = (restarted.anonymous - empty.anonymous) * 1e6 / figure(expected);
    Ok(vec![
        row("resident after replicating", replica).at_most(150.0),
        row("resident after importing half", importer).at_most(150.0),
        row("resident after a restart", restarted).at_most(150.0),
        row("resident while empty", empty),
        Row::new(
            NAME,
            "anonymous memory per record after a restart",
            Unit::Bytes,
            vec![per_record],
        ),
        Row::new(NAME, "idle CPU usage, of one core", Unit::Percent, vec![busy]).at_most(1.0),
        Row::new(
            NAME,
            "search index size per record",
            Unit::Bytes,
            vec![figure(search) / figure(expected)],
        ),
    ])
}

/// Imports the fictional datasets with these numbers.
fn import(client: &Client, numbers: std::ops::Range<u64>) -> anyhow::Result<()> {
    let datasets: Vec<_> = numbers.map(written::dataset).collect();
    let file = export::catalogue(&datasets, Format::Turtle);
    up::import(client, str::from_utf8(&file)?)?;
    Ok(())
}

pub(super) fn resident(cluster: &Cluster, index: usize) -> anyhow::Result<Resident> {
    let status = proc(cluster, index, "status")?;
    let kilobytes = |name: &str| {
        let line = status.lines().find_map(|line| line.strip_prefix(name));
        let number = line.and_then(|line| line.split_whitespace().next());
        number
            .and_then(|number| number.parse::<f64>().ok())
            .context("/proc/PID/status lacks a memory figure")
    };
    let megabytes = |kilobytes: f64| kilobytes * 1024.0 / 1e6;
    Ok(Resident {
        total: megabytes(kilobytes("VmRSS:")?),
        anonymous: megabytes(kilobytes("RssAnon:")?),
    })
}

/// Returns a node's CPU time, in clock ticks.
fn ticks(cluster: &Cluster, index: usize) -> anyhow::Result<f64> {
    let stat = proc(cluster, index, "stat")?;
    let (_, after_name) = stat.rsplit_once(") ").context("/proc/PID/stat is malformed")?;
    let fields: Vec<&str> = after_name.split(' ').collect();
    match (fields.get(11), fields.get(12)) {
        (Some(user), Some(system)) => Ok(user.parse::<f64>()? + system.parse::<f64>()?),
        _ => bail!("/proc/PID/stat has only {} fields", fields.len()),
    }
}

fn proc(cluster: &Cluster, index: usize, file: &str) -> anyhow::Result<String> {
    let member = cluster.members.get(index).context("the cluster has no such node")?;
    let mut path = String::from("/proc/");
    write!(path, "{}/{file}", member.process_id().context("the node is not running")?)?;
    Ok(fs::read_to_string(path)?)
}
