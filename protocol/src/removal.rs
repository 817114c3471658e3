//! Removals: an agency's signed statements that it has deleted editions of its files on purpose.
//!
//! A removal is not part of the agency's catalogue. It is valid in every federation and needs no
//! position, so an agency can sign one while it is suspended or after it has moved.
//!
//! Invariants:
//! - A removal covers only editions of its own agency, and none that is issued after it.
//! - All signatures in a [`RemovalSet`] are by the newest key of the set's agency.

use std::cmp::{Ordering, Reverse};
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

use crate::agency::{Agency, AgencyError, Signer};
use crate::codec::{self, CodecError};
use crate::cose::{self, Domain};
use crate::edition::{Edition, Editions};
use crate::id::{AgencyId, Digest, EntityId, FederationId, FileId};
use crate::key::KeyError;
use crate::limits::{REMOVAL_BYTES_MAX, REMOVAL_MESSAGE_BYTES_MAX, REMOVALS_PER_AGENCY_MAX};
use crate::record::{Record, RecordKind};
use crate::time::Timestamp;

#[doc(hidden)]
pub mod confirmation;
mod exposure;
#[doc(hidden)]
pub mod retraction;
pub mod wire;

#[doc(hidden)]
pub use exposure::Exposure;
use retraction::SignedRetraction;
use wire::{Bundle, Kind};

const VERSION: u8 = 1;

/// The part of a full set that is reserved for removals without a lasting effect.
const ORDINARY_MIN: usize = REMOVALS_PER_AGENCY_MAX / 4;

/// Why removals were rejected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RemovalError {
    /// The bytes are not a removal.
    #[error("a removal cannot be read: {0}")]
    Codec(#[from] CodecError),
    /// The key statements are invalid.
    #[error(transparent)]
    Agency(#[from] AgencyError),
    /// The removal or the key statements belong to another agency.
    #[error("a removal of another agency")]
    OtherAgency,
    /// The agency is known to have replaced the key.
    #[error("a removal that is signed by a replaced key")]
    ReplacedKey,
    /// The signature is invalid.
    #[error("a removal that cannot be verified: {0}")]
    Signature(#[from] KeyError),
}

/// The removal of one edition.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct Removal {
    /// The dataset.
    pub dataset: EntityId,
    /// The hash of the file's name. The name itself may be sensitive.
    pub name: Digest,
    /// The hash of the edition.
    pub file: FileId,
    /// When the edition was issued. The same bytes are not covered if they are issued again later.
    pub through: Timestamp,
    /// Whether the edition was removed because it has personal data.
    pub is_personal_data: bool,
    /// When it was removed, according to the agency.
    pub removed_at: Timestamp,
    /// Whether a link delivered the edition.
    pub is_linked: bool,
}

type Key = (EntityId, Digest, FileId);

/// The signed form: version, agency, key index, dataset, name, file, two times and two flags.
#[derive(Serialize, Deserialize)]
struct Payload(u8, AgencyId, u32, EntityId, Digest, FileId, Timestamp, Timestamp, u8, u8);

/// Returns the hash by which a removal names a file.
pub fn name_hash(name: &str) -> Digest {
    Digest::from_bytes(*blake3::hash(name.as_bytes()).as_bytes())
}

impl Removal {
    /// Describes the removal of an edition of the file `name`.
    pub fn new(dataset: EntityId, name: &str, edition: &Edition, now: Timestamp) -> Self {
        Self {
            dataset,
            name: name_hash(name),
            file: edition.file,
            through: edition.issued_at,
            is_personal_data: false,
            removed_at: now,
            is_linked: false,
        }
    }

    const fn key(&self) -> Key {
        (self.dataset, self.name, self.file)
    }

    fn sign(&self, signer: &Signer) -> Vec<u8> {
        let payload = Payload(
            VERSION,
            signer.agency,
            signer.key_index,
            self.dataset,
            self.name,
            self.file,
            self.through,
            self.removed_at,
            self.is_personal_data.into(),
            self.is_linked.into(),
        );
        cose::sign(&signer.key, Domain::Removal, &FederationId::ANY, &codec::encode(&payload))
    }

    /// Decodes a removal that names the newest key of `agency`, without checking its signature.
    fn decode(signed: &[u8], agency: &Agency) -> Result<Self, RemovalError> {
        let (payload, _) = cose::open_in_place(signed, REMOVAL_BYTES_MAX)?;
        let Payload(
            version,
            id,
            key_index,
            dataset,
            name,
            file,
            through,
            removed_at,
            personal_data_flag,
            linked_flag,
        ) = codec::decode(payload, REMOVAL_BYTES_MAX)?;
        if version != VERSION || personal_data_flag > 1 || linked_flag > 1 {
            return Err(CodecError::Invalid("a removal of an unknown version").into());
        } else if id != agency.id() {
            return Err(RemovalError::OtherAgency);
        } else if key_index != agency.key_index() {
            return Err(RemovalError::ReplacedKey);
        }

        let is_personal_data = personal_data_flag == 1;
        let is_linked = linked_flag == 1;
        Ok(Self { dataset, name, file, through, is_personal_data, removed_at, is_linked })
    }
}

fn verify(signed: &[u8], domain: Domain, agency: &Agency) -> Result<(), RemovalError> {
    let (payload, signature) = cose::open_in_place(signed, REMOVAL_BYTES_MAX)?;
    let key = &agency.current().key;
    Ok(cose::verify(key, domain, &FederationId::ANY, payload, &signature)?)
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct SignedRemoval {
    removal: Removal,
    /// The `COSE_Sign1`. It is empty while the agency's own node has yet to sign.
    signed: Vec<u8>,
    /// Whether a person has resumed the link. This is local to a node.
    is_resumed: bool,
}

/// The stored form of an [`SignedRemoval`].
type StoredRemoval = (Key, Timestamp, Timestamp, [u8; 3], ByteBuf);

/// The removals and retractions of one agency that a node keeps.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RemovalSet {
    agency: Agency,
    entries: BTreeMap<Key, SignedRemoval>,
    retractions: BTreeMap<retraction::Key, SignedRetraction>,
    /// The newest retraction that each former federation has accepted. This is local to a node.
    deliveries: BTreeMap<FederationId, Timestamp>,
}

/// Returns the statements to evict, from two lists that are newest first. The `lasting` ones go last,
/// but always leave some room for the `ordinary` ones.
fn beyond_limit<'a, T>(lasting: &'a [T], ordinary: &'a [T]) -> impl Iterator<Item = &'a T> {
    let room_for_ordinary = REMOVALS_PER_AGENCY_MAX.saturating_sub(lasting.len()).max(ORDINARY_MIN);
    let ordinary_kept = ordinary.len().min(room_for_ordinary);
    let lasting_kept = REMOVALS_PER_AGENCY_MAX - ordinary_kept;
    lasting.iter().skip(lasting_kept).chain(ordinary.iter().skip(ordinary_kept))
}

impl RemovalSet {
    /// Returns an empty set.
    pub const fn new(agency: Agency) -> Self {
        Self {
            agency,
            entries: BTreeMap::new(),
            retractions: BTreeMap::new(),
            deliveries: BTreeMap::new(),
        }
    }

    /// Returns the agency, with the keys by which the set is signed.
    pub const fn agency(&self) -> &Agency {
        &self.agency
    }

    /// Returns the removals.
    pub fn removals(&self) -> impl ExactSizeIterator<Item = &Removal> {
        self.entries.values().map(|entry| &entry.removal)
    }

    /// Returns the removal that covers an edition of the file `name`.
    pub fn covering(&self, dataset: EntityId, name: &str, edition: &Edition) -> Option<&Removal> {
        let entry = self.entries.get(&(dataset, name_hash(name), edition.file))?;
        (edition.issued_at <= entry.removal.through).then_some(&entry.removal)
    }

    /// Drops the removed editions from a list. Returns the names of the files that had any.
    pub fn strip(&self, editions: &mut Editions) -> Vec<String> {
        let before = editions.files.clone();
        self.strip_files(editions, false);
        let changed = before.into_iter().filter(|file| !editions.files.contains(file));
        changed.map(|file| file.name).collect()
    }

    /// Returns whether a record may have cells of a removed edition.
    pub fn concerns(&self, record: &Record) -> bool {
        if record.kind() == RecordKind::Editions {
            let Ok(mut editions) = Editions::decode(record.body()) else { return false };
            let removed = self.strip(&mut editions);
            return !removed.is_empty();
        }

        let Some(schemas) = record.file_schemas() else { return false };
        let name = name_hash(&schemas.name);
        schemas
            .editions
            .iter()
            .any(|(file, _)| self.entries.contains_key(&(schemas.dataset, name, *file)))
    }

    /// Returns whether the link that delivers the file `name` is paused until a person resumes it.
    pub fn is_paused(&self, dataset: EntityId, name: &str) -> bool {
        let key = |byte| (dataset, name_hash(name), FileId::from_bytes([byte; FileId::BYTES]));
        let mut of_file = self.entries.range(key(0)..=key(u8::MAX));
        of_file.any(|(_, entry)| entry.removal.is_linked && !entry.is_resumed)
    }

    /// Ends the pause of the link that delivers the file `name`.
    pub fn resume(&mut self, dataset: EntityId, name: &str) {
        let key = |byte| (dataset, name_hash(name), FileId::from_bytes([byte; FileId::BYTES]));
        for (_, entry) in self.entries.range_mut(key(0)..=key(u8::MAX)) {
            entry.is_resumed = true;
        }
    }

    /// Adds a removal by this node's own agency, to be signed later. It never weakens an earlier
    /// removal of the same bytes.
    pub fn add_own(&mut self, mut removal: Removal) {
        // After a clock was set back, the new removal must not be the first to be evicted.
        removal.removed_at =
            self.removals().map(|stored| stored.removed_at).fold(removal.removed_at, Ord::max);
        if let Some(SignedRemoval { removal: earlier, is_resumed, .. }) =
            self.entries.get(&removal.key())
        {
            removal.through = removal.through.max(earlier.through);
            removal.is_personal_data |= earlier.is_personal_data;
            removal.is_linked |= earlier.is_linked && !is_resumed;
        }

        let entry = SignedRemoval { removal, signed: Vec::new(), is_resumed: false };
        self.entries.insert(removal.key(), entry);
        self.evict();
    }

    /// Returns whether [`Self::sign`] has work to do for an agency with these keys.
    pub fn needs_signing(&self, agency: &Agency) -> bool {
        match agency.preferred(&self.agency) {
            Ordering::Greater => true,
            Ordering::Equal => {
                Kind::ALL.into_iter().any(|kind| self.signatures(kind).any(Vec::is_empty))
            }
            Ordering::Less => false,
        }
    }

    /// Signs the unsigned removals, or all of them after a key change. `signer` has the newest key
    /// of `agency`.
    pub(crate) fn sign(&mut self, agency: &Agency, signer: &Signer) {
        if self.needs_signing(agency) {
            let is_own = true;
            self.rekey(agency, is_own);
            for entry in self.entries.values_mut().filter(|entry| entry.signed.is_empty()) {
                entry.signed = entry.removal.sign(signer);
            }
            for entry in self.retractions.values_mut().filter(|entry| entry.signed.is_empty()) {
                entry.sign(signer);
            }
        }
    }

    /// Adopts newer key statements, which invalidate the existing signatures. A node keeps its own
    /// agency's removals to sign them again, and drops those of others.
    pub fn rekey(&mut self, agency: &Agency, is_own: bool) {
        if agency.preferred(&self.agency).is_le() {
            return;
        }
        self.agency = agency.clone();

        // The signatures are void now. Only our own agency's statements can be signed again.
        if !is_own {
            self.entries.clear();
            self.retractions.clear();
        }
        for entry in self.entries.values_mut() {
            entry.signed.clear();
        }
        for entry in self.retractions.values_mut() {
            entry.signed.clear();
        }
    }

    /// Adds the removals in a peer's bundle.
    ///
    /// # Errors
    ///
    /// If any of them is not signed by the agency's newest known key. The set is then unchanged.
    pub fn merge(&mut self, bundle: &Bundle, is_own: bool) -> Result<(), RemovalError> {
        let agency = self.signer_of(bundle)?;
        let mut verified = Vec::new();
        for signed in &bundle.removals {
            let removal = Removal::decode(signed, &agency)?;
            let stored = self.entries.get(&removal.key());
            let was_verified_before =
                agency == self.agency && stored.is_some_and(|stored| stored.signed == *signed);
            if !was_verified_before {
                verify(signed, Domain::Removal, &agency)?;
                verified.push(SignedRemoval { removal, signed: signed.clone(), is_resumed: false });
            }
        }

        self.rekey(&agency, is_own);
        for entry in verified {
            let stored = self.entries.entry(entry.removal.key()).or_insert_with(|| entry.clone());
            match entry.removal.cmp(&stored.removal) {
                Ordering::Greater => *stored = entry,
                // The signed bytes break a tie, so that all nodes keep the same signature.
                Ordering::Equal if entry.signed > stored.signed => stored.signed = entry.signed,
                Ordering::Equal | Ordering::Less => {}
            }
        }

        self.evict();
        Ok(())
    }

    /// Adds the statements of another set of the same agency that this node has stored.
    pub fn absorb(&mut self, mut other: Self, is_own: bool) {
        self.rekey(&other.agency, is_own);
        other.rekey(&self.agency, is_own);
        for (key, entry) in other.entries {
            if self.entries.get(&key).is_none_or(|stored| stored.removal <= entry.removal) {
                self.entries.insert(key, entry);
            }
        }
        self.evict();
        self.absorb_retractions(other.retractions.into_values());
    }

    /// Like [`Self::merge`], for a bundle of either kind.
    #[doc(hidden)]
    pub fn merge_kind(
        &mut self,
        kind: Kind,
        bundle: &Bundle,
        is_own: bool,
    ) -> Result<(), RemovalError> {
        match kind {
            Kind::Removals => self.merge(bundle, is_own),
            Kind::Retractions => self.merge_retractions(bundle, is_own),
        }
    }

    /// Returns the agency with the keys in a bundle, unless this set knows better ones.
    fn signer_of(&self, bundle: &Bundle) -> Result<Agency, RemovalError> {
        let agency = if bundle.statements == self.agency.statements() {
            self.agency.clone()
        } else {
            Agency::open(bundle.statements.clone())?
        };
        if agency.id() != self.agency.id() {
            return Err(RemovalError::OtherAgency);
        } else if agency.preferred(&self.agency).is_lt() {
            return Err(RemovalError::ReplacedKey);
        }
        Ok(agency)
    }

    /// Drops the oldest removals beyond the limit. A nightly script cannot push out those that
    /// block an upload or pause a link.
    fn evict(&mut self) {
        if self.entries.len() <= REMOVALS_PER_AGENCY_MAX {
            return;
        }

        let mut newest_first: Vec<Removal> = self.removals().copied().collect();
        newest_first.sort_by_key(|removal| Reverse(removal.removed_at));
        let (lasting, ordinary): (Vec<_>, Vec<_>) = newest_first
            .into_iter()
            .partition(|removal| removal.is_personal_data || removal.is_linked);

        for removal in beyond_limit(&lasting, &ordinary) {
            self.entries.remove(&removal.key());
        }
    }

    /// Returns the signed form of each statement, which is empty for an unsigned one.
    fn signatures(&self, kind: Kind) -> Box<dyn Iterator<Item = &Vec<u8>> + '_> {
        match kind {
            Kind::Removals => Box::new(self.entries.values().map(|entry| &entry.signed)),
            Kind::Retractions => Box::new(self.retractions.values().map(|entry| &entry.signed)),
        }
    }

    /// Returns the hash by which nodes compare their removals, unless nothing is signed.
    pub fn digest(&self) -> Option<Digest> {
        self.digest_of(Kind::Removals)
    }

    /// Like [`Self::digest`], for either kind.
    #[doc(hidden)]
    pub fn digest_of(&self, kind: Kind) -> Option<Digest> {
        let mut hasher = blake3::Hasher::new_derive_key(match kind {
            Kind::Removals => "dela 1 removals",
            Kind::Retractions => "dela 1 retractions",
        });
        for signed in self.signatures(kind) {
            hasher.update(signed);
        }
        (hasher.count() > 0).then(|| Digest::from_bytes(*hasher.finalize().as_bytes()))
    }

    /// Returns the signed removals for a peer.
    pub fn bundle(&self) -> Bundle {
        self.bundle_of(Kind::Removals)
    }

    /// Like [`Self::bundle`], for either kind.
    #[doc(hidden)]
    pub fn bundle_of(&self, kind: Kind) -> Bundle {
        let statements = self.agency.statements().to_vec();
        let signed = self.signatures(kind).filter(|signed| !signed.is_empty());
        Bundle { statements, removals: signed.cloned().collect() }
    }

    /// Returns the bytes to store for the removals.
    pub fn encode(&self) -> Vec<u8> {
        let entries = self.entries.values().map(|SignedRemoval { removal, signed, is_resumed }| {
            let flags = [removal.is_personal_data, removal.is_linked, *is_resumed].map(u8::from);
            let signed = ByteBuf::from(signed.clone());
            (removal.key(), removal.through, removal.removed_at, flags, signed)
        });
        let entries: Vec<StoredRemoval> = entries.collect();
        codec::encode(&(wire::to_wire(self.agency.statements()), entries))
    }

    /// Decodes the output of [`Self::encode`]. The signatures are not verified again.
    pub fn decode(bytes: &[u8]) -> Result<Self, RemovalError> {
        let (statements, stored): (Vec<ByteBuf>, Vec<StoredRemoval>) =
            codec::decode(bytes, 2 * REMOVAL_MESSAGE_BYTES_MAX)?;
        let mut set = Self::new(Agency::open(wire::from_wire(statements))?);
        for ((dataset, name, file), through, removed_at, flags, signed) in stored {
            let [is_personal_data, is_linked, is_resumed] = flags.map(|flag| flag == 1);
            let removal =
                Removal { dataset, name, file, through, is_personal_data, removed_at, is_linked };
            let entry = SignedRemoval { removal, signed: signed.into_vec(), is_resumed };
            set.entries.insert(removal.key(), entry);
        }
        Ok(set)
    }
}
