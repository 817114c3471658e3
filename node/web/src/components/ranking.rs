//! Named values, which are drawn as bars or as a map of municipalities.

use dela_tables::bars_shown;
use maud::{Html, html};

use super::chart::for_reading;
use super::drill::Drill;
use super::map::Links;
use crate::i18n::language::Language;
use crate::i18n::{general, groups, picture};

/// Values up to this length leave more of the width to the bars.
const SHORT_VALUE_CHARS_MAX: usize = 6;

#[derive(Debug, Clone, Default)]
pub(crate) struct Bar {
    pub(crate) label: String,
    pub(crate) value: Option<f64>,
    /// The value as it is shown.
    pub(crate) text: String,
    /// The facts that the value must be read with.
    pub(crate) note: String,
    pub(crate) drill: Drill,
    /// Whether it is the municipality whose site this is.
    pub(crate) is_home: bool,
}

#[derive(Debug, Clone)]
pub(crate) struct Ranking {
    pub(crate) title: String,
    pub(crate) details: String,
    /// The headings of the labels and of the values.
    pub(crate) headings: [String; 2],
    pub(crate) bars: Vec<Bar>,
}

impl Ranking {
    /// Keeps as many of the largest bars as fit a picture, and the site's own, and says so.
    pub(crate) fn largest(&self, language: Language) -> Self {
        let mut ranking = self.clone();
        let count = self.bars.len();
        let shown_count = bars_shown(count);
        if count > shown_count {
            let size = |bar: &Bar| bar.value.unwrap_or(f64::NEG_INFINITY);
            ranking.bars.sort_by(|one, other| size(other).total_cmp(&size(one)));
            let home = ranking.bars.split_off(shown_count).into_iter().find(|bar| bar.is_home);
            let and = general::AND.text(language);
            ranking.details = format!(
                "{} {} {shown_count} {} {count}{}.",
                self.details,
                picture::LARGEST.text(language),
                general::OF.text(language),
                home.as_ref().map_or_default(|home| format!(", {and} {}", home.label))
            );
            ranking.bars.extend(home);
        }
        ranking
    }

    /// Returns each bar with its beginning and its end, from 0 to 1. A gap has no length.
    pub(crate) fn ends(&self) -> impl Iterator<Item = (&Bar, f64, f64)> {
        let values = || self.bars.iter().filter_map(|bar| bar.value);
        let least = values().fold(0.0, f64::min);
        let greatest = values().fold(0.0, f64::max);
        let fraction =
            move |value: f64| (value - least) / (greatest - least).max(f64::MIN_POSITIVE);
        self.bars
            .iter()
            .map(move |bar| (bar, fraction(0.0), fraction(bar.value.unwrap_or_default())))
    }

    /// Returns it with large amounts rounded for reading.
    pub(crate) fn rounded(&self, language: Language) -> Self {
        let values = self.bars.iter().filter_map(|bar| bar.value);
        let largest = values.fold(0.0, |largest, value| value.abs().max(largest));
        let mut rounded = self.clone();
        // A text with a unit, such as a percentage, is not a plain amount.
        for bar in &mut rounded.bars {
            let is_plain = bar.text.ends_with(|last: char| last.is_ascii_digit());
            if is_plain
                && let Some(text) =
                    bar.value.and_then(|value| for_reading(language, value, largest))
            {
                bar.text = text;
            }
        }
        rounded
    }

    /// Draws a table with a bar in each row, and lists the exact values if any is rounded. With `links`, a
    /// bar leads to its rows, and can be left out.
    pub(crate) fn show(&self, language: Language, links: Option<&Links>) -> Html {
        let rounded = self.rounded(language);
        let is_rounded =
            self.bars.iter().zip(&rounded.bars).any(|(exact, shown)| exact.text != shown.text);
        let is_short =
            rounded.bars.iter().all(|bar| bar.text.chars().count() <= SHORT_VALUE_CHARS_MAX);

        let headings =
            html! { tr { @for heading in &self.headings { th scope="col" { (heading) } } } };
        html! {
            figure.chart {
                figcaption { (self.title) p.quiet.rests { (self.details) } }
                table class=(if is_short { "bars short" } else { "bars" }) aria-label=(self.title) {
                    thead.hidden { (headings) }
                    tbody {
                        @for (row, from, to) in rounded.ends() { (row.table_row(language, links, from, to)) }
                    }
                }
            }
            @if is_rounded { details.numbers {
                summary { (picture::EXACT.text(language)) }
                table.dense {
                    thead { (headings) }
                    tbody { @for bar in &self.bars { tr { th scope="row" { (bar.label) } td.number { (bar.text) } } } }
                }
            } }
        }
    }
}

impl Bar {
    /// Draws its label and its bar, which runs between two fractions of the full width.
    fn table_row(&self, language: Language, links: Option<&Links>, from: f64, to: f64) -> Html {
        let rows_url = links.and_then(|links| links.rows(&self.drill));
        let exclude_url = links.and_then(|links| links.without(&self.drill));
        let window = links.and_then(|links| links.window);
        let exclude = groups::EXCLUDE.text(language);
        html! {
            tr class=[self.is_home.then_some("home")] {
                th scope="row" {
                    @match rows_url {
                        Some(url) => a href=(url) target=[window] rel="nofollow" { (self.label) },
                        None => (self.label),
                    }
                    @if !self.note.is_empty() { " " small.quiet { (self.note) } }
                }
                td {
                    (bar(from, to)) span { (self.text) }
                    @if let Some(url) = exclude_url {
                        @let name = format!("{exclude} {}", self.label);
                        a.without href=(url) rel="nofollow" aria-label=(name) title=(exclude) {}
                    }
                }
            }
        }
    }
}

/// Draws a bar between two fractions of the full width. It ends where the bar does, so that the
/// value follows directly.
pub(crate) fn bar(from: f64, to: f64) -> Html {
    let (from, to) = (from.min(to), from.max(to));
    let percent = |part: f64| format!("{:.1}%", 100.0 * part);
    html! {
        svg width=(percent(to)) aria-hidden="true" {
            rect x=[(from > 0.0).then(|| percent(from / to))] width="100%" height="100%" {}
        }
    }
}
