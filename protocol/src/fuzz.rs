//! Fuzz harnesses: one function per decoder, which checks its properties on untrusted input.
//!
//! They live here, behind the `fuzz` feature, instead of in the `testnet/fuzz/` folder because they have
//! two callers. The fuzzers in that folder are built in another workspace with other flags, and
//! this crate's tests run every corpus file through the same functions on any toolchain. From here
//! they can also reach the private codec and COSE modules.
//!
//! Invariant: a harness panics only if its decoder breaks a guarantee. The decoder must return,
//! each value must have one encoding, decoded values must be within [limits](crate::limits), and a
//! signature must be valid for only one key, one type and one federation.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_bytes::{ByteArray, ByteBuf};

use crate::agency::{Agency, Keys, Signer};
use crate::campaign::CampaignBody;
use crate::catalogue::Catalogue;
use crate::codec::{self, CodecError};
use crate::cose::{self, Domain};
use crate::counts::Counts;
use crate::dcat::{Agent, Resource};
use crate::description::Description;
use crate::edition::{Editions, is_file_name};
use crate::file_grouping::FileGrouping;
use crate::file_replicas::{Offer, wire as replica_wire};
use crate::handover::Handover;
use crate::head::Head;
use crate::id::{AgencyId, Digest, EntityId, FederationId, FileId, HeadId, NodeId, RecordId};
use crate::key::SecretKey;
use crate::limits::{
    AGENCIES_PER_MESSAGE_MAX, ANNOUNCEMENT_BYTES_MAX, DESCRIPTION_BYTES_MAX, HEAD_BYTES_MAX,
    HEADS_PER_MESSAGE_MAX, MESSAGE_BYTES_MAX, POSITIONS_PER_REQUEST_MAX, PRESENCE_BYTES_MAX,
    RECORD_BYTES_MAX, RECOVERY_KEYS_MAX, STATEMENT_BYTES_MAX, STATEMENTS_MAX, TRIPLES_MAX,
};
use crate::listing::{
    Attachment, ListingBody, MarkBatch, MonthlyOrganisations, OrganisationDecisions,
};
use crate::notice::NoticeBody;
use crate::pieces::{Leaves, PIECE_BYTES, PieceQuestion, QUESTION_BYTES_MAX};
use crate::presence::Presence;
use crate::record::{Position, Record, RecordKind, Statement, Withdrawal};
use crate::removal::confirmation;
use crate::specification::SpecificationBody;
use crate::summary::MonthlySummary;
use crate::table_details::TableDetails;
use crate::time::Timestamp;
use crate::wire::{BUCKETS, Gossip, Request, Response, encode_acts, encode_application};

mod council;
mod removals;
mod replica;

pub use council::{act, card};
pub use removals::removals;
pub use replica::replica;

/// Every harness with its name, which is also the name of its fuzzer and its corpus.
pub const TARGETS: &[Target] = &[
    ("act", act),
    ("agency", agency),
    ("announcement", announcement),
    ("card", card),
    ("catalogue", catalogue),
    ("codec", codec),
    ("cose", cose),
    ("counts", counts),
    ("description", description),
    ("editions", editions),
    ("file_replicas", file_replicas),
    ("head", head),
    ("id", id),
    ("later_bodies", later_bodies),
    ("pieces", pieces),
    ("presence", presence),
    ("record", record),
    ("removals", removals),
    ("replica", replica),
    ("request", request),
    ("response", response),
    ("specification", specification),
    ("withdrawal", withdrawal),
];

/// A name and its function.
pub type Target = (&'static str, fn(&[u8]));

/// The signing time of all fixtures.
const NOW: Timestamp = Timestamp::from_millis(1_790_000_000_123);

/// The IRI of the entity whose records are built from a fuzzer's input.
const IRI: &str = "https://data.example.se/luft";

/// An agency with its key, and a foreign agency and federation. The keys are those of the golden
/// files, so that their contents verify here.
struct Fixture {
    federation: FederationId,
    elsewhere: FederationId,
    agency: Agency,
    signer: Signer,
    key: SecretKey,
    foreign: Agency,
    foreign_key: SecretKey,
}

static FIXTURE: LazyLock<Fixture> = LazyLock::new(|| {
    let federation = FederationId::open("golden");
    let [key, foreign_key] = [1, 7].map(|byte| SecretKey::from_bytes(&[byte; 32]));
    let (agency, signer) = open(&key);
    let (foreign, _) = open(&foreign_key);
    let elsewhere = FederationId::open("elsewhere");
    Fixture { federation, elsewhere, agency, signer, key, foreign, foreign_key }
});

/// Returns the agency whose first key this is.
fn open(key: &SecretKey) -> (Agency, Signer) {
    let inception = Keys {
        key: key.public(),
        next_key_commitment: SecretKey::from_bytes(&[2; 32]).public().commitment(),
        recovery_threshold: 1,
        recovery_keys: [3, 4].map(|byte| SecretKey::from_bytes(&[byte; 32]).public()).into(),
        issued_at: NOW,
    };
    let statements = vec![inception.sign_inception(key)];
    let agency = Agency::open(statements).expect("an inception we signed");
    let signer = Signer::new(&agency, key.clone()).expect("the key we signed with");
    (agency, signer)
}

/// Returns the canonical `COSE_Sign1` with this payload and signature, valid or not.
fn envelope(payload: &[u8], signature: &[u8; 64]) -> Vec<u8> {
    let header: BTreeMap<u8, u8> = BTreeMap::new();
    let protected = ByteBuf::from([0xa1, 0x01, 0x27]);
    let payload = ByteBuf::from(payload);
    let sign1 = codec::encode(&(protected, header, payload, ByteArray::new(*signature)));
    [&[0xd2], &*sign1].concat()
}

/// Checks that the value decoded from `data` encodes to the same bytes, and that `data` is within
/// its size limit.
fn assert_canonical(data: &[u8], written: &[u8], bytes_max: usize) {
    assert!(written == data, "read from one form and written in another");
    assert!(data.len() <= bytes_max, "{} bytes were read, of at most {bytes_max}", data.len());
}

/// Checks that editions have one encoding, and valid file names.
pub fn editions(data: &[u8]) {
    if let Ok(editions) = Editions::decode(data) {
        assert_canonical(data, &editions.encode(), RECORD_BYTES_MAX);
        assert!(editions.files.iter().all(|file| is_file_name(&file.name)));
    }
}

/// Checks that a specification has one encoding, and that its record is valid whatever the body.
pub fn specification(data: &[u8]) {
    let decoded = SpecificationBody::decode(data).ok();
    if let Some(body) = &decoded {
        assert_canonical(data, &body.encode(), RECORD_BYTES_MAX);
    }
    if data.len() > DESCRIPTION_BYTES_MAX {
        return;
    }

    let iri = decoded.as_ref().map(|body| body.iri(&FIXTURE.agency.id()));
    for signed_as in [iri.as_deref().unwrap_or(IRI), IRI] {
        let kind = SpecificationBody::KIND;
        let body = data.to_vec();
        let statement = Statement { iri: signed_as.to_owned(), kind, body };
        let position = Position::START.next();
        let record = Record::sign(&FIXTURE.signer, &FIXTURE.federation, position, &statement, NOW);
        assert_eq!(record.verify(&FIXTURE.agency, &FIXTURE.federation), Ok(()));
        let expected = iri.clone().filter(|iri| iri == signed_as);
        assert_eq!(record.iri(), Ok(expected), "only a body about its own entity counts");
    }
}

/// Checks the input as the body of a campaign, a notice, a monthly summary, a handover and a file
/// grouping.
pub fn later_bodies(data: &[u8]) {
    if data.len() > DESCRIPTION_BYTES_MAX {
        return;
    }

    // A body counts only under the IRI that its fields give, so they are decoded here first.
    if let Ok((specification, title, description, deadline, is_municipal)) =
        codec::decode(data, RECORD_BYTES_MAX)
    {
        let body = CampaignBody { specification, title, description, deadline, is_municipal };
        if let Some(read) = sign_and_read(data, body.statement(), CampaignBody::of) {
            assert_eq!(read, body);
            assert_eq!(read.deadline.len(), "2027-03-31".len(), "the deadline is not a day");
        }
    }

    if let Ok((day, title, text)) = codec::decode(data, RECORD_BYTES_MAX) {
        let body = NoticeBody { day, title, text };
        if let Some(read) = sign_and_read(data, body.statement(), NoticeBody::of) {
            assert_eq!(read, body);
        }
    }

    if let Ok((month, figures, specifications)) = codec::decode(data, RECORD_BYTES_MAX) {
        let body = MonthlySummary { month, figures, specifications };
        let read = sign_and_read(data, body.statement(), MonthlySummary::of);
        assert!(read.is_none_or(|read| read == body && read.month.len() == "2026-12".len()));
    }

    if let Ok((iri, other, copy, accepts)) = codec::decode(data, RECORD_BYTES_MAX) {
        let body = Handover { iri, other, copy, accepts };
        let signer = FIXTURE.agency.id();
        let read = sign_and_read(data, body.statement(&signer), Handover::of);
        assert_eq!(read, (other != signer).then_some(body));
    }

    if let Ok(body) = FileGrouping::decode(data) {
        assert_eq!(sign_and_read(data, body.statement(), FileGrouping::of), Some(body));
    }
    if let Ok(body) = TableDetails::decode(data) {
        assert_eq!(sign_and_read(data, body.statement(), TableDetails::of), Some(body));
    }

    check_listing_body::<MarkBatch>(data);
    check_listing_body::<OrganisationDecisions>(data);
    check_listing_body::<Attachment>(data);
    check_listing_body::<MonthlyOrganisations>(data);
}

fn check_listing_body<T: ListingBody + PartialEq + core::fmt::Debug>(data: &[u8]) {
    if let Some(body) = T::decode(data) {
        assert_eq!(sign_and_read(data, body.statement(), T::of), Some(body));
    }
}

/// Signs a statement and reads its body again. Checks that the body has one encoding and counts
/// only for its own entity, and that the record is valid even if the body is not.
fn sign_and_read<T>(
    data: &[u8],
    statement: Statement,
    read: fn(&Record) -> Option<T>,
) -> Option<T> {
    assert_canonical(data, &statement.body, RECORD_BYTES_MAX);
    let misplaced = Statement { iri: IRI.to_owned(), ..statement.clone() };
    let [statement, misplaced] = [statement, misplaced].map(|candidate| {
        let position = Position::START.next();
        let record = Record::sign(&FIXTURE.signer, &FIXTURE.federation, position, &candidate, NOW);
        assert_eq!(record.verify(&FIXTURE.agency, &FIXTURE.federation), Ok(()));
        let body = read(&record);
        assert_eq!(record.iri(), Ok(body.is_some().then_some(candidate.iri)));
        body
    });
    assert!(misplaced.is_none(), "a body counts for another entity");
    statement
}

/// Checks that counts have one encoding.
pub fn counts(data: &[u8]) {
    if let Ok(counts) = Counts::decode(data) {
        assert_canonical(data, &counts.encode(), RECORD_BYTES_MAX);
    }
}

/// Checks that piece requests have one encoding, and that arbitrary leaves do not match a file's
/// hash.
pub fn pieces(data: &[u8]) {
    if let Ok(question) = PieceQuestion::decode(data) {
        assert_canonical(data, &question.encode(), QUESTION_BYTES_MAX);
    }
    let pieces = u64::try_from(data.len() / 32).unwrap_or(u64::MAX);
    let read = Leaves::read(data, &FileId::from_bytes([7; 32]), pieces * PIECE_BYTES);
    assert!(read.is_none_or(|_| pieces <= 1), "leaves of a file that is none");
}

/// Checks that offers and messages about replicas have one encoding, and that no proof is valid for
/// an arbitrary hash.
pub fn file_replicas(data: &[u8]) {
    if let Ok(offer) = Offer::decode(data) {
        assert_canonical(data, &offer.encode(), RECORD_BYTES_MAX);
    }
    if let Ok(question) = replica_wire::Question::decode(data) {
        assert_canonical(data, &question.encode(), replica_wire::QUESTION_BYTES_MAX);
    }
    if let Ok(message) = crate::removal::wire::Message::decode(data) {
        assert_canonical(data, &message.encode(), crate::limits::REMOVAL_MESSAGE_BYTES_MAX);
    }
    if let Ok(inquiry) = confirmation::Inquiry::decode(data) {
        assert_canonical(data, &inquiry.encode(), confirmation::INQUIRY_BYTES_MAX);
    }
    if let Ok(signed) = confirmation::Confirmation::decode(data) {
        assert_canonical(data, &signed.encode(), confirmation::CONFIRMATION_BYTES_MAX);
    }

    let Ok(answer) = replica_wire::Answer::decode(data) else { return };
    assert_canonical(data, &answer.encode(), replica_wire::ANSWER_BYTES_MAX);
    for reply in answer.replies {
        let replica_wire::Reply::Proof(proof) = reply else { continue };
        for (bytes, chunk) in [(0, 0), (1, 0), (1_025, 1), (u64::MAX, u32::MAX)] {
            assert!(!proof.verify(&FileId::from_bytes([7; 32]), bytes, chunk), "a forged proof");
        }
    }
}

/// Checks that presence messages and role messages have one encoding.
pub fn presence(data: &[u8]) {
    if let Ok(role) = crate::hubs::RoleMessage::decode(data) {
        assert_canonical(data, &role.encode(), crate::limits::ROLE_MESSAGE_BYTES_MAX);
    }
    if let Ok(presence) = Presence::decode(data) {
        assert_canonical(data, &presence.encode(), PRESENCE_BYTES_MAX);
    }
}

/// Checks that a request has one encoding, and that its lists are within their limits.
pub fn request(data: &[u8]) {
    let Ok(request) = Request::decode(data) else { return };
    let encoded = request.encode();
    assert_eq!(encoded, data, "another form of the same request");
    if let Request::Membership(_) = request {
        return; // Its fields follow two bytes for the kind.
    }

    // The byte for the kind is not counted.
    assert_canonical(data, &encoded, MESSAGE_BYTES_MAX + 1);
    let (count, count_max) = match &request {
        Request::Summaries { buckets } => (buckets.len(), BUCKETS),
        Request::Heads { agencies } => (agencies.len(), AGENCIES_PER_MESSAGE_MAX),
        Request::Records { positions, .. } => (positions.len(), POSITIONS_PER_REQUEST_MAX),
        Request::Status { .. }
        | Request::Since { .. }
        | Request::Map { .. }
        | Request::Membership(_) => (0, 0),
    };
    assert!(count <= count_max, "a list of {count}, of at most {count_max}");
}

/// Checks that a response has one encoding, and that its lists are within their limits.
pub fn response(data: &[u8]) {
    let Ok(response) = Response::decode(data) else { return };
    let encoded = response.encode();
    assert_eq!(encoded, data, "another form of the same response");
    if let Response::Membership(_) = response {
        return; // Its fields follow two bytes for the kind.
    }
    assert_canonical(data, &encoded, MESSAGE_BYTES_MAX + 1);
    if let Response::Heads(heads) = &response {
        assert!(heads.len() <= HEADS_PER_MESSAGE_MAX);
    }
    if let Response::Buckets(buckets) = &response {
        assert_eq!(buckets.len(), BUCKETS);
    }
}

/// Checks that a gossip message has one encoding, and is within its limits.
pub fn announcement(data: &[u8]) {
    let Ok(gossip) = Gossip::decode(data) else { return };
    let (bytes, statements) = match &gossip {
        Gossip::Announcement(announcement) => (announcement.encode(), &announcement.statements),
        Gossip::Fork(proof) => (proof.encode(), &proof.statements),
        Gossip::Acts(acts) => (encode_acts(acts), &Vec::new()),
        Gossip::Application(card) => (encode_application(card), &Vec::new()),
    };
    assert_canonical(data, &bytes, ANNOUNCEMENT_BYTES_MAX);
    assert!(statements.len() <= STATEMENTS_MAX);
}

/// Checks the input as a whole record, as a record's payload, and as its body.
pub fn record(data: &[u8]) {
    check_record_bytes(data);
    if check_record_bytes(&envelope(data, &[0; 64])) {
        check_only_true_signature_holds(Domain::Record, data, |bytes| {
            let record = Record::decode(bytes).expect("the signature does not affect decoding");
            record.verify(&FIXTURE.agency, &FIXTURE.federation).is_ok()
        });
    }
    if data.len() <= DESCRIPTION_BYTES_MAX {
        check_record_body(data);
    }
}

/// Checks the bytes as a record, and returns whether they decode.
fn check_record_bytes(bytes: &[u8]) -> bool {
    let Ok(record) = Record::decode(bytes.to_vec()) else { return false };
    assert_canonical(bytes, record.bytes(), RECORD_BYTES_MAX);
    assert_eq!(record.id(), RecordId::of(bytes));
    assert!(record.position() > Position::START);
    assert!(record.verify(&FIXTURE.foreign, &FIXTURE.federation).is_err());
    assert!(record.verify(&FIXTURE.agency, &FIXTURE.elsewhere).is_err());
    if record.verify(&FIXTURE.agency, &FIXTURE.federation).is_ok() {
        assert_eq!(record.agency(), FIXTURE.agency.id());
        let iri = record.iri().expect("a verified body can be decoded");
        let is_named =
            iri.is_none_or(|iri| EntityId::of(&record.agency(), &iri) == record.entity());
        assert!(is_named, "a record about something else than its body");
    }
    true
}

/// Checks that a record of each kind is valid exactly if the body has that kind's format and
/// describes the record's entity.
fn check_record_body(body: &[u8]) {
    let description = Description::decode(body);
    let withdrawal = Withdrawal::decode(body);
    // Signing takes a hundred times as long as rejecting a malformed body.
    if description.is_err() && withdrawal.is_err() && !body.len().is_multiple_of(16) {
        return;
    }

    let is_own_description = description.is_ok_and(|decoded| decoded.iri() == IRI);
    let is_own_withdrawal = withdrawal.is_ok_and(|decoded| decoded.iri == IRI);
    let kinds = [
        (RecordKind::Dataset, is_own_description),
        (RecordKind::Withdrawal, is_own_withdrawal),
        (RecordKind::Later(200), true),
    ];
    for (kind, is_valid) in kinds {
        let statement = Statement { iri: IRI.to_owned(), kind, body: body.to_vec() };
        let position = Position::START.next();
        let record = Record::sign(&FIXTURE.signer, &FIXTURE.federation, position, &statement, NOW);
        let verified = record.verify(&FIXTURE.agency, &FIXTURE.federation);
        assert_eq!(verified.is_ok(), is_valid, "{kind:?}: {verified:?}");
        assert_eq!(record.body(), body);
    }
}

/// Checks that a payload can be valid only if it is signed with our key, for our federation and as
/// this type.
fn check_only_true_signature_holds(
    domain: Domain,
    payload: &[u8],
    is_accepted: impl Fn(Vec<u8>) -> bool,
) {
    let other_domain = if domain == Domain::Head { Domain::Record } else { Domain::Head };
    let Fixture { federation, elsewhere, key, foreign_key, .. } = &*FIXTURE;
    let sign = |key, domain, scope| cose::sign(key, domain, scope, payload);

    let honest = sign(key, domain, federation);
    let is_honest_accepted = is_accepted(honest.clone());
    for forged in [
        sign(foreign_key, domain, federation),
        sign(key, other_domain, federation),
        sign(key, domain, elsewhere),
        envelope(payload, &[0; 64]),
    ] {
        assert!(!is_accepted(forged), "a signature that is not the agency's was accepted");
    }
    if is_honest_accepted && let Some((last, rest)) = honest.split_last() {
        assert!(!is_accepted([rest, &[last ^ 1]].concat()), "a damaged signature was accepted");
    }
}

/// Checks the input as a whole head, and as a head's payload.
pub fn head(data: &[u8]) {
    check_head_bytes(data);
    if check_head_bytes(&envelope(data, &[0; 64])) {
        check_only_true_signature_holds(Domain::Head, data, |bytes| {
            let head = Head::decode(bytes).expect("the signature does not affect decoding");
            head.verify(&FIXTURE.agency, &FIXTURE.federation).is_ok()
        });
    }
}

fn check_head_bytes(bytes: &[u8]) -> bool {
    let Ok(head) = Head::decode(bytes.to_vec()) else { return false };
    assert_canonical(bytes, head.bytes(), HEAD_BYTES_MAX);
    assert_eq!((head.rank().position, head.rank().id), (head.position(), HeadId::of(bytes)));
    assert_eq!(head.commitment().position, head.position());
    assert!(head.verify(&FIXTURE.foreign, &FIXTURE.federation).is_err());
    assert!(head.verify(&FIXTURE.agency, &FIXTURE.elsewhere).is_err());
    let _ = head.verify(&FIXTURE.agency, &FIXTURE.federation);
    true
}

/// Checks the input as one key statement, as a statement's payload, and as several statements with
/// two-byte length prefixes.
pub fn agency(data: &[u8]) {
    check_statements(vec![data.to_vec()]);
    let anywhere = &FederationId::ANY;
    let signed = cose::sign(&FIXTURE.key, Domain::Inception, anywhere, data);
    if check_statements(vec![signed]) {
        let Fixture { federation, key, foreign_key, .. } = &*FIXTURE;
        for forged in [
            cose::sign(foreign_key, Domain::Inception, anywhere, data),
            cose::sign(key, Domain::Inception, federation, data),
            cose::sign(key, Domain::Head, anywhere, data),
        ] {
            assert!(!check_statements(vec![forged]), "a forged inception was accepted");
        }
    }

    check_statements(split_length_prefixed(data));
}

/// Splits bytes into parts that each follow a two-byte length. The last part may be cut short.
fn split_length_prefixed(mut bytes: &[u8]) -> Vec<Vec<u8>> {
    let mut parts = Vec::new();
    while let Some((prefix, rest)) = bytes.split_first_chunk() {
        let length = usize::from(u16::from_be_bytes(*prefix)).min(rest.len());
        let (part, rest) = rest.split_at(length);
        parts.push(part.to_vec());
        bytes = rest;
    }
    parts
}

/// Returns whether the statements are accepted, and checks the agency's invariants if they are.
fn check_statements(statements: Vec<Vec<u8>>) -> bool {
    let sent = statements.clone();
    let Ok(agency) = Agency::open(statements) else { return false };
    assert_eq!(agency.statements(), sent);
    assert!(sent.len() <= STATEMENTS_MAX);
    assert!(sent.iter().all(|statement| statement.len() <= STATEMENT_BYTES_MAX));
    let first = sent.first().expect("an agency has an inception");
    assert_eq!(agency.id(), AgencyId::of_inception(first));
    for (keys, _) in agency.history() {
        assert!(keys.recovery_keys.len() <= RECOVERY_KEYS_MAX);
        assert!(usize::from(keys.recovery_threshold) <= keys.recovery_keys.len());
    }
    true
}

/// Checks that a description has one encoding, and that all its readers accept it.
pub fn description(data: &[u8]) {
    let Ok(description) = Description::decode(data) else { return };
    assert_canonical(data, &description.encode(), DESCRIPTION_BYTES_MAX);
    assert!(description.triples().count() <= TRIPLES_MAX);
    for (subject, predicate, object) in description.triples() {
        let objects = description.objects(subject, predicate);
        assert!(objects.binary_search(object).is_ok(), "a value that cannot be found again");
    }
    let triples = description.triples().map(|(subject, predicate, object)| {
        (subject.clone(), predicate.to_owned(), object.clone())
    });
    let rebuilt = Description::new(description.iri(), triples);
    assert_eq!(rebuilt.as_ref(), Ok(&description), "the same triples make another description");
    let resource = Resource::of(&description);
    assert_eq!(resource.iri, description.iri());
    drop((resource.title_in(&["sv", "en"]).map(str::to_owned), Agent::of(&description)));
}

/// Checks that a withdrawal's body has one encoding.
pub fn withdrawal(data: &[u8]) {
    if let Ok(withdrawal) = Withdrawal::decode(data) {
        assert_canonical(data, &withdrawal.encode(), RECORD_BYTES_MAX);
    }
}

/// Checks that a `COSE_Sign1` with any payload has one encoding.
pub fn cose(data: &[u8]) {
    for bytes_max in [HEAD_BYTES_MAX, RECORD_BYTES_MAX] {
        let Ok(opened) = cose::open(data, bytes_max) else { continue };
        assert_canonical(data, &envelope(&opened.payload, &opened.signature), bytes_max);
        assert!(cose::open(&[data, &[0]].concat(), RECORD_BYTES_MAX).is_err());
    }
}

/// Checks the codec with each shape of value that the protocol uses.
pub fn codec(data: &[u8]) {
    strict::<u64>(data);
    strict::<(u8, Option<String>, bool)>(data);
    strict::<Vec<ByteBuf>>(data);
    strict::<Vec<(u32, u64)>>(data);
    strict::<(ByteArray<8>, BTreeMap<u8, u8>)>(data);
    strict::<Vec<Vec<Option<AgencyId>>>>(data);
}

/// Checks that each value has one encoding, and that no encoding is a prefix of another.
fn strict<T: Serialize + DeserializeOwned>(data: &[u8]) {
    const MAX: usize = 4096;
    let Ok(value) = codec::decode::<T>(data, MAX) else { return };
    assert_canonical(data, &codec::encode(&value), MAX);
    let (_, shorter) = data.split_last().expect("empty input does not decode");
    assert!(codec::decode::<T>(shorter, MAX).is_err(), "read without its last byte");
    assert!(codec::decode::<T>(&[data, &[0]].concat(), MAX + 1).is_err(), "read with one more");
    let too_large = codec::decode::<T>(data, data.len() - 1).err();
    assert!(matches!(too_large, Some(CodecError::TooLarge { .. })), "{too_large:?}");
}

/// Checks that a saved catalogue survives a round trip.
pub fn catalogue(data: &[u8]) {
    if let Ok(catalogue) = Catalogue::decode(data, &FIXTURE.federation) {
        let saved = catalogue.encode();
        // The encoding is shorter if an invalid head was dropped.
        assert!(saved == data || saved.len() < data.len(), "saved in another form");
        assert_eq!(Catalogue::decode(&saved, &FIXTURE.federation).as_ref(), Ok(&catalogue));
        let has_head = catalogue.head.is_some() || catalogue.claimed.is_some();
        let elsewhere = Catalogue::decode(data, &FIXTURE.elsewhere);
        assert!(!has_head || elsewhere.is_ok_and(|decoded| decoded.head.is_none()));
        assert_eq!(
            catalogue.is_complete(),
            (catalogue.head.is_some() && catalogue.claimed.is_none())
        );
    }
}

/// Checks that identifiers and times survive a round trip through text.
pub fn id(data: &[u8]) {
    let Ok(text) = core::str::from_utf8(data) else { return };
    let lower = text.to_ascii_lowercase();
    macro_rules! one_text {
        ($($name:ident),*) => {$(
            if let Ok(id) = text.parse::<$name>() {
                assert_eq!(id.to_string(), lower);
                assert_eq!(text.len(), $name::BYTES * 2);
                assert!(lower.starts_with(&id.short()));
            }
        )*};
    }
    one_text!(AgencyId, Digest, EntityId, FederationId, HeadId, NodeId, RecordId);
    if let Some(moment) = Timestamp::parse_rfc3339(text) {
        assert_eq!(Timestamp::parse_rfc3339(&moment.to_string()), Some(moment));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn decode_hex(text: &str) -> Vec<u8> {
        let digits: String = text.split_whitespace().collect();
        data_encoding::HEXLOWER.decode(digits.as_bytes()).unwrap()
    }

    /// Otherwise no fuzzer would get past a signature.
    #[test]
    fn the_golden_files_are_signed_by_the_fixture_agency() {
        let record = decode_hex(include_str!("../tests/golden/record-dataset.hex"));
        let record = Record::decode(record).unwrap();
        record.verify(&FIXTURE.agency, &FIXTURE.federation).unwrap();
        let head = Head::decode(decode_hex(include_str!("../tests/golden/head.hex"))).unwrap();
        head.verify(&FIXTURE.agency, &FIXTURE.federation).unwrap();
    }

    #[test]
    fn the_check_for_canonical_bytes_can_fail() {
        let bytes_max = 1;
        let reencoded_differently = || assert_canonical(b"a", b"b", bytes_max);
        let too_long = || assert_canonical(b"ab", b"ab", bytes_max);

        std::panic::catch_unwind(reencoded_differently).unwrap_err();
        std::panic::catch_unwind(too_long).unwrap_err();
    }

    #[test]
    fn the_check_for_signatures_catches_a_verifier_that_accepts_anything() {
        let accept_anything = |_| true;
        std::panic::catch_unwind(|| {
            check_only_true_signature_holds(Domain::Record, b"", accept_anything);
        })
        .unwrap_err();
    }
}
