//! Golden tests for the exact bytes of everything that is signed, sent or stored.
//!
//! Each file in `golden/` contains one object built from fixed keys, in hexadecimal. The object
//! must encode to exactly the file, and the file must decode to exactly the object. If a new object
//! has no file yet, the test writes it and fails once.

use std::fs;
use std::path::PathBuf;

use dela_protocol::agency::{Agency, Keys, Signer};
use dela_protocol::catalogue::Catalogue;
use dela_protocol::counts::{Counts, DatasetCounts, SearchCount, Uses};
use dela_protocol::dcat::Text;
use dela_protocol::description::{Description, Node, Object};
use dela_protocol::edition::{ColumnOutline, DataFile, Edition, Editions, TableOutline};
use dela_protocol::federation::Federation;
use dela_protocol::head::{Commitment, Head};
use dela_protocol::id::{
    AgencyId, Digest, EntityId, FederationId, FileId, HeadId, NodeId, RecordId, Sha256,
};
use dela_protocol::key::SecretKey;
use dela_protocol::limits::AGENCIES_WITHOUT_BUCKETS_MAX;
use dela_protocol::node_record::{NodeRecord, NodeStatement};
use dela_protocol::node_wire::{self, Known, NodesRequest, NodesResponse};
use dela_protocol::note::{Benefit, Note, NoteKind, RequestState};
use dela_protocol::presence::Presence;
use dela_protocol::record::{Position, Record, RecordKind, Statement, Withdrawal};
use dela_protocol::replica::{Input, Output, Replica};
use dela_protocol::set_digest::SetDigest;
use dela_protocol::store::{Batch, MemoryStore, Store as _};
use dela_protocol::time::Timestamp;
use dela_protocol::wire::{AgencyHead, Announcement, BUCKETS, Page, Request, Response, Summary};
use serde_bytes::ByteArray;

const SIGNED_AT: Timestamp = Timestamp::from_millis(1_790_000_000_123);

const WHY: &str = "These bytes are signed, on the wire or on disks, and may never change: an \
                   object of another form needs a new version beside the old one.";

const DATASET_IRI: &str = "https://data.example.se/luft";

fn federation() -> FederationId {
    FederationId::open("golden")
}

/// Compares `bytes` with the golden file, and returns the file's contents.
fn assert_matches_golden(name: &str, bytes: &[u8]) -> Vec<u8> {
    let file = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join(format!("tests/golden/{name}.hex"));
    let Ok(text) = fs::read_to_string(&file) else {
        let digits = data_encoding::HEXLOWER.encode(bytes);
        let lines: Vec<&str> =
            digits.as_bytes().chunks(80).map(|line| core::str::from_utf8(line).unwrap()).collect();
        fs::write(&file, lines.join("\n") + "\n").unwrap();
        panic!("there was no golden file {name}.hex: it is written now. {WHY}");
    };
    let digits: String = text.split_whitespace().collect();
    let expected = data_encoding::HEXLOWER.decode(digits.as_bytes()).unwrap();
    assert!(
        bytes == expected,
        "{name} now encodes to other bytes than tests/golden/{name}.hex. {WHY}\n{}",
        data_encoding::HEXLOWER.encode(bytes)
    );
    expected
}

fn inception_keys(key: &SecretKey) -> Keys {
    Keys {
        key: key.public(),
        next_key_commitment: SecretKey::from_bytes(&[2; 32]).public().commitment(),
        recovery_threshold: 1,
        recovery_keys: vec![
            SecretKey::from_bytes(&[3; 32]).public(),
            SecretKey::from_bytes(&[4; 32]).public(),
        ],
        issued_at: SIGNED_AT,
    }
}

fn agency_and_signer() -> (Agency, Signer) {
    let key = SecretKey::from_bytes(&[1; 32]);
    let agency = Agency::open(vec![inception_keys(&key).sign_inception(&key)]);
    let agency = agency.unwrap();
    let signer = Signer::new(&agency, key).unwrap();
    (agency, signer)
}

fn agency() -> Agency {
    agency_and_signer().0
}

fn signer() -> Signer {
    agency_and_signer().1
}

/// Returns a description with every form of name and value.
fn description() -> Description {
    let entity = Node::Iri(DATASET_IRI.to_owned());
    let triples = [
        (entity.clone(), "http://purl.org/dc/terms/title", Object::in_language("Luft", "sv")),
        (entity.clone(), "http://purl.org/dc/terms/title", Object::in_language("Air", "en")),
        (entity.clone(), "http://purl.org/dc/terms/identifier", Object::plain("luft-1")),
        (
            entity.clone(),
            "http://purl.org/dc/terms/modified",
            Object::typed("2026-09-21", "http://www.w3.org/2001/XMLSchema#date"),
        ),
        (
            entity.clone(),
            "http://www.w3.org/ns/dcat#landingPage",
            Object::Iri("https://www.example.se/luft".to_owned()),
        ),
        (entity, "http://www.w3.org/ns/dcat#contactPoint", Object::Blank(0)),
        (
            Node::Blank(0),
            "http://www.w3.org/2006/vcard/ns#fn",
            Object::plain("Registrator vid Luftmyndigheten åäö"),
        ),
    ];
    let triples = triples.map(|(subject, predicate, object)| (subject, predicate.into(), object));
    Description::new(DATASET_IRI, triples).unwrap()
}

/// Returns a file with a table and an earlier edition.
fn editions() -> Editions {
    let column = ColumnOutline {
        name: "Halt".to_owned(),
        kind: "number".to_owned(),
        unit: "µg/m³".to_owned(),
        description: "Timmedelvärde".to_owned(),
    };
    let table = TableOutline {
        title: "Mätvärden".to_owned(),
        rows: 8_760,
        columns: vec![column],
        first_rows: vec![vec!["12,5".to_owned()], vec![String::new()]],
    };
    let edition = |number: u8, tables| Edition {
        file: FileId::from_bytes([number; 32]),
        sha256: Sha256::from_bytes([number; 32]),
        bytes: 123_456,
        media_type: "text/csv".to_owned(),
        issued_at: SIGNED_AT,
        tables,
    };
    let editions = vec![edition(2, vec![table]), edition(1, Vec::new())];
    let file = DataFile { name: "luft 2026.csv".to_owned(), editions };
    Editions { dataset: EntityId::of(&agency().id(), DATASET_IRI), files: vec![file] }
}

/// Returns a note with every field set.
fn note() -> Note {
    let text = |text: &str| vec![Text { text: text.to_owned(), language: Some("sv".to_owned()) }];
    Note {
        about: vec![DATASET_IRI.to_owned()],
        title: text("Andas lätt"),
        text: text("En app för den som har astma."),
        creator: Some("Luftbolaget".to_owned()),
        created: Some("2026-12-23".to_owned()),
        page: vec!["https://app.example.se/".to_owned()],
        benefit: Some(Benefit {
            value: "1200".to_owned(),
            unit: "besök på akuten".to_owned(),
            period: Some("2026".to_owned()),
            measured: Some("Jämfört med 2025".to_owned()),
        }),
        cost: Some("fyra veckor".to_owned()),
        state: Some(RequestState::Published),
        dataset: vec![DATASET_IRI.to_owned()],
        code_repository: Some("https://kod.example.se/luft".to_owned()),
        license: Some("https://spdx.org/licenses/EUPL-1.2".to_owned()),
        ..Note::new("https://data.example.se/luft/app", NoteKind::Use)
    }
}

fn counts() -> Counts {
    let uses = Uses { opened: 300, files: 12, tables: 70_000 };
    let dataset = EntityId::of(&agency().id(), DATASET_IRI);
    Counts {
        month: "2026-12".to_owned(),
        datasets: vec![DatasetCounts { dataset, uses }],
        others: Uses { opened: 1, files: 0, tables: 0 },
        searches: vec![SearchCount { words: "pollen i luften".to_owned(), days: 5 }],
    }
}

const RECORD_POSITION: Position = Position { epoch: 1, seq: 1025 };

fn sign_record(statement: &Statement) -> Record {
    Record::sign(&signer(), &federation(), RECORD_POSITION, statement, SIGNED_AT)
}

fn dataset_record() -> Record {
    sign_record(&Statement::describe(RecordKind::Dataset, &description()))
}

fn commitment() -> Commitment {
    let record = dataset_record();
    let mut set = SetDigest::empty();
    set.add(&record.id());
    Commitment {
        position: Position { epoch: 1, seq: 1026 },
        floor: 7,
        live_count: 1,
        withdrawal_count: 0,
        bytes: 1_000,
        digest: set.digest(),
        previous: HeadId::of(b"the head before"),
        issued_at: SIGNED_AT,
        heartbeat_by: Timestamp::from_millis(1_790_093_600_123),
    }
}

fn head() -> Head {
    Head::sign(&signer(), &federation(), &commitment())
}

#[test]
fn an_inception_keeps_its_bytes() {
    let key = SecretKey::from_bytes(&[1; 32]);
    let keys = inception_keys(&key);

    let golden = assert_matches_golden("inception", &keys.sign_inception(&key));

    let agency = Agency::open(vec![golden.clone()]).unwrap();
    assert_eq!(*agency.current(), keys);
    assert_eq!(agency.id(), AgencyId::of_inception(&golden));
}

#[test]
fn records_of_all_kinds_keep_their_bytes() {
    let describe = |kind| Statement::describe(kind, &description());
    let of_unknown_kind = Statement {
        iri: DATASET_IRI.to_owned(),
        kind: RecordKind::Later(200),
        body: vec![1, 2, 3],
    };

    for (file, statement) in [
        ("record-dataset", describe(RecordKind::Dataset)),
        ("record-service", describe(RecordKind::DataService)),
        ("record-series", describe(RecordKind::DatasetSeries)),
        ("record-catalogue", describe(RecordKind::Catalogue)),
        ("record-profile", describe(RecordKind::Profile)),
        ("record-withdrawal", Statement::withdraw(DATASET_IRI, "Ersatt av luft-2")),
        ("record-editions", editions().statement()),
        ("record-note", note().statement().unwrap()),
        ("record-counts", counts().statement()),
        ("record-later", of_unknown_kind),
    ] {
        let signed = sign_record(&statement);
        let golden = assert_matches_golden(file, signed.bytes());

        let decoded = Record::decode(golden).unwrap();
        decoded.verify(&agency(), &federation()).unwrap();
        assert_eq!(decoded, signed, "{file}");
        assert_eq!(decoded.kind(), statement.kind, "{file}");
        assert_eq!(decoded.body(), statement.body, "{file}");
        assert_eq!(decoded.position(), RECORD_POSITION, "{file}");
        assert_eq!(decoded.issued_at(), SIGNED_AT, "{file}");
        assert_eq!(decoded.key_index(), 0, "{file}");
        assert_eq!(decoded.id(), RecordId::of(signed.bytes()), "{file}");
    }
}

#[test]
fn a_head_keeps_its_bytes() {
    let read = Head::decode(assert_matches_golden("head", head().bytes())).unwrap();
    read.verify(&agency(), &federation()).unwrap();
    assert_eq!(read, head());
    assert_eq!(read.commitment(), commitment());
}

#[test]
fn a_description_keeps_its_bytes() {
    let golden = assert_matches_golden("description", &description().encode());
    assert_eq!(Description::decode(&golden), Ok(description()));
}

#[test]
fn a_withdrawal_keeps_its_bytes() {
    let withdrawal =
        Withdrawal { iri: DATASET_IRI.to_owned(), reason: "Ersatt av luft-2".to_owned() };
    let golden = assert_matches_golden("withdrawal", &withdrawal.encode());
    assert_eq!(Withdrawal::decode(&golden), Ok(withdrawal));
}

#[test]
fn counts_keep_their_bytes() {
    let golden = assert_matches_golden("counts", &counts().encode());
    assert_eq!(Counts::decode(&golden), Ok(counts()));
}

#[test]
fn a_note_is_read_back_from_its_description() {
    assert_eq!(Note::of(&note().describe().unwrap()), Some(note()));
}

#[test]
fn ids_keep_their_bytes() {
    let entity = EntityId::of(&agency().id(), DATASET_IRI);
    let key = SecretKey::from_bytes(&[2; 32]).public();

    assert_matches_golden("id-federation", federation().as_bytes());
    assert_matches_golden("id-agency", agency().id().as_bytes());
    assert_matches_golden("id-entity", entity.as_bytes());
    assert_matches_golden("id-record", dataset_record().id().as_bytes());
    assert_matches_golden("id-head", head().id().as_bytes());
    assert_matches_golden("key-commitment", &key.commitment());
}

#[test]
fn set_digests_keep_their_bytes() {
    let mut set = SetDigest::empty();
    assert_matches_golden("set-digest-of-nothing", set.digest().as_bytes());

    set.add(&dataset_record().id());
    assert_matches_golden("set-digest", set.digest().as_bytes());

    let golden_state = assert_matches_golden("set-state", &set.to_bytes());
    assert_eq!(SetDigest::from_bytes(&golden_state.try_into().unwrap()), set);
}

#[test]
fn an_announcement_keeps_its_bytes() {
    let announcement = Announcement {
        statements: agency().statements().to_vec(),
        head: head().bytes().to_vec(),
        records: vec![dataset_record().bytes().to_vec()],
    };

    let golden = assert_matches_golden("announcement", &announcement.encode());

    assert_eq!(Announcement::decode(&golden), Ok(announcement));
}

#[test]
fn requests_keep_their_bytes() {
    let agency = agency().id();
    let positions = vec![Position { epoch: 0, seq: 1 }, Position { epoch: 1, seq: 1025 }];

    for (file, request) in [
        ("request-status", Request::Status { root: Digest::from_bytes([5; 32]) }),
        ("request-summaries", Request::Summaries { buckets: vec![0, 9, 255] }),
        ("request-heads", Request::Heads { agencies: vec![agency] }),
        ("request-since", Request::Since { agency, after: Position { epoch: 1, seq: 1024 } }),
        ("request-map", Request::Map { agency, after: Position { epoch: 1, seq: 7 } }),
        ("request-records", Request::Records { agency, positions }),
    ] {
        let golden = assert_matches_golden(file, &request.encode());
        assert_eq!(Request::decode(&golden), Ok(request), "{file}");
    }
}

#[test]
fn responses_about_heads_keep_their_bytes() {
    let mut buckets = vec![[0; 8]; BUCKETS];
    buckets[9] = [6; 8];
    let key_index = 0;
    let Position { epoch, seq } = head().position();
    let summary = Summary(agency().id(), key_index, epoch, seq, ByteArray::new([8; 8]));
    let agency_head =
        AgencyHead { statements: agency().statements().to_vec(), head: head().bytes().to_vec() };

    for (file, response) in [
        ("response-same", Response::Same),
        ("response-buckets", Response::Buckets(buckets)),
        ("response-summaries", Response::Summaries(vec![summary])),
        ("response-heads", Response::Heads(vec![agency_head])),
    ] {
        let golden = assert_matches_golden(file, &response.encode());
        assert_eq!(Response::decode(&golden), Ok(response), "{file}");
    }
}

#[test]
fn responses_about_records_keep_their_bytes() {
    let head = head().bytes().to_vec();
    let records = vec![sign_record(&Statement::withdraw(DATASET_IRI, "")).bytes().to_vec()];
    let page = Page { head: head.clone(), records: records.clone(), more: true };
    let positions = vec![Position { epoch: 0, seq: 1 }, Position { epoch: 1, seq: 1025 }];

    for (file, response) in [
        ("response-page", Response::Page(page)),
        ("response-not-ready", Response::NotReady),
        ("response-map", Response::Map { head: head.clone(), positions, more: true }),
        ("response-records", Response::Records { head, records }),
    ] {
        let golden = assert_matches_golden(file, &response.encode());
        assert_eq!(Response::decode(&golden), Ok(response), "{file}");
    }
}

#[test]
fn an_empty_saved_catalogue_keeps_its_bytes() {
    let catalogue = Catalogue::new(agency());
    let golden = assert_matches_golden("catalogue-2-empty", &catalogue.encode());
    assert_eq!(Catalogue::decode(&golden, &federation()), Ok(catalogue));
}

#[test]
fn a_saved_catalogue_with_a_record_and_two_heads_keeps_its_bytes() {
    let mut catalogue = Catalogue::new(agency());
    let is_verified = true;
    catalogue.add(&dataset_record());
    catalogue.advance(head().position(), is_verified);
    catalogue.head = Some(head());
    let later = Commitment { position: Position { epoch: 1, seq: 1030 }, ..commitment() };
    catalogue.claimed = Some(Head::sign(&signer(), &federation(), &later));

    let golden = assert_matches_golden("catalogue-2", &catalogue.encode());

    assert_eq!(Catalogue::decode(&golden, &federation()), Ok(catalogue));
}

/// Opens a replica that has the heads of this many agencies.
fn replica_with_agencies(count: usize) -> Replica<MemoryStore> {
    let mut store = MemoryStore::default();
    for number in 0..u8::try_from(count).unwrap() {
        // The keys begin at 100, apart from those of the other fixtures.
        let key = SecretKey::from_bytes(&[100 + number; 32]);
        let agency = Agency::open(vec![inception_keys(&key).sign_inception(&key)]).unwrap();
        let signer = Signer::new(&agency, key).unwrap();
        let mut catalogue = Catalogue::new(agency);
        catalogue.head = Some(Head::sign(&signer, &federation(), &commitment()));
        store.commit(Batch::of(catalogue, SIGNED_AT)).unwrap();
    }
    Replica::open(store, Federation::open(federation()), None, 0, SIGNED_AT).unwrap()
}

#[test]
fn a_replicas_root_keeps_its_bytes() {
    let replica = replica_with_agencies(AGENCIES_WITHOUT_BUCKETS_MAX + 1);
    assert_matches_golden("root", replica.root().as_bytes());
}

#[test]
fn the_buckets_that_answer_a_differing_root_keep_their_bytes() {
    let mut replica = replica_with_agencies(AGENCIES_WITHOUT_BUCKETS_MAX + 1);
    let request = Request::Status { root: Digest::from_bytes([0; 32]) };

    let input = Input::Requested { from: NodeId::from_bytes([9; 32]), token: 0, request };
    let outputs = replica.handle(input, SIGNED_AT).unwrap();

    let [Output::Respond { response, .. }] = outputs.as_slice() else { panic!("{outputs:?}") };
    assert_matches_golden("buckets", &response.encode());
}

fn bucket_digests_of(records: &[NodeRecord]) -> Vec<[u8; 8]> {
    let ids: Vec<_> = records.iter().map(|record| (record.node(), record.id())).collect();
    node_wire::bucket_digests(ids.iter().map(|(node, id)| (node, id)))
}

fn two_node_records() -> Vec<NodeRecord> {
    let statement = |agency, addresses: &[&str]| NodeStatement {
        agency,
        addresses: addresses.iter().map(|address| (*address).to_owned()).collect(),
        issued_at: SIGNED_AT,
        expires_at: SIGNED_AT.after(dela_protocol::limits::NODE_RECORD_LIFETIME_MAX),
    };
    let statements = [
        statement(
            Some(agency().id()),
            &["/dns/node.example.se/tcp/4801", "/ip6/2001:db8::1/tcp/4801"],
        ),
        statement(None, &[]),
    ];
    let keys = [SecretKey::from_bytes(&[11; 32]), SecretKey::from_bytes(&[12; 32])];
    let pairs = keys.iter().zip(statements);
    let mut records: Vec<NodeRecord> =
        pairs.map(|(key, it)| NodeRecord::sign(key, &federation(), &it).unwrap()).collect();
    records.sort_by_key(NodeRecord::node);
    records
}

#[test]
fn node_records_keep_their_bytes() {
    for record in two_node_records() {
        let file = if record.agency().is_some() { "node-record" } else { "node-record-bare" };
        let golden = assert_matches_golden(file, record.bytes());

        let decoded = NodeRecord::decode(golden).unwrap();
        decoded.verify(&federation()).unwrap();
        assert_eq!(decoded, record);
    }
}

#[test]
fn the_digests_of_node_records_keep_their_bytes() {
    let records = two_node_records();
    let root = node_wire::root(&bucket_digests_of(&records));

    assert_matches_golden("id-node-record", records[0].id().as_bytes());
    assert_matches_golden("nodes-root", root.as_bytes());
}

#[test]
fn a_presence_message_keeps_its_bytes() {
    let presence = Presence { at: SIGNED_AT, life: 0x1234_5678_9abc_def0, is_double: true };
    let bytes = assert_matches_golden("presence", &presence.encode());
    assert_eq!(Presence::decode(&bytes), Ok(presence));
}

#[test]
fn requests_for_node_records_keep_their_bytes() {
    let known = two_node_records().iter().map(Known::of).collect();

    for (file, request) in [
        ("nodes-request-compare", NodesRequest::Compare { root: Digest::from_bytes([5; 32]) }),
        ("nodes-request-newer", NodesRequest::Newer { buckets: vec![0, 9, 255], known }),
    ] {
        let golden = assert_matches_golden(file, &request.encode());
        assert_eq!(NodesRequest::decode(&golden), Ok(request), "{file}");
    }
}

#[test]
fn responses_about_node_records_keep_their_bytes() {
    let records = two_node_records();
    let encoded = records.iter().map(|record| record.bytes().to_vec()).collect();

    for (file, response) in [
        ("nodes-response-same", NodesResponse::Same),
        ("nodes-response-buckets", NodesResponse::Buckets(bucket_digests_of(&records))),
        ("nodes-response-records", NodesResponse::Records { records: encoded, more: true }),
    ] {
        let golden = assert_matches_golden(file, &response.encode());
        assert_eq!(NodesResponse::decode(&golden), Ok(response), "{file}");
    }
}
