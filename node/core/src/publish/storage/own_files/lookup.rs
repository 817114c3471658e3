//! Reads the signed state of one of the agency's files: its editions, schemas and removals.

use std::sync::Arc;

use dela_protocol::edition::DataFile;
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::removal::{RemovalSet, name_hash};
use dela_protocol::time::Timestamp;
use dela_tables::schema::TableSchema;

use super::OwnFiles;
use crate::files::cache::DatasetRef;
use crate::files::tables::edition_schema;
use crate::publish::PublishError;
use crate::query::IndexError;

impl OwnFiles {
    pub(crate) fn signed_file(
        &self,
        dataset: EntityId,
        name: &str,
    ) -> Result<DataFile, PublishError> {
        let found = self.signed(&dataset)?.into_iter().find(|file| file.name == name);
        found.ok_or_else(|| PublishError::NoFile(name.to_owned()))
    }

    /// Returns the signed schemas of an edition of one of the agency's files.
    pub(crate) fn signed_schemas(
        &self,
        dataset: EntityId,
        name: &str,
        edition: &FileId,
    ) -> Result<Vec<TableSchema>, IndexError> {
        let named = DatasetRef { agency: self.index.own(), dataset };
        Ok(edition_schema(&self.index, named, name, edition)?.unwrap_or_default().tables)
    }

    /// Returns when a file, or an edition of it, was last removed.
    pub(crate) fn last_removal(&self, dataset: EntityId, name: &str) -> Option<Timestamp> {
        let set = self.own_removals()?;
        let name = name_hash(name);
        set.removals()
            .filter(|removal| removal.dataset == dataset && removal.name == name)
            .map(|removal| removal.removed_at)
            .max()
    }

    /// Returns the time of the agency's latest removal, or zero. Every later one has a later time,
    /// whatever the clock shows.
    pub(crate) fn latest_removal(&self) -> Timestamp {
        let set = self.own_removals();
        let removals = set.iter().flat_map(|set| set.removals());
        removals.map(|removal| removal.removed_at).max().unwrap_or_default()
    }

    pub(crate) fn own_removals(&self) -> Option<Arc<RemovalSet>> {
        self.index.reader().removals().of(&self.index.own())
    }
}
