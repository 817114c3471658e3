//! Downloads of a query's whole result, as CSV, JSON Lines, Parquet or a workbook.
//!
//! A small result is written at once. A large one takes a permit of the `downloads` limit, and is
//! streamed in chunks. A workbook is written to a temporary file first, and so is the response to
//! HTTP/1.0, where a stream that breaks off would look complete.
//!
//! Invariant: a result is never cut. It is refused before the response starts, or the response
//! fails visibly.

use std::fs::File;
use std::io::{BufWriter, Write};
use std::sync::Arc;

use axum::body::Body;
use axum::http::header::{ACCEPT_RANGES, CONTENT_DISPOSITION, CONTENT_TYPE};
use axum::http::request::Parts;
use axum::http::{HeaderValue, Method, Version};
use axum::response::Response;
use dela_catalogue::language::Language;
use dela_core::tables::{AnswerReader, OpenTable, Provenance};
use dela_core::tasks::spawn_blocking;
use dela_tables::{Cursor, Export, ExportFormat};

use super::response::Summary;
use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::limits::wait_for_download;
use crate::request::blocking_query;
use crate::response::attachment::attachment_disposition;
use crate::response::conditional::omitted_body;
use crate::response::download::{Watchdog, spooled, streamed};
use crate::response::set_header;
use crate::response::workbook::{self, WorkbookWriter};

/// The most cells of a result that is written at once. They are all in memory.
const SMALL_CELLS_MAX: usize = 100_000;

/// The most bytes of a result that is written at once.
const SMALL_BYTES_MAX: usize = 4 * 1024 * 1024;

/// The format of a download.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Format {
    Rows(ExportFormat),
    Xlsx,
}

impl Format {
    pub(super) const fn is_text(self) -> bool {
        !matches!(self, Self::Xlsx | Self::Rows(ExportFormat::Parquet))
    }

    /// Returns the media type and, unless the format is shown in place, the file name extension.
    const fn media_type_and_extension(self) -> (&'static str, Option<&'static str>) {
        match self {
            Self::Rows(ExportFormat::JsonLines | ExportFormat::TypedJsonLines) => {
                ("application/x-ndjson", None)
            }
            Self::Rows(ExportFormat::Parquet) => {
                ("application/vnd.apache.parquet", Some("parquet"))
            }
            Self::Rows(ExportFormat::GeoJson) => ("application/geo+json", Some("geojson")),
            Self::Rows(_) => (crate::response::csv::MEDIA_TYPE, Some("csv")),
            Self::Xlsx => (workbook::MEDIA_TYPE, Some("xlsx")),
        }
    }
}

/// A requested download.
#[derive(Debug)]
pub(super) struct Download {
    pub(super) app: App,
    pub(super) table: OpenTable,
    pub(super) reader: AnswerReader,
    pub(super) summary: Summary,
    pub(super) format: Format,
    pub(super) source: Provenance,
    pub(super) language: Language,
}

impl Download {
    /// Responds with the result. The caller adds the headers of the summary.
    pub(super) async fn respond(self: Arc<Self>, parts: &Parts) -> ApiResult<Response> {
        let download = Arc::clone(&self);
        let small_result = blocking_query(move || download.write_if_small()).await?;
        let mut response = match small_result {
            Some(bytes) => Response::new(Body::from(bytes)),
            None if parts.method == Method::HEAD => Response::new(omitted_body()),
            // The cursor is not kept meanwhile, so a request that waits takes no memory.
            None => Arc::clone(&self).respond_large(parts.version).await?,
        };
        response.headers_mut().insert(ACCEPT_RANGES, HeaderValue::from_static("none"));
        self.set_content_headers(&mut response);
        Ok(response)
    }

    /// Sets the media type and the file name.
    pub(super) fn set_content_headers(&self, response: &mut Response) {
        let (media_type, extension) = self.format.media_type_and_extension();
        let stem = self.table.download_stem();
        // JSON Lines are normally shown in place. A partial table gets a file name, because the
        // name marks it as partial.
        let extension = extension.or(self.table.is_partial().then_some("jsonl"));
        set_header(response, CONTENT_TYPE, media_type);
        if let Some(extension) = extension {
            set_header(
                response,
                CONTENT_DISPOSITION,
                &attachment_disposition(&format!("{stem}.{extension}")),
            );
        }
    }

    /// Returns the whole result if it is small.
    pub(super) fn write_if_small(&self) -> ApiResult<Option<Vec<u8>>> {
        let is_large = self.summary.cells > SMALL_CELLS_MAX;
        if let Format::Rows(format) = self.format {
            if is_large {
                return Ok(None);
            }
            let cursor = self.reader.rows()?;
            return Ok(Export::at_once(cursor, format, &self.source.metadata(), SMALL_BYTES_MAX)?);
        }

        // A result that does not fit a sheet is refused before it waits for a download permit.
        let cursor = self.reader.rows()?;
        workbook::check_fit(&cursor)?;
        if is_large {
            return Ok(None);
        }

        let mut workbook = self.start_workbook(&cursor, None)?;
        let Some(batch) = cursor.into_batch(SMALL_BYTES_MAX)? else { return Ok(None) };
        let mut bytes = Vec::new();
        workbook.push(&batch)?;
        workbook.finish(&mut bytes)?;
        Ok(Some(bytes))
    }

    async fn respond_large(self: Arc<Self>, version: Version) -> ApiResult<Response> {
        let permit = wait_for_download().await?;
        let files = self.app.publisher.files().clone();
        let stop = self.app.stop.clone();
        // Rows are streamed in chunks. Any other format is first written to a file.
        let Format::Rows(format) = self.format else {
            let write = move |watchdog: &Watchdog, file: &File| {
                self.write_to(watchdog, watchdog.watch(file))
            };
            return spooled(files, &stop, permit, write).await;
        };

        // The permit moves with the work, so that it is held even if the client disconnects.
        let start = move || {
            let export = Export::new(self.open_cursor()?, format, &self.source.metadata())?;
            Ok::<_, ApiError>((export, permit))
        };
        let (mut export, permit) = spawn_blocking(start).await??;
        streamed(&files, &stop, permit, version, move || Ok(export.next_chunk()?)).await
    }

    /// Runs the query, unless its result is too large.
    fn open_cursor(&self) -> ApiResult<Cursor> {
        let format = match self.format {
            Format::Rows(format) => Some(format),
            Format::Xlsx => None,
        };
        self.reader.check_export_size(format)?;
        Ok(self.reader.rows()?)
    }

    /// Writes the whole result to a file that `watchdog` watches.
    pub(super) fn write_to(&self, watchdog: &Watchdog, file: impl Write + Send) -> ApiResult<()> {
        let mut cursor = self.open_cursor()?;
        let mut out = BufWriter::new(file);
        if let Format::Rows(format) = self.format {
            let mut export = Export::new(cursor, format, &self.source.metadata())?;
            while let Some(chunk) = export.next_chunk()? {
                out.write_all(&chunk).map_err(|error| watchdog.explain(&error))?;
            }
        } else {
            let mut workbook = self.start_workbook(&cursor, Some(watchdog))?;
            while let Some(batch) = cursor.next_batch()? {
                workbook.push(&batch)?;
            }
            workbook.finish(&mut out)?;
        }
        out.flush().map_err(|error| watchdog.explain(&error))
    }

    fn start_workbook<'w>(
        &self,
        cursor: &Cursor,
        watchdog: Option<&'w Watchdog>,
    ) -> ApiResult<WorkbookWriter<'w>> {
        WorkbookWriter::new(cursor, &self.source.labelled(self.language), self.language, watchdog)
    }
}
