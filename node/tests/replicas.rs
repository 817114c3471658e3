//! Tests of the replica service, with several nodes in one process.

mod member;

use std::fs;

use dela_core::replicas::{Replicas, Rule};
use dela_os::data_folder;
use dela_protocol::file_replicas::wire::{Challenge, Question, Reply};
use dela_protocol::file_replicas::{FileKey, Role, Scope};
use dela_protocol::id::NodeId;
use dela_protocol::limits::EDITIONS_PER_FILE_MAX;
use dela_protocol::pieces::PieceQuestion;
use dela_protocol::record::Position;

use member::{Running, chartered, open};

const STRANGER: NodeId = NodeId::from_bytes([9; 32]);

/// Returns a binary file of one and a half pieces, which is too large for a small copy.
fn content(seed: u8) -> Vec<u8> {
    let mut bytes = vec![0; 3 * 512 * 1024];
    blake3::Hasher::new().update(&[seed]).finalize_xof().fill(&mut bytes);
    bytes
}

fn holders(replicas: &Replicas, key: &FileKey) -> usize {
    replicas.status(key).map_or(0, |status| status.holders.len())
}

/// Returns whether a node serves the second piece of a file.
fn serves(node: &Running, key: &FileKey) -> bool {
    node.replicas.service().piece(&PieceQuestion::Piece(key.file, 1)).is_some()
}

/// Returns a node's reply to a stranger's audit of one chunk of a file.
fn audit(node: &Running, key: FileKey, chunk: u32) -> Reply {
    let question = Question::Audit(vec![Challenge { key, chunk, is_wanted: false }]);
    node.replicas.service().answer(STRANGER, question).replies.remove(0)
}

#[test]
fn a_charter_replicates_files_without_configuration() {
    let members = chartered::<4>();
    let publisher = members[0].start(&[]);
    let others: Vec<Running> = members[1..].iter().map(|it| it.start(&[&publisher])).collect();
    let (_, key) = publisher.share("a.bin", &content(1));
    assert!(serves(&publisher, &key), "a file is served as soon as it is published");

    publisher.until(|replicas| holders(replicas, &key) == 3);
    assert_eq!(publisher.replicas.own_files()[0].status.shortfall, None);
    for (member, node) in members[1..].iter().zip(&others) {
        assert_eq!(fs::read(member.replica_path(&key)).unwrap(), content(1));
        assert!(serves(node, &key));
        // The file has no such chunk.
        assert_eq!(audit(node, key, u32::MAX), Reply::Absent);
    }
    let events = publisher.index.events_after(0, 100).unwrap().events;
    assert!(events.iter().all(|event| event.iri.ends_with("a.bin")), "an offer is no event");
    others.into_iter().chain([publisher]).for_each(Running::stop);
}

#[test]
fn an_open_federation_holds_nothing_until_a_pin() {
    let [first, second] = open();
    let publisher = first.start(&[]);
    let holder = second.start(&[&publisher]);
    let (dataset, key) = publisher.share("a.bin", &content(1));
    let (_, small) = publisher.share("b.txt", b"small");
    holder.until(|replicas| replicas.status(&small).is_some());
    holder.settle();
    assert!(holder.replicas.offers().is_empty() && publisher.replicas.offers().is_empty());
    assert_eq!((holder.replicas.usage().files, holder.replicas.usage().waiting), (0, 0));

    holder.set_rule(Scope::Dataset(dataset), Some(Rule::Pin));
    holder.until_holding(1);
    let copy = &holder.replicas.copies()[0];
    assert_eq!((copy.key, copy.role), (key, Role::Pinned));
    publisher.until(|replicas| replicas.offers().len() == 2);
    [publisher, holder].into_iter().for_each(Running::stop);
}

#[test]
fn an_exclusion_deletes_the_replica_and_survives_a_restart() {
    let [first, second] = chartered();
    let publisher = first.start(&[]);
    let holder = second.start(&[&publisher]);
    let (dataset, excluded) = publisher.share("a.bin", &content(1));
    let (_, kept) = publisher.share("b.bin", &content(2));
    holder.until_holding(2);

    holder.set_rule(Scope::Dataset(dataset), Some(Rule::Exclude));
    assert!(!second.replica_path(&excluded).exists() && second.replica_path(&kept).exists());
    holder.stop();
    let holder = second.start(&[&publisher]);
    assert_eq!(audit(&holder, excluded, 0), Reply::Declined);
    assert!(matches!(audit(&holder, kept, 0), Reply::Proof(_)), "also right after a start");

    // Blocking the publisher deletes its other replica too.
    holder.block(first.id());
    assert!(!serves(&holder, &kept));
    holder.until_holding(0);
    assert!(!second.replica_path(&kept).exists());
    [publisher, holder].into_iter().for_each(Running::stop);
}

#[test]
fn a_removal_is_confirmed_also_by_a_holder_that_was_stopped() {
    let [first, second, third] = chartered();
    let publisher = first.start(&[]);
    let present = second.start(&[&publisher]);
    let absent = third.start(&[&publisher]);
    let (dataset, key) = publisher.share("a.bin", &content(1));
    publisher.until(|replicas| holders(replicas, &key) == 2);
    absent.stop();

    publisher.remove(dataset, "a.bin");
    let confirmations = |it: &Replicas| it.removal(&key.file).map_or(0, |it| it.confirmed.len());
    publisher.until(|replicas| confirmations(replicas) == 1);
    let removal = publisher.replicas.removal(&key.file).unwrap();
    assert_eq!((&*removal.name, removal.confirmed[0].0), ("a.bin", second.id()));
    assert_eq!(removal.waiting, [third.id()]);
    assert!(!second.replica_path(&key).exists() && third.replica_path(&key).exists());

    // A holder cannot confirm a removal at a position that it has not reached.
    let position = Position { epoch: u32::MAX, seq: 0 };
    let ahead = Question::Removal { agency: first.id(), position, files: vec![key.file] };
    assert_eq!(present.replicas.service().answer(STRANGER, ahead).replies, [Reply::Unlisted]);

    let returned = third.start(&[&publisher]);
    publisher.until(|replicas| confirmations(replicas) == 2);
    assert!(!third.replica_path(&key).exists());

    // Sharing the file again ends the removal.
    publisher.share("a.bin", &content(1));
    publisher.until(|replicas| replicas.removals().is_empty());
    [publisher, present, returned].into_iter().for_each(Running::stop);
}

#[test]
fn bytes_that_another_agency_publishes_are_reported_as_kept() {
    let [first, second] = chartered();
    let one = first.start(&[]);
    let other = second.start(&[&one]);
    let (dataset, key) = one.share("a.bin", &content(1));
    other.share("same.bin", &content(1));
    other.until_holding(1);

    one.remove(dataset, "a.bin");
    one.until(|replicas| replicas.removal(&key.file).is_some_and(|it| it.kept == [second.id()]));
    other.until_holding(0);
    assert!(!second.replica_path(&key).exists() && serves(&other, &key));
    [one, other].into_iter().for_each(Running::stop);
}

#[test]
fn a_damaged_or_missing_replica_is_fetched_again() {
    let [first, second] = chartered();
    let publisher = first.start(&[]);
    let holder = second.start(&[&publisher]);
    let (_, key) = publisher.share("a.bin", &content(1));
    holder.until_holding(1);

    let path = second.replica_path(&key);
    fs::write(&path, content(2)).unwrap();
    assert!(!serves(&holder, &key));
    holder.until(|replicas| replicas.counters().stored_files == 2);
    assert_eq!(fs::read(&path).unwrap(), content(1));

    fs::remove_file(&path).unwrap();
    assert!(!matches!(audit(&holder, key, 0), Reply::Proof(_)));
    holder.until(|replicas| replicas.counters().stored_files == 3);
    assert_eq!(fs::read(&path).unwrap(), content(1));
    assert_eq!(holder.replicas.counters().damaged_files, 2);
    assert_eq!(publisher.replicas.counters().audits_failed, 0, "no wrong proof was sent");
    [publisher, holder].into_iter().for_each(Running::stop);
}

#[test]
fn replicas_survive_a_restart_and_a_lost_store_until_their_removal_arrives() {
    let [first, second] = chartered();
    let publisher = first.start(&[]);
    let holder = second.start(&[&publisher]);
    let (dataset, removed) = publisher.share("a.bin", &content(1));
    let (_, kept) = publisher.share("b.bin", &content(2));
    let (unwanted, excluded) = publisher.share("c.bin", &content(3));
    holder.until_holding(3);
    holder.stop();

    let alone = second.start(&[]);
    assert!(serves(&alone, &kept));
    alone.stop();

    // The holder loses its store, but keeps the replicas on its disk.
    for name in [data_folder::STORE, data_folder::SEARCH] {
        fs::remove_dir_all(second.data().join(name)).unwrap();
    }
    let alone = second.start(&[]);
    alone.settle();
    assert_eq!(alone.replicas.copies().len(), 3);
    assert!(!serves(&alone, &removed), "it may have been removed meanwhile");
    alone.set_rule(Scope::Dataset(unwanted), Some(Rule::Exclude));
    assert!(!second.replica_path(&excluded).exists(), "an exclusion needs no catalogue");
    alone.stop();

    publisher.remove(dataset, "a.bin");
    let holder = second.start(&[&publisher]);
    holder.until(|replicas| replicas.status(&kept).is_some());
    holder.until_holding(1);
    assert!(serves(&holder, &kept) && !second.replica_path(&removed).exists());
    assert_eq!(holder.replicas.counters().stored_files, 0, "nothing was fetched again");
    [publisher, holder].into_iter().for_each(Running::stop);
}

#[test]
fn a_node_without_room_publishes_an_offer_and_confirms_removals() {
    let [first, mut second] = chartered();
    second.settings.room_bytes = 0;
    let publisher = first.start(&[]);
    let other = second.start(&[&publisher]);
    let (dataset, key) = publisher.share("a.txt", b"small");
    other.until(|replicas| replicas.status(&key).is_some());
    assert_eq!(audit(&other, key, 0), Reply::Declined);
    publisher.settle();
    publisher.remove(dataset, "a.txt");
    publisher
        .until(|replicas| replicas.removal(&key.file).is_some_and(|it| it.confirmed.len() == 1));
    [publisher, other].into_iter().for_each(Running::stop);
}

#[test]
fn an_expiring_edition_is_no_removal_and_requests_no_rewrite() {
    let table = |amount: usize| format!("plats;antal\nAby;{amount}\nBeby;2\n");
    let [first, second] = chartered();
    let publisher = first.start(&[]);
    let holder = second.start(&[&publisher]);
    let (dataset, oldest) = publisher.share("a.csv", table(100).as_bytes());
    holder.until(|replicas| replicas.status(&oldest).is_some());
    for number in 0..EDITIONS_PER_FILE_MAX {
        publisher.put(dataset, "a.csv", table(number).as_bytes());
        publisher.settle();
    }
    holder.until(|replicas| replicas.status(&oldest).is_none());
    assert_eq!(publisher.replicas.removals(), []);
    for node in [&publisher, &holder] {
        let removals = node.index.reader().removals();
        assert!(removals.marked().is_empty() && !removals.is_erasure_requested());
    }

    // A real removal covers every edition that the file still has.
    publisher.remove_as_personal_data(dataset, "a.csv");
    publisher.until(|replicas| replicas.removals().len() == EDITIONS_PER_FILE_MAX);
    [publisher, holder].into_iter().for_each(Running::stop);
}

#[test]
fn hubs_carry_a_confirmation_between_leaves() {
    let [first, second, mut third, mut fourth] = chartered();
    third.is_leaf = true;
    fourth.is_leaf = true;
    let hub = first.start(&[]);
    let other_hub = second.start(&[&hub]);
    let publisher = third.start(&[&hub]);
    let leaf = fourth.start(&[&other_hub]);
    let (dataset, key) = publisher.share("a.txt", b"small");
    publisher.until(|replicas| replicas.offers().len() == 4);
    leaf.until(|replicas| replicas.status(&key).is_some());

    publisher.remove(dataset, "a.txt");
    publisher.until(|replicas| {
        replicas.removal(&key.file).is_some_and(|removal| removal.confirmed.len() == 3)
    });
    let peers = publisher.index.live().borrow().peers.clone();
    assert!(peers.iter().all(|peer| peer.node != leaf.index.live().borrow().node));
    [publisher, leaf, hub, other_hub].into_iter().for_each(Running::stop);
}

#[test]
fn a_full_holder_follows_the_newest_edition() {
    let [first, mut second] = chartered();
    // This is room for two editions of 1.5 MiB, but not for three.
    second.settings.room_bytes = 4_000_000;
    let publisher = first.start(&[]);
    let holder = second.start(&[&publisher]);
    let (dataset, mut previous) = publisher.share("a.bin", &content(0));
    holder.until_holding(1);
    for night in 1..5 {
        let key = publisher.put(dataset, "a.bin", &content(night));
        holder.until(|replicas| replicas.copies().iter().any(|copy| copy.key == key));
        assert!(serves(&holder, &key) && serves(&holder, &previous));
        assert_eq!(holder.replicas.copies().len(), 2);
        previous = key;
    }
    [publisher, holder].into_iter().for_each(Running::stop);
}

#[test]
fn an_earlier_edition_is_compressed_and_still_passes_audits() {
    let [first, second] = chartered();
    let publisher = first.start(&[]);
    let holder = second.start(&[&publisher]);
    // The first edition repeats 1 KiB up to 1.5 MiB, so it compresses well.
    let (dataset, key) = publisher.share("a.bin", &content(1)[..1_024].repeat(1_536));
    publisher.put(dataset, "a.bin", &content(2));
    holder.until_holding(2);
    let own = first.data().join(data_folder::FILES).join(key.file.to_string());
    for (node, path) in [(&publisher, own), (&holder, second.replica_path(&key))] {
        node.until(|_| path.metadata().unwrap().len() < 100_000);
        assert!(serves(node, &key));
        assert!(matches!(audit(node, key, 1_500), Reply::Proof(_)));
    }
    [publisher, holder].into_iter().for_each(Running::stop);
}
