//! Reads the attributes of a shapefile from its dBASE file.
//!
//! The `dbase` crate is not used for reading. It rounds numbers to floating point, and it skips
//! deleted records silently, which would pair later attributes with the wrong shapes.

use std::borrow::Cow;
use std::str::Split;

use encoding_rs::Encoding;

use crate::model::column::Heading;
use crate::model::table::Table;
use crate::read::scalar::EXACT_DIGITS;
use crate::read::text::{self, Text};
use crate::text::kind::Kind;
use crate::text::sentence::{excerpt, sentence};
use crate::text::warning::{Warning, WarningCode};

/// The length of the header and of each field descriptor.
const BLOCK_BYTES: usize = 32;

/// The field types that are stored as text: character, numeric, float, date and logical.
const TEXT_TYPES: &[u8] = b"CNFDL";

/// More decimals than these are padding if they are zeros.
const DECIMALS_USUAL: usize = 6;

/// The decoded lines of [`File::non_ascii_text`], which are consumed in order.
type Lines<'a> = Split<'a, char>;

struct Field<'a> {
    name: &'a [u8],
    kind: u8,
    start: usize,
    length: usize,
}

/// A dBASE file. The default has no fields.
#[derive(Default)]
pub(super) struct File<'a> {
    fields: Vec<Field<'a>>,
    pub(super) records: Vec<&'a [u8]>,
    language_driver: u8,
}

impl<'a> File<'a> {
    /// Returns `None` if the file is damaged or cut off.
    pub(super) fn open(bytes: &'a [u8]) -> Option<Self> {
        let header: &[u8; BLOCK_BYTES] = bytes.first_chunk()?;
        let record_count = u32::from_le_bytes([header[4], header[5], header[6], header[7]]);
        let header_bytes = usize::from(u16::from_le_bytes([header[8], header[9]]));
        let record_bytes = usize::from(u16::from_le_bytes([header[10], header[11]]));
        let language_driver = header[29];

        // The first byte of a record marks it as deleted.
        let mut fields = Vec::new();
        let mut start = 1;
        let (blocks, _) = bytes.get(BLOCK_BYTES..header_bytes)?.as_chunks::<BLOCK_BYTES>();
        // A block describes each field, and a carriage return ends the list.
        for block in blocks.iter().take_while(|block| block[0] != b'\r') {
            let length = usize::from(block[16]).max(1);
            fields.push(Field { name: unpadded(&block[..11]), kind: block[11], start, length });
            start += length;
        }
        if start > record_bytes {
            return None;
        }
        let data_bytes = usize::try_from(record_count).ok()?.checked_mul(record_bytes)?;
        let records = bytes.get(header_bytes..)?.get(..data_bytes)?.chunks(record_bytes).collect();
        Some(Self { fields, records, language_driver })
    }

    /// Returns the names and values that are not ASCII, each followed by a line break. They are
    /// decoded together, because one value is too short for detecting an encoding.
    pub(super) fn non_ascii_text(&self) -> Vec<u8> {
        let names = self.fields.iter().map(|field| field.name);
        let records = self.records.iter().filter(|record| !is_deleted(record));
        let values = records.flat_map(|record| self.fields.iter().map(|field| field.raw(record)));
        let texts = names.chain(values).filter(|text| !text.is_ascii());
        texts.flat_map(|text| text.iter().chain(b"\n")).copied().collect()
    }

    /// Decodes text by the `.cpg` file or the language driver. If neither names a known encoding,
    /// it also returns the result of detecting one.
    pub(super) fn decode<'t>(
        &self,
        bytes: &'t [u8],
        cpg: Option<&[u8]>,
    ) -> (Cow<'t, str>, Option<Text<'t>>) {
        // Detection would drop a byte order mark, and a stated encoding would keep it.
        let mut bytes = bytes;
        while let Some(rest) = bytes.strip_prefix("\u{feff}".as_bytes()) {
            bytes = rest;
        }

        // Many programs write UTF-8 and leave the default language driver.
        if let Ok(text) = core::str::from_utf8(bytes) {
            return (text.into(), None);
        }

        let cpg = cpg.map(|cpg| String::from_utf8_lossy(cpg).to_ascii_lowercase());
        let stated = cpg.and_then(|cpg| decode_as(bytes, &cpg));
        if let Some(text) = stated.or_else(|| decode_as(bytes, code_page(self.language_driver))) {
            return (text, None);
        }
        match text::decode(bytes) {
            Some(detected) => (detected.text.clone(), Some(detected)),
            None => (String::from_utf8_lossy(bytes), None),
        }
    }

    pub(super) fn headings(&self, lines: &mut Lines<'_>) -> Vec<Heading> {
        let heading = |field: &Field<'_>| {
            let is_long = |record: &&[u8]| {
                let digits = field.raw(record);
                digits.len() > EXACT_DIGITS && digits.iter().all(u8::is_ascii_digit)
            };
            // The dBASE types are `N` and `F` for numbers, `D` for dates and `L` for logical
            // values.
            let declared = match field.kind {
                b'N' | b'F' if self.records.iter().any(is_long) => Kind::Code,
                b'N' | b'F' => Kind::Number,
                b'D' => Kind::Date,
                b'L' => Kind::Boolean,
                _ => Kind::Text,
            };
            let name = decoded(field.name, lines);
            Heading { name, declared: Some(declared), ..Heading::default() }
        };
        self.fields.iter().map(heading).collect()
    }

    /// Returns the values of a record, or `None` if it is deleted.
    pub(super) fn cells(&self, index: usize, lines: &mut Lines<'_>) -> Option<Vec<String>> {
        let record = self.records.get(index).copied().unwrap_or_default();
        let cell = |field: &Field<'_>| field.format(decoded(field.raw(record), lines));
        (!is_deleted(record)).then(|| self.fields.iter().map(cell).collect())
    }

    pub(super) fn warn_of_unread_fields(&self, table: &mut Table) {
        for field in self.fields.iter().filter(|field| !TEXT_TYPES.contains(&field.kind)) {
            let name = excerpt(&String::from_utf8_lossy(field.name));
            let message = sentence!(
                "Kolumnen ”{name}” är av en typ som inte kan läsas, och visas tom.",
                "The column “{name}” has an unsupported type and is shown empty."
            );
            table.warn(Warning::from_code(WarningCode::ValuesLeftOut, message));
        }
    }
}

impl Field<'_> {
    fn raw<'r>(&self, record: &'r [u8]) -> &'r [u8] {
        if !TEXT_TYPES.contains(&self.kind) {
            return &[];
        }
        unpadded(record.get(self.start..self.start + self.length).unwrap_or_default())
    }

    fn format(&self, text: String) -> String {
        let is_all = |mark: char| text.chars().all(|other| other == mark);
        match self.kind {
            // A number that is missing or too wide is written as asterisks.
            b'N' | b'F' if is_all('*') => String::new(),
            b'N' | b'F' => without_padding_zeros(text),
            b'D' if is_all('0') => String::new(),
            b'D' => iso_date(&text).unwrap_or(text),
            b'L' => match text.as_str() {
                "T" | "t" | "Y" | "y" | "1" => "true".to_owned(),
                "F" | "f" | "N" | "n" | "0" => "false".to_owned(),
                "?" => String::new(),
                _ => text,
            },
            _ => text,
        }
    }
}

fn is_deleted(record: &[u8]) -> bool {
    record.starts_with(b"*")
}

fn without_padding_zeros(number: String) -> String {
    let (_, decimals) = number.split_once('.').unwrap_or_default();
    if decimals.len() > DECIMALS_USUAL && !decimals.contains(['e', 'E']) {
        number.trim_end_matches('0').trim_end_matches('.').to_owned()
    } else {
        number
    }
}

/// Converts `20240131` to `2024-01-31`.
fn iso_date(text: &str) -> Option<String> {
    let (year, month, day) = (text.get(..4)?, text.get(4..6)?, text.get(6..)?);
    (day.len() == 2).then(|| format!("{year}-{month}-{day}"))
}

fn unpadded(bytes: &[u8]) -> &[u8] {
    bytes.split(|byte| *byte == 0).next().unwrap_or_default().trim_ascii()
}

/// Returns a name or value as text: itself if it is ASCII, and otherwise its decoded lines.
fn decoded(bytes: &[u8], lines: &mut Lines<'_>) -> String {
    if bytes.is_ascii() {
        return String::from_utf8_lossy(bytes).into_owned();
    }
    lines.take(bytes.split(|byte| *byte == b'\n').count()).collect::<Vec<_>>().join("\n")
}

/// Returns the code page of a language driver, or `""` if it is unknown.
const fn code_page(language_driver: u8) -> &'static str {
    match language_driver {
        // The DOS code pages 437, 850 and 865 agree on å, ä, ö, é and ü.
        0x02 | 0x0a | 0x0e | 0x10 | 0x12 | 0x14 | 0x16 | 0x1a | 0x1d | 0x25 | 0x37 => "850",
        0x01 | 0x09 | 0x0b | 0x0d | 0x0f | 0x11 | 0x15 | 0x18 | 0x19 | 0x1b => "437",
        0x08 | 0x17 | 0x66 => "865",
        0x03 | 0x57..=0x59 => "1252",
        0xc8 => "1250",
        0xc9 => "1251",
        0xca => "1254",
        0xcb => "1253",
        0xcc => "1257",
        _ => "",
    }
}

/// Decodes text by a name as in a `.cpg` file: `utf-8`, `1252`, `ansi 1252`, `88591` or `oem 850`.
fn decode_as<'t>(bytes: &'t [u8], name: &str) -> Option<Cow<'t, str>> {
    let name = name.trim_start_matches('\u{feff}').trim();
    let code_page = name.trim_start_matches(|mark: char| !mark.is_ascii_digit());
    let label = match (code_page, code_page.strip_prefix("8859")) {
        ("437" | "850" | "865", _) => return Some(bytes.iter().copied().map(text::dos).collect()),
        ("65001", _) => "utf-8".to_owned(),
        (_, Some(iso_part)) => format!("iso-8859-{}", iso_part.trim_start_matches(['-', '_'])),
        _ => format!("windows-{code_page}"),
    };
    let encoding = [name, &label].into_iter().find_map(|name| Encoding::for_label(name.as_bytes()));
    let encoding = encoding.filter(|encoding| encoding.is_ascii_compatible())?;
    // A false claim of UTF-8 is left to detection.
    encoding.decode_without_bom_handling_and_without_replacement(bytes)
}
