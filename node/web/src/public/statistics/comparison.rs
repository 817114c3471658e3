//! The page that compares the statistics of all agencies.

use core::iter::once;

use dela_catalogue::language::Words;
use dela_http::request::lists::INSIGHT_SORTS;
use dela_http::url;
use dela_protocol::api::{AgencyInsight, AgencyInsightList, InsightSort};
use maud::{Markup, html};

use super::{Files, View, heading, percent, tabs};
use crate::components::headings::Heading::{Number, Plain};
use crate::components::headings::headings;
use crate::components::layout::Frame;
use crate::i18n::language::Localised as _;
use crate::i18n::{general, insight as msg};
use crate::public::federation::paging;
use crate::public::quality::decimal;

/// Returns the page that compares all agencies.
pub(crate) fn agency_comparison(
    frame: &Frame,
    list: &AgencyInsightList,
    sort: InsightSort,
    is_first_page: bool,
) -> Markup {
    let files = Files { frame, agency: None };
    let main = html! {
        div.wide {
            (heading(frame, msg::TITLE, None))
            p.lede { (frame.text(msg::COMPARISON_NOTE)) }
            (tabs(frame, View::Comparison, None))
            (sorts(frame, sort))
            div.scroll tabindex="0" role="region" aria-label=(frame.text(general::AGENCIES)) {
                table {
                    (headings(frame, once(Plain(general::AGENCY)).chain(COLUMNS.map(Number))))
                    tbody { @for one in &list.agencies { (agency_row(frame, one)) } }
                }
            }
            @let key = sort_key(sort);
            @let page = |after: Option<&str>| {
                let pairs = [("lang", frame.language.tag()), ("sort", key)].into_iter();
                url::with_query("/insight/agencies", pairs.chain(after.map(|id| ("after", id))))
            };
            (paging(frame, is_first_page, list.next.as_deref(), page))
            p { (files.csv("agencies.csv")) }
            p.quiet { a href="/api/v1/insight/agencies" { (frame.text(msg::AS_JSON)) } }
        }
    };
    frame.around(frame.text(msg::TITLE), &html! {}, &main)
}

/// The columns of the table of agencies, beside their names.
const COLUMNS: [Words; 6] = [
    general::DATASETS,
    msg::OPEN_LICENCE,
    msg::MACHINE_READABLE,
    general::HIGH_VALUE_DATASETS,
    msg::POINTS,
    msg::LATELY,
];

fn agency_row(frame: &Frame, one: &AgencyInsight) -> Markup {
    let language = frame.language;
    let id = one.id.to_string();
    let address = frame.url("/insight", [("agency", id.as_str())]);
    let changes = one.created + one.changed + one.withdrawn;
    html! {
        tr {
            th scope="row" { a href=(address) { (one.name) } }
            td.number { (language.number(one.datasets)) }
            td.number { (percent(language, one.open_licence, one.datasets)) }
            td.number { (percent(language, one.machine_readable, one.datasets)) }
            td.number { (language.number(one.high_value)) }
            td.number {
                @if one.datasets > 0 { (decimal(language, one.points)) } @else { "–" }
            }
            td.number { (language.number(changes)) }
        }
    }
}

fn sort_key(sort: InsightSort) -> &'static str {
    INSIGHT_SORTS.iter().find(|(_, known)| *known == sort).map_or("datasets", |(key, _)| key)
}

fn sorts(frame: &Frame, current: InsightSort) -> Markup {
    let name = |sort: InsightSort| match sort {
        InsightSort::Datasets => msg::BY_DATASETS,
        InsightSort::Name => msg::BY_NAME,
        InsightSort::Points => msg::BY_POINTS,
        InsightSort::HighValue => msg::BY_HIGH_VALUE,
        InsightSort::Changes => msg::BY_CHANGES,
    };
    html! {
        nav.options aria-label=(frame.text(general::SORT_LABEL)) {
            span { (frame.text(general::SORT_LABEL)) ":" }
            @for (key, sort) in INSIGHT_SORTS {
                a href=(frame.url("/insight/agencies", [("sort", key)]))
                    aria-current=[(sort == current).then_some("true")] { (frame.text(name(sort))) }
            }
        }
    }
}
