//! The API endpoint that exports the agency's catalogue for national portals.

use axum::response::Response;
use dela_core::federation::own_details::OwnDetails;
use dela_core::site::national;

use crate::app::App;
use crate::error::ApiResult;
use crate::limits::RequestContext;
use crate::public_url::PublicAddress;
use crate::rdf::{chosen, media_type, version_in};
use crate::request::openapi::ProfileParameter;
use crate::request::{Parameters, blocking_large};
use crate::response::conditional::ConditionalRequest;
use crate::response::openapi::{NotModified, RdfCatalogue};

/// Export an agency's catalogue for national portals
///
/// The catalogue follows the harvesting rules of dataportal.se: one main catalogue lists
/// everything, distributions, publishers and contacts have IRIs, and there are no catalogue
/// records. The default format is RDF/XML. Select another with `Accept` or `format`. Without
/// `agency`, it is that of this node's agency. Download URLs lead to this node.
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
        ("agency" = Option<String>, Query, description = "Export this member instead: its id, name or organisation number"),
    ),
    responses(RdfCatalogue, NotModified)
)]
pub(crate) async fn own_catalogue(
    app: App,
    base_url: PublicAddress,
    request: ConditionalRequest,
    mut parameters: Parameters,
) -> ApiResult<Response> {
    let agency_name = parameters.one("agency")?;
    let (format, profile) = chosen(&mut parameters, &request.headers)?;
    let context = RequestContext::here();
    blocking_large(move || {
        let agency = match agency_name {
            Some(name) => app.index.agency_named(&name)?,
            None => app.index.own(),
        };
        let details = app.own_details.as_ref().map_or_default(OwnDetails::current);
        let export = national::export(&app.index, agency, &details, base_url.of(""))?;

        let version = version_in(&app, &agency, "portal", (format, profile))?
            .with(format!("{export:?}"))
            .with(national::version(&app.index, &agency)?);
        let shared_cache = (&app.response_cache, context.as_ref());
        version.answer_shared(&request, media_type(format), shared_cache, || {
            let (mut descriptions, files) = national::entries(&app.index, &agency)?;
            Ok(export.catalogue(&mut descriptions, &files).in_profile(profile).write(format))
        })
    })
    .await
}
