//! Zipped shapefiles, written by the `shapefile` crate.

use std::io::{Cursor, Write as _};

use dela_tables::{Column, Kind, Table};
use shapefile::dbase::{Date, FieldValue, Record, TableWriterBuilder};
use shapefile::record::EsriShape;
use shapefile::{Point, PointZ, Polygon, PolygonRing, Polyline, ShapeWriter};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipWriter};

use super::{assert_refused, count_refusals, lines, remarks, table};
use crate::warning_codes;

fn shp(shapes: &[impl EsriShape]) -> Vec<u8> {
    let mut bytes = Cursor::new(Vec::new());
    ShapeWriter::new(&mut bytes).write_shapes(shapes).unwrap();
    bytes.into_inner()
}

fn points() -> Vec<u8> {
    shp(&[Point::new(18.5, 59.25), Point::new(17.0, 60.0)])
}

/// Writes a record for each name. Other fields have values only in the first.
fn dbf(names: &[&str]) -> Vec<u8> {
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

fn zipped(parts: &[(&str, &[u8])]) -> Vec<u8> {
    let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
    for (extension, bytes) in parts {
        let options = SimpleFileOptions::default().compression_method(CompressionMethod::Stored);
        zip.start_file(format!("bad.{extension}"), options).unwrap();
        zip.write_all(bytes).unwrap();
    }
    zip.finish().unwrap().into_inner()
}

fn geometry(shape: impl EsriShape) -> String {
    let table = table(zipped(&[("shp", &shp(&[shape])), ("dbf", &dbf(&["a"]))]));
    table.column("geometry").unwrap().value(0).to_owned()
}

#[test]
fn attributes_and_shapes_become_rows() {
    let table = table(zipped(&[("shp", &points()), ("dbf", &dbf(&["Åviken", "Alsjön"]))]));
    let expected = [
        "namn|djup|dag|brygga|geometry",
        r#"Åviken|1.25|2024-06-21|true|{"type":"Point","coordinates":[18.5,59.25]}"#,
        r#"Alsjön||||{"type":"Point","coordinates":[17,60]}"#,
    ];
    assert_eq!((lines(&table), warning_codes(&table)), (expected.map(String::from).into(), vec![]));
    let kinds: Vec<Kind> = table.columns().iter().map(Column::kind).collect();
    assert_eq!(kinds, [Kind::Text, Kind::Number, Kind::Date, Kind::Boolean, Kind::Geometry]);
    assert_eq!(table.places(&[0, 1]).unwrap().rows, 2);
}

#[test]
fn lines_heights_and_holes_are_kept() {
    let point = r#"{"type":"Point","coordinates":[1,2,3]}"#;
    // The fourth number is a measure, which GeoJSON has no place for.
    assert_eq!(geometry(PointZ::new(1.0, 2.0, 3.0, 4.0)), point);
    let line = Polyline::new(vec![Point::new(1.0, 2.0), Point::new(3.0, 4.0)]);
    assert_eq!(geometry(line), r#"{"type":"LineString","coordinates":[[1,2],[3,4]]}"#);
    let ring = |corners: [(f64, f64); 3]| corners.map(|(x, y)| Point::new(x, y)).to_vec();
    // The hole comes after the wrong outer ring.
    let polygon = Polygon::with_rings(vec![
        PolygonRing::Outer(ring([(0.0, 0.0), (0.0, 9.0), (9.0, 0.0)])),
        PolygonRing::Outer(ring([(20.0, 0.0), (20.0, 9.0), (29.0, 0.0)])),
        PolygonRing::Inner(ring([(1.0, 1.0), (2.0, 1.0), (1.0, 2.0)])),
    ]);
    let parts =
        "[[[0,0],[0,9],[9,0],[0,0]],[[1,1],[2,1],[1,2],[1,1]]],[[[20,0],[20,9],[29,0],[20,0]]]";
    assert_eq!(geometry(polygon), format!(r#"{{"type":"MultiPolygon","coordinates":[{parts}]}}"#));
}

#[test]
fn the_encoding_comes_from_the_cpg_file_or_the_language_driver() {
    for (byte, cpg, driver, name) in [
        (0xee, "1257", 0x57, "Rīga"),
        (0xee, "ANSI 1252\r\n", 0, "Rîga"),
        (0xee, "885913", 0, "Rīga"),
        (0xee, "", 0xcc, "Rīga"),
        (0x86, "", 0x02, "Råga"),
        (0xe5, "UTF-8", 0x57, "Råga"),
    ] {
        let mut dbf = dbf(&["R~ga", "b"]);
        let at = dbf.windows(4).position(|bytes| bytes == b"R~ga").unwrap();
        dbf[at + 1] = byte;
        // Byte 29 of the header names the code page.
        dbf[29] = driver;
        let table = table(zipped(&[("shp", &points()), ("dbf", &dbf), ("cpg", cpg.as_bytes())]));
        assert_eq!(
            (table.columns()[0].value(0), warning_codes(&table)),
            (name, vec![]),
            "{cpg} {driver}"
        );
    }
}

#[test]
fn a_deleted_record_takes_its_shape_with_it() {
    let mut dbf = dbf(&["Åviken", "Alsjön"]);
    // Bytes 8 and 9 give the length of the header. A record that begins with `*` is deleted.
    let first = usize::from(u16::from_le_bytes([dbf[8], dbf[9]]));
    dbf[first] = b'*';
    let table = table(zipped(&[("shp", &points()), ("dbf", &dbf)]));
    assert_eq!(lines(&table)[1..], [r#"Alsjön||||{"type":"Point","coordinates":[17,60]}"#]);
}

#[test]
fn the_projection_is_a_remark_if_the_map_supports_it() {
    let projected = |prj: &str| -> Table {
        // This point is in Stockholm.
        let shp = shp(&[Point::new(674_032.0, 6_580_822.0)]);
        table(zipped(&[("shp", &shp), ("dbf", &dbf(&["a"])), ("prj", prj.as_bytes())]))
    };
    let national = projected(r#"PROJCS["SWEREF99_TM",GEOGCS["GCS_SWEREF99"]]"#);
    assert_eq!(remarks(&national), ["The coordinates use SWEREF99 TM, not WGS 84."]);
    let (longitude, latitude) = national.places(&[0]).unwrap().points[0].1;
    assert!((longitude - 18.06).abs() < 0.01 && (latitude - 59.33).abs() < 0.01);

    let local = projected(r#"PROJCS["SWEREF99_18_00",GEOGCS["GCS_SWEREF99"]]"#);
    assert!(remarks(&local)[0].contains("SWEREF99 18 00"));
    assert_eq!(
        warning_codes(&projected(r#"PROJCS["British_National_Grid"]"#)),
        ["coordinate-system"]
    );
    assert_eq!(warning_codes(&projected("")), ["coordinate-system"]);
}

#[test]
fn missing_and_damaged_parts_are_reported() {
    let shp = points();
    let dbf = dbf(&["a", "b"]);
    assert_eq!(warning_codes(&table(zipped(&[("shp", &shp)]))), ["values-left-out"]);
    assert!(assert_refused(&shp, "one part").hint.unwrap().english.contains("zip"));
    assert_refused(zipped(&[("shp", &shp[..shp.len() - 1]), ("dbf", &dbf)]), ".shp file");
    assert_refused(zipped(&[("shp", &shp), ("dbf", &dbf[..dbf.len() - 5])]), ".dbf file");
    assert_refused(zipped(&[("shp", &shp), ("dbf", &self::dbf(&["a"]))]), "2 geometries but 1");
}

#[test]
fn damage_never_causes_a_panic() {
    let corners = [(0.0, 0.0), (0.0, 9.0), (9.0, 0.0)].map(|(x, y)| Point::new(x, y));
    let shp = shp(&[Polygon::new(PolygonRing::Outer(corners.to_vec()))]);
    let dbf = dbf(&["Åsa"]);
    assert!(count_refusals(&shp, |shp| zipped(&[("shp", shp), ("dbf", &dbf)])) > 0);
    assert!(count_refusals(&dbf, |dbf| zipped(&[("shp", &shp), ("dbf", dbf)])) > 0);
}
