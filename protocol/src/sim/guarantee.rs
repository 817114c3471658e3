//! The check of recovery's guarantee: a record survives if a peer that answered held it and stayed in
//! reach.
//!
//! When a publisher loses data, only its own copy is still expected to survive. When it may sign
//! again, so is the copy of each witness: an honest peer that has answered it and stayed in reach.
//! Any other acknowledged value that is gone at the end is counted as a loss.

use std::collections::BTreeMap;

use super::node::{Node, records_of};
use super::{Run, Simulation, Violation};
use crate::federation::Admittance;
use crate::head::Head;
use crate::id::{AgencyId, EntityId};
use crate::limits::RECOVERY_PATIENCE;
use crate::record::{Position, Record, RecordKind, Statement};
use crate::store::Store;
use crate::time::Timestamp;
use crate::wire::Response;

/// The values that were submitted for one entity, and those of them that replicas may serve.
#[derive(Debug)]
pub(super) struct Offer {
    /// Every value in order, starting with that of an entity that was never published.
    values: Vec<Value>,
    /// The index of the last acknowledged value.
    acknowledged: usize,
    /// The index of the oldest value that the guarantee allows.
    guaranteed: usize,
}

#[derive(Debug)]
struct Value {
    /// The position of the head that was signed with it.
    position: Position,
    /// The body of its record, which is the same when it is republished.
    body: Vec<u8>,
    is_withdrawal: bool,
}

impl Default for Offer {
    fn default() -> Self {
        let unpublished =
            Value { position: Position::START, body: Vec::new(), is_withdrawal: true };
        Self { values: vec![unpublished], acknowledged: 0, guaranteed: 0 }
    }
}

impl Offer {
    pub(super) fn state(&mut self, position: Position, stated: Statement, is_acknowledged: bool) {
        let is_withdrawal = stated.kind == RecordKind::Withdrawal;
        self.values.push(Value { position, body: stated.body, is_withdrawal });
        if is_acknowledged {
            self.acknowledged = self.values.len() - 1;
            self.guaranteed = self.acknowledged;
        }
    }

    /// Returns the index of the value that a copy has for the entity.
    fn index_in(&self, copy: &CatalogueCopy, entity: &EntityId) -> usize {
        let is_pruned = |value: &Value| value.is_withdrawal && value.position.seq <= copy.floor;
        let index = match copy.records.get(entity) {
            Some(record) => self.values.iter().position(|value| value.body == record.body()),
            None => self.values.iter().rposition(is_pruned),
        };
        index.unwrap_or(0)
    }

    /// Returns whether a replica's record for the entity is the value at `oldest` or a later one.
    fn is_at_least(&self, oldest: usize, held: Option<&Record>) -> bool {
        let live = held.filter(|record| record.kind() != RecordKind::Withdrawal);
        self.values.iter().skip(oldest).any(|value| match live {
            Some(record) => value.body == record.body(),
            None => value.is_withdrawal,
        })
    }
}

/// A node's copy of one catalogue.
#[derive(Debug, Default)]
struct CatalogueCopy {
    records: BTreeMap<EntityId, Record>,
    floor: u64,
}

impl CatalogueCopy {
    /// Returns the copy in a store. It is empty unless it is complete, because parts are not served.
    fn complete(store: &impl Store, agency: &AgencyId) -> Self {
        let catalogues = store.catalogues().unwrap_or_default();
        let Some(held) = catalogues.iter().find(|catalogue| catalogue.id() == *agency) else {
            return Self::default();
        };
        match &held.head {
            Some(head) if held.fulfils(head) => {
                Self { records: by_entity(store, agency), floor: head.commitment().floor }
            }
            Some(_) | None => Self::default(),
        }
    }
}

fn by_entity(store: &impl Store, agency: &AgencyId) -> BTreeMap<EntityId, Record> {
    records_of(store, agency).into_iter().map(|record| (record.entity(), record)).collect()
}

/// An honest peer that has reported a complete copy of a publisher's catalogue.
#[derive(Debug)]
struct Witness {
    peer: usize,
    head: Head,
    answered_at: Timestamp,
    /// The id of the publisher's request, until the answer has arrived.
    in_flight: Option<u64>,
    has_lost_messages: bool,
}

/// The check's state for a publisher that has lost data at some time.
#[derive(Debug, Default)]
pub(super) struct Watch {
    is_gate_closed: bool,
    /// The position of its last publication since the loss. That has replaced every earlier head, so
    /// an answer with one of those comes too late.
    published: Position,
    witnesses: Vec<Witness>,
}

impl Simulation {
    /// Expects no more of a publisher than its own disk has, because it has lost everything else.
    pub(super) fn expect_own_copy(&mut self, index: usize) {
        let Some(node) = self.nodes.get_mut(index).filter(|node| node.is_honest()) else { return };
        let copy = CatalogueCopy::complete(&node.disk().flushed(), &node.agency.id());
        for (entity, offer) in &mut node.offers {
            offer.guaranteed = offer.guaranteed.min(offer.index_in(&copy, entity));
        }
        self.watches.insert(index, Watch::default());
    }

    /// Forgets the answers to a publisher whose operator ends the recovery by replacing the key. That
    /// discards what the node has not fetched, which cannot be told from a thief's records.
    pub(super) fn forget_witnesses(&mut self, index: usize) {
        if let Some(watch) = self.watches.get_mut(&index) {
            watch.witnesses.clear();
        }
    }

    /// Records that a publication was acknowledged.
    pub(super) fn note_publication(&mut self, index: usize, position: Position) {
        if let Some(watch) = self.watches.get_mut(&index) {
            watch.published = position;
        }
    }

    /// Records a peer as a witness, if its response reports a waiting publisher's catalogue.
    pub(super) fn note_answer_sent(&mut self, from: usize, to: usize, id: u64, answer: &Response) {
        let Response::Heads(heads) = answer else { return };
        let is_waiting = self.watches.get(&to).is_some_and(|watch| watch.is_gate_closed);
        if !self.is_honest(from) || !is_waiting {
            return;
        }
        let Some(head) = self.served_head(from, to).cloned() else { return };

        let reports_served_head = heads.iter().any(|shown| shown.head == head.bytes());
        if reports_served_head
            && let Some(watch) = self.watches.get_mut(&to)
            && head.position() >= watch.published
        {
            watch.witnesses.push(Witness {
                peer: from,
                head,
                answered_at: self.now,
                in_flight: Some(id),
                has_lost_messages: false,
            });
        }
    }

    /// Records that a response has arrived, unless the publisher has stopped waiting for it.
    pub(super) fn note_answer_received(&mut self, to: usize, id: u64) {
        let Some(watch) = self.watches.get_mut(&to) else { return };
        let replica = self.nodes.get(to).and_then(Node::replica);
        if replica.is_some_and(|replica| replica.awaits_response(id)) {
            for witness in &mut watch.witnesses {
                witness.in_flight.take_if(|asked| *asked == id);
            }
        }
    }

    /// Records that a message between two nodes was lost, or comes too late.
    pub(super) fn note_lost_message(&mut self, from: usize, to: usize) {
        for (publisher, peer) in [(from, to), (to, from)] {
            let Some(watch) = self.watches.get_mut(&publisher) else { continue };
            for witness in watch.witnesses.iter_mut().filter(|witness| witness.peer == peer) {
                witness.has_lost_messages = true;
            }
        }
    }

    /// Drops the witnesses that are out of reach, and applies the guarantee where a gate has opened.
    pub(super) fn follow_recoveries(&mut self) {
        let mut watches = core::mem::take(&mut self.watches);
        for (index, watch) in &mut watches {
            watch.witnesses.retain(|witness| self.is_in_reach(witness, *index));

            let Some(replica) = self.nodes.get(*index).and_then(Node::replica) else { continue };
            let was_closed = watch.is_gate_closed;
            watch.is_gate_closed = !replica.may_sign();
            if was_closed && !watch.is_gate_closed {
                self.expect_witnessed_copies(*index, &core::mem::take(&mut watch.witnesses));
            }
        }
        self.watches = watches;
    }

    fn is_in_reach(&self, witness: &Witness, publisher: usize) -> bool {
        self.are_linked(witness.peer, publisher)
            && self.network.hears(witness.peer, publisher)
            && self.network.hears(publisher, witness.peer)
            && self.served_head(witness.peer, publisher) == Some(&witness.head)
    }

    /// Returns the head under which a peer serves a publisher's catalogue.
    fn served_head(&self, peer: usize, publisher: usize) -> Option<&Head> {
        let agency = self.nodes.get(publisher)?.agency.id();
        let replica = self.replica_at(peer)?;
        if replica.federation().admittance(&agency) != Admittance::Full {
            return None;
        }
        let held = replica.catalogue(&agency)?;
        held.head.as_ref().filter(|head| held.fulfils(head))
    }

    /// Expects a publisher that may sign again to keep its own copy, and those of the witnesses.
    fn expect_witnessed_copies(&mut self, index: usize, witnesses: &[Witness]) {
        let Some(node) = self.nodes.get(index) else { return };
        let agency = node.agency.id();
        let mut copies = vec![CatalogueCopy::complete(node.disk(), &agency)];

        for witness in witnesses.iter().filter(|witness| witness.in_flight.is_none()) {
            // A fetch is retried for this long. A peer whose messages kept being lost was out of reach.
            let has_timed_out = self.now.since(witness.answered_at) >= RECOVERY_PATIENCE;
            if witness.has_lost_messages && has_timed_out {
                continue;
            }
            if let Some(peer) = self.nodes.get(witness.peer) {
                copies.push(CatalogueCopy::complete(peer.disk(), &agency));
                self.witnesses += 1;
                let position = witness.head.position();
                self.note(|| format!("{index}: must keep {position:?} of {}", witness.peer));
            }
        }

        let Some(node) = self.nodes.get_mut(index) else { return };
        for (entity, offer) in &mut node.offers {
            let newest = copies.iter().map(|copy| offer.index_in(copy, entity)).max().unwrap_or(0);
            offer.guaranteed = offer.guaranteed.max(newest.min(offer.acknowledged));
        }
    }

    /// Checks that every replica serves what was acknowledged to each publisher, as far as it is
    /// guaranteed.
    pub(super) fn check_offers(&self) -> Run {
        for (publisher_index, publisher) in self.nodes.iter().take(self.honest).enumerate() {
            for (index, node) in self.nodes.iter().take(self.honest).enumerate() {
                let held_records = by_entity(node.disk(), &publisher.agency.id());
                let is_kept = |(entity, offer): (&EntityId, &Offer)| {
                    offer.is_at_least(offer.guaranteed, held_records.get(entity))
                };
                let are_all_from_publisher =
                    held_records.keys().all(|entity| publisher.offers.contains_key(entity));

                if !are_all_from_publisher || !publisher.offers.iter().all(is_kept) {
                    let what = format!(
                        "{index} does not offer what was acknowledged to {publisher_index}"
                    );
                    return Err(self.failure(Violation::Omission, &what));
                }
            }
        }
        Ok(())
    }

    /// Returns for how many entities the last acknowledged change is gone. After a run without a
    /// violation, these losses are all outside the guarantee of recovery.
    #[doc(hidden)]
    pub fn losses(&self) -> usize {
        let mut losses = 0;
        for publisher in self.nodes.iter().take(self.honest) {
            let held = by_entity(publisher.disk(), &publisher.agency.id());
            let is_lost = |(entity, offer): &(&EntityId, &Offer)| {
                !offer.is_at_least(offer.acknowledged, held.get(*entity))
            };
            losses += publisher.offers.iter().filter(is_lost).count();
        }
        losses
    }

    /// Returns how many answers the guarantee of recovery was checked against.
    #[doc(hidden)]
    pub const fn witnesses(&self) -> usize {
        self.witnesses
    }
}
