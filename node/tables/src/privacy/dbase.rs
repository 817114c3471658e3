//! Searches dBASE files, which hold the attributes of a shapefile.
//!
//! Their fields have fixed widths and no delimiters, so a search of the raw text would join
//! adjacent numbers.
//!
//! Invariant: every record is searched, including deleted ones and those beyond the stated count.

use encoding_rs::WINDOWS_1252;

use super::binary;
use super::tally::{Field, Tally};
use crate::read::zip::place;

/// The length of the file header, and of each field descriptor.
const BLOCK_BYTES: usize = 32;

/// A dBASE file whose fields add up to the length of its records.
pub(super) struct DbaseFile<'a> {
    header: &'a [u8],
    records: &'a [u8],
    record_bytes: usize,
    /// The name, type and width of each field.
    fields: Vec<(String, u8, usize)>,
}

impl<'a> DbaseFile<'a> {
    pub(super) fn parse(bytes: &'a [u8]) -> Option<Self> {
        // The third and fourth bytes are a month and a day, which text does not have there.
        if !matches!(bytes, [_, _, 0..=12, 0..=31, ..]) {
            return None;
        }
        let header_bytes = place::<2>(bytes, 8)?;
        let record_bytes = place::<2>(bytes, 10)?;
        let (header, records) = bytes.split_at_checked(header_bytes)?;

        // The field descriptors follow the file's header, and end at a carriage return.
        let (blocks, _) = header.get(BLOCK_BYTES..)?.as_chunks::<BLOCK_BYTES>();
        let descriptors = blocks.iter().take_while(|block| !block.starts_with(b"\r"));
        let fields: Vec<_> =
            descriptors.map(|block| parse_descriptor(block)).collect::<Option<_>>()?;
        // Each record begins with its deletion flag.
        let width = 1 + fields.iter().map(|(.., width)| width).sum::<usize>();
        let is_consistent = !fields.is_empty() && width == record_bytes;
        is_consistent.then_some(Self { header, records, record_bytes, fields })
    }

    /// Returns whether all values are stored as text.
    pub(super) fn is_text(&self) -> bool {
        self.fields.iter().all(|(_, kind, _)| b"CNFDLM".contains(kind))
    }

    /// Adds each value under the name of its field.
    pub(super) fn search(&self, tally: &mut Tally<'_>) {
        binary::search(self.header, Field::default(), tally);
        for record in self.records.chunks(self.record_bytes) {
            let mut rest = record.get(1..).unwrap_or_default();
            for (index, (name, kind, width)) in self.fields.iter().enumerate() {
                if rest.is_empty() {
                    break;
                }
                let (value, next) = rest.split_at(rest.len().min(*width));
                rest = next;
                let value = decode(value);
                let mut text = value.trim_matches([' ', '\0']);
                let is_fixed_point =
                    b"NF".contains(kind) && text.contains('.') && !text.contains(['e', 'E']);
                if is_fixed_point {
                    text = text.trim_end_matches('0').trim_end_matches('.');
                }
                tally.add(text, Field { name, index, is_technical: false }, 0);
            }
        }
    }
}

/// Returns the name, the type and the width of a field.
fn parse_descriptor(descriptor: &[u8]) -> Option<(String, u8, usize)> {
    let name = descriptor.get(..11)?.split(|byte| *byte == 0).next()?;
    let kind = *descriptor.get(11)?;
    let width = place::<1>(descriptor, 16)?;
    Some((decode(name), kind, width))
}

fn decode(bytes: &[u8]) -> String {
    core::str::from_utf8(bytes).map_or_else(
        |_| WINDOWS_1252.decode_without_bom_handling(bytes).0.into_owned(),
        str::to_owned,
    )
}
