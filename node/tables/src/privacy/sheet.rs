//! Searches the XML of a sheet in pieces, because a full sheet takes gigabytes.
//!
//! Invariant: a piece ends after a row or a paragraph, so no value is split. If there is no such
//! place within the limit, that is reported.

use std::io::Read;

use memchr::memmem;

use super::markup::{self, Dialect};
use super::tally::{Field, Tally};
use super::{binary, walk};
use crate::limits::PRIVACY_ROW_BYTES_MAX;
use crate::read::text;

/// The usual size of a piece: thousands of rows, which fit in the processor's cache.
const PIECE_BYTES: usize = 1024 * 1024;

/// The reasons that a sheet was not fully searched.
#[derive(Debug, Default)]
pub(super) struct Outcome {
    /// Unpacking stopped early, or the bytes are not text.
    pub(super) is_broken: bool,
    /// A value may have been split between two pieces.
    pub(super) is_split: bool,
}

/// Returns whether a file is markup in which ASCII has one byte a character.
pub(super) fn is_narrow_markup(file: impl Read) -> bool {
    let mut start = Vec::new();
    let is_read = file.take(64).read_to_end(&mut start).is_ok();
    let start = start.strip_prefix(b"\xef\xbb\xbf").unwrap_or(&start).trim_ascii_start();
    is_read && matches!(start, [b'<', b'?' | b'!' | b'A'..=b'Z' | b'a'..=b'z', ..])
}

pub(super) fn search(mut file: impl Read, dialect: Dialect, tally: &mut Tally<'_>) -> Outcome {
    let mut buffer = Vec::new();
    let mut outcome = Outcome::default();
    loop {
        let read_size = buffer.len().max(PIECE_BYTES);
        let read = file.by_ref().take(read_size as u64).read_to_end(&mut buffer);
        outcome.is_broken |= read.is_err();
        let is_last_piece = !read.is_ok_and(|count| count == read_size);

        // These elements are a row in xlsx, a row in ods, and a shared string in xlsx.
        let piece_end = match end_of_last(&buffer, &[b"row", b"table-row", b"si"]) {
            _ if is_last_piece => buffer.len(),
            Some(piece_end) => piece_end,
            None if buffer.len() < PRIVACY_ROW_BYTES_MAX => continue,
            None => end_of_last(&buffer, &[b"p"]).unwrap_or_else(|| {
                outcome.is_split = true;
                buffer.len()
            }),
        };

        let piece = buffer.get(..piece_end).unwrap_or_default();
        if let Some(decoded) =
            text::decode(piece).filter(|decoded| walk::is_readable(&decoded.text))
        {
            markup::search(&decoded.text, dialect, tally);
        } else {
            binary::search(piece, Field { is_technical: true, ..Field::default() }, tally);
            outcome.is_broken = true;
        }

        if is_last_piece {
            return outcome;
        }
        buffer.drain(..piece_end);
    }
}

/// Returns the offset after the last end tag that has one of these local names.
fn end_of_last(xml: &[u8], names: &[&[u8]]) -> Option<usize> {
    /// The longest name that is looked at, with its prefix.
    const NAME_BYTES_MAX: usize = 32;
    memmem::rfind_iter(xml, b"</").find_map(|start| {
        let tag = xml.get(start + 2..)?;
        let length = tag.iter().take(NAME_BYTES_MAX).position(|byte| *byte == b'>')?;
        let name = tag.get(..length)?.rsplit(|byte| *byte == b':').next()?;
        names.contains(&name).then_some(start + length + 3)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_in_several_runs_is_found_wherever_a_piece_ends() {
        let number = "<si><r><t>19121212</t></r><r><t>-1212</t></r></si>";
        let tag_bytes = "<si><t></t></si>".len();

        // The XML is read in pieces, and the first of them ends at different places in the number.
        for offset in (PIECE_BYTES - number.len() - 5..=PIECE_BYTES).step_by(5) {
            let filler = "x".repeat(offset - tag_bytes);
            let xml = format!("<si><t>{filler}</t></si>{number}<si/>");
            let mut tally = Tally::default();

            let outcome = search(xml.as_bytes(), Dialect::OfficeOpenXml, &mut tally);

            assert!(!outcome.is_broken);
            assert!(!outcome.is_split);
            assert_eq!(tally.finish().len(), 1, "{offset}");
        }
    }

    #[test]
    fn xml_without_rows_is_reported_beyond_the_limit() {
        let endless = std::io::repeat(b' ').take(PRIVACY_ROW_BYTES_MAX as u64 + 1);
        assert!(search(endless, Dialect::OfficeOpenXml, &mut Tally::default()).is_split);
    }
}
