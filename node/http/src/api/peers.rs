//! The API endpoint that lists connected peers.

use axum::Json;
use axum::extract::State;
use dela_protocol::api::PeerList;

use crate::app::App;
use crate::error::ApiError;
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
    State(app): State<App>,
    _: NoParameters,
) -> Result<Json<PeerList>, ApiError> {
    Ok(Json(app.index.peers()))
}
