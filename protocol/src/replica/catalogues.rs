//! The collection of catalogue metadata for all agencies, kept separately from the records.
//!
//! Invariant: the method used to change a catalogue determines whether it must be saved. Saving it
//! and recomputing the digests of heads then happen automatically.

use core::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use crate::agency::Agency;
use crate::catalogue::Catalogue;
use crate::head::Head;
use crate::id::{AgencyId, Digest, FederationId};

/// The known catalogues, one for each agency.
#[derive(Debug, Default)]
pub(super) struct Catalogues {
    known: BTreeMap<AgencyId, Catalogue>,
    /// Catalogues whose metadata has changed and has not yet been saved.
    unsaved: BTreeSet<AgencyId>,
    digests: Digests,
}

/// Cached digests of all agencies' heads, which are cleared when a catalogue changes.
#[derive(Debug, Default)]
pub(super) struct Digests {
    /// The digest of the held heads.
    pub(super) held: OnceCell<Digest>,
    /// The digest of all known heads.
    pub(super) known: OnceCell<Digest>,
    /// The digests of the buckets of known heads, which a hub needs for each of its leaves.
    pub(super) buckets: OnceCell<Vec<[u8; 8]>>,
}

impl Catalogues {
    /// Creates the collection from the catalogues in the store.
    pub(super) fn from_stored(catalogues: Vec<Catalogue>) -> Self {
        let known = catalogues.into_iter().map(|catalogue| (catalogue.id(), catalogue)).collect();
        Self { known, ..Self::default() }
    }

    pub(super) fn get(&self, agency: &AgencyId) -> Option<&Catalogue> {
        self.known.get(agency)
    }

    pub(super) fn held_head(&self, agency: &AgencyId) -> Option<&Head> {
        self.get(agency)?.head.as_ref()
    }

    pub(super) fn claimed_head(&self, agency: &AgencyId) -> Option<&Head> {
        self.get(agency)?.claimed.as_ref()
    }

    pub(super) fn contains(&self, agency: &AgencyId) -> bool {
        self.known.contains_key(agency)
    }

    pub(super) fn len(&self) -> usize {
        self.known.len()
    }

    pub(super) fn agencies(&self) -> impl Iterator<Item = &AgencyId> {
        self.known.keys()
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Catalogue> {
        self.known.values()
    }

    pub(super) fn digests(&self) -> &Digests {
        &self.digests
    }

    /// Adds the catalogue of a new agency. It is saved with its first change.
    pub(super) fn begin(&mut self, catalogue: Catalogue) {
        self.known.entry(catalogue.id()).or_insert(catalogue);
    }

    /// Adds our own agency, whose key may have changed without the store being updated. Returns
    /// whether it has.
    pub(super) fn register_own(&mut self, agency: Agency, federation: &FederationId) -> bool {
        let id = agency.id();
        self.begin(Catalogue::new(agency.clone()));

        let is_rekeyed =
            self.get(&id).is_some_and(|stored| agency.preferred(&stored.agency).is_gt());
        if is_rekeyed && let Some(catalogue) = self.change(&id) {
            catalogue.rekey(agency, federation);
        }
        is_rekeyed
    }

    /// Replaces a catalogue with the one that the store has just committed, and returns the old
    /// one.
    pub(super) fn replace_with_committed(&mut self, catalogue: Catalogue) -> Option<Catalogue> {
        self.unsaved.remove(&catalogue.id());
        self.clear_digests();
        self.known.insert(catalogue.id(), catalogue)
    }

    /// Returns a catalogue for a change that must survive a restart, and marks it as unsaved.
    pub(super) fn change(&mut self, agency: &AgencyId) -> Option<&mut Catalogue> {
        let catalogue = self.known.get_mut(agency)?;
        self.unsaved.insert(*agency);
        self.digests = Digests::default();
        Some(catalogue)
    }

    /// Returns a catalogue for a change that need not be saved because it is rediscovered after a
    /// restart, such as a claimed head. Readers of the store do not see it.
    pub(super) fn change_unsaved(&mut self, agency: &AgencyId) -> Option<&mut Catalogue> {
        self.clear_digests();
        self.known.get_mut(agency)
    }

    /// Clears the cached digests, for example because the set of included agencies has changed.
    pub(super) fn clear_digests(&mut self) {
        self.digests = Digests::default();
    }

    /// Returns the unsaved catalogues and marks them as saved.
    pub(super) fn take_unsaved(&mut self) -> Vec<Catalogue> {
        let unsaved = core::mem::take(&mut self.unsaved);
        unsaved.iter().filter_map(|agency| self.known.get(agency).cloned()).collect()
    }
}
