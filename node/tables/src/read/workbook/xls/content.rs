//! Visits all content of an xls file for the privacy check, including content that no table shows.
//!
//! Invariant: the streams that are read are together at most twice as long as the file.

use super::{Book, CompoundFile, Value, records, unpack};
use crate::read::workbook::format::{Format, plain};
use crate::read::zip::{number, place};

/// A piece of a compound file.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Content<'a> {
    /// A shared string or the value of a cell.
    Cell {
        column: usize,
        text: &'a str,
    },
    /// A record or stream that may contain text: a comment, a header, the document properties.
    Bytes(&'a [u8]),
    /// An embedded file.
    Embedded {
        name: &'a str,
        bytes: &'a [u8],
    },
    /// Data in a format that is not understood, such as an image or a Word document.
    Unknown(&'a [u8]),
    Encrypted,
    Damaged,
}

/// The column given for shared strings and cached values, which is beyond those of a sheet.
const NO_COLUMN: usize = 1 << 16;

/// Calls `each` with all content of a compound file.
pub(crate) fn visit(bytes: &[u8], each: &mut dyn FnMut(Content<'_>)) {
    let Some(container) = CompoundFile::open(bytes) else { return each(Content::Damaged) };
    if container.find("EncryptedPackage").is_some() {
        return each(Content::Encrypted);
    }

    let mut budget = bytes.len().saturating_mul(2);
    // The first entry is the root, which holds the short streams.
    for (name, first, length) in container.streams.iter().skip(1).filter(|(.., length)| *length > 0)
    {
        let stream = container.read((*first, *length));
        let Some(left) = budget.checked_sub(stream.len()) else { return each(Content::Damaged) };
        budget = left;
        if stream.len() < *length {
            each(Content::Damaged);
        }

        if name.eq_ignore_ascii_case("Workbook") {
            workbook(&stream, each);
        } else if name.len() == 4 && stream.starts_with(b"\xc6\0") {
            // A pivot cache is named by four hexadecimal digits and begins with an SXDB record.
            visit_records(&Book::default(), &stream, each);
        } else if name == "Package" {
            each(Content::Embedded { name, bytes: &stream });
        } else if name.starts_with(['\u{1}', '\u{3}', '\u{5}']) && !name.ends_with("Native") {
            each(Content::Bytes(&stream));
        } else {
            each(Content::Unknown(&stream));
        }
    }
}

fn workbook(stream: &[u8], each: &mut dyn FnMut(Content<'_>)) {
    let Ok(book) = Book::read(stream) else { return each(Content::Encrypted) };
    for text in &book.strings {
        each(Content::Cell { column: NO_COLUMN, text });
    }
    if !visit_records(&book, stream, each) {
        each(Content::Damaged);
    }
}

/// Returns whether every sheet and chart that begins also ends.
fn visit_records(book: &Book, stream: &[u8], each: &mut dyn FnMut(Content<'_>)) -> bool {
    let mut depth = 0_usize;
    let mut continued = 0;
    let mut field = NO_COLUMN;

    for (record_type, record) in records(stream) {
        if record_type != 0x003c {
            continued = record_type;
        }
        let column = place::<2>(record, 2).unwrap_or(0);
        match continued {
            0x0809 => depth += 1,
            0x000a => depth = depth.saturating_sub(1),
            // The shared strings, their index, and the cells that refer to them.
            0x00fc | 0x00ff | 0x00fd => {}
            0x00bd => {
                for cell in 0..record.len().saturating_sub(6) / 6 {
                    let value = unpack(number::<4>(record, 6 + 6 * cell).unwrap_or(0));
                    each(Content::Cell { column: column + cell, text: &plain(value) });
                }
            }
            0x0203 | 0x027e | 0x0006 => {
                if let Some(Value::Number(number, format)) = book.value(record_type, record) {
                    // A code pattern can restore leading zeros. Other formats could hide a number.
                    let text = match book.format(format) {
                        code @ Format::Code(_) => code.show(&plain(number), false),
                        _ => plain(number),
                    };
                    each(Content::Cell { column, text: &text });
                }
                if record_type == 0x0006 {
                    each(Content::Bytes(record.get(22..).unwrap_or_default()));
                }
            }
            // A field of a pivot cache, and a number in it.
            0x00c7 => {
                field += 1;
                each(Content::Bytes(record));
            }
            0x00c9 => visit_number(record, field, each),
            0x005a => linked_cells(record, each),
            // The drawing group, which holds the images.
            0x00eb if has_image(record) => each(Content::Unknown(&[])),
            _ => each(Content::Bytes(record)),
        }
    }
    depth == 0
}

fn visit_number(bytes: &[u8], column: usize, each: &mut dyn FnMut(Content<'_>)) {
    if let Some(bits) = number::<8>(bytes, 0) {
        each(Content::Cell { column, text: &plain(f64::from_bits(bits)) });
    }
}

/// Visits a row of cached values from a linked workbook.
fn linked_cells(record: &[u8], each: &mut dyn FnMut(Content<'_>)) {
    let mut column = NO_COLUMN + place::<1>(record, 1).unwrap_or(0);
    let mut rest = record.get(4..).unwrap_or_default();
    while let Some((kind, value)) = rest.split_first() {
        let mut length = 8;
        if *kind == 1 {
            visit_number(value, column, each);
        } else if *kind == 2 {
            let width = 1 + (place::<1>(value, 2).unwrap_or(0) & 1);
            length = 3 + width * place::<2>(value, 0).unwrap_or(0);
            each(Content::Bytes(value.get(..length).unwrap_or(value)));
        }
        column += 1;
        rest = value.get(length..).unwrap_or_default();
    }
}

/// Returns whether drawing records include a store of images.
fn has_image(record: &[u8]) -> bool {
    record.windows(4).any(|header| matches!(header, [version, _, 0x01, 0xf0] if version & 15 == 15))
}
