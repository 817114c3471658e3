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
use dela_protocol::removal::wire::{Bundle, Kind, Message};
use dela_protocol::removal::{Removal, RemovalError, RemovalSet};
use dela_protocol::replica::Replica;
use dela_protocol::store::MemoryStore;
use dela_protocol::time::Timestamp;

const DATASET: EntityId = EntityId::from_bytes([3; 16]);

/// The number of the key with which `agency(1)` starts.
const FIRST_KEY: u8 = 1;

/// The last argument of a merge.
const FROM_PEER: bool = false;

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
fn sign_with_key(set: &mut RemovalSet, agency: &Agency, number: u8) {
    let own = Some((agency.clone(), Signer::new(agency, key(number)).unwrap()));
    let federation = Federation::open(FederationId::open("x"));
    let now = Timestamp::from_millis(1);
    Replica::open(MemoryStore::default(), federation, own, 0, now).unwrap().sign_removals(set);
}

/// Returns a set with the removal of edition 0, signed with key `number`.
fn set_with_one_removal(agency: &Agency, number: u8) -> RemovalSet {
    let mut set = RemovalSet::new(agency.clone());
    set.add_own(removal(0));
    sign_with_key(&mut set, agency, number);
    set
}

/// Returns agency 1 after it has rotated from key 1 to key 2.
fn agency_rotated_to_key_2() -> Agency {
    let mut rotated = agency(1);
    rotated.follow(agency(1).sign_rotation(&keys(2), &key(1), &key(2))).unwrap();
    rotated
}

fn with_damaged_signature(mut bundle: Bundle) -> Bundle {
    *bundle.removals[0].last_mut().unwrap() ^= 1;
    bundle
}

/// Returns a signed set that removes an edition of a file.
fn set_that_removes(name: &str, edition: &Edition, removed_at: u64) -> RemovalSet {
    let mut set = RemovalSet::new(agency(1));
    set.add_own(Removal::new(DATASET, name, edition, at_millis(removed_at)));
    sign_with_key(&mut set, &agency(1), FIRST_KEY);
    set
}

/// Returns the set of a peer that has received the removals of `own`.
fn received_by_peer(own: &RemovalSet) -> RemovalSet {
    let mut held = RemovalSet::new(agency(1));
    held.merge(&own.bundle(), FROM_PEER).unwrap();
    held
}

#[test]
fn a_removal_has_a_fixed_encoding() {
    let removed_at = 1_790_000_000_000_u64;
    let issued_at = 10;
    let set = set_that_removes("a.csv", &edition(0, issued_at.into()), removed_at);

    let signed_removal = &set.bundle().removals[0];

    let array_of_ten: &[u8] = &[0x8a];
    let (string_of_32_bytes, string_of_16_bytes, integer_of_8_bytes) = (&[0x58, 0x20], 0x50, 0x1b);
    let cbor = [
        array_of_ten,
        &[1],
        string_of_32_bytes,
        agency(1).id().as_bytes(),
        &[0, string_of_16_bytes],
        DATASET.as_bytes(),
        string_of_32_bytes,
        blake3::hash(b"a.csv").as_bytes(),
        string_of_32_bytes,
        blake3::hash(b"0").as_bytes(), // The content of edition 0.
        &[issued_at, integer_of_8_bytes],
        &removed_at.to_be_bytes(),
        &[0, 0],
    ]
    .concat();
    assert!(signed_removal.windows(cbor.len()).any(|window| window == cbor));
}

#[test]
fn a_received_removal_is_stored_unchanged() {
    let own = set_with_one_removal(&agency(1), FIRST_KEY);

    let stored = received_by_peer(&own).encode();

    assert_eq!(RemovalSet::decode(&stored), Ok(own));
}

#[test]
fn a_removal_covers_no_later_upload_and_no_other_file() {
    let uploaded_at = |millis| edition(0, millis);
    let own = set_that_removes("a.csv", &uploaded_at(10), 1_790_000_000_000);

    let held = received_by_peer(&own);

    assert!(held.covering(DATASET, "a.csv", &uploaded_at(9)).is_some());
    assert!(held.covering(DATASET, "a.csv", &uploaded_at(10)).is_some());
    assert!(held.covering(DATASET, "a.csv", &uploaded_at(11)).is_none());
    assert!(held.covering(DATASET, "b.csv", &uploaded_at(10)).is_none());
}

#[test]
fn a_removal_signed_with_a_replaced_key_is_refused() {
    let old_key = 1;
    let mut stale = set_with_one_removal(&agency(1), old_key).bundle();
    let mut held = RemovalSet::new(agency_rotated_to_key_2());

    let with_old_statements = held.merge(&stale, FROM_PEER);
    stale.statements = agency_rotated_to_key_2().statements().to_vec();
    let with_new_statements = held.merge(&stale, FROM_PEER);

    assert_eq!(with_old_statements, Err(RemovalError::ReplacedKey));
    assert_eq!(with_new_statements, Err(RemovalError::ReplacedKey));
    assert_eq!(held.digest(), None);
}

#[test]
fn a_removal_of_another_agency_is_refused() {
    let foreign = set_with_one_removal(&agency(7), 7).bundle();
    let mut held = RemovalSet::new(agency_rotated_to_key_2());

    let merged = held.merge(&foreign, FROM_PEER);

    assert_eq!(merged, Err(RemovalError::OtherAgency));
    assert_eq!(held.digest(), None);
}

#[test]
fn a_removal_with_a_damaged_signature_is_refused() {
    let (old_key, new_key) = (1, 2);
    let mut own = set_with_one_removal(&agency(1), old_key);
    sign_with_key(&mut own, &agency_rotated_to_key_2(), new_key);
    let mut held = RemovalSet::new(agency_rotated_to_key_2());

    let merged = held.merge(&with_damaged_signature(own.bundle()), FROM_PEER);

    assert!(matches!(merged, Err(RemovalError::Signature(_))));
    assert_eq!(held.digest(), None);
}

#[test]
fn a_peer_learns_the_agencys_new_key_from_its_removals() {
    let (old_key, new_key) = (1, 2);
    let mut own = set_with_one_removal(&agency(1), old_key);
    let mut peer = own.clone();
    sign_with_key(&mut own, &agency_rotated_to_key_2(), new_key);

    peer.merge(&own.bundle(), FROM_PEER).unwrap();

    assert_eq!(peer, own);
}

#[test]
fn a_full_set_drops_its_oldest_ordinary_removal_and_still_fits_a_message() {
    let mut set = RemovalSet::new(agency(1));
    let mut personal_data = removal(0);
    personal_data.is_personal_data = true;
    set.add_own(personal_data);

    for number in 1..=REMOVALS_PER_AGENCY_MAX {
        set.add_own(removal(number));
    }

    assert!(has_removal(&set, 0), "the oldest, but of personal data");
    assert!(!has_removal(&set, 1), "the oldest ordinary one");
    assert!(has_removal(&set, 2));
    assert!(has_removal(&set, REMOVALS_PER_AGENCY_MAX));

    sign_with_key(&mut set, &agency(1), FIRST_KEY);
    let full_message = encode_message(set.bundle());
    assert!(full_message.len() + STATEMENTS_BYTES_MAX < REMOVAL_MESSAGE_BYTES_MAX);
    assert_eq!(Message::decode(&full_message).unwrap().encode(), full_message);

    let mut one_too_many = set.bundle();
    one_too_many.removals.push(Vec::new());
    assert!(Message::decode(&encode_message(one_too_many)).is_err());
}

/// Returns whether a set has `removal(number)`.
fn has_removal(set: &RemovalSet, number: usize) -> bool {
    set.covering(DATASET, "a.csv", &edition(number, 10)).is_some()
}

fn encode_message(bundle: Bundle) -> Vec<u8> {
    Message::new(Vec::new(), Some((agency(1).id(), bundle))).encode()
}

const fn at_millis(millis: u64) -> Timestamp {
    Timestamp::from_millis(millis)
}

/// In `set_with_retractions`, the time up to which the editions of `old.csv` are retracted.
const OLD_CSV_RETRACTED_AT: u64 = 10;

/// In `set_with_retractions`, the time up to which the dataset's lists of editions are retracted.
const DATASET_RETRACTED_AT: u64 = 20;

/// Returns a signed set with one removal, a retracted file of personal data and a retracted dataset.
fn set_with_retractions() -> RemovalSet {
    let mut set = set_with_one_removal(&agency(1), FIRST_KEY);
    let file = Retraction::of_file(DATASET, "old.csv", at_millis(OLD_CSV_RETRACTED_AT), true);
    let dataset = Retraction::of_dataset(DATASET, at_millis(DATASET_RETRACTED_AT));
    set.retract(&[file, dataset], at_millis(21));
    sign_with_key(&mut set, &agency(1), FIRST_KEY);
    set
}

fn receive_retractions(held: &mut RemovalSet, sent: &RemovalSet) {
    held.merge_kind(Kind::Retractions, &sent.bundle_of(Kind::Retractions), FROM_PEER).unwrap();
}

/// Returns whether a set strips an unknown edition from a list that was signed at `signed_at`.
fn strips_edition(set: &RemovalSet, name: &str, issued_at: u64, signed_at: u64) -> bool {
    let file = DataFile { name: name.to_owned(), editions: vec![edition(77, issued_at)] };
    let mut list = Editions { dataset: DATASET, files: vec![file] };
    !set.strip_list(&mut list, at_millis(signed_at)).files.is_empty()
}

/// Returns whether a set strips an edition of `old.csv` from a list that is not retracted itself.
fn retracts_old_csv_issued_at(set: &RemovalSet, issued_at: u64) -> bool {
    strips_edition(set, "old.csv", issued_at, 30)
}

/// Returns whether a set strips a file that is not retracted itself from a list.
fn retracts_list_signed_at(set: &RemovalSet, signed_at: u64) -> bool {
    strips_edition(set, "other.csv", 5, signed_at)
}

#[test]
fn a_retraction_covers_unknown_editions_but_no_later_upload_or_list() {
    let mut held = RemovalSet::new(agency(1));

    receive_retractions(&mut held, &set_with_retractions());

    assert!(retracts_old_csv_issued_at(&held, OLD_CSV_RETRACTED_AT));
    assert!(!retracts_old_csv_issued_at(&held, OLD_CSV_RETRACTED_AT + 1));
    assert!(retracts_list_signed_at(&held, DATASET_RETRACTED_AT));
    assert!(!retracts_list_signed_at(&held, DATASET_RETRACTED_AT + 1));
}

#[test]
fn retractions_change_nothing_that_release_0_3_0_receives_or_reads() {
    let with_retractions = set_with_retractions();
    let same_without_them = set_with_one_removal(&agency(1), FIRST_KEY);

    assert_eq!(with_retractions.bundle(), same_without_them.bundle());
    assert_eq!(with_retractions.digest(), same_without_them.digest());
    assert_eq!(with_retractions.encode(), same_without_them.encode());
}

#[test]
fn removals_and_retractions_are_not_accepted_as_each_other() {
    let removals = set_with_retractions().bundle();
    let retractions = set_with_retractions().bundle_of(Kind::Retractions);
    let mut held = RemovalSet::new(agency(1));

    assert!(held.merge(&retractions, FROM_PEER).is_err());
    assert!(held.merge_kind(Kind::Retractions, &removals, FROM_PEER).is_err());
}

#[test]
fn stored_retractions_keep_their_encoding() {
    let stored = include_bytes!("removals/retractions-1.cbor");
    let removals = set_with_one_removal(&agency(1), FIRST_KEY);
    let mut set = set_with_retractions();
    set.note_delivery(FederationId::open("former"), &set_with_retractions());

    assert_eq!(set.encode_retractions(), stored);
    assert_eq!(RemovalSet::decode_retractions(stored, Some(&removals)), Ok(set));
}

#[test]
fn only_the_agencys_newest_key_signs_a_retraction() {
    let mut own = set_with_retractions();
    let with_old_key = own.bundle_of(Kind::Retractions);
    sign_with_key(&mut own, &agency_rotated_to_key_2(), 2);
    let with_new_key = own.bundle_of(Kind::Retractions);
    let forged = with_damaged_signature(with_new_key.clone());
    let mut held = RemovalSet::new(agency_rotated_to_key_2());

    let old_outcome = held.merge_kind(Kind::Retractions, &with_old_key, FROM_PEER);
    let forged_outcome = held.merge_kind(Kind::Retractions, &forged, FROM_PEER);
    let new_outcome = held.merge_kind(Kind::Retractions, &with_new_key, FROM_PEER);

    assert_eq!(old_outcome, Err(RemovalError::ReplacedKey));
    assert!(matches!(forged_outcome, Err(RemovalError::Signature(_))));
    assert_eq!(new_outcome, Ok(()));
    assert_eq!(held.digest_of(Kind::Retractions), own.digest_of(Kind::Retractions));
}

#[test]
fn a_list_that_is_signed_after_the_clock_was_set_back_is_exempt_at_every_node() {
    let signed_at = DATASET_RETRACTED_AT - 5;
    let original = set_with_retractions();
    let mut narrowed = original.clone();
    narrowed.exempt_list(DATASET, at_millis(signed_at), at_millis(signed_at));
    sign_with_key(&mut narrowed, &agency(1), FIRST_KEY);
    let mut held = original.clone();

    // The narrowed retraction stays, even if the original arrives again.
    for sent in [&narrowed, &original] {
        receive_retractions(&mut held, sent);

        assert!(!retracts_list_signed_at(&held, signed_at));
        assert!(retracts_list_signed_at(&held, signed_at - 1));
    }
    assert_eq!(held.narrowed_since(&original), [DATASET]);
}

/// Returns retractions of different datasets, one millisecond apart.
fn dataset_withdrawals(count: usize) -> Vec<Retraction> {
    let withdrawal = |time: u64| {
        let dataset = EntityId::from_bytes(u128::from(time).to_be_bytes());
        Retraction::of_dataset(dataset, at_millis(time))
    };
    (100..).take(count).map(withdrawal).collect()
}

#[test]
fn withdrawals_do_not_push_out_a_retraction_of_personal_data() {
    // Here `old.csv` is retracted as personal data.
    let mut set = set_with_retractions();

    set.retract(&dataset_withdrawals(REMOVALS_PER_AGENCY_MAX + 1), at_millis(5_000));

    assert_eq!(set.retractions().len(), REMOVALS_PER_AGENCY_MAX);
    assert!(retracts_old_csv_issued_at(&set, OLD_CSV_RETRACTED_AT));
}

#[test]
fn evicted_withdrawals_are_not_stated_again() {
    let more_than_fit = dataset_withdrawals(REMOVALS_PER_AGENCY_MAX + 1);
    let mut set = set_with_retractions();
    set.retract(&more_than_fit, at_millis(5_000));
    let before = set.clone();

    set.retract(&more_than_fit, at_millis(6_000));

    assert_eq!(set, before);
}

/// The number of the key of the node to which `inquiry_at_seq` is addressed.
const HOLDER_KEY: u8 = 5;

fn inquiry_at_seq(seq: u64) -> Inquiry {
    let position = Position { epoch: 1, seq };
    let files = vec![edition(0, 10).file; CHALLENGES_MAX];
    let question = Question::Removal { agency: agency(1).id(), position, files };
    Inquiry::new(NodeId::from_bytes(*key(HOLDER_KEY).public().as_bytes()), question)
}

fn answer_that_all_is_removed() -> Answer {
    Answer { agency: agency(2).id(), replies: vec![Reply::Removed; CHALLENGES_MAX] }
}

#[test]
fn an_inquiry_and_its_confirmation_survive_encoding() {
    let federation = FederationId::open("x");
    let inquiry = inquiry_at_seq(7);
    let answer = answer_that_all_is_removed();
    let confirmation = inquiry.confirm(&answer, &key(HOLDER_KEY), &federation);

    let decoded = Confirmation::decode(&confirmation.encode()).unwrap();

    assert_eq!(inquiry.answer_in(&decoded, &federation), Some(answer));
    assert_eq!(Inquiry::decode(&inquiry.encode()), Ok(inquiry));
}

#[test]
fn a_hub_can_neither_forge_a_confirmation_nor_reuse_it() {
    let federation = FederationId::open("x");
    let inquiry = inquiry_at_seq(7);
    let answer = answer_that_all_is_removed();
    let hub_key = key(HOLDER_KEY + 1);

    let genuine = inquiry.confirm(&answer, &key(HOLDER_KEY), &federation);
    let forged = inquiry.confirm(&answer, &hub_key, &federation);

    assert_eq!(inquiry.answer_in(&forged, &federation), None);
    assert_eq!(inquiry_at_seq(8).answer_in(&genuine, &federation), None, "another inquiry");
    assert_eq!(inquiry.answer_in(&genuine, &FederationId::open("y")), None, "another federation");
}
