//! Data files: resumable uploads, downloads from peers, the cache of those, and their tables.
//!
//! Invariants:
//! - The node never holds a whole shared file in memory, and only one worker at a time reads a
//!   large one.
//! - A file that nobody has requested is parsed with lower limits on memory and time.

pub mod availability;
pub mod cache;
pub mod download;
pub mod keyed_limit;
pub(crate) mod table_columns;
pub mod tables;
pub mod uploads;

/// Runs disk work on a blocking thread. It fixes the error type, so that closures need not name it.
async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> std::io::Result<T> + Send + 'static,
) -> std::io::Result<T> {
    crate::tasks::blocking(work).await
}
