//! The `dela-testnet` binary, which runs many Dela nodes on one machine.

use std::process::ExitCode;

fn main() -> ExitCode {
    match dela_node::subprocess::begin() {
        Ok(program) => dela_testnet::run(program, std::env::args_os()),
        Err(code) => code,
    }
}
