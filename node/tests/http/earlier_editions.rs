//! A compressed edition is served, queried, trashed and restored like any other.

use axum::http::StatusCode;
use dela_protocol::id::FileId;

use super::file_distributions::publish_empty_dataset;
use super::fixture::{Node, empty_node};
use super::requests::{expect_json, file_id, get_with_headers, put_csv, request_as_operator};
use super::{assert_contains, get};

/// Returns a ledger of over 1 MiB, in which the amounts 0 to 9 occur 4,000 times each.
fn ledger_of_40_000_rows() -> String {
    let rows: Vec<String> =
        (0..40_000).map(|row| format!("Leverantör {row} i Provby AB;{}\n", row % 10)).collect();
    format!("Namn;Belopp\n{}", rows.concat())
}

/// Returns the status, `Content-Range` and hash of the responses to requests for several ranges.
async fn read_ranges(node: &Node, path: &str) -> Vec<(StatusCode, String, blake3::Hash)> {
    // The ranges cover the whole file, the boundary at 1 MiB, the end, and a start beyond the end.
    let ranges =
        ["bytes=0-", "bytes=1048570-1048600", "bytes=-9", "bytes=1048576-", "bytes=9999999-"];
    let mut responses = Vec::new();
    for range in ranges {
        let answer = get_with_headers(node, path, &[("range", range)]).await;
        let content_range = answer.header("content-range").to_owned();
        responses.push((answer.status, content_range, blake3::hash(&answer.body)));
    }
    responses
}

/// Compresses a stored edition, and returns its size on disk.
fn compress_edition(node: &Node, edition: &FileId) -> u64 {
    let files = node.app.publisher.files();
    files.compact(edition, &|| false).unwrap();
    files.bytes_of(edition)
}

#[tokio::test]
async fn a_compressed_edition_behaves_like_any_other() {
    let node = empty_node();
    let id = publish_empty_dataset(&node, "reskontra").await;
    let old_csv = ledger_of_40_000_rows();
    let new_csv = format!("{old_csv}Sist AB;1\n");
    put_csv(&node, &id, "a.csv", &old_csv).await;
    put_csv(&node, &id, "a.csv", &new_csv).await;
    let old_edition = file_id(&old_csv);
    let download = format!("/dataset/{id}/file/a.csv?edition={old_edition}");
    let uncompressed_ranges = read_ranges(&node, &download).await;

    let compressed_bytes = compress_edition(&node, &old_edition);

    assert!(compressed_bytes < old_csv.len() as u64 / 4);
    assert_eq!(read_ranges(&node, &download).await, uncompressed_ranges);
    let sum =
        get(&node, &format!("/api/v1/datasets/{id}/rows?Belopp__sum&_edition={old_edition}")).await;
    assert_eq!(expect_json(&sum)["rows"][0]["Belopp__sum"], 180_000, "the mean amount is 4.5");

    compress_edition(&node, &old_edition);
    assert_old_edition_is_current_after_deleting(&node, &id, file_id(&new_csv)).await;
    assert_file_survives_the_trash(&node, &id, &old_csv).await;
    assert_eq!(get(&node, &download).await.text(), old_csv);
}

async fn assert_old_edition_is_current_after_deleting(node: &Node, id: &str, newest: FileId) {
    let dataset = format!("/api/v1/datasets/{id}");
    let edition = format!("{dataset}/files?name=a.csv&edition={newest}&trash=false");
    let deletion = request_as_operator(node, "DELETE", &edition).await;
    assert!(deletion.status.is_success());

    let contract =
        request_as_operator(node, "GET", &format!("{dataset}/contract?name=a.csv")).await;
    assert_contains(&contract.text(), "Belopp");
    assert_eq!(expect_json(&get(node, &format!("{dataset}/rows")).await)["total"], 40_000);
}

async fn assert_file_survives_the_trash(node: &Node, id: &str, content: &str) {
    let withdrawal = request_as_operator(node, "DELETE", &format!("/api/v1/datasets/{id}")).await;
    assert!(withdrawal.status.is_success());
    assert_eq!(request_as_operator(node, "GET", "/api/v1/trash/a.csv").await.text(), content);
    expect_json(&request_as_operator(node, "POST", "/api/v1/trash/a.csv/restore").await);
}

#[tokio::test]
async fn an_edition_is_named_by_eight_digits_of_its_hash() {
    let node = empty_node();
    let id = publish_empty_dataset(&node, "reskontra").await;
    let first = "Namn;Belopp\nBygg AB;1\n";
    put_csv(&node, &id, "a.csv", first).await;
    put_csv(&node, &id, "a.csv", &format!("{first}Taxi AB;2\n")).await;
    let hash = file_id(first).to_string();
    let dataset = format!("/api/v1/datasets/{id}");

    for query in ["rows?_edition=", "rows?_file=a.csv&_edition=", "changes?_since="] {
        let by_hash = get(&node, &format!("{dataset}/{query}{hash}")).await;
        let by_prefix = get(&node, &format!("{dataset}/{query}{}", &hash[..8])).await;
        assert_eq!(expect_json(&by_prefix), expect_json(&by_hash), "{query}");
    }

    let too_short = get(&node, &format!("{dataset}/rows?_edition={}", &hash[..7])).await;
    assert_eq!(too_short.status, StatusCode::BAD_REQUEST);
    let unknown = get(&node, &format!("{dataset}/rows?_edition=00000000")).await;
    assert_eq!(unknown.status, StatusCode::GONE);
}
