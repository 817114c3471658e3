//! Determines which removals and retractions must still reach a federation that the agency has left.

use std::collections::BTreeMap;
use std::path::Path;

use dela_os::data_folder;
use dela_os::state_file::StateFile;
use dela_protocol::api::FormerFederation;
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::removal::retraction::Retraction;
use dela_protocol::removal::wire::Kind;
use dela_protocol::removal::{RemovalSet, name_hash};
use serde::Deserialize;

use super::shared_edition::SharedEdition;
use crate::membership::moving::former::LeftFederation;

const SHARED_AT_MOVE: StateFile<SharedAtMove> = StateFile::declared("removals");

/// The part of the list of removals that has the editions which were shared at the move.
#[derive(Debug, Deserialize)]
struct SharedAtMove {
    shared: BTreeMap<EntityId, Vec<SharedEdition>>,
}

impl SharedAtMove {
    /// Returns whether a retraction stops an edition that the removals alone do not.
    fn needs(&self, retraction: &Retraction, set: &RemovalSet) -> bool {
        self.shared.get(&retraction.dataset).into_iter().flatten().any(|edition| {
            retraction.name().is_none_or(|name| name == name_hash(&edition.name))
                && edition.issued_at <= retraction.through
                && !edition.is_removed(retraction.dataset, Some(set))
        })
    }
}

/// Returns the editions that were shared at each move, by dataset.
pub(super) fn left_behind(data: &Path) -> Vec<(EntityId, Vec<SharedEdition>)> {
    let mut all = Vec::new();
    for federation in LeftFederation::all(data) {
        let Some(mut list) = SHARED_AT_MOVE.load(&federation.folder.join(data_folder::REMOVALS))
        else {
            continue;
        };
        for edition in list.shared.values_mut().flatten() {
            // The lists of releases up to 0.3.0 have no times.
            if edition.issued_at.as_millis() == 0 {
                edition.issued_at = federation.left_at().unwrap_or_else(dela_os::clock::now);
            }
        }
        all.extend(list.shared);
    }
    all
}

/// A federation that the agency has left, with the retractions that concern it.
#[derive(Debug)]
pub(crate) struct FormerHolder<'a> {
    pub(crate) left: LeftFederation,
    set: &'a RemovalSet,
    retractions: Vec<Retraction>,
}

impl<'a> FormerHolder<'a> {
    /// Lists them for the agency's own set. Reads the disk.
    pub(crate) fn all(data: &Path, set: &'a RemovalSet) -> Vec<Self> {
        LeftFederation::all(data).into_iter().map(|left| Self::new(left, set)).collect()
    }

    fn new(left: LeftFederation, set: &'a RemovalSet) -> Self {
        let mut retractions = Vec::new();
        if set.retractions().len() > 0 && left.network([0; 32]).knows_others() {
            // Without a readable list, the federation may hold anything.
            let path = left.folder.join(data_folder::REMOVALS);
            let shared = SHARED_AT_MOVE.load(&path);
            retractions.extend(set.retractions().filter(|retraction| {
                shared.as_ref().is_none_or(|shared| shared.needs(retraction, set))
            }));
        }
        Self { left, set, retractions }
    }

    fn is_delivered(&self, retraction: &Retraction) -> bool {
        self.set.is_delivered(&self.left.id, retraction)
    }

    /// Returns whether the federation lacks statements of this kind.
    pub(crate) fn lacks(&self, kind: Kind) -> bool {
        if kind == Kind::Removals {
            !self.left.undelivered(self.set).is_empty()
        } else {
            !self.retractions.iter().all(|retraction| self.is_delivered(retraction))
        }
    }

    /// Returns the datasets whose retractions the federation lacks.
    pub(crate) fn waiting_datasets(&self) -> impl Iterator<Item = EntityId> {
        let waiting = self.retractions.iter().filter(|retraction| !self.is_delivered(retraction));
        waiting.map(|retraction| retraction.dataset)
    }

    /// Describes the federation, if it may hold one of these removed editions, or earlier editions
    /// that are retracted from these datasets.
    pub(crate) fn view(&self, datasets: &[EntityId], files: &[FileId]) -> Option<FormerFederation> {
        let summary = self.left.view(self.set, files);
        if !self.retractions.iter().any(|retraction| datasets.contains(&retraction.dataset)) {
            return summary;
        }
        let mut summary = summary.unwrap_or_else(|| FormerFederation::new(self.left.name(), true));
        summary.is_delivered &= !self.waiting_datasets().any(|dataset| datasets.contains(&dataset));
        Some(summary)
    }
}
