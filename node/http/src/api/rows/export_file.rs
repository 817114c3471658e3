//! A result as a file, which is written once and then served with range requests.
//!
//! Invariant: the entity tag covers everything that determines the bytes, so ranges with the same
//! tag belong to the same file, even if it was evicted and written again between them.

use std::fs::File;
use std::io::{self, Write as _};
use std::sync::Arc;

use axum::http::request::Parts;
use axum::response::Response;
use dela_core::tables::Exports;
use dela_core::tasks::spawn_blocking;
use dela_files::{CheckedFile, ChecksumWriter};

use super::download::Download;
use crate::error::{ApiError, ApiResult};
use crate::limits::wait_for_download;
use crate::request::{blocking, blocking_query};
use crate::response::download::{Watchdog, ranged};

/// The most cells of a result that is stored as text for range requests: about 100 MB.
const TEXT_CELLS_MAX: usize = 5_000_000;

/// Responds with a range of a result that has the entity tag `tag`, unless it is too large to store.
/// GDAL reads a URL in this way.
pub(super) async fn respond_with_text_range(
    download: Arc<Download>,
    tag: &str,
    parts: &Parts,
) -> ApiResult<Option<Response>> {
    if download.summary.cells > TEXT_CELLS_MAX {
        return Ok(None);
    }
    let Some(exports) = export_folder(&download).await? else { return Ok(None) };

    let file = find_or_write(&download, exports, blake3::hash(tag.as_bytes())).await?;
    let mut response = ranged(file, tag, parts.headers.clone())?;
    download.set_content_headers(&mut response);
    Ok(Some(response))
}

async fn export_folder(download: &Download) -> ApiResult<Option<Exports>> {
    Ok(match download.table.edition() {
        Some(shared) => {
            Some(Exports::Edition(download.app.intact_folder(shared).await?, shared.edition.file))
        }
        None => Exports::of_merged(&download.table),
    })
}

/// Responds with the whole table as Parquet, or a range of it.
pub(super) async fn respond_with_parquet(
    download: Arc<Download>,
    parts: Parts,
) -> ApiResult<Response> {
    // The key covers everything that determines the file's bytes.
    let fingerprint = download.table.fingerprint().map(|hash| hash.to_string());
    let inputs = (dela_os::VERSION, fingerprint, download.source.metadata());
    let inputs_json = serde_json::to_vec(&inputs).map_err(|error| ApiError::internal(&error))?;
    let key = blake3::hash(&inputs_json);
    let Some(exports) = export_folder(&download).await? else {
        return download.respond(&parts).await;
    };
    let file = find_or_write(&download, exports, key).await?;
    let mut response = ranged(file, &format!("\"{key}\""), parts.headers)?;
    download.set_content_headers(&mut response);
    Ok(response)
}

async fn find_or_write(
    download: &Arc<Download>,
    exports: Exports,
    key: blake3::Hash,
) -> ApiResult<CheckedFile> {
    let find = |exports: Exports| blocking(move || Ok::<_, ApiError>(exports.find(&key)));
    if let Some(file) = find(exports.clone()).await? {
        return Ok(file);
    }

    // Another request may write the file while this one waits for the lock.
    let lock = download.app.export_writers.acquire(key.into()).await;
    if let Some(file) = find(exports.clone()).await? {
        return Ok(file);
    }

    // A small table does not wait for other clients' large downloads.
    let small_download = Arc::clone(download);
    let download = Arc::clone(download);
    let small_result = blocking_query(move || small_download.write_if_small()).await?;
    let permit = if small_result.is_some() { None } else { wait_for_download().await? };

    // The work continues if the client disconnects, so that its next attempt finds the file.
    let written = spawn_blocking(move || {
        let _held = (lock, permit);
        let files = download.app.publisher.files().clone();
        let watchdog = Watchdog { files, cancelled: download.app.stop.clone() };
        store_export(&download, small_result.as_deref(), &watchdog, &exports, &key)
    });
    written.await?
}

/// Stores the file. `small_result` has its bytes if they were written at once.
fn store_export(
    download: &Download,
    small_result: Option<&[u8]>,
    watchdog: &Watchdog,
    exports: &Exports,
    key: &blake3::Hash,
) -> ApiResult<CheckedFile> {
    let to_api_error = |error: io::Error| match error.kind() {
        io::ErrorKind::NotFound => ApiError::file_removed(),
        _ => watchdog.explain(&error),
    };

    if watchdog.check().is_err() {
        // Other exports are evicted to make room, since they can be written again.
        watchdog.files.shrink_exports(0).map_err(to_api_error)?;
    }

    let draft = exports.draft(key).map_err(to_api_error)?;
    let file = File::create(draft.path()).map_err(to_api_error)?;
    let mut out = ChecksumWriter::new(watchdog.watch(&file));
    match small_result {
        Some(bytes) => out.write_all(bytes).map_err(to_api_error)?,
        None => download.write_to(watchdog, &mut out)?,
    }
    out.finish().map_err(to_api_error)?;
    exports.keep(key, &draft).and_then(|path| CheckedFile::open(&path)).map_err(to_api_error)
}
