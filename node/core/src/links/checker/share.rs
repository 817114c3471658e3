//! Submits a link's file as an edition, and converts the result to the outcome of the link check.
//!
//! Invariant: a fetched file is recorded before it is signed, so after a crash it is still known to
//! have come from a link.

use std::time::Duration;

use dela_catalogue::fetch::Validators;
use dela_catalogue::language::Language;
use dela_files::Received;
use dela_protocol::api::LinkState;
use dela_protocol::id::EntityId;
use dela_protocol::limits::EDITIONS_PER_FILE_MAX;
use dela_protocol::time::Timestamp;
use dela_tables::schema::TableSchema;

use crate::links::Links;
use crate::links::entry::{CheckOutcome, DeclaredLink, LinkEntry, SharedLinkFile};
use crate::links::paging::is_paged;
use crate::links::succession::FormerFile;
use crate::publish::{
    CommitError, EditionOptions, EditionSource, HeldEdition, LinkedFile, PublishError, Publisher,
    Submitter, Supplier, Verdict, blocking,
};

/// A file that a link has delivered.
#[derive(Debug)]
pub(crate) struct FetchedFile {
    pub(super) received: Received,
    pub(super) media_type: Option<String>,
    pub(super) validators: Validators,
    /// The layout of the file, if it was joined from all pages of an API.
    pub(super) joined: Option<TableSchema>,
}

pub(super) fn linked_file(dataset: EntityId, file: &FormerFile) -> LinkedFile {
    LinkedFile { dataset, name: file.name.clone(), editions: file.editions.clone() }
}

/// Shares a fetched file, unless it is unchanged, early or held.
pub(super) async fn share(
    publisher: &Publisher,
    links: &Links,
    entry: &LinkEntry,
    fetched: FetchedFile,
    is_public: bool,
    now: Timestamp,
) -> Result<CheckOutcome, CommitError> {
    let FetchedFile { received, media_type, validators, joined } = fetched;
    let (DeclaredLink { dataset, file_name: name, address, .. }, file) =
        (entry.wanted.clone(), received.file);
    let submitter = if entry.is_listed() { Submitter::ListedLink } else { Submitter::Link };
    let mut options = EditionOptions::new(Some(dataset), &name, submitter, Language::English);
    (options.media_type, options.is_paged) = (media_type, joined.is_none() && is_paged(&address));
    options.declared = joined;
    options.is_public_link = is_public;
    let mut own = LinkedFile { dataset, name: name.clone(), editions: entry.ours.clone() };
    let was_shared = entry.shared_at.is_some();
    if was_shared && entry.ours.first() == Some(&file) {
        if entry.is_held() {
            let is_superseded = move |it: &HeldEdition| it.dataset == dataset && it.name == name;
            publisher.drop_held(is_superseded).await?;
        }
        // Earlier releases shared a page without marking it.
        if options.is_paged && publisher.supplier(own).await? == Supplier::Link {
            publisher.commit(publisher.prepare(EditionSource::Current, options).await?).await?;
        }
        return Ok(CheckOutcome::Unchanged(Some(validators)));
    }
    // The owner's correction of a listed file never waits.
    if !entry.is_listed() && !entry.may_share(now) {
        return Ok(CheckOutcome::Early);
    }
    if let Some(former) = entry.former.as_ref().filter(|_| !was_shared) {
        if former.name == name {
            own.editions.extend(&former.editions);
        } else if former.continues
            && publisher.supplier(linked_file(dataset, former)).await? == Supplier::Link
            && publisher.supplier(own.clone()).await? == Supplier::Nobody
        {
            options.file.replaces = Some(former.name.clone());
        }
    }
    let plan = publisher.prepare(EditionSource::New(received), options).await?;
    if entry.is_listed()
        && let Some(finding) = plan.file.contents.findings.first()
    {
        let reason = format!("the file is not copied: {}", finding.message.english);
        return Ok(CheckOutcome::Other(LinkState::Sensitive, Some(reason), validators));
    }
    let concerns = plan
        .concerns()
        .into_iter()
        .map(|concern| concern.finding(&name, Language::English).message);
    let warning = entry
        .is_listed()
        .then(|| concerns.collect::<Vec<_>>().join(" "))
        .filter(|text| !text.is_empty());
    if plan.verdict()? == Verdict::Publish {
        let (links, id) = (links.clone(), entry.id.clone());
        let note = move || links.update(&id, |entry| entry.will_share(file));
        blocking(move || note().map_err(PublishError::Disk)).await?;
        own.editions.push(file);
    }
    // Half of the room is for earlier editions.
    let has_room = !entry.is_listed() && links.room() > links.inner.bytes_max / 2;
    let editions_max = if has_room { EDITIONS_PER_FILE_MAX } else { 1 };
    let is_new = publisher.commit_linked(plan, own, was_shared, editions_max).await?;
    if entry.former.is_some() {
        links.refresh();
    }
    let bytes = publisher.bytes_of(dataset, &name).await.unwrap_or_default();
    Ok(CheckOutcome::Shared(SharedLinkFile { file, is_new, bytes, validators, warning }))
}

/// Returns the outcome for a fetched file that was not shared, or the error if it is this node's.
pub(super) fn not_shared(
    error: CommitError,
    validators: Validators,
) -> Result<CheckOutcome, CommitError> {
    Ok(match error {
        CommitError::Held { findings, .. } => {
            let reasons: Vec<&str> = findings.iter().map(|one| one.message.as_str()).collect();
            CheckOutcome::Other(LinkState::Sensitive, Some(reasons.join(" ")), validators)
        }
        CommitError::Publish(PublishError::Sensitive { findings, .. }) => {
            let reason = findings.into_iter().next().map(|first| first.message.english);
            CheckOutcome::Other(LinkState::Refused, reason, validators)
        }
        CommitError::Refused { findings, .. } | CommitError::NotRedacted { findings, .. } => {
            let reasons: Vec<&str> = findings.iter().map(|one| one.message.as_str()).collect();
            CheckOutcome::Other(LinkState::Refused, Some(reasons.join(" ")), validators)
        }
        CommitError::Publish(PublishError::OtherFile) => {
            CheckOutcome::Other(LinkState::ByHand, None, validators)
        }
        CommitError::Publish(error @ PublishError::TooManyFiles) => {
            CheckOutcome::Other(LinkState::Refused, Some(error.to_string()), validators)
        }
        CommitError::Publish(error) if error.is_not_ready() => CheckOutcome::NotNow(Duration::ZERO),
        error => return Err(error),
    })
}
