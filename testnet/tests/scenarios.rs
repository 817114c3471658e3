//! Short versions of the fault injection scenarios. The full versions take minutes; these exercise
//! real processes in every test run.

use std::path::Path;

use dela_testnet::scenario::{Options, Outcome, Report, Scenario, play};

const PROGRAM: &str = env!("CARGO_BIN_EXE_dela-testnet");

/// Runs a scenario that is never skipped, and returns its report.
fn passes(scenario: Scenario, rounds: Option<u32>, records: Option<u32>) -> Report {
    let mut report = Report::default();
    let options = Options { rounds, records, ..Options::new(Path::new(PROGRAM).to_owned()) };
    let outcome = play(scenario, &options, &mut report);
    let outcome = outcome.unwrap_or_else(|error| panic!("{error:#}"));
    assert_eq!(outcome, Outcome::Passed);
    report
}

fn number(report: &Report, name: &str) -> u64 {
    report.figure(name).and_then(serde_json::Value::as_u64).expect("the figure was measured")
}

#[test]
fn a_node_that_is_killed_loses_nothing_it_acknowledged() {
    let report = passes(Scenario::Kill, Some(3), None);
    assert!(number(&report, "acknowledged") > 0);
}

#[test]
fn a_killed_node_has_no_damaged_or_orphaned_files() {
    let report = passes(Scenario::Files, Some(4), None);
    assert!(number(&report, "answers") > 0);
}

#[test]
fn an_agency_with_nothing_but_its_keys_gets_every_record_back() {
    let report = passes(Scenario::Wipe, None, Some(300));
    assert_eq!(number(&report, "records"), 300);
}

#[test]
fn readers_get_a_complete_catalogue_while_it_is_replaced() {
    let report = passes(Scenario::Readers, Some(3), Some(210));
    assert!(number(&report, "pages") > 0 && number(&report, "catalogues_whole") > 0);
}

#[test]
fn hostile_documents_cause_no_crash_or_internal_error() {
    let report = passes(Scenario::Documents, Some(5), None);
    assert!(number(&report, "documents_refused") > 0);
}

#[test]
fn an_old_backup_does_not_fork() {
    let report = passes(Scenario::Backup, None, Some(10));
    assert!(number(&report, "refused_while_alone") > 0);
}

#[test]
fn a_fork_is_reported_and_loses_nothing() {
    let report = passes(Scenario::Fork, None, Some(5));
    assert!(number(&report, "reported_by_nodes") > 0);
}
