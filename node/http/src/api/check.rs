//! The API endpoint that validates a catalogue file before it is published.

use axum::Json;
use axum::body::Body;
use axum::http::HeaderMap;
use dela_catalogue::check::CheckOptions;
use dela_catalogue::reading::Place;
use dela_protocol::api::{CheckReport, Role};
use dela_protocol::limits::FILE_BYTES_MAX;

use super::imports::format_and_base;
use crate::app::App;
use crate::error::ApiResult;
use crate::limits::{IMPORT_TIMEOUT, acquire_permit};
use crate::rdf;
use crate::request::openapi::LanguageParameter;
use crate::request::{Parameters, body, with_timeout};

/// Validate a catalogue file
///
/// Parses the file as an import would, and lists its violations of DCAT-AP-SE or DCAT-AP. Each
/// finding has a location, a line number, an explanation and a remedy. Nothing is changed. A token
/// is needed only if the node is to fetch the file from `address`.
#[utoipa::path(
    post,
    path = "/api/v1/check",
    operation_id = "check",
    tag = "publishing",
    params(
        ("address" = Option<String>, Query,
            description = "A URL to fetch the file from, instead of a request body; needs a token"),
        ("format" = Option<String>, Query,
            description = "The file's format, as for POST /api/v1/imports"),
        ("base" = Option<String>, Query, description = "The base for relative IRIs"),
        ("profile" = Option<String>, Query,
            description = "The rules to validate against: dcat-ap-se (the default, which includes \
            the law on high-value datasets and the national portal's rules) or dcat-ap"),
        LanguageParameter,
    ),
    request_body(content = String, content_type = "text/turtle", description = "The file"),
    responses((status = 200, body = CheckReport, description = "The findings"))
)]
pub(crate) async fn check(
    app: App,
    headers: HeaderMap,
    mut parameters: Parameters,
    stream: Body,
) -> ApiResult<Json<CheckReport>> {
    let options = check_options(&mut parameters)?;
    if let Some(address) = parameters.one("address")? {
        parameters.finish()?;
        // Without a token, anyone could make the node fetch any URL that it can reach (SSRF).
        app.access.authorise(&headers, Role::Publish)?;
        let fetched = app.scheduler()?.read_once(&address, Some(options)).await??;
        return Ok(Json(fetched.account.check.unwrap_or_default()));
    }
    let (form, base) = format_and_base(&mut parameters, &headers)?;
    parameters.finish()?;
    let check_body = async {
        let bytes = body(&headers, stream, FILE_BYTES_MAX).await?;
        // The permit is taken after the upload, so that a slow client does not block others'
        // checks.
        let _permit = acquire_permit(|limits| &limits.checks).await?;
        let place = Place::File { form, base, is_whole: true };
        Ok(app.publisher.check(place, bytes, options).await?)
    };
    with_timeout(IMPORT_TIMEOUT, check_body).await.map(Json)
}

/// Parses the profile to validate against, and the language of the findings.
pub(crate) fn check_options(parameters: &mut Parameters) -> ApiResult<CheckOptions> {
    let profile = rdf::profile(parameters)?;
    Ok(CheckOptions { profile, language: parameters.language()? })
}
