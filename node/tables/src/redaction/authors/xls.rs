//! Overwrites the authors of an `.xls` workbook in place, so that no freed sector keeps them.

use std::io::{self, Cursor, Read as _, Seek as _, Write as _};

use cfb::CompoundFile;

pub(super) const SIGNATURE: &[u8] = &[0xd0, 0xcf, 0x11, 0xe0];

/// The streams with the document's properties, including the custom ones ([MS-OLEPS]).
const PROPERTY_STREAMS: [&str; 2] =
    ["/\u{5}SummaryInformation", "/\u{5}DocumentSummaryInformation"];

/// The names of the stream of records, since Excel 97 and before it.
const WORKBOOK_STREAMS: [&str; 2] = ["/Workbook", "/Book"];

/// Record types of [MS-XLS]. `WriteAccess` has the name of the last person who saved the file.
const WRITE_ACCESS: u16 = 0x005c;
const FILE_PASS: u16 = 0x002f;
const END_OF_GLOBALS: u16 = 0x000a;

/// Returns `None` if the file is no intact workbook, or names nobody.
pub(super) fn without_authors(file: &[u8]) -> Option<Vec<u8>> {
    let mut compound = CompoundFile::open(Cursor::new(file.to_vec())).ok()?;
    let records = WORKBOOK_STREAMS.into_iter().find(|name| compound.is_stream(name))?;

    overwrite(&mut compound, records, blank_last_writer).ok()?;
    for name in PROPERTY_STREAMS {
        if compound.is_stream(name) {
            overwrite(&mut compound, name, empty_properties).ok()?;
        }
    }
    Some(compound.into_inner().into_inner()).filter(|cleaned| cleaned != file)
}

fn overwrite(
    compound: &mut CompoundFile<Cursor<Vec<u8>>>,
    name: &str,
    change: fn(&mut [u8]) -> Option<()>,
) -> io::Result<()> {
    let mut stream = compound.open_stream(name)?;
    let mut before = Vec::new();
    stream.read_to_end(&mut before)?;

    let mut after = before.clone();
    if change(&mut after).is_some() && after != before {
        stream.rewind()?;
        stream.write_all(&after)?;
        stream.flush()?;
    }
    Ok(())
}

fn blank_last_writer(records: &mut [u8]) -> Option<()> {
    let mut rest = records;
    loop {
        let (header, tail) = rest.split_first_chunk_mut::<4>()?;
        let kind = u16::from_le_bytes([header[0], header[1]]);
        let length = u16::from_le_bytes([header[2], header[3]]);
        let (body, tail) = tail.split_at_mut_checked(length.into())?;
        match kind {
            // The records after `FilePass` are encrypted.
            FILE_PASS | END_OF_GLOBALS => return None,
            WRITE_ACCESS => {
                // An empty string, which is its length and its flags, padded with spaces.
                body.fill(b' ');
                body.get_mut(..3)?.fill(0);
                return Some(());
            }
            _ => rest = tail,
        }
    }
}

/// Leaves the stream's first property set, without properties, and clears the rest.
fn empty_properties(stream: &mut [u8]) -> Option<()> {
    const SET_COUNT_AT: usize = 24;
    const SET_OFFSET_AT: usize = 44;
    /// The offset of the set, and then its size and its number of properties.
    const EMPTY_SET: [u8; 12] = [48, 0, 0, 0, 8, 0, 0, 0, 0, 0, 0, 0];

    let rest = stream.get_mut(SET_OFFSET_AT..)?;
    rest.fill(0);
    rest.get_mut(..EMPTY_SET.len())?.copy_from_slice(&EMPTY_SET);
    stream.get_mut(SET_COUNT_AT..SET_COUNT_AT + 4)?.copy_from_slice(&1_u32.to_le_bytes());
    Some(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_properties_and_the_last_writer_are_overwritten() {
        let mut compound = CompoundFile::create(Cursor::new(Vec::new())).unwrap();
        let records = [b"\x5c\0\x0b\0\x08\0\0Testsson".as_slice(), b"\x0a\0\0\0"].concat();
        compound.create_stream("/Workbook").unwrap().write_all(&records).unwrap();
        let properties = [[0; 60].as_slice(), b"Provsson"].concat();
        compound.create_stream(PROPERTY_STREAMS[0]).unwrap().write_all(&properties).unwrap();
        let file = compound.into_inner().into_inner();
        let has_name = |file: &[u8]| file.windows(4).any(|bytes| bytes == b"sson");

        let cleaned = without_authors(&file).unwrap();

        assert!(has_name(&file) && !has_name(&cleaned));
        assert_eq!(cleaned.len(), file.len());
        assert_eq!(without_authors(&cleaned), None);
    }
}
