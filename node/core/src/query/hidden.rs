//! The list of entries that the operator has hidden. They are stored and replicated like other
//! entries, but this node does not display them.
//!
//! Invariants: a request for a hidden entry returns the reason why it is hidden. The list is stored
//! in a file, and the node refuses to start if that file is unreadable, so that no entry reappears
//! by accident.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use dela_protocol::api::{HiddenEntry, HiddenList};
use dela_protocol::id::{AgencyId, EntityId};
use parking_lot::RwLock;

use super::DatasetName;
use crate::policy;
use crate::policy::PolicyFileError;

/// The file in the data folder.
const FILE_NAME: &str = "hidden.json";

/// The entries that are hidden on this node. Clones share their state.
#[derive(Debug, Clone, Default)]
pub struct Hidden {
    entries: Arc<RwLock<BTreeMap<EntityId, HiddenEntry>>>,
}

impl Hidden {
    /// Reads the list from a data folder.
    ///
    /// # Errors
    ///
    /// Fails if the file exists but is unreadable or invalid.
    pub fn open(folder: &Path) -> Result<Self, PolicyFileError> {
        let list: HiddenList = policy::read_list(folder.join(FILE_NAME), "to unhide all entries")?;
        let hidden = Self::default();
        hidden.replace(&list);
        Ok(hidden)
    }

    /// Writes a list to a data folder.
    pub(crate) fn write(folder: &Path, list: &HiddenList) -> Result<(), PolicyFileError> {
        policy::write_list(folder.join(FILE_NAME), list)
    }

    /// Replaces the list in memory.
    pub(crate) fn replace(&self, list: &HiddenList) {
        // The id follows from the agency and the IRI, so damage to one of them reveals nothing.
        let entries = list.hidden.iter().flat_map(|entry| {
            [entry.id, EntityId::of(&entry.agency, &entry.iri)].map(|id| (id, entry.clone()))
        });
        *self.entries.write() = entries.collect();
    }

    /// Returns the list's item for an entry, if it is hidden.
    pub fn of(&self, id: &EntityId) -> Option<HiddenEntry> {
        self.entries.read().get(id).cloned()
    }

    /// Returns whether an entry is hidden.
    pub fn hides(&self, id: &EntityId) -> bool {
        self.entries.read().contains_key(id)
    }

    /// Returns the hidden entries that match a name.
    pub fn named(&self, name: &DatasetName) -> Vec<HiddenEntry> {
        let fits = |entry: &HiddenEntry| match name {
            DatasetName::Id(id) => self.of(id).is_some_and(|known| known.id == entry.id),
            DatasetName::Prefix(digits) => entry.id.to_string().starts_with(digits),
            DatasetName::Iri(iri) => entry.iri == *iri,
        };
        self.list().hidden.into_iter().filter(fits).collect()
    }

    /// Returns the ids of an agency's hidden entries.
    pub fn among(&self, agency: &AgencyId) -> Vec<EntityId> {
        let entries = self.entries.read();
        entries.iter().filter(|(_, entry)| entry.agency == *agency).map(|(id, _)| *id).collect()
    }

    /// Returns all hidden entries.
    pub fn list(&self) -> HiddenList {
        let entries = self.entries.read();
        let listed = entries.iter().filter(|(id, entry)| entry.id == **id);
        HiddenList { hidden: listed.map(|(_, entry)| entry.clone()).collect() }
    }
}

#[cfg(test)]
mod tests {
    use dela_protocol::time::Timestamp;

    use super::*;

    #[test]
    fn nothing_is_hidden_at_first() {
        let folder = tempfile::tempdir().unwrap();
        assert_eq!(Hidden::open(folder.path()).unwrap().list(), HiddenList::default());
    }

    #[test]
    fn a_stored_entry_is_found_by_its_id_or_iri() {
        let folder = tempfile::tempdir().unwrap();
        let entry = HiddenEntry {
            id: EntityId::from_bytes([7; 16]),
            agency: AgencyId::from_bytes([8; 32]),
            iri: "urn:x:7".to_owned(),
            title: String::new(),
            reason: "Personuppgifter".to_owned(),
            at: Timestamp::default(),
        };
        Hidden::write(folder.path(), &HiddenList { hidden: vec![entry.clone()] }).unwrap();

        let hidden = Hidden::open(folder.path()).unwrap();

        assert_eq!(hidden.of(&entry.id), Some(entry.clone()));
        // That id is not the one of its IRI, as after damage, so both are hidden.
        assert!(hidden.hides(&EntityId::of(&entry.agency, &entry.iri)));
        assert_eq!(hidden.named(&DatasetName::Iri(entry.iri.clone())), [entry]);
    }

    #[test]
    fn an_invalid_file_is_named_with_a_remedy() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join(FILE_NAME), "{\"hidden\": 7}").unwrap();

        let error = Hidden::open(folder.path()).unwrap_err().to_string();

        assert!(error.contains("hidden.json"), "{error}");
        assert!(error.contains("remove it"), "{error}");
    }
}
