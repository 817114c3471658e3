//! Runs many Dela nodes on one machine, as real processes or in the simulator.
//!
//! Invariant: every node process is a real node. `dela-testnet node` is `delad` and `dela-testnet
//! client` is `dela`, so one build is enough. All operations and checks use the public HTTP API.

use std::ffi::OsString;
use std::process::ExitCode;

use clap::{Parser, Subcommand};
pub use dela_demo::{cluster, node, sample, up};
use dela_demo::{print, say};
use dela_node::subprocess::Program;

pub mod attacker;
pub mod bench;
pub mod chance;
pub mod machine;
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
    /// Run the benchmarks and compare the results with their targets
    Bench(bench::Arguments),
    /// Inject faults into real nodes and check that the guarantees hold
    Scenario(scenario::Arguments),
    /// Measure search relevance with a set of natural-language questions
    Questions(questions::Arguments),
    /// Run one node, as `delad` does, until stdin is closed
    #[command(hide = true, disable_help_flag = true)]
    Node {
        /// Arguments for `delad`
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<OsString>,
    },
    /// Run the client, as `dela` does
    #[command(hide = true, disable_help_flag = true)]
    Client {
        /// Arguments for `dela`
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<OsString>,
    },
}

/// Runs the command and returns its exit code.
pub fn run(program: Program, arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
    let done = match Arguments::parse_from(arguments).command {
        Command::Up(arguments) => up::run(&arguments),
        Command::Sim(arguments) => simulate::run(&arguments),
        Command::Bench(arguments) => bench::run(&arguments),
        Command::Scenario(arguments) => scenario::run(&arguments),
        Command::Questions(arguments) => questions::run(&arguments),
        Command::Node { arguments } => return node::run(program, arguments),
        Command::Client { arguments } => {
            return dela_cli::run(std::iter::once(OsString::from("dela")).chain(arguments));
        }
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            say(&format!("error: {error:#}"));
            ExitCode::FAILURE
        }
    }
}
