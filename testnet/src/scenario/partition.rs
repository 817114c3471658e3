//! The `partition` scenario: the network is split in two while both halves publish. After it is
//! reconnected, all nodes must converge within two rounds of reconciliation.
//!
//! The network consists of namespaces nested in one outer namespace, which the testnet enters by
//! re-executing itself. Nothing is visible from outside, and everything is removed when the process
//! exits.

use std::io::Read as _;
use std::process::{Command, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};

use super::ledger::Ledger;
use super::publishing::{self, is_visible, wait_until_visible};
use super::{HEALED_WITHIN, Options, Outcome, Report};
use crate::cluster::Cluster;
use crate::machine::{SplitNetwork, own_address, peer_address};
use crate::sample;

/// Three nodes in each half.
const NODES: usize = 6;

/// The default number of partitions.
const ROUNDS: u32 = 2;

/// The durations of the partitions, used in turn. The first is too short for any connection to
/// notice, and in the second failed pings close them all.
const CUT: [Duration; 2] = [Duration::from_secs(10), Duration::from_secs(100)];

/// The number of publications in each half during a partition.
const PUBLISHED: u32 = 10;

pub(super) fn play(options: &Options, report: &mut Report) -> anyhow::Result<Outcome> {
    if options.inside {
        return play_inside(options, report);
    }
    if let Some(why) = SplitNetwork::obstacle() {
        return Ok(Outcome::Skipped(format!("network namespaces are unavailable: {why}")));
    }
    play_in_child_namespace(options, report)
}

/// Runs the scenario in a child process with its own namespaces, and takes over its result.
fn play_in_child_namespace(options: &Options, report: &mut Report) -> anyhow::Result<Outcome> {
    let mut command = Command::new("unshare");
    command.args(["--net", "--mount"]).arg(&options.program);
    command.args(["scenario", "partition", "--inside", "--json", "--seed"]);
    command.arg(options.seed.to_string());
    if let Some(rounds) = options.rounds {
        command.arg("--rounds").arg(rounds.to_string());
    }
    if let Some(data) = &options.data {
        command.arg("--data").arg(data);
    }

    let mut child = command.stdin(Stdio::null()).stdout(Stdio::piped()).spawn()?;
    let mut line = String::new();
    child.stdout.take().context("the child process has no stdout")?.read_to_string(&mut line)?;
    child.wait()?;

    let result: serde_json::Value =
        serde_json::from_str(&line).context("the child process printed invalid JSON")?;
    if let Some(measured) = result.get("measured").and_then(serde_json::Value::as_object) {
        for (name, value) in measured {
            report.measure(name, value.clone());
        }
    }

    let reason =
        result.get("reason").and_then(serde_json::Value::as_str).unwrap_or("no reason given");
    match result.get("outcome").and_then(serde_json::Value::as_str) {
        Some("passed") => Ok(Outcome::Passed),
        Some("skipped") => Ok(Outcome::Skipped(reason.to_owned())),
        _ => bail!("{reason}"),
    }
}

fn play_inside(options: &Options, report: &mut Report) -> anyhow::Result<Outcome> {
    let network = match SplitNetwork::make(NODES) {
        Ok(network) => network,
        Err(why) => {
            return Ok(Outcome::Skipped(format!("could not create a bridged network: {why:#}")));
        }
    };

    let folder = options.folder("partition");
    let agencies = sample::agencies(NODES);
    let mut cluster = Cluster::prepare(&options.program, agencies, folder.as_deref())?;
    for (number, member) in cluster.members.iter_mut().enumerate() {
        let http = format!("{}:4800", own_address(number)).parse()?;
        member.settle(http, format!("/ip4/{}/tcp/4801", peer_address(number)))?;
        member.wrapper = network.wrapper(number)?;
    }
    let listen_addresses: Vec<String> =
        cluster.members.iter().map(|member| member.p2p.clone()).collect();
    for member in &mut cluster.members {
        member.peers =
            listen_addresses.iter().filter(|peer| **peer != member.p2p).cloned().collect();
    }

    cluster.start_all()?;
    for index in 0..NODES {
        cluster.wait_for_peers(index)?;
    }
    report.say(format_args!("{NODES} nodes are connected, each in its own network namespace"));

    let rounds = options.rounds.unwrap_or(ROUNDS);
    let mut ledger = Ledger::default();
    let mut healing_times = Vec::new();
    let mut lengths = CUT.iter().cycle();
    for round in 1..=rounds {
        let partition_length = *lengths.next().context("no partition length is defined")?;
        report.say(format_args!(
            "round {round}: partitioning the network for {} s",
            partition_length.as_secs()
        ));
        healing_times.push(partition_and_heal(
            &mut cluster,
            &network,
            &mut ledger,
            partition_length,
        )?);
    }

    let datasets = ledger.audit(&cluster)?;
    report.measure("rounds", rounds);
    report.measure("acknowledged", ledger.promises());
    report.measure("lost", 0);
    report.measure("datasets", datasets);
    report.measure_times("equal_after_healing", healing_times);
    Ok(Outcome::Passed)
}

/// Partitions the network while both halves publish, reconnects it, and returns the time until all
/// nodes have converged.
fn partition_and_heal(
    cluster: &mut Cluster,
    network: &SplitNetwork,
    ledger: &mut Ledger,
    partition_length: Duration,
) -> anyhow::Result<Duration> {
    let clients: Vec<_> = cluster.members.iter().map(|member| member.client.clone()).collect();
    let [left, right, other_left, other_right, ..] = clients.as_slice() else {
        bail!("the cluster has too few nodes")
    };
    network.connect_halves(false)?;
    let begun = Instant::now();
    for (author, neighbour, across_partition) in
        [(left, other_left, right), (right, other_right, left)]
    {
        let published = publishing::publish(author, PUBLISHED, HEALED_WITHIN)?;
        let last = published.last().context("nothing was published")?.clone();
        wait_until_visible(neighbour, &last, HEALED_WITHIN)?;
        ensure!(!is_visible(across_partition, &last), "the two halves can still reach each other");
        ledger.remember(published);
    }
    sleep(partition_length.saturating_sub(begun.elapsed()));
    network.connect_halves(true)?;
    let healing = Instant::now();
    cluster.agree_within(HEALED_WITHIN, u64::try_from(ledger.promises())?)?;
    Ok(healing.elapsed())
}
