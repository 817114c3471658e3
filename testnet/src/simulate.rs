//! `dela-testnet sim`: the command line of the deterministic simulator. It runs many seeds, or
//! replays one seed with its trace.

mod files;

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::bail;
use dela_protocol::sim::{
    Failure, Fault, Faults, Lie, Outcome, Simulation, Tally, Turn, Violation, council,
};

/// Arguments of `dela-testnet sim`.
#[derive(Debug, clap::Args)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag of the command")]
pub struct Arguments {
    /// Run this many seeds
    #[arg(long, default_value_t = 100, conflicts_with = "seed")]
    seeds: u64,
    /// Start at this seed
    #[arg(long, default_value_t = 0, conflicts_with = "seed")]
    from: u64,
    /// Run this many seeds in parallel (by default, one per core)
    #[arg(long, conflicts_with = "seed", value_parser = clap::value_parser!(u16).range(1..=256))]
    jobs: Option<u16>,
    /// Run only this seed, and print a trace of every event
    #[arg(long)]
    seed: Option<u64>,
    /// Print only failures and the final result
    #[arg(long)]
    quiet: bool,
    /// Give the federation a charter and a council, which admits, suspends and revokes members
    /// during the run
    #[arg(long)]
    charter: bool,
    /// Simulate only councils, each with a dishonest minority; the fault options are ignored
    #[arg(long, conflicts_with = "charter")]
    council: bool,
    /// Simulate the file replicas of 100 agencies, a third of them dishonest; the fault options are
    /// ignored
    #[arg(long, conflicts_with_all = ["charter", "council"])]
    files: bool,
    /// Simulate this many agencies as hubs and leaves, a third of them dishonest; the fault options
    /// are ignored
    #[arg(long, value_name = "AGENCIES", conflicts_with_all = ["charter", "council", "files", "jobs"])]
    #[arg(value_parser = clap::value_parser!(u16).range(12..=2_000))]
    hubs: Option<u16>,
    #[command(flatten)]
    faults: FaultArguments,
}

/// The faults to inject. The same options give the same runs.
#[derive(Debug, clap::Args)]
struct FaultArguments {
    /// Simulate this many replicas, each with its own agency
    #[arg(long, default_value_t = 12, value_parser = clap::value_parser!(u16).range(3..=500))]
    replicas: u16,
    /// Make this many replicas per 1,000 dishonest, at most 333
    #[arg(long, default_value_t = 333, value_parser = clap::value_parser!(u64).range(0..=333))]
    dishonest: u64,
    /// Drop this many messages per 1,000
    #[arg(long, default_value_t = 200, value_parser = clap::value_parser!(u64).range(0..=900))]
    loss: u64,
    /// Partition the network this many times
    #[arg(long, default_value_t = 3)]
    partitions: u64,
    /// Cut the link between two replicas in one direction this many times
    #[arg(
        long = "one-way-partitions",
        alias = "deafnesses",
        value_name = "N",
        default_value_t = 3
    )]
    deafnesses: u64,
    /// Crash a replica this many times, losing its unflushed writes
    #[arg(long, default_value_t = 4)]
    crashes: u64,
    /// Erase a replica's disk, except for the high-water mark, this many times
    #[arg(long, default_value_t = 1)]
    disk_losses: u64,
    /// Erase everything but a replica's keys this many times
    #[arg(long, default_value_t = 1)]
    total_losses: u64,
    /// Restore a replica from an old backup this many times
    #[arg(long = "stale-restores", alias = "old-copies", value_name = "N", default_value_t = 1)]
    old_copies: u64,
    /// Fill a replica's disk temporarily this many times
    #[arg(long, default_value_t = 2)]
    full_disks: u64,
    /// Make this many publications
    #[arg(long, default_value_t = 60)]
    publications: u64,
}

impl FaultArguments {
    fn faults(&self) -> Faults {
        Faults {
            replicas: usize::from(self.replicas),
            dishonest_per_mille: self.dishonest,
            loss_per_mille: self.loss,
            partitions: self.partitions,
            deafnesses: self.deafnesses,
            crashes: self.crashes,
            disk_losses: self.disk_losses,
            total_losses: self.total_losses,
            old_copies: self.old_copies,
            full_disks: self.full_disks,
            publications: self.publications,
            ..Faults::default()
        }
    }
}

/// Runs the seeds, and fails if any violates an invariant.
pub fn run(arguments: &Arguments) -> anyhow::Result<()> {
    if arguments.council {
        return run_councils(arguments);
    }
    if let Some(agencies) = arguments.hubs {
        return run_hubs(arguments, agencies);
    }
    if arguments.files {
        return files::run(arguments);
    }

    let faults = arguments.faults.faults();
    if let Some(seed) = arguments.seed {
        return replay(seed, arguments.simulation(seed, &faults), arguments.quiet);
    }

    let begun = Instant::now();
    let summary = Mutex::new(Summary::default());
    arguments.for_each_seed(|seed| {
        let mut simulation = arguments.simulation(seed, &faults);
        let result = simulation.run();
        let line = describe_run(seed, &result);
        if !arguments.quiet || result.is_err() {
            crate::print(&line);
        }
        let mut summary = summary.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
        summary.add(&simulation, result);
    })?;

    let summary = summary.into_inner().unwrap_or_else(std::sync::PoisonError::into_inner);
    summary.print(begun.elapsed());
    match summary.broken.values().sum::<u64>() {
        0 => Ok(()),
        broken => bail!("{broken} of {} seeds violated an invariant", arguments.seeds),
    }
}

impl Arguments {
    /// Calls `run` with each seed, on several threads.
    fn for_each_seed(&self, run: impl Fn(u64) + Sync) -> anyhow::Result<()> {
        if self.seeds == 0 {
            bail!("no seeds to run: --seeds must be at least 1");
        }
        let cores = || std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
        let next_offset = AtomicU64::new(0);
        std::thread::scope(|scope| {
            for _ in 0..self.jobs.map_or_else(cores, usize::from) {
                scope.spawn(|| {
                    loop {
                        let offset = next_offset.fetch_add(1, Ordering::Relaxed);
                        if offset >= self.seeds {
                            break;
                        }
                        run(self.from.saturating_add(offset));
                    }
                });
            }
        });
        Ok(())
    }

    fn simulation(&self, seed: u64, faults: &Faults) -> Simulation {
        let prepare = if self.charter { Simulation::chartered } else { Simulation::new };
        prepare(seed, faults.clone())
    }
}

/// Simulates hubs and leaves, one seed at a time, because a large run takes gigabytes.
fn run_hubs(arguments: &Arguments, agencies: u16) -> anyhow::Result<()> {
    /// Twice the dishonest hubs: a publisher may meet them all, and then a reader.
    const ROTATIONS_MAX: usize = 6;
    let (first, count) = match arguments.seed {
        Some(seed) => (seed, 1),
        None => (arguments.from, arguments.seeds),
    };
    for seed in first..first.saturating_add(count) {
        match Simulation::with_hubs(seed, agencies.into()).run_with_hubs(ROTATIONS_MAX) {
            Ok((leaves, rotations)) => crate::print(&format!(
                "seed {seed}: converged; leaves without an honest hub: {leaves}; rotations: {rotations}"
            )),
            Err(failure) => {
                bail!("--hubs {agencies} --seed {seed}: {:?}: {}", failure.violation, failure.what)
            }
        }
    }
    Ok(())
}

/// Simulates councils alone, without replication.
fn run_councils(arguments: &Arguments) -> anyhow::Result<()> {
    let simulations_of_seed = |seed| {
        [
            ("the lasting rules", council::Simulation::lasting(seed, None)),
            ("the rules of release 0.2.0", council::Simulation::new(seed)),
        ]
    };

    if let Some(seed) = arguments.seed {
        for (rules, simulation) in simulations_of_seed(seed) {
            let mut simulation = if arguments.quiet { simulation } else { simulation.traced() };
            let result = simulation.run();
            for line in simulation.trace() {
                crate::print(line);
            }
            result?;
            crate::print(&format!("seed {seed} passes under {rules}"));
        }
        return Ok(());
    }

    let tally = Mutex::new(council::Tally::default());
    let failures = AtomicU64::new(0);
    arguments.for_each_seed(|seed| {
        let result = simulations_of_seed(seed).into_iter().try_for_each(|(_, mut simulation)| {
            let run_tally = simulation.run()?;
            tally.lock().unwrap_or_else(std::sync::PoisonError::into_inner).add(&run_tally);
            Ok::<_, council::Failure>(())
        });
        if let Err(failure) = result {
            failures.fetch_add(1, Ordering::Relaxed);
            crate::print(&failure.to_string());
        }
    })?;

    let tally = tally.into_inner().unwrap_or_else(std::sync::PoisonError::into_inner);
    if !arguments.quiet {
        for deed in council::Deed::ALL {
            let count = tally.deeds.get(deed).copied().unwrap_or(0);
            crate::print(&format!("{:<36} {count:>12}", deed.to_string()));
        }
    }

    match failures.into_inner() {
        0 => crate::print(&format!("{} seeds from {} pass", arguments.seeds, arguments.from)),
        failures => bail!("{failures} of {} councils violated an invariant", arguments.seeds),
    }
    Ok(())
}

fn replay(seed: u64, mut simulation: Simulation, quiet: bool) -> anyhow::Result<()> {
    if !quiet {
        simulation = simulation.traced();
    }
    let result = simulation.run();
    for line in simulation.trace() {
        crate::print(line);
    }
    crate::print(&describe_run(seed, &result));
    result?;
    crate::print(&format!("losses outside recovery's guarantee: {}", simulation.losses()));
    Ok(())
}

fn describe_run(seed: u64, result: &Result<Outcome, Failure>) -> String {
    match result {
        Ok(outcome) => format!(
            "seed {seed}: run {}, root {}, healed after {:.1} s, {} records, {} messages, {} lost, \
             {} lies, {} blames, {} cut off",
            outcome.digest.short(),
            outcome.root.short(),
            outcome.healed_after.as_secs_f64(),
            outcome.records,
            outcome.messages,
            outcome.lost,
            outcome.tally.lies.values().sum::<u64>(),
            outcome.tally.blames,
            outcome.tally.cut_offs,
        ),
        Err(failure) => failure.to_string(),
    }
}

/// The results of many runs.
#[derive(Debug, Default)]
struct Summary {
    healed: Vec<Duration>,
    broken: BTreeMap<Violation, u64>,
    tally: Tally,
    messages: u64,
    witnesses: usize,
    losses: usize,
    seeds_with_losses: usize,
}

impl Summary {
    fn add(&mut self, simulation: &Simulation, result: Result<Outcome, Failure>) {
        match result {
            Ok(outcome) => {
                self.healed.push(outcome.healed_after);
                self.tally.add(&outcome.tally);
                self.messages += outcome.messages;
                self.witnesses += simulation.witnesses();

                let losses = simulation.losses();
                self.losses += losses;
                self.seeds_with_losses += usize::from(losses > 0);
            }
            Err(failure) => *self.broken.entry(failure.violation).or_default() += 1,
        }
    }

    fn print(&self, took: Duration) {
        let mut convergence_times = self.healed.clone();
        convergence_times.sort_unstable();
        let seconds = |duration: Option<&Duration>| duration.map_or(0.0, Duration::as_secs_f64);
        let violation_count = |violation| self.broken.get(&violation).copied().unwrap_or(0);
        let tally = &self.tally;
        let seeds =
            self.broken.values().sum::<u64>() + u64::try_from(convergence_times.len()).unwrap_or(0);

        let mut rows: Vec<(String, String)> = [
            ("seeds", seeds.to_string()),
            ("messages", self.messages.to_string()),
            ("publications acknowledged", tally.acknowledged.to_string()),
            ("honest publications refused", tally.refused.to_string()),
            (
                "time to converge, median",
                format!("{:.1} s", seconds(convergence_times.get(convergence_times.len() / 2))),
            ),
            ("time to converge, maximum", format!("{:.1} s", seconds(convergence_times.last()))),
            ("dishonest peers blamed", tally.blames.to_string()),
            ("dishonest peers cut off", tally.cut_offs.to_string()),
            ("dishonest peers throttled", tally.throttled.to_string()),
            ("honest peers throttled", tally.honest_throttled.to_string()),
            ("forks reported", tally.forks.to_string()),
            ("omissions", violation_count(Violation::Omission).to_string()),
            ("answers that recovery relied on", self.witnesses.to_string()),
            ("losses outside recovery's guarantee", self.losses.to_string()),
            ("seeds with such losses", self.seeds_with_losses.to_string()),
            ("forged records accepted", violation_count(Violation::Forged).to_string()),
            ("heads rolled back", violation_count(Violation::RolledBack).to_string()),
            ("removed records resurrected", violation_count(Violation::Resurrected).to_string()),
            ("positions signed twice", violation_count(Violation::SignedTwice).to_string()),
            ("honest peers blamed", violation_count(Violation::HonestBlamed).to_string()),
            ("forks misreported or missed", violation_count(Violation::Fork).to_string()),
            ("nodes unable to publish again", violation_count(Violation::Stuck).to_string()),
            ("divergences on honest agencies", violation_count(Violation::Diverged).to_string()),
            ("divergences on dishonest agencies", violation_count(Violation::Torn).to_string()),
            ("membership violations", violation_count(Violation::Intruded).to_string()),
            ("livelocks", violation_count(Violation::Livelock).to_string()),
            ("time taken", format!("{:.1} s", took.as_secs_f64())),
        ]
        .map(|(name, value)| (name.to_owned(), value))
        .to_vec();

        let count = |count: Option<&u64>| count.copied().unwrap_or(0).to_string();
        for fault in Fault::ALL {
            rows.push((format!("fault: {fault}"), count(tally.faults.get(fault))));
        }
        for lie in Lie::ALL {
            rows.push((format!("lie: {lie}"), count(tally.lies.get(lie))));
        }
        if !tally.turns.is_empty() {
            for turn in Turn::ALL {
                rows.push((format!("council: {turn}"), count(tally.turns.get(turn))));
            }
        }

        for (name, value) in rows {
            crate::print(&format!("{name:<36} {value:>12}"));
        }
    }
}
