//! Finds the public editions that show something that their file now hides.
//!
//! The difference between two editions points out what was hidden. So an earlier edition of a redacted
//! file may stay public only while the newest has all its rows and columns.

use std::collections::BTreeSet;

use dela_files::EditionSchema;
use dela_protocol::edition::DataFile;
use dela_protocol::id::{EntityId, FileId};
use dela_tables::redaction::is_redacted;

use super::Redactor;
use crate::files::cache::DatasetRef;
use crate::files::tables::file_schemas;
use crate::publish::PublishError;
use crate::publish::editions::earlier_editions;

/// The public data of a dataset that its redaction has not reached.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Exposure {
    /// The files whose public edition is older than one of their rules.
    pub unredacted: Vec<String>,
    /// The files that have earlier editions with more data, and those editions. Only an earlier release
    /// leaves such editions public.
    pub earlier: Vec<(String, BTreeSet<FileId>)>,
}

impl Redactor {
    /// Returns the datasets that have stored rules.
    pub(crate) fn redacted_datasets(&self) -> Result<BTreeSet<EntityId>, PublishError> {
        Ok(BTreeSet::from_iter(self.own_files.states.find(|summary| summary.has_rules)?))
    }

    /// Returns what a dataset still shows.
    pub fn exposure(&self, dataset: EntityId) -> Result<Exposure, PublishError> {
        let dataset_rules = self.dataset_rules(dataset)?;
        let mut exposure = Exposure::default();
        for file in &dataset_rules.files {
            let rules = dataset_rules.of(&file.name)?;
            let has_unapplied_rules = rules.unapplied(&rules.redaction.rules).next().is_some();
            if has_unapplied_rules && !rules.is_lost {
                exposure.unredacted.push(file.name.clone());
            }
            let editions = self.revealing_after(dataset, &file.name, file, None)?;
            if !editions.is_empty() {
                exposure.earlier.push((file.name.clone(), editions));
            }
        }
        Ok(exposure)
    }

    /// Returns the earlier editions of a file that show more than its newest. `newest` is the schema of
    /// that edition, if it is not yet signed with the others under `signed_name`.
    pub(crate) fn revealing_after(
        &self,
        dataset: EntityId,
        signed_name: &str,
        file: &DataFile,
        newest: Option<EditionSchema>,
    ) -> Result<BTreeSet<FileId>, PublishError> {
        let dataset_ref = DatasetRef { agency: self.index.own(), dataset };
        let signed_schemas = file_schemas(&self.index, dataset_ref, signed_name)?;
        let schema_of = |hash: &FileId| EditionSchema::decode(signed_schemas.as_ref()?.of(hash)?);
        let is_unsigned = newest.is_some();
        let newest = newest.or_else(|| schema_of(&file.newest()?.file));
        let Some(mut later) = newest.filter(|schema| is_redacted(&schema.tables)) else {
            return Ok(BTreeSet::new());
        };

        // Each schema has the counts of its changes, so the chain needs no file to be read.
        let mut revealing = BTreeSet::from_iter(earlier_editions(file));
        while let Some(changes) = later.changes
            && let Some(earlier) = schema_of(&changes.since)
            && has_all_data_of(&later, &earlier)
            && revealing.remove(&changes.since)
        {
            later = earlier;
        }

        // The chain to a kept edition ends where those after it have expired. Each of them had all its
        // rows, so it is enough that the newest has all those of the previous one.
        let previous = file.editions.get(1);
        let covers_previous = previous.is_some_and(|edition| !revealing.contains(&edition.file));
        if !is_unsigned || covers_previous {
            let state = self.own_files.state(dataset)?;
            if let Some(stored) = state.file(signed_name) {
                revealing.retain(|hash| !stored.kept.contains(hash));
            }
        }
        Ok(revealing)
    }
}

/// Returns whether an edition is known to have all rows and columns of the one before it.
fn has_all_data_of(later: &EditionSchema, earlier: &EditionSchema) -> bool {
    // Only main tables are compared.
    let [new] = later.tables.as_slice() else { return false };
    let [old] = earlier.tables.as_slice() else { return false };

    let has_column = |name: &String| new.columns.iter().any(|column| column.name == *name);
    let has_all_columns = old.columns.iter().all(|column| has_column(&column.name));
    let has_all_rows = later
        .changes
        .is_some_and(|changes| changes.counts.removed == 0 && changes.counts.changed == 0);
    has_all_rows && has_all_columns && is_redacted(&earlier.tables)
}
