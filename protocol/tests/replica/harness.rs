//! The test harness: a group of replicas with their links, pending messages and clock.

use core::time::Duration;
use std::collections::{BTreeSet, VecDeque};

use dela_protocol::federation::Federation;
use dela_protocol::id::NodeId;
use dela_protocol::record::{Position, Record, RecordKind, Statement};
use dela_protocol::replica::{
    Check, Event, Input, Output, Policy, PublishError, Published, Replica, Verdict,
};
use dela_protocol::store::{MemoryStore, Store as _};
use dela_protocol::time::Timestamp;
use dela_protocol::wire::{Request, Response};

use crate::agencies::{START, Scribe, federation};

/// The three agencies in most scenarios, and one that joins later.
pub(crate) const LUFT: usize = 0;
pub(crate) const SKOG: usize = 1;
pub(crate) const VATTEN: usize = 2;
pub(crate) const BERG: usize = 3;

/// Rewrites a replica's response before its peer receives it. `None` drops it.
type Lie = Box<dyn FnMut(Response) -> Option<Response>>;

#[derive(Debug)]
enum Message {
    Gossip { from: usize, to: usize, bytes: Vec<u8> },
    Request { from: usize, to: usize, id: u64, request: Request },
    Response { from: usize, to: usize, id: u64, response: Response },
}

/// A group of replicas, each of its own agency, and the network between them.
pub(crate) struct Town {
    pub(crate) now: Timestamp,
    pub(crate) replicas: Vec<Replica<MemoryStore>>,
    /// The federation state with which every replica starts.
    federation: Federation,
    /// All outputs of the replicas since the log was last cleared.
    pub(crate) log: Vec<(usize, Output)>,
    /// The requests sent to the stranger, which is not a replica.
    pub(crate) asked: Vec<(usize, u64, Request)>,
    links: BTreeSet<(usize, usize)>,
    messages: VecDeque<Message>,
    lies: Vec<Option<Lie>>,
    serving: Vec<(usize, u64)>,
    judging: Vec<(usize, Vec<u8>)>,
    /// Verification results that are being held back, if verification is slow.
    pub(crate) slow_checks: Option<Vec<(usize, Input)>>,
}

/// Returns the node id of a replica.
pub(crate) fn node(index: usize) -> NodeId {
    NodeId::from_bytes([u8::try_from(index).unwrap(); 32])
}

/// Returns the id of the stranger: a peer that the test plays itself.
pub(crate) fn stranger() -> NodeId {
    NodeId::from_bytes([99; 32])
}

/// Returns the agency of a replica.
pub(crate) fn scribe(index: usize) -> Scribe {
    Scribe::new(u8::try_from(index).unwrap() + 1)
}

impl Town {
    /// Returns this many unconnected replicas.
    pub(crate) fn of(count: usize) -> Self {
        Self::in_federation(count, Federation::open(federation()))
    }

    /// Returns this many unconnected replicas that start with this federation state.
    pub(crate) fn in_federation(count: usize, federation: Federation) -> Self {
        let mut town = Self {
            now: START,
            replicas: Vec::new(),
            federation,
            log: Vec::new(),
            asked: Vec::new(),
            links: BTreeSet::new(),
            messages: VecDeque::new(),
            lies: (0..count).map(|_| None).collect(),
            serving: Vec::new(),
            judging: Vec::new(),
            slow_checks: None,
        };
        for index in 0..count {
            let replica = town.open(index, index, MemoryStore::default());
            town.replicas.push(replica);
        }
        town
    }

    /// Opens node `index` for agency `of`.
    fn open(&self, index: usize, of: usize, store: MemoryStore) -> Replica<MemoryStore> {
        self.open_as(index, scribe(of), store)
    }

    fn open_as(&self, index: usize, own: Scribe, store: MemoryStore) -> Replica<MemoryStore> {
        let own = Some((own.agency, own.signer));
        let now = self.now;
        // The 7 seeds the replica's choice of when and with whom it reconciles.
        let mut replica = Replica::open(store, self.federation.clone(), own, 7, now).unwrap();
        replica.introduce_as(node(index));
        replica
    }

    /// Returns this many fully connected replicas.
    pub(crate) fn connected(count: usize) -> Self {
        let mut town = Self::of(count);
        town.connect_all();
        town
    }

    /// Connects every pair of replicas.
    pub(crate) fn connect_all(&mut self) {
        for one in 0..self.replicas.len() {
            for other in 0..one {
                self.connect(one, other);
            }
        }
        self.settle();
    }

    pub(crate) fn connect(&mut self, one: usize, other: usize) {
        self.links.extend([(one, other), (other, one)]);
        self.handle(one, Input::Connected(node(other)));
        self.handle(other, Input::Connected(node(one)));
    }

    /// Connects the stranger with a replica.
    pub(crate) fn stranger_connects(&mut self, to: usize) {
        self.handle(to, Input::Connected(stranger()));
        // Answer the initial requests to a new peer, which no test is about.
        for (asker, id, _) in core::mem::take(&mut self.asked) {
            self.handle(asker, Input::Answered { id, response: Response::Same });
        }
    }

    pub(crate) fn disconnect(&mut self, one: usize, other: usize) {
        for (one, other) in [(one, other), (other, one)] {
            self.links.remove(&(one, other));
            self.handle(one, Input::Disconnected(node(other)));
        }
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
                    self.asked.push((from, id, request));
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
    pub(crate) fn lie(
        &mut self,
        index: usize,
        lie: impl FnMut(Response) -> Option<Response> + 'static,
    ) {
        self.lies[index] = Some(Box::new(lie));
    }

    /// Delivers the oldest message, and returns whether there was one.
    pub(crate) fn deliver(&mut self) -> bool {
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
                self.handle(to, Input::Announced { from: node(from), token, bytes });
            }
            Message::Request { from, to, id, request } => {
                if self.links.contains(&(from, to)) {
                    let token = u64::try_from(self.serving.len()).unwrap();
                    self.serving.push((from, id));
                    // The round trip tests the encoding of every message too.
                    let request = Request::decode(&request.encode()).unwrap();
                    self.handle(to, Input::Requested { from: node(from), token, request });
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
    pub(crate) fn settle(&mut self) {
        for _ in 0..10_000 {
            if !self.deliver() {
                return;
            }
        }
        panic!("ten thousand messages, and no end");
    }

    /// Drops all messages in flight.
    pub(crate) fn lose_messages(&mut self) {
        self.messages.clear();
    }

    /// Advances time, and wakes each replica when it is due.
    pub(crate) fn pass(&mut self, time: Duration) {
        let end = self.now.after(time);
        for _ in 0..100_000 {
            self.settle();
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

    /// Skips ahead without waking any replica, and then lets 90 seconds pass.
    pub(crate) fn sleep(&mut self, time: Duration) {
        self.now = self.now.after(time);
        self.pass(Duration::from_secs(90));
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
    pub(crate) fn restart(&mut self, index: usize, accident: impl FnOnce(&mut MemoryStore)) {
        for other in 0..self.replicas.len() {
            if self.links.contains(&(index, other)) {
                self.disconnect(index, other);
            }
        }
        let mut store = self.replicas[index].store().clone();
        accident(&mut store);
        self.replicas[index] = self.open(index, index, store);
    }

    /// Reopens a replica with an agency whose key has changed in the meantime.
    pub(crate) fn rekey(&mut self, index: usize, own: Scribe, store: MemoryStore) {
        self.replicas[index] = self.open_as(index, own, store);
    }

    /// Makes a replica publish for another's agency, with a copy of its store.
    pub(crate) fn impersonate(&mut self, index: usize, of: usize, store: MemoryStore) {
        self.replicas[index] = self.open(index, of, store);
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

    /// Delivers the held-back verification results, and stops holding them back.
    pub(crate) fn end_checks(&mut self) {
        for (index, found) in self.slow_checks.take().unwrap_or_default() {
            self.handle(index, found);
        }
    }

    /// Sets a node's policy, and settles.
    pub(crate) fn set_policy(&mut self, index: usize, policy: Policy) {
        let outputs = self.replicas[index].set_policy(policy, self.now).unwrap();
        self.carry_out(index, outputs);
        self.check(index);
        self.settle();
    }

    /// Makes a node block exactly these agencies.
    pub(crate) fn block(&mut self, index: usize, agencies: &[usize]) {
        let blocked = agencies.iter().map(|agency| scribe(*agency).agency.id()).collect();
        self.set_policy(index, Policy { blocked, allowed: None });
    }

    /// Advances time, and returns the number of messages sent meanwhile.
    pub(crate) fn messages_during(&mut self, time: Duration) -> usize {
        self.clear_log();
        self.pass(time);
        let is_message = |output: &&(usize, Output)| {
            matches!(output.1, Output::Request { .. } | Output::Announce(_))
        };
        self.log.iter().filter(is_message).count()
    }

    /// Returns the live records a replica holds of an agency.
    pub(crate) fn live(&self, index: usize, agency: usize) -> Vec<Record> {
        let records = self.held(index, agency).into_iter();
        records.filter(|record| record.kind() != RecordKind::Withdrawal).collect()
    }

    /// Returns all records a replica holds of an agency.
    pub(crate) fn held(&self, index: usize, agency: usize) -> Vec<Record> {
        let agency = scribe(agency).agency.id();
        let store = self.replicas[index].store();
        store.records_after(&agency, Position::START, usize::MAX).unwrap()
    }

    /// Returns the head a replica holds of an agency, if it is complete.
    pub(crate) fn head(&self, index: usize, agency: usize) -> Option<dela_protocol::head::Head> {
        let agency = scribe(agency).agency.id();
        let mut catalogues = self.replicas[index].catalogues();
        let catalogue = catalogues.find(|catalogue| catalogue.id() == agency)?;
        catalogue.head.clone().filter(|head| catalogue.fulfils(head))
    }

    /// Returns whether all replicas have the same root, and none is behind.
    pub(crate) fn agrees(&self) -> bool {
        let root = self.replicas[0].root();
        self.replicas.iter().all(|replica| replica.root() == root && replica.behind() == 0)
    }

    pub(crate) fn clear_log(&mut self) {
        self.log.clear();
        self.asked.clear();
    }

    /// Returns the strikes that a replica has given, each with its peer and reason.
    pub(crate) fn blamed(&self, index: usize) -> Vec<(NodeId, String)> {
        self.events(index)
            .filter_map(|event| match event {
                Event::Blamed { peer, reason } => Some((*peer, reason.clone())),
                _ => None,
            })
            .collect()
    }

    pub(crate) fn events(&self, index: usize) -> impl Iterator<Item = &Event> {
        self.log.iter().filter(move |(from, _)| *from == index).filter_map(|(_, output)| {
            match output {
                Output::Event(event) => Some(event),
                _ => None,
            }
        })
    }

    /// Returns the requests that a replica has sent.
    pub(crate) fn requests(&self, index: usize) -> Vec<&Request> {
        self.log
            .iter()
            .filter(|(from, _)| *from == index)
            .filter_map(|(_, output)| match output {
                Output::Request { request, .. } => Some(request),
                _ => None,
            })
            .collect()
    }

    /// Delivers an announcement from the stranger, and returns the verdict.
    pub(crate) fn announced(&mut self, to: usize, bytes: Vec<u8>) -> Verdict {
        self.announced_by(stranger(), to, bytes)
    }

    /// Delivers an announcement from any peer, and returns the verdict.
    pub(crate) fn announced_by(&mut self, from: NodeId, to: usize, bytes: Vec<u8>) -> Verdict {
        let before = self.log.len();
        // No delivered message has this token, so an accepted announcement is not forwarded.
        self.handle(to, Input::Announced { from, token: u64::MAX - 1, bytes });
        let verdict = self.log[before..].iter().find_map(|(_, output)| match output {
            Output::Judge { verdict, .. } => Some(*verdict),
            _ => None,
        });
        verdict.unwrap()
    }

    /// Delivers a request from any peer, and returns the response.
    pub(crate) fn requested(&mut self, from: NodeId, to: usize, request: Request) -> Response {
        let before = self.log.len();
        self.handle(to, Input::Requested { from, token: u64::MAX - 1, request });
        let response = self.log[before..].iter().find_map(|(_, output)| match output {
            Output::Respond { response, .. } => Some(response.clone()),
            _ => None,
        });
        response.unwrap()
    }

    /// Makes the stranger answer its latest request.
    pub(crate) fn stranger_answers(&mut self, response: Response) {
        let (asker, id, _) = self.asked.pop().expect("the stranger was not asked");
        self.handle(asker, Input::Answered { id, response });
    }
}
