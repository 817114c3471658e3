//! Signed removals and retractions: their encoding, who can sign one, what it covers, and how many
//! are kept.

use dela_protocol::agency::{Agency, Keys, Signer};
use dela_protocol::edition::{DataFile, Edition, Editions};
use dela_protocol::federation::Federation;
use dela_protocol::file_replicas::wire::{Answer, Question, Reply};
use dela_protocol::id::{EntityId, FederationId, FileId, NodeId, Sha256};
use dela_protocol::key::SecretKey;
use dela_protocol::limits::{
    CHALLENGES_MAX, REMOVAL_MESSAGE_BYTES_MAX, REMOVALS_PER_AGENCY_MAX, STATEMENTS_BYTES_MAX,
};
use dela_protocol::record::Position;
use dela_protocol::removal::confirmation::{Confirmation, Inquiry};
use dela_protocol::removal::retraction::Retraction;
use dela_protocol::removal::wire::{Kind, Message};
use dela_protocol::removal::{Removal, RemovalError, RemovalSet};
use dela_protocol::replica::Replica;
use dela_protocol::store::MemoryStore;
use dela_protocol::time::Timestamp;

const DATASET: EntityId = EntityId::from_bytes([3; 16]);

fn key(number: u8) -> SecretKey {
    SecretKey::from_bytes(&[number; 32])
}

/// Returns keys that use key `number`, and commit to the next number as its successor.
fn keys(number: u8) -> Keys {
    Keys {
        key: key(number).public(),
        next_key_commitment: key(number + 1).public().commitment(),
        recovery_threshold: 0,
        recovery_keys: Vec::new(),
        issued_at: Timestamp::from_millis(1),
    }
}

fn agency(number: u8) -> Agency {
    Agency::open(vec![keys(number).sign_inception(&key(number))]).unwrap()
}

/// Returns an edition whose hash is made from `number`. `issued_at` is in milliseconds.
fn edition(number: usize, issued_at: u64) -> Edition {
    Edition {
        file: FileId::from_bytes(*blake3::hash(number.to_string().as_bytes()).as_bytes()),
        sha256: Sha256::from_bytes([0; 32]),
        bytes: 1,
        media_type: String::new(),
        issued_at: Timestamp::from_millis(issued_at),
        tables: Vec::new(),
    }
}

/// Returns the removal of edition `number` of `a.csv`, which was issued at the time 10.
fn removal(number: usize) -> Removal {
    let at = Timestamp::from_millis(1_790_000_000_000 + u64::try_from(number).unwrap());
    Removal::new(DATASET, "a.csv", &edition(number, 10), at)
}

/// Signs a set as the agency, with key `number`.
fn sign(set: &mut RemovalSet, agency: &Agency, number: u8) {
    let own = Some((agency.clone(), Signer::new(agency, key(number)).unwrap()));
    let federation = Federation::open(FederationId::open("x"));
    let now = Timestamp::from_millis(1);
    Replica::open(MemoryStore::default(), federation, own, 0, now).unwrap().sign_removals(set);
}

/// Returns a set with the removal of edition 0, signed with key `number`.
fn signed(agency: &Agency, number: u8) -> RemovalSet {
    let mut set = RemovalSet::new(agency.clone());
    set.add_own(removal(0));
    sign(&mut set, agency, number);
    set
}

#[test]
fn a_removal_has_a_fixed_encoding_and_covers_no_later_upload() {
    let own = signed(&agency(1), 1);
    let id = agency(1).id();
    let name = blake3::hash(b"a.csv");
    let file = blake3::hash(b"0");
    // The payload is a CBOR array of ten items.
    let payload = [
        &[0x8a, 1, 0x58, 0x20][..],
        id.as_bytes(),
        &[0, 0x50],
        DATASET.as_bytes(),
        &[0x58, 0x20],
        name.as_bytes(),
        &[0x58, 0x20],
        file.as_bytes(),
        &[10, 0x1b],
        &1_790_000_000_000_u64.to_be_bytes(),
        &[0, 0],
    ];
    let payload = payload.concat();
    let bundle = own.bundle();
    assert!(bundle.removals[0].windows(payload.len()).any(|it| it == payload));

    let mut held = RemovalSet::new(agency(1));
    held.merge(&bundle, false).unwrap();
    assert_eq!(RemovalSet::decode(&held.encode()), Ok(own));
    let covers = |name, issued_at| held.covering(DATASET, name, &edition(0, issued_at)).is_some();
    assert_eq!([covers("a.csv", 9), covers("a.csv", 10)], [true; 2]);
    assert_eq!([covers("a.csv", 11), covers("b.csv", 10)], [false; 2]);
}

#[test]
fn only_the_agencys_newest_key_signs_a_removal() {
    let before = agency(1);
    let mut after = agency(1);
    // The agency rotates from key 1 to key 2.
    after.follow(before.sign_rotation(&keys(2), &key(1), &key(2))).unwrap();
    let mut own = signed(&before, 1);
    let mut held = RemovalSet::new(after.clone());
    let mut stale = own.bundle();
    assert_eq!(held.merge(&stale, false), Err(RemovalError::ReplacedKey));
    stale.statements = after.statements().to_vec();
    assert_eq!(held.merge(&stale, false), Err(RemovalError::ReplacedKey));
    let foreign = signed(&agency(7), 7).bundle();
    assert_eq!(held.merge(&foreign, false), Err(RemovalError::OtherAgency));

    sign(&mut own, &after, 2);
    let mut forged = own.bundle();
    *forged.removals[0].last_mut().unwrap() ^= 1;
    assert!(matches!(held.merge(&forged, false), Err(RemovalError::Signature(_))));
    assert_eq!(held.digest(), None);
    // A peer that does not know the new key learns it from the bundle.
    let mut behind = signed(&before, 1);
    behind.merge(&own.bundle(), false).unwrap();
    assert_eq!(behind, own);
}

#[test]
fn ordinary_removals_do_not_push_out_one_of_personal_data_and_a_full_set_fits_a_message() {
    let mut set = RemovalSet::new(agency(1));
    let mut personal = removal(0);
    personal.is_personal_data = true;
    set.add_own(personal);
    for number in 1..=REMOVALS_PER_AGENCY_MAX {
        set.add_own(removal(number));
    }
    let covers = |number| set.covering(DATASET, "a.csv", &edition(number, 10)).is_some();
    // The set is one over its limit, so the oldest ordinary removal has gone.
    assert_eq!([0, 1, 2, REMOVALS_PER_AGENCY_MAX].map(covers), [true, false, true, true]);

    sign(&mut set, &agency(1), 1);
    let mut bundle = set.bundle();
    let encode = |bundle| Message::new(Vec::new(), Some((agency(1).id(), bundle))).encode();
    let full = encode(bundle.clone());
    assert!(full.len() + STATEMENTS_BYTES_MAX < REMOVAL_MESSAGE_BYTES_MAX);
    assert_eq!(Message::decode(&full).unwrap().encode(), full);
    bundle.removals.push(Vec::new());
    assert!(Message::decode(&encode(bundle)).is_err());
}

const fn at(millis: u64) -> Timestamp {
    Timestamp::from_millis(millis)
}

/// Returns a signed set with one removal, a retracted file, and a dataset retracted at the time 20.
fn retracted() -> RemovalSet {
    let mut set = signed(&agency(1), 1);
    let file = Retraction::of_file(DATASET, "old.csv", at(10), true);
    set.retract(&[file, Retraction::of_dataset(DATASET, at(20))], at(21));
    sign(&mut set, &agency(1), 1);
    set
}

/// Returns whether a set leaves an edition in a list that was signed at `signed_at`.
fn leaves(set: &RemovalSet, name: &str, issued_at: u64, signed_at: u64) -> bool {
    let file = DataFile { name: name.to_owned(), editions: vec![edition(77, issued_at)] };
    let mut list = Editions { dataset: DATASET, files: vec![file] };
    set.strip_list(&mut list, at(signed_at)).files.is_empty()
}

#[test]
fn a_retraction_covers_unknown_editions_but_no_later_upload_or_list() {
    let mut held = RemovalSet::new(agency(1));
    held.merge_kind(Kind::Retractions, &retracted().bundle_of(Kind::Retractions), false).unwrap();
    // `old.csv` is retracted up to the time 10, and the dataset's lists up to the time 20.
    assert!(!leaves(&held, "old.csv", 10, 30));
    assert!(leaves(&held, "old.csv", 11, 30));
    assert!(!leaves(&held, "other.csv", 5, 20));
    assert!(leaves(&held, "other.csv", 5, 21), "a restriction can be lifted");
}

#[test]
fn retractions_change_nothing_that_release_0_3_0_receives_or_reads() {
    let with = retracted();
    let without = signed(&agency(1), 1);
    assert_eq!(with.bundle(), without.bundle());
    assert_eq!(with.digest(), without.digest());
    assert_eq!(with.encode(), without.encode());
    let mut held = RemovalSet::new(agency(1));
    assert!(held.merge(&with.bundle_of(Kind::Retractions), false).is_err());
    assert!(held.merge_kind(Kind::Retractions, &with.bundle(), false).is_err());
}

#[test]
fn stored_retractions_keep_their_encoding() {
    let stored = include_bytes!("removals/retractions-1.cbor");
    let mut set = retracted();
    set.note_delivery(FederationId::open("former"), &retracted());
    assert_eq!(set.encode_retractions(), stored);
    assert_eq!(RemovalSet::decode_retractions(stored, Some(&signed(&agency(1), 1))), Ok(set));
}

#[test]
fn only_the_agencys_newest_key_signs_a_retraction() {
    let before = agency(1);
    let mut after = agency(1);
    after.follow(before.sign_rotation(&keys(2), &key(1), &key(2))).unwrap();
    let mut own = retracted();
    let mut held = RemovalSet::new(after.clone());
    let mut merge = |bundle| held.merge_kind(Kind::Retractions, &bundle, false);
    assert_eq!(merge(own.bundle_of(Kind::Retractions)), Err(RemovalError::ReplacedKey));
    sign(&mut own, &after, 2);
    let mut forged = own.bundle_of(Kind::Retractions);
    *forged.removals[0].last_mut().unwrap() ^= 1;
    assert!(matches!(merge(forged), Err(RemovalError::Signature(_))));
    assert_eq!(merge(own.bundle_of(Kind::Retractions)), Ok(()));
    assert_eq!(held.digest_of(Kind::Retractions), own.digest_of(Kind::Retractions));
}

#[test]
fn a_list_that_is_signed_after_the_clock_was_set_back_is_exempt_at_every_node() {
    let mut own = retracted();
    own.exempt_list(DATASET, at(15), at(15));
    sign(&mut own, &agency(1), 1);
    let mut held = retracted();
    // The narrowed retraction stays, even if the earlier one arrives again.
    for sent in [&own, &retracted()] {
        held.merge_kind(Kind::Retractions, &sent.bundle_of(Kind::Retractions), false).unwrap();
        assert!(leaves(&held, "other.csv", 5, 15) && !leaves(&held, "other.csv", 5, 14));
    }
    assert_eq!(held.narrowed_since(&retracted()), [DATASET]);
}

#[test]
fn withdrawals_do_not_push_out_personal_data_and_evicted_ones_are_not_stated_again() {
    let withdrawals: Vec<Retraction> = (100..)
        .take(REMOVALS_PER_AGENCY_MAX + 1)
        .map(|time| {
            Retraction::of_dataset(EntityId::from_bytes(u128::from(time).to_be_bytes()), at(time))
        })
        .collect();
    let mut set = retracted();
    set.retract(&withdrawals, at(5_000));
    assert_eq!(set.retractions().len(), REMOVALS_PER_AGENCY_MAX);
    assert!(!leaves(&set, "old.csv", 10, 30));
    let before = set.clone();
    set.retract(&withdrawals, at(6_000));
    assert_eq!(set, before);
}

#[test]
fn a_hub_can_neither_forge_a_confirmation_nor_reuse_it() {
    let federation = FederationId::open("x");
    // The inquiry is addressed to the node with key 5.
    let inquiry = |seq| {
        let position = Position { epoch: 1, seq };
        let files = vec![edition(0, 10).file; CHALLENGES_MAX];
        let question = Question::Removal { agency: agency(1).id(), position, files };
        Inquiry::new(NodeId::from_bytes(*key(5).public().as_bytes()), question)
    };
    assert_eq!(Inquiry::decode(&inquiry(7).encode()), Ok(inquiry(7)));
    let answer = Answer { agency: agency(2).id(), replies: vec![Reply::Removed; CHALLENGES_MAX] };
    let signed = inquiry(7).confirm(&answer, &key(5), &federation);
    let signed = Confirmation::decode(&signed.encode()).unwrap();
    assert_eq!(inquiry(7).answer_in(&signed, &federation).as_ref(), Some(&answer));

    // The confirmation fits no other inquiry or federation, and no other key can make it.
    assert_eq!(inquiry(8).answer_in(&signed, &federation), None);
    assert_eq!(inquiry(7).answer_in(&signed, &FederationId::open("y")), None);
    let forged = inquiry(7).confirm(&answer, &key(6), &federation);
    assert_eq!(inquiry(7).answer_in(&forged, &federation), None);
}
