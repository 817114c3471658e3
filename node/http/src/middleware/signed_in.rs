//! Session lookup: finds the web UI session that a request's cookie belongs to, and the users of
//! all sessions.

use axum::http::HeaderMap;
use axum::http::header::COOKIE;
use dela_core::identity::tokens::TokenHolder;
use dela_os::clock::now;
use dela_protocol::api::UserAccess;

use super::audit::About;
use crate::access::users::Users;
use crate::app::App;
use crate::error::ApiResult;
use crate::session::{Secret, SessionKey};

/// The start of the name of every session cookie.
pub(super) const COOKIE_PREFIX: &str = "dela-session-";

/// Returns the name of the session cookie. It includes the agency's id because cookies ignore
/// ports, so two nodes on one host would otherwise overwrite each other's cookies.
pub fn cookie_name(app: &App) -> String {
    format!("{COOKIE_PREFIX}{}", app.index.own().short())
}

/// Finds the session that a request belongs to, as long as its credential is valid.
pub fn session_of(app: &App, headers: &HeaderMap) -> Option<(SessionKey, Secret, TokenHolder)> {
    let cookie = cookie(headers, &cookie_name(app))?;
    let (key, secret, credential) = app.sessions.find(&cookie, now())?;
    Some((key, secret, app.access.user_of(credential)?))
}

/// Returns the signed-in user of a request, if there is one.
pub(crate) fn signed_in_user(app: &App, headers: &HeaderMap) -> Option<TokenHolder> {
    session_of(app, headers).map(|(.., holder)| holder)
}

/// Returns the node's users, with their sessions and tokens.
pub fn users(app: &App) -> Users<'_> {
    Users { access: &app.access, sessions: &app.sessions }
}

/// Ends a user's sessions and tokens, and names them in the request's audit entry.
pub fn end_access(app: &App, name: &str, audit: &About) -> ApiResult<UserAccess> {
    let user = users(app).find(name)?;
    audit.set_target(&user.who);
    users(app).end(user).inspect(|ended| audit.revoked(&ended.tokens))
}

/// Returns the value of a cookie.
pub fn cookie(headers: &HeaderMap, name: &str) -> Option<String> {
    let lines = headers.get_all(COOKIE).into_iter().filter_map(|line| line.to_str().ok());
    let mut pairs = lines.flat_map(|line| line.split(';')).filter_map(|pair| pair.split_once('='));
    pairs.find(|(key, _)| key.trim() == name).map(|(_, value)| value.trim().to_owned())
}
