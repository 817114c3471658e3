//! The JSON at the end of a file of stored tables, which describes them. Its length follows it, and
//! then the checksums of the whole file.

use std::io::{self, Write};

use dela_files::{CheckedFile, ChecksumWriter};
use dela_tables::Storage as _;
use serde::Serialize;
use serde::de::DeserializeOwned;

const LENGTH_BYTES: u64 = 8;

/// Ends a file with `trailer`.
pub(crate) fn write(
    trailer: &impl Serialize,
    mut to: ChecksumWriter<impl Write>,
) -> io::Result<()> {
    let json = serde_json::to_vec(trailer)?;
    to.write_all(&json)?;
    to.write_all(&(json.len() as u64).to_be_bytes())?;
    to.finish()
}

/// Reads a file's trailer, and returns it with its offset. One of more than `bytes_max` bytes is
/// an error of the kind `FileTooLarge`.
pub(crate) fn read<T: DeserializeOwned>(
    file: &CheckedFile,
    bytes_max: u64,
) -> io::Result<(T, u64)> {
    let trailer_end =
        file.content_bytes().checked_sub(LENGTH_BYTES).ok_or(io::ErrorKind::InvalidData)?;
    let mut length = [0; 8];
    file.read_at(trailer_end, &mut length)?;
    let length = u64::from_be_bytes(length);
    let trailer_start = trailer_end.checked_sub(length).ok_or(io::ErrorKind::InvalidData)?;
    if length > bytes_max {
        return Err(io::ErrorKind::FileTooLarge.into());
    }

    let length = usize::try_from(length).ok();
    let mut json = vec![0; length.ok_or(io::ErrorKind::FileTooLarge)?];
    file.read_at(trailer_start, &mut json)?;
    Ok((serde_json::from_slice(&json)?, trailer_start))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_trailer_is_read_back_unless_it_exceeds_the_limit() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let mut writer = ChecksumWriter::new(file.as_file());
        writer.write_all(b"rows").unwrap();
        write(&"summary", writer).unwrap();
        let written = CheckedFile::open(file.path()).unwrap();
        let trailer_bytes = 9; // The text and its two quotes.

        let (trailer, content_bytes) = read::<String>(&written, trailer_bytes).unwrap();
        assert_eq!(trailer, "summary");
        assert_eq!(content_bytes, 4);

        let error = read::<String>(&written, trailer_bytes - 1).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::FileTooLarge);
    }
}
