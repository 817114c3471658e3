//! Records: an agency's signed statements, each about one entity.
//!
//! Invariant: the signed bytes are stored, hashed and forwarded exactly as received, and are never
//! re-encoded for verification. The fields that replication needs (agency, entity and position) are
//! outside the body, so records of unknown kinds are stored and forwarded like any others.

use std::sync::{Arc, OnceLock};

use serde::{Deserialize, Serialize};
use serde_bytes::Bytes;

use crate::agency::{Agency, Signer};
use crate::campaign::CampaignBody;
use crate::codec::{self, CodecError};
use crate::cose::{self, Domain};
use crate::counts::Counts;
use crate::description::Description;
use crate::edition::Editions;
use crate::file_grouping::FileGrouping;
use crate::file_replicas::Offer;
use crate::handover::Handover;
use crate::id::{AgencyId, EntityId, FederationId, RecordId};
use crate::key::KeyError;
use crate::limits::{EPOCHS_PER_KEY, RECORD_BYTES_MAX, SEQS_PER_KEY};
use crate::listing::{
    Attachment, ListingBody as _, MarkBatch, MonthlyOrganisations, OrganisationDecisions,
};
use crate::notice::NoticeBody;
use crate::specification::SpecificationBody;
use crate::summary::MonthlySummary;
use crate::table_details::TableDetails;
use crate::table_schema::FileSchemas;
use crate::time::Timestamp;

mod later_kind;

pub(crate) use later_kind::LaterKind;

/// A record's position in its agency's sequence.
///
/// Positions are ordered by epoch, then by sequence number. An honest agency only moves
/// forward, and never gives two records the same position.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize,
)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Position {
    /// The epoch, which increases by one each time the agency recovers from data loss.
    pub epoch: u32,
    /// The sequence number, which starts at 1 and increases with everything the agency signs.
    pub seq: u64,
}

impl Position {
    /// The position before everything.
    pub const START: Self = Self { epoch: 0, seq: 0 };

    /// Returns the last position that an agency's key may sign for. Each key's range extends beyond
    /// the previous one's, so a thief who exhausts one leaves room for the next.
    pub const fn last_of_key(key_index: u32) -> Self {
        let keys = key_index.saturating_add(1);
        Self {
            epoch: keys.saturating_mul(EPOCHS_PER_KEY),
            seq: (keys as u64).saturating_mul(SEQS_PER_KEY),
        }
    }

    /// Returns whether a key can sign for this position.
    pub const fn is_within_key(self, key_index: u32) -> bool {
        let last = Self::last_of_key(key_index);
        self.epoch <= last.epoch && self.seq <= last.seq
    }

    /// Returns the position that follows in the same epoch.
    #[must_use]
    pub const fn next(self) -> Self {
        Self { epoch: self.epoch, seq: self.seq.saturating_add(1) }
    }
}

/// The kind of a record. Kinds are numbers on the wire, and a number never changes its meaning.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum RecordKind {
    /// The entity is no longer offered: the body is a [`Withdrawal`].
    Withdrawal,
    /// A `dcat:Dataset`; the body is a [`Description`].
    Dataset,
    /// A `dcat:DataService`; the body is a [`Description`].
    DataService,
    /// A `dcat:DatasetSeries`; the body is a [`Description`].
    DatasetSeries,
    /// A `dcat:Catalog`; the body is a [`Description`].
    Catalogue,
    /// The agency itself, a `foaf:Agent`; the body is a [`Description`].
    Profile,
    /// The files of a dataset; the body is an [`Editions`].
    Editions,
    /// A note about data; the body is a [`Description`] of a [`Note`](crate::note::Note).
    Note,
    /// A month's usage counts; the body is a [`Counts`].
    Counts,
    /// A kind added after release 0.1.0, such as [`FileSchemas::KIND`]. Always kept and forwarded.
    Later(u8),
}

impl RecordKind {
    /// Returns this kind's number on the wire.
    pub const fn number(self) -> u8 {
        match self {
            Self::Withdrawal => 0,
            Self::Dataset => 1,
            Self::DataService => 2,
            Self::DatasetSeries => 3,
            Self::Catalogue => 4,
            Self::Profile => 5,
            Self::Editions => 6,
            Self::Note => 7,
            Self::Counts => 8,
            Self::Later(number) => number,
        }
    }

    /// Returns the kind with this number.
    pub const fn from_number(number: u8) -> Self {
        match number {
            0 => Self::Withdrawal,
            1 => Self::Dataset,
            2 => Self::DataService,
            3 => Self::DatasetSeries,
            4 => Self::Catalogue,
            5 => Self::Profile,
            6 => Self::Editions,
            7 => Self::Note,
            8 => Self::Counts,
            later => Self::Later(later),
        }
    }
}

/// The body of a withdrawal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Withdrawal {
    /// The IRI of the withdrawn entity.
    pub iri: String,
    /// The reason, in the agency's own words. May be empty.
    pub reason: String,
}

impl Withdrawal {
    /// Returns the canonical encoding.
    pub fn encode(&self) -> Vec<u8> {
        codec::encode(&(&self.iri, &self.reason))
    }

    /// Decodes a withdrawal.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let (iri, reason) = codec::decode(bytes, RECORD_BYTES_MAX)?;
        Ok(Self { iri, reason })
    }
}

/// Why a record was rejected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RecordError {
    /// The bytes cannot be decoded as a record.
    #[error("a record that cannot be read: {0}")]
    Codec(#[from] CodecError),
    /// The record belongs to another agency than the expected one.
    #[error("a record of another agency")]
    OtherAgency,
    /// The record is signed by a key that the agency has not announced.
    #[error("signed by key {0}, which the agency has not announced")]
    UnknownKey(u32),
    /// The record is not signed by its agency for this federation.
    #[error("a record that cannot be verified: {0}")]
    Signature(#[from] KeyError),
    /// The body describes another entity than the record names.
    #[error("a record whose body is about something else than the record")]
    OtherEntity,
}

/// A well-formed signed record. [`Record::verify`] checks its signature. Clones share their bytes.
#[derive(Debug, Clone)]
pub struct Record(Arc<RecordParts>);

#[derive(Debug)]
struct RecordParts {
    bytes: Vec<u8>,
    /// Computed lazily, because serving, verifying and searching do not need it.
    id: OnceLock<RecordId>,
    signature: [u8; 64],
    agency: AgencyId,
    entity: EntityId,
    position: Position,
    key_index: u32,
    kind: RecordKind,
    issued_at: Timestamp,
    /// The length of the body, which is the payload's last field.
    body_bytes: usize,
    payload_bytes: usize,
}

impl PartialEq for Record {
    fn eq(&self, other: &Self) -> bool {
        self.0.bytes == other.0.bytes
    }
}

impl Eq for Record {}

/// The wire format: version, agency, entity, epoch, sequence number, key index, kind, time, body.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Payload<Body>(u8, AgencyId, EntityId, u32, u64, u32, u8, Timestamp, Body);

const VERSION: u8 = 1;

impl Record {
    /// Signs a statement as a record at `position`.
    pub fn sign(
        signer: &Signer,
        federation: &FederationId,
        position: Position,
        statement: &Statement,
        now: Timestamp,
    ) -> Self {
        let payload = Payload(
            VERSION,
            signer.agency,
            statement.entity(&signer.agency),
            position.epoch,
            position.seq,
            signer.key_index,
            statement.kind.number(),
            now,
            Bytes::new(&statement.body),
        );
        let bytes = cose::sign(&signer.key, Domain::Record, federation, &codec::encode(&payload));
        Self::read(bytes).expect("an object that we just encoded is well-formed")
    }

    /// Decodes a record without verifying its signature.
    pub fn decode(bytes: Vec<u8>) -> Result<Self, RecordError> {
        let record = Self::read(bytes)?;
        if !record.position().is_within_key(record.key_index()) {
            return Err(CodecError::Invalid("a record beyond the positions of its key").into());
        }
        Ok(record)
    }

    /// Decodes a record without checking that its position is in its key's range.
    fn read(bytes: Vec<u8>) -> Result<Self, RecordError> {
        let (signed, signature) = cose::open_in_place(&bytes, RECORD_BYTES_MAX)?;
        let Payload::<&Bytes>(
            version,
            agency,
            entity,
            epoch,
            seq,
            key_index,
            kind,
            issued_at,
            body,
        ) = codec::decode(signed, RECORD_BYTES_MAX)?;
        if version != VERSION {
            return Err(CodecError::Invalid("a record of another version").into());
        }
        if seq == 0 {
            // A scan from the start position would never return it.
            return Err(CodecError::Invalid("a record before the first position").into());
        }
        let body_bytes = body.len();
        let payload_bytes = signed.len();
        Ok(Self(Arc::new(RecordParts {
            bytes,
            id: OnceLock::new(),
            signature,
            agency,
            entity,
            position: Position { epoch, seq },
            key_index,
            kind: RecordKind::from_number(kind),
            issued_at,
            body_bytes,
            payload_bytes,
        })))
    }

    /// Returns the last `length` bytes of the payload.
    fn end_of_payload(&self, length: usize) -> &[u8] {
        let end = self.0.bytes.len() - cose::AFTER_PAYLOAD_BYTES;
        self.0.bytes.get(end - length..end).expect("the payload was decoded from these bytes")
    }

    /// Checks that `agency` signed this record for `federation`, and that its body is valid for its
    /// kind and describes its entity.
    pub fn verify(&self, agency: &Agency, federation: &FederationId) -> Result<(), RecordError> {
        if self.agency() != agency.id() {
            return Err(RecordError::OtherAgency);
        }

        let key = agency
            .key(self.key_index())
            .ok_or_else(|| RecordError::UnknownKey(self.key_index()))?;
        let payload = self.end_of_payload(self.0.payload_bytes);
        cose::verify(key, Domain::Record, federation, payload, &self.0.signature)?;

        if let Some(iri) = self.iri()?
            && !self.is_about(&iri)
        {
            return Err(RecordError::OtherEntity);
        }
        Ok(())
    }

    /// Returns the exact signed bytes: a `COSE_Sign1`.
    pub fn bytes(&self) -> &[u8] {
        &self.0.bytes
    }

    /// Returns the external additional data the signature covers, for checking
    /// it with another COSE library.
    pub fn external_aad(federation: &FederationId) -> Vec<u8> {
        Domain::Record.external_aad(federation)
    }

    /// Returns the record's id, the hash of its bytes.
    pub fn id(&self) -> RecordId {
        *self.0.id.get_or_init(|| RecordId::of(&self.0.bytes))
    }

    /// Returns the agency that signed it.
    pub fn agency(&self) -> AgencyId {
        self.0.agency
    }

    /// Returns the entity that it describes.
    pub fn entity(&self) -> EntityId {
        self.0.entity
    }

    /// Returns its position in the agency's sequence.
    pub fn position(&self) -> Position {
        self.0.position
    }

    /// Returns the index of the key that signed it.
    pub fn key_index(&self) -> u32 {
        self.0.key_index
    }

    /// Returns its kind.
    pub fn kind(&self) -> RecordKind {
        self.0.kind
    }

    /// Returns the signing time, according to the agency.
    pub fn issued_at(&self) -> Timestamp {
        self.0.issued_at
    }

    /// Returns the body, whose meaning depends on the kind.
    pub fn body(&self) -> &[u8] {
        self.end_of_payload(self.0.body_bytes)
    }

    /// Decodes its description. Returns `None` for withdrawals, editions, counts and later kinds,
    /// which have none.
    pub fn description(&self) -> Result<Option<Description>, CodecError> {
        match self.kind() {
            RecordKind::Dataset
            | RecordKind::DataService
            | RecordKind::DatasetSeries
            | RecordKind::Catalogue
            | RecordKind::Profile
            | RecordKind::Note => Description::decode(self.body()).map(Some),
            RecordKind::Withdrawal
            | RecordKind::Editions
            | RecordKind::Counts
            | RecordKind::Later(_) => Ok(None),
        }
    }

    /// Returns the IRI of the entity; `None` for a kind of a later version.
    pub fn iri(&self) -> Result<Option<String>, CodecError> {
        Ok(match self.kind() {
            RecordKind::Withdrawal => Some(Withdrawal::decode(self.body())?.iri),
            RecordKind::Editions => Some(Editions::iri(&Editions::decode(self.body())?.dataset)),
            RecordKind::Counts => Some(Counts::iri(&Counts::decode(self.body())?.month)),
            RecordKind::Dataset
            | RecordKind::DataService
            | RecordKind::DatasetSeries
            | RecordKind::Catalogue
            | RecordKind::Profile
            | RecordKind::Note => Some(Description::validate(self.body())?.to_owned()),
            RecordKind::Later(number) => self.later_iri(number),
        })
    }

    /// Returns `None` for an invalid body too, because older nodes accept any body of these kinds.
    fn later_iri(&self, number: u8) -> Option<String> {
        Some(match LaterKind::from_number(number)? {
            LaterKind::FileSchemas => {
                let schemas = self.file_schemas()?;
                FileSchemas::iri(&schemas.dataset, &schemas.name)
            }
            LaterKind::Offer => self.offer().map(|_| Offer::iri().to_owned())?,
            LaterKind::Specification => self.specification()?.iri(&self.agency()),
            LaterKind::Handover => Handover::of(self)?.statement(&self.agency()).iri,
            LaterKind::FileGrouping => FileGrouping::iri(&FileGrouping::of(self)?.dataset),
            LaterKind::TableDetails => TableDetails::iri(&TableDetails::of(self)?.dataset),
            LaterKind::Campaign => CampaignBody::of(self)?.iri(),
            LaterKind::Notice => NoticeBody::of(self)?.iri(),
            LaterKind::MarkBatch => MarkBatch::of(self)?.iri(),
            LaterKind::OrganisationDecisions => OrganisationDecisions::of(self)?.iri(),
            LaterKind::Attachment => Attachment::of(self)?.iri(),
            LaterKind::MonthlyOrganisations => MonthlyOrganisations::of(self)?.iri(),
            LaterKind::MonthlySummary => MonthlySummary::iri(&MonthlySummary::of(self)?.month),
        })
    }

    /// Returns whether it has the entity and the body of a statement.
    pub(crate) fn states(&self, statement: &Statement) -> bool {
        statement.entity(&self.agency()) == self.entity() && statement.body == self.body()
    }

    /// Returns its replica offer, if the body is a valid one for the record's entity.
    pub fn offer(&self) -> Option<Offer> {
        let is_offer = self.kind() == Offer::KIND && self.entity() == Offer::entity(&self.agency());
        if is_offer { Offer::decode(self.body()).ok() } else { None }
    }

    /// Returns its specification, if the body is a valid one for the record's entity.
    pub fn specification(&self) -> Option<SpecificationBody> {
        if self.kind() != SpecificationBody::KIND {
            return None;
        }

        let specification = SpecificationBody::decode(self.body()).ok()?;
        let iri = specification.iri(&self.agency());
        self.is_about(&iri).then_some(specification)
    }

    /// Returns its table schemas, if the body is a valid list of them for the record's entity.
    pub fn file_schemas(&self) -> Option<FileSchemas> {
        if self.kind() != FileSchemas::KIND {
            return None;
        }

        let schemas = FileSchemas::decode(self.body()).ok()?;
        let iri = FileSchemas::iri(&schemas.dataset, &schemas.name);
        self.is_about(&iri).then_some(schemas)
    }

    /// Returns whether `iri` identifies the record's entity.
    fn is_about(&self, iri: &str) -> bool {
        EntityId::of(&self.agency(), iri) == self.entity()
    }
}

/// The content of a record, before it has a position and a signature.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Statement {
    /// The IRI of the entity.
    pub iri: String,
    /// The kind of the record.
    pub kind: RecordKind,
    /// The body of the record.
    pub body: Vec<u8>,
}

impl Statement {
    /// Returns the statement that publishes a description.
    pub fn describe(kind: RecordKind, description: &Description) -> Self {
        Self { iri: description.iri().to_owned(), kind, body: description.encode() }
    }

    /// Returns the statement that withdraws `iri`.
    pub fn withdraw(iri: &str, reason: &str) -> Self {
        let withdrawal = Withdrawal { iri: iri.to_owned(), reason: reason.to_owned() };
        Self { iri: iri.to_owned(), kind: RecordKind::Withdrawal, body: withdrawal.encode() }
    }

    /// Returns the entity's id, if `agency` publishes it.
    pub fn entity(&self, agency: &AgencyId) -> EntityId {
        EntityId::of(agency, &self.iri)
    }
}

/// Returns every text in the body of a record of any kind.
pub fn texts_in(body: &[u8]) -> Vec<String> {
    crate::codec::texts(body)
}
