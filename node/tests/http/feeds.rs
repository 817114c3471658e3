//! Atom feeds, requested as feed readers request them.

use axum::http::StatusCode;

use super::fixture::{Node, node_with_catalogues, node_without_search};
use super::requests::{get_with_headers, request_with_headers};
use super::{Answer, assert_contains, get};

/// Returns how many entries a feed has.
async fn entry_count(node: &Node, path: &str) -> usize {
    let answer = get(node, path).await;
    assert_eq!(answer.status, StatusCode::OK, "{path}: {}", answer.text());
    assert_eq!(answer.header("content-type"), "application/atom+xml; charset=utf-8");
    answer.text().matches("<entry").count()
}

#[tokio::test]
async fn a_feed_has_the_same_ids_under_any_host_name_and_language() {
    let node = node_with_catalogues();
    let feed = get(&node, "/feeds/search.atom?q=luftkvalitet").await;
    insta::with_settings!({ omit_expression => true, snapshot_path => "../snapshots" }, {
        insta::assert_snapshot!("feed", feed.text());
    });

    let in_english = "/feeds/search.atom?q=luftkvalitet&lang=en";
    let at_other_host = get_with_headers(&node, in_english, &[("host", "data.example.org")]).await;

    assert_eq!(id_lines(&feed).len(), 2, "the feed and its only entry");
    assert_eq!(id_lines(&at_other_host), id_lines(&feed));
    assert_contains(&at_other_host.text(), "href=\"http://data.example.org/dataset/");
}

fn id_lines(feed: &Answer) -> Vec<String> {
    feed.text().lines().filter(|line| line.contains("<id>")).map(str::to_owned).collect()
}

#[tokio::test]
async fn feeds_are_where_ckan_has_them_and_for_every_search() {
    // The fixture has four datasets, a service and a catalogue. Two of the datasets are the own
    // agency's, three have the theme `envi`, and one has the tag "luft".
    let node = node_with_catalogues();
    let own = node.own;

    for (path, entries) in [
        ("/feeds/dataset.atom", 4),
        ("/feeds/dataset.atom?page=2", 0),
        ("/feeds/custom.atom?q=luft&tags=luft", 1),
        ("/feeds/custom.atom?fq=groups:envi&_=1&sort=x", 3),
        ("/feeds/tag/luft.atom", 1),
        ("/feeds/group/envi.atom", 3),
        (&format!("/feeds/organization/{own}.atom"), 2),
        ("/feeds/search.atom", 6),
        (&format!("/feeds/search.atom?agency={own}&kind=dataset&lang=sv"), 2),
    ] {
        assert_eq!(entry_count(&node, path).await, entries, "{path}");
    }

    let with_html_in_title = get(&node, "/feeds/search.atom?q=badplatser").await;
    assert_contains(&with_html_in_title.text(), "Badplatser &lt;/script&gt;");
    assert_invalid_feeds_give_a_problem(&node).await;
}

async fn assert_invalid_feeds_give_a_problem(node: &Node) {
    for (path, status) in [
        ("/feeds/tag/luft", 404),
        ("/feeds/group/nobody.atom", 404),
        ("/feeds/organization/nobody.atom", 404),
        ("/feeds/dataset.atom?page=0", 400),
        ("/feeds/custom.atom?nothing=x", 400),
        ("/feeds/search.atom?nothing=x", 400),
    ] {
        let answer = get(node, path).await;
        assert_eq!(answer.status, status, "{path}");
        assert_eq!(answer.header("content-type"), "application/problem+json", "{path}");
    }
}

#[tokio::test]
async fn a_feed_is_unavailable_while_the_index_is_behind() {
    let stalled = node_without_search(2_000);
    let answer = get(&stalled, "/feeds/dataset.atom").await;
    assert_eq!(answer.status, StatusCode::SERVICE_UNAVAILABLE, "never an emptied feed");
}

#[tokio::test]
async fn an_unchanged_feed_is_not_sent_again() {
    let node = node_with_catalogues();
    let feed = "/feeds/dataset.atom";
    let first = get(&node, feed).await;
    let etag = first.header("etag");
    let signed_at = "Thu, 01 Jan 2026 08:00:00 GMT";
    assert_eq!(first.header("last-modified"), signed_at);

    let by_tag = get_with_headers(&node, feed, &[("if-none-match", etag)]).await;
    assert_eq!(by_tag.status, StatusCode::NOT_MODIFIED);
    assert!(by_tag.body.is_empty());
    let by_date = get_with_headers(&node, feed, &[("if-modified-since", signed_at)]).await;
    assert_eq!(by_date.status, StatusCode::NOT_MODIFIED);
    let head = request_with_headers(&node, "HEAD", feed, &[]).await;
    assert_eq!(head.status, StatusCode::OK);
    assert_eq!(head.header("etag"), etag);

    node.world().other_publishes("<urn:x:ny> a <http://www.w3.org/ns/dcat#Dataset> .\n");
    let changed = get_with_headers(&node, feed, &[("if-none-match", etag)]).await;
    assert_eq!(changed.status, StatusCode::OK);
    assert_contains(&changed.text(), "urn:x:ny");
}

#[tokio::test]
async fn pages_lead_to_their_feeds() {
    let node = node_with_catalogues();

    let search_page = get(&node, "/search?q=luft&theme=ENVI&lang=en").await.text();
    let feed = "/feeds/search.atom?q=luft&amp;theme=ENVI&amp;lang=en";
    assert_contains(&search_page, &format!("href=\"{feed}\" rel=\"nofollow\">Follow this search"));
    assert_contains(&search_page, "type=\"application/atom+xml\"");

    let agency_page = get(&node, &format!("/agency/{}?lang=sv", node.own)).await.text();
    assert_contains(&agency_page, &format!("/feeds/search.atom?agency={}&amp;lang=sv", node.own));
    assert_contains(&agency_page, "Följ organisationen");
}
