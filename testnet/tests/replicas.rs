//! Replicas with real processes: files outlive their publisher, return to it, and are deleted
//! everywhere when they are removed.

#![expect(clippy::unwrap_used, reason = "a failure in a helper ends the test")]

use std::fmt::Write as _;
use std::fs;
use std::path::PathBuf;

use dela_cli::ClientError;
use dela_protocol::api::{DatasetReplicas, HealthCheck, HealthChecks, HealthState};
use dela_protocol::id::FileId;
use dela_protocol::limits::{REPLICAS_TARGET, SMALL_FILE_BYTES_MAX};
use dela_testnet::cluster::KEY_FILES;

use crate::nodes::{FIRST_INVITATION, Node, start_chartered_federation};
use crate::outcome::{assert_contains, assert_contains_all};

/// The rows of each table.
const ROWS: u64 = 1_100;

/// Starts members that replace an absent holder after 2 seconds instead of a day. The first has the
/// council's only seat.
fn start_members<const N: usize>() -> [Node; N] {
    start_chartered_federation("replace_after_seconds = 2")
}

/// An edition that a test has published.
struct SharedFile {
    dataset: String,
    name: String,
    hash: FileId,
    content: Vec<u8>,
}

/// Shares a table that is too large to be copied to every node as a small file. `site` is in each
/// of its rows.
fn share_large_table_about(publisher: &Node, dataset: &str, name: &str, site: &str) -> SharedFile {
    let mut table = "Plats;Halt;Kommentar\n".to_owned();
    let comment = "klart ".repeat(160);
    for row in 0..ROWS {
        writeln!(table, "{site};{row};{comment}vatten").unwrap();
    }
    assert!(u64::try_from(table.len()).unwrap() > SMALL_FILE_BYTES_MAX);

    let hash = publisher.upload_csv(dataset, name, &table);
    SharedFile {
        dataset: dataset.to_owned(),
        name: name.to_owned(),
        hash,
        content: table.into_bytes(),
    }
}

fn share_large_table(publisher: &Node, dataset: &str, name: &str) -> SharedFile {
    share_large_table_about(publisher, dataset, name, name)
}

impl SharedFile {
    fn path_in(&self, node: &Node, folder: &str) -> PathBuf {
        node.data.join(folder).join(self.hash.to_string())
    }

    fn has_replica_at(&self, node: &Node) -> bool {
        self.path_in(node, "replicas").is_file()
    }

    fn is_cached_at(&self, node: &Node) -> bool {
        self.path_in(node, "copies").exists()
    }

    fn download_from(&self, node: &Node) -> Result<Vec<u8>, ClientError> {
        node.download(&self.dataset, &self.name)
    }

    fn row_count_at(&self, node: &Node) -> u64 {
        node.client.rows(&self.dataset, &[("_file", &self.name)]).unwrap().value.total
    }

    /// Waits until `observer` reports `count` holders, all of them `among` these nodes.
    fn wait_for_holders(&self, observer: &Node, count: usize, among: &[&Node]) {
        let path = format!("/api/v1/datasets/{}/replicas", self.dataset);
        let is_candidate = |name: &str| among.iter().any(|node| node.name == name);
        observer.wait_until(&format!("{count} holders of {}", self.name), || {
            let Some(json) = observer.try_get_json(&path) else { return false };
            let status: DatasetReplicas = serde_json::from_value(json).unwrap();
            status.files.iter().filter(|file| file.edition == self.hash).any(|file| {
                file.holders.len() == count
                    && file.holders.iter().all(|holder| is_candidate(&holder.name))
            })
        });
    }

    fn wait_until_held_by(&self, observer: &Node, holders: &[&Node]) {
        self.wait_for_holders(observer, holders.len(), holders);
    }

    /// Waits until the publisher has the file among its own again, and no longer in its cache.
    fn wait_until_back_at(&self, publisher: &Node) {
        let own = self.path_in(publisher, "files");
        publisher.wait_until(&format!("{} to return, and to leave the cache", self.name), || {
            fs::read(&own).is_ok_and(|bytes| bytes == self.content) && !self.is_cached_at(publisher)
        });
    }
}

/// Returns the result of the health check `files`, as `dela doctor` shows it.
fn check_files(node: &Node) -> HealthCheck {
    let checks = node.client.health("en").unwrap().extension::<HealthChecks>().checks;
    checks.into_iter().find(|check| check.part == "files").unwrap()
}

/// Kills two of the nodes that hold a file, and returns the others.
fn kill_two_holders_of<'a>(file: &SharedFile, nodes: &[&'a Node]) -> Vec<&'a Node> {
    let mut survivors = nodes.to_vec();
    let holders: Vec<_> =
        survivors.extract_if(.., |node| file.has_replica_at(node)).take(2).collect();
    assert_eq!(holders.len(), 2);
    holders.into_iter().for_each(Node::kill);
    survivors
}

#[test]
fn files_outlive_their_publisher_and_two_holders_and_the_count_recovers() {
    let [publisher, others @ ..] = start_members::<6>();
    let others = others.each_ref();
    let dataset = publisher.publish("Provtagning");
    let files =
        ["a.csv", "b.csv", "c.csv"].map(|name| share_large_table(&publisher, &dataset, name));
    for file in &files {
        file.wait_for_holders(&publisher, REPLICAS_TARGET, &others);
    }
    for node in others {
        node.wait_for_status("connections to all other nodes", |status| status.peers == 5);
    }

    publisher.kill();
    let survivors = kill_two_holders_of(&files[0], &others);

    for (file, survivor) in files.iter().zip(&survivors) {
        let without_replica = survivors.iter().find(|node| !file.has_replica_at(node));
        let download = file.download_from(without_replica.unwrap_or(survivor)).unwrap();
        assert!(download == file.content, "{}", file.name);
        assert_eq!(file.row_count_at(survivor), ROWS);
    }
    for file in &files {
        // On the disks first: a request for the status must not be what causes the repair.
        survivors[0]
            .wait_until("new replicas", || survivors.iter().all(|node| file.has_replica_at(node)));
        file.wait_for_holders(survivors[0], REPLICAS_TARGET, &survivors);
    }
}

/// The hardest case: the founder of a members-only federation has also lost its node key, and has
/// only its own invitation, which names no other node.
#[test]
fn a_publisher_with_only_its_keys_gets_its_catalogue_notes_and_files_back() {
    let [publisher, holder] = start_members();
    publisher.dela(&["federation", "amend", "--guests-read", "false", "--yes"]);
    let dataset = publisher.publish("Provtagning");
    let editions = [
        share_large_table_about(&publisher, &dataset, "a.csv", "first"),
        share_large_table_about(&publisher, &dataset, "a.csv", "second"),
        share_large_table_about(&publisher, &dataset, "b.csv", "other"),
    ];
    publisher.dela(&[
        "note",
        "write",
        "lesson",
        "Prover i regn",
        "--text",
        "Text",
        "--about",
        &dataset,
    ]);
    for edition in &editions {
        edition.wait_until_held_by(&publisher, &[&holder]);
    }
    publisher.wait_until_all_agree_on_datasets(1);

    lose_all_but_the_keys_and_rejoin(&publisher);

    for edition in &editions {
        edition.wait_until_back_at(&publisher);
    }
    assert_contains(&publisher.dela(&["note", "list", "--kind", "lesson"]), "i regn");
    assert_eq!(check_files(&publisher).state, HealthState::Good);
    publisher.wait_until_all_agree_on_datasets(1);
    assert!(editions.iter().all(|edition| edition.has_replica_at(&holder)));

    // They count as uploads again, so a withdrawal keeps them in the trash.
    publisher.client.withdraw(&dataset, "Prov").unwrap();
    assert_contains_all(&publisher.dela(&["trash"]), &["a.csv", "b.csv"]);
}

/// Rejoins with the invitation with which the others have joined.
fn lose_all_but_the_keys_and_rejoin(founder: &Node) {
    let invitation = fs::read_to_string(founder.work_file(FIRST_INVITATION)).unwrap();
    founder.kill();
    founder.member().wipe_all_but(&[&KEY_FILES[..], &["council.key"]].concat()).unwrap();

    assert_contains(&founder.delad(&["join", &invitation]), "keys but not its data");
    founder.launch();
}

#[test]
fn damage_is_repaired_when_it_is_noticed_or_as_soon_as_a_holder_returns() {
    let [publisher, holder] = start_members();
    let file = share_large_table(&publisher, &publisher.publish("Provtagning"), "a.csv");
    file.wait_until_held_by(&publisher, &[&holder]);
    let original = file.path_in(&publisher, "files");

    // A download notices the damage.
    fs::write(&original, "damaged").unwrap();
    assert!(file.download_from(&publisher).unwrap() == file.content);
    file.wait_until_back_at(&publisher);

    // The health check notices the loss.
    fs::remove_file(&original).unwrap();
    assert_contains(&check_files(&publisher).message, "Recovery from other nodes is in progress");
    file.wait_until_back_at(&publisher);

    // The only holder is offline when the damage is noticed.
    holder.kill();
    fs::write(&original, "damaged").unwrap();
    publisher.wait_until("a failed attempt", || {
        check_files(&publisher).message.contains("No reachable node has a copy of 1 of them")
    });
    holder.launch();
    file.wait_until_back_at(&publisher);
    assert_eq!(check_files(&publisher).state, HealthState::Good);
}

/// The numbers of holders that have confirmed a removal, and that have yet to.
#[derive(PartialEq)]
struct Holders {
    confirmed: usize,
    waiting: usize,
}

fn wait_for_removal_with(publisher: &Node, expected: &Holders) {
    publisher.wait_until("the confirmations", || {
        let removals = publisher.client.replica_removals(&[]).unwrap().value.removals;
        let Some(removal) = removals.first() else { return false };
        Holders { confirmed: removal.confirmed.len(), waiting: removal.waiting.len() } == *expected
    });
}

#[test]
fn a_removal_reaches_a_holder_that_was_offline_and_expelled_members_are_not_served() {
    let [seat, publisher, absent] = start_members();
    let dataset = publisher.publish("Provtagning");
    let removed = share_large_table(&publisher, &dataset, "a.csv");
    let kept = share_large_table(&publisher, &dataset, "b.csv");
    removed.wait_until_held_by(&publisher, &[&seat, &absent]);
    kept.wait_until_held_by(&publisher, &[&seat, &absent]);

    absent.kill();
    publisher.client.take_back(&dataset, &removed.name).unwrap();
    seat.wait_until("the online holder to delete the file", || !removed.has_replica_at(&seat));
    assert!(removed.has_replica_at(&absent));
    wait_for_removal_with(&publisher, &Holders { confirmed: 1, waiting: 1 });

    absent.launch();
    absent
        .wait_until("the returning holder to delete the file", || !removed.has_replica_at(&absent));
    wait_for_removal_with(&publisher, &Holders { confirmed: 2, waiting: 0 });
    assert_eq!(removed.download_from(&absent).unwrap_err().status(), Some(404));
    assert!(kept.download_from(&absent).unwrap() == kept.content);

    // The publisher's records stay visible, and still its files are not served.
    seat.dela(&["federation", "revoke", &publisher.name, "--records", "keep", "--yes"]);
    for holder in [&seat, &absent] {
        holder.wait_until("the copies to be deleted", || {
            !kept.has_replica_at(holder) && !kept.is_cached_at(holder)
        });
        assert!(kept.download_from(holder).is_err(), "{}", holder.name);
        assert!(holder.client.rows(&dataset, &[]).is_err(), "{}", holder.name);
    }
}
