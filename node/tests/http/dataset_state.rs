//! The one state of a dataset: what a file's identity makes right, and a state that is interrupted,
//! outdated or damaged.

use std::fs;
use std::path::PathBuf;

use dela_catalogue::language::Language;
use dela_core::publish::Publisher;
use dela_os::data_folder::restore_point::RestorePoint;
use dela_protocol::api::PublishReport;
use dela_protocol::id::EntityId;
use serde_json::{Value, json};

use super::ckan::item_count;
use super::fixture::{Node, empty_node};
use super::held::{held_editions, only_held_edition, sample_table, table_of_rows};
use super::requests::{file_id, put_csv, request_as_operator, try_put_csv};
use super::{Answer, assert_contains, assert_lacks, get, send_as_operator};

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

    async fn delete(&self, path: &str) {
        let answer = self.request("DELETE", path, "").await;
        assert!(answer.status.is_success(), "{path}: {}", answer.text());
    }

    /// Uploads a file under this name, which options may follow.
    async fn upload(&self, name: &str, content: &str) {
        put_csv(&self.node, &self.id, name, content).await;
    }

    async fn move_to_trash(&self, name: &str) {
        self.delete(&format!("/files?name={name}&trash=true")).await;
    }

    async fn erase_as_personal_data(&self, name: &str) {
        self.delete(&format!("/files?name={name}&personal_data=true")).await;
    }

    async fn withdraw(&self) {
        self.delete("?reason=Fel").await;
    }

    async fn row_count(&self) -> Value {
        let rows = get(&self.node, &format!("/api/v1/datasets/{}/rows", self.id)).await;
        rows.json::<Value>()["total"].take()
    }

    async fn patch(&self, path: &str, body: &Value) {
        let path = format!("/api/v1/datasets/{}{path}", self.id);
        let body = body.to_string();
        let answer = send_as_operator(&self.node, "PATCH", &path, "application/json", &body).await;
        assert!(answer.status.is_success(), "{}", answer.text());
    }

    fn damage_state(&self) {
        fs::write(self.state_path(), "trasig").unwrap();
    }

    /// Uploads a table of two rows, which is held for review because the file has lost most rows.
    async fn upload_held_edition(&self, name: &str) {
        let answer = self
            .request("POST", &format!("/files?name={name}&guard=true"), &sample_table(2, 0))
            .await;
        assert_eq!(answer.status, 409, "{}", answer.text());
    }

    /// Returns each public file with the number of its editions.
    async fn edition_counts(&self) -> Value {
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

    async fn restore_from_trash(&self, name: &str) -> Answer {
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
    async fn restore_backup(&self, backup: &[(PathBuf, Vec<u8>)]) {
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
        self.patch("", &edit).await;
    }
}

/// Starts with two editions of `a.csv`, of 20 and 21 rows, and a third that is held. Also returns
/// the path of the held one.
async fn ledger_with_held_edition() -> (Ledger, String) {
    let ledger = Ledger::new().await;
    ledger.upload("a.csv", &table_of_rows(20)).await;
    ledger.upload("a.csv", &table_of_rows(21)).await;
    ledger.upload_held_edition("a.csv").await;
    let (hold, _) = only_held_edition(&ledger.node).await;
    (ledger, hold)
}

async fn assert_hold_is_superseded(ledger: &Ledger, hold: &str) {
    assert!(held_editions(&ledger.node).await.is_empty());
    let acceptance = request_as_operator(&ledger.node, "POST", &format!("{hold}/accept")).await;
    assert_eq!(acceptance.status, 404);
    assert_eq!(ledger.edition_counts().await.as_array().unwrap().len(), 1);
    assert_eq!(ledger.node.files_in("held"), 0);
}

#[tokio::test]
async fn a_renamed_file_with_new_rows_supersedes_a_hold() {
    let (ledger, hold) = ledger_with_held_edition().await;
    ledger.upload("b.csv&replaces=a.csv", &table_of_rows(22)).await;
    assert_hold_is_superseded(&ledger, &hold).await;
}

#[tokio::test]
async fn a_renamed_file_with_the_same_rows_supersedes_a_hold() {
    let (ledger, hold) = ledger_with_held_edition().await;
    ledger.upload("b.csv&replaces=a.csv", &table_of_rows(21)).await;
    assert_hold_is_superseded(&ledger, &hold).await;
}

#[tokio::test]
async fn a_revert_supersedes_a_hold() {
    let (ledger, hold) = ledger_with_held_edition().await;
    let first_edition = file_id(&table_of_rows(20));

    let publisher = &ledger.node.publisher;
    publisher.make_current(ledger.id, "a.csv", first_edition, Language::English).await.unwrap();

    assert_hold_is_superseded(&ledger, &hold).await;
}

#[tokio::test]
async fn a_removed_edition_returns_to_its_file_under_the_new_name() {
    let ledger = Ledger::new().await;
    let first = table_of_rows(20);
    ledger.upload("a.csv", &first).await;
    ledger.upload("a.csv", &table_of_rows(21)).await;
    ledger.move_to_trash(&format!("a.csv&edition={}", file_id(&first))).await;
    ledger.upload("b.csv&replaces=a.csv", &table_of_rows(22)).await;

    let restored = ledger.restore_from_trash("a.csv").await;

    assert_eq!(restored.status, 200);
    assert_eq!(ledger.edition_counts().await, json!([["b.csv", 3]]));
}

#[tokio::test]
async fn a_withdrawn_dataset_returns_with_the_files_that_it_had() {
    let ledger = Ledger::new().await;
    ledger.upload("fel.csv", "Ort;Antal\nAby;1\n").await;
    ledger.move_to_trash("fel.csv").await;
    ledger.upload("2026-02.csv", &table_of_rows(19)).await;
    ledger.upload("2026-02.csv", &table_of_rows(20)).await;
    ledger.upload("2026-01.csv&part_of=2026-02.csv", &sample_table(30, 7)).await;
    let files_before = ledger.edition_counts().await;
    assert_eq!(ledger.row_count().await, 20 + 30);

    ledger.withdraw().await;
    let report: Value = ledger.restore_from_trash(&ledger.id.short()).await.json();
    assert_eq!(report["restored_files"], json!(["2026-02.csv", "2026-01.csv"]));
    assert_eq!(ledger.edition_counts().await, files_before);
    assert_eq!(ledger.row_count().await, 20 + 30);
    assert_eq!(ledger.trash().await, json!([["fel.csv", "removed"]]));

    // One file can also be restored alone, and the rest later.
    ledger.withdraw().await;
    let one_file = ledger.restore_from_trash("2026-02.csv").await;
    assert_contains(&one_file.text(), "still in the trash: 2026-01.csv");
    let the_rest = ledger.restore_from_trash(&ledger.id.to_string()).await;
    assert_eq!(the_rest.status, 200);
    assert_eq!(ledger.edition_counts().await, files_before);
}

#[tokio::test]
async fn a_dataset_stays_withdrawn_if_one_of_its_files_needs_a_review() {
    let ledger = Ledger::new().await;
    let with_identity_number = "Namn;Personnummer\nTolvan;19121212-1212\n";
    ledger.upload("a.csv", &table_of_rows(20)).await;
    ledger.upload("b.csv&anyway=true", with_identity_number).await;
    ledger.withdraw().await;

    let restoration = ledger.restore_from_trash(&ledger.id.to_string()).await;

    assert!(!restoration.status.is_success());
    assert_eq!(get(&ledger.node, &format!("/api/v1/datasets/{}", ledger.id)).await.status, 410);
    assert_eq!(item_count(&ledger.trash().await), 2);
}

#[tokio::test]
async fn a_backup_brings_every_removed_file_back_to_the_trash() {
    let ledger = Ledger::new().await;
    for (name, seed) in [("a.csv", 0), ("b.csv", 1), ("c.csv", 2)] {
        ledger.upload(name, &sample_table(20, seed)).await;
    }
    let backup = ledger.back_up();

    // `a.csv` is trashed, `b.csv` is erased, and `c.csv` is trashed and then erased.
    ledger.move_to_trash("a.csv").await;
    ledger.delete("/files?name=b.csv&trash=false").await;
    ledger.move_to_trash("c.csv").await;
    let erased = request_as_operator(&ledger.node, "DELETE", "/api/v1/trash/c.csv").await;
    assert_eq!(erased.status, 200);

    ledger.restore_backup(&backup).await;
    let all = json!([["c.csv", "removed"], ["b.csv", "removed"], ["a.csv", "removed"]]);
    assert_eq!(ledger.trash().await, all);
    assert_eq!(ledger.node.files_in("files"), 0);

    let restored = ledger.restore_from_trash("a.csv").await;
    assert_eq!(restored.status, 200);
    assert_eq!(ledger.edition_counts().await, json!([["a.csv", 1]]));
}

/// Starts with `a.csv` and `b.csv`, a held edition of `a.csv`, and a damaged state.
async fn damaged_ledger_with_two_files_and_a_hold() -> Ledger {
    let ledger = Ledger::new().await;
    ledger.upload("a.csv", &sample_table(20, 0)).await;
    ledger.upload("b.csv", &sample_table(20, 1)).await;
    ledger.upload_held_edition("a.csv").await;
    ledger.damage_state();
    ledger
}

#[tokio::test]
async fn a_damaged_state_takes_no_files_but_lets_data_be_taken_down() {
    let ledger = damaged_ledger_with_two_files_and_a_hold().await;

    let new_file = sample_table(20, 2);
    let upload = try_put_csv(&ledger.node, &ledger.id, "name=c.csv&anyway=true", &new_file).await;
    assert_eq!(upload.status, 422);
    assert_contains(&upload.text(), "damaged");
    let damage = dela_os::data_folder::damage::find(ledger.node.dir.path());
    assert!(damage.iter().any(|found| ledger.state_path().ends_with(&found.path)), "{damage:?}");

    ledger.erase_as_personal_data("a.csv").await;
    assert_eq!(ledger.node.files_in("held"), 0);
    ledger.withdraw().await;
    assert_eq!(ledger.trash().await, json!([["b.csv", "withdrawn"]]));

    // The node has set the damaged state aside, and takes files again once that is deleted.
    let while_damaged = ledger.restore_from_trash("b.csv").await;
    assert_eq!(while_damaged.status, 422);
    fs::remove_file(ledger.state_path().with_extension("damaged")).unwrap();
    let after_deletion = ledger.restore_from_trash("b.csv").await;
    assert_eq!(after_deletion.status, 200);
}

#[tokio::test]
async fn a_file_stays_in_the_trash_although_another_has_the_same_bytes() {
    let ledger = Ledger::new().await;
    let same_bytes = table_of_rows(20);
    ledger.upload("a.csv", &same_bytes).await;
    ledger.upload("b.csv&anyway=true", &same_bytes).await;

    ledger.move_to_trash("a.csv").await;
    ledger.upload("c.csv", "Ort;Antal\nAby;1\n").await;
    assert_eq!(ledger.trash().await, json!([["a.csv", "removed"]]));

    let restored = ledger.restore_from_trash("a.csv").await;
    assert_eq!(restored.status, 200);
    assert_eq!(ledger.edition_counts().await, json!([["b.csv", 1], ["c.csv", 1], ["a.csv", 1]]));
}

#[tokio::test]
async fn a_hold_under_a_new_name_follows_the_redaction_rules_of_that_name() {
    let ledger = Ledger::new().await;
    ledger.upload("a.csv", &table_of_rows(20)).await;
    ledger.upload_held_edition("b.csv&replaces=a.csv").await;

    let rules = json!({ "rules": [{ "action": "drop-columns", "columns": ["badplats"] }] });
    ledger.patch("/redaction?name=b.csv", &rules).await;

    let (hold, _) = only_held_edition(&ledger.node).await;
    let held_file = request_as_operator(&ledger.node, "GET", &format!("{hold}/file")).await;
    assert_eq!(held_file.status, 200);
    assert_lacks(&held_file.text(), "badplats");
}

#[tokio::test]
async fn a_removal_leaves_the_holds_of_a_damaged_state_unless_it_is_of_personal_data() {
    let ledger = damaged_ledger_with_two_files_and_a_hold().await;
    add_damaged_hold_of_an_old_release(&ledger, "a.csv");

    ledger.move_to_trash("b.csv").await;
    assert_eq!(ledger.node.files_in("held"), 2);

    ledger.erase_as_personal_data("a.csv").await;
    assert_eq!(ledger.node.files_in("held"), 0);
}

/// Release 0.5.0 named a hold's folder after its file.
fn add_damaged_hold_of_an_old_release(ledger: &Ledger, name: &str) {
    let folder_name = blake3::hash(format!("{}/{name}", ledger.id).as_bytes());
    let folder = ledger.node.dir.path().join(format!("held/{folder_name}"));
    fs::create_dir(&folder).unwrap();
    fs::write(folder.join("label.damaged"), "trasig").unwrap();
}

/// Starts with one edition of `a.csv`, and a held one whose acceptance was interrupted.
async fn ledger_with_interrupted_acceptance() -> Ledger {
    let ledger = Ledger::new().await;
    ledger.upload("a.csv", &table_of_rows(20)).await;
    ledger.upload_held_edition("a.csv").await;

    // A publisher whose driver has stopped gets as far as a node that crashes before it signs.
    let Node { index, publisher, .. } = &ledger.node;
    let (commands, _) = tokio::sync::mpsc::channel(1);
    let files = publisher.files().clone();
    let crashing = Publisher::new(index.clone(), publisher.readers().clone(), files, commands);
    let id = crashing.review().pending_editions().unwrap()[0].id();
    let acceptance = crashing.accept_edition_with(&id, true, None, Language::English).await;

    assert!(acceptance.is_err());
    assert_eq!(ledger.edition_counts().await, json!([["a.csv", 1]]));
    ledger
}

#[tokio::test]
async fn the_next_change_to_a_dataset_finishes_an_interrupted_publication() {
    let ledger = ledger_with_interrupted_acceptance().await;
    assert_eq!(held_editions(&ledger.node).await.len(), 1);

    ledger.upload("b.csv", "Ort;Antal\nAby;1\n").await;

    assert_eq!(ledger.edition_counts().await, json!([["a.csv", 2], ["b.csv", 1]]));
    assert_eq!(held_editions(&ledger.node).await.len(), 0);
}

#[tokio::test]
async fn an_interrupted_publication_is_not_finished_after_a_restore() {
    let ledger = ledger_with_interrupted_acceptance().await;
    RestorePoint::record(ledger.node.dir.path(), dela_os::clock::now()).unwrap();
    assert_eq!(held_editions(&ledger.node).await.len(), 1);

    ledger.upload("b.csv", "Ort;Antal\nAby;1\n").await;

    assert_eq!(ledger.edition_counts().await, json!([["a.csv", 1], ["b.csv", 1]]));
    assert_eq!(held_editions(&ledger.node).await.len(), 1);
}
