//! The admin page for access tokens and the audit log. It requires the govern role.

use axum::extract::State;
use axum::response::Response;
use dela_catalogue::language::{Words, words};
use dela_core::identity::tokens::{NAME_CHARS_MAX, TokenFault};
use dela_os::clock::now;
use dela_protocol::api::{Deed, MadeToken, NamedToken, NewToken, Role, Trace};
use maud::{Markup, html};

use super::FormPage;
use super::auth::{SignedIn, Submitted, apart};
use super::layout::go;
use crate::error::ApiError;
use crate::session::Secret;
use crate::ui::App;
use crate::ui::public::dataset::date;

pub(super) const PATH: &str = "/share/access";
pub(super) const NAME: Words = words("Vem som får göra vad", "Access and audit log");
pub(super) const TEXT: Words = words(
    "Ge medarbetare och program egna nycklar, och se vem som har gjort vad.",
    "Give colleagues and programs their own tokens, and view the audit log.",
);

/// How many deeds are shown: the page stays below 100 kB.
const SHOWN: usize = 100;

/// A token to be shown once.
#[derive(Debug)]
pub(crate) struct NewTokenView {
    name: String,
    token: Secret,
}

/// The tokens, and what was done.
pub(super) async fn page(State(app): State<App>, signed: SignedIn) -> Response {
    let fault = signed.asked("fault");
    let made = app.with_workspace(&signed.key, |workspace| workspace.made.take()).flatten();
    let access = app.access.clone();
    let make = move |_: &_, sheet: &FormPage<'_>| {
        let trace = access.trace().read(None, SHOWN).map_err(|error| ApiError::internal(&error))?;
        let tokens = access.tokens().list(now()).tokens;
        Ok(show(sheet, &tokens, &trace, made.as_ref(), &fault))
    };
    signed.show(app, make).await
}

/// Makes a token, which the page then shows once.
pub(super) async fn add(State(app): State<App>, submitted: Submitted) -> Response {
    let Submitted { signed, fields } = submitted;
    let until = Some(fields.one("until").to_owned()).filter(|day| !day.is_empty());
    let role = fields.one("role").parse().unwrap_or(Role::Read);
    let new = NewToken { name: fields.one("name").to_owned(), role, until };
    signed.about.is(format_args!("{}: {role}", new.name));
    let tokens = app.access.tokens().clone();
    let fault = match apart(signed.language(), move || Ok(tokens.add(new, now()))).await {
        Err(response) => return response,
        Ok(Ok(MadeToken { token, named })) => {
            let made = NewTokenView { name: named.name, token: Secret::of(token) };
            app.with_workspace(&signed.key, |workspace| workspace.made = Some(made));
            return go(signed.language(), PATH, [], "made");
        }
        Ok(Err(TokenFault::File(error))) => {
            return super::auth::refused(ApiError::internal(&error), signed.language());
        }
        Ok(Err(TokenFault::BadEnd(_))) => "end",
        Ok(Err(TokenFault::Known(_))) => "known",
        Ok(Err(TokenFault::TooMany)) => "many",
        Ok(Err(TokenFault::BadName | TokenFault::NotFound(_))) => "name",
    };
    go(signed.language(), PATH, [("fault", fault)], "add")
}

/// Revokes a token.
pub(super) async fn revoke(State(app): State<App>, submitted: Submitted) -> Response {
    let Submitted { signed, fields } = submitted;
    let name = fields.one("name").to_owned();
    signed.about.is(&name);
    let tokens = app.access.tokens().clone();
    match apart(signed.language(), move || Ok(tokens.revoke(&name, now())?)).await {
        Ok(_) => go(signed.language(), PATH, [], ""),
        Err(response) => response,
    }
}

fn show(
    sheet: &FormPage<'_>,
    tokens: &[NamedToken],
    trace: &Trace,
    made: Option<&NewTokenView>,
    fault: &str,
) -> Markup {
    let text = |words| sheet.text(words);
    let main = html! {
        h1 { (text(NAME)) }
        @if let Some(NewTokenView { name, token }) = made {
            div.done #made role="status" {
                p { "✓ " (text(words("Nyckeln är gjord för", "Token created for"))) " " strong { (name) } "." }
                p { code { (token.reveal()) } }
                p {
                    (text(words(
                        "Kopiera den nu och lämna den så att ingen annan ser den. Den visas aldrig igen.",
                        "Copy the token now and pass it on securely. It will not be shown again.",
                    )))
                }
            }
        }
        section {
            h2 { (text(words("Nycklar", "Tokens"))) }
            @if tokens.is_empty() {
                p { (text(words("Det finns ingen mer än din egen.", "There are no tokens apart from your own."))) }
            } @else { (table_of_tokens(sheet, tokens)) }
        }
        (form(sheet, fault))
        section {
            h2 { (text(words("Vem som har gjort vad", "Audit log"))) }
            @if trace.deeds.is_empty() {
                p { (text(words("Ingenting ännu.", "No entries yet."))) }
            } @else { (table_of_deeds(sheet, &trace.deeds)) }
            @if trace.next.is_some() {
                p { (text(words("Det som är äldre visar ", "To see older entries, run "))) code { "dela audit-log" } "." }
            }
        }
    };
    sheet.around(text(NAME), PATH, &main)
}

const fn means(role: Role) -> Words {
    match role {
        Role::Read => words(
            "read: se källor, länkar och hur noden mår",
            "read: view sources, links and node health",
        ),
        Role::Publish => words(
            "publish: också lägga in, ändra och ta bort det vi publicerar",
            "publish: also add, change and withdraw what we publish",
        ),
        Role::Govern => words(
            "govern: också rösta, byta nycklar, flytta, blockera och dela ut nycklar",
            "govern: also vote, replace keys, move, block and issue tokens",
        ),
    }
}

fn form(sheet: &FormPage<'_>, fault: &str) -> Markup {
    let text = |words| sheet.text(words);
    let wrong = match fault {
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
        _ => words("", ""),
    };
    html! {
        section #add {
            h2 { (text(words("Gör en nyckel", "Create a token"))) }
            @if !text(wrong).is_empty() { div.errors role="alert" { p { (text(wrong)) } } }
            form method="post" action=(sheet.path(PATH)) {
                (sheet.csrf_field())
                div.field {
                    label for="name" { (text(words("För vem eller vad", "Who or what is it for?"))) }
                    p.hint #name-hint {
                        (text(words("Ett namn för varje person och varje program.", "Use a separate name for each person or program.")))
                    }
                    input #name name="name" required maxlength=(NAME_CHARS_MAX) autocomplete="off"
                        aria-describedby="name-hint";
                }
                fieldset.field {
                    legend { (text(words("Får", "Role"))) }
                    @for role in Role::ALL {
                        div.choice {
                            input id=(role) type="radio" name="role" value=(role) checked[role == Role::Publish];
                            label for=(role) { (text(means(role))) }
                        }
                    }
                }
                div.field {
                    label for="until" { (text(words("Till och med (kan vara tomt)", "Valid until (optional)"))) }
                    input #until type="date" name="until";
                }
                p { button.button type="submit" { (text(words("Gör en nyckel", "Create a token"))) } }
            }
        }
    }
}

fn table_of_tokens(sheet: &FormPage<'_>, tokens: &[NamedToken]) -> Markup {
    let text = |words| sheet.text(words);
    let revoke = text(words("Ta bort", "Revoke"));
    html! {
        div.scroll {
            table {
                thead {
                    tr {
                        th scope="col" { (text(words("För", "For"))) }
                        th scope="col" { (text(words("Roll", "Role"))) }
                        th scope="col" { (text(words("Gjord", "Created"))) }
                        th scope="col" { (text(words("Till och med", "Valid until"))) }
                        th scope="col" { (revoke) }
                    }
                }
                tbody {
                    @for one in tokens {
                        tr {
                            th scope="row" { (one.name) }
                            td { (one.role) }
                            td { (date(&one.made_at.to_string())) }
                            td {
                                @if let Some(until) = &one.until { (until) }
                                @if one.has_ended { " " (text(words("(har gått ut)", "(expired)"))) }
                            }
                            td {
                                form method="post" action=(sheet.path("/share/access/revoke")) {
                                    (sheet.csrf_field())
                                    input type="hidden" name="name" value=(one.name);
                                    button.plain type="submit" { (revoke) span.hidden { " " (one.name) } }
                                }
                            }
                        }
                    }
                }
            }
        }
    }
}

fn table_of_deeds(sheet: &FormPage<'_>, deeds: &[Deed]) -> Markup {
    let text = |words| sheet.text(words);
    html! {
        div.scroll tabindex="0" role="region" aria-label=(text(words("Vem som har gjort vad", "Audit log"))) {
            table {
                thead {
                    tr {
                        th scope="col" { (text(words("När (UTC)", "When (UTC)"))) }
                        th scope="col" { (text(words("Vem", "Who"))) }
                        th scope="col" { (text(words("Vad", "Action"))) }
                        th scope="col" { (text(words("Svar", "Status"))) }
                    }
                }
                tbody {
                    @for deed in deeds {
                        tr {
                            td { (deed.at.to_string().get(..16).unwrap_or_default().replace('T', " ")) }
                            td { (deed.who) }
                            td {
                                code { (deed.method) " " (deed.path) }
                                @if deed.dry_run { " " (text(words("(bara på prov)", "(dry run)"))) }
                                @if let Some(about) = &deed.about { div.quiet { (about) } }
                            }
                            td { @if let Some(status) = deed.status { (status) } @else { "–" } }
                        }
                    }
                }
            }
        }
    }
}
