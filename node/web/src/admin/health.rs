//! The node health page, which shows signed-in users the problems and each health check.

use axum::response::Response;
use dela_catalogue::language::{Words, words};
use dela_core::reports::health::FullHealth;
use dela_http::App;
use dela_protocol::api::{HealthPart, HealthState};
use maud::{Html, html};

use super::AdminUi;
use super::auth::{SignedIn, Submitted, run_blocking};
use super::findings::technical;
use super::layout::redirect_to_fragment;
use crate::i18n::admin::{self as msg, failures};
use crate::i18n::notes::moderation;
use crate::i18n::{general, jobs, links, replicas};
use crate::page::PageResult;

pub(super) mod problems;

pub(super) const PATH: &str = "/share/health";
pub(super) const MAIL_PATH: &str = "/share/health/mail";
pub(super) const ACCEPT_PATH: &str = "/share/health/accept";
pub(super) const NAME: Words = words("Driftstatus", "Node health");

const ELSEWHERE: Words = words(
    "Samma rapport ges av `dela doctor`, och som mätvärden av `/metrics`.",
    "You can also get this report from `dela doctor`, or as metrics from `/metrics`.",
);
const UPLOAD_AGAIN: Words = words(
    "Om en fil inte återställs av sig själv kan du ladda upp den igen under",
    "If a file is not recovered automatically, you can upload it again under",
);
const CHECKS: Words = words("Kontroller", "Checks");
const SEE: Words = words("Läs mer och åtgärda under", "For details and actions, see");

pub(super) async fn page(app: App, signed: SignedIn) -> Response {
    let recipients = app.mailer.as_ref().map(|mailer| mailer.recipients().join(", "));
    let is_sent = signed.param("done") == "mail";
    let node = app.clone();
    let render = move |_: &_, ui: &AdminUi<'_>| {
        let report = node.reporter().health_for(ui.holder.role, ui.language())?;
        Ok(health_page(ui, &report, &mail_section(ui, recipients, is_sent)))
    };
    Box::pin(signed.show(app, render)).await
}

/// Sends a test e-mail. A failure appears among the problems.
pub(super) async fn test_mail(app: App, Submitted { signed, .. }: Submitted) -> PageResult {
    let done = if app.test_mail().await.is_ok() { "mail" } else { "problems" };
    redirect_to_fragment(signed.language(), PATH, [("done", done)], done)
}

pub(super) async fn accept_single_copy(
    app: App,
    Submitted { signed, .. }: Submitted,
) -> PageResult {
    let language = signed.language();
    run_blocking(move || Ok(app.reporter().accept_single_copy(language)?)).await?;
    redirect_to_fragment(language, PATH, [], "problems")
}

fn mail_section(ui: &AdminUi<'_>, recipients: Option<String>, is_sent: bool) -> Html {
    html! {
        h2 #mail { (ui.text(jobs::MAIL)) }
        @if is_sent { (ui.success(jobs::MAIL_SENT)) }
        @if let Some(recipients) = recipients {
            p { (ui.text(jobs::MAIL_TO)) " " (recipients) }
            @if ui.may_open(MAIL_PATH) { (ui.form(MAIL_PATH, &[], &ui.button(jobs::TEST_MAIL, &""))) }
        } @else {
            p { (ui.text(jobs::NO_MAIL)) }
        }
    }
}

fn health_page(ui: &AdminUi<'_>, report: &FullHealth, mail: &Html) -> Html {
    let mut parts: Vec<_> = report.all().collect();
    // The most urgent checks come first.
    parts.sort_by_key(|part| core::cmp::Reverse(part.state));
    let main = html! {
        h1 { (ui.text(NAME)) }
        (problems::all(ui, &report.more.problems))
        h2 { (ui.text(CHECKS)) }
        dl.health {
            @for part in parts {
                dt { (check_title(ui, &part.part)) " " span class=(state_class(part.state)) { (ui.text(state_label(part.state))) } }
                dd { (check_details(ui, &part.part, part.state, &part.message, part.hint.as_deref())) }
            }
        }
        (mail)
        (technical::folded(ui.language(), &technical::with_code(ui.text(ELSEWHERE))))
    };
    ui.in_layout(ui.text(NAME), PATH, &main)
}

/// Shows the result of a check and who can act on it. The hints are written for `dela doctor`, so
/// they are folded.
fn check_details(
    ui: &AdminUi<'_>,
    check: &str,
    state: HealthState,
    message: &str,
    hint: Option<&str>,
) -> Html {
    let plain = technical::before_commands(message);
    let is_cut = plain != message;

    // A node without any peers can join a federation on the page.
    let is_alone = check == HealthPart::Peers.name() && state == HealthState::Warning;
    let page = page_for(check).or(is_alone.then_some(("/share/federation", general::FEDERATION)));

    html! {
        (plain) @if is_cut && !plain.is_empty() { "." }
        @if hint.is_some() {
            @if let Some((path, name)) = page.filter(|(path, _)| ui.may_open(path)) {
                p.quiet {
                    (ui.text(if check == "files" { UPLOAD_AGAIN } else { SEE })) " "
                    a href=(ui.path(path)) { (ui.text(name)) } "."
                }
            } @else if state != HealthState::Good && page.is_none() {
                p.quiet { (ui.text(failures::ASK_IT)) }
            }
        }
        @if is_cut || hint.is_some() {
            (technical::folded(ui.language(), &html! {
                @if is_cut { (technical::with_code(message)) }
                @if let Some(hint) = hint { (technical::with_code(hint)) }
            }))
        }
    }
}

/// Returns the page on which staff can act on a check. Only IT can act on the others.
fn page_for(check: &str) -> Option<(&'static str, Words)> {
    let part = HealthPart::ALL.into_iter().find(|part| part.name() == check);
    Some(match (part, check) {
        (Some(HealthPart::Sources), _) => ("/share/sources", msg::SOURCES),
        (Some(HealthPart::Questions), _) => (super::notes::PATH, moderation::NAME),
        (Some(HealthPart::Council), _) => ("/share/federation", general::FEDERATION),
        (None, "files") => ("/share/datasets", msg::OWN),
        (None, "trash") => (super::trash::PATH, super::trash::NAME),
        (None, "links") => (super::links::PATH, links::LINKS),
        (None, "replicas" | "removals") => (super::replicas::PATH, general::COPIES_OF_FILES),
        _ => return None,
    })
}

fn state_class(state: HealthState) -> &'static str {
    match state {
        HealthState::Good | HealthState::Unknown => "quiet",
        HealthState::Warning | HealthState::Bad => "warning",
    }
}

fn state_label(state: HealthState) -> Words {
    match state {
        HealthState::Good => words("bra", "OK"),
        HealthState::Unknown => words("okänt", "unknown"),
        HealthState::Warning => words("bör åtgärdas", "needs attention soon"),
        HealthState::Bad => words("måste åtgärdas nu", "needs attention now"),
    }
}

/// Returns the translated title of a health check, or its id if the check is unknown.
fn check_title<'a>(ui: &AdminUi<'_>, check: &'a str) -> &'a str {
    match HealthPart::ALL.into_iter().find(|part| part.name() == check) {
        Some(part) => ui.text(part_name(part)),
        None if check == "files" => ui.text(words("Publicerade filer", "Shared files")),
        None if check == "trash" => ui.text(super::trash::NAME),
        None if check == "links" => ui.text(links::LINKS),
        None if check == "replicas" => ui.text(replicas::OURS),
        None if check == "holding" => ui.text(replicas::THEIRS),
        None if check == "removals" => ui.text(replicas::REMOVALS),
        None if check == "records" => ui.text(words("Uppgifter som saknas", "Missing records")),
        None if check == "space" => ui.text(words("Utrymme", "Space used")),
        None => check,
    }
}

fn part_name(part: HealthPart) -> Words {
    match part {
        HealthPart::Service => words("Drift", "Service"),
        HealthPart::Clock => words("Klocka", "Clock"),
        HealthPart::Disk => words("Disk", "Disk"),
        HealthPart::Peers => words("Andra webbplatser", "Other nodes"),
        HealthPart::Reach => words("Nås utifrån", "Reachability"),
        HealthPart::Copies => words("Katalogen hos andra", "Replication to other nodes"),
        HealthPart::Sources => words("Källor", "Sources"),
        HealthPart::Keys => words("Nycklar", "Keys"),
        HealthPart::Backup => words("Säkerhetskopia", "Backup"),
        HealthPart::Version => words("Version", "Version"),
        HealthPart::Council => words("Nätverkets råd", "Federation council"),
        HealthPart::Questions => words("Frågor till er", "Questions for you"),
    }
}
