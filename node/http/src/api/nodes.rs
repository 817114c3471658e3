//! The API endpoint that lists known nodes.

use axum::Json;
use axum::extract::State;
use dela_protocol::api::NodeList;

use crate::app::App;
use crate::error::ApiError;
use crate::request::NoParameters;

/// List known nodes, whether connected or not
#[utoipa::path(
    get,
    path = "/api/v1/nodes",
    operation_id = "nodes",
    tag = "node",
    responses((status = 200, body = NodeList, description = "The nodes"))
)]
pub(crate) async fn nodes(
    State(app): State<App>,
    _: NoParameters,
) -> Result<Json<NodeList>, ApiError> {
    Ok(Json(app.index.nodes()))
}
