//! Zip archives of several tables: names, order, and members that cannot be read.

use std::io::{Cursor, Read as _, Write as _};

use dela_tables::{Hint, Table, read_with};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipArchive, ZipWriter};

use crate::privacy::gzip;
use crate::workbooks::writer::{text_cell, xlsx};
use crate::workbooks::zip_archive;
use crate::{
    assert_contains, column_values, data_rows, header_and_rows, read_error, read_tables,
    table_sources, title_header_and_rows, warning_codes, warning_messages,
};

const TWO_ROW_CSV: &[u8] = b"Ort;Antal\nProvby;1\nExempelby;2\n";
const PROSE: &[u8] =
    "Detta är badvatten, mätt varje vecka.\nFrågor, tack, till kommunen.\n".as_bytes();

/// The length of a directory entry's header, which the member's name follows.
const ENTRY_HEADER_BYTES: usize = 46;

/// Sets the encryption flag in a member's directory entry.
pub(crate) fn mark_as_encrypted(archive: &mut [u8], name: &str) {
    let flags_offset = 8;
    let name_at = archive.windows(name.len()).rposition(|bytes| bytes == name.as_bytes()).unwrap();
    archive[name_at - ENTRY_HEADER_BYTES + flags_offset] = 1;
}

/// Gives the first member, which is called `name`, an Info-ZIP Unicode path field.
fn add_unicode_path_field(archive: &mut Vec<u8>, name: &str, unicode_name: &str) {
    let mut checksum = flate2::Crc::new();
    checksum.update(name.as_bytes());
    let version = [1];
    let body = [&version[..], &checksum.sum().to_le_bytes(), unicode_name.as_bytes()].concat();
    let field = [&b"up"[..], &u16::try_from(body.len()).unwrap().to_le_bytes(), &body].concat();

    let entry = archive.windows(4).position(|four| four == b"PK\x01\x02").unwrap();
    let extra_length_offset = 30;
    archive[entry + extra_length_offset] = u8::try_from(field.len()).unwrap();
    let after_name = entry + ENTRY_HEADER_BYTES + name.len();
    archive.splice(after_name..after_name, field);
}

/// Returns a workbook, a compressed CSV file, a Parquet file and a shapefile in one archive.
fn archive_of_every_format() -> Vec<u8> {
    let rows = [["Ort", "Typ"], ["Provby", "Bad"]].map(|row| row.map(text_cell).to_vec());
    let mut members = vec![
        ("a.xlsx", xlsx(&[("Blad1", rows.into())], "xl/workbook.xml")),
        ("b.csv.gz", gzip(TWO_ROW_CSV)),
        ("c.parquet", parquet_file(&["Provby", "Ängsby"])),
    ];
    members.extend(shapefile_members("Åviken"));
    zip_of_members(&members)
}

/// Streams two CSV files to an archive, which thus has data descriptors in place of the sizes in
/// its local headers.
fn streamed_archive(options: SimpleFileOptions) -> Vec<u8> {
    let mut writer = ZipWriter::new_stream(Vec::new());
    for (name, rows) in [("a.csv", 1), ("mapp/Län.csv", 5_000)] {
        writer.start_file(name, options).unwrap();
        writeln!(writer, "Ort;Antal").unwrap();
        (0..rows).for_each(|row| writeln!(writer, "Provby;{row}").unwrap());
    }
    writer.finish().unwrap().into_inner()
}

/// Replaces every occurrence of `old` with `new`, which must have the same length.
pub(crate) fn replace_bytes(mut bytes: Vec<u8>, old: &[u8], new: &[u8]) -> Vec<u8> {
    while let Some(at) = bytes.windows(old.len()).position(|window| window == old) {
        bytes[at..at + old.len()].copy_from_slice(new);
    }
    bytes
}

/// Returns the members of the shapefile `k/bad.shp`, whose one point has `value` in column `Text`.
pub(crate) fn shapefile_members(value: &str) -> [(&'static str, Vec<u8>); 3] {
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

pub(crate) fn zip_of_members(members: &[(&str, Vec<u8>)]) -> Vec<u8> {
    zip_archive(&members.iter().map(|(name, bytes)| (*name, &bytes[..])).collect::<Vec<_>>())
}

/// Returns a Parquet file with one compressed column of text.
pub(crate) fn parquet_file(values: &[&str]) -> Vec<u8> {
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
fn members_come_in_natural_order_with_documentation_last_or_left_out() {
    let archive = zip_archive(&[
        ("LA\u{308}SMIG.txt", PROSE),
        ("LICENSE.txt", b"CC0 1.0"),
        ("Beskrivning.txt", PROSE),
        ("Brev.txt", PROSE),
        ("README.csv", b"Namn;Text\nx;y\n"),
        ("datapackage.json", b"{"),
        ("__MACOSX/data/._v1.csv", b"\0\x05\x16\x07"),
        ("data/v10.csv", TWO_ROW_CSV),
        ("data/V9.csv", TWO_ROW_CSV),
        ("data/v2.txt", TWO_ROW_CSV),
        ("licenser.csv", TWO_ROW_CSV),
    ]);

    let tables = read_tables(&archive);

    // Licences, descriptions, package metadata and macOS's resource files are left out.
    let in_natural_order = ["data/v2.txt", "data/V9.csv", "data/v10.csv", "licenser.csv"];
    let possible_documentation = ["Brev.txt", "README.csv"];
    assert_eq!(table_sources(&tables), [&in_natural_order[..], &possible_documentation].concat());
    assert_eq!(tables[0].warnings(), []);
}

#[test]
fn an_archive_with_only_a_readme_is_refused() {
    let archive = zip_archive(&[("LÄSMIG.txt", PROSE)]);

    assert_eq!(read_error(&archive), "the archive contains no table");
}

#[test]
fn field_descriptions_do_not_come_before_their_table() {
    let descriptions = b"Kolumn;Text\nOrt;Platsens namn\nAntal;Badande\n";
    let archive = zip_archive(&[("a.csv", descriptions), ("b.csv", TWO_ROW_CSV)]);

    assert_eq!(table_sources(&read_tables(&archive)), ["b.csv", "a.csv"]);
}

#[test]
fn member_names_are_decoded_to_composed_unicode() {
    let archive = zip_archive(&[
        ("H#bo.csv", TWO_ROW_CSV),
        ("Malmo\u{308}.csv", TWO_ROW_CSV),
        ("Malmö.csv", TWO_ROW_CSV),
    ]);
    // Byte 0x86 is "å" in code page 437.
    let archive = replace_bytes(archive, b"H#", b"H\x86");

    let names = table_sources(&read_tables(&archive));

    // The last two names become equal, so the third member gets its number as a suffix.
    assert_eq!(names, ["Håbo.csv", "Malmö (3).csv", "Malmö.csv"]);
}

#[test]
fn members_with_the_same_name_are_both_read() {
    let one_row_csv = b"Ort;Antal\nProvby;7\n";
    let archive = zip_archive(&[("a.csv", TWO_ROW_CSV), ("a.csv", one_row_csv)]);

    let row_counts: Vec<usize> = read_tables(&archive).iter().map(Table::rows).collect();
    assert_eq!(row_counts, [1, 2]);

    let library = ZipArchive::new(Cursor::new(archive)).unwrap();
    assert_eq!(library.len(), 1, "`zip` keeps duplicates now: reconsider decision 0019");
}

#[test]
fn a_unicode_path_field_names_the_member() {
    let mut archive = zip_archive(&[("R_ga.csv", TWO_ROW_CSV)]);
    add_unicode_path_field(&mut archive, "R_ga.csv", "Rīga.csv");

    assert_eq!(table_sources(&read_tables(&archive)), ["Rīga.csv"]);
}

#[test]
fn a_member_that_cannot_be_read_is_named_in_a_warning() {
    let inner = zip_archive(&[("c.csv", TWO_ROW_CSV)]);
    let mut archive = zip_archive(&[
        ("locked.csv", TWO_ROW_CSV),
        ("good.csv", TWO_ROW_CSV),
        ("broken.xlsx", b"PK\x03\x04"),
        ("inner.zip", &inner),
        ("logo.png", b"\x89PNG"),
    ]);
    mark_as_encrypted(&mut archive, "locked.csv");

    let tables = read_tables(&archive);

    assert_eq!(table_sources(&tables), ["good.csv"]);
    assert_eq!(warning_codes(&tables[0]), ["member-unreadable"; 3]);
    let expected =
        [("broken.xlsx", "damaged"), ("inner.zip", "inside"), ("locked.csv", "password")];
    for (message, (name, reason)) in warning_messages(&tables[0]).into_iter().zip(expected) {
        assert_contains(message, name);
        assert_contains(message, reason);
    }
}

#[test]
fn an_archive_whose_only_member_is_empty_is_refused_by_that_name() {
    let archive = zip_archive(&[("empty.csv", b"")]);

    assert_contains(&read_error(&archive), "“empty.csv”");
}

#[test]
fn tables_beyond_the_limit_are_reported() {
    let limit = 400;
    let names: Vec<String> = (0..=limit).map(|number| format!("{number}.csv")).collect();
    let members: Vec<_> = names.iter().map(|name| (name.as_str(), TWO_ROW_CSV)).collect();

    let tables = read_tables(&zip_archive(&members));

    assert_eq!(tables.len(), limit);
    assert_eq!(tables[0].warnings()[0].code, "tables-left-out");
}

#[test]
fn members_of_every_format_are_read() {
    let tables = read_tables(&archive_of_every_format());

    assert_eq!(table_sources(&tables), ["a.xlsx/Blad1", "b.csv.gz", "c.parquet", "k/bad.shp"]);
    assert_eq!(tables[0].warnings(), []);
    assert_eq!(data_rows(&tables[2]), ["Provby", "Ängsby"]);
    assert_eq!(column_values(&tables[3], "Text"), ["Åviken"]);
}

#[test]
fn members_of_every_format_are_read_again_in_the_order_of_their_schemas() {
    let archive = archive_of_every_format();
    let mut reversed = read_tables(&archive);
    reversed.reverse();
    let schemas: Vec<_> = reversed.iter().map(Table::schema).collect();

    let read_again = read_with(&archive, Hint::default(), &schemas).unwrap();

    let contents = |tables: &[Table]| tables.iter().map(title_header_and_rows).collect::<Vec<_>>();
    assert_eq!(contents(&read_again), contents(&reversed));
}

#[test]
fn members_are_those_that_the_zip_crate_reads() {
    for (method, is_zip64) in [
        (CompressionMethod::Stored, false),
        (CompressionMethod::Deflated, false),
        (CompressionMethod::Deflated, true),
    ] {
        let options = SimpleFileOptions::default().compression_method(method).large_file(is_zip64);
        let archive = streamed_archive(options);

        let our_tables = read_tables(&archive);
        let mut library = ZipArchive::new(Cursor::new(&archive)).unwrap();

        assert_eq!(our_tables.len(), library.len());
        for table in &our_tables {
            let mut their_csv = String::new();
            let mut member = library.by_name(&table.schema().source).unwrap();
            member.read_to_string(&mut their_csv).unwrap();
            let our_csv = header_and_rows(table).join("\n").replace('|', ";");
            assert_eq!(our_csv, their_csv.trim_end());
        }
    }
}
