//! Dictionary compression (zstd) for bundles of records.
//!
//! A bundle is short and may hold a single record, so it compresses poorly by itself. A dictionary
//! of text that descriptions share (vocabularies, Swedish) compensates. See
//! docs/decisions/0002-sled-behind-a-trait.md.
//!
//! Invariant: each stored value identifies its codec, and a codec never changes. A better
//! dictionary is added as a new codec; `node/examples/train_dictionary.rs` trains one.

use std::cell::RefCell;
use std::io;
use std::sync::LazyLock;

use dela_protocol::limits::RECORD_BYTES_MAX;
use dela_protocol::record::Record;
use zstd::bulk::{Compressor, Decompressor};
use zstd::dict::{DecoderDictionary, EncoderDictionary};

/// No compression, for data that does not shrink.
const PLAIN: u8 = 0;
/// Zstandard with the first dictionary.
const ZSTD_1: u8 = 1;

/// The first dictionary; `the_dictionary_never_changes` pins it.
const DICTIONARY_1: &[u8] = include_bytes!("record.zdict");

/// The zstd level for commits, where speed matters: a node that catches up stores a hundred
/// thousand records. Level 3 takes 50 % longer, and makes a real store 5 % smaller.
const LEVEL_FAST: i32 = 1;

/// The zstd level for compaction, where size matters more than speed.
const LEVEL_COMPACT: i32 = 6;

static FAST_ENCODER_1: LazyLock<EncoderDictionary<'static>> =
    LazyLock::new(|| EncoderDictionary::copy(DICTIONARY_1, LEVEL_FAST));
static COMPACT_ENCODER_1: LazyLock<EncoderDictionary<'static>> =
    LazyLock::new(|| EncoderDictionary::copy(DICTIONARY_1, LEVEL_COMPACT));
static DECODER_1: LazyLock<DecoderDictionary<'static>> =
    LazyLock::new(|| DecoderDictionary::copy(DICTIONARY_1));

/// A compressor that reuses its working memory between calls.
pub(crate) struct Packer(Compressor<'static>);

impl Packer {
    /// Creates a fast packer, for commits.
    pub(crate) fn for_commits() -> io::Result<Self> {
        Self::with(&FAST_ENCODER_1)
    }

    /// Creates a slower packer with smaller output, for compaction.
    pub(crate) fn for_compaction() -> io::Result<Self> {
        Self::with(&COMPACT_ENCODER_1)
    }

    fn with(dictionary: &'static EncoderDictionary<'static>) -> io::Result<Self> {
        let mut compressor = Compressor::with_prepared_dictionary(dictionary)?;
        // The codec byte already identifies the dictionary.
        compressor.include_dictid(false)?;
        Ok(Self(compressor))
    }

    /// Returns the codec and the bytes to store.
    pub(crate) fn pack(&mut self, record: &[u8]) -> (u8, Vec<u8>) {
        match self.0.compress(record) {
            Ok(packed) if packed.len() < record.len() => (ZSTD_1, packed),
            Ok(_) | Err(_) => (PLAIN, record.to_vec()),
        }
    }
}

/// Returns the total size of the records when each is compressed separately at the compaction
/// level. `dela-testnet bench` compares the size of a store with this.
pub fn packed_bytes(records: &[Record]) -> io::Result<usize> {
    let mut packer = Packer::for_compaction()?;
    let mut total_bytes = 0;
    for record in records {
        let (_codec, packed) = packer.pack(record.bytes());
        total_bytes += packed.len();
    }
    Ok(total_bytes)
}

/// Returns the decompressed size that a zstd frame's header claims.
fn declared_size(frame: &[u8]) -> Option<usize> {
    let size = zstd::zstd_safe::get_frame_content_size(frame).ok().flatten()?;
    usize::try_from(size).ok()
}

/// Decompresses a stored value. The output is limited to the maximum size of a record, whatever
/// size the frame header claims.
pub(crate) fn unpack(codec: u8, bytes: &[u8]) -> io::Result<Vec<u8>> {
    thread_local! {
        static UNPACKER: RefCell<Option<Decompressor<'static>>> = const { RefCell::new(None) };
    }
    match codec {
        PLAIN => Ok(bytes.to_vec()),
        ZSTD_1 => UNPACKER.with_borrow_mut(|slot| {
            let unpacker = match slot {
                Some(unpacker) => unpacker,
                None => slot.insert(Decompressor::with_prepared_dictionary(&DECODER_1)?),
            };
            let capacity = declared_size(bytes).unwrap_or(usize::MAX).min(RECORD_BYTES_MAX);
            unpacker.decompress(bytes, capacity)
        }),
        _ => Err(io::Error::other(format!("a record uses the unknown codec {codec}"))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_dictionary_never_changes() {
        assert_eq!(
            blake3::hash(DICTIONARY_1).to_hex().as_str(),
            "49326f2bcbf84a3bddd671dc3293c1fa2e7567ab67258ed42131d588d5683670",
            "stores written with this dictionary could no longer be read: add another instead"
        );
        assert!(DICTIONARY_1.len() <= 64 * 1024);
    }

    #[test]
    fn records_round_trip_and_incompressible_ones_are_stored_plain() {
        let mut packer = Packer::for_commits().unwrap();
        let text = "Luftkvalitet i Norrvik. http://www.w3.org/ns/dcat#Dataset".repeat(9);
        let mut noise = vec![0; 300];
        blake3::Hasher::new().finalize_xof().fill(&mut noise);

        for (record, expected_codec) in
            [(text.into_bytes(), ZSTD_1), (noise, PLAIN), (Vec::new(), PLAIN)]
        {
            let (codec, packed) = packer.pack(&record);

            assert_eq!(codec, expected_codec);
            assert_eq!(unpack(codec, &packed).unwrap(), record);
        }
    }

    #[test]
    fn a_value_that_claims_to_be_huge_is_refused() {
        let too_large = vec![0; RECORD_BYTES_MAX + 1];
        let (codec, packed) = Packer::for_commits().unwrap().pack(&too_large);

        assert!(packed.len() < 1_000);
        assert!(unpack(codec, &packed).is_err());
    }

    #[test]
    fn a_value_that_cannot_be_decoded_is_refused() {
        let unknown_codec = 9;

        assert!(unpack(unknown_codec, b"?").is_err());
        assert!(unpack(ZSTD_1, b"not zstd").is_err());
    }
}
