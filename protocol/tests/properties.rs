//! Property tests over arbitrary bytes, orderings and histories.

use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::CodecError;
use dela_protocol::agency::Agency;
use dela_protocol::catalogue::Catalogue;
use dela_protocol::description::{Description, Node, Object, Triple};
use dela_protocol::federation::Federation;
use dela_protocol::head::{Head, HeadError};
use dela_protocol::id::{AgencyId, Digest, EntityId, HeadId, RecordId};
use dela_protocol::key::SecretKey;
use dela_protocol::limits::{
    AGENCIES_PER_MESSAGE_MAX, EPOCHS_PER_KEY, HEAD_BYTES_MAX, HEADS_PER_MESSAGE_MAX,
    MESSAGE_BYTES_MAX, NODE_RECORD_LIFETIME_MAX, POSITIONS_PER_MAP_MAX, POSITIONS_PER_REQUEST_MAX,
    SEQS_PER_KEY,
};
use dela_protocol::node_record::{NodeRecord, NodeStatement};
use dela_protocol::node_wire::{Known, NodesRequest, NodesResponse};
use dela_protocol::record::{Position, Record, RecordError, Statement, Withdrawal};
use dela_protocol::replica::Replica;
use dela_protocol::set_digest::SetDigest;
use dela_protocol::store::{MemoryStore, Store as _};
use dela_protocol::time::Timestamp;
use dela_protocol::wire::{AgencyHead, Announcement, BUCKETS, Page, Request, Response, Summary};
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::Index;
use serde_bytes::{ByteArray, ByteBuf};

use crate::agencies::{START, TestAgency, dataset, description, federation, position, withdrawal};

/// Runs every decoder of untrusted or stored data on the bytes. None may panic.
fn run_every_decoder(bytes: &[u8]) {
    let federation = federation();
    if let Ok(record) = Record::decode(bytes.to_vec()) {
        assert_eq!(record.bytes(), bytes);
        drop((record.verify(&TestAgency::new(1).agency, &federation), record.iri()));
    }
    if let Ok(head) = Head::decode(bytes.to_vec()) {
        assert_eq!(head.bytes(), bytes);
        let _ = head.verify(&TestAgency::new(1).agency, &federation);
    }
    if let Ok(record) = NodeRecord::decode(bytes.to_vec()) {
        assert_eq!(record.bytes(), bytes);
        let _ = record.verify(&federation);
    }
    drop(Agency::open(vec![bytes.to_vec()]));
    assert_reencodes_to(bytes, NodesRequest::decode(bytes).map(|read| read.encode()));
    assert_reencodes_to(bytes, NodesResponse::decode(bytes).map(|read| read.encode()));
    assert_reencodes_to(bytes, Announcement::decode(bytes).map(|read| read.encode()));
    assert_reencodes_to(bytes, Request::decode(bytes).map(|read| read.encode()));
    assert_reencodes_to(bytes, Response::decode(bytes).map(|read| read.encode()));
    assert_reencodes_to(bytes, Description::decode(bytes).map(|read| read.encode()));
    assert_reencodes_to(bytes, Withdrawal::decode(bytes).map(|read| read.encode()));
    if let Ok(read) = Catalogue::decode(bytes, &federation) {
        // Invalid heads were dropped.
        let again = Catalogue::decode(&read.encode(), &federation);
        assert!(again.is_ok_and(|again| again == read));
    }
}

/// Asserts that a decoded value encodes to the same bytes.
fn assert_reencodes_to(bytes: &[u8], written: Result<Vec<u8>, CodecError>) {
    if let Ok(written) = written {
        assert_eq!(written, bytes, "read from one form and written in another");
    }
}

/// Returns a node record with these addresses, which is valid for a week.
fn node_record_of_key(key: u8, issued_at: Timestamp, addresses: &[String]) -> NodeRecord {
    let statement = NodeStatement {
        agency: Some(TestAgency::new(1).agency.id()),
        addresses: addresses.to_vec(),
        issued_at,
        expires_at: issued_at.after(NODE_RECORD_LIFETIME_MAX),
    };
    NodeRecord::sign(&SecretKey::from_bytes(&[key; 32]), &federation(), &statement).unwrap()
}

fn node_record(issued_at_millis: u64, addresses: &[String]) -> NodeRecord {
    node_record_of_key(3, Timestamp::from_millis(issued_at_millis), addresses)
}

fn addresses() -> impl Strategy<Value = Vec<String>> {
    vec("/dns/[a-z]{1,20}/tcp/[1-9][0-9]{0,3}", 0..=8_usize)
}

fn byte_strings() -> impl Strategy<Value = Vec<Vec<u8>>> {
    vec(vec(any::<u8>(), 0..40), 0..10)
}

fn sorted_positions() -> impl Strategy<Value = Vec<Position>> {
    let position = (any::<u32>(), any::<u64>()).prop_map(|(epoch, seq)| Position { epoch, seq });
    vec(position, 0..40).prop_map(|positions| Vec::from_iter(BTreeSet::from_iter(positions)))
}

fn flip_bit(bytes: &[u8], bit: usize) -> Vec<u8> {
    let mut flipped = bytes.to_vec();
    flipped[bit / 8] ^= 1 << (bit % 8);
    flipped
}

/// Returns one of each kind of object, encoded.
fn one_encoding_of_each_object() -> Vec<Vec<u8>> {
    let publisher = TestAgency::new(1);
    let record = publisher.sign_dataset(position(1), "luft", "Luft");
    let records = [record.clone()];
    let head = publisher.sign_head(position(2), &records);
    let mut catalogue = Catalogue::new(publisher.agency.clone());
    catalogue.add(&record);
    catalogue.head = Some(head.clone());

    let agency = publisher.agency.id();
    let positions = vec![position(1), Position { epoch: 3, seq: 1 << 40 }];
    let bytes = head.bytes().to_vec();
    let statements = publisher.agency.statements().to_vec();
    let signed = vec![record.bytes().to_vec()];
    let summary = Summary(agency, 0, 1, 2, ByteArray::new([3; 8]));

    let node = node_record_of_key(1, START, &["/dns/node.example.se/tcp/4801".to_owned()]);
    let known = vec![Known::of(&node)];
    let of_nodes = vec![node.bytes().to_vec()];

    vec![
        node.bytes().to_vec(),
        NodesRequest::Compare { root: Digest::from_bytes([1; 32]) }.encode(),
        NodesRequest::Newer { buckets: vec![1, 2], known }.encode(),
        NodesResponse::Same.encode(),
        NodesResponse::Buckets(vec![[7; 8]; BUCKETS]).encode(),
        NodesResponse::Records { records: of_nodes, more: false }.encode(),
        publisher.agency.statements()[0].clone(),
        record.bytes().to_vec(),
        bytes.clone(),
        description("luft", "Luft").encode(),
        Withdrawal { iri: "urn:x".to_owned(), reason: "slut".to_owned() }.encode(),
        catalogue.encode(),
        publisher.announcement(&head, &records),
        Request::Status { root: Digest::from_bytes([1; 32]) }.encode(),
        Request::Summaries { buckets: vec![1, 2] }.encode(),
        Request::Heads { agencies: vec![agency] }.encode(),
        Request::Since { agency, after: position(5) }.encode(),
        Request::Map { agency, after: position(7) }.encode(),
        Request::Records { agency, positions: positions.clone() }.encode(),
        Response::Same.encode(),
        Response::Summaries(vec![summary]).encode(),
        Response::Heads(vec![AgencyHead { statements, head: bytes.clone() }]).encode(),
        Response::Page(Page { head: bytes.clone(), records: signed.clone(), more: true }).encode(),
        Response::NotReady.encode(),
        Response::Map { head: bytes.clone(), positions, more: true }.encode(),
        Response::Records { head: bytes, records: signed }.encode(),
    ]
}

/// Returns triples about `urn:entity`, with names and values of all forms.
fn triples() -> impl Strategy<Value = Vec<Triple>> {
    let object = prop_oneof![
        "urn:[a-c]".prop_map(Object::Iri),
        (0..4_u32).prop_map(Object::Blank),
        any::<String>().prop_map(Object::plain),
        ("[a-c]{0,3}", "[a-z]{2}").prop_map(|(text, tag)| Object::in_language(text, tag)),
        ("[0-9]{0,3}", "urn:t[a-c]").prop_map(|(text, kind)| Object::typed(text, kind)),
    ];
    let subject = prop_oneof![
        Just(Node::Iri("urn:entity".to_owned())),
        "urn:[a-c]".prop_map(Node::Iri),
        (0..4_u32).prop_map(Node::Blank),
    ];
    let some = vec((subject, "urn:p[a-d]", object.clone()), 0..24);
    (object, some).prop_map(|(first, mut triples)| {
        triples.push((Node::Iri("urn:entity".to_owned()), "urn:pa".to_owned(), first));
        triples
    })
}

/// Generates triples, and the same triples in another order.
fn triples_in_two_orders() -> impl Strategy<Value = (Vec<Triple>, Vec<Triple>)> {
    triples().prop_flat_map(|triples| (Just(triples.clone()), Just(triples).prop_shuffle()))
}

/// One change in an agency's history: it publishes a dataset, or withdraws it.
#[derive(Debug, Clone)]
enum Change {
    Publish(u8, u8),
    Withdraw(u8),
}

impl Change {
    fn statement(&self) -> Statement {
        match self {
            Self::Publish(name, title) => dataset(&name.to_string(), &title.to_string()),
            Self::Withdraw(name) => withdrawal(&name.to_string()),
        }
    }
}

/// Generates publications of a few changes each.
fn publications() -> impl Strategy<Value = Vec<Vec<Change>>> {
    let change = prop_oneof![
        3 => (0..12_u8, 0..4_u8).prop_map(|(name, title)| Change::Publish(name, title)),
        1 => (0..12_u8).prop_map(Change::Withdraw),
    ];
    vec(vec(change, 1..5), 1..12)
}

fn open_publishing_replica() -> Replica<MemoryStore> {
    let TestAgency { agency, signer } = TestAgency::new(1);
    Replica::open(
        MemoryStore::default(),
        Federation::open(federation()),
        Some((agency, signer)),
        1,
        START,
    )
    .unwrap()
}

fn publish(replica: &mut Replica<MemoryStore>, changes: &[Change]) {
    replica.publish(changes.iter().map(Change::statement).collect(), START).unwrap();
}

fn own_catalogue(replica: &Replica<MemoryStore>) -> &Catalogue {
    replica.catalogues().next().unwrap()
}

fn own_head(replica: &Replica<MemoryStore>) -> &Head {
    own_catalogue(replica).head.as_ref().unwrap()
}

fn read_page(replica: &Replica<MemoryStore>, after: Position, page_bytes: usize) -> Vec<Record> {
    replica.store().records_after(&own_catalogue(replica).id(), after, page_bytes).unwrap()
}

fn recount_from_stored_records(replica: &Replica<MemoryStore>) -> Catalogue {
    let mut catalogue = Catalogue::new(own_catalogue(replica).agency.clone());
    for record in &read_page(replica, Position::START, usize::MAX) {
        catalogue.add(record);
    }
    catalogue
}

fn set_digest_of<'a>(records: impl IntoIterator<Item = &'a RecordId>) -> Digest {
    let mut set = SetDigest::empty();
    for record in records {
        set.add(record);
    }
    set.digest()
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn a_node_record_keeps_its_content(addresses in addresses(), millis in 0..u64::MAX / 2) {
        let record = node_record(millis, &addresses);

        prop_assert_eq!(record.addresses(), addresses);
        prop_assert_eq!(record.issued_at(), Timestamp::from_millis(millis));
        prop_assert!(record.verify(&federation()).is_ok());
    }

    #[test]
    fn a_node_record_with_any_bit_flipped_is_refused(
        addresses in addresses(),
        millis in 0..u64::MAX / 2,
        bit in any::<Index>(),
    ) {
        let record = node_record(millis, &addresses);
        let damaged = flip_bit(record.bytes(), bit.index(record.bytes().len() * 8));

        let verified = NodeRecord::decode(damaged).and_then(|read| read.verify(&federation()));

        prop_assert!(verified.is_err());
    }

    #[test]
    fn a_node_record_and_its_summary_rank_alike(millis_a in 0..3_u64, millis_b in 0..3_u64) {
        let a = node_record(millis_a, &["/dns/a/tcp/1".to_owned()]);
        let b = node_record(millis_b, &["/dns/b/tcp/1".to_owned()]);

        prop_assert_eq!(Known::of(&a).is_older_than(&b), a.rank() < b.rank());
        prop_assert_eq!(Known::of(&b).is_older_than(&a), b.rank() < a.rank());
    }

    #[test]
    fn no_bytes_make_a_decoder_panic(bytes in vec(any::<u8>(), 0..600)) {
        run_every_decoder(&bytes);
    }

    #[test]
    fn no_damage_to_an_object_makes_a_decoder_panic(
        object in any::<Index>(),
        overwrites in vec((any::<Index>(), any::<u8>()), 1..6),
        truncation in any::<Option<Index>>(),
    ) {
        let mut bytes = object.get(&one_encoding_of_each_object()).clone();
        for (place, byte) in overwrites {
            *place.get_mut(&mut bytes) = byte;
        }
        if let Some(end) = truncation {
            bytes.truncate(end.index(bytes.len()));
        }

        run_every_decoder(&bytes);
    }

    #[test]
    fn a_description_depends_on_neither_order_nor_repetition(
        (triples, shuffled) in triples_in_two_orders()
    ) {
        let original = Description::new("urn:entity", triples.clone()).unwrap();
        let shuffled_and_doubled = Description::new("urn:entity", [shuffled, triples].concat());

        prop_assert_eq!(shuffled_and_doubled.unwrap().encode(), original.encode());
        prop_assert_eq!(Description::decode(&original.encode()), Ok(original));
    }

    #[test]
    fn a_record_survives_a_round_trip(
        epoch in 0..=EPOCHS_PER_KEY, seq in 1..=SEQS_PER_KEY, title in any::<String>()
    ) {
        let publisher = TestAgency::new(1);
        let statement = dataset("luft", &title);
        let record = publisher.sign_record(Position { epoch, seq }, &statement);

        let decoded = Record::decode(record.bytes().to_vec()).unwrap();

        prop_assert!(decoded.verify(&publisher.agency, &federation()).is_ok());
        prop_assert_eq!(decoded.position(), Position { epoch, seq });
        prop_assert_eq!(decoded.body(), &*statement.body);
        prop_assert_eq!(decoded.entity(), statement.entity(&publisher.id()));
    }

    #[test]
    fn a_head_survives_a_round_trip(
        epoch in 0..=EPOCHS_PER_KEY, seq in 1..=SEQS_PER_KEY, title in any::<String>()
    ) {
        let publisher = TestAgency::new(1);
        let records = [publisher.sign_dataset(Position { epoch, seq }, "luft", &title)];
        let commitment = publisher.commitment(Position { epoch, seq }, HeadId::of(b"x"), &records);
        let head = publisher.sign_commitment(&commitment);

        let decoded = Head::decode(head.bytes().to_vec()).unwrap();

        prop_assert_eq!(decoded.commitment(), commitment);
    }

    #[test]
    fn an_announcement_survives_a_round_trip(
        statements in byte_strings(), head in any::<[u8; 32]>(), records in byte_strings()
    ) {
        let announcement = Announcement { statements, head: head.to_vec(), records };

        prop_assert_eq!(Announcement::decode(&announcement.encode()), Ok(announcement));
    }

    #[test]
    fn a_request_for_records_survives_a_round_trip(
        agency in any::<[u8; 32]>(), positions in sorted_positions()
    ) {
        let request = Request::Records { agency: AgencyId::from_bytes(agency), positions };

        prop_assert_eq!(Request::decode(&request.encode()), Ok(request));
    }

    #[test]
    fn responses_survive_a_round_trip(
        head in vec(any::<u8>(), 32),
        positions in sorted_positions(),
        objects in byte_strings(),
        more in any::<bool>(),
    ) {
        for response in [
            Response::Map { head: head.clone(), positions, more: false },
            Response::Records { head: head.clone(), records: objects.clone() },
            Response::Page(Page { head: head.clone(), records: objects.clone(), more }),
            Response::Heads(vec![AgencyHead { statements: objects, head }]),
        ] {
            prop_assert_eq!(Response::decode(&response.encode()), Ok(response));
        }
    }
}

/// A reader of an agency's records in ascending order, which keeps the newest of each entity.
struct FeedReader {
    cursor: Position,
    newest: BTreeMap<EntityId, RecordId>,
}

impl FeedReader {
    fn new() -> Self {
        Self { cursor: Position::START, newest: BTreeMap::new() }
    }

    /// Reads one page, and returns the number of its records.
    fn read_next_page(&mut self, replica: &Replica<MemoryStore>, page_bytes: usize) -> usize {
        let page = read_page(replica, self.cursor, page_bytes);
        for record in &page {
            assert!(record.position() > self.cursor);
            assert!(record.position() < own_head(replica).position());
            self.cursor = record.position();
            self.newest.insert(record.entity(), record.id());
        }
        page.len()
    }
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 64, failure_persistence: None, ..ProptestConfig::default()
    })]

    #[test]
    fn the_changes_feed_yields_the_live_set_while_the_publisher_writes(
        publications in publications(), page_bytes in 1..3_000_usize
    ) {
        let mut replica = open_publishing_replica();
        let mut reader = FeedReader::new();

        // The reader gets one page after each publication, and the rest at the end.
        for changes in publications {
            publish(&mut replica, &changes);
            reader.read_next_page(&replica, page_bytes);
        }
        while reader.read_next_page(&replica, page_bytes) > 0 {}

        let signed_digest = own_head(&replica).commitment().digest;
        prop_assert_eq!(set_digest_of(reader.newest.values()), signed_digest);
    }

    #[test]
    fn the_running_digest_and_counts_are_those_of_the_records_held(publications in publications()) {
        let mut replica = open_publishing_replica();
        for changes in publications {
            publish(&mut replica, &changes);

            let running = own_catalogue(&replica);
            let recounted = recount_from_stored_records(&replica);
            prop_assert_eq!(&running.set, &recounted.set);
            prop_assert_eq!(running.live_count, recounted.live_count);
            prop_assert_eq!(running.withdrawal_count, recounted.withdrawal_count);
            prop_assert_eq!(running.bytes, recounted.bytes);
            prop_assert!(running.fulfils(own_head(&replica)));
        }
    }
}

/// Returns every variant of `bytes` in which one bit is flipped.
fn with_each_bit_flipped(bytes: &[u8]) -> impl Iterator<Item = (usize, Vec<u8>)> {
    (0..bytes.len() * 8).map(|bit| (bit, flip_bit(bytes, bit)))
}

#[test]
fn a_record_with_any_bit_flipped_is_refused() {
    let publisher = TestAgency::new(1);
    let record = publisher.sign_dataset(position(1), "luft", "Luft");

    for (bit, damaged) in with_each_bit_flipped(record.bytes()) {
        let verified =
            Record::decode(damaged).and_then(|read| read.verify(&publisher.agency, &federation()));
        assert!(verified.is_err(), "accepted with bit {bit} flipped");
    }
}

#[test]
fn a_head_with_any_bit_flipped_is_refused() {
    let publisher = TestAgency::new(1);
    let record = publisher.sign_dataset(position(1), "luft", "Luft");
    let head = publisher.sign_head(position(2), &[record]);

    for (bit, damaged) in with_each_bit_flipped(head.bytes()) {
        let verified =
            Head::decode(damaged).and_then(|read| read.verify(&publisher.agency, &federation()));
        assert!(verified.is_err(), "accepted with bit {bit} flipped");
    }
}

#[test]
fn an_inception_with_any_bit_flipped_is_refused() {
    let inception = &TestAgency::new(1).key_statements()[0];

    for (bit, damaged) in with_each_bit_flipped(inception) {
        assert!(Agency::open(vec![damaged]).is_err(), "accepted with bit {bit} flipped");
    }
}

/// Returns equivalent non-canonical encodings of `bytes`, which must start with an array of fewer
/// than 24 elements.
fn non_canonical_forms(bytes: &[u8]) -> Vec<Vec<u8>> {
    let (&first, rest) = bytes.split_first().unwrap();
    assert!((0x80..0x98).contains(&first), "{first:02x} does not begin a short array");
    let count = first & 0x1f;
    // These are CBOR with a one-byte length, a two-byte length, an indefinite length, a tag before
    // the array, and a trailing byte.
    vec![
        [&[0x98, count], rest].concat(),
        [&[0x99, 0, count], rest].concat(),
        [&[0x9f], rest, &[0xff]].concat(),
        [&[0xc1, first], rest].concat(),
        [&[first], rest, &[0]].concat(),
    ]
}

/// Returns equivalent non-canonical encodings of an object's outer array, if it has one.
fn with_non_canonical_outer_array(object: &[u8]) -> Vec<Vec<u8>> {
    // The array may be preceded by COSE's tag or a message's kind.
    let prefix_bytes = usize::from(object[0] == 0xd2 || object[0] < 9);
    let (prefix, array) = object.split_at(prefix_bytes);
    // A message without fields has a null instead.
    if array == [0xf6] {
        return Vec::new();
    }
    non_canonical_forms(array).iter().map(|form| [prefix, form].concat()).collect()
}

#[test]
fn no_decoder_reads_a_non_canonical_form_of_any_object() {
    for object in one_encoding_of_each_object() {
        for form in with_non_canonical_outer_array(&object) {
            assert!(Record::decode(form.clone()).is_err());
            assert!(Head::decode(form.clone()).is_err());
            assert!(Agency::open(vec![form.clone()]).is_err());
            assert!(Announcement::decode(&form).is_err());
            assert!(Request::decode(&form).is_err());
            assert!(Response::decode(&form).is_err());
            assert!(Description::decode(&form).is_err());
            assert!(Withdrawal::decode(&form).is_err());
            assert!(Catalogue::decode(&form, &federation()).is_err());
        }
    }
}

/// Returns copies of a `COSE_Sign1` with non-canonical encodings of its payload.
fn with_non_canonical_payloads(bytes: &[u8]) -> Vec<Vec<u8>> {
    type Sign1 = (ByteBuf, BTreeMap<u8, u8>, ByteBuf, ByteBuf);
    let (protected, unprotected, payload, signature): Sign1 =
        serde_cbor::from_slice(&bytes[1..]).unwrap();
    // 0xd2 is the CBOR tag of a `COSE_Sign1`, which the line above skips.
    let sign1 = |payload| {
        let parts = (&protected, &unprotected, ByteBuf::from(payload), &signature);
        [vec![0xd2], serde_cbor::to_vec(&parts).unwrap()].concat()
    };
    assert_eq!(sign1(payload.to_vec()), bytes);
    non_canonical_forms(&payload).into_iter().map(sign1).collect()
}

#[test]
fn a_signed_object_with_a_non_canonical_payload_is_not_read() {
    let publisher = TestAgency::new(1);
    let records = [publisher.sign_dataset(position(1), "luft", "Luft")];
    let head = publisher.sign_head(position(2), &records);
    let inception = &publisher.key_statements()[0];

    for form in with_non_canonical_payloads(records[0].bytes()) {
        let refused = Record::decode(form);
        assert!(matches!(refused, Err(RecordError::Codec(_))), "{refused:?}");
    }
    for form in with_non_canonical_payloads(head.bytes()) {
        let refused = Head::decode(form);
        assert!(matches!(refused, Err(HeadError::Codec(_))), "{refused:?}");
    }
    for form in with_non_canonical_payloads(inception) {
        assert!(Agency::open(vec![form]).is_err());
    }
}

/// Returns a signed object after adding Ed25519's group order to the scalar of its signature.
fn add_group_order_to_signature(signed: &[u8]) -> Vec<u8> {
    const ORDER: [u8; 32] = [
        0xed, 0xd3, 0xf5, 0x5c, 0x1a, 0x63, 0x12, 0x58, 0xd6, 0x9c, 0xf7, 0xa2, 0xde, 0xf9, 0xde,
        0x14, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0x10,
    ];
    let mut bytes = signed.to_vec();
    // The signature ends the object, and its last 32 bytes are the little-endian scalar.
    let scalar = bytes.len() - 32;
    let mut carry = 0;
    for (byte, order) in bytes[scalar..].iter_mut().zip(ORDER) {
        let sum = u16::from(*byte) + u16::from(order) + carry;
        *byte = sum.to_le_bytes()[0];
        carry = sum >> 8;
    }
    bytes
}

#[test]
fn a_signature_cannot_be_turned_into_another_valid_one() {
    let publisher = TestAgency::new(1);
    let record = publisher.sign_dataset(position(1), "luft", "Luft");
    // A lax verifier accepts this signature, which would give the same statement another id.
    let altered = Record::decode(add_group_order_to_signature(record.bytes())).unwrap();

    let error = altered.verify(&publisher.agency, &federation()).unwrap_err();

    assert!(matches!(error, RecordError::Signature(_)));
    assert_eq!(error.to_string(), "a record that cannot be verified: the signature does not match");
}

#[test]
fn the_longest_map_fits_into_a_message() {
    // No two of these are consecutive, and every gap takes two bytes.
    let positions = (1..).step_by(128).take(POSITIONS_PER_MAP_MAX).map(position).collect();
    let response = Response::Map { head: vec![0; HEAD_BYTES_MAX], positions, more: true };

    let bytes = response.encode();

    assert!(bytes.len() <= MESSAGE_BYTES_MAX, "{} bytes", bytes.len());
    assert_eq!(Response::decode(&bytes), Ok(response));
}

#[test]
fn a_request_is_read_only_up_to_the_limit_of_its_list() {
    let agency = AgencyId::from_bytes([1; 32]);
    let records =
        |count| Request::Records { agency, positions: (1..).take(count).map(position).collect() };
    let heads = |count| Request::Heads { agencies: vec![agency; count] };
    let summaries = |count| Request::Summaries { buckets: vec![1; count] };

    for (at_limit, over_limit) in [
        (records(POSITIONS_PER_REQUEST_MAX), records(POSITIONS_PER_REQUEST_MAX + 1)),
        (heads(AGENCIES_PER_MESSAGE_MAX), heads(AGENCIES_PER_MESSAGE_MAX + 1)),
        (summaries(BUCKETS), summaries(BUCKETS + 1)),
    ] {
        assert_eq!(Request::decode(&at_limit.encode()), Ok(at_limit));
        assert!(Request::decode(&over_limit.encode()).is_err());
    }
}

#[test]
fn a_response_with_a_list_of_the_wrong_length_is_not_read() {
    let head = AgencyHead { statements: vec![], head: vec![] };
    let too_many_heads = Response::Heads(vec![head; HEADS_PER_MESSAGE_MAX + 1]);
    let too_few_buckets = Response::Buckets(vec![[0; 8]; BUCKETS - 1]);

    assert!(Response::decode(&too_many_heads.encode()).is_err());
    assert!(Response::decode(&too_few_buckets.encode()).is_err());
}

/// Returns the offset of a record's sequence number, if that and its epoch each fit in one byte.
fn offset_of_sequence_number(record: &Record) -> usize {
    let entity = record.entity();
    let entity_at = record.bytes().windows(16).position(|window| window == entity.as_bytes());
    // The entity takes 16 bytes, and the epoch one.
    entity_at.unwrap() + 17
}

#[test]
fn a_record_with_sequence_number_zero_is_refused() {
    let record = TestAgency::new(1).sign_dataset(position(1), "luft", "Luft");
    let mut bytes = record.bytes().to_vec();
    let offset = offset_of_sequence_number(&record);
    assert_eq!(bytes[offset], 1);

    bytes[offset] = 0;
    let refused = Record::decode(bytes);

    assert!(matches!(refused, Err(RecordError::Codec(_))), "{refused:?}");
}
