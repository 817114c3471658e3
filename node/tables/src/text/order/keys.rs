//! Sorts the values of a column by integer keys, which is many times faster than comparing texts.
//!
//! Invariant: texts end up in the order of [`compare`]. Those that it leaves equal
//! are in the order of their bytes.

use std::sync::LazyLock;

use super::{compare, split_digits, weight};
use crate::text::sentence::trim;

/// How many bytes of a text's key are sorted at a time.
const CHUNK_BYTES: usize = 12;

/// How much of a key is used. Texts that agree this far are compared in full.
const KEY_BYTES_MAX: usize = 10 * CHUNK_BYTES;

/// The most texts whose whole keys are in memory together. They then fit the processor's cache.
const KEPT_KEYS_MAX: usize = if cfg!(test) { 8 } else { 256 * 1024 };

/// A key of 96 bits above a number of 32.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Keyed(u128);

impl Keyed {
    const fn key(self) -> u128 {
        self.0 >> 32
    }

    #[expect(clippy::cast_possible_truncation, reason = "the rest is the key")]
    const fn number(self) -> u32 {
        self.0 as u32
    }
}

/// Sorts by key, and returns the runs that have several entries with one key.
fn sort_into_ties(entries: &mut [Keyed]) -> impl Iterator<Item = &mut [Keyed]> {
    entries.sort_unstable();
    entries.chunk_by_mut(|one, next| one.key() == next.key()).filter(|run| run.len() > 1)
}

/// Sorts the codes of texts.
pub(crate) fn sort_texts<'a>(codes: &mut Vec<u32>, text: impl Fn(u32) -> &'a str) {
    let mut entries: Vec<Keyed> = codes.drain(..).map(|code| Keyed(code.into())).collect();
    Keys::default().sort_codes(&mut entries, 0, &text);
    codes.extend(entries.into_iter().map(Keyed::number));
}

/// Returns the key of a character, if it is one byte.
fn short_key(character: char) -> Option<u8> {
    let short = match weight(character) {
        sign @ 0..128 => 1 + sign,
        letter @ 1_000..1_300 => 129 + (letter - 1_000) / 10,
        swedish @ 1_300..1_303 => 160 + (swedish - 1_300),
        _ => return None,
    };
    short.try_into().ok()
}

/// Returns the [`short_key`] of an ASCII character, in a form that compiles to vector instructions.
const fn ascii_key(byte: u8) -> u8 {
    if byte.is_ascii_alphabetic() {
        byte.to_ascii_lowercase().wrapping_add(129 - b'a')
    } else {
        byte.wrapping_add(1)
    }
}

/// Strings of bytes that have the order of their texts, one after the other.
#[derive(Default)]
struct Keys {
    bytes: Vec<u8>,
    ends: Vec<usize>,
}

impl Keys {
    /// Replaces the keys with the first `key_bytes_max` of those of some codes.
    fn fill<'a>(
        &mut self,
        entries: &[Keyed],
        key_bytes_max: usize,
        text: &impl Fn(u32) -> &'a str,
    ) {
        self.bytes.clear();
        self.ends.clear();
        for entries in entries.chunks(64) {
            // The texts are far apart in memory, and these loads do not wait for each other.
            core::hint::black_box(
                entries.iter().map(|entry| text(entry.number()).len()).sum::<usize>(),
            );
            for entry in entries {
                self.add(text(entry.number()), key_bytes_max);
            }
        }
        // Every chunk can then be read as one integer.
        self.bytes.extend([0; size_of::<u128>()]);
    }

    /// Sorts codes whose keys agree up to `depth`. Many are first split by one chunk of their keys.
    fn sort_codes<'a>(
        &mut self,
        entries: &mut [Keyed],
        depth: usize,
        text: &impl Fn(u32) -> &'a str,
    ) {
        if entries.len() <= KEPT_KEYS_MAX || depth + CHUNK_BYTES == KEY_BYTES_MAX {
            self.fill(entries, KEY_BYTES_MAX, text);
            let codes: Vec<u32> = entries
                .iter_mut()
                .zip(0..)
                .map(|(entry, index)| core::mem::replace(entry, Keyed(index)).number())
                .collect();
            let code = |index: u32| codes.get(index as usize).copied().unwrap_or_default();
            self.sort(entries, depth, &|index| text(code(index)));
            for entry in entries {
                *entry = Keyed(code(entry.number()).into());
            }
            return;
        }

        for block in entries.chunks_mut(1_024) {
            self.fill(block, depth + CHUNK_BYTES, text);
            for (entry, index) in block.iter_mut().zip(0..) {
                *entry = Keyed(self.chunk(index, depth).key() << 32 | u128::from(entry.number()));
            }
        }
        for tie in sort_into_ties(entries) {
            self.sort_codes(tie, depth + CHUNK_BYTES, text);
        }
    }

    /// Adds the key of a text. No character's key begins with a zero byte, which marks the end.
    fn add(&mut self, text: &str, key_bytes_max: usize) {
        let mut characters = trim(text).chars();
        let limit = self.bytes.len() + key_bytes_max;
        while self.bytes.len() < limit {
            let is_plain = |byte: &u8| byte.is_ascii() && !byte.is_ascii_digit();
            let room = limit - self.bytes.len();
            let plain_length = characters.as_str().bytes().take(room).take_while(is_plain).count();
            let (plain, from_here) = characters.as_str().split_at(plain_length);
            self.bytes.extend(plain.bytes().map(ascii_key));
            if plain_length == room {
                break;
            }

            characters = from_here.chars();
            let Some(character) = characters.next() else { break };
            if !character.is_ascii_digit() {
                self.add_character(character);
                continue;
            }

            // A number sorts by its length first. Its digits follow, packed two to a byte.
            let (digits, after) = split_digits(from_here);
            let length = u8::try_from(digits.len()).unwrap_or(u8::MAX);
            self.add_character('0');
            self.bytes.push(length);
            if length == u8::MAX {
                break;
            }
            let (pairs, odd_digit) = digits.as_bytes().as_chunks();
            self.bytes.extend(pairs.iter().map(|[one, next]| one << 4 | next & 0xf));
            self.bytes.extend(odd_digit.first());
            characters = after.chars();
        }
        self.ends.push(self.bytes.len());
    }

    #[inline]
    fn add_character(&mut self, character: char) {
        static LATIN_1: LazyLock<Vec<Option<u8>>> =
            LazyLock::new(|| ('\0'..='ÿ').map(short_key).collect());
        match LATIN_1.get(character as usize).copied().unwrap_or_else(|| short_key(character)) {
            Some(short) => self.bytes.push(short),
            None => self.bytes.extend((weight(character) | 0xff << 24).to_be_bytes()),
        }
    }

    /// Returns the chunk of a key that begins at `depth`, with zeros after the end of the key.
    fn chunk(&self, index: u32, depth: usize) -> Keyed {
        let end_of = |index: u32| self.ends.get(index as usize).copied().unwrap_or_default();
        let start = index.checked_sub(1).map_or(0, end_of) + depth;
        let length = end_of(index).saturating_sub(start).min(CHUNK_BYTES);
        let bytes = self.bytes.get(start..).and_then(<[u8]>::first_chunk);
        let chunk = bytes.copied().map_or(0, u128::from_be_bytes) & !(u128::MAX >> (8 * length));
        Keyed(chunk | u128::from(index))
    }

    /// Sorts entries whose keys agree up to `depth`.
    fn sort<'a>(&self, entries: &mut [Keyed], depth: usize, text: &impl Fn(u32) -> &'a str) {
        for entry in entries.iter_mut() {
            *entry = self.chunk(entry.number(), depth);
        }
        for tie in sort_into_ties(entries) {
            let key_continues = tie.first().is_some_and(|entry| entry.key() != 0);
            if key_continues && depth + CHUNK_BYTES < KEY_BYTES_MAX {
                self.sort(tie, depth + CHUNK_BYTES, text);
            } else {
                tie.sort_unstable_by(|one, other| {
                    let one = text(one.number());
                    let other = text(other.number());
                    compare(one, other).then_with(|| one.cmp(other))
                });
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::text::bytes::random_texts;

    #[test]
    fn keys_give_the_order_of_the_comparison() {
        let long = ["a".repeat(59), "0".repeat(30), "7".repeat(127), "Ω".repeat(15)];
        let mut parts = vec!["a", "A", "á", "z", "å", "Ä", "ö", "Ω", "ω", "語", "😀", "ß", "İ"];
        parts.extend([" ", "\0", "/", ":", "\u{7f}", "0", "1", "9", "10", "Skola nummer "]);
        parts.extend(long.iter().map(String::as_str));
        let few = ["1", "7", "a", &long[0], &long[1], &long[2]];

        for mut texts in [random_texts(&parts, 6, 10_000), random_texts(&few, 7, 3_000)] {
            let mut codes: Vec<u32> = (0..).take(texts.len()).collect();
            sort_texts(&mut codes, |code| &texts[code as usize]);
            let sorted_by_keys: Vec<String> =
                codes.iter().map(|code| texts[*code as usize].clone()).collect();

            texts.sort_by(|one, other| compare(one, other).then_with(|| one.cmp(other)));
            assert_eq!(sorted_by_keys, texts);
        }
    }
}
