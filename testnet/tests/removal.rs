//! A removal is final: with real processes, no route returns a marker value from a removed file, and
//! no data folder holds it.

#![expect(clippy::unwrap_used, reason = "a failure in a helper ends the test")]

use std::fs;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use dela_protocol::api::{FileRemoval, NodeState, StandingView};
use dela_protocol::edition::Editions;
use dela_protocol::id::EntityId;
use dela_protocol::limits::{EDITIONS_PER_FILE_MAX, WITHDRAWAL_KEPT};
use dela_testnet::model::system::machine::clock_wrapper;
use serde_json::{Value, json};

use crate::nodes::{Node, start_chartered_federation, start_single_node};
use crate::outcome::{assert_contains, assert_lacks, run};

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
fn files_with_marker(folder: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let found = paths.filter(|path| !path.ends_with("reserve")).flat_map(|path| {
        if path.is_dir() {
            return files_with_marker(&path);
        }
        Vec::from_iter(fs::read(&path).is_ok_and(|bytes| hides_marker(&bytes)).then_some(path))
    });
    found.collect()
}

fn shows_marker(node: &Node, route: &str) -> bool {
    node.try_get(route).is_ok_and(|body| has_marker(&body))
}

#[track_caller]
fn assert_no_marker_in(folder: &Path) {
    assert_eq!(files_with_marker(folder), Vec::<PathBuf>::new());
}

/// A table with the marker in its cells, which one member has shared and another holds.
struct LeakedTable {
    publisher: Node,
    holder: Node,
    dataset: String,
    specification: String,
    /// The main routes that show the marker.
    routes: Vec<String>,
}

/// Starts two members, of which the holder has the council's only seat. Returns the table, its
/// publisher and its holder.
fn share_table_with_marker() -> (LeakedTable, Node, Node) {
    let [holder, publisher] = start_chartered_federation("everyone = true");
    let fields = json!({"fields": [
        {"name": "recipient", "type": "string"}, {"name": "amount", "type": "number"},
    ]});
    let schema = publisher.write_work_file("schema.json", fields.to_string());
    let specification =
        publisher.dela_create(&["spec", "add", &schema, "--title", "Grants", "--iri", IRI]);

    // Repeated text makes the store compress the record.
    let rows = (1..9).map(|row| format!("Berit {MARKER} i Provby {row},{row}\n"));
    let csv: String = ["recipient,amount\n".to_owned()].into_iter().chain(rows).collect();
    let path = publisher.write_work_file(FILE, csv);
    let dataset = publisher.dela_create(&[
        "put",
        &path,
        "--new",
        "--description",
        "Grants",
        "--conforms-to",
        IRI,
    ]);

    let editions = EntityId::of(&publisher.agency(), &Editions::iri(&dataset.parse().unwrap()));
    let routes = vec![
        format!("/dataset/{dataset}"),
        format!("/dataset/{dataset}/file/{FILE}"),
        format!("/api/v1/datasets/{dataset}"),
        format!("/api/v1/datasets/{dataset}/rows"),
        format!("/api/v1/datasets/{dataset}/rows?_format=csv"),
        format!("/api/v1/datasets/{editions}/record"),
        format!("/api/v1/specifications/{specification}/rows"),
        "/api/v1/datasets?q=Berit".to_owned(),
    ];

    // The marker must first reach every route and folder, or its absence would prove nothing.
    for (node, file_folder) in [(&holder, "replicas"), (&publisher, "files")] {
        for route in &routes {
            node.wait_until(route, || shows_marker(node, route));
        }
        for folder in ["store", "values", "combined", file_folder] {
            node.wait_until(folder, || !files_with_marker(&node.data.join(folder)).is_empty());
        }
    }
    let table = LeakedTable {
        publisher: publisher.clone(),
        holder: holder.clone(),
        dataset,
        specification,
        routes,
    };
    (table, publisher, holder)
}

impl LeakedTable {
    /// Removes the table, and checks that its publisher stops serving it at once.
    fn remove_as_personal_data(&self) {
        self.publisher.dela(&[
            "put",
            "--dataset",
            &self.dataset,
            "--remove",
            FILE,
            "--personal-data",
        ]);
        self.assert_not_served_by(&self.publisher);
    }

    fn withdraw_dataset(&self) {
        self.publisher.dela(&["withdraw", &self.dataset, "--reason", "Fel"]);
    }

    #[track_caller]
    fn assert_not_served_by(&self, node: &Node) {
        for route in &self.routes {
            assert!(!shows_marker(node, route), "{}{route}", node.url);
        }
    }

    #[track_caller]
    fn assert_on_no_route_of(&self, node: &Node) {
        assert_eq!(self.routes_with_marker(node), Vec::<String>::new());
    }

    fn assert_on_many_routes_of(&self, node: &Node) {
        let routes = self.routes_with_marker(node);
        assert!(routes.len() >= 12, "{routes:?}");
        assert!(routes.contains(&"query_rows".to_owned()), "{routes:?}");
        assert_eq!(routes.iter().filter(|route| route.contains("/sql?")).count(), 2, "{routes:?}");
    }

    /// Returns the requests that a node answers with the marker, among every GET route of its API,
    /// its other public pages and feeds, and the MCP tools.
    fn routes_with_marker(&self, node: &Node) -> Vec<String> {
        let http = &node.url;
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
        found.retain(|route| shows_marker(node, route));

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

    #[track_caller]
    fn wait_until_erased_at(&self, node: &Node) {
        let erased = node.try_wait_until("erasure", || files_with_marker(&node.data).is_empty());
        assert!(erased.is_ok(), "still in {:?}: {erased:?}", files_with_marker(&node.data));
        self.assert_not_served_by(node);
    }

    fn file_is_served_by(&self, node: &Node) -> bool {
        shows_marker(node, &format!("/dataset/{}/file/{FILE}", self.dataset))
    }

    /// Shares a small file beside the table, and returns its route once the holder serves it.
    fn share_file_beside(&self, name: &str, content: &str) -> String {
        let path = self.publisher.write_work_file(name, content);
        self.publisher.dela(&["put", &path, "--dataset", &self.dataset]);
        let route = format!("/dataset/{}/file/{name}", self.dataset);
        self.holder.wait_until(name, || {
            self.holder.try_get(&route).is_ok_and(|body| body == content.as_bytes())
        });
        route
    }

    /// Replaces all editions that the publisher lists with newer ones.
    fn let_editions_expire(&self) {
        let table = fs::read_to_string(self.publisher.work_file(FILE)).unwrap();
        for number in 0..EDITIONS_PER_FILE_MAX {
            let path = self.publisher.write_work_file(FILE, format!("{table}Arne,{number}\n"));
            self.publisher.dela(&["put", &path, "--dataset", &self.dataset]);
        }
    }

    fn suspend_publisher(&self) {
        self.holder.dela(&["federation", "suspend", &self.publisher.name, "--yes"]);
        self.publisher.wait_for_member_with_standing(StandingView::Suspended);
    }

    fn readmit_publisher(&self) {
        self.holder.dela(&["federation", "admit", &self.publisher.name, "--yes"]);
    }
}

#[track_caller]
fn wait_for_newest_removal(publisher: &Node, what: &str, wanted: impl Fn(&FileRemoval) -> bool) {
    let removals = || publisher.client.replica_removals(&[]).unwrap().value.removals;
    publisher.wait_until(what, || removals().first().is_some_and(&wanted));
}

#[track_caller]
fn wait_for_confirmation_of_removal(publisher: &Node) {
    wait_for_newest_removal(publisher, "the confirmation", |removal| removal.confirmed.len() == 1);
}

#[track_caller]
fn wait_for_delivery_to_former_federation(publisher: &Node) {
    wait_for_newest_removal(
        publisher,
        "the delivery",
        |removal| matches!(&removal.former_federations[..], [former] if former.is_delivered),
    );
}

fn move_to_own_federation(node: &Node) {
    node.dela(&["federation", "found", "--name", "Egen", "--yes"]);
    node.wait_for_state(NodeState::Ready);
}

fn trashed_file_count(node: &Node) -> usize {
    node.client.trash().unwrap().value.files.len()
}

fn strikes_of_peers(node: &Node) -> Vec<u64> {
    node.client.peers().unwrap().value.peers.iter().map(|peer| peer.strikes.into()).collect()
}

/// Restores a backup that has the marker, and starts the node.
fn restore_backup_with_marker(node: &Node) {
    node.lose_disk_and_restore("backup.tar");
    assert!(!files_with_marker(&node.data).is_empty());
    node.start_until(NodeState::Ready);
}

#[test]
fn a_confirmed_removal_leaves_no_cell_and_outlives_a_restored_backup() {
    let (table, publisher, holder) = share_table_with_marker();
    publisher.back_up_to("backup.tar");
    plant_marker_in_a_store_that_was_set_aside(&holder);
    table.assert_on_many_routes_of(&holder);
    table.assert_on_many_routes_of(&publisher);

    table.remove_as_personal_data();
    wait_for_confirmation_of_removal(&publisher);

    table.assert_on_no_route_of(&holder);
    table.assert_on_no_route_of(&publisher);
    assert_no_marker_in(&holder.data);
    table.assert_not_served_by(&holder);
    assert_search_index_has_no_deleted_entries(&holder);
    table.wait_until_erased_at(&publisher);

    // The holder has to remember the removal across a restart.
    publisher.kill();
    holder.kill_and_relaunch();
    restore_backup_with_marker(&publisher);

    table.wait_until_erased_at(&publisher);
    assert_eq!(trashed_file_count(&publisher), 0);
    table.assert_on_no_route_of(&holder);
    table.assert_on_no_route_of(&publisher);
    table.assert_not_served_by(&holder);
}

fn plant_marker_in_a_store_that_was_set_aside(node: &Node) {
    let aside = node.data.join("store.damaged-1");
    fs::create_dir(&aside).unwrap();
    fs::write(aside.join("db"), MARKER).unwrap();
}

/// A `.del` file would mean that the search index has only marked an entry as deleted.
fn assert_search_index_has_no_deleted_entries(node: &Node) {
    let mut files = fs::read_dir(node.data.join("search")).unwrap().flatten();
    assert!(!files.any(|file| file.path().extension().is_some_and(|extension| extension == "del")));
}

#[test]
fn a_suspended_member_removes_its_file_and_is_complete_again_when_readmitted() {
    let (table, publisher, holder) = share_table_with_marker();
    table.suspend_publisher();

    table.remove_as_personal_data();
    wait_for_confirmation_of_removal(&publisher);
    assert_no_marker_in(&holder.data);
    table.assert_not_served_by(&holder);

    // It may not read, and still gets its own removals back after losing them.
    let removals = publisher.data.join("removal-statements");
    publisher.stop();
    fs::remove_dir_all(&removals).unwrap();
    publisher.launch();
    publisher.wait_until("its removals to return", || removals.exists());

    table.readmit_publisher();
    for status in holder.wait_until_all_agree_on_datasets(1) {
        assert_eq!(status.behind, 0);
    }
    for node in [&holder, &publisher] {
        assert!(strikes_of_peers(node).iter().all(|strikes| *strikes == 0));
    }
}

#[test]
fn a_removal_after_a_move_reaches_the_former_federation() {
    let (table, publisher, holder) = share_table_with_marker();
    move_to_own_federation(&publisher);
    holder.stop();
    assert!(!files_with_marker(&publisher.data.join("elsewhere")).is_empty());

    table.remove_as_personal_data();
    wait_for_newest_removal(
        &publisher,
        "the former federation",
        |removal| matches!(&removal.former_federations[..], [former] if !former.is_delivered),
    );
    table.wait_until_erased_at(&publisher);

    holder.launch();
    wait_for_delivery_to_former_federation(&publisher);
    table.wait_until_erased_at(&holder);
}

#[test]
fn a_node_that_cannot_publish_stops_serving_and_publishes_the_removal_later() {
    let (table, publisher, holder) = share_table_with_marker();
    // Without its peer, the restarted publisher cannot confirm its catalogue or sign anything.
    holder.stop();
    publisher.stop();
    publisher.start_until(NodeState::Confirming);
    publisher.back_up_to("backup.tar");

    table.remove_as_personal_data();
    let warnings = publisher.back_up_to("backup.tar");
    assert_contains(&warnings, "back up again");
    assert_lacks(&warnings, "copy is kept");

    publisher.stop();
    publisher.start_until(NodeState::Confirming);
    table.assert_not_served_by(&publisher);
    assert_no_marker_in(&publisher.data.join("files"));

    holder.launch();
    table.wait_until_erased_at(&publisher);
    table.wait_until_erased_at(&holder);
    holder.wait_until_all_agree_on_datasets(1);
}

#[track_caller]
fn wait_for_unconfirmed_removals(publisher: &Node, count: u64) {
    publisher.wait_until(&format!("{count} unconfirmed removals"), || {
        let list = publisher.client.replica_removals(&[("unconfirmed", "true")]).unwrap().value;
        list.total == count
    });
}

#[test]
fn ordinary_removals_share_one_rewrite_a_day_and_personal_data_do_not_wait() {
    let (table, publisher, holder) = share_table_with_marker();
    let routes =
        ["first.txt", "second.txt", "third.txt"].map(|name| table.share_file_beside(name, name));

    // The first removal gets the day's rewrite of the store, and the next two have to wait.
    publisher.client.take_back(&table.dataset, "first.txt").unwrap();
    wait_for_confirmation_of_removal(&publisher);
    publisher.client.take_back(&table.dataset, "second.txt").unwrap();
    holder.kill();
    holder.start_until(NodeState::Ready);
    publisher.client.take_back(&table.dataset, "third.txt").unwrap();
    holder.wait_until("the files to stop", || {
        routes.iter().all(|route| holder.try_get(route).is_err())
    });
    wait_for_unconfirmed_removals(&publisher, 2);

    // The removal of personal data rewrites the store at once, which confirms the others too.
    table.remove_as_personal_data();
    wait_for_newest_removal(&publisher, "the personal data", |removal| removal.name == FILE);
    wait_for_unconfirmed_removals(&publisher, 0);
    assert_no_marker_in(&holder.data);
    assert_eq!(holder.log().matches("rewrote the store").count(), 2);
}

#[test]
fn a_removal_whose_record_never_arrives_leaves_the_other_files_alone() {
    let (table, publisher, holder) = share_table_with_marker();
    let other_content = "place,amount\nAby,5000\nBeby,4000\n";
    let other_route = table.share_file_beside("other.csv", other_content);
    let other_hash = blake3::hash(other_content.as_bytes()).to_string();
    let other_replica = holder.data.join("replicas").join(other_hash);
    holder.wait_until("the replica", || other_replica.exists());
    // The holder accepts no new records from a suspended member.
    table.suspend_publisher();

    table.remove_as_personal_data();
    holder.wait_until("the erasure", || {
        assert_eq!(holder.get_text(&other_route), other_content);
        files_with_marker(&holder.data).is_empty()
    });

    publisher.stop();
    holder.kill_and_relaunch();
    holder.wait_until("the other file after a restart", || holder.try_get(&other_route).is_ok());
    assert!(other_replica.exists());
    table.assert_not_served_by(&holder);
}

#[test]
fn a_removal_covers_the_expired_editions_in_a_former_federation() {
    let (table, publisher, holder) = share_table_with_marker();
    move_to_own_federation(&publisher);
    table.let_editions_expire();
    assert!(table.file_is_served_by(&holder));

    table.remove_as_personal_data();

    wait_for_delivery_to_former_federation(&publisher);
    table.wait_until_erased_at(&holder);
    table.wait_until_erased_at(&publisher);
}

#[test]
fn a_removal_covers_the_expired_editions_in_a_restored_backup() {
    let (table, publisher, holder) = share_table_with_marker();
    publisher.back_up_to("backup.tar");
    table.let_editions_expire();
    table.remove_as_personal_data();
    table.wait_until_erased_at(&holder);

    restore_backup_with_marker(&publisher);

    table.wait_until_erased_at(&publisher);
}

#[test]
fn a_suspended_member_withdraws_its_files_everywhere_and_can_share_them_again() {
    let (table, publisher, holder) = share_table_with_marker();
    table.suspend_publisher();
    let listed_files = || publisher.client.dataset(&table.dataset).unwrap().value.files;
    let files_before = listed_files();

    table.withdraw_dataset();
    wait_for_confirmation_of_removal(&publisher);
    assert_no_marker_in(&holder.data);
    table.assert_on_no_route_of(&holder);
    assert_eq!(trashed_file_count(&publisher), 1);

    table.readmit_publisher();
    publisher.wait_for_state(NodeState::Ready);
    publisher.dela(&["trash", "restore", FILE]);
    holder.wait_until("the file to return", || table.file_is_served_by(&holder));
    assert_eq!(listed_files(), files_before);
}

#[test]
fn a_withdrawal_after_a_move_reaches_the_former_federation() {
    let (table, publisher, holder) = share_table_with_marker();
    move_to_own_federation(&publisher);

    table.withdraw_dataset();

    table.wait_until_erased_at(&holder);
    assert_eq!(trashed_file_count(&publisher), 1);
}

#[test]
fn a_file_that_was_withdrawn_before_a_move_can_be_removed_from_the_trash() {
    let (table, publisher, _holder) = share_table_with_marker();
    table.withdraw_dataset();
    move_to_own_federation(&publisher);

    table.remove_as_personal_data();

    table.wait_until_erased_at(&publisher);
}

#[test]
fn a_restored_agency_recovers_although_its_withdrawal_has_erased_a_record_at_its_peer() {
    let (table, publisher, holder) = share_table_with_marker();
    publisher.back_up_to("backup.tar");
    publisher.dela(&["publish", "--title", "Senare@sv", "--description", "Efter kopian.@sv"]);
    holder.wait_until_all_agree_on_datasets(2);
    table.suspend_publisher();
    table.withdraw_dataset();
    table.wait_until_erased_at(&holder);

    publisher.stop();
    publisher.lose_disk_and_restore("backup.tar");
    table.readmit_publisher();
    publisher.start_until(NodeState::Ready);

    // The withdrawal has reached the peer in spite of the suspension.
    holder.wait_until_all_agree_on_datasets(1);
    publisher.wait_for_files_in_trash(1);
    for node in [&holder, &publisher] {
        table.assert_not_served_by(node);
        assert_eq!(strikes_of_peers(node), [0]);
    }
}

fn link_checks_wait_for_a_person(node: &Node) -> bool {
    node.client
        .problems("en")
        .is_ok_and(|list| list.json.contains("wait for a person: link checks"))
}

fn has_disabled_token(node: &Node) -> bool {
    node.client.tokens().unwrap().json.contains("is_disabled")
}

#[test]
fn links_and_tokens_wait_for_a_person_when_a_peer_reveals_that_the_data_folder_is_an_old_copy() {
    let (table, publisher, _holder) = share_table_with_marker();
    publisher.dela(&["links", "on"]);
    publisher.dela(&["token", "add", "script", "--role", "read"]);
    let old_copy = publisher.work_file("copy");
    publisher.stop();
    run(Command::new("cp").arg("-a").arg(&publisher.data).arg(&old_copy)).expect_success();
    // Unlike a copy, a snapshot leaves no sign in the folder.
    fs::remove_file(format!("{old_copy}/provenance")).unwrap();

    publisher.start_until(NodeState::Ready);
    table.share_file_beside("later.txt", "later");
    assert!(!link_checks_wait_for_a_person(&publisher));

    publisher.stop();
    fs::remove_dir_all(&publisher.data).unwrap();
    fs::rename(old_copy, &publisher.data).unwrap();
    publisher.start_until(NodeState::Ready);
    assert!(link_checks_wait_for_a_person(&publisher));

    publisher.dela(&["resume"]);
    assert!(!link_checks_wait_for_a_person(&publisher));
    assert!(has_disabled_token(&publisher));

    publisher.dela(&["token", "enable", "script"]);
    assert!(!has_disabled_token(&publisher));
}

fn restart_with_clock_ahead(node: &Node, ahead: Duration) {
    node.stop();
    node.member().wrapper = clock_wrapper(ahead).unwrap();
    node.start_until(NodeState::Ready);
}

#[test]
fn the_search_index_catches_up_after_a_withdrawal_has_expired() {
    let node = start_single_node();
    let dataset = node.publish("Lekplatser");
    node.dela(&["withdraw", &dataset, "--reason", "Inaktuell."]);
    let path = format!("/api/v1/datasets/{dataset}");
    assert_eq!(node.error_status_of(&path), Some(410));

    restart_with_clock_ahead(&node, WITHDRAWAL_KEPT * 2);

    node.wait_until("the expiry", || node.error_status_of(&path) == Some(404));
    node.wait_for_status("the search index", |status| status.search_behind == 0);
}

fn has_catalogue_in_state(node: &Node, agency: &str, state: &str) -> bool {
    node.try_get_json(&format!("/api/v1/agencies/{agency}"))
        .is_some_and(|about| about["state"] == state)
}

#[test]
fn a_list_that_was_erased_before_its_exemption_arrived_is_fetched_again() {
    let (table, publisher, holder) = share_table_with_marker();
    let agency = publisher.agency_id();
    let retractions = holder.data.join(format!("removal-statements/{agency}.retractions"));
    let erasure_request = holder.data.join(format!("removal-statements/{agency}.erase"));

    // A withdrawal under a fast clock also covers the lists of editions of the next minutes.
    restart_with_clock_ahead(&publisher, Duration::from_secs(9 * 60));
    table.withdraw_dataset();
    holder.wait_until("the retraction", || retractions.exists());
    let without_exemption = fs::read(&retractions).unwrap();

    // Restoring the file signs a new list, and exempts it from the retraction.
    restart_with_clock_ahead(&publisher, Duration::ZERO);
    publisher.dela(&["trash", "restore", FILE]);
    holder.wait_until("the restored file", || table.file_is_served_by(&holder));

    holder.stop();
    publisher.stop();
    fs::write(&retractions, without_exemption).unwrap();
    fs::write(erasure_request, "").unwrap();
    holder.launch();
    holder.wait_until("the erasure", || has_catalogue_in_state(&holder, &agency, "catching_up"));

    restart_with_clock_ahead(&publisher, Duration::ZERO);
    holder.wait_until("the file", || {
        table.file_is_served_by(&holder) && has_catalogue_in_state(&holder, &agency, "complete")
    });
}
