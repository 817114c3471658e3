//! New editions: publishing, holding, accepting and going back.
//!
//! Invariants:
//! - A file has at most one hold, and any later edition supersedes it. A closed period moves aside.
//! - Bytes that are not public yet are published only under all their file's rules.
//! - The limit on editions never deletes the last edition that had no concern, or one that a person keeps.

use std::collections::BTreeSet;

use dela_protocol::id::FileId;
use dela_protocol::limits::{DATASET_FILES_MAX, EDITIONS_PER_FILE_MAX};

use super::Change;
use crate::{
    Context, Delivery, Effect, ExpiredEdition, Hold, Interruption, JobFeed, Origin, OwnEdition,
    Place, Refusal, Submission, Supplier, TrashReason,
};

/// How many expired editions a dataset remembers: three weeks of an hourly job, in about 100 kB.
const EXPIRED_MAX: usize = 500;

impl Change<'_> {
    pub(super) fn submit(&mut self, new: Submission, origin: &Origin) -> Result<(), Refusal> {
        let position = self.place_for_new_file(&new.name)?;
        let supplier = self.bind(position, origin)?;
        self.state.files[position].hold = None;
        self.publish(position, new, supplier)
    }

    pub(super) fn hold(
        &mut self,
        name: &str,
        mut hold: Hold,
        origin: &Origin,
    ) -> Result<(), Refusal> {
        let position = self.file_named(name);
        let supplier = self.bind(position, origin)?;

        // Accepting the hold would take this name, so no other hold may claim it.
        for other in self.state.files.iter_mut().filter(|other| other.name != name) {
            other.hold.take_if(|other| other.name == hold.name);
        }

        let file = &mut self.state.files[position];
        let earlier = file.hold.take();
        hold.since = earlier.as_ref().map_or(hold.since, |earlier| earlier.since);
        // Held bytes keep their origin, however they are submitted again.
        let resubmitted =
            earlier.filter(|earlier| earlier.hash == hold.hash && supplier == Supplier::Upload);
        hold.closed_from = resubmitted.as_ref().and_then(|earlier| earlier.closed_from);
        hold.supplier = resubmitted.map_or(supplier, |earlier| earlier.supplier);

        if let Origin::Job { interruption, .. } = origin
            && let Some(feed) = &mut file.job
        {
            feed.withheld = Some(hold.hash);
            feed.interruption = feed.interruption.max(*interruption);
        }
        if hold.is_stored {
            self.effects.push(Effect::Store { hash: hold.hash, place: Place::Held });
        }
        file.hold = Some(hold);
        Ok(())
    }

    pub(super) fn accept(&mut self, new: Submission) -> Result<(), Refusal> {
        let position = self.place_for_new_file(&new.name)?;
        let hold = self.state.files[position].hold.take().filter(|hold| hold.hash == new.submitted);
        let hold = hold.ok_or_else(|| Refusal::Outdated(new.name.clone()))?;

        if hold.closed_from.is_some_and(|from| !self.state.rules.allow(from.file, &new.rules)) {
            return Err(Refusal::NotRedacted(new.name));
        }

        // A redacted file no longer has its link's bytes.
        let is_redacted = new.submitted != new.edition.hash;
        let supplier = match hold.supplier {
            Supplier::Link if is_redacted => Supplier::Upload,
            supplier => supplier,
        };
        self.publish(position, new, supplier)
    }

    /// Moves the held edition of an unpublished file to a public file, with its job and its rules.
    pub(super) fn move_hold(&mut self, from: &str, to: &str, name: String) -> Result<(), Refusal> {
        let outdated = || Refusal::Outdated(from.to_owned());
        let target = self.public_position(to)?;
        let source_position = self.state.position(from).ok_or_else(outdated)?;

        let source = &mut self.state.files[source_position];
        let is_public = source.is_public();
        let hold = source.hold.take_if(|_| !is_public).ok_or_else(outdated)?;
        let source_key = source.key;
        let feed = source.job.take();

        let file = &mut self.state.files[target];
        file.hold = Some(Hold { name, ..hold });
        if let Some(feed) = feed {
            file.switch_job(JobFeed { replaces: file.newest(), ..feed });
        }
        let key = file.key;
        let rules = self.state.rules.clone();
        self.state.rules.merge(key, &rules, source_key);
        Ok(())
    }

    pub(super) fn discard(&mut self, name: &str, hash: FileId) {
        for file in &mut self.state.files {
            let is_named = file.name == name;
            file.hold.take_if(|hold| hold.hash == hash && (is_named || hold.name == name));
        }
    }

    pub(super) fn revert(&mut self, new: Submission) -> Result<(), Refusal> {
        let position = self.public_position(&new.name)?;
        let file = &mut self.state.files[position];
        let earlier = file.edition(new.edition.hash);
        let supplier = earlier.ok_or_else(|| Refusal::Outdated(new.name.clone()))?.supplier;

        if file.newest() != Some(new.edition.hash) {
            file.hold = None;
        }
        self.list(position, new, supplier)
    }

    /// The data are the same as before, so the file keeps its hold, and its job is not overruled.
    pub(super) fn rewrite(&mut self, new: Submission, source: FileId) -> Result<(), Refusal> {
        let outdated = || Refusal::Outdated(new.name.clone());
        let position = self.state.position(&new.name).ok_or_else(outdated)?;
        let file = &mut self.state.files[position];
        let newest = file.editions.first().filter(|newest| newest.hash == source);
        let supplier = match newest.ok_or_else(outdated)?.supplier {
            Supplier::Link if new.edition.hash != source => Supplier::Upload,
            supplier => supplier,
        };

        for feed in file.feeds_mut().filter(|feed| feed.replaces == Some(source)) {
            feed.replaces = Some(new.edition.hash);
            if let Some(delivery) = feed.delivered.as_mut().filter(|last| last.edition == source) {
                delivery.edition = new.edition.hash;
            }
        }
        self.list(position, new, supplier)
    }

    pub(super) fn approve(&mut self, name: &str) {
        let file = self.state.position(name).map(|position| &mut self.state.files[position]);
        if let Some(doubtful) = file.and_then(|file| file.doubtful.as_mut()) {
            doubtful.baseline = None;
        }
    }

    pub(super) fn public_position(&self, name: &str) -> Result<usize, Refusal> {
        let position = self.state.position(name).filter(|it| self.state.files[*it].is_public());
        position.ok_or_else(|| Refusal::NoFile(name.to_owned()))
    }

    /// Returns the position of the file that gets new bytes. If that file is not public, it begins anew,
    /// and keeps only its rules, its checks and its sources.
    pub(super) fn place_for_new_file(&mut self, name: &str) -> Result<usize, Refusal> {
        let position = self.file_named(name);
        let file = &self.state.files[position];
        if file.is_public() {
            return Ok(position);
        }

        let key = file.key;
        self.state.detach_past(key);
        self.state.files[position].former_names.clear();
        self.append_to_list(position)
    }

    /// Moves a file that is about to become public to the end of the list. Returns its new position.
    pub(super) fn append_to_list(&mut self, position: usize) -> Result<usize, Refusal> {
        if self.state.public_files().count() >= DATASET_FILES_MAX {
            return Err(Refusal::TooManyFiles);
        }
        self.state.files[position..].rotate_left(1);
        Ok(self.state.files.len() - 1)
    }

    /// Makes an edition a file's newest, and lets the file's job and link know if it is theirs.
    fn publish(
        &mut self,
        position: usize,
        new: Submission,
        supplier: Supplier,
    ) -> Result<(), Refusal> {
        let delivery = Delivery { fetched: new.submitted, edition: new.edition.hash };
        self.list(position, new, supplier)?;

        let file = &mut self.state.files[position];
        if supplier == Supplier::Link
            && let Some(link) = &mut file.link
        {
            link.delivered = Some(delivery.fetched);
        }
        let Some(feed) = &mut file.job else { return Ok(()) };
        // A person has accepted an edition that the job fetched and that was held.
        let is_accepted = feed.withheld == Some(delivery.fetched);
        if is_accepted && feed.interruption == Some(Interruption::PersonalData) {
            let latest = self.context.removals.latest().unwrap_or_default();
            self.state.reviewed_removals.insert(feed.job.clone(), latest);
        }
        if supplier == Supplier::Job || is_accepted {
            feed.deliver(delivery);
        }
        Ok(())
    }

    /// Puts an edition first in its file's list, and takes off those that must give way to it.
    fn list(
        &mut self,
        position: usize,
        new: Submission,
        supplier: Supplier,
    ) -> Result<(), Refusal> {
        let Submission { name, edition, rules, doubtful, superseded, editions_max, .. } = new;
        let file = &mut self.state.files[position];
        let hash = edition.hash;
        if file.edition(hash).is_none() && !self.state.rules.allow(file.key, &rules) {
            return Err(Refusal::NotRedacted(name));
        }

        if file.newest() != Some(hash) {
            file.editions.insert(0, edition);
        }
        for same in file.editions.iter_mut().filter(|edition| edition.hash == hash) {
            same.former_name = None;
            // An upload may be the only copy, even if a link has the same bytes now.
            if supplier != Supplier::Link && same.supplier == Supplier::Link {
                same.supplier = supplier;
            }
        }
        file.editions[0].supplier = supplier;
        file.doubtful = doubtful;

        self.reopen_period(position, hash);
        self.supersede(position, &superseded);
        self.expire(position, editions_max);
        self.effects.push(Effect::Store { hash, place: Place::Shared });
        self.effects.push(Effect::SignList);
        Ok(())
    }

    /// Moves earlier editions of a redacted file to the trash, where as many are kept as in public.
    fn supersede(&mut self, position: usize, superseded: &BTreeSet<FileId>) {
        let file = &mut self.state.files[position];
        let mut private: Vec<OwnEdition> =
            // The newest edition is first, and always stays.
            file.editions.extract_if(1.., |edition| superseded.contains(&edition.hash)).collect();
        if private.is_empty() {
            return;
        }
        if let Some(doubtful) = &mut file.doubtful {
            doubtful.is_private |= superseded.contains(&doubtful.last_good);
        }

        let last_good = file.doubtful.as_ref().map(|doubtful| doubtful.last_good);
        let key = file.key;
        let name = file.name.clone();
        let Context { dataset, now, .. } = *self.context;
        private.reverse();
        for edition in private {
            let reason = TrashReason::Superseded;
            let owner = (Some(key), name.clone());
            self.state.add_to_trash(dataset, owner, vec![edition], reason, now);
        }

        let surplus = self.state.superseded(&name).into_iter().skip(EDITIONS_PER_FILE_MAX);
        let expendable = surplus.filter(|entry| last_good.is_none_or(|hash| !entry.has(hash)));
        let ids: Vec<String> = expendable.map(|entry| entry.id.clone()).collect();
        let dropped: Vec<_> =
            self.state.trash.extract_if(.., |entry| ids.contains(&entry.id)).collect();
        self.note_expired(position, dropped.into_iter().flat_map(|entry| entry.editions));
    }

    /// Drops the oldest editions of a file that exceed its limit.
    pub(super) fn expire(&mut self, position: usize, editions_max: usize) {
        let file = &mut self.state.files[position];
        let editions = &mut file.editions;

        // A revert lists the same bytes twice. That entry gives way before the only copy of others does.
        if editions.len() > EDITIONS_PER_FILE_MAX {
            let is_repeated =
                |at: &usize| editions[..*at].iter().any(|newer| newer.hash == editions[*at].hash);
            if let Some(oldest) = (0..editions.len()).rfind(is_repeated) {
                editions.remove(oldest);
            }
        }

        let last_good = file.doubtful.as_ref().map(|doubtful| doubtful.last_good);
        let is_spared = |hash: FileId| Some(hash) == last_good || file.kept.contains(&hash);
        let mut dropped = editions.split_off(editions.len().min(editions_max));
        for old in dropped.iter().filter(|old| is_spared(old.hash)) {
            if editions.iter().all(|edition| edition.hash != old.hash) {
                editions.push(old.clone());
            }
        }

        // The spared editions count among the twelve, so the oldest of the others give way to them.
        while editions.len() > EDITIONS_PER_FILE_MAX
            && let Some(oldest) = (1..editions.len()).rfind(|at| {
                let hash = editions[*at].hash;
                !is_spared(hash) || editions[..*at].iter().any(|edition| edition.hash == hash)
            })
        {
            dropped.push(editions.remove(oldest));
        }
        dropped.retain(|old| editions.iter().all(|edition| edition.hash != old.hash));
        self.note_expired(position, dropped);
    }

    fn note_expired(&mut self, position: usize, editions: impl IntoIterator<Item = OwnEdition>) {
        let file = &self.state.files[position];
        let expired = editions.into_iter().map(|edition| ExpiredEdition {
            file: Some(file.key),
            name: file.name.clone(),
            hash: edition.hash,
            issued_at: edition.issued_at,
        });
        self.state.expired.splice(..0, expired);
        self.state.expired.truncate(EXPIRED_MAX);
    }
}
