//! Editions: the signed version history of a dataset's files.
//!
//! An edition is one version of a file, identified by its hash. It includes an outline of the
//! content, so every node can show the agency-signed first rows of a table without fetching the
//! file. One record holds the editions of all files of a dataset. Its entity is derived from the
//! dataset's, so it can be found without an index, and the dataset's own record stays unchanged.
//!
//! Invariant: a decoded value contains files, each with at least one edition and with a name that
//! is valid on every operating system.

use serde::{Deserialize, Serialize};

use crate::codec::{self, CodecError};
use crate::id::{EntityId, FileId, Sha256};
use crate::limits::{EDITIONS_PER_FILE_MAX, FILE_NAME_BYTES_MAX, RECORD_BYTES_MAX};
use crate::record::{RecordKind, Statement};
use crate::time::Timestamp;

/// The body of a record of kind [`RecordKind::Editions`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Editions {
    /// The id of the dataset.
    pub dataset: EntityId,
    /// Its files.
    pub files: Vec<DataFile>,
}

/// A dataset's file, with its version history.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct DataFile {
    /// The file name, such as `prover.csv`. It stays the same when the content changes.
    pub name: String,
    /// The file's editions, newest first.
    pub editions: Vec<Edition>,
}

/// One version of a file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Edition {
    /// The BLAKE3 hash of the content, which identifies the edition.
    pub file: FileId,
    /// The SHA-256 hash of the content.
    pub sha256: Sha256,
    /// The size in bytes.
    pub bytes: u64,
    /// The media type, such as `text/csv`.
    pub media_type: String,
    /// When the edition was published, according to the agency.
    pub issued_at: Timestamp,
    /// The tables in the file, if any. Only present for the newest edition.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub tables: Vec<TableOutline>,
}

/// A summary of a table.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TableOutline {
    /// The table's title, or the name of its sheet. May be empty.
    pub title: String,
    /// The number of rows, excluding the header.
    pub rows: u64,
    /// The table's columns.
    pub columns: Vec<ColumnOutline>,
    /// The first rows. Long values are truncated and end in `…`.
    pub first_rows: Vec<Vec<String>>,
}

/// A summary of a table column.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ColumnOutline {
    /// The column name, as used for filtering and sorting.
    pub name: String,
    /// The data type: `text`, `number`, `date`, `boolean`, `code` or `geometry`.
    pub kind: String,
    /// The unit of numeric values. May be empty.
    pub unit: String,
    /// The column's description in the file. May be empty.
    pub description: String,
}

type WireColumn = (String, String, String, String);
type WireTable = (String, u64, Vec<WireColumn>, Vec<Vec<String>>);
type WireEdition = (FileId, Sha256, u64, String, Timestamp, Vec<WireTable>);
type WireFile = (String, Vec<WireEdition>);

impl Editions {
    /// Returns the IRI of the record that lists a dataset's files.
    pub fn iri(dataset: &EntityId) -> String {
        format!("urn:dela:editions:{dataset}")
    }

    /// Returns the dataset that such an IRI refers to.
    pub fn dataset_of(iri: &str) -> Option<EntityId> {
        iri.strip_prefix("urn:dela:editions:")?.parse().ok()
    }

    /// Returns the tables in the newest edition of each file.
    pub fn tables(&self) -> impl Iterator<Item = &TableOutline> {
        self.files.iter().filter_map(DataFile::newest).flat_map(|edition| &edition.tables)
    }

    /// Returns the canonical encoding.
    pub fn encode(&self) -> Vec<u8> {
        let files: Vec<WireFile> = self.files.iter().map(DataFile::to_wire).collect();
        codec::encode(&(&self.dataset, files))
    }

    /// Decodes and validates editions.
    ///
    /// # Errors
    ///
    /// Fails if the bytes are malformed, there are no files, or a file has an invalid name, no
    /// edition or too many.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let (dataset, files): (EntityId, Vec<WireFile>) = codec::decode(bytes, RECORD_BYTES_MAX)?;
        let files: Vec<DataFile> = files.into_iter().map(DataFile::of_wire).collect();
        let is_sound = |file: &DataFile| {
            is_file_name(&file.name) && (1..=EDITIONS_PER_FILE_MAX).contains(&file.editions.len())
        };
        if files.is_empty() || !files.iter().all(is_sound) {
            return Err(CodecError::Invalid("editions of a file that cannot be one"));
        }
        Ok(Self { dataset, files })
    }

    /// Returns the statement that publishes these editions.
    pub fn statement(&self) -> Statement {
        let iri = Self::iri(&self.dataset);
        Statement { iri, kind: RecordKind::Editions, body: self.encode() }
    }
}

/// Returns whether a file name is valid: it must be portable to every system, and must not lead to
/// another folder.
pub fn is_file_name(name: &str) -> bool {
    let is_plain = |c: char| !c.is_control() && !r#"/\:*?"<>|"#.contains(c);
    (1..=FILE_NAME_BYTES_MAX).contains(&name.len())
        && name.chars().all(is_plain)
        && name.trim() == name
        && !name.starts_with('.')
        && !name.ends_with('.')
}

/// Returns whether a character changes the direction of the text around it (Unicode's
/// `Bidi_Control`), which can make `report\u{202e}vsc.exe` look like a CSV file.
///
/// Signed file names may contain these, so [`is_file_name`] accepts them; uploads do not.
pub const fn is_bidi_control(character: char) -> bool {
    matches!(
        character,
        '\u{061C}' | '\u{200E}' | '\u{200F}' | '\u{202A}'..='\u{202E}' | '\u{2066}'..='\u{2069}'
    )
}

impl DataFile {
    fn to_wire(&self) -> WireFile {
        (self.name.clone(), self.editions.iter().map(Edition::to_wire).collect())
    }

    fn of_wire((name, editions): WireFile) -> Self {
        Self { name, editions: editions.into_iter().map(Edition::of_wire).collect() }
    }

    /// Returns the newest edition.
    pub fn newest(&self) -> Option<&Edition> {
        self.editions.first()
    }

    /// Returns whether the newest edition contains a table.
    pub fn has_table(&self) -> bool {
        self.newest().is_some_and(|edition| !edition.tables.is_empty())
    }
}

impl Edition {
    fn to_wire(&self) -> WireEdition {
        let tables = self.tables.iter().map(|table| {
            let columns = table.columns.iter().cloned();
            let columns = columns.map(|one| (one.name, one.kind, one.unit, one.description));
            (table.title.clone(), table.rows, columns.collect(), table.first_rows.clone())
        });
        let media_type = self.media_type.clone();
        (self.file, self.sha256, self.bytes, media_type, self.issued_at, tables.collect())
    }

    fn of_wire((file, sha256, bytes, media_type, issued_at, tables): WireEdition) -> Self {
        let column =
            |(name, kind, unit, description)| ColumnOutline { name, kind, unit, description };
        let tables = tables.into_iter().map(|(title, rows, columns, first_rows)| TableOutline {
            title,
            rows,
            columns: columns.into_iter().map(column).collect(),
            first_rows,
        });
        Self { file, sha256, bytes, media_type, issued_at, tables: tables.collect() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn one_file_with_one_table() -> Editions {
        let table = TableOutline {
            title: "Prover".to_owned(),
            rows: 2,
            columns: vec![ColumnOutline {
                name: "Badplats".to_owned(),
                kind: "text".to_owned(),
                ..ColumnOutline::default()
            }],
            first_rows: vec![vec!["Åviken".to_owned()]],
        };
        let edition = Edition {
            file: FileId::from_bytes([1; 32]),
            sha256: Sha256::from_bytes([2; 32]),
            bytes: 12,
            media_type: "text/csv".to_owned(),
            issued_at: Timestamp::from_millis(5),
            tables: vec![table],
        };
        let file = DataFile { name: "prover.csv".to_owned(), editions: vec![edition] };
        Editions { dataset: EntityId::from_bytes([3; 16]), files: vec![file] }
    }

    #[test]
    fn editions_survive_a_round_trip() {
        let editions = one_file_with_one_table();
        assert_eq!(editions.tables().count(), 1);
        assert_eq!(Editions::decode(&editions.encode()), Ok(editions));
    }

    #[test]
    fn the_iri_of_editions_names_their_dataset() {
        let dataset = EntityId::from_bytes([3; 16]);
        assert_eq!(Editions::dataset_of(&Editions::iri(&dataset)), Some(dataset));
        assert_eq!(Editions::dataset_of("urn:dela:editions:x"), None);
    }

    #[test]
    fn only_safe_file_names_are_accepted() {
        assert!(is_file_name("Badvatten 2024–2025 (prover).csv"));

        for unsafe_name in ["", ".", "..", "a/b", "a\\b", "C:x", " a", "a\nb", ".hidden", "a."] {
            let mut editions = one_file_with_one_table();
            editions.files[0].name = unsafe_name.to_owned();

            assert!(!is_file_name(unsafe_name), "{unsafe_name:?}");
            assert!(Editions::decode(&editions.encode()).is_err(), "{unsafe_name:?}");
        }
    }

    #[test]
    fn a_file_without_editions_is_rejected() {
        let mut editions = one_file_with_one_table();
        editions.files[0].editions.clear();

        assert!(Editions::decode(&editions.encode()).is_err());
    }
}
