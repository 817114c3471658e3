//! The list of members, with the figures and the state of each one's catalogue.

use std::collections::BTreeMap;

use dela_catalogue::language::Words;
use dela_core::query::{AgencyRequest, Index, IndexError};
use dela_http::App;
use dela_http::request::lists::{INSIGHT_SORTS, agency_request};
use dela_os::clock::now;
use dela_protocol::api::{AgencyInsight, AgencyState, AgencySummary, InsightSort};
use maud::{Html, html};

use super::agency::{state, when};
use super::federation::{meaning, paging};
use super::statistics::{View, percent, tabs};
use crate::components::headings::Heading::{Number, Plain};
use crate::components::headings::headings;
use crate::components::layout::Frame;
use crate::i18n::language::Localised as _;
use crate::i18n::{federation, general, insight as msg, network};
use crate::page::{PageRequest, PageResult};
use crate::public::quality::decimal;

/// A member takes about 500 bytes, and a page must stay below 100 kB.
const LISTED: usize = 100;

const SORTS: [(&str, Words); 5] = [
    ("name", msg::BY_NAME),
    ("datasets", msg::BY_DATASETS),
    ("points", msg::BY_POINTS),
    ("high_value", msg::BY_HIGH_VALUE),
    ("changes", msg::BY_CHANGES),
];

pub(crate) async fn page(app: App, request: PageRequest) -> PageResult {
    let (sort, states) = request.parse(|query| Ok((query.one("sort")?, query.many("state"))))?;
    let sort = sort.unwrap_or_else(|| "name".to_owned());
    // A list that is filtered by state cannot be sorted by a figure.
    let named_sort = INSIGHT_SORTS.iter().find(|(key, _)| *key == sort).map(|(_, order)| *order);
    let by_figure = if states.is_empty() { named_sort } else { None };

    let list_request = request.parse(|query| {
        // This consumes `sort`, because `agency_request` does not accept a sort by figure.
        if by_figure.is_some() {
            query.one("sort")?;
        }
        agency_request(query, LISTED)
    })?;

    let rendering = request.show(app, move |index, frame| {
        let (agencies, next) = page_of_members(index, &list_request, by_figure)?;
        let page_url = |after: Option<&str>| {
            let states = states.iter().map(|state| ("state", state.as_str()));
            frame.url("/agencies", states.chain([("sort", &*sort)]).chain(after.map(|id| ("after", id))))
        };

        let main = html! {
            div.wide {
                h1 { (frame.text(network::MEMBERS)) }
                (tabs(frame, View::Members, None))
                @for chosen in &list_request.state { p { (state(frame, *chosen)) ". " (frame.text(meaning(*chosen))) } }
                (sort_links(frame, &sort))
                @if agencies.is_empty() { p { (frame.text(federation::NO_MEMBERS)) } }
                @else { (members_table(frame, index, &agencies)?) }
                (paging(frame, list_request.after.is_none(), next.as_deref(), page_url))
                p.quiet { (frame.text(msg::COMPARISON_NOTE)) }
                p.options {
                    a.download href=(contacts_url(frame, "/api/v1/members.csv")) { (frame.text(network::ADDRESSES)) }
                    a.download href=(frame.path("/insight/agencies.csv")) { (frame.text(msg::DOWNLOAD_CSV)) }
                }
            }
        };
        Ok(frame.in_layout(frame.text(network::MEMBERS), &html! {}, &main))
    });
    Ok(rendering.await)
}

/// Returns the URL of a spreadsheet of members, in the page's language.
pub(super) fn contacts_url(frame: &Frame, path: &str) -> String {
    dela_http::url::with_query(path, [("language", frame.language.tag())])
}

/// Returns one page of members, and the cursor of the next.
fn page_of_members(
    index: &Index,
    wanted: &AgencyRequest,
    by_figure: Option<InsightSort>,
) -> Result<(Vec<AgencySummary>, Option<String>), IndexError> {
    let Some(order) = by_figure.filter(|order| *order != InsightSort::Name) else {
        return index.agencies(wanted).map(|list| (list.agencies, list.next));
    };
    let list = index.insight_of_agencies(order, LISTED, wanted.after.as_ref())?;
    // Asking for each agency alone would take a search for its full profile.
    let all = index.agencies(&AgencyRequest { limit: usize::MAX, ..AgencyRequest::default() })?;
    let mut by_id: BTreeMap<_, _> =
        all.agencies.into_iter().map(|agency| (agency.id, agency)).collect();
    Ok((list.agencies.iter().filter_map(|agency| by_id.remove(&agency.id)).collect(), list.next))
}

fn members_table(
    frame: &Frame,
    index: &Index,
    agencies: &[AgencySummary],
) -> Result<Html, IndexError> {
    let all = index.insight_of_agencies(InsightSort::Datasets, usize::MAX, None)?.agencies;
    let figures: BTreeMap<_, _> = all.iter().map(|insight| (insight.id, insight)).collect();
    let columns = [
        general::DATASETS,
        msg::OPEN_LICENCE,
        msg::MACHINE_READABLE,
        general::HIGH_VALUE_DATASETS,
        msg::POINTS,
        msg::LATELY,
    ];
    Ok(html! {
        div.scroll #members tabindex="0" role="region" aria-label=(frame.text(network::MEMBERS)) {
            table {
                (headings(frame, [Plain(general::AGENCY)].into_iter().chain(columns.map(Number))))
                tbody { @for agency in agencies { tr {
                    th scope="row" {
                        (member_name(frame, agency, index.has_left(&agency.id)))
                        @if let Some(email) = index.contact_of(&agency.id)? { div.quiet { (email) } }
                    }
                    @if let Some(figures) = figures.get(&agency.id) {
                        (figure_cells(frame, figures, index.marks(&agency.id)?.has_entries()))
                    }
                } } }
            }
        }
    })
}

fn member_name(frame: &Frame, agency: &AgencySummary, has_left: bool) -> Html {
    html! {
        a href=(frame.path(&format!("/agency/{}", agency.id))) { (agency.name) }
        @if agency.own { " " span.tag { (frame.text(general::OWN)) } }
        @if has_left { " " span.tag { (frame.text(network::FORMER)) } }
        @else if agency.state != AgencyState::Complete { div {
            (state(frame, agency.state))
            @if let Some(at) = agency.confirmed_at {
                ". " (frame.text(general::CONFIRMED)) " " (when(frame.language, at, now()))
            }
        } }
    }
}

fn figure_cells(frame: &Frame, insight: &AgencyInsight, is_lister: bool) -> Html {
    let language = frame.language;
    html! {
        td.number { (language.number(insight.datasets)) }
        td.number { (percent(language, insight.open_licence, insight.datasets)) }
        td.number { (percent(language, insight.machine_readable, insight.datasets)) }
        td.number { (language.number(insight.high_value)) }
        td.number { @if insight.datasets > 0 { (decimal(language, insight.points)) } @else { "–" } }
        // A lister's changes are mostly those of other organisations' catalogues.
        td.number { @if is_lister { "–" } @else { (language.number(insight.created + insight.changed + insight.withdrawn)) } }
    }
}

fn sort_links(frame: &Frame, current: &str) -> Html {
    html! {
        nav.options aria-label=(frame.text(general::SORT_LABEL)) {
            span { (frame.text(general::SORT_LABEL)) ":" }
            @for (key, name) in SORTS {
                a href=(frame.url("/agencies", [("sort", key)]))
                    aria-current=[(key == current).then_some("true")] { (frame.text(name)) }
            }
        }
    }
}
