//! Embeds, pictures, figures and feeds of charts, and the views that readers choose.

use std::fmt::Write as _;

use axum::http::StatusCode;
use dela_catalogue::municipalities;
use dela_protocol::id::EntityId;

use super::charts::{parse, share};
use super::fixture::{Node, node_with_catalogues};
use super::requests::{
    assert_contains, assert_contains_all, assert_lacks, assert_status, file_id, get_page,
    get_with_headers, put_csv, remove_edition, text_between, url_encode,
};
use super::{Answer, get};

const VISITS: &str =
    "Bad;2022;2023;2024\n<b>Å</b>;120;130;141*\n=Al, sjön;45;50;58\nBerg;80;70;66\n";

/// Shares a table in one of the node's own datasets, and returns the dataset's id.
async fn share_table(node: &Node, name: &str, table: &str) -> EntityId {
    share(node, name, table).await.summary.id
}

#[tokio::test]
async fn only_an_embed_may_be_framed_and_it_ignores_credentials() {
    let node = node_with_catalogues();
    let file_name = "embed";
    let dataset = format!("/dataset/{}", share_table(&node, file_name, VISITS).await);
    let embed_path = format!("{dataset}/embed");

    let embed = get(&node, &embed_path).await;
    assert_status(&embed, StatusCode::OK);
    assert_eq!(embed.header("x-frame-options"), "");
    assert_eq!(embed.header("set-cookie"), "");
    assert_contains(embed.header("content-security-policy"), "script-src 'self'");
    assert_lacks(embed.header("content-security-policy"), "frame-ancestors");

    let wrong_token = [("authorization", "Bearer wrong")];
    assert_eq!(get_with_headers(&node, &embed_path, &wrong_token).await.text(), embed.text());

    // Nothing else may be framed, not even a path that ends in `embed`.
    for subpage in ["", "/table", "/quote", "/table/embed", "/file/embed?edition=0"] {
        let path = format!("{dataset}{subpage}");
        let page = get_with_headers(&node, &path, &[("accept", "text/html")]).await;
        assert_eq!(page.header("x-frame-options"), "DENY", "{subpage}");
    }
}

/// Downloads the image that a page names for previews of its link.
async fn link_preview_image(node: &Node, page: &str) -> Vec<u8> {
    let path = text_between(page, "og:image\" content=\"http://localhost", "\"");
    get(node, &path.replace("&amp;", "&")).await.body
}

#[tokio::test]
async fn every_form_of_a_chart_credits_its_source_and_escapes_its_labels() {
    let node = node_with_catalogues();
    // The table has markup, a formula and a number with a footnote mark.
    let table = "Bad;2022;2023;2024\n<b>Å</b>;120;130;141*\n=Al, sjön;45;50;58\nBerg;80;70;66\n";
    let dataset = share(&node, "bad.csv", table).await.summary;
    let chart_as =
        async |form| get_page(&node, &format!("/dataset/{}/{form}?lang=en", dataset.id)).await;
    let credits = [&dataset.agency_name, "Licence: ", "Edition: ", "have a footnote"];

    let (svg_elements, svg_text) = parse(&chart_as("chart.svg").await);
    assert_contains_all(&svg_text, &credits);
    assert_contains(&svg_text, "<b>Å</b>");
    assert!(!svg_elements.contains(&"b".to_owned()));

    let embed = chart_as("embed").await;
    assert_contains_all(&embed, &credits);
    assert_lacks(&embed, "<b>");

    let quote = chart_as("quote").await;
    assert_contains_all(&quote, &credits);
    assert_lacks(&quote, "<b>");
    assert!(link_preview_image(&node, &quote).await.starts_with(b"\x89PNG"));

    assert_eq!(
        chart_as("chart.csv").await,
        "Period,<b>Å</b>,Berg,\"'=Al, sjön\"\r\n2022,120,80,45\r\n2023,130,70,50\r\n2024,141,66,58\r\n"
    );
}

async fn editions_in_feed(node: &Node, dataset: &EntityId) -> usize {
    get_page(node, &format!("/feeds/editions/{dataset}.atom")).await.matches("<entry").count()
}

#[tokio::test]
async fn an_embed_of_one_edition_never_shows_another() {
    let node = node_with_catalogues();
    // The second edition changes one number from 141 to 177.
    let id = share_table(&node, "bad.csv", VISITS).await;
    put_csv(&node, &id, "bad.csv", &VISITS.replace("141*", "177")).await;
    let first_edition = file_id(VISITS);
    let query = format!("lang=en&_file=bad.csv&_edition={first_edition}");
    let first_embed = format!("/dataset/{id}/embed?{query}");
    let first_picture = format!("/dataset/{id}/chart.png?{query}");

    assert_contains(&get_page(&node, &format!("/dataset/{id}/embed")).await, ">177<");
    assert_contains(&get_page(&node, &first_embed).await, ">141<");
    assert_status(&get(&node, &first_picture).await, StatusCode::OK);
    assert_eq!(editions_in_feed(&node, &id).await, 2);

    remove_edition(&node, &id, "bad.csv", first_edition).await;

    let embed = get(&node, &first_embed).await;
    assert_status(&embed, StatusCode::GONE);
    assert_eq!(embed.header("x-frame-options"), "", "the notice may still be framed");
    assert_contains(&embed.text(), "no longer available");
    assert_lacks(&embed.text(), "<figure");
    assert_status(&get(&node, &first_picture).await, StatusCode::GONE);
    assert_eq!(editions_in_feed(&node, &id).await, 1);
}

/// Returns the figures of the chart on the table page to which a response redirects.
async fn chart_csv_after_redirect(node: &Node, redirect: &Answer) -> String {
    get_page(node, &redirect.header("location").replace("/table", "/chart.csv")).await
}

#[tokio::test]
async fn a_chart_keeps_only_the_lines_that_a_reader_picks() {
    let node = node_with_catalogues();
    let table = "Bad;2022;2023;2024\n<b>Å</b>;120;130;141*\n=Al, sjön;45;50;58\nBerg;80;70;66\n";
    let id = share_table(&node, "bad.csv", table).await;

    let two_picks = format!("_pick_in=Bad&_pick=Berg&_pick={}", url_encode("=Al, sjön"));
    let redirect = get(&node, &format!("/dataset/{id}/table?{two_picks}")).await;

    let figures = chart_csv_after_redirect(&node, &redirect).await;
    assert!(figures.ends_with("\r\n2024,66,58\r\n"), "{figures}");
}

#[tokio::test]
async fn all_290_municipalities_fit_a_map_of_their_latest_values() {
    let node = node_with_catalogues();
    // The first two rows are not municipalities. Each municipality's value for 2024 is its code.
    let mut file = "region;2022;2023;2024\n00 Riket;900000;900001;900002\nOkänd;1;1;1\n".to_owned();
    for municipality in municipalities::all() {
        let latest_value = municipality.code.trim_start_matches('0');
        writeln!(file, "{} {};1;2;{latest_value}", municipality.code, municipality.name).unwrap();
    }
    let id = share_table(&node, "folk.csv", &file).await;
    let page_bytes_max = 100_000;

    let default_view = get_page(&node, &format!("/dataset/{id}/table?lang=en")).await;
    assert_contains_all(&default_view, &["region = 00 Riket", "_view=map"]);
    assert!(default_view.len() < page_bytes_max, "{} bytes", default_view.len());

    let map = get_page(&node, &format!("/dataset/{id}/table?lang=en&_view=map")).await;
    assert_contains_all(&map, &["<title>2480 Umeå: 2,480<", "Period = 2024"]);
    assert_contains(&map, "Not on the map: 2 (00 Riket");
    let titled_outlines = map.matches("z\"><title>").count();
    assert_eq!(titled_outlines, 290);
    assert!(map.len() < page_bytes_max, "{} bytes", map.len());
}
