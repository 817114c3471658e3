//! Lists of specifications: on their own page, on the start page and among search results.
//!
//! Invariant: a specification is always shown with its author, because any member can publish one.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use dela_catalogue::prose;
use dela_core::query::specifications::Specification;
use dela_core::query::{Index, IndexError};
use dela_tables::specification::iri_key;
use maud::{Html, html};

use super::Tab;
use crate::components::layout::Frame;
use crate::i18n::specification as msg;
use crate::public::table::{pages, truncate};

/// The number of specifications on a page of the list.
const LISTED: usize = 50;

/// The number of specifications on the start page, and among search results.
const FEATURED: usize = 6;
const HITS: usize = 3;

/// The most specifications that the start page chooses among. Each costs one search.
const RANKED_MAX: usize = 200;

/// Names the author and the version of a specification.
pub(super) fn author(frame: &Frame, specification: &Specification) -> Html {
    html! {
        (frame.text(msg::SPECIFIED_BY)) " "
        a href=(frame.path(&format!("/agency/{}", specification.agency))) { (truncate(&specification.agency_name)) }
        @if let Some(version) = &specification.version { ", " (frame.text(msg::VERSION)) " " (truncate(version)) }
    }
}

/// Shows a specification below its heading. `datasets` is the number that have joined it.
fn summary(frame: &Frame, specification: &Specification, datasets: Option<u64>) -> Html {
    let link = |tab: Tab| {
        html! {
            a href=(frame.path(&tab.path(specification))) {
                (frame.text(tab.name())) span.hidden { ": " (truncate(&specification.title)) }
            }
        }
    };
    html! {
        @if let Some(text) = &specification.description { p { (truncate(&prose::plain(text))) } }
        p.by {
            @if let Some(count) = datasets {
                strong { (frame.counted(count, [msg::ONE_TAKES_PART, msg::TAKE_PART])) } " · "
            }
            (author(frame, specification))
        }
        @if datasets != Some(0) {
            p.shortcuts { (link(Tab::Comparison)) (link(Tab::Rows)) (link(Tab::Coverage)) }
        }
    }
}

fn title(frame: &Frame, specification: &Specification) -> Html {
    html! { a href=(frame.path(&Tab::Rows.path(specification))) { (truncate(&specification.title)) } }
}

/// Returns the page that lists the specifications and the campaigns, each from a position.
pub(crate) fn page(
    frame: &Frame,
    index: &Index,
    after: usize,
    campaigns_after: usize,
) -> Result<Html, IndexError> {
    let specifications = index.specifications()?;
    let mut claims_by_iri: BTreeMap<String, usize> = BTreeMap::new();
    for iri in specifications.iter().flat_map(|specification| &specification.iris) {
        *claims_by_iri.entry(iri_key(iri)).or_default() += 1;
    }

    // A specification is contested if another one claims one of its IRIs.
    let is_contested = |specification: &Specification| {
        let own_claims =
            |key: &str| specification.iris.iter().filter(|iri| iri_key(iri) == key).count();
        let mut keys = specification.iris.iter().map(|iri| iri_key(iri));
        keys.any(|key| claims_by_iri.get(&key).is_some_and(|count| *count > own_claims(&key)))
    };

    let after = after.min(specifications.len());
    let mut shown = Vec::new();
    for specification in specifications.iter().skip(after).take(LISTED) {
        shown.push((specification, index.specification_summary(specification)?.datasets));
    }
    let page_url =
        |after: usize| frame.url("/specifications", [("after", after.to_string().as_str())]);

    let main = html! {
        div.wide {
            h1 { (frame.text(msg::TITLE)) }
            p.lede { (frame.text(msg::INTRODUCTION)) }
            @if specifications.is_empty() { p { (frame.text(msg::NONE_YET)) } }
            ul.specifications {
                @for (specification, datasets) in &shown {
                    li {
                        h2 { (title(frame, specification)) }
                        (summary(frame, specification, *datasets))
                        @if is_contested(specification) { p.quiet.rests { (frame.text(msg::SAME_ADDRESS)) } }
                    }
                }
            }
            @if specifications.len() > LISTED { (pages(frame, after..after + shown.len(), specifications.len(), LISTED, page_url)) }
            (crate::public::campaigns::list(frame, &index.campaigns()?, campaigns_after))
        }
    };

    let frame = frame.with_preview(frame.text(msg::INTRODUCTION), "/specifications");
    Ok(frame.in_layout(frame.text(msg::TITLE), &html! {}, &main))
}

/// Shows the specifications that most datasets have joined, for the start page.
pub(crate) fn featured(frame: &Frame, index: &Index) -> Result<Html, IndexError> {
    let mut joined = Vec::new();
    for specification in index.specifications()?.into_iter().take(RANKED_MAX) {
        joined.push((index.specification_summary(&specification)?.datasets, specification));
    }
    joined.sort_by_key(|(datasets, _)| Reverse(*datasets));
    Ok(html! {
        @if !joined.is_empty() {
            section #specifications {
                h2 { (frame.text(msg::TITLE)) }
                ul.specifications {
                    @for (datasets, specification) in joined.iter().take(FEATURED) {
                        li { h3 { (title(frame, specification)) } (summary(frame, specification, *datasets)) }
                    }
                }
                p { a href=(frame.path("/specifications")) { (frame.text(msg::SHOW_ALL)) } }
            }
        }
    })
}

/// Shows the first specifications that match a search, or nothing if there are none.
pub(crate) fn hits(frame: &Frame, specifications: &[Arc<Specification>]) -> Html {
    html! {
        @if !specifications.is_empty() {
            section #specifications {
                h2.count { (frame.text(msg::TITLE)) }
                ul.specifications {
                    @for specification in specifications.iter().take(HITS) {
                        li { h3 { (title(frame, specification)) } (summary(frame, specification, None)) }
                    }
                }
            }
        }
    }
}
