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
use crate::trash::TrashOwner;
use crate::{
    Context, Delivery, Effect, ExpiredEdition, Hold, Interruption, JobFeed, Origin, OwnEdition,
    Place, Refusal, Submission, Supplier, TrashReason,
};

/// How many expired editions a dataset remembers: three weeks of an hourly job, in about 100 kB.
const EXPIRED_MAX: usize = 500;

pub(super) fn contains_bytes(editions: &[OwnEdition], hash: FileId) -> bool {
    editions.iter().any(|edition| edition.hash == hash)
}

/// Returns whether a newer edition has the same bytes as the one at `index`.
fn repeats_newer(editions: &[OwnEdition], index: usize) -> bool {
    contains_bytes(&editions[..index], editions[index].hash)
}

/// Returns the index of the oldest edition that may give way. The newest never does.
fn oldest_expendable(
    editions: &[OwnEdition],
    is_spared: impl Fn(&OwnEdition) -> bool,
) -> Option<usize> {
    (1..editions.len())
        .rfind(|index| !is_spared(&editions[*index]) || repeats_newer(editions, *index))
}

impl Change<'_> {
    pub(super) fn submit(
        &mut self,
        submission: Submission,
        origin: &Origin,
    ) -> Result<(), Refusal> {
        let position = self.position_for_new_edition(&submission.name)?;
        let supplier = self.bind_source(position, origin)?;
        self.state.files[position].hold = None;
        self.publish(position, submission, supplier)
    }

    pub(super) fn hold(
        &mut self,
        name: &str,
        mut hold: Hold,
        origin: &Origin,
    ) -> Result<(), Refusal> {
        let position = self.ensure_file_named(name);
        let supplier = self.bind_source(position, origin)?;

        // Accepting the hold would take this name, so no other hold may claim it.
        for other in self.state.files.iter_mut().filter(|other| other.name != name) {
            other.hold.take_if(|rival| rival.name == hold.name);
        }

        let file = &mut self.state.files[position];
        hold.supplier = supplier;
        hold.closed_from = None;
        if let Some(earlier) = file.hold.take() {
            hold.since = earlier.since;
            // Held bytes keep their origin when a person uploads them again.
            if earlier.hash == hold.hash && supplier == Supplier::Upload {
                hold.supplier = earlier.supplier;
                hold.closed_from = earlier.closed_from;
            }
        }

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

    pub(super) fn accept(&mut self, submission: Submission) -> Result<(), Refusal> {
        let position = self.position_for_new_edition(&submission.name)?;
        let hold =
            self.state.files[position].hold.take().filter(|hold| hold.hash == submission.submitted);
        let hold = hold.ok_or_else(|| Refusal::Outdated(submission.name.clone()))?;

        // A closed period must also follow the rules of the file that it came from.
        if let Some(closed_from) = hold.closed_from
            && !self.state.rules.allow(closed_from.file, &submission.rules)
        {
            return Err(Refusal::NotRedacted(submission.name));
        }

        // A redacted file no longer has its link's bytes.
        let is_redacted = submission.submitted != submission.edition.hash;
        let supplier = match hold.supplier {
            Supplier::Link if is_redacted => Supplier::Upload,
            supplier => supplier,
        };
        self.publish(position, submission, supplier)
    }

    /// Moves the held edition of an unpublished file to a public file, with its job and its rules.
    pub(super) fn move_hold(&mut self, from: &str, to: &str, name: String) -> Result<(), Refusal> {
        let outdated = || Refusal::Outdated(from.to_owned());
        let target_position = self.public_position(to)?;
        let source_position = self.state.position(from).ok_or_else(outdated)?;

        let source = &mut self.state.files[source_position];
        if source.is_public() {
            return Err(outdated());
        }
        let hold = source.hold.take().ok_or_else(outdated)?;
        let source_key = source.key;
        let feed = source.job.take();

        let target = &mut self.state.files[target_position];
        target.hold = Some(Hold { name, ..hold });
        if let Some(feed) = feed {
            target.switch_job(JobFeed { replaces: target.newest(), ..feed });
        }
        self.state.rules.inherit(target.key, source_key);
        Ok(())
    }

    pub(super) fn discard(&mut self, name: &str, hash: FileId) {
        for file in &mut self.state.files {
            let is_named = file.name == name;
            file.hold.take_if(|hold| hold.hash == hash && (is_named || hold.name == name));
        }
    }

    pub(super) fn revert(&mut self, submission: Submission) -> Result<(), Refusal> {
        let position = self.public_position(&submission.name)?;
        let file = &mut self.state.files[position];
        let earlier = file.edition(submission.edition.hash);
        let supplier = earlier.ok_or_else(|| Refusal::Outdated(submission.name.clone()))?.supplier;

        if file.newest() != Some(submission.edition.hash) {
            file.hold = None;
        }
        self.list_as_newest(position, submission, supplier)
    }

    /// The data are the same as before, so the file keeps its hold, and its job is not overruled.
    pub(super) fn rewrite(
        &mut self,
        submission: Submission,
        source: FileId,
    ) -> Result<(), Refusal> {
        let outdated = || Refusal::Outdated(submission.name.clone());
        let position = self.state.position(&submission.name).ok_or_else(outdated)?;
        let file = &mut self.state.files[position];
        let newest = file.editions.first().filter(|newest| newest.hash == source);
        let supplier = match newest.ok_or_else(outdated)?.supplier {
            // A redacted file no longer has its link's bytes.
            Supplier::Link if submission.edition.hash != source => Supplier::Upload,
            supplier => supplier,
        };

        // The data are the same, so a job that could replace the old edition can replace this one.
        for feed in file.feeds_mut().filter(|feed| feed.replaces == Some(source)) {
            feed.replaces = Some(submission.edition.hash);
            if let Some(delivery) =
                feed.delivered.as_mut().filter(|delivery| delivery.edition == source)
            {
                delivery.edition = submission.edition.hash;
            }
        }
        self.list_as_newest(position, submission, supplier)
    }

    pub(super) fn approve(&mut self, name: &str) {
        let file = self.state.position(name).map(|position| &mut self.state.files[position]);
        if let Some(doubtful) = file.and_then(|file| file.doubtful.as_mut()) {
            doubtful.baseline = None;
        }
    }

    pub(super) fn public_position(&self, name: &str) -> Result<usize, Refusal> {
        let position =
            self.state.position(name).filter(|position| self.state.files[*position].is_public());
        position.ok_or_else(|| Refusal::NoFile(name.to_owned()))
    }

    /// Returns the position of the file that gets new bytes. If that file is not public, it begins anew,
    /// and keeps only its rules, its checks and its sources.
    pub(super) fn position_for_new_edition(&mut self, name: &str) -> Result<usize, Refusal> {
        let position = self.ensure_file_named(name);
        let file = &self.state.files[position];
        if file.is_public() {
            return Ok(position);
        }

        // A file that is not public begins anew, without its trash and its former names.
        self.state.detach_past(file.key);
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
        submission: Submission,
        supplier: Supplier,
    ) -> Result<(), Refusal> {
        let delivery = Delivery { fetched: submission.submitted, edition: submission.edition.hash };
        self.list_as_newest(position, submission, supplier)?;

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
    fn list_as_newest(
        &mut self,
        position: usize,
        submission: Submission,
        supplier: Supplier,
    ) -> Result<(), Refusal> {
        let Submission { name, edition, rules, doubtful, superseded, editions_max, .. } =
            submission;
        let file = &mut self.state.files[position];
        let hash = edition.hash;
        // Bytes that are public already need not follow rules that came later.
        if !file.has_edition(hash) && !self.state.rules.allow(file.key, &rules) {
            return Err(Refusal::NotRedacted(name));
        }

        if file.newest() != Some(hash) {
            file.editions.insert(0, edition);
        }
        for copy in file.editions.iter_mut().filter(|edition| edition.hash == hash) {
            copy.former_name = None;
            // An upload may be the only copy, even if a link has the same bytes now.
            if copy.supplier == Supplier::Link {
                copy.supplier = supplier;
            }
        }
        file.editions[0].supplier = supplier;
        file.doubtful = doubtful;

        self.reopen_period(position, hash);
        self.trash_superseded(position, &superseded);
        self.expire(position, editions_max);
        self.effects.push(Effect::Store { hash, place: Place::Shared });
        self.effects.push(Effect::SignList);
        Ok(())
    }

    /// Moves earlier editions of a redacted file to the trash, where as many are kept as in public.
    fn trash_superseded(&mut self, position: usize, superseded: &BTreeSet<FileId>) {
        let file = &mut self.state.files[position];
        // The newest edition is first, and always stays.
        let editions: Vec<OwnEdition> =
            file.editions.extract_if(1.., |edition| superseded.contains(&edition.hash)).collect();
        if editions.is_empty() {
            return;
        }
        if let Some(doubtful) = &mut file.doubtful {
            doubtful.is_private |= superseded.contains(&doubtful.last_good);
        }

        // The trash is ordered oldest first, and each edition gets an entry of its own.
        let Context { dataset, now, .. } = *self.context;
        for edition in editions.into_iter().rev() {
            let owner = TrashOwner::of(&self.state.files[position]);
            self.state.add_to_trash(dataset, owner, vec![edition], TrashReason::Superseded, now);
        }
        self.expire_superseded(position);
    }

    /// Drops a file's oldest superseded editions that exceed the limit, except the last good one.
    fn expire_superseded(&mut self, position: usize) {
        let file = &self.state.files[position];
        let last_good = file.doubtful.as_ref().map(|doubtful| doubtful.last_good);
        let surplus = self.state.superseded(&file.name).into_iter().skip(EDITIONS_PER_FILE_MAX);
        let expendable = surplus.filter(|entry| last_good.is_none_or(|hash| !entry.has(hash)));
        let expired_ids: Vec<String> = expendable.map(|entry| entry.id.clone()).collect();

        let expired: Vec<_> =
            self.state.trash.extract_if(.., |entry| expired_ids.contains(&entry.id)).collect();
        self.note_expired(position, expired.into_iter().flat_map(|entry| entry.editions));
    }

    /// Drops the oldest editions of a file that exceed its limit.
    pub(super) fn expire(&mut self, position: usize, editions_max: usize) {
        let file = &mut self.state.files[position];
        let last_good = file.doubtful.as_ref().map(|doubtful| doubtful.last_good);
        let is_spared = |edition: &OwnEdition| {
            Some(edition.hash) == last_good || file.kept.contains(&edition.hash)
        };
        let editions = &mut file.editions;

        // A revert lists the same bytes twice. That entry gives way before the only copy of others does.
        if editions.len() > EDITIONS_PER_FILE_MAX
            && let Some(oldest_repeat) =
                (0..editions.len()).rfind(|index| repeats_newer(editions, *index))
        {
            editions.remove(oldest_repeat);
        }

        let mut expired = editions.split_off(editions.len().min(editions_max));
        for edition in &expired {
            if is_spared(edition) && !contains_bytes(editions, edition.hash) {
                editions.push(edition.clone());
            }
        }

        // The spared editions count among the twelve, so the oldest of the others give way to them.
        while editions.len() > EDITIONS_PER_FILE_MAX
            && let Some(oldest) = oldest_expendable(editions, is_spared)
        {
            expired.push(editions.remove(oldest));
        }
        expired.retain(|edition| !contains_bytes(editions, edition.hash));
        self.note_expired(position, expired);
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
