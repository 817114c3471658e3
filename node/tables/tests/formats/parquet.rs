//! Parquet files, written by the `parquet` crate.

use std::sync::Arc;

use dela_tables::Kind;
use dela_tables::schema::Status;
use parquet::basic::{Compression, Encoding, GzipLevel, ZstdLevel};
use parquet::column::writer::ColumnWriter;
use parquet::data_type::{ByteArray, Int96};
use parquet::file::metadata::KeyValue;
use parquet::file::properties::{
    EnabledStatistics, WriterProperties, WriterPropertiesBuilder, WriterVersion,
};
use parquet::file::writer::SerializedFileWriter;
use parquet::schema::parser::parse_message_type;

use super::{assert_refused, count_refused_corruptions, read_single_table, remarks};
use crate::{column_kinds, data_rows, header_and_rows};

/// The values of a column with their definition and repetition levels.
#[derive(Clone, Default)]
struct Leaf {
    integers: Vec<i64>,
    floats: Vec<f64>,
    bytes: Vec<Vec<u8>>,
    definitions: Option<Vec<i16>>,
    repetitions: Option<Vec<i16>>,
}

fn integers(values: &[i64]) -> Leaf {
    Leaf { integers: values.to_vec(), ..Leaf::default() }
}

fn floats(values: &[f64]) -> Leaf {
    Leaf { floats: values.to_vec(), ..Leaf::default() }
}

fn bytes(values: &[impl AsRef<[u8]>]) -> Leaf {
    Leaf { bytes: values.iter().map(|value| value.as_ref().to_vec()).collect(), ..Leaf::default() }
}

impl Leaf {
    fn defined(self, levels: &[i16]) -> Self {
        Self { definitions: Some(levels.to_vec()), ..self }
    }

    fn repeated(self, levels: &[i16]) -> Self {
        Self { repetitions: Some(levels.to_vec()), ..self }
    }

    #[expect(clippy::cast_possible_truncation, reason = "the values fit their columns")]
    fn write(&self, column: &mut ColumnWriter<'_>) {
        macro_rules! write_as {
            ($column:ident, $values:ident, $convert:expr) => {{
                let values: Vec<_> = self.$values.iter().cloned().map($convert).collect();
                let (definitions, repetitions) = (&self.definitions, &self.repetitions);
                $column.write_batch(&values, definitions.as_deref(), repetitions.as_deref())
            }};
        }
        // An INT96 timestamp has the nanoseconds of the day and the Julian day, where 1970-01-01 is
        // 2,440,588.
        let int96 = |seconds: i64| {
            let nanoseconds = seconds % 86_400 * 1_000_000_000;
            let parts =
                [nanoseconds & 0xffff_ffff, nanoseconds >> 32, seconds / 86_400 + 2_440_588];
            Int96::from(parts.map(|part| u32::try_from(part).unwrap()).to_vec())
        };
        match column {
            ColumnWriter::BoolColumnWriter(it) => write_as!(it, integers, |n| n == 1),
            ColumnWriter::Int32ColumnWriter(it) => write_as!(it, integers, |n| n as i32),
            ColumnWriter::Int64ColumnWriter(it) => write_as!(it, integers, |n| n),
            ColumnWriter::Int96ColumnWriter(it) => write_as!(it, integers, int96),
            ColumnWriter::FloatColumnWriter(it) => write_as!(it, floats, |n| n as f32),
            ColumnWriter::DoubleColumnWriter(it) => write_as!(it, floats, |n| n),
            ColumnWriter::ByteArrayColumnWriter(it) => write_as!(it, bytes, ByteArray::from),
            ColumnWriter::FixedLenByteArrayColumnWriter(it) => write_as!(it, bytes, Into::into),
        }
        .unwrap();
    }
}

fn parquet_with_properties(
    fields: &str,
    groups: &[&[Leaf]],
    properties: WriterPropertiesBuilder,
) -> Vec<u8> {
    let schema = Arc::new(parse_message_type(&format!("message m {{ {fields} }}")).unwrap());
    let properties = Arc::new(properties.set_statistics_enabled(EnabledStatistics::None).build());
    let mut writer = SerializedFileWriter::new(Vec::new(), schema, properties).unwrap();
    for leaves in groups {
        let mut group = writer.next_row_group().unwrap();
        for leaf in *leaves {
            let mut column = group.next_column().unwrap().unwrap();
            leaf.write(column.untyped());
            column.close().unwrap();
        }
        group.close().unwrap();
    }
    writer.into_inner().unwrap()
}

fn parquet_with(fields: &str, leaves: &[Leaf]) -> Vec<u8> {
    parquet_with_properties(fields, &[leaves], WriterProperties::builder())
}

/// Writes one column with a Parquet type, and checks the cells and the kind that are read.
#[track_caller]
fn assert_column_read_as(field: &str, values: Leaf, kind: Kind, cells: [&str; 2]) {
    let table = read_single_table(parquet_with(&format!("required {field};"), &[values]));
    assert_eq!(data_rows(&table), cells, "{field}");
    assert_eq!(column_kinds(&table), [kind], "{field}");
    assert_eq!(table.warnings(), [], "{field}");
    assert_eq!(table.status(), Status::Declared);
}

#[test]
fn booleans_are_read_as_true_and_false() {
    assert_column_read_as("boolean a", integers(&[1, 0]), Kind::Boolean, ["true", "false"]);
}

#[test]
fn numbers_are_read_exactly() {
    let half_floats = [[0, 0x3e], [0, 0xc0]];
    let wide = [(-1_234_567_890_123_456_789_012_345_i128).to_be_bytes(), 5_i128.to_be_bytes()];

    for (field, values, cells) in [
        ("int32 a", integers(&[-7, 20_240_621]), ["-7", "20240621"]),
        ("int32 a (INTEGER(32,false))", integers(&[-1, 0]), ["4294967295", "0"]),
        ("float a", floats(&[0.1, 1.25]), ["0.1", "1.25"]),
        ("double a", floats(&[1e300, f64::NAN]), ["1e+300", "NaN"]),
        ("fixed_len_byte_array(2) a (FLOAT16)", bytes(&half_floats), ["1.5", "-2"]),
        ("int64 a (DECIMAL(9,3))", integers(&[1_250, -5]), ["1.250", "-0.005"]),
        (
            "fixed_len_byte_array(16) a (DECIMAL(38,2))",
            bytes(&wide),
            ["-12345678901234567890123.45", "0.05"],
        ),
    ] {
        assert_column_read_as(field, values, Kind::Number, cells);
    }
}

#[test]
fn dates_and_timestamps_are_read_in_iso_form() {
    for (field, since_1970, cells) in [
        ("int32 a (DATE)", [19_895, -1], ["2024-06-21", "1969-12-31"]),
        (
            "int64 a (TIMESTAMP(MILLIS,true))",
            [1_718_973_005_250, -1],
            ["2024-06-21T12:30:05.25Z", "1969-12-31T23:59:59.999Z"],
        ),
        (
            "int64 a (TIMESTAMP(NANOS,false))",
            [1, 0],
            ["1970-01-01T00:00:00.000000001", "1970-01-01T00:00:00"],
        ),
        ("int96 a", [1_718_973_005, 0], ["2024-06-21T12:30:05", "1970-01-01T00:00:00"]),
    ] {
        assert_column_read_as(field, integers(&since_1970), Kind::Date, cells);
    }
}

#[test]
fn times_of_day_are_read_as_text() {
    let times = integers(&[45_005_000, 1]);

    assert_column_read_as(
        "int32 a (TIME(MILLIS,false))",
        times,
        Kind::Text,
        ["12:30:05", "00:00:00.001"],
    );
}

#[test]
fn strings_stay_text_even_if_they_look_like_numbers() {
    assert_column_read_as(
        "binary a (STRING)",
        bytes(&["1480", "1,250"]),
        Kind::Text,
        ["1480", "1,250"],
    );
}

#[test]
fn bytes_are_read_as_utf_8_or_else_as_hex() {
    let values = bytes(&["Åsa".as_bytes(), b"\0\xff"]);

    assert_column_read_as("binary a", values, Kind::Text, ["Åsa", "0x00ff"]);
}

/// Returns files with one column in every encoding and page version, and their expected cells.
fn files_in_every_encoding(rows: usize) -> Vec<(Vec<u8>, Vec<String>)> {
    use Encoding::{
        BYTE_STREAM_SPLIT, DELTA_BINARY_PACKED, DELTA_BYTE_ARRAY, DELTA_LENGTH_BYTE_ARRAY, PLAIN,
        RLE,
    };
    let mut random = oorandom::Rand32::new(32);
    // Level 0 is a null, which every seventh row and rows 100 to 149 have.
    let levels: Vec<i16> = (0..rows).map(|row| i16::from(row % 7 != 3 && row / 50 != 2)).collect();
    let present = levels.iter().filter(|level| **level == 1);
    let numbers: Vec<i64> =
        present.map(|_| i64::from(random.rand_i32() >> random.rand_range(0..32))).collect();

    let texts = |format: fn(&i64) -> String| numbers.iter().map(format).collect::<Vec<_>>();
    let plain = texts(i64::to_string);
    let words = texts(|number| format!("Prov {number}"));
    let bits: Vec<i64> = numbers.iter().map(|number| number & 1).collect();

    let integer = [PLAIN, DELTA_BINARY_PACKED, BYTE_STREAM_SPLIT];
    let columns = [
        ("int32 a", integers(&numbers), plain.clone(), &integer[..]),
        ("int64 a", integers(&numbers), plain, &integer),
        (
            "boolean a",
            integers(&bits),
            texts(|number| (number & 1 == 1).to_string()),
            &[PLAIN, RLE],
        ),
        ("binary a", bytes(&words), words, &[PLAIN, DELTA_LENGTH_BYTE_ARRAY, DELTA_BYTE_ARRAY]),
    ];

    let mut files = Vec::new();
    for (field, leaf, texts, encodings) in columns {
        let mut texts = texts.into_iter();
        let cell = |level: &i16| if *level == 1 { texts.next().unwrap() } else { String::new() };
        let cells: Vec<String> = levels.iter().map(cell).collect();
        let leaves = [leaf.defined(&levels)];

        for version in [WriterVersion::PARQUET_1_0, WriterVersion::PARQUET_2_0] {
            // `None` stands for dictionary encoding.
            for encoding in encodings.iter().map(Some).chain([None]) {
                let properties = WriterProperties::builder()
                    .set_writer_version(version)
                    .set_write_batch_size(300)
                    .set_data_page_row_count_limit(300)
                    .set_dictionary_enabled(encoding.is_none())
                    .set_encoding(*encoding.unwrap_or(&PLAIN));
                let file =
                    parquet_with_properties(&format!("optional {field};"), &[&leaves], properties);
                files.push((file, cells.clone()));
            }
        }
    }
    files
}

#[test]
fn every_encoding_gives_what_the_crate_wrote() {
    for (number, (file, cells)) in files_in_every_encoding(1_000).into_iter().enumerate() {
        assert_eq!(header_and_rows(&read_single_table(file))[1..], cells, "file {number}");
    }
}

#[test]
fn every_codec_and_row_group_is_read() {
    let fields = "required binary a (STRING); required int32 b;";
    let first_group = [bytes(&["Åsa", "Ön"]), integers(&[1, 2])];
    let second_group = [bytes(&["Viken"]), integers(&[3])];

    for codec in [
        Compression::SNAPPY,
        Compression::GZIP(GzipLevel::default()),
        Compression::ZSTD(ZstdLevel::default()),
        Compression::LZ4,
        Compression::LZ4_RAW,
    ] {
        let properties = WriterProperties::builder().set_compression(codec);
        let file = parquet_with_properties(fields, &[&first_group, &second_group], properties);

        let table = read_single_table(file);

        assert_eq!(header_and_rows(&table), ["a|b", "Åsa|1", "Ön|2", "Viken|3"], "{codec}");
    }
}

/// Returns a file with three rows of a group, a list, a list of lists and a map.
fn file_with_nested_columns() -> Vec<u8> {
    let list = |name: &str, element: &str| {
        format!("optional group {name} (LIST) {{ repeated group list {{ {element} }} }}")
    };
    let fields = [
        "optional group adress { optional binary gata (STRING); required int32 nr; }".to_owned(),
        list("ord", "optional binary element (STRING);"),
        list("matris", &list("element", "required int32 element;")),
        "required group djup (MAP) { repeated group key_value {
            required binary key (STRING); required int32 value; } }"
            .to_owned(),
    ];
    let leaves = [
        bytes(&["Provgatan"]).defined(&[2, 1, 0]),
        integers(&[1, 2]).defined(&[1, 1, 0]),
        bytes(&["a\"", "b"]).defined(&[3, 2, 3, 1, 0]).repeated(&[0, 1, 1, 0, 0]),
        integers(&[1, 2, 3]).defined(&[4, 4, 3, 2, 4, 1]).repeated(&[0, 2, 1, 1, 0, 0]),
        bytes(&["x", "y"]).defined(&[1, 1, 0, 0]).repeated(&[0, 1, 0, 0]),
        integers(&[8, 9]).defined(&[1, 1, 0, 0]).repeated(&[0, 1, 0, 0]),
    ];
    parquet_with(&fields.join(" "), &leaves)
}

#[test]
fn groups_become_columns_and_lists_become_json() {
    // "adress" is a group, "ord" a list, "matris" a list of lists, and "djup" a map.
    let table = read_single_table(file_with_nested_columns());

    let expected = [
        "adress.gata|adress.nr|ord|matris|djup.key|djup.value",
        r#"Provgatan|1|["a\"",null,"b"]|[[1,2],[],null]|["x","y"]|[8,9]"#,
        "|2|[]|[[3]]|[]|[]",
        "|||[]|[]|[]",
    ];
    assert_eq!(header_and_rows(&table), expected);
}

// In WKB, the first byte is the byte order, and the type follows it.

fn wkb_point(x: f64, y: f64) -> Vec<u8> {
    [&[1, 1, 0, 0, 0][..], &x.to_le_bytes(), &y.to_le_bytes()].concat()
}

fn big_endian_wkb_line_with_heights(ends: [[f64; 3]; 2]) -> Vec<u8> {
    let corners: Vec<u8> = ends.concat().into_iter().flat_map(f64::to_be_bytes).collect();
    [&[0][..], &1_002_u32.to_be_bytes(), &2_u32.to_be_bytes(), &corners].concat()
}

fn wkb_multi_point_of(point: &[u8]) -> Vec<u8> {
    [&[1, 4, 0, 0, 0, 1, 0, 0, 0][..], point].concat()
}

fn geoparquet_in_epsg_3006(geometries: &[Vec<u8>]) -> Vec<u8> {
    let geo =
        r#"{"columns":{"g":{"encoding":"WKB","crs":{"id":{"authority":"EPSG","code":3006}}}}}"#;
    let geo = vec![KeyValue::new("geo".to_owned(), geo.to_owned())];
    let properties = WriterProperties::builder().set_key_value_metadata(Some(geo));
    parquet_with_properties("required binary g;", &[&[bytes(geometries)]], properties)
}

#[test]
fn geoparquet_geometries_become_geojson_on_the_map() {
    let [x, y] = [674_032.5_f64, 6_580_822.0];
    let point = wkb_point(x, y);
    let line = big_endian_wkb_line_with_heights([[x, y, 3.0], [x + 900.0, y, 4.0]]);
    let multi_point = wkb_multi_point_of(&point);

    let table = read_single_table(geoparquet_in_epsg_3006(&[point, line, multi_point]));

    let expected = [
        r#"{"type":"Point","coordinates":[674032.5,6580822]}"#,
        r#"{"type":"LineString","coordinates":[[674032.5,6580822,3],[674932.5,6580822,4]]}"#,
        r#"{"type":"MultiPoint","coordinates":[[674032.5,6580822]]}"#,
    ];
    assert_eq!(data_rows(&table), expected);
    assert_eq!(table.places(&[0, 1, 2]).unwrap().rows, 3);
    assert_eq!(remarks(&table), ["The coordinates use EPSG 3006, not WGS 84."]);
}

#[test]
fn a_file_without_rows_keeps_its_columns() {
    let table = read_single_table(parquet_with_properties(
        "required int32 a;",
        &[],
        WriterProperties::builder(),
    ));

    assert_eq!(table.columns()[0].name(), "a");
    assert_eq!(header_and_rows(&table), ["a"]);
}

#[test]
fn an_unreadable_file_is_refused_with_its_reason() {
    let file = parquet_with("required int32 kolumn;", &[integers(&[1, 2])]);

    assert_refused(&file[..file.len() - 1], "cut off");
    assert_refused([&file[..8], &file[20..]].concat(), "damaged");
    assert_refused(b"PARE\x01\x02\0\0\0\0PARE", "encrypted");
}

#[test]
fn a_file_compressed_with_brotli_is_refused() {
    let mut file = parquet_with("required int32 kolumn;", &[integers(&[1, 2])]);
    // The codec follows the path of the column in the footer.
    let codec = file.windows(8).rposition(|bytes| bytes == b"kolumn\x15\0").unwrap() + 7;
    // Brotli is codec 4, which Thrift's zigzag encoding writes as 8.
    file[codec] = 8;

    assert_refused(&file, "Brotli");
}

#[test]
fn a_csv_file_that_begins_with_parquets_signature_is_read_as_csv() {
    assert_eq!(header_and_rows(&read_single_table("PAR1;PAR2\n1;2\n")), ["PAR1|PAR2", "1|2"]);
}

#[test]
fn a_file_that_expands_too_much_is_refused() {
    let zstd = Compression::ZSTD(ZstdLevel::default());
    let properties = WriterProperties::builder().set_compression(zstd);
    let value_of_17_mib = bytes(&[vec![b'a'; 17 << 20]]);
    let file = parquet_with_properties("required binary a;", &[&[value_of_17_mib]], properties);

    assert_refused(file, "too large");
}

#[test]
fn a_schema_that_is_nested_too_deeply_is_refused() {
    let deep = "required group g { ".repeat(40) + "required int32 a;" + &" }".repeat(40);

    assert_refused(parquet_with(&deep, &[integers(&[1])]), "damaged");
}

#[test]
fn damage_never_causes_a_panic() {
    for file in files_in_every_encoding(12)
        .into_iter()
        .map(|(file, _)| file)
        .chain([file_with_nested_columns()])
    {
        assert!(count_refused_corruptions(&file) > file.len() / 2);
    }
}
