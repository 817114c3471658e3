//! Runs many Dela nodes on one machine, as real processes or in the simulator.
//!
//! Invariant: every node process is a real node. `dela-testnet node` is `delad` and `dela-testnet
//! client` is `dela`, so one build is enough. All operations and checks use the public HTTP API.

use std::ffi::OsString;
use std::process::ExitCode;

use clap::{Parser, Subcommand};
use dela_demo::{Embedded, exit_code, print, say};
pub use dela_demo::{cluster, node, sample, up};
use dela_node::subprocess::Program;

pub mod attacker;
pub mod bench;
pub mod chance;
pub mod machine;
#[doc(hidden)]
pub mod model;
#[doc(hidden)]
pub mod national;
pub mod proxy;
pub mod questions;
pub mod scenario;
pub mod simulate;

/// Run many Dela nodes on this machine
#[derive(Debug, Parser)]
#[command(name = "dela-testnet", version)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Start a local federation, with one process per agency
    Up(up::Arguments),
    /// Run seeded simulations of replicas under message loss, partitions and crashes
    Sim(simulate::Arguments),
    /// Run random operations against real nodes, and compare the nodes with a model
    Model(model::Arguments),
    /// Run the benchmarks and compare the results with their targets
    Bench(bench::Arguments),
    /// Inject faults into real nodes and check that the guarantees hold
    Scenario(scenario::Arguments),
    /// Measure search relevance with a set of natural-language questions
    Questions(questions::Arguments),
    #[command(flatten)]
    Embedded(Embedded),
}

/// Runs the command and returns its exit code.
pub fn run(program: Program, arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
    exit_code(match Arguments::parse_from(arguments).command {
        Command::Up(arguments) => up::run(&arguments),
        Command::Sim(arguments) => simulate::run(&arguments),
        Command::Model(arguments) => model::run(&arguments),
        Command::Bench(arguments) => bench::run(&arguments),
        Command::Scenario(arguments) => scenario::run(&arguments),
        Command::Questions(arguments) => questions::run(&arguments),
        Command::Embedded(embedded) => return embedded.run(program),
    })
}
