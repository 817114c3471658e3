//! A distribution with several download URLs, and an API that is made from a download.

use serde_json::Value;

use super::*;
use crate::http::combined::add_specification;
use crate::http::requests::{assert_contains_all, expect_json};

/// Publishes a ledger with these distributions, fetches its links, and returns its combined rows.
async fn combined_rows(node: &Node, distributions: &str) -> Value {
    let specification = add_specification(node, "https://spec.example/ledger").await;
    let turtle = format!(
        "@prefix dcat: <http://www.w3.org/ns/dcat#> . @prefix dct: <http://purl.org/dc/terms/> .
         @prefix : <https://data.example/> .
         :bad a dcat:Dataset ; dct:title 'Badvatten'@sv ;
           dct:conformsTo <https://spec.example/ledger> ; dcat:distribution {distributions} ."
    );
    expect_json(&send_as_operator(node, "POST", "/api/v1/imports", "text/turtle", &turtle).await);
    turn(node, true).await;
    read(&node.link_reader, begin()).await;
    expect_json(&get(node, &format!("/api/v1/specifications/{specification}/rows")).await)
}

/// Serves a ledger with two rows for the month, and returns its URL.
fn serve_month(site: &Site, month: u32) -> String {
    let path = format!("/{month}/ledger.csv");
    let rows = [1, 2].map(|day| format!("{month}{day};2025-0{month}-0{day};Taxi AB;{day}0\n"));
    site.serve(&path, CSV, format!("id;datum;leverantör;belopp\n{}", rows.concat()));
    site.address(&path)
}

#[tokio::test]
async fn every_download_url_is_checked_fetched_and_exported() {
    let node = empty_node();
    let site = Site::start();
    let urls = [1, 2, 3].map(|month| serve_month(&site, month));
    let distribution = format!("[ dcat:downloadURL <{}> ]", urls.join(">, <"));
    assert_eq!(combined_rows(&node, &distribution).await["total"], 6);
    assert_eq!(links(&node).await.len(), 3);

    let id = dataset(&node).await.summary.id;
    for path in [
        "/data.json",
        "/catalog.rdf",
        &format!("/api/3/action/package_show?id={id}"),
        &format!("/dataset/{id}"),
    ] {
        assert_contains_all(&get(&node, path).await.text(), &urls.each_ref().map(String::as_str));
    }
}

#[tokio::test]
async fn a_file_and_its_outdated_api_count_once() {
    let node = empty_node();
    let site = Site::start();
    let api = "/rowstore/dataset/11111111-2222-4333-8444-555555555555";
    let row = serde_json::json!({ "id": "11", "datum": "2025-01-01", "leverantör": "Taxi AB", "belopp": "10" });
    let page = serde_json::json!({ "results": [row], "resultCount": 1, "limit": 100, "offset": 0 });
    for rest in ["", "?*", "/json", "/json?*"] {
        site.serve(&format!("{api}{rest}"), JSON, page.to_string());
    }
    let distributions = format!(
        ":csv, :api . :csv a dcat:Distribution ; dcat:downloadURL <{}> .
         :api a dcat:Distribution ; dct:source :csv ; dcat:accessURL <{}>",
        serve_month(&site, 1),
        site.address(api)
    );
    let rows = combined_rows(&node, &distributions).await;
    // The file has two rows, and the API has only the first of them.
    assert_eq!(rows["total"], 2);
    assert_eq!(rows["partial"], false);

    let view = dataset(&node).await;
    assert_eq!(view.files.len(), 2);
    let tables =
        expect_json(&get(&node, &format!("/api/v1/datasets/{}/tables", view.summary.id)).await);
    assert_eq!(tables["undecided"], serde_json::json!([]));
}
