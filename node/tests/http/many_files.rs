//! Datasets with more files than the 64 whose outlines all fit in one record.

use dela_protocol::api::{DatasetView, PublishReport};
use dela_protocol::edition::{DataFile, Editions};
use dela_protocol::id::EntityId;
use dela_protocol::limits::{DESCRIPTION_BYTES_MAX, FILES_PER_DATASET_MAX};
use dela_protocol::table_schema::FileSchemas;
use serde_json::json;

use super::fixture::{Node, empty_node};
use super::requests::{
    assert_contains_all, expect_json, get_page, request_as_operator, try_put_csv,
};
use super::share::Browser;
use super::{Answer, get, send_as_operator};

/// Signs copies of a dataset's last file under other names, which is much faster than uploading them.
pub(super) async fn add_copies(node: &Node, dataset: EntityId, count: usize) {
    let mut files =
        get(node, &format!("/api/v1/datasets/{dataset}")).await.json::<DatasetView>().files;
    let model = without_rows(files.last().unwrap().clone());
    let named = dela_core::files::cache::DatasetRef { agency: node.own, dataset };
    let schemas = dela_core::files::tables::file_schemas(&node.index, named, &model.name);
    let mut schemas: FileSchemas = schemas.unwrap().unwrap();

    let mut statements = Vec::new();
    for number in 0..count {
        schemas.name = format!("kopia-{number}.csv");
        statements.push(schemas.statement());
        files.push(DataFile { name: schemas.name.clone(), editions: model.editions.clone() });
    }
    statements.push(Editions { dataset, files }.statement());
    node.world().publish(true, &statements);
}

fn without_rows(mut file: DataFile) -> DataFile {
    file.editions[0].tables[0].first_rows.clear();
    file
}

struct Ledger {
    node: Node,
    id: EntityId,
}

impl Ledger {
    async fn new() -> Self {
        let node = empty_node();
        let new = r#"{"title":[{"text":"Reskontra"}],"description":[{"text":"Fakturor."}]}"#;
        let PublishReport { id, .. } =
            send_as_operator(&node, "POST", "/api/v1/datasets", "application/json", new)
                .await
                .json();
        Self { node, id }
    }

    /// Returns a ledger whose list is as large as a record can be, and has few rows to trim.
    async fn with_wide_files() -> Self {
        let ledger = Self::new().await;
        expect_json(&ledger.put("name=a.csv", &wide_table(1)).await);
        let mut copy = without_rows(ledger.files().await.remove(0));
        copy.name = "kopia-100.csv".to_owned();
        let size = |count| {
            Editions { dataset: ledger.id, files: vec![copy.clone(); count] }.encode().len()
        };
        let count = (DESCRIPTION_BYTES_MAX - size(0)) / (size(2) - size(1));
        add_copies(&ledger.node, ledger.id, count - 1).await;
        ledger
    }

    async fn put(&self, query: &str, content: &str) -> Answer {
        try_put_csv(&self.node, &self.id, query, content).await
    }

    async fn files(&self) -> Vec<DataFile> {
        get(&self.node, &format!("/api/v1/datasets/{}", self.id)).await.json::<DatasetView>().files
    }
}

/// Returns one row of 28 columns, whose long names make the table's outline large.
fn wide_table(value: usize) -> String {
    let names: Vec<_> = (0..28).map(|it| format!("k{it}_{}", "x".repeat(96))).collect();
    format!("{}\n{}\n", names.join(";"), vec![value.to_string(); names.len()].join(";"))
}

#[tokio::test]
async fn a_table_with_more_than_64_parts_is_whole_and_its_pages_stay_small() {
    let ledger = Ledger::new().await;
    let Ledger { node, id } = &ledger;
    let count = FILES_PER_DATASET_MAX + 2;
    for number in 0..count {
        let month = format!("{}-{:02}", 2000 + number / 12, number % 12 + 1);
        let rows = format!("nr;datum;belopp\nA{number};{month}-01;100\nB{number};{month}-28;250\n");
        expect_json(&ledger.put(&format!("name={month}.csv&part_of=reskontra"), &rows).await);
    }

    let has_rows = |file: &DataFile| !file.editions[0].tables[0].first_rows.is_empty();
    let files = ledger.files().await;
    let with_rows: Vec<_> = (0..count).filter(|it| has_rows(&files[*it])).collect();
    // Only the first file and the last 12 keep their sample rows.
    assert_eq!(with_rows, [0].into_iter().chain(count - 12..count).collect::<Vec<_>>());
    assert!(files.iter().all(|file| file.editions[0].tables[0].columns.len() == 3));
    let sum = expect_json(&get(node, &format!("/api/v1/datasets/{id}/rows?belopp__sum")).await);
    assert_eq!(sum["rows"], json!([{ "belopp__sum": 350 * count }]));

    // A page lists 24 files, newest first.
    let first = get_page(node, &format!("/dataset/{id}?lang=en")).await;
    assert_contains_all(&first, &["files 1–24 of 66", "file/2005-06.csv", "files_from=24"]);
    assert!(first.len() < 100_000 && !first.contains("file/2000-02.csv"), "{}", first.len());
    let last = get_page(node, &format!("/dataset/{id}?lang=en&files_from=48")).await;
    assert_contains_all(&last, &["files 49–66 of 66", "file/2000-01.csv", "Previous files"]);
    let table = get_page(node, &format!("/dataset/{id}/table?lang=en")).await;
    assert_contains_all(&table, &["Earlier files (2)"]);
    let staff = Browser::sign_in(node).await;
    let own = staff.get(&format!("/share/files?dataset={id}&lang=en")).await.text();
    assert_contains_all(&own, &["files 1–24 of 66", "file/2005-06.csv"]);
    assert!(own.len() < 100_000, "{}", own.len());
}

#[tokio::test]
async fn an_upload_that_does_not_fit_is_refused_until_older_parts_can_lose_their_columns() {
    let ledger = Ledger::with_wide_files().await;
    let before = ledger.files().await;
    for query in ["name=b.csv&dry_run=true", "name=b.csv"] {
        let refused = ledger.put(query, &wide_table(2)).await;
        assert_eq!(refused.status, 422);
        assert_contains_all(&refused.text(), &["has no room for this edition", "dela table"]);
    }
    assert_eq!(ledger.files().await, before);

    // The files become parts of one table, so the older ones can do without their columns.
    let tables = format!("/api/v1/datasets/{}/tables", ledger.id);
    let change = r#"{"table":"bred","add":["*.csv"]}"#;
    expect_json(
        &send_as_operator(&ledger.node, "PATCH", &tables, "application/json", change).await,
    );
    expect_json(&ledger.put("name=b.csv", &wide_table(2)).await);

    let after = ledger.files().await;
    let outline = |position: usize| &after[position].editions[0].tables[0];
    assert_eq!(after.len(), before.len() + 1);
    assert_eq!((outline(1).rows, outline(1).columns.len()), (1, 0));
    assert_eq!(outline(before.len()).columns.len(), 28);
    let rows = format!("/api/v1/datasets/{}/rows?_file=kopia-0.csv", ledger.id);
    assert_eq!(
        expect_json(&get(&ledger.node, &rows).await)["rows"][0].as_object().unwrap().len(),
        28
    );

    let removal = format!("/api/v1/datasets/{}/files?name=b.csv", ledger.id);
    assert!(request_as_operator(&ledger.node, "DELETE", &removal).await.status.is_success());
}
