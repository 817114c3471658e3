//! Smoke test of the benchmarks: each runs on tiny inputs and prints a row for every target. The
//! measured values are not checked. `scripts/interop --full` runs those that need DuckDB.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use serde_json::Value;

use crate::outcome::{PROGRAM, assert_contains, assert_contains_all, assert_lacks, run_testnet};

const NEED_LINUX: [&str; 9] = [
    "--skip=night",
    "--skip=crowd",
    "--skip=hubs",
    "--skip=wide-tables",
    "--skip=multi-file",
    "--skip=table-visitors",
    "--skip=combined",
    "--skip=safeguards",
    "--skip=upload",
];

/// Each benchmark, with the number of its rows that have a target.
const TARGETS: [(&str, usize); 15] = [
    ("catch-up", 1),
    ("newcomer", 1),
    ("round", 2),
    ("differences", 2),
    ("visible", 1),
    ("propagation", 1),
    ("disk", 1),
    ("search", 3),
    ("import", 1),
    ("portal", if cfg!(target_os = "linux") { 3 } else { 2 }),
    ("pages", 51),
    ("report", 12),
    ("tables", 0),
    ("transfer", 3),
    ("movement", 2),
];

const TARGETS_ON_LINUX: [(&str, usize); 9] = [
    ("memory", 4),
    ("wide-tables", 4),
    ("multi-file", 2),
    ("table-visitors", 3),
    ("combined", 6),
    ("safeguards", 1),
    ("night", 8),
    ("crowd", 6),
    ("hubs", 1),
];

/// Runs `dela-testnet bench --json`, and returns the rows of its table.
fn run_bench(arguments: &[&str]) -> Vec<Value> {
    let printed = run_testnet(&[&["bench", "--json"], arguments].concat()).expect_success().stdout;
    let table: Value = serde_json::from_str(&printed).unwrap();
    table["rows"].as_array().unwrap().clone()
}

fn assert_rows_with_a_target(rows: &[Value], expected: &[(&str, usize)]) {
    for (benchmark, count) in expected {
        let own_rows = rows.iter().filter(|row| row["measurement"] == *benchmark);
        assert_eq!(own_rows.filter(|row| row["target"].is_object()).count(), *count, "{benchmark}");
    }
}

fn has_row_about(rows: &[Value], benchmark: &str, subject: &str) -> bool {
    rows.iter().any(|row| {
        row["measurement"] == benchmark && row["what"].as_str().unwrap().contains(subject)
    })
}

#[test]
fn a_quick_bench_prints_a_row_for_every_target() {
    let mut arguments = vec!["--quick", "--corpus", "no-such-folder", "--skip", "tables"];
    if !cfg!(target_os = "linux") {
        arguments.extend(NEED_LINUX);
    }

    let rows = run_bench(&arguments);

    for row in &rows {
        for figure in ["min", "median", "max"] {
            assert!(row[figure].is_number(), "{row}");
        }
        assert_eq!(row["met"].is_boolean(), row["target"].is_object(), "{row}");
    }
    assert_rows_with_a_target(&rows, &TARGETS);
    if cfg!(target_os = "linux") {
        assert_rows_with_a_target(&rows, &TARGETS_ON_LINUX);
        assert!(rows.iter().any(|row| row["measurement"] == "upload"));
        assert!(has_row_about(&rows, "replica-idle", "total, traffic"));
        assert!(has_row_about(&rows, "replica-planner", "listing"));
    }
}

#[test]
fn a_missing_duckdb_is_an_error_with_a_hint_before_anything_is_measured() {
    let bench = run_testnet(&["bench", "--quick", "--python", "./no-such-python"]).expect_failure();

    assert_eq!(bench.stdout, "");
    let error = &bench.stderr;
    assert!(error.starts_with("error: the tables benchmark could not start DuckDB"), "{error}");
    assert_contains_all(error, &["pip install duckdb", "--skip tables"]);
}

/// Writes a script that takes no subcommand and stops only on a signal, like `delad`. When it runs,
/// it creates the pipe `delad.stdin`, which never ends.
fn install_stand_in_for_delad(folder: &Path) {
    let script = format!(
        "#!/bin/sh\n[ -p \"$0.stdin\" ] || mkfifo \"$0.stdin\"\n\
         exec '{PROGRAM}' node -- \"$@\" <>\"$0.stdin\"\n"
    );
    let delad = folder.join("delad");
    fs::write(&delad, script).unwrap();
    fs::set_permissions(&delad, fs::Permissions::from_mode(0o755)).unwrap();
}

#[test]
fn the_nodes_can_run_an_installed_delad() {
    let binaries = tempfile::tempdir().unwrap();
    let bench =
        ["bench", "--quick", "--only=wide-tables", "--binaries", binaries.path().to_str().unwrap()];

    let without_delad = run_testnet(&bench).expect_failure();
    assert_contains(&without_delad.stderr, "has no delad\nhint: ");

    install_stand_in_for_delad(binaries.path());
    let with_delad = run_testnet(&bench).expect_success();
    assert_lacks(&with_delad.stderr, "did not stop");
    assert!(binaries.path().join("delad.stdin").exists(), "the given delad did not run");
}

#[test]
fn the_table_says_whether_a_target_is_met() {
    let bench = ["bench", "--quick", "--only", "differences", "--repeats", "2"];

    let table = run_testnet(&bench).expect_success().stdout;

    let has_target = |row: &&str| row.starts_with("| differences") && row.contains("changes in");
    let rows: Vec<&str> = table.lines().filter(has_target).collect();
    assert_eq!(rows.len(), 2, "{table}");
    for row in rows {
        let cells: Vec<&str> = row.trim_matches('|').split('|').map(str::trim).collect();
        let [_name, _what, _min, median, _max, target, verdict] = cells[..] else {
            panic!("{row}")
        };
        let median_bytes: f64 = median.trim_end_matches(" B").parse().unwrap();
        assert_eq!(target, "≤ 15360 B");
        assert_eq!(verdict, if median_bytes <= 15_360.0 { "met" } else { "missed" }, "{row}");
    }
}

#[test]
fn the_report_on_290_municipalities_equals_its_model_and_its_pages_are_small() {
    // The benchmark fails if the report differs from its model.
    let mut rows = run_bench(&["--only=report", "--records=4000", "--repeats=1"]);

    rows.retain(|row| row["what"].as_str().unwrap().ends_with("size"));
    assert_eq!(rows.len(), 4, "{rows:?}");
    assert!(rows.iter().all(|size| size["met"] == true), "{rows:?}");
}
