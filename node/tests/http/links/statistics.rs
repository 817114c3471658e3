//! Links to PxWeb servers: their routes, limits and languages, and the closing of version 1.

use core::pin::Pin;
use core::time::Duration;

use dela_protocol::api::LinkState;
use dela_protocol::edition::TableOutline;
use serde_json::{Value, json};

use super::super::fixture::{Node, empty_node};
use super::super::pxweb::{PxWeb, TABLE, TABLE_2};
use super::super::site::Site;
use super::super::{get, send_as_operator};
use super::{DAY, JSON, begin, dataset, links, publish, read, turn};

/// Publishes a link to a path on the server, and checks it once.
fn checked(server: &PxWeb, path: &str) -> Pin<Box<impl Future<Output = Node> + use<>>> {
    let address = format!("{}{path}", server.url);
    Box::pin(async move {
        let node = empty_node();
        publish(&node, &[address]).await;
        turn(&node, true).await;
        read(&node.link_reader, begin()).await;
        node
    })
}

async fn table(node: &Node) -> TableOutline {
    let view = dataset(node).await;
    let links = links(node).await;
    let file = view.files.first().unwrap_or_else(|| panic!("nothing is shared: {links:?}"));
    file.editions[0].tables[0].clone()
}

/// Returns the first link to a PxWeb server that has closed version 1, or null.
async fn closed(node: &Node) -> Value {
    let list: Value = send_as_operator(node, "GET", "/api/v1/links", JSON, "").await.json();
    list["closed_pxweb_links"][0].clone()
}

/// Returns the state of the health check for links, if there is one.
async fn health(node: &Node) -> Option<Value> {
    let report: Value = send_as_operator(node, "GET", "/api/v1/health", JSON, "").await.json();
    let check = report["checks"].as_array().unwrap().iter().find(|it| it["part"] == "links");
    check.map(|check| check["state"].clone())
}

#[tokio::test]
async fn version_1_is_read_under_any_application_name_or_route() {
    for path in
        ["/Halsodata/api/v1/sv/A_Data/halsa.px", "/api/v1/sv/stat/RV021", "/egen/rutt/halsa.px"]
    {
        // The table has 4 regions, 2 sexes and 3 years, and a request may have 1,000 cells.
        let node = checked(&PxWeb::start(3, 1_000), path).await;
        let table = table(&node).await;
        assert_eq!((table.rows, &*table.columns[2].name), (24, "år"), "{path}");
    }
}

#[tokio::test]
async fn a_description_or_a_folder_is_never_shared() {
    let node = empty_node();
    let site = Site::start();
    let server = PxWeb::start(3, 1_000);
    let variables = json!([{ "code": "a", "text": "a", "values": ["1"], "valueTexts": ["1"] }]);
    site.serve("/kopia.json", JSON, json!({ "title": "t", "variables": variables }).to_string());
    publish(&node, &[site.address("/kopia.json"), format!("{}/api/v1/sv/db/BE/", server.url)])
        .await;
    turn(&node, true).await;
    read(&node.link_reader, begin()).await;
    assert!(dataset(&node).await.files.is_empty());
    let found = links(&node).await;
    for (end, reason) in [(".json", "only the description"), ("/BE/", "is a folder")] {
        let link = found.iter().find(|link| link.address.ends_with(end)).unwrap();
        assert!(link.reason.as_ref().is_some_and(|it| it.contains(reason)), "{link:?}");
    }
    assert_eq!(closed(&node).await, Value::Null);
}

#[tokio::test]
async fn the_cell_limit_comes_from_the_configuration_or_else_from_refusals() {
    for path in [TABLE, TABLE_2] {
        for (has_config, queries, rows) in [(true, 2, 4_000), (false, 2, 1_000)] {
            // The table has 4,000 cells, and a request may have 2,400. Without the configuration,
            // the node falls back to 1,000 cells after a refusal.
            let server = PxWeb::start(500, 2_400);
            server.with(|state| state.has_config = has_config);
            let node = checked(&server, path).await;
            let found = (server.questions().len(), table(&node).await.rows);
            assert_eq!(found, (queries, rows), "{path} {has_config}");
        }
    }
}

#[tokio::test]
async fn a_table_that_takes_several_requests_has_the_same_rows() {
    for path in [TABLE, TABLE_2, "/api/v1/en/db/people.px"] {
        let mut downloads = Vec::new();
        for (cells_max, queries) in [(1_000, 1), (12, 6)] {
            // The table has 4 regions, 2 sexes and 9 years, which makes 72 cells.
            let server = PxWeb::start(9, cells_max);
            let node = checked(&server, path).await;
            assert_eq!(
                (server.questions().len(), table(&node).await.rows),
                (queries, 72),
                "{path}"
            );
            let id = dataset(&node).await.summary.id;
            downloads
                .push(get(&node, &format!("/api/v1/datasets/{id}/rows?_format=csv")).await.text());
        }
        assert_eq!(downloads[0], downloads[1], "{path}");
    }
}

#[tokio::test]
async fn the_rate_limit_spans_all_tables_of_a_server() {
    let node = empty_node();
    let server = PxWeb::start(3, 1_000);
    server.with(|state| state.calls_per_second = 20);
    publish(&node, &["a", "b"].map(|name| format!("{}/api/v1/sv/db/{name}.px", server.url))).await;
    turn(&node, true).await;
    // The first table takes three requests, at 50 ms each.
    for (millis, queries) in [(0, 1), (149, 1), (150, 2)] {
        read(&node.link_reader, begin().after(Duration::from_millis(millis))).await;
        assert_eq!(server.questions().len(), queries, "after {millis} ms");
    }
    let requests = server.with(|state| state.requests.clone());
    assert_eq!(requests.iter().filter(|it| it.ends_with("?config")).count(), 1, "{requests:?}");
}

#[tokio::test]
async fn a_table_in_its_second_language_is_declared_as_a_part() {
    // A request may have 64 cells, which is 8 years of 4 regions and 2 sexes.
    let node = checked(&PxWeb::start(500, 64), "/api/v1/en/db/people.px").await;
    let year = table(&node).await.columns.remove(2);
    assert_eq!((&*year.name, &*year.description), ("year", "Tid: 2492–2499, the newest 8 of 500"));
    let id = dataset(&node).await.summary.id;
    let page = get(&node, &format!("/dataset/{id}?lang=en")).await.text();
    assert!(page.contains("year (the newest 8 of 500)"), "{page}");
}

#[tokio::test]
async fn a_variable_whose_values_are_omitted_is_read() {
    for (cells_max, rows, regions) in [
        (1_000, 180, "Region: alla 30"),
        (40, 180, "Region: alla 30"),
        (20, 20, "Region: de första 10 av fler än 10"),
    ] {
        // The table has 30 regions, 2 sexes and 3 years. The metadata omits the values of a
        // variable with more than `values_max`.
        let server = PxWeb::start(3, cells_max);
        server.with(|state| {
            state.regions = (0..30).map(|region| format!("R{region}")).collect();
            state.values_max = 10;
        });
        let table = table(&checked(&server, TABLE).await).await;
        assert_eq!((table.rows, &*table.columns[0].description), (rows, regions));
    }
}

#[tokio::test]
async fn a_verified_version_2_url_is_offered_when_version_1_closes() {
    // Without `TABLEID`, the table is found by a search for its matrix.
    for (has_table_id, closing) in
        [(true, (404, "")), (false, (410, "")), (true, (200, "<!DOCTYPE html><p>Closed"))]
    {
        let server = PxWeb::start(3, 1_000);
        server.with(|state| state.has_table_id = has_table_id);
        let node = checked(&server, TABLE).await;
        let shared = dataset(&node).await.files;
        assert_eq!((closed(&node).await, health(&node).await), (Value::Null, None));

        server.with(|state| state.closed = Some(closing));
        for day in 1..4 {
            read(&node.link_reader, begin().after(DAY * day)).await;
            let link = closed(&node).await;
            assert_eq!(
                link["successor"],
                format!("{}{TABLE_2}?lang=sv", server.url),
                "{closing:?}"
            );
            assert_eq!(link["is_verified"], true, "{closing:?}");
        }
        assert_eq!(links(&node).await[0].state, LinkState::Gone);
        assert_eq!(health(&node).await, Some(json!("warning")));
        assert_eq!(dataset(&node).await.files, shared, "the last edition stays");
        assert_eq!(node.links_again(1 << 30).links().closed().len(), 1, "a restart keeps it");

        // Version 1 opens again.
        server.with(|state| state.closed = None);
        read(&node.link_reader, begin().after(DAY * 6)).await;
        assert_eq!(links(&node).await[0].state, LinkState::Shared);
        assert_eq!((closed(&node).await, health(&node).await), (Value::Null, None));
    }
}

#[tokio::test]
async fn another_table_is_not_offered() {
    for has_version_2 in [true, false] {
        let server = PxWeb::start(3, 1_000);
        server.with(|state| (state.has_table_id, state.has_version_2) = (false, has_version_2));
        let node = checked(&server, TABLE).await;
        // Version 2 has the same matrix and variables, but other contents.
        server.with(|state| (state.closed, state.contents) = (Some((404, "")), "Döda"));
        read(&node.link_reader, begin().after(DAY)).await;
        let link = closed(&node).await;
        assert_eq!(link["address"], format!("{}{TABLE}", server.url));
        assert_eq!((link.get("successor"), health(&node).await), (None, None));
    }
}

#[tokio::test]
async fn a_table_that_was_never_read_is_offered_as_unverified() {
    let server = PxWeb::start(3, 1_000);
    server.with(|state| state.closed = Some((404, "")));
    let link = closed(&checked(&server, "/Stat/api/v1/sv/db/TAB1.px").await).await;
    assert_eq!(link["successor"], format!("{}{TABLE_2}?lang=sv", server.url));
    assert_eq!(link["is_verified"], false);
}
