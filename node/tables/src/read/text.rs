//! Detects the character encoding of a file and decodes it.
//!
//! Invariants: a byte order mark and valid UTF-8 decide the encoding, whatever a schema says. Every
//! byte decodes to some character. A guess is reported if another plausible encoding reads the file
//! differently.

mod guess;
mod long;

use std::borrow::Cow;

use encoding_rs::{Encoding, MACINTOSH, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};
use memchr::{memchr, memchr_iter};
use simdutf8::compat::from_utf8;

use crate::model::table::Table;
use crate::text::sentence::{Sentence, excerpt, say, sentence};
use crate::text::warning::{Warning, WarningCode};
use long::PIECE_BYTES;

/// A character encoding.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Charset {
    /// An encoding of the WHATWG Encoding Standard.
    Web(&'static Encoding),
    /// Code page 850, which that standard lacks.
    Dos,
}

impl Charset {
    fn from_label(label: &str) -> Option<Self> {
        match label.trim().to_ascii_lowercase().replace('_', "-").as_str() {
            "ibm850" | "cp850" => Some(Self::Dos),
            "mac-roman" | "macroman" => Some(Self::Web(MACINTOSH)),
            "latin-1" => Some(Self::Web(WINDOWS_1252)),
            // UTF-32 is recognised by its byte order mark before a label is used.
            "utf-8-sig" | "utf-32" => Some(Self::Web(UTF_8)),
            _ => Encoding::for_label_no_replacement(label.as_bytes()).map(Self::Web),
        }
    }

    fn name(self) -> String {
        match self {
            Self::Web(encoding) => encoding.name().to_ascii_lowercase(),
            Self::Dos => "ibm850".to_owned(),
        }
    }

    fn decode(self, bytes: &[u8]) -> Cow<'_, str> {
        match self {
            Self::Web(encoding) if encoding == UTF_8 || bytes.len() <= PIECE_BYTES => {
                encoding.decode_without_bom_handling(bytes).0
            }
            Self::Web(encoding) if encoding.is_ascii_compatible() && bytes.is_ascii() => {
                encoding.decode_without_bom_handling(bytes).0
            }
            Self::Web(encoding) if encoding.is_single_byte() => {
                let all: Vec<u8> = (0..=u8::MAX).collect();
                Cow::Owned(long::by_table(
                    encoding.decode_without_bom_handling(&all).0.chars(),
                    bytes,
                ))
            }
            Self::Web(encoding) => Cow::Owned(long::in_pieces(encoding, bytes)),
            Self::Dos if bytes.len() <= PIECE_BYTES => bytes.iter().copied().map(dos).collect(),
            Self::Dos => Cow::Owned(long::by_table((0..=u8::MAX).map(dos), bytes)),
        }
    }

    fn read(self, bytes: &[u8]) -> Text<'_> {
        let mut text = Text::new(self.decode(bytes), &self.name());
        let legacy = match self {
            Self::Dos => "DOS (850)",
            Self::Web(encoding) if encoding == MACINTOSH => "Mac OS Roman",
            Self::Web(_) => return text,
        };
        text.remark = Some(sentence!(
            "Filen lästes med den äldre teckenkodningen {legacy}.",
            "The file was read in the legacy character encoding {legacy}."
        ));
        text
    }
}

/// The text of a file, with its encoding and any doubts about it.
#[derive(Debug, PartialEq)]
#[expect(clippy::struct_field_names, reason = "the other fields only describe the text")]
pub(crate) struct Text<'a> {
    pub(crate) text: Cow<'a, str>,
    encoding: String,
    /// Whether a schema named the encoding, so that detection might give another text.
    is_stated: bool,
    remark: Option<Sentence>,
    warnings: Vec<Warning>,
}

impl<'a> Text<'a> {
    fn new(text: Cow<'a, str>, encoding: &str) -> Self {
        Self {
            text,
            encoding: encoding.to_owned(),
            is_stated: false,
            remark: None,
            warnings: Vec::new(),
        }
    }

    /// Drops the text, and returns the encoding if there is no doubt about it.
    pub(super) fn into_certain(self) -> Option<Text<'static>> {
        let Self { encoding, is_stated, remark, warnings, .. } = self;
        let text = Cow::Borrowed("");
        warnings.is_empty().then_some(Text { text, encoding, is_stated, remark, warnings })
    }

    /// Records the encoding, and any doubt about it, in a table that was read from this text.
    pub(crate) fn record_in(&self, table: &mut Table) {
        table.dialect.encoding = Some(self.encoding.clone());
        if self.is_stated {
            table.leftovers.give_up();
        }
        if let Some(remark) = &self.remark {
            table.note(remark.clone());
        }
        for warning in &self.warnings {
            table.warn(warning.clone());
        }
    }
}

/// Returns whether a label names an encoding that can be read.
pub(crate) fn is_encoding(label: &str) -> bool {
    Charset::from_label(label).is_some()
}

/// Detects the encoding of a file and decodes it. Returns `None` if it is not text.
pub(crate) fn decode(bytes: &[u8]) -> Option<Text<'_>> {
    decode_as(bytes, None)
}

/// Decodes a file in the encoding that a schema names, unless the file clearly has another.
pub(crate) fn decode_as<'a>(bytes: &'a [u8], label: Option<&str>) -> Option<Text<'a>> {
    let stated = label.and_then(Charset::from_label);
    let (mut text, fits_stated) = match decode_unicode(bytes, stated) {
        Some(text) => (text, true),
        None => decode_eight_bit(bytes.strip_prefix(b"\xef\xbb\xbf").unwrap_or(bytes), stated)?,
    };
    // UTF-8 is recognised whatever a schema says.
    text.is_stated = stated.is_some() && text.encoding != "utf-8";

    if let Some(label) = label
        && (stated.is_none() || !fits_stated)
    {
        let label = excerpt(label);
        let used = &text.encoding;
        let message = sentence!(
            "Filen kan inte läsas med teckenkodningen ”{label}”. Den lästes som {used}.",
            "The file cannot be read in the encoding “{label}”. It was read as {used}."
        );
        text.warnings.push(Warning::from_code(WarningCode::SchemaMisfit, message));
    }
    Some(text)
}

/// Decodes UTF-16, UTF-32, and UTF-8 that has a byte order mark.
fn decode_unicode(bytes: &[u8], stated: Option<Charset>) -> Option<Text<'_>> {
    if let Some(text) = decode_utf32(bytes) {
        return Some(text);
    }
    let (bom_encoding, bom_length) = Encoding::for_bom(bytes).unzip();
    let bytes = bytes.get(bom_length.unwrap_or(0)..)?;
    let is_credible = |mark: &&Encoding| *mark != UTF_8 || is_utf8_text(bytes);
    let stated_utf16 = [UTF_16LE, UTF_16BE].into_iter().find(|wide| {
        stated == Some(Charset::Web(wide)) && bytes.len().is_multiple_of(2) && bytes.contains(&0)
    });
    let encoding =
        bom_encoding.filter(is_credible).or_else(|| detect_utf16(bytes)).or(stated_utf16)?;
    Some(Charset::Web(encoding).read(bytes))
}

fn is_utf8_text(bytes: &[u8]) -> bool {
    detect_utf16(bytes).is_none() && !is_binary(bytes) && from_utf8(bytes).is_ok()
}

/// Some old systems pad cells with NUL, so a file is binary only if it has other control bytes too.
fn is_binary(bytes: &[u8]) -> bool {
    memchr(0, bytes).is_some() && bytes.iter().any(|byte| matches!(byte, 1..=8 | 14..=25 | 27..=31))
}

/// Decodes UTF-32 by its byte order mark, which begins like that of UTF-16.
fn decode_utf32(bytes: &[u8]) -> Option<Text<'static>> {
    let (from_bytes, rest): (fn([u8; 4]) -> u32, _) = match bytes.split_first_chunk()? {
        (b"\xff\xfe\0\0", rest) => (u32::from_le_bytes, rest),
        (b"\0\0\xfe\xff", rest) => (u32::from_be_bytes, rest),
        _ => return None,
    };
    let code_points = rest.as_chunks::<4>().0.iter().copied().map(from_bytes);
    let text =
        code_points.map(|code_point| char::from_u32(code_point).unwrap_or('\u{fffd}')).collect();
    Some(Text::new(Cow::Owned(text), "utf-32"))
}

/// Recognises UTF-16 without a byte order mark: every other byte of Latin letters is zero.
fn detect_utf16(bytes: &[u8]) -> Option<&'static Encoding> {
    let sample = bytes.get(..bytes.len().min(4_096)).unwrap_or_default();
    let count_zeros_from =
        |from: usize| sample.iter().skip(from).step_by(2).filter(|byte| **byte == 0).count();
    let even_zeros = count_zeros_from(0);
    let odd_zeros = count_zeros_from(1);
    let pairs = sample.len() / 2;
    // In UTF-16, the high byte of a Latin letter is zero, and the low byte seldom is.
    let are_most = |zeros: usize| zeros * 10 > pairs * 7;
    let are_few = |zeros: usize| zeros * 20 < pairs;
    if pairs < 2 {
        None
    } else if are_most(odd_zeros) && are_few(even_zeros) {
        Some(UTF_16LE)
    } else if are_most(even_zeros) && are_few(odd_zeros) {
        Some(UTF_16BE)
    } else {
        None
    }
}

/// Decodes text in which ASCII has one byte a character. Also returns whether the stated encoding
/// could apply.
fn decode_eight_bit(bytes: &[u8], stated: Option<Charset>) -> Option<(Text<'_>, bool)> {
    if is_binary(bytes) {
        return None;
    }

    let is_unicode =
        |charset: &Charset| [UTF_8, UTF_16LE, UTF_16BE].map(Charset::Web).contains(charset);
    let stated_legacy = stated.filter(|charset| !is_unicode(charset));
    if let Ok(text) = from_utf8(bytes) {
        let text = match stated_legacy {
            Some(charset) if text.is_ascii() => charset.read(bytes),
            _ => Text::new(Cow::Borrowed(text), "utf-8"),
        };
        return Some((text, true));
    }

    if stated_legacy.is_none_or(|charset| charset == Charset::Web(WINDOWS_1252)) && is_mixed(bytes)
    {
        return Some((decode_mixed(bytes), true));
    }
    let decoded = stated_legacy.map(|charset| charset.read(bytes));
    if let Some(text) = decoded.filter(|decoded| !decoded.text.contains('\u{fffd}')) {
        return Some((text, true));
    }
    if let Some(encoding) = declared_encoding(bytes) {
        return Some((Charset::Web(encoding).read(bytes), false));
    }

    let (charset, warning) = guess::guess(bytes);
    let mut text = charset.read(bytes);
    text.warnings.extend(warning);
    // Spreadsheets save the same table as Unicode one month and in a legacy encoding the next.
    Some((text, stated_legacy.is_none()))
}

/// Returns whether a file that is not valid UTF-8 has a word with a letter such as å in UTF-8. In
/// Windows-1252 that is Ã before a symbol, which hardly ever occurs.
fn is_mixed(bytes: &[u8]) -> bool {
    let is_letter = |at: usize| bytes.get(at).is_some_and(u8::is_ascii_alphabetic);
    memchr_iter(0xc3, bytes).any(|at| {
        matches!(bytes.get(at + 1), Some(0x80..=0xbf))
            && (is_letter(at.wrapping_sub(1)) || is_letter(at + 2))
    })
}

/// Decodes concatenated files, of which some are UTF-8 and some Windows-1252.
fn decode_mixed(bytes: &[u8]) -> Text<'_> {
    let mut text = String::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        text.push_str(chunk.valid());
        text.push_str(&WINDOWS_1252.decode_without_bom_handling(chunk.invalid()).0);
    }
    let message = say(
        "Filen blandar teckenkodningar: det som inte är UTF-8 lästes som Windows-1252.",
        "The file mixes character encodings: the parts that are not UTF-8 were read as \
         Windows-1252.",
    );
    let warnings = vec![Warning::from_code(WarningCode::EncodingMixed, message)];
    Text { warnings, ..Text::new(Cow::Owned(text), "utf-8") }
}

/// Returns the encoding that an HTML, XML or PC-Axis file declares. Windows-1252 is ignored, because
/// many programs declare it for all their files.
fn declared_encoding(bytes: &[u8]) -> Option<&'static Encoding> {
    const BEGINNING: usize = 2_000;
    let file_start = bytes.get(..bytes.len().min(BEGINNING)).unwrap_or_default();
    let file_start = String::from_utf8_lossy(file_start).to_ascii_lowercase();
    let named = ["charset=", "encoding=", "codepage="].into_iter().find_map(|keyword| {
        let (_, label) = file_start.split_once(keyword)?;
        let label = label.trim_start_matches(['"', '\'']);
        let is_label_character =
            |mark: char| mark.is_ascii_alphanumeric() || ['-', '_'].contains(&mark);
        let label = label.split(|mark| !is_label_character(mark)).next()?;
        Encoding::for_label(label.as_bytes())
    });
    named.filter(|encoding| encoding.is_single_byte() && *encoding != WINDOWS_1252)
}

/// Returns a character of code page 850.
pub(crate) fn dos(byte: u8) -> char {
    const SIGNS: &str = "ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜø£Ø×ƒáíóúñÑªº¿®¬½¼¡«»░▒▓│┤ÁÂÀ©╣║╗╝¢¥┐\
        └┴┬├─┼ãÃ╚╔╩╦╠═╬¤ðÐÊËÈıÍÎÏ┘┌█▄¦Ì▀ÓßÔÒõÕµþÞÚÛÙýÝ¯´\u{ad}±‗¾¶§÷¸°¨·¹³²■\u{a0}";
    let sign = byte.checked_sub(0x80).and_then(|sign| SIGNS.chars().nth(usize::from(sign)));
    sign.unwrap_or(char::from(byte))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn decoded(bytes: &[u8]) -> String {
        decode(bytes).unwrap().text.into_owned()
    }

    const WORDS: &str = "Räksmörgås på ön";

    #[test]
    fn utf_8_is_decoded_with_or_without_its_mark() {
        assert_eq!(decoded(WORDS.as_bytes()), WORDS);
        assert_eq!(decoded(&[b"\xef\xbb\xbf", WORDS.as_bytes()].concat()), WORDS);
    }

    #[test]
    fn utf_16_is_decoded_in_either_byte_order() {
        let little_endian: Vec<u8> = WORDS.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let big_endian: Vec<u8> = WORDS.encode_utf16().flat_map(u16::to_be_bytes).collect();

        assert_eq!(decoded(&little_endian), WORDS);
        assert_eq!(decoded(&big_endian), WORDS);
        assert_eq!(decoded(&[&b"\xff\xfe"[..], &little_endian].concat()), WORDS);
    }

    #[test]
    fn utf_32_is_decoded_by_its_mark() {
        let bytes: Vec<u8> =
            WORDS.chars().flat_map(|letter| u32::from(letter).to_le_bytes()).collect();

        assert_eq!(decoded(&[&b"\xff\xfe\0\0"[..], &bytes].concat()), WORDS);
    }

    #[test]
    fn windows_mac_and_dos_code_pages_are_told_apart() {
        let windows = b"R\xe4ksm\xf6rg\xe5s p\xe5 \xf6n \x96 5 \x80";
        let mac = b"R\x8aksm\x9arg\x8cs p\x8c \x9an";
        let dos = b"R\x84ksm\x94rg\x86s p\x86 \x94n";
        let dos_symbols = b"p\x86 20 \xf8C, \xff 5 \xab";

        assert_eq!(decoded(windows), "Räksmörgås på ön – 5 €");
        assert_eq!(decoded(mac), "Räksmörgås på ön");
        assert_eq!(decoded(dos), "Räksmörgås på ön");
        assert_eq!(decoded(dos_symbols), "på 20 °C, \u{a0} 5 ½");
    }

    #[test]
    fn a_pc_axis_file_is_decoded_by_its_stated_code_page() {
        let file = b"CHARSET=\"ANSI\";CODEPAGE=\"windows-1257\";T=\"\xd0iauliai\"";

        assert_eq!(decoded(file), "CHARSET=\"ANSI\";CODEPAGE=\"windows-1257\";T=\"Šiauliai\"");
    }

    #[test]
    fn decoding_in_pieces_gives_the_same_text_as_decoding_at_once() {
        let mut random = oorandom::Rand32::new(34);
        let random_byte = |_| random.rand_u32().to_le_bytes()[0];
        let bytes: Vec<u8> = (0..=3 * PIECE_BYTES).map(random_byte).collect();

        for encoding in
            [WINDOWS_1252, encoding_rs::WINDOWS_1257, UTF_16LE, UTF_16BE, encoding_rs::SHIFT_JIS]
        {
            let whole = encoding.decode_without_bom_handling(&bytes).0;
            assert!(Charset::Web(encoding).decode(&bytes) == whole, "{}", encoding.name());
        }

        let byte_by_byte = bytes.iter().copied().map(dos);
        assert!(Charset::Dos.decode(&bytes).chars().eq(byte_by_byte));
    }

    #[test]
    fn one_foreign_row_does_not_spoil_the_others() {
        for (ours, theirs) in [(3, 1), (1, 3)] {
            let file = ["Växjö\n".repeat(ours).into_bytes(), b"G\xe4vle\n".repeat(theirs)].concat();
            let read = decode(&file).unwrap();
            assert_eq!(read.text, "Växjö\n".repeat(ours) + &"Gävle\n".repeat(theirs));
            assert_eq!(read.warnings.len(), 1);
        }
    }

    #[test]
    fn programs_and_pictures_are_no_text() {
        assert!(decode(b"\x7fELF\x02\x01\0\0\0\0\0\x01\0\0\0abc\0\0").is_none());
    }
}
