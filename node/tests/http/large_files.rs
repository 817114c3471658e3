//! Files at the size limit, and tables that are too large to be loaded whole.

use std::fmt::Write as _;
use std::fs::{self, File};

use axum::body::Body;
use axum::http::{Request, StatusCode};
use dela_protocol::api::{DatasetView, Problem};
use dela_protocol::id::EntityId;
use dela_protocol::limits::SHARED_FILE_BYTES_MAX;
use dela_protocol::record::Statement;
use dela_protocol::table_schema::FileSchemas;
use dela_tables::limits::LOADED_BYTES_MAX;
use serde_json::{Value, json};

use super::fixture::{TOKEN, node_with_catalogues};
use super::requests::put_csv;
use super::share::Browser;
use super::{find_dataset_id, get, send};

const ROWS: u64 = 2_000;

/// Returns a table whose long texts make it too large to load.
fn large_table() -> String {
    let text = "x".repeat(usize::try_from(LOADED_BYTES_MAX / ROWS).unwrap());
    let mut file = String::from("Ort;Belopp;Text\n");
    for row in 1..=ROWS {
        let place = if row == 900 { "Totalt".to_owned() } else { format!("Provby {row}") };
        writeln!(file, "{place};{row};{text} {row}").unwrap();
    }
    file
}

#[tokio::test]
async fn a_file_beyond_the_limit_is_refused_by_its_declared_length() {
    let node = node_with_catalogues();
    let dataset = find_dataset_id(&node, "badplatser").await;
    for (path, header) in [
        (&*format!("/api/v1/datasets/{dataset}/files?name=a.csv"), "content-length"),
        ("/api/v1/previews?name=a.csv", "content-length"),
        ("/api/v1/uploads", "upload-length"),
    ] {
        let request = Request::post(path).header("authorization", format!("Bearer {TOKEN}"));
        let request = request.header(header, SHARED_FILE_BYTES_MAX + 1);
        let problem: Problem =
            send(&node.router, request.body(Body::empty()).unwrap()).await.json();
        assert_eq!(problem.status, 413, "{path}");
        assert!(problem.detail.contains("1 GiB") && problem.hint.unwrap().contains("split"));
    }

    // The web form has the same limit.
    let browser = Browser::sign_in(&node).await;
    for (language, reason) in [("sv", "större än 1 GB"), ("en", "the limit of 1 GiB")] {
        let page = browser.announce_file(&dataset, language, SHARED_FILE_BYTES_MAX + 4_096).await;
        assert_eq!(page.status, StatusCode::PAYLOAD_TOO_LARGE);
        assert!(page.text().contains(reason), "{}", page.text());
    }
    assert_eq!(node.files_in("files"), 0);
}

#[tokio::test]
async fn a_table_that_is_too_large_to_load_is_reviewed_and_corrected() {
    let node = node_with_catalogues();
    let dataset = find_dataset_id(&node, "badplatser").await;
    put_csv(&node, &dataset, "a.csv", "Ort;Belopp;Text\nProvby;1;a\n").await;
    let browser = Browser::sign_in(&node).await;
    let sent = browser.send_file(&dataset, "a.csv", &large_table()).await;
    let preview = browser.follow(&sent).await.text();
    assert!(preview.contains("too large to compare") && preview.contains("Provby 1<"), "{preview}");

    let review = "/share/files/review?lang=en";
    let fields = [
        ("dataset", &*dataset),
        ("do", "columns"),
        ("c0-name", "Ort"),
        ("c0-total", "provby 1999"),
    ];
    let page = browser.follow(&browser.post(review, &fields).await).await.text();
    assert!(page.contains("class=\"done\""), "{page}");

    for (view, texts) in [
        ("layout", ["name=\"header\"", "Provby 2000 · 2000"]),
        ("column-0", [">Totalt", ">Provby 1999"]),
    ] {
        let button = format!("go:view={view}");
        let opened = browser.post(review, &[("dataset", &*dataset), ("do", &button)]).await;
        let page = browser.follow(&opened).await.text();
        for text in texts {
            assert!(page.contains(text), "{text} is missing from {page}");
        }
    }
}

#[tokio::test]
async fn a_table_that_the_release_stored_but_could_not_query_is_rebuilt() {
    let node = node_with_catalogues();
    let dataset = find_dataset_id(&node, "badplatser").await;
    put_csv(&node, &dataset, "a.csv", "Ort;Belopp;Text\nProvby;1;a\n").await;
    let report: Value = put_csv(&node, &dataset, "a.csv", &large_table()).await.json();
    assert_eq!(report["schemas"][0]["fields"][1]["name"], "Belopp");
    assert!(report["warnings"].as_array().unwrap().iter().any(|one| one["rule"] == "not-compared"));

    // Release 0.1.0 signed no schema, and refused to load a stored table above 32 MiB.
    let schemas = FileSchemas::iri(&dataset.parse::<EntityId>().unwrap(), "a.csv");
    node.world().publish(true, &[Statement::withdraw(&schemas, "")]);

    // The stored tables are replaced by a file of that kind: the length of a JSON head in four
    // bytes, the head, and a table that is as large as the limit.
    let view: DatasetView = get(&node, &format!("/api/v1/datasets/{dataset}")).await.json();
    let edition = &view.files[0].editions[0];
    let head = json!({
        "tables": edition.tables, "findings": [], "refusal": null, "lengths": [LOADED_BYTES_MAX],
    });
    let head = head.to_string();
    let length = u32::try_from(head.len()).unwrap();
    let path = node.dir.path().join(format!("files/{}.tables", edition.file));
    fs::write(&path, [&length.to_be_bytes()[..], head.as_bytes()].concat()).unwrap();
    let stored = File::options().write(true).open(path).unwrap();
    stored.set_len(4 + u64::from(length) + LOADED_BYTES_MAX).unwrap();

    let path = format!("/api/v1/datasets/{dataset}/rows?_sort_desc=Belopp&_limit=1");
    let page: Value = get(&node, &path).await.json();
    let names: Vec<&Value> =
        page["columns"].as_array().unwrap().iter().map(|it| &it["name"]).collect();
    assert_eq!(json!(names), json!(["Ort", "Belopp", "Text"]));
    assert_eq!((&page["total"], &page["rows"][0]["Belopp"]), (&json!(ROWS), &json!(ROWS)));
}
