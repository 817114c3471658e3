//! The combined tables of the samples, in a browser: the shortest ways to them, and accessibility.

use super::driver::{Browser, DARK_DESK, PHONE, PHONE_WITHOUT_SCRIPTS};
use super::site::{CombinedTables, Site};

/// The sample whose bathing places have bad cells, a duplicate and missing columns.
const MUSSELFJORD: &str = "https://data.musselfjord.example/dataset/badplatser";

/// Returns the path of an SQL query on the combined ledger, whose own path is given.
pub(super) fn sql_path(ledger: &str) -> String {
    let sql = "SELECT+source_publisher+AS+kommun,+median(belopp)+AS+median%0AFROM+reskontra%0A\
               GROUP+BY+1+ORDER+BY+2+DESC";
    format!("/sql?sql={sql}&{}", ledger.replace("/specification/", "reskontra.specification="))
}

fn compare_municipalities(browser: &Browser, site: &Site, ledger: &str) {
    browser.open(&site.peer, "/?lang=sv");
    browser.follow(&format!("a[href^='{ledger}/compare']"));
    assert_eq!(browser.text("#result > h2"), "Summa av Belopp (kr) per kommun");
    assert_eq!(browser.count(".comparison tbody tr"), 4);

    // A search for one supplier changes the sums.
    let all = browser.text(".comparison td");
    browser.type_into("#row-search", "Skolmat");
    browser.follow("form.search button");
    assert_ne!(browser.text(".comparison td"), all);

    // A municipality's link leads to the rows behind its sum.
    let name = browser.text(".comparison a");
    let rows = browser.text(".comparison small");
    browser.follow(".comparison a");
    assert!(rows.starts_with(&browser.text("h2.count")), "{rows}: {}", browser.text("main"));
    let first = browser.text("#rows tbody tr");
    assert!(first.contains(&name) && first.contains("Skolmat Nord AB"), "{first}");
}

fn find_a_beach(browser: &Browser, site: &Site) {
    browser.open(&site.peer, "/search?lang=sv&q=Musselstranden");
    browser.follow(".hit a.value");
    assert_eq!(browser.text("h2.count"), "1 rad");
    assert!(browser.text("#rows").contains("Musselstranden"));
}

fn zoom_the_map(browser: &Browser, site: &Site, places: &str) {
    browser.visit(&format!("{}{places}?lang=sv&underlag=sand", site.peer.url));
    let zoom = || -> f64 {
        browser.follow(".map-controls a[aria-label='Zooma in']");
        let address = browser.address();
        assert!(address.contains("underlag=sand"), "{address}");
        // The zoom is the first of the comma-separated parts of `_map`.
        let (_, view) = address.split_once("_map=").unwrap();
        view.split_once("%2C").unwrap().0.parse().unwrap()
    };
    let first = zoom();
    assert!(zoom() > first);
}

#[test]
fn a_phone_reaches_comparisons_beaches_and_maps_with_and_without_scripts() {
    let site = Site::with_sample_catalogue();
    let tables = site.publish_combined_tables();
    site.peer.wait_until("the beach's name to be indexed", || {
        site.peer.get_text("/search?q=Musselstranden").contains("class=\"value\"")
    });

    for device in [PHONE, PHONE_WITHOUT_SCRIPTS] {
        let browser = Browser::launch(device);
        compare_municipalities(&browser, &site, &tables.ledger);
        find_a_beach(&browser, &site);
        zoom_the_map(&browser, &site, &tables.bathing_places);
    }
}

#[test]
fn the_pages_of_specifications_are_accessible_and_fit_the_window() {
    let site = Site::with_sample_catalogue();
    let CombinedTables { bathing_places, ledger } = site.publish_combined_tables();
    let faulty_dataset = site.dataset_with_iri(MUSSELFJORD);
    let paths = [
        "/",
        "/search?q=badplatser",
        "/specifications",
        &bathing_places,
        &format!("{bathing_places}/coverage"),
        &format!("{bathing_places}/coverage/{faulty_dataset}"),
        &format!("{bathing_places}/columns"),
        &format!("{ledger}/compare"),
        &sql_path(&ledger),
        &format!("/dataset/{faulty_dataset}"),
    ];

    for (device, language) in [(PHONE, "sv"), (DARK_DESK, "en")] {
        let browser = Browser::launch(device);
        for path in paths {
            browser.open_in_language(&site.peer, path, language);

            browser.assert_has("main a[href^='/specification/']");
            browser.audit_page();
        }
    }
}
