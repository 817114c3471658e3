//! Short versions of the fault injection scenarios. The full versions take minutes; these exercise
//! real processes in every test run.

use std::path::Path;

use dela_testnet::scenario::{Options, Outcome, Report, Scenario, play};

use crate::outcome::PROGRAM;

/// Runs a scenario that is never skipped, and returns its report.
fn run_until_passed(scenario: Scenario, rounds: Option<u32>, records: Option<u32>) -> Report {
    let mut report = Report::default();
    let options = Options { rounds, records, ..Options::new(Path::new(PROGRAM).to_owned()) };
    let outcome = play(scenario, &options, &mut report);
    let outcome = outcome.unwrap_or_else(|error| panic!("{error:#}"));
    assert_eq!(outcome, Outcome::Passed);
    report
}

fn measured(report: &Report, name: &str) -> u64 {
    report.figure(name).and_then(serde_json::Value::as_u64).expect("the figure was measured")
}

#[test]
fn a_node_that_is_killed_loses_nothing_it_acknowledged() {
    let report = run_until_passed(Scenario::Kill, Some(3), None);
    assert!(measured(&report, "acknowledged") > 0);
}

#[test]
fn a_killed_node_has_no_damaged_or_orphaned_files() {
    let report = run_until_passed(Scenario::Files, Some(4), None);
    assert!(measured(&report, "answers") > 0);
}

#[test]
fn an_agency_with_nothing_but_its_keys_gets_every_record_back() {
    let report = run_until_passed(Scenario::Wipe, None, Some(300));
    assert_eq!(measured(&report, "records"), 300);
}

#[test]
fn readers_get_a_complete_catalogue_while_it_is_replaced() {
    let report = run_until_passed(Scenario::Readers, Some(3), Some(210));
    assert!(measured(&report, "pages") > 0);
    assert!(measured(&report, "catalogues_whole") > 0);
}

#[test]
fn hostile_documents_cause_no_crash_or_internal_error() {
    let report = run_until_passed(Scenario::Documents, Some(5), None);
    assert!(measured(&report, "documents_refused") > 0);
}

#[test]
fn an_old_backup_does_not_fork() {
    let report = run_until_passed(Scenario::Backup, None, Some(10));
    assert!(measured(&report, "refused_while_alone") > 0);
}

#[test]
fn a_fork_is_reported_and_loses_nothing() {
    let report = run_until_passed(Scenario::Fork, None, Some(5));
    assert!(measured(&report, "reported_by_nodes") > 0);
}
