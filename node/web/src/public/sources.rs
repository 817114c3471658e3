//! The public status page for harvest sources. Source URLs and error messages are only available to
//! users with a token.
//!
//! Invariant: this page never shows a source's URL or any part of its response, because both can
//! reveal details of the agency's internal network.

use dela_catalogue::language::words;
use dela_protocol::api::{Outcome, Source, SourceState, SourcesStatus, Suspicion, Waiting};
use maud::{Html, html};

use crate::components::headings::Heading::{Number, Optional, Plain};
use crate::components::headings::scrolling_table;
use crate::components::layout::Frame;
use crate::components::time::moment;
use crate::i18n::admin;
use crate::i18n::language::{Language, Localised as _};

/// Returns one of two texts, by the language of the page.
fn pick(language: Language, swedish: &'static str, english: &'static str) -> &'static str {
    words(swedish, english).text(language)
}

/// Returns the title of the page.
pub(crate) fn name(language: Language) -> &'static str {
    pick(language, "Källor", "Sources")
}

/// Shows the warnings about sources that appear in the footer of every page.
pub(crate) fn footer(frame: &Frame, status: SourcesStatus) -> Html {
    let failing = [
        words("källa kan inte läsas", "source cannot be read"),
        words("källor kan inte läsas", "sources cannot be read"),
    ];
    let refused = [
        words("källa avvisades för sina fel", "source was rejected because of errors"),
        words("källor avvisades för sina fel", "sources were rejected because of errors"),
    ];
    let suspicious = [
        words("källa saknar mycket av vad den hade", "source is missing many of its records"),
        words("källor saknar mycket av vad de hade", "sources are missing many of their records"),
    ];
    let all =
        [(status.failing, failing), (status.refused, refused), (status.suspicious, suspicious)];
    html! {
        @for (count, text) in all { @if count > 0 { p.warning { (frame.counted(count, text)) } } }
    }
}

/// Returns the page.
pub(crate) fn page(frame: &Frame, sources: &[Source]) -> Html {
    let language = frame.language;
    let pick = |swedish, english| pick(language, swedish, english);

    let main = html! {
        div.wide {
            h1 { (name(language)) }
            @if sources.is_empty() {
                p { (pick("Webbplatsen har inga källor.", "This site has no sources.")) }
            } @else {
                (scrolling_table(frame, [
                    Plain(words("Källa", "Source")),
                    Plain(words("Status", "Status")),
                    Number(words("Poster", "Records")),
                    Plain(words("Senast läst", "Last read")),
                    Optional(words("Nästa gång", "Next read")),
                    Plain(words("Senaste ändring", "Last change")),
                ], &html! { @for source in sources { (source_row(language, source)) } }))
                @for source in sources.iter() { (source_warnings(language, source)) }
            }
            p.quiet {
                (pick(
                    "Webbplatsen läser sina källor regelbundet och publicerar det som har ändrats. \
                     Personal som loggar in ser källornas adresser och kan åtgärda fel.",
                    "This site reads its sources on a schedule and publishes any changes. Staff \
                     can sign in to see their addresses and resolve problems.",
                ))
            }
            p { a href=(frame.path("/share/sources")) { (frame.text(admin::MANAGE)) } }
        }
    };
    frame.in_layout(name(language), &html! {}, &main)
}

fn source_row(language: Language, source: &Source) -> Html {
    let never = pick(language, "aldrig", "never");
    let last_changing_run =
        source.runs.iter().find(|run| run.created + run.changed + run.withdrawn > 0);
    html! {
        tr {
            th scope="row" { code { (source.id) } }
            td { (state(language, source)) }
            td.number { (language.number(source.records)) }
            td { @match source.succeeded_at { Some(at) => (moment(at)), None => (never) } }
            td.later {
                @match source.next_run_at {
                    Some(at) => (moment(at)),
                    None => (pick(language, "för hand", "manual")),
                }
            }
            td {
                @match last_changing_run {
                    Some(run) => {
                        (moment(run.started_at)) ": "
                        "+" (language.number(run.created)) " "
                        "~" (language.number(run.changed)) " "
                        "−" (language.number(run.withdrawn))
                    },
                    None => "–",
                }
            }
        }
    }
}

pub(crate) fn state(language: Language, source: &Source) -> Html {
    let (mark, class, text) = match source.state {
        SourceState::InStep => ("✓", "good", pick(language, "Aktuell", "Up to date")),
        SourceState::New => ("…", "quiet", pick(language, "Ny", "New")),
        SourceState::Paused => ("…", "quiet", pick(language, "Pausad", "Paused")),
        SourceState::Waiting => ("…", "quiet", pick(language, "Avvaktar", "Waiting")),
        SourceState::Suspicious => ("⚠", "bad", pick(language, "Misstänkt", "Suspicious")),
        SourceState::Refused => ("⚠", "bad", pick(language, "Avvisad", "Rejected")),
        SourceState::Failing => ("⚠", "bad", pick(language, "Kan inte läsas", "Cannot be read")),
    };
    html! {
        span class=(class) { (mark) " " (text) }
        @if source.running_since.is_some() {
            " (" (pick(language, "läses nu", "being read")) ")"
        }
    }
}

/// Warns about a source's failed harvest or vanished records, and suggests an action.
fn source_warnings(language: Language, source: &Source) -> Html {
    let failed = source.runs.first().is_some_and(|run| run.outcome == Outcome::Failed);
    html! {
        @if failed && source.error.is_some() {
            p.warning {
                code { (source.id) } ": "
                @if source.state == SourceState::Refused {
                    (pick(language, "det senaste svaret innehöll fel och publicerades inte.",
                        "the last response had errors and was not published."))
                } @else {
                    (pick(language, "det senaste försöket misslyckades.", "the last attempt failed."))
                }
            }
        }
        @if let Some(waiting) = &source.waiting {
            p.warning[waiting.suspicion.is_some()] {
                code { (source.id) } ": " (self::waiting(language, waiting))
                @if waiting.suspicion.is_some() {
                    " " (pick(language, "Om det är meningen kan personalen godkänna ändringen.",
                        "If this is intended, staff can accept the change."))
                }
            }
        }
    }
}

pub(crate) fn waiting(language: Language, waiting: &Waiting) -> Html {
    let cause = match waiting.suspicion {
        None => pick(language, "försvann", "disappeared"),
        Some(Suspicion::Emptied) => {
            pick(language, "försvann, allt som fanns", "disappeared, leaving the source empty")
        }
        Some(Suspicion::Shrunk) => pick(language, "försvann på en gång", "disappeared at once"),
        Some(Suspicion::Replaced) => pick(
            language,
            "försvann, och lika många nya kom i stället",
            "disappeared, and the same number of new ones appeared",
        ),
    };
    let records = match waiting.records {
        1 => pick(language, "post", "record"),
        _ => pick(language, "poster", "records"),
    };
    html! {
        (language.number(waiting.records)) " " (records) " " (cause)
        " (" (moment(waiting.since)) "). "
        @match waiting.withdrawn_after {
            Some(at) => {
                (pick(language, "De avpubliceras efter ", "They will be withdrawn after ")) (moment(at))
                (pick(language, " om de inte kommer tillbaka.", " unless they come back."))
            },
            None => (pick(language, "De ligger kvar.", "They stay published.")),
        }
    }
}
