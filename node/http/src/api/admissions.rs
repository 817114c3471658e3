//! API endpoints for admitting applicants in bulk, and for the list of expected members.

use axum::Json;
use axum::body::Body;
use axum::http::{HeaderMap, StatusCode};
use dela_os::clock::now;
use dela_protocol::api::{Admissions, ExpectedMembers, NewAdmissions};

use crate::app::App;
use crate::error::ApiResult;
use crate::request::openapi::DryRunParameter;
use crate::request::{JsonBody, NoParameters, Parameters, blocking, sent};

/// Support the admission of many applicants
///
/// Votes for each applicant that another seat has proposed, and proposes the others. Either all
/// acts are signed or none, and repeating the request changes nothing.
#[utoipa::path(
    post,
    path = "/api/v1/federation/admissions",
    operation_id = "admissions",
    tag = "agencies",
    security(("token" = ["govern"])),
    params(DryRunParameter),
    request_body(content = NewAdmissions, description = "The applicants"),
    responses(
        (status = 200, body = Admissions, description = "The outcome of a dry run"),
        (status = 201, body = Admissions, description = "The motions and votes were signed"),
        (status = 409, description = "The agency has no seat, or the federation has no council"),
    )
)]
pub(crate) async fn admit(
    app: App,
    headers: HeaderMap,
    mut parameters: Parameters,
    stream: Body,
) -> ApiResult<(StatusCode, Json<Admissions>)> {
    let dry_run = parameters.flag("dry_run")?;
    let new: NewAdmissions = sent(parameters, &headers, stream).await?;
    let status = if dry_run { StatusCode::OK } else { StatusCode::CREATED };
    Ok((status, Json(app.council()?.admit(new, dry_run, now()).await?)))
}

/// List the expected members
///
/// The list belongs to this node's seat, and is not shared with other nodes.
#[utoipa::path(
    get,
    path = "/api/v1/federation/expected",
    operation_id = "expected_members",
    tag = "agencies",
    security(("token" = ["govern"])),
    responses((status = 200, body = ExpectedMembers, description = "The list"))
)]
pub(crate) async fn expected(app: App, _: NoParameters) -> ApiResult<Json<ExpectedMembers>> {
    let council = app.council()?;
    blocking(move || council.expected()).await.map(Json)
}

/// Replace the list of expected members
///
/// The node votes for an applicant that matches an entry and proves the domain over HTTPS, once for
/// each entry. It never does so for a current or former member, or for a refused applicant.
#[utoipa::path(
    put,
    path = "/api/v1/federation/expected",
    operation_id = "set_expected_members",
    tag = "agencies",
    security(("token" = ["govern"])),
    request_body(content = ExpectedMembers, description = "The complete list"),
    responses(
        (status = 200, body = ExpectedMembers, description = "The new list"),
        (status = 409, description = "The agency has no seat, or the federation has no council"),
    )
)]
pub(crate) async fn set_expected(
    app: App,
    JsonBody(list): JsonBody<ExpectedMembers>,
) -> ApiResult<Json<ExpectedMembers>> {
    Ok(Json(app.council()?.set_expected(list).await?))
}
