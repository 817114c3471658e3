//! The API endpoint for the node's status.

use axum::Json;
use axum::extract::State;
use dela_core::query::IndexError;
use dela_protocol::api::{SourcesStatus, Status};

use crate::App;
use crate::error::{Problems, Refusal};
use crate::request::{Parameters, blocking};

impl App {
    /// Returns how the node is: what it holds, and how its sources are.
    pub(crate) fn status(&self) -> Result<Status, IndexError> {
        let mut status = self.index.status()?;
        status.sources = self.sources_status();
        status.backed_up_at = self.folder.backed_up_at();
        Ok(status)
    }

    /// Returns how the sources are.
    pub(crate) fn sources_status(&self) -> SourcesStatus {
        self.keeper.as_ref().map(|keeper| keeper.sources().status()).unwrap_or_default()
    }
}

/// Get the node's status
///
/// Reports the node's current activity, the data it holds and how far behind it is. Two nodes with
/// the same `root` have the same index.
#[utoipa::path(
    get,
    path = "/api/v1/status",
    operation_id = "status",
    tag = "node",
    responses((status = 200, body = Status, description = "The node's status"), Problems)
)]
pub(crate) async fn status(
    State(app): State<App>,
    parameters: Parameters,
) -> Result<Json<Status>, Refusal> {
    parameters.finish()?;
    blocking(move || app.status()).await.map(Json)
}
