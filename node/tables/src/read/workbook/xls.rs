//! Parses the binary workbooks of Excel before 2007 (xls), which agencies still share.
//!
//! Invariant: the container is a small file system with chains of sectors, and no chain is followed
//! for longer than the length of the file.

mod content;

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use super::format::{Format, plain};
use super::{Cell, Merged, Sheet, Sheets, protected};
use crate::model::table::Table;
use crate::read::zip::{broken, number, place};
use crate::schema::Dialects;
use crate::text::sentence::{Refusal, say};

pub(crate) use content::{Content, visit};

/// Reads all visible sheets.
pub(crate) fn read(bytes: &[u8], dialects: &Dialects) -> Result<Vec<Table>, Refusal> {
    let container = CompoundFile::open(bytes).ok_or_else(broken)?;
    if container.find("EncryptedPackage").is_some() {
        return Err(protected());
    }
    let Some(stream) = container.find("Workbook") else {
        let message = if container.find("Book").is_some() {
            say(
                "Arbetsboken är från 1995 eller tidigare och kan inte läsas här.",
                "the workbook is in a format from 1995 or earlier, which is not supported",
            )
        } else {
            say(
                "Filen är ett gammalt Office-dokument, inte en arbetsbok.",
                "the file is an old Office document, not a workbook",
            )
        };
        let hint =
            say("Spara den som xlsx och dela den igen.", "save it as xlsx and share it again");
        return Err(Refusal::with_hint(message, hint));
    };

    let stream = container.read(stream);
    let book = Book::read(&stream)?;
    let mut sheets = Sheets::new(bytes.len(), dialects);

    // Each sheet ends where the next begins, so that none is read for two.
    let begins: BTreeSet<usize> = book.sheets.iter().map(|(_, at, _)| *at).collect();
    let mut read = BTreeSet::new();
    for (name, at, is_hidden) in &book.sheets {
        if *is_hidden {
            sheets.hidden.push(name.clone());
        } else if read.insert(at) {
            let next = begins.range(at + 1..).next().copied().unwrap_or(stream.len());
            let sheet = stream.get(*at..next.min(stream.len())).ok_or_else(broken)?;
            let sheet = book.sheet(sheets.begin(name.clone()), sheet);
            sheets.end(sheet);
        }
    }
    sheets.finish()
}

/// A compound file: the small file system that contains a workbook's streams.
#[derive(Default)]
struct CompoundFile<'a> {
    bytes: &'a [u8],
    sector: usize,
    /// The next sector in each sector's chain.
    next: Vec<usize>,
    /// Name, first sector and length of each stream.
    streams: Vec<(String, usize, usize)>,
    /// The chains of the mini stream, which stores short streams in 64-byte sectors.
    small_next: Vec<usize>,
    small: Vec<u8>,
    small_below: usize,
}

impl<'a> CompoundFile<'a> {
    fn open(bytes: &'a [u8]) -> Option<Self> {
        let shift = number::<2>(bytes, 30).filter(|shift| [9, 12].contains(shift))?;
        let sector = 1_usize << shift;
        let mut container = CompoundFile {
            bytes,
            sector,
            small_below: place::<4>(bytes, 56)?,
            ..CompoundFile::default()
        };

        // The header lists the first 109 sectors of the allocation table. The others are listed in
        // a chain of sectors, each of which ends with the number of the next.
        let sectors = bytes.len() / sector;
        let mut parts: Vec<usize> =
            (0..109).filter_map(|part| place::<4>(bytes, 76 + 4 * part)).collect();
        let mut more = place::<4>(bytes, 68)?;
        for _ in 0..sectors {
            let Some(names) = container.sector(more) else { break };
            let (names, last) = names.split_at_checked(sector - 4)?;
            parts.extend(sector_numbers(names));
            more = place::<4>(last, 0)?;
        }
        for part in parts.into_iter().take(sectors) {
            if let Some(part) = container.sector(part) {
                container.next.extend(sector_numbers(part));
            }
        }

        let folder = container.chain(place::<4>(bytes, 48)?);
        for entry in folder.as_chunks::<128>().0 {
            let length = place::<2>(entry, 64)?.saturating_sub(2).min(64);
            let name = utf16(entry.get(..length)?);
            // Some programs leave a length in folders and unused entries.
            let is_empty = entry.get(66) == Some(&1) || name.is_empty();
            let length = if is_empty { 0 } else { place::<4>(entry, 120)? };
            container.streams.push((name, place::<4>(entry, 116)?, length));
        }

        let (_, first, _) = container.streams.first()?;
        container.small = container.chain(*first);
        let small_next = container.chain(place::<4>(bytes, 60)?);
        container.small_next = sector_numbers(&small_next).collect();
        Some(container)
    }

    fn sector(&self, sector: usize) -> Option<&'a [u8]> {
        let begin = sector.checked_add(1)?.checked_mul(self.sector)?;
        let rest = self.bytes.get(begin..)?;
        rest.get(..self.sector.min(rest.len())).filter(|sector| !sector.is_empty())
    }

    /// Reads a chain of sectors. A cyclic chain is cut off at the length of the file.
    fn chain(&self, sector: usize) -> Vec<u8> {
        self.chain_up_to(sector, self.bytes.len())
    }

    /// Reads a chain of sectors until it has at least `length` bytes.
    fn chain_up_to(&self, mut sector: usize, length: usize) -> Vec<u8> {
        let length = length.min(self.bytes.len());
        let mut read = Vec::new();
        while read.len() < length
            && let Some(bytes) = self.sector(sector)
        {
            read.extend_from_slice(bytes);
            sector = self.next.get(sector).copied().unwrap_or(usize::MAX);
        }
        read
    }

    fn find(&self, name: &str) -> Option<(usize, usize)> {
        let found = self.streams.iter().find(|(found, ..)| found.eq_ignore_ascii_case(name));
        found.map(|(_, first, length)| (*first, *length))
    }

    fn read(&self, (first, length): (usize, usize)) -> Vec<u8> {
        const SMALL: usize = 64;
        let mut read = Vec::new();

        // A short stream is stored in the mini stream, which has its own chains of 64-byte sectors.
        if length >= self.small_below {
            read = self.chain_up_to(first, length);
        } else {
            let mut sector = first;
            while let Some(bytes) =
                sector.checked_mul(SMALL).and_then(|at| self.small.get(at..at + SMALL))
            {
                if read.len() >= length.min(self.small.len()) {
                    break;
                }
                read.extend_from_slice(bytes);
                sector = self.small_next.get(sector).copied().unwrap_or(usize::MAX);
            }
        }
        read.truncate(length);
        read
    }
}

fn sector_numbers(bytes: &[u8]) -> impl Iterator<Item = usize> {
    bytes.as_chunks::<4>().0.iter().filter_map(|four| place::<4>(four, 0))
}

fn utf16(bytes: &[u8]) -> String {
    let units = bytes.as_chunks().0.iter().copied().map(u16::from_le_bytes);
    char::decode_utf16(units).map(|unit| unit.unwrap_or('\u{fffd}')).collect()
}

/// Splits a stream into records, each with its type and its data.
fn records(stream: &[u8]) -> impl Iterator<Item = (u64, &[u8])> {
    let mut rest = stream;
    core::iter::from_fn(move || {
        let record_type = number::<2>(rest, 0)?;
        let length = place::<2>(rest, 2)?;
        let record = rest.get(4..4 + length)?;
        rest = rest.get(4 + length..)?;
        Some((record_type, record))
    })
}

/// Returns the records of a sheet without those of its embedded charts. A chart is a nested
/// substream from BOF to EOF, and caches its series in the same record types as cells.
fn sheet_records(stream: &[u8]) -> impl Iterator<Item = (u64, &[u8])> {
    let mut depth = 0_usize;
    records(stream).filter(move |(record_type, _)| {
        depth += usize::from(*record_type == 0x0809);
        let is_own = depth <= 1;
        depth = depth.saturating_sub(usize::from(*record_type == 0x000a));
        is_own
    })
}

/// A reader of strings that may continue in the next record, which then restates the character
/// width.
struct StringReader<'a> {
    pieces: Vec<&'a [u8]>,
    piece: usize,
    at: usize,
}

impl<'a> StringReader<'a> {
    fn new(pieces: Vec<&'a [u8]>) -> Self {
        Self { pieces, piece: 0, at: 0 }
    }

    /// Returns the rest of the current record, or else the next record.
    fn rest(&mut self) -> Option<&'a [u8]> {
        loop {
            let rest = self.pieces.get(self.piece)?.get(self.at..).unwrap_or_default();
            if !rest.is_empty() {
                return Some(rest);
            }
            self.piece += 1;
            self.at = 0;
        }
    }

    fn skip(&mut self, mut bytes: usize) {
        while bytes > 0 {
            let Some(rest) = self.rest() else { return };
            let step = rest.len().min(bytes);
            self.at += step;
            bytes -= step;
        }
    }

    fn number<const BYTES: usize>(&mut self) -> Option<usize> {
        let mut bytes = [0_u8; BYTES];
        for byte in &mut bytes {
            *byte = *self.rest()?.first()?;
            self.at += 1;
        }
        place::<BYTES>(&bytes, 0)
    }

    /// Reads a string with a length prefix of `BYTES` bytes.
    fn text<const BYTES: usize>(&mut self) -> Option<String> {
        let mut letters = self.number::<BYTES>()?;
        let mut flags = self.number::<1>()?;
        // Flag 8 announces formatting runs, 4 phonetic data, and 1 two bytes for each character.
        let runs = if flags & 8 == 0 { 0 } else { self.number::<2>()? };
        let phonetic = if flags & 4 == 0 { 0 } else { self.number::<4>()? };

        let mut text = String::new();
        while letters > 0 {
            let before = self.piece;
            let mut rest = self.rest()?;
            // A string that continues in another record begins there with new flags.
            if self.piece > before {
                flags = self.number::<1>()?;
                rest = self.rest()?;
            }

            let width = if flags & 1 == 0 { 1 } else { 2 };
            let count = (rest.len() / width).min(letters);
            if count == 0 {
                return None;
            }
            let bytes = rest.get(..count * width)?;
            if width == 2 {
                text.push_str(&utf16(bytes));
            } else {
                text.extend(bytes.iter().map(|byte| char::from(*byte)));
            }
            self.at += bytes.len();
            letters -= count;
        }

        self.skip(runs * 4);
        self.skip(phonetic);
        Some(text)
    }
}

/// The value of a cell.
enum Value<'a> {
    Text(Cow<'a, str>),
    /// A number, and the index of its cell format.
    Number(f64, usize),
}

/// The data that all sheets share.
#[derive(Debug, Default)]
struct Book {
    /// The name and stream offset of each sheet, and whether it is hidden.
    sheets: Vec<(String, usize, bool)>,
    strings: Vec<String>,
    formats: Vec<Format>,
    from_1904: bool,
}

impl Book {
    fn read(stream: &[u8]) -> Result<Self, Refusal> {
        let mut book = Self::default();
        let mut own: BTreeMap<usize, Format> = BTreeMap::new();
        let mut strings: Vec<&[u8]> = Vec::new();
        let mut last = 0;

        for (record_type, record) in records(stream) {
            match record_type {
                // FILEPASS: the workbook is encrypted.
                0x002f => return Err(protected()),
                // DATEMODE: the year from which dates are counted.
                0x0022 => book.from_1904 = number::<2>(record, 0) == Some(1),
                // FORMAT: a custom number format.
                0x041e => {
                    let code =
                        record.get(2..).and_then(|text| StringReader::new(vec![text]).text::<2>());
                    if let (Some(id), Some(code)) = (place::<2>(record, 0), code) {
                        own.insert(id, Format::parse(&code));
                    }
                }
                // XF: a cell style, which refers to a number format.
                0x00e0 => {
                    let id = place::<2>(record, 2).unwrap_or(0);
                    book.formats
                        .push(own.get(&id).cloned().unwrap_or_else(|| Format::built_in(id)));
                }
                // BOUNDSHEET: a sheet's offset, visibility, type and name.
                0x0085 => {
                    let name =
                        record.get(6..).and_then(|text| StringReader::new(vec![text]).text::<1>());
                    let is_sheet = record.get(5) == Some(&0);
                    if let (Some(at), Some(name), true) = (place::<4>(record, 0), name, is_sheet) {
                        book.sheets.push((
                            name,
                            at,
                            record.get(4).is_some_and(|state| state & 3 != 0),
                        ));
                    }
                }
                // SST: the shared strings, which may go on in CONTINUE records.
                0x00fc => strings.push(record),
                0x003c if last == 0x00fc => {
                    strings.push(record);
                    continue;
                }
                // EOF: the end of the workbook's global records.
                0x000a => break,
                _ => {}
            }
            last = record_type;
        }

        let mut strings = StringReader::new(strings);
        // The shared strings begin with two counts of four bytes each.
        strings.skip(8);
        book.strings = core::iter::from_fn(|| strings.text::<2>()).collect();
        Ok(book)
    }

    /// Reads a sheet, whose cells may come in any order.
    fn sheet(&self, mut sheet: Sheet, stream: &[u8]) -> Sheet {
        let mut rows: BTreeMap<usize, Vec<(usize, Value<'_>)>> = BTreeMap::new();
        let mut hidden = BTreeSet::new();
        let mut waiting = None;
        // The sheet counts as cut off until its EOF record is seen.
        sheet.is_broken_off = true;

        for (record_type, record) in sheet_records(stream) {
            let field = |at| place::<2>(record, at).unwrap_or(0);
            let row = field(0);
            let column = field(2);
            match record_type {
                0x000a => {
                    sheet.is_broken_off = false;
                    break;
                }
                // ROW, COLINFO and NOTE: hidden rows, hidden columns and comments.
                0x0208 if field(12) & 0x20 != 0 => _ = hidden.insert(row),
                0x007d if field(8) & 1 != 0 => sheet.hide_columns(field(0)..=field(2)),
                0x001c => sheet.comments += 1,
                // MERGEDCELLS: a count, and then eight bytes for each range.
                0x00e5 => sheet.merged.extend((0..field(0)).map(|range| {
                    let at = 2 + 8 * range;
                    Merged { rows: field(at)..=field(at + 2), column: field(at + 4) }
                })),
                // MULRK: adjacent numbers, each with two bytes of style and four of value.
                0x00bd => {
                    for cell in 0..record.len().saturating_sub(6) / 6 {
                        let packed = number::<4>(record, 6 + 6 * cell).unwrap_or(0);
                        let value = Value::Number(unpack(packed), field(4 + 6 * cell));
                        rows.entry(row).or_default().push((column + cell, value));
                    }
                }
                // STRING: the text result of the preceding FORMULA record, which is 0x0006.
                0x0207 => {
                    let text = StringReader::new(vec![record]).text::<2>();
                    if let (Some((row, column)), Some(text)) = (waiting.take(), text) {
                        rows.entry(row).or_default().push((column, Value::Text(text.into())));
                    }
                }
                _ => {
                    if record_type == 0x0006
                        && record.get(6) == Some(&0)
                        && record.get(12..14) == Some(&[255, 255])
                    {
                        waiting = Some((row, column)); // Its text is the next record.
                    } else if let Some(value) = self.value(record_type, record) {
                        rows.entry(row).or_default().push((column, value));
                    }
                }
            }
        }

        for (row, values) in rows {
            let cells = values.into_iter().map(|(column, value)| match value {
                Value::Text(text) => Cell { column, text, is_text: true },
                Value::Number(number, format) => {
                    let format = self.format(format);
                    sheet.number_cell((row, column), &plain(number), format, self.from_1904)
                }
            });
            let cells: Vec<Cell<'_>> = cells.collect();
            if !sheet.add(row, hidden.contains(&row), &cells) {
                break;
            }
        }
        sheet
    }

    /// Returns the value of a record that is one cell.
    fn value(&self, record_type: u64, record: &[u8]) -> Option<Value<'_>> {
        let format = place::<2>(record, 4)?;
        let truth = |value: u8| if value == 0 { "FALSE" } else { "TRUE" };
        let error = |value: u8| match value {
            0 => "#NULL!",
            7 => "#DIV/0!",
            15 => "#VALUE!",
            23 => "#REF!",
            29 => "#NAME?",
            36 => "#NUM!",
            _ => "#N/A",
        };

        let double = || Some(Value::Number(f64::from_bits(number::<8>(record, 6)?), format));
        let text = match record_type {
            0x00fd => Cow::Borrowed(&**self.strings.get(place::<4>(record, 6)?)?),
            // A label, with or without formatting runs after its text.
            0x0204 | 0x00d6 => StringReader::new(vec![record.get(6..)?]).text::<2>()?.into(),
            0x0203 => return double(),
            0x027e => return Some(Value::Number(unpack(number::<4>(record, 6)?), format)),
            0x0205 => match record.get(6..8)? {
                [value, 0] => truth(*value).into(),
                [value, _] => error(*value).into(),
                _ => return None,
            },
            0x0006 => match record.get(6..14)? {
                [1, _, value, .., 255, 255] => truth(*value).into(),
                [2, _, value, .., 255, 255] => error(*value).into(),
                [.., 255, 255] => return None,
                _ => return double(),
            },
            _ => return None,
        };
        Some(Value::Text(text))
    }

    fn format(&self, index: usize) -> &Format {
        self.formats.get(index).unwrap_or(&Format::Plain)
    }
}

/// Decodes an RK number, which is packed into four bytes.
fn unpack(packed: u64) -> f64 {
    let value = if packed & 2 == 0 {
        f64::from_bits((packed & 0xffff_fffc) << 32)
    } else {
        let bits = u32::try_from(packed & 0xffff_ffff).unwrap_or(0);
        f64::from(bits.cast_signed() >> 2)
    };
    if packed & 1 == 0 { value } else { value / 100.0 }
}
