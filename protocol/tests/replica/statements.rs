//! Tests of key statements that reach nodes differently: in another form, partially, late, or from
//! a chain that was superseded.

use dela_protocol::agency::{Agency, Keys, Signer};
use dela_protocol::catalogue::Catalogue;
use dela_protocol::federation::charter::Guests;
use dela_protocol::federation::decision::Disposition;
use dela_protocol::fork::Fork;
use dela_protocol::head::{Commitment, Head};
use dela_protocol::id::{FederationId, HeadId};
use dela_protocol::key::SecretKey;
use dela_protocol::record::Position;
use dela_protocol::replica::Verdict;
use dela_protocol::set_digest::SetDigest;
use dela_protocol::store::MemoryStore;
use dela_protocol::time::Timestamp;
use dela_protocol::wire::Announcement;

use super::harness::{BERG, LUFT, SKOG, VATTEN, node};
use super::membership::{MINUTES, next, revoke, rotate, shown, town_with_berg, town_with_dataset};
use crate::agencies::{Scribe, dataset};

fn secret(byte: u8) -> SecretKey {
    SecretKey::from_bytes(&[byte; 32])
}

/// A node that knows the agency could accept its statements without verifying them. A new node to
/// which it forwarded them could not, and would give it a strike.
#[test]
fn records_that_a_newcomer_would_refuse_are_not_forwarded() {
    let mut town = town_with_dataset(Guests::Read);
    let agency = rotate(&mut town, LUFT);
    town.pass(MINUTES);
    let before = town.head(VATTEN, LUFT).unwrap();
    let signer = Signer::new(&agency, next(LUFT)).unwrap();
    let own = Scribe { agency: agency.clone(), signer };
    let later = Position { seq: before.position().seq + 1, ..before.position() };
    let records = town.held(VATTEN, LUFT);
    let commitment = own.commitment(later, before.id(), &records);
    let federation = town.replicas[LUFT].federation().id();
    let head = Head::sign(&own.signer, &federation, &commitment).bytes().to_vec();
    let told = |statements: Vec<Vec<u8>>| Announcement {
        statements,
        head: head.clone(),
        records: Vec::new(),
    };
    let mut passed_on = |told: Announcement| town.announced_by(node(SKOG), VATTEN, told.encode());

    // The signature of the rotation is corrupted.
    let mut unsigned = agency.statements().to_vec();
    *unsigned[1].last_mut().unwrap() ^= 1;
    assert!(agency.has_stated(&unsigned), "it says the same");
    assert_eq!(passed_on(told(unsigned)), Verdict::Reject);

    // The rotation is missing.
    let part = agency.statements()[..1].to_vec();
    assert_eq!(passed_on(told(part)), Verdict::Reject);

    let whole = told(agency.statements().to_vec());
    assert_eq!(passed_on(whole), Verdict::Accept);
}

#[test]
fn a_node_that_missed_a_key_rotation_gets_the_pinned_catalogue() {
    let mut town = town_with_berg();
    for other in [LUFT, SKOG, BERG] {
        town.disconnect(VATTEN, other);
    }
    rotate(&mut town, BERG);
    town.publish(BERG, vec![dataset("mer", "Mer")]);
    town.pass(MINUTES);
    revoke(&mut town, BERG, Disposition::Keep);
    for other in [LUFT, SKOG, VATTEN] {
        town.disconnect(BERG, other);
    }
    assert_eq!(shown(&town, VATTEN, BERG), 1, "it holds what was before");
    town.connect(VATTEN, LUFT);
    town.pass(MINUTES);
    assert_eq!(shown(&town, VATTEN, BERG), 2);
    assert_eq!(town.head(VATTEN, BERG), town.head(LUFT, BERG));
}

#[test]
fn a_node_that_blocks_a_pinned_member_has_the_same_root() {
    let mut town = town_with_berg();
    rotate(&mut town, BERG);
    town.pass(MINUTES);
    revoke(&mut town, BERG, Disposition::Keep);
    for other in [LUFT, SKOG, VATTEN] {
        town.disconnect(BERG, other);
    }
    town.restart(VATTEN, MemoryStore::lose);
    town.block(VATTEN, &[BERG]);
    town.connect(VATTEN, LUFT);
    town.pass(MINUTES);
    assert_eq!(shown(&town, VATTEN, BERG), 0);
    assert_eq!(town.replicas[VATTEN].root(), town.replicas[LUFT].root());
}

/// Otherwise an agency that forks and then recovers its key would make every node set its store
/// aside at the next start.
#[test]
fn a_saved_catalogue_opens_without_the_heads_of_an_overruled_chain() {
    // Key 201 is the first, 202 the next, 203 the recovery key, and 204 the recovered key.
    let keys = |key: &SecretKey| Keys {
        key: key.public(),
        next_key_commitment: secret(202).public().commitment(),
        recovery_threshold: 1,
        recovery_keys: vec![secret(203).public()],
        issued_at: Timestamp::from_millis(1),
    };

    let began = Agency::open(vec![keys(&secret(201)).sign_inception(&secret(201))]).unwrap();
    let follow = |statement| {
        let mut agency = began.clone();
        agency.follow(statement).unwrap();
        agency
    };
    let rotation = began.sign_rotation(&keys(&secret(202)), &secret(201), &secret(202));
    let rotated = follow(rotation);
    let recovered = follow(began.sign_recovery(&keys(&secret(204)), &[secret(203)]));

    let federation = FederationId::open("prov");
    let signer = Signer::new(&rotated, secret(202)).unwrap();
    // The argument only makes the heads differ. Both are at one position, which is a fork.
    let head = |seq| {
        let commitment = Commitment {
            position: Position { epoch: 0, seq: 7 },
            floor: 0,
            live_count: seq,
            withdrawal_count: 0,
            digest: SetDigest::empty().digest(),
            previous: HeadId::NONE,
            issued_at: Timestamp::from_millis(2),
            bytes: 0,
            heartbeat_by: Timestamp::from_millis(3),
        };
        Head::sign(&signer, &federation, &commitment)
    };

    let fork = Fork::between(&head(1), &head(2)).unwrap();
    let held = Catalogue {
        agency: recovered,
        head: Some(head(1)),
        fork: Some(fork),
        ..Catalogue::new(rotated)
    };

    let opened = Catalogue::decode(&held.encode(), &federation).unwrap();
    assert_eq!((opened.agency, opened.head, opened.fork), (held.agency, None, None));
}
