//! The list of all publishers, the page of a listed one, and what other pages say about others' data.

use axum::response::{IntoResponse as _, Redirect};
use dela_catalogue::vocabulary::names::unaccented;
use dela_core::query::{Index, IndexError, SearchRequest};
use dela_http::request::blocking;
use dela_http::{App, url};
use dela_protocol::api::{
    AgencyInsight, DatasetSummary, DatasetView, InsightSort, ListedOrganisation, Sort,
};
use dela_search::{Filters, Term};
use maud::{Html, html};

use super::dataset::{contact, other_publisher};
use super::statistics::{View, tabs};
use super::table::{pages, truncate};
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

/// The number of datasets that a publisher's page names.
const DATASETS_NAMED: usize = 20;

/// Returns the URL of a listed publisher's page.
pub(crate) fn link(frame: &Frame, name: &str) -> String {
    frame.url(PATH, [("name", name)])
}

pub(crate) async fn page(app: App, request: PageRequest) -> PageResult {
    if let Some(name) = request.parse(|query| query.one("name"))? {
        return publisher_page(app, request, name).await;
    }
    let after = request.parse(|query| query.parsed("after", "a number"))?.unwrap_or_default();
    let words = request.parse(|query| query.one("q"))?.unwrap_or_default();
    let render = move |index: &Index, frame: &Frame| {
        let mut matching = publishers(frame, index)?;
        let wanted = unaccented(&words);
        matching.retain(|entry| unaccented(&entry.name).contains(&wanted));
        Ok(list(frame, &matching, &words, after))
    };
    Ok(request.show(app, render).await)
}

/// A member, or an organisation that a member lists.
struct Publisher {
    name: String,
    link: String,
    /// The number of datasets that it has signed itself.
    signed: Option<u64>,
    listed: Option<ListedOrganisation>,
}

fn publishers(frame: &Frame, index: &Index) -> Result<Vec<Publisher>, IndexError> {
    let members = index.insight_of_agencies(InsightSort::Name, usize::MAX, None)?.agencies;
    let to_publisher = |agency: AgencyInsight| Publisher {
        link: frame.path(&format!("/agency/{}", agency.id)),
        name: agency.name,
        signed: Some(agency.datasets),
        listed: None,
    };
    let mut all: Vec<_> = members.into_iter().map(to_publisher).collect();

    for organisation in index.organisations()?.organisations {
        let is_same_member = |publisher: &&mut Publisher| {
            publisher.listed.is_none() && Some(&publisher.name) == organisation.member.as_ref()
        };
        match all.iter_mut().find(is_same_member) {
            Some(member) => member.listed = Some(organisation),
            None => all.push(Publisher {
                name: organisation.name.clone(),
                link: link(frame, &organisation.name),
                signed: None,
                listed: Some(organisation),
            }),
        }
    }
    // Swedish has å before ä, unlike Unicode. In ASCII, the brace comes right after z.
    all.sort_by_cached_key(|publisher| publisher.name.to_lowercase().replace('å', "{"));
    Ok(all)
}

fn list(frame: &Frame, publishers: &[Publisher], words: &str, after: usize) -> Html {
    let shown = after.min(publishers.len())..after.saturating_add(ROWS).min(publishers.len());
    let page_url = |after: usize| frame.url(PATH, [("q", words), ("after", &*after.to_string())]);
    let main = html! {
        div.wide {
            h1 { (frame.text(msg::ALL_PUBLISHERS)) }
            p.lede { (frame.text(msg::LEAD)) }
            (tabs(frame, View::Listed, None))
            form.search role="search" method="get" action=(PATH) {
                input type="hidden" name="lang" value=(frame.language.tag());
                input type="search" name="q" value=(words) aria-label=(frame.text(msg::FIND))
                    placeholder=(frame.text(msg::FIND)) autocomplete="off";
                button type="submit" { (frame.text(general::SEARCH_BUTTON)) }
            }
            @if publishers.is_empty() {
                p { (frame.text(msg::NO_MATCH)) }
            } @else {
                (scrolling_table(frame, [msg::ORGANISATION, general::DATASETS].map(Heading::Plain), &html! {
                    @for entry in publishers.iter().skip(after).take(ROWS) { (publisher_row(frame, entry)) }
                }))
                @if publishers.len() > ROWS { (pages(frame, shown, publishers.len(), ROWS, page_url)) }
            }
        }
    };
    frame.in_layout(frame.text(msg::ALL_PUBLISHERS), &html! {}, &main)
}

fn publisher_row(frame: &Frame, publisher: &Publisher) -> Html {
    html! {
        tr {
            th scope="row" {
                a href=(publisher.link) { (truncate(&publisher.name)) }
                @if publisher.signed.is_some() { " " span.tag { (frame.text(msg::MEMBER_TAG)) } }
            }
            td {
                @if let Some(signed) = publisher.signed { div { (frame.language.number(signed)) } }
                @if let Some(listed) = &publisher.listed { div {
                    @let count = frame.language.number(listed.datasets);
                    @if publisher.signed.is_some() { a href=(link(frame, &listed.name)) { (count) } } @else { (count) }
                    span.quiet { ", " (frame.text(msg::LISTED_BY)) " " (truncate(&listed.listed_by.join(", "))) }
                } }
            }
        }
    }
}

/// Serves the page of a listed publisher. Any other name, such as a department's, leads to a search.
async fn publisher_page(app: App, request: PageRequest, name: String) -> PageResult {
    let index = app.index.clone();
    let all = blocking(move || index.organisations()).await?.organisations;
    let Some(organisation) = all.into_iter().find(|organisation| organisation.name == name) else {
        let query = [("publisher", name.as_str()), ("lang", request.language.tag())];
        return Ok(Redirect::to(&url::with_query("/search", query)).into_response());
    };
    let render = move |index: &Index, frame: &Frame| {
        let newest = index.search(&SearchRequest {
            filters: Filters::default().with(Term::Publisher, [organisation.name.clone()]),
            sort: Sort::Modified,
            limit: DATASETS_NAMED,
            ..SearchRequest::default()
        })?;
        Ok(listed_publisher_page(frame, &organisation, &newest.datasets))
    };
    Ok(request.show(app, render).await)
}

fn listed_publisher_page(
    frame: &Frame,
    organisation: &ListedOrganisation,
    newest: &[DatasetSummary],
) -> Html {
    let details = dela_protocol::dcat::Contact {
        email: Vec::from_iter(organisation.email.clone()),
        url: Vec::from_iter(organisation.homepage.clone()),
        ..Default::default()
    };
    let main = html! {
        div.wide.narrow.sheet {
            p.by { a href=(frame.path(PATH)) { (frame.text(msg::ALL_PUBLISHERS)) } }
            h1 { (truncate(&organisation.name)) }
            p { (frame.text(msg::LISTER)) " " (truncate(&organisation.listed_by.join(", "))) ". " (frame.text(msg::PUBLISHES_ELSEWHERE)) }
            @if let Some(member) = &organisation.member { p.quiet { (frame.text(msg::IS_MEMBER)) " " (truncate(member)) } }
            (contact(&details))
            h2 { (frame.text(general::DATASETS)) " (" (frame.language.number(organisation.datasets)) ")" }
            ul.activity { @for dataset in newest { li { (frame.dataset_link(dataset.id, &dataset.title)) } } }
            p { a.button.second href=(frame.url("/search", [("publisher", organisation.name.as_str())])) { (frame.text(msg::SEARCH_ITS_DATA)) } }
        }
    };
    frame.in_layout(&truncate(&organisation.name), &html! {}, &main)
}

/// Says which specifications the lister, and not the publisher, has attached a dataset to.
pub(super) fn attachments(
    frame: &Frame,
    index: &Index,
    view: &DatasetView,
) -> Result<Html, IndexError> {
    let iris = index.entry_listing(&view.summary.agency, view.summary.id)?.attached_to;
    if iris.is_empty() {
        return Ok(html! {});
    }
    let mut followed = index.specifications_of(&view.summary.agency, &view.summary.id)?;
    followed.retain(|specification| iris.iter().any(|iri| specification.claims(iri)));
    Ok(html! {
        @for specification in &followed {
            p.quiet {
                (frame.text(msg::ATTACHED)) ": "
                a href=(frame.path(&format!("/specification/{}", specification.id))) { (truncate(&specification.title)) }
            }
        }
    })
}

/// Leads a visitor with a question about another organisation's dataset to that organisation.
pub(crate) fn publisher_notice(frame: &Frame, view: &DatasetView) -> Html {
    let resource = &view.resource;
    let name =
        other_publisher(frame.language, view).map_or(&*view.summary.agency_name, |(name, _)| name);
    let homepages = resource.publisher.iter().flat_map(|publisher| &publisher.homepage);
    let mut pages: Vec<&String> = resource.landing_page.iter().chain(homepages).collect();
    pages.retain(|page| resource.contact_point.iter().all(|point| !point.url.contains(page)));
    html! {
        div.warning #publisher role="note" {
            p { (frame.text(msg::BELONGS_TO)) " " strong { (truncate(name)) } ". " (frame.text(msg::ASK_PUBLISHER)) }
            @for point in resource.contact_point.iter().take(CONTACTS_MAX) { (contact(point)) }
            @for page in pages.iter().take(CONTACTS_MAX) { div { (external_link::address(page)) } }
            @if resource.contact_point.is_empty() && pages.is_empty() { p { (frame.text(msg::NO_CONTACT)) } }
            p { (frame.text(msg::FORM_STAYS_HERE)) }
        }
    }
}
