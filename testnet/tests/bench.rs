//! Smoke test of the benchmarks: each runs on tiny inputs and prints a row for every target. The
//! measured values are not checked. `scripts/interop --full` runs those that need DuckDB.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;

use serde_json::Value;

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

#[test]
fn a_quick_bench_prints_a_row_for_every_target() {
    let output = Command::new(env!("CARGO_BIN_EXE_dela-testnet"))
        .args(["bench", "--quick", "--json", "--corpus", "no-such-folder", "--skip", "tables"])
        .args(if cfg!(target_os = "linux") { &[][..] } else { &NEED_LINUX[..] })
        .output()
        .unwrap();
    let talk = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{talk}");

    let table: Value = serde_json::from_slice(&output.stdout).unwrap();
    let rows = table["rows"].as_array().unwrap();
    for row in rows {
        for figure in ["min", "median", "max"] {
            assert!(row[figure].is_number(), "{row}");
        }
        assert_eq!(row["met"].is_boolean(), row["target"].is_object(), "{row}");
    }

    let targets = |name: &str| {
        let of_it = rows.iter().filter(|row| row["measurement"] == name);
        of_it.filter(|row| row["target"].is_object()).count()
    };
    // Each benchmark is listed with the number of its rows that have a target.
    let found = [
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
    for (name, count) in found {
        assert_eq!(targets(name), count, "{name}: {talk}");
    }

    if cfg!(target_os = "linux") {
        assert_eq!(targets("memory"), 4, "{talk}");
        assert_eq!(targets("wide-tables"), 4, "{talk}");
        assert_eq!(targets("multi-file"), 2, "{talk}");
        assert_eq!(targets("table-visitors"), 3, "{talk}");
        assert_eq!(targets("combined"), 6, "{talk}");
        assert_eq!(targets("safeguards"), 1, "{talk}");
        assert!(rows.iter().any(|row| row["measurement"] == "upload"), "{talk}");
        assert_eq!(targets("night"), 8, "{talk}");
        assert_eq!(targets("crowd"), 6, "{talk}");
        assert_eq!(targets("hubs"), 1, "{talk}");
        for (name, what) in [("replica-idle", "total, traffic"), ("replica-planner", "listing")] {
            let is_it = |row: &Value| row["what"].as_str().unwrap().contains(what);
            assert!(rows.iter().any(|row| row["measurement"] == name && is_it(row)), "{name}");
        }
    }
}

#[test]
fn a_missing_duckdb_is_an_error_with_a_hint_before_anything_is_measured() {
    let output = Command::new(env!("CARGO_BIN_EXE_dela-testnet"))
        .args(["bench", "--quick", "--python", "./no-such-python"])
        .output()
        .unwrap();
    let talk = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && output.stdout.is_empty(), "{talk}");
    assert!(talk.starts_with("error: the tables benchmark could not start DuckDB"), "{talk}");
    assert!(talk.contains("pip install duckdb") && talk.contains("--skip tables"), "{talk}");
}

#[test]
fn the_nodes_can_run_an_installed_delad() {
    let folder = tempfile::tempdir().unwrap();
    let program = env!("CARGO_BIN_EXE_dela-testnet");
    let mut bench = Command::new(program);
    bench.args(["bench", "--quick", "--only=wide-tables", "--binaries"]).arg(folder.path());
    let refused = bench.output().unwrap();
    assert!(!refused.status.success());
    assert!(String::from_utf8_lossy(&refused.stderr).contains("has no delad\nhint: "));

    // Like delad, this takes no subcommand and stops only on a signal: its stdin never ends.
    let script = format!(
        "#!/bin/sh\n[ -p \"$0.stdin\" ] || mkfifo \"$0.stdin\"\n\
         exec '{program}' node -- \"$@\" <>\"$0.stdin\"\n"
    );
    let delad = folder.path().join("delad");
    fs::write(&delad, script).unwrap();
    fs::set_permissions(&delad, fs::Permissions::from_mode(0o755)).unwrap();
    let output = bench.output().unwrap();
    let talk = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && !talk.contains("did not stop"), "{talk}");
    assert!(delad.with_extension("stdin").exists(), "the given delad did not run");
}

#[test]
fn the_table_says_whether_a_target_is_met() {
    let output = Command::new(env!("CARGO_BIN_EXE_dela-testnet"))
        .args(["bench", "--quick", "--only", "differences", "--repeats", "2"])
        .output()
        .unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let text = String::from_utf8(output.stdout).unwrap();
    let rows = text
        .lines()
        .filter(|line| line.starts_with("| differences") && line.contains("changes in"));
    let mut count = 0;
    for row in rows {
        let cells: Vec<&str> = row.trim_matches('|').split('|').map(str::trim).collect();
        let [_, _, _, median, _, target, met] = cells[..] else { panic!("{row}") };
        let median: f64 = median.trim_end_matches(" B").parse().unwrap();
        assert_eq!(target, "≤ 15360 B");
        assert_eq!(met, if median <= 15_360.0 { "met" } else { "missed" }, "{row}");
        count += 1;
    }
    assert_eq!(count, 2, "{text}");
}

#[test]
fn the_report_on_290_municipalities_equals_its_model_and_its_pages_are_small() {
    let output = Command::new(env!("CARGO_BIN_EXE_dela-testnet"))
        .args(["bench", "--json", "--only=report", "--records=4000", "--repeats=1"])
        .output()
        .unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let table: Value = serde_json::from_slice(&output.stdout).unwrap();
    let rows = table["rows"].as_array().unwrap().iter();
    let sizes: Vec<_> = rows.filter(|it| it["what"].as_str().unwrap().ends_with("size")).collect();
    assert!(sizes.len() == 4 && sizes.iter().all(|it| it["met"] == true), "{sizes:?}");
}
