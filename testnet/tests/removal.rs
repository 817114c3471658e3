//! A removal is final: with real processes, no route returns a marker value from a removed file, and
//! no data folder holds it.

#![expect(clippy::unwrap_used, reason = "a failure in a helper ends the test")]

use std::fs;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use dela_protocol::api::{CouncilReport, FileRemoval, NodeState, StandingView, Status};
use dela_protocol::edition::Editions;
use dela_protocol::id::EntityId;
use dela_protocol::limits::EDITIONS_PER_FILE_MAX;
use dela_testnet::model::system::machine::clock_wrapper;
use serde_json::{Value, json};

use crate::governing::{dela, name, read};
use crate::replicas::Scene;

const PROGRAM: &str = env!("CARGO_BIN_EXE_dela-testnet");
const IRI: &str = "https://specifications.example/grants/1.0";
const MARKER: &str = "Zyxmarkon";
const FILE: &str = "grants.csv";
const DICTIONARY: &[u8] = include_bytes!("../../node/store/src/record.zdict");

fn has_marker(bytes: &[u8]) -> bool {
    String::from_utf8_lossy(bytes).contains(MARKER)
}

/// Returns whether the marker is in these bytes, or in any Zstandard frame among them.
fn hides_marker(bytes: &[u8]) -> bool {
    // These four bytes begin every Zstandard frame.
    let starts = bytes.windows(4).enumerate().filter(|(_, it)| *it == [0x28, 0xb5, 0x2f, 0xfd]);
    let mut frames = starts.map(|(start, _)| {
        let frame = zstd::Decoder::with_dictionary(&bytes[start..], DICTIONARY).unwrap();
        let mut unpacked = Vec::new();
        // Bytes that were decoded before an error count too.
        drop(frame.single_frame().read_to_end(&mut unpacked));
        unpacked
    });
    has_marker(bytes) || frames.any(|frame| has_marker(&frame))
}

/// Returns the files in a folder that hold the marker.
fn holding(folder: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let found = paths.filter(|path| !path.ends_with("reserve")).flat_map(|path| {
        if path.is_dir() {
            return holding(&path);
        }
        Vec::from_iter(fs::read(&path).is_ok_and(|bytes| hides_marker(&bytes)).then_some(path))
    });
    found.collect()
}

/// Two members. The second has shared a table with the marker, and the first holds a replica.
struct Leak {
    scene: Scene,
    dataset: String,
    specification: String,
    routes: Vec<String>,
}

impl Leak {
    fn new() -> Self {
        let scene = Scene::with_replica_setting(2, "everyone = true");
        let save = |name: &str, content: String| {
            let path = scene.cluster.folder().join(name);
            fs::write(&path, content).unwrap();
            path.to_str().unwrap().to_owned()
        };

        let fields = json!({"fields": [
            {"name": "recipient", "type": "string"}, {"name": "amount", "type": "number"},
        ]});
        let schema = save("schema.json", fields.to_string());
        let add = ["spec", "add", &schema, "--title", "Grants", "--iri", IRI];
        let specification = read::<Value>(&scene.cluster, 1, &add)["id"].take();

        // Repeated text makes the store compress the record.
        let rows = (1..9).map(|row| format!("Berit {MARKER} i Provby {row},{row}\n"));
        let path = save(FILE, ["recipient,amount\n".to_owned()].into_iter().chain(rows).collect());
        let put = ["put", &path, "--new", "--description", "Grants", "--conforms-to", IRI];
        let dataset = read::<Value>(&scene.cluster, 1, &put)["id"].as_str().unwrap().to_owned();

        let agency = scene.cluster.members[1].client.status().unwrap().value.agency;
        let editions = EntityId::of(&agency, &Editions::iri(&dataset.parse().unwrap()));
        let routes = vec![
            format!("/dataset/{dataset}"),
            format!("/dataset/{dataset}/file/{FILE}"),
            format!("/api/v1/datasets/{dataset}"),
            format!("/api/v1/datasets/{dataset}/rows"),
            format!("/api/v1/datasets/{dataset}/rows?_format=csv"),
            format!("/api/v1/datasets/{editions}/record"),
            format!("/api/v1/specifications/{}/rows", specification.as_str().unwrap()),
            "/api/v1/datasets?q=Berit".to_owned(),
        ];

        let specification = specification.as_str().unwrap().to_owned();
        let mut leak = Self { scene, dataset, specification, routes };
        // The marker must first reach every route and folder, or its absence would prove nothing.
        for index in 0..2 {
            for route in leak.routes.clone() {
                let url = format!("{}{route}", leak.scene.cluster.members[index].http);
                leak.scene.wait(index, &url, || shows_marker(&url));
            }
            for part in ["store", "values", "combined", ["replicas", "files"][index]] {
                let folder = leak.data(index).join(part);
                leak.scene.wait(index, part, || !holding(&folder).is_empty());
            }
        }
        leak
    }

    fn data(&self, index: usize) -> PathBuf {
        self.scene.cluster.members[index].data.clone()
    }

    /// Removes the table as personal data, and checks that its publisher stops serving it at once.
    fn remove(&self) {
        let remove = ["put", "--dataset", &self.dataset, "--remove", FILE, "--personal-data"];
        dela(&self.scene.cluster, 1, &remove);
        self.assert_not_served(1);
    }

    fn assert_not_served(&self, index: usize) {
        for route in &self.routes {
            let url = format!("{}{route}", self.scene.cluster.members[index].http);
            assert!(!shows_marker(&url), "{url}");
        }
    }

    /// Returns the requests that a node answers with the marker, among every GET route of its API,
    /// its other public pages and feeds, and the MCP tools.
    fn routes_with_marker(&self, index: usize) -> Vec<String> {
        let http = &self.scene.cluster.members[index].http;
        let id = &self.dataset;
        let api: Value =
            serde_json::from_str(include_str!("../../docs/reference/openapi.json")).unwrap();
        let described = api["paths"].as_object().unwrap().iter();
        // The event stream never ends.
        let described =
            described.filter(|(path, item)| item["get"].is_object() && *path != "/api/v1/events");

        let others = [
            "/",
            "/search?q=Berit",
            "/dataset/{id}/table",
            "/dataset/{id}/changes",
            "/dataset/{id}/chart.svg",
            "/dataset/{id}/chart.csv",
            "/dataset/{id}/embed",
            "/dataset/{id}/quote",
            "/specification/{id}/embed",
            "/specification/{id}",
            "/specification/{id}/compare",
            "/specification/{id}/coverage",
            "/api/3/action/package_show?id={id}",
            "/api/3/action/datastore_search?resource_id={id}",
            "/feeds/dataset.atom",
            "/api/v1/sql?sql=SELECT+*+FROM+t&t.dataset={id}",
            "/sql?sql=SELECT+*+FROM+t&t.specification={id}",
        ];

        let mut found: Vec<String> = described
            .map(|(path, _)| path.as_str())
            .chain(others)
            .map(|path| {
                let id = if path.contains("specification") { &self.specification } else { id };
                path.replace("{id}", id).replace("{name}", FILE).replace("{form}", "json")
            })
            .collect();
        found.retain(|route| shows_marker(&format!("{http}{route}")));

        for (tool, arguments) in [
            ("search_datasets", json!({"query": "Berit"})),
            ("get_dataset", json!({"dataset": id})),
            ("query_rows", json!({"dataset": id})),
            ("query_combined_table", json!({"specification": self.specification})),
        ] {
            let parameters = json!({"name": tool, "arguments": arguments});
            let call =
                json!({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": parameters});
            let request = ureq::post(format!("{http}/mcp"))
                .header("Accept", "application/json, text/event-stream");
            let body = request.send_json(call).unwrap().body_mut().read_to_vec().unwrap();
            found.extend(has_marker(&body).then(|| tool.to_owned()));
        }
        found
    }

    fn wait_until_erased(&mut self, index: usize) {
        let data = self.data(index);
        let erased = self.scene.cluster.wait_for(index, "erasure", |_| holding(&data).is_empty());
        assert!(erased.is_ok(), "still in {:?}: {erased:?}", holding(&data));
        self.assert_not_served(index);
    }

    fn wait_for_removal(&mut self, what: &str, wanted: impl Fn(&FileRemoval) -> bool) {
        let client = self.scene.cluster.members[1].client.clone();
        let list = || client.replica_removals(&[]).unwrap().value.removals;
        self.scene.wait(1, what, || list().first().is_some_and(&wanted));
    }

    /// Shares a small file beside the table, and waits until the other node serves it.
    fn share_beside(&mut self, name: &str, content: &str) -> String {
        let path = self.scene.cluster.folder().join(name);
        fs::write(&path, content).unwrap();
        dela(&self.scene.cluster, 1, &["put", path.to_str().unwrap(), "--dataset", &self.dataset]);
        let http = &self.scene.cluster.members[0].http;
        let url = format!("{http}/dataset/{}/file/{name}", self.dataset);
        self.scene.wait(0, name, || download(&url).is_some_and(|body| body == content.as_bytes()));
        url
    }

    /// Replaces all editions that the publisher lists with newer ones.
    fn let_editions_expire(&self) {
        let path = self.scene.cluster.folder().join(FILE);
        let table = fs::read_to_string(&path).unwrap();
        for number in 0..EDITIONS_PER_FILE_MAX {
            fs::write(&path, format!("{table}Arne,{number}\n")).unwrap();
            dela(
                &self.scene.cluster,
                1,
                &["put", path.to_str().unwrap(), "--dataset", &self.dataset],
            );
        }
    }

    fn withdraw(&self) {
        dela(&self.scene.cluster, 1, &["withdraw", &self.dataset, "--reason", "Fel"]);
    }

    fn file_url(&self, index: usize) -> String {
        format!("{}/dataset/{}/file/{FILE}", self.scene.cluster.members[index].http, self.dataset)
    }

    /// Moves the publisher to a new federation of its own.
    fn move_away(&mut self) {
        dela(&self.scene.cluster, 1, &["federation", "found", "--name", "Egen", "--yes"]);
        self.wait_until_ready(1);
    }

    /// Returns how often a node has rewritten its store.
    fn rewrites(&self, index: usize) -> usize {
        let log = fs::read_to_string(self.scene.cluster.members[index].log()).unwrap();
        log.matches("rewrote the store").count()
    }

    /// Suspends the publisher, and returns its name.
    fn suspend(&mut self) -> String {
        let member = name(&self.scene.cluster, 1);
        dela(&self.scene.cluster, 0, &["federation", "suspend", &member, "--yes"]);
        let is_suspended = |report: &CouncilReport| {
            report.members.iter().any(|member| member.standing == StandingView::Suspended)
        };
        self.scene.cluster.wait_for_council(1, "the suspension", is_suspended).unwrap();
        member
    }

    fn wait_until_ready(&mut self, index: usize) {
        let is_ready = |status: &Status| status.state == NodeState::Ready;
        self.scene.cluster.wait_for(index, "the node to be ready", is_ready).unwrap();
    }

    fn restart_publisher(&mut self, clock_ahead: Duration) {
        let publisher = &mut self.scene.cluster.members[1];
        publisher.stop().unwrap();
        publisher.wrapper = clock_wrapper(clock_ahead).unwrap();
        publisher.start(Path::new(PROGRAM)).unwrap();
        self.wait_until_ready(1);
    }

    /// Runs `delad backup` or `delad restore` for the publisher, and returns its warnings.
    fn delad(&self, verb: &str) -> String {
        let mut command = Command::new(PROGRAM);
        command.args(["node", "--", "--data"]).arg(self.data(1)).arg(verb);
        let output = command.arg(self.scene.cluster.folder().join("backup.tar")).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stderr).unwrap()
    }
}

fn download(url: &str) -> Option<Vec<u8>> {
    ureq::get(url).call().and_then(|mut response| response.body_mut().read_to_vec()).ok()
}

fn shows_marker(url: &str) -> bool {
    download(url).is_some_and(|body| has_marker(&body))
}

#[test]
fn a_confirmed_removal_leaves_no_cell_and_outlives_a_restored_backup() {
    let mut leak = Leak::new();
    leak.delad("backup");
    // A store that was set aside as damaged must be erased too.
    let aside = leak.data(0).join("store.damaged-1");
    fs::create_dir(&aside).unwrap();
    fs::write(aside.join("db"), MARKER).unwrap();

    for index in 0..2 {
        let before = leak.routes_with_marker(index);
        assert!(before.len() >= 12 && before.contains(&"query_rows".to_owned()), "{before:?}");
        assert_eq!(before.iter().filter(|it| it.contains("/sql?")).count(), 2, "{before:?}");
    }

    leak.remove();
    leak.wait_for_removal("the confirmation", |removal| removal.confirmed.len() == 1);
    assert_eq!([0, 1].map(|index| leak.routes_with_marker(index)).concat(), Vec::<String>::new());
    assert_eq!(holding(&leak.data(0)), Vec::<PathBuf>::new());
    leak.assert_not_served(0);
    // A `.del` file would mean that the search index has only marked the entry as deleted.
    let mut index = fs::read_dir(leak.data(0).join("search")).unwrap().flatten();
    assert!(!index.any(|file| file.path().extension().is_some_and(|it| it == "del")));
    leak.wait_until_erased(1);

    // The holder has to remember the removal across a restart.
    leak.scene.cluster.members[1].kill().unwrap();
    leak.scene.cluster.restart(0).unwrap();
    fs::remove_dir_all(leak.data(1)).unwrap();
    leak.delad("restore");
    assert!(!holding(&leak.data(1)).is_empty());
    leak.scene.cluster.launch(1).unwrap();
    leak.wait_until_ready(1);
    leak.wait_until_erased(1);
    assert_eq!(leak.scene.cluster.members[1].client.trash().unwrap().value.files, []);
    assert_eq!([0, 1].map(|index| leak.routes_with_marker(index)).concat(), Vec::<String>::new());
    leak.assert_not_served(0);
}

#[test]
fn a_suspended_member_removes_its_file_and_is_complete_again_when_readmitted() {
    let mut leak = Leak::new();
    let member = leak.suspend();

    leak.remove();
    leak.wait_for_removal("the confirmation", |removal| removal.confirmed.len() == 1);
    assert_eq!(holding(&leak.data(0)), Vec::<PathBuf>::new());
    leak.assert_not_served(0);

    // It may not read, and still gets its own removals back after losing them.
    let removals = leak.data(1).join("removal-statements");
    leak.scene.cluster.members[1].stop().unwrap();
    fs::remove_dir_all(&removals).unwrap();
    leak.scene.cluster.launch(1).unwrap();
    leak.scene.wait(1, "its removals to return", || removals.exists());

    dela(&leak.scene.cluster, 0, &["federation", "admit", &member, "--yes"]);
    for status in leak.scene.cluster.wait_for_agreement(1).unwrap() {
        assert_eq!(status.behind, 0);
    }
    for member in &leak.scene.cluster.members {
        assert!(member.client.peers().unwrap().value.peers.iter().all(|peer| peer.strikes == 0));
    }
}

#[test]
fn a_removal_after_a_move_reaches_the_former_federation() {
    let mut leak = Leak::new();
    leak.move_away();
    leak.scene.cluster.members[0].stop().unwrap();
    assert!(!holding(&leak.data(1).join("elsewhere")).is_empty());

    leak.remove();
    let is_delivered = |removal: &FileRemoval| {
        removal.former_federations.iter().map(|it| it.is_delivered).collect::<Vec<_>>()
    };
    leak.wait_for_removal("the former federation", |removal| is_delivered(removal) == [false]);
    leak.wait_until_erased(1);
    leak.scene.cluster.launch(0).unwrap();
    leak.wait_for_removal("the delivery", |removal| is_delivered(removal) == [true]);
    leak.wait_until_erased(0);
}

#[test]
fn a_node_that_cannot_publish_stops_serving_and_publishes_the_removal_later() {
    let mut leak = Leak::new();
    // Without its peer, the restarted publisher cannot confirm its catalogue or sign anything.
    leak.scene.cluster.members[0].stop().unwrap();
    let restart = |leak: &mut Leak| {
        leak.scene.cluster.members[1].stop().unwrap();
        leak.scene.cluster.launch(1).unwrap();
        let waits = |status: &Status| status.state == NodeState::Confirming;
        leak.scene.cluster.wait_for(1, "the node to wait for a peer", waits).unwrap();
    };
    restart(&mut leak);
    leak.delad("backup");
    leak.remove();
    let warnings = leak.delad("backup");
    assert!(warnings.contains("back up again") && !warnings.contains("copy is kept"), "{warnings}");
    restart(&mut leak);
    leak.assert_not_served(1);
    assert_eq!(holding(&leak.data(1).join("files")), Vec::<PathBuf>::new());

    leak.scene.cluster.launch(0).unwrap();
    leak.wait_until_erased(1);
    leak.wait_until_erased(0);
    leak.scene.cluster.wait_for_agreement(1).unwrap();
}

#[test]
fn ordinary_removals_share_one_rewrite_a_day_and_personal_data_do_not_wait() {
    let mut leak = Leak::new();
    let names = ["first.txt", "second.txt", "third.txt"];
    let urls = names.map(|name| leak.share_beside(name, name));
    let client = leak.scene.cluster.members[1].client.clone();
    let unconfirmed = || client.replica_removals(&[("unconfirmed", "true")]).unwrap().value.total;

    // The first removal gets the day's rewrite of the store, and the next two have to wait.
    client.take_back(&leak.dataset, names[0]).unwrap();
    leak.wait_for_removal("the first confirmation", |removal| removal.confirmed.len() == 1);

    client.take_back(&leak.dataset, names[1]).unwrap();
    leak.scene.cluster.restart(0).unwrap();
    leak.wait_until_ready(0);
    client.take_back(&leak.dataset, names[2]).unwrap();
    leak.scene.wait(0, "the files to stop", || urls.iter().all(|url| download(url).is_none()));
    leak.scene.wait(1, "two waiting removals", || unconfirmed() == 2);

    // The removal of personal data rewrites the store at once, which confirms the others too.
    leak.remove();
    leak.wait_for_removal("the personal data", |removal| removal.name == FILE);
    leak.scene.wait(1, "all confirmations", || unconfirmed() == 0);
    assert_eq!(holding(&leak.data(0)), Vec::<PathBuf>::new());
    assert_eq!(leak.rewrites(0), 2);
}

#[test]
fn a_removal_whose_record_never_arrives_leaves_the_other_files_alone() {
    let mut leak = Leak::new();
    let other = leak.share_beside("other.csv", "place,amount\nAby,5000\nBeby,4000\n");
    let content = download(&other).unwrap();
    let replica = leak.data(0).join("replicas").join(blake3::hash(&content).to_string());
    leak.scene.wait(0, "the replica", || replica.exists());
    // The holder accepts no new records from a suspended member.
    leak.suspend();

    leak.remove();
    let data = leak.data(0);
    leak.scene.wait(0, "the erasure", || {
        assert_eq!(download(&other).as_ref(), Some(&content));
        holding(&data).is_empty()
    });
    leak.scene.cluster.members[1].stop().unwrap();
    leak.scene.cluster.restart(0).unwrap();
    leak.scene.wait(0, "the other file after a restart", || download(&other).is_some());
    assert!(replica.exists());
    leak.assert_not_served(0);
}

#[test]
fn a_removal_covers_the_expired_editions_in_a_former_federation() {
    let mut leak = Leak::new();
    leak.move_away();
    leak.let_editions_expire();
    assert!(shows_marker(&leak.file_url(0)));

    leak.remove();
    leak.wait_for_removal("the delivery", |removal| {
        removal.former_federations.first().is_some_and(|former| former.is_delivered)
    });
    leak.wait_until_erased(0);
    leak.wait_until_erased(1);
}

#[test]
fn a_removal_covers_the_expired_editions_in_a_restored_backup() {
    let mut leak = Leak::new();
    leak.delad("backup");
    leak.let_editions_expire();
    leak.remove();
    leak.wait_until_erased(0);

    leak.scene.cluster.members[1].kill().unwrap();
    fs::remove_dir_all(leak.data(1)).unwrap();
    leak.delad("restore");
    assert!(!holding(&leak.data(1)).is_empty());
    leak.scene.cluster.launch(1).unwrap();
    leak.wait_until_ready(1);
    leak.wait_until_erased(1);
}

#[test]
fn a_suspended_member_withdraws_its_files_everywhere_and_can_share_them_again() {
    let mut leak = Leak::new();
    let member = leak.suspend();
    let client = leak.scene.cluster.members[1].client.clone();
    let files = client.dataset(&leak.dataset).unwrap().value.files;

    leak.withdraw();
    leak.wait_for_removal("the confirmation", |removal| removal.confirmed.len() == 1);
    assert_eq!(holding(&leak.data(0)), Vec::<PathBuf>::new());
    assert_eq!(leak.routes_with_marker(0), Vec::<String>::new());
    assert_eq!(client.trash().unwrap().value.files.len(), 1);

    dela(&leak.scene.cluster, 0, &["federation", "admit", &member, "--yes"]);
    leak.wait_until_ready(1);
    dela(&leak.scene.cluster, 1, &["trash", "restore", FILE]);
    let url = leak.file_url(0);
    leak.scene.wait(0, "the file to return", || shows_marker(&url));
    assert_eq!(client.dataset(&leak.dataset).unwrap().value.files, files);
}

#[test]
fn a_withdrawal_after_a_move_reaches_the_former_federation() {
    let mut leak = Leak::new();
    leak.move_away();
    leak.withdraw();
    leak.wait_until_erased(0);
    assert_eq!(leak.scene.cluster.members[1].client.trash().unwrap().value.files.len(), 1);
}

#[test]
fn a_file_that_was_withdrawn_before_a_move_can_be_removed_from_the_trash() {
    let mut leak = Leak::new();
    leak.withdraw();
    leak.move_away();
    leak.remove();
    leak.wait_until_erased(1);
}

#[test]
fn a_restored_agency_recovers_although_its_withdrawal_has_erased_a_record_at_its_peer() {
    let mut leak = Leak::new();
    leak.delad("backup");
    let publish = ["publish", "--title", "Senare@sv", "--description", "Efter kopian.@sv"];
    dela(&leak.scene.cluster, 1, &publish);
    leak.scene.cluster.wait_for_agreement(2).unwrap();
    let member = leak.suspend();
    leak.withdraw();
    leak.wait_until_erased(0);

    leak.scene.cluster.members[1].stop().unwrap();
    fs::remove_dir_all(leak.data(1)).unwrap();
    leak.delad("restore");
    dela(&leak.scene.cluster, 0, &["federation", "admit", &member, "--yes"]);
    leak.scene.cluster.launch(1).unwrap();
    leak.wait_until_ready(1);
    leak.scene.cluster.wait_for_agreement(2).unwrap();
    let client = leak.scene.cluster.members[1].client.clone();
    leak.scene.wait(1, "the trash", || client.trash().unwrap().value.files.len() == 1);
    for index in 0..2 {
        leak.assert_not_served(index);
        let peers = leak.scene.cluster.members[index].client.peers().unwrap().value.peers;
        assert_eq!(peers.iter().map(|peer| peer.strikes).collect::<Vec<_>>(), [0]);
    }
}

#[test]
fn links_and_tokens_wait_for_a_person_when_a_peer_reveals_that_the_data_folder_is_an_old_copy() {
    let mut leak = Leak::new();
    dela(&leak.scene.cluster, 1, &["links", "on"]);
    dela(&leak.scene.cluster, 1, &["token", "add", "script", "--role", "read"]);
    let client = leak.scene.cluster.members[1].client.clone();
    let is_waiting = || {
        client.problems("en").is_ok_and(|list| list.json.contains("wait for a person: link checks"))
    };
    leak.scene.cluster.members[1].stop().unwrap();
    let copy = leak.scene.cluster.folder().join("copy");
    assert!(Command::new("cp").arg("-a").arg(leak.data(1)).arg(&copy).status().unwrap().success());
    leak.scene.cluster.launch(1).unwrap();
    leak.wait_until_ready(1);
    leak.share_beside("later.txt", "later");
    assert!(!is_waiting());

    // The data folder is replaced with the copy, which lacks the later file.
    leak.scene.cluster.members[1].stop().unwrap();
    fs::remove_dir_all(leak.data(1)).unwrap();
    fs::rename(copy, leak.data(1)).unwrap();
    leak.scene.cluster.launch(1).unwrap();
    leak.wait_until_ready(1);
    assert!(is_waiting());

    // `resume` ends the wait, but each token must be enabled by itself.
    let is_disabled = || client.tokens().unwrap().json.contains("is_disabled");
    dela(&leak.scene.cluster, 1, &["resume"]);
    assert!(!is_waiting() && is_disabled());
    dela(&leak.scene.cluster, 1, &["token", "enable", "script"]);
    assert!(!is_disabled());
}

#[test]
fn a_list_that_was_erased_before_its_exemption_arrived_is_fetched_again() {
    let mut leak = Leak::new();
    let agency = leak.scene.cluster.members[1].client.status().unwrap().value.agency;
    let statements = leak.data(0).join("removal-statements");
    let retractions = statements.join(format!("{agency}.retractions"));

    // A withdrawal under a fast clock also covers the lists of the next minutes.
    leak.restart_publisher(Duration::from_secs(9 * 60));
    leak.withdraw();
    leak.scene.wait(0, "the retraction", || retractions.exists());
    let too_wide = fs::read(&retractions).unwrap();
    leak.restart_publisher(Duration::ZERO);
    dela(&leak.scene.cluster, 1, &["trash", "restore", FILE]);
    let url = leak.file_url(0);
    leak.scene.wait(0, "the restored file", || shows_marker(&url));

    // The peer now has the new list but not its exemption, and an erasure is due.
    leak.scene.cluster.members.iter_mut().for_each(|member| member.stop().unwrap());
    fs::write(&retractions, too_wide).unwrap();
    fs::write(statements.join(format!("{agency}.erase")), "").unwrap();
    leak.scene.cluster.members[0].start(Path::new(PROGRAM)).unwrap();
    let about = format!("{}/api/v1/agencies/{agency}", leak.scene.cluster.members[0].http);
    let has_state = |state: &str| {
        download(&about)
            .is_some_and(|body| serde_json::from_slice::<Value>(&body).unwrap()["state"] == state)
    };
    leak.scene.wait(0, "the erasure", || has_state("catching_up"));

    leak.restart_publisher(Duration::ZERO);
    leak.scene.wait(0, "the file", || shows_marker(&url) && has_state("complete"));
}
