//! The API endpoint for the node's status.

use axum::Json;
use dela_protocol::api::Status;

use crate::app::App;
use crate::error::ApiResult;
use crate::request::{NoParameters, blocking};

/// Get the node's status
///
/// Reports the node's current activity, the data it holds and how far behind it is. Two nodes with
/// the same `root` have the same index.
#[utoipa::path(
    get,
    path = "/api/v1/status",
    operation_id = "status",
    tag = "node",
    responses((status = 200, body = Status, description = "The node's status"))
)]
pub(crate) async fn status(app: App, _: NoParameters) -> ApiResult<Json<Status>> {
    blocking(move || app.reporter().status()).await.map(Json)
}
