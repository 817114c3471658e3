//! The metadata quality page: scores for the descriptions and suggestions for improving them.

use dela_catalogue::calendar::Day;
use dela_catalogue::language::words;
use dela_catalogue::quality::{Dimension, Rating};
use dela_core::reports::trend::Trend;
use dela_http::url;
use dela_protocol::api::{HighValueReport, HistoryPoint, IndicatorShare, QualityReport};
use maud::{Html, html};

use super::statistics::{View, heading, tabs};
use crate::components::chart;
use crate::components::chart::{Chart, Series};
use crate::components::headings::Heading::{Number, Plain};
use crate::components::headings::scrolling_table;
use crate::components::layout::Frame;
use crate::components::text::with_code;
use crate::i18n::general;
use crate::i18n::insight::{CHART_POINTS, DOWNLOAD_CSV, NO_HIGH_VALUE, NOT_TESTED, QUALITY};
use crate::i18n::language::{Language, Localised as _};

/// How many of the most valuable improvements are listed.
const BEST_SHOWN: usize = 5;

/// Returns the page of an agency's quality, or of the federation's.
pub(crate) fn page(frame: &Frame, report: &QualityReport, today: Day) -> Html {
    let pick = |swedish, english| words(swedish, english).text(frame.language);
    let id = report.agency.map(|id| id.to_string());
    let agency = id.as_deref().map(|id| ("agency", id));

    let main = html! {
        div.wide {
            (heading(frame, QUALITY, id.as_deref().zip(report.agency_name.as_deref())))
            (tabs(frame, View::Quality, id.as_deref()))
            div.measure {
                (summary(frame, report))
                (best_improvements(frame, &report.indicators))
                (dimensions(frame, report))
                (high_value(frame, &report.high_value))
                (trend(frame, &report.trend, today))
                (indicators(frame, &report.indicators))
                p.quiet {
                    (pick(
                        "Poängen räknas som EU:s portal data.europa.eu räknar (MQA, 405 poäng). Om \
                         länkarna fungerar prövas bara på organisationens egen webbplats, och bara \
                         om den läser sina länkar. Poäng som inte är prövade står för sig.",
                        "Scores use the same method as the EU portal data.europa.eu (MQA, 405 \
                         points). Links are only tested on an agency's own site, and only if it \
                         has link checking turned on. Untested points are shown separately.",
                    ))
                    " "
                    a href=(url::with_query("/api/v1/quality", agency)) { "JSON" } ", "
                    a.download href=(frame.url("/insight/quality.csv", agency)) { (frame.text(DOWNLOAD_CSV)) }
                }
            }
        }
    };
    frame.in_layout(frame.text(QUALITY), &html! {}, &main)
}

fn summary(frame: &Frame, report: &QualityReport) -> Html {
    let language = frame.language;
    let pick = |swedish, english| words(swedish, english).text(language);
    let ratings = [
        (Rating::Excellent, report.ratings.excellent),
        (Rating::Good, report.ratings.good),
        (Rating::Sufficient, report.ratings.sufficient),
        (Rating::Bad, report.ratings.bad),
    ];

    html! {
        p.score {
            strong { (decimal(language, report.points)) }
            " " (pick("av", "of")) " " (report.points_max) " "
            (pick("poäng", "points")) " – " (rating(language, &report.rating))
        }
        p {
            (counted(language, report.datasets, "dataset")) ", "
            (counted(language, report.distributions, "distribution")) ". "
            @if report.points_unchecked > 0.0 {
                (decimal(language, report.points_unchecked)) " "
                (pick("poäng är inte prövade.", "points have not been tested."))
            }
        }
        @if report.datasets > 0 {
            p {
                @for (grade, count) in ratings {
                    (grade.words().text(language)) ": " (language.number(count))
                    @if grade != Rating::Bad { " · " }
                }
            }
        }
    }
}

/// Lists the improvements that would gain the most points.
fn best_improvements(frame: &Frame, indicators: &[IndicatorShare]) -> Html {
    let language = frame.language;
    let pick = |swedish, english| words(swedish, english).text(language);
    let mut best: Vec<&IndicatorShare> = indicators
        .iter()
        .filter(|indicator| indicator.checked && indicator.total > 0 && indicator.gain() >= 0.1)
        .collect();
    best.sort_by(|a, b| b.gain().total_cmp(&a.gain()));
    html! {
        @if !best.is_empty() {
            h2 { (pick("Det här ger mest", "What would improve the score most")) }
            ol {
                @for indicator in best.iter().take(BEST_SHOWN) {
                    li {
                        strong { "+" (decimal(language, indicator.gain())) } " " (indicator.label) " "
                        span.quiet {
                            "(" (pick("saknas i", "missing in")) " "
                            (language.number(indicator.missed())) " " (pick("av", "of")) " "
                            (counted(language, indicator.total, &indicator.of)) ")"
                        }
                    }
                }
            }
            (remedies(frame, best.iter().take(BEST_SHOWN).map(|indicator| (&indicator.label, &indicator.remedy))))
        }
    }
}

/// Lists indicators with their remedies. It is folded, since these name RDF properties.
fn remedies<'a>(frame: &Frame, all: impl Iterator<Item = (&'a String, &'a String)>) -> Html {
    html! {
        details.technical {
            summary { (frame.text(general::TECHNICAL)) }
            ul { @for (label, remedy) in all { li { (label) ": " (with_code(remedy)) } } }
        }
    }
}

fn dimensions(frame: &Frame, report: &QualityReport) -> Html {
    let language = frame.language;
    let label = |name: &str| {
        let matching = Dimension::ALL.iter().find(|dimension| dimension.name() == name);
        matching.map_or("", |dimension| dimension.words().text(language))
    };

    // Untested points count as neither gained nor missed.
    let untested_points = |name: &str| -> f64 {
        let in_dimension = report.indicators.iter().filter(|indicator| indicator.dimension == name);
        let points = |indicator: &IndicatorShare| {
            if indicator.checked {
                indicator.points_untested()
            } else {
                f64::from(indicator.points_max)
            }
        };
        in_dimension.map(points).sum()
    };

    html! {
        h2 { (words("Poäng", "Points").text(language)) }
        table.points {
            tbody {
                @for dimension in &report.dimensions {
                    @let untested_points = untested_points(&dimension.name);
                    @let tested = f64::from(dimension.points_max) - untested_points;
                    tr {
                        th scope="row" { (label(&dimension.name)) }
                        td {
                            meter min="0" max=(tested) value=(dimension.points)
                                aria-label=(label(&dimension.name)) {}
                        }
                        td.number {
                            (decimal(language, dimension.points)) " / " (decimal(language, tested))
                            @if untested_points >= 0.1 {
                                div.quiet { (decimal(language, untested_points)) " " (frame.text(NOT_TESTED)) }
                            }
                        }
                    }
                }
            }
        }
    }
}

fn high_value(frame: &Frame, report: &HighValueReport) -> Html {
    let language = frame.language;
    let pick = |swedish, english| words(swedish, english).text(language);
    let criteria = [
        (pick("har en kategori", "with a category"), report.with_category),
        (
            pick(
                "har en fil eller tjänst som omfattas",
                "with a file or service covered by the law",
            ),
            report.with_distribution,
        ),
        (pick("har en öppen licens", "with an open licence"), report.with_open_licence),
        (pick("kan laddas ner", "can be downloaded"), report.with_download),
    ];

    html! {
        h2 { (frame.text(general::HIGH_VALUE_DATASETS)) }
        @if report.datasets == 0 {
            p { (frame.text(NO_HIGH_VALUE)) }
        } @else {
            p {
                (counted(language, report.datasets, "dataset")) " "
                (pick("anges vara det, varav:", "listed as high-value, including:"))
            }
            ul { @for (text, count) in criteria { li { (language.number(count)) " " (text) } } }
            @if !report.categories.is_empty() {
                ul.plain {
                    @for category in &report.categories {
                        li { (category.label) ": " (language.number(category.datasets)) }
                    }
                }
            }
        }
    }
}

/// Draws the score over time, if there are at least two values. The statistics page has them as a
/// table.
fn trend(frame: &Frame, days: &[HistoryPoint], today: Day) -> Html {
    let language = frame.language;
    let trend = Trend::from_history(days, today);
    let [first, .., last] = trend.rows.as_slice() else { return html! {} };

    let description = chart::from_to(
        (&first.begin.long(language), decimal(language, first.state.points)),
        (&last.begin.long(language), decimal(language, last.state.points)),
    );
    let values = trend.values(|row| Some(row.state.points));
    let chart = Chart {
        id: "points",
        title: frame.text(CHART_POINTS),
        description: description.clone(),
        marks: chart::marks(&trend.labels(language)),
        language,
        series: vec![Series { label: frame.text(QUALITY), values }],
    };

    html! {
        h2 { (words("Över tid", "Over time").text(language)) }
        (chart.lines())
        p.quiet { (description) }
    }
}

fn indicators(frame: &Frame, indicators: &[IndicatorShare]) -> Html {
    let language = frame.language;
    let pick = |swedish, english| words(swedish, english).text(language);

    html! {
        details {
            summary { (pick("Alla indikatorer", "All indicators")) }
            (scrolling_table(frame, [
                Plain(words("Indikator", "Indicator")),
                Number(words("Uppfyller", "Met by")),
                Number(words("Poäng", "Points")),
            ], &html! {
                @for indicator in indicators {
                    tr {
                        th scope="row" { (indicator.label) }
                        td.number {
                            @if indicator.checked {
                                (language.number(indicator.met)) " / " (language.number(indicator.total))
                                @if indicator.untested > 0 {
                                    " (" (language.number(indicator.untested)) " " (frame.text(NOT_TESTED)) ")"
                                }
                            } @else {
                                (frame.text(NOT_TESTED))
                            }
                        }
                        td.number {
                            @if indicator.checked { (decimal(language, indicator.points)) } @else { "–" }
                            " / " (indicator.points_max)
                        }
                    }
                }
            }))
        }
    }
}

fn rating(language: Language, name: &str) -> &'static str {
    let found = Rating::ALL.iter().find(|rating| rating.name() == name);
    found.map_or("", |rating| rating.words().text(language))
}

/// Formats a number of datasets or distributions, with the noun in the singular or plural.
fn counted(language: Language, count: u64, name: &str) -> String {
    let noun = match (name, count) {
        ("dataset", 1) => words("datamängd", "dataset"),
        ("dataset", _) => words("datamängder", "datasets"),
        (_, 1) => words("fil eller tjänst", "file or service"),
        _ => words("filer och tjänster", "files and services"),
    };
    format!("{} {}", language.number(count), noun.text(language))
}

/// Formats a number with one decimal, which is omitted if it is zero.
pub(crate) fn decimal(language: Language, number: f64) -> String {
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "points and counts, neither negative nor above 2^52"
    )]
    let tenths = (number.max(0.0) * 10.0).round() as u64;
    let whole = language.number(tenths / 10);
    let tenth = tenths % 10;
    if tenth == 0 { whole } else { format!("{whole}{}{tenth}", language.decimal_mark()) }
}
