//! Tests of the map's view, clusters, labels and links.

use core::fmt::Write as _;

use dela_tables::{Hint, TableFile, read};

use super::basemap::{Accuracy, accuracy};
use super::clusters::SPACING_MIN;
use super::content::{Marker, Target};
use super::view::{SIZE, ZOOM_MAX};
use super::*;

fn table(text: &str) -> OpenTable {
    OpenTable::detached(TableFile::of(&read(text.as_bytes(), Hint::default()).unwrap()[0]))
}

fn map_of(table: &OpenTable, query: &str) -> (MapData, Links) {
    let mut question = TableRequest::read(query).unwrap();
    question.take("lang");
    let state = MapState::take(&mut question).unwrap();
    let data = MapData::read(table, &question.request(table).unwrap(), &state).unwrap().unwrap();
    (data, Links::new("sv", "/t", &question))
}

fn follow_link(table: &OpenTable, link: &str) -> (MapData, Links) {
    map_of(table, link.split(['?', '#']).nth(1).unwrap())
}

/// Returns places all over southern Sweden, and three far away.
fn southern_sweden_and_three_strays() -> OpenTable {
    let mut text = "Namn;Typ;Lat;Lon\n".to_owned();
    for index in 0..3_000 {
        // The prime factors scatter the places over 4 degrees of latitude and 3 of longitude.
        let north = index * 7_919 % 40_000;
        let east = index * 104_729 % 30_000;
        let latitude = 56.5 + f64::from(north) / 1e4;
        let longitude = 13.0 + f64::from(east) / 1e4;
        writeln!(text, "Bad {index};sjö;{latitude:.4};{longitude:.4}").unwrap();
    }
    table(&(text + "Madrid;sjö;40.41;-3.70\nRom;sjö;41.90;12.49\nAten;sjö;37.98;23.72\n"))
}

#[test]
fn the_view_fits_the_bulk_and_the_strays_lead_to_their_rows() {
    // The table has 3,000 places in Sweden, followed by Madrid, Rome and Athens.
    let table = southern_sweden_and_three_strays();

    let (map, links) = map_of(&table, "Typ=sj%C3%B6&_after=50");

    assert_eq!(map.places, 3_003);
    assert_eq!(map.outside, 3);
    assert!(map.view.unwrap().zoom > 5.0, "{:?}", map.view);

    assert_eq!(map.strays.len(), 3);
    let link_to_madrid = links.target(&map.strays[0].target);
    assert_eq!(link_to_madrid, "/t?lang=sv&Typ=sj%C3%B6&Namn=Madrid#rows");

    assert!(map.whole.unwrap().zoom < 4.0, "{:?}", map.whole);
    let (zoomed_out, _) = follow_link(&table, &links.view(map.whole));
    assert_eq!(zoomed_out.outside, 0);
}

#[test]
fn all_of_sweden_is_in_the_view_and_southern_europe_is_not() {
    let mut csv = "Namn;Lat;Lon\nRom;41.90;12.49\nMadrid;40.41;-3.70\n".to_owned();
    for municipality in dela_catalogue::municipalities::all() {
        let (longitude, latitude) = municipality.centre;
        writeln!(csv, "{};{latitude:.4};{longitude:.4}", municipality.name).unwrap();
    }

    let (map, _) = map_of(&table(&csv), "");

    assert_eq!(map.places, 290 + 2, "Sweden has 290 municipalities");
    assert_eq!(map.outside, 2);
}

#[track_caller]
fn assert_markers_keep_their_distance(markers: &[Marker]) {
    for (index, Marker { pixel: (x, y), .. }) in markers.iter().enumerate() {
        let distance = |other: &Marker| (other.pixel.0 - x).abs().max((other.pixel.1 - y).abs());
        assert!(markers[..index].iter().all(|other| distance(other) >= SPACING_MIN));
    }
}

#[test]
fn following_the_largest_cluster_leads_to_a_single_row() {
    let table = southern_sweden_and_three_strays();
    let (mut map, mut links) = map_of(&table, "");

    for _click in 0..6 {
        let in_markers: usize = map.markers.iter().map(|marker| marker.places).sum();
        assert_eq!(in_markers + map.outside, map.places);
        assert_markers_keep_their_distance(&map.markers);

        let largest = map.markers.iter().max_by_key(|marker| marker.places).unwrap();
        (map, links) = follow_link(&table, &links.target(&largest.target));
    }

    assert_eq!(map.counts.placed, 1);
}

#[test]
fn rows_at_one_spot_share_a_marker_that_leads_to_them_all() {
    let samples = table("Namn;Lat;Lon\nViken;63.83;20.26\nUdden;63.79;20.31\nViken;63.83;20.26\n");

    let (map, links) = map_of(&samples, "");

    assert_eq!(map.places, 2);
    let target = &map.markers[0].target;
    let Target::Rows { name, rows, .. } = target else { panic!("{map:?}") };
    assert_eq!(name, "Viken");
    assert_eq!(*rows, 2);

    let (filtered, _) = follow_link(&samples, &links.target(target));
    assert_eq!(filtered.counts.placed, 2);
}

#[test]
fn shapes_are_drawn_at_any_zoom_and_have_a_marker() {
    let park_and_trail = table(
        "Namn;Form\n\
            Park;POLYGON((18 59,18.1 59,18.1 59.1,18 59))\n\
            Led;LINESTRING(18.2 59,18.3 59.1)\n",
    );

    let (overview, _) = map_of(&park_and_trail, "");
    assert!(overview.polygons.data.ends_with('z'), "a closed SVG path: {overview:?}");
    assert!(overview.lines.data.contains('l'), "an SVG line: {overview:?}");
    assert_eq!(overview.markers.len(), 2);

    // `_map` is the zoom, the latitude and the longitude.
    let (within_park, _) = map_of(&park_and_trail, "_map=21,59.01,18.09");
    let path_length = within_park.polygons.data.len();
    assert!((10..60).contains(&path_length), "it is clipped to the view: {within_park:?}");
    assert_eq!(within_park.outside, 1);
}

#[test]
fn a_view_survives_its_parameter_within_a_pixel() {
    let (width, height) = SIZE;
    for zoom in [0.0, 7.3, ZOOM_MAX] {
        let view = View::new(project((20.263_412_345, 63.825_912_345)), zoom, SIZE);

        let parsed = View::parse(&view.parameter()).unwrap();

        let (x, y) = parsed.pixel(view.centre);
        let pixels_off_centre = (x - width / 2.0).hypot(y - height / 2.0);
        assert!(pixels_off_centre < 1.0, "{}", view.parameter());
    }
}

#[test]
fn a_view_needs_a_valid_zoom_latitude_and_longitude() {
    for bad in ["x", "1,2", "22,60,15", "5,91,15", "5,60,181", "NaN,60,15", "5,inf,1", "1,2,3,4"] {
        let mut request = TableRequest::read(&format!("_map={bad}")).unwrap();
        assert!(MapState::take(&mut request).is_err(), "{bad}");
    }
}

#[test]
fn the_coast_fades_as_the_view_closes_in() {
    let accuracy_at_zoom = |zoom| accuracy(&View::new(project((20.26, 63.83)), zoom, SIZE));
    assert_eq!(accuracy_at_zoom(6.0), Accuracy::Exact);
    assert_eq!(accuracy_at_zoom(9.0), Accuracy::Approximate);
    assert_eq!(accuracy_at_zoom(12.0), Accuracy::Hidden);
}

#[test]
fn the_background_is_small_at_any_zoom() {
    for zoom in 0..=21 {
        for position in [(18.07, 59.33), (12.5, 57.0), (-1.0, 53.0), (180.0, 90.0)] {
            let view = View::new(project(position), zoom.into(), SIZE);
            let bytes = basemap::background(&view, None).into_string().len();
            assert!(bytes < 22_000, "{bytes} bytes at {zoom}, {position:?}");
        }
    }
}

/// Returns the areas that the texts cover, without the dots of towns.
fn text_areas(labels: &Labels) -> Vec<Area> {
    // The boxes have a margin of three pixels, and the dots are smaller than that.
    let boxes = labels.taken.iter().filter(|area| area.longer_side() > 6.0);
    boxes.map(|area| area.widened(-3.0)).collect()
}

#[test]
fn names_do_not_overlap() {
    let around_stockholm = View::parse("8,59.33,18.07").unwrap();
    let mut labels = Labels::new(SIZE);
    let towns = 12;

    basemap::add_names(&around_stockholm, &mut labels, towns);

    assert!(labels.has("Stockholm"));
    assert!(labels.taken.len() > towns);
    let texts = text_areas(&labels);
    for (index, text) in texts.iter().enumerate() {
        assert!(!texts[..index].iter().any(|earlier| earlier.intersects(*text)));
    }
}

#[test]
fn the_sides_of_a_wide_map_count_every_place_once() {
    let (data, _) = map_of(&southern_sweden_and_three_strays(), "_map=8.5,58.5,14.5");
    assert!(data.sides.iter().all(|markers| !markers.is_empty()));
    let markers = data.sides.iter().flatten().chain(&data.markers);
    let counted: usize = markers.map(|marker| marker.places).sum();
    assert_eq!(counted + data.outside_sides, data.places);
}
