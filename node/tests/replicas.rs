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

use member::{Member, Running, chartered_federation, open_federation};

const STRANGER: NodeId = NodeId::from_bytes([9; 32]);

/// Returns a binary file of one and a half pieces, which is too large for a small copy.
fn large_file(seed: u8) -> Vec<u8> {
    let mut bytes = vec![0; 3 * 512 * 1024];
    blake3::Hasher::new().update(&[seed]).finalize_xof().fill(&mut bytes);
    bytes
}

fn holder_count(replicas: &Replicas, key: &FileKey) -> usize {
    replicas.status(key).map_or(0, |status| status.holders.len())
}

/// Returns whether a node serves the second piece of a file.
fn serves(node: &Running, key: &FileKey) -> bool {
    node.replicas.service().piece(&PieceQuestion::Piece(key.file, 1)).is_some()
}

/// Returns a node's reply to a stranger's audit of one chunk of a file.
fn audit_chunk(node: &Running, key: FileKey, chunk: u32) -> Reply {
    let question = Question::Audit(vec![Challenge { key, chunk, is_wanted: false }]);
    node.replicas.service().answer(STRANGER, question).replies.remove(0)
}

/// Returns the number of agencies that have confirmed the removal of a file.
fn confirmation_count(replicas: &Replicas, key: &FileKey) -> usize {
    replicas.removal(&key.file).map_or(0, |removal| removal.confirmed.len())
}

fn stop_all(nodes: impl IntoIterator<Item = Running>) {
    nodes.into_iter().for_each(Running::stop);
}

#[test]
fn a_charter_replicates_files_without_configuration() {
    let [first, others @ ..] = chartered_federation::<4>();
    let publisher = first.start_alone();
    let holders = others.each_ref().map(|member| member.start_with_peers(&[&publisher]));

    let (_, key) = publisher.publish_dataset_with_file("a.bin", &large_file(1));
    assert!(serves(&publisher, &key), "a file is served as soon as it is published");
    publisher.wait_until(|replicas| holder_count(replicas, &key) == holders.len());

    assert_eq!(publisher.replicas.own_files()[0].status.shortfall, None);
    let chunk_beyond_the_end = u32::MAX;
    for (member, holder) in others.iter().zip(&holders) {
        assert_eq!(fs::read(member.replica_path(&key)).unwrap(), large_file(1));
        assert!(serves(holder, &key));
        assert_eq!(audit_chunk(holder, key, chunk_beyond_the_end), Reply::Absent);
    }
    let events = publisher.index.events_after(0, 100).unwrap().events;
    assert!(events.iter().all(|event| event.iri.ends_with("a.bin")), "an offer is no event");

    stop_all(holders);
    publisher.stop();
}

#[test]
fn an_open_federation_holds_nothing_until_a_pin() {
    let [first, second] = open_federation();
    let publisher = first.start_alone();
    let holder = second.start_with_peers(&[&publisher]);
    let (dataset, large) = publisher.publish_dataset_with_file("a.bin", &large_file(1));
    let (_, small) = publisher.publish_dataset_with_file("b.txt", b"small");
    holder.wait_until_listed(&small);
    holder.wait_until_idle();

    assert!(holder.replicas.offers().is_empty());
    assert!(publisher.replicas.offers().is_empty());
    assert_eq!(holder.replicas.usage().files, 0);
    assert_eq!(holder.replicas.usage().waiting, 0);

    holder.set_rule(Scope::Dataset(dataset), Some(Rule::Pin));
    holder.wait_for_replica_count(1);

    let copy = &holder.replicas.copies()[0];
    assert_eq!(copy.key, large);
    assert_eq!(copy.role, Role::Pinned);
    publisher.wait_until(|replicas| replicas.offers().len() == 2);
    stop_all([publisher, holder]);
}

#[test]
fn an_exclusion_deletes_the_replica_and_survives_a_restart() {
    let [publishing_member, holding_member] = chartered_federation();
    let publisher = publishing_member.start_alone();
    let holder = holding_member.start_with_peers(&[&publisher]);
    let (dataset, excluded) = publisher.publish_dataset_with_file("a.bin", &large_file(1));
    let (_, kept) = publisher.publish_dataset_with_file("b.bin", &large_file(2));
    holder.wait_for_replica_count(2);

    holder.set_rule(Scope::Dataset(dataset), Some(Rule::Exclude));
    assert!(!holding_member.replica_path(&excluded).exists());
    assert!(holding_member.replica_path(&kept).exists());

    holder.stop();
    let restarted = holding_member.start_with_peers(&[&publisher]);
    assert_eq!(audit_chunk(&restarted, excluded, 0), Reply::Declined);
    assert!(matches!(audit_chunk(&restarted, kept, 0), Reply::Proof(_)));

    // Blocking the publisher deletes its other replica too.
    restarted.block(publishing_member.id());
    assert!(!serves(&restarted, &kept));
    restarted.wait_for_replica_count(0);
    assert!(!holding_member.replica_path(&kept).exists());
    stop_all([publisher, restarted]);
}

#[test]
fn a_removal_is_confirmed_also_by_a_holder_that_was_stopped() {
    let [owner, present, absent] = chartered_federation();
    let publisher = owner.start_alone();
    let present_node = present.start_with_peers(&[&publisher]);
    let absent_node = absent.start_with_peers(&[&publisher]);
    let (dataset, key) = publisher.publish_dataset_with_file("a.bin", &large_file(1));
    publisher.wait_until(|replicas| holder_count(replicas, &key) == 2);
    absent_node.stop();

    publisher.remove(dataset, "a.bin");
    publisher.wait_until(|replicas| confirmation_count(replicas, &key) == 1);

    let removal = publisher.replicas.removal(&key.file).unwrap();
    let (confirmed_by, _) = removal.confirmed[0];
    assert_eq!(removal.name, "a.bin");
    assert_eq!(confirmed_by, present.id());
    assert_eq!(removal.waiting, [absent.id()]);
    assert!(!present.replica_path(&key).exists());
    assert!(absent.replica_path(&key).exists());
    assert_confirms_no_removal_ahead_of_its_catalogue(&present_node, key);

    let returned_node = absent.start_with_peers(&[&publisher]);
    publisher.wait_until(|replicas| confirmation_count(replicas, &key) == 2);
    assert!(!absent.replica_path(&key).exists());

    // Sharing the file again ends the removal.
    publisher.publish_dataset_with_file("a.bin", &large_file(1));
    publisher.wait_until(|replicas| replicas.removals().is_empty());
    stop_all([publisher, present_node, returned_node]);
}

fn assert_confirms_no_removal_ahead_of_its_catalogue(holder: &Running, key: FileKey) {
    let position = Position { epoch: u32::MAX, seq: 0 };
    let question = Question::Removal { agency: key.agency, position, files: vec![key.file] };

    let answer = holder.replicas.service().answer(STRANGER, question);

    assert_eq!(answer.replies, [Reply::Unlisted]);
}

#[test]
fn bytes_that_another_agency_publishes_are_reported_as_kept() {
    let [removing_member, keeping_member] = chartered_federation();
    let remover = removing_member.start_alone();
    let keeper = keeping_member.start_with_peers(&[&remover]);
    let same_bytes = large_file(1);
    let (dataset, key) = remover.publish_dataset_with_file("a.bin", &same_bytes);
    keeper.publish_dataset_with_file("same.bin", &same_bytes);
    keeper.wait_for_replica_count(1);

    remover.remove(dataset, "a.bin");

    remover.wait_until(|replicas| {
        replicas.removal(&key.file).is_some_and(|removal| removal.kept == [keeping_member.id()])
    });
    keeper.wait_for_replica_count(0);
    assert!(!keeping_member.replica_path(&key).exists());
    assert!(serves(&keeper, &key), "as its own file");
    stop_all([remover, keeper]);
}

#[test]
fn a_damaged_or_missing_replica_is_fetched_again() {
    let [publishing_member, holding_member] = chartered_federation();
    let publisher = publishing_member.start_alone();
    let holder = holding_member.start_with_peers(&[&publisher]);
    let (original, other_bytes) = (large_file(1), large_file(2));
    let (_, key) = publisher.publish_dataset_with_file("a.bin", &original);
    holder.wait_for_replica_count(1);
    let replica = holding_member.replica_path(&key);

    fs::write(&replica, other_bytes).unwrap();
    assert!(!serves(&holder, &key));
    holder.wait_until(|replicas| replicas.counters().stored_files == 2);
    assert_eq!(fs::read(&replica).unwrap(), original);

    fs::remove_file(&replica).unwrap();
    assert!(!matches!(audit_chunk(&holder, key, 0), Reply::Proof(_)));
    holder.wait_until(|replicas| replicas.counters().stored_files == 3);
    assert_eq!(fs::read(&replica).unwrap(), original);

    assert_eq!(holder.replicas.counters().damaged_files, 2);
    assert_eq!(publisher.replicas.counters().audits_failed, 0, "no wrong proof was sent");
    stop_all([publisher, holder]);
}

#[test]
fn replicas_survive_a_restart_and_a_lost_store_until_their_removal_arrives() {
    let [publishing_member, holding_member] = chartered_federation();
    let publisher = publishing_member.start_alone();
    let holder = holding_member.start_with_peers(&[&publisher]);
    let (dataset_a, removed) = publisher.publish_dataset_with_file("a.bin", &large_file(1));
    let (_, kept) = publisher.publish_dataset_with_file("b.bin", &large_file(2));
    let (dataset_c, excluded) = publisher.publish_dataset_with_file("c.bin", &large_file(3));
    holder.wait_for_replica_count(3);
    holder.stop();

    let restarted = holding_member.start_alone();
    assert!(serves(&restarted, &kept));
    restarted.stop();

    delete_store_and_search_index(&holding_member);
    let without_store = holding_member.start_alone();
    without_store.wait_until_idle();
    assert_eq!(without_store.replicas.copies().len(), 3);
    assert!(!serves(&without_store, &removed), "it may have been removed meanwhile");
    without_store.set_rule(Scope::Dataset(dataset_c), Some(Rule::Exclude));
    assert!(!holding_member.replica_path(&excluded).exists(), "an exclusion needs no catalogue");
    without_store.stop();

    publisher.remove(dataset_a, "a.bin");
    let reconnected = holding_member.start_with_peers(&[&publisher]);
    reconnected.wait_until_listed(&kept);
    reconnected.wait_for_replica_count(1);
    assert!(serves(&reconnected, &kept));
    assert!(!holding_member.replica_path(&removed).exists());
    assert_eq!(reconnected.replicas.counters().stored_files, 0, "nothing was fetched again");
    stop_all([publisher, reconnected]);
}

fn delete_store_and_search_index(member: &Member) {
    for name in [data_folder::STORE, data_folder::SEARCH] {
        fs::remove_dir_all(member.data().join(name)).unwrap();
    }
}

#[test]
fn a_node_without_room_declines_a_file_but_confirms_its_removal() {
    let [first, mut second] = chartered_federation();
    second.settings.room_bytes = 0;
    let publisher = first.start_alone();
    let without_room = second.start_with_peers(&[&publisher]);

    let (dataset, key) = publisher.publish_dataset_with_file("a.txt", b"small");
    without_room.wait_until_listed(&key);
    assert_eq!(audit_chunk(&without_room, key, 0), Reply::Declined);

    publisher.wait_until_idle();
    publisher.remove(dataset, "a.txt");
    publisher.wait_until(|replicas| confirmation_count(replicas, &key) == 1);
    stop_all([publisher, without_room]);
}

#[test]
fn an_expiring_edition_is_no_removal_and_requests_no_rewrite() {
    let csv_with = |amount: usize| format!("plats;antal\nAby;{amount}\nBeby;2\n").into_bytes();
    let [first, second] = chartered_federation();
    let publisher = first.start_alone();
    let holder = second.start_with_peers(&[&publisher]);
    let (dataset, oldest) = publisher.publish_dataset_with_file("a.csv", &csv_with(100));
    holder.wait_until_listed(&oldest);

    for number in 0..EDITIONS_PER_FILE_MAX {
        publisher.upload_edition(dataset, "a.csv", &csv_with(number));
        publisher.wait_until_idle();
    }
    holder.wait_until(|replicas| replicas.status(&oldest).is_none());

    assert_eq!(publisher.replicas.removals(), []);
    for node in [&publisher, &holder] {
        let removals = node.index.reader().removals();
        assert!(removals.marked().is_empty());
        assert!(!removals.is_erasure_requested());
    }

    // A real removal covers every edition that the file still has.
    publisher.remove_as_personal_data(dataset, "a.csv");
    publisher.wait_until(|replicas| replicas.removals().len() == EDITIONS_PER_FILE_MAX);
    stop_all([publisher, holder]);
}

#[test]
fn hubs_carry_a_confirmation_between_leaves() {
    let [first, second, mut third, mut fourth] = chartered_federation();
    third.is_leaf = true;
    fourth.is_leaf = true;
    let hub = first.start_alone();
    let other_hub = second.start_with_peers(&[&hub]);
    let publishing_leaf = third.start_with_peers(&[&hub]);
    let other_leaf = fourth.start_with_peers(&[&other_hub]);
    let (dataset, key) = publishing_leaf.publish_dataset_with_file("a.txt", b"small");
    publishing_leaf.wait_until(|replicas| replicas.offers().len() == 4);
    other_leaf.wait_until_listed(&key);

    publishing_leaf.remove(dataset, "a.txt");

    let both_hubs_and_the_other_leaf = 3;
    publishing_leaf
        .wait_until(|replicas| confirmation_count(replicas, &key) == both_hubs_and_the_other_leaf);
    assert!(!are_connected(&publishing_leaf, &other_leaf));
    stop_all([publishing_leaf, other_leaf, hub, other_hub]);
}

fn are_connected(node: &Running, other: &Running) -> bool {
    let other_id = other.index.live().borrow().node;
    node.index.live().borrow().peers.iter().any(|peer| peer.node == other_id)
}

#[test]
fn a_full_holder_follows_the_newest_edition() {
    let [first, mut second] = chartered_federation();
    // This is room for two large files of 1.5 MiB, but not for three.
    second.settings.room_bytes = 4_000_000;
    let publisher = first.start_alone();
    let holder = second.start_with_peers(&[&publisher]);
    let (dataset, mut previous) = publisher.publish_dataset_with_file("a.bin", &large_file(0));
    holder.wait_for_replica_count(1);

    for night in 1..5 {
        let newest = publisher.upload_edition(dataset, "a.bin", &large_file(night));
        holder.wait_until(|replicas| replicas.copies().iter().any(|copy| copy.key == newest));

        assert!(serves(&holder, &newest));
        assert!(serves(&holder, &previous));
        assert_eq!(holder.replicas.copies().len(), 2);
        previous = newest;
    }
    stop_all([publisher, holder]);
}

#[test]
fn an_earlier_edition_is_compressed_and_still_passes_audits() {
    let [publishing_member, holding_member] = chartered_federation();
    let publisher = publishing_member.start_alone();
    let holder = holding_member.start_with_peers(&[&publisher]);
    let compressible = large_file(1)[..1_024].repeat(1_536);
    let (dataset, earlier) = publisher.publish_dataset_with_file("a.bin", &compressible);

    publisher.upload_edition(dataset, "a.bin", &large_file(2));
    holder.wait_for_replica_count(2);

    let original = publishing_member.data().join(data_folder::FILES).join(earlier.file.to_string());
    let replica = holding_member.replica_path(&earlier);
    for (node, path) in [(&publisher, original), (&holder, replica)] {
        node.wait_until(|_| path.metadata().unwrap().len() < 100_000);
        assert!(serves(node, &earlier));
        assert!(matches!(audit_chunk(node, earlier, 1_500), Reply::Proof(_)));
    }
    stop_all([publisher, holder]);
}
