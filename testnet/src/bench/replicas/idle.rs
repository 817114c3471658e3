//! Benchmark of the traffic, CPU time and memory of five idle nodes under a charter, of which one
//! publishes many small files. It measures them with replicas turned off, between two audit
//! rounds, and during one.
//!
//! Invariant: the nodes are restarted before each measurement, and get no request during it.

use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use dela_protocol::api::Status;
use dela_protocol::file_replicas::{FileKey, Offers};
use dela_protocol::limits::REPLICAS_TARGET;

use super::nodes::{self, Metrics};
use super::projection::{self, Cost, DAY, UnitCosts};
use super::seed::{self, FILES_PER_DATASET};
use super::{planners, probe};
use crate::bench::table::{Row, Unit, figure};
use crate::bench::{Settings, progress};
use crate::cluster::{Cluster, PATIENCE};

/// The name of this benchmark.
pub(in crate::bench) const NAME: &str = "replica-idle";

/// The publisher, which is the first, and the holders. Of these, three have a replica of each file
/// and the fourth has a small copy.
const NODES: usize = 5;
const HOLDERS: usize = NODES - 1;

/// The files per second of the shortened audit interval. A node sends another at most 256
/// challenges a second, so a round fits in the interval.
const AUDITED_PER_SECOND: usize = 200;

/// The time without an audit after which a round has ended.
const ROUND_ENDED_AFTER: Duration = Duration::from_secs(2);

/// The bytes of a file in one proof.
const CHUNK_BYTES: f64 = 1_024.0;

const OFFERS_POLL: Duration = Duration::from_millis(200);

/// The folder of replicas in a data folder.
const REPLICAS: &str = "replicas";

const AUDITS: &str = "dela_replica_audits_passed_total";

/// The resource use of one node in a period. For the holders, it is their mean.
#[derive(Debug, Clone, Copy, Default)]
struct Usage {
    /// The cost per second.
    rate: Cost,
    /// The audits per second that the node has requested, and others have passed.
    audits: f64,
    megabytes: f64,
}

#[derive(Debug, Clone, Copy)]
struct Period {
    publisher: Usage,
    holder: Usage,
}

/// The results for one number of files.
#[derive(Debug)]
struct Measured {
    files: usize,
    off: Period,
    quiet: Period,
    auditing: Period,
}

pub(in crate::bench) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    if !cfg!(target_os = "linux") {
        progress(&format!("{NAME}: skipped, because it needs Linux's /proc"));
        return Ok(Vec::new());
    }
    let mut cluster = nodes::found(settings, NODES)?;
    let mut rows = Vec::new();
    let mut published = Vec::new();
    if !settings.quick {
        rows = measure_with(settings, &mut cluster, &mut published, settings.files / 10)?.rows();
    }
    let all_files = measure_with(settings, &mut cluster, &mut published, settings.files)?;
    drop(cluster);
    rows.extend(all_files.rows());
    rows.extend(projection::rows(&UnitCosts {
        quiet: all_files.quiet.holder.rate,
        connection: all_files.off.holder.rate * (1.0 / figure(NODES - 1)),
        audit: all_files.audit(),
        probe: probe::measure(settings)?,
    })?);
    Ok(rows)
}

/// Publishes more files until there are at least `files`, and measures the nodes.
fn measure_with(
    settings: &Settings,
    cluster: &mut Cluster,
    published: &mut Vec<seed::Published>,
    files: usize,
) -> anyhow::Result<Measured> {
    let datasets = files.div_ceil(FILES_PER_DATASET);
    let files = datasets * FILES_PER_DATASET;
    progress(&format!("{NAME}: preparing {files} files and their replicas ..."));
    stop_all(cluster)?;
    let numbers = published.len() / FILES_PER_DATASET..datasets;
    published.extend(seed::publish(&cluster.member(0)?.data, numbers)?);
    prepare_holders(cluster, published, datasets)?;

    progress(&format!("{NAME}: measuring between audit rounds ..."));
    start_all(cluster, "", datasets)?;
    wait_for_first_round(cluster, files)?;
    let quiet = measure_period(cluster, settings.idle)?;
    stop_all(cluster)?;

    let seconds = u64::try_from(files / AUDITED_PER_SECOND)?.max(settings.idle.as_secs());
    progress(&format!("{NAME}: measuring with an audit round every {seconds} s ..."));
    start_all(cluster, &format!("audit_seconds = {seconds}"), datasets)?;
    let auditing = measure_audit_round(cluster, Duration::from_secs(seconds))?;
    ensure!(
        settings.quick || auditing.rate().bytes > auditing.audits() * CHUNK_BYTES,
        "the nodes counted less traffic than their audits need"
    );
    stop_all(cluster)?;

    progress(&format!("{NAME}: measuring with replicas turned off ..."));
    cluster.members.iter().try_for_each(|member| member.wipe(&[REPLICAS]))?;
    start_all(cluster, "room_bytes = 0", datasets)?;
    wait_for_offers(cluster, 0)?;
    nodes::wait_until_idle(cluster)?;
    let off = measure_period(cluster, settings.idle)?;
    Ok(Measured { files, off, quiet, auditing })
}

/// Gives the stopped holders their copies. They first need the records, or they would delete the
/// copies, and all offers, or they would place them differently.
fn prepare_holders(
    cluster: &mut Cluster,
    published: &[seed::Published],
    datasets: usize,
) -> anyhow::Result<()> {
    start_all(cluster, "", datasets)?;
    wait_for_offers(cluster, HOLDERS)?;
    let statuses = cluster.wait_for_agreement(0)?;
    stop_all(cluster)?;
    let offer = |status: &Status| (status.agency, planners::rules().offer(status.node));
    let offers: Offers = statuses.iter().map(offer).collect();
    for (member, status) in cluster.members.iter().zip(&statuses).skip(1) {
        member.wipe(&[REPLICAS])?;
        seed::copy(published, &member.data.join(REPLICAS), |key: &FileKey| {
            offers.order(key).iter().take(REPLICAS_TARGET).any(|agency| *agency == status.agency)
        })?;
    }
    Ok(())
}

/// Waits until every node knows this many other agencies that offer room.
fn wait_for_offers(cluster: &Cluster, offers: usize) -> anyhow::Result<()> {
    let begun = Instant::now();
    for member in &cluster.members {
        while (Metrics::read(member)?.value("dela_replica_offers")? - figure(offers)).abs() > 0.5 {
            ensure!(begun.elapsed() < PATIENCE, "timed out waiting for {offers} offers");
            sleep(OFFERS_POLL);
        }
    }
    Ok(())
}

/// Measures one audit interval, in which every node audits each of its files once.
fn measure_audit_round(cluster: &Cluster, interval: Duration) -> anyhow::Result<Period> {
    // The work of the start is not part of a round.
    sleep(interval / 8);
    let begun = Instant::now();
    loop {
        // The intervals are counted from the epoch, and each has one round at a random time.
        let into_interval = std::time::UNIX_EPOCH.elapsed()?.as_millis() % interval.as_millis();
        sleep(interval.saturating_sub(Duration::from_millis(u64::try_from(into_interval)?)));
        let measured = measure_period(cluster, interval)?;
        if measured.publisher.audits > 0.0 && measured.holder.audits > 0.0 {
            return Ok(measured);
        }
        ensure!(begun.elapsed() < PATIENCE, "timed out waiting for the nodes to audit each other");
    }
}

fn stop_all(cluster: &mut Cluster) -> anyhow::Result<()> {
    std::thread::scope(|scope| {
        let members = cluster.members.iter_mut();
        let stopping: Vec<_> = members.map(|member| scope.spawn(|| member.stop())).collect();
        stopping.into_iter().try_for_each(|one| one.join().ok().context("a thread panicked")?)
    })
}

/// Starts all nodes with a line in `[replicas]`, and waits until they are connected and agree.
fn start_all(cluster: &mut Cluster, setting: &str, datasets: usize) -> anyhow::Result<()> {
    for index in 0..NODES {
        cluster.member(index)?.replica_settings = vec![setting.to_owned()];
        cluster.launch(index)?;
        // The later nodes dial the earlier ones, which must be listening.
        cluster.wait_for(index, "a node to listen", |_| true)?;
    }
    let peers = u64::try_from(NODES - 1)?;
    for index in 0..NODES {
        cluster.wait_for(index, "a node to connect to all the others", |status| {
            status.peers == peers && status.recovery.is_none()
        })?;
    }
    cluster.wait_for_agreement(u64::try_from(datasets)?)?;
    Ok(())
}

/// Waits until the audits that follow a start have ended, and checks their result.
fn wait_for_first_round(cluster: &Cluster, files: usize) -> anyhow::Result<()> {
    let timeout = PATIENCE + Duration::from_secs(u64::try_from(2 * files / AUDITED_PER_SECOND)?);
    let begun = Instant::now();
    let mut previous_audits = 0.0;
    loop {
        let metrics = cluster.members.iter().map(Metrics::read).collect::<Result<Vec<_>, _>>()?;
        let sum = |name| metrics.iter().map(|node| node.value(name)).sum::<anyhow::Result<f64>>();
        let audits = sum(AUDITS)?;
        let below_target = sum("dela_files_below_target")?;
        ensure!(
            sum("dela_replicas_stored_total")? < 1.0,
            "the holders did not accept the prepared replicas\nhint: update bench/replicas/seed.rs"
        );
        let has_audited_all = audits >= figure(files * HOLDERS);
        let has_stopped_auditing = audits <= previous_audits;
        if has_audited_all && has_stopped_auditing && below_target < 1.0 {
            return nodes::wait_until_idle(cluster);
        }
        ensure!(
            begun.elapsed() < timeout,
            "timed out after {audits} audits, with {below_target} files below their target"
        );
        previous_audits = audits;
        sleep(ROUND_ENDED_AFTER);
    }
}

/// Measures the nodes for some time.
fn measure_period(cluster: &Cluster, window: Duration) -> anyhow::Result<Period> {
    let read_metrics =
        || cluster.members.iter().map(Metrics::read_current).collect::<Result<Vec<_>, _>>();
    let before = read_metrics()?;
    let cpu = nodes::cpu_time_during(cluster, window)?;
    let after = read_metrics()?;
    let mut period = Period { publisher: Usage::default(), holder: Usage::default() };
    let counters = before.iter().zip(&after).zip(cpu);
    for (index, (member, ((before, after), cpu))) in
        cluster.members.iter().zip(counters).enumerate()
    {
        let (usage, weight) = match index {
            0 => (&mut period.publisher, 1.0),
            _ => (&mut period.holder, 1.0 / figure(HOLDERS)),
        };
        let increase = |name| anyhow::Ok(after.value(name)? - before.value(name)?);
        let bytes =
            increase("dela_peer_bytes_sent_total")? + increase("dela_peer_bytes_received_total")?;
        let per_second = weight / window.as_secs_f64();
        usage.rate = usage.rate + Cost { bytes, cpu_seconds: cpu.as_secs_f64() } * per_second;
        usage.audits += increase(AUDITS)? * per_second;
        let (resident, _) = member.memory().context("could not read a node's memory")?;
        usage.megabytes += figure(resident) / 1e6 * weight;
    }
    Ok(period)
}

impl Period {
    /// Returns the audits per second of all nodes.
    fn audits(&self) -> f64 {
        self.publisher.audits + self.holder.audits * figure(HOLDERS)
    }

    /// Returns the cost per second of all nodes.
    fn rate(&self) -> Cost {
        self.publisher.rate + self.holder.rate * figure(HOLDERS)
    }
}

impl Measured {
    /// Returns the cost of one audit, at both of its nodes together.
    fn audit(&self) -> Cost {
        (self.auditing.rate() - self.quiet.rate()) * (1.0 / self.auditing.audits())
    }

    fn rows(&self) -> Vec<Row> {
        // The publisher audits every copy, and each replica's holder audits the other replicas.
        let publisher_audits = figure(self.files * HOLDERS);
        let all_audits =
            publisher_audits + figure(self.files * REPLICAS_TARGET * (REPLICAS_TARGET - 1));
        let publisher_seconds = publisher_audits / self.auditing.publisher.audits;
        let mut rows = self.rows_of("publisher", |period| period.publisher, publisher_seconds);
        rows.extend(self.rows_of(
            "holder",
            |period| period.holder,
            all_audits / self.auditing.audits(),
        ));
        let what = format!("{} files, audits per second", self.files);
        let count = |when: &str, period: &Period| {
            Row::new(NAME, format!("{what} {when}"), Unit::Count, vec![period.audits()])
        };
        rows.extend([count("between rounds", &self.quiet), count("in rounds", &self.auditing)]);
        rows
    }

    /// Returns the rows of one node. At the measured rate of audits, its part in a round takes
    /// `round_seconds`.
    fn rows_of(&self, node: &str, usage_in: fn(&Period) -> Usage, round_seconds: f64) -> Vec<Row> {
        let off = usage_in(&self.off);
        let quiet = usage_in(&self.quiet);
        let auditing = usage_in(&self.auditing);
        let round = (auditing.rate - quiet.rate) * round_seconds;
        let what = |what: &str| format!("{} files, {node}, {what}", self.files);
        let costs = [
            ("a day with replicas off", off.rate * DAY),
            ("a day without its audit round", quiet.rate * DAY),
            ("one audit round", round),
            ("a whole day", quiet.rate * DAY + round),
        ];
        let memory = [("off", off), ("on", quiet)].map(|(state, usage)| {
            let what = what(&format!("resident with replicas {state}"));
            Row::new(NAME, what, Unit::Megabytes, vec![usage.megabytes])
        });
        costs.into_iter().flat_map(|(name, cost)| cost.rows(&what(name))).chain(memory).collect()
    }
}
