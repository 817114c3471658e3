//! Divides the marks of the agency's listed entries into batches, and finds those that have changed.
//!
//! Invariant: the batches depend only on the marks, so equal marks sign nothing. A publisher's entries
//! share a few batches, so a new entry changes one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dela_os::clock::now;
use dela_protocol::id::EntityId;
use dela_protocol::limits::{LISTED_ENTRIES_MAX, LISTED_PUBLISHERS_MAX, LISTING_BYTES_MAX};
use dela_protocol::listing::{
    ListingBody as _, Mark, MarkBatch, MarkGroup, NO_LONGER_LISTED, Origin,
};
use dela_protocol::record::{RecordKind, Statement};

use crate::publish::{PublishError, Publisher, refused};
use crate::query::listings::{ListedPublisher, Marks};

/// The most entries of one publisher in a batch, on average. They take 28 KB.
const GROUP_ENTRIES_MAX: usize = 1_024;

/// Changes to the agency's marks.
#[derive(Debug, Default)]
pub(crate) struct MarkChanges {
    /// The entries to mark, each with its organisation and whether it is a dataset.
    pub(crate) listed: BTreeMap<EntityId, (Arc<ListedPublisher>, bool)>,
    /// The listings that give way, each with its organisation and the member's entry.
    pub(crate) yielded: BTreeMap<EntityId, (Arc<ListedPublisher>, EntityId)>,
    /// The entries that lose their marks.
    pub(crate) cleared: BTreeSet<EntityId>,
}

impl MarkChanges {
    fn affects(&self, entry: &EntityId) -> bool {
        self.cleared.contains(entry)
            || self.listed.contains_key(entry)
            || self.yielded.contains_key(entry)
    }

    /// Returns the marks that result from these changes, by origin.
    fn apply<'a>(&'a self, current: &'a Marks) -> BTreeMap<&'a Origin, MarkGroup> {
        let mut groups: BTreeMap<&Origin, MarkGroup> = BTreeMap::new();
        for (mark, publisher) in current.entries().filter(|(mark, _)| !self.affects(&mark.entry)) {
            groups.entry(&publisher.origin).or_default().entries.push(mark);
        }
        let now = now();
        for (entry, (publisher, is_dataset)) in &self.listed {
            let listed_at = current.mark(entry).map_or(now, |mark| mark.listed_at);
            let mark = Mark::new(*entry, listed_at, *is_dataset);
            groups.entry(&publisher.origin).or_default().entries.push(mark);
        }

        let still_yielded = current.yielded().filter(|(listing, ..)| !self.affects(listing));
        let newly_yielded =
            self.yielded.iter().map(|(listing, (publisher, entry))| (*listing, publisher, *entry));
        for (listing, publisher, entry) in still_yielded.chain(newly_yielded) {
            groups.entry(&publisher.origin).or_default().yielded.push((listing, entry));
        }
        groups
    }
}

/// Returns the batches that hold these groups, by slot.
fn into_batches(groups: BTreeMap<&Origin, MarkGroup>) -> BTreeMap<u8, MarkBatch> {
    let mut batches: BTreeMap<u8, MarkBatch> = BTreeMap::new();
    for (origin, mut group) in groups {
        group.entries.sort_by_key(|mark| mark.entry);
        group.yielded.sort_unstable();

        let parts = split_group(group);

        // The parts take consecutive slots, from one that the names of the origin determine.
        let names = format!("{}\0{}", origin.publisher.name, origin.owner.name);
        let first_slot = blake3::hash(names.as_bytes()).as_bytes()[0];
        for (part, mut group) in parts {
            group.origin = origin.clone();
            let slot = first_slot.wrapping_add(part);
            let batch = batches.entry(slot).or_default();
            batch.slot = slot;
            batch.groups.push(group);
        }
    }
    batches
}

/// Splits a group by the first byte of each id, into a number of parts that is a power of two.
fn split_group(group: MarkGroup) -> BTreeMap<u8, MarkGroup> {
    let part_count = (group.entries.len() + group.yielded.len()).div_ceil(GROUP_ENTRIES_MAX);
    let mask = u8::try_from(part_count.next_power_of_two() - 1).unwrap_or(u8::MAX);
    let part_of = |id: &EntityId| id.as_bytes()[0] & mask;

    let mut parts: BTreeMap<u8, MarkGroup> = BTreeMap::new();
    for mark in group.entries {
        parts.entry(part_of(&mark.entry)).or_default().entries.push(mark);
    }
    for (listing, entry) in group.yielded {
        parts.entry(part_of(&listing)).or_default().yielded.push((listing, entry));
    }
    parts
}

fn too_many_listings() -> PublishError {
    refused(
        format!(
            "an agency can list at most {LISTED_ENTRIES_MAX} entries of {LISTED_PUBLISHERS_MAX} publishers"
        ),
        "select or exclude publishers, with `dela sources set SOURCE --publisher NAME` or `--exclude NAME`",
    )
}

impl Publisher {
    /// Adds the changed batches to a publication. The entries that it withdraws lose their marks. Reads
    /// the disk, and the caller holds the publishing lock.
    pub(in crate::publish) fn with_marks(
        &self,
        mut statements: Vec<Statement>,
        mut changes: MarkChanges,
    ) -> Result<Vec<Statement>, PublishError> {
        let agency = self.index.own();
        let current = self.index.own_marks()?;
        for statement in
            statements.iter_mut().filter(|statement| statement.kind == RecordKind::Withdrawal)
        {
            let entry = statement.entity(&agency);
            if current.is_listed(&entry) {
                changes.cleared.insert(entry);
                *statement = Statement::withdraw(&statement.iri, NO_LONGER_LISTED);
            }
        }
        if changes.cleared.is_empty() && changes.listed.is_empty() && changes.yielded.is_empty() {
            return Ok(statements);
        }

        let groups = changes.apply(&current);
        let mark_count: usize =
            groups.values().map(|group| group.entries.len() + group.yielded.len()).sum();
        if mark_count > LISTED_ENTRIES_MAX || groups.len() > LISTED_PUBLISHERS_MAX {
            return Err(too_many_listings());
        }
        let mut batches = into_batches(groups);
        // A signed batch that no group uses any longer is signed again as an empty one.
        for slot in (0..=u8::MAX).filter(|slot| current.has_batch(&agency, *slot)) {
            batches.entry(slot).or_default().slot = slot;
        }

        // A node that has received only the start of a publication must not see an entry unmarked.
        let mut leading_batches = Vec::new();
        let mut trailing_batches = Vec::new();
        for batch in batches.values() {
            let statement = batch.statement();
            if statement.body.len() > LISTING_BYTES_MAX {
                return Err(too_many_listings());
            }
            let signed = self.index.reader().newest_of(&agency, &statement.entity(&agency))?;
            if signed.is_some_and(|record| record.body() == statement.body) {
                continue;
            }
            let mut marks = batch.groups.iter().flat_map(|group| &group.entries);
            let marks_new_entry = marks.any(|mark| !current.is_listed(&mark.entry));
            if marks_new_entry {
                leading_batches.push(statement);
            } else {
                trailing_batches.push(statement);
            }
        }
        Ok([leading_batches, statements, trailing_batches].into_iter().flatten().collect())
    }
}

#[cfg(test)]
mod tests {
    use dela_protocol::listing::Party;
    use dela_protocol::time::Timestamp;

    use super::*;

    fn batches_for(entries: u32) -> BTreeMap<u8, MarkBatch> {
        let mut origin = Origin::default();
        origin.publisher = Party::named("Sifferverket");
        origin.owner = Party::named("Sifferverket");

        let mut group = MarkGroup::default();
        for number in 0..entries {
            let entry = EntityId::from_bytes(
                *blake3::hash(&number.to_be_bytes()).as_bytes().first_chunk().unwrap(),
            );
            group.entries.push(Mark::new(entry, Timestamp::from_millis(1_800_000_000_000), true));
        }
        into_batches(BTreeMap::from([(&origin, group)]))
    }

    #[test]
    fn a_new_entry_changes_only_one_batch() {
        let before = batches_for(5_920);
        assert_eq!(before.len(), 8);

        let after = batches_for(5_921);

        let changed = after.iter().filter(|(slot, batch)| before[slot] != **batch);
        assert_eq!(changed.count(), 1);
    }

    #[test]
    fn the_batches_of_the_largest_listing_can_be_decoded() {
        for batch in batches_for(u32::try_from(LISTED_ENTRIES_MAX).unwrap()).values() {
            assert!(MarkBatch::decode(&batch.statement().body).is_some());
        }
    }
}
