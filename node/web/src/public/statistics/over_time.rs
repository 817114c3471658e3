//! Statistics over time, as charts and as a table of the same figures.

use core::iter::once;

use dela_catalogue::calendar::Day;
use dela_catalogue::language::Words;
use dela_core::reports::trend::{Period, Row, Trend};
use dela_protocol::api::InsightReport;
use maud::{Html, html};

use crate::components::chart;
use crate::components::chart::{Chart, Mark, Series, drawn};
use crate::components::headings::Heading::{Number, Plain};
use crate::components::headings::headings;
use crate::components::layout::Frame;
use crate::i18n::language::Localised as _;
use crate::i18n::{general, insight as msg};
use crate::public::quality::decimal;

/// Shows the history as charts and a table. With fewer than two periods, it shows only a sentence:
/// that there is no history yet, or the day on which it begins.
pub(super) fn over_time(frame: &Frame, report: &InsightReport, today: Day) -> Html {
    let trend = Trend::from_history(&report.history, today);
    let marks = chart::marks(&trend.labels(frame.language));
    let Some(first) = trend.rows.first() else {
        return html! { p { (frame.text(msg::NO_HISTORY)) } };
    };
    if trend.rows.len() < 2 {
        return html! { p { (frame.text(msg::BEGINS)) " " (first.begin.long(frame.language)) "." } };
    }
    let line_chart = |id, title: Words, value: fn(&Row) -> Option<f64>| {
        let series = vec![series_of(general::DATASETS.text(frame.language), &trend, value)];
        time_chart(frame, &trend, &marks, id, title, series).lines()
    };
    html! {
        div.charts {
            (line_chart("datasets", msg::CHART_DATASETS, |row| Some(drawn(row.state.datasets))))
            (churn_chart(frame, &trend, &marks))
            (open_licence_chart(frame, &trend, &marks))
            (line_chart("readable", msg::CHART_READABLE, |row| row.state.machine_readable.map(drawn)))
            (line_chart("high-value", general::HIGH_VALUE_DATASETS, |row| Some(drawn(row.state.high_value))))
            (line_chart("points", msg::CHART_POINTS, |row| Some(row.state.points)))
        }
        p.quiet { (frame.text(msg::CHURN_NOTE)) }
        (trend_table(frame, &trend))
    }
}

/// Draws the number of records and of changes over time, for the federation page.
pub(crate) fn records_over_time(frame: &Frame, report: &InsightReport, today: Day) -> Html {
    let trend = Trend::from_history(&report.history, today);
    let marks = chart::marks(&trend.labels(frame.language));
    if trend.rows.len() < 2 {
        return over_time(frame, report, today);
    }
    let records = series_of(general::RECORDS.text(frame.language), &trend, |row| {
        row.state.records.map(drawn)
    });
    html! {
        div.charts {
            (time_chart(frame, &trend, &marks, "records", msg::CHART_RECORDS, vec![records]).lines())
            (churn_chart(frame, &trend, &marks))
        }
        p.quiet { (frame.text(msg::CHURN_NOTE)) }
        (trend_table(frame, &trend))
    }
}

fn series_of(
    label: &'static str,
    trend: &Trend,
    value: impl Fn(&Row) -> Option<f64>,
) -> Series<'static> {
    Series { label, values: trend.values(value) }
}

/// Builds a time series chart. Its text alternative gives the first and last values of the first
/// series.
fn time_chart<'a>(
    frame: &Frame,
    trend: &Trend,
    marks: &[Mark],
    id: &'static str,
    title: Words,
    series: Vec<Series<'a>>,
) -> Chart<'a> {
    let language = frame.language;
    let values = series.first().map_or(&[][..], |series| &series.values);
    let counted_rows =
        trend.rows.iter().zip(values).filter_map(|(row, value)| Some((row, (*value)?)));
    let counted_rows: Vec<(&Row, f64)> = counted_rows.collect();

    let description = match (counted_rows.first(), counted_rows.last()) {
        (Some((first, from)), Some((last, to))) => chart::from_to(
            (&first.begin.long(language), decimal(language, *from)),
            (&last.begin.long(language), decimal(language, *to)),
        ),
        _ => frame.text(msg::NOT_COUNTED).to_owned(),
    };
    Chart { id, title: frame.text(title), description, marks: marks.to_vec(), language, series }
}

/// Reads one count from a row, or `None` if it was not counted.
type Count = fn(&Row) -> Option<u64>;

fn churn_chart(frame: &Frame, trend: &Trend, marks: &[Mark]) -> Html {
    let kinds: [(Words, Count); 3] = [
        (msg::CREATED, |row| row.created),
        (msg::CHANGED, |row| row.changed),
        (msg::WITHDRAWN, |row| row.withdrawn),
    ];
    let sum = |count: Count| trend.rows.iter().filter_map(count).sum::<u64>();
    let description = kinds.map(|(name, count)| {
        format!("{}: {}.", frame.text(name), frame.language.number(sum(count)))
    });
    let series = kinds.map(|(name, count)| Series {
        label: frame.text(name),
        values: trend.values(|row| count(row).map(drawn)),
    });

    let chart = Chart {
        id: "churn",
        title: frame.text(msg::CHART_CHURN),
        description: description.join(" "),
        marks: marks.to_vec(),
        language: frame.language,
        series: series.into(),
    };
    chart.columns()
}

fn open_licence_chart(frame: &Frame, trend: &Trend, marks: &[Mark]) -> Html {
    let without = Series {
        label: frame.text(msg::WITHOUT_LICENCE),
        values: trend.values(|row| row.state.without_licence.map(drawn)),
    };
    let open =
        series_of(frame.text(msg::OPEN_LICENCE), trend, |row| Some(drawn(row.state.open_licence)));
    time_chart(frame, trend, marks, "open", msg::CHART_OPEN, vec![open, without]).lines()
}

/// Shows the numbers of the charts.
fn trend_table(frame: &Frame, trend: &Trend) -> Html {
    let language = frame.language;
    let caption = match trend.period {
        Period::Day => msg::PER_DAY,
        Period::Week => msg::PER_WEEK,
        Period::Month => msg::PER_MONTH,
    };
    let columns = [
        general::DATASETS,
        general::RECORDS,
        msg::CREATED,
        msg::CHANGED,
        msg::WITHDRAWN,
        msg::OPEN_LICENCE,
        msg::WITHOUT_LICENCE,
        msg::MACHINE_READABLE,
        general::HIGH_VALUE_DATASETS,
        msg::POINTS,
    ];

    let cells = |row: &Row| {
        let state = &row.state;
        let counts = [
            Some(state.datasets),
            state.records,
            row.created,
            row.changed,
            row.withdrawn,
            Some(state.open_licence),
            state.without_licence,
            state.machine_readable,
            Some(state.high_value),
        ];
        counts.map(|count| count.map_or("–".to_owned(), |count| language.number(count)))
    };

    html! {
        details {
            summary { (frame.text(msg::AS_TABLE)) }
            div.scroll tabindex="0" role="region" aria-label=(frame.text(msg::OVER_TIME)) {
                table.dense {
                    caption { (frame.text(caption)) " –: " (frame.text(msg::NOT_COUNTED)) "." }
                    (headings(frame, once(Plain(msg::DATE)).chain(columns.map(Number))))
                    tbody {
                        @for row in trend.rows.iter().rev() {
                            tr {
                                th scope="row" { (row.begin) }
                                @for cell in cells(row) { td.number { (cell) } }
                                td.number { (decimal(language, row.state.points)) }
                            }
                        }
                    }
                }
            }
        }
    }
}
