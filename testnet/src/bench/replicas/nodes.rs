//! Controls the real nodes of the replica benchmarks, and reads their counters.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use dela_protocol::api::{NewFederation, NodePolicy};
use serde_json::json;

use crate::bench::{Settings, processor};
use crate::cluster::{Cluster, Member, PATIENCE};
use crate::sample;

/// How often CPU times are read. A thread of the node's pools ends after ten idle seconds, so none
/// of its time is missed.
const SAMPLE_EVERY: Duration = Duration::from_millis(500);

/// The CPU time per sample above which the nodes together are not idle.
const IDLE_MAX: Duration = Duration::from_millis(30);

/// Starts nodes that found a federation with a charter.
pub(super) fn found(settings: &Settings, nodes: usize) -> anyhow::Result<Cluster> {
    let mut cluster = Cluster::prepare_alone(&settings.program, sample::agencies(nodes))?;
    cluster.start_all()?;
    crate::national::found(&mut cluster, nodes, NewFederation::named("Benchmark"))?;
    cluster.wait_for_agreement(0)?;
    // After a restart, each node is then connected to all the others at once.
    let addresses: Vec<String> = cluster.members.iter().map(|member| member.p2p.clone()).collect();
    for (index, member) in cluster.members.iter_mut().enumerate() {
        member.peers = addresses.iter().take(index).cloned().collect();
    }
    Ok(cluster)
}

fn agent() -> ureq::Agent {
    ureq::Agent::config_builder().proxy(None).timeout_global(Some(PATIENCE)).build().new_agent()
}

/// Pins a dataset at a node.
pub(super) fn pin(member: &Member, dataset: &str) -> anyhow::Result<()> {
    let token = fs::read_to_string(member.data.join("token"))?;
    agent()
        .put(format!("{}/api/v1/replicas/rules/datasets/{dataset}", member.http))
        .header("Authorization", format!("Bearer {}", token.trim()))
        .send_json(json!({ "rule": "pin" }))
        .context("could not pin the dataset")?;
    Ok(())
}

/// The metrics of one node at one moment.
#[derive(Debug)]
pub(super) struct Metrics(String);

impl Metrics {
    pub(super) fn read(member: &Member) -> anyhow::Result<Self> {
        let mut response = agent().get(format!("{}/metrics", member.http)).call()?;
        Ok(Self(response.body_mut().read_to_string()?))
    }

    /// Reads the metrics of a node under a charter, with current traffic counters.
    ///
    /// The driver updates those only when it has work, which can be a minute apart. It refuses an
    /// allowlist under a charter, and then updates them without any other effect.
    pub(super) fn read_current(member: &Member) -> anyhow::Result<Self> {
        let allowlist = NodePolicy { blocked: Vec::new(), allowed: Some(Vec::new()) };
        match member.client.set_policy(&allowlist) {
            Err(error) if matches!(error.status(), Some(400..500)) => Self::read(member),
            Err(error) => Err(error.into()),
            Ok(_) => bail!("a node under a charter accepted an allowlist"),
        }
    }

    /// Returns a metric, summed over its labels.
    pub(super) fn value(&self, name: &str) -> anyhow::Result<f64> {
        let series = self.0.lines().filter_map(|line| line.strip_prefix(name));
        let series = series.filter(|rest| rest.starts_with([' ', '{']));
        let values = series.filter_map(|rest| rest.rsplit(' ').next()?.parse::<f64>().ok());
        values.reduce(|sum, value| sum + value).with_context(|| format!("{name} is not exported"))
    }
}

/// Waits until the nodes use almost no CPU time.
pub(super) fn wait_until_idle(cluster: &Cluster) -> anyhow::Result<()> {
    let begun = Instant::now();
    let mut before = cpu_time(cluster);
    loop {
        sleep(SAMPLE_EVERY);
        let now = cpu_time(cluster);
        if now.saturating_sub(before) <= IDLE_MAX {
            return Ok(());
        }
        ensure!(begun.elapsed() < PATIENCE, "timed out waiting for the nodes to be idle");
        before = now;
    }
}

/// Returns the CPU time of all nodes and their workers, to a hundredth of a second.
pub(super) fn cpu_time(cluster: &Cluster) -> Duration {
    cluster.members.iter().filter_map(|member| processor::of_process(member.process_id()?)).sum()
}

/// Waits, and returns the CPU time that each node has used meanwhile. An idle node needs more
/// precision than Linux has for a process, so this adds up the times of its threads.
pub(super) fn cpu_time_during(
    cluster: &Cluster,
    window: Duration,
) -> anyhow::Result<Vec<Duration>> {
    let processes = cluster.members.iter().map(Member::process_id);
    let processes: Vec<u32> = processes.collect::<Option<_>>().context("a node is not running")?;
    let begun = Instant::now();
    let at_start: Vec<_> = processes.iter().copied().map(thread_times).collect();
    let mut latest = at_start.clone();
    while let Some(remaining) = window.checked_sub(begun.elapsed()) {
        sleep(remaining.min(SAMPLE_EVERY));
        for (times, process) in latest.iter_mut().zip(&processes) {
            times.extend(thread_times(*process));
        }
    }
    let used = |(at_start, latest): (&BTreeMap<_, Duration>, &BTreeMap<_, Duration>)| {
        latest.values().sum::<Duration>().saturating_sub(at_start.values().sum())
    };
    Ok(at_start.iter().zip(&latest).map(used).collect())
}

/// Returns the CPU time of each running thread of a process.
fn thread_times(process: u32) -> BTreeMap<PathBuf, Duration> {
    let threads = fs::read_dir(format!("/proc/{process}/task")).into_iter().flatten().flatten();
    let time = |thread: fs::DirEntry| {
        let text = fs::read_to_string(thread.path().join("schedstat")).ok()?;
        Some((thread.path(), Duration::from_nanos(text.split(' ').next()?.parse().ok()?)))
    };
    threads.filter_map(time).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_metric_is_summed_over_its_labels_and_a_missing_one_is_an_error() {
        let metrics = Metrics("# HELP a x\na{r=\"x y\"} 2\na{r=\"z\"} 3\nab 7\n".to_owned());
        assert_eq!(metrics.value("a").unwrap().to_string(), "5");
        assert!(metrics.value("b").is_err());
    }
}
