//! A fuzz harness that feeds a replica garbage, well-formed messages, and data signed by agencies
//! that break the rules.
//!
//! The input is interpreted as a sequence of steps. A step decodes a message from the input, has an
//! agency sign an arbitrary record or head, or builds a message from signed objects. A fuzzer
//! cannot guess a signature, so it would otherwise never reach the replica's state.
//!
//! Invariant: after every step, each catalogue's digest and counts match the records in the store,
//! each complete catalogue has the digest that its head commits to, and no head has been replaced
//! by a lower one.

use core::time::Duration;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use super::{FIXTURE, NOW, open};
use crate::agency::{Agency, Signer};
use crate::catalogue::Catalogue;
use crate::federation::Federation;
use crate::head::{Commitment, Head, Rank};
use crate::id::{AgencyId, Digest, FederationId, HeadId, NodeId};
use crate::key::SecretKey;
use crate::limits::{HEARTBEAT_WITHIN, MESSAGE_BYTES_MAX};
use crate::record::{Position, Record, RecordKind, Statement};
use crate::replica::{Check, Input, Output, Replica};
use crate::store::{MemoryStore, Store as _};
use crate::time::Timestamp;
use crate::wire::membership::Answer;
use crate::wire::{AgencyHead, Announcement, Page, Request, Response, Summary};

/// The maximum number of steps in one run. It exceeds the longest scenario, and still allows
/// thousands of runs a second.
const STEPS_MAX: usize = 96;

/// The maximum number of outputs in one step, given four peers and three agencies.
const OUTPUTS_MAX: usize = 64;

/// The agencies that sign anything a step specifies, and the objects that exist before the first
/// step.
struct Liars {
    agencies: [(Agency, Signer); 2],
    records: Vec<Record>,
    heads: Vec<Head>,
    /// The replica's initial store, with its own catalogue and the first agency's up to its first
    /// head.
    store: MemoryStore,
    own: (Agency, Signer),
}

static LIARS: LazyLock<Liars> = LazyLock::new(|| {
    let federation = &FIXTURE.federation;
    let first = (FIXTURE.agency.clone(), FIXTURE.signer.clone());
    let second = open(&SecretKey::from_bytes(&[7; 32]));
    let own = open(&SecretKey::from_bytes(&[8; 32]));
    let mut replica = opened(MemoryStore::default(), &own, federation);
    let published = replica.publish(vec![statement(0, RecordKind::Dataset, 9)], NOW);
    published.expect("the memory store cannot fail");

    let record = |seq, entity, kind| {
        let position = Position { epoch: 0, seq };
        Record::sign(&first.1, federation, position, &statement(entity, kind, 1), NOW)
    };
    let records = vec![
        record(1, 0, RecordKind::Dataset),
        record(2, 1, RecordKind::Dataset),
        record(4, 0, RecordKind::Dataset),
        record(5, 1, RecordKind::Withdrawal),
        record(6, 2, RecordKind::Later(9)),
    ];
    let [one, two, three, four, five] = &*records else { unreachable!("there are five") };
    let at = |seq| Position { epoch: 0, seq };
    let begun = commitment(&first.0, at(3), HeadId::NONE, &[one, two]);
    let begun = Head::sign(&first.1, federation, &begun);
    let gone_on = commitment(&first.0, at(7), begun.id(), &[three, four, five]);
    let gone_on = Head::sign(&first.1, federation, &gone_on);
    let send_announcement = Announcement {
        statements: first.0.statements().to_vec(),
        head: begun.bytes().to_vec(),
        records: [one, two].map(|record| record.bytes().to_vec()).into(),
    };
    let from = peer(0);
    let input = Input::Announced { from, token: 0, bytes: send_announcement.encode() };
    replica.handle(input, NOW).expect("the memory store cannot fail");
    assert_eq!(replica.catalogues().filter(|held| held.is_complete()).count(), 2);
    Liars {
        agencies: [first, second],
        heads: vec![begun, gone_on],
        store: replica.into_store(),
        own,
        records,
    }
});

fn opened(
    store: MemoryStore,
    (agency, signer): &(Agency, Signer),
    federation: &FederationId,
) -> Replica<MemoryStore> {
    let own = Some((agency.clone(), signer.clone()));
    Replica::open(store, Federation::open(*federation), own, 1, NOW)
        .expect("the memory store cannot fail")
}

fn peer(number: u8) -> NodeId {
    NodeId::from_bytes([number % 4; 32])
}

/// Returns a statement about one of a few entities, whose content depends on `body`.
fn statement(entity: u8, kind: RecordKind, body: u8) -> Statement {
    let iri = format!("urn:{}", entity % 4);
    match kind {
        RecordKind::Withdrawal => Statement::withdraw(&iri, ""),
        RecordKind::Later(_) => Statement { iri, kind, body: vec![body] },
        RecordKind::Editions => {
            use crate::edition::{DataFile, Edition, Editions};
            use crate::id::{EntityId, FileId, Sha256};
            let edition = Edition {
                file: FileId::from_bytes([body; 32]),
                sha256: Sha256::from_bytes([body; 32]),
                bytes: body.into(),
                media_type: String::new(),
                issued_at: NOW,
                tables: Vec::new(),
            };
            let file = DataFile { name: "a".to_owned(), editions: vec![edition] };
            let dataset = EntityId::from_bytes([entity % 4; 16]);
            Editions { dataset, files: vec![file] }.statement()
        }
        RecordKind::Counts => {
            use crate::counts::{Counts, Uses};
            let uses = Uses { opened: body.into(), ..Uses::default() };
            let month = format!("2026-0{}", entity % 4 + 1);
            Counts { month, datasets: Vec::new(), others: uses, searches: Vec::new() }.statement()
        }
        RecordKind::Dataset
        | RecordKind::DataService
        | RecordKind::DatasetSeries
        | RecordKind::Catalogue
        | RecordKind::Profile
        | RecordKind::Note => {
            use crate::description::{Description, Node, Object};
            let triple = (Node::Iri(iri.clone()), "urn:p".to_owned(), Object::Blank(body.into()));
            let description =
                Description::new(&iri, [triple]).expect("one triple is a description");
            Statement::describe(kind, &description)
        }
    }
}

/// Returns the commitment of an honest head for exactly these records.
fn commitment(
    agency: &Agency,
    position: Position,
    previous: HeadId,
    records: &[&Record],
) -> Commitment {
    let mut catalogue = Catalogue::new(agency.clone());
    for record in records {
        catalogue.add(record);
    }
    Commitment {
        position,
        floor: 0,
        live_count: catalogue.live_count,
        withdrawal_count: catalogue.withdrawal_count,
        bytes: catalogue.bytes,
        digest: catalogue.set.digest(),
        previous,
        issued_at: NOW,
        heartbeat_by: NOW.after(HEARTBEAT_WITHIN),
    }
}

/// The fuzzer's input, consumed from the front. It yields zeros once it is exhausted.
pub(super) struct Script<'a>(pub(super) &'a [u8]);

impl Script<'_> {
    pub(super) fn byte(&mut self) -> u8 {
        let Some((&first, rest)) = self.0.split_first() else { return 0 };
        self.0 = rest;
        first
    }

    /// Returns a byte string with a two-byte length prefix.
    pub(super) fn chunk(&mut self) -> Vec<u8> {
        let length = usize::from(u16::from_be_bytes([self.byte(), self.byte()]));
        let (chunk, rest) = self.0.split_at(length.min(self.0.len()));
        self.0 = rest;
        chunk.to_vec()
    }

    /// Picks one of `items`.
    pub(super) fn pick<'b, T>(&mut self, items: &'b [T]) -> Option<&'b T> {
        let number = usize::from(self.byte());
        items.get(number.checked_rem(items.len())?)
    }

    /// Picks some of the last sixteen of `items`, in their order.
    pub(super) fn some<'b, T>(&mut self, items: &'b [T]) -> Vec<&'b T> {
        let mask = u16::from_be_bytes([self.byte(), self.byte()]);
        let last = items.iter().rev().take(16).rev();
        last.enumerate().filter(|(bit, _)| mask >> bit & 1 == 1).map(|(_, item)| item).collect()
    }

    fn position(&mut self) -> Position {
        let [epoch, seq] = [self.byte(), self.byte()];
        // Include the highest possible positions as well as low ones.
        let seq = if seq == u8::MAX { u64::MAX } else { seq.into() };
        Position { epoch: if epoch == u8::MAX { u32::MAX } else { (epoch % 3).into() }, seq }
    }
}

/// A replica and the state of its scenario.
struct Scenario {
    replica: Replica<MemoryStore>,
    now: Timestamp,
    connected: BTreeSet<NodeId>,
    /// The replica's unanswered requests.
    open_requests: Vec<(u64, NodeId, Request)>,
    records: Vec<Record>,
    heads: Vec<Head>,
    highest: BTreeMap<AgencyId, Rank>,
    token: u64,
}

/// Runs the input as a script of steps by untrusted peers and dishonest agencies.
pub fn replica(data: &[u8]) {
    let liars = &*LIARS;
    let mut scenario = Scenario {
        replica: opened(liars.store.clone(), &liars.own, &FIXTURE.federation),
        now: NOW,
        connected: BTreeSet::new(),
        open_requests: Vec::new(),
        records: liars.records.clone(),
        heads: liars.heads.clone(),
        highest: BTreeMap::new(),
        token: 0,
    };
    scenario.check();
    let mut script = Script(data);
    for _ in 0..STEPS_MAX {
        if script.0.is_empty() {
            break;
        }
        scenario.step(&mut script);
        scenario.check();
    }
}

impl Scenario {
    fn step(&mut self, script: &mut Script<'_>) {
        match script.byte() % 14 {
            0 => {
                let peer = peer(script.byte());
                self.connected.insert(peer);
                self.handle(Input::Connected(peer));
            }
            1 => {
                let peer = peer(script.byte());
                self.connected.remove(&peer);
                self.open_requests.retain(|(_, to, _)| *to != peer);
                self.handle(Input::Disconnected(peer));
            }
            2 => {
                let from = peer(script.byte());
                let bytes = script.chunk();
                self.send_announcement(from, bytes);
            }
            3 => {
                let from = peer(script.byte());
                let bytes = script.chunk();
                if let Ok(request) = Request::decode(&bytes) {
                    self.send_request(from, request);
                }
            }
            4 => {
                let id = self.take_open_request(script).map(|(id, _)| id);
                let bytes = script.chunk();
                if let (Some(id), Ok(response)) = (id, Response::decode(&bytes)) {
                    self.handle(Input::Answered { id, response });
                }
            }
            5 => {
                let malformed = script.byte() % 2 == 1;
                if let Some((id, _)) = self.take_open_request(script) {
                    self.handle(Input::Failed { id, malformed });
                }
            }
            6 => {
                self.now = self.now.max(self.replica.wake_at());
                self.handle(Input::Wake);
                assert!(
                    self.replica.wake_at() > self.now,
                    "it wants to be woken at once, for ever"
                );
            }
            7 => self.now = self.now.after(Duration::from_secs(u64::from(script.byte()).pow(2))),
            8 | 9 => self.sign_record(script),
            10 => self.sign_head(script),
            11 => {
                let from = peer(script.byte());
                let bytes = self.announcement(script);
                self.send_announcement(from, bytes);
            }
            12 => {
                if let Some((id, request)) = self.take_open_request(script) {
                    let response = self.response(&request, script);
                    self.handle(Input::Answered { id, response });
                }
            }
            _ => {
                let from = peer(script.byte());
                let request = self.request(script);
                self.send_request(from, request);
            }
        }
    }

    fn handle(&mut self, input: Input) -> Vec<Output> {
        let mut outputs =
            self.replica.handle(input, self.now).expect("the memory store cannot fail");
        while let Some(index) =
            outputs.iter().position(|output| matches!(output, Output::Verify { .. }))
        {
            let Output::Verify { id, checks } = outputs.remove(index) else { break };
            let verified = Input::Verified { id, holds: checks.iter().map(Check::holds).collect() };
            let more =
                self.replica.handle(verified, self.now).expect("the memory store cannot fail");
            outputs.extend(more);
        }
        assert!(outputs.len() <= OUTPUTS_MAX, "{} outputs in one step", outputs.len());
        for output in &outputs {
            if let Output::Request { to, id, request } = output {
                assert!(self.connected.contains(to), "a request to a peer that is not there");
                assert_eq!(Request::decode(&request.encode()).as_ref(), Ok(request));
                self.open_requests.push((*id, *to, request.clone()));
            }
        }
        outputs
    }

    fn send_announcement(&mut self, from: NodeId, bytes: Vec<u8>) {
        self.token += 1;
        let outputs = self.handle(Input::Announced { from, token: self.token, bytes });
        let judged = |output: &&Output| matches!(output, Output::Judge { token, .. } if *token == self.token);
        assert_eq!(outputs.iter().filter(judged).count(), 1, "an announcement is judged once");
    }

    fn send_request(&mut self, from: NodeId, request: Request) {
        self.token += 1;
        let outputs = self.handle(Input::Requested { from, token: self.token, request });
        let mut answers = 0;
        for output in &outputs {
            if let Output::Respond { token, response } = output
                && *token == self.token
            {
                answers += 1;
                let bytes = response.encode();
                assert!(bytes.len() <= MESSAGE_BYTES_MAX, "an answer too long to send");
                assert_eq!(Response::decode(&bytes).as_ref(), Ok(response));
            }
        }
        assert_eq!(answers, 1, "a request is answered once");
    }

    /// Picks and removes an unanswered request.
    fn take_open_request(&mut self, script: &mut Script<'_>) -> Option<(u64, Request)> {
        let number = usize::from(script.byte()).checked_rem(self.open_requests.len())?;
        let (id, _, request) = self.open_requests.remove(number);
        Some((id, request))
    }

    fn sign_record(&mut self, script: &mut Script<'_>) {
        let Some((_, signer)) = script.pick(&LIARS.agencies) else { return };
        let position = script.position();
        let [entity, kind, body] = [script.byte(), script.byte(), script.byte()];
        let kind = RecordKind::from_number(kind % 8);
        if position.seq > 0 {
            let statement = statement(entity, kind, body);
            let record = Record::sign(signer, &FIXTURE.federation, position, &statement, self.now);
            self.records.push(record);
        }
    }

    fn sign_head(&mut self, script: &mut Script<'_>) {
        let Some((agency, signer)) = script.pick(&LIARS.agencies) else { return };
        let position = script.position();
        let previous = script.pick(&self.heads).map_or(HeadId::NONE, Head::id);
        let records = script.some(&self.records);
        let mut commitment = commitment(agency, position, previous, &records);

        let [floor, lies] = [script.byte(), script.byte()];
        commitment.floor = floor.into();
        commitment.issued_at = self.now;

        // Each bit of `lies` falsifies one field.
        let lies_in = |bit: u8| lies >> bit & 1 == 1;
        commitment.live_count += u64::from(lies_in(0));
        commitment.withdrawal_count += u64::from(lies_in(1));
        if lies_in(2) {
            commitment.digest = Digest::from_bytes([lies; 32]);
        }
        if lies_in(3) {
            commitment.issued_at = Timestamp::from_millis(u64::MAX);
        }
        if lies_in(4) {
            commitment.bytes = u64::MAX;
        }

        self.heads.push(Head::sign(signer, &FIXTURE.federation, &commitment));
    }

    fn announcement(&self, script: &mut Script<'_>) -> Vec<u8> {
        let head = self.head(script);
        let statements = head.as_ref().map_or_else(Vec::new, statements_of);
        let records = bytes(script.some(&self.records));
        let head = head.map_or_else(Vec::new, |head| head.bytes().to_vec());
        Announcement { statements, head, records }.encode()
    }

    fn head(&self, script: &mut Script<'_>) -> Option<Head> {
        script.pick(&self.heads).cloned()
    }

    fn request(&self, script: &mut Script<'_>) -> Request {
        let agency = match script.byte() % 4 {
            0 => LIARS.own.0.id(),
            1 => AgencyId::from_bytes([1; 32]),
            number => {
                self.head(script).map_or(AgencyId::from_bytes([number; 32]), |head| head.agency())
            }
        };
        match script.byte() % 6 {
            0 => Request::Status { root: Digest::from_bytes([script.byte(); 32]) },
            1 => Request::Summaries { buckets: script.chunk().into_iter().take(256).collect() },
            2 => Request::Heads { agencies: vec![agency; usize::from(script.byte() % 3)] },
            3 => Request::Since { agency, after: script.position() },
            4 => Request::Map { agency, after: script.position() },
            _ => {
                let positions = script.some(&self.records).into_iter().map(Record::position);
                let positions: BTreeSet<Position> = positions.chain([script.position()]).collect();
                let positions = positions.into_iter().collect();
                Request::Records { agency, positions }
            }
        }
    }

    /// Builds a response to a request, which the script may make wrong.
    fn response(&self, request: &Request, script: &mut Script<'_>) -> Response {
        let head = self.head(script).map_or_else(Vec::new, |head| head.bytes().to_vec());
        let mut records = script.some(&self.records);
        let flags = script.byte();
        let is_sorted = flags & 1 == 0;
        let more = flags & 2 != 0;
        let has_extra_position = flags & 4 != 0;
        let is_declined = flags & 0xf0 == 0xf0;

        if is_sorted {
            records.sort_by_key(|record| record.position());
        }
        if is_declined {
            return Response::NotReady;
        }

        match request {
            Request::Status { .. } if more => Response::Same,
            Request::Membership(_) => Response::Membership(Answer::Denied),
            Request::Status { .. } | Request::Summaries { .. } => {
                let heads = script.some(&self.heads).into_iter();
                Response::Summaries(heads.map(summary).collect())
            }
            Request::Heads { .. } => {
                let heads = script.some(&self.heads).into_iter().map(|head| AgencyHead {
                    statements: statements_of(head),
                    head: head.bytes().to_vec(),
                });
                Response::Heads(heads.collect())
            }
            Request::Since { .. } => Response::Page(Page { head, records: bytes(records), more }),
            Request::Map { .. } => {
                let mut positions: BTreeSet<Position> =
                    records.iter().map(|record| record.position()).collect();
                if has_extra_position {
                    positions.insert(script.position());
                }
                Response::Map { head, positions: positions.into_iter().collect(), more }
            }
            Request::Records { .. } => Response::Records { head, records: bytes(records) },
        }
    }

    /// Checks the invariants after a step.
    fn check(&mut self) {
        let store = self.replica.store();
        for catalogue in self.replica.catalogues() {
            let agency = catalogue.id();
            let mut recounted = Catalogue::new(catalogue.agency.clone());
            let records = store.records_after(&agency, Position::START, usize::MAX);
            let records = records.expect("the memory store cannot fail");
            for record in &records {
                recounted.add(record);
                let position = store.position(&agency, &record.entity());
                assert_eq!(position, Ok(Some(record.position())), "two records of one entity");
                assert_eq!(record.agency(), agency, "a record of another agency");
            }
            assert!(recounted.set == catalogue.set, "the digest is not that of the records held");
            let actual_counts = (recounted.live_count, recounted.withdrawal_count, recounted.bytes);
            let stored_counts = (catalogue.live_count, catalogue.withdrawal_count, catalogue.bytes);
            assert_eq!(
                actual_counts, stored_counts,
                "the counts are not those of the records held"
            );
            let Some(head) = &catalogue.head else { continue };
            if catalogue.is_complete() {
                assert!(catalogue.fulfils(head), "complete, and not what the head commits to");
            }
            let previous_rank = self.highest.insert(agency, head.rank());
            assert!(
                previous_rank.is_none_or(|previous_rank| previous_rank <= head.rank()),
                "an older head came back"
            );
        }
    }
}

fn statements_of(head: &Head) -> Vec<Vec<u8>> {
    let agencies = LIARS.agencies.iter().map(|(agency, _)| agency);
    let found = agencies.into_iter().find(|agency| agency.id() == head.agency());
    found.map_or_else(Vec::new, |agency| agency.statements().to_vec())
}

fn summary(head: &Head) -> Summary {
    let full = head.id();
    let (chunks, _) = full.as_bytes().as_chunks::<8>();
    let id = chunks.first().copied().unwrap_or_default();
    let Position { epoch, seq } = head.position();
    Summary(head.agency(), head.key_index(), epoch, seq, serde_bytes::ByteArray::new(id))
}

fn bytes(records: Vec<&Record>) -> Vec<Vec<u8>> {
    records.into_iter().map(|record| record.bytes().to_vec()).collect()
}
