//! `dela check --schema` reports deviations without a node.

use std::fs;
use std::process::Command;

use serde_json::Value;

use crate::node::RunResult;

const SCHEMA: &str = r#"{"fields": [
    {"name": "namn", "constraints": {"required": true}}, {"name": "djup", "type": "number"}
]}"#;

/// Checks `bad.csv` against [`SCHEMA`]. The file `a.csv` makes "Badplats" an alias of "namn".
fn check_against_schema(csv: &str, flags: &[&str]) -> RunResult {
    let folder = tempfile::tempdir().unwrap();
    let files = [("bad.csv", csv), ("s.json", SCHEMA), ("a.csv", "alias,column\nBadplats,namn\n")];
    for (name, text) in files {
        fs::write(folder.path().join(name), text).unwrap();
    }
    let output = Command::new(env!("CARGO_BIN_EXE_dela"))
        .current_dir(folder.path())
        .args(["check", "bad.csv", "--schema", "s.json", "--language", "en"])
        .args(flags)
        .output()
        .unwrap();
    RunResult::from(output)
}

#[test]
fn a_file_conforms_only_with_the_aliases_of_its_columns() {
    // The schema requires the column "namn", and `a.csv` makes "Badplats" its alias.
    let csv = "Badplats;Djup\nÅviken;1,5\nAlsjön;2\n";

    let with_aliases = check_against_schema(csv, &["--aliases", "a.csv"]);
    with_aliases.assert_exit_code(0);
    with_aliases.assert_stdout_contains("Badplats is read as namn");

    let without_aliases = check_against_schema(csv, &[]);
    without_aliases.assert_exit_code(1);
    without_aliases.assert_stderr_contains("has no table with the specification's columns");
}

const TEXT_AS_DEPTH_IN_ROW_2: &str = "namn;djup\nÅviken;1,5\nAlsjön;grunt\nEkudden;3\n";

#[test]
fn a_deviating_cell_fails_the_check() {
    let result = check_against_schema(TEXT_AS_DEPTH_IN_ROW_2, &[]);

    result.assert_exit_code(1);
    result.assert_stdout_contains("djup: not-a-number in 1 row");
    result.assert_stdout_contains("grunt");
    result.assert_stderr_contains("bad.csv has 1 deviating row");
}

#[test]
fn a_deviating_cell_is_listed_in_json_with_its_row() {
    let result = check_against_schema(TEXT_AS_DEPTH_IN_ROW_2, &["--json"]);

    let json: Value = serde_json::from_str(&result.stdout).unwrap();
    assert_eq!(json["conforms"], false);
    assert_eq!(json["tables"][0]["conformance"]["deviations"][0]["examples"][0]["row"], 2);
}
