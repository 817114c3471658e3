//! Finds the entries of a harvest that are known datasets under other IRIs.
//!
//! Invariant: the order of two doubles depends on neither source, so exactly one of them is listed.

use std::collections::{BTreeMap, BTreeSet};

use dela_catalogue::organisation::Organisation;
use dela_protocol::id::EntityId;
use dela_protocol::listing::Attachment;
use dela_protocol::record::RecordKind;

use super::listing::{Harvest, Selector};
use crate::publish::PublishError;
use crate::query::listings::Marks;
use crate::query::listings::identity::{DatasetKeys, Likeness, pairs, successors};

/// The datasets of one organisation.
#[derive(Default)]
struct Holdings {
    /// The positions of those in the harvest that are to be published.
    harvested: Vec<usize>,
    /// Those that the source had, and no longer has.
    missing: Vec<EntityId>,
    /// Those that only other sources list.
    elsewhere: Vec<EntityId>,
}

/// The entries of a harvest that are known datasets.
#[derive(Debug, Default)]
pub(super) struct Doubles {
    /// The positions of the entries that repeat a listed dataset.
    pub(super) repeated: BTreeSet<usize>,
    /// The missing datasets that the harvest has under a new IRI, each with its new id.
    pub(super) moved: BTreeMap<EntityId, EntityId>,
}

/// A dataset that may repeat another.
struct Candidate {
    id: EntityId,
    /// Its position in the harvest, unless only another source lists it.
    position: Option<usize>,
    keys: DatasetKeys,
}

impl Selector<'_> {
    /// `wanted` has the positions of the datasets that would otherwise be published. Reads the disk.
    pub(super) fn find_doubles(
        &self,
        harvest: &Harvest<'_>,
        wanted: &[usize],
        marks: &Marks,
        attachments: &BTreeMap<EntityId, Attachment>,
    ) -> Result<Doubles, PublishError> {
        let mut doubles = Doubles::default();
        for mut holdings in self.holdings_by_organisation(harvest, wanted, marks) {
            if self.is_listed() {
                let repeated = self.find_repeated(harvest, &holdings, marks, attachments)?;
                holdings.harvested.retain(|position| !repeated.contains(position));
                doubles.repeated.extend(repeated);
            }
            if !holdings.missing.is_empty() {
                doubles.moved.extend(self.find_successors(harvest, &holdings)?);
            }
        }
        Ok(doubles)
    }

    /// Returns the missing datasets that are among the harvest's at these positions, each with its new id.
    pub(super) fn find_moved(
        &self,
        harvest: &Harvest<'_>,
        positions: &[usize],
        marks: &Marks,
    ) -> Result<BTreeMap<EntityId, EntityId>, PublishError> {
        let mut moved = BTreeMap::new();
        for holdings in self.holdings_by_organisation(harvest, positions, marks) {
            if !holdings.missing.is_empty() {
                moved.extend(self.find_successors(harvest, &holdings)?);
            }
        }
        Ok(moved)
    }

    /// Divides the datasets by organisation. The agency's own are one group.
    fn holdings_by_organisation(
        &self,
        harvest: &Harvest<'_>,
        wanted: &[usize],
        marks: &Marks,
    ) -> Vec<Holdings> {
        // The harvested publishers and the marked ones are grouped together, in that order.
        let harvested = harvest.catalogue_publishers.publishers();
        let organisations: Vec<_> =
            harvested.iter().chain(&marks.publishers).map(|publisher| publisher.top().1).collect();
        let groups = Organisation::group(&organisations);
        let (harvested_groups, marked_groups) = groups.split_at(harvested.len());

        let marked_origins = marks.publishers.iter().map(|publisher| &publisher.origin);
        let group_by_origin: BTreeMap<_, _> =
            marked_origins.zip(marked_groups.iter().copied()).collect();
        let group_of = |id: &EntityId| group_by_origin.get(&marks.publisher(id)?.origin).copied();

        // The agency's own datasets have no group.
        let mut by_group: BTreeMap<Option<usize>, Holdings> = BTreeMap::new();
        for position in wanted {
            let group = self
                .is_listed()
                .then(|| harvested_groups[harvest.catalogue_publishers.index_of(*position)]);
            by_group.entry(group).or_default().harvested.push(*position);
        }

        let present: BTreeSet<&EntityId> = harvest.ids.iter().chain(self.unread).collect();
        let is_absent = |id: &EntityId| {
            !present.contains(id) && self.held.kind(id) == Some(RecordKind::Dataset)
        };
        for id in self.share.iter().filter(|id| is_absent(id)) {
            by_group.entry(group_of(id)).or_default().missing.push(*id);
        }
        for (mark, _) in marks.entries() {
            if !self.share.contains(&mark.entry) && is_absent(&mark.entry) {
                by_group.entry(group_of(&mark.entry)).or_default().elsewhere.push(mark.entry);
            }
        }
        by_group.into_values().filter(|holdings| !holdings.harvested.is_empty()).collect()
    }

    /// Returns the entries that repeat another. Files do not count, because one that is left out has none.
    fn find_repeated(
        &self,
        harvest: &Harvest<'_>,
        holdings: &Holdings,
        marks: &Marks,
        attachments: &BTreeMap<EntityId, Attachment>,
    ) -> Result<BTreeSet<usize>, PublishError> {
        let index = self.publisher.index();
        let elsewhere = index.dataset_keys(&index.own(), holdings.elsewhere.iter().copied())?;
        let mut candidates = Vec::new();
        for (id, keys) in elsewhere {
            candidates.push(Candidate { id, position: None, keys: keys.with_files(&[]) });
        }
        for &position in &holdings.harvested {
            candidates.push(Candidate {
                id: harvest.ids[position],
                position: Some(position),
                keys: harvest.keys(position),
            });
        }

        // Of two doubles, the one that ranks lower stays: first one that is already listed, then
        // one with an attachment, and then the one that was listed earlier.
        let rank = |id: EntityId| {
            let listed_at = marks.mark(&id).map(|mark| mark.listed_at);
            (listed_at.is_none(), !attachments.contains_key(&id), listed_at, id)
        };

        let sides: Vec<_> = candidates
            .iter()
            .map(|candidate| (candidate.position.is_some(), &candidate.keys))
            .collect();
        let mut repeated = BTreeSet::new();
        for pair in pairs(&sides).into_iter().filter(|pair| pair.likeness == Likeness::Same) {
            let (first, second) = (&candidates[pair.first], &candidates[pair.second]);
            let left_out = if rank(first.id) > rank(second.id) { first } else { second };
            repeated.extend(left_out.position);
        }
        Ok(repeated)
    }

    /// Maps the id of each missing dataset to that of the harvested dataset which succeeds it.
    fn find_successors(
        &self,
        harvest: &Harvest<'_>,
        holdings: &Holdings,
    ) -> Result<BTreeMap<EntityId, EntityId>, PublishError> {
        let index = self.publisher.index();
        let missing = index.dataset_keys(&index.own(), holdings.missing.iter().copied())?;

        let mut present = Vec::new();
        for position in &holdings.harvested {
            let id = harvest.ids[*position];
            let files = index.public_files(&index.own(), &id)?;
            present.push((id, harvest.keys(*position).with_files(&files)));
        }
        Ok(successors(&missing, &present))
    }
}
