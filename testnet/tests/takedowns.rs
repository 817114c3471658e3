//! What was taken down stays down, and only erasing deletes.

use std::process::Command;

use dela_protocol::api::StandingView;

use crate::nodes::{Node, start_chartered_federation, start_single_node};
use crate::outcome::{assert_contains, assert_contains_all, assert_lacks, run};

const FILE: &str = "bidrag.csv";
const GOOD: &str = "Förening,Belopp\nProvby IF,100\nProvby kör,200\n";
const WRONG: &str = "Förening,Belopp\nTestsson,31000\nProvsson,29000\n";

fn publish_file(node: &Node, title: &str, content: &str) -> String {
    let dataset = node.publish(title);
    node.upload_csv(&dataset, FILE, content);
    dataset
}

fn file_status(node: &Node, dataset: &str) -> Option<u16> {
    node.error_status_of(&format!("/dataset/{dataset}/file/{FILE}"))
}

fn is_described(node: &Node, dataset: &str) -> bool {
    node.try_get(&format!("/api/v1/datasets/{dataset}")).is_ok()
}

#[test]
fn erasing_an_edition_in_the_trash_leaves_the_public_one() {
    let node = start_single_node();
    let dataset = publish_file(&node, "Bidrag", GOOD);
    let wrong = node.upload_csv(&dataset, FILE, WRONG).to_string();
    node.dela(&["remove", &dataset, FILE, "--edition", &wrong]);

    node.dela(&["trash", "empty", FILE, "--personal-data"]);

    assert_eq!(node.download_text(&dataset, FILE).unwrap(), GOOD);
    assert!(node.client.trash().unwrap().value.files.is_empty());
    let again = node.write_work_file(FILE, WRONG);
    assert_contains(&node.dela_error(&["put", &again, "--dataset", &dataset]), "personal data");
}

#[test]
fn a_plain_delete_moves_the_file_to_the_trash() {
    let node = start_single_node();
    let dataset = publish_file(&node, "Bidrag", GOOD);

    let request = ureq::delete(format!("{}/api/v1/datasets/{dataset}/files?name={FILE}", node.url));
    request.header("Authorization", format!("Bearer {}", node.operator_token())).call().unwrap();

    assert_eq!(node.download_from_trash(FILE), GOOD.as_bytes());
}

#[test]
fn a_restore_in_place_keeps_erasures_withdrawals_rules_and_hidden_entries() {
    let node = start_single_node();
    let erased = publish_file(&node, "Löner", WRONG);
    let redacted = publish_file(&node, "Stöd", "Namn,Belopp\nTolvan,1\nTrettan,2\n");
    let untouched = publish_file(&node, "Bidrag", GOOD);
    let withdrawn = node.publish("Utkast");
    let hidden = node.publish("Dold");
    node.back_up_to("backup.tar");
    node.dela(&["remove", &erased, FILE, "--personal-data"]);
    node.dela(&["redact", &redacted, FILE, "--drop-column", "Namn"]);
    node.dela(&["withdraw", &withdrawn, "--reason", "Fel"]);
    node.dela(&["hide", &hidden, "--reason", "Fel"]);

    node.stop();
    node.delad(&["restore", "--replace", &node.work_file("backup.tar")]);
    node.start();

    assert!(file_status(&node, &erased).is_some());
    assert_lacks(&node.download_text(&redacted, FILE).unwrap_or_default(), "Tolvan");
    assert!(!is_described(&node, &withdrawn) && !is_described(&node, &hidden));
    assert_eq!(node.download_text(&untouched, FILE).unwrap(), GOOD);
    assert_contains(&node.dela(&["redact", &redacted, FILE]), "Leave out the column Namn");
}

#[test]
fn a_restore_without_the_old_folder_withholds_files_until_a_person_has_seen_them() {
    let node = start_single_node();
    let dataset = publish_file(&node, "Löner", WRONG);
    node.back_up_to("backup.tar");
    let description = format!("/api/v1/datasets/{dataset}");

    node.lose_disk_and_restore("backup.tar");
    node.start();

    assert_eq!(file_status(&node, &dataset), Some(503));
    assert_eq!(node.error_status_of(&format!("{description}/rows")), Some(503));
    assert_lacks(&node.get_text(&description), "Testsson");

    let listed = node.run_dela(&["resume"]).expect_success().stderr;
    assert_contains_all(&listed, &["Löner", FILE]);
    assert_eq!(node.download_text(&dataset, FILE).unwrap(), WRONG);
    assert_contains(&node.get_text(&description), "Testsson");
}

#[test]
fn a_copied_data_folder_signs_nothing_until_a_person_confirms_it() {
    let node = start_single_node();
    let dataset = publish_file(&node, "Bidrag", GOOD);
    node.stop();
    let original = node.work_file("original");
    std::fs::rename(&node.data, &original).unwrap();
    run(Command::new("cp").args(["-a", &original]).arg(&node.data)).expect_success();
    node.start();

    assert_contains(
        &node.dela_error(&["remove", &dataset, FILE, "--personal-data"]),
        "--only-node",
    );
    assert!(node.try_publish("Ny").is_err());
    assert_eq!(node.download_text(&dataset, FILE).unwrap(), GOOD);

    node.dela(&["resume", "--only-node"]);
    node.publish("Ny");
}

#[test]
fn a_member_withdraws_above_its_quota_and_while_it_is_suspended() {
    let [council, member] = start_chartered_federation("");
    let datasets = ["Skolor", "Parker", "Gator", "Bad"].map(|title| member.publish(title));
    council.wait_for_searchable_datasets(4);

    council.dela(&["federation", "quota", &member.name, "2", "--yes"]);
    member.wait_for_council("the quota", |council| {
        council.members.iter().any(|member| member.records_max == 2)
    });
    assert!(member.try_publish("Fem").is_err());
    member.dela(&["withdraw", &datasets[0], "--reason", "Fel"]);
    council.wait_for_searchable_datasets(3);

    council.dela(&["federation", "suspend", &member.name, "--yes"]);
    member.wait_for_member_with_standing(StandingView::Suspended);
    member.dela(&["withdraw", &datasets[1], "--reason", "Fel"]);
    council.wait_until("the retraction", || !is_described(&council, &datasets[1]));
    council.wait_until("the search index", || council.search("Två").datasets.is_empty());
    assert!(is_described(&council, &datasets[2]));
}
