//! Publishing: signing records and heads for this node's agency.
//!
//! The order of steps makes it crash-safe: reserve the positions on disk, sign, commit the records
//! and head in one batch, flush, mark the head as published, and only then send anything.

use std::collections::BTreeMap;

use super::serve::ITEM_OVERHEAD_BYTES;
use super::{Event, GateState, Output, Replica, Sabotage};
use crate::agency::Signer;
use crate::catalogue::Catalogue;
use crate::head::{Commitment, Head};
use crate::id::{AgencyId, EntityId, HeadId};
use crate::limits::{
    ANNOUNCEMENT_BYTES_MAX, BYTES_PER_AGENCY_MAX, HEARTBEAT_WITHIN, RECORD_BYTES_MAX,
    WITHDRAWAL_KEPT,
};
use crate::record::{Position, Record, RecordKind, Statement};
use crate::store::{Batch, HighWater, Standing, Store};
use crate::time::Timestamp;
use crate::wire::Announcement;

/// The result of publishing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Published {
    /// The position of the agency's head afterwards.
    pub position: Position,
    /// The number of statements that were signed as records.
    pub signed: usize,
    /// The number of statements that changed nothing.
    pub unchanged: usize,
}

/// Why nothing was published. Nothing has been changed.
#[derive(Debug, thiserror::Error)]
pub enum PublishError<E> {
    /// This replica publishes for no agency.
    #[error("this node publishes for no agency")]
    NoAgency,
    /// Our own catalogue has not yet been recovered from peers.
    #[error(
        "the node holds less than its agency has published; it is fetching the rest from its peers"
    )]
    Recovering,
    /// No peer has yet confirmed that our agency has signed nothing newer.
    #[error(
        "the node has started again and has yet to hear from a peer that its catalogue is whole"
    )]
    Unconfirmed,
    /// Our agency has a newer key, which this node does not have.
    #[error(
        "the agency has replaced the key that this node signs with; give it the new one, or stop it"
    )]
    KeyReplaced,
    /// Someone else has used our agency's key to sign for the last position in its range.
    #[error(
        "somebody has signed with the agency's key for the last position it has: replace the key, \
         with `dela federation rotate`"
    )]
    KeyUsedUp,
    /// The agency would exceed its quota of records, which includes withdrawals.
    #[error("{records} records, where the agency may have at most {records_max}")]
    TooMany {
        /// The number of records that it would have.
        records: u64,
        /// The quota.
        records_max: u64,
    },
    /// The agency would exceed the limit on bytes, so other nodes would not fetch its records.
    #[error("{bytes} bytes of records, where an agency may have at most {BYTES_PER_AGENCY_MAX}")]
    TooMuch {
        /// The number of bytes that it would have.
        bytes: u64,
    },
    /// A statement does not fit in a record.
    #[error(
        "the description of {iri} takes {bytes} bytes, where a record has room for {RECORD_BYTES_MAX}"
    )]
    TooLarge {
        /// The IRI of its entity.
        iri: String,
        /// The length of its body.
        bytes: usize,
    },
    /// The store failed.
    #[error(transparent)]
    Store(#[from] E),
}

/// The statements that change something, and the records that they supersede.
type ChangedStatements = (Vec<Statement>, Vec<Record>);

/// The maximum size of a signed record apart from its body.
const ENVELOPE_BYTES_MAX: usize = 1024;

/// The floor of a head that prunes no more withdrawals than the previous one.
const NO_PRUNING: u64 = 0;

impl<S: Store> Replica<S> {
    /// Publishes statements, and returns the actions that announce them. A statement that is
    /// already published is not signed again. Of several statements about one entity, the last
    /// wins.
    pub fn publish(
        &mut self,
        statements: Vec<Statement>,
        now: Timestamp,
    ) -> Result<(Published, Vec<Output>), PublishError<S::Error>> {
        self.now = now;
        let own = self.own.as_ref().ok_or(PublishError::NoAgency)?;
        match own.gate.state() {
            GateState::Open => {}
            GateState::Confirming => return Err(PublishError::Unconfirmed),
            GateState::Recovering => return Err(PublishError::Recovering),
        }
        let published = self.publish_now(statements)?;
        Ok((published, core::mem::take(&mut self.outputs)))
    }

    /// Republishes records that only this node had, and returns their number.
    pub(super) fn republish(&mut self, statements: Vec<Statement>) -> Result<usize, S::Error> {
        match self.publish_now(statements) {
            Ok(published) => Ok(published.signed),
            Err(PublishError::Store(error)) => Err(error),
            // These records were signed before, so they have an agency and are not too large.
            Err(_) => Ok(0),
        }
    }

    fn publish_now(
        &mut self,
        statements: Vec<Statement>,
    ) -> Result<Published, PublishError<S::Error>> {
        let agency = self.own_agency().ok_or(PublishError::NoAgency)?;
        if self.is_superseded() {
            return Err(PublishError::KeyReplaced);
        }

        let mut catalogue = self.catalogues.get(&agency).ok_or(PublishError::NoAgency)?.clone();
        let submitted = statements.len();
        let (changed, replaced) = self.changed_statements(&agency, statements)?;
        if changed.is_empty()
            && let Some(head) = &catalogue.head
        {
            return Ok(Published { position: head.position(), signed: 0, unchanged: submitted });
        }

        for record in &replaced {
            catalogue.remove(record);
        }
        self.check_size_quota(&catalogue, &changed)?;

        let remove = replaced.iter().map(Record::position).collect();
        let position = self.sign(catalogue, remove, &changed, NO_PRUNING)?;
        Ok(Published { position, signed: changed.len(), unchanged: submitted - changed.len() })
    }

    /// Checks that a catalogue stays within its quotas if these statements are added to it.
    fn check_size_quota(
        &self,
        catalogue: &Catalogue,
        statements: &[Statement],
    ) -> Result<(), PublishError<S::Error>> {
        let added_records = u64::try_from(statements.len()).unwrap_or(u64::MAX);
        let records = catalogue.record_count().saturating_add(added_records);
        let records_max = self.records_max(catalogue);
        if records > records_max {
            return Err(PublishError::TooMany { records, records_max });
        }

        let added_bytes: usize = statements.iter().map(max_record_bytes).sum();
        let bytes = catalogue.bytes.saturating_add(u64::try_from(added_bytes).unwrap_or(u64::MAX));
        if bytes > BYTES_PER_AGENCY_MAX {
            return Err(PublishError::TooMuch { bytes });
        }
        Ok(())
    }

    /// Signs a new head for the current set, and prunes expired withdrawals.
    pub(super) fn heartbeat(&mut self) -> Result<(), S::Error> {
        let Some(agency) = self.own_agency() else { return Ok(()) };
        let Some(mut catalogue) = self.catalogues.get(&agency).cloned() else { return Ok(()) };

        // Expired withdrawals are pruned, and the head's floor tells other nodes up to where.
        let mut remove = Vec::new();
        let mut floor = NO_PRUNING;
        for position in self.store.withdrawals_through(&agency, u64::MAX)? {
            let Some(record) = self.store.record(&agency, position)? else { continue };
            let is_expired = record.issued_at().after(WITHDRAWAL_KEPT) <= self.now;
            if !is_expired {
                break;
            }
            catalogue.remove(&record);
            remove.push(position);
            floor = position.seq;
        }

        match self.sign(catalogue, remove, &[], floor) {
            Err(PublishError::Store(error)) => Err(error),
            // If the key's range is exhausted, heartbeats resume with the next key.
            Ok(_) | Err(_) => Ok(()),
        }
    }

    /// Returns the statements that change something, and the records that they supersede.
    fn changed_statements(
        &self,
        agency: &AgencyId,
        statements: Vec<Statement>,
    ) -> Result<ChangedStatements, PublishError<S::Error>> {
        // The last statement about an entity wins, and the caller's order is restored at the end.
        let mut last_by_entity = BTreeMap::new();
        for (order, statement) in statements.into_iter().enumerate() {
            if max_record_bytes(&statement) > RECORD_BYTES_MAX {
                let bytes = statement.body.len();
                return Err(PublishError::TooLarge { iri: statement.iri, bytes });
            }
            last_by_entity.insert(statement.entity(agency), (order, statement));
        }

        let mut changed = Vec::new();
        let mut replaced = Vec::new();
        for (entity, (order, statement)) in last_by_entity {
            let stored = self.stored_record(agency, &entity)?;
            if !is_already_published(&statement, stored.as_ref()) {
                replaced.extend(stored);
                changed.push((order, statement));
            }
        }

        changed.sort_by_key(|(order, _)| *order);
        Ok((changed.into_iter().map(|(_, statement)| statement).collect(), replaced))
    }

    /// Returns the stored record about an entity.
    pub(super) fn stored_record(
        &self,
        agency: &AgencyId,
        entity: &EntityId,
    ) -> Result<Option<Record>, S::Error> {
        match self.store.position(agency, entity)? {
            Some(position) => self.store.record(agency, position),
            None => Ok(None),
        }
    }

    /// Signs the statements and a head, then commits, flushes and announces them. `catalogue` must
    /// already exclude the records in `remove`.
    fn sign(
        &mut self,
        mut catalogue: Catalogue,
        remove: Vec<Position>,
        statements: &[Statement],
        floor: u64,
    ) -> Result<Position, PublishError<S::Error>> {
        let Some(signer) = self.own.as_ref().map(|own| own.signer.clone()) else {
            return Ok(Position::START);
        };

        let (last_used, head_position) =
            self.reserve_positions(&signer, catalogue.cursor, statements.len())?;

        let mut position = last_used;
        let mut records = Vec::with_capacity(statements.len());
        for statement in statements {
            position = position.next();
            let record = Record::sign(&signer, &self.federation, position, statement, self.now);
            catalogue.add(&record);
            records.push(record);
        }

        let commitment = next_commitment(&catalogue, head_position, floor, self.now);
        let head = Head::sign(&signer, &self.federation, &commitment);
        Self::adopt_head(&mut catalogue, &head);

        // Anyone can listen to gossip. If guests may not read, it carries no records, and members
        // request them.
        let may_guests_read = self.federation().may_read(None);
        let gossiped: &[Record] = if may_guests_read { &records } else { &[] };
        let announcement = encode_announcement(&catalogue, &head, gossiped);

        self.commit_own(catalogue, remove, records)?;
        self.outputs.push(Output::Announce(announcement));
        Ok(head_position)
    }

    /// Reserves positions on disk for some records and their head. Returns the position before the
    /// first record, and that of the head.
    fn reserve_positions(
        &mut self,
        signer: &Signer,
        cursor: Position,
        record_count: usize,
    ) -> Result<(Position, Position), PublishError<S::Error>> {
        let high_water = self.store.high_water()?;
        let last_used = high_water.reserved.max(high_water.published).max(cursor);
        // The head takes the position after its records.
        let positions_needed = u64::try_from(record_count).unwrap_or(u64::MAX).saturating_add(1);
        let head_position =
            Position { seq: last_used.seq.saturating_add(positions_needed), ..last_used };

        if !head_position.is_within_key(signer.key_index) {
            if let Some(own) = &mut self.own {
                own.is_key_used_up = true;
            }
            return Err(PublishError::KeyUsedUp);
        }
        if !self.has(Sabotage::ForgetPositions) {
            self.store.set_high_water(HighWater { reserved: head_position, ..high_water })?;
        }
        Ok((last_used, head_position))
    }

    /// Commits and flushes our own catalogue at its new head, marks that head as published, and emits
    /// the events.
    fn commit_own(
        &mut self,
        catalogue: Catalogue,
        remove: Vec<Position>,
        records: Vec<Record>,
    ) -> Result<(), S::Error> {
        let agency = catalogue.id();
        let position = catalogue.held_position();
        let record_count = records.len();

        let put = records.into_iter().map(|record| (record, Standing::Verified)).collect();
        self.store.commit(Batch { remove, put, ..Batch::of(catalogue.clone(), self.now) })?;
        if !self.has(Sabotage::SkipFlush) {
            self.store.flush()?;
        }
        self.store.set_high_water(HighWater { reserved: position, published: position })?;

        let previous = self.catalogues.replace_with_committed(catalogue);
        self.remember_former_head(agency, previous.and_then(|previous| previous.head));

        if record_count > 0 {
            let event = Event::Changed { agency, records: record_count, from: None };
            self.outputs.push(Output::Event(event));
        }
        self.outputs.push(Output::Event(Event::Completed { agency, position }));
        Ok(())
    }
}

/// Returns an upper bound on the size of a statement's signed record.
fn max_record_bytes(statement: &Statement) -> usize {
    statement.body.len() + ENVELOPE_BYTES_MAX
}

/// Returns whether a statement would change nothing, given the stored record about its entity.
fn is_already_published(statement: &Statement, stored: Option<&Record>) -> bool {
    let is_withdrawal = statement.kind == RecordKind::Withdrawal;
    match stored {
        Some(stored) => {
            stored.kind() == statement.kind && (is_withdrawal || stored.body() == statement.body)
        }
        // There is nothing to withdraw.
        None => is_withdrawal,
    }
}

/// Returns the commitment of the head that follows the held one, for the catalogue's current set.
fn next_commitment(
    catalogue: &Catalogue,
    position: Position,
    floor: u64,
    now: Timestamp,
) -> Commitment {
    Commitment {
        position,
        floor: floor.max(catalogue.held_floor()),
        live_count: catalogue.live_count,
        withdrawal_count: catalogue.withdrawal_count,
        bytes: catalogue.bytes,
        digest: catalogue.set.digest(),
        previous: catalogue.head.as_ref().map_or(HeadId::NONE, Head::id),
        issued_at: now,
        heartbeat_by: now.after(HEARTBEAT_WITHIN),
    }
}

/// Encodes the announcement of a head, with the records if they fit.
fn encode_announcement(catalogue: &Catalogue, head: &Head, records: &[Record]) -> Vec<u8> {
    let mut announcement = Announcement {
        statements: catalogue.agency.statements().to_vec(),
        head: head.bytes().to_vec(),
        records: Vec::new(),
    };

    let record_bytes: usize =
        records.iter().map(|record| record.bytes().len() + ITEM_OVERHEAD_BYTES).sum();
    let without_records = announcement.encode();
    if without_records.len() + record_bytes > ANNOUNCEMENT_BYTES_MAX {
        return without_records;
    }
    announcement.records = records.iter().map(|record| record.bytes().to_vec()).collect();
    announcement.encode()
}
