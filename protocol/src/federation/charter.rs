//! Charters, which define a federation, its council and the voting thresholds.
//!
//! A federation's id is the hash of its first charter, so a new node needs nothing else as its
//! trust anchor. Each later charter refers to its predecessor and takes effect when enough seats of
//! both councils agree, like a root update in The Update Framework (TUF specification, section
//! 5.3).
//!
//! Invariants: a charter only takes effect through votes. It lists the earlier decisions that stay
//! in force; `succession` has the rule for those that pass after it was written.

use core::time::Duration;

use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

use super::card::{Card, CardError};
use crate::codec::{self, CodecError};
use crate::id::{AgencyId, CharterId, FederationId, MotionId};
use crate::key::PublicKey;
use crate::limits::{
    CARRIED_MAX, CHARTER_BYTES_MAX, CHARTER_TEXT_BYTES_MAX, RECORDS_PER_AGENCY_MAX, SEATS_MAX,
};
use crate::time::Timestamp;

/// Why a charter was rejected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CharterError {
    /// The bytes cannot be decoded as a charter.
    #[error("a charter that cannot be read: {0}")]
    Codec(#[from] CodecError),
    /// The charter breaks a rule, for example because its council could decide nothing, or two
    /// conflicting things.
    #[error("a charter that {0}")]
    Unsound(&'static str),
    /// A founder's card is invalid.
    #[error("a founder with {0}")]
    Founder(#[from] CardError),
}

/// A seat on the council.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Seat {
    /// The agency that holds it.
    pub agency: AgencyId,
    /// The key that votes for it.
    pub key: PublicKey,
    /// The agency's display name.
    pub name: String,
}

impl Seat {
    /// Returns the seat of the agency with this card.
    pub fn of(card: &Card) -> Self {
        let statement = card.statement();
        Self { agency: card.id(), key: statement.council_key, name: statement.name.clone() }
    }
}

/// The number of seats needed to pass each kind of motion.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Thresholds {
    /// To admit a member or change its quota.
    pub admit: u16,
    /// To suspend or revoke a member.
    pub revoke: u16,
    /// To amend the charter. This applies to both the old council and the new one.
    pub amend: u16,
}

impl Thresholds {
    /// Returns the default thresholds for a council of this size: a majority to admit, and two
    /// thirds to revoke or amend.
    pub fn usual(seats: usize) -> Self {
        let seats = u16::try_from(seats).unwrap_or(u16::MAX);
        let most = (seats.saturating_mul(2)).div_ceil(3).max(seats / 2 + 1);
        Self { admit: seats / 2 + 1, revoke: most, amend: most }
    }
}

/// The access granted to nodes that belong to no member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Guests {
    /// They can only read the charter and the council's decisions, and submit an application.
    Apply,
    /// They can also read all records.
    Read,
}

/// The content of a charter.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CharterStatement {
    /// The name of the federation.
    pub name: String,
    /// Its purpose, or the URL of a page that describes it.
    pub purpose: String,
    /// The charter's number in the chain, counted from 1.
    pub number: u32,
    /// The previous charter, or `None` in the first.
    pub previous: Option<CharterId>,
    /// The council.
    pub seats: Vec<Seat>,
    /// The number of seats needed for each kind of decision.
    pub thresholds: Thresholds,
    /// The default quota of records for a member.
    pub records_max: u64,
    /// The access granted to guests.
    pub guests: Guests,
    /// The founders' cards. Only the first charter has any.
    pub founders: Vec<Card>,
    /// The previous council's decisions that stay in force.
    pub carried: Vec<MotionId>,
    /// When the charter should be renewed. After that time nodes warn, but nothing stops working.
    pub review_by: Timestamp,
    /// When it was written.
    pub issued_at: Timestamp,
}

/// A well-formed charter. Votes determine whether it takes effect.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Charter {
    bytes: Vec<u8>,
    id: CharterId,
    statement: CharterStatement,
}

/// The wire format: version, name, purpose, number, previous charter, seats, thresholds, quota,
/// guests, founders, carried decisions, times.
#[derive(Serialize, Deserialize)]
struct Payload(
    u8,
    String,
    String,
    u32,
    Option<CharterId>,
    Vec<(AgencyId, PublicKey, String)>,
    (u16, u16, u16),
    u64,
    u8,
    Vec<ByteBuf>,
    Vec<MotionId>,
    (Timestamp, Timestamp),
);

const VERSION: u8 = 1;

/// A charter adopts the lasting rules by a review period of whole days plus this. The format has no
/// spare field, and earlier releases must still decode it. They always write whole days.
#[doc(hidden)]
pub const LASTING_RULES_MARK: Duration = Duration::from_millis(2);

impl Charter {
    /// Encodes a charter.
    ///
    /// # Errors
    ///
    /// Fails if [`decode`](Self::decode) would reject it.
    pub fn write(statement: &CharterStatement) -> Result<Self, CharterError> {
        let seat = |seat: &Seat| (seat.agency, seat.key, seat.name.clone());
        let founders = statement.founders.iter().map(|card| ByteBuf::from(card.bytes())).collect();
        let Thresholds { admit, revoke, amend } = statement.thresholds;
        let payload = Payload(
            VERSION,
            statement.name.clone(),
            statement.purpose.clone(),
            statement.number,
            statement.previous,
            statement.seats.iter().map(seat).collect(),
            (admit, revoke, amend),
            statement.records_max,
            u8::from(statement.guests == Guests::Read),
            founders,
            statement.carried.clone(),
            (statement.review_by, statement.issued_at),
        );
        Self::decode(codec::encode(&payload))
    }

    /// Decodes and validates a charter.
    ///
    /// # Errors
    ///
    /// Fails if it is malformed or its council is unworkable: it has no seats, two seats with one
    /// key, an unreachable threshold, or one so low that two rival charters could pass.
    pub fn decode(bytes: Vec<u8>) -> Result<Self, CharterError> {
        let payload: Payload = codec::decode(&bytes, CHARTER_BYTES_MAX)?;
        let Payload(
            version,
            name,
            purpose,
            number,
            previous,
            seats,
            (admit, revoke, amend),
            records_max,
            guests,
            founders,
            carried,
            (review_by, issued_at),
        ) = payload;

        if version != VERSION {
            return Err(CodecError::Invalid("a charter of another version").into());
        }
        let guests = match guests {
            0 => Guests::Apply,
            1 => Guests::Read,
            _ => return Err(CodecError::Invalid("guests of a kind nobody knows").into()),
        };
        if seats.len() > SEATS_MAX || founders.len() > SEATS_MAX || carried.len() > CARRIED_MAX {
            return Err(CodecError::Invalid("a list longer than its limit").into());
        }

        let founders: Result<Vec<Card>, _> =
            founders.into_iter().map(|card| Card::decode(card.into_vec())).collect();
        let seat = |(agency, key, name)| Seat { agency, key, name };
        let statement = CharterStatement {
            name,
            purpose,
            number,
            previous,
            seats: seats.into_iter().map(seat).collect(),
            thresholds: Thresholds { admit, revoke, amend },
            records_max,
            guests,
            founders: founders?,
            carried,
            review_by,
            issued_at,
        };

        check(&statement)?;
        let id = CharterId::of(&bytes);
        Ok(Self { bytes, id, statement })
    }

    /// Returns its bytes.
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Returns the hash of its bytes.
    pub fn id(&self) -> CharterId {
        self.id
    }

    /// Returns the id of the federation that has, or would have, this as its first charter.
    pub fn federation(&self) -> FederationId {
        FederationId::of_charter(&self.bytes)
    }

    /// Returns the charter's content.
    pub fn statement(&self) -> &CharterStatement {
        &self.statement
    }

    /// Returns whether it has the [mark](LASTING_RULES_MARK) of the lasting rules.
    pub(super) fn adopts_lasting_rules(&self) -> bool {
        let period = self.statement.review_by.since(self.statement.issued_at);
        period.as_millis() % (24 * 60 * 60 * 1_000) == LASTING_RULES_MARK.as_millis()
    }

    /// Returns the number of dishonest seats that must not be able to split the federation: fewer
    /// than a third, and fewer than two quorums have in common.
    pub(crate) fn dishonest_max(&self) -> usize {
        let seats = self.statement.seats.len();
        let overlap = (2 * usize::from(self.statement.thresholds.amend)).saturating_sub(seats);
        seats.div_ceil(3).min(overlap).saturating_sub(1)
    }

    /// Returns the seat that votes with this key.
    pub fn seat(&self, key: &PublicKey) -> Option<&Seat> {
        self.statement.seats.iter().find(|seat| seat.key == *key)
    }
}

fn check(statement: &CharterStatement) -> Result<(), CharterError> {
    check_texts(statement)
        .and_then(|()| check_council(statement))
        .and_then(|()| check_lineage(statement))
        .map_err(CharterError::Unsound)
}

fn check_texts(statement: &CharterStatement) -> Result<(), &'static str> {
    let CharterStatement { name, purpose, seats, .. } = statement;
    let texts = || seats.iter().map(|seat| &seat.name).chain([name, purpose]);
    if name.trim().is_empty() {
        Err("has no name")
    } else if texts().any(|text| text.len() > CHARTER_TEXT_BYTES_MAX) {
        Err("has a name or purpose longer than anybody reads")
    } else if texts().any(|text| text.chars().any(char::is_control)) {
        Err("has control characters in a name or purpose")
    } else {
        Ok(())
    }
}

/// Checks the seats, the thresholds and the default quota.
fn check_council(statement: &CharterStatement) -> Result<(), &'static str> {
    let CharterStatement { seats, thresholds, records_max, .. } = statement;
    let Thresholds { admit, revoke, amend } = *thresholds;
    let is_reachable = |threshold: u16| (1..=seats.len()).contains(&usize::from(threshold));

    if seats.is_empty() {
        Err("has no council")
    } else if any_pair(seats, |seat, other| seat.key == other.key || seat.agency == other.agency) {
        Err("gives two seats to one key or one agency")
    } else if ![admit, revoke, amend].into_iter().all(is_reachable) {
        Err("has a threshold that its council cannot reach")
    } else if usize::from(amend) * 2 <= seats.len() {
        Err("could be amended in two ways at once: it takes more than half of the council")
    } else if !(1..=RECORDS_PER_AGENCY_MAX).contains(records_max) {
        Err("lets members publish nothing, or more than any node keeps")
    } else {
        Ok(())
    }
}

/// Checks that the first charter has founders and no past, and that a later one is the opposite.
fn check_lineage(statement: &CharterStatement) -> Result<(), &'static str> {
    let CharterStatement { number, previous, seats, founders, carried, .. } = statement;
    let is_first = *number == 1;
    if is_first != previous.is_none() {
        return Err("is not the first and names none before it, or the other way round");
    }
    if !is_first {
        return if founders.is_empty() {
            Ok(())
        } else {
            Err("names founders and is not the first")
        };
    }

    let is_founder = |seat: &Seat| {
        let founder = founders.iter().find(|card| card.id() == seat.agency);
        founder.is_some_and(|card| card.statement().council_key == seat.key)
    };
    if !carried.is_empty() || founders.is_empty() {
        Err("is the first, and names no founders, or decisions before it")
    } else if !seats.iter().all(is_founder) {
        Err("seats somebody on the council who is no founder, or with another key")
    } else if founders.iter().any(|card| card.statement().federation != FederationId::ANY) {
        Err("has a founder whose card was made for another federation")
    } else if any_pair(founders, |card, other| card.id() == other.id()) {
        Err("names a founder twice")
    } else {
        Ok(())
    }
}

/// Returns whether `conflict` holds for any two of the items.
fn any_pair<T>(items: &[T], conflict: impl Fn(&T, &T) -> bool) -> bool {
    let mut indexed = items.iter().enumerate();
    indexed.any(|(index, item)| items.iter().skip(index + 1).any(|other| conflict(item, other)))
}
