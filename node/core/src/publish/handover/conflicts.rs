//! Finds the entries of a handover that need a person, because no agency can change another's.

use std::collections::{BTreeMap, BTreeSet};

use dela_catalogue::vocabulary::is_restricted;
use dela_protocol::handover::Handover;
use dela_protocol::id::{EntityId, FileId};

use super::Entry;
use crate::files::availability::is_served;
use crate::publish::{PublishError, Publisher, refused, title_of};
use crate::query::{DatasetName, IndexError};

impl Publisher {
    /// Fails if the agency has handed an entry over, and the successor still publishes it.
    pub(in crate::publish) fn ensure_not_handed_over(
        &self,
        id: &EntityId,
    ) -> Result<(), PublishError> {
        let Some(new_id) = self.index.handed_over(&self.index.own(), id)? else { return Ok(()) };
        Err(refused(
            format!("the dataset has been handed over, and is now {new_id}"),
            "publish it at the successor's node, or take it back with `dela handover take`",
        ))
    }

    /// Returns the titles of the agency's copies that show what the former publisher has taken down or
    /// given to another agency.
    pub(crate) fn disowned_copies(&self) -> Result<Vec<String>, IndexError> {
        self.titles_where(|handover, copy| self.is_disowned(handover, copy))
    }

    fn is_disowned(&self, handover: &Handover, copy: &Entry) -> Result<bool, IndexError> {
        if handover.copy.is_none() {
            return Ok(false);
        }

        let former = handover.other;
        let awaits_consent = self.index.is_pending(&copy.named.agency, handover)?;
        let copied_hashes = copy.hashes();
        let removal_sets = self.index.reader().removals().of(&former);
        let original_id = handover.other_entry();
        let original = Entry::read(&self.index, former, &handover.iri)?;
        let original_hashes = original.as_ref().map_or_default(Entry::hashes);

        let has_removed_file = removal_sets.iter().flat_map(|set| set.removals()).any(|removal| {
            let is_only_in_copy =
                copied_hashes.contains(&removal.file) && !original_hashes.contains(&removal.file);
            // After its consent, the former publisher empties its trash, which is a removal too.
            let applies_to_copy = awaits_consent || removal.is_personal_data;
            removal.dataset == original_id && is_only_in_copy && applies_to_copy
        });

        let is_former_served = is_served(&self.index, &former);
        let is_taken_down = match original {
            Some(original) => is_restricted(&original.description) && !copied_hashes.is_empty(),
            None => true,
        };
        Ok(has_removed_file || (awaits_consent && (!is_former_served || is_taken_down)))
    }

    /// Returns the titles of the entries that were published again after their handover.
    pub(crate) fn republished_entries(&self) -> Result<Vec<String>, IndexError> {
        self.titles_where(|_, entry| {
            Ok(self.index.handed_over(&entry.named.agency, &entry.named.dataset)?.is_some())
        })
    }

    fn titles_where(
        &self,
        applies: impl Fn(&Handover, &Entry) -> Result<bool, IndexError>,
    ) -> Result<Vec<String>, IndexError> {
        let agency = self.index.own();
        let mut titles = Vec::new();
        for handover in self.index.handovers(&agency)? {
            if let Some(entry) = Entry::read(&self.index, agency, &handover.iri)?
                && applies(&handover, &entry)?
            {
                titles.push(title_of(&entry.description));
            }
        }
        Ok(titles)
    }

    /// Names the agencies whose copies have a file that this one has removed as personal data.
    pub(crate) fn copiers_of_personal_data(&self) -> Result<Vec<String>, IndexError> {
        let own = self.index.own();
        let removal_sets = self.index.reader().removals().of(&own);
        let mut removed: BTreeMap<EntityId, BTreeSet<FileId>> = BTreeMap::new();
        let removals = removal_sets.iter().flat_map(|set| set.removals());
        for removal in removals.filter(|removal| removal.is_personal_data) {
            removed.entry(removal.dataset).or_default().insert(removal.file);
        }

        let mut agency_names = BTreeSet::new();
        for (dataset, mut removed_hashes) in removed {
            if self.index.reader().newest(&dataset)?.is_none()
                || self.index.hidden().hides(&dataset)
            {
                continue;
            }
            let iri = self.iri_of(DatasetName::Id(dataset))?;
            let published_hashes =
                Entry::read(&self.index, own, &iri)?.map_or_default(|entry| entry.hashes());
            // An edition that this agency has since published again no longer counts as removed.
            removed_hashes.retain(|hash| !published_hashes.contains(hash));
            for record in self.index.records_about(&iri)? {
                let agency = record.agency();
                let copy = Entry::read(&self.index, agency, &iri)?;
                if is_served(&self.index, &agency)
                    && copy.is_some_and(|copy| !copy.hashes().is_disjoint(&removed_hashes))
                {
                    agency_names.insert(self.index.profile(&agency)?.name);
                }
            }
        }
        Ok(agency_names.into_iter().collect())
    }
}
