//! Checksums for derived files: stored tables, the parts of combined tables, and exports.
//!
//! The content is followed by the CRC-32 of each block, the length of the content and a signature,
//! with numbers in little-endian order. A read verifies only the blocks that it touches.
//!
//! Invariant: no byte is returned unless its block matched its checksum in the same read.

use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::os::unix::fs::{FileExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use dela_tables::{Damaged, Storage};

use crate::is_damage;

/// The bytes that one checksum covers. Reading one cell costs a block, and the checksums take
/// 0.2 % of the file.
const BLOCK_BYTES: usize = 2 * 1024;
const BLOCK: u64 = BLOCK_BYTES as u64;

/// The size of one block's checksum.
const CHECKSUM_BYTES: u64 = 4;

/// The most bytes that are verified at a time. They stay in the processor's cache.
const CHUNK_BYTES: usize = 256 * 1024;

/// The magic number at the end of a file. A new format needs a new one.
const SIGNATURE: [u8; 8] = *b"dela crc";

/// The length of the content, and the signature.
const FOOTER_BYTES: u64 = 16;

/// A writer that passes content through, and appends its checksums when it is
/// [finished](Self::finish).
#[derive(Debug)]
pub struct ChecksumWriter<W> {
    out: W,
    /// The checksum of the unfinished block.
    block: crc32fast::Hasher,
    block_bytes: usize,
    checksums: Vec<u8>,
    content_bytes: u64,
}

impl<W: Write> ChecksumWriter<W> {
    /// Starts a file.
    pub fn new(out: W) -> Self {
        let block = crc32fast::Hasher::new();
        Self { out, block, block_bytes: 0, checksums: Vec::new(), content_bytes: 0 }
    }

    /// Ends the file.
    pub fn finish(mut self) -> io::Result<()> {
        if self.block_bytes > 0 {
            self.end_block();
        }
        self.checksums.extend(self.content_bytes.to_le_bytes());
        self.checksums.extend(SIGNATURE);
        self.out.write_all(&self.checksums)?;
        self.out.flush()
    }

    fn end_block(&mut self) {
        self.checksums.extend(core::mem::take(&mut self.block).finalize().to_le_bytes());
        self.block_bytes = 0;
    }
}

impl<W: Write> Write for ChecksumWriter<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let written = self.out.write(bytes)?;
        let mut rest = &bytes[..written];
        while !rest.is_empty() {
            let (in_this_block, after_block) =
                rest.split_at(rest.len().min(BLOCK_BYTES - self.block_bytes));
            self.block.update(in_this_block);
            self.block_bytes += in_this_block.len();
            if self.block_bytes == BLOCK_BYTES {
                self.end_block();
            }
            rest = after_block;
        }
        self.content_bytes += written as u64;
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

/// Reads bytes at a position, without verifying them.
type RawRead<'a> = &'a dyn Fn(u64, &mut [u8]) -> io::Result<()>;

/// Validates the footer of a file of `file_bytes` bytes, and returns the length of its content.
fn content_bytes(read_raw: RawRead<'_>, file_bytes: u64) -> io::Result<u64> {
    let footer_at = file_bytes.checked_sub(FOOTER_BYTES).ok_or(Damaged::Form)?;
    let mut footer = [[0; 8]; 2];
    read_raw(footer_at, footer.as_flattened_mut())?;
    let [length, signature] = footer;
    if signature != SIGNATURE {
        return Err(Damaged::Form.into());
    }
    let length = u64::from_le_bytes(length);
    // The content and one checksum for each block must fill the file up to the footer.
    let checksums_length = CHECKSUM_BYTES * length.div_ceil(BLOCK);
    if length.checked_add(checksums_length) != Some(footer_at) {
        return Err(Damaged::Content.into());
    }
    Ok(length)
}

/// Replaces `blocks` with the blocks that hold the bytes from `start` to `end`, and verifies them.
fn read_blocks(
    read_raw: RawRead<'_>,
    content_bytes: u64,
    (start, end): (u64, u64),
    blocks: &mut Vec<u8>,
) -> io::Result<()> {
    let first_block = start / BLOCK;
    let blocks_start = first_block * BLOCK;
    let blocks_end = end.next_multiple_of(BLOCK).min(content_bytes);
    blocks.resize(usize::try_from(blocks_end - blocks_start).map_err(io::Error::other)?, 0);
    read_raw(blocks_start, blocks)?;

    // The content is followed by a checksum of four bytes for each block.
    let mut checksums = vec![[0; 4]; blocks.len().div_ceil(BLOCK_BYTES)];
    read_raw(content_bytes + CHECKSUM_BYTES * first_block, checksums.as_flattened_mut())?;

    let computed = blocks.chunks(BLOCK_BYTES).map(|block| crc32fast::hash(block).to_le_bytes());
    if computed.eq(checksums) { Ok(()) } else { Err(Damaged::Content.into()) }
}

fn verify_all(read_raw: RawRead<'_>, content_bytes: u64) -> io::Result<()> {
    let mut blocks = Vec::new();
    (0..content_bytes).step_by(CHUNK_BYTES).try_for_each(|start| {
        read_blocks(read_raw, content_bytes, (start, start + CHUNK_BYTES as u64), &mut blocks)
    })
}

/// Verifies a whole file that is in memory.
pub fn verify_checksums(file: &[u8]) -> io::Result<()> {
    let read_raw = |offset, buffer: &mut [u8]| Storage::read_at(&file, offset, buffer);
    verify_all(&read_raw, content_bytes(&read_raw, file.len() as u64)?)
}

/// An open file whose reads are verified. It stays readable if it is replaced or removed meanwhile.
///
/// The first read that finds damage deletes the file, so that its next user rebuilds it.
#[derive(Debug)]
pub struct CheckedFile {
    file: File,
    path: PathBuf,
    content_bytes: u64,
    is_damaged: AtomicBool,
}

impl CheckedFile {
    /// Opens a file. A file without checksums causes an `InvalidData` error.
    pub fn open(path: &Path) -> io::Result<Self> {
        Self::new(File::open(path)?, path)
    }

    /// Wraps an open file that is at `path`, or is about to be moved there.
    pub fn new(file: File, path: &Path) -> io::Result<Self> {
        let read_raw = |offset, buffer: &mut [u8]| file.read_exact_at(buffer, offset);
        let content_bytes = content_bytes(&read_raw, file.metadata()?.len())?;
        Ok(Self { file, path: path.to_owned(), content_bytes, is_damaged: AtomicBool::new(false) })
    }

    /// Returns the length of the content.
    pub const fn content_bytes(&self) -> u64 {
        self.content_bytes
    }

    /// Verifies all of the content.
    pub fn verify(&self) -> io::Result<()> {
        self.read_or_discard(|read_raw| verify_all(read_raw, self.content_bytes))
    }

    /// Returns a reader of the content, from its start.
    pub const fn reader(&self) -> ContentReader<'_> {
        ContentReader { file: self, position: 0 }
    }

    /// Returns whether a read has found damage.
    pub fn is_damaged(&self) -> bool {
        self.is_damaged.load(Ordering::Relaxed)
    }

    /// Returns the file, which is open only for reading.
    pub const fn file(&self) -> &File {
        &self.file
    }

    pub(crate) fn into_file(self) -> File {
        self.file
    }

    /// Runs a read, and discards the file if the read finds damage.
    fn read_or_discard(&self, read: impl FnOnce(RawRead<'_>) -> io::Result<()>) -> io::Result<()> {
        if self.is_damaged() {
            return Err(Damaged::Content.into());
        }
        match read(&|offset, buffer: &mut [u8]| self.file.read_exact_at(buffer, offset)) {
            Err(error) if is_damage(&error) || error.kind() == io::ErrorKind::UnexpectedEof => {
                let was_known_damaged = self.is_damaged.swap(true, Ordering::Relaxed);
                if !was_known_damaged {
                    self.discard(&error);
                }
                Err(Damaged::Content.into())
            }
            result => result,
        }
    }

    fn discard(&self, error: &io::Error) {
        let path = self.path.display();
        tracing::warn!(%error, %path, "a derived file fails its checksum and will be rebuilt");
        let identity = |metadata: fs::Metadata| (metadata.dev(), metadata.ino());

        // The path may already have the rebuilt file.
        let is_still_at_path =
            self.path.metadata().map(identity).ok() == self.file.metadata().map(identity).ok();
        if is_still_at_path && let Err(error) = fs::remove_file(&self.path) {
            tracing::warn!(%error, %path, "cannot delete a damaged file");
        }
    }
}

impl Storage for CheckedFile {
    fn as_any(&self) -> Option<&dyn core::any::Any> {
        Some(self)
    }

    fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        if offset.saturating_add(buffer.len() as u64) > self.content_bytes {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        self.read_or_discard(|read_raw| {
            let mut start = offset;
            let mut blocks = Vec::new();
            for chunk in buffer.chunks_mut(CHUNK_BYTES) {
                let end = start + chunk.len() as u64;
                // Checksums cover whole blocks, so those are read and the wanted part is copied
                // out.
                read_blocks(read_raw, self.content_bytes, (start, end), &mut blocks)?;
                let skipped = usize::try_from(start % BLOCK).map_err(io::Error::other)?;
                chunk.copy_from_slice(&blocks[skipped..skipped + chunk.len()]);
                start = end;
            }
            Ok(())
        })
    }
}

/// Reads the content of a [`CheckedFile`] in order.
#[derive(Debug)]
pub struct ContentReader<'a> {
    file: &'a CheckedFile,
    position: u64,
}

impl ContentReader<'_> {
    /// Returns the number of bytes that have been read.
    pub const fn position(&self) -> u64 {
        self.position
    }
}

impl Read for ContentReader<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let remaining_bytes =
            usize::try_from(self.file.content_bytes - self.position).unwrap_or(usize::MAX);
        let length = buffer.len().min(remaining_bytes);
        self.file.read_at(self.position, &mut buffer[..length])?;
        self.position += length as u64;
        Ok(length)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample_content(length: usize) -> Vec<u8> {
        (0..=250).cycle().take(length).collect()
    }

    fn with_checksums(content: &[u8]) -> Vec<u8> {
        let mut file = Vec::new();
        let mut writer = ChecksumWriter::new(&mut file);
        content.chunks(777).for_each(|piece| writer.write_all(piece).unwrap());
        writer.finish().unwrap();
        file
    }

    #[test]
    fn the_format_is_stable() {
        let expected = b"123456789\x26\x39\xf4\xcb\x09\0\0\0\0\0\0\0dela crc";
        assert_eq!(with_checksums(b"123456789"), expected);
    }

    /// Content lengths at and around the boundaries of blocks and chunks.
    const LENGTHS: [usize; 5] = [0, 1, BLOCK_BYTES, BLOCK_BYTES + 1, CHUNK_BYTES + BLOCK_BYTES + 5];

    /// Returns empty, short and long ranges that start at and around the boundaries of a block.
    fn ranges_within(length: usize) -> Vec<core::ops::Range<usize>> {
        let starts = [0, 1, BLOCK_BYTES - 1, BLOCK_BYTES, length].map(|start| start.min(length));
        let from = |start: usize| [start, start + 2, length].map(|end| start..end.min(length));
        starts.into_iter().flat_map(from).collect()
    }

    fn write_and_open(path: &Path, content: &[u8]) -> CheckedFile {
        fs::write(path, with_checksums(content)).unwrap();
        CheckedFile::open(path).unwrap()
    }

    #[test]
    fn every_range_of_the_content_is_read_back() {
        let folder = tempfile::tempdir().unwrap();
        for length in LENGTHS {
            let content = sample_content(length);
            let file = write_and_open(&folder.path().join("a"), &content);

            file.verify().unwrap();
            for range in ranges_within(length) {
                let mut buffer = vec![0; range.len()];
                file.read_at(range.start as u64, &mut buffer).unwrap();
                assert_eq!(buffer, content[range]);
            }
        }
    }

    #[test]
    fn a_read_beyond_the_end_fails_but_is_not_damage() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("a");
        for length in LENGTHS {
            let file = write_and_open(&path, &sample_content(length));

            assert!(file.read_at(length as u64, &mut [0]).is_err());
            assert!(path.exists(), "only a damaged file is deleted");
        }
    }

    #[test]
    fn every_flipped_byte_and_every_truncation_is_detected() {
        let intact = with_checksums(&sample_content(BLOCK_BYTES + 100));
        verify_checksums(&intact).unwrap();

        for position in 0..intact.len() {
            let mut flipped = intact.clone();
            flipped[position] ^= 1 << (position % 8);

            assert!(verify_checksums(&flipped).is_err(), "flipped at {position}");
            assert!(verify_checksums(&intact[..position]).is_err(), "cut at {position}");
        }
    }

    fn damage_second_block(path: &Path) {
        File::options().write(true).open(path).unwrap().write_all_at(&[255], BLOCK).unwrap();
    }

    #[test]
    fn a_file_is_deleted_when_a_read_reaches_a_damaged_block() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("a");
        let file = write_and_open(&path, &sample_content(2 * BLOCK_BYTES));
        damage_second_block(&path);

        let in_first_block = file.read_at(0, &mut [0; 8]);
        let in_second_block = file.read_at(BLOCK + 9, &mut [0]);

        assert!(in_first_block.is_ok());
        assert!(in_second_block.is_err());
        assert!(!path.exists());
    }

    #[test]
    fn a_reader_of_a_damaged_file_does_not_delete_its_replacement() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("a");
        let content = sample_content(2 * BLOCK_BYTES);
        let old_reader = write_and_open(&path, &content);
        damage_second_block(&path);
        fs::remove_file(&path).unwrap();
        fs::write(&path, with_checksums(&content)).unwrap();

        let verified = old_reader.verify();

        assert!(verified.is_err());
        assert!(path.exists());
    }
}
