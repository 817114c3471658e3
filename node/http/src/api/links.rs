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

impl From<ClosedLink> for ClosedPxWebLink {
    fn from(ClosedLink { address, dataset, successor, .. }: ClosedLink) -> Self {
        Self {
            address,
            dataset,
            is_verified: successor.as_ref().is_some_and(|successor| successor.is_verified),
            successor: successor.map(|successor| successor.address),
        }
    }
}

/// Selects links. The default is all of them.
#[derive(Debug, Clone, Copy, Default)]
struct LinkFilter {
    only_broken: bool,
    /// Whether to select the links of listed datasets, or the others.
    of_listed: Option<bool>,
}

impl LinkFilter {
    fn accepts(self, state: LinkState) -> bool {
        // A listed file goes at its first failure, so its link counts as broken from then on.
        let is_broken = state == LinkState::Gone
            || (state == LinkState::Failing && self.of_listed == Some(true));
        is_broken || !self.only_broken
    }
}

/// Lists the selected links. It reads the disk.
fn list_links(app: &App, filter: LinkFilter) -> ApiResult<Extended<LinkList, LinkAdvice>> {
    let links = app.links()?;
    let mut list = match filter.of_listed {
        None => links.list(),
        Some(true) => links.listed_list(),
        Some(false) => links.own_list(),
    };
    list.links.retain(|link| filter.accepts(link.state));

    let closed = links.closed().into_iter().filter(|link| link.is_gone || !filter.only_broken);
    let listed_files = app.index.listed_files()?;
    let advice = LinkAdvice {
        closed_pxweb_links: closed.map(ClosedPxWebLink::from).collect(),
        listed_files: (listed_files.links > 0).then_some(listed_files),
    };
    Ok(Extended { base: list, more: advice })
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
    let only_broken = parameters.flag("gone")?;
    let of_listed = parameters.parsed("listed", "true or false")?;
    parameters.finish()?;
    blocking(move || list_links(&app, LinkFilter { only_broken, of_listed })).await.map(Json)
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
    blocking(move || list_links(&app, LinkFilter::default())).await.map(Json)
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
