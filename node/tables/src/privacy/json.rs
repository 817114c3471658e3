//! Searches all keys and values of a JSON text.
//!
//! Invariant: the text need not be valid JSON. Everything between the punctuation is searched.

use std::borrow::Cow;

use super::tally::{Field, Tally};

/// Deeper values share the field of their parent, so that memory stays bounded.
const DEPTH_MAX: usize = 128;

/// An open object or array.
#[derive(Debug, Clone, Copy, Default)]
struct Level<'a> {
    key: &'a str,
    is_array: bool,
    /// Whether it is an array in an array, whose positions are the columns of a table.
    is_row: bool,
    column: usize,
}

/// Adds each value under its key. Positions are byte offsets.
pub(super) fn search(text: &str, tally: &mut Tally<'_>) {
    let bytes = text.as_bytes();
    let mut parents = Vec::new();
    let mut level = Level::default();
    let mut position = 0;

    while let Some(byte) = bytes.get(position) {
        let start = position;
        position += 1;
        let field = Field { name: level.key, index: level.column, is_technical: false };
        match byte {
            b'{' | b'[' => {
                if parents.len() < DEPTH_MAX {
                    parents.push(level);
                }
                let is_array = *byte == b'[';
                level = Level { is_array, is_row: is_array && level.is_array, column: 0, ..level };
            }
            b'}' | b']' => level = parents.pop().unwrap_or_default(),
            b',' => level.column += usize::from(level.is_row),
            b':' | b' ' | b'\t' | b'\r' | b'\n' => {}
            b'"' => {
                position = string_end(bytes, position);
                let quoted = text.get(start..position).unwrap_or_default();
                let is_key =
                    bytes.get(position..).unwrap_or_default().trim_ascii_start().starts_with(b":");
                if is_key {
                    level.key = quoted;
                    tally.add(&unescape(quoted), Field::default(), start);
                } else {
                    tally.add(&unescape(quoted), field, start);
                }
            }
            // A number or a bare word runs up to the next punctuation.
            _ => {
                let rest = bytes.get(position..).unwrap_or_default();
                position +=
                    rest.iter().position(|byte| b"{}[],\"".contains(byte)).unwrap_or(rest.len());
                tally.add(text.get(start..position).unwrap_or_default(), field, start);
            }
        }
    }
}

/// Returns the offset after the closing quotation mark of a string.
fn string_end(bytes: &[u8], mut at: usize) -> usize {
    loop {
        match bytes.get(at) {
            Some(b'\\') => at += 2,
            Some(b'"') => return at + 1,
            Some(_) => at += 1,
            None => return bytes.len(),
        }
    }
}

fn unescape(quoted: &str) -> Cow<'_, str> {
    let decoded = quoted.contains('\\').then(|| serde_json::from_str::<String>(quoted).ok());
    decoded.flatten().map_or(Cow::Borrowed(quoted), Cow::Owned)
}
