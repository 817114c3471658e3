//! API endpoints for moderation: hiding individual entries on this node, with a reason.

use axum::Json;
use dela_core::query::DatasetName;
use dela_os::clock::now;
use dela_protocol::api::{HiddenEntry, HiddenList, NewHidden};

use crate::app::App;
use crate::error::ApiResult;
use crate::request::{JsonBody, NoParameters, Segment, blocking};

/// List the entries hidden on this node
#[utoipa::path(
    get,
    path = "/api/v1/hidden",
    operation_id = "list_hidden",
    tag = "datasets",
    responses(
        (status = 200, body = HiddenList, description = "The hidden entries, each with its reason"),
    )
)]
pub(crate) async fn list(app: App, _: NoParameters) -> ApiResult<Json<HiddenList>> {
    Ok(Json(app.index.hidden().list()))
}

/// Hide an entry on this node
///
/// The entry is left out of this node's searches, pages, feeds and exports, and a request for it
/// returns the reason. The node still stores and replicates it, and other nodes are not affected.
#[utoipa::path(
    put,
    path = "/api/v1/hidden/{id}",
    operation_id = "hide",
    tag = "datasets",
    security(("token" = ["govern"])),
    params(
        ("id" = String, Path,
            description = "The entry's id, the first 8 or more digits of its id, or its IRI"),
    ),
    request_body(content = NewHidden, description = "The reason for hiding the entry"),
    responses((status = 200, body = HiddenEntry, description = "The hidden entry"))
)]
pub(crate) async fn hide(
    app: App,
    Segment(id): Segment,
    JsonBody(new): JsonBody<NewHidden>,
) -> ApiResult<Json<HiddenEntry>> {
    let name = id.parse::<DatasetName>()?;
    let council = app.council()?;
    let finder = council.clone();
    let find = move || finder.to_hide(&name, &new.reason, now());
    let entry = blocking(find).await?;
    Ok(Json(council.hide(entry).await?))
}

/// Unhide an entry on this node
#[utoipa::path(
    delete,
    path = "/api/v1/hidden/{id}",
    operation_id = "show",
    tag = "datasets",
    security(("token" = ["govern"])),
    params(
        ("id" = String, Path,
            description = "The entry's id, the first 8 or more digits of its id, or its IRI"),
    ),
    responses(
        (status = 200, body = HiddenEntry, description = "The entry and the reason it was hidden"),
    )
)]
pub(crate) async fn unhide(
    app: App,
    Segment(id): Segment,
    _: NoParameters,
) -> ApiResult<Json<HiddenEntry>> {
    Ok(Json(app.council()?.show_again(&id.parse::<DatasetName>()?).await?))
}
