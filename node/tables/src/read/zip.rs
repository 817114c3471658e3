//! Unpacks zip and gzip files: workbooks and archives of tables.
//!
//! Invariant: the total unpacked size of a file, including nested archives, is proportional to its
//! length. A zip bomb causes an error.
//!
//! docs/decisions/0019-table-readers.md explains why the `zip` crate is not used.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::io::{self, Read};

use flate2::Crc;
use flate2::read::{DeflateDecoder, MultiGzDecoder};
use unicode_normalization::UnicodeNormalization as _;

use crate::limits::{
    ENTRIES_MAX, INFLATED_BYTES_MAX, INFLATED_BYTES_MIN, INFLATION_MAX, WORKBOOK_INFLATION_MAX,
    WORKBOOK_XML_BYTES_MAX,
};
use crate::read::text::dos;
use crate::text::sentence::{Refusal, say, sentence};

/// Reads a little-endian integer of `BYTES` bytes at an offset. Returns `None` if it is out of
/// bounds.
pub(crate) fn number<const BYTES: usize>(bytes: &[u8], at: usize) -> Option<u64> {
    let bytes = bytes.get(at..)?.first_chunk::<BYTES>()?;
    Some(bytes.iter().rev().fold(0, |number, byte| number << 8 | u64::from(*byte)))
}

/// Reads a little-endian offset or length, as [`number`] does.
pub(crate) fn place<const BYTES: usize>(bytes: &[u8], at: usize) -> Option<usize> {
    number::<BYTES>(bytes, at).and_then(|number| usize::try_from(number).ok())
}

/// Returns how many bytes may be unpacked into memory from a file of this length.
pub(crate) fn inflated_bytes_max(length: u64) -> u64 {
    length.saturating_mul(INFLATION_MAX).clamp(INFLATED_BYTES_MIN, INFLATED_BYTES_MAX)
}

/// How many bytes may still be unpacked from one file, including its nested archives.
#[derive(Debug)]
pub(crate) struct UnpackBudget {
    /// For members that are unpacked into memory.
    held: Cell<u64>,
    /// For the XML of workbooks, which is parsed while it is unpacked.
    streamed: Cell<u64>,
}

impl UnpackBudget {
    /// Returns the limits for a file that is `bytes` long.
    pub(crate) fn of(bytes: usize) -> Self {
        let bytes = u64::try_from(bytes).unwrap_or(u64::MAX);
        let streamed = bytes.saturating_mul(WORKBOOK_INFLATION_MAX);
        Self {
            held: Cell::new(inflated_bytes_max(bytes)),
            streamed: Cell::new(streamed.clamp(INFLATED_BYTES_MIN, WORKBOOK_XML_BYTES_MAX)),
        }
    }

    /// Unpacks a `.gz` file.
    pub(crate) fn unpack(&self, bytes: &[u8]) -> Result<Vec<u8>, Refusal> {
        self.demand_whole(self.salvage_gzip(bytes))
    }

    /// Unpacks as much of a `.gz` file as possible. Also returns whether that is all of it.
    pub(crate) fn salvage_gzip(&self, bytes: &[u8]) -> (Vec<u8>, bool) {
        let stated = number::<4>(bytes, bytes.len().saturating_sub(4)).unwrap_or_default();
        let decoder = Bytes::Gzip(Box::new(MultiGzDecoder::new(bytes)));
        self.salvage(Inflated::new(decoder, None, &self.held), stated)
    }

    /// Reads to the end or to the first error. The `stated` length only sizes the buffer: growing
    /// it copies it, and needs the memory twice.
    fn salvage(&self, mut inflated: Inflated<'_>, stated: u64) -> (Vec<u8>, bool) {
        let mut unpacked = Vec::new();
        let mut wanted = stated;
        loop {
            // One byte more reveals the end, or that the room is exceeded.
            let step = wanted.min(self.held.get()) + 1;
            unpacked.reserve_exact(usize::try_from(step).unwrap_or_default());
            match inflated.by_ref().take(step).read_to_end(&mut unpacked) {
                // There is more, so the buffer is doubled.
                Ok(count) if count as u64 == step => wanted = unpacked.len().max(8 * 1024) as u64,
                result => return (unpacked, result.is_ok()),
            }
        }
    }

    /// Returns whether nothing more may be unpacked.
    pub(crate) fn is_used_up(&self) -> bool {
        self.held.get() == 0 || self.streamed.get() == 0
    }

    fn demand_whole(&self, (unpacked, is_whole): (Vec<u8>, bool)) -> Result<Vec<u8>, Refusal> {
        if is_whole { Ok(unpacked) } else { Err(self.refusal()) }
    }

    /// Returns the reason that something could not be unpacked to its end.
    fn refusal(&self) -> Refusal {
        if self.streamed.get() == 0 {
            exceeds(WORKBOOK_XML_BYTES_MAX, WORKBOOK_INFLATION_MAX)
        } else if self.held.get() == 0 {
            too_large()
        } else {
            broken()
        }
    }
}

/// Returns the refusal for a file that expands too much.
pub(crate) fn too_large() -> Refusal {
    exceeds(INFLATED_BYTES_MAX, INFLATION_MAX)
}

fn exceeds(bytes_max: u64, ratio: u64) -> Refusal {
    let size = bytes_max >> 30;
    Refusal::with_hint(
        sentence!(
            "Filen blir för stor när den packas upp för att läsas som tabell: gränsen är {size} \
             GiB, och {ratio} gånger filens storlek.",
            "the unpacked file is too large to read as a table: the limit is {size} GiB, and \
             {ratio} times the size of the file"
        ),
        say(
            "Dela tabellen som opackad CSV, eller i flera filer.",
            "share the table as uncompressed CSV, or in several files",
        ),
    )
}

/// A zip archive.
#[derive(Debug)]
pub(crate) struct Zip<'a> {
    /// `None` for a member that is encrypted, misplaced or compressed with an unsupported method.
    entries: BTreeMap<String, Option<ZipEntry<'a>>>,
    /// Whether it has more members than were listed.
    pub(crate) is_cut: bool,
    /// Its comments, and the legacy names of members that also have a Unicode name.
    pub(crate) remarks: Vec<String>,
    room: &'a UnpackBudget,
}

#[derive(Debug)]
struct ZipEntry<'a> {
    is_deflated: bool,
    checksum: u32,
    /// The unpacked length that the archive states.
    stated: u64,
    packed: &'a [u8],
}

/// The value of a 32-bit field whose real value is in a ZIP64 record.
const IN_ZIP64: usize = 0xffff_ffff;

/// What the end of an archive says about its central directory.
struct Directory<'a> {
    entry_count: usize,
    offset: usize,
    /// The comment on the whole archive.
    comment: &'a [u8],
}

impl<'a> Directory<'a> {
    fn find(bytes: &'a [u8]) -> Option<Self> {
        /// The length of the end-of-directory record without its comment.
        const END_BYTES: usize = 22;
        const COMMENT_BYTES_MAX: usize = 0xffff;
        const ZIP64_LOCATOR_BYTES: usize = 20;
        let earliest = bytes.len().saturating_sub(END_BYTES + COMMENT_BYTES_MAX);
        let tail = bytes.get(earliest..)?;
        let end = earliest + tail.windows(4).rposition(|four| four == b"PK\x05\x06")?;

        let mut entry_count = place::<2>(bytes, end + 10)?;
        let mut offset = place::<4>(bytes, end + 16)?;
        if offset == IN_ZIP64 || entry_count == 0xffff {
            // A locator just before the record points to its ZIP64 form.
            let locator = end.checked_sub(ZIP64_LOCATOR_BYTES)?;
            let zip64_end = place::<8>(bytes, locator + 8)?;
            entry_count = place::<8>(bytes, zip64_end.checked_add(32)?)?;
            offset = place::<8>(bytes, zip64_end.checked_add(48)?)?;
        }
        let comment = bytes.get(end + END_BYTES..).unwrap_or_default();
        Some(Self { entry_count, offset, comment })
    }
}

/// A member's entry in the central directory.
struct EntryHeader<'a> {
    fixed_fields: &'a [u8],
    name: &'a [u8],
    extra_fields: &'a [u8],
    /// Empty if it is cut off.
    comment: &'a [u8],
    /// The stated length of all four.
    length: usize,
}

impl<'a> EntryHeader<'a> {
    const SIGNATURE: &'static [u8] = b"PK\x01\x02";

    fn parse(bytes: &'a [u8]) -> Option<Self> {
        const FIXED_BYTES: usize = 46;
        if !bytes.starts_with(Self::SIGNATURE) {
            return None;
        }
        let name_bytes = place::<2>(bytes, 28)?;
        let extra_bytes = place::<2>(bytes, 30)?;
        let comment_bytes = place::<2>(bytes, 32)?;

        let (fixed_fields, rest) = bytes.split_at_checked(FIXED_BYTES)?;
        let (name, rest) = rest.split_at_checked(name_bytes)?;
        let (extra_fields, rest) = rest.split_at_checked(extra_bytes)?;
        let comment = rest.get(..comment_bytes).unwrap_or_default();
        let length = FIXED_BYTES + name_bytes + extra_bytes + comment_bytes;
        Some(Self { fixed_fields, name, extra_fields, comment, length })
    }

    fn zip64_field(&self) -> Option<&'a [u8]> {
        extra_field(self.extra_fields, 1)
    }

    /// Returns the offset of the member's local header, and its packed length.
    fn location(&self) -> Option<(usize, usize)> {
        let mut packed_length = place::<4>(self.fixed_fields, 20)?;
        let unpacked_length = place::<4>(self.fixed_fields, 24)?;
        let mut offset = place::<4>(self.fixed_fields, 42)?;

        // The ZIP64 field has those that exceed 32 bits: unpacked length, packed length, offset.
        let mut next_in_zip64 = if unpacked_length == IN_ZIP64 { 8 } else { 0 };
        if packed_length == IN_ZIP64 {
            packed_length = place::<8>(self.zip64_field()?, next_in_zip64)?;
            next_in_zip64 += 8;
        }
        if offset == IN_ZIP64 {
            offset = place::<8>(self.zip64_field()?, next_in_zip64)?;
        }
        Some((offset, packed_length))
    }

    /// Returns the unpacked length that is stated, at most what 32 bits can hold.
    fn unpacked_length(&self) -> Option<u64> {
        let short = number::<4>(self.fixed_fields, 24)?;
        let zip64_field = if short == IN_ZIP64 as u64 { self.zip64_field() } else { None };
        let long = zip64_field.and_then(|field| number::<8>(field, 0));
        Some(long.unwrap_or(short).min(short))
    }
}

impl<'a> Zip<'a> {
    /// Reads the central directory.
    pub(crate) fn open(bytes: &'a [u8], room: &'a UnpackBudget) -> Option<Self> {
        let Directory { entry_count, mut offset, comment } = Directory::find(bytes)?;
        let mut entries = BTreeMap::new();
        let mut remarks = vec![decode_name(comment)];
        for index in 0..entry_count.min(ENTRIES_MAX) {
            let header = EntryHeader::parse(bytes.get(offset..)?)?;
            let mut path = decode_name(header.name);
            if let Some(unicode) = unicode_name(header.name, header.extra_fields) {
                remarks.push(core::mem::replace(&mut path, unicode));
            }
            // Some Windows programs write backslashes, and macOS decomposes å, ä and ö.
            let mut path: String = path.replace('\\', "/").nfc().collect();
            // An archive can have two files of the same name. Neither may hide the other.
            while entries.contains_key(&path) {
                let (stem, extension) = path.split_at(path.rfind('.').unwrap_or(path.len()));
                path = format!("{stem} ({}){extension}", index + 1);
            }

            if !header.comment.is_empty() {
                remarks.push(decode_name(header.comment));
            }
            entries.insert(path, ZipEntry::open(bytes, &header));
            offset = offset.checked_add(header.length)?;
        }

        let is_cut =
            bytes.get(offset..).is_some_and(|next| next.starts_with(EntryHeader::SIGNATURE));
        Some(Self { entries, is_cut, remarks, room })
    }

    pub(crate) fn has(&self, name: &str) -> bool {
        self.find(name).is_some()
    }

    /// Returns whether a member is listed but cannot be opened.
    pub(crate) fn is_locked(&self, name: &str) -> bool {
        self.find(name).is_some_and(Option::is_none)
    }

    /// Returns the names of all members, including those that cannot be opened.
    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        self.entries.keys().map(String::as_str)
    }

    /// Returns how long the texts of all files in it may be, judged by their packed lengths.
    pub(crate) fn length(&self) -> usize {
        let most = usize::try_from(INFLATION_MAX).unwrap_or(usize::MAX);
        let lengths = self.entries.values().flatten().map(|entry| {
            entry.packed.len().saturating_mul(if entry.is_deflated { most } else { 1 })
        });
        lengths.fold(0, usize::saturating_add)
    }

    /// Opens a member as a stream that is unpacked while it is read.
    pub(crate) fn open_file(&self, name: &str) -> Result<Inflated<'_>, Refusal> {
        let entry = self.entry(name)?;
        Ok(entry.inflate(&self.room.streamed))
    }

    /// Unpacks a member.
    pub(crate) fn read(&self, name: &str) -> Result<Vec<u8>, Refusal> {
        self.entry(name)?;
        self.room.demand_whole(self.salvage(name))
    }

    /// Unpacks as much of a member as possible. Also returns whether that is all of it.
    pub(crate) fn salvage(&self, name: &str) -> (Vec<u8>, bool) {
        let salvage =
            |entry: &ZipEntry<'_>| self.room.salvage(entry.inflate(&self.room.held), entry.stated);
        self.entry(name).map_or_default(salvage)
    }

    /// Finds a member by its exact name, or else without regard to case.
    fn find(&self, name: &str) -> Option<&Option<ZipEntry<'a>>> {
        let is_it = |(found, _): &(&String, _)| found.eq_ignore_ascii_case(name);
        let alike = || self.entries.iter().find(is_it).map(|(_, entry)| entry);
        self.entries.get(name).or_else(alike)
    }

    fn entry(&self, name: &str) -> Result<&ZipEntry<'a>, Refusal> {
        self.find(name).ok_or_else(broken)?.as_ref().ok_or_else(locked)
    }

    /// Returns the reason that a member could not be read to its end.
    pub(crate) fn refusal(&self) -> Refusal {
        self.room.refusal()
    }
}

/// Decodes a name or a comment. The UTF-8 flag is ignored, because macOS omits it. Windows writes
/// code page 850 in Sweden, which has every letter of code page 437 except the Greek ones.
fn decode_name(bytes: &[u8]) -> String {
    match core::str::from_utf8(bytes) {
        Ok(name) => name.to_owned(),
        Err(_) => bytes.iter().map(|byte| dos(*byte)).collect(),
    }
}

/// Returns the data of an extra field.
fn extra_field(mut fields: &[u8], id: u64) -> Option<&[u8]> {
    loop {
        let (data, rest) = fields.get(4..)?.split_at_checked(place::<2>(fields, 2)?)?;
        if number::<2>(fields, 0)? == id {
            return Some(data);
        }
        fields = rest;
    }
}

/// Returns the name in an Info-ZIP Unicode Path field, unless the member was renamed since.
fn unicode_name(raw: &[u8], fields: &[u8]) -> Option<String> {
    let field = extra_field(fields, 0x7075)?;
    let mut checksum = Crc::new();
    checksum.update(raw);
    let name = core::str::from_utf8(field.get(5..)?).ok().filter(|name| !name.is_empty())?;
    (number::<4>(field, 1)? == u64::from(checksum.sum())).then(|| name.to_owned())
}

fn locked() -> Refusal {
    Refusal::with_hint(
        say(
            "Filen är skyddad med lösenord, skadad eller packad på ett ovanligt sätt.",
            "the file is protected by a password, is damaged or uses an unsupported compression \
             method",
        ),
        say("Packa den på nytt, utan lösenord.", "create the archive again, without a password"),
    )
}

/// Returns the refusal for a damaged workbook or archive.
pub(crate) fn broken() -> Refusal {
    Refusal::with_hint(
        say(
            "Filen är skadad och kan inte läsas till slut.",
            "the file is damaged and cannot be read to the end",
        ),
        say("Spara den på nytt och dela den igen.", "save the file again and share the new copy"),
    )
}

impl<'a> ZipEntry<'a> {
    /// Locates the data of a directory entry. Returns `None` if it is encrypted, out of bounds, or
    /// neither stored nor deflated.
    fn open(bytes: &'a [u8], header: &EntryHeader<'_>) -> Option<Self> {
        const STORED: u64 = 0;
        const DEFLATED: u64 = 8;
        let is_encrypted = number::<2>(header.fixed_fields, 8)? & 1 == 1;
        let method = number::<2>(header.fixed_fields, 10)?;
        let checksum = u32::try_from(number::<4>(header.fixed_fields, 16)?).ok()?;
        if is_encrypted || !matches!(method, STORED | DEFLATED) {
            return None;
        }

        // The data follows a local header of 30 bytes, which has its own name and extra fields.
        let (offset, packed_length) = header.location()?;
        let local_header = bytes.get(offset..)?;
        let start = 30 + place::<2>(local_header, 26)? + place::<2>(local_header, 28)?;
        let packed = local_header.get(start..start.checked_add(packed_length)?)?;

        // Deflate cannot expand more than this, so a false length reserves little.
        let stated = header.unpacked_length()?.min((packed_length as u64).saturating_mul(1_032));
        Some(Self { is_deflated: method == DEFLATED, checksum, stated, packed })
    }

    fn inflate(&self, left: &'a Cell<u64>) -> Inflated<'a> {
        let bytes = if self.is_deflated {
            Bytes::Deflated(Box::new(DeflateDecoder::new(self.packed)))
        } else {
            Bytes::Stored(self.packed)
        };
        Inflated::new(bytes, Some(self.checksum), left)
    }
}

#[derive(Debug)]
enum Bytes<'a> {
    Stored(&'a [u8]),
    Deflated(Box<DeflateDecoder<&'a [u8]>>),
    Gzip(Box<MultiGzDecoder<&'a [u8]>>),
}

/// A decompressing reader. A corrupted member fails its checksum at the end, so that wrong values
/// are not accepted.
#[derive(Debug)]
pub(crate) struct Inflated<'a> {
    bytes: Bytes<'a>,
    left: &'a Cell<u64>,
    checksum: Crc,
    expected: Option<u32>,
}

impl<'a> Inflated<'a> {
    fn new(bytes: Bytes<'a>, expected: Option<u32>, left: &'a Cell<u64>) -> Self {
        Self { bytes, left, checksum: Crc::new(), expected }
    }
}

impl Read for Inflated<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = match &mut self.bytes {
            Bytes::Stored(bytes) => bytes.read(buffer),
            Bytes::Deflated(decoder) => decoder.read(buffer),
            Bytes::Gzip(decoder) => decoder.read(buffer),
        }?;
        self.checksum.update(buffer.get(..count).unwrap_or_default());
        let is_end = count == 0 && !buffer.is_empty();
        if is_end && self.expected.is_some_and(|expected| expected != self.checksum.sum()) {
            return Err(io::Error::other("the unpacked data does not match its checksum"));
        }

        // The unpacked bytes are charged to the budget of the whole file.
        let Some(left) = self.left.get().checked_sub(u64::try_from(count).unwrap_or(u64::MAX))
        else {
            self.left.set(0);
            return Err(io::Error::other("the unpacked data exceeds the size limit"));
        };
        self.left.set(left);
        Ok(count)
    }
}
