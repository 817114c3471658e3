//! Finds the editions that a request removes, in its own dataset and in others.

use std::collections::{BTreeMap, BTreeSet};

use dela_dataset::{Disposal, Removals, State, Target};
use dela_protocol::id::{EntityId, FileId};

use super::{RemovalRequest, former};
use crate::publish::editions::own_dataset_id;
use crate::publish::storage::own_files::{OwnFiles, TrashOrigin, hashes};
use crate::publish::{PublishError, refused};
use crate::query::{DatasetName, IndexError};

/// The editions to remove from one dataset.
#[derive(Debug, Clone)]
pub(super) struct Chosen {
    pub(super) dataset: EntityId,
    pub(super) targets: Vec<Target>,
    /// The name of the file that is removed with its whole past.
    pub(super) whole_file: Option<String>,
}

impl OwnFiles {
    /// The caller holds the publishing lock.
    pub(super) fn choose(
        &self,
        request: &RemovalRequest,
        disposal: Disposal,
    ) -> Result<Vec<Chosen>, PublishError> {
        let RemovalRequest { name, edition, .. } = request;
        let dataset = self.dataset_to_remove_from(&request.dataset)?;
        let state = self.follow(dataset)?;
        let removals = self.removals(dataset);
        let whole_file = edition.is_none().then(|| name.clone());

        let mut targets = state.targets(name, *edition, disposal, &removals);
        if targets.is_empty() && disposal == Disposal::PersonalData {
            // A former federation may still hold an edition that this node no longer has.
            let left_behind = self.left_behind(&edition.iter().copied().collect());
            let of_dataset = left_behind.filter(|(owner, _)| *owner == dataset);
            targets.extend(of_dataset.map(|(_, target)| target));
        }
        if targets.is_empty() {
            let is_in_trash = !state.targets(name, *edition, Disposal::Erase, &removals).is_empty();
            return Err(nothing_to_remove(&state, request, is_in_trash));
        }
        if disposal != Disposal::PersonalData {
            return Ok(vec![Chosen { dataset, targets, whole_file }]);
        }

        self.with_copies(Chosen { dataset, targets, whole_file })
    }

    /// Chooses the editions in an entry of the trash, as personal data. The caller holds the publishing lock.
    pub(super) fn choose_trashed(&self, origin: &TrashOrigin) -> Result<Vec<Chosen>, PublishError> {
        let dataset = origin.dataset;
        let (targets, whole_file) = self.follow(dataset)?.targets_in_trash(&origin.entry);
        self.with_copies(Chosen { dataset, targets, whole_file })
    }

    /// Adds every other edition with the same bytes to a choice of personal data.
    fn with_copies(&self, chosen: Chosen) -> Result<Vec<Chosen>, PublishError> {
        let Chosen { dataset, mut targets, whole_file } = chosen;

        // Other files may still have the bytes of this file's expired editions.
        let mut removed_hashes: BTreeSet<FileId> =
            targets.iter().map(|target| target.hash).collect();
        if let Some(name) = &whole_file {
            let state = self.follow(dataset)?;
            let past_editions = self.past_editions(dataset, name, &state, &self.removals(dataset));
            removed_hashes.extend(past_editions.intersection(&self.kept_hashes()?));
        }

        // Personal data are removed from every dataset that has the same bytes.
        let mut copies = self.copies_of(&removed_hashes)?;
        let own_copies = copies.remove(&dataset).unwrap_or_default();
        targets.retain(|target| !own_copies.contains(target));
        targets.extend(own_copies);
        let others = copies.into_iter().map(|(dataset, targets)| Chosen {
            dataset,
            targets,
            whole_file: None,
        });
        Ok([Chosen { dataset, targets, whole_file }].into_iter().chain(others).collect())
    }

    /// Returns a file's editions that have expired, or were left in a former federation.
    fn past_editions(
        &self,
        dataset: EntityId,
        name: &str,
        state: &State,
        removals: &Removals,
    ) -> BTreeSet<FileId> {
        let mut hashes = state.expired_of(name);
        let of_dataset =
            former::left_behind(&self.data).into_iter().filter(|(owner, _)| *owner == dataset);
        for edition in of_dataset.flat_map(|(_, editions)| editions) {
            let is_retracted = || removals.retracting(name, edition.issued_at).next().is_some();
            if edition.name == name && !is_retracted() {
                hashes.insert(edition.file);
            }
        }
        hashes
    }

    /// Returns the hashes of the editions that any dataset shares or has in the trash.
    fn kept_hashes(&self) -> Result<BTreeSet<FileId>, PublishError> {
        let mut kept = self.in_use()?;
        kept.extend(self.trashed()?.into_iter().flat_map(|trashed| trashed.editions));
        Ok(kept)
    }

    /// Returns every edition with one of these hashes, by dataset.
    fn copies_of(
        &self,
        wanted: &BTreeSet<FileId>,
    ) -> Result<BTreeMap<EntityId, Vec<Target>>, PublishError> {
        for (dataset, files) in self.all_signed()? {
            if !hashes(&files).is_disjoint(wanted) {
                self.follow(dataset)?;
            }
        }

        let mut copies: BTreeMap<EntityId, Vec<Target>> = BTreeMap::new();
        for dataset in self.states.datasets()? {
            copies.insert(dataset, self.states.read(dataset).copies_of(wanted));
        }
        for (dataset, target) in self.left_behind(wanted) {
            copies.entry(dataset).or_default().push(target);
        }
        copies.retain(|_, targets| !targets.is_empty());
        Ok(copies)
    }

    /// Returns the editions with one of these hashes that were left in former federations.
    fn left_behind(
        &self,
        wanted: &BTreeSet<FileId>,
    ) -> impl Iterator<Item = (EntityId, Target)> + use<> {
        let mut targets = Vec::new();
        for (dataset, editions) in former::left_behind(&self.data) {
            for edition in editions.into_iter().filter(|edition| wanted.contains(&edition.file)) {
                let target = Target {
                    name: edition.name,
                    hash: edition.file,
                    bytes: edition.bytes,
                    issued_at: edition.issued_at,
                };
                targets.push((dataset, target));
            }
        }
        targets.into_iter()
    }

    /// Finds one of the agency's datasets, also if it is withdrawn or hidden, or only the trash has it.
    fn dataset_to_remove_from(&self, name: &DatasetName) -> Result<EntityId, PublishError> {
        let own = self.index.own();
        match self.index.record(&self.index.own_first(name.clone())?) {
            Ok(record) => own_dataset_id(&self.index, &record),
            Err(IndexError::Withdrawn { iri, .. } | IndexError::Hidden { iri, .. }) => {
                Ok(EntityId::of(&own, &iri))
            }
            // A move does not carry withdrawals over.
            Err(error @ IndexError::NotFound(_)) => self.trashed_dataset(name)?.ok_or(error.into()),
            Err(error) => Err(error.into()),
        }
    }

    /// Returns the dataset with this name, if it is the only such one with files in the trash.
    pub(in crate::publish) fn trashed_dataset(
        &self,
        name: &DatasetName,
    ) -> Result<Option<EntityId>, PublishError> {
        let mut datasets = self.states.find(|summary| !summary.trash.is_empty())?;
        datasets.retain(|dataset| match name {
            DatasetName::Id(id) => dataset == id,
            DatasetName::Prefix(prefix) => dataset.to_string().starts_with(prefix),
            DatasetName::Iri(iri) => *dataset == EntityId::of(&self.index.own(), iri),
        });
        Ok(if datasets.len() == 1 { datasets.pop() } else { None })
    }
}

fn nothing_to_remove(state: &State, request: &RemovalRequest, is_in_trash: bool) -> PublishError {
    let RemovalRequest { name, edition, .. } = request;
    if is_in_trash {
        let hint = "it is not published; `dela trash empty NAME` deletes it for good";
        return refused(format!("{name} is in the trash already"), hint);
    }

    // Such a name still leads visitors to the file, which must not seem to be gone. Removing it
    // instead could delete editions that the request did not mean.
    let renamed = state.public_files().find(|file| file.former_names.contains(name));
    if let Some(file) = renamed
        && state.public_file(name).is_none()
    {
        return refused(
            format!("{name} is still shared, and is now named {}", file.name),
            "nothing was removed; use its current name, with an edition to remove only that",
        );
    }
    PublishError::NoFile(
        edition.map_or_else(|| name.clone(), |hash| format!("{name}, edition {hash}")),
    )
}
