//! Jobs and links.
//!
//! Invariants:
//! - A source publishes only into the file that knows it, whatever that file is named.
//! - A job replaces only its own edition. After any other change, its next new file is held.
//! - A link never takes down an upload.

use dela_protocol::removal::retraction::Retraction;

use super::Change;
use crate::trash::TrashOwner;
use crate::{Context, Delivery, Effect, File, JobEvent, Origin, Refusal, Supplier, TrashReason};

impl Change<'_> {
    /// Makes the sender of new bytes known to their file, and returns it as a supplier.
    pub(super) fn bind_source(
        &mut self,
        position: usize,
        origin: &Origin,
    ) -> Result<Supplier, Refusal> {
        let removals = &self.context.removals;
        let file = &self.state.files[position];
        match origin {
            Origin::Upload => Ok(Supplier::Upload),
            Origin::Job { job, name, .. } => {
                let job_file = self.state.job_file(job, name, removals);
                // A person may have renamed or removed the file while the job fetched.
                let has_changed = job_file.name != file.name || job_file.feed.is_stopped;
                // The id is empty while a person publishes the first file of a job to come.
                let is_existing_job = job_file.is_known && !job.is_empty();
                if is_existing_job && has_changed {
                    return Err(Refusal::Outdated(file.name.clone()));
                }
                self.state.bind_job(position, job, name, removals);
                Ok(Supplier::Job)
            }
            Origin::Link { name } => {
                let delivers_other_file = self
                    .state
                    .link_file(name)
                    .is_some_and(|linked| linked.is_public() && linked.key != file.key);
                if delivers_other_file {
                    return Err(Refusal::Outdated(file.name.clone()));
                }
                self.state.bind_link(position, name);
                Ok(Supplier::Link)
            }
        }
    }

    pub(super) fn change_job(&mut self, job: &str, event: JobEvent) {
        // The person has seen all removals, so none of them may stop the job afterwards.
        self.follow_removals(&self.context.removals);

        match event {
            JobEvent::Add { name: Some(name), is_published } => {
                self.add_job(job, &name, is_published);
            }
            JobEvent::Add { name: None, is_published } => {
                if let Some(latest) = self.context.removals.latest()
                    && is_published
                {
                    self.state.reviewed_removals.insert(job.to_owned(), latest);
                }
            }
            JobEvent::Resume { names } => {
                for name in names {
                    self.resume_job(job, &name);
                }
            }
            JobEvent::ChangeSource { name } => {
                let position = self.job_position(job, &name);
                let feed = self.state.bind_job(position, job, &name, &self.context.removals);
                feed.delivered = None;
            }
            JobEvent::Unchanged { name } => {
                let position = self.job_position(job, &name);
                let feed = self.state.bind_job(position, job, &name, &self.context.removals);
                let withheld = feed.withheld.take();
                self.state.files[position].hold.take_if(|hold| Some(hold.hash) == withheld);
            }
        }
    }

    fn job_position(&mut self, job: &str, name: &str) -> usize {
        let job_file = self.state.job_file(job, name, &self.context.removals);
        self.ensure_file_named(&job_file.name)
    }

    fn add_job(&mut self, job: &str, name: &str, is_published: bool) {
        let position = self.ensure_file_named(name);
        let file = &mut self.state.files[position];
        let newest = file.newest();
        let last_delivery = file.job.as_ref().and_then(|feed| feed.delivered);

        // A job that replaces another may have its id, but begins anew.
        for feed in self.state.files.iter_mut().flat_map(File::feeds_mut) {
            if feed.job == job {
                feed.job.clear();
            }
        }

        let feed = self.state.bind_job(position, job, name, &self.context.removals);
        if is_published && let Some(edition) = newest {
            // A person has published the job's first file, so that counts as its delivery.
            let recorded = last_delivery.filter(|delivery| delivery.edition == edition);
            feed.deliver(recorded.unwrap_or(Delivery { fetched: edition, edition }));
        } else if !feed.has_published {
            feed.replaces = newest;
        }
    }

    fn resume_job(&mut self, job: &str, name: &str) {
        let position = self.job_position(job, name);
        self.state.bind_job(position, job, name, &self.context.removals).is_stopped = false;

        // A file that is gone is fetched again, even from an unchanged source.
        let file = &mut self.state.files[position];
        let delivered = file.job.as_ref().and_then(|feed| feed.delivered);
        let is_gone = delivered.is_some_and(|delivery| file.edition(delivery.edition).is_none());
        if is_gone
            && self.context.is_complete
            && let Some(feed) = &mut file.job
        {
            feed.delivered = None;
        }

        // No edition is left that could give the file the job's format back.
        let key = file.key;
        let job_file = self.state.job_file(job, name, &self.context.removals);
        let next_name = job_file.next_name();
        if job_file.editions.is_empty() && self.state.public_file(&next_name).is_none() {
            self.rename_file(key, &next_name);
        }
    }

    /// Takes down the files of links that are gone. Each may be the only copy, so it moves to the trash.
    /// A listed file is deleted, because its owner has the last word.
    pub(super) fn unlink(&mut self, names: &[String], is_listed: bool) {
        let mut retractions = Vec::new();
        for name in names {
            if let Some(file) = self.file_ending_with_link(name, is_listed) {
                retractions.extend(self.retractions_of_linked(file));
                let owner = TrashOwner::of(file);
                self.take_down_linked(owner, is_listed);
            }
        }

        if !retractions.is_empty() {
            let at = self.context.now;
            self.effects.push(Effect::SignRemovals { removals: Vec::new(), retractions, at });
            self.effects.push(Effect::SignList);
        }
    }

    /// Returns the public file that must go because its link is gone.
    fn file_ending_with_link(&self, link_name: &str, is_listed: bool) -> Option<&File> {
        let file = self.state.link_file(link_name).filter(|file| file.is_public())?;
        // Another link may have taken the file over, and a link never takes down an upload.
        let has_other_link = file.link.as_ref().is_some_and(|link| link.name != link_name);
        let is_from_link = is_listed || file.is_from_link();
        (is_from_link && !has_other_link).then_some(file)
    }

    /// Retracts all of a file's editions, under each name that a list may have for them.
    fn retractions_of_linked(&self, file: &File) -> Vec<Retraction> {
        let through =
            file.editions.iter().map(|edition| edition.issued_at).max().unwrap_or_default();
        let is_personal_data = false;
        let retract = |name: &String| {
            let mut retraction =
                Retraction::of_file(self.context.dataset, name, through, is_personal_data);
            retraction.stated_at = self.context.now;
            retraction
        };

        let former_names = self.state.former_names_at(file, through);
        former_names.into_iter().chain([&file.name]).map(retract).collect()
    }

    fn take_down_linked(&mut self, owner: TrashOwner, is_listed: bool) {
        let position = self.ensure_file_named(&owner.name);
        let file = &mut self.state.files[position];
        let editions = core::mem::take(&mut file.editions);
        file.link = None;

        // It may be the only copy. A listed file is deleted, because its owner has the last word.
        if !is_listed {
            let Context { dataset, now, .. } = *self.context;
            self.state.add_to_trash(dataset, owner, editions, TrashReason::Unlinked, now);
        }
    }
}
