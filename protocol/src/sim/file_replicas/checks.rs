//! The oracle for the invariants that hold at every step. `healing` has those that hold at the end.
//!
//! It reads the simulated disks, views and messages. The planner's counts are only ever compared
//! with these, and its rules for room are restated here from the documentation.

use std::collections::BTreeSet;

use super::downloads::Download;
use super::node::Node;
use super::{Run, Simulation, Violation};
use crate::file_replicas::{Deletion, FileKey, Role, Scope};
use crate::id::{AgencyId, FileId};
use crate::limits::REPLICAS_TARGET;

const BLOCK_BYTES: u64 = 4096;

/// An operator's decision about the files of one dataset.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Ruling {
    Excluded,
    Pinned,
    Accepted,
    NotOffered,
}

impl Node {
    /// Returns an upper bound on the space for one agency. Half of the room is reserved in equal
    /// parts, and an agency can take half of the rest.
    fn agency_share(&self) -> u64 {
        let room = self.rules.room_bytes;
        let others = u64::try_from(self.view.roster.members.len()).unwrap_or(0).saturating_sub(1);
        if others < 2 { room } else { room / 2 / others + room / 4 + others }
    }

    /// Returns the ruling on each dataset that lists a file in this node's view.
    pub(super) fn rulings(&self, key: FileKey) -> impl Iterator<Item = Ruling> {
        let rule = |scope| {
            if self.rules.exclusions.contains(&scope) {
                Some(Ruling::Excluded)
            } else if self.rules.pins.contains(&scope) {
                Some(Ruling::Pinned)
            } else {
                None
            }
        };
        let default =
            if self.rules.is_for_everyone { Ruling::Accepted } else { Ruling::NotOffered };
        self.view.listing(key).map(move |dataset| {
            rule(Scope::Dataset(dataset.id)).or(rule(Scope::Agency(key.agency))).unwrap_or(default)
        })
    }

    /// Returns whether the node knows a dataset that lists a file and is not excluded.
    fn may_keep(&self, key: FileKey) -> bool {
        self.rulings(key).any(|ruling| ruling != Ruling::Excluded)
    }

    /// Returns whether the node knows a file to be listed, and has excluded it under no dataset.
    pub(super) fn must_serve(&self, key: FileKey) -> bool {
        self.view.listing(key).next().is_some()
            && (key.agency == self.agency || self.rulings(key).all(|it| it != Ruling::Excluded))
    }
}

impl Simulation {
    /// Returns the disk space of copies: whole blocks, and two more for the hashes and the note.
    pub(super) fn space_of<'a>(&self, keys: impl IntoIterator<Item = &'a FileKey>) -> u64 {
        let blocks = |key: &FileKey| self.contents[&key.file].length().div_ceil(BLOCK_BYTES) + 2;
        keys.into_iter().map(blocks).sum::<u64>() * BLOCK_BYTES
    }

    /// Invariant 1: a download fails only if no honest node could have served it throughout.
    pub(super) fn check_failed_download(&self, download: &Download) -> Run {
        let Download { node, key, started_at, .. } = *download;
        let could_have_served = |index: usize| {
            let other = &self.nodes[index];
            let had_copy = other.intact(&key.file).is_some_and(|stored| stored.at < started_at);
            let was_serving =
                other.is_sound() && other.changed_at < started_at && other.must_serve(key);
            let was_in_reach =
                self.is_reachable(node, index) && !download.unreached.contains(&index);
            index != node && had_copy && was_serving && was_in_reach
        };

        let witness = download.roster.members.iter().find(|index| could_have_served(**index));
        let Some(witness) = witness else { return Ok(()) };
        let what = format!("node {node} failed to download {key:?}, which node {witness} holds");
        Err(self.failure(Violation::Unavailable, what))
    }

    /// Invariant 1: a stored copy is deleted only for a true reason, and never as the last one.
    pub(super) fn check_deletion(
        &self,
        index: usize,
        key: FileKey,
        reason: Deletion,
        is_last: bool,
    ) -> Run {
        let node = &self.nodes[index];
        if is_last && node.copies.keys().any(|other| other.file == key.file && *other != key) {
            let what = format!("node {index} deleted the bytes of {key:?}, which others share");
            return Err(self.failure(Violation::DeletedWrongly, what));
        }
        if !node.copies.contains_key(&key) || node.abandoned.contains(&key) {
            return Ok(());
        }

        let is_justified = match reason {
            Deletion::Removed => self.has_removal(index, key),
            Deletion::Excluded => {
                node.rulings(key).any(|ruling| ruling == Ruling::Excluded)
                    || node.rules.exclusions.contains(&Scope::Agency(key.agency))
            }
            Deletion::Released => {
                return if is_last { self.check_release(index, key) } else { Ok(()) };
            }
        };
        let what = || format!("node {index} deleted {key:?} as {reason:?}, which it is not");
        if is_justified { Ok(()) } else { Err(self.failure(Violation::DeletedWrongly, what())) }
    }

    fn check_release(&self, index: usize, key: FileKey) -> Run {
        let node = &self.nodes[index];
        let is_protected = node.is_sound()
            && node.intact(&key.file).is_some()
            && self.nodes[self.by_agency[&key.agency]].is_honest()
            && self.catalogue.listing(key).next().is_some();
        let has_other_copy =
            node.own.contains_key(&key.file) || self.holders(&key.file).count() > 1;
        // A node over its room must release the copy eventually, and can do no better than audit
        // others.
        let audited_holders = node.passed.iter().filter(|(audited, _)| *audited == key).count();
        let is_forced = self.space_of(node.copies.keys()) > node.rules.room_bytes
            && audited_holders >= REPLICAS_TARGET;

        if is_protected && !has_other_copy && !is_forced {
            let what = format!("node {index} released {key:?}, which no other honest node has");
            return Err(self.failure(Violation::LastCopyReleased, what));
        }
        Ok(())
    }

    /// Returns the honest members with an undamaged copy of a file, including its publishers.
    pub(super) fn holders(&self, file: &FileId) -> impl Iterator<Item = usize> {
        let holds = |node: &Node| node.is_sound() && node.intact(file).is_some();
        (0..self.nodes.len()).filter(move |index| holds(&self.nodes[*index]))
    }

    /// Invariant 2: every counted holder passed its last audit, and answered the last question.
    pub(super) fn check_count(&self, index: usize, key: FileKey) -> Run {
        let node = &self.nodes[index];
        let status = node.planner.as_ref().and_then(|planner| planner.status(&key));
        let mut counted = BTreeSet::new();
        for (agency, _) in status.iter().flat_map(|status| &status.holders) {
            let holder = self.by_agency[agency];
            let problem = if *agency == key.agency || !counted.insert(holder) {
                Some("is the publisher or is counted twice")
            } else {
                self.reason_not_to_count(index, key, agency)
            };

            if let Some(problem) = problem {
                let what =
                    format!("node {index} counts node {holder} for {key:?}, which {problem}");
                return Err(self.failure(Violation::Miscounted, what));
            }
        }
        Ok(())
    }

    /// Returns why a node must not count an agency as a holder of a file, if there is a reason.
    fn reason_not_to_count(
        &self,
        index: usize,
        key: FileKey,
        agency: &AgencyId,
    ) -> Option<&'static str> {
        let node = &self.nodes[index];
        let holder = self.by_agency[agency];
        if holder == index {
            (!node.copies.contains_key(&key)).then_some("has no copy")
        } else if !node.passed.contains(&(key, *agency)) {
            Some("has not passed its last audit")
        } else if node.unanswered.contains(agency) {
            Some("did not answer the last question")
        } else if node.view.roster.expelled.contains(&holder) {
            Some("is expelled")
        } else {
            None
        }
    }

    fn has_removal(&self, index: usize, key: FileKey) -> bool {
        let view = &self.nodes[index].view;
        view.listing(key).next().is_none() && view.is_complete(&key.agency, &self.catalogue)
    }

    /// Invariant 3: a proof is only of a file that its publisher still lists.
    pub(super) fn check_served_proof(&self, index: usize, key: FileKey) -> Run {
        let node = &self.nodes[index];
        if node.may_keep(key) || node.must_serve(key) {
            return Ok(());
        }
        let what = format!("node {index} proved {key:?}, which is removed or excluded there");
        Err(self.failure(Violation::RemovalIgnored, what))
    }

    /// Invariant 3: a piece is only of a file that some agency still lists.
    pub(super) fn check_served_piece(&self, index: usize, file: &FileId) -> Run {
        let node = &self.nodes[index];
        let mut keys =
            node.view.served().map(|dataset| FileKey { file: *file, agency: dataset.agency });
        if node.own.contains_key(file) || keys.any(|key| node.may_keep(key) || node.must_serve(key))
        {
            return Ok(());
        }
        let what = format!("node {index} served {file:?}, which is removed or excluded there");
        Err(self.failure(Violation::RemovalIgnored, what))
    }

    /// Invariant 3: after a step, a node has no copy and no bytes of a removed or excluded file.
    pub(super) fn check_deletions(&self, index: usize) -> Run {
        let node = &self.nodes[index];
        let should_be_deleted = |key: &&FileKey| {
            let is_listed = node.view.listing(**key).next().is_some();
            !node.may_keep(**key) && (is_listed || self.has_removal(index, **key))
        };
        let is_stray = |file: &&FileId| {
            let belongs_to_copy = node.copies.keys().any(|key| key.file == **file);
            let mut possible_keys =
                node.view.served().map(|dataset| FileKey { file: **file, agency: dataset.agency });
            !belongs_to_copy && !possible_keys.any(|key| node.may_keep(key))
        };

        let undeleted_copy = node.copies.keys().find(should_be_deleted).map(|key| &key.file);
        let Some(file) = undeleted_copy.or_else(|| node.replicas.keys().find(is_stray)) else {
            return Ok(());
        };
        let what = format!("node {index} keeps {file:?}, which is removed or excluded there");
        Err(self.failure(Violation::RemovalIgnored, what))
    }

    /// Invariant 4: a download that starts is allowed, and fits beside everything on the disk.
    pub(super) fn check_room(&self, index: usize, key: FileKey, role: Role) -> Run {
        let node = &self.nodes[index];
        let room = node.rules.room_bytes;
        let taken_on = node.copies.keys().chain(node.fetching.keys());
        let on_disk: BTreeSet<FileKey> =
            taken_on.filter(|key| !node.abandoned.contains(key)).copied().collect();

        let is_pinned = |key: FileKey| node.rulings(key).any(|ruling| ruling == Ruling::Pinned);
        let in_agency_share =
            on_disk.iter().filter(|other| other.agency == key.agency && !is_pinned(**other));
        let other_small_copies =
            node.copies.iter().filter(|(other, role)| **role == Role::SmallCopy && **other != key);
        let small_copies = other_small_copies.map(|(other, _)| other).chain([&key]);
        let is_allowed =
            node.rulings(key).any(|ruling| matches!(ruling, Ruling::Pinned | Ruling::Accepted));

        let problem = if !is_allowed {
            "its rules"
        } else if self.space_of(&on_disk) > room {
            "its room"
        } else if !is_pinned(key) && self.space_of(in_agency_share) > node.agency_share() {
            "the agency's share"
        } else if role == Role::SmallCopy && self.space_of(small_copies) > room / 10 {
            "the tenth for small copies"
        } else {
            return Ok(());
        };

        let what =
            format!("node {index} fetches {key:?} beyond {problem}; it has {:?}", node.copies);
        Err(self.failure(Violation::Overfilled, what))
    }
}
