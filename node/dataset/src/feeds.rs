//! The job or link that keeps a file up to date.
//!
//! A source knows its file by one name for good. The file remembers that name, and so the source
//! follows it when a person renames it.

use dela_protocol::id::FileId;
use dela_protocol::limits::EDITIONS_PER_FILE_MAX;
use dela_protocol::removal::{Removal, name_hash};
use serde::{Deserialize, Serialize};

use crate::{File, OwnEdition, Removals, State, Supplier};

/// A file's memory of its job.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct JobFeed {
    /// The id of the job. It is empty if a person has published the first file of a job to come.
    pub job: String,
    /// The job's name for the file.
    pub name: String,
    /// The only edition that the job may replace without a review.
    pub replaces: Option<FileId>,
    /// Whether that edition came from a job, so that a later job may not replace another either.
    pub has_published: bool,
    /// The job's last file that was published.
    pub delivered: Option<Delivery>,
    /// A later file that was held, even if it has been discarded.
    pub withheld: Option<FileId>,
    /// Why its next new file needs a review.
    pub interruption: Option<Interruption>,
    /// Whether a removal has stopped it until a person resumes it.
    pub is_stopped: bool,
}

/// A job's file that was published.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Delivery {
    /// The hash of the bytes that the job fetched.
    pub fetched: FileId,
    /// The hash of the edition, which is another if it was redacted.
    pub edition: FileId,
}

/// An event after which a job's next file needs a review. The most serious comes last.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Interruption {
    /// A person has changed or removed the file. Release 0.4.0 also stored a restore.
    #[serde(alias = "restore")]
    Change,
    /// A person has removed it because it had personal data.
    PersonalData,
}

/// A file's memory of its link.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkFeed {
    /// The name that follows from the link's URL.
    pub name: String,
    /// The hash of its last file that was published.
    pub delivered: Option<FileId>,
}

/// One of a job's files, as it is now.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct JobFile {
    /// Its name in the dataset.
    pub name: String,
    /// Its public editions, newest first.
    pub editions: Vec<OwnEdition>,
    /// Whether one of its editions is held.
    pub has_hold: bool,
    /// Whether the file knows the job. Otherwise `feed` is what the job would begin with.
    pub is_known: bool,
    /// Its memory of the job.
    pub feed: JobFeed,
}

impl JobFile {
    /// Returns the hash of its newest edition.
    pub fn newest(&self) -> Option<FileId> {
        self.editions.first().map(|edition| edition.hash)
    }

    /// Returns the name for the job's next edition. It has the job's extension, because a person may
    /// have replaced the file with one in another format.
    pub fn next_name(&self) -> String {
        let (stem, extension) = self.name.rsplit_once('.').unwrap_or((&self.name, ""));
        match self.feed.name.rsplit_once('.') {
            Some((_, own)) if !own.eq_ignore_ascii_case(extension) => format!("{stem}.{own}"),
            _ => self.name.clone(),
        }
    }

    /// Returns whether a new file from the job would undo a person's change.
    pub fn is_overruled(&self) -> bool {
        self.newest() != self.feed.replaces
    }
}

impl Interruption {
    fn of(removal: &Removal) -> Self {
        if removal.is_personal_data { Self::PersonalData } else { Self::Change }
    }
}

impl JobFeed {
    fn is_for(&self, job: &str, name: &str) -> bool {
        self.job == job && self.name == name
    }

    /// Records that a file of the job has been published.
    pub(crate) const fn deliver(&mut self, delivery: Delivery) {
        self.replaces = Some(delivery.edition);
        self.has_published = true;
        self.delivered = Some(delivery);
        self.withheld = None;
        self.interruption = None;
    }

    /// Stops the job for new removals from its file, unless they only tidy the file's history.
    pub fn note_removals(&mut self, removals: &[&Removal], editions: &[OwnEdition]) {
        // The removal of an edition that already had a successor only tidies the file's history.
        let is_tidying = |removal: &&Removal| {
            let until_removal = removal.through..removal.removed_at;
            let had_successor =
                editions.iter().any(|edition| until_removal.contains(&edition.issued_at));
            had_successor && !removal.is_personal_data
        };
        if removals.iter().all(is_tidying) {
            return;
        }

        let causes = removals.iter().map(|removal| Interruption::of(removal));
        self.interruption = self.interruption.max(causes.max());
        self.is_stopped = true;
    }
}

impl File {
    /// Returns whether its newest edition came from a link, or has the bytes that its link delivered.
    pub fn is_from_link(&self) -> bool {
        let delivered = self.link.as_ref().and_then(|link| link.delivered);
        let newest = self.editions.first();
        newest.is_some_and(|edition| {
            edition.supplier == Supplier::Link || Some(edition.hash) == delivered
        })
    }

    fn feed(&self, job: &str, name: &str) -> Option<&JobFeed> {
        self.job.iter().chain(&self.replaced_jobs).find(|feed| feed.is_for(job, name))
    }

    pub(crate) fn feeds_mut(&mut self) -> impl Iterator<Item = &mut JobFeed> {
        self.job.iter_mut().chain(&mut self.replaced_jobs)
    }

    /// Makes a job's file its source, and remembers the one that it had.
    pub(crate) fn switch_job(&mut self, feed: JobFeed) {
        self.replaced_jobs.splice(..0, self.job.take());
        self.replaced_jobs.retain(|other| !other.is_for(&feed.job, &feed.name));
        self.replaced_jobs.truncate(EDITIONS_PER_FILE_MAX);
        self.job = Some(feed);
    }

    fn has_had_name(&self, removal: &Removal) -> bool {
        removal.name == self.name_hash
            || self.job.as_ref().is_some_and(|feed| name_hash(&feed.name) == removal.name)
    }
}

impl State {
    /// Returns the file that a job knows by a name.
    ///
    /// If no file knows the job, that is the public file that has or had the name.
    pub fn job_file(&self, job: &str, name: &str, removals: &Removals) -> JobFile {
        let file_with_feed = self.files.iter().find(|file| file.feed(job, name).is_some());
        let file = file_with_feed.or_else(|| self.file_that_has_had_name(name));

        let present_name = file.map(|file| file.name.as_str()).filter(|name| !name.is_empty());
        let feed = file_with_feed.and_then(|file| file.feed(job, name).cloned());
        JobFile {
            name: present_name.unwrap_or(name).to_owned(),
            editions: file.map_or_default(|file| file.editions.clone()),
            has_hold: file.is_some_and(|file| file.hold.is_some()),
            is_known: file_with_feed.is_some(),
            feed: feed.unwrap_or_else(|| new_feed(job, name, file, removals)),
        }
    }

    /// Returns the public file that has a name, or else one that had it, or else a file that is not public.
    fn file_that_has_had_name(&self, name: &str) -> Option<&File> {
        let was_renamed = |file: &&File| file.former_names.iter().any(|former| former == name);
        self.public_file(name)
            .or_else(|| self.public_files().find(was_renamed))
            .or_else(|| self.file(name))
    }

    /// Returns whether personal data were removed from one of the files of a folder's job, and no
    /// person has reviewed a file of it since. The next is then likely to have such data too.
    pub fn is_folder_interrupted(&self, job: &str, names: &[&String], removals: &Removals) -> bool {
        let reviewed_until = self.reviewed_removals.get(job).copied();
        let is_unreviewed = |removal: &&Removal| {
            removal.is_personal_data && Some(removal.removed_at) > reviewed_until
        };
        let is_fed_by_job = |file: &&File| file.job.as_ref().is_some_and(|feed| feed.job == job);

        removals.of_dataset().filter(is_unreviewed).any(|removal| {
            let is_in_folder = names.iter().any(|name| name_hash(name) == removal.name);
            is_in_folder
                || self.files.iter().filter(is_fed_by_job).any(|file| file.has_had_name(removal))
        })
    }

    /// Returns the file that a link delivers under a name, or would deliver.
    pub fn link_file(&self, name: &str) -> Option<&File> {
        let has_link = |file: &&File| file.link.as_ref().is_some_and(|link| link.name == name);
        self.files.iter().find(has_link).or_else(|| self.file(name))
    }

    /// Returns the feed of a job for the file at a position. It replaces that of any other job.
    pub(crate) fn bind_job(
        &mut self,
        position: usize,
        job: &str,
        name: &str,
        removals: &Removals,
    ) -> &mut JobFeed {
        if let Some(known_feed) = self.files[position].feed(job, name).cloned() {
            self.files[position].switch_job(known_feed);
        } else {
            // A job feeds only one file under each name.
            for other in &mut self.files {
                other.job.take_if(|feed| feed.is_for(job, name));
                other.replaced_jobs.retain(|feed| !feed.is_for(job, name));
            }
            let feed = new_feed(job, name, Some(&self.files[position]), removals);
            self.files[position].job = Some(feed);
        }
        self.files[position].job.get_or_insert_default()
    }

    /// Like [`Self::bind_job`], for a link.
    pub(crate) fn bind_link(&mut self, position: usize, name: &str) -> &mut LinkFeed {
        // The file loses any other link, and every other file loses this one.
        for (index, file) in self.files.iter_mut().enumerate() {
            if index == position {
                file.link.take_if(|link| link.name != name);
            } else {
                file.link.take_if(|link| link.name == name);
            }
        }
        let new = LinkFeed { name: name.to_owned(), delivered: None };
        self.files[position].link.get_or_insert(new)
    }
}

/// Returns the feed with which a job begins. A removal does not stop it, but its first file is held.
fn new_feed(job: &str, name: &str, file: Option<&File>, removals: &Removals) -> JobFeed {
    let file_name_hash = file.map_or_else(|| name_hash(name), |file| file.name_hash);
    let earlier_removals = removals.of_dataset().filter(|removal| removal.name == file_name_hash);
    let publishing_feed = file.and_then(|file| file.job.as_ref()).filter(|feed| feed.has_published);
    JobFeed {
        job: job.to_owned(),
        name: name.to_owned(),
        replaces: publishing_feed.and_then(|feed| feed.replaces),
        has_published: publishing_feed.is_some(),
        interruption: earlier_removals.map(Interruption::of).max(),
        ..JobFeed::default()
    }
}
