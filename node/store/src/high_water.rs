//! The high-water mark: the highest position that this agency has used, stored in a separate file.
//!
//! Invariant: the file is replaced atomically and is durable before [`write()`] returns. An
//! unreadable file is an error and is never treated as zero, because an agency that forgot the mark
//! would sign two records for the same position.

use std::fs;
use std::path::Path;

use dela_os::atomic_file::replace;
use dela_os::atomic_file::unless_missing;
use dela_protocol::record::Position;
use dela_protocol::store::HighWater;

use crate::error::StoreError;
use crate::error::io_error_at;
use crate::tables::{decode_position, encode_position};

/// The file's magic number, which ends with the format version.
const MAGIC: &[u8; 8] = b"delahw\0\x01";
const POSITION_BYTES: usize = 12;
const BODY_BYTES: usize = MAGIC.len() + 2 * POSITION_BYTES;
const FILE_BYTES: usize = BODY_BYTES + 32;

/// Reads the mark. Without a file, returns the mark of an agency that has never signed.
pub(crate) fn read(path: &Path) -> Result<HighWater, StoreError> {
    let bytes = unless_missing(fs::read(path)).map_err(io_error_at(path))?;
    let Some(bytes) = bytes else { return Ok(HighWater::default()) };
    decode(&bytes).map_err(|what| StoreError::HighWater { path: path.to_owned(), what })
}

/// Creates the mark if the file is missing, and returns the current mark.
///
/// `is_known` means that the agency has existed before. Its mark was then lost or never restored,
/// so the new mark only records that something has been published.
pub(crate) fn begin(path: &Path, is_known: bool) -> Result<HighWater, StoreError> {
    if !path.exists() {
        let first = Position { epoch: 0, seq: 1 };
        let unknown = HighWater { reserved: first, published: first };
        write(path, if is_known { unknown } else { HighWater::default() })?;
    }
    read(path)
}

/// Writes the mark; it is durable when this returns.
pub(crate) fn write(path: &Path, mark: HighWater) -> Result<(), StoreError> {
    replace(path, &encode(mark)).map_err(io_error_at(path))
}

fn encode(mark: HighWater) -> Vec<u8> {
    let mut bytes = MAGIC.to_vec();
    bytes.extend(encode_position(mark.reserved));
    bytes.extend(encode_position(mark.published));
    let checksum = blake3::hash(&bytes);
    bytes.extend(checksum.as_bytes());
    bytes
}

fn decode(bytes: &[u8]) -> Result<HighWater, String> {
    let Some((magic, _)) = bytes.split_first_chunk::<8>() else {
        return Err(format!("{} bytes instead of {FILE_BYTES}", bytes.len()));
    };

    let [expected_name @ .., known_version] = MAGIC;
    let [name @ .., found] = magic;
    if name != expected_name {
        return Err("it is not a high-water mark file".to_owned());
    }
    if found > known_version {
        return Err(format!("version {found}, written by a newer delad"));
    }

    if bytes.len() != FILE_BYTES {
        return Err(format!("{} bytes instead of {FILE_BYTES}", bytes.len()));
    }
    let (body, checksum) = bytes.split_at(BODY_BYTES);
    if blake3::hash(body).as_bytes() != checksum {
        return Err("its checksum does not match".to_owned());
    }

    let position_at = |start: usize| decode_position(body.get(start..start + POSITION_BYTES)?).ok();
    let reserved = position_at(MAGIC.len());
    let published = position_at(MAGIC.len() + POSITION_BYTES);
    match (reserved, published) {
        (Some(reserved), Some(published)) => Ok(HighWater { reserved, published }),
        _ => Err("it is truncated".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MARK: HighWater = HighWater {
        reserved: Position { epoch: 2, seq: 1 << 40 },
        published: Position { epoch: 1, seq: 77 },
    };

    const NEW_AGENCY: bool = false;
    const KNOWN_AGENCY: bool = true;

    #[test]
    fn a_new_agency_starts_at_the_default_mark_and_keeps_it() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("high-water");

        let at_first_start = begin(&path, NEW_AGENCY).unwrap();
        let at_second_start = begin(&path, KNOWN_AGENCY).unwrap();

        assert_eq!(at_first_start, HighWater::default());
        assert_eq!(at_second_start, HighWater::default());
    }

    #[test]
    fn a_known_agency_without_a_mark_counts_as_having_published() {
        let folder = tempfile::tempdir().unwrap();

        let mark = begin(&folder.path().join("high-water"), KNOWN_AGENCY).unwrap();

        assert!(mark.published > Position::START);
    }

    #[test]
    fn the_mark_round_trips_and_a_missing_file_reads_as_the_default() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("deep").join("high-water");
        assert_eq!(read(&path).unwrap(), HighWater::default());
        write(&path, MARK).unwrap();
        assert_eq!(read(&path).unwrap(), MARK);
    }

    #[test]
    fn a_draft_that_a_crash_left_behind_disturbs_neither_reads_nor_writes() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("high-water");
        write(&path, MARK).unwrap();

        fs::write(dir.path().join("high-water.new"), b"half").unwrap();
        assert_eq!(read(&path).unwrap(), MARK);

        write(&path, HighWater::default()).unwrap();
        assert_eq!(read(&path).unwrap(), HighWater::default());
    }

    #[test]
    fn every_truncation_and_every_flipped_byte_is_an_error() {
        let intact = encode(MARK);

        for position in 0..intact.len() {
            let mut flipped = intact.clone();
            flipped[position] ^= 0x10;

            assert!(decode(&intact[..position]).is_err(), "read from {position} bytes");
            assert!(decode(&flipped).is_err(), "read with byte {position} flipped");
        }
    }

    #[test]
    fn the_error_for_a_damaged_file_advises_a_restore() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("high-water");
        fs::write(&path, &encode(MARK)[..20]).unwrap();

        let error = read(&path).unwrap_err().to_string();

        assert!(error.contains("restore the file from a backup"), "{error}");
    }
}
