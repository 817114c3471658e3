//! A compressed edition is served, queried, trashed and restored like any other.

use dela_protocol::id::FileId;

use super::figure_cache::get_with;
use super::file_distributions::{publish_empty_dataset, upload_file};
use super::fixture::empty_node;
use super::requests::expect_json;
use super::{get, send_as_operator};

#[tokio::test]
async fn a_compressed_edition_keeps_its_bytes_ranges_and_rows() {
    let lines: Vec<String> =
        (0..40_000).map(|row| format!("Leverantör {row} i Provby AB;{}\n", row % 10)).collect();
    let first = format!("Namn;Belopp\n{}", lines.concat());
    let second = format!("{first}Sist AB;1\n");
    let [hash, newest] =
        [&first, &second].map(|text| FileId::from_bytes(blake3::hash(text.as_bytes()).into()));
    let node = empty_node();
    let id = publish_empty_dataset(&node, "reskontra").await;
    upload_file(&node, &id, "a.csv", "text/csv", &first).await;
    upload_file(&node, &id, "a.csv", "text/csv", &second).await;
    let path = format!("/dataset/{id}/file/a.csv?edition={hash}");
    // The ranges cover the whole file, the boundary at 1 MiB, the end, and a start beyond the end.
    let ranges =
        ["bytes=0-", "bytes=1048570-1048600", "bytes=-9", "bytes=1048576-", "bytes=9999999-"];
    let read_all = async || {
        let mut all = Vec::new();
        for range in ranges {
            let answer = get_with(&node, &path, &[("range", range)]).await;
            all.push((
                answer.status,
                answer.header("content-range").to_owned(),
                blake3::hash(&answer.body),
            ));
        }
        all
    };
    let plain = read_all().await;

    let files = node.app.publisher.files();
    files.compact(&hash, &|| false).unwrap();
    assert!(files.bytes_of(&hash) < first.len() as u64 / 4);
    assert_eq!(read_all().await, plain);
    let api = format!("/api/v1/datasets/{id}");
    let sum = expect_json(&get(&node, &format!("{api}/rows?Belopp__sum&_edition={hash}")).await);
    // The amounts 0 to 9 occur 4,000 times each.
    assert_eq!(sum["rows"][0]["Belopp__sum"], 180_000);

    // It becomes the newest again, and passes through the trash.
    files.compact(&hash, &|| false).unwrap();
    let call =
        async |method, path: &str| send_as_operator(&node, method, path, "text/plain", "").await;
    assert!(
        call("DELETE", &format!("{api}/files?name=a.csv&edition={newest}"))
            .await
            .status
            .is_success()
    );
    let contract = call("GET", &format!("{api}/contract?name=a.csv")).await.text();
    assert!(contract.contains("Belopp"), "the contract learns from it again: {contract}");
    assert_eq!(expect_json(&get(&node, &format!("{api}/rows")).await)["total"], 40_000);
    assert!(call("DELETE", &api).await.status.is_success());
    assert_eq!(call("GET", "/api/v1/trash/a.csv").await.text(), first);
    expect_json(&call("POST", "/api/v1/trash/a.csv/restore").await);
    assert_eq!(get(&node, &path).await.text(), first);
}

#[tokio::test]
async fn an_edition_is_named_by_a_prefix_of_its_hash() {
    let first = "Namn;Belopp\nBygg AB;1\n";
    let hash = blake3::hash(first.as_bytes()).to_string();
    let node = empty_node();
    let id = publish_empty_dataset(&node, "reskontra").await;
    upload_file(&node, &id, "a.csv", "text/csv", first).await;
    upload_file(&node, &id, "a.csv", "text/csv", &format!("{first}Taxi AB;2\n")).await;
    let api = format!("/api/v1/datasets/{id}");

    for path in ["rows?_edition=", "rows?_file=a.csv&_edition=", "changes?_since="] {
        let whole = get(&node, &format!("{api}/{path}{hash}")).await;
        let short = get(&node, &format!("{api}/{path}{hash:.8}")).await;
        assert_eq!(expect_json(&short), expect_json(&whole), "{path}");
    }

    // A prefix needs at least 8 digits.
    assert_eq!(get(&node, &format!("{api}/rows?_edition={hash:.7}")).await.status, 400);
    assert_eq!(get(&node, &format!("{api}/rows?_edition=00000000")).await.status, 410);
}
