//! Named values, which are drawn as bars or as a map of municipalities.

use dela_tables::bars_shown;
use maud::{Markup, html};

use super::chart::stretch;
use crate::i18n::language::Language;
use crate::i18n::{general, picture};

/// A longer number beside a bar needs more than the usual room, in characters.
const SHORT_NUMBER_CHARS_MAX: usize = 10;

#[derive(Debug, Clone)]
pub(crate) struct Bar {
    pub(crate) label: String,
    pub(crate) value: Option<f64>,
    /// The value as it is shown.
    pub(crate) text: String,
    /// The facts that the value must be read with.
    pub(crate) note: String,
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
    /// Keeps as many of the largest bars as fit a picture, and says so.
    pub(crate) fn largest(&self, language: Language) -> Self {
        let (mut kept, count) = (self.clone(), self.bars.len());
        let shown = bars_shown(count);
        if count > shown {
            let size = |bar: &Bar| bar.value.unwrap_or(f64::NEG_INFINITY);
            kept.bars.sort_by(|one, other| size(other).total_cmp(&size(one)));
            kept.bars.truncate(shown);
            kept.details = format!(
                "{} {} {shown} {} {count}.",
                self.details,
                picture::LARGEST.text(language),
                general::OF.text(language)
            );
        }
        kept
    }

    /// Returns each bar with its beginning and its end, from 0 to 1. A gap has no length.
    pub(crate) fn ends(&self) -> impl Iterator<Item = (&Bar, f64, f64)> {
        let values = || self.bars.iter().filter_map(|it| it.value);
        let (least, greatest) = (values().fold(0.0, f64::min), values().fold(0.0, f64::max));
        let part = move |value: f64| (value - least) / (greatest - least).max(f64::MIN_POSITIVE);
        self.bars.iter().map(move |it| (it, part(0.0), part(it.value.unwrap_or_default())))
    }

    /// Draws a table with a bar in each row.
    pub(crate) fn show(&self) -> Markup {
        let has_long_numbers =
            self.bars.iter().any(|it| it.text.chars().count() > SHORT_NUMBER_CHARS_MAX);
        html! {
            figure.chart {
                figcaption { (self.title) p.quiet.rests { (self.details) } }
                table.values.bars.long[has_long_numbers] aria-label=(self.title) {
                    thead.hidden { tr { @for heading in &self.headings { th scope="col" { (heading) } } } }
                    tbody { @for (bar, from, to) in self.ends() { tr {
                        th scope="row" { (bar.label) @if !bar.note.is_empty() { " " small.quiet { (bar.note) } } }
                        td { (stretch(from, to)) span { (bar.text) } }
                    } } }
                }
            }
        }
    }
}
