//! API endpoints for notices to all members.

use axum::Json;
use dela_protocol::api::{NewNotice, NoticeList, NoticeSummary};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::app::App;
use crate::error::{ApiError, ApiResult, Kind};
use crate::request::openapi::LanguageParameter;
use crate::request::{
    JsonBody, NoParameters, Parameters, Segment, blocking, run_to_completion, shown,
};

pub(crate) fn routes() -> OpenApiRouter<App> {
    OpenApiRouter::new().routes(routes!(list, post)).routes(routes!(withdraw))
}

impl App {
    /// Withdraws the agency's notice with this id or prefix.
    #[doc(hidden)]
    pub async fn withdraw_notice(&self, name: &str) -> ApiResult<NoticeSummary> {
        let publisher = self.publisher.clone();
        let wanted = name.to_owned();
        let withdrawn = run_to_completion(async move { publisher.withdraw_notice(&wanted).await });
        withdrawn.await?.ok_or_else(|| {
            ApiError::new(
                Kind::NotFound,
                format!("this agency has no notice {}", shown(name)),
                "`dela notice` lists the notices, and `dela hide` hides another agency's on this node",
            )
        })
    }
}

/// List the notices whose day has not passed
#[utoipa::path(
    get,
    path = "/api/v1/notices",
    operation_id = "list_notices",
    tag = "insight",
    responses((status = 200, body = NoticeList, description = "The notices"))
)]
async fn list(app: App, _: NoParameters) -> ApiResult<Json<NoticeList>> {
    let mut list = NoticeList::default();
    list.notices = blocking(move || app.index.notices()).await?;
    Ok(Json(list))
}

/// Post a notice on every member's to-do list
///
/// Replaces the agency's earlier notice with the same title, and keeps its id.
#[utoipa::path(
    post,
    path = "/api/v1/notices",
    operation_id = "post_notice",
    tag = "insight",
    security(("token" = ["publish"])),
    params(LanguageParameter),
    request_body = NewNotice,
    responses((status = 200, body = NoticeSummary, description = "The notice"))
)]
async fn post(
    app: App,
    mut parameters: Parameters,
    JsonBody(new): JsonBody<NewNotice>,
) -> ApiResult<Json<NoticeSummary>> {
    let language = parameters.language()?;
    parameters.finish()?;
    run_to_completion(async move { app.publisher.post_notice(new, language).await }).await.map(Json)
}

/// Withdraw a notice
#[utoipa::path(
    delete,
    path = "/api/v1/notices/{id}",
    operation_id = "withdraw_notice",
    tag = "insight",
    security(("token" = ["publish"])),
    params(("id" = String, Path, description = "Its title, its id, or the first 8 or more digits of that")),
    responses((status = 200, body = NoticeSummary, description = "The withdrawn notice"))
)]
async fn withdraw(
    app: App,
    Segment(id): Segment,
    _: NoParameters,
) -> ApiResult<Json<NoticeSummary>> {
    app.withdraw_notice(&id).await.map(Json)
}
