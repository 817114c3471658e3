//! The test harness: a group of replicas with their links, pending messages and clock.

use core::ops::{Index, IndexMut};
use core::time::Duration;
use std::collections::{BTreeSet, VecDeque};

use dela_protocol::federation::Federation;
use dela_protocol::id::{AgencyId, NodeId};
use dela_protocol::record::{Position, Statement};
use dela_protocol::replica::{
    Check, Event, Input, Output, Policy, PublishError, Published, Replica, Verdict,
};
use dela_protocol::store::{MemoryStore, Store as _};
use dela_protocol::time::Timestamp;
use dela_protocol::wire::{Request, Response};

use super::inspect::Inspect as _;
use crate::agencies::{START, TestAgency, federation};

/// The three agencies in most scenarios, and one that joins later.
pub(crate) const LUFT: usize = 0;
pub(crate) const SKOG: usize = 1;
pub(crate) const VATTEN: usize = 2;
pub(crate) const BERG: usize = 3;

/// Enough time for several rounds of reconciliation.
pub(crate) const A_FEW_MINUTES: Duration = Duration::from_secs(200);

/// No delivered message has this token, so the outputs that it causes are only logged.
const INJECTED_TOKEN: u64 = u64::MAX - 1;

/// A request that waits for the test to respond.
#[derive(Debug)]
pub(crate) struct PendingRequest {
    sender: usize,
    id: u64,
    pub(crate) request: Request,
}

/// Rewrites a replica's response before its peer receives it. `None` drops it.
type Lie = Box<dyn FnMut(Response) -> Option<Response>>;

#[derive(Debug)]
enum Message {
    Gossip { from: usize, to: usize, bytes: Vec<u8> },
    Request { from: usize, to: usize, id: u64, request: Request },
    Response { from: usize, to: usize, id: u64, response: Response },
}

/// A group of replicas, each of its own agency, and the network between them.
pub(crate) struct Cluster {
    pub(crate) now: Timestamp,
    pub(crate) replicas: Vec<Replica<MemoryStore>>,
    /// The federation state with which every replica starts.
    federation: Federation,
    /// All outputs of the replicas since the log was last cleared.
    pub(crate) log: Vec<(usize, Output)>,
    /// The requests sent to the stranger, which is not a replica.
    pub(crate) requests_to_stranger: Vec<PendingRequest>,
    links: BTreeSet<(usize, usize)>,
    messages: VecDeque<Message>,
    lies: Vec<Option<Lie>>,
    serving: Vec<(usize, u64)>,
    judging: Vec<(usize, Vec<u8>)>,
    /// Verification results that are being held back, if verification is slow.
    slow_checks: Option<Vec<(usize, Input)>>,
}

/// Returns the node id of a replica.
pub(crate) fn node_id(index: usize) -> NodeId {
    NodeId::from_bytes([u8::try_from(index).unwrap(); 32])
}

/// Returns the id of the stranger: a peer that the test plays itself.
pub(crate) fn stranger() -> NodeId {
    NodeId::from_bytes([99; 32])
}

/// Returns the agency of a replica.
pub(crate) fn test_agency(index: usize) -> TestAgency {
    TestAgency::new(u8::try_from(index).unwrap() + 1)
}

pub(crate) fn agency_id(index: usize) -> AgencyId {
    test_agency(index).id()
}

impl Index<usize> for Cluster {
    type Output = Replica<MemoryStore>;

    fn index(&self, index: usize) -> &Self::Output {
        &self.replicas[index]
    }
}

impl IndexMut<usize> for Cluster {
    fn index_mut(&mut self, index: usize) -> &mut Self::Output {
        &mut self.replicas[index]
    }
}

impl Cluster {
    /// Returns LUFT's replica, whose only peer is the stranger.
    pub(crate) fn of_luft_and_a_stranger() -> Self {
        let mut cluster = Self::disconnected(1);
        cluster.connect_stranger_to(LUFT);
        cluster
    }

    /// Returns this many unconnected replicas.
    pub(crate) fn disconnected(count: usize) -> Self {
        Self::disconnected_in(count, Federation::open(federation()))
    }

    /// Returns this many unconnected replicas that start with this federation state.
    pub(crate) fn disconnected_in(count: usize, federation: Federation) -> Self {
        let mut cluster = Self {
            now: START,
            replicas: Vec::new(),
            federation,
            log: Vec::new(),
            requests_to_stranger: Vec::new(),
            links: BTreeSet::new(),
            messages: VecDeque::new(),
            lies: (0..count).map(|_| None).collect(),
            serving: Vec::new(),
            judging: Vec::new(),
            slow_checks: None,
        };
        for index in 0..count {
            let replica = cluster.open(index, index, MemoryStore::default());
            cluster.replicas.push(replica);
        }
        cluster
    }

    /// Opens node `index` for agency `of`.
    fn open(&self, index: usize, of: usize, store: MemoryStore) -> Replica<MemoryStore> {
        self.open_as(index, test_agency(of), store)
    }

    fn open_as(&self, index: usize, own: TestAgency, store: MemoryStore) -> Replica<MemoryStore> {
        let own = Some((own.agency, own.signer));
        let now = self.now;
        // The 7 seeds the replica's choice of when and with whom it reconciles.
        let mut replica = Replica::open(store, self.federation.clone(), own, 7, now).unwrap();
        replica.introduce_as(node_id(index));
        replica
    }

    /// Returns this many fully connected replicas.
    pub(crate) fn connected(count: usize) -> Self {
        let mut cluster = Self::disconnected(count);
        cluster.connect_all();
        cluster
    }

    /// Connects every pair of replicas.
    pub(crate) fn connect_all(&mut self) {
        for one in 0..self.replicas.len() {
            for other in 0..one {
                self.connect(one, other);
            }
        }
        self.deliver_all();
    }

    pub(crate) fn connect(&mut self, one: usize, other: usize) {
        self.links.extend([(one, other), (other, one)]);
        self.handle(one, Input::Connected(node_id(other)));
        self.handle(other, Input::Connected(node_id(one)));
    }

    /// Connects the stranger with a replica.
    pub(crate) fn connect_stranger_to(&mut self, to: usize) {
        self.handle(to, Input::Connected(stranger()));
        // Answer the initial requests to a new peer, which no test is about.
        for pending in core::mem::take(&mut self.requests_to_stranger) {
            self.respond_to(&pending, Response::Same);
        }
    }

    pub(crate) fn disconnect(&mut self, one: usize, other: usize) {
        for (one, other) in [(one, other), (other, one)] {
            self.links.remove(&(one, other));
            self.handle(one, Input::Disconnected(node_id(other)));
        }
    }

    /// Disconnects a replica from all its peers.
    pub(crate) fn take_offline(&mut self, index: usize) {
        for other in 0..self.replicas.len() {
            if self.links.contains(&(index, other)) {
                self.disconnect(index, other);
            }
        }
    }

    /// Connects a replica to all others, without delivering any message.
    pub(crate) fn bring_online(&mut self, index: usize) {
        for other in (0..self.replicas.len()).filter(|other| *other != index) {
            self.connect(index, other);
        }
    }

    pub(crate) fn reconnect(&mut self, one: usize, other: usize) {
        self.disconnect(one, other);
        self.connect(one, other);
    }

    /// Passes an input to a replica, and performs its outputs.
    pub(crate) fn handle(&mut self, index: usize, input: Input) {
        let outputs = self.replicas[index].handle(input, self.now).unwrap();
        self.carry_out(index, outputs);
        self.check(index);
    }

    pub(crate) fn carry_out(&mut self, from: usize, outputs: Vec<Output>) {
        self.log.extend(outputs.iter().map(|output| (from, output.clone())));
        for output in outputs {
            match output {
                Output::Announce(bytes) => self.flood(from, &bytes),
                Output::Judge { token, verdict } => {
                    if let Some((to, bytes)) = self.judged(token)
                        && verdict == Verdict::Accept
                    {
                        self.flood(to, &bytes);
                    }
                }
                Output::Request { to, id, request } if to == stranger() => {
                    self.requests_to_stranger.push(PendingRequest { sender: from, id, request });
                }
                Output::Request { to, id, request } => {
                    // Every byte of a node id is the replica's index.
                    let to = usize::from(to.as_bytes()[0]);
                    self.messages.push_back(Message::Request { from, to, id, request });
                }
                Output::Respond { token, response } => {
                    // A request that a test injects has a token beyond the list, and its response
                    // is only logged.
                    let Some(&(to, id)) = self.serving.get(usize::try_from(token).unwrap()) else {
                        continue;
                    };
                    self.messages.push_back(Message::Response { from, to, id, response });
                }
                Output::Verify { id, checks } => {
                    let holds = checks.iter().map(Check::holds).collect();
                    let found = Input::Verified { id, holds };
                    match &mut self.slow_checks {
                        Some(slow) => slow.push((from, found)),
                        None => self.handle(from, found),
                    }
                }
                Output::Event(_) => {}
            }
        }
    }

    fn judged(&self, token: u64) -> Option<(usize, Vec<u8>)> {
        self.judging.get(usize::try_from(token).unwrap()).cloned()
    }

    fn flood(&mut self, from: usize, bytes: &[u8]) {
        for to in 0..self.replicas.len() {
            if self.links.contains(&(from, to)) {
                self.messages.push_back(Message::Gossip { from, to, bytes: bytes.to_vec() });
            }
        }
    }

    /// Makes a replica alter or drop all its responses from now on.
    pub(crate) fn alter_responses_of(
        &mut self,
        index: usize,
        lie: impl FnMut(Response) -> Option<Response> + 'static,
    ) {
        self.lies[index] = Some(Box::new(lie));
    }

    /// Makes a replica respond with `NotReady` instead of pages, so that it delivers no records.
    pub(crate) fn withhold_pages_of(&mut self, index: usize) {
        self.alter_responses_of(index, |response| match response {
            Response::Page(_) => Some(Response::NotReady),
            other => Some(other),
        });
    }

    /// Drops those responses of a replica that match, from now on.
    pub(crate) fn drop_responses_of(&mut self, index: usize, matches: fn(&Response) -> bool) {
        self.alter_responses_of(index, move |response| (!matches(&response)).then_some(response));
    }

    /// Stops altering and dropping a replica's responses.
    pub(crate) fn restore_responses_of(&mut self, index: usize) {
        self.lies[index] = None;
    }

    /// Delivers the oldest message, and returns whether there was one.
    pub(crate) fn deliver_one(&mut self) -> bool {
        let Some(message) = self.messages.pop_front() else { return false };
        match message {
            Message::Gossip { from, to, bytes } => {
                // As in real gossip, a replica receives the same message only once.
                if !self.links.contains(&(from, to)) || self.judging.contains(&(to, bytes.clone()))
                {
                    return true;
                }
                let token = u64::try_from(self.judging.len()).unwrap();
                self.judging.push((to, bytes.clone()));
                self.handle(to, Input::Announced { from: node_id(from), token, bytes });
            }
            Message::Request { from, to, id, request } => {
                if self.links.contains(&(from, to)) {
                    let token = u64::try_from(self.serving.len()).unwrap();
                    self.serving.push((from, id));
                    // The round trip tests the encoding of every message too.
                    let request = Request::decode(&request.encode()).unwrap();
                    self.handle(to, Input::Requested { from: node_id(from), token, request });
                }
            }
            Message::Response { from, to, id, response } => {
                let heard = match &mut self.lies[from] {
                    Some(lie) => lie(response),
                    None => Some(response),
                };
                if let Some(response) = heard
                    && self.links.contains(&(from, to))
                {
                    let response = Response::decode(&response.encode()).unwrap();
                    self.handle(to, Input::Answered { id, response });
                }
            }
        }
        true
    }

    /// Delivers messages until none are left.
    pub(crate) fn deliver_all(&mut self) {
        for _ in 0..10_000 {
            if !self.deliver_one() {
                return;
            }
        }
        panic!("ten thousand messages, and no end");
    }

    /// Drops all messages in flight.
    pub(crate) fn drop_messages_in_flight(&mut self) {
        self.messages.clear();
    }

    /// Advances time, and wakes each replica when it is due.
    pub(crate) fn run_for(&mut self, time: Duration) {
        let end = self.now.after(time);
        for _ in 0..100_000 {
            self.deliver_all();
            let wakes = self.replicas.iter().map(Replica::wake_at).enumerate();
            let (index, at) = wakes.min_by_key(|(_, at)| *at).unwrap();
            if at > end {
                self.now = end;
                return;
            }
            self.now = self.now.max(at);
            self.handle(index, Input::Wake);
            assert!(self.replicas[index].wake_at() > self.now, "{index} wants no sleep");
        }
        panic!("a hundred thousand wakes, and no end");
    }

    /// Advances time without delivering a message or waking a replica.
    pub(crate) fn advance_clock(&mut self, time: Duration) {
        self.now = self.now.after(time);
    }

    pub(crate) fn wake(&mut self, index: usize) {
        self.handle(index, Input::Wake);
    }

    /// Advances time to when a replica is due, and wakes only that replica.
    pub(crate) fn skip_to_next_wake_of(&mut self, index: usize) {
        self.now = self.replicas[index].wake_at();
        self.wake(index);
    }

    /// Skips ahead without waking any replica, and then lets 90 seconds pass.
    pub(crate) fn sleep_for(&mut self, time: Duration) {
        self.now = self.now.after(time);
        self.run_for(Duration::from_secs(90));
    }

    pub(crate) fn try_publish(
        &mut self,
        index: usize,
        statements: Vec<Statement>,
    ) -> Result<Published, PublishError<core::convert::Infallible>> {
        let (published, outputs) = self.replicas[index].publish(statements, self.now)?;
        self.carry_out(index, outputs);
        self.check(index);
        Ok(published)
    }

    /// Publishes for the agency of replica `index`, and returns the position of its head.
    pub(crate) fn publish(&mut self, index: usize, statements: Vec<Statement>) -> Position {
        self.try_publish(index, statements).unwrap().position
    }

    /// Disconnects a replica, applies `accident` to its store, and reopens it.
    pub(crate) fn restart_after(&mut self, index: usize, accident: impl FnOnce(&mut MemoryStore)) {
        self.take_offline(index);
        let mut store = self.copy_store_of(index);
        accident(&mut store);
        self.replicas[index] = self.open(index, index, store);
    }

    /// Disconnects a replica, and reopens it with its store intact.
    pub(crate) fn restart(&mut self, index: usize) {
        self.restart_after(index, |_| {});
    }

    /// Restarts a replica without its unflushed writes.
    pub(crate) fn restart_after_crash(&mut self, index: usize) {
        self.restart_after(index, MemoryStore::crash);
    }

    /// Restarts a replica that has kept only its high-water mark and the council's acts.
    pub(crate) fn restart_after_losing_records(&mut self, index: usize) {
        self.restart_after(index, MemoryStore::lose);
    }

    pub(crate) fn restart_with_store(&mut self, index: usize, replacement: MemoryStore) {
        self.restart_after(index, |store| *store = replacement);
    }

    pub(crate) fn restart_with_empty_store(&mut self, index: usize) {
        self.restart_with_store(index, MemoryStore::default());
    }

    /// Makes a replica sign nothing until a peer has reported the newest head of its agency.
    pub(crate) fn require_confirmation(&mut self, index: usize) {
        self.replicas[index].confirm();
    }

    pub(crate) fn copy_store_of(&self, index: usize) -> MemoryStore {
        self.replicas[index].store().clone()
    }

    /// Reopens a replica with an agency whose key has changed in the meantime.
    pub(crate) fn reopen_with_keys(&mut self, index: usize, own: TestAgency, store: MemoryStore) {
        self.replicas[index] = self.open_as(index, own, store);
    }

    /// Makes a replica a second node of another's agency, with its first key and a copy of its store.
    pub(crate) fn turn_into_copy_of(&mut self, index: usize, original: usize) {
        self.replicas[index] = self.open(index, original, self.copy_store_of(original));
    }

    /// Checks after every step that the running digests match the stored records.
    fn check(&self, index: usize) {
        let replica = &self.replicas[index];
        for catalogue in replica.catalogues() {
            let mut again = dela_protocol::catalogue::Catalogue::new(catalogue.agency.clone());
            for position in replica.store().positions(&catalogue.id()).unwrap() {
                again.add(&replica.store().record(&catalogue.id(), position).unwrap().unwrap());
            }
            assert!(again.set == catalogue.set, "{index}: the running digest is wrong");
            assert_eq!(again.live_count, catalogue.live_count);
            assert_eq!(again.withdrawal_count, catalogue.withdrawal_count);
            assert_eq!(again.bytes, catalogue.bytes);
        }
    }

    /// Holds back the results of verification in batches.
    pub(crate) fn delay_verification(&mut self) {
        self.slow_checks = Some(Vec::new());
    }

    /// Delivers the held-back verification results, and stops holding them back.
    pub(crate) fn finish_verification(&mut self) {
        for (index, found) in self.slow_checks.take().unwrap_or_default() {
            self.handle(index, found);
        }
    }

    /// Sets a node's policy, and delivers the resulting messages.
    pub(crate) fn set_policy(&mut self, index: usize, policy: Policy) {
        let outputs = self.replicas[index].set_policy(policy, self.now).unwrap();
        self.carry_out(index, outputs);
        self.check(index);
        self.deliver_all();
    }

    /// Makes a node block exactly these agencies.
    pub(crate) fn set_block_list(&mut self, index: usize, agencies: &[usize]) {
        let blocked = agencies.iter().map(|agency| agency_id(*agency)).collect();
        self.set_policy(index, Policy { blocked, allowed: None });
    }

    /// Advances time, and returns the number of messages sent meanwhile.
    pub(crate) fn count_messages_during(&mut self, time: Duration) -> usize {
        self.clear_log();
        self.run_for(time);
        let is_message = |output: &&(usize, Output)| {
            matches!(output.1, Output::Request { .. } | Output::Announce(_))
        };
        self.log.iter().filter(is_message).count()
    }

    pub(crate) fn clear_log(&mut self) {
        self.log.clear();
        self.requests_to_stranger.clear();
    }

    /// Returns whether all replicas have the same root, and none is behind.
    pub(crate) fn has_converged(&self) -> bool {
        let root = self.replicas[0].root();
        self.replicas.iter().all(|replica| replica.root() == root && replica.behind() == 0)
    }

    #[track_caller]
    pub(crate) fn assert_nobody_gave_a_strike(&self) {
        for index in 0..self.replicas.len() {
            assert_eq!(self.strikes_given_by(index), [], "node {index}");
        }
    }

    /// Checks that all replicas have exactly these titles of an agency, without any strike.
    #[track_caller]
    pub(crate) fn assert_converged_on_titles_of(&self, agency: usize, titles: &[&str]) {
        assert!(self.has_converged());
        for (index, replica) in self.replicas.iter().enumerate() {
            assert_eq!(replica.titles_of(agency), titles, "node {index}");
        }
        self.assert_nobody_gave_a_strike();
    }

    /// Returns the strikes that a replica has given, each with its peer and reason.
    pub(crate) fn strikes_given_by(&self, index: usize) -> Vec<(NodeId, String)> {
        let strikes = self.events_of(index).filter_map(|event| match event {
            Event::Blamed { peer, reason } => Some((*peer, reason.clone())),
            _ => None,
        });
        strikes.collect()
    }

    /// Returns the peers to which a replica has given at least one strike.
    pub(crate) fn peers_blamed_by(&self, index: usize) -> Vec<NodeId> {
        let peers = self.strikes_given_by(index).into_iter().map(|(peer, _)| peer);
        Vec::from_iter(peers.collect::<BTreeSet<_>>())
    }

    pub(crate) fn count_forks_reported_by(&self, index: usize) -> usize {
        self.events_of(index).filter(|event| matches!(event, Event::Forked { .. })).count()
    }

    pub(crate) fn outputs_of(&self, index: usize) -> impl Iterator<Item = &Output> {
        self.log.iter().filter(move |(from, _)| *from == index).map(|(_, output)| output)
    }

    pub(crate) fn events_of(&self, index: usize) -> impl Iterator<Item = &Event> {
        self.outputs_of(index).filter_map(|output| match output {
            Output::Event(event) => Some(event),
            _ => None,
        })
    }

    pub(crate) fn announcements_sent_by(&self, index: usize) -> Vec<Vec<u8>> {
        let announcements = self.outputs_of(index).filter_map(|output| match output {
            Output::Announce(bytes) => Some(bytes.clone()),
            _ => None,
        });
        announcements.collect()
    }

    pub(crate) fn requests_sent_by(&self, index: usize) -> Vec<&Request> {
        let requests = self.outputs_of(index).filter_map(|output| match output {
            Output::Request { request, .. } => Some(request),
            _ => None,
        });
        requests.collect()
    }

    /// Returns the ids of the requests for pages of records that a replica has sent.
    pub(crate) fn page_requests_sent_by(&self, index: usize) -> Vec<u64> {
        let ids = self.outputs_of(index).filter_map(|output| match output {
            Output::Request { id, request: Request::Since { .. }, .. } => Some(*id),
            _ => None,
        });
        ids.collect()
    }

    /// Returns the requests to which the stranger has not responded, oldest first.
    pub(crate) fn pending_requests(&self) -> Vec<Request> {
        self.requests_to_stranger.iter().map(|pending| pending.request.clone()).collect()
    }

    pub(crate) fn respond_to(&mut self, pending: &PendingRequest, response: Response) {
        self.handle(pending.sender, Input::Answered { id: pending.id, response });
    }

    /// Makes the stranger respond to the latest request that it has received.
    pub(crate) fn stranger_responds(&mut self, response: Response) {
        let pending = self.requests_to_stranger.pop().expect("the stranger has no request");
        self.respond_to(&pending, response);
    }

    pub(crate) fn as_stranger(&mut self) -> Sender<'_> {
        self.as_peer(stranger())
    }

    pub(crate) fn as_node(&mut self, index: usize) -> Sender<'_> {
        self.as_peer(node_id(index))
    }

    pub(crate) fn as_peer(&mut self, from: NodeId) -> Sender<'_> {
        Sender { cluster: self, from }
    }
}

/// Delivers a message that the test has written, in the name of one peer.
pub(crate) struct Sender<'a> {
    cluster: &'a mut Cluster,
    from: NodeId,
}

impl<'a> Sender<'a> {
    /// Delivers a gossip message, and returns the verdict. An accepted one is not forwarded.
    pub(crate) fn gossip_to(self, to: usize, bytes: &[u8]) -> Verdict {
        let bytes = bytes.to_vec();
        let input = Input::Announced { from: self.from, token: INJECTED_TOKEN, bytes };
        let verdict = self.deliver(to, input).find_map(|output| match output {
            Output::Judge { verdict, .. } => Some(*verdict),
            _ => None,
        });
        verdict.unwrap()
    }

    /// Delivers a request, and returns the response.
    pub(crate) fn send_request_to(self, to: usize, request: Request) -> Response {
        let input = Input::Requested { from: self.from, token: INJECTED_TOKEN, request };
        let response = self.deliver(to, input).find_map(|output| match output {
            Output::Respond { response, .. } => Some(response.clone()),
            _ => None,
        });
        response.unwrap()
    }

    fn deliver(self, to: usize, input: Input) -> impl Iterator<Item = &'a Output> {
        let before = self.cluster.log.len();
        self.cluster.handle(to, input);
        self.cluster.log[before..].iter().map(|(_, output)| output)
    }
}
