//! The global memory allocator (mimalloc) for every program that runs a node.
//!
//! An import briefly uses a few hundred megabytes, on a short-lived thread. The system allocator
//! would keep that memory: glibc gives each thread its own arena, and only releases memory at the
//! end of an arena. mimalloc releases any free memory after a delay.
//!
//! Invariant: the allocator is set here and not in `main.rs`, so that `delad` and testnet nodes
//! have the same memory use.

#![expect(unexpected_cfgs, reason = "`cargo fuzz` sets `fuzzing`")]

use core::ffi::c_long;
use core::time::Duration;
use std::{env, thread};

// The fuzzers have an allocator of their own, which limits their memory.
#[cfg(not(fuzzing))]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// The variable with the milliseconds that mimalloc keeps freed memory.
const PURGE_DELAY: &str = "MIMALLOC_PURGE_DELAY";

/// The default of a second lets concurrent table queries hold more than twice the memory in use.
/// No delay at all doubles the CPU time of a grouped sum.
const PURGE_DELAY_MILLISECONDS: c_long = 10;

/// How often freed memory is released, whatever else the node does.
const COLLECT_INTERVAL: Duration = Duration::from_secs(1);

/// Makes the allocator release freed memory sooner, unless the operator has set its delay. Call it
/// once, first in `main`.
pub fn tune_allocator() {
    if env::var_os(PURGE_DELAY).is_some() {
        return;
    }
    mimalloc::option_set(mimalloc::sys::mi_option_purge_delay, PURGE_DELAY_MILLISECONDS);

    // mimalloc checks the delay only when it frees more, so an idle node would keep the memory of
    // its last work.
    thread::spawn(|| {
        loop {
            thread::sleep(COLLECT_INTERVAL);
            let is_forced = true;
            mimalloc::collect(is_forced);
        }
    });
}
