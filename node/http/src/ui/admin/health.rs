//! The node health page, which shows signed-in users the result of each health check.

use axum::extract::State;
use axum::response::Response;
use dela_catalogue::language::{Words, words};
use dela_core::reports::health::FullHealth;
use dela_protocol::api::{HealthPart, HealthState};
use maud::{Markup, html};

use super::FormPage;
use super::auth::SignedIn;
use crate::ui::App;
use crate::ui::i18n::replicas;

pub(super) const NAME: Words = words("Hur noden mår", "Node health");
pub(super) const TEXT: Words = words(
    "Klocka, disk, kopior hos andra, nycklar, säkerhetskopia: vad någon behöver se till.",
    "Check whether the clock, disk, replication, keys or backups need attention.",
);

pub(super) async fn page(State(app): State<App>, signed: SignedIn) -> Response {
    let examined = app.clone();
    let report = move |sheet: &FormPage<'_>| {
        examined.reporter().health_for(sheet.holder.role, sheet.language())
    };
    Box::pin(signed.show(app, move |_, sheet| Ok(show(sheet, &report(sheet)?)))).await
}

fn show(sheet: &FormPage<'_>, report: &FullHealth) -> Markup {
    let mut parts: Vec<_> = report.all().collect();
    // What cannot wait comes first.
    parts.sort_by_key(|part| core::cmp::Reverse(part.state));
    let main = html! {
        h1 { (sheet.text(NAME)) }
        dl.health {
            @for part in parts {
                dt { (title(sheet, &part.part)) " " span class=(class(part.state)) { (sheet.text(state(part.state))) } }
                dd {
                    (part.message)
                    @if let Some(hint) = &part.hint { p.quiet { (hint) } }
                }
            }
        }
        p.quiet {
            (sheet.text(words("Samma svar ger ", "You can also get this report from "))) code { "dela doctor" }
            (sheet.text(words(", och som mätvärden ", ", or as metrics from "))) code { "/metrics" } "."
        }
    };
    sheet.around(sheet.text(NAME), "/share/health", &main)
}

fn class(state: HealthState) -> &'static str {
    match state {
        HealthState::Good | HealthState::Unknown => "quiet",
        HealthState::Warning | HealthState::Bad => "warning",
    }
}

fn state(state: HealthState) -> Words {
    match state {
        HealthState::Good => words("bra", "OK"),
        HealthState::Unknown => words("går inte att veta", "unknown"),
        HealthState::Warning => words("se till det någon dag", "needs attention soon"),
        HealthState::Bad => words("se till det nu", "needs attention now"),
    }
}

fn title<'a>(sheet: &FormPage<'_>, check: &'a str) -> &'a str {
    match HealthPart::ALL.into_iter().find(|part| part.name() == check) {
        Some(part) => sheet.text(name(part)),
        None if check == "files" => sheet.text(words("Delade filer", "Shared files")),
        None if check == "trash" => sheet.text(super::trash::NAME),
        None if check == "links" => sheet.text(crate::ui::i18n::links::LINKS),
        None if check == "replicas" => sheet.text(replicas::OURS),
        None if check == "holding" => sheet.text(replicas::THEIRS),
        None if check == "removals" => sheet.text(replicas::REMOVALS),
        None => check,
    }
}

fn name(part: HealthPart) -> Words {
    match part {
        HealthPart::Service => words("Drift", "Service"),
        HealthPart::Clock => words("Klocka", "Clock"),
        HealthPart::Disk => words("Disk", "Disk"),
        HealthPart::Peers => words("Andra noder", "Other nodes"),
        HealthPart::Reach => words("Nås utifrån", "Reachability"),
        HealthPart::Copies => words("Katalogen hos andra", "Replication to other nodes"),
        HealthPart::Sources => words("Källor", "Sources"),
        HealthPart::Keys => words("Nycklar", "Keys"),
        HealthPart::Backup => words("Säkerhetskopia", "Backup"),
        HealthPart::Version => words("Version", "Version"),
        HealthPart::Council => words("Federationens råd", "Federation council"),
        HealthPart::Questions => words("Frågor till er", "Questions for you"),
    }
}
