//! Rescue of our own records from a catalogue that this node does not follow.
//!
//! A peer may hold one because it was offline during a recovery, because our agency has forked, or
//! because a thief has continued it with a retired key. The peer drops it once it has fetched our
//! head, so its records are requested as soon as its summary shows them.
//!
//! Invariant: a record that a retired key signed is rescued only if this node lacks that part of
//! the key's history, and never from beyond the position at which the key was retired.

use std::collections::BTreeMap;

use super::reconcile::{Purpose, summary};
use super::republish::RecordOrder;
use super::{Event, Output, Own, Replica};
use crate::catalogue::Catalogue;
use crate::fork::Fork;
use crate::head::Head;
use crate::id::{EntityId, NodeId, first_eight};
use crate::limits::SALVAGE_BYTES_MAX;
use crate::record::{Position, Record};
use crate::store::Store;
use crate::wire::{Page, Request, Summary};

/// The maximum number of peers that are asked at once. Hundreds of a hub's leaves may hold the same
/// records. The other peers are asked in their next round.
const RESCUES_MAX: usize = 8;

/// The key index and position of a head that a peer has shown, in the order in which heads rank.
pub(super) type ShownHead = (u32, Position);

/// The range of our own records that peers may have and this node may lack.
#[derive(Debug, Default)]
pub(super) struct Rescue {
    /// The position from which this node has continued, after its start or its last recovery.
    resumed: Position,
    /// The position after which the branches of a fork may differ.
    forked_after: Option<Position>,
    /// The newest rescued record about each entity, until the gate is open.
    found: BTreeMap<EntityId, Record>,
    found_bytes: usize,
    /// The peer that sent the last of those records.
    source: Option<NodeId>,
}

impl Rescue {
    /// Returns the state of a node that wants nothing from before `resumed`.
    pub(super) fn after(resumed: Position) -> Self {
        Self { resumed, ..Self::default() }
    }

    /// Records that recovery has ended at `held`. Returns whether that is later than before.
    pub(super) fn resume_at(&mut self, held: Position) -> bool {
        core::mem::replace(&mut self.resumed, held) < held
    }

    pub(super) fn has_records(&self) -> bool {
        !self.found.is_empty()
    }

    /// Keeps a record, unless a newer one about its entity is kept. Returns whether it did.
    fn keep(&mut self, record: Record, order: RecordOrder) -> bool {
        let earlier = self.found.get(&record.entity());
        let total_bytes = self.found_bytes + record.bytes().len();
        let is_superseded = earlier.is_some_and(|earlier| !order.is_later(&record, earlier));
        if is_superseded || total_bytes > SALVAGE_BYTES_MAX {
            return false;
        }
        self.found_bytes = total_bytes;
        self.found.insert(record.entity(), record);
        true
    }
}

fn rescue_start_for_current_key(
    own: &Own,
    catalogue: &Catalogue,
    (key_index, position): ShownHead,
) -> Option<Position> {
    let newest = catalogue.newest_rank()?;
    // An ordinary fetch gets the records of a newer head.
    if (key_index, position) > (newest.key_index, newest.position) {
        return None;
    }

    let resumed_at = if own.gate.is_recovering() { newest.position } else { own.rescue.resumed };
    let start =
        own.rescue.forked_after.map_or(resumed_at, |forked_after| forked_after.min(resumed_at));
    (start < position).then_some(start)
}

fn rescue_start_for_retired_key(
    own: &Own,
    catalogue: &Catalogue,
    (_, position): ShownHead,
    retired_at: Position,
) -> Option<Position> {
    // While the gate is closed, an ordinary fetch gets the heads from before the retirement.
    if !own.gate.is_open() && position < retired_at {
        return None;
    }

    let start =
        if own.gate.is_recovering() { catalogue.held_position() } else { own.rescue.resumed };
    // Whatever the key signed after its retirement is a thief's.
    let end = position.min(retired_at);
    (start < end).then_some(start)
}

impl<S: Store> Replica<S> {
    /// Returns whether a peer is being asked for records of our own agency that this node may lack.
    #[doc(hidden)]
    pub fn is_rescuing(&self) -> bool {
        self.rescuing_peers().next().is_some()
    }

    fn rescuing_peers(&self) -> impl Iterator<Item = NodeId> {
        let requests = self.pending.values();
        requests
            .filter(|(_, purpose)| matches!(purpose, Purpose::Rescue { .. }))
            .map(|(peer, _)| *peer)
    }

    pub(super) fn own_catalogue(&self) -> Option<&Catalogue> {
        self.catalogues.get(&self.own_agency()?)
    }

    /// Returns the held head of our own agency.
    pub(super) fn own_head(&self) -> Option<&Head> {
        self.own_catalogue()?.head.as_ref()
    }

    /// Returns the position of that head, or [`Position::START`] if there is none.
    pub(super) fn own_position(&self) -> Position {
        self.own_head().map_or(Position::START, Head::position)
    }

    /// Requests a peer's records, if it shows a head of our own agency that ours does not continue.
    pub(super) fn rescue_if_own(&mut self, peer: NodeId, summary: &Summary) {
        let Summary(agency, key_index, epoch, seq, id_prefix) = summary;
        if self.own_agency() != Some(*agency) || self.is_own_history(**id_prefix) {
            return;
        }
        // While the gate is closed, an ordinary fetch gets a retired key's last head.
        let is_last_of_retired_key = self
            .retirement(*key_index)
            .is_some_and(|retirement| first_eight(retirement.head.as_bytes()) == **id_prefix);
        if is_last_of_retired_key && self.is_gate_closed() {
            return;
        }

        let shown = (*key_index, Position { epoch: *epoch, seq: *seq });
        let Some(after) = self.rescue_start(shown) else { return };

        let is_new = self.peers.get(&peer).is_some_and(|state| state.rescued < shown);
        let is_in_flight = self.rescuing_peers().any(|other| other == peer);
        if is_new && !is_in_flight && self.rescuing_peers().count() < RESCUES_MAX {
            let request = Request::Since { agency: *agency, after };
            self.send_request(peer, Purpose::Rescue { after, shown }, request);
        }
    }

    /// Requests the losing branch of our own agency's fork from the peers.
    pub(super) fn rescue_fork(&mut self, fork: &Fork) {
        let agency = fork.agency();
        let branch_point = self.branch_point(fork);
        let Some(own) = self.own.as_mut() else { return };
        let [first_head, _] = fork.heads();
        // A thief can fork a retired key's history anywhere.
        if own.signer.agency() != agency || own.signer.key_index != first_head.key_index() {
            return;
        }

        let earliest =
            own.rescue.forked_after.map_or(branch_point, |known| known.min(branch_point));
        own.rescue.forked_after = Some(earliest);

        for state in self.peers.values_mut() {
            state.rescued = ShownHead::default();
        }
        // Our later heads may outrank both, so ours need not be the winner.
        for peer in self.peer_ids() {
            for head in fork.heads() {
                self.rescue_if_own(peer, &summary(&agency, head));
            }
        }
    }

    /// Returns the position of the common parent of a fork's heads, or the start of their epoch if
    /// that parent is not remembered.
    fn branch_point(&self, fork: &Fork) -> Position {
        let is_parent =
            |head: &Head| fork.heads().iter().all(|child| child.commitment().previous == head.id());
        match self.former_heads_of(&fork.agency()).find(|head| is_parent(head)) {
            Some(parent) => parent.position(),
            None => Position { epoch: fork.position().epoch, seq: 0 },
        }
    }

    /// Returns whether the head whose id begins with `id_prefix` is the held one, or a remembered
    /// ancestor of it.
    fn is_own_history(&self, id_prefix: [u8; 8]) -> bool {
        let Some(mut head) = self.own_head() else { return false };

        let mut older_heads = self.former_heads_of(&head.agency()).rev();
        while first_eight(head.id().as_bytes()) != id_prefix {
            let parent_id = head.commitment().previous;
            let Some(parent) = older_heads.find(|older| older.id() == parent_id) else {
                return false;
            };
            head = parent;
        }
        true
    }

    /// Returns the position after which a head's records are wanted, or `None` if it can have none
    /// that we lack, or if an ordinary fetch gets them.
    fn rescue_start(&self, shown: ShownHead) -> Option<Position> {
        let own = self.own.as_ref()?;
        let catalogue = self.own_catalogue()?;
        let (key_index, _) = shown;
        if key_index == own.signer.key_index {
            rescue_start_for_current_key(own, catalogue, shown)
        } else {
            let retired_at = self.retirement(key_index)?.position;
            rescue_start_for_retired_key(own, catalogue, shown, retired_at)
        }
    }

    /// Handles a page of our own records from a catalogue that we do not follow.
    pub(super) fn on_rescued_page(
        &mut self,
        peer: NodeId,
        after: Position,
        shown: ShownHead,
        page: Page,
    ) {
        let Some(agency) = self.own_agency() else { return };
        // The operator may have given up these records since the request.
        if self.rescue_start(shown).is_none() {
            return;
        }
        let more = page.more;
        let records = match self.read_rescued_page(after, page) {
            Ok(records) => records,
            Err(reason) => return self.blame(peer, reason),
        };

        // Nothing is wanted from beyond the first record that a retired key signed too late.
        if more
            && let Some(last) = records.last()
            && !self.is_void_record(last)
        {
            let after = last.position();
            let request = Request::Since { agency, after };
            self.send_request(peer, Purpose::Rescue { after, shown }, request);
        } else if let Some(state) = self.peers.get_mut(&peer) {
            state.rescued = shown;
        }

        let order = self.record_order();
        for record in records {
            if !self.is_void_record(&record)
                && let Some(own) = &mut self.own
                && own.rescue.keep(record, order)
            {
                own.rescue.source = Some(peer);
            }
        }
    }

    /// Returns the authentic records of a page, or the reason for a strike.
    fn read_rescued_page(&self, after: Position, page: Page) -> Result<Vec<Record>, String> {
        const NOT_OURS: &str = "records of ours that we did not sign";
        let Some(catalogue) = self.own_catalogue() else { return Ok(Vec::new()) };
        let head = Head::decode(page.head).map_err(|error| error.to_string())?;
        // The peer may have fetched our catalogue by now, or follow an overruled chain of keys.
        if self.is_own_history(first_eight(head.id().as_bytes()))
            || head.verify(&catalogue.agency, &self.federation).is_err()
        {
            return Ok(Vec::new());
        }
        // An honest peer also serves the invalid records to which a thief's head commits.
        let is_by_current_key = head.key_index() == catalogue.agency.key_index();

        let mut last_position = after;
        let mut records = Vec::new();
        for bytes in page.records {
            let record = Record::decode(bytes).map_err(|error| error.to_string())?;
            if record.position() <= last_position {
                return Err(NOT_OURS.to_owned());
            }
            last_position = record.position();
            if self.is_authentic(&record) {
                records.push(record);
            } else if is_by_current_key {
                return Err(NOT_OURS.to_owned());
            }
        }
        Ok(records)
    }

    /// Takes the rescued records that may be republished.
    pub(super) fn take_rescued(&mut self) -> BTreeMap<EntityId, Record> {
        let Some(own) = self.own.as_mut() else { return BTreeMap::new() };
        let mut rescued = core::mem::take(&mut own.rescue.found);
        own.rescue.found_bytes = 0;

        // Up to where we resumed, a retired key's record that we lack is a backdated one.
        let is_by_current_key = |record: &Record| record.key_index() == own.signer.key_index;
        let was_missed_before_retirement = |record: &Record| {
            record.position() > own.rescue.resumed && own.retired.contains_key(&record.key_index())
        };
        rescued
            .retain(|_, record| is_by_current_key(record) || was_missed_before_retirement(record));
        own.has_doubtful_records |= !rescued.values().all(is_by_current_key);
        rescued
    }

    /// Republishes the rescued records that nothing supersedes, if the gate is open.
    pub(super) fn republish_rescued(&mut self) -> Result<(), S::Error> {
        let Some(own) = self.own.as_mut().filter(|own| own.gate.is_open()) else { return Ok(()) };
        let Some(peer) = own.rescue.source.take() else { return Ok(()) };
        let agency = own.signer.agency();

        let rescued = self.take_rescued();
        let statements = self.statements_to_republish(&agency, rescued)?;
        let records = if statements.is_empty() { 0 } else { self.republish(statements)? };
        if records > 0 {
            self.outputs.push(Output::Event(Event::Rescued { peer, records }));
        }
        Ok(())
    }
}
