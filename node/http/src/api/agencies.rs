//! API endpoints for agencies and their catalogues.

use axum::Json;
use axum::response::Response;
use dela_protocol::api::{AgencyList, AgencySort, AgencyState, AgencySummary};

use crate::app::App;
use crate::error::ApiResult;
use crate::rdf;
use crate::request::lists::agency_request;
use crate::request::openapi::ProfileParameter;
use crate::request::{NoParameters, Parameters, Segment, blocking};
use crate::response::conditional::ConditionalRequest;
use crate::response::openapi::{NotModified, RdfCatalogue};

/// The maximum number of agencies on a page. All agencies of a country fit.
pub(crate) const LIMIT_MAX: usize = 1_000;

/// The default number of agencies on a page.
const LIMIT: usize = 100;

/// List the agencies in the index
#[utoipa::path(
    get,
    path = "/api/v1/agencies",
    operation_id = "agencies",
    tag = "agencies",
    params(
        ("state" = Option<Vec<AgencyState>>, Query,
            description = "Only agencies in this state (repeatable)"),
        ("sort" = Option<AgencySort>, Query, description = "The sort order (default: by name)"),
        ("limit" = Option<u64>, Query, minimum = 1, maximum = 1000,
            description = "The maximum number of agencies to return (default: 100)"),
        ("after" = Option<String>, Query, description = "The `next` value of the previous page"),
    ),
    responses((status = 200, body = AgencyList, description = "A page of agencies"))
)]
pub(crate) async fn agencies(app: App, mut parameters: Parameters) -> ApiResult<Json<AgencyList>> {
    let limit = parameters.limit(LIMIT, LIMIT_MAX)?;
    let request = agency_request(&mut parameters, limit)?;
    parameters.finish()?;
    blocking(move || app.index.agencies(&request)).await.map(Json)
}

/// Get an agency and the state of its catalogue
#[utoipa::path(
    get,
    path = "/api/v1/agencies/{id}",
    operation_id = "agency",
    tag = "agencies",
    params(("id" = String, Path, description = "The agency's id, or its first 8 or more digits")),
    responses((status = 200, body = AgencySummary, description = "The agency"))
)]
pub(crate) async fn agency(
    app: App,
    Segment(id): Segment,
    _: NoParameters,
) -> ApiResult<Json<AgencySummary>> {
    blocking(move || app.index.agency(&app.index.agency_named(&id)?)).await.map(Json)
}

/// Export an agency's catalogue as RDF
///
/// Each description is returned as it was published, with all its properties.
#[utoipa::path(
    get,
    path = "/api/v1/agencies/{id}/catalogue",
    operation_id = "catalogue",
    tag = "agencies",
    params(
        ("id" = String, Path, description = "The agency's id, or its first 8 or more digits"),
        ("format" = Option<String>, Query,
            description = "The RDF format: rdf-xml (the default), turtle, json-ld, n-triples, \
            n-quads or trig. The `Accept` header can also select it"),
        ProfileParameter,
    ),
    responses(RdfCatalogue, NotModified)
)]
pub(crate) async fn catalogue(
    app: App,
    Segment(id): Segment,
    request: ConditionalRequest,
    mut parameters: Parameters,
) -> ApiResult<Response> {
    let format_and_profile = rdf::chosen(&mut parameters, &request.headers)?;
    let index = app.index.clone();
    let agency = blocking(move || index.agency_named(&id)).await?;
    rdf::catalogue(app, agency, request, format_and_profile).await
}
