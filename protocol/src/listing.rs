//! An agency's signed statements about other organisations and their data.
//!
//! A *listed* entry is signed by a member, but belongs to another organisation. Its description stays
//! as it came, and these records say whose it is. Releases up to 0.4.0 store and forward them as
//! records of unknown kinds.
//!
//! Invariants:
//! - A statement concerns only its signer's own entries.
//! - A record of these kinds is valid whatever its body. Readers ignore a body that cannot be decoded.
//! - These records are emptied, not withdrawn, because earlier releases report the withdrawal of an
//!   unknown IRI as that of a dataset.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::codec;
use crate::counts::is_month;
use crate::id::{AgencyId, EntityId};
use crate::limits::{
    ATTACHED_SPECIFICATIONS_MAX, LISTING_BYTES_MAX, LISTING_TEXT_BYTES_MAX,
    ORGANISATION_DECISIONS_MAX,
};
use crate::record::{LaterKind, Record, RecordKind, Statement};
use crate::time::Timestamp;

/// The reason in the withdrawal of every listed entry. Its mark goes with it, so only this tells it from
/// an owner's withdrawal of its own dataset.
pub const NO_LONGER_LISTED: &str = "no longer listed";

/// Encodes a struct as an array of its fields.
macro_rules! encode_as_array {
    ($name:ident { $($field:ident),+ }) => {
        impl Serialize for $name {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                ($(&self.$field,)+).serialize(serializer)
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                let ($($field,)+) = Deserialize::deserialize(deserializer)?;
                Ok(Self { $($field),+ })
            }
        }
    };
}

/// The body of one of this module's kinds of record.
pub trait ListingBody: Serialize + DeserializeOwned {
    /// The record kind.
    const KIND: RecordKind;

    /// Returns the IRI of its record.
    fn iri(&self) -> String;

    /// Returns whether it is within the limits on its fields.
    fn is_valid(&self) -> bool;

    /// Returns the statement that publishes it.
    fn statement(&self) -> Statement {
        Statement { iri: self.iri(), kind: Self::KIND, body: codec::encode(self) }
    }

    /// Decodes a body. Returns `None` if it is malformed or exceeds a limit.
    fn decode(bytes: &[u8]) -> Option<Self> {
        codec::decode(bytes, LISTING_BYTES_MAX).ok().filter(Self::is_valid)
    }

    /// Returns the body of a record, if it is a valid one for the record's entity.
    fn of(record: &Record) -> Option<Self> {
        if record.kind() != Self::KIND {
            return None;
        }
        let body = Self::decode(record.body())?;
        (EntityId::of(&record.agency(), &body.iri()) == record.entity()).then_some(body)
    }
}

fn is_short(text: &str) -> bool {
    text.len() <= LISTING_TEXT_BYTES_MAX
}

/// An organisation, as a catalogue names it.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct Party {
    /// Its name.
    pub name: String,
    /// Its IRI.
    pub iri: Option<String>,
    /// The ten digits of its organisation number.
    pub number: Option<String>,
    /// The IRI of its type.
    pub kind: Option<String>,
}

encode_as_array!(Party { name, iri, number, kind });

impl Party {
    /// Creates one of which only the name is known.
    pub fn named(name: &str) -> Self {
        Self { name: name.to_owned(), ..Self::default() }
    }

    fn is_valid(&self) -> bool {
        let others = [&self.iri, &self.number, &self.kind].into_iter().flatten();
        !self.name.is_empty() && others.chain([&self.name]).all(|text| is_short(text))
    }
}

/// Where listed entries come from.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct Origin {
    /// The organisation that they belong to.
    pub publisher: Party,
    /// The publisher of their catalogue, which tells departments with the same name apart.
    pub owner: Party,
    /// The publisher's e-mail address, for entries that name no contact.
    pub email: Option<String>,
    /// The publisher's home page.
    pub homepage: Option<String>,
}

encode_as_array!(Origin { publisher, owner, email, homepage });

impl Origin {
    fn is_valid(&self) -> bool {
        let mut contacts = self.email.iter().chain(&self.homepage);
        self.publisher.is_valid() && self.owner.is_valid() && contacts.all(|text| is_short(text))
    }
}

/// The mark of one listed entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Mark {
    /// The entry.
    pub entry: EntityId,
    /// When it was first listed.
    pub listed_at: Timestamp,
    /// Whether it is a dataset, and not a catalogue, a series or a service.
    pub is_dataset: bool,
}

encode_as_array!(Mark { entry, listed_at, is_dataset });

impl Mark {
    /// Creates a mark.
    pub const fn new(entry: EntityId, listed_at: Timestamp, is_dataset: bool) -> Self {
        Self { entry, listed_at, is_dataset }
    }
}

/// Listed entries with one origin.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct MarkGroup {
    /// Their origin.
    pub origin: Origin,
    /// Their marks.
    pub entries: Vec<Mark>,
    /// The listings that have given way to a member's own entries, each with that entry.
    pub yielded: Vec<(EntityId, EntityId)>,
}

encode_as_array!(MarkGroup { origin, entries, yielded });

/// One of the 256 records in which an agency marks its listed entries. A record for each entry
/// would double its use of the quota.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct MarkBatch {
    /// Its number.
    pub slot: u8,
    /// Its entries.
    pub groups: Vec<MarkGroup>,
}

encode_as_array!(MarkBatch { slot, groups });

impl MarkBatch {
    /// Returns the IRI of the batch with this number.
    pub fn iri_of(slot: u8) -> String {
        format!("urn:dela:listed:{slot}")
    }
}

impl ListingBody for MarkBatch {
    const KIND: RecordKind = LaterKind::MarkBatch.record_kind();

    fn iri(&self) -> String {
        Self::iri_of(self.slot)
    }

    fn is_valid(&self) -> bool {
        self.groups.iter().all(|group| group.origin.is_valid())
    }
}

/// An operator's answer to whether a listed organisation is a member.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct MemberDecision {
    /// The listed organisation.
    pub origin: Origin,
    /// The member.
    pub member: AgencyId,
    /// Whether they are the same.
    pub is_same: bool,
}

encode_as_array!(MemberDecision { origin, member, is_same });

impl MemberDecision {
    /// Creates a decision.
    pub const fn new(origin: Origin, member: AgencyId, is_same: bool) -> Self {
        Self { origin, member, is_same }
    }
}

/// The operator's statements about the publishers of the agency's entries.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct OrganisationDecisions {
    /// Names, each with the main name of the same organisation.
    pub aliases: Vec<(String, String)>,
    /// The listed organisations that are, or are not, members.
    pub members: Vec<MemberDecision>,
}

encode_as_array!(OrganisationDecisions { aliases, members });

impl OrganisationDecisions {
    /// The IRI of the record.
    pub const IRI: &str = "urn:dela:organisations";
}

impl ListingBody for OrganisationDecisions {
    const KIND: RecordKind = LaterKind::OrganisationDecisions.record_kind();

    fn iri(&self) -> String {
        Self::IRI.to_owned()
    }

    fn is_valid(&self) -> bool {
        self.aliases.len().max(self.members.len()) <= ORGANISATION_DECISIONS_MAX
            && self.aliases.iter().all(|(name, main)| is_short(name) && is_short(main))
            && self.members.iter().all(|decision| decision.origin.is_valid())
    }
}

/// The specifications to which an agency has attached a dataset that it lists.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Attachment {
    /// The dataset.
    pub dataset: EntityId,
    /// The IRIs of the specifications.
    pub specifications: Vec<String>,
    /// Headings in its files, each with the column of a specification that it serves. The lister's
    /// node copies these into each file's schema, and readers ignore them.
    pub columns: Vec<(String, String)>,
}

encode_as_array!(Attachment { dataset, specifications, columns });

impl Attachment {
    /// Creates a body that states nothing.
    pub const fn new(dataset: EntityId) -> Self {
        Self { dataset, specifications: Vec::new(), columns: Vec::new() }
    }

    /// Returns the entity of a dataset's record.
    pub fn entity(agency: &AgencyId, dataset: EntityId) -> EntityId {
        EntityId::of(agency, &Self::new(dataset).iri())
    }
}

impl ListingBody for Attachment {
    const KIND: RecordKind = LaterKind::Attachment.record_kind();

    fn iri(&self) -> String {
        format!("urn:dela:attached:{}", self.dataset)
    }

    fn is_valid(&self) -> bool {
        self.specifications.len() <= ATTACHED_SPECIFICATIONS_MAX
    }
}

/// An organisation for which an agency had signed datasets at the end of a month.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct CountedOrganisation {
    /// A text that is the same for all its names.
    pub key: String,
    /// Its name.
    pub name: String,
    /// Whether it is a municipality.
    pub is_municipality: bool,
    /// The number of its datasets that the agency listed. It is 0 for the agency itself, and for an
    /// organisation that the agency publishes for.
    pub listed_datasets: u32,
    /// The specifications for which those datasets had rows.
    pub specifications: Vec<EntityId>,
}

encode_as_array!(CountedOrganisation {
    key,
    name,
    is_municipality,
    listed_datasets,
    specifications
});

/// The organisations behind an agency's monthly summary. An agency that has only its own datasets
/// signs none.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct MonthlyOrganisations {
    /// The month, as in `2026-12`.
    pub month: String,
    /// The organisations.
    pub organisations: Vec<CountedOrganisation>,
}

encode_as_array!(MonthlyOrganisations { month, organisations });

impl MonthlyOrganisations {
    /// Creates a body.
    pub const fn new(month: String, organisations: Vec<CountedOrganisation>) -> Self {
        Self { month, organisations }
    }
}

impl ListingBody for MonthlyOrganisations {
    const KIND: RecordKind = LaterKind::MonthlyOrganisations.record_kind();

    fn iri(&self) -> String {
        format!("urn:dela:organisations:{}", self.month)
    }

    fn is_valid(&self) -> bool {
        is_month(&self.month) && self.organisations.iter().all(|one| is_short(&one.name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ENTRY: EntityId = EntityId::from_bytes([3; 16]);

    /// The encoding of [`origin`].
    const ENCODED_ORIGIN: &[u8] = b"\x84\x84\x61p\xf6\xf6\xf6\x84\x61o\xf6\xf6\xf6\xf6\xf6";

    fn origin() -> Origin {
        Origin { publisher: Party::named("p"), owner: Party::named("o"), ..Origin::default() }
    }

    fn batch_of_one_mark() -> MarkBatch {
        let entries = vec![Mark::new(ENTRY, Timestamp::from_millis(5), true)];
        let group = MarkGroup { origin: origin(), entries, yielded: Vec::new() };
        MarkBatch { slot: 7, groups: vec![group] }
    }

    #[test]
    fn a_batch_of_marks_keeps_its_encoding() {
        let is_dataset = true;
        let entries =
            vec![Mark::new(EntityId::from_bytes([3; 16]), Timestamp::from_millis(5), is_dataset)];
        let group = MarkGroup { origin: origin(), entries, yielded: Vec::new() };
        let batch = MarkBatch { slot: 7, groups: vec![group] };

        let statement = batch.statement();

        let cbor =
            [b"\x82\x07\x81\x83", ENCODED_ORIGIN, b"\x81\x83\x50", &[3; 16], b"\x05\xf5\x80"];
        assert_eq!(statement.kind.number(), 16);
        assert_eq!(statement.iri, "urn:dela:listed:7");
        assert_eq!(statement.body, cbor.concat());
        assert_eq!(MarkBatch::decode(&statement.body), Some(batch));
    }

    #[test]
    fn decisions_about_organisations_keep_their_encoding() {
        let is_same = true;
        let decisions = OrganisationDecisions {
            aliases: vec![("a".to_owned(), "b".to_owned())],
            members: vec![MemberDecision::new(origin(), AgencyId::from_bytes([4; 32]), is_same)],
        };

        let statement = decisions.statement();

        let cbor =
            [b"\x82\x81\x82\x61a\x61b\x81\x83", ENCODED_ORIGIN, b"\x58\x20", &[4; 32], b"\xf5"];
        assert_eq!(statement.kind.number(), 17);
        assert_eq!(statement.iri, "urn:dela:organisations");
        assert_eq!(statement.body, cbor.concat());
        assert_eq!(OrganisationDecisions::decode(&statement.body), Some(decisions));
    }

    #[test]
    fn an_attachment_keeps_its_encoding() {
        let dataset = EntityId::from_bytes([3; 16]);
        let attachment =
            Attachment { specifications: vec!["s".to_owned()], ..Attachment::new(dataset) };

        let statement = attachment.statement();

        let cbor: [&[u8]; 3] = [b"\x83\x50", &[3; 16], b"\x81\x61s\x80"];
        assert_eq!(statement.kind.number(), 18);
        assert_eq!(statement.iri, format!("urn:dela:attached:{dataset}"));
        assert_eq!(statement.body, cbor.concat());
        assert_eq!(Attachment::decode(&statement.body), Some(attachment));
    }

    #[test]
    fn a_months_organisations_keep_their_encoding() {
        let counted = CountedOrganisation { listed_datasets: 2, ..CountedOrganisation::default() };
        let month = MonthlyOrganisations::new("2026-12".to_owned(), vec![counted]);

        let statement = month.statement();

        let cbor: [&[u8]; 2] = [b"\x82\x672026-12", b"\x81\x85\x60\x60\xf4\x02\x80"];
        assert_eq!(statement.kind.number(), 19);
        assert_eq!(statement.iri, "urn:dela:organisations:2026-12");
        assert_eq!(statement.body, cbor.concat());
        assert_eq!(MonthlyOrganisations::decode(&statement.body), Some(month));
    }

    #[test]
    fn a_body_beyond_its_limits_is_ignored() {
        type Spoil = fn(&mut MarkGroup);
        let defects: [(&str, Spoil); 3] = [
            ("a publisher without a name", |group| group.origin.publisher.name.clear()),
            ("too long a text", |group| {
                group.origin.email = Some("a".repeat(LISTING_TEXT_BYTES_MAX + 1));
            }),
            ("too many bytes", |group| {
                group.yielded = vec![(ENTRY, ENTRY); LISTING_BYTES_MAX / 32];
            }),
        ];

        for (defect, spoil) in defects {
            let mut batch = batch_of_one_mark();
            spoil(&mut batch.groups[0]);
            assert_eq!(MarkBatch::decode(&batch.statement().body), None, "{defect}");
        }
    }
}
