//! Draws a figure as a self-contained SVG image, with its caption and source.
//!
//! Invariant: the image has no scripts or external references, and all text is
//! escaped.

use crate::components::layout::Frame;
use crate::components::map::{self, MapData};
use crate::components::ranking::Ranking;
use maud::{Html, html};

use super::caption::Caption;
use super::{Figure, line_chart, spacing};
use crate::components::chart::{CHAR_EMS, anchor};
use crate::components::text::shorten_trimmed;
use crate::i18n::picture as msg;

/// The width of the image and of its margins, in pixels.
const WIDTH: f64 = 960.0;
const MARGIN: f64 = 32.0;

/// The size of labels and small print.
const SMALL: f64 = 13.0;

const LINES_HEIGHT: f64 = 340.0;

/// The width of the names of bars.
const NAMES_WIDTH: f64 = 320.0;

const INK: &str = "#1b1b1b";
const QUIET: &str = "#555555";

/// The colour and dash pattern of each line, as on the page.
const STROKES: [(&str, &str); 6] = [
    ("#0b5563", "none"),
    ("#a2510a", "8 5"),
    ("#6b3fa0", "1 5"),
    ("#b0245e", "12 5 1 5"),
    ("#3d7a1c", "20 4"),
    (QUIET, "4 4"),
];

/// An image that is drawn from top to bottom.
struct Canvas {
    parts: Vec<Html>,
    bottom: f64,
}

/// Draws a figure below a `heading`, and above `notes` and the lines of `source`.
pub(crate) fn draw(
    frame: &Frame,
    figure: &Figure,
    heading: &str,
    notes: &[String],
    source: &[String],
) -> Html {
    let (title, details) = figure.texts(frame);

    let mut canvas = Canvas { parts: Vec::new(), bottom: MARGIN / 2.0 };
    canvas.draw_paragraph(heading, 24.0, INK);
    canvas.draw_paragraph(&title, 18.0, INK);
    canvas.draw_paragraph(&details, 14.0, QUIET);
    canvas.bottom += 16.0;

    match figure {
        Figure::Lines(caption) => canvas.draw_lines(caption),
        Figure::Bars(ranking) => {
            canvas.draw_bars(&ranking.largest(frame.language).rounded(frame.language));
        }
        Figure::Map(data) => canvas.draw_map(frame, data),
        Figure::Cross(_) => {}
    }

    canvas.bottom += 8.0;
    for note in notes {
        canvas.draw_paragraph(note, 14.0, "#8a3b00");
    }
    canvas.bottom += 8.0;
    for line in source {
        canvas.draw_paragraph(line, SMALL, QUIET);
    }

    let height = (canvas.bottom + MARGIN).ceil();
    html! {
        svg xmlns="http://www.w3.org/2000/svg" width=(WIDTH) height=(height)
            viewBox=(format!("0 0 {WIDTH} {height}")) role="img" lang=(frame.language.tag())
            font-family="sans-serif" font-size=(SMALL) fill=(INK) {
            title { (title) }
            desc { (details) }
            rect width=(WIDTH) height=(height) fill="#ffffff" {}
            @for part in &canvas.parts { (part) }
        }
    }
}

impl Canvas {
    fn draw_paragraph(&mut self, text: &str, size: f64, colour: &str) {
        for line in wrap(text, (WIDTH - 2.0 * MARGIN) / size) {
            self.bottom += size * 1.45;
            let y = format_pixels(self.bottom);
            self.parts
                .push(html! { text x=(MARGIN) y=(y) font-size=(size) fill=(colour) { (line) } });
        }
    }

    fn draw_legend(&mut self, names: &[String]) {
        for (name, (colour, dashes)) in names.iter().zip(STROKES) {
            self.parts.push(html! {
                path d=(format!("M{MARGIN} {}h36", format_pixels(self.bottom))) stroke=(colour)
                    stroke-width="2.5" stroke-linecap="round" stroke-dasharray=(dashes) {}
                text x=(MARGIN + 46.0) y=(format_pixels(self.bottom + 4.0)) { (shorten_trimmed(name, 100)) }
            });
            self.bottom += 19.0;
        }
        self.bottom += 8.0;
    }

    fn draw_lines(&mut self, caption: &Caption) {
        let names: Vec<String> =
            caption.chart.series.iter().map(|series| caption.series_name(series)).collect();
        if caption.chart.by.is_some() {
            self.draw_legend(&names);
        }

        let chart = line_chart(caption, "", "", &names);
        let spacing = spacing(caption);
        let ticks = chart.near_ticks();
        let grid_lines: Vec<(f64, String)> = ticks
            .grid_values()
            .map(|value| (value, ticks.label(caption.language, value)))
            .collect();

        let widest_label_ems =
            grid_lines.iter().map(|(_, label)| width_in_ems(label)).fold(0.0, f64::max);
        let left = MARGIN + widest_label_ems * SMALL + 8.0;
        let top = self.bottom;
        let width = WIDTH - MARGIN - left;
        let y_of_value = |value: f64| top + LINES_HEIGHT * ticks.depth(value);
        let paths =
            chart.paths(&spacing, |fraction, value| (left + width * fraction, y_of_value(value)));
        let marks = chart.fitting_marks(width / SMALL, |place| spacing.at(place));

        self.parts.push(html! {
            @for (value, label) in &grid_lines {
                path d=(format!("M{} {}h{}", format_pixels(left), format_pixels(y_of_value(*value)), format_pixels(width))) stroke="#d4d4d4" {}
                text x=(format_pixels(left - 8.0)) y=(format_pixels(y_of_value(*value) + 4.0)) text-anchor="end" { (label) }
            }
            @for (paths, (colour, dashes)) in paths.iter().zip(STROKES) {
                g fill="none" stroke=(colour) stroke-linecap="round" stroke-linejoin="round" {
                    path d=(paths.line) stroke-width="2.5" stroke-dasharray=(dashes) {}
                    @if !paths.dots.is_empty() { path d=(paths.dots) stroke-width="7" {} }
                }
            }
            @for (fraction, label) in marks {
                @let x = format_pixels(left + width * fraction);
                path d=(format!("M{x} {}v5", format_pixels(top + LINES_HEIGHT))) stroke=(QUIET) {}
                text x=(x) y=(format_pixels(top + LINES_HEIGHT + 20.0)) text-anchor=(anchor(fraction)) { (label) }
            }
        });
        self.bottom += LINES_HEIGHT + 24.0;
        if chart.is_flat() {
            self.draw_paragraph(msg::NOT_FROM_ZERO.text(caption.language), 14.0, INK);
        }
    }

    fn draw_map(&mut self, frame: &Frame, data: &MapData) {
        const SIZE: (f64, f64) = (525.0, 600.0);
        self.parts.push(map::picture(frame, data, (MARGIN, self.bottom.round()), SIZE));
        let x = 2.0 * MARGIN + SIZE.0;
        let mut y = self.bottom.round();
        for (colour, text) in data.legend(frame) {
            self.parts.push(html! {
                rect x=(x) y=(y) width="28" height="18" fill=(colour) stroke=(QUIET) stroke-width="0.5" {}
                text x=(x + 38.0) y=(y + 14.0) { (text) }
            });
            y += 26.0;
        }
        self.bottom += SIZE.1;
        self.draw_paragraph(&data.omissions(frame).join(" "), 14.0, INK);
        self.draw_paragraph(frame.text(crate::i18n::map::CREDIT), SMALL, QUIET);
    }

    fn draw_bars(&mut self, ranking: &Ranking) {
        let widest_value_ems =
            ranking.bars.iter().map(|bar| width_in_ems(&bar.text)).fold(0.0, f64::max);
        let left = MARGIN + NAMES_WIDTH + 12.0;
        let width = WIDTH - MARGIN - left - widest_value_ems * SMALL - 8.0;
        for (bar, from, to) in ranking.ends() {
            let start = left + width * from.min(to);
            let end = left + width * from.max(to);
            self.parts.push(html! {
                rect x=(format_pixels(start)) y=(format_pixels(self.bottom)) width=(format_pixels(end - start)) height="16" fill=(STROKES[0].0) {}
                text x=(format_pixels(end + 8.0)) y=(format_pixels(self.bottom + SMALL)) { (bar.text) }
            });
            let texts = [&bar.label, &bar.note];
            for line in texts.into_iter().flat_map(|text| wrap(text, NAMES_WIDTH / SMALL)) {
                self.parts.push(html! {
                    text x=(MARGIN + NAMES_WIDTH) y=(format_pixels(self.bottom + SMALL)) text-anchor="end" { (line) }
                });
                self.bottom += 16.0;
            }
            self.bottom += 8.0;
        }
    }
}

fn format_pixels(length: f64) -> String {
    format!("{length:.1}")
}

/// Estimates the width of a text in a wide font.
fn width_in_ems(text: &str) -> f64 {
    let width = |character: char| match character {
        '\u{2e80}'.. => 1.0,
        _ if character.is_uppercase() => 0.75,
        _ => CHAR_EMS,
    };
    text.chars().map(width).sum()
}

/// Breaks a text into lines, between words where possible. SVG does not wrap text.
fn wrap(text: &str, line_ems: f64) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    let mut ems_left = 0.0;
    for word in text.split_ascii_whitespace() {
        ems_left -= CHAR_EMS;
        match lines.last_mut() {
            Some(line) if width_in_ems(word) <= ems_left => line.push(' '),
            // Without room, the word's first character starts a new line.
            _ => ems_left = 0.0,
        }
        for character in word.chars() {
            let width = width_in_ems(character.encode_utf8(&mut [0; 4]));
            // The tolerance keeps rounding from splitting a word that fits.
            if width > ems_left + 1e-6 {
                lines.push(String::new());
                ems_left = line_ems;
            }
            ems_left -= width;
            if let Some(line) = lines.last_mut() {
                line.push(character);
            }
        }
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_wrapped_between_words_and_long_words_are_split() {
        let ten = 10.0 * CHAR_EMS + 0.01;
        assert_eq!(wrap("one two three\nfour", ten), ["one two", "three four"]);
        assert_eq!(wrap("a 0123456789ab c", ten), ["a", "0123456789", "ab c"]);
        assert!(wrap(" ", ten).is_empty());
    }
}
