//! Single sign-on in the browser: the redirect to the identity provider, and the return from it.
//!
//! The return is a navigation from another site, which carries no `SameSite=Strict` cookie, not
//! even after a redirect. The sign-in is therefore bound to the browser by a short-lived `Lax`
//! cookie, and ends with a page that continues by itself.

use axum::extract::Request;
use axum::http::{Method, StatusCode};
use axum::response::{IntoResponse as _, Redirect};
use dela_core::oidc::{
    AuthorizationResponse, CALLBACK_PATH, STATE_LIFETIME, SignInError, return_to,
};
use dela_http::app::App;
use dela_http::middleware::signed_in::cookie;
use dela_http::session::{Attempt, Credential, Secret};
use dela_http::url;
use dela_os::clock::now;
use maud::html;

use super::form::{Notice, page_to};
use super::{ClientInfo, begin_session, destination, no_randomness, with_cookie};
use crate::admin::auth::{Fields, param};
use crate::admin::layout::redirect;
use crate::i18n::language::Language;
use crate::i18n::{general, sign_in as msg};
use crate::page::{PageRequest, PageResult, Rejection, respond};

pub(super) const PATH: &str = "/share/sign-in/oidc";

/// The longest page to return to. It travels in the state, and providers limit their URLs.
const DESTINATION_BYTES_MAX: usize = 400;

/// The parameters of the provider's response.
const RESPONSE_FIELDS: [&str; 5] = ["code", "state", "iss", "error", "error_description"];

/// Returns the name of the cookie that binds a sign-in to a browser. The prefix stops another host
/// in the agency's domain from setting it.
fn cookie_name(app: &App, client_info: ClientInfo) -> String {
    let prefix = if client_info.is_secure { "__Host-" } else { "" };
    format!("{prefix}dela-sign-on-{}", app.index.own().short())
}

/// Sends the browser to the identity provider.
pub(super) async fn begin(app: App, client_info: ClientInfo, request: PageRequest) -> PageResult {
    let language = request.language;
    let Some(provider) = app.oidc.clone() else { return redirect(language, "/share", []) };
    let mut to = destination(&param(&request, "to"), language);
    if to.len() > DESTINATION_BYTES_MAX {
        to = destination("", language);
    }

    // An existing secret is kept, so that a sign-in in another tab stays valid.
    let secret_cookie = cookie_name(&app, client_info);
    let is_secret =
        |value: &str| value.len() == 64 && value.bytes().all(|byte| byte.is_ascii_hexdigit());
    let browser_secret = match cookie(&request.headers, &secret_cookie) {
        Some(value) if is_secret(&value) => Secret::of(value),
        _ => Secret::new().map_err(no_randomness)?,
    };

    match provider.begin(browser_secret.reveal(), &to, now()).await {
        Ok(url) => {
            let value = browser_secret.reveal();
            let seconds = STATE_LIFETIME.as_secs();
            let secure = if client_info.is_secure { "; Secure" } else { "" };
            let cookie = format!(
                "{secret_cookie}={value}; HttpOnly; SameSite=Lax; Path=/; Max-Age={seconds}{secure}"
            );
            Ok(with_cookie(Redirect::to(&url).into_response(), &cookie))
        }
        Err(error) => Ok(page_to(app, request, client_info, Some(notice(&error)), to).await),
    }
}

/// Turns a `form_post` response into a GET request, which carries the `Lax` cookie.
pub(super) async fn resend(http_request: Request) -> PageResult<Redirect> {
    let (parts, stream) = http_request.into_parts();
    let fields = Fields::read(&parts.headers, stream).await?;
    let pairs = RESPONSE_FIELDS.into_iter().filter_map(|name| Some((name, fields.sent(name)?)));
    Ok(Redirect::to(&url::with_query(CALLBACK_PATH, pairs)))
}

/// Receives the provider's response, and begins a session.
pub(super) async fn finish(
    app: App,
    client_info: ClientInfo,
    mut request: PageRequest,
) -> PageResult {
    let Some(provider) = app.oidc.clone() else {
        return redirect(request.language, "/share", []);
    };

    let response = read_response(&Fields::from_query(&request.query));
    let return_url = return_to(&response.state).unwrap_or_default();
    let tag = return_url.rsplit_once("lang=").map(|(_, tag)| tag);
    request.language = tag.and_then(Language::of_tag).unwrap_or(request.language);
    let to = destination(&return_url, request.language);

    if app.sessions.check_rate_limit(Attempt::SignOn, client_info.client, now()).is_err() {
        return Ok(page_to(app, request, client_info, Some(Notice::too_many()), to).await);
    }
    let browser_secret =
        cookie(&request.headers, &cookie_name(&app, client_info)).unwrap_or_default();
    let holder = match Box::pin(provider.finish(&browser_secret, response, now())).await {
        Ok(holder) => holder,
        Err(error) => {
            record_failure(&app, client_info, &error);
            return Ok(page_to(app, request, client_info, Some(notice(&error)), to).await);
        }
    };

    app.access.record_sign_in(&holder.name, &Method::GET, CALLBACK_PATH, StatusCode::OK);
    let credential =
        Credential::Grant { holder, ends_at: now().after(provider.session_lifetime()) };
    // The error page must be in the language that the state names.
    let session = begin_session(&app, &request, client_info, credential)
        .map_err(|error| Rejection::with(respond(Err(error), &request)))?;

    request.here.clone_from(&to);
    let rendering = request.show(app, move |_, frame| {
        let head = html! { meta http-equiv="refresh" content={ "0; url=" (to) }; };
        let main = html! {
            div.wide.narrow.share {
                h1 { (frame.text(msg::SIGNED_IN)) }
                p { a.button href=(to) { (frame.text(general::CONTINUE)) } }
            }
        };
        Ok(frame.in_layout(frame.text(msg::SIGNED_IN), &head, &main))
    });
    Ok(with_cookie(rendering.await, &session))
}

fn read_response(fields: &Fields) -> AuthorizationResponse {
    let error = fields.sent("error").map(|error| match fields.sent("error_description") {
        Some(description) => format!("{error}: {description}"),
        None => error.to_owned(),
    });
    AuthorizationResponse {
        state: fields.value("state").to_owned(),
        code: fields.value("code").to_owned(),
        issuer: fields.sent("iss").map(str::to_owned),
        error,
    }
}

fn record_failure(app: &App, client_info: ClientInfo, error: &SignInError) {
    match error {
        // Anyone can cause these, so they must not fill the log.
        SignInError::UnknownState | SignInError::ExpiredState | SignInError::UsedState => {
            tracing::debug!(%error, "single sign-on failed");
            return;
        }
        SignInError::NoRole { who, .. } | SignInError::GroupOverage { who } => {
            app.access.record_sign_in(who, &Method::GET, CALLBACK_PATH, StatusCode::FORBIDDEN);
        }
        SignInError::Unavailable(_) => {}
        // These cause no request to the provider, so they must not lock out a shared address.
        SignInError::Denied(_) => {
            if app.sessions.check_rate_limit(Attempt::Denied, client_info.client, now()).is_err() {
                return;
            }
            app.sessions.record_failure(Attempt::Denied, client_info.client, now());
        }
        // Invented codes must not become a flood of requests to the provider.
        _ => app.sessions.record_failure(Attempt::SignOn, client_info.client, now()),
    }
    tracing::warn!(%error, "single sign-on failed");
}

fn notice(error: &SignInError) -> Notice {
    let (title, text) = match error {
        // The cause may name internal addresses, so it is only logged.
        SignInError::Unavailable(_) => {
            let status = StatusCode::SERVICE_UNAVAILABLE;
            return Notice::new(status, msg::PROVIDER_DOWN, msg::PROVIDER_DOWN_TEXT);
        }
        SignInError::UnknownState | SignInError::ExpiredState | SignInError::UsedState => {
            (msg::STALE, msg::STALE_TEXT)
        }
        SignInError::Denied(_) => (msg::DENIED, msg::DENIED_TEXT),
        SignInError::ClientRejected(_) => (msg::PROVIDER_DOWN, msg::CLIENT_REJECTED_TEXT),
        SignInError::NoRole { .. } => (msg::NO_ROLE, msg::NO_ROLE_TEXT),
        SignInError::GroupOverage { .. } => (msg::OVERAGE, msg::OVERAGE_TEXT),
        _ => (msg::UNVERIFIED, msg::UNVERIFIED_TEXT),
    };
    let mut notice = Notice::new(StatusCode::FORBIDDEN, title, text);
    notice.detail = Some(error.to_string());
    notice
}
