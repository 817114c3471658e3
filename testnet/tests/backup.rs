//! Backup, restore and recovery from disk loss, with real processes.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::fs;
use std::path::PathBuf;

use dela_cli::RestoreOptions;
use dela_protocol::api::{HealthChecks, HealthState, NewKey, NewNote, NodeState};
use dela_protocol::edition::Editions;
use dela_protocol::id::{EntityId, FileId};
use serde_json::Value;

use crate::nodes::{Node, prepare_single_node, start_open_federation};
use crate::outcome::{Outcome, assert_contains, assert_contains_all, assert_lacks, run};
use crate::upgrade::{RELEASE_0_1_0, fixture, prepare_node_from_data_folder};

mod answers;
mod damage;
mod twin;

const FIRST_CSV: &str = "Plats;Halt\nÅviken;1\n";
const SECOND_CSV: &str = "Plats;Halt\nÅviken;2\n";

fn start_ready_node() -> Node {
    let node = prepare_single_node();
    node.start_until(NodeState::Ready);
    node
}

fn start_node_and_peer() -> [Node; 2] {
    let [node, peer] = start_open_federation();
    node.wait_until_all_agree();
    [node, peer]
}

/// Returns the path at which a node stores an edition of its own.
fn stored_path(node: &Node, edition: FileId) -> PathBuf {
    node.data.join("files").join(edition.to_string())
}

/// Runs `dela` with the node's data folder instead of a token.
fn run_dela_locally(node: &Node, arguments: &[&str]) -> Outcome {
    run(node.dela_command(arguments).arg("--data").arg(&node.data).env("LC_ALL", "en_GB.UTF-8"))
}

/// Runs `dela doctor`, and puts single spaces between the words of its output.
fn run_doctor(node: &Node) -> Outcome {
    let mut outcome = run_dela_locally(node, &["doctor"]);
    outcome.stdout = outcome.stdout.split_whitespace().collect::<Vec<_>>().join(" ");
    outcome
}

#[track_caller]
fn assert_doctor_passes_with(node: &Node, text: &str) {
    assert_contains(&run_doctor(node).expect_success().stdout, text);
}

#[track_caller]
fn assert_doctor_fails_with(node: &Node, texts: &[&str]) {
    assert_contains_all(&run_doctor(node).expect_exit_code(1).stdout, texts);
}

/// Tries to write a backup to a file in the work folder, and returns the error.
#[track_caller]
fn assert_backup_is_refused(node: &Node, file: &str) -> String {
    node.run_delad(&["backup", &node.work_file(file)]).expect_failure().stderr
}

#[test]
fn a_lone_node_comes_back_byte_for_byte_whether_it_ran_or_not() {
    let node = start_ready_node();
    node.import_sample_catalogue();
    let dataset = node.publish("Badvatten");
    node.upload_csv(&dataset, "prover.csv", FIRST_CSV);
    node.upload_csv(&dataset, "prover.csv", SECOND_CSV);
    let note = write_lesson(&node);
    let before = signed_state(&node, [&dataset, &note]);

    for is_stopped_during_backup in [false, true] {
        if is_stopped_during_backup {
            node.stop();
        }
        let warnings = node.back_up_to("backup.tar");
        node.lose_disk_and_restore("backup.tar");
        node.start_until(NodeState::Ready);

        node.dela(&["resume"]);
        assert_eq!(warnings, "");
        assert_eq!(signed_state(&node, [&dataset, &note]), before);
        assert_eq!(node.download_text(&dataset, "prover.csv").unwrap(), SECOND_CSV);
        assert!(node.status().backed_up_at.is_some());
        assert_every_health_check_is_good(&node);
    }

    node.publish("Skolor");
    let epoch = node.status().position.unwrap().epoch;
    assert!(epoch > 0, "positions after the backup may have been used");
}

/// Returns the id of the note.
fn write_lesson(node: &Node) -> String {
    let note: NewNote = serde_json::from_str(
        r#"{"kind": "lesson", "title": [{"text": "Så valde vi CC0"}], "text": [{"text": "Juristen först."}]}"#,
    )
    .unwrap();
    node.client.write_note(&note, false).unwrap().value.id.to_string()
}

/// Returns the agency's head, number of records and name, and the bytes of these records.
fn signed_state(node: &Node, ids: [&str; 2]) -> impl PartialEq + std::fmt::Debug + use<> {
    let status = node.status();
    let records = ids.map(|id| node.client.record(id).unwrap());
    // Not `status.root`, which follows a publication with a short delay.
    let head = node.client.agency(&status.agency.to_string()).unwrap().value.head.unwrap();
    (head, status.records, status.agency_name, records)
}

fn assert_every_health_check_is_good(node: &Node) {
    let checks = node.client.health("en").unwrap().extension::<HealthChecks>().checks;
    let states: Vec<_> = checks.iter().map(|check| check.state).collect();
    assert_eq!(states, [HealthState::Good; 6]);
}

#[test]
fn no_check_is_green_for_a_backup_or_a_node_with_a_replaced_key() {
    let [node, _peer] = start_node_and_peer();
    let dataset = node.publish("Badvatten");
    node.back_up_to("old-key.tar");
    node.dela(&["doctor", "--accept-single-copy"]);
    assert_doctor_passes_with(&node, "backup ✓");

    node.client.change_key(&NewKey::default()).unwrap();
    assert_doctor_fails_with(
        &node,
        &["backup ✗", "before the key was replaced", "remedy Run `delad backup"],
    );
    // Earlier releases left no receipt.
    fs::remove_file(node.data.join("backup-receipt")).unwrap();
    assert_doctor_fails_with(&node, &["backup ✗"]);
    assert_failed_backup_is_reported_until_one_succeeds(&node, "new-key.tar");

    fs::write(node.data.join("agency-next.key"), "damaged").unwrap();
    assert_doctor_fails_with(&node, &["keys ✗", "agency-next.key"]);
    node.publish("Skolor");
    node.wait_until_all_agree_on_datasets(2);

    node.lose_disk_and_restore("old-key.tar");
    node.start_until(NodeState::Impaired);
    assert_replaced_key_is_reported_and_blocks_changes(&node, &dataset);

    node.lose_disk_and_restore("new-key.tar");
    node.start_until(NodeState::Ready);
    assert_doctor_fails_with(&node, &["backup ✓", "restore ✗"]);
    run_dela_locally(&node, &["resume"]).expect_success();
    assert_doctor_passes_with(&node, "backup ✓");
    node.publish("Lekplatser");
}

fn assert_failed_backup_is_reported_until_one_succeeds(node: &Node, file: &str) {
    let in_the_way = node.write_work_file(file, "a letter");
    assert_backup_is_refused(node, file);
    assert_doctor_fails_with(node, &[&format!("{file} failed"), "is not a Dela backup"]);

    fs::remove_file(in_the_way).unwrap();
    node.back_up_to(file);
    assert_doctor_passes_with(node, "backup ✓");
}

fn assert_replaced_key_is_reported_and_blocks_changes(node: &Node, dataset: &str) {
    assert_doctor_fails_with(
        node,
        &["service ✗", "keys ✗ The agency has replaced its key", "backup ✗"],
    );
    // Only the cause is listed.
    assert_lacks(&run_doctor(node).stdout, "health ✗");

    let refusal = node.client.withdraw(dataset, "Fel").unwrap_err();
    assert_contains(&format!("{refusal:?}"), "waiting does not help");
}

#[test]
fn newer_records_of_peers_win_over_a_backup() {
    let [node, peer] = start_node_and_peer();
    let kept = node.publish("Badvatten");
    let withdrawn = node.publish("Skolor");
    node.upload_csv(&kept, "prover.csv", FIRST_CSV);
    node.upload_csv(&withdrawn, "skolor.csv", "Skola;Elever\nÅskolan;12\n");
    node.back_up_to("backup.tar");

    node.client.withdraw(&withdrawn, "Fel").unwrap();
    let newest = node.upload_csv(&kept, "prover.csv", SECOND_CSV);
    node.wait_until_all_agree_on_datasets(1);
    assert_eq!(peer.download_text(&kept, "prover.csv").unwrap(), SECOND_CSV);

    node.lose_disk_and_restore("backup.tar");
    node.start_until(NodeState::Ready);
    node.wait_until_all_agree_on_datasets(1);

    assert!(node.client.dataset(&withdrawn).is_err());
    node.wait_for_files_in_trash(1);
    assert_eq!(
        node.download_text(&kept, "prover.csv").unwrap(),
        SECOND_CSV,
        "from the peer's copy"
    );
    let stored = fs::read_to_string(stored_path(&node, newest)).unwrap();
    assert_eq!(stored, SECOND_CSV, "so that the next backup has it");
}

#[test]
fn records_that_only_the_backup_has_come_back_beside_those_of_peers() {
    let [node, peer] = start_node_and_peer();
    node.publish("Skolor");
    node.wait_until_all_agree_on_datasets(1);
    peer.stop();
    let unseen = node.publish("Badvatten");
    node.upload_csv(&unseen, "prover.csv", FIRST_CSV);
    node.back_up_to("backup.tar");

    node.lose_disk_and_restore("backup.tar");
    peer.launch();
    node.start_until(NodeState::Ready);

    node.wait_until_all_agree_on_datasets(2);
    assert_eq!(peer.download_text(&unseen, "prover.csv").unwrap(), FIRST_CSV);
}

#[test]
fn a_node_that_had_peers_uses_its_backup_only_after_a_catalogue_reset() {
    let [node, peer] = start_node_and_peer();
    let dataset = node.publish("Badvatten");
    node.upload_csv(&dataset, "prover.csv", FIRST_CSV);
    node.back_up_to("backup.tar");
    peer.stop();

    // The backup records that the node had peers, whatever the current settings are.
    node.lose_disk_and_restore("backup.tar");
    node.member().peers.clear();
    fs::remove_file(node.data.join("address-book")).ok();
    node.start_until(NodeState::Recovering);
    assert!(node.client.dataset(&dataset).is_err());

    // The nightly backup runs meanwhile, and loses nothing.
    node.back_up_to("backup.tar");
    node.lose_disk_and_restore("backup.tar");
    node.start_with_catalogue_reset();
    node.dela(&["resume"]);
    assert_eq!(node.download_text(&dataset, "prover.csv").unwrap(), FIRST_CSV);
}

#[test]
fn after_a_lost_store_files_wait_in_the_trash_and_the_backup_is_not_replaced() {
    let node = start_ready_node();
    let dataset = node.publish("Badvatten");
    node.upload_csv(&dataset, "prover.csv", FIRST_CSV);
    node.back_up_to("backup.tar");
    let good_backup = fs::read(node.work_file("backup.tar")).unwrap();

    node.stop();
    fs::remove_dir_all(node.data.join("store")).unwrap();
    assert_backup_is_refused(&node, "backup.tar");
    node.start_until(NodeState::Recovering);
    assert_backup_is_refused(&node, "backup.tar");
    assert!(fs::read(node.work_file("backup.tar")).unwrap() == good_backup);

    node.stop();
    node.start_with_catalogue_reset();
    node.wait_for_files_in_trash(1);
    assert!(node.download(&dataset, "prover.csv").is_err());
    assert_backup_is_refused(&node, "backup.tar");

    // The trash is in a backup too.
    node.back_up_to("after-reset.tar");
    node.lose_disk_and_restore("after-reset.tar");
    node.start_until(NodeState::Ready);
    node.dela(&["resume"]);
    node.client.restore_trashed("prover.csv", &RestoreOptions::default()).unwrap();
    assert_eq!(node.download_text(&dataset, "prover.csv").unwrap(), FIRST_CSV);
}

#[test]
fn a_new_backup_keeps_the_intact_copy_of_a_file_that_was_damaged_since() {
    let node = start_ready_node();
    let dataset = node.publish("Badvatten");
    let edition = node.upload_csv(&dataset, "prover.csv", FIRST_CSV);
    node.back_up_to("backup.tar");

    fs::write(stored_path(&node, edition), SECOND_CSV).unwrap();
    let warnings = node.back_up_to("backup.tar");
    assert_contains(&warnings, "prover.csv is missing or damaged");

    node.lose_disk_and_restore("backup.tar");
    node.start_until(NodeState::Ready);
    node.dela(&["resume"]);
    assert_eq!(node.download_text(&dataset, "prover.csv").unwrap(), FIRST_CSV);
}

#[test]
fn a_backup_of_release_0_1_0_restores_datasets_and_notes_and_keeps_its_files() {
    // The fixture has three datasets, one note and four uploaded editions.
    let playgrounds = "70fa419aa1eb543bb7a7ff6d048babeb";
    let note = "36cec4f8cf141a2e7120864ab919e513";
    let edition_hash = "3fb220d0cf19a089";
    let edition = fs::read(fixture(RELEASE_0_1_0, "input/second/lekplatser.csv")).unwrap();
    let node = prepare_single_node();

    node.lose_disk_and_restore(fixture(RELEASE_0_1_0, "backup.tar").to_str().unwrap());
    node.start_until(NodeState::Ready);

    assert_eq!(node.status().datasets, 3);
    assert_contains(&node.client.note(note).unwrap().json, "Så räknade vi gungorna");
    node.wait_for_files_in_trash(4);

    node.dela(&["resume"]);
    let mut options = RestoreOptions::default();
    assert!(node.client.restore_trashed(edition_hash, &options).is_err(), "its name is not known");
    options.dataset = Some(playgrounds.to_owned());
    options.name = Some("lek.csv".to_owned());
    node.client.restore_trashed(edition_hash, &options).unwrap();
    assert_eq!(node.download(playgrounds, "lek.csv").unwrap(), edition);
}

#[test]
fn an_upgrade_withdraws_the_files_of_a_non_public_dataset_and_keeps_their_bytes() {
    let non_public_dataset = "6009e330c170cbee14fbfa935c941e79";
    let uploaded = fs::read(fixture(RELEASE_0_1_0, "input/pumpstationer.csv")).unwrap();
    let node = prepare_node_from_data_folder(RELEASE_0_1_0);

    node.start_until(NodeState::Ready);

    assert!(node.download(non_public_dataset, "pumpstationer.csv").is_err());
    node.wait_for_files_in_trash(1);
    wait_until_list_of_editions_is_withdrawn(&node, non_public_dataset);
    assert_eq!(node.download_from_trash("pumpstationer.csv"), uploaded);
}

fn wait_until_list_of_editions_is_withdrawn(node: &Node, dataset: &str) {
    let list = EntityId::of(&node.agency(), &Editions::iri(&dataset.parse().unwrap())).to_string();
    node.wait_until("the withdrawal of the editions", || {
        node.client.record(&list).is_err_and(|error| error.status() == Some(410))
    });
}

#[test]
fn a_specification_that_peers_never_saw_is_restored_with_its_datasets() {
    let [node, peer] = start_node_and_peer();
    peer.stop();
    let schema = r#"{"fields": [{"name": "place"}, {"name": "level", "type": "number"}]}"#;
    let aliases_from_excel = b"alias;column\r\nPlats;place\r\nM\xe4tv\xe4rde;level\r\n";
    let with_one_level_as_text = "Plats;Mätvärde\nÅviken;1,5\nAlsjön;hög\n";
    node.write_work_file("schema.json", schema);
    node.write_work_file("aliases.csv", aliases_from_excel);
    node.write_work_file("prover.csv", with_one_level_as_text);

    let added: Value = node.dela_json(&[
        "spec",
        "add",
        "schema.json",
        "--title",
        "Prover",
        "--aliases",
        "aliases.csv",
    ]);
    let id = added["id"].as_str().unwrap();
    let iri = added["iri"].as_str().unwrap();
    let put = ["put", "prover.csv", "--new", "--description", "Prov", "--conforms-to", iri];
    let printed = node.dela(&[&put[..], &["--publisher", "Ekby kommun"]].concat());
    assert_contains_all(&printed, &["2, of which 1 deviate", id]);

    node.back_up_to("backup.tar");
    node.lose_disk_and_restore("backup.tar");
    peer.launch();
    node.start_until(NodeState::Ready);
    node.wait_until_all_agree_on_datasets(1);

    assert_contains_all(&node.dela(&["spec", "show", iri]), &[id, "Ekby kommun"]);
    assert_contains_all(&peer.dela(&["spec", "show", iri]), &[id, "Ekby kommun"]);
}
