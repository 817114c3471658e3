//! The markup of a map of rows: its controls, its markers and its scale.
//!
//! Invariant: every link has a name and a target of at least 24 pixels, and crawlers are asked not
//! to follow it.

use core::fmt::Write as _;
use dela_core::site::Tiles;

use dela_catalogue::language::Words;
use maud::{Html, html};

use super::content::{MapData, Marker, Target};
use super::labels::{Labels, Style};
use super::links::Links;
use super::path::UNITS;
use super::regions::Regions;
use super::view::{Area, SIDE, SIZE, View, ZOOM_MAX, percentages, round_to_i32};
use super::{basemap, card, notes};
use crate::components::layout::Frame;
use crate::i18n::map as msg;
use crate::i18n::picture::MAP;

/// The radius of a marker's target, which a cluster fills, and of a place's dot.
const TARGET_RADIUS: f64 = 13.0;
const DOT_RADIUS: f64 = 6.0;

/// The part of its size by which the map is moved.
const PAN: f64 = 0.4;

/// The zoom level from which a small map shows where the view is, and the size of that map.
const OVERVIEW_ZOOM_MIN: f64 = 6.0;
const OVERVIEW_SIZE: (f64, f64) = (70.0, 120.0);

/// The least side of a box on a map, in pixels.
const BOX_PIXELS_MIN: f64 = 7.0;

/// Draws a map with its notes. Without `links`, it is a picture.
pub(crate) fn figure(frame: &Frame, data: &MapData, links: Option<&Links>) -> Html {
    let undrawn_notes = html! { @for note in data.undrawn(frame) { p.rests { (note) } } };
    let Some(view) = &data.view else {
        return html! { div #map { (undrawn_notes) } };
    };

    let (title, details) = data.texts(frame);
    let can_offer_streets = data.regions.is_none() && links.is_some();
    let offered_tiles = if can_offer_streets { frame.site().tiles() } else { None };
    let shows_streets = links.is_some_and(|links| links.has_streets);
    let tiles = if shows_streets { offered_tiles } else { None };
    let is_list = data.needs_streets() && offered_tiles.is_none();

    let map = html! {
        (map_view(frame, data, view, links, tiles, &title))
        div.map-notes id=[links.map(|_| "map-notes")] {
            div {
                @if !is_list { (undrawn_notes) }
                (notes::outside_notes(frame, data, links))
                @if let Some(regions) = &data.regions { (regions.list(frame)) }
                (notes::view_notes(frame, data, view, tiles))
                (notes::credit(frame))
            }
            @if view.zoom >= OVERVIEW_ZOOM_MIN { (overview(frame, view)) }
        }
    };

    html! {
        figure.chart.places id=[links.map(|_| "map")] {
            figcaption {
                (title)
                @if !details.is_empty() { p.quiet.rests { (details) } }
                @if data.regions.is_some() { (colour_legend(frame, data)) }
                @if let (Some(tiles), Some(links)) = (offered_tiles, links) {
                    (notes::streets_button(frame, data, tiles, links))
                }
            }
            @if is_list {
                div.listed {
                    (notes::place_list(frame, data, view, links))
                    (undrawn_notes)
                    details open[data.card_row().is_some()] {
                        summary { (frame.text(msg::SHOW_SKETCH)) }
                        div.places { (map) }
                    }
                }
            } @else {
                (map)
            }
        }
    }
}

/// Draws the map itself, with its card and its controls if it has links.
fn map_view(
    frame: &Frame,
    data: &MapData,
    view: &View,
    links: Option<&Links>,
    tiles: Option<&Tiles>,
    title: &str,
) -> Html {
    // From these two, the script builds the link to the rows of a municipality.
    let mut region_rows_url = None;
    let mut region_parameter = None;
    if let Some((parameter, shared_filters)) = data.regions.as_ref().and_then(Regions::drill)
        && let Some(links) = links
        && links.window.is_none()
    {
        region_rows_url = Some(links.rows_with(shared_filters));
        region_parameter = Some(parameter);
    }

    html! {
        div.map-view id=[links.map(|_| "map-view")] {
            @if let Some(links) = links {
                (card::show(frame, data, view, links))
                (controls(frame, data, view, links))
                a.skip-part href="#map-notes" { (frame.text(msg::SKIP)) }
            }
            div.map-box data-view=[links.map(|links| links.view(Some(*view)))]
                data-rows=[region_rows_url] data-column=[region_parameter] {
                svg.map role=(if links.is_some() { "group" } else { "img" })
                    aria-label=(format!("{}: {title}", frame.text(MAP))) {
                    (drawing(frame, data, view, links, tiles))
                }
            }
        }
    }
}

fn colour_legend(frame: &Frame, data: &MapData) -> Html {
    html! {
        ul.legend {
            @for (colour, text) in data.legend(frame) {
                li {
                    svg width="14" height="14" aria-hidden="true" {
                        rect width="14" height="14" fill=(colour) {}
                    }
                    (text)
                }
            }
        }
    }
}

/// Draws a map at a place in an image. It has no tiles, because an image loads nothing.
pub(crate) fn picture(
    frame: &Frame,
    data: &MapData,
    (x, y): (f64, f64),
    (width, height): (f64, f64),
) -> Html {
    html! {
        @if let Some(view) = &data.view {
            style { (include_str!("picture.css")) }
            svg.map x=(x) y=(y) width=(width) height=(height) viewBox=(format!("0 0 {} {}", view.size.0, view.size.1)) {
                rect.land width="100%" height="100%" {}
                (drawing(frame, data, view, None, None))
            }
        }
    }
}

fn controls(frame: &Frame, data: &MapData, view: &View, links: &Links) -> Html {
    let controls: [(Words, &str, Option<View>); 6] = [
        (msg::ZOOM_IN, "M4 10h12M10 4v12", (view.zoom < ZOOM_MAX).then(|| view.zoomed(1.0))),
        (msg::ZOOM_OUT, "M4 10h12", (view.zoom > 0.0).then(|| view.zoomed(-1.0))),
        (msg::PAN_WEST, "M13 4l-6 6 6 6", Some(view.panned((-PAN, 0.0)))),
        (msg::PAN_NORTH, "M4 13l6-6 6 6", Some(view.panned((0.0, -PAN)))),
        (msg::PAN_SOUTH, "M4 7l6 6 6-6", Some(view.panned((0.0, PAN)))),
        (msg::PAN_EAST, "M7 4l6 6-6 6", Some(view.panned((PAN, 0.0)))),
    ];
    let control = |name: Words, icon: &str, href: Option<String>| {
        let name = frame.text(name);
        let icon = html! { svg aria-hidden="true" { path d=(icon) {} } };
        html! {
            @if let Some(href) = href {
                a href=(href) rel="nofollow" aria-label=(name) title=(name) { (icon) }
            } @else {
                span { (icon) }
            }
        }
    };
    html! {
        div.map-controls role="group" aria-label=(frame.text(msg::CONTROLS)) {
            @for (name, icon, next_view) in controls {
                (control(name, icon, next_view.map(|next_view| links.view(Some(next_view)))))
            }
            (control(msg::RESET, "M4 10a6 6 0 1 0 2-4.5M5 2v4h4", data.is_chosen.then(|| links.view(None))))
        }
    }
}

fn drawing(
    frame: &Frame,
    data: &MapData,
    view: &View,
    links: Option<&Links>,
    tiles: Option<&Tiles>,
) -> Html {
    if let Some(regions) = &data.regions {
        let mut labels = Labels::new(view.size);
        let towns_max = 0;
        basemap::add_names(view, &mut labels, towns_max);
        return html! { (basemap::scaled(view, &regions.shapes(view))) (labels.markup()) };
    }

    let wide_view = view.with_sides();
    let shapes = shape_paths(data, view);
    let percent = |fraction: f64| format!("{:.0}%", 100.0 * fraction);
    html! {
        // Only a map with links is extended by a strip on each side, which wide screens show.
        @if links.is_none() { (basemap::background(view, tiles)) }
        svg x=(percent(-SIDE)) width=(percent(1.0 + 2.0 * SIDE)) {
            @if links.is_some() { (basemap::background(&wide_view, tiles)) }
            (basemap::scaled(&wide_view, &shapes))
        }
        (markers_and_names(frame, data, view, &data.markers, links, tiles))
        @if links.is_some() {
            @for ((side, markers), x) in view.sides().iter().zip(&data.sides).zip([-SIDE, 1.0]) {
                svg.with-sides x=(percent(x)) width=(percent(SIDE)) {
                    (markers_and_names(frame, data, side, markers, links, tiles))
                }
            }
        }
    }
}

/// Draws the polygons, the lines and the specks, in the coordinates of the view with its sides.
fn shape_paths(data: &MapData, view: &View) -> Html {
    let mut specks = String::new();
    for (x, y) in &data.specks {
        let x = x + view.size.0 * SIDE;
        write!(specks, "M{} {}h0", round_to_i32(x * UNITS), round_to_i32(y * UNITS)).ok();
    }
    let paths =
        [("polygons", &data.polygons.data), ("strokes", &data.lines.data), ("specks", &specks)];
    html! {
        @for (class, path) in paths { @if !path.is_empty() { path class=(class) d=(path) {} } }
    }
}

/// Draws the markers and the names of a view, or of one of its sides.
fn markers_and_names(
    frame: &Frame,
    data: &MapData,
    view: &View,
    markers: &[Marker],
    links: Option<&Links>,
    tiles: Option<&Tiles>,
) -> Html {
    let is_side = view.size.0 < SIZE.0;
    let mut labels = Labels::new(view.size);
    for marker in markers {
        let radius = if marker.places > 1 { TARGET_RADIUS } else { DOT_RADIUS + 1.0 };
        labels.add_marker(Area::at(marker.pixel).widened(radius));
    }

    let scale = if is_side {
        html! {}
    } else {
        scale_bar(view, &mut labels)
    };

    // Tiles have their own names. Otherwise a few towns come first, to find one's way by.
    if tiles.is_none() {
        basemap::add_towns(view, &mut labels, 3);
    }
    for marker in markers.iter().filter(|marker| marker.places == 1) {
        if let Target::Rows { name, .. } = &marker.target
            && !name.is_empty()
        {
            labels.add(name, marker.pixel, Style::Row);
        }
    }
    if tiles.is_none() {
        let towns_max = if is_side { 5 } else { 12 };
        basemap::add_names(view, &mut labels, towns_max);
    }

    html! {
        (labels.markup())
        (scale)
        g.markers { @for marker in markers { (draw_marker(frame, data, view, marker, links)) } }
    }
}

fn draw_marker(
    frame: &Frame,
    data: &MapData,
    view: &View,
    marker: &Marker,
    links: Option<&Links>,
) -> Html {
    let (x, y) = percentages(marker.pixel, view.size);
    let name = notes::marker_name(frame, marker);
    let shape = html! {
        title { (name) }
        @if marker.places > 1 {
            circle.cluster cx=(x) cy=(y) r=(TARGET_RADIUS) {}
            text x=(x) y=(y) dy="4" { (abbreviate_count(marker.places)) }
        } @else {
            circle cx=(x) cy=(y) r=(TARGET_RADIUS) {}
            circle.dot cx=(x) cy=(y) r=(DOT_RADIUS) {}
        }
    };

    html! {
        @if let Some(links) = links {
            @let link = match marker.target {
                Target::Rows { first, .. } => links.card(data.chosen_view(), Some(first)),
                Target::Closer(_) => links.target(&marker.target),
            };
            a class=[data.is_tapped(marker).then_some("tapped")] href=(link) rel="nofollow" aria-label=(name) { (shape) }
        } @else {
            g { (shape) }
        }
    }
}

/// Returns a count in at most four characters.
fn abbreviate_count(count: usize) -> String {
    if count < 1_000 { count.to_string() } else { format!("{}k", ((count + 500) / 1_000).min(999)) }
}

/// Draws a bar of a round length in a free corner.
fn scale_bar(view: &View, labels: &mut Labels) -> Html {
    // A map of a continent has no single scale.
    if view.zoom < 2.5 {
        return html! {};
    }

    let kilometres = round_length_within(view.pixel_kilometres() * view.size.0 / 4.0);
    let text = if kilometres < 1.0 {
        format!("{} m", (kilometres * 10_000.0).round() / 10.0)
    } else {
        format!("{kilometres:.0} km")
    };

    let (width, height) = view.size;
    let bar_pixels = kilometres / view.pixel_kilometres();
    // A short bar still needs room for its label.
    let room_pixels = bar_pixels.max(56.0);
    let area_at =
        |(x, y): (f64, f64)| Area { least: (x, y - 20.0), greatest: (x + room_pixels, y + 2.0) };
    let right = width - room_pixels - 8.0;
    let bottom = height - 8.0;
    let corners = [(8.0, bottom), (right, bottom), (8.0, 24.0), (right, 24.0)];
    let free_corner = corners.into_iter().find(|corner| !labels.meets_marker(area_at(*corner)));
    let start = free_corner.unwrap_or((8.0, bottom));
    labels.taken.push(area_at(start));

    let (x1, y) = percentages(start, view.size);
    let (x2, _) = percentages((start.0 + bar_pixels, start.1), view.size);
    html! {
        g.labels aria-hidden="true" {
            line x1=(x1) x2=(x2) y1=(y) y2=(y) {}
            text.after x=(x1) y=(y) dy="-6" { (text) }
        }
    }
}

/// Returns the greatest length up to `longest` that is 1, 2 or 5 times a power of ten.
fn round_length_within(longest: f64) -> f64 {
    let power = 10.0_f64.powf(longest.log10().floor());
    let steps = [5.0, 2.0].map(|step| step * power);
    steps.into_iter().find(|length| *length <= longest).unwrap_or(power)
}

/// Draws a small map that shows where the view is.
fn overview(frame: &Frame, view: &View) -> Html {
    let surroundings = if basemap::SWEDEN.contains(view.centre) {
        View::fitting(*basemap::SWEDEN, OVERVIEW_SIZE, 4.0, ZOOM_MAX)
    } else {
        View::new(view.centre, 2.5, OVERVIEW_SIZE)
    };
    html! {
        svg.map role="img" aria-label=(frame.text(msg::OVERVIEW)) width=(surroundings.size.0) height=(surroundings.size.1) {
            (basemap::background(&surroundings, None))
            (outline_box(&surroundings, view.area()))
        }
    }
}

/// Draws the box around an area, at least so large that it can be seen.
pub(super) fn outline_box(view: &View, area: Area) -> Html {
    let (x, y) = view.pixel(area.centre());
    let (width, height) = area.size();
    let [width, height] = [width, height].map(|side| (side * view.scale).max(BOX_PIXELS_MIN));
    html! {
        rect.area x=(round_to_i32(x - width / 2.0)) y=(round_to_i32(y - height / 2.0))
            width=(round_to_i32(width)) height=(round_to_i32(height)) rx="1.5" {}
    }
}
