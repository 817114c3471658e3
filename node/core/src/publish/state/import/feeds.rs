//! Gives each file the memory of its job or link, which releases up to 0.5.0 kept in those.

use dela_dataset::{Delivery, File, JobFeed, LinkFeed, Supplier};
use dela_protocol::id::FileId;
use dela_protocol::removal::{Removal, name_hash};

use super::formats::{OldContract, OldJob, OldLink, OldTarget};
use super::merge::Import;

pub(super) fn add(import: &mut Import<'_>, jobs: &[OldJob], links: &[OldLink]) {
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
        if let Some(edition) = import.contracts.get(&file.name_hash).and_then(|it| it.job_edition) {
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
    if is_known || (is_unused && is_unseen && !is_removed) {
        return;
    }

    let delivered: Vec<FileId> = old.delivered.iter().map(|delivery| delivery.file).collect();
    let position = import.file_or_successor(name, &delivered);
    let file = &mut import.state.files[position];
    let contract = import.contracts.get(&file.name_hash).cloned().unwrap_or_default();

    let mut feed = JobFeed::default();
    job.clone_into(&mut feed.job);
    name.clone_into(&mut feed.name);
    if let Some(accepted) = accepted_hold(old, &contract, file) {
        feed.delivered = Some(accepted);
    } else {
        feed.delivered = old.delivered.as_ref().map(|last| Delivery {
            fetched: last.original.unwrap_or(last.file),
            edition: published_form(&contract, last.file),
        });
        feed.withheld = old.held;
        feed.interruption = old.interruption;
    }

    let own_edition = feed.delivered.map(|last| last.edition).or(contract.job_edition);
    let first = old.first_editions.as_ref().map(|editions| editions.first().copied());
    feed.has_published = own_edition.is_some();
    feed.replaces = own_edition.or(first.unwrap_or(file.newest()));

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
    let is_since = Some(contract.job_edition_at) >= old.held_at;
    let edition = if is_since { published_form(contract, fetched) } else { fetched };

    // The contract remembers an edition that has expired.
    let remembered = (contract.job_edition == Some(edition)).then_some(contract.job_edition_at);
    let published_at = file.edition(edition).map(|listed| listed.issued_at).or(remembered)?;
    // An older edition may have had the same bytes.
    let is_accepted =
        file.newest() == Some(edition) || old.held_at.is_some_and(|at| published_at >= at);
    is_accepted.then_some(Delivery { fetched, edition })
}
