//! The `flood` scenario: denial of service by a peer at full loopback speed. The node's memory must
//! stay within a limit, and honest publications must still reach it.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle, sleep};
use std::time::{Duration, Instant};

use anyhow::{Context as _, anyhow, ensure};
use dela_cli::Client;
use dela_protocol::limits::HEAD_PER_AGENCY_EVERY;
use serde_json::{Value, json};

use super::ledger::{Acknowledged, Ledger};
use super::publishing::{self, wait_until_visible};
use super::{HEALED_WITHIN, Options, Outcome, Report};
use crate::attacker::{Attack, Attacker, Done, Victim};
use crate::chance::Chance;
use crate::cluster::{Cluster, Member};
use crate::{sample, up};

/// The default duration of each attack in seconds.
const SECONDS: u32 = 8;

/// The victim's memory limit under any attack. An idle node uses about 100 MiB. The store's cache
/// adds 64 MiB, gossip awaiting validation in Dela and in libp2p 128 MiB at the maximum
/// announcement size, and fetched pages 16 MiB. The rest allows for memory that the allocator
/// retains.
const MEMORY_MAX: u64 = 512 * 1024 * 1024;

/// All attacks in the order in which they run, with their names in the report.
const ATTACKS: [(Attack, &str); 6] = [
    (Attack::Churn, "churn"),
    (Attack::Garbage, "garbage"),
    (Attack::Forgeries, "forgeries"),
    (Attack::Questions, "questions"),
    (Attack::Deafness, "deafness"),
    (Attack::Announcements, "announcements"),
];

/// The number of datasets on the victim, so that its responses are large.
const DATASETS: u32 = 2_000;

/// The victim must accept more agencies than this: the three real ones, plus more forged ones than
/// fit in one window of the multiplexer (256 KiB).
const AGENCIES_MIN: u64 = 3 + 18;

/// The interval between samples of the victim's memory and peers.
const SAMPLE_INTERVAL: Duration = Duration::from_millis(100);

/// The number of nodes: the victim, and two honest ones that publish in turn.
const NODES: usize = 3;

/// The pause between two honest publications. It keeps both agencies within the rate limit for
/// heads, so that the delay measures the flood and not that limit.
const PAUSE: Duration = Duration::from_secs(HEAD_PER_AGENCY_EVERY.as_secs() / 2);

pub(super) fn play(options: &Options, report: &mut Report) -> anyhow::Result<Outcome> {
    let attack_duration = Duration::from_secs(u64::from(options.rounds.unwrap_or(SECONDS)));
    let folder = options.folder("flood");
    let mut cluster = Cluster::start(&options.program, sample::agencies(NODES), folder.as_deref())?;
    up::import(&cluster.member(0)?.client, &super::wipe::catalogue(DATASETS))?;
    let statuses = cluster.wait_for_agreement(u64::from(DATASETS))?;
    let status = statuses.first().context("the cluster has too few nodes")?;
    let victim = Victim {
        address: cluster.member(0)?.p2p.clone(),
        federation: status.federation.id,
        agency: status.agency,
    };

    let Some((idle_memory, _)) = cluster.member(0)?.memory() else {
        return Ok(Outcome::Skipped("this system does not report process memory".to_owned()));
    };
    report.measure("memory_idle_bytes", idle_memory);
    report.measure("memory_bound_bytes", MEMORY_MAX);

    let mut ledger = Ledger::default();
    let mut seen_strikes = 0;
    let mut chance = options.chance();
    for (attack, name) in ATTACKS {
        report.say(format_args!("{name}: {} s", attack_duration.as_secs()));
        let attacker = Attacker::start(attack, victim.clone(), Chance::new(chance.number()));
        let monitor = Monitor::start(cluster.member(0)?)?;
        let published = publish_for(&cluster, attack_duration);
        let attack_totals = attacker.stop()?;
        let observed = monitor.stop()?;

        cluster.wait_for(0, "the victim to respond", |_| true)?;
        let (promises, delays) = published.with_context(|| format!("during the {name} attack"))?;
        ledger.remember(promises);
        seen_strikes += observed.strikes;
        report.measure(name, attack_figures(&attack_totals, &observed, delays));
        ensure!(
            attack_totals.messages + attack_totals.connections > 0,
            "{name}: the attacker did nothing"
        );
        ensure!(
            observed.memory <= MEMORY_MAX,
            "{name}: the victim used {} bytes of memory; the limit is {MEMORY_MAX}",
            observed.memory
        );
    }

    report.say("the attacks have ended; waiting for the nodes to converge");
    let healing = Instant::now();
    cluster.agree_within(HEALED_WITHIN, u64::try_from(ledger.promises())?)?;
    report.measure_time("equal", healing.elapsed());
    for member in &cluster.members {
        let promises: Vec<_> = ledger.promised();
        ledger.look_up(&member.client, &promises)?;
    }

    let agencies = cluster.member(0)?.client.status()?.value.agencies;
    // The attack would prove nothing if the victim had stopped listening.
    ensure!(agencies > AGENCIES_MIN, "the victim accepted only {agencies} agencies");
    report.measure("agencies_taken", agencies);

    let (_, peak_memory) = cluster.member(0)?.memory().context("the victim is not running")?;
    report.measure("memory_most_bytes", peak_memory);
    report.measure("acknowledged", ledger.promises());
    report.measure("lost", 0);
    ensure!(
        peak_memory <= MEMORY_MAX,
        "the victim used {peak_memory} bytes of memory; the limit is {MEMORY_MAX}"
    );
    ensure!(seen_strikes > 0, "the victim reported no strike and disconnected no peer");
    Ok(Outcome::Passed)
}

/// Publishes on the honest nodes in turn for `duration`. Returns the acknowledged publications, and the
/// time that each took to reach the victim.
fn publish_for(
    cluster: &Cluster,
    duration: Duration,
) -> anyhow::Result<(Vec<Acknowledged>, Vec<Duration>)> {
    let (victim, honest) =
        cluster.members.split_first().context("the cluster has too few nodes")?;
    let mut authors = honest.iter().cycle();
    let begun = Instant::now();
    let mut promises = Vec::new();
    let mut delays = Vec::new();
    while begun.elapsed() < duration {
        let author = authors.next().context("the cluster has no honest nodes")?;
        for publication in publishing::publish(&author.client, 1, HEALED_WITHIN)? {
            delays.push(wait_until_visible(&victim.client, &publication, HEALED_WITHIN)?);
            promises.push(publication);
        }
        sleep(PAUSE);
    }
    Ok((promises, delays))
}

fn attack_figures(done: &Done, observed: &Observations, mut delays: Vec<Duration>) -> Value {
    delays.sort_unstable();
    let millis = |index: usize| delays.get(index).map(Duration::as_millis);
    json!({
        "messages": done.messages,
        "bytes": done.bytes,
        "answers": done.answers,
        "connections": done.connections,
        "ended": done.ended,
        "memory_bytes": observed.memory,
        "strikes_seen": observed.strikes,
        "strike": observed.strike,
        "throttled": observed.throttled,
        "honest_publications": delays.len(),
        "visible_ms": { "median": millis(delays.len() / 2), "max": millis(delays.len().saturating_sub(1)) },
    })
}

/// Observations of the victim during an attack.
#[derive(Debug, Default)]
struct Observations {
    /// Its peak resident memory.
    memory: u64,
    /// The number of samples of a peer with strikes, plus the number of log lines about a peer that
    /// was cut off.
    strikes: usize,
    /// The reason for one of the strikes.
    strike: Option<String>,
    /// The highest throttle count of any peer.
    throttled: u64,
}

/// A thread that samples the victim's memory and peers.
struct Monitor {
    stop: Arc<AtomicBool>,
    thread: JoinHandle<Observations>,
    log: std::path::PathBuf,
    log_bytes: usize,
}

impl Monitor {
    fn start(victim: &Member) -> anyhow::Result<Self> {
        let stop = Arc::new(AtomicBool::new(false));
        let thread_stop = Arc::clone(&stop);
        let client = victim.client.clone();
        let process = victim.process_id().context("the victim is not running")?;
        let log = victim.log();
        let log_bytes = std::fs::read(&log)?.len();
        let thread = thread::spawn(move || {
            let mut observed = Observations::default();
            while !thread_stop.load(Ordering::Relaxed) {
                if let Some((resident_bytes, _)) = crate::cluster::memory(process) {
                    observed.memory = observed.memory.max(resident_bytes);
                }
                sample_peers(&client, &mut observed);
                sleep(SAMPLE_INTERVAL);
            }
            observed
        });
        Ok(Self { stop, thread, log, log_bytes })
    }

    fn stop(self) -> anyhow::Result<Observations> {
        self.stop.store(true, Ordering::Relaxed);
        let mut observed =
            self.thread.join().map_err(|_| anyhow!("the monitoring thread panicked"))?;
        let log = std::fs::read(&self.log)?;
        let log = String::from_utf8_lossy(log.get(self.log_bytes..).unwrap_or_default());
        observed.strikes += log.lines().filter(|line| line.contains("cut off")).count();
        Ok(observed)
    }
}

fn sample_peers(client: &Client, observed: &mut Observations) {
    // A victim that does not respond now may do so at the next sample.
    let Ok(answer) = client.peers() else { return };
    for peer in answer.value.peers.iter().filter(|peer| peer.strikes > 0) {
        observed.strikes += 1;
        let last = peer.last_strikes.last().map(|strike| strike.reason.clone());
        observed.strike = last.or(observed.strike.take());
    }
    for throttled in answer.value.peers.iter().filter_map(|peer| peer.throttled) {
        observed.throttled = observed.throttled.max(throttled.count);
    }
}
