//! Zip archives of several tables: names, order, and members that cannot be read.

use std::io::{Cursor, Read as _, Write as _};

use dela_tables::{Hint, Table, read, read_with};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipArchive, ZipWriter};

use crate::privacy::gzip;
use crate::workbooks::packed;
use crate::workbooks::writer::{text, xlsx};
use crate::{shown, tables};

const CSV: &[u8] = b"Ort;Antal\nProvby;1\nExempelby;2\n";
const PROSE: &[u8] =
    "Detta är badvatten, mätt varje vecka.\nFrågor, tack, till kommunen.\n".as_bytes();

fn sources(tables: &[Table]) -> Vec<String> {
    tables.iter().map(|table| table.schema().source).collect()
}

/// Replaces every occurrence of `old` with `new`, which must have the same length.
fn replace(mut bytes: Vec<u8>, old: &[u8], new: &[u8]) -> Vec<u8> {
    while let Some(at) = bytes.windows(old.len()).position(|window| window == old) {
        bytes[at..at + old.len()].copy_from_slice(new);
    }
    bytes
}

/// Returns the members of a shapefile with one point and one attribute.
pub(crate) fn shapefile(value: &str) -> [(&'static str, Vec<u8>); 3] {
    let [mut shp, mut shx, mut dbf] = [(); 3].map(|()| Cursor::new(Vec::new()));
    let fields = shapefile::dbase::TableWriterBuilder::new()
        .add_character_field("Text".try_into().unwrap(), 13)
        .add_character_field("Kod".try_into().unwrap(), 4);
    let mut record = shapefile::dbase::Record::default();
    for (name, value) in [("Text", value), ("Kod", "0164")] {
        record.insert(name.to_owned(), value.to_owned().into());
    }
    let shapes = shapefile::ShapeWriter::with_shx(&mut shp, &mut shx);
    let mut writer = shapefile::Writer::new(shapes, fields.build_with_dest(&mut dbf));
    writer.write_shape_and_record(&shapefile::Point::new(15.5, 59.5), &record).unwrap();
    drop(writer);
    [("k/bad.shp", shp), ("k/bad.shx", shx), ("k/BAD.DBF", dbf)]
        .map(|(name, bytes)| (name, bytes.into_inner()))
}

pub(crate) fn packed_vectors(members: &[(&str, Vec<u8>)]) -> Vec<u8> {
    packed(&members.iter().map(|(name, bytes)| (*name, &bytes[..])).collect::<Vec<_>>())
}

/// Returns a Parquet file with one compressed column of text.
pub(crate) fn parquet(values: &[&str]) -> Vec<u8> {
    use parquet::data_type::{ByteArray, ByteArrayType};
    use parquet::file::properties::{EnabledStatistics, WriterProperties};

    let schema = "message rows { required binary Text (STRING); }";
    let schema = parquet::schema::parser::parse_message_type(schema).unwrap();
    let properties = WriterProperties::builder()
        .set_compression(parquet::basic::Compression::GZIP(parquet::basic::GzipLevel::default()))
        .set_statistics_enabled(EnabledStatistics::None);
    let mut writer = parquet::file::writer::SerializedFileWriter::new(
        Vec::new(),
        schema.into(),
        properties.build().into(),
    )
    .unwrap();
    let mut group = writer.next_row_group().unwrap();
    let mut column = group.next_column().unwrap().unwrap();
    let values: Vec<ByteArray> = values.iter().map(|value| (*value).into()).collect();
    column.typed::<ByteArrayType>().write_batch(&values, None, None).unwrap();
    column.close().unwrap();
    group.close().unwrap();
    writer.into_inner().unwrap()
}

#[test]
fn members_come_in_natural_order_and_prose_is_no_table() {
    let file = packed(&[
        ("LA\u{308}SMIG.txt", PROSE),
        ("LICENSE.txt", b"CC0 1.0"),
        ("Beskrivning.txt", PROSE),
        ("Brev.txt", PROSE),
        ("README.csv", b"Namn;Text\nx;y\n"),
        ("datapackage.json", b"{"),
        ("__MACOSX/data/._v1.csv", b"\0\x05\x16\x07"),
        ("data/v10.csv", CSV),
        ("data/V9.csv", CSV),
        ("data/v2.txt", CSV),
        ("licenser.csv", CSV),
    ]);
    let tables = tables(&file);
    let expected =
        ["data/v2.txt", "data/V9.csv", "data/v10.csv", "licenser.csv", "Brev.txt", "README.csv"];
    assert_eq!(sources(&tables), expected);
    assert_eq!(tables[0].warnings(), []);

    let refusal = read(&packed(&[("LÄSMIG.txt", PROSE)]), Hint::default()).unwrap_err();
    assert_eq!(refusal.to_string(), "the archive contains no table");
}

#[test]
fn field_descriptions_do_not_come_before_their_table() {
    let fields = b"Kolumn;Text\nOrt;Platsens namn\nAntal;Badande\n";
    assert_eq!(sources(&tables(&packed(&[("a.csv", fields), ("b.csv", CSV)]))), ["b.csv", "a.csv"]);
}

#[test]
fn names_are_decoded_and_duplicates_are_kept() {
    let file = packed(&[("H#bo.csv", CSV), ("Malmo\u{308}.csv", CSV), ("Malmö.csv", CSV)]);
    // Byte 0x86 is "å" in code page 437. The other two names differ only in their Unicode form.
    let found = sources(&tables(&replace(file, b"H#", b"H\x86")));
    assert_eq!(found, ["Håbo.csv", "Malmö (3).csv", "Malmö.csv"]);

    let twice = packed(&[("a.csv", CSV), ("a.csv", b"Ort;Antal\nProvby;7\n")]);
    let rows: Vec<usize> = tables(&twice).iter().map(Table::rows).collect();
    assert_eq!(rows, [1, 2]);
    let library = ZipArchive::new(Cursor::new(twice)).unwrap();
    assert_eq!(library.len(), 1, "`zip` keeps duplicates now: reconsider decision 0019");
}

#[test]
fn a_unicode_path_field_names_the_member() {
    let mut file = packed(&[("R_ga.csv", CSV)]);
    let mut checksum = flate2::Crc::new();
    checksum.update(b"R_ga.csv");
    // The field has the id "up", a length of 14, version 1, the old name's checksum and the new
    // name.
    let field =
        [b"up\x0e\0\x01", &checksum.sum().to_le_bytes()[..], "Rīga.csv".as_bytes()].concat();
    let directory = file.windows(4).position(|four| four == b"PK\x01\x02").unwrap();
    // Offset 30 is the length of the extra fields, which follow the 46-byte header and the name.
    file[directory + 30] = 18;
    file.splice(directory + 54..directory + 54, field);
    assert_eq!(sources(&tables(&file)), ["Rīga.csv"]);
}

#[test]
fn a_member_that_cannot_be_read_is_named_in_a_warning() {
    let inner = packed(&[("c.csv", CSV)]);
    let mut file = packed(&[
        ("locked.csv", CSV),
        ("good.csv", CSV),
        ("broken.xlsx", b"PK\x03\x04"),
        ("inner.zip", &inner),
        ("logo.png", b"\x89PNG"),
    ]);
    let name = file.windows(10).rposition(|window| window == b"locked.csv").unwrap();
    // This sets the encryption flag, at offset 8 of the 46-byte header before the name.
    file[name - 46 + 8] = 1;
    let tables = tables(&file);
    assert_eq!(sources(&tables), ["good.csv"]);
    let expected =
        [("broken.xlsx", "damaged"), ("inner.zip", "inside"), ("locked.csv", "password")];
    assert_eq!(tables[0].warnings().len(), expected.len());
    for (warning, (name, reason)) in tables[0].warnings().iter().zip(expected) {
        let message = &warning.message.english;
        assert_eq!(warning.code, "member-unreadable");
        assert!(message.contains(name) && message.contains(reason), "{message}");
    }

    let refusal = read(&packed(&[("empty.csv", b"")]), Hint::default()).unwrap_err();
    assert!(refusal.to_string().contains("“empty.csv”"), "{refusal}");
}

#[test]
fn tables_beyond_the_limit_are_reported() {
    let names: Vec<String> = (0..401).map(|number| format!("{number}.csv")).collect();
    let tables = tables(&packed(&names.iter().map(|name| (&**name, CSV)).collect::<Vec<_>>()));
    assert_eq!((tables.len(), &*tables[0].warnings()[0].code), (400, "tables-left-out"));
}

#[test]
fn members_of_every_format_are_read_again_by_their_schemas() {
    let rows = vec![vec![text("Ort"), text("Typ")], vec![text("Provby"), text("Bad")]];
    let mut members = vec![
        ("a.xlsx", xlsx(&[("Blad1", rows)], "xl/workbook.xml")),
        ("b.csv.gz", gzip(CSV)),
        ("c.parquet", parquet(&["Provby", "Ängsby"])),
    ];
    members.extend(shapefile("Åviken"));
    let file = packed_vectors(&members);
    let mut tables = tables(&file);
    assert_eq!(sources(&tables), ["a.xlsx/Blad1", "b.csv.gz", "c.parquet", "k/bad.shp"]);
    assert_eq!(tables[0].warnings(), []);
    assert_eq!(shown(&tables[2])[2..], ["Provby", "Ängsby"]);
    assert_eq!(tables[3].column("Text").unwrap().value(0), "Åviken");

    tables.reverse();
    let schemas: Vec<_> = tables.iter().map(Table::schema).collect();
    let again = read_with(&file, Hint::default(), &schemas).unwrap();
    assert_eq!(
        again.iter().map(shown).collect::<Vec<_>>(),
        tables.iter().map(shown).collect::<Vec<_>>()
    );
}

#[test]
fn members_are_those_that_the_zip_crate_reads() {
    for (method, is_zip64) in [
        (CompressionMethod::Stored, false),
        (CompressionMethod::Deflated, false),
        (CompressionMethod::Deflated, true),
    ] {
        // A stream has data descriptors in place of the sizes in its local headers.
        let mut writer = ZipWriter::new_stream(Vec::new());
        let options = SimpleFileOptions::default().compression_method(method).large_file(is_zip64);
        for (name, rows) in [("a.csv", 1), ("mapp/Län.csv", 5_000)] {
            writer.start_file(name, options).unwrap();
            writeln!(writer, "Ort;Antal").unwrap();
            (0..rows).for_each(|row| writeln!(writer, "Provby;{row}").unwrap());
        }
        let file = writer.finish().unwrap().into_inner();
        let ours = tables(&file);
        let mut library = ZipArchive::new(Cursor::new(&file)).unwrap();
        assert_eq!(ours.len(), library.len());
        for table in &ours {
            let mut content = String::new();
            library.by_name(&table.schema().source).unwrap().read_to_string(&mut content).unwrap();
            assert_eq!(shown(table)[1..].join("\n").replace('|', ";"), content.trim_end());
        }
    }
}
