//! Charts, rendered as SVG on the server.
//!
//! The drawing stretches to fill the available space. Its labels are HTML text around it, so they
//! are as large on a phone as on a desktop. Colours and dash patterns come from the style sheet, in
//! series order.
//!
//! Invariants:
//! - A chart has a text description, and appears next to a table with the same figures.
//! - Series are distinguished by more than colour.

use core::fmt::{Display, Write as _};

use maud::{Html, html};

use crate::components::text::shorten_trimmed;
use crate::i18n::language::{Language, Localised as _};
use crate::i18n::picture;

/// The size of the SVG view box. The drawing is stretched, so its units are not square.
const WIDTH: f64 = 2_000.0;
const HEIGHT: f64 = 1_000.0;

/// The most labels below a chart.
const LABELS_MAX: usize = 10;

/// The least width, in ems, at which each set of labels is shown. The style sheet has the same.
const LABEL_WIDTHS: [f64; 4] = [9.0, 19.0, 32.0, 52.0];

/// The width of a digit or an average letter in a wide font, in ems.
pub(super) const CHAR_EMS: f64 = 0.64;

/// The most points of an irregular line that each get a dot; more would hide the line.
const DOTS_MAX: usize = 60;

/// The maximum number of grid lines, besides the baseline.
const TICKS_MAX: f64 = 4.0;

/// The distance between the labels at the ends of lines, in view box units. A label is less than 15
/// pixels high, and a drawing 240.
const NAME_HEIGHT: f64 = 70.0;

/// The maximum length of a line's label, and the length above which labels get a wider margin.
const NAME_CHARS_MAX: usize = 28;
const NAME_CHARS: usize = 13;

/// One line, or one layer of columns.
#[derive(Debug)]
pub(crate) struct Series<'a> {
    /// Its name in the legend.
    pub(crate) label: &'a str,
    /// One value for each position; `None` where there is no data.
    pub(crate) values: Vec<Option<f64>>,
}

/// A label on the horizontal axis: its position and its text.
pub(crate) type Mark = (usize, String);

/// The data and texts of a line or column chart.
#[derive(Debug)]
pub(crate) struct Chart<'a> {
    /// An element id that is unique on the page.
    pub(crate) id: &'a str,
    /// The caption.
    pub(crate) title: &'a str,
    /// The description for screen readers.
    pub(crate) description: String,
    /// The labels on the horizontal axis, from left to right.
    pub(crate) marks: Vec<Mark>,
    /// The language of its numbers.
    pub(crate) language: Language,
    /// The data.
    pub(crate) series: Vec<Series<'a>>,
}

/// How the places of a line chart are spread from left to right.
pub(super) enum Spacing<'a> {
    /// This many places, evenly. A line breaks at each place without a value.
    Even(usize),
    /// Places at ascending `positions`. Each line breaks only at its `gaps`.
    /// A line of sums also breaks wherever a position is skipped, since nothing is known there.
    Irregular { positions: &'a [u32], gaps: Vec<&'a [usize]>, has_sums: bool },
}

impl Spacing<'_> {
    /// Returns how far from the left a place is, from 0 to 1.
    pub(super) fn at(&self, place: usize) -> f64 {
        match self {
            Self::Even(places) => ratio(place, places.saturating_sub(1)),
            Self::Irregular { positions, .. } => {
                let position = |position_at: Option<&u32>| {
                    position_at.map_or(0, |position| *position as usize)
                };
                ratio(position(positions.get(place)), position(positions.last()))
            }
        }
    }

    fn breaks(&self, series: usize, place: usize) -> bool {
        match self {
            Self::Even(_) | Self::Irregular { has_sums: true, .. } => true,
            Self::Irregular { gaps, .. } => {
                gaps.get(series).is_some_and(|gaps| gaps.binary_search(&place).is_ok())
            }
        }
    }

    /// Returns whether a line breaks between a place and the one before it.
    pub(super) fn breaks_before(&self, place: usize) -> bool {
        let Self::Irregular { positions, has_sums: true, .. } = self else { return false };
        let before = place.checked_sub(1).and_then(|before| positions.get(before));
        before.zip(positions.get(place)).is_some_and(|(before, current)| current - before > 1)
    }
}

/// The SVG paths of one series.
pub(super) struct Paths {
    pub(super) line: String,
    /// Strokes of no length, which round ends turn into dots.
    pub(super) dots: String,
}

impl Paths {
    /// Joins the points between gaps, which are `None`. A point between two gaps always gets a dot.
    fn through(points: &[Option<(f64, f64)>], has_dots: bool) -> Self {
        let mut paths = Self { line: String::new(), dots: String::new() };
        for run in points.split(Option::is_none) {
            for (index, (x, y)) in run.iter().flatten().enumerate() {
                if run.len() > 1 {
                    let command = if index == 0 { 'M' } else { 'L' };
                    write!(paths.line, "{command}{x:.0} {y:.0}").ok();
                }
                if run.len() == 1 || has_dots {
                    // A segment of zero length is drawn as a dot by its round line caps.
                    write!(paths.dots, "M{x:.0} {y:.0}h0").ok();
                }
            }
        }
        paths
    }
}

impl Chart<'_> {
    /// Draws the values as lines, above zero.
    pub(crate) fn lines(&self) -> Html {
        self.draw_lines(&self.ticks_above(0.0), &Spacing::Even(self.place_count()), &html! {})
    }

    /// Draws the values as lines, with `details` in the caption. The axis starts above zero if the
    /// lines would otherwise be flat.
    pub(super) fn near_lines(&self, spacing: &Spacing<'_>, details: &Html) -> Html {
        self.draw_lines(&self.near_ticks(), spacing, details)
    }

    pub(super) fn near_ticks(&self) -> Ticks {
        self.ticks_above(if self.is_flat() { self.extent().0 } else { 0.0 })
    }

    /// Returns whether its lines would look flat on an axis that starts at zero.
    pub(crate) fn is_flat(&self) -> bool {
        let (least, greatest) = self.extent();
        least > 0.0 && greatest - least < greatest / 4.0
    }

    fn extent(&self) -> (f64, f64) {
        let values =
            || self.series.iter().flat_map(|series| series.values.iter().copied().flatten());
        (values().fold(f64::INFINITY, f64::min), values().fold(f64::NEG_INFINITY, f64::max))
    }

    fn ticks_above(&self, ground: f64) -> Ticks {
        let (least, greatest) = self.extent();
        Ticks::around(least.min(ground), greatest.max(ground), self.is_whole())
    }

    fn draw_lines(&self, ticks: &Ticks, spacing: &Spacing<'_>, details: &Html) -> Html {
        let paths = self.paths(spacing, |at, value| (WIDTH * at, ticks.height(value)));
        let name_heights =
            if self.series.len() > 1 { self.line_name_heights(ticks) } else { Vec::new() };
        self.figure("lines", ticks, &paths, &name_heights, details, |place| spacing.at(place))
    }

    /// Returns the paths of each line. `to_coordinates` converts a distance from the left and a
    /// value to coordinates. A value between two gaps gets a dot, as does each value of an
    /// irregular line.
    pub(super) fn paths(
        &self,
        spacing: &Spacing<'_>,
        to_coordinates: impl Fn(f64, f64) -> (f64, f64),
    ) -> Vec<Paths> {
        let mut all_paths = Vec::new();
        for (index, series) in self.series.iter().enumerate() {
            // `None` marks a gap in the line.
            let mut points = Vec::new();
            for (place, value) in series.values.iter().enumerate() {
                if spacing.breaks_before(place) {
                    points.push(None);
                }
                if value.is_some() || spacing.breaks(index, place) {
                    points.push(value.map(|value| to_coordinates(spacing.at(place), value)));
                }
            }

            let has_dots = matches!(spacing, Spacing::Irregular { .. }) && points.len() <= DOTS_MAX;
            all_paths.push(Paths::through(&points, has_dots));
        }
        all_paths
    }

    /// Returns the marks that fit an axis of `axis_ems` ems without touching, each with its
    /// distance from the left. The last mark is always among them.
    pub(super) fn fitting_marks(
        &self,
        axis_ems: f64,
        x_of_place: impl Fn(usize) -> f64,
    ) -> Vec<(f64, &str)> {
        let longest = self.marks.iter().map(|(_, label)| label.chars().count()).max();
        let label_width = ratio(longest.unwrap_or_default(), 1) * CHAR_EMS / axis_ems;
        let mut fitting: Vec<(f64, &str)> = Vec::new();
        for (place, text) in self.marks.iter().rev() {
            let x = x_of_place(*place);
            // A label at an end lies wholly inside the axis. Leaving room for one everywhere keeps
            // the labels evenly apart.
            let fits = fitting.last().is_none_or(|(next_x, _)| {
                let are_ends = anchor(x) == "start" && anchor(*next_x) == "end";
                let labels_apart = if are_ends { 2.0 } else { 1.5 };
                next_x - x >= label_width * labels_apart + 0.5 / axis_ems
            });
            if fits {
                fitting.push((x, text));
            }
        }
        fitting
    }

    /// Returns the vertical position of each line's label: where the line ends, moved apart if
    /// labels would overlap.
    fn line_name_heights(&self, ticks: &Ticks) -> Vec<(usize, f64)> {
        let mut heights = Vec::new();
        for (index, series) in self.series.iter().enumerate() {
            if let Some(last_value) = series.values.iter().rev().flatten().next() {
                heights.push((index, ticks.height(*last_value)));
            }
        }
        heights.sort_by(|(_, one), (_, other)| one.total_cmp(other));

        // Names that overlap are pushed down, and then back up if they have left the drawing.
        let mut height_min = f64::NEG_INFINITY;
        for (_, height) in &mut heights {
            *height = height.max(height_min);
            height_min = *height + NAME_HEIGHT;
        }

        let mut height_max = HEIGHT;
        for (_, height) in heights.iter_mut().rev() {
            *height = height.min(height_max);
            height_max = *height - NAME_HEIGHT;
        }
        heights
    }

    /// Draws the first two series as stacked columns. A third series is drawn below the baseline.
    pub(crate) fn columns(&self) -> Html {
        const BOTTOM: usize = 0;
        const STACKED: usize = 1;
        const BELOW_BASELINE: usize = 2;

        let places = self.place_count().max(1);
        let value = |series: usize, place: usize| {
            let series = self.series.get(series)?;
            series.values.get(place).copied().flatten().filter(|value| *value > 0.0)
        };
        let stack_top =
            |place| value(BOTTOM, place).unwrap_or(0.0) + value(STACKED, place).unwrap_or(0.0);
        let highest = (0..places).map(stack_top).fold(0.0, f64::max);
        let lowest =
            (0..places).filter_map(|place| value(BELOW_BASELINE, place)).fold(0.0, f64::max);
        let is_whole = true;
        let ticks = Ticks::around(-lowest, highest, is_whole);

        let paths = (0..self.series.len()).map(|series| {
            let mut path = String::new();
            for place in 0..places {
                let Some(value) = value(series, place) else { continue };
                let from = if series == STACKED { stack_top(place) - value } else { 0.0 };
                let to = if series == BELOW_BASELINE { -value } else { from + value };
                // A column fills 76% of its slot, which leaves 12% free on each side.
                let x = WIDTH * (ratio(place, places) + 0.12 * ratio(1, places));
                let y = ticks.height(from);
                let width = WIDTH * 0.76 * ratio(1, places);
                let height = ticks.height(to) - y;
                write!(path, "M{x:.0} {y:.0}v{height:.0}h{width:.0}v{:.0}z", -height).ok();
            }
            Paths { line: path, dots: String::new() }
        });
        let paths: Vec<Paths> = paths.collect();

        self.figure("columns", &ticks, &paths, &[], &html! {}, |place| {
            ratio(place, places) + ratio(1, places) / 2.0
        })
    }

    fn place_count(&self) -> usize {
        self.series.iter().map(|series| series.values.len()).max().unwrap_or_default()
    }

    fn is_whole(&self) -> bool {
        let mut values = self.series.iter().flat_map(|series| series.values.iter().flatten());
        values.all(|value| value.fract() == 0.0)
    }

    /// Adds the caption, legend and axes to the paths. `x_of_place` returns the horizontal position
    /// of an index, from 0 to 1.
    fn figure(
        &self,
        class: &str,
        ticks: &Ticks,
        series_paths: &[Paths],
        name_heights: &[(usize, f64)],
        details: &Html,
        x_of_place: impl Fn(usize) -> f64,
    ) -> Html {
        let element_id = |part: &str| format!("{}-{part}", self.id);
        // Columns below the baseline also show positive counts.
        let axis_value = |value: f64| if class == "columns" { value.abs() } else { value };
        let class = format!("drawing {class}");

        let mut grid_lines = String::new();
        for value in ticks.grid_values() {
            write!(grid_lines, "M0 {:.0}h{WIDTH}", ticks.height(value)).ok();
        }

        html! {
            figure.chart {
                figcaption { (self.title) (details) }
                @if self.series.len() > 1 {
                    // On wide screens, the labels are at the ends of the lines instead.
                    (self.legend(&class, !name_heights.is_empty()))
                }
                div.plot {
                    div.up aria-hidden="true" {
                        @for value in ticks.grid_values().rev() { span { (ticks.label(self.language, axis_value(value))) } }
                    }
                    svg class=(class) role="img" aria-labelledby=(element_id("title")) aria-describedby=(element_id("said"))
                        viewBox=(format!("0 0 {WIDTH} {HEIGHT}")) preserveAspectRatio="none" {
                        title id=(element_id("title")) { (self.title) }
                        desc id=(element_id("said")) { (self.description) }
                        path.rule d=(grid_lines) {}
                        @if ticks.lowest <= 0.0 { path.ground d=(format!("M0 {:.0}h{WIDTH}", ticks.height(0.0))) {} }
                        @for (index, paths) in series_paths.iter().enumerate() {
                            path class=(series_class(index)) d=(paths.line) {}
                            @if !paths.dots.is_empty() { path class={ (series_class(index)) " dots" } d=(paths.dots) {} }
                        }
                    }
                    @if !name_heights.is_empty() { (self.line_names(name_heights)) }
                    (self.axis_labels(&x_of_place))
                }
            }
        }
    }

    fn legend(&self, class: &str, is_for_narrow_screens: bool) -> Html {
        let sample_path = if class.ends_with("lines") { "M1 6h30" } else { "M2 1h28v10h-28z" };
        html! {
            ul.legend.narrow[is_for_narrow_screens] {
                @for (index, series) in self.series.iter().enumerate() {
                    li {
                        svg class={ "sample " (class) } viewBox="0 0 32 12" aria-hidden="true" {
                            path class=(series_class(index)) d=(sample_path) {}
                        }
                        (series.label)
                    }
                }
            }
        }
    }

    /// Draws the name of each line at its end. `heights` pairs the index of a series with a height.
    fn line_names(&self, heights: &[(usize, f64)]) -> Html {
        let name_chars = |series: &Series<'_>| shorten_line_name(series.label).chars().count();
        let has_long_name = self.series.iter().any(|series| name_chars(series) > NAME_CHARS);
        html! {
            svg.ends.long[has_long_name] aria-hidden="true" {
                @for (index, height) in heights {
                    @if let Some(series) = self.series.get(*index) {
                        @let y = format!("{:.1}%", height * 100.0 / HEIGHT);
                        text class=(series_class(*index)) y=(y) dy="0.35em" {
                            (shorten_line_name(series.label))
                        }
                    }
                }
            }
        }
    }

    /// Returns one set of labels for each width. The style sheet shows the set that fits.
    fn axis_labels(&self, x_of_place: &impl Fn(usize) -> f64) -> Html {
        html! {
            div.across aria-hidden="true" {
                @for width in LABEL_WIDTHS {
                    svg class=(format!("from-{width}")) {
                        @for (x, label) in self.fitting_marks(width, x_of_place) {
                            text x=(format!("{:.1}%", x * 100.0)) y="1.1em" text-anchor=(anchor(x)) { (label) }
                        }
                    }
                }
            }
        }
    }
}

fn series_class(index: usize) -> String {
    format!("s{}", index + 1)
}

/// Returns the `text-anchor` of a label at a distance from the left, from 0 to 1.
pub(super) fn anchor(at: f64) -> &'static str {
    match at {
        ..0.06 => "start",
        0.94.. => "end",
        _ => "middle",
    }
}

/// Returns a name, or as much of it as fits beside a line.
fn shorten_line_name(name: &str) -> String {
    shorten_trimmed(name, NAME_CHARS_MAX)
}

/// Returns a part of a whole; both are counts of places.
#[expect(clippy::cast_precision_loss, reason = "a chart has some hundred places")]
fn ratio(part: usize, whole: usize) -> f64 {
    part as f64 / whole.max(1) as f64
}

/// Returns evenly spaced axis labels, as many as fit.
pub(crate) fn marks(labels: &[String]) -> Vec<Mark> {
    thinned(labels.iter().cloned().enumerate().collect())
}

/// Keeps the last mark, and as many before it as fit, evenly apart.
pub(crate) fn thinned(marks: Vec<Mark>) -> Vec<Mark> {
    let count = marks.len();
    let stride = marks.len().div_ceil(LABELS_MAX).max(1);
    let marks = marks.into_iter().enumerate();
    let kept = marks.filter(|(index, _)| (count - 1 - index).is_multiple_of(stride));
    kept.map(|(_, mark)| mark).collect()
}

/// The values of the horizontal grid lines.
#[derive(Debug, PartialEq)]
pub(super) struct Ticks {
    lowest: f64,
    highest: f64,
    step: f64,
}

impl Ticks {
    /// Chooses round numbers that enclose all values. For integers, the step is at least 1.
    fn around(least: f64, greatest: f64, is_whole: bool) -> Self {
        let range = Some(greatest - least).filter(|range| range.is_finite() && *range > 0.0);
        let step = round_step(range.unwrap_or(1.0) / TICKS_MAX);
        let step = if is_whole { step.max(1.0) } else { step };
        // Allows for rounding: 7.1 / 0.1 is 70.999….
        let in_steps = |value: f64, tolerance: f64| {
            if value.is_finite() { value / step + tolerance } else { 0.0 }
        };
        let lowest = in_steps(least, 1e-6).floor() * step;
        let highest = in_steps(greatest, -1e-6).ceil() * step;
        Self { lowest, highest: highest.max(lowest + step), step }
    }

    pub(super) fn grid_values(&self) -> impl DoubleEndedIterator<Item = f64> {
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "a chart has few grid lines"
        )]
        let count = ((self.highest - self.lowest) / self.step).round().min(TICKS_MAX * 4.0) as u32;
        (0..=count).map(|place| self.lowest + f64::from(place) * self.step)
    }

    /// Returns how far down in the drawing a value is.
    fn height(&self, value: f64) -> f64 {
        HEIGHT * self.depth(value)
    }

    /// Returns how far from the top a value is, from 0 to 1.
    pub(super) fn depth(&self, value: f64) -> f64 {
        (self.highest - value) / (self.highest - self.lowest)
    }

    pub(super) fn label(&self, language: Language, value: f64) -> String {
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "a step has few decimals"
        )]
        let decimals = (-self.step.log10().floor()).clamp(0.0, 9.0) as usize;
        amount(language, value, decimals)
    }
}

/// Returns the smallest round step (…, 0.5, 1, 2, 5, 10, …) that is at least `least`.
fn round_step(least: f64) -> f64 {
    let power = 10.0_f64.powf(least.log10().floor());
    let steps = [1.0, 2.0, 5.0].map(|step| step * power);
    steps.into_iter().find(|step| *step >= least * 0.999_999).unwrap_or(10.0 * power)
}

/// Formats a number with thousands separators and this many decimals.
pub(crate) fn amount(language: Language, value: f64, decimals: usize) -> String {
    let digits = format!("{:.decimals$}", value.abs());
    let rounds_to_zero = !digits.contains(|digit| ('1'..='9').contains(&digit));
    let sign = if value < 0.0 && !rounds_to_zero { "−" } else { "" };

    let (integer, fraction) = digits.split_once('.').unwrap_or((&digits, ""));
    let grouped =
        integer.parse().map_or_else(|_| integer.to_owned(), |number| language.number(number));
    if fraction.is_empty() {
        format!("{sign}{grouped}")
    } else {
        format!("{sign}{grouped}{}{fraction}", language.decimal_mark())
    }
}

/// Rounds a value for reading beside others of up to `largest`: to three digits from a million, and
/// to a whole number among large amounts. Returns `None` if it needs no rounding.
pub(crate) fn for_reading(language: Language, value: f64, largest: f64) -> Option<String> {
    let (scaled, magnitude) = match value.abs() {
        999_500_000.0.. => (value / 1e9, picture::BILLIONS),
        1e6.. => (value / 1e6, picture::MILLIONS),
        100.0.. if largest >= 10_000.0 => return Some(amount(language, value, 0)),
        _ => return None,
    };
    // Three significant digits remain after rounding.
    let decimals = match scaled.abs() {
        ..9.995 => 2,
        9.995..99.95 => 1,
        _ => 0,
    };
    Some(format!("{}\u{a0}{}", amount(language, scaled, decimals), magnitude.text(language)))
}

/// The width of a full bar, in view box units.
const BAR_WIDTH: f64 = 200.0;

/// Draws a part of a whole as a bar, for a cell beside the number it shows.
pub(crate) fn bar(part: u64, whole: u64) -> Html {
    #[expect(clippy::cast_precision_loss, reason = "counts are far below 2^52")]
    let part = if whole == 0 { 0.0 } else { part as f64 / whole as f64 };
    let filled_width = if part > 0.0 { (part.min(1.0) * BAR_WIDTH).max(1.0) } else { 0.0 };
    html! {
        svg.bar viewBox=(format!("0 0 {BAR_WIDTH} 10")) preserveAspectRatio="none" aria-hidden="true" {
            rect.whole width=(BAR_WIDTH) height="10" {}
            rect.part width=(format!("{filled_width:.0}")) height="10" {}
        }
    }
}

/// Describes a line for screen readers, by its first and last values.
pub(crate) fn from_to(
    (first, from): (&str, impl Display),
    (last, to): (&str, impl Display),
) -> String {
    format!("{first}: {from}. {last}: {to}.")
}

/// Converts a count to a chart value.
#[expect(clippy::cast_precision_loss, reason = "counts of datasets are far below 2^52")]
pub(crate) const fn drawn(count: u64) -> f64 {
    count as f64
}

#[cfg(test)]
mod tests {
    use super::*;

    fn chart_of_days(places: usize, series: Vec<Series<'static>>) -> Chart<'static> {
        let labels: Vec<String> = (1..=places).map(|day| format!("{day} nov")).collect();
        Chart {
            id: "test",
            title: "Datamängder",
            description: "Först 1, sist <3>.".to_owned(),
            marks: marks(&labels),
            language: Language::Swedish,
            series,
        }
    }

    fn series(values: &[f64]) -> Series<'static> {
        Series { label: "alla", values: values.iter().copied().map(Some).collect() }
    }

    /// Returns the left and right edges of a label on an axis that is `width` ems wide.
    fn label_edges((at, label): (f64, &str), width: f64) -> (f64, f64) {
        let length = ratio(label.len(), 1) * CHAR_EMS;
        let share_before = match anchor(at) {
            "start" => 0.0,
            "middle" => 0.5,
            "end" => 1.0,
            other => panic!("unknown anchor {other}"),
        };
        let left = at * width - length * share_before;
        (left, left + length)
    }

    /// Returns the paths of one line, with x from 0 to 10 and each value as its own y.
    fn paths_of(values: &[Option<f64>], spacing: &Spacing<'_>) -> Paths {
        let line = Series { label: "alla", values: values.to_vec() };
        let chart = chart_of_days(values.len(), vec![line]);
        chart.paths(spacing, |at, value| (at * 10.0, value)).remove(0)
    }

    #[test]
    fn large_amounts_are_rounded_for_reading() {
        for (value, largest_in_chart, rounded) in [
            (12_345_678.9, 2e7, Some("12,3\u{a0}miljoner")),
            (-1_004_999.0, 2e7, Some("−1,00\u{a0}miljoner")),
            (999_700_000.0, 1e9, Some("1,00\u{a0}miljarder")),
            (425_860.55, 2e7, Some("425\u{a0}861")),
            (0.4, 2e7, None),
            (1_234.5, 1_234.5, None),
        ] {
            assert_eq!(for_reading(Language::Swedish, value, largest_in_chart).as_deref(), rounded);
        }
    }

    #[test]
    fn a_chart_has_an_accessible_title_and_description() {
        let chart = Chart {
            id: "test",
            title: "Datamängder",
            description: "Först 1, sist <3>.".to_owned(),
            ..chart_of_days(3, vec![series(&[1.0, 12_000.0, 3.0])])
        };

        let svg = chart.lines().into_string();

        assert!(svg.contains("role=\"img\""));
        assert!(svg.contains("<title id=\"test-title\">Datamängder</title>"));
        assert!(svg.contains("Först 1, sist &lt;3&gt;."));
    }

    #[test]
    fn both_axes_have_labels() {
        let svg = chart_of_days(3, vec![series(&[1.0, 12_000.0, 3.0])]).lines().into_string();
        assert!(svg.contains("3 nov"));
        assert!(svg.contains("10\u{a0}000"));
    }

    #[test]
    fn a_chart_has_no_inline_style() {
        let svg = chart_of_days(3, vec![series(&[1.0, 12_000.0, 3.0])]).lines().into_string();
        assert!(!svg.contains("style="));
        assert!(!svg.contains("<style"));
    }

    #[test]
    fn columns_are_stacked_and_a_third_series_is_below_the_baseline() {
        let three_series = vec![series(&[2.0, 0.0]), series(&[3.0, 1.0]), series(&[5.0, 0.0])];

        let svg = chart_of_days(2, three_series).columns().into_string();

        // The baseline is at y = 500, and one unit is 100 high.
        let two_up_from_baseline = "M120 500v-200h760v200z";
        let three_on_top_of_that = "M120 300v-300h760v300z";
        let five_down_from_baseline = "M120 500v500h760v-500z";
        for path in [two_up_from_baseline, three_on_top_of_that, five_down_from_baseline] {
            assert!(svg.contains(path), "{path}: {svg}");
        }
        assert!(svg.contains("class=\"legend\""));
    }

    #[test]
    fn a_line_label_is_at_the_end_of_its_line_unless_that_is_taken() {
        let lines = vec![series(&[9.0, 0.0]), series(&[3.0, 10.0]), series(&[5.0, 9.9])];
        let axis = Ticks { lowest: 0.0, highest: 10.0, step: 5.0 };
        let (top, bottom, label_height) = (0.0, 1_000.0, 70.0);

        let index_and_y = chart_of_days(2, lines).line_name_heights(&axis);

        assert_eq!(index_and_y, [(1, top), (2, top + label_height), (0, bottom)]);
    }

    #[test]
    fn labels_of_lines_that_end_at_the_bottom_are_stacked_upwards() {
        let lines = vec![series(&[1.0]), series(&[1.0]), series(&[1.0])];
        let axis = Ticks { lowest: 1.0, highest: 2.0, step: 1.0 };

        let index_and_y = chart_of_days(2, lines).line_name_heights(&axis);

        // The bottom is at y = 1,000, and a label is 70 high.
        assert_eq!(index_and_y, [(0, 860.0), (1, 930.0), (2, 1_000.0)]);
    }

    #[test]
    fn a_drawing_stays_small() {
        let drawn = chart_of_days(400, vec![series(&[3_333.3; 400])]).lines().into_string();
        assert!(drawn.len() < 6_000, "{}", drawn.len());
    }

    #[test]
    fn an_axis_encloses_its_values_between_round_numbers() {
        let no_values = (f64::INFINITY, f64::NEG_INFINITY);

        for ((least, greatest), are_integers, (axis_start, axis_end)) in [
            ((0.0, 0.0), true, (0.0, 1.0)),
            ((0.0, 3.0), true, (0.0, 3.0)),
            ((0.0, 405.0), true, (0.0, 600.0)),
            ((0.0, 25_000.0), true, (0.0, 30_000.0)),
            ((-7.0, 12.0), false, (-10.0, 15.0)),
            ((7.1, 7.4), false, (7.1, 7.4)),
            (no_values, true, (0.0, 1.0)),
        ] {
            let ticks = Ticks::around(least, greatest, are_integers);
            assert!((ticks.lowest - axis_start).abs() < 1e-9, "{ticks:?}");
            assert!((ticks.highest - axis_end).abs() < 1e-9, "{ticks:?}");
            assert!(ticks.grid_values().count() <= 6);
        }
    }

    #[test]
    fn numbers_are_written_in_the_language_of_the_page() {
        assert_eq!(Ticks::around(0.0, 0.7, false).label(Language::Swedish, 0.2), "0,2");
        assert_eq!(amount(Language::English, -12_345.67, 1), "−12,345.7");
        assert_eq!(amount(Language::English, -0.04, 1), "0.0");
    }

    #[test]
    fn labels_are_few_and_the_last_has_one() {
        let labels = |places: usize| marks(&vec![String::new(); places]);
        assert!(labels(0).is_empty());
        for places in 1..200 {
            let marks = labels(places);
            assert!(marks.len() <= LABELS_MAX);
            let (last_marked_place, _) = marks.last().unwrap();
            assert_eq!(*last_marked_place, places - 1);
        }
    }

    #[test]
    fn a_missing_value_breaks_the_line() {
        let values = vec![None, Some(1.0), Some(2.0), None, None, Some(3.0)];
        let drawn = chart_of_days(6, vec![Series { label: "alla", values }]).lines().into_string();
        assert!(drawn.contains(r#"class="s1" d="M400 667L800 333""#), "{drawn}");
        assert!(drawn.contains(r#"class="s1 dots" d="M2000 0h0""#), "{drawn}");
    }

    #[test]
    fn an_irregular_line_breaks_only_at_its_gaps() {
        let values = [Some(1.0), None, Some(2.0), None, Some(3.0)];
        // Of the two missing values, only the one at index 3 is a gap.
        let spacing =
            Spacing::Irregular { positions: &[0, 2, 5, 7, 10], gaps: vec![&[3]], has_sums: false };

        let paths = paths_of(&values, &spacing);

        assert_eq!(paths.line, "M0 1L5 2");
        assert_eq!(paths.dots, "M0 1h0M5 2h0M10 3h0");
    }

    #[test]
    fn a_line_of_sums_does_not_cross_a_period_without_rows() {
        let values = [1.0, 2.0, 3.0, 4.0].map(Some);
        let spacing =
            Spacing::Irregular { positions: &[0, 1, 5, 10], gaps: Vec::new(), has_sums: true };

        let paths = paths_of(&values, &spacing);

        assert_eq!(paths.line, "M0 1L1 2", "only the first two positions are adjacent");
        assert_eq!(paths.dots, "M0 1h0M1 2h0M5 3h0M10 4h0");
    }

    #[test]
    fn labels_do_not_overlap_at_any_width() {
        for days in 2..60 {
            let chart = chart_of_days(days, Vec::new());
            for width in LABEL_WIDTHS {
                let right_to_left = chart.fitting_marks(width, |day| Spacing::Even(days).at(day));

                let (_, last_label) = right_to_left[0];
                assert_eq!(last_label, format!("{days} nov"));
                for [right, left] in right_to_left.array_windows() {
                    let (_, end_of_left) = label_edges(*left, width);
                    let (start_of_right, _) = label_edges(*right, width);
                    assert!(end_of_left < start_of_right, "{right_to_left:?}");
                }
            }
        }
    }

    #[test]
    fn a_bar_shows_a_part_and_never_more_than_the_whole() {
        let drawn = |part, whole| bar(part, whole).into_string();
        assert!(drawn(1, 2).contains("class=\"part\" width=\"100\""));
        assert!(drawn(1, 100_000).contains("class=\"part\" width=\"1\""));
        assert!(drawn(0, 0).contains("class=\"part\" width=\"0\""));
        assert!(drawn(9, 3).contains("class=\"part\" width=\"200\""));
    }
}
