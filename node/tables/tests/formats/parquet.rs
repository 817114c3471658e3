//! Parquet files, written by the `parquet` crate.

use std::sync::Arc;

use dela_tables::schema::Status;
use dela_tables::{Column, Kind};
use parquet::basic::{Compression, Encoding, GzipLevel, ZstdLevel};
use parquet::column::writer::ColumnWriter;
use parquet::data_type::{ByteArray, Int96};
use parquet::file::metadata::KeyValue;
use parquet::file::properties::{
    EnabledStatistics, WriterProperties, WriterPropertiesBuilder, WriterVersion,
};
use parquet::file::writer::SerializedFileWriter;
use parquet::schema::parser::parse_message_type;

use super::{assert_refused, count_refusals, lines, remarks, table};
use crate::warning_codes;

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

fn write_with(fields: &str, groups: &[&[Leaf]], properties: WriterPropertiesBuilder) -> Vec<u8> {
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

fn write(fields: &str, leaves: &[Leaf]) -> Vec<u8> {
    write_with(fields, &[leaves], WriterProperties::builder())
}

#[test]
fn values_are_exact_and_have_their_declared_kind() {
    let number = Kind::Number;
    let date = Kind::Date;
    let text = Kind::Text;
    let wide = [(-1_234_567_890_123_456_789_012_345_i128).to_be_bytes(), 5_i128.to_be_bytes()];
    let cases = [
        ("boolean a", integers(&[1, 0]), ["true", "false"], Kind::Boolean),
        ("int32 a", integers(&[-7, 20_240_621]), ["-7", "20240621"], number),
        ("int32 a (INTEGER(32,false))", integers(&[-1, 0]), ["4294967295", "0"], number),
        ("float a", floats(&[0.1, 1.25]), ["0.1", "1.25"], number),
        ("double a", floats(&[1e300, f64::NAN]), ["1e+300", "NaN"], number),
        (
            "fixed_len_byte_array(2) a (FLOAT16)",
            bytes(&[[0, 0x3e], [0, 0xc0]]),
            ["1.5", "-2"],
            number,
        ),
        ("int64 a (DECIMAL(9,3))", integers(&[1_250, -5]), ["1.250", "-0.005"], number),
        (
            "fixed_len_byte_array(16) a (DECIMAL(38,2))",
            bytes(&wide),
            ["-12345678901234567890123.45", "0.05"],
            number,
        ),
        ("int32 a (DATE)", integers(&[19_895, -1]), ["2024-06-21", "1969-12-31"], date),
        (
            "int64 a (TIMESTAMP(MILLIS,true))",
            integers(&[1_718_973_005_250, -1]),
            ["2024-06-21T12:30:05.25Z", "1969-12-31T23:59:59.999Z"],
            date,
        ),
        (
            "int64 a (TIMESTAMP(NANOS,false))",
            integers(&[1, 0]),
            ["1970-01-01T00:00:00.000000001", "1970-01-01T00:00:00"],
            date,
        ),
        (
            "int96 a",
            integers(&[1_718_973_005, 0]),
            ["2024-06-21T12:30:05", "1970-01-01T00:00:00"],
            date,
        ),
        (
            "int32 a (TIME(MILLIS,false))",
            integers(&[45_005_000, 1]),
            ["12:30:05", "00:00:00.001"],
            text,
        ),
        ("binary a (STRING)", bytes(&["1480", "1,250"]), ["1480", "1,250"], text),
        ("binary a", bytes(&["Åsa".as_bytes(), b"\0\xff"]), ["Åsa", "0x00ff"], text),
    ];

    for (field, leaf, expected, kind) in cases {
        let table = table(write(&format!("required {field};"), &[leaf]));
        assert_eq!(lines(&table)[1..], expected, "{field}");
        assert_eq!((table.columns()[0].kind(), warning_codes(&table)), (kind, vec![]), "{field}");
        assert_eq!(table.status(), Status::Declared);
    }
}

/// Returns files with one column in every encoding and page version, and their expected cells.
fn encoded(rows: usize) -> Vec<(Vec<u8>, Vec<String>)> {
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
                let file = write_with(&format!("optional {field};"), &[&leaves], properties);
                files.push((file, cells.clone()));
            }
        }
    }
    files
}

#[test]
fn every_encoding_gives_what_the_crate_wrote() {
    for (number, (file, cells)) in encoded(1_000).into_iter().enumerate() {
        assert_eq!(lines(&table(file))[1..], cells, "file {number}");
    }
}

#[test]
fn every_codec_and_row_group_is_read() {
    for codec in [
        Compression::SNAPPY,
        Compression::GZIP(GzipLevel::default()),
        Compression::ZSTD(ZstdLevel::default()),
        Compression::LZ4,
        Compression::LZ4_RAW,
    ] {
        let groups: [&[Leaf]; 2] =
            [&[bytes(&["Åsa", "Ön"]), integers(&[1, 2])], &[bytes(&["Viken"]), integers(&[3])]];
        let properties = WriterProperties::builder().set_compression(codec);
        let file = write_with("required binary a (STRING); required int32 b;", &groups, properties);
        assert_eq!(lines(&table(file)), ["a|b", "Åsa|1", "Ön|2", "Viken|3"], "{codec}");
    }
}

/// Returns a file with three rows of a group, a list, a list of lists and a map.
fn nested() -> Vec<u8> {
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
    write(&fields.join(" "), &leaves)
}

#[test]
fn groups_become_columns_and_lists_become_json() {
    let expected = [
        "adress.gata|adress.nr|ord|matris|djup.key|djup.value",
        r#"Provgatan|1|["a\"",null,"b"]|[[1,2],[],null]|["x","y"]|[8,9]"#,
        "|2|[]|[[3]]|[]|[]",
        "|||[]|[]|[]",
    ];
    assert_eq!(lines(&table(nested())), expected);
}

#[test]
fn geoparquet_geometries_become_geojson_on_the_map() {
    let [x, y] = [674_032.5_f64, 6_580_822.0];
    // In WKB, the first byte is the byte order. Type 1 is a point, 1002 a line with heights, and 4
    // a multi-point.
    let point = [&[1, 1, 0, 0, 0][..], &x.to_le_bytes(), &y.to_le_bytes()].concat();
    let corners = [x, y, 3.0, x + 900.0, y, 4.0].map(f64::to_be_bytes).concat();
    let line = [&[0][..], &1_002_u32.to_be_bytes(), &2_u32.to_be_bytes(), &corners].concat();
    let points = [&[1, 4, 0, 0, 0, 1, 0, 0, 0][..], &point].concat();
    let geo =
        r#"{"columns":{"g":{"encoding":"WKB","crs":{"id":{"authority":"EPSG","code":3006}}}}}"#;
    let geo = vec![KeyValue::new("geo".to_owned(), geo.to_owned())];
    let properties = WriterProperties::builder().set_key_value_metadata(Some(geo));
    let table =
        table(write_with("required binary g;", &[&[bytes(&[point, line, points])]], properties));
    let expected = [
        r#"{"type":"Point","coordinates":[674032.5,6580822]}"#,
        r#"{"type":"LineString","coordinates":[[674032.5,6580822,3],[674932.5,6580822,4]]}"#,
        r#"{"type":"MultiPoint","coordinates":[[674032.5,6580822]]}"#,
    ];
    assert_eq!(lines(&table)[1..], expected);
    assert_eq!(table.places(&[0, 1, 2]).unwrap().rows, 3);
    assert_eq!(remarks(&table), ["The coordinates use EPSG 3006, not WGS 84."]);
}

#[test]
fn a_file_without_rows_keeps_its_columns() {
    let table = table(write_with("required int32 a;", &[], WriterProperties::builder()));
    assert_eq!((table.columns().iter().map(Column::name).collect(), table.rows()), (vec!["a"], 0));
}

#[test]
fn an_unreadable_file_is_refused_with_its_reason() {
    let mut file = write("required int32 kolumn;", &[integers(&[1, 2])]);
    assert_refused(&file[..file.len() - 1], "cut off");
    assert_refused([&file[..8], &file[20..]].concat(), "damaged");
    assert_refused(b"PARE\x01\x02\0\0\0\0PARE", "encrypted");

    // The codec follows the path of the column in the footer.
    let codec = file.windows(8).rposition(|bytes| bytes == b"kolumn\x15\0").unwrap() + 7;
    // Brotli is codec 4, which Thrift's zigzag encoding writes as 8.
    file[codec] = 8;
    assert_refused(&file, "Brotli");

    // A CSV file that begins with Parquet's signature is still read as CSV.
    assert_eq!(lines(&table("PAR1;PAR2\n1;2\n")), ["PAR1|PAR2", "1|2"]);
}

#[test]
fn a_file_that_expands_too_much_is_refused() {
    let properties =
        WriterProperties::builder().set_compression(Compression::ZSTD(ZstdLevel::default()));
    let file = write_with("required binary a;", &[&[bytes(&[vec![b'a'; 17 << 20]])]], properties);
    assert_refused(file, "too large");

    let deep = "required group g { ".repeat(40) + "required int32 a;" + &" }".repeat(40);
    assert_refused(write(&deep, &[integers(&[1])]), "damaged");
}

#[test]
fn damage_never_causes_a_panic() {
    for file in encoded(12).into_iter().map(|(file, _)| file).chain([nested()]) {
        assert!(count_refusals(&file, <[u8]>::to_vec) > file.len() / 2);
    }
}
