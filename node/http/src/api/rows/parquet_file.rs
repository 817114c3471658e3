//! A whole table as a Parquet file, which is written once and then served with range requests.
//!
//! Invariant: the entity tag covers everything that determines the bytes, so ranges with the same
//! tag belong to the same file, even if it was evicted and written again between them.

use std::fs::File;
use std::io::{self, Write as _};
use std::path::PathBuf;
use std::sync::Arc;

use axum::http::HeaderValue;
use axum::http::request::Parts;
use axum::response::Response;
use dela_files::Files;

use super::Summary;
use super::download::{Download, wait_for_permit};
use crate::error::{ApiError, Kind};
use crate::request::{blocking, blocking_query};
use crate::response::download::{Watchdog, ranged};

/// Responds with the file of the table with this index, or a range of it.
pub(super) async fn respond(
    download: Arc<Download>,
    index: usize,
    parts: Parts,
) -> Result<(Response, Summary), ApiError> {
    let (table, metadata) = (&download.table, download.source.metadata());
    let warnings = table.outline().warnings();
    let inputs = (dela_os::VERSION, index, table.schema(), warnings, metadata);
    let key = blake3::hash(&serde_json::to_vec(&inputs).map_err(|it| ApiError::internal(&it))?);
    let tag = HeaderValue::from_str(&format!("\"{key}\"")).expect("hexadecimal digits are ASCII");
    let files = download.app.shelf(&download.shared).await?;
    let path = find_or_write(&download, files, key).await?;
    let mut response = ranged(&path, &tag, parts).await?;
    download.describe(&mut response);
    Ok((response, Summary::new(table.rows(), None, warnings)))
}

async fn find_or_write(
    download: &Arc<Download>,
    files: Files,
    key: blake3::Hash,
) -> Result<PathBuf, ApiError> {
    let file = download.shared.edition.file;
    let find = |files: Files| blocking(move || Ok::<_, ApiError>(files.export(&file, &key)));
    if let Some(path) = find(files.clone()).await? {
        return Ok(path);
    }
    let lock = download.app.export_writers.lock(key).await;
    if let Some(path) = find(files.clone()).await? {
        return Ok(path);
    }
    // A small table does not wait for other clients' large downloads.
    let (this, download) = (Arc::clone(download), Arc::clone(download));
    let small = blocking_query(move || this.write_if_small(this.table.run(&this.request)?)).await?;
    let permit = if small.is_some() { None } else { wait_for_permit().await? };
    // The work goes on if the client leaves, so that its next attempt finds the file.
    let written = tokio::task::spawn_blocking(move || {
        let _held = (lock, permit);
        let watchdog = Watchdog { files, cancelled: download.app.stop.clone() };
        write(&download, small.as_deref(), &watchdog, &key)
    });
    written.await.map_err(|error| ApiError::internal(&error))?
}

/// Stores the file. `small` has its bytes if they were written at once.
fn write(
    download: &Download,
    small: Option<&[u8]>,
    watchdog: &Watchdog,
    key: &blake3::Hash,
) -> Result<PathBuf, ApiError> {
    let (files, file) = (&watchdog.files, &download.shared.edition.file);
    let failed = |error: io::Error| match error.kind() {
        io::ErrorKind::NotFound => {
            let detail = "the file was just removed from this node";
            ApiError::new(Kind::Unavailable, detail, "retry the request")
        }
        _ => watchdog.explain(&error),
    };
    if watchdog.check().is_err() {
        // The other exports make room, since they can be written again.
        files.shrink_exports(0).map_err(failed)?;
    }
    let draft = files.export_draft(file, key).map_err(failed)?;
    let out = File::create(draft.path()).map_err(failed)?;
    match small {
        Some(bytes) => watchdog.watch(&out).write_all(bytes).map_err(failed)?,
        None => download.write_to(watchdog, &out)?,
    }
    files.keep_export(file, key, &draft).map_err(failed)
}
