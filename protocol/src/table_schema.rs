//! Table schemas: an agency's signed statement of how the editions of one file are read.
//!
//! One record covers one file of a dataset. Each schema is a JSON text that this crate does not
//! interpret. Release 0.1.0 stores and forwards the record as one of an unknown kind.
//!
//! Invariant: a record of this kind is valid whatever its body, as it is in release 0.1.0, so that
//! all nodes keep the same records. Readers ignore a body that cannot be decoded.

use crate::codec::{self, CodecError};
use crate::id::{EntityId, FileId};
use crate::limits::{EDITIONS_PER_FILE_MAX, RECORD_BYTES_MAX};
use crate::record::{LaterKind, RecordKind, Statement};

/// The body of a record of kind [`FileSchemas::KIND`].
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct FileSchemas {
    /// The dataset.
    pub dataset: EntityId,
    /// The name of the file.
    pub name: String,
    /// The names of the files that this one has replaced, newest first.
    pub former_names: Vec<String>,
    /// The schema of each edition as JSON, newest first.
    pub editions: Vec<(FileId, String)>,
}

impl FileSchemas {
    /// The record kind. It is not a separate variant, because programs match on [`RecordKind`].
    pub const KIND: RecordKind = LaterKind::FileSchemas.record_kind();

    /// Creates a body without editions.
    pub fn new(dataset: EntityId, name: &str) -> Self {
        Self { dataset, name: name.to_owned(), former_names: Vec::new(), editions: Vec::new() }
    }

    /// Returns the IRI of the record for a file.
    pub fn iri(dataset: &EntityId, name: &str) -> String {
        format!("urn:dela:schemas:{dataset}:{}", blake3::hash(name.as_bytes()).to_hex())
    }

    /// Returns the dataset that such an IRI belongs to.
    #[doc(hidden)]
    pub fn dataset_of(iri: &str) -> Option<EntityId> {
        iri.strip_prefix("urn:dela:schemas:")?.split(':').next()?.parse().ok()
    }

    /// Returns the schema of an edition.
    pub fn of(&self, edition: &FileId) -> Option<&str> {
        self.editions.iter().find(|(file, _)| file == edition).map(|(_, json)| json.as_str())
    }

    /// Returns the canonical encoding.
    pub fn encode(&self) -> Vec<u8> {
        codec::encode(&(&self.dataset, &self.name, &self.former_names, &self.editions))
    }

    /// Decodes a body.
    ///
    /// # Errors
    ///
    /// If the bytes are not a body, or list more editions or names than a file keeps.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let (dataset, name, former_names, editions) = codec::decode(bytes, RECORD_BYTES_MAX)?;
        let schemas = Self { dataset, name, former_names, editions };
        if schemas.editions.len().max(schemas.former_names.len()) > EDITIONS_PER_FILE_MAX {
            return Err(CodecError::Invalid("schemas of more editions than a file keeps"));
        }
        Ok(schemas)
    }

    /// Returns the statement that publishes it.
    pub fn statement(&self) -> Statement {
        let iri = Self::iri(&self.dataset, &self.name);
        Statement { iri, kind: Self::KIND, body: self.encode() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn schemas() -> FileSchemas {
        let mut schemas = FileSchemas::new(EntityId::from_bytes([3; 16]), "a.csv");
        schemas.former_names.push("b".to_owned());
        schemas.editions.push((FileId::from_bytes([1; 32]), "{}".to_owned()));
        schemas
    }

    #[test]
    fn the_encoding_is_fixed() {
        let mut schemas = FileSchemas::new(EntityId::from_bytes([3; 16]), "a.csv");
        schemas.former_names.push("b".to_owned());
        schemas.editions.push((FileId::from_bytes([1; 32]), "{}".to_owned()));
        let cbor: [&[u8]; 5] =
            [&[0x84, 0x50], &[3; 16], b"\x65a.csv\x81\x61b\x81\x82\x58\x20", &[1; 32], b"\x62{}"];

        assert_eq!(schemas.encode(), cbor.concat());
        assert_eq!(FileSchemas::decode(&cbor.concat()), Ok(schemas));
        assert_eq!(FileSchemas::KIND.number(), 9);
    }

    #[test]
    fn more_editions_than_a_file_keeps_are_refused() {
        let mut schemas = schemas();
        schemas.editions = vec![schemas.editions[0].clone(); EDITIONS_PER_FILE_MAX + 1];
        assert!(FileSchemas::decode(&schemas.encode()).is_err());
    }
}
