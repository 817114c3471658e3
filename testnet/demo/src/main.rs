//! The `dela-demo` binary, which starts a sample federation.

use std::process::ExitCode;

fn main() -> ExitCode {
    match dela_node::subprocess::begin() {
        Ok(program) => dela_demo::run(program, std::env::args_os()),
        Err(code) => code,
    }
}
