//! The sign-in page, with the ways to sign in and the reason why an attempt failed.

use core::time::Duration;

use axum::http::StatusCode;
use axum::response::Response;
use dela_catalogue::language::Words;
use dela_http::app::App;
use dela_http::url;
use maud::{Html, html};

use super::{ClientInfo, PATH, sign_on};
use crate::admin::auth::param;
use crate::components::layout::Frame;
use crate::i18n::admin::NAME;
use crate::i18n::sign_in as msg;
use crate::page::{PageRequest, with_status};

/// How long the page waits for the identity provider. People with a token must not wait longer.
const PROVIDER_WAIT: Duration = Duration::from_secs(2);

/// The reason why a sign-in failed.
#[derive(Debug)]
pub(in crate::admin) struct Notice {
    status: StatusCode,
    title: Words,
    text: Words,
    /// The technical cause, in English.
    pub(super) detail: Option<String>,
}

impl Notice {
    pub(super) const fn new(status: StatusCode, title: Words, text: Words) -> Self {
        Self { status, title, text, detail: None }
    }

    pub(super) const fn too_many() -> Self {
        Self::new(StatusCode::TOO_MANY_REQUESTS, msg::TOO_MANY_TRIES, msg::TOO_MANY_TRIES_TEXT)
    }
}

/// The state of single sign-on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum SignOn {
    Off,
    Up,
    Down,
}

struct SignInView {
    to: String,
    is_signed_out: bool,
    token_file: Option<String>,
    sign_on: SignOn,
    notice: Option<Notice>,
}

/// Returns the sign-in page, which leads on to the page in the `to` parameter.
pub(in crate::admin) async fn page(
    app: App,
    request: PageRequest,
    client_info: ClientInfo,
    notice: Option<Notice>,
) -> Response {
    let to = param(&request, "to");
    page_to(app, request, client_info, notice, to).await
}

/// Returns the sign-in page, which leads on to `to`.
pub(super) async fn page_to(
    app: App,
    mut request: PageRequest,
    client_info: ClientInfo,
    notice: Option<Notice>,
    to: String,
) -> Response {
    let status = notice.as_ref().map_or(StatusCode::OK, |notice| notice.status);
    let sign_on = match &app.oidc {
        None => SignOn::Off,
        Some(provider) => {
            let is_up = tokio::time::timeout(PROVIDER_WAIT, provider.is_available()).await;
            if is_up == Ok(true) { SignOn::Up } else { SignOn::Down }
        }
    };

    if notice.is_some() {
        // The link to the other language must not repeat the failed attempt.
        request.here = url::with_query("/share", [("to", to.as_str())]);
    }

    let view = SignInView {
        to,
        is_signed_out: param(&request, "done") == "signed-out",
        token_file: client_info.is_local.then(|| app.access.token_file()),
        sign_on,
        notice,
    };
    let rendering = request.show(app, move |_, frame| {
        Ok(frame.in_layout(frame.text(NAME), &html! {}, &sign_in_content(frame, &view)))
    });
    with_status(rendering.await, status)
}

fn sign_in_content(frame: &Frame, view: &SignInView) -> Html {
    let text = |words| frame.text(words);
    let is_about = |title: Words| view.notice.as_ref().is_some_and(|notice| notice.title == title);
    let is_wrong_token = is_about(msg::WRONG_TOKEN);
    let pairs = [("to", view.to.as_str()), ("lang", frame.language.tag())];
    // The provider returns to the public URL, so the cookie must be set there. It is a link because
    // the content security policy does not let a form lead to another site.
    let sign_on_url = frame.absolute(&url::with_query(sign_on::PATH, pairs));

    html! {
        div.wide.narrow.share {
            h1 { (text(NAME)) }
            @if view.is_signed_out {
                p.done role="status" {
                    (text(msg::SIGNED_OUT))
                    @if view.sign_on != SignOn::Off { " " (text(msg::STILL_SIGNED_ON)) }
                }
            }
            @if let Some(notice) = &view.notice {
                div.errors role="alert" {
                    h2 { (text(notice.title)) }
                    p { (text(notice.text)) }
                    @if let Some(detail) = &notice.detail {
                        details { summary { (text(msg::FOR_IT)) } p #cause lang="en" { (detail) } }
                    }
                }
            }
            p { (text(msg::LEAD)) }
            @if view.sign_on == SignOn::Off {
                (token_form(frame, view, is_wrong_token))
            } @else {
                @if view.sign_on == SignOn::Down && !is_about(msg::PROVIDER_DOWN) {
                    p.warning role="status" {
                        strong { (text(msg::PROVIDER_DOWN)) "." } " " (text(msg::PROVIDER_DOWN_TEXT))
                    }
                }
                p { a.button #sign-on href=[sign_on_url] { (text(msg::SIGN_ON)) } }
                details open[is_wrong_token || view.sign_on == SignOn::Down] {
                    summary { (text(msg::WITH_TOKEN)) }
                    (token_form(frame, view, is_wrong_token))
                }
            }
            details {
                summary { (text(msg::NO_TOKEN)) }
                p { (text(msg::NO_TOKEN_TEXT)) " " code { "delad sign-in-link" } "." }
            }
            p.quiet { (text(msg::SESSION_ENDS)) }
        }
    }
}

fn token_form(frame: &Frame, view: &SignInView, is_wrong: bool) -> Html {
    let text = |words| frame.text(words);
    html! {
        form method="post" action=(frame.path(PATH)) {
            input type="hidden" name="to" value=(view.to);
            div.field {
                label for="token" { (text(msg::TOKEN)) }
                p.hint #token-hint {
                    @match &view.token_file {
                        Some(file) => { (text(msg::TOKEN_FILE)) " " code { (file) } },
                        None => (text(msg::TOKEN_ASK)),
                    }
                }
                input #token type="password" name="token" required autocomplete="off"
                    spellcheck="false" autocapitalize="none" aria-describedby="token-hint"
                    aria-invalid=[is_wrong.then_some("true")];
            }
            p { button.button.second[view.sign_on == SignOn::Up] type="submit" { (text(msg::SIGN_IN)) } }
        }
    }
}
