//! The users on the access page, and the form that ends one user's sessions and tokens.

use axum::http::StatusCode;
use dela_core::identity::actor::Actor;
use dela_http::access::audit_sentence;
use dela_http::app::App;
use dela_http::middleware::signed_in::end_access;
use dela_protocol::api::UserAccess;
use maud::{Html, html};

use super::{PATH, moment};
use crate::admin::AdminUi;
use crate::admin::auth::{Submitted, run_blocking};
use crate::admin::layout::{redirect_to_fragment, reject_with};
use crate::i18n::audit::ACCOUNT;
use crate::i18n::sign_in as msg;
use crate::page::PageResult;

pub(in crate::admin) const END_PATH: &str = "/share/access/end";

/// Ends a user's sessions and revokes their tokens.
pub(in crate::admin) async fn end(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let language = signed.language();
    let user = fields.value("user").to_owned();
    match run_blocking(move || Ok(end_access(&app, &user, &signed.about))).await? {
        Ok(_) => redirect_to_fragment(language, PATH, [("done", "ended")], "users"),
        Err(error) if error.status() == StatusCode::INTERNAL_SERVER_ERROR => {
            Err(reject_with(language, error.status(), msg::NOT_REVOKED, msg::NOT_REVOKED_TEXT))
        }
        Err(_) => redirect_to_fragment(language, PATH, [("fault", "user")], "fault"),
    }
}

/// Lists the users for `viewer`. `has_ended` confirms that a user's access was just ended.
pub(super) fn section(
    ui: &AdminUi<'_>,
    users: &[UserAccess],
    viewer: Actor<'_>,
    has_ended: bool,
) -> Html {
    html! {
        section #users {
            h2 { (ui.text(msg::USERS)) }
            @if has_ended { (ui.success(msg::ACCESS_ENDED)) }
            p { (ui.text(msg::USERS_TEXT)) }
            ul.plain { @for user in users { li { (item(ui, user, viewer)) } } }
        }
    }
}

fn item(ui: &AdminUi<'_>, user: &UserAccess, viewer: Actor<'_>) -> Html {
    let text = |words| ui.text(words);
    let actor = Actor::parse(&user.who);
    let name = audit_sentence::actor(&user.who, ui.language());
    let is_own =
        viewer.id() == user.id || user.tokens.iter().any(|token| Actor::Token(token) == viewer);

    html! {
        h3 { (name) }
        p {
            @if let Actor::Person { subject, .. } = actor {
                small.quiet { (text(ACCOUNT)) " " code { (subject) } } br;
            }
            @if user.sessions.is_empty() { (text(msg::NOT_SIGNED_IN)) }
            @for (index, session) in user.sessions.iter().enumerate() {
                @if index > 0 { br; }
                (text(msg::SIGNED_IN_AT)) " " (moment(session.started_at)) " "
                (text(msg::WITH_ROLE)) " " (super::role_name(ui, session.role)) ", "
                (text(msg::LAST_ACTIVE)) " " (moment(session.used_at)) "."
            }
            @if !user.tokens.is_empty() { br; (text(msg::TOKENS)) ": " (user.tokens.join(", ")) }
        }
        details {
            summary { (text(msg::END_ACCESS)) span.hidden { ": " (name) } }
            (ui.form(END_PATH, &[("user", &user.id)], &html! {
                p {
                    @if matches!(actor, Actor::Person { .. }) { (text(msg::END_ACCOUNT_TEXT)) " " }
                    (text(msg::END_SESSIONS_TEXT))
                    @if !user.tokens.is_empty() { " " (text(msg::END_TOKENS_TEXT)) }
                    @if actor == Actor::Operator { " " (text(msg::END_OPERATOR_TEXT)) }
                    @if is_own { " " strong { (text(msg::END_OWN_TEXT)) } }
                }
                p { button.button.second type="submit" { (text(msg::END_NOW)) span.hidden { ": " (name) } } }
            }))
        }
    }
}
