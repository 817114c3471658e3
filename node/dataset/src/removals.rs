//! The agency's signed removals and retractions, as they concern one dataset.
//!
//! A removal deletes the publisher's own copy only if it concerns personal data. Any other may have
//! returned from a peer, to a node that has the only copy, so its editions move to the trash.

use core::time::Duration;

use dela_protocol::edition::Edition;
use dela_protocol::id::{Digest, EntityId, FileId, Sha256};
use dela_protocol::removal::retraction::Retraction;
use dela_protocol::removal::{Removal, RemovalSet, name_hash};
use dela_protocol::time::Timestamp;

use crate::{OwnEdition, TrashEntry, TrashReason};

/// How far apart the times of a removal and its retraction can be. Each has a sequence of its own.
const SAME_ACTION_WITHIN: Duration = Duration::from_secs(2);

const MILLISECOND: Duration = Duration::from_millis(1);

/// The removals from one dataset, and those of personal data from any.
#[derive(Debug, Clone)]
pub struct Removals {
    dataset: EntityId,
    of_files: Vec<Removal>,
    retractions: Vec<Retraction>,
    /// The time of the agency's latest removal.
    latest: Option<Timestamp>,
}

/// The consequence of the signed removals for an edition that is no longer public.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fate {
    /// It has personal data, and must be deleted.
    Erased,
    /// A person removed it at this time.
    Trashed(Timestamp),
}

impl Removals {
    /// Selects a dataset's part of the agency's set.
    pub fn new(dataset: EntityId, set: Option<&RemovalSet>) -> Self {
        let mut selected =
            Self { dataset, of_files: Vec::new(), retractions: Vec::new(), latest: None };
        if let Some(set) = set {
            selected.extend(set.removals(), set.retractions());
        }
        selected
    }

    /// Adds removals and retractions. Each replaces an earlier one about the same thing.
    pub fn extend<'a>(
        &mut self,
        removals: impl IntoIterator<Item = &'a Removal>,
        retractions: impl IntoIterator<Item = &'a Retraction>,
    ) {
        let has_earlier_removals = self.latest.is_some();
        for removal in removals {
            self.latest = self.latest.max(Some(removal.removed_at));
            // A removal of personal data also applies to the agency's other datasets.
            if removal.dataset != self.dataset && !removal.is_personal_data {
                continue;
            }

            if has_earlier_removals {
                replace_removal(&mut self.of_files, *removal);
            } else {
                self.of_files.push(*removal);
            }
        }

        for retraction in retractions {
            if retraction.dataset == self.dataset {
                self.add_retraction(retraction);
            }
        }
    }

    /// Adds a retraction, unless one of the same scope reaches at least as far.
    fn add_retraction(&mut self, retraction: &Retraction) {
        match self.retractions.iter_mut().find(|earlier| earlier.scope == retraction.scope) {
            Some(earlier) if earlier.through < retraction.through => *earlier = *retraction,
            Some(_) => {}
            None => self.retractions.push(*retraction),
        }
    }

    /// Returns the removals from the dataset.
    pub fn of_dataset(&self) -> impl Iterator<Item = &Removal> {
        self.of_files.iter().filter(|removal| removal.dataset == self.dataset)
    }

    /// Returns the time of the last removal from the file whose name has this hash.
    pub fn last_of(&self, name: Digest) -> Option<Timestamp> {
        let of_file = self.of_dataset().filter(|removal| removal.name == name);
        of_file.map(|removal| removal.removed_at).max()
    }

    /// Returns the time of the agency's latest removal.
    pub const fn latest(&self) -> Option<Timestamp> {
        self.latest
    }

    /// Returns the time for a new removal. It is later than all others, whatever the clock shows.
    pub(crate) fn next_time(&self, now: Timestamp) -> Timestamp {
        now.max(self.latest.unwrap_or_default().after(MILLISECOND))
    }

    /// Returns whether these bytes were removed from any dataset as personal data.
    pub(crate) fn is_personal_data(&self, hash: FileId) -> bool {
        self.of_files.iter().any(|removal| removal.is_personal_data && removal.file == hash)
    }

    /// Returns the retractions of the file `name` that cover the time `at`.
    pub fn retracting(
        &self,
        name: &str,
        at: Timestamp,
    ) -> impl Iterator<Item = &Retraction> + use<'_> {
        let name = (!self.retractions.is_empty()).then(|| name_hash(name));
        self.retractions
            .iter()
            .filter(move |retraction| retraction.name() == name && at <= retraction.through)
    }

    /// Returns the time under which an edition can be listed without being covered. It is a later one
    /// if the edition returns from the trash, or if the clock has been set back.
    pub(crate) fn time_to_list(
        &self,
        name: &str,
        edition: &OwnEdition,
        now: Timestamp,
    ) -> Timestamp {
        let mut issued_at = edition.issued_at;
        for removal in self.of_files.iter().filter(|removal| removal.file == edition.hash) {
            let is_of_this_file =
                removal.dataset == self.dataset && removal.name == name_hash(name);
            if is_of_this_file && issued_at <= removal.through {
                issued_at = removal.through.after(MILLISECOND).max(now);
            }
            // The trash deletes all copies of personal data from before their removal.
            if removal.is_personal_data {
                issued_at = issued_at.max(removal.removed_at.after(MILLISECOND));
            }
        }

        let retracted_through =
            self.retracting(name, issued_at).map(|retraction| retraction.through).max();
        match retracted_through {
            Some(through) => through.after(MILLISECOND),
            None => issued_at,
        }
    }

    /// Returns the fate of an edition that has the name `name`, by the removals of its own bytes.
    fn fate_by_hash(&self, name: &str, edition: &OwnEdition) -> Option<Fate> {
        let mut latest: Option<&Removal> = None;
        for removal in self.of_files.iter().filter(|removal| removal.file == edition.hash) {
            let is_covered = self.covers(removal, name, edition);
            // Personal data go wherever the same bytes were published before the removal.
            let predates_removal = edition.issued_at <= removal.removed_at;
            if removal.is_personal_data && (is_covered || predates_removal) {
                return Some(Fate::Erased);
            }
            if is_covered && latest.is_none_or(|latest| latest.removed_at < removal.removed_at) {
                latest = Some(removal);
            }
        }

        latest.map(|latest| Fate::Trashed(latest.removed_at))
    }

    /// Returns whether a removal of an edition's bytes is about this edition of the file `name`.
    fn covers(&self, removal: &Removal, name: &str, edition: &OwnEdition) -> bool {
        if removal.dataset != self.dataset || edition.issued_at > removal.through {
            return false;
        }
        if edition.issued_at == removal.through {
            return true;
        }

        // A backup may have the edition with an earlier time, and under a former name.
        let is_retracted = self.retracting(name, edition.issued_at).next().is_some();
        removal.name == name_hash(name) || is_retracted
    }

    /// Returns the fate of an edition in the trash.
    pub(crate) fn fate_in_trash(&self, entry: &TrashEntry, edition: &OwnEdition) -> Option<Fate> {
        let fate_by_hash = self.fate_by_hash(&entry.name, edition);
        let is_retracted_as_personal_data =
            self.retracting(&entry.name, edition.issued_at).any(Retraction::is_personal_data);
        if is_retracted_as_personal_data || fate_by_hash == Some(Fate::Erased) {
            return Some(Fate::Erased);
        }

        let has_its_reason = matches!(entry.reason, TrashReason::Removed | TrashReason::Superseded);
        if has_its_reason {
            return None;
        }
        fate_by_hash.or_else(|| self.fate_by_retraction(entry, edition))
    }

    /// Returns the fate of an edition that had expired when its file was removed, and that a restore
    /// has brought back.
    fn fate_by_retraction(&self, entry: &TrashEntry, edition: &OwnEdition) -> Option<Fate> {
        let mut retractions = self.retracting(&entry.name, edition.issued_at);
        let retraction = retractions.find(|retraction| retraction.stated_at < entry.trashed_at)?;
        self.removal_beside(retraction).map(|removal| Fate::Trashed(removal.removed_at))
    }

    /// Returns a removal that was made together with a retraction. That of a file whose link is gone
    /// has none.
    fn removal_beside(&self, retraction: &Retraction) -> Option<&Removal> {
        let stated_at = retraction.stated_at;
        let distance = |removal: &&Removal| {
            removal.removed_at.since(stated_at).max(stated_at.since(removal.removed_at))
        };
        self.of_dataset()
            .filter(|removal| distance(removal) <= SAME_ACTION_WITHIN)
            .min_by_key(distance)
    }

    /// Describes the removal of an edition.
    pub(crate) fn removal(
        &self,
        name: &str,
        file: FileId,
        issued_at: Timestamp,
        removed_at: Timestamp,
    ) -> Removal {
        // A removal uses only an edition's hash and time, so the other fields are placeholders.
        let sha256 = Sha256::from_bytes([0; 32]);
        let media_type = String::new();
        let edition = Edition { file, issued_at, sha256, bytes: 0, media_type, tables: Vec::new() };
        Removal::new(self.dataset, name, &edition, removed_at)
    }
}

/// Adds a removal in place of the earlier ones of the same edition, and covers all that they did.
fn replace_removal(list: &mut Vec<Removal>, mut removal: Removal) {
    let subject_of = |removal: &Removal| (removal.dataset, removal.name, removal.file);
    let subject = subject_of(&removal);
    for earlier in list.extract_if(.., |other| subject_of(other) == subject) {
        removal.through = removal.through.max(earlier.through);
        removal.is_personal_data |= earlier.is_personal_data;
    }
    list.push(removal);
}
