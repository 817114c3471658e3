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

pub(super) fn id_of(dataset: &str) -> &str {
    dataset.rsplit('/').next().unwrap()
}

#[tokio::test]
async fn a_response_is_revalidated_unless_its_request_had_credentials() {
    let (node, dataset) = node_with_table().await;
    let page = format!("/dataset/{}", id_of(&dataset));
    for path in [&*page, &dataset, "/feed", "/api/v1/jobs", "/api/v1/datasets", "/nothing"] {
        assert_eq!(get(&node, path).await.header("cache-control"), "no-cache", "{path}");
        assert_eq!(
            change(&node, "GET", path, &[], "").await.header("cache-control"),
            "no-store",
            "{path}"
        );
    }

    let staff = Browser::sign_in(&node).await;
    assert_eq!(staff.get(&page).await.header("cache-control"), "no-store");
    assert_eq!(get(&node, "/share/sign-in").await.header("cache-control"), "no-store");
    assert_eq!(staff.get("/style.css").await.header("cache-control"), "max-age=3600");
}

#[tokio::test]
async fn no_validator_of_a_file_outlasts_a_revert() {
    let (node, dataset) = node_with_table().await;
    let file = format!("/dataset/{}/file/f.csv", id_of(&dataset));
    let first = get(&node, &file).await.header("etag").replace('"', "");
    expect_json(&share(&node, &dataset, &invoices(0..21), &[]).await);
    let second = get(&node, &file).await;
    assert!(!second.headers.contains_key("last-modified"));

    expect_json(
        &request_as_operator(
            &node,
            "POST",
            &format!("{dataset}/files/current?name=f.csv&edition={first}"),
        )
        .await,
    );
    for condition in [
        ("if-none-match", second.header("etag")),
        ("if-modified-since", "Fri, 01 Jan 2100 00:00:00 GMT"),
    ] {
        assert_eq!(get_with_headers(&node, &file, &[condition]).await.text(), invoices(0..20));
    }
}

#[tokio::test]
async fn a_compressed_response_has_a_weak_tag_which_still_works_as_a_precondition() {
    let (node, dataset) = node_with_table().await;
    let gzip = ("accept-encoding", "gzip");
    let plain = get(&node, &dataset).await;
    let packed = get_with_headers(&node, &dataset, &[gzip]).await;
    let weak = packed.header("etag");
    assert_eq!(weak, format!("W/{}", plain.header("etag")));

    let again = get_with_headers(&node, &dataset, &[gzip, ("if-none-match", weak)]).await;
    assert_eq!(again.status, 304);
    assert_eq!([again.header("etag"), again.header("vary")], [weak, "accept-encoding"]);
    expect_json(
        &change(&node, "PATCH", &dataset, &[("if-match", weak)], json!({"frequency": "daily"}))
            .await,
    );
}

#[tokio::test]
async fn a_range_is_clamped_or_ignored_where_it_can_be() {
    let (node, dataset) = node_with_table().await;
    let file = format!("/dataset/{}/file/f.csv", id_of(&dataset));
    for (range, status) in [("bytes=-99999", 206), ("bytes=0-1,4-5", 200), ("rows=0-1", 200)] {
        let answer = get_with_headers(&node, &file, &[("range", range)]).await;
        assert_eq!((answer.status.as_u16(), answer.text()), (status, invoices(0..20)), "{range}");
    }
    assert_eq!(get_with_headers(&node, &file, &[("range", "bytes=5-10")]).await.text(), "belopp");
    assert_eq!(get_with_headers(&node, &file, &[("range", "bytes=99999-")]).await.status, 416);
}

#[tokio::test]
async fn the_headers_of_a_long_query_fit_a_reverse_proxy() {
    let (node, dataset) = node_with_table().await;
    for (names, has_link) in [(20, true), (900, false)] {
        let names: Vec<_> = (0..names).map(|number| format!("F{number}")).collect();
        let page =
            get(&node, &format!("{dataset}/rows?_limit=5&namn__in={}", names.join(","))).await;
        assert!(expect_json(&page)["next"].is_string());
        assert_eq!(page.headers.contains_key("link"), has_link);
    }
}
