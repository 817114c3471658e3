//! The collection of catalogue metadata for all agencies, kept separately from the records.
//!
//! Invariant: the method used to change a catalogue determines whether it must be saved. Saving it
//! and recomputing the digests of heads then happen automatically.

use core::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use crate::catalogue::Catalogue;
use crate::id::{AgencyId, Digest};

/// The catalogues a replica knows, one for each agency.
#[derive(Debug, Default)]
pub(super) struct Catalogues {
    known: BTreeMap<AgencyId, Catalogue>,
    /// Those that have changed beside their records, and not in the store yet.
    unsaved: BTreeSet<AgencyId>,
    digests: Digests,
}

/// Digests over the heads of all agencies, while none has changed since they were
/// asked for.
#[derive(Debug, Default)]
pub(super) struct Digests {
    /// Of the heads that are held.
    pub(super) held: OnceCell<Digest>,
    /// Of all that are known.
    pub(super) known: OnceCell<Digest>,
}

impl Catalogues {
    /// Returns what a store has kept.
    pub(super) fn stored(catalogues: Vec<Catalogue>) -> Self {
        let known = catalogues.into_iter().map(|one| (one.id(), one)).collect();
        Self { known, ..Self::default() }
    }

    pub(super) fn get(&self, agency: &AgencyId) -> Option<&Catalogue> {
        self.known.get(agency)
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

    /// Begins the catalogue of an agency that was not known. It is saved with the
    /// first that is taken in of it.
    pub(super) fn begin(&mut self, catalogue: Catalogue) {
        self.known.entry(catalogue.id()).or_insert(catalogue);
    }

    /// Replaces a catalogue by what the store has just committed, and returns what it
    /// was before.
    pub(super) fn committed(&mut self, catalogue: Catalogue) -> Option<Catalogue> {
        self.unsaved.remove(&catalogue.id());
        self.forget_digests();
        self.known.insert(catalogue.id(), catalogue)
    }

    /// Gives a catalogue out to be changed in what must outlive a restart.
    pub(super) fn change(&mut self, agency: &AgencyId) -> Option<&mut Catalogue> {
        let catalogue = self.known.get_mut(agency)?;
        self.unsaved.insert(*agency);
        self.digests = Digests::default();
        Some(catalogue)
    }

    /// Gives a catalogue out to be changed in what is learned again after a restart:
    /// a head that is only announced, how far signatures were checked.
    pub(super) fn note(&mut self, agency: &AgencyId) -> Option<&mut Catalogue> {
        self.forget_digests();
        self.known.get_mut(agency)
    }

    /// Has the digests made anew: which agencies count has changed.
    pub(super) fn forget_digests(&mut self) {
        self.digests = Digests::default();
    }

    /// Returns what is to be saved, each once.
    pub(super) fn take_unsaved(&mut self) -> Vec<Catalogue> {
        let unsaved = core::mem::take(&mut self.unsaved);
        unsaved.iter().filter_map(|agency| self.known.get(agency).cloned()).collect()
    }
}
