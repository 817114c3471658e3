//! An agency's page: its profile, its year on a printable sheet, and the state of its catalogue.

use dela_catalogue::calendar::Day;
use dela_core::publish::in_language;
use dela_core::query::UsageTotals;
use dela_core::query::statistics::history::Churn;
use dela_core::reports::annual::AnnualReport;
use dela_http::url;
use dela_protocol::api::{AgencyProfile, AgencyState, AgencySummary, KnownNode, NoteList};
use dela_protocol::dcat::Contact;
use dela_protocol::time::Timestamp;
use dela_tables::Sentence;
use maud::{Html, html};

use super::dataset::beginning;
use super::federation::meaning;
use super::notes;
use super::statistics::usage_link;
use crate::components::external_link;
use crate::components::layout::Frame;
use crate::components::time::local_day;
use crate::i18n::language::{Language, Localised as _};
use crate::i18n::notes::{BY_AGENCY, TO_AGENCY};
use crate::i18n::{federation as msg, general, uses};

/// How many of an agency's nodes are shown. It has one, or two during a migration.
const NODES_SHOWN: usize = 3;

/// Shows a catalogue's state with a symbol, so that it is not conveyed by colour alone.
pub(crate) fn state(frame: &Frame, state: AgencyState) -> Html {
    let text = frame.language.state(state);
    html! {
        @match state {
            AgencyState::Complete => span.good { "✓ " (text) },
            AgencyState::CatchingUp => span { "… " (text) },
            AgencyState::Stale | AgencyState::Withheld | AgencyState::Conflicting => {
                span.bad { "⚠ " (text) }
            },
        }
    }
}

/// Shows the date of a timestamp in words: today, yesterday, 26 November 2026.
pub(crate) fn when(language: Language, at: Timestamp, now: Timestamp) -> Html {
    html! { time datetime=(at) { (in_words(language, local_day(at), local_day(now))) } }
}

/// Formats a date in words: today, yesterday, 26 November 2026.
pub(crate) fn in_words(language: Language, day: Day, today: Day) -> String {
    match today.number().saturating_sub(day.number()) {
        0 => general::TODAY.text(language).to_owned(),
        1 => general::YESTERDAY.text(language).to_owned(),
        _ => day.long(language),
    }
}

/// The content of an agency's page.
pub(crate) struct AgencyView {
    pub(crate) year: AnnualReport,
    /// Its changes in the last 30 days.
    pub(crate) recent_changes: Churn,
    /// The first day on which changes were counted.
    pub(crate) counted_since: Option<Day>,
    /// The nodes that claim to belong to it.
    pub(crate) nodes: Vec<KnownNode>,
    /// The requests and questions addressed to it.
    pub(crate) requests: NoteList,
    /// The lessons, uses and tools that it has published as notes.
    pub(crate) published: NoteList,
    /// The usage counts of its data.
    pub(crate) used: UsageTotals,
    /// What the other members would lose with it.
    pub(crate) dependants: Vec<Sentence>,
}

/// Returns the page of an agency.
pub(crate) fn page(frame: &Frame, view: &AgencyView, now: Timestamp) -> Html {
    let agency = &view.year.agency;
    let id = agency.id.to_string();
    let empty_profile = AgencyProfile::default();
    let profile = agency.profile.as_ref().unwrap_or(&empty_profile);

    let feed = url::with_query(
        "/feeds/search.atom",
        [("agency", id.as_str()), ("lang", frame.language.tag())],
    );
    let head = html! {
        link rel="alternate" type="application/atom+xml" title=(agency.name) href=(feed);
    };

    let name = frame.language.choose_text(&profile.names);
    let (name, lang) = name.unwrap_or((&agency.name, None));

    let main = html! {
        div.wide.dataset {
            article {
                p.by { a href=(frame.path("/agencies")) { (frame.text(crate::i18n::network::MEMBERS)) } }
                h1 lang=[lang] { (name) }
                p.tags {
                    (state(frame, agency.state))
                    @if agency.own { span.tag { (frame.text(general::OWN)) } }
                }
                @if agency.state != AgencyState::Complete {
                    p.warning role="note" { (frame.text(meaning(agency.state))) }
                }
                (description(frame, profile))
                p.actions {
                    a.button href=(frame.url("/search", [("agency", &*id)])) {
                        (frame.text(msg::SHOW_ALL)) " (" (frame.language.number(agency.datasets)) ")"
                    }
                    a.button.second href=(frame.url("/report", [("agency", &*id)])) { (frame.text(msg::MORE_INSIGHT)) }
                }
                (super::annual_report::sheet(frame, &view.year))
                (notes::section(frame, TO_AGENCY, &[("about", &id)], &view.requests))
                (notes::section(frame, BY_AGENCY, &[("agency", &id)], &view.published))
                p { a href=(feed) rel="nofollow" { (frame.text(general::FOLLOW_AGENCY)) } }
                (dependants(frame, &view.dependants))
                (technical_details(frame, &id, agency))
            }
            aside aria-label=(frame.text(general::ABOUT)) {
                (freshness(frame, view, now))
                (usage_section(frame, &id, view.used))
                (contact(frame, agency, profile))
                (node_status(frame, view, now))
            }
        }
    };
    frame.in_layout(&agency.name, &head, &main)
}

fn dependants(frame: &Frame, sentences: &[Sentence]) -> Html {
    html! {
        @if !sentences.is_empty() {
            details #dependants {
                summary { (frame.text(crate::i18n::network::DEPENDANTS)) }
                ul { @for sentence in sentences { li { (in_language(sentence, frame.language)) } } }
            }
        }
    }
}

fn description(frame: &Frame, profile: &AgencyProfile) -> Html {
    html! {
        @if let Some((text, lang)) = frame.language.choose_text(&profile.description) {
            div.description lang=[lang] {
                (beginning(text, DESCRIPTION_BYTES_MAX))
            }
        }
    }
}

/// How much of a catalogue's description is shown, which is usually a paragraph or two.
const DESCRIPTION_BYTES_MAX: usize = 1_500;

/// States when the catalogue was last confirmed, and when the next confirmation is due.
fn freshness(frame: &Frame, view: &AgencyView, now: Timestamp) -> Html {
    let language = frame.language;
    let agency = &view.year.agency;
    html! {
        section {
            h2 { (frame.text(msg::FRESHNESS)) }
            @match agency.confirmed_at {
                None => p { (frame.text(msg::NOT_CONFIRMED)) },
                Some(at) => p { (frame.text(msg::CONFIRMED_AT)) " " (when(language, at, now)) "." },
            }
            @if let Some(deadline) = agency.confirm_by {
                @let label = if deadline < now { msg::CONFIRM_BY_PAST } else { msg::CONFIRM_BY };
                p { (frame.text(label)) " " (when(language, deadline, now)) "." }
            }
            (recent_changes(frame, view, now))
        }
    }
}

/// Summarises the changes in the last 30 days, or since counting began if that is later.
fn recent_changes(frame: &Frame, view: &AgencyView, now: Timestamp) -> Html {
    let language = frame.language;
    let Some(since) = view.counted_since else {
        return html! { p.quiet { (frame.text(msg::LATELY_UNKNOWN)) } };
    };
    let covers_30_days = Day::of(now).number().saturating_sub(since.number()) >= 30;
    let churn = view.recent_changes;
    html! {
        p {
            @if covers_30_days { (frame.text(msg::LATELY)) ": " } @else {
                (frame.text(msg::LATELY_SINCE)) " " (since.long(language)) ": "
            }
            @if churn.total() == 0 { (frame.text(msg::LATELY_NOTHING)) } @else {
                (frame.text(msg::RECORDS_NEW)) " " (language.number(churn.created)) ", "
                (frame.text(msg::RECORDS_CHANGED)) " " (language.number(churn.changed)) ", "
                (frame.text(msg::RECORDS_WITHDRAWN)) " " (language.number(churn.withdrawn))
            }
            "."
        }
    }
}

/// Shows the usage count.
fn usage_section(frame: &Frame, id: &str, used: UsageTotals) -> Html {
    html! {
        @if used.uses.total() > 0 { section {
            h2 { (frame.text(uses::TITLE)) }
            p { (usage_link(frame, used, ("agency", id))) "." }
        } }
    }
}

fn contact(frame: &Frame, agency: &AgencySummary, profile: &AgencyProfile) -> Html {
    let has_values = |contact: &&Contact| {
        let Contact { name, email, telephone, url } = contact;
        [name, email, telephone, url].iter().any(|values| !values.is_empty())
    };
    let contacts: Vec<_> =
        profile.contact_point.iter().filter(has_values).take(CONTACTS_SHOWN).collect();

    html! {
        section {
            h2 { (frame.text(general::CONTACT)) }
            @if contacts.is_empty() { p.quiet { (frame.text(msg::NO_CONTACT)) } }
            @for contact in contacts {
                div.contact { (super::dataset::contact(contact)) }
            }
            dl {
                @if let Some(homepage) = &agency.homepage {
                    (frame.fact(msg::HOMEPAGE, external_link::address(homepage)))
                }
                @if let Some(page) = &profile.landing_page {
                    (frame.fact(msg::LANDING_PAGE, external_link::address(page)))
                }
                // A Swedish organisation number is written with a hyphen after the sixth digit.
                @if let Some((begin, end)) =
                    profile.organisation_number.as_deref().and_then(|number| number.split_at_checked(6))
                {
                    dt { (frame.text(msg::ORGANISATION_NUMBER)) }
                    dd { (begin) "-" (end) }
                }
            }
        }
    }
}

/// How many contacts of a catalogue are shown.
const CONTACTS_SHOWN: usize = 3;

/// Shows whether this node can reach the agency's nodes.
fn node_status(frame: &Frame, view: &AgencyView, now: Timestamp) -> Html {
    html! {
        section {
            h2 { (frame.text(msg::ITS_NODE)) }
            @if view.year.agency.own {
                p { (frame.text(msg::NODE_OWN)) }
            } @else if view.nodes.is_empty() {
                p { (frame.text(msg::NODE_UNKNOWN)) }
            } @else {
                @for node in view.nodes.iter().take(NODES_SHOWN) { p { (node_state(frame, node, now)) } }
                p.quiet { (frame.text(msg::NODE_CLAIM)) }
            }
        }
    }
}

fn node_state(frame: &Frame, node: &KnownNode, now: Timestamp) -> Html {
    let language = frame.language;
    html! {
        @if node.connected {
            span.good { "✓ " (frame.text(msg::NODE_CONNECTED)) }
        } @else {
            @match (node.reached_at, node.failed_at) {
                (None, None) => (frame.text(msg::NODE_UNREACHED)),
                (reached, failed) => {
                    @if let Some(at) = reached {
                        (frame.text(msg::NODE_REACHED)) " " (when(language, at, now)) ". "
                    }
                    // A failure matters only if the node has not been reached since.
                    @if failed > reached && let Some(at) = failed {
                        (frame.text(msg::NODE_FAILED)) " " (when(language, at, now)) "."
                    }
                },
            }
        }
    }
}

fn technical_details(frame: &Frame, id: &str, agency: &AgencySummary) -> Html {
    html! {
        details.checkers {
            summary { (frame.text(general::TECHNICAL)) }
            dl {
                dt { (frame.text(general::AGENCY_ID)) }
                dd { code.id { (id) } }
                dt { (frame.text(general::DIGEST)) }
                dd { code.id { (agency.digest) } }
                @if let Some(head) = agency.head {
                    dt { (frame.text(msg::HEAD)) }
                    dd { code.id { (head) } }
                }
                dt { (frame.text(msg::POSITION)) }
                dd { (agency.position.epoch) ", " (frame.language.number(agency.position.seq)) }
                (frame.fact(general::RECORDS, frame.language.number(agency.records)))
                (frame.fact(general::SIZE_IN_BYTES, frame.language.number(agency.bytes)))
                dt { (frame.text(msg::AS_DATA)) }
                dd {
                    @for (label, format) in
                        [("RDF/XML", "rdf-xml"), ("Turtle", "turtle"), ("JSON-LD", "json-ld")]
                    {
                        a href=(format!("/api/v1/agencies/{id}/catalogue?format={format}")) { (label) } " · "
                    }
                    a href=(format!("/api/v1/agencies/{id}")) { "JSON" }
                }
            }
        }
    }
}
