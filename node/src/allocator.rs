//! The global memory allocator (mimalloc) for every program that runs a node.
//!
//! An import briefly uses a few hundred megabytes, on a short-lived thread. The system allocator
//! would keep that memory: glibc gives each thread its own arena, and only releases memory at the
//! end of an arena. mimalloc releases any free memory after a delay.
//!
//! Invariant: the allocator is set here and not in `main.rs`, so that `delad` and testnet nodes
//! have the same memory use.

#![expect(unexpected_cfgs, reason = "`cargo fuzz` sets `fuzzing`")]

use std::env;
use std::os::unix::process::CommandExt as _;
use std::process::Command;

// The fuzzers have an allocator of their own, which limits their memory.
#[cfg(not(fuzzing))]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// The variable with the milliseconds that mimalloc keeps freed memory.
const PURGE_DELAY: &str = "MIMALLOC_PURGE_DELAY";

/// The default of a second lets concurrent table queries hold more than twice the memory in use.
const PURGE_DELAY_MILLISECONDS: &str = "10";

/// Makes the allocator release freed memory sooner, unless the operator has set its delay. Call it
/// first in `main`.
///
/// mimalloc reads its options before `main`, and has no safe function to change them. The program
/// is therefore executed again, in the same process and with the same arguments.
pub fn tune_allocator() {
    if env::var_os(PURGE_DELAY).is_some() {
        return;
    }
    let mut arguments = env::args_os();
    let (Ok(program), Some(name)) = (env::current_exe(), arguments.next()) else { return };

    // mimalloc reads its options before `main`, so the program is executed again with the variable set.
    let mut command = Command::new(program);
    command.arg0(name).args(arguments).env(PURGE_DELAY, PURGE_DELAY_MILLISECONDS);
    // This returns only if it fails, and the node then runs with the default.
    drop(command.exec());
}
