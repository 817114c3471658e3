//! Table schemas end to end: the command line on one node, and the rows and chart on another.

#![expect(clippy::unwrap_used, reason = "a failure in a helper ends the test")]

use std::fs;

use crate::nodes::{Node, start_open_federation};
use crate::outcome::{assert_contains, assert_contains_all};

/// Runs a command line of `dela` that must succeed, and returns all its output.
#[track_caller]
fn output_of(node: &Node, line: &str) -> String {
    node.run_dela(&Vec::from_iter(line.split(' '))).expect_success().all_output()
}

/// Runs a command line of `dela` that must exit with 1, and returns all its output.
#[track_caller]
fn error_of(node: &Node, line: &str) -> String {
    node.run_dela(&Vec::from_iter(line.split(' '))).expect_exit_code(1).all_output()
}

fn dataset_id_in(output: &str) -> &str {
    output.split_whitespace().skip_while(|word| *word != "id").nth(1).unwrap()
}

#[test]
fn a_schema_is_proposed_corrected_and_used_by_another_node() {
    let [publisher, reader] = start_open_federation();
    let november = "Badplats,Halt\nÅviken,\"1,250\"\nAlsjön,\"2,500\"\nEkudden,\"3,125\"\n";
    let doubt = "“1,250” can mean 1.25 or 1250";
    publisher.write_work_file("nov.csv", november);

    let preview = "put nov.csv --new --dry-run --save-schema schema.json";
    assert_contains_all(
        &output_of(&publisher, preview),
        &["Schema (inferred)", "undecided", doubt],
    );
    assert_contains(&error_of(&publisher, preview), "schema.json already exists");
    let published = output_of(&publisher, "put nov.csv --new --description Prover");
    assert_contains(&published, doubt);
    let id = dataset_id_in(&published);
    reader.wait_until_all_agree_on_datasets(1);
    for command in [format!("show {id}"), format!("rows {id}"), format!("rows {id} --csv")] {
        assert_contains(&output_of(&reader, &command), doubt);
    }

    confirm_comma_as_decimal_separator(&publisher, id);
    reader.wait_until_all_agree_on_datasets(1);
    let below_two = output_of(&reader, &format!("rows {id} --csv -w Halt<2"));
    assert_eq!(below_two, "Badplats,Halt\r\nÅviken,1.250\r\n");

    publisher.write_work_file("dec.csv", november.replace("1,250", "1,750"));
    let replaced = output_of(&publisher, &format!("put dec.csv --dataset {id} --replaces nov.csv"));
    assert_contains_all(&replaced, &["0 removed, 1 changed", "Halt: 1,250 → 1,750"]);
    reader.wait_until_all_agree_on_datasets(1);
    // The reader has never fetched this edition, and now cannot.
    publisher.kill();
    assert_contains(&signed_chart(&reader, id), "1.75");
}

fn confirm_comma_as_decimal_separator(publisher: &Node, dataset: &str) {
    let saved = fs::read_to_string(publisher.work_file("schema.json")).unwrap();
    let edited = saved.replace(r#""type": "any""#, r#""type": "number", "decimalChar": ",""#);
    publisher.write_work_file("schema.json", edited);

    // The table itself is not a schema.
    assert_contains(&error_of(publisher, &format!("schema {dataset} --set nov.csv")), "nov.csv: ");
    assert_contains(
        &output_of(publisher, &format!("schema {dataset} --set schema.json")),
        "(confirmed)",
    );
}

/// Returns a dataset's page from its chart on.
fn signed_chart(node: &Node, dataset: &str) -> String {
    let page = node.get_text(&format!("/dataset/{dataset}?lang=en"));
    page.split_once("<figure").expect("the signed chart is shown").1.to_owned()
}

/// The database library makes its own system calls, which only a real reader process can refuse.
#[test]
fn a_geopackage_is_read_in_the_sandbox() {
    let [node, _peer] = start_open_federation();
    let two_beaches = include_bytes!("../fuzz/tables/corpus/table_geopackage/layers");
    node.write_work_file("bad.gpkg", two_beaches);
    assert_contains(&output_of(&node, "check bad.gpkg"), "Åviken");

    let published = output_of(&node, "put bad.gpkg --new --description Badvatten");

    let csv = output_of(&node, &format!("rows {} --csv", dataset_id_in(&published)));
    assert_contains(&csv, "fid,namn,kod,geometry\r\n");
    assert_contains_all(&csv, &["1,Åviken,0164,", "[17.5,59.25]", "2,Alsjön,1480,"]);
}
