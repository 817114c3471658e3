//! Decodes a file or a response to text.
//!
//! The first of these decides the encoding: a byte order mark, the zero bytes of UTF-16, valid
//! UTF-8, the response's charset, and the XML declaration. Valid UTF-8 comes before the labels
//! because editors and servers often leave a false one, while text in another encoding is almost
//! never valid UTF-8. Other text is read as Windows-1252 with a warning, if it looks like it.
//!
//! Invariants: the text has the lines of the file, no byte is dropped or replaced, and decoding
//! the result again does not change it.

use core::ops::Range;
use std::borrow::Cow;

use encoding_rs::{Encoding, UTF_8, WINDOWS_1252};

use super::guard::line_at;
use super::{DOCUMENT_BYTES_MAX, Notice, NoticeKind, ParseError};
use crate::cause::phrase::MORE_THAN_LIMIT;
use crate::language::words;

const GUESSED: NoticeKind = NoticeKind {
    rule: "encoding-guessed",
    message: words(
        "texten är inte UTF-8 och anger ingen annan teckenkodning, så den lästes som Windows-1252",
        "the text is not UTF-8 and declares no other encoding, so it was read as Windows-1252",
    ),
    why: words(
        "Om teckenkodningen är en annan blir bokstäver som å, ä och ö fel.",
        "If the encoding is another one, letters such as å, ä and ö are wrong.",
    ),
    remedy: words(
        "Kontrollera det citerade ordet. Spara filen som UTF-8, eller låt servern ange charset.",
        "Check the quoted word. Save the file as UTF-8, or have the server send its charset.",
    ),
};

const HINT_UTF_8: &str = "save the file as UTF-8; for a URL, ask the server's operator to send \
                          UTF-8 or the right charset in Content-Type";
const HINT_UNPACK: &str = "unpack it first, or use the URL of the unpacked file";

/// Binary formats, by their first bytes.
const NOT_TEXT: [(&[u8], &str, &str); 4] = [
    (b"\x1F\x8B", "gzip", HINT_UNPACK),
    (b"PK\x03\x04", "zip", HINT_UNPACK),
    (b"7z\xBC\xAF", "7z", HINT_UNPACK),
    (b"%PDF", "PDF", "use the catalogue file instead"),
];

/// How far to search for the end of an XML declaration. The longest has about 70 bytes.
const DECLARATION_BYTES_MAX: usize = 256;

/// A decoded document.
#[derive(Debug)]
pub(crate) struct Decoded<'a> {
    /// The text, without a byte order mark. Its XML declaration may name another encoding.
    pub(crate) text: Cow<'a, str>,
    /// The warning that the encoding was guessed.
    pub(crate) notice: Option<Notice>,
}

/// Decodes a document. `media_type` is the response's `Content-Type`, with its parameters.
pub(crate) fn text<'a>(
    bytes: &'a [u8],
    media_type: Option<&str>,
) -> Result<Cow<'a, str>, ParseError> {
    Ok(decode(bytes, media_type)?.text)
}

/// Does the same as [`text`], and also returns the warning about a guessed encoding.
pub(crate) fn decode<'a>(
    bytes: &'a [u8],
    media_type: Option<&str>,
) -> Result<Decoded<'a>, ParseError> {
    if bytes.len() > DOCUMENT_BYTES_MAX {
        return Err(ParseError::new(
            None,
            format!(
                "the file has {} bytes, {MORE_THAN_LIMIT} of {DOCUMENT_BYTES_MAX}",
                bytes.len()
            ),
            "split the catalogue into several files, or remove content that is not needed",
        ));
    }
    if let Some((_, kind, hint)) = NOT_TEXT.iter().find(|(magic, ..)| bytes.starts_with(magic)) {
        let message = format!("the file is {kind}, but text is expected");
        return Err(ParseError::new(None, message, *hint));
    }

    let without_notice = |text| Decoded { text, notice: None };
    if let Some(text) = decode_utf_16_or_32(bytes) {
        return Ok(without_notice(Cow::Owned(text?)));
    }

    let mut bytes = bytes;
    // The UTF-8 byte order mark is removed, also if it is repeated.
    while let Some(rest) = bytes.strip_prefix(b"\xEF\xBB\xBF") {
        bytes = rest;
    }
    let error = match core::str::from_utf8(bytes) {
        Ok(text) => return Ok(without_notice(Cow::Borrowed(text))),
        Err(error) => error,
    };
    let line = line_at(bytes, error.valid_up_to());

    if bytes.contains(&0) {
        let hint = "use a catalogue file, such as RDF/XML, Turtle or data.json";
        return Err(ParseError::new(None, "the file is binary data, but text is expected", hint));
    }
    if let Some(encoding) = labelled_legacy_encoding(bytes, media_type, line)? {
        let text = encoding.decode_without_bom_handling_and_without_replacement(bytes);
        return text.map(without_notice).ok_or_else(|| {
            let message = format!("the text is not valid {}, which it declares", encoding.name());
            ParseError::new(None, message, HINT_UTF_8)
        });
    }
    // An error without a length means that the file ends in the middle of a character.
    if error.error_len().is_none() {
        return Err(truncation_error(line));
    }
    guess_windows_1252(bytes, error.valid_up_to(), line)
}

/// Converts the body of a response to UTF-8, and returns the warning about a guessed encoding. A
/// body that is not text is left for its reader to accept or refuse.
pub(crate) fn to_utf_8(body: &mut Vec<u8>, media_type: Option<&str>) -> Option<Notice> {
    let Ok(Decoded { text: Cow::Owned(text), notice }) = decode(body, media_type) else {
        return None;
    };
    *body = text.into_bytes();
    notice
}

fn truncation_error(line: u64) -> ParseError {
    let hint = "the file is truncated: fetch it again";
    ParseError::new(Some(line), "the file ends in the middle of a character", hint)
}

/// Decodes UTF-16 and UTF-32. Every catalogue format begins with an ASCII character, so its zero
/// bytes show the encoding if there is no byte order mark.
fn decode_utf_16_or_32(bytes: &[u8]) -> Option<Result<String, ParseError>> {
    // A file begins with a byte order mark, or with an ASCII character padded with zero bytes.
    let (width, is_little_endian) = match bytes {
        [0xFF, 0xFE, 0, 0, ..] | [1..=0x7F, 0, 0, 0, ..] => (4, true),
        [0, 0, 0xFE, 0xFF, ..] | [0, 0, 0, 1..=0x7F, ..] => (4, false),
        [0xFF, 0xFE, ..] | [1..=0x7F, 0, ..] => (2, true),
        [0xFE, 0xFF, ..] | [0, 1..=0x7F, ..] => (2, false),
        _ => return None,
    };

    let add_byte = |unit: u32, byte: &u8| (unit << 8) | u32::from(*byte);
    let units = bytes.chunks_exact(width).map(|unit| {
        if is_little_endian {
            unit.iter().rfold(0, add_byte)
        } else {
            unit.iter().fold(0, add_byte)
        }
    });

    let mut text = String::with_capacity(bytes.len() / width);
    let is_valid = if width == 2 {
        let units = units.filter_map(|unit| u16::try_from(unit).ok());
        char::decode_utf16(units).all(|character| push_if_valid(&mut text, character.ok()))
    } else {
        units.map(char::from_u32).all(|character| push_if_valid(&mut text, character))
    };

    let line = line_at(text.as_bytes(), text.len());
    Some(if !is_valid {
        let message = format!("the file begins as UTF-{}, but this line is not", width * 8);
        Err(ParseError::new(Some(line), message, "export the file again, as UTF-8"))
    } else if bytes.len().is_multiple_of(width) {
        Ok(text)
    } else {
        Err(truncation_error(line))
    })
}

/// Appends a decoded character, except a byte order mark. Returns whether it is valid in a text.
fn push_if_valid(text: &mut String, character: Option<char>) -> bool {
    match character {
        None | Some('\0') => return false,
        Some('\u{FEFF}') if text.is_empty() => {}
        Some(character) => text.push(character),
    }
    true
}

/// Returns the encoding that the response or the XML declaration names, for bytes that are not
/// Unicode. A label that names Unicode is false, and counts as none.
fn labelled_legacy_encoding(
    bytes: &[u8],
    media_type: Option<&str>,
    line: u64,
) -> Result<Option<&'static Encoding>, ParseError> {
    let declared = declared_encoding(bytes).and_then(|place| bytes.get(place));
    let sent = media_type.and_then(charset).map(str::as_bytes);
    // Servers add ISO-8859-1 by default, so a declaration in the file is more reliable.
    let is_server_default = sent.and_then(Encoding::for_label) == Some(WINDOWS_1252);
    let labels = if is_server_default { [declared, sent] } else { [sent, declared] };

    let mut known = labels.iter().flatten().filter_map(|label| Encoding::for_label(label));
    let legacy = known.find(|encoding| encoding.output_encoding() != UTF_8);
    match declared {
        Some(label) if legacy.is_none() && Encoding::for_label(label).is_none() => {
            let label = String::from_utf8_lossy(label);
            let message = format!("the file declares the encoding {label}, which is not supported");
            Err(ParseError::new(Some(line), message, HINT_UTF_8))
        }
        _ => Ok(legacy),
    }
}

/// Returns the `charset` parameter of a media type.
fn charset(media_type: &str) -> Option<&str> {
    let mut parameters = media_type.split(';').filter_map(|part| part.split_once('='));
    let (_, value) = parameters.find(|(name, _)| name.trim().eq_ignore_ascii_case("charset"))?;
    Some(value.trim().trim_matches(['"', '\'']))
}

/// Finds the name of the encoding in an XML declaration.
pub(super) fn declared_encoding(bytes: &[u8]) -> Option<Range<usize>> {
    let declaration = bytes.trim_ascii_start();
    let offset = bytes.len() - declaration.len();
    if !declaration.starts_with(b"<?xml") {
        return None;
    }

    let end = declaration.iter().take(DECLARATION_BYTES_MAX).position(|byte| *byte == b'>')?;
    let declaration = declaration.get(..end)?;
    let quote_after = |from: usize| {
        Some(from + declaration.get(from..)?.iter().position(|byte| matches!(byte, b'"' | b'\''))?)
    };
    let attribute =
        declaration.windows("encoding".len()).position(|window| window == b"encoding")?;
    let name_start = quote_after(attribute)? + 1;
    let name_end = quote_after(name_start)?;
    Some(offset + name_start..offset + name_end)
}

/// Reads text without a true label as Windows-1252, the default of Windows in western Europe.
/// `first_invalid` is the offset of the first byte that is not UTF-8.
fn guess_windows_1252(
    bytes: &[u8],
    first_invalid: usize,
    line: u64,
) -> Result<Decoded<'_>, ParseError> {
    let word = word_around(bytes, first_invalid);
    let refuse = |problem: &str, hint: &str| {
        let message = format!("{problem}: {}", String::from_utf8_lossy(word));
        Err(ParseError::new(Some(line), message, hint))
    };
    if is_partly_utf_8(bytes) {
        let hint = "retype the characters on this line, and save the file as UTF-8";
        return refuse("the file mixes UTF-8 with another encoding", hint);
    }
    if looks_like_dos_or_mac(bytes) {
        return refuse("the file is neither UTF-8 nor Windows-1252", HINT_UTF_8);
    }

    let word = WINDOWS_1252.decode_without_bom_handling(word).0;
    Ok(Decoded {
        text: WINDOWS_1252.decode_without_bom_handling(bytes).0,
        notice: Some(Notice::new(&GUESSED, "").with(word).at_line(line)),
    })
}

fn word_around(bytes: &[u8], offset: usize) -> &[u8] {
    /// Enough of a word to recognise it.
    const AROUND_BYTES_MAX: usize = 24;

    let is_letter = |byte: &&u8| byte.is_ascii_alphabetic() || !byte.is_ascii();
    let (before, after) = bytes.split_at_checked(offset).unwrap_or_default();
    let start = offset - before.iter().rev().take(AROUND_BYTES_MAX).take_while(is_letter).count();
    let end = offset + after.iter().take(AROUND_BYTES_MAX).take_while(is_letter).count();
    bytes.get(start..end).unwrap_or_default()
}

fn is_partly_utf_8(bytes: &[u8]) -> bool {
    let mut multibyte_characters = 0;
    let mut invalid_bytes = 0;
    for chunk in bytes.utf8_chunks() {
        multibyte_characters +=
            chunk.valid().chars().filter(|character| !character.is_ascii()).count();
        invalid_bytes += chunk.invalid().len();
    }
    // A few pairs in Windows-1252, such as `Å”`, are valid UTF-8 by accident.
    multibyte_characters > invalid_bytes / 20
}

fn looks_like_dos_or_mac(bytes: &[u8]) -> bool {
    // DOS and old Mac encodings have their letters where Windows-1252 has symbols. Its
    // apostrophe, ellipsis and dashes do occur between letters.
    let is_symbol_inside_word = |window: &&[u8]| {
        matches!(window, [left, 0x80..=0x84 | 0x86..=0x91 | 0x93..=0x95 | 0x98..=0x9F, right]
            if left.is_ascii_alphabetic() && right.is_ascii_alphabetic())
    };
    let accented_letters = bytes.iter().filter(|byte| **byte >= 0xC0).count();
    bytes.windows(3).filter(is_symbol_inside_word).count() > accented_letters
}

#[cfg(test)]
mod tests {
    use super::*;

    const SWEDISH_XML: &str = "<a>\nSjöar i Åby – på is</a>";

    fn windows_1252(text: &str) -> Vec<u8> {
        WINDOWS_1252.encode(text).0.into_owned()
    }

    fn xml_declaring(label: &str) -> String {
        format!("<?xml version='1.0' encoding='{label}'?>{SWEDISH_XML}")
    }

    fn in_every_unicode_encoding(text: &str) -> [Vec<u8>; 5] {
        [
            text.as_bytes().to_vec(),
            text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
            text.chars().map(u32::from).flat_map(u32::to_le_bytes).collect(),
            text.chars().map(u32::from).flat_map(u32::to_be_bytes).collect(),
        ]
    }

    #[test]
    fn unicode_is_recognised_despite_false_labels() {
        let without_mark = format!("{}😀", xml_declaring("ISO-8859-1"));
        let with_byte_order_mark = format!("\u{FEFF}{without_mark}");

        for text in [&without_mark, &with_byte_order_mark] {
            for bytes in in_every_unicode_encoding(text) {
                let decoded = decode(&bytes, Some("text/xml; charset=iso-8859-1")).unwrap();

                assert_eq!(decoded.text, without_mark);
                assert_eq!(decoded.notice, None);
            }
        }
    }

    #[test]
    fn a_true_label_in_the_file_or_the_media_type_is_followed_without_a_warning() {
        for (text, media_type) in [
            (xml_declaring("ISO-8859-1"), None),
            (xml_declaring("windows-1252"), Some("text/xml; charset=utf-8")),
            (xml_declaring("UTF-8"), Some("text/xml;CHARSET=\"Latin1\"")),
            (SWEDISH_XML.to_owned(), Some("application/json; v=1; charset=ISO-8859-1")),
        ] {
            let bytes = windows_1252(&text);

            let decoded = decode(&bytes, media_type).unwrap();

            assert_eq!(decoded.text, text);
            assert_eq!(decoded.notice, None);
        }
    }

    #[test]
    fn the_declaration_in_the_file_overrules_the_media_type() {
        let euro = b"<?xml version=\"1.0\" encoding=\"ISO-8859-15\"?><a>5 \xA4</a>";

        assert!(text(euro, Some("text/xml; charset=ISO-8859-1")).unwrap().contains("5 €"));
    }

    #[test]
    fn windows_text_without_a_true_label_is_read_with_a_warning() {
        for text in [SWEDISH_XML.to_owned(), xml_declaring("UTF-8"), xml_declaring("utf-16")] {
            let bytes = windows_1252(&text);

            let decoded = decode(&bytes, None).unwrap();

            assert_eq!(decoded.text, text);
            let notice = decoded.notice.unwrap();
            assert_eq!(notice.detail, "Sjöar", "the first word that is not ASCII");
            assert_eq!(notice.line, Some(2));
        }
    }

    #[test]
    fn other_bytes_are_refused_with_the_cause() {
        let cases: [(&[u8], &str); 8] = [
            (b"<a>\nSj\x94ar p\x86 is</a>", "line 2: the file is neither UTF-8 nor Windows-1252"),
            (b"<a>\xC3\xA5\n\xE5r</a>", "line 2: the file mixes UTF-8 with another encoding"),
            (b"<a>\n\xC3", "line 2: the file ends in the middle of a character"),
            (b"\xFF\xFE<\0a", "line 1: the file ends in the middle of a character"),
            (b"\xFF\xFE<\0\n\0\0\xD8a\0", "line 2: the file begins as UTF-16"),
            (b"<?xml encoding='cp850'?>\x86", "line 1: the file declares the encoding cp850"),
            (b"\x89PNG\r\n\x1A\n\0\0", "the file is binary data"),
            (b"\x1F\x8B\x08", "the file is gzip"),
        ];
        for (bytes, expected) in cases {
            let error = text(bytes, None).unwrap_err().to_string();
            assert!(error.starts_with(expected), "{error}");
        }
    }
}
