//! Retractions: signed statements that stop editions without naming their hashes.
//!
//! A [`Removal`](super::Removal) names one edition that its agency still knows. A retraction covers
//! the whole past of a file, or all files of a dataset, in whichever list a node has. Release 0.3.0
//! rejects a set with any other statement than a removal, so retractions have their own protocol,
//! digest and stored form.
//!
//! Invariant: a set has one retraction for each dataset and scope, and nodes agree on which.

use std::cmp::Reverse;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

use super::wire::{self, Bundle};
use super::{RemovalError, RemovalSet, beyond_limit, name_hash, verify};
use crate::agency::{Agency, Signer};
use crate::codec::{self, CodecError};
use crate::cose::{self, Domain};
use crate::id::{AgencyId, Digest, EntityId, FederationId};
use crate::limits::{REMOVAL_BYTES_MAX, REMOVAL_MESSAGE_BYTES_MAX, REMOVALS_PER_AGENCY_MAX};
use crate::record::{Record, RecordKind};
use crate::time::Timestamp;

const VERSION: u8 = 1;

const UNKNOWN: CodecError = CodecError::Invalid("a retraction of an unknown version");

/// The editions that a retraction covers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Scope {
    /// All editions in the dataset's lists that were signed up to a time. A later list is not
    /// covered, so the dataset can be published again with the same editions.
    Dataset,
    /// The editions that were issued up to a time, of the file whose name has this hash.
    File(Digest),
    /// The same, for a file with personal data.
    PersonalData(Digest),
}

/// The retraction of a dataset's files, or of one file with its whole past.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Retraction {
    /// The dataset.
    pub dataset: EntityId,
    /// The editions that it covers.
    pub scope: Scope,
    /// The last time that it covers.
    pub through: Timestamp,
    /// When it was made. Each retraction of an agency has a later time than those before it.
    pub stated_at: Timestamp,
}

pub(super) type Key = (EntityId, Scope);

/// The dataset, the name's hash, the flag for personal data, and the two times.
type Fields = (EntityId, Option<Digest>, u8, Timestamp, Timestamp);

/// The signed form: the version, the agency, its key index, and the retraction.
#[derive(Serialize, Deserialize)]
struct Payload(u8, AgencyId, u32, Fields);

/// The stored form: the key statements, the retractions, and the deliveries.
type Stored = (Vec<ByteBuf>, Vec<(Fields, ByteBuf)>, Vec<(FederationId, Timestamp)>);

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct SignedRetraction {
    retraction: Retraction,
    /// The `COSE_Sign1`. It is empty while the agency's own node has yet to sign.
    pub(super) signed: Vec<u8>,
}

/// Returns the id under which an entry's description is retracted, or the reverse. It has every bit
/// inverted, so no dataset has it, and a node that knows only retractions of files passes it on.
pub fn complement(id: EntityId) -> EntityId {
    EntityId::from_bytes(id.as_bytes().map(|byte| !byte))
}

impl Retraction {
    /// Describes the retraction of all files in the lists that were signed up to `through`.
    pub const fn of_dataset(dataset: EntityId, through: Timestamp) -> Self {
        Self { dataset, scope: Scope::Dataset, through, stated_at: through }
    }

    /// Describes the retraction of an entry's descriptions that were signed up to `through`.
    pub fn of_entry(entry: EntityId, through: Timestamp) -> Self {
        Self::of_dataset(complement(entry), through)
    }

    /// Describes the retraction of the editions of a file that were issued up to `through`.
    pub fn of_file(
        dataset: EntityId,
        name: &str,
        through: Timestamp,
        is_personal_data: bool,
    ) -> Self {
        let scope = if is_personal_data { Scope::PersonalData } else { Scope::File };
        Self { dataset, scope: scope(name_hash(name)), through, stated_at: through }
    }

    /// Returns the hash of the file's name, unless it covers the whole dataset.
    pub const fn name(&self) -> Option<Digest> {
        match self.scope {
            Scope::Dataset => None,
            Scope::File(name) | Scope::PersonalData(name) => Some(name),
        }
    }

    /// Returns whether the file was removed because it has personal data.
    pub const fn is_personal_data(&self) -> bool {
        matches!(self.scope, Scope::PersonalData(_))
    }

    const fn key(&self) -> Key {
        (self.dataset, self.scope)
    }

    /// Orders two retractions with one key. That of a file only ever widens, but a dataset's may be
    /// narrowed by a later one.
    fn rank(&self) -> [Timestamp; 2] {
        if self.scope == Scope::Dataset {
            [self.stated_at, self.through]
        } else {
            [self.through, self.stated_at]
        }
    }

    fn fields(&self) -> Fields {
        (self.dataset, self.name(), self.is_personal_data().into(), self.through, self.stated_at)
    }

    fn from_fields((dataset, name, flag, through, stated_at): Fields) -> Result<Self, CodecError> {
        let scope = match (name, flag) {
            (None, 0) => Scope::Dataset,
            (Some(name), 0) => Scope::File(name),
            (Some(name), 1) => Scope::PersonalData(name),
            _ => return Err(UNKNOWN),
        };
        Ok(Self { dataset, scope, through, stated_at })
    }

    /// Decodes a retraction that names the newest key of `agency`, without checking its signature.
    fn decode(signed: &[u8], agency: &Agency) -> Result<Self, RemovalError> {
        let (payload, _) = cose::open_in_place(signed, REMOVAL_BYTES_MAX)?;
        let Payload(version, id, key_index, fields) = codec::decode(payload, REMOVAL_BYTES_MAX)?;
        if version != VERSION {
            Err(UNKNOWN.into())
        } else if id != agency.id() {
            Err(RemovalError::OtherAgency)
        } else if key_index != agency.key_index() {
            Err(RemovalError::ReplacedKey)
        } else {
            Ok(Self::from_fields(fields)?)
        }
    }
}

impl SignedRetraction {
    pub(super) fn sign(&mut self, signer: &Signer) {
        let payload = Payload(VERSION, signer.agency, signer.key_index, self.retraction.fields());
        let payload = codec::encode(&payload);
        self.signed = cose::sign(&signer.key, Domain::Retraction, &FederationId::ANY, &payload);
    }
}

#[doc(hidden)]
impl RemovalSet {
    /// Returns the retractions.
    pub fn retractions(&self) -> impl ExactSizeIterator<Item = &Retraction> {
        self.retractions.values().map(|entry| &entry.retraction)
    }

    fn retraction(&self, key: &Key) -> Option<&Retraction> {
        self.retractions.get(key).map(|entry| &entry.retraction)
    }

    /// Returns the retractions of the file `name` that cover the time `at`.
    pub fn retracting(
        &self,
        dataset: EntityId,
        name: &str,
        at: Timestamp,
    ) -> impl Iterator<Item = &Retraction> + use<'_> {
        let name = name_hash(name);
        let scopes = [Scope::File(name), Scope::PersonalData(name)].into_iter();
        let retractions = scopes.filter_map(move |scope| self.retraction(&(dataset, scope)));
        retractions.filter(move |retraction| at <= retraction.through)
    }

    /// Returns whether a dataset's list of files that was signed at this time is retracted.
    pub fn retracts_list(&self, dataset: EntityId, signed_at: Timestamp) -> bool {
        let found = self.retraction(&(dataset, Scope::Dataset));
        found.is_some_and(|retraction| signed_at <= retraction.through)
    }

    /// Returns whether a record is the description of an entry that has been withdrawn since.
    pub fn retracts_entry(&self, record: &Record) -> bool {
        record.kind() != RecordKind::Withdrawal
            && self.retracts_list(complement(record.entity()), record.issued_at())
    }

    /// Adds retractions by this node's own agency, to be signed later. None weakens an earlier one.
    pub fn retract(&mut self, retractions: &[Retraction], now: Timestamp) {
        let stated_at = self.next_statement(now);
        for retraction in retractions {
            let earlier = self.retraction(&retraction.key());
            if earlier.is_none_or(|earlier| earlier.through < retraction.through) {
                self.insert_unsigned(Retraction { stated_at, ..*retraction });
            }
        }
        self.evict_retractions();
    }

    /// Narrows the retraction of a dataset, if it covers the list that was just signed. That
    /// happens only if the clock has not advanced since the retraction.
    pub fn exempt_list(&mut self, dataset: EntityId, signed_at: Timestamp, now: Timestamp) {
        if self.retracts_list(dataset, signed_at) {
            let through = Timestamp::from_millis(signed_at.as_millis().saturating_sub(1));
            let stated_at = self.next_statement(now);
            self.insert_unsigned(Retraction { dataset, scope: Scope::Dataset, through, stated_at });
        }
    }

    /// Returns the datasets whose retraction covers less than it did in `before`.
    pub fn narrowed_since(&self, before: &Self) -> Vec<EntityId> {
        let is_narrowed = |new: &&Retraction| {
            before.retraction(&new.key()).is_some_and(|old| new.through < old.through)
        };
        self.retractions().filter(is_narrowed).map(|retraction| retraction.dataset).collect()
    }

    fn next_statement(&self, now: Timestamp) -> Timestamp {
        let times = self.retractions().map(|retraction| retraction.stated_at);
        times.map(|at| at.after(Duration::from_millis(1))).fold(now, Ord::max)
    }

    fn insert_unsigned(&mut self, retraction: Retraction) {
        let entry = SignedRetraction { retraction, signed: Vec::new() };
        self.retractions.insert(retraction.key(), entry);
    }

    /// Returns whether a federation that the agency has left has accepted a retraction.
    pub fn is_delivered(&self, federation: &FederationId, retraction: &Retraction) -> bool {
        self.deliveries.get(federation).is_some_and(|through| retraction.stated_at <= *through)
    }

    /// Records that such a federation has accepted the retractions in `sent`.
    pub fn note_delivery(&mut self, federation: FederationId, sent: &Self) {
        let newest = sent.retractions().map(|retraction| retraction.stated_at).max();
        self.deliveries.extend(newest.map(|newest| (federation, newest)));
    }

    pub(super) fn merge_retractions(
        &mut self,
        bundle: &Bundle,
        is_own: bool,
    ) -> Result<(), RemovalError> {
        let agency = self.signer_of(bundle)?;
        let mut verified = Vec::new();
        for signed in &bundle.removals {
            let retraction = Retraction::decode(signed, &agency)?;
            let stored = self.retractions.get(&retraction.key());
            let was_verified_before =
                agency == self.agency && stored.is_some_and(|stored| stored.signed == *signed);
            if !was_verified_before {
                verify(signed, Domain::Retraction, &agency)?;
                verified.push(SignedRetraction { retraction, signed: signed.clone() });
            }
        }

        self.rekey(&agency, is_own);
        self.absorb_retractions(verified);
        Ok(())
    }

    pub(super) fn absorb_retractions(
        &mut self,
        entries: impl IntoIterator<Item = SignedRetraction>,
    ) {
        for entry in entries {
            let key = entry.retraction.key();
            // The signed bytes break a tie, so that all nodes keep the same retraction.
            let is_preferred = self.retractions.get(&key).is_none_or(|stored| {
                (entry.retraction.rank(), &entry.signed)
                    > (stored.retraction.rank(), &stored.signed)
            });
            if is_preferred {
                self.retractions.insert(key, entry);
            }
        }

        self.evict_retractions();
    }

    /// Drops the oldest retractions beyond the limit. Those of personal data go last, but leave
    /// room for others.
    fn evict_retractions(&mut self) {
        if self.retractions.len() <= REMOVALS_PER_AGENCY_MAX {
            return;
        }

        let mut newest_first: Vec<Retraction> = self.retractions().copied().collect();
        newest_first.sort_by_key(|retraction| Reverse(retraction.through));
        let (personal, ordinary): (Vec<_>, Vec<_>) =
            newest_first.into_iter().partition(Retraction::is_personal_data);

        for retraction in beyond_limit(&personal, &ordinary) {
            self.retractions.remove(&retraction.key());
        }
    }

    /// Returns the bytes to store for the retractions, which [`Self::encode`] leaves out.
    pub fn encode_retractions(&self) -> Vec<u8> {
        let entries = self.retractions.values();
        let entries =
            entries.map(|entry| (entry.retraction.fields(), ByteBuf::from(entry.signed.clone())));
        let deliveries = self.deliveries.clone().into_iter().collect();
        let statements = wire::to_wire(self.agency.statements());
        codec::encode::<Stored>(&(statements, entries.collect(), deliveries))
    }

    /// Decodes the output of [`Self::encode_retractions`], and adds the removals of `removals`.
    /// The signatures are not verified again.
    pub fn decode_retractions(bytes: &[u8], removals: Option<&Self>) -> Result<Self, RemovalError> {
        let (statements, stored, deliveries): Stored =
            codec::decode(bytes, 2 * REMOVAL_MESSAGE_BYTES_MAX)?;
        let mut set = Self::new(Agency::open(wire::from_wire(statements))?);
        set.deliveries.extend(deliveries);
        for (fields, signed) in stored {
            let retraction = Retraction::from_fields(fields)?;
            let entry = SignedRetraction { retraction, signed: signed.into_vec() };
            set.retractions.insert(retraction.key(), entry);
        }
        if let Some(mut removals) = removals.cloned() {
            // The two parts have different keys after a crash between their writes.
            let keeps_statements = true;
            removals.rekey(&set.agency, keeps_statements);
            set.rekey(&removals.agency, keeps_statements);
            set.entries = removals.entries;
        }
        Ok(set)
    }
}
