//! A result names its edition, its pages stay on it, and no part of a query is dropped silently.

use super::*;
use crate::http::ckan::first_resource_id;
use crate::http::requests::{file_id, text_between};

#[tokio::test]
async fn the_next_page_stays_on_its_edition_in_every_interface() {
    let (node, dataset) = node_with_twenty_invoices().await;
    let old_edition = invoices_csv(0..200);
    upload(&node, &dataset, &old_edition).await;
    let csv = get(&node, &format!("{dataset}/rows.csv?_limit=10")).await;
    assert_eq!(csv.header("x-table-file"), "f.csv");
    assert_eq!(csv.header("x-table-edition"), file_id(&old_edition).to_string());
    let links = next_link_of_each_interface(&node, &dataset).await;

    upload(&node, &dataset, &invoices_csv(500..700)).await;

    for link in &links {
        let next_page = get(&node, link).await.text();
        assert!(next_page.contains("F19"), "{link} lacks the old invoices");
        assert!(!next_page.contains("F519"), "{link} has the new invoices");
    }

    try_remove_file(&node, &dataset).await;
    assert_eq!(get(&node, &links[0]).await.status, 410);
}

/// Returns links to a later page of a table, the first of them from Dela's own API.
async fn next_link_of_each_interface(node: &Node, dataset: &str) -> Vec<String> {
    let id = id_of(dataset);
    let resource = first_resource_id(node, id).await;
    let datastore = format!("/api/3/action/datastore_search?resource_id={resource}&limit=10");

    let mut links = Vec::new();
    for (path, pointer) in [
        (&format!("{dataset}/rows?_limit=10"), "/next"),
        (&format!("/rowstore/dataset/{id}?_limit=10"), "/next"),
        (&datastore, "/result/_links/next"),
    ] {
        let page = get_json(node, path).await;
        links.push(page.pointer(pointer).unwrap().as_str().unwrap().to_owned());
    }

    let first = get_json(node, &format!("{datastore}&include_next_page=true")).await;
    let next_page = &first["result"]["next_page"];
    for filters in [json!(next_page), json!({"$and": [{"belopp": {"gt": 0}}, next_page]})] {
        links.push(format!("{datastore}&filters={}", filters.to_string().replace('"', "%22")));
    }

    let csv = get(node, &format!("{dataset}/rows.csv?_limit=10")).await;
    links.push(text_between(csv.header("link"), "<", ">").to_owned());
    let page = get(node, &format!("/dataset/{id}/table?_sort_desc=belopp&_after=100")).await;
    links.push(text_between(&page.text(), "rel=\"next\" href=\"", "#").replace("&amp;", "&"));
    links
}

#[tokio::test]
async fn a_new_schema_ends_paging_and_changes_the_entity_tag() {
    let (node, dataset) = node_with_twenty_invoices().await;
    let first_page = get_json(&node, &format!("{dataset}/rows?_limit=10")).await;
    let mut cached = Vec::new();
    for endpoint in ["rows", "rows.csv", "rows.parquet"] {
        let path = format!("{dataset}/{endpoint}?namn=F1");
        let tag = get(&node, &path).await.header("etag").to_owned();
        assert_eq!(get_with_headers(&node, &path, &[("if-none-match", &tag)]).await.status, 304);
        cached.push((path, tag));
    }

    change_schema(&node, &dataset).await;

    let next_page = get(&node, first_page["next"].as_str().unwrap()).await;
    assert_eq!(next_page.status, 410);
    for (path, tag) in cached {
        assert_eq!(get_with_headers(&node, &path, &[("if-none-match", &tag)]).await.status, 200);
    }
}

#[tokio::test]
async fn no_part_of_a_query_is_dropped_silently() {
    // The rows have `namn` F0 to F19, and `belopp` 0 to 19.
    let (node, dataset) = node_with_twenty_invoices().await;

    for (query, total, warnings, status_if_strict) in [
        ("belopp__differs=0+and+belopp%3C10", 20, vec!["filter-unmatched"], 409),
        ("belopp__in=1,fyra", 1, vec!["filter-unmatched"], 409),
        ("namn__differs='F1'", 20, vec!["filter-unmatched"], 409),
        ("namn__differs=F1,F2", 20, vec!["filter-unmatched"], 409),
        ("namn=F1&namn=F2", 0, vec!["filters-conflict"], 409),
        ("namn__isnull=false", 20, vec![], 200),
        ("namn=F77&belopp=77&_sort=&_format=", 0, vec![], 200),
    ] {
        let page = get_json(&node, &format!("{dataset}/rows?{query}")).await;
        assert_eq!(page["total"], total, "{query}");
        assert_eq!(field_of_each(&page["warnings"], "code"), warnings, "{query}");

        let strict = get(&node, &format!("{dataset}/rows?{query}&_strict")).await;
        assert_eq!(strict.status, status_if_strict, "{query}");
    }

    for invalid in ["rows?_file=f.csv&_file=g.csv", "rows.csv?_format=xlsx", "rows?_strict=maybe"] {
        assert_eq!(get(&node, &format!("{dataset}/{invalid}")).await.status, 400, "{invalid}");
    }
    let no_rows = get_json(&node, &format!("{dataset}/rows?_limit=0")).await;
    assert_eq!(no_rows["next"], Value::Null);
}
