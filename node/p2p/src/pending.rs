//! Tables of pending work for the driver (announcements to validate, requests to respond to), and
//! the list of blocked peers.
//!
//! Invariant: each table has a global limit and a limit per peer, so a flooding peer only delays
//! itself. Items that do not fit are dropped without penalising any peer.

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::hash::Hash;

use dela_protocol::wire::{Request, Response, membership};
use libp2p::PeerId;
use libp2p::gossipsub::MessageId;
use libp2p::request_response::{InboundRequestId, ResponseChannel};

/// The maximum number of announcements that await validation. Gossip forgets them after 12 seconds,
/// so it takes 340 a second to reach this.
const ANNOUNCEMENTS_MAX: usize = 4_096;

/// The same limit for one peer: twenty a second for as long as gossip remembers them. The driver
/// validates thousands a second.
const ANNOUNCEMENTS_PER_PEER_MAX: usize = 256;

/// The maximum number of requests that await a response: sixteen from each of 256 peers.
const QUESTIONS_MAX: usize = 4_096;

/// The same limit for one peer: four times as many as a replica has in flight.
const QUESTIONS_PER_PEER_MAX: usize = 16;

/// The maximum number of pages in flight to one peer: one is sent while the next is read. More
/// would only pile up in memory if the peer reads slowly.
const PAGES_PER_PEER_MAX: usize = 2;

/// The maximum number of pages in flight to all peers, which take at most 128 MiB of memory.
const PAGES_MAX: usize = 128;

/// The maximum number of blocked nodes. Node ids cost nothing, so blocking only stops a peer that
/// reuses its id.
const BLOCKED_MAX: usize = 1_000;

/// An announcement's gossip id, and the peer that forwarded it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PendingAnnouncement {
    pub(crate) message: MessageId,
    pub(crate) from: PeerId,
}

/// The announcements that await validation.
#[derive(Debug, Default)]
pub(crate) struct Announcements {
    last_token: u64,
    waiting: BTreeMap<u64, PendingAnnouncement>,
    by_peer: BTreeMap<PeerId, VecDeque<u64>>,
}

impl Announcements {
    /// Adds an announcement and returns its token. If a limit is exceeded, also returns an evicted
    /// one: the oldest from the same peer, or from the peer that has the most. The caller must
    /// report that one as ignored, not rejected.
    pub(crate) fn push(
        &mut self,
        announcement: PendingAnnouncement,
    ) -> (u64, Option<PendingAnnouncement>) {
        self.last_token += 1;
        let token = self.last_token;
        let peer = announcement.from;
        self.waiting.insert(token, announcement);
        self.by_peer.entry(peer).or_default().push_back(token);

        let evicted = self.token_to_evict(&peer).and_then(|oldest| self.take(oldest));
        (token, evicted)
    }

    /// Returns the oldest token of `sender` if that has exceeded its limit, or of the peer with the
    /// most if the table has.
    fn token_to_evict(&self, sender: &PeerId) -> Option<u64> {
        let sender_tokens = self.by_peer.get(sender)?;
        if sender_tokens.len() > ANNOUNCEMENTS_PER_PEER_MAX {
            return sender_tokens.front().copied();
        }
        if self.waiting.len() > ANNOUNCEMENTS_MAX {
            let longest_queue = self.by_peer.values().max_by_key(|tokens| tokens.len())?;
            return longest_queue.front().copied();
        }
        None
    }

    /// Removes and returns the announcement with this token.
    pub(crate) fn take(&mut self, token: u64) -> Option<PendingAnnouncement> {
        let waiting = self.waiting.remove(&token)?;
        if let Some(tokens) = self.by_peer.get_mut(&waiting.from) {
            tokens.retain(|known| *known != token);
            if tokens.is_empty() {
                self.by_peer.remove(&waiting.from);
            }
        }
        Some(waiting)
    }
}

/// A request that was held, and to which the driver must now respond.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct ReleasedRequest {
    pub(crate) peer: PeerId,
    pub(crate) token: u64,
    pub(crate) request: Request,
}

/// The result of adding a request.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum PushOutcome {
    /// The driver must respond to it, using this token.
    Ask(u64, Request),
    /// It is held until earlier pages have been sent.
    Held,
    /// The table is full. The peer's request fails at once.
    Dropped,
}

#[derive(Debug)]
struct PendingRequest<I, C> {
    id: I,
    peer: PeerId,
    channel: C,
}

/// The requests that await a response. Dropping a request's channel makes it fail at the peer at
/// once.
///
/// A request for a page reaches the driver only while the pages in flight are within their limits.
#[derive(Debug)]
pub(crate) struct PendingRequests<I = InboundRequestId, C = ResponseChannel<Response>> {
    last_token: u64,
    waiting: BTreeMap<u64, PendingRequest<I, C>>,
    held: VecDeque<(PendingRequest<I, C>, Request)>,
    /// The pages that are being built or sent.
    pages: HashMap<I, PeerId>,
}

impl<I, C> Default for PendingRequests<I, C> {
    fn default() -> Self {
        let waiting = BTreeMap::new();
        let held = VecDeque::new();
        Self { last_token: 0, waiting, held, pages: HashMap::new() }
    }
}

impl<I: Copy + Eq + Hash, C> PendingRequests<I, C> {
    /// Adds a request.
    pub(crate) fn push(
        &mut self,
        id: I,
        peer: PeerId,
        request: Request,
        channel: C,
    ) -> PushOutcome {
        let held = self.held.iter().map(|(pending, _)| pending);
        let from_peer =
            self.waiting.values().chain(held).filter(|pending| pending.peer == peer).count();
        let total = self.waiting.len() + self.held.len();
        if from_peer >= QUESTIONS_PER_PEER_MAX || total >= QUESTIONS_MAX {
            return PushOutcome::Dropped;
        }

        let pending = PendingRequest { id, peer, channel };
        // Requests whose response may be a full page have a further limit, and wait for room.
        if !is_for_page(&request) {
            return PushOutcome::Ask(self.issue_token(pending), request);
        }
        if !self.has_room_for_page(&peer) {
            self.held.push_back((pending, request));
            return PushOutcome::Held;
        }
        self.pages.insert(id, peer);
        PushOutcome::Ask(self.issue_token(pending), request)
    }

    /// Removes a request and returns its response channel.
    pub(crate) fn take(&mut self, token: u64) -> Option<C> {
        self.waiting.remove(&token).map(|question| question.channel)
    }

    /// Forgets a request that was answered, has timed out or has lost its peer.
    pub(crate) fn ended(&mut self, id: I) {
        self.pages.remove(&id);
        self.waiting.retain(|_, question| question.id != id);
        self.held.retain(|(question, _)| question.id != id);
    }

    /// Releases the next held request for which there is room.
    pub(crate) fn next_held(&mut self) -> Option<ReleasedRequest> {
        let index =
            self.held.iter().position(|(pending, _)| self.has_room_for_page(&pending.peer))?;
        let (pending, request) = self.held.remove(index)?;
        let peer = pending.peer;
        self.pages.insert(pending.id, peer);
        Some(ReleasedRequest { peer, token: self.issue_token(pending), request })
    }

    fn issue_token(&mut self, question: PendingRequest<I, C>) -> u64 {
        self.last_token += 1;
        self.waiting.insert(self.last_token, question);
        self.last_token
    }

    fn has_room_for_page(&self, peer: &PeerId) -> bool {
        self.pages.len() < PAGES_MAX
            && self.pages.values().filter(|other| *other == peer).count() < PAGES_PER_PEER_MAX
    }
}

/// Returns whether the response may be a full page.
fn is_for_page(request: &Request) -> bool {
    match request {
        Request::Since { .. } | Request::Map { .. } | Request::Records { .. } => true,
        Request::Membership(question) => {
            matches!(question, membership::Question::Give { .. })
        }
        Request::Status { .. } | Request::Summaries { .. } | Request::Heads { .. } => false,
    }
}

/// Blocked nodes, the oldest first.
#[derive(Debug, Default)]
pub(crate) struct BlockList(VecDeque<PeerId>);

impl BlockList {
    /// Adds a peer. If the list overflows, returns the oldest one, which must be unblocked.
    pub(crate) fn push(&mut self, peer: PeerId) -> Option<PeerId> {
        if !self.0.contains(&peer) {
            self.0.push_back(peer);
        }
        if self.0.len() > BLOCKED_MAX { self.0.pop_front() } else { None }
    }
}

#[cfg(test)]
mod tests {
    use dela_protocol::id::{AgencyId, Digest};
    use dela_protocol::record::Position;

    use super::*;

    fn announcement(number: usize, from: PeerId) -> PendingAnnouncement {
        PendingAnnouncement { message: MessageId::new(&number.to_be_bytes()), from }
    }

    #[test]
    fn a_peer_that_floods_pushes_out_only_its_own_announcements() {
        let mut table = Announcements::default();
        let quiet = PeerId::random();
        let loud = PeerId::random();
        let (quiet_token, _) = table.push(announcement(0, quiet));

        for number in 0..ANNOUNCEMENTS_PER_PEER_MAX {
            let (_, evicted) = table.push(announcement(number, loud));
            assert_eq!(evicted, None);
        }
        for oldest in 0..10 {
            let (_, evicted) = table.push(announcement(ANNOUNCEMENTS_PER_PEER_MAX + oldest, loud));
            assert_eq!(evicted, Some(announcement(oldest, loud)));
        }

        assert_eq!(table.take(quiet_token), Some(announcement(0, quiet)));
        assert_eq!(table.take(quiet_token), None, "it can be taken only once");
    }

    #[test]
    fn a_full_table_evicts_from_the_peer_with_most_announcements() {
        let mut table = Announcements::default();
        let loud_peers: Vec<PeerId> = (0..16).map(|_| PeerId::random()).collect();
        for (number, peer) in (0..ANNOUNCEMENTS_MAX).zip(loud_peers.iter().cycle()) {
            let (_, evicted) = table.push(announcement(number, *peer));
            assert_eq!(evicted, None);
        }

        let quiet = PeerId::random();
        for number in 0..16 {
            let (_, evicted) = table.push(announcement(number, quiet));
            assert!(loud_peers.contains(&evicted.unwrap().from));
        }

        let indexed_by_peer: usize = table.by_peer.values().map(VecDeque::len).sum();
        assert_eq!(table.waiting.len(), ANNOUNCEMENTS_MAX);
        assert_eq!(indexed_by_peer, ANNOUNCEMENTS_MAX);
    }

    fn status_request() -> Request {
        Request::Status { root: Digest::from_bytes([1; 32]) }
    }

    /// Returns the token of a request that is to be answered at once.
    #[track_caller]
    fn expect_asked(outcome: &PushOutcome) -> u64 {
        let PushOutcome::Ask(token, _) = outcome else { panic!("{outcome:?}") };
        *token
    }

    fn page_request() -> Request {
        Request::Since { agency: AgencyId::from_bytes([1; 32]), after: Position::START }
    }

    #[test]
    fn a_peer_that_floods_with_requests_leaves_room_for_others() {
        let mut table: PendingRequests<usize, ()> = PendingRequests::default();
        let loud = PeerId::random();
        for id in 0..100 {
            let is_dropped = table.push(id, loud, status_request(), ()) == PushOutcome::Dropped;
            assert_eq!(is_dropped, id >= QUESTIONS_PER_PEER_MAX, "request {id}");
        }

        let of_other_peer = table.push(100, PeerId::random(), status_request(), ());

        let PushOutcome::Ask(token, request) = of_other_peer else { panic!("{of_other_peer:?}") };
        assert_eq!(request, status_request());
        assert_eq!(table.take(token), Some(()));
        assert_eq!(table.take(token), None, "it can be answered only once");
    }

    #[test]
    fn only_a_peers_requests_for_more_than_two_pages_are_held() {
        let mut table: PendingRequests<u32, ()> = PendingRequests::default();
        let slow = PeerId::random();
        let other = PeerId::random();

        for id in 0..2 {
            assert!(matches!(table.push(id, slow, page_request(), ()), PushOutcome::Ask(..)));
        }
        for id in 2..5 {
            assert_eq!(table.push(id, slow, page_request(), ()), PushOutcome::Held);
        }
        assert!(matches!(table.push(9, slow, status_request(), ()), PushOutcome::Ask(..)));
        assert!(matches!(table.push(10, other, page_request(), ()), PushOutcome::Ask(..)));

        for id in [0, 1, 2, 3, 4, 9, 10] {
            table.ended(id);
        }
        assert!(table.waiting.is_empty());
        assert!(table.held.is_empty());
        assert!(table.pages.is_empty());
    }

    #[test]
    fn one_held_request_is_released_for_each_page_that_has_been_sent() {
        let mut table: PendingRequests<&str, ()> = PendingRequests::default();
        let peer = PeerId::random();
        let first_token = expect_asked(&table.push("first", peer, page_request(), ()));
        for id in ["second", "held until it times out", "held third", "held fourth"] {
            table.push(id, peer, page_request(), ());
        }

        // A page that has been answered still counts until it has been sent.
        assert_eq!(table.take(first_token), Some(()));
        assert_eq!(table.next_held(), None);

        table.ended("first");
        table.ended("held until it times out");
        let third = table.next_held().unwrap();
        assert_eq!(third.peer, peer);
        assert_eq!(third.request, page_request());
        assert_eq!(table.next_held(), None);

        assert_eq!(table.take(third.token), Some(()));
        table.ended("held third");
        assert!(table.next_held().is_some());
    }

    #[test]
    fn all_slow_readers_together_hold_a_bounded_number_of_pages() {
        let mut table: PendingRequests<usize, ()> = PendingRequests::default();
        for id in 0..PAGES_MAX {
            let outcome = table.push(id, PeerId::random(), page_request(), ());
            assert!(matches!(outcome, PushOutcome::Ask(..)));
        }

        let over_the_limit = table.push(PAGES_MAX, PeerId::random(), page_request(), ());
        assert_eq!(over_the_limit, PushOutcome::Held);

        let any_earlier_request = 7;
        table.ended(any_earlier_request);
        assert!(table.next_held().is_some());
    }

    #[test]
    fn a_full_block_list_evicts_its_oldest_node() {
        let mut blocked = BlockList::default();
        let oldest = PeerId::random();
        let others = (1..BLOCKED_MAX).map(|_| PeerId::random());
        // A node that is blocked twice takes one place.
        for peer in [oldest, oldest].into_iter().chain(others) {
            let evicted = blocked.push(peer);
            assert_eq!(evicted, None);
        }

        let evicted_when_full = blocked.push(PeerId::random());

        assert_eq!(evicted_when_full, Some(oldest));
    }
}
