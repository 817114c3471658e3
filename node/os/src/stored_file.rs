//! Reads a file that is stored under its hash, whether it is plain or compressed.
//!
//! A compressed file has one Zstandard frame for each piece, so any range can be read alone. A
//! skippable frame comes first, with a signature, the hash, the plain length and the end of each
//! frame. Numbers are little-endian. `zstd -d` restores the plain file.
//!
//! Invariant: no upload is mistaken for a compressed file, because no file contains its own hash.

use std::fs::File;
use std::io::{self, Read, Write};
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use dela_protocol::id::FileId;
use dela_protocol::pieces::{PIECE_BYTES, PIECES_MAX};

/// The magic number of a skippable frame. Its length follows in four bytes.
const SKIPPABLE: [u8; 4] = 0x184d_2a5d_u32.to_le_bytes();
const SIGNATURE: &[u8; 8] = b"dela z 1";
/// The positions of the signature and the hash, of the plain length, and of the frames' ends.
const SIGNATURE_AT: u64 = 8;
const LENGTH_AT: u64 = 48;
const ENDS_AT: u64 = 56;
/// The size of the number that gives a frame's end.
const FRAME_END_BYTES: u64 = 8;
/// This level compresses about 50 MB a second. Higher ones gain little on tables.
const LEVEL: i32 = 9;

fn damaged() -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, "the stored file is damaged")
}

fn read_at(file: &File, offset: u64, length: u64) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; usize::try_from(length).map_err(io::Error::other)?];
    match file.read_exact_at(&mut bytes, offset) {
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Err(damaged()),
        result => result.map(|()| bytes),
    }
}

fn number_at(file: &File, offset: u64) -> io::Result<u64> {
    read_at(file, offset, 8)?.try_into().map(u64::from_le_bytes).map_err(|_| damaged())
}

/// Returns whether a file has the signature and its own hash, which no plain file can contain.
fn has_compressed_header(file: &File, hash: &FileId) -> io::Result<bool> {
    let signature_and_hash = read_at(file, SIGNATURE_AT, LENGTH_AT - SIGNATURE_AT)?;
    Ok(signature_and_hash.strip_prefix(SIGNATURE) == Some(hash.as_bytes()))
}

/// Returns the hash that a file is named by.
pub fn hash_in_name(path: &Path) -> Option<FileId> {
    path.file_name()?.to_str()?.parse().ok()
}

/// Returns whether a stream is a stored file, plain or compressed, whose content has this hash.
pub fn stream_has_hash(mut stream: impl Read, hash: &FileId) -> io::Result<bool> {
    // The header of a compressed file has a signature and the file's own hash.
    let mut header = Vec::new();
    stream.by_ref().take(LENGTH_AT).read_to_end(&mut header)?;
    let is_compressed = header.ends_with(&[SIGNATURE.as_slice(), hash.as_bytes()].concat());
    let whole_stream = header.as_slice().chain(stream);

    let mut hasher = blake3::Hasher::new();
    if is_compressed {
        let plain = zstd::Decoder::new(whole_stream)?.take(PIECES_MAX * PIECE_BYTES);
        if hasher.update_reader(plain).is_err() {
            return Ok(false);
        }
    } else {
        hasher.update_reader(whole_stream)?;
    }
    Ok(hasher.finalize() == *hash.as_bytes())
}

/// Reads the plain content of a stored file, one piece at a time.
struct PlainReader<'a> {
    stored: &'a StoredFile,
    next_piece: u64,
    piece: io::Cursor<Vec<u8>>,
}

impl Read for PlainReader<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.piece.read(buffer)?;
        if count > 0 || buffer.is_empty() {
            return Ok(count);
        }
        self.piece = io::Cursor::new(self.stored.piece(self.next_piece)?);
        self.next_piece += 1;
        self.piece.read(buffer)
    }
}

/// An open file. It stays readable if it is compressed or removed meanwhile.
#[derive(Debug)]
pub struct StoredFile {
    file: File,
    hash: FileId,
    length: u64,
    is_compressed: bool,
}

impl StoredFile {
    /// Opens a file whose content should have this hash.
    pub fn open(path: &Path, hash: &FileId) -> io::Result<Self> {
        Self::new(File::open(path)?, hash)
    }

    /// Like [`Self::open`], for an open file.
    pub fn new(file: File, hash: &FileId) -> io::Result<Self> {
        let stored_bytes = file.metadata()?.len();
        let is_compressed = stored_bytes >= ENDS_AT && has_compressed_header(&file, hash)?;
        let length = if is_compressed { number_at(&file, LENGTH_AT)? } else { stored_bytes };
        if is_compressed && length > PIECES_MAX * PIECE_BYTES {
            return Err(damaged());
        }
        Ok(Self { file, hash: *hash, length, is_compressed })
    }

    /// Returns the file as it is stored.
    pub const fn file(&self) -> &File {
        &self.file
    }

    /// Returns the length of its plain content.
    pub const fn length(&self) -> u64 {
        self.length
    }

    /// Returns whether it is compressed.
    pub const fn is_compressed(&self) -> bool {
        self.is_compressed
    }

    const fn pieces(&self) -> u64 {
        self.length.div_ceil(PIECE_BYTES)
    }

    /// Returns the plain bytes of a piece, or none beyond the end.
    pub fn piece(&self, number: u64) -> io::Result<Vec<u8>> {
        let offset = number.saturating_mul(PIECE_BYTES);
        let length = self.length.saturating_sub(offset).min(PIECE_BYTES);
        if !self.is_compressed || length == 0 {
            return read_at(&self.file, offset, length);
        }

        let frame = self.read_frame(number)?;
        let capacity = usize::try_from(length).map_err(io::Error::other)?;
        match zstd::bulk::decompress(&frame, capacity) {
            Ok(plain) if plain.len() == capacity => Ok(plain),
            Ok(_) | Err(_) => Err(damaged()),
        }
    }

    /// Returns the compressed bytes of a piece.
    fn read_frame(&self, number: u64) -> io::Result<Vec<u8>> {
        // The header lists where each frame ends, and the frames follow it back to back.
        let frame_end = |frame: u64| number_at(&self.file, ENDS_AT + FRAME_END_BYTES * frame);
        let start = if number == 0 { self.header_bytes() } else { frame_end(number - 1)? };
        let end = frame_end(number)?;

        let has_plausible_length = start <= end && end - start <= 2 * PIECE_BYTES;
        if !has_plausible_length || end > self.file.metadata()?.len() {
            return Err(damaged());
        }
        read_at(&self.file, start, end - start)
    }

    /// Returns the size of the header of its compressed form.
    const fn header_bytes(&self) -> u64 {
        ENDS_AT + FRAME_END_BYTES * self.pieces()
    }

    /// Returns a reader of its plain content.
    pub fn plain(&self) -> impl Read + '_ {
        PlainReader { stored: self, next_piece: 0, piece: io::Cursor::default() }
    }

    /// Writes its plain content.
    pub fn copy_to(&self, out: &mut dyn Write) -> io::Result<()> {
        (0..self.pieces()).try_for_each(|number| out.write_all(&self.piece(number)?))
    }

    /// Reads all of it, and fails with `InvalidData` unless it has its hash.
    pub fn verify(&self) -> io::Result<()> {
        let mut hasher = blake3::Hasher::new();
        self.copy_to(&mut hasher)?;
        if hasher.finalize() == *self.hash.as_bytes() { Ok(()) } else { Err(damaged()) }
    }

    /// Writes its compressed form, and calls `should_continue` before each piece. Returns false if
    /// that does, or as soon as the compression saves less than a tenth.
    pub fn compress_to(&self, out: &File, should_continue: &dyn Fn() -> bool) -> io::Result<bool> {
        let mut compressor = zstd::bulk::Compressor::new(LEVEL)?;
        compressor.include_checksum(true)?;

        // The header is a skippable frame. It lists where each frame ends, so it is written last.
        let skippable_length =
            u32::try_from(self.header_bytes() - SIGNATURE_AT).map_err(io::Error::other)?;
        let mut header = SKIPPABLE.to_vec();
        header.extend(skippable_length.to_le_bytes());
        header.extend(SIGNATURE);
        header.extend(self.hash.as_bytes());
        header.extend(self.length.to_le_bytes());

        let mut end = self.header_bytes();
        for number in 0..self.pieces() {
            if !should_continue() {
                return Ok(false);
            }
            let frame = compressor.compress(&self.piece(number)?)?;
            out.write_all_at(&frame, end)?;
            end += frame.len() as u64;
            header.extend(end.to_le_bytes());

            let plain_bytes_so_far = self.length.min((number + 1) * PIECE_BYTES);
            let saves_a_tenth = end <= plain_bytes_so_far / 10 * 9;
            if !saves_a_tenth {
                return Ok(false);
            }
        }

        out.write_all_at(&header, 0)?;
        Ok(true)
    }
}
