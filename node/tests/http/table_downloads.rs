//! Grouped results and complete downloads from `/api/v1/datasets/{id}/rows`.

use std::fmt::Write as _;
use std::net::SocketAddr;

use axum::body::Body;
use axum::http::{Request, StatusCode, Version};
use axum::response::Response;
use dela_node::http::ClientAddress;
use dela_protocol::api::Problem;
use dela_tables::{Hint, Table};
use futures::StreamExt as _;
use serde_json::json;
use tower::ServiceExt as _;

use super::fixture::{Node, node_with_catalogues};
use super::requests::{
    assert_contains, assert_status, expect_json, get_json, get_page, get_with_headers,
    problem_hint, put_csv, remove_file, request_with_headers,
};
use super::{Answer, find_dataset_id, get, send};

const INVOICES: &str = "Kommunkod;Leverantör;Datum;Belopp\n0164;=Alfa;2026-01-05;0,10\n\
    0164;Beta;2026-01-20;1 200,50\n0164;=Alfa;2026-02-01;0,20\n";

/// Returns a table whose column `Halt` counts from 0. It has more cells than are written at once.
fn table_of_60_000_rows() -> String {
    let mut text = String::from("Station;Halt\n");
    for row in 0..60_000 {
        writeln!(text, "Station nummer {};{row}", row % 40).unwrap();
    }
    text
}

async fn own_dataset_id(node: &Node) -> String {
    find_dataset_id(node, &format!("luftkvalitet&kind=dataset&agency={}", node.own)).await
}

/// Shares a table as an edition of `a.csv`, and returns the path of its rows.
async fn share_as_a_csv(node: &Node, table: &str) -> String {
    let id = own_dataset_id(node).await;
    put_csv(node, &id, "a.csv", table).await;
    format!("/api/v1/datasets/{id}/rows")
}

/// Parses a download in any format, and returns its first table.
fn parse_table(answer: &Answer) -> Table {
    assert_status(answer, StatusCode::OK);
    dela_tables::read(&answer.body, Hint::default()).unwrap().remove(0)
}

/// Starts a download from this socket address, and returns the response with its body unread.
async fn start_download_from(node: &Node, client: &str, path: &str) -> Response {
    let client = ClientAddress(client.parse::<SocketAddr>().unwrap());
    let request = Request::get(path).header("host", "localhost").extension(client);
    node.router.clone().oneshot(request.body(Body::empty()).unwrap()).await.unwrap()
}

#[tokio::test]
async fn rows_are_grouped_and_summed_with_their_totals() {
    let node = node_with_catalogues();
    let invoices = "Kommunkod;Leverantör;Datum;Belopp\n\
                    0164;=Alfa;2026-01-05;0,10\n\
                    0164;Beta;2026-01-20;1 200,50\n\
                    0164;=Alfa;2026-02-01;0,20\n";
    let rows = share_as_a_csv(&node, invoices).await;
    let by_supplier =
        format!("{rows}?Leverant%C3%B6r__groupby&Belopp__sum&__count&_sort=Belopp__sum");

    let first_group = get(&node, &format!("{by_supplier}&_limit=1")).await;
    let page = expect_json(&first_group);
    assert_eq!(page["rows"], json!([{ "Leverantör": "=Alfa", "Belopp__sum": 0.3, "__count": 2 }]));
    assert_eq!(page["total"], 2);
    assert_eq!(page["matching_rows"], 3);
    assert_eq!(page["totals"], json!({ "Belopp__sum": 1200.8, "__count": 3 }));
    assert_eq!(page["warnings"], json!([]));
    assert_eq!(page["notes"][0]["code"], "sum-unconfirmed");
    assert_contains(first_group.header("link"), "_after=1");

    let csv = get_page(&node, &format!("{by_supplier}&_format=csv")).await;
    assert_eq!(csv, "Leverantör,Belopp__sum,__count\r\n'=Alfa,0.30,2\r\nBeta,1200.50,1\r\n");

    let ungrouped = get_json(&node, &rows).await;
    assert_eq!(ungrouped.get("matching_rows"), None);
}

#[tokio::test]
async fn a_download_has_all_rows_of_a_long_table_unless_it_has_a_limit() {
    let node = node_with_catalogues();
    // The column Halt counts the rows from 0.
    let rows = share_as_a_csv(&node, &table_of_60_000_rows()).await;

    for format in ["csv", "csv-semicolon", "jsonl", "parquet", "xlsx"] {
        let download = get(&node, &format!("{rows}?_sort_desc=Halt&_format={format}")).await;
        assert_eq!(download.header("x-total-count"), "60000");
        assert_eq!(download.header("link"), "", "there is no next page");
        let table = parse_table(&download);
        assert_eq!(table.rows(), 60_000, "{format}");
        assert_eq!(table.column("Halt").unwrap().value(0), "59999", "{format}");
    }

    let limited = get(&node, &format!("{rows}?_format=jsonl&_limit=2&_after=1")).await;
    assert_eq!(limited.text().lines().count(), 2);
    assert_contains(limited.header("link"), "_after=3");
}

#[tokio::test]
async fn a_client_can_tell_a_whole_download_from_an_interrupted_one() {
    let node = node_with_catalogues();
    let rows = share_as_a_csv(&node, &table_of_60_000_rows()).await;
    let path = format!("{rows}?_format=jsonl");

    // HTTP/1.0 has no chunks, so it needs a length.
    let old_request = Request::get(&path).version(Version::HTTP_10).body(Body::empty()).unwrap();
    let over_http_1_0 = send(&node.router, old_request).await;
    assert_eq!(over_http_1_0.header("content-length"), over_http_1_0.body.len().to_string());
    assert_eq!(over_http_1_0.text().lines().count(), 60_000);

    let head = request_with_headers(&node, "HEAD", &path, &[]).await;
    assert_eq!(head.header("x-total-count"), "60000");
    assert_eq!(head.header("content-length"), "");

    // A streamed download ends with an error if the node stops.
    let streamed = start_download_from(&node, "127.0.0.1:1", &path).await;
    let mut chunks = streamed.into_body().into_data_stream();
    let before_stop = chunks.next().await.unwrap();
    node.stop.cancel();
    let after_stop = chunks.next().await.unwrap();
    assert!(before_stop.is_ok());
    assert!(after_stop.is_err());
}

#[tokio::test]
async fn a_client_has_at_most_three_large_downloads_at_a_time() {
    let node = node_with_catalogues();
    let rows = share_as_a_csv(&node, &table_of_60_000_rows()).await;
    let large = format!("{rows}?_format=csv");
    let small = format!("{rows}?_format=csv&_limit=5");
    let busy_client = "127.0.0.1:1";
    let other_client = "127.0.0.2:1";

    // A response counts as a running download until it is read or dropped.
    let mut running = Vec::new();
    for client in [busy_client, busy_client, busy_client, other_client] {
        let download = start_download_from(&node, client, &large).await;
        assert_eq!(download.status(), StatusCode::OK);
        running.push(download);
    }
    let small_status = start_download_from(&node, busy_client, &small).await.status();
    assert_eq!(small_status, StatusCode::OK);

    // With the clock paused, the wait for a free place times out at once.
    tokio::time::pause();
    let fourth = start_download_from(&node, busy_client, &large).await;
    tokio::time::resume();
    assert_eq!(fourth.status(), StatusCode::SERVICE_UNAVAILABLE);

    drop(running);
    let retried = start_download_from(&node, busy_client, &large).await;
    assert_eq!(retried.status(), StatusCode::OK);
}

async fn assert_head_ranges_and_conditions_work(node: &Node, path: &str, whole: &Answer) {
    let head = request_with_headers(node, "HEAD", path, &[]).await;
    assert_eq!(head.header("content-length"), whole.body.len().to_string());

    let etag = whole.header("etag");
    let range = ("range", "bytes=-4");
    let end = get_with_headers(node, path, &[range, ("if-range", etag), ("if-match", etag)]).await;
    assert_status(&end, StatusCode::PARTIAL_CONTENT);
    assert_eq!(end.text(), "PAR1", "every Parquet file ends with these four bytes");

    let stale_range = get_with_headers(node, path, &[range, ("if-range", "\"x\"")]).await;
    assert_eq!(stale_range.body, whole.body);
    let unchanged = get_with_headers(node, path, &[("if-none-match", etag)]).await;
    assert_status(&unchanged, StatusCode::NOT_MODIFIED);
}

#[tokio::test]
async fn the_parquet_export_is_one_stable_file_until_its_table_changes() {
    let node = node_with_catalogues();
    let rows = share_as_a_csv(&node, INVOICES).await;
    let by_extension = format!("{rows}.parquet");
    let by_query = format!("{rows}?_format=parquet");

    let (export, concurrent) = tokio::join!(get(&node, &by_extension), get(&node, &by_query));
    assert_eq!(concurrent.body, export.body);
    assert_eq!(node.files_in("exports"), 1);
    let table = parse_table(&export);
    assert_eq!(table.column("Kommunkod").unwrap().value(0), "0164", "a code keeps its zero");
    assert_head_ranges_and_conditions_work(&node, &by_extension, &export).await;

    std::fs::remove_dir_all(node.dir.path().join("exports")).unwrap();
    let rebuilt = get(&node, &by_extension).await;
    assert_eq!(rebuilt.header("etag"), export.header("etag"));
    assert_eq!(rebuilt.body, export.body);

    share_as_a_csv(&node, &INVOICES.replace("Beta", "Gamma")).await;
    let range_of_old_export = [("range", "bytes=-4"), ("if-match", export.header("etag"))];
    let outdated = get_with_headers(&node, &by_extension, &range_of_old_export).await;
    assert_status(&outdated, StatusCode::PRECONDITION_FAILED);

    remove_file(&node, &own_dataset_id(&node).await, "a.csv").await;
    assert_eq!(node.files_in("exports"), 0);
}

#[tokio::test]
async fn a_workbook_has_the_cells_unchanged_or_is_refused() {
    let node = node_with_catalogues();
    let invoices = "Kommunkod;Leverantör;Datum;Belopp\n\
                    0164;=Alfa;2026-01-05;0,10\n\
                    0164;Beta;2026-01-20;1 200,50\n\
                    0164;=Alfa;2026-02-01;0,20\n";
    let rows = share_as_a_csv(&node, invoices).await;

    let workbook = get(&node, &format!("{rows}?_format=xlsx")).await;
    assert!(workbook.header("content-disposition").ends_with("a.xlsx"));
    let table = parse_table(&workbook);
    let first_row: Vec<&str> = table.row(0).collect();
    assert_eq!(first_row[..3], ["0164", "=Alfa", "2026-01-05"]);

    // A cell in Excel holds at most 32,767 characters.
    share_as_a_csv(&node, &invoices.replace("Beta", &"b".repeat(32_768))).await;
    let refused = get(&node, &format!("{rows}?_format=xlsx")).await;
    assert_status(&refused, StatusCode::BAD_REQUEST);
    assert_contains(&refused.json::<Problem>().detail, "Leverantör");
    assert_contains(&problem_hint(&refused), "parquet");
}
