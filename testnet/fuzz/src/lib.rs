//! The memory limit for fuzz targets. It is measured in the allocator, which is the only place that
//! sees memory that a parser reserves and then frees.
//!
//! Invariant: the fuzzer aborts if a target uses more than [`BYTES_FREE`] or
//! [`TABLE_BYTES_FREE`], plus [`BYTES_PER_BYTE`] for each byte of input.

use std::alloc::{GlobalAlloc, Layout, System};
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

/// The fixed allowance of every target, for the working memory of zstd and the parsers, and for
/// one-time initialisation.
const BYTES_FREE: usize = 16 * 1024 * 1024;

/// The same for tables. Any file may unpack to 16 MiB and have a million cells, and a target holds
/// several copies of its tables.
const TABLE_BYTES_FREE: usize = 256 * 1024 * 1024;

/// The allowance for each byte of input. An RDF term of one letter takes about 300 bytes in each of
/// the dozen graphs that are compared.
const BYTES_PER_BYTE: usize = 16 * 1024;

static NOW: AtomicUsize = AtomicUsize::new(0);
static PEAK: AtomicUsize = AtomicUsize::new(0);

/// The system allocator, with counters of the current and peak usage.
struct Counted;

#[global_allocator]
static COUNTED: Counted = Counted;

// SAFETY: every call is forwarded to the system allocator with unchanged arguments.
unsafe impl GlobalAlloc for Counted {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        let now = NOW.fetch_add(layout.size(), Relaxed).wrapping_add(layout.size());
        PEAK.fetch_max(now, Relaxed);
        // SAFETY: as above.
        unsafe { System.alloc(layout) }
    }

    unsafe fn dealloc(&self, pointer: *mut u8, layout: Layout) {
        NOW.fetch_sub(layout.size(), Relaxed);
        // SAFETY: as above.
        unsafe { System.dealloc(pointer, layout) }
    }
}

/// Runs a target, and panics if it exceeds its memory limit.
pub fn bounded(target: fn(&[u8]), data: &[u8]) {
    run_within(BYTES_FREE, target, data);
}

/// Runs a target that reads tables, and panics if it exceeds its memory limit.
pub fn bounded_table(target: fn(&[u8]), data: &[u8]) {
    run_within(TABLE_BYTES_FREE, target, data);
}

fn run_within(bytes_free: usize, target: fn(&[u8]), data: &[u8]) {
    let before = NOW.load(Relaxed);
    PEAK.store(before, Relaxed);
    target(data);
    let taken = PEAK.load(Relaxed).saturating_sub(before);
    let most = bytes_free + data.len() * BYTES_PER_BYTE;
    assert!(taken <= most, "{taken} bytes of memory for {} bytes, of at most {most}", data.len());
}
