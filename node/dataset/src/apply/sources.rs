//! Jobs and links.
//!
//! Invariants:
//! - A source publishes only into the file that knows it, whatever that file is named.
//! - A job replaces only its own edition. After any other change, its next new file is held.
//! - A link never takes down an upload.

use dela_protocol::removal::retraction::Retraction;

use super::Change;
use crate::{Context, Delivery, Effect, File, JobEvent, Origin, Refusal, Supplier, TrashReason};

impl Change<'_> {
    /// Makes the sender of new bytes known to their file, and returns it as a supplier.
    pub(super) fn bind(&mut self, position: usize, origin: &Origin) -> Result<Supplier, Refusal> {
        let removals = &self.context.removals;
        let file = &self.state.files[position];
        match origin {
            Origin::Upload => Ok(Supplier::Upload),
            Origin::Job { job, name, .. } => {
                let job_file = self.state.job_file(job, name, removals);
                // A person may have renamed or removed the file while the job fetched.
                let has_changed = job_file.name != file.name || job_file.feed.is_stopped;
                if job_file.is_known && !job.is_empty() && has_changed {
                    return Err(Refusal::Outdated(file.name.clone()));
                }
                self.state.bind_job(position, (job, name), removals);
                Ok(Supplier::Job)
            }
            Origin::Link { name } => {
                let linked = self.state.link_file(name).filter(|linked| linked.is_public());
                if linked.is_some_and(|linked| linked.key != file.key) {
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
                let feed = self.state.bind_job(position, (job, &name), &self.context.removals);
                feed.delivered = None;
            }
            JobEvent::Unchanged { name } => {
                let position = self.job_position(job, &name);
                let feed = self.state.bind_job(position, (job, &name), &self.context.removals);
                let withheld = feed.withheld.take();
                self.state.files[position].hold.take_if(|hold| Some(hold.hash) == withheld);
            }
        }
    }

    fn job_position(&mut self, job: &str, name: &str) -> usize {
        let own = self.state.job_file(job, name, &self.context.removals);
        self.file_named(&own.name)
    }

    fn add_job(&mut self, job: &str, name: &str, is_published: bool) {
        let position = self.file_named(name);
        let file = &mut self.state.files[position];
        let newest = file.newest();
        let reviewed = file.job.as_ref().and_then(|feed| feed.delivered);

        // A job that replaces another may have its id, but begins anew.
        for feed in self.state.files.iter_mut().flat_map(File::feeds_mut) {
            if feed.job == job {
                feed.job.clear();
            }
        }

        let feed = self.state.bind_job(position, (job, name), &self.context.removals);
        if is_published && let Some(edition) = newest {
            let reviewed = reviewed.filter(|delivery| delivery.edition == edition);
            feed.deliver(reviewed.unwrap_or(Delivery { fetched: edition, edition }));
        } else if !feed.has_published {
            feed.replaces = newest;
        }
    }

    fn resume_job(&mut self, job: &str, name: &str) {
        let position = self.job_position(job, name);
        self.state.bind_job(position, (job, name), &self.context.removals).is_stopped = false;

        // A file that is gone is fetched again, even from an unchanged source.
        let file = &mut self.state.files[position];
        let delivered = file.job.as_ref().and_then(|feed| feed.delivered);
        let is_gone = delivered.is_some_and(|last| file.edition(last.edition).is_none());
        if is_gone
            && self.context.is_complete
            && let Some(feed) = &mut file.job
        {
            feed.delivered = None;
        }

        // No edition is left that could give the file the job's format back.
        let key = file.key;
        let own = self.state.job_file(job, name, &self.context.removals);
        let next_name = own.next_name();
        if own.editions.is_empty() && self.state.public_file(&next_name).is_none() {
            self.give_name(key, &next_name);
        }
    }

    /// Takes down the files of links that are gone. Each may be the only copy, so it moves to the trash.
    /// A listed file is deleted, because its owner has the last word.
    pub(super) fn unlink(&mut self, names: &[String], is_listed: bool) {
        let Context { dataset, now, .. } = *self.context;
        let mut retractions = Vec::new();

        for name in names {
            let Some(file) = self.state.link_file(name).filter(|file| file.is_public()) else {
                continue;
            };
            // Another link may have taken the file over.
            let has_other_link = file.link.as_ref().is_some_and(|link| link.name != *name);
            if has_other_link || !(is_listed || file.is_from_link()) {
                continue;
            }

            let through =
                file.editions.iter().map(|edition| edition.issued_at).max().unwrap_or_default();
            let former_names = self.state.former_names_at(file, through);
            for name in former_names.into_iter().chain([&file.name]) {
                let mut retraction = Retraction::of_file(dataset, name, through, false);
                retraction.stated_at = now;
                retractions.push(retraction);
            }

            let key = file.key;
            let file_name = file.name.clone();
            let position = self.file_named(&file_name);
            let file = &mut self.state.files[position];
            let editions = core::mem::take(&mut file.editions);
            file.link = None;
            if !is_listed {
                let owner = (Some(key), file_name);
                self.state.add_to_trash(dataset, owner, editions, TrashReason::Unlinked, now);
            }
        }

        if !retractions.is_empty() {
            self.effects.push(Effect::SignRemovals { removals: Vec::new(), retractions, at: now });
            self.effects.push(Effect::SignList);
        }
    }
}
