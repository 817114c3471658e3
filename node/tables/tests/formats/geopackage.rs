//! GeoPackage: types, geometries, coordinate systems, hostile schemas and the privacy check.

use dela_tables::{Column, Hint, Kind, PrivacyReport, Table, check_privacy, read};
use rusqlite::{Connection, MAIN_DB};

use super::{assert_refused, lines, remarks, tables, warnings};
use crate::privacy::{gzip, messages, report};
use crate::warning_codes;
use crate::workbooks::packed;

const POINT: &str = r#"{"type":"Point","coordinates":[17.5,59.25]}"#;

/// Returns the sample file after some changes.
/// The changes are SQL. The sample has the layers `bad`, with two places, and `prov`, with two
/// samples.
fn file(changes: &str) -> Vec<u8> {
    let mut connection = Connection::open_in_memory().unwrap();
    connection.execute_batch(include_str!("../fixtures/geopackage.sql")).unwrap();
    connection.execute_batch(changes).unwrap();
    connection.serialize(MAIN_DB).unwrap().to_vec()
}

/// Returns the layer `bad` of the sample file after the SQL in `changes`.
fn first(changes: &str) -> Table {
    tables(file(changes)).remove(0)
}

fn kinds(table: &Table) -> Vec<Kind> {
    table.columns().iter().map(Column::kind).collect()
}

/// Returns a statement that adds rows to the first layer. `name` is an expression of `n`.
fn add_rows(count: usize, name: &str) -> String {
    format!(
        "WITH RECURSIVE s(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM s LIMIT {count})
         INSERT INTO bad (namn, kod) SELECT {name}, '1480' FROM s;"
    )
}

#[test]
fn each_layer_is_a_table_with_its_declared_types() {
    use Kind::{Boolean, Date, Geometry, Number, Text};
    let [places, samples] = &tables(file(""))[..] else { panic!("two layers") };
    assert_eq!((places.source(), places.title()), ("bad", Some("Badplatser")));
    assert_eq!(
        lines(places),
        ["fid|namn|kod|geometry", &format!("1|Åviken|0164|{POINT}"), "2|Alsjön|1480|"]
    );
    assert_eq!(kinds(places), [Number, Text, Text, Geometry]);
    assert_eq!((samples.source(), samples.title()), ("prov", Some("prov")));
    assert_eq!(
        lines(samples)[1..],
        [
            "1|2025-06-01|2025-06-01T08:30:00.000Z|true|-3|17.1|1.125|0x00ff",
            "2|||false|1200|0.123456789012|1e+20|text"
        ]
    );
    assert_eq!(kinds(samples), [Number, Date, Date, Boolean, Number, Number, Number, Text]);
    assert!(places.notes().is_empty() && samples.notes().is_empty());
}

#[test]
fn names_descriptions_and_odd_values_are_kept() {
    // The default is 2^53 + 1, which a float cannot hold, and the new name is "Åby" in Latin-1.
    let table = first(
        r#"ALTER TABLE bad ADD "a""; b" INTEGER DEFAULT 9007199254740993;
        ALTER TABLE bad ADD geometry TEXT;
        CREATE INDEX by_name ON bad (namn, kod, geom, "a""; b", geometry);
        UPDATE bad SET namn = CAST(X'C56279' AS TEXT), geom = NULL WHERE fid = 1;
        UPDATE gpkg_contents SET description = 'Kommunens bad';
        CREATE TABLE gpkg_data_columns (table_name, column_name, description);
        INSERT INTO gpkg_data_columns VALUES ('BAD', 'kod', 'Kommunkod');"#,
    );
    assert_eq!(
        lines(&table)[..2],
        ["fid|namn|kod|a\"; b|geometry|geometry_2", "1|Åby|0164|9007199254740993||"]
    );
    assert_ne!(kinds(&table)[3], Kind::Number);
    assert_eq!(table.columns()[2].description(), Some("Kommunkod"));
    assert_eq!(
        (remarks(&table), warning_codes(&table)),
        (vec!["Kommunens bad"], vec!["encoding-mixed"])
    );
    assert_eq!(lines(&first("DELETE FROM bad")), ["fid|namn|kod|geometry"]);
}

#[test]
fn geometries_become_geojson_or_a_warning() {
    let points = |numbers: &[f64]| -> String {
        numbers
            .iter()
            .map(|number| format!("{:016X}", number.to_bits()))
            .collect::<Vec<_>>()
            .concat()
    };
    // The bodies are big-endian WKB. Type 2 is a line, 3 a polygon, 8 a circular arc, 9 a compound
    // curve, 10 a curved polygon, 12 a multi-surface, and 0x3E9 a point with a height.
    let head = |kind: u32, count: u32| format!("00{kind:08X}{count:08X}");
    let line = |numbers: [f64; 4]| head(2, 2) + &points(&numbers);
    let compound = head(9, 2) + &line([1., 2., 3., 4.]) + &line([3., 4., 1., 2.]);
    let surface = head(12, 1) + &head(10, 1) + &compound;
    let in_box = points(&[0.; 6]) + "00000003E9" + &points(&[1., 2., 3.]);

    // Flag 4 announces a bounding box of six numbers, 0x10 an empty geometry, and 0x0e an invalid
    // box.
    for (flags, body, expected) in [
        (4, in_box, Some(r#"{"type":"Point","coordinates":[1,2,3]}"#)),
        (0, compound, Some(r#"{"type":"LineString","coordinates":[[1,2],[3,4],[1,2]]}"#)),
        (0, surface, Some(r#"{"type":"MultiPolygon","coordinates":[[[[1,2],[3,4],[1,2]]]]}"#)),
        (0x10, head(3, 0), Some("")),
        (0, head(3, 0), Some("")),
        (0, format!("0000000001{}", points(&[f64::NAN; 2])), Some("")),
        (0, head(8, 3) + &points(&[0., 0., 1., 1., 2., 0.]), None),
        (0, head(2, u32::MAX), None),
        (0x0e, line([1., 2., 3., 4.]), None),
    ] {
        let table = first(&format!("UPDATE bad SET geom = X'475000{flags:02X}000010E6{body}'"));
        assert_eq!(table.columns()[3].value(0), expected.unwrap_or_default(), "{body}");
        assert_eq!(warning_codes(&table) == ["values-left-out"], expected.is_none(), "{body}");
    }
}

#[test]
fn the_stated_coordinate_system_is_reported() {
    let with = |system: &str| {
        first(&format!(
            "INSERT INTO gpkg_spatial_ref_sys VALUES (7, {system});
             UPDATE gpkg_geometry_columns SET srs_id = 7;
             UPDATE bad SET geom = X'47500000000000070000000001412400000000000041590000000000FF'"
        ))
    };
    assert_eq!(remarks(&with("'epsg', 3006, ''")), ["The coordinates use EPSG 3006, not WGS 84."]);
    assert!(remarks(&with(r#"'NONE', 7, 'PROJCS["SWEREF99_TM"]'"#))[0].contains("SWEREF99 TM"));
    assert!(remarks(&with("'EPSG', 3011, ''"))[0].contains("EPSG 3011"));
    assert!(warnings(&with("'EPSG', 27700, ''"))[0].contains("EPSG 27700"));
    assert!(warnings(&with("'NONE', -1, 'undefined'"))[0].contains("does not specify"));
}

#[test]
fn packed_files_and_files_in_wal_mode_are_read() {
    let expected = lines(&first(""));
    let zipped = tables(packed(&[("karta/a.GPKG", &file(""))]));
    assert_eq!((zipped[0].source(), lines(&zipped[0])), ("karta/a.GPKG/bad", expected.clone()));
    assert_eq!(lines(&tables(gzip(&file("")))[0]), expected);
    assert_eq!(lines(&first("PRAGMA application_id = 0")), expected);

    // These two bytes of SQLite's header are 2 in WAL mode.
    let mut open = file("");
    open[18..20].fill(2);
    let table = &tables(open)[0];
    assert_eq!((lines(table), warning_codes(table)), (expected, vec!["file-left-open"]));
}

#[test]
fn files_without_layers_are_refused_with_the_cause() {
    let plain = file("PRAGMA application_id = 0; DROP TABLE gpkg_contents");
    assert_refused(plain, "SQLite database, but not a GeoPackage");
    assert_refused(file("UPDATE gpkg_contents SET data_type = 'tiles'"), "map tiles");
    assert_refused(file("DELETE FROM gpkg_contents"), "not listed as layers");
    assert_refused(file("DELETE FROM gpkg_contents; DROP TABLE bad; DROP TABLE prov"), "no layers");
    assert_refused(file("DROP TABLE bad; DROP TABLE prov"), "damaged");
    let whole = file("");
    for length in [90, 512, whole.len() - 512, whole.len() - 1] {
        assert_refused(&whole[..length], "cut off");
    }
}

#[test]
fn damaged_files_are_read_or_refused_without_a_panic() {
    let whole = file(&format!("{} DELETE FROM bad WHERE fid > 2", add_rows(60, "'Bad'")));
    let mut refused = 0;
    // The file header, the header of each page, and a sample of the rest.
    for at in (0..whole.len()).filter(|at| *at < 108 || at % 512 < 12 || at % 23 == 0) {
        let mut changed = whole.clone();
        changed[at] ^= 0xff;
        let tables = read(&changed, Hint::default());
        check_privacy(&changed, "a.gpkg", &tables);
        refused += usize::from(tables.is_err());
    }
    assert!(refused > 50, "{refused}");
}

#[test]
fn sql_in_the_file_is_never_run() {
    const ENDLESS: &str = "WITH RECURSIVE s(n) AS (SELECT 1 UNION ALL SELECT n FROM s) SELECT";
    let all = tables(file(&format!(
        "CREATE VIEW vy AS {ENDLESS} count(*) FROM s;
         CREATE VIRTUAL TABLE rtree_bad USING rtree(id, a, b);
         CREATE TABLE extra (a);
         CREATE TABLE summa (a INT, b INT AS (a * 2) STORED);
         INSERT INTO summa VALUES (4);
         ALTER TABLE summa ADD stor AS (hex(zeroblob(a * 100000000)));
         INSERT INTO gpkg_contents (table_name, data_type) VALUES ('vy', 'features'),
           ('rtree_bad', 'attributes'), ('summa', 'attributes'), ('SUMMA', 'attributes');
         CREATE TRIGGER t AFTER UPDATE ON bad BEGIN {ENDLESS} count(*) FROM s; END;"
    )));
    assert_eq!(
        warnings(&all[0]),
        [
            "The file has views and virtual tables, which are not shown: vy, rtree_bad.",
            "The file has tables not listed as layers, which are not shown: extra."
        ]
    );
    assert_eq!((all.len(), lines(&all[2])), (3, vec!["a|b".to_owned(), "4|8".to_owned()]));
    assert!(warnings(&all[2])[0].ends_with("not shown: stor."));

    let contents = "DROP TABLE gpkg_contents; CREATE VIEW gpkg_contents AS";
    assert_refused(file(&format!("{contents} {ENDLESS} n AS table_name FROM s")), "damaged");
}

#[test]
fn a_long_default_value_cannot_multiply_the_work() {
    let rows = add_rows(2_000, "n");
    let long = "x".repeat(50_000);
    let bytes = file(&format!("{rows} ALTER TABLE bad ADD lång TEXT DEFAULT '{long}'"));
    let table = &tables(&bytes)[0];
    assert!(!table.is_whole() && table.rows() < 20, "{} rows", table.rows());
    assert!(messages(&bytes, "a.gpkg")[0].contains("too large"));
}

#[test]
fn the_privacy_check_covers_all_tables_and_deleted_rows() {
    assert_eq!(report(&file(&add_rows(500, "'Bad ' || n")), "a.gpkg"), PrivacyReport::default());
    let adjacent = file("INSERT INTO bad (namn, kod) VALUES ('Bad 121212', '-1212')");
    assert_eq!(report(&adjacent, "a.gpkg"), PrivacyReport::default());

    // The code follows the number without a delimiter, so a search of the bytes would miss it.
    let row = "INSERT INTO bad (namn, kod) VALUES ('19121212-1212', '1480');";
    let few = add_rows(3, "'Bad'");
    let many = add_rows(300, "'Bad'");
    for changes in [
        row.to_owned(),
        format!("{row} DELETE FROM bad WHERE fid = 3"),
        format!("{row} {few} DELETE FROM bad WHERE fid = 3"),
        format!("{many} {row} {many} DELETE FROM bad WHERE namn LIKE '19%'"),
        format!("{few} {row} {few} DELETE FROM bad WHERE fid BETWEEN 5 AND 7"),
        format!("{many} {row} {many} DELETE FROM bad"),
        "CREATE TABLE extra (personnummer INT); INSERT INTO extra VALUES (191212121212)".to_owned(),
        "UPDATE gpkg_contents SET description = 'Av 121212-1212'".to_owned(),
    ] {
        let bytes = file(&changes);
        for (name, bytes) in [("a.zip", packed(&[("a.gpkg", &bytes)])), ("a.gpkg", bytes)] {
            let found = messages(&bytes, name);
            assert!(found.iter().any(|it| it.contains("identity number")), "{changes}: {found:?}");
        }
    }

    let deleted = format!("{many} DELETE FROM bad WHERE fid > 2;");
    let found = messages(&file(&deleted), "a.gpkg");
    assert_eq!(found, ["The file contains deleted rows that can be recovered."]);
    assert_eq!(report(&file(&format!("{deleted} VACUUM")), "a.gpkg"), PrivacyReport::default());
}

#[test]
fn a_picture_in_a_geopackage_gives_a_privacy_warning() {
    let picture = report(&file("UPDATE prov SET bilaga = X'89504E470D0A1A0A0000'"), "a.gpkg");
    assert_eq!((picture.findings.len(), picture.warnings.len()), (0, 1));
}
