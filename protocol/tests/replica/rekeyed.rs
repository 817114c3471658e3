//! Tests of a key change made while the agency's node was offline, when no peer knows of it yet or
//! a thief has made a rival key statement.

use core::time::Duration;

use dela_protocol::agency::{Agency, Keys, Signer};
use dela_protocol::catalogue::Catalogue;
use dela_protocol::head::Head;
use dela_protocol::id::{AgencyId, Digest, HeadId};
use dela_protocol::key::{PublicKey, SecretKey};
use dela_protocol::limits::{RECONCILE_INTERVAL_MIN, RECOVERY_SETTLE};
use dela_protocol::replica::{Input, PublishError};
use dela_protocol::store::{HighWater, MemoryStore, Store as _};
use dela_protocol::time::Timestamp;
use dela_protocol::wire::{AgencyHead, Page, Request, Response, Summary};

use super::harness::{LUFT, SKOG, Town, VATTEN, scribe, stranger};
use crate::agencies::{Scribe, at, dataset};

const MINUTES: Duration = Duration::from_secs(200);

/// Returns LUFT's first key.
fn first() -> SecretKey {
    SecretKey::from_bytes(&[u8::try_from(LUFT).unwrap() + 1; 32])
}

/// Returns the key that LUFT has committed to.
pub(super) fn next() -> SecretKey {
    SecretKey::from_bytes(&[(u8::try_from(LUFT).unwrap() + 1) ^ 0x80; 32])
}

/// Returns LUFT after rotating to its next key.
pub(super) fn rotated() -> Scribe {
    let mut agency = scribe(LUFT).agency;
    let keys = keys(&next(), Vec::new());
    agency.follow(agency.sign_rotation(&keys, &first(), &next())).unwrap();
    let signer = Signer::new(&agency, next()).unwrap();
    Scribe { agency, signer }
}

fn secret(byte: u8) -> SecretKey {
    SecretKey::from_bytes(&[byte; 32])
}

/// Returns the keys of a statement, which commits to `secret(202)` as the next key.
fn keys(key: &SecretKey, recovery_keys: Vec<PublicKey>) -> Keys {
    Keys {
        key: key.public(),
        next_key_commitment: secret(202).public().commitment(),
        recovery_threshold: u8::from(!recovery_keys.is_empty()),
        recovery_keys,
        issued_at: Timestamp::from_millis(1),
    }
}

/// Returns three versions of an agency with a recovery key: the original, after a thief's rotation,
/// and after a recovery.
fn began_stolen_and_recovered() -> [Scribe; 3] {
    // Key 201 is the first, 202 the next, 203 the recovery key, and 204 the recovered key.
    let inception = keys(&secret(201), vec![secret(203).public()]);
    let began = Agency::open(vec![inception.sign_inception(&secret(201))]).unwrap();
    let follow = |statement| {
        let mut agency = began.clone();
        agency.follow(statement).unwrap();
        agency
    };
    let stolen =
        follow(began.sign_rotation(&keys(&secret(202), Vec::new()), &secret(201), &secret(202)));
    let recovered = keys(&secret(204), vec![secret(203).public()]);
    let recovered = follow(began.sign_recovery(&recovered, &[secret(203)]));
    [(began, 201), (stolen, 202), (recovered, 204)].map(|(agency, byte)| {
        let signer = Signer::new(&agency, secret(byte)).unwrap();
        Scribe { agency, signer }
    })
}

/// Returns the store of a new machine, which knows only that something was published.
fn new_machine() -> MemoryStore {
    let mut store = MemoryStore::default();
    store.set_high_water(HighWater { reserved: at(1), published: at(1) }).unwrap();
    store
}

/// Returns a replica's catalogue of an agency.
fn held(town: &Town, index: usize, id: AgencyId) -> Catalogue {
    town.replicas[index].catalogues().find(|catalogue| catalogue.id() == id).unwrap().clone()
}

#[test]
fn a_new_machine_with_a_new_key_recovers_records_signed_with_the_old_one() {
    let mut town = Town::connected(3);
    town.publish(LUFT, vec![dataset("luft", "Luft"), dataset("buller", "Buller")]);
    town.settle();
    for other in [SKOG, VATTEN] {
        town.disconnect(LUFT, other);
    }

    let own = rotated();
    let rekeyed = own.agency.clone();
    town.rekey(LUFT, own, new_machine());
    assert!(town.replicas[LUFT].is_recovering());
    for other in [SKOG, VATTEN] {
        town.connect(LUFT, other);
    }
    town.pass(RECOVERY_SETTLE);
    town.pass(MINUTES);
    assert_eq!(town.replicas[LUFT].recovery(), None);
    assert_eq!(town.live(LUFT, LUFT).len(), 2);

    town.publish(LUFT, vec![dataset("nytt", "Nytt")]);
    town.pass(MINUTES);
    assert!(town.agrees());
    for index in [LUFT, SKOG, VATTEN] {
        assert_eq!(town.live(index, LUFT).len(), 3);
        assert_eq!(held(&town, index, rekeyed.id()).agency, rekeyed);
        assert!(town.blamed(index).is_empty(), "{:?}", town.blamed(index));
    }
}

#[test]
fn a_key_recovery_voids_stolen_heads_without_blaming_honest_peers() {
    let [began, stolen, recovered] = began_stolen_and_recovered();
    let id = began.agency.id();
    let rekeyed = recovered.agency.clone();
    let mut town = Town::of(3);
    town.rekey(LUFT, began, MemoryStore::default());
    town.connect_all();
    town.publish(LUFT, vec![dataset("luft", "Luft")]);
    town.settle();

    // The thief rotates the key and publishes, on LUFT's own machine.
    let agency = stolen.agency.clone();
    let now = town.now;
    let statement = agency.statements().last().unwrap().clone();
    let outputs = town.replicas[LUFT].change_key(statement, secret(202), now).unwrap();
    town.carry_out(LUFT, outputs);
    town.publish(LUFT, vec![dataset("tjuv", "Tjuv")]);
    town.pass(MINUTES);
    assert_eq!(held(&town, SKOG, id).agency, agency);
    assert_eq!(held(&town, SKOG, id).live_count, 2);

    // The agency regains the machine, with all its data.
    for other in [SKOG, VATTEN] {
        town.disconnect(LUFT, other);
    }
    let store = town.replicas[LUFT].store().clone();
    town.rekey(LUFT, recovered, store);
    assert_eq!(held(&town, LUFT, id).head, None, "the thief's head is void");
    for other in [SKOG, VATTEN] {
        town.connect(LUFT, other);
    }
    town.pass(MINUTES);
    let refused = town.try_publish(LUFT, vec![dataset("nytt", "Nytt")]);
    assert!(matches!(refused, Err(PublishError::Recovering)), "{refused:?}");

    // No peer has a catalogue that is signed with a valid key.
    town.replicas[LUFT].begin_anew().unwrap();
    town.publish(LUFT, vec![dataset("luft", "Luft"), dataset("nytt", "Nytt")]);
    town.pass(MINUTES);
    let ours = held(&town, LUFT, id);
    for index in [LUFT, SKOG, VATTEN] {
        let theirs = held(&town, index, id);
        assert_eq!((&theirs.agency, &theirs.head), (&rekeyed, &ours.head), "{index}");
        assert!(theirs.fulfils(ours.head.as_ref().unwrap()) && theirs.claimed.is_none());
        assert!(town.blamed(index).is_empty(), "{index}: {:?}", town.blamed(index));
    }
}

/// A later key outranks an earlier one at any position. It must not be able to make nodes serve
/// records beyond their head, for which every new node would give them a strike.
#[test]
fn a_later_key_cannot_commit_to_records_beyond_its_head() {
    let [began, stolen, _] = began_stolen_and_recovered();
    let id = began.agency.id();
    let mut town = Town::of(2);
    town.stranger_connects(LUFT);
    let records = [
        began.record(1, &dataset("luft", "Luft")),
        began.record(100, &dataset("buller", "Buller")),
    ];
    let head = began.head(120, HeadId::NONE, &records);
    town.announced(LUFT, began.announcement(&head, &records));
    assert_eq!(held(&town, LUFT, id).head.as_ref(), Some(&head));

    // The later key signs a head at position 50 that covers the record at 100.
    let crooked = stolen.head(50, head.id(), &records);
    town.announced(LUFT, stolen.announcement(&crooked, &[]));
    assert_eq!(held(&town, LUFT, id).live_count, 1, "what stands after the head is gone");
    assert_ne!(held(&town, LUFT, id).head.as_ref(), Some(&crooked));
    town.connect(LUFT, SKOG);
    town.pass(MINUTES);
    assert!(town.blamed(SKOG).is_empty(), "{:?}", town.blamed(SKOG));

    // An honest head can commit to exactly the remaining records.
    let honest = stolen.head(60, head.id(), &records[..1]);
    town.announced(LUFT, stolen.announcement(&honest, &[]));
    town.pass(MINUTES);
    for index in [LUFT, SKOG] {
        assert_eq!(held(&town, index, id).head.as_ref(), Some(&honest));
        assert!(town.blamed(index).is_empty(), "{:?}", town.blamed(index));
    }
}

/// Makes the stranger present an agency's heads through reconciliation.
fn present_by_reconciliation(town: &mut Town, of: AgencyId, heads: Vec<AgencyHead>) {
    let newest = Head::decode(heads[0].head.clone()).unwrap();
    let position = newest.position();
    let eight: [u8; 8] = newest.id().as_bytes()[..8].try_into().unwrap();
    let summary = Summary(of, newest.key_index(), position.epoch, position.seq, eight.into());

    // A request with a differing root makes LUFT start a round with the stranger.
    let root = Digest::from_bytes([7; 32]);
    let from = stranger();
    let request = Request::Status { root };
    town.handle(LUFT, Input::Requested { from, token: u64::MAX - 1, request });
    town.pass(RECONCILE_INTERVAL_MIN);
    town.asked.retain(|(_, _, request)| matches!(request, Request::Status { .. }));
    town.stranger_answers(Response::Summaries(vec![summary]));
    if matches!(town.asked.last(), Some((_, _, Request::Since { .. }))) {
        let page = Page { head: newest.bytes().to_vec(), records: Vec::new(), more: false };
        town.stranger_answers(Response::Page(page));
    }
    town.stranger_answers(Response::Heads(heads));
}

#[test]
fn a_response_with_heads_of_an_overruled_chain_is_not_blamed() {
    let [began, stolen, recovered] = began_stolen_and_recovered();
    let mut town = Town::of(1);
    town.stranger_connects(LUFT);
    let record = recovered.record(1, &dataset("luft", "Luft"));
    let head = recovered.head(2, HeadId::NONE, core::slice::from_ref(&record));
    town.announced(LUFT, recovered.announcement(&head, &[record]));

    // The recovery has overruled the key that signs these heads.
    let [first, second] = [5, 6].map(|seq| stolen.head(seq, HeadId::NONE, &[]));
    let heads = vec![
        AgencyHead {
            statements: stolen.agency.statements().to_vec(),
            head: second.bytes().to_vec(),
        },
        AgencyHead { statements: Vec::new(), head: first.bytes().to_vec() },
    ];
    present_by_reconciliation(&mut town, began.agency.id(), heads);
    assert!(town.blamed(LUFT).is_empty(), "{:?}", town.blamed(LUFT));
    assert_eq!(held(&town, LUFT, began.agency.id()).head, Some(head));
}

#[test]
fn a_newcomer_learns_of_a_fork_that_has_a_later_head() {
    let luft = scribe(SKOG);
    let mut town = Town::of(1);
    town.stranger_connects(LUFT);
    let [one, other] = ["en", "annan"].map(|name| luft.record(1, &dataset(name, name)));
    let [one, other] = [one, other].map(|record| luft.head(2, HeadId::NONE, &[record]));
    let newest = luft.head(4, other.id(), &[]);
    let shown = |head: &Head, statements: Vec<Vec<u8>>| AgencyHead {
        statements,
        head: head.bytes().to_vec(),
    };
    let statements = luft.agency.statements().to_vec();
    let heads =
        vec![shown(&newest, statements), shown(&one, Vec::new()), shown(&other, Vec::new())];
    present_by_reconciliation(&mut town, luft.agency.id(), heads);
    assert!(held(&town, LUFT, luft.agency.id()).fork.is_some());
}
