//! The agency's signed records as one download, which `delad backup` fetches from a running node.

use std::io::{self, BufWriter, Seek as _};

use axum::body::Body;
use axum::http::header::{CONTENT_LENGTH, CONTENT_TYPE};
use axum::response::{IntoResponse as _, Response};
use dela_core::ops::backup;
use dela_core::publish::own_records;
use dela_protocol::id::FederationId;
use tokio_util::io::ReaderStream;

use crate::app::App;
use crate::error::{ApiError, ApiResult, Kind};
use crate::request::{NoParameters, blocking_large};
use crate::response::Accounted;

/// Export the agency's signed records
///
/// Returns the agency's head and every record under it, hidden ones included, in the format of the
/// file `restored-records` in a backup.
#[utoipa::path(
    get,
    path = "/api/v1/backup/records",
    operation_id = "export_records",
    tag = "node",
    security(("token" = ["govern"])),
    responses(
        (status = 200, body = Vec<u8>, content_type = "application/octet-stream",
            description = "The head and the records"),
    )
)]
pub(crate) async fn export_records(app: App, _: NoParameters) -> ApiResult<Response> {
    let live = app.index.live().borrow().clone();
    // A backup must not be made while the node lacks some of its own records.
    let unready_reason = if live.is_recovering() { live.reason() } else { live.lacks_its_own() };
    if let Some(reason) = unready_reason {
        let hint = "back up again when `dela status` shows that the node is ready";
        return Err(ApiError::new(Kind::Recovering, reason, hint));
    }

    let federation = live.council.id();
    let export =
        move || spool_records(&app, federation).map_err(|error| ApiError::internal(&error));
    let (file, bytes) = blocking_large(export).await?;

    let headers = [
        (CONTENT_TYPE, "application/octet-stream".to_owned()),
        (CONTENT_LENGTH, bytes.to_string()),
    ];
    let body = Body::from_stream(ReaderStream::new(tokio::fs::File::from_std(file)));
    let mut response = (headers, body).into_response();
    // It is streamed from the disk, so it does not count against the client's memory.
    response.extensions_mut().insert(Accounted);
    Ok(response)
}

/// Writes the records to a temporary file, and returns it with its length.
fn spool_records(app: &App, federation: FederationId) -> io::Result<(std::fs::File, u64)> {
    // A catalogue may be larger than the memory that a request is allowed.
    let folders = backup::scratch_folders([app.publisher.files().folder()]);
    let reader = app.index.reader();
    let mut file = backup::spool(&folders, |file| {
        own_records::export(reader, app.index.own(), federation, BufWriter::new(file))
    })?;

    let bytes = file.stream_position()?;
    file.rewind()?;
    Ok((file, bytes))
}
