//! The `node` subcommand, which runs the daemon in this process. The daemon also stops when its
//! stdin is closed, so that no node outlives the cluster that started it.

use std::ffi::OsString;
use std::io::Read as _;
use std::process::ExitCode;
use std::thread;

use dela_node::daemon;
use dela_node::subprocess::Program;
use tokio_util::sync::CancellationToken;

/// Runs the daemon with these arguments.
pub fn run(program: Program, arguments: Vec<OsString>) -> ExitCode {
    dela_node::tune_allocator();
    let stop = CancellationToken::new();
    let stop_at_end_of_input = stop.clone();
    thread::spawn(move || {
        let mut discarded = [0; 64];
        while std::io::stdin().read(&mut discarded).is_ok_and(|read| read > 0) {}
        stop_at_end_of_input.cancel();
    });
    let arguments = std::iter::once(OsString::from("delad")).chain(arguments);
    daemon::main_until(program, arguments, &stop)
}
