//! Visits all content of an xls file for the privacy check, including content that no table shows.
//!
//! Invariant: the streams that are read are together at most twice as long as the file.

use super::{Book, CompoundFile, Value, adjacent_numbers, biff, records};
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
            visit_workbook(&stream, each);
        } else if name.len() == 4 && stream.starts_with(b"\xc6\0") {
            // A pivot cache is named by four hexadecimal digits and begins with an SXDB record.
            visit_records(&Book::default(), &stream, each);
        } else if name == "Package" {
            each(Content::Embedded { name, bytes: &stream });
        } else if name.starts_with(['\u{1}', '\u{3}', '\u{5}']) && !name.ends_with("Native") {
            // Such a prefix marks the streams that describe the document or an embedded object.
            each(Content::Bytes(&stream));
        } else {
            each(Content::Unknown(&stream));
        }
    }
}

fn visit_workbook(stream: &[u8], each: &mut dyn FnMut(Content<'_>)) {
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
    // A continuation is treated like the record that it continues.
    let mut leading_type = 0;
    let mut pivot_column = NO_COLUMN;

    for (record_type, record) in records(stream) {
        if record_type != biff::CONTINUE {
            leading_type = record_type;
        }
        let column = place::<2>(record, 2).unwrap_or(0);
        match leading_type {
            biff::BOF => depth += 1,
            biff::EOF => depth = depth.saturating_sub(1),
            // The shared strings are visited separately.
            biff::SST | biff::EXT_SST | biff::LABEL_SST => {}
            biff::MUL_RK => {
                for (column, (number, _)) in (column..).zip(adjacent_numbers(record)) {
                    each(Content::Cell { column, text: &plain(number) });
                }
            }
            biff::NUMBER | biff::RK | biff::FORMULA => {
                if let Some(Value::Number(number, format)) = book.value(record_type, record) {
                    // A code pattern can restore leading zeros. Other formats could hide a number.
                    let text = match book.format(format) {
                        code @ Format::Code(_) => code.show(&plain(number), false),
                        _ => plain(number),
                    };
                    each(Content::Cell { column, text: &text });
                }
                if record_type == biff::FORMULA {
                    let expression = record.get(22..).unwrap_or_default();
                    each(Content::Bytes(expression));
                }
            }
            biff::PIVOT_FIELD => {
                pivot_column += 1;
                each(Content::Bytes(record));
            }
            biff::PIVOT_NUMBER => visit_number(record, pivot_column, each),
            biff::LINKED_CELLS => visit_linked_cells(record, each),
            biff::DRAWING_GROUP if has_image(record) => each(Content::Unknown(&[])),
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
fn visit_linked_cells(record: &[u8], each: &mut dyn FnMut(Content<'_>)) {
    const NUMBER: u8 = 1;
    const TEXT: u8 = 2;
    let mut column = NO_COLUMN + place::<1>(record, 1).unwrap_or(0);
    let mut rest = record.get(4..).unwrap_or_default();
    while let Some((kind, value)) = rest.split_first() {
        // Every value but a text takes eight bytes.
        let mut length = 8;
        if *kind == NUMBER {
            visit_number(value, column, each);
        } else if *kind == TEXT {
            // Two bytes count its letters, and a third says whether they are UTF-16.
            let letters = place::<2>(value, 0).unwrap_or(0);
            let letter_bytes = 1 + (place::<1>(value, 2).unwrap_or(0) & 1);
            length = 3 + letter_bytes * letters;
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
