//! Fetching of records that an agency has announced and this node lacks. The changes since the
//! local cursor are requested page by page from a peer that has them, with a retry if that fails.
//!
//! Invariant: an ascending scan of the live records up to a head yields exactly that head's set,
//! even while the agency keeps writing, because a record that is superseded before the scan reaches
//! it reappears later in the sequence. The cursor is therefore the only state. There is no session,
//! and any peer can serve the next page.

use core::time::Duration;
use std::collections::{BTreeMap, BTreeSet};

use super::announce::read_record;
use super::heads::{Channel, Judgement};
use super::repair::{Repair, set_size};
use super::{Peer, Replica, Sabotage};
use crate::catalogue::Catalogue;
use crate::head::Head;
use crate::id::{AgencyId, EntityId, NodeId};
use crate::limits::{
    PULLS_MAX, RECORDS_PER_AGENCY_MAX, REPAIR_POSITIONS_MAX, REPAIRS_MAX, REPAIRS_PER_PEER_MAX,
    SOURCES_PER_AGENCY_MAX,
};
use crate::record::{Position, Record};
use crate::store::{Batch, Standing, Store};
use crate::time::Timestamp;
use crate::wire::{Page, Request};

use super::quota::NEVER;
use super::reconcile::{Purpose, Step};

/// The initial and maximum backoff when a source has nothing newer than we do. The source is
/// usually fetching the same records at that moment.
const WAIT_MIN: Duration = Duration::from_millis(100);
const WAIT_MAX: Duration = Duration::from_secs(30);

/// The number of consecutive backoffs, about two minutes, after which the records count as
/// withheld.
const WAITS_UNTIL_WITHHELD: u32 = 12;

/// The maximum backoff for withheld records. Anyone can sign a head for records that do not exist,
/// and every request for them costs two nodes time.
const WITHHELD_WAIT_MAX: Duration = Duration::from_secs(60 * 60);

/// The maximum number of fetches tried for one input when their sources are busy. The rest are
/// tried with the next input.
const TRIES_MAX: usize = 64;

/// The state of fetching one agency's catalogue.
#[derive(Debug, Default)]
pub(super) struct Fetch {
    /// Peers that advertised a newer head. The first gets the next request.
    sources: Vec<NodeId>,
    /// The peer that introduced the newest head. At a hub it may be the only one of hundreds that
    /// has the records, so it always has a place among the sources.
    origin: Option<NodeId>,
    /// The number of sources after the first that have replaced another, and are not yet tried.
    untried: usize,
    /// The id of the outstanding request.
    in_flight: Option<u64>,
    /// The repair in progress, if the digest did not match.
    repair: Option<Repair>,
    /// The earliest time for the next request, because of a backoff or an exhausted quota.
    retry_at: Timestamp,
    /// Whether the agency's head exceeds its quota, so that waiting alone will not help.
    is_parked: bool,
    /// The number of consecutive times that the sources had nothing.
    backoff_count: u32,
    /// The sources that have had nothing since `backoff_count` last grew.
    tried: u32,
    /// Whether reconciliation found this change, which suggests that gossip has missed others too.
    found_by_round: bool,
}

impl Fetch {
    /// Returns when the next request is due, or `None` if one is in flight or the fetch is parked.
    fn due_at(&self) -> Option<Timestamp> {
        (self.in_flight.is_none() && !self.is_parked).then_some(self.retry_at)
    }

    /// Drops `peer` as a source until it advertises a head again. Returns whether it was in use.
    fn forget(&mut self, peer: NodeId) -> bool {
        let was_repairing = self.repair.take_if(|repair| repair.peer == peer).is_some();
        let before = self.sources.len();
        self.sources.retain(|source| *source != peer);
        was_repairing || self.sources.len() < before
    }

    /// Lets a peer replace the source that failed last in a full list, and be tried soon.
    fn replace_source(&mut self, peer: NodeId) {
        // Sources that fail move to the end of the list. The origin always keeps its place.
        let Some(replaced_index) =
            self.sources.iter().rposition(|source| self.origin != Some(*source))
        else {
            return;
        };

        let is_origin = self.origin == Some(peer);
        let has_replaced_source_failed = self.backoff_count > 0 && replaced_index > self.untried;
        if is_origin || has_replaced_source_failed {
            self.sources.remove(replaced_index);
            // The peer goes behind the first source, which may have a request in flight, and behind
            // the other untried ones.
            self.untried = (self.untried + 1).min(replaced_index);
            self.sources.insert(self.untried, peer);
        }
    }

    /// Moves on to the next source, after an exponential backoff.
    fn back_off(&mut self, now: Timestamp) {
        if !self.sources.is_empty() {
            self.sources.rotate_left(1);
        }
        self.untried = self.untried.saturating_sub(1);

        // Most of a hub's sources are leaves that know only the head, so all are tried in one backoff.
        let tries_per_backoff = if self.is_withheld() { 1 } else { self.sources.len().max(1) };
        let tries_per_backoff = u32::try_from(tries_per_backoff).unwrap_or(u32::MAX);
        self.retry_at = now.after(self.backoff() / tries_per_backoff);

        self.tried = (self.tried + 1) % tries_per_backoff;
        let has_tried_all = self.tried == 0;
        if has_tried_all {
            self.backoff_count = (self.backoff_count + 1).min(2 * WAITS_UNTIL_WITHHELD);
        }
    }

    /// Returns the current backoff, which has a higher limit once the records count as withheld.
    fn backoff(&self) -> Duration {
        if self.is_withheld() {
            let doublings = self.backoff_count - WAITS_UNTIL_WITHHELD + 1;
            doubled(WAIT_MAX, doublings).min(WITHHELD_WAIT_MAX)
        } else {
            doubled(WAIT_MIN, self.backoff_count).min(WAIT_MAX)
        }
    }

    /// Records that `peer` has advertised the claimed head.
    fn offer_source(&mut self, peer: NodeId, now: Timestamp) {
        // The claimed head may now be within the quota.
        self.is_parked = false;

        let is_source = self.sources.contains(&peer);
        if !is_source && self.sources.len() < SOURCES_PER_AGENCY_MAX {
            self.sources.push(peer);
            self.reset_backoff();
            return;
        }

        // The peer may have obtained the withheld records since.
        self.retry_at = self.retry_at.min(now.after(WAIT_MAX));
        if !is_source {
            self.replace_source(peer);
        }
    }

    /// Delays the fetch until its agency's quota allows it, or parks it if waiting will not help.
    fn wait_for_quota(&mut self, allowed_at: Timestamp) {
        self.is_parked = allowed_at == NEVER;
        if !self.is_parked {
            self.retry_at = allowed_at;
        }
    }

    /// Returns whether no source has delivered anything for minutes.
    pub(super) fn is_withheld(&self) -> bool {
        self.backoff_count >= WAITS_UNTIL_WITHHELD
    }

    fn reset_backoff(&mut self) {
        self.backoff_count = 0;
        self.retry_at = Timestamp::default();
    }
}

fn doubled(duration: Duration, times: u32) -> Duration {
    duration.saturating_mul(1_u32.checked_shl(times).unwrap_or(u32::MAX))
}

/// All fetches in progress.
///
/// Invariant: `due` indexes the fetches by their due time, so finding the next one is cheap however
/// many are waiting. Only this type changes a fetch, and it updates the index when it does.
#[derive(Debug, Default)]
pub(super) struct Fetches {
    all: BTreeMap<AgencyId, Fetch>,
    due: BTreeSet<(Timestamp, AgencyId)>,
    in_flight: usize,
    /// The last fetch that was tried. The next scan continues after it, so that each gets a turn.
    tried: Option<(Timestamp, AgencyId)>,
    /// Whether the last scan stopped at [`TRIES_MAX`].
    has_more: bool,
}

impl Fetches {
    /// Starts fetching an agency's catalogue, unless that is already in progress.
    pub(super) fn begin(&mut self, agency: AgencyId) {
        if !self.all.contains_key(&agency) {
            self.put(agency, Fetch::default());
        }
    }

    fn put(&mut self, agency: AgencyId, fetch: Fetch) {
        self.in_flight += usize::from(fetch.in_flight.is_some());
        self.due.extend(fetch.due_at().map(|at| (at, agency)));
        self.all.insert(agency, fetch);
    }

    pub(super) fn remove(&mut self, agency: &AgencyId) -> Option<Fetch> {
        let fetch = self.all.remove(agency)?;
        self.in_flight -= usize::from(fetch.in_flight.is_some());
        if let Some(at) = fetch.due_at() {
            self.due.remove(&(at, *agency));
        }
        Some(fetch)
    }

    /// Modifies an agency's fetch, if it has one, and updates the index.
    fn change<T>(&mut self, agency: &AgencyId, change: impl FnOnce(&mut Fetch) -> T) -> Option<T> {
        let mut fetch = self.remove(agency)?;
        let changed = change(&mut fetch);
        self.put(*agency, fetch);
        Some(changed)
    }

    pub(super) fn get(&self, agency: &AgencyId) -> Option<&Fetch> {
        self.all.get(agency)
    }

    /// Returns an agency's repair state, which does not affect the due time.
    pub(super) fn repair_mut(&mut self, agency: &AgencyId) -> Option<&mut Option<Repair>> {
        self.all.get_mut(agency).map(|fetch| &mut fetch.repair)
    }

    /// Returns whether another repair may start, towards this head from this peer. Repairs are
    /// limited because each keeps its positions in memory until it ends, and a peer can be slow.
    pub(super) fn may_start_repair(&self, peer: NodeId, head: &Head) -> bool {
        let repairs = || self.all.values().filter_map(|fetch| fetch.repair.as_ref());
        if repairs().next().is_none() {
            return true;
        }

        let peer_repairs = repairs().filter(|repair| repair.peer == peer).count();
        let positions: u64 = repairs().map(Repair::positions).sum();
        let fits_in_memory = positions.saturating_add(set_size(head)) <= REPAIR_POSITIONS_MAX;
        fits_in_memory && peer_repairs < REPAIRS_PER_PEER_MAX && repairs().count() < REPAIRS_MAX
    }

    /// Delays a fetch because of a local limit, without counting it against the sources.
    pub(super) fn postpone(&mut self, agency: &AgencyId, now: Timestamp) {
        self.change(agency, |fetch| fetch.retry_at = now.after(WAIT_MAX));
    }

    /// Ends the long backoff for withheld records, when their agency has begun a new epoch. That is how
    /// it gives up records that it has lost, so those of its new head are likely to exist.
    pub(super) fn retry_withheld(&mut self, agency: &AgencyId) {
        if self.get(agency).is_some_and(Fetch::is_withheld) {
            self.change(agency, Fetch::reset_backoff);
        }
    }

    /// Returns the agencies whose records no peer seems to have.
    pub(super) fn withheld(&self) -> impl Iterator<Item = &AgencyId> {
        self.all.iter().filter(|(_, fetch)| fetch.is_withheld()).map(|(agency, _)| agency)
    }

    /// Returns whether an agency's fetch waits for the response to this request.
    pub(super) fn awaits(&self, agency: &AgencyId, id: u64) -> bool {
        self.get(agency).is_some_and(|fetch| fetch.in_flight == Some(id))
    }

    /// Records that a request for an agency has been answered or has failed.
    pub(super) fn settle_request(&mut self, agency: &AgencyId, id: u64) {
        if self.awaits(agency, id) {
            self.change(agency, |fetch| fetch.in_flight = None);
        }
    }

    /// Removes a disconnected peer from all fetches.
    pub(super) fn remove_peer(&mut self, peer: NodeId) {
        for fetch in self.all.values_mut() {
            fetch.forget(peer);
        }
    }

    /// Removes a misbehaving peer from all fetches. A fetch without sources picks a random peer,
    /// possibly the same one, so it backs off first.
    pub(super) fn abandon(&mut self, peer: NodeId, now: Timestamp) {
        let mut without_sources = Vec::new();
        for (agency, fetch) in &mut self.all {
            if fetch.forget(peer) && fetch.sources.is_empty() {
                without_sources.push(*agency);
            }
        }
        for agency in without_sources {
            self.change(&agency, |fetch| fetch.back_off(now));
        }
    }

    /// Resumes the parked fetches, after the quotas have changed.
    pub(super) fn unpark(&mut self) {
        let parked = self.all.iter().filter(|(_, fetch)| fetch.is_parked);
        let parked: Vec<AgencyId> = parked.map(|(agency, _)| *agency).collect();
        for agency in parked {
            self.change(&agency, |fetch| fetch.is_parked = false);
        }
    }

    /// Returns when the next fetch is due, which is immediately if some were not tried.
    pub(super) fn next_after(&self, now: Timestamp) -> Option<Timestamp> {
        let next_instant = now.after(Duration::from_millis(1));
        if self.has_more {
            return Some(next_instant);
        }
        self.due
            .range((next_instant, AgencyId::from_bytes([0; 32]))..)
            .next()
            .map(|(due_at, _)| *due_at)
    }

    /// Returns the next due fetch after the one that was tried last.
    fn next_due(&mut self, now: Timestamp) -> Option<AgencyId> {
        use core::ops::Bound::{Excluded, Included, Unbounded};
        let end = Included((now, AgencyId::from_bytes([u8::MAX; 32])));
        let begin = self.tried.filter(|(at, _)| *at <= now).map_or(Unbounded, Excluded);
        let next = self.due.range((begin, end)).next().copied();
        self.tried = next;
        next.map(|(_, agency)| agency)
    }
}

impl<S: Store> Replica<S> {
    /// Records `peer` as a source of records that we may lack for `agency`.
    pub(super) fn add_source(&mut self, agency: AgencyId, peer: NodeId) {
        let is_claimed = self.catalogues.claimed_head(&agency).is_some();
        if !is_claimed || self.is_blocked(&agency) {
            return;
        }

        // Start even if the peer has disconnected, because others may have the records.
        self.fetches.begin(agency);
        if self.peers.contains_key(&peer) {
            self.fetches.change(&agency, |fetch| fetch.offer_source(peer, self.now));
        }
    }

    /// Records `peer` as the first source of an agency's new claimed head.
    pub(super) fn add_origin(&mut self, agency: AgencyId, peer: NodeId) {
        if !self.is_blocked(&agency) {
            self.fetches.begin(agency);
            self.fetches.change(&agency, |fetch| fetch.origin = Some(peer));
            self.add_source(agency, peer);
        }
    }

    /// Records that reconciliation found this change, and gossip did not.
    pub(super) fn mark_found_by_round(&mut self, agency: AgencyId) {
        self.fetches.change(&agency, |fetch| fetch.found_by_round = true);
    }

    /// Sends the next request of each due fetch, up to the concurrency limit.
    pub(super) fn advance_fetches(&mut self) {
        self.fetches.has_more = false;
        // A leaf's two hubs never fill all pulls. It would wake every millisecond while they are busy.
        let has_backlog = self.fetches.due.len() >= TRIES_MAX;
        if has_backlog && !self.peers.values().any(Peer::has_request_slot) {
            return;
        }

        for _ in 0..TRIES_MAX {
            if self.fetches.in_flight >= PULLS_MAX {
                return;
            }
            let Some(agency) = self.fetches.next_due(self.now) else { return };
            let allowed_at = self.may_fetch_at(&agency);
            if allowed_at <= self.now {
                self.advance_fetch(agency);
            } else {
                self.fetches.change(&agency, |fetch| fetch.wait_for_quota(allowed_at));
            }
        }
        self.fetches.has_more = true;
    }

    /// Sends a fetch's next request, unless its sources are busy. If it has no source left, a
    /// random peer is tried.
    fn advance_fetch(&mut self, agency: AgencyId) {
        if self.fetches.get(&agency).is_some_and(|fetch| fetch.sources.is_empty()) {
            let picked = self.random_peer();
            self.fetches.change(&agency, |fetch| fetch.sources.extend(picked));
        }

        let Some(fetch) = self.fetches.get(&agency) else { return };
        let Some(catalogue) = self.catalogues.get(&agency) else { return };
        let has_request_slot =
            |peer: &NodeId| self.peers.get(peer).is_some_and(Peer::has_request_slot);

        let (peer, step, request) = if let Some(repair) = &fetch.repair {
            // Invalid records must be discarded first, or finding them would take a full fetch.
            if !catalogue.is_checked() || !has_request_slot(&repair.peer) {
                return;
            }
            let (step, request) = repair.request(agency);
            (repair.peer, step, request)
        } else {
            let Some(peer) = fetch.sources.iter().copied().find(has_request_slot) else { return };
            let after = catalogue.cursor;
            (peer, Step::Page { after }, Request::Since { agency, after })
        };

        let id = self.send_request(peer, Purpose::Catalogue(agency, step), request);
        self.fetches.change(&agency, |fetch| fetch.in_flight = Some(id));
    }

    /// Handles a page of an agency's changes.
    ///
    /// If gossip has moved the cursor since the request, the page is dropped without a strike.
    pub(super) fn on_page(
        &mut self,
        peer: NodeId,
        agency: AgencyId,
        after: Position,
        page: Page,
    ) -> Result<(), S::Error> {
        let follows_cursor =
            self.catalogues.get(&agency).is_some_and(|catalogue| catalogue.cursor == after);
        if !follows_cursor {
            self.back_off(agency);
            return Ok(());
        }

        let is_last_page = !page.more;
        let decoded = self.read_page(peer, agency, after, page);
        let Some((head, records)) = self.accept_response(peer, agency, decoded)? else {
            return Ok(());
        };

        let Some(catalogue) = self.catalogues.get(&agency).cloned() else { return Ok(()) };
        if is_outdated_head(&catalogue, &head) && !self.has(Sabotage::AcceptOlderHeads) {
            self.back_off(agency);
            return Ok(());
        }

        if !records.is_empty() {
            self.fetches.change(&agency, Fetch::reset_backoff);
        }
        // Only the last page can complete the head.
        let target_head = is_last_page.then_some(&head);
        self.store_page(peer, &catalogue, records, target_head)
    }

    /// Stores the records of a page, and starts a repair if they do not complete `target_head`.
    fn store_page(
        &mut self,
        peer: NodeId,
        catalogue: &Catalogue,
        records: Vec<Record>,
        target_head: Option<&Head>,
    ) -> Result<(), S::Error> {
        let agency = catalogue.id();
        let last_position = records.last().map_or(catalogue.cursor, Record::position);
        let sifted = self.sift_records(catalogue, records)?;

        // The head may commit to records with invalid signatures, so try with those first.
        if let Some(head) = target_head
            && !sifted.invalid.is_empty()
        {
            let all_records = with_quarantined(&sifted.acceptable, sifted.invalid);
            let (batch, is_complete) =
                self.build_batch(catalogue, all_records, last_position, Some(head))?;
            if is_complete {
                return self.commit_complete(peer, batch, head);
            }
        }

        let (mut batch, is_complete) =
            self.build_batch(catalogue, sifted.acceptable, last_position, target_head)?;
        if batch.catalogue.record_count() > RECORDS_PER_AGENCY_MAX {
            // The peer gets no strike, because the agency signed all these records.
            self.back_off(agency);
            return Ok(());
        }

        let Some(head) = target_head else { return self.commit(batch, Some(peer)) };
        if is_complete {
            return self.commit_complete(peer, batch, head);
        }

        // Keep the received records during the repair.
        batch.catalogue.advance_to_head(head);
        self.commit(batch, Some(peer))?;
        self.begin_repair(peer, agency, head.clone());
        Ok(())
    }

    /// Commits the batch that completes `head`, and ends the fetch unless a newer head is claimed.
    fn commit_complete(
        &mut self,
        peer: NodeId,
        mut batch: Batch,
        head: &Head,
    ) -> Result<(), S::Error> {
        let agency = batch.catalogue.id();
        Self::adopt_head(&mut batch.catalogue, head);
        self.commit(batch, Some(peer))?;
        self.on_complete(agency);
        Ok(())
    }

    /// Returns a decoded page or map if the fetch can continue with it. Otherwise backs off, or
    /// gives the peer a strike if the response was invalid.
    pub(super) fn accept_response<T>(
        &mut self,
        peer: NodeId,
        agency: AgencyId,
        decoded: Result<Option<T>, String>,
    ) -> Result<Option<T>, S::Error> {
        // If records had to be removed, the response no longer follows the cursor.
        let is_overrun = self.remove_overrun_records()?;
        match decoded {
            Ok(Some(decoded)) if !is_overrun => return Ok(Some(decoded)),
            Ok(_) => self.back_off(agency),
            Err(reason) => self.blame(peer, reason),
        }
        Ok(None)
    }

    /// Returns the batch that adds the records up to `last_position`, and whether it completes `head`.
    fn build_batch(
        &self,
        stored: &Catalogue,
        put: Vec<(Record, Standing)>,
        last_position: Position,
        head: Option<&Head>,
    ) -> Result<(Batch, bool), S::Error> {
        let mut catalogue = stored.clone();
        let records: Vec<Record> = put.iter().map(|(record, _)| record.clone()).collect();
        let remove = self.remove_superseded(&mut catalogue, &records, head)?;
        for record in &records {
            catalogue.add(record);
        }

        let are_all_verified = put.iter().all(|(_, standing)| *standing != Standing::Unverified);
        catalogue.advance(last_position, are_all_verified);
        let is_complete =
            head.is_some_and(|head| catalogue.completes(head) || self.has(Sabotage::SkipDigest));
        Ok((Batch { remove, put, ..Batch::of(catalogue, self.now) }, is_complete))
    }

    /// Decodes the page that follows `after`. Its head may complete the catalogue and so move the
    /// cursor, which is why the order is checked against the request.
    fn read_page(
        &mut self,
        peer: NodeId,
        agency: AgencyId,
        after: Position,
        page: Page,
    ) -> Result<Option<(Head, Vec<Record>)>, String> {
        let Some(head) = self.read_head(peer, agency, page.head)? else { return Ok(None) };
        if page.more && page.records.is_empty() {
            return Err("an empty page that promises more".to_owned());
        }

        let mut last_position = after;
        let mut records = Vec::with_capacity(page.records.len());
        for bytes in page.records {
            let record = read_record(&head, bytes)?;
            if record.position() <= last_position && !self.has(Sabotage::TakeInSuperseded) {
                return Err("a page whose records are not in order".to_owned());
            }
            last_position = record.position();
            records.push(record);
        }

        check_distinct(&records)?;
        Ok(Some((head, records)))
    }

    /// Decodes and processes the head in a peer's response about `agency`. Returns `None` if the
    /// head cannot be verified yet or the agency is blocked, in which case the response is ignored
    /// without a strike.
    pub(super) fn read_head(
        &mut self,
        peer: NodeId,
        agency: AgencyId,
        bytes: Vec<u8>,
    ) -> Result<Option<Head>, String> {
        let head = Head::decode(bytes).map_err(|error| error.to_string())?;
        if head.agency() != agency {
            return Err("the head of another agency".to_owned());
        }
        let is_blocked = self.is_blocked(&agency);
        match self.receive_head(peer, Channel::Answer, Vec::new(), head.clone())? {
            Judgement::Newer | Judgement::Known if !is_blocked => Ok(Some(head)),
            Judgement::Newer | Judgement::Known | Judgement::Undecided => Ok(None),
        }
    }

    /// Removes from `catalogue` the records that `records` supersede, and the withdrawals pruned by
    /// `head`. Returns their positions.
    ///
    /// Each record is removed once, even if several reasons apply: a newer record for its entity,
    /// another record at its position, or pruning.
    pub(super) fn remove_superseded(
        &self,
        catalogue: &mut Catalogue,
        records: &[Record],
        head: Option<&Head>,
    ) -> Result<Vec<Position>, S::Error> {
        let agency = catalogue.id();
        let mut obsolete_positions = BTreeSet::new();
        for record in records {
            obsolete_positions.extend(self.store.position(&agency, &record.entity())?);
            obsolete_positions.insert(record.position());
        }

        // A head prunes the withdrawals up to its floor.
        let floor = head.map_or(0, |head| head.commitment().floor);
        if floor > catalogue.held_floor() {
            obsolete_positions.extend(self.store.withdrawals_through(&agency, floor)?);
        }

        let mut removed_positions = Vec::new();
        for position in obsolete_positions {
            if let Some(record) = self.store.record(&agency, position)? {
                catalogue.remove(&record);
                removed_positions.push(position);
            }
        }
        Ok(removed_positions)
    }

    /// Makes `head` the current head of a catalogue whose records match it.
    pub(super) fn adopt_head(catalogue: &mut Catalogue, head: &Head) {
        catalogue.advance_to_head(head);
        if catalogue.claimed.as_ref().is_some_and(|claimed| claimed.rank() <= head.rank()) {
            catalogue.claimed = None;
        }
        catalogue.head = Some(head.clone());
    }

    /// Backs off and moves to the next source, because the current one has nothing newer.
    pub(super) fn back_off(&mut self, agency: AgencyId) {
        let now = self.now;
        self.fetches.change(&agency, |fetch| {
            fetch.repair = None;
            fetch.back_off(now);
        });
    }

    /// Ends the fetch of a catalogue that has reached a head, unless a newer head is now claimed.
    pub(super) fn on_complete(&mut self, agency: AgencyId) {
        if self.catalogues.claimed_head(&agency).is_some() {
            self.back_off(agency);
        } else {
            self.finish_fetch(agency);
        }
    }

    /// Ends an agency's fetch. If gossip had missed the change, reconciles with the peers.
    pub(super) fn finish_fetch(&mut self, agency: AgencyId) {
        if self.fetches.remove(&agency).is_some_and(|fetch| fetch.found_by_round) {
            self.begin_rounds();
        }
    }
}

/// Returns whether a fetch towards `head` would gain nothing over the held head.
fn is_outdated_head(catalogue: &Catalogue, head: &Head) -> bool {
    let is_older = catalogue.head.as_ref().is_some_and(|held| head.rank() <= held.rank());
    // The held head is claimed again when records that were dropped are wanted back.
    let is_claimed = catalogue.claimed.as_ref() == Some(head);
    is_older && !is_claimed
}

/// Returns all the records of a page in order of position, with the invalid ones quarantined.
fn with_quarantined(
    acceptable: &[(Record, Standing)],
    invalid: Vec<Record>,
) -> Vec<(Record, Standing)> {
    let quarantined = invalid.into_iter().map(|record| (record, Standing::Quarantined));
    let mut records: Vec<_> = acceptable.iter().cloned().chain(quarantined).collect();
    records.sort_by_key(|(record, _)| record.position());
    records
}

/// Checks that no two of `records` have the same entity or position, which is impossible in a set.
pub(super) fn check_distinct(records: &[Record]) -> Result<(), String> {
    let positions: BTreeSet<Position> = records.iter().map(Record::position).collect();
    if positions.len() < records.len() {
        return Err("two records at one position".to_owned());
    }
    let entities: BTreeSet<EntityId> = records.iter().map(Record::entity).collect();
    if entities.len() < records.len() {
        return Err("two records about one entity".to_owned());
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_sources_replace_failed_ones_but_not_the_origin_unless_they_are_the_new_origin() {
        let peer = |number| NodeId::from_bytes([number; 32]);
        let origin = Some(peer(0));
        let mut fetch = Fetch {
            sources: (0..8).map(peer).collect(),
            origin,
            backoff_count: 1,
            ..Fetch::default()
        };
        // The origin fails and moves to the end, so peer 1 is the source in use.
        fetch.back_off(Timestamp::default());

        // The first six of the crowd replace peers 2 to 7. They are untried, so the rest find no place.
        for newcomer in (8..200).map(peer) {
            fetch.replace_source(newcomer);
        }
        assert_eq!(fetch.sources, [1, 8, 9, 10, 11, 12, 13, 0].map(peer));

        fetch.origin = Some(peer(200));
        fetch.replace_source(peer(200));
        assert_eq!(fetch.sources, [1, 8, 9, 10, 11, 12, 13, 200].map(peer));
    }
}
