//! Record bundles: consecutive records of a catalogue, compressed together as one value.
//!
//! Neighbouring records repeat a lot: publisher, contact, licence and half of each URL. Compressed
//! together they take less than half the space, and the engine has a tenth as many entries. See
//! docs/decisions/0017-bundles.md.
//!
//! | value              | bytes                                                             |
//! | ------------------ | ----------------------------------------------------------------- |
//! | a bundle           | count, 1; codec with [`BUNDLE`], 1; the headers; the packed records |
//! | a header           | epoch, 4; seq, 8; length, 4; kind, 1; standing, 1                 |
//! | format 1, one each | kind, 1; codec with its standing, 1; the record, packed           |
//!
//! Invariant: a bundle's key is the position of its last record, and all its records come after
//! those of the previous bundle. A position can therefore only be in the first bundle whose key is
//! at or after it.

use core::cell::{OnceCell, RefCell};
use core::ops::Range;
use std::sync::Arc;

use dela_protocol::record::{Position, Record, RecordKind};
use dela_protocol::store::Standing;

use crate::compression::Packer;
use crate::tables::TableError;
use crate::{compression, tables};

/// The maximum uncompressed size of a bundle, unless a single record is larger. Reading or
/// replacing one record decompresses the whole bundle, which at this size takes about as long as
/// parsing the record's description.
const BYTES_MAX: usize = 32 * 1024;

/// The maximum compressed size of a bundle with several records; real ones take less than half. It
/// bounds the bytes rewritten for each replaced record: 50 MB for a page of the smallest records.
const PACKED_BYTES_MAX: usize = 8 * 1024;

/// The maximum number of records in a bundle, whose count is stored in one byte.
const RECORDS_MAX: usize = u8::MAX as usize;

/// The size of the count and the codec, with which a value begins.
const PREFIX_BYTES: usize = 2;

const HEADER_BYTES: usize = 18;

/// Flags in the codec byte: the record's own signature is not yet verified; the signature is
/// invalid; the value is a bundle.
const UNVERIFIED: u8 = 0x80;
const QUARANTINED: u8 = 0x40;
const BUNDLE: u8 = 0x20;

/// The fields of a record that can be read without decompressing it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct RecordHeader {
    pub(crate) position: Position,
    /// The number of its [`RecordKind`].
    pub(crate) kind: u8,
    pub(crate) standing: Standing,
}

impl RecordHeader {
    pub(crate) fn of(record: &Record, standing: Standing) -> Self {
        Self { position: record.position(), kind: record.kind().number(), standing }
    }
}

/// A bundle read from the store. It is decompressed when a record's bytes are first needed.
#[derive(Debug)]
pub(crate) struct Bundle {
    /// The position of its last record.
    pub(crate) last: Position,
    headers: Vec<(RecordHeader, RecordRange)>,
    codec: u8,
    packed: sled::IVec,
    unpacked: OnceCell<UnpackedBytes>,
}

/// A record's byte range in the decompressed bundle. `None` means all of it, as in format 1.
type RecordRange = Option<Range<usize>>;

type UnpackedBytes = Arc<Vec<u8>>;

/// One record in a bundle.
#[derive(Debug)]
pub(crate) struct PackedRecord<'a> {
    pub(crate) header: RecordHeader,
    range: RecordRange,
    bundle: &'a Bundle,
}

impl Bundle {
    /// Parses an entry of the `records` table.
    pub(crate) fn read(key: &[u8], value: &sled::IVec) -> Result<Self, TableError> {
        let last = tables::position_in_key(key)?;
        let [count_or_kind, codec, body @ ..] = &**value else { return Err(invalid_bundle()) };

        // Format 1 stores one record in each value, and begins with its kind instead of a count.
        let is_format_1 = codec & BUNDLE == 0;
        let (headers, packed_start) = if is_format_1 {
            let standing = decode_standing(*codec);
            let header = RecordHeader { position: last, kind: *count_or_kind, standing };
            (vec![(header, None)], PREFIX_BYTES)
        } else {
            let headers_length = usize::from(*count_or_kind) * HEADER_BYTES;
            let encoded_headers = body.get(..headers_length).ok_or_else(invalid_bundle)?;
            (decode_headers(encoded_headers)?, PREFIX_BYTES + headers_length)
        };

        let is_ordered =
            headers.is_sorted_by(|(previous, _), (next, _)| previous.position < next.position);
        let ends_at_key = headers.last().is_some_and(|(header, _)| header.position == last);
        if !is_ordered || !ends_at_key {
            return Err(invalid_bundle());
        }

        Ok(Self {
            last,
            headers,
            codec: codec & !(UNVERIFIED | QUARANTINED | BUNDLE),
            packed: value.subslice(packed_start, value.len() - packed_start),
            unpacked: OnceCell::new(),
        })
    }

    /// Returns its records in order of position.
    pub(crate) fn records(&self) -> impl Iterator<Item = PackedRecord<'_>> {
        let headers = self.headers.iter().cloned();
        headers.map(|(header, range)| PackedRecord { header, range, bundle: self })
    }

    /// Drops the records up to and including `position`.
    pub(crate) fn without_records_through(mut self, position: Position) -> Self {
        self.headers.retain(|(header, _)| header.position > position);
        self
    }

    fn unpacked(&self) -> Result<&[u8], TableError> {
        thread_local! {
            /// The last bundle that this thread decompressed. A peer may request thousands of
            /// records one by one, and they are usually neighbours.
            static LAST: RefCell<DecompressedBundle> = RefCell::default();
        }

        if let Some(bytes) = self.unpacked.get() {
            return Ok(bytes);
        }

        let cached = LAST.with_borrow(|last| {
            let is_same = last.codec == self.codec && last.packed == self.packed;
            is_same.then(|| Arc::clone(&last.bytes))
        });
        let bytes = match cached {
            Some(bytes) => bytes,
            None => Arc::new(compression::unpack(self.codec, &self.packed).map_err(|error| {
                TableError::Damaged(format!("a record cannot be decompressed: {error}"))
            })?),
        };

        if bytes.len() <= BYTES_MAX {
            LAST.set(DecompressedBundle {
                codec: self.codec,
                packed: self.packed.clone(),
                bytes: Arc::clone(&bytes),
            });
        }
        Ok(self.unpacked.get_or_init(|| bytes))
    }
}

impl<'a> PackedRecord<'a> {
    /// Returns the record's signed bytes.
    pub(crate) fn bytes(&self) -> Result<&'a [u8], TableError> {
        let all = self.bundle.unpacked()?;
        self.range.clone().map_or(Some(all), |range| all.get(range)).ok_or_else(invalid_bundle)
    }

    /// Decompresses and decodes the record.
    pub(crate) fn unpack(&self) -> Result<Record, TableError> {
        Record::decode(self.bytes()?.to_vec())
            .map_err(|error| TableError::Damaged(error.to_string()))
    }
}

/// Decodes a bundle's headers, each with its record's range in the decompressed bytes.
fn decode_headers(bytes: &[u8]) -> Result<Vec<(RecordHeader, RecordRange)>, TableError> {
    let (encoded_headers, _) = bytes.as_chunks::<HEADER_BYTES>();
    let mut headers = Vec::with_capacity(encoded_headers.len());

    // The records lie back to back, so each starts where the previous one ends.
    let mut start = 0_usize;
    for encoded in encoded_headers {
        let (header, record_length) = decode_header(encoded)?;
        let end = start.saturating_add(record_length);
        headers.push((header, Some(start..end)));
        start = end;
    }

    Ok(headers)
}

/// Decodes one header, and returns it with the length of its record.
fn decode_header(encoded: &[u8; HEADER_BYTES]) -> Result<(RecordHeader, usize), TableError> {
    let [position @ .., length_0, length_1, length_2, length_3, kind, flags] = *encoded;
    let position = tables::decode_position(&position)?;
    let length = u32::from_be_bytes([length_0, length_1, length_2, length_3]);

    let header = RecordHeader { position, kind, standing: decode_standing(flags) };
    Ok((header, usize::try_from(length).unwrap_or(usize::MAX)))
}

/// Appends the header of a record of `length` bytes to a bundle's value.
fn encode_header(header: &RecordHeader, length: usize, value: &mut Vec<u8>) {
    let flags = match header.standing {
        Standing::Verified => 0,
        Standing::Unverified => UNVERIFIED,
        Standing::Quarantined => QUARANTINED,
    };
    value.extend(tables::encode_position(header.position));
    value.extend(u32::try_from(length).unwrap_or(u32::MAX).to_be_bytes());
    value.extend([header.kind, flags]);
}

const fn decode_standing(flags: u8) -> Standing {
    match flags & (UNVERIFIED | QUARANTINED) {
        0 => Standing::Verified,
        UNVERIFIED => Standing::Unverified,
        _ => Standing::Quarantined,
    }
}

fn invalid_bundle() -> TableError {
    tables::damaged("a bundle of records is invalid")
}

/// Groups one agency's records into bundles. Records must be added in order of position.
pub(crate) struct Bundler<'a> {
    packer: &'a mut Packer,
    /// The header and length of each record in the open bundle.
    headers: Vec<(RecordHeader, usize)>,
    records: Vec<u8>,
}

/// A bundle's stored bytes with their decompressed form.
#[derive(Default)]
struct DecompressedBundle {
    codec: u8,
    packed: sled::IVec,
    bytes: UnpackedBytes,
}

/// Encoded bundles, each with the position of its last record, which is its key.
pub(crate) type FinishedBundles = std::vec::IntoIter<(Position, Vec<u8>)>;

impl<'a> Bundler<'a> {
    pub(crate) const fn new(packer: &'a mut Packer) -> Self {
        Self { packer, headers: Vec::new(), records: Vec::new() }
    }

    /// Adds a record. If it cannot join the open bundle, that bundle is closed and returned.
    pub(crate) fn add(&mut self, header: RecordHeader, record: &[u8]) -> FinishedBundles {
        let fits_kind = self.headers.last().is_none_or(|(last, _)| may_share_bundle(last, &header));
        let is_full =
            self.records.len() + record.len() > BYTES_MAX || self.headers.len() == RECORDS_MAX;
        let finished =
            if !fits_kind || is_full { self.close() } else { FinishedBundles::default() };

        self.headers.push((header, record.len()));
        self.records.extend_from_slice(record);
        finished
    }

    /// Closes and returns the open bundle.
    pub(crate) fn close(&mut self) -> FinishedBundles {
        let finished = encode_bundles(self.packer, &self.headers, &self.records);
        self.headers.clear();
        self.records.clear();
        finished.into_iter()
    }
}

/// Returns whether the kinds of two records allow them to be in one bundle.
///
/// Profiles get bundles of their own, because one page of search results reads the profiles of
/// fifty agencies. So do withdrawals, because one head can prune any number of them, and that must
/// not rewrite all other records.
fn may_share_bundle(first: &RecordHeader, second: &RecordHeader) -> bool {
    let separate_kinds = [RecordKind::Profile, RecordKind::Withdrawal].map(RecordKind::number);
    let is_separate = |header: &RecordHeader| separate_kinds.contains(&header.kind);
    first.kind == second.kind || !(is_separate(first) || is_separate(second))
}

/// Encodes records as one bundle, or as several if they compress poorly.
fn encode_bundles(
    packer: &mut Packer,
    headers: &[(RecordHeader, usize)],
    records: &[u8],
) -> Vec<(Position, Vec<u8>)> {
    let Some((last, _)) = headers.last() else { return Vec::new() };
    let (codec, packed) = packer.pack(records);

    // Records that compress poorly are split in half until each bundle is small enough.
    if packed.len() > PACKED_BYTES_MAX && headers.len() > 1 {
        let (left_headers, right_headers) = headers.split_at(headers.len() / 2);
        let left_length = left_headers.iter().map(|(_, length)| length).sum();
        let (left_records, right_records) = records.split_at(left_length);

        let left_bundles = encode_bundles(packer, left_headers, left_records);
        let right_bundles = encode_bundles(packer, right_headers, right_records);
        return [left_bundles, right_bundles].concat();
    }

    let record_count = u8::try_from(headers.len()).unwrap_or(u8::MAX);
    let mut value = vec![record_count, codec | BUNDLE];
    for (header, length) in headers {
        encode_header(header, *length, &mut value);
    }
    value.extend(packed);
    vec![(last.position, value)]
}

#[cfg(test)]
mod tests {
    use dela_protocol::limits::RECORD_BYTES_MAX;
    use dela_protocol::store::conformance::at;

    use super::*;

    fn read_bundle(
        last: Position,
        value: &[u8],
    ) -> Result<Vec<(RecordHeader, Vec<u8>)>, TableError> {
        let bundle = Bundle::read(&tables::record_key(0, last), &value.into())?;
        bundle.records().map(|one| Ok((one.header, one.bytes()?.to_vec()))).collect()
    }

    type TestRecord = (RecordHeader, Vec<u8>);

    /// Returns consecutive records of these lengths, with alternating kinds and standings.
    fn records_of_lengths(lengths: &[usize]) -> Vec<TestRecord> {
        let standings = [Standing::Verified, Standing::Unverified, Standing::Quarantined];
        let records = (1..).zip(lengths).zip(standings.into_iter().cycle());
        let record = |((seq, length), standing): ((u64, &usize), Standing)| {
            let [.., byte] = seq.to_be_bytes();
            (RecordHeader { position: at(seq), kind: 1 + byte % 2, standing }, vec![byte; *length])
        };
        records.map(record).collect()
    }

    /// Returns verified records with these kinds and contents, numbered from 1.
    fn records_of_kinds(kinds_and_contents: &[(u8, &[u8])]) -> Vec<TestRecord> {
        let record = |(seq, (kind, bytes)): (u64, &(u8, &[u8]))| {
            (
                RecordHeader { position: at(seq), kind: *kind, standing: Standing::Verified },
                bytes.to_vec(),
            )
        };
        (1..).zip(kinds_and_contents).map(record).collect()
    }

    /// Returns each bundle with the position of its last record.
    fn bundle(records: &[TestRecord]) -> Vec<(Position, Vec<u8>)> {
        let mut packer = Packer::for_commits().unwrap();
        let mut bundler = Bundler::new(&mut packer);
        let mut bundles: Vec<_> =
            records.iter().flat_map(|(header, bytes)| bundler.add(*header, bytes)).collect();
        bundles.extend(bundler.close());
        bundles
    }

    #[test]
    fn records_of_any_length_and_number_round_trip() {
        let mut lengths = vec![3; 600];
        lengths.extend([RECORD_BYTES_MAX, 1, BYTES_MAX - 1, 1]);
        let records = records_of_lengths(&lengths);

        let bundles = bundle(&records);

        let read_back: Vec<_> =
            bundles.iter().map(|(last, value)| read_bundle(*last, value).unwrap()).collect();
        assert_eq!(read_back.concat(), records);
        // A bundle has at most 255 records and `BYTES_MAX` bytes, unless one record is larger.
        let records_per_bundle: Vec<_> = read_back.iter().map(Vec::len).collect();
        assert_eq!(records_per_bundle, [255, 255, 90, 1, 2, 1]);
    }

    #[test]
    fn a_bundle_under_another_key_is_an_error() {
        let (last, value) = bundle(&records_of_lengths(&[1, BYTES_MAX - 1])).remove(0);

        assert!(read_bundle(last, &value).is_ok());
        assert!(read_bundle(last.next(), &value).is_err());
    }

    #[test]
    fn a_truncated_bundle_is_an_error() {
        let (last, value) = bundle(&records_of_lengths(&[1, BYTES_MAX - 1])).remove(0);

        for length in 0..value.len() {
            assert!(read_bundle(last, &value[..length]).is_err(), "cut to {length} bytes");
        }
    }

    #[test]
    fn incompressible_records_and_withdrawals_get_their_own_bundles() {
        let [withdrawal, dataset, other_kind] = [0, 1, 2];
        let small = b"Luft".as_slice();
        let mut noise = vec![0; 2 * PACKED_BYTES_MAX];
        blake3::Hasher::new().finalize_xof().fill(&mut noise);
        let records = records_of_kinds(&[
            (dataset, small),
            (dataset, &noise),
            (withdrawal, small),
            (withdrawal, small),
            (dataset, small),
            (other_kind, small),
        ]);

        let bundles = bundle(&records);

        let last_record_of_each: Vec<_> = bundles.iter().map(|(last, _)| last.seq).collect();
        assert_eq!(last_record_of_each, [1, 2, 4, 6]);
        let (last, bundle_of_noise) = &bundles[1];
        assert_eq!(read_bundle(*last, bundle_of_noise).unwrap(), records[1..2]);
    }

    #[test]
    fn a_record_of_format_1_is_a_bundle_of_one() {
        let header = RecordHeader { position: at(7), kind: 5, standing: Standing::Quarantined };
        assert_eq!(read_bundle(at(7), b"\x05\x40Luft").unwrap(), [(header, b"Luft".to_vec())]);
    }
}
