//! The API endpoint that exports the agency's catalogue for national portals.

use axum::response::Response;
use dela_catalogue::export::portal;
use dela_protocol::agency::profile_iri;

use crate::app::App;
use crate::error::ApiResult;
use crate::limits::RequestContext;
use crate::public_url::PublicAddress;
use crate::rdf::distributions::descriptions;
use crate::rdf::{chosen, media_type, version_in};
use crate::request::openapi::ProfileParameter;
use crate::request::{Parameters, blocking_large};
use crate::response::conditional::ConditionalRequest;
use crate::response::openapi::{NotModified, RdfCatalogue};

/// Export this agency's catalogue for national portals
///
/// The catalogue follows the harvesting rules of dataportal.se: one main catalogue lists
/// everything, distributions, publishers and contacts have IRIs, and there are no catalogue
/// records. The default format is RDF/XML. Select another with `Accept` or `format`.
#[utoipa::path(
    get,
    path = "/datasets/dcat",
    operation_id = "own_catalogue",
    tag = "rdf",
    params(
        ("format" = Option<String>, Query,
            description = "The RDF format: rdf-xml (the default), turtle, json-ld, n-triples, \
            n-quads or trig"),
        ProfileParameter,
    ),
    responses(RdfCatalogue, NotModified)
)]
pub(crate) async fn own_catalogue(
    app: App,
    here: PublicAddress,
    request: ConditionalRequest,
    mut parameters: Parameters,
) -> ApiResult<Response> {
    let (format, profile) = chosen(&mut parameters, &request.headers)?;
    let context = RequestContext::here();
    blocking_large(move || {
        let own = app.index.own();
        let address = here.of("/datasets/dcat");
        let version = version_in(&app, &own, "portal", (format, profile))?.with(&address);
        let shared = (&app.response_cache, context.as_ref());
        version.answer_shared(&request, media_type(format), shared, || {
            let own_profile = app.index.profile(&own)?;
            let agency = portal::Agency {
                id: own,
                iri: profile_iri(&own),
                name: own_profile.names,
                kind: own_profile.agent_type,
                address,
            };
            let descriptions = descriptions(&app.index, &here, &own)?;
            Ok(portal::catalogue(&descriptions, &agency).in_profile(profile).write(format))
        })
    })
    .await
}
