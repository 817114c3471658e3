//! Streams the body of an upload to disk, within its size limit.

use axum::body::Bytes;
use axum::http::HeaderMap;
use axum::http::header::AsHeaderName;
use dela_core::files::uploads::UploadError;
use dela_core::tasks::blocking;
use dela_files::{Files, Received, Receiving};
use dela_protocol::limits::SHARED_FILE_BYTES_MAX;
use futures::{Stream, StreamExt as _};
use tokio::io::AsyncWriteExt as _;

use crate::error::{ApiError, ApiResult};
use crate::request::body_error;

/// The most chunks of a body that are written and hashed at a time.
const CHUNKS_AT_ONCE: usize = 8;

/// Returns the number in a header, if there is one.
pub fn number(headers: &HeaderMap, name: impl AsHeaderName) -> Option<u64> {
    headers.get(name)?.to_str().ok()?.parse().ok()
}

/// Streams an upload to a draft file. `declared_bytes` is its stated length, or 0 if that is unknown.
pub async fn write<E: std::error::Error + 'static>(
    files: &Files,
    chunks: impl Stream<Item = Result<Bytes, E>>,
    declared_bytes: u64,
) -> ApiResult<Received> {
    if declared_bytes > SHARED_FILE_BYTES_MAX {
        return Err(UploadError::TooLarge.into());
    }
    files.demand_room(declared_bytes).map_err(UploadError::Disk)?;

    let draft = files.draft();
    let mut file = blocking(move || Receiving::new(draft)).await.map_err(UploadError::Disk)?;
    let mut batches = core::pin::pin!(
        chunks.map(|chunk| chunk.map_err(|error| body_error(&error))).ready_chunks(CHUNKS_AT_ONCE)
    );

    let mut received_bytes = 0;
    while let Some(batch) = batches.next().await {
        let batch: Vec<Bytes> = batch.into_iter().collect::<ApiResult<_>>()?;
        received_bytes += batch.iter().map(|chunk| chunk.len() as u64).sum::<u64>();
        if received_bytes > SHARED_FILE_BYTES_MAX {
            return Err(UploadError::TooLarge.into());
        }
        // The file moves to the blocking thread and back.
        let write_batch = move || batch.iter().try_for_each(|chunk| file.add(chunk)).map(|()| file);
        file = blocking(write_batch).await.map_err(UploadError::Disk)?;
    }
    Ok(blocking(move || file.finish()).await.map_err(UploadError::Disk)?)
}

/// Streams chunks to a file, and returns the number of bytes. Fails with `too_large` if they exceed
/// `bytes_max`.
pub(crate) async fn write_chunks<E: std::error::Error + 'static>(
    chunks: impl Stream<Item = Result<Bytes, E>>,
    mut file: tokio::fs::File,
    bytes_max: u64,
    too_large: impl Fn() -> ApiError,
) -> ApiResult<u64> {
    let mut chunks = core::pin::pin!(chunks);
    let mut bytes = 0_u64;
    while let Some(chunk) = chunks.next().await {
        let chunk = chunk.map_err(|error| body_error(&error))?;
        bytes += u64::try_from(chunk.len()).unwrap_or(u64::MAX);
        if bytes > bytes_max {
            return Err(too_large());
        }
        file.write_all(&chunk).await.map_err(UploadError::Disk)?;
    }
    file.flush().await.map_err(UploadError::Disk)?;
    Ok(bytes)
}
