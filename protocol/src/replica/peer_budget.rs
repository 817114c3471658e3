//! Per-peer rate limits, strikes and bans, with counters for each peer's traffic and cost.
//!
//! Overload and misconduct are handled separately. A peer that sends more requests or announcements
//! than its budget allows is throttled. This carries no penalty, and the budget refills over time.
//! A peer that sends provably invalid data gets a strike. Strikes expire slowly, and a peer with
//! three at once is banned.
//!
//! # Invariants
//!
//! - The number of accounts is limited, however many peers connect. A limited number are kept for
//!   disconnected peers, and only while they have debts or strikes.
//! - Exceeding a budget never causes a strike.
//! - Reconnecting does not clear debts or strikes.

use core::time::Duration;
use std::collections::{BTreeMap, VecDeque};

use super::{Event, Input, Output, Replica, Verdict};
use crate::bucket::Bucket;
use crate::id::NodeId;
use crate::limits::{
    ACCOUNTS_OF_DEPARTED_MAX, ANNOUNCED_BYTES_PER_PEER_A_SECOND, ANNOUNCED_BYTES_PER_PEER_BURST,
    ANNOUNCEMENTS_PER_PEER_A_SECOND, ANNOUNCEMENTS_PER_PEER_BURST, CUT_OFFS_REMEMBERED, HUSHED_FOR,
    SERVED_BYTES_PER_PEER_A_MINUTE, SERVED_BYTES_PER_PEER_BURST, STRIKE_FORGIVEN_AFTER,
    STRIKE_REASON_CHARS_MAX, STRIKES_MAX, STRIKES_REMEMBERED, THROTTLED_SHOWN_FOR,
    VAIN_CHECKS_PER_PEER_A_SECOND, VAIN_CHECKS_PER_PEER_BURST, WORK_PER_PEER_A_SECOND,
    WORK_PER_PEER_BURST,
};
use crate::store::Store;
use crate::time::Timestamp;
use crate::wire::membership::{Answer, Question};
use crate::wire::{Request, Response};

const SECOND: Duration = Duration::from_secs(1);
const MINUTE: Duration = Duration::from_secs(60);

/// The number of position lookups in one unit of work. A lookup that finds nothing takes a few
/// microseconds.
const LOOKUPS_PER_UNIT: usize = 32;

/// The number of map positions in one unit of work. A scan takes a microsecond for each.
const POSITIONS_PER_UNIT: usize = 64;

/// The number of heads in one unit of work. Heads are in memory.
const HEADS_PER_UNIT: usize = 16;

/// The minimum size of a signed object, which bounds the number of signatures in a message.
const SIGNED_BYTES_MIN: usize = 200;

/// A budget that a peer can exceed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Budget {
    /// The number or size of its announcements.
    Announcements,
    /// The work of responding to it, or the bytes served.
    Requests,
    /// Signature checks that yielded nothing new.
    Checks,
}

/// A strike and its reason.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Strike {
    /// The time of the strike.
    pub at: Timestamp,
    /// A description of the violation.
    pub reason: String,
}

/// A peer that was banned.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CutOff {
    /// The peer.
    pub node: NodeId,
    /// The time of the ban.
    pub at: Timestamp,
    /// Its last strikes, the newest last.
    pub strikes: Vec<Strike>,
}

/// Traffic counters, for one peer or for all peers including disconnected ones.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Totals {
    /// Announcements received.
    pub announcements: u64,
    /// Requests received.
    pub requests: u64,
    /// Records received and stored.
    pub records_received: u64,
    /// Records served.
    pub records_sent: u64,
    /// Announcements, requests and responses that exceeded a budget.
    pub throttled: u64,
    /// Strikes.
    pub strikes: u64,
    /// Bans.
    pub cut_offs: u64,
}

/// One peer's budgets, strikes and counters.
#[derive(Debug, Clone)]
pub struct Account {
    totals: Totals,
    announcements: Bucket,
    announced_bytes: Bucket,
    work: Bucket,
    served_bytes: Bucket,
    checks: Bucket,
    strikes_left: Bucket,
    strikes: VecDeque<Strike>,
    throttled_since: Option<Timestamp>,
    throttled_last: Option<Timestamp>,
    muted_until: Timestamp,
    departed: Option<Timestamp>,
}

impl Default for Account {
    fn default() -> Self {
        let per_second = |burst, tokens| Bucket::new(burst, tokens, SECOND);
        Self {
            totals: Totals::default(),
            announcements: per_second(
                ANNOUNCEMENTS_PER_PEER_BURST,
                ANNOUNCEMENTS_PER_PEER_A_SECOND,
            ),
            announced_bytes: per_second(
                ANNOUNCED_BYTES_PER_PEER_BURST,
                ANNOUNCED_BYTES_PER_PEER_A_SECOND,
            ),
            work: per_second(WORK_PER_PEER_BURST, WORK_PER_PEER_A_SECOND),
            served_bytes: Bucket::new(
                SERVED_BYTES_PER_PEER_BURST,
                SERVED_BYTES_PER_PEER_A_MINUTE,
                MINUTE,
            ),
            checks: per_second(VAIN_CHECKS_PER_PEER_BURST, VAIN_CHECKS_PER_PEER_A_SECOND),
            strikes_left: Bucket::new(STRIKES_MAX, 1, STRIKE_FORGIVEN_AFTER),
            strikes: VecDeque::new(),
            throttled_since: None,
            throttled_last: None,
            muted_until: Timestamp::default(),
            departed: None,
        }
    }
}

impl Account {
    /// Returns the counters since the peer first connected, or since it reconnected without debts.
    pub fn totals(&self) -> Totals {
        self.totals
    }

    /// Returns when the current throttling began, or `None` if the peer is not throttled.
    pub fn throttled_since(&self, now: Timestamp) -> Option<Timestamp> {
        if self.is_throttled(now) { self.throttled_since } else { None }
    }

    /// Returns the number of unexpired strikes.
    pub fn strikes(&self, now: Timestamp) -> u64 {
        STRIKES_MAX.saturating_sub(self.strikes_left.level(now))
    }

    /// Returns the last strikes, the newest last.
    pub fn last_strikes(&self) -> impl Iterator<Item = &Strike> {
        self.strikes.iter()
    }

    /// Returns whether the peer is banned.
    pub fn is_cut_off(&self, now: Timestamp) -> bool {
        self.strikes_left.level(now) == 0
    }

    fn is_throttled(&self, now: Timestamp) -> bool {
        self.throttled_last.is_some_and(|last| now < last.after(THROTTLED_SHOWN_FOR))
    }

    /// Returns whether the account has debts or strikes, which deleting it would clear.
    fn has_debts(&self, now: Timestamp) -> bool {
        let budgets = [
            &self.announcements,
            &self.announced_bytes,
            &self.work,
            &self.served_bytes,
            &self.checks,
            &self.strikes_left,
        ];
        budgets.into_iter().any(|bucket| !bucket.is_full(now))
    }

    /// Counts a throttled message, and returns whether to report it. It is reported once for each
    /// period of muting.
    fn throttle(&mut self, now: Timestamp) -> bool {
        if !self.is_throttled(now) {
            self.throttled_since = Some(now);
        }
        self.throttled_last = Some(now);
        self.totals.throttled = self.totals.throttled.saturating_add(1);
        let should_report = self.muted_until <= now;
        if should_report {
            self.muted_until = now.after(HUSHED_FOR);
        }
        should_report
    }

    fn admits_announcement(&mut self, bytes: u64, now: Timestamp) -> Result<(), Budget> {
        self.totals.announcements = self.totals.announcements.saturating_add(1);
        if self.checks.level(now) == 0 {
            return Err(Budget::Checks);
        }
        if self.announced_bytes.level(now) < bytes || !self.announcements.take(1, now) {
            return Err(Budget::Announcements);
        }
        self.announced_bytes.charge(bytes, now);
        Ok(())
    }

    fn admits_request(&mut self, now: Timestamp) -> Result<(), Budget> {
        self.totals.requests = self.totals.requests.saturating_add(1);
        if self.work.level(now) == 0 || self.served_bytes.level(now) == 0 {
            return Err(Budget::Requests);
        }
        Ok(())
    }

    fn admits_response(&self, now: Timestamp) -> Result<(), Budget> {
        if self.checks.level(now) == 0 {
            return Err(Budget::Checks);
        }
        Ok(())
    }
}

/// The accounts of all peers.
#[derive(Debug, Default)]
pub(super) struct PeerBudgets {
    by_peer: BTreeMap<NodeId, Account>,
    cut_off: VecDeque<CutOff>,
    totals: Totals,
    /// Counts valid new data from any peer. If an input leaves it unchanged, that input's signature
    /// checks were wasted.
    new_data_count: u64,
}

impl PeerBudgets {
    /// Opens a peer's account, or resumes the one that was kept.
    fn connected(&mut self, peer: NodeId, now: Timestamp) {
        self.forget_departed(now);
        self.by_peer.entry(peer).or_default().departed = None;
    }

    fn disconnected(&mut self, peer: NodeId, now: Timestamp) {
        if let Some(account) = self.by_peer.get_mut(&peer) {
            account.departed = Some(now);
        }
        self.forget_departed(now);
    }

    /// Deletes the accounts of disconnected peers without debts, and then the oldest beyond the
    /// limit.
    fn forget_departed(&mut self, now: Timestamp) {
        self.by_peer.retain(|_, account| account.departed.is_none() || account.has_debts(now));
        let mut departed: Vec<(Timestamp, NodeId)> = self
            .by_peer
            .iter()
            .filter_map(|(peer, account)| Some((account.departed?, *peer)))
            .collect();
        departed.sort_unstable();
        let surplus = departed.len().saturating_sub(ACCOUNTS_OF_DEPARTED_MAX);
        for (_, peer) in departed.into_iter().take(surplus) {
            self.by_peer.remove(&peer);
        }
    }

    /// Records a strike, and returns whether it bans the peer.
    pub(super) fn strike(&mut self, peer: NodeId, reason: &str, now: Timestamp) -> bool {
        let Some(account) = self.by_peer.get_mut(&peer) else { return false };
        if account.is_cut_off(now) {
            return false;
        }

        account.strikes_left.charge(1, now);
        account.totals.strikes = account.totals.strikes.saturating_add(1);
        self.totals.strikes = self.totals.strikes.saturating_add(1);

        let reason = reason.chars().take(STRIKE_REASON_CHARS_MAX).collect();
        account.strikes.push_back(Strike { at: now, reason });
        if account.strikes.len() > STRIKES_REMEMBERED {
            account.strikes.pop_front();
        }

        if !account.is_cut_off(now) {
            return false;
        }

        self.totals.cut_offs = self.totals.cut_offs.saturating_add(1);
        let strikes = account.strikes.iter().cloned().collect();
        self.cut_off.push_back(CutOff { node: peer, at: now, strikes });
        if self.cut_off.len() > CUT_OFFS_REMEMBERED {
            self.cut_off.pop_front();
        }
        true
    }

    /// Records that valid new data has arrived.
    pub(super) fn note_new_data(&mut self) {
        self.new_data_count = self.new_data_count.saturating_add(1);
    }

    /// Counts records stored from a peer.
    pub(super) fn note_received(&mut self, peer: Option<NodeId>, records: usize) {
        self.note_new_data();
        let records = count(records);
        let account = peer.and_then(|peer| self.by_peer.get_mut(&peer));
        let Some(account) = account else { return };
        account.totals.records_received = account.totals.records_received.saturating_add(records);
        self.totals.records_received = self.totals.records_received.saturating_add(records);
    }

    /// Charges a peer for a response.
    pub(super) fn note_served(
        &mut self,
        peer: NodeId,
        request: &Request,
        response: &Response,
        now: Timestamp,
    ) {
        let Some(account) = self.by_peer.get_mut(&peer) else { return };
        account.work.charge(work_units(request, response), now);
        let served_bytes = response.records().iter().map(|record| count(record.len())).sum();
        account.served_bytes.charge(served_bytes, now);

        let records = count(response.records().len());
        account.totals.records_sent = account.totals.records_sent.saturating_add(records);
        self.totals.records_sent = self.totals.records_sent.saturating_add(records);
    }

    /// Charges a peer for signature checks that yielded nothing new.
    pub(super) fn charge_checks(&mut self, peer: NodeId, checks: u64, now: Timestamp) {
        if let Some(account) = self.by_peer.get_mut(&peer) {
            account.checks.charge(checks, now);
        }
    }
}

/// Why a peer's input is not admitted.
#[derive(Debug, Clone, Copy)]
enum Refusal {
    Banned,
    OverBudget(Budget),
}

/// The signature checks to charge for a message if it yields nothing new.
#[derive(Debug, Clone, Copy)]
pub(super) struct PendingCost {
    peer: NodeId,
    checks: u64,
    new_data_count: u64,
}

impl<S: Store> Replica<S> {
    /// Returns the account of a peer that is connected, or that has disconnected with debts or
    /// strikes.
    pub fn account(&self, peer: &NodeId) -> Option<&Account> {
        self.accounts.by_peer.get(peer)
    }

    /// Returns the most recent bans, newest last.
    pub fn cut_offs(&self) -> impl Iterator<Item = &CutOff> {
        self.accounts.cut_off.iter()
    }

    /// Returns the counters for all peers since the replica was opened.
    pub fn totals(&self) -> Totals {
        self.accounts.totals
    }

    /// Returns the input if it is within its peer's budgets. Otherwise disposes of it without a
    /// strike.
    pub(super) fn admit(&mut self, input: Input) -> Option<Input> {
        let now = self.now;
        let (peer, budget_check) = match &input {
            Input::Connected(peer) => {
                self.accounts.connected(*peer, now);
                return Some(input);
            }
            Input::Disconnected(peer) => {
                self.accounts.disconnected(*peer, now);
                return Some(input);
            }
            Input::Announced { from, bytes, .. } => {
                self.accounts.totals.announcements += 1;
                let length = count(bytes.len());
                (*from, self.check_budget(from, |account| account.admits_announcement(length, now)))
            }
            Input::Requested { from, .. } => {
                self.accounts.totals.requests += 1;
                (*from, self.check_budget(from, |account| account.admits_request(now)))
            }
            Input::Answered { id, .. } => {
                let Some((from, _)) = self.pending.get(id) else { return Some(input) };
                let from = *from;
                (from, self.check_budget(&from, |account| account.admits_response(now)))
            }
            Input::Failed { .. }
            | Input::Misbehaved { .. }
            | Input::Verified { .. }
            | Input::Wake => return Some(input),
        };

        match budget_check {
            Ok(()) => Some(input),
            Err(refusal) => self.refuse(peer, refusal, input),
        }
    }

    fn check_budget(
        &mut self,
        peer: &NodeId,
        admits: impl FnOnce(&mut Account) -> Result<(), Budget>,
    ) -> Result<(), Refusal> {
        // A disconnected peer may have no account. Its last messages can arrive late, and there are
        // few of them.
        let Some(account) = self.accounts.by_peer.get_mut(peer) else { return Ok(()) };
        if account.is_cut_off(self.now) {
            return Err(Refusal::Banned);
        }
        admits(account).map_err(Refusal::OverBudget)
    }

    /// Disposes of an input that was not admitted.
    fn refuse(&mut self, peer: NodeId, refusal: Refusal, input: Input) -> Option<Input> {
        let now = self.now;
        if let Refusal::OverBudget(budget) = refusal {
            self.accounts.totals.throttled = self.accounts.totals.throttled.saturating_add(1);
            let account = self.accounts.by_peer.get_mut(&peer);
            if account.is_some_and(|account| account.throttle(now)) {
                let until = now.after(HUSHED_FOR);
                self.outputs.push(Output::Event(Event::Throttled { peer, budget, until }));
            }
        }

        match input {
            Input::Announced { token, .. } => {
                self.outputs.push(Output::Judge { token, verdict: Verdict::Ignore });
                None
            }
            Input::Requested { token, .. } => {
                self.outputs.push(Output::Respond { token, response: Response::NotReady });
                None
            }
            // The response is dropped unread, and the request is retried later or with another
            // peer.
            Input::Answered { id, .. } => Some(Input::Failed { id, malformed: false }),
            Input::Connected(_)
            | Input::Disconnected(_)
            | Input::Failed { .. }
            | Input::Misbehaved { .. }
            | Input::Verified { .. }
            | Input::Wake => Some(input),
        }
    }

    /// Returns the signature checks that an input can cause, to be settled once it has been
    /// handled.
    pub(super) fn pending_cost(&self, input: &Input) -> Option<PendingCost> {
        let (peer, signature_checks) = match input {
            Input::Announced { from, bytes, .. } => (*from, 1 + bytes.len() / SIGNED_BYTES_MIN),
            Input::Answered { id, response } => {
                let (from, _) = self.pending.get(id)?;
                (*from, max_signature_checks(response))
            }
            Input::Connected(_)
            | Input::Disconnected(_)
            | Input::Requested { .. }
            | Input::Failed { .. }
            | Input::Misbehaved { .. }
            | Input::Verified { .. }
            | Input::Wake => return None,
        };
        Some(PendingCost {
            peer,
            checks: count(signature_checks),
            new_data_count: self.accounts.new_data_count,
        })
    }

    /// Charges for an input's signature checks if it yielded nothing new.
    pub(super) fn settle_cost(&mut self, cost: Option<PendingCost>) {
        if let Some(PendingCost { peer, checks, new_data_count }) = cost
            && self.accounts.new_data_count == new_data_count
        {
            self.accounts.charge_checks(peer, checks, self.now);
        }
    }
}

/// The units of work to scan all acts of a council, which takes 2 ms with 2,000 members.
const ACTS_SCAN_UNITS: usize = 20;

/// The number of runs of positions in one unit of work. The store decompresses adjacent records
/// together.
const RUNS_PER_UNIT: usize = 3;

/// Returns the units of work that a response took. The bytes of records are charged separately.
fn work_units(request: &Request, response: &Response) -> u64 {
    let request_units = match request {
        Request::Records { positions, .. } => {
            let runs = positions.chunk_by(|position, next| position.next() == *next).count();
            positions.len() / LOOKUPS_PER_UNIT + runs / RUNS_PER_UNIT
        }
        Request::Heads { agencies } => agencies.len() / HEADS_PER_UNIT,
        // Half a unit for each signature verified, and one for signing our own certificate.
        Request::Membership(Question::Hello(theirs)) => 2 + max_signatures(&theirs.statements) / 2,
        Request::Membership(Question::Apply { card }) => 1 + card.len() / (2 * SIGNED_BYTES_MIN),
        Request::Membership(Question::Give { .. }) => ACTS_SCAN_UNITS,
        Request::Membership(Question::Acts { .. })
        | Request::Status { .. }
        | Request::Summaries { .. }
        | Request::Since { .. }
        | Request::Map { .. } => 0,
    };

    let response_units = match response {
        Response::Summaries(summaries) => summaries.len() / HEADS_PER_UNIT,
        Response::Map { positions, .. } => positions.len() / POSITIONS_PER_UNIT,
        // Computing the buckets scans every agency.
        Response::Buckets(buckets) => buckets.len() / HEADS_PER_UNIT,
        Response::Membership(Answer::Keys(_)) => ACTS_SCAN_UNITS,
        Response::Membership(Answer::Acts(acts)) => acts.len() / HEADS_PER_UNIT,
        Response::Same
        | Response::Membership(_)
        | Response::Heads(_)
        | Response::Page(_)
        | Response::NotReady
        | Response::Records { .. } => 0,
    };
    count(1 + request_units + response_units)
}

/// Returns the maximum number of signature checks that a response can cause.
fn max_signature_checks(response: &Response) -> usize {
    match response {
        Response::Page(page) => 1 + page.records.len(),
        Response::Records { records, .. } => 1 + records.len(),
        Response::Heads(heads) => {
            heads.iter().map(|entry| 1 + max_signatures(&entry.statements)).sum()
        }
        Response::Map { .. } => 1,
        Response::Membership(Answer::Acts(acts)) => acts.len().max(max_signatures(acts)),
        Response::Membership(Answer::Hello(theirs)) => 1 + max_signatures(&theirs.statements),
        Response::Same
        | Response::Buckets(_)
        | Response::Summaries(_)
        | Response::Membership(_)
        | Response::NotReady => 0,
    }
}

/// Returns an upper bound on the signatures in these objects. One recovery statement can have many.
fn max_signatures(signed: &[Vec<u8>]) -> usize {
    signed.iter().map(|object| object.len().div_ceil(SIGNED_BYTES_MIN)).sum()
}

fn count(count: usize) -> u64 {
    u64::try_from(count).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::id::AgencyId;
    use crate::record::Position;

    #[test]
    fn scattered_records_cost_more_than_adjacent_ones() {
        let agency = AgencyId::from_bytes([1; 32]);
        let work_for_every_nth = |n| {
            let seqs = (1..).step_by(n).take(10 * RUNS_PER_UNIT);
            let positions = seqs.map(|seq| Position { epoch: 0, seq }).collect();
            work_units(&Request::Records { agency, positions }, &Response::NotReady)
        };

        // Adjacent records are one run, and each scattered record is a run of its own.
        let adjacent = work_for_every_nth(1);
        let scattered = work_for_every_nth(2);

        assert_eq!(scattered, adjacent + 10);
    }
}
