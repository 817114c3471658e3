//! `/data.json`: this agency's datasets as DCAT-US, for portals that do not harvest RDF.

use axum::response::Response;
use dela_catalogue::export;

use crate::app::App;
use crate::error::ApiResult;
use crate::limits::RequestContext;
use crate::public_url::PublicAddress;
use crate::rdf::{distributions, version_of};
use crate::request::{NoParameters, blocking_large};
use crate::response::conditional::ConditionalRequest;
use crate::response::openapi::NotModified;

/// Export this agency's datasets as DCAT-US 1.1
///
/// This is the format of data.gov and similar portals. If DCAT has several values where DCAT-US
/// allows one, the first is used. The complete catalogue is at `/datasets/dcat`.
#[utoipa::path(
    get,
    path = "/data.json",
    operation_id = "data_json",
    tag = "rdf",
    responses(
        (status = 200, body = Object,
            description = "The catalogue, in the Project Open Data schema"),
        NotModified,
    )
)]
pub(crate) async fn data_json(
    app: App,
    here: PublicAddress,
    request: ConditionalRequest,
    _: NoParameters,
) -> ApiResult<Response> {
    let context = RequestContext::here();
    blocking_large(move || {
        let own = app.index.own();
        let address = here.of("/data.json");
        let name = app.index.profile(&own)?.name;
        let version = version_of(&app, &own, "data.json")?.with(&address).with(&name);
        let shared = (&app.response_cache, context.as_ref());
        version.answer_shared(&request, "application/json", shared, || {
            Ok(export::data_json(
                &distributions::descriptions(&app.index, &here, &own)?,
                &name,
                &address,
            ))
        })
    })
    .await
}
