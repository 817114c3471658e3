//! `dela-testnet model`: runs random sequences of operations against real nodes, and compares the
//! nodes with a small model.
//!
//! `state`, `preconditions`, `effects` and `listing` are the model. `system` drives the nodes, and `checks`
//! compares the two. `links` collects the URLs that the nodes hand out.
//!
//! Invariant: a seed gives the sequence, though not the timing. An operation that this machine
//! cannot perform is an error, unless it was left out by name.

mod checks;
pub mod edition;
mod effects;
pub mod generate;
pub mod links;
pub mod listing;
pub mod mirror;
pub mod operation;
mod preconditions;
pub mod reports;
mod restore;
pub mod run;
pub mod state;
pub mod system;
pub mod violation;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};
use std::{env, fs, thread};

use anyhow::{Context as _, ensure};

use self::generate::generate;
use self::operation::{Kind, Operation, Sequence, Topology};
use self::run::Run;
use self::state::Model;
use self::system::{Settings, machine};
use crate::print;

/// Arguments of `dela-testnet model`.
#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// Run this many seeds
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=100_000))]
    seeds: u64,
    /// Start at this seed
    #[arg(long, default_value_t = 0)]
    from: u64,
    /// Generate this many operations for each seed
    #[arg(long, value_name = "N", default_value_t = 30)]
    #[arg(value_parser = clap::value_parser!(u16).range(1..=500))]
    operations: u16,
    /// Use this topology (by default, each seed chooses one)
    #[arg(long)]
    topology: Option<Topology>,
    /// Leave out these operations, separated by commas
    #[arg(long, value_name = "OPERATIONS", value_delimiter = ',')]
    without: Vec<Kind>,
    /// Run the sequences in these files instead of seeds
    #[arg(long, value_name = "FILE", num_args = 1..)]
    #[arg(conflicts_with_all = ["seeds", "from", "operations", "topology", "without"])]
    replay: Vec<PathBuf>,
    /// Print the sequences instead of running them
    #[arg(long)]
    dry_run: bool,
    /// Run this many sequences in parallel
    #[arg(long, default_value_t = 4, value_parser = clap::value_parser!(u16).range(1..=64))]
    jobs: u16,
    /// Test this program, which must be named `delad` (by default, the node of this build)
    #[arg(long, value_name = "PATH")]
    delad: Option<PathBuf>,
    /// Wait this long for each condition before it counts as a violation
    #[arg(long, value_name = "SECONDS", default_value_t = 300)]
    timeout: u64,
    /// Set by the command itself, once it runs in a private mount namespace
    #[arg(long, hide = true)]
    has_private_mounts: bool,
}

/// The results of all runs.
#[derive(Debug, Default)]
struct Tally {
    operations: BTreeMap<Kind, usize>,
    failures: Vec<String>,
}

/// Runs the sequences, and fails if any violates an invariant.
pub fn run(arguments: &Arguments) -> anyhow::Result<()> {
    let sequences = arguments.sequences()?;
    if arguments.dry_run {
        for (name, sequence) in &sequences {
            print(&format!("# {name}\n{sequence}"));
        }
        return Ok(());
    }

    let settings = Settings {
        program: arguments.program()?,
        patience: Duration::from_secs(arguments.timeout),
    };
    prepare_machine(&sequences, arguments.has_private_mounts)?;

    let queue = Mutex::new(sequences.iter());
    let next_sequence = || queue.lock().unwrap_or_else(PoisonError::into_inner).next();
    let tally = Mutex::new(Tally::default());
    thread::scope(|scope| {
        for _ in 0..arguments.jobs {
            scope.spawn(|| {
                while let Some((name, sequence)) = next_sequence() {
                    let (performed, has_passed) = run_sequence(&settings, name, sequence);
                    let mut tally = tally.lock().unwrap_or_else(PoisonError::into_inner);
                    for operation in performed {
                        *tally.operations.entry(operation.kind).or_default() += 1;
                    }
                    if !has_passed {
                        tally.failures.push(name.clone());
                    }
                }
            });
        }
    });

    let Tally { operations, failures } = tally.into_inner().unwrap_or_else(PoisonError::into_inner);
    print("\noperation            times");
    for kind in Kind::all() {
        print(&format!("{kind:20} {:5}", operations.get(&kind).unwrap_or(&0)));
    }

    let total = sequences.len();
    ensure!(failures.is_empty(), "{} of {total} failed: {}", failures.len(), failures.join(", "));
    let network_runs =
        sequences.iter().filter(|(_, sequence)| sequence.topology == Topology::Network).count();
    print(&format!("\nall {total} passed, {network_runs} of them with several nodes"));
    Ok(())
}

impl Arguments {
    /// Returns each sequence with its name.
    fn sequences(&self) -> anyhow::Result<Vec<(String, Sequence)>> {
        if self.replay.is_empty() {
            let kinds: Vec<Kind> =
                Kind::all().filter(|kind| !self.without.contains(kind)).collect();
            let seeds = (0..self.seeds).map(|offset| self.from.wrapping_add(offset));
            let sequences = seeds.map(|seed| {
                let sequence = generate(seed, self.operations.into(), self.topology, &kinds);
                (format!("seed {seed}"), sequence)
            });
            return Ok(sequences.collect());
        }
        let read_sequence = |path: &PathBuf| {
            let name = path.display().to_string();
            let text = fs::read_to_string(path).with_context(|| name.clone())?;
            let sequence = text.parse::<Sequence>().with_context(|| name.clone())?;
            for operation in disallowed(&sequence) {
                crate::say(&format!("warning: {name}: `{operation}` does not apply at its place"));
            }
            Ok((name, sequence))
        };
        self.replay.iter().map(read_sequence).collect()
    }

    fn program(&self) -> anyhow::Result<PathBuf> {
        let Some(path) = &self.delad else { return Ok(env::current_exe()?) };
        ensure!(path.ends_with("delad"), "{} must be named delad", path.display());
        ensure!(path.is_file(), "{} does not exist", path.display());
        Ok(std::path::absolute(path)?)
    }
}

/// Returns the operations that a run skips if the nodes acknowledge all others.
pub fn disallowed(sequence: &Sequence) -> Vec<Operation> {
    let mut model = Model::new(sequence.topology);
    let mut skipped = Vec::new();
    for operation in &sequence.operations {
        if model.allows(*operation) {
            model.apply(*operation);
        } else {
            skipped.push(*operation);
        }
    }
    skipped
}

/// Fails if this machine cannot perform one of the operations. May restart the process.
fn prepare_machine(sequences: &[(String, Sequence)], has_mounts: bool) -> anyhow::Result<()> {
    let require_if_used =
        |needs_feature: fn(Kind) -> bool, check_feature: &dyn Fn() -> anyhow::Result<()>| {
            let mut operations = sequences.iter().flat_map(|(_, sequence)| &sequence.operations);
            if !operations.any(|operation| needs_feature(operation.kind)) {
                return Ok(());
            }
            let names =
                Kind::all().filter(|kind| needs_feature(*kind)).map(|kind| kind.to_string());
            let names = names.collect::<Vec<_>>().join(",");
            check_feature().context(format!("this machine needs `--without {names}`"))
        };
    require_if_used(Kind::shifts_clock, &|| machine::faketime_library().map(drop))?;
    require_if_used(|kind| kind == Kind::NoSwap, &|| machine::without_swap(|| Ok(())))?;
    if !has_mounts {
        require_if_used(Kind::mounts, &|| {
            machine::restart_with_private_mounts("--has-private-mounts")
        })?;
    }
    Ok(())
}

/// Runs a sequence and prints its result. Returns the operations that ran, and whether it passed.
fn run_sequence(settings: &Settings, name: &str, sequence: &Sequence) -> (Vec<Operation>, bool) {
    let begun = Instant::now();
    let mut run = match Run::start(settings, sequence) {
        Ok(run) => run,
        Err(error) => {
            print(&format!("{name}: FAILED to start the nodes: {error:#}"));
            return (Vec::new(), false);
        }
    };
    let steps = sequence.operations.iter().try_for_each(|operation| run.step(*operation));
    let result = steps.and_then(|()| run.finish());
    let performed = Sequence { topology: sequence.topology, operations: run.performed };
    let progress =
        format!("{} operations in {} s", performed.operations.len(), begun.elapsed().as_secs());
    match &result {
        Ok(()) => print(&format!("{name}: passed {progress}")),
        Err(error) => {
            let logs = run.system.save_logs().map_or_else(
                |error| format!("The logs could not be saved: {error:#}"),
                |folder| format!("The logs are in {}", folder.display()),
            );
            print(&format!(
                "{name}: FAILED after {progress}: {error:#}\n\
                 # {logs}. Save these lines for --replay.\n{performed}"
            ));
        }
    }
    (performed.operations, result.is_ok())
}
