//! The figures of a table: lines, bars and maps.
//!
//! Invariant: a figure is based on all the rows it claims to cover, states how many there are, and
//! comes with its numbers as text.

pub(crate) mod caption;
pub(crate) mod cross;
pub(crate) mod groups;
pub(crate) mod home;
pub(crate) mod image;
pub(crate) mod options;
pub(crate) mod thumbnail;

use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use caption::Caption;
use cross::CrossTable;
use dela_tables::{Chart, Step};
use maud::{Html, html};
pub(crate) use options::{ChartOptions, VIEW, View};

use super::chart::{self, Spacing};
use super::layout::Frame;
use super::map::{self, Links, MapData};
use super::ranking::Ranking;
use crate::i18n::language::Language;
use crate::i18n::{picture as msg, quote::NOTE};
use crate::public::dataset::reading;

/// The most numbers that are listed below a chart, which keeps the page below 100 kB.
const NUMBERS_MAX: usize = 800;

/// A chart, a map or a cross-table. Pages and embeds show all, and pictures the first two.
pub(crate) enum Figure {
    Lines(Box<Caption>),
    Bars(Ranking),
    Map(Box<MapData>),
    Cross(Box<CrossTable>),
}

impl From<Caption> for Figure {
    fn from(caption: Caption) -> Self {
        if caption.chart.step.is_some() {
            Self::Lines(caption.into())
        } else {
            Self::Bars(caption.ranking())
        }
    }
}

impl Figure {
    pub(crate) const fn view(&self) -> View {
        match self {
            Self::Lines(_) | Self::Bars(_) => View::Chart,
            Self::Map(_) => View::Map,
            Self::Cross(_) => View::Cross,
        }
    }

    /// Returns its title and the sentences below it.
    pub(crate) fn texts(&self, frame: &Frame) -> (String, String) {
        match self {
            Self::Lines(caption) => (caption.title(), caption.details()),
            Self::Bars(ranking) => (ranking.title.clone(), ranking.largest(frame.language).details),
            Self::Map(data) => data.texts(frame),
            Self::Cross(table) => table.texts(frame.language),
        }
    }

    /// Draws it for a page. With `links`, a map has controls, and marks lead to their rows.
    pub(crate) fn show(&self, frame: &Frame, links: Option<&Links>) -> Html {
        match self {
            Self::Lines(caption) => {
                html! { (draw_lines(frame, caption)) (listed_values(frame, caption)) }
            }
            Self::Bars(ranking) => ranking.largest(frame.language).show(frame.language, links),
            Self::Cross(table) => table.show(frame, links),
            Self::Map(data) => map::figure(frame, data, links),
        }
    }

    /// Returns its numbers below their headings. A map of rows has none but the rows.
    pub(crate) fn numbers(&self, language: Language) -> Option<Vec<Vec<String>>> {
        let ranking = match self {
            Self::Bars(ranking) => ranking,
            Self::Map(data) => data.ranking()?,
            Self::Cross(table) => return Some(table.numbers(language)),
            Self::Lines(caption) => return Some(numbers_of_lines(caption, language)),
        };

        let has_notes = ranking.bars.iter().any(|bar| !bar.note.is_empty());
        let column_count = if has_notes { 3 } else { 2 };
        let [labels, values] = ranking.headings.clone();
        let headings = [labels, values, NOTE.text(language).to_owned()];
        let rows = ranking
            .bars
            .iter()
            .map(|bar| [bar.label.clone(), plain_number(bar.value), bar.note.clone()]);
        let table = [headings].into_iter().chain(rows);
        Some(table.map(|row| row.into_iter().take(column_count).collect()).collect())
    }
}

fn plain_number(value: Option<f64>) -> String {
    value.map_or_default(|value| value.to_string())
}

/// Returns a column for each line. If any sum is incomplete, a last column says which.
fn numbers_of_lines(caption: &Caption, language: Language) -> Vec<Vec<String>> {
    let Chart { along, labels, series, .. } = &caption.chart;
    let has_notes = series.iter().any(|line| !line.incomplete.is_empty());

    let mut headings = vec![along.clone()];
    headings.extend(series.iter().map(|line| caption.series_name(line)));
    if has_notes {
        headings.push(NOTE.text(language).to_owned());
    }

    let mut rows = vec![headings];
    for (place, label) in labels.iter().enumerate() {
        let mut row = vec![label.clone()];
        row.extend(
            series.iter().map(|line| plain_number(line.values.get(place).copied().flatten())),
        );
        if has_notes {
            let incomplete = series.iter().filter(|line| line.incomplete.contains(&place));
            let note =
                |line| format!("{} {}", caption.series_name(line), msg::INCOMPLETE.text(language));
            row.push(incomplete.map(note).collect::<Vec<_>>().join("; "));
        }
        rows.push(row);
    }
    rows
}

/// Draws a chart with its caption and its numbers, unless it is not sound.
pub(crate) fn figure(frame: &Frame, chart: &Chart) -> Html {
    Caption::new(frame.language, chart, None)
        .map_or_default(|caption| html! { (reading::warnings(frame, &chart.warnings)) (Figure::from(caption).show(frame, None)) })
}

/// Draws a chart like [`figure`], but without the numbers of its lines, for a page that has the
/// rows.
pub(crate) fn figure_beside_rows(frame: &Frame, chart: &Chart) -> Html {
    let drawing = match Caption::new(frame.language, chart, None).map(Figure::from) {
        Some(Figure::Lines(caption)) => draw_lines(frame, &caption),
        Some(figure) => figure.show(frame, None),
        None => return html! {},
    };
    html! { (reading::warnings(frame, &chart.warnings)) (drawing) }
}

/// Prepares the lines of a chart for drawing. `names` has the name of each.
fn line_chart<'a>(
    caption: &Caption,
    id: &'a str,
    title: &'a str,
    names: &'a [String],
) -> chart::Chart<'a> {
    let chart = &caption.chart;
    let descriptions = chart.series.iter().zip(names).filter_map(|(line, name)| {
        let points = || chart.labels.iter().zip(&line.values).filter(|(_, value)| value.is_some());
        let (first, from) = points().next()?;
        let (last, to) = points().next_back()?;
        let ends = chart::from_to(
            (&caption.label(first), caption.value(*from)),
            (&caption.label(last), caption.value(*to)),
        );
        Some(format!("{name}. {ends}"))
    });

    let named_lines = chart.series.iter().zip(names);
    let series =
        named_lines.map(|(line, label)| chart::Series { label, values: line.values.clone() });
    chart::Chart {
        id,
        title,
        description: descriptions.collect::<Vec<_>>().join(" "),
        marks: caption.marks(),
        language: caption.language,
        series: series.collect(),
    }
}

fn spacing(caption: &Caption) -> Spacing<'_> {
    let chart = &caption.chart;
    if chart.positions.is_empty() {
        return Spacing::Even(chart.labels.len());
    }
    let gaps = chart.series.iter().map(|series| series.gaps.as_slice()).collect();
    let has_sums = caption.has_sums && chart.step != Some(Step::Number);
    Spacing::Irregular { positions: &chart.positions, gaps, has_sums }
}

/// States the last value of a single line, which readers most often look for.
fn last_value(caption: &Caption) -> Html {
    let [line] = caption.chart.series.as_slice() else { return html! {} };
    let last = caption.chart.labels.iter().zip(&line.values).rfind(|(_, value)| value.is_some());
    html! {
        @if let Some((label, value)) = last {
            @let rounded = value.and_then(|value| chart::for_reading(caption.language, value, value.abs()));
            p.last-value { (caption.label(label)) ": " strong { (rounded.unwrap_or_else(|| caption.value(*value))) } }
        }
    }
}

fn draw_lines(frame: &Frame, caption: &Caption) -> Html {
    let title = &caption.title();
    let details = caption.details();
    // A page may have several charts.
    let mut hasher = DefaultHasher::new();
    (title, &details, &caption.chart.labels).hash(&mut hasher);
    let id = &format!("chart-{:x}", hasher.finish());
    let details = &html! { p.quiet.rests { (details) } (last_value(caption)) };
    let chart = &caption.chart;
    let names: Vec<String> = chart.series.iter().map(|line| caption.series_name(line)).collect();
    let drawing = line_chart(caption, id, title, &names);
    html! {
        (drawing.near_lines(&spacing(caption), details))
        @if drawing.is_flat() { p.quiet.rests { (frame.text(msg::NOT_FROM_ZERO)) } }
    }
}

/// Lists the latest values of a line chart, folded.
fn listed_values(frame: &Frame, caption: &Caption) -> Html {
    let chart = &caption.chart;
    let title = caption.title();
    let names: Vec<String> = chart.series.iter().map(|line| caption.series_name(line)).collect();
    let rows_max = NUMBERS_MAX / names.len().max(1);
    let spacing = spacing(caption);

    // The script shows the listed values at these positions.
    let places = (0..chart.labels.len())
        .rev()
        .take(rows_max)
        .map(|place| format!("{:.0}", spacing.at(place) * 1e3));
    let places = places.collect::<Vec<_>>().join(" ");

    html! {
        details.numbers data-places=(places) data-hint=(frame.text(msg::READ_POINTS)) {
            summary { (frame.text(msg::AS_TABLE)) }
            @if rows_max < chart.labels.len() { p.quiet.rests { (frame.text(msg::LATEST_LISTED)) } }
            div.scroll tabindex="0" role="region" aria-label=(format!("{}: {title}", frame.text(msg::NUMBERS))) {
                table.dense {
                    thead {
                        tr {
                            th scope="col" { (chart.along) }
                            @for name in &names { th.number scope="col" { (name) } }
                        }
                    }
                    tbody {
                        @for (place, label) in chart.labels.iter().enumerate().rev().take(rows_max) {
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
