//! Tests of placing rows, of the filters that lead back to them, and of GeoJSON.

use core::fmt::Write as _;

use serde_json::{Value, json};

use super::*;
use crate::limits::MAP_SAMPLE_ROWS;
use crate::{Export, ExportFormat, Hint, TableFile, read};

fn file(text: &str) -> TableFile {
    TableFile::of(&read(text.as_bytes(), Hint::default()).unwrap()[0])
}

fn locator(file: &TableFile) -> Locator<'static> {
    Locator::of_file(file).unwrap().expect("the table has coordinates")
}

fn plot(file: &TableFile, filters: &[(&str, &str)]) -> Plot {
    locator(file).plot(&Query::parse(filters.iter().copied()).unwrap()).unwrap()
}

fn geojson(file: &TableFile, parameters: &[(&str, &str)]) -> Result<Value, QueryError> {
    let mut request = file.request(parameters.iter().copied())?;
    request.query.limit = usize::MAX;
    let metadata = [("title", "Bad".to_owned())];
    let mut export = Export::new(file.run(&request)?, ExportFormat::GeoJson, &metadata)?;
    let mut bytes = Vec::new();
    while let Some(chunk) = export.next_chunk()? {
        bytes.extend(chunk);
    }
    Ok(serde_json::from_slice(&bytes).unwrap())
}

/// Returns the numbers of the rows that the filters select.
fn selected(file: &TableFile, filters: &[(String, String)]) -> Vec<u32> {
    let request = file.request(filters.iter().map(|(name, value)| (&**name, &**value))).unwrap();
    file.run(&request).unwrap().next_batch().unwrap().unwrap().places().to_vec()
}

const BEACHES: &str = "Namn;Lat;Lon\nViken;63,83;20,26\nUdden;20,31;63,79\nSjön;63,81;20,11\n\
    Okänd;;\nNoll;0;0\nGammal;7087000;1719000\nViken;63,85;20,21\nBryggan;63,83;20,26\n";

#[test]
fn every_row_is_placed_or_counted_under_its_reason() {
    // "Udden" is swapped, "Okänd" has no position, "Noll" is at 0, 0 and "Gammal" is in RT 90.
    let plot = plot(&file(BEACHES), &[]);
    let PlotCounts { placed, turned, missing, unsupported, implausible, unread } = plot.counts;
    assert_eq!([placed, turned, missing, unsupported, implausible, unread], [5, 1, 1, 1, 1, 0]);
    assert_eq!(plot.points[1], (1, (20.31, 63.79)));

    // With room for three points, the other five rows are not read.
    let cut = locator(&file(BEACHES)).plot_within(&Query::default(), 3).unwrap().counts;
    assert_eq!((cut.placed, cut.unread), (3, 5));
}

#[test]
fn columns_are_coordinates_by_their_names_and_values() {
    for head in ["X;Y", "Y;X", "X-koordinat;Y-koordinat", "Northing;Easting"] {
        let plot = plot(&file(&format!("{head}\n6580822;674032\n6580900;674100\n")), &[]);
        assert_eq!((plot.counts.placed, plot.counts.turned), (2, 0), "{head}");
        assert!((plot.points[0].1.0 - 18.06).abs() < 0.01, "{plot:?}");
    }
    let british = file("Site,GeoX,GeoY\nA,463000,152000\nB,464100,151200\n");
    assert_eq!(plot(&british, &[]).counts.unsupported, 2);
    for other in ["x;y\n1;2\n3;5\n", "Nord;Öst\n1200;3400\n800;950\n", "Namn;Antal\nA;1\nB;2\n"] {
        assert!(Locator::of_file(&file(other)).unwrap().is_none(), "{other}");
    }
}

#[test]
fn a_filtered_row_of_a_large_table_is_judged_by_the_whole_table() {
    let mut text = "Kod;Lat;Lon\n".to_owned();
    let rows = 2 * MAP_SAMPLE_ROWS + 7;
    for row in 0..rows {
        // Northern Gotland with its coordinates swapped, which is also a place in Oman.
        writeln!(text, "P{row};18.{};57.{}", 7000 + row % 500, 7000 + row % 499).unwrap();
    }
    text.push_str("Visby;18.3;57.63\nHemse;18.37;57.24\n");
    let file = file(&text);
    let all = plot(&file, &[]);
    let one = plot(&file, &[("Kod", "P30001")]);
    assert_eq!(all.counts.placed + all.counts.implausible, rows + 2);
    let same: Vec<_> = all.points.iter().filter(|(row, _)| *row == 30_001).copied().collect();
    assert_eq!(one.points, same);
    let features = geojson(&file, &[("_sort_desc", "Kod")]).unwrap()["features"].take();
    assert_eq!(features.as_array().unwrap().len(), rows + 2);
    assert_eq!(features[0]["geometry"]["coordinates"], json!([18.3, 57.63]));
}

#[test]
fn labels_and_spots_lead_back_to_their_rows() {
    let beaches = file(BEACHES);
    // Rows 0 and 6 have the same name, and rows 0 and 7 have the same position.
    let labels = locator(&beaches).labels(&[6, 1, 0]).unwrap();
    assert_eq!(labels.iter().map(|it| &*it.name).collect::<Vec<_>>(), ["Viken", "Udden", "Viken"]);
    for (label, row) in labels.iter().zip([6, 1, 0]) {
        assert_eq!(selected(&beaches, &label.filters), [row]);
    }
    assert_eq!(selected(&beaches, &locator(&beaches).spot_filters(&[0]).unwrap()), [0, 7]);
    assert_eq!(selected(&beaches, &locator(&beaches).spot_filters(&[0, 2]).unwrap()), [0, 2, 7]);

    let keyed = file("_id;Typ;Lat;Lon\na1;Bad;63,83;20,26\na2;Bad;63,81;20,11\n");
    let label = locator(&keyed).labels(&[1]).unwrap().remove(0);
    assert_eq!(label.filters, [("_id__exact".to_owned(), "a2".to_owned())]);
}

#[test]
fn a_combined_table_is_placed_only_by_its_trusted_position() {
    let head = "name;lat;lon;source_edition;source_row;deviations";
    let combined = file(&format!(
        "{head};map_latitude;map_longitude\nA;20.3;63.8;e;1;lat: swapped-coordinates;63.8;20.3\n\
         B;59.1;17.1;e;2;lat: implausible-coordinates;;\nC;63.7;20.2;f;1;;63.7;20.2\n"
    ));
    let plot = plot(&combined, &[]);
    assert_eq!(plot.points, [(0, (20.3, 63.8)), (2, (20.2, 63.7))]);
    assert_eq!((plot.counts.turned, plot.counts.implausible), (1, 1));
    let filters = locator(&combined).labels(&[2]).unwrap().remove(0).filters;
    assert_eq!(json!(filters), json!([["source_edition", "f"], ["source_row", "1"]]));
    assert!(!file(&format!("{head}\nA;63.8;20.3;e;1;x\n")).outline().may_have_places());
}

#[test]
fn geometries_of_either_notation_become_valid_geojson() {
    let ring = json!([[17, 59], [18.5, 59], [18.5, 60], [17, 59]]);
    let point = json!({"type": "Point", "coordinates": [17, 59]});
    let line = json!({"type": "LineString", "coordinates": [[17, 59], [18, 59.5]]});
    let points = json!({"type": "MultiPoint", "coordinates": [[17, 59], [18, 59.5]]});
    let hole = json!([[18, 59.1], [18.2, 59.3], [18.2, 59.1], [18, 59.1]]);
    for (text, expected) in [
        ("SRID=4326;point(17 59)", point.clone()),
        ("POINT M (17 59 4)", point.clone()),
        ("POINT Z (17 59 4.5)", json!({"type": "Point", "coordinates": [17, 59, 4.5]})),
        ("MULTIPOINT ((17 59), (18 59.5))", points.clone()),
        ("MULTIPOINT (17 59,18 59.5)", points),
        ("POLYGON((17 59, 18.5 60, 18.5 59))", json!({"type": "Polygon", "coordinates": [ring]})),
        (
            r#"{"coordinates":[[[[17,59],[18.5,59],[18.5,60],[17,59]],
                [[18,59.1],[18.2,59.1],[18.2,59.3],[18,59.1]]]],"type":"MultiPolygon"}"#,
            json!({"type": "MultiPolygon", "coordinates": [[ring, hole]]}),
        ),
        (
            "GEOMETRYCOLLECTION (POINT (17 59), POINT EMPTY, LINESTRING (17 59, 18 59.5))",
            json!({"type": "GeometryCollection", "geometries": [point, line]}),
        ),
    ] {
        let mut bytes = Vec::new();
        Shape::parse(text, &Some).expect(text).write_json(&mut bytes).unwrap();
        assert_eq!(serde_json::from_slice::<Value>(&bytes).unwrap(), expected, "{text}");
    }
    let nested = format!("{}POINT(1 2){}", "GEOMETRYCOLLECTION(".repeat(99), ")".repeat(99));
    for bad in ["POINT EMPTY", "{}", "((((-", "POINT(nan 1)", "LINESTRING(1 2)", &nested] {
        assert_eq!(Shape::parse(bad, &Some), None, "{bad}");
    }
}

#[test]
fn an_outline_is_placed_wherever_it_begins() {
    let shapes = file(
        "Namn;Form\nRuta;POLYGON((0 50,1 50,1 51,0 50),(0.5 50.1,0.5 50.1))\n\
         Rutt;LINESTRING(-40 30,-41 31)\nGräns;LINESTRING(179 66,180.00000000000006 66)\n\
         Noll;POINT(0 0)\n",
    );
    let counts = plot(&shapes, &[]).counts;
    assert_eq!((counts.placed, counts.turned, counts.implausible), (3, 0, 1));
}

#[test]
fn a_geometry_in_an_unsupported_grid_is_not_placed() {
    let layer = |code: u32| {
        file(&format!(
            r#"{{"type":"FeatureCollection","crs":{{"type":"name","properties":{{"name":"EPSG:{code}"}}}},
            "features":[{{"type":"Feature","properties":{{"n":"a"}},"geometry":
            {{"type":"LineString","coordinates":[[597000,6643000],[598000,6644000]]}}}}]}}"#
        ))
    };
    // EPSG 3006 is SWEREF 99 TM, and 27700 is the British National Grid.
    assert_eq!(plot(&layer(3006), &[]).outlines[0].1.len(), 2);
    assert_eq!(plot(&layer(27700), &[]).counts.unsupported, 1);
    let placed = geojson(&layer(3006), &[]).unwrap();
    assert_eq!(placed["features"][0]["properties"], json!({"n": "a"}));
    let unplaced = geojson(&layer(27700), &[]).unwrap()["features"][0].take();
    assert!(unplaced["geometry"].is_null());
    assert!(unplaced["properties"]["geometry__text"].as_str().unwrap().contains("597000"));
}

#[test]
fn geojson_has_every_row_with_typed_properties_and_its_source() {
    let mut text = "Kod;Halt;Toalett;Provdag;Tid;Lat;Lon\n\
        0163;<0,5;ja;31/05/2025;2025-05-31T10:15:00+02:00;20,31;63,79\n\
        0164;1 200,5;nej;;2025-06-01T00:00:00Z;;\n"
        .to_owned();
    text.push_str(&"0165;2,5;ja;30/05/2025;2025-06-01T00:00:00Z;63,83;20,26\n".repeat(40));
    let file = file(&text);
    let document = geojson(&file, &[("_columns", "Kod,Halt,Toalett,Provdag,Tid")]).unwrap();
    assert_eq!(document["dela"]["title"], "Bad");
    assert_eq!(
        document["features"][0],
        json!({
            "type": "Feature",
            "geometry": {"type": "Point", "coordinates": [20.31, 63.79]},
            "properties": {"Kod": "0163", "Halt": null, "Halt__text": "<0,5", "Toalett": true,
                "Provdag": "2025-05-31", "Tid": "2025-05-31T08:15:00Z"},
        })
    );
    let second = &document["features"][1];
    assert_eq!(
        (&second["geometry"], &second["properties"]["Halt"]),
        (&json!(null), &json!(1200.5))
    );
    assert_eq!(geojson(&file, &[("Kod", "9")]).unwrap()["features"], json!([]));

    let again = self::file(&geojson(&file, &[]).unwrap().to_string());
    assert_eq!((again.rows(), plot(&again, &[]).counts.placed), (42, 41));
}

#[test]
fn geojson_is_refused_for_groups_and_for_a_table_without_coordinates() {
    let error = geojson(&file(BEACHES), &[("Namn__groupby", "")]).unwrap_err();
    assert!(error.to_string().contains("groups have no position"), "{error}");
    let error = geojson(&file("Namn;Antal\nA;1\nB;2\n"), &[]).unwrap_err();
    assert!(error.to_string().contains("has no coordinates"), "{error}");
}
