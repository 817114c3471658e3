//! The "Our year" report: a printable one-page summary of the data an agency shares, who uses it
//! and what to do next.
//!
//! Invariants:
//! - Every number is accurate, and is marked "at least" if the real figure may be higher.
//! - A section without data is omitted, along with its heading.
//! - The report always fits on one A4 page, because lists are limited in length and titles to one
//!   line.

use core::fmt::Write as _;

use dela_catalogue::language::Words;
use dela_catalogue::quality::Rating;
use dela_core::reports::annual::{AnnualReport, DATASETS_SHOWN, Recommendation};
use dela_http::url;
use dela_protocol::api::{InsightReport, NoteSummary};
use dela_protocol::dcat::Text;
use maud::{Html, html};

use super::dataset::date;
use super::statistics::{figure, month, percent};
use crate::components::chart;
use crate::components::layout::Frame;
use crate::i18n::language::{Language, Localised as _};
use crate::i18n::notes::state;
use crate::i18n::{general, year as msg};

/// How many years are drawn.
const YEARS_SHOWN: usize = 10;

/// The chart's width and height, the height of a text line, and the gap between columns, in pixels.
const WIDTH: u64 = 720;
const HEIGHT: u64 = 150;
const LINE: u64 = 20;
const GAP: u64 = 10;

/// The colours of the numbers, and of the axis with its labels.
const INK: &str = "#1d2426";
const QUIET: &str = "#566064";

/// Returns the chart's title and columns: uses by month, or else datasets by year of last update.
/// The latter needs more than a few datasets, and more than one column.
fn chart_columns(year: &AnnualReport, language: Language) -> Option<(Words, Vec<Column>)> {
    let (title, columns): (Words, Vec<Column>) = if year.is_used() {
        let months = year.uses.months.iter().map(|period| {
            let name = month(language, &period.month);
            let without_year = name.split(' ').next().unwrap_or_default().to_owned();
            (without_year, (period.counted_by > 0).then(|| period.uses.total()))
        });
        (msg::CHART_USES, months.collect())
    } else {
        let years = &year.insight.changed_in;
        let latest_years = years.get(years.len().saturating_sub(YEARS_SHOWN)..).unwrap_or_default();
        let years =
            latest_years.iter().map(|period| (period.year.to_string(), Some(period.datasets)));
        (msg::CHART_YEARS, years.collect())
    };
    let bars = columns.iter().filter(|(_, value)| value.is_some_and(|value| value > 0)).count();
    let is_informative = bars > 1 && !year.has_few();
    if is_informative || year.is_used() { Some((title, columns)) } else { None }
}

/// A column's label and value. The value is `None` if nothing was counted.
type Column = (String, Option<u64>);

/// Returns the report's chart as a standalone SVG image, or `None` if there is nothing to draw.
pub(crate) fn picture(year: &AnnualReport, language: Language) -> Option<Html> {
    let (title, columns) = chart_columns(year, language)?;
    let highest = columns.iter().filter_map(|(_, value)| *value).max().unwrap_or(0).max(1);
    let count = u64::try_from(columns.len()).unwrap_or(1).max(1);
    let column_width = WIDTH / count;
    let plot_height = HEIGHT - 2 * LINE;
    let baseline = HEIGHT - LINE;

    let mut bars_path = String::new();
    let mut alt_text = String::new();
    let mut labels = Vec::new();
    for (index, (name, value)) in (0..).zip(&columns) {
        let centre = index * column_width + column_width / 2;
        labels.push((centre, HEIGHT - 4, QUIET, name.clone()));
        let Some(value) = value else { continue };
        // A small value still gets a visible bar.
        let bar_height =
            if *value == 0 { 0 } else { (value.saturating_mul(plot_height) / highest).max(2) };
        let number = language.number(*value);
        write!(
            bars_path,
            "M{} {baseline}v-{bar_height}h{}v{bar_height}z",
            index * column_width + GAP / 2,
            column_width - GAP
        )
        .ok();
        write!(alt_text, "{name}: {number}. ").ok();
        labels.push((centre, baseline - bar_height - 5, INK, number));
    }

    Some(html! {
        svg.columns-of-year xmlns="http://www.w3.org/2000/svg" viewBox=(format!("0 0 {WIDTH} {HEIGHT}"))
            role="img" aria-label=(format!("{}. {alt_text}", title.text(language)))
            font-family="system-ui, sans-serif" font-size="13" text-anchor="middle" {
            path fill="#0b5563" d=(bars_path) {}
            path stroke=(QUIET) d=(format!("M0 {baseline}h{WIDTH}")) {}
            @for (x, y, colour, text) in &labels { text x=(x) y=(y) fill=(colour) { (text) } }
        }
    })
}

/// The most notes in a list for which two-line titles still fit on one printed page.
const ROOMY_NOTES_MAX: usize = 2;

/// Returns the sheet, which is all that is printed of the agency's page.
pub(crate) fn sheet(frame: &Frame, year: &AnnualReport) -> Html {
    let id = year.agency.id.to_string();
    let longest_note_list = year.known.len().max(year.asked.len());
    let picture = picture(year, frame.language);
    let tools = print_and_downloads(frame, year, &id, picture.is_some());
    // A report with less content gets more spacing.
    let is_roomy = longest_note_list <= ROOMY_NOTES_MAX;
    let is_sparse = longest_note_list == 0 && year.has_few();
    html! {
        article.year.roomy[is_roomy].few[is_sparse] {
            (report_header(frame, year))
            @if year.insight.datasets > 0 {
                (key_figures(frame, year))
                @if let Some(picture) = picture && let Some((title, _)) = chart_columns(year, frame.language) {
                    section { h3 { (frame.text(title)) } (picture) }
                }
                div.pair-of-year { (top_themes(frame, &year.insight)) (top_datasets(frame, year)) }
            }
            @if longest_note_list > 0 { div.pair-of-year { (known_uses(frame, year)) (requests_received(frame, year)) } }
            (next_steps(frame, year))
            footer.quiet {
                (frame.text(msg::AS_OF)) " " (year.today.long(frame.language)) ". "
                @if year.is_used() { (frame.text(msg::COUNTED)) }
            }
        }
        (tools)
    }
}

fn agency_name<'a>(frame: &Frame, year: &'a AnnualReport) -> (&'a str, Option<&'a str>) {
    let names = year.agency.profile.as_ref().map_or_default(|profile| &*profile.names);
    frame.language.choose_text(names).unwrap_or((&year.agency.name, None))
}

/// Shows the print button and the downloads below the report. They are not printed.
fn print_and_downloads(frame: &Frame, year: &AnnualReport, id: &str, has_picture: bool) -> Html {
    let pairs = [("lang", frame.language.tag()), ("agency", id)];
    let numbers = if year.is_used() { "uses-by-month.csv" } else { "years.csv" };
    html! {
        div.tools-of-year {
            p { (frame.text(msg::HINT)) }
            p {
                button.button type="button" hidden data-print { (frame.text(msg::PRINT)) } " "
                @for (file, label) in [(numbers, msg::NUMBERS), ("themes.csv", msg::THEMES)] {
                    a.download href=(url::with_query(&format!("/insight/{file}"), pairs)) {
                        (frame.text(label))
                    } " "
                }
                @if has_picture {
                    a.download href=(frame.path(&format!("/agency/{id}/year.svg"))) { (frame.text(msg::PICTURE)) }
                }
            }
        }
    }
}

fn report_header(frame: &Frame, year: &AnnualReport) -> Html {
    let language = frame.language;
    let (name, lang) = agency_name(frame, year);
    let datasets = year.insight.datasets;
    let uses = year.uses.uses.total();
    let month = |entry: Option<&dela_protocol::api::MonthUses>| {
        entry.map_or_default(|entry| month(language, &entry.month))
    };
    let first_month = month(year.uses.months.first());
    let last_month = month(year.uses.months.last());
    let (datasets_noun, used_phrase) = match datasets {
        1 => (msg::DATASET, msg::USED_ONE),
        _ => (msg::DATASETS, msg::USED),
    };

    html! {
        header {
            p.quiet { (frame.text(general::OPEN_DATA)) ", " (year.today.long(language)) }
            h2 { (frame.text(msg::TITLE)) }
            p.lead {
                span lang=[lang] { (name) } " "
                @if datasets == 0 { (frame.text(msg::NO_DATASETS)) } @else {
                    (frame.text(msg::SHARES)) " " strong { (language.number(datasets)) } " "
                    (frame.text(datasets_noun))
                }
                @if datasets > 0 && uses > 0 {
                    " " (frame.text(used_phrase)) " " strong { (language.number(uses)) } " "
                    (frame.text(if uses == 1 { msg::ONCE } else { msg::TIMES }))
                    " (" (first_month) " – " (last_month) ")."
                }
            }
        }
    }
}

fn key_figures(frame: &Frame, year: &AnnualReport) -> Html {
    let language = frame.language;
    let report = &year.insight;
    let percentage_figure = |name: Words, part| {
        figure(frame.text(name), &percent(language, part, report.datasets), &html! {})
    };
    let rating = Rating::ALL.iter().find(|rating| rating.name() == year.quality.rating);
    html! {
        dl.figures {
            (figure(frame.text(general::DATASETS), &language.number(report.datasets), &html! {}))
            (percentage_figure(msg::FREE, report.open_licence))
            (percentage_figure(msg::READABLE, report.machine_readable))
            @if report.high_value.datasets > 0 {
                (figure(frame.text(msg::HIGH_VALUE), &language.number(report.high_value.datasets), &html! {}))
            } @else if let Some(rating) = rating {
                (figure(frame.text(msg::DESCRIPTIONS), rating.words().text(language), &html! {}))
            }
        }
    }
}

fn top_themes(frame: &Frame, report: &InsightReport) -> Html {
    let largest = report.themes.values.first().map_or(0, |theme| theme.datasets);
    html! {
        @if largest > 0 {
            section {
                h3 { (frame.text(msg::ABOUT)) }
                ul {
                    @for theme in report.themes.values.iter().take(DATASETS_SHOWN) {
                        li.theme {
                            span { (theme.label) } (chart::bar(theme.datasets, largest))
                            span.number { (frame.language.number(theme.datasets)) }
                        }
                    }
                }
            }
        }
    }
}

/// Lists the most used datasets, or else the most recently updated.
fn top_datasets(frame: &Frame, year: &AnnualReport) -> Html {
    let dataset_item = |id: String, title: &[Text], beside: Html, description: &[Text]| {
        let (title, lang) = frame.title(title);
        html! {
            li {
                a href=(frame.path(&format!("/dataset/{id}"))) lang=[lang] { (title) }
                span.number { (beside) }
                @if let Some((description, lang)) = frame.language.choose_text(description) {
                    p lang=[lang] { (description) }
                }
            }
        }
    };

    html! {
        @if year.is_used() {
            section {
                h3 { (frame.text(msg::MOST_USED)) }
                ul {
                    @for dataset in &year.uses.datasets {
                        (dataset_item(dataset.dataset.to_string(), &dataset.title, html! { (frame.language.number(dataset.uses.total())) }, &[]))
                    }
                }
            }
        } @else {
            section {
                h3 { (frame.text(msg::NEWEST)) }
                ul {
                    @for dataset in &year.newest.datasets {
                        @let description = if year.has_few() { &*dataset.description } else { &[] };
                        (dataset_item(dataset.id.to_string(), &dataset.title, html! { (date(&dataset.modified)) }, description))
                    }
                }
            }
        }
    }
}

/// Shows a note's title on one line, followed by `beside`.
fn note_item(frame: &Frame, summary: &NoteSummary, beside: &str) -> Html {
    let (title, lang) = frame
        .language
        .choose_text(&summary.note.title)
        .or_else(|| frame.language.choose_text(&summary.note.text))
        .unwrap_or((frame.text(general::UNTITLED), None));
    html! {
        li {
            a href=(frame.path(&format!("/note/{}", summary.id))) lang=[lang] { (title) }
            span.quiet { (beside) }
        }
    }
}

fn known_uses(frame: &Frame, year: &AnnualReport) -> Html {
    let beside = |summary: &NoteSummary| match &summary.note.benefit {
        Some(benefit) => format!("{} {}", benefit.value, benefit.unit),
        None => summary.note.creator.clone().unwrap_or_else(|| summary.agency_name.clone()),
    };
    html! {
        @if !year.known.is_empty() {
            section {
                h3 { (frame.text(msg::KNOWN)) }
                ul { @for summary in &year.known { (note_item(frame, summary, &beside(summary))) } }
            }
        }
    }
}

fn requests_received(frame: &Frame, year: &AnnualReport) -> Html {
    let status = |is_waiting: bool, summary: &NoteSummary| match summary.state {
        Some(request_state) => frame.text(state(request_state)).to_lowercase(),
        None => frame.text(if is_waiting { msg::UNANSWERED } else { msg::ANSWERED }).to_owned(),
    };
    html! {
        @if !year.asked.is_empty() {
            section {
                h3 { (frame.text(msg::ASKED)) }
                ul { @for (is_waiting, summary) in &year.asked { (note_item(frame, summary, &status(*is_waiting, summary))) } }
            }
        }
    }
}

/// The texts of a recommendation: the action, its reason, and a labelled count if there is one.
type Step = (Words, Words, Option<(Words, u64)>);

const fn recommendation_texts(recommendation: Recommendation) -> Step {
    match recommendation {
        Recommendation::AnswerRequests(count) => {
            (msg::ANSWER, msg::ANSWER_WHY, Some((msg::WAITING, count)))
        }
        Recommendation::FixLinks(count) => {
            (msg::FIX_LINKS, msg::FIX_LINKS_WHY, Some((msg::BROKEN, count)))
        }
        Recommendation::AddLicence(count) => {
            (msg::LICENCE, msg::LICENCE_WHY, Some((msg::MISSING, count)))
        }
        Recommendation::AddFormat(count) => {
            (msg::FORMAT, msg::FORMAT_WHY, Some((msg::MISSING, count)))
        }
        Recommendation::AddContact(count) => {
            (msg::CONTACT, msg::CONTACT_WHY, Some((msg::MISSING, count)))
        }
        Recommendation::AddKeywords(count) => {
            (msg::FIND, msg::FIND_WHY, Some((msg::MISSING, count)))
        }
        Recommendation::AskAboutUses => (msg::TELL, msg::TELL_WHY, None),
        Recommendation::ReviewFailedSearches => {
            (msg::FAILED_SEARCHES, msg::FAILED_SEARCHES_WHY, None)
        }
        Recommendation::ShareMore => (msg::MORE, msg::MORE_WHY, None),
    }
}

fn next_steps(frame: &Frame, year: &AnnualReport) -> Html {
    html! {
        section.next {
            h3 { (frame.text(msg::NEXT)) }
            ol {
                @for (label, why, count_label) in year.recommendations().into_iter().map(recommendation_texts) {
                    li {
                        strong { (frame.text(label)) } ". " (frame.text(why))
                        @if let Some((count_label, count)) = count_label {
                            " " span.quiet { (frame.text(count_label)) " " (frame.language.number(count)) "." }
                        }
                    }
                }
            }
        }
    }
}
