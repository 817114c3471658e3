//! The MCP tools for datasets: searches, schemas and queries.

use super::*;
use crate::http::requests::get_page;

#[track_caller]
fn assert_has_note(result: &Value, words: &str) {
    assert!(has_note(result, words), "{result}");
}

async fn search(node: &Node, query: &str) -> Value {
    call_tool(node, "search_datasets", json!({ "query": query })).await
}

fn hits(result: &Value) -> &[Value] {
    result["untrusted_data"]["datasets"].as_array().unwrap()
}

async fn assert_overview_counts_one_dataset_with_a_table(node: &Node) {
    let overview = call_tool(node, "get_overview", json!({})).await;

    let data = &overview["untrusted_data"];
    assert_eq!(overview["total"], FIXTURE_DATASETS + 1);
    assert_eq!(data["datasets_with_tables"], 1);
    assert_eq!(data["agencies"][0]["name"], "Sjöviks kommun");
    assert_eq!(data["agencies"][0]["datasets"], 3, "two of the fixture's, and the ledger");
    assert_eq!(data["themes"][0]["value"], "ENVI");
}

async fn assert_poor_queries_are_explained(node: &Node) {
    let nonsense = search(node, "xqzvw plorbt").await;
    assert_eq!(nonsense["total"], 0);
    assert!(hits(&nonsense).is_empty());

    expect_tool_error(node, "search_datasets", json!({ "query": "???" })).await;
    assert_has_note(&search(node, "xqzvw fakturor").await, "No dataset has all the words");
    assert_has_note(&search(node, "lyftkvalitet").await, "corrected_query");
}

async fn assert_search_results_come_in_pages(node: &Node) {
    let first_page = call_tool(node, "search_datasets", json!({ "limit": 4 })).await;
    assert_eq!(first_page["total"], 6, "five datasets and a data service");
    assert_eq!(first_page["truncated"], true);

    let last_page = call_tool(node, "search_datasets", first_page["next"].clone()).await;
    assert_eq!(hits(&last_page).len(), 2);
    assert_eq!(last_page["truncated"], false);
}

#[tokio::test]
async fn an_assistant_can_find_the_datasets_that_have_tables() {
    let node = node_with_catalogues();
    let id = publish_table(&node, "fakturor", CC0, LEDGER).await;

    let found = search(&node, "fakturor").await;
    let with_table = &hits(&found)[0];
    assert_eq!(with_table["id"], id);
    assert_eq!(with_table["has_table"], true);
    assert_eq!(with_table["publisher"], "Sjöviks kommun");
    assert_eq!(with_table["licence"], "CC0-1.0");
    assert_eq!(with_table["main_table"]["columns"], json!(["Datum", "Leverantör", "Belopp"]));

    let found_in_fixture = search(&node, "badplatser").await;
    let without_table = &hits(&found_in_fixture)[0];
    assert_eq!(without_table["has_table"], false);
    assert_eq!(without_table["licence"], "none stated");

    assert_overview_counts_one_dataset_with_a_table(&node).await;
    assert_poor_queries_are_explained(&node).await;
    assert_search_results_come_in_pages(&node).await;
}

async fn confirm_schema(node: &Node, dataset: &str, fields: Value) {
    let path = format!("/api/v1/datasets/{dataset}/schema");
    let schema = json!({ "fields": fields }).to_string();
    expect_json(&send_as_operator(node, "PUT", &path, "application/json", &schema).await);
}

#[tokio::test]
async fn a_dataset_states_what_may_be_summed_once_its_schema_is_confirmed() {
    let node = node_with_catalogues();
    let file = "Område;Invånare;Andel\nNorr;10;0,25\nSöder;30;0,75\nHela kommunen;40;1,00\n";
    let id = publish_table(&node, "befolkning", NO_LICENCE, file).await;

    let before = call_tool(&node, "get_dataset", json!({ "dataset": id })).await;
    let inferred = &before["untrusted_data"]["table"];
    assert_eq!(inferred["columns"][0]["values"], json!(["Hela kommunen", "Norr", "Söder"]));
    assert_eq!(inferred["columns"][1]["may_be_summed"], "not stated");
    assert_eq!(inferred["first_rows"][0], json!(["Norr", "10", "0.25"]));
    assert_has_note(&before, "not confirmed");
    assert_has_note(&before, "no licence");

    let fields = json!([
        { "name": "Område", "type": "string", "dela:role": "category",
            "dela:totals": ["Hela kommunen"] },
        { "name": "Invånare", "type": "integer", "dela:role": "measure",
            "dela:summing": "always", "dela:unit": "personer" },
        { "name": "Andel", "type": "number", "decimalChar": "," },
    ]);
    confirm_schema(&node, &id, fields).await;

    let after = call_tool(&node, "get_dataset", json!({ "dataset": id })).await;
    let confirmed = &after["untrusted_data"]["table"];
    assert_eq!(confirmed["schema_status"], "confirmed");
    assert_eq!(confirmed["columns"][0]["total_values"], json!(["Hela kommunen"]));
    assert_eq!(confirmed["columns"][1]["may_be_summed"], "yes");
    assert_eq!(confirmed["columns"][1]["unit"], "personer");
    assert_eq!(confirmed["columns"][2]["may_be_summed"], "not stated");

    let query =
        json!({ "dataset": id, "aggregates": [{ "function": "sum", "column": "Invånare" }] });
    let sum = call_tool(&node, "query_rows", query).await;
    assert_eq!(sum["untrusted_data"]["warnings"][0]["code"], "includes-totals", "{sum}");
}

async fn follow_url(node: &Node, url: &Value) -> String {
    get_page(node, url.as_str().unwrap().strip_prefix("http://localhost").unwrap()).await
}

async fn assert_source_names_the_current_edition(node: &Node, dataset: &str, source: &Value) {
    assert_eq!(source["edition"], json!(files_of(node, dataset).await[0].editions[0].file));
    assert_eq!(source["publisher"], "Sjöviks kommun");
    assert_eq!(source["licence"], "CC0-1.0");
}

#[tokio::test]
async fn an_exact_sum_can_be_cited_by_urls_that_outlast_a_new_edition() {
    let (node, id) = node_with_ledger().await;
    // This is 90071992547409.93 + 90071992547409.94, which a float cannot hold.
    let exact_sum = "180143985094819.87";
    let sums_for_2025 = json!({
        "dataset": id,
        "filters": [{ "column": "Datum", "op": "eq", "value": 2025 }],
        "group_by": [{ "column": "Leverantör" }],
        "aggregates": [{ "function": "sum", "column": "Belopp" }, { "function": "count" }],
        "sort": { "column": "Belopp__sum", "direction": "desc" },
    });

    let result = call_tool(&node, "query_rows", sums_for_2025).await;
    let data = &result["untrusted_data"];
    let groups =
        [["Bygg, Berg AB", exact_sum, "2"], ["Taxi AB", "5.00", "2"], ["Skolmat AB", "0.20", "1"]];
    assert_eq!(data["rows"], json!(groups));
    assert_eq!(result["total"], groups.len());
    assert_eq!(data["matching_rows"], 2 + 2 + 1);
    let source = &data["source"];
    assert_source_names_the_current_edition(&node, &id, source).await;

    let new_edition = "Datum;Leverantör;Belopp\n2025-03-01;Taxi AB;1,00\n";
    publish_table(&node, "fakturor", CC0, new_edition).await;
    assert_contains_all(&follow_url(&node, &source["api_url"]).await, &[exact_sum]);
    assert_contains_all(&follow_url(&node, &source["csv_url"]).await, &[exact_sum]);
    assert_contains_all(&follow_url(&node, &source["page_url"]).await, &["Bygg, Berg AB"]);
}

async fn assert_groups_can_be_filtered_in_a_dataset_given_by_its_url(node: &Node, id: &str) {
    let months_with_several_rows = json!({
        "dataset": format!("https://nod.example/dataset/{id}?lang=sv"),
        "search": "ab",
        "group_by": [{ "column": "Datum", "period": "month" }],
        "aggregates": [{ "function": "count", "column": "*" }],
        "filters": [{ "column": "__count", "op": "gt", "value": 1 }],
    });

    let result = call_tool(node, "query_rows", months_with_several_rows).await;

    assert_eq!(result["untrusted_data"]["rows"], json!([["2025-01", "2"], ["2025-02", "3"]]));
}

#[tokio::test]
async fn every_filter_selects_its_rows() {
    let node = node_with_catalogues();
    let ledger = "Datum;Leverantör;Belopp\n\
        2024-12-30;Skolmat AB;0,10\n\
        2025-01-02;Skolmat AB;0,20\n\
        2025-01-03;Bygg, Berg AB;90071992547409,93\n\
        2025-02-03;Bygg, Berg AB;90071992547409,94\n\
        2025-02-04;Taxi AB;5,00\n\
        2025-02-05;Taxi AB;\n";
    let id = publish_table(&node, "fakturor", CC0, ledger).await;

    for (filter, expected_rows) in [
        (json!({ "column": "Leverantör", "value": "Taxi AB" }), 2),
        (json!({ "column": "Leverantör", "op": "ne", "value": "Taxi AB" }), 4),
        (json!({ "column": "Belopp", "op": "gt", "value": 5 }), 2),
        (json!({ "column": "Belopp", "op": "gte", "value": "5" }), 3),
        (json!({ "column": "Belopp", "op": "lt", "value": 0.2 }), 1),
        (json!({ "column": "Datum", "op": "lte", "value": "2025-01" }), 3),
        (json!({ "column": "Leverantör", "op": "in", "values": ["Bygg, Berg AB"] }), 2),
        (json!({ "column": "Leverantör", "values": ["Bygg, Berg AB", "Taxi AB"] }), 4),
        (json!({ "column": "Leverantör", "op": "not_in", "values": ["Skolmat AB", "Taxi AB"] }), 2),
        (json!({ "column": "Leverantör", "op": "contains", "value": "BERG" }), 2),
        (json!({ "column": "Leverantör", "op": "not_contains", "value": "berg" }), 4),
        (json!({ "column": "Leverantör", "op": "starts_with", "value": "skol" }), 2),
        (json!({ "column": "Leverantör", "op": "ends_with", "value": "ab" }), 6),
        (json!({ "column": "Leverantör", "op": "matches", "value": "^(Taxi|Skol)" }), 4),
        (json!({ "column": "Belopp", "op": "in", "value": [0.1, 5] }), 2),
        (json!({ "column": "Belopp", "op": "is_null" }), 1),
        (json!({ "column": "Belopp", "op": "is_not_null" }), 5),
    ] {
        let result =
            call_tool(&node, "query_rows", json!({ "dataset": id, "filters": [filter] })).await;
        assert_eq!(result["total"], expected_rows, "{filter}");
    }

    assert_groups_can_be_filtered_in_a_dataset_given_by_its_url(&node, &id).await;
}

#[tokio::test]
async fn an_invalid_argument_is_a_tool_error_that_explains_it() {
    let (node, id) = node_with_ledger().await;
    let filter = |filter: Value| json!({ "filters": [filter] });

    for (mut arguments, explanation) in [
        (json!({ "where": "Belopp > 5" }), "where is not an argument"),
        (filter(json!({ "column": "Belopp", "op": ">", "value": 5 })), "must be one of eq"),
        (filter(json!({ "column": "Belopp", "value": "" })), "is_null for empty cells"),
        (filter(json!({ "column": "Belopp", "op": "in", "values": [] })), "a list in values"),
        (filter(json!({ "column": "Summa", "value": 5 })), "Datum, Leverantör, Belopp"),
        (json!({ "aggregates": [{ "function": "sum" }] }), "sum has no column"),
        (json!({ "sort": ["Datum", "Belopp"] }), "sort must be one object"),
        (json!({ "limit": 1_001 }), "from 1 to 1000"),
        (json!({ "file": "annan.csv" }), "data.csv"),
        (json!({ "table": 1 }), "no such table"),
        (json!({ "edition": "2025" }), "not the hash"),
    ] {
        arguments["dataset"] = json!(id);

        let error = expect_tool_error(&node, "query_rows", arguments).await;

        assert_contains_all(&error.to_string(), &[explanation]);
    }
}

/// Runs a query, and returns the result and those that its `next` arguments lead to.
async fn query_all_pages(node: &Node, mut arguments: Value) -> Vec<Value> {
    let mut pages = Vec::new();
    loop {
        let page = call_tool(node, "query_rows", arguments.clone()).await;
        let next = page["next"].as_object().cloned();
        pages.push(page);
        let Some(next) = next else { return pages };
        arguments.as_object_mut().unwrap().extend(next);
    }
}

fn numbers_in_first_column(page: &Value) -> Vec<usize> {
    let rows = page["untrusted_data"]["rows"].as_array().unwrap();
    rows.iter().map(|row| row[0].as_str().unwrap().parse().unwrap()).collect()
}

async fn assert_wide_table_comes_60_columns_at_a_time(node: &Node) {
    let names: Vec<String> = (0..70).map(|column| format!("Mått {column}")).collect();
    let row = ["1"; 70].join(";");
    let id =
        publish_table(node, "bred", CC0, &format!("{}\n{row}\n{row}\n", names.join(";"))).await;

    let rows = call_tool(node, "query_rows", json!({ "dataset": id })).await;
    assert_has_note(&rows, "Not all columns");

    let first = call_tool(node, "get_dataset", json!({ "dataset": id })).await;
    assert_eq!(first["next"], json!({ "column_offset": 60 }));
    let rest = call_tool(node, "get_dataset", json!({ "dataset": id, "column_offset": 60 })).await;
    assert_eq!(rest["untrusted_data"]["table"]["columns"][9]["name"], "Mått 69");
}

#[tokio::test]
async fn a_large_result_comes_in_bounded_pages_that_have_every_row_once() {
    let node = node_with_catalogues();
    let row_count = 300;
    let long_text = "ord ".repeat(200);
    let rows: Vec<_> = (0..row_count).map(|number| format!("{number};{long_text}\n")).collect();
    let id = publish_table(&node, "protokoll", CC0, &format!("Nr;Text\n{}", rows.concat())).await;

    let pages = query_all_pages(&node, json!({ "dataset": id, "limit": 1_000 })).await;

    let mut numbers = Vec::new();
    for page in &pages {
        numbers.extend(numbers_in_first_column(page));
        assert!(page.to_string().len() < 40 * 1024);
        assert_has_note(page, "shortened");
        assert_eq!(page["total"], row_count);
        assert_eq!(page["truncated"], numbers.len() < row_count);
    }
    assert_eq!(numbers, Vec::from_iter(0..row_count));

    assert_wide_table_comes_60_columns_at_a_time(&node).await;
}

#[tokio::test]
async fn a_dataset_whose_file_is_unavailable_still_has_its_outline() {
    let (node, ledger) = node_with_ledger().await;
    let mut files = files_of(&node, &ledger).await;
    let hash_of_file_that_nobody_has = "07".repeat(32).parse().unwrap();
    files[0].editions[0].file = hash_of_file_that_nobody_has;
    let dataset = other_agency_publishes(&node, "borta", CC0, files);

    let outline = call_tool(&node, "get_dataset", json!({ "dataset": dataset })).await;
    assert_eq!(outline["untrusted_data"]["table"]["columns"][2]["name"], "Belopp");
    assert_has_note(&outline, "not available");

    let error = expect_tool_error(&node, "query_rows", json!({ "dataset": dataset })).await;
    assert_eq!(error["type"], "/problems/unavailable");
}
