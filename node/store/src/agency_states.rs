//! The state of each agency as of its entries' last changes in the log. The driver defines it.

use dela_protocol::id::AgencyId;

use crate::{SledStore, StoreError};

fn key(agency: &AgencyId) -> Vec<u8> {
    [b"agency-state/".as_slice(), agency.as_bytes()].concat()
}

impl SledStore {
    /// Returns the stored state of an agency.
    #[doc(hidden)]
    pub fn agency_state(&self, agency: &AgencyId) -> Result<Option<Vec<u8>>, StoreError> {
        let shared = &self.shared;
        let stored = shared.read(|| Ok(shared.tables.trees()?.meta.get(key(agency))?))?;
        Ok(stored.map(|state| state.to_vec()))
    }

    /// Stores the state of an agency.
    #[doc(hidden)]
    pub fn set_agency_state(&self, agency: &AgencyId, state: &[u8]) -> Result<(), StoreError> {
        let trees = self.shared.tables.trees();
        let written = trees.and_then(|trees| Ok(trees.meta.insert(key(agency), state)?));
        self.shared.note_damage(written).map(drop)
    }
}
