//! Writes the rows of the CKAN and RowStore APIs in chunks, and serves whole tables as downloads.
//!
//! Invariant: an export is complete, or it fails visibly. One that is too large is refused before
//! the response starts. Its memory does not depend on its size.

use std::io::{self, Write};
use std::sync::Arc;

use axum::body::Body;
use axum::http::Version;
use axum::response::Response;
use dela_core::tables::AnswerReader;
use dela_core::tasks::spawn_blocking;
use dela_tables::{Batch, Cursor};

use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::limits::wait_for_download;
use crate::request::blocking_query;
use crate::response::download::streamed;

/// A chunk ends with the row that makes it this long.
const CHUNK_BYTES: usize = 256 * 1024;

/// The most bytes of an export that is written at once, without a permit for large downloads.
const SMALL_BYTES_MAX: usize = 4 * 1024 * 1024;

/// Writes the row with an index in a batch.
type RowWriter = dyn Fn(&Batch, usize, &mut Vec<u8>) -> io::Result<()> + Send + Sync;

/// An output format: the text around the rows and between them, and the form of each row.
#[derive(Clone)]
pub(super) struct Layout {
    pub(super) opening: Vec<u8>,
    pub(super) between: &'static str,
    pub(super) closing: &'static str,
    /// The length of the column names that each row repeats.
    pub(super) name_bytes: usize,
    pub(super) row: Arc<RowWriter>,
}

impl Layout {
    /// Returns the layout that has nothing around or between its rows.
    pub(super) fn lines(
        row: impl Fn(&Batch, usize, &mut Vec<u8>) -> io::Result<()> + Send + Sync + 'static,
    ) -> Self {
        Self { opening: Vec::new(), between: "", closing: "", name_bytes: 0, row: Arc::new(row) }
    }

    /// Puts the rows in a JSON array. Each row repeats `name_bytes` of column names.
    pub(super) fn in_json_array(self, name_bytes: usize) -> Self {
        Self { opening: b"[".to_vec(), between: ",\n", closing: "]", name_bytes, ..self }
    }
}

/// Rows that are being written.
#[derive(Clone)]
pub(super) struct Export {
    reader: Cursor,
    /// `None` once the closing text is written.
    layout: Option<Layout>,
    /// The current batch, and the index of its next row.
    batch: Option<(Batch, usize)>,
    /// The index in the table of the last row that was written.
    pub(super) last_row: Option<u32>,
}

impl Export {
    pub(super) const fn new(reader: Cursor, layout: Layout) -> Self {
        Self { reader, layout: Some(layout), batch: None, last_row: None }
    }

    fn next_chunk(&mut self) -> ApiResult<Option<Vec<u8>>> {
        let Some(layout) = &mut self.layout else { return Ok(None) };
        // Only the first chunk gets the opening text.
        let mut chunk = core::mem::take(&mut layout.opening);
        while chunk.len() < CHUNK_BYTES {
            let is_batch_used_up =
                self.batch.as_ref().is_none_or(|(batch, row)| *row >= batch.places().len());
            if is_batch_used_up {
                // The old batch is freed before the next is read.
                self.batch = None;
                self.batch = self.reader.next_batch()?.map(|batch| (batch, 0));
            }
            let Some((batch, row)) = &mut self.batch else {
                // All rows are written.
                chunk.extend_from_slice(layout.closing.as_bytes());
                self.layout = None;
                break;
            };

            if self.last_row.is_some() {
                chunk.extend_from_slice(layout.between.as_bytes());
            }
            (layout.row)(batch, *row, &mut chunk).map_err(|error| ApiError::internal(&error))?;
            self.last_row = batch.places().get(*row).copied();
            *row += 1;
        }
        Ok(Some(chunk))
    }

    /// Writes all rows. The inner result is that of `out`.
    pub(super) fn write_to(&mut self, out: &mut impl Write) -> ApiResult<io::Result<()>> {
        while let Some(chunk) = self.next_chunk()? {
            if let Err(error) = out.write_all(&chunk) {
                return Ok(Err(error));
            }
        }
        Ok(Ok(()))
    }

    fn write_if_small(mut self) -> ApiResult<Option<Vec<u8>>> {
        let mut body = Vec::new();
        while let Some(chunk) = self.next_chunk()? {
            if body.len() + chunk.len() > SMALL_BYTES_MAX {
                return Ok(None);
            }
            body.extend(chunk);
        }
        Ok(Some(body))
    }

    /// Responds with all rows, which are those of an answer.
    pub(super) async fn respond(
        mut self,
        app: &App,
        answer: AnswerReader,
        version: Version,
    ) -> ApiResult<Response> {
        let attempt = self.clone();
        if let Some(body) = blocking_query(move || attempt.write_if_small()).await? {
            return Ok(Response::new(Body::from(body)));
        }

        // A large export needs a permit, and is checked against the size limit before it starts.
        let permit = wait_for_download().await?;
        let rows = self.reader.clone();
        let name_bytes = self.layout.as_ref().map_or(0, |layout| layout.name_bytes);
        let check = move || answer.check_text_size(rows, name_bytes).map(|()| permit);
        let permit = spawn_blocking(check).await??;
        streamed(app.publisher.files(), &app.stop, permit, version, move || self.next_chunk()).await
    }
}
