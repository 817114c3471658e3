//! The users on the access page, and the form that ends one user's sessions and tokens.

use axum::extract::State;
use axum::http::StatusCode;
use dela_core::identity::actor::Actor;
use dela_http::access::audit_sentence;
use dela_http::app::App;
use dela_http::middleware::signed_in::end_access;
use dela_protocol::api::UserAccess;
use maud::{Markup, html};

use super::{PATH, moment};
use crate::admin::FormPage;
use crate::admin::auth::{Submitted, run_blocking};
use crate::admin::layout::{go, refuse};
use crate::i18n::audit::ACCOUNT;
use crate::i18n::sign_in as say;
use crate::page::PageResult;

pub(in crate::admin) const END_PATH: &str = "/share/access/end";

/// Ends a user's sessions and revokes their tokens.
pub(in crate::admin) async fn end(State(app): State<App>, submitted: Submitted) -> PageResult {
    let Submitted { signed, fields } = submitted;
    let (language, user) = (signed.language(), fields.one("user").to_owned());
    match run_blocking(move || Ok(end_access(&app, &user, &signed.about))).await? {
        Ok(_) => go(language, PATH, [("done", "ended")], "users"),
        Err(error) if error.status() == StatusCode::INTERNAL_SERVER_ERROR => {
            Err(refuse(language, error.status(), say::NOT_REVOKED, say::NOT_REVOKED_TEXT))
        }
        Err(_) => go(language, PATH, [("fault", "user")], "fault"),
    }
}

/// Lists the users for `viewer`. `has_ended` confirms that a user's access was just ended.
pub(super) fn section(
    sheet: &FormPage<'_>,
    users: &[UserAccess],
    viewer: Actor<'_>,
    has_ended: bool,
) -> Markup {
    html! {
        section #users {
            h2 { (sheet.text(say::USERS)) }
            @if has_ended { (sheet.success(say::ACCESS_ENDED)) }
            p { (sheet.text(say::USERS_TEXT)) }
            ul.plain { @for user in users { li { (item(sheet, user, viewer)) } } }
        }
    }
}

fn item(sheet: &FormPage<'_>, user: &UserAccess, viewer: Actor<'_>) -> Markup {
    let text = |words| sheet.text(words);
    let (actor, name) =
        (Actor::parse(&user.who), audit_sentence::actor(&user.who, sheet.language()));
    let is_own =
        viewer.id() == user.id || user.tokens.iter().any(|one| Actor::Token(one) == viewer);
    html! {
        h3 { (name) }
        p {
            @if let Actor::Person { subject, .. } = actor {
                small.quiet { (text(ACCOUNT)) " " code { (subject) } } br;
            }
            @if user.sessions.is_empty() { (text(say::NOT_SIGNED_IN)) }
            @for (place, session) in user.sessions.iter().enumerate() {
                @if place > 0 { br; }
                (text(say::SIGNED_IN_AT)) " " (moment(session.started_at)) " "
                (text(say::WITH_ROLE)) " " (session.role) ", "
                (text(say::LAST_ACTIVE)) " " (moment(session.used_at)) "."
            }
            @if !user.tokens.is_empty() { br; (text(say::TOKENS)) ": " (user.tokens.join(", ")) }
        }
        details {
            summary { (text(say::END_ACCESS)) span.hidden { ": " (name) } }
            (sheet.form(END_PATH, &[("user", &user.id)], &html! {
                p {
                    @if matches!(actor, Actor::Person { .. }) { (text(say::END_ACCOUNT_TEXT)) " " }
                    (text(say::END_SESSIONS_TEXT))
                    @if !user.tokens.is_empty() { " " (text(say::END_TOKENS_TEXT)) }
                    @if actor == Actor::Operator { " " (text(say::END_OPERATOR_TEXT)) }
                    @if is_own { " " strong { (text(say::END_OWN_TEXT)) } }
                }
                p { button.button.second type="submit" { (text(say::END_NOW)) span.hidden { ": " (name) } } }
            }))
        }
    }
}
