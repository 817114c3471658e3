//! An agency's signed statement of which files of a dataset are parts of one table.
//!
//! Files are named by [`name_hash`], so the record does not reveal the name of a removed file, and
//! need not change when a file is removed or recovered. Releases up to 0.4.0 store and forward it as
//! a record of an unknown kind.
//!
//! Invariant: a record of this kind is valid whatever its body. Readers ignore a body that cannot be
//! decoded.

use std::collections::BTreeSet;

use crate::codec::{self, CodecError};
use crate::edition::is_file_name;
use crate::id::{AgencyId, Digest, EntityId};
use crate::limits::{FILE_GROUPING_BYTES_MAX, FILES_PER_DATASET_MAX};
use crate::record::{LaterKind, Record, RecordKind, Statement};
use crate::removal::name_hash;

/// The body of a record of kind [`FileGrouping::KIND`].
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct FileGrouping {
    /// The dataset.
    pub dataset: EntityId,
    /// Its multi-file tables. The first that has a file answers a query that names none.
    pub tables: Vec<StatedTable>,
    /// The files that are tables of their own, although they may resemble others.
    pub separate: Vec<Digest>,
}

/// One table whose rows are in several files.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct StatedTable {
    /// Its name, which follows the rules for the names of files.
    pub name: String,
    /// Its files. Those that the dataset does not have are ignored.
    pub parts: Vec<Digest>,
    /// The publisher's node adds a new file whose name matches one of these. Readers ignore them.
    pub patterns: Vec<String>,
    /// The name that a column has in some files, and the name that it has in the table.
    pub renamed: Vec<(String, String)>,
}

type WireTable = (String, Vec<Digest>, Vec<String>, Vec<(String, String)>);

impl FileGrouping {
    /// The record kind.
    pub const KIND: RecordKind = LaterKind::FileGrouping.record_kind();

    /// Creates a body that states nothing.
    pub const fn new(dataset: EntityId) -> Self {
        Self { dataset, tables: Vec::new(), separate: Vec::new() }
    }

    /// Returns the IRI of a dataset's record.
    pub fn iri(dataset: &EntityId) -> String {
        format!("urn:dela:tables:{dataset}")
    }

    /// Returns the entity of a dataset's record.
    pub fn entity(agency: &AgencyId, dataset: &EntityId) -> EntityId {
        EntityId::of(agency, &Self::iri(dataset))
    }

    /// Returns the body of a record, if it is a valid one for the record's entity.
    pub fn of(record: &Record) -> Option<Self> {
        if record.kind() != Self::KIND {
            return None;
        }
        let grouping = Self::decode(record.body()).ok()?;
        (Self::entity(&record.agency(), &grouping.dataset) == record.entity()).then_some(grouping)
    }

    /// Returns the table that a file is a part of.
    pub fn table_of(&self, file: &str) -> Option<&StatedTable> {
        let hash = name_hash(file);
        self.tables.iter().find(|table| table.parts.contains(&hash))
    }

    /// Returns whether a file is stated to be a table of its own.
    pub fn is_separate(&self, file: &str) -> bool {
        self.separate.contains(&name_hash(file))
    }

    /// Returns whether a file is stated to be either a part or separate.
    pub fn is_decided(&self, file: &str) -> bool {
        self.is_separate(file) || self.table_of(file).is_some()
    }

    /// Returns the canonical encoding.
    pub fn encode(&self) -> Vec<u8> {
        let tables = self.tables.iter();
        let tables =
            tables.map(|table| (&table.name, &table.parts, &table.patterns, &table.renamed));
        codec::encode(&(&self.dataset, tables.collect::<Vec<_>>(), &self.separate))
    }

    /// Decodes a body.
    ///
    /// # Errors
    ///
    /// Fails if the bytes are malformed or too many, if a name is invalid, or if a table or a file
    /// is listed twice.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let (dataset, tables, separate): (_, Vec<WireTable>, Vec<Digest>) =
            codec::decode(bytes, FILE_GROUPING_BYTES_MAX)?;
        let tables: Vec<_> = tables
            .into_iter()
            .map(|(name, parts, patterns, renamed)| StatedTable { name, parts, patterns, renamed })
            .collect();

        let mut seen_names = BTreeSet::new();
        let are_tables_valid = tables.len() <= FILES_PER_DATASET_MAX
            && tables
                .iter()
                .all(|table| is_file_name(&table.name) && seen_names.insert(&table.name));

        let mut seen_files = BTreeSet::new();
        let mut files = tables.iter().flat_map(|table| &table.parts).chain(&separate);
        if !are_tables_valid || !files.all(|file| seen_files.insert(file)) {
            return Err(CodecError::Invalid("an invalid or repeated table, or a repeated file"));
        }
        Ok(Self { dataset, tables, separate })
    }

    /// Returns the statement that publishes it.
    pub fn statement(&self) -> Statement {
        Statement { iri: Self::iri(&self.dataset), kind: Self::KIND, body: self.encode() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn valid_grouping() -> FileGrouping {
        let table = StatedTable {
            name: "t".to_owned(),
            parts: vec![Digest::from_bytes([1; 32])],
            patterns: vec!["*".to_owned()],
            renamed: vec![("a".to_owned(), "b".to_owned())],
        };
        let separate = vec![Digest::from_bytes([2; 32])];
        FileGrouping { dataset: EntityId::from_bytes([3; 16]), tables: vec![table], separate }
    }

    #[test]
    fn the_encoding_is_fixed() {
        let grouping = FileGrouping {
            dataset: EntityId::from_bytes([3; 16]),
            tables: vec![StatedTable {
                name: "t".to_owned(),
                parts: vec![Digest::from_bytes([1; 32])],
                patterns: vec!["*".to_owned()],
                renamed: vec![("a".to_owned(), "b".to_owned())],
            }],
            separate: vec![Digest::from_bytes([2; 32])],
        };
        let cbor: [&[u8]; 6] = [
            b"\x83\x50",
            &[3; 16], // the dataset
            b"\x81\x84\x61t\x81\x58\x20",
            &[1; 32], // the table's part
            b"\x81\x61*\x81\x82\x61a\x61b\x81\x58\x20",
            &[2; 32], // the separate part
        ];

        assert_eq!(grouping.encode(), cbor.concat());
        assert_eq!(FileGrouping::decode(&cbor.concat()), Ok(grouping));
        assert_eq!(FileGrouping::KIND.number(), 15);
    }

    #[test]
    fn an_ambiguous_or_oversized_body_is_refused() {
        type Spoil = fn(&mut FileGrouping);
        let defects: [(&str, Spoil); 4] = [
            ("a part both grouped and separate", |body| {
                body.separate = body.tables[0].parts.clone();
            }),
            ("an invalid table name", |body| body.tables[0].name = "*".to_owned()),
            ("two tables with one name", |body| {
                let name = body.tables[0].name.clone();
                body.tables.push(StatedTable { name, ..StatedTable::default() });
            }),
            ("too many bytes", |body| {
                body.tables[0].patterns.push("*".repeat(FILE_GROUPING_BYTES_MAX));
            }),
        ];

        for (defect, spoil) in defects {
            let mut body = valid_grouping();
            spoil(&mut body);
            assert!(FileGrouping::decode(&body.encode()).is_err(), "{defect}");
        }
    }
}
