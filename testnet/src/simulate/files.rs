//! `dela-testnet sim --files`: runs seeds of the file replica simulator, or replays one.

use std::sync::{Mutex, PoisonError};
use std::time::Instant;

use anyhow::bail;
use dela_protocol::sim::file_replicas::{Failure, Outcome, Simulation, Tally, Violation};

use super::Arguments;

const SECONDS_PER_DAY: u64 = 24 * 60 * 60;

/// Runs the seeds, and fails if any violates an invariant.
pub(super) fn run(arguments: &Arguments) -> anyhow::Result<()> {
    if let Some(seed) = arguments.seed {
        return replay(seed, arguments.quiet);
    }
    let begun = Instant::now();
    let summary = Mutex::new(Summary::default());
    arguments.for_each_seed(|seed| {
        let result = Simulation::new(seed).run();
        if !arguments.quiet || result.is_err() {
            crate::print(&describe_run(seed, &result));
        }
        summary.lock().unwrap_or_else(PoisonError::into_inner).add(result);
    })?;
    let summary = summary.into_inner().unwrap_or_else(PoisonError::into_inner);
    let seeds = [("seeds".to_owned(), arguments.seeds)];
    let took = [("time taken, seconds".to_owned(), begun.elapsed().as_secs())];
    for (name, count) in seeds.into_iter().chain(summary.rows()).chain(took) {
        crate::print(&format!("{name:<40} {count:>12}"));
    }
    match summary.violations.len() {
        0 => Ok(()),
        broken => bail!("{broken} of {} seeds violated an invariant", arguments.seeds),
    }
}

fn replay(seed: u64, quiet: bool) -> anyhow::Result<()> {
    let mut simulation = if quiet { Simulation::new(seed) } else { Simulation::new(seed).traced() };
    let result = simulation.run();
    for line in simulation.trace() {
        crate::print(line);
    }
    crate::print(&describe_run(seed, &result));
    result?;
    Ok(())
}

fn days_to_heal(outcome: &Outcome) -> u64 {
    outcome.healed_after.as_secs() / SECONDS_PER_DAY
}

fn describe_run(seed: u64, result: &Result<Outcome, Failure>) -> String {
    match result {
        Ok(outcome) => format!(
            "seed {seed}: run {}, quiet after {} days, {} files, {} lies",
            outcome.digest.short(),
            days_to_heal(outcome),
            outcome.files,
            outcome.tally.lies.values().sum::<u64>(),
        ),
        Err(failure) => failure.to_string(),
    }
}

/// The results of many runs.
#[derive(Debug, Default)]
struct Summary {
    days_to_heal: Vec<u64>,
    violations: Vec<Violation>,
    tally: Tally,
}

impl Summary {
    fn add(&mut self, result: Result<Outcome, Failure>) {
        match result {
            Ok(outcome) => {
                self.days_to_heal.push(days_to_heal(&outcome));
                self.tally.add(&outcome.tally);
            }
            Err(failure) => self.violations.push(failure.violation),
        }
    }

    fn rows(&self) -> Vec<(String, u64)> {
        let mut days = self.days_to_heal.clone();
        days.sort_unstable();
        let mut rows = self.tally.rows();
        for (name, days) in [("median", days.get(days.len() / 2)), ("maximum", days.last())] {
            rows.extend(days.map(|days| (format!("days until quiet, {name}"), *days)));
        }
        for violation in Violation::ALL {
            let count = self.violations.iter().filter(|other| *other == violation).count();
            rows.push((format!("violation: {violation}"), u64::try_from(count).unwrap_or(0)));
        }
        rows
    }
}
