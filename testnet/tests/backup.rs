//! Backup, restore and recovery from disk loss, with real processes.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::fs;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use dela_cli::{Client, PublishOptions, RestoreOptions, Upload};
use dela_protocol::api::{HealthChecks, HealthState, NewDataset, NewKey, NewNote, NodeState};
use dela_protocol::dcat::Text;
use dela_testnet::cluster::Cluster;
use dela_testnet::{sample, up};

mod answers;
mod damage;
mod twin;

const PROGRAM: &str = env!("CARGO_BIN_EXE_dela-testnet");
const FIRST: &str = "Plats;Halt\nÅviken;1\n";
const SECOND: &str = "Plats;Halt\nÅviken;2\n";

/// A cluster whose first node is the one that is backed up.
struct Scene {
    cluster: Cluster,
    client: Client,
    data: PathBuf,
    tar: PathBuf,
}

impl Scene {
    fn of(cluster: Cluster) -> Self {
        let client = cluster.members[0].client.clone();
        let data = cluster.members[0].data.clone();
        Self { tar: cluster.folder().join("backup.tar"), cluster, client, data }
    }

    fn unstarted() -> Self {
        Self::of(Cluster::prepare_alone(Path::new(PROGRAM), sample::agencies(1)).unwrap())
    }

    fn alone() -> Self {
        let mut scene = Self::unstarted();
        scene.start_ready();
        scene
    }

    fn with_a_peer() -> Self {
        let mut cluster = Cluster::start(Path::new(PROGRAM), sample::agencies(2), None).unwrap();
        cluster.wait_for_agreement(0).unwrap();
        Self::of(cluster)
    }

    fn start(&mut self, state: NodeState) {
        self.cluster.launch(0).unwrap();
        self.cluster.wait_for(0, "the node's state", |status| status.state == state).unwrap();
    }

    fn start_ready(&mut self) {
        self.start(NodeState::Ready);
    }

    /// Starts the first node once with `--reset-catalogue`.
    fn reset_catalogue(&mut self) {
        let wrapper = ["sh", "-c", "exec \"$@\" --reset-catalogue", "sh"];
        self.cluster.members[0].wrapper = wrapper.map(str::to_owned).to_vec();
        self.start_ready();
        self.cluster.members[0].wrapper.clear();
    }

    fn stop(&mut self, index: usize) {
        self.cluster.members[index].stop().unwrap();
    }

    /// Runs `delad` with a verb and its argument on the data folder.
    fn delad(&self, verb: &str, file: &Path) -> Output {
        let mut command = Command::new(PROGRAM);
        command.args(["node", "--", "--data"]).arg(&self.data).arg(verb).arg(file);
        command.output().unwrap()
    }

    /// Writes a backup to `self.tar`, and returns its warnings.
    fn back_up(&self) -> String {
        let output = self.delad("backup", &self.tar);
        let stderr = String::from_utf8(output.stderr).unwrap();
        assert!(output.status.success(), "{stderr}");
        stderr
    }

    /// Loses the whole data folder, and restores the backup.
    fn restore(&mut self) {
        self.cluster.members[0].kill().unwrap();
        fs::remove_dir_all(&self.data).unwrap();
        let output = self.delad("restore", &self.tar);
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    }

    fn publish(&self, title: &str) -> String {
        let dataset = NewDataset {
            title: text(title),
            description: text("Ett prov."),
            ..NewDataset::default()
        };
        self.client.publish(&dataset, PublishOptions::default()).unwrap().value.id.to_string()
    }

    /// Uploads a file, and returns the path at which the node stores it.
    fn put(&self, dataset: &str, name: &str, content: &str) -> PathBuf {
        let body = &mut content.as_bytes();
        let bytes = content.len().try_into().unwrap();
        let upload = Upload { body, bytes, media_type: "text/csv", format: None, base: None };
        let report = self.client.put(dataset, name, false, None, upload).unwrap().value;
        self.data.join("files").join(report.edition.file.to_string())
    }

    fn file(&self, dataset: &str, name: &str) -> Option<String> {
        download(&self.client, dataset, name)
    }

    /// Returns the exit code of `dela doctor` and its output, with single spaces between words.
    fn doctor(&self) -> (Option<i32>, String) {
        let mut command = Command::new(PROGRAM);
        command.args(["client", "--", "--node", &self.cluster.members[0].http, "doctor", "--data"]);
        let output = command.arg(&self.data).env("LC_ALL", "en_GB.UTF-8").output().unwrap();
        let printed = String::from_utf8(output.stdout).unwrap();
        (output.status.code(), printed.split_whitespace().collect::<Vec<_>>().join(" "))
    }

    /// Checks the exit code of `dela doctor`, and that its output has all these texts.
    fn assert_doctor(&self, code: i32, texts: &[&str]) {
        let (found, printed) = self.doctor();
        assert!(found == Some(code) && texts.iter().all(|it| printed.contains(it)), "{printed}");
    }

    /// Waits until the trash has this many files.
    fn wait_for_trash(&mut self, count: usize) {
        let client = self.client.clone();
        let is_there = |_: &_| client.trash().is_ok_and(|it| it.value.files.len() == count);
        self.cluster.wait_for(0, "files in the trash", is_there).unwrap();
    }
}

fn text(text: &str) -> Vec<Text> {
    vec![Text { text: text.to_owned(), language: Some("sv".to_owned()) }]
}

fn download(client: &Client, dataset: &str, name: &str) -> Option<String> {
    let mut content = String::new();
    client.file(dataset, name).ok()?.read_to_string(&mut content).unwrap();
    Some(content)
}

/// Returns the path of a file written by release 0.1.0. The folder's README lists its contents.
fn fixture(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/7a183b7").join(name)
}

#[test]
fn a_lone_node_comes_back_byte_for_byte_whether_it_ran_or_not() {
    let mut scene = Scene::alone();
    up::import(&scene.client, scene.cluster.members[0].sample.catalogue.unwrap()).unwrap();
    let dataset = scene.publish("Badvatten");
    scene.put(&dataset, "prover.csv", FIRST);
    scene.put(&dataset, "prover.csv", SECOND);
    let note: NewNote = serde_json::from_str(
        r#"{"kind": "lesson", "title": [{"text": "Så valde vi CC0"}], "text": [{"text": "Juristen först."}]}"#,
    )
    .unwrap();
    let note = scene.client.write_note(&note, false).unwrap().value.id.to_string();

    let state = |client: &Client| {
        let status = client.status().unwrap().value;
        let records = [&dataset, &note].map(|id| client.record(id).unwrap());
        // Not `status.root`, which follows a publication with a short delay.
        let head = client.agency(&status.agency.to_string()).unwrap().value.head.unwrap();
        (head, status.records, status.agency_name, records)
    };
    let before = state(&scene.client);

    for is_running in [true, false] {
        if !is_running {
            scene.stop(0);
        }
        assert_eq!(scene.back_up(), "");
        scene.restore();
        scene.start_ready();

        assert_eq!(state(&scene.client), before);
        assert_eq!(scene.file(&dataset, "prover.csv").unwrap(), SECOND);
        assert!(scene.client.status().unwrap().value.backed_up_at.is_some());
        let checks = scene.client.health("en").unwrap().extension::<HealthChecks>().checks;
        assert_eq!(checks.iter().map(|it| it.state).collect::<Vec<_>>(), [HealthState::Good; 6]);
    }

    scene.publish("Skolor");
    let epoch = scene.client.status().unwrap().value.position.unwrap().epoch;
    assert!(epoch > 0, "positions after the backup may have been used");
}

#[test]
fn no_check_is_green_for_a_backup_or_a_node_with_a_replaced_key() {
    let mut scene = Scene::with_a_peer();
    let dataset = scene.publish("Badvatten");
    scene.back_up();
    scene.assert_doctor(0, &["backup ✓"]);

    // The backup lacks the new key.
    scene.client.change_key(&NewKey::default()).unwrap();
    scene
        .assert_doctor(1, &["backup ✗", "before the key was replaced", "remedy Run `delad backup"]);

    // Earlier releases left no receipt.
    fs::remove_file(scene.data.join("backup-receipt")).unwrap();
    scene.assert_doctor(1, &["backup ✗"]);

    // A backup that fails is reported until one succeeds.
    let newer = scene.tar.with_extension("newer");
    fs::write(&newer, "a letter").unwrap();
    assert!(!scene.delad("backup", &newer).status.success());
    scene.assert_doctor(1, &["backup.newer failed", "is not a Dela backup"]);
    fs::remove_file(&newer).unwrap();
    assert!(scene.delad("backup", &newer).status.success());
    scene.assert_doctor(0, &["backup ✓"]);

    fs::write(scene.data.join("agency-next.key"), "damaged").unwrap();
    scene.assert_doctor(1, &["keys ✗", "agency-next.key"]);
    scene.publish("Skolor");
    scene.cluster.wait_for_agreement(2).unwrap();

    // The first backup has the replaced key.
    scene.restore();
    scene.start(NodeState::Impaired);
    scene.assert_doctor(1, &["service ✗", "keys ✗ The agency has replaced its key", "backup ✗"]);
    assert!(!scene.doctor().1.contains("health ✗"), "only the cause is listed");
    let refused = scene.client.withdraw(&dataset, "Fel").unwrap_err();
    assert!(format!("{refused:?}").contains("waiting does not help"), "{refused:?}");

    // The newer backup has the current key, and needs only `dela resume`.
    scene.tar = newer;
    scene.restore();
    scene.start_ready();
    scene.assert_doctor(1, &["backup ✓", "restore ✗"]);
    let mut resume = Command::new(PROGRAM);
    resume.args(["client", "--", "--node", &scene.cluster.members[0].http, "resume", "--data"]);
    assert!(resume.arg(&scene.data).output().unwrap().status.success());
    scene.assert_doctor(0, &["backup ✓"]);
    scene.publish("Lekplatser");
}

#[test]
fn newer_records_of_peers_win_over_a_backup() {
    let mut scene = Scene::with_a_peer();
    let kept = scene.publish("Badvatten");
    let withdrawn = scene.publish("Skolor");
    scene.put(&kept, "prover.csv", FIRST);
    scene.put(&withdrawn, "skolor.csv", "Skola;Elever\nÅskolan;12\n");
    scene.back_up();
    scene.client.withdraw(&withdrawn, "Fel").unwrap();
    let newest = scene.put(&kept, "prover.csv", SECOND);
    scene.cluster.wait_for_agreement(1).unwrap();
    assert_eq!(download(&scene.cluster.members[1].client, &kept, "prover.csv").unwrap(), SECOND);

    scene.restore();
    scene.start_ready();
    scene.cluster.wait_for_agreement(1).unwrap();
    assert!(scene.client.dataset(&withdrawn).is_err());
    // The backup has the file of the dataset that was withdrawn later.
    scene.wait_for_trash(1);
    assert_eq!(scene.file(&kept, "prover.csv").unwrap(), SECOND, "from the peer's copy");
    assert_eq!(fs::read_to_string(newest).unwrap(), SECOND, "so that the next backup has it");
}

#[test]
fn records_that_only_the_backup_has_come_back_beside_those_of_peers() {
    let mut scene = Scene::with_a_peer();
    scene.publish("Skolor");
    scene.cluster.wait_for_agreement(1).unwrap();
    scene.stop(1);
    let unseen = scene.publish("Badvatten");
    scene.put(&unseen, "prover.csv", FIRST);
    scene.back_up();

    scene.restore();
    scene.cluster.launch(1).unwrap();
    scene.start_ready();
    scene.cluster.wait_for_agreement(2).unwrap();
    assert_eq!(download(&scene.cluster.members[1].client, &unseen, "prover.csv").unwrap(), FIRST);
}

#[test]
fn a_node_that_had_peers_uses_its_backup_only_after_a_catalogue_reset() {
    let mut scene = Scene::with_a_peer();
    let dataset = scene.publish("Badvatten");
    scene.put(&dataset, "prover.csv", FIRST);
    scene.back_up();
    scene.stop(1);
    scene.restore();
    // The backup records that the node had peers, whatever the current settings are.
    scene.cluster.members[0].peers.clear();
    fs::remove_file(scene.data.join("address-book")).ok();

    scene.start(NodeState::Recovering);
    assert!(scene.client.dataset(&dataset).is_err());

    // The nightly backup runs meanwhile, and loses nothing.
    scene.back_up();
    scene.restore();
    scene.reset_catalogue();
    assert_eq!(scene.file(&dataset, "prover.csv").unwrap(), FIRST);
}

#[test]
fn after_a_lost_store_files_wait_in_the_trash_and_the_backup_is_not_replaced() {
    let mut scene = Scene::alone();
    let dataset = scene.publish("Badvatten");
    scene.put(&dataset, "prover.csv", FIRST);
    scene.back_up();
    let good = fs::read(&scene.tar).unwrap();
    scene.stop(0);
    fs::remove_dir_all(scene.data.join("store")).unwrap();
    // Without its store, the node refuses to replace the backup, whether stopped or running.
    assert!(!scene.delad("backup", &scene.tar).status.success());
    scene.start(NodeState::Recovering);
    assert!(!scene.delad("backup", &scene.tar).status.success());
    assert!(fs::read(&scene.tar).unwrap() == good);

    scene.stop(0);
    scene.reset_catalogue();
    scene.wait_for_trash(1);
    assert_eq!(scene.file(&dataset, "prover.csv"), None);
    assert!(!scene.delad("backup", &scene.tar).status.success(), "it has the lost dataset");

    // The trash is in a backup too.
    scene.tar.set_file_name("after-reset.tar");
    scene.back_up();
    scene.restore();
    scene.start_ready();
    scene.client.restore_trashed("prover.csv", &RestoreOptions::default()).unwrap();
    assert_eq!(scene.file(&dataset, "prover.csv").unwrap(), FIRST);
}

#[test]
fn a_new_backup_keeps_the_intact_copy_of_a_file_that_was_damaged_since() {
    let mut scene = Scene::alone();
    let dataset = scene.publish("Badvatten");
    let stored = scene.put(&dataset, "prover.csv", FIRST);
    scene.back_up();
    fs::write(stored, SECOND).unwrap();
    let warning = scene.back_up();
    assert!(warning.contains("prover.csv is missing or damaged"), "{warning}");
    scene.restore();
    scene.start_ready();
    assert_eq!(scene.file(&dataset, "prover.csv").unwrap(), FIRST);
}

#[test]
fn a_backup_of_release_0_1_0_restores_datasets_and_notes_and_keeps_its_files() {
    const PLAYGROUNDS: &str = "70fa419aa1eb543bb7a7ff6d048babeb";
    let mut scene = Scene::unstarted();
    scene.tar = fixture("backup.tar");
    scene.restore();
    scene.start_ready();
    assert_eq!(scene.client.status().unwrap().value.datasets, 3);
    let note = scene.client.note("36cec4f8cf141a2e7120864ab919e513").unwrap();
    assert!(note.json.contains("Så räknade vi gungorna"), "{}", note.json);
    // The backup has four uploaded editions.
    scene.wait_for_trash(4);

    let original = fs::read_to_string(fixture("input/second/lekplatser.csv")).unwrap();
    let mut options = RestoreOptions::default();
    // This is the start of the hash of the second edition of `lekplatser.csv`.
    let hash = "3fb220d0cf19a089";
    assert!(scene.client.restore_trashed(hash, &options).is_err(), "its name is not known");
    options.dataset = Some(PLAYGROUNDS.to_owned());
    options.name = Some("lek.csv".to_owned());
    scene.client.restore_trashed(hash, &options).unwrap();
    assert_eq!(scene.file(PLAYGROUNDS, "lek.csv").unwrap(), original);
}

#[test]
fn an_upgrade_withdraws_the_files_of_a_non_public_dataset_and_keeps_their_bytes() {
    const PUMPS: &str = "6009e330c170cbee14fbfa935c941e79";
    let mut scene = Scene::unstarted();
    let mut tar = Command::new("tar");
    assert!(
        tar.arg("-xzf")
            .arg(fixture("data.tar.gz"))
            .arg("-C")
            .arg(&scene.data)
            .status()
            .unwrap()
            .success()
    );
    scene.start_ready();
    assert_eq!(scene.file(PUMPS, "pumpstationer.csv"), None);
    scene.wait_for_trash(1);

    // The record that lists the dataset's editions is withdrawn too.
    let agency = scene.client.status().unwrap().value.agency;
    let client = scene.client.clone();
    let iri = dela_protocol::edition::Editions::iri(&PUMPS.parse().unwrap());
    let editions = dela_protocol::id::EntityId::of(&agency, &iri).to_string();
    let is_withdrawn =
        |_: &_| matches!(client.record(&editions), Err(error) if error.status() == Some(410));
    scene.cluster.wait_for(0, "the withdrawal of the editions", is_withdrawn).unwrap();
    let mut kept = Vec::new();
    scene.client.trashed_file("pumpstationer.csv").unwrap().read_to_end(&mut kept).unwrap();
    assert_eq!(kept, fs::read(fixture("input/pumpstationer.csv")).unwrap());
}

#[test]
fn a_specification_that_peers_never_saw_is_restored_with_its_datasets() {
    let mut scene = Scene::with_a_peer();
    scene.stop(1);
    let folder = scene.cluster.folder().to_owned();
    let file = |name: &str, bytes: &[u8]| {
        fs::write(folder.join(name), bytes).unwrap();
        folder.join(name).to_str().unwrap().to_owned()
    };

    let fields = r#"{"fields": [{"name": "place"}, {"name": "level", "type": "number"}]}"#;
    let schema = file("schema.json", fields.as_bytes());
    // As Excel saves it: Windows-1252, with semicolons.
    let aliases = file("aliases.csv", b"alias;column\r\nPlats;place\r\nM\xe4tv\xe4rde;level\r\n");
    let data = file("prover.csv", "Plats;Mätvärde\nÅviken;1,5\nAlsjön;hög\n".as_bytes());

    let add = ["spec", "add", &schema, "--title", "Prover", "--aliases", &aliases];
    let added: serde_json::Value = crate::governing::read(&scene.cluster, 0, &add);
    let id = added["id"].as_str().unwrap();
    let iri = added["iri"].as_str().unwrap();

    let put = ["put", &data, "--new", "--description", "Prov", "--conforms-to", iri];
    let put = [&put[..], &["--publisher", "Ekby kommun"]].concat();
    let printed = crate::governing::dela(&scene.cluster, 0, &put);
    // One of the two rows has a text in the numeric column.
    assert!(printed.contains("2, of which 1 deviate") && printed.contains(id), "{printed}");

    scene.back_up();
    scene.restore();
    scene.cluster.launch(1).unwrap();
    scene.start_ready();
    scene.cluster.wait_for_agreement(1).unwrap();

    for node in [0, 1] {
        let shown = crate::governing::dela(&scene.cluster, node, &["spec", "show", iri]);
        assert!(shown.contains(id) && shown.contains("Ekby kommun"), "{shown}");
    }
}
