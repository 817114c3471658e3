//! Zipped shapefiles, written by the `shapefile` crate.

use std::io::{Cursor, Write as _};

use dela_tables::{Kind, Table};
use shapefile::dbase::{Date, FieldValue, Record, TableWriterBuilder};
use shapefile::record::EsriShape;
use shapefile::{Point, PointZ, Polygon, PolygonRing, Polyline, ShapeWriter};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipWriter};

use super::{assert_refused, count_refused_corruptions_with, read_single_table, remarks};
use crate::archives::replace_bytes;
use crate::{
    assert_contains, column_kinds, column_values, data_rows, header_and_rows, warning_codes,
};

fn shp_file(shapes: &[impl EsriShape]) -> Vec<u8> {
    let mut bytes = Cursor::new(Vec::new());
    ShapeWriter::new(&mut bytes).write_shapes(shapes).unwrap();
    bytes.into_inner()
}

fn shp_of_two_points() -> Vec<u8> {
    shp_file(&[Point::new(18.5, 59.25), Point::new(17.0, 60.0)])
}

/// Writes a record for each name. Other fields have values only in the first.
fn dbf_file(names: &[&str]) -> Vec<u8> {
    let mut bytes = Cursor::new(Vec::new());
    let mut writer = TableWriterBuilder::new()
        .add_character_field("namn".try_into().unwrap(), 12)
        .add_numeric_field("djup".try_into().unwrap(), 24, 15)
        .add_date_field("dag".try_into().unwrap())
        .add_logical_field("brygga".try_into().unwrap())
        .build_with_dest(&mut bytes);
    for (index, name) in names.iter().enumerate() {
        let mut record = Record::default();
        let is_first = index == 0;
        for (field, value) in [
            ("namn", FieldValue::Character(Some((*name).to_owned()))),
            ("djup", FieldValue::Numeric(is_first.then_some(1.25))),
            ("dag", FieldValue::Date(is_first.then(|| Date::new(21, 6, 2024).unwrap()))),
            ("brygga", FieldValue::Logical(is_first.then_some(true))),
        ] {
            record.insert(field.to_owned(), value);
        }
        writer.write_record(&record).unwrap();
    }
    drop(writer);
    bytes.into_inner()
}

fn zipped_parts(parts: &[(&str, &[u8])]) -> Vec<u8> {
    let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
    for (extension, bytes) in parts {
        let options = SimpleFileOptions::default().compression_method(CompressionMethod::Stored);
        zip.start_file(format!("bad.{extension}"), options).unwrap();
        zip.write_all(bytes).unwrap();
    }
    zip.finish().unwrap().into_inner()
}

fn shape_as_geojson(shape: impl EsriShape) -> String {
    let table = read_single_table(zipped_parts(&[
        ("shp", &shp_file(&[shape])),
        ("dbf", &dbf_file(&["a"])),
    ]));
    table.column("geometry").unwrap().value(0).to_owned()
}

#[test]
fn attributes_and_shapes_become_rows() {
    use Kind::{Boolean, Date, Geometry, Number, Text};
    // Only the first record has a depth, a date and a boolean.
    let dbf = dbf_file(&["Åviken", "Alsjön"]);
    let shp = shp_file(&[Point::new(18.5, 59.25), Point::new(17.0, 60.0)]);

    let table = read_single_table(zipped_parts(&[("shp", &shp), ("dbf", &dbf)]));

    let expected = [
        "namn|djup|dag|brygga|geometry",
        r#"Åviken|1.25|2024-06-21|true|{"type":"Point","coordinates":[18.5,59.25]}"#,
        r#"Alsjön||||{"type":"Point","coordinates":[17,60]}"#,
    ];
    assert_eq!(header_and_rows(&table), expected);
    assert_eq!(column_kinds(&table), [Text, Number, Date, Boolean, Geometry]);
    assert_eq!(table.warnings(), []);
    assert_eq!(table.places(&[0, 1]).unwrap().rows, 2);
}

#[test]
fn a_point_keeps_its_height_but_not_its_measure() {
    assert_eq!(
        shape_as_geojson(PointZ::new(1.0, 2.0, 3.0, 4.0)),
        r#"{"type":"Point","coordinates":[1,2,3]}"#
    );
}

#[test]
fn a_polyline_becomes_a_line_string() {
    let line = Polyline::new(vec![Point::new(1.0, 2.0), Point::new(3.0, 4.0)]);
    assert_eq!(shape_as_geojson(line), r#"{"type":"LineString","coordinates":[[1,2],[3,4]]}"#);
}

#[test]
fn a_hole_joins_the_ring_that_contains_it() {
    let ring = |corners: [(f64, f64); 3]| corners.map(|(x, y)| Point::new(x, y)).to_vec();
    // The hole comes after the wrong outer ring.
    let polygon = Polygon::with_rings(vec![
        PolygonRing::Outer(ring([(0.0, 0.0), (0.0, 9.0), (9.0, 0.0)])),
        PolygonRing::Outer(ring([(20.0, 0.0), (20.0, 9.0), (29.0, 0.0)])),
        PolygonRing::Inner(ring([(1.0, 1.0), (2.0, 1.0), (1.0, 2.0)])),
    ]);

    let with_hole = "[[[0,0],[0,9],[9,0],[0,0]],[[1,1],[2,1],[1,2],[1,1]]]";
    let without_hole = "[[[20,0],[20,9],[29,0],[20,0]]]";
    let expected =
        format!(r#"{{"type":"MultiPolygon","coordinates":[{with_hole},{without_hole}]}}"#);
    assert_eq!(shape_as_geojson(polygon), expected);
}

#[test]
fn the_encoding_comes_from_the_cpg_file_or_the_language_driver() {
    let language_driver_offset = 29;
    for (second_letter, cpg, language_driver, expected_name) in [
        (0xee, "1257", 0x57, "Rīga"),
        (0xee, "ANSI 1252\r\n", 0, "Rîga"),
        (0xee, "885913", 0, "Rīga"),
        (0xee, "", 0xcc, "Rīga"),
        (0x86, "", 0x02, "Råga"),
        (0xe5, "UTF-8", 0x57, "Råga"),
    ] {
        let encoded_name = [b'R', second_letter, b'g', b'a'];
        let mut dbf = replace_bytes(dbf_file(&["R~ga", "b"]), b"R~ga", &encoded_name);
        dbf[language_driver_offset] = language_driver;
        let parts = [("shp", &shp_of_two_points()[..]), ("dbf", &dbf), ("cpg", cpg.as_bytes())];

        let table = read_single_table(zipped_parts(&parts));

        assert_eq!(column_values(&table, "namn")[0], expected_name, "{cpg} {language_driver}");
        assert_eq!(table.warnings(), [], "{cpg} {language_driver}");
    }
}

#[test]
fn a_deleted_record_takes_its_shape_with_it() {
    let shp = shp_file(&[Point::new(18.5, 59.25), Point::new(17.0, 60.0)]);
    let mut dbf = dbf_file(&["Åviken", "Alsjön"]);
    // Bytes 8 and 9 give the length of the header. A record that begins with `*` is deleted.
    let first = usize::from(u16::from_le_bytes([dbf[8], dbf[9]]));
    dbf[first] = b'*';

    let table = read_single_table(zipped_parts(&[("shp", &shp), ("dbf", &dbf)]));

    assert_eq!(data_rows(&table), [r#"Alsjön||||{"type":"Point","coordinates":[17,60]}"#]);
}

/// Reads a point with Stockholm's coordinates in SWEREF99 TM, beside this `.prj` file.
fn point_with_projection(prj: &str) -> Table {
    let shp = shp_file(&[Point::new(674_032.0, 6_580_822.0)]);
    read_single_table(zipped_parts(&[
        ("shp", &shp),
        ("dbf", &dbf_file(&["a"])),
        ("prj", prj.as_bytes()),
    ]))
}

#[test]
fn the_national_projection_is_a_remark_and_is_placed_on_the_map() {
    let table = point_with_projection(r#"PROJCS["SWEREF99_TM",GEOGCS["GCS_SWEREF99"]]"#);

    assert_eq!(remarks(&table), ["The coordinates use SWEREF99 TM, not WGS 84."]);
    let (_, (longitude, latitude)) = table.places(&[0]).unwrap().points[0];
    assert!((longitude - 18.06).abs() < 0.01);
    assert!((latitude - 59.33).abs() < 0.01);
}

#[test]
fn a_local_swedish_projection_is_a_remark() {
    let local = point_with_projection(r#"PROJCS["SWEREF99_18_00",GEOGCS["GCS_SWEREF99"]]"#);

    assert_contains(remarks(&local)[0], "SWEREF99 18 00");
}

#[test]
fn an_unsupported_or_empty_projection_is_a_warning() {
    for prj in [r#"PROJCS["British_National_Grid"]"#, ""] {
        assert_eq!(warning_codes(&point_with_projection(prj)), ["coordinate-system"]);
    }
}

#[test]
fn a_shapefile_without_attributes_has_a_warning() {
    let table = read_single_table(zipped_parts(&[("shp", &shp_of_two_points())]));

    assert_eq!(warning_codes(&table), ["values-left-out"]);
}

#[test]
fn a_bare_shp_file_is_refused_with_advice_to_zip_its_parts() {
    let refusal = assert_refused(shp_of_two_points(), "one part");

    assert_contains(&refusal.hint.unwrap().english, "zip");
}

#[test]
fn a_truncated_part_is_refused_by_name() {
    let shp = shp_of_two_points();
    let dbf = dbf_file(&["a", "b"]);

    assert_refused(zipped_parts(&[("shp", &shp[..shp.len() - 1]), ("dbf", &dbf)]), ".shp file");
    assert_refused(zipped_parts(&[("shp", &shp), ("dbf", &dbf[..dbf.len() - 5])]), ".dbf file");
}

#[test]
fn parts_with_different_numbers_of_records_are_refused() {
    let file = zipped_parts(&[("shp", &shp_of_two_points()), ("dbf", &dbf_file(&["a"]))]);

    assert_refused(file, "2 geometries but 1");
}

#[test]
fn damage_never_causes_a_panic() {
    let corners = [(0.0, 0.0), (0.0, 9.0), (9.0, 0.0)].map(|(x, y)| Point::new(x, y));
    let shp = shp_file(&[Polygon::new(PolygonRing::Outer(corners.to_vec()))]);
    let dbf = dbf_file(&["Åsa"]);
    let with_intact_dbf = |damaged: &[u8]| zipped_parts(&[("shp", damaged), ("dbf", &dbf)]);
    let with_intact_shp = |damaged: &[u8]| zipped_parts(&[("shp", &shp), ("dbf", damaged)]);

    assert!(count_refused_corruptions_with(&shp, with_intact_dbf) > 0);
    assert!(count_refused_corruptions_with(&dbf, with_intact_shp) > 0);
}
