//! Puts a removed edition back among the earlier editions of its file.
//!
//! Invariant: the newest edition stays the newest, and no other edition expires.

use core::time::Duration;

use dela_protocol::api::{EditionReport, Extended, UploadNotices};
use dela_protocol::edition::Editions;
use dela_protocol::limits::{DESCRIPTION_BYTES_MAX, EDITIONS_PER_FILE_MAX};
use dela_tables::redaction::is_redacted;

use super::{RecoverRequest, TrashError};
use crate::files::cache::DatasetRef;
use crate::files::tables::file_schemas;
use crate::publish::editions::UploadReport;
use crate::publish::storage::own_files::TrashEntry;
use crate::publish::{PublishGuard, Publisher};

impl Publisher {
    /// Returns whether an entry is one removed edition of the file `name`, which has a later edition
    /// and room for another.
    pub(super) fn is_earlier_edition(
        &self,
        entry: &TrashEntry,
        editions: &Editions,
        name: &str,
    ) -> bool {
        let file = editions.files.iter().find(|file| file.name == name);
        let Some((origin, file)) = entry.origin().zip(file) else { return false };
        let [removed] = &origin.file.editions[..] else { return false };

        // After the removal of a whole file, another file may have taken its name.
        let is_retracted = self.own_files.own_removals().is_some_and(|set| {
            set.retracting(origin.dataset, name, removed.issued_at).next().is_some()
        });
        let is_same_file =
            origin.dataset == editions.dataset && origin.file.name == name && !is_retracted;

        entry.is_kept_by_removal()
            && is_same_file
            && file.editions.len() < EDITIONS_PER_FILE_MAX
            && file.editions.iter().all(|edition| edition.file != removed.file)
            && file.newest().is_some_and(|newest| newest.issued_at > removed.issued_at)
    }
}

impl PublishGuard {
    /// Publishes an entry for which [`Publisher::is_earlier_edition`] holds.
    pub(super) async fn recover_earlier(
        &self,
        entry: TrashEntry,
        mut editions: Editions,
        name: String,
        request: &RecoverRequest,
    ) -> Result<UploadReport, TrashError> {
        let publisher = &self.publisher;
        let dataset = editions.dataset;
        let read = publisher.read_trashed(&entry, &name, request).await?.pop();
        let mut file = read.ok_or_else(|| TrashError::NotFound(name.clone()))?;

        // The difference between two editions of a redacted file could show what is hidden.
        let was_redacted =
            file.contents.schema.as_ref().is_some_and(|schema| is_redacted(&schema.tables));
        if was_redacted
            || publisher.rules_since_removal(dataset, &entry, &mut file, request).await?.is_some()
        {
            return Err(TrashError::NameTaken(name));
        }

        let mut edition = file.edition.clone();
        edition.tables.clear();
        // Its removal covers the time at which it was issued.
        edition.issued_at = edition.issued_at.after(Duration::from_millis(1));
        for listed in editions.files.iter_mut().filter(|listed| listed.name == name) {
            let later =
                listed.editions.iter().take_while(|other| other.issued_at >= edition.issued_at);
            listed.editions.insert(later.count(), edition.clone());
        }

        let mut statements = vec![editions.statement()];
        let named = DatasetRef { agency: publisher.index.own(), dataset };
        let file_name = name.clone();
        let signed =
            self.blocking(move |this| Ok(file_schemas(&this.index, named, &file_name)?)).await?;
        if let Some((mut schemas, mut schema)) = signed.zip(file.contents.schema.clone()) {
            schema.chart = None;
            schemas.editions.push((edition.file, schema.encode()));
            // An edition whose schema does not fit is read by inference, like other old ones.
            if schemas.encode().len() <= DESCRIPTION_BYTES_MAX {
                statements.insert(0, schemas.statement());
            }
        }

        drop(self.store(file).await?);
        self.send(statements).await?;
        publisher.delete_recovered(entry).await?;
        let base = EditionReport { dataset, name, is_new: false, edition, no_table: None };
        Ok(Extended { base, more: UploadNotices::default() })
    }
}
