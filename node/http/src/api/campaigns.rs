//! API endpoints for campaigns.

use axum::Json;
use dela_core::publish::RunningCampaign;
use dela_protocol::api::{CampaignList, CampaignProgress, CampaignSummary, NewCampaign};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::app::App;
use crate::error::{ApiError, ApiResult, Kind};
use crate::request::openapi::LanguageParameter;
use crate::request::{
    JsonBody, NoParameters, Parameters, Segment, blocking, run_to_completion, shown,
};

pub(crate) fn routes() -> OpenApiRouter<App> {
    OpenApiRouter::new().routes(routes!(list, announce)).routes(routes!(progress, withdraw))
}

impl App {
    /// Returns the campaign with this id or prefix.
    pub async fn campaign(&self, name: &str) -> ApiResult<CampaignSummary> {
        let index = self.index.clone();
        let wanted = name.to_owned();
        blocking(move || index.campaign(&wanted)).await?.ok_or_else(|| {
            ApiError::new(
                Kind::NotFound,
                format!("there is no campaign {}", shown(name)),
                "it may have been withdrawn; /specifications and `dela campaign` list the others",
            )
        })
    }
}

/// List campaigns
#[utoipa::path(
    get,
    path = "/api/v1/campaigns",
    operation_id = "list_campaigns",
    tag = "insight",
    responses((status = 200, body = CampaignList, description = "The campaigns"))
)]
async fn list(app: App, _: NoParameters) -> ApiResult<Json<CampaignList>> {
    let mut list = CampaignList::default();
    list.campaigns = blocking(move || app.index.campaigns()).await?;
    Ok(Json(list))
}

/// Get a campaign's progress
#[utoipa::path(
    get,
    path = "/api/v1/campaigns/{id}",
    operation_id = "get_campaign",
    tag = "insight",
    params(("id" = String, Path, description = "Its id, or the first 8 or more digits")),
    responses((status = 200, body = CampaignProgress, description = "Who has joined, and who not"))
)]
async fn progress(
    app: App,
    Segment(id): Segment,
    _: NoParameters,
) -> ApiResult<Json<CampaignProgress>> {
    let campaign = app.campaign(&id).await?;
    Ok(Json((*blocking(move || app.index.campaign_progress(campaign)).await?).clone()))
}

/// Announce a campaign
///
/// Replaces the agency's earlier campaign for the same specification, and keeps its id.
#[utoipa::path(
    post,
    path = "/api/v1/campaigns",
    operation_id = "announce_campaign",
    tag = "insight",
    security(("token" = ["publish"])),
    params(LanguageParameter),
    request_body = NewCampaign,
    responses((status = 200, body = CampaignSummary, description = "The campaign"))
)]
async fn announce(
    app: App,
    mut parameters: Parameters,
    JsonBody(new): JsonBody<NewCampaign>,
) -> ApiResult<Json<CampaignSummary>> {
    let language = parameters.language()?;
    parameters.finish()?;
    let id = app.specification(&new.specification).await?.id;
    run_to_completion(async move {
        app.publisher.announce_campaign(id, new, RunningCampaign::Replace, language).await
    })
    .await
    .map(Json)
}

/// Withdraw a campaign
#[utoipa::path(
    delete,
    path = "/api/v1/campaigns/{id}",
    operation_id = "withdraw_campaign",
    tag = "insight",
    security(("token" = ["publish"])),
    params(("id" = String, Path, description = "Its id, or the first 8 or more digits")),
    responses((status = 200, body = CampaignSummary, description = "The withdrawn campaign"))
)]
async fn withdraw(
    app: App,
    Segment(id): Segment,
    _: NoParameters,
) -> ApiResult<Json<CampaignSummary>> {
    let campaign = app.campaign(&id).await?;
    let selected_campaign = Some(campaign.clone());
    run_to_completion(async move { app.publisher.withdraw_campaigns(selected_campaign).await })
        .await?;
    Ok(Json(campaign))
}
