//! API endpoints for the link checker: the state of the agency's links, and turning it on or off.
//!
//! Reading also needs a token, because a broken link is first of all its publisher's concern.

use axum::Json;
use axum::body::Body;
use axum::extract::State;
use axum::http::HeaderMap;
use dela_core::links::Links;
use dela_core::publish::ImportOutcome;
use dela_os::clock::now;
use dela_protocol::api::{LinkList, LinkState, LinksChange};

use crate::app::App;
use crate::error::{ApiError, Kind, Problems};
use crate::request::{Parameters, blocking, sent};

impl App {
    /// Returns what is known of the links.
    pub(crate) fn links(&self) -> Result<&Links, ApiError> {
        self.links.as_ref().ok_or_else(|| {
            let hint = "upload the files instead: POST /api/v1/datasets/{id}/files";
            ApiError::new(Kind::Unavailable, "this node has no link checker", hint)
        })
    }

    /// Leaves out of a report what the node does already, or cannot do.
    pub(crate) fn without_read_links(&self, mut report: ImportOutcome) -> ImportOutcome {
        let is_possible = self.links.as_ref().is_some_and(|links| !links.is_on());
        if !is_possible {
            report.base.unread_links = 0;
        }
        report
    }
}

/// List the agency's links
///
/// Returns the URLs of this agency's distributions, with the result of each check if link checking
/// is on. Links that need attention come first. `state` is `gone` for a broken link, which is one
/// that has failed at least three times over at least two days.
#[utoipa::path(
    get,
    path = "/api/v1/links",
    operation_id = "links",
    tag = "publishing",
    security(("token" = ["read"])),
    params(("gone" = Option<bool>, Query, description = "Only broken links")),
    responses((status = 200, body = LinkList, description = "The links"), Problems)
)]
pub(crate) async fn links(
    State(app): State<App>,
    mut parameters: Parameters,
) -> Result<Json<LinkList>, ApiError> {
    let gone = parameters.flag("gone")?;
    parameters.finish()?;
    let mut list = app.links()?.list();
    list.links.retain(|link| !gone || link.state == LinkState::Gone);
    Ok(Json(list))
}

/// Turn link checking on or off
///
/// While it is on, the node fetches the URLs of this agency's distributions once a day, and shares
/// the files and tables that it finds as editions. Turning it off removes those editions.
#[utoipa::path(
    put,
    path = "/api/v1/links",
    operation_id = "turn",
    tag = "publishing",
    security(("token" = ["publish"])),
    request_body(content = LinksChange, description = "Whether link checking is on"),
    responses((status = 200, body = LinkList, description = "The links"), Problems)
)]
pub(crate) async fn set_link_checking(
    State(app): State<App>,
    headers: HeaderMap,
    parameters: Parameters,
    stream: Body,
) -> Result<Json<LinkList>, ApiError> {
    let change: LinksChange = sent(parameters, &headers, stream).await?;
    let links = app.links()?.clone();
    blocking(move || {
        links.turn(change.is_on, now()).map_err(|error| ApiError::internal(&error))?;
        Ok::<_, ApiError>(links.list())
    })
    .await
    .map(Json)
}
