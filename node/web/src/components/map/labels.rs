//! Places texts on a map so that they cover neither each other nor a marker.
//!
//! A text that finds no room is left out. Widths are estimated for the widest common system fonts.

use maud::{Html, html};

use super::view::{Area, Point, percentages};
use crate::components::text::shorten_trimmed;

/// The height of a line of text, in pixels. The style sheet sets the font to 12.
const LINE_HEIGHT: f64 = 14.0;

/// The most characters of a label. The marker's link has the whole name.
const CHARS_MAX: usize = 24;

/// The radius of a town's dot.
const TOWN_RADIUS: f64 = 2.5;

/// The kind of thing that a text names.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Style {
    Row,
    Town,
    Region,
}

#[derive(Debug)]
struct Label {
    text: String,
    style: Style,
    /// The point that it names.
    at: Point,
    /// The side of that point that it is on: -1, 0 or 1 on each axis.
    side: (f64, f64),
    gap: f64,
    has_dot: bool,
}

/// The texts of a map, and the room that is taken.
#[derive(Debug)]
pub(super) struct Labels {
    size: (f64, f64),
    pub(super) taken: Vec<Area>,
    markers: Vec<Area>,
    placed: Vec<Label>,
}

/// Estimates the width of a label from its letters.
fn estimated_width(text: &str, style: Style) -> f64 {
    let of_letter = |letter: char| match letter {
        'i' | 'j' | 'l' | 'I' | ' ' | '.' | ',' | '\'' => 3.8,
        'f' | 'r' | 't' | '-' => 5.0,
        'm' | 'w' | 'M' | 'W' | '…' | '\u{2e80}'.. => 11.8,
        _ if letter.is_uppercase() => 8.8,
        _ => 7.4,
    };
    let scale = if style == Style::Row { 1.1 } else { 1.0 };
    text.chars().map(of_letter).sum::<f64>() * scale
}

impl Labels {
    pub(super) const fn new(size: (f64, f64)) -> Self {
        Self { size, taken: Vec::new(), markers: Vec::new(), placed: Vec::new() }
    }

    /// Reserves the room of a marker.
    pub(super) fn add_marker(&mut self, area: Area) {
        self.taken.push(area);
        self.markers.push(area);
    }

    pub(super) fn meets_marker(&self, area: Area) -> bool {
        self.markers.iter().any(|marker| marker.intersects(area))
    }

    pub(super) fn count(&self, style: Style) -> usize {
        self.placed.iter().filter(|label| label.style == style).count()
    }

    /// Returns whether a place of this name is labelled.
    pub(super) fn has(&self, name: &str) -> bool {
        self.placed.iter().any(|label| label.style != Style::Row && label.text == name)
    }

    fn is_free(&self, area: Area) -> bool {
        let map = Area { least: (0.0, 0.0), greatest: self.size }.widened(-2.0);
        map.contains(area.least)
            && map.contains(area.greatest)
            && !self.taken.iter().any(|taken| taken.intersects(area))
    }

    /// Places a text at the first side of a point that has room.
    pub(super) fn add(&mut self, text: &str, point: Point, style: Style) {
        const AROUND: [(f64, f64); 4] = [(1.0, 0.0), (-1.0, 0.0), (0.0, -1.0), (0.0, 1.0)];
        let text = shorten_trimmed(text, CHARS_MAX);
        let dot = Area::at(point).widened(TOWN_RADIUS);
        let has_dot = style == Style::Town && self.is_free(dot);
        // A side is a direction from the point: -1, 0 or 1 on each axis.
        let (sides, gap): (&[(f64, f64)], f64) = match style {
            Style::Row => (&AROUND, 9.0),
            Style::Town if has_dot => (&AROUND, 5.0),
            // A name without a dot must stand beside the marker that hides the town.
            Style::Town if self.meets_marker(dot) => (&AROUND, 15.0),
            Style::Town => return,
            Style::Region => (&[(0.0, 0.0), (0.0, -1.0), (0.0, 1.0)], 10.0),
        };

        let half_width = estimated_width(&text, style) / 2.0;
        let half_height = LINE_HEIGHT / 2.0;
        let area_on_side = |&(across, down): &(f64, f64)| {
            let x = point.0 + across * (gap + half_width);
            let y = point.1 + down * (gap + half_height);
            Area {
                least: (x - half_width, y - half_height),
                greatest: (x + half_width, y + half_height),
            }
        };

        if let Some(side) = sides.iter().find(|side| self.is_free(area_on_side(side))) {
            // Place names keep some distance, so that they spread over the map.
            let margin = if style == Style::Row { 0.5 } else { 3.0 };
            self.taken.push(area_on_side(side).widened(margin));
            if has_dot {
                self.taken.push(dot);
            }
            self.placed.push(Label { text, style, at: point, side: *side, gap, has_dot });
        }
    }

    pub(super) fn markup(&self) -> Html {
        html! {
            g.labels aria-hidden="true" {
                @for Label { text, style, at, side: (across, down), gap, has_dot } in &self.placed {
                    @let (x, y) = percentages(*at, self.size);
                    @let dx = across * gap;
                    @let dy = down * (gap + LINE_HEIGHT / 2.0) + 4.0;
                    @if *has_dot { circle cx=(x) cy=(y) r=(TOWN_RADIUS) {} }
                    text.name[*style == Style::Row].region[*style == Style::Region]
                        .after[*across > 0.0].before[*across < 0.0]
                        x=(x) y=(y) dx=(dx) dy=(dy) { (text) }
                }
            }
        }
    }
}
