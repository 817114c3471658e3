//! The version history of each entity, as far as this node has seen it. Only identifying details
//! are kept; the superseded records themselves are gone.
//!
//! The history is local and is not part of the catalogue. It is never replicated, so nodes that
//! joined later have less of it.

use dela_protocol::id::RecordId;
use dela_protocol::record::{Position, Record};
use dela_protocol::time::Timestamp;

use crate::tables;
use crate::tables::TableError;

/// How many versions are kept per entity: three weeks of a dataset that is updated daily, in one
/// kilobyte.
pub(crate) const KEPT_MAX: usize = 20;

/// The encoded size of a version: a position, a time and a record id.
const BYTES: usize = 12 + 8 + RecordId::BYTES;

/// A superseded record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Version {
    /// Its position.
    pub position: Position,
    /// The time of signing, as stated by its agency.
    pub issued_at: Timestamp,
    /// Its id.
    pub record: RecordId,
}

impl Version {
    /// Extracts the identifying fields of a record.
    pub(crate) fn of(record: &Record) -> Self {
        let position = record.position();
        let issued_at = record.issued_at();
        Self { position, issued_at, record: record.id() }
    }

    fn encode(&self, value: &mut Vec<u8>) {
        value.extend(tables::encode_position(self.position));
        value.extend(self.issued_at.as_millis().to_be_bytes());
        value.extend(self.record.as_bytes());
    }

    fn decode(bytes: &[u8]) -> Option<Self> {
        let (position, rest) = bytes.split_at_checked(12)?;
        let (time, record) = rest.split_first_chunk::<8>()?;
        Some(Self {
            position: tables::decode_position(position).ok()?,
            issued_at: Timestamp::from_millis(u64::from_be_bytes(*time)),
            record: RecordId::from_bytes(record.try_into().ok()?),
        })
    }
}

/// Encodes the newest [`KEPT_MAX`] versions, in order of position.
pub(crate) fn encode(mut versions: Vec<Version>) -> Vec<u8> {
    versions.sort_unstable_by_key(|version| version.position);
    versions.dedup();
    let skipped = versions.len().saturating_sub(KEPT_MAX);
    let mut value = Vec::with_capacity(versions.len() * BYTES);
    for version in versions.iter().skip(skipped) {
        version.encode(&mut value);
    }
    value
}

/// Decodes versions, oldest first.
pub(crate) fn decode(value: &[u8]) -> Result<Vec<Version>, TableError> {
    let versions = value.chunks(BYTES).map(Version::decode).collect::<Option<_>>();
    versions.ok_or_else(|| tables::damaged("an entity's version history is invalid"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn version(seq: u64) -> Version {
        let record = RecordId::from_bytes([u8::try_from(seq).unwrap(); RecordId::BYTES]);
        let position = Position { epoch: 1, seq };
        Version { position, issued_at: Timestamp::from_millis(seq * 1_000), record }
    }

    #[test]
    fn versions_are_stored_in_order_without_duplicates() {
        let stored = encode(vec![version(3), version(1), version(3)]);

        assert_eq!(decode(&stored).unwrap(), [version(1), version(3)]);
    }

    #[test]
    fn only_the_newest_versions_are_kept() {
        let kept = decode(&encode((0..60).map(version).collect())).unwrap();

        assert_eq!(kept.len(), KEPT_MAX);
        assert_eq!(kept.last(), Some(&version(59)));
    }

    #[test]
    fn only_whole_versions_are_decoded() {
        assert_eq!(decode(&[]).unwrap(), []);
        assert!(decode(&[1; 7]).is_err());
    }
}
