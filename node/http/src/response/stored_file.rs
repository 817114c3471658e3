//! Sends a file from the disk, or a range of it. A compressed edition is sent as its plain bytes.
//!
//! Invariant: a file has no `Last-Modified`. After a revert or a removal, the newest edition is an older
//! file, and a client that compares times would keep the one that was taken down.

use std::fs::File;
use std::io::{self, SeekFrom};
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use axum::body::{Body, Bytes};
use axum::extract::Request;
use axum::response::Response;
use dela_core::tasks::blocking;
use dela_os::atomic_file::unless_missing;
use dela_os::stored_file::{StoredFile, hash_in_name};
use dela_protocol::pieces::PIECE_BYTES;
use futures::{StreamExt as _, TryFutureExt as _};
use mime_guess::Mime;
use tokio::io::{AsyncReadExt as _, AsyncSeekExt as _};
use tokio_util::io::ReaderStream;

use super::range::Selection;
use crate::error::{ApiError, ApiResult};

/// The size of each read of a plain file.
const READ_BYTES: usize = 64 * 1024;

enum OpenFile {
    Plain { file: File, length: u64 },
    Compressed(StoredFile),
}

impl OpenFile {
    fn open(path: &Path) -> io::Result<Self> {
        let file = File::open(path)?;
        if let Some(hash) = hash_in_name(path) {
            let stored = StoredFile::new(file.try_clone()?, &hash)?;
            if stored.is_compressed() {
                return Ok(Self::Compressed(stored));
            }
        }
        Ok(Self::Plain { length: file.metadata()?.len(), file })
    }
}

pub(crate) async fn send(path: &Path, media_type: &Mime, request: Request) -> ApiResult<Response> {
    let path = path.to_owned();
    let opened = blocking(move || unless_missing(OpenFile::open(&path))).await;
    let opened = opened.map_err(|error| ApiError::internal(&error))?;

    let select = |length| Selection::of(request.headers(), length);
    Ok(match opened.ok_or_else(ApiError::file_removed)? {
        OpenFile::Plain { file, length } => {
            select(length).respond(media_type, |range| plain_body(file, range))
        }
        OpenFile::Compressed(stored) => {
            select(stored.length()).respond(media_type, |range| unpacked_body(stored.into(), range))
        }
    })
}

fn plain_body(file: File, Range { start, end }: Range<u64>) -> Body {
    let chunks = async move {
        let mut file = tokio::fs::File::from_std(file);
        file.seek(SeekFrom::Start(start)).await?;
        Ok(ReaderStream::with_capacity(file.take(end - start), READ_BYTES))
    };
    Body::from_stream(chunks.try_flatten_stream())
}

/// Streams a range of a compressed file's plain bytes, and unpacks one piece at a time.
fn unpacked_body(stored: Arc<StoredFile>, range: Range<u64>) -> Body {
    let piece_numbers = range.start / PIECE_BYTES..range.end.div_ceil(PIECE_BYTES);
    let read_piece = move |number: u64| {
        let stored = Arc::clone(&stored);
        let range = range.clone();
        blocking(move || unpack_overlap(&stored, number, range))
    };
    Body::from_stream(futures::stream::iter(piece_numbers).then(read_piece))
}

/// Unpacks a piece, and returns those of its bytes that are within a range of the file.
fn unpack_overlap(stored: &StoredFile, piece_number: u64, range: Range<u64>) -> io::Result<Bytes> {
    let piece_start = piece_number * PIECE_BYTES;
    let offset_in_piece = |offset: u64| {
        usize::try_from(offset.saturating_sub(piece_start).min(PIECE_BYTES))
            .map_err(io::Error::other)
    };
    let piece = Bytes::from(stored.piece(piece_number)?);
    Ok(piece.slice(offset_in_piece(range.start)?..offset_in_piece(range.end)?))
}
