//! The lasting address of a table, in the links of every interface.

use super::*;
use crate::http::requests::text_between;

async fn assert_pages_link_by_address(ledger: Dataset<'_>, address: &str) {
    let quote_page = ledger.page("quote?_file=01.csv&Datum__groupby&Belopp__sum").await;
    assert_contains_all(text_between(&quote_page, "id=\"latest\"", "</textarea>"), &[address]);
    assert_contains_all(&ledger.front_page().await, &[&format!("rows.csv?_file={address}")]);
}

#[tokio::test]
async fn the_links_of_a_lone_file_lead_to_the_table_that_it_becomes() {
    let node = empty_node();
    let ledger = Dataset::with_ungrouped_files(&node, &["01.csv"]).await;
    let description = ledger.description().await;
    let address = description["address"].as_str().unwrap();
    let rows_link = path_of(&description["rows_url"]);
    let download_link = path_of(&description["download_url"]);
    assert!(rows_link.ends_with(&format!("/rows?_file={address}")), "{rows_link}");
    assert_eq!(get_page(&node, &download_link).await, three_payments(JANUARY));
    assert_pages_link_by_address(ledger, address).await;

    ledger.upload("02.csv&part_of=01.csv", three_payments(FEBRUARY)).await;
    assert_eq!(get_json(&node, &rows_link).await["total"], 6);
    let redirect = get(&node, &download_link).await;
    assert_eq!(redirect.status, StatusCode::TEMPORARY_REDIRECT);
    let whole_table = get_page(&node, redirect.header("location")).await;
    assert_eq!(without_header(&whole_table).lines().count(), 6);

    // The links also outlast the file that they were made for.
    ledger.remove_file("01.csv").await;
    assert_eq!(get_json(&node, &rows_link).await["rows"][0]["Datum"], "2025-02-01");
    assert_eq!(get_page(&node, &download_link).await, three_payments(FEBRUARY));
}

#[tokio::test]
async fn an_address_warns_of_a_similar_file_until_staff_decide_on_it() {
    let node = empty_node();
    let ledger = Dataset::with_ungrouped_files(&node, &["01.csv", "02.csv"]).await;
    let link_with_address = path_of(&ledger.description().await["rows_url"]);
    assert_warns(&get_json(&node, &link_with_address).await, "one-of-several", &["02.csv"]);

    ledger.change_tables(json!({ "separate": ["*"] })).await;
    assert_no_warnings(&get_json(&node, &link_with_address).await);

    let unknown_address = ledger.query_status("_file=t-0123456789").await;
    assert_eq!(unknown_address, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn a_result_from_one_part_names_its_table() {
    let node = empty_node();
    let ledger = Dataset::with_year_table(&node, &["01.csv", "02.csv"]).await;

    let part = ledger.query("_file=01.csv&_strict=true").await;
    assert_eq!(part["total"], ROWS_PER_MONTH);
    assert_eq!(part["part_of"], json!({ "name": "year", "address": "year", "files": 2 }));
    assert_eq!(ledger.all_rows().await["part_of"], Value::Null);

    let download = ledger.get("/rows.csv?_file=01.csv").await;
    assert_eq!(download.header("x-table-part-of"), "year");

    let chart = ledger.page("embed?_file=01.csv&Datum__groupby&Belopp__sum").await;
    assert_contains_all(
        &chart,
        &["a table of 2 files", "/table?lang=en&amp;_file=year", "Show the whole table"],
    );

    let arguments = json!({ "dataset": ledger.id, "file": "01.csv" });
    let for_assistant = mcp::call_tool(&node, "query_rows", arguments).await;
    assert!(mcp::has_note(&for_assistant, "only one file"));
}

#[tokio::test]
async fn an_assistant_finds_the_whole_table() {
    let node = empty_node();
    Dataset::with_year_table(&node, &["01.csv", "02.csv", "03.csv"]).await;

    let found = mcp::call_tool(&node, "search_datasets", json!({ "query": "fakturor" })).await;

    let main_table = &found["untrusted_data"]["datasets"][0]["main_table"];
    assert_eq!(main_table["address"], "year", "{found}");
    assert_eq!(main_table["rows"], 3 * ROWS_PER_MONTH, "{found}");
}
