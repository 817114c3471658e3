//! The background of a map: land, borders and place names, or the agency's tiles.
//!
//! `scripts/geodata.py` generates the files. Invariant: a coast whose error is visible has a note,
//! and closer in it is left out.

use std::sync::LazyLock;

use dela_catalogue::municipalities::{self, decode_line};
use dela_core::site::Tiles;
use maud::{Html, html};

use super::labels::{Labels, Style};
use super::path::{Line, Path, UNITS};
use super::view::{Area, Point, TILE_PIXELS, View, project, round_to_i32};

/// The most pixels of error at which the coast needs no note, and at which it is drawn at all.
const EXACT_PIXELS_MAX: f64 = 7.0;
const DRAWN_PIXELS_MAX: f64 = 30.0;

/// The zoom levels from which the borders of counties and of municipalities are drawn, and the
/// latter are named.
const COUNTY_ZOOM_MIN: f64 = 3.0;
const MUNICIPALITY_ZOOM_MIN: f64 = 5.8;
const MUNICIPALITY_NAME_ZOOM_MIN: f64 = 7.0;

/// The most towns in a view that are tried for a free spot. The rest are too small to help.
const TOWNS_TRIED_MAX: usize = 40;

/// The bounds of Sweden.
pub(super) static SWEDEN: LazyLock<Area> =
    LazyLock::new(|| Area::at(project((10.9, 55.2))).union(Area::at(project((24.2, 69.1)))));

static SHAPES: LazyLock<Vec<(&str, Line)>> = LazyLock::new(|| {
    let shape = |line: &'static str| {
        let (layer, encoded) = line.split_once('\t')?;
        Some((layer, Line::new(decode_line(encoded).into_iter().map(project).collect())?))
    };
    include_str!("shapes.tsv").lines().filter_map(shape).collect()
});

/// The towns, the most prominent first.
static TOWNS: LazyLock<Vec<(&str, Point)>> = LazyLock::new(|| {
    let town = |line: &'static str| {
        let mut fields = line.split('\t');
        Some((
            fields.next()?,
            project((fields.next()?.parse().ok()?, fields.next()?.parse().ok()?)),
        ))
    };
    include_str!("towns.tsv").lines().filter_map(town).collect()
});

/// How well the coasts and borders serve a view.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Accuracy {
    Exact,
    Approximate,
    Hidden,
}

/// Returns how many kilometres the coasts and borders of a view are often off. Nine tenths of
/// Sweden's mainland coast are within about this distance.
pub(super) fn error_kilometres(view: &View) -> u8 {
    let (longitude, latitude) = view.position();
    let is_in_northern_europe =
        (-11.0..32.0).contains(&longitude) && (49.0..72.0).contains(&latitude);
    let is_in_europe = (-25.0..45.0).contains(&longitude) && (34.0..72.0).contains(&latitude);
    if is_in_northern_europe {
        3
    } else if is_in_europe {
        6
    } else {
        35
    }
}

fn error_pixels(view: &View) -> f64 {
    f64::from(error_kilometres(view)) / view.pixel_kilometres()
}

pub(super) fn accuracy(view: &View) -> Accuracy {
    match error_pixels(view) {
        pixels if pixels <= EXACT_PIXELS_MAX => Accuracy::Exact,
        pixels if pixels <= DRAWN_PIXELS_MAX => Accuracy::Approximate,
        _ => Accuracy::Hidden,
    }
}

/// Wraps paths in an element that scales them to the size of the map.
pub(super) fn scaled(view: &View, paths: &Html) -> Html {
    let (width, height) = view.size;
    html! {
        svg viewBox=(format!("0 0 {} {}", width * UNITS, height * UNITS)) aria-hidden="true" { (paths) }
    }
}

/// Draws the tiles, or else the land and the borders.
pub(super) fn background(view: &View, tiles: Option<&Tiles>) -> Html {
    scaled(view, &tiles.map_or_else(|| land(view), |tiles| tile_images(view, tiles)))
}

fn land(view: &View) -> Html {
    let accuracy = accuracy(view);
    if accuracy == Accuracy::Hidden {
        return html! {};
    }
    // A narrow map gets fewer vertices, and so adds less to the page's size.
    let detail = usize::try_from(round_to_i32(view.size.0 / 35.0)).unwrap_or(1).min(12);
    let layer_path = |name: &str, vertices_per_detail: usize| {
        let lines = SHAPES.iter().filter(|(layer, _)| *layer == name).map(|(_, line)| line);
        Path::new(view, lines, detail * vertices_per_detail).data
    };
    html! {
            rect.sea width="100%" height="100%" {}
        g.coast {
            path.land d=(layer_path("land", 150)) {}
            path.land.home d=(layer_path("sweden", 90)) {}
        }
        g.borders.rough[accuracy == Accuracy::Approximate] {
            @if view.zoom >= MUNICIPALITY_ZOOM_MIN { path d=(layer_path("municipality", 120)) {} }
            @if view.zoom >= COUNTY_ZOOM_MIN { path.county d=(layer_path("county", 40)) {} }
        }
    }
}

fn tile_images(view: &View, tiles: &Tiles) -> Html {
    // Closer tiles stay sharp when a wide screen enlarges the map.
    let level = round_to_i32(view.zoom + 0.3).min(tiles.zoom_max().into());
    let tiles_per_side = f64::from(level).exp2();
    let tile_range = |from: f64, to: f64| {
        let index = |coordinate: f64| {
            round_to_i32((coordinate * tiles_per_side).floor().clamp(0.0, tiles_per_side - 1.0))
        };
        index(from)..=index(to)
    };

    let Area { least, greatest } = view.area();
    // The tiles overlap a little, or rounding would leave seams.
    let tile_size = round_to_i32(TILE_PIXELS * (view.zoom - f64::from(level)).exp2() * UNITS) + 1;
    html! {
        @for y in tile_range(least.1, greatest.1) {
            @for x in tile_range(least.0, greatest.0) {
                @let (left, top) = view.pixel((f64::from(x) / tiles_per_side, f64::from(y) / tiles_per_side));
                image href=(tiles.url(level, x, y)) x=(round_to_i32(left * UNITS)) y=(round_to_i32(top * UNITS))
                    width=(tile_size) height=(tile_size) {}
            }
        }
    }
}

/// Adds the names of the most prominent towns that have room, until there are `count`.
pub(super) fn add_towns(view: &View, labels: &mut Labels, count: usize) {
    let area = view.area();
    for (name, point) in TOWNS.iter().filter(|(_, at)| area.contains(*at)).take(TOWNS_TRIED_MAX) {
        if labels.count(Style::Town) < count && !labels.has(name) {
            labels.add(name, view.pixel(*point), Style::Town);
        }
    }
}

/// Adds up to `towns_max` towns, and then the municipalities that have room.
pub(super) fn add_names(view: &View, labels: &mut Labels, towns_max: usize) {
    add_towns(view, labels, towns_max);
    if view.zoom < MUNICIPALITY_NAME_ZOOM_MIN || accuracy(view) == Accuracy::Hidden {
        return;
    }

    let area = view.area();
    for municipality in municipalities::all() {
        let centre = project(municipality.centre);
        if area.contains(centre) && !labels.has(municipality.name) {
            labels.add(&municipality.name.to_uppercase(), view.pixel(centre), Style::Region);
        }
    }
}

/// Finds the town nearest to the centre of a view, with its distance in kilometres.
pub(super) fn nearest_town(view: &View) -> Option<(&'static str, f64)> {
    let (x, y) = view.centre;
    let kilometres = view.scale * view.pixel_kilometres();
    let distances = TOWNS.iter().map(|(name, at)| (*name, (at.0 - x).hypot(at.1 - y) * kilometres));
    distances.min_by(|one, other| one.1.total_cmp(&other.1))
}
