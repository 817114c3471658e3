//! Removes the names of its authors from a workbook's document properties.
//!
//! Invariants: every other part keeps its bytes and its place, and the same file gives the same result.

use std::io::{self, Cursor, Read as _, Write as _};

use roxmltree::{Document, Node};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipArchive, ZipWriter};

/// The parts of `.xlsx` and `.ods` files that name people.
const PARTS: [&str; 4] = ["docProps/core.xml", "docProps/app.xml", "xl/workbook.xml", "meta.xml"];

/// The elements with a name. `absPath` is the folder that the file was saved in.
const ELEMENTS: [&str; 6] =
    ["creator", "lastModifiedBy", "initial-creator", "printed-by", "Manager", "absPath"];

/// A part that is larger is left as it is.
const PART_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// Returns whether a file's name is that of a workbook whose authors can be removed.
pub fn may_name_authors(name: &str) -> bool {
    let extension = name.rsplit_once('.').map(|(_, extension)| extension.to_lowercase());
    matches!(extension.as_deref(), Some("xlsx" | "xlsm" | "ods"))
}

/// Returns a workbook without its authors. Returns `None` if it names none, or is no workbook.
pub fn without_authors(file: &[u8]) -> io::Result<Option<Vec<u8>>> {
    let Ok(mut archive) = ZipArchive::new(Cursor::new(file)) else { return Ok(None) };
    let mut cleaned_parts = Vec::new();
    for name in PARTS {
        let Some(index) = archive.index_for_name(name) else { continue };
        let Ok(part) = archive.by_index(index) else { continue };
        let mut xml = String::new();
        // The reader of tables explains a damaged part.
        if part.take(PART_BYTES_MAX).read_to_string(&mut xml).is_ok() {
            cleaned_parts.extend(without_names(&xml).map(|xml| (index, name, xml)));
        }
    }
    if cleaned_parts.is_empty() {
        return Ok(None);
    }

    let mut writer = ZipWriter::new(Cursor::new(Vec::new()));
    let options = SimpleFileOptions::default()
        .compression_method(CompressionMethod::Deflated)
        .last_modified_time(zip::DateTime::default());
    for index in 0..archive.len() {
        match cleaned_parts.iter().find(|(part_index, ..)| *part_index == index) {
            Some((_, name, xml)) => {
                writer.start_file(*name, options)?;
                writer.write_all(xml.as_bytes())?;
            }
            None => writer.raw_copy_file(archive.by_index_raw(index)?)?,
        }
    }
    Ok(Some(writer.finish()?.into_inner()))
}

fn without_names(xml: &str) -> Option<String> {
    let document = Document::parse(xml).ok()?;
    let has_name = |node: &Node<'_, '_>| {
        let is_filled = node.text().is_some_and(|text| !text.trim().is_empty());
        ELEMENTS.contains(&node.tag_name().name()) && (is_filled || node.has_attribute("url"))
    };

    let mut cleaned = String::new();
    let mut copied_until = 0;
    for range in document.descendants().filter(has_name).map(|node| node.range()) {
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

    #[test]
    fn a_file_that_is_no_archive_is_left_alone() {
        assert_eq!(without_authors(b"a;b\n1;2\n").unwrap(), None);
    }
}
