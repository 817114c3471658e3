//! The model test: its own parts, faults that its checks must find, and fixed seeds.

#![expect(clippy::unwrap_used, reason = "a failure in a helper ends the test")]

use std::collections::BTreeSet;
use std::fs;
use std::process::{Command, Output};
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

use crate::tidy::root;

const PROGRAM: &str = env!("CARGO_BIN_EXE_dela-testnet");

/// The operations that the fixed seeds leave out because they are slow or need mounts. The
/// handovers, the resignation, the renaming, the listings and the snapshots have sequences of their own.
const UNSUITED: &str = "wrong-month,expire,low-disk,full-disk,free-disk,separate-store,hand-over,rename-agency,join,date,split,\
                        list,unlist,owner-joins,owner-removes,confirm,claim,snapshot,snapshot-memory,roll-back,\
                        close-month,hand-over-specification,resign,rejoin";

/// Parses a sequence whose lines are separated by commas.
fn sequence(text: &str) -> Sequence {
    text.replace(',', "\n").parse().unwrap()
}

/// Returns the model after a sequence, without running any node. In `upload a d1 x`, node `a`
/// uploads file `x` to dataset `d1`.
fn model_after(text: &str) -> Model {
    let sequence = sequence(text);
    assert_eq!(disallowed(&sequence), []);
    let mut model = Model::new(sequence.topology);
    for operation in sequence.operations {
        model.apply(operation);
    }
    model
}

fn model_command(arguments: &[&str]) -> Command {
    let mut command = Command::new(PROGRAM);
    command.arg("model").args(arguments);
    command
}

fn messages(output: &Output) -> String {
    String::from_utf8([&output.stdout[..], &output.stderr[..]].concat()).unwrap()
}

#[test]
fn seeds_give_valid_sequences_that_cover_every_operation_and_can_be_replayed() {
    let kinds: Vec<Kind> = Kind::all().collect();
    let mut unused: BTreeSet<Kind> = Kind::all().collect();
    let mut networks = 0;
    for seed in 0..150 {
        let sequence = generate(seed, 30, None, &kinds);
        assert_eq!(sequence, generate(seed, 30, None, &kinds), "seed {seed}");
        assert_eq!(sequence, sequence.to_string().parse().unwrap(), "seed {seed}");
        assert_eq!(sequence.operations.len(), 30, "seed {seed}");
        assert_eq!(disallowed(&sequence), [], "seed {seed}");
        let used: BTreeSet<Kind> = sequence.operations.iter().map(|step| step.kind).collect();
        unused.retain(|kind| !used.contains(kind));
        networks += usize::from(sequence.topology == Topology::Network);
    }
    assert_eq!(unused, BTreeSet::new());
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
    // Node `a` is the hub, and `b` has index 1.
    let removal =
        "network, publish b d1, upload b d1 x, expire b d1 x, stop a, erase b d1 x, settle";
    for (more, reached) in [("", &[1][..]), (", start a, settle", &[0, 1, 2])] {
        let model = model_after(&format!("{removal}{more}"));
        let secrets = &model.nodes[1].catalogue.secrets;
        // The removal covers the 12 listed editions, and the first one, which has expired.
        assert_eq!(secrets.len(), 13);
        assert_eq!(secrets[&0].reason, Reason::Erased);
        assert!(secrets[&0].reached.iter().eq(reached));
    }
}

#[test]
fn a_restore_undoes_a_removal_only_without_peers() {
    let steps = "publish a d1, upload a d1 x, back-up a, erase a d1 x, restore a";
    for (topology, public, secrets) in [("single", 1, 0), ("network", 0, 1)] {
        let model = model_after(&format!("{topology}, {steps}"));
        let catalogue = &model.nodes[0].catalogue;
        assert_eq!(catalogue.newest_editions().len(), public, "{topology}");
        assert_eq!(catalogue.secrets.len(), secrets, "{topology}");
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
fn violated_by(steps: &str, fault: &Fault) -> Invariant {
    let sequence = sequence(&format!("single, publish a d1, {steps}, settle"));
    let settings = Settings { program: PROGRAM.into(), patience: PATIENCE };
    let mut run = Run::start(&settings, &sequence).unwrap();
    for operation in sequence.operations {
        run.step(operation).unwrap();
    }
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
    for (steps, fault, expected) in [
        ("upload a d1 x", Ignores("erase a d1 x"), NothingPrivate),
        ("upload a d1 x", Performs("remove a d1 x"), NothingLost),
        ("upload a d1 x", Performs("upload a d1 y"), OneAnswer),
        ("upload a d1 x", Ignores("edit a d1"), OneAnswer),
        ("add-token a", Ignores("revoke-token a"), LastWord),
        ("run a", Ignores("run-missing a"), NoFalseGreen),
        ("run a", Performs("run-missing a"), NoFalseGreen),
        ("run a, upload a d1 x", Performs("revert a d1 x"), LastWord),
    ] {
        assert_eq!(violated_by(steps, &fault), expected, "{steps}");
    }
}

#[test]
fn a_missing_tool_is_an_error_that_names_the_operations_to_leave_out() {
    let file = root().join("testnet/model/submission-and-wrong-clock.txt");
    let mut command = model_command(&["--replay", file.to_str().unwrap()]);
    let output = command.env("FAKETIME_LIB", "missing.so").output().unwrap();
    assert_eq!(output.status.code(), Some(1));
    let hint = "--without next-hour,next-month,close-month,wrong-month,wrong-year,back-up-ahead";
    assert!(messages(&output).contains(hint), "{}", messages(&output));
}

#[test]
fn fixed_seeds_keep_the_invariants() {
    let mut command = model_command(&["--from", "0", "--seeds", "4", "--operations", "20"]);
    let output = command.args(["--without", UNSUITED]).output().unwrap();
    assert!(output.status.success(), "{}", messages(&output));
}

#[test]
fn a_backup_leaves_out_the_bytes_that_the_privacy_check_stopped() {
    let file = root().join("testnet/model/identity-number-in-backup.txt");
    let output = model_command(&["--replay", file.to_str().unwrap()]).output().unwrap();
    assert!(output.status.success(), "{}", messages(&output));
}

#[test]
fn data_outlive_an_agency_that_hands_them_over_and_closes() {
    let file = root().join("testnet/model/handover-and-keep.txt");
    assert!(model_after(&fs::read_to_string(&file).unwrap()).nodes[1].is_kept);
    let output = model_command(&["--replay", file.to_str().unwrap()]).output().unwrap();
    assert!(output.status.success(), "{}", messages(&output));
}

#[test]
fn the_specification_and_the_report_outlast_members_that_come_and_go() {
    let file = root().join("testnet/model/members-come-and-go.txt");
    let output = model_command(&["--replay", file.to_str().unwrap()]).output().unwrap();
    assert!(output.status.success(), "{}", messages(&output));
}

#[test]
fn a_removed_or_restricted_part_leaves_its_table_at_every_node() {
    let file = root().join("testnet/model/multi-file-table.txt");
    let output = model_command(&["--replay", file.to_str().unwrap()]).output().unwrap();
    assert!(output.status.success(), "{}", messages(&output));
}

#[test]
fn listed_rows_count_once_when_their_owner_joins_and_a_false_claim_displaces_nothing() {
    let names = ["listed-owner-joins-and-leaves.txt", "listed-iri-is-claimed.txt"];
    let files = names.map(|name| root().join("testnet/model").join(name));
    let output = model_command(&["--replay"]).args(files).output().unwrap();
    assert!(output.status.success(), "{}", messages(&output));
}

#[test]
fn listed_rows_count_once_when_their_owner_uploads_them_or_their_iris_change() {
    let file = root().join("testnet/model/listed-file-is-uploaded.txt");
    let output = model_command(&["--replay"]).arg(file).output().unwrap();
    assert!(output.status.success(), "{}", messages(&output));
}

#[test]
fn a_snapshot_undoes_no_decision_and_a_removal_can_be_undone() {
    let names = ["snapshot-with-memory.txt", "removal-is-undone.txt"];
    let files = names.map(|name| root().join("testnet/model").join(name));
    let output = model_command(&["--replay"]).args(files).output().unwrap();
    assert!(output.status.success(), "{}", messages(&output));
}

#[test]
fn a_file_keeps_its_job_its_rules_and_its_trash_through_new_names_restores_and_damage() {
    let names =
        ["renamed-job-file", "renamed-beside-trash", "trashed-after-backup", "damaged-state"];
    let files = names.map(|name| root().join(format!("testnet/model/{name}.txt")));
    let output = model_command(&["--replay"]).args(files).output().unwrap();
    assert!(output.status.success(), "{}", messages(&output));
}

#[test]
fn datasets_follow_a_renamed_agency_through_a_restore() {
    let file = root().join("testnet/model/renamed-agency.txt");
    let output = model_command(&["--replay", file.to_str().unwrap()]).output().unwrap();
    assert!(output.status.success(), "{}", messages(&output));
}

#[test]
fn a_client_follows_a_script_and_a_restart_and_lists_again_only_after_a_restore() {
    let steps = sequence(
        "single, publish a d1, nightly a d1 x, back-up a, restrict a d1, nightly a d1 x, \
         patch a d1, settle, reopen a d1, stop a, start a, upload a d1 y, erase a d1 y, settle",
    );
    assert_eq!(disallowed(&steps), []);
    let settings = Settings { program: PROGRAM.into(), patience: PATIENCE };
    let mut run = Run::start(&settings, &steps).unwrap();
    for operation in steps.operations {
        run.step(operation).unwrap();
    }
    assert_eq!((run.mirrors[0].listings, run.mirrors[0].datasets.len()), (1, 1));

    run.step("restore a".parse().unwrap()).unwrap();
    run.finish().unwrap();
    assert_eq!(run.mirrors[0].listings, 2);

    // The check must notice a dataset that the node does not have.
    run.mirrors[0].datasets.insert("stale".to_owned(), "planted".into());
    let error = run.mirrors[0].check(&run.system.apis[0]).unwrap_err();
    assert_eq!(error.downcast::<Violation>().unwrap().invariant, Invariant::ExactCopy);
}

#[test]
fn an_edition_that_was_drawn_and_compressed_survives_a_restore_and_can_be_erased() {
    let steps = sequence("single, publish a d1, upload a d1 x, settle, upload a d1 x, settle");
    let settings = Settings { program: PROGRAM.into(), patience: PATIENCE };
    let mut run = Run::start(&settings, &steps).unwrap();
    for operation in steps.operations {
        run.step(operation).unwrap();
    }
    let drawn: BTreeSet<_> = run.system.pictures.borrow().values().copied().collect();
    assert_eq!(drawn, BTreeSet::from([0, 1]));
    let earlier = run.system.data(0).join("files").join(run.model.editions[0].hash());
    let is_compressed = || {
        let size = fs::metadata(&earlier)?.len();
        Invariant::NothingLost.require(size < 1024, || format!("it still has {size} bytes"))
    };
    run.system.wait(is_compressed).unwrap();
    assert_eq!(markers(&fs::read(&earlier).unwrap()), BTreeSet::from([0]));

    for operation in ["settle", "back-up a", "restore a", "settle", "erase a d1 x"] {
        run.step(operation.parse().unwrap()).unwrap();
    }
    run.finish().unwrap();
}
