//! The statistics page: how much data there is, how open it is and how this has changed.

use dela_catalogue::calendar::Day;
use dela_catalogue::language::Words;
use dela_http::url;
use dela_protocol::api::InsightReport;
use maud::{Html, html};

use super::quality::decimal;
use crate::components::layout::Frame;
use crate::i18n::language::{Language, Localised as _};
use crate::i18n::{general, insight as msg, network, uses as used};

mod breakdown;
mod over_time;
mod usage;
mod years;

use breakdown::high_value;
use over_time::over_time;
pub(crate) use over_time::records_over_time;
pub(crate) use usage::{failed_searches, month, usage_link, uses};
use years::years;

/// One of the pages about the network.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum View {
    Overview,
    Members,
    Listed,
    Quality,
    Uses,
    FailedSearches,
    Report,
    Council,
    Status,
}

/// Returns the tabs of the network's pages. The parts of the report keep the chosen agency.
pub(crate) fn tabs(frame: &Frame, view: View, agency: Option<&str>) -> Html {
    let pages = [
        (View::Report, "/report", network::REPORT_SHORT),
        (View::Members, "/agencies", network::MEMBERS),
        (View::Listed, super::organisations::PATH, crate::i18n::listings::ALL_PUBLISHERS),
        (View::Council, "/federation/council", network::COUNCIL),
        (View::Status, "/federation", network::STATUS),
    ];
    let report_parts = [
        (View::Report, "/report", general::OVERVIEW),
        (View::Overview, "/insight", msg::TITLE),
        (View::Quality, "/quality", msg::QUALITY),
        (View::Uses, "/insight/uses", used::TITLE),
        (View::FailedSearches, "/insight/sought", used::FAILED_SEARCHES),
    ];

    let current_tab =
        if report_parts.iter().any(|(part, ..)| *part == view) { View::Report } else { view };
    html! {
        nav.tabs aria-label=(frame.text(general::NETWORK)) {
            @for (tab, path, name) in pages {
                @let is_empty_list = tab == View::Listed && !frame.has_listings();
                @if tab == current_tab || !is_empty_list {
                    a href=(frame.path(path)) aria-current=[(tab == current_tab).then_some("true")] { (frame.text(name)) }
                }
            }
        }
        @if current_tab == View::Report { nav.options aria-label=(frame.text(msg::VIEWS)) {
            @for (tab, path, name) in report_parts {
                @let agency = if tab == View::FailedSearches { None } else { agency };
                a href=(frame.url(path, agency.map(|id| ("agency", id))))
                    aria-current=[(tab == view).then_some("page")] { (frame.text(name)) }
            }
        } }
    }
}

/// Returns the heading of a statistics page, with the agency's name if it is about one.
pub(crate) fn heading(frame: &Frame, name: Words, agency: Option<(&str, &str)>) -> Html {
    html! {
        h1 {
            (frame.text(name))
            @if let Some((id, name)) = agency {
                ": " a href=(frame.path(&format!("/agency/{id}"))) { (name) }
            }
        }
    }
}

/// Returns the overview of an agency, or of all.
pub(crate) fn page(frame: &Frame, report: &InsightReport, today: Day) -> Html {
    let id = report.agency.map(|id| id.to_string());
    let agency = id.as_deref().zip(report.agency_name.as_deref());
    let files = DownloadLinks { frame, agency: id.as_deref() };
    let main = html! {
        div.wide {
            (heading(frame, msg::TITLE, agency))
            p.lede { (frame.text(msg::LEDE)) }
            (tabs(frame, View::Overview, id.as_deref()))
            (key_figures(frame, report))
            section {
                h2 { (frame.text(msg::OVER_TIME)) }
                (over_time(frame, report, today))
                p { (files.csv("history.csv")) }
            }
            (years(frame, report, &files))
            div.halves {
                (breakdown::facets(frame, report, &files))
                (high_value(frame, &report.high_value, &files))
            }
            p.quiet {
                (frame.text(msg::SEVERAL_NOTE)) " "
                a href=(files.json("/api/v1/insight")) { (frame.text(msg::AS_JSON)) }
            }
        }
    };
    frame.in_layout(frame.text(msg::TITLE), &html! {}, &main)
}

/// Builds the links that download a page's figures.
struct DownloadLinks<'a> {
    frame: &'a Frame,
    agency: Option<&'a str>,
}

impl DownloadLinks<'_> {
    fn csv(&self, name: &str) -> Html {
        let address =
            self.frame.url(&format!("/insight/{name}"), self.agency.map(|id| ("agency", id)));
        html! {
            a.download href=(address) { (self.frame.text(msg::DOWNLOAD_CSV)) span.hidden { ": " (name) } }
        }
    }

    fn json(&self, path: &str) -> String {
        url::with_query(path, self.agency.map(|id| ("agency", id)))
    }
}

/// Formats a rounded percentage. Values that would wrongly round to 0 or 100 become `<1%` and
/// `>99%`.
pub(crate) fn percent(language: Language, part: u64, whole: u64) -> String {
    let space = match language {
        Language::Swedish => "\u{a0}",
        Language::English => "",
    };
    // This is 100 × part / whole + ½ in integers, and `None` if the whole is zero.
    let rounded =
        part.saturating_mul(200).saturating_add(whole).checked_div(whole.saturating_mul(2));
    match rounded {
        None => "–".to_owned(),
        Some(0) if part > 0 => format!("<{space}1{space}%"),
        Some(100..) if part < whole => format!(">{space}99{space}%"),
        Some(percent) => format!("{percent}{space}%"),
    }
}

/// Shows a key figure with its label and a note.
pub(crate) fn figure(name: &str, number: &str, more: &Html) -> Html {
    html! {
        div {
            dt { (name) }
            dd { strong { (number) } span.quiet { (more) } }
        }
    }
}

fn key_figures(frame: &Frame, report: &InsightReport) -> Html {
    let language = frame.language;
    let number = |count| language.number(count);
    let datasets = report.datasets;
    let distributions_noun =
        if report.distributions == 1 { msg::DISTRIBUTION_SMALL } else { msg::DISTRIBUTIONS_SMALL };

    let percentage_figure = |name: Words, part: u64, explanation: Words| {
        let note = html! { (number(part)) " " (frame.text(explanation)) };
        figure(frame.text(name), &percent(language, part, datasets), &note)
    };

    html! {
        section aria-label=(frame.text(msg::KEY_FIGURES)) {
            dl.figures {
                (figure(frame.text(general::DATASETS), &number(datasets), &html! {
                    (number(report.distributions)) " " (frame.text(distributions_noun))
                }))
                @if report.agency.is_none() {
                    (figure(frame.text(general::AGENCIES), &number(report.agencies), &html! {}))
                }
                (figure(frame.text(msg::DATA_SERVICES), &number(report.data_services), &html! {}))
                (percentage_figure(msg::OPEN_LICENCE, report.open_licence, msg::OPEN_LICENCE_LONG))
                (percentage_figure(msg::MACHINE_READABLE, report.machine_readable, msg::MACHINE_READABLE_LONG))
                (figure(frame.text(general::HIGH_VALUE_DATASETS), &number(report.high_value.datasets), &html! {
                    (frame.text(msg::HIGH_VALUE_LONG))
                }))
                (figure(frame.text(msg::POINTS), &decimal(language, report.points), &html! {
                    (frame.text(general::OUT_OF)) " " (report.points_max) " " (frame.text(general::POINTS))
                }))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_share_is_rounded_to_the_nearest_percent() {
        assert_eq!(percent(Language::English, 2, 3), "67%");
        assert_eq!(percent(Language::Swedish, 1, 3), "33\u{a0}%");
        assert_eq!(percent(Language::English, 1, 2_000), "<1%");
        assert_eq!(percent(Language::Swedish, 1_359, 1_361), ">\u{a0}99\u{a0}%");
        assert_eq!(percent(Language::English, 0, 9), "0%");
        assert_eq!(percent(Language::English, 9, 9), "100%");
        assert_eq!(percent(Language::English, 0, 0), "–");
    }
}
