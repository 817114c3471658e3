//! A small picture of a chart with its title, from which a person picks one.

use dela_tables::Chart;
use maud::{Html, html};

use super::caption::Caption;
use super::spacing;
use crate::i18n::language::Language;
use crate::public::table::truncate;

/// The size of the drawing, in its own units.
const WIDTH: f64 = 200.0;
const HEIGHT: f64 = 80.0;

/// The most points on a line and the most bars, which keep three pictures below 10 kB.
const POINTS_MAX: usize = 50;
const BARS_MAX: usize = 10;

/// Shows the picture, the title and the selection of a chart. The caller makes it a link or a button.
pub(crate) fn show(language: Language, chart: &Chart) -> Html {
    let Some(caption) = Caption::new(language, chart, None) else { return Html::default() };
    let values = || chart.series.iter().flat_map(|series| series.values.iter().flatten().copied());
    let least = values().fold(0.0, f64::min);
    let span = (values().fold(0.0, f64::max) - least).max(f64::MIN_POSITIVE);
    let share = |value: f64| (value - least) / span;
    html! {
        svg viewBox=(format!("0 0 {WIDTH} {HEIGHT}")) aria-hidden="true" {
            @if chart.step.is_some() { path.lines d=(lines_path(&caption, share)) {} }
            @else { path.bars d=(bars_path(chart, share)) {} }
        }
        strong { (caption.title()) }
        // Several columns of dates may all be joined into years.
        @if chart.joined_dates.is_some() { " " small { (truncate(&chart.along)) } }
        @if let Some(fixed) = caption.fixed_values() { " " small { (fixed) } }
    }
}

/// Returns the path of all lines. `share` places a value between 0 and 1.
fn lines_path(caption: &Caption, share: impl Fn(f64) -> f64) -> String {
    let spacing = spacing(caption);
    let mut path = Vec::new();
    for series in &caption.chart.series {
        let points =
            series.values.iter().enumerate().filter_map(|(place, value)| Some((place, (*value)?)));
        let points: Vec<_> = points.collect();
        let has_gap = |place: usize| {
            let lacks_value = series.values.get(place).is_some_and(Option::is_none);
            caption.has_sums && (lacks_value || spacing.breaks_before(place))
        };

        let stride = points.len().div_ceil(POINTS_MAX).max(1);
        let mut previous = None;
        for (place, value) in points.iter().step_by(stride) {
            let x = spacing.at(*place) * WIDTH;
            let y = (1.0 - share(*value)) * HEIGHT;
            let is_joined = previous.is_some_and(|before| !(before + 1..=*place).any(has_gap));
            // A short stroke shows a point that stays alone.
            path.push(if is_joined {
                format!("L{x:.0} {y:.0}")
            } else {
                format!("M{x:.0} {y:.0}h1")
            });
            previous = Some(*place);
        }
    }
    path.concat()
}

/// Returns the path of the first bars, each as one stroke.
fn bars_path(chart: &Chart, share: impl Fn(f64) -> f64) -> String {
    let values = chart.series.iter().flat_map(|series| &series.values).take(BARS_MAX);
    let stroke = |(value, number): (&Option<f64>, u8)| {
        let y = 4.0 + 8.0 * f64::from(number);
        format!("M{:.0} {y}H{:.0}", share(0.0) * WIDTH, share(value.unwrap_or_default()) * WIDTH)
    };
    values.zip(0..).map(stroke).collect()
}
