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

/// The index of a node that imports, and of the one that only replicates.
const IMPORTER: usize = 0;
const REPLICA: usize = 2;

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
    let idle_time = if settings.quick { Duration::from_millis(100) } else { REST };
    let mut cluster = Cluster::start(&settings.program, sample::agencies(3), None)?;
    sleep(idle_time);
    let empty = resident(&cluster, REPLICA)?;

    progress(&format!("{NAME}: importing {datasets} datasets ..."));
    for (index, member) in cluster.members.iter().take(2).enumerate() {
        let first = u64::try_from(index)? * (datasets / 2);
        import(&member.client, first..first + datasets / 2)?;
    }
    let imported = datasets / 2 * 2;
    cluster.wait_for_agreement(imported)?;
    sleep(idle_time);
    let importer = resident(&cluster, IMPORTER)?;
    let replica = resident(&cluster, REPLICA)?;

    let ticks_before = cpu_ticks(&cluster, REPLICA)?;
    sleep(idle_time);
    let idle_cpu_percent =
        (cpu_ticks(&cluster, REPLICA)? - ticks_before) / TICKS_PER_SECOND / idle_time.as_secs_f64()
            * 100.0;
    let folder =
        cluster.members.get(REPLICA).context("the cluster has too few nodes")?.data.clone();
    let index_bytes = bytes_in(&folder.join("search"))?;

    cluster.restart(REPLICA)?;
    cluster.wait_for(REPLICA, "all datasets to be searchable again", |status| {
        status.datasets >= imported && status.search_behind == 0
    })?;
    sleep(idle_time);
    let restarted = resident(&cluster, REPLICA)?;

    let row = |what: &str, resident: Resident| {
        Row::new(
            NAME,
            format!("{what}, {imported} datasets"),
            Unit::Megabytes,
            vec![resident.total],
        )
        .note(format!("{:.1} MB is anonymous memory; the rest is mapped files", resident.anonymous))
    };
    let per_record = (restarted.anonymous - empty.anonymous) * 1e6 / figure(imported);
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
        Row::new(NAME, "idle CPU usage, of one core", Unit::Percent, vec![idle_cpu_percent])
            .at_most(1.0),
        Row::new(
            NAME,
            "search index size per record",
            Unit::Bytes,
            vec![figure(index_bytes) / figure(imported)],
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
    let status = read_proc_file(cluster, index, "status")?;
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
fn cpu_ticks(cluster: &Cluster, index: usize) -> anyhow::Result<f64> {
    let stat = read_proc_file(cluster, index, "stat")?;
    let (_, after_name) = stat.rsplit_once(") ").context("/proc/PID/stat is malformed")?;
    let fields: Vec<&str> = after_name.split(' ').collect();
    match (fields.get(11), fields.get(12)) {
        (Some(user), Some(system)) => Ok(user.parse::<f64>()? + system.parse::<f64>()?),
        _ => bail!("/proc/PID/stat has only {} fields", fields.len()),
    }
}

fn read_proc_file(cluster: &Cluster, index: usize, file: &str) -> anyhow::Result<String> {
    let member = cluster.members.get(index).context("the cluster has no such node")?;
    let mut path = String::from("/proc/");
    write!(path, "{}/{file}", member.process_id().context("the node is not running")?)?;
    Ok(fs::read_to_string(path)?)
}
