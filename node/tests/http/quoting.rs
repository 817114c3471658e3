//! Embeds, pictures, figures and feeds of charts, and the views that readers choose.

use std::fmt::Write as _;

use axum::http::StatusCode;
use dela_catalogue::municipalities;

use super::charts::{parse, share};
use super::fixture::node_with_catalogues;
use super::get;
use super::requests::{
    assert_contains_all, get_page, get_with_headers, request_as_operator, text_between,
};

const VISITS: &str =
    "Bad;2022;2023;2024\n<b>Å</b>;120;130;141*\n=Al, sjön;45;50;58\nBerg;80;70;66\n";

#[tokio::test]
async fn only_an_embed_may_be_framed_and_it_ignores_credentials() {
    let node = node_with_catalogues();
    let base = format!("/dataset/{}", share(&node, "embed", VISITS).await.summary.id);
    let embed = get(&node, &format!("{base}/embed")).await;
    assert_eq!(
        (embed.status, embed.header("x-frame-options"), embed.header("set-cookie")),
        (StatusCode::OK, "", "")
    );
    let policy = embed.header("content-security-policy");
    assert!(
        policy.contains("script-src 'self'") && !policy.contains("frame-ancestors"),
        "{policy}"
    );
    let signed_in =
        get_with_headers(&node, &format!("{base}/embed"), &[("authorization", "Bearer wrong")])
            .await;
    assert_eq!(signed_in.text(), embed.text());

    // Nothing else may be framed, not even a path that ends in `embed`.
    for other in ["", "/table", "/quote", "/table/embed", "/file/embed?edition=0"] {
        let answer =
            get_with_headers(&node, &format!("{base}{other}"), &[("accept", "text/html")]).await;
        assert_eq!(answer.header("x-frame-options"), "DENY", "{other}");
    }
}

#[tokio::test]
async fn every_form_has_the_source_and_the_warnings_and_text_stays_text() {
    let node = node_with_catalogues();
    let view = share(&node, "bad.csv", VISITS).await;
    let form = async |name: &str| {
        get_page(&node, &format!("/dataset/{}/{name}?lang=en", view.summary.id)).await
    };
    let (elements, picture) = parse(&form("chart.svg").await);
    assert!(picture.contains("<b>Å</b>") && !elements.contains(&"b".to_owned()));
    let embed = form("embed").await;
    let quote = form("quote").await;
    assert!(!embed.contains("<b>") && !quote.contains("<b>"));
    for text in [&picture, &embed, &quote] {
        assert_contains_all(
            text,
            &[&view.summary.agency_name, "Licence: ", "Edition: ", "have a footnote"],
        );
    }
    assert_eq!(
        form("chart.csv").await,
        "Period,<b>Å</b>,Berg,\"'=Al, sjön\"\r\n2022,120,80,45\r\n2023,130,70,50\r\n2024,141,66,58\r\n"
    );
    let preview =
        text_between(&quote, "og:image\" content=\"http://localhost", "\"").replace("&amp;", "&");
    assert!(get(&node, &preview).await.body.starts_with(b"\x89PNG"));
}

#[tokio::test]
async fn a_fixed_embed_never_shows_another_edition() {
    let node = node_with_catalogues();
    let view = share(&node, "bad.csv", VISITS).await;
    let id = view.summary.id;
    let first = view.files[0].editions[0].file;
    share(&node, "bad.csv", &VISITS.replace("141*", "177")).await;
    let link = |form: &str| format!("/dataset/{id}/{form}?lang=en&_file=bad.csv&_edition={first}");
    let entries = async || {
        get_page(&node, &format!("/feeds/editions/{id}.atom")).await.matches("<entry").count()
    };
    assert_contains_all(&get_page(&node, &link("embed")).await, &[">141<"]);
    assert_contains_all(&get_page(&node, &format!("/dataset/{id}/embed")).await, &[">177<"]);
    assert_eq!((get(&node, &link("chart.png")).await.status, entries().await), (StatusCode::OK, 2));

    let removed = request_as_operator(
        &node,
        "DELETE",
        &format!("/api/v1/datasets/{id}/files?name=bad.csv&edition={first}"),
    )
    .await;
    assert_eq!(removed.status, StatusCode::NO_CONTENT, "{}", removed.text());
    let gone = get(&node, &link("embed")).await;
    assert_eq!((gone.status, gone.header("x-frame-options")), (StatusCode::GONE, ""));
    assert!(gone.text().contains("no longer available") && !gone.text().contains("<figure"));
    assert_eq!(
        (get(&node, &link("chart.png")).await.status, entries().await),
        (StatusCode::GONE, 1)
    );
}

#[tokio::test]
async fn picked_lines_become_a_filter() {
    let node = node_with_catalogues();
    let id = share(&node, "bad.csv", VISITS).await.summary.id;
    let picked =
        get(&node, &format!("/dataset/{id}/table?_pick_in=Bad&_pick=Berg&_pick=%3DAl,+sj%C3%B6n"))
            .await;
    let figures = get_page(
        &node,
        &picked.header("location").replace("/table", "/chart.csv").replace("#result", ""),
    )
    .await;
    assert!(figures.ends_with("\r\n2024,66,58\r\n"), "{figures}");
}

#[tokio::test]
async fn all_municipalities_fit_a_map_of_their_latest_values() {
    let node = node_with_catalogues();
    // Each municipality's value for 2024 is its code. The first two rows are not municipalities.
    let mut file = "region;2022;2023;2024\n00 Riket;900000;900001;900002\nOkänd;1;1;1\n".to_owned();
    for it in municipalities::all() {
        writeln!(file, "{0} {1};1;2;{2}", it.code, it.name, it.code.trim_start_matches('0'))
            .unwrap();
    }
    let table =
        format!("/dataset/{}/table?lang=en", share(&node, "folk.csv", &file).await.summary.id);
    let lines = get_page(&node, &table).await;
    let map = get_page(&node, &format!("{table}&_view=map")).await;
    assert_contains_all(&lines, &["region = 00 Riket", "_view=map"]);
    assert_contains_all(
        &map,
        &["<title>2480 Umeå: 2,480<", "Period = 2024", "Not on the map: 2 (00 Riket"],
    );
    // Sweden has 290 municipalities.
    assert_eq!(map.matches("z\"><title>").count(), 290);
    assert!(lines.len().max(map.len()) < 100_000, "{} and {}", lines.len(), map.len());
}
