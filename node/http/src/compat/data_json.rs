//! `/data.json`: this agency's datasets as DCAT-US, for portals that do not harvest RDF.

use axum::response::Response;
use dela_catalogue::export;

use crate::app::App;
use crate::error::ApiResult;
use crate::limits::RequestContext;
use crate::public_url::PublicAddress;
use crate::rdf::{distributions, version_of};
use crate::request::{Parameters, blocking_large};
use crate::response::conditional::ConditionalRequest;
use crate::response::openapi::NotModified;

/// Export an agency's datasets as DCAT-US 1.1
///
/// This is the format of data.gov and similar portals. If DCAT has several values where DCAT-US
/// allows one, the first is used. The complete catalogue is at `/datasets/dcat`.
#[utoipa::path(
    get,
    path = "/data.json",
    operation_id = "data_json",
    tag = "rdf",
    params(
        ("agency" = Option<String>, Query, description = "Export this member instead: its id, name or organisation number"),
    ),
    responses(
        (status = 200, body = Object,
            description = "The catalogue, in the Project Open Data schema"),
        NotModified,
    )
)]
pub(crate) async fn data_json(
    app: App,
    base_url: PublicAddress,
    request: ConditionalRequest,
    mut parameters: Parameters,
) -> ApiResult<Response> {
    let agency_name = parameters.one("agency")?;
    parameters.finish()?;

    let context = RequestContext::here();
    blocking_large(move || {
        let agency = match agency_name {
            Some(name) => app.index.agency_named(&name)?,
            None => app.index.own(),
        };
        let query =
            if agency == app.index.own() { String::new() } else { format!("?agency={agency}") };
        let address = base_url.of(&format!("/data.json{query}"));

        let name = app.index.profile(&agency)?.name;
        let version = version_of(&app, &agency, "data.json")?
            .with(&address)
            .with(&name)
            .with(dela_core::site::national::version(&app.index, &agency)?);
        let shared_cache = (&app.response_cache, context.as_ref());
        version.answer_shared(&request, "application/json", shared_cache, || {
            let descriptions = distributions::descriptions(&app.index, &base_url, &agency)?;
            Ok(export::data_json(&descriptions, &name, &address))
        })
    })
    .await
}
