//! The federation status page, from this node's point of view.

use dela_catalogue::calendar::Day;
use dela_catalogue::language::Words;
use dela_core::ops::problems::hubs;
use dela_http::request::lists::AGENCY_STATES;
use dela_http::url;
use dela_protocol::api::{
    AgencyState, AgencyStates, AgencySummary, FederationReport, InsightReport, NetworkRoles,
};
use dela_protocol::time::Timestamp;
use maud::{Html, html};

use super::agency;
use super::statistics::{View, tabs};
use super::statistics::{figure, records_over_time};
use crate::components::layout::Frame;
use crate::i18n::language::Localised as _;
use crate::i18n::{council, federation as msg, general, insight};

/// The content of the page.
pub(crate) struct FederationView {
    pub(crate) report: FederationReport,

    /// The agencies that have signed conflicting catalogues, now or earlier.
    pub(crate) forked: Vec<AgencySummary>,
    pub(crate) insight: InsightReport,
    pub(crate) roles: NetworkRoles,
}

/// Returns the page of the federation.
pub(crate) fn page(frame: &Frame, view: &FederationView, now: Timestamp) -> Html {
    let title = frame.text(crate::i18n::network::STATUS);
    let feed = url::with_query("/feeds/dataset.atom", [("lang", frame.language.tag())]);
    let head = html! {
        link rel="alternate" type="application/atom+xml" title=(title) href=(feed);
    };

    let main = html! {
        div.wide {
            h1 { (title) }
            (tabs(frame, View::Status, None))
            p.lede { (frame.text(msg::LEDE)) }
            (key_figures(frame, &view.report))
            (roles(frame, &view.roles))
            (forks(frame, &view.forked))
            section #members {
                h2 { (frame.text(msg::MEMBERS)) }
                (states(frame, &view.report.states))
                p.quiet {
                    a href=(feed) rel="nofollow" { (frame.text(msg::FOLLOW)) } ", "
                    a href="/api/v1/events" rel="nofollow" { (frame.text(msg::AS_EVENTS)) } ", "
                    a href="/feed" rel="nofollow" { (frame.text(msg::AS_LDES)) }
                }
            }
            section {
                h2 { (frame.text(insight::OVER_TIME)) }
                (records_over_time(frame, &view.insight, Day::of(now)))
                p { a href=(frame.path("/insight")) { (frame.text(insight::TITLE)) } }
            }
            details.checkers {
                summary { (frame.text(general::TECHNICAL)) }
                h2 { (frame.text(msg::ROOT)) }
                p { (frame.text(msg::ROOT_LONG)) }
                p { (frame.text(msg::ROOT_LABEL)) ": " code.id { (view.report.root) } }
                p.quiet {
                    (frame.text(general::FEDERATION_NAME)) ": " (view.report.federation.name) " · "
                    a href="/api/v1/federation" { (frame.text(insight::AS_JSON)) }
                }
            }
        }
    };
    frame.in_layout(title, &head, &main)
}

fn key_figures(frame: &Frame, report: &FederationReport) -> Html {
    let number = |count| frame.language.number(count);
    let peers = html! {
        @if report.peers > 0 {
            (number(report.peers_same_root)) " " (frame.text(msg::PEERS_SAME)) ". "
        }
        (frame.text(msg::NODES_KNOWN)) ": " (number(report.nodes))
    };
    html! {
        section aria-label=(frame.text(insight::KEY_FIGURES)) {
            dl.figures {
                (figure(frame.text(general::AGENCIES), &number(report.agencies), &html! {}))
                (figure(frame.text(general::DATASETS), &number(report.datasets), &html! {}))
                (figure(frame.text(msg::RECORDS), &number(report.records), &html! {}))
                (figure(frame.text(msg::PEERS), &number(report.peers), &peers))
            }
            @if report.peers == 0 { p.warning role="note" { "⚠ " (frame.text(msg::PEERS_NONE)) } }
        }
    }
}

/// Lists the agencies with conflicting catalogues, and explains the remedy.
fn forks(frame: &Frame, forked: &[AgencySummary]) -> Html {
    let (ended, ongoing): (Vec<_>, Vec<_>) =
        forked.iter().partition(|agency| agency.state != AgencyState::Conflicting);
    let agency_links = |agencies: &[&AgencySummary]| {
        html! {
            ul {
                @for agency in agencies {
                    li { a href=(frame.path(&format!("/agency/{}", agency.id))) { (agency.name) } }
                }
            }
        }
    };
    html! {
        @if !ongoing.is_empty() {
            section.warning aria-labelledby="forks" {
                h2 #forks { "⚠ " (frame.text(msg::FORKS)) }
                (agency_links(&ongoing))
                p { (frame.text(msg::FORK_EXPLANATION)) }
                p { (frame.text(msg::FORK_REMEDY)) }
            }
        }
        @if !ended.is_empty() {
            details {
                summary { (frame.text(msg::FORK_ENDED)) }
                (agency_links(&ended))
            }
        }
    }
}

/// Returns the number of agencies in each state, in the order of [`AGENCY_STATES`].
fn counts(states: &AgencyStates) -> [u64; AGENCY_STATES.len()] {
    [states.complete, states.catching_up, states.stale, states.withheld, states.conflicting]
}

/// Links to the members in each state that occurs, and explains it.
fn states(frame: &Frame, states: &AgencyStates) -> Html {
    let occurring = AGENCY_STATES.into_iter().zip(counts(states)).filter(|(_, count)| *count > 0);
    html! {
        dl.terms { @for ((key, state), count) in occurring {
            dt { a href=(frame.url("/agencies", [("state", key)])) {
                (agency::state(frame, state)) ": " (frame.language.number(count))
            } }
            dd { (frame.text(meaning(state))) }
        } }
    }
}

/// Returns the explanation of a state.
pub(crate) const fn meaning(state: AgencyState) -> Words {
    match state {
        AgencyState::Complete => msg::COMPLETE_LONG,
        AgencyState::CatchingUp => msg::CATCHING_UP_LONG,
        AgencyState::Stale => msg::STALE_LONG,
        AgencyState::Withheld => msg::WITHHELD_LONG,
        AgencyState::Conflicting => msg::CONFLICTING_LONG,
    }
}

/// Links to the first and the next page of a list. `address` returns the URL for a cursor.
pub(crate) fn paging(
    frame: &Frame,
    is_first_page: bool,
    next: Option<&str>,
    address: impl Fn(Option<&str>) -> String,
) -> Html {
    html! {
        @if !is_first_page || next.is_some() {
            nav.paging aria-label=(frame.text(general::PAGING)) {
                @if !is_first_page { a rel="first" href=(address(None)) { "← " (frame.text(general::FIRST_PAGE)) } }
                @if next.is_some() {
                    a.next rel="next" href=(address(next)) { (frame.text(general::NEXT_PAGE)) " →" }
                }
            }
        }
    }
}

/// States this node's role, and names the hubs if the federation has leaves.
pub(crate) fn roles(frame: &Frame, roles: &NetworkRoles) -> Html {
    html! {
        @if roles.role.is_some() {
            p #role {
                (frame.text(hubs::role(roles)))
                @if roles.leaves > 0 {
                    @for (number, hub) in roles.hubs.iter().enumerate() {
                        @if number == 0 { " " (frame.text(council::HUBS)) ": " } @else { ", " }
                        (hub.name) @if hub.is_down { " (" (frame.text(council::HUB_DOWN)) ")" }
                    }
                }
            }
        }
        @if roles.lacks_hubs() { p.warning role="note" { "⚠ " (frame.text(hubs::TOO_FEW)) } }
    }
}
