//! The admin page for link checking: turns it on or off and lists links that need attention.

use std::collections::BTreeMap;

use axum::extract::State;
use axum::response::Response;
use dela_core::links::closed::ClosedLink;
use dela_core::links::{Links, needs_somebody};
use dela_http::App;
use dela_protocol::api::{ImportReport, Link, LinkList, LinkState};
use maud::{Markup, html};

use super::auth::{SignedIn, Submitted};
use super::findings::technical;
use super::layout::go;
use super::{FormPage, held};
use crate::components::external_link;
use crate::components::headings::Heading::Plain;
use crate::components::headings::headings;
use crate::i18n::language::Localised as _;
use crate::i18n::links as say;
use crate::page::PageResult;
use crate::public::dataset::{date, size};

pub(super) const PATH: &str = "/share/links";

/// How many links are listed: the page stays below 100 kB.
const LISTED: usize = 100;

/// Shows the link checking page.
pub(super) async fn list(State(app): State<App>, signed: SignedIn) -> Response {
    let listed = app.links().map(Links::list).unwrap_or_default();
    let closed = app.links().map(Links::closed).unwrap_or_default();
    signed.show(app, move |_, sheet| Ok(page(sheet, &listed, &closed))).await
}

/// Turns link checking on or off.
pub(super) async fn set_link_checking(State(app): State<App>, submitted: Submitted) -> PageResult {
    let Submitted { signed, fields } = submitted;
    let is_on = fields.one("is_on") == "yes";
    app.turn_links(is_on).await?;
    go(signed.language(), PATH, [], "")
}

fn page(sheet: &FormPage<'_>, list: &LinkList, closed: &[ClosedLink]) -> Markup {
    let text = |words| sheet.text(words);
    let mut counts: BTreeMap<LinkState, u64> = BTreeMap::new();
    for link in &list.links {
        *counts.entry(link.state).or_default() += 1;
    }
    let closed: BTreeMap<_, _> =
        closed.iter().map(|link| ((link.dataset, link.address.as_str()), link)).collect();
    let troubled = list.links.iter().filter_map(|link| {
        let closed = closed.get(&(link.dataset, link.address.as_str())).copied();
        (needs_somebody(link.state) || closed.is_some()).then_some((link, closed))
    });
    let troubled: Vec<_> = troubled.collect();
    let bytes =
        |bytes: u64| size(sheet.language(), &bytes.to_string()).unwrap_or_else(|| "0".into());
    let main = html! {
        h1 { (text(say::LINKS)) }
        p { (text(say::LEAD)) }
        @if list.is_on {
            p.done { "✓ " (text(say::IS_ON)) }
            dl.counts {
                @for (state, count) in &counts {
                    div { dt { (text(say::state(*state))) } dd { (sheet.language().number(*count)) } }
                }
                div {
                    dt { (text(say::ROOM)) }
                    dd { (bytes(list.bytes)) " " (text(say::OF)) " " (bytes(list.bytes_max)) }
                }
            }
            @if counts.contains_key(&LinkState::NoRoom) {
                div.warning {
                    (text(say::FULL))
                    (technical::folded(sheet.language(), &technical::with_code(text(say::FULL_SETTING))))
                }
            }
            @if !troubled.is_empty() { (table(sheet, &troubled)) }
            (button(sheet, true, "button second", text(say::AGAIN)))
            section {
                h2 { (text(say::TURN_OFF)) }
                p { (text(say::OFF_TEXT)) }
                (button(sheet, false, "button second", text(say::TURN_OFF)))
            }
        } @else {
            p { (text(say::IS_OFF)) }
            (button(sheet, true, "button", text(say::TURN_ON)))
        }
    };
    sheet.around(text(say::LINKS), PATH, &main)
}

fn button(sheet: &FormPage<'_>, is_on: bool, class: &str, text: &str) -> Markup {
    html! {
        form method="post" action=(sheet.path(PATH)) {
            (sheet.csrf_field())
            input type="hidden" name="is_on" value=(if is_on { "yes" } else { "no" });
            p { button class=(class) type="submit" { (text) } }
        }
    }
}

/// Lists the links that need the publisher's attention.
fn table(sheet: &FormPage<'_>, links: &[(&Link, Option<&ClosedLink>)]) -> Markup {
    let text = |words| sheet.text(words);
    html! {
        h2 { (text(say::LOOK)) }
        div.scroll {
            table {
                (headings(sheet.frame, [
                    Plain(say::ADDRESS),
                    Plain(say::DATASET),
                    Plain(say::FOUND),
                ]))
                tbody {
                    @for (link, closed) in links.iter().take(LISTED) {
                        tr {
                            th scope="row" { (link.address) }
                            td { a href=(sheet.path(&format!("/dataset/{}", link.dataset))) { (link.title) } }
                            td {
                                (text(say::state(link.state)))
                                @if let Some(since) = link.failing_since {
                                    " " (text(say::SINCE)) " " (date(&since.to_string()))
                                }
                                @if let Some(reason) = &link.reason {
                                    @if let Some(words) = technical::explanation(reason) { div.quiet { (text(words)) } }
                                    (technical::english(sheet.language(), [reason.as_str()]))
                                }
                                @if link.state == LinkState::Sensitive && sheet.opens(held::PATH) {
                                    p { a href=(sheet.path(held::PATH)) { (text(held::NAME)) } }
                                }
                                @if let Some(closed) = closed { (successor(sheet, closed)) }
                            }
                        }
                    }
                }
            }
        }
        @if links.len() > LISTED {
            p { (links.len() - LISTED) " " (text(say::MORE)) }
            (technical::folded(sheet.language(), &html! { p { code { "dela links" } } }))
        }
    }
}

/// Explains that a PxWeb version 1 link does not work, and offers its version 2 URL.
fn successor(sheet: &FormPage<'_>, link: &ClosedLink) -> Markup {
    html! {
        p {
            (sheet.text(say::VERSION_1)) " "
            @if let Some(found) = &link.successor {
                (sheet.text(if found.is_verified { say::VERIFIED } else { say::UNVERIFIED })) " "
                (external_link::address(&found.address))
            } @else {
                (sheet.text(say::NO_SUCCESSOR))
            }
        }
    }
}

/// Suggests turning on link checking after an import that has unchecked links.
pub(super) fn suggestion(sheet: &FormPage<'_>, report: &ImportReport) -> Markup {
    html! {
        @if report.unread_links > 0 {
            section {
                h2 { (sheet.text(say::LINKS)) }
                @let label = if report.unread_links == 1 { say::ONE_SUGGESTED } else { say::SUGGESTED };
                p { (sheet.language().number(report.unread_links)) " " (sheet.text(label)) }
                (button(sheet, true, "button second", sheet.text(say::TURN_ON)))
            }
        }
    }
}
