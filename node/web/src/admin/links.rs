//! The admin page for link checking: turns it on or off and lists links that need attention.

use std::collections::BTreeMap;

use axum::response::Response;
use dela_core::links::closed::ClosedLink;
use dela_core::links::{Links, needs_somebody};
use dela_http::App;
use dela_protocol::api::{ImportReport, Link, LinkList, LinkState};
use maud::{Html, html};

use super::auth::{SignedIn, Submitted};
use super::findings::technical;
use super::layout::redirect;
use super::{AdminUi, held, organisations};
use crate::components::external_link;
use crate::components::headings::Heading::Plain;
use crate::components::headings::scrolling_table;
use crate::components::time;
use crate::i18n::language::Localised as _;
use crate::i18n::{general, jobs, links as msg, listings};
use crate::page::PageResult;
use crate::public::dataset::size;

pub(super) const PATH: &str = "/share/links";
pub(super) const FETCH_PATH: &str = "/share/links/fetch";

/// How many links are listed: the page stays below 100 kB.
const LISTED: usize = 100;

/// Shows the link checking page.
pub(super) async fn list(app: App, signed: SignedIn) -> Response {
    let listed = app.links().map_or_default(Links::own_list);
    let closed = app.links().map_or_default(Links::closed);
    let is_fetching = signed.param("done") == "fetch";
    signed.show(app, move |_, ui| Ok(page(ui, &listed, &closed, is_fetching))).await
}

/// Turns link checking on or off.
pub(super) async fn set_link_checking(app: App, submitted: Submitted) -> PageResult {
    let Submitted { signed, fields } = submitted;
    let is_on = fields.value("is_on") == "yes";
    app.set_link_checking(is_on).await?;
    redirect(signed.language(), PATH, [])
}

/// Fetches one link now.
pub(super) async fn fetch(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    app.fetch_links(Some(fields.value("link").trim())).await?;
    redirect(signed.language(), PATH, [("done", "fetch")])
}

fn page(ui: &AdminUi<'_>, list: &LinkList, closed: &[ClosedLink], is_fetching: bool) -> Html {
    let text = |words| ui.text(words);

    let mut counts: BTreeMap<LinkState, u64> = BTreeMap::new();
    for link in &list.links {
        *counts.entry(link.state).or_default() += 1;
    }

    let closed: BTreeMap<_, _> =
        closed.iter().map(|link| ((link.dataset, link.address.as_str()), link)).collect();
    let mut troubled = Vec::new();
    for link in &list.links {
        let closure = closed.get(&(link.dataset, link.address.as_str())).copied();
        if needs_somebody(link.state) || closure.is_some() {
            troubled.push((link, closure));
        }
    }

    let format_bytes =
        |bytes: u64| size(ui.language(), &bytes.to_string()).unwrap_or_else(|| "0".into());
    let main = html! {
        h1 { (text(msg::LINKS)) }
        @if is_fetching { (ui.success(jobs::FETCHING)) }
        p { (text(msg::LEAD)) }
        @if ui.frame.has_listings() {
            p { a href=(ui.path(organisations::PATH)) { (text(listings::FILES)) } }
        }
        @if list.is_on {
            p.done { "✓ " (text(msg::IS_ON)) }
            dl.counts {
                @for (state, count) in &counts {
                    div { dt { (text(msg::state(*state))) } dd { (ui.language().number(*count)) } }
                }
                div {
                    dt { (text(msg::ROOM)) }
                    dd { (format_bytes(list.bytes)) " " (text(general::OF)) " " (format_bytes(list.bytes_max)) }
                }
            }
            @if counts.contains_key(&LinkState::NoRoom) {
                div.warning {
                    (text(msg::FULL))
                    (technical::folded(ui.language(), &technical::with_code(text(msg::FULL_SETTING))))
                }
            }
            @if !troubled.is_empty() { (troubled_links_table(ui, &troubled)) }
            (switch_form(ui, Switch::On, "button second", text(msg::AGAIN)))
            (ui.form(FETCH_PATH, &[], &html! {
                (ui.field("link", msg::ADDRESS, None, &html! { input #link name="link" type="text" inputmode="url" required; }))
                p { (ui.button(jobs::RUN, &"")) }
            }))
            section {
                h2 { (text(msg::TURN_OFF)) }
                p { (text(msg::OFF_TEXT)) }
                (switch_form(ui, Switch::Off, "button second", text(msg::TURN_OFF)))
            }
        } @else {
            p { (text(msg::IS_OFF)) }
            (switch_form(ui, Switch::On, "button", text(msg::TURN_ON)))
        }
    };
    ui.in_layout(text(msg::LINKS), PATH, &main)
}

#[derive(Clone, Copy)]
enum Switch {
    On,
    Off,
}

fn switch_form(ui: &AdminUi<'_>, switch: Switch, class: &str, text: &str) -> Html {
    let is_on = match switch {
        Switch::On => "yes",
        Switch::Off => "no",
    };
    let button = html! { p { button class=(class) type="submit" { (text) } } };
    ui.form(PATH, &[("is_on", &is_on)], &button)
}

/// Lists the links that need the publisher's attention.
fn troubled_links_table(ui: &AdminUi<'_>, links: &[(&Link, Option<&ClosedLink>)]) -> Html {
    let text = |words| ui.text(words);
    html! {
        h2 { (text(msg::LOOK)) }
        (scrolling_table(ui.frame, [
            Plain(msg::ADDRESS),
            Plain(general::DATASET),
            Plain(msg::FOUND),
        ], &html! {
            @for (link, closed) in links.iter().take(LISTED) {
                tr {
                    th scope="row" { (link.address) }
                    td { a href=(ui.path(&format!("/dataset/{}", link.dataset))) { (link.title) } }
                    td {
                        (text(msg::state(link.state)))
                        @if let Some(since) = link.failing_since {
                            " " (text(general::SINCE)) " " (time::day(since))
                        }
                        @if let Some(reason) = &link.reason {
                            @if let Some(words) = technical::explanation(reason) { div.quiet { (text(words)) } }
                            (technical::english(ui.language(), [reason.as_str()]))
                        }
                        @if link.state == LinkState::Sensitive && ui.may_open(held::PATH) {
                            p { a href=(ui.path(held::PATH)) { (text(held::NAME)) } }
                        }
                        @if let Some(closed) = closed { (successor(ui, closed)) }
                    }
                }
            }
        }))
        @if links.len() > LISTED {
            p { (links.len() - LISTED) " " (text(msg::MORE)) }
            (technical::folded(ui.language(), &html! { p { code { "dela links" } } }))
        }
    }
}

/// Explains that a PxWeb version 1 link does not work, and offers its version 2 URL.
fn successor(ui: &AdminUi<'_>, link: &ClosedLink) -> Html {
    html! {
        p {
            (ui.text(msg::VERSION_1)) " "
            @if let Some(found) = &link.successor {
                (ui.text(if found.is_verified { msg::VERIFIED } else { msg::UNVERIFIED })) " "
                (external_link::address(&found.address))
            } @else {
                (ui.text(msg::NO_SUCCESSOR))
            }
        }
    }
}

/// Suggests turning on link checking after an import that has unchecked links.
pub(super) fn suggestion(ui: &AdminUi<'_>, report: &ImportReport) -> Html {
    html! {
        @if report.unread_links > 0 {
            section {
                h2 { (ui.text(msg::LINKS)) }
                @let label = if report.unread_links == 1 { msg::ONE_SUGGESTED } else { msg::SUGGESTED };
                p { (ui.language().number(report.unread_links)) " " (ui.text(label)) }
                (switch_form(ui, Switch::On, "button second", ui.text(msg::TURN_ON)))
            }
        }
    }
}
