//! The `fork` scenario: two processes use one agency key while they cannot reach each other. Once
//! they are connected, all nodes must converge, report the fork, and keep every acknowledged
//! publication.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use dela_protocol::id::AgencyId;
use dela_protocol::record::Position;

use super::ledger::Ledger;
use super::{HEALED_WITHIN, Options, Outcome, Report, publishing};
use crate::cluster::{Cluster, Member};
use crate::sample;

/// The default number of records that each of the two processes publishes.
const RECORDS: u32 = 20;

/// The indices of the two nodes that share a key.
const ONE: usize = 0;
const TWIN: usize = 3;

/// The indices of their respective peers.
const PEER: usize = 1;
const TWINS_PEER: usize = 2;

/// The interval between checks of whether every node has reported the fork.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// How often the operator checks whether a node waits for a decision.
const OPERATOR_INTERVAL: Duration = Duration::from_secs(3);

/// The files of a data folder that belong to the node rather than to the agency.
const NODE_FILES: [&str; 4] = ["node.key", "token", "delad.toml", "store.lock"];

pub(super) fn play(options: &Options, report: &mut Report) -> anyhow::Result<Outcome> {
    let records = options.records.unwrap_or(RECORDS);
    let folder = options.folder("fork");
    let mut cluster = Cluster::start(&options.program, sample::agencies(3), folder.as_deref())?;
    let mut ledger = Ledger::default();
    let owner = cluster.member(ONE)?.client.clone();
    ledger.remember(publishing::publish(&owner, records, HEALED_WITHIN)?);
    let statuses = cluster.wait_for_agreement(u64::from(records))?;
    let agency = statuses.get(ONE).context("the cluster has too few nodes")?.agency;

    report.say("copying the data folder and running two disconnected processes from it");
    make_twin(&mut cluster)?;
    for index in 0..cluster.members.len() {
        cluster.wait_for_peers(index)?;
    }
    let twin = cluster.member(TWIN)?.client.clone();
    let by_owner = publishing::publish(&owner, records, HEALED_WITHIN)?;
    let by_twin = publishing::publish(&twin, records, HEALED_WITHIN)?;
    report.measure("acknowledged_by_each", records);
    let share_a_position =
        by_owner.iter().any(|first| by_twin.iter().any(|second| first.position == second.position));
    ensure!(share_a_position, "the two processes used no position in common, so there is no fork");
    ledger.remember(by_owner.into_iter().chain(by_twin));

    report.say("both processes have published at the same positions; connecting the two halves");
    let begun = Instant::now();
    let bridge = cluster.member(TWINS_PEER)?.p2p.clone();
    cluster.member(PEER)?.stop()?;
    cluster.member(PEER)?.peers = vec![bridge];
    cluster.launch(PEER)?;
    // The process that has to yield first syncs from its peers, and then republishes the records
    // that only it had.
    let reconnected = Instant::now();
    while fork_reports(&cluster, &agency).len() < cluster.members.len() {
        ensure!(reconnected.elapsed() < HEALED_WITHIN, "not every node has reported the fork");
        sleep(POLL_INTERVAL);
    }
    let agreement = agree_with_operator(&mut cluster, &options.program);
    report.measure_time("equal", begun.elapsed());
    let reported = fork_reports(&cluster, &agency);
    report.measure("reported_by_nodes", reported.len());
    report.measure("reported_as", reported.first().cloned().unwrap_or_default());
    agreement?;
    ensure!(!reported.is_empty(), "no node reports that the agency's key is in use twice");

    report
        .say("the nodes have converged and reported the fork; checking acknowledged publications");
    // In a fork, both processes signed the same positions, so the ledger has not recorded the
    // earlier ones. Only the current state is audited, and it must be the same on every node.
    let datasets = ledger.audit(&cluster)?;
    report.measure("acknowledged", ledger.promises());
    report.measure("lost", 0);
    report.measure("datasets", datasets);
    Ok(Outcome::Passed)
}

/// Waits until the nodes agree. The process that yields has only one peer, so it also needs its
/// operator's consent to continue on one answer.
fn agree_with_operator(cluster: &mut Cluster, program: &Path) -> anyhow::Result<()> {
    let begun = Instant::now();
    loop {
        for index in [ONE, TWIN] {
            accept_loss_if_asked(cluster.member(index)?, program)?;
        }
        match cluster.agree_within(OPERATOR_INTERVAL, 1) {
            Err(_) if begun.elapsed() < HEALED_WITHIN => {}
            agreed => return agreed.map(drop),
        }
    }
}

fn accept_loss_if_asked(member: &Member, program: &Path) -> anyhow::Result<()> {
    // The node restarts when it learns of the other version.
    let reason = member.client.status().ok().and_then(|status| status.value.reason);
    if !reason.is_some_and(|reason| reason.contains("--accept-loss")) {
        return Ok(());
    }

    let mut command = Command::new(program);
    command.args(["client", "--", "--node", &member.http, "resume", "--accept-loss", "--data"]);
    // If it is refused, the node still asks at the next check.
    command.arg(&member.data).output().context("could not run dela")?;
    Ok(())
}

/// Copies the first node to a fourth, and connects each of the two to a different peer.
fn make_twin(cluster: &mut Cluster) -> anyhow::Result<()> {
    for member in &mut cluster.members {
        member.stop()?;
    }
    let mut sample = cluster.member(ONE)?.sample.clone();
    sample.folder.push_str("-twin");
    let index = cluster.prepare_one(sample)?;
    ensure!(index == TWIN, "the copy must be the fourth node");
    let folder = cluster.member(TWIN)?.data.clone();
    fs::remove_dir_all(&folder)?;
    cluster.member(ONE)?.back_up(&folder)?;
    cluster.member(TWIN)?.wipe(&NODE_FILES)?;
    let peers = [(ONE, Some(PEER)), (TWIN, Some(TWINS_PEER)), (PEER, None), (TWINS_PEER, None)];
    for (index, peer) in peers {
        let peers = match peer {
            Some(peer) => vec![cluster.member(peer)?.p2p.clone()],
            None => Vec::new(),
        };
        let member = cluster.member(index)?;
        member.peers = peers;
        member.discover = false;
    }
    cluster.start_all()
}

/// Returns the fork report of each node that has one, from its API response about the agency or
/// from its log.
fn fork_reports(cluster: &Cluster, agency: &AgencyId) -> Vec<String> {
    cluster.members.iter().filter_map(|member| fork_report_of(member, agency)).collect()
}

fn fork_report_of(member: &Member, agency: &AgencyId) -> Option<String> {
    let answer = member.client.agency(&agency.to_string()).ok()?;
    if let Some(fork) = answer.value.fork {
        let Position { epoch, seq } = fork.position;
        return Some(format!("two heads for epoch {epoch}, number {seq}, ended: {}", fork.ended));
    }
    let log = fs::read_to_string(member.log()).ok()?;
    log.lines().find(|line| line.contains("signed two heads")).map(str::to_owned)
}
