//! A token for one dataset can upload to that, and do nothing else.

use axum::http::StatusCode;

use super::caching::operations;
use super::*;
use crate::http::roles::send_with_token;

/// Creates a token named "natt", which can only upload to this dataset.
async fn token_for(node: &Node, dataset: &str) -> String {
    let request = json!({"name": "natt", "dataset": id_of(dataset)});
    let created: Value = post(node, "/api/v1/tokens", &request).await.json();
    created["token"].as_str().unwrap().to_owned()
}

/// Uploads 21 invoices with a token, and returns the status. `options` follow the file's name.
async fn upload_21_rows_with(node: &Node, token: &str, dataset: &str, options: &str) -> StatusCode {
    let request = Request::post(format!("{dataset}/files?name=f.csv{options}"))
        .header("authorization", format!("Bearer {token}"));
    send(&node.router, request.body(Body::from(invoices_csv(0..21))).unwrap()).await.status
}

async fn audit_log(node: &Node) -> Value {
    expect_json(&request_as_operator(node, "GET", "/api/v1/trace").await)
}

#[tokio::test]
async fn a_dataset_token_allows_only_plain_uploads_to_its_dataset() {
    let (mut node, dataset) = node_with_twenty_invoices().await;
    let other_dataset = publish(&node, &json!({"title": "Annat", "description": "Annat."})).await;
    let token = token_for(&node, &dataset).await;
    node.reopen_data_folder();

    let elsewhere = upload_21_rows_with(&node, &token, &other_dataset, "").await;
    assert_eq!(elsewhere, 403);
    // The last option is `anyway` with an encoded letter.
    for option in ["anyway", "redact", "schema", "replaces", "conforms_to", "upload", "%61nyway"] {
        let status = upload_21_rows_with(&node, &token, &dataset, &format!("&{option}=true")).await;
        assert_eq!(status, 403, "{option}");
    }
    assert_eq!(row_count(&node, &dataset).await, 20);

    let guarded = upload_21_rows_with(&node, &token, &dataset, "&guard=true").await;
    assert_eq!(guarded, 200);
    let rows = send_with_token(&node, &token, "GET", &format!("{dataset}/rows"), "").await;
    assert_eq!(expect_json(&rows)["total"], 21);

    // The audit log names the token for the eight refused uploads and the accepted one.
    assert_eq!(field_of_each(&audit_log(&node).await["deeds"], "who")[..9], ["natt"; 9]);

    expect_json(&request_as_operator(&node, "DELETE", "/api/v1/tokens/natt").await);
    let after_revocation = upload_21_rows_with(&node, &token, &dataset, "").await;
    assert_eq!(after_revocation, 403);
}

#[tokio::test]
async fn every_other_route_that_needs_a_role_refuses_a_dataset_token() {
    let (node, dataset) = node_with_twenty_invoices().await;
    let token = token_for(&node, &dataset).await;
    let upload_operation = "put";
    let mut protected = operations(id_of(&dataset));
    protected.retain(|(.., operation)| {
        operation["security"].is_array() && operation["operationId"] != upload_operation
    });
    assert!(protected.len() > 90);

    for (method, path, _) in protected {
        let answer = send_with_token(&node, &token, &method, &path, "{}").await;
        assert_eq!(answer.status, 403, "{method} {path}");
    }

    let check_of_url = "/api/v1/check?address=https://provby.example/";
    let fetch = send_with_token(&node, &token, "POST", check_of_url, "").await;
    assert_eq!(fetch.status, 403);

    let holder = node.app.access.holder(&dela_http::access::hash(&token));
    assert!(holder.is_none(), "without a holder, the token cannot sign in");
}

#[tokio::test]
async fn the_limit_of_a_dataset_token_is_shown_and_never_lost_to_a_slip() {
    let (node, dataset) = node_with_twenty_invoices().await;
    let id = id_of(&dataset);

    for slip in [
        json!({"name": "a", "role": "publish", "data_set": id}),
        json!({"name": "a", "role": "publish", "dataset": ""}),
        json!({"name": "a", "role": "govern", "dataset": id}),
        json!({"name": "a"}),
    ] {
        let answer = post(&node, "/api/v1/tokens", &slip).await;
        assert!(answer.status.is_client_error(), "{slip}");
    }

    let token = token_for(&node, &dataset).await;

    let about_itself =
        expect_json(&send_with_token(&node, &token, "GET", "/api/v1/token", "").await);
    assert_eq!(about_itself, json!({"name": "natt", "role": "publish", "dataset": id}));
    let list = expect_json(&request_as_operator(&node, "GET", "/api/v1/tokens").await);
    assert_eq!(field_of_each(&list["tokens"], "dataset"), [id]);
    let log_entry = format!("“natt” only for uploads to one dataset (id {id:.8}).");
    assert_contains(&audit_log(&node).await.to_string(), &log_entry);
}
