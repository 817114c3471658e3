//! The one state of a dataset: what a file's identity makes right, and a state that is interrupted,
//! outdated or damaged.

use std::fs;
use std::path::PathBuf;

use dela_os::data_folder::restore_point::RestorePoint;
use dela_protocol::api::PublishReport;
use dela_protocol::id::EntityId;
use serde_json::{Value, json};

use super::fixture::{Node, empty_node};
use super::held::{held_editions, only_held_edition, sample_table};
use super::requests::request_as_operator;
use super::{Answer, get, send_as_operator};

struct Ledger {
    node: Node,
    id: EntityId,
}

impl Ledger {
    async fn new() -> Self {
        let node = empty_node();
        let new = r#"{"title":[{"text":"Bad"}],"description":[{"text":"Besök."}]}"#;
        let PublishReport { id, .. } =
            send_as_operator(&node, "POST", "/api/v1/datasets", "application/json", new)
                .await
                .json();
        Self { node, id }
    }

    async fn request(&self, method: &str, path: &str, body: &str) -> Answer {
        let path = format!("/api/v1/datasets/{}{path}", self.id);
        send_as_operator(&self.node, method, &path, "text/csv", body).await
    }

    async fn send(&self, method: &str, path: &str, body: &str) {
        let answer = self.request(method, path, body).await;
        assert!(answer.status.is_success(), "{path}: {}", answer.text());
    }

    async fn put(&self, query: &str, content: &str) {
        self.send("POST", &format!("/files?{query}"), content).await;
    }

    /// Uploads a table of two rows, which is held for review because the file has lost most rows.
    async fn hold(&self, name: &str) {
        let answer = self
            .request("POST", &format!("/files?name={name}&guard=true"), &sample_table(2, 0))
            .await;
        assert_eq!(answer.status, 409, "{}", answer.text());
    }

    /// Returns each public file with the number of its editions.
    async fn files(&self) -> Value {
        let dataset: Value = get(&self.node, &format!("/api/v1/datasets/{}", self.id)).await.json();
        let files = dataset["files"].as_array().into_iter().flatten();
        files
            .map(|file| json!([file["name"], file["editions"].as_array().unwrap().len()]))
            .collect()
    }

    async fn trash(&self) -> Value {
        let trash: Value = request_as_operator(&self.node, "GET", "/api/v1/trash").await.json();
        let files = trash["files"].as_array().unwrap().iter();
        files.map(|file| json!([file["name"], file["reason"]])).collect()
    }

    async fn restore(&self, name: &str) -> Answer {
        request_as_operator(
            &self.node,
            "POST",
            &format!("/api/v1/trash/{name}/restore?language=en"),
        )
        .await
    }

    fn state_path(&self) -> PathBuf {
        self.node.dir.path().join(format!("datasets/{}", self.id))
    }

    /// Copies the state and the bytes, as a backup does.
    fn back_up(&self) -> Vec<(PathBuf, Vec<u8>)> {
        let files = fs::read_dir(self.node.dir.path().join("files")).unwrap();
        let paths = files.map(|entry| entry.unwrap().path()).chain([self.state_path()]);
        paths.map(|path| (path.clone(), fs::read(path).unwrap())).collect()
    }

    /// Puts a backup's files back. The signed records stay, as if peers had returned them.
    async fn go_back(&self, backup: &[(PathBuf, Vec<u8>)]) {
        drop(fs::remove_dir_all(self.node.dir.path().join("trash")));
        for (path, bytes) in backup {
            drop(fs::remove_file(path));
            fs::write(path, bytes).unwrap();
        }
        self.touch().await;
    }

    /// Makes the node work on the dataset's state, without changing a file.
    async fn touch(&self) {
        assert_eq!(self.request("DELETE", "/files?name=saknas.csv", "").await.status, 404);
        let edit =
            json!({ "description": [{ "text": format!("{:?}", std::time::Instant::now()) }] });
        let path = format!("/api/v1/datasets/{}", self.id);
        let answer =
            send_as_operator(&self.node, "PATCH", &path, "application/json", &edit.to_string())
                .await;
        assert!(answer.status.is_success(), "{}", answer.text());
    }
}

#[tokio::test]
async fn any_later_edition_supersedes_a_hold() {
    let renamed = "name=b.csv&replaces=a.csv";
    // The later edition is a renamed file with new or the same rows, or else a revert.
    for (query, content) in
        [(renamed, sample_table(22, 0)), (renamed, sample_table(21, 0)), ("", String::new())]
    {
        let ledger = Ledger::new().await;
        ledger.put("name=a.csv", &sample_table(20, 0)).await;
        ledger.put("name=a.csv", &sample_table(21, 0)).await;
        ledger.hold("a.csv").await;
        let (hold, _) = only_held_edition(&ledger.node).await;

        if query.is_empty() {
            let first = blake3::hash(sample_table(20, 0).as_bytes()).to_string().parse().unwrap();
            let language = dela_catalogue::language::Language::English;
            ledger.node.publisher.make_current(ledger.id, "a.csv", first, language).await.unwrap();
        } else {
            ledger.put(query, &content).await;
        }

        assert!(held_editions(&ledger.node).await.is_empty());
        assert_eq!(
            request_as_operator(&ledger.node, "POST", &format!("{hold}/accept")).await.status,
            404
        );
        assert_eq!(ledger.files().await.as_array().unwrap().len(), 1);
        assert_eq!(ledger.node.files_in("held"), 0);
    }
}

#[tokio::test]
async fn a_removed_edition_returns_to_its_file_under_the_new_name() {
    let ledger = Ledger::new().await;
    ledger.put("name=a.csv", &sample_table(20, 0)).await;
    ledger.put("name=a.csv", &sample_table(21, 0)).await;
    let first = blake3::hash(sample_table(20, 0).as_bytes());
    ledger.send("DELETE", &format!("/files?name=a.csv&edition={first}&trash=true"), "").await;
    ledger.put("name=b.csv&replaces=a.csv", &sample_table(22, 0)).await;

    assert_eq!(ledger.restore("a.csv").await.status, 200);
    assert_eq!(ledger.files().await, json!([["b.csv", 3]]));
}

#[tokio::test]
async fn a_withdrawn_dataset_returns_with_all_its_files_in_one_action() {
    let ledger = Ledger::new().await;
    ledger.put("name=fel.csv", "Ort;Antal\nAby;1\n").await;
    ledger.send("DELETE", "/files?name=fel.csv&trash=true", "").await;
    ledger.put("name=2026-02.csv", &sample_table(19, 0)).await;
    ledger.put("name=2026-02.csv", &sample_table(20, 0)).await;
    ledger.put("name=2026-01.csv&part_of=2026-02.csv", &sample_table(30, 7)).await;
    let before = ledger.files().await;
    let total = async || {
        get(&ledger.node, &format!("/api/v1/datasets/{}/rows", ledger.id)).await.json::<Value>()["total"].clone()
    };
    assert_eq!(total().await, 50);

    ledger.send("DELETE", "?reason=Fel", "").await;
    let report: Value = ledger.restore(&ledger.id.short()).await.json();
    assert_eq!(report["restored_files"], json!(["2026-02.csv", "2026-01.csv"]));
    assert_eq!((ledger.files().await, total().await), (before.clone(), json!(50)));
    assert_eq!(ledger.trash().await, json!([["fel.csv", "removed"]]));

    // One file can also be restored alone, and the rest later.
    ledger.send("DELETE", "?reason=Fel", "").await;
    let report = ledger.restore("2026-02.csv").await.text();
    assert!(report.contains("still in the trash: 2026-01.csv"), "{report}");
    assert_eq!(ledger.restore(&ledger.id.to_string()).await.status, 200);
    assert_eq!(ledger.files().await, before);
}

#[tokio::test]
async fn a_dataset_stays_withdrawn_if_one_of_its_files_needs_a_review() {
    let ledger = Ledger::new().await;
    ledger.put("name=a.csv", &sample_table(20, 0)).await;
    // This file has a personal identity number, so its return needs a new confirmation.
    ledger.put("name=b.csv&anyway=true", "Namn;Personnummer\nTolvan;19121212-1212\n").await;
    ledger.send("DELETE", "?reason=Fel", "").await;

    assert!(!ledger.restore(&ledger.id.to_string()).await.status.is_success());
    assert_eq!(get(&ledger.node, &format!("/api/v1/datasets/{}", ledger.id)).await.status, 410);
    assert_eq!(ledger.trash().await.as_array().unwrap().len(), 2);
}

#[tokio::test]
async fn a_restore_keeps_what_was_trashed_after_the_backup_and_not_what_was_erased() {
    let ledger = Ledger::new().await;
    for (name, seed) in [("a.csv", 0), ("b.csv", 1), ("c.csv", 2)] {
        ledger.put(&format!("name={name}"), &sample_table(20, seed)).await;
    }
    let backup = ledger.back_up();

    // After the backup, `a.csv` is trashed, `b.csv` erased, and `c.csv` trashed and then erased.
    ledger.send("DELETE", "/files?name=a.csv&trash=true", "").await;
    ledger.send("DELETE", "/files?name=b.csv", "").await;
    ledger.send("DELETE", "/files?name=c.csv&trash=true", "").await;
    assert_eq!(
        request_as_operator(&ledger.node, "DELETE", "/api/v1/trash/c.csv").await.status,
        200
    );

    ledger.go_back(&backup).await;
    assert_eq!(ledger.trash().await, json!([["a.csv", "removed"]]));
    assert_eq!(ledger.node.files_in("files"), 0);
    assert_eq!(ledger.restore("a.csv").await.status, 200);
    assert_eq!(ledger.files().await, json!([["a.csv", 1]]));
}

#[tokio::test]
async fn a_damaged_state_takes_no_files_but_lets_data_be_taken_down() {
    let ledger = Ledger::new().await;
    ledger.put("name=a.csv", &sample_table(20, 0)).await;
    ledger.put("name=b.csv", &sample_table(20, 1)).await;
    ledger.hold("a.csv").await;
    fs::write(ledger.state_path(), "trasig").unwrap();

    let refused =
        ledger.request("POST", "/files?name=c.csv&anyway=true", &sample_table(20, 2)).await;
    assert!(refused.status == 422 && refused.text().contains("damaged"), "{}", refused.text());
    let damage = dela_os::data_folder::damage::find(ledger.node.dir.path());
    assert!(damage.iter().any(|found| ledger.state_path().ends_with(&found.path)), "{damage:?}");

    ledger.send("DELETE", "/files?name=a.csv&personal_data=true", "").await;
    assert_eq!(ledger.node.files_in("held"), 0);
    ledger.send("DELETE", "?reason=Fel", "").await;
    assert_eq!(ledger.trash().await, json!([["b.csv", "withdrawn"]]));
    assert_eq!(ledger.restore("b.csv").await.status, 422);

    // The node has set the damaged state aside, and takes files again once that is deleted.
    fs::remove_file(ledger.state_path().with_extension("damaged")).unwrap();
    assert_eq!(ledger.restore("b.csv").await.status, 200);
}

#[tokio::test]
async fn a_file_stays_in_the_trash_although_another_has_the_same_bytes() {
    let ledger = Ledger::new().await;
    ledger.put("name=a.csv", &sample_table(20, 0)).await;
    ledger.put("name=b.csv&anyway=true", &sample_table(20, 0)).await;
    ledger.send("DELETE", "/files?name=a.csv&trash=true", "").await;
    ledger.put("name=c.csv", "Ort;Antal\nAby;1\n").await;

    assert_eq!(ledger.trash().await, json!([["a.csv", "removed"]]));
    assert_eq!(ledger.restore("a.csv").await.status, 200);
    assert_eq!(ledger.files().await, json!([["b.csv", 1], ["c.csv", 1], ["a.csv", 1]]));
}

#[tokio::test]
async fn a_hold_under_a_new_name_follows_the_rules_of_that_name() {
    let ledger = Ledger::new().await;
    ledger.put("name=a.csv", &sample_table(20, 0)).await;
    ledger.hold("b.csv&replaces=a.csv").await;
    let column = "badplats";
    let rules = json!({ "rules": [{ "action": "drop-columns", "columns": [column] }] });
    let path = format!("/api/v1/datasets/{}/redaction?name=b.csv", ledger.id);
    let saved =
        send_as_operator(&ledger.node, "PATCH", &path, "application/json", &rules.to_string())
            .await;
    assert!(saved.status.is_success(), "{}", saved.text());

    let (hold, _) = only_held_edition(&ledger.node).await;
    let download = request_as_operator(&ledger.node, "GET", &format!("{hold}/file")).await;
    assert!(download.status == 200 && !download.text().contains(column), "{}", download.text());
}

#[tokio::test]
async fn a_removal_leaves_the_holds_of_a_damaged_state_unless_it_is_of_personal_data() {
    let ledger = Ledger::new().await;
    ledger.put("name=a.csv", &sample_table(20, 0)).await;
    ledger.put("name=b.csv", &sample_table(20, 1)).await;
    ledger.hold("a.csv").await;
    fs::write(ledger.state_path(), "trasig").unwrap();

    // Release 0.5.0 named a hold's folder after its file.
    let old_name = blake3::hash(format!("{}/a.csv", ledger.id).as_bytes());
    let old_hold = ledger.node.dir.path().join(format!("held/{old_name}"));
    fs::create_dir(&old_hold).unwrap();
    fs::write(old_hold.join("label.damaged"), "trasig").unwrap();

    ledger.send("DELETE", "/files?name=b.csv&trash=true", "").await;
    assert_eq!(ledger.node.files_in("held"), 2);
    ledger.send("DELETE", "/files?name=a.csv&personal_data=true", "").await;
    assert_eq!(ledger.node.files_in("held"), 0);
}

#[tokio::test]
async fn an_interrupted_publication_is_repeated_but_not_after_a_restore() {
    for is_restored in [false, true] {
        let ledger = Ledger::new().await;
        ledger.put("name=a.csv", &sample_table(20, 0)).await;
        ledger.hold("a.csv").await;

        // A publisher whose driver has stopped gets as far as a node that crashes before it signs.
        let Node { index, publisher, .. } = &ledger.node;
        let (commands, _) = tokio::sync::mpsc::channel(1);
        let files = publisher.files().clone();
        let crashing = dela_core::publish::Publisher::new(
            index.clone(),
            publisher.readers().clone(),
            files,
            commands,
        );
        let language = dela_catalogue::language::Language::English;
        let id = crashing.review().pending_editions().unwrap()[0].id();
        assert!(crashing.accept_edition_with(&id, true, None, language).await.is_err());
        assert_eq!(ledger.files().await, json!([["a.csv", 1]]));

        if is_restored {
            RestorePoint::record(ledger.node.dir.path(), dela_os::clock::now()).unwrap();
        }
        assert_eq!(held_editions(&ledger.node).await.len(), 1);
        // The next change to the dataset finishes the interrupted publication, unless it was
        // restored.
        ledger.put("name=b.csv", "Ort;Antal\nAby;1\n").await;
        let editions = if is_restored { 1 } else { 2 };
        assert_eq!(ledger.files().await, json!([["a.csv", editions], ["b.csv", 1]]));
        assert_eq!(held_editions(&ledger.node).await.len(), usize::from(is_restored));
    }
}
