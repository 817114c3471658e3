//! `delad`: the daemon that runs a Dela node.

use std::process::ExitCode;

fn main() -> ExitCode {
    match dela_node::subprocess::begin() {
        Ok(program) => {
            dela_node::tune_allocator();
            dela_node::daemon::main(program, std::env::args_os())
        }
        Err(code) => code,
    }
}
