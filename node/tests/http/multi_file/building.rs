//! Building, storing and evicting a table, and removing its parts.

use core::time::Duration;

use dela_core::combined::CombinedSettings;
use dela_node::http::router;
use dela_protocol::api::DatasetView;
use dela_protocol::edition::Editions;

use super::*;
use crate::http::combined::{add_specification, attach_peer, zip_archive};

/// The work that a node has done to combine tables since its start.
#[derive(Debug, PartialEq)]
pub(super) struct Work {
    pub(super) files_read: u64,
    pub(super) merges: u64,
}

pub(super) fn work_done(node: &Node) -> Work {
    let figures = node.app.combiner().figures();
    Work { files_read: figures.parts_made, merges: figures.merges }
}

/// Gives the node a new combiner with these settings, as after a restart.
pub(super) fn restart_combiner(node: &mut Node, settings: CombinedSettings) {
    node.app = node.app.clone().with_combined_settings(settings);
    node.router = router(node.app.clone());
}

/// Returns whether any stored file of a combined table contains `text`.
pub(super) fn is_stored(node: &Node, text: &str) -> bool {
    let folders = node.dir.path().join("combined").read_dir().unwrap().flatten();
    let files = folders.filter_map(|folder| folder.path().read_dir().ok()).flatten().flatten();
    files
        .filter_map(|file| std::fs::read(file.path()).ok())
        .any(|bytes| String::from_utf8_lossy(&bytes).contains(text))
}

/// Waits for a condition, for at most two minutes.
pub(super) async fn wait_until(condition: impl AsyncFn() -> bool) {
    let mut ticks = tokio::time::interval(Duration::from_millis(20));
    let wait = async {
        while !condition().await {
            ticks.tick().await;
        }
    };
    tokio::time::timeout(Duration::from_secs(120), wait).await.expect("the condition comes true");
}

#[tokio::test]
async fn each_part_is_read_only_once() {
    let mut node = empty_node();
    let ledger = Dataset::with_year_table(&node, &["01.csv"]).await;
    assert_eq!(ledger.row_count().await, ROWS_PER_MONTH);
    assert_eq!(work_done(&node), Work { files_read: 0, merges: 0 }, "a lone file is not merged");

    ledger.upload_part("02.csv", three_payments(FEBRUARY)).await;
    assert_eq!(ledger.row_count().await, 2 * ROWS_PER_MONTH);
    assert_eq!(work_done(&node), Work { files_read: 2, merges: 1 });

    let with_new_column = three_payments(MARCH).replace('\n', ";Ny\n").replace("Belopp", "BELOPP");
    ledger.upload_part("03.csv", with_new_column).await;
    assert_eq!(ledger.sum_of_amounts().await, sum_of_payments(&[JANUARY, FEBRUARY, MARCH]));
    assert_eq!(work_done(&node), Work { files_read: 3, merges: 2 });

    let id = ledger.id;
    restart_combiner(&mut node, CombinedSettings::default());
    let after_restart = Dataset { node: &node, id };
    assert_eq!(after_restart.row_count().await, 3 * ROWS_PER_MONTH);
    assert_eq!(work_done(&node), Work { files_read: 0, merges: 0 });
}

/// Returns the paths of the responses that list a table's suppliers.
fn paths_with_suppliers(ledger: Dataset<'_>) -> Vec<String> {
    let grouped = "?Leverant%C3%B6r__groupby&Belopp__sum";
    let pages = ["table", "embed", "chart.svg"]
        .map(|view| format!("/dataset/{}/{view}{grouped}", ledger.id));
    [ledger.api_path("/rows.csv"), ledger.api_path(&format!("/rows{grouped}"))]
        .into_iter()
        .chain(pages)
        .collect()
}

async fn assert_supplier_is_served_and_stored(ledger: Dataset<'_>, supplier: &str) {
    for path in paths_with_suppliers(ledger) {
        assert!(get(ledger.node, &path).await.text().contains(supplier), "{path}");
    }
    wait_until(async || is_stored(ledger.node, supplier)).await;
}

async fn assert_supplier_is_neither_served_nor_stored(ledger: Dataset<'_>, supplier: &str) {
    for path in paths_with_suppliers(ledger) {
        assert!(!get(ledger.node, &path).await.text().contains(supplier), "{path}");
    }
    wait_until(async || !is_stored(ledger.node, supplier)).await;
}

async fn make_ledger_non_public(node: &Node) {
    let rights = "; dct:accessRights \
        <http://publications.europa.eu/resource/authority/access-right/NON_PUBLIC>";
    let turtle = dataset_turtle("ledger", rights);
    expect_json(&send_as_operator(node, "POST", "/api/v1/datasets", "text/turtle", &turtle).await);
}

#[tokio::test]
async fn a_removed_or_restricted_part_leaves_every_answer_and_the_disk() {
    let node = empty_node();
    let ledger = Dataset::with_year_table(&node, &["01.csv", "02.csv"]).await;
    let only_in_march = "Hemlig";
    let in_every_month = "Skolmat";
    ledger.upload_part("03.csv", three_payments(MARCH).replace("Taxi", only_in_march)).await;
    assert_supplier_is_served_and_stored(ledger, only_in_march).await;

    ledger.remove_file("03.csv").await;
    assert_supplier_is_neither_served_nor_stored(ledger, only_in_march).await;
    assert_supplier_is_served_and_stored(ledger, in_every_month).await;

    make_ledger_non_public(&node).await;
    assert_supplier_is_neither_served_nor_stored(ledger, in_every_month).await;
    assert_eq!(ledger.get_json("/tables").await["tables"], json!([]));
}

impl<'a> Dataset<'a> {
    /// Lets the other agency list these files, which the node lacks. Like release 0.1.0, it signs
    /// no schemas.
    async fn of_other_agency(node: &'a Node, names: &[&str]) -> Self {
        let elsewhere = empty_node();
        let original = Dataset::with_ungrouped_files(&elsewhere, names).await;
        let files = original.get_description().await.json::<DatasetView>().files;

        let id = EntityId::of(&node.other, "https://data.example/far");
        node.world().other_publishes(&dataset_turtle("far", ""));
        node.world().publish(false, &[Editions { dataset: id, files }.statement()]);
        Self { node, id }
    }
}

#[tokio::test]
async fn a_part_that_cannot_be_fetched_makes_the_result_partial() {
    let mut node = empty_node();
    let peer_serves_january = attach_peer(&mut node, three_payments(JANUARY).leak());
    let remote = Dataset::of_other_agency(&node, &["01.csv", "02.csv"]).await;
    let without_any_part = remote.query_status("_file=*").await;
    assert_eq!(without_any_part, StatusCode::SERVICE_UNAVAILABLE);

    peer_serves_january.send_replace(true);
    wait_until(async || remote.query_status("_file=*").await == StatusCode::OK).await;

    let sum = remote.query("_file=*&Belopp__sum").await;
    assert_eq!(sum["partial"], true);
    assert_eq!(sum["rows"][0]["Belopp__sum"], sum_of_payments(&[JANUARY]));
    assert_eq!(sum["missing"], json!([{ "file": "02.csv", "reason": "unreachable" }]));
    assert_warns(&sum, "partial", &["02.csv"]);

    for demanding_query in ["_file=*&_complete=true", "_file=*&_strict=true"] {
        assert_eq!(remote.query_status(demanding_query).await, StatusCode::SERVICE_UNAVAILABLE);
    }

    let download = remote.get("/rows.csv?_file=*").await;
    assert_eq!(download.header("x-table-partial"), "true");
    assert_contains_all(download.header("content-disposition"), &["-partial.csv"]);
}

/// Publishes a specification with one file, and returns the path of its combined rows.
async fn publish_specification_with_a_file(node: &Node) -> String {
    let specification = add_specification(node, "https://spec.example/ledger").await;
    Dataset::with_ungrouped_files(node, &["01.csv&conforms_to=https://spec.example/ledger"]).await;
    format!("/api/v1/specifications/{specification}/rows")
}

/// Publishes a dataset whose one archive has two months, and queries its table.
async fn publish_and_query_small_table(node: &Node, name: &str) {
    let [january, february] = [JANUARY, FEBRUARY].map(three_payments);
    let archive = zip_archive(&[("1.csv", january.as_bytes()), ("2.csv", february.as_bytes())]);
    let dataset = Dataset::new(node, name).await;
    dataset.upload_part("a.zip", archive).await;
    assert_eq!(dataset.row_count().await, 2 * ROWS_PER_MONTH);
}

#[tokio::test]
async fn a_crawl_of_small_tables_does_not_evict_the_table_of_a_specification() {
    let mut node = empty_node();
    let room_bytes = 60_000;
    let mut settings = CombinedSettings::default();
    settings.multi_file_room_bytes = room_bytes;
    restart_combiner(&mut node, settings);
    let specification_rows = publish_specification_with_a_file(&node).await;
    let rows_before = get_json(&node, &specification_rows).await;
    let specification_bytes = node.app.combiner().figures().bytes;

    // These are more than are kept in use at once, and more than fit.
    for number in 0..18 {
        publish_and_query_small_table(&node, &number.to_string()).await;
    }

    let stored = node.app.combiner().figures();
    let margin_bytes = 10_000;
    assert!(stored.tables < 18, "{stored:?}");
    assert!(stored.bytes <= specification_bytes + room_bytes + margin_bytes, "{stored:?}");
    assert_eq!(get_json(&node, &specification_rows).await, rows_before);
    assert_eq!(
        work_done(&node),
        Work { files_read: 18 + 1, merges: 18 + 1 },
        "none is built twice"
    );
}
