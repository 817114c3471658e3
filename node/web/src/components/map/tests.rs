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

fn map(table: &OpenTable, query: &str) -> (MapData, Links) {
    let mut question = TableRequest::read(query).unwrap();
    question.take("lang");
    let state = MapState::take(&mut question).unwrap();
    let data = MapData::read(table, &question.request(table).unwrap(), &state).unwrap().unwrap();
    (data, Links::new("sv", "/t", &question))
}

fn follow(table: &OpenTable, link: &str) -> (MapData, Links) {
    map(table, link.split(['?', '#']).nth(1).unwrap())
}

/// Returns places all over southern Sweden, and three far away.
fn country() -> OpenTable {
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
    let country = country();
    let (data, links) = map(&country, "Typ=sj%C3%B6&_after=50");
    assert_eq!((data.places, data.outside, data.strays.len()), (3_003, 3, 3));
    assert!(data.view.unwrap().zoom > 5.0 && data.whole.unwrap().zoom < 4.0, "{:?}", data.view);
    assert_eq!(links.target(&data.strays[0].target), "/t?lang=sv&Typ=sj%C3%B6&Namn=Madrid#rows");
    assert_eq!(follow(&country, &links.view(data.whole)).0.outside, 0);
}

#[test]
fn all_of_sweden_is_the_bulk_and_southern_europe_is_not() {
    let mut text = "Namn;Lat;Lon\nRom;41.90;12.49\nMadrid;40.41;-3.70\n".to_owned();
    for one in dela_catalogue::municipalities::all() {
        writeln!(text, "{};{:.4};{:.4}", one.name, one.centre.1, one.centre.0).unwrap();
    }
    let (data, _) = map(&table(&text), "");
    // Sweden has 290 municipalities.
    assert_eq!((data.places, data.outside), (292, 2));
}

#[test]
fn clusters_count_every_place_once_and_end_in_a_row() {
    let country = country();
    let (mut data, mut links) = map(&country, "");
    // Each turn follows the link of the largest cluster.
    for _ in 0..6 {
        let counted: usize = data.markers.iter().map(|marker| marker.places).sum();
        assert_eq!(counted + data.outside, data.places);
        for (index, Marker { pixel: (x, y), .. }) in data.markers.iter().enumerate() {
            let distance =
                |other: &Marker| (other.pixel.0 - x).abs().max((other.pixel.1 - y).abs());
            assert!(data.markers[..index].iter().all(|other| distance(other) >= SPACING_MIN));
        }
        let largest = data.markers.iter().max_by_key(|marker| marker.places).unwrap();
        (data, links) = follow(&country, &links.target(&largest.target));
    }
    assert_eq!(data.counts.placed, 1);
}

#[test]
fn rows_at_one_spot_share_a_marker_that_leads_to_them_all() {
    let samples = table("Namn;Lat;Lon\nViken;63.83;20.26\nUdden;63.79;20.31\nViken;63.83;20.26\n");
    let (data, links) = map(&samples, "");
    let Target::Rows { name, rows, .. } = &data.markers[0].target else { panic!("{data:?}") };
    assert_eq!((data.places, name.as_str(), *rows), (2, "Viken", 2));
    assert_eq!(follow(&samples, &links.target(&data.markers[0].target)).0.counts.placed, 2);
}

#[test]
fn shapes_are_drawn_at_any_zoom_and_have_a_marker() {
    let shapes = table(
        "Namn;Form\nPark;POLYGON((18 59,18.1 59,18.1 59.1,18 59))\nLed;LINESTRING(18.2 59,18.3 59.1)\n",
    );
    let (data, _) = map(&shapes, "");
    assert!(data.polygons.data.ends_with('z') && data.lines.data.contains('l'), "{data:?}");
    assert_eq!(data.markers.len(), 2);

    // `_map` is the zoom, the latitude and the longitude. This view lies within the park.
    let (inside, _) = map(&shapes, "_map=21,59.01,18.09");
    assert!((10..60).contains(&inside.polygons.data.len()), "{inside:?}");
    assert_eq!(inside.outside, 1);
}

#[test]
fn a_view_survives_its_parameter_and_a_bad_one_is_refused() {
    for zoom in [0.0, 7.3, ZOOM_MAX] {
        let view = View::new(project((20.263_412_345, 63.825_912_345)), zoom, SIZE);
        let (x, y) = View::parse(&view.parameter()).unwrap().pixel(view.centre);
        assert!((x - SIZE.0 / 2.0).hypot(y - SIZE.1 / 2.0) < 1.0, "{}", view.parameter());
    }
    for bad in ["x", "1,2", "22,60,15", "5,91,15", "5,60,181", "NaN,60,15", "5,inf,1", "1,2,3,4"] {
        assert!(MapState::take(&mut TableRequest::read(&format!("_map={bad}")).unwrap()).is_err());
    }
}

#[test]
fn the_background_is_small_and_its_coast_fades_as_the_view_closes_in() {
    let at = |zoom: f64, position| View::new(project(position), zoom, SIZE);
    let accuracies = [6.0, 9.0, 12.0].map(|zoom| accuracy(&at(zoom, (20.26, 63.83))));
    assert_eq!(accuracies, [Accuracy::Exact, Accuracy::Approximate, Accuracy::Hidden]);
    for zoom in 0..=21 {
        for position in [(18.07, 59.33), (12.5, 57.0), (-1.0, 53.0), (180.0, 90.0)] {
            let bytes = basemap::background(&at(zoom.into(), position), None).into_string().len();
            assert!(bytes < 22_000, "{bytes} bytes at {zoom}, {position:?}");
        }
    }
}

#[test]
fn names_do_not_overlap() {
    let view = View::parse("8,59.33,18.07").unwrap();
    let mut labels = Labels::new(SIZE);
    basemap::add_names(&view, &mut labels, 12);
    assert!(labels.has("Stockholm") && labels.taken.len() > 12);
    // The boxes have a margin of three pixels, and the dots are smaller than that.
    let texts = labels.taken.iter().filter(|area| area.side() > 6.0).map(|area| area.widened(-3.0));
    let texts: Vec<Area> = texts.collect();
    for (index, text) in texts.iter().enumerate() {
        assert!(!texts[..index].iter().any(|other| other.meets(*text)));
    }
}

#[test]
fn the_sides_of_a_wide_map_count_every_place_once() {
    let (data, _) = map(&country(), "_map=8.5,58.5,14.5");
    assert!(data.sides.iter().all(|markers| !markers.is_empty()));
    let markers = data.sides.iter().flatten().chain(&data.markers);
    let counted: usize = markers.map(|marker| marker.places).sum();
    assert_eq!(counted + data.outside_sides, data.places);
}
