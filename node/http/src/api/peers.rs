//! The API endpoint that lists connected peers.

use axum::Json;
use dela_protocol::api::{Extended, NetworkRoles, PeerList};

use crate::app::App;
use crate::error::ApiResult;
use crate::request::NoParameters;

/// List connected peers
#[utoipa::path(
    get,
    path = "/api/v1/peers",
    operation_id = "peers",
    tag = "node",
    responses((status = 200, body = PeerList, description = "The peers"))
)]
pub(crate) async fn peers(
    app: App,
    _: NoParameters,
) -> ApiResult<Json<Extended<PeerList, NetworkRoles>>> {
    Ok(Json(Extended { base: app.index.peers(), more: app.index.roles() }))
}
