//! Gives each file the memory of its job or link, which releases up to 0.5.0 kept in those.

use dela_dataset::{Delivery, File, JobFeed, LinkFeed, Supplier};
use dela_protocol::id::FileId;
use dela_protocol::removal::{Removal, name_hash};

use super::formats::{OldContract, OldJob, OldLink, OldTarget};
use super::merge::Import;

pub(super) fn add_jobs_and_links(import: &mut Import<'_>, jobs: &[OldJob], links: &[OldLink]) {
    for job in jobs {
        if let Some(reviewed) = job.reviewed_removal {
            import.state.reviewed_removals.entry(job.id.clone()).or_insert(reviewed);
        }
        for (name, target) in &job.targets {
            add_job(import, &job.id, name, target);
        }
    }

    // A later job of these files continues the one that was removed.
    for file in import.state.files.iter_mut().filter(|file| file.job.is_none()) {
        let contract = import.contracts.get(&file.name_hash);
        if let Some(edition) = contract.and_then(|contract| contract.job_edition) {
            let mut feed = JobFeed::default();
            feed.replaces = Some(edition);
            feed.has_published = true;
            file.job = Some(feed);
        }
    }

    for link in links {
        add_link(import, &link.wanted.file_name, &link.ours);
        if let Some(former) = &link.former {
            add_link(import, &former.name, &former.editions);
        }
    }
}

fn add_link(import: &mut Import<'_>, name: &str, editions: &[FileId]) {
    let is_known = import.state.link_file(name).is_some_and(|file| file.link.is_some());
    if editions.is_empty() || is_known {
        return;
    }

    let position = import.file_or_successor(name, editions);
    let file = &mut import.state.files[position];
    // The first may be one whose signing a crash interrupted.
    let signed = editions.iter().find(|hash| file.edition(**hash).is_some());
    let delivered = signed.or(editions.first()).copied();
    file.link.get_or_insert(LinkFeed { name: name.to_owned(), delivered });
}

fn add_job(import: &mut Import<'_>, job: &str, name: &str, old: &OldTarget) {
    let is_unused = old.delivered.is_none() && old.held.is_none() && old.first_editions.is_none();
    let is_removed = import.removals.last_of(name_hash(name)) > old.known_removal;
    let is_known = import.state.job_file(job, name, import.removals).is_known;
    let is_unseen = import.state.public_file(name).is_none() && old.interruption.is_none();
    let has_nothing_to_import = is_unused && is_unseen && !is_removed;
    if is_known || has_nothing_to_import {
        return;
    }

    let delivered: Vec<FileId> = old.delivered.iter().map(|delivery| delivery.file).collect();
    let position = import.file_or_successor(name, &delivered);
    let file = &mut import.state.files[position];
    let contract = import.contracts.get(&file.name_hash).cloned().unwrap_or_default();

    let mut feed = job_feed(job, name, old, &contract, file);
    let own_edition = job_edition(&feed, &contract);

    let is_new = |removal: &&Removal| {
        removal.name == name_hash(name) && Some(removal.removed_at) > old.known_removal
    };
    let new_removals: Vec<&Removal> = import.removals.of_dataset().filter(is_new).collect();
    feed.note_removals(&new_removals, &file.editions);

    for edition in file.editions.iter_mut().filter(|edition| Some(edition.hash) == own_edition) {
        edition.supplier = Supplier::Job;
    }
    if let Some(hold) = file.hold.as_mut().filter(|hold| Some(hold.hash) == feed.withheld) {
        hold.supplier = Supplier::Job;
    }
    file.job = Some(feed);
}

/// Converts a job's memory of one file, without regard to removals.
fn job_feed(
    job: &str,
    name: &str,
    old: &OldTarget,
    contract: &OldContract,
    file: &File,
) -> JobFeed {
    let mut feed = JobFeed::default();
    job.clone_into(&mut feed.job);
    name.clone_into(&mut feed.name);
    if let Some(accepted) = accepted_hold(old, contract, file) {
        feed.delivered = Some(accepted);
    } else {
        feed.delivered = old.delivered.as_ref().map(|last| Delivery {
            fetched: last.original.unwrap_or(last.file),
            edition: published_form(contract, last.file),
        });
        feed.withheld = old.held;
        feed.interruption = old.interruption;
    }

    // A job that has published nothing replaces the edition that was public when it was added.
    let own_edition = job_edition(&feed, contract);
    let edition_when_added = match &old.first_editions {
        Some(editions) => editions.first().copied(),
        None => file.newest(),
    };
    feed.has_published = own_edition.is_some();
    feed.replaces = own_edition.or(edition_when_added);
    feed
}

/// Returns the last edition that a job has published.
fn job_edition(feed: &JobFeed, contract: &OldContract) -> Option<FileId> {
    feed.delivered.map(|last| last.edition).or(contract.job_edition)
}

/// Returns the edition that a job's file has become, which is another if it was redacted.
fn published_form(contract: &OldContract, file: FileId) -> FileId {
    match contract.job_edition {
        Some(edition) if contract.job_originals.contains(&file) => edition,
        _ => file,
    }
}

/// Returns a job's held file, if a person has published it since the job's last run.
fn accepted_hold(old: &OldTarget, contract: &OldContract, file: &File) -> Option<Delivery> {
    let fetched = old.held?;
    // The same original may have been published before, under other rules.
    let is_published_after_hold = Some(contract.job_edition_at) >= old.held_at;
    let edition = if is_published_after_hold { published_form(contract, fetched) } else { fetched };

    // The contract remembers an edition that has expired.
    let remembered_time =
        (contract.job_edition == Some(edition)).then_some(contract.job_edition_at);
    let published_at = file.edition(edition).map(|listed| listed.issued_at).or(remembered_time)?;
    // An older edition may have had the same bytes.
    let is_accepted =
        file.newest() == Some(edition) || old.held_at.is_some_and(|at| published_at >= at);
    is_accepted.then_some(Delivery { fetched, edition })
}
