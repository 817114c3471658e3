//! Building, storing and evicting a table, and removing its parts.

use core::time::Duration;

use dela_core::combined::CombinedSettings;
use dela_node::http::router;
use dela_protocol::api::DatasetView;
use dela_protocol::edition::Editions;

use super::*;
use crate::http::combined::{add_specification, attach_peer};

/// Returns the numbers of files read and of merges.
pub(super) fn work(node: &Node) -> (u64, u64) {
    let figures = node.app.combiner().figures();
    (figures.parts_made, figures.merges)
}

/// Gives the node a new combiner with these settings, as after a restart.
pub(super) fn restart(node: &mut Node, settings: CombinedSettings) {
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
pub(super) async fn until(condition: impl AsyncFn() -> bool) {
    let mut ticks = tokio::time::interval(Duration::from_millis(20));
    let wait = async {
        while !condition().await {
            ticks.tick().await;
        }
    };
    tokio::time::timeout(Duration::from_secs(120), wait).await.expect("the condition comes true");
}

#[tokio::test]
async fn a_new_month_reads_only_its_own_file_even_with_a_new_column_or_after_a_restart() {
    let mut node = empty_node();
    let ledger = Dataset::year(&node, 1).await;
    assert_eq!(
        (ledger.count().await, work(&node)),
        (json!(3), (0, 0)),
        "a lone file is not merged"
    );

    ledger.add("02.csv", month(2)).await;
    assert_eq!((ledger.count().await, work(&node)), (json!(6), (2, 1)));
    ledger.add("03.csv", month(3).replace('\n', ";Ny\n").replace("Belopp", "BELOPP")).await;
    assert_eq!((ledger.sum().await, work(&node)), (json!(1820.25), (3, 2)));

    let id = ledger.id;
    restart(&mut node, CombinedSettings::default());
    assert_eq!((Dataset { node: &node, id }.count().await, work(&node)), (json!(9), (0, 0)));
}

#[tokio::test]
async fn a_removed_or_restricted_part_leaves_every_answer_and_the_disk() {
    let node = empty_node();
    let ledger = Dataset::year(&node, 2).await;
    ledger.add("03.csv", month(3).replace("Taxi", "Hemlig")).await;
    let grouped = "?Leverant%C3%B6r__groupby&Belopp__sum";
    let pages = ["table", "embed", "chart.svg"]
        .map(|form| format!("/dataset/{}/{form}{grouped}", ledger.id));
    let answers = [ledger.path("/rows.csv"), ledger.path(&format!("/rows{grouped}"))];
    let assert_shown = async |text: &str, is_shown: bool| {
        for path in answers.iter().chain(&pages) {
            assert_eq!(get(&node, path).await.text().contains(text), is_shown, "{text} in {path}");
        }
        until(async || is_stored(&node, text) == is_shown).await;
    };

    assert_shown("Hemlig", true).await;
    ledger.remove("03.csv").await;
    assert_shown("Hemlig", false).await;

    assert_shown("Skolmat", true).await;
    let rights = "; dct:accessRights <http://publications.europa.eu/resource/authority/access-right/NON_PUBLIC>";
    expect_json(
        &send_as_operator(
            &node,
            "POST",
            "/api/v1/datasets",
            "text/turtle",
            &turtle("ledger", rights),
        )
        .await,
    );
    assert_shown("Skolmat", false).await;
    assert_eq!(expect_json(&ledger.get("/tables").await)["tables"], json!([]));
}

#[tokio::test]
async fn a_part_that_cannot_be_fetched_makes_the_result_partial() {
    let mut node = empty_node();
    let elsewhere = empty_node();
    // The peer has only January's file, and serves it once `has_january` is true.
    let has_january = attach_peer(&mut node, month(1).leak());
    let files =
        Dataset::with_months(&elsewhere, 2, "").await.get("").await.json::<DatasetView>().files;
    let far = Dataset { node: &node, id: EntityId::of(&node.other, "https://data.example/far") };
    {
        // Like a release of 0.1.0, it signs no schemas.
        let mut world = node.world();
        world.other_publishes(&turtle("far", ""));
        world.publish(false, &[Editions { dataset: far.id, files }.statement()]);
    }
    assert_eq!(far.status("_file=*").await, StatusCode::SERVICE_UNAVAILABLE, "nothing is no sum");

    has_january.send_replace(true);
    until(async || far.status("_file=*").await == StatusCode::OK).await;
    let result = far.rows("_file=*&Belopp__sum").await;
    assert_eq!(
        (&result["partial"], &result["rows"][0]["Belopp__sum"]),
        (&json!(true), &json!(603.75))
    );
    assert_eq!(result["missing"], json!([{ "file": "02.csv", "reason": "unreachable" }]));
    assert_warns(&result, "partial", &["02.csv"]);
    for condition in ["_complete", "_strict"] {
        let status = far.status(&format!("_file=*&{condition}=true")).await;
        assert_eq!(status, StatusCode::SERVICE_UNAVAILABLE);
    }
    let download = far.get("/rows.csv?_file=*").await;
    assert_eq!(download.header("x-table-partial"), "true");
    assert_contains_all(download.header("content-disposition"), &["-partial.csv"]);
}

#[tokio::test]
async fn a_crawl_of_small_tables_evicts_only_their_own_kind() {
    let mut node = empty_node();
    let mut settings = CombinedSettings::default();
    settings.multi_file_room_bytes = 60_000;
    restart(&mut node, settings);
    let specification = add_specification(&node, "https://spec.example/ledger").await;
    Dataset::with_months(&node, 1, "&conforms_to=https://spec.example/ledger").await;
    let combined = format!("/api/v1/specifications/{specification}/rows");
    let before = expect_json(&get(&node, &combined).await);
    let own_bytes = node.app.combiner().figures().bytes;

    // These are more than are kept in use at once, and more than fit.
    for number in 0..18 {
        let small = Dataset::new(&node, &number.to_string()).await;
        small
            .add(
                "a.zip",
                crate::http::combined::zip_archive(&[
                    ("1.csv", month(1).as_bytes()),
                    ("2.csv", month(2).as_bytes()),
                ]),
            )
            .await;
        assert_eq!(small.count().await, 6);
    }
    let figures = node.app.combiner().figures();
    assert!(figures.tables < 18 && figures.bytes <= own_bytes + 70_000, "{figures:?}");
    assert_eq!(expect_json(&get(&node, &combined).await), before);
    // The 18 small tables and the specification's table make 19.
    assert_eq!(work(&node), (19, 19), "the specification's table was built once");
}
