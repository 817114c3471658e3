//! The API endpoints for the node's health checks and problems.

use axum::Json;
use axum::http::HeaderMap;
use dela_core::reports::health::FullHealth;
use dela_protocol::api::MailReport;
use dela_protocol::api::{HealthReport, NodeProblemList};

use crate::app::App;
use crate::error::ApiResult;
use crate::request::NoParameters;
use crate::request::openapi::LanguageParameter;
use crate::request::{Parameters, blocking};

/// Run the node's health checks
///
/// Returns the state of each area that needs an operator's attention, with advice on fixing
/// problems. `dela doctor` prints this report.
#[utoipa::path(
    get,
    path = "/api/v1/health",
    operation_id = "health",
    tag = "node",
    security(("token" = ["read"])),
    params(LanguageParameter),
    responses((status = 200, body = HealthReport, description = "The health report"))
)]
pub(crate) async fn health(
    app: App,
    headers: HeaderMap,
    mut parameters: Parameters,
) -> ApiResult<Json<FullHealth>> {
    let language = parameters.language()?;
    parameters.finish()?;
    let role = app.access.authenticate(&headers)?.role;
    blocking(move || app.reporter().health_for(role, language)).await.map(Json)
}

/// List the node's problems
///
/// Returns everything that needs a person, such as broken links, failing sources, overdue datasets
/// and a useless backup. Each problem has a cause, a remedy and a start time.
#[utoipa::path(
    get,
    path = "/api/v1/problems",
    operation_id = "problems",
    tag = "node",
    security(("token" = ["read"])),
    params(LanguageParameter),
    responses((status = 200, body = NodeProblemList, description = "The problems"))
)]
pub(crate) async fn problems(
    app: App,
    mut parameters: Parameters,
) -> ApiResult<Json<NodeProblemList>> {
    let language = parameters.language()?;
    parameters.finish()?;
    let current = blocking(move || app.reporter().problems(language)).await?;
    Ok(Json(current.list.into()))
}

/// Accept that keys or files exist on one machine only
///
/// Ends the problems `backup-single-copy-keys` and `backup-single-copy-files` for good, if the node
/// has them now.
#[utoipa::path(
    post,
    path = "/api/v1/problems/accept-single-copy",
    operation_id = "accept_single_copy",
    tag = "node",
    security(("token" = ["govern"])),
    params(LanguageParameter),
    responses((status = 200, body = NodeProblemList, description = "The accepted problems"))
)]
pub(crate) async fn accept_single_copy(
    app: App,
    mut parameters: Parameters,
) -> ApiResult<Json<NodeProblemList>> {
    let language = parameters.language()?;
    parameters.finish()?;
    Ok(Json(blocking(move || app.reporter().accept_single_copy(language)).await?.into()))
}

/// Send a test e-mail to the configured recipients
#[utoipa::path(
    post,
    path = "/api/v1/mail/test",
    tag = "publishing",
    security(("token" = ["publish"])),
    responses((status = 200, body = MailReport, description = "The server accepted it"))
)]
pub(crate) async fn test_mail(app: App, _: NoParameters) -> ApiResult<Json<MailReport>> {
    Ok(Json(app.test_mail().await?))
}
