//! The resources that a worker may use for a data file, and the number of such workers.
//!
//! Invariant: only one large file is read at a time, and small files do not wait for it. The
//! memory of all workers together is therefore bounded.

use std::fs::File;
use std::io::{self, Read as _, Seek as _};

use dela_os::subprocess::Limits;
use dela_tables::unpacked_bytes_max;
use serde::{Deserialize, Serialize};
use tokio::sync::{Semaphore, SemaphorePermit};

const MIB: u64 = 1024 * 1024;

/// A file is large if it may have more bytes than this when it is unpacked. Smaller files are read
/// within seconds.
const SMALL_FILE_BYTES_MAX: u64 = 128 * MIB;

/// How many small files are read at the same time.
const SMALL_FILES_AT_ONCE: usize = 4;

/// The resources for reading one file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Allowance {
    /// The length of the file.
    pub(super) file_bytes: u64,
    /// Its largest possible length when unpacked, which the limits are proportional to.
    unpacked_bytes: u64,
}

impl Allowance {
    /// The allowance for a small input of unknown length.
    pub(super) const SMALL: Self = Self { file_bytes: 0, unpacked_bytes: 0 };

    /// Returns the allowance for a file, and leaves the file at its start.
    pub(super) fn of(mut file: &File) -> io::Result<Self> {
        let file_bytes = file.metadata()?.len();
        let mut beginning = Vec::new();
        file.take(4).read_to_end(&mut beginning)?;
        file.rewind()?;
        Ok(Self { file_bytes, unpacked_bytes: unpacked_bytes_max(&beginning, file_bytes) })
    }

    /// Returns the allowance for the same file when no user has requested it. That is the smallest
    /// allowance, since any member can make every node parse its files.
    pub(super) const fn unasked(self) -> Self {
        Self { file_bytes: self.file_bytes, ..Self::SMALL }
    }

    /// Returns the limits on memory and processor time.
    ///
    /// The memory holds the file, its text in another encoding, and its tables twice: the privacy
    /// check reads them again without their schemas. The limit counts reserved memory, of which a
    /// growing buffer uses only half.
    pub(super) fn limits(self) -> Limits {
        Limits {
            memory_bytes: 512 * MIB + 8 * self.unpacked_bytes.max(SMALL_FILE_BYTES_MAX),
            processor_seconds: 60 + self.unpacked_bytes / (2 * MIB),
        }
    }

    /// Returns the limit on the stored tables, which can take four times as much as their file.
    pub(super) fn output_bytes(self) -> u64 {
        5 * self.unpacked_bytes.max(SMALL_FILE_BYTES_MAX)
    }
}

/// The queues of files that wait to be read.
#[derive(Debug)]
pub(super) struct Turns {
    small: Semaphore,
    large: Semaphore,
}

impl Default for Turns {
    fn default() -> Self {
        Self { small: Semaphore::new(SMALL_FILES_AT_ONCE), large: Semaphore::new(1) }
    }
}

impl Turns {
    /// Waits until a file may be read. Files of the same class are read in order of arrival.
    pub(super) async fn wait(&self, allowance: Allowance) -> Option<SemaphorePermit<'_>> {
        let is_large = allowance.unpacked_bytes > SMALL_FILE_BYTES_MAX;
        let queue = if is_large { &self.large } else { &self.small };
        queue.acquire().await.ok()
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use dela_protocol::limits::SHARED_FILE_BYTES_MAX;
    use futures::FutureExt as _;

    use super::*;

    fn allowance_for_file(beginning: &[u8], length: u64) -> Allowance {
        let mut file = tempfile::tempfile().unwrap();
        file.write_all(beginning).unwrap();
        file.set_len(length).unwrap();
        file.rewind().unwrap();
        let allowance = Allowance::of(&file).unwrap();
        assert_eq!(file.stream_position().unwrap(), 0);
        allowance
    }

    #[test]
    fn every_file_that_can_be_shared_can_be_read() {
        assert_eq!(dela_tables::limits::FILE_BYTES_MAX as u64, SHARED_FILE_BYTES_MAX);
    }

    #[test]
    fn the_limits_grow_with_the_unpacked_size_as_documented() {
        let small_csv = allowance_for_file(b"Ort;", 100);
        let largest_csv = allowance_for_file(b"Ort;", SHARED_FILE_BYTES_MAX);
        let large_zip = allowance_for_file(b"PK\x03\x04", 100 * MIB);

        for (allowance, memory_mib, processor_seconds, output_mib) in [
            (small_csv, 1_536, 60, 640),
            (largest_csv, 8_704, 572, 5_120),
            (large_zip, 8_704, 572, 5_120),
            // A file that no user has requested gets the smallest allowance.
            (large_zip.unasked(), 1_536, 60, 640),
        ] {
            assert_eq!(allowance.limits().memory_bytes / MIB, memory_mib);
            assert_eq!(allowance.limits().processor_seconds, processor_seconds);
            assert_eq!(allowance.output_bytes() / MIB, output_mib);
        }
    }

    #[test]
    fn a_large_file_waits_for_another_and_a_small_one_does_not() {
        let turns = Turns::default();
        let large = allowance_for_file(b"Ort;", SMALL_FILE_BYTES_MAX + 1);
        let try_turn = |allowance| turns.wait(allowance).now_or_never();

        let running = try_turn(large).unwrap();
        assert!(try_turn(large).is_none());
        assert!(try_turn(Allowance::SMALL).is_some());

        drop(running);
        assert!(try_turn(large).is_some());
    }
}
