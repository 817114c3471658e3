//! The pages for usage counts and for searches without results.

use dela_catalogue::calendar::Day;
use dela_catalogue::language::Words;
use dela_core::query::UsageTotals;
use dela_protocol::api::{CountReport, DatasetUses, MonthUses, Sought};
use dela_protocol::counts::Uses;
use maud::{Html, html};

use super::{DownloadLinks, View, heading, tabs};
use crate::components::chart;
use crate::components::chart::{Chart, Series, drawn};
use crate::components::headings::Heading::{Number, Plain};
use crate::components::headings::headings;
use crate::components::layout::Frame;
use crate::i18n::language::{Language, Localised as _};
use crate::i18n::{general, uses as msg};

/// Formats a usage count as a lower bound: "Minst 12 gånger på tolv månader".
pub(crate) fn at_least(frame: &Frame, uses: Uses) -> String {
    let total = uses.total();
    let times = frame.text(if total == 1 { msg::ONCE } else { msg::TIMES });
    format!("{} {} {times}", frame.text(msg::AT_LEAST), frame.language.number(total))
}

/// States how many agencies contributed to a count.
fn counted_by(frame: &Frame, count: u64) -> String {
    if count == 1 {
        return frame.text(msg::COUNTED_BY_ONE).to_owned();
    }
    let by = frame.text(msg::COUNTED_BY);
    let agencies = frame.text(msg::AGENCIES);
    format!("{by} {} {agencies}", frame.language.number(count))
}

/// Shows a usage count with a link to the details, or nothing if it is zero.
pub(crate) fn usage_link(frame: &Frame, used: UsageTotals, of: (&str, &str)) -> Html {
    let address = frame.url("/insight/uses", [of]);
    html! {
        @if used.uses.total() > 0 {
            a href=(address) rel="nofollow" { (at_least(frame, used.uses)) }
            span.quiet { ", " (counted_by(frame, used.counted_by)) }
        }
    }
}

/// Formats a `YYYY-MM` month for display: dec 2026.
pub(crate) fn month(language: Language, month: &str) -> String {
    let day = Day::parse(&format!("{month}-01"));
    day.map_or_else(|| month.to_owned(), |day| day.month(language))
}

/// Returns the usage page for all agencies, one agency or one dataset.
pub(crate) fn uses(frame: &Frame, report: &CountReport, agency_name: Option<&str>) -> Html {
    let id = report.agency.map(|id| id.to_string());
    let files = DownloadLinks { frame, agency: id.as_deref() };
    let is_of_one_dataset = report.dataset.is_some();

    let main = html! {
        div.wide {
            (heading(frame, msg::TITLE, id.as_deref().zip(agency_name)))
            p.lede { (frame.text(msg::LEDE)) }
            (tabs(frame, View::Uses, id.as_deref()))
            @if is_of_one_dataset && let Some(dataset) = report.datasets.first() {
                h2 { (frame.dataset_link(dataset.dataset, &dataset.title)) }
            }
            @if report.uses.total() == 0 {
                p { (frame.text(msg::NOTHING)) }
            } @else {
                p.score { strong { (at_least(frame, report.uses)) } }
                p { (counted_by(frame, report.counted_by)) }
                div.halves {
                    (month_chart(frame, &report.months).columns())
                    (month_table(frame, &report.months))
                }
                @if is_of_one_dataset { (by_agency(frame, report)) } @else {
                    section {
                        h2 { (frame.text(msg::MOST_USED)) }
                        (most_used(frame, &report.datasets))
                        p { (files.csv("uses.csv")) }
                    }
                }
            }
            p.quiet { (frame.text(msg::NOTE)) }
        }
    };
    frame.in_layout(frame.text(msg::TITLE), &html! {}, &main)
}

/// Builds a column chart of uses by month. Months that nobody counted have no column.
fn month_chart<'a>(frame: &Frame, months: &[MonthUses]) -> Chart<'a> {
    let language = frame.language;
    let labels: Vec<String> = months.iter().map(|usage| month(language, &usage.month)).collect();
    let counted = months.iter().zip(&labels).filter(|(usage, _)| usage.counted_by > 0);
    let description =
        counted.map(|(usage, label)| format!("{label}: {}.", language.number(usage.uses.total())));
    let values =
        months.iter().map(|usage| (usage.counted_by > 0).then(|| drawn(usage.uses.total())));
    Chart {
        id: "uses",
        title: msg::CHART.text(language),
        description: description.collect::<Vec<_>>().join(" "),
        marks: chart::marks(&labels),
        language,
        series: vec![Series { label: msg::TITLE.text(language), values: values.collect() }],
    }
}

/// Returns the headings of some text columns, followed by those of the three kinds of use.
fn usage_headings(frame: &Frame, first: &[Words]) -> Html {
    let counts = [msg::OPENED, msg::FILES, msg::TABLES].map(Number);
    headings(frame, first.iter().copied().map(Plain).chain(counts))
}

fn usage_cells(frame: &Frame, uses: Uses) -> Html {
    html! {
        @for count in [uses.opened, uses.files, uses.tables] { td.number { (frame.language.number(count)) } }
    }
}

fn month_table(frame: &Frame, months: &[MonthUses]) -> Html {
    html! {
        div.scroll tabindex="0" role="region" aria-label=(frame.text(msg::CHART)) {
            table.dense {
                (usage_headings(frame, &[msg::MONTH]))
                tbody {
                    @for usage in months.iter().rev().filter(|usage| usage.counted_by > 0) {
                        tr {
                            th scope="row" { (month(frame.language, &usage.month)) }
                            (usage_cells(frame, usage.uses))
                        }
                    }
                }
            }
        }
    }
}

fn most_used(frame: &Frame, datasets: &[DatasetUses]) -> Html {
    html! {
        div.scroll tabindex="0" role="region" aria-label=(frame.text(msg::MOST_USED)) {
            table {
                (usage_headings(frame, &[general::DATASET]))
                tbody {
                    @for entry in datasets {
                        tr {
                            th scope="row" {
                                (frame.dataset_link(entry.dataset, &entry.title))
                                div.quiet { (entry.agency_name) }
                            }
                            (usage_cells(frame, entry.uses))
                        }
                    }
                }
            }
        }
    }
}

fn by_agency(frame: &Frame, report: &CountReport) -> Html {
    html! {
        section {
            h2 { (frame.text(msg::BY_WHOM)) }
            div.scroll tabindex="0" role="region" aria-label=(frame.text(msg::BY_WHOM)) {
                table {
                    (usage_headings(frame, &[msg::WHO, msg::MONTH]))
                    tbody {
                        @for count in report.counted.iter().take(AGENCY_COUNTS_SHOWN) {
                            tr {
                                th scope="row" {
                                    a href=(frame.path(&format!("/agency/{}", count.agency))) { (count.agency_name) }
                                }
                                td { (month(frame.language, &count.month)) }
                                (usage_cells(frame, count.uses))
                            }
                        }
                    }
                }
            }
        }
    }
}

/// How many monthly counts by agency are shown, newest first. The API has all of them.
const AGENCY_COUNTS_SHOWN: usize = 100;

/// Returns the URL of the form for requesting data, with `words` as its title.
fn request_url(frame: &Frame, words: &str) -> String {
    frame.url("/ask", [("kind", "request"), ("title", words)])
}

/// Returns the page of searches that found nothing.
pub(crate) fn failed_searches(frame: &Frame, searches: &[Sought]) -> Html {
    let files = DownloadLinks { frame, agency: None };

    let main = html! {
        div.wide {
            (heading(frame, msg::FAILED_SEARCHES_TITLE, None))
            p.lede { (frame.text(msg::FAILED_SEARCHES_LEDE)) }
            (tabs(frame, View::FailedSearches, None))
            @if searches.is_empty() { p { (frame.text(msg::NO_FAILED_SEARCHES)) } } @else {
                div.scroll tabindex="0" role="region" aria-label=(frame.text(msg::FAILED_SEARCHES_TITLE)) {
                    table {
                        thead {
                            tr {
                                th scope="col" { (frame.text(msg::WORDS)) }
                                th.number scope="col" { (frame.text(msg::DAYS)) }
                                th scope="col" { (frame.text(msg::LAST)) }
                                td {}
                            }
                        }
                        tbody {
                            @for search in searches {
                                tr {
                                    th scope="row" { (search.words) }
                                    td.number { (frame.language.number(search.days)) }
                                    td { (month(frame.language, &search.month)) }
                                    td { a href=(request_url(frame, &search.words)) rel="nofollow" { (frame.text(msg::ASK)) } }
                                }
                            }
                        }
                    }
                }
                p.quiet { (frame.text(msg::FAILED_SEARCHES_NOTE)) }
                p { (files.csv("sought.csv")) }
            }
        }
    };
    frame.in_layout(frame.text(msg::FAILED_SEARCHES_TITLE), &html! {}, &main)
}
