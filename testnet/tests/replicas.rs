//! Replicas with real processes: files outlive their publisher, return to it, and are deleted
//! everywhere when they are removed.

#![expect(clippy::unwrap_used, reason = "a failure in a helper ends the test")]

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::fs;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use dela_cli::{Client, ClientError, PublishOptions, Upload};
use dela_protocol::api::{
    CouncilReport, DatasetReplicas, HealthCheck, HealthChecks, HealthState, InvitationText,
    NewDataset, Status,
};
use dela_protocol::dcat::Text;
use dela_protocol::id::FileId;
use dela_protocol::limits::{REPLICAS_TARGET, SMALL_FILE_BYTES_MAX};
use dela_testnet::cluster::{Cluster, KEY_FILES};
use dela_testnet::sample;

use crate::governing::{dela, name, read};

const PROGRAM: &str = env!("CARGO_BIN_EXE_dela-testnet");

/// The rows of each table.
const ROWS: u64 = 1_100;

/// An edition that a test has published.
struct SharedFile {
    dataset: String,
    name: String,
    hash: FileId,
    content: Vec<u8>,
}

/// A federation with a charter. The first node has founded it and admitted the others.
pub(crate) struct Scene {
    pub(crate) cluster: Cluster,
    invitation: String,
}

impl Scene {
    /// Starts nodes that replace an absent holder after 2 seconds instead of a day.
    fn new(nodes: usize) -> Self {
        Self::with_replica_setting(nodes, "replace_after_seconds = 2")
    }

    pub(crate) fn with_replica_setting(nodes: usize, setting: &str) -> Self {
        let mut cluster =
            Cluster::prepare_alone(Path::new(PROGRAM), sample::agencies(nodes)).unwrap();
        for member in &mut cluster.members {
            member.replica_settings = vec![setting.to_owned()];
        }
        cluster.launch(0).unwrap();
        cluster.wait_for(0, "the founder to answer", |_| true).unwrap();
        let InvitationText { invitation, .. } = read(&cluster, 0, &["federation", "invite"]);
        let mut scene = Self { cluster, invitation };
        for index in 1..nodes {
            scene.join(index);
        }
        let all_apply = |report: &CouncilReport| report.applications.len() == nodes - 1;
        scene.cluster.wait_for_council(0, "the applications", all_apply).unwrap();
        for index in 1..nodes {
            let applicant = name(&scene.cluster, index);
            dela(&scene.cluster, 0, &["federation", "admit", &applicant, "--yes"]);
        }
        for index in 0..nodes {
            let all_members = |report: &CouncilReport| report.members.len() == nodes;
            scene.cluster.wait_for_council(index, "the admissions", all_members).unwrap();
            let may_publish = |status: &Status| status.recovery.is_none();
            scene.cluster.wait_for(index, "the node to be confirmed", may_publish).unwrap();
        }
        scene
    }

    /// Runs `delad join` for a stopped node, and starts it. Returns the output of the command.
    fn join(&mut self, index: usize) -> String {
        let output = Command::new(PROGRAM)
            .args(["node", "--", "--data"])
            .arg(&self.cluster.members[index].data)
            .args(["join", &self.invitation])
            .output()
            .unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        self.cluster.launch(index).unwrap();
        String::from_utf8(output.stdout).unwrap()
    }

    fn client(&self, index: usize) -> Client {
        self.cluster.members[index].client.clone()
    }

    fn publish(&self, index: usize) -> String {
        let text = vec![Text { text: "Provtagning".to_owned(), language: Some("sv".to_owned()) }];
        let new = NewDataset { title: text.clone(), description: text, ..NewDataset::default() };
        self.client(index).publish(&new, PublishOptions::default()).unwrap().value.id.to_string()
    }

    /// Shares a table that is too large to be copied to every node as a small file.
    fn put(&self, index: usize, dataset: &str, name: &str, site: &str) -> SharedFile {
        let mut table = "Plats;Halt;Kommentar\n".to_owned();
        let comment = "klart ".repeat(160);
        for row in 0..ROWS {
            writeln!(table, "{site};{row};{comment}vatten").unwrap();
        }
        let content = table.clone().into_bytes();
        let bytes = u64::try_from(table.len()).unwrap();
        assert!(bytes > SMALL_FILE_BYTES_MAX);
        let mut body = table.as_bytes();
        let upload =
            Upload { bytes, body: &mut body, media_type: "text/csv", format: None, base: None };
        let client = self.client(index);
        client.put(dataset, name, false, None, upload).unwrap();
        let files = client.dataset(dataset).unwrap().value.files;
        let hash = files.iter().find(|file| file.name == name).unwrap().editions[0].file;
        SharedFile { dataset: dataset.to_owned(), name: name.to_owned(), hash, content }
    }

    fn path(&self, index: usize, folder: &str, file: &SharedFile) -> PathBuf {
        self.cluster.members[index].data.join(folder).join(file.hash.to_string())
    }

    /// Returns the running nodes that have a replica of a file on their disk.
    fn holders(&self, file: &SharedFile) -> BTreeSet<usize> {
        let nodes = 0..self.cluster.members.len();
        let running = nodes.filter(|index| self.cluster.members[*index].process_id().is_some());
        running.filter(|index| self.path(*index, "replicas", file).is_file()).collect()
    }

    /// Waits until a condition holds, while a node stays alive.
    pub(crate) fn wait(&mut self, index: usize, what: &str, holds: impl Fn() -> bool) {
        self.cluster.wait_for(index, what, |_| holds()).unwrap();
    }

    /// Waits until a node reports `count` holders of an edition, all of them `among` these nodes.
    fn wait_for_count(&mut self, index: usize, file: &SharedFile, among: &[usize], count: usize) {
        let names: Vec<String> = among.iter().map(|index| name(&self.cluster, *index)).collect();
        let http = &self.cluster.members[index].http;
        let url = format!("{http}/api/v1/datasets/{}/replicas", file.dataset);
        self.wait(index, &format!("{count} holders of {}", file.name), || {
            let Ok(mut response) = ureq::get(&url).call() else { return false };
            let body = response.body_mut().read_to_string().unwrap();
            let status: DatasetReplicas = serde_json::from_str(&body).unwrap();
            status.files.iter().filter(|one| one.edition == file.hash).any(|one| {
                one.holders.len() == count && one.holders.iter().all(|it| names.contains(&it.name))
            })
        });
    }

    /// Waits until a publisher has its file among its own again, and no longer in its cache.
    fn wait_for_own_file(&mut self, index: usize, file: &SharedFile) {
        let own = self.path(index, "files", file);
        let cached = self.path(index, "copies", file);
        self.wait(index, &format!("{} to return, and to leave the cache", file.name), || {
            fs::read(&own).is_ok_and(|bytes| bytes == file.content) && !cached.exists()
        });
    }

    fn download(&self, index: usize, file: &SharedFile) -> Result<Vec<u8>, ClientError> {
        let mut bytes = Vec::new();
        self.client(index).file(&file.dataset, &file.name)?.read_to_end(&mut bytes).unwrap();
        Ok(bytes)
    }
}

/// Returns the result of the health check `files`, as `dela doctor` shows it.
fn files_check(client: &Client) -> HealthCheck {
    let checks = client.health("en").unwrap().extension::<HealthChecks>().checks;
    checks.into_iter().find(|check| check.part == "files").unwrap()
}

#[test]
fn files_outlive_their_publisher_and_two_holders_and_the_count_recovers() {
    let mut scene = Scene::new(6);
    let dataset = scene.publish(0);
    let files = ["a.csv", "b.csv", "c.csv"].map(|name| scene.put(0, &dataset, name, name));
    let others = [1, 2, 3, 4, 5];
    for file in &files {
        scene.wait_for_count(0, file, &others, REPLICAS_TARGET);
    }
    // All have joined through the publisher, and need some seconds to learn each other's addresses.
    for index in others {
        let knows_all = |status: &Status| status.peers == 5;
        scene.cluster.wait_for(index, "connections to all other nodes", knows_all).unwrap();
    }

    // The publisher and two holders of the first file are killed.
    let killed: Vec<usize> = scene.holders(&files[0]).into_iter().take(2).collect();
    for index in [0, killed[0], killed[1]] {
        scene.cluster.members[index].kill().unwrap();
    }
    let rest: Vec<usize> = others.into_iter().filter(|index| !killed.contains(index)).collect();

    // Each file is downloaded from a node without a replica, if there is one.
    for (file, index) in files.iter().zip(&rest) {
        let lacking = rest.iter().find(|index| !scene.holders(file).contains(index));
        let visited = *lacking.unwrap_or(index);
        assert!(scene.download(visited, file).unwrap() == file.content, "{}", file.name);
        let rows = scene.client(*index).rows(&dataset, &[("_file", file.name.as_str())]).unwrap();
        assert_eq!(rows.value.total, ROWS);
    }
    for file in &files {
        // On the disks first: a request for the status must not be what causes the repair.
        let paths: Vec<PathBuf> = rest.iter().map(|at| scene.path(*at, "replicas", file)).collect();
        scene.wait(rest[0], "new replicas", || paths.iter().all(|path| path.is_file()));
        scene.wait_for_count(rest[0], file, &rest, REPLICAS_TARGET);
    }
}

/// The hardest case: the founder of a members-only federation has also lost its node key, and has
/// only its own invitation, which names no other node.
#[test]
fn a_publisher_with_only_its_keys_gets_its_catalogue_notes_and_files_back() {
    let mut scene = Scene::new(2);
    dela(&scene.cluster, 0, &["federation", "amend", "--guests-read", "false", "--yes"]);
    let dataset = scene.publish(0);
    let files = [("a.csv", "first"), ("a.csv", "second"), ("b.csv", "other")]
        .map(|(name, site)| scene.put(0, &dataset, name, site));
    let note = ["note", "write", "lesson", "Prover i regn", "--text", "Text", "--about", &dataset];
    dela(&scene.cluster, 0, &note);
    for file in &files {
        scene.wait_for_count(0, file, &[1], 1);
    }
    scene.cluster.wait_for_agreement(1).unwrap();

    scene.cluster.members[0].kill().unwrap();
    scene.cluster.members[0].wipe_all_but(&[&KEY_FILES[..], &["council.key"]].concat()).unwrap();
    assert!(scene.join(0).contains("keys but not its data"));
    for file in &files {
        scene.wait_for_own_file(0, file);
    }
    assert!(dela(&scene.cluster, 0, &["note", "list", "--kind", "lesson"]).contains("i regn"));
    assert_eq!(files_check(&scene.client(0)).state, HealthState::Good);
    scene.cluster.wait_for_agreement(1).unwrap();
    assert!(files.iter().all(|file| scene.holders(file).contains(&1)), "no replica was deleted");

    // They count as uploads again, so a withdrawal keeps them in the trash.
    scene.client(0).withdraw(&dataset, "Prov").unwrap();
    let trash = dela(&scene.cluster, 0, &["trash"]);
    assert!(trash.contains("a.csv") && trash.contains("b.csv"), "{trash}");
}

#[test]
fn damage_is_repaired_when_it_is_noticed_or_as_soon_as_a_holder_returns() {
    let mut scene = Scene::new(2);
    let dataset = scene.publish(0);
    let file = scene.put(0, &dataset, "a.csv", "first");
    scene.wait_for_count(0, &file, &[1], 1);
    let client = scene.client(0);
    let own = scene.path(0, "files", &file);

    // A download notices the damage.
    fs::write(&own, "damaged").unwrap();
    assert!(scene.download(0, &file).unwrap() == file.content);
    scene.wait_for_own_file(0, &file);

    // The health check notices the loss.
    fs::remove_file(&own).unwrap();
    let found = files_check(&client).message;
    assert!(found.contains("Recovery from other nodes is in progress"), "{found}");
    scene.wait_for_own_file(0, &file);

    // The only holder is offline when the damage is noticed.
    scene.cluster.members[1].kill().unwrap();
    fs::write(&own, "damaged").unwrap();
    scene.wait(0, "a failed attempt", || {
        files_check(&client).message.contains("No reachable node has a copy of 1 of them")
    });
    scene.cluster.launch(1).unwrap();
    scene.wait_for_own_file(0, &file);
    assert_eq!(files_check(&client).state, HealthState::Good);
}

#[test]
fn a_removal_reaches_a_holder_that_was_offline_and_expelled_members_are_not_served() {
    let mut scene = Scene::new(3);
    let dataset = scene.publish(1);
    let [removed, kept] = ["a.csv", "b.csv"].map(|name| scene.put(1, &dataset, name, name));
    for file in [&removed, &kept] {
        scene.wait_for_count(1, file, &[0, 2], 2);
    }
    scene.cluster.members[2].kill().unwrap();
    scene.client(1).take_back(&dataset, &removed.name).unwrap();
    let online = scene.path(0, "replicas", &removed);
    let offline = scene.path(2, "replicas", &removed);
    scene.wait(0, "the online holder to delete the file", || !online.exists());
    assert!(offline.exists());

    let publisher = &scene.cluster.members[1];
    let url = format!("{}/api/v1/replicas/removals", publisher.http);
    let token = format!("Bearer {}", fs::read_to_string(publisher.data.join("token")).unwrap());
    let has_confirmations = |confirmed: usize, waiting: usize| {
        let mut response = ureq::get(&url).header("Authorization", token.trim()).call().unwrap();
        let body = response.body_mut().read_to_string().unwrap();
        let list: serde_json::Value = serde_json::from_str(&body).unwrap();
        let count = |field: &str| list["removals"][0][field].as_array().map(Vec::len);
        (count("confirmed"), count("waiting")) == (Some(confirmed), Some(waiting))
    };
    scene.wait(1, "the online holder's confirmation", || has_confirmations(1, 1));
    scene.cluster.launch(2).unwrap();
    scene.wait(2, "the returning holder to delete the file", || !offline.exists());
    scene.wait(1, "both confirmations", || has_confirmations(2, 0));
    assert_eq!(scene.download(2, &removed).unwrap_err().status(), Some(404));
    assert!(scene.download(2, &kept).unwrap() == kept.content);

    // Its records stay visible, and still its files are not served.
    let expelled = name(&scene.cluster, 1);
    dela(&scene.cluster, 0, &["federation", "revoke", &expelled, "--records", "keep", "--yes"]);
    for index in [0, 2] {
        let paths = ["replicas", "copies"].map(|folder| scene.path(index, folder, &kept));
        scene.wait(index, "the copies to be deleted", || paths.iter().all(|path| !path.exists()));
        assert!(scene.download(index, &kept).is_err(), "node {index}");
        assert!(scene.client(index).rows(&dataset, &[]).is_err(), "node {index}");
    }
}
