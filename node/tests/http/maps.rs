//! Maps on the pages of tables and datasets, the tile server, and `GeoJSON` downloads.

use std::fmt::Write as _;

use axum::http::StatusCode;
use dela_core::config::FullConfig;
use dela_node::site::Site;
use serde_json::{Value, json};

use super::file_distributions::{publish_empty_dataset, upload_file};
use super::fixture::{Node, empty_node, node_with_branding};
use super::requests::{assert_contains_all, get_page, get_with_headers, text_between};
use super::{Answer, get};

const BEACHES: &str = "Namn;Typ;Lat;Lon\n\
    Viken <b>;hav;63,75;20,33\nUdden;hav;20,45;63,70\nSjön;sjö;63,83;20,11\n\
    Okänd;hav;;\nGammal;hav;7087000;1719000\n";

/// The map's label for the first of the [`BEACHES`].
const VIKEN_LABEL: &str = "Viken &lt;b&gt;</text>";

const TILE_SERVER: &str = "https://tiles.exempelby.example";

async fn publish_places(node: &Node, file: &str) -> String {
    let id = publish_empty_dataset(node, "bad").await;
    upload_file(node, &id, "bad.csv", "text/csv", file).await;
    id
}

/// Returns the target of the map's link with this name.
fn map_link(page: &str, name: &str) -> String {
    let end = format!("\" rel=\"nofollow\" aria-label=\"{name}\"");
    let (before, _) = page.split_once(&end).unwrap_or_else(|| panic!("no link {name} in {page}"));
    before.rsplit_once("href=\"").unwrap().1.replace("&amp;", "&")
}

async fn follow_map_link(node: &Node, page: &str, name: &str) -> String {
    get_page(node, &map_link(page, name)).await
}

async fn assert_moving_the_map_keeps_the_filters(node: &Node, page: &str) {
    let zoom_link = map_link(page, "Zoom in");
    assert_contains_all(&zoom_link, &["lang=en", "Typ=hav"]);
    assert!(zoom_link.ends_with("#map"), "{zoom_link}");

    let zoomed = get_page(node, &zoom_link).await;
    let moved = follow_map_link(node, &zoomed, "Move west").await;
    assert_contains_all(&moved, &["outside this view"]);
    assert!(!map_link(&moved, "Reset the map").contains("_map"));
}

async fn assert_a_place_opens_a_card_that_leads_to_its_row(node: &Node, page: &str) {
    let with_card = follow_map_link(node, page, "Udden").await;
    let card = text_between(&with_card, "class=\"place-card", "</section>");
    assert_contains_all(card, &["<dd>hav</dd>"]);
    assert_contains_all(&with_card, &[VIKEN_LABEL]);

    let row = get_page(node, &super::grouped_page::link(card, "Show in the table")).await;
    assert_contains_all(&row, &[">1 row</h2>"]);
    assert!(!row.contains(VIKEN_LABEL), "{row}");
}

async fn assert_the_dataset_pages_map_opens_a_place(node: &Node, id: &str) {
    let dataset_page = get_page(node, &format!("/dataset/{id}?lang=en")).await;
    let with_card = follow_map_link(node, &dataset_page, "Sjön").await;
    assert_contains_all(&with_card, &["<dd>sjö</dd>"]);
}

#[tokio::test]
async fn a_visitor_explores_a_map_that_accounts_for_every_row() {
    let node = empty_node();
    let id = publish_places(&node, BEACHES).await;

    // Four beaches are by the sea. Viken is correct, Udden has its coordinates swapped, Okänd has
    // none, and Gammal has them in metres.
    let by_the_sea = get_page(&node, &format!("/dataset/{id}/table?lang=en&Typ=hav")).await;
    assert_contains_all(
        &by_the_sea,
        &[
            "<figcaption>2 places",
            "1 row has no location.",
            "1 row is not on the map: its coordinate system is not stated",
            "1 row has its coordinates swapped.",
            ">Viken &lt;b&gt;</text>",
        ],
    );
    let town_on_base_map = ">Holmsund</text>";
    assert_contains_all(&by_the_sea, &[town_on_base_map, "Statistics Sweden"]);

    assert_moving_the_map_keeps_the_filters(&node, &by_the_sea).await;
    assert_a_place_opens_a_card_that_leads_to_its_row(&node, &by_the_sea).await;
    assert_the_dataset_pages_map_opens_a_place(&node, &id).await;

    let invalid_view = get(&node, &format!("/dataset/{id}/table?_map=north")).await;
    assert_eq!(invalid_view.status, StatusCode::BAD_REQUEST);
}

fn scattered_places(count: u32) -> String {
    let mut file = "Namn;Lat;Lon\n".to_owned();
    for row in 0..count {
        // The large primes scatter the places over three degrees in each direction.
        let north = row * 7_919 % 30_000;
        let east = row * 104_729 % 30_011;
        let latitude = 57.0 + f64::from(north) / 1e4;
        let longitude = 13.0 + f64::from(east) / 1e4;
        writeln!(file, "Badplats nummer {row};{latitude:.4};{longitude:.4}").unwrap();
    }
    file
}

#[tokio::test]
async fn the_page_of_many_places_stays_small() {
    let node = empty_node();
    let id = publish_places(&node, &scattered_places(5_000)).await;

    // A view is a zoom level, a latitude and a longitude.
    for view in ["", "4,60,15", "6,58.5,15", "8,58.5,15", "11,58.5,15"] {
        let page = get_page(&node, &format!("/dataset/{id}/table?lang=en&_map={view}")).await;

        assert_contains_all(&page, &["<figcaption>5,000 places"]);
        assert!(page.len() < 100_000, "{} bytes at {view}", page.len());
    }
}

fn node_with_tile_server() -> Node {
    let mut config = FullConfig::default();
    config.map.tiles = Some(format!("{TILE_SERVER}/{{z}}/{{x}}/{{y}}.png"));
    config.map.attribution = Some("© Exempelby".to_owned());
    node_with_branding(Site::default().with_tiles(config.tiles().unwrap()))
}

/// Asserts that a page has either all signs of tiles from [`TILE_SERVER`], or none.
fn assert_loads_tiles(page: &Answer, is_loaded: bool) {
    let sources = if is_loaded { format!("'self' {TILE_SERVER}") } else { "'self'".to_owned() };
    assert_contains_all(page.header("content-security-policy"), &[&format!("img-src {sources};")]);
    for sign in ["<image", &format!("{TILE_SERVER}/10/569/274.png"), "© Exempelby"] {
        assert_eq!(page.text().contains(sign), is_loaded, "{sign}");
    }
}

#[tokio::test]
async fn tiles_are_loaded_only_if_they_are_configured_and_the_visitor_asks() {
    let without_tile_server = node_with_branding(Site::default());
    for (node, is_configured) in [(without_tile_server, false), (node_with_tile_server(), true)] {
        let id = publish_places(&node, BEACHES).await;
        let plain_map = format!("/dataset/{id}/table?lang=en&_map=10,63.83,20.26");
        let street_map = format!("{plain_map}&_streets=on");

        // A link from elsewhere does not count as the visitor's own choice.
        for (url, fetch_site, is_asked) in [
            (&plain_map, "same-origin", false),
            (&street_map, "same-origin", true),
            (&street_map, "cross-site", false),
            (&street_map, "none", false),
        ] {
            let page = get_with_headers(&node, url, &[("sec-fetch-site", fetch_site)]).await;

            assert_loads_tiles(&page, is_configured && is_asked);
            assert_eq!(page.header("referrer-policy") == "strict-origin", is_asked);
            assert_eq!(page.text().contains("Show streets"), is_configured && !is_asked);
        }

        let privacy = get_page(&node, "/privacy?lang=en").await;
        assert_eq!(privacy.contains(TILE_SERVER), is_configured);
        assert_eq!(privacy.contains("do not load anything from third parties"), !is_configured);
    }
}

fn positions_of_features(document: &Value) -> Value {
    let features = document["features"].as_array().unwrap();
    features.iter().map(|feature| feature["geometry"]["coordinates"].clone()).collect()
}

#[tokio::test]
async fn rows_with_coordinates_download_as_geojson() {
    let node = empty_node();
    let id = publish_places(&node, BEACHES).await;
    let geojson = format!("/api/v1/datasets/{id}/rows?_format=geojson");

    let by_the_sea = get(&node, &format!("{geojson}&Typ=hav&_columns=Namn")).await;

    assert_eq!(by_the_sea.header("content-type"), "application/geo+json");
    assert!(by_the_sea.header("content-disposition").ends_with("bad.geojson"));
    let document: Value = by_the_sea.json();
    assert_eq!(document["dela"]["file"], "bad.csv");
    // The second beach has its swapped coordinates corrected. The last two have no usable position.
    assert_eq!(
        positions_of_features(&document),
        json!([[20.33, 63.75], [20.45, 63.7], null, null])
    );

    let grouped = get(&node, &format!("{geojson}&Typ__groupby")).await;
    assert_eq!(grouped.status, StatusCode::BAD_REQUEST, "a group has no position");
}

#[tokio::test]
async fn the_places_of_a_town_are_shown_as_a_list_before_any_map() {
    let node = empty_node();
    let parks = "Namn;Lat;Lon\nVasaparken;59,6335;16,5349\nDjäkneparken;59,6171;16,5717\n";
    let id = publish_places(&node, parks).await;

    let page = get_page(&node, &format!("/dataset/{id}?lang=en")).await;

    let visible_at_first = super::short_form::unfolded(&page);
    let list = text_between(&visible_at_first, "class=\"place-list\"", "</ul>");
    assert_contains_all(list, &["Vasaparken", "mlat=59.633"]);
    assert!(!visible_at_first.contains("<svg class=\"map\""), "{visible_at_first}");
}
