//! Writes the remaining cells as an xlsx workbook.
//!
//! `rust_xlsxwriter`, which writes the downloads, needs threads, temporary files and a clock. The
//! sandbox has none of them. A test reads the result with calamine.
//!
//! Invariant: a cell is a number or a string, and never a formula.

use std::collections::BTreeSet;
use std::io::{self, BufWriter, Cursor, Write};

use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipWriter};

use super::output::{heading, is_plain_number};
use super::selection::RedactedTable;
use crate::schema::{Dialect, TableSchema};

/// Excel's limit, less some room for the heading.
pub(super) const ROWS_MAX: usize = 1_048_560;

/// Excel's limits on the name of a sheet, and on the digits that it keeps of a number.
const NAME_CHARS_MAX: usize = 31;
const DIGITS_MAX: usize = 15;

const XML: &str = r#"<?xml version="1.0" encoding="UTF-8" standalone="yes"?>"#;
const MAIN: &str = "http://schemas.openxmlformats.org/spreadsheetml/2006/main";
const PACKAGE: &str = "http://schemas.openxmlformats.org/package/2006";
const RELATIONS: &str = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
const TYPE: &str = "application/vnd.openxmlformats";

/// Writes a sheet for each table, and returns their sources and dialects.
pub(super) fn write(
    tables: &[RedactedTable<'_>],
    out: &mut dyn Write,
) -> io::Result<Vec<TableSchema>> {
    let options = SimpleFileOptions::DEFAULT.compression_method(CompressionMethod::Deflated);
    let names = sheet_names(tables);
    let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
    for (path, content) in package_parts(&names) {
        zip.start_file(path, options)?;
        write!(zip, "{XML}{content}")?;
    }

    let mut written = Vec::new();
    for (number, (table, source)) in (1..).zip(tables.iter().zip(names)) {
        zip.start_file(format!("xl/worksheets/sheet{number}.xml"), options)?;
        let mut sheet = BufWriter::new(&mut zip);
        let dialect = write_sheet(table, &mut sheet)?;
        sheet.flush()?;
        written.push(TableSchema { source, dialect, ..TableSchema::default() });
    }

    out.write_all(zip.finish()?.get_ref())?;
    Ok(written)
}

/// Returns the names of the tables, changed as far as Excel requires.
fn sheet_names(tables: &[RedactedTable<'_>]) -> Vec<String> {
    let mut taken = BTreeSet::new();
    let mut names = Vec::new();
    for table in tables {
        let own_name = table.original.source.replace(['[', ']', ':', '*', '?', '/', '\\'], " ");
        let own_name: String = own_name.chars().take(NAME_CHARS_MAX).collect();

        // A sheet whose own name is empty or taken gets the first free number.
        let numbered = (1..=tables.len()).map(|number| format!("Blad{number}"));
        let mut choices = [own_name.trim_matches('\'').to_owned()].into_iter().chain(numbered);
        names.extend(choices.find(|name| !name.is_empty() && taken.insert(name.to_lowercase())));
    }
    names
}

/// Returns the paths and contents of the parts that list the sheets.
fn package_parts(names: &[String]) -> [(&'static str, String); 4] {
    let for_each_sheet = |part: fn(usize, &str) -> String| -> String {
        (1..).zip(names).map(|(number, name)| part(number, name)).collect()
    };

    let types = for_each_sheet(|number, _| {
        format!(
            r#"<Override PartName="/xl/worksheets/sheet{number}.xml" ContentType="{TYPE}-officedocument.spreadsheetml.worksheet+xml"/>"#
        )
    });
    let types = [
        format!(r#"<Types xmlns="{PACKAGE}/content-types">"#),
        format!(r#"<Default Extension="rels" ContentType="{TYPE}-package.relationships+xml"/>"#),
        format!(
            r#"<Override PartName="/xl/workbook.xml" ContentType="{TYPE}-officedocument.spreadsheetml.sheet.main+xml"/>"#
        ),
        format!("{types}</Types>"),
    ];

    let sheets = for_each_sheet(|number, name| {
        format!(r#"<sheet name="{}" sheetId="{number}" r:id="rId{number}"/>"#, escaped(name))
    });
    let to_sheets = for_each_sheet(|number, _| {
        relation(number, "worksheet", &format!("worksheets/sheet{number}.xml"))
    });
    let relations = |list: &str| {
        format!(r#"<Relationships xmlns="{PACKAGE}/relationships">{list}</Relationships>"#)
    };

    [
        ("[Content_Types].xml", types.concat()),
        ("_rels/.rels", relations(&relation(1, "officeDocument", "xl/workbook.xml"))),
        (
            "xl/workbook.xml",
            format!(
                r#"<workbook xmlns="{MAIN}" xmlns:r="{RELATIONS}"><sheets>{sheets}</sheets></workbook>"#
            ),
        ),
        ("xl/_rels/workbook.xml.rels", relations(&to_sheets)),
    ]
}

fn relation(number: usize, kind: &str, target: &str) -> String {
    format!(r#"<Relationship Id="rId{number}" Type="{RELATIONS}/{kind}" Target="{target}"/>"#)
}

fn write_sheet(table: &RedactedTable<'_>, out: &mut impl Write) -> io::Result<Dialect> {
    let (heading, dialect) = heading(table);
    let columns = table.columns();
    write!(
        out,
        r#"{XML}<worksheet xmlns="{MAIN}"><sheetFormatPr baseColWidth="16" defaultRowHeight="15"/><sheetData>"#
    )?;
    for (number, row) in (1..).zip(&heading) {
        write_row(number, row.iter().map(|text| (*text, false)), out)?;
    }
    for (number, row) in (heading.len() + 1..).zip(table.rows()) {
        let cells = columns.iter().map(|column| {
            let text = column.cell(row);
            let keeps_all_digits = text.contains('.') || text.len() <= DIGITS_MAX;
            (text, keeps_all_digits && is_plain_number(column.original, text))
        });
        write_row(number, cells, out)?;
    }
    out.write_all(b"</sheetData></worksheet>")?;
    Ok(dialect)
}

/// Writes cells, each with whether it is a number.
fn write_row<'a>(
    number: usize,
    cells: impl Iterator<Item = (&'a str, bool)>,
    out: &mut impl Write,
) -> io::Result<()> {
    write!(out, r#"<row r="{number}">"#)?;
    for (index, (text, is_number)) in cells.enumerate().filter(|(_, (text, _))| !text.is_empty()) {
        write!(out, r#"<c r="{}{number}""#, column_letters(index))?;
        if is_number {
            write!(out, "><v>{text}</v></c>")?;
        } else {
            write!(
                out,
                r#" t="inlineStr"><is><t xml:space="preserve">{}</t></is></c>"#,
                escaped(text)
            )?;
        }
    }
    out.write_all(b"</row>")
}

fn column_letters(index: usize) -> String {
    let mut letters = (index / 26).checked_sub(1).map_or_default(column_letters);
    letters.extend(('A'..='Z').nth(index % 26));
    letters
}

/// Escapes text for XML. The characters that XML forbids become spaces.
fn escaped(text: &str) -> String {
    let is_forbidden = |letter: char| {
        (letter < ' ' && !"\t\n\r".contains(letter)) || "\u{fffe}\u{ffff}".contains(letter)
    };
    quick_xml::escape::escape(text).replace(is_forbidden, " ")
}
