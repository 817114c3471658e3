//! The time at which a dataset, or one of its files, last changed.
//!
//! Invariant: a corrected schema or a removed edition moves the time forward, as a new edition does.

use dela_catalogue::shared_files::{changed_at, last_change};
use dela_protocol::dcat::Resource;
use dela_protocol::edition::{DataFile, Editions};
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::table_schema::FileSchemas;
use dela_protocol::time::Timestamp;
use dela_store::Reader;

use super::{Index, IndexError};

fn signed_at(
    reader: &Reader,
    agency: &AgencyId,
    iri: &str,
) -> Result<Option<Timestamp>, IndexError> {
    Ok(reader.newest_of(agency, &EntityId::of(agency, iri))?.map(|record| record.issued_at()))
}

/// Returns when a dataset's description, files or schemas last changed. `described_at` is the time at
/// which its description was signed.
pub(super) fn dataset_changed_at(
    reader: &Reader,
    (agency, dataset): (&AgencyId, &EntityId),
    described_at: Timestamp,
    resource: &Resource,
    files: &[DataFile],
) -> Result<Timestamp, IndexError> {
    let mut latest = changed_at(described_at, resource, files);
    // The first copy of a link is no change to the data.
    if !files.is_empty() && last_change(resource, files).is_none() {
        return Ok(latest);
    }

    let schema_iris = files.iter().map(|file| FileSchemas::iri(dataset, &file.name));
    for iri in schema_iris.chain([Editions::iri(dataset)]) {
        latest = latest.max(signed_at(reader, agency, &iri)?.unwrap_or(latest));
    }
    Ok(latest)
}

impl Index {
    /// Returns when a dataset with these public files last changed. Reads the disk.
    #[doc(hidden)]
    pub fn dataset_changed_at(
        &self,
        named: (&AgencyId, &EntityId),
        described_at: Timestamp,
        resource: &Resource,
        files: &[DataFile],
    ) -> Result<Timestamp, IndexError> {
        dataset_changed_at(self.reader(), named, described_at, resource, files)
    }

    /// Returns when a file last got another edition or schema. Reads the disk.
    #[doc(hidden)]
    pub fn file_changed_at(
        &self,
        (agency, dataset): (&AgencyId, &EntityId),
        file: &DataFile,
    ) -> Result<Option<Timestamp>, IndexError> {
        let schemas = signed_at(self.reader(), agency, &FileSchemas::iri(dataset, &file.name))?;
        Ok(schemas.max(file.newest().map(|edition| edition.issued_at)))
    }
}
