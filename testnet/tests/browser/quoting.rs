//! Charts on a phone: data first, exploring by touch and keyboard, and embedding in another site.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;

use dela_testnet::{sample, up};
use serde_json::json;

use super::driver::{Browser, ENTER, LEFT, PHONE, PHONE_WITHOUT_SCRIPTS};
use super::site::{CombinedTables, Site};
use crate::nodes::Node;

/// The paths of pages with a figure, at one node.
struct Figures {
    node: Node,
    population: String,
    /// A map with a value for each municipality.
    ice_map: String,
    bathing_places: String,
    ledger: String,
}

fn start_node_with_sample_figures() -> Figures {
    let site = Site::with_all_sample_files();
    site.confirm_sample_schemas();
    let client = &site.publisher.client;
    let agencies = sample::agencies(3);
    let iri = agencies[0].files[4].dataset;
    // The population's dataset also gets a file with a value for each municipality.
    up::share(client, &sample::SampleFile { dataset: iri, ..agencies[2].files[1] }).unwrap();

    let population = format!("/dataset/{}", client.dataset(iri).unwrap().value.summary.id);
    let ice_map = format!("{population}/table?_file=isdygn-per-kommun.csv&_view=map");
    let CombinedTables { bathing_places, ledger } = site.publish_combined_tables();
    Figures { node: site.publisher, population, ice_map, bathing_places, ledger }
}

/// Serves a page from another origin until the test ends, and returns its URL.
pub(crate) fn serve_page_from_another_origin(body: &str) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://localhost:{}/", listener.local_addr().unwrap().port());
    let response =
        format!("HTTP/1.0 200 OK\r\ncontent-type: text/html; charset=utf-8\r\n\r\n{body}");
    std::thread::spawn(move || {
        for mut stream in listener.incoming().map_while(Result::ok) {
            BufReader::new(&stream).lines().map_while(Result::ok).find(String::is_empty);
            stream.write_all(response.as_bytes()).ok();
        }
    });
    url
}

#[test]
fn data_comes_first_and_one_line_is_embedded_in_five_taps() {
    let Figures { node, population, ice_map, bathing_places, ledger } =
        start_node_with_sample_figures();
    let (chart, table) = (format!("{population}/table"), format!("{population}/table?_view=table"));

    for device in [PHONE, PHONE_WITHOUT_SCRIPTS] {
        let browser = Browser::launch(device);
        for path in [&population, &ice_map, &bathing_places, &ledger, &chart, &table] {
            browser.open(&node, path);
            assert_200_pixels_of_data_are_on_the_first_screen(&browser);
        }

        browser.open(&node, "/?lang=sv");
        browser.assert_has(".previews .plot");
        browser.assert_has(".previews .map");
        browser.follow(&format!(".previews a[href^='{ledger}']"));
        browser.click(".picker summary");
        browser.click(".picker [value='Ejderö kommun']");
        browser.follow(".picker button");
        browser.follow("#quote");
        let embed_code = browser.embed_code();
        browser.follow("#report button");
        browser.assert_shows("main", "Ejderö kommun");

        browser.visit(&serve_page_from_another_origin(&embed_code));
        browser.switch_to_first_frame();
        assert_chart_has_one_line(&browser);
        assert!(browser.text("main > .credit").starts_with("Källa: Ejderö kommun. "));
    }
}

fn assert_200_pixels_of_data_are_on_the_first_screen(browser: &Browser) {
    let data = browser.box_of(".plot, .map-box, .rows");
    assert!(data.top + 200.0 < f64::from(PHONE.window.1), "{}: {data:?}", browser.address());
}

fn assert_chart_has_one_line(browser: &Browser) {
    assert!(browser.has(".plot .s1"));
    assert!(!browser.has(".plot .s2"));
}

#[test]
fn bars_fit_a_narrow_embed_and_a_map_fills_a_wide_page() {
    let Figures { node, bathing_places, ledger, .. } = start_node_with_sample_figures();
    let browser = Browser::launch(PHONE);

    browser.open(&node, &format!("{ledger}/compare/embed?_view=chart"));
    let first_bar = browser.box_of(".bars rect");
    assert!(first_bar.width >= 100.0, "{first_bar:?}");

    browser.resize((1280, 800));
    browser.open(&node, &bathing_places);
    let map = browser.box_of(".map-box");
    assert!(map.width >= 1000.0, "{map:?}");
    browser.audit_page();
}

#[test]
fn figures_are_accessible_and_follow_keys_and_fingers() {
    let Figures { node, population, ice_map, bathing_places, ledger } =
        start_node_with_sample_figures();
    let browser = Browser::launch(PHONE);

    for path in [
        &ice_map,
        &ledger,
        &format!("{population}/quote"),
        &format!("{bathing_places}/embed"),
        &format!("{ledger}/compare/embed"),
        &format!("{ledger}/compare/quote"),
    ] {
        browser.open(&node, path);
        browser.assert_has("figure");
        browser.audit_page();
    }

    browser.open(&node, &format!("{population}/table?lang=en"));
    assert_keyboard_chooses_a_line_and_reads_a_value(&browser);

    browser.open(&node, &format!("{ice_map}&_map=5,60,15"));
    assert_fingers_drag_and_zoom_the_map(&browser);
}

fn assert_keyboard_chooses_a_line_and_reads_a_value(browser: &Browser) {
    browser.type_into(".picker summary", ENTER);
    browser.type_into(".picker [value=Centrum]", " ");
    browser.leave(|| browser.type_into(".picker button", ENTER));
    browser.type_into(".plot .drawing", LEFT);

    let listed = browser.run("return document.querySelectorAll('.numbers td')[1].textContent", &[]);
    assert_eq!(
        browser.text(".readout"),
        format!("2024\nSum of Antal: {}", listed.as_str().unwrap())
    );
}

/// The map starts at zoom 5, latitude 60 and longitude 15.
fn assert_fingers_drag_and_zoom_the_map(browser: &Browser) {
    let [_, latitude, longitude] = move_fingers(browser, &[(150, 600)], &[(250, 650)]);
    assert!(latitude > 60.5, "{latitude}");
    assert!(longitude < 12.0, "{longitude}");

    // Doubling the distance between the fingers zooms in by one level.
    let [zoom, ..] = move_fingers(browser, &[(150, 600), (250, 600)], &[(100, 600), (300, 600)]);
    assert!((zoom - 6.0).abs() < 0.05, "{zoom}");
    assert!(browser.attribute("#quote", "href").contains("_map=6"));
}

/// Makes a gesture, and returns the map's new zoom, latitude and longitude.
fn move_fingers(browser: &Browser, from: &[(u32, u32)], to: &[(u32, u32)]) -> [f64; 3] {
    let before = browser.address();
    for (kind, points) in [("touchStart", from), ("touchMove", to), ("touchEnd", &[])] {
        let points: Vec<_> = points
            .iter()
            .zip(0..)
            .map(|((x, y), id)| json!({ "x": x, "y": y, "id": id }))
            .collect();
        browser
            .devtools("Input.dispatchTouchEvent", &json!({ "type": kind, "touchPoints": points }));
    }
    browser.wait_until(&format!("location.href !== '{before}'"));

    let view = browser.run("return new URL(location).searchParams.get('_map')", &[]);
    let numbers = view.as_str().unwrap().split(',').map(|number| number.parse().unwrap());
    numbers.collect::<Vec<f64>>().try_into().unwrap()
}
