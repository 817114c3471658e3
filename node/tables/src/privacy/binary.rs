//! Searches the readable strings in binary data.
//!
//! This covers the records of an xls file. In formats that are not understood, such as SQLite and
//! doc, it finds the numbers that are stored as uncompressed text.

use encoding_rs::{UTF_16LE, WINDOWS_1252};

use super::tally::{Field, Tally};

/// Adds the strings in Windows-1252, UTF-8 and little-endian UTF-16.
pub(super) fn search(bytes: &[u8], field: Field<'_>, tally: &mut Tally<'_>) {
    search_single_byte(bytes, field, tally);
    // A string in UTF-16 may begin at an even or an odd offset.
    for offset in [0, 1] {
        search_utf16(bytes, offset, field, tally);
    }
}

/// Returns whether some bytes have the nine digits of the shortest identity number.
fn has_digits(run: &&[u8]) -> bool {
    run.iter().filter(|byte| byte.is_ascii_digit()).nth(8).is_some()
}

fn search_single_byte(bytes: &[u8], field: Field<'_>, tally: &mut Tally<'_>) {
    for run in bytes.split(|byte| *byte < b' ').filter(has_digits) {
        match core::str::from_utf8(run) {
            Ok(text) => tally.add(text, field, 0),
            Err(_) => tally.add(&WINDOWS_1252.decode_without_bom_handling(run).0, field, 0),
        }
    }
}

fn search_utf16(bytes: &[u8], offset: usize, field: Field<'_>, tally: &mut Tally<'_>) {
    // Latin letters, and the punctuation from U+2000 on that has the dashes and spaces.
    let is_readable = |unit: &[u8]| matches!(unit, [b' '..=0xff, 0] | [_, 0x20 | 0x22]);
    let (units, _) = bytes.get(offset..).unwrap_or_default().as_chunks::<2>();

    // A final zero ends the last run.
    let mut run_start = offset;
    for (index, unit) in units.iter().chain([&[0, 0]]).enumerate() {
        if is_readable(unit) {
            continue;
        }
        let run_end = offset + 2 * index;
        if let Some(run) = bytes.get(run_start..run_end).filter(has_digits) {
            tally.add(&UTF_16LE.decode_without_bom_handling(run).0, field, 0);
        }
        run_start = run_end + 2;
    }
}
