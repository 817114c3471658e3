//! Sign-in with a one-time link from `delad sign-in-link`.
//!
//! Invariant: opening a link only shows a button, so a mail scanner does not use it up.

use core::time::Duration;
use std::io;

use axum::extract::Request;
use axum::http::{Method, StatusCode};
use dela_core::identity::actor::Actor;
use dela_core::identity::sign_in_links::SignInLinks;
use dela_core::identity::tokens::TokenHolder;
use dela_http::app::App;
use dela_http::error::ApiError;
use dela_http::middleware::signed_in::session_of;
use dela_http::session::{Attempt, Credential};
use dela_os::clock::now;
use dela_protocol::api::Role;
use maud::html;

use super::form::{Notice, page};
use super::{ClientInfo, begin_session, read_form, with_cookie};
use crate::admin::auth::{param, run_blocking};
use crate::admin::layout::redirect;
use crate::i18n::sign_in as msg;
use crate::page::{PageRequest, PageResult, Rejection};

pub(super) const PATH: &str = "/share/sign-in/link";

/// The longest session: a long working day. It has no token that could be revoked.
const SESSION_LIFETIME: Duration = Duration::from_secs(12 * 60 * 60);

/// Shows the button that redeems a link, or explains why the link no longer works.
pub(super) async fn show(app: App, client_info: ClientInfo, request: PageRequest) -> PageResult {
    // Mail programs may include the punctuation that follows a link.
    let code = param(&request, "code").trim_matches(|c: char| !c.is_alphanumeric()).to_owned();
    let check = move |links: &SignInLinks| Ok(links.is_valid(&code, now())?.then_some(code));
    let (request, code) = look_up_link(&app, request, client_info, check).await?;
    let rendering = request.show(app, move |_, frame| {
        let main = html! {
            div.wide.narrow.share {
                h1 { (frame.text(msg::LINK_TITLE)) }
                p { (frame.text(msg::LINK_TEXT)) }
                form method="post" action=(frame.path(PATH)) {
                    input type="hidden" name="code" value=(code);
                    p { button.button type="submit" { (frame.text(msg::SIGN_IN)) } }
                }
            }
        };
        let head = html! { meta name="robots" content="noindex"; };
        Ok(frame.in_layout(frame.text(msg::LINK_TITLE), &head, &main))
    });
    Ok(rendering.await)
}

/// Uses up a link, and signs in with the govern role.
pub(super) async fn redeem(
    app: App,
    client_info: ClientInfo,
    request: PageRequest,
    http_request: Request,
) -> PageResult {
    let language = request.language;
    let code = read_form(&app, language, http_request).await?.value("code").to_owned();
    let (request, id) =
        look_up_link(&app, request, client_info, move |links| links.redeem(&code, now())).await?;
    let who = Actor::Link(&id).to_string();
    app.access.record_sign_in(&who, &Method::POST, PATH, StatusCode::SEE_OTHER);
    let holder = TokenHolder { name: who, role: Role::Govern };
    let credential = Credential::Grant { holder, ends_at: now().after(SESSION_LIFETIME) };
    let session = begin_session(&app, &request, client_info, credential)?;
    Ok(with_cookie(redirect(language, "/share", [])?, &session))
}

/// Looks up a link within the rate limit. If `find` finds none, it returns the response to send.
async fn look_up_link(
    app: &App,
    request: PageRequest,
    client_info: ClientInfo,
    find: impl FnOnce(&SignInLinks) -> io::Result<Option<String>> + Send + 'static,
) -> PageResult<(PageRequest, String)> {
    if app.sessions.check_rate_limit(Attempt::Link, client_info.client, now()).is_err() {
        return Err(Rejection::with(
            page(app.clone(), request, client_info, Some(Notice::too_many())).await,
        ));
    }
    let links = app.access.tokens().sign_in_links();
    let find = move || match &links {
        Some(links) => find(links).map_err(|error| ApiError::internal(&error)),
        None => Ok(None),
    };
    if let Some(found) = run_blocking(find).await? {
        return Ok((request, found));
    }
    // The person who has just used the link may well open it again.
    if session_of(app, &request.headers).is_some() {
        return Err(Rejection::with(redirect(request.language, "/share", [])));
    }
    app.sessions.record_failure(Attempt::Link, client_info.client, now());
    tracing::warn!("web UI sign-in failed: the link is unknown, used or expired");
    let notice = Notice::new(StatusCode::GONE, msg::LINK_GONE, msg::LINK_GONE_TEXT);
    Err(Rejection::with(page(app.clone(), request, client_info, Some(notice)).await))
}
