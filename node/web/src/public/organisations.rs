//! The page of listed organisations, and what other pages say about others' data.

use dela_core::query::{Index, IndexError};
use dela_http::App;
use dela_protocol::api::{DatasetView, ListedOrganisation};
use maud::{Markup, html};

use super::dataset::{contact, other_publisher};
use super::statistics::{View, tabs};
use super::table::{cut, pages};
use crate::components::external_link;
use crate::components::headings::{Heading, scrolling_table};
use crate::components::layout::Frame;
use crate::i18n::language::Localised as _;
use crate::i18n::{general, listings as msg};
use crate::page::{PageRequest, PageResult};

pub(crate) const PATH: &str = "/organisations";

/// The number of organisations on a page.
const ROWS: usize = 100;

/// The most contacts and web pages that are shown for a dataset.
const CONTACTS_MAX: usize = 3;

pub(crate) async fn page(app: App, request: PageRequest) -> PageResult {
    let after = request.parse(|query| query.parsed("after", "a number"))?.unwrap_or_default();
    let make = move |index: &Index, frame: &Frame| {
        Ok(show(frame, &index.organisations()?.organisations, after))
    };
    Ok(request.show(app, make).await)
}

fn show(frame: &Frame, all: &[ListedOrganisation], after: usize) -> Markup {
    let shown = after.min(all.len())..after.saturating_add(ROWS).min(all.len());
    let link = |after: usize| frame.url(PATH, [("after", &*after.to_string())]);
    let headings = [msg::ORGANISATION, general::DATASETS, msg::LISTER, general::CONTACT];
    let main = html! {
        div.wide {
            h1 { (frame.text(msg::NAME)) }
            p.lede { (frame.text(msg::LEAD)) }
            (tabs(frame, View::Listed, None))
            @if all.is_empty() {
                p { (frame.text(msg::NONE)) }
            } @else {
                (scrolling_table(frame, headings.map(Heading::Plain), &html! {
                    @for one in all.iter().skip(after).take(ROWS) { (row(frame, one)) }
                }))
                @if all.len() > ROWS { (pages(frame, shown, all.len(), ROWS, link)) }
            }
        }
    };
    frame.around(frame.text(msg::NAME), &html! {}, &main)
}

fn row(frame: &Frame, one: &ListedOrganisation) -> Markup {
    let details = dela_protocol::dcat::Contact {
        email: Vec::from_iter(one.email.clone()),
        url: Vec::from_iter(one.homepage.clone()),
        ..Default::default()
    };
    html! {
        tr {
            th scope="row" {
                a href=(frame.url("/search", [("publisher", one.name.as_str())])) { (cut(&one.name)) }
                @if let Some(member) = &one.member {
                    div.quiet { (frame.text(msg::IS_MEMBER)) " " (cut(member)) }
                }
            }
            td { (frame.language.number(one.datasets)) }
            td { (cut(&one.listed_by.join(", "))) }
            td { (contact(&details)) }
        }
    }
}

/// Says which specifications the lister, and not the publisher, has attached a dataset to.
pub(super) fn attachments(
    frame: &Frame,
    index: &Index,
    view: &DatasetView,
) -> Result<Markup, IndexError> {
    let iris = index.entry_listing(&view.summary.agency, view.summary.id)?.attached_to;
    if iris.is_empty() {
        return Ok(html! {});
    }
    let mut followed = index.specifications_of(&view.summary.agency, &view.summary.id)?;
    followed.retain(|one| iris.iter().any(|iri| one.claims(iri)));
    Ok(html! {
        @for one in &followed {
            p.quiet {
                (frame.text(msg::ATTACHED)) ": "
                a href=(frame.path(&format!("/specification/{}", one.id))) { (cut(&one.title)) }
            }
        }
    })
}

/// Leads a visitor with a question about another organisation's dataset to that organisation.
pub(crate) fn publisher_notice(frame: &Frame, view: &DatasetView) -> Markup {
    let resource = &view.resource;
    let name =
        other_publisher(frame.language, view).map_or(&*view.summary.agency_name, |(name, _)| name);
    let homepages = resource.publisher.iter().flat_map(|publisher| &publisher.homepage);
    let mut pages: Vec<&String> = resource.landing_page.iter().chain(homepages).collect();
    pages.retain(|page| resource.contact_point.iter().all(|one| !one.url.contains(page)));
    html! {
        div.warning #publisher role="note" {
            p { (frame.text(msg::BELONGS_TO)) " " strong { (cut(name)) } ". " (frame.text(msg::ASK_PUBLISHER)) }
            @for one in resource.contact_point.iter().take(CONTACTS_MAX) { (contact(one)) }
            @for page in pages.iter().take(CONTACTS_MAX) { div { (external_link::address(page)) } }
            @if resource.contact_point.is_empty() && pages.is_empty() { p { (frame.text(msg::NO_CONTACT)) } }
            p { (frame.text(msg::FORM_STAYS_HERE)) }
        }
    }
}
