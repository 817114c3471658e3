//! Tests of placing rows, of the filters that lead back to them, and of GeoJSON.

use core::fmt::Write as _;

use serde_json::{Value, json};

use super::*;
use crate::limits::MAP_SAMPLE_ROWS;
use crate::{Export, ExportFormat, Hint, TableFile, read};

fn stored_table(text: &str) -> TableFile {
    TableFile::of(&read(text.as_bytes(), Hint::default()).unwrap()[0])
}

fn locator(file: &TableFile) -> Locator<'static> {
    Locator::of_file(file).unwrap().expect("the table has coordinates")
}

fn plot_filtered(file: &TableFile, filters: &[(&str, &str)]) -> Plot {
    locator(file).plot(&Query::parse(filters.iter().copied()).unwrap()).unwrap()
}

fn plot_all(file: &TableFile) -> Plot {
    plot_filtered(file, &[])
}

fn export_geojson(file: &TableFile, parameters: &[(&str, &str)]) -> Result<Value, QueryError> {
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
fn rows_selected_by(file: &TableFile, filters: &[(String, String)]) -> Vec<u32> {
    let request = file.request(filters.iter().map(|(name, value)| (&**name, &**value))).unwrap();
    file.run(&request).unwrap().next_batch().unwrap().unwrap().places().to_vec()
}

const BEACHES: &str = "Namn;Lat;Lon\nViken;63,83;20,26\nUdden;20,31;63,79\nSjön;63,81;20,11\n\
    Okänd;;\nNoll;0;0\nGammal;7087000;1719000\nViken;63,85;20,21\nBryggan;63,83;20,26\n";

#[test]
fn every_row_is_placed_or_counted_under_its_reason() {
    // Of the eight beaches, "Udden" is swapped, "Okänd" has no position, "Noll" is at 0, 0 and
    // "Gammal" is in RT 90.
    let plot = plot_all(&stored_table(BEACHES));

    let expected =
        PlotCounts { placed: 5, turned: 1, missing: 1, unsupported: 1, implausible: 1, unread: 0 };
    assert_eq!(plot.counts, expected);
    let udden = (1, (20.31, 63.79));
    assert_eq!(plot.points[1], udden);
}

#[test]
fn rows_beyond_the_limit_of_points_are_counted_as_unread() {
    let points_max = 3;

    let plot = locator(&stored_table(BEACHES)).plot_within(&Query::default(), points_max).unwrap();

    assert_eq!(plot.counts.placed, points_max);
    assert_eq!(plot.counts.unread, 5);
}

#[test]
fn swedish_grid_coordinates_are_placed_whichever_column_is_called_x() {
    for head in ["X;Y", "Y;X", "X-koordinat;Y-koordinat", "Northing;Easting"] {
        let in_stockholm = stored_table(&format!("{head}\n6580822;674032\n6580900;674100\n"));

        let plot = plot_all(&in_stockholm);

        assert_eq!(plot.counts.placed, 2, "{head}");
        assert_eq!(plot.counts.turned, 0, "{head}");
        let (_, (longitude, _)) = plot.points[0];
        assert!((longitude - 18.06).abs() < 0.01, "{plot:?}");
    }
}

#[test]
fn british_grid_coordinates_are_counted_as_unsupported() {
    let british = stored_table("Site,GeoX,GeoY\nA,463000,152000\nB,464100,151200\n");

    assert_eq!(plot_all(&british).counts.unsupported, 2);
}

#[test]
fn small_numbers_are_no_coordinates_whatever_their_names() {
    for other in ["x;y\n1;2\n3;5\n", "Nord;Öst\n1200;3400\n800;950\n", "Namn;Antal\nA;1\nB;2\n"] {
        assert!(Locator::of_file(&stored_table(other)).unwrap().is_none(), "{other}");
    }
}

/// Returns `rows` places in northern Gotland, and then Visby and Hemse. All have their coordinates
/// swapped, which for the former also gives a place in Oman.
fn swapped_places_in_gotland(rows: usize) -> TableFile {
    let mut text = "Kod;Lat;Lon\n".to_owned();
    for row in 0..rows {
        writeln!(text, "P{row};18.{};57.{}", 7000 + row % 500, 7000 + row % 499).unwrap();
    }
    text.push_str("Visby;18.3;57.63\nHemse;18.37;57.24\n");
    stored_table(&text)
}

#[test]
fn a_filtered_row_of_a_large_table_is_judged_by_the_whole_table() {
    let rows = 2 * MAP_SAMPLE_ROWS + 7;
    let file = swapped_places_in_gotland(rows);
    let visby_and_hemse = 2;

    let whole = plot_all(&file);
    assert_eq!(whole.counts.placed + whole.counts.implausible, rows + visby_and_hemse);

    let filtered = plot_filtered(&file, &[("Kod", "P30001")]);
    let same_row_in_whole: Vec<_> =
        whole.points.iter().filter(|(row, _)| *row == 30_001).copied().collect();
    assert_eq!(filtered.points, same_row_in_whole);

    // The export turns the rows too, and this order begins with Visby.
    let features = export_geojson(&file, &[("_sort_desc", "Kod")]).unwrap()["features"].take();
    assert_eq!(features.as_array().unwrap().len(), rows + visby_and_hemse);
    assert_eq!(features[0]["geometry"]["coordinates"], json!([18.3, 57.63]));
}

#[test]
fn a_label_leads_back_to_its_own_row_even_if_its_name_is_repeated() {
    let beaches = stored_table(BEACHES);
    let rows = [6, 1, 0];

    let labels = locator(&beaches).labels(&rows).unwrap();

    let names: Vec<&str> = labels.iter().map(|label| &*label.name).collect();
    assert_eq!(names, ["Viken", "Udden", "Viken"]);
    for (label, row) in labels.iter().zip(rows) {
        assert_eq!(rows_selected_by(&beaches, &label.filters), [row]);
    }
}

#[test]
fn a_spot_leads_back_to_every_row_at_its_positions() {
    // Rows 0 and 7 have the same position.
    let beaches = stored_table(BEACHES);
    let filters_for = |rows: &[u32]| locator(&beaches).spot_filters(rows).unwrap();

    assert_eq!(rows_selected_by(&beaches, &filters_for(&[0])), [0, 7]);
    assert_eq!(rows_selected_by(&beaches, &filters_for(&[0, 2])), [0, 2, 7]);
}

#[test]
fn a_label_filters_by_the_id_column_if_there_is_one() {
    let keyed = stored_table("_id;Typ;Lat;Lon\na1;Bad;63,83;20,26\na2;Bad;63,81;20,11\n");
    let label = locator(&keyed).labels(&[1]).unwrap().remove(0);
    assert_eq!(label.filters, [("_id__exact".to_owned(), "a2".to_owned())]);
}

const COMBINED_HEADER: &str = "name;lat;lon;source_edition;source_row;deviations";

#[test]
fn a_combined_table_is_placed_only_by_its_trusted_position() {
    let combined = stored_table(&format!(
        "{COMBINED_HEADER};map_latitude;map_longitude\n\
         A;20.3;63.8;e;1;lat: swapped-coordinates;63.8;20.3\n\
         B;59.1;17.1;e;2;lat: implausible-coordinates;;\n\
         C;63.7;20.2;f;1;;63.7;20.2\n"
    ));

    let plot = plot_all(&combined);

    assert_eq!(plot.points, [(0, (20.3, 63.8)), (2, (20.2, 63.7))]);
    assert_eq!(plot.counts.turned, 1);
    assert_eq!(plot.counts.implausible, 1);

    let label_of_c = locator(&combined).labels(&[2]).unwrap().remove(0);
    assert_eq!(json!(label_of_c.filters), json!([["source_edition", "f"], ["source_row", "1"]]));
}

#[test]
fn a_combined_table_without_map_columns_has_no_places() {
    let combined = stored_table(&format!("{COMBINED_HEADER}\nA;63.8;20.3;e;1;x\n"));

    assert!(!combined.outline().may_have_places());
}

#[track_caller]
fn as_geojson(text: &str) -> Value {
    let mut bytes = Vec::new();
    Shape::parse(text, &Some).expect(text).write_json(&mut bytes).unwrap();
    serde_json::from_slice(&bytes).unwrap()
}

#[test]
fn a_wkt_point_keeps_its_height_but_not_its_measure_or_system() {
    let point = json!({"type": "Point", "coordinates": [17, 59]});
    let with_height = json!({"type": "Point", "coordinates": [17, 59, 4.5]});

    assert_eq!(as_geojson("SRID=4326;point(17 59)"), point);
    assert_eq!(as_geojson("POINT M (17 59 4)"), point);
    assert_eq!(as_geojson("POINT Z (17 59 4.5)"), with_height);
}

#[test]
fn a_wkt_multipoint_may_omit_its_inner_parentheses() {
    let points = json!({"type": "MultiPoint", "coordinates": [[17, 59], [18, 59.5]]});

    assert_eq!(as_geojson("MULTIPOINT ((17 59), (18 59.5))"), points);
    assert_eq!(as_geojson("MULTIPOINT (17 59,18 59.5)"), points);
}

#[test]
fn an_outer_ring_is_closed_and_made_anticlockwise() {
    let ring = json!([[17, 59], [18.5, 59], [18.5, 60], [17, 59]]);

    assert_eq!(
        as_geojson("POLYGON((17 59, 18.5 60, 18.5 59))"),
        json!({"type": "Polygon", "coordinates": [ring]})
    );
}

#[test]
fn a_hole_is_made_clockwise() {
    let with_anticlockwise_hole = r#"{"coordinates":[[[[17,59],[18.5,59],[18.5,60],[17,59]],
                [[18,59.1],[18.2,59.1],[18.2,59.3],[18,59.1]]]],"type":"MultiPolygon"}"#;

    let ring = json!([[17, 59], [18.5, 59], [18.5, 60], [17, 59]]);
    let hole = json!([[18, 59.1], [18.2, 59.3], [18.2, 59.1], [18, 59.1]]);
    let expected = json!({"type": "MultiPolygon", "coordinates": [[ring, hole]]});
    assert_eq!(as_geojson(with_anticlockwise_hole), expected);
}

#[test]
fn an_empty_member_of_a_collection_is_left_out() {
    let collection = "GEOMETRYCOLLECTION (POINT (17 59), POINT EMPTY, LINESTRING (17 59, 18 59.5))";

    let point = json!({"type": "Point", "coordinates": [17, 59]});
    let line = json!({"type": "LineString", "coordinates": [[17, 59], [18, 59.5]]});
    let expected = json!({"type": "GeometryCollection", "geometries": [point, line]});
    assert_eq!(as_geojson(collection), expected);
}

#[test]
fn an_empty_malformed_or_deeply_nested_geometry_is_rejected() {
    let nested = format!("{}POINT(1 2){}", "GEOMETRYCOLLECTION(".repeat(99), ")".repeat(99));
    for bad in ["POINT EMPTY", "{}", "((((-", "POINT(nan 1)", "LINESTRING(1 2)", &nested] {
        assert_eq!(Shape::parse(bad, &Some), None, "{bad}");
    }
}

#[test]
fn an_outline_may_begin_where_a_point_would_be_implausible() {
    // These begin at longitude 0, in the ocean and at the date line. The last is a placeholder.
    let shapes = stored_table(
        "Namn;Form\nRuta;POLYGON((0 50,1 50,1 51,0 50),(0.5 50.1,0.5 50.1))\n\
         Rutt;LINESTRING(-40 30,-41 31)\nGräns;LINESTRING(179 66,180.00000000000006 66)\n\
         Noll;POINT(0 0)\n",
    );

    let counts = plot_all(&shapes).counts;

    assert_eq!(counts.placed, 3);
    assert_eq!(counts.turned, 0);
    assert_eq!(counts.implausible, 1);
}

const SWEREF_99_TM: u32 = 3006;
const BRITISH_NATIONAL_GRID: u32 = 27700;

/// Returns one line of two points, from easting 597000, with the property `n` set to "a".
fn line_in_grid(code: u32) -> TableFile {
    stored_table(&format!(
        r#"{{"type":"FeatureCollection","crs":{{"type":"name","properties":{{"name":"EPSG:{code}"}}}},
            "features":[{{"type":"Feature","properties":{{"n":"a"}},"geometry":
            {{"type":"LineString","coordinates":[[597000,6643000],[598000,6644000]]}}}}]}}"#
    ))
}

#[test]
fn a_geometry_in_a_supported_grid_is_placed() {
    let layer = line_in_grid(SWEREF_99_TM);

    let (_, outline) = &plot_all(&layer).outlines[0];
    let exported = export_geojson(&layer, &[]).unwrap();

    assert_eq!(outline.len(), 2);
    assert_eq!(exported["features"][0]["properties"], json!({"n": "a"}));
}

#[test]
fn a_geometry_in_an_unsupported_grid_is_not_placed_but_exported_as_text() {
    let layer = line_in_grid(BRITISH_NATIONAL_GRID);

    let feature = export_geojson(&layer, &[]).unwrap()["features"][0].take();

    assert_eq!(plot_all(&layer).counts.unsupported, 1);
    assert!(feature["geometry"].is_null());
    assert!(feature["properties"]["geometry__text"].as_str().unwrap().contains("597000"));
}

/// Returns 42 samples. The first has swapped coordinates and an odd cell, and the second has no position.
fn samples_of_every_type() -> TableFile {
    let mut text = "Kod;Halt;Toalett;Provdag;Tid;Lat;Lon\n\
        0163;<0,5;ja;31/05/2025;2025-05-31T10:15:00+02:00;20,31;63,79\n\
        0164;1 200,5;nej;;2025-06-01T00:00:00Z;;\n"
        .to_owned();
    text.push_str(&"0165;2,5;ja;30/05/2025;2025-06-01T00:00:00Z;63,83;20,26\n".repeat(40));
    stored_table(&text)
}

#[test]
fn geojson_has_typed_properties_and_the_metadata_of_its_export() {
    // The first row is: 0163;<0,5;ja;31/05/2025;2025-05-31T10:15:00+02:00;20,31;63,79
    let columns = [("_columns", "Kod,Halt,Toalett,Provdag,Tid")];

    let document = export_geojson(&samples_of_every_type(), &columns).unwrap();

    let expected = json!({
        "type": "Feature",
        "geometry": {"type": "Point", "coordinates": [20.31, 63.79]},
        "properties": {"Kod": "0163", "Halt": null, "Halt__text": "<0,5", "Toalett": true,
            "Provdag": "2025-05-31", "Tid": "2025-05-31T08:15:00Z"},
    });
    assert_eq!(document["features"][0], expected);
    assert_eq!(document["dela"]["title"], "Bad");
}

#[test]
fn geojson_has_a_row_without_a_position_as_a_feature_without_geometry() {
    let columns = [("_columns", "Kod,Halt,Toalett,Provdag,Tid")];

    let second = &export_geojson(&samples_of_every_type(), &columns).unwrap()["features"][1];

    assert_eq!(second["geometry"], json!(null));
    assert_eq!(second["properties"]["Halt"], json!(1200.5));
}

#[test]
fn geojson_of_no_rows_has_no_features() {
    let document = export_geojson(&samples_of_every_type(), &[("Kod", "9")]).unwrap();

    assert_eq!(document["features"], json!([]));
}

#[test]
fn exported_geojson_is_read_back_with_every_row_and_position() {
    let document = export_geojson(&samples_of_every_type(), &[]).unwrap();

    let read_back = stored_table(&document.to_string());

    assert_eq!(read_back.rows(), 42);
    assert_eq!(plot_all(&read_back).counts.placed, 41);
}

#[test]
fn geojson_is_refused_for_groups_and_for_a_table_without_coordinates() {
    let error = export_geojson(&stored_table(BEACHES), &[("Namn__groupby", "")]).unwrap_err();
    assert!(error.to_string().contains("groups have no position"), "{error}");
    let error = export_geojson(&stored_table("Namn;Antal\nA;1\nB;2\n"), &[]).unwrap_err();
    assert!(error.to_string().contains("has no coordinates"), "{error}");
}
