//! The `churn` scenario: five nodes are killed, wiped, paused or run out of disk space while three
//! of them publish. They must converge in the end, with no acknowledged publication lost.

use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use dela_cli::Client;

use super::ledger::{Acknowledged, Ledger};
use super::publishing::{Publishing, wait_until_visible};
use super::{HEALED_WITHIN, Options, Outcome, Report};
use crate::chance::Chance;
use crate::cluster::{Cluster, REPLACEABLE};
use crate::machine::SmallDisk;
use crate::sample;

/// The number of nodes. The first two and the last publish.
const NODES: usize = 5;
const AUTHORS: [usize; 3] = [0, 1, SMALL];

/// The node whose data folder is on a small file system of its own.
const SMALL: usize = 4;

/// The size of that file system. A store and search index of a few thousand datasets take 30 MiB.
const SMALL_MEBIBYTES: u32 = 96;

/// The default number of faults.
const ROUNDS: u32 = 30;

/// The range of the pause between two faults.
const FAULT_GAP: (Duration, Duration) = (Duration::from_millis(200), Duration::from_secs(2));

/// The range of the time for which a node is down, paused or out of disk space.
const FAULT_DURATION: (Duration, Duration) = (Duration::from_millis(500), Duration::from_secs(5));

/// A fault that can be injected into a node. The report names each by its variant.
#[derive(Debug, Clone, Copy)]
enum Fault {
    Kill,
    Restart,
    Wipe,
    Pause,
    Fill,
}

const FAULTS: [Fault; 5] = [Fault::Kill, Fault::Restart, Fault::Wipe, Fault::Pause, Fault::Fill];

/// The state of a running scenario.
struct ChurnRun {
    /// Declared before the cluster so that it is unmounted first. Otherwise the cluster could not
    /// remove its folder.
    disk: Option<SmallDisk>,
    cluster: Cluster,
    publishing: Publishing,
    ledger: Ledger,
    chance: Chance,
    /// The newest publication acknowledged by each author.
    newest: [Option<Acknowledged>; AUTHORS.len()],
    done: [u32; FAULTS.len()],
    /// The number of times that the node exited on a full disk.
    ended_full: u32,
}

pub(super) fn play(options: &Options, report: &mut Report) -> anyhow::Result<Outcome> {
    let rounds = options.rounds.unwrap_or(ROUNDS);
    let mut churn = set_up(options, report)?;
    for round in 1..=rounds {
        sleep(churn.chance.time(FAULT_GAP.0, FAULT_GAP.1));
        churn.collect_acknowledged();
        let fault = *FAULTS.get(churn.chance.index(FAULTS.len())).context("no fault was chosen")?;
        churn.inject_fault(round, fault, report)?;
    }

    churn.restart_exited_nodes(report)?;
    report.say("stopped injecting faults and publishing; waiting for the nodes to converge");
    let ChurnRun { mut cluster, disk, publishing, mut ledger, done, ended_full, .. } = churn;
    let (broken_off, refused) = publishing.setbacks();
    ledger.remember(publishing.stop()?);

    let healing = Instant::now();
    cluster.agree_within(HEALED_WITHIN, u64::try_from(ledger.promises())?)?;
    report.measure_time("equal", healing.elapsed());
    let datasets = ledger.audit(&cluster)?;
    for member in &mut cluster.members {
        member.stop()?;
    }

    report.measure("full_disk", if disk.is_some() { "tmpfs" } else { "skipped" });
    drop(disk);
    for (fault, count) in FAULTS.iter().zip(done) {
        report.measure(&format!("{fault:?}").to_lowercase(), count);
    }
    report.measure("ended_by_full_disk", ended_full);
    report.measure("acknowledged", ledger.promises());
    report.measure("lost", 0);
    report.measure("datasets", datasets);
    report.measure("positions_used_twice", 0);
    report.measure("publications_broken_off", broken_off);
    report.measure("publications_refused", refused);
    Ok(Outcome::Passed)
}

fn set_up(options: &Options, report: &Report) -> anyhow::Result<ChurnRun> {
    let folder = options.folder("churn");
    let agencies = sample::agencies(NODES);
    let mut cluster = Cluster::prepare(&options.program, agencies, folder.as_deref())?;
    let disk = match SmallDisk::mount(&cluster.member(SMALL)?.data, SMALL_MEBIBYTES) {
        Ok(disk) => Some(disk),
        Err(error) => {
            report.say(format_args!("skipping the full-disk fault: {error:#}"));
            None
        }
    };
    cluster.start_all()?;
    for index in 0..NODES {
        cluster.wait_for_peers(index)?;
    }
    report.say(format_args!("{NODES} nodes are running, {} of them publishing", AUTHORS.len()));
    let clients =
        AUTHORS.map(|author| cluster.members.get(author).map(|member| member.client.clone()));
    let clients: Vec<Client> = clients.into_iter().flatten().collect();
    Ok(ChurnRun {
        publishing: Publishing::start(&clients, 1),
        cluster,
        disk,
        ledger: Ledger::default(),
        chance: options.chance(),
        newest: [const { None }; AUTHORS.len()],
        done: [0; FAULTS.len()],
        ended_full: 0,
    })
}

impl ChurnRun {
    fn collect_acknowledged(&mut self) {
        for (index, one) in self.publishing.take() {
            if let Some(newest) = self.newest.get_mut(index) {
                *newest = Some(one.clone());
            }
            self.ledger.remember([one]);
        }
    }

    fn inject_fault(&mut self, round: u32, fault: Fault, report: &Report) -> anyhow::Result<()> {
        let victim = match fault {
            Fault::Fill if self.disk.is_none() => return Ok(()),
            Fault::Fill => SMALL,
            _ => self.chance.index(NODES),
        };
        let name = self.cluster.member(victim)?.sample.name.clone();
        report.say(format_args!("round {round}: {fault:?} {name}"));

        let fault_duration = self.chance.time(FAULT_DURATION.0, FAULT_DURATION.1);
        match fault {
            Fault::Kill => {
                self.cluster.member(victim)?.kill()?;
                sleep(fault_duration);
                self.cluster.launch(victim)?;
            }
            Fault::Restart => {
                self.cluster.member(victim)?.stop()?;
                self.cluster.launch(victim)?;
            }
            Fault::Pause => {
                self.cluster.member(victim)?.pause()?;
                sleep(fault_duration);
                self.cluster.member(victim)?.resume()?;
            }
            Fault::Wipe => self.wipe(victim)?,
            Fault::Fill => self.fill(fault_duration, report)?,
        }

        self.cluster.wait_for(victim, "a node to respond again", |_| true)?;
        if let Some(count) = self.done.get_mut(fault as usize) {
            *count += 1;
        }
        Ok(())
    }

    /// Deletes the data that a node can recover from its peers. An author is first paused until
    /// another node has its last acknowledged publication, because there is no guarantee for data
    /// that exists on only one disk.
    fn wipe(&mut self, victim: usize) -> anyhow::Result<()> {
        let author = AUTHORS.iter().position(|author| *author == victim);
        if let Some(author) = author {
            self.publishing.hold(author);
            self.collect_acknowledged();
            let newest = self.newest.get(author).cloned().flatten();
            let witness = if victim == 2 { 3 } else { 2 };
            if let (Some(newest), Some(member)) = (newest, self.cluster.members.get(witness)) {
                wait_until_visible(&member.client, &newest, HEALED_WITHIN)?;
            }
        }
        self.cluster.member(victim)?.kill()?;
        self.cluster.member(victim)?.wipe(&REPLACEABLE)?;
        self.cluster.launch(victim)?;
        if let Some(author) = author {
            self.publishing.release(author);
        }
        Ok(())
    }

    /// Keeps the small disk full for a while. If the node exits because of that, it is restarted
    /// once there is space.
    fn fill(&mut self, fault_duration: Duration, report: &Report) -> anyhow::Result<()> {
        let disk = self.disk.as_ref().context("the node has no separate disk")?;
        disk.fill()?;
        sleep(fault_duration);
        disk.free()?;
        let member = self.cluster.member(SMALL)?;
        if let Some(exit_status) = member.ended() {
            report.say(format_args!(
                "the node exited on a full disk: {exit_status}\n{}",
                member.last_words()
            ));
            self.ended_full += 1;
            self.cluster.launch(SMALL)?;
        }
        Ok(())
    }

    /// Restarts every node that has exited since it was last checked.
    fn restart_exited_nodes(&mut self, report: &Report) -> anyhow::Result<()> {
        for index in 0..NODES {
            if let Some(exit_status) = self.cluster.member(index)?.ended() {
                report.say(format_args!("node {index} had exited: {exit_status}"));
                self.ended_full += u32::from(index == SMALL);
                self.cluster.launch(index)?;
            }
            self.cluster.wait_for(index, "a node to respond", |_| true)?;
        }
        Ok(())
    }
}
