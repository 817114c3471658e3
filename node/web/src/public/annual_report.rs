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

/// Returns the chart's title and columns: uses by month, or else datasets by year of last update.
/// The latter needs more than a few datasets, and more than one column.
fn columns(year: &AnnualReport, language: Language) -> Option<(Words, Vec<Column>)> {
    let (title, columns): (Words, Vec<Column>) = if year.is_used() {
        let months = year.uses.months.iter().map(|period| {
            let name = month(language, &period.month);
            let name = name.split(' ').next().unwrap_or_default().to_owned();
            (name, (period.counted_by > 0).then(|| period.uses.total()))
        });
        (msg::CHART_USES, months.collect())
    } else {
        let years = &year.insight.changed_in;
        let last = years.get(years.len().saturating_sub(YEARS_SHOWN)..).unwrap_or_default();
        let years = last.iter().map(|period| (period.year.to_string(), Some(period.datasets)));
        (msg::CHART_YEARS, years.collect())
    };
    let is_drawn = columns.iter().filter(|(_, value)| value.is_some_and(|value| value > 0));
    let is_informative = is_drawn.count() > 1 && !year.has_few();
    (is_informative || year.is_used()).then_some((title, columns))
}

/// A column's label and value. The value is `None` if nothing was counted.
type Column = (String, Option<u64>);

/// Returns the report's chart as a standalone SVG image, or `None` if there is nothing to draw.
pub(crate) fn picture(year: &AnnualReport, language: Language) -> Option<Html> {
    let (title, columns) = columns(year, language)?;
    let highest = columns.iter().filter_map(|(_, value)| *value).max().unwrap_or(0).max(1);
    let count = u64::try_from(columns.len()).unwrap_or(1).max(1);
    let column_width = WIDTH / count;
    let plot_height = HEIGHT - 2 * LINE;
    let baseline = HEIGHT - LINE;

    let mut drawn = String::new();
    let mut alt_text = String::new();
    let mut texts = Vec::new();
    for (place, (name, value)) in (0..).zip(&columns) {
        let centre = place * column_width + column_width / 2;
        texts.push((centre, HEIGHT - 4, "#566064", name.clone()));
        let Some(value) = value else { continue };
        // A small value still gets a visible bar.
        let bar_height =
            if *value == 0 { 0 } else { (value.saturating_mul(plot_height) / highest).max(2) };
        let number = language.number(*value);
        write!(
            drawn,
            "M{} {baseline}v-{bar_height}h{}v{bar_height}z",
            place * column_width + GAP / 2,
            column_width - GAP
        )
        .ok();
        write!(alt_text, "{name}: {number}. ").ok();
        texts.push((centre, baseline - bar_height - 5, "#1d2426", number));
    }

    Some(html! {
        svg.columns-of-year xmlns="http://www.w3.org/2000/svg" viewBox=(format!("0 0 {WIDTH} {HEIGHT}"))
            role="img" aria-label=(format!("{}. {alt_text}", title.text(language)))
            font-family="system-ui, sans-serif" font-size="13" text-anchor="middle" {
            path fill="#0b5563" d=(drawn) {}
            path stroke="#566064" d=(format!("M0 {baseline}h{WIDTH}")) {}
            @for (x, y, colour, text) in &texts { text x=(x) y=(y) fill=(colour) { (text) } }
        }
    })
}

/// The most notes in a list for which two-line titles still fit on one printed page.
const ROOMY_NOTES_MAX: usize = 2;

/// Returns the sheet, which is all that is printed of the agency's page.
pub(crate) fn sheet(frame: &Frame, year: &AnnualReport) -> Html {
    let id = year.agency.id.to_string();
    let notes = year.known.len().max(year.asked.len());
    let picture = picture(year, frame.language);
    let tools = tools(frame, year, &id, picture.is_some());
    html! {
        // A report with less content gets more spacing.
        article.year.roomy[notes <= ROOMY_NOTES_MAX].few[notes == 0 && year.has_few()] {
            (head(frame, year))
            @if year.insight.datasets > 0 {
                (figures(frame, year))
                @if let Some((picture, (title, _))) = picture.zip(columns(year, frame.language)) {
                    section { h3 { (frame.text(title)) } (picture) }
                }
                div.pair-of-year { (themes(frame, &year.insight)) (datasets(frame, year)) }
            }
            @if notes > 0 { div.pair-of-year { (known(frame, year)) (asked(frame, year)) } }
            (next(frame, year))
            footer.quiet {
                (frame.text(msg::AS_OF)) " " (year.today.long(frame.language)) ". "
                @if year.is_used() { (frame.text(msg::COUNTED)) }
            }
        }
        (tools)
    }
}

fn name<'a>(frame: &Frame, year: &'a AnnualReport) -> (&'a str, Option<&'a str>) {
    let names = year.agency.profile.as_ref().map_or_default(|profile| &*profile.names);
    frame.language.choose_text(names).unwrap_or((&year.agency.name, None))
}

/// Shows the print button and the downloads below the report. They are not printed.
fn tools(frame: &Frame, year: &AnnualReport, id: &str, has_picture: bool) -> Html {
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

fn head(frame: &Frame, year: &AnnualReport) -> Html {
    let language = frame.language;
    let (name, lang) = name(frame, year);
    let datasets = year.insight.datasets;
    let uses = year.uses.uses.total();
    let month = |place: Option<&dela_protocol::api::MonthUses>| {
        place.map_or_default(|entry| month(language, &entry.month))
    };
    let first = month(year.uses.months.first());
    let last = month(year.uses.months.last());
    let (shared, used) = match datasets {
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
                    (frame.text(shared))
                }
                @if datasets > 0 && uses > 0 {
                    " " (frame.text(used)) " " strong { (language.number(uses)) } " "
                    (frame.text(if uses == 1 { msg::ONCE } else { msg::TIMES }))
                    " (" (first) " – " (last) ")."
                }
            }
        }
    }
}

fn figures(frame: &Frame, year: &AnnualReport) -> Html {
    let language = frame.language;
    let report = &year.insight;
    let share = |name: Words, part| {
        figure(frame.text(name), &percent(language, part, report.datasets), &html! {})
    };
    let rating = Rating::ALL.iter().find(|rating| rating.name() == year.quality.rating);
    html! {
        dl.figures {
            (figure(frame.text(general::DATASETS), &language.number(report.datasets), &html! {}))
            (share(msg::FREE, report.open_licence))
            (share(msg::READABLE, report.machine_readable))
            @if report.high_value.datasets > 0 {
                (figure(frame.text(msg::HIGH_VALUE), &language.number(report.high_value.datasets), &html! {}))
            } @else if let Some(rating) = rating {
                (figure(frame.text(msg::DESCRIPTIONS), rating.words().text(language), &html! {}))
            }
        }
    }
}

fn themes(frame: &Frame, report: &InsightReport) -> Html {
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
fn datasets(frame: &Frame, year: &AnnualReport) -> Html {
    let row = |id: String, title: &[Text], beside: Html, about: &[Text]| {
        let (title, lang) = frame.title(title);
        html! {
            li {
                a href=(frame.path(&format!("/dataset/{id}"))) lang=[lang] { (title) }
                span.number { (beside) }
                @if let Some((about, lang)) = frame.language.choose_text(about) {
                    p lang=[lang] { (about) }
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
                        (row(dataset.dataset.to_string(), &dataset.title, html! { (frame.language.number(dataset.uses.total())) }, &[]))
                    }
                }
            }
        } @else {
            section {
                h3 { (frame.text(msg::NEWEST)) }
                ul {
                    @for dataset in &year.newest.datasets {
                        @let about = if year.has_few() { &*dataset.description } else { &[] };
                        (row(dataset.id.to_string(), &dataset.title, html! { (date(&dataset.modified)) }, about))
                    }
                }
            }
        }
    }
}

/// Shows a note's title on one line, followed by `beside`.
fn note(frame: &Frame, one: &NoteSummary, beside: &str) -> Html {
    let (title, lang) = frame
        .language
        .choose_text(&one.note.title)
        .or_else(|| frame.language.choose_text(&one.note.text))
        .unwrap_or((frame.text(general::UNTITLED), None));
    html! {
        li {
            a href=(frame.path(&format!("/note/{}", one.id))) lang=[lang] { (title) }
            span.quiet { (beside) }
        }
    }
}

fn known(frame: &Frame, year: &AnnualReport) -> Html {
    let beside = |summary: &NoteSummary| match &summary.note.benefit {
        Some(benefit) => format!("{} {}", benefit.value, benefit.unit),
        None => summary.note.creator.clone().unwrap_or_else(|| summary.agency_name.clone()),
    };
    html! {
        @if !year.known.is_empty() {
            section {
                h3 { (frame.text(msg::KNOWN)) }
                ul { @for summary in &year.known { (note(frame, summary, &beside(summary))) } }
            }
        }
    }
}

fn asked(frame: &Frame, year: &AnnualReport) -> Html {
    let beside = |is_waiting: bool, one: &NoteSummary| match one.state {
        Some(alt_text) => frame.text(state(alt_text)).to_lowercase(),
        None => frame.text(if is_waiting { msg::UNANSWERED } else { msg::ANSWERED }).to_owned(),
    };
    html! {
        @if !year.asked.is_empty() {
            section {
                h3 { (frame.text(msg::ASKED)) }
                ul { @for (is_waiting, one) in &year.asked { (note(frame, one, &beside(*is_waiting, one))) } }
            }
        }
    }
}

/// The texts of a recommendation: the action, its reason, and a labelled count if there is one.
type Step = (Words, Words, Option<(Words, u64)>);

const fn step(recommendation: Recommendation) -> Step {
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

fn next(frame: &Frame, year: &AnnualReport) -> Html {
    html! {
        section.next {
            h3 { (frame.text(msg::NEXT)) }
            ol {
                @for (label, why, of) in year.recommendations().into_iter().map(step) {
                    li {
                        strong { (frame.text(label)) } ". " (frame.text(why))
                        @if let Some((of, count)) = of {
                            " " span.quiet { (frame.text(of)) " " (frame.language.number(count)) "." }
                        }
                    }
                }
            }
        }
    }
}
