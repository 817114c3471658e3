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

use super::Scene;
use crate::upgrade::unpack;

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
fn files(folder: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for path in atomic_file::list_folder(folder).unwrap() {
        let name = PathBuf::from(path.file_name().unwrap());
        if path.is_dir() {
            found.extend(files(&path).into_iter().map(|inside| name.join(inside)));
        } else {
            found.push(name);
        }
    }
    found
}

fn assert_declared(data: &Path) {
    let mut names = files(data);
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

/// Returns a stopped node with the data folder of release 0.3.0, which has jobs, held editions,
/// removals and statistics.
fn released() -> Scene {
    let scene = Scene::unstarted();
    let fixture = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/0.3.0/data.tar.gz");
    unpack(&fixture, &scene.data);
    scene
}

/// Damages the files of an entry, after creating one if there is none. Returns their names.
fn damage(data: &Path, entry: &Declaration, harm: Harm) -> Vec<PathBuf> {
    let is_its =
        |name: &PathBuf| declaration_of(name).is_some_and(|found| found.pattern == entry.pattern);
    let mut names: Vec<_> = files(data).into_iter().filter(is_its).collect();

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
fn groups(is_meant: impl Fn(&Declaration) -> bool) -> Vec<Vec<&'static Declaration>> {
    let entries: Vec<_> = REGISTRY.iter().filter(|entry| is_meant(entry)).collect();
    assert!(entries.len() > 10);
    let size = if env::var_os("DELA_EACH_NAME").is_some() { 1 } else { entries.len() };
    entries.chunks(size).map(<[_]>::to_vec).collect()
}

impl Scene {
    /// Returns the causes of the problems of a kind.
    fn problems(&self, kind: &str) -> Vec<String> {
        problems(&self.client, kind)
    }
}

fn problems(client: &dela_cli::Client, kind: &str) -> Vec<String> {
    let problems = client.problems("en").map_or_default(|list| list.value.problems);
    problems
        .into_iter()
        .filter(|problem| problem.kind == kind)
        .map(|problem| problem.cause)
        .collect()
}

#[test]
fn a_healthy_node_writes_only_declared_names_and_finds_no_damage() {
    let mut scene = released();
    scene.start_ready();
    let dataset = scene.publish("Badvatten");
    scene.put(&dataset, "prover.csv", &format!("Plats;Halt\n{CELL};1\nAlsjön;2\n"));
    scene.client.rows(&dataset, &[]).unwrap();
    scene.back_up();
    assert_declared(&scene.data);
    scene.client.withdraw(&dataset, "Fel").unwrap();
    scene.wait_for_trash(1);
    scene.back_up();
    assert_declared(&scene.data);
    assert!(data_folder::damage::find(&scene.data).is_empty());

    scene.restore();
    scene.reset_catalogue();
    assert_declared(&scene.data);
    assert_eq!(scene.problems("state"), [""; 0]);
    assert!(scene.problems("restore")[0].contains("jobs (1)"), "the restored job waits");
}

#[test]
fn damage_that_cannot_be_rebuilt_is_a_problem_that_names_the_file() {
    // Without its acts, the node's own federation is gone, and nothing else can be observed.
    let is_reported = |entry: &Declaration| {
        matches!(entry.on_damage, OnDamage::Report { .. }) && entry.pattern != "council-acts"
    };

    for harm in [Harm::Truncation, Harm::OtherBytes] {
        for group in groups(is_reported) {
            let mut scene = released();
            let damaged = group.iter().flat_map(|entry| damage(&scene.data, entry, harm));
            // The tables beside an edition are rebuilt from it.
            let is_sidecar =
                |name: &PathBuf| name.starts_with("held") && name.extension().is_some();
            let names: Vec<_> = damaged.filter(|name| !is_sidecar(name)).collect();

            // The second start shows that no write has replaced the evidence.
            for _ in 0..2 {
                scene.cluster.launch(0).unwrap();
                let client = scene.client.clone();
                let unnamed = || {
                    drop(client.health("en"));
                    let causes = problems(&client, "state").concat();
                    let is_unnamed = |name: &&PathBuf| !causes.contains(name.to_str().unwrap());
                    names.iter().filter(is_unnamed).collect::<Vec<_>>()
                };
                let waited = scene.cluster.wait_for(0, "the problems", |_| unnamed().is_empty());
                assert!(waited.is_ok(), "{harm:?}: no problem names {:?}: {waited:?}", unnamed());
                scene.stop(0);
            }
        }
    }
}

#[test]
fn damage_that_can_be_rebuilt_is_no_problem() {
    // The first two return from peers or a backup, as the other tests of backups show. The third has
    // no content, and would make the node a rehearsal.
    let is_derived = |entry: &Declaration| {
        entry.on_damage == OnDamage::Rebuild
            && !["store", "files", "rehearsal"].contains(&entry.pattern)
    };
    for harm in [Harm::Truncation, Harm::OtherBytes] {
        for group in groups(is_derived) {
            let mut scene = released();
            for folder in ["combined", "exports", "command-errors", "recovery", "restoring"] {
                fs::create_dir(scene.data.join(folder)).unwrap();
            }
            for entry in &group {
                damage(&scene.data, entry, harm);
            }
            scene.start_ready();
            let what = format!("the catalogue after {harm:?} of {}", group[0].pattern);
            scene
                .cluster
                .wait_for(0, &what, |status| status.datasets == 1 && status.search_behind == 0)
                .unwrap();
            let found = scene.client.search(&dela_cli::SearchQuery::default()).unwrap().value;
            let rows = scene.client.rows(&found.datasets[0].id.to_string(), &[]).unwrap().value;
            assert_eq!((rows.total, scene.problems("state")), (2, Vec::new()), "{what}");
        }
    }
}

#[test]
fn the_node_refuses_to_start_on_damage_that_makes_it_unsafe_and_says_what_to_do() {
    let is_refused = |entry: &&Declaration| {
        entry.on_damage == OnDamage::Refuse && !TRANSIENT.contains(&entry.pattern)
    };
    let mut failures = Vec::new();
    for harm in [Harm::Truncation, Harm::OtherBytes] {
        for entry in REGISTRY.iter().filter(is_refused) {
            if HANDWRITTEN.contains(&entry.pattern)
                && (harm == Harm::Truncation || entry.pattern == "delad.toml")
            {
                continue;
            }
            let mut scene = released();
            let name = damage(&scene.data, entry, harm).remove(0).display().to_string();
            scene.cluster.launch(0).unwrap();
            let has_started = scene.cluster.wait_for(0, "the node", |_| true).is_ok();
            let message = scene.cluster.members[0].last_words();
            let has_remedy =
                ["restore", "remove", "delete", "move "].iter().any(|verb| message.contains(verb));
            if has_started || !message.contains(&name) || !has_remedy {
                failures.push(format!("{harm:?} of {name}: started: {has_started}\n{message}"));
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}

#[test]
fn truncated_council_acts_are_a_problem_and_other_bytes_prevent_the_start() {
    let entry = declaration_of(Path::new("council-acts")).unwrap();
    let mut scene = released();
    damage(&scene.data, entry, Harm::Truncation);
    scene.cluster.launch(0).unwrap();
    scene.cluster.wait_for(0, "the node", |_| true).unwrap();
    assert!(scene.problems("state").concat().contains("council-acts"));

    scene.stop(0);
    damage(&scene.data, entry, Harm::OtherBytes);
    scene.cluster.launch(0).unwrap();
    let error = scene.cluster.wait_for(0, "the node", |_| true).unwrap_err().to_string();
    assert!(error.contains("council-acts") && error.contains("move it aside"), "{error}");
}

#[test]
fn a_damaged_store_without_peers_is_not_served_as_an_empty_catalogue() {
    for harm in [Harm::Truncation, Harm::OtherBytes] {
        let mut scene = released();
        let db = scene.data.join("store/db");
        let bytes = fs::read(&db).unwrap();
        let other = vec![0xa5; bytes.len()];
        // Truncation leaves 64 bytes of the database.
        fs::write(&db, if harm == Harm::Truncation { &bytes[..64] } else { &other }).unwrap();
        scene.start(NodeState::Recovering);
        assert_eq!(scene.doctor().0, Some(1), "{harm:?}");
    }
}

#[test]
fn a_move_from_a_damaged_store_is_a_problem() {
    let mut scene = released();
    fs::write(scene.data.join("store/db"), [0xa5; 4096]).unwrap();
    fs::write(scene.data.join("delad.toml"), "agency = \"Provby kommun\"\n").unwrap();
    let found = scene.delad("found", Path::new("--name=Egen"));
    assert!(found.status.success(), "{found:?}");
    scene.cluster.launch(0).unwrap();
    let client = scene.client.clone();
    let is_reported = || problems(&client, "membership").concat().contains("may be missing");
    scene.cluster.wait_for(0, "the problem", |_| is_reported()).unwrap();
}

#[test]
fn damaged_settings_prevent_the_start_and_a_backup_that_they_stop_is_a_problem() {
    let mut scene = released();
    scene.start_ready();
    damage(&scene.data, declaration_of(Path::new("delad.toml")).unwrap(), Harm::OtherBytes);
    for arguments in [&[][..], &["backup", "-"]] {
        let mut delad = std::process::Command::new(env!("CARGO_BIN_EXE_dela-testnet"));
        delad.args(["node", "--", "--data"]).arg(&scene.data).args(arguments);
        let output = delad.output().unwrap();
        assert_eq!(output.status.code(), Some(2));
        assert!(String::from_utf8_lossy(&output.stderr).contains("delad.toml"), "{output:?}");
    }
    assert!(scene.problems("backup").concat().contains("failed"));
}

#[test]
fn damage_during_a_change_of_keys_destroys_no_key() {
    for harm in [Harm::Truncation, Harm::OtherBytes] {
        let mut scene = released();
        let key = fs::read(scene.data.join("agency.key")).unwrap();
        for name in ["keys-coming/agency.key", "agency-coming.key"] {
            atomic_file::replace_private(&scene.data.join(name), &key).unwrap();
            damage(&scene.data, declaration_of(Path::new(name)).unwrap(), harm);
        }
        scene.cluster.launch(0).unwrap();
        let error = scene.cluster.wait_for(0, "the node", |_| true).unwrap_err().to_string();
        assert!(error.contains("delete the folder keys-coming"), "{error}");
        assert_eq!(fs::read(scene.data.join("agency.key")).unwrap(), key);

        fs::remove_dir_all(scene.data.join("keys-coming")).unwrap();
        if harm == Harm::OtherBytes {
            scene.cluster.launch(0).unwrap();
            let error = scene.cluster.wait_for(0, "the node", |_| true).unwrap_err().to_string();
            assert!(error.contains("agency-coming.key") && error.contains("remove it"), "{error}");
            fs::remove_file(scene.data.join("agency-coming.key")).unwrap();
        }
        // No statement names that key yet, so the next rotation creates it again.
        scene.start_ready();
    }
}

#[test]
fn a_catalogue_that_was_reset_does_not_replace_the_backup() {
    let mut scene = released();
    scene.start_ready();
    let file = scene.cluster.folder().join("nightly.tar");
    let mut backup = std::process::Command::new(env!("CARGO_BIN_EXE_dela-testnet"));
    backup.args(["node", "--", "--data"]).arg(&scene.data).arg("backup").arg(&file);
    assert!(backup.output().unwrap().status.success());
    let good = fs::read(&file).unwrap();

    scene.stop(0);
    fs::remove_dir_all(scene.data.join("store")).unwrap();
    scene.reset_catalogue();
    let output = backup.output().unwrap();
    assert!(String::from_utf8_lossy(&output.stderr).contains("that the node lacks"), "{output:?}");
    assert!(scene.problems("backup").concat().contains("failed"));

    // The backup is protected after a move to another federation too.
    crate::governing::dela(&scene.cluster, 0, &["federation", "found", "--name", "Egen", "--yes"]);
    let output = backup.output().unwrap();
    assert!(String::from_utf8_lossy(&output.stderr).contains("restored or reset"), "{output:?}");
    assert!(fs::read(&file).unwrap() == good);
}

#[test]
fn a_backup_keeps_a_lost_edition_of_the_trash_and_a_damaged_held_one() {
    let mut scene = released();
    scene.start_ready();
    let dataset = scene.publish("Badvatten");
    scene.put(&dataset, "prover.csv", "Plats;Halt\nAlsjön;2\n");
    scene.client.withdraw(&dataset, "Fel").unwrap();
    scene.wait_for_trash(1);
    scene.back_up();

    // The edition in the trash is lost, and the fixture's held edition is damaged.
    for name in files(&scene.data).iter().filter(|name| !name.ends_with("label")) {
        if name.starts_with("trash") {
            fs::remove_file(scene.data.join(name)).unwrap();
        } else if name.starts_with("held") {
            fs::write(scene.data.join(name), "damaged").unwrap();
        }
    }
    assert_eq!(data_folder::damage::find(&scene.data).len(), 1);
    let warnings = scene.back_up();
    assert_eq!(warnings.matches("copy is kept").count(), 2, "{warnings}");
}
