//! Statistics broken down by licence, format and theme, and by the requirements for high-value
//! datasets.

use dela_catalogue::language::Words;
use dela_http::url;
use dela_protocol::api::{Breakdown, HighValueReport, InsightReport, ValueCount};
use maud::{Html, html};

use super::{DownloadLinks, percent};
use crate::components::chart;
use crate::components::headings::Heading::{Number, Plain, Share};
use crate::components::headings::headings;
use crate::components::layout::Frame;
use crate::i18n::language::Localised as _;
use crate::i18n::{general, insight as msg};

/// How many values of a property are shown, and how many more are folded.
const VALUES_SHOWN: usize = 8;
const VALUES_FOLDED: usize = 22;

/// Shows how many datasets have each value, with links to them.
pub(crate) fn value_table<'a>(
    frame: &Frame,
    name: Words,
    values: impl IntoIterator<Item = &'a ValueCount>,
    datasets: u64,
    address: impl Fn(&str) -> Option<String>,
) -> Html {
    let language = frame.language;
    html! {
        table.values {
            (headings(frame, [Plain(name), Number(general::DATASETS), Share(msg::SHARE)]))
            tbody {
                @for count in values {
                    tr {
                        th scope="row" {
                            @match address(&count.value) {
                                Some(address) => a href=(address) rel="nofollow" { (count.label) },
                                None => (count.label),
                            }
                        }
                        td.number { (language.number(count.datasets)) }
                        td.share {
                            (chart::bar(count.datasets, datasets))
                            span { (percent(language, count.datasets, datasets)) }
                        }
                    }
                }
            }
        }
    }
}

/// Shows the distribution of one property: the most frequent values, with further ones folded.
fn breakdown(
    frame: &Frame,
    name: Words,
    breakdown: &Breakdown,
    datasets: u64,
    address: impl Fn(&str) -> Option<String>,
) -> Html {
    let (shown, not_shown) = breakdown.values.split_at(breakdown.values.len().min(VALUES_SHOWN));
    let folded = not_shown.get(..not_shown.len().min(VALUES_FOLDED)).unwrap_or_default();
    let listed = u64::try_from(shown.len() + folded.len()).unwrap_or(u64::MAX);
    html! {
        @if shown.is_empty() {
            p { (frame.text(msg::NONE_STATED)) }
        } @else {
            (value_table(frame, name, shown, datasets, &address))
            @if !folded.is_empty() {
                details {
                    summary { (folded.len()) " " (frame.text(msg::MORE)) }
                    (value_table(frame, name, folded, datasets, &address))
                    @if listed < breakdown.distinct { p.quiet { (frame.text(msg::REST_AS_CSV)) } }
                }
            }
        }
    }
}

/// Returns the URL of the search for datasets with a facet value.
pub(crate) fn facet_search_url(
    frame: &Frame,
    agency: Option<&str>,
    facet: &str,
    value: &str,
) -> String {
    let pairs = [("lang", frame.language.tag()), (facet, value)].into_iter();
    url::with_query("/search", pairs.chain(agency.map(|id| ("agency", id))))
}

/// Shows the sections for licences, formats and themes.
pub(super) fn facets(frame: &Frame, report: &InsightReport, files: &DownloadLinks<'_>) -> Html {
    let no_licence = Some((msg::NO_LICENCE, report.without_licence));
    let no_format = Some((msg::NO_FORMAT, report.without_format));
    let facets = [
        ("licence", general::LICENCES, general::LICENCE, &report.licences, no_licence),
        ("format", msg::FORMATS, general::FORMAT, &report.formats, no_format),
        ("theme", general::THEMES, general::THEME, &report.themes, None),
    ];
    html! {
        @for (facet, title, name, counts, unstated) in facets {
            @let address = |key: &str| Some(facet_search_url(frame, files.agency, facet, key));
            section {
                h2 { (frame.text(title)) }
                (breakdown(frame, name, counts, report.datasets, address))
                @if let Some((label, count)) = unstated.filter(|(_, count)| *count > 0) {
                    p.quiet { (frame.text(label)) ": " (frame.language.number(count)) }
                }
                p { (files.csv(&format!("{facet}s.csv"))) }
            }
        }
    }
}

pub(super) fn high_value(
    frame: &Frame,
    report: &HighValueReport,
    files: &DownloadLinks<'_>,
) -> Html {
    let requirements = [
        (msg::WITH_CATEGORY, report.with_category),
        (msg::WITH_DISTRIBUTION, report.with_distribution),
        (msg::WITH_OPEN_LICENCE, report.with_open_licence),
        (msg::WITH_DOWNLOAD, report.with_download),
    ];
    let requirements = requirements.map(|(name, datasets)| ValueCount {
        value: String::new(),
        label: frame.text(name).to_owned(),
        datasets,
    });

    let categories: Vec<ValueCount> = report
        .categories
        .iter()
        .map(|category| ValueCount {
            value: category.iri.clone(),
            label: category.label.clone(),
            datasets: category.datasets,
        })
        .collect();

    html! {
        section {
            h2 { (frame.text(general::HIGH_VALUE_DATASETS)) }
            @if report.datasets == 0 {
                p { (frame.text(msg::NO_HIGH_VALUE)) }
            } @else {
                (value_table(frame, msg::REQUIREMENT, &requirements, report.datasets, |_| None))
                @if !categories.is_empty() {
                    (value_table(frame, msg::CATEGORY, &categories, report.datasets, |_| None))
                }
                p { (files.csv("high-value.csv")) }
            }
        }
    }
}
