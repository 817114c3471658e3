//! A node that runs no SQL, because of its build or its settings.

use axum::http::StatusCode;
use dela_core::tables::sql::SqlSettings;
use dela_protocol::api::{Problem, PublishReport};

use super::fixture::{Node, empty_node};
use super::held::sample_table;
use super::requests::{assert_contains, assert_contains_none, assert_lacks, assert_status};
use super::{get, send_as_operator};

/// Returns a node with changed SQL settings, and the English page of one of its tables.
async fn node_and_table_page(change: fn(&mut SqlSettings)) -> (Node, String) {
    let mut node = empty_node();
    let mut settings = SqlSettings::default();
    change(&mut settings);
    node.router =
        dela_web::router(node.app.clone().with_analysis(settings, node.app.population.clone()));
    let new = r#"{"title":[{"text":"Bad"}],"description":[{"text":"Besök."}]}"#;
    let PublishReport { id, .. } =
        send_as_operator(&node, "POST", "/api/v1/datasets", "application/json", new).await.json();
    let path = format!("/api/v1/datasets/{id}/files?name=bad.csv");
    send_as_operator(&node, "POST", &path, "application/octet-stream", &sample_table(3, 0)).await;
    let page = get(&node, &format!("/dataset/{id}/table?lang=en")).await;
    assert_eq!(page.status, 200);
    (node, page.text())
}

#[tokio::test]
async fn a_build_without_the_engine_says_so_where_sql_would_be_offered() {
    let (node, table_page) = node_and_table_page(|settings| settings.has_engine = false).await;

    assert_contains(&table_page, "built without SQL");
    assert_lacks(&table_page, "Edit as SQL");

    let editor = get(&node, "/sql?lang=en").await;
    assert_contains(&editor.text(), "<p>This site was built without SQL.");

    let query = get(&node, "/api/v1/sql?sql=SELECT+1").await;
    assert_status(&query, StatusCode::NOT_IMPLEMENTED);
    assert_eq!(query.json::<Problem>().problem_type, "/problems/sql-unavailable");
}

#[tokio::test]
async fn sql_is_offered_by_default() {
    let (_, table_page) = node_and_table_page(|_| ()).await;
    assert_contains(&table_page, "Edit as SQL");
}

#[tokio::test]
async fn sql_is_not_mentioned_if_the_operator_has_turned_it_off() {
    let (node, table_page) = node_and_table_page(|settings| settings.enabled = false).await;

    assert_contains_none(&table_page, &["Edit as SQL", "built without SQL"]);
    assert_status(&get(&node, "/api/v1/sql?sql=SELECT+1").await, StatusCode::NOT_FOUND);
}
