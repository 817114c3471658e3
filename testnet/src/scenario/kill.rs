//! The `kill` scenario: crash recovery. Nodes get kill -9 at random moments while agencies publish.
//! No acknowledged publication may be lost, and no position may be used twice.

use std::thread::sleep;
use std::time::{Duration, Instant};

use dela_cli::Client;

use super::ledger::{Acknowledged, Ledger};
use super::publishing::Publishing;
use super::{HEALED_WITHIN, Options, Outcome, Report};
use crate::chance::Chance;
use crate::cluster::Cluster;
use crate::sample;

/// The default number of rounds.
const ROUNDS: u32 = 200;

/// The first two nodes publish and may be killed. The third only replicates.
const PUBLISHERS: usize = 2;

/// The number of publisher threads for each node, so that publications are queued when it is
/// killed.
const PUBLISHERS_EACH: usize = 2;

/// The range of the time for which a node runs before it is killed.
const UPTIME: (Duration, Duration) = (Duration::from_millis(20), Duration::from_millis(600));

/// On average, one round in this many kills the node a second time, during its startup.
const KILLED_TWICE_EVERY: u64 = 4;

/// The range of the time after which a starting node is killed.
const STARTUP_KILL_DELAY: (Duration, Duration) =
    (Duration::from_millis(1), Duration::from_millis(400));

/// The number of rounds between two progress messages.
const PROGRESS_EVERY: u32 = 20;

pub(super) fn play(options: &Options, report: &mut Report) -> anyhow::Result<Outcome> {
    let rounds = options.rounds.unwrap_or(ROUNDS);
    let mut chance = options.chance();
    let folder = options.folder("kill");
    let mut cluster = Cluster::start(&options.program, sample::agencies(3), folder.as_deref())?;
    let clients: Vec<Client> =
        cluster.members.iter().take(PUBLISHERS).map(|member| member.client.clone()).collect();
    report
        .say(format_args!("3 nodes are running, 2 of them publishing; {rounds} rounds of kill -9"));

    let publishing = Publishing::start(&clients, PUBLISHERS_EACH);
    let mut ledger = Ledger::default();
    let mut unchecked: Vec<Vec<Acknowledged>> = vec![Vec::new(); PUBLISHERS];
    let mut restart_times = Vec::new();
    for round in 1..=rounds {
        let victim = chance.index(PUBLISHERS);
        restart_times.push(kill(&mut cluster, victim, &mut chance)?);
        for (index, publication) in publishing.take() {
            ledger.remember([publication.clone()]);
            if let Some(unchecked) = unchecked.get_mut(index) {
                unchecked.push(publication);
            }
        }

        // The restarted node's own store must already have everything that it acknowledged.
        if let (Some(client), Some(promised)) = (clients.get(victim), unchecked.get_mut(victim)) {
            ledger.look_up(client, &core::mem::take(promised))?;
        }
        for member in &cluster.members {
            ledger.note_heads(&member.client)?;
        }

        if round % PROGRESS_EVERY == 0 {
            report.say(format_args!(
                "round {round}: {} publications acknowledged",
                ledger.promises()
            ));
        }
    }

    let (broken_off, refused) = publishing.setbacks();
    ledger.remember(publishing.stop()?);
    report.say("stopped killing and publishing; waiting for the nodes to converge");
    let healing = Instant::now();
    let promises = u64::try_from(ledger.promises())?;
    cluster.agree_within(HEALED_WITHIN, promises)?;
    report.measure_time("healed", healing.elapsed());

    let datasets = ledger.audit(&cluster)?;
    report.measure("rounds", rounds);
    report.measure("acknowledged", promises);
    report.measure("lost", 0);
    report.measure("datasets", datasets);
    report.measure("positions_seen", ledger.positions());
    report.measure("positions_used_twice", 0);
    report.measure("publications_broken_off", broken_off);
    report.measure("publications_refused", refused);
    report.measure_times("answers_again", restart_times);
    Ok(Outcome::Passed)
}

/// Kills and restarts a node after a random time, sometimes twice, and returns how long it took to
/// respond again.
pub(super) fn kill(
    cluster: &mut Cluster,
    victim: usize,
    chance: &mut Chance,
) -> anyhow::Result<Duration> {
    sleep(chance.time(UPTIME.0, UPTIME.1));
    cluster.restart(victim)?;
    if chance.below(KILLED_TWICE_EVERY) == 0 {
        sleep(chance.time(STARTUP_KILL_DELAY.0, STARTUP_KILL_DELAY.1));
        cluster.restart(victim)?;
    }
    let begun = Instant::now();
    cluster.wait_for(victim, "a killed node to respond", |_| true)?;
    Ok(begun.elapsed())
}
