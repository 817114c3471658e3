//! Campaigns: a member's call on others to follow a specification by a date.
//!
//! Invariant: a record of this kind is valid whatever its body, as it is in release 0.2.0, so that
//! all nodes keep the same records. Readers ignore a body that cannot be decoded.

use crate::codec;
use crate::id::EntityId;
use crate::limits::{CAMPAIGN_DESCRIPTION_CHARS_MAX, CAMPAIGN_TITLE_CHARS_MAX, RECORD_BYTES_MAX};
use crate::record::{LaterKind, Record, RecordKind, Statement};
use crate::specification::is_text;
use crate::time::Timestamp;

/// The body of a record of kind [`CampaignBody::KIND`].
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct CampaignBody {
    /// The specification. An agency has at most one campaign for each.
    pub specification: EntityId,
    /// The title.
    pub title: String,
    /// The description, or an empty text.
    pub description: String,
    /// The last day, as in `2027-03-31`.
    pub deadline: String,
    /// Whether it concerns municipalities only, and not all members.
    pub is_municipal: bool,
}

impl CampaignBody {
    /// The record kind.
    pub const KIND: RecordKind = LaterKind::Campaign.record_kind();
    /// The beginning of its entity IRI.
    pub const IRI_PREFIX: &str = "urn:dela:campaign:";

    /// Creates a campaign for all members.
    pub const fn new(specification: EntityId, title: String, deadline: String) -> Self {
        Self { specification, title, description: String::new(), deadline, is_municipal: false }
    }

    /// Returns the campaign in a record, if it is valid and belongs to the record's entity.
    pub fn of(record: &Record) -> Option<Self> {
        let bytes = (record.kind() == Self::KIND).then(|| record.body())?;
        let (specification, title, description, deadline, is_municipal) =
            codec::decode(bytes, RECORD_BYTES_MAX).ok()?;
        let body = Self { specification, title, description, deadline, is_municipal };
        (body.is_valid() && record.states(&body.statement())).then_some(body)
    }

    /// Returns whether the deadline is a date, and the texts are within their limits.
    pub fn is_valid(&self) -> bool {
        !self.title.trim().is_empty()
            && is_text(&self.title, CAMPAIGN_TITLE_CHARS_MAX, &[])
            && is_text(&self.description, CAMPAIGN_DESCRIPTION_CHARS_MAX, &['\n', '\t'])
            && Timestamp::parse_rfc3339(&format!("{}T00:00:00Z", self.deadline)).is_some()
    }

    /// Returns its entity IRI.
    pub fn iri(&self) -> String {
        Self::iri_for(&self.specification)
    }

    /// Returns the entity IRI of a campaign for a specification.
    pub fn iri_for(specification: &EntityId) -> String {
        format!("{}{specification}", Self::IRI_PREFIX)
    }

    /// Returns the statement that publishes it.
    pub fn statement(&self) -> Statement {
        let Self { specification, title, description, deadline, is_municipal } = self;
        let body = codec::encode(&(specification, title, description, deadline, is_municipal));
        Statement { iri: self.iri(), kind: Self::KIND, body }
    }
}
