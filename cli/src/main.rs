//! The entry point of the `dela` binary.

use std::process::ExitCode;

fn main() -> ExitCode {
    dela_cli::run(std::env::args_os())
}
