//! A table through the API, SQL, MCP and the compatibility APIs.

use super::*;

async fn assert_downloads_have_all_rows_of_year(ledger: Dataset<'_>, rows: usize) {
    for format in ["csv", "jsonl", "parquet", "xlsx"] {
        let download = ledger.get(&format!("/rows?_format={format}")).await;

        assert_eq!(download.header("x-total-count"), rows.to_string());
        assert_eq!(download.header("x-table-version"), "", "released clients rely on that");
        // JSON Lines has no file name, as for one file.
        let is_named = download.header("content-disposition").contains(&format!("year.{format}"));
        assert_eq!(is_named, format != "jsonl");
    }
}

async fn assert_assistants_get_the_whole_table(ledger: Dataset<'_>, sum: f64) {
    let query =
        json!({ "dataset": ledger.id, "aggregates": [{ "function": "sum", "column": "Belopp" }] });
    let result = mcp::call_tool(ledger.node, "query_rows", query).await;
    assert_contains_all(&result.to_string(), &[&sum.to_string(), "table?_file=year&_edition="]);

    let described =
        mcp::call_tool(ledger.node, "get_dataset", json!({ "dataset": ledger.id })).await;
    assert!(mcp::has_note(&described, "several files"));
    assert!(!mcp::has_note(&described, "only one"));
}

async fn assert_one_month_can_be_chosen(ledger: Dataset<'_>) {
    let by_date = ledger.query("Datum=2025-02&_strict=true").await;
    assert_eq!(field_of_each(&by_date["rows"], "source_file"), ["02.csv"; ROWS_PER_MONTH]);
    assert_eq!(by_date["file"], "year");
    assert_eq!(by_date["partial"], false);

    assert_eq!(ledger.query("_file=02.csv").await["total"], ROWS_PER_MONTH);
    assert_eq!(ledger.query("_search=csv").await["total"], 0, "names of files are not searched");
    assert_eq!(ledger.query_status("_file=year&_table=1").await, StatusCode::BAD_REQUEST);
}

#[tokio::test]
async fn every_interface_but_rowstore_serves_all_parts_as_one_table() {
    let node = empty_node();
    let ledger = Dataset::with_year_table(&node, &["01.csv", "02.csv", "03.csv"]).await;
    let sum = sum_of_payments(&[JANUARY, FEBRUARY, MARCH]);

    assert_eq!(ledger.sum_of_amounts().await, sum);
    let fields = field_of_each(&ledger.get_json("/schema").await["fields"], "name");
    assert_eq!(fields, ["Datum", "Leverantör", "Konto", "Belopp", "source_file"]);
    assert_one_month_can_be_chosen(ledger).await;
    assert_downloads_have_all_rows_of_year(ledger, 3 * ROWS_PER_MONTH).await;
    assert_assistants_get_the_whole_table(ledger, sum).await;

    let rowstore = get(&node, &format!("/rowstore/dataset/{}/json", ledger.id)).await;
    assert_eq!(expect_json(&rowstore)["resultCount"], ROWS_PER_MONTH);
    assert_eq!(rowstore.header("x-table-warnings"), "one-of-several");
}

#[tokio::test]
async fn every_interface_warns_when_it_serves_one_of_several_similar_files() {
    let node = empty_node();
    let ledger = Dataset::with_ungrouped_files(&node, &["01.csv"]).await;
    let while_alone = ledger.get("/rows?__count").await;

    ledger.upload("02.csv", three_payments(FEBRUARY)).await;

    let as_one_of_two = ledger.get("/rows?__count").await;
    assert_warns(&expect_json(&as_one_of_two), "one-of-several", &["02.csv"]);
    assert_ne!(as_one_of_two.header("etag"), while_alone.header("etag"));
    for path in ["/rows.csv", "/rows.parquet", "/rows?_format=xlsx"] {
        let download = ledger.get(path).await;
        assert_eq!(download.header("x-table-warnings"), "one-of-several", "{path}");
    }
    for tool in ["query_rows", "get_dataset"] {
        let result = mcp::call_tool(&node, tool, json!({ "dataset": ledger.id })).await;
        assert_contains_all(&result.to_string(), &["one-of-several"]);
    }
}

/// Two links to the page after a table's first four rows.
struct NextPage {
    /// The link that the node gives, which names the table.
    named: String,
    /// The link that the released client builds.
    unnamed: String,
    total_rows: Value,
}

impl NextPage {
    /// Returns the links, after checking that both lead to the fifth row.
    async fn after_four_rows(ledger: Dataset<'_>) -> Self {
        let mut first = ledger.query("_limit=4").await;
        let [edition, version] = ["edition", "version"].map(|field| first[field].as_str().unwrap());
        let unnamed =
            ledger.api_path(&format!("/rows?_after=4&_edition={edition}&_version={version}"));
        let named = path_of(&first["next"]);

        for path in [&named, &unnamed] {
            assert_eq!(get_json(ledger.node, path).await["rows"][0]["Datum"], "2025-02-15");
        }
        Self { named, unnamed, total_rows: first["total"].take() }
    }
}

#[tokio::test]
async fn a_link_to_the_next_page_stays_on_its_rows_or_is_gone() {
    let node = empty_node();
    let ledger = Dataset::with_year_table(&node, &["01.csv", "02.csv"]).await;
    ledger.upload("03.csv", three_payments(MARCH)).await;

    // Only a link that names the table outlasts a new part.
    let before_new_part = NextPage::after_four_rows(ledger).await;
    ledger.change_tables(json!({ "add": ["03.csv"] })).await;
    assert_eq!(get(&node, &before_new_part.unnamed).await.status, StatusCode::GONE);
    assert_eq!(get_json(&node, &before_new_part.named).await["total"], before_new_part.total_rows);

    for change in [json!({ "rename": { "Konto": "Slag" } }), json!({ "dissolve": true })] {
        let before_change = NextPage::after_four_rows(ledger).await;
        ledger.change_tables(change).await;
        assert_eq!(get(&node, &before_change.unnamed).await.status, StatusCode::GONE);
        assert_eq!(get(&node, &before_change.named).await.status, StatusCode::GONE);
    }
}

/// Follows the three URLs in the description of a dataset, a table or a file.
async fn assert_urls_lead_to_rows(node: &Node, description: &Value, rows: usize) {
    assert_eq!(get_json(node, &path_of(&description["rows_url"])).await["total"], rows);

    let download = get_page(node, &path_of(&description["download_url"])).await;
    assert_eq!(without_header(&download).lines().count(), rows);

    let page = get_page(node, &path_of(&description["page_url"])).await;
    assert_contains_all(&page, &["Fakturor 2025"]);
}

#[tokio::test]
async fn a_dataset_its_table_and_its_files_have_urls_that_work() {
    let node = empty_node();
    let ledger = Dataset::with_ungrouped_files(&node, &["01.csv"]).await;
    let name_with_special_characters = "f%C3%B6r%20%26%20%23.csv";
    ledger.upload(name_with_special_characters, three_payments(FEBRUARY)).await;
    let ungrouped = ledger.get_description().await;
    assert!(expect_json(&ungrouped)["download_url"].is_null(), "no file is the whole");

    ledger.change_tables(json!({ "add": ["*"] })).await;

    let grouped = ledger.get_description().await;
    assert_ne!(grouped.header("etag"), ungrouped.header("etag"));
    let dataset = expect_json(&grouped);
    assert_urls_lead_to_rows(&node, &dataset, 2 * ROWS_PER_MONTH).await;
    assert_urls_lead_to_rows(&node, &dataset["tables"][0], 2 * ROWS_PER_MONTH).await;
    assert_urls_lead_to_rows(&node, &dataset["files"][1], ROWS_PER_MONTH).await;

    let files = ledger.get_json("/files").await["files"].take();
    assert_eq!(field_of_each(&files, "part_of"), ["fakturor-2025"; 2]);
    assert_urls_lead_to_rows(&node, &files[1], ROWS_PER_MONTH).await;
}

#[tokio::test]
async fn a_comparison_of_editions_says_which_files_it_leaves_out() {
    let node = empty_node();
    let ledger = Dataset::with_year_table(&node, &["01.csv", "02.csv"]).await;
    ledger.upload("01.csv", three_payments(JANUARY).replace("101,25", "111,25")).await;

    let of_no_named_file = ledger.get_json("/changes").await;
    let of_named_file = ledger.get_json("/changes?_file=01.csv").await;
    let page = ledger.page("changes").await;

    assert_warns(&of_no_named_file, "one-of-several", &["01.csv", "02.csv"]);
    assert_eq!(of_named_file["warnings"], Value::Null);
    assert_contains_all(&page, &["not included: 02.csv"]);
}
