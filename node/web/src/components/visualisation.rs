//! Visualises a table: as a chart if it has dates or categories, or as a map if it has locations.
//!
//! Invariant: a chart or map is based on all the rows it claims to cover, states how many there
//! are, and comes with its figures as text.

pub(crate) mod caption;
pub(crate) mod groups;
pub(crate) mod image;

use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use caption::Caption;
use dela_http::request::table::TableRequest;
use dela_http::url;
use dela_tables::{Chart, How, Role, TableFile, Wish};
use groups::GroupChart;
use maud::{Markup, html};

use super::chart::{self, Spacing, stretch};
use super::layout::Frame;
use crate::i18n::{general, picture as msg};

/// The parameters that choose a chart.
const PARAMETERS: [&str; 4] = ["_along", "_measure", "_how", "_by"];

/// The parameters of the table page that have no effect on its chart.
const PAGING: [&str; 3] = ["lang", "_after", "_limit"];

/// The parameters that affect only a chart of groups.
const LAYOUT: [&str; 3] = ["_sort", "_sort_desc", "_columns"];

/// A longer number beside a bar needs more than the usual room, in characters.
const SHORT_NUMBER_CHARS_MAX: usize = 10;

/// The parameter value for no column.
const NONE: &str = "-";

/// The most numbers that are listed below a chart, which keeps the page below 100 kB.
const NUMBERS_MAX: usize = 800;

/// The most columns that each field of the form offers.
const OFFERED_MAX: usize = 60;

/// A reader's choice of chart, from the parameters of a URL.
#[derive(Debug, Clone, Default)]
pub(crate) struct ChartOptions {
    choices: Vec<(&'static str, String)>,
    /// The other parameters, which select the table and its rows.
    question: TableRequest,
}

impl ChartOptions {
    /// Removes the chart's parameters from a table request.
    pub(crate) fn take(question: &mut TableRequest) -> Self {
        let taken = PARAMETERS.iter().filter_map(|name| Some((*name, question.take(name)?)));
        let choices = taken.filter(|(_, value)| !value.is_empty()).collect();
        Self { choices, question: question.clone() }
    }

    /// Takes one more parameter, and returns its value.
    pub(crate) fn take_also(
        &mut self,
        name: &'static str,
        question: &mut TableRequest,
    ) -> Option<String> {
        let value = question.take(name).filter(|it| !it.is_empty())?;
        self.choices.push((name, value.clone()));
        Some(value)
    }

    /// Returns the chart's parameters.
    pub(crate) fn pairs(&self) -> impl Iterator<Item = (&str, &str)> {
        self.choices.iter().map(|(name, value)| (*name, value.as_str()))
    }

    pub(crate) fn wish(&self) -> Wish<'_> {
        let given = |name| self.pairs().find(|(one, _)| *one == name).map(|(_, value)| value);
        let how = match given("_how") {
            Some("each") => Some(How::Each),
            Some("count") => Some(How::Count),
            Some("sum") => Some(How::Sum),
            Some("mean") => Some(How::Mean),
            Some("median") => Some(How::Median),
            _ => None,
        };
        Wish { along: given("_along"), measure: given("_measure"), how, by: given("_by") }
    }

    /// Returns the URL of the chart as an image, given that of its table page. It lacks the
    /// parameters in `unused`.
    fn download(&self, frame: &Frame, table_page: &str, unused: &[&str]) -> Option<String> {
        let (dataset, _) = table_page.rsplit_once("/table")?;
        let number = self.question.table.to_string();
        let mut pairs = vec![("lang", frame.language.tag())];
        pairs.extend(self.question.file.as_deref().map(|file| ("_file", file)));
        pairs.extend((self.question.table > 0).then_some(("_table", number.as_str())));
        let is_used = |name: &str| !PAGING.contains(&name) && !unused.contains(&name);
        pairs.extend(self.question.non_empty_pairs().filter(|(name, _)| is_used(name)));
        pairs.extend(self.pairs());
        Some(url::with_query(&format!("{dataset}/chart.svg"), pairs))
    }
}

/// Draws a chart with its caption and its numbers, and a link to `download` it as an image. A chart
/// that is not sound is not drawn.
pub(crate) fn figure(frame: &Frame, chart: &Chart, download: Option<&str>) -> Markup {
    let caption = Caption::new(frame.language, chart, None);
    caption.map(|caption| captioned(frame, &caption, download)).unwrap_or_default()
}

/// The chart and the map of the rows that match a query.
pub(crate) struct Picture {
    pub(crate) chart: Option<Chart>,
    pub(crate) map: Option<Markup>,
    /// Whether another chart could be drawn from these rows.
    pub(crate) is_adjustable: bool,
}

/// Draws the groups of a table. `action` is the URL of the table page.
pub(crate) fn of_groups(
    frame: &Frame,
    chart: &GroupChart,
    options: &ChartOptions,
    action: &str,
) -> Markup {
    html! {
        @if let Some(caption) = chart.caption(frame.language) {
            div.pictures #picture {
                section aria-label=(frame.text(general::CHART)) {
                    (captioned(frame, &caption, options.download(frame, action, &[]).as_deref()))
                }
            }
        }
    }
}

/// Shows the picture of a table's selected rows, with a form to change the chart. `action` is the
/// URL of the table page, and `kept` has the fields that the form passes on.
pub(crate) fn of_rows(
    frame: &Frame,
    table: &TableFile,
    picture: &Picture,
    options: &ChartOptions,
    action: &str,
    kept: &Markup,
) -> Markup {
    let (chart, query) = (picture.chart.as_ref(), options.question.query().ok());
    let caption = chart.and_then(|it| Caption::new(frame.language, it, query.as_ref()));
    let has_axis = table.outline().is_whole() && offered(table, is_axis).next().is_some();
    let can_draw = picture.is_adjustable && (caption.is_some() || has_axis);
    let controls = html! {
        @if can_draw {
            @if caption.is_none() && !options.choices.is_empty() { p { (frame.text(msg::NO_CHART)) } }
            (form(frame, table, chart, options, action, kept))
        }
    };
    html! {
        @if picture.map.is_some() || caption.is_some() || can_draw {
            div.pictures #picture {
                @if let Some(map) = &picture.map { section aria-label=(frame.text(msg::MAP)) { (map) } }
                @match caption {
                    Some(caption) => section aria-label=(frame.text(general::CHART)) {
                        (captioned(frame, &caption, options.download(frame, action, &LAYOUT).as_deref()))
                        (controls)
                    },
                    None => div { (controls) },
                }
            }
        }
    }
}

fn captioned(frame: &Frame, caption: &Caption<'_>, download: Option<&str>) -> Markup {
    let (title, details) = (caption.title(), caption.details());
    // A page may have several charts.
    let mut hasher = DefaultHasher::new();
    (&title, &details, &caption.chart.labels, download).hash(&mut hasher);
    let id = format!("chart-{:x}", hasher.finish());
    let details = html! { p.quiet.rests { (details) } };
    html! {
        @if caption.chart.step.is_some() {
            (lines(frame, caption, &id, &title, &details))
        } @else {
            (bars(caption, &title, &details))
        }
        @if let Some(download) = download {
            p.rests { a href=(download) download { (frame.text(msg::DOWNLOAD)) } }
        }
    }
}

/// Prepares the lines of a chart for drawing. `names` has the name of each.
fn line_chart<'a>(
    caption: &Caption<'_>,
    id: &'a str,
    title: &'a str,
    names: &'a [String],
) -> chart::Chart<'a> {
    let chart = caption.chart;
    let described = chart.series.iter().zip(names).filter_map(|(line, name)| {
        let points = || chart.labels.iter().zip(&line.values).filter(|(_, value)| value.is_some());
        let ((first, from), (last, to)) = (points().next()?, points().next_back()?);
        let ends = chart::from_to(
            (&caption.label(first), caption.value(*from)),
            (&caption.label(last), caption.value(*to)),
        );
        Some(format!("{name}. {ends}"))
    });
    let series = chart.series.iter().zip(names);
    let series = series.map(|(line, label)| chart::Series { label, values: line.values.clone() });
    chart::Chart {
        id,
        title,
        description: described.collect::<Vec<_>>().join(" "),
        marks: caption.marks(),
        language: caption.language,
        series: series.collect(),
    }
}

fn spacing(chart: &Chart) -> Spacing<'_> {
    if chart.positions.is_empty() {
        return Spacing::Even(chart.labels.len());
    }
    let gaps = chart.series.iter().map(|series| series.gaps.as_slice()).collect();
    Spacing::Irregular { positions: &chart.positions, gaps }
}

fn lines(frame: &Frame, caption: &Caption<'_>, id: &str, title: &str, details: &Markup) -> Markup {
    let chart = caption.chart;
    let names: Vec<String> = chart.series.iter().map(|line| caption.series_name(line)).collect();
    let drawing = line_chart(caption, id, title, &names);
    let listed = NUMBERS_MAX / names.len().max(1);
    html! {
        (drawing.near_lines(&spacing(chart), details))
        @if drawing.is_flat() { p.quiet.rests { (frame.text(msg::NOT_FROM_ZERO)) } }
        details {
            summary { (frame.text(msg::AS_TABLE)) }
            @if listed < chart.labels.len() { p.quiet.rests { (frame.text(msg::LATEST_LISTED)) } }
            div.scroll tabindex="0" role="region" aria-label=(format!("{}: {title}", frame.text(msg::NUMBERS))) {
                table.dense {
                    thead {
                        tr {
                            th scope="col" { (chart.along) }
                            @for name in &names { th.number scope="col" { (name) } }
                        }
                    }
                    tbody {
                        @for (place, label) in chart.labels.iter().enumerate().rev().take(listed) {
                            tr {
                                th scope="row" { (caption.label(label)) }
                                @for line in &chart.series {
                                    td.number { (caption.value(line.values.get(place).copied().flatten())) }
                                }
                            }
                        }
                    }
                }
            }
        }
    }
}

/// Returns where each bar begins and ends, from 0 to 1. A gap has no length.
fn bar_ends(chart: &Chart) -> impl Iterator<Item = (f64, f64)> {
    let values = || chart.series.iter().flat_map(|one| &one.values);
    let least = values().flatten().copied().fold(0.0, f64::min);
    let greatest = values().flatten().copied().fold(0.0, f64::max);
    let part = move |value: f64| (value - least) / (greatest - least).max(f64::MIN_POSITIVE);
    values().map(move |value| (part(0.0), part(value.unwrap_or_default())))
}

/// Draws bars as a table with a bar in each row.
fn bars(caption: &Caption<'_>, title: &str, details: &Markup) -> Markup {
    let chart = caption.chart;
    let values = chart.series.iter().flat_map(|one| one.values.iter().copied());
    let is_long =
        |value: Option<f64>| caption.value(value).chars().count() > SHORT_NUMBER_CHARS_MAX;
    let has_long_numbers = values.clone().any(is_long);
    html! {
        figure.chart {
            figcaption { (title) (details) }
            table.values.bars.long[has_long_numbers] aria-label=(title) {
                thead.hidden {
                    tr {
                        th scope="col" { (chart.along) }
                        th scope="col" { (caption.measured()) }
                    }
                }
                tbody {
                    @for ((label, value), (from, to)) in chart.labels.iter().zip(values).zip(bar_ends(chart)) {
                        tr {
                            th scope="row" { (caption.label(label)) }
                            td { (stretch(from, to)) span { (caption.value(value)) } }
                        }
                    }
                }
            }
        }
    }
}

const fn is_axis(role: Role) -> bool {
    matches!(role, Role::Time | Role::Scale | Role::Category)
}

/// Returns the columns with a wanted role, as the value and text of an option.
fn offered(table: &TableFile, is_wanted: fn(Role) -> bool) -> impl Iterator<Item = (&str, &str)> {
    let fields = table.fields().iter().filter(move |field| is_wanted(field.role()));
    fields.take(OFFERED_MAX).map(|field| (field.key(), field.key()))
}

/// Returns the form that chooses a chart. It starts from the chart that is shown, if any.
fn form(
    frame: &Frame,
    table: &TableFile,
    chart: Option<&Chart>,
    options: &ChartOptions,
    action: &str,
    kept: &Markup,
) -> Markup {
    let field = |name: &str, label, chosen: Option<&str>, choices: Vec<(&str, &str)>| {
        let id = format!("chart{name}");
        html! {
            div {
                label for=(id) { (frame.text(label)) }
                select id=(id) name=(name) {
                    @for (value, text) in choices {
                        option value=(value) selected[Some(value) == chosen] { (text) }
                    }
                }
            }
        }
    };
    let wish = options.wish();
    let (along, measure, by) = chart.map_or((wish.along, wish.measure, wish.by), |chart| {
        (Some(chart.along.as_str()), chart.measure.as_deref(), chart.by.as_deref())
    });
    let measures = [(NONE, frame.text(general::NUMBER_OF_ROWS))].into_iter();
    let measures = measures.chain(offered(table, |role| role == Role::Measure)).collect();
    let lines = [(NONE, frame.text(general::NO_BREAKDOWN))].into_iter();
    let lines = lines.chain(offered(table, |role| role == Role::Category)).collect();
    let how = options.pairs().find(|(name, _)| *name == "_how").map(|(_, how)| how);
    let ways = [
        ("", msg::WHAT_FITS),
        ("each", msg::EACH),
        ("sum", msg::SUM),
        ("mean", msg::MEAN),
        ("median", msg::MEDIAN),
    ];
    let ways = ways.map(|(value, name)| (value, frame.text(name))).into();
    html! {
        details.change open[chart.is_none() && !options.choices.is_empty()] {
            summary { (frame.text(if chart.is_some() { msg::CHANGE } else { msg::CREATE })) }
            form method="get" action=(action) {
                (kept)
                (field("_measure", msg::MEASURE, measure, measures))
                (field("_how", msg::HOW, how, ways))
                (field("_along", msg::ALONG, along, offered(table, is_axis).collect()))
                @if chart.is_none_or(|chart| chart.step.is_some()) { (field("_by", general::LINES, by, lines)) }
                button.button type="submit" { (frame.text(msg::DRAW)) }
            }
        }
    }
}
