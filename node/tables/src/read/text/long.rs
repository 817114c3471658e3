//! Decodes long texts piece by piece.
//!
//! In one call, `encoding_rs` takes memory for the worst case, which is three times the file. It is
//! also slow where a few letters of most words are not ASCII, as in Swedish.
//!
//! Invariant: the text is the same as from one call.

use core::ops::Range;

use encoding_rs::{CoderResult, Encoding};

use crate::text::bytes::non_ascii;

/// How much text is decoded at a time.
pub(super) const PIECE_BYTES: usize = 64 * 1024;

/// Most runs of ASCII in Swedish text are no longer than this.
const COPIED_BYTES: usize = 128;

/// Returns an empty string with the capacity for `units` decoded bytes or code units. Those that
/// are not ASCII may take three bytes each.
fn allocate_decoded(units: usize, bytes: &[u8]) -> String {
    let count = |piece: &[u8]| piece.iter().fold(0_u8, |count, byte| count.wrapping_add(byte >> 7));
    let others: usize = bytes.chunks(128).map(|piece| usize::from(count(piece))).sum();
    String::with_capacity(units + 2 * others)
}

/// Decodes an encoding that has one byte per character and agrees with ASCII, given the characters
/// of all bytes in order.
pub(super) fn by_table(characters: impl Iterator<Item = char>, bytes: &[u8]) -> String {
    let mut utf8_by_byte = [([0; 4], 0); 256];
    for ((utf8, length), character) in utf8_by_byte.iter_mut().zip(characters) {
        *length = character.encode_utf8(utf8).len();
    }

    let mut text = allocate_decoded(bytes.len(), bytes);
    let mut buffer = vec![0; 4 * PIECE_BYTES + COPIED_BYTES];
    for piece in bytes.chunks(PIECE_BYTES) {
        let mut read = 0;
        let mut written = 0;
        for position in non_ascii(piece) {
            written = copy_run(piece, read..position, &mut buffer, written);
            read = position + 1;

            let character =
                piece.get(position).and_then(|byte| utf8_by_byte.get(usize::from(*byte)));
            let slot = buffer.get_mut(written..).and_then(<[u8]>::first_chunk_mut);
            if let (Some((utf8, length)), Some(slot)) = (character, slot) {
                *slot = *utf8;
                written += length;
            }
        }
        written = copy_run(piece, read..piece.len(), &mut buffer, written);

        let decoded = simdutf8::basic::from_utf8(buffer.get(..written).unwrap_or_default());
        text.push_str(decoded.expect("the buffer has whole characters"));
    }
    text
}

/// Copies a run of bytes to a position in a buffer, and returns the position after it. A short run
/// is copied with the bytes that follow it, because a copy of a fixed length needs no branches.
#[inline]
fn copy_run(source: &[u8], run: Range<usize>, buffer: &mut [u8], at: usize) -> usize {
    let end = at + run.len();
    let fixed = source.get(run.start..).and_then(<[u8]>::first_chunk::<COPIED_BYTES>);
    let slot = buffer.get_mut(at..).and_then(<[u8]>::first_chunk_mut);

    if let (..=COPIED_BYTES, Some(fixed), Some(slot)) = (run.len(), fixed, slot) {
        *slot = *fixed;
    } else if let (Some(bytes), Some(slot)) = (source.get(run), buffer.get_mut(at..end)) {
        slot.copy_from_slice(bytes);
    }
    end
}

/// Decodes any encoding.
pub(super) fn in_pieces(encoding: &'static Encoding, mut bytes: &[u8]) -> String {
    let units = if encoding.is_ascii_compatible() { bytes.len() } else { bytes.len() / 2 };
    let mut text = allocate_decoded(units, bytes);
    let mut piece = String::with_capacity(PIECE_BYTES);
    let mut decoder = encoding.new_decoder_without_bom_handling();
    loop {
        piece.clear();
        let (result, read, _) = decoder.decode_to_string(bytes, &mut piece, true);
        text.push_str(&piece);
        if result == CoderResult::InputEmpty {
            return text;
        }
        bytes = bytes.get(read..).unwrap_or_default();
    }
}
