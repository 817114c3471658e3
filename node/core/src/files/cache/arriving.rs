//! Reads a file while it is being downloaded.
//!
//! Invariant: only verified bytes are returned, and the last ones only once the file is cached.

use std::fs::File;
use std::ops::Range;
use std::os::unix::fs::FileExt as _;
use std::sync::Arc;

use futures::Stream;

use super::CacheError;
use super::jobs::Job;
use super::withdrawal::WithdrawalWatch;
use crate::files::blocking;

/// The size of the reads, which each visitor holds in memory.
const READ_BYTES: u64 = 128 * 1024;

/// A file whose start has been verified, and which is still being downloaded.
#[derive(Debug)]
pub struct ArrivingFile {
    pub(super) job: Job,
    pub(super) part: Arc<File>,
    pub(super) withdrawal: WithdrawalWatch,
}

impl ArrivingFile {
    /// Returns a range of the file, in chunks that are read on demand. The stream ends with an
    /// error if the download fails or the file is withdrawn.
    pub fn read(self, range: Range<u64>) -> impl Stream<Item = Result<Vec<u8>, CacheError>> + Send {
        futures::stream::try_unfold((self, range), |(mut file, mut range)| async move {
            if range.is_empty() {
                return Ok::<_, CacheError>(None);
            }
            let chunk = file.next_chunk(&mut range).await?;
            Ok(Some((chunk, (file, range))))
        })
    }

    /// Reads from the start of `range`, and advances it.
    async fn next_chunk(&mut self, range: &mut Range<u64>) -> Result<Vec<u8>, CacheError> {
        let start = range.start;
        // Once the job has succeeded, the whole file is verified.
        let verified_bytes = self.job.verified_beyond(start).await?.unwrap_or(u64::MAX);
        // A slow visitor may still be reading long after the download has ended.
        self.withdrawal.check().await?;
        let end = range.end.min(verified_bytes).min(start.saturating_add(READ_BYTES));
        range.start = end;
        let length = usize::try_from(end - start).unwrap_or_default();
        let part = Arc::clone(&self.part);
        let read = move || {
            let mut chunk = vec![0; length];
            part.read_exact_at(&mut chunk, start).map(|()| chunk)
        };
        Ok(blocking(read).await?)
    }
}
