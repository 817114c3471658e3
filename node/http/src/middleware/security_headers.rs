//! Security headers: the content security policy (CSP), the referrer policy, and protection
//! against framing and content sniffing.

use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue, header};
use axum::middleware::Next;
use axum::response::Response;

use crate::app::App;
use crate::error::is_html;
use crate::paths;

/// A page may load its own script, style and images, and nothing else.
const CONTENT_SECURITY_POLICY: &str = "default-src 'none'; script-src 'self'; \
     style-src 'self'; img-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'";

/// Marks a page that has content for a signed-in user only.
#[derive(Debug, Clone, Copy)]
pub struct PrivatePage;

/// The parameter by which a visitor asks for the streets of a map, which come from another server.
#[doc(hidden)]
pub const STREETS: (&str, &str) = ("_streets", "on");

/// Returns whether a query has [`STREETS`].
#[doc(hidden)]
pub fn names_streets(query: &str) -> bool {
    query.split('&').any(|pair| pair.split_once('=') == Some(STREETS))
}

/// Returns whether the visitor has asked for streets on this site. A link from elsewhere is not their wish.
#[doc(hidden)]
pub fn asks_for_streets(query: &str, headers: &HeaderMap) -> bool {
    names_streets(query) && headers.get("sec-fetch-site").is_none_or(|site| site == "same-origin")
}

/// Sets the security headers of a response.
pub async fn set(State(app): State<App>, mut request: Request, next: Next) -> Response {
    let is_embed = paths::is_embed_path(request.uri().path());
    if is_embed {
        // A page that can be framed must be the same for everyone.
        request.headers_mut().remove(header::COOKIE);
        request.headers_mut().remove(header::AUTHORIZATION);
    }
    let is_admin_page = paths::is_admin_path(request.uri().path());
    let has_one_time_code = request.uri().path().starts_with("/share/sign-in/");
    let query = request.uri().query().unwrap_or_default();
    let depends_on_sender = names_streets(query);
    let has_map_tiles = asks_for_streets(query, request.headers());
    let mut response = next.run(request).await;

    let is_private = is_admin_page || response.extensions().get::<PrivatePage>().is_some();
    let referrer_policy = if is_private {
        // Their forms need an `Origin` header, and under `no-referrer` a browser sends `Origin: null`.
        if has_one_time_code { "strict-origin" } else { "same-origin" }
    } else if has_map_tiles {
        // The tile policy of OpenStreetMap requires a referrer. It names the site, and not the page.
        "strict-origin"
    } else {
        "no-referrer"
    };
    // A shared HTML file is not a page of this site, and keeps its stricter policy.
    let is_page =
        is_html(&response) && !response.headers().contains_key(header::CONTENT_SECURITY_POLICY);

    let headers = response.headers_mut();
    if depends_on_sender {
        headers.append(header::VARY, HeaderValue::from_static("sec-fetch-site"));
    }
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    headers.insert(header::REFERRER_POLICY, HeaderValue::from_static(referrer_policy));
    if is_page {
        if !is_embed {
            headers.insert(header::X_FRAME_OPTIONS, HeaderValue::from_static("DENY"));
        }
        headers.insert(header::CONTENT_SECURITY_POLICY, page_policy(&app, is_embed, has_map_tiles));
    }
    response
}

/// Returns the content security policy of a page.
fn page_policy(app: &App, is_embed: bool, has_map_tiles: bool) -> HeaderValue {
    let mut policy = CONTENT_SECURITY_POLICY.to_owned();
    if !is_embed {
        policy.push_str("; frame-ancestors 'none'");
    }
    // The origin of the tiles was validated when it was set.
    if has_map_tiles && let Some(tiles) = app.current_site().tiles() {
        policy = policy.replace("img-src 'self'", &format!("img-src 'self' {}", tiles.origin()));
    }
    HeaderValue::from_str(&policy).unwrap_or(HeaderValue::from_static("default-src 'none'"))
}
