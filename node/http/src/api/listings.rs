//! API endpoints for listed organisations, and for attaching their datasets to specifications.

use axum::Json;
use dela_protocol::api::{
    AttachmentReport, CandidateList, MemberConfirmation, NewAttachment, OrganisationAlias,
    OrganisationExclusion, OrganisationList, OrganisationReport, Takeover, TakeoverReport,
};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::request::openapi::DatasetPath;
use crate::request::{JsonBody, NoParameters, Parameters, Segment, blocking, run_to_completion};

pub(crate) fn routes() -> OpenApiRouter<App> {
    OpenApiRouter::new()
        .routes(routes!(list))
        .routes(routes!(set_alias))
        .routes(routes!(confirm))
        .routes(routes!(exclude))
        .routes(routes!(take_over))
        .routes(routes!(candidates))
        .routes(routes!(attach))
        .routes(routes!(detach))
}

/// List the listed organisations
///
/// Returns the organisations whose datasets members list, with the member that each has become.
#[utoipa::path(
    get,
    path = "/api/v1/organisations",
    operation_id = "list_organisations",
    tag = "agencies",
    responses((status = 200, body = OrganisationList, description = "The organisations"))
)]
async fn list(app: App, _: NoParameters) -> ApiResult<Json<OrganisationList>> {
    blocking(move || app.index.organisations()).await.map(Json)
}

/// State that two names are one organisation
///
/// The statement is signed, and applies to the entries that this agency has signed.
#[utoipa::path(
    post,
    path = "/api/v1/organisations/aliases",
    operation_id = "set_organisation_alias",
    tag = "publishing",
    security(("token" = ["publish"])),
    request_body = OrganisationAlias,
    responses((status = 200, body = OrganisationAlias, description = "The statement"))
)]
async fn set_alias(
    app: App,
    _: NoParameters,
    JsonBody(alias): JsonBody<OrganisationAlias>,
) -> ApiResult<Json<OrganisationAlias>> {
    let stated = alias.clone();
    run_to_completion(async move { app.publisher.set_alias(alias).await }).await?;
    Ok(Json(stated))
}

/// Confirm or deny that a member is a listed organisation
///
/// After a confirmation, the listings of the datasets that the member publishes are withdrawn, and
/// their URLs lead to the member's entries. They return if the member leaves.
#[utoipa::path(
    post,
    path = "/api/v1/organisations/confirmations",
    operation_id = "confirm_member",
    tag = "publishing",
    security(("token" = ["publish"])),
    request_body = MemberConfirmation,
    responses((status = 200, body = OrganisationReport, description = "What was withdrawn"))
)]
async fn confirm(
    app: App,
    _: NoParameters,
    JsonBody(answer): JsonBody<MemberConfirmation>,
) -> ApiResult<Json<OrganisationReport>> {
    run_to_completion(async move { app.publisher.confirm_member(answer).await }).await.map(Json)
}

/// Stop listing an organisation or a dataset
///
/// Withdraws its listed entries and their files, and adds it to `excluded_publishers` of their
/// sources.
#[utoipa::path(
    post,
    path = "/api/v1/organisations/exclusions",
    operation_id = "exclude_organisation",
    tag = "publishing",
    security(("token" = ["publish"])),
    request_body = OrganisationExclusion,
    responses((status = 200, body = OrganisationReport, description = "What was withdrawn"))
)]
async fn exclude(
    app: App,
    _: NoParameters,
    JsonBody(request): JsonBody<OrganisationExclusion>,
) -> ApiResult<Json<OrganisationReport>> {
    let scheduler = app.scheduler()?.clone();
    let exclude = async move { scheduler.exclude::<ApiError>(&request.organisation).await };
    run_to_completion(exclude).await.map(Json)
}

/// Take over the agency's listed datasets
///
/// Harvests the agency's part of a catalogue, turns on link checking, and gives the datasets the
/// specifications and the mappings of their listings. The listings give way once their lister has
/// confirmed the agency.
#[utoipa::path(
    post,
    path = "/api/v1/organisations/takeovers",
    operation_id = "take_over_listings",
    tag = "publishing",
    security(("token" = ["publish"])),
    request_body = Takeover,
    responses((status = 200, body = TakeoverReport, description = "What was taken over"))
)]
async fn take_over(
    app: App,
    _: NoParameters,
    JsonBody(request): JsonBody<Takeover>,
) -> ApiResult<Json<TakeoverReport>> {
    run_to_completion(Box::pin(async move { app.take_over(request.address).await })).await.map(Json)
}

/// List the candidates for attachment
///
/// Returns up to 200 datasets that the agency lists, that follow no specification, and whose
/// columns resemble one.
#[utoipa::path(
    get,
    path = "/api/v1/attachment-candidates",
    operation_id = "list_attachment_candidates",
    tag = "publishing",
    security(("token" = ["read"])),
    responses((status = 200, body = CandidateList, description = "The candidates"))
)]
async fn candidates(app: App, _: NoParameters) -> ApiResult<Json<CandidateList>> {
    blocking(move || app.publisher.attachment_candidates()).await.map(Json)
}

/// Attach a listed or harvested dataset to a specification
///
/// Its rows become part of the combined table. The choice outlasts later harvests, and readers see
/// that the lister made it.
#[utoipa::path(
    post,
    path = "/api/v1/attachments",
    operation_id = "attach_dataset",
    tag = "publishing",
    security(("token" = ["publish"])),
    request_body = NewAttachment,
    responses((status = 200, body = AttachmentReport, description = "How well its files fit"))
)]
async fn attach(
    app: App,
    _: NoParameters,
    JsonBody(new): JsonBody<NewAttachment>,
) -> ApiResult<Json<AttachmentReport>> {
    let specification = app.specification(&new.specification).await?;
    let attach = async move { app.publisher.attach(new, specification).await };
    run_to_completion(Box::pin(attach)).await.map(Json)
}

/// Detach a dataset from a specification
#[utoipa::path(
    delete,
    path = "/api/v1/attachments/{id}",
    operation_id = "detach_dataset",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        DatasetPath,
        ("specification" = String, Query, description = "The specification's id or IRI"),
    ),
    responses((status = 200, body = AttachmentReport, description = "Its other attachments"))
)]
async fn detach(
    app: App,
    Segment(id): Segment,
    mut parameters: Parameters,
) -> ApiResult<Json<AttachmentReport>> {
    let name = parameters.one("specification")?.ok_or_else(|| {
        ApiError::bad_request("the specification is missing", "give it as specification=ID")
    })?;
    parameters.finish()?;
    let specification = app.specification(&name).await?;
    run_to_completion(async move { app.publisher.detach(id, specification).await }).await.map(Json)
}
