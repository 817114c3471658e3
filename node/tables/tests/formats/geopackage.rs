//! GeoPackage: types, geometries, coordinate systems, hostile schemas and the privacy check.

use dela_tables::{Hint, Kind, Table, check_privacy, read};
use rusqlite::{Connection, MAIN_DB};

use super::{assert_refused, read_all_tables, remarks};
use crate::privacy::{assert_clean, gzip, privacy_findings, privacy_report};
use crate::workbooks::zip_archive;
use crate::{
    assert_contains, assert_lacks_warning, column_keys, column_kind, column_kinds, column_values,
    data_rows, header_and_rows, table_sources, warning_codes, warning_messages,
};

const POINT: &str = r#"{"type":"Point","coordinates":[17.5,59.25]}"#;

/// Returns the sample file after some changes.
/// The changes are SQL. The sample has the layers `bad`, with two places, and `prov`, with two
/// samples.
fn sample_changed_by(changes: &str) -> Vec<u8> {
    let mut connection = Connection::open_in_memory().unwrap();
    connection.execute_batch(include_str!("../fixtures/geopackage.sql")).unwrap();
    connection.execute_batch(changes).unwrap();
    connection.serialize(MAIN_DB).unwrap().to_vec()
}

/// Returns the layer `bad` of the sample file after the SQL in `changes`.
fn first_layer_after(changes: &str) -> Table {
    read_all_tables(sample_changed_by(changes)).remove(0)
}

fn sample_file() -> Vec<u8> {
    sample_changed_by("")
}

/// Returns a statement that adds rows to the first layer. `name` is an expression of `n`.
fn sql_to_add_rows(count: usize, name: &str) -> String {
    format!(
        "WITH RECURSIVE s(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM s LIMIT {count})
         INSERT INTO bad (namn, kod) SELECT {name}, '1480' FROM s;"
    )
}

#[test]
fn each_layer_is_a_table_named_by_its_identifier_or_else_its_table() {
    let [places, samples] = read_all_tables(sample_file()).try_into().unwrap();

    assert_eq!(places.source(), "bad");
    assert_eq!(places.title(), Some("Badplatser"));
    assert_eq!(samples.source(), "prov");
    assert_eq!(samples.title(), Some("prov"));
}

#[test]
fn a_layer_of_features_has_its_geometry_last() {
    let places = &read_all_tables(sample_file())[0];

    let expected = ["fid|namn|kod|geometry", &format!("1|Åviken|0164|{POINT}"), "2|Alsjön|1480|"];
    assert_eq!(header_and_rows(places), expected);
    assert_eq!(column_kinds(places), [Kind::Number, Kind::Text, Kind::Text, Kind::Geometry]);
    assert_eq!(places.notes(), []);
}

#[test]
fn a_layer_of_attributes_has_its_declared_types() {
    use Kind::{Boolean, Date, Number, Text};
    // The columns are INTEGER, DATE, DATETIME, BOOLEAN, MEDIUMINT, FLOAT, REAL and BLOB.
    let samples = &read_all_tables(sample_file())[1];

    let expected = [
        "1|2025-06-01|2025-06-01T08:30:00.000Z|true|-3|17.1|1.125|0x00ff",
        "2|||false|1200|0.123456789012|1e+20|text",
    ];
    assert_eq!(data_rows(samples), expected);
    assert_eq!(column_kinds(samples), [Number, Date, Date, Boolean, Number, Number, Number, Text]);
    assert_eq!(samples.notes(), []);
}

#[test]
fn awkward_column_names_and_values_are_kept() {
    // The layer has the columns fid, geom, namn and kod. The default below is 2^53 + 1, which a
    // float cannot hold, and the new name is "Åby" in Latin-1.
    let table = first_layer_after(
        r#"ALTER TABLE bad ADD "a""; b" INTEGER DEFAULT 9007199254740993;
        ALTER TABLE bad ADD geometry TEXT;
        CREATE INDEX by_name ON bad (namn, kod, geom, "a""; b", geometry);
        UPDATE bad SET namn = CAST(X'C56279' AS TEXT), geom = NULL WHERE fid = 1;"#,
    );

    assert_eq!(column_keys(&table), ["fid", "namn", "kod", "a\"; b", "geometry", "geometry_2"]);
    assert_eq!(data_rows(&table)[0], "1|Åby|0164|9007199254740993||");
    assert_ne!(column_kind(&table, "a\"; b"), Kind::Number);
    assert_eq!(warning_codes(&table), ["encoding-mixed"]);
}

#[test]
fn the_descriptions_of_a_layer_and_its_columns_are_kept() {
    let table = first_layer_after(
        "UPDATE gpkg_contents SET description = 'Kommunens bad';
        CREATE TABLE gpkg_data_columns (table_name, column_name, description);
        INSERT INTO gpkg_data_columns VALUES ('BAD', 'kod', 'Kommunkod');",
    );

    assert_eq!(remarks(&table), ["Kommunens bad"]);
    assert_eq!(table.column("kod").unwrap().description(), Some("Kommunkod"));
}

#[test]
fn an_empty_layer_keeps_its_columns() {
    assert_eq!(header_and_rows(&first_layer_after("DELETE FROM bad")), ["fid|namn|kod|geometry"]);
}

// The types of geometries in WKB.
const POINT_TYPE: u32 = 1;
const LINE: u32 = 2;
const POLYGON: u32 = 3;
const CIRCULAR_ARC: u32 = 8;
const COMPOUND_CURVE: u32 = 9;
const CURVED_POLYGON: u32 = 10;
const MULTI_SURFACE: u32 = 12;
const POINT_WITH_HEIGHT: u32 = 1001;

// The flags in the header of a GeoPackage geometry.
const NO_FLAGS: u8 = 0;
const BOX_OF_SIX_NUMBERS: u8 = 4;
const INVALID_BOX: u8 = 0x0e;
const MARKED_EMPTY: u8 = 0x10;

fn hex_numbers(numbers: &[f64]) -> String {
    numbers.iter().map(|number| format!("{:016X}", number.to_bits())).collect::<Vec<_>>().concat()
}

/// Returns the start of a big-endian WKB geometry that has `count` parts or points, in hex.
fn wkb_head(kind: u32, count: u32) -> String {
    format!("00{kind:08X}{count:08X}")
}

fn wkb_point(kind: u32, coordinates: &[f64]) -> String {
    format!("00{kind:08X}{}", hex_numbers(coordinates))
}

fn wkb_line(two_points: [f64; 4]) -> String {
    wkb_head(LINE, 2) + &hex_numbers(&two_points)
}

fn layer_with_geometry(flags: u8, body: &str) -> Table {
    first_layer_after(&format!("UPDATE bad SET geom = X'475000{flags:02X}000010E6{body}'"))
}

#[track_caller]
fn assert_geometry_read_as(flags: u8, body: &str, geojson: &str) {
    let table = layer_with_geometry(flags, body);
    assert_eq!(column_values(&table, "geometry")[0], geojson, "{body}");
    assert_lacks_warning(&table, "values-left-out");
}

#[test]
fn a_bounding_box_before_a_geometry_is_skipped() {
    let body = hex_numbers(&[0.; 6]) + &wkb_point(POINT_WITH_HEIGHT, &[1., 2., 3.]);

    assert_geometry_read_as(BOX_OF_SIX_NUMBERS, &body, r#"{"type":"Point","coordinates":[1,2,3]}"#);
}

#[test]
fn curves_of_straight_lines_become_geojson() {
    let curve =
        wkb_head(COMPOUND_CURVE, 2) + &wkb_line([1., 2., 3., 4.]) + &wkb_line([3., 4., 1., 2.]);
    let surface = wkb_head(MULTI_SURFACE, 1) + &wkb_head(CURVED_POLYGON, 1) + &curve;

    let line = r#"{"type":"LineString","coordinates":[[1,2],[3,4],[1,2]]}"#;
    let polygon = r#"{"type":"MultiPolygon","coordinates":[[[[1,2],[3,4],[1,2]]]]}"#;
    assert_geometry_read_as(NO_FLAGS, &curve, line);
    assert_geometry_read_as(NO_FLAGS, &surface, polygon);
}

#[test]
fn an_empty_geometry_becomes_an_empty_cell() {
    assert_geometry_read_as(MARKED_EMPTY, &wkb_head(POLYGON, 0), "");
    assert_geometry_read_as(NO_FLAGS, &wkb_head(POLYGON, 0), "");
    assert_geometry_read_as(NO_FLAGS, &wkb_point(POINT_TYPE, &[f64::NAN; 2]), "");
}

#[test]
fn an_unsupported_or_damaged_geometry_is_left_out_with_a_warning() {
    let arc = wkb_head(CIRCULAR_ARC, 3) + &hex_numbers(&[0., 0., 1., 1., 2., 0.]);
    let endless_line = wkb_head(LINE, u32::MAX);
    let valid_line = wkb_line([1., 2., 3., 4.]);

    for (flags, body) in [(NO_FLAGS, arc), (NO_FLAGS, endless_line), (INVALID_BOX, valid_line)] {
        let table = layer_with_geometry(flags, &body);

        assert_eq!(column_values(&table, "geometry")[0], "", "{body}");
        assert_eq!(warning_codes(&table), ["values-left-out"], "{body}");
    }
}

/// Reads a layer in metres. `system` has the SQL values of its organisation, code and definition.
fn layer_in_system(system: &str) -> Table {
    first_layer_after(&format!(
        "INSERT INTO gpkg_spatial_ref_sys VALUES (7, {system});
             UPDATE gpkg_geometry_columns SET srs_id = 7;
             UPDATE bad SET geom = X'47500000000000070000000001412400000000000041590000000000FF'"
    ))
}

#[test]
fn a_supported_coordinate_system_is_a_remark() {
    let national = layer_in_system("'epsg', 3006, ''");
    let by_definition = layer_in_system(r#"'NONE', 7, 'PROJCS["SWEREF99_TM"]'"#);
    let local = layer_in_system("'EPSG', 3011, ''");

    assert_eq!(remarks(&national), ["The coordinates use EPSG 3006, not WGS 84."]);
    assert_contains(remarks(&by_definition)[0], "SWEREF99 TM");
    assert_contains(remarks(&local)[0], "EPSG 3011");
}

#[test]
fn an_unsupported_or_undefined_coordinate_system_is_a_warning() {
    let british = layer_in_system("'EPSG', 27700, ''");
    let undefined = layer_in_system("'NONE', -1, 'undefined'");

    assert_contains(warning_messages(&british)[0], "EPSG 27700");
    assert_contains(warning_messages(&undefined)[0], "does not specify");
}

#[track_caller]
fn assert_is_first_layer_of_sample(table: &Table) {
    assert_eq!(header_and_rows(table), header_and_rows(&first_layer_after("")));
}

#[test]
fn a_zipped_geopackage_is_read() {
    let tables = read_all_tables(zip_archive(&[("karta/a.GPKG", &sample_file())]));

    assert_eq!(tables[0].source(), "karta/a.GPKG/bad");
    assert_is_first_layer_of_sample(&tables[0]);
}

#[test]
fn a_gzipped_geopackage_is_read() {
    assert_is_first_layer_of_sample(&read_all_tables(gzip(&sample_file()))[0]);
}

#[test]
fn a_geopackage_without_its_application_id_is_read() {
    assert_is_first_layer_of_sample(&first_layer_after("PRAGMA application_id = 0"));
}

#[test]
fn a_file_in_wal_mode_is_read_with_a_warning() {
    // These two bytes of SQLite's header are 2 in WAL mode.
    let mut open = sample_file();
    open[18..20].fill(2);

    let table = &read_all_tables(open)[0];

    assert_is_first_layer_of_sample(table);
    assert_eq!(warning_codes(table), ["file-left-open"]);
}

#[test]
fn files_without_layers_are_refused_with_the_cause() {
    // The sample lists the layers "bad" and "prov" in gpkg_contents.
    for (sql, cause) in [
        (
            "PRAGMA application_id = 0; DROP TABLE gpkg_contents",
            "SQLite database, but not a GeoPackage",
        ),
        ("UPDATE gpkg_contents SET data_type = 'tiles'", "map tiles"),
        ("DELETE FROM gpkg_contents", "not listed as layers"),
        ("DELETE FROM gpkg_contents; DROP TABLE bad; DROP TABLE prov", "no layers"),
        ("DROP TABLE bad; DROP TABLE prov", "damaged"),
    ] {
        assert_refused(sample_changed_by(sql), cause);
    }
}

#[test]
fn a_truncated_file_is_refused() {
    let whole = sample_file();
    for length in [90, 512, whole.len() - 512, whole.len() - 1] {
        assert_refused(&whole[..length], "cut off");
    }
}

#[test]
fn damaged_files_are_read_or_refused_without_a_panic() {
    let added_rows = sql_to_add_rows(60, "'Bad'");
    let with_deleted_rows =
        sample_changed_by(&format!("{added_rows} DELETE FROM bad WHERE fid > 2"));
    let is_in_header = |at: usize| at < 108 || at % 512 < 12;
    let headers_and_a_sample =
        (0..with_deleted_rows.len()).filter(|at| is_in_header(*at) || at % 23 == 0);

    let mut refused = 0;
    for at in headers_and_a_sample {
        let mut changed = with_deleted_rows.clone();
        changed[at] ^= 0xff;
        let tables = read(&changed, Hint::default());
        check_privacy(&changed, "a.gpkg", &tables);
        refused += usize::from(tables.is_err());
    }

    assert!(refused > 50, "{refused}");
}

const ENDLESS_SELECT: &str = "WITH RECURSIVE s(n) AS (SELECT 1 UNION ALL SELECT n FROM s) SELECT";

#[test]
fn views_triggers_and_virtual_tables_are_never_run() {
    let tables = read_all_tables(sample_changed_by(&format!(
        "CREATE VIEW vy AS {ENDLESS_SELECT} count(*) FROM s;
         CREATE VIRTUAL TABLE rtree_bad USING rtree(id, a, b);
         CREATE TABLE extra (a);
         INSERT INTO gpkg_contents (table_name, data_type)
           VALUES ('vy', 'features'), ('rtree_bad', 'attributes');
         CREATE TRIGGER t AFTER UPDATE ON bad BEGIN {ENDLESS_SELECT} count(*) FROM s; END;"
    )));

    let expected = [
        "The file has views and virtual tables, which are not shown: vy, rtree_bad.",
        "The file has tables not listed as layers, which are not shown: extra.",
    ];
    assert_eq!(warning_messages(&tables[0]), expected);
    assert_eq!(table_sources(&tables), ["bad", "prov"]);
}

#[test]
fn a_generated_column_is_read_only_if_it_is_stored() {
    let tables = read_all_tables(sample_changed_by(
        "CREATE TABLE summa (a INT, b INT AS (a * 2) STORED);
         INSERT INTO summa VALUES (4);
         ALTER TABLE summa ADD stor AS (hex(zeroblob(a * 100000000)));
         INSERT INTO gpkg_contents (table_name, data_type)
           VALUES ('summa', 'attributes'), ('SUMMA', 'attributes');",
    ));

    assert_eq!(tables.len(), 3, "the new layer follows the sample's two, once");
    assert_eq!(header_and_rows(&tables[2]), ["a|b", "4|8"]);
    assert!(warning_messages(&tables[2])[0].ends_with("not shown: stor."));
}

#[test]
fn a_list_of_layers_that_is_a_view_is_refused() {
    let view = format!("CREATE VIEW gpkg_contents AS {ENDLESS_SELECT} n AS table_name FROM s");

    assert_refused(sample_changed_by(&format!("DROP TABLE gpkg_contents; {view}")), "damaged");
}

#[test]
fn a_long_default_value_cannot_multiply_the_work() {
    let rows = sql_to_add_rows(2_000, "n");
    let long = "x".repeat(50_000);
    let bytes =
        sample_changed_by(&format!("{rows} ALTER TABLE bad ADD lång TEXT DEFAULT '{long}'"));

    let table = &read_all_tables(&bytes)[0];

    assert!(!table.is_whole());
    assert!(table.rows() < 20, "{} rows", table.rows());
    assert_contains(&privacy_findings(&bytes, "a.gpkg")[0], "too large");
}

/// Checks that the changed sample has an identity number, both alone and in an archive.
#[track_caller]
fn assert_identity_number_is_found_after(sql: &str) {
    let bytes = sample_changed_by(sql);
    for (name, bytes) in [("a.zip", zip_archive(&[("a.gpkg", &bytes)])), ("a.gpkg", bytes)] {
        let found = privacy_findings(&bytes, name);
        assert!(
            found.iter().any(|finding| finding.contains("identity number")),
            "{sql}: {found:?}"
        );
    }
}

#[test]
fn a_geopackage_of_many_pages_passes_the_privacy_check() {
    assert_clean(&sample_changed_by(&sql_to_add_rows(500, "'Bad ' || n")), "a.gpkg");
}

#[test]
fn digits_in_adjacent_cells_make_no_identity_number() {
    let adjacent = sample_changed_by("INSERT INTO bad (namn, kod) VALUES ('Bad 121212', '-1212')");

    assert_clean(&adjacent, "a.gpkg");
}

#[test]
fn an_identity_number_is_found_in_a_row_even_after_it_is_deleted() {
    // The code follows the number without a delimiter, so a search of the bytes would miss it.
    let row = "INSERT INTO bad (namn, kod) VALUES ('19121212-1212', '1480');";
    let few = sql_to_add_rows(3, "'Bad'");
    let many = sql_to_add_rows(300, "'Bad'");

    // The sample's own rows have the ids 1 and 2.
    for sql in [
        row.to_owned(),
        format!("{row} DELETE FROM bad WHERE fid = 3"),
        format!("{row} {few} DELETE FROM bad WHERE fid = 3"),
        format!("{many} {row} {many} DELETE FROM bad WHERE namn LIKE '19%'"),
        format!("{few} {row} {few} DELETE FROM bad WHERE fid BETWEEN 5 AND 7"),
        format!("{many} {row} {many} DELETE FROM bad"),
    ] {
        assert_identity_number_is_found_after(&sql);
    }
}

#[test]
fn an_identity_number_is_found_outside_the_layers() {
    assert_identity_number_is_found_after(
        "CREATE TABLE extra (personnummer INT); INSERT INTO extra VALUES (191212121212)",
    );
    assert_identity_number_is_found_after(
        "UPDATE gpkg_contents SET description = 'Av 121212-1212'",
    );
}

#[test]
fn deleted_rows_are_a_finding_until_the_file_is_vacuumed() {
    let add_and_delete = sql_to_add_rows(300, "'Bad'") + " DELETE FROM bad WHERE fid > 2;";

    let found = privacy_findings(&sample_changed_by(&add_and_delete), "a.gpkg");

    assert_eq!(found, ["The file contains deleted rows that can be recovered."]);
    assert_clean(&sample_changed_by(&format!("{add_and_delete} VACUUM")), "a.gpkg");
}

#[test]
fn a_picture_in_a_geopackage_gives_a_privacy_warning() {
    let picture = privacy_report(
        &sample_changed_by("UPDATE prov SET bilaga = X'89504E470D0A1A0A0000'"),
        "a.gpkg",
    );

    assert_eq!(picture.findings, []);
    assert_eq!(picture.warnings.len(), 1);
}
