//! Streams the body of an upload to disk, within its size limit.

use axum::body::Bytes;
use axum::http::HeaderMap;
use axum::http::header::AsHeaderName;
use dela_core::files::uploads::UploadError;
use dela_files::{Files, Received};
use dela_protocol::limits::SHARED_FILE_BYTES_MAX;
use futures::{Stream, StreamExt as _};
use tokio::io::AsyncWriteExt as _;

use crate::error::{ApiError, ApiResult};
use crate::request::{blocking, body_error};

/// Returns the number in a header, if there is one.
pub fn number(headers: &HeaderMap, name: impl AsHeaderName) -> Option<u64> {
    headers.get(name)?.to_str().ok()?.parse().ok()
}

/// Streams an upload to a draft file. `declared` is its stated length, or 0 if that is unknown.
pub async fn write<E: std::error::Error + 'static>(
    files: &Files,
    pieces: impl Stream<Item = Result<Bytes, E>>,
    declared: u64,
) -> ApiResult<Received> {
    if declared > SHARED_FILE_BYTES_MAX {
        return Err(UploadError::TooLarge.into());
    }
    files.demand_room(declared).map_err(UploadError::Disk)?;
    let draft = files.draft();
    let file = tokio::fs::File::create(draft.path()).await.map_err(UploadError::Disk)?;
    write_chunks(pieces, file, SHARED_FILE_BYTES_MAX, || UploadError::TooLarge.into()).await?;
    blocking(move || Files::received(draft).map_err(UploadError::Disk)).await
}

/// Streams chunks to a file, and returns the number of bytes. Fails with `too_many` if they exceed
/// `bytes_max`.
pub(crate) async fn write_chunks<E: std::error::Error + 'static>(
    pieces: impl Stream<Item = Result<Bytes, E>>,
    mut file: tokio::fs::File,
    bytes_max: u64,
    too_many: impl Fn() -> ApiError,
) -> ApiResult<u64> {
    let (mut pieces, mut bytes) = (core::pin::pin!(pieces), 0_u64);
    while let Some(piece) = pieces.next().await {
        let piece = piece.map_err(|error| body_error(&error))?;
        bytes += u64::try_from(piece.len()).unwrap_or(u64::MAX);
        if bytes > bytes_max {
            return Err(too_many());
        }
        file.write_all(&piece).await.map_err(UploadError::Disk)?;
    }
    file.flush().await.map_err(UploadError::Disk)?;
    Ok(bytes)
}
