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
        self.index.handed_over(&self.index.own(), id)?.map_or(Ok(()), |new| {
            Err(refused(
                format!("the dataset has been handed over, and is now {new}"),
                "publish it at the successor's node, or take it back with `dela handover take`",
            ))
        })
    }

    /// Returns the titles of the agency's copies that show what the former publisher has taken down or
    /// given to another agency.
    pub(crate) fn disowned_copies(&self) -> Result<Vec<String>, IndexError> {
        self.titles_where(|stated, copy| {
            if stated.copy.is_none() {
                return Ok(false);
            }

            let is_pending = self.index.is_pending(&copy.named.agency, stated)?;
            let hashes = copy.hashes();
            let signed = self.index.reader().removals().of(&stated.other);
            let id = stated.other_entry();
            let original = Entry::read(&self.index, stated.other, &stated.iri)?;
            let current = original.as_ref().map_or_default(Entry::hashes);

            // After its consent, the former publisher empties its trash, which is a removal too.
            let is_removed = signed.iter().flat_map(|set| set.removals()).any(|removal| {
                removal.dataset == id
                    && hashes.contains(&removal.file)
                    && !current.contains(&removal.file)
                    && (is_pending || removal.is_personal_data)
            });

            let is_closed = !is_served(&self.index, &stated.other)
                || original
                    .is_none_or(|entry| is_restricted(&entry.description) && !hashes.is_empty());
            Ok(is_removed || (is_pending && is_closed))
        })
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
        let own = self.index.own();
        let mut titles = Vec::new();
        for stated in self.index.handovers(&own)? {
            if let Some(entry) = Entry::read(&self.index, own, &stated.iri)?
                && applies(&stated, &entry)?
            {
                titles.push(title_of(&entry.description));
            }
        }
        Ok(titles)
    }

    /// Names the agencies whose copies have a file that this one has removed as personal data.
    pub(crate) fn copiers_of_personal_data(&self) -> Result<Vec<String>, IndexError> {
        let own = self.index.own();
        let signed = self.index.reader().removals().of(&own);
        let mut removed: BTreeMap<EntityId, BTreeSet<FileId>> = BTreeMap::new();
        let removals = signed.iter().flat_map(|set| set.removals());
        for removal in removals.filter(|removal| removal.is_personal_data) {
            removed.entry(removal.dataset).or_default().insert(removal.file);
        }

        let mut names = BTreeSet::new();
        for (dataset, mut hashes) in removed {
            if self.index.reader().newest(&dataset)?.is_none()
                || self.index.hidden().hides(&dataset)
            {
                continue;
            }
            let iri = self.iri_of(DatasetName::Id(dataset))?;
            let current =
                Entry::read(&self.index, own, &iri)?.map_or_default(|entry| entry.hashes());
            // An edition that this agency has since published again no longer counts as removed.
            hashes.retain(|hash| !current.contains(hash));
            for record in self.index.records_about(&iri)? {
                let agency = record.agency();
                let copy = Entry::read(&self.index, agency, &iri)?;
                if is_served(&self.index, &agency)
                    && copy.is_some_and(|copy| !copy.hashes().is_disjoint(&hashes))
                {
                    names.insert(self.index.profile(&agency)?.name);
                }
            }
        }
        Ok(names.into_iter().collect())
    }
}
