//! Datasets with more files than the 64 whose outlines all fit in one record.

use dela_protocol::api::{DatasetView, PublishReport};
use dela_protocol::edition::{DataFile, Editions, TableOutline};
use dela_protocol::id::EntityId;
use dela_protocol::limits::{DESCRIPTION_BYTES_MAX, FILES_PER_DATASET_MAX};
use dela_protocol::table_schema::FileSchemas;
use serde_json::{Value, json};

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
    async fn full_of_wide_files() -> Self {
        let ledger = Self::new().await;
        expect_json(&ledger.try_upload("name=a.csv", &wide_table(1)).await);
        let mut copy = without_rows(ledger.files().await.remove(0));
        copy.name = "kopia-100.csv".to_owned();
        let size = |count| {
            Editions { dataset: ledger.id, files: vec![copy.clone(); count] }.encode().len()
        };
        let count = (DESCRIPTION_BYTES_MAX - size(0)) / (size(2) - size(1));
        add_copies(&ledger.node, ledger.id, count - 1).await;
        ledger
    }

    async fn try_upload(&self, query: &str, content: &str) -> Answer {
        try_put_csv(&self.node, &self.id, query, content).await
    }

    /// Uploads months from January 2000 as parts of one table, each with these two amounts.
    async fn upload_monthly_parts(&self, count: usize, [first, second]: [usize; 2]) {
        for number in 0..count {
            let month = format!("{}-{:02}", 2000 + number / 12, number % 12 + 1);
            let rows = format!(
                "nr;datum;belopp\nA{number};{month}-01;{first}\nB{number};{month}-28;{second}\n"
            );
            let query = format!("name={month}.csv&part_of=reskontra");
            expect_json(&self.try_upload(&query, &rows).await);
        }
    }

    async fn make_all_files_parts_of_one_table(&self) {
        let path = format!("/api/v1/datasets/{}/tables", self.id);
        let change = r#"{"table":"bred","add":["*.csv"]}"#;
        expect_json(
            &send_as_operator(&self.node, "PATCH", &path, "application/json", change).await,
        );
    }

    async fn try_remove(&self, name: &str) -> Answer {
        let path = format!("/api/v1/datasets/{}/files?name={name}", self.id);
        request_as_operator(&self.node, "DELETE", &path).await
    }

    async fn query_rows(&self, query: &str) -> Value {
        let path = format!("/api/v1/datasets/{}/rows?{query}", self.id);
        expect_json(&get(&self.node, &path).await)["rows"].take()
    }

    async fn files(&self) -> Vec<DataFile> {
        get(&self.node, &format!("/api/v1/datasets/{}", self.id)).await.json::<DatasetView>().files
    }
}

const WIDE_TABLE_COLUMNS: usize = 28;

/// Returns one row in which every cell is `value`. The long column names make its outline large.
fn wide_table(value: usize) -> String {
    let names: Vec<_> =
        (0..WIDE_TABLE_COLUMNS).map(|it| format!("k{it}_{}", "x".repeat(96))).collect();
    format!("{}\n{}\n", names.join(";"), vec![value.to_string(); names.len()].join(";"))
}

fn outline(file: &DataFile) -> &TableOutline {
    &file.editions[0].tables[0]
}

async fn assert_pages_list_24_of_66_files_newest_first(ledger: &Ledger) {
    let Ledger { node, id } = ledger;
    let page_bytes_max = 100_000;

    let first_page = get_page(node, &format!("/dataset/{id}?lang=en")).await;
    assert_contains_all(&first_page, &["files 1–24 of 66", "file/2005-06.csv", "files_from=24"]);
    assert!(!first_page.contains("file/2000-02.csv"));
    assert!(first_page.len() < page_bytes_max, "{}", first_page.len());

    let last_page = get_page(node, &format!("/dataset/{id}?lang=en&files_from=48")).await;
    assert_contains_all(&last_page, &["files 49–66 of 66", "file/2000-01.csv", "Previous files"]);

    let table_page = get_page(node, &format!("/dataset/{id}/table?lang=en")).await;
    assert_contains_all(&table_page, &["Earlier files (2)"]);

    let staff = Browser::sign_in(node).await;
    let staff_page = staff.get(&format!("/share/files?dataset={id}&lang=en")).await.text();
    assert_contains_all(&staff_page, &["files 1–24 of 66", "file/2005-06.csv"]);
    assert!(staff_page.len() < page_bytes_max, "{}", staff_page.len());
}

#[tokio::test]
async fn a_table_with_more_than_64_parts_is_whole_although_its_listings_are_shortened() {
    let ledger = Ledger::new().await;
    let part_count = FILES_PER_DATASET_MAX + 2;
    let amounts_per_part = [100, 250];

    ledger.upload_monthly_parts(part_count, amounts_per_part).await;

    let sum = ledger.query_rows("belopp__sum").await;
    assert_eq!(sum, json!([{ "belopp__sum": (100 + 250) * part_count }]));

    let files = ledger.files().await;
    assert_eq!(files.len(), part_count);
    for (position, file) in files.iter().enumerate() {
        let is_first_or_among_last_12 = position == 0 || position >= part_count - 12;
        let has_sample_rows = !outline(file).first_rows.is_empty();
        assert_eq!(has_sample_rows, is_first_or_among_last_12, "{}", file.name);
        assert_eq!(outline(file).columns.len(), 3, "{}", file.name);
    }
    assert_pages_list_24_of_66_files_newest_first(&ledger).await;
}

#[tokio::test]
async fn an_upload_that_does_not_fit_is_refused_until_older_parts_can_lose_their_columns() {
    let ledger = Ledger::full_of_wide_files().await;
    let files_before = ledger.files().await;

    for query in ["name=b.csv&dry_run=true", "name=b.csv"] {
        let refused = ledger.try_upload(query, &wide_table(2)).await;
        assert_eq!(refused.status, 422);
        assert_contains_all(&refused.text(), &["has no room for this edition", "dela table"]);
    }
    assert_eq!(ledger.files().await, files_before);

    ledger.make_all_files_parts_of_one_table().await;
    expect_json(&ledger.try_upload("name=b.csv", &wide_table(2)).await);

    let files = ledger.files().await;
    let older_part = &files[1];
    let new_part = &files[files_before.len()];
    assert_eq!(files.len(), files_before.len() + 1);
    assert_eq!(outline(older_part).rows, 1);
    assert_eq!(outline(older_part).columns.len(), 0);
    assert_eq!(outline(new_part).columns.len(), WIDE_TABLE_COLUMNS);

    // Only the outline has lost its columns, and the dataset can still be changed.
    let older_rows = ledger.query_rows("_file=kopia-0.csv").await;
    assert_eq!(older_rows[0].as_object().unwrap().len(), WIDE_TABLE_COLUMNS);
    let removal = ledger.try_remove("b.csv").await;
    assert!(removal.status.is_success());
}
