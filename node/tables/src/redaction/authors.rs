//! Removes the names of its authors, and its custom properties, from a workbook.
//!
//! Invariants: every other part keeps its bytes and its place, and the same file gives the same result.

use std::io::{self, Cursor, Read as _, Write as _};
use std::ops::Range;

use roxmltree::{Document, Node};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipArchive, ZipWriter};

mod xls;

const ZIP_SIGNATURE: &[u8] = b"PK\x03\x04";

/// The starts of the names of the parts that can name people, in `.xlsx` and `.ods` files.
const PARTS: [&str; 8] = [
    "docprops/",
    "customxml/item",
    "xl/workbook.xml",
    "xl/comments",
    "xl/persons/",
    "xl/revisions/",
    "meta.xml",
    "content.xml",
];

/// The elements that are removed. `absPath` is the folder that the file was saved in, and the last three
/// hold custom properties, under whatever names a program has given them.
const ELEMENTS: [&str; 9] = [
    "creator",
    "lastModifiedBy",
    "initial-creator",
    "printed-by",
    "Manager",
    "absPath",
    "property",
    "user-defined",
    "documentManagement",
];

/// The element and the attributes that are emptied instead, because other parts need them.
const COMMENT_AUTHOR: &str = "author";
const ATTRIBUTES: [(&str, &str); 5] = [
    ("fileSharing", "userName"),
    ("header", "userName"),
    ("userInfo", "name"),
    ("person", "displayName"),
    ("person", "userId"),
];

/// A part that is larger is left as it is. Only the cells of an `.ods` file come near that.
const PART_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// The same for a workbook in an archive.
const MEMBER_BYTES_MAX: u64 = 256 * 1024 * 1024;

/// Returns whether a file that begins with these bytes can be a workbook, or an archive of some.
pub fn may_name_authors(start: &[u8]) -> bool {
    start.starts_with(ZIP_SIGNATURE) || start.starts_with(xls::SIGNATURE)
}

/// Returns a workbook, or a zip archive of workbooks, without the authors. Returns `None` if it names
/// none, or is neither.
pub fn without_authors(file: &[u8]) -> io::Result<Option<Vec<u8>>> {
    match workbook_without_authors(file)? {
        Some(workbook) => Ok(Some(workbook)),
        None => archive_without_authors(file),
    }
}

fn workbook_without_authors(file: &[u8]) -> io::Result<Option<Vec<u8>>> {
    if file.starts_with(xls::SIGNATURE) {
        return Ok(xls::without_authors(file));
    }
    let Ok(archive) = ZipArchive::new(Cursor::new(file)) else { return Ok(None) };
    if !is_workbook(archive.clone()) {
        return Ok(None);
    }

    let may_name_people = |name: &str| PARTS.iter().any(|start| name.starts_with(start));
    rewrite(archive, may_name_people, PART_BYTES_MAX, |part| {
        let xml = str::from_utf8(part).ok();
        Ok(xml.and_then(without_names).map(String::into_bytes))
    })
}

fn archive_without_authors(file: &[u8]) -> io::Result<Option<Vec<u8>>> {
    let Ok(archive) = ZipArchive::new(Cursor::new(file)) else { return Ok(None) };
    let has_workbook_name = |name: &str| {
        let extension = name.rsplit_once('.').map(|(_, extension)| extension);
        matches!(extension, Some("xlsx" | "xlsm" | "xlsb" | "xls" | "ods"))
    };
    rewrite(archive, has_workbook_name, MEMBER_BYTES_MAX, workbook_without_authors)
}

type Archive<'a> = ZipArchive<Cursor<&'a [u8]>>;

fn is_workbook(mut archive: Archive<'_>) -> bool {
    let has_part = |name: &str| archive.index_for_name(name).is_some();
    if has_part("xl/workbook.xml") || has_part("xl/workbook.bin") {
        return true;
    }
    let media_type = archive.by_name("mimetype").map(|part| io::read_to_string(part.take(100)));
    matches!(media_type, Ok(Ok(text)) if text.contains("spreadsheet"))
}

/// Replaces the members for which `clean` returns new bytes. `is_wanted` gets names in lower case.
fn rewrite(
    mut archive: Archive<'_>,
    is_wanted: impl Fn(&str) -> bool,
    bytes_max: u64,
    clean: impl Fn(&[u8]) -> io::Result<Option<Vec<u8>>>,
) -> io::Result<Option<Vec<u8>>> {
    let mut cleaned_members = Vec::new();
    for index in 0..archive.len() {
        // The reader of tables explains a damaged member.
        let Ok(member) = archive.by_index(index) else { continue };
        let Ok(name) = member.name().map(|name| name.to_string()) else { continue };
        let is_within_limit = member.size() <= bytes_max;

        let mut bytes = Vec::new();
        if is_within_limit
            && is_wanted(&name.to_lowercase())
            && member.take(bytes_max).read_to_end(&mut bytes).is_ok()
        {
            cleaned_members.extend(clean(&bytes)?.map(|bytes| (index, name, bytes)));
        }
    }
    if cleaned_members.is_empty() {
        return Ok(None);
    }

    let mut writer = ZipWriter::new(Cursor::new(Vec::new()));
    let options = SimpleFileOptions::default()
        .compression_method(CompressionMethod::Deflated)
        .last_modified_time(zip::DateTime::default());
    for index in 0..archive.len() {
        match cleaned_members.iter().find(|(member_index, ..)| *member_index == index) {
            Some((_, name, bytes)) => {
                writer.start_file(name, options)?;
                writer.write_all(bytes)?;
            }
            None => writer.raw_copy_file(archive.by_index_raw(index)?)?,
        }
    }
    Ok(Some(writer.finish()?.into_inner()))
}

/// Returns the ranges of a node that name a person.
fn names_in(node: Node<'_, '_>) -> Vec<Range<usize>> {
    let tag = node.tag_name().name();
    let is_filled = node.has_children() || node.has_attribute("url");
    if ELEMENTS.contains(&tag) && is_filled {
        return vec![node.range()];
    }
    if tag == COMMENT_AUTHOR {
        return node.children().map(|text| text.range()).collect();
    }

    let names = node.attributes().filter(|attribute| ATTRIBUTES.contains(&(tag, attribute.name())));
    names.map(|attribute| attribute.range_value()).filter(|range| !range.is_empty()).collect()
}

fn without_names(xml: &str) -> Option<String> {
    let document = Document::parse(xml).ok()?;
    let mut cleaned = String::new();
    let mut copied_until = 0;
    for range in document.descendants().flat_map(names_in) {
        // An element inside one that is removed is already gone.
        if let Some(before) = xml.get(copied_until..range.start) {
            cleaned.push_str(before);
            copied_until = range.end;
        }
    }
    cleaned.push_str(xml.get(copied_until..)?);
    (copied_until > 0).then_some(cleaned)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn archive(parts: &[(&str, &str)]) -> Vec<u8> {
        let mut writer = ZipWriter::new(Cursor::new(Vec::new()));
        for (name, content) in parts {
            writer.start_file(*name, SimpleFileOptions::default()).unwrap();
            writer.write_all(content.as_bytes()).unwrap();
        }
        writer.finish().unwrap().into_inner()
    }

    fn contents(file: &[u8]) -> Vec<String> {
        let mut archive = ZipArchive::new(Cursor::new(file)).unwrap();
        let read = |index| io::read_to_string(archive.by_index(index).unwrap()).unwrap();
        (0..4).map(read).collect()
    }

    #[test]
    fn names_are_removed_and_all_else_stays() {
        let file = archive(&[
            ("mimetype", "first"),
            (
                "docProps/core.xml",
                "<p xmlns:d='d'><d:creator>Åsa</d:creator><d:title>Bad</d:title>\
                 <lastModifiedBy>Bo</lastModifiedBy></p>",
            ),
            ("xl/workbook.xml", "<w><absPath url='C:\\Users\\asa\\'/><sheets/></w>"),
            ("xl/sharedStrings.xml", "<creator>a cell</creator>"),
        ]);

        let cleaned = without_authors(&file).unwrap().unwrap();

        let expected = [
            "first",
            "<p xmlns:d='d'><d:title>Bad</d:title></p>",
            "<w><sheets/></w>",
            "<creator>a cell</creator>",
        ];
        assert_eq!(contents(&cleaned), expected);
        assert_eq!(without_authors(&file).unwrap().unwrap(), cleaned, "the result is reproducible");
        assert_eq!(without_authors(&cleaned).unwrap(), None, "nothing is left to remove");
    }

    const PROPERTIES: &str =
        "<P><property name='_AuthorEmail'><v>asa@provby.example</v></property></P>";

    fn workbook_with_properties() -> Vec<u8> {
        archive(&[
            ("docProps/custom.xml", PROPERTIES),
            ("xl/workbook.xml", "<w><fileSharing userName='Åsa' readOnlyRecommended='1'/></w>"),
            ("xl/comments1.xml", "<c><authors><author>Åsa</author></authors></c>"),
            ("xl/persons/person.xml", "<l><person displayName='Åsa' id='1' userId='asa'/></l>"),
        ])
    }

    #[test]
    fn custom_properties_and_the_names_in_other_parts_are_removed() {
        let cleaned = without_authors(&workbook_with_properties()).unwrap().unwrap();

        let expected = [
            "<P></P>",
            "<w><fileSharing userName='' readOnlyRecommended='1'/></w>",
            "<c><authors><author></author></authors></c>",
            "<l><person displayName='' id='1' userId=''/></l>",
        ];
        assert_eq!(contents(&cleaned), expected);
        assert_eq!(without_authors(&cleaned).unwrap(), None);
    }

    #[test]
    fn a_workbook_in_an_archive_loses_its_authors() {
        let mut writer = ZipWriter::new(Cursor::new(Vec::new()));
        writer.start_file("2026/Bidrag.XLSX", SimpleFileOptions::default()).unwrap();
        writer.write_all(&workbook_with_properties()).unwrap();
        let file = writer.finish().unwrap().into_inner();

        let cleaned = without_authors(&file).unwrap().unwrap();

        let mut workbook = Vec::new();
        let mut archive = ZipArchive::new(Cursor::new(cleaned)).unwrap();
        archive.by_index(0).unwrap().read_to_end(&mut workbook).unwrap();
        assert_eq!(contents(&workbook)[0], "<P></P>");
    }

    #[test]
    fn a_file_that_is_no_archive_is_left_alone() {
        assert_eq!(without_authors(b"a;b\n1;2\n").unwrap(), None);
    }
}
