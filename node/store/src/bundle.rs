//! Record bundles: consecutive records of a catalogue, compressed together as one value.
//!
//! Neighbouring records repeat a lot: publisher, contact, licence and half of each URL. Compressed
//! together they take less than half the space, and the engine has a tenth as many entries. See
//! docs/decisions/0017-bundles.md.
//!
//! | value              | bytes                                                             |
//! | ------------------ | ----------------------------------------------------------------- |
//! | a bundle           | count, 1; codec with [`BUNDLE`], 1; the labels; the records, packed |
//! | a label            | epoch, 4; seq, 8; length, 4; kind, 1; standing, 1                 |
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

const LABEL_BYTES: usize = 18;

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
    labels: Vec<(RecordHeader, RecordRange)>,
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
    pub(crate) label: RecordHeader,
    place: RecordRange,
    bundle: &'a Bundle,
}

impl Bundle {
    /// Parses an entry of the `records` table.
    pub(crate) fn read(key: &[u8], value: &sled::IVec) -> Result<Self, TableError> {
        let last = tables::key_position(key)?;
        let [first, codec, rest @ ..] = &**value else { return Err(damaged()) };

        let (labels, begin) = if codec & BUNDLE == 0 {
            (
                vec![(
                    RecordHeader { position: last, kind: *first, standing: standing(*codec) },
                    None,
                )],
                2,
            )
        } else {
            let bytes = rest.get(..usize::from(*first) * LABEL_BYTES).ok_or_else(damaged)?;
            (labels(bytes)?, 2 + bytes.len())
        };

        if !labels.is_sorted_by(|(one, _), (next, _)| one.position < next.position)
            || labels.last().is_none_or(|(label, _)| label.position != last)
        {
            return Err(damaged());
        }

        Ok(Self {
            last,
            labels,
            codec: codec & !(UNVERIFIED | QUARANTINED | BUNDLE),
            packed: value.subslice(begin, value.len() - begin),
            unpacked: OnceCell::new(),
        })
    }

    /// Returns its records in order of position.
    pub(crate) fn records(&self) -> impl Iterator<Item = PackedRecord<'_>> {
        let labels = self.labels.iter().cloned();
        labels.map(|(label, place)| PackedRecord { label, place, bundle: self })
    }

    /// Drops the records up to and including `position`.
    pub(crate) fn after(mut self, position: Position) -> Self {
        self.labels.retain(|(label, _)| label.position > position);
        self
    }

    fn unpacked(&self) -> Result<&[u8], TableError> {
        thread_local! {
            /// The last bundle that this thread decompressed. A peer may request thousands of
            /// records one by one, and they are usually neighbours.
            static LAST: RefCell<(u8, sled::IVec, UnpackedBytes)> = RefCell::default();
        }

        if let Some(bytes) = self.unpacked.get() {
            return Ok(bytes);
        }

        let known = LAST.with_borrow(|(codec, packed, bytes)| {
            (*codec == self.codec && *packed == self.packed).then(|| Arc::clone(bytes))
        });
        let bytes = known
            .map_or_else(|| compression::unpack(self.codec, &self.packed).map(Arc::new), Ok)
            .map_err(|error| {
                TableError::Damaged(format!("a record cannot be decompressed: {error}"))
            })?;

        if bytes.len() <= BYTES_MAX {
            LAST.set((self.codec, self.packed.clone(), Arc::clone(&bytes)));
        }
        Ok(self.unpacked.get_or_init(|| bytes))
    }
}

impl<'a> PackedRecord<'a> {
    /// Returns the record's signed bytes.
    pub(crate) fn bytes(&self) -> Result<&'a [u8], TableError> {
        let all = self.bundle.unpacked()?;
        self.place.clone().map_or(Some(all), |place| all.get(place)).ok_or_else(damaged)
    }

    /// Decompresses and decodes the record.
    pub(crate) fn unpack(&self) -> Result<Record, TableError> {
        Record::decode(self.bytes()?.to_vec())
            .map_err(|error| TableError::Damaged(error.to_string()))
    }
}

fn labels(bytes: &[u8]) -> Result<Vec<(RecordHeader, RecordRange)>, TableError> {
    let (all, _) = bytes.as_chunks::<LABEL_BYTES>();
    let mut labels = Vec::with_capacity(all.len());
    let mut begin = 0_usize;

    for [position @ .., a, b, c, d, kind, bits] in all {
        let position = tables::read_position(position)?;
        let length = usize::try_from(u32::from_be_bytes([*a, *b, *c, *d]));
        let end = begin.saturating_add(length.unwrap_or(usize::MAX));
        labels.push((
            RecordHeader { position, kind: *kind, standing: standing(*bits) },
            Some(begin..end),
        ));
        begin = end;
    }

    Ok(labels)
}

const fn standing(bits: u8) -> Standing {
    match bits & (UNVERIFIED | QUARANTINED) {
        0 => Standing::Verified,
        UNVERIFIED => Standing::Unverified,
        _ => Standing::Quarantined,
    }
}

fn damaged() -> TableError {
    tables::damaged("a bundle of records is invalid")
}

/// Groups one agency's records into bundles. Records must be added in order of position.
pub(crate) struct Bundler<'a> {
    packer: &'a mut Packer,
    /// The header and length of each record in the open bundle.
    labels: Vec<(RecordHeader, usize)>,
    records: Vec<u8>,
}

/// Encoded bundles, each with the position of its last record, which is its key.
type FinishedBundles = std::vec::IntoIter<(Position, Vec<u8>)>;

impl<'a> Bundler<'a> {
    pub(crate) const fn new(packer: &'a mut Packer) -> Self {
        Self { packer, labels: Vec::new(), records: Vec::new() }
    }

    /// Adds a record. If it cannot join the open bundle, that bundle is closed and returned.
    pub(crate) fn add(&mut self, label: RecordHeader, record: &[u8]) -> FinishedBundles {
        // Profiles get bundles of their own, because one page of search results reads the profiles
        // of fifty agencies. So do withdrawals, because one head can prune any number of them, and
        // that must not rewrite all other records.
        let apart = [RecordKind::Profile, RecordKind::Withdrawal].map(RecordKind::number);
        let group = |label: &RecordHeader| Some(label.kind).filter(|kind| apart.contains(kind));
        let is_full = self.labels.last().is_some_and(|(last, _)| group(last) != group(&label))
            || self.records.len() + record.len() > BYTES_MAX
            || self.labels.len() == RECORDS_MAX;
        let made = if is_full { self.close() } else { FinishedBundles::default() };
        self.labels.push((label, record.len()));
        self.records.extend_from_slice(record);
        made
    }

    /// Closes and returns the open bundle.
    pub(crate) fn close(&mut self) -> FinishedBundles {
        let made = pack(self.packer, &self.labels, &self.records);
        self.labels.clear();
        self.records.clear();
        made.into_iter()
    }
}

/// Encodes records as one bundle, or as several if they compress poorly.
fn pack(
    packer: &mut Packer,
    labels: &[(RecordHeader, usize)],
    records: &[u8],
) -> Vec<(Position, Vec<u8>)> {
    let Some((last, _)) = labels.last() else { return Vec::new() };
    let (codec, packed) = packer.pack(records);

    if packed.len() > PACKED_BYTES_MAX && labels.len() > 1 {
        let (first, second) = labels.split_at(labels.len() / 2);
        let (of_first, of_second) = records.split_at(first.iter().map(|(_, length)| length).sum());
        return [pack(packer, first, of_first), pack(packer, second, of_second)].concat();
    }

    let mut value = vec![u8::try_from(labels.len()).unwrap_or(u8::MAX), codec | BUNDLE];
    for (label, length) in labels {
        let bits = match label.standing {
            Standing::Verified => 0,
            Standing::Unverified => UNVERIFIED,
            Standing::Quarantined => QUARANTINED,
        };
        value.extend(tables::position_value(label.position));
        value.extend(u32::try_from(*length).unwrap_or(u32::MAX).to_be_bytes());
        value.extend([label.kind, bits]);
    }
    value.extend(packed);
    vec![(last.position, value)]
}

#[cfg(test)]
mod tests {
    use dela_protocol::limits::RECORD_BYTES_MAX;
    use dela_protocol::store::conformance::at;

    use super::*;

    fn read(last: Position, value: &[u8]) -> Result<Vec<(RecordHeader, Vec<u8>)>, TableError> {
        let bundle = Bundle::read(&tables::record_key(0, last), &value.into())?;
        bundle.records().map(|one| Ok((one.label, one.bytes()?.to_vec()))).collect()
    }

    #[test]
    fn records_of_any_length_and_number_round_trip() {
        let lengths = [3; 600].into_iter().chain([RECORD_BYTES_MAX, 1, BYTES_MAX - 1, 1]);
        let standings = [Standing::Verified, Standing::Unverified, Standing::Quarantined];
        let records = (1..).zip(lengths).zip(standings.into_iter().cycle());
        let records = records.map(|((seq, length), standing)| {
            let [.., byte] = u64::to_be_bytes(seq);
            (RecordHeader { position: at(seq), kind: 1 + byte % 2, standing }, vec![byte; length])
        });
        let records: Vec<_> = records.collect();
        let mut packer = Packer::for_commits().unwrap();
        let mut bundler = Bundler::new(&mut packer);
        let mut values: Vec<_> =
            records.iter().flat_map(|(label, bytes)| bundler.add(*label, bytes)).collect();
        values.extend(bundler.close());
        let back: Vec<_> = values.iter().map(|(last, value)| read(*last, value).unwrap()).collect();
        assert_eq!(back.iter().map(Vec::len).collect::<Vec<_>>(), [255, 255, 90, 1, 2, 1]);
        assert_eq!(back.concat(), records);

        let (last, value) = &values[4];
        assert!(read(last.next(), value).is_err(), "under another key");
        assert!((0..value.len()).all(|cut| read(*last, &value[..cut]).is_err()));
    }

    #[test]
    fn incompressible_records_and_withdrawals_get_their_own_bundles() {
        let mut noise = vec![0; 2 * PACKED_BYTES_MAX];
        blake3::Hasher::new().finalize_xof().fill(&mut noise);
        let small = b"Luft".as_slice();
        let records = [(1, small), (1, &noise), (0, small), (0, small), (1, small), (2, small)];
        let mut packer = Packer::for_commits().unwrap();
        let mut bundler = Bundler::new(&mut packer);
        let mut made = Vec::new();
        for (seq, (kind, bytes)) in (1..).zip(records) {
            made.extend(bundler.add(
                RecordHeader { position: at(seq), kind, standing: Standing::Verified },
                bytes,
            ));
        }
        made.extend(bundler.close());
        assert_eq!(made.iter().map(|(last, _)| last.seq).collect::<Vec<_>>(), [1, 2, 4, 6]);
        assert_eq!(read(at(2), &made[1].1).unwrap()[0].1, noise);
    }

    #[test]
    fn a_record_of_format_1_is_a_bundle_of_one() {
        let label = RecordHeader { position: at(7), kind: 5, standing: Standing::Quarantined };
        assert_eq!(read(at(7), b"\x05\x40Luft").unwrap(), [(label, b"Luft".to_vec())]);
    }
}
