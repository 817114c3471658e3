//! Static assets: the script, the style sheet, the icon and the agency's logo.

use axum::extract::State;
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE};
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use dela_core::site::Accent;
use dela_http::app::App;

use crate::page::{PageRequest, nothing_there};

/// The one script.
const SCRIPT: &str = include_str!("assets/script.js");

/// The one style sheet.
const STYLE: &str = concat!(
    include_str!("assets/style/base.css"),
    include_str!("assets/style/forms.css"),
    include_str!("assets/style/figures.css"),
    include_str!("assets/style/tables.css"),
    include_str!("assets/style/review.css"),
    include_str!("assets/style/combined.css"),
    include_str!("assets/style/upload.css"),
    include_str!("assets/style/setup.css"),
    include_str!("assets/style/notes.css"),
    include_str!("assets/style/annual_report.css"),
);

/// The icon: three who share, and what joins them.
const ICON: &str = include_str!("assets/icon.svg");

/// The colour in which the icon is drawn, where the agency has none of its own.
const ICON_COLOUR: &str = "#0b5563";

/// What a logo may do where somebody opens it by itself: a drawing may hold a
/// script.
const LOGO_POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; sandbox";

/// The script.
pub(crate) async fn script() -> Response {
    still("text/javascript; charset=utf-8", SCRIPT)
}

/// The style sheet, with the agency's colour.
pub(crate) async fn style(State(app): State<App>) -> Response {
    let own = app.site.accent.map(Accent::style).unwrap_or_default();
    still("text/css; charset=utf-8", format!("{STYLE}{own}"))
}

/// The icon, in the agency's colour.
pub(crate) async fn icon(State(app): State<App>) -> Response {
    let colour = app.site.accent.map(|accent| accent.colour().to_string());
    still("image/svg+xml", ICON.replace(ICON_COLOUR, colour.as_deref().unwrap_or(ICON_COLOUR)))
}

/// The agency's logo.
pub(crate) async fn logo(State(app): State<App>, visit: PageRequest) -> Response {
    let site = app.current_site();
    let Some(logo) = &site.logo else {
        return nothing_there(&visit).unwrap_or_else(|| StatusCode::NOT_FOUND.into_response());
    };
    let mut response = still(logo.media_type, logo.bytes.clone());
    let policy = HeaderValue::from_static(LOGO_POLICY);
    response.headers_mut().insert(header::CONTENT_SECURITY_POLICY, policy);
    response
}

/// Answers with what is the same for everybody as long as the node runs.
fn still(media_type: &'static str, body: impl IntoResponse) -> Response {
    ([(CONTENT_TYPE, media_type), (CACHE_CONTROL, "max-age=3600")], body).into_response()
}
