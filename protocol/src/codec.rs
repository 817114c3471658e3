//! Deterministic CBOR (RFC 8949, section 4.2). This is the only module that uses the CBOR crate.
//!
//! Invariant: every value has exactly one encoding, and [`decode`] rejects all others. Only arrays,
//! integers, text strings, byte strings and null are encoded (never floats, non-empty maps or
//! indefinite lengths), so the encoder is already deterministic. Decoded values are re-encoded and
//! compared with the input, which catches any leniency in the crate's decoder. Hot paths that
//! cannot afford this use [`Items`], which only accepts the deterministic form. See
//! docs/decisions/0003-cbor-and-signed-bytes.md.

use std::io::{self, Write};

use serde::{Deserialize, Serialize};
use serde_cbor::ser::{IoWrite, Serializer};

/// Why bytes could not be decoded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum CodecError {
    /// The input exceeds the size limit for its type.
    #[error("{bytes} bytes, where at most {bytes_max} are allowed")]
    TooLarge {
        /// The size of the input.
        bytes: usize,
        /// The limit.
        bytes_max: usize,
    },
    /// Not CBOR, or not of the expected shape.
    #[error("malformed CBOR at byte {offset}")]
    Malformed {
        /// The offset at which decoding stopped.
        offset: u64,
    },
    /// CBOR of the expected shape that is not in its one deterministic form.
    #[error("CBOR that is not in deterministic form")]
    NotDeterministic,
    /// A value that its field does not allow.
    #[error("{0}")]
    Invalid(&'static str),
}

/// Encodes `value` in deterministic form.
pub(crate) fn encode<T: Serialize>(value: &T) -> Vec<u8> {
    encode_within(value, 0)
}

/// Encodes `value` into a buffer with a capacity of `bytes`. Without that, a record's buffer would
/// be reallocated eight times.
pub(crate) fn encode_within<T: Serialize>(value: &T, bytes: usize) -> Vec<u8> {
    let mut encoded = Vec::with_capacity(bytes);
    encode_to(value, |piece| encoded.extend_from_slice(piece));
    encoded
}

/// Returns the length of the encoding of `value`.
pub(crate) fn encoded_length<T: Serialize>(value: &T) -> usize {
    let mut length = 0;
    encode_to(value, |piece| length += piece.len());
    length
}

/// Passes the encoding of `value` to `consume`, in pieces.
fn encode_to<T: Serialize>(value: &T, consume: impl FnMut(&[u8])) {
    struct Pieces<F>(F);

    impl<F: FnMut(&[u8])> Write for Pieces<F> {
        #[inline]
        fn write(&mut self, piece: &[u8]) -> io::Result<usize> {
            self.write_all(piece).map(|()| piece.len())
        }

        #[inline]
        fn write_all(&mut self, piece: &[u8]) -> io::Result<()> {
            self.0(piece);
            Ok(())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    value
        .serialize(&mut Serializer::new(IoWrite::new(Pieces(consume))))
        .expect("encoding our types to memory cannot fail");
}

/// Decodes `bytes`. Rejects input longer than `bytes_max`, trailing bytes, and any encoding that is
/// not deterministic.
pub(crate) fn decode<'a, T: Serialize + Deserialize<'a>>(
    bytes: &'a [u8],
    bytes_max: usize,
) -> Result<T, CodecError> {
    if bytes.len() > bytes_max {
        return Err(CodecError::TooLarge { bytes: bytes.len(), bytes_max });
    }
    let value: T = serde_cbor::from_slice(bytes)
        .map_err(|error| CodecError::Malformed { offset: error.offset() })?;

    if encodes_to(&value, bytes) { Ok(value) } else { Err(CodecError::NotDeterministic) }
}

/// Returns whether `bytes` are exactly the encoding of `value`, without allocating that.
fn encodes_to<T: Serialize>(value: &T, bytes: &[u8]) -> bool {
    // A piece that does not match leaves `None`.
    let mut unmatched = Some(bytes);
    encode_to(value, |piece| unmatched = unmatched.and_then(|rest| rest.strip_prefix(piece)));
    unmatched.is_some_and(<[u8]>::is_empty)
}

/// A CBOR data item. An array has only its length, and its elements follow as further items.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Item<'a> {
    Unsigned(u32),
    Text(&'a str),
    Array(usize),
    Null,
}

/// A zero-copy reader for the items that descriptions consist of. It accepts only the shortest form
/// of each.
#[derive(Debug)]
pub(crate) struct Items<'a> {
    rest: &'a [u8],
    length: usize,
}

impl<'a> Items<'a> {
    /// Starts reading `bytes`, or fails if they are longer than `bytes_max`.
    pub(crate) const fn of(bytes: &'a [u8], bytes_max: usize) -> Result<Self, CodecError> {
        if bytes.len() > bytes_max {
            return Err(CodecError::TooLarge { bytes: bytes.len(), bytes_max });
        }
        Ok(Self { rest: bytes, length: bytes.len() })
    }

    /// Reads the next item (RFC 8949, section 3).
    #[inline]
    pub(crate) fn item(&mut self) -> Result<Item<'a>, CodecError> {
        const UNSIGNED: u8 = 0;
        const TEXT: u8 = 3;
        const ARRAY: u8 = 4;
        const SIMPLE: u8 = 7;
        const NULL: u32 = 22;

        // The high three bits are the major type, and the low five begin the argument.
        let [initial] = self.take()?;
        let major_type = initial >> 5;
        let argument = self.read_argument(initial & 0x1f)?;
        let length = usize::try_from(argument).unwrap_or(usize::MAX);

        match major_type {
            UNSIGNED => Ok(Item::Unsigned(argument)),
            TEXT => {
                let bytes = self.rest.split_off(..length).ok_or_else(|| self.malformed())?;
                simdutf8::basic::from_utf8(bytes).map(Item::Text).map_err(|_| self.malformed())
            }
            ARRAY => Ok(Item::Array(length)),
            SIMPLE if argument == NULL => Ok(Item::Null),
            _ => Err(self.malformed()),
        }
    }

    /// Reads an item's argument, given the low five bits of its first byte.
    #[inline]
    fn read_argument(&mut self, low_bits: u8) -> Result<u32, CodecError> {
        // The bits are the argument itself, or select its width. Its shortest form is required.
        let (argument, argument_min) = match low_bits {
            short @ 0..24 => (short.into(), 0),
            24 => (u8::from_be_bytes(self.take()?).into(), 24),
            25 => (u16::from_be_bytes(self.take()?).into(), 1 << 8),
            26 => (u32::from_be_bytes(self.take()?), 1 << 16),
            _ => return Err(self.malformed()),
        };
        if argument < argument_min {
            return Err(CodecError::NotDeterministic);
        }
        Ok(argument)
    }

    /// Reads the next item, and fails unless it equals `item`.
    pub(crate) fn expect_item(&mut self, item: Item<'_>) -> Result<(), CodecError> {
        if self.item()? == item { Ok(()) } else { Err(self.malformed()) }
    }

    /// Reads a text string.
    pub(crate) fn text(&mut self) -> Result<&'a str, CodecError> {
        let Item::Text(text) = self.item()? else { return Err(self.malformed()) };
        Ok(text)
    }

    /// Reads the length of a non-empty array.
    pub(crate) fn non_empty_array(&mut self) -> Result<usize, CodecError> {
        let Item::Array(length @ 1..) = self.item()? else { return Err(self.malformed()) };
        Ok(length)
    }

    /// Fails if there are trailing bytes.
    pub(crate) const fn end(self) -> Result<(), CodecError> {
        if self.rest.is_empty() { Ok(()) } else { Err(self.malformed()) }
    }

    /// Returns an error at the current offset.
    pub(crate) const fn malformed(&self) -> CodecError {
        CodecError::Malformed { offset: (self.length - self.rest.len()) as u64 }
    }

    fn take<const N: usize>(&mut self) -> Result<[u8; N], CodecError> {
        let (first, rest) = self.rest.split_first_chunk().ok_or_else(|| self.malformed())?;
        self.rest = rest;
        Ok(*first)
    }
}

/// Returns every text in a body of any kind, including byte strings that are text.
pub(crate) fn texts(body: &[u8]) -> Vec<String> {
    use serde_cbor::Value;

    let mut texts = Vec::new();
    let mut values = Vec::from_iter(serde_cbor::from_slice::<Value>(body));
    while let Some(value) = values.pop() {
        #[expect(clippy::wildcard_enum_match_arm, reason = "the library hides a variant")]
        match value {
            Value::Text(text) => texts.push(text),
            Value::Bytes(bytes) => texts.extend(String::from_utf8(bytes)),
            Value::Array(items) => values.extend(items),
            Value::Map(entries) => values.extend(entries.into_iter().flat_map(<[_; 2]>::from)),
            _ => {}
        }
    }
    texts
}

#[cfg(test)]
mod tests {
    use super::*;

    fn decode_number_and_text(bytes: &[u8]) -> Result<(u64, String), CodecError> {
        decode(bytes, 64)
    }

    #[test]
    fn the_deterministic_form_is_decoded() {
        assert_eq!(decode_number_and_text(b"\x82\x05\x61a"), Ok((5, "a".to_owned())));
    }

    #[test]
    fn every_other_form_of_the_same_value_is_refused() {
        let forms: [&[u8]; 5] = [
            b"\x82\x18\x05\x61a",     // an integer that is not shortest
            b"\x9f\x05\x61a\xff",     // an array of indefinite length
            b"\x82\x05\x7f\x61a\xff", // a text of indefinite length
            b"\x82\xc1\x05\x61a",     // an unexpected tag
            b"\x82\x05\x78\x01a",     // a length that is not shortest
        ];
        for form in forms {
            assert!(decode_number_and_text(form).is_err(), "{form:02x?} was read");
        }
    }

    #[test]
    fn trailing_bytes_and_oversize_are_refused() {
        assert!(decode_number_and_text(b"\x82\x05\x61a\x00").is_err());
        assert_eq!(
            decode::<(u64, String)>(b"\x82\x05\x61a", 3),
            Err(CodecError::TooLarge { bytes: 4, bytes_max: 3 })
        );
    }

    #[test]
    fn lengths_that_lie_allocate_nothing() {
        assert!(decode::<Vec<u64>>(b"\x9b\xff\xff\xff\xff\xff\xff\xff\xff", 64).is_err());
    }
}
