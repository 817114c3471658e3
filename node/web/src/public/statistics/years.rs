//! Statistics on the age of datasets, by year of last update.

use dela_protocol::api::{InsightReport, YearCount};
use maud::{Html, html};

use super::DownloadLinks;
use crate::components::chart;
use crate::components::chart::{Chart, Series, drawn};
use crate::components::headings::Heading::{Number, Plain};
use crate::components::headings::headings;
use crate::components::layout::Frame;
use crate::i18n::language::Localised as _;
use crate::i18n::{general, insight as msg};

/// How many years are shown. The CSV file also has the older ones.
const YEARS_SHOWN: usize = 20;

/// Shows in which years datasets were last changed.
pub(super) fn years(frame: &Frame, report: &InsightReport, files: &DownloadLinks<'_>) -> Html {
    let language = frame.language;
    let latest_years = report.changed_in.get(report.changed_in.len().saturating_sub(YEARS_SHOWN)..);
    let latest_years = latest_years.unwrap_or_default();
    let undated_datasets = undated(report);

    let labels = latest_years.iter().map(|year| year.year.to_string());
    let labels: Vec<String> = labels.chain([frame.text(msg::YEAR_UNKNOWN).to_owned()]).collect();
    let values = latest_years.iter().map(|year| Some(drawn(year.datasets)));
    let values = values.chain([Some(drawn(undated_datasets))]).collect();
    let description = latest_years
        .iter()
        .rev()
        .take(3)
        .map(|year| format!("{}: {}.", year.year, language.number(year.datasets)))
        .chain([format!(
            "{}: {}.",
            frame.text(msg::YEAR_UNKNOWN),
            language.number(undated_datasets)
        )]);

    let chart = Chart {
        id: "years",
        title: frame.text(msg::CHART_YEARS),
        description: description.collect::<Vec<_>>().join(" "),
        marks: chart::marks(&labels),
        language,
        series: vec![Series { label: frame.text(general::DATASETS), values }],
    };

    html! {
        @if report.datasets > 0 {
            section {
                h2 { (frame.text(msg::YEARS)) }
                div.halves {
                    (chart.columns())
                    div {
                        p.quiet { (frame.text(msg::YEARS_NOTE)) }
                        (year_table(frame, latest_years, undated_datasets))
                        p { (files.csv("years.csv")) }
                    }
                }
            }
        }
    }
}

/// Returns how many datasets have no modification date.
fn undated(report: &InsightReport) -> u64 {
    let dated: u64 = report.changed_in.iter().map(|year| year.datasets).sum();
    report.datasets.saturating_sub(dated)
}

fn year_table(frame: &Frame, years: &[YearCount], unknown: u64) -> Html {
    html! {
        details {
            summary { (frame.text(msg::AS_TABLE)) }
            table.dense {
                (headings(frame, [Plain(msg::YEAR), Number(general::DATASETS)]))
                tbody {
                    @for year in years.iter().rev() {
                        tr {
                            th scope="row" { (year.year) }
                            td.number { (frame.language.number(year.datasets)) }
                        }
                    }
                    tr {
                        th scope="row" { (frame.text(msg::YEAR_UNKNOWN)) }
                        td.number { (frame.language.number(unknown)) }
                    }
                }
            }
        }
    }
}
