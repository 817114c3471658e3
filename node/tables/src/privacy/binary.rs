//! Searches the readable strings in binary data.
//!
//! This covers the records of an xls file. In formats that are not understood, such as SQLite and
//! doc, it finds the numbers that are stored as uncompressed text.

use encoding_rs::{UTF_16LE, WINDOWS_1252};

use super::tally::{Field, Tally};

/// Adds the strings in Windows-1252, UTF-8 and little-endian UTF-16.
pub(super) fn search(bytes: &[u8], field: Field<'_>, tally: &mut Tally<'_>) {
    let has_digits = |run: &&[u8]| run.iter().filter(|byte| byte.is_ascii_digit()).nth(8).is_some();
    for run in bytes.split(|byte| *byte < b' ').filter(has_digits) {
        match core::str::from_utf8(run) {
            Ok(text) => tally.add(text, field, 0),
            Err(_) => tally.add(&WINDOWS_1252.decode_without_bom_handling(run).0, field, 0),
        }
    }

    // Latin letters, and the punctuation from U+2000 on that has the dashes and spaces.
    let is_readable = |unit: &[u8]| matches!(unit, [b' '..=0xff, 0] | [_, 0x20 | 0x22]);
    for offset in [0, 1] {
        let mut start = offset;
        let (units, _) = bytes.get(offset..).unwrap_or_default().as_chunks::<2>();
        for (index, unit) in units.iter().chain([&[0, 0]]).enumerate() {
            if is_readable(unit) {
                continue;
            }
            let end = offset + 2 * index;
            if let Some(run) = bytes.get(start..end).filter(has_digits) {
                tally.add(&UTF_16LE.decode_without_bom_handling(run).0, field, 0);
            }
            start = end + 2;
        }
    }
}
