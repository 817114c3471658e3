//! The node's side of an inventory: merges its rows with the published datasets, and exports them.
//!
//! Invariant: rows are merged under the publishing lock before they are planned, so a property
//! that has no column keeps its newest value, however long ago the file was parsed.

use std::sync::Arc;

use dela_catalogue::check::CheckOptions;
use dela_catalogue::import::Entry;
use dela_catalogue::inventory::{self, Published, ROWS_MAX};
use dela_catalogue::language::Language;
use dela_catalogue::reading::Reading;
use dela_protocol::api::DatasetKind;
use dela_protocol::record::RecordKind;

use crate::publish::{PublishError, Publisher, default_publisher, refused, title_of};
use crate::query::{Index, IndexError, dataset_kind, description};
use crate::sandbox::ReadError;

/// Returns the agency's own datasets, services, series and catalogues, hidden ones included.
fn own_entries(index: &Index) -> Result<Vec<Entry>, IndexError> {
    let marks = index.own_marks()?;
    let mut entries = Vec::new();
    for record in index.reader().records(&index.own()) {
        let record = record?;
        let kind = record.kind();
        let is_catalogue_entry = dataset_kind(kind).is_some_and(|kind| kind != DatasetKind::Note);
        if is_catalogue_entry && !marks.is_listed(&record.entity()) {
            entries.extend(description(&record)?.map(|description| Entry { kind, description }));
        }
    }
    Ok(entries)
}

impl Publisher {
    /// Turns the rows of an inventory into datasets by merging them with the current catalogue.
    /// Returns any other reading unchanged.
    pub async fn merge_inventory(
        &self,
        reading: Arc<Reading>,
        options: CheckOptions,
    ) -> Result<Arc<Reading>, PublishError> {
        if !inventory::has_rows(&reading) {
            return Ok(reading);
        }
        self.blocking(move |Self { index, .. }| {
            let published =
                Published::new(index.own(), default_publisher(index)?, own_entries(index)?);
            let merged = inventory::merge(&reading, &published, options);
            Ok(Arc::new(merged.map_err(ReadError::Unreadable)?))
        })
        .await
    }

    /// Returns the agency's datasets as the rows of an inventory, sorted by title. Reads the disk.
    pub fn inventory_rows(&self, language: Language) -> Result<Vec<Vec<String>>, PublishError> {
        // An export of a partial catalogue would withdraw the rest when it is imported.
        self.refuse_while_recovering()?;
        let mut datasets = own_entries(&self.index)?;
        datasets.retain(|entry| entry.kind == RecordKind::Dataset);
        if datasets.len() > ROWS_MAX {
            return Err(refused(
                format!("an inventory can have at most {ROWS_MAX} datasets"),
                "export the catalogue as RDF instead",
            ));
        }
        datasets.sort_by_cached_key(|entry| title_of(&entry.description).to_lowercase());
        Ok(datasets.iter().map(|entry| inventory::export(&entry.description, language)).collect())
    }
}
