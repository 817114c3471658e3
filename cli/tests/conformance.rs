//! `dela check --schema` reports deviations without a node.

use std::fs;
use std::process::Command;

use serde_json::Value;

const SCHEMA: &str = r#"{"fields": [
    {"name": "namn", "constraints": {"required": true}}, {"name": "djup", "type": "number"}
]}"#;

/// Checks a file, and returns the exit code, stdout and stderr.
fn check(csv: &str, more: &[&str]) -> (Option<i32>, String, String) {
    let folder = tempfile::tempdir().unwrap();
    let files = [("bad.csv", csv), ("s.json", SCHEMA), ("a.csv", "alias,column\nBadplats,namn\n")];
    for (name, text) in files {
        fs::write(folder.path().join(name), text).unwrap();
    }
    let output = Command::new(env!("CARGO_BIN_EXE_dela"))
        .current_dir(folder.path())
        .args(["check", "bad.csv", "--schema", "s.json", "--language", "en"])
        .args(more)
        .output()
        .unwrap();
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).unwrap();
    (output.status.code(), text(output.stdout), text(output.stderr))
}

#[test]
fn a_file_conforms_only_with_the_aliases_of_its_columns() {
    let csv = "Badplats;Djup\nÅviken;1,5\nAlsjön;2\n";
    let (code, stdout, _) = check(csv, &["--aliases", "a.csv"]);
    assert_eq!(code, Some(0));
    assert!(stdout.contains("Badplats is read as namn"), "{stdout}");

    let (code, _, stderr) = check(csv, &[]);
    assert_eq!(code, Some(1));
    assert!(stderr.contains("has no table with the specification's columns"), "{stderr}");
}

#[test]
fn deviating_cells_are_listed_and_fail_the_check() {
    let csv = "namn;djup\nÅviken;1,5\nAlsjön;grunt\nEkudden;3\n";
    let (code, stdout, stderr) = check(csv, &[]);
    assert_eq!(code, Some(1));
    assert!(stdout.contains("djup: not-a-number in 1 row") && stdout.contains("grunt"), "{stdout}");
    assert!(stderr.contains("bad.csv has 1 deviating row"), "{stderr}");

    let json: Value = serde_json::from_str(&check(csv, &["--json"]).1).unwrap();
    assert_eq!(json["conforms"], false);
    assert_eq!(json["tables"][0]["conformance"]["deviations"][0]["examples"][0]["row"], 2);
}
