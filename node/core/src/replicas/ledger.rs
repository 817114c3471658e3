//! The publisher's list of removed files, and of the agencies that have confirmed each removal.
//!
//! The list also stores the editions that the agency shares. A removal is a difference between
//! those and the catalogue, so it is found again if the node crashes before it is stored. An edition
//! that only gives way to newer ones has expired, and is no removal.
//!
//! Removals are numbered, and each agency confirms them in order. The list therefore grows with
//! the number of removals plus the number of agencies, and not with their product.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;
use std::time::Duration;

use dela_os::state_file::StateFile;
use dela_protocol::file_replicas::wire::{Question, Reply};
use dela_protocol::id::{AgencyId, EntityId, FileId};
use dela_protocol::limits::CHALLENGES_MAX;
use dela_protocol::record::Position;
use dela_protocol::removal::RemovalSet;
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use crate::publish::storage::removal::shared_edition::SharedEdition;

pub(super) const LEDGER: StateFile<Ledger> = StateFile::declared("removals");

/// The most removals in the list, which then takes about 3 MB. The oldest are dropped first.
const REMOVALS_MAX: usize = 10_000;

/// The most confirmation times for one agency. Older confirmations get the next later time.
const MARKS_MAX: usize = 32;

/// The most files that one agency is recorded to keep. It counts as waiting for later removals.
const KEPT_MAX: usize = 1_000;

/// How long a removal is listed after its last confirmation, for the publisher to look it up.
const CONFIRMED_FOR: Duration = Duration::from_secs(30 * 24 * 60 * 60);

/// How long an unconfirmed removal is listed. A node that returns later still deletes its copy.
const WAITING_FOR: Duration = Duration::from_secs(2 * 365 * 24 * 60 * 60);

/// An edition that the agency no longer shares. Its name may be sensitive.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Removal {
    /// The hash of the edition.
    pub file: FileId,
    /// Its dataset.
    pub dataset: EntityId,
    /// The name of the file.
    pub name: String,
    /// Its size.
    pub bytes: u64,
    /// When it was removed.
    pub removed_at: Timestamp,
    /// The agencies that have no copy, and when they had confirmed that.
    pub confirmed: Vec<(AgencyId, Timestamp)>,
    /// The agencies that keep the same bytes, because another agency publishes them.
    pub kept: Vec<AgencyId>,
    /// The agencies that have not confirmed yet.
    pub waiting: Vec<AgencyId>,
}

/// A [`Removal`] without its agencies, which in a large federation are too many to list for all.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct RemovalSummary {
    /// The hash of the edition.
    pub file: FileId,
    /// Its dataset.
    pub dataset: EntityId,
    /// When it was removed.
    pub removed_at: Timestamp,
    /// Whether some agency has not confirmed yet.
    pub is_waiting: bool,
    /// Whether this node has yet to erase its rows.
    pub is_erasure_pending: bool,
}

impl RemovalSummary {
    /// Returns whether some node, which may be this one, is not known to have erased the edition.
    pub const fn is_unconfirmed(&self) -> bool {
        self.is_waiting || self.is_erasure_pending
    }
}

#[derive(Debug, Clone, Serialize, Deserialize)]
struct RemovedEdition {
    edition: SharedEdition,
    dataset: EntityId,
    at: Timestamp,
    /// A position of the agency's catalogue that no longer lists it.
    position: Position,
}

/// The replies of one agency.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
struct Confirmations {
    /// It had answered all removals up to each number at that time. The numbers increase.
    marks: Vec<(u64, Timestamp)>,
    /// The removals whose bytes it kept at first, and when it deleted them, if it has.
    kept: BTreeMap<u64, Option<Timestamp>>,
}

impl Confirmations {
    fn answered_through(&self) -> u64 {
        self.marks.last().map_or(0, |(number, _)| *number)
    }

    fn add_mark(&mut self, answered_through: u64, now: Timestamp) {
        if self.marks.len() >= MARKS_MAX {
            self.marks.remove(0);
        }
        self.marks.push((answered_through, now));
    }

    fn confirmed_at(&self, number: u64) -> Option<Timestamp> {
        let mark = || self.marks.iter().find(|(through, _)| *through >= number).map(|(_, at)| *at);
        self.kept.get(&number).copied().unwrap_or_else(mark)
    }

    fn still_kept(&self) -> impl Iterator<Item = u64> {
        self.kept.iter().filter(|(_, deleted_at)| deleted_at.is_none()).map(|(number, _)| *number)
    }
}

/// The list of removals.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Ledger {
    shared: BTreeMap<EntityId, Vec<SharedEdition>>,
    removed: BTreeMap<u64, RemovedEdition>,
    last_number: u64,
    agencies: BTreeMap<AgencyId, Confirmations>,
    /// Whether it has changed since it was stored.
    #[serde(skip)]
    pub(super) is_changed: bool,
}

impl Ledger {
    /// Reads the list. A damaged one is replaced: holders delete removed files without it.
    pub(super) fn read(path: &Path) -> io::Result<Self> {
        Ok(LEDGER.read(path)?.present().unwrap_or_default())
    }

    /// Returns the datasets that share files.
    pub(super) fn datasets(&self) -> impl Iterator<Item = EntityId> {
        self.shared.keys().copied()
    }

    pub(super) fn has_files(&self, dataset: &EntityId) -> bool {
        self.shared.contains_key(dataset)
    }

    /// Records the present editions of some datasets, as of `position`. `signed` has the agency's
    /// signed removals.
    pub(super) fn update(
        &mut self,
        datasets: Vec<(EntityId, Vec<SharedEdition>)>,
        signed: Option<&RemovalSet>,
        position: Position,
        at: Timestamp,
    ) {
        let mut gone = BTreeMap::new();
        let mut present = BTreeSet::new();
        for (dataset, editions) in datasets {
            let earlier_editions = self.shared.remove(&dataset).unwrap_or_default();
            self.is_changed |= earlier_editions != editions;
            for edition in &earlier_editions {
                let is_dropped = !edition.is_continued(&earlier_editions, &editions);
                if is_dropped || edition.is_removed(dataset, signed) {
                    let edition = edition.clone();
                    gone.insert(edition.file, RemovedEdition { edition, dataset, at, position });
                }
            }
            present.extend(editions.iter().map(|edition| edition.file));
            if !editions.is_empty() {
                self.shared.insert(dataset, editions);
            }
        }

        // A file that is shared again is no longer a removal.
        self.removed.retain(|_, removed| !present.contains(&removed.edition.file));
        gone.retain(|file, _| !present.contains(file));
        if !gone.is_empty() {
            self.append_removals(gone);
        }
    }

    fn append_removals(&mut self, mut gone: BTreeMap<FileId, RemovedEdition>) {
        // Another dataset may share the same bytes.
        for edition in self.shared.values().flatten() {
            gone.remove(&edition.file);
        }
        for removed in gone.into_values() {
            self.last_number += 1;
            self.removed.insert(self.last_number, removed);
        }

        // Confirmed removals are the oldest ones, because agencies confirm in order.
        while self.removed.len() > REMOVALS_MAX {
            self.removed.pop_first();
        }
    }

    /// Adds the agencies that have an offer, and forgets those that are out. An agency whose offer
    /// is merely unavailable, as while the store is refilled, still has to confirm.
    pub(super) fn set_agencies(
        &mut self,
        offering: impl Iterator<Item = AgencyId>,
        is_out: impl Fn(&AgencyId) -> bool,
    ) {
        if self.shared.is_empty() && self.removed.is_empty() {
            return;
        }

        let count_before = self.agencies.len();
        self.agencies.retain(|agency, _| !is_out(agency));
        let count_remaining = self.agencies.len();
        for agency in offering {
            self.agencies.entry(agency).or_default();
        }
        self.is_changed |=
            count_before != count_remaining || count_remaining != self.agencies.len();
    }

    /// Returns the number of the newest removal.
    pub(super) const fn last_number(&self) -> u64 {
        self.last_number
    }

    /// Returns whether an agency has removals to confirm, and whether it keeps a removed file.
    pub(super) fn outstanding(&self, agency: &AgencyId) -> (bool, bool) {
        let Some(replies) = self.agencies.get(agency) else { return (false, false) };
        let newest = self.removed.last_key_value();
        let has_unanswered = newest.is_some_and(|(number, _)| *number > replies.answered_through());
        let keeps_a_file = replies.still_kept().any(|number| self.removed.contains_key(&number));
        (has_unanswered, keeps_a_file)
    }

    /// Returns the next question for an agency, with the numbers of the removals in it. Without new
    /// removals, it is about the files that the agency keeps, starting after `after` if possible.
    pub(super) fn question(
        &self,
        own: AgencyId,
        agency: &AgencyId,
        after: u64,
    ) -> Option<(Question, Vec<u64>)> {
        let replies = self.agencies.get(agency)?;
        let unanswered = self.removed.range(replies.answered_through().saturating_add(1)..);
        let mut asked: Vec<_> = unanswered.take(CHALLENGES_MAX).collect();
        if asked.is_empty() {
            // The kept files take turns, since one question may not hold them all.
            let later = replies.still_kept().filter(|number| *number > after);
            let earlier = replies.still_kept().filter(|number| *number <= after);
            let still_kept =
                later.chain(earlier).filter_map(|number| self.removed.get_key_value(&number));
            asked.extend(still_kept.take(CHALLENGES_MAX));
        }

        let position = asked.iter().map(|(_, removed)| removed.position).max()?;
        let files = asked.iter().map(|(_, removed)| removed.edition.file).collect();
        let numbers = asked.iter().map(|(number, _)| **number).collect();
        Some((Question::Removal { agency: own, position, files }, numbers))
    }

    /// Records the replies to a question. Returns whether all were final.
    pub(super) fn record(
        &mut self,
        agency: &AgencyId,
        numbers: &[u64],
        replies: &[Reply],
        now: Timestamp,
    ) -> bool {
        let Some(confirmations) = self.agencies.get_mut(agency) else { return false };
        confirmations.kept.retain(|number, _| self.removed.contains_key(number));

        let answered_before = confirmations.answered_through();
        let mut answered_through = answered_before;
        let mut settled_count = 0;
        for (number, reply) in numbers.iter().copied().zip(replies) {
            // Only a file that the agency has kept is asked about again.
            let is_asked_again = number <= answered_before;
            match reply {
                Reply::Removed if is_asked_again => {
                    confirmations.kept.insert(number, Some(now));
                    self.is_changed = true;
                }
                Reply::Removed => {}
                Reply::Kept if is_asked_again => {}
                Reply::Kept if confirmations.kept.len() < KEPT_MAX => {
                    confirmations.kept.insert(number, None);
                }
                // Removals are confirmed in order, so the later replies do not count.
                _ => break,
            }
            answered_through = answered_through.max(number);
            settled_count += 1;
        }

        if answered_through > answered_before {
            confirmations.add_mark(answered_through, now);
            self.is_changed = true;
        }
        settled_count == numbers.len()
    }

    /// Drops the removals that were confirmed long ago, and the very old ones.
    pub(super) fn expire(&mut self, now: Timestamp) {
        let count_before = self.removed.len();
        let agencies = &self.agencies;
        let is_old = |at: Timestamp| now.since(at) >= CONFIRMED_FOR;
        self.removed.retain(|number, removed| {
            let confirmed_long_ago =
                |replies: &Confirmations| replies.confirmed_at(*number).is_some_and(is_old);
            let is_long_settled = is_old(removed.at) && agencies.values().all(confirmed_long_ago);
            !is_long_settled && now.since(removed.at) < WAITING_FOR
        });
        self.is_changed |= self.removed.len() != count_before;
    }

    /// Returns the removals, newest first.
    pub(super) fn summaries(&self) -> Vec<RemovalSummary> {
        let answered = self.agencies.values().map(Confirmations::answered_through).min();
        let summaries = self.removed.iter().rev().map(|(number, removed)| RemovalSummary {
            file: removed.edition.file,
            dataset: removed.dataset,
            removed_at: removed.at,
            is_waiting: answered.is_some_and(|through| through < *number),
            is_erasure_pending: false,
        });
        summaries.collect()
    }

    /// Returns one removal, with the reply of each agency.
    pub(super) fn removal(&self, file: &FileId) -> Option<Removal> {
        let (number, removed) =
            self.removed.iter().rfind(|(_, removed)| removed.edition.file == *file)?;
        let mut removal = Removal {
            file: *file,
            dataset: removed.dataset,
            name: removed.edition.name.clone(),
            bytes: removed.edition.bytes,
            removed_at: removed.at,
            confirmed: Vec::new(),
            kept: Vec::new(),
            waiting: Vec::new(),
        };
        for (agency, replies) in &self.agencies {
            match replies.confirmed_at(*number) {
                Some(at) => removal.confirmed.push((*agency, at)),
                None if replies.kept.contains_key(number) => removal.kept.push(*agency),
                None => removal.waiting.push(*agency),
            }
        }
        Some(removal)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const OWN: AgencyId = AgencyId::from_bytes([1; 32]);
    const HOLDER: AgencyId = AgencyId::from_bytes([2; 32]);
    const DATASET: EntityId = EntityId::from_bytes([1; 16]);
    const OTHER_DATASET: EntityId = EntityId::from_bytes([2; 16]);
    const START: Timestamp = Timestamp::from_millis(1_790_000_000_000);

    fn set_files(ledger: &mut Ledger, dataset: EntityId, files: impl IntoIterator<Item = usize>) {
        let edition = |number: usize| SharedEdition {
            file: FileId::from_bytes(*blake3::hash(&number.to_le_bytes()).as_bytes()),
            name: format!("{number}.csv"),
            bytes: 1,
            issued_at: START,
        };
        let editions = files.into_iter().map(edition).collect();
        let datasets = vec![(dataset, editions)];
        ledger.update(datasets, None, Position::START, START);
        ledger.set_agencies([HOLDER].into_iter(), |_| false);
    }

    fn removals(ledger: &Ledger) -> Vec<Removal> {
        ledger.summaries().iter().map(|summary| ledger.removal(&summary.file).unwrap()).collect()
    }

    fn removed_names(ledger: &Ledger) -> Vec<String> {
        removals(ledger).into_iter().map(|removal| removal.name).collect()
    }

    /// Records the holder's replies to its next question, and returns whether all were final.
    fn record_replies(ledger: &mut Ledger, replies: &[Reply], now: Timestamp) -> bool {
        let (_, numbers) = ledger.question(OWN, &HOLDER, 0).unwrap();
        ledger.record(&HOLDER, &numbers, replies, now)
    }

    #[test]
    fn a_file_counts_as_removed_only_while_no_dataset_has_it() {
        let mut ledger = Ledger::default();
        set_files(&mut ledger, DATASET, [1, 2]);
        set_files(&mut ledger, OTHER_DATASET, [2]);

        set_files(&mut ledger, DATASET, []);
        assert_eq!(removed_names(&ledger), ["1.csv"]);

        set_files(&mut ledger, OTHER_DATASET, [1]);
        assert_eq!(removed_names(&ledger), ["2.csv"]);
    }

    #[test]
    fn a_removal_just_before_a_crash_is_found_from_the_stored_editions() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("removals");
        let mut ledger = Ledger::default();
        set_files(&mut ledger, DATASET, [1, 2]);
        set_files(&mut ledger, DATASET, [2]);
        let is_final = record_replies(&mut ledger, &[Reply::Kept], START);
        assert!(is_final);
        LEDGER.write(&path, &ledger).unwrap();

        // File 2 was removed after the ledger was last written.
        let mut restarted = Ledger::read(&path).unwrap();
        set_files(&mut restarted, DATASET, []);

        let [file_2, file_1] = removals(&restarted).try_into().unwrap();
        assert_eq!(file_2.waiting, [HOLDER]);
        assert_eq!(file_1.kept, [HOLDER]);
        let summaries = restarted.summaries();
        let is_waiting: Vec<_> = summaries.iter().map(|summary| summary.is_waiting).collect();
        assert_eq!(is_waiting, [true, false]);
    }

    #[test]
    fn an_agency_is_asked_until_it_confirms_and_then_the_removal_expires() {
        use Reply::{Kept, Removed, Unlisted};
        let mut ledger = Ledger::default();
        set_files(&mut ledger, DATASET, [1, 2, 3]);
        set_files(&mut ledger, DATASET, []);

        // Only the replies before an `Unlisted` count, so two removals stay unconfirmed.
        let is_final = record_replies(&mut ledger, &[Removed, Unlisted, Removed], START);
        assert!(!is_final);
        let much_later = START.after(CONFIRMED_FOR * 6);
        ledger.expire(much_later);
        assert_eq!(ledger.summaries().len(), 2, "unconfirmed removals stay");

        let is_final = record_replies(&mut ledger, &[Kept, Removed], much_later);
        assert!(is_final);
        let (has_unanswered, keeps_a_file) = ledger.outstanding(&HOLDER);
        assert!(!has_unanswered);
        assert!(keeps_a_file);

        let is_final = record_replies(&mut ledger, &[Removed], much_later);
        assert!(is_final);
        assert!(ledger.question(OWN, &HOLDER, 0).is_none());
        for removal in removals(&ledger) {
            assert_eq!(removal.confirmed, [(HOLDER, much_later)]);
        }

        ledger.expire(much_later.after(CONFIRMED_FOR));
        assert_eq!(ledger.summaries().len(), 0);
    }

    #[test]
    fn the_list_is_bounded() {
        let mut ledger = Ledger::default();
        set_files(&mut ledger, DATASET, 0..=REMOVALS_MAX);
        set_files(&mut ledger, DATASET, []);
        assert_eq!(ledger.summaries().len(), REMOVALS_MAX);
        assert_eq!(ledger.question(OWN, &HOLDER, 0).unwrap().1.len(), CHALLENGES_MAX);
    }
}
