//! Advice to the kernel's page cache.

use core::ops::Range;
use std::fs::File;

/// Lets the kernel reuse the memory that caches a part of a file. A later read goes to the disk.
#[cfg(target_os = "linux")]
pub fn release(file: &File, range: Range<u64>) {
    use rustix::fs::{Advice, fadvise};

    // Without a length, the advice would cover the rest of the file.
    let Some(length) = core::num::NonZeroU64::new(range.end.saturating_sub(range.start)) else {
        return;
    };
    // It is only advice: if it fails, the pages stay cached.
    fadvise(file, range.start, Some(length), Advice::DontNeed).ok();
}

/// Does nothing. Other systems have no such advice in common.
#[cfg(not(target_os = "linux"))]
pub fn release(_: &File, _: Range<u64>) {}
