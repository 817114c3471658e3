//! Static assets: the script, the style sheet, the icon and the agency's logo.

use axum::Extension;
use axum::http::header::CONTENT_TYPE;
use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Response};
use dela_core::site::Site;
use dela_http::app::App;
use dela_http::middleware::caching::StaticAsset;

use crate::page::{PageRequest, not_found};

const SCRIPT: &str = concat!(include_str!("assets/script.js"), include_str!("assets/figures.js"));

const STYLE: &str = concat!(
    include_str!("assets/style/base.css"),
    include_str!("assets/style/forms.css"),
    include_str!("assets/style/figures.css"),
    include_str!("assets/style/tables.css"),
    include_str!("assets/style/review.css"),
    include_str!("assets/style/combined.css"),
    include_str!("assets/style/explore.css"),
    include_str!("assets/style/upload.css"),
    include_str!("assets/style/setup.css"),
    include_str!("assets/style/notes.css"),
    include_str!("assets/style/annual_report.css"),
);

/// The query parameter that keeps a browser from using the cached assets of an earlier release.
const RELEASE: &str = concat!("release=", env!("CARGO_PKG_VERSION"));

/// The favicon: three connected nodes.
const ICON: &str = include_str!("assets/icon.svg");

/// The icon's default colour, which the agency's accent colour replaces.
const ICON_COLOUR: &str = "#0b5563";

/// The content security policy for a logo that is opened directly, because an SVG file can contain
/// scripts.
const LOGO_POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; sandbox";

pub(crate) async fn script() -> Response {
    cacheable("text/javascript; charset=utf-8", SCRIPT)
}

/// Serves the script with which other sites fit the frames of embedded figures.
pub(crate) async fn embed_script() -> Response {
    cacheable("text/javascript; charset=utf-8", include_str!("assets/embed.js"))
}

/// Returns a path that changes with the agency's colour, because browsers cache the assets.
fn with_accent_version(path: &str, site: &Site) -> String {
    let colour = site.accent.map(|accent| accent.colour().to_string().replace('#', "?v="));
    format!("{path}{}", colour.unwrap_or_default())
}

pub(crate) fn style_path(site: &Site) -> String {
    let path = with_accent_version("/style.css", site);
    format!("{path}{}{RELEASE}", if path.contains('?') { '&' } else { '?' })
}

pub(crate) fn plain_style_path() -> String {
    format!("/style.css?{RELEASE}")
}

pub(crate) fn script_path() -> String {
    format!("/script.js?{RELEASE}")
}

pub(crate) fn icon_path(site: &Site) -> String {
    with_accent_version("/icon.svg", site)
}

/// Serves the style sheet, with the agency's accent colour.
pub(crate) async fn style(app: App) -> Response {
    let site = app.current_site();
    let accent_rules = site.accent.map(|accent| {
        let colours = accent.style();
        let icon = icon_path(&site);
        format!("{colours}:root {{ --chart-1: var(--link); }}\n.mark {{ background-image: url(\"{icon}\"); }}\n")
    });
    cacheable("text/css; charset=utf-8", format!("{STYLE}{}", accent_rules.unwrap_or_default()))
}

/// Serves the favicon, in the agency's accent colour.
pub(crate) async fn icon(app: App) -> Response {
    let colour = app.current_site().accent.map(|accent| accent.colour().to_string());
    cacheable("image/svg+xml", ICON.replace(ICON_COLOUR, colour.as_deref().unwrap_or(ICON_COLOUR)))
}

/// Serves the agency's logo, if it has one.
pub(crate) async fn logo(app: App, request: PageRequest) -> Response {
    let site = app.current_site();
    let Some(logo) = &site.logo else {
        return not_found(&request);
    };
    let mut response = cacheable(logo.media_type, logo.bytes.clone());
    let policy = HeaderValue::from_static(LOGO_POLICY);
    response.headers_mut().insert(header::CONTENT_SECURITY_POLICY, policy);
    response
}

/// Responds with an asset that is the same for all visitors, and may be cached for an hour.
fn cacheable(media_type: &'static str, body: impl IntoResponse) -> Response {
    ([(CONTENT_TYPE, media_type)], Extension(StaticAsset), body).into_response()
}
