//! The made-up editions, and the search for their markers.
//!
//! Invariant: an edition's marker occurs in no other edition, and in no request other than its upload.

use std::collections::BTreeSet;
use std::fs;
use std::io::Read as _;
use std::path::{Path, PathBuf};

/// The number of an edition within its run.
pub type EditionId = usize;

/// A word next to every marker, so that a search finds them without naming one.
pub const SEARCH_WORD: &str = "Berit";
/// Markers are in lower case, as the search index stores words.
const MARKER: &str = "zyxmark";
const MARKER_DIGITS: usize = 4;

/// The number in the marker of every cell that a redaction removes. No edition has it.
pub const REDACTED: EditionId = 9_999;

const ZSTD_MAGIC: [u8; 4] = [0x28, 0xb5, 0x2f, 0xfd];
/// The dictionary with which the store compresses records.
const DICTIONARY: &[u8] = include_bytes!("../../../node/store/src/record.zdict");

/// The content of an edition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Shape {
    /// A table of eight rows.
    Whole,
    /// A table of two rows, which is a sharp change.
    Short,
    /// A whole table with every row twice.
    Doubled,
    /// A whole table with a personal identity number. In a redacted file, the masked column is renamed.
    Private,
    /// A login page.
    Page,
}

/// An edition that a run has made, whether or not it was published.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Edition {
    pub id: EditionId,
    pub shape: Shape,
    pub publisher: usize,
    pub dataset: usize,
    pub file: usize,
    /// The name of its file at the time.
    pub name: String,
    /// Whether its file has redaction rules.
    pub is_redacted: bool,
    /// Whether a later rule masks another row.
    pub masks_more: bool,
}

impl Edition {
    fn amounts(&self) -> impl Iterator<Item = usize> {
        let rows = if self.shape == Shape::Short { 2 } else { 8 };
        (0..rows).map(|row| 1000 + 10 * self.id + row)
    }

    /// Returns the sum of the column `amount`.
    pub fn sum(&self) -> usize {
        self.amounts().sum()
    }

    /// Returns the file's public content.
    pub fn text(&self) -> String {
        let mut text = self.plain_text();
        if self.masks_more {
            text = text.replace("Plats 2", "***");
        }
        if self.is_redacted { format!("\u{feff}{}", text.replace("Plats 1", "***")) } else { text }
    }

    /// Returns the content that is uploaded or exported.
    pub fn original(&self) -> String {
        let text = self.plain_text();
        if !self.is_redacted {
            return text;
        }
        let Some((_, rows)) = text.split_once('\n') else { return text };

        let redacted_cell = marker(REDACTED);
        let rows = rows.lines().map(|row| match row.strip_prefix("Plats 1") {
            Some(amount) => format!("{redacted_cell}{amount};121212-1212;{redacted_cell}\n"),
            None => format!("{row};556036-0793;{redacted_cell}\n"),
        });
        let first_column = if self.shape == Shape::Private { "supplier" } else { "name" };
        format!("{first_column};amount;number;note\n{}", rows.collect::<String>())
    }

    /// Returns the hash by which the API names the edition while it is held.
    pub fn held_hash(&self) -> String {
        blake3::hash(self.original().as_bytes()).to_string()
    }

    fn plain_text(&self) -> String {
        let cell = format!("{SEARCH_WORD} {}", marker(self.id));
        if self.shape == Shape::Page {
            return format!("<!DOCTYPE html><html><body><form>{cell}</form></body></html>");
        }
        let rows = self.amounts().enumerate().map(|(row, amount)| match row {
            0 => format!("{cell};{amount}\n"),
            1 if self.shape == Shape::Private => format!("121212-1212;{amount}\n"),
            // A node compresses earlier editions only from 16 KiB.
            7 => format!("Plats {};{amount}\n", "x".repeat(16 * 1024)),
            _ => format!("Plats {row};{amount}\n"),
        });
        let copies = if self.shape == Shape::Doubled { 2 } else { 1 };
        format!("name;amount\n{}", rows.collect::<String>().repeat(copies))
    }

    /// Returns the hash by which the API names the edition.
    pub fn hash(&self) -> String {
        blake3::hash(self.text().as_bytes()).to_string()
    }
}

/// Returns the word that [`markers`] finds for a number.
pub fn marker(id: EditionId) -> String {
    format!("{MARKER}{id:0MARKER_DIGITS$}")
}

/// Returns the editions whose markers are in these bytes, or in a Zstandard frame among them.
pub fn markers(bytes: &[u8]) -> BTreeSet<EditionId> {
    let mut editions = BTreeSet::new();
    let mut remaining = bytes;
    while let [first, tail @ ..] = remaining {
        if *first == b'z' && remaining.starts_with(MARKER.as_bytes()) {
            let digits = remaining[MARKER.len()..].get(..MARKER_DIGITS).unwrap_or_default();
            editions.extend(String::from_utf8_lossy(digits).parse::<EditionId>());
        } else if *first == ZSTD_MAGIC[0]
            && remaining.starts_with(&ZSTD_MAGIC)
            && let Ok(frame) = zstd::Decoder::with_dictionary(remaining, DICTIONARY)
        {
            let mut unpacked = Vec::new();
            // Bytes that were decoded before an error count too.
            drop(frame.single_frame().read_to_end(&mut unpacked));
            editions.extend(markers(&unpacked));
        }
        remaining = tail;
    }
    editions
}

/// Returns the files in or below a path. A file that disappears meanwhile is left out.
pub fn files_below(path: &Path) -> Vec<PathBuf> {
    match fs::read_dir(path) {
        Ok(entries) => entries.flatten().flat_map(|entry| files_below(&entry.path())).collect(),
        Err(_) => Vec::from_iter(path.is_file().then(|| path.to_owned())),
    }
}

/// Returns each marker in a data folder, with the file that has it.
pub fn markers_in_folder(folder: &Path) -> Vec<(EditionId, PathBuf)> {
    // The reserve is large, and is never written to.
    let files = files_below(folder).into_iter().filter(|path| !path.ends_with("reserve"));
    let found = files.flat_map(|path| {
        let editions = markers(&fs::read(&path).unwrap_or_default());
        editions.into_iter().map(move |edition| (edition, path.clone()))
    });
    found.collect()
}
