//! The admin page for sessions, access tokens and the audit log. It requires the govern role.

use axum::response::Response;
use dela_catalogue::language::{Words, words};
use dela_core::identity::actor::Actor;
use dela_core::identity::tokens::{NAME_CHARS_MAX, TokenFault, Tokens};
use dela_http::App;
use dela_http::access::{audit_sentence, hash};
use dela_http::error::ApiError;
use dela_http::middleware::audit::read_log;
use dela_http::middleware::signed_in;
use dela_http::session::{Credential, Secret};
use dela_os::clock::now;
use dela_protocol::api::{MadeToken, NamedToken, NewToken, Role, UserAccess};
use maud::{Html, html};

use super::AdminUi;
use super::auth::{SignedIn, Submitted, run_blocking};
use super::layout::{redirect, redirect_to_fragment};
use crate::admin::Workspaces as _;
use crate::components::headings::Heading::Plain;
use crate::components::headings::scrolling_table;
use crate::components::time;
use crate::components::time::moment;
use crate::i18n::sign_in as msg;
use crate::page::PageResult;

mod audit_log;
pub(super) mod users;

pub(super) const PATH: &str = "/share/access";
pub(super) const REVOKE_LINKS_PATH: &str = "/share/access/revoke-links";
pub(super) const NAME: Words = words("Vem som får göra vad", "Access and audit log");

/// The number of audit log entries on a page, which keeps it below 100 kB.
const ENTRIES_SHOWN: usize = 50;

/// A token to be shown once.
#[derive(Debug)]
pub(crate) struct NewTokenView {
    name: String,
    token: Secret,
    until: Option<String>,
    /// Whether its creator will sign in with it from now on.
    is_own: bool,
}

/// The page's content, apart from the audit log.
struct AccessView<'a> {
    tokens: &'a Tokens,
    users: Vec<UserAccess>,
    /// Whether a user's access was just ended.
    has_ended: bool,
    unused_links: usize,
    made: Option<NewTokenView>,
    fault: String,
    user: Actor<'a>,
    has_sign_on: bool,
}

/// Shows the tokens and the audit log.
pub(super) async fn page(app: App, signed: SignedIn) -> Response {
    let fault = signed.param("fault");
    let after = signed.param("after").parse().ok();
    let has_ended = signed.param("done") == "ended";
    // A new token is taken out of the session, so that it is shown only once.
    let new_token = app.with_workspace(&signed.key, |workspace| workspace.made.take()).flatten();

    let node = Box::new(app.clone());
    let who = signed.who.clone();
    let render = move |_: &_, ui: &AdminUi<'_>| {
        let (entries, next) = read_log(&node, after, ENTRIES_SHOWN)?;
        let tokens = node.access.tokens();
        let unused_links = match tokens.sign_in_links() {
            Some(links) => links.count(now()),
            None => Ok(0),
        };
        let view = AccessView {
            tokens,
            users: signed_in::users(&node).list(),
            has_ended,
            unused_links: unused_links.map_err(|error| ApiError::internal(&error))?,
            made: new_token,
            fault,
            user: Actor::parse(&who),
            has_sign_on: node.oidc.is_some(),
        };
        Ok(access_page(ui, &view, &audit_log::section(ui, &entries, after.is_some(), next)))
    };
    signed.show(app, render).await
}

/// Creates a token, which the page then shows once.
pub(super) async fn add(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let until = Some(fields.value("until").to_owned()).filter(|day| !day.is_empty());
    let role = fields.value("role").parse().unwrap_or(Role::Read);
    let request = NewToken { name: fields.value("name").to_owned(), role, until };
    signed.about.set_target(format_args!("{}: {role}", request.name));
    let is_own =
        fields.value("own") == "yes" && matches!(Actor::parse(&signed.who), Actor::Link(_));

    let tokens = app.access.tokens().clone();
    let who = signed.who.clone();
    let create = move || Ok(tokens.add_by(request, Actor::parse(&who), now()));
    let fault = match run_blocking(create).await? {
        Ok(MadeToken { token, named }) => {
            if is_own {
                // From now on the audit log names the person, and not the link.
                app.sessions.set_credential(&signed.key, Credential::Token(hash(&token)));
            }
            let new_token = NewTokenView {
                name: named.name,
                token: Secret::of(token),
                until: named.until,
                is_own,
            };
            app.with_workspace(&signed.key, |workspace| workspace.made = Some(new_token));
            return redirect_to_fragment(signed.language(), PATH, [], "made");
        }
        Err(TokenFault::File(error)) => return Err(ApiError::internal(&error).into()),
        Err(TokenFault::BadEnd(_)) => "end",
        Err(TokenFault::Known(_)) => "known",
        Err(TokenFault::TooMany) => "many",
        Err(TokenFault::BadName | TokenFault::NotFound(_)) => "name",
    };
    redirect_to_fragment(signed.language(), PATH, [("fault", fault)], "fault")
}

/// Revokes all unused one-time links.
pub(super) async fn revoke_links(app: App, submitted: Submitted) -> PageResult {
    let language = submitted.signed.language();
    let links = app.access.tokens().sign_in_links();
    let revoke = move || {
        links.map_or(Ok(()), |links| links.revoke_all()).map_err(|error| ApiError::internal(&error))
    };
    run_blocking(revoke).await?;
    redirect(language, PATH, [])
}

/// Revokes a token.
pub(super) async fn revoke(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let name = fields.value("name").to_owned();
    signed.about.set_target(&name);
    let tokens = app.access.tokens().clone();
    run_blocking(move || Ok(tokens.revoke(&name, now())?)).await?;
    redirect(signed.language(), PATH, [])
}

/// Enables a token that was disabled when the node went back in time.
pub(super) async fn enable(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let name = fields.value("name").to_owned();
    signed.about.set_target(&name);
    let tokens = app.access.tokens().clone();
    run_blocking(move || Ok(tokens.enable(&name, now())?)).await?;
    redirect(signed.language(), PATH, [])
}

/// Reminds the user of a one-time link to create a token. It is empty for other users.
pub(super) fn reminder(ui: &AdminUi<'_>) -> Html {
    // No token and no person has parentheses in their name.
    let came_by_link = ui.holder.name == ui.text(msg::LINK_USER);
    html! {
        @if came_by_link {
            p.done role="note" {
                (ui.text(msg::REMINDER)) " "
                a href=(ui.path(PATH)) { (ui.text(msg::REMINDER_LINK)) }
            }
        }
    }
}

fn access_page(ui: &AdminUi<'_>, view: &AccessView<'_>, audit_log: &Html) -> Html {
    let text = |words| ui.text(words);
    let tokens = view.tokens.list(now()).tokens;

    let main = html! {
        h1 { (text(NAME)) }
        @if let Some(fault) = fault_text(&view.fault) {
            div.errors #fault role="alert" { p { (text(fault)) } }
        }
        @if let Some(new_token) = &view.made { (new_token_notice(ui, new_token)) }
        @if matches!(view.user, Actor::Link(_)) { (own_token_form(ui, view.has_sign_on)) }
        section {
            h2 { (text(msg::TOKENS)) }
            @if tokens.is_empty() {
                p { (text(words("Det finns inga nycklar utöver huvudnyckeln.", "There are no tokens apart from the operator's."))) }
            } @else { (table_of_tokens(ui, &tokens, view.tokens)) }
            @if view.unused_links > 0 {
                (ui.form(REVOKE_LINKS_PATH, &[], &html! {
                    p {
                        (text(msg::UNUSED_LINKS)) " " (view.unused_links) ". "
                        button.plain type="submit" { (text(msg::REVOKE_LINKS)) }
                    }
                }))
            }
        }
        (new_token_form(ui, view.tokens.latest_expiry(view.user, now()).as_deref()))
        (users::section(ui, &view.users, view.user, view.has_ended))
        (audit_log)
    };
    ui.in_layout(text(NAME), PATH, &main)
}

fn new_token_notice(ui: &AdminUi<'_>, new_token: &NewTokenView) -> Html {
    let NewTokenView { name, token, until, is_own } = new_token;
    let text = |words| ui.text(words);
    html! {
        div.done #made role="status" {
            p { "✓ " (text(words("Nyckeln har skapats för", "Token created for"))) " " strong { (name) } "." }
            p { code { (token.reveal()) } }
            @if let Some(until) = until { p { (text(msg::VALID_UNTIL)) " " (until) "." } }
            @if *is_own {
                p { (text(msg::SAVE_OWN_TOKEN)) " " (ui.frame.absolute("/share").unwrap_or_default()) }
            } @else {
                p {
                    (text(words(
                        "Kopiera den nu och lämna den så att ingen annan ser den. Den visas aldrig igen.",
                        "Copy the token now and pass it on securely. It will not be shown again.",
                    )))
                }
            }
        }
    }
}

/// Returns the form with which the user of a one-time link creates a personal token.
fn own_token_form(ui: &AdminUi<'_>, has_sign_on: bool) -> Html {
    let text = |words| ui.text(words);
    html! {
        section #own {
            h2 { (text(msg::OWN_TOKEN)) }
            p {
                (text(msg::OWN_TOKEN_TEXT))
                @if has_sign_on { " " (text(msg::OWN_TOKEN_OR_SIGN_ON)) }
            }
            (ui.form(PATH, &[("own", &"yes"), ("role", &Role::Govern)], &html! {
                (ui.field("own-name", msg::YOUR_NAME, None, &html! {
                    input #own-name name="name" required maxlength=(NAME_CHARS_MAX) autocomplete="name";
                }))
                p { button.button type="submit" { (text(msg::CREATE_OWN_TOKEN)) } }
            }))
        }
    }
}

fn role_name(ui: &AdminUi<'_>, role: Role) -> &'static str {
    ui.text(role_description(role)).split(':').next().unwrap_or_default()
}

const fn role_description(role: Role) -> Words {
    match role {
        Role::Read => words(
            "Läsare: se källor, länkar och driftläge",
            "read: view sources, links and node health",
        ),
        Role::Publish => words(
            "Redaktör: också lägga in, ändra och ta bort det vi publicerar",
            "publish: also add, change and withdraw what we publish",
        ),
        Role::Govern => words(
            "Administratör: också rösta, byta nycklar, flytta, blockera och dela ut nycklar",
            "govern: also vote, replace keys, move, block and issue tokens",
        ),
    }
}

fn fault_text(fault: &str) -> Option<Words> {
    Some(match fault {
        "name" => words(
            "Namnet behövs: bokstäver, siffror, mellanslag och - _ . @, och inte operator.",
            "Enter a name using letters, digits, spaces and - _ . @. You cannot use the name \
             operator.",
        ),
        "end" => words("Sista dagen har redan varit.", "The expiry date must not be in the past."),
        "known" => words("Namnet är upptaget.", "A token with that name already exists."),
        "many" => words(
            "Det finns för många nycklar. Ta bort någon.",
            "There are too many tokens. Revoke one first.",
        ),
        "user" => msg::UNKNOWN_USER,
        _ => return None,
    })
}

/// Returns the form that creates a token, which must expire by `latest_expiry` if there is one.
fn new_token_form(ui: &AdminUi<'_>, latest_expiry: Option<&str>) -> Html {
    let text = |words| ui.text(words);
    html! {
        section #add {
            h2 { (text(words("Bjud in en kollega", "Create a token"))) }
            (ui.form(PATH, &[], &html! {
                @let label = words("För vem eller vad", "Who or what is it for?");
                @let hint = words("Ett namn för varje person och varje program.", "Use a separate name for each person or program.");
                (ui.field("name", label, Some(hint), &html! {
                    input #name name="name" required maxlength=(NAME_CHARS_MAX) autocomplete="off"
                        aria-describedby="name-hint";
                }))
                fieldset.field {
                    legend { (text(words("Får", "Role"))) }
                    @for role in Role::ALL {
                        div.choice {
                            input id=(role) type="radio" name="role" value=(role) checked[role == Role::Publish];
                            label for=(role) { (text(role_description(role))) }
                        }
                    }
                }
                div.field {
                    @if let Some(latest) = latest_expiry {
                        label for="until" { (text(msg::VALID_UNTIL)) }
                        p.hint #until-hint { (text(msg::OUTLIVES_ACCOUNT)) " " (latest) "." }
                        input #until type="date" name="until" required value=(latest) max=(latest)
                            aria-describedby="until-hint";
                    } @else {
                        label for="until" { (text(words("Till och med (kan vara tomt)", "Valid until (optional)"))) }
                        input #until type="date" name="until";
                    }
                }
                p { button.button type="submit" { (text(words("Bjud in en kollega", "Create a token"))) } }
            }))
        }
    }
}

fn table_of_tokens(ui: &AdminUi<'_>, tokens: &[NamedToken], stored: &Tokens) -> Html {
    let text = |words| ui.text(words);
    let revoke = words("Ta bort", "Revoke");

    html! {
        (scrolling_table(ui.frame, [
            Plain(words("För", "For")),
            Plain(words("Roll", "Role")),
            Plain(words("Gjord", "Created")),
            Plain(msg::VALID_UNTIL),
            Plain(revoke),
        ], &html! {
            @for token in tokens {
                tr {
                    th scope="row" { (token.name) }
                    td {
                        @if let Some(dataset) = stored.dataset_of(&token.name) {
                            (text(words("Får bara ladda upp filer till", "Can only upload files to"))) " "
                            a href=(ui.path(&format!("/dataset/{dataset}"))) { (dataset.short()) }
                        } @else { (role_name(ui, token.role)) }
                    }
                    td {
                        (time::day(token.made_at))
                        @if let Some(who) = stored.made_by(&token.name) {
                            div.quiet { (text(msg::MADE_BY)) " " (audit_sentence::actor(&who, ui.language())) }
                        }
                    }
                    td {
                        (token.until.as_deref().unwrap_or(text(msg::NO_EXPIRY)))
                        @if token.has_ended { " " (text(words("(har gått ut)", "(expired)"))) }
                        @if stored.is_disabled(&token.name) {
                            div.bad { (text(words("Avstängd efter en återställning", "Disabled after a restore"))) }
                            (ui.form("/share/access/enable", &[("name", &token.name)], &ui.button(words("Aktivera", "Enable"), &token.name)))
                        }
                    }
                    td {
                        (revocation(ui, &token.name, stored))
                    }
                }
            }
        }))
    }
}

/// The action that revokes a token. It first names all tokens that end with it.
fn revocation(ui: &AdminUi<'_>, name: &str, stored: &Tokens) -> Html {
    const ENDS: Words = words(
        "De här nycklarna slutar gälla, och alla som är inloggade med dem loggas ut:",
        "These tokens stop working, and everybody who has signed in with them is signed out:",
    );
    let names = stored.names_of_user(Actor::Token(name));
    html! {
        details {
            summary { (ui.text(words("Ta bort…", "Revoke…"))) span.hidden { " " (name) } }
            p { (ui.text(ENDS)) " " (names.join(", ")) }
            (ui.form("/share/access/revoke", &[("name", &name)], &ui.delete_button(words("Ja, ta bort", "Yes, revoke"), &name)))
        }
    }
}
