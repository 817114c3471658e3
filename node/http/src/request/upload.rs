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

/// How much of a body is collected before it is written and hashed. Each batch wakes another thread,
/// which costs more than writing one chunk.
const BATCH_BYTES: usize = 1024 * 1024;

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
    let mut chunks = core::pin::pin!(chunks);
    let mut batch = Vec::new();
    let mut received_bytes = 0;
    while let Some(chunk) = chunks.next().await {
        let chunk = chunk.map_err(|error| body_error(&error))?;
        received_bytes += chunk.len() as u64;
        if received_bytes > SHARED_FILE_BYTES_MAX {
            return Err(UploadError::TooLarge.into());
        }

        batch.extend_from_slice(&chunk);
        if batch.len() >= BATCH_BYTES {
            // The file and the buffer move to the blocking thread and back.
            let write_batch = move || file.add(&batch).map(|()| (file, batch));
            (file, batch) = blocking(write_batch).await.map_err(UploadError::Disk)?;
            batch.clear();
        }
    }

    let finish = move || file.add(&batch).and_then(|()| file.finish());
    Ok(blocking(finish).await.map_err(UploadError::Disk)?)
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
