//! The API endpoint for the federation's status.

use axum::Json;
use dela_protocol::api::FederationReport;

use crate::app::App;
use crate::error::ApiResult;
use crate::request::{NoParameters, blocking};

/// Get the federation's status as seen from this node
///
/// Reports how many agencies are up to date and how many are not, how much they publish, and how
/// many of the connected nodes have the same index.
#[utoipa::path(
    get,
    path = "/api/v1/federation",
    operation_id = "federation",
    tag = "agencies",
    responses((status = 200, body = FederationReport, description = "The federation's status"))
)]
pub(crate) async fn federation(app: App, _: NoParameters) -> ApiResult<Json<FederationReport>> {
    blocking(move || app.index.federation()).await.map(Json)
}
