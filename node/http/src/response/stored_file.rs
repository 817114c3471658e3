//! Sends a file from the disk, or a range of it. A compressed edition is sent as its plain bytes.

use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use axum::body::{Body, Bytes};
use axum::extract::Request;
use axum::http::StatusCode;
use axum::http::header::LAST_MODIFIED;
use axum::response::{IntoResponse as _, Response};
use dela_core::tasks::blocking;
use dela_os::atomic_file::unless_missing;
use dela_os::stored_file::{StoredFile, hash_in_name};
use dela_protocol::pieces::PIECE_BYTES;
use futures::StreamExt as _;
use mime_guess::Mime;
use tower_http::services::ServeFile;

use super::range::Selection;
use crate::error::{ApiError, ApiResult};

pub(crate) async fn send(path: &Path, media_type: &Mime, request: Request) -> ApiResult<Response> {
    let headers = request.headers().clone();
    let before = open_compressed(path.to_owned()).await?;
    let served = ServeFile::new_with_mime(path, media_type).try_call(request).await;
    let served = served.map_err(|error| ApiError::internal(&error))?.into_response();
    // It may have been compressed just before `ServeFile` opened it.
    let compressed = before.or(open_compressed(path.to_owned()).await?);
    let has_body =
        !matches!(served.status(), StatusCode::NOT_MODIFIED | StatusCode::PRECONDITION_FAILED);
    let Some(stored) = compressed.filter(|_| has_body) else { return Ok(served) };

    let selection = Selection::of(&headers, stored.length());
    let mut response = selection.respond(media_type, |range| body(stored.into(), range));
    let modified = served.headers().get(LAST_MODIFIED).cloned();
    response.headers_mut().extend(modified.map(|time| (LAST_MODIFIED, time)));
    Ok(response)
}

async fn open_compressed(path: PathBuf) -> ApiResult<Option<StoredFile>> {
    let Some(hash) = hash_in_name(&path) else { return Ok(None) };
    let stored = blocking(move || unless_missing(StoredFile::open(&path, &hash))).await;
    let stored =
        stored.map_err(|error| ApiError::internal(&error))?.ok_or_else(ApiError::file_removed)?;
    Ok(stored.is_compressed().then_some(stored))
}

fn body(stored: Arc<StoredFile>, Range { start, end }: Range<u64>) -> Body {
    let read = move |number: u64| {
        let stored = Arc::clone(&stored);
        let within = move |offset: u64| {
            usize::try_from(offset.saturating_sub(number * PIECE_BYTES).min(PIECE_BYTES))
                .map_err(io::Error::other)
        };
        blocking(move || {
            io::Result::Ok(Bytes::from(stored.piece(number)?).slice(within(start)?..within(end)?))
        })
    };
    Body::from_stream(
        futures::stream::iter(start / PIECE_BYTES..end.div_ceil(PIECE_BYTES)).then(read),
    )
}
