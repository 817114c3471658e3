//! Handovers, and the export of one agency at another's node, with real nodes.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::path::Path;

use dela_testnet::cluster::{Cluster, PATIENCE};
use dela_testnet::model::system::poll;
use dela_testnet::national::{get, share};
use dela_testnet::sample;
use serde_json::Value;

use crate::governing::{dela, replicate, run_dela};

const FORMER: usize = 0;
const SUCCESSOR: usize = 1;

/// Two agencies, of which the former publisher has one dataset with a file.
struct Merger {
    cluster: Cluster,
    agencies: [String; 2],
    dataset: String,
}

impl Merger {
    fn new() -> Self {
        let program = Path::new(env!("CARGO_BIN_EXE_dela-testnet"));
        let mut cluster = Cluster::prepare(program, sample::agencies(2), None).unwrap();
        cluster.start_connected().unwrap();
        dela(
            &cluster,
            FORMER,
            &["agency", "--email", "data@exempelby.example", "--licence", "CC0-1.0"],
        );
        let dataset = share(&cluster.members[FORMER].client, "Badplatser", b"\0ett").unwrap();
        replicate(&mut cluster);
        let agencies =
            [0, 1].map(|it| cluster.members[it].client.status().unwrap().value.agency.to_string());
        Self { cluster, agencies, dataset }
    }

    /// Runs a node's step of the handover, and returns the result for the dataset.
    fn step(&self, node: usize) -> Value {
        let [step, flag] = if node == FORMER { ["give", "--to"] } else { ["take", "--from"] };
        let words = ["--json", "handover", step, flag, &self.agencies[1 - node], &self.dataset];
        let (is_done, printed, messages) = run_dela(&self.cluster, node, &words);
        let entry = serde_json::from_str::<Value>(&printed).expect(&messages)["datasets"][0].take();
        assert_eq!(is_done, entry["error"].is_null(), "{messages}");
        entry
    }

    fn read(&self, node: usize, path: &str) -> String {
        String::from_utf8(get(&format!("{}{path}", self.cluster.members[node].http)).unwrap())
            .unwrap()
    }

    /// Returns whether each agency's export for the portal has an IRI.
    fn exports(&self, iri: &str) -> [bool; 2] {
        self.agencies
            .each_ref()
            .map(|it| self.read(SUCCESSOR, &format!("/datasets/dcat?agency={it}")).contains(iri))
    }
}

#[test]
fn urls_and_the_iri_move_only_with_a_consent_to_a_current_copy() {
    let mut merger = Merger::new();
    // The former publisher cannot consent before the successor has taken a copy.
    assert!(merger.step(FORMER)["error"].to_string().contains("no copy"));
    let copy = merger.step(SUCCESSOR);
    let [id, iri] = ["id", "iri"].map(|field| copy[field].as_str().unwrap());
    assert_eq!(merger.step(SUCCESSOR)["is_changed"], false);
    assert_eq!(merger.exports(iri), [true, false]);
    assert!(merger.read(SUCCESSOR, &format!("/dataset/{id}?lang=en")).contains("is a copy"));

    // An edit makes the copy outdated, so it must be taken again before the consent.
    dela(&merger.cluster, FORMER, &["edit", &merger.dataset, "--title", "Bad"]);
    replicate(&mut merger.cluster);
    assert!(merger.step(FORMER)["error"].to_string().contains("outdated"));
    assert_eq!(merger.step(SUCCESSOR)["is_changed"], true);
    replicate(&mut merger.cluster);
    assert_eq!(merger.step(FORMER)["is_changed"], true);
    replicate(&mut merger.cluster);
    assert_eq!(merger.exports(iri), [false, true]);

    let repeated = share(&merger.cluster.members[FORMER].client, "Badplatser", b"\0ett");
    assert!(format!("{:#}", repeated.unwrap_err()).contains("handed over"));
    for node in [FORMER, SUCCESSOR] {
        let again = merger.step(node);
        assert!(again["is_changed"] == false && again["error"].is_null(), "{again}");
        let old = format!("/dataset/{}", merger.dataset);
        assert!(merger.read(node, &format!("{old}?lang=en")).contains("Handed over by"));
        assert_eq!(merger.read(node, &format!("{old}/file/prov.bin")), "\0ett");
    }
}

#[test]
fn an_edited_copy_is_not_replaced_and_both_agencies_learn_of_personal_data_in_it() {
    let mut merger = Merger::new();
    let copy = merger.step(SUCCESSOR);
    dela(
        &merger.cluster,
        SUCCESSOR,
        &["edit", copy["id"].as_str().unwrap(), "--title", "Våra bad"],
    );
    dela(&merger.cluster, FORMER, &["edit", &merger.dataset, "--title", "Bad"]);
    replicate(&mut merger.cluster);
    assert!(
        merger.step(SUCCESSOR)["error"].to_string().contains("both your copy and the original")
    );

    // The successor's copy still has the file that the former publisher removes.
    dela(
        &merger.cluster,
        FORMER,
        &["put", "--dataset", &merger.dataset, "--remove", "prov.bin", "--personal-data"],
    );
    for (node, problem) in [(FORMER, "handover-personal-data"), (SUCCESSOR, "handover-outdated")] {
        let is_reported = || {
            let report = run_dela(&merger.cluster, node, &["doctor", "--json"]).1;
            anyhow::ensure!(report.contains(problem), "{report}");
            Ok(())
        };
        poll(PATIENCE, is_reported).unwrap();
    }
}

#[test]
fn a_copy_with_another_file_gets_no_consent() {
    let mut merger = Merger::new();
    let copy = merger.step(SUCCESSOR);
    let id = copy["id"].as_str().unwrap();
    let file = merger.cluster.folder().join("annan.txt");
    std::fs::write(&file, "Annat").unwrap();
    dela(&merger.cluster, SUCCESSOR, &["put", "--dataset", id, file.to_str().unwrap()]);
    dela(&merger.cluster, SUCCESSOR, &["put", "--dataset", id, "--remove", "prov.bin"]);
    replicate(&mut merger.cluster);
    assert!(merger.step(FORMER)["error"].to_string().contains("incomplete"));
}

#[test]
fn a_copy_of_a_withdrawn_dataset_is_a_problem_and_gets_no_visitors() {
    let mut merger = Merger::new();
    let copy = merger.step(SUCCESSOR);
    dela(&merger.cluster, FORMER, &["withdraw", &merger.dataset, "--reason", "Fel"]);
    replicate(&mut merger.cluster);
    assert!(
        run_dela(&merger.cluster, SUCCESSOR, &["doctor", "--json"]).1.contains("handover-outdated")
    );
    let page =
        get(&format!("{}/dataset/{}", merger.cluster.members[SUCCESSOR].http, merger.dataset));
    assert!(format!("{:#}", page.unwrap_err()).ends_with("410"));
    let iri = copy["iri"].as_str().unwrap();
    assert_eq!(merger.exports(iri), [false, false]);

    // With `--force`, the successor publishes its copy as its own.
    dela(
        &merger.cluster,
        SUCCESSOR,
        &["handover", "take", "--from", &merger.agencies[FORMER], iri, "--force"],
    );
    assert_eq!(merger.exports(iri), [false, true]);
}

#[test]
fn a_stopped_agency_is_exported_under_its_own_name_but_not_copied_without_its_files() {
    let mut merger = Merger::new();
    merger.cluster.members[FORMER].stop().unwrap();
    let export =
        merger.read(SUCCESSOR, &format!("/datasets/dcat?agency={}", merger.agencies[FORMER]));
    let [former, hub] = [FORMER, SUCCESSOR].map(|node| &merger.cluster.members[node]);
    let download = format!("{}/dataset/{}/file/prov.bin", hub.http, merger.dataset);
    for part in
        [&former.sample.name, &download, "mailto:data@exempelby.example", "publicdomain/zero"]
    {
        assert!(export.contains(part), "{part} is not in {export}");
    }
    assert!(!export.contains(&hub.sample.name));

    assert!(merger.step(SUCCESSOR)["error"].to_string().contains("cannot copy prov.bin"));
    assert!(!merger.read(SUCCESSOR, "/datasets/dcat").contains("Badplatser"));
}

#[test]
fn a_specification_and_its_campaign_go_on_at_the_successor() {
    const IRI: &str = "https://spec.example/grants/1.0";
    let mut merger = Merger::new();
    let schema = merger.cluster.folder().join("schema.json");
    std::fs::write(&schema, r#"{"fields": [{"name": "amount", "type": "number"}]}"#).unwrap();
    let add =
        ["--json", "spec", "add", schema.to_str().unwrap(), "--title", "Grants", "--iri", IRI];
    let added: Value = serde_json::from_str(&dela(&merger.cluster, FORMER, &add)).unwrap();
    let old_id = added["id"].as_str().unwrap();
    dela(&merger.cluster, FORMER, &["campaign", "add", "All", "--spec", IRI, "--by", "2099-03"]);
    replicate(&mut merger.cluster);
    let authors = |merger: &Merger, node: usize| {
        ["specifications", "campaigns"].map(|list| {
            let all: Value =
                serde_json::from_str(&merger.read(node, &format!("/api/v1/{list}"))).unwrap();
            let authors = all[list].as_array().unwrap().iter().map(|it| it["agency"].clone());
            authors.collect::<Vec<_>>()
        })
    };

    dela(
        &merger.cluster,
        SUCCESSOR,
        &["handover", "take", "--from", &merger.agencies[FORMER], "--all"],
    );
    replicate(&mut merger.cluster);
    // Until the former publisher consents, both remain its own.
    assert_eq!(authors(&merger, SUCCESSOR), [[merger.agencies[FORMER].as_str()]; 2]);

    dela(
        &merger.cluster,
        FORMER,
        &["handover", "give", "--to", &merger.agencies[SUCCESSOR], "--all"],
    );
    replicate(&mut merger.cluster);
    for node in [FORMER, SUCCESSOR] {
        assert_eq!(authors(&merger, node), [[merger.agencies[SUCCESSOR].as_str()]; 2]);
        assert!(merger.read(node, &format!("/specification/{old_id}")).contains("Grants"));
        assert!(dela(&merger.cluster, node, &["spec", "show", old_id]).contains(IRI));
    }
}
