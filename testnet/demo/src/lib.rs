//! A sample federation of fictional agencies, with one node process for each.
//!
//! Start at `up`, which publishes the samples, and `cluster`, which owns the processes. The crate is
//! internal: `dela-testnet` re-exports its modules at their public paths.
//!
//! Invariant: one binary is enough. `dela-demo node` is `delad`, and `dela-demo client` is `dela`.

use std::ffi::OsString;
use std::io::Write as _;
use std::process::ExitCode;

use clap::{Parser, Subcommand};
use dela_node::subprocess::Program;

pub mod cluster;
pub mod node;
pub mod sample;
pub mod up;
#[doc(hidden)]
pub mod web_server;

/// Start a local federation of sample agencies, with one process per agency
#[derive(Debug, Parser)]
#[command(name = "dela-demo", version, args_conflicts_with_subcommands = true)]
struct CommandLine {
    #[command(flatten)]
    up: up::Arguments,
    #[command(subcommand)]
    embedded: Option<Embedded>,
}

/// The hidden subcommands that run the node and the client.
#[doc(hidden)]
#[derive(Debug, Subcommand)]
#[non_exhaustive]
pub enum Embedded {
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

impl Embedded {
    /// Runs the node or the client, and returns its exit code.
    pub fn run(self, program: Program) -> ExitCode {
        match self {
            Self::Node { arguments } => node::run(program, arguments),
            Self::Client { arguments } => {
                dela_cli::run(std::iter::once(OsString::from("dela")).chain(arguments))
            }
        }
    }
}

/// Runs `dela-demo` and returns its exit code.
#[doc(hidden)]
pub fn run(program: Program, arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
    let command_line = CommandLine::parse_from(arguments);
    match command_line.embedded {
        Some(embedded) => embedded.run(program),
        None => exit_code(up::run(&command_line.up)),
    }
}

/// Prints a command's error, if any, and returns the matching exit code.
#[doc(hidden)]
pub fn exit_code(result: anyhow::Result<()>) -> ExitCode {
    let Err(error) = result else { return ExitCode::SUCCESS };
    say(&format!("error: {error:#}"));
    ExitCode::FAILURE
}

/// Prints a message on stderr.
#[doc(hidden)]
#[expect(clippy::print_stderr, reason = "all messages go to stderr through this function")]
pub fn say(text: &str) {
    eprintln!("{text}");
}

/// Prints data on stdout. Write errors are ignored, because the reader may have closed the pipe.
#[doc(hidden)]
pub fn print(text: &str) {
    drop(writeln!(std::io::stdout(), "{text}"));
}
