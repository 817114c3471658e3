//! Decodes long texts piece by piece.
//!
//! In one call, `encoding_rs` takes memory for the worst case, which is three times the file. It is
//! also slow where a few letters of most words are not ASCII, as in Swedish.
//!
//! Invariant: the text is the same as from one call.

use encoding_rs::{CoderResult, Encoding};

/// How much text is decoded at a time.
pub(super) const PIECE_BYTES: usize = 64 * 1024;

/// Returns an empty string with the capacity for `units` decoded bytes or code units. Those that
/// are not ASCII may take three bytes each.
fn room_for(units: usize, bytes: &[u8]) -> String {
    let count = |piece: &[u8]| piece.iter().fold(0_u8, |count, byte| count.wrapping_add(byte >> 7));
    let others: usize = bytes.chunks(128).map(|piece| usize::from(count(piece))).sum();
    String::with_capacity(units + 2 * others)
}

/// Decodes an encoding of one byte per character, given the characters of all bytes in order.
pub(super) fn by_table(characters: impl Iterator<Item = char>, bytes: &[u8]) -> String {
    let mut table = [([0; 4], 0_u8); 256];
    for ((utf8, length), character) in table.iter_mut().zip(characters) {
        *length = u8::try_from(character.encode_utf8(utf8).len()).unwrap_or_default();
    }
    let mut text = room_for(bytes.len(), bytes);
    let mut buffer = vec![0; 4 * PIECE_BYTES];
    for piece in bytes.chunks(PIECE_BYTES) {
        let mut end = 0_usize;
        for (utf8, length) in piece.iter().filter_map(|byte| table.get(usize::from(*byte))) {
            // Writing four bytes each time needs no branch. The next character overwrites the rest.
            if let Some(place) = buffer.get_mut(end..end.wrapping_add(4)) {
                place.copy_from_slice(utf8);
            }
            end = end.wrapping_add(usize::from(*length));
        }
        let decoded = simdutf8::basic::from_utf8(buffer.get(..end).unwrap_or_default());
        text.push_str(decoded.expect("the buffer has whole characters"));
    }
    text
}

/// Decodes any encoding.
pub(super) fn in_pieces(encoding: &'static Encoding, mut bytes: &[u8]) -> String {
    let units = if encoding.is_ascii_compatible() { bytes.len() } else { bytes.len() / 2 };
    let mut text = room_for(units, bytes);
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
