//! A replica's metadata about one agency's catalogue, stored separately from the records.
//!
//! Invariant: the running digest and the counts match exactly the agency's records in the store,
//! because they change in the same commit.

use serde::{Deserialize, Serialize};
use serde_bytes::{ByteArray, ByteBuf};

use crate::agency::{Agency, AgencyError};
use crate::codec::{self, CodecError};
use crate::fork::Fork;
use crate::head::{Head, HeadError, Rank};
use crate::id::{AgencyId, FederationId};
use crate::record::{Position, Record, RecordKind};
use crate::set_digest::SetDigest;

/// The state of one agency's catalogue at one replica.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Catalogue {
    /// The agency that publishes it.
    pub agency: Agency,
    /// The newest head whose digest the stored records have matched.
    pub head: Option<Head>,
    /// A newer, validly signed head whose records are not all here.
    pub claimed: Option<Head>,
    /// The position up to which the agency's changes have been received.
    pub cursor: Position,
    /// The position up to which every record's signature has been checked, and found valid or
    /// invalid.
    pub checked: Position,
    /// The agency's newest fork proof, if it has forked.
    pub fork: Option<Fork>,
    /// The running digest of the stored records.
    pub set: SetDigest,
    /// The number of stored live records.
    pub live_count: u64,
    /// The number of stored withdrawals.
    pub withdrawal_count: u64,
    /// The total size of the stored records, in bytes.
    pub bytes: u64,
}

/// Why a saved catalogue could not be read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CatalogueError {
    /// The bytes cannot be decoded.
    #[error(transparent)]
    Codec(#[from] CodecError),
    /// The agency's key statements are invalid.
    #[error(transparent)]
    Agency(#[from] AgencyError),
    /// One of the heads is invalid.
    #[error(transparent)]
    Head(#[from] HeadError),
}

/// The stored format: statements, head, claimed head, cursor, checked position, digest state,
/// counts, and the two heads of a fork. An absent head is empty.
#[derive(Serialize, Deserialize)]
struct Saved(
    Vec<ByteBuf>,
    ByteBuf,
    ByteBuf,
    (u32, u64),
    (u32, u64),
    ByteArray<{ SetDigest::BYTES }>,
    u64,
    u64,
    u64,
    ByteBuf,
    ByteBuf,
);

/// The maximum size of a saved catalogue, with its statements, four heads and the digest state.
const SAVED_BYTES_MAX: usize = 256 * 1024;

impl Catalogue {
    /// Returns an empty catalogue for an agency.
    pub fn new(agency: Agency) -> Self {
        Self {
            agency,
            head: None,
            claimed: None,
            cursor: Position::START,
            checked: Position::START,
            fork: None,
            set: SetDigest::empty(),
            live_count: 0,
            withdrawal_count: 0,
            bytes: 0,
        }
    }

    /// Returns the id of the catalogue's agency.
    pub fn id(&self) -> AgencyId {
        self.agency.id()
    }

    /// Returns the position of the held head, or [`Position::START`] if there is none.
    pub(crate) fn held_position(&self) -> Position {
        self.head.as_ref().map_or(Position::START, Head::position)
    }

    /// Returns the sequence number up to which the held head has pruned withdrawals.
    pub(crate) fn held_floor(&self) -> u64 {
        self.head.as_ref().map_or(0, |head| head.commitment().floor)
    }

    /// Returns the held head and the claimed head, in that order.
    pub(crate) fn known_heads(&self) -> impl DoubleEndedIterator<Item = &Head> {
        self.head.iter().chain(&self.claimed)
    }

    /// Returns whether a head is held or claimed.
    pub(crate) fn has_known_head(&self) -> bool {
        self.head.is_some() || self.claimed.is_some()
    }

    /// Returns the highest rank among the held head and the claimed head.
    pub(crate) fn newest_rank(&self) -> Option<Rank> {
        self.known_heads().map(Head::rank).max()
    }

    /// Returns the number of stored records, including withdrawals.
    pub(crate) fn record_count(&self) -> u64 {
        self.live_count.saturating_add(self.withdrawal_count)
    }

    /// Moves the cursor to the start, so that every record is fetched and verified again.
    pub(crate) fn rewind(&mut self) {
        self.cursor = Position::START;
        self.checked = Position::START;
    }

    /// Adopts a longer or preferred chain of key statements. Returns whether that invalidated a
    /// head.
    pub(crate) fn rekey(&mut self, agency: Agency, federation: &FederationId) -> bool {
        self.agency = agency;

        // A claimed head signed by an earlier key is void.
        let key_index = self.agency.key_index();
        let is_claim_void = self.claimed.take_if(|head| head.key_index() < key_index).is_some();

        // Heads signed on an overruled chain are invalid.
        let is_overruled = |head: &Head| head.verify(&self.agency, federation).is_err();
        let is_claim_overruled = self.claimed.take_if(|head| is_overruled(head)).is_some();
        let is_head_overruled = self.head.take_if(|head| is_overruled(head)).is_some();
        self.fork.take_if(|fork| fork.heads().into_iter().any(is_overruled));

        is_claim_void || is_claim_overruled || is_head_overruled
    }

    /// Counts a record that is being added.
    pub fn add(&mut self, record: &Record) {
        self.set.add(&record.id());
        self.bytes = self.bytes.saturating_add(length(record));
        *self.count(record) += 1;
    }

    /// Stops counting a record that is being removed.
    pub fn remove(&mut self, record: &Record) {
        self.set.remove(&record.id());
        self.bytes = self.bytes.saturating_sub(length(record));
        let count = self.count(record);
        *count = count.saturating_sub(1);
    }

    fn count(&mut self, record: &Record) -> &mut u64 {
        if record.kind() == RecordKind::Withdrawal {
            &mut self.withdrawal_count
        } else {
            &mut self.live_count
        }
    }

    /// Returns whether the stored records are exactly those that `head` commits to.
    pub fn fulfils(&self, head: &Head) -> bool {
        let commitment = head.commitment();
        commitment.live_count == self.live_count
            && commitment.withdrawal_count == self.withdrawal_count
            && commitment.digest == self.set.digest()
    }

    /// Advances the cursor to `position`. `checked` is whether all the new records were verified.
    /// If so, the checked position advances too, unless earlier records are still unverified.
    pub fn advance(&mut self, position: Position, checked: bool) {
        let is_checked = self.is_checked();
        self.cursor = self.cursor.max(position);
        if checked && is_checked {
            self.checked = self.cursor;
        }
    }

    /// Advances the cursor to a head, which adds no record that needs verification.
    pub(crate) fn advance_to_head(&mut self, head: &Head) {
        self.advance(head.position(), true);
    }

    /// Returns whether the signature of every stored record has been checked.
    pub fn is_checked(&self) -> bool {
        self.checked >= self.cursor
    }

    /// Returns whether the agency has forked and has not started a new epoch since.
    pub fn is_conflicting(&self) -> bool {
        self.open_fork().is_some()
    }

    /// Returns the agency's fork proof, unless it has started a new epoch since.
    pub fn open_fork(&self) -> Option<&Fork> {
        let epoch = self.head.as_ref().map_or(0, |head| head.position().epoch);
        self.fork.as_ref().filter(|fork| fork.position().epoch >= epoch)
    }

    /// Returns whether the catalogue is complete at `head`: its records match, and the cursor is
    /// not beyond the head. No honest head commits to later records, and only a node that happened
    /// to have them could complete it.
    pub fn completes(&self, head: &Head) -> bool {
        self.cursor <= head.position() && self.fulfils(head)
    }

    /// Returns whether the catalogue has a head, and no newer one is claimed.
    pub fn is_complete(&self) -> bool {
        self.claimed.is_none() && self.head.is_some()
    }

    /// Returns the bytes to save.
    pub fn encode(&self) -> Vec<u8> {
        let encode_head = |head: Option<&Head>| match head {
            Some(head) => ByteBuf::from(head.bytes()),
            None => ByteBuf::new(),
        };
        let fork_heads = self.fork.as_ref().map(Fork::heads);
        let digest_state: [u8; SetDigest::BYTES] =
            self.set.to_bytes().try_into().expect("the state has a fixed length");

        codec::encode(&Saved(
            self.agency.statements().iter().cloned().map(ByteBuf::from).collect(),
            encode_head(self.head.as_ref()),
            encode_head(self.claimed.as_ref()),
            (self.cursor.epoch, self.cursor.seq),
            (self.checked.epoch, self.checked.seq),
            ByteArray::new(digest_state),
            self.live_count,
            self.withdrawal_count,
            self.bytes,
            encode_head(fork_heads.map(|[first, _]| first)),
            encode_head(fork_heads.map(|[_, second]| second)),
        ))
    }

    /// Decodes the output of [`encode`](Self::encode). Heads that are not valid for this federation
    /// and these keys are dropped.
    pub fn decode(bytes: &[u8], federation: &FederationId) -> Result<Self, CatalogueError> {
        let Saved(
            statements,
            head,
            claimed,
            cursor,
            checked,
            set,
            live_count,
            withdrawal_count,
            total_bytes,
            fork_first,
            fork_second,
        ) = codec::decode(bytes, SAVED_BYTES_MAX)?;
        let agency = Agency::open(statements.into_iter().map(ByteBuf::into_vec).collect())?;

        let decode_valid_head = |bytes: ByteBuf| -> Result<Option<Head>, HeadError> {
            // Empty bytes stand for an absent head.
            if bytes.is_empty() {
                return Ok(None);
            }
            let head = Head::decode(bytes.into_vec())?;
            Ok(Some(head).filter(|head| head.verify(&agency, federation).is_ok()))
        };
        let to_position = |(epoch, seq)| Position { epoch, seq };
        let fork = match (decode_valid_head(fork_first)?, decode_valid_head(fork_second)?) {
            (Some(first), Some(second)) => Fork::between(&first, &second),
            _ => None,
        };
        let head = decode_valid_head(head)?;
        let claimed = decode_valid_head(claimed)?;

        Ok(Self {
            agency,
            head,
            claimed,
            cursor: to_position(cursor),
            checked: to_position(checked),
            fork,
            set: SetDigest::from_bytes(&set),
            live_count,
            withdrawal_count,
            bytes: total_bytes,
        })
    }
}

fn length(record: &Record) -> u64 {
    u64::try_from(record.bytes().len()).unwrap_or(u64::MAX)
}
