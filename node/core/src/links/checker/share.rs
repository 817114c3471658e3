//! Submits a link's file as an edition, and converts the result to the outcome of the link check.

use std::time::Duration;

use dela_catalogue::fetch::Validators;
use dela_catalogue::language::Language;
use dela_dataset::Origin;
use dela_files::Received;
use dela_protocol::api::LinkState;
use dela_protocol::limits::EDITIONS_PER_FILE_MAX;
use dela_protocol::time::Timestamp;
use dela_tables::schema::TableSchema;

use crate::links::Links;
use crate::links::entry::{CheckOutcome, DeclaredLink, LinkEntry, SharedLinkFile};
use crate::links::paging::is_paged;
use crate::publish::{
    CommitError, EditionOptions, EditionSource, FileOwner, LinkedFile, PublishError, Publisher,
    Submitter,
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
    let received = publisher.without_authors(received).await?;
    let DeclaredLink { dataset, file_name: link_name, address, .. } = entry.wanted.clone();
    let linked_file = publisher.linked_file(dataset, &link_name, Some(received.file)).await?;

    let submitter = if entry.is_listed() { Submitter::ListedLink } else { Submitter::Link };
    let mut options =
        EditionOptions::new(Some(dataset), &linked_file.name, submitter, Language::English);
    options.origin = Origin::Link { name: link_name.clone() };
    options.media_type = media_type;
    options.is_paged = joined.is_none() && is_paged(&address);
    options.declared = joined;
    options.is_public_link = is_public;

    let was_shared = entry.shared_at.is_some();
    if was_shared && linked_file.delivered == Some(received.file) {
        if let Some(held) = linked_file.held {
            publisher.discard_held(dataset, &linked_file.name, held).await?;
        }
        // Earlier releases shared a page without marking it.
        if options.is_paged && linked_file.owner == FileOwner::Link {
            publisher.commit(publisher.prepare(EditionSource::Current, options).await?).await?;
        }
        return Ok(CheckOutcome::Unchanged(Some(validators)));
    }
    // The owner's correction of a listed file never waits.
    if !entry.is_listed() && !entry.may_share(now) {
        return Ok(CheckOutcome::Early);
    }

    if let Some(former) = continued_file(publisher, entry, &linked_file).await? {
        options.name.clone_from(&link_name);
        options.file.replaces = Some(former);
    }
    let name = options.name.clone();
    let mut plan = publisher.prepare(EditionSource::New(received), options).await?;
    if entry.is_listed()
        && let Some(finding) = plan.file.contents.findings.first()
    {
        let reason = format!("the file is not copied: {}", finding.message.english);
        return Ok(CheckOutcome::Other(LinkState::Sensitive, Some(reason), validators));
    }
    // A listed file is shared despite its concerns, which become a warning.
    let concerns = plan.concerns().into_iter();
    let findings = concerns.map(|concern| concern.finding(&name, Language::English).message);
    let warning =
        if entry.is_listed() { findings.collect::<Vec<_>>().join(" ") } else { String::new() };
    let warning = (!warning.is_empty()).then_some(warning);
    plan.verdict()?;

    // Half of the room is for earlier editions.
    let has_room = !entry.is_listed() && links.room() > links.inner.bytes_max / 2;
    plan.file.editions_max = if has_room { EDITIONS_PER_FILE_MAX } else { 1 };
    let is_new = publisher.commit_linked(plan, (dataset, &link_name), was_shared).await?;
    if entry.former.is_some() {
        links.refresh();
    }
    let bytes = publisher.blocking(move |publisher| Ok(publisher.bytes_of(dataset, &name))).await?;
    Ok(CheckOutcome::Shared(SharedLinkFile { is_new, bytes, validators, warning }))
}

/// Returns the name of an earlier link's file, if the first file of this link is its next edition.
async fn continued_file(
    publisher: &Publisher,
    entry: &LinkEntry,
    linked_file: &LinkedFile,
) -> Result<Option<String>, PublishError> {
    let Some(former) = &entry.former else { return Ok(None) };
    if entry.shared_at.is_some() || !former.continues || former.name == entry.wanted.file_name {
        return Ok(None);
    }

    let earlier = publisher.linked_file(entry.wanted.dataset, &former.name, None).await?;
    // A held first file has already made the earlier file its own.
    let has_no_other = linked_file.owner == FileOwner::Nobody || linked_file.name == earlier.name;
    Ok((earlier.owner == FileOwner::Link && has_no_other).then_some(earlier.name))
}

/// Returns the outcome for a fetched file that was not shared, or the error if it is this node's.
pub(super) fn not_shared(
    error: CommitError,
    validators: Validators,
) -> Result<CheckOutcome, CommitError> {
    Ok(match error {
        CommitError::Held { findings, .. } => {
            let reasons: Vec<&str> =
                findings.iter().map(|finding| finding.message.as_str()).collect();
            CheckOutcome::Other(LinkState::Sensitive, Some(reasons.join(" ")), validators)
        }
        CommitError::Publish(PublishError::Sensitive { findings, .. }) => {
            let reason = findings.into_iter().next().map(|first| first.message.english);
            CheckOutcome::Other(LinkState::Refused, reason, validators)
        }
        CommitError::Refused { findings, .. } | CommitError::NotRedacted { findings, .. } => {
            let reasons: Vec<&str> =
                findings.iter().map(|finding| finding.message.as_str()).collect();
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
