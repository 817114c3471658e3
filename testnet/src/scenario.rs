//! `dela-testnet scenario`: fault injection against real node processes. Each scenario injects one
//! kind of fault and then checks the guarantees.
//!
//! Invariant: a scenario passes only after comparing the nodes' HTTP API responses with the writes
//! that they acknowledged earlier. If the machine lacks something that a scenario needs, the
//! scenario is reported as skipped, with the reason, and never as passed.

use core::fmt::{self, Write as _};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{anyhow, bail};
use clap::ValueEnum;
use clap::builder::{PossibleValue, PossibleValuesParser};
use dela_protocol::limits::RECONCILE_INTERVAL;
use serde::Serialize;
use serde_json::{Map, Value};

use crate::chance::Chance;
use crate::national::Shape;

mod backup;
mod churn;
mod documents;
mod files;
mod flood;
mod fork;
#[doc(hidden)]
pub mod hubs;
mod kill;
mod latency;
pub mod ledger;
mod partition;
pub mod publishing;
mod readers;
mod wipe;

/// The timeout for nodes to converge after the last fault: two reconciliation rounds, plus some
/// seconds for a two-core machine that runs all of them.
pub(crate) const HEALED_WITHIN: Duration =
    RECONCILE_INTERVAL.saturating_mul(2).saturating_add(Duration::from_secs(10));

/// Arguments of `dela-testnet scenario`.
#[derive(Debug, clap::Args)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag of the command line")]
pub struct Arguments {
    /// Run this scenario
    #[arg(required_unless_present_any = ["all", "list"])]
    #[arg(value_parser = PossibleValuesParser::new(scenario_names()))]
    name: Option<String>,
    /// Run all scenarios in sequence
    #[arg(long, conflicts_with_all = ["name", "list"])]
    all: bool,
    /// List the scenarios with their descriptions
    #[arg(long, conflicts_with = "name")]
    list: bool,
    /// Run this many rounds (seconds for `documents`, and seconds per attack for `flood`)
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    rounds: Option<u32>,
    /// Publish this many records in `wipe`, `readers`, `backup` and `fork`
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=200_000))]
    records: Option<u32>,
    /// Seed the random choices; the timing of the processes still varies between runs
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
    /// Also use the files in this folder as input for `documents`
    #[arg(long, value_name = "DIR")]
    documents: Option<PathBuf>,
    /// Keep the data folders and logs in this folder
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// Print one line of JSON for each scenario
    #[arg(long)]
    json: bool,
    /// Continue inside the namespace that `partition` created
    #[arg(long, hide = true)]
    inside: bool,
    #[command(flatten)]
    shape: Shape,
}

/// A scenario.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Scenario {
    /// Kill nodes (kill -9) at random moments while agencies publish
    Kill,
    /// Delete an agency's data folder, except for its keys
    Wipe,
    /// Restore an old copy of a data folder
    Backup,
    /// Use one agency key in two processes that cannot reach each other
    Fork,
    /// Flood a node with messages and requests from a hostile peer
    Flood,
    /// Kill, wipe and pause five nodes at random, and fill the disk of one
    Churn,
    /// Connect five nodes through slow links that drop connections
    Latency,
    /// Split the network in two, then reconnect it
    Partition,
    /// Replace a whole catalogue a hundred times while fifty clients read it
    Readers,
    /// Check and import malicious documents
    Documents,
    /// Kill nodes (kill -9) at random moments while files are shared, downloaded and removed
    Files,
}

/// The options of a scenario.
#[derive(Debug, Clone)]
pub struct Options {
    /// The path of `dela-testnet`, which runs each node.
    pub program: PathBuf,
    /// The number of rounds. Each scenario has its own default.
    pub rounds: Option<u32>,
    /// The number of records that an agency publishes. Each scenario has its own default.
    pub records: Option<u32>,
    /// The seed of the random choices.
    pub seed: u64,
    /// A folder with further documents to mutate in the `documents` scenario.
    pub documents: Option<PathBuf>,
    /// The folder in which to keep the data folders.
    pub data: Option<PathBuf>,
    /// Whether this process runs inside the namespace that the `partition` scenario created.
    pub inside: bool,
}

impl Options {
    /// Returns the default options.
    pub fn new(program: PathBuf) -> Self {
        Self {
            program,
            rounds: None,
            records: None,
            seed: 1,
            documents: None,
            data: None,
            inside: false,
        }
    }

    fn chance(&self) -> Chance {
        Chance::new(self.seed)
    }

    fn folder(&self, name: &str) -> Option<PathBuf> {
        self.data.as_ref().map(|data| data.join(name))
    }
}

/// How a scenario ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Outcome {
    /// Every guarantee was checked and holds.
    Passed,
    /// The machine cannot run the scenario, for this reason.
    Skipped(String),
}

/// A scenario's progress log and measurements.
#[derive(Debug)]
pub struct Report {
    begun: Instant,
    measured: Map<String, Value>,
}

impl Default for Report {
    fn default() -> Self {
        Self { begun: Instant::now(), measured: Map::new() }
    }
}

impl Report {
    /// Prints a progress message with the elapsed time.
    pub fn say(&self, text: impl fmt::Display) {
        crate::say(&format!("{:>7.1} s  {text}", self.begun.elapsed().as_secs_f64()));
    }

    /// Records a figure. Its name should include its unit.
    pub fn measure(&mut self, name: &str, value: impl Into<Value>) {
        self.measured.insert(name.to_owned(), value.into());
    }

    /// Records a duration in seconds, as `{name}_s`.
    pub fn measure_time(&mut self, name: &str, time: Duration) {
        self.measure(&format!("{name}_s"), rounded_seconds(time));
    }

    /// Records the minimum, median and maximum of some durations in milliseconds, as `{name}_ms`.
    pub fn measure_times(&mut self, name: &str, mut times: Vec<Duration>) {
        times.sort_unstable();
        let at = |index: usize| times.get(index).map_or(Value::Null, |time| millis(*time));
        let last = times.len().saturating_sub(1);
        let figures = [("min", at(0)), ("median", at(times.len() / 2)), ("max", at(last))];
        let figures = figures.map(|(name, value)| (name.to_owned(), value));
        self.measure(&format!("{name}_ms"), Value::Object(figures.into_iter().collect()));
    }

    /// Returns a recorded figure.
    pub fn figure(&self, name: &str) -> Option<&Value> {
        self.measured.get(name)
    }
}

fn millis(time: Duration) -> Value {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX).into()
}

/// Returns a duration in seconds, rounded to two decimals.
fn rounded_seconds(time: Duration) -> f64 {
    (time.as_secs_f64() * 100.0).round() / 100.0
}

/// One line of `--json` output.
#[derive(Debug, Serialize)]
struct ScenarioResult<'a> {
    scenario: &'a str,
    outcome: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<String>,
    seconds: f64,
    measured: &'a Map<String, Value>,
}

/// Runs the selected scenarios, and fails if any of them failed.
pub fn run(arguments: &Arguments) -> anyhow::Result<()> {
    if arguments.list {
        for name in scenario_names() {
            crate::print(&format!(
                "{:<10} {}",
                name.get_name(),
                name.get_help().unwrap_or_default()
            ));
        }
        return Ok(());
    }

    let options = Options {
        program: std::env::current_exe()?,
        rounds: arguments.rounds,
        records: arguments.records,
        seed: arguments.seed,
        documents: arguments.documents.clone(),
        data: arguments.data.clone(),
        inside: arguments.inside,
    };

    let selected: Vec<String> = match &arguments.name {
        Some(name) => vec![name.clone()],
        None => scenario_names().map(|name| name.get_name().to_owned()).collect(),
    };

    let mut failed = Vec::new();
    for name in selected {
        let mut report = Report::default();
        let outcome = match Scenario::from_str(&name, false) {
            Ok(scenario) => play(scenario, &options, &mut report),
            Err(_) => hubs::play(&options, arguments.shape, &mut report),
        };
        print_result(&name, &report, &outcome, arguments.json)?;
        if outcome.is_err() {
            failed.push(name);
        }
    }

    if failed.is_empty() { Ok(()) } else { bail!("these scenarios failed: {}", failed.join(", ")) }
}

/// Returns the names of all scenarios. [`Scenario`] cannot grow, because programs match on it.
fn scenario_names() -> impl Iterator<Item = PossibleValue> {
    let released = Scenario::value_variants().iter().map(|scenario| scenario.possible_value());
    released.chain([PossibleValue::new(hubs::NAME).help(hubs::HELP)])
}

/// Runs one scenario.
pub fn play(scenario: Scenario, options: &Options, report: &mut Report) -> anyhow::Result<Outcome> {
    report.say(format_args!("{}: {}", scenario.name(), scenario.help()));
    match scenario {
        Scenario::Kill => kill::play(options, report),
        Scenario::Wipe => wipe::play(options, report),
        Scenario::Backup => backup::play(options, report),
        Scenario::Fork => fork::play(options, report),
        Scenario::Flood => flood::play(options, report),
        Scenario::Churn => churn::play(options, report),
        Scenario::Latency => latency::play(options, report),
        Scenario::Partition => partition::play(options, report),
        Scenario::Readers => readers::play(options, report),
        Scenario::Documents => documents::play(options, report),
        Scenario::Files => files::play(options, report),
    }
}

impl Scenario {
    fn possible_value(self) -> PossibleValue {
        self.to_possible_value().expect("no scenario is hidden")
    }

    fn name(self) -> String {
        self.possible_value().get_name().to_owned()
    }

    fn help(self) -> String {
        self.possible_value().get_help().map_or_default(ToString::to_string)
    }
}

fn print_result(
    name: &str,
    report: &Report,
    outcome: &anyhow::Result<Outcome>,
    json: bool,
) -> anyhow::Result<()> {
    let (verdict, reason) = match outcome {
        Ok(Outcome::Passed) => ("passed", None),
        Ok(Outcome::Skipped(why)) => ("skipped", Some(why.clone())),
        Err(error) => ("failed", Some(format!("{error:#}"))),
    };
    let seconds = rounded_seconds(report.begun.elapsed());
    if json {
        let measured = &report.measured;
        let result = ScenarioResult { scenario: name, outcome: verdict, reason, seconds, measured };
        crate::print(&serde_json::to_string(&result)?);
        return Ok(());
    }
    let reason = reason.map_or(String::new(), |reason| format!(": {reason}"));
    let mut text = format!("{name}: {verdict} after {seconds:.1} s{reason}");
    for (name, value) in &report.measured {
        write!(text, "\n  {name:<28} {value}")?;
    }
    crate::print(&text);
    Ok(())
}

/// Returns the error for something that was expected but not found.
fn missing(what: impl fmt::Display) -> anyhow::Error {
    anyhow!("{what}")
}
