//! Benchmark of a federation of hubs and leaves, beside one of ten members with as many hubs.

use std::time::{Duration, Instant};

use anyhow::Context as _;

use super::table::{MEDIAN, Row, Unit, figure, quantile};
use super::{Settings, memory, processor, progress};
use crate::national::{National, Shape, share};
use crate::{sample, up};

mod sockets;

use sockets::Sockets;

/// The name of this benchmark.
pub(super) const NAME: &str = "hubs";

/// How long the idle nodes are measured by default, which includes two rotations.
pub(super) const IDLE: Duration = Duration::from_secs(30 * 60);

/// The federation of a quick run, which leaves out the idle cost.
pub(super) const QUICK: Shape = Shape { nodes: 4, outbound_only: Some(1) };

/// An allowance for a member's daily node record, which a leaf compares with both its hubs.
const RENEWAL_BYTES: f64 = 10_000.0;

/// An allowance for a leaf's daily audits: 100 files at six hubs, at the cost that `replica-idle`
/// measures.
const AUDIT_BYTES: f64 = 100.0 * 6.0 * 3_500.0;

fn row(what: impl Into<String>, unit: Unit, value: f64) -> Row {
    Row::new(NAME, what.into(), unit, vec![value])
}

fn processes(nodes: &National) -> Vec<u32> {
    nodes.cluster.members.iter().filter_map(crate::cluster::Member::process_id).collect()
}

fn cpu_seconds(processes: &[u32]) -> f64 {
    processes
        .iter()
        .filter_map(|process| processor::of_process(*process))
        .sum::<Duration>()
        .as_secs_f64()
}

pub(super) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let begun = Instant::now();
    let node_count = settings.shape.nodes;
    let mut large = National::apply(&settings.program, settings.shape, None)?;
    let mut rows = vec![row(
        "CPU time of the inviting hub until all have applied",
        Unit::Seconds,
        cpu_seconds(&processes(&large)[..1]),
    )];

    large.admit()?;
    rows.push(row(
        format!("first start to one root, {node_count} nodes"),
        Unit::Seconds,
        begun.elapsed().as_secs_f64(),
    ));

    if !settings.quick {
        publish_samples(&mut large)?;
    }

    let propagation_seconds = (0..settings.repeats)
        .map(|repeat| Ok(large.propagate(node_count - 1, &format!("prov{repeat}"))?.as_secs_f64()));
    let propagation_seconds = propagation_seconds.collect::<anyhow::Result<_>>()?;
    rows.push(
        Row::new(
            NAME,
            "a leaf's publication is found at all nodes",
            Unit::Seconds,
            propagation_seconds,
        )
        .at_most(5.0),
    );

    if !settings.quick {
        let nodes = (large.hubs + 1).max(10);
        let mut small = National::apply(
            &settings.program,
            Shape { nodes, outbound_only: Some(nodes - large.hubs) },
            None,
        )?;
        small.admit()?;
        publish_samples(&mut small)?;
        progress(&format!(
            "{NAME}: measuring idle nodes for {} s ...",
            settings.leaves_idle.as_secs()
        ));
        rows.extend(measure_idle(&mut large, &mut small, settings.leaves_idle)?);
    }
    Ok(rows)
}

/// Publishes the sample catalogues and a leaf's file, and waits until the federation is at rest.
fn publish_samples(nodes: &mut National) -> anyhow::Result<()> {
    for (index, agency) in sample::agencies(3).into_iter().enumerate() {
        up::import(&nodes.client(index)?, agency.catalogue.context("a sample has no catalogue")?)?;
    }
    share(&nodes.client(nodes.hubs)?, "Mätningar", &vec![0; 1_100_000])?;
    nodes.cluster.wait_for_agreement(0)?;
    nodes.settle().map(drop)
}

fn measure_idle(
    large: &mut National,
    small: &mut National,
    window: Duration,
) -> anyhow::Result<Vec<Row>> {
    let all_processes = processes(large);
    let hubs = large.hubs;
    let (hub_processes, leaf_processes) = all_processes.split_at(hubs);
    let mean_cpu_seconds = |group: &[u32]| cpu_seconds(group) / figure(group.len());
    let percent_of_core = |seconds: f64| 100.0 * seconds / window.as_secs_f64();

    let mut sockets = Sockets::open()?;
    let hub_cpu_before = mean_cpu_seconds(hub_processes);
    let leaf_cpu_before = mean_cpu_seconds(leaf_processes);
    sockets.watch(window)?;
    let hub_cpu_percent = percent_of_core(mean_cpu_seconds(hub_processes) - hub_cpu_before);
    let leaf_cpu_percent = percent_of_core(mean_cpu_seconds(leaf_processes) - leaf_cpu_before);
    let bytes_to_daily_mb = 86_400.0 / window.as_secs_f64() / 1e6;

    let resident = |index| Ok(memory::resident(&large.cluster, index)?.total);
    let resident: Vec<f64> =
        (0..all_processes.len()).map(resident).collect::<anyhow::Result<_>>()?;
    let leaves = all_processes.len() - hubs;
    let mut rows = vec![
        Row::new(NAME, "resident memory of a leaf", Unit::Megabytes, resident[hubs..].to_vec())
            .at_most(80.0),
        row("idle CPU usage of a leaf", Unit::Percent, leaf_cpu_percent),
        Row::new(
            NAME,
            format!("resident memory of one of {hubs} hubs for {leaves} leaves"),
            Unit::Megabytes,
            resident[..hubs].to_vec(),
        ),
        row("idle CPU usage of such a hub", Unit::Percent, hub_cpu_percent),
        Row::new(
            NAME,
            "idle traffic of such a hub, per day",
            Unit::Megabytes,
            hub_processes
                .iter()
                .map(|process| sockets.bytes_of(*process) * bytes_to_daily_mb)
                .collect(),
        ),
    ];

    let mut medians = Vec::new();
    for nodes in [large, small] {
        let members = nodes.cluster.members.len();
        let leaves = processes(nodes).split_off(hubs);
        let heartbeat = heartbeat_bytes(nodes, &leaves)?;

        // A publisher probes each holder every hour, over a new connection unless it is its hub.
        let probes = 24.0 * figure(hubs - 2) * sockets.visit_bytes(&leaves)?;
        let computed_daily_mb =
            (figure(members) * (heartbeat + RENEWAL_BYTES) + probes + AUDIT_BYTES) / 1e6;
        let mut totals: Vec<f64> = leaves
            .iter()
            .map(|process| sockets.bytes_of(*process) * bytes_to_daily_mb + computed_daily_mb)
            .collect();
        medians.push(quantile(&mut totals, MEDIAN));

        let what = format!("traffic of an idle leaf per day, {members} members");
        rows.push(Row::new(NAME, what, Unit::Megabytes, totals).at_most(30.0).note(format!(
            "{computed_daily_mb:.1} MB of it is computed, for audits and heartbeats"
        )));
    }

    rows.push(
        row("that traffic, large / small federation", Unit::Ratio, medians[0] / medians[1])
            .at_most(1.5),
    );
    Ok(rows)
}

/// Returns the median traffic that one heartbeat causes at a leaf.
fn heartbeat_bytes(nodes: &mut National, leaves: &[u32]) -> anyhow::Result<f64> {
    // A heartbeat is a publication without a record, so this is an upper bound.
    let mut sockets = Sockets::open()?;
    crate::national::publish(&nodes.client(0)?, "Heartbeat")?;
    sockets.watch(Duration::from_secs(3))?;

    let mut bytes: Vec<f64> = leaves.iter().map(|leaf| sockets.bytes_of(*leaf)).collect();
    Ok(quantile(&mut bytes, MEDIAN))
}
