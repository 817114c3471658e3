//! The model test: its own parts, faults that its checks must find, and fixed seeds.

#![expect(clippy::unwrap_used, reason = "a failure in a helper ends the test")]

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use dela_testnet::cluster::PATIENCE;
use dela_testnet::model::disallowed;
use dela_testnet::model::edition::markers;
use dela_testnet::model::generate::generate;
use dela_testnet::model::operation::{Kind, Operation, Sequence, Topology};
use dela_testnet::model::run::Run;
use dela_testnet::model::state::{Model, Reason};
use dela_testnet::model::system::{Settings, Step};
use dela_testnet::model::violation::{Invariant, Violation};

use crate::outcome::{PROGRAM, assert_contains, run, run_testnet};
use crate::tidy::root;

/// The operations that the fixed seeds leave out because they are slow or need mounts. The
/// handovers, the resignation, the renaming, the listings and the snapshots have sequences of their own.
const UNSUITED: &str = "wrong-month,expire,low-disk,full-disk,free-disk,separate-store,hand-over,rename-agency,join,date,split,\
                        list,unlist,owner-joins,owner-removes,confirm,claim,snapshot,snapshot-memory,roll-back,\
                        close-month,hand-over-specification,resign,rejoin";

/// Parses a sequence whose lines are separated by commas.
fn parse_sequence(text: &str) -> Sequence {
    text.replace(',', "\n").parse().unwrap()
}

/// Returns the model after a sequence, without running any node. In `upload a d1 x`, node `a`
/// uploads file `x` to dataset `d1`.
fn model_after(text: &str) -> Model {
    let sequence = parse_sequence(text);
    assert_eq!(disallowed(&sequence), []);
    let mut model = Model::new(sequence.topology);
    for operation in sequence.operations {
        model.apply(operation);
    }
    model
}

fn written_sequence(name: &str) -> PathBuf {
    root().join("testnet/model").join(name)
}

/// Replays sequences from `testnet/model` with real nodes, which must keep every invariant.
#[track_caller]
fn assert_replay_keeps_the_invariants(names: &[&str]) {
    let files = names.iter().map(|name| written_sequence(name));
    run(Command::new(PROGRAM).args(["model", "--replay"]).args(files)).expect_success();
}

/// Starts the nodes of a sequence, and performs its operations.
fn start_and_perform(text: &str) -> Run {
    let sequence = parse_sequence(text);
    let settings = Settings { program: PROGRAM.into(), patience: PATIENCE };
    let mut run = Run::start(&settings, &sequence).unwrap();
    for operation in sequence.operations {
        run.step(operation).unwrap();
    }
    run
}

fn generate_in_any_topology(seed: u64, length: usize) -> Sequence {
    generate(seed, length, None, &Kind::all().collect::<Vec<_>>())
}

#[test]
fn seeds_give_valid_sequences_that_cover_every_operation_and_can_be_replayed() {
    let length = 30;
    let mut used_kinds = BTreeSet::new();
    let mut networks = 0;

    for seed in 0..150 {
        let sequence = generate_in_any_topology(seed, length);

        assert_eq!(sequence, generate_in_any_topology(seed, length), "seed {seed}");
        assert_eq!(sequence, sequence.to_string().parse().unwrap(), "seed {seed}");
        assert_eq!(sequence.operations.len(), length, "seed {seed}");
        assert_eq!(disallowed(&sequence), [], "seed {seed}");
        used_kinds.extend(sequence.operations.iter().map(|operation| operation.kind));
        networks += usize::from(sequence.topology == Topology::Network);
    }

    assert_eq!(used_kinds, Kind::all().collect());
    assert!(networks >= 50, "{networks}");
}

#[test]
fn a_seed_uses_only_the_permitted_operations_and_topology() {
    let kinds = [Kind::Publish, Kind::Upload, Kind::Withdraw];
    let sequence = generate(1, 30, Some(Topology::Single), &kinds);
    assert_eq!(sequence.topology, Topology::Single);
    assert!(sequence.operations.iter().all(|step| kinds.contains(&step.kind) && step.node == 0));
}

#[test]
fn the_written_sequences_skip_nothing() {
    let files = fs::read_dir(root().join("testnet/model")).unwrap();
    for path in files.map(|entry| entry.unwrap().path()) {
        let sequence: Sequence = fs::read_to_string(&path).unwrap().parse().unwrap();
        assert_eq!(disallowed(&sequence), [], "{}", path.display());
    }
}

#[test]
fn a_wrong_line_is_named() {
    for (text, expected) in [
        ("upload a d1 x", "the first line must be `single` or `network`"),
        ("single\n\nupload a d1", "line 3: upload takes 3 arguments"),
        ("single\nstop e # a comment", "line 2: e is not a or b or c"),
    ] {
        assert_eq!(format!("{:#}", text.parse::<Sequence>().unwrap_err()), expected);
    }
}

#[test]
fn a_removal_covers_expired_editions_and_reaches_a_leaf_only_through_the_hub() {
    // The hub `a` is stopped while the leaf `b` erases file `x` of its dataset `d1`.
    let removal =
        "network, publish b d1, upload b d1 x, expire b d1 x, stop a, erase b d1 x, settle";
    let (a, b, c) = (0, 1, 2);

    let without_hub = model_after(removal);
    let with_hub = model_after(&format!("{removal}, start a, settle"));

    for (model, reached_nodes) in [(without_hub, vec![b]), (with_hub, vec![a, b, c])] {
        let removed_editions = &model.nodes[b].catalogue.secrets;
        assert_eq!(removed_editions.len(), 13, "the 12 listed editions, and the expired one");
        let expired = &removed_editions[&0];
        assert_eq!(expired.reason, Reason::Erased);
        assert!(expired.reached.iter().eq(&reached_nodes));
    }
}

#[test]
fn a_restore_undoes_a_removal_only_without_peers_and_without_the_old_folder() {
    // Node `a` erases file `x` of dataset `d1` after its backup. A separate store is lost with the folder.
    let steps = "publish a d1, upload a d1 x, back-up a, erase a d1 x, restore a";

    for (start, public) in [("single, separate-store a", 1), ("single", 0), ("network", 0)] {
        let restored = &model_after(&format!("{start}, {steps}")).nodes[0].catalogue;

        assert_eq!(restored.newest_editions().len(), public, "{start}");
        assert_eq!(restored.secrets.len(), 1 - public, "{start}");
    }
}

#[test]
fn markers_are_found_also_in_compressed_bytes() {
    let model = model_after("single, publish a d1, upload a d1 x, upload a d1 x");
    let compressed = zstd::encode_all(model.editions[1].text().repeat(9).as_bytes(), 19).unwrap();
    // Without its first byte, the frame is not recognised.
    assert_eq!(markers(&compressed[1..]), BTreeSet::new());
    let bytes = [model.editions[0].text().as_bytes(), &compressed].concat();
    assert_eq!(markers(&bytes), BTreeSet::from([0, 1]));
}

/// A difference between the node and the model.
enum Fault {
    /// The node acknowledges an operation, but ignores it.
    Ignores(&'static str),
    /// The node performs an operation that nobody has requested.
    Performs(&'static str),
}

/// Runs the steps on one node, plants the fault, and returns the invariant that the checks name.
fn invariant_violated_by(steps: &str, fault: &Fault) -> Invariant {
    let mut run = start_and_perform(&format!("single, publish a d1, {steps}, settle"));
    match fault {
        Fault::Ignores(operation) => run.model.apply(operation.parse().unwrap()),
        Fault::Performs(operation) => {
            let operation: Operation = operation.parse().unwrap();
            let mut after = run.model.clone();
            after.apply(operation);
            run.system.perform(Step { operation, before: &run.model, after: &after }).unwrap();
            // The node has settled once it agrees with the model that includes the operation.
            let before = std::mem::replace(&mut run.model, after);
            run.step(Operation::new(Kind::Settle, [0; 3])).unwrap();
            run.model.nodes = before.nodes;
        }
    }

    // The fault is permanent, so there is no reason to wait for the node to agree.
    run.system.set_patience(Duration::ZERO);
    let error = run.step(Operation::new(Kind::Settle, [0; 3])).unwrap_err();
    error.downcast::<Violation>().unwrap().invariant
}

#[test]
fn each_invariant_finds_a_planted_fault() {
    use Fault::{Ignores, Performs};
    use Invariant::{LastWord, NoFalseGreen, NothingLost, NothingPrivate, OneAnswer};

    // In the steps, `a` is the node, `d1` is its dataset, `x` and `y` are files, and a job runs.
    for (earlier_steps, fault_of_node, expected) in [
        ("upload a d1 x", Ignores("erase a d1 x"), NothingPrivate),
        ("upload a d1 x", Performs("remove a d1 x"), NothingLost),
        ("upload a d1 x", Performs("upload a d1 y"), OneAnswer),
        ("upload a d1 x", Ignores("edit a d1"), OneAnswer),
        ("add-token a", Ignores("revoke-token a"), LastWord),
        ("run a", Ignores("run-missing a"), NoFalseGreen),
        ("run a", Performs("run-missing a"), NoFalseGreen),
        ("run a, upload a d1 x", Performs("revert a d1 x"), LastWord),
    ] {
        let violated = invariant_violated_by(earlier_steps, &fault_of_node);

        assert_eq!(violated, expected, "{earlier_steps}");
    }
}

#[test]
fn a_missing_tool_is_an_error_that_names_the_operations_to_leave_out() {
    let mut replay = Command::new(PROGRAM);
    replay.args(["model", "--replay"]).arg(written_sequence("submission-and-wrong-clock.txt"));

    let outcome = run(replay.env("FAKETIME_LIB", "missing.so")).expect_exit_code(1);

    let hint = "--without next-hour,next-month,close-month,wrong-month,wrong-year,back-up-ahead";
    assert_contains(&outcome.all_output(), hint);
}

#[test]
fn a_lone_node_goes_on_after_a_month_of_downtime() {
    assert_replay_keeps_the_invariants(&["lone-node-closes-month.txt"]);
}

#[test]
fn fixed_seeds_keep_the_invariants() {
    let four_seeds =
        ["model", "--from", "0", "--seeds", "4", "--operations", "20", "--without", UNSUITED];
    run_testnet(&four_seeds).expect_success();
}

#[test]
fn a_backup_leaves_out_the_bytes_that_the_privacy_check_stopped() {
    assert_replay_keeps_the_invariants(&["identity-number-in-backup.txt"]);
}

#[test]
fn data_outlive_an_agency_that_hands_them_over_and_closes() {
    let steps = fs::read_to_string(written_sequence("handover-and-keep.txt")).unwrap();
    assert!(model_after(&steps).nodes[1].is_kept);

    assert_replay_keeps_the_invariants(&["handover-and-keep.txt"]);
}

#[test]
fn the_specification_and_the_report_outlast_members_that_come_and_go() {
    assert_replay_keeps_the_invariants(&["members-come-and-go.txt"]);
}

#[test]
fn a_removed_or_restricted_part_leaves_its_table_at_every_node() {
    assert_replay_keeps_the_invariants(&["multi-file-table.txt"]);
}

#[test]
fn listed_rows_count_once_when_their_owner_joins_and_a_false_claim_displaces_nothing() {
    assert_replay_keeps_the_invariants(&[
        "listed-owner-joins-and-leaves.txt",
        "listed-iri-is-claimed.txt",
    ]);
}

#[test]
fn listed_rows_count_once_when_their_owner_uploads_them_or_their_iris_change() {
    assert_replay_keeps_the_invariants(&["listed-file-is-uploaded.txt"]);
}

#[test]
fn a_snapshot_undoes_no_decision_and_a_removal_can_be_undone() {
    assert_replay_keeps_the_invariants(&["snapshot-with-memory.txt", "removal-is-undone.txt"]);
}

#[test]
fn a_file_keeps_its_job_its_rules_and_its_trash_through_new_names_restores_and_damage() {
    assert_replay_keeps_the_invariants(&[
        "renamed-job-file.txt",
        "renamed-beside-trash.txt",
        "trashed-after-backup.txt",
        "damaged-state.txt",
    ]);
}

#[test]
fn datasets_follow_a_renamed_agency_through_a_restore() {
    assert_replay_keeps_the_invariants(&["renamed-agency.txt"]);
}

#[test]
fn a_client_follows_a_script_and_a_restart_and_lists_again_only_after_a_restore() {
    // Node `a` changes its dataset `d1` in many ways, while a mirror follows its events.
    let steps = "single, publish a d1, nightly a d1 x, back-up a, restrict a d1, nightly a d1 x, \
         patch a d1, settle, reopen a d1, stop a, start a, upload a d1 y, erase a d1 y, settle";
    assert_eq!(disallowed(&parse_sequence(steps)), []);

    let mut run = start_and_perform(steps);
    assert_eq!(run.mirrors[0].listings, 1);
    assert_eq!(run.mirrors[0].datasets.len(), 1);

    run.step("restore a".parse().unwrap()).unwrap();
    run.finish().unwrap();
    assert_eq!(run.mirrors[0].listings, 2);

    assert_mirror_check_notices_a_stale_dataset(&mut run);
}

fn assert_mirror_check_notices_a_stale_dataset(run: &mut Run) {
    run.mirrors[0].datasets.insert("stale".to_owned(), "planted".into());

    let error = run.mirrors[0].check(&run.system.apis[0]).unwrap_err();

    assert_eq!(error.downcast::<Violation>().unwrap().invariant, Invariant::ExactCopy);
}

#[test]
fn an_edition_that_was_drawn_and_compressed_survives_a_restore_and_can_be_erased() {
    // Node `a` uploads two editions of file `x`, and each `settle` requests the newest one's chart.
    let mut run =
        start_and_perform("single, publish a d1, upload a d1 x, settle, upload a d1 x, settle");
    let (earlier, newest) = (0, 1);
    let drawn_editions: BTreeSet<_> = run.system.pictures.borrow().values().copied().collect();
    assert_eq!(drawn_editions, BTreeSet::from([earlier, newest]));

    let compressed = wait_until_compressed(&mut run, earlier);
    assert_eq!(markers(&compressed), BTreeSet::from([earlier]), "its cells can still be found");

    // Each step checks the model's invariants.
    for operation in ["settle", "back-up a", "restore a", "settle", "erase a d1 x"] {
        run.step(operation.parse().unwrap()).unwrap();
    }
    run.finish().unwrap();
}

/// Waits until the first node has compressed an edition, and returns the stored bytes.
fn wait_until_compressed(run: &mut Run, edition: usize) -> Vec<u8> {
    let path = run.system.data(0).join("files").join(run.model.editions[edition].hash());
    let is_compressed = || {
        let size = fs::metadata(&path)?.len();
        Invariant::NothingLost.require(size < 1024, || format!("it still has {size} bytes"))
    };
    run.system.wait(is_compressed).unwrap();
    fs::read(&path).unwrap()
}
