//! The metrics of combined tables, including multi-file tables.

use super::samples::Sample;

/// The state of combined tables in numbers.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct CombinedFigures {
    /// The tables that have files on the disk.
    pub tables: u64,
    /// The disk space of those files.
    pub bytes: u64,
    /// The files that have yet to be fetched or read.
    pub files_waiting: u64,
    /// The files that were conformed since the start.
    pub parts_made: u64,
    /// The merges since the start.
    pub merges: u64,
    /// The time that they have taken, each on one thread.
    pub merge_milliseconds: u64,
    /// The failed attempts to fetch or read a file since the start.
    pub failures: u64,
}

impl CombinedFigures {
    pub(super) const fn gauges(&self) -> [Sample; 3] {
        [
            ("combined_tables", "Combined and multi-file tables on the disk", self.tables),
            ("combined_bytes", "Disk space of combined tables and their parts", self.bytes),
            (
                "combined_files_waiting",
                "Files that have yet to be fetched or read for combined tables",
                self.files_waiting,
            ),
        ]
    }

    pub(super) const fn counters(&self) -> [Sample; 4] {
        [
            (
                "combined_files_read",
                "Files read as parts of combined and multi-file tables",
                self.parts_made,
            ),
            ("combined_merges", "Merges of combined tables", self.merges),
            (
                "combined_merge_milliseconds",
                "Time spent on merges of combined tables",
                self.merge_milliseconds,
            ),
            (
                "combined_file_failures",
                "Failed attempts to fetch or read a file for a combined table",
                self.failures,
            ),
        ]
    }
}
