//! Draws a map of the points, lines and boundaries in a table.
//!
//! Invariants:
//! - Every place is drawn, although places may overlap.
//! - The base map is drawn only if it is no coarser than the data on top of it.
//! - The SVG stays small, however many places there are.

use core::fmt::Write as _;
use std::collections::{BTreeMap, BTreeSet};

use dela_catalogue::geometry::Bounds;
use dela_tables::{Places, Position};
use maud::{Markup, html};

use super::{Ground, located};
use crate::ui::components::chart::amount;
use crate::ui::components::layout::Frame;
use crate::ui::i18n::language::Localised as _;
use crate::ui::i18n::picture as say;
use crate::ui::public::table::cut;

/// The width of a map in its units; its height follows from what is on it.
const WIDTH: f64 = 1_000.0;

/// How wide for its height a map is, at least and at most.
const SHAPES: (f64, f64) = (0.75, 1.8);

/// From how many degrees of latitude the ground is drawn: its coasts are simplified to four
/// kilometres.
const GROUND_DEGREES_MIN: f64 = 2.5;

/// The least height of a map in degrees: half a kilometre around one place.
const DEGREES_MIN: f64 = 0.005;

/// Kilometres in a degree of latitude.
const KILOMETRES: f64 = 111.2;

/// The most dots: 20 kB. Places nearer to each other share one.
const DOTS_MAX: usize = 1_500;

/// The most dots and shapes with a name of their own.
const NAMED_MAX: usize = 300;

/// The most corners of lines and borders: 40 kB.
const CORNERS_MAX: usize = 6_000;

/// The most places that are listed.
const LISTED_MAX: usize = 100;

/// In how many rows and shapes their names are looked for.
const LOOKED_MAX: usize = 100_000;

/// What a map shows of the earth.
struct View {
    west: f64,
    north: f64,
    /// Degrees of longitude are shorter by this.
    squeeze: f64,
    /// Units for a degree of latitude.
    scale: f64,
    height: f64,
}

impl View {
    fn around(places: &Places<'_>, squeeze: f64) -> Self {
        let ((west, south), (east, north)) = (places.least, places.greatest);
        let (wide, high) = ((east - west) * squeeze, north - south);
        let room = wide.max(high).max(DEGREES_MIN) * 0.06;
        let (wide, high) = (wide + 2.0 * room, high + 2.0 * room);
        let high = high.max(wide / SHAPES.1).max(DEGREES_MIN);
        let wide = wide.max(high * SHAPES.0);
        Self {
            west: f64::midpoint(west, east) - wide / squeeze / 2.0,
            north: f64::midpoint(south, north) + high / 2.0,
            squeeze,
            scale: WIDTH / wide,
            height: WIDTH * high / wide,
        }
    }

    fn at(&self, (longitude, latitude): Position) -> (f64, f64) {
        ((longitude - self.west) * self.squeeze * self.scale, (self.north - latitude) * self.scale)
    }

    /// Returns how the paths of a ground are moved to lie below the places.
    fn moved(&self, ground: &Ground) -> String {
        let (x, y) = self.at((ground.bounds.west, ground.bounds.north));
        format!("translate({x:.1} {y:.1}) scale({:.3})", self.scale / ground.scale)
    }
}

/// Shows the places of a table, of which so many `rows` are asked for.
pub(crate) fn places(frame: &Frame, places: &Places<'_>, rows: usize) -> Markup {
    let ((west, south), (east, north)) = (places.least, places.greatest);
    let bounds = Bounds { west, south, east, north };
    let ground = Ground::below(&bounds);
    let is_large = north - south >= GROUND_DEGREES_MIN || (east - west) / 2.0 >= GROUND_DEGREES_MIN;
    let squeeze = f64::midpoint(south, north).to_radians().cos().max(0.05);
    let below = ground.filter(|_| is_large);
    let view = View::around(places, below.map_or(squeeze, |ground| ground.squeeze));
    let count = |count: usize| frame.language.number(u64::try_from(count).unwrap_or(u64::MAX));
    let different = places.different();
    let word = if different == 1 { say::PLACE } else { say::PLACES };
    let title = format!("{} {}", count(different), frame.text(word));
    let dots = Dots::of(places, &view);
    let is_named = dots.0.len() + places.outlines.len() <= NAMED_MAX;
    let name = |row: u32| {
        let title = places.title.map(|title| title.value(row as usize)).unwrap_or_default();
        cut(title)
    };
    html! {
        figure.chart {
            figcaption { (title) }
            div.places {
                div {
                    svg.map role="img" aria-label=(title) width=(WIDTH) height=(format!("{:.0}", view.height))
                        viewBox=(format!("0 0 {WIDTH} {:.0}", view.height)) {
                        @if let Some(ground) = below {
                            @let (sweden, others) = ground.paths();
                            g transform=(view.moved(ground)) {
                                path.land d=(others) {}
                                path.land.home d=(sweden) {}
                            }
                        }
                        @for (row, path) in outlines(places, &view) {
                            path.outline d=(path) { @if is_named { title { (name(row)) } } }
                        }
                        @if is_named {
                            @for ((x, y), (row, others)) in &dots.0 {
                                path.dot d=(format!("M{x} {y}h0")) {
                                    title { (name(*row)) @if *others > 0 { " +" (others) } }
                                }
                            }
                        } @else {
                            path.dot.small d=(dots.path()) {}
                        }
                    }
                    (scale(frame, &view))
                }
                @if let Some(ground) = ground.filter(|_| !is_large) {
                    (located(ground, &bounds, frame.text(say::WHERE)))
                }
            }
        }
        @if places.rows < rows {
            @let label = if rows - places.rows == 1 { say::ONE_WITHOUT_PLACE } else { say::WITHOUT_PLACE };
            p.quiet.rests { (count(rows - places.rows)) " " (frame.text(label)) "." }
        }
        @if places.title.is_some() && different <= LISTED_MAX {
            details {
                summary { (frame.text(say::LIST)) }
                ul.names { @for name in names(places) { li { (name) } } }
            }
        }
    }
}

/// Returns the names of the places, each once.
fn names(places: &Places<'_>) -> BTreeSet<String> {
    let points = places.points.iter().map(|(row, _)| *row);
    let rows = points.chain(places.outlines.iter().map(|(row, _)| *row));
    let name = |row: u32| places.title.map(|title| cut(title.value(row as usize)));
    rows.filter_map(name).take(LOOKED_MAX).collect()
}

/// Dots at whole units, each with its first row and how many more it stands for.
struct Dots(BTreeMap<(u32, u32), (u32, usize)>);

impl Dots {
    fn of(places: &Places<'_>, view: &View) -> Self {
        let mut apart = 1.0;
        loop {
            let mut dots = BTreeMap::new();
            for (row, position) in &places.points {
                let (x, y) = view.at(*position);
                #[expect(
                    clippy::cast_possible_truncation,
                    clippy::cast_sign_loss,
                    reason = "places on the map are below some thousand"
                )]
                let whole = |place: f64| ((place / apart).round() * apart) as u32;
                dots.entry((whole(x), whole(y)))
                    .and_modify(|(_, others)| *others += 1)
                    .or_insert((*row, 0));
            }
            if dots.len() <= DOTS_MAX {
                return Self(dots);
            }
            apart *= 2.0;
        }
    }

    fn path(&self) -> String {
        let mut path = String::new();
        for (x, y) in self.0.keys() {
            write!(path, "M{x} {y}h0").ok();
        }
        path
    }
}

/// Draws lines and borders, with fewer corners where there are too many, and none that are too
/// small to be seen.
fn outlines(places: &Places<'_>, view: &View) -> Vec<(u32, String)> {
    let mut apart = 1.0;
    loop {
        let (mut corners, mut paths) = (0, Vec::<(u32, String)>::new());
        for (row, outline) in &places.outlines {
            let mut line: Vec<(f64, f64)> = Vec::new();
            for position in outline {
                let (x, y) = view.at(*position);
                let is_near = |(a, b): &(f64, f64)| (a - x).abs().max((b - y).abs()) < apart;
                if !line.last().is_some_and(is_near) {
                    line.push((x.round(), y.round()));
                }
            }
            if line.len() < 2 {
                continue;
            }
            corners += line.len();
            if paths.last().is_none_or(|(last, _)| last != row) {
                paths.push((*row, String::new()));
            }
            let Some((_, path)) = paths.last_mut() else { continue };
            let mut last = (0.0, 0.0);
            for (index, (x, y)) in line.into_iter().enumerate() {
                let command = match index {
                    0 => "M",
                    1 => "l",
                    _ => " ",
                };
                let (from_x, from_y) = if index == 0 { (0.0, 0.0) } else { last };
                write!(path, "{command}{} {}", x - from_x, y - from_y).ok();
                last = (x, y);
            }
            path.push_str(if outline.first() == outline.last() { "z" } else { "" });
        }
        if corners <= CORNERS_MAX || apart > WIDTH {
            return paths;
        }
        apart *= 1.5;
    }
}

/// Shows how long a round number of kilometres or metres is.
fn scale(frame: &Frame, view: &View) -> Markup {
    let wide = WIDTH / view.scale * KILOMETRES;
    let power = 10.0_f64.powf((wide / 4.0).log10().floor());
    let long =
        [5.0, 2.0, 1.0].map(|step| step * power).into_iter().find(|long| *long <= wide / 4.0);
    let long = long.unwrap_or(power);
    let text = if long < 1.0 {
        format!("{} m", amount(frame.language, long * 1_000.0, 0))
    } else {
        format!("{} km", amount(frame.language, long, 0))
    };
    let end = 100.0 * long / wide;
    html! {
        svg.scale aria-hidden="true" {
            line x2=(format!("{end:.1}%")) y1="50%" y2="50%" {}
            text x=(format!("{:.1}%", end + 1.5)) y="50%" dy="0.35em" { (text) }
        }
    }
}
