//! Benchmark of a federation of hubs and leaves, beside one of ten members with as many hubs.

use std::time::{Duration, Instant};

use anyhow::Context as _;

use super::table::{Row, Unit, figure, quantile};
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
    processes.iter().filter_map(|it| processor::of_process(*it)).sum::<Duration>().as_secs_f64()
}

pub(super) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let begun = Instant::now();
    let count = settings.shape.nodes;
    let mut large = National::apply(&settings.program, settings.shape, None)?;
    let mut rows = vec![row(
        "CPU time of the inviting hub until all have applied",
        Unit::Seconds,
        cpu_seconds(&processes(&large)[..1]),
    )];

    large.admit()?;
    rows.push(row(
        format!("first start to one root, {count} nodes"),
        Unit::Seconds,
        begun.elapsed().as_secs_f64(),
    ));

    if !settings.quick {
        fill(&mut large)?;
    }

    let found = (0..settings.repeats)
        .map(|it| Ok(large.propagate(count - 1, &format!("prov{it}"))?.as_secs_f64()));
    let found = found.collect::<anyhow::Result<_>>()?;
    rows.push(
        Row::new(NAME, "a leaf's publication is found at all nodes", Unit::Seconds, found)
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
        fill(&mut small)?;
        progress(&format!(
            "{NAME}: measuring idle nodes for {} s ...",
            settings.leaves_idle.as_secs()
        ));
        rows.extend(idle(&mut large, &mut small, settings.leaves_idle)?);
    }
    Ok(rows)
}

/// Publishes the sample catalogues and a leaf's file, and waits until the federation is at rest.
fn fill(nodes: &mut National) -> anyhow::Result<()> {
    for (index, agency) in sample::agencies(3).into_iter().enumerate() {
        up::import(&nodes.client(index)?, agency.catalogue.context("a sample has no catalogue")?)?;
    }
    share(&nodes.client(nodes.hubs)?, "Mätningar", &vec![0; 1_100_000])?;
    nodes.cluster.wait_for_agreement(0)?;
    nodes.settle().map(drop)
}

fn idle(large: &mut National, small: &mut National, window: Duration) -> anyhow::Result<Vec<Row>> {
    let all = processes(large);
    let hubs = large.hubs;
    let cpu = || [&all[..hubs], &all[hubs..]].map(|group| cpu_seconds(group) / figure(group.len()));

    let mut sockets = Sockets::open()?;
    let cpu_before = cpu();
    sockets.watch(window)?;
    let share_of_core =
        [0, 1].map(|it| 100.0 * (cpu()[it] - cpu_before[it]) / window.as_secs_f64());
    let per_day = 86_400.0 / window.as_secs_f64() / 1e6;

    let resident = |index| Ok(memory::resident(&large.cluster, index)?.total);
    let resident: Vec<f64> = (0..all.len()).map(resident).collect::<anyhow::Result<_>>()?;
    let leaves = all.len() - hubs;
    let mut rows = vec![
        Row::new(NAME, "resident memory of a leaf", Unit::Megabytes, resident[hubs..].to_vec())
            .at_most(80.0),
        row("idle CPU usage of a leaf", Unit::Percent, share_of_core[1]),
        Row::new(
            NAME,
            format!("resident memory of one of {hubs} hubs for {leaves} leaves"),
            Unit::Megabytes,
            resident[..hubs].to_vec(),
        ),
        row("idle CPU usage of such a hub", Unit::Percent, share_of_core[0]),
        Row::new(
            NAME,
            "idle traffic of such a hub, per day",
            Unit::Megabytes,
            all[..hubs].iter().map(|it| sockets.bytes_of(*it) * per_day).collect(),
        ),
    ];

    let mut medians = Vec::new();
    for nodes in [large, small] {
        let members = nodes.cluster.members.len();
        let leaves = processes(nodes).split_off(hubs);
        // A heartbeat is a publication without a record, so this is an upper bound.
        let mut burst = Sockets::open()?;
        crate::national::publish(&nodes.client(0)?, "Heartbeat")?;
        burst.watch(Duration::from_secs(3))?;
        let heartbeat =
            quantile(&mut leaves.iter().map(|it| burst.bytes_of(*it)).collect::<Vec<_>>(), 500);

        // A publisher probes each holder every hour, over a new connection unless it is its hub.
        let probes = 24.0 * figure(hubs - 2) * sockets.visit_bytes(&leaves)?;
        let daily = (figure(members) * (heartbeat + RENEWAL_BYTES) + probes + AUDIT_BYTES) / 1e6;
        let mut totals: Vec<f64> =
            leaves.iter().map(|it| sockets.bytes_of(*it) * per_day + daily).collect();
        medians.push(quantile(&mut totals, 500));

        let what = format!("traffic of an idle leaf per day, {members} members");
        rows.push(
            Row::new(NAME, what, Unit::Megabytes, totals)
                .at_most(30.0)
                .note(format!("{daily:.1} MB of it is computed, for audits and heartbeats")),
        );
    }

    rows.push(
        row("that traffic, large / small federation", Unit::Ratio, medians[0] / medians[1])
            .at_most(1.5),
    );
    Ok(rows)
}
