//! The participants in a council simulation: honest and dishonest agencies with their keys.

use std::collections::{BTreeMap, BTreeSet};

use crate::agency::{Agency, Keys, Signer};
use crate::federation::card::{Card, CardStatement};
use crate::federation::charter::{Charter, Seat, Thresholds};
use crate::head::{Commitment, Head};
use crate::id::{AgencyId, CharterId, Digest, FederationId, HeadId, MotionId, hash};
use crate::key::{PublicKey, SecretKey};
use crate::record::Position;
use crate::time::Timestamp;

/// The number of applicants, which have neither a node nor a seat.
const APPLICANTS: usize = 4;

/// The number of successive council keys that each agency has.
const SEAT_KEYS: u8 = 3;

/// The number of an agency's recovery key among its secrets. Its recovered keys follow.
const RECOVERY_KEY: u8 = 100;

/// An agency.
#[derive(Debug)]
pub(super) struct Person {
    pub(super) agency: Agency,
    key: SecretKey,
    seat_keys: Vec<SecretKey>,
    /// The council key with which it has replaced its first.
    pub(super) recovered: Option<SecretKey>,
    /// Its card for this federation.
    pub(super) application: Option<Card>,
    /// The motions it has voted on.
    pub(super) voted: BTreeSet<MotionId>,
    /// The one successor that it supports for each charter.
    pub(super) chosen: BTreeMap<CharterId, MotionId>,
}

/// Returns the maximum number of dishonest seats with which rival charters cannot pass, and no
/// decision passes without an honest seat.
pub(super) fn dishonest_max(seats: usize, thresholds: Thresholds) -> usize {
    let least = thresholds.admit.min(thresholds.revoke).min(thresholds.amend);
    let twice = (usize::from(thresholds.amend) * 2).saturating_sub(seats);
    usize::from(least).min(twice).saturating_sub(1)
}

/// Returns the honest agencies with a node, then the dishonest ones, then the applicants.
pub(super) fn people(seed: u64, honest: usize, dishonest: usize) -> Vec<Person> {
    (0..honest + dishonest + APPLICANTS).map(|index| Person::new(seed, index)).collect()
}

fn secret(seed: u64, index: usize, which: u8) -> SecretKey {
    let mut hasher = blake3::Hasher::new_derive_key("dela 1 simulated council");
    hasher.update(&seed.to_be_bytes());
    hasher.update(&u64::try_from(index).unwrap_or(u64::MAX).to_be_bytes());
    hasher.update(&[which]);
    SecretKey::from_bytes(hasher.finalize().as_bytes())
}

/// Returns a key that never holds a seat.
pub(super) fn stranger(seed: u64, number: u64) -> SecretKey {
    secret(seed, usize::try_from(number).unwrap_or(0), u8::MAX)
}

impl Person {
    fn new(seed: u64, index: usize) -> Self {
        let key = secret(seed, index, 0);
        let keys = Keys {
            key: key.public(),
            next_key_commitment: secret(seed, index, 1).public().commitment(),
            recovery_threshold: 1,
            recovery_keys: vec![secret(seed, index, RECOVERY_KEY).public()],
            issued_at: Timestamp::from_millis(1),
        };
        let agency = Agency::open(vec![keys.sign_inception(&key)]).expect("an inception we signed");
        let seat_keys = (0..SEAT_KEYS).map(|which| secret(seed, index, 2 + which)).collect();
        Self {
            agency,
            key,
            seat_keys,
            application: None,
            recovered: None,
            voted: BTreeSet::new(),
            chosen: BTreeMap::new(),
        }
    }

    pub(super) fn id(&self) -> AgencyId {
        self.agency.id()
    }

    /// Returns its seat with one of its keys.
    pub(super) fn seat(&self, which: usize) -> Seat {
        let which = which.min(self.seat_keys.len().saturating_sub(1));
        let key = self.seat_keys.get(which).unwrap_or(&self.key).public();
        Seat { agency: self.id(), key, name: String::new() }
    }

    /// Returns its seat with the next key after this one, if there is one.
    pub(super) fn rotated(&self, key: &PublicKey) -> Option<Seat> {
        let at = self.seat_keys.iter().position(|one| one.public() == *key)?;
        (at + 1 < self.seat_keys.len()).then(|| self.seat(at + 1))
    }

    /// Returns the key with which it sits on a council.
    pub(super) fn key_on(&self, council: &Charter) -> Option<&SecretKey> {
        let at = self.seat_keys.iter().position(|key| council.seat(&key.public()).is_some())?;
        if at == 0
            && let Some(recovered) = &self.recovered
        {
            return Some(recovered);
        }
        self.seat_keys.get(at)
    }

    pub(super) fn owns(&self, key: &PublicKey) -> bool {
        self.seat_keys.iter().chain(&self.recovered).any(|one| one.public() == *key)
    }

    pub(super) fn card(&self, federation: FederationId, issued_at: Timestamp) -> Card {
        let statement = CardStatement {
            federation,
            name: format!("Exempelby {}", issued_at.as_millis()),
            organisation_number: String::new(),
            domain: String::new(),
            council_key: self.seat(0).key,
            issued_at,
        };
        Card::sign(&self.agency, &self.key, statement).expect("a card with a name")
    }

    /// Returns a new council key and the card with it, after a recovery or without one.
    pub(super) fn new_council_key(
        &self,
        (seed, index): (u64, usize),
        recovers: bool,
        now: Timestamp,
    ) -> Option<(SecretKey, Card)> {
        let [recovery, mut key, council] =
            [0, 1, 2].map(|offset| secret(seed, index, RECOVERY_KEY + offset));
        let mut agency = self.agency.clone();
        if recovers {
            let keys = Keys { key: key.public(), issued_at: now, ..agency.current().clone() };
            agency.follow(agency.sign_recovery(&keys, &[recovery])).ok()?;
        } else {
            key = self.key.clone();
        }

        let statement = self.application.as_ref()?.statement().clone();
        let card =
            Card::sign(&agency, &key, CardStatement { council_key: council.public(), ..statement });
        Some((council, card.ok()?))
    }

    pub(super) fn apply(&mut self, federation: &FederationId, now: Timestamp) {
        self.application = Some(self.card(*federation, now));
    }

    /// Signs the head of a catalogue whose records differ from those at every other position.
    pub(super) fn head(&self, federation: &FederationId, seq: u64, now: Timestamp) -> Option<Head> {
        let commitment = Commitment {
            position: Position { epoch: 0, seq },
            floor: 0,
            live_count: 1,
            withdrawal_count: 0,
            bytes: 1,
            digest: Digest::from_bytes(hash("simulated records", &[&seq.to_be_bytes()])),
            previous: HeadId::NONE,
            issued_at: now,
            heartbeat_by: now,
        };
        Some(Head::sign(&Signer::new(&self.agency, self.key.clone())?, federation, &commitment))
    }

    /// Returns its secret key for this public key.
    pub(super) fn key(&self, public: &PublicKey) -> Option<&SecretKey> {
        self.seat_keys.iter().find(|key| key.public() == *public)
    }
}
