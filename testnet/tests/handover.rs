//! Handovers, and the export of one agency at another's node, with real nodes.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use dela_testnet::national::share;
use serde_json::Value;

use crate::nodes::{Node, start_open_federation};
use crate::outcome::{assert_contains, assert_contains_all, assert_lacks};

const TITLE: &str = "Badplatser";

/// The content of the dataset's file, `prov.bin`.
const CONTENT: &str = "\0ett";

/// Two agencies, of which the former publisher has one dataset with a file.
struct Handover {
    former: Node,
    successor: Node,
    former_id: String,
    successor_id: String,
    dataset: String,
}

/// The result of a step of the handover, for one dataset.
#[derive(Debug)]
struct StepResult {
    id: String,
    iri: String,
    is_changed: bool,
}

impl Handover {
    fn of_one_dataset_with_a_file() -> Self {
        let [former, successor] = start_open_federation();
        former.dela(&["agency", "--email", "data@exempelby.example", "--licence", "CC0-1.0"]);
        let dataset = share(&former.client, TITLE, CONTENT.as_bytes()).unwrap();
        former.wait_until_all_is_replicated();
        let (former_id, successor_id) = (former.agency_id(), successor.agency_id());
        Self { former, successor, former_id, successor_id, dataset }
    }

    fn take_copy(&self) -> Result<StepResult, String> {
        run_step(&self.successor, ["take", "--from", &self.former_id, &self.dataset])
    }

    fn give_consent(&self) -> Result<StepResult, String> {
        run_step(&self.former, ["give", "--to", &self.successor_id, &self.dataset])
    }

    fn replicate(&self) {
        self.former.wait_until_all_is_replicated();
    }

    /// Returns an agency's export for the portal, as the successor's node serves it.
    fn export_of(&self, agency: &str) -> String {
        self.successor.get_text(&format!("/datasets/dcat?agency={agency}"))
    }

    /// Returns the agencies whose exports have an IRI.
    fn exporters_of(&self, iri: &str) -> Vec<&'static str> {
        let agencies = [("former", &self.former_id), ("successor", &self.successor_id)];
        let exporters = agencies.into_iter().filter(|(_, id)| self.export_of(id).contains(iri));
        exporters.map(|(role, _)| role).collect()
    }
}

fn run_step(node: &Node, step: [&str; 4]) -> Result<StepResult, String> {
    let outcome = node.run_dela(&[&["--json", "handover"][..], &step].concat());
    let entry = serde_json::from_str::<Value>(&outcome.stdout).expect(&outcome.stderr)["datasets"]
        [0]
    .take();
    if !entry["error"].is_null() {
        outcome.expect_failure();
        return Err(entry["error"].to_string());
    }

    outcome.expect_success();
    let text = |field: &str| entry[field].as_str().unwrap_or_default().to_owned();
    Ok(StepResult {
        id: text("id"),
        iri: text("iri"),
        is_changed: entry["is_changed"].as_bool().unwrap(),
    })
}

#[test]
fn urls_and_the_iri_move_only_with_a_consent_to_a_current_copy() {
    let handover = Handover::of_one_dataset_with_a_file();
    assert_contains(&handover.give_consent().unwrap_err(), "no copy");

    let copy = handover.take_copy().unwrap();
    let repeated_copy = handover.take_copy().unwrap();
    assert!(!repeated_copy.is_changed);
    assert_eq!(handover.exporters_of(&copy.iri), ["former"]);
    assert_contains(
        &handover.successor.get_text(&format!("/dataset/{}?lang=en", copy.id)),
        "is a copy",
    );

    handover.former.dela(&["edit", &handover.dataset, "--title", "Bad"]);
    handover.replicate();
    assert_contains(&handover.give_consent().unwrap_err(), "outdated");

    let current_copy = handover.take_copy().unwrap();
    assert!(current_copy.is_changed);
    handover.replicate();
    let consent = handover.give_consent().unwrap();
    assert!(consent.is_changed);
    handover.replicate();

    assert_eq!(handover.exporters_of(&copy.iri), ["successor"]);
    assert_handover_is_final(&handover);
    assert_old_urls_work_at(&handover.former, &handover.dataset);
    assert_old_urls_work_at(&handover.successor, &handover.dataset);
}

fn assert_handover_is_final(handover: &Handover) {
    let shared_again = share(&handover.former.client, TITLE, CONTENT.as_bytes());
    assert_contains(&format!("{:#}", shared_again.unwrap_err()), "handed over");

    assert!(!handover.give_consent().unwrap().is_changed);
    assert!(!handover.take_copy().unwrap().is_changed);
}

fn assert_old_urls_work_at(node: &Node, old_id: &str) {
    assert_contains(&node.get_text(&format!("/dataset/{old_id}?lang=en")), "Handed over by");
    assert_eq!(node.get_text(&format!("/dataset/{old_id}/file/prov.bin")), CONTENT);
}

#[test]
fn an_edited_copy_is_not_replaced_and_both_agencies_learn_of_personal_data_in_it() {
    let handover = Handover::of_one_dataset_with_a_file();
    let Handover { former, successor, dataset, .. } = &handover;
    let copy = handover.take_copy().unwrap();

    successor.dela(&["edit", &copy.id, "--title", "Våra bad"]);
    former.dela(&["edit", dataset, "--title", "Bad"]);
    handover.replicate();
    assert_contains(&handover.take_copy().unwrap_err(), "both your copy and the original");

    // The successor's copy still has the file that the former publisher removes.
    former.dela(&["put", "--dataset", dataset, "--remove", "prov.bin", "--personal-data"]);
    former.wait_until("the problem", || former.doctor_json().contains("handover-personal-data"));
    successor.wait_until("the problem", || successor.doctor_json().contains("handover-outdated"));
}

#[test]
fn a_copy_with_another_file_gets_no_consent() {
    let handover = Handover::of_one_dataset_with_a_file();
    let copy = handover.take_copy().unwrap();
    let other_file = handover.successor.write_work_file("annan.txt", "Annat");

    handover.successor.dela(&["put", "--dataset", &copy.id, &other_file]);
    handover.successor.dela(&["put", "--dataset", &copy.id, "--remove", "prov.bin"]);
    handover.replicate();

    assert_contains(&handover.give_consent().unwrap_err(), "incomplete");
}

#[test]
fn a_copy_of_a_withdrawn_dataset_is_a_problem_and_gets_no_visitors() {
    let handover = Handover::of_one_dataset_with_a_file();
    let Handover { former, successor, former_id, dataset, .. } = &handover;
    let copy = handover.take_copy().unwrap();

    former.dela(&["withdraw", dataset, "--reason", "Fel"]);
    handover.replicate();

    assert_contains(&successor.doctor_json(), "handover-outdated");
    assert_eq!(successor.error_status_of(&format!("/dataset/{dataset}")), Some(410));
    assert!(handover.exporters_of(&copy.iri).is_empty());

    // With `--force`, the successor publishes its copy as its own.
    successor.dela(&["handover", "take", "--from", former_id, &copy.iri, "--force"]);
    assert_eq!(handover.exporters_of(&copy.iri), ["successor"]);
}

#[test]
fn a_stopped_agency_is_exported_under_its_own_name_but_not_copied_without_its_files() {
    // The former publisher has set its e-mail address, and CC0 as its licence.
    let handover = Handover::of_one_dataset_with_a_file();
    let Handover { former, successor, former_id, dataset, .. } = &handover;
    let download_at_successor = format!("{}/dataset/{dataset}/file/prov.bin", successor.url);

    former.stop();

    let export = handover.export_of(former_id);
    assert_contains_all(
        &export,
        &[&former.name, "mailto:data@exempelby.example", "publicdomain/zero"],
    );
    assert_contains(&export, &download_at_successor);
    assert_lacks(&export, &successor.name);

    assert_contains(&handover.take_copy().unwrap_err(), "cannot copy prov.bin");
    assert_lacks(&successor.get_text("/datasets/dcat"), TITLE);
}

/// Returns the agency of each entry in a list of the API.
fn authors_of(node: &Node, list: &str) -> Vec<Value> {
    let page = node.get_json(&format!("/api/v1/{list}"));
    page[list].as_array().unwrap().iter().map(|entry| entry["agency"].clone()).collect()
}

#[test]
fn a_specification_and_its_campaign_go_on_at_the_successor() {
    let handover = Handover::of_one_dataset_with_a_file();
    let Handover { former, successor, former_id, successor_id, .. } = &handover;
    let iri = "https://spec.example/grants/1.0";
    let schema = former
        .write_work_file("schema.json", r#"{"fields": [{"name": "amount", "type": "number"}]}"#);
    let old_id = former.dela_create(&["spec", "add", &schema, "--title", "Grants", "--iri", iri]);
    former.dela(&["campaign", "add", "All", "--spec", iri, "--by", "2099-03"]);
    handover.replicate();

    successor.dela(&["handover", "take", "--from", former_id, "--all"]);
    handover.replicate();
    assert_eq!(authors_of(successor, "specifications"), [former_id.as_str()]);
    assert_eq!(authors_of(successor, "campaigns"), [former_id.as_str()]);

    former.dela(&["handover", "give", "--to", successor_id, "--all"]);
    handover.replicate();
    for node in [former, successor] {
        assert_eq!(authors_of(node, "specifications"), [successor_id.as_str()]);
        assert_eq!(authors_of(node, "campaigns"), [successor_id.as_str()]);
        assert_contains(&node.get_text(&format!("/specification/{old_id}")), "Grants");
        assert_contains(&node.dela(&["spec", "show", &old_id]), iri);
    }
}
