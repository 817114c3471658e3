//! A distribution with several download URLs, and an API that is made from a download.

use super::*;
use crate::http::combined::add_specification;

/// Publishes a ledger with these distributions, fetches its links, and returns its combined rows.
async fn publish_and_combine(node: &Node, distributions: &str) -> Value {
    let specification = add_specification(node, "https://spec.example/ledger").await;
    let turtle = format!(
        "@prefix dcat: <http://www.w3.org/ns/dcat#> . @prefix dct: <http://purl.org/dc/terms/> .
         @prefix : <https://data.example/> .
         :bad a dcat:Dataset ; dct:title 'Badvatten'@sv ;
           dct:conformsTo <https://spec.example/ledger> ; dcat:distribution {distributions} ."
    );
    expect_json(&send_as_operator(node, "POST", "/api/v1/imports", "text/turtle", &turtle).await);
    turn_fetching_on(node).await;
    check_links(node, day(0)).await;
    expect_json(&get(node, &format!("/api/v1/specifications/{specification}/rows")).await)
}

/// Serves a ledger for the month, and returns its URL.
fn serve_two_rows_of_month(site: &Site, month: u32) -> String {
    let path = format!("/{month}/ledger.csv");
    let rows = [1, 2].map(|day| format!("{month}{day};2025-0{month}-0{day};Taxi AB;{day}0\n"));
    site.serve(&path, CSV, format!("id;datum;leverantör;belopp\n{}", rows.concat()));
    site.address(&path)
}

/// Serves a RowStore API, and returns its URL.
fn serve_api_with_first_row_of_january(site: &Site) -> String {
    let api = "/rowstore/dataset/11111111-2222-4333-8444-555555555555";
    let row = json!({ "id": "11", "datum": "2025-01-01", "leverantör": "Taxi AB", "belopp": "10" });
    let page = json!({ "results": [row], "resultCount": 1, "limit": 100, "offset": 0 });
    for rest in ["", "?*", "/json", "/json?*"] {
        site.serve(&format!("{api}{rest}"), JSON, page.to_string());
    }
    site.address(api)
}

#[tokio::test]
async fn every_download_url_of_a_distribution_is_used() {
    let node = empty_node();
    let site = Site::start();
    let [january, february, march] = [1, 2, 3].map(|month| serve_two_rows_of_month(&site, month));
    let distribution = format!("[ dcat:downloadURL <{january}>, <{february}>, <{march}> ]");

    let combined = publish_and_combine(&node, &distribution).await;

    assert_eq!(combined["total"], 3 * 2);
    assert_eq!(listed_links(&node).await.len(), 3);
    let id = dataset_id(&node).await;
    let ckan_package = format!("/api/3/action/package_show?id={id}");
    for export in ["/data.json", "/catalog.rdf", &ckan_package, &format!("/dataset/{id}")] {
        assert_contains_all(&get_page(&node, export).await, &[&january, &february, &march]);
    }
}

#[tokio::test]
async fn a_file_and_its_outdated_api_count_once() {
    let node = empty_node();
    let site = Site::start();
    let file = serve_two_rows_of_month(&site, 1);
    let api = serve_api_with_first_row_of_january(&site);
    let distributions = format!(
        ":csv, :api . :csv a dcat:Distribution ; dcat:downloadURL <{file}> .
         :api a dcat:Distribution ; dct:source :csv ; dcat:accessURL <{api}>"
    );

    let combined = publish_and_combine(&node, &distributions).await;

    assert_eq!(combined["total"], 2);
    assert_eq!(combined["partial"], false);
    assert_eq!(shared_file_names(&node).await.len(), 2);
    let tables = get(&node, &format!("/api/v1/datasets/{}/tables", dataset_id(&node).await)).await;
    assert_eq!(expect_json(&tables)["undecided"], json!([]));
}
