//! Sign-in (login) and sign-out. A session begins with a token, a one-time link ([`link`]) or single
//! sign-on ([`sign_on`]).

use core::net::IpAddr;

use axum::Router;
use axum::extract::{FromRequestParts, Request};
use axum::http::header::SET_COOKIE;
use axum::http::request::Parts;
use axum::http::{HeaderValue, Method, StatusCode};
use axum::response::{IntoResponse as _, Redirect, Response};
use axum::routing::{get, post};
use dela_core::oidc::CALLBACK_PATH;
use dela_http::access::{ClientAddress, hash};
use dela_http::app::App;
use dela_http::error::ApiError;
use dela_http::middleware::auth::{is_local, is_same_origin};
use dela_http::middleware::request_context::forwarded_client_ip;
use dela_http::middleware::signed_in::{cookie, cookie_name};
use dela_http::paths::is_admin_path;
use dela_http::public_url::PublicAddress;
use dela_http::session::{Attempt, Credential};
use dela_http::url;
use dela_os::clock::now;

pub(super) use self::form::page;
use self::form::{Notice, page_to};
use super::auth::{Fields, Submitted, csrf_failure};
use super::layout::redirect;
use super::tokens;
use crate::i18n::language::Language;
use crate::i18n::sign_in as msg;
use crate::page::{PageRequest, PageResult};

mod form;
mod link;
mod sign_on;

const PATH: &str = "/share/sign-in";

/// Returns the routes for signing in and out.
pub(super) fn routes() -> Router<App> {
    Router::new()
        .route(PATH, post(sign_in))
        .route("/share/sign-out", post(sign_out))
        .route(link::PATH, get(link::show).post(link::redeem))
        .route(tokens::REVOKE_LINKS_PATH, post(tokens::revoke_links))
        .route(tokens::users::END_PATH, post(tokens::users::end))
        .route(sign_on::PATH, get(sign_on::begin))
        .route(CALLBACK_PATH, get(sign_on::finish).post(sign_on::resend))
}

/// The client's network location, for rate limits and cookie attributes.
#[derive(Debug, Clone, Copy)]
pub(super) struct ClientInfo {
    /// Its address, as reported by trusted reverse proxies.
    client: Option<IpAddr>,
    is_local: bool,
    /// Whether browsers reach the node by HTTPS only.
    is_secure: bool,
}

impl FromRequestParts<App> for ClientInfo {
    type Rejection = core::convert::Infallible;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Self::Rejection> {
        let peer = parts.extensions.get::<ClientAddress>().copied();
        let client = peer.map(|ClientAddress(address)| {
            forwarded_client_ip(address.ip(), &parts.headers, app.access.proxies())
        });
        let is_secure = PublicAddress::from_parts(parts, app).of("").starts_with("https://");
        Ok(Self { client, is_local: is_local(peer, &parts.headers), is_secure })
    }
}

/// Reads a sign-in form, which has no session yet but must come from this site.
async fn read_form(app: &App, language: Language, http_request: Request) -> PageResult<Fields> {
    let (mut parts, stream) = http_request.into_parts();
    if !is_same_origin(&mut parts, app).await {
        return Err(csrf_failure(language));
    }
    Fields::read(&parts.headers, stream).await
}

/// Signs in with a token.
async fn sign_in(
    app: App,
    client_info: ClientInfo,
    request: PageRequest,
    http_request: Request,
) -> PageResult {
    let language = request.language;
    let fields = read_form(&app, language, http_request).await?;
    let to = fields.value("to").to_owned();
    if app.sessions.check_rate_limit(Attempt::Token, client_info.client, now()).is_err() {
        return Ok(page_to(app, request, client_info, Some(Notice::too_many()), to).await);
    }

    let token = hash(fields.value("token"));
    let Some(holder) = app.access.holder(&token) else {
        app.sessions.record_failure(Attempt::Token, client_info.client, now());
        tracing::warn!("web UI sign-in failed: invalid token");
        let notice = Notice::new(StatusCode::FORBIDDEN, msg::WRONG_TOKEN, msg::WRONG_TOKEN_TEXT);
        return Ok(page_to(app, request, client_info, Some(notice), to).await);
    };

    let session = begin_session(&app, &request, client_info, Credential::Token(token))?;
    app.access.record_sign_in(&holder.name, &Method::POST, PATH, StatusCode::SEE_OTHER);
    Ok(with_cookie(Redirect::to(&destination(&to, language)).into_response(), &session))
}

/// Begins a session in place of the browser's previous one, and returns its cookie.
fn begin_session(
    app: &App,
    request: &PageRequest,
    client_info: ClientInfo,
    credential: Credential,
) -> Result<String, ApiError> {
    let before = cookie(&request.headers, &cookie_name(app));
    if let Some((key, ..)) = before.and_then(|secret| app.sessions.find(&secret, now())) {
        app.sessions.end(&key);
    }
    let secret = app.sessions.begin(credential, now()).map_err(no_randomness)?;
    Ok(session_cookie(app, secret.reveal(), client_info))
}

pub(super) fn no_randomness(error: getrandom::Error) -> ApiError {
    ApiError::internal(&std::io::Error::other(error.to_string()))
}

/// Returns the page to open after signing in: `to` if it is an admin page, or else the overview.
fn destination(to: &str, language: Language) -> String {
    let to = own_path(to).filter(|to| !to.starts_with(PATH)).unwrap_or("/share");
    let to = to.split('#').next().unwrap_or_default();
    let (path, query) = to.split_once('?').unwrap_or((to, ""));
    let kept: Vec<_> =
        form_urlencoded::parse(query.as_bytes()).filter(|(name, _)| name != "lang").collect();
    let pairs = kept.iter().map(|(name, value)| (name.as_ref(), value.as_ref()));
    url::with_query(path, pairs.chain([("lang", language.tag())]))
}

/// Returns `to` only if it is the path of an admin page, which prevents open redirects.
fn own_path(to: &str) -> Option<&str> {
    let path = to.split(['?', '#']).next().unwrap_or_default();
    let is_plain = to.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'\\');
    (is_admin_path(path) && is_plain && !path.contains("//") && !path.contains("..")).then_some(to)
}

/// Returns the session cookie. An empty value deletes it.
fn session_cookie(app: &App, value: &str, client_info: ClientInfo) -> String {
    let name = cookie_name(app);
    let secure = if client_info.is_secure { "; Secure" } else { "" };
    let ends = if value.is_empty() { "; Max-Age=0" } else { "" };
    format!("{name}={value}; HttpOnly; SameSite=Strict; Path=/{secure}{ends}")
}

fn with_cookie(mut response: Response, cookie: &str) -> Response {
    if let Ok(mut cookie) = HeaderValue::from_str(cookie) {
        cookie.set_sensitive(true);
        response.headers_mut().append(SET_COOKIE, cookie);
    }
    response
}

/// Signs out.
async fn sign_out(app: App, client_info: ClientInfo, submitted: Submitted) -> PageResult {
    app.sessions.end(&submitted.signed.key);
    let response = redirect(submitted.signed.language(), "/share", [("done", "signed-out")])?;
    Ok(with_cookie(response, &session_cookie(&app, "", client_info)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sign_in_never_redirects_to_another_site() {
        for own in ["/share", "/share/datasets?q=luft", "/share/withdraw?id=ab#x"] {
            assert_eq!(own_path(own), Some(own));
        }
        for other in [
            "",
            "/",
            "//evil.example/share",
            "https://evil.example/share",
            "/share//evil.example",
            "/share/../agencies",
            "/share\\evil.example",
            "/share/\r\nset-cookie: x=y",
            "/shared",
        ] {
            assert_eq!(own_path(other), None, "{other}");
        }
    }
}
