//! Maps on the pages of tables and datasets, the tile server, and `GeoJSON` downloads.

use std::fmt::Write as _;

use axum::http::StatusCode;
use dela_core::config::FullConfig;
use dela_node::site::Site;
use serde_json::{Value, json};

use super::file_distributions::{publish_empty_dataset, upload_file};
use super::fixture::{Node, empty_node, node_with_branding};
use super::get;
use super::requests::{get_page, get_with_headers, text_between};

const BEACHES: &str = "Namn;Typ;Lat;Lon\n\
    Viken <b>;hav;63,75;20,33\nUdden;hav;20,45;63,70\nSjön;sjö;63,83;20,11\n\
    Okänd;hav;;\nGammal;hav;7087000;1719000\n";

async fn share(node: &Node, file: &str) -> String {
    let id = publish_empty_dataset(node, "bad").await;
    upload_file(node, &id, "bad.csv", "text/csv", file).await;
    id
}

/// Returns the target of the map's link with this name.
fn link(page: &str, name: &str) -> String {
    let end = format!("\" rel=\"nofollow\" aria-label=\"{name}\"");
    let (before, _) = page.split_once(&end).unwrap_or_else(|| panic!("no link {name} in {page}"));
    before.rsplit_once("href=\"").unwrap().1.replace("&amp;", "&")
}

#[tokio::test]
async fn a_map_accounts_for_every_row_and_its_links_keep_the_filters() {
    let node = empty_node();
    let id = share(&node, BEACHES).await;
    // Of the four rows by the sea, Udden is swapped, Okänd has no coordinates, and Gammal has them
    // in metres.
    let first = get_page(&node, &format!("/dataset/{id}/table?lang=en&Typ=hav")).await;
    for text in [
        "<figcaption>2 places",
        "1 row has no location.",
        "1 row is not on the map: its coordinate system is not stated",
        "1 row has its coordinates swapped.",
        ">Viken &lt;b&gt;</text>",
        ">Holmsund</text>",
        "Statistics Sweden",
    ] {
        assert!(first.contains(text), "{text}: {first}");
    }

    let closer = link(&first, "Zoom in");
    assert!(closer.contains("lang=en") && closer.contains("Typ=hav") && closer.ends_with("#map"));
    let moved = get_page(&node, &link(&get_page(&node, &closer).await, "Move west")).await;
    assert!(moved.contains("outside this view"), "{moved}");
    assert!(!link(&moved, "Reset the map").contains("_map"));

    let opened = get_page(&node, &link(&first, "Udden")).await;
    let card = text_between(&opened, "class=\"place-card", "</section>");
    assert!(card.contains("<dd>hav</dd>") && opened.contains("Viken &lt;b&gt;</text>"), "{card}");
    let row = get_page(&node, &super::grouped_page::link(card, "Show in the table")).await;
    assert!(row.contains(">1 row</h2>") && !row.contains("Viken &lt;b&gt;</text>"), "{row}");

    let dataset = get_page(&node, &format!("/dataset/{id}?lang=en")).await;
    assert!(get_page(&node, &link(&dataset, "Sjön")).await.contains("<dd>sjö</dd>"));
    let bad = get(&node, &format!("/dataset/{id}/table?_map=north")).await;
    assert_eq!(bad.status, StatusCode::BAD_REQUEST);
}

#[tokio::test]
async fn the_page_of_many_places_stays_small() {
    let mut file = "Namn;Lat;Lon\n".to_owned();
    for row in 0..5_000 {
        // The large primes scatter the places over three degrees in each direction.
        let north = row * 7_919 % 30_000;
        let east = row * 104_729 % 30_011;
        let latitude = 57.0 + f64::from(north) / 1e4;
        let longitude = 13.0 + f64::from(east) / 1e4;
        writeln!(file, "Badplats nummer {row};{latitude:.4};{longitude:.4}").unwrap();
    }
    let node = empty_node();
    let id = share(&node, &file).await;
    // A view is a zoom level, a latitude and a longitude.
    for view in ["", "4,60,15", "6,58.5,15", "8,58.5,15", "11,58.5,15"] {
        let page = get_page(&node, &format!("/dataset/{id}/table?lang=en&_map={view}")).await;
        assert!(page.contains("<figcaption>5,000 places"), "{page}");
        assert!(page.len() < 100_000, "{} bytes at {view}", page.len());
    }
}

#[tokio::test]
async fn tiles_are_loaded_only_if_they_are_configured_and_the_visitor_asks() {
    const ORIGIN: &str = "https://tiles.exempelby.example";
    let mut config = FullConfig::default();
    config.map.tiles = Some(format!("{ORIGIN}/{{z}}/{{x}}/{{y}}.png"));
    config.map.attribution = Some("© Exempelby".to_owned());
    for tiles in [None, config.tiles().unwrap()] {
        let has_tiles = tiles.is_some();
        let node = node_with_branding(Site::default().with_tiles(tiles));
        let id = share(&node, BEACHES).await;
        let map = format!("/dataset/{id}/table?lang=en&_map=10,63.83,20.26");
        let streets = format!("{map}&_streets=on");

        // A link from elsewhere does not count as the visitor's own choice.
        for (url, sender, is_asked) in [
            (&map, "same-origin", false),
            (&streets, "same-origin", true),
            (&streets, "cross-site", false),
            (&streets, "none", false),
        ] {
            let table = get_with_headers(&node, url, &[("sec-fetch-site", sender)]).await;
            let is_loaded = has_tiles && is_asked;
            let images = if is_loaded { format!("'self' {ORIGIN}") } else { "'self'".to_owned() };
            assert!(
                table.header("content-security-policy").contains(&format!("img-src {images};"))
            );
            assert_eq!(table.header("referrer-policy") == "strict-origin", is_asked);
            assert_eq!(table.text().contains("<image"), is_loaded);
            assert_eq!(table.text().contains(&format!("{ORIGIN}/10/569/274.png")), is_loaded);
            assert_eq!(table.text().contains("© Exempelby"), is_loaded);
            assert_eq!(table.text().contains("Show streets"), has_tiles && !is_asked);
        }

        let privacy = get_page(&node, "/privacy?lang=en").await;
        assert_eq!(privacy.contains(ORIGIN), has_tiles);
        assert_eq!(privacy.contains("do not load anything from third parties"), !has_tiles);
    }
}

#[tokio::test]
async fn rows_with_coordinates_download_as_geojson() {
    let node = empty_node();
    let id = share(&node, BEACHES).await;
    let rows = format!("/api/v1/datasets/{id}/rows?_format=geojson");
    let answer = get(&node, &format!("{rows}&Typ=hav&_columns=Namn")).await;
    assert_eq!(answer.header("content-type"), "application/geo+json");
    assert!(answer.header("content-disposition").ends_with("bad.geojson"));
    let document: Value = answer.json();
    assert_eq!(document["dela"]["file"], "bad.csv");
    let features = document["features"].as_array().unwrap();
    let positions: Vec<&Value> = features.iter().map(|it| &it["geometry"]["coordinates"]).collect();
    // Udden's swapped coordinates are corrected. Okänd and Gammal have no usable position.
    assert_eq!(json!(positions), json!([[20.33, 63.75], [20.45, 63.7], null, null]));
    assert_eq!(get(&node, &format!("{rows}&Typ__groupby")).await.status, StatusCode::BAD_REQUEST);
}

#[tokio::test]
async fn the_places_of_a_town_lead_with_a_list() {
    let node = empty_node();
    let parks = "Namn;Lat;Lon\nVasaparken;59,6335;16,5349\nDjäkneparken;59,6171;16,5717\n";
    let id = share(&node, parks).await;
    let shown =
        super::short_form::unfolded(&get_page(&node, &format!("/dataset/{id}?lang=en")).await);
    let list = super::requests::text_between(&shown, "class=\"place-list\"", "</ul>");
    assert!(list.contains("Vasaparken") && list.contains("mlat=59.633"), "{list}");
    assert!(!shown.contains("<svg class=\"map\""), "{shown}");
}
