//! Finds out where a dataset has moved, and which of the entries with its IRI counts.
//!
//! Invariants: only the former publisher's consent leads from its entry to another. A successor's
//! statement affects only its own entry, unless the council has named it.

use std::collections::BTreeSet;

use dela_protocol::federation::Standing;
use dela_protocol::handover::Handover;
use dela_protocol::id::{AgencyId, EntityId};

use super::{DatasetName, Index, IndexError, dataset_kind};

/// The most handovers of one dataset that are followed. They may form a circle.
pub(super) const MOVES_MAX: usize = 8;

impl Index {
    /// Returns an agency's statements of copies, and its consents. Reads all its records.
    pub(crate) fn handovers(&self, agency: &AgencyId) -> Result<Vec<Handover>, IndexError> {
        let records = self.reader().records_of_kind(agency, Handover::KIND);
        let bodies =
            records.filter_map(|record| record.map(|record| Handover::of(&record)).transpose());
        Ok(bodies.collect::<Result<_, _>>()?)
    }

    fn handover(&self, agency: &AgencyId, iri: &str) -> Result<Option<Handover>, IndexError> {
        let record = self.reader().newest_of(agency, &EntityId::of(agency, iri))?;
        Ok(record.as_ref().and_then(Handover::of))
    }

    /// Returns an agency's statement that one of its entries is a copy.
    #[doc(hidden)]
    pub fn copy_statement(
        &self,
        agency: &AgencyId,
        entry: &EntityId,
    ) -> Result<Option<Handover>, IndexError> {
        self.handover(agency, &Handover::copy_iri(entry))
    }

    /// Returns the successor that an agency has named for one of its entries.
    #[doc(hidden)]
    pub fn successor(
        &self,
        agency: &AgencyId,
        entry: &EntityId,
    ) -> Result<Option<AgencyId>, IndexError> {
        Ok(self.handover(agency, &Handover::consent_iri(entry))?.map(|consent| consent.other))
    }

    fn is_published(&self, entry: &EntityId) -> Result<bool, IndexError> {
        Ok(self.reader().newest(entry)?.is_some_and(|record| dataset_kind(record.kind()).is_some()))
    }

    /// Returns the successor that the council has named for a revoked agency.
    pub(super) fn named_successor(&self, agency: &AgencyId) -> Option<AgencyId> {
        match self.live_federation().member(agency)?.standing {
            Standing::Revoked { successor, .. } => successor,
            _ => None,
        }
    }

    /// Returns the named successor of a revoked agency, if it has copied an entry. It may have withdrawn
    /// its copy or handed it on since.
    fn inheritor(&self, former: &AgencyId, iri: &str) -> Result<Option<AgencyId>, IndexError> {
        let Some(heir) = self.named_successor(former) else { return Ok(None) };
        let entry = EntityId::of(&heir, iri);
        let has_copied = self.copy_statement(&heir, &entry)?.is_some()
            || self.successor(&heir, &entry)?.is_some_and(|next| next != *former);
        Ok(has_copied.then_some(heir))
    }

    /// Returns whether an agency's copy has not taken the place of its original.
    pub(crate) fn is_pending(
        &self,
        agency: &AgencyId,
        copy: &Handover,
    ) -> Result<bool, IndexError> {
        let former = &copy.other;
        let original = copy.other_entry();
        let is_published = self.is_published(&original)?;
        if let Some(consent) = self.handover(former, &Handover::consent_iri(&original))? {
            // The dataset may have returned since an earlier consent.
            let copy_digest = copy.copy.map(|(_, digest)| digest);
            let is_for_earlier_copy = is_published && consent.accepts != copy_digest;
            return Ok(consent.other != *agency || is_for_earlier_copy);
        }

        // Nobody can consent if the former publisher's records are gone.
        let has_record = self.reader().newest(&original)?.is_some();
        let is_withdrawn = has_record && !is_published;
        match self.inheritor(former, &copy.iri)? {
            Some(heir) => Ok(heir != *agency || is_withdrawn),
            None => Ok(has_record),
        }
    }

    /// Returns whether the former publisher has not consented to exactly this copy.
    pub(super) fn is_unconsented(
        &self,
        agency: &AgencyId,
        copy: &Handover,
    ) -> Result<bool, IndexError> {
        let published = copy.copy.map(|(_, published)| published);
        let consent = self.handover(&copy.other, &Handover::consent_iri(&copy.other_entry()))?;
        Ok(!consent.is_some_and(|consent| consent.other == *agency && consent.accepts == published))
    }

    /// Returns where an entry is published now, if its agency has handed it over and not taken it back.
    pub(crate) fn handed_over(
        &self,
        agency: &AgencyId,
        entry: &EntityId,
    ) -> Result<Option<EntityId>, IndexError> {
        let Some(consent) = self.handover(agency, &Handover::consent_iri(entry))? else {
            return Ok(None);
        };
        if self.copy_statement(agency, entry)?.is_some() {
            return Ok(None);
        }
        Ok(self.follow_consents(consent.other_entry())?.filter(|found| found != entry))
    }

    /// Returns whether an entry is left out of sums and portal exports: a copy without a consent, or an
    /// original whose place a copy has taken.
    pub(crate) fn is_secondary(&self, agency: &AgencyId, iri: &str) -> Result<bool, IndexError> {
        let entry = EntityId::of(agency, iri);
        if self.inheritor(agency, iri)?.is_some() {
            return Ok(true);
        }
        match self.copy_statement(agency, &entry)? {
            Some(copy) => self.is_pending(agency, &copy),
            None => Ok(self.handed_over(agency, &entry)?.is_some()),
        }
    }

    /// Returns the IRIs of all such entries of an agency.
    pub(crate) fn secondary_iris(&self, agency: &AgencyId) -> Result<BTreeSet<String>, IndexError> {
        let mut iris = BTreeSet::new();
        for signer in self.named_successor(agency).iter().chain([agency]) {
            for Handover { iri, .. } in self.handovers(signer)? {
                if self.is_secondary(agency, &iri)? {
                    iris.insert(iri);
                }
            }
        }
        Ok(iris)
    }

    /// Returns the published entry that a withdrawn one was handed over to, or gave way to. This also works after the
    /// withdrawal has expired, if the name is a whole id.
    #[doc(hidden)]
    pub fn moved_to(&self, name: &DatasetName) -> Result<Option<EntityId>, IndexError> {
        let requested = match (name, self.records_named(name)?.as_slice()) {
            (DatasetName::Id(id), _) => *id,
            (_, [only]) => only.entity(),
            _ => return Ok(None),
        };
        if !self.is_published(&requested)?
            && let Some(entry) = self.in_place_of_listing(&requested)?
        {
            return Ok(self.follow_consents(entry)?.or(Some(entry)));
        }
        Ok(self.follow_consents(requested)?.filter(|found| *found != requested))
    }

    /// Follows consents to the first entry that is published.
    fn follow_consents(&self, mut entry: EntityId) -> Result<Option<EntityId>, IndexError> {
        for _ in 0..=MOVES_MAX {
            if self.is_published(&entry)? {
                return Ok(Some(entry));
            }
            let iri = Handover::consent_iri(&entry);
            let consents = self.records_about(&iri)?;
            let Some(consent) = consents.iter().find_map(Handover::of) else { break };
            if self.hidden().hides(&entry) {
                break;
            }
            entry = consent.other_entry();
        }
        Ok(None)
    }
}
