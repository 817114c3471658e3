//! Keeps the earlier editions of redacted files privately, once they may no longer be public.
//!
//! Invariant: a file keeps as many editions here as it would have kept in public.

use std::collections::BTreeSet;
use std::io;

use dela_protocol::edition::DataFile;
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::limits::EDITIONS_PER_FILE_MAX;

use super::{OwnFiles, TrashEntry, TrashOrigin, TrashReason};
use crate::publish::PublishError;

impl OwnFiles {
    /// Returns the trash entries with the superseded editions of a file, newest first.
    pub(crate) fn superseded(&self, dataset: EntityId, name: &str) -> io::Result<Vec<TrashEntry>> {
        let is_of_file =
            |origin: &TrashOrigin| origin.dataset == dataset && origin.file.name == name;
        let mut entries = self.trash.entries()?;
        entries.retain(|entry| entry.is_superseded() && entry.origin().is_some_and(is_of_file));
        Ok(entries)
    }

    /// Returns the hashes of those editions.
    #[doc(hidden)]
    pub fn superseded_editions(&self, dataset: EntityId, name: &str) -> io::Result<Vec<FileId>> {
        Ok(self.superseded(dataset, name)?.into_iter().flat_map(|entry| entry.editions).collect())
    }

    /// Puts the editions of `file` into the trash, each on its own, before they lose their record. The
    /// edition `kept` outlasts the limit.
    pub(crate) fn trash_superseded(
        &self,
        dataset: EntityId,
        file: &DataFile,
        kept: Option<FileId>,
    ) -> Result<(), PublishError> {
        let mut added = BTreeSet::new();
        for edition in file.editions.iter().rev().filter(|edition| added.insert(edition.file)) {
            let file = DataFile { name: file.name.clone(), editions: vec![edition.clone()] };
            let origin = self.origin_of(dataset, file)?;
            self.trash.add(&self.files, &[edition.file], Some(origin), TrashReason::Superseded)?;
        }

        for old in self.superseded(dataset, &file.name)?.iter().skip(EDITIONS_PER_FILE_MAX) {
            if kept.is_none_or(|kept| !old.editions.contains(&kept)) {
                old.delete()?;
            }
        }
        Ok(())
    }
}
