//! RDF export of catalogues and datasets, with content negotiation.

pub mod distributions;

use axum::http::HeaderMap;
use axum::http::header::ACCEPT;
use axum::response::Response;
use dela_catalogue::export::{Document, Profile};
use dela_catalogue::rdf::Format;
use dela_core::query::DatasetName;
use dela_protocol::id::AgencyId;

use crate::app::App;
use crate::error::{ApiError, ApiResult, HINT_ANSWER_FORMATS, Kind};
use crate::limits::RequestContext;
use crate::request::{Parameters, blocking, blocking_large, shown};
use crate::response::conditional::{ConditionalRequest, Version};

/// Chooses a format from the `Accept` header: an RDF format, or `None` for HTML.
///
/// Of types with equal quality, the first is chosen. A client that accepts any type gets
/// `default_format`.
pub fn negotiate(headers: &HeaderMap, default_format: Option<Format>) -> ApiResult<Option<Format>> {
    negotiate_among(headers, default_format, &Format::ALL)
}

/// Like [`negotiate`], but chooses only among `offered`.
pub(crate) fn negotiate_among(
    headers: &HeaderMap,
    default_format: Option<Format>,
    offered: &[Format],
) -> ApiResult<Option<Format>> {
    let Some(accept) = headers.get(ACCEPT) else { return Ok(default_format) };
    let accept = accept.to_str().unwrap_or_default();

    let mut best: Option<(u16, Option<Format>)> = None;
    for range in accept.split(',') {
        let mut parts = range.split(';').map(str::trim);
        let media = parts.next().unwrap_or_default().to_ascii_lowercase();
        let quality =
            parts.find_map(|part| part.strip_prefix("q=")).map_or(1000, quality_in_thousandths);
        // Without a default format, the client is taken for a browser, and `None` stands for HTML.
        let offers_html = default_format.is_none();
        let wanted = match media.as_str() {
            "text/html" | "application/xhtml+xml" | "text/*" if offers_html => None,
            "*/*" => default_format,
            "text/*" => Some(Format::Turtle),
            "application/*" => default_format.or(Some(Format::RdfXml)),
            other => match Format::from_media_type(other) {
                // Browsers accept generic XML too, which must not select RDF/XML.
                Some(Format::RdfXml) if offers_html && other != "application/rdf+xml" => continue,
                Some(format) => Some(format),
                None => continue,
            },
        };

        if wanted.is_some_and(|wanted| !offered.contains(&wanted)) {
            continue;
        }
        if quality > 0 && best.is_none_or(|(best_quality, _)| quality > best_quality) {
            best = Some((quality, wanted));
        }
    }

    best.map(|(_, wanted)| wanted).ok_or_else(|| not_acceptable(accept, offered))
}

fn not_acceptable(accept: &str, offered: &[Format]) -> ApiError {
    let hint = if offered.len() < Format::ALL.len() {
        format!("use Accept to request one of {}", media_types(offered))
    } else {
        HINT_ANSWER_FORMATS.to_owned()
    };
    let detail = format!("none of the accepted formats is available: {}", shown(accept));
    ApiError::new(Kind::NotAcceptable, detail, hint)
}

fn media_types(formats: &[Format]) -> String {
    formats.iter().map(|format| format.media_type()).collect::<Vec<_>>().join(", ")
}

/// Parses a quality value between 0 and 1 as thousandths. An invalid value counts as 0.
fn quality_in_thousandths(text: &str) -> u16 {
    let quality: f32 = text.trim().parse().unwrap_or(0.0);
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "clamped to 0..=1000 just before"
    )]
    let thousandths = (quality.clamp(0.0, 1.0) * 1000.0) as u16;
    thousandths
}

/// Finds a format by its name, media type or file extension.
pub(crate) fn format_named(name: &str) -> ApiResult<Format> {
    Format::from_name(name)
        .or_else(|| Format::from_media_type(name))
        .or_else(|| Format::from_file_name(&format!("x.{name}")))
        .ok_or_else(|| {
            ApiError::bad_request(
                format!("unknown value in format={}", shown(name)),
                "expected one of turtle, rdf-xml, json-ld, n-triples, n-quads, trig",
            )
        })
}

/// Returns the `Content-Type` of a format.
pub fn media_type(format: Format) -> &'static str {
    match format {
        Format::Turtle => "text/turtle; charset=utf-8",
        other => other.media_type(),
    }
}

/// Parses the `profile` parameter, which selects the DCAT application profile.
pub fn profile(parameters: &mut Parameters) -> ApiResult<Profile> {
    Ok(parameters.word("profile", &Profile::NAMES)?.unwrap_or_default())
}

/// Responds with an agency's catalogue as RDF, as it was published.
pub async fn catalogue(
    app: App,
    agency: AgencyId,
    request: ConditionalRequest,
    (format, profile): (Format, Profile),
) -> ApiResult<Response> {
    let context = RequestContext::here();
    blocking_large(move || {
        let version = version_in(&app, &agency, "catalogue", (format, profile))?;
        let shared_cache = (&app.response_cache, context.as_ref());
        version.answer_shared(&request, media_type(format), shared_cache, || {
            let descriptions = app.index.descriptions(&agency)?;
            Ok(Document::of(&descriptions).in_profile(profile).write(format))
        })
    })
    .await
}

/// Returns the version of an agency's catalogue in a format and a profile.
pub(crate) fn version_in(
    app: &App,
    agency: &AgencyId,
    kind: &str,
    (format, profile): (Format, Profile),
) -> ApiResult<Version> {
    Ok(version_of(app, agency, kind)?.with(format.name()).with(profile.name()))
}

/// Returns the version of a response that is derived from an agency's catalogue. `kind` names the
/// response.
pub(crate) fn version_of(app: &App, agency: &AgencyId, kind: &str) -> ApiResult<Version> {
    let state = app.index.now()?;
    let catalogue = app.index.whole_catalogue(agency)?;
    let version = Version::of(kind).with(agency.as_bytes());
    let hidden = app.index.hidden().among(agency);
    let version = hidden.iter().fold(version, |version, id| version.with(id.as_bytes()));
    Ok(version
        .with(catalogue.set.digest().as_bytes())
        .with(catalogue.checked.epoch.to_be_bytes())
        .with(catalogue.checked.seq.to_be_bytes())
        .modified_at(state.changed_at))
}

/// Responds with one dataset as RDF.
pub async fn dataset(
    app: App,
    name: DatasetName,
    format: Format,
    request: ConditionalRequest,
) -> ApiResult<Response> {
    let mut parameters = Parameters::read(&request.query)?;
    let profile = profile(&mut parameters)?;
    // Links from the web UI carry the page's language, which is ignored here.
    parameters.one("lang")?;
    parameters.finish()?;
    blocking(move || {
        let described = app.index.described(&name)?;
        let record = &described.record;
        let version = Version::of("dataset")
            .with(record.id().as_bytes())
            .with(format.name())
            .with(profile.name())
            .signed_at(record.issued_at());
        version.answer(&request, media_type(format), || {
            let described = [described.description];
            Ok(Document::of(&described).in_profile(profile).write(format))
        })
    })
    .await
}

/// Returns the requested format and profile, and rejects any other parameter. `format` takes
/// precedence over `Accept`.
pub fn chosen(parameters: &mut Parameters, headers: &HeaderMap) -> ApiResult<(Format, Profile)> {
    let format_name = parameters.one("format")?;
    let profile = profile(parameters)?;
    core::mem::take(parameters).finish()?;
    let format = match format_name {
        Some(name) => format_named(&name)?,
        None => negotiate(headers, Some(Format::RdfXml))?.unwrap_or(Format::RdfXml),
    };
    Ok((format, profile))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn negotiate_accept(
        accept: &str,
        default_format: Option<Format>,
    ) -> Result<Option<Format>, u16> {
        let mut headers = HeaderMap::new();
        headers.insert(ACCEPT, accept.parse().unwrap());
        negotiate(&headers, default_format).map_err(|refusal| refusal.problem.status)
    }

    /// The outcome of a negotiation that chooses no RDF format.
    const WEB_PAGE: Option<Format> = None;

    #[test]
    fn a_browser_gets_the_page_and_a_program_what_it_names() {
        let default = WEB_PAGE;
        let browser = "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8";

        for (accept, expected) in [
            (browser, Ok(WEB_PAGE)),
            ("*/*", Ok(WEB_PAGE)),
            ("text/turtle", Ok(Some(Format::Turtle))),
            ("application/rdf+xml;q=0.5, application/ld+json", Ok(Some(Format::JsonLd))),
            ("image/png", Err(406)),
            ("text/turtle;q=0", Err(406)),
        ] {
            assert_eq!(negotiate_accept(accept, default), expected, "{accept}");
        }
    }

    #[test]
    fn a_catalogue_without_preference_is_rdf_xml() {
        assert_eq!(negotiate_accept("*/*", Some(Format::RdfXml)), Ok(Some(Format::RdfXml)));
        assert_eq!(
            negotiate(&HeaderMap::new(), Some(Format::RdfXml)).unwrap(),
            Some(Format::RdfXml)
        );
    }
}
