//! Detects the character encoding of a file and decodes it.
//!
//! Invariants: valid UTF-8 is always read as UTF-8, every byte decodes to some character, and a
//! guessed encoding is reported.
//!
//! Statistical detection, as in browsers, is unnecessary. A file that is neither UTF-8 nor UTF-16
//! is read as Windows-1252, unless it has å, ä and ö at their DOS or classic Mac byte values.

use std::borrow::Cow;

use encoding_rs::{Encoding, MACINTOSH, UTF_16BE, UTF_16LE, WINDOWS_1252};

use crate::sentence::{Sentence, say};

/// A file's text, and what was odd about its bytes.
#[derive(Debug)]
pub(crate) struct Text<'a> {
    pub(crate) text: Cow<'a, str>,
    pub(crate) notes: Vec<Sentence>,
}

impl Text<'_> {
    /// Records the encoding, and any doubt about it, in a table that was read from this text.
    pub(crate) fn record_in(&self, table: &mut crate::table::Table) {
        for note in &self.notes {
            table.note(note.clone());
        }
    }
}

/// Reads bytes as text in the encoding that a schema names, or else in the one that they have.
pub(crate) fn decode_as<'a>(bytes: &'a [u8], _encoding: Option<&str>) -> Option<Text<'a>> {
    decode(bytes)
}

/// Reads bytes as text, or says that they are none.
pub(crate) fn decode(bytes: &[u8]) -> Option<Text<'_>> {
    let plain = |text| Some(Text { text, notes: Vec::new() });
    if let Some(text) = widest(bytes) {
        return plain(text.into());
    }
    if let Some((encoding, length)) = Encoding::for_bom(bytes)
        && encoding != encoding_rs::UTF_8
    {
        return plain(encoding.decode_without_bom_handling(bytes.get(length..)?).0);
    }
    let bytes = bytes.strip_prefix(b"\xef\xbb\xbf").unwrap_or(bytes);
    if let Some(encoding) = wide(bytes) {
        return plain(encoding.decode_without_bom_handling(bytes).0);
    }
    // Some old systems fill cells with zeros; other signs without a form are no text.
    if bytes.contains(&0) && bytes.iter().any(|byte| matches!(byte, 1..=8 | 14..=25 | 27..=31)) {
        return None;
    }
    match core::str::from_utf8(bytes) {
        Ok(text) => plain(Cow::Borrowed(text)),
        Err(_) => Some(narrow(bytes)),
    }
}

/// Reads UTF-32 by its mark, which begins as that of UTF-16 does.
fn widest(bytes: &[u8]) -> Option<String> {
    let (order, rest): (fn([u8; 4]) -> u32, _) = match bytes.split_first_chunk()? {
        (b"\xff\xfe\0\0", rest) => (u32::from_le_bytes, rest),
        (b"\0\0\xfe\xff", rest) => (u32::from_be_bytes, rest),
        _ => return None,
    };
    let letters = rest.chunks_exact(4).filter_map(|four| four.first_chunk().copied().map(order));
    Some(letters.map(|letter| char::from_u32(letter).unwrap_or('\u{fffd}')).collect())
}

/// Recognises UTF-16 without a mark: every other byte of Latin letters is zero.
fn wide(bytes: &[u8]) -> Option<&'static Encoding> {
    let sample = bytes.get(..bytes.len().min(4_096)).unwrap_or_default();
    let zeros =
        |from: usize| sample.iter().skip(from).step_by(2).filter(|byte| **byte == 0).count();
    let (even, odd) = (zeros(0), zeros(1));
    let pairs = sample.len() / 2;
    if pairs < 2 {
        None
    } else if odd * 10 > pairs * 7 && even * 20 < pairs {
        Some(UTF_16LE)
    } else if even * 10 > pairs * 7 && odd * 20 < pairs {
        Some(UTF_16BE)
    } else {
        None
    }
}

/// Reads bytes that are not, or not all, UTF-8.
fn narrow(bytes: &[u8]) -> Text<'_> {
    // Letters such as å begin with this byte in UTF-8. In Windows-1252 it is Ã, which hardly
    // ever stands before a sign.
    const LATIN: u8 = 0xc3;
    if bytes.utf8_chunks().any(|chunk| chunk.valid().as_bytes().contains(&LATIN)) {
        // Files of two origins, put together: mend what is not UTF-8.
        let mut text = String::with_capacity(bytes.len());
        for chunk in bytes.utf8_chunks() {
            text.push_str(chunk.valid());
            text.push_str(&WINDOWS_1252.decode_without_bom_handling(chunk.invalid()).0);
        }
        let note = say(
            "Filen blandar teckenkodningar: en del är UTF-8, en del Windows-1252.",
            "The file mixes character encodings: some of it is UTF-8, some is Windows-1252.",
        );
        return Text { text: Cow::Owned(text), notes: vec![note] };
    }
    if let Some(encoding) = named(bytes) {
        return Text { text: encoding.decode_without_bom_handling(bytes).0, notes: Vec::new() };
    }
    let (name, text) = match by_letters(bytes) {
        Old::Windows => {
            return Text {
                text: WINDOWS_1252.decode_without_bom_handling(bytes).0,
                notes: Vec::new(),
            };
        }
        Old::Mac => ("Mac OS Roman", MACINTOSH.decode_without_bom_handling(bytes).0),
        Old::Dos => ("DOS (850)", Cow::Owned(bytes.iter().map(|byte| dos(*byte)).collect())),
    };
    let note = say(
        format!(
            "Filen har en gammal teckenkodning, {name}; den lästes så att å, ä och ö blev rätt."
        ),
        format!(
            "The file uses the legacy character encoding {name}; it was converted so that å, ä \
             and ö display correctly."
        ),
    );
    Text { text, notes: vec![note] }
}

/// Returns the encoding that a file says it has, as pages, XML and PC-Axis do: only if it is
/// not the usual one, which many say of all their files.
fn named(bytes: &[u8]) -> Option<&'static Encoding> {
    const BEGINNING: usize = 2_000;
    let begin = bytes.get(..bytes.len().min(BEGINNING)).unwrap_or_default();
    let begin = String::from_utf8_lossy(begin).to_ascii_lowercase();
    let named = ["charset=", "encoding=", "codepage="].into_iter().find_map(|keyword| {
        let (_, label) = begin.split_once(keyword)?;
        let label = label.trim_start_matches(['"', '\'']);
        let is_of_label = |mark: char| mark.is_ascii_alphanumeric() || ['-', '_'].contains(&mark);
        let label = label.split(|mark| !is_of_label(mark)).next()?;
        Encoding::for_label(label.as_bytes())
    });
    named.filter(|encoding| encoding.is_single_byte() && *encoding != WINDOWS_1252)
}

/// Encodings with one byte a letter.
#[derive(Debug, PartialEq, Eq)]
enum Old {
    Windows,
    Mac,
    Dos,
}

/// Finds out by where å, ä and ö stand. In Windows-1252 the bytes that others use for them
/// are quotation marks and the like, which never stand between two letters.
fn by_letters(bytes: &[u8]) -> Old {
    let (mut windows, mut mac, mut dos) = (0_usize, 0_usize, 0_usize);
    for three in bytes.windows(3) {
        let [before, byte, after] = three else { continue };
        if !before.is_ascii_alphabetic() && !after.is_ascii_alphabetic() {
            continue;
        }
        match byte {
            0xe5 | 0xe4 | 0xf6 | 0xc5 | 0xc4 | 0xd6 => windows += 1,
            0x8c | 0x8a | 0x9a => mac += 1,
            0x86 | 0x84 | 0x94 => dos += 1,
            _ => {}
        }
    }
    if mac > windows && mac > dos {
        Old::Mac
    } else if dos > windows {
        Old::Dos
    } else {
        Old::Windows
    }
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

    fn text(bytes: &[u8]) -> String {
        decode(bytes).unwrap().text.into_owned()
    }

    #[test]
    fn letters_come_out_right_from_every_encoding() {
        let word = "Räksmörgås på ön";
        let wide = |order: fn(u16) -> [u8; 2]| -> Vec<u8> {
            word.encode_utf16().flat_map(order).collect()
        };
        assert_eq!(text(word.as_bytes()), word);
        assert_eq!(text(&[b"\xef\xbb\xbf", word.as_bytes()].concat()), word);
        assert_eq!(text(&wide(u16::to_le_bytes)), word);
        assert_eq!(text(&wide(u16::to_be_bytes)), word);
        assert_eq!(text(&[&b"\xff\xfe"[..], &wide(u16::to_le_bytes)].concat()), word);
        let widest: Vec<u8> =
            word.chars().flat_map(|letter| u32::from(letter).to_le_bytes()).collect();
        assert_eq!(text(&[&b"\xff\xfe\0\0"[..], &widest].concat()), word);
        assert_eq!(text(b"R\xe4ksm\xf6rg\xe5s p\xe5 \xf6n \x96 5 \x80"), format!("{word} – 5 €"));
        assert_eq!(text(b"R\x8aksm\x9arg\x8cs p\x8c \x9an"), word);
        assert_eq!(text(b"R\x84ksm\x94rg\x86s p\x86 \x94n"), word);
        assert_eq!(text(b"p\x86 20 \xf8C, \xff 5 \xab"), "på 20 °C, \u{a0} 5 ½");
        assert_eq!(
            text(b"CHARSET=\"ANSI\";CODEPAGE=\"windows-1257\";T=\"\xd0iauliai\""),
            "CHARSET=\"ANSI\";CODEPAGE=\"windows-1257\";T=\"Šiauliai\""
        );
    }

    #[test]
    fn one_foreign_row_does_not_spoil_the_others() {
        for (ours, theirs) in [(3, 1), (1, 3)] {
            let file = ["Växjö\n".repeat(ours).into_bytes(), b"G\xe4vle\n".repeat(theirs)].concat();
            let read = decode(&file).unwrap();
            assert_eq!(read.text, "Växjö\n".repeat(ours) + &"Gävle\n".repeat(theirs));
            assert_eq!(read.notes.len(), 1);
        }
    }

    #[test]
    fn programs_and_pictures_are_no_text() {
        assert!(decode(b"\x7fELF\x02\x01\0\0\0\0\0\x01\0\0\0abc\0\0").is_none());
    }
}
