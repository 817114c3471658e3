//! A token for one dataset can upload to that, and do nothing else.

use super::caching::{id_of, operations};
use super::*;
use crate::http::roles::send_with_token;

async fn token_for(node: &Node, dataset: &str) -> String {
    let new = json!({"name": "natt", "dataset": id_of(dataset)});
    let made: Value = change(node, "POST", "/api/v1/tokens", &[], new).await.json();
    made["token"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn it_uploads_only_to_its_dataset_and_changes_no_rule() {
    let (mut node, dataset) = node_with_table().await;
    let other = publish(&node, &json!({"title": "Annat", "description": "Annat."})).await;
    let token = token_for(&node, &dataset).await;
    node.reopen_data_folder();
    let upload = async |dataset: &str, query: &str| {
        let bearer = format!("Bearer {token}");
        let request = Request::post(format!("{dataset}/files?name=f.csv{query}"))
            .header("authorization", bearer);
        send(&node.router, request.body(Body::from(invoices(0..21))).unwrap()).await
    };

    assert_eq!(upload(&other, "").await.status, 403);
    // The last name is `anyway` with an encoded letter.
    for name in ["anyway", "redact", "schema", "replaces", "conforms_to", "upload", "%61nyway"] {
        assert_eq!(upload(&dataset, &format!("&{name}=true")).await.status, 403, "{name}");
    }
    assert_eq!(read(&node, &format!("{dataset}/rows")).await["total"], 20);

    expect_json(&upload(&dataset, "&guard=true").await);
    assert_eq!(
        expect_json(&send_with_token(&node, &token, "GET", &format!("{dataset}/rows"), "").await)["total"],
        21
    );
    let log = expect_json(&request_as_operator(&node, "GET", "/api/v1/trace").await);
    // The audit log has the eight refused uploads and the accepted one.
    assert_eq!(each(&log["deeds"], "who")[..9], ["natt"; 9]);

    expect_json(&request_as_operator(&node, "DELETE", "/api/v1/tokens/natt").await);
    assert_eq!(upload(&dataset, "").await.status, 403);
}

#[tokio::test]
async fn every_other_route_that_needs_a_role_refuses_it() {
    let (node, dataset) = node_with_table().await;
    let token = token_for(&node, &dataset).await;
    let mut guarded = operations(id_of(&dataset));
    guarded.retain(|(.., operation)| {
        // The operation `put` is the upload.
        operation["security"].is_array() && operation["operationId"] != "put"
    });
    assert!(guarded.len() > 90);
    for (method, path, _) in guarded {
        assert_eq!(
            send_with_token(&node, &token, &method, &path, "{}").await.status,
            403,
            "{method} {path}"
        );
    }

    let fetch =
        send_with_token(&node, &token, "POST", "/api/v1/check?address=https://provby.example/", "")
            .await;
    assert_eq!(fetch.status, 403);
    assert!(
        node.app.access.holder(&dela_http::access::hash(&token)).is_none(),
        "a sign-in needs a holder"
    );
}

#[tokio::test]
async fn its_limit_is_shown_and_is_never_lost_to_a_slip() {
    let (node, dataset) = node_with_table().await;
    let id = id_of(&dataset);
    for slip in [
        json!({"name": "a", "role": "publish", "data_set": id}),
        json!({"name": "a", "role": "publish", "dataset": ""}),
        json!({"name": "a", "role": "govern", "dataset": id}),
        json!({"name": "a"}),
    ] {
        let answer = change(&node, "POST", "/api/v1/tokens", &[], &slip).await;
        assert!(answer.status.is_client_error(), "{slip}");
    }

    let token = token_for(&node, &dataset).await;
    let own = expect_json(&send_with_token(&node, &token, "GET", "/api/v1/token", "").await);
    assert_eq!(own, json!({"name": "natt", "role": "publish", "dataset": id}));
    assert_eq!(
        each(
            &expect_json(&request_as_operator(&node, "GET", "/api/v1/tokens").await)["tokens"],
            "dataset"
        ),
        [id]
    );

    let log = expect_json(&request_as_operator(&node, "GET", "/api/v1/trace").await).to_string();
    let sentence = format!("“natt” only for uploads to one dataset (id {id:.8}).");
    assert!(log.contains(&sentence), "{log}");
}
