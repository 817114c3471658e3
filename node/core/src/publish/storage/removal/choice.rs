//! Finds the editions that a request removes, in its own dataset and in others.

use std::collections::{BTreeMap, BTreeSet};

use dela_dataset::{Disposal, State, Target};
use dela_protocol::id::{EntityId, FileId};

use super::{RemovalRequest, former};
use crate::publish::editions::own_dataset_id;
use crate::publish::storage::own_files::{OwnFiles, hashes};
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
            let left = self.left_behind(&edition.iter().copied().collect());
            targets.extend(left.filter(|(owner, _)| *owner == dataset).map(|(_, target)| target));
        }
        if targets.is_empty() {
            let is_in_trash = !state.targets(name, *edition, Disposal::Erase, &removals).is_empty();
            return Err(nothing_to_remove(&state, request, is_in_trash));
        }
        if disposal != Disposal::PersonalData {
            return Ok(vec![Chosen { dataset, targets, whole_file }]);
        }

        // Other files may still have the bytes of this file's expired editions.
        let mut wanted: BTreeSet<FileId> = targets.iter().map(|target| target.hash).collect();
        if edition.is_none() {
            let mut past = state.expired_of(name);
            let of_dataset =
                former::left_behind(&self.data).into_iter().filter(|(owner, _)| *owner == dataset);
            for left in of_dataset.flat_map(|(_, editions)| editions) {
                if left.name == *name && removals.retracting(name, left.issued_at).next().is_none()
                {
                    past.insert(left.file);
                }
            }
            wanted.extend(&past & &self.kept_hashes()?);
        }

        let mut copies = self.copies_of(&wanted)?;
        let own = copies.remove(&dataset).unwrap_or_default();
        targets.retain(|target| !own.contains(target));
        targets.extend(own);
        let others = copies.into_iter().map(|(dataset, targets)| Chosen {
            dataset,
            targets,
            whole_file: None,
        });
        Ok([Chosen { dataset, targets, whole_file }].into_iter().chain(others).collect())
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
        let mut found = Vec::new();
        for (dataset, editions) in former::left_behind(&self.data) {
            for left in editions.into_iter().filter(|left| wanted.contains(&left.file)) {
                let target = Target {
                    name: left.name,
                    hash: left.file,
                    bytes: left.bytes,
                    issued_at: left.issued_at,
                };
                found.push((dataset, target));
            }
        }
        found.into_iter()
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
        let mut found = self.states.find(|summary| !summary.trash.is_empty())?;
        found.retain(|dataset| match name {
            DatasetName::Id(id) => dataset == id,
            DatasetName::Prefix(prefix) => dataset.to_string().starts_with(prefix),
            DatasetName::Iri(iri) => *dataset == EntityId::of(&self.index.own(), iri),
        });
        Ok(if found.len() == 1 { found.pop() } else { None })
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
    if let (Some(file), None) = (renamed, state.public_file(name)) {
        return refused(
            format!("{name} is still shared, and is now named {}", file.name),
            "nothing was removed; use its current name, with an edition to remove only that",
        );
    }
    PublishError::NoFile(
        edition.map_or_else(|| name.clone(), |hash| format!("{name}, edition {hash}")),
    )
}
