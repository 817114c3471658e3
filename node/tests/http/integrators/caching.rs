//! The caching policy, validators and the size of headers.

use super::*;
use crate::http::share::Browser;

/// Returns the method and the path of every operation, with `id` as its dataset.
pub(super) fn operations(id: &str) -> Vec<(String, String, Value)> {
    let document = serde_json::to_value(dela_http::api_description()).unwrap();
    let mut operations = Vec::new();
    for (path, methods) in document["paths"].as_object().unwrap() {
        let filled = path.split('/').map(|segment| match segment {
            "{id}" => id,
            variable if variable.starts_with('{') => "f.csv",
            fixed => fixed,
        });
        let path = filled.collect::<Vec<_>>().join("/");
        for (method, operation) in methods.as_object().unwrap() {
            operations.push((method.to_uppercase(), path.clone(), operation.clone()));
        }
    }
    assert!(operations.len() > 150);
    operations
}

#[tokio::test]
async fn a_response_is_revalidated_unless_its_request_had_credentials() {
    let (node, dataset) = node_with_twenty_invoices().await;
    let page = format!("/dataset/{}", id_of(&dataset));

    for path in [&*page, &dataset, "/feed", "/api/v1/jobs", "/api/v1/datasets", "/nothing"] {
        let anonymous = get(&node, path).await;
        let with_token = request_as_operator(&node, "GET", path).await;
        assert_eq!(anonymous.header("cache-control"), "no-cache", "{path}");
        assert_eq!(with_token.header("cache-control"), "no-store", "{path}");
    }

    let staff = Browser::sign_in(&node).await;
    assert_eq!(staff.get(&page).await.header("cache-control"), "no-store");
    assert_eq!(get(&node, "/share/sign-in").await.header("cache-control"), "no-store");
    assert_eq!(staff.get("/style.css").await.header("cache-control"), "max-age=3600");
}

#[tokio::test]
async fn no_validator_of_a_file_outlasts_a_revert() {
    let (node, dataset) = node_with_twenty_invoices().await;
    let file = format!("/dataset/{}/file/f.csv", id_of(&dataset));
    let first_edition = get(&node, &file).await.header("etag").replace('"', "");
    upload(&node, &dataset, &invoices_csv(0..21)).await;
    let second = get(&node, &file).await;
    assert!(!second.headers.contains_key("last-modified"));

    let revert = format!("{dataset}/files/current?name=f.csv&edition={first_edition}");
    expect_json(&request_as_operator(&node, "POST", &revert).await);

    for validator in [
        ("if-none-match", second.header("etag")),
        ("if-modified-since", "Fri, 01 Jan 2100 00:00:00 GMT"),
    ] {
        assert_eq!(get_with_headers(&node, &file, &[validator]).await.text(), invoices_csv(0..20));
    }
}

#[tokio::test]
async fn a_compressed_response_has_a_weak_tag_which_still_works_as_a_precondition() {
    let (node, dataset) = node_with_twenty_invoices().await;
    let gzip = ("accept-encoding", "gzip");

    let plain = get(&node, &dataset).await;
    let compressed = get_with_headers(&node, &dataset, &[gzip]).await;
    let weak_tag = compressed.header("etag");
    assert_eq!(weak_tag, format!("W/{}", plain.header("etag")));

    let revalidated = get_with_headers(&node, &dataset, &[gzip, ("if-none-match", weak_tag)]).await;
    assert_eq!(revalidated.status, 304);
    assert_eq!(revalidated.header("etag"), weak_tag);
    assert_eq!(revalidated.header("vary"), "accept-encoding");

    let edit = json!({"frequency": "daily"});
    let edited = send_with_headers(&node, "PATCH", &dataset, &[("if-match", weak_tag)], edit).await;
    expect_json(&edited);
}

#[tokio::test]
async fn a_range_is_clamped_or_ignored_where_it_can_be() {
    let (node, dataset) = node_with_twenty_invoices().await;
    let file = format!("/dataset/{}/file/f.csv", id_of(&dataset));
    let get_range = async |range| get_with_headers(&node, &file, &[("range", range)]).await;
    let whole_file = invoices_csv(0..20);

    for (range, status) in [("bytes=-99999", 206), ("bytes=0-1,4-5", 200), ("rows=0-1", 200)] {
        let answer = get_range(range).await;
        assert_eq!(answer.status, status, "{range}");
        assert_eq!(answer.text(), whole_file, "{range}");
    }

    assert_eq!(get_range("bytes=5-10").await.text(), whole_file[5..=10]);
    assert_eq!(get_range("bytes=99999-").await.status, 416);
}

#[tokio::test]
async fn a_link_header_that_is_too_long_for_a_reverse_proxy_is_left_out() {
    let (node, dataset) = node_with_twenty_invoices().await;

    for (names_in_filter, has_link_header) in [(20, true), (900, false)] {
        let names: Vec<_> = (0..names_in_filter).map(|number| format!("F{number}")).collect();
        let query = format!("{dataset}/rows?_limit=5&namn__in={}", names.join(","));

        let page = get(&node, &query).await;

        assert!(expect_json(&page)["next"].is_string());
        assert_eq!(page.headers.contains_key("link"), has_link_header);
    }
}
