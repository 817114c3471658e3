//! The links of the agency's datasets: what was found at them, and whether they are read.
//!
//! Reading needs the token too: what does not answer is its publisher's business first.

use axum::Json;
use axum::body::Body;
use axum::extract::State;
use axum::http::HeaderMap;
use dela_protocol::api::{LinkList, LinkState, LinksChange};

use super::App;
use super::error::{Kind, Problems, Refusal};
use super::parameters::{Parameters, blocking, sent};
use crate::clock::now;
use crate::links::Links;
use crate::publish::ImportOutcome;

impl App {
    /// Returns what is known of the links.
    pub(super) fn links(&self) -> Result<&Links, Refusal> {
        self.links.as_ref().ok_or_else(|| {
            let hint = "share the files themselves: POST /api/v1/datasets/{id}/files";
            Refusal::new(Kind::Unavailable, "this node reads no links", hint)
        })
    }

    /// Leaves out of a report what the node does already, or cannot do.
    pub(super) fn without_read_links(&self, mut report: ImportOutcome) -> ImportOutcome {
        let is_possible = self.links.as_ref().is_some_and(|links| !links.is_on());
        if !is_possible {
            report.base.unread_links = 0;
        }
        report
    }
}

/// List the links
///
/// The addresses of the agency's distributions with what the node found there, once it reads
/// them. Those come first of which something is to be told: `state` is `gone` for what has not
/// answered in three tries or more, over two days or more.
#[utoipa::path(
    get,
    path = "/api/v1/links",
    tag = "publishing",
    security(("token" = ["read"])),
    params(("gone" = Option<bool>, Query, description = "Only those that are gone")),
    responses((status = 200, body = LinkList), Problems)
)]
pub(super) async fn links(
    State(app): State<App>,
    mut parameters: Parameters,
) -> Result<Json<LinkList>, Refusal> {
    let gone = parameters.flag("gone")?;
    parameters.finish()?;
    let mut list = app.links()?.list();
    list.links.retain(|link| !gone || link.state == LinkState::Gone);
    Ok(Json(list))
}

/// Have the links read, or not
///
/// Once it is on, the node asks what the distributions of the agency's datasets point to, once
/// a day, and shares the files and tables that it finds as editions. Turned off, it takes these
/// back.
#[utoipa::path(
    put,
    path = "/api/v1/links",
    tag = "publishing",
    security(("token" = ["publish"])),
    request_body(content = LinksChange, description = "Whether they are to be read"),
    responses((status = 200, body = LinkList), Problems)
)]
pub(super) async fn turn(
    State(app): State<App>,
    headers: HeaderMap,
    parameters: Parameters,
    stream: Body,
) -> Result<Json<LinkList>, Refusal> {
    let change: LinksChange = sent(parameters, &headers, stream).await?;
    let links = app.links()?.clone();
    blocking(move || {
        links.turn(change.is_on, now()).map_err(|error| Refusal::internal(&error))?;
        Ok::<_, Refusal>(links.list())
    })
    .await
    .map(Json)
}
