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
use crate::query::listings::identity::{Likeness, pairs, successors};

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
        for mut holdings in self.holdings(harvest, wanted, marks) {
            if self.settings.listed == Some(true) {
                let repeated = self.repeated(harvest, &holdings, marks, attachments)?;
                holdings.harvested.retain(|position| !repeated.contains(position));
                doubles.repeated.extend(repeated);
            }
            if !holdings.missing.is_empty() {
                doubles.moved.extend(self.moved(harvest, &holdings)?);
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
        for holdings in self.holdings(harvest, positions, marks) {
            if !holdings.missing.is_empty() {
                moved.extend(self.moved(harvest, &holdings)?);
            }
        }
        Ok(moved)
    }

    /// Divides the datasets by organisation. The agency's own are one group.
    fn holdings(&self, harvest: &Harvest<'_>, wanted: &[usize], marks: &Marks) -> Vec<Holdings> {
        let publishers = harvest.found.publishers();
        let tops: Vec<_> =
            publishers.iter().chain(&marks.publishers).map(|publisher| publisher.top().1).collect();
        let groups = Organisation::group(&tops);
        let origins = marks.publishers.iter().map(|publisher| &publisher.origin);
        let group_of_origin: BTreeMap<_, _> = origins.zip(&groups[publishers.len()..]).collect();
        let group_of = |id: &EntityId| Some(**group_of_origin.get(&marks.publisher(id)?.origin)?);

        let mut by_group: BTreeMap<Option<usize>, Holdings> = BTreeMap::new();
        for position in wanted {
            let is_listed = self.settings.listed == Some(true);
            let group = is_listed.then(|| groups[harvest.found.of(*position)]);
            by_group.entry(group).or_default().harvested.push(*position);
        }

        let present: BTreeSet<&EntityId> = harvest.ids.iter().chain(self.unread).collect();
        let is_absent = |id: &&EntityId| {
            !present.contains(id) && self.held.kind(id) == Some(RecordKind::Dataset)
        };
        for id in self.share.iter().filter(is_absent) {
            by_group.entry(group_of(id)).or_default().missing.push(*id);
        }
        for (mark, _) in marks.entries().filter(|(mark, _)| !self.share.contains(&mark.entry)) {
            if is_absent(&&mark.entry) {
                by_group.entry(group_of(&mark.entry)).or_default().elsewhere.push(mark.entry);
            }
        }
        by_group.into_values().filter(|holdings| !holdings.harvested.is_empty()).collect()
    }

    /// Returns the entries that repeat another. Files do not count, because one that is left out has none.
    fn repeated(
        &self,
        harvest: &Harvest<'_>,
        holdings: &Holdings,
        marks: &Marks,
        attachments: &BTreeMap<EntityId, Attachment>,
    ) -> Result<BTreeSet<usize>, PublishError> {
        let index = self.publisher.index();
        let elsewhere = index.dataset_keys(&index.own(), holdings.elsewhere.iter().copied())?;
        let mut candidates: Vec<_> =
            elsewhere.into_iter().map(|(id, keys)| (None, id, keys.with_files(&[]))).collect();
        candidates.extend(
            holdings.harvested.iter().map(|at| (Some(*at), harvest.ids[*at], harvest.keys(*at))),
        );

        // Of two doubles, the one that ranks lower stays: first one that is already listed, then
        // one with an attachment, and then the one that was listed earlier.
        let rank = |id: EntityId| {
            let listed_at = marks.mark(&id).map(|mark| mark.listed_at);
            (listed_at.is_none(), !attachments.contains_key(&id), listed_at, id)
        };
        let sides: Vec<_> =
            candidates.iter().map(|(position, _, keys)| (position.is_some(), keys)).collect();
        let same = pairs(&sides).into_iter().filter(|pair| pair.likeness == Likeness::Same);
        let later = same.filter_map(|pair| {
            let both = [&candidates[pair.first], &candidates[pair.second]];
            let (position, ..) = both.into_iter().max_by_key(|(_, id, _)| rank(*id))?;
            *position
        });
        Ok(later.collect())
    }

    /// Maps the id of each missing dataset to that of the harvested dataset which succeeds it.
    fn moved(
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
