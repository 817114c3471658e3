//! Signs what the agency states about other organisations: the marks of the entries that it lists, its
//! decisions about their publishers, and its attachments of their datasets to specifications.
//!
//! Invariants:
//! - An entry's mark is signed before the entry, in the same publication.
//! - A listed description is never edited, and a listed dataset gets files only from its own links.
//! - Listed entries leave a tenth of the quota of records for the agency's own.
//! - A listed entry never gets its lister's name or contact.

use dela_protocol::id::EntityId;
use dela_protocol::limits::RECORDS_PER_AGENCY_MAX;

use crate::publish::{PublishError, Publisher, refused};

pub(super) mod attachments;
mod decisions;
mod marks;
mod takeover;

pub(crate) use attachments::with_columns;
pub(crate) use marks::MarkChanges;

/// The share of the quota that listed entries and their files may fill, in percent.
const LISTED_QUOTA_PERCENT: u64 = 90;

impl Publisher {
    /// Returns how many more records the agency may sign for listed entries, and its whole quota.
    pub(crate) fn listing_quota(&self) -> (u64, u64) {
        let own = self.index.own();
        let federation = self.index.live_federation();
        let quota =
            federation.member(&own).map_or(RECORDS_PER_AGENCY_MAX, |member| member.records_max);
        let catalogue = self.index.reader().catalogue(&own);
        let used = catalogue
            .map_or(0, |catalogue| catalogue.live_count.saturating_add(catalogue.withdrawal_count));
        let listing_limit = quota.saturating_mul(LISTED_QUOTA_PERCENT) / 100;
        (listing_limit.saturating_sub(used), quota)
    }

    /// Returns whether the agency only lists one of its entries. May read the disk.
    pub(crate) fn is_listed(&self, entry: &EntityId) -> Result<bool, PublishError> {
        Ok(self.index.own_marks()?.is_listed(entry))
    }

    /// Returns whether a source supplies a dataset's description, so that only an attachment lets it join
    /// a specification for good. May read the disk.
    pub(crate) fn needs_attachment(&self, dataset: &EntityId) -> Result<bool, PublishError> {
        Ok(self.shares.keeper(dataset).is_some() || self.is_listed(dataset)?)
    }

    /// Fails for an entry that the agency only lists, because a change would appear under its
    /// publisher's name.
    pub(super) fn refuse_listed(&self, entry: &EntityId) -> Result<(), PublishError> {
        let marks = self.index.own_marks()?;
        let Some(publisher) = marks.publisher(entry) else { return Ok(()) };
        Err(refused(
            format!("the dataset belongs to {}, and is only listed here", publisher.name),
            "ask its publisher to change it; `dela spec attach` attaches it to a specification",
        ))
    }
}
