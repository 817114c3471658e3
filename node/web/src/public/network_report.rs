//! The network's report, and the entries behind each of its figures.

use dela_core::query::{DatasetName, Index, IndexError};
use dela_core::reports::network;
use dela_http::request::Segment;
use dela_http::{App, url};
use dela_protocol::api::{
    MaturityEvidence, MaturityQuestion, NetworkReport, ReportFigure, ReportMonth, ReportSection,
};
use dela_protocol::dcat::Resource;
use dela_protocol::id::EntityId;
use dela_protocol::record::RecordKind;
use maud::{Html, html};

use super::specification::and_more;
use super::statistics::{self, View, month, percent, tabs};
use super::table::{number, pages, truncate};
use crate::components::chart::{self, Chart, Series};
use crate::components::data_table::{Cell, Column, DataTable, Flow};
use crate::components::layout::Frame;
use crate::i18n::language::Localised as _;
use crate::i18n::{general, insight, network as msg, year};
use crate::page::{PageRequest, PageResult, PathId, page_not_found};

/// The most rows in a section, and entries on a page.
const ROWS_MAX: usize = 25;
const ENTRIES: usize = 50;

const KEY_FIGURES: [&str; 5] = ["members", "datasets", "open", "machine_readable", "fresh"];

pub(crate) async fn page(app: App, request: PageRequest) -> PageResult {
    let (period, agency) =
        request.parse(|query| Ok((query.one("period")?, query.one("agency")?)))?;
    let report = app.network_report(period, agency.clone(), request.language).await?;
    Ok(request.show(app, move |_, frame| Ok(report_page(frame, &report, agency.as_deref()))).await)
}

fn report_page(frame: &Frame, report: &NetworkReport, agency: Option<&str>) -> Html {
    let title = format!("{}, {}", frame.text(msg::REPORT), period_name(frame, &report.period));
    let key_figures = report
        .sections
        .iter()
        .flat_map(|section| &section.figures)
        .filter(|figure| KEY_FIGURES.contains(&&*figure.name));
    let notes = report.notes.iter().filter(|note| !report.summary.contains(note));
    let main = html! {
        div.wide.report {
            h1 { (title) }
            (tabs(frame, View::Report, agency))
            p.opening { (report.summary.join(" ")) }
            (period_form(frame, report, agency))
            dl.figures {
                @for figure in key_figures { (key_figure(frame, figure)) }
            }
            p.quiet { @for note in notes { (note) " " } }
            (progress_over_time(frame, &report.months))
            div.parts {
                @for part in &report.sections {
                    @if !part.figures.is_empty() { (section(frame, part, ROWS_MAX)) }
                }
            }
            (maturity_section(frame, &report.maturity))
        }
    };
    frame.in_layout(&title, &html! {}, &main)
}

/// Shows a share with its counts, or a count with its change.
fn key_figure(frame: &Frame, figure: &ReportFigure) -> Html {
    if figure.of.is_some() {
        let share = percentage(frame, figure.value, figure.of);
        statistics::figure(&figure.label, &share, &count_of_total(frame, figure))
    } else {
        let change = html! { (frame.text(msg::CHANGE)) ": " (signed_change(frame, figure)) };
        statistics::figure(&figure.label, &number_or_unknown(frame, figure.value), &change)
    }
}

fn period_name(frame: &Frame, period: &str) -> String {
    if period.contains('-') { month(frame.language, period) } else { period.to_owned() }
}

fn period_form(frame: &Frame, report: &NetworkReport, agency: Option<&str>) -> Html {
    let query_for =
        |period| [("period", period)].into_iter().chain(agency.map(|agency| ("agency", agency)));
    let download = url::with_query(
        "/api/v1/report.csv",
        query_for(&*report.period).chain([("language", frame.language.tag())]),
    );

    let previous = report.previous.month.as_str();
    // A month links to the previous month and to its year. A year links to the previous year.
    let shortcuts = match report.period.split_once('-') {
        Some((year, _)) => vec![previous, year],
        None => previous.get(..4).into_iter().collect(),
    };

    html! {
        form.options action="/report" {
            input type="hidden" name="lang" value=(frame.language.tag());
            @if let Some(agency) = agency { input type="hidden" name="agency" value=(agency); }
            label for="period" { (frame.text(msg::PERIOD)) }
            input #period name="period" size="8" value=(report.period)
                pattern=r"\d{4}(-\d\d)?" title="2026-05, 2026";
            button.small type="submit" { (frame.text(msg::SHOW)) }
            @for period in shortcuts {
                a href=(frame.url("/report", query_for(period))) rel="nofollow" {
                    (period_name(frame, period))
                }
            }
            a href=(download) { (frame.text(msg::SPREADSHEET)) }
            button.small type="button" hidden data-print { (frame.text(year::PRINT)) }
        }
    }
}

fn number_or_unknown(frame: &Frame, value: Option<u64>) -> String {
    value.map_or_else(|| frame.text(msg::UNKNOWN).to_owned(), |value| frame.language.number(value))
}

fn percentage(frame: &Frame, value: Option<u64>, of: Option<u64>) -> String {
    value.zip(of).map_or_else(
        || number_or_unknown(frame, None),
        |(part, whole)| percent(frame.language, part, whole),
    )
}

fn count_of_total(frame: &Frame, figure: &ReportFigure) -> Html {
    html! {
        (number_or_unknown(frame, figure.value))
        @if let Some(of) = figure.of { " " (frame.text(general::OF)) " " (frame.language.number(of)) }
    }
}

fn signed_change(frame: &Frame, figure: &ReportFigure) -> String {
    match figure.change {
        None => "–".to_owned(),
        Some(0) => "0".to_owned(),
        Some(change) => format!(
            "{}{}",
            if change < 0 { '−' } else { '+' },
            frame.language.number(change.unsigned_abs())
        ),
    }
}

fn optional_link(frame: &Frame, page: Option<&String>, text: &str) -> Html {
    let Some(page) = page else { return html! { (text) } };
    let separator = if page.contains('?') { '&' } else { '?' };
    html! { a href={ (page) (separator) "lang=" (frame.language.tag()) } rel="nofollow" { (text) } }
}

fn section(frame: &Frame, section: &ReportSection, rows_max: usize) -> Html {
    let figures: Vec<_> = section.figures.iter().filter(|figure| !figure.is_secondary).collect();
    html! {
        section id=(section.name) {
            h2 { (section.label) }
            table {
                thead { tr {
                    th scope="col" { (frame.text(msg::FIGURE)) }
                    @for name in [msg::COUNT, msg::CHANGE] { th.number scope="col" { (frame.text(name)) } }
                } }
                tbody {
                    @for figure in figures.iter().take(rows_max) {
                        (figure_row(frame, figure))
                    }
                }
            }
            @if figures.len() > rows_max {
                p { "…" (and_more(frame, figures.len() - rows_max)) ". " (frame.text(msg::REST)) }
            }
        }
    }
}

fn figure_row(frame: &Frame, figure: &ReportFigure) -> Html {
    html! {
        tr {
            th scope="row" { (optional_link(frame, figure.page.as_ref(), &truncate(&figure.label))) }
            td.number {
                (number_or_unknown(frame, figure.value))
                @if figure.of > Some(0) {
                    " " span.quiet { "(" (percentage(frame, figure.value, figure.of)) ")" }
                }
            }
            td.number { (signed_change(frame, figure)) }
        }
    }
}

fn progress_over_time(frame: &Frame, months: &[ReportMonth]) -> Html {
    let months: Vec<_> = months.iter().filter(|totals| totals.members > 0).collect();
    let names: Vec<_> = months.iter().map(|totals| month(frame.language, &totals.month)).collect();

    let line = |label, value: fn(&ReportMonth) -> Option<u64>| Series {
        label: frame.text(label),
        values: months.iter().map(|totals| value(totals).map(chart::drawn)).collect(),
    };
    let chart = Chart {
        id: "progress",
        title: frame.text(msg::CHART),
        description: frame.text(msg::IN_TABLE).to_owned(),
        marks: chart::marks(&names),
        language: frame.language,
        series: vec![
            line(general::DATASETS, |totals| totals.datasets),
            line(insight::OPEN_LICENCE, |totals| totals.open),
            line(insight::MACHINE_READABLE, |totals| totals.machine_readable),
        ],
    };

    let amounts = [
        msg::COUNTED,
        general::DATASETS,
        insight::OPEN_LICENCE,
        insight::MACHINE_READABLE,
        msg::FRESH,
        msg::USES,
    ];
    let columns = [(msg::MONTH, Flow::Brief), (msg::BASIS, Flow::Text)]
        .into_iter()
        .chain(amounts.map(|name| (name, Flow::Amount)));
    let columns = columns.map(|(name, flow)| Column::new(frame.text(name), flow));

    let rows = months.iter().zip(names).map(|(totals, name)| month_row(frame, name, totals));

    html! {
        @if months.len() > 1 { section {
            h2 { (frame.text(insight::OVER_TIME)) }
            @if months.iter().filter(|totals| totals.counted > 0).count() > 1 { (chart.lines()) }
            (DataTable::new(frame.text(insight::OVER_TIME), columns.collect(), rows.collect()).show())
        } }
    }
}

fn month_row(frame: &Frame, month_name: String, totals: &ReportMonth) -> Vec<Cell> {
    let basis = frame.text(network::basis(totals));
    let basis = match totals.carried {
        0 => basis.to_owned(),
        count => format!("{basis}, {count} {}", frame.text(msg::CARRIED)),
    };
    let cells = [
        basis,
        format!("{} {} {}", totals.counted, frame.text(general::OF), totals.members),
        number_or_unknown(frame, totals.datasets),
        percentage(frame, totals.open, totals.datasets),
        percentage(frame, totals.machine_readable, totals.datasets),
        percentage(frame, totals.fresh, totals.scheduled),
        number_or_unknown(frame, totals.uses),
    ];
    [Cell::new(month_name).heading()].into_iter().chain(cells.map(Cell::new)).collect()
}

fn maturity_section(frame: &Frame, evidence: &MaturityEvidence) -> Html {
    html! {
        section #maturity {
            h2 { (frame.text(msg::EVIDENCE)) " " span lang="en" { (evidence.edition) } }
            p { (evidence.caveat) }
            (question_list(frame, &evidence.questions))
            h3 { (frame.text(msg::UNANSWERED)) }
            (question_list(frame, &evidence.unanswered))
        }
    }
}

fn question_list(frame: &Frame, questions: &[MaturityQuestion]) -> Html {
    html! {
        ul.parts {
            @for question in questions {
                li {
                    strong { (question.number) } " "
                    (optional_link(frame, question.page.as_ref(), &question.subject))
                    @for figure in &question.figures {
                        div.quiet {
                            (figure.label) ": " (count_of_total(frame, figure))
                            @if figure.of > Some(0) {
                                " (" (percentage(frame, figure.value, figure.of)) ")"
                            }
                        }
                    }
                }
            }
        }
    }
}

/// Lists each member's count in a finished period.
async fn by_member(app: App, name: String, period: String, request: PageRequest) -> PageResult {
    let figure = app.figure_by_member(name, period.clone(), request.language).await?;
    let rendering = request.show(app, move |_, frame| {
        let figure = figure.ok_or_else(page_not_found)?;
        let title = format!("{}, {}", frame.text(msg::REPORT), period_name(frame, &period));
        let main = html! {
            div.wide.report {
                h1 { a href=(frame.url("/report", [("period", &*period)])) { (title) } }
                (section(frame, &figure, usize::MAX))
            }
        };
        Ok(frame.in_layout(&title, &html! {}, &main))
    });
    Ok(rendering.await)
}

/// Lists the datasets or notes that a figure counts today, or its parts in a period.
pub(crate) async fn entries(app: App, name: PathId, request: PageRequest) -> PageResult {
    let Segment(name) = name?;
    if let Some(period) = request.parse(|query| query.one("period"))? {
        return by_member(app, name, period, request).await;
    }

    let after: usize =
        request.parse(|query| query.parsed("after", "a number"))?.unwrap_or_default();
    let rendering = request.show_for_agency(app, move |index, frame, agency| {
        let (label, ids) =
            network::entries(index, &name, agency, frame.language)?.ok_or_else(page_not_found)?;
        let after = after.min(ids.len());
        let on_page = after..ids.len().min(after + ENTRIES);
        let agency = agency.map(ToString::to_string);
        let agency_filter = agency.as_deref().map(|agency| ("agency", agency));
        let page_url = |after: usize| {
            let path = format!("/report/{name}");
            frame.url(&path, [("after", &*after.to_string())].into_iter().chain(agency_filter))
        };
        let main = html! {
            div.wide {
                p.by { a href=(frame.url("/report", agency_filter)) { (frame.text(msg::REPORT)) } }
                h1 { (label) ": " (number(frame, ids.len())) }
                ul.entries {
                    @for id in ids.iter().skip(after).take(ENTRIES) {
                        (list_item(index, frame, *id)?)
                    }
                }
                @if ids.len() > ENTRIES { (pages(frame, on_page, ids.len(), ENTRIES, page_url)) }
            }
        };
        Ok(frame.in_layout(label, &html! {}, &main))
    });
    Ok(rendering.await)
}

fn list_item(index: &Index, frame: &Frame, id: EntityId) -> Result<Html, IndexError> {
    let entry = match index.described(&DatasetName::Id(id)) {
        // The search index may be behind the store.
        Err(IndexError::NotFound(_) | IndexError::Withdrawn { .. } | IndexError::Hidden { .. }) => {
            return Ok(html! {});
        }
        entry => entry?,
    };

    let kind = if entry.record.kind() == RecordKind::Note { "note" } else { "dataset" };
    let titles = Resource::of(&entry.description).title;
    let (title, lang) = frame.title(&titles);
    let agency = index.profile(&entry.record.agency())?.name;
    Ok(html! {
        li {
            a href=(frame.path(&format!("/{kind}/{id}"))) lang=[lang] { (truncate(title)) }
            " " span.quiet { (truncate(&agency)) }
        }
    })
}
