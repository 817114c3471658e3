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
use super::heads::{Judgement, Way};
use super::repair::{Repair, positions_of};
use super::{Replica, Sabotage};
use crate::catalogue::Catalogue;
use crate::head::Head;
use crate::id::{AgencyId, EntityId, NodeId};
use crate::limits::{
    PULLS_MAX, RECORDS_PER_AGENCY_MAX, REPAIR_POSITIONS_MAX, REPAIRS_MAX, REPAIRS_PER_PEER_MAX,
    REQUESTS_PER_PEER_MAX, SOURCES_PER_AGENCY_MAX,
};
use crate::record::{Position, Record};
use crate::store::{Batch, Standing, Store};
use crate::time::Timestamp;
use crate::wire::{Page, Request};

use super::quota::NEVER;
use super::reconcile::{Asked, Part};
use super::verify::Sifted;

/// How long a chase waits, at first and at most, when its source is no further
/// than we are. Sources are usually fetching the same thing at that moment.
const WAIT_MIN: Duration = Duration::from_millis(100);
const WAIT_MAX: Duration = Duration::from_secs(30);

/// After so many waits in a row, some two minutes, nobody seems to have what an
/// agency announced.
const WAITS_IN_VAIN: u32 = 12;

/// How long a chase waits at most that nobody can help: anybody can sign heads that
/// commit to records nobody has, and each question for them costs two nodes time.
const VAIN_WAIT_MAX: Duration = Duration::from_secs(60 * 60);

/// How many chases are tried for one input where their sources are busy: the others
/// come with the next.
const TRIES_MAX: usize = 64;

/// The fetching of one agency's catalogue.
#[derive(Debug, Default)]
pub(super) struct Fetch {
    /// Peers that said they hold more than we do; the first is asked next.
    sources: Vec<NodeId>,
    /// The request that has not been answered yet.
    in_flight: Option<u64>,
    /// What is being mended, when the digest did not agree.
    repair: Option<Repair>,
    /// Not before then, after a source had nothing, or while a quota is used up.
    retry_at: Timestamp,
    /// Whether it waits for a change that no time brings: the agency offers more than
    /// it may have.
    is_parked: bool,
    /// How often in a row sources had nothing.
    waits: u32,
    /// Whether we learnt of it by a round, so that gossip may have missed
    /// others too.
    found_by_round: bool,
}

impl Fetch {
    /// Returns when it can go on; `None` where that is not a matter of time.
    fn due_at(&self) -> Option<Timestamp> {
        (self.in_flight.is_none() && !self.is_parked).then_some(self.retry_at)
    }

    /// Does not ask this peer again, until it says anew what it holds; returns
    /// whether it would have been asked.
    fn forget(&mut self, peer: NodeId) -> bool {
        let repaired = self.repair.take_if(|repair| repair.peer == peer).is_some();
        let before = self.sources.len();
        self.sources.retain(|source| *source != peer);
        repaired || self.sources.len() < before
    }

    fn wait(&mut self, now: Timestamp) {
        if !self.sources.is_empty() {
            self.sources.rotate_left(1);
        }
        let doubled = |first: Duration, times: u32, most: Duration| {
            first.saturating_mul(1_u32.checked_shl(times).unwrap_or(u32::MAX)).min(most)
        };
        let wait = match self.waits.checked_sub(WAITS_IN_VAIN) {
            None => doubled(WAIT_MIN, self.waits, WAIT_MAX),
            Some(more) => doubled(WAIT_MAX, more + 1, VAIN_WAIT_MAX),
        };
        self.retry_at = now.after(wait);
        self.waits = (self.waits + 1).min(2 * WAITS_IN_VAIN);
    }

    /// Returns whether nobody has had anything for minutes.
    pub(super) fn is_in_vain(&self) -> bool {
        self.waits >= WAITS_IN_VAIN
    }

    fn progressed(&mut self) {
        self.waits = 0;
        self.retry_at = Timestamp::default();
    }
}

/// All that is being fetched.
///
/// Invariant: what is due is found by its time, however much waits: only here is a
/// chase changed, and noted under the time at which it can go on.
#[derive(Debug, Default)]
pub(super) struct Fetches {
    all: BTreeMap<AgencyId, Fetch>,
    due: BTreeSet<(Timestamp, AgencyId)>,
    in_flight: usize,
    /// The last that was tried and could not go on, so that the others have their turn.
    tried: Option<(Timestamp, AgencyId)>,
    /// Whether there are more than were tried.
    has_more: bool,
}

impl Fetches {
    /// Begins to fetch an agency's catalogue, if that is not being done.
    pub(super) fn begin(&mut self, agency: AgencyId) {
        if !self.all.contains_key(&agency) {
            self.put(agency, Fetch::default());
        }
    }

    fn put(&mut self, agency: AgencyId, chase: Fetch) {
        self.in_flight += usize::from(chase.in_flight.is_some());
        self.due.extend(chase.due_at().map(|at| (at, agency)));
        self.all.insert(agency, chase);
    }

    /// Ends one.
    pub(super) fn remove(&mut self, agency: &AgencyId) -> Option<Fetch> {
        let chase = self.all.remove(agency)?;
        self.in_flight -= usize::from(chase.in_flight.is_some());
        if let Some(at) = chase.due_at() {
            self.due.remove(&(at, *agency));
        }
        Some(chase)
    }

    /// Changes one, if there is one.
    fn change<T>(&mut self, agency: &AgencyId, change: impl FnOnce(&mut Fetch) -> T) -> Option<T> {
        let mut chase = self.remove(agency)?;
        let changed = change(&mut chase);
        self.put(*agency, chase);
        Some(changed)
    }

    pub(super) fn get(&self, agency: &AgencyId) -> Option<&Fetch> {
        self.all.get(agency)
    }

    /// Returns the repair of a catalogue; it has no part in when a chase goes on.
    pub(super) fn repair_mut(&mut self, agency: &AgencyId) -> Option<&mut Option<Repair>> {
        self.all.get_mut(agency).map(|chase| &mut chase.repair)
    }

    /// Returns whether one more set may be mended, which a peer says has that head: what is
    /// told of it is in memory until all has come, and a peer can take its time.
    pub(super) fn has_room_to_mend(&self, peer: NodeId, head: &Head) -> bool {
        let mended = || self.all.values().filter_map(|chase| chase.repair.as_ref());
        let of_peer = mended().filter(|repair| repair.peer == peer).count();
        let positions: u64 = mended().map(Repair::positions).sum();
        let is_first = mended().next().is_none();
        let has_room = positions.saturating_add(positions_of(head)) <= REPAIR_POSITIONS_MAX;
        is_first || (has_room && of_peer < REPAIRS_PER_PEER_MAX && mended().count() < REPAIRS_MAX)
    }

    /// Has one wait that could go on, but for want of room: its sources are not to blame.
    pub(super) fn postpone(&mut self, agency: &AgencyId, now: Timestamp) {
        self.change(agency, |chase| chase.retry_at = now.after(WAIT_MAX));
    }

    /// Returns the agencies whose records nobody seems to have.
    pub(super) fn in_vain(&self) -> impl Iterator<Item = &AgencyId> {
        self.all.iter().filter(|(_, chase)| chase.is_in_vain()).map(|(agency, _)| agency)
    }

    /// Notes that a request for an agency has been answered, or has failed.
    pub(super) fn settled(&mut self, agency: &AgencyId, id: u64) {
        if self.get(agency).is_some_and(|chase| chase.in_flight == Some(id)) {
            self.change(agency, |chase| chase.in_flight = None);
        }
    }

    /// Does not ask a peer that has left.
    pub(super) fn left(&mut self, peer: NodeId) {
        for chase in self.all.values_mut() {
            chase.forget(peer);
        }
    }

    /// Does not ask a peer again, since it is to blame. Where it was the last source,
    /// any peer is asked next, also this one: so only after a wait.
    pub(super) fn abandon(&mut self, peer: NodeId, now: Timestamp) {
        let mut alone = Vec::new();
        for (agency, chase) in &mut self.all {
            if chase.forget(peer) && chase.sources.is_empty() {
                alone.push(*agency);
            }
        }
        for agency in alone {
            self.change(&agency, |chase| chase.wait(now));
        }
    }

    /// Looks again at those that wait for no time: what agencies may have has changed.
    pub(super) fn unpark(&mut self) {
        let parked = self.all.iter().filter(|(_, chase)| chase.is_parked);
        let parked: Vec<AgencyId> = parked.map(|(agency, _)| *agency).collect();
        for agency in parked {
            self.change(&agency, |chase| chase.is_parked = false);
        }
    }

    /// Returns when the next can go on that cannot yet, or has not been tried.
    pub(super) fn next_after(&self, now: Timestamp) -> Option<Timestamp> {
        let later = now.after(Duration::from_millis(1));
        if self.has_more {
            return Some(later);
        }
        self.due.range((later, AgencyId::from_bytes([0; 32]))..).next().map(|(at, _)| *at)
    }

    /// Returns the next that can go on, of those that follow what was tried last.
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
    /// Notes that `peer` holds something of `agency` that we may lack.
    pub(super) fn source(&mut self, agency: AgencyId, peer: NodeId) {
        let claimed = self.catalogues.get(&agency).is_some_and(|held| held.claimed.is_some());
        if !claimed || self.is_blocked(&agency) {
            return;
        }
        // Where the peer has left meanwhile, others may have it too.
        self.chases.begin(agency);
        if !self.peers.contains_key(&peer) {
            return;
        }
        let soon = self.now.after(WAIT_MAX);
        self.chases.change(&agency, |chase| {
            // What it claims may be less than before.
            chase.is_parked = false;
            if chase.sources.contains(&peer) || chase.sources.len() >= SOURCES_PER_AGENCY_MAX {
                // It may have got what nobody had.
                chase.retry_at = chase.retry_at.min(soon);
            } else {
                chase.sources.push(peer);
                chase.progressed();
            }
        });
    }

    /// Notes that gossip did not tell us of what is being chased.
    pub(super) fn found_by_round(&mut self, agency: AgencyId) {
        self.chases.change(&agency, |chase| chase.found_by_round = true);
    }

    /// Sends the next requests of chases that can go on, as many as may run.
    pub(super) fn chase_all(&mut self) {
        self.chases.has_more = false;
        for _ in 0..TRIES_MAX {
            if self.chases.in_flight >= PULLS_MAX {
                return;
            }
            let Some(agency) = self.chases.next_due(self.now) else { return };
            let at = self.may_fetch_at(&agency);
            if at <= self.now {
                self.chase(agency);
                continue;
            }
            self.chases.change(&agency, |chase| {
                chase.is_parked = at == NEVER;
                chase.retry_at = if at == NEVER { chase.retry_at } else { at };
            });
        }
        self.chases.has_more = true;
    }

    /// Sends the next request of one chase, if a source has room for it. Where
    /// no source is left, any peer may have what its agency announced.
    fn chase(&mut self, agency: AgencyId) {
        if self.chases.get(&agency).is_some_and(|chase| chase.sources.is_empty()) {
            let peers: Vec<NodeId> = self.peers.keys().copied().collect();
            let picked = self.chance.pick(&peers).copied();
            self.chases.change(&agency, |chase| chase.sources.extend(picked));
        }
        let Some(chase) = self.chases.get(&agency) else { return };
        let Some(catalogue) = self.catalogues.get(&agency) else { return };
        let has_room = |peer: &NodeId| {
            self.peers.get(peer).is_some_and(|peer| peer.in_flight < REQUESTS_PER_PEER_MAX)
        };
        let (peer, part, request) = match &chase.repair {
            // What does not hold is thrown out first, or it would be searched
            // for by fetching everything.
            Some(_) if !catalogue.is_checked() => return,
            Some(repair) if has_room(&repair.peer) => {
                let (part, request) = repair.request(agency);
                (repair.peer, part, request)
            }
            Some(_) => return,
            None => match chase.sources.iter().copied().find(has_room) {
                Some(peer) => {
                    let after = catalogue.cursor;
                    (peer, Part::Page { after }, Request::Since { agency, after })
                }
                None => return,
            },
        };
        let id = self.ask(peer, Asked::Catalogue(agency, part), request);
        self.chases.change(&agency, |chase| chase.in_flight = Some(id));
    }

    /// Takes in a page of an agency's changes.
    ///
    /// Where something has come by gossip since it was asked for, it is no longer
    /// what comes next, and nobody is to blame.
    pub(super) fn page(
        &mut self,
        peer: NodeId,
        (agency, after): (AgencyId, Position),
        page: Page,
    ) -> Result<(), S::Error> {
        if self.catalogues.get(&agency).is_none_or(|held| held.cursor != after) {
            self.not_ready(agency);
            return Ok(());
        }
        let more = page.more;
        let read = self.read_page(peer, agency, page);
        // What was asked for does not follow any more, where something had to be removed.
        let is_overrun = self.cut_overrun()?;
        let (head, records) = match read {
            Ok(Some(read)) if !is_overrun => read,
            Ok(_) => {
                self.not_ready(agency);
                return Ok(());
            }
            Err(reason) => {
                self.blame(peer, reason);
                return Ok(());
            }
        };
        let Some(held) = self.catalogues.get(&agency).cloned() else { return Ok(()) };
        let is_older = held.head.as_ref().is_some_and(|held| head.rank() <= held.rank());
        if is_older && !self.has(Sabotage::AcceptOlderHeads) {
            self.not_ready(agency);
            return Ok(());
        }
        if !records.is_empty() {
            self.chases.change(&agency, Fetch::progressed);
        }
        let last = records.last().map_or(held.cursor, Record::position);
        let Sifted { good, bad } = self.sift(&held, records)?;
        let head = Some(&head).filter(|_| !more);
        if let Some(head) = head.filter(|_| !bad.is_empty()) {
            // The agency may have signed for what it did not sign.
            let bad = bad.into_iter().map(|record| (record, Standing::Quarantined));
            let mut all: Vec<(Record, Standing)> = good.iter().cloned().chain(bad).collect();
            all.sort_by_key(|(record, _)| record.position());
            let (mut batch, is_whole) = self.taken_in(&held, all, last, Some(head))?;
            if is_whole {
                Self::settle(&mut batch.catalogue, head);
                self.commit(batch, Some(peer))?;
                self.completed(agency);
                return Ok(());
            }
        }
        let (mut batch, is_whole) = self.taken_in(&held, good, last, head)?;
        let Catalogue { live_count, withdrawal_count, .. } = batch.catalogue;
        if live_count.saturating_add(withdrawal_count) > RECORDS_PER_AGENCY_MAX {
            // The peer is not to blame: the agency has signed them all.
            self.not_ready(agency);
            return Ok(());
        }
        let Some(head) = head else { return self.commit(batch, Some(peer)) };
        if is_whole {
            Self::settle(&mut batch.catalogue, head);
            self.commit(batch, Some(peer))?;
            self.completed(agency);
            return Ok(());
        }
        // What came is kept while the set is mended.
        batch.catalogue.advance(head.position(), true);
        self.commit(batch, Some(peer))?;
        self.begin_repair(peer, agency, head.clone());
        Ok(())
    }

    /// Returns the change that takes in records up to `last`, and whether it
    /// makes the catalogue what `head` commits to.
    fn taken_in(
        &self,
        held: &Catalogue,
        put: Vec<(Record, Standing)>,
        last: Position,
        head: Option<&Head>,
    ) -> Result<(Batch, bool), S::Error> {
        let mut catalogue = held.clone();
        let records: Vec<Record> = put.iter().map(|(record, _)| record.clone()).collect();
        let remove = self.replaced(&mut catalogue, &records, head)?;
        for record in &records {
            catalogue.add(record);
        }
        let is_checked = put.iter().all(|(_, standing)| *standing != Standing::Unverified);
        catalogue.advance(last, is_checked);
        let is_whole =
            head.is_some_and(|head| catalogue.completes(head) || self.has(Sabotage::SkipDigest));
        Ok((Batch { remove, put, ..Batch::of(catalogue, self.now) }, is_whole))
    }

    fn read_page(
        &mut self,
        peer: NodeId,
        agency: AgencyId,
        page: Page,
    ) -> Result<Option<(Head, Vec<Record>)>, String> {
        let Some(head) = self.read_head(peer, agency, page.head)? else { return Ok(None) };
        if page.more && page.records.is_empty() {
            return Err("an empty page that promises more".to_owned());
        }
        let mut last =
            self.catalogues.get(&agency).map_or(Position::START, |catalogue| catalogue.cursor);
        let mut records = Vec::with_capacity(page.records.len());
        for bytes in page.records {
            let record = read_record(&head, bytes)?;
            if record.position() <= last && !self.has(Sabotage::TakeInSuperseded) {
                return Err("a page whose records are not in order".to_owned());
            }
            last = record.position();
            records.push(record);
        }
        distinct(&records)?;
        Ok(Some((head, records)))
    }

    /// Reads the head that stands for what a peer holds of `agency`; `None` if
    /// it is not for us to judge, and the peer neither to follow nor to blame.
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
        match self.receive_head(peer, Way::Answer, Vec::new(), head.clone())? {
            Judgement::Newer | Judgement::Known if !is_blocked => Ok(Some(head)),
            Judgement::Newer | Judgement::Known | Judgement::Undecided => Ok(None),
        }
    }

    /// Takes out of `catalogue` what `records` supersede, and the withdrawals
    /// that the agency has pruned up to `head`; returns their positions.
    ///
    /// A record goes once, whatever the reasons: an older one about the same
    /// entity, another one at the same position, a pruned one.
    pub(super) fn replaced(
        &self,
        catalogue: &mut Catalogue,
        records: &[Record],
        head: Option<&Head>,
    ) -> Result<Vec<Position>, S::Error> {
        let agency = catalogue.id();
        let mut positions = BTreeSet::new();
        for record in records {
            positions.extend(self.store.position(&agency, &record.entity())?);
            positions.insert(record.position());
        }
        let floor = head.map_or(0, |head| head.commitment().floor);
        if floor > catalogue.head.as_ref().map_or(0, |head| head.commitment().floor) {
            positions.extend(self.store.withdrawals_through(&agency, floor)?);
        }
        let mut replaced = Vec::new();
        for position in positions {
            if let Some(record) = self.store.record(&agency, position)? {
                catalogue.remove(&record);
                replaced.push(position);
            }
        }
        Ok(replaced)
    }

    /// Takes `head` as the head of a catalogue that fulfils it.
    pub(super) fn settle(catalogue: &mut Catalogue, head: &Head) {
        catalogue.advance(head.position(), true);
        if catalogue.claimed.as_ref().is_some_and(|claimed| claimed.rank() <= head.rank()) {
            catalogue.claimed = None;
        }
        catalogue.head = Some(head.clone());
    }

    /// The source of a chase is no further than we are: try another, or wait.
    pub(super) fn not_ready(&mut self, agency: AgencyId) {
        let now = self.now;
        self.chases.change(&agency, |chase| {
            chase.repair = None;
            chase.wait(now);
        });
    }

    /// An agency's catalogue is complete up to a head: the end of the chase,
    /// unless a newer head is known by now.
    pub(super) fn completed(&mut self, agency: AgencyId) {
        if self.catalogues.get(&agency).is_some_and(|held| held.claimed.is_some()) {
            self.not_ready(agency);
        } else {
            self.ended(agency);
        }
    }

    /// An agency's catalogue is complete: the end of the chase.
    pub(super) fn ended(&mut self, agency: AgencyId) {
        if self.chases.remove(&agency).is_some_and(|chase| chase.found_by_round) {
            self.begin_rounds();
        }
    }
}

/// Checks that no two of `records` are about the same entity, or stand at the
/// same position: of a live set only one can.
pub(super) fn distinct(records: &[Record]) -> Result<(), String> {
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
