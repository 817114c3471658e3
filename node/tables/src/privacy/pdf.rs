//! Extracts the text of a PDF file: its pages, and the strings of its forms, comments and properties.
//!
//! A page places its text in pieces, which may split a number or join two cells. Without the widths of
//! the glyphs that cannot be decided, so the text is given in both ways.

use std::collections::BTreeMap;

use lopdf::content::{Content, Operation};
use lopdf::{Dictionary, Document, Encoding, LoadOptions, Object, decode_text_string};

use super::report::Gap;

/// The most bytes that one stream may have when it is unpacked. A page of text has some kilobytes.
const STREAM_BYTES_MAX: usize = 64 * 1024 * 1024;

/// The most bytes of all pages together, which is enough for ten thousand.
const CONTENT_BYTES_MAX: usize = 256 * 1024 * 1024;

/// No digit or dash is wider than this share of the font's size.
const GLYPH_WIDTH_MAX: f32 = 0.7;

/// An adjustment between glyphs, in thousandths of the font's size, that is as wide as a space.
const SPACE_MIN: f32 = 200.0;

/// The content of a PDF file.
#[derive(Debug, Default)]
pub(super) struct PdfContent {
    /// The text, in which the pieces are joined if they may touch.
    pub(super) joined: String,
    /// The same, in which only single glyphs are joined.
    pub(super) separated: String,
    pub(super) attachments: Vec<Vec<u8>>,
    /// Whether it has pictures, or text in a font that cannot be decoded.
    pub(super) has_unread_parts: bool,
}

pub(super) fn read(bytes: &[u8]) -> Result<PdfContent, Gap> {
    let options =
        LoadOptions { max_decompressed_size: Some(STREAM_BYTES_MAX), ..LoadOptions::default() };
    let document = Document::load_mem_with_options(bytes, options).map_err(|_| Gap::Damaged)?;
    if document.is_encrypted() {
        return Err(Gap::Locked);
    }

    let mut reader =
        Reader { document: &document, room: CONTENT_BYTES_MAX, content: PdfContent::default() };
    for page in document.page_iter() {
        let stream = document.get_page_content_with_limit(page, STREAM_BYTES_MAX);
        let fonts = document.get_page_fonts(page).unwrap_or_default();
        reader.read_content(&stream.map_err(|_| Gap::TooLarge)?, &fonts)?;
    }
    for object in document.objects.values() {
        reader.read_object(object)?;
    }
    Ok(reader.content)
}

struct Reader<'a> {
    document: &'a Document,
    /// The bytes that may yet be unpacked.
    room: usize,
    content: PdfContent,
}

impl<'a> Reader<'a> {
    fn charge(&mut self, bytes: &[u8]) -> Result<(), Gap> {
        self.room = self.room.checked_sub(bytes.len()).ok_or(Gap::TooLarge)?;
        Ok(())
    }

    fn read_object(&mut self, object: &'a Object) -> Result<(), Gap> {
        let Object::Stream(stream) = object else {
            self.read_strings(object);
            return Ok(());
        };
        let name_of =
            |key: &[u8]| stream.dict.get(key).and_then(Object::as_name).unwrap_or_default();
        let unpack =
            || stream.get_plain_content_with_limit(STREAM_BYTES_MAX).map_err(|_| Gap::Damaged);

        match (name_of(b"Type"), name_of(b"Subtype")) {
            (_, b"Image") => self.content.has_unread_parts = true,
            (_, b"Form") => self.read_content(&unpack()?, &self.fonts_of(&stream.dict))?,
            (b"EmbeddedFile", _) => {
                let attachment = unpack()?;
                self.charge(&attachment)?;
                self.content.attachments.push(attachment);
            }
            _ => {}
        }
        Ok(())
    }

    /// Reads the strings that a person has typed. The parser limits how deeply objects are nested.
    fn read_strings(&mut self, object: &Object) {
        const TYPED_KEYS: [&[u8]; 8] = [
            b"V",
            b"Contents",
            b"Title",
            b"Subject",
            b"Keywords",
            b"Author",
            b"Alt",
            b"ActualText",
        ];
        match object {
            Object::Array(items) => items.iter().for_each(|item| self.read_strings(item)),
            Object::Dictionary(dictionary) => {
                for (key, value) in dictionary {
                    if TYPED_KEYS.contains(&key.as_slice())
                        && let Ok(text) = decode_text_string(value)
                    {
                        self.content.separated.extend(["\n", text.as_str()]);
                    }
                    self.read_strings(value);
                }
            }
            _ => {}
        }
    }

    fn fonts_of(&self, form: &'a Dictionary) -> BTreeMap<Vec<u8>, &'a Dictionary> {
        let document = self.document;
        let resources = document.get_dict_in_dict(form, b"Resources");
        let fonts = resources.and_then(|resources| document.get_dict_in_dict(resources, b"Font"));
        let Ok(fonts) = fonts else { return BTreeMap::new() };
        let font =
            |name: &Vec<u8>| Some((name.clone(), document.get_dict_in_dict(fonts, name).ok()?));
        fonts.iter().filter_map(|(name, _)| font(name)).collect()
    }

    fn read_content(
        &mut self,
        stream: &[u8],
        fonts: &BTreeMap<Vec<u8>, &'a Dictionary>,
    ) -> Result<(), Gap> {
        self.charge(stream)?;
        let mut encodings = BTreeMap::new();
        for (name, font) in fonts {
            match font.get_font_encoding_with_limit(self.document, STREAM_BYTES_MAX) {
                Ok(encoding) => drop(encodings.insert(name.as_slice(), encoding)),
                Err(_) => self.content.has_unread_parts = true,
            }
        }

        let mut pen = Pen::default();
        let mut encoding = None;
        for operation in Content::decode(stream).map_err(|_| Gap::Damaged)?.operations {
            match (operation.operator.as_str(), operation.operands.as_slice()) {
                ("Tf", [font, size]) => {
                    encoding = font.as_name().ok().and_then(|name| encodings.get(name));
                    pen.font_size = size.as_float().unwrap_or_default();
                }
                ("Tj" | "TJ" | "'" | "\"", [.., shown]) => {
                    pen.follow(&operation);
                    pen.write(&decode(shown, encoding), &mut self.content);
                }
                _ => pen.follow(&operation),
            }
        }
        Ok(())
    }
}

/// Decodes the operand that shows text. A font without a known encoding is taken to have Latin-1.
fn decode(shown: &Object, encoding: Option<&Encoding<'_>>) -> String {
    match shown {
        Object::String(bytes, _) => encoding
            .and_then(|encoding| Document::decode_text(encoding, bytes).ok())
            .unwrap_or_else(|| bytes.iter().copied().map(char::from).collect()),
        Object::Array(items) => items.iter().map(|item| decode(item, encoding)).collect(),
        adjustment if adjustment.as_float().is_ok_and(|it| it.abs() >= SPACE_MIN) => " ".to_owned(),
        _ => String::new(),
    }
}

/// The position at which a page shows its next text.
#[derive(Debug, Default)]
struct Pen {
    font_size: f32,
    scale: f32,
    x: f32,
    y: f32,
    /// The position of the last piece, and its number of glyphs.
    last: Option<(f32, f32, u16)>,
}

impl Pen {
    fn follow(&mut self, operation: &Operation) {
        let numbers: Vec<f32> =
            operation.operands.iter().filter_map(|it| it.as_float().ok()).collect();
        match (operation.operator.as_str(), numbers.as_slice()) {
            ("BT", _) => *self = Self { scale: 1.0, x: 0.0, y: 0.0, ..*self },
            ("Tm", &[scale, _, _, _, x, y]) => *self = Self { scale, x, y, ..*self },
            ("Td" | "TD", &[right, up]) => {
                self.x += right * self.scale;
                self.y += up * self.scale;
            }
            ("T*" | "'" | "\"", _) => self.last = None,
            _ => {}
        }
    }

    fn write(&mut self, text: &str, content: &mut PdfContent) {
        let glyph_width = (self.font_size * self.scale).abs() * GLYPH_WIDTH_MAX;
        let on_same_line = self.last.filter(|(_, y, _)| (self.y - y).abs() < glyph_width);
        let (joined, separated) = match on_same_line {
            None => ("\n", "\n"),
            Some((x, _, glyphs))
                if !(0.0..=glyph_width * f32::from(glyphs)).contains(&(self.x - x)) =>
            {
                ("  ", "  ")
            }
            Some((_, _, 1)) => ("", ""),
            Some(_) => ("", "  "),
        };
        content.joined.extend([joined, text]);
        content.separated.extend([separated, text]);

        let glyphs = u16::try_from(text.chars().count()).unwrap_or(u16::MAX);
        self.last = Some((self.x, self.y, glyphs));
    }
}

#[cfg(test)]
mod tests {
    use lopdf::{Stream, dictionary};

    use crate::privacy::{check_privacy, has_identity_number};

    fn pdf(page_content: &str) -> Vec<u8> {
        let mut document = lopdf::Document::with_version("1.5");
        let mut stream =
            Stream::new(dictionary! {}, format!("{page_content}{:200}", "").into_bytes());
        stream.compress().unwrap();
        let contents = document.add_object(stream);
        let page = document.add_object(dictionary! { "Type" => "Page", "Contents" => contents });
        let pages = dictionary! { "Type" => "Pages", "Kids" => vec![page.into()], "Count" => 1 };
        let pages = document.add_object(pages);
        let root = document.add_object(dictionary! { "Type" => "Catalog", "Pages" => pages });
        document.trailer.set("Root", root);

        let mut bytes = Vec::new();
        document.save_to(&mut bytes).unwrap();
        bytes
    }

    fn has_number(page_content: &str) -> bool {
        let content = super::read(&pdf(page_content)).unwrap();
        has_identity_number(&content.joined) || has_identity_number(&content.separated)
    }

    #[test]
    fn a_number_is_found_however_the_page_divides_it() {
        for content in [
            "BT /F 10 Tf (Beslut om 121212-1212) Tj ET",
            "BT /F 10 Tf [(1212) 12 (12-) -8 (1212)] TJ ET",
            "BT /F 10 Tf 0 9 Td (121212) Tj ET BT 33 9 Td (-) Tj ET BT 37 9 Td (1212) Tj ET",
            "BT /F 10 Tf 0 9 Td (121212-1212) Tj ET BT 66 9 Td (70) Tj ET",
        ] {
            assert!(has_number(content), "{content}");
        }
    }

    #[test]
    fn numbers_on_other_lines_or_in_other_cells_are_not_joined() {
        assert!(!has_number("BT /F 10 Tf (121212) Tj 0 -12 Td (-1212) Tj ET"));
        assert!(!has_number("BT /F 10 Tf (1212) Tj 90 0 Td (121212) Tj ET"));
    }

    #[test]
    fn a_number_in_a_compressed_page_is_a_finding() {
        let findings = |text: &str| {
            let file = pdf(&format!("BT /F 10 Tf ({text}) Tj ET"));
            check_privacy(&file, "beslut.pdf", &Ok(Vec::new())).findings.len()
        };

        assert_eq!(findings("Personnummer 121212-1212"), 1);
        assert_eq!(findings("Provby Bygg AB, 556036-0793"), 0);
    }
}
