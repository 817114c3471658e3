//! Reads the signed state of one of the agency's files: its editions, schemas and removals.

use std::sync::Arc;

use dela_protocol::edition::DataFile;
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::removal::RemovalSet;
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

    /// Changes the agency's removals. They take effect at once, and the driver signs and stores them.
    pub(crate) fn change_removals(
        &self,
        change: impl Fn(&mut RemovalSet),
    ) -> Result<(), IndexError> {
        let reader = self.index.reader();
        let own = self.index.own();
        let catalogue = reader.catalogue(&own).ok_or(IndexError::Incomplete(own))?;
        reader.removals().change(&catalogue.agency, change);
        Ok(())
    }

    pub(crate) fn own_removals(&self) -> Option<Arc<RemovalSet>> {
        self.index.reader().removals().of(&self.index.own())
    }
}
