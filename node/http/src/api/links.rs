//! API endpoints for the link checker: the state of the agency's links, and turning it on or off.
//!
//! Reading also needs a token, because a broken link is first of all its publisher's concern.

use axum::Json;
use dela_core::links::closed::ClosedLink;
use dela_protocol::api::ListedFiles;
use dela_protocol::api::{Extended, LinkList, LinkSelection, LinkState, LinksChange};
use dela_protocol::id::EntityId;
use serde::Serialize;
use utoipa::ToSchema;

use crate::app::App;
use crate::error::ApiResult;
use crate::request::{JsonBody, NoParameters, Parameters, blocking};

/// The fields that were added to the list of links after its release.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct LinkAdvice {
    /// The listed links to version 1 of a PxWeb API that do not work.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    closed_pxweb_links: Vec<ClosedPxWebLink>,
    /// The progress of copying the files of the datasets that the agency lists, if there are any.
    #[serde(skip_serializing_if = "Option::is_none")]
    listed_files: Option<ListedFiles>,
}

/// A link to version 1 of a PxWeb API that does not work.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct ClosedPxWebLink {
    /// The version 1 URL.
    address: String,
    /// The dataset that the link belongs to.
    dataset: EntityId,
    /// The suggested URL in version 2, if one was found.
    #[serde(skip_serializing_if = "Option::is_none")]
    successor: Option<String>,
    /// Whether the table at `successor` has the identifier and the variables of the link's last
    /// edition. If not, it may be another table.
    is_verified: bool,
}

/// Lists all links or only the broken ones. `of_listed` selects those of listed datasets, or the
/// others. It reads the disk.
fn list(
    app: &App,
    only_gone: bool,
    of_listed: Option<bool>,
) -> ApiResult<Extended<LinkList, LinkAdvice>> {
    let links = app.links()?;
    let mut base = match of_listed {
        None => links.list(),
        Some(true) => links.listed_list(),
        Some(false) => links.own_list(),
    };

    // A listed file goes at its first failure, so its link counts as broken from then on.
    let is_broken = |state| {
        state == LinkState::Gone || (state == LinkState::Failing && of_listed == Some(true))
    };
    base.links.retain(|link| !only_gone || is_broken(link.state));

    let closed = links.closed().into_iter().filter(|link| !only_gone || link.is_gone);
    let closed = closed.map(|ClosedLink { address, dataset, successor, .. }| ClosedPxWebLink {
        address,
        dataset,
        is_verified: successor.as_ref().is_some_and(|successor| successor.is_verified),
        successor: successor.map(|successor| successor.address),
    });
    let listed_files = Some(app.index.listed_files()?).filter(|files| files.links > 0);
    Ok(Extended { base, more: LinkAdvice { closed_pxweb_links: closed.collect(), listed_files } })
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
    params(
        ("gone" = Option<bool>, Query, description = "Only broken links"),
        ("listed" = Option<bool>, Query, description = "If true, only the links of datasets that the agency lists for others. If false, \
                       only those of its own"),
    ),
    responses((status = 200, body = LinkList, description = "The links"))
)]
pub(crate) async fn links(
    app: App,
    mut parameters: Parameters,
) -> ApiResult<Json<Extended<LinkList, LinkAdvice>>> {
    let gone = parameters.flag("gone")?;
    let of_listed = parameters.parsed("listed", "true or false")?;
    parameters.finish()?;
    blocking(move || list(&app, gone, of_listed)).await.map(Json)
}

/// Turn link checking on or off
///
/// While it is on, the node fetches the URLs of this agency's distributions once a day, and shares
/// the files and tables that it finds as editions. Turning it off moves them to the trash.
#[utoipa::path(
    put,
    path = "/api/v1/links",
    operation_id = "turn",
    tag = "publishing",
    security(("token" = ["publish"])),
    request_body(content = LinksChange, description = "Whether link checking is on"),
    responses((status = 200, body = LinkList, description = "The links"))
)]
pub(crate) async fn set_link_checking(
    app: App,
    JsonBody(change): JsonBody<LinksChange>,
) -> ApiResult<Json<Extended<LinkList, LinkAdvice>>> {
    app.set_link_checking(change.is_on).await?;
    blocking(move || list(&app, false, None)).await.map(Json)
}

/// Fetch links now
///
/// A changed file is shared even if the last edition is less than a day old. The response does not
/// wait for that: a link's `asked_at` changes when it has been fetched.
#[utoipa::path(
    post,
    path = "/api/v1/links/fetch",
    tag = "publishing",
    security(("token" = ["publish"])),
    request_body = LinkSelection,
    responses((status = 200, body = LinkList, description = "The selected links"))
)]
pub(crate) async fn fetch_links(
    app: App,
    _: NoParameters,
    JsonBody(selection): JsonBody<LinkSelection>,
) -> ApiResult<Json<LinkList>> {
    Ok(Json(app.fetch_links(selection.link.as_deref()).await?))
}
