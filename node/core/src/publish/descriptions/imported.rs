//! The entries that imports have created, which are the only ones that an import withdraws.
//!
//! An import also adopts the published entries that it describes under an IRI of the agency's own
//! choosing. That is how it regains its entries if this list is lost.

use std::collections::BTreeSet;
use std::io;
use std::path::PathBuf;

use dela_catalogue::reading::Reading;
use dela_os::state_file::StateFile;
use dela_protocol::id::EntityId;

use super::plan::PublishedEntries;
use crate::publish::Publisher;

const NAME: &str = "imported";
const FILE: StateFile<BTreeSet<EntityId>> = StateFile::declared(NAME);

impl Publisher {
    fn imported_path(&self) -> PathBuf {
        self.own_files.data.join(NAME)
    }

    fn stored_imported(&self) -> io::Result<BTreeSet<EntityId>> {
        Ok(FILE.read(&self.imported_path())?.present().unwrap_or_default())
    }

    /// Returns the entries that belong to imports once `reading` is imported. Reads the disk.
    pub(in crate::publish) fn imported_with(
        &self,
        reading: &Reading,
        published: &PublishedEntries,
    ) -> io::Result<BTreeSet<EntityId>> {
        let own = self.index.own();
        let derived_prefix = format!("urn:dela:{own}:");
        let mut imported = self.stored_imported()?;
        imported.retain(|id| published.kind(id).is_some());

        for entry in &reading.statements {
            let id = entry.entity(&own);
            let is_new = published.kind(&id).is_none();
            if is_new || !entry.iri.starts_with(&derived_prefix) {
                imported.insert(id);
            }
        }
        Ok(imported)
    }

    /// Stores the entries that belong to imports. The caller holds the publishing lock.
    pub(in crate::publish) fn store_imported(
        &self,
        imported: &BTreeSet<EntityId>,
    ) -> io::Result<()> {
        if self.stored_imported()? == *imported {
            return Ok(());
        }
        FILE.write(&self.imported_path(), imported)
    }

    /// Records that a person creates an entry, whose id an import may have used before.
    pub(super) fn forget_imported(&self, id: &EntityId) -> io::Result<()> {
        let mut imported = self.stored_imported()?;
        if imported.remove(id) { FILE.write(&self.imported_path(), &imported) } else { Ok(()) }
    }
}
