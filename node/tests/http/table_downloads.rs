//! Grouped results and complete downloads from `/api/v1/datasets/{id}/rows`.

use std::fmt::Write as _;
use std::net::SocketAddr;

use axum::body::Body;
use axum::http::{Request, StatusCode, Version};
use dela_node::http::ClientAddress;
use dela_protocol::api::Problem;
use dela_tables::{Hint, Table};
use futures::StreamExt as _;
use serde_json::{Value, json};
use tower::ServiceExt as _;

use super::fixture::{Node, node_with_catalogues};
use super::requests::get_with_headers;
use super::{Answer, find_dataset_id, get, send, send_as_operator};

const LEDGER: &str = "Kommunkod;Leverantör;Datum;Belopp\n0164;=Alfa;2026-01-05;0,10\n\
    0164;Beta;2026-01-20;1 200,50\n0164;=Alfa;2026-02-01;0,20\n";

/// The rows of [`long_file`]: more cells than are written at once.
const ROWS: usize = 60_000;

fn long_file() -> String {
    let mut text = String::from("Station;Halt\n");
    for row in 0..ROWS {
        writeln!(text, "Station nummer {};{row}", row % 40).unwrap();
    }
    text
}

/// Shares a file, and returns the path of its rows.
async fn share(node: &Node, file: &str) -> String {
    let id = find_dataset_id(node, &format!("luftkvalitet&kind=dataset&agency={}", node.own)).await;
    let path = format!("/api/v1/datasets/{id}/files?name=a.csv");
    let shared = send_as_operator(node, "POST", &path, "text/csv", file).await;
    assert_eq!(shared.status, StatusCode::OK, "{}", shared.text());
    format!("/api/v1/datasets/{id}/rows")
}

fn tables(answer: &Answer) -> Vec<Table> {
    assert_eq!(answer.status, StatusCode::OK, "{}", answer.text());
    dela_tables::read(&answer.body, Hint::default()).unwrap()
}

#[tokio::test]
async fn rows_are_grouped_and_summed_with_their_totals() {
    let node = node_with_catalogues();
    let rows = share(&node, LEDGER).await;
    let query = "Leverant%C3%B6r__groupby&Belopp__sum&__count&_sort=Belopp__sum";
    let answer = get(&node, &format!("{rows}?{query}&_limit=1")).await;
    let page: Value = answer.json();
    assert_eq!(page["rows"], json!([{ "Leverantör": "=Alfa", "Belopp__sum": 0.3, "__count": 2 }]));
    assert_eq!((&page["total"], &page["matching_rows"]), (&json!(2), &json!(3)));
    assert!(answer.header("link").contains("_after=1"));
    assert_eq!(
        (&page["warnings"], &page["notes"][0]["code"]),
        (&json!([]), &json!("sum-unconfirmed"))
    );
    assert_eq!(page["totals"], json!({ "Belopp__sum": 1200.8, "__count": 3 }));
    let csv = get(&node, &format!("{rows}?{query}&_format=csv")).await;
    assert_eq!(csv.text(), "Leverantör,Belopp__sum,__count\r\n=Alfa,0.30,2\r\nBeta,1200.50,1\r\n");
    assert!(get(&node, &rows).await.json::<Value>().get("matching_rows").is_none());
}

#[tokio::test]
async fn every_format_has_all_rows_of_a_long_table() {
    let node = node_with_catalogues();
    let rows = share(&node, &long_file()).await;
    for format in ["csv", "csv-semicolon", "jsonl", "parquet", "xlsx"] {
        let answer = get(&node, &format!("{rows}?_sort_desc=Halt&_format={format}")).await;
        assert_eq!((answer.header("x-total-count"), answer.header("link")), ("60000", ""));
        let table = tables(&answer).remove(0);
        assert_eq!(table.rows(), ROWS, "{format}");
        assert_eq!(table.column("Halt").unwrap().value(0), "59999", "{format}");
    }
    let page = get(&node, &format!("{rows}?_format=jsonl&_limit=2&_after=1")).await;
    assert_eq!(page.text().lines().count(), 2);
    assert!(page.header("link").contains("_after=3"));
}

#[tokio::test]
async fn a_download_is_aborted_when_the_node_stops_and_has_a_length_in_http_1_0() {
    let node = node_with_catalogues();
    let path = format!("{}?_format=jsonl", share(&node, &long_file()).await);
    let old = Request::get(&path).version(Version::HTTP_10).body(Body::empty()).unwrap();
    let old = send(&node.router, old).await;
    assert_eq!(old.header("content-length"), old.body.len().to_string());
    assert_eq!(old.text().lines().count(), ROWS);
    let head = send(&node.router, Request::head(&path).body(Body::empty()).unwrap()).await;
    assert_eq!((head.header("x-total-count"), head.header("content-length")), ("60000", ""));

    let request = Request::get(&path).body(Body::empty()).unwrap();
    let response = node.router.clone().oneshot(request).await.unwrap();
    let mut chunks = response.into_body().into_data_stream();
    assert!(chunks.next().await.unwrap().is_ok());
    node.stop.cancel();
    assert!(chunks.next().await.unwrap().is_err());
}

#[tokio::test]
async fn a_client_has_three_large_downloads_at_a_time() {
    let node = node_with_catalogues();
    let rows = share(&node, &long_file()).await;
    let start = |address: &str, query: &str| {
        let request =
            Request::get(format!("{rows}?_format=csv{query}")).header("host", "localhost");
        let client = ClientAddress(address.parse::<SocketAddr>().unwrap());
        node.router.clone().oneshot(request.extension(client).body(Body::empty()).unwrap())
    };
    let mut unread = Vec::new();
    // The unread responses keep their permits: three for one client, and one for another.
    for address in ["127.0.0.1:1", "127.0.0.1:1", "127.0.0.1:1", "127.0.0.2:1"] {
        unread.push(start(address, "").await.unwrap());
    }
    assert!(unread.iter().all(|response| response.status() == StatusCode::OK));
    // A small download needs no permit.
    assert_eq!(start("127.0.0.1:1", "&_limit=5").await.unwrap().status(), StatusCode::OK);
    // With the clock paused, the wait for a permit times out at once.
    tokio::time::pause();
    assert_eq!(start("127.0.0.1:1", "").await.unwrap().status(), StatusCode::SERVICE_UNAVAILABLE);
    tokio::time::resume();
    unread.clear();
    assert_eq!(start("127.0.0.1:1", "").await.unwrap().status(), StatusCode::OK);
}

#[tokio::test]
async fn the_whole_table_as_parquet_has_ranges_and_goes_with_its_file() {
    let node = node_with_catalogues();
    let rows = share(&node, LEDGER).await;
    let path = format!("{rows}.parquet");
    let by_format = format!("{rows}?_format=parquet");
    let (whole, same) = tokio::join!(get(&node, &path), get(&node, &by_format));
    assert_eq!(tables(&whole)[0].column("Kommunkod").unwrap().value(0), "0164");
    assert_eq!((&whole.body, node.files_in("exports")), (&same.body, 1));
    let head = send(&node.router, Request::head(&path).body(Body::empty()).unwrap()).await;
    assert_eq!(head.header("content-length"), whole.body.len().to_string());

    let tag = whole.header("etag");
    let range = ("range", "bytes=-4");
    let end = get_with_headers(&node, &path, &[range, ("if-range", tag), ("if-match", tag)]).await;
    // Every Parquet file ends with these four bytes.
    assert_eq!((end.status, end.text().as_str()), (StatusCode::PARTIAL_CONTENT, "PAR1"));
    assert_eq!(
        get_with_headers(&node, &path, &[range, ("if-range", "\"x\"")]).await.body,
        whole.body
    );
    let unchanged = get_with_headers(&node, &path, &[("if-none-match", tag)]).await;
    assert_eq!(unchanged.status, StatusCode::NOT_MODIFIED);

    // A lost export is rebuilt with the same bytes.
    std::fs::remove_dir_all(node.dir.path().join("exports")).unwrap();
    let again = get(&node, &path).await;
    assert_eq!((again.header("etag"), &again.body), (tag, &whole.body));

    share(&node, &LEDGER.replace("Beta", "Gamma")).await;
    let changed = get_with_headers(&node, &path, &[range, ("if-match", tag)]).await;
    assert_eq!(changed.status, StatusCode::PRECONDITION_FAILED);
    let file = rows.replace("/rows", "/files?name=a.csv");
    assert_eq!(
        send_as_operator(&node, "DELETE", &file, "text/plain", "").await.status,
        StatusCode::NO_CONTENT
    );
    assert_eq!(node.files_in("exports"), 0);
}

#[tokio::test]
async fn a_workbook_keeps_codes_and_refuses_a_cell_that_is_too_long() {
    let node = node_with_catalogues();
    let rows = share(&node, LEDGER).await;
    let answer = get(&node, &format!("{rows}?_format=xlsx")).await;
    assert!(answer.header("content-disposition").ends_with("a.xlsx"));
    let first: Vec<String> = tables(&answer)[0].row(0).map(str::to_owned).collect();
    assert_eq!(first[..3], ["0164", "=Alfa", "2026-01-05"]);

    // A cell in Excel holds at most 32,767 characters.
    share(&node, &LEDGER.replace("Beta", &"b".repeat(32_768))).await;
    let refused = get(&node, &format!("{rows}?_format=xlsx")).await;
    assert_eq!(refused.status, StatusCode::BAD_REQUEST);
    let problem: Problem = refused.json();
    assert!(problem.detail.contains("Leverantör") && problem.hint.unwrap().contains("parquet"));
}
