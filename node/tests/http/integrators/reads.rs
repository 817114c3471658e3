//! A result names its edition, its pages stay on it, and no part of a query is dropped silently.

use super::*;
use crate::http::requests::text_between;

#[tokio::test]
async fn the_next_page_stays_on_its_edition_in_every_interface() {
    let (node, dataset) = node_with_table().await;
    expect_json(&share(&node, &dataset, &invoices(0..200), &[]).await);
    let id = dataset.rsplit('/').next().unwrap();
    let package = read(&node, &format!("/api/3/action/package_show?id={id}")).await;
    let resource = each(&package["result"]["resources"], "id")[0];

    // Each interface gives a link to a later page of the edition with the rows F0 to F199.
    let mut links = Vec::new();
    for (path, next) in [
        (format!("{dataset}/rows?_limit=10"), "/next"),
        (format!("/rowstore/dataset/{id}?_limit=10"), "/next"),
        (
            format!("/api/3/action/datastore_search?resource_id={resource}&limit=10"),
            "/result/_links/next",
        ),
    ] {
        links.push(read(&node, &path).await.pointer(next).unwrap().as_str().unwrap().to_owned());
    }
    let search = format!("/api/3/action/datastore_search?resource_id={resource}&limit=10");
    let first = read(&node, &format!("{search}&include_next_page=true")).await;
    let next_page = &first["result"]["next_page"];
    for filters in [json!(next_page), json!({"$and": [{"belopp": {"gt": 0}}, next_page]})] {
        links.push(format!("{search}&filters={}", filters.to_string().replace('"', "%22")));
    }
    let csv = get(&node, &format!("{dataset}/rows.csv?_limit=10")).await;
    assert_eq!(csv.header("x-table-file"), "f.csv");
    assert_eq!(
        csv.header("x-table-edition"),
        blake3::hash(invoices(0..200).as_bytes()).to_string()
    );
    links.push(text_between(csv.header("link"), "<", ">").to_owned());
    let page = get(&node, &format!("/dataset/{id}/table?_sort_desc=belopp&_after=100")).await;
    links.push(text_between(&page.text(), "rel=\"next\" href=\"", "#").replace("&amp;", "&"));

    // The links still lead to the old rows when a new edition has replaced them all.
    expect_json(&share(&node, &dataset, &invoices(500..700), &[]).await);
    for link in &links {
        let next = get(&node, link).await;
        assert!(next.text().contains("F19") && !next.text().contains("F519"), "{link}");
    }

    request_as_operator(&node, "DELETE", &format!("{dataset}/files?name=f.csv")).await;
    assert_eq!(get(&node, &links[0]).await.status, 410);
}

#[tokio::test]
async fn a_new_schema_ends_paging_and_changes_the_entity_tag() {
    let (node, dataset) = node_with_table().await;
    let next = read(&node, &format!("{dataset}/rows?_limit=10")).await["next"].take();
    let mut copies = Vec::new();
    for endpoint in ["rows", "rows.csv", "rows.parquet"] {
        let path = format!("{dataset}/{endpoint}?namn=F1");
        let tag = get(&node, &path).await.header("etag").to_owned();
        assert_eq!(get_with_headers(&node, &path, &[("if-none-match", &tag)]).await.status, 304);
        copies.push((path, tag));
    }
    change_schema(&node, &dataset).await;
    assert_eq!(get(&node, next.as_str().unwrap()).await.status, 410);
    for (path, tag) in copies {
        assert_eq!(get_with_headers(&node, &path, &[("if-none-match", &tag)]).await.status, 200);
    }
}

#[tokio::test]
async fn each_part_of_a_query_is_applied_refused_or_named_in_a_warning() {
    let (node, dataset) = node_with_table().await;
    // The table has the twenty rows F0 to F19, with the amounts 0 to 19.
    for (query, total, warnings) in [
        ("belopp__differs=0+and+belopp%3C10", 20, vec!["filter-unmatched"]),
        ("belopp__in=1,fyra", 1, vec!["filter-unmatched"]),
        ("namn__differs='F1'", 20, vec!["filter-unmatched"]),
        ("namn__differs=F1,F2", 20, vec!["filter-unmatched"]),
        ("namn=F1&namn=F2", 0, vec!["filters-conflict"]),
        ("namn=", 20, vec!["parameter-ignored"]),
        ("_sort=namn&_sort_desc=belopp", 20, vec!["parameter-ignored"]),
        ("belopp__sort=down", 20, vec!["parameter-ignored"]),
        ("namn__isnull=false", 20, vec![]),
        ("namn=F77&belopp=77&_sort=&_format=", 0, vec![]),
    ] {
        let path = format!("{dataset}/rows?{query}");
        let page = read(&node, &path).await;
        assert_eq!(
            (&page["total"], &each(&page["warnings"], "code")),
            (&json!(total), &warnings),
            "{query}"
        );

        let strict = get(&node, &format!("{path}&_strict")).await;
        let is_accepted = warnings.iter().all(|code| *code == "parameter-ignored");
        assert_eq!(strict.status, if is_accepted { 200 } else { 409 }, "{query}");
    }

    for query in ["rows?_file=f.csv&_file=g.csv", "rows.csv?_format=xlsx", "rows?_strict=maybe"] {
        assert_eq!(get(&node, &format!("{dataset}/{query}")).await.status, 400, "{query}");
    }
    assert_eq!(read(&node, &format!("{dataset}/rows?_limit=0")).await["next"], Value::Null);
}
