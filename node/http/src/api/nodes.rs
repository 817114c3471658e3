//! The API endpoint that lists known nodes.

use axum::Json;
use dela_protocol::api::NodeList;

use crate::app::App;
use crate::error::ApiResult;
use crate::request::NoParameters;

/// List known nodes, whether connected or not
#[utoipa::path(
    get,
    path = "/api/v1/nodes",
    operation_id = "nodes",
    tag = "node",
    responses((status = 200, body = NodeList, description = "The nodes"))
)]
pub(crate) async fn nodes(app: App, _: NoParameters) -> ApiResult<Json<NodeList>> {
    Ok(Json(app.index.nodes()))
}
