//! How the node is in each part that somebody has to look after, for who is signed in.

use axum::extract::State;
use axum::response::Response;
use dela_catalogue::language::{Words, words};
use dela_protocol::api::{HealthPart, HealthState};
use maud::{Markup, html};

use super::super::App;
use super::FormPage;
use super::signed::SignedIn;
use crate::http::health::FullHealth;

pub(super) const NAME: Words = words("Hur noden mår", "How the node is");
pub(super) const TEXT: Words = words(
    "Klocka, disk, kopior hos andra, nycklar, säkerhetskopia: vad någon behöver se till.",
    "Clock, disk, copies elsewhere, keys, backup: what somebody has to look after.",
);

pub(super) async fn page(State(app): State<App>, signed: SignedIn) -> Response {
    let examined = app.clone();
    let report =
        move |sheet: &FormPage<'_>| examined.health_for(sheet.holder.role, sheet.language());
    signed.show(app, move |_, sheet| Ok(show(sheet, &report(sheet)?))).await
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
            (sheet.text(words("Samma svar ger ", "The same is told by "))) code { "dela doctor" }
            (sheet.text(words(", och som mätvärden ", ", and as metrics by "))) code { "/metrics" } "."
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
        HealthState::Good => words("bra", "good"),
        HealthState::Unknown => words("går inte att veta", "cannot be known"),
        HealthState::Warning => words("se till det någon dag", "look at it some day"),
        HealthState::Bad => words("se till det nu", "look at it now"),
    }
}

fn title<'a>(sheet: &FormPage<'_>, check: &'a str) -> &'a str {
    match HealthPart::ALL.into_iter().find(|part| part.name() == check) {
        Some(part) => sheet.text(name(part)),
        None if check == "files" => sheet.text(words("Delade filer", "Shared files")),
        None if check == "trash" => sheet.text(super::trash::NAME),
        None => check,
    }
}

fn name(part: HealthPart) -> Words {
    match part {
        HealthPart::Service => words("Drift", "Service"),
        HealthPart::Clock => words("Klocka", "Clock"),
        HealthPart::Disk => words("Disk", "Disk"),
        HealthPart::Peers => words("Andra noder", "Other nodes"),
        HealthPart::Reach => words("Nås utifrån", "Reached from outside"),
        HealthPart::Copies => words("Katalogen hos andra", "The catalogue elsewhere"),
        HealthPart::Sources => words("Källor", "Sources"),
        HealthPart::Keys => words("Nycklar", "Keys"),
        HealthPart::Backup => words("Säkerhetskopia", "Backup"),
        HealthPart::Version => words("Version", "Version"),
        HealthPart::Council => words("Federationens råd", "The federation's council"),
        HealthPart::Questions => words("Frågor till er", "Questions to you"),
    }
}
