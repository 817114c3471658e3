//! Response bodies of any size: chunked streams, temporary files, and stored files with ranges.
//!
//! Invariants:
//! - A client can tell an incomplete body from a complete one. A chunked body that fails is aborted
//!   without its last chunk, and every other body has a `Content-Length`.
//! - No thread waits for a client. The next chunk is made only when the previous one was taken.

use std::fs::File;
use std::io::{self, Seek as _, Write};
use std::ops::Range;

use axum::Extension;
use axum::body::Body;
use axum::http::header::{CONTENT_LENGTH, ETAG};
use axum::http::{HeaderMap, HeaderValue, StatusCode, Version};
use axum::response::{IntoResponse as _, Response};
use dela_core::tasks::spawn_blocking;
use dela_files::{CheckedFile, Files};
use dela_os::disk::{Disk, DiskSpace};
use dela_os::panics::OnPanic;
use dela_tables::Storage as _;
use futures::StreamExt as _;
use mime_guess::mime::APPLICATION_OCTET_STREAM;
use tokio_util::io::ReaderStream;
use tokio_util::sync::CancellationToken;

use super::Accounted;
use super::conditional::check_file_conditions;
use super::range::Selection;
use crate::connection::Paced;
use crate::error::{ApiError, ApiResult};
use crate::limits::Permit;
use crate::response::set_header;

/// The bytes that may be written to disk between two calls of [`Watchdog::check`].
pub(crate) const CHECK_EVERY_BYTES: usize = 1024 * 1024;

/// The free space that each check requires: as much as all downloads can write before their next
/// check.
const ROOM_BYTES: u64 = 16 * 1024 * 1024;

/// The size of the reads from a file.
const READ_BYTES: usize = 256 * 1024;

/// Responds with the chunks that `next_chunk` returns, and holds `permit` until the last one is sent.
/// HTTP/1.0 gets them through a temporary file, because there a stream that breaks off would look
/// complete.
pub(crate) async fn streamed(
    files: &Files,
    stop: &CancellationToken,
    permit: Option<Permit>,
    version: Version,
    mut next_chunk: impl FnMut() -> ApiResult<Option<Vec<u8>>> + Send + 'static,
) -> ApiResult<Response> {
    if version >= Version::HTTP_11 {
        // The permit is part of the stream's state, so that it is held until the last chunk.
        let state = (next_chunk, stop.clone(), permit);
        return Ok(chunked(state, |(next_chunk, stop, _permit)| {
            if stop.is_cancelled() { Err(stopping_error()) } else { next_chunk() }
        }));
    }

    // In HTTP/1.0, a stream that breaks off would look complete, so the body is written to a file first.
    let write = move |watchdog: &Watchdog, file: &File| {
        let mut out = watchdog.watch(file);
        while let Some(chunk) = next_chunk()? {
            out.write_all(&chunk).map_err(|error| watchdog.explain(&error))?;
        }
        Ok(())
    };
    spooled(files.clone(), stop, permit, write).await
}

/// Responds with chunks that are made by `next_chunk`, on a blocking thread. `state` is dropped when the
/// body ends or the client leaves.
fn chunked<S: Send + 'static>(
    state: S,
    next_chunk: fn(&mut S) -> ApiResult<Option<Vec<u8>>>,
) -> Response {
    let chunks = futures::stream::try_unfold(state, move |mut state| async move {
        let step = move || -> ApiResult<_> {
            let chunk = next_chunk(&mut state)?;
            Ok(chunk.map(|chunk| (chunk, state)))
        };
        // The status has been sent, so a panic cuts the download off.
        let outcome =
            spawn_blocking(|| OnPanic::Unwind.run(step)).await.map_err(io::Error::other)?;
        outcome.map_err(|error| io::Error::other(error.problem.detail))
    });
    (Extension(Paced), Body::from_stream(chunks)).into_response()
}

/// Stops work that writes to the disk when it is no longer wanted or the disk is nearly full.
#[derive(Debug, Clone)]
pub(crate) struct Watchdog {
    pub files: Files,
    pub cancelled: CancellationToken,
}

impl Watchdog {
    /// Fails if the work must stop.
    pub(crate) fn check(&self) -> ApiResult<()> {
        if self.cancelled.is_cancelled() {
            return Err(stopping_error());
        }
        let is_ample = Disk::of(self.files.folder()).room() == DiskSpace::Ample;
        if is_ample && self.files.demand_room(ROOM_BYTES).is_ok() {
            return Ok(());
        }
        Err(ApiError::unavailable(
            "the node has too little disk space to prepare this download",
            "use _format=csv or _format=jsonl over HTTP/1.1, which need none, or another node",
        ))
    }

    /// Returns the error for a failed write, which this watchdog may have caused.
    pub(crate) fn explain(&self, error: &dyn std::error::Error) -> ApiError {
        self.check().err().unwrap_or_else(|| ApiError::internal(error))
    }

    /// Returns a writer that fails when the work must stop.
    pub(crate) const fn watch<'a>(&'a self, file: &'a File) -> WatchedFile<'a> {
        WatchedFile { watchdog: self, file, unchecked_bytes: 0 }
    }
}

/// Returns the error for work that ends because the node stops.
fn stopping_error() -> ApiError {
    ApiError::unavailable("the node is stopping", "retry when it has restarted")
}

/// A file that is written under a [`Watchdog`].
#[derive(Debug)]
pub(crate) struct WatchedFile<'a> {
    watchdog: &'a Watchdog,
    file: &'a File,
    unchecked_bytes: usize,
}

impl Write for WatchedFile<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.unchecked_bytes += bytes.len();
        if self.unchecked_bytes >= CHECK_EVERY_BYTES || self.watchdog.cancelled.is_cancelled() {
            self.watchdog.check().map_err(|error| io::Error::other(error.problem.detail))?;
            self.unchecked_bytes = 0;
        }
        self.file.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

/// Lets `write` fill a temporary file, and then responds with it. The file has no name, so it is
/// gone with the response, even after a crash. The work stops if this future is dropped.
pub(crate) async fn spooled(
    files: Files,
    stop: &CancellationToken,
    permit: Option<Permit>,
    write: impl FnOnce(&Watchdog, &File) -> ApiResult<()> + Send + 'static,
) -> ApiResult<Response> {
    let watchdog = Watchdog { files, cancelled: stop.child_token() };
    let _cancel_on_drop = watchdog.cancelled.clone().drop_guard();

    let work = move || {
        let to_api_error = |error: io::Error| watchdog.explain(&error);
        watchdog.check()?;
        let mut file = tempfile::tempfile_in(watchdog.files.folder()).map_err(to_api_error)?;
        write(&watchdog, &file)?;
        let bytes = file.stream_position().map_err(to_api_error)?;
        file.rewind().map_err(to_api_error)?;
        Ok::<_, ApiError>((file, bytes, permit))
    };
    let (file, bytes, permit) = spawn_blocking(work).await??;

    let chunks = ReaderStream::with_capacity(tokio::fs::File::from_std(file), READ_BYTES);
    // The permit limits the disk space of temporary files until they are sent.
    let chunks = chunks.map(move |chunk| {
        let _held = &permit;
        chunk
    });
    let length = [(CONTENT_LENGTH, HeaderValue::from(bytes))];
    Ok((length, Extension(Paced), Body::from_stream(chunks)).into_response())
}

/// Responds with a file or a range of it. `tag` is its strong entity tag, in quotes.
pub(crate) fn ranged(file: CheckedFile, tag: &str, mut headers: HeaderMap) -> ApiResult<Response> {
    let hint = "read it again from the start; with _edition, a new edition does not change it";
    let changed_error = || ApiError::bad_request("the table has changed", hint);
    let client_is_current = check_file_conditions(&mut headers, tag, changed_error)?;
    let mut response = if client_is_current {
        (StatusCode::NOT_MODIFIED, [(axum::http::header::ACCEPT_RANGES, "bytes")]).into_response()
    } else {
        let selection = Selection::of(&headers, file.content_bytes());
        selection.respond(&APPLICATION_OCTET_STREAM, |range| verified_body(file, range))
    };
    set_header(&mut response, ETAG, tag);
    response.extensions_mut().insert(Accounted);
    Ok(response)
}

/// Returns a range of a file as a body, which is aborted at a block that fails its checksum.
fn verified_body(file: CheckedFile, range: Range<u64>) -> Body {
    Body::from_stream(futures::stream::try_unfold((file, range), |(file, range)| async move {
        if range.is_empty() {
            return Ok(None);
        }
        let length = usize::try_from(range.end - range.start).unwrap_or(usize::MAX).min(READ_BYTES);
        let read = move || {
            let mut chunk = vec![0; length];
            file.read_at(range.start, &mut chunk)?;
            let unread = range.start + length as u64..range.end;
            Ok::<_, io::Error>(Some((chunk, (file, unread))))
        };
        spawn_blocking(|| OnPanic::Unwind.run(read)).await?
    }))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use parking_lot::Mutex;

    use super::*;

    #[tokio::test]
    async fn chunks_are_made_on_demand_until_one_fails() {
        let calls = Arc::new(Mutex::new(0));
        let response = chunked(Arc::clone(&calls), |calls| {
            let mut count = calls.lock();
            *count += 1;
            if *count < 3 { Ok(Some(vec![b'a'])) } else { Err(stopping_error()) }
        });
        assert!(response.extensions().get::<Paced>().is_some());
        let mut body = response.into_body().into_data_stream();

        for chunks_read in [1, 2] {
            let chunk = body.next().await.unwrap();
            assert_eq!(chunk.unwrap(), "a");
            assert_eq!(*calls.lock(), chunks_read);
        }

        let third_chunk = body.next().await.unwrap();
        assert!(third_chunk.is_err());
        assert_eq!(Arc::strong_count(&calls), 1, "the state is dropped");
    }
}
