//! Every name in the data folder is declared, and damage to it has the declared effect.
//!
//! Names with the same rule are damaged together, because a start takes seconds. With
//! `DELA_EACH_NAME=1`, each is damaged alone.

use std::path::{Path, PathBuf};
use std::{env, fs};

use dela_os::atomic_file;
use dela_os::data_folder::{self, Cells, Declaration, OnDamage, REGISTRY, declaration_of};
use dela_os::state_file::{self, Encoding};
use dela_protocol::api::NodeState;

use super::{assert_backup_is_refused, run_doctor};
use crate::nodes::Node;
use crate::outcome::{assert_contains, assert_contains_all};
use crate::upgrade::prepare_node_from_data_folder;

/// A cell of the fixture's public table.
const CELL: &str = "CELLVALUE";

/// The operator may write these by hand, so a shorter one is valid. The cluster rewrites the second.
const HANDWRITTEN: [&str; 2] = ["token", "delad.toml"];

/// These exist only while a command changes the keys, and have their own test.
const TRANSIENT: [&str; 2] = ["keys-coming", "agency-coming.key"];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Harm {
    Truncation,
    OtherBytes,
}

/// Returns all files below a folder, relative to it.
fn files_below(folder: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for path in atomic_file::list_folder(folder).unwrap() {
        let name = PathBuf::from(path.file_name().unwrap());
        if path.is_dir() {
            found.extend(files_below(&path).into_iter().map(|inside| name.join(inside)));
        } else {
            found.push(name);
        }
    }
    found
}

fn assert_files_and_cells_are_declared(data: &Path) {
    let mut names = files_below(data);
    // The cluster writes the log.
    names.retain(|name| {
        !name.ends_with("delad.log") && !name.ancestors().any(data_folder::is_unfinished)
    });
    for name in &names {
        let entry =
            declaration_of(name).unwrap_or_else(|| panic!("{} is not declared", name.display()));
        let bytes = fs::read(data.join(name)).unwrap_or_default();
        let has_cell = entry.pattern != "reserve" && String::from_utf8_lossy(&bytes).contains(CELL);
        assert!(!has_cell || entry.cells != Cells::None, "{} holds cells", name.display());
    }
}

/// Returns a stopped node with the data folder of release 0.3.0, which has one dataset of two rows,
/// a job, a held edition, removals and statistics.
fn stopped_node_of_release_0_3_0() -> Node {
    prepare_node_from_data_folder("0.3.0")
}

fn damage_file(node: &Node, name: &str, harm: Harm) {
    damage_entry(&node.data, declaration_of(Path::new(name)).unwrap(), harm);
}

/// Starts a node that must refuse to start, and returns the end of its log.
#[track_caller]
fn start_error(node: &Node) -> String {
    node.try_start().unwrap_err().to_string()
}

/// Damages the files of an entry, after creating one if there is none. Returns their names.
fn damage_entry(data: &Path, entry: &Declaration, harm: Harm) -> Vec<PathBuf> {
    let is_its =
        |name: &PathBuf| declaration_of(name).is_some_and(|found| found.pattern == entry.pattern);
    let mut names: Vec<_> = files_below(data).into_iter().filter(is_its).collect();

    if names.is_empty() {
        // A made-up number or hash takes the place of the pattern's wildcard.
        let example =
            if entry.pattern.starts_with("rotation") { "1".to_owned() } else { "ab".repeat(32) };
        let mut name = PathBuf::from(entry.pattern.replace('*', &example));
        if data.join(&name).is_dir() {
            name.push(example);
        }
        let content = match entry.encoding {
            Encoding::Sealed(format) => state_file::seal(format, &[1, 2, 3]).unwrap(),
            _ => b"{\"an example\": \"of its content\"}\n".to_vec(),
        };
        atomic_file::replace_private(&data.join(&name), &content).unwrap();
        names.push(name);
    }

    for name in &names {
        let mut bytes = fs::read(data.join(name)).unwrap();
        match harm {
            Harm::Truncation => bytes.truncate(bytes.len() / 2),
            Harm::OtherBytes => {
                bytes = (0..=u8::MAX).rev().cycle().take(bytes.len().max(64)).collect();
            }
        }
        fs::write(data.join(name), bytes).unwrap();
    }
    names
}

/// Returns the entries that `is_meant` selects, in the groups that are damaged together.
fn groups_of_entries(is_meant: impl Fn(&Declaration) -> bool) -> Vec<Vec<&'static Declaration>> {
    let entries: Vec<_> = REGISTRY.iter().filter(|entry| is_meant(entry)).collect();
    assert!(entries.len() > 10);
    let size = if env::var_os("DELA_EACH_NAME").is_some() { 1 } else { entries.len() };
    entries.chunks(size).map(<[_]>::to_vec).collect()
}

/// Returns the causes of a node's problems of one kind.
fn problem_causes(node: &Node, kind: &str) -> Vec<String> {
    let problems = node.client.problems("en").map_or_default(|list| list.value.problems);
    let of_kind = problems.into_iter().filter(|problem| problem.kind == kind);
    of_kind.map(|problem| problem.cause).collect()
}

fn has_problem(node: &Node, kind: &str, cause: &str) -> bool {
    problem_causes(node, kind).concat().contains(cause)
}

#[test]
fn a_healthy_node_writes_only_declared_names_and_finds_no_damage() {
    let node = stopped_node_of_release_0_3_0();
    node.start_until(NodeState::Ready);

    let dataset = node.publish("Badvatten");
    node.upload_csv(&dataset, "prover.csv", format!("Plats;Halt\n{CELL};1\nAlsjön;2\n"));
    node.client.rows(&dataset, &[]).unwrap();
    node.back_up_to("backup.tar");
    assert_files_and_cells_are_declared(&node.data);

    node.client.withdraw(&dataset, "Fel").unwrap();
    node.wait_for_files_in_trash(1);
    node.back_up_to("backup.tar");
    assert_files_and_cells_are_declared(&node.data);
    assert!(data_folder::damage::find(&node.data).is_empty());

    node.lose_disk_and_restore("backup.tar");
    node.start_with_catalogue_reset();
    assert_files_and_cells_are_declared(&node.data);
    assert!(problem_causes(&node, "state").is_empty());
    assert!(problem_causes(&node, "restore")[0].contains("jobs (1)"), "the fixture's job waits");
}

#[test]
fn damage_that_cannot_be_rebuilt_is_a_problem_that_names_the_file() {
    // Without its acts, the node's own federation is gone, and nothing else can be observed.
    let is_reported = |entry: &Declaration| {
        matches!(entry.on_damage, OnDamage::Report { .. }) && entry.pattern != "council-acts"
    };

    for harm in [Harm::Truncation, Harm::OtherBytes] {
        for group in groups_of_entries(is_reported) {
            let node = stopped_node_of_release_0_3_0();
            let mut damaged = damage_entries(&node, &group, harm);
            damaged.retain(|name| !is_derived_from_held_edition(name));

            // The second start shows that no write has replaced the evidence.
            for _ in 0..2 {
                node.launch();
                wait_until_problems_name_all(&node, &damaged, harm);
                node.stop();
            }
        }
    }
}

/// Returns the names of the damaged files.
fn damage_entries(node: &Node, entries: &[&Declaration], harm: Harm) -> Vec<PathBuf> {
    entries.iter().flat_map(|entry| damage_entry(&node.data, entry, harm)).collect()
}

/// The tables beside an edition are rebuilt from it.
fn is_derived_from_held_edition(name: &Path) -> bool {
    name.starts_with("held") && name.extension().is_some()
}

/// Returns a file's present name. A start moves the fixture's held edition to another folder, unless
/// its label is damaged too.
fn present_name(node: &Node, name: &Path) -> PathBuf {
    if !name.starts_with("held") || node.data.join(name).exists() {
        return name.to_owned();
    }
    let held = files_below(&node.data.join("held"));
    let moved = held.iter().find(|file| file.file_name() == name.file_name());
    moved.map_or_else(|| name.to_owned(), |file| Path::new("held").join(file))
}

fn wait_until_problems_name_all(node: &Node, names: &[PathBuf], harm: Harm) {
    let unnamed = || {
        drop(node.client.health("en"));
        let causes = problem_causes(node, "state").concat();
        let names = names.iter().map(|name| present_name(node, name));
        names.filter(|name| !causes.contains(name.to_str().unwrap())).collect::<Vec<_>>()
    };
    let waited = node.try_wait_until("the problems", || unnamed().is_empty());
    assert!(waited.is_ok(), "{harm:?}: no problem names {:?}: {waited:?}", unnamed());
}

#[test]
fn damage_that_can_be_rebuilt_is_no_problem() {
    // The store and the files return from peers or a backup, and `rehearsal` is only a marker.
    let is_derived = |entry: &Declaration| {
        entry.on_damage == OnDamage::Rebuild
            && !["store", "files", "rehearsal"].contains(&entry.pattern)
    };

    for harm in [Harm::Truncation, Harm::OtherBytes] {
        for group in groups_of_entries(is_derived) {
            let node = stopped_node_of_release_0_3_0();
            create_folders_that_the_fixture_lacks(&node);
            damage_entries(&node, &group, harm);

            node.start_until(NodeState::Ready);

            let case = format!("{harm:?} of {}", group[0].pattern);
            node.wait_for_searchable_datasets(1);
            let dataset = node.search("").datasets[0].id.to_string();
            assert_eq!(node.row_count(&dataset), 2, "{case}");
            assert_eq!(problem_causes(&node, "state"), Vec::<String>::new(), "{case}");
        }
    }
}

fn create_folders_that_the_fixture_lacks(node: &Node) {
    for folder in ["combined", "exports", "command-errors", "recovery", "restoring"] {
        fs::create_dir(node.data.join(folder)).unwrap();
    }
}

#[test]
fn the_node_refuses_to_start_on_damage_that_makes_it_unsafe_and_says_what_to_do() {
    let remedies = ["restore", "remove", "delete", "move "];

    for harm in [Harm::Truncation, Harm::OtherBytes] {
        for entry in REGISTRY.iter().filter(|entry| must_prevent_the_start(entry, harm)) {
            let node = stopped_node_of_release_0_3_0();
            let damaged = damage_entry(&node.data, entry, harm).remove(0);

            let started = node.try_start();

            let message = node.member().last_words();
            assert!(started.is_err(), "{harm:?} of {}", damaged.display());
            assert_contains(&message, damaged.to_str().unwrap());
            assert!(remedies.iter().any(|verb| message.contains(verb)), "{message}");
        }
    }
}

fn must_prevent_the_start(entry: &Declaration, harm: Harm) -> bool {
    let goes_unnoticed = HANDWRITTEN.contains(&entry.pattern)
        && (harm == Harm::Truncation || entry.pattern == "delad.toml");
    entry.on_damage == OnDamage::Refuse && !TRANSIENT.contains(&entry.pattern) && !goes_unnoticed
}

#[test]
fn truncated_council_acts_are_a_problem_and_other_bytes_prevent_the_start() {
    let node = stopped_node_of_release_0_3_0();

    damage_file(&node, "council-acts", Harm::Truncation);
    node.start();
    assert!(has_problem(&node, "state", "council-acts"));
    node.stop();

    damage_file(&node, "council-acts", Harm::OtherBytes);
    assert_contains_all(&start_error(&node), &["council-acts", "move it aside"]);
}

#[test]
fn a_damaged_store_without_peers_is_not_served_as_an_empty_catalogue() {
    for harm in [Harm::Truncation, Harm::OtherBytes] {
        let node = stopped_node_of_release_0_3_0();
        let database = node.data.join("store/db");
        let mut bytes = fs::read(&database).unwrap();
        match harm {
            Harm::Truncation => bytes.truncate(64),
            Harm::OtherBytes => bytes.fill(0xa5),
        }
        fs::write(&database, bytes).unwrap();

        node.start_until(NodeState::Recovering);

        assert_eq!(run_doctor(&node).code, Some(1), "{harm:?}");
    }
}

#[test]
fn a_move_to_a_new_federation_from_a_damaged_store_is_a_problem() {
    let node = stopped_node_of_release_0_3_0();
    fs::write(node.data.join("store/db"), [0xa5; 4096]).unwrap();
    fs::write(node.data.join("delad.toml"), "agency = \"Provby kommun\"\n").unwrap();

    node.delad(&["found", "--name=Egen"]);
    node.launch();

    node.wait_until("the problem", || has_problem(&node, "membership", "may be missing"));
}

#[test]
fn damaged_settings_prevent_the_start_and_a_backup_that_they_stop_is_a_problem() {
    let node = stopped_node_of_release_0_3_0();
    node.start_until(NodeState::Ready);
    damage_file(&node, "delad.toml", Harm::OtherBytes);

    let second_start = node.run_delad(&[]).expect_exit_code(2);
    let backup = node.run_delad(&["backup", "-"]).expect_exit_code(2);

    assert_contains(&second_start.stderr, "delad.toml");
    assert_contains(&backup.stderr, "delad.toml");
    assert!(has_problem(&node, "backup", "failed"));
}

#[test]
fn damage_during_a_change_of_keys_destroys_no_key() {
    for harm in [Harm::Truncation, Harm::OtherBytes] {
        let node = stopped_node_of_release_0_3_0();
        let key = fs::read(node.data.join("agency.key")).unwrap();
        for pending_key in ["keys-coming/agency.key", "agency-coming.key"] {
            atomic_file::replace_private(&node.data.join(pending_key), &key).unwrap();
            damage_file(&node, pending_key, harm);
        }

        assert_contains(&start_error(&node), "delete the folder keys-coming");
        assert_eq!(fs::read(node.data.join("agency.key")).unwrap(), key);

        fs::remove_dir_all(node.data.join("keys-coming")).unwrap();
        if harm == Harm::OtherBytes {
            assert_contains_all(&start_error(&node), &["agency-coming.key", "remove it"]);
            fs::remove_file(node.data.join("agency-coming.key")).unwrap();
        }
        // No statement names that key yet, so the next rotation creates it again.
        node.start_until(NodeState::Ready);
    }
}

#[test]
fn a_catalogue_that_was_reset_does_not_replace_the_backup() {
    let node = stopped_node_of_release_0_3_0();
    node.start_until(NodeState::Ready);
    node.back_up_to("nightly.tar");
    let good_backup = fs::read(node.work_file("nightly.tar")).unwrap();

    node.stop();
    fs::remove_dir_all(node.data.join("store")).unwrap();
    node.start_with_catalogue_reset();
    let error_after_reset = assert_backup_is_refused(&node, "nightly.tar");
    assert_contains(&error_after_reset, "that the node lacks");
    assert!(has_problem(&node, "backup", "failed"));

    node.dela(&["federation", "found", "--name", "Egen", "--yes"]);
    let error_after_move = assert_backup_is_refused(&node, "nightly.tar");
    assert_contains(&error_after_move, "restored or reset");
    assert!(fs::read(node.work_file("nightly.tar")).unwrap() == good_backup);
}

#[test]
fn a_backup_keeps_a_lost_edition_of_the_trash_and_a_damaged_held_one() {
    // The fixture has one held edition.
    let node = stopped_node_of_release_0_3_0();
    node.start_until(NodeState::Ready);
    let dataset = node.publish("Badvatten");
    node.upload_csv(&dataset, "prover.csv", "Plats;Halt\nAlsjön;2\n");
    node.client.withdraw(&dataset, "Fel").unwrap();
    node.wait_for_files_in_trash(1);
    node.back_up_to("backup.tar");

    for trashed in edition_files_in(&node, "trash") {
        fs::remove_file(trashed).unwrap();
    }
    for held in edition_files_in(&node, "held") {
        fs::write(held, "damaged").unwrap();
    }
    assert_eq!(data_folder::damage::find(&node.data).len(), 1);

    let warnings = node.back_up_to("backup.tar");
    assert_eq!(warnings.matches("copy is kept").count(), 2, "{warnings}");
}

fn edition_files_in(node: &Node, folder: &str) -> Vec<PathBuf> {
    let names = files_below(&node.data).into_iter();
    let editions = names.filter(|name| name.starts_with(folder) && !name.ends_with("label"));
    editions.map(|name| node.data.join(name)).collect()
}
