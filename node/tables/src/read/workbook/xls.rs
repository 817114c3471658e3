//! Parses the binary workbooks of Excel before 2007 (xls), which agencies still share.
//!
//! Invariant: the container is a small file system with chains of sectors, and no chain is followed
//! for longer than the length of the file.

mod biff;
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
    let offsets: BTreeSet<usize> = book.sheets.iter().map(|listed| listed.offset).collect();
    let mut offsets_read = BTreeSet::new();
    for ListedSheet { name, offset, is_hidden } in &book.sheets {
        if *is_hidden {
            sheets.hidden.push(name.clone());
        } else if offsets_read.insert(offset) {
            let next = offsets.range(offset + 1..).next().copied().unwrap_or(stream.len());
            let records = stream.get(*offset..next.min(stream.len())).ok_or_else(broken)?;
            let sheet = book.read_sheet(sheets.begin(name.clone()), records);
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
    mini_next: Vec<usize>,
    mini_stream: Vec<u8>,
    mini_stream_below: usize,
}

impl<'a> CompoundFile<'a> {
    fn open(bytes: &'a [u8]) -> Option<Self> {
        // The offsets of fields in the header.
        const SECTOR_SHIFT: usize = 30;
        const FIRST_DIRECTORY_SECTOR: usize = 48;
        const MINI_STREAM_CUTOFF: usize = 56;
        const FIRST_MINI_TABLE_SECTOR: usize = 60;

        let shift = number::<2>(bytes, SECTOR_SHIFT).filter(|shift| [9, 12].contains(shift))?;
        let mut container = CompoundFile {
            bytes,
            sector: 1_usize << shift,
            mini_stream_below: place::<4>(bytes, MINI_STREAM_CUTOFF)?,
            ..CompoundFile::default()
        };
        container.next = container.allocation_table()?;

        let directory = container.chain(place::<4>(bytes, FIRST_DIRECTORY_SECTOR)?);
        let (entries, _) = directory.as_chunks();
        container.streams = entries.iter().map(directory_entry).collect::<Option<_>>()?;

        // The first entry is the root, whose content is the mini stream.
        let (_, root_sector, _) = container.streams.first()?;
        container.mini_stream = container.chain(*root_sector);
        let mini_table = container.chain(place::<4>(bytes, FIRST_MINI_TABLE_SECTOR)?);
        container.mini_next = sector_numbers(&mini_table).collect();
        Some(container)
    }

    /// Reads the next sector in each sector's chain.
    fn allocation_table(&self) -> Option<Vec<usize>> {
        // The header lists the first 109 sectors of the table. The others are listed in a chain of
        // sectors, each of which ends with the number of the next.
        const FIRST_LIST_SECTOR: usize = 68;
        const LIST_IN_HEADER: usize = 76;
        let sector_count = self.bytes.len() / self.sector;
        let mut table_sectors: Vec<usize> = (0..109)
            .filter_map(|index| place::<4>(self.bytes, LIST_IN_HEADER + 4 * index))
            .collect();
        let mut list_sector = place::<4>(self.bytes, FIRST_LIST_SECTOR)?;
        for _ in 0..sector_count {
            let Some(list) = self.sector(list_sector) else { break };
            let (list, link) = list.split_at_checked(self.sector - 4)?;
            table_sectors.extend(sector_numbers(list));
            list_sector = place::<4>(link, 0)?;
        }

        let parts =
            table_sectors.into_iter().take(sector_count).filter_map(|part| self.sector(part));
        Some(parts.flat_map(sector_numbers).collect())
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

    fn read(&self, (first_sector, length): (usize, usize)) -> Vec<u8> {
        let mut stream = if length >= self.mini_stream_below {
            self.chain_up_to(first_sector, length)
        } else {
            self.mini_chain_up_to(first_sector, length)
        };
        stream.truncate(length);
        stream
    }

    /// Reads a short stream, which is stored in the mini stream with its own chains of sectors.
    fn mini_chain_up_to(&self, mut sector: usize, length: usize) -> Vec<u8> {
        const SECTOR_BYTES: usize = 64;
        let length = length.min(self.mini_stream.len());
        let mut stream = Vec::new();
        while stream.len() < length
            && let Some(start) = sector.checked_mul(SECTOR_BYTES)
            && let Some(bytes) = self.mini_stream.get(start..start + SECTOR_BYTES)
        {
            stream.extend_from_slice(bytes);
            sector = self.mini_next.get(sector).copied().unwrap_or(usize::MAX);
        }
        stream
    }
}

fn sector_numbers(bytes: &[u8]) -> impl Iterator<Item = usize> {
    bytes.as_chunks::<4>().0.iter().filter_map(|four| place::<4>(four, 0))
}

/// Returns the name, first sector and length of a stream.
fn directory_entry(entry: &[u8; 128]) -> Option<(String, usize, usize)> {
    // The offsets of its fields.
    const NAME_LENGTH: usize = 64;
    const OBJECT_TYPE: usize = 66;
    const FIRST_SECTOR: usize = 116;
    const STREAM_LENGTH: usize = 120;

    // The length includes a terminating null character.
    let name_bytes = place::<2>(entry, NAME_LENGTH)?.saturating_sub(2).min(64);
    let name = utf16(entry.get(..name_bytes)?);
    let is_folder = entry.get(OBJECT_TYPE) == Some(&1);
    // Some programs leave a length in folders and unused entries.
    let length = if is_folder || name.is_empty() { 0 } else { place::<4>(entry, STREAM_LENGTH)? };
    Some((name, place::<4>(entry, FIRST_SECTOR)?, length))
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
        depth += usize::from(*record_type == biff::BOF);
        let is_own = depth <= 1;
        depth = depth.saturating_sub(usize::from(*record_type == biff::EOF));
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
        const IS_UTF16: usize = 1;
        const HAS_PHONETIC_DATA: usize = 4;
        const HAS_FORMATTING_RUNS: usize = 8;
        let mut letters_left = self.number::<BYTES>()?;
        let mut flags = self.number::<1>()?;
        let runs = if flags & HAS_FORMATTING_RUNS == 0 { 0 } else { self.number::<2>()? };
        let phonetic_bytes = if flags & HAS_PHONETIC_DATA == 0 { 0 } else { self.number::<4>()? };

        let mut text = String::new();
        while letters_left > 0 {
            let piece_before = self.piece;
            let mut rest = self.rest()?;
            // A string that continues in another record begins there with new flags.
            if self.piece > piece_before {
                flags = self.number::<1>()?;
                rest = self.rest()?;
            }

            let letter_bytes = if flags & IS_UTF16 == 0 { 1 } else { 2 };
            let count = (rest.len() / letter_bytes).min(letters_left);
            if count == 0 {
                return None;
            }
            let bytes = rest.get(..count * letter_bytes)?;
            if letter_bytes == 2 {
                text.push_str(&utf16(bytes));
            } else {
                text.extend(bytes.iter().map(|byte| char::from(*byte)));
            }
            self.at += bytes.len();
            letters_left -= count;
        }

        self.skip(runs * 4);
        self.skip(phonetic_bytes);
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
    sheets: Vec<ListedSheet>,
    strings: Vec<String>,
    formats: Vec<Format>,
    from_1904: bool,
}

/// A sheet as the workbook's global records list it.
#[derive(Debug)]
struct ListedSheet {
    name: String,
    /// Where its records begin in the stream.
    offset: usize,
    is_hidden: bool,
}

impl ListedSheet {
    /// Returns `None` for a chart or a macro module.
    fn parse(record: &[u8]) -> Option<Self> {
        let offset = place::<4>(record, 0)?;
        let [visibility, sheet_type, name @ ..] = record.get(4..)? else { return None };
        let name = StringReader::new(vec![name]).text::<1>()?;
        let is_worksheet = *sheet_type == 0;
        is_worksheet.then_some(Self { name, offset, is_hidden: visibility & 3 != 0 })
    }
}

impl Book {
    fn read(stream: &[u8]) -> Result<Self, Refusal> {
        let mut book = Self::default();
        let mut custom_formats: BTreeMap<usize, Format> = BTreeMap::new();
        let mut string_records: Vec<&[u8]> = Vec::new();
        let mut previous_type = 0;

        for (record_type, record) in records(stream) {
            match record_type {
                biff::FILE_PASS => return Err(protected()),
                biff::DATE_MODE => book.from_1904 = number::<2>(record, 0) == Some(1),
                biff::FORMAT => {
                    if let Some(id) = place::<2>(record, 0)
                        && let Some(text) = record.get(2..)
                        && let Some(code) = StringReader::new(vec![text]).text::<2>()
                    {
                        custom_formats.insert(id, Format::parse(&code));
                    }
                }
                // A cell style, which refers to a number format.
                biff::XF => {
                    let id = place::<2>(record, 2).unwrap_or(0);
                    let custom = custom_formats.get(&id).cloned();
                    book.formats.push(custom.unwrap_or_else(|| Format::built_in(id)));
                }
                biff::BOUND_SHEET => book.sheets.extend(ListedSheet::parse(record)),
                // The shared strings, which may go on in any number of further records.
                biff::SST => string_records.push(record),
                biff::CONTINUE if previous_type == biff::SST => {
                    string_records.push(record);
                    continue;
                }
                biff::EOF => break,
                _ => {}
            }
            previous_type = record_type;
        }

        let mut strings = StringReader::new(string_records);
        // The shared strings begin with two counts of four bytes each.
        strings.skip(8);
        book.strings = core::iter::from_fn(|| strings.text::<2>()).collect();
        Ok(book)
    }

    /// Reads a sheet, whose cells may come in any order.
    fn read_sheet(&self, mut sheet: Sheet, stream: &[u8]) -> Sheet {
        let mut rows: BTreeMap<usize, Vec<(usize, Value<'_>)>> = BTreeMap::new();
        let mut hidden_rows = BTreeSet::new();
        let mut formula_awaiting_text = None;
        // The sheet counts as cut off until its EOF record is seen.
        sheet.is_broken_off = true;

        for (record_type, record) in sheet_records(stream) {
            let field = |offset| place::<2>(record, offset).unwrap_or(0);
            let row = field(0);
            let column = field(2);
            match record_type {
                biff::EOF => {
                    sheet.is_broken_off = false;
                    break;
                }
                // The flags that these two test say that the row or the columns are hidden.
                biff::ROW if field(12) & 0x20 != 0 => _ = hidden_rows.insert(row),
                biff::COL_INFO if field(8) & 1 != 0 => sheet.hide_columns(field(0)..=field(2)),
                biff::NOTE => sheet.comments += 1,
                // A count, and then eight bytes for each range.
                biff::MERGED_CELLS => sheet.merged.extend((0..field(0)).map(|range| {
                    let start = 2 + 8 * range;
                    Merged { rows: field(start)..=field(start + 2), column: field(start + 4) }
                })),
                biff::MUL_RK => {
                    for (column, (number, format)) in (column..).zip(adjacent_numbers(record)) {
                        rows.entry(row).or_default().push((column, Value::Number(number, format)));
                    }
                }
                biff::FORMULA if has_text_result(record) => {
                    formula_awaiting_text = Some((row, column));
                }
                biff::STRING => {
                    if let Some((row, column)) = formula_awaiting_text.take()
                        && let Some(text) = StringReader::new(vec![record]).text::<2>()
                    {
                        rows.entry(row).or_default().push((column, Value::Text(text.into())));
                    }
                }
                _ => {
                    if let Some(value) = self.value(record_type, record) {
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
            if !sheet.add(row, hidden_rows.contains(&row), &cells) {
                break;
            }
        }
        sheet
    }

    /// Returns the value of a record that is one cell.
    fn value(&self, record_type: u64, record: &[u8]) -> Option<Value<'_>> {
        // A cell's record begins with its row, column and format, in two bytes each.
        let format = place::<2>(record, 4)?;
        let data = record.get(6..)?;
        let double = || Some(Value::Number(f64::from_bits(number::<8>(data, 0)?), format));
        let text = match record_type {
            biff::LABEL_SST => Cow::Borrowed(&**self.strings.get(place::<4>(data, 0)?)?),
            biff::LABEL | biff::RICH_LABEL => StringReader::new(vec![data]).text::<2>()?.into(),
            biff::NUMBER => return double(),
            biff::RK => return Some(Value::Number(decode_rk(number::<4>(data, 0)?), format)),
            biff::BOOL_ERR => match *data.first_chunk()? {
                [value, 0] => boolean_text(value).into(),
                [code, _] => error_text(code).into(),
            },
            // A result that is not a number ends with two set bytes, and begins with its type.
            biff::FORMULA => match *data.first_chunk::<8>()? {
                [1, _, value, .., 255, 255] => boolean_text(value).into(),
                [2, _, code, .., 255, 255] => error_text(code).into(),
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
fn decode_rk(packed: u64) -> f64 {
    // The two lowest bits are flags. The others are an integer, or the high bits of a double.
    let is_hundredths = packed & 1 != 0;
    let is_integer = packed & 2 != 0;
    let value = if is_integer {
        let bits = u32::try_from(packed & 0xffff_ffff).unwrap_or(0);
        f64::from(bits.cast_signed() >> 2)
    } else {
        f64::from_bits((packed & 0xffff_fffc) << 32)
    };
    if is_hundredths { value / 100.0 } else { value }
}

/// Returns each number of a [`biff::MUL_RK`] record, with the index of its cell format.
fn adjacent_numbers(record: &[u8]) -> impl Iterator<Item = (f64, usize)> {
    // Between the row and the first and last column, each has two bytes of format and four of
    // value.
    (0..record.len().saturating_sub(6) / 6).map(move |cell| {
        let format = place::<2>(record, 4 + 6 * cell).unwrap_or(0);
        (decode_rk(number::<4>(record, 6 + 6 * cell).unwrap_or(0)), format)
    })
}

/// Returns whether the result of a formula is a text, which is then in the next record.
fn has_text_result(formula: &[u8]) -> bool {
    formula.get(6) == Some(&0) && formula.get(12..14) == Some(&[255, 255])
}

const fn boolean_text(value: u8) -> &'static str {
    if value == 0 { "FALSE" } else { "TRUE" }
}

const fn error_text(code: u8) -> &'static str {
    match code {
        0 => "#NULL!",
        7 => "#DIV/0!",
        15 => "#VALUE!",
        23 => "#REF!",
        29 => "#NAME?",
        36 => "#NUM!",
        _ => "#N/A",
    }
}
